/* backup_fuzz.c - bytes as the file of a backup, and as its content: that is
 * refused, or is packed again to something that is accepted. They are also read
 * as the part of a backup that restores one stack. */
#include "core/api/state_backup.h"
#include "core/base/check.h"
#include "core/protocol/backup/stack_backup.h"
#include "net/tls/backup_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(buf_fini) struct buf in = { 0 }, packed = { 0 };
	owned(backup_fini) struct backup b = { 0 }, again = { 0 };
	const uint8_t key[SEAL_KEY_LEN] = { 0 };
	owned(arena_fini) struct arena a = { 0 };
	struct stack_backup part = { 0 };
	struct err e;

	if (stack_backup_read(&(struct stack_restore){ { p, len } }, &a, &part,
			      &e) == 0)
		check(part.state.services.count > 0);
	buf_put(&in, p, len);
	(void)backup_file_open(key, &in, &e);
	if (backup_unpack(&in, 1, &b, &e) < 0)
		return 0;
	check(backup_pack(&b.head, b.state, &packed, &e) == 0);
	check(backup_unpack(&packed, 1, &again, &e) == 0);
	return 0;
}
