/* migration_fuzz.c - the stream between a client and an end of a migration: a
 * message that is read can be written, and is read again. */
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/check.h"
#include "exec/migration/link.h"
#include "exec/os/fs.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	own_fd int in = memfd_create("in", MFD_CLOEXEC);
	own_fd int out = memfd_create("out", MFD_CLOEXEC);
	struct migration_message m, again;
	struct err e;

	check(fs_write_all_at(in, p, len, 0) == 0);
	if (migration_read(in, &a, &m, &e) < 0)
		return 0;
	check(m.kind > 0 && m.kind < MIGRATION_KIND_END);
	check(migration_write(out, &m, &e) == 0);
	check(lseek(out, 0, SEEK_SET) == 0);
	check(migration_read(out, &a, &again, &e) == 0);
	check(again.kind == m.kind && again.data.len == m.data.len);
	return 0;
}
