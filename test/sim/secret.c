/*
 * secret.c - a user who creates, changes and removes a secret and the services
 * that use it, through any manager. Whatever a task may still read is there,
 * and new data reaches all services.
 */
#include <stdio.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/secret_data.h"
#include "core/model/stack/stack_undo.h"
#include "core/node/node_impl.h"
#include "core/model/stack_entry.h"
#include "test/sim/sim.h"

#define SECRET "sec"
/* It is never rolled back, so it always has the newest data. */
#define FOLLOWER "sec_0"
#define OTHER "sec_1"

/* ---- requests ------------------------------------------------------------ */

static const struct object *
find(struct world *w, enum object_type type, const char *name)
{
	struct host *leader = admin_leader(w);

	return leader != NULL
		       ? state_named(node_state(leader->node), type, name)
		       : NULL;
}

static void
put_secret(struct world *w, struct host *h)
{
	const struct object *o = find(w, OBJECT_SECRET, SECRET);
	char version[24] = "", body[100];
	struct question q = { .op = OP_SECRET_CREATE, .body = body };

	if (o != NULL) {
		snprintf(version, sizeof(version), "%llu",
			 (unsigned long long)o->version.index);
		q.op = OP_SECRET_UPDATE;
		q.target = SECRET;
		q.query[0] = (struct kv){ "version", version };
		q.query_count = 1;
	}
	snprintf(body, sizeof(body),
		 "{\"Name\":\"" SECRET "\",\"Data\":\"%c%c%c%c\"}",
		 (int)('A' + dice(w, 26)), (int)('A' + dice(w, 26)),
		 (int)('A' + dice(w, 26)), (int)('A' + dice(w, 26)));
	(void)ask(h, &q);
}

static void
put_service(struct world *w, struct host *h, const char *name)
{
	const struct object *o = find(w, OBJECT_SERVICE, name);
	char version[24] = "", body[400];
	struct question q = { .op = OP_SERVICE_CREATE, .body = body };

	if (o != NULL) {
		snprintf(version, sizeof(version), "%llu",
			 (unsigned long long)o->version.index);
		q.op = OP_SERVICE_UPDATE;
		q.target = name;
		q.query[0] = (struct kv){ "version", version };
		q.query_count = 1;
		if (str_eq(name, OTHER) && dice(w, 2) == 0)
			q.query[q.query_count++] =
				(struct kv){ "rollback", "previous" };
	}
	snprintf(body, sizeof(body),
		 "{\"Name\":\"%s\",\"TaskTemplate\":{\"ContainerSpec\":{"
		 "\"Image\":\"img:0\",\"Env\":[\"R=%d\"]%s}}}",
		 name, (int)dice(w, 3),
		 dice(w, 4) == 0 ? ""
				 : ",\"Secrets\":[{\"SecretName\":\"" SECRET
				   "\",\"File\":{\"Name\":\"x\"}}]");
	(void)ask(h, &q);
}

void
secret_some(struct world *w)
{
	struct host *h = &w->hosts[dice(w, (uint64_t)w->host_count)];
	const char *service = dice(w, 2) == 0 ? FOLLOWER : OTHER;
	uint64_t what = dice(w, 10);

	if (!host_answers(h) || w->leaving)
		return;
	if (what < 4)
		put_secret(w, h);
	else if (what < 8)
		put_service(w, h, service);
	else if (what == 8)
		(void)ask(h, &(struct question){ .op = OP_SECRET_REMOVE,
						 .target = SECRET });
	else
		(void)ask(h, &(struct question){ .op = OP_SERVICE_REMOVE,
						 .target = service });
}

/* ---- checks -------------------------------------------------------------- */

static void
check_there(struct host *h, const struct container_spec *c, const char *user)
{
	const struct state *s = node_state(h->node);
	const struct content_ref *r;
	bool secret;

	for (uint32_t i = 0; (r = secret_data_at(c, i, &secret)) != NULL; i++)
		if (state_get(s, OBJECT_CONTENT, str_or(r->content, "")) ==
		    NULL)
			world_fail(h->w, "%s: the content %s of %s is gone",
				   h->name, r->content, user);
}

static void
check_newest(struct host *h, const struct service *s)
{
	const struct content_ref *r;
	bool secret;

	for (uint32_t i = 0;
	     (r = secret_data_at(s->spec.task.container, i, &secret)) != NULL;
	     i++) {
		const struct content_owner *o =
			state_get(node_state(h->node), OBJECT_SECRET, r->id);

		if (o == NULL || !str_eq(o->content, r->content))
			world_fail(h->w, "%s: %s has missed new data", h->name,
				   s->spec.name);
	}
}

static bool
may_start(const struct task *t)
{
	return t->desired_state <= TASK_RUNNING &&
	       !task_state_ended(t->status.state);
}

/* Such a spec names its contents before they exist, and its tasks wait. */
static bool
mounts_certs(const struct task_spec *s)
{
	return s->container != NULL && s->container->certs.count > 0;
}

void
secret_check(struct host *h)
{
	const struct state *s = node_state(h->node);

	for (size_t i = 0; i < state_count(s, OBJECT_SERVICE); i++) {
		const struct service *v = state_at(s, OBJECT_SERVICE, i);

		if (mounts_certs(&v->spec.task))
			continue;
		check_there(h, v->spec.task.container, v->spec.name);
		if (v->previous_spec != NULL)
			check_there(h, v->previous_spec->task.container,
				    v->spec.name);
		if (v->fallback != NULL)
			check_there(h, v->fallback->spec.task.container,
				    v->spec.name);
		if (str_eq(v->spec.name, FOLLOWER))
			check_newest(h, v);
	}
	for (size_t i = 0; i < state_count(s, OBJECT_TASK); i++) {
		const struct task *t = state_at(s, OBJECT_TASK, i);

		if (may_start(t) &&
		    (!mounts_certs(&t->spec) || t->status.state > TASK_PENDING))
			check_there(h, t->spec.container, t->head.id);
	}
}

static bool
is_owned(const struct state *s, enum object_type type, const char *content)
{
	for (size_t i = 0; i < state_count(s, type); i++) {
		const struct content_owner *o = state_at(s, type, i);

		if (str_eq(o->content, content))
			return true;
	}
	return false;
}

static bool
is_noted(const struct stack_state *was, const char *content)
{
	for (uint32_t i = 0; i < was->services.count; i++)
		if (secret_data_is_used(was->services.v[i].spec.task.container,
					content))
			return true;
	for (uint32_t i = 0; i < was->configs.count; i++)
		if (str_eq(was->configs.v[i].content, content))
			return true;
	return false;
}

static bool
is_used(const struct state *s, const char *content)
{
	if (is_owned(s, OBJECT_SECRET, content) ||
	    is_owned(s, OBJECT_CONFIG, content))
		return true;
	for (size_t i = 0; i < state_count(s, OBJECT_SERVICE); i++) {
		const struct service *v = state_at(s, OBJECT_SERVICE, i);

		if (secret_data_is_used(v->spec.task.container, content) ||
		    (v->fallback != NULL &&
		     secret_data_is_used(v->fallback->spec.task.container,
					 content)) ||
		    (v->previous_spec != NULL &&
		     secret_data_is_used(v->previous_spec->task.container,
					 content)))
			return true;
	}
	state_each (struct stack_undo, u, s, OBJECT_STACK)
		if (is_noted(&u->was, content))
			return true;
	state_each (struct stack_entry, e, s, OBJECT_ENTRY)
		if (e->state != NULL && is_noted(e->state, content))
			return true;
	for (size_t i = 0; i < state_count(s, OBJECT_TASK); i++) {
		const struct task *t = state_at(s, OBJECT_TASK, i);

		if (!task_state_ended(t->status.state) &&
		    secret_data_is_used(t->spec.container, content))
			return true;
	}
	return false;
}

const char *
secret_rest(const struct state *s, char *why, size_t size)
{
	for (size_t i = 0; i < state_count(s, OBJECT_CONTENT); i++) {
		const struct content *c = state_at(s, OBJECT_CONTENT, i);

		if (is_used(s, c->head.id))
			continue;
		snprintf(why, size, "content %s is out of use", c->head.id);
		return why;
	}
	return NULL;
}
