/* webhook.c - see webhook.h. */
#include "net/fetch/webhook.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "net/fetch/fetch.h"

#define BODY_MAX 8192
#define REASON_MAX 200
#define SECRET_MIN 4 /* shorter parts of a URL occur by chance */
#define SEPARATORS "/?&=:@#"

/* Google and Microsoft put the reason into "error", Discord does not. */
struct reason {
	const char *message;
};
struct reasons {
	struct reason error;
	const char *message;
};

/* clang-format off */
#define THIS struct reason
LOCAL_TYPE(reason, "error",
	STRING(message, "message", 1, 0));
#undef THIS

#define THIS struct reasons
LOCAL_TYPE(reasons, "refusal",
	STRUCT(error, "error", 1, 0, reason),
	STRING(message, "message", 2, 0));
#undef THIS
/* clang-format on */

/* These words are in the URL of each user of a service, and in its reasons. */
static bool
is_public(const char *part, size_t len, const char *host)
{
	const char *const words[] = { host,	   "api-version", "hooks",
				      "invoke",	   "manual",	  "messages",
				      "paths",	   "services",	  "spaces",
				      "token",	   "triggers",	  "webhooks",
				      "workflows", "true",	  "wait" };

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (len == strlen(words[i]) && memcmp(part, words[i], len) == 0)
			return true;
	return false;
}

/* Servers quote the path that they do not know. */
static bool
quotes_url(const char *text, const char *url, const char *host)
{
	const char *at = strchr(url, '/');

	for (size_t len; *at != '\0'; at += len) {
		at += strspn(at, SEPARATORS);
		len = strcspn(at, SEPARATORS);
		if (len >= SECRET_MIN && !is_public(at, len, host) &&
		    memmem(text, strlen(text), at, SECRET_MIN) != NULL)
			return true;
	}
	return false;
}

/* Makes one blank of each run of blanks and other bytes than visible ASCII. */
static char *
one_line(const char *text, struct arena *a)
{
	char *line = arena_alloc(a, strlen(text) + 1);
	size_t len = 0;

	for (; *text != '\0'; text++)
		if (*text > ' ' && *text < 0x7f)
			line[len++] = *text;
		else if (len > 0 && line[len - 1] != ' ')
			line[len++] = ' ';
	if (len > 0 && line[len - 1] == ' ')
		line[len - 1] = '\0';
	return line;
}

const char *
webhook_reason(struct bytes body, const char *url, const char *host,
	       struct arena *a)
{
	const char *text = arena_strndup(a, (const char *)body.p, body.len);
	struct reasons got = { 0 };
	struct err ignored;

	if (model_json_read(&reasons_type, text, strlen(text), a, &got,
			    &ignored) == 0)
		text = str_or(got.error.message, str_or(got.message, text));
	text = one_line(text, a);
	if (text[0] == '\0' || text[0] == '<' || quotes_url(text, url, host))
		return NULL;
	return arena_printf(a, "%.*s%s", REASON_MAX, text,
			    strlen(text) > REASON_MAX ? "..." : "");
}

static void
read_refusal(struct fetch *f, const char *url, const char *host,
	     struct err *ret)
{
	owned(buf_fini) struct buf body = { .secret = true };
	owned(arena_wipe) struct arena a = { 0 };
	int status = fetch_head(f)->status;
	const char *reason = NULL;

	if (status / 100 == 3) {
		(void)err_set(ret, -EPROTO,
			      "it redirects with status %d; use the address "
			      "that it redirects to",
			      status);
		return;
	}
	if (fetch_all(f, BODY_MAX, &body, ret) == 0 && body.len > 0)
		reason = webhook_reason(
			(struct bytes){ (uint8_t *)body.p, body.len }, url,
			host, &a);
	(void)err_set(ret, -EPROTO, "it responded with status %d%s%s", status,
		      reason != NULL ? ": " : "", str_or(reason, ""));
}

static int
read_url(const char *url, struct arena *a, struct url *ret,
	 const char **ret_authorization, struct err *e)
{
	if (url_parse(url_without_login(url, a, ret_authorization), NULL, a,
		      ret, e) < 0)
		return err_set(e, -EINVAL, "the host in its URL is invalid");
	return 0;
}

int
webhook_connect(const struct dial_config *dial, const char *url, struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	struct fetch_conn *conn = NULL;
	const char *authorization;
	struct url to;
	int r = read_url(url, &a, &to, &authorization, e);

	if (r == 0)
		r = fetch_conn_open(dial, &to, &conn, e);
	fetch_conn_close(conn);
	return r;
}

int
webhook_send(const struct dial_config *dial, const char *url,
	     const struct http_body *body, struct webhook_answer *ret,
	     struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	struct url to;
	struct fetch_ask ask = { &to, body != NULL ? "POST" : NULL,
				 .body = body };
	struct fetch *f;
	int r = read_url(url, &a, &to, &ask.authorization, e);

	if (r < 0)
		return r;
	r = fetch_open(dial, &ask, &f, e);
	if (r < 0)
		return r;
	*ret = (struct webhook_answer){ .status = fetch_head(f)->status };
	snprintf(ret->retry_after, sizeof(ret->retry_after), "%s",
		 fetch_head(f)->retry_after);
	if (ret->status / 100 != 2)
		read_refusal(f, url, to.host, &ret->refusal);
	fetch_close(f);
	return 0;
}
