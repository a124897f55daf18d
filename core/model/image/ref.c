/*
 * ref.c - image references, see naming.h. The grammar is that of
 * distribution/reference: [domain/]path[:tag][@digest]. The first part is a
 * domain only if it contains a dot, a port or a capital letter, or is
 * "localhost".
 */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/net_item.h"

#define NAME_MAX_LEN 255 /* domain and path together */
#define TAG_MAX_LEN 128
#define HEX "0123456789abcdef"
#define SMALL_DIGITS "abcdefghijklmnopqrstuvwxyz0123456789"
#define WORD SMALL_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ_"

static bool
is_hex64(const char *s)
{
	return strlen(s) == 64 && strspn(s, HEX) == 64;
}

/* Returns the length of a separator within a path: ".", "_", "__" or any number
 * of "-". */
static size_t
separator_len(const char *s)
{
	if (*s == '.')
		return 1;
	if (*s == '_')
		return s[1] == '_' ? 2 : 1;
	return strspn(s, "-");
}

static bool
is_path(const char *s)
{
	for (;;) {
		size_t len = strspn(s, SMALL_DIGITS), gap;

		if (len == 0)
			return false;
		s += len;
		if (*s == '\0')
			return true;
		gap = *s == '/' ? 1 : separator_len(s);
		if (gap == 0)
			return false;
		s += gap;
	}
}

/* Accepts labels of letters, digits and inner dashes, separated by dots. */
static bool
is_host(const char *s, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		char c = s[i];
		bool inner = i > 0 && i + 1 < len && s[i - 1] != '.' &&
			     s[i + 1] != '.';

		if (c == '-' && !inner)
			return false;
		if (c == '.' && (!inner || s[i - 1] == '-'))
			return false;
		if (c == '_' || (c != '-' && c != '.' && !strchr(WORD, c)))
			return false;
	}
	return len > 0;
}

static bool
is_domain(const char *s)
{
	const char *host_end = *s == '[' ? strchr(s, ']') : strchr(s, ':');
	const char *port;

	if (*s == '[') {
		size_t len = strspn(s + 1, HEX "ABCDEF:");

		if (host_end == NULL || len == 0 || s + 1 + len != host_end)
			return false;
		port = host_end + 1;
	} else {
		port = host_end ? host_end : s + strlen(s);
		if (!is_host(s, (size_t)(port - s)))
			return false;
	}
	if (*port == '\0')
		return true;
	return *port == ':' && port[1] != '\0' &&
	       port[1 + strspn(port + 1, "0123456789")] == '\0';
}

static bool
is_tag(const char *s)
{
	size_t len = strlen(s);

	return len > 0 && len <= TAG_MAX_LEN && *s != '.' && *s != '-' &&
	       strspn(s, WORD ".-") == len;
}

/* Images here have sha256 digests only. */
static bool
is_digest(const char *s)
{
	return str_starts(s, "sha256:") && is_hex64(s + strlen("sha256:"));
}

/* Returns whether the part before the first slash is a registry. */
static bool
looks_like_domain(const char *s)
{
	return strpbrk(s, ".:") != NULL || strcmp(s, "localhost") == 0 ||
	       strpbrk(s, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != NULL;
}

/* Splits a name without tag and digest into domain and path. */
static void
split_name(const char *name, struct arena *a, struct image_ref *ret)
{
	const char *slash = strchr(name, '/');
	char *first =
		slash ? arena_strndup(a, name, (size_t)(slash - name)) : NULL;

	ret->domain = "docker.io";
	ret->path = name;
	if (first != NULL && looks_like_domain(first)) {
		ret->domain = first;
		ret->path = slash + 1;
	}
	if (strcmp(ret->domain, "index.docker.io") == 0)
		ret->domain = "docker.io";
	if (strcmp(ret->domain, "docker.io") == 0 &&
	    strchr(ret->path, '/') == NULL)
		ret->path = arena_printf(a, "library/%s", ret->path);
}

static int
invalid(const char *s, const char *why, struct err *e)
{
	return err_set(e, -EINVAL, "invalid reference format: %.100s: %s", s,
		       why);
}

static int
check_parts(const char *s, const struct image_ref *r, struct err *e)
{
	if (strpbrk(r->path, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != NULL)
		return err_set(e, -EINVAL,
			       "invalid reference format: repository name "
			       "(%.100s) must be lowercase",
			       r->path);
	if (!is_domain(r->domain))
		return invalid(s, "the registry is not a host name", e);
	if (!is_path(r->path))
		return invalid(s, "invalid name", e);
	if (strlen(r->domain) + strlen(r->path) + 1 > NAME_MAX_LEN)
		return invalid(s, "the name is longer than 255 characters", e);
	if (r->tag != NULL && !is_tag(r->tag))
		return invalid(s, "invalid tag", e);
	if (r->digest != NULL && !is_digest(r->digest))
		return invalid(s, "the digest is not sha256 and 64 hex digits",
			       e);
	return 0;
}

int
image_ref_parse(const char *s, struct arena *a, struct image_ref *ret,
		struct err *e)
{
	struct image_ref r = { 0 };
	char *name, *at, *slash, *colon;
	int code;

	if (str_empty(s))
		return err_set(e, -EINVAL,
			       "invalid reference format: it is empty");
	if (is_hex64(s))
		return invalid(s, "64 hex digits are an image ID, not a name",
			       e);
	name = arena_strdup(a, s);
	at = strchr(name, '@');
	if (at != NULL) {
		*at = '\0';
		r.digest = at + 1;
	}
	slash = strrchr(name, '/');
	colon = strchr(slash ? slash : name, ':');
	if (colon != NULL) {
		*colon = '\0';
		r.tag = colon + 1;
	}
	if (r.tag == NULL && r.digest == NULL)
		r.tag = "latest";
	split_name(name, a, &r);
	code = check_parts(s, &r, e);
	if (code == 0)
		*ret = r;
	return code;
}

const char *
image_ref_familiar(const struct image_ref *r, struct arena *a, bool with_digest)
{
	bool hub = strcmp(r->domain, "docker.io") == 0;
	const char *path = r->path;
	const char *at = with_digest && r->digest ? "@" : "";

	/* "library/" is dropped only if the rest contains no slash. */
	if (hub && str_starts(path, "library/") &&
	    strchr(path + strlen("library/"), '/') == NULL)
		path += strlen("library/");
	return arena_printf(a, "%s%s%s%s%s%s%s", hub ? "" : r->domain,
			    hub ? "" : "/", path, r->tag ? ":" : "",
			    str_or(r->tag, ""), at, *at ? r->digest : "");
}

/* ---- keys ---------------------------------------------------------------- */

uint64_t
image_key(const char *text)
{
	return net_item_hash(text, strlen(text));
}

bool
image_ref_key(const char *ref, uint64_t *ret)
{
	const char *hex =
		str_starts(ref, "sha256:") ? ref + strlen("sha256:") : ref;
	struct image_ref r;
	struct arena a;
	struct err e;
	bool known;

	arena_init(&a);
	if (is_hex64(hex)) {
		*ret = image_key(arena_printf(&a, "sha256:%s", hex));
		known = true;
	} else {
		known = hex[strspn(hex, HEX)] != '\0' &&
			image_ref_parse(ref, &a, &r, &e) == 0;
		if (known)
			*ret = image_key(r.digest != NULL
						 ? r.digest
						 : arena_printf(&a, "%s/%s:%s",
								r.domain,
								r.path, r.tag));
	}
	arena_fini(&a);
	return known;
}
