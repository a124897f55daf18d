/* verify.c - see verify.h. */
#include "exec/copier/mirror/verify.h"

#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/mirror/scrub.h"
#include "exec/copier/origin.h"
#include "exec/os/fs.h"
#include "exec/os/random.h"

/* ---- the old copy -------------------------------------------------------- */

static int
ask(int dir, struct wire *w, struct copier_record *ret_end, struct err *e)
{
	struct copier_record hello = { COPIER_HELLO,
				       .version = COPIER_VERSION };
	struct piece_secret secret;
	int r;

	wire_put(w, &hello);
	r = wire_next(w, &hello, e) ?: wire_check_hello(w, &hello, e);
	if (r < 0 || hello.payload.len != sizeof(secret))
		return r ?: wire_unexpected(w, e);
	memcpy(&secret, hello.payload.p, sizeof(secret));
	return survey_send(dir, &secret, w, e)
		       ?: wire_expect(w, COPIER_END, ret_end, e);
}

int
verify_copy(int dir, const struct copier_stream *stream, struct arena *a,
	    struct volume_fact *ret, struct err *e)
{
	struct wire *w = wire_new(stream, "sender");
	struct copier_record end = { 0 };
	const int r = ask(dir, w, &end, e);

	if (r == 0) {
		ret->comparison = end.len;
		ret->damaged_file = arena_strdup(a, end.reason);
	}
	wire_free(w);
	return r;
}

/* ---- the successor ------------------------------------------------------- */

struct verifier {
	struct origin origin;
	struct piece_secret secret;
	enum copy_comparison result;
	struct buf path;  /* of the current file, or of the damaged one */
	struct inode had; /* the current file in the old copy */
	int fd;		  /* -1: its further pieces do not matter */
};

static bool
was_written(const struct verifier *v, const struct inode *now)
{
	return now->size != v->had.size || now->mtime_s != v->had.mtime_s ||
	       now->mtime_ns != v->had.mtime_ns;
}

/* The times are read after the contents, because a program may be writing. */
static void
note_difference(struct verifier *v)
{
	struct inode now;

	v->result = v->fd >= 0 && inode_stat(v->fd, "", &now) == 0 &&
				    !was_written(v, &now)
			    ? COMPARISON_DAMAGED
			    : COMPARISON_CHANGED;
	fs_closep(&v->fd);
}

/* After the first change, only a file that was not written can alter the
 * result. A file that exists but cannot be opened counts as damaged. */
static void
begin_file(struct verifier *v, const struct copier_record *file)
{
	struct inode now;
	int fd;

	fs_closep(&v->fd);
	if (v->result == COMPARISON_DAMAGED)
		return;
	buf_clear(&v->path);
	buf_puts(&v->path, bytes_string(file->path));
	v->had = *file->inode;
	fd = origin_open(&v->origin, buf_cstr(&v->path));
	if (fd < 0) {
		v->result = origin_is_gone(fd) ? COMPARISON_CHANGED
					       : COMPARISON_DAMAGED;
		return;
	}
	v->fd = fd;
	if (v->result == COMPARISON_CHANGED && inode_stat(fd, "", &now) == 0 &&
	    was_written(v, &now))
		fs_closep(&v->fd);
}

static int
read_survey(struct verifier *v, struct wire *w, struct err *e)
{
	struct copier_record record;
	int r;

	while ((r = wire_next(w, &record, e)) == 0 &&
	       record.kind != COPIER_END) {
		if (record.kind == COPIER_FILE)
			begin_file(v, &record);
		if (record.kind != COPIER_DATA)
			continue;
		if (record.payload.len % sizeof(struct piece) != 0)
			return wire_unexpected(w, e);
		if (v->fd >= 0 &&
		    !scrub_has_pieces(v->fd, &v->secret, record.payload,
				      v->had.size))
			note_difference(v);
	}
	return r;
}

static int
serve(struct verifier *v, struct wire *w, struct err *e)
{
	owned(buf_fini) struct buf shown = { 0 };
	struct copier_record x;
	int r = wire_next(w, &x, e) ?: wire_check_hello(w, &x, e);

	if (r < 0)
		return r;
	wire_put(w,
		 &(struct copier_record){
			 COPIER_HELLO, .version = COPIER_VERSION,
			 .payload = { v->secret.bytes, sizeof(v->secret) } });
	r = read_survey(v, w, e);
	if (r < 0)
		return r;
	x = (struct copier_record){ COPIER_END, .len = v->result };
	if (v->result == COMPARISON_DAMAGED)
		subpath_show(buf_cstr(&v->path), &shown);
	x.reason = buf_cstr(&shown);
	wire_put(w, &x);
	return wire_flush(w, e);
}

int
verify_serve(int data, const struct copier_stream *stream, struct err *e)
{
	struct verifier v = { .result = COMPARISON_SAME, .fd = -1 };
	struct wire *w = wire_new(stream, "receiver");
	int r;

	random_fill(&v.secret, sizeof(v.secret));
	origin_init(&v.origin, data, 0, e);
	r = serve(&v, w, e);
	fs_closep(&v.fd);
	buf_fini(&v.path);
	workdir_fini(&v.origin.workdir);
	wire_free(w);
	return r;
}
