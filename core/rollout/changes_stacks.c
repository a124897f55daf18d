/*
 * changes_stacks.c - the changes of changes.h that concern whole stacks. A row
 * names a stack if one of its services is affected.
 */
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/settings.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/protect.h"
#include "core/protocol/stack.h"
#include "core/protocol/volume/protection.h"
#include "core/rollout/changes.h"

/* A service, and the other objects of its cluster. */
struct subject {
	const struct service_spec *s;
	const struct container_spec *c;
	const struct holdings *h;
	struct arena *a;
};

static bool
has(const struct subject *x, enum behavior b)
{
	return behavior_has(&x->s->labels, b) && !mode_is_job(mode_of(x->s));
}

static bool
writes_to_volume(const struct container_spec *c)
{
	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (c->mounts.v[i].type == MOUNT_VOLUME &&
		    !c->mounts.v[i].read_only)
			return true;
	return false;
}

static bool
has_routes(const struct subject *x)
{
	return routes_of(x->s->endpoint).count > 0;
}

/* ---- deployments --------------------------------------------------------- */

static bool
is_rolled_back(const struct subject *x)
{
	return has(x, BEHAVIOR_ROLLS_BACK_STACK);
}

static bool
has_verified_routes(const struct subject *x)
{
	return has(x, BEHAVIOR_VERIFIES_ROUTES) && has_routes(x);
}

static bool
is_rolled_back_with_data(const struct subject *x)
{
	return is_rolled_back(x) && writes_to_volume(x->c);
}

static bool
was_awaited(const struct subject *x)
{
	return has(x, BEHAVIOR_FOLLOWS_RESTART_KEY) &&
	       restart_condition_of(&x->s->task) == RESTART_NONE;
}

static bool
has_unprotected_data(const struct subject *x)
{
	return !str_empty(kvs_get(&x->s->labels, STACK_LABEL)) &&
	       !has(x, BEHAVIOR_REFUSES_RISKS) && !mode_is_job(mode_of(x->s)) &&
	       writes_to_volume(x->c);
}

static bool
has_unchecked_hooks(const struct subject *x)
{
	return x->c->post_start.count > 0 &&
	       (x->c->healthcheck == NULL || x->c->healthcheck->test.count < 2);
}

/* ---- containers ---------------------------------------------------------- */

static bool
keeps_container(const struct subject *x)
{
	return has(x, BEHAVIOR_KEEPS_CONTAINER);
}

static bool
drains_start_first(const struct subject *x)
{
	return has(x, BEHAVIOR_DRAINS_START_FIRST) && x->h->nodes.count > 1 &&
	       !writes_to_volume(x->c) && x->s->endpoint != NULL &&
	       (has_routes(x) || x->s->endpoint->ports.count > 0);
}

static bool
is_spread(const struct subject *x)
{
	return has(x, BEHAVIOR_SPREADS_REPLICAS) && x->h->nodes.count > 1 &&
	       mode_of(x->s) == MODE_REPLICATED && service_replicas(x->s) > 1 &&
	       !writes_to_volume(x->c);
}

static bool
begins_to_keep_volumes(const struct subject *x)
{
	return has(x, BEHAVIOR_KEEPS_ANONYMOUS_VOLUMES) &&
	       !behavior_has_by_mode(&x->s->labels,
				     BEHAVIOR_KEEPS_ANONYMOUS_VOLUMES) &&
	       kvs_get(&x->s->labels, LABEL_EPHEMERAL) == NULL;
}

static bool
has_one_named_replica(const struct subject *x)
{
	return has(x, BEHAVIOR_RESOLVES_OWN_ADDRESS) &&
	       !str_empty(x->c->hostname) && mode_of(x->s) == MODE_REPLICATED &&
	       service_replicas(x->s) == 1;
}

/* ---- data ---------------------------------------------------------------- */

/* The API does not say which secrets are seeds. A seed has its mount's target.
 */
static bool
has_seed(const struct subject *x)
{
	for (uint32_t i = 0; i < x->c->secrets.count; i++)
		for (uint32_t k = 0; k < x->c->mounts.count; k++)
			if (x->c->secrets.v[i].file != NULL &&
			    str_eq(x->c->secrets.v[i].file->name,
				   x->c->mounts.v[k].target))
				return true;
	return false;
}

static struct protection
protection_at(const struct subject *x, const struct mount *m)
{
	const struct kvs own =
		m->volume != NULL ? m->volume->labels : (struct kvs){ 0 };
	const struct kvs labels = protect_inherit(own, &x->s->labels, x->a);

	return m->type == MOUNT_VOLUME ? protection_of(&labels)
				       : (struct protection){ 0 };
}

static bool
has_standby(const struct subject *x)
{
	for (uint32_t i = 0; i < x->c->mounts.count; i++)
		if (protection_at(x, &x->c->mounts.v[i]).standbys > 0)
			return x->h->nodes.count > 1;
	return false;
}

static bool
has_other_protection(const struct subject *x, struct protection p)
{
	for (uint32_t i = 0; x->c != NULL && i < x->c->mounts.count; i++) {
		const struct protection q =
			protection_at(x, &x->c->mounts.v[i]);

		if (q.standbys > 0 &&
		    (q.fails_over != p.fails_over || q.every_ns != p.every_ns ||
		     q.max_loss_ns != p.max_loss_ns ||
		     q.lease_ns != p.lease_ns))
			return true;
	}
	return false;
}

static bool
has_mixed_protection(const struct subject *x)
{
	const char *stack = kvs_get(&x->s->labels, STACK_LABEL);

	for (uint32_t i = 0; stack != NULL && i < x->c->mounts.count; i++) {
		const struct protection p =
			protection_at(x, &x->c->mounts.v[i]);

		for (size_t k = 0; p.standbys > 0 && k < x->h->services.count;
		     k++) {
			const struct service *o = x->h->services.v[k];
			const struct subject other = { &o->spec,
						       o->spec.task.container,
						       x->h, x->a };

			if (str_eq(service_stack(o), stack) &&
			    has_other_protection(&other, p))
				return true;
		}
	}
	return false;
}

/* ---- the table ----------------------------------------------------------- */

static const struct row {
	enum swarm_release since;
	bool (*concerns)(const struct subject *x);
	const char *what, *remedy;
	/* The change only corrects one of the previous release, so it is not
	 * listed for an upgrade that skips that release. */
	bool is_correction;
} rows[] = {
	{ RELEASE_0_6, is_rolled_back,
	  .what = "a failed deployment rolls back the whole stack, except for "
		  "its data",
	  "to opt out, set failure_action: pause in update_config" },
	{ RELEASE_0_6, has_verified_routes,
	  .what = "an update fails if a route that worked then answers with "
		  "server errors",
	  "to opt out, set failure_action: continue in update_config" },
	{ RELEASE_0_6, keeps_container,
	  .what = "a container keeps its own files through a crash or a "
		  "restart, including a stale PID file",
	  "use tmpfs for files that must not survive" },
	{ RELEASE_0_6, was_awaited,
	  .what = "a deployment no longer waits for a service to end because "
		  "of its name or restart: \"no\"",
	  "if it is a migration, declare it as a job" },
	{ RELEASE_0_6, has_unprotected_data,
	  .what = "in an unprotected stack, most risky changes by the stack, "
		  "service and node commands only print a warning",
	  "to have them rejected, add x-protect: true", true },
	{ RELEASE_0_6, has_seed,
	  .what = "a file that you delete from a writable project directory is "
		  "also deleted in the cluster, and a conflict stops the "
		  "deployment",
	  "to stop updating a directory, deploy with --accept keep:PATH" },
	{ RELEASE_0_6, has_standby,
	  .what = "a reboot or shutdown of their host may switch volumes to "
		  "their standbys",
	  "to keep them on the host, first run \"swarm node drain "
	  "--keep-volumes\"" },
	{ RELEASE_0_6, drains_start_first,
	  .what = "a drain starts the new container before it stops the old "
		  "one",
	  "if two must not run together, set order: stop-first in "
	  "update_config" },
	{ RELEASE_0_6, is_spread,
	  .what = "replicas that all run on one host are spread over the hosts",
	  "to keep them together, add a placement constraint" },

	{ RELEASE_0_7, is_rolled_back_with_data,
	  .what = "a slow start is no longer rolled back, and an automatic "
		  "rollback does not downgrade a database that has started",
	  "to limit the wait, pass --wait-timeout to \"compose up\", or "
	  "--timeout to other commands; to restore everything, run \"swarm "
	  "rollback --with-data\"",
	  true },
	{ RELEASE_0_7, has_seed,
	  .what = "a file that is missing from the project is deleted in the "
		  "cluster only if git tracked it, or if the same checkout "
		  "uploaded it",
	  "delete other files in the container; make archives with \"git "
	  "archive\"",
	  true },
	{ RELEASE_0_7, begins_to_keep_volumes,
	  .what = "in stack mode, too, a protected stack's replicas keep their "
		  "host names and anonymous volumes, which pin them to their "
		  "hosts",
	  "if the volumes contain caches or code, add the "
	  "label " LABEL_EPHEMERAL },
	{ RELEASE_0_7, has_one_named_replica,
	  .what = "for other services, the hostname of a single replica "
		  "resolves to its service's virtual IP",
	  "if a program needs the container's own address, use tasks.SERVICE" },
	{ RELEASE_0_7, has_unchecked_hooks,
	  .what = "a task counts as starting until its post_start hooks have "
		  "ended",
	  "start a command that never ends in the background" },
	{ RELEASE_0_7, has_mixed_protection,
	  .what = "a stack's volumes on one host sync and fail over together; "
		  "if one has a standby without automatic failover, none fails "
		  "over",
	  "give all of them swarm.on-loss: standby, or use x-protect: "
	  "failover" },
};

static struct strings
stacks_of(const struct row *row, const struct holdings *h, struct arena *a)
{
	struct strings ret = { 0 };

	for (size_t i = 0; i < h->services.count; i++) {
		const struct service *s = h->services.v[i];
		const struct subject x = { &s->spec, s->spec.task.container, h,
					   a };
		const char *stack = service_stack(s);

		if (x.c != NULL && row->concerns(&x))
			strings_add(
				&ret, a,
				str_empty(stack)
					? arena_printf(a, "service %s",
						       s->spec.name)
					: arena_printf(a, "stack %s", stack));
	}
	return ret;
}

void
changes_add_stacks(enum swarm_release from, const struct holdings *h,
		   struct arena *a, struct changed_list *to)
{
	for (const struct row *r = rows; r < rows + ARRAY_LEN(rows); r++) {
		struct changed c = { r->what, .remedy = r->remedy };

		if (r->is_correction ? r->since == from + 1 : r->since > from)
			c.objects = stacks_of(r, h, a);
		if (c.objects.count > 0)
			*array_push(to, a) = c;
	}
}

bool
changes_exist_for_stacks(enum swarm_release from)
{
	return rows[ARRAY_LEN(rows) - 1].since > from;
}
