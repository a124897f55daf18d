/* convert_network_mode.c - whose network a service uses, and its names there:
 * network_mode, container_name and links; and how a proxy finds the others. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/convert_impl.h"
#include "core/model/compose_names.h"
#include "core/model/follower.h"
#include "core/model/naming.h"
#include "core/protocol/socket_scope.h"

#define CONTAINER_PREFIX "container:"

static const struct doc *
services_of(const struct convert *c)
{
	return doc_get(c->top.d, "services");
}

static const char *
text_of(const struct doc *d, const char *key)
{
	return str_or(scalar_text(doc_get(d, key)), "");
}

/* Returns the first service with this container_name, or NULL. */
static const struct doc *
service_named(const struct convert *c, const char *container_name)
{
	const struct doc *all = services_of(c);

	for (uint32_t i = 0; i < all->count && *container_name != '\0'; i++)
		if (str_eq(text_of(&all->v[i], "container_name"),
			   container_name))
			return &all->v[i];
	return NULL;
}

/* ---- names --------------------------------------------------------------- */

static bool
has_names(const struct network_attachment_config *n)
{
	return n->aliases.count > 0; /* at least the service's own */
}

static int
set_container_name(const struct convert *c, const struct cursor *p,
		   struct task_spec *t)
{
	const char *name = text_of(p->d, "container_name");
	const struct doc *first = service_named(c, name);
	struct cursor at;

	if (first == NULL || !fill_get(p, "container_name", &at))
		return 0;
	if (!convert_has_at(c, &at, BEHAVIOR_RESOLVES_CONTAINER_NAME)) {
		convert_notice(
			c, &at, "%s",
			meaning_advice(BEHAVIOR_RESOLVES_CONTAINER_NAME, c->a));
		return 0;
	}
	if (!str_eq(first->key, p->d->key))
		return cursor_fail(&at, c->e,
				   "service %s already has this name",
				   first->key);
	t->container->labels = kvs_with(&t->container->labels, c->a,
					LABEL_CONTAINER_NAME, name);
	for (uint32_t i = 0; i < t->networks.count; i++)
		if (has_names(&t->networks.v[i]))
			strings_add(&t->networks.v[i].aliases, c->a, name);
	return 0;
}

/* Reads "db" and "db:mysql". The first is a name on the network anyway. */
static int
read_links(const struct convert *c, const struct cursor *p, const char *key,
	   struct kvs *ret)
{
	bool is_own = str_eq(key, "links");
	struct cursor all;

	if (!fill_get(p, key, &all))
		return 0;
	for (uint32_t i = 0; i < cursor_count(&all); i++) {
		struct cursor one = cursor_at(&all, i);
		const char *text = str_or(scalar_text(one.d), "");
		size_t len = strcspn(text, ":");
		const char *name = arena_strndup(c->a, text, len);

		if (is_own && doc_get(services_of(c), name) == NULL)
			return cursor_fail(&one, c->e,
					   "there is no service \"%.80s\"",
					   name);
		if (text[len] == ':' && !str_eq(text + len + 1, name))
			*ret = kvs_with(ret, c->a, text + len + 1,
					is_own ? convert_name(c, name) : name);
	}
	return 0;
}

static int
set_links(const struct convert *c, const struct cursor *p, struct task_spec *t)
{
	struct kvs links = { 0 };

	if (read_links(c, p, "external_links", &links) < 0 ||
	    read_links(c, p, "links", &links) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < t->networks.count; i++)
		if (has_names(&t->networks.v[i]))
			t->networks.v[i].links = links;
	return 0;
}

/* A global service is meant to look at each node separately. */
static void
set_socket_scope(const struct convert *c, const struct cursor *p,
		 struct service_spec *s)
{
	struct container_spec *to = s->task.container;
	bool has_socket = false;

	for (uint32_t i = 0; i < to->mounts.count; i++)
		has_socket |= path_is_docker_socket(
			str_or(to->mounts.v[i].source, ""));
	if (!has_socket || mode_is_per_node(mode_of(s)) ||
	    kvs_get(&to->labels, LABEL_SOCKET_SCOPE) != NULL ||
	    !convert_has_at(c, p, BEHAVIOR_SHOWS_ALL_CONTAINERS))
		return;
	to->labels = kvs_with(&to->labels, c->a, LABEL_SOCKET_SCOPE,
			      SOCKET_SCOPE_CLUSTER);
	if (s->task.placement->constraints.count == 0)
		strings_add(&s->task.placement->constraints, c->a,
			    "node.role==manager");
}

/* ---- network_mode -------------------------------------------------------- */

/* The services of a stack reach each other on its network, and no others. */
static bool
is_usual(const char *mode)
{
	return *mode == '\0' || str_eq(mode, "bridge") ||
	       str_eq(mode, "default");
}

static bool
is_borrowed(const char *mode)
{
	return str_starts(mode, FOLLOWER_PREFIX) ||
	       str_starts(mode, CONTAINER_PREFIX);
}

/* Follows a chain of services to the one that has a network. */
static int
find_owner(const struct convert *c, const struct cursor *at,
	   const struct doc **ret)
{
	const char *mode = scalar_text(at->d);

	for (uint32_t i = 0; i < services_of(c)->count; i++) {
		const char *name = strchr(mode, ':') + 1;

		*ret = str_starts(mode, FOLLOWER_PREFIX)
			       ? doc_get(services_of(c), name)
			       : service_named(c, name);
		if (*ret == NULL)
			return cursor_fail(
				at, c->e,
				"\"%.80s\" is not a service of this stack: "
				"write \"service:NAME\" with the name of one",
				name);
		mode = text_of(*ret, "network_mode");
		if (!is_borrowed(mode))
			return 0;
	}
	return cursor_fail(at, c->e,
			   "the services share each other's networks in a "
			   "cycle: one of them needs its own network");
}

static int
follow(const struct convert *c, const struct cursor *at, struct service_spec *s)
{
	struct network_attachment_config *n = s->task.networks.v;
	const struct doc *owner = NULL, *awaited;

	if (find_owner(c, at, &owner) < 0 || owner == NULL)
		return -EINVAL;
	if (s->endpoint->ports.count > 0)
		return cursor_fail(at, c->e,
				   "the service cannot publish ports itself: "
				   "move \"ports\" to the service %s",
				   owner->key);
	n->target = "none";
	n->service = convert_name(c, owner->key);
	awaited = doc_get(doc_get(at->up->d, "depends_on"), owner->key);
	if (str_eq(text_of(awaited, "condition"), "service_healthy"))
		n->driver_opts = kvs_with(&n->driver_opts, c->a,
					  FOLLOWER_AFTER_HEALTHY, "true");
	return 0;
}

/* Compose also drops the ports. A port that was private would now be open. */
static int
drop_ports(const struct convert *c, const struct cursor *at,
	   struct endpoint_spec *e)
{
	bool is_host = str_eq(scalar_text(at->d), "host"), matters = false;

	for (uint32_t i = 0; i < e->ports.count; i++) {
		const struct port_config *p = &e->ports.v[i];

		if (is_host && p->allow.count > 0)
			return cursor_fail(at, c->e,
					   "\"x-allow\" cannot restrict a "
					   "program that uses the host's "
					   "network: use the host's firewall");
		matters |= !is_host || p->host_ip != NULL ||
			   p->published_port != p->target_port;
	}
	if (matters)
		convert_notice(c, at, "\"ports\" has no effect: %s",
			       is_host ? "the program itself chooses the "
					 "host's ports and addresses"
				       : "the service has no network");
	e->ports.v = NULL;
	e->ports.count = 0;
	return 0;
}

static int
set_mode(const struct convert *c, const struct cursor *at,
	 struct service_spec *s)
{
	const char *mode = scalar_text(at->d);
	struct cursor networks;

	if (!is_borrowed(mode) && !str_eq(mode, "host") &&
	    !str_eq(mode, "none"))
		return cursor_fail(
			at, c->e,
			"\"%.80s\" is not one of: host, none, bridge, "
			"service:NAME; a network belongs under \"networks\"",
			mode);
	if (fill_get(at->up, "networks", &networks) &&
	    cursor_count(&networks) > 0)
		return cursor_fail(at, c->e,
				   "it cannot be combined with \"networks\"");
	s->task.networks.v = arena_alloc(c->a, sizeof(*s->task.networks.v));
	s->task.networks.count = 1;
	if (is_borrowed(mode))
		return follow(c, at, s);
	s->task.networks.v[0].target = mode;
	return drop_ports(c, at, s->endpoint);
}

int
convert_network_mode(struct convert *c, const struct cursor *p,
		     struct service_spec *ret)
{
	struct cursor at;
	int r;

	if (!is_usual(text_of(p->d, "network_mode")) &&
	    fill_get(p, "network_mode", &at))
		r = set_mode(c, &at, ret);
	else
		r = convert_attachments(c, p, ret);
	if (r < 0 || set_container_name(c, p, &ret->task) < 0)
		return -EINVAL;
	set_socket_scope(c, p, ret);
	return set_links(c, p, &ret->task);
}
