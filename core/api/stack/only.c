/*
 * only.c - a deployment of some services: the parameter "only". The request is
 * cut down to them and to the objects that they use, before anything is
 * decided.
 */
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/references.h"

/* Leaves the elements x of a list for which keep holds. */
#define KEEP_IF(list, x, keep)                                                 \
	do {                                                                   \
		uint32_t kept = 0;                                             \
                                                                               \
		for (uint32_t at = 0; at < (list)->count; at++) {              \
			const __typeof__((list)->v) x = &(list)->v[at];        \
                                                                               \
			if (keep)                                              \
				(list)->v[kept++] = *x;                        \
		}                                                              \
		(list)->count = kept;                                          \
	} while (0)

/* The names of the objects that the chosen services use. */
struct uses {
	struct strings networks, secrets, configs, volumes;
};

static void
add_uses(struct uses *to, const struct service_spec *spec, struct arena *a)
{
	const struct service s = { .head.type = OBJECT_SERVICE, .spec = *spec };
	const struct references all = references_of(&s.head, a);
	const struct container_spec *c = spec->task.container;

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].kind != REF_IMAGE)
			strings_add(all.v[i].kind == REF_SECRET ? &to->secrets
								: &to->configs,
				    a, str_or(all.v[i].name, ""));
	for (uint32_t i = 0; i < spec->task.networks.count; i++)
		strings_add(&to->networks, a,
			    str_or(spec->task.networks.v[i].target, ""));
	for (uint32_t i = 0; i < spec->networks.count; i++)
		strings_add(&to->networks, a,
			    str_or(spec->networks.v[i].target, ""));
	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		strings_add(&to->volumes, a, str_or(c->mounts.v[i].source, ""));
}

/* Returns whether a service that is not chosen is on the network. */
static bool
is_shared(const struct state *state, const struct strings *chosen,
	  const char *network)
{
	const struct network *n = state_named(state, OBJECT_NETWORK, network);

	state_each (struct service, s, state, OBJECT_SERVICE)
		for (uint32_t i = 0; i < s->spec.task.networks.count; i++)
			if (n != NULL &&
			    str_eq(s->spec.task.networks.v[i].target,
				   n->head.id) &&
			    !strings_has(chosen, s->spec.name))
				return true;
	return false;
}

/* Returns false after a reply. */
static bool
read_chosen(struct control *c, const struct stack *want, struct strings *ret)
{
	const struct strings names = c->r->params.only;

	if ((c->r->params.prune && want->spared.count == 0) ||
	    c->r->params.from_docker || c->r->params.data_from != NULL)
		return control_refuse(c, 400,
				      "--prune, --from-docker and --data-from "
				      "apply to the whole stack: omit --only");
	for (uint32_t i = 0; i < names.count; i++) {
		const struct stack_service *s =
			stack_service_in(want, names.v[i]);

		if (s == NULL) {
			control_error(
				c->ret, 404,
				"the compose files have no service \"%.80s\", "
				"or its --profile is not enabled",
				names.v[i]);
			return false;
		}
		strings_add(ret, c->a, s->spec.name);
	}
	return true;
}

bool
stack_select(struct control *c, struct stack *s)
{
	struct strings chosen = { 0 };
	struct uses u = { 0 };

	if (c->r->params.only.count == 0)
		return true;
	if (!read_chosen(c, s, &chosen))
		return false;
	KEEP_IF(&s->services, x,
		strings_has(&chosen, str_or(x->spec.name, "")));
	for (uint32_t i = 0; i < s->services.count; i++)
		add_uses(&u, &s->services.v[i].spec, c->a);
	KEEP_IF(&s->networks, x,
		strings_has(&u.networks, str_or(x->name, "")) &&
			!is_shared(c->env->state, &chosen, x->name));
	KEEP_IF(&s->secrets, x, strings_has(&u.secrets, str_or(x->name, "")));
	KEEP_IF(&s->configs, x, strings_has(&u.configs, str_or(x->name, "")));
	KEEP_IF(&s->external_networks, x,
		strings_has(&u.networks, str_or(*x, "")));
	KEEP_IF(&s->external_volumes, x,
		strings_has(&u.volumes, str_or(*x, "")));
	return true;
}

bool
stack_leaves_alone(const struct stack_work *w, const struct object *service)
{
	return (w->c->r->params.only.count > 0 ||
		w->c->r->params.keep_services) &&
	       !stack_wants(w, service) && str_eq(stack_of(service), w->name);
}

void
stack_check_others(struct stack_work *w, const struct tx *tx,
		   const struct object *changed)
{
	owned(buf_fini) struct buf names = { 0 };

	if (w->c->r->params.only.count == 0)
		return;
	for (size_t i = 0; i < tx->count; i++) {
		const struct service *s = tx->ops[i].object;

		if (tx->ops[i].type == OBJECT_SERVICE &&
		    !stack_wants(w, &s->head) &&
		    !stack_leaves_alone(w, &s->head))
			buf_printf(&names, "%s%s", names.len > 0 ? ", " : "",
				   s->spec.name);
	}
	if (names.len > 0)
		stack_problem(
			w, changed->type, object_name(changed, w->c->a), 409,
			"it has changed, which would also restart %s: include "
			"them in the command, or deploy the whole stack",
			buf_cstr(&names));
}
