/*
 * capture.c - compares a volume with its catalog, and makes the patch. In a
 * pause the patch goes to a file, and large files are cloned if the file system
 * can, and compared afterwards.
 */
#include <errno.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/mirror/scout.h"
#include "exec/copier/mirror/walk.h"
#include "exec/copier/room.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

/* A clone is read from the disk, and fragments the original. So the first bytes
 * of a pause are read in it. */
#define UNCLONED_BYTES (256U << 20)
#define CLONES_MAX 512

/* A regular file that may differ. */
struct file {
	const char *path;
	int fd;
	struct inode inode;
	struct catalog_row old; /* its pieces are consumed */
	struct catalog_row row;
};

struct capture {
	struct capture_config c;
	struct walk walk;
	struct catalog next;
	bool has_next;
	struct wire *out, *spool;
	int spool_fd;
	struct backlog links, dirs; /* the end of the patch */
	struct arena arena;	    /* has the clones */
	LIST_OF(struct file) clones;
	bool touched; /* the patch changes the directory that is being listed */
	uint64_t changes, found_again;
	uint64_t busy_bytes, room_until;
	struct err *e;
	struct scout scout;
	uint8_t buffer[PIECE_SPAN_MAX];
};

static int
check_pause(struct capture *c)
{
	if (c->out != c->spool)
		return 0;
	if (clock_mono_ms() > c->c.until_ms)
		return err_set(c->e, -ETIMEDOUT, "the pause is over");
	if (wire_bytes(c->spool) < c->room_until)
		return 0;
	c->room_until += MIRROR_ROOM_BYTES;
	return room_check(c->spool_fd, MIRROR_ROOM_BYTES, 0, c->e);
}

static int
put(struct capture *c, struct copier_record record)
{
	return wire_send(c->out, &record, c->e);
}

/* These two return 1, for the walk. */
static int
note(struct capture *c, const char *path, struct catalog_row row)
{
	return catalog_fail(catalog_put(&c->next, path, row), c->e) ?: 1;
}

static int
keep(struct capture *c, const char *path, struct catalog_row old)
{
	return catalog_fail(catalog_keep(&c->next, c->c.catalog, path, old),
			    c->e)
		       ?: 1;
}

static uint64_t
sure_stamp(const struct inode *n)
{
	return n->settled ? n->stamp : 0;
}

/* ---- contents ------------------------------------------------------------ */

/* Returns 1 if the copy has the piece, 0, or -errno. */
static int
find_piece(struct capture *c, struct catalog_row *old, struct piece ours)
{
	struct piece theirs;
	int r = 0;

	for (; r == 0 && old->pieces_count > 0; old->pieces_count--) {
		r = backlog_read(&c->c.catalog->pieces, old->pieces_at, &theirs,
				 sizeof(theirs));
		if (r == 0 && theirs.offset >= ours.offset)
			return memcmp(&theirs, &ours, sizeof(ours)) == 0;
		old->pieces_at += sizeof(theirs);
	}
	return catalog_fail(r, c->e);
}

/* The same, and the next catalog gets the piece. */
static int
note_piece(struct capture *c, struct file *f, struct piece ours)
{
	int r = backlog_append(&c->next.pieces, &ours, sizeof(ours));

	f->row.pieces_count++;
	return catalog_fail(r, c->e) ?: find_piece(c, &f->old, ours);
}

static int
put_span(struct capture *c, struct file *f, struct piece_span span)
{
	struct copier_record run = { COPIER_DATA, .from = span.offset,
				     .payload.p = span.p };

	if (span.p == NULL)
		return put(c, (struct copier_record){ COPIER_HOLE,
						      .from = span.offset,
						      .len = span.len });
	while (span.len > 0) {
		int same = note_piece(c, f, piece_take(&c->next.secret, &span));

		if (same == 0) {
			run.payload.len = span.offset - run.from;
			continue;
		}
		if (same > 0 && run.payload.len > 0)
			same = put(c, run);
		if (same < 0)
			return same;
		run.from = span.offset;
		run.payload = (struct bytes){ span.p, 0 };
	}
	return run.payload.len > 0 ? put(c, run) : 0;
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
	return put_span(c, f, span) ?: check_pause(c);
}

static int
put_until(struct capture *c, struct file *f, struct piece_reader *reader,
	  uint64_t to)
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
	r = put_until(c, f, reader, middle);
	scout_wait(&c->scout);
	old = f->old;
	for (size_t i = 0; r >= 0 && i < c->scout.count; i++) {
		const struct piece piece = c->scout.pieces[i];

		r = find_piece(c, &old, piece);
		if (r <= 0)
			continue;
		r = put_until(c, f, reader, piece.offset)
			    ?: note_piece(c, f, piece);
		reader->at += PIECE_LEN_MAX;
	}
	return r < 0 ? r : put_until(c, f, reader, middle + SCOUT_BYTES);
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

static int
put_content(struct capture *c, struct file *f)
{
	struct piece_reader reader = { f->fd, .buffer = c->buffer };
	int r = put(c, (struct copier_record){
			       COPIER_FILE, bytes_of_string(f->path), &f->inode,
			       .fresh = f->old.kind != CATALOG_FILE });

	f->row.pieces_at = backlog_len(&c->next.pieces);
	while (r == 0 && reader.at < f->inode.size)
		r = is_for_scout(c, f, &reader)
			    ? put_two_stretches(c, f, &reader)
			    : put_next(c, f, &reader, f->inode.size);
	return r;
}

static bool
is_for_cloning(struct capture *c, const struct file *f)
{
	c->busy_bytes += f->inode.size;
	return c->walk.origin.can_clone && f->inode.size >= CLONE_BYTES_MIN &&
	       c->busy_bytes > UNCLONED_BYTES && c->clones.count < CLONES_MAX;
}

static bool
take_clone(struct capture *c, const struct file *f)
{
	own_fd int fd = backlog_scratch(c->next.dir);
	struct file *later;

	if (fd < 0 || ioctl(fd, FICLONE, f->fd) < 0)
		return false;
	later = array_push(&c->clones, &c->arena);
	*later = *f;
	later->path = arena_strdup(&c->arena, f->path);
	later->fd = fs_take(&fd);
	model_copy(&inode_type, &f->inode, &c->arena, &later->inode);
	return true;
}

/* Flushing would wait for the disk, so the next pass reads the file again. */
static int
take_paused(struct capture *c, struct file *f)
{
	int r = is_for_cloning(c, f) && take_clone(c, f) ? 0
							 : put_content(c, f);

	if (r == 0 && origin_stamp(f->fd) != f->inode.stamp)
		r = walk_fail(&c->walk, f->path, -EAGAIN);
	return r ?: note(c, f->path, f->row);
}

/* The pause is not to wait for the disk. So a busy file is written back before,
 * for a clone, or else read. */
static int
take_live(struct capture *c, struct file *f)
{
	bool sure = f->inode.settled && origin_flush(f->fd);
	bool skips =
		!sure && c->c.pass == PASS_QUICK && f->old.kind == CATALOG_FILE;
	int r = skips ? 0 : put_content(c, f);

	if (!sure && is_for_cloning(c, f))
		(void)origin_flush(f->fd);
	else if (skips)
		piece_prefetch(f->fd, f->inode.size);
	if (skips)
		return keep(c, f->path, f->old);
	if (sure && origin_stamp(f->fd) == f->inode.stamp)
		f->row.stamp = f->inode.stamp;
	return r ?: note(c, f->path, f->row);
}

/* ---- names --------------------------------------------------------------- */

static int
take_regular(struct capture *c, struct file *f)
{
	own_fd int fd = origin_open(&c->walk.origin, f->path);

	if (fd < 0)
		return walk_fail(&c->walk, f->path, fd);
	f->fd = fd;
	f->row.kind = CATALOG_FILE;
	if (f->old.kind != CATALOG_FILE) {
		f->old.pieces_count = 0;
		c->touched = true;
	}
	return c->c.pass == PASS_PAUSED ? take_paused(c, f) : take_live(c, f);
}

static int
take_link(struct capture *c, const struct walk_entry *n, uint64_t stamp)
{
	int r = backlog_put_text(&c->links, n->path)
			?: backlog_put_text(&c->links, n->first);

	c->touched = true;
	return catalog_fail(r, c->e)
		       ?: note(c, n->path,
			       (struct catalog_row){ CATALOG_LINK,
						     .stamp = stamp });
}

static int
take_changed(struct capture *c, const struct walk_entry *n,
	     struct catalog_row old)
{
	owned(arena_fini) struct arena a = { 0 };
	struct file f = { n->path, .old = old };
	int r = origin_read(&c->walk.origin, subpath_name(n->path), n->path, &a,
			    &f.inode);

	c->changes++;
	if (r == 0 && (f.inode.number != n->inode.number ||
		       ((f.inode.mode ^ n->inode.mode) & S_IFMT) != 0))
		r = -ENOENT;
	if (r < 0)
		return origin_is_gone(r) ? walk_fail(&c->walk, n->path, r) : r;
	if (n->first != NULL)
		return take_link(c, n, sure_stamp(&f.inode));
	if (S_ISREG(f.inode.mode))
		return take_regular(c, &f);
	c->touched = true;
	f.row = (struct catalog_row){ CATALOG_SPECIAL,
				      .stamp = sure_stamp(&f.inode) };
	r = put(c,
		(struct copier_record){ COPIER_FILE, bytes_of_string(n->path),
					&f.inode, .fresh = true });
	return r ?: note(c, n->path, f.row);
}

/* It gets its stamp when it is listed. */
static int
take_dir(struct capture *c, const char *path, struct catalog_row old)
{
	int r = 0;

	if (old.kind != CATALOG_DIR) {
		c->touched = true;
		r = put(c,
			(struct copier_record){
				COPIER_MKDIR, .path = bytes_of_string(path) });
	}
	return r ?: note(c, path, (struct catalog_row){ .kind = CATALOG_DIR });
}

/* Each patch has all hard links, since their first name may get a new file. */
static int
take_entry(struct capture *c, const struct walk_entry *n,
	   struct catalog_row old)
{
	if (S_ISDIR(n->inode.mode))
		return take_dir(c, n->path, old);
	if (old.stamp != n->inode.stamp ||
	    (old.kind == CATALOG_LINK) != (n->first != NULL))
		return take_changed(c, n, old);
	return n->first != NULL ? take_link(c, n, old.stamp)
				: keep(c, n->path, old);
}

/* A directory that changes may list a name twice. */
static int
on_entry(struct walk *w, const struct walk_entry *n)
{
	struct capture *c = container_of(w, struct capture, walk);
	struct catalog_row old = { 0 }, twice;
	int r = catalog_get(&c->next, n->path, &twice)
			?: catalog_get(c->c.catalog, n->path, &old);

	if (r < 0 || twice.kind != 0)
		return catalog_fail(r, c->e);
	r = check_pause(c) ?: take_entry(c, n, old);
	c->found_again += r > 0 && old.kind != 0;
	return r;
}

static int
on_listed(struct walk *w, const char *path, struct inode *dir)
{
	struct capture *c = container_of(w, struct capture, walk);
	const struct copier_record record = { COPIER_FILE,
					      bytes_of_string(path),
					      .inode = dir };
	const struct catalog_row row = { CATALOG_DIR,
					 .stamp = sure_stamp(dir) };
	struct catalog_row old;
	int r = catalog_get(c->c.catalog, path, &old);

	c->found_again += *path == '\0' && old.kind != 0;
	c->changes += old.stamp != dir->stamp;
	if (r == 0 && (c->touched || old.stamp != dir->stamp))
		r = backlog_put(&c->dirs, &copier_record_type, &record);
	c->touched = false;
	return catalog_fail(r ?: catalog_put(&c->next, path, row), c->e);
}

int
capture_read(struct capture *c)
{
	const bool paused = c->c.pass == PASS_PAUSED;
	int *const fds[] = { &c->links.fd, &c->dirs.fd, &c->spool_fd };
	const struct copier_stream file = wire_file(&c->spool_fd);
	int r = catalog_follow(&c->next, c->c.catalog, !paused);

	c->has_next = true;
	for (size_t i = 0; r >= 0 && i < ARRAY_LEN(fds); i++)
		r = *fds[i] = backlog_scratch(c->next.dir);
	if (r < 0)
		return catalog_fail(r, c->e);
	if (paused) {
		c->out = c->spool = wire_new(&file, "file of the last changes");
		wire_pack(c->spool, WIRE_PACK_NEVER);
	}
	return walk_run(&c->walk, c->next.dir);
}

/* ---- the rest of the patch ----------------------------------------------- */

static int
put_spool(struct capture *c)
{
	int r;

	if (c->spool == NULL)
		return 0;
	r = wire_flush(c->spool, c->e);
	c->out = c->c.wire;
	(void)lseek(c->spool_fd, 0, SEEK_SET); /* cannot fail */
	if (r == 0)
		r = wire_forward(c->out, c->spool, c->e);
	fs_closep(&c->spool_fd);
	return r;
}

static int
put_clones(struct capture *c)
{
	int r = 0;

	for (uint32_t i = 0; r >= 0 && i < c->clones.count; i++) {
		struct file *f = &c->clones.v[i];

		r = put_content(c, f) ?: note(c, f->path, f->row);
		fs_closep(&f->fd);
	}
	return r < 0 ? r : 0;
}

static int
put_links(struct capture *c)
{
	owned(buf_fini) struct buf path = { 0 }, first = { 0 };
	struct copier_record record = { .kind = COPIER_LINK };
	int r = 0;

	for (uint64_t at = 0; r == 0 && at < backlog_len(&c->links);) {
		r = backlog_get_text(&c->links, &at, &path)
			    ?: backlog_get_text(&c->links, &at, &first);
		record.path = bytes_of_string(buf_cstr(&path));
		record.payload = bytes_of_string(buf_cstr(&first));
		r = catalog_fail(r, c->e) ?: put(c, record);
	}
	return r;
}

static int
put_removals(struct capture *c)
{
	struct copier_record record = { .kind = COPIER_REMOVE };
	owned(buf_fini) struct buf path = { 0 };
	struct catalog *old = c->c.catalog;
	int r = 0;

	for (uint64_t at = 0; r == 0 && c->found_again < old->rows.count &&
			      at < backlog_len(&old->names);) {
		struct catalog_row now;

		r = backlog_get_text(&old->names, &at, &path)
			    ?: catalog_get(&c->next, buf_cstr(&path), &now);
		if (r != 0)
			return catalog_fail(r, c->e);
		record.path = bytes_of_string(path.p);
		c->changes += now.kind == 0;
		if (now.kind == 0)
			r = put(c, record);
	}
	return r;
}

static int
put_dirs(struct capture *c)
{
	int r = 0;

	for (uint64_t at = 0; r == 0 && at < backlog_len(&c->dirs);) {
		owned(arena_fini) struct arena a = { 0 };
		struct copier_record record = { 0 };

		r = backlog_get(&c->dirs, &copier_record_type, &at, &a,
				&record);
		r = catalog_fail(r, c->e) ?: put(c, record);
	}
	return r;
}

/* Without changes the old catalog stays, and the disk has nothing to write. */
int
capture_finish(struct capture *c, uint64_t *ret_changes)
{
	int r = put_spool(c) ?: put_clones(c) ?: put_removals(c);

	*ret_changes = c->changes;
	if (r < 0 || c->changes == 0)
		return r;
	catalog_fini(c->c.catalog);
	*c->c.catalog = c->next;
	c->has_next = false;
	return put_links(c) ?: put_dirs(c);
}

struct capture *
capture_new(const struct capture_config *config, struct err *e)
{
	struct capture *c = mem_new(sizeof(*c));

	c->c = *config;
	c->walk = (struct walk){ .secret = &c->next.secret,
				 .entry = on_entry,
				 .listed = on_listed,
				 .is_strict = config->pass == PASS_PAUSED };
	origin_init(&c->walk.origin, config->data, config->settle_ms, e);
	c->out = config->wire;
	c->links.fd = c->dirs.fd = c->spool_fd = -1;
	c->room_until = MIRROR_ROOM_BYTES;
	c->e = e;
	return c;
}

void
capture_free(struct capture *c)
{
	for (uint32_t i = 0; i < c->clones.count; i++)
		fs_closep(&c->clones.v[i].fd);
	if (c->has_next)
		catalog_fini(&c->next);
	wire_free(c->spool);
	fs_closep(&c->spool_fd);
	backlog_fini(&c->links);
	backlog_fini(&c->dirs);
	workdir_fini(&c->walk.origin.workdir);
	arena_fini(&c->arena);
	mem_free(c);
}
