/*
 * key.c - the store's keys, in memory and in their file.
 *
 * ROOT/state/key contains a line that identifies the format, a letter for the
 * protection ('c': clear text, 's': sealed with the unlock key), the number of
 * keys (two while values are being rewritten from the second key to the first),
 * the keys, and a checksum of everything before it. The checksum distinguishes
 * a damaged file from a wrong unlock key.
 */
#include <bearssl.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "store/store_impl.h"
#include "exec/os/random.h"

#define KEY_MAGIC "swarm-key 1\n"
/* Line, protection, number of keys. */
#define KEY_HEAD (sizeof(KEY_MAGIC) + 1)
#define KEY_SUM_LEN 16
#define KEY_FILE_MAX                                                           \
	(KEY_HEAD + 2 * RECORD_KEY_LEN + RECORD_OVERHEAD + KEY_SUM_LEN)

/* Allocates separate pages that are not swapped out if the limits allow, and
 * that appear neither in core dumps nor in child processes. */
struct store_keys *
store_keys_new(void)
{
	size_t size = sizeof(struct store_keys);
	void *p = mmap(NULL, size, PROT_READ | PROT_WRITE,
		       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (p == MAP_FAILED)
		fatal("not enough memory for the store's keys");
	(void)mlock(p, size); /* works without it if the limit is too small */
	(void)madvise(p, size, MADV_DONTDUMP);
	(void)madvise(p, size, MADV_WIPEONFORK);
	return p;
}

void
store_keys_free(struct store_keys *k)
{
	if (k == NULL)
		return;
	explicit_bzero(k, sizeof(*k));
	(void)munmap(k, sizeof(*k));
}

void
store_buf_wipe(struct buf *b)
{
	if (b->cap > 0)
		explicit_bzero(b->p, b->cap);
	buf_fini(b);
}

static void
put_sum(struct buf *file)
{
	uint8_t sum[br_sha256_SIZE];
	br_sha256_context sha;

	br_sha256_init(&sha);
	br_sha256_update(&sha, file->p, file->len);
	br_sha256_out(&sha, sum);
	buf_put(file, sum, KEY_SUM_LEN);
}

static bool
sum_is_right(const struct buf *file)
{
	struct buf again = { 0 };
	bool same;

	if (file->len < KEY_HEAD + KEY_SUM_LEN)
		return false;
	buf_put(&again, file->p, file->len - KEY_SUM_LEN);
	put_sum(&again);
	same = memcmp(again.p, file->p, file->len) == 0;
	store_buf_wipe(&again);
	return same;
}

/* The file's header is authenticated with the keys. */
static struct record_place
key_place(const struct buf *file)
{
	return (struct record_place){ 'k', file->p, KEY_HEAD };
}

static void
pack(const struct store_keys *k, struct buf *out)
{
	struct buf plain = { 0 }, sealed = { 0 };
	uint8_t nonce[RECORD_NONCE_LEN];
	struct record_place place;

	random_fill(nonce, sizeof(nonce));
	/* Allocate once: growing would leave copies behind. */
	(void)buf_room(out, KEY_FILE_MAX);
	(void)buf_room(&plain, 2 * RECORD_KEY_LEN);
	buf_puts(out, KEY_MAGIC);
	buf_putc(out, k->is_locked ? 's' : 'c');
	buf_putc(out, k->has_old ? 2 : 1);
	buf_put(&plain, k->data, RECORD_KEY_LEN);
	if (k->has_old)
		buf_put(&plain, k->old, RECORD_KEY_LEN);
	place = key_place(out);
	if (k->is_locked)
		record_seal(k->lock, nonce, &place, &plain, &sealed);
	else
		buf_put(&sealed, plain.p, plain.len);
	buf_put(out, sealed.p, sealed.len);
	put_sum(out);
	store_buf_wipe(&plain);
	store_buf_wipe(&sealed);
}

static int
damaged(struct err *e, const char *path)
{
	return err_set(e, -EIO, "%s is damaged; restore it from a backup",
		       path);
}

static int
take_keys(const struct buf *plain, size_t count, const char *path,
	  struct store_keys *ret, struct err *e)
{
	if (count < 1 || count > 2 || plain->len != count * RECORD_KEY_LEN)
		return damaged(e, path);
	memcpy(ret->data, plain->p, RECORD_KEY_LEN);
	ret->has_old = count == 2;
	if (ret->has_old)
		memcpy(ret->old, plain->p + RECORD_KEY_LEN, RECORD_KEY_LEN);
	return 0;
}

static int
open_sealed(const struct buf *file, const struct buf *body, const uint8_t *lock,
	    struct buf *ret, struct err *e)
{
	struct record_place place = key_place(file);

	if (lock == NULL)
		return err_set(e, -ENOKEY,
			       "Swarm is encrypted and needs to be unlocked "
			       "before it can be used. Please use \"docker "
			       "swarm unlock\" to unlock it.");
	if (record_open(lock, &place, body, ret, e) < 0)
		return err_set(e, -EACCES,
			       "swarm could not be unlocked: invalid key "
			       "provided");
	return 0;
}

static int
unpack(const struct buf *file, const uint8_t *lock, const char *path,
       struct store_keys *ret, struct err *e)
{
	struct buf body, plain = { 0 };
	bool sealed;
	int r;

	/* The first version stored the bare key. */
	if (file->len == RECORD_KEY_LEN)
		return take_keys(file, 1, path, ret, e);
	if (!sum_is_right(file) ||
	    memcmp(file->p, KEY_MAGIC, strlen(KEY_MAGIC)) != 0)
		return damaged(e, path);
	sealed = file->p[KEY_HEAD - 2] == 's';
	body.p = file->p + KEY_HEAD;
	body.len = body.cap = file->len - KEY_HEAD - KEY_SUM_LEN;
	if (!sealed)
		return take_keys(&body, (uint8_t)file->p[KEY_HEAD - 1], path,
				 ret, e);
	r = open_sealed(file, &body, lock, &plain, e);
	if (r == 0)
		r = take_keys(&plain, (uint8_t)file->p[KEY_HEAD - 1], path, ret,
			      e);
	store_buf_wipe(&plain);
	if (r < 0)
		return r;
	ret->is_locked = true;
	memcpy(ret->lock, lock, RECORD_KEY_LEN);
	return 0;
}

int
store_key_read(const char *dir, const uint8_t *lock, struct store_keys *ret,
	       struct err *e)
{
	owned(mem_freep) char *path = store_path(dir, "key");
	struct buf file = { 0 };
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	ssize_t len;
	int r;

	if (fd < 0)
		return store_file_error(e, "open", path);
	len = read(fd, buf_room(&file, KEY_FILE_MAX + 1), KEY_FILE_MAX + 1);
	r = len < 0 ? store_file_error(e, "read", path) : 0;
	close(fd);
	if (r == 0) {
		file.len = (size_t)len;
		r = unpack(&file, lock, path, ret, e);
	}
	store_buf_wipe(&file);
	return r;
}

static int
write_aside(const char *path, const struct buf *file, struct err *e)
{
	int fd = open(path,
		      O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW,
		      0600);
	int r = 0;

	if (fd < 0)
		return store_file_error(e, "make", path);
	if (write(fd, file->p, file->len) != (ssize_t)file->len ||
	    fsync(fd) < 0)
		r = store_file_error(e, "write", path);
	close(fd);
	return r;
}

/* Overwrites the blocks of the old key file, as far as the file system
 * allows. */
static void
blank(int fd)
{
	static const char zeros[KEY_FILE_MAX];
	off_t len = lseek(fd, 0, SEEK_END);

	if (len > 0 && len <= (off_t)sizeof(zeros) &&
	    pwrite(fd, zeros, (size_t)len, 0) == len)
		(void)fsync(fd);
}

/* Replaces the file atomically: writes a new one, then renames it. */
int
store_key_write(const char *dir, const struct store_keys *k, struct err *e)
{
	owned(mem_freep) char *path = store_path(dir, "key");
	owned(mem_freep) char *aside = store_path(dir, "key.new");
	struct buf file = { 0 };
	int old = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	int r;

	pack(k, &file);
	r = write_aside(aside, &file, e);
	if (r == 0 && rename(aside, path) < 0)
		r = store_file_error(e, "make", path);
	if (r < 0)
		(void)unlink(aside); /* the error is already reported */
	else
		r = store_sync_dir(dir, e);
	if (r == 0 && old >= 0)
		blank(old);
	if (old >= 0)
		close(old);
	store_buf_wipe(&file);
	return r;
}

int
store_key_make(const char *dir, struct store_keys *ret, struct err *e)
{
	random_fill(ret->data, sizeof(ret->data));
	ret->has_old = ret->is_locked = false;
	explicit_bzero(ret->old, sizeof(ret->old));
	explicit_bzero(ret->lock, sizeof(ret->lock));
	return store_key_write(dir, ret, e);
}

/* Tries the current key, then the previous one if values are still being
 * rewritten. */
int
store_unseal(const struct store *s, const struct record_place *place,
	     const struct buf *sealed, struct buf *ret, struct err *e)
{
	int r = record_open(s->keys->data, place, sealed, ret, e);

	if (r < 0 && s->keys->has_old)
		r = record_open(s->keys->old, place, sealed, ret, e);
	return r;
}

/* Returns 96 random bits. No counter is stored, so restoring an old disk image
 * cannot repeat a nonce. After 2^32 values under one key, the probability of a
 * repeated nonce is 2^-33. */
static void
next_nonce(struct store_keys *k, uint8_t ret[RECORD_NONCE_LEN])
{
	if (k->nonce_count == 0) {
		random_fill(k->nonces, sizeof(k->nonces));
		k->nonce_count = STORE_NONCES;
	}
	memcpy(ret, k->nonces[--k->nonce_count], RECORD_NONCE_LEN);
}

void
store_seal(const struct store *s, const struct record_place *place,
	   const struct buf *plain, struct buf *out)
{
	uint8_t nonce[RECORD_NONCE_LEN];

	next_nonce(s->keys, nonce);
	record_seal(s->keys->data, nonce, place, plain, out);
}
