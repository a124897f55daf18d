/* network.c - lists and inspects networks. */
#include <stdio.h>
#include <string.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/manager/node_grace.h"
#include "core/manager/allocator/allocator.h"
#include "core/api/network/network.h"
#include "core/manager/validate/validate.h"
#include "core/model/naming.h"
#include "core/protocol/pattern.h"

/* ---- one network -------------------------------------------------------- */

static void
put_if(struct json *w, const char *key, const char *s)
{
	if (!str_empty(s))
		json_put_str(w, key, s);
}

/* Each node has its own network with the name bridge. */
static void
put_bridge_ipam(struct json *w, const char *subnet)
{
	char gateway[IP_TEXT_MAX];
	struct ip_net net;

	if (!ip_net_parse(subnet, &net) || !ip_is_v4(&net.ip))
		return;
	ip_v4_format(ip_v4(&net.ip) + 1, gateway);
	json_open(w, '{');
	json_put_str(w, "Subnet", subnet);
	json_put_str(w, "Gateway", gateway);
	json_close(w, '}');
}

/* Shows the allocated subnet or, until there is one, the requested subnet. */
static void
put_ipam(const struct control *c, struct json *w, const struct network *n)
{
	const char *subnet = str_or(n->subnet, n->ipam.subnet);

	json_put_open(w, "IPAM", '{');
	json_put_str(w, "Driver", "default");
	json_key(w, "Options");
	json_nil(w);
	json_put_open(w, "Config", '[');
	if (!network_is_overlay(n) && str_eq(n->driver, "bridge") &&
	    c->env->egress_subnet) {
		put_bridge_ipam(w, c->env->egress_subnet);
	} else if (!str_empty(subnet)) {
		json_open(w, '{');
		json_put_str(w, "Subnet", subnet);
		put_if(w, "IPRange", n->ipam.ip_range);
		put_if(w, "Gateway", str_or(n->gateway, n->ipam.gateway));
		if (n->ipam.auxiliary.count > 0)
			kvs_json_put(w, "AuxiliaryAddresses",
				     &n->ipam.auxiliary);
		json_close(w, '}');
	}
	json_close(w, ']');
	json_close(w, '}');
}

/* Returns the network's options and its allocated VXLAN ID, either allocated in
 * a or borrowed from n. */
static struct kvs
control_network_options(const struct network *n, struct arena *a)
{
	char vni[24];

	if (n->vni == 0 || n->node_id != NULL)
		return n->options;
	snprintf(vni, sizeof(vni), "%llu", (unsigned long long)n->vni);
	return kvs_with(&n->options, a, NETWORK_OPTION_VNI,
			arena_strdup(a, vni));
}

/* Docker's client shows the predefined networks as local to each node. A client
 * that looks for networks for a service asks for the scope swarm. */
static const char *
scope_of(const struct control *c, const struct network *n)
{
	if (n->node_id != NULL)
		return "local";
	if (network_is_overlay(n) || str_eq(c->r->params.scope, "swarm"))
		return "swarm";
	return "local";
}

/* Networks have their own JSON layout in Docker, unlike other cluster
 * objects. */
static void
put_network(struct control *c, const struct network *n, struct json *w)
{
	struct kvs options = control_network_options(n, c->a);
	char created[TIME_TEXT_MAX];

	time_format(n->head.created_at, created);
	json_put_str(w, "Name", n->name);
	json_put_str(w, "Id", n->head.id);
	json_put_str(w, "Created", created);
	json_put_str(w, "Scope", scope_of(c, n));
	json_put_str(w, "Driver", n->driver);
	json_put_bool(w, "EnableIPv4", true);
	json_put_bool(w, "EnableIPv6", false);
	put_ipam(c, w, n);
	json_put_bool(w, "Internal", n->internal);
	json_put_bool(w, "Attachable", n->attachable);
	json_put_bool(w, "Ingress", n->ingress);
	json_key(w, "ConfigFrom");
	json_raw(w, "{\"Network\":\"\"}");
	json_put_bool(w, "ConfigOnly", false);
	kvs_json_put(w, "Options", &options);
	kvs_json_put(w, "Labels", &n->labels);
}

/* ---- what a client sees ------------------------------------------------- */

bool
control_asker_manages(const struct control *c)
{
	const struct node_object *o;

	if (c->r->node_id == NULL)
		return true;
	o = state_get(c->env->state, OBJECT_NODE, c->r->node_id);
	return o != NULL && o->role == ROLE_MANAGER;
}

/* As in Docker, a worker knows the networks that its tasks use, and a host does
 * not know those of other hosts. */
static bool
is_seen(const struct control *c, const struct network *n)
{
	const struct node_object *o;

	if (n->leaving || n->node_id != NULL)
		return !n->leaving && str_eq(n->node_id, control_asker(c));
	if (!network_is_overlay(n) || control_asker_manages(c))
		return true;
	o = state_get(c->env->state, OBJECT_NODE, c->r->node_id);
	for (uint32_t i = 0; o != NULL && i < o->attachments.count; i++)
		if (str_eq(o->attachments.v[i].network_id, n->head.id))
			return true;
	return false;
}

/* ---- without a manager -------------------------------------------------- */

/* Every host has these networks. */
static const struct network bridge = { .head.id = "bridge",
				       .name = "bridge",
				       .driver = "bridge" };
static const struct network host = { .head.id = "host",
				     .name = "host",
				     .driver = "host" };
static const struct network none = { .head.id = "none",
				     .name = "none",
				     .driver = "null" };
static const void *const own[] = { &bridge, &host, &none };

static const struct network *
find_network(struct control *c, const char *name)
{
	const struct network *n;

	if (c->env->state) {
		n = control_find(c, OBJECT_NETWORK, name);
		if (!n || is_seen(c, n))
			return n;
	}
	for (size_t i = 0; i < ARRAY_LEN(own) && !c->env->state; i++)
		if (str_eq(((const struct network *)own[i])->name, name))
			return own[i];
	control_error(c->ret, 404, "network %s not found", name);
	return NULL;
}

/* ---- list --------------------------------------------------------------- */

/* A network dangles if nothing uses it. Predefined networks never do. */
static bool
dangling_matches(const struct control *c, const struct filters *f,
		 const struct network *n)
{
	bool dangles;

	if (!filters_get(f, "dangling"))
		return true;
	dangles = network_is_overlay(n) && !control_network_in_use(c, n);
	return filters_match(f, "dangling", dangles ? "true" : "false") ||
	       filters_match(f, "dangling", dangles ? "1" : "0");
}

static bool
matches(const struct control *c, const struct filters *f,
	const struct patterns *names, const struct network *n)
{
	const char *type = network_is_overlay(n) ? "custom" : "builtin";

	return is_seen(c, n) && patterns_match(names, n->name) &&
	       control_filter_prefix(f, "id", n->head.id) &&
	       filters_match(f, "driver", n->driver) &&
	       filters_match(f, "scope", scope_of(c, n)) &&
	       filters_match(f, "type", type) && dangling_matches(c, f, n) &&
	       filters_match_labels(f, "label", &n->labels);
}

void
control_network_list(struct control *c)
{
	static const char *const allowed[] = { "dangling", "driver", "id",
					       "label",	   "name",   "scope",
					       "type",	   NULL };
	static const char *const types[] = { "custom", "builtin", NULL };
	static const char *const truths[] = { "true", "false", "1", "0", NULL };
	const struct state *s = c->env->state;
	struct object_span all = { own, ARRAY_LEN(own) };
	const struct network *n;
	struct control_list l;
	struct patterns *names;
	struct filters f;

	if (!control_filters(c, allowed, &f) ||
	    !control_filter_words(c, &f, "type", types) ||
	    !control_filter_words(c, &f, "dangling", truths))
		return;
	names = patterns_new(filters_get(&f, "name"));
	if (s != NULL)
		all = state_all(s, OBJECT_NETWORK);
	control_list_begin(c, all, &l);
	while ((n = control_list_each(&l)) != NULL) {
		struct json w = { 0 };

		if (!matches(c, &f, names, n))
			continue;
		w.out = control_list_next(&l);
		json_open(&w, '{');
		put_network(c, n, &w);
		json_key(&w, "Containers");
		json_raw(&w, "{}");
		json_close(&w, '}');
	}
	control_list_end(&l);
	patterns_free(names);
}

/* ---- inspect ------------------------------------------------------------ */

void
control_network_inspect(struct control *c)
{
	const struct network *n = find_network(c, c->r->target);
	struct json w = { .out = &c->ret->body };

	if (!n)
		return;
	c->ret->status = 200;
	json_open(&w, '{');
	put_network(c, n, &w);
	control_network_put_members(c, n, &w);
	json_close(&w, '}');
	buf_putc(&c->ret->body, '\n');
}

/* ---- the networks of a task --------------------------------------------- */

static struct ipam_options
ipam_of(const struct network *n, struct arena *a)
{
	struct ipam_range *range = arena_alloc(a, sizeof(*range));
	struct ipam_options o = { .driver.name = "default" };

	range->subnet = str_or(n->subnet, n->ipam.subnet);
	range->range = n->ipam.ip_range;
	range->gateway = str_or(n->gateway, n->ipam.gateway);
	if (str_empty(range->subnet))
		return o;
	o.configs.v = range;
	o.configs.count = 1;
	return o;
}

static struct attached_network *
attached(const struct network *n, struct arena *a)
{
	struct attached_network *to = arena_alloc(a, sizeof(*to));
	struct attached_spec *s = &to->spec;

	to->head.id = n->head.id;
	to->head.version = n->head.version;
	to->head.created_at = n->head.created_at;
	to->head.updated_at = n->head.updated_at;
	s->name = n->name;
	s->labels = n->labels;
	s->driver = (struct driver){ n->driver, n->options };
	s->internal = n->internal;
	s->attachable = n->attachable;
	s->ingress = n->ingress;
	s->scope = "swarm";
	to->driver_state.name = n->driver;
	to->driver_state.options = control_network_options(n, a);
	to->ipam = s->ipam = ipam_of(n, a);
	return to;
}

struct task
control_task_shown(const struct control *c, const struct task *t)
{
	struct task shown = *t;
	uint32_t count = t->networks.count;

	node_grace_show_task(c->env->state, c->env->now, c->a, &shown);
	shown.status.lost = !task_state_ended(t->status.state) &&
			    state_task_is_lost(c->env->state, t);
	if (count == 0)
		return shown;
	shown.networks.v =
		arena_dup(c->a, t->networks.v, count * sizeof(*t->networks.v));
	shown.networks.count = 0;
	for (uint32_t i = 0; i < count; i++) {
		struct network_attachment *at =
			&shown.networks.v[shown.networks.count];
		const struct network *n =
			state_get(c->env->state, OBJECT_NETWORK,
				  t->networks.v[i].network_id);

		if (str_eq(t->networks.v[i].network_id, NETWORK_NONE))
			continue;
		*at = t->networks.v[i];
		shown.networks.count++;
		if (n)
			at->network = attached(n, c->a);
	}
	return shown;
}
