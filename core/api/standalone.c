/*
 * standalone.c - creates and removes containers without a service. Each is
 * a task. With Docker's request it stays on the node that was asked; "swarm
 * run" lets the scheduler find one.
 */
#include <errno.h>
#include <string.h>

#include "core/api/volume/volume.h"
#include "core/api/compose_client.h"
#include "core/base/id.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/manager/allocator/allocator.h"
#include "core/api/control_impl.h"
#include "core/api/standalone.h"
#include "core/manager/upgrade.h"
#include "core/manager/validate/validate.h"
#include "core/model/image/pin.h"
#include "core/model/log_limits.h"
#include "core/model/naming.h"
#include "core/model/port.h"
#include "core/model/status.h"
#include "core/api/guard_labels.h"

#define SINGLES_MAX 1000 /* per node */

/* ---- names -------------------------------------------------------------- */

static bool
may_share_node(const struct task *t, const char *node_id)
{
	return str_empty(t->node_id) || str_empty(node_id) ||
	       str_eq(t->node_id, node_id);
}

/* A script may run its next command before the node has removed the last. */
static bool
has_released_name(const struct task *t)
{
	return task_is_one_off(t) && t->desired_state == TASK_REMOVE &&
	       task_state_ended(t->status.state);
}

/* Returns the container that has the name on this node, or NULL. */
static const struct task *
named(const struct control *c, const char *name, const char *node_id)
{
	struct task_span all = state_tasks_of_service(c->env->state, "");

	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->standalone != NULL &&
		    str_eq(all.v[i]->name, name) &&
		    !has_released_name(all.v[i]) &&
		    may_share_node(all.v[i], node_id))
			return all.v[i];
	return NULL;
}

static bool
is_name(const char *s)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyz"
				      "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "0123456789_.-";
	size_t len = strlen(s);

	return len >= 2 && len <= ALIAS_MAX && strspn(s, allowed) == len &&
	       strchr("_.-", s[0]) == NULL;
}

/* Commands find the task in a service's slot by its name: "web.3". */
static bool
is_name_of_task(const struct state *s, const char *name)
{
	const char *dot = strrchr(name, '.');
	uint64_t slot;

	if (dot == NULL || !str_to_u64(dot + 1, &slot))
		return false;
	state_each (struct service, o, s, OBJECT_SERVICE)
		if (strlen(o->spec.name) == (size_t)(dot - name) &&
		    str_starts(name, o->spec.name))
			return true;
	return false;
}

bool
standalone_choose_name(struct control *c, const char *node_id, const char **ret)
{
	const char *name = str_or(c->r->params.name, "");
	const struct task *t;

	name += name[0] == '/';
	if (*name == '\0') {
		name = control_random_name(c->env->state, c->env->rand_state,
					   c->a);
		if (named(c, name, node_id) != NULL)
			name = arena_printf(c->a, "%s_%llu", name,
					    (unsigned long long)rand_next(
						    c->env->rand_state));
	} else if (!is_name(name)) {
		control_error(c->ret, 400,
			      "Invalid container name (%.260s), only "
			      "[a-zA-Z0-9][a-zA-Z0-9_.-] are allowed",
			      name);
		return false;
	}
	if (is_name_of_task(c->env->state, name)) {
		control_error(c->ret, 409,
			      "Conflict. The container name \"/%s\" is used by "
			      "a service's task: choose another one.",
			      name);
		return false;
	}
	*ret = name;
	t = named(c, name, node_id);
	if (t == NULL)
		return true;
	control_error(
		c->ret, 409,
		"Conflict. The container name \"/%s\" is already in use "
		"by container \"%s\". You have to remove (or rename) "
		"that container to be able to reuse that name.",
		name,
		t->status.container != NULL
			? str_or(t->status.container->container_id, t->head.id)
			: t->head.id);
	return false;
}

/* On its networks the container is found by its name. */
static void
add_alias(const struct control *c, struct task_spec *spec, const char *name)
{
	for (uint32_t i = 0; i < spec->networks.count; i++) {
		struct strings *s = &spec->networks.v[i].aliases;
		const char **v = arena_array(c->a, s->count + 1, sizeof(*v));

		for (uint32_t k = 0; k < s->count; k++)
			v[k + 1] = s->v[k];
		v[0] = name;
		*s = (struct strings){ v, s->count + 1 };
	}
}

/* ---- checks ------------------------------------------------------------- */

static bool
doubles_no_service(struct control *c, const struct kvs *labels)
{
	struct err e;

	if (compose_client_check(c->env->state, labels, &e) == 0)
		return true;
	control_error(c->ret, 409, "%s", e.msg);
	return false;
}

/* Docker's request needs attachable networks, because any node can send it. */
static bool
is_attachable(struct control *c, const struct task_spec *spec)
{
	for (uint32_t i = 0; i < spec->networks.count; i++) {
		const struct network *n =
			state_get(c->env->state, OBJECT_NETWORK,
				  str_or(spec->networks.v[i].target, ""));

		if (n == NULL || n->attachable || n->node_id != NULL ||
		    !network_is_overlay(n) ||
		    compose_client_may_join(c->env->state,
					    &spec->container->labels,
					    control_asker(c), n))
			continue;
		control_error(c->ret, 403,
			      "Could not attach to network %s: rpc error: code "
			      "= PermissionDenied desc = network %s not "
			      "manually attachable",
			      n->name, n->name);
		return false;
	}
	return true;
}

static bool
addresses_are_fine(struct control *c, const struct task_spec *spec)
{
	for (uint32_t i = 0; i < spec->networks.count; i++) {
		const struct network_attachment_config *to =
			&spec->networks.v[i];
		const struct network *n = state_get(
			c->env->state, OBJECT_NETWORK, str_or(to->target, ""));

		if (n != NULL && network_is_overlay(n) &&
		    !control_address_is_fine(c, n, to->address))
			return false;
	}
	return true;
}

/* Docker's client sends --platform as a parameter: "linux/arm64". */
static bool
platform_is_fine(struct control *c, const char *node_id)
{
	const char *want = str_or(c->r->params.platform, "");
	const struct node_object *n =
		state_get(c->env->state, OBJECT_NODE, node_id);
	const char *have =
		n != NULL ? arch_name(n->description.platform.architecture)
			  : "";
	const char *arch = str_starts(want, "linux/") ? want + 6 : want;
	size_t len = strcspn(arch, "/");

	if (*want == '\0' || *have == '\0' || str_eq(want, "linux") ||
	    (strlen(have) == len && memcmp(arch, have, len) == 0))
		return true;
	control_error(c->ret, 400,
		      "platform %s is not supported on this host, which is "
		      "linux/%s",
		      want, have);
	return false;
}

/* Docker's client would wait for a container that its node never takes. */
static bool
host_is_willing(struct control *c, const struct task_spec *spec,
		const char *node_id)
{
	const struct node_object *n =
		state_get(c->env->state, OBJECT_NODE, node_id);
	struct err e;
	int r = n != NULL ? policy_check(spec, &n->description, &e) : 0;

	if (r < 0)
		control_error(c->ret, r == -EPERM ? 403 : 400,
			      "%s on this node", e.msg);
	return r == 0;
}

static bool
has_room(struct control *c, const char *node_id)
{
	struct task_span all = state_tasks_of_service(c->env->state, "");
	size_t count = 0;

	for (size_t i = 0; i < all.count; i++)
		count += all.v[i]->standalone != NULL &&
			 may_share_node(all.v[i], node_id);
	if (count < SINGLES_MAX)
		return true;
	control_error(c->ret, 403,
		      "this node already has %d standalone containers, which "
		      "is the maximum: remove those that have exited",
		      SINGLES_MAX);
	return false;
}

static bool
is_fine(struct control *c, const struct service_spec *spec, bool is_one_off)
{
	const struct kvs none = { 0 };
	struct err e;
	struct service_spec checked = *spec;
	int r = validate_task_spec(c->env->state, &spec->task, &none, &e);

	for (uint32_t i = 0; r == 0 && i < spec->task.networks.count; i++)
		if ((!str_empty(spec->task.networks.v[i].service) &&
		     !is_one_off) ||
		    !str_empty(spec->task.networks.v[i].virtual_ip))
			r = err_set(
				&e, -EINVAL,
				"only a service can have a virtual address, "
				"or use the network of another service");
	/* A one-off task has the labels of a service, but not its ports. */
	if (r == 0 && !is_one_off)
		r = guard_labels_check(NULL, spec, &e);
	/* The container's own host has read these ports, and can open them. */
	if (c->r->op == OP_CONTAINER_CREATE)
		checked.endpoint = NULL;
	for (uint32_t i = 0; r == 0 && spec->endpoint != NULL &&
			     i < spec->endpoint->ports.count;
	     i++)
		r = port_check_limits(&spec->endpoint->ports.v[i], &e);
	if (r == 0)
		r = upgrade_check_spec(c->env->state, NULL, &checked, &e);
	if (r < 0)
		control_spec_error(c->ret, r, e.msg);
	return r == 0;
}

/* ---- creation ----------------------------------------------------------- */

struct task
standalone_draft(struct control *c, const struct service_spec *spec,
		 struct standalone *standalone)
{
	const struct cluster *cluster = state_cluster(c->env->state);

	return (struct task){
		.spec = spec->task,
		.labels = spec->labels,
		.desired_state = TASK_RUNNING,
		.status = { .state = TASK_NEW,
			    .timestamp = c->env->now.wall_ns,
			    .message = "created" },
		.endpoint = spec->endpoint,
		.log_driver = log_limits_inherit(
			spec->task.log_driver,
			cluster ? cluster->spec.task_defaults.log_driver : NULL,
			c->a),
		.standalone = standalone,
		/* Tasks with the same version would be placed as one group. */
		.spec_version = rand_next(c->env->rand_state) | 1,
	};
}

const char *
standalone_add(struct control *c, const struct service_spec *spec,
	       struct task *from)
{
	char id[ID_LEN + 1];
	struct task *t;

	if (!has_room(c, from->node_id) ||
	    !is_fine(c, spec, task_is_one_off(from)))
		return NULL;
	if (from->pin == NULL && spec->task.container != NULL)
		from->pin = image_pin_read(&c->r->params.pins,
					   spec->task.container->image, c->a);
	id_make(c->env->rand_state, id);
	t = object_new(OBJECT_TASK);
	model_copy(&task_type, from, object_arena(t), t);
	t->head.id = arena_strdup(object_arena(t), id);
	tx_put(&c->ret->tx, t, TX_ABSENT);
	return t->head.id;
}

/* Returns the new task's ID, or NULL after a reply. */
static const char *
create(struct control *c, const struct service_spec *spec,
       struct standalone *standalone, const char *node_id)
{
	struct task from = standalone_draft(c, spec, standalone);

	from.node_id = node_id;
	if (!standalone_choose_name(c, node_id, &from.name))
		return NULL;
	from.spec = *(struct task_spec *)model_dup(&task_spec_type, &spec->task,
						   c->a);
	add_alias(c, &from.spec, from.name);
	return standalone_add(c, spec, &from);
}

static void
create_on_node(struct control *c)
{
	const char *node_id = control_asker(c);
	struct service_spec spec;
	struct standalone standalone;
	const char *id;
	struct err e;
	int r = standalone_read(str_or(c->r->body, ""), c->r->body_len, c->a,
				&spec, &standalone, &e);

	if (r < 0) {
		control_spec_error(c->ret, r, e.msg);
		return;
	}
	if (!platform_is_fine(c, node_id) ||
	    !doubles_no_service(c, &spec.task.container->labels) ||
	    !control_service_complete(c, NULL, &spec) ||
	    !host_is_willing(c, &spec.task, node_id) ||
	    !control_volumes_are_here(c, &spec.task, node_id) ||
	    !is_attachable(c, &spec.task) || !addresses_are_fine(c, &spec.task))
		return;
	id = create(c, &spec, &standalone, node_id);
	if (id != NULL)
		control_propose(c, 200, id);
}

/* Docker's client takes 404 for a missing image, and pulls that. */
void
control_container_create(struct control *c)
{
	create_on_node(c);
	if (c->ret->status == 404)
		c->ret->status = 400;
}

/* The body is the spec of a service, of which one task runs. */
void
control_task_create(struct control *c)
{
	struct standalone standalone = {
		.auto_remove = c->r->params.auto_remove,
		.stdin_once = true,
		/* The client wants the exit code. Only a detached task with
		 * "rm" must be removed when it exits. */
		.lingers = !c->r->params.detach || !c->r->params.auto_remove,
		.lingers_if_rejected = true,
		.for_run = c->r->params.for_run,
	};
	struct service_spec spec;
	const char *id;
	struct err e;

	if (standalone_read_policy(str_or(c->r->params.restart, ""),
				   str_or(c->r->params.retries, ""),
				   &standalone, &e) < 0) {
		control_error(c->ret, 400, "%s", e.msg);
		return;
	}
	if (!control_service_spec(c, NULL, &spec))
		return;
	if (c->r->params.one_off) {
		control_one_off_add(c, &spec, NULL, &(struct strings){ 0 });
		return;
	}
	id = create(c, &spec, &standalone, NULL);
	if (id != NULL)
		control_propose(c, 201,
				arena_printf(c->a, "{\"ID\":\"%s\"}\n", id));
}

/* ---- removal ------------------------------------------------------------ */

static void
remove_it(struct control *c, const struct task *t, int status)
{
	struct task *to;

	if (t->desired_state == TASK_REMOVE) {
		control_reply_text(c, t->head.id);
		return;
	}
	to = object_clone(t);
	to->desired_state = TASK_REMOVE;
	tx_put(&c->ret->tx, to, t->head.version.index);
	control_propose(c, status, t->head.id);
}

/* It may have no node yet. */
void
control_task_remove(struct control *c)
{
	const struct task *t = control_find(c, OBJECT_TASK, c->r->target);

	if (t == NULL)
		return;
	if (t->standalone != NULL)
		remove_it(c, t, 200);
	else
		control_error(c->ret, 409,
			      "task %s belongs to service %s, which would "
			      "replace it",
			      t->head.id, str_or(t->service_name, ""));
}

/* Returns the container that the request is about, if it belongs to the node
 * that asks, or NULL after a reply. */
static const struct task *
find_own(struct control *c)
{
	const struct task *t =
		state_get(c->env->state, OBJECT_TASK, c->r->target);

	if (t != NULL && t->standalone != NULL &&
	    str_eq(t->node_id, control_asker(c)))
		return t;
	control_error(c->ret, 404, "No such container: %s", c->r->target);
	return NULL;
}

void
control_container_remove(struct control *c)
{
	const struct task *t = find_own(c);

	if (t != NULL)
		remove_it(c, t, 200);
}

/* ---- another name ------------------------------------------------------- */

static void
replace(struct strings *in, const char *old, const char *new)
{
	for (uint32_t i = 0; i < in->count; i++)
		if (str_eq(in->v[i], old))
			in->v[i] = new;
}

/* Its old name was also an alias in each of its networks. */
void
control_container_rename(struct control *c)
{
	const struct task *t = find_own(c);
	const char *name;
	struct task *to;

	if (t == NULL)
		return;
	if (c->r->params.name == NULL) {
		control_error(c->ret, 400,
			      "Neither old nor new names may be empty");
		return;
	}
	name = c->r->params.name;
	if (str_eq(name + (name[0] == '/'), t->name)) {
		control_error(c->ret, 400,
			      "Renaming a container with the same name as its "
			      "current name");
		return;
	}
	if (!standalone_choose_name(c, control_asker(c), &name))
		return;
	to = object_clone(t);
	name = arena_strdup(object_arena(to), name);
	for (uint32_t i = 0; i < to->spec.networks.count; i++)
		replace(&to->spec.networks.v[i].aliases, t->name, name);
	for (uint32_t i = 0; i < to->networks.count; i++)
		replace(&to->networks.v[i].aliases, t->name, name);
	to->name = name;
	to->spec_version++; /* resends the task to its node */
	tx_put(&c->ret->tx, to, t->head.version.index);
	control_propose(c, 200, t->head.id);
}

/* ---- another restart policy --------------------------------------------- */

void
control_container_update(struct control *c)
{
	const struct task *t = find_own(c);
	struct task *to;
	struct err e;

	if (t == NULL)
		return;
	to = object_clone(t);
	if (standalone_read_update(str_or(c->r->body, ""), c->r->body_len, c->a,
				   to->standalone, &e) < 0) {
		object_unref(to);
		control_error(c->ret, 400, "%s", e.msg);
		return;
	}
	to->spec_version++; /* resends the task to its node */
	tx_put(&c->ret->tx, to, t->head.version.index);
	control_propose(c, 200, "{\"Warnings\":[]}\n");
}
