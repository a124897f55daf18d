/* scrub.c - see scrub.h. */
#include "exec/copier/mirror/scrub.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/protocol/volume/protection.h"
#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/mirror/walk.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define STRIPE_PIECES 1024
#define STRIPE_BYTES ((uint64_t)STRIPE_PIECES * PIECE_LEN_MAX)
/* The regular files of a snapshot, as of one day. Each is a text of a backlog:
 * a letter of enum planned, and its path. */
#define PLAN "files"
#define PLAN_KEPT_S (24 * 3600)
#define SECTOR_BYTES 512
#define SLICE_NS (STANDBY_CHECK_NS / SCRUB_SLICES)
/* A scrub ends the standby's rest, and costs writes on both hosts. A small copy
 * therefore compares about four hours of slices in one batch. A large copy does
 * not, because that would delay its sync. */
#define BATCH_SLICES 24
#define LARGE_SLICE_BYTES (2 * STRIPE_BYTES)
#define LARGE "large" /* the label of the note MIRROR_CHECKED */

/* A piece ends with its block, with the file, or at a hole. */
static bool
has_piece(int fd, const struct piece_secret *secret, struct piece wanted,
	  uint64_t size)
{
	uint8_t block[PIECE_LEN_MAX];
	ssize_t len =
		pread(fd, block,
		      min_u64(PIECE_LEN_MAX - wanted.offset % PIECE_LEN_MAX,
			      size - wanted.offset),
		      (off_t)wanted.offset);

	for (; len > 0; len = (len - 1) / SECTOR_BYTES * SECTOR_BYTES) {
		struct piece_span span = { wanted.offset, (uint64_t)len,
					   block };
		const struct piece found = piece_take(secret, &span);

		if (memcmp(&found, &wanted, sizeof(found)) == 0)
			return true;
	}
	return false;
}

bool
scrub_has_pieces(int fd, const struct piece_secret *secret, struct bytes all,
		 uint64_t size)
{
	struct piece wanted;

	for (size_t at = 0; at < all.len; at += sizeof(wanted)) {
		memcpy(&wanted, all.p + at, sizeof(wanted));
		if (!has_piece(fd, secret, wanted, size))
			return false;
	}
	return true;
}

/* ---- the sender ---------------------------------------------------------- */

struct scrub {
	struct catalog *catalog;
	struct scrub_slices slices;
	struct wire *wire;
	struct walk walk; /* runs only for a snapshot */
	struct backlog plan;
	struct err damage;
	uint64_t damaged_slice;
	struct piece stripe[STRIPE_PIECES];
};

static bool
is_due(const struct scrub *s, uint64_t slice)
{
	return (slice - s->slices.first) % SCRUB_SLICES < s->slices.count;
}

static int
send_stripe(struct scrub *s, const char *path, size_t count)
{
	return wire_send(s->wire,
			 &(struct copier_record){
				 COPIER_READ, bytes_of_string(path),
				 .payload = { (const uint8_t *)s->stripe,
					      count * sizeof(struct piece) } },
			 s->walk.origin.e);
}

static void
distrust(struct scrub *s, const char *path, uint64_t slice)
{
	s->damaged_slice = slice;
	subpath_fail("trust", path, -EIO, "the disk returns corrupted data",
		     &s->damage);
}

static int
send_end(struct scrub *s, int code)
{
	workdir_fini(&s->walk.origin.workdir);
	return code
		       ?: wire_send(s->wire,
				    &(struct copier_record){
					    COPIER_END,
					    .from = s->damaged_slice,
					    .reason = s->damage.msg },
				    s->walk.origin.e);
}

/* Until an audit has covered a tracked file, a difference may be a missed
 * write, and is the audit's to find. */
static bool
awaits_audit(struct catalog *l, struct catalog_row row)
{
	struct catalog_file file;

	return catalog_get_file(l, row, &file) == 0 &&
	       !write_audit_has_covered(file.relied_ms, l->tracking.audited_ms);
}

/* The catalog says nothing about a file that was written since. This reads
 * through the page cache, which belongs to the tasks. */
static bool
is_damaged(struct scrub *s, const char *path, struct catalog_row row,
	   struct bytes pieces)
{
	const uint64_t stamp = awaits_audit(s->catalog, row) ? 0 : row.stamp;
	own_fd int fd = stamp != 0 ? origin_open(&s->walk.origin, path) : -1;

	return fd >= 0 && origin_stamp(fd) == stamp &&
	       !scrub_has_pieces(fd, &s->catalog->secret, pieces, UINT64_MAX) &&
	       origin_stamp(fd) == stamp;
}

static int
send_file(struct scrub *s, const char *path, struct catalog_row row,
	  struct err *e)
{
	uint64_t slice =
		piece_hash(&s->catalog->secret, path, strlen(path)).low;
	int r = 0;

	for (uint64_t i = 0; r == 0 && i < row.pieces_count;
	     i += STRIPE_PIECES, slice++) {
		const struct bytes pieces = { (const uint8_t *)s->stripe,
					      min_u64(row.pieces_count - i,
						      STRIPE_PIECES) *
						      sizeof(struct piece) };

		if (!is_due(s, slice))
			continue;
		r = backlog_read(&s->catalog->pieces,
				 row.pieces_at + i * sizeof(struct piece),
				 s->stripe, pieces.len);
		if (r < 0)
			return catalog_fail(r, e);
		r = send_stripe(s, path, pieces.len / sizeof(struct piece));
		if (is_damaged(s, path, row, pieces))
			distrust(s, path, slice);
	}
	return r;
}

int
scrub_send(int data, struct catalog *l, struct scrub_slices slices,
	   struct wire *w, struct err *e)
{
	struct scrub s = { l, slices, .wire = w };
	owned(buf_fini) struct buf path = { 0 };
	int r = 0;

	origin_init(&s.walk.origin, data, 0, e);
	for (uint64_t at = 0; r == 0 && at < backlog_len(&l->names);) {
		struct catalog_row row = { 0 };

		r = backlog_get_text(&l->names, &at, &path)
			    ?: catalog_get(l, buf_cstr(&path), &row);
		r = catalog_fail(r, e)
			    ?: send_file(&s, buf_cstr(&path), row, e);
	}
	l->surveyed_ms = clock_mono_ms();
	return send_end(&s, r);
}

/* ---- the sender with a snapshot ------------------------------------------ */

/* Returns the number of pieces, or -errno. */
static int
hash_stripe(struct scrub *s, struct piece_reader *reader)
{
	struct piece_span span;
	int count = 0;

	while (reader->at < reader->to) {
		const int r = piece_read(reader, &span);

		if (r < 0)
			return r;
		while (span.p != NULL && span.len > 0 && count < STRIPE_PIECES)
			s->stripe[count++] =
				piece_take(&s->catalog->secret, &span);
	}
	return count;
}

static int
send_stripes(struct scrub *s, const struct walk_entry *n, uint64_t first_slice)
{
	own_fd int fd = origin_open(&s->walk.origin, n->path);
	owned(mem_freep) uint8_t *buffer = mem_resize(NULL, PIECE_SPAN_MAX);
	struct piece_reader reader = { fd, .buffer = buffer };
	int r = fd < 0 ? walk_fail(&s->walk, n->path, fd) : 0;

	for (off_t at = 0; r == 0 && (at = lseek(fd, at, SEEK_DATA)) >= 0;
	     at = (off_t)reader.to) {
		const uint64_t stripe = (uint64_t)at / STRIPE_BYTES;
		int count;

		reader.at = (uint64_t)at;
		reader.to = min_u64((stripe + 1) * STRIPE_BYTES, n->inode.size);
		count = is_due(s, first_slice + stripe)
				? hash_stripe(s, &reader)
				: 0;
		if (count < 0)
			distrust(s, n->path, first_slice + stripe);
		else if (count > 0)
			r = send_stripe(s, n->path, (size_t)count);
	}
	piece_uncache(fd);
	return r;
}

enum planned { ONE_STRIPE = '1', MORE_STRIPES = '+' };

/* The slice cannot depend on the secret, which is new in each round. */
static int
take_planned(struct scrub *s, const char *text)
{
	struct walk_entry n = { .path = text + 1 };
	const uint64_t slice = hash_add(HASH_BEGIN, n.path, strlen(n.path));
	int r;

	if (*text == ONE_STRIPE && !is_due(s, slice))
		return 0;
	r = walk_look(&s->walk, n.path, &n.inode);
	if (r <= 0)
		return r;
	return S_ISREG(n.inode.mode) ? send_stripes(s, &n, slice) : 0;
}

static int
on_entry(struct walk *w, const struct walk_entry *n)
{
	struct scrub *s = container_of(w, struct scrub, walk);
	owned(buf_fini) struct buf text = { 0 };

	if (!S_ISREG(n->inode.mode))
		return 1;
	buf_printf(&text, "%c%s",
		   n->inode.size > STRIPE_BYTES ? MORE_STRIPES : ONE_STRIPE,
		   n->path);
	return catalog_fail(backlog_put_text(&s->plan, buf_cstr(&text)),
			    w->origin.e)
		       ?: 1;
}

/* Looking at all names takes too long for each slice. A file that the plan
 * lacks was sent within the last day. */
static int
open_plan(struct scrub *s)
{
	const int dir = s->catalog->dir;
	struct stat st;
	int r;

	s->plan.fd = subpath_open_name(dir, PLAN, O_RDONLY);
	if (s->slices.count < SCRUB_SLICES && fstat(s->plan.fd, &st) == 0 &&
	    (uint64_t)(clock_wall_ns() / NS_PER_S - st.st_mtime) <
		    PLAN_KEPT_S) {
		s->plan.written = (uint64_t)st.st_size;
		return 0;
	}
	fs_closep(&s->plan.fd);
	s->plan.fd = backlog_scratch(dir);
	r = catalog_fail(s->plan.fd, s->walk.origin.e)
		    ?: walk_run(&s->walk, dir);
	return r
		       ?: catalog_fail(backlog_flush(&s->plan)
					       ?: backlog_store(dir, PLAN,
								s->plan.fd),
				       s->walk.origin.e);
}

int
scrub_send_snapshot(int snapshot, struct catalog *l, struct scrub_slices slices,
		    struct wire *w, struct err *e)
{
	struct scrub s = { l, slices, w,
			   .walk = { .entry = on_entry, .is_strict = true } };
	owned(buf_fini) struct buf text = { 0 };
	int r;

	origin_init(&s.walk.origin, snapshot, 0, e);
	r = open_plan(&s);
	for (uint64_t at = 0; r == 0 && at < backlog_len(&s.plan);)
		r = catalog_fail(backlog_get_text(&s.plan, &at, &text), e)
			    ?: take_planned(&s, buf_cstr(&text));
	backlog_fini(&s.plan);
	return send_end(&s, r);
}

/* ---- the receiver -------------------------------------------------------- */

int64_t
scrub_checked_at(int dir)
{
	owned(arena_fini) struct arena a = { 0 };

	return journal_read_note(dir, MIRROR_CHECKED, &a).as_of;
}

const char *
scrub_damage(int dir, struct arena *a)
{
	return journal_read_note(dir, MIRROR_DAMAGE, a).label;
}

static int
note_checked(int dir, int64_t at, bool is_large, struct err *e)
{
	return journal_write_note(
		dir, MIRROR_CHECKED,
		(struct mirror_state){ at, is_large ? LARGE : "" }, e);
}

int
scrub_note_survey(int dir, struct err *e)
{
	return note_checked(dir, clock_wall_ns(), false, e);
}

/* A slice is numbered by the time at which it is due. One with damage is
 * compared in each round, until that is gone. */
struct scrub_slices
scrub_due(int dir, uint64_t every_ms)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct mirror_state damage =
		journal_read_note(dir, MIRROR_DAMAGE, &a);
	const struct mirror_state checked =
		journal_read_note(dir, MIRROR_CHECKED, &a);
	const uint64_t batch = str_eq(checked.label, LARGE) ? 1 : BATCH_SLICES;
	const uint64_t now = (uint64_t)(clock_wall_ns() / SLICE_NS);
	const uint64_t next = (uint64_t)(checked.as_of / SLICE_NS);
	/* After a clock was turned back, this overflows, and all slices are
	 * due. */
	const uint64_t due =
		now / batch == next / batch
			? 0
			: min_u64(now - next, min_u64(now, SCRUB_SLICES));

	if (damage.label != NULL)
		return (struct scrub_slices){ (uint64_t)damage.as_of, 1 };
	return (struct scrub_slices){
		now - due,
		min_u64(due, batch + 1 + 2 * every_ms / (SLICE_NS / NS_PER_MS))
	};
}

static bool
copy_has(struct origin *o, const struct piece_secret *secret,
	 const struct copier_record *stripe)
{
	own_fd int fd = origin_open(o, bytes_string(stripe->path));

	piece_uncache(fd);
	return fd >= 0 &&
	       scrub_has_pieces(fd, secret, stripe->payload, UINT64_MAX);
}

static int
note_damage(int dir, const struct copier_record *end, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };

	return journal_write_note(
		dir, MIRROR_DAMAGE,
		(struct mirror_state){
			(int64_t)(end->from % SCRUB_SLICES),
			arena_printf(&a, "%.400s", end->reason) },
		e);
}

int
scrub_receive(int dir, const struct piece_secret *secret,
	      struct scrub_slices slices, struct wire *w, struct err *e)
{
	own_fd int data =
		subpath_open_name(dir, MIRROR_DATA, O_RDONLY | O_DIRECTORY);
	struct copier_record record;
	struct origin copy;
	uint64_t pieces = 0;
	bool differs = false;
	int r;

	origin_init(&copy, data, 0, e);
	while ((r = wire_next(w, &record, e)) == 0 &&
	       record.kind == COPIER_READ) {
		pieces += record.payload.len / sizeof(struct piece);
		differs = differs || !copy_has(&copy, secret, &record);
	}
	workdir_fini(&copy.workdir);
	if (r < 0 || record.kind != COPIER_END)
		return r ?: wire_unexpected(w, e);
	if (!str_empty(record.reason))
		return note_damage(dir, &record, e) ?: differs;
	if (unlinkat(dir, MIRROR_DAMAGE, 0) == 0 || differs)
		return differs;
	if (slices.count == SCRUB_SLICES)
		return scrub_note_survey(dir, e);
	return note_checked(
		dir, (int64_t)(slices.first + slices.count) * SLICE_NS,
		pieces * PIECE_LEN_MAX > slices.count * LARGE_SLICE_BYTES, e);
}
