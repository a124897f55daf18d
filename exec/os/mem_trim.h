/*
 * mem_trim.h - gives memory back to the kernel. Each of these saves more than a
 * megabyte on a host with 50 tasks, which the host test
 * limits.one_node_stays_small holds.
 */
#ifndef EXEC_OS_MEM_TRIM_H
#define EXEC_OS_MEM_TRIM_H

#include <stddef.h>
#include <stdint.h>

/* For the daemon: locks each page of the binary in memory once it is used.
 * Otherwise, a kernel that is short of memory would drop the page, and read it
 * again for every timer, until the other hosts declare this host dead. */
void mem_lock_code(void);
/* Releases the locked pages. They are locked again at their next use. */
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
