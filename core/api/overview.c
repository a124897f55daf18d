/*
 * overview.c - GET /swarm/overview: the data for the web console (net/ui). It
 * has no environment, labels of services, commands or secrets, so it may be
 * shown to people who have no access to the API.
 *
 * The console polls repeatedly. since is the index of its last answer, and
 * known the number of services and tasks that it has: it gets only those that
 * changed and, if others were removed, the IDs of all that exist. With wait=1,
 * it is answered after the next change (core/node/request/overview.c).
 */
#include <stdio.h>
#include <string.h>

#include "core/base/json.h"
#include "core/base/signal_name.h"
#include "core/base/str.h"
#include "core/api/control_impl.h"
#include "core/api/problems/problems.h"
#include "core/api/problems/standing.h"
#include "core/api/rights/rights.h"
#include "core/codec/strings.h"
#include "core/manager/controllers.h"
#include "core/manager/homes/source.h"
#include "core/model/disk_space.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/reason/old.h"
#include "core/protocol/stack.h"

#define DIGEST_SHOWN 12 /* hexadecimal digits */

struct overview {
	struct control *c;
	struct json w;
	uint64_t since;
	uint64_t index; /* of the newest change */
	uint64_t count; /* of services and tasks .. */
	uint64_t fresh; /* .. and of the newer ones, since "since" */
};

/* Leaves out an empty text: most tasks have neither an error nor a health. */
static void
put_text(struct json *w, const char *key, const char *s)
{
	if (!str_empty(s))
		json_put_str(w, key, s);
}

/* Leaves out the output of a health check, which may have a password. */
static void
put_reason(struct overview *o, const char *key, const char *s)
{
	if (s != NULL)
		s = arena_strndup(o->c->a, s, old_public_len(s));
	put_text(&o->w, key, s);
}

static void
put_name(struct json *w, const char *key, const struct enum_names *names, int v)
{
	put_text(w, key, enum_name(names, v));
}

static void
put_number(struct json *w, const char *key, uint64_t v)
{
	if (v != 0)
		json_put_u64(w, key, v);
}

/* ---- nodes -------------------------------------------------------------- */

static void
put_labels(struct json *w, const struct kvs *labels)
{
	if (labels->count == 0)
		return;
	kvs_json_put(w, "Labels", labels);
}

static void
put_disk(struct json *w, const char *key, const struct disk_space *d)
{
	if (d->total_bytes == 0)
		return;
	json_put_open(w, key, '{');
	json_put_u64(w, "Percent", disk_percent_used(d));
	json_put_u64(w, "FreeBytes", d->free_bytes);
	json_close(w, '}');
}

static void
put_usage(struct overview *o, const struct node_object *n)
{
	const struct control_env *env = o->c->env;
	struct json *w = &o->w;

	json_put_open(w, "Usage", '{');
	json_put_u64(w, "AgeMs",
		     controllers_usage_age_ms(env->controllers, n->head.id,
					      env->now));
	json_put_u64(w, "CPUPermille", n->usage->cpu_permille);
	json_put_u64(w, "MemoryBytes", n->usage->memory_bytes);
	put_disk(w, "Disk", &n->usage->disk);
	put_disk(w, "Volumes", &n->usage->volumes);
	json_close(w, '}');
}

static void
put_node(struct overview *o, const struct node_object *n)
{
	struct json *w = &o->w;

	json_open(w, '{');
	json_put_str(w, "ID", n->head.id);
	json_put_str(w, "Name", str_or(n->spec.name, n->description.hostname));
	put_name(w, "Role", &node_role_names, n->role);
	put_name(w, "Availability", &node_availability_names,
		 n->spec.availability);
	put_name(w, "State", &node_state_names, n->status.state);
	put_text(w, "Message", n->status.message);
	put_text(w, "Addr", n->status.addr);
	put_text(w, "Version", n->description.engine.version);
	json_put_i64(w, "NanoCPUs", n->description.resources.nano_cpus);
	json_put_i64(w, "MemoryBytes", n->description.resources.memory_bytes);
	put_labels(w, &n->spec.labels);
	if (n->usage != NULL)
		put_usage(o, n);
	if (n->manager != NULL) {
		json_put_bool(w, "Leader", n->manager->leader);
		put_name(w, "Reachability", &reachability_names,
			 n->manager->reachability);
	}
	json_close(w, '}');
}

/* All of them: which manager leads and answers is not in the tables. */
static void
put_nodes(struct overview *o)
{
	const struct state *s = o->c->env->state;

	json_key(&o->w, "Nodes");
	json_open(&o->w, '[');
	for (size_t i = 0; i < state_count(s, OBJECT_NODE); i++) {
		struct node_object shown;
		struct manager_status manager;

		control_node_shown(o->c, state_at(s, OBJECT_NODE, i), &shown,
				   &manager);
		put_node(o, &shown);
	}
	json_close(&o->w, ']');
}

/* ---- services ----------------------------------------------------------- */

static void
put_port(struct json *w, const struct port_config *p)
{
	json_open(w, '{');
	json_put_u64(w, "Published", p->published_port);
	json_put_u64(w, "Target", p->target_port);
	json_put_str(
		w, "Protocol",
		str_or(enum_name(&port_protocol_names, p->protocol), "tcp"));
	put_name(w, "Mode", &publish_mode_names, p->publish_mode);
	if (!str_empty(p->host_ip))
		json_put_str(w, "HostIP", p->host_ip);
	json_close(w, '}');
}

static void
put_update(struct overview *o, const struct update_status *u)
{
	struct json *w = &o->w;

	json_put_open(w, "Update", '{');
	put_name(w, "State", &update_state_names, u->state);
	put_reason(o, "Message", u->message);
	json_close(w, '}');
}

/* A tag such as "latest" does not tell versions apart. pin may be NULL. */
static void
put_digest(struct json *w, const struct image_pin *pin)
{
	const char *hex =
		pin != NULL ? strchr(str_or(pin->digest, ""), ':') : NULL;
	char text[DIGEST_SHOWN + 1];

	snprintf(text, sizeof(text), "%s", hex != NULL ? hex + 1 : "");
	put_text(w, "Digest", text);
}

/* How many tasks are wanted, unless that depends on the nodes. */
static uint64_t
wanted(const struct service_mode *m)
{
	if (m->replicated != NULL)
		return m->replicated->replicas.set ? m->replicated->replicas.v
						   : 1;
	if (m->replicated_job == NULL)
		return 0;
	if (m->replicated_job->total_completions.set)
		return m->replicated_job->total_completions.v;
	return m->replicated_job->max_concurrent.set
		       ? m->replicated_job->max_concurrent.v
		       : 1;
}

/* Returns whether replicas on one host would write to the same data, although
 * no label says that they may. */
static bool
shares_writes(const struct service *s, struct arena *a)
{
	const struct sources all = sources_of(s, &s->spec.task, a);

	for (const struct source *x = all.v; x < all.v + all.count; x++)
		if (x->writes && x->may_tie && !x->device && !x->per_slot &&
		    x->unnamed == NULL)
			return !source_writes_shared(&s->spec.labels);
	return false;
}

static void
put_service(struct overview *o, const void *object)
{
	const struct service *s = object;
	struct json *w = &o->w;

	json_open(w, '{');
	json_put_str(w, "ID", s->head.id);
	json_put_str(w, "Name", s->spec.name);
	put_text(w, "Stack", kvs_get(&s->spec.labels, STACK_LABEL));
	put_name(w, "Mode", &mode_names, (int)mode_of(&s->spec));
	json_put_u64(w, "Replicas", wanted(&s->spec.mode));
	if (s->stopped_at != 0)
		json_put_bool(w, "Stopped", true);
	if (shares_writes(s, o->c->a))
		json_put_bool(w, "SharesWrites", true);
	if (s->spec.task.container != NULL)
		put_text(w, "Image", s->spec.task.container->image);
	put_digest(w, s->pin);
	json_put_open(w, "Ports", '[');
	for (uint32_t i = 0; i < s->endpoint.ports.count; i++)
		put_port(w, &s->endpoint.ports.v[i]);
	json_close(w, ']');
	if (s->update_status != NULL)
		put_update(o, s->update_status);
	json_close(w, '}');
}

/* ---- tasks -------------------------------------------------------------- */

static const struct service *
service_of(const struct overview *o, const struct task *t)
{
	return state_get(o->c->env->state, OBJECT_SERVICE,
			 str_or(t->service_id, ""));
}

/* A stopped standalone container can be started again, so its task is still
 * running but has no process. If a signal ended the process, the container is
 * shown as stopped by a user. */
static int
state_of(const struct task *t)
{
	const struct container_status *c = t->status.container;

	if (t->standalone == NULL || t->status.state != TASK_RUNNING ||
	    c == NULL || c->pid != 0)
		return t->status.state;
	if (c->exit_code == 0)
		return TASK_COMPLETE;
	return c->exit_code == 128 + signal_number("KILL") ||
			       c->exit_code == 128 + signal_number("TERM")
		       ? TASK_SHUTDOWN
		       : TASK_FAILED;
}

/* Returns the name of a task without a service, or whose service was removed;
 * else NULL. */
static const char *
name_of(const struct task *t, const struct service *s)
{
	if (t->standalone != NULL)
		return t->name;
	return s == NULL ? t->service_name : NULL;
}

static void
put_task(struct overview *o, const void *object)
{
	const struct task *t = object;
	const struct service *s = service_of(o, t);
	struct json *w = &o->w;
	const struct container_status *c = t->status.container;

	json_open(w, '{');
	json_put_str(w, "ID", t->head.id);
	put_text(w, "Service", t->service_id);
	put_text(w, "Name", name_of(t, s));
	put_number(w, "Slot", t->slot);
	put_text(w, "Node", t->node_id);
	put_name(w, "State", &task_state_names, state_of(t));
	json_put_bool(w, "Wanted", task_is_wanted(t));
	json_put_bool(w, "Current", s == NULL || task_is_current(s, t));
	put_text(w, "Health", t->status.health);
	put_reason(o, "Message", t->status.message);
	put_reason(o, "Err", t->status.err);
	put_text(w, "Image", t->spec.container->image);
	put_digest(w, image_pin_of(t));
	json_put_u64(w, "Made", t->head.made);
	/* JavaScript's numbers have 53 bits. */
	json_put_i64(w, "SinceMs", t->status.timestamp / NS_PER_MS);
	if (c != NULL) {
		put_text(w, "Container", c->container_id);
		if (c->exit_code != 0 && state_of(t) != TASK_RUNNING)
			json_put_i64(w, "ExitCode", c->exit_code);
	}
	json_close(w, '}');
}

/* A connected process (swarm network connect) is a task without container. */
static bool
is_shown(const struct overview *o, const struct object *it)
{
	const struct task *t = (const void *)it;

	return (it->type != OBJECT_TASK ||
		(t->spec.container != NULL && str_empty(t->system))) &&
	       rights_see(o->c->env->state, o->c->r, it);
}

/* An update makes tasks outdated without changing them. */
static uint64_t
changed_at(const struct overview *o, const struct object *it)
{
	const struct service *s = it->type == OBJECT_TASK
					  ? service_of(o, (const void *)it)
					  : NULL;

	return s == NULL ? it->version.index
			 : max_u64(it->version.index, s->head.version.index);
}

static void
put_changed(struct overview *o, const char *key, enum object_type type,
	    void (*put)(struct overview *o, const void *object))
{
	const struct state *s = o->c->env->state;

	json_key(&o->w, key);
	json_open(&o->w, '[');
	state_each (struct object, it, s, type) {
		if (!is_shown(o, it))
			continue;
		o->count++;
		o->fresh += it->made > o->since;
		o->index = max_u64(o->index, it->version.index);
		if (changed_at(o, it) > o->since)
			put(o, it);
	}
	json_close(&o->w, ']');
}

/* ---- problems ----------------------------------------------------------- */

/* Omits the cause and the remedy, and any name that is not already in this
 * response. */
static void
put_problems(struct overview *o)
{
	const struct state *s = o->c->env->state;
	struct problems all = problems_find(o->c->env, o->c->a);

	json_key(&o->w, "Problems");
	json_open(&o->w, '[');
	for (size_t i = 0; i < all.count; i++) {
		const struct problem *p = &all.v[i];
		const int type = enum_from_name(&object_type_names, p->type);

		if (!rights_see(s, o->c->r,
				type > 0 ? state_get(s, (enum object_type)type,
						     str_or(p->id, ""))
					 : NULL))
			continue;
		json_open(&o->w, '{');
		json_put_str(&o->w, "Kind", p->kind);
		if (str_eq(p->type, object_type_name(OBJECT_NODE)) ||
		    str_eq(p->type, object_type_name(OBJECT_SERVICE)))
			json_put_str(&o->w, "Name", p->name);
		if (problem_follows(p))
			json_put_bool(&o->w, "Follows", true);
		put_number(&o->w, "SinceMs", (uint64_t)(p->since / NS_PER_MS));
		json_close(&o->w, '}');
	}
	json_close(&o->w, ']');
}

/* A service's state changes without its object, so every response has those
 * that are not "running". */
static void
put_states(struct overview *o)
{
	const struct control_env *env = o->c->env;
	const struct survey v = standing_survey(env, o->c->a);

	json_put_open(&o->w, "States", '{');
	state_each (struct service, s, env->state, OBJECT_SERVICE) {
		const enum standing x = standing_of(env, &v, s);

		if (x != SERVICE_HEALTHY && x != SERVICE_UNCHECKED &&
		    is_shown(o, &s->head))
			json_put_str(&o->w, s->head.id, standing_state(x));
	}
	json_close(&o->w, '}');
}

/* ---- the answer --------------------------------------------------------- */

static void
put_ids(struct overview *o, enum object_type type)
{
	const struct state *s = o->c->env->state;

	state_each (struct object, it, s, type)
		if (is_shown(o, it))
			json_str(&o->w, it->id);
}

void
control_overview(struct control *c)
{
	struct overview o = { .c = c,
			      .w = { .out = &c->ret->body },
			      .since = c->r->params.since_index.v };

	json_open(&o.w, '{');
	put_nodes(&o);
	put_problems(&o);
	put_states(&o);
	put_changed(&o, "Services", OBJECT_SERVICE, put_service);
	put_changed(&o, "Tasks", OBJECT_TASK, put_task);
	if (c->r->params.known.v + o.fresh != o.count) {
		json_key(&o.w, "All");
		json_open(&o.w, '[');
		put_ids(&o, OBJECT_SERVICE);
		put_ids(&o, OBJECT_TASK);
		json_close(&o.w, ']');
	}
	json_put_u64(&o.w, "Index", max_u64(o.index, c->env->changed));
	json_close(&o.w, '}');
	buf_putc(&c->ret->body, '\n');
	c->ret->status = 200;
}
