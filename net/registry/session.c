/*
 * session.c - requests to a registry: where its API is, redirects to storage
 * hosts, rate limits, and which login to try. auth.c answers its challenges,
 * and refusal.c describes its errors.
 */
#include <errno.h>

#include "core/base/str.h"
#include "exec/os/clock.h"
#include "net/fetch/insecure.h"
#include "net/registry/answers.h"
#include "net/registry/mirror.h"
#include "net/registry/registry_impl.h"
#include "core/model/secret_data.h"

#define CHALLENGES_MAX 2  /* of one host: a token may expire meanwhile */
#define WAIT_MS 1000	  /* if the registry names no time */
#define WAIT_MAX_MS 30000 /* longer ones are for the user to decide */
#define TURNS_MAX                                                              \
	(SESSION_REDIRECTS_MAX + 2 * CHALLENGES_MAX + SESSION_WAITS_MAX)
#define PAUSE_MS 250
#define HUB "docker.io"
#define HUB_HOST "registry-1.docker.io"

bool
session_may_retry(int code)
{
	switch (code) {
	case -EAGAIN: /* the registry has a problem */
	case -ECONNRESET:
	case -ECONNREFUSED:
	case -EIO:
	case -EPIPE:
	case -ETIMEDOUT:
		return true;
	default: /* errno values, not one of our enums */
		return false;
	}
}

int
session_pause(struct registry *r, int n, struct err *e)
{
	return fetch_conn_pause(&r->dial, PAUSE_MS << n, e);
}

/* Others may answer immediately instead of a mirror or node. Registries that
 * limit by the second, such as GHCR, name no time. */
bool
session_wait(struct registry *r, const struct fetch *f, int *waits)
{
	const struct http_head *h = fetch_head(f);
	int64_t ns = WAIT_MS * NS_PER_MS;
	struct err ignored;
	bool named = answer_wait(h->retry_after, clock_wall_ns(), &ns);

	if (!(h->status == 429 || (h->status == 503 && named)) ||
	    r->is_mirror || r->is_node || *waits >= SESSION_WAITS_MAX ||
	    ns > WAIT_MAX_MS * NS_PER_MS)
		return false;
	++*waits;
	return fetch_conn_pause(&r->dial, (int)(ns / NS_PER_MS) + 1,
				&ignored) == 0;
}

/* ---- where the API is ------------------------------------------------ */

/* Returns the status of the answer to /v2/, or the error of the connection. */
static int
find_registry(struct registry *r, const struct url *origin)
{
	struct url url = *origin;
	struct fetch_ask ask = { .url = &url };
	struct err ignored;
	struct fetch *f;
	int status, code;

	url.target = "/v2/";
	code = fetch_open(&r->dial, &ask, &f, &ignored);
	if (code < 0)
		return code;
	status = fetch_head(f)->status;
	fetch_close(f);
	return status;
}

static bool
is_registry(int status)
{
	return status == 200 || status == 401;
}

/* A single lost connection must not decide a registry's protocol. If nothing is
 * listening, no connection can have been lost. */
static int
find_plain(struct registry *r, const struct url *origin)
{
	struct err ignored;
	int code = find_registry(r, origin);

	for (int i = 1;
	     i < SESSION_TRIES && code != -ECONNREFUSED &&
	     session_may_retry(code) && session_pause(r, i, &ignored) == 0;
	     i++)
		code = find_registry(r, origin);
	return code;
}

/*
 * A registry on this host, or one that the user listed, may speak plain HTTP.
 * Its protocol is therefore probed first, without credentials. If neither
 * works, the first request over HTTPS says why.
 */
int
session_start(struct registry *r, struct err *e)
{
	const char *host = str_eq(r->host, HUB) ? HUB_HOST : r->host;
	struct url plain;
	int code, by_tls, by_plain;

	code = url_parse(arena_printf(&r->a, "https://%s/", host), NULL, &r->a,
			 &r->origin, e);
	if (code < 0 || !insecure_has(&r->dial, &r->origin))
		return code;
	by_tls = find_registry(r, &r->origin);
	if (is_registry(by_tls))
		return 0;
	code = url_parse(arena_printf(&r->a, "http://%s/", host), NULL, &r->a,
			 &plain, e);
	if (code < 0)
		return code;
	/* A port for TLS drops plain HTTP, however often it is asked. */
	by_plain =
		by_tls > 0 ? find_registry(r, &plain) : find_plain(r, &plain);
	/* Without TLS there, any answer counts; but not 400, with which a port
	 * for TLS answers plain HTTP. */
	if (is_registry(by_plain) ||
	    ((by_tls == -EPROTO || by_tls == -ECONNREFUSED) && by_plain > 0 &&
	     by_plain != 400))
		r->origin = plain;
	return 0;
}

bool
session_may_be_plain(struct registry *r, const struct url *u)
{
	return insecure_has(&r->dial, u) ||
	       (!r->origin.tls && str_cmp_nocase(u->host, r->origin.host) == 0);
}

/* ---- redirects ------------------------------------------------------- */

bool
session_is_redirect(const struct fetch *f)
{
	int status = fetch_head(f)->status;

	return status == 301 || status == 302 || status == 303 ||
	       status == 307 || status == 308;
}

int
session_location(struct registry *r, const struct fetch *f,
		 const struct url *from, struct url *ret, struct err *e)
{
	if (url_parse(fetch_head(f)->location, from, &r->a, ret, e) < 0)
		return err_wrap(e, -EPROTO, "it sent an invalid redirect");
	return 0;
}

/* One request, on its way through redirects and challenges. */
struct request_state {
	const struct session_ask *ask;
	struct url url;
	int challenges, guest_challenges, waits;
};

/* A blob may come from a store without TLS: its digest protects it, and no
 * login goes there. */
static int
redirect(struct registry *r, const struct fetch *f, struct request_state *s,
	 struct err *e)
{
	bool is_blob = s->ask->method == NULL && s->ask->url == NULL &&
		       !r->is_node && str_starts(s->ask->path, "blobs/");
	struct url to;
	int code = session_location(r, f, &s->url, &to, e);

	if (code < 0)
		return code;
	if (!to.tls && !is_blob &&
	    (s->url.tls || !session_may_be_plain(r, &to)))
		return err_set(e, -EPROTO, "it redirects to plain HTTP on %s",
			       to.host);
	s->url = to;
	return 1;
}

/* ---- requests -------------------------------------------------------- */

/* Some registries challenge only at /v2/, which Docker always asks first, and
 * tell strangers elsewhere that nothing exists. Returns as auth_answer(). */
static int
ask_root(struct registry *r, struct err *e)
{
	struct url url = r->origin;
	struct fetch *f;
	int code;

	r->asked_root = true;
	url.target = "/v2/";
	if (fetch_open(&r->dial, &(struct fetch_ask){ .url = &url }, &f, e) < 0)
		return 0;
	code = fetch_head(f)->status == 401
		       ? auth_answer(r, &url, fetch_head(f)->challenge, e)
		       : 0;
	fetch_close(f);
	return code;
}

/* Returns 1 if an unexpected answer could be handled and the request should be
 * sent again. Otherwise returns 0. */
static int
react(struct registry *r, const struct fetch *f, struct request_state *s,
      struct err *e)
{
	const struct http_head *h = fetch_head(f);
	bool own = url_same_origin(&s->url, &r->origin);
	int *challenges = own ? &s->challenges : &s->guest_challenges;

	if (session_is_redirect(f))
		return redirect(r, f, s, e);
	if (r->is_node)
		return 0;
	if (h->status == 401 && *h->challenge != '\0')
		return ++*challenges <= CHALLENGES_MAX
			       ? auth_answer(r, &s->url, h->challenge, e)
			       : 0;
	if ((h->status == 401 || h->status == 403 || h->status == 404) && own &&
	    r->authorization == NULL && !r->asked_root && r->logins.count > 0)
		return ask_root(r, e);
	return session_wait(r, f, &s->waits);
}

static bool
is_wanted(const struct session_ask *ask, int status)
{
	return status == 200 || status == 206 ||
	       (ask->method != NULL && status >= 200 && status < 300);
}

/* Sends one request. Returns 1 if the answer says to send another. */
static int
turn(struct registry *r, struct request_state *s, struct fetch **ret,
     struct err *e)
{
	const struct session_ask *ask = s->ask;
	struct fetch_ask send = {
		.url = &s->url,
		.accept = ask->accept,
		.authorization = auth_for(r, &s->url),
		.method = ask->method,
		.body = ask->body,
		.from = ask->from,
	};
	bool own = url_same_origin(&s->url, &r->origin);
	struct dial_config dial = r->dial;
	struct fetch *f;
	int code;

	if (!own)
		dial.identity = NULL;
	code = fetch_open(&dial, &send, &f, e);
	if (code < 0)
		return own ? code
			   : err_wrap(e, code == -ENOENT ? -EHOSTUNREACH : code,
				      "it redirects to %s", s->url.host);
	if (is_wanted(ask, fetch_head(f)->status)) {
		*ret = f;
		return 0;
	}
	code = react(r, f, s, e);
	if (code == 0)
		code = refusal_of_request(r, ask, &s->url, f, e);
	fetch_close(f);
	if (code == 1 && ask->body != NULL && ask->body->next != NULL)
		return err_set(e, -EAGAIN, "it wants the data sent again");
	return code;
}

static int
get(struct registry *r, const struct session_ask *ask, struct fetch **ret,
    struct err *e)
{
	struct request_state s = { .ask = ask, .url = r->origin };
	int code = 1;

	if (ask->url != NULL)
		s.url = *ask->url;
	else
		s.url.target = arena_printf(&r->a, "/v2/%s/%s", r->ref.path,
					    ask->path);
	for (int i = 0; code == 1 && i < TURNS_MAX; i++)
		code = turn(r, &s, ret, e);
	if (code == 1)
		return err_set(e, -EPROTO, "it redirects more than %d times",
			       SESSION_REDIRECTS_MAX);
	return code;
}

/* A service's login may have expired while the cluster's is good. A registry
 * may also answer such a login with "not found". Only reading has several. */
static int
get_with_any_login(struct registry *r, const struct session_ask *ask,
		   struct fetch **ret, struct err *e)
{
	size_t count = ask->body == NULL ? r->logins.count : 0;
	int code = get(r, ask, ret, e);

	for (size_t n = 1; n < count && (code == -EACCES || code == -ENOENT);
	     n++) {
		struct err why = { 0 };
		int next;

		auth_use(r, (r->login_at + 1) % count);
		next = get(r, ask, ret, &why);
		/* An error from a login that was accepted is more informative
		 * than the rejection of another login. */
		if (next != -EACCES || code != -ENOENT) {
			code = next;
			*e = why;
		}
	}
	return code;
}

/* Asks the mirrors, and forgets those that fail. Returns 1 if none is left. */
static int
ask_mirrors(struct registry *r, const struct session_ask *ask,
	    struct fetch **ret, struct err *e)
{
	struct registry *m;

	while ((m = mirrors_first(r)) != NULL) {
		int code = m->origin.port == 0 ? session_start(m, e) : 0;

		if (code == 0)
			code = get_with_any_login(m, ask, ret, e);
		if (code == 0 || code == -ECANCELED)
			return code;
		(void)mirrors_drop(r); /* there is one */
	}
	return 1;
}

int
session_get(struct registry *r, const struct session_ask *ask,
	    struct fetch **ret, struct err *e)
{
	bool reads = ask->method == NULL && ask->url == NULL;
	int code;

	if (!r->is_node && str_eq(r->host, FILES_DOMAIN))
		return err_set(e, -ENOENT, "no other host provided them");
	code = reads ? ask_mirrors(r, ask, ret, e) : 1;
	return code == 1 ? get_with_any_login(r, ask, ret, e) : code;
}
