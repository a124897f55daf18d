/*
 * delta.c - makes the patch that leads from one snapshot to another. It looks
 * only at the names of change_list.h, and below each replaced directory.
 *
 * A new name of a file with several names needs an old name in the copy.
 * Finding that takes two walks through the whole snapshot.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/copier/mirror/change_list.h"
#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/mirror/walk.h"
#include "exec/os/fs.h"
#include "exec/os/subvolume.h"

/* One name in both snapshots. A mode of 0 means that it is absent. */
struct pair {
	const char *path;
	struct inode was, is;
	struct change_row change; /* CHANGE_NONE: unknown */
};

struct delta {
	struct delta_config c;
	struct walk walk; /* of the later snapshot */
	struct change_list changes;
	int64_t settled_ns; /* in the earlier snapshot */
	struct workdir earlier;
	struct backlog dirs; /* the end of the patch */
	/* The keys are the paths in dirs, and the inodes with several names
	 * that the copy has as they are now, with one of those in firsts. */
	struct disk_map known;
	struct backlog firsts;
	bool has_new_links;
	uint64_t records;
	struct err *e;
	uint8_t buffers[2][PIECE_SPAN_MAX];
};

static int
put(struct delta *d, struct copier_record record)
{
	d->records++;
	return wire_send(d->c.wire, &record, d->e);
}

static int
put_name(struct delta *d, enum copier_kind kind, const char *path)
{
	return put(d, (struct copier_record){ kind,
					      .path = bytes_of_string(path) });
}

static int
look(struct delta *d, struct workdir *w, const char *path, struct inode *ret)
{
	int r = workdir_open_parent(w, path)
			?: inode_stat(w->fd, subpath_name(path), ret);

	if (r < 0)
		*ret = (struct inode){ 0 };
	return r == 0 || origin_is_gone(r)
		       ? 0
		       : subpath_fail("read", path, r, NULL, d->e);
}

static int
read_inode(struct delta *d, const char *path, struct arena *a,
	   struct inode *ret)
{
	int r = workdir_enter_parent(&d->walk.origin.workdir, path)
			?: inode_read(subpath_name(path), d->settled_ns, a,
				      ret);

	return r < 0 ? origin_fail(path, r, d->e) : 0;
}

/* ---- directories --------------------------------------------------------- */

static int
touch_dir(struct delta *d, const char *path, size_t len)
{
	const struct piece_hash key = piece_hash(d->c.secret, path, len);
	owned(buf_fini) struct buf dir = { 0 };
	struct disk_map_value none;
	int r = disk_map_get(&d->known, key, &none);

	buf_put(&dir, path, len);
	if (r == 0)
		r = disk_map_put(&d->known, key, &none)
			    ?: backlog_put_text(&d->dirs, buf_cstr(&dir));
	return catalog_fail(r, d->e);
}

static int
touch_parent(struct delta *d, const char *path)
{
	return touch_dir(d, path, subpath_parent_len(path));
}

static int
put_dirs(struct delta *d)
{
	owned(buf_fini) struct buf path = { 0 };
	int r = 0;

	for (uint64_t at = 0; r == 0 && at < backlog_len(&d->dirs);) {
		owned(arena_fini) struct arena a = { 0 };
		struct inode dir;

		r = catalog_fail(backlog_get_text(&d->dirs, &at, &path), d->e)
			    ?: read_inode(d, buf_cstr(&path), &a, &dir);
		if (r == 0)
			r = put(d, (struct copier_record){
					   COPIER_FILE, bytes_of_string(path.p),
					   .inode = &dir });
	}
	return r;
}

/* ---- contents ------------------------------------------------------------ */

static int
put_span(struct delta *d, struct piece_span span)
{
	if (span.p == NULL)
		return put(d, (struct copier_record){ COPIER_HOLE,
						      .from = span.offset,
						      .len = span.len });
	return put(d,
		   (struct copier_record){ COPIER_DATA, .from = span.offset,
					   .payload = { span.p, span.len } });
}

/* An unreadable block of the earlier file counts as different. */
static int
put_differences(struct delta *d, struct piece_span span,
		struct piece_reader *was)
{
	int r = 0;

	was->at = span.offset;
	for (size_t at = 0; r == 0 && at < span.len;
	     was->at = span.offset + at) {
		struct piece_span had = { 0 };
		struct piece_span part = { was->at, .p = span.p + at };

		was->to = min_u64(span.offset + span.len,
				  was->at + PIECE_LEN_MAX);
		part.len = was->to - was->at;
		if (piece_read(was, &had) < 0 || had.p == NULL ||
		    had.len != part.len || memcmp(had.p, part.p, part.len) != 0)
			r = put_span(d, part);
		at += part.len;
	}
	return r;
}

/* was may be NULL. */
static int
put_stretch(struct delta *d, const char *path, struct piece_reader *is,
	    struct piece_reader *was)
{
	int r = 0;

	while (r == 0 && is->at < is->to) {
		struct piece_span span;

		r = piece_read(is, &span);
		if (r < 0)
			return subpath_fail("read", path, r, NULL, d->e);
		r = was != NULL && span.p != NULL
			    ? put_differences(d, span, was)
			    : put_span(d, span);
	}
	return r;
}

/* A range is a hole or has none. The search for the next hole would take a time
 * that grows with the file. */
static int
put_ranges(struct delta *d, const struct pair *n, struct piece_reader *is)
{
	struct change_range range;
	int r = 0;

	for (uint64_t i = 0; r == 0 && i < n->change.ranges_count; i++) {
		r = backlog_read(&d->changes.ranges,
				 n->change.ranges_at + i * sizeof(range),
				 &range, sizeof(range));
		if (r < 0)
			return catalog_fail(r, d->e);
		is->at = min_u64(range.from, n->is.size);
		is->to = is->at + min_u64(range.len, n->is.size - is->at);
		is->data_end =
			lseek(is->fd, (off_t)is->at, SEEK_DATA) == (off_t)is->at
				? is->to
				: 0;
		r = put_stretch(d, n->path, is, NULL);
	}
	return r;
}

static int
put_content(struct delta *d, const struct pair *n, bool is_fresh)
{
	own_fd int fd = origin_open(&d->walk.origin, n->path);
	own_fd int old = -1;
	struct piece_reader is = { fd, 0, n->is.size, .buffer = d->buffers[0] };

	if (fd < 0)
		return subpath_fail("read", n->path, fd, NULL, d->e);
	if (is_fresh)
		return put_stretch(d, n->path, &is, NULL);
	if (n->change.kind == CHANGE_WITHIN)
		return put_ranges(d, n, &is);
	if (workdir_open_parent(&d->earlier, n->path) == 0)
		old = subpath_open_name(d->earlier.fd, subpath_name(n->path),
					O_RDONLY);
	return put_stretch(
		d, n->path, &is,
		&(struct piece_reader){ old, .buffer = d->buffers[1] });
}

/* ---- files --------------------------------------------------------------- */

static bool
is_same_inode(const struct pair *n)
{
	return n->was.number == n->is.number &&
	       ((n->was.mode ^ n->is.mode) & S_IFMT) == 0;
}

/* Returns whether the copy's file can stay at its name. A special file is
 * recreated for each change. */
static bool
is_kept(const struct pair *n)
{
	return is_same_inode(n) &&
	       (S_ISREG(n->is.mode) || n->was.stamp == n->is.stamp);
}

static int
put_file(struct delta *d, const struct pair *n)
{
	owned(arena_fini) struct arena a = { 0 };
	const bool builds_on_copy = S_ISREG(n->is.mode) &&
				    S_ISREG(n->was.mode) &&
				    (is_same_inode(n) || n->was.links == 1);
	struct inode inode;
	int r = read_inode(d, n->path, &a, &inode);

	if (r < 0 || (n->change.kind == CHANGE_NONE && inode.settled &&
		      n->was.stamp == inode.stamp))
		return r;
	r = put(d,
		(struct copier_record){ COPIER_FILE, bytes_of_string(n->path),
					&inode, .fresh = !builds_on_copy });
	if (r == 0 && !builds_on_copy)
		r = touch_parent(d, n->path);
	return r < 0 || !S_ISREG(inode.mode)
		       ? r
		       : put_content(d, n, !builds_on_copy);
}

/* Sends the file under the first of its names. A later name becomes a link,
 * unless the copy has it. */
static int
put_linked(struct delta *d, const struct pair *n)
{
	const uint64_t facts[] = { 0, n->is.number }; /* no path has a NUL */
	const struct piece_hash key =
		piece_hash(d->c.secret, facts, sizeof(facts));
	owned(buf_fini) struct buf first = { 0 };
	struct disk_map_value place;
	int r = disk_map_get(&d->known, key, &place);

	if (r < 0 || (r > 0 && is_kept(n)))
		return catalog_fail(r, d->e);
	if (r > 0) {
		r = backlog_get_text(&d->firsts, &place.v[0], &first);
		return catalog_fail(r, d->e)
			       ?: put(d, (struct copier_record){
						 COPIER_LINK,
						 bytes_of_string(n->path),
						 .payload = bytes_of_string(
							 buf_cstr(&first)) })
			       ?: touch_parent(d, n->path);
	}
	place.v[0] = backlog_len(&d->firsts);
	r = backlog_put_text(&d->firsts, n->path)
		    ?: disk_map_put(&d->known, key, &place);
	if (r < 0 || (is_kept(n) && !S_ISREG(n->is.mode)))
		return catalog_fail(r, d->e);
	return put_file(d, n);
}

static int
take_pair(struct delta *d, const struct pair *n)
{
	if (n->is.mode == 0 && n->was.mode == 0)
		return 0;
	if (n->is.mode == 0)
		return put_name(d, COPIER_REMOVE, n->path)
			       ?: touch_parent(d, n->path);
	if (S_ISDIR(n->is.mode) && !S_ISDIR(n->was.mode))
		return put_name(d, COPIER_MKDIR, n->path)
			       ?: touch_parent(d, n->path)
			       ?: touch_dir(d, n->path, strlen(n->path));
	if (S_ISDIR(n->is.mode))
		return touch_dir(d, n->path, strlen(n->path));
	if (n->is.links == 1)
		return put_file(d, n);
	d->has_new_links |= !is_kept(n);
	return is_kept(n) ? put_linked(d, n) : 0;
}

/* ---- walks --------------------------------------------------------------- */

static int
on_entry(struct walk *w, const struct walk_entry *entry)
{
	struct delta *d = container_of(w, struct delta, walk);
	struct pair n = { entry->path, .is = entry->inode };

	return look(d, &d->earlier, n.path, &n.was) ?: take_pair(d, &n) ?: 1;
}

/* Removes the names that only the earlier directory has. */
static int
on_listed(struct walk *w, const char *dir, struct inode *unused)
{
	struct delta *d = container_of(w, struct delta, walk);
	owned(buf_fini) struct buf path = { 0 };
	struct workdir_names names;
	const char *name;
	int r = workdir_open(&d->earlier, dir)
			?: workdir_names_begin(&d->earlier, &names);

	(void)unused;
	while (r >= 0 && (r = workdir_names_next(&names, &name)) > 0) {
		struct pair n = { .was.mode = S_IFREG };

		r = origin_join(dir, name, &path, d->e)
			    ?: look(d, &w->origin.workdir, path.p, &n.is);
		n.path = path.p;
		if (r == 0 && n.is.mode == 0)
			r = take_pair(d, &n);
		if (r < 0)
			return r;
	}
	return r == 0 || origin_is_gone(r)
		       ? 0
		       : subpath_fail("read", dir, r, NULL, d->e);
}

static int
take_link(struct walk *w, const struct walk_entry *entry, bool wants_kept)
{
	struct delta *d = container_of(w, struct delta, walk);
	struct pair n = { entry->path, .is = entry->inode };
	int r;

	if (S_ISDIR(n.is.mode) || n.is.links == 1)
		return 1;
	r = look(d, &d->earlier, n.path, &n.was);
	if (r == 0 && is_kept(&n) == wants_kept)
		r = put_linked(d, &n);
	return r ?: 1;
}

static int
on_kept_link(struct walk *w, const struct walk_entry *entry)
{
	return take_link(w, entry, true);
}

static int
on_new_link(struct walk *w, const struct walk_entry *entry)
{
	return take_link(w, entry, false);
}

static int
put_new_links(struct delta *d)
{
	int r;

	d->walk.listed = NULL;
	d->walk.entry = on_kept_link;
	r = walk_add(&d->walk, "") ?: walk_drain(&d->walk);
	d->walk.entry = on_new_link;
	return r ?: walk_add(&d->walk, "") ?: walk_drain(&d->walk);
}

/* ---- the changes --------------------------------------------------------- */

/* Returns 1 if a directory above path was replaced, 0, or -errno. */
static int
is_below_replaced(struct delta *d, const char *path)
{
	struct change_row row;

	for (size_t len = 0; path[len] != '\0';
	     len += 1 + strcspn(path + len + 1, "/")) {
		const int r = change_list_get(&d->changes, path, len, &row);

		if (r < 0 || row.kind == CHANGE_REPLACED)
			return r ?: 1;
	}
	return 0;
}

static int
take_change(struct delta *d, const char *path)
{
	struct pair n = { .path = path };
	int r = is_below_replaced(d, path)
			?: change_list_get(&d->changes, path, strlen(path),
					   &n.change);

	if (r != 0)
		return catalog_fail(r, d->e);
	r = look(d, &d->earlier, path, &n.was)
		    ?: look(d, &d->walk.origin.workdir, path, &n.is);
	if (!is_same_inode(&n))
		n.change.kind = CHANGE_REPLACED;
	if (r == 0 && S_ISDIR(n.is.mode) && n.change.kind == CHANGE_REPLACED)
		r = walk_add(&d->walk, path);
	return r ?: take_pair(d, &n);
}

static int
run(struct delta *d)
{
	int *const fds[] = { &d->dirs.fd, &d->known.fd, &d->firsts.fd };
	owned(buf_fini) struct buf path = { 0 };
	struct subvolume earlier;
	int r = subvolume_read(d->c.earlier, &earlier);

	d->settled_ns = earlier.created_ns -
			(int64_t)d->walk.origin.settle_ms * NS_PER_MS;
	for (size_t i = 0; r >= 0 && i < ARRAY_LEN(fds); i++)
		r = *fds[i] = backlog_scratch(d->c.scratch);
	if (r >= 0)
		r = change_list_find(&d->changes, earlier.id, d->c.later,
				     d->c.scratch);
	r = catalog_fail(r, d->e);
	for (uint64_t at = 0; r == 0 && at < backlog_len(&d->changes.names);)
		r = catalog_fail(
			    backlog_get_text(&d->changes.names, &at, &path),
			    d->e)
			    ?: take_change(d, buf_cstr(&path));
	if (r == 0)
		r = walk_drain(&d->walk);
	if (r == 0 && d->has_new_links)
		r = put_new_links(d);
	return r ?: put_dirs(d);
}

int
delta_send(const struct delta_config *config, uint64_t *ret_changes,
	   struct err *e)
{
	struct delta *d = mem_new(sizeof(*d));
	int r;

	d->c = *config;
	d->e = e;
	d->walk = (struct walk){ .entry = on_entry,
				 .listed = on_listed,
				 .is_strict = true };
	d->changes = (struct change_list){ config->secret, .names.fd = -1,
					   .ranges.fd = -1, .rows.fd = -1 };
	d->earlier = (struct workdir){ config->earlier, .fd = -1 };
	d->dirs.fd = d->known.fd = d->firsts.fd = -1;
	origin_init(&d->walk.origin, config->later, config->settle_ms, e);
	r = walk_open(&d->walk, config->scratch) ?: run(d);
	*ret_changes = d->records;
	walk_close(&d->walk);
	workdir_fini(&d->walk.origin.workdir);
	workdir_fini(&d->earlier);
	change_list_fini(&d->changes);
	backlog_fini(&d->dirs);
	backlog_fini(&d->firsts);
	disk_map_close(&d->known);
	mem_free(d);
	return r;
}
