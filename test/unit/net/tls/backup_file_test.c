/* backup_file_test.c - each kind of damage to a backup is reported. */
#include "net/tls/backup_file.h"

#include <errno.h>
#include <string.h>

#include "test/t.h"

static const uint8_t key[SEAL_KEY_LEN] = { 1 }, other[SEAL_KEY_LEN] = { 2 };
static const struct bytes content = { (const uint8_t *)"tables", 6 };

static struct buf
sealed(void)
{
	owned(arena_fini) struct arena a = { 0 };
	struct bytes file = backup_file_seal(key, content, &a);
	struct buf ret = { 0 };

	buf_put(&ret, file.p, file.len);
	return ret;
}

T(only_its_key_opens_a_backup)
{
	owned(buf_fini) struct buf file = sealed(), again = sealed();
	struct err e;

	OK(memcmp(file.p, again.p, file.len) != 0);
	EQ(backup_file_open(other, &again, &e), -EACCES);
	EQ(backup_file_open(key, &file, &e), 0);
	EQ_STR(buf_cstr(&file), "tables");
}

T(no_cut_and_no_changed_byte_passes_for_a_wrong_key)
{
	for (size_t i = 0; i < content.len + BACKUP_FILE_OVERHEAD; i++) {
		owned(buf_fini) struct buf cut = sealed(), changed = sealed();
		struct err e;

		cut.len = i;
		EQ(backup_file_open(key, &cut, &e), -EINVAL);
		OK(strstr(e.msg, i > 0 ? "truncated" : "empty") != NULL);
		changed.p[i] ^= 1;
		EQ(backup_file_open(key, &changed, &e), -EINVAL);
	}
}
