/* copy.c - derives a drill's stack from the real one, deploys it, and removes
 * it. */
#include <errno.h>
#include <string.h>

#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/drill/drills.h"
#include "core/manager/update/revision.h"
#include "core/model/stack/hostname.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/point/closed_copy.h"

#define MEMORY_MIN (INT64_C(128) << 20) /* of a service without a limit */
#define MEMORY_SPARED_PERCENT 10
#define CPU_SHARES 256 /* a quarter of the usual weight */
#define OOM_SCORE 1000 /* the kernel kills it first */

struct maker {
	struct homes_view *v;
	const struct drill *d;
	struct arena *a;
	struct closed_copy copy;
	struct stack *stack;
	struct strings nodes; /* of each of its services */
};

/* ---- services ------------------------------------------------------------ */

/* Returns the node that has the service's data, or else the node of a real
 * task, which has the files that it reads. NULL means any node. */
static const char *
node_for(const struct maker *w, const struct service *real)
{
	const struct task_span all =
		state_tasks_of_service(w->v->state, real->head.id);
	const struct task *best = NULL;

	for (uint32_t i = 0; i < w->d->volumes.count; i++) {
		const struct snapshot *s = &w->d->volumes.v[i].of;

		for (uint32_t k = 0; k < s->uses.count; k++)
			if (str_eq(s->uses.v[k].service, real->spec.name))
				return s->node_id;
	}
	for (size_t i = 0; i < all.count; i++) {
		const struct node_object *n =
			homes_node(w->v, all.v[i]->node_id);

		if (n != NULL && n->status.state == NODE_READY &&
		    (best == NULL || (all.v[i]->slot == best->slot &&
				      all.v[i]->head.made > best->head.made)))
			best = all.v[i];
	}
	return best != NULL ? best->node_id : w->v->m->node_id;
}

static void
pin_to_node(struct maker *w, struct service_spec *spec, const char *node_id)
{
	struct placement *place = arena_alloc(w->a, sizeof(*place));

	strings_add(&place->constraints, w->a,
		    arena_printf(w->a, "node.id==%s", node_id));
	spec->task.placement = place;
}

static void
add_service(struct maker *w, const struct service *real)
{
	struct stack_service *to = array_push(&w->stack->services, w->a);
	struct service_spec *spec = &to->spec;
	struct container_spec *c;

	*to = (struct stack_service){ .registry_auth = real->registry_auth };
	closed_copy_service(&w->copy, &real->spec, &real->unnamed, spec);
	c = spec->task.container;
	spec->labels =
		kvs_with(&spec->labels, w->a, LABEL_DRILL_OF, w->d->stack);
	if (hostname_is_stable(spec))
		to->hostnames = kvs_with(&to->hostnames, w->a, "1",
					 hostname_of_slot(real, "1", w->a));
	else if (hostname_is_stable(
			 &real->spec)) /* the copy is not protected */
		c->hostname = hostname_of_slot(real, "1", w->a);
	c->oom_score_adj = OOM_SCORE;
	c->host->cpu_shares = CPU_SHARES;
	*array_push(&w->nodes, w->a) = node_for(w, real);
	pin_to_node(w, spec, w->nodes.v[w->nodes.count - 1]);
}

/* ---- memory -------------------------------------------------------------- */

static int64_t
limit_of(const struct service_spec *spec)
{
	const struct resource_requirements *r = spec->task.resources;

	return r != NULL && r->limits != NULL ? r->limits->memory_bytes : 0;
}

static void
set_limit(struct maker *w, struct service_spec *spec, int64_t bytes)
{
	struct resource_requirements *r = arena_alloc(w->a, sizeof(*r));

	r->limits = arena_alloc(w->a, sizeof(*r->limits));
	if (spec->task.resources != NULL &&
	    spec->task.resources->limits != NULL)
		*r->limits = *spec->task.resources->limits;
	r->limits->memory_bytes = bytes;
	spec->task.resources = r;
}

/* The services without a limit share what the others leave. */
static int
share_memory(struct maker *w, const struct node_object *n, struct err *e)
{
	const int64_t total = n->description.resources.memory_bytes;
	char text[TIME_TEXT_MAX];
	struct node_usage u = { 0 };
	int64_t left, open = 0;

	(void)controllers_usage_of(w->v->m, n->head.id,
				   &u); /* or none is known */
	left = total - total / 100 * MEMORY_SPARED_PERCENT -
	       (int64_t)u.memory_bytes;
	for (uint32_t i = 0; i < w->nodes.count; i++) {
		if (!str_eq(w->nodes.v[i], n->head.id))
			continue;
		left -= limit_of(&w->stack->services.v[i].spec);
		open += limit_of(&w->stack->services.v[i].spec) == 0;
	}
	size_human((uint64_t)(open * MEMORY_MIN - left), text);
	if (left < open * MEMORY_MIN)
		return err_set(e, -ENOMEM,
			       "%s needs %s more free memory for a second copy "
			       "of the stack: free some memory, or lower the "
			       "services' limits",
			       node_name(n), text);
	for (uint32_t i = 0; i < w->nodes.count; i++) {
		struct service_spec *spec = &w->stack->services.v[i].spec;

		if (str_eq(w->nodes.v[i], n->head.id))
			set_limit(w, spec,
				  limit_of(spec) ?: left / (open ?: 1));
	}
	return 0;
}

int
copy_make(struct homes_view *v, const struct drill *d, struct stack *ret,
	  struct kvs *ret_pins, struct err *e)
{
	struct maker w = { v,
			   d,
			   &v->arena,
			   { v->state, &v->arena, d->stack,
			     .name = drill_stack_name(d->stack, &v->arena) },
			   .stack = ret };

	*ret = (struct stack){ .name = w.copy.name };
	for (uint32_t i = 0; i < d->volumes.count; i++)
		*array_push(&w.copy.volumes, w.a) =
			(struct copied_volume){ &d->volumes.v[i].of,
						d->volumes.v[i].name };
	*ret_pins = (struct kvs){ 0 };
	state_each (struct service, s, v->state, OBJECT_SERVICE) {
		const struct image_pin *pin;

		if (!str_eq(stack_of(&s->head), d->stack) ||
		    schedule_of(&s->spec, NULL))
			continue;
		add_service(&w, s);
		pin = revision_pinned(v->state, s).pin;
		if (pin != NULL)
			*ret_pins = image_pin_write(
				ret_pins, s->spec.task.container->image, pin,
				w.a);
	}
	for (uint32_t i = 0; i < w.copy.networks.count; i++)
		*array_push(&ret->networks, w.a) = (struct network_body){
			w.copy.networks.v[i], "overlay", .internal = true,
			.labels = closed_copy_label(&w.copy, &(struct kvs){ 0 })
		};
	if (ret->services.count == 0)
		return err_set(e, -ENOENT, "stack %s has no service to start",
			       d->stack);
	state_each (struct node_object, n, v->state, OBJECT_NODE)
		if (strings_has(&w.nodes, n->head.id) &&
		    share_memory(&w, n, e) < 0)
			return -ENOMEM;
	return 0;
}

/* ---- the part ------------------------------------------------------------ */

static void
ask(struct feature_node *n, struct request r, struct control_reply *ret)
{
	const struct control_env env = n->env(n->node);

	r.api_minor = API_MINOR_MAX;
	r.login = "swarm";
	control_request(&env, &r, ret);
}

static void
deploy(struct feature_node *n, const struct drill *d)
{
	owned(buf_fini) struct buf body = { .secret = true };
	struct request r = { .op = OP_STACK_DEPLOY };
	struct control_reply reply = { 0 };
	struct homes_view v;
	struct stack copy;
	struct drill *to;
	struct err e;

	homes_view_init(&v, n->state, n->controllers, n->now);
	to = homes_edit(&v, d);
	to->phase = DRILL_STARTING;
	if (asker_trouble(n) != NULL) {
		steps_fail(to, asker_trouble(n));
	} else if (copy_make(&v, d, &copy, &r.params.pins, &e) < 0) {
		steps_fail(to, e.msg);
	} else {
		model_json_write(&stack_type, &copy, &body);
		r.target = copy.name;
		r.body = buf_cstr(&body);
		r.body_len = body.len;
		ask(n, r, &reply);
	}
	if (reply.status >= 400)
		steps_fail(to, reply.why);
	homes_view_end(&v, &reply.tx);
	asker_propose(n, &reply);
}

static const char *
find_leftover(struct feature_node *n)
{
	state_each (struct service, s, n->state, OBJECT_SERVICE) {
		const char *of = kvs_get(&s->spec.labels, LABEL_DRILL_OF);
		bool is_needed =
			of == NULL || !str_eq(stack_of(&s->head),
					      drill_stack_name(of, n->arena));

		state_each (struct drill, d, n->state, OBJECT_DRILL)
			is_needed |= str_eq(d->stack, of) &&
				     d->phase < DRILL_REMOVING;
		if (!is_needed)
			return stack_of(&s->head);
	}
	return NULL;
}

static bool
is_removing(const struct state *s)
{
	state_each (struct drill, d, s, OBJECT_DRILL)
		if (d->phase == DRILL_REMOVING)
			return true;
	return false;
}

static void
step(struct feature_node *n)
{
	struct control_reply reply = { 0 };
	const char *leftover;

	if (!asker_may_ask(n))
		return;
	state_each (struct drill, d, n->state, OBJECT_DRILL)
		if (d->phase == DRILL_DEPLOYING) {
			deploy(n, d);
			return;
		}
	leftover = is_removing(n->state) ? find_leftover(n) : NULL;
	if (leftover == NULL)
		return;
	ask(n, (struct request){ .op = OP_STACK_REMOVE, .target = leftover },
	    &reply);
	if (reply.propose)
		asker_propose(n, &reply);
	else
		asker_give_up(n, &reply);
}

const struct feature_part copy_part = {
	.size = sizeof(struct asker),
	.step = step,
	.deadline = asker_deadline,
	.proposed = asker_proposed,
};
