/*
 * access.c - before 0.8.0, a published port bypassed the host's firewall, and a
 * read-only mount of the API socket gave the whole API. A site may depend on
 * either, so the cluster keeps both for what uses them
 * (core/model/proxy/access.h).
 */
#include "core/model/proxy/access.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/migration/migration_impl.h"
#include "core/model/naming.h"
#include "core/model/port.h"
#include "core/model/rollout.h"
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

static void
keep_all(struct recording *r, const struct state *s)
{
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
}

static bool
has_upgraded_manager(const struct state *s)
{
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (n->role == ROLE_MANAGER &&
		    release_of_version(str_or(n->upgraded_from,
					      n->description.engine.version)) <
			    RELEASE_0_8)
			return true;
	return false;
}

/* Returns when the open upgrade of the managers to 0.8.0 began, or 0. */
static int64_t
upgrade_began_at(const struct state *s)
{
	state_each (struct rollout, u, s, OBJECT_ROLLOUT)
		if (u->kind == ROLLOUT_UPGRADE && !u->is_finished &&
		    release_of_version(u->from) < RELEASE_0_8 &&
		    has_upgraded_manager(s))
			return u->head.created_at;
	return 0;
}

/* An upgrade that was rolled back may have left a record, which is missing what
 * was deployed since. */
void
migrate_access(const struct state *s, const void *object, struct tx *tx)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct cluster *c = object;
	struct recording r = { .kept.upgrade_began_at = upgrade_began_at(s),
			       .a = &a };
	struct cluster *to;

	if (c->kept_access != NULL &&
	    c->kept_access->upgrade_began_at >= r.kept.upgrade_began_at)
		return;
	keep_all(&r, s);
	to = migration_edit(c, tx);
	to->kept_access =
		model_dup(&kept_access_type, &r.kept, object_arena(to));
}
