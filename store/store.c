/* store.c - opens, unlocks, wipes and closes the store; see store.h. */
#include "store/store.h"

#include <errno.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "store/store_impl.h"

static int
key_is_missing(const struct store *s, struct err *e)
{
	return err_set(e, -EIO,
		       "%s/key is missing: without it nothing in data.mdb can "
		       "be read; restore it from a backup, or move %s away to "
		       "start from scratch",
		       s->dir, s->dir);
}

/* Checks existing files before writing anything. A new store's files are
 * created only when there is something to store: see store_make(). */
static int
open_data(struct store *s, const uint8_t *unlock_key, struct stored *ret,
	  struct err *e)
{
	bool has_data = store_file_exists(s->dir, "data.mdb"), has_key;
	int r = store_key_read(s->dir, unlock_key, s->keys, e);

	has_key = r != -ENOENT;
	if (has_key && r < 0)
		return r;
	*ret = (struct stored){ 0 };
	if (!has_data)
		return store_check_room(s->dir, e);
	r = store_env_probe(s->dir, e);
	if (r == 0 && !has_key)
		r = key_is_missing(s, e);
	if (r == 0)
		r = store_env_open(s, e);
	if (r == 0)
		r = store_env_read(s, ret, e);
	store_env_close(s);
	return r;
}

static int
open_all(struct store *s, const char *root, struct stored *ret, struct err *e)
{
	int r = store_make_dirs(root, s->dir, e);

	if (r == 0)
		r = store_lock(s->dir, &s->lock_fd, e);
	if (r == 0) /* left by an interrupted change of the key */
		r = store_remove_file(s->dir, "key.new", e);
	return r == 0 ? open_data(s, NULL, ret, e) : r;
}

static void
close_data(struct store *s)
{
	store_env_close(s);
	tail_close(s->tail);
	s->tail = NULL;
	fold_fini(&s->fold);
	s->fold = (struct fold){ 0 };
}

static void
store_free(struct store *s)
{
	for (size_t i = 0; i < s->waiting_count; i++)
		batch_free(s->waiting[i]); /* the writer gave up before these */
	close_data(s);
	if (s->lock_fd >= 0)
		close(s->lock_fd);
	store_keys_free(s->keys);
	buf_fini(&s->rewrite.key);
	pthread_cond_destroy(&s->cond);
	pthread_mutex_destroy(&s->mutex);
	mem_free(s->dir);
	mem_free(s);
}

int
store_open(const char *root, store_done_fn done, void *ctx, struct store **ret,
	   struct stored *ret_stored, struct err *e)
{
	struct store *s = mem_new(sizeof(*s));
	int r;

	s->map_bytes = STORE_MAP_BYTES;
	s->dir = store_path(root, "state");
	s->lock_fd = -1;
	s->keys = store_keys_new();
	s->done = done;
	s->ctx = ctx;
	pthread_mutex_init(&s->mutex, NULL);
	pthread_cond_init(&s->cond, NULL);
	r = open_all(s, root, ret_stored, e);
	if (r < 0 && r != -ENOKEY) {
		store_free(s);
		return r;
	}
	if (r == 0)
		store_thread_start(s);
	*ret = s;
	return r;
}

int
store_unlock(struct store *s, const uint8_t unlock_key[STORE_LOCK_LEN],
	     struct stored *ret_stored, struct err *e)
{
	int r;

	check(!s->has_thread);
	r = open_data(s, unlock_key, ret_stored, e);
	if (r < 0) {
		close_data(s);
		explicit_bzero(s->keys, sizeof(*s->keys));
		return r;
	}
	store_thread_start(s);
	return 0;
}

void
store_on_full(struct store *s, store_full_fn full, store_reserve_fn reserve)
{
	pthread_mutex_lock(&s->mutex);
	s->full = full;
	s->reserve = reserve;
	pthread_mutex_unlock(&s->mutex);
}

/* Removes the data first: data without its key would look like damage. */
int
store_wipe(struct store *s, struct err *e)
{
	int r;

	store_give_up(s);
	pthread_mutex_lock(&s->mutex); /* an idle writer reads the keys */
	close_data(s);
	s->hard = (struct record_hard){ 0 };
	s->reserved_bytes = 0;
	if (s->reserve_short && s->reserve != NULL)
		s->reserve(s->ctx, true); /* an empty store needs none */
	s->reserve_short = false;
	r = store_remove_file(s->dir, "data.mdb", e);
	if (r == 0)
		r = store_sync_dir(s->dir, e);
	if (r == 0)
		r = store_key_make(s->dir, s->keys, e);
	if (r == 0)
		r = store_remove_file(s->dir, "tail", e);
	pthread_mutex_unlock(&s->mutex);
	if (r == 0 && !s->has_thread) /* the store was locked */
		store_thread_start(s);
	return r;
}

void
store_close(struct store *s)
{
	if (s == NULL)
		return;
	store_thread_stop(s);
	store_free(s);
}
