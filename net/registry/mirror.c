/* mirror.c - mirrors of Docker Hub; see mirror.h. */
#include "net/registry/mirror.h"

#include <errno.h>

#include "core/base/str.h"
#include "net/tls/cert_files.h"

static int
read_url(const char *text, struct arena *a, struct url *ret, struct err *e)
{
	struct url u;

	if (url_parse(text, NULL, a, &u, e) < 0 || !str_eq(u.target, "/"))
		return err_set(e, -EINVAL,
			       "--registry-mirror: want https://HOST[:PORT] or "
			       "http://HOST[:PORT]");
	*ret = u;
	return 0;
}

int
mirrors_check(const struct strings *list, struct err *e)
{
	struct arena a;
	struct url u;
	int r = 0;

	arena_init(&a);
	for (uint32_t i = 0; r == 0 && i < list->count; i++)
		r = read_url(list->v[i], &a, &u, e);
	arena_fini(&a);
	return r;
}

static int
open_one(struct registry *r, const char *text, struct err *e)
{
	struct registry *m = arena_alloc(&r->a, sizeof(*m));
	owned(buf_fini) struct buf host = { 0 };
	int code;

	arena_init(&m->a);
	m->dial = r->dial;
	m->dial.authorities = (struct authorities){ 0 };
	m->dial.identity = NULL;
	m->ref = r->ref;
	m->image = r->image;
	m->is_mirror = true;
	m->mirror = r->mirror;
	r->mirror = m;
	code = read_url(text, &m->a, &m->origin, e);
	if (code < 0)
		return code;
	url_put_host(&m->origin, &host);
	m->host = arena_strdup(&m->a, buf_cstr(&host));
	code = cert_files_open(m->host, &m->dial.authorities, &m->identity, e);
	if (m->identity.count > 0)
		m->dial.identity = &m->identity;
	return code;
}

int
mirrors_open(struct registry *r, const struct strings *list, struct err *e)
{
	int code = 0;

	/* The last one added is asked last. */
	for (uint32_t i = 0; code == 0 && i < list->count; i++)
		code = open_one(r, list->v[i], e);
	return code;
}

/* Those that failed stay open: the process ends soon. */
void
mirrors_close(struct registry *r)
{
	for (struct registry *m = r->mirror; m != NULL; m = m->mirror) {
		authorities_close(&m->dial.authorities);
		client_cert_close(&m->identity);
		arena_wipe(&m->a);
	}
	r->mirror = NULL;
}

/* Those before it in the list have failed, and are gone. */
bool
mirrors_drop(struct registry *r)
{
	struct registry **last = &r->mirror;

	if (*last == NULL)
		return false;
	while ((*last)->mirror != NULL)
		last = &(*last)->mirror;
	*last = NULL;
	return true;
}

int
mirrors_blame(const struct registry *r, int code, struct err *e)
{
	const struct registry *m = r->mirror;

	if (code >= 0 || code == -ECANCELED || m == NULL)
		return code;
	while (m->mirror != NULL)
		m = m->mirror;
	return err_wrap(e, code, "the mirror %s", m->host);
}

void
mirrors_fork(const struct registry *r, struct registry *ret)
{
	struct registry **end = &ret->mirror;

	for (const struct registry *m = r->mirror; m != NULL; m = m->mirror) {
		*end = arena_dup(&ret->a, m, sizeof(*m));
		arena_init(&(*end)->a);
		end = &(*end)->mirror;
	}
}
