/*
 * capture_tracked.c - reads only the ranges of a file that the tracker lists.
 * Their pieces replace the old ones in place where possible: copying all pieces
 * of each changed file would take 3 MB per GB in each pass.
 */
#include <errno.h>
#include <fcntl.h>

#include "core/model/reason/reason.h"
#include "exec/copier/mirror/capture_impl.h"

#define EACH sizeof(struct piece)
#define TRACKED_BYTES_MIN (256U << 10)
/* The first write to a larger file must not make a pause read all of it. */
#define ENROLLED_BYTES_MIN (8U << 20)
/* An edit costs more than a copied piece, so only some of a file's pieces may
 * be edited: this many, and one in EDITS_SHARE. */
#define EDITS_FREE 4096
#define EDITS_SHARE 8
#define ROOM_SHARE 16 /* of a growing file's pieces is reserved after them */

/* From index on, some old pieces give way to the next ones in c->fresh. */
struct splice {
	uint64_t index, removed, added;
};

static struct tracker_client *
client_of(const struct capture *c)
{
	return &c->c.marking->round->client;
}

/* ---- marks --------------------------------------------------------------- */

/* The answer includes each write that began before the question, and each
 * included write has ended before the file is read. The size is read after
 * that, so a truncation that the size does not show has a later mark. */
bool
capture_ask_tracker(struct capture *c, struct file *f)
{
	const bool is_same = f->old.kind == CATALOG_FILE &&
			     f->had.identity == f->now.identity;
	struct inode now;
	bool may_rely;

	if (!c->c.marking->is_on ||
	    !capture_is_large(c, f->inode.size, TRACKED_BYTES_MIN) ||
	    inode_stat(f->fd, "", &now) < 0 || now.identity != f->now.identity)
		return false;
	tracker_wait_for_lock(f->fd);
	may_rely = marking_ask(c->c.marking,
			       (struct tracker_question){
				       .inode = now.number,
				       .size = now.size,
				       .since = is_same ? f->had.mark : 0,
				       .is_paused = c->c.pass == PASS_PAUSED });
	tracker_wait_for_lock(f->fd);
	if (client_of(c)->answer.mark == 0 || inode_stat(f->fd, "", &now) < 0)
		return false;
	f->now.mark = client_of(c)->answer.mark;
	if (now.stamp != f->inode.stamp) {
		f->inode.size = now.size;
		f->inode.mtime_s = now.mtime_s;
		f->inode.mtime_ns = now.mtime_ns;
		f->inode.settled = false;
		f->inode.stamp = now.stamp;
	}
	return may_rely;
}

int
capture_check_marks(const struct capture *c, const struct file *f)
{
	const struct tracker_client *client = client_of(c);
	const bool has_lost =
		client->fd == 0 ||
		(f->now.mark != 0 && client->answer.chunk_bytes == 0);

	if (!c->c.marking->is_on || !has_lost || f->had.mark == 0 ||
	    f->had.identity != f->now.identity ||
	    !capture_is_large(c, f->inode.size, WRITE_TRACKING_BYTES_MIN))
		return 0;
	return err_because(c->e, REASON_PAUSE_BROKEN,
			   err_set(c->e, -EAGAIN,
				   "write tracking lost events just before the "
				   "pause"));
}

static int
edit(struct capture *c, uint64_t at, const void *p, size_t len)
{
	return catalog_log_edit(&c->edits, at, p, len);
}

/* An unchanged stamp proves that the pieces are current at the mark. */
int
capture_enrol(struct capture *c, const struct walk_entry *n,
	      struct catalog_row row)
{
	struct catalog_file file;
	struct inode now;
	int r;

	if (!c->c.marking->is_on || !row.has_file || !c->next.shares_pieces ||
	    c->c.pass == PASS_PAUSED ||
	    !capture_is_large(c, n->inode.size, ENROLLED_BYTES_MIN))
		return 0;
	r = catalog_get_file(c->c.catalog, row, &file);
	if (r < 0 || tracker_knows(client_of(c), file.mark))
		return catalog_fail(r, c->e);
	(void)marking_ask(c->c.marking,
			  (struct tracker_question){ .inode = n->inode.number,
						     .size = n->inode.size,
						     .is_settled = true });
	file.mark = client_of(c)->answer.mark;
	if (file.mark == 0 || walk_look(&c->walk, n->path, &now) <= 0 ||
	    now.stamp != row.stamp)
		return 0;
	return catalog_fail(
		edit(c, row.pieces_at - sizeof(file), &file, sizeof(file)),
		c->e);
}

/* ---- reading ------------------------------------------------------------- */

static uint64_t
index_of(const struct file *f)
{
	return (f->old.pieces_at - f->whole.pieces_at) / EACH;
}

/* The last range also replaces the pieces beyond the file's end. */
static int
put_range(struct capture *c, struct file *f, struct piece_reader *reader,
	  uint64_t to, bool is_last)
{
	const uint64_t fresh_at = backlog_len(&c->fresh);
	int r = catalog_fail(catalog_seek(c->c.catalog, &f->old, reader->at),
			     c->e);
	struct splice s = { .index = index_of(f) };

	r = r ?: capture_put_until(c, f, reader, to);
	if (r < 0)
		return r;
	r = catalog_seek(c->c.catalog, &f->old, is_last ? INODE_SIZE_MAX : to);
	s.removed = index_of(f) - s.index;
	s.added = (backlog_len(&c->fresh) - fresh_at) / EACH;
	return catalog_fail(r ?: backlog_append(&c->ranges, &s, sizeof(s)),
			    c->e);
}

/* Blocks that were written with O_DIRECT are not in the page cache, so the disk
 * gets all requests at once. */
static void
prefetch(const struct tracker_client *client, int fd, uint64_t end)
{
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
	for (uint64_t at = 0, to;
	     (at = tracker_next(client, at, end, true)) < end; at = to) {
		to = tracker_next(client, at, end, false);
		(void)posix_fadvise(fd, (off_t)at,
				    (off_t)min_u64(to - at, PIECE_SPAN_MAX),
				    POSIX_FADV_WILLNEED);
	}
}

/* Growing a file has no event, so a change of the size rereads the end. */
int
capture_put_marked(struct capture *c, struct file *f)
{
	const struct tracker_client *client = client_of(c);
	const uint64_t size = f->inode.size, both = min_u64(size, f->had.size);
	const uint64_t end =
		size == f->had.size ? size : both - both % PIECE_LEN_MAX;
	struct piece_reader reader = { f->fd, .buffer = c->buffer };
	int r = capture_put_head(c, f);

	f->now.relied_ms = marking_rely(c->c.marking);
	f->now.size = size;
	f->whole = f->old;
	f->is_marked = true;
	f->fresh_at = backlog_len(&c->fresh);
	f->splices_at = backlog_len(&c->ranges);
	prefetch(client, f->fd, end);
	while (r == 0 &&
	       (reader.at = tracker_next(client, reader.at, end, true)) < end)
		r = put_range(c, f, &reader,
			      tracker_next(client, reader.at, end, false),
			      false);
	r = r ?: put_range(c, f, &reader, size, true);
	f->splices_end = backlog_len(&c->ranges);
	return r;
}

/* ---- the new pieces ------------------------------------------------------ */

struct merge {
	struct capture *c;
	const struct file *f;
	bool is_in_place;
	uint64_t taken, count; /* of the old pieces, and of the new ones */
	uint64_t fresh_at;
};

static int
emit(struct merge *m, const struct piece *piece)
{
	const uint64_t at = m->f->whole.pieces_at + m->count++ * EACH;

	return m->is_in_place ? edit(m->c, at, piece, EACH)
			      : backlog_append(&m->c->next.pieces, piece, EACH);
}

static int
keep_until(struct merge *m, uint64_t index)
{
	struct piece piece;
	int r = 0;

	if (m->is_in_place && m->count == m->taken)
		m->count = m->taken = index;
	for (; r == 0 && m->taken < index; m->taken++)
		r = catalog_piece(m->c->c.catalog,
				  m->f->whole.pieces_at + m->taken * EACH,
				  &piece)
			    ?: emit(m, &piece);
	return r;
}

static int
take_splice(struct merge *m, struct splice s)
{
	struct piece piece;
	int r = keep_until(m, s.index);

	for (uint64_t i = 0; r == 0 && i < s.added; i++, m->fresh_at += EACH)
		r = backlog_read(&m->c->fresh, m->fresh_at, &piece, EACH)
			    ?: emit(m, &piece);
	m->taken += s.removed;
	return r;
}

/* Counts the new pieces, and about how many an update in place would edit. */
static int
measure_splice(struct merge *m, struct splice s)
{
	if (m->count != m->f->whole.pieces_count || s.added != s.removed)
		m->taken =
			max_u64(m->taken, m->f->whole.pieces_count - s.index);
	m->count += s.added - s.removed;
	m->fresh_at += s.added * EACH;
	return 0;
}

static int
each_splice(struct merge *m, int (*take)(struct merge *m, struct splice s))
{
	struct splice s;
	int r = 0;

	for (uint64_t at = m->f->splices_at; r == 0 && at < m->f->splices_end;
	     at += sizeof(s))
		r = backlog_read(&m->c->ranges, at, &s, sizeof(s))
			    ?: take(m, s);
	return r;
}

/* Sets the number of pieces, and the room after them. Returns whether they stay
 * where they are, or -errno. */
static int
plan(struct capture *c, struct file *f)
{
	const uint64_t had = f->whole.pieces_count, cap = had + f->had.room;
	struct merge m = { c, f, .count = had };
	const int r = each_splice(&m, measure_splice);
	const bool fits =
		c->next.shares_pieces && m.count <= cap &&
		m.taken + m.fresh_at / EACH <= EDITS_FREE + had / EDITS_SHARE;

	f->row.pieces_count = m.count;
	if (fits)
		f->now.room = cap - m.count;
	else if (m.count > had)
		f->now.room = ROOM_SHARE + m.count / ROOM_SHARE;
	return r ?: fits;
}

int
capture_splice(struct capture *c, struct file *f)
{
	int r = plan(c, f);
	struct merge m = { c, f, r > 0, .fresh_at = f->fresh_at };

	f->row.has_file = true;
	f->row.pieces_at = f->whole.pieces_at;
	if (r > 0)
		r = edit(c, f->row.pieces_at - sizeof(f->now), &f->now,
			 sizeof(f->now));
	else if (r == 0)
		r = catalog_begin_pieces(&c->next, &f->row, &f->now);
	r = r ?: each_splice(&m, take_splice);
	for (uint64_t i = 0; r == 0 && !m.is_in_place && i < f->now.room; i++)
		r = emit(&m, &(struct piece){ 0 });
	return catalog_fail(r, c->e);
}
