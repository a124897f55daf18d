/* rehearse.c - finds out without a pause how long one would take at least. */
#include <errno.h>
#include <sys/stat.h>

#include "core/base/mem.h"
#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/mirror/walk.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

struct rehearsal {
	struct walk walk;
	struct catalog *catalog;
	uint64_t until_ms;
	uint8_t buffer[PIECE_SPAN_MAX];
};

static void
read_file(struct rehearsal *r, const struct walk_entry *n)
{
	own_fd int fd = origin_open(&r->walk.origin, n->path);
	struct piece_reader reader = { fd, 0, n->inode.size,
				       .buffer = r->buffer };
	struct piece_span span;
	int code = fd;

	while (code >= 0 && reader.at < reader.to &&
	       clock_mono_ms() <= r->until_ms)
		code = piece_read(&reader, &span);
}

static int
on_entry(struct walk *w, const struct walk_entry *n)
{
	struct rehearsal *r = container_of(w, struct rehearsal, walk);
	struct catalog_row row = { 0 };

	if (catalog_get(r->catalog, n->path, &row) == 0 &&
	    S_ISREG(n->inode.mode) && n->inode.links == 1 &&
	    row.stamp != n->inode.stamp &&
	    !(w->origin.can_clone && n->inode.size >= CLONE_BYTES_MIN))
		read_file(r, n);
	return clock_mono_ms() > r->until_ms ? -ETIMEDOUT : 1;
}

void
rehearse_pause(int data, struct catalog *l, uint64_t until_ms)
{
	struct rehearsal *r = mem_new(sizeof(*r));
	struct err ignored; /* the pause will fail, too */

	r->walk.entry = on_entry;
	r->catalog = l;
	r->until_ms = until_ms;
	origin_init(&r->walk.origin, data, 0, &ignored);
	(void)walk_run(&r->walk, l->dir);
	workdir_fini(&r->walk.origin.workdir);
	mem_free(r);
}
