/* mem_trim_test.c - memory is given back in whole pages of any size. */
#include "exec/os/mem_trim.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "test/t.h"

#define PAGE ((size_t)65536)

T(bytes_outside_of_the_range_stay)
{
	char *map = mmap(NULL, 5 * PAGE, PROT_READ | PROT_WRITE,
			 MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	char *p = map + (PAGE - (uintptr_t)map % PAGE);
	const uintptr_t at = (uintptr_t)p;

	OK(map != MAP_FAILED);
	memset(p, 1, 3 * PAGE);
	mem_trim_pages(at + 4096, at + PAGE + 4096, PAGE);
	OK(memchr(p, 0, 3 * PAGE) == NULL);
	mem_trim_pages(at + 4096, at + 2 * PAGE + 4096, PAGE);
	OK(memchr(p, 0, PAGE) == NULL && memchr(p + 2 * PAGE, 0, PAGE) == NULL);
	OK(memchr(p + PAGE, 1, PAGE) == NULL);
	EQ(munmap(map, 5 * PAGE), 0);
}

static bool
has_locked_pages(void)
{
	FILE *f = fopen("/proc/self/status", "re");
	char line[256];
	bool has = false;

	while (fgets(line, sizeof(line), f) != NULL)
		if (strncmp(line, "VmLck:", 6) == 0)
			has = strtol(line + 6, NULL, 10) > 0;
	fclose(f);
	return has;
}

T(the_code_stays_locked_when_it_is_given_back)
{
	t_needs_root();
	if (syscall(SYS_mlock2, NULL, 0, MLOCK_ONFAULT) < 0)
		T_SKIP("kernel", "this kernel has no mlock2()");
	OK(!has_locked_pages());
	mem_lock_code();
	OK(has_locked_pages());
	mem_trim_code();
	OK(has_locked_pages());
}
