/*
 * session.c - requests to a registry: logging in by token or password,
 * redirects to storage hosts, and errors as sentences. Credentials and the
 * client certificate are for the registry and the token server that it names,
 * and for no other host.
 */
#include <errno.h>
#include <string.h>

#include "core/base/base64.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "net/registry/answers.h"
#include "net/fetch/insecure.h"
#include "net/registry/registry_impl.h"
#include "exec/os/clock.h"

#define REDIRECTS_MAX 5
#define LOGINS_MAX 2 /* a token may expire while the image is pulled */
#define WAITS_MAX 3
#define WAIT_MAX_MS 30000 /* longer ones are for the user to decide */
#define TURNS_MAX (REDIRECTS_MAX + LOGINS_MAX + WAITS_MAX)
#define ANSWER_MAX 65536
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

/* ---- limits ----------------------------------------------------------- */

/* The limit of some registries counts hours: trying again at once makes it
 * worse. */
static int
say_limit(const struct http_head *h, struct err *e)
{
	char text[TIME_TEXT_MAX];
	int64_t ns;

	if (!answer_wait(h->retry_after, clock_wall_ns(), &ns))
		return err_set(e, -EDQUOT,
			       "its rate limit is reached: try again later, or "
			       "log in");
	duration_format((ns + NS_PER_S - 1) / NS_PER_S * NS_PER_S, text);
	return err_set(e, -EDQUOT,
		       "its rate limit is reached: try again in %s, or log in",
		       text);
}

/* Returns whether the registry says that it will answer soon, after waiting for
 * that. Others may answer at once instead of a mirror or node. */
static bool
wait_for_it(struct registry *r, const struct http_head *h, int *waits)
{
	struct err ignored;
	int64_t ns;

	return (h->status == 429 || h->status == 503) && !r->is_mirror &&
	       !r->is_node && *waits < WAITS_MAX &&
	       answer_wait(h->retry_after, clock_wall_ns(), &ns) &&
	       ns <= WAIT_MAX_MS * NS_PER_MS && ++*waits > 0 &&
	       fetch_conn_pause(&r->dial, (int)(ns / NS_PER_MS) + 1,
				&ignored) == 0;
}

/* ---- where the API is ------------------------------------------------ */

/* Returns 1 if a registry answers there, 0 if something else does, or the error
 * of the connection. */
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
	return status == 200 || status == 401;
}

/* One lost connection must not decide what a registry speaks. Where nothing
 * listens, there is none to lose. */
static bool
speaks_plain(struct registry *r, const struct url *origin)
{
	struct err ignored;
	int code = find_registry(r, origin);

	for (int i = 1;
	     i < SESSION_TRIES && code != -ECONNREFUSED &&
	     session_may_retry(code) && session_pause(r, i, &ignored) == 0;
	     i++)
		code = find_registry(r, origin);
	return code == 1;
}

/*
 * A registry on this host, or one that the user listed, may speak plain HTTP.
 * So it is asked first what it speaks, without credentials. If neither works,
 * the first request over HTTPS says why.
 */
int
session_start(struct registry *r, struct err *e)
{
	const char *host = str_eq(r->host, HUB) ? HUB_HOST : r->host;
	struct url plain;
	int code;

	code = url_parse(arena_printf(&r->a, "https://%s/", host), NULL, &r->a,
			 &r->origin, e);
	if (code < 0 || !insecure_has(&r->dial, &r->origin) ||
	    find_registry(r, &r->origin) == 1)
		return code;
	code = url_parse(arena_printf(&r->a, "http://%s/", host), NULL, &r->a,
			 &plain, e);
	if (code == 0 && speaks_plain(r, &plain))
		r->origin = plain;
	return code;
}

/* Returns whether plain HTTP to that host is allowed. */
static bool
may_be_plain(struct registry *r, const struct url *u)
{
	return insecure_has(&r->dial, u) ||
	       (!r->origin.tls && str_cmp_nocase(u->host, r->origin.host) == 0);
}

/* ---- logging in ------------------------------------------------------ */

static const char *
basic(struct registry *r)
{
	owned(buf_fini) struct buf text = { 0 };
	const char *value;

	if (r->password == NULL)
		return NULL;
	buf_puts(&text, "Basic ");
	base64_put(&text, r->password, strlen(r->password));
	value = arena_strdup(&r->a, buf_cstr(&text));
	mem_wipe(text.p, text.len);
	return value;
}

static void
put_parameter(struct buf *out, const char *name, const char *value)
{
	if (str_empty(value))
		return;
	buf_putc(out, strchr(buf_cstr(out), '?') == NULL ? '?' : '&');
	buf_printf(out, "%s=", name);
	url_put_escaped(value, out);
}

/* Appends the scopes that the token is for. */
static void
put_scope(struct registry *r, const struct challenge *c, struct buf *out)
{
	const char *scope = str_or(c->scope, "");

	if (*scope == '\0' && !r->is_login)
		scope = arena_printf(&r->a, "repository:%s:pull", r->ref.path);
	put_parameter(out, "service", c->service);
	/* Several are separated by spaces, and sent one by one. */
	for (const char *at = scope; *at != '\0'; at += strspn(at, " ")) {
		size_t len = strcspn(at, " ");

		put_parameter(out, "scope", arena_strndup(&r->a, at, len));
		at += len;
	}
	if (r->is_login) {
		put_parameter(out, "client_id", "swarm");
		put_parameter(out, "offline_token", "true");
	}
}

static int
token_url(struct registry *r, const char *text, struct url *ret, struct err *e)
{
	int code = url_parse(text, NULL, &r->a, ret, e);

	if (code == 0 && !ret->tls && (r->origin.tls || !may_be_plain(r, ret)))
		code = err_set(e, -EACCES,
			       "its token server %s does not use HTTPS",
			       ret->host);
	return code;
}

static int
read_token(struct registry *r, struct fetch *f, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	int status = fetch_head(f)->status;
	const char *token;
	int code;

	if (status == 401 || status == 403)
		return err_set(e, -EACCES,
			       "the user name or password is "
			       "wrong");
	if (status == 429)
		return say_limit(fetch_head(f), e);
	if (status >= 500)
		return err_set(e, -EAGAIN, "it answers with status %d", status);
	if (status != 200)
		return err_set(e, -EPROTO, "it answers with status %d", status);
	code = fetch_all(f, ANSWER_MAX, &text, e);
	if (code < 0)
		return code;
	token = answer_token(buf_cstr(&text), text.len, &r->a);
	r->granted = answer_identity(buf_cstr(&text), text.len, &r->a);
	if (text.len > 0)
		mem_wipe(text.p, text.len);
	if (token == NULL)
		return err_set(e, -EPROTO, "its answer has no token");
	r->authorization = arena_printf(&r->a, "Bearer %s", token);
	return 0;
}

static int
ask_for_token(struct registry *r, const struct fetch_ask *ask, struct err *e)
{
	struct fetch *f;
	int code = fetch_open(&r->dial, ask, &f, e);

	if (code == 0) {
		code = read_token(r, f, e);
		fetch_close(f);
	}
	return code < 0 ? err_wrap(e, code, "the token server %s",
				   ask->url->host)
			: 0;
}

/* With a password, by the token specification of Docker's registry. */
static int
get_token(struct registry *r, const struct challenge *c, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	struct url url;
	struct fetch_ask ask = { .url = &url, .authorization = basic(r) };
	int code;

	buf_puts(&text, c->realm);
	put_scope(r, c, &text);
	code = token_url(r, buf_cstr(&text), &url, e);
	return code < 0 ? code : ask_for_token(r, &ask, e);
}

/* With an identity token, by OAuth 2. */
static int
refresh_token(struct registry *r, const struct challenge *c, struct err *e)
{
	owned(buf_fini) struct buf form = { 0 };
	struct http_body body = {
		.type = "application/x-www-form-urlencoded",
	};
	struct url url;
	struct fetch_ask ask = { .url = &url, .method = "POST", .body = &body };
	int code = token_url(r, c->realm, &url, e);

	put_parameter(&form, "grant_type", "refresh_token");
	if (!r->is_login)
		put_parameter(&form, "client_id", "swarm");
	put_scope(r, c, &form);
	put_parameter(&form, "refresh_token", r->identity_token);
	body.p = form.p + 1; /* without the question mark */
	body.len = form.len - 1;
	if (code == 0)
		code = ask_for_token(r, &ask, e);
	mem_wipe(form.p, form.len);
	return code;
}

static int
denied(struct registry *r, struct err *e)
{
	if (r->is_login)
		return err_set(e, -EACCES,
			       "the user name or password is wrong");
	return err_set(e, -EACCES,
		       "access denied: the repository does not exist, or it "
		       "needs a login: \"swarm %s %s\"%s",
		       r->for_task ? "registry add" : "login", r->host,
		       r->for_task ? ", or create the service with "
				     "--with-registry-auth"
				   : "");
}

static int
log_in(struct registry *r, const char *header, struct err *e)
{
	struct challenge c;

	challenge_read(header, &r->a, &c);
	switch (c.scheme) {
	case CHALLENGE_BEARER:
		return r->identity_token != NULL ? refresh_token(r, &c, e)
						 : get_token(r, &c, e);
	case CHALLENGE_BASIC:
		/* Sent once. If it is refused, it is wrong. */
		if (r->authorization != NULL || r->password == NULL)
			return denied(r, e);
		r->authorization = basic(r);
		return 0;
	case CHALLENGE_NONE:
		break;
	}
	return denied(r, e);
}

/* ---- answers --------------------------------------------------------- */

static int
redirect(struct registry *r, const char *location, struct url *url,
	 struct err *e)
{
	struct url to;
	int code = url_parse(location, url, &r->a, &to, e);

	if (code < 0)
		return err_wrap(e, -EPROTO, "it redirects badly");
	if (!to.tls && (url->tls || !may_be_plain(r, &to)))
		return err_set(e, -EPROTO, "it redirects to plain HTTP on %s",
			       to.host);
	*url = to;
	return 0;
}

/* url is what was asked: the registry may have redirected the request. */
static int
say_status(struct registry *r, const struct session_ask *ask,
	   const struct url *url, struct fetch *f, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	const struct http_head *h = fetch_head(f);
	const char *why = NULL;
	struct err ignored;

	if (h->status == 404)
		return err_set(e, -ENOENT, "it has no such %s", ask->what);
	if (!url_same_origin(url, &r->origin) && h->status != 429)
		return err_set(e, h->status >= 500 ? -EAGAIN : -EACCES,
			       "it redirects to %s, which answers with status "
			       "%d",
			       url->host, h->status);
	if (h->status == 401 || h->status == 403)
		return denied(r, e);
	if (h->status == 429)
		return say_limit(h, e);
	if (fetch_all(f, ANSWER_MAX, &text, &ignored) == 0)
		why = answer_message(buf_cstr(&text), text.len, &r->a);
	return err_set(e, h->status >= 500 ? -EAGAIN : -EPROTO,
		       "it answers with status %d%s%s", h->status,
		       why != NULL ? ": " : "", str_or(why, ""));
}

static bool
is_redirect(int status)
{
	return status == 301 || status == 302 || status == 303 ||
	       status == 307 || status == 308;
}

static bool
is_wanted(const struct session_ask *ask, int status)
{
	return status == 200 || status == 206 ||
	       (ask->method != NULL && status >= 200 && status < 300);
}

struct tries {
	int logins, waits;
};

/* Sends one request. Returns 1 if the answer says to send another, to *url. */
static int
turn(struct registry *r, const struct session_ask *ask, struct url *url,
     struct tries *tries, struct fetch **ret, struct err *e)
{
	bool own = url_same_origin(url, &r->origin);
	struct fetch_ask send = {
		.url = url,
		.accept = ask->accept,
		.authorization = own ? r->authorization : NULL,
		.method = ask->method,
		.body = ask->body,
		.from = ask->from,
	};
	struct dial_config dial = r->dial;
	const struct http_head *h;
	struct fetch *f;
	int code;

	if (!own)
		dial.identity = NULL;
	code = fetch_open(&dial, &send, &f, e);
	if (code < 0)
		return code;
	h = fetch_head(f);
	if (is_wanted(ask, h->status)) {
		*ret = f;
		return 0;
	}
	if (is_redirect(h->status))
		code = redirect(r, h->location, url, e);
	else if (h->status == 401 && own && ++tries->logins <= LOGINS_MAX)
		code = log_in(r, h->challenge, e);
	else if (!wait_for_it(r, h, &tries->waits))
		code = say_status(r, ask, url, f, e);
	fetch_close(f);
	if (code == 0 && ask->body != NULL && ask->body->next != NULL)
		return err_set(e, -EAGAIN, "it wants the data sent again");
	return code < 0 ? code : 1;
}

static int
get(struct registry *r, const struct session_ask *ask, struct fetch **ret,
    struct err *e)
{
	struct url url = r->origin;
	struct tries tries = { 0 };
	int code = 1;

	if (ask->url != NULL)
		url = *ask->url;
	else
		url.target = arena_printf(&r->a, "/v2/%s/%s", r->ref.path,
					  ask->path);
	for (int i = 0; code == 1 && i < TURNS_MAX; i++)
		code = turn(r, ask, &url, &tries, ret, e);
	if (code == 1)
		return err_set(e, -EPROTO, "it redirects more than %d times",
			       REDIRECTS_MAX);
	return code;
}

int
session_get(struct registry *r, const struct session_ask *ask,
	    struct fetch **ret, struct err *e)
{
	bool reads = ask->method == NULL && ask->url == NULL;
	int code;

	if (r->mirror != NULL && reads) {
		code = session_get(r->mirror, ask, ret, e);
		if (code == 0 || code == -ECANCELED)
			return code;
		r->mirror = NULL;
	}
	return get(r, ask, ret, e);
}
