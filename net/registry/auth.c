/*
 * auth.c - answers a registry's challenges, with a password or with a token
 * for it. Credentials and the client certificate are for the registry and the
 * token server that it names, and for no other host.
 */
#include <errno.h>
#include <string.h>

#include "core/base/base64.h"
#include "core/base/str.h"
#include "net/registry/answers.h"
#include "net/registry/registry_impl.h"

#define ANSWER_MAX 65536

/* ---- logins ---------------------------------------------------------- */

void
auth_take(struct registry *r, const struct registry_logins *all)
{
	for (size_t i = 0; i < all->count; i++) {
		const struct registry_auth *login = &all->v[i];

		if (registry_auth_is_for(login, r->host) &&
		    (login->of_cluster || !r->is_mirror))
			r->logins.v[r->logins.count++] = *login;
		else if (!login->of_cluster)
			r->other_server = registry_host(login->server, &r->a);
	}
	auth_use(r, 0);
}

void
auth_use(struct registry *r, size_t login_at)
{
	const char *token = r->logins.v[login_at].registry_token;

	r->login_at = login_at;
	r->asked_root = false;
	r->authorization = !str_empty(token) && strpbrk(token, "\r\n") == NULL
				   ? arena_printf(&r->a, "Bearer %s", token)
				   : NULL;
}

const char *
auth_for(const struct registry *r, const struct url *url)
{
	if (url_same_origin(url, &r->origin))
		return r->authorization;
	return url_same_origin(url, &r->guest_of) ? r->guest_authorization
						  : NULL;
}

/* Returns NULL if the login has no password. */
static const char *
basic(struct registry *r, const struct registry_auth *login)
{
	owned(buf_fini) struct buf pair = { .secret = true };
	owned(buf_fini) struct buf text = { .secret = true };

	if (!str_empty(login->username))
		buf_printf(&pair, "%s:%s", login->username,
			   str_or(login->password, ""));
	else if (str_empty(login->auth) ||
		 !base64_read(login->auth, strlen(login->auth), &pair))
		return NULL;
	buf_puts(&text, "Basic ");
	base64_put(&text, pair.p, pair.len);
	return arena_strdup(&r->a, buf_cstr(&text));
}

/* ---- tokens ---------------------------------------------------------- */

static void
put_parameter(struct buf *out, const char *name, const char *value)
{
	if (str_empty(value))
		return;
	buf_putc(out, strchr(buf_cstr(out), '?') == NULL ? '?' : '&');
	buf_printf(out, "%s=", name);
	url_put_escaped(value, out);
}

/* Appends the scopes that the token is for. A push begins with reading, but
 * needs all rights at once: Quay creates a repository only then. */
static void
put_scope(struct registry *r, const struct challenge *c, struct buf *out)
{
	const char *own =
		arena_printf(&r->a, "repository:%s:", str_or(r->ref.path, ""));

	put_parameter(out, "service", c->service);
	if (r->pushes || (str_empty(c->scope) && !r->is_login))
		put_parameter(out, "scope",
			      arena_printf(&r->a, "%s%s", own,
					   r->pushes ? "pull,push" : "pull"));
	/* Several are separated by spaces, and sent one by one. */
	for (const char *at = str_or(c->scope, ""); *at != '\0';
	     at += strspn(at, " ")) {
		size_t len = strcspn(at, " ");

		if (!r->pushes || !str_starts(at, own))
			put_parameter(out, "scope",
				      arena_strndup(&r->a, at, len));
		at += len;
	}
	if (r->is_login) {
		put_parameter(out, "client_id", "swarm");
		put_parameter(out, "offline_token", "true");
	}
}

/* A request for a token, which the token server may redirect. */
struct token_ask {
	struct url url;
	struct fetch_ask send;
	struct dial_config dial;
	int waits;
	const char *authorization; /* the result */
};

static int
read_token(struct registry *r, struct fetch *f, struct token_ask *t,
	   struct err *e)
{
	owned(buf_fini) struct buf text = { .secret = true };
	int code = fetch_all(f, ANSWER_MAX, &text, e);
	const char *token;

	if (code < 0)
		return code;
	token = answer_token(buf_cstr(&text), text.len, &r->a);
	if (token == NULL)
		return err_set(e, -EPROTO, "its response has no token");
	r->granted = answer_identity(buf_cstr(&text), text.len, &r->a);
	t->authorization = arena_printf(&r->a, "Bearer %s", token);
	return 0;
}

/* Credentials stay with their server, which may move from HTTP to HTTPS. */
static int
follow(struct registry *r, const struct fetch *f, struct token_ask *t,
       struct err *e)
{
	struct url to;
	int code = session_location(r, f, &t->url, &to, e);

	if (code < 0)
		return code;
	if (!to.tls && (t->url.tls || !session_may_be_plain(r, &to)))
		return err_set(e, -EPROTO, "it redirects to plain HTTP on %s",
			       to.host);
	if (!url_same_origin(&to, &t->url) &&
	    (t->url.tls || !to.tls || !str_eq(to.host, t->url.host))) {
		if (t->send.body != NULL || r->is_login)
			return err_set(e, -EPROTO,
				       "it redirects to %s port %u, but this "
				       "registry's credentials are not sent to "
				       "other hosts",
				       to.host, to.port);
		t->send.authorization = NULL;
		t->dial.identity = NULL;
	}
	t->url = to;
	return 1;
}

/* Sends one request. Returns 1 if the answer says to send another. */
static int
token_turn(struct registry *r, struct token_ask *t, struct err *e)
{
	struct fetch *f = NULL;
	int code = fetch_open(&t->dial, &t->send, &f, e);
	bool refused = false;

	if (code == 0 && fetch_head(f)->status == 200)
		code = read_token(r, f, t, e);
	else if (code == 0 && session_is_redirect(f))
		code = follow(r, f, t, e);
	else if (code == 0 && session_wait(r, f, &t->waits))
		code = 1;
	else
		refused = code == 0;
	if (refused)
		code = refusal_of_token(r, &t->url, f, e);
	else if (code < 0)
		code = err_wrap(e, code, "the token server %s", t->url.host);
	fetch_close(f);
	return code;
}

static int
ask_for_token(struct registry *r, const char *address, struct token_ask *t,
	      struct err *e)
{
	int code = url_parse(address, NULL, &r->a, &t->url, e);

	if (code < 0)
		return err_wrap(e, -EPROTO, "its token server");
	if (!t->url.tls && (r->origin.tls || !session_may_be_plain(r, &t->url)))
		return err_set(e, -EACCES,
			       "its token server %s does not use HTTPS",
			       t->url.host);
	t->send.url = &t->url;
	for (int i = 0; i < SESSION_REDIRECTS_MAX + SESSION_WAITS_MAX; i++) {
		code = token_turn(r, t, e);
		if (code != 1)
			return code;
	}
	return err_set(e, -EPROTO,
		       "the token server %s redirects more than %d times",
		       t->url.host, SESSION_REDIRECTS_MAX);
}

/* With a password or none, by the token specification of Docker's registry. */
static int
get_token(struct registry *r, const struct challenge *c, struct token_ask *t,
	  struct err *e)
{
	owned(buf_fini) struct buf address = { 0 };

	buf_puts(&address, c->realm);
	put_scope(r, c, &address);
	return ask_for_token(r, buf_cstr(&address), t, e);
}

/* With an identity token, by OAuth 2. */
static int
refresh_token(struct registry *r, const struct challenge *c,
	      struct token_ask *t, struct err *e)
{
	owned(buf_fini) struct buf form = { .secret = true };
	struct http_body body = { .type = "application/x-www-form-urlencoded" };
	int code;

	put_parameter(&form, "grant_type", "refresh_token");
	if (!r->is_login)
		put_parameter(&form, "client_id", "swarm");
	put_scope(r, c, &form);
	put_parameter(&form, "refresh_token",
		      r->logins.v[r->login_at].identity_token);
	body.p = form.p + 1; /* without the question mark */
	body.len = form.len - 1;
	t->send = (struct fetch_ask){ .method = "POST", .body = &body };
	code = ask_for_token(r, c->realm, t, e);
	t->send.body = NULL;
	return code;
}

/* ---- challenges ------------------------------------------------------ */

/* The registry has redirected to another one, which gets no login. */
static int
answer_as_guest(struct registry *r, const struct url *url,
		const struct challenge *c, struct err *e)
{
	struct token_ask t = { .dial = r->dial };
	int code;

	if (c->scheme != CHALLENGE_BEARER)
		return 0;
	t.dial.identity = NULL;
	code = get_token(r, c, &t, e);
	if (code == -EACCES)
		return err_set(e, code,
			       "it redirects to %s, which requires a login: "
			       "use that registry in the image name",
			       url->host);
	if (code < 0)
		return err_wrap(e, code, "it redirects to %s", url->host);
	r->guest_of = *url;
	r->guest_authorization = t.authorization;
	return 1;
}

int
auth_answer(struct registry *r, const struct url *url, const char *challenge,
	    struct err *e)
{
	const struct registry_auth *login = &r->logins.v[r->login_at];
	struct token_ask t = { .dial = r->dial };
	struct challenge c;
	int code;

	challenge_read(challenge, &r->a, &c);
	if (!url_same_origin(url, &r->origin))
		return answer_as_guest(r, url, &c, e);
	t.send.authorization = basic(r, login);
	if (c.scheme != CHALLENGE_BEARER) {
		/* Sent once. If it is refused, it is wrong. */
		if (c.scheme != CHALLENGE_BASIC ||
		    t.send.authorization == NULL ||
		    str_eq(t.send.authorization, r->authorization))
			return 0;
		r->authorization = t.send.authorization;
		return 1;
	}
	code = str_empty(login->identity_token) ? get_token(r, &c, &t, e)
						: refresh_token(r, &c, &t, e);
	if (code < 0)
		return code;
	r->authorization = t.authorization;
	return 1;
}
