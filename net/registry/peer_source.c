/* peer_source.c - see peer_source.h. */
#include "net/registry/peer_source.h"

#include <errno.h>
#include <pthread.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/remote/peer_server.h"
#include "net/tls/pem.h"
#include "core/protocol/image_report.h"
#include "exec/os/message.h"

#define CONNECT_MS 2000 /* nodes are near */

struct peer_registry {
	struct peer_registry *next;
	struct registry r;
};

struct peer_source {
	struct registry *r;
	struct dial_config dial;
	struct client_cert identity;
	const char *authorization; /* in r->a */
	struct peer_registry *nodes;
	struct strings failed; /* in r->a */
};

/* ---- questions ------------------------------------------------------- */

/* Several threads may ask, and the daemon answers in turn. */
static int
converse(struct peer_source *n, int report_fd, const struct image_report *r,
	 struct share_answer *ret, struct err *e)
{
	static pthread_mutex_t asking = PTHREAD_MUTEX_INITIALIZER;
	int code;

	(void)pthread_mutex_lock(&asking);
	code = message_send(report_fd, &image_report_type, r);
	if (code == 0)
		code = message_receive(report_fd, &share_answer_type, &n->r->a,
				       ret, e);
	(void)pthread_mutex_unlock(&asking);
	return code < 0 ? err_set(e, -ECANCELED, "the pull was cancelled") : 0;
}

int
peer_source_ask(struct peer_source *n, int report_fd, enum share_about about,
		const struct strings *texts, struct share_answer *ret,
		struct err *e)
{
	uint64_t keys[SHARE_KEYS_MAX];
	size_t count = min_u64(texts->count, SHARE_KEYS_MAX);
	struct image_report r = {
		.news = NEWS_ASKS,
		.ask = { .want = { (uint8_t *)keys, count * sizeof(*keys) },
			 .about = (int)about,
			 .failed = n->failed },
	};
	int code;

	for (size_t i = 0; i < count; i++)
		keys[i] = image_key(texts->v[i]);
	/* The latest matter most. */
	if (r.ask.failed.count > SHARE_FAILED_MAX) {
		r.ask.failed.v += r.ask.failed.count - SHARE_FAILED_MAX;
		r.ask.failed.count = SHARE_FAILED_MAX;
	}
	code = converse(n, report_fd, &r, ret, e);
	if (code < 0 || ret->keys.count > texts->count)
		*ret = (struct share_answer){ 0 };
	return code;
}

/* ---- nodes ----------------------------------------------------------- */

struct registry *
peer_source_node(struct peer_source *n, const char *addr)
{
	struct peer_registry *x;
	struct registry *r;
	struct err ignored;

	for (x = n->nodes; x != NULL; x = x->next)
		if (str_eq(x->r.host, addr))
			return &x->r;
	x = arena_alloc(&n->r->a, sizeof(*x));
	r = &x->r;
	arena_init(&r->a);
	r->dial = n->dial;
	r->ref = n->r->ref;
	r->ref.path = arena_printf(&r->a, "%s/%s", r->ref.domain, r->ref.path);
	r->image = n->r->image;
	r->host = arena_strdup(&r->a, addr);
	r->is_node = true;
	r->authorization = n->authorization;
	/* An invalid address causes a failure when it is connected to. */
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
	n->dial.stop_fd = r->dial.stop_fd;
	n->dial.any_name = true;
	n->dial.connect_ms = CONNECT_MS;
	if (id->tokens.count > 0)
		n->authorization = arena_printf(&r->a, PEER_SERVER_TOKEN "%s",
						id->tokens.v[0]);
	pem_put("EC PRIVATE KEY", id->key.p, id->key.len, &key);
	code = client_cert_read(str_or(id->chain, ""), buf_cstr(&key),
				&n->identity, e);
	mem_wipe(key.p, key.len);
	buf_fini(&key);
	if (code == 0)
		code = authorities_add(&n->dial.authorities,
				       str_or(id->roots, ""), e);
	n->dial.identity = &n->identity;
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
	own->dial = n->dial;
	own->authorization = n->authorization;
	own->failed = n->failed;
	return own;
}

void
peer_source_close(struct peer_source *n)
{
	if (n == NULL)
		return;
	for (struct peer_registry *x = n->nodes; x != NULL; x = x->next)
		arena_fini(&x->r.a);
	authorities_close(&n->dial.authorities);
	client_cert_close(&n->identity);
	mem_free(n);
}
