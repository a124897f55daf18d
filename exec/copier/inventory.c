/* inventory.c - see inventory.h. */
#include "exec/copier/inventory.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/copier/origin.h"
#include "exec/os/fs.h"
#include "exec/os/random.h"

#define INDEX "copier.index"
#define PIECES "copier.pieces"
#define SCRATCH "copier.scratch"
#define FORMAT 1
#define HEAD_ROOM 4096

/* The beginning of the index. It is written last. */
struct head {
	uint64_t format;
	struct piece_secret secret;
	int64_t booted_ms;
	uint64_t rows_at, rows_bits, rows_count;
	uint64_t index_len, pieces_len;
	uint64_t checksum;
};

/* The numbers of a row in the index. */
enum { SOURCE_STAMP, PIECES_AT, PIECES_COUNT, SEAL };

static uint64_t
checksum(const struct head *h)
{
	return piece_hash(&h->secret, h, offsetof(struct head, checksum)).low;
}

static uint64_t
file_len(int fd)
{
	struct stat st;

	return fstat(fd, &st) < 0 ? UINT64_MAX : (uint64_t)st.st_size;
}

void
inventory_forget(int dir)
{
	(void)unlinkat(dir, INDEX, 0); /* else inventory_begin() fails */
}

void
inventory_init(struct inventory *v, int dir)
{
	const int flags = O_RDONLY | O_NOFOLLOW | O_CLOEXEC;
	struct head h;

	*v = (struct inventory){
		.dir = dir,
		.old_rows.fd = openat(dir, INDEX, flags),
		.old_pieces.fd = openat(dir, PIECES, flags),
		.rows = { .fd = -1, .at = HEAD_ROOM },
		.pieces.fd = -1,
	};
	v->has_old = pread(v->old_rows.fd, &h, sizeof(h), 0) == sizeof(h) &&
		     h.format == FORMAT && h.checksum == checksum(&h) &&
		     h.index_len == file_len(v->old_rows.fd) &&
		     h.pieces_len == file_len(v->old_pieces.fd);
	if (!v->has_old) {
		random_fill(&v->secret, sizeof(v->secret));
		return;
	}
	v->secret = h.secret;
	v->booted_ms = h.booted_ms;
	v->old_rows.at = h.rows_at;
	v->old_rows.bits = h.rows_bits;
	v->old_rows.count = h.rows_count;
	v->old_pieces.written = h.pieces_len;
}

static int
create(int dir, const char *name)
{
	int fd;

	if (unlinkat(dir, name, 0) < 0 && errno != ENOENT)
		return -errno;
	fd = openat(dir, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	return fd < 0 ? -errno : fd;
}

int
inventory_begin(struct inventory *v, int64_t booted_ms)
{
	v->trusts_stamps =
		v->has_old && origin_same_boot(booted_ms, v->booted_ms);
	if (!v->trusts_stamps)
		v->booted_ms = booted_ms;
	v->unfinished = true;
	v->rows.fd = create(v->dir, INDEX);
	if (v->rows.fd < 0)
		return v->rows.fd;
	/* Read-ahead would cache the file in folios of megabytes, and ext4
	 * visits all blocks of a folio for each write to it. Advice may be
	 * ignored. */
	(void)posix_fadvise(v->rows.fd, 0, 0, POSIX_FADV_RANDOM);
	v->pieces.fd = create(v->dir, PIECES);
	if (v->pieces.fd < 0)
		return v->pieces.fd;
	if (fsync(v->dir) < 0)
		return -errno;
	return disk_map_reserve(&v->rows, v->old_rows.count + 1);
}

int
inventory_commit(struct inventory *v)
{
	struct head h = {
		.format = FORMAT,
		.secret = v->secret,
		.booted_ms = v->booted_ms,
		.rows_at = v->rows.at,
		.rows_bits = v->rows.bits,
		.rows_count = v->rows.count,
		.index_len = file_len(v->rows.fd),
		.pieces_len = backlog_len(&v->pieces),
	};
	int r = backlog_flush(&v->pieces);

	if (r < 0)
		return r;
	if (fsync(v->pieces.fd) < 0 || fsync(v->rows.fd) < 0)
		return -errno;
	h.checksum = checksum(&h);
	r = fs_write_all_at(v->rows.fd, &h, sizeof(h), 0);
	v->unfinished = r < 0;
	return r;
}

void
inventory_fini(struct inventory *v)
{
	if (v->unfinished) { /* if they stay, they are still invalid */
		(void)unlinkat(v->dir, INDEX, 0);
		(void)unlinkat(v->dir, PIECES, 0);
	}
	v->unfinished = false;
	disk_map_close(&v->old_rows);
	disk_map_close(&v->rows);
	backlog_fini(&v->old_pieces);
	backlog_fini(&v->pieces);
}

int
inventory_scratch(struct inventory *v)
{
	own_fd int fd = create(v->dir, SCRATCH);

	if (fd >= 0 && unlinkat(v->dir, SCRATCH, 0) < 0)
		return -errno;
	return fs_take(&fd);
}

/* ---- rows ---------------------------------------------------------------- */

static struct piece_hash
key_of(const struct inventory *v, const char *path)
{
	return piece_hash(&v->secret, path, strlen(path));
}

/* Binds a row to the state of the copy's file, and reveals damage. */
static struct disk_map_value
sealed(const struct inventory *v, struct disk_map_value row,
       uint64_t copy_stamp)
{
	row.v[SEAL] = copy_stamp;
	row.v[SEAL] = piece_hash(&v->secret, &row, sizeof(row)).low;
	return row;
}

int
inventory_find(struct inventory *v, const char *path, uint64_t copy_stamp,
	       struct inventory_row *ret)
{
	struct disk_map_value row;
	int r = disk_map_get(&v->old_rows, key_of(v, path), &row);

	*ret = (struct inventory_row){ 0 };
	if (r <= 0 || sealed(v, row, copy_stamp).v[SEAL] != row.v[SEAL])
		return r < 0 ? r : 0;
	*ret = (struct inventory_row){
		.source_stamp = v->trusts_stamps ? row.v[SOURCE_STAMP] : 0,
		.pieces_at = row.v[PIECES_AT],
		.pieces_count = row.v[PIECES_COUNT],
	};
	return 0;
}

int
inventory_has(struct inventory *v, const char *path)
{
	struct disk_map_value row;

	return disk_map_get(&v->rows, key_of(v, path), &row);
}

int
inventory_put(struct inventory *v, const char *path, uint64_t copy_stamp,
	      const struct inventory_row *row)
{
	const struct disk_map_value plain = { {
		[SOURCE_STAMP] = row->source_stamp,
		[PIECES_AT] = row->pieces_at,
		[PIECES_COUNT] = row->pieces_count,
	} };
	const struct disk_map_value value = sealed(v, plain, copy_stamp);

	return disk_map_put(&v->rows, key_of(v, path), &value);
}

int
inventory_restamp(struct inventory *v, const char *path, uint64_t copy_stamp)
{
	struct disk_map_value row;
	int r = disk_map_get(&v->rows, key_of(v, path), &row);

	row = sealed(v, row, copy_stamp);
	return r <= 0 ? r : disk_map_put(&v->rows, key_of(v, path), &row);
}

int
inventory_keep_pieces(struct inventory *v, struct inventory_row *row)
{
	const uint64_t from = row->pieces_at;

	row->pieces_at = backlog_len(&v->pieces);
	return backlog_copy(&v->pieces, &v->old_pieces, from,
			    row->pieces_count * sizeof(struct piece));
}

/* The key has NUL bytes, so it cannot be a path. It has the type, because an
 * inode's number can be reused during a round. */
int
inventory_claim(struct inventory *v, enum inventory_side side,
		const struct inode *inode, uint64_t *value)
{
	const uint64_t facts[] = { side, inode->device, inode->number,
				   inode->mode & S_IFMT };
	const struct piece_hash key =
		piece_hash(&v->secret, facts, sizeof(facts));
	struct disk_map_value row;
	int r = disk_map_get(&v->rows, key, &row);

	if (r > 0)
		*value = row.v[0];
	if (r != 0)
		return r;
	row.v[0] = *value;
	return disk_map_put(&v->rows, key, &row);
}
