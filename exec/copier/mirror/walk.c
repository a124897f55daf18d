/* walk.c - see walk.h. */
#include "exec/copier/mirror/walk.h"

#include <errno.h>
#include <sys/stat.h>

#include "exec/copier/mirror/catalog.h"

int
walk_fail(const struct walk *w, const char *path, int code)
{
	if (!origin_is_gone(code))
		return subpath_fail("read", path, code, NULL, w->origin.e);
	if (!w->is_strict)
		return 0;
	return subpath_fail("copy", path, -EAGAIN,
			    "a program that swarm cannot pause is changing it "
			    "or holds a lease on it; stop that program",
			    w->origin.e);
}

int
walk_look(struct walk *w, const char *path, struct inode *ret)
{
	const int r = workdir_enter_parent(&w->origin.workdir, path)
			      ?: inode_stat(w->origin.workdir.fd,
					    subpath_name(path), ret);

	return r == 0 ? 1 : origin_is_gone(r) ? 0 : walk_fail(w, path, r);
}

/* The key has the type, because an inode's number can be reused meanwhile. */
static int
visit_linked(struct walk *w, struct walk_entry n)
{
	const uint64_t facts[] = { n.inode.device, n.inode.number,
				   n.inode.mode & S_IFMT };
	const struct piece_hash key =
		piece_hash(w->secret, facts, sizeof(facts));
	owned(buf_fini) struct buf first = { 0 };
	struct disk_map_value place;
	int r = disk_map_get(&w->inodes, key, &place);

	if (r > 0) {
		r = backlog_get_text(&w->firsts, &place.v[0], &first);
		n.first = buf_cstr(&first);
	}
	r = r < 0 ? catalog_fail(r, w->origin.e) : w->entry(w, &n);
	if (r <= 0 || n.first != NULL)
		return r;
	place.v[0] = backlog_len(&w->firsts);
	r = backlog_put_text(&w->firsts, n.path);
	if (r == 0)
		r = disk_map_put(&w->inodes, key, &place);
	return catalog_fail(r, w->origin.e);
}

static int
visit(struct walk *w, const char *name, const char *path)
{
	struct walk_entry n = { .path = path };
	int r = inode_stat(w->origin.workdir.fd, name, &n.inode);

	if (r < 0)
		return walk_fail(w, path, r);
	if (!S_ISDIR(n.inode.mode))
		return n.inode.links > 1 && w->secret != NULL
			       ? visit_linked(w, n)
			       : w->entry(w, &n);
	r = w->entry(w, &n);
	return r <= 0 ? r : walk_add(w, path);
}

static int
list(struct walk *w, const char *dir)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf path = { 0 };
	struct workdir_names names;
	struct inode before;
	const char *name;
	int r = workdir_enter(&w->origin.workdir, dir);

	if (r == 0)
		r = origin_read(&w->origin, ".", dir, &a, &before);
	if (r == 0)
		r = workdir_names_begin(&w->origin.workdir, &names);
	while (r >= 0 && (r = workdir_names_next(&names, &name)) > 0) {
		r = origin_join(dir, name, &path, w->origin.e);
		if (r == 0)
			r = visit(w, name, path.p);
		if (r < 0)
			return r;
	}
	if (r < 0)
		return walk_fail(w, dir, r);
	return w->listed != NULL ? w->listed(w, dir, &before) : 0;
}

int
walk_open(struct walk *w, int scratch)
{
	int *const fds[] = { &w->dirs.fd, &w->firsts.fd, &w->inodes.fd };
	const size_t needed = w->secret != NULL ? ARRAY_LEN(fds) : 1;
	int r = 0;

	w->firsts.fd = w->inodes.fd = -1;
	w->listed_until = 0;
	for (size_t i = 0; r >= 0 && i < needed; i++)
		r = *fds[i] = backlog_scratch(scratch);
	return catalog_fail(r, w->origin.e);
}

int
walk_add(struct walk *w, const char *dir)
{
	return catalog_fail(backlog_put_text(&w->dirs, dir), w->origin.e);
}

int
walk_drain(struct walk *w)
{
	owned(buf_fini) struct buf dir = { 0 };
	int r = 0;

	while (r == 0 && w->listed_until < backlog_len(&w->dirs)) {
		r = backlog_get_text(&w->dirs, &w->listed_until, &dir);
		r = catalog_fail(r, w->origin.e) ?: list(w, buf_cstr(&dir));
	}
	return r;
}

void
walk_close(struct walk *w)
{
	backlog_fini(&w->dirs);
	backlog_fini(&w->firsts);
	disk_map_close(&w->inodes);
}

int
walk_run(struct walk *w, int scratch)
{
	const int r = walk_open(w, scratch) ?: walk_add(w, "") ?: walk_drain(w);

	walk_close(w);
	return r;
}
