/* refusal.c - a registry's errors as sentences: with its own reason, with the
 * logins that it got, and with what to do. */
#include <errno.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "exec/os/clock.h"
#include "net/registry/answers.h"
#include "net/registry/registry_impl.h"

#define ANSWER_MAX 65536

/* Returns ' (it says "REASON")', or "". */
static const char *
reason(struct registry *r, struct fetch *f)
{
	owned(buf_fini) struct buf text = { 0 };
	const char *why = NULL;
	struct err ignored;

	if (fetch_all(f, ANSWER_MAX, &text, &ignored) == 0)
		why = answer_message(buf_cstr(&text), text.len, &r->a);
	if (why == NULL || str_eq(why, "manifest unknown"))
		return "";
	return arena_printf(&r->a, " (it says \"%s\")", why);
}

static const char *
login_name(struct registry *r, const struct registry_auth *login)
{
	const char *whose = login->of_cluster ? "the cluster's login"
			    : r->for_task     ? "the service's login"
					      : "your login";

	return str_empty(login->username)
		       ? whose
		       : arena_printf(&r->a, "%s as %.30s", whose,
				      login->username);
}

/* A request fails only after all logins were tried. */
static const char *
advice(struct registry *r)
{
	const struct registry_auth *v = r->logins.v;
	size_t count = r->logins.count;
	bool of_cluster = r->for_task || (count == 1 && v[0].of_cluster);
	const char *command =
		arena_printf(&r->a, "\"swarm %s %s\"",
			     of_cluster ? "registry add" : "login", r->host);

	if (count == 0 && r->other_server != NULL)
		return arena_printf(&r->a,
				    "no login was sent, because the given one "
				    "is for %.60s: use %s",
				    r->other_server, command);
	if (count == 0)
		return arena_printf(
			&r->a, "no login was sent: check the name, or use %s%s",
			command, r->for_task ? " or --with-registry-auth" : "");
	return arena_printf(
		&r->a,
		"%s%s%s sent: check the name and the permissions, or renew the "
		"login with %s",
		login_name(r, &v[0]), count > 1 ? " and " : " was",
		count > 1 ? arena_printf(&r->a, "%s were", login_name(r, &v[1]))
			  : "",
		command);
}

static int
denied(struct registry *r, struct fetch *f, struct err *e)
{
	const char *why = reason(r, f);

	if (!r->is_login)
		return err_set(e, -EACCES, "access denied%s; %s", why,
			       advice(r));
	return err_set(e, -EACCES, "%s%s",
		       fetch_head(f)->status == 401
			       ? "the user name or password is wrong"
			       : "the login is refused",
		       why);
}

/* The limit of some registries counts hours. */
static int
limited(struct registry *r, struct fetch *f, struct err *e)
{
	const char *when = "later";
	char text[TIME_TEXT_MAX];
	int64_t ns;

	if (answer_wait(fetch_head(f)->retry_after, clock_wall_ns(), &ns)) {
		duration_format((ns + NS_PER_S - 1) / NS_PER_S * NS_PER_S,
				text);
		when = arena_printf(&r->a, "in %s", text);
	}
	return err_set(
		e, -EDQUOT, "its rate limit is reached%s: try again %s%s",
		reason(r, f), when, r->logins.count == 0 ? ", or log in" : "");
}

static int
other(struct registry *r, struct fetch *f, struct err *e)
{
	int status = fetch_head(f)->status;

	return err_set(e, status >= 500 ? -EAGAIN : -EPROTO,
		       "it responded with status %d%s%s", status, reason(r, f),
		       status == 413 ? ": the upload is too large; raise the "
				       "limit of the proxy in front of the "
				       "registry, such as client_max_body_size "
				       "of nginx"
				     : "");
}

/* url is what was asked: the registry may have redirected the request. */
int
refusal_of_request(struct registry *r, const struct session_ask *ask,
		   const struct url *url, struct fetch *f, struct err *e)
{
	int status = fetch_head(f)->status;

	if (status == 404)
		return err_set(e, -ENOENT, "it has no such %s%s", ask->what,
			       reason(r, f));
	if (status == 429)
		return limited(r, f, e);
	if (!url_same_origin(url, &r->origin))
		return err_set(
			e, status >= 500 ? -EAGAIN : -EACCES,
			"it redirects to %s, which responded with status %d%s",
			url->host, status, reason(r, f));
	return status == 401 || status == 403 ? denied(r, f, e)
					      : other(r, f, e);
}

int
refusal_of_token(struct registry *r, const struct url *url, struct fetch *f,
		 struct err *e)
{
	int status = fetch_head(f)->status;

	if (status == 401 || status == 403)
		return denied(r, f, e);
	return err_wrap(e, status == 429 ? limited(r, f, e) : other(r, f, e),
			"the token server %s", url->host);
}
