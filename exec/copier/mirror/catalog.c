/* catalog.c - see catalog.h. */
#include "exec/copier/mirror/catalog.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/copier/origin.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/random.h"

#define HEAD "head"
#define ROWS "rows"
#define NAMES "names"
#define PIECES "pieces"
#define FORMAT 1
#define SURVEY_EVERY_MS (UINT64_C(7) * 24 * 3600 * 1000)

/* It is removed before the other files are replaced, and written last. */
struct head {
	uint64_t format, stamp;
	struct piece_secret secret;
	int64_t booted_ms;
	uint64_t surveyed_ms;
	uint64_t rows_at, rows_bits, rows_count;
	uint64_t names_len, pieces_len, pieces_used;
	uint64_t checksum;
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
read_head(int dir, uint64_t stamp, struct head *h)
{
	own_fd int fd = open_part(dir, HEAD);

	return fd >= 0 && read(fd, h, sizeof(*h)) == sizeof(*h) &&
	       h->format == FORMAT && h->checksum == checksum(h) &&
	       h->stamp == stamp &&
	       origin_same_boot(h->booted_ms, origin_booted_ms()) &&
	       clock_mono_ms() - h->surveyed_ms < SURVEY_EVERY_MS;
}

/* See inventory_begin() for the advice. */
static int
begin_files(struct catalog *l, int pieces_fd)
{
	l->rows.fd = backlog_scratch(l->dir);
	l->names.fd = backlog_scratch(l->dir);
	l->pieces.fd = pieces_fd;
	(void)posix_fadvise(l->rows.fd, 0, 0, POSIX_FADV_RANDOM);
	return first_error(l);
}

int
catalog_open(struct catalog *l, int dir, uint64_t stamp)
{
	struct head h;

	if (stamp != 0 && read_head(dir, stamp, &h)) {
		*l = (struct catalog){
			dir,
			h.secret,
			h.booted_ms,
			h.surveyed_ms,
			.rows = { open_part(dir, ROWS), h.rows_at, h.rows_bits,
				  .count = h.rows_count },
			.names = { open_part(dir, NAMES),
				   .written = h.names_len },
			.pieces = { open_part(dir, PIECES),
				    .written = h.pieces_len },
			.pieces_used = h.pieces_used,
		};
		if (first_error(l) == 0)
			return 1;
		catalog_fini(l);
	}
	*l = (struct catalog){ dir, .booted_ms = origin_booted_ms(),
			       .surveyed_ms = clock_mono_ms() };
	random_fill(&l->secret, sizeof(l->secret));
	return begin_files(l, backlog_scratch(dir));
}

int
catalog_follow(struct catalog *l, struct catalog *old, bool tidies)
{
	const uint64_t len = backlog_len(&old->pieces);
	int r;

	*l = (struct catalog){ old->dir, old->secret, old->booted_ms,
			       .surveyed_ms = old->surveyed_ms };
	l->shares_pieces =
		!tidies || len <= 3 * old->pieces_used * sizeof(struct piece);
	l->pieces.written = l->shares_pieces ? len : 0;
	r = begin_files(l, l->shares_pieces
				   ? fcntl(old->pieces.fd, F_DUPFD_CLOEXEC, 0)
				   : backlog_scratch(l->dir));
	if (r == 0)
		r = backlog_flush(&old->pieces);
	if (r == 0)
		r = disk_map_reserve(&l->rows, old->rows.count + 1);
	return r ?: disk_map_hold(&old->rows) ?: disk_map_hold(&l->rows);
}

static int
store(int dir, const char *name, int fd)
{
	struct stat st;

	if (fsync(fd) < 0 || fstat(fd, &st) < 0)
		return -errno;
	if (st.st_nlink > 0)
		return 0;
	(void)unlinkat(dir, name, 0); /* linkat() fails if it stays */
	return linkat(fd, "", dir, name, AT_EMPTY_PATH) < 0 ? -errno : 0;
}

static int
store_all(struct catalog *l)
{
	int r = backlog_flush(&l->names) ?: disk_map_flush(&l->rows);

	if (r == 0)
		r = backlog_flush(&l->pieces);
	if (r == 0)
		r = store(l->dir, ROWS, l->rows.fd);
	if (r == 0)
		r = store(l->dir, NAMES, l->names.fd);
	if (r == 0)
		r = store(l->dir, PIECES, l->pieces.fd);
	return r == 0 && fsync(l->dir) < 0 ? -errno : r;
}

int
catalog_commit(struct catalog *l, uint64_t stamp)
{
	struct head h = {
		.format = FORMAT,
		.stamp = stamp,
		.secret = l->secret,
		.booted_ms = l->booted_ms,
		.surveyed_ms = l->surveyed_ms,
		.rows_at = l->rows.at,
		.rows_bits = l->rows.bits,
		.rows_count = l->rows.count,
		.names_len = backlog_len(&l->names),
		.pieces_len = backlog_len(&l->pieces),
		.pieces_used = l->pieces_used,
	};
	own_fd int fd = -1;
	int r;

	if (unlinkat(l->dir, HEAD, 0) < 0 && errno != ENOENT)
		return -errno;
	r = store_all(l);
	if (r < 0)
		return r;
	h.checksum = checksum(&h);
	fd = subpath_open_name(l->dir, HEAD, O_WRONLY | O_CREAT | O_EXCL);
	return fd < 0 ? fd : fs_write_all(fd, &h, sizeof(h));
}

void
catalog_fini(struct catalog *l)
{
	disk_map_close(&l->rows);
	backlog_fini(&l->names);
	backlog_fini(&l->pieces);
}

/* ---- rows ---------------------------------------------------------------- */

static struct piece_hash
key_of(const struct catalog *l, const char *path)
{
	return piece_hash(&l->secret, path, strlen(path));
}

int
catalog_get(struct catalog *l, const char *path, struct catalog_row *ret)
{
	struct disk_map_value x;
	int r = disk_map_get(&l->rows, key_of(l, path), &x);

	*ret = (struct catalog_row){ x.v[0], x.v[1], x.v[2], x.v[3] };
	return r < 0 ? r : 0;
}

int
catalog_put(struct catalog *l, const char *path, struct catalog_row row)
{
	const struct disk_map_value x = { { row.kind, row.stamp, row.pieces_at,
					    row.pieces_count } };
	const uint64_t count = l->rows.count;
	int r = disk_map_put(&l->rows, key_of(l, path), &x);

	l->pieces_used += row.pieces_count;
	return r < 0 || l->rows.count == count
		       ? r
		       : backlog_put_text(&l->names, path);
}

int
catalog_keep(struct catalog *l, struct catalog *old, const char *path,
	     struct catalog_row row)
{
	const uint64_t from = row.pieces_at;
	int r = 0;

	if (!l->shares_pieces) {
		row.pieces_at = backlog_len(&l->pieces);
		r = backlog_copy(&l->pieces, &old->pieces, from,
				 row.pieces_count * sizeof(struct piece));
	}
	return r < 0 ? r : catalog_put(l, path, row);
}
