/* mirror_check.c - compares a copy on the sender's host with the catalog that
 * was made for it; see mirror.h. */
#include <errno.h>
#include <fcntl.h>

#include "core/base/mem.h"
#include "exec/copier/mirror/compare.h"
#include "exec/copier/mirror/mirror_impl.h"
#include "exec/os/fs.h"

static int
check_copied_file(struct comparison *a)
{
	own_fd int fd = a->fd = origin_open(&a->origin, a->path);
	struct inode n;
	uint64_t at = 0;
	int r = fd < 0 ? fd : inode_stat(fd, "", &n);

	if (r < 0)
		return subpath_fail("read", a->path,
				    origin_is_gone(r) ? -EBADMSG : r, NULL,
				    a->origin.e);
	r = compare_range(a, &at, n.size);
	return r <= 0 ? r
		      : subpath_fail("verify", a->path, -EBADMSG,
				     "its content has changed", a->origin.e);
}

static int
check_files(struct comparison *a, int data, struct err *e)
{
	owned(buf_fini) struct buf path = { 0 };
	struct catalog *l = a->catalog;
	int r = 0;

	origin_init(&a->origin, data, 0, e);
	for (uint64_t at = 0; r == 0 && at < backlog_len(&l->names);) {
		r = backlog_get_text(&l->names, &at, &path)
			    ?: catalog_get(l, buf_cstr(&path), &a->row);
		a->path = path.p;
		r = catalog_fail(r, e);
		if (r == 0 && a->row.kind == CATALOG_FILE)
			r = check_copied_file(a);
	}
	workdir_fini(&a->origin.workdir);
	return r;
}

static bool
open_own_catalog(int dir, int catalog, struct catalog *ret)
{
	owned(arena_fini) struct arena a = { 0 };

	return catalog_open_kept(ret, catalog,
				 (uint64_t)mirror_state_of(dir, &a).as_of);
}

uint64_t
mirror_cataloged_bytes(int dir, int catalog)
{
	struct catalog l;
	uint64_t bytes;

	if (!open_own_catalog(dir, catalog, &l))
		return 0;
	bytes = catalog_sync(&l) == 0 ? l.pieces_used * PIECE_LEN_MAX : 0;
	catalog_fini(&l);
	return bytes;
}

int
mirror_check_copy(int dir, int catalog, struct err *e)
{
	own_fd int data =
		subpath_open_name(dir, MIRROR_DATA, O_RDONLY | O_DIRECTORY);
	owned(mem_freep) struct comparison *a = mem_new(sizeof(*a));
	struct catalog l;
	int r;

	if (!open_own_catalog(dir, catalog, &l))
		return 0;
	a->catalog = &l;
	r = check_files(a, data, e);
	catalog_fini(&l);
	return r;
}
