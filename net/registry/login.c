/*
 * login.c - checks credentials: asks the registry for its version page, which
 * it shows to its users only; see registry.h.
 */
#include <errno.h>

#include "core/base/json.h"
#include "core/base/str.h"
#include "net/registry/registry_impl.h"

/* Any registry answers there, to strangers with a challenge. */
static int
probe(struct registry *r, const struct url *url, struct err *e)
{
	struct fetch *f;
	int code =
		fetch_open(&r->dial, &(struct fetch_ask){ .url = url }, &f, e);

	if (code < 0)
		return code;
	if (fetch_head(f)->status == 404 || fetch_head(f)->status == 400)
		code = err_set(e, -EPROTO,
			       "it is not a registry: /v2/ returned status %d",
			       fetch_head(f)->status);
	fetch_close(f);
	return code;
}

static int
log_in(struct registry *r, struct err *e)
{
	struct session_ask ask = { .what = "page /v2/" };
	struct fetch *f;
	struct url url;
	int code = session_start(r, e);

	if (code < 0)
		return code;
	url = r->origin;
	url.target = "/v2/";
	if (r->probes)
		return probe(r, &url, e);
	ask.url = &url;
	code = session_get(r, &ask, &f, e);
	if (code == 0)
		fetch_close(f);
	return code;
}

int
registry_login(struct registry *r, struct buf *ret, struct err *e)
{
	struct json w = { .out = ret };
	int code = log_in(r, e);

	if (code < 0)
		return err_wrap(e, code, "cannot %s %s",
				r->probes ? "reach" : "log in to", r->host);
	json_open(&w, '{');
	json_put_str(&w, "Status", "Login Succeeded");
	json_put_str(&w, "IdentityToken", str_or(r->granted, ""));
	json_close(&w, '}');
	buf_putc(ret, '\n');
	return 0;
}
