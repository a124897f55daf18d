/*
 * capture_moved.c - finds the name under which the copy has a file that was
 * renamed, as PostgreSQL does with its WAL. The file is then compared with the
 * pieces of that name, so a wrong match would only cost time.
 */
#include "exec/copier/mirror/capture_impl.h"

#define MOVED_BYTES_MIN                                                        \
	(1U << 20) /* the receiver syncs a directory for each                  \
		    */

static struct piece_hash
key_of(const struct capture *c, uint64_t identity)
{
	return piece_hash(&c->next.secret, &identity, sizeof(identity));
}

static int
index_name(struct capture *c, const char *path)
{
	const struct disk_map_value place = { { backlog_len(
		&c->moved_names) } };
	struct catalog_file file = { 0 };
	struct catalog_row row;
	const int r = catalog_get(c->c.catalog, path, &row)
			      ?: catalog_get_file(c->c.catalog, row, &file);

	if (r < 0 || row.is_linked ||
	    !capture_is_large(c, file.size, MOVED_BYTES_MIN))
		return r;
	return backlog_put_text(&c->moved_names, path)
		       ?: disk_map_put(&c->moved, key_of(c, file.identity),
				       &place);
}

/* A watcher lists the old name, unless its directory was renamed. */
static int
make_index(struct capture *c)
{
	struct backlog *names = c->is_short && (!c->list.has_replaced ||
						c->c.pass == PASS_PAUSED)
					? &c->list.names
					: &c->c.catalog->names;
	owned(buf_fini) struct buf path = { 0 };
	int r;

	c->moved.fd = backlog_scratch(c->next.dir);
	c->moved_names.fd = backlog_scratch(c->next.dir);
	r = c->moved.fd < 0 ? c->moved.fd : c->moved_names.fd;
	for (uint64_t at = 0; r >= 0 && at < backlog_len(names);)
		r = backlog_get_text(names, &at, &path)
			    ?: index_name(c, buf_cstr(&path));
	return r < 0 ? r : 0;
}

/* Returns 1 if the patch has changed neither the name nor a directory above it
 * so far, 0, or -errno. */
static int
is_untouched(struct capture *c, const char *path)
{
	owned(buf_fini) struct buf above = { 0 };
	struct catalog_row row;
	int r = catalog_get(&c->next, path, &row);

	buf_puts(&above, path);
	while (r == 0 && row.stamp == 0 && row.kind == 0 && above.len > 0) {
		above.len = subpath_parent_len(buf_cstr(&above));
		r = catalog_get(&c->next, buf_cstr(&above), &row);
		if (row.kind == CATALOG_DIR)
			return r ?: 1;
	}
	return r ?: row.stamp == 0 && row.kind == 0;
}

/* Returns 1 and the name, 0, or -errno. */
static int
find_old_name(struct capture *c, uint64_t identity, struct buf *ret)
{
	struct disk_map_value place;
	int r = c->moved.fd < 0 ? make_index(c) : 0;

	r = r ?: disk_map_get(&c->moved, key_of(c, identity), &place);
	if (r <= 0)
		return r;
	return backlog_get_text(&c->moved_names, &place.v[0], ret)
		       ?: is_untouched(c, buf_cstr(ret));
}

int
capture_find_moved(struct capture *c, struct file *f)
{
	owned(buf_fini) struct buf from = { 0 };
	int r;

	if (!c->c.may_move || f->inode.links != 1 ||
	    f->had.identity == f->now.identity ||
	    !capture_is_large(c, f->inode.size, MOVED_BYTES_MIN))
		return 0;
	r = find_old_name(c, f->now.identity, &from);
	if (r <= 0)
		return catalog_fail(r, c->e);
	if (c->walk.origin.can_clone)
		shadow_remove(&c->next, from.p);
	c->touched = true;
	r = catalog_get(c->c.catalog, from.p, &f->old)
		    ?: catalog_get_file(c->c.catalog, f->old, &f->had)
		    ?: catalog_put(&c->next, from.p, CATALOG_REMOVED);
	f->old.stamp = 0;
	return catalog_fail(r, c->e)
		       ?: capture_put(
				  c,
				  (struct copier_record){
					  COPIER_MOVE, bytes_of_string(f->path),
					  .payload = bytes_of_string(from.p) });
}
