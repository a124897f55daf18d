/* exposure.c - see exposure.h. */
#include "core/api/impact/exposure.h"

#include "core/api/impact/impact_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/scheduler/constraint.h"
#include "core/model/proxy/access.h"
#include "core/model/host/encryption.h"
#include "core/model/naming.h"
#include "core/model/net_item.h"
#include "core/model/port.h"
#include "core/model/proxy/proxy.h"
#include "core/model/proxy/public_dns.h"
#include "core/model/stack/behavior.h"
#include "core/model/status.h"
#include "core/protocol/socket_scope.h"

/* ---- questions ----------------------------------------------------------- */

static bool
asks(const struct service *s)
{
	return behavior_has(&s->spec.labels, BEHAVIOR_ASKS_BEFORE_EXPOSING);
}

static bool
is_accepted_by_name(const struct control *c, const char *topic,
		    const char *object)
{
	return strings_has(&c->r->params.accept,
			   arena_printf(c->a, "%s:%s", topic, object));
}

static bool
is_accepted(const struct control *c, const char *topic, const char *object)
{
	return strings_has(&c->r->params.accept, topic) ||
	       is_accepted_by_name(c, topic, object);
}

/* Unlike impact_add(), this names the impact by its topic. */
static void
ask(struct assessment *w, const char *topic, const char *object,
    const char *text)
{
	*array_add(w->all, w->a) = (struct impact){
		IMPACT_OTHERS,
		is_accepted(w->c, topic, object) ? IMPACT_ACCEPTED
						 : IMPACT_REFUSED,
		arena_printf(w->a, "%s:%s", topic, object), text
	};
}

/* ---- hosts --------------------------------------------------------------- */

bool
exposure_is_public(const struct node_object *n)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct strings declared =
		proxy_label_list(&n->spec.labels, LABEL_PUBLIC_ADDRESS, &a);

	for (uint32_t i = 0; i < declared.count; i++)
		if (ip_text_is_public(declared.v[i]))
			return true;
	return n->has_public_addr || ip_text_is_public(n->status.addr) ||
	       ip_text_is_public(n->data_addr);
}

const struct node_object *
exposure_public_node(const struct state *s)
{
	const struct node_object *ret = NULL;

	state_each (struct node_object, n, s, OBJECT_NODE)
		if (exposure_is_public(n) &&
		    (ret == NULL || n->head.created_at > ret->head.created_at))
			ret = n;
	return ret;
}

/* ---- ports --------------------------------------------------------------- */

/* An address or an allow list already states who may connect. */
static bool
needs_consent(const struct port_config *p)
{
	return str_empty(p->host_ip) && p->allow.count == 0 &&
	       p->published_port != PROXY_HTTP_PORT &&
	       p->published_port != PROXY_HTTPS_PORT;
}

static bool
was_open(const struct service *from, const struct port_config *p)
{
	const struct endpoint_spec *ep = from ? from->spec.endpoint : NULL;

	for (uint32_t i = 0; ep != NULL && i < ep->ports.count; i++) {
		const struct port_config *was = &ep->ports.v[i];

		if (was->published_port == p->published_port &&
		    was->target_port == p->target_port &&
		    port_protocol(was) == port_protocol(p) &&
		    port_is_open_to_all(was))
			return true;
	}
	return false;
}

static bool
is_listed(const struct strings *entries, const char *name,
	  const struct port_config *p)
{
	return access_has_port(entries, name, p->published_port,
			       port_protocol(p));
}

/* Returns the ports of ep that need consent, and that from did not have. With
 * also, it includes the earlier ones that are listed there. */
static struct port_ranges
new_ports(const struct control *c, const struct service *from, const char *name,
	  const struct endpoint_spec *ep, const struct strings *also)
{
	const struct strings bypassing =
		access_bypassing_ports(state_cluster(c->env->state), c->a);
	struct port_ranges ret = { 0 };

	for (uint32_t i = 0; ep != NULL && i < ep->ports.count; i++) {
		const struct port_config *p = &ep->ports.v[i];

		if (needs_consent(p) && !is_listed(&bypassing, name, p) &&
		    ((also != NULL && is_listed(also, name, p)) ||
		     !was_open(from, p)))
			port_ranges_add(&ret, p, c->a);
	}
	return ret;
}

static const char *
describe_port(const char *name, const struct port_range *r, struct arena *a)
{
	const struct port_config *p = r->first;
	const bool is_random = p->published_port == 0;
	const char *protocol =
		enum_name(&port_protocol_names, port_protocol(p));
	const char *suffix = port_protocol(p) == PROTO_TCP
				     ? ""
				     : arena_printf(a, "/%s", protocol);
	const char *number =
		is_random ? ""
			  : arena_printf(a, "%u", (unsigned)p->published_port);

	return arena_printf(
		a,
		"%s would open %s%s to the whole Internet, unless a firewall "
		"closes it. Other services do not need a published port. To "
		"admit only the hosts themselves, publish "
		"\"127.0.0.1:%s:%u%s\". To name the subnets that may connect, "
		"give the port x-allow%s%s",
		name, is_random ? "a random port" : "port ",
		is_random ? "" : port_range_text(r, a), number,
		(unsigned)p->target_port, suffix,
		is_random ? "" : ", or the service the label " LABEL_ALLOW ".",
		number);
}

static void
ask_about_ports(struct assessment *w, const struct service *from,
		const char *name, const struct endpoint_spec *ep)
{
	const struct port_ranges all = new_ports(w->c, from, name, ep, NULL);
	struct strings entries = { 0 };

	if (all.count == 0 || exposure_public_node(w->v.state) == NULL)
		return;
	access_add_ports(&entries, name, &all, w->a);
	for (uint32_t i = 0; i < all.count; i++)
		ask(w, IMPACT_TOPIC_PORT, entries.v[i],
		    describe_port(name, &all.v[i], w->a));
}

/* The service of a one-off task need not be deployed. */
static void
ask_about_one_off(struct assessment *w, const struct task *t)
{
	const struct service *s =
		state_named(w->v.state, OBJECT_SERVICE, t->service_name);

	if (s == NULL || asks(s))
		ask_about_ports(w, s, t->service_name, t->endpoint);
}

struct unconfirmed_ports *
exposure_unconfirmed(const struct control *c, const struct service *from,
		     const struct service *to, struct arena *a)
{
	static const struct unconfirmed_ports none;
	const struct unconfirmed_ports *was =
		from != NULL && from->unconfirmed != NULL ? from->unconfirmed
							  : &none;
	const char *name = to->spec.name;
	const struct port_ranges all =
		asks(to) ? new_ports(c, from, name, to->spec.endpoint,
				     &was->entries)
			 : (struct port_ranges){ 0 };
	struct unconfirmed_ports ret = { .since = was->since };
	struct strings entries = { 0 };

	access_add_ports(&entries, name, &all, a);
	for (uint32_t i = 0; i < all.count; i++) {
		const bool is_new =
			!is_listed(&was->entries, name, all.v[i].first);

		/* Accepting all ports only covers those of this request. */
		if (is_new ? is_accepted(c, IMPACT_TOPIC_PORT, entries.v[i])
			   : is_accepted_by_name(c, IMPACT_TOPIC_PORT,
						 entries.v[i]))
			continue;
		*array_push(&ret.entries, a) = entries.v[i];
		if (is_new && exposure_public_node(c->env->state) == NULL)
			ret.since = c->env->now.wall_ns;
	}
	return ret.entries.count > 0 ? arena_dup(a, &ret, sizeof(ret)) : NULL;
}

bool
exposure_is_confirmed_by(const struct control *c, const struct service *s)
{
	for (uint32_t i = 0;
	     s->unconfirmed != NULL && i < s->unconfirmed->entries.count; i++)
		if (is_accepted_by_name(c, IMPACT_TOPIC_PORT,
					s->unconfirmed->entries.v[i]))
			return true;
	return false;
}

/* ---- routes to the host's network ---------------------------------------- */

static bool
has_access_rule(const struct route_spec *r)
{
	return r->allow.count + r->deny.count > 0 || r->allows_cluster ||
	       !str_empty(r->users) || !str_empty(r->forward);
}

/* Looks at the first count routes of s, which may be NULL. */
static bool
guards_host_port(const struct service *s, uint32_t count, uint64_t port)
{
	struct route_specs all;

	if (s == NULL ||
	    !endpoint_routes_to_host(s->spec.endpoint, &s->spec.task))
		return false;
	all = routes_of(s->spec.endpoint);
	for (uint32_t i = 0; i < all.count && i < count; i++)
		if (all.v[i].port == port && has_access_rule(&all.v[i]))
			return true;
	return false;
}

/* The program must listen at its node's address, which is no published port. */
static void
ask_about_routes(struct assessment *w, const struct service *from,
		 const struct service *to)
{
	const struct route_specs all = routes_of(to->spec.endpoint);

	for (uint32_t i = 0; i < all.count; i++) {
		const unsigned port = (unsigned)all.v[i].port;

		if (port == 0 || !guards_host_port(to, i + 1, port) ||
		    guards_host_port(to, i, port) ||
		    guards_host_port(from, UINT32_MAX, port) ||
		    exposure_public_node(w->v.state) == NULL)
			continue;
		ask(w, IMPACT_TOPIC_PORT,
		    arena_printf(w->a, "%s:%u/tcp", to->spec.name, port),
		    arena_printf(w->a,
				 "%s uses the host's network, so the Internet "
				 "could reach its port %u without passing the "
				 "access rule of its route. Remove "
				 "\"network_mode: host\", or first close that "
				 "port in each host's firewall",
				 to->spec.name, port));
	}
}

/* ---- the socket ---------------------------------------------------------- */

static bool
may_run_on_manager(const struct state *s, const struct task_spec *t)
{
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (n->role == ROLE_MANAGER &&
		    (t->placement == NULL ||
		     constraints_match(&t->placement->constraints, n)))
			return true;
	return false;
}

/* Under Compose, the socket controls one host. On a manager it controls all. */
static void
ask_about_socket(struct assessment *w, const struct service *from,
		 const struct service *to)
{
	const struct container_spec *was =
		from != NULL ? from->spec.task.container : NULL;

	if (to->spec.task.container == NULL ||
	    !socket_is_mounted_writable(to->spec.task.container) ||
	    state_count(w->v.state, OBJECT_NODE) == 1 ||
	    !may_run_on_manager(w->v.state, &to->spec.task))
		return;
	if (was != NULL &&
	    (socket_is_meant(was, false) || socket_is_mounted_writable(was)) &&
	    may_run_on_manager(w->v.state, &from->spec.task))
		return;
	ask(w, IMPACT_TOPIC_SOCKET, to->spec.name,
	    arena_printf(w->a,
			 "%s mounts the API socket, which would make it root "
			 "on every host and give it every stack's secrets. If "
			 "it only reads, mount the socket with \":ro\". If it "
			 "must control the cluster, give it the "
			 "label " LABEL_SOCKET "=" SOCKET_OWN,
			 to->spec.name));
}

/* ---- a request ----------------------------------------------------------- */

static void
ask_about_service(struct assessment *w, const struct service *from,
		  const struct service *to)
{
	ask_about_ports(w, from, to->spec.name, to->spec.endpoint);
	ask_about_socket(w, from, to);
}

void
exposure_assess(struct assessment *w)
{
	const struct tx *tx = &w->c->ret->tx;

	for (size_t i = 0; i < tx->count; i++) {
		const struct object *o = tx->ops[i].object;
		const void *before, *after = o;

		if (o == NULL)
			continue;
		before = state_get(w->v.state, o->type, o->id);
		/* Docker's client could not answer. */
		if (o->type == OBJECT_SERVICE &&
		    (asks(after) || impact_is_own_update(w)))
			ask_about_routes(w, before, after);
		if (o->type == OBJECT_SERVICE && asks(after))
			ask_about_service(w, before, after);
		else if (o->type == OBJECT_TASK && before == NULL &&
			 task_is_one_off(after))
			ask_about_one_off(w, after);
	}
}
