/* shadow.c - see shadow.h. */
#include "exec/copier/mirror/shadow.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/copier/origin.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define PREFIX "shadow."
#define DIGEST "user.pieces"
#define KEPT_S 3600
#define EXTENTS_AT_ONCE 512
#define CLONE_BYTES (16U << 20) /* at once; writers wait for each call */
#define ALIGN_BYTES (64U << 10) /* the largest block of a file system */
#define HOLE UINT64_MAX
#define UNKNOWN (UINT64_MAX - 1)
#define PLAIN (FIEMAP_EXTENT_LAST | FIEMAP_EXTENT_SHARED | FIEMAP_EXTENT_MERGED)

struct name {
	char text[48];
};

static struct name
name_of(const struct catalog *l, const char *path)
{
	const struct piece_hash h = piece_hash(&l->secret, path, strlen(path));
	struct name n;

	snprintf(n.text, sizeof(n.text), PREFIX "%016llx%016llx",
		 (unsigned long long)h.high, (unsigned long long)h.low);
	return n;
}

/* ---- extents ------------------------------------------------------------- */

struct extents {
	int fd;
	uint32_t next;
	bool is_over; /* the map has the file's last extent */
	struct fiemap *map;
};

static struct extents
extents_of(int fd)
{
	return (struct extents){
		fd,
		.map = mem_new(sizeof(struct fiemap) +
			       EXTENTS_AT_ONCE * sizeof(struct fiemap_extent))
	};
}

static void
extents_fini(struct extents *x)
{
	mem_free(x->map);
}

/* Finds the place of the byte at on the disk, and where its extent or hole
 * ends. at must not decrease. A clone has holes for unwritten extents. */
static int
locate(struct extents *x, uint64_t at, uint64_t *ret_place, uint64_t *ret_end)
{
	const struct fiemap_extent *n = &x->map->fm_extents[x->next];

	while (x->next < x->map->fm_mapped_extents &&
	       n->fe_logical + n->fe_length <= at)
		n++, x->next++;
	if (x->next == x->map->fm_mapped_extents && !x->is_over) {
		*x->map = (struct fiemap){ at, FIEMAP_MAX_OFFSET - at,
					   .fm_extent_count = EXTENTS_AT_ONCE };
		if (ioctl(x->fd, FS_IOC_FIEMAP, x->map) < 0)
			return -errno;
		x->is_over = x->map->fm_mapped_extents < EXTENTS_AT_ONCE;
		x->next = 0;
		n = x->map->fm_extents;
	}
	*ret_place = HOLE;
	*ret_end = x->next < x->map->fm_mapped_extents ? n->fe_logical
						       : UINT64_MAX;
	if (*ret_end > at)
		return 0;
	*ret_end = n->fe_logical + n->fe_length;
	if ((n->fe_flags & ~PLAIN) == 0)
		*ret_place = n->fe_physical + (at - n->fe_logical);
	else if ((n->fe_flags & ~PLAIN) != FIEMAP_EXTENT_UNWRITTEN)
		*ret_place = UNKNOWN;
	return *ret_end > at ? 0 : -EIO;
}

struct comparison {
	uint64_t size, unit;
	struct backlog *ranges;
	struct shadow_range open; /* not yet in ranges */
};

static int
flush_range(struct comparison *c)
{
	return c->open.from < c->open.to
		       ? backlog_append(c->ranges, &c->open, sizeof(c->open))
		       : 0;
}

static int
add_range(struct comparison *c, uint64_t from, uint64_t to)
{
	int r = 0;

	from -= from % c->unit;
	if (from > c->open.to) {
		r = flush_range(c);
		c->open.from = from;
	}
	c->open.to = min_u64(c->size, to + -to % c->unit);
	return r;
}

/* The last piece changes with the size. */
static int
compare(struct comparison *c, int file, int shadow, uint64_t had_size)
{
	owned(extents_fini) struct extents ours = extents_of(file),
					   theirs = extents_of(shadow);
	const uint64_t common = min_u64(c->size, had_size);
	int r = 0;

	for (uint64_t at = 0, end = 0; r == 0 && at < common; at = end) {
		uint64_t places[2] = { 0 }, ends[2] = { 0 };

		r = locate(&ours, at, &places[0], &ends[0])
			    ?: locate(&theirs, at, &places[1], &ends[1]);
		end = min_u64(common, min_u64(ends[0], ends[1]));
		if (r == 0 && (places[0] != places[1] || places[0] == UNKNOWN))
			r = add_range(c, at, end);
	}
	if (r == 0 && c->size != had_size)
		r = add_range(c, common - (common == c->size), c->size);
	return r ?: flush_range(c);
}

/* ---- clones -------------------------------------------------------------- */

/* A length of 0 means the rest of the file, which may have grown. A hole takes
 * one call, however large. */
static int
clone_range(int file, int shadow, struct shadow_range range, uint64_t size)
{
	while (range.from < range.to) {
		const off_t data = lseek(file, (off_t)range.from, SEEK_DATA);
		const uint64_t first = data < 0 ? range.to : (uint64_t)data;
		const uint64_t end = min_u64(
			range.to, first + -first % ALIGN_BYTES + CLONE_BYTES);
		const struct file_clone_range step = {
			file, range.from, end == size ? 0 : end - range.from,
			range.from
		};

		if (ioctl(shadow, FICLONERANGE, &step) < 0)
			return -errno;
		range.from = end;
	}
	return 0;
}

static int
update(int file, uint64_t size, struct backlog *ranges, struct shadow *s)
{
	struct comparison c = { size, .ranges = ranges };
	struct shadow_range range;
	struct stat st;
	int r;

	if (fgetxattr(s->fd, DIGEST, &s->digest, sizeof(s->digest)) !=
	    sizeof(s->digest))
		s->digest = 0;
	if ((fremovexattr(s->fd, DIGEST) < 0 && errno != ENODATA) ||
	    fstat(s->fd, &st) < 0 || !origin_flush(file) ||
	    ftruncate(s->fd, (off_t)size) < 0)
		return -EIO;
	c.unit = min_u64(max_u64((uint64_t)st.st_blksize, PIECE_LEN_MAX),
			 ALIGN_BYTES);
	r = compare(&c, file, s->fd, (uint64_t)st.st_size);
	s->ranges_end = backlog_len(ranges);
	for (uint64_t at = s->ranges_at; r == 0 && at < s->ranges_end;
	     at += sizeof(range))
		r = backlog_read(ranges, at, &range, sizeof(range))
			    ?: clone_range(file, s->fd, range, size);
	if (r < 0 || fstat(s->fd, &st) < 0)
		return -EIO;
	return (uint64_t)st.st_size == size ? 0 : ftruncate(s->fd, (off_t)size);
}

bool
shadow_update(const struct catalog *l, const char *path, int file,
	      uint64_t size, struct backlog *ranges, struct shadow *ret)
{
	*ret = (struct shadow){ subpath_open_name(l->dir, name_of(l, path).text,
						  O_RDWR | O_CREAT),
				.ranges_at = backlog_len(ranges) };
	if (ret->fd >= 0 && update(file, size, ranges, ret) == 0)
		return true;
	fs_closep(&ret->fd);
	shadow_remove(l, path);
	return false;
}

/* If the attribute cannot be set, the next pass reads the whole file. */
void
shadow_seal(const struct shadow *s, uint64_t digest)
{
	(void)fsetxattr(s->fd, DIGEST, &digest, sizeof(digest), 0);
}

bool
shadow_exists(const struct catalog *l, const char *path)
{
	return faccessat(l->dir, name_of(l, path).text, F_OK, 0) == 0;
}

void
shadow_remove(const struct catalog *l, const char *path)
{
	(void)unlinkat(l->dir, name_of(l, path).text, 0); /* it has none */
}

void
shadow_sweep(const struct catalog *l, bool all)
{
	DIR *dir = fs_open_dir(l->dir, ".");
	const struct dirent *d;
	struct stat st;

	while (dir != NULL && (d = readdir(dir)) != NULL)
		if (str_starts(d->d_name, PREFIX) &&
		    fstatat(l->dir, d->d_name, &st, 0) == 0 &&
		    (all || (uint64_t)(clock_wall_ns() / NS_PER_S -
				       st.st_ctime) > KEPT_S))
			(void)unlinkat(l->dir, d->d_name, 0);
	if (dir != NULL)
		closedir(dir);
}
