/* one_off.c - a deployer may run a service that is behind a profile, such as a
 * migration, if it has only what the deployer's other services have. */
#include <errno.h>
#include <string.h>

#include "core/api/rights/rights_impl.h"
#include "core/base/str.h"
#include "core/model/compose_names.h"
#include "core/codec/strings.h"
#include "core/protocol/one_off.h"
#include "core/protocol/socket_scope.h"

struct siblings {
	const struct service **v;
	uint32_t count;
};

static struct siblings
siblings_of(const struct holder *h, const char *stack)
{
	struct siblings ret = { 0 };
	struct err ignored;

	state_each (struct service, s, h->state, OBJECT_SERVICE)
		if (str_eq(service_stack(s), stack) &&
		    reach_check(h, stack, s->spec.name, &s->spec.task,
				&ignored) == 0)
			*array_push(&ret, h->a) = s;
	return ret;
}

static bool
has_mount(const struct siblings *all, const struct mount *m)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const struct container_spec *c = all->v[i]->spec.task.container;

		for (uint32_t k = 0; k < c->mounts.count; k++) {
			struct mount theirs = c->mounts.v[k];

			theirs.target = m->target;
			theirs.read_only |= m->read_only;
			if (model_equal(&mount_type, &theirs, m))
				return true;
		}
	}
	return m->type == MOUNT_TMPFS;
}

static bool
has_network(const struct siblings *all,
	    const struct network_attachment_config *at)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const struct task_spec *t = &all->v[i]->spec.task;

		for (uint32_t k = 0; k < t->networks.count; k++)
			if (str_eq(t->networks.v[k].target, at->target) &&
			    str_eq(t->networks.v[k].service, at->service))
				return true;
	}
	return false;
}

/* Its other settings are those of one sibling, or the defaults; in either case
 * with that sibling's placement. */
static const char *
odd_fields(const struct siblings *all, const struct task_spec *t,
	   struct arena *a)
{
	const char *odd = "its stack";

	for (uint32_t i = 0; odd != NULL && i < all->count; i++) {
		const struct task_spec *theirs = &all->v[i]->spec.task;
		struct container_spec c = {
			.isolation = theirs->container->isolation
		};
		const struct task_spec plain = { &c,
						 .placement = theirs->placement,
						 .runtime = theirs->runtime };

		odd = fields_unlike_sibling(theirs, t, a) != NULL
			      ? fields_unlike_sibling(&plain, t, a)
			      : NULL;
	}
	return odd;
}

static const char *
first_violation(const struct holder *h, const struct task *t)
{
	const struct siblings all = siblings_of(h, task_stack(t));
	const struct container_spec *c = t->spec.container;

	if (!str_starts(t->service_name,
			arena_printf(h->a, "%s_", task_stack(t))) ||
	    state_named(h->state, OBJECT_SERVICE, t->service_name) != NULL)
		return "its name";
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (!has_mount(&all, &c->mounts.v[i]) ||
		    strstr(str_or(c->mounts.v[i].source, ""), "{{") != NULL)
			return arena_printf(h->a, "Mounts[%s]",
					    c->mounts.v[i].target);
	for (uint32_t i = 0; i < t->spec.networks.count; i++)
		if (!has_network(&all, &t->spec.networks.v[i]))
			return "Networks";
	if (t->spec.networks.count == 0)
		return "Networks";
	return kvs_get(&c->labels, LABEL_SOCKET) != NULL
		       ? "Labels[" LABEL_SOCKET "]"
		       : odd_fields(&all, &t->spec, h->a);
}

int
one_off_check(const struct holder *h, const struct control *c,
	      const struct task *t, struct err *e)
{
	const struct service like = { .spec = { .name = t->service_name,
						.labels = t->service_labels,
						.task = t->spec },
				      .pin = t->pin };
	const char *odd = first_violation(h, t);

	if (odd != NULL)
		return err_set(e, -EACCES,
			       "%s is not deployed, and differs in %s from the "
			       "services that %s may change: ask an admin to "
			       "deploy it with its --profile",
			       t->service_name, odd, h->user->name);
	return contents_check_uses(h, NULL, &like.spec, e)
		       ?: image_check_change(h, c->env, NULL, &like, e);
}

/* A container's name is a DNS name in networks that other stacks may share. */
bool
rights_allow_one_off(struct control *c, const char *stack,
		     const struct one_off_options *o)
{
	const char *name = c->r->params.name;
	const char *prefix = arena_printf(c->a, "%s-", stack);
	const char *what = NULL;

	if (!rights_are_limited(c->r))
		return true;
	if (name != NULL && (!str_starts(name, prefix) ||
			     strchr(name + strlen(prefix), '.') != NULL))
		what = arena_printf(c->a,
				    "choose a name that has a dot or does not "
				    "begin with \"%s\"",
				    prefix);
	for (uint32_t i = 0; i < o->labels.count; i++)
		if (!fields_have_label(o->labels.v[i].key))
			what = arena_printf(c->a, "set the label %.100s",
					    o->labels.v[i].key);
	if (o->ports.count > 0 || o->uses_aliases)
		what = "give a one-off container ports or aliases";
	if (what != NULL)
		control_error(c->ret, 403, "%s is a deployer, and may not %s",
			      c->r->login, what);
	return what == NULL;
}
