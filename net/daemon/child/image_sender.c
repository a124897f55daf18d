/*
 * image_sender.c - the process "swarm image-sender DIR", which saves or pushes
 * images of DIR (ROOT/images). It gets a struct send_order, and writes an
 * archive to CHILD_OUT.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "core/protocol/registry.h"
#include "exec/os/confine.h"
#include "exec/image/remote_blobs.h"
#include "exec/archive/gzip.h"
#include "exec/image/saver.h"
#include "exec/os/log.h"
#include "net/registry/push.h"
#include "core/protocol/image_report.h"
#include "exec/os/child.h"
#include "exec/os/message.h"
#include "net/daemon/child/child.h"

static void
report_failure(const struct err *e)
{
	const struct image_report r = { .news = NEWS_FAILED, .text = e->msg };

	(void)message_send(MESSAGE_FD, &image_report_type, &r);
}

static int
save(int dir, const struct send_order *order, struct err *e)
{
	bool begun = false;
	int r = confine_server(dir, e);

	if (r == 0)
		r = confine_calls(e);
	if (r == 0)
		r = images_save(dir, order, CHILD_OUT, &begun, e);
	if (r < 0 && !begun)
		report_failure(e);
	return r;
}

/* ---- pushing --------------------------------------------------------- */

struct packs {
	int dir;
	struct remote_blobs *forms;
};

static int
open_layer(void *ctx, const char *hex, void **ret, struct err *e)
{
	struct packs *s = ctx;
	struct gzip *p;
	int r = gzip_open(s->dir, hex, &p, e);

	if (r == 0)
		*ret = p;
	return r;
}

static int
read_layer(void *layer, const void **ret, size_t *ret_len, struct err *e)
{
	return gzip_read(layer, ret, ret_len, e);
}

static void
layer_progress(const void *layer, uint64_t *ret_total, uint64_t *ret_done)
{
	gzip_progress(layer, ret_total, ret_done);
}

static void
close_layer(void *layer)
{
	gzip_close(layer);
}

static void
remember(void *ctx, const char *hex, const struct layer_form *form)
{
	struct packs *s = ctx;

	remote_blobs_add(s->forms, hex, form);
}

static int
push_one(struct packs *packs, struct registry *r, const struct send_image *it,
	 struct err *e)
{
	const struct push_source source = {
		.ctx = packs,
		.open = open_layer,
		.read = read_layer,
		.progress = layer_progress,
		.close = close_layer,
		.pushed = remember,
	};
	struct push_image image;
	int code = remote_blobs_image(packs->forms, it, &image, e);

	for (uint32_t i = 0; code == 0 && i < it->names.count; i++) {
		image.tag = strrchr(it->names.v[i], ':') + 1;
		code = registry_push(r, &image, &source, MESSAGE_FD, e);
	}
	return code;
}

/* The process sees the images and the network, but cannot change a file that is
 * not open. */
static int
push(int dir, const struct send_order *order, struct err *e)
{
	struct packs packs = { .dir = dir };
	struct registry *registry;
	int r = remote_blobs_open(dir, &packs.forms, e);

	if (r == 0)
		r = registry_open(order->push, MESSAGE_FD, &registry, e);
	if (r == 0)
		r = confine_server(dir, e);
	if (r == 0)
		r = confine_calls_but_network(e);
	for (uint32_t i = 0; r == 0 && i < order->images.count; i++)
		r = push_one(&packs, registry, &order->images.v[i], e);
	if (r < 0)
		report_failure(e);
	return 0; /* the client gets the error as a line */
}

int
child_image_sender(int argc, char **argv)
{
	struct send_order order = { 0 };
	struct arena a;
	struct err e;
	int dir, r;

	if (argc != 2)
		return 2;
	arena_init(&a);
	dir = open(argv[1], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	r = dir < 0 ? err_set(&e, -errno, "cannot open %s: %s", argv[1],
			      strerror(errno))
		    : message_receive(MESSAGE_FD, &send_order_type, &a, &order,
				      &e);
	if (r == 0)
		r = order.push != NULL ? push(dir, &order, &e)
				       : save(dir, &order, &e);
	else
		report_failure(&e);
	if (r < 0 && r != -ECANCELED)
		log_print(LOG_ERROR, "%s", e.msg);
	_exit(r < 0 ? 1 : 0); /* the files of exit handlers are out of reach */
}
