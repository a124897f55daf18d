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
	const struct marking *marking;
	bool is_watched;
	uint64_t limit_ms, began_ms, reading_ms;
	uint8_t buffer[PIECE_SPAN_MAX];
};

static uint64_t
took_ms(const struct rehearsal *r)
{
	return r->is_watched ? r->reading_ms : clock_mono_ms() - r->began_ms;
}

static void
read_file(struct rehearsal *r, const struct walk_entry *n)
{
	own_fd int fd = origin_open(&r->walk.origin, n->path);
	struct piece_reader reader = { fd, 0, n->inode.size,
				       .buffer = r->buffer };
	struct piece_span span;
	int code = fd;

	while (code >= 0 && reader.at < reader.to &&
	       took_ms(r) <= r->limit_ms) {
		const uint64_t began_ms = clock_mono_ms();

		code = piece_read(&reader, &span);
		r->reading_ms += clock_mono_ms() - began_ms;
	}
}

static bool
is_tracked(const struct rehearsal *r, struct catalog_row row)
{
	struct catalog_file file;

	return r->marking->is_on &&
	       catalog_get_file(r->catalog, row, &file) == 0 &&
	       tracker_knows(&r->marking->round->client, file.mark);
}

static int
on_entry(struct walk *w, const struct walk_entry *n)
{
	struct rehearsal *r = container_of(w, struct rehearsal, walk);
	struct catalog_row row = { 0 };

	if (catalog_get(r->catalog, n->path, &row) == 0 &&
	    S_ISREG(n->inode.mode) && n->inode.links == 1 &&
	    row.stamp != n->inode.stamp && !is_tracked(r, row) &&
	    !(w->origin.can_clone && n->inode.size >= CLONE_BYTES_MIN))
		read_file(r, n);
	return took_ms(r) > r->limit_ms ? -ETIMEDOUT : 1;
}

uint64_t
rehearse_pause(int data, struct catalog *l, bool is_watched,
	       const struct marking *marking, uint64_t limit_ms)
{
	struct rehearsal *r = mem_new(sizeof(*r));
	struct err ignored; /* the pause will fail, too */
	uint64_t ms;

	r->walk.entry = on_entry;
	r->catalog = l;
	r->marking = marking;
	r->is_watched = is_watched;
	r->limit_ms = limit_ms;
	r->began_ms = clock_mono_ms();
	origin_init(&r->walk.origin, data, 0, &ignored);
	(void)walk_run(&r->walk, l->dir);
	workdir_fini(&r->walk.origin.workdir);
	ms = took_ms(r);
	mem_free(r);
	return ms;
}
