/* backup_file.c - see backup_file.h. */
#include "net/tls/backup_file.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

#include "core/base/sha256.h"
#include "exec/os/random.h"

#define TITLE "swarm backup "
#define MAGIC TITLE "1\n"
#define MAGIC_LEN (sizeof(MAGIC) - 1)
#define HEAD_LEN (MAGIC_LEN + sizeof(uint64_t))

_Static_assert(BACKUP_FILE_OVERHEAD == HEAD_LEN + SEAL_OVERHEAD + SHA256_LEN,
	       "all parts");

static void
digest_before_end(const void *file, size_t len, uint8_t ret[SHA256_LEN])
{
	struct sha256 s;

	sha256_init(&s);
	sha256_put(&s, file, len - SHA256_LEN);
	sha256_get(&s, ret);
}

struct bytes
backup_file_seal(const uint8_t key[SEAL_KEY_LEN], struct bytes content,
		 struct arena *a)
{
	const size_t len = content.len + BACKUP_FILE_OVERHEAD;
	const uint64_t stated = htobe64(len);
	uint8_t *p = arena_alloc(a, len), nonce[SEAL_NONCE_LEN];
	struct seal_key k;

	memcpy(p, MAGIC, MAGIC_LEN);
	memcpy(p + MAGIC_LEN, &stated, sizeof(stated));
	random_fill(nonce, sizeof(nonce));
	seal_key_init(&k, key);
	(void)seal_close(&k, nonce, content.p, content.len, p + HEAD_LEN);
	seal_key_wipe(&k);
	digest_before_end(p, len, p + len - SHA256_LEN);
	return (struct bytes){ p, len };
}

static int
check_frame(const char *p, size_t len, struct err *e)
{
	uint8_t digest[SHA256_LEN];
	uint64_t stated;

	if (len == 0)
		return err_set(e, -EINVAL, "the file is empty");
	if (memcmp(p, TITLE, min_u64(len, strlen(TITLE))) != 0)
		return err_set(e, -EINVAL,
			       "the file is not from \"swarm backup create\"; "
			       "if it is compressed, unpack it first");
	if (len < BACKUP_FILE_OVERHEAD)
		return err_set(
			e, -EINVAL,
			"the file is truncated after %zu bytes: copy it again",
			len);
	if (p[MAGIC_LEN - 1] == '\r')
		return err_set(e, -EINVAL,
			       "the file was converted as text: copy it again, "
			       "as binary");
	if (memcmp(p, MAGIC, MAGIC_LEN) != 0)
		return err_set(e, -EINVAL,
			       "the file was created by a newer version of "
			       "swarm: install that version");
	memcpy(&stated, p + MAGIC_LEN, sizeof(stated));
	if (be64toh(stated) > len)
		return err_set(e, -EINVAL,
			       "the file is truncated after %zu of %llu bytes: "
			       "copy it again",
			       len, (unsigned long long)be64toh(stated));
	digest_before_end(p, len, digest);
	if (memcmp(digest, p + len - SHA256_LEN, SHA256_LEN) != 0)
		return err_set(e, -EINVAL,
			       "the file is damaged, as its checksum is wrong: "
			       "use another copy");
	return 0;
}

int
backup_file_open(const uint8_t key[SEAL_KEY_LEN], struct buf *file,
		 struct err *e)
{
	int r = check_frame(file->p, file->len, e);
	const uint8_t *content;
	struct seal_key k;
	size_t len;
	bool fits;

	if (r < 0)
		return r;
	seal_key_init(&k, key);
	fits = seal_open(&k, 1, (uint8_t *)file->p + HEAD_LEN,
			 file->len - HEAD_LEN - SHA256_LEN, &content, &len);
	seal_key_wipe(&k);
	if (!fits)
		return err_set(
			e, -EACCES,
			"wrong key: use --key-file with the recovery key that "
			"the cluster had at the time of this backup");
	memmove(file->p, content, len);
	file->len = len;
	return 0;
}
