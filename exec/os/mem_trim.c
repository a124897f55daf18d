/* mem_trim.c - see mem_trim.h. */
#include "exec/os/mem_trim.h"

#include <malloc.h>
#include <stddef.h>
#include <sys/mman.h>

/* Defined by the linker script etc/layout.ld. Tests are linked without it. */
extern char slim_begin[] __attribute__((weak));
extern char slim_end[] __attribute__((weak));

void
slim_down(void)
{
	(void)malloc_trim(0);
	if (slim_begin != NULL)
		/* The ends of one section: */
		/* cppcheck-suppress [comparePointers,subtractPointers] */
		(void)madvise(slim_begin, (size_t)(slim_end - slim_begin),
			      MADV_DONTNEED);
}
