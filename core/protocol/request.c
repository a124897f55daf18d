/*
 * request.c - parses the path and the query of a request. Knows nothing of
 * sockets, headers or bodies.
 */
#include "core/protocol/request.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"

/* ---- escapes ------------------------------------------------------------ */

/* Decodes %XX, and in a query '+' as a space. Returns NULL for an invalid
 * escape or a NUL byte. */
static char *
decode(const char *s, size_t len, bool query, struct arena *a)
{
	char *out = arena_alloc(a, len + 1), *to = out;

	for (size_t i = 0; i < len; i++) {
		char c = s[i];

		if (c == '%') {
			int hi = i + 2 < len ? str_hex_digit(s[i + 1]) : -1;
			int lo = i + 2 < len ? str_hex_digit(s[i + 2]) : -1;

			if (hi < 0 || lo < 0)
				return NULL;
			c = (char)(hi * 16 + lo);
			i += 2;
		} else if (c == '+' && query) {
			c = ' ';
		}
		if (c == '\0')
			return NULL;
		*to++ = c;
	}
	*to = '\0';
	return out;
}

/* ---- version ------------------------------------------------------------ */

static size_t
digits(const char *s, unsigned *ret)
{
	size_t n = 0;

	*ret = 0;
	while (n < 4 && s[n] >= '0' && s[n] <= '9')
		*ret = *ret * 10 + (unsigned)(s[n++] - '0');
	return n;
}

/* Moves *path from "/v1.24/x" to "/x". The prefix is optional. */
static int
take_version(const char **path, unsigned *ret_minor, struct err *e)
{
	const char *p = *path;
	unsigned major, minor;
	size_t n, m;

	*ret_minor = API_MINOR_MAX;
	if (p[1] != 'v' || p[2] < '0' || p[2] > '9')
		return 0;
	n = digits(p + 2, &major);
	if (p[2 + n] != '.')
		return err_set(e, -ENOENT, "page not found");
	m = digits(p + 3 + n, &minor);
	if (m == 0 || p[3 + n + m] != '/')
		return err_set(e, -ENOENT, "page not found");
	if (major < 1 || (major == 1 && minor < API_MINOR_MIN))
		return err_set(e, -EINVAL,
			       "client version %u.%u is too old. Minimum "
			       "supported API version is 1.%d, please upgrade "
			       "your client to a newer version",
			       major, minor, API_MINOR_MIN);
	if (major > 1 || minor > API_MINOR_MAX)
		return err_set(e, -EINVAL,
			       "client version %u.%u is too new. Maximum "
			       "supported API version is 1.%d",
			       major, minor, API_MINOR_MAX);
	*path = p + 3 + n + m;
	*ret_minor = minor;
	return 0;
}

/* ---- query -------------------------------------------------------------- */

/* Adds a parameter unless it exists: as in Docker, the first value counts, or
 * all are joined. */
static void
query_add(struct kvs *q, const char *key, const char *value, struct arena *a)
{
	uint32_t at = 0;

	while (at < q->count && strcmp(q->v[at].key, key) < 0)
		at++;
	if (at < q->count && !strcmp(q->v[at].key, key)) {
		if (params_separator(key) != NULL)
			q->v[at].value =
				arena_printf(a, "%s%s%s", q->v[at].value,
					     params_separator(key), value);
		return;
	}
	memmove(&q->v[at + 1], &q->v[at], (q->count - at) * sizeof(*q->v));
	q->v[at] = (struct kv){ key, value };
	q->count++;
}

static int
query_read(const char *s, struct arena *a, struct kvs *ret, struct err *e)
{
	ret->v = arena_array(a, REQUEST_QUERY_MAX, sizeof(*ret->v));
	ret->count = 0;
	while (*s) {
		size_t len = strcspn(s, "&");
		const char *eq = memchr(s, '=', len);
		size_t key_len = eq ? (size_t)(eq - s) : len;
		const char *key = decode(s, key_len, true, a);
		const char *value =
			eq ? decode(eq + 1, len - key_len - 1, true, a) : "";

		if (!key || !value)
			return err_set(e, -EINVAL,
				       "invalid URL escape in the query");
		if (ret->count == REQUEST_QUERY_MAX)
			return err_set(e, -EINVAL,
				       "too many query parameters: at most %d",
				       REQUEST_QUERY_MAX);
		if (len > 0)
			query_add(ret, key, value, a);
		s += len;
		if (*s == '&')
			s++;
	}
	return 0;
}

int
request_route(const char *method, const char *path_and_query, struct arena *a,
	      struct request *ret, struct err *e)
{
	const char *path = path_and_query;
	struct request r = { 0 };
	struct op_match match;
	struct kvs query;
	size_t len;
	int rc;

	if (strcspn(path, "?") > REQUEST_PATH_MAX)
		return err_set(e, -EINVAL, "the path is longer than %d bytes",
			       REQUEST_PATH_MAX);
	if (path[0] != '/')
		return err_set(e, -ENOENT, "page not found");
	rc = take_version(&path, &r.api_minor, e);
	if (rc < 0)
		return rc;
	len = strcspn(path, "?#");
	if (!op_find(method, path, len, &match))
		return err_set(e, -ENOENT, "page not found");
	r.op = match.op;
	r.head = !strcmp(method, "HEAD");
	r.target = match.arg ? decode(match.arg, match.arg_len, false, a) : "";
	if (!r.target)
		return err_set(e, -EINVAL, "invalid URL escape in the path");
	if (match.refused)
		r.target = match.refused;
	rc = query_read(path[len] == '?' ? path + len + 1 : "", a, &query, e)
		     ?: request_set_query(&r, query, a, e);
	/* Docker has one path for both. */
	if (rc == 0 && r.op == OP_IMAGE_PULL && r.params.from_src != NULL) {
		r.op = OP_IMAGE_IMPORT;
		rc = request_set_query(&r, query, a, e);
	}
	if (rc < 0)
		return rc;
	*ret = r;
	return 0;
}

int
request_add_form(struct request *r, const char *form, struct arena *a,
		 struct err *e)
{
	struct kvs query = r->raw_query, all;
	int rc = query_read(form, a, &all, e);

	if (rc < 0)
		return rc;
	if (all.count + query.count > REQUEST_QUERY_MAX)
		return err_set(e, -EINVAL, "too many parameters: at most %d",
			       REQUEST_QUERY_MAX);
	for (uint32_t i = 0; i < query.count; i++)
		query_add(&all, query.v[i].key, query.v[i].value, a);
	return request_set_query(r, all, a, e);
}

int
request_set_query(struct request *r, struct kvs query, struct arena *a,
		  struct err *e)
{
	const int rc = params_decode(r->op, &query, a, &r->params, e);

	if (rc == 0)
		r->raw_query = query;
	return rc;
}

struct kvs
request_wire_query(const struct request *r, struct arena *a)
{
	struct params arrived = { 0 };
	struct err ignored;

	/* It has been decoded before. */
	(void)params_decode(r->op, &r->raw_query, a, &arrived, &ignored);
	return params_encode(&r->raw_query, &arrived, &r->params, a);
}

void
request_copy(const struct request *r, struct arena *a, struct request *ret)
{
	*ret = *r;
	ret->target = arena_strdup(a, r->target);
	ret->key = arena_strdup(a, r->key);
	ret->registry_auth = arena_strdup(a, r->registry_auth);
	ret->login = arena_strdup(a, r->login);
	ret->source = arena_strdup(a, r->source);
	ret->user_id = arena_strdup(a, r->user_id);
	ret->node_id = arena_strdup(a, r->node_id);
	ret->body =
		r->body != NULL ? arena_strndup(a, r->body, r->body_len) : NULL;
	ret->raw_query = kvs_copy(&r->raw_query, a);
	params_copy(&r->params, a, &ret->params);
	ret->sizes.v =
		arena_dup(a, r->sizes.v, r->sizes.count * sizeof(*r->sizes.v));
	for (uint32_t i = 0; i < r->sizes.count; i++)
		ret->sizes.v[i].task_id =
			arena_strdup(a, r->sizes.v[i].task_id);
}

static bool
is_key_char(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
	       (c >= '0' && c <= '9') || c == '_' || c == '-';
}

bool
request_key_valid(const char *key)
{
	size_t len = 0;

	while (key[len] != '\0' && len <= REQUEST_KEY_MAX)
		if (!is_key_char(key[len++]))
			return false;
	return len > 0 && len <= REQUEST_KEY_MAX;
}
