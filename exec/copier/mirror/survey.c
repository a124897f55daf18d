/* survey.c - the receiver reads its whole copy, and the sender builds a catalog
 * from the result. */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/mirror/walk.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/subvolume.h"

#define MANY WATCH_SOCKET ".wanted" /* an empty file */
#define FEW_NAMES 1000
#define TICK_NS                                                                \
	(10 * NS_PER_MS) /* a ctime is behind the clock by up to this          \
			  */

struct survey {
	struct walk walk;
	struct wire *wire;
	uint8_t buffer[PIECE_SPAN_MAX];
};

static int
send_span(struct survey *s, struct piece_span span)
{
	struct piece all[PIECE_SPAN_MAX / PIECE_LEN_MAX];
	struct copier_record record = { COPIER_DATA,
					.payload.p = (const uint8_t *)all };

	for (size_t i = 0; span.len > 0; i++) {
		all[i] = piece_take(s->walk.secret, &span);
		record.payload.len += sizeof(*all);
	}
	return wire_send(s->wire, &record, s->walk.origin.e);
}

static int
send_pieces(struct survey *s, const struct walk_entry *n)
{
	own_fd int fd = origin_open(&s->walk.origin, n->path);
	struct piece_reader reader = { fd, 0, n->inode.size,
				       .buffer = s->buffer };
	int r = 0;

	piece_uncache(fd);
	while (r == 0 && reader.at < reader.to) {
		struct piece_span span;

		r = fd < 0 ? fd : piece_read(&reader, &span);
		if (r == -EIO && fd >= 0)
			return 0; /* the rest is sent again */
		if (r < 0)
			return walk_fail(&s->walk, n->path, r);
		if (span.p != NULL)
			r = send_span(s, span);
	}
	return r;
}

/* A special file is recreated like a link, so it is reported as one. */
static int
send_entry(struct walk *w, const struct walk_entry *n)
{
	struct survey *s = container_of(w, struct survey, walk);
	struct copier_record record = { COPIER_LINK,
					.path = bytes_of_string(n->path) };
	struct inode inode = n->inode;
	int r;

	if (S_ISDIR(inode.mode))
		record.kind = COPIER_MKDIR;
	else if (S_ISREG(inode.mode) && n->first == NULL)
		record = (struct copier_record){ COPIER_FILE, record.path,
						 .inode = &inode };
	else
		record.payload = record.path;
	r = wire_send(s->wire, &record, w->origin.e);
	if (r == 0 && record.kind == COPIER_FILE)
		r = send_pieces(s, n);
	return r < 0 ? r : 1;
}

int
survey_send(int dir, const struct piece_secret *secret, struct wire *w,
	    struct err *e)
{
	own_fd int data =
		subpath_open_name(dir, MIRROR_DATA, O_RDONLY | O_DIRECTORY);
	struct survey s = { .walk = { .secret = secret,
				      .entry = send_entry,
				      .is_strict = true },
			    .wire = w };
	int r;

	if (data < 0)
		return subpath_fail("open", "", data, NULL, e);
	origin_init(&s.walk.origin, data, 0, e);
	r = walk_run(&s.walk, dir);
	workdir_fini(&s.walk.origin.workdir);
	return r < 0 ? r
		     : wire_send(w,
				 &(struct copier_record){ .kind = COPIER_END },
				 e);
}

/* Takes the name in *record and its pieces, and reads the record after them. */
static int
receive_entry(struct catalog *l, struct wire *w, struct copier_record *record,
	      struct err *e)
{
	static const uint8_t kinds[COPIER_MOVE + 1] = {
		[COPIER_MKDIR] = CATALOG_DIR,
		[COPIER_FILE] = CATALOG_FILE,
		[COPIER_LINK] = CATALOG_LINK,
	};
	struct catalog_row row = { kinds[record->kind],
				   .pieces_at = backlog_len(&l->pieces) };
	owned(buf_fini) struct buf path = { 0 };
	int r;

	if (row.kind == 0)
		return wire_unexpected(w, e);
	buf_puts(&path, bytes_string(record->path));
	while ((r = wire_next(w, record, e)) == 0 &&
	       record->kind == COPIER_DATA) {
		row.pieces_count += record->payload.len / sizeof(struct piece);
		r = backlog_append(&l->pieces, record->payload.p,
				   record->payload.len);
		if (r < 0)
			return catalog_fail(r, e);
	}
	return r < 0 ? r
		     : catalog_fail(catalog_put(l, buf_cstr(&path), row), e);
}

int
survey_receive(struct catalog *l, struct wire *w, struct err *e)
{
	struct copier_record record;
	int r = wire_next(w, &record, e);

	while (r == 0 && record.kind != COPIER_END)
		r = receive_entry(l, w, &record, e);
	return r;
}

/* ---- copies that a user has changed -------------------------------------- */

struct search {
	struct walk walk;
	int64_t since_ns, until_ns;
	uint64_t names;
};

static int64_t
changed_ns(int dir, const char *name)
{
	struct stat st;

	if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
		return 0;
	return st.st_ctim.tv_sec * NS_PER_S + st.st_ctim.tv_nsec;
}

/* A time in the future means that the clock was turned back. */
static bool
is_touched(const struct search *s, int dir, const char *name)
{
	const int64_t ns = changed_ns(dir, name);

	return ns > s->since_ns && ns <= s->until_ns;
}

/* The sync also waits for other volumes, so it is not worthwhile for a few
 * names. */
static bool
is_untouched_subvolume(const struct search *s)
{
	const int data = s->walk.origin.workdir.root;
	struct subvolume v;

	return subvolume_is(data) && syncfs(data) == 0 &&
	       subvolume_read(data, &v) == 0 &&
	       v.changed_ns <= s->since_ns + TICK_NS;
}

static int
check_entry(struct walk *w, const struct walk_entry *n)
{
	struct search *s = container_of(w, struct search, walk);

	if (++s->names == FEW_NAMES && is_untouched_subvolume(s))
		return -ECANCELED;
	return is_touched(s, w->origin.workdir.fd, subpath_name(n->path))
		       ? -ESTALE
		       : 1;
}

/* The watcher also lists the last round's own changes. A name that is gone
 * has changed the nearest directory above it. */
static int
check_watched(struct search *s, const struct watch *w)
{
	owned(buf_fini) struct buf name = { 0 };
	enum watch_mark mark;
	struct inode unused;
	const char *path;
	int r = 0;

	for (size_t at = 0;
	     r >= 0 && (path = watch_next(w, &at, &mark)) != NULL;) {
		buf_clear(&name);
		buf_puts(&name, path);
		while ((r = walk_look(&s->walk, buf_cstr(&name), &unused)) ==
			       0 &&
		       name.len > 0)
			name.len = subpath_parent_len(name.p);
		if (r > 0 && is_touched(s, s->walk.origin.workdir.fd,
					subpath_name(name.p)))
			r = -ESTALE;
	}
	return r;
}

bool
mirror_copy_wants_watcher(int dir)
{
	return faccessat(dir, MANY, F_OK, 0) == 0;
}

/* The state gets its name after the last change of a round. */
bool
survey_is_due(int dir, int scratch, struct watch *w)
{
	own_fd int data =
		subpath_open_name(dir, MIRROR_DATA, O_RDONLY | O_DIRECTORY);
	struct search s = { { .entry = check_entry, .is_strict = true },
			    changed_ns(dir, MIRROR_STATE),
			    .until_ns = clock_wall_ns() };
	struct err ignored; /* the survey will fail, too */
	int r;

	origin_init(&s.walk.origin, data, 0, &ignored);
	watch_ask(w, WATCH_LIST);
	if (is_touched(&s, dir, MIRROR_DATA))
		r = -ESTALE;
	else
		r = w->is_all ? walk_run(&s.walk, scratch)
			      : check_watched(&s, w);
	if (s.names >= WATCH_NAMES_MIN && s.walk.origin.has_true_times &&
	    !subvolume_is(data) && !mirror_copy_wants_watcher(dir))
		(void)fs_write_synced_at(dir, MANY, "", 0, &ignored);
	workdir_fini(&s.walk.origin.workdir);
	return r < 0 && r != -ECANCELED;
}
