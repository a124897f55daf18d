/* one_off.c - creates and removes one-off tasks; see core/protocol/one_off.h.
 */
#include "core/protocol/one_off.h"

#include <stdlib.h>
#include <string.h>

#include "core/api/control_impl.h"
#include "core/api/rights/rights.h"
#include "core/api/standalone.h"
#include "core/base/id.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/validate/validate.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/status.h"
#include "core/model/text.h"
#include "core/protocol/stack.h"

/* The task's client may still ask for its exit status. */
#define ASKED_NS (10 * NS_PER_S)

/* ---- the spec ------------------------------------------------------------ */

/* Other programs' labels could have a proxy send it requests. Traefik would
 * also do that for the labels of an image, or without any. */
static struct kvs
own_labels(const struct kvs *all, struct arena *a)
{
	struct kvs ret =
		kvs_with(&(struct kvs){ 0 }, a, "traefik.enable", "false");

	for (uint32_t i = 0; i < all->count; i++)
		if (str_starts(all->v[i].key, "swarm.") &&
		    !str_eq(all->v[i].key, LABEL_CONTAINER_NAME))
			ret = kvs_with(&ret, a, all->v[i].key, all->v[i].value);
	return ret;
}

/* A one-off task reserves no resources, because its node may not have room for
 * them twice. */
static void
take_out_of_service(struct task_spec *t, const struct one_off_options *o,
		    struct arena *a)
{
	struct container_spec *c = t->container;

	c->labels = own_labels(&c->labels, a);
	for (uint32_t i = 0; i < o->labels.count; i++)
		c->labels = kvs_with(&c->labels, a, o->labels.v[i].key,
				     str_or(o->labels.v[i].value, ""));
	c->healthcheck = arena_alloc(a, sizeof(*c->healthcheck));
	strings_add(&c->healthcheck->test, a, "NONE");
	t->restart = NULL;
	if (t->placement != NULL)
		t->placement->max_replicas = 0;
	if (t->resources != NULL && t->resources->reservations != NULL) {
		t->resources->reservations->nano_cpus = 0;
		t->resources->reservations->memory_bytes = 0;
	}
	for (uint32_t i = 0; i < t->networks.count; i++) {
		struct network_attachment_config *n = &t->networks.v[i];

		if (!o->uses_aliases)
			n->aliases = (struct strings){ 0 };
		n->address = n->virtual_ip = NULL;
	}
}

/* ---- options: these return false after a reply --------------------------- */

static bool
read_options(struct control *c, const struct service_spec *spec,
	     struct one_off_options *ret)
{
	const char *text = str_or(c->r->params.options, "{}");
	struct err e;

	if (model_json_read(&one_off_options_type, text, strlen(text), c->a,
			    ret, &e) < 0)
		return control_refuse(c, 400, e.msg);
	for (uint32_t i = 0; i < ret->labels.count; i++)
		if (str_starts(ret->labels.v[i].key, "swarm.") ||
		    str_starts(ret->labels.v[i].key, "com.docker."))
			return control_refuse(
				c, 400,
				"labels that begin with swarm. or "
				"com.docker. are reserved");
	if (!ret->uses_aliases ||
	    state_named(c->env->state, OBJECT_SERVICE, spec->name) == NULL)
		return true;
	control_error(c->ret, 409,
		      "--use-aliases: these names belong to service %s, even "
		      "while it is stopped; remove it first with \"swarm "
		      "compose down SERVICE\"",
		      spec->name);
	return false;
}

static bool
set_ports(struct control *c, const struct one_off_options *o,
	  struct service_spec *spec)
{
	struct err e;

	spec->endpoint = NULL;
	if (o->ports.count == 0)
		return true;
	spec->endpoint = arena_alloc(c->a, sizeof(*spec->endpoint));
	spec->endpoint->ports.v = o->ports.v;
	spec->endpoint->ports.count = o->ports.count;
	for (uint32_t i = 0; i < o->ports.count; i++)
		o->ports.v[i].publish_mode = PUBLISH_HOST;
	if (validate_ports(c->env->state, NULL, spec, &e) == 0)
		return true;
	control_error(c->ret, 400,
		      "%s; a service keeps its ports until it is removed",
		      e.msg);
	return false;
}

static bool
choose_name(struct control *c, const char *service, const char **ret)
{
	char random[ID_LEN + 1];

	if (c->r->params.name != NULL)
		return standalone_choose_name(c, NULL, ret);
	id_make(c->env->rand_state, random);
	*ret = arena_printf(c->a, "%.48s-run-%.8s", service, random);
	return true;
}

/* ---- removal ------------------------------------------------------------- */

static bool
is_of_stack(const struct task *t, const char *stack)
{
	return task_is_one_off(t) && t->desired_state != TASK_REMOVE &&
	       str_eq(kvs_get(&t->service_labels, STACK_LABEL), stack);
}

static void
remove_task(struct control *c, const struct task *t)
{
	struct task *to = object_clone(t);

	to->desired_state = TASK_REMOVE;
	tx_put(&c->ret->tx, to, t->head.version.index);
}

void
control_one_offs_remove(struct control *c, const char *stack)
{
	const struct task_span all = state_tasks_of_service(c->env->state, "");

	for (size_t i = 0; i < all.count; i++)
		if (is_of_stack(all.v[i], stack))
			remove_task(c, all.v[i]);
}

static int
by_latest_change(const void *x, const void *y)
{
	const struct task *a = *(const struct task *const *)x;
	const struct task *b = *(const struct task *const *)y;

	if (a->head.version.index != b->head.version.index)
		return a->head.version.index > b->head.version.index ? -1 : 1;
	return a->head.made > b->head.made ? -1 : a->head.made < b->head.made;
}

/* Makes room for one more among the ended one-off tasks. */
static void
remove_oldest(struct control *c, const char *stack)
{
	const struct task_span all = state_tasks_of_service(c->env->state, "");
	LIST_OF(const struct task *) ended = { 0 };

	for (size_t i = 0; i < all.count; i++)
		if (is_of_stack(all.v[i], stack) &&
		    task_state_ended(all.v[i]->status.state))
			*array_push(&ended, c->a) = all.v[i];
	if (ended.count < ONE_OFFS_KEPT)
		return;
	qsort(ended.v, ended.count, sizeof(*ended.v), by_latest_change);
	for (uint32_t i = ONE_OFFS_KEPT - 1; i < ended.count; i++)
		if (llabs(c->env->now.wall_ns -
			  ended.v[i]->status.applied_at) >= ASKED_NS)
			tx_delete(&c->ret->tx, OBJECT_TASK, ended.v[i]->head.id,
				  TX_ANY);
}

/* ---- creation ------------------------------------------------------------ */

static bool
may_add(struct control *c, const struct service_spec *spec)
{
	if (str_empty(spec->name) ||
	    str_empty(kvs_get(&spec->labels, STACK_LABEL)))
		return control_refuse(c, 400,
				      "a one-off task needs a service name and "
				      "the label " STACK_LABEL);
	return true;
}

/* Returns the project's home if the task mounts a path there; or NULL. */
static const char *
home_of_paths(const struct service_spec *spec)
{
	const char *folder = kvs_get(&spec->labels, LABEL_PROJECT_FOLDER);
	const struct container_spec *c = spec->task.container;

	for (uint32_t i = 0; i < c->mounts.count && !str_empty(folder); i++)
		if (c->mounts.v[i].type == MOUNT_BIND &&
		    path_is_within(str_or(c->mounts.v[i].source, ""), folder))
			return kvs_get(&spec->labels, LABEL_PROJECT_NODE);
	return NULL;
}

void
control_one_off_add(struct control *c, struct service_spec *spec,
		    struct image_pin *pin, const struct strings *warnings)
{
	const char *stack = kvs_get(&spec->labels, STACK_LABEL);
	const char *home = home_of_paths(spec);
	struct standalone standalone = { .auto_remove = true,
					 .stdin_once = true,
					 .lingers_if_rejected = true,
					 .for_run = true };
	struct one_off_answer answer = { .warnings = *warnings };
	owned(buf_fini) struct buf text = { 0 };
	const char *needs = kvs_get(&spec->labels, STACK_DEPENDS_LABEL);
	struct one_off_options o;
	struct task from;

	if (!may_add(c, spec) || !read_options(c, spec, &o) ||
	    !rights_allow_one_off(c, stack, &o) ||
	    !choose_name(c, spec->name, &answer.name))
		return;
	take_out_of_service(&spec->task, &o, c->a);
	standalone.lingers = !o.is_transient;
	spec->labels = kvs_with(&(struct kvs){ 0 }, c->a, STACK_LABEL, stack);
	spec->labels = kvs_with(&spec->labels, c->a, LABEL_ONE_OFF, spec->name);
	if (!set_ports(c, &o, spec))
		return;
	from = standalone_draft(c, spec, &standalone);
	from.name = answer.name;
	from.service_name = spec->name;
	from.service_labels =
		kvs_with(&spec->labels, c->a, LABEL_PROJECT_NODE, home);
	from.service_labels = kvs_with(&from.service_labels, c->a,
				       STACK_DEPENDS_LABEL, needs);
	from.pin = pin;
	answer.id = standalone_add(c, spec, &from);
	if (answer.id == NULL)
		return;
	remove_oldest(c, stack);
	model_json_write(&one_off_answer_type, &answer, &text);
	buf_putc(&text, '\n');
	control_propose(c, 201, buf_cstr(&text));
}
