/* upload.c - see upload.h. */
#include "net/cli/image/upload.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "core/base/map.h"
#include "core/base/sha256.h"
#include "core/base/str.h"
#include "core/base/ustar.h"
#include "core/protocol/oci.h"
#include "exec/os/fs.h"
#include "net/cli/image/saved.h"
#include "net/cli/format.h"
#include "net/cli/tree.h"

#define IMAGES_MAX 500 /* of the daemon, whose layers are asked for */
#define HASHED_BYTES 65536
#define PROGRESS_TTY_NS (NS_PER_S / 4)
#define PROGRESS_LOG_NS (5 * NS_PER_S)

/* ---- pieces -------------------------------------------------------------- */

static const char zeros[2 * USTAR_BLOCK];

static void
add(struct pieces *to, struct piece x, struct arena *a)
{
	if (x.size > 0)
		*array_push(to, a) = x;
	to->size += x.size;
}

static void
add_member(struct pieces *to, const char *name, const struct pieces *content,
	   struct arena *a)
{
	char *head = arena_alloc(a, USTAR_BLOCK);

	ustar_head(head, name, content->size);
	add(to, (struct piece){ head, .size = USTAR_BLOCK }, a);
	for (uint32_t i = 0; i < content->count; i++)
		add(to, content->v[i], a);
	add(to, (struct piece){ zeros, .size = ustar_padding(content->size) },
	    a);
}

void
pieces_add_file(struct pieces *to, const char *name, struct piece content,
		struct arena *a)
{
	add_member(to, name, &(struct pieces){ &content, 1, content.size }, a);
}

void
pieces_end(struct pieces *to, struct arena *a)
{
	add(to, (struct piece){ zeros, .size = sizeof(zeros) }, a);
}

struct reader {
	struct pieces left;
	uint64_t at; /* in the first of them */
	int fd;	     /* of its path, or -1 */
};

static ssize_t
read_piece(struct reader *r, char *p, size_t cap, struct err *e)
{
	const struct piece *x = r->left.v;
	ssize_t n = (ssize_t)min_u64(cap, x->size - r->at);

	if (x->p == NULL && x->path != NULL && r->fd < 0)
		r->fd = open(x->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (x->p != NULL)
		memcpy(p, x->p + x->offset + r->at, (size_t)n);
	else if (x->path != NULL && r->fd < 0)
		n = -1;
	else
		n = pread(x->path != NULL ? r->fd : x->fd, p, (size_t)n,
			  (off_t)(x->offset + r->at));
	if (n <= 0)
		return err_set(e, -EIO, "%s cannot be read (%s)",
			       x->path ?: "the saved image",
			       n < 0 ? strerror(errno)
				     : "it has become shorter");
	r->at += (uint64_t)n;
	r->left.size -= (uint64_t)n;
	if (r->at == x->size) {
		fs_closep(&r->fd);
		*r = (struct reader){ { r->left.v + 1, r->left.count - 1,
					r->left.size },
				      .fd = -1 };
	}
	return n;
}

static ssize_t
read_pieces(struct reader *r, char *p, size_t cap, struct err *e)
{
	size_t len = 0;

	while (len < cap && r->left.count > 0) {
		const ssize_t n = read_piece(r, p + len, cap - len, e);

		if (n < 0)
			return n;
		len += (size_t)n;
	}
	return (ssize_t)len;
}

int
pieces_hash(const struct pieces *all, struct sha256 *s, struct err *e)
{
	struct reader r = { *all, .fd = -1 };
	char part[HASHED_BYTES];
	ssize_t n;

	sha256_init(s);
	while ((n = read_pieces(&r, part, sizeof(part), e)) > 0)
		sha256_put(s, part, (size_t)n);
	fs_closep(&r.fd);
	return (int)n;
}

/* ---- the daemon's layers ------------------------------------------------- */

struct sending {
	struct cli *cli;
	struct upload *u;
	struct arena a;
	struct map known; /* diff IDs of layers that need not be sent */
	struct pieces archive;
	struct reader reader;
	int64_t shown_at;
};

/* A layer that is not found is sent, so no failure matters. */
static void
find_known(struct sending *s)
{
	json_t *all = NULL;
	struct err ignored;

	(void)cli_get(s->cli,
		      cli_path(s->cli, "/images/json",
			       &(struct params){ .all = true }),
		      &all, &ignored);
	for (size_t i = 0; i < min_u64(json_array_size(all), IMAGES_MAX); i++) {
		const char *id = tree_str(json_array_get(all, i), "Id");
		const json_t *layers;
		json_t *one = NULL;

		(void)cli_get(s->cli,
			      arena_printf(&s->a, "/images/%s/json", id), &one,
			      &ignored);
		layers = tree_get(one, "RootFS.Layers");
		for (size_t k = 0; k < json_array_size(layers); k++) {
			const char *layer =
				json_string_value(json_array_get(layers, k));

			map_put(&s->known,
				arena_strdup(&s->a, str_or(layer, "")), s);
		}
		json_decref(one);
	}
	json_decref(all);
}

/* ---- the archive --------------------------------------------------------- */

static int
add_layers(struct sending *s, struct strings *names, struct err *e)
{
	struct upload *u = s->u;

	u->sent_bytes = u->sent_count = 0;
	for (uint32_t i = 0; i < u->layers.count; i++) {
		const struct upload_layer *l = &u->layers.v[i];

		*array_push(names, &s->a) =
			arena_printf(&s->a, "%.80s.tar", l->id);
		if (l->tar.count == 0 || map_put(&s->known, l->id, s) != NULL)
			continue;
		if (l->tar.size >= USTAR_SIZE_MAX)
			return err_set(e, -EFBIG,
				       "a layer is larger than 64 GB");
		add_member(&s->archive, names->v[i], &l->tar, &s->a);
		u->sent_count++;
		u->sent_bytes += l->tar.size;
	}
	return 0;
}

static void
show_progress(struct sending *s)
{
	owned(arena_fini) struct arena a = { 0 };
	struct cli *cli = s->cli;
	const int64_t now = cli->clock_ns(cli);

	if (now - s->shown_at <
	    (cli->err_tty ? PROGRESS_TTY_NS : PROGRESS_LOG_NS))
		return;
	s->shown_at = now;
	fprintf(cli->err, "Sending %s: %s of %s%s", s->u->shown,
		text_size(&a, (int64_t)(s->archive.size - s->reader.left.size)),
		text_size(&a, (int64_t)s->archive.size),
		cli->err_tty ? "\x1b[K\r" : "\n");
}

static ssize_t
read_archive(void *ctx, void *p, size_t cap, struct err *e)
{
	struct sending *s = ctx;

	show_progress(s);
	return read_pieces(&s->reader, p, cap, e);
}

static int
send_archive(struct sending *s, struct err *e)
{
	struct docker_manifest manifest = { "config.json",
					    { &s->u->name, 1 },
					    { 0 } };
	owned(buf_fini) struct buf text = { 0 };
	int r;

	s->archive = (struct pieces){ 0 };
	if (add_layers(s, &manifest.layers, e) < 0)
		return -EFBIG;
	buf_putc(&text, '[');
	model_json_write(&docker_manifest_type, &manifest, &text);
	buf_putc(&text, ']');
	pieces_add_file(&s->archive, manifest.config, s->u->config, &s->a);
	pieces_add_file(&s->archive, "manifest.json",
			(struct piece){ text.p, .size = text.len }, &s->a);
	pieces_end(&s->archive, &s->a);
	s->reader = (struct reader){ s->archive, .fd = -1 };
	r = image_load_stream(s->cli, s->u->name, read_archive, s, e);
	fs_closep(&s->reader.fd);
	if (s->cli->err_tty)
		fputs("\x1b[K", s->cli->err);
	return r;
}

int
upload_image(struct cli *cli, struct upload *u, struct err *e)
{
	struct sending s = { cli, u, .shown_at = cli->clock_ns(cli) };
	int r;

	map_init(&s.known, 0);
	find_known(&s);
	r = send_archive(&s, e);
	/* The daemon may just have removed a layer. */
	if (r < 0 && u->sent_count < u->layers.count) {
		map_fini(&s.known);
		map_init(&s.known, 0);
		r = send_archive(&s, e);
	}
	map_fini(&s.known);
	arena_fini(&s.a);
	return r;
}
