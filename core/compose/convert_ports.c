/* convert_ports.c - the published ports of a service. */
#include <errno.h>
#include <string.h>

#include "core/compose/convert_impl.h"
#include "core/compose/value.h"
#include "core/model/port.h"
#include "core/model/text.h"

int
convert_short_port(const struct convert *c, const struct cursor *p,
		   struct ports *ret)
{
	const char *s = scalar_text(p->d);
	struct err why;

	if (text_to_short_ports(s, c->a, ret, &why) < 0)
		return cursor_fail(p, c->e, "\"%.80s\" is not a valid port: %s",
				   s, why.msg);
	return 0;
}

static int
long_port(const struct convert *c, const struct cursor *p, struct ports *ret)
{
	struct port_config *port = arena_alloc(c->a, sizeof(*port));
	struct err why;

	if (fill_record(p, c->a, &port_config_type, port, c->e) < 0)
		return -EINVAL;
	if (port->target_port < 1 || port->target_port > 65535)
		return cursor_fail(p, c->e,
				   "\"target\" is missing, or is not a port "
				   "from 1 to 65535");
	if (port->published_port > 65535)
		return cursor_fail(p, c->e,
				   "\"published\" is not a port up to 65535");
	port->host_ip = text_to_host_ip(port->host_ip, c->a);
	if (port_check_limits(port, &why) < 0)
		return cursor_fail(p, c->e, "%s", why.msg);
	if (doc_get(p->d, "x-allow") != NULL && port->allow.count == 0)
		return cursor_fail(
			p, c->e,
			"\"x-allow\" is empty: list the subnets that may "
			"connect, or remove it to allow all");
	*ret = (struct ports){ port, 1 };
	return 0;
}

/* Insertion keeps the order of ports that are published alike. */
static void
insert(struct endpoint_spec *spec, const struct port_config *port)
{
	uint32_t at = spec->ports.count;

	/* Files name a port at 0.0.0.0 and at [::] to have both families. */
	for (uint32_t i = at;
	     i > 0 && port->published_port != 0 &&
	     spec->ports.v[i - 1].published_port >= port->published_port;
	     i--)
		if (model_equal(&port_config_type, &spec->ports.v[i - 1], port))
			return;
	for (spec->ports.count++;
	     at > 0 &&
	     spec->ports.v[at - 1].published_port > port->published_port;
	     at--)
		spec->ports.v[at] = spec->ports.v[at - 1];
	spec->ports.v[at] = *port;
}

static void
append(const struct convert *c, struct endpoint_spec *spec,
       const struct ports *more)
{
	uint32_t count = spec->ports.count + more->count;
	struct port_config *v = arena_array(c->a, count, sizeof(*v));

	if (spec->ports.count > 0)
		memcpy(v, spec->ports.v, spec->ports.count * sizeof(*v));
	spec->ports.v = v;
	for (uint32_t i = 0; i < more->count; i++)
		insert(spec, &more->v[i]);
}

int
convert_ports(const struct convert *c, const struct cursor *p,
	      struct endpoint_spec *ret)
{
	struct cursor all;

	if (!fill_get(p, "ports", &all))
		return 0;
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct cursor one = cursor_at(&all, i);
		struct ports ports;

		if ((one.d->kind == DOC_MAP
			     ? long_port(c, &one, &ports)
			     : convert_short_port(c, &one, &ports)) < 0)
			return -EINVAL;
		append(c, ret, &ports);
	}
	return 0;
}
