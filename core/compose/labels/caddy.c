/* caddy.c - routes from the labels of caddy-docker-proxy. */
#include <string.h>

#include "core/base/str.h"
#include "core/compose/labels/labels.h"

/* Returns whether key is "caddy" or "caddy_N", followed by end. */
static bool
is_key(const char *key, const char *end)
{
	return str_eq(key + strlen("caddy") +
			      strspn(key + strlen("caddy"), "_0123456789"),
		      end);
}

/* Returns the port in "{{upstreams PORT}}", or NULL. */
static const char *
port_of(struct translation *t, const char *value)
{
	const char *at = value + strspn(value, "{ ");
	size_t len;

	if (!str_starts(value, "{{") || !str_starts(at, "upstreams"))
		return NULL;
	at += strlen("upstreams");
	at += strspn(at, " ");
	len = strspn(at, "0123456789");
	if (!str_eq(at + len + strspn(at + len, " "), "}}"))
		return NULL;
	return len > 0 ? arena_strndup(t->a, at, len) : "80";
}

static int
add_site(struct translation *t, const struct label *site)
{
	struct labels options = labels_below(t, t->own, "%s.", site->key);
	const struct label *proxy = labels_find(options, "reverse_proxy");
	const char *port = proxy != NULL ? port_of(t, proxy->value) : NULL;
	struct strings hosts = label_words(t, site);

	if (port == NULL)
		return label_refuse(
			t, site,
			"want %s.reverse_proxy with \"{{upstreams PORT}}\"",
			site->key);
	t->from = site;
	for (uint32_t i = 0; i < hosts.count; i++) {
		struct doc *route = labels_member(t, &t->routes, NULL, DOC_MAP);
		const char *slashes = strstr(hosts.v[i], "://");

		labels_set(t, route, "host",
			   slashes != NULL ? slashes + 3 : hosts.v[i]);
		labels_set(t, route, "port", port);
		if (str_starts(hosts.v[i], "http://"))
			labels_set(t, route, "tls", "off");
		else if (labels_find(options, "tls") != NULL)
			labels_set(t, route, "tls", "internal");
	}
	return 0;
}

int
caddy_routes(struct translation *t)
{
	struct labels all = labels_below(t, t->own, "caddy");
	int r = 0;

	for (uint32_t i = 0; i < all.count && r == 0; i++) {
		const struct label *l = &all.v[i];

		if (is_key(l->key, ""))
			r = add_site(t, l);
		else if (!is_key(l->key, ".reverse_proxy") &&
			 !(is_key(l->key, ".tls") &&
			   str_eq(l->value, "internal")))
			r = label_unknown(t, l);
	}
	return r;
}
