/* access.c - applies the leader's exceptions (core/model/proxy/access.h) to the
 * ports and sockets of this node. */
#include "core/model/proxy/access.h"

#include "core/agent/agent_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/port.h"

static const char *const private_sources[] = {
	"10.0.0.0/8",	  "100.64.0.0/10", "169.254.0.0/16", "172.16.0.0/12",
	"192.168.0.0/16", "198.18.0.0/15", "fc00::/7",	     "fe80::/10",
};

static bool
is_listed(const struct strings *entries, const struct task *t,
	  const struct host_port *p)
{
	const char *name =
		t != NULL ? access_name_of(t) : str_or(p->service_name, "");

	return access_has_port(entries, name, p->published, p->protocol) ||
	       (t != NULL && access_has_port(entries, name, 0, p->protocol) &&
		port_is_random(t->endpoint, p->published, p->protocol));
}

void
access_apply(const struct agent *a, const struct task *t, struct host_port *p)
{
	const struct access_orders *o = a->access;

	p->bypasses_firewall =
		p->allow.count > 0 ||
		(o != NULL &&
		 (!o->is_known || is_listed(&o->bypassing_ports, t, p)));
	if (!p->bypasses_firewall && o != NULL &&
	    is_listed(&o->unconfirmed_ports, t, p))
		p->allow = (struct strings){ (const char **)private_sources,
					     ARRAY_LEN(private_sources) };
	p->is_unconfirmed = !p->bypasses_firewall && o != NULL &&
			    is_listed(&o->earlier_ports, t, p);
}

bool
access_is_socket_writer(const struct agent *a, const struct task *t)
{
	const struct access_orders *o = a->access;

	return o != NULL && (!o->is_known || strings_has(&o->socket_writers,
							 access_name_of(t)));
}

void
agent_access_changed(struct agent *a, struct now now)
{
	out_begin(a, now);
	out_ports(a);
}
