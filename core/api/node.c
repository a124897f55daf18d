/* node.c - nodes: list, inspect, update, remove. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/manager/node_grace.h"
#include "core/manager/ca.h"
#include "core/api/control_impl.h"
#include "core/manager/controllers.h"
#include "core/manager/system/system.h"
#include "core/manager/upgrade.h"
#include "core/api/volume/volume.h"
#include "core/model/host/witness.h"
#include "core/model/proxy/proxy.h"
#include "core/model/proxy/public_dns.h"

#define MANAGER_PORT 2377

const char *
control_manager_addr(const struct node_object *n, struct arena *a)
{
	const char *addr = str_or(n->status.addr, "127.0.0.1");

	if (!str_empty(n->manager_addr))
		return n->manager_addr;
	if (strchr(addr, ':'))
		return arena_printf(a, "[%s]:%d", addr, MANAGER_PORT);
	return arena_printf(a, "%s:%d", addr, MANAGER_PORT);
}

/* Returns NULL if the node is not, or not yet, a raft member. */
static const struct control_member *
member_of(const struct control *c, const struct node_object *n)
{
	for (size_t i = 0; i < c->env->member_count; i++)
		if (str_eq(c->env->members[i].node_id, n->head.id))
			return &c->env->members[i];
	return NULL;
}

static void
add_usage(struct control *c, struct node_object *n)
{
	struct node_usage *usage = arena_alloc(c->a, sizeof(*usage));

	if (n->status.state == NODE_READY && c->env->controllers != NULL &&
	    controllers_usage_of(c->env->controllers, n->head.id, usage))
		n->usage = usage;
}

void
control_node_shown(struct control *c, const struct node_object *n,
		   struct node_object *ret, struct manager_status *manager)
{
	const struct control_member *m = member_of(c, n);

	*ret = *n;
	node_grace_show_node(c->env->state, c->env->now, c->a, ret);
	ret->manager = NULL;
	if (c->r->params.usage)
		add_usage(c, ret);
	if (m == NULL)
		return;
	*manager = (struct manager_status){
		.leader = m->leader,
		.reachability = m->reachability,
		.addr = control_manager_addr(n, c->a),
	};
	ret->manager = manager;
}

static bool
matches(const struct filters *f, const struct node_object *n)
{
	return control_filter_prefix(f, "id", n->head.id) &&
	       control_filter_prefix(f, "name", n->description.hostname) &&
	       filters_match_labels(f, "label",
				    &n->description.engine.labels) &&
	       filters_match_labels(f, "node.label", &n->spec.labels) &&
	       filters_match(f, "role", enum_name(&node_role_names, n->role)) &&
	       filters_match(f, "membership", "accepted");
}

void
control_node_list(struct control *c)
{
	static const char *const allowed[] = {
		"id", "label", "name", "role", "node.label", "membership", NULL
	};
	static const char *const roles[] = { "worker", "manager", NULL };
	static const char *const memberships[] = { "accepted", "pending",
						   NULL };
	const struct node_object *n;
	struct control_list l;
	struct filters f;

	if (!control_filters(c, allowed, &f) ||
	    !control_filter_words(c, &f, "role", roles) ||
	    !control_filter_words(c, &f, "membership", memberships))
		return;
	control_list_begin(c, state_all(c->env->state, OBJECT_NODE), &l);
	while ((n = control_list_each(&l)) != NULL) {
		struct node_object shown;
		struct manager_status manager;

		if (!matches(&f, n))
			continue;
		control_node_shown(c, n, &shown, &manager);
		control_list_put(&l, &node_type, &shown);
	}
	control_list_end(&l);
}

void
control_node_inspect(struct control *c)
{
	const struct node_object *n =
		control_find(c, OBJECT_NODE, c->r->target);
	struct node_object shown;
	struct manager_status manager;

	if (!n)
		return;
	control_node_shown(c, n, &shown, &manager);
	control_reply_object(c, &node_type, &shown);
}

static size_t
manager_count(const struct state *s)
{
	size_t count = 0;

	state_each (struct node_object, n, s, OBJECT_NODE)
		count += n->spec.role == ROLE_MANAGER;
	return count;
}

/* The other managers must keep a quorum; without one nothing could be decided,
 * not even a promotion. */
static bool
may_demote(struct control *c, const struct node_object *n)
{
	const struct control_member *m = member_of(c, n);

	if (manager_count(c->env->state) == 1) {
		control_rpc_error(c->ret, RPC_FAILED_PRECONDITION,
				  "attempting to demote the last manager of "
				  "the swarm");
		return false;
	}
	if (m == NULL || m->may_go)
		return true;
	control_rpc_error(c->ret, RPC_FAILED_PRECONDITION,
			  "can't remove member from the raft: this would "
			  "result in a loss of quorum: demoting node %s would "
			  "leave %u of %u managers reachable, and it takes %u "
			  "to agree",
			  n->head.id, m->answer, m->voters, m->needed);
	return false;
}

int
control_manager_room(const struct state *s, size_t coming, struct err *e)
{
	if (manager_count(s) + coming < CONTROL_MANAGERS_MAX)
		return 0;
	return err_set(e, -EPERM,
		       "the swarm already has %d managers, which is the "
		       "maximum: demote one first",
		       CONTROL_MANAGERS_MAX);
}

static bool
may_promote(struct control *c, const struct node_object *n)
{
	struct err e;

	if (control_manager_room(c->env->state, 0, &e) == 0 &&
	    upgrade_check_manager(c->env->needs, n->description.engine.version,
				  str_or(n->description.hostname, n->head.id),
				  &e) == 0)
		return true;
	control_rpc_error(c->ret, RPC_FAILED_PRECONDITION, "%s", e.msg);
	return false;
}

static bool
spec_is_fine(struct control *c, const struct node_object *n,
	     const struct node_spec *spec)
{
	if (spec->availability == 0) {
		control_error(c->ret, 400, "invalid Availability: \"\"");
		return false;
	}
	if (spec->role == 0) {
		control_error(c->ret, 400, "invalid Role: \"\"");
		return false;
	}
	if (witness_is(spec) && spec->availability != NODE_DRAIN) {
		control_error(c->ret, 400,
			      "a witness must stay drained: to run tasks on "
			      "it, first remove its label " LABEL_WITNESS);
		return false;
	}
	if (spec->role == n->spec.role)
		return true;
	return spec->role == ROLE_WORKER ? may_demote(c, n) : may_promote(c, n);
}

/* Also writes a node that stays a manager. If that one is demoted at the same
 * time, one of the two transactions is refused; otherwise no manager might be
 * left. */
static void
keep_another(struct control *c, const struct node_object *demoted)
{
	const struct state *s = c->env->state;

	state_each (struct node_object, n, s, OBJECT_NODE) {
		if (n == demoted || n->spec.role != ROLE_MANAGER)
			continue;
		tx_put(&c->ret->tx, object_clone(n), n->head.version.index);
		return;
	}
}

void
control_node_update(struct control *c)
{
	const struct node_object *n =
		control_find(c, OBJECT_NODE, c->r->target);
	struct node_spec spec;
	struct node_object *to;

	if (!n || !control_knows_spec(c, &n->head, n->spec_version) ||
	    !control_body(c, &node_spec_type, &spec) ||
	    !spec_is_fine(c, n, &spec))
		return;
	to = object_clone(n);
	model_copy(&node_spec_type, &spec, object_arena(to), &to->spec);
	to->spec_version = n->head.version.index;
	control_node_availability(c, n, to);
	tx_put(&c->ret->tx, to, n->head.version.index);
	if (spec.role == ROLE_WORKER && n->spec.role == ROLE_MANAGER)
		keep_another(c, n);
	control_propose(c, 200, "");
}

/* Replaces an accepted removal by a request to the node's proxy to leave. The
 * client repeats its request until the proxy has closed. If the client gives
 * up, the proxy reopens. */
static void
postpone_removal(struct control *c, const struct node_object *n)
{
	const int64_t now_ns = c->env->now.wall_ns;
	struct node_object *to;

	control_reply_fini(c->ret);
	c->ret->is_amended = true;
	c->ret->status = 202;
	buf_puts(&c->ret->body, PROXY_LEAVING_ANSWER);
	if (n->leaves_until - now_ns > PROXY_LEAVE_LEASE_NS / 2)
		return;
	to = object_clone(n);
	to->leaves_until = now_ns + PROXY_LEAVE_LEASE_NS;
	tx_put(&c->ret->tx, to, n->head.version.index);
	control_propose(c, 202, "");
}

/* Replaces an accepted removal by its warnings, if it has any. The client shows
 * them, and repeats its request without "warn". Records that the cluster keeps
 * are withdrawn first, so they need no warning yet. */
static bool
warn_first(struct control *c, const struct node_object *n)
{
	const char *body;

	if (!c->r->params.warn || c->ret->body.len == 0 ||
	    (n->status.state == NODE_READY &&
	     proxy_has_relief(c->env->state, n) &&
	     dns_node_needed_until(state_cluster(c->env->state), n->head.id) >
		     c->env->now.wall_ns))
		return false;
	body = arena_strdup(c->a, buf_cstr(&c->ret->body));
	check(*body == '{');
	control_reply_fini(c->ret);
	c->ret->is_amended = true;
	c->ret->status = 202;
	buf_printf(&c->ret->body, "{\"OnlyWarned\":true,%s", body + 1);
	return true;
}

#define DEMOTION_NS (5 * NS_PER_S)

void
control_node_remove(struct control *c)
{
	const struct node_object *n =
		control_find(c, OBJECT_NODE, c->r->target);

	if (!n)
		return;
	if (n->role == ROLE_MANAGER || n->raft_id != 0) {
		control_rpc_error(c->ret, RPC_FAILED_PRECONDITION,
				  "node %s is a cluster manager and is a "
				  "member of the raft cluster. It must be "
				  "demoted to worker before removal",
				  n->head.id);
		/* A script removes it right after "node demote". */
		c->ret->later = n->spec.role == ROLE_WORKER &&
				llabs(c->env->now.wall_ns -
				      n->head.updated_at) < DEMOTION_NS;
		return;
	}
	ca_delete_node(state_cluster(c->env->state), n, c->env->now,
		       &c->ret->tx);
	control_propose(c, 200, "");
	/* Show what --force would lose before suggesting it to the user. */
	control_amend(c, NULL);
	if (!c->ret->propose || warn_first(c, n))
		return;
	if (n->status.state == NODE_READY && !c->r->params.force)
		control_rpc_error(c->ret, RPC_FAILED_PRECONDITION,
				  "node %s is not down and can't be removed",
				  n->head.id);
	else if (c->r->params.announce &&
		 proxy_must_leave(c->env->state, n, c->env->now.wall_ns))
		postpone_removal(c, n);
}
