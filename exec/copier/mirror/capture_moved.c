/*
 * capture_moved.c - finds the name under which the copy has a file that was
 * renamed, as PostgreSQL does with its WAL. The file is then compared with the
 * pieces of that name, so a wrong match would only cost time.
 *
 * When logs are rotated, each takes the name of the next, and the pass may meet
 * the names in any order. So a file that loses its name is parked under a
 * temporary one until the end of the patch.
 */
#include "exec/copier/mirror/capture_impl.h"

#define MOVED_BYTES_MIN                                                        \
	(1U << 20) /* the receiver syncs a directory for each                  \
		    */

#define PARKED_MAX 1024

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

static int
put_move(struct capture *c, const char *from, const char *to)
{
	c->touched = true;
	return capture_put(
		c, (struct copier_record){ COPIER_MOVE, bytes_of_string(to),
					   .payload = bytes_of_string(from) });
}

/* ---- files that lose their name ------------------------------------------ */

/* Moves the copy's file at f->path to a temporary name in its directory. */
static int
park(struct capture *c, struct file *f)
{
	const size_t dir_len = (size_t)(subpath_name(f->path) - f->path);
	struct parked_file x = { .identity = f->had.identity, .row = f->old };

	if (f->old.kind != CATALOG_FILE || f->old.is_linked ||
	    !capture_is_large(c, f->had.size, MOVED_BYTES_MIN) ||
	    c->parked.count >= PARKED_MAX)
		return 0;
	x.path = arena_printf(
		&c->arena, "%.*s.swarm-moved-%016llx-%u", (int)dir_len, f->path,
		(unsigned long long)key_of(c, x.identity).low, c->parked.count);
	if (!subpath_is_valid(x.path))
		return 0;
	*array_push(&c->parked, &c->arena) = x;
	f->old = (struct catalog_row){ 0 };
	f->had = (struct catalog_file){ 0 };
	return put_move(c, f->path, x.path);
}

static bool
unpark(struct capture *c, uint64_t identity, struct parked_file *ret)
{
	for (uint32_t i = 0; i < c->parked.count; i++)
		if (c->parked.v[i].path != NULL &&
		    c->parked.v[i].identity == identity) {
			*ret = c->parked.v[i];
			c->parked.v[i].path = NULL;
			return true;
		}
	return false;
}

int
capture_remove_parked(struct capture *c)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < c->parked.count; i++)
		if (c->parked.v[i].path != NULL)
			r = capture_put(c,
					(struct copier_record){
						COPIER_REMOVE,
						.path = bytes_of_string(
							c->parked.v[i].path) });
	return r;
}

/* ---- files that get a name ----------------------------------------------- */

/* Returns 1 and the copy's file with this identity, 0, or -errno. */
static int
take_source(struct capture *c, uint64_t identity, struct parked_file *ret)
{
	owned(buf_fini) struct buf from = { 0 };
	int r;

	if (unpark(c, identity, ret))
		return 1;
	r = find_old_name(c, identity, &from);
	if (r <= 0)
		return r;
	if (c->walk.origin.can_clone)
		shadow_remove(&c->next, from.p);
	ret->path = arena_strdup(&c->arena, from.p);
	return catalog_get(c->c.catalog, from.p, &ret->row)
		       ?: catalog_put(&c->next, from.p, CATALOG_REMOVED) ?: 1;
}

/* A new file that is not much smaller than the old one is often a rewrite of
 * it, so it is compared with the old one. */
int
capture_find_moved(struct capture *c, struct file *f)
{
	struct parked_file from = { 0 };
	int r = 0;

	if (!c->c.may_move || f->inode.links != 1 ||
	    f->had.identity == f->now.identity)
		return 0;
	if (capture_is_large(c, f->inode.size, MOVED_BYTES_MIN))
		r = take_source(c, f->now.identity, &from);
	if (r < 0)
		return catalog_fail(r, c->e);
	if (r == 0)
		return f->inode.size < f->had.size / 2 ? park(c, f) : 0;
	r = park(c, f) ?: put_move(c, from.path, f->path);
	f->old = from.row;
	f->old.stamp = 0;
	return r
		       ?: catalog_fail(catalog_get_file(c->c.catalog, f->old,
							&f->had),
				       c->e);
}
