/* mirror.c - mirrors of Docker Hub; see mirror.h. */
#include "net/registry/mirror.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"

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

/* Without a scheme, the first request detects the mirror's protocol. */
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
	m->host = text;
	if (strstr(text, "://") == NULL)
		return 0;
	code = read_url(text, &m->a, &m->origin, e);
	if (code < 0)
		return code;
	url_put_host(&m->origin, &host);
	m->host = arena_strdup(&m->a, buf_cstr(&host));
	return 0;
}

int
mirrors_open(struct registry *r, const struct registry_hosts *hosts,
	     const struct registry_logins *logins, struct err *e)
{
	int code = 0;

	/* The last one added is asked last. */
	for (uint32_t i = 0; code == 0 && i < hosts->mirrors.count; i++) {
		code = open_one(r, hosts->mirrors.v[i], e);
		if (code == 0)
			code = registry_read_certs(r->mirror, hosts, e);
		if (code == 0)
			auth_take(r->mirror, logins);
	}
	return code;
}

/* Failed sessions stay open: the process exits soon. */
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

struct registry *
mirrors_first(const struct registry *r)
{
	struct registry *m = r->mirror;

	while (m != NULL && m->mirror != NULL)
		m = m->mirror;
	return m;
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
	const struct registry *m = mirrors_first(r);

	if (code >= 0 || code == -ECANCELED || m == NULL)
		return code;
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
