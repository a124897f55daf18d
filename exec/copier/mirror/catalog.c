/* catalog.c - see catalog.h. */
#include "exec/copier/mirror/catalog.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "exec/copier/origin.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/random.h"

#define HEAD "head"
#define ROWS "rows"
#define NAMES "names"
#define PIECES "pieces"
#define UNTIDY_BYTES (64U << 10)
#define FORMAT 4
#define FORMAT_0_5 2 /* has no rows with HAS_FILE */
/* With the kind: */
#define IS_LINKED 0x100
#define HAS_FILE 0x200
#define ROWS_HELD 1024
#define SURVEY_EVERY_MS (UINT64_C(7) * 24 * 3600 * 1000)

/* It is removed before the other files are replaced, and written last. */
struct head {
	uint64_t format, stamp;
	struct piece_secret secret;
	int64_t booted_ms;
	uint64_t surveyed_ms, walk_due_ms;
	uint64_t rows_at, rows_bits, rows_count;
	uint64_t names_len, pieces_len, pieces_used;
	uint64_t checksum;
	struct catalog_tracking tracking; /* not in FORMAT_0_5 */
};

static uint64_t
checksum(const struct head *h)
{
	return piece_hash(&h->secret, h, offsetof(struct head, checksum)).low;
}

int
catalog_fail(int code, struct err *e)
{
	if (code >= 0)
		return 0;
	return err_set(e, code, "cannot keep the list of copied files: %s",
		       strerror(-code));
}

static int
open_part(int dir, const char *name)
{
	return subpath_open_name(dir, name, O_RDWR);
}

static int
first_error(const struct catalog *l)
{
	const int fds[] = { l->rows.fd, l->names.fd, l->pieces.fd };

	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		if (fds[i] < 0)
			return fds[i];
	return 0;
}

static bool
read_any_head(int dir, struct head *h)
{
	own_fd int fd = open_part(dir, HEAD);
	ssize_t len;

	*h = (struct head){ 0 };
	len = read(fd, h, sizeof(*h));
	return h->checksum == checksum(h) &&
	       (h->format == FORMAT_0_5
			? len == offsetof(struct head, tracking)
			: h->format == FORMAT && len == sizeof(*h));
}

static bool
read_head(int dir, struct head *h)
{
	return read_any_head(dir, h) &&
	       origin_same_boot(h->booted_ms, origin_booted_ms()) &&
	       clock_mono_ms() - h->surveyed_ms < SURVEY_EVERY_MS;
}

/* See inventory_begin() for the advice. */
static int
begin_files(struct catalog *l, int scratch, int pieces_fd)
{
	l->rows.fd = backlog_scratch(scratch);
	l->names.fd = backlog_scratch(scratch);
	l->pieces.fd = pieces_fd;
	l->newer.fd = l->newer_names.fd = l->edits.fd = l->edit_log.fd = -1;
	(void)posix_fadvise(l->rows.fd, 0, 0, POSIX_FADV_RANDOM);
	return first_error(l);
}

static bool
open_parts(struct catalog *l, int dir, const struct head *h)
{
	*l = (struct catalog){
		dir,
		h->secret,
		h->booted_ms,
		h->surveyed_ms,
		h->walk_due_ms,
		.newer.fd = -1,
		.newer_names.fd = -1,
		.edits.fd = -1,
		.edit_log.fd = -1,
		.tracking = h->tracking,
		.rows = { open_part(dir, ROWS), h->rows_at, h->rows_bits,
			  .count = h->rows_count },
		.names = { open_part(dir, NAMES), .written = h->names_len },
		.pieces = { open_part(dir, PIECES), .written = h->pieces_len },
		.pieces_used = h->pieces_used,
	};
	if (first_error(l) == 0)
		return true;
	catalog_fini(l);
	return false;
}

int
catalog_open(struct catalog *l, int dir, uint64_t stamp)
{
	struct head h;

	if (stamp != 0 && read_head(dir, &h) && h.stamp == stamp &&
	    open_parts(l, dir, &h))
		return 1;
	*l = (struct catalog){ dir, .booted_ms = origin_booted_ms(),
			       .surveyed_ms = clock_mono_ms() };
	random_fill(&l->secret, sizeof(l->secret));
	return begin_files(l, dir, backlog_scratch(dir));
}

bool
catalog_open_kept(struct catalog *l, int dir, uint64_t stamp)
{
	struct head h;

	return stamp != 0 && read_any_head(dir, &h) && h.stamp == stamp &&
	       open_parts(l, dir, &h);
}

int
catalog_sync(const struct catalog *l)
{
	own_fd int head = open_part(l->dir, HEAD);

	return fsync(head) < 0 || fsync(l->dir) < 0 ? -errno : 0;
}

struct catalog_size
catalog_peek(int dir)
{
	struct head h;

	return read_head(dir, &h)
		       ? (struct catalog_size){ h.rows_count, h.pieces_used }
		       : (struct catalog_size){ UINT64_MAX, UINT64_MAX };
}

bool
catalog_is_untidy(const struct catalog *l)
{
	return l->edits.count == 0 && /* a tidy copy would lose them */
	       backlog_len(&l->pieces) >
		       3 * l->pieces_used * sizeof(struct piece) + UNTIDY_BYTES;
}

int
catalog_follow(struct catalog *l, struct catalog *old,
	       enum catalog_extent extent)
{
	const uint64_t len = backlog_len(&old->pieces);
	int r;

	*l = (struct catalog){ old->dir, old->secret, old->booted_ms,
			       old->surveyed_ms,
			       .walk_due_ms = old->walk_due_ms };
	l->shares_pieces = extent != CATALOG_TIDY || !catalog_is_untidy(old);
	l->pieces.written = l->shares_pieces ? len : 0;
	r = begin_files(l, extent == CATALOG_LOOK ? BACKLOG_MEMORY : l->dir,
			l->shares_pieces
				? fcntl(old->pieces.fd, F_DUPFD_CLOEXEC, 0)
				: backlog_scratch(l->dir));
	if (r == 0)
		r = backlog_flush(&old->pieces);
	if (r == 0)
		r = disk_map_reserve(&l->rows, extent == CATALOG_SOME
						       ? ROWS_HELD
						       : old->rows.count + 1);
	return r ?: disk_map_hold(&old->rows) ?: disk_map_hold(&l->rows);
}

static struct piece_hash
key_of(const struct catalog *l, const char *path)
{
	return piece_hash(&l->secret, path, strlen(path));
}

static int
fold_newer(struct catalog *l)
{
	owned(buf_fini) struct buf path = { 0 };
	struct disk_map_value x;
	int r = 0;

	for (uint64_t at = 0; r == 0 && at < backlog_len(&l->newer_names);) {
		r = backlog_get_text(&l->newer_names, &at, &path);
		if (r == 0)
			r = disk_map_get(&l->newer, key_of(l, buf_cstr(&path)),
					 &x);
		if (r > 0)
			r = disk_map_put(&l->rows, key_of(l, path.p), &x);
	}
	return r;
}

static int
store_all(struct catalog *l)
{
	int r = fold_newer(l) ?: disk_map_flush(&l->rows);

	if (r == 0)
		r = backlog_flush(&l->names) ?: backlog_flush(&l->pieces);
	if (r == 0)
		r = catalog_apply_edits(l);
	if (r == 0)
		r = backlog_store(l->dir, ROWS, l->rows.fd);
	if (r == 0)
		r = backlog_store(l->dir, NAMES, l->names.fd);
	if (r == 0)
		r = backlog_store(l->dir, PIECES, l->pieces.fd);
	return r == 0 && fsync(l->dir) < 0 ? -errno : r;
}

static int
write_head(const struct catalog *l, uint64_t stamp)
{
	struct head h = {
		.format = FORMAT,
		.stamp = stamp,
		.secret = l->secret,
		.booted_ms = l->booted_ms,
		.surveyed_ms = l->surveyed_ms,
		.walk_due_ms = l->walk_due_ms,
		.rows_at = l->rows.at,
		.rows_bits = l->rows.bits,
		.rows_count = l->rows.count,
		.names_len = backlog_len(&l->names),
		.pieces_len = backlog_len(&l->pieces),
		.pieces_used = l->pieces_used,
		.tracking = l->tracking,
	};
	own_fd int fd = -1;

	h.checksum = checksum(&h);
	fd = subpath_open_name(l->dir, HEAD, O_WRONLY | O_CREAT | O_EXCL);
	return fd < 0 ? fd : fs_write_all(fd, &h, sizeof(h));
}

int
catalog_commit(struct catalog *l, uint64_t stamp)
{
	if (unlinkat(l->dir, HEAD, 0) < 0 && errno != ENOENT)
		return -errno;
	return store_all(l) ?: write_head(l, stamp);
}

void
catalog_discard(const struct catalog *l)
{
	(void)unlinkat(l->dir, HEAD, 0); /* a new catalog has none */
}

void
catalog_replace(struct catalog *l, struct catalog *all)
{
	all->edits = l->edits;
	all->edit_log = l->edit_log;
	l->edits = (struct disk_map){ .fd = -1 };
	l->edit_log = (struct backlog){ .fd = -1 };
	catalog_fini(l);
	*l = *all;
}

void
catalog_fini(struct catalog *l)
{
	disk_map_close(&l->edits);
	backlog_fini(&l->edit_log);
	disk_map_close(&l->rows);
	disk_map_close(&l->newer);
	backlog_fini(&l->names);
	backlog_fini(&l->newer_names);
	backlog_fini(&l->pieces);
}

/* ---- rows ---------------------------------------------------------------- */

/* Returns 1 if the path is among the names. */
static int
find_row(struct catalog *l, const char *path, struct catalog_row *ret)
{
	const struct piece_hash key = key_of(l, path);
	struct disk_map_value x;
	const int r = disk_map_get(&l->newer, key, &x)
			      ?: disk_map_get(&l->rows, key, &x);

	*ret = (struct catalog_row){ x.v[0] & ~(IS_LINKED | HAS_FILE),
				     x.v[1],
				     x.v[2],
				     x.v[3],
				     (x.v[0] & IS_LINKED) != 0,
				     (x.v[0] & HAS_FILE) != 0 };
	return r;
}

static struct disk_map_value
value_of(struct catalog_row row)
{
	return (struct disk_map_value){
		{ row.kind | (row.is_linked ? IS_LINKED : 0) |
			  (row.has_file ? HAS_FILE : 0),
		  row.stamp, row.pieces_at, row.pieces_count }
	};
}

int
catalog_get(struct catalog *l, const char *path, struct catalog_row *ret)
{
	const int r = find_row(l, path, ret);

	return r < 0 ? r : 0;
}

int
catalog_put(struct catalog *l, const char *path, struct catalog_row row)
{
	const struct disk_map_value x = value_of(row);
	const uint64_t count = l->rows.count;
	int r = disk_map_put(&l->rows, key_of(l, path), &x);

	l->pieces_used += catalog_weight(row);
	return r < 0 || l->rows.count == count
		       ? r
		       : backlog_put_text(&l->names, path);
}

int
catalog_keep(struct catalog *l, struct catalog *old, const char *path,
	     struct catalog_row row)
{
	const struct catalog_row from = row;
	const uint64_t len = row.pieces_count * sizeof(struct piece);
	struct catalog_file file;
	int r;

	if (l->shares_pieces)
		return catalog_put(l, path, row);
	r = catalog_get_file(old, from, &file);
	file.room = 0;
	return r ?: catalog_begin_pieces(l, &row, &file)
		 ?: backlog_copy(&l->pieces, &old->pieces, from.pieces_at, len)
		 ?: catalog_put(l, path, row);
}

static int
take_in_row(struct catalog *l, const char *path, struct catalog_row row)
{
	const struct disk_map_value x = value_of(row);
	struct catalog_row old;
	int r = find_row(l, path, &old);

	l->pieces_used += catalog_weight(row) - catalog_weight(old);
	if (r == 0)
		r = backlog_put_text(&l->names, path);
	if (r >= 0)
		r = backlog_put_text(&l->newer_names, path);
	return r ?: disk_map_put(&l->newer, key_of(l, path), &x);
}

/* The files may have ends from a round that failed, which must not be read from
 * a window again. */
int
catalog_take_in(struct catalog *l, struct catalog *some)
{
	owned(buf_fini) struct buf path = { 0 };
	const struct backlog pieces = l->pieces;
	struct catalog_row row;
	int r = 0;

	if (l->newer.fd < 0) {
		l->newer.fd = backlog_scratch(l->dir);
		l->newer_names.fd = backlog_scratch(l->dir);
		r = l->newer.fd < 0 ? l->newer.fd : l->newer_names.fd;
		if (r >= 0)
			r = disk_map_reserve(&l->newer, ROWS_HELD)
				    ?: disk_map_hold(&l->newer);
	}
	for (uint64_t at = 0; r == 0 && at < backlog_len(&some->names);)
		r = backlog_get_text(&some->names, &at, &path)
			    ?: catalog_get(some, buf_cstr(&path), &row)
			    ?: take_in_row(l, path.p, row);
	l->pieces = some->pieces;
	some->pieces = pieces;
	buf_clear(&l->names.window);
	buf_clear(&l->pieces.window);
	return r;
}
