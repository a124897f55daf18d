/* peer_source.c - see peer_source.h. */
#include "net/registry/peer_source.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/remote/peer_server.h"
#include "net/tls/pem.h"

#define CONNECT_MS 2000 /* nodes are near */

struct near_registry {
	struct near_registry *next;
	struct registry r;
};

struct peer_source {
	struct registry *r;
	struct dial_config around;
	struct client_cert identity;
	const char *authorization; /* in r->a */
	struct near_registry *nodes;
	struct strings failed; /* in r->a */
};

/* ---- questions ------------------------------------------------------- */

static void
put_question(const struct peer_source *n, enum share_about about,
	     const struct strings *texts, struct buf *out)
{
	uint64_t keys[SHARE_KEYS_MAX];
	size_t count = min_u64(texts->count, SHARE_KEYS_MAX);
	struct share_ask ask = {
		.want = { (uint8_t *)keys, count * sizeof(*keys) },
		.about = (int)about,
		.failed = n->failed,
	};

	for (size_t i = 0; i < count; i++)
		keys[i] = image_key(texts->v[i]);
	/* The latest matter most. */
	if (ask.failed.count > SHARE_FAILED_MAX) {
		ask.failed.v += ask.failed.count - SHARE_FAILED_MAX;
		ask.failed.count = SHARE_FAILED_MAX;
	}
	model_json_write(&share_ask_type, &ask, out);
	buf_putc(out, '\n');
}

/* Byte by byte: what follows is another answer. */
static int
read_line(int fd, struct buf *ret, struct err *e)
{
	char c = '\0';

	while (c != '\n' && ret->len < SHARE_ANSWER_MAX) {
		ssize_t len = read(fd, &c, 1);

		if (len < 0 && errno == EINTR)
			continue;
		if (len <= 0)
			return err_set(e, -ECANCELED, "the pull was cancelled");
		buf_putc(ret, c);
	}
	return 0;
}

/* Sends a question and reads its answer. Several threads may ask, and the
 * daemon answers in turn. */
static int
converse(struct peer_source *n, int lines_fd, struct buf *line, struct err *e)
{
	static pthread_mutex_t asking = PTHREAD_MUTEX_INITIALIZER;
	int code = 1;

	(void)pthread_mutex_lock(&asking);
	if (write(lines_fd, line->p, line->len) == (ssize_t)line->len) {
		buf_clear(line);
		code = read_line(n->around.stop_fd, line, e);
	}
	(void)pthread_mutex_unlock(&asking);
	return code;
}

int
peer_source_ask(struct peer_source *n, int lines_fd, enum share_about about,
		const struct strings *texts, struct share_answer *ret,
		struct err *e)
{
	owned(buf_fini) struct buf line = { 0 };
	struct err ignored;
	int code;

	*ret = (struct share_answer){ 0 };
	put_question(n, about, texts, &line);
	/* A longer line could be mixed with others. */
	if (line.len > SHARE_LINE_MAX)
		return 0;
	code = converse(n, lines_fd, &line, e);
	if (code == 0 && (model_json_read(&share_answer_type, line.p, line.len,
					  &n->r->a, ret, &ignored) < 0 ||
			  ret->keys.count > texts->count))
		*ret = (struct share_answer){ 0 };
	return code < 0 ? code : 0;
}

/* ---- nodes ----------------------------------------------------------- */

struct registry *
peer_source_node(struct peer_source *n, const char *addr)
{
	struct near_registry *x;
	struct registry *r;
	struct err ignored;

	for (x = n->nodes; x != NULL; x = x->next)
		if (str_eq(x->r.host, addr))
			return &x->r;
	x = arena_alloc(&n->r->a, sizeof(*x));
	r = &x->r;
	arena_init(&r->a);
	r->around = n->around;
	r->ref = n->r->ref;
	r->ref.path = arena_printf(&r->a, "%s/%s", r->ref.domain, r->ref.path);
	r->image = n->r->image;
	r->host = arena_strdup(&r->a, addr);
	r->is_node = true;
	r->authorization = n->authorization;
	/* An address that is none fails when it is connected to. */
	if (url_parse(arena_printf(&r->a, "https://%s/", addr), NULL, &r->a,
		      &r->origin, &ignored) < 0)
		r->origin = (struct url){ .tls = true, .target = "/" };
	x->next = n->nodes;
	n->nodes = x;
	return r;
}

void
peer_source_failed(struct peer_source *n, const char *addr)
{
	strings_add(&n->failed, &n->r->a, addr);
}

/* ---- start and end --------------------------------------------------- */

int
peer_source_open(const struct share_identity *id, struct registry *r,
		 struct peer_source **ret, struct err *e)
{
	struct peer_source *n = mem_new(sizeof(*n));
	struct buf key = { 0 };
	int code;

	n->r = r;
	n->around.stop_fd = r->around.stop_fd;
	n->around.any_name = true;
	n->around.connect_ms = CONNECT_MS;
	if (id->tokens.count > 0)
		n->authorization = arena_printf(&r->a, PEER_SERVER_TOKEN "%s",
						id->tokens.v[0]);
	pem_put("EC PRIVATE KEY", id->key.p, id->key.len, &key);
	code = client_cert_read(str_or(id->chain, ""), buf_cstr(&key),
				&n->identity, e);
	mem_wipe(key.p, key.len);
	buf_fini(&key);
	if (code == 0)
		code = authorities_add(&n->around.authorities,
				       str_or(id->roots, ""), e);
	n->around.identity = &n->identity;
	if (code < 0)
		peer_source_close(n);
	else
		*ret = n;
	return code;
}

struct peer_source *
peer_source_fork(const struct peer_source *n, struct registry *r)
{
	struct peer_source *own = mem_new(sizeof(*own));

	own->r = r;
	own->around = n->around;
	own->authorization = n->authorization;
	own->failed = n->failed;
	return own;
}

void
peer_source_close(struct peer_source *n)
{
	if (n == NULL)
		return;
	for (struct near_registry *x = n->nodes; x != NULL; x = x->next)
		arena_fini(&x->r.a);
	authorities_close(&n->around.authorities);
	client_cert_close(&n->identity);
	mem_free(n);
}
