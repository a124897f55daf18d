/* volume_receiver.c - fetches one round of a move from the source. */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/mount/volumes_copies.h"
#include "exec/mount/volumes_dir.h"
#include "exec/os/confine.h"
#include "exec/os/fs.h"
#include "exec/os/message.h"
#include "net/daemon/child/volume_link.h"
#include "net/remote/peer_client.h"
#include "net/remote/peer_server.h"
#include "exec/copier/copier.h"

#define ANSWER_MS 15000
#define UNANSWERED_MS 60000 /* by the source's kernel */

struct round {
	const struct volume_job *job;
	const struct volume_order *o;
	struct peer_client peer;
	struct stream stream;
	bool broke; /* the stream has failed */
	int dir;
	struct arena arena;
};

static ssize_t
read_some(void *ctx, void *p, size_t cap)
{
	struct round *w = ctx;
	ssize_t n = stream_read(&w->stream, p, cap);

	w->broke |= n <= 0;
	return n;
}

static int
write_all(void *ctx, const void *p, size_t len)
{
	struct round *w = ctx;
	int r = stream_write(&w->stream, p, len);

	w->broke |= r < 0;
	return r;
}

static void
on_progress(void *ctx, const struct copier_progress *p)
{
	const struct round *w = ctx;

	(void)message_send(
		MESSAGE_FD, &volume_result_type,
		&(struct volume_result){ RESULT_PROGRESS, w->job->id,
					 .done_bytes = p->bytes_done,
					 .total_bytes = p->bytes_total });
}

static int
connect_to_source(struct round *w, struct err *e)
{
	const struct peer_address to = { w->o->peer, w->o->addr,
					 PEER_SERVER_VOLUME };
	int r = peer_client_open(&w->peer, &w->job->identity, &to, &w->stream,
				 e);

	w->broke = r < 0;
	if (r == 0)
		(void)setsockopt(w->stream.fd, IPPROTO_TCP, TCP_USER_TIMEOUT,
				 &(int){ UNANSWERED_MS }, sizeof(int));
	return r;
}

/* Returns the volume's description in *ret. */
static int
ask(struct round *w, const char **ret, struct err *e)
{
	struct volume_ask q = { .round = w->o->last ? VOLUME_LAST_ROUND : '-' };
	uint8_t head[5] = { 0 };
	size_t len;
	char *text;
	int r;

	memcpy(q.move, w->o->move, ID_LEN);
	memcpy(q.id, w->o->id, ID_LEN);
	w->stream.silence_ms = ANSWER_MS;
	r = stream_write(&w->stream, &q, sizeof(q));
	if (r == 0)
		r = stream_read_all(&w->stream, head, sizeof(head));
	len = (size_t)head[2] << 16 | (size_t)head[3] << 8 | head[4];
	if (head[1] != 0 || len > VOLUME_DESCRIPTION_MAX)
		return err_set(e, -EPROTO, "the source's answer is too long");
	*ret = text = arena_alloc(&w->arena, len + 1);
	if (r == 0)
		r = stream_read_all(&w->stream, text, len);
	w->stream.silence_ms = -1;
	w->broke = r < 0 || head[0] == VOLUME_NOT_YET;
	if (r < 0)
		return stream_explain(&w->stream, r, e);
	if (head[0] != VOLUME_GRANTED)
		return err_set(e, -EACCES, "the source refuses: %.200s", text);
	return 0;
}

/* Options would mount something on this host, so they are not taken. */
static int
describe(struct round *w, const char *text, struct err *e)
{
	owned(buf_fini) struct buf out = { 0 };
	struct volume v;
	int r = model_json_read(&volume_type, text, strlen(text), &w->arena, &v,
				e);

	if (r < 0)
		return err_wrap(e, r, "the source's description");
	model_json_write(&volume_type,
			 &(struct volume){ v.created_at, "local", v.labels,
					   .name = w->o->name },
			 &out);
	return fs_write_synced_at(w->dir, VOLUME_DESCRIPTION, out.p, out.len,
				  e);
}

static int
complete(struct round *w, struct err *e)
{
	int r = fs_write_synced_at(w->dir, COPY_COMPLETE, "", 0, e);

	if (r == 0 && fsync(w->dir) < 0)
		r = err_set(e, -errno, "cannot sync: %s", strerror(errno));
	return r;
}

static int
run(struct round *w, const char *dir, struct copier_result *ret, struct err *e)
{
	struct copier_receiver config = { .stream = { read_some, write_all, w },
					  .final = w->o->last,
					  .progress = on_progress,
					  .ctx = w };
	const char *description = NULL;
	int r = connect_to_source(w, e);

	if (r < 0)
		return r;
	config.dir = w->dir = copies_open_incoming(dir, w->o, e);
	r = w->dir < 0 ? w->dir : confine_volume_receiver(w->dir, e);
	if (r == 0)
		r = ask(w, &description, e);
	if (r == 0)
		r = describe(w, description, e);
	if (r == 0)
		r = copier_receive(&config, ret, e);
	return r == 0 && w->o->last ? complete(w, e) : r;
}

int
volume_receive(const char *dir, const struct volume_job *job,
	       struct volume_result *ret, struct err *e)
{
	static struct round w; /* the process ends after it */
	struct copier_result result = { 0 };
	int r;

	w.job = job;
	w.o = &job->orders.all.v[0];
	w.stream = (struct stream){ -1, MESSAGE_FD, PEER_CONNECT_MS, NULL };
	r = run(&w, dir, &result, e);
	ret->total_bytes = result.bytes_total;
	ret->differed_bytes = result.bytes_differed;
	ret->again = w.broke || r == -EBUSY;
	return r < 0 ? err_wrap(e, r, "volume %s", str_or(w.o->name, "")) : 0;
}
