/*
 * receive_files.c - fetches the contents of regular files, and changes the copy
 * in place. A turn asks for many small files, or for a range of a large one,
 * with the pieces that the copy has there.
 */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/copier/receive_impl.h"
#include "exec/os/fs.h"

#define RANGE_PIECES_MAX 16384
#define TURN_RANGES_MAX 2048
#define TURN_BYTES_MAX (1U << 20) /* of memory */
/* Smaller files are read again, which is as fast as finding their pieces. */
#define REMEMBERED_SIZE_MIN 65536
#define WRITEBACK_BYTES (8U << 20)

struct range {
	struct copier_job job;
	uint64_t from, to;
	const struct piece *pieces; /* of the copy; consumed by the answer */
	size_t count;
};

/* The file that is being written. It may take several turns. */
struct patch {
	int fd;
	uint64_t at, old_size;
	uint64_t weight_left;
	uint64_t unflushed_from, unflushed_bytes;
	bool sure, gone, remembers;
	struct inventory_row row;
};

struct fetch {
	struct receiver *r;
	/* The next range: its job, its offset, and the old pieces before it. */
	uint64_t job_at, from, pieces_used;
	bool replaces; /* that job's file was removed */
	struct arena turn;
	struct range ranges[TURN_RANGES_MAX];
	struct patch patch;
	struct piece pieces[RANGE_PIECES_MAX + PIECE_SPAN_MAX / PIECE_LEN_MAX];
	uint8_t buffer[PIECE_SPAN_MAX];
};

/* ---- asking -------------------------------------------------------------- */

static int
recall_pieces(struct fetch *f, struct range *g)
{
	for (; f->pieces_used < g->job.pieces_count; f->pieces_used++) {
		struct piece *p = &f->pieces[g->count];
		int code = backlog_read(&f->r->inventory.old_pieces,
					g->job.pieces_at +
						f->pieces_used * sizeof(*p),
					p, sizeof(*p));

		if (code < 0)
			return receive_own(f->r, code);
		if (p->offset >= g->to)
			break;
		if (g->count == RANGE_PIECES_MAX) {
			if (p->offset > g->from) /* unless it is damaged */
				g->to = p->offset;
			break;
		}
		g->count++;
	}
	return 0;
}

static int
hash_pieces(struct fetch *f, struct range *g, const char *path)
{
	struct receiver *r = f->r;
	own_fd int fd =
		subpath_open_name(r->workdir.fd, subpath_name(path), O_RDONLY);
	struct piece_reader reader = { fd, g->from, g->to,
				       .buffer = f->buffer };
	int code = fd < 0 ? fd : 0;

	if (r->config->checks)
		piece_uncache(fd);
	while (code == 0 && reader.at < g->to && g->count < RANGE_PIECES_MAX) {
		struct piece_span span;

		code = piece_read(&reader, &span);
		while (code == 0 && span.p != NULL && span.len > 0)
			f->pieces[g->count++] =
				piece_take(&r->inventory.secret, &span);
		receive_report(r);
	}
	g->to = reader.at;
	return receive_fail(r, "read", path, code);
}

/* A file with more names than the source has may have one outside of the copy,
 * as after "cp -al". That one must not change. */
static int
unshare_file(struct fetch *f, const struct range *g, const char *path)
{
	struct inode copy;
	int code = inode_stat(f->r->workdir.fd, subpath_name(path), &copy);

	if (code < 0)
		return receive_fail(f->r, "look at", path, code);
	f->replaces = copy.links > max_u64(g->job.inode.links, 1);
	return f->replaces ? receive_remove(f->r, path) : 0;
}

static int
find_pieces(struct fetch *f, struct range *g)
{
	const char *path = bytes_string(g->job.path);
	int code = receive_fail(f->r, "open", path,
				workdir_enter_parent(&f->r->workdir, path));

	if (code == 0 && g->from == 0)
		code = unshare_file(f, g, path);
	g->job.absent = f->replaces;
	if (code < 0 || g->job.absent)
		return code;
	code = g->job.pieces_count > 0 ? recall_pieces(f, g)
				       : hash_pieces(f, g, path);
	g->pieces =
		arena_dup(&f->turn, f->pieces, g->count * sizeof(*f->pieces));
	return code;
}

/* Returns the length of the frame. */
static int
ask(struct fetch *f, struct range *g)
{
	struct receiver *r = f->r;
	uint64_t next = f->job_at;
	int code;

	*g = (struct range){ .from = f->from };
	code = receive_get_job(r, &r->files, &next, &f->turn, &g->job);
	g->to = g->job.inode.size;
	if (code == 0 && !g->job.absent)
		code = find_pieces(f, g);
	if (code < 0)
		return code;
	f->from = g->to;
	if (g->to == g->job.inode.size) {
		f->job_at = next;
		f->from = f->pieces_used = 0;
	}
	return (int)wire_put(
		r->wire,
		&(struct copier_record){
			.kind = COPIER_READ,
			.path = g->job.path,
			.from = g->from,
			.to = g->to,
			.flush = g->job.inode.settled && !r->config->final,
			.payload = { (const uint8_t *)g->pieces,
				     g->count * sizeof(*g->pieces) },
		});
}

/* ---- writing ------------------------------------------------------------- */

/* Sets the size first: XFS allocates ahead of a file that grows, also where a
 * hole is to be. A file that arrives in one run needs no such call. */
static int
open_copy(struct fetch *f, const struct range *g, uint64_t first_data_len)
{
	const char *path = bytes_string(g->job.path);
	struct receiver *r = f->r;
	struct patch *p = &f->patch;
	struct inode copy = { 0 };
	int code = workdir_enter_parent(&r->workdir, path);

	if (code < 0)
		return code;
	p->fd = subpath_open_name(
		r->workdir.fd, subpath_name(path),
		O_WRONLY | (g->job.absent ? O_CREAT | O_EXCL : 0));
	if (p->fd < 0)
		return p->fd;
	unsynced_add(&r->unsynced, p->fd);
	if (g->job.absent)
		unsynced_add(&r->unsynced, r->workdir.fd);
	else
		code = inode_stat(p->fd, "", &copy);
	p->old_size = copy.size;
	if (code == 0 &&
	    max_u64(copy.size, first_data_len) != g->job.inode.size &&
	    ftruncate(p->fd, (off_t)g->job.inode.size) < 0)
		return -errno;
	return code;
}

static int
remember(struct fetch *f, const struct piece *piece)
{
	f->patch.row.pieces_count++;
	return receive_own(f->r, backlog_append(&f->r->inventory.pieces, piece,
						sizeof(*piece)));
}

static int
take_same(struct fetch *f, struct range *g, uint64_t len)
{
	const struct patch *p = &f->patch;
	int code = 0;

	for (; code == 0 && g->count > 0 && g->pieces->offset < p->at + len;
	     g->pieces++, g->count--)
		if (p->remembers && g->pieces->offset >= p->at)
			code = remember(f, g->pieces);
	return code;
}

static int
take_data(struct fetch *f, struct bytes data, const char *path)
{
	struct patch *p = &f->patch;
	struct piece_span span = { p->at, data.len, data.p };
	int code =
		receive_fail(f->r, "write", path,
			     fs_write_all_at(p->fd, data.p, data.len, p->at));

	while (code == 0 && p->remembers && span.len > 0) {
		struct piece piece = piece_take(&f->r->inventory.secret, &span);

		code = remember(f, &piece);
	}
	f->r->bytes_differed += data.len;
	p->unflushed_bytes += data.len;
	if (p->unflushed_bytes >= WRITEBACK_BYTES) {
		/* Only begins to write. The sync at the end reports errors. */
		(void)sync_file_range(p->fd, (off_t)p->unflushed_from, 0,
				      SYNC_FILE_RANGE_WRITE);
		p->unflushed_from = p->at;
		p->unflushed_bytes = 0;
	}
	return code;
}

static int
take_hole(struct fetch *f, const struct range *g, uint64_t len)
{
	const struct patch *p = &f->patch;

	if (p->at >= p->old_size)
		return 0;
	return receive_fail(f->r, "make a hole in", bytes_string(g->job.path),
			    piece_punch(p->fd, p->at, len, g->job.inode.size));
}

static void
count_done(struct fetch *f, uint64_t bytes)
{
	bytes = min_u64(bytes, f->patch.weight_left);
	f->patch.weight_left -= bytes;
	f->r->progress.bytes_done += bytes;
}

static int
take_run(struct fetch *f, struct range *g, const struct copier_record *run)
{
	const char *path = bytes_string(g->job.path);
	const uint64_t len =
		run->kind == COPIER_DATA ? run->payload.len : run->len;
	int code = 0;

	if (run->kind < COPIER_SAME || run->kind > COPIER_HOLE ||
	    len > g->to - f->patch.at)
		return wire_unexpected(f->r->wire, f->r->e);
	if (f->patch.fd < 0)
		code = receive_fail(
			f->r, "write", path,
			open_copy(f, g, run->kind == COPIER_DATA ? len : 0));
	if (code < 0)
		return code;
	code = run->kind == COPIER_SAME	  ? take_same(f, g, len)
	       : run->kind == COPIER_DATA ? take_data(f, run->payload, path)
					  : take_hole(f, g, len);
	f->patch.at += len;
	count_done(f, run->kind == COPIER_HOLE ? 0 : len);
	return code;
}

static void
begin_file(struct fetch *f, const struct inode *source)
{
	f->patch = (struct patch){
		.fd = -1,
		.weight_left = receive_weight(source),
		.sure = source->settled,
		.remembers = !f->r->config->final &&
			     source->size >= REMEMBERED_SIZE_MIN,
		.row.pieces_at = backlog_len(&f->r->inventory.pieces),
	};
}

/* A file that has vanished is not recorded in the inventory. */
static int
finish_file(struct fetch *f, const struct range *g)
{
	const char *path = bytes_string(g->job.path);
	struct receiver *r = f->r;
	struct patch *p = &f->patch;
	uint64_t stamp;
	int code = 0;

	count_done(f, UINT64_MAX);
	r->progress.files_done++;
	if (p->fd < 0 && !p->gone)
		code = open_copy(f, g, 0);
	fs_closep(&p->fd);
	if (code == 0)
		code = workdir_enter_parent(&r->workdir, path);
	if (code < 0 || p->gone)
		return receive_fail(r, "write", path, code);
	code = inode_apply(subpath_name(path), path, &g->job.inode, &stamp,
			   r->e);
	if (code < 0 || r->config->final)
		return code < 0 ? code : 0;
	p->row.source_stamp = p->sure ? g->job.inode.stamp : 0;
	return receive_own(r,
			   inventory_put(&r->inventory, path, stamp, &p->row));
}

static int
take_answer(struct fetch *f, struct range *g)
{
	struct patch *p = &f->patch;
	struct copier_record record;
	int code;

	if (g->from == 0)
		begin_file(f, &g->job.inode);
	p->at = g->from;
	while ((code = receive_next(f->r, &record)) == 0 &&
	       record.kind != COPIER_END) {
		code = take_run(f, g, &record);
		if (code < 0)
			return code;
	}
	if (code == 0 && p->at < g->to && record.stamp != 0)
		code = wire_unexpected(f->r->wire, f->r->e);
	if (code == 0)
		code = receive_check_still(f->r, &g->job, record.stamp);
	if (code < 0)
		return code;
	p->gone |= p->at < g->to;
	p->sure &= record.stamp == g->job.inode.stamp;
	return g->to == g->job.inode.size ? finish_file(f, g) : 0;
}

static int
take_turn(struct fetch *f)
{
	struct receiver *r = f->r;
	size_t count = 0;
	int code = 0;

	arena_fini(&f->turn);
	while (f->job_at < backlog_len(&r->files) && count < TURN_RANGES_MAX &&
	       f->turn.total_bytes < TURN_BYTES_MAX) {
		int len = ask(f, &f->ranges[count++]);

		if (len < 0)
			return len;
		if (len >= (int)WIRE_FRAME_FULL)
			break;
	}
	for (size_t i = 0; code == 0 && i < count; i++)
		code = take_answer(f, &f->ranges[i]);
	r->our_turn = code == 0;
	return code;
}

int
receive_files(struct receiver *r)
{
	struct fetch *f = mem_new(sizeof(*f));
	int code = 0;

	f->r = r;
	f->patch.fd = -1;
	while (code == 0 && f->job_at < backlog_len(&r->files))
		code = take_turn(f);
	fs_closep(&f->patch.fd);
	arena_fini(&f->turn);
	mem_free(f);
	return code;
}
