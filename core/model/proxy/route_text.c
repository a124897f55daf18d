/* route_text.c - the grammar of all that users write in a route; see route.h.
 */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/text.h"
#include "core/codec/strings.h"
#include "core/model/port.h"
#include "core/model/proxy/route.h"
#include "core/model/text.h"

#define LOWER "abcdefghijklmnopqrstuvwxyz0123456789"
#define ALNUM LOWER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define TEXT_MAX 253
#define LABEL_MAX 63
#define HEADERS_MAX 32
#define HEADERS_BYTES_MAX 3000
#define DENY_MAX 1024
#define RATE_MAX 1000000
#define TIMEOUT_MAX_NS (24 * 3600 * NS_PER_S)

static bool
is_of(const char *s, const char *characters)
{
	return !str_empty(s) && strlen(s) <= TEXT_MAX &&
	       s[strspn(s, characters)] == '\0';
}

static int
refuse(struct err *e, const char *why)
{
	return err_set(e, -EINVAL, "%s", why);
}

/* ---- hosts and paths ----------------------------------------------------- */

static char *
without_last(const char *text, char last, struct arena *a)
{
	char *s = arena_strdup(a, str_or(text, ""));

	if (*s != '\0' && s[strlen(s) - 1] == last)
		s[strlen(s) - 1] = '\0';
	return s;
}

static const char *
normal_host(const char *text, struct arena *a)
{
	char *s = without_last(text, '.', a);

	for (char *p = s; *p != '\0'; p++)
		if (*p >= 'A' && *p <= 'Z')
			*p += 'a' - 'A';
	return s;
}

void
route_normalize(struct route_spec *r, struct arena *a)
{
	const char *to = str_or(r->redirect, "");
	size_t host;

	to += str_starts(to, "https://") ? strlen("https://") : 0;
	host = strcspn(to, "/");
	if (to[host] != '\0')
		r->redirect_path = to + host;
	r->allow = strings_copy(&r->allow, a);
	while (strings_remove(&r->allow, "cluster"))
		r->allows_cluster = true;
	r->host = normal_host(r->host, a);
	r->redirect = normal_host(arena_strndup(a, to, host), a);
	r->path = without_last(r->path, '/', a);
}

int
route_read(const char *text, struct arena *a, struct route_spec *r,
	   struct err *e)
{
	size_t host = strcspn(text, "/:"), name = strcspn(text, ":");

	if (text[name] != '\0' && !text_to_port(text + name + 1, &r->port))
		return refuse(
			e,
			"want HOST[/PATH]:PORT, such as shop.example.com:8000");
	r->host = arena_strndup(a, text, host);
	r->path = arena_strndup(a, text + host, name - host);
	route_normalize(r, a);
	return 0;
}

static bool
is_host(const char *s)
{
	if (!is_of(s, LOWER "-."))
		return false;
	for (;; s++) {
		size_t len = strcspn(s, ".");

		if (len == 0 || len > LABEL_MAX || *s == '-' ||
		    s[len - 1] == '-')
			return false;
		s += len;
		if (*s == '\0')
			return true;
	}
}

static bool
is_path(const char *s, struct arena *a)
{
	return is_of(s, ALNUM "/-._~") && !str_ends(s, "/") &&
	       str_eq(path_clean(s, a), s);
}

static int
check_name(const struct route_spec *r, struct arena *a, struct err *e)
{
	const char *host = str_or(r->host, "");
	struct ip ip;

	if (!is_host(str_starts(host, "*.") ? host + 2 : host))
		return refuse(e, "invalid host: want a DNS name in lower-case "
				 "ASCII, or *.NAME");
	if (ip_parse(host, &ip) && r->tls != ROUTE_TLS_OFF)
		return refuse(
			e, "TLS clients do not send an IP address as the "
			   "server name: use a host name, or set tls to off");
	if (!str_empty(r->path) && !is_path(r->path, a))
		return refuse(e, "invalid path: want /NAME[/NAME...] of "
				 "letters, digits and -._~");
	return 0;
}

/* ---- guards -------------------------------------------------------------- */

int
route_forward_read(const char *url, struct arena *a, struct route_forward *ret,
		   struct err *e)
{
	const char *rest =
		str_starts(url, "http://") ? url + strlen("http://") : "";
	size_t len = strcspn(rest, "/");
	char *service = arena_strndup(a, rest, len);
	char *colon = strchr(service, ':');

	*ret = (struct route_forward){ service, str_or(rest + len, "/"), 80 };
	if (colon != NULL)
		*colon = '\0';
	if (!is_of(service, ALNUM "-_") ||
	    !is_of(ret->path, ALNUM "/-._~?=&:%+") ||
	    (colon != NULL && !text_to_port(colon + 1, &ret->port)))
		return refuse(e, "invalid address for forward auth: want "
				 "http://SERVICE:PORT/PATH, with a service of "
				 "this cluster");
	return 0;
}

/* These frame a message, so tasks and clients must agree with the proxy. */
static int
check_header_name(const char *name, struct err *e)
{
	static const char *const framing[] = { "connection", "content-length",
					       "te", "transfer-encoding",
					       "upgrade" };

	if (!is_of(name, ALNUM "-_") || *name == '-')
		return refuse(
			e,
			"invalid header name: want letters, digits and dashes");
	for (size_t i = 0; i < ARRAY_LEN(framing); i++)
		if (str_cmp_nocase(name, framing[i]) == 0)
			return err_set(e, -EINVAL,
				       "the header %s cannot be changed", name);
	return 0;
}

static int
check_headers(const struct kvs *all, struct err *e)
{
	size_t bytes = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		const char *value = str_or(all->v[i].value, "");

		if (check_header_name(all->v[i].key, e) < 0)
			return -EINVAL;
		bytes += strlen(all->v[i].key) + strlen(value);
		for (; *value != '\0'; value++)
			if ((unsigned char)*value < ' ' || *value == 0x7f)
				return err_set(
					e, -EINVAL,
					"the header %s has a control character",
					all->v[i].key);
	}
	if (all->count > HEADERS_MAX || bytes > HEADERS_BYTES_MAX)
		return err_set(
			e, -EINVAL,
			"at most %d headers, totalling %d bytes, can be set",
			HEADERS_MAX, HEADERS_BYTES_MAX);
	return 0;
}

int
route_rate_read(const char *text, struct route_rate *ret, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	size_t len = strcspn(text, "/");
	const char *unit = text + len;

	if (!str_to_u64(arena_strndup(&a, text, len), &ret->count) ||
	    ret->count == 0 || ret->count > RATE_MAX ||
	    !(str_eq(unit, "/s") || str_eq(unit, "/m") || str_eq(unit, "/h")))
		return err_set(e, -EINVAL,
			       "invalid rate limit: want N/s, N/m or N/h, with "
			       "N from 1 to %d",
			       RATE_MAX);
	ret->unit = unit[1];
	return 0;
}

static int
check_clients(const struct route_spec *r, struct err *e)
{
	struct route_rate rate;
	struct ip_net ignored;

	if (r->deny.count > DENY_MAX)
		return err_set(e, -EINVAL,
			       "a route can deny at most %d subnets", DENY_MAX);
	for (uint32_t i = 0; i < r->deny.count; i++)
		if (!port_subnet(str_or(r->deny.v[i], ""), &ignored))
			return err_set(
				e, -EINVAL,
				"cannot deny \"%.60s\": want an address, "
				"or a subnet such as 192.0.2.0/24",
				str_or(r->deny.v[i], ""));
	if (r->keeps_password && str_empty(r->users))
		return refuse(e, "keep_password needs users");
	if (!str_empty(r->rate_limit) &&
	    route_rate_read(r->rate_limit, &rate, e) < 0)
		return -EINVAL;
	return port_check_limits(&(struct port_config){ .allow = r->allow }, e);
}

static int
check_guards(const struct route_spec *r, struct arena *a, struct err *e)
{
	struct route_forward ignored;

	if (check_clients(r, e) < 0)
		return -EINVAL;
	if (!str_empty(r->forward) &&
	    route_forward_read(r->forward, a, &ignored, e) < 0)
		return -EINVAL;
	if (r->forward_headers.count >
	    (str_empty(r->forward) ? 0 : HEADERS_MAX))
		return err_set(e, -EINVAL,
			       "forward auth headers require a forward auth "
			       "address, and are limited to %d",
			       HEADERS_MAX);
	for (uint32_t i = 0; i < r->forward_headers.count; i++)
		if (check_header_name(r->forward_headers.v[i], e) < 0)
			return -EINVAL;
	if (r->max_body_bytes < 0)
		return refuse(e, "the body size limit is negative");
	if (r->timeout_ns != 0 &&
	    (r->timeout_ns < NS_PER_S || r->timeout_ns > TIMEOUT_MAX_NS))
		return refuse(e, "the timeout must be from 1s to 24h");
	return check_headers(&r->headers, e) < 0
		       ? -EINVAL
		       : check_headers(&r->request_headers, e);
}

/* ---- targets ------------------------------------------------------------- */

static int
check_redirect(const struct route_spec *r, struct arena *a, struct err *e)
{
	const char *path = without_last(r->redirect_path, '/', a);
	const uint64_t status = r->redirect_status;

	if (!route_is_redirect(r))
		return status == 0
			       ? 0
			       : refuse(e, "redirect_status needs a redirect");
	if ((!str_empty(r->redirect) && !is_host(r->redirect)) ||
	    (*path != '\0' && !is_path(path, a)) ||
	    (str_empty(r->redirect_path) && str_eq(r->redirect, r->host)))
		return refuse(e,
			      "invalid redirect: want another HOST, /PATH or "
			      "HOST/PATH, with letters, digits and -._~");
	if (r->strip && !str_empty(r->redirect_path))
		return refuse(
			e,
			"a redirect with a path cannot be combined with strip");
	if (status != 0 && (status < 301 || status > 303) && status != 307 &&
	    status != 308)
		return refuse(e, "the status of a redirect must be 301, 302, "
				 "303, 307 or 308");
	return 0;
}

/* HAProxy has pages only for the statuses that it can send itself. */
static int
check_pages(const struct kvs *pages, struct err *e)
{
	static const char statuses[] = "400 403 404 413 429 500 502 503 504";

	for (uint32_t i = 0; i < pages->count; i++) {
		const char *status = pages->v[i].key;

		if (!is_of(status, "0123456789") || strlen(status) != 3 ||
		    strstr(statuses, status) == NULL ||
		    str_empty(pages->v[i].value))
			return err_set(e, -EINVAL,
				       "invalid error page: want a config, for "
				       "one of the statuses %s",
				       statuses);
	}
	return 0;
}

static int
check_target(const struct route_spec *r, struct err *e)
{
	const struct route_spec passed = { r->host,
					   .port = r->port,
					   .tls = r->tls,
					   .allow = r->allow,
					   .allows_cluster = r->allows_cluster,
					   .deny = r->deny,
					   .proxy_protocol =
						   r->proxy_protocol };

	if ((r->port == 0) != route_is_redirect(r) || r->port > UINT16_MAX)
		return refuse(e, "want either the port of the tasks, from 1 to "
				 "65535, or a redirect");
	if (r->strip && str_empty(r->path))
		return refuse(e, "strip needs a path");
	if (r->tls == ROUTE_TLS_PASSTHROUGH &&
	    !model_equal(&route_spec_type, r, &passed))
		return refuse(
			e, "the proxy cannot read TLS that it passes through: "
			   "only host, port, allow, deny and proxy_protocol "
			   "apply");
	if (r->tls != ROUTE_TLS_PASSTHROUGH && r->proxy_protocol)
		return refuse(e, "proxy_protocol is only for TLS that is "
				 "passed through");
	return 0;
}

int
route_check(const struct route_spec *r, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };

	if (check_name(r, &a, e) < 0 || check_target(r, e) < 0 ||
	    check_redirect(r, &a, e) < 0 || check_pages(&r->error_pages, e) < 0)
		return -EINVAL;
	return check_guards(r, &a, e);
}

int
route_page_read(struct bytes file, struct arena *a, const char **ret,
		struct err *e)
{
	char *text = NULL;

	if (file.len <= ROUTE_PAGE_BYTES_MAX &&
	    text_decode("page", (const char *)file.p, file.len, a, &text, e) <
		    0)
		return -EINVAL;
	if (text == NULL || *text == '\0' ||
	    strlen(text) > ROUTE_PAGE_BYTES_MAX)
		return err_set(e, -EINVAL,
			       "a page must be text of 1 to %d bytes: link to "
			       "images and styles on another host",
			       ROUTE_PAGE_BYTES_MAX);
	*ret = text;
	return 0;
}

/* ---- passwords ----------------------------------------------------------- */

/* The hashes that crypt(3) has in both glibc and musl. A higher cost would
 * stall the proxy for all routes. */
static bool
is_hash(const char *s)
{
	if (!is_of(s, ALNUM "./$"))
		return false;
	if (str_starts(s, "$2a$") || str_starts(s, "$2b$") ||
	    str_starts(s, "$2y$"))
		return strlen(s) == 60 && strncmp(s + 4, "04$", 3) >= 0 &&
		       strncmp(s + 4, "12$", 3) <= 0 &&
		       strspn(s + 4, "0123456789") == 2;
	return (str_starts(s, "$5$") || str_starts(s, "$6$")) &&
	       strchr(s + 3, '$') != NULL;
}

static char *
trimmed(const char *line, size_t len, struct arena *a)
{
	size_t first = strspn(line, " \t");

	while (len > first && (line[len - 1] == ' ' || line[len - 1] == '\t'))
		len--;
	return arena_strndup(a, line + first, len - first);
}

int
route_users_read(struct bytes file, struct arena *a, struct kvs *ret,
		 struct err *e)
{
	char *text;

	*ret = (struct kvs){ 0 };
	if (file.len == 0 || file.len > ROUTE_USERS_BYTES_MAX)
		return err_set(e, -EINVAL, "it must be text of 1 to %d bytes",
			       ROUTE_USERS_BYTES_MAX);
	if (text_decode("users", (const char *)file.p, file.len, a, &text, e) <
	    0)
		return -EINVAL;
	for (unsigned number = 1; *text != '\0'; number++) {
		char *user = trimmed(text, strcspn(text, "\n"), a);
		char *hash = strchr(user, ':');

		text += strcspn(text, "\n");
		text += *text == '\n';
		if (*user == '\0' || *user == '#')
			continue;
		if (hash != NULL)
			*hash++ = '\0';
		if (!is_of(user, ALNUM "-._@+") || !is_hash(hash))
			return err_set(e, -EINVAL,
				       "line %u is not USER:HASH with bcrypt "
				       "up to cost 12 or SHA-crypt: make it "
				       "with \"htpasswd -nB USER\"",
				       number);
		*ret = kvs_with(ret, a, user, hash);
	}
	return ret->count > 0 ? 0 : refuse(e, "it has no users");
}
