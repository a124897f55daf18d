/*
 * image_sender.c - the process "swarm image-sender DIR", which saves or pushes
 * images of DIR (ROOT/images). It reads a struct send_order from stdin, and is
 * cancelled when stdin is hung up. It writes an archive, or Docker's progress
 * lines, to stdout.
 */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/protocol/registry.h"
#include "exec/os/confine.h"
#include "exec/image/remote_blobs.h"
#include "exec/archive/gzip.h"
#include "exec/image/saver.h"
#include "exec/os/log.h"
#include "net/registry/push.h"

#define ORDER_MAX 1048576

/* Writes a line that Docker's client takes for the end of a push. */
void
send_put_error(struct buf *out, const char *why)
{
	struct json w = { .out = out };

	json_open(&w, '{');
	json_key(&w, "errorDetail");
	json_open(&w, '{');
	json_put_str(&w, "message", why);
	json_close(&w, '}');
	json_put_str(&w, "error", why);
	json_close(&w, '}');
	buf_puts(out, "\r\n");
}

/* Reads one line from stdin, which stays open. */
static int
read_order(struct arena *a, struct send_order *ret, struct err *e)
{
	struct buf text = { 0 };
	char c = '\0';
	int r;

	while (text.len < ORDER_MAX && read(STDIN_FILENO, &c, 1) == 1 &&
	       c != '\n')
		buf_putc(&text, c);
	r = model_json_read(&send_order_type, buf_cstr(&text), text.len, a, ret,
			    e);
	if (text.len > 0)
		mem_wipe(text.p, text.len);
	buf_fini(&text);
	return r;
}

static void
refuse(const char *why)
{
	struct buf text = { 0 };

	buf_puts(&text, "{\"message\":");
	json_quote(&text, why);
	buf_puts(&text, "}\n");
	if (write(STDOUT_FILENO, text.p, text.len) < 0)
		log_print(LOG_ERROR, "%s", why);
	buf_fini(&text);
}

static int
save(int dir, const struct send_order *order, struct err *e)
{
	bool begun = false;
	int r = confine_server(dir, e);

	if (r == 0)
		r = confine_calls(e);
	if (r == 0)
		r = images_save(dir, order, STDOUT_FILENO, &begun, e);
	if (r < 0 && !begun)
		refuse(e->msg);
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
		code = registry_push(r, &image, &source, STDOUT_FILENO, e);
	}
	return code;
}

/* The process sees the images and the network, but cannot change a file that is
 * not open. */
static int
push(int dir, const struct send_order *order, struct err *e)
{
	struct packs packs = { .dir = dir };
	struct buf text = { 0 };
	struct registry *registry;
	int r = remote_blobs_open(dir, &packs.forms, e);

	model_json_write(&pull_order_type, order->push, &text);
	if (r == 0)
		r = registry_open(buf_cstr(&text), STDIN_FILENO, &registry, e);
	mem_wipe(text.p, text.len);
	buf_fini(&text);
	if (r == 0)
		r = confine_server(dir, e);
	if (r == 0)
		r = confine_calls_but_network(e);
	for (uint32_t i = 0; r == 0 && i < order->images.count; i++)
		r = push_one(&packs, registry, &order->images.v[i], e);
	return r;
}

/* The client gets errors as a line, so the process itself succeeds. */
static int
push_or_say(int dir, const struct send_order *order)
{
	struct buf line = { 0 };
	struct err e;

	if (push(dir, order, &e) == 0)
		return 0;
	send_put_error(&line, e.msg);
	if (write(STDOUT_FILENO, line.p, line.len) < 0)
		buf_clear(&line);
	buf_fini(&line);
	return 0;
}

int
send_images(int argc, char **argv)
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
		    : read_order(&a, &order, &e);
	if (r == 0)
		r = order.push != NULL ? push_or_say(dir, &order)
				       : save(dir, &order, &e);
	else
		refuse(e.msg);
	if (r < 0 && r != -ECANCELED)
		log_print(LOG_ERROR, "%s", e.msg);
	_exit(r < 0 ? 1 : 0); /* the files of exit handlers are out of reach */
}
