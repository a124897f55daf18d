/* upgrade.c - see upgrade.h. */
#include "core/manager/upgrade.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/model/cert.h"
#include "core/model/host/encryption.h"
#include "core/model/log_driver.h"
#include "core/model/net_item.h"
#include "core/model/port.h"
#include "core/model/receiver.h"
#include "core/model/rollout.h"
#include "core/model/schedule.h"
#include "core/protocol/registry.h"
#include "core/protocol/socket_scope.h"
#include "core/protocol/stack.h"
#include "core/model/stack/protect.h"

/* Operations are numbered in the order of their releases. */
static const enum op last_ops[] = {
	[RELEASE_0_1] = OP_NETWORK_DISCONNECT,
	[RELEASE_0_2] = OP_CONTAINER_UPDATE,
	[RELEASE_0_3] = OP_SERVICE_USAGE,
	[RELEASE_0_4] = OP_AUDIT_ADD,
	[RELEASE_0_5] = OP_STACK_RISKS,
	[RELEASE_0_6] = OP_SERVICE_LAYERS,
	[RELEASE_0_7] = OP_END - 1,
	[RELEASE_0_8] = OP_END - 1,
};
_Static_assert(ARRAY_LEN(last_ops) == RELEASE_THIS + 1, "a release has no row");

/* ---- the releases that objects need -------------------------------------- */

/* obj may be NULL. */
static enum swarm_release
fields_need(const struct type *t, const void *obj)
{
	return model_needs(t, obj).release;
}

bool
upgrade_is_unprivileged(const struct privileges *p)
{
	return p == NULL || (p->credential_spec == NULL && p->selinux == NULL &&
			     p->seccomp == NULL && p->apparmor == NULL &&
			     !p->no_new_privileges);
}

/* Release 0.1.0 would mount the whole volume, or an empty local one. */
static bool
has_new_mount(const struct container_spec *c)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct volume_options *o = c->mounts.v[i].volume;

		if (o != NULL &&
		    (!str_empty(o->subpath) ||
		     (o->driver != NULL && o->driver->options.count > 0)))
			return true;
	}
	return false;
}

static enum swarm_release
logs_need(const struct driver *d)
{
	return log_driver_kind(d) > LOG_NONE ? RELEASE_0_2 : RELEASE_0_1;
}

static enum swarm_release
template_needs(const struct task_spec *spec)
{
	struct task_spec t = *spec;
	struct container_spec c = { 0 };

	if (t.container != NULL)
		c = *t.container;
	if (upgrade_is_unprivileged(c.privileges))
		c.privileges = NULL;
	t.container = &c;
	/* An earlier node would give the whole API. */
	if (str_eq(kvs_get(&c.labels, LABEL_SOCKET), SOCKET_READ))
		return RELEASE_0_4;
	return release_later(fields_need(&task_spec_type, &t),
			     has_new_mount(&c) ? RELEASE_0_2
					       : logs_need(t.log_driver));
}

/* Release 0.1.0 pauses at the first failure, whatever the spec says. */
static bool
handles_failures(const struct update_config *u)
{
	return u != NULL &&
	       (u->max_failure_ratio > 0 || u->failure_action > FAILURE_PAUSE);
}

/* spec may be NULL. */
static enum swarm_release
spec_needs(const struct service_spec *spec)
{
	struct service_spec rest;
	enum swarm_release r;

	if (spec == NULL)
		return RELEASE_0_1;
	rest = *spec;
	rest.task = (struct task_spec){ 0 };
	r = release_later(template_needs(&spec->task),
			  fields_need(&service_spec_type, &rest));
	/* 0.2.0 would run a job with a schedule at each update. */
	if (schedule_of(spec, NULL) || port_balance(spec) > BALANCE_ROUND_ROBIN)
		r = release_later(r, RELEASE_0_3);
	if (endpoint_routes_to_host(spec->endpoint, &spec->task))
		r = release_later(r, RELEASE_0_4);
	if (protect_level_of(&spec->labels) >= PROTECT_ON)
		r = release_later(r, RELEASE_0_5);
	if (handles_failures(spec->update) || handles_failures(spec->rollback))
		r = release_later(r, RELEASE_0_2);
	return r;
}

static enum swarm_release
service_needs(const struct service *s)
{
	enum swarm_release r = release_later(spec_needs(&s->spec),
					     spec_needs(s->previous_spec));

	for (uint32_t i = 0; i < s->endpoint.ports.count; i++)
		if (s->endpoint.ports.v[i].mesh_port != 0)
			r = release_later(r, RELEASE_0_4);
	if (s->unnamed.count > 0 || s->stopped_at != 0)
		r = release_later(r, RELEASE_0_4);
	if (!str_empty(s->unnamed_key))
		r = release_later(r, RELEASE_0_7);
	return str_empty(s->registry_auth) ? r : release_later(r, RELEASE_0_2);
}

enum swarm_release
upgrade_task_needs(const struct task *t)
{
	enum swarm_release r = release_later(template_needs(&t->spec),
					     logs_need(t->log_driver));

	if (!str_empty(t->system))
		return release_later(r, RELEASE_0_3);
	if (!str_empty(t->unnamed_key))
		r = release_later(r, RELEASE_0_7);
	/* The node of such a container has read its ports itself. */
	if (t->standalone == NULL || str_empty(t->node_id))
		r = release_later(
			r, fields_need(&endpoint_spec_type, t->endpoint));
	if (t->standalone != NULL || t->job_iteration != NULL)
		r = release_later(r, RELEASE_0_2);
	return r;
}

/* Release 0.1.0 would confuse two hosts' networks of the same name, keep using
 * one that is leaving, and allocate excluded addresses. */
static enum swarm_release
network_needs(const struct network *n)
{
	return n->node_id != NULL || n->leaving || n->excluded.count > 0
		       ? RELEASE_0_2
		       : RELEASE_0_1;
}

enum swarm_release
upgrade_needs(const void *object)
{
	enum object_type type = ((const struct object *)object)->type;

	if (type == OBJECT_TASK)
		return upgrade_task_needs(object);
	if (type == OBJECT_SERVICE)
		return service_needs(object);
	if (type == OBJECT_NETWORK)
		return network_needs(object);
	/* An earlier leader would let all nodes send plain text. */
	if (type == OBJECT_CLUSTER && encryption_of(object) != ENCRYPTION_OFF)
		return RELEASE_0_6;
	if (type == OBJECT_RECEIVER &&
	    ((const struct receiver *)object)->spec.format > RECEIVER_NTFY)
		return RELEASE_0_4;
	return release_later(object_traits(type)->since,
			     fields_need(object_table(type), object));
}

/* ---- the releases of nodes ----------------------------------------------- */

static bool
is_manager(const struct node_object *n)
{
	return n->raft_id != 0 || n->role == ROLE_MANAGER ||
	       n->spec.role == ROLE_MANAGER;
}

static bool
is_there(const struct node_object *n)
{
	return is_manager(n) || n->status.state != NODE_DOWN;
}

static enum swarm_release
release_of_node(const struct node_object *n)
{
	return release_of_version(n->description.engine.version);
}

bool
upgrade_is_older(const struct node_object *n, enum swarm_release r)
{
	return !str_empty(n->description.engine.version) &&
	       release_of_node(n) < r;
}

/* Returns whether a rollback may bring back a release before r. */
static bool
may_go_below(const struct state *s, enum swarm_release r)
{
	state_each (struct rollout, u, s, OBJECT_ROLLOUT)
		if (u->kind == ROLLOUT_UPGRADE && !u->is_finished)
			return release_of_version(u->from) < r;
	return false;
}

static bool
has_older(const struct state *s, enum swarm_release r, bool managers_only)
{
	if (may_go_below(s, r))
		return true;
	state_each (struct node_object, n, s, OBJECT_NODE)
		if ((!managers_only || is_manager(n)) && upgrade_is_older(n, r))
			return true;
	return false;
}

bool
upgrade_has_older_node(const struct state *s, enum swarm_release r)
{
	return has_older(s, r, false);
}

bool
upgrade_has_older_manager(const struct state *s, enum swarm_release r)
{
	return has_older(s, r, true);
}

bool
upgrade_is_due(const struct node_object *n)
{
	return upgrade_is_older(n, RELEASE_0_3);
}

bool
upgrade_has_old_manager(const struct state *s)
{
	return has_older(s, RELEASE_0_3, true);
}

bool
upgrade_lists_volumes(const char *version)
{
	return release_of_version(version) >= RELEASE_0_2;
}

bool
upgrade_keeps_containers(const struct node_object *n)
{
	return release_of_node(n) >= RELEASE_0_3;
}

static void
put_again(const void *object, struct tx *tx)
{
	tx_put(tx, object_clone(object),
	       ((const struct object *)object)->version.index);
}

/* The tables have this node's previous release until it has reported. */
static bool
has_first_manager(const struct state *s, const char *self_id)
{
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (is_manager(n) && upgrade_is_older(n, RELEASE_0_2) &&
		    !str_eq(n->head.id, self_id))
			return true;
	return false;
}

void
upgrade_rewrite(const struct state *s, const char *self_id, struct tx *tx)
{
	if (!has_first_manager(s, self_id))
		return;
	state_each (struct service, v, s, OBJECT_SERVICE) {
		struct task_span tasks = state_tasks_of_service(s, v->head.id);

		put_again(v, tx);
		for (size_t k = 0; k < tasks.count; k++)
			put_again(tasks.v[k], tx);
	}
}

/* ---- requests ------------------------------------------------------------ */

static int
refuse(enum swarm_release r, const char *which, const char *names,
       struct err *e)
{
	return err_set(e, -EAGAIN,
		       "this needs swarm %s on all %s: first upgrade %s",
		       release_name(r), which, names);
}

/* Fails with the names of the nodes that count and are older than r. A node
 * that has not reported its version yet counts as old. */
static int
check_nodes(const struct state *s, enum swarm_release r,
	    bool (*counts)(const struct node_object *n), const char *which,
	    struct err *e)
{
	owned(buf_fini) struct buf old = { 0 };

	if (r <= RELEASE_0_1)
		return 0;
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (counts(n) && release_of_node(n) < r)
			buf_printf(&old, "%s%s", old.len > 0 ? ", " : "",
				   str_or(n->description.hostname, n->head.id));
	if (old.len == 0 && may_go_below(s, r))
		return err_set(
			e, -EAGAIN,
			"this needs swarm %s, but the upgrade to it is not "
			"finalized: first run \"swarm upgrade finish\"",
			release_name(r));
	return old.len == 0 ? 0 : refuse(r, which, buf_cstr(&old), e);
}

int
upgrade_check(const struct state *s, enum object_type type, struct err *e)
{
	return upgrade_check_managers(s, object_traits(type)->since, e);
}

int
upgrade_check_managers(const struct state *s, enum swarm_release r,
		       struct err *e)
{
	return check_nodes(s, r, is_manager, "managers", e);
}

bool
upgrade_allows(const struct state *s, enum swarm_release r)
{
	struct err ignored;

	return upgrade_check_managers(s, r, &ignored) == 0;
}

bool
upgrade_may_end(const struct change *c)
{
	const struct node_object *was = c->before, *is = c->after;

	if (c->type == OBJECT_ROLLOUT)
		return c->after != NULL &&
		       ((const struct rollout *)c->after)->is_finished;
	return c->type == OBJECT_NODE && was != NULL &&
	       was->role == ROLE_MANAGER &&
	       (is == NULL || is->role != ROLE_MANAGER ||
		!str_eq(was->description.engine.version,
			is->description.engine.version));
}

int
upgrade_check_nodes(const struct state *s, enum swarm_release r, struct err *e)
{
	return check_nodes(s, r, is_there, "nodes", e);
}

/* An older worker that joins later must not keep a service from being scaled or
 * updated. The scheduler passes it over. */
int
upgrade_check_spec(const struct state *s, const struct service_spec *from,
		   const struct service_spec *spec, struct err *e)
{
	enum swarm_release r = spec_needs(spec);

	return r > spec_needs(from) ? upgrade_check_nodes(s, r, e) : 0;
}

bool
upgrade_knows_leaving(const struct state *s)
{
	return upgrade_allows(s, RELEASE_0_2);
}

/* The leader refuses a body that is invalid. */
static enum swarm_release
body_needs(const struct request *r, const struct type *t, struct arena *a)
{
	void *body = arena_alloc(a, t->size);
	struct err ignored;

	if (model_json_read(t, str_or(r->body, ""), r->body_len, a, body,
			    &ignored) < 0)
		return RELEASE_0_1;
	/* Release 0.1.0 itself refuses the settings that came with 0.2.0. */
	return fields_need(t, body) > RELEASE_0_2 ? fields_need(t, body)
						  : RELEASE_0_1;
}

static enum swarm_release
request_needs(const struct request *r)
{
	owned(arena_wipe) struct arena a = { 0 };
	bool has_spec =
		r->op == OP_SERVICE_CREATE || r->op == OP_SERVICE_UPDATE;
	enum swarm_release release = RELEASE_0_1;
	struct registry_auth auth;

	if (has_spec)
		release = body_needs(r, &service_spec_type, &a);
	if (r->op == OP_STACK_DEPLOY)
		release = body_needs(r, &stack_type, &a);
	if (r->op == OP_CERT_ADD)
		release = body_needs(r, &cert_create_type, &a);
	if (r->params.keep_volumes == YES || r->params.bring_back)
		release = release_later(release, RELEASE_0_3);
	if (r->params.only.count > 0 || r->params.one_off)
		release = release_later(release, RELEASE_0_4);
	if (r->params.data_of.count > 0)
		release = release_later(release, RELEASE_0_6);
	if ((has_spec && registry_auth_read(r->registry_auth, &a, &auth)) ||
	    r->params.dry_run)
		release = release_later(release, RELEASE_0_2);
	while (r->op > last_ops[release])
		release++;
	return release;
}

int
upgrade_check_leader(const struct request *r, enum swarm_release release,
		     const char *name, struct err *e)
{
	enum swarm_release needs =
		release < RELEASE_THIS ? request_needs(r) : RELEASE_THIS;

	return needs > release ? refuse(needs, "managers", name, e) : 0;
}

int
upgrade_check_manager(enum swarm_release needs, const char *version,
		      const char *name, struct err *e)
{
	if (release_of_version(version) >= needs)
		return 0;
	return err_set(e, -EPERM,
		       "a manager of this swarm needs swarm %s or later: first "
		       "upgrade %s",
		       release_name(needs), name);
}
