/* mem_trim.h - reduces the memory of supervisors. A host has one for each
 * container, so savings count fifty times. */
#ifndef EXEC_OS_MEM_TRIM_H
#define EXEC_OS_MEM_TRIM_H

/*
 * Returns memory that was needed for the start only: free heap, and the tables
 * of the command line and the cluster. Nothing may read those tables
 * afterwards. So the caller must end the process with exit(3) and not return to
 * main().
 */
void slim_down(void);

#endif
