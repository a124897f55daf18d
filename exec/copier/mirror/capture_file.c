/*
 * capture_file.c - compares the content of a file with its pieces in the
 * catalog. Where the file system can clone, a large file is read from its
 * shadow, and only after the pause.
 */
#include <errno.h>

#include "exec/copier/mirror/capture_impl.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

/* A clone is read from the disk, and fragments the original. So the first bytes
 * of a pause are read in it. */
#define UNCLONED_BYTES (256U << 20)
#define CLONES_MAX 512

/* ---- contents ------------------------------------------------------------ */

/* As capture_find_piece(), and the next catalog gets the piece. */
static int
note_piece(struct capture *c, struct file *f, struct piece ours)
{
	const int same = capture_find_piece(c, &f->old, ours);

	return same < 0 ? same : capture_add_piece(c, f, ours) ?: same;
}

static int
put_span(struct capture *c, struct file *f, struct piece_span span)
{
	struct copier_record run = { COPIER_DATA, .from = span.offset,
				     .payload.p = span.p };

	if (span.p == NULL)
		return capture_put(c, (struct copier_record){
					      COPIER_HOLE, .from = span.offset,
					      .len = span.len });
	while (span.len > 0) {
		int same = note_piece(c, f, piece_take(&c->next.secret, &span));

		if (same == 0) {
			run.payload.len = span.offset - run.from;
			continue;
		}
		if (same > 0 && run.payload.len > 0)
			same = capture_put(c, run);
		if (same < 0)
			return same;
		run.from = span.offset;
		run.payload = (struct bytes){ span.p, 0 };
	}
	return run.payload.len > 0 ? capture_put(c, run) : 0;
}

static int
put_next(struct capture *c, struct file *f, struct piece_reader *reader,
	 uint64_t to)
{
	struct piece_span span;
	int r;

	reader->to = to;
	r = piece_read(reader, &span);
	if (r < 0)
		return subpath_fail("read", f->path, r, NULL, c->e);
	return put_span(c, f, span) ?: capture_check_pause(c);
}

int
capture_put_until(struct capture *c, struct file *f,
		  struct piece_reader *reader, uint64_t to)
{
	int r = 0;

	while (r == 0 && reader->at < to)
		r = put_next(c, f, reader, to);
	return r;
}

/* Of the scout's stretch, only the pieces that differ are read again. */
static int
put_two_stretches(struct capture *c, struct file *f,
		  struct piece_reader *reader)
{
	const uint64_t middle = reader->at + SCOUT_BYTES;
	struct catalog_row old;
	int r;

	scout_start(&c->scout, &c->next.secret, reader, middle);
	r = capture_put_until(c, f, reader, middle);
	scout_wait(&c->scout);
	old = f->old;
	for (size_t i = 0; r >= 0 && i < c->scout.count; i++) {
		const struct piece piece = c->scout.pieces[i];

		r = capture_find_piece(c, &old, piece);
		if (r <= 0)
			continue;
		r = capture_put_until(c, f, reader, piece.offset)
			    ?: note_piece(c, f, piece);
		reader->at += PIECE_LEN_MAX;
	}
	return r < 0 ? r
		     : capture_put_until(c, f, reader, middle + SCOUT_BYTES);
}

static bool
is_for_scout(const struct capture *c, const struct file *f,
	     const struct piece_reader *reader)
{
	return c->out == c->spool && reader->at % PIECE_LEN_MAX == 0 &&
	       f->old.pieces_count >= 2 * SCOUT_BYTES / PIECE_LEN_MAX &&
	       reader->at + 2 * SCOUT_BYTES <=
		       min_u64(reader->data_end, f->inode.size);
}

int
capture_put_head(struct capture *c, struct file *f)
{
	return capture_put(c, (struct copier_record){
				      COPIER_FILE, bytes_of_string(f->path),
				      &f->inode,
				      .fresh = f->old.kind != CATALOG_FILE });
}

static int
begin_content(struct capture *c, struct file *f)
{
	return capture_begin_pieces(c, f) ?: capture_put_head(c, f);
}

static int
put_range(struct capture *c, struct file *f, struct piece_reader *reader,
	  uint64_t from, uint64_t to)
{
	const int r = capture_keep_pieces(c, f, reader->at, from);

	reader->at = from;
	return r ?: capture_put_until(c, f, reader, to);
}

static int
put_content(struct capture *c, struct file *f, int fd)
{
	struct piece_reader reader = { fd, .buffer = c->buffer };
	int r = begin_content(c, f);

	while (r == 0 && reader.at < f->inode.size)
		r = is_for_scout(c, f, &reader)
			    ? put_two_stretches(c, f, &reader)
			    : put_next(c, f, &reader, f->inode.size);
	return r;
}

/* ---- shadows ------------------------------------------------------------- */

/* Returns 1 if the shadow had the pieces of the copy, 0, or -errno. It has
 * others after a round that failed. */
static int
was_like_copy(struct capture *c, const struct file *f)
{
	uint64_t digest = 1;
	struct piece piece = { 0 };
	int r = 0;

	for (uint64_t i = 0; r == 0 && i < f->old.pieces_count; i++) {
		r = catalog_piece(c->c.catalog,
				  f->old.pieces_at + i * sizeof(piece), &piece);
		digest += piece.hash.low;
	}
	return r ?: f->old.kind == CATALOG_FILE && digest == f->shadow.digest;
}

static int
put_ranges(struct capture *c, struct file *f)
{
	struct piece_reader reader = { f->shadow.fd, .buffer = c->buffer };
	struct shadow_range range;
	int r = begin_content(c, f);

	for (uint64_t at = f->shadow.ranges_at;
	     r == 0 && at < f->shadow.ranges_end; at += sizeof(range))
		r = catalog_fail(
			    backlog_read(&c->ranges, at, &range, sizeof(range)),
			    c->e)
			    ?: put_range(c, f, &reader, range.from, range.to);
	return r ?: capture_keep_pieces(c, f, reader.at, f->inode.size);
}

/* Closes the shadow. */
static int
put_shadow(struct capture *c, struct file *f)
{
	int r = was_like_copy(c, f);

	if (r >= 0)
		r = r > 0 ? put_ranges(c, f) : put_content(c, f, f->shadow.fd);
	else
		r = catalog_fail(r, c->e);
	if (r == 0)
		shadow_seal(&f->shadow, f->digest);
	piece_uncache(f->shadow.fd);
	fs_closep(&f->shadow.fd);
	return r;
}

/* Returns false if the file itself has to be read. A settled file gets no new
 * shadow, except in a pause. */
static bool
take_shadow(struct capture *c, struct file *f)
{
	const bool paused = c->c.pass == PASS_PAUSED;
	const bool is_busy = paused || !f->inode.settled;

	if (!c->walk.origin.can_clone || c->deferred.count >= CLONES_MAX ||
	    f->inode.size < (c->c.is_eager ? 1 : CLONE_BYTES_MIN))
		return false;
	c->busy_bytes += is_busy ? f->inode.size : 0;
	if (!c->c.is_eager && !shadow_exists(&c->next, f->path) &&
	    (!is_busy || c->busy_bytes <= UNCLONED_BYTES))
		return false;
	return shadow_update(&c->next, f->path, f->fd, f->inode.size,
			     &c->ranges, &f->shadow);
}

static void
defer(struct capture *c, const struct file *f)
{
	struct file *later = array_push(&c->deferred, &c->arena);

	*later = *f;
	later->path = arena_strdup(&c->arena, f->path);
	later->row.is_linked = c->is_linked;
	model_copy(&inode_type, &f->inode, &c->arena, &later->inode);
}

/* ---- regular files ------------------------------------------------------- */

static int
check_still(struct capture *c, const struct file *f)
{
	return c->c.pass == PASS_PAUSED && origin_stamp(f->fd) != f->inode.stamp
		       ? walk_fail(&c->walk, f->path, -EAGAIN)
		       : 0;
}

/* With is_sure, any later write alters the stamp. Returns 1, for the walk. */
static int
end_file(struct capture *c, struct file *f, bool is_sure)
{
	if (is_sure && origin_stamp(f->fd) == f->inode.stamp)
		f->row.stamp = f->inode.stamp;
	else if (c->c.pass != PASS_PAUSED)
		watch_add(c->c.watch, WATCH_NAME, f->path);
	return check_still(c, f) ?: capture_note(c, f->path, f->row);
}

/* Flushing would wait for the disk, so the next pass reads the file again. */
static int
take_paused(struct capture *c, struct file *f)
{
	int r = 0;

	if (capture_ask_tracker(c, f)) {
		r = capture_put_marked(c, f);
	} else if (!take_shadow(c, f)) {
		r = capture_check_marks(c, f) ?: put_content(c, f, f->fd);
		return r ?: end_file(c, f, false);
	}
	defer(c, f);
	return r ?: check_still(c, f) ?: capture_note(c, f->path, f->row);
}

/* The pause is not to wait for the disk. So a busy file is read before. A
 * tracked file has no writable mapping, so it needs no flush. */
static int
take_live(struct capture *c, struct file *f)
{
	bool sure;

	if (capture_ask_tracker(c, f))
		return capture_put_marked(c, f)
			       ?: capture_splice(c, f)
			       ?: end_file(c, f, f->inode.settled);
	sure = f->inode.settled && origin_flush(f->fd);
	if (take_shadow(c, f))
		return put_shadow(c, f) ?: end_file(c, f, sure);
	if (sure || c->c.pass != PASS_QUICK || f->old.kind != CATALOG_FILE ||
	    f->now.mark != 0)
		return put_content(c, f, f->fd) ?: end_file(c, f, sure);
	watch_add(c->c.watch, WATCH_NAME, f->path);
	piece_prefetch(f->fd, f->inode.size);
	return capture_keep(c, f->path, f->old);
}

/* The exact method would reread a busy file in the pause. The time for a new
 * one is mostly that of sending it. */
static int
take_file(struct capture *c, struct file *f)
{
	const bool is_paused = c->c.pass == PASS_PAUSED;
	const bool is_busy = !f->inode.settled || c->c.is_eager;
	const bool is_timed = is_busy && f->old.pieces_count > 0;
	const uint64_t bytes =
		c->c.is_eager ? WRITE_TRACKING_BYTES_MIN : f->inode.size;
	uint64_t began_ms;
	int r;

	if (is_busy && capture_is_large(c, f->inode.size, CLONE_BYTES_MIN))
		marking_count(c->c.marking, (struct write_load){ bytes, 0 },
			      is_paused);
	began_ms = clock_mono_ms();
	r = is_paused ? take_paused(c, f) : take_live(c, f);
	if (is_timed)
		marking_count(
			c->c.marking,
			(struct write_load){ 0, clock_mono_ms() - began_ms },
			is_paused);
	return r;
}

int
capture_regular(struct capture *c, struct file *f)
{
	own_fd int fd = origin_open(&c->walk.origin, f->path);
	int r;

	if (fd < 0)
		return walk_fail(&c->walk, f->path, fd);
	f->fd = fd;
	f->shadow.fd = -1;
	f->row.kind = CATALOG_FILE;
	f->now.identity = f->inode.identity;
	if (f->old.kind != CATALOG_FILE) {
		f->old.pieces_count = 0;
		c->touched = true;
	}
	r = catalog_fail(catalog_get_file(c->c.catalog, f->old, &f->had), c->e)
		    ?: capture_find_moved(c, f);
	return r ?: take_file(c, f);
}

int
capture_finish_deferred(struct capture *c)
{
	int r = 0;

	for (uint32_t i = 0; r >= 0 && i < c->deferred.count; i++) {
		struct file *f = &c->deferred.v[i];

		r = (f->is_marked ? capture_splice(c, f) : put_shadow(c, f))
			    ?: capture_note(c, f->path, f->row);
	}
	return r < 0 ? r : 0;
}
