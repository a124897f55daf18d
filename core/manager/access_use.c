/* access_use.c - see access_use.h. */
#include "core/manager/access_use.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/port.h"
#include "core/model/status.h"
#include "core/protocol/socket_scope.h"

struct recording {
	struct kept_access kept;
	struct arena *a;
};

static void
keep_ports(struct recording *r, const char *name, const struct port_config *v,
	   uint32_t count)
{
	struct port_ranges ranges = { 0 };

	for (uint32_t i = 0; i < count; i++)
		if (port_obeys_firewall(&v[i]) &&
		    !access_has_port(&r->kept.ports, name, v[i].published_port,
				     port_protocol(&v[i])))
			port_ranges_add(&ranges, &v[i], r->a);
	access_add_ports(&r->kept.ports, name, &ranges, r->a);
}

static void
keep(struct recording *r, const char *name, const struct endpoint_spec *ep,
     const struct container_spec *c)
{
	if (ep != NULL)
		keep_ports(r, name, ep->ports.v, ep->ports.count);
	if (c != NULL && socket_is_mounted_read_only(c) &&
	    !strings_has(&r->kept.sockets, name))
		*array_push(&r->kept.sockets, r->a) = name;
}

struct kept_access
access_in_use(const struct state *s, struct arena *a)
{
	struct recording all = { .a = a }, *r = &all;

	state_each (struct service, x, s, OBJECT_SERVICE) {
		keep(r, x->spec.name, x->spec.endpoint, x->spec.task.container);
		keep_ports(r, x->spec.name, x->endpoint.ports.v,
			   x->endpoint.ports.count);
	}
	/* During an update, tasks may still have an earlier spec. */
	state_each (struct task, t, s, OBJECT_TASK)
		if (str_empty(t->system) && !task_is_one_off(t) &&
		    (t->standalone != NULL || task_is_wanted(t)))
			keep(r, access_name_of(t), t->endpoint,
			     t->spec.container);
	return all.kept;
}
