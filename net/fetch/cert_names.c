/* cert_names.c - see cert_names.h. */
#include "net/fetch/cert_names.h"

#include <string.h>
#include <strings.h>

#include "core/base/ip.h"

#define PERMITTED (DER_CONTEXT_IN + 0)
#define EXCLUDED (DER_CONTEXT_IN + 1)
#define V4_LEN 4

/* A host in the form that certificates have for it. */
struct host {
	int tag; /* DER_NAME_DNS or DER_NAME_IP */
	struct bytes name;
	struct ip ip; /* name may point into it */
};

static void
read_host(const char *text, struct host *ret)
{
	size_t len = strlen(text);

	if (ip_parse(text, &ret->ip)) {
		len = ip_is_v4(&ret->ip) ? V4_LEN : sizeof(ret->ip.b);
		ret->tag = DER_NAME_IP;
		ret->name = (struct bytes){ ret->ip.b + sizeof(ret->ip.b) - len,
					    len };
		return;
	}
	if (len > 0 && text[len - 1] == '.')
		len--;
	ret->tag = DER_NAME_DNS;
	ret->name = (struct bytes){ (const uint8_t *)text, len };
}

/* The name has no NUL, so one in end makes a difference. */
static bool
ends_with(struct bytes name, struct bytes end)
{
	return end.len <= name.len &&
	       (end.len == 0 ||
		strncasecmp((const char *)name.p + name.len - end.len,
			    (const char *)end.p, end.len) == 0);
}

/* "*." stands for exactly one label (RFC 9525, 6.3). */
static bool
is_named(struct bytes name, struct bytes pattern)
{
	const uint8_t *dot = memchr(name.p, '.', name.len);

	if (pattern.len > 2 && pattern.p[0] == '*' && pattern.p[1] == '.' &&
	    dot != NULL && dot != name.p) {
		name = (struct bytes){ dot, name.len - (size_t)(dot - name.p) };
		pattern = (struct bytes){ pattern.p + 1, pattern.len - 1 };
	}
	return name.len > 0 && name.len == pattern.len &&
	       ends_with(name, pattern);
}

bool
cert_names_have(const struct der_cert *c, const char *host)
{
	struct bytes value, names, name, whole;
	struct host h;
	int tag;

	read_host(host, &h);
	if (!der_cert_extension(c, DER_ALT_NAMES, &value) ||
	    !der_get(&value, DER_SEQ, &names))
		return false;
	while (der_any(&names, &tag, &name, &whole))
		if (tag == h.tag &&
		    (tag == DER_NAME_IP ? der_same(h.name, name)
					: is_named(h.name, name)))
			return true;
	return false;
}

/* ---- constraints ----------------------------------------------------- */

/* block is an address followed by its mask. */
static bool
is_in_block(struct bytes ip, struct bytes block)
{
	if (block.len != 2 * ip.len)
		return false;
	for (size_t i = 0; i < ip.len; i++)
		if (((ip.p[i] ^ block.p[i]) & block.p[ip.len + i]) != 0)
			return false;
	return true;
}

/* "example.org" is that name and all below it, ".example.org" only those. */
static bool
is_in_domain(struct bytes name, struct bytes domain)
{
	return ends_with(name, domain) &&
	       (domain.len == 0 || domain.len == name.len ||
		domain.p[0] == '.' || name.p[name.len - domain.len - 1] == '.');
}

enum verdict { MALFORMED = 1, NO_SUCH_KIND, OUTSIDE, INSIDE };

static enum verdict
search(struct bytes subtrees, const struct host *h)
{
	enum verdict v = NO_SUCH_KIND;

	while (subtrees.len > 0) {
		struct bytes subtree, base, whole;
		int tag;

		if (!der_get(&subtrees, DER_SEQ, &subtree) ||
		    !der_any(&subtree, &tag, &base, &whole))
			return MALFORMED;
		if (tag != h->tag)
			continue;
		if (tag == DER_NAME_IP ? is_in_block(h->name, base)
				       : is_in_domain(h->name, base))
			return INSIDE;
		v = OUTSIDE;
	}
	return v;
}

bool
cert_names_allow(struct bytes limits, const char *host)
{
	struct bytes both, permitted = { 0 }, excluded = { 0 };
	enum verdict in, out;
	struct host h;

	if (limits.len == 0)
		return true;
	if (!der_get(&limits, DER_SEQ, &both))
		return false;
	(void)der_get(&both, PERMITTED, &permitted); /* each is optional */
	(void)der_get(&both, EXCLUDED, &excluded);
	read_host(host, &h);
	in = search(permitted, &h);
	out = search(excluded, &h);
	return both.len == 0 && (in == INSIDE || in == NO_SUCH_KIND) &&
	       (out == OUTSIDE || out == NO_SUCH_KIND);
}
