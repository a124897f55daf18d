/* mem_trim.c - see mem_trim.h. */
#include "exec/os/mem_trim.h"

#include <malloc.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <link.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <stdbool.h>
#include <unistd.h>

#define LINE_MAX_LEN 256

/* Defined by the linker script etc/layout.ld. Tests are linked without it. */
extern char slim_begin[] __attribute__((weak));
extern char slim_end[] __attribute__((weak));

/* The kernel refuses a start within a page, and rounds the end up. */
void
mem_trim_pages(uintptr_t begin, uintptr_t end, size_t page_bytes)
{
	begin = (begin + page_bytes - 1) / page_bytes * page_bytes;
	end = end / page_bytes * page_bytes;
	if (begin < end) /* a failure only costs memory */
		(void)madvise((void *)begin, end - begin, MADV_DONTNEED);
}

void
mem_trim_shim(void)
{
	(void)malloc_trim(0);
	mem_trim_pages((uintptr_t)slim_begin, (uintptr_t)slim_end,
		       (size_t)getpagesize());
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

/* Pages of code and constants are unchanged copies of the file, and the kernel
 * maps them again when they are used. It drops none that are locked. The calls
 * are direct, because the sanitizers replace munlock(). */
static void
lock_again(uintptr_t begin, size_t len, bool drops)
{
	if (drops && syscall(SYS_munlock, begin, len) == 0)
		mem_trim_pages(begin, begin + len, (size_t)getpagesize());
	/* It fails without the privilege; the daemon works all the same. */
	(void)syscall(SYS_mlock2, begin, len, MLOCK_ONFAULT);
}

static int
lock_code(struct dl_phdr_info *program, size_t size, void *drops)
{
	(void)size;
	for (size_t i = 0; i < program->dlpi_phnum; i++) {
		const ElfW(Phdr) *p = &program->dlpi_phdr[i];
		const uintptr_t begin = program->dlpi_addr + p->p_vaddr;

		if (p->p_type == PT_LOAD && (p->p_flags & PF_W) == 0)
			lock_again(begin, p->p_memsz, *(bool *)drops);
	}
	return 1; /* not the libraries of a sanitizer */
}

void
mem_lock_code(void)
{
	(void)dl_iterate_phdr(lock_code, &(bool){ false });
}

void
mem_trim_code(void)
{
	(void)dl_iterate_phdr(lock_code, &(bool){ !is_traced() });
}
