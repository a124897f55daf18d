/* uncloud.c - routes from uncloud's key x-ports. */
#include <string.h>

#include "core/base/str.h"
#include "core/compose/labels/labels.h"
#include "core/compose/value.h"

static const struct label *
as_label(struct translation *t, const struct doc *service, const char *key,
	 const struct doc *d)
{
	const struct label l = { .written = key,
				 .value = str_or(scalar_text(d), ""),
				 .place = d,
				 .service = service };

	return arena_dup(t->a, &l, sizeof(l));
}

/* A number before the colon is a port of the host. */
static int
add_port(struct translation *t, const struct label *l)
{
	const size_t host_len = strcspn(l->value, ":");
	const char *port = l->value + host_len + (l->value[host_len] == ':');
	const char *rest = port + strspn(port, "0123456789");
	struct doc *route;

	if (rest == port || strspn(l->value, "0123456789") == host_len ||
	    !(*rest == '\0' || str_eq(rest, "/https") || str_eq(rest, "/http")))
		return label_refuse(t, l,
				    "want HOST:PORT/https or HOST:PORT/http: "
				    "publish other ports with \"ports\"");
	t->from = l;
	route = labels_member(t, &t->routes, NULL, DOC_MAP);
	labels_set(t, route, "host", arena_strndup(t->a, l->value, host_len));
	if (str_eq(rest, "/http"))
		labels_set(t, route, "tls", "off");
	labels_set(t, route, "port",
		   arena_strndup(t->a, port, (size_t)(rest - port)));
	return 0;
}

int
uncloud_routes(struct translation *t, const struct doc *service)
{
	const struct doc *ports = doc_get(service, "x-ports");
	const struct doc *caddyfile = doc_get(service, "x-caddy");
	int r = 0;

	if (caddyfile != NULL)
		return label_refuse(
			t, as_label(t, service, caddyfile->key, caddyfile),
			"Caddyfiles are not supported: use x-routes for this "
			"service");
	if (ports == NULL || ports->kind == DOC_NULL)
		return 0;
	if (ports->kind != DOC_LIST)
		return add_port(t, as_label(t, service, ports->key, ports));
	for (uint32_t i = 0; i < ports->count && r == 0; i++)
		r = add_port(t, as_label(t, service, ports->key, &ports->v[i]));
	return r;
}
