/* mem_trim.c - see mem_trim.h. */
#include "exec/os/mem_trim.h"

#include <malloc.h>
#include <stddef.h>
#include <sys/mman.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <stdbool.h>

#define LINE_MAX_LEN 256

/* Defined by the linker script etc/layout.ld. Tests are linked without it. */
extern char slim_begin[] __attribute__((weak));
extern char slim_end[] __attribute__((weak));

void
mem_trim_shim(void)
{
	(void)malloc_trim(0);
	if (slim_begin != NULL)
		/* The ends of one section: */
		/* cppcheck-suppress [comparePointers,subtractPointers] */
		(void)madvise(slim_begin, (size_t)(slim_end - slim_begin),
			      MADV_DONTNEED);
}

/* Returns true under a debugger, whose breakpoints in the code would be
 * lost. */
static bool
is_traced(void)
{
	static const char key[] = "TracerPid:";
	FILE *f = fopen("/proc/self/status", "re");
	char line[LINE_MAX_LEN];
	bool traced = false;

	while (f != NULL && fgets(line, sizeof(line), f) != NULL)
		if (strncmp(line, key, sizeof(key) - 1) == 0)
			traced = strtol(line + sizeof(key) - 1, NULL, 10) != 0;
	if (f != NULL)
		fclose(f);
	return traced;
}

/* Drops the pages of code and constants. They are unchanged copies of the file,
 * and the kernel maps them again when they are used. */
static int
drop_code(struct dl_phdr_info *program, size_t size, void *ctx)
{
	(void)size, (void)ctx;
	for (size_t i = 0; i < program->dlpi_phnum; i++) {
		const ElfW(Phdr) *p = &program->dlpi_phdr[i];

		/* A failure only costs memory. */
		if (p->p_type == PT_LOAD && (p->p_flags & PF_W) == 0)
			(void)madvise((void *)(program->dlpi_addr + p->p_vaddr),
				      p->p_memsz, MADV_DONTNEED);
	}
	return 1; /* not the libraries of a sanitizer */
}

void
mem_trim_code(void)
{
	if (!is_traced())
		(void)dl_iterate_phdr(drop_code, NULL);
}
