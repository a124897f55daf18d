/*
 * mem_trim.h - gives memory back to the kernel. Each of these saves more than a
 * megabyte on a host with 50 tasks, which the host test
 * limits.one_node_stays_small holds.
 */
#ifndef EXEC_OS_MEM_TRIM_H
#define EXEC_OS_MEM_TRIM_H

#include <stddef.h>
#include <stdint.h>

/* For the daemon: each page of the program's file stays in memory once it is
 * used. A kernel that is short of memory would drop it, and read it again for
 * every timer, until the other hosts take this one for dead. */
void mem_lock_code(void);
/* Gives those pages back. They are locked again at their next use. */
void mem_trim_code(void);

/*
 * For supervisors, of which a host has one for each container: the free heap,
 * and the tables that only other commands use (etc/layout.ld). Nothing
 * may read those tables afterwards, so the caller must end the process with
 * exit(3).
 */
void mem_trim_shim(void);

/* Gives back the pages that lie wholly between the two addresses. */
void mem_trim_pages(uintptr_t begin, uintptr_t end, size_t page_bytes);

#endif
