/* shortlist.c - see shortlist.h. */
#include "exec/copier/mirror/shortlist.h"

#include <errno.h>
#include <sys/stat.h>

#define MARKS_HELD 1024
#define HAS_LINKS (-EMLINK)

enum mark { UNLISTED, LISTED, REPLACED };

static int
mark_of(struct shortlist *s, const char *path, size_t len, uint64_t *ret)
{
	struct disk_map_value x;
	const int r = disk_map_get(
		&s->marks, piece_hash(&s->catalog->secret, path, len), &x);

	*ret = x.v[0];
	return r < 0 ? r : 0;
}

static int
put(struct shortlist *s, const char *path, enum mark mark)
{
	const size_t len = strlen(path);
	uint64_t had;
	int r = mark_of(s, path, len, &had);

	if (r < 0 || had >= mark)
		return r;
	if (had == UNLISTED)
		r = backlog_put_text(&s->names, path);
	return r
		       ?: disk_map_put(
				  &s->marks,
				  piece_hash(&s->catalog->secret, path, len),
				  &(struct disk_map_value){ { mark } });
}

int
shortlist_replace(struct shortlist *s, const char *dir)
{
	s->has_replaced = true;
	return put(s, dir, REPLACED);
}

int
shortlist_is_replaced(struct shortlist *s, const char *path)
{
	uint64_t mark;

	for (const char *end = path; (end = strchr(end, '/')) != NULL; end++) {
		const int r = mark_of(s, path, (size_t)(end - path), &mark);

		if (r < 0 || mark == REPLACED)
			return r ?: 1;
	}
	return 0;
}

static int
list(struct shortlist *s, const char *path, const struct inode *n,
     struct catalog_row *ret_old)
{
	const int r =
		catalog_get(s->catalog, path, ret_old) ?: put(s, path, LISTED);

	if (r == 0 &&
	    (ret_old->is_linked || (!S_ISDIR(n->mode) && n->links > 1)))
		return HAS_LINKS;
	return catalog_fail(r, s->walk.origin.e);
}

static int
on_entry(struct walk *w, const struct walk_entry *n)
{
	struct catalog_row old;

	return list(container_of(w, struct shortlist, walk), n->path, &n->inode,
		    &old)
		       ?: 1;
}

static int
add_name(struct shortlist *s, const char *path, bool is_tree)
{
	struct inode n = { 0 };
	struct catalog_row old;
	uint64_t mark;
	int r = mark_of(s, path, strlen(path), &mark);

	if (r < 0 || mark >= (is_tree ? REPLACED : LISTED))
		return catalog_fail(r, s->walk.origin.e);
	r = walk_look(&s->walk, path, &n);
	if (r >= 0)
		r = list(s, path, &n, &old);
	if (r < 0 || (!is_tree && old.kind == CATALOG_DIR))
		return r;
	s->has_replaced |= old.kind == CATALOG_DIR;
	if (S_ISDIR(n.mode))
		r = walk_add(&s->walk, path);
	if (r == 0 && (S_ISDIR(n.mode) || old.kind == CATALOG_DIR))
		r = catalog_fail(put(s, path, REPLACED), s->walk.origin.e);
	return r;
}

static int
add_entry(struct shortlist *s, const char *path, bool is_tree)
{
	owned(buf_fini) struct buf dir = { 0 };
	int r = 0;

	for (const char *end = path; r == 0 && (end = strchr(end, '/')) != NULL;
	     end++) {
		buf_clear(&dir);
		buf_put(&dir, path, (size_t)(end - path));
		r = add_name(s, buf_cstr(&dir), false);
	}
	return r < 0 || *path == '\0' ? r : add_name(s, path, is_tree);
}

int
shortlist_make(struct shortlist *s, const struct watch *w, int data,
	       struct catalog *l, struct err *e)
{
	enum watch_mark mark;
	const char *path;
	int r;

	*s = (struct shortlist){ l, .walk.entry = on_entry,
				 .names.fd = backlog_scratch(l->dir),
				 .marks.fd = backlog_scratch(l->dir) };
	origin_init(&s->walk.origin, data, 0, e);
	r = s->names.fd < 0 ? s->names.fd : s->marks.fd;
	if (r >= 0)
		r = disk_map_reserve(&s->marks, MARKS_HELD)
			    ?: disk_map_hold(&s->marks)
			    ?: put(s, "", LISTED);
	r = walk_open(&s->walk, l->dir) ?: catalog_fail(r, e);
	for (size_t at = 0;
	     r == 0 && (path = watch_next(w, &at, &mark)) != NULL;)
		r = add_entry(s, path, mark == WATCH_TREE);
	if (r == 0)
		r = walk_drain(&s->walk);
	walk_close(&s->walk);
	workdir_fini(&s->walk.origin.workdir);
	return r == HAS_LINKS ? 0 : r ?: 1;
}

void
shortlist_fini(struct shortlist *s)
{
	backlog_fini(&s->names);
	disk_map_close(&s->marks);
}
