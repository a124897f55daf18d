/*
 * volume_sender.c - "swarm volume-sender DIR" serves one round of a move to the
 * node at CHILD_OUT. Its order lists what the leader offers to that node.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/mount/volumes_copies.h"
#include "exec/mount/volumes_dir.h"
#include "exec/os/child.h"
#include "exec/os/confine.h"
#include "exec/os/fs.h"
#include "exec/os/message.h"
#include "net/daemon/child/child.h"
#include "net/daemon/child/volume_link.h"
#include "exec/copier/copier.h"
#include "net/tls/stream.h"

#define ASK_MS 10000
#define SOCKET_BYTES (1 << 20)

static ssize_t
read_some(void *ctx, void *p, size_t cap)
{
	return stream_read(ctx, p, cap);
}

static int
write_all(void *ctx, const void *p, size_t len)
{
	return stream_write(ctx, p, len);
}

static int
answer(struct stream *s, enum volume_verdict verdict, const char *text)
{
	size_t len = min_u64(strlen(text), VOLUME_DESCRIPTION_MAX);
	const uint8_t head[] = { (uint8_t)verdict, 0, (uint8_t)(len >> 16),
				 (uint8_t)(len >> 8), (uint8_t)len };
	int r = stream_write(s, head, sizeof(head));

	return r < 0 ? r : stream_write(s, text, len);
}

static const struct volume_order *
offer_for(const struct volume_orders *offers, const struct volume_ask *ask)
{
	for (uint32_t i = 0; i < offers->all.count; i++) {
		const struct volume_order *o = &offers->all.v[i];

		if (id_valid(str_or(o->move, "")) &&
		    id_valid(str_or(o->was_id, "")) &&
		    memcmp(o->move, ask->move, ID_LEN) == 0 &&
		    memcmp(o->was_id, ask->id, ID_LEN) == 0)
			return o;
	}
	return NULL;
}

/* Returns a descriptor of the data. */
static int
open_offer(const char *dir, const struct volume_order *o, bool last,
	   struct buf *ret_description, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *path = arena_printf(&a, "%s/%s", dir, str_or(o->name, ""));
	struct volume_fact f;
	struct volume v;
	int fd;

	if (!copies_read(dir, str_or(o->name, ""), &a, &f) ||
	    !volume_fact_is(&f, o->was_id, o->was_epoch) ||
	    f.role != COPY_LIVE || f.kind != VOLUME_PLAIN)
		return err_set(e, -ENOENT, "the volume is no longer there");
	if (last && !str_eq(f.move, o->move))
		return err_set(e, -EBUSY, "the volume may still be in use");
	v = volume_dir_read(path, o->name, &a);
	model_json_write(&volume_type, &v, ret_description);
	path = arena_printf(&a, "%s/_data", path);
	fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return fd >= 0 ? fd
		       : err_set(e, -errno, "cannot open %s: %s", path,
				 strerror(errno));
}

static int
serve(const char *dir, const struct volume_orders *offers, struct stream *s)
{
	owned(buf_fini) struct buf description = { 0 };
	struct copier_sender config = { .stream = { read_some, write_all, s } };
	const struct volume_order *o;
	struct volume_ask ask;
	struct err e;
	int r = stream_read_all(s, &ask, sizeof(ask));

	if (r < 0)
		return r;
	o = offer_for(offers, &ask);
	if (o == NULL)
		return answer(s, VOLUME_NOT_YET,
			      "the leader has not offered this volume to the "
			      "node that asks");
	config.data = open_offer(dir, o, ask.round == VOLUME_LAST_ROUND,
				 &description, &e);
	r = config.data < 0 ? config.data
			    : confine_volume_sender(config.data, &e);
	if (r < 0)
		return answer(s, VOLUME_REFUSED, e.msg);
	s->silence_ms = -1;
	r = answer(s, VOLUME_GRANTED, buf_cstr(&description));
	return r < 0 ? r : copier_send(&config, &e);
}

/* The receiver reports what fails. */
int
child_volume_sender(int argc, char **argv)
{
	struct stream s = { CHILD_OUT, MESSAGE_FD, ASK_MS, NULL };
	struct volume_orders offers;
	struct arena a = { 0 };
	struct err e;

	if (argc != 2 || message_receive(MESSAGE_FD, &volume_orders_type, &a,
					 &offers, &e) < 0)
		return 2;
	(void)setsockopt(CHILD_OUT, SOL_SOCKET, SO_SNDBUFFORCE,
			 &(int){ SOCKET_BYTES }, sizeof(int));
	/* The files that exit handlers need are out of reach. */
	_exit(serve(argv[1], &offers, &s) < 0);
}
