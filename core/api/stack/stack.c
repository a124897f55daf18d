/*
 * stack.c - deploys and removes whole stacks. Everything is checked
 * first, and applied in one transaction: there is no half-made stack.
 */
#include <errno.h>
#include <stdarg.h>
#include <string.h>

#include "core/api/impact/impact.h"
#include "core/api/network/network.h"
#include "core/api/rights/rights.h"
#include "core/api/stack/stack.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/controllers.h"
#include "core/manager/depends.h"
#include "core/manager/references.h"
#include "core/manager/validate/validate.h"
#include "core/model/settings.h"
#include "core/codec/strings.h"
#include "core/state/tags.h"

#define PROBLEMS_MAX 50 /* in one message */
#define ENTRY_ROOM 1024 /* bytes for what comes with a transaction */

/* ---- problems ------------------------------------------------------------ */

void
stack_problem(struct stack_work *w, enum object_type type, const char *name,
	      int status, const char *fmt, ...)
{
	va_list ap;

	if (w->refusal.problems.count == PROBLEMS_MAX) {
		w->refusal.more++;
		return;
	}
	if (w->refusal.problems.count == 0) {
		w->status = status;
		w->refusal.problems.v = arena_array(
			w->c->a, PROBLEMS_MAX, sizeof(struct stack_problem));
	}
	va_start(ap, fmt);
	w->refusal.problems.v[w->refusal.problems.count++] =
		(struct stack_problem){ object_type_name(type),
					arena_strdup(w->c->a, name),
					arena_vprintf(w->c->a, fmt, ap) };
	va_end(ap);
}

static void
refuse(struct stack_work *w)
{
	owned(buf_fini) struct buf text = { 0 };
	struct stack_refusal *r = &w->refusal;

	for (uint32_t i = 0; i < r->problems.count; i++)
		buf_printf(&text, "%s%s %s: %s", i > 0 ? "\n" : "",
			   r->problems.v[i].type, r->problems.v[i].name,
			   r->problems.v[i].why);
	if (r->more > 0)
		buf_printf(&text, "\nand %llu more problems",
			   (unsigned long long)r->more);
	r->message = buf_cstr(&text);
	control_error_text(w->c->ret, w->status, r->message);
	buf_clear(&w->c->ret->body);
	model_json_write(&stack_refusal_type, r, &w->c->ret->body);
	buf_putc(&w->c->ret->body, '\n');
}

/* ---- parts --------------------------------------------------------------- */

void
stack_part_begin(struct stack_work *w, struct stack_part *p)
{
	*p = (struct stack_part){ .r.api_minor = w->c->r->api_minor,
				  .r.params = w->c->r->params };
	p->c = (struct control){ &w->env, &p->r, &p->reply, w->c->a };
}

bool
stack_part_end(struct stack_work *w, struct stack_part *p,
	       enum object_type type, const char *name)
{
	struct tx *tx = &p->reply.tx;
	bool refused = p->reply.status >= 400;

	if (refused)
		stack_problem(w, type, name, p->reply.status, "%s",
			      p->reply.why);
	if (p->reply.zone[0] != '\0')
		memcpy(w->c->ret->zone, p->reply.zone, sizeof(p->reply.zone));
	for (size_t i = 0; i < tx->count; i++)
		tx_put(&w->c->ret->tx, object_ref(tx->ops[i].object),
		       tx->ops[i].expect);
	control_reply_fini(&p->reply);
	return !refused;
}

/* ---- the branch ---------------------------------------------------------- */

static void
apply_to_branch(struct stack_work *w, struct tx *tx, uint64_t index)
{
	struct changes changes = { 0 };
	struct err e;

	check(state_apply(w->branch, tx, index, &changes, &e) == 0);
	changes_fini(&changes);
	tx_fini(tx);
}

/* The object keeps its version, which a later change of it expects. */
void
stack_foresee(struct stack_work *w, void *object)
{
	uint64_t index = ((struct object *)object)->version.index;
	struct tx tx = { 0 };

	tx_put(&tx, object, TX_ANY);
	apply_to_branch(w, &tx, index);
}

void
stack_drop(struct stack_work *w, const struct object *o)
{
	struct tx tx = { 0 };

	if (o->type == OBJECT_NETWORK)
		control_network_drop(w->c, (const void *)o);
	else
		tx_delete(&w->c->ret->tx, o->type, o->id, TX_PRESENT);
	tx_delete(&tx, o->type, o->id, TX_PRESENT);
	apply_to_branch(w, &tx, 0);
}

/* ---- the answer ---------------------------------------------------------- */

struct stack_change *
stack_note(struct stack_work *w, enum stack_action action,
	   const struct object *o, const struct diff *d)
{
	struct stack_change *x;

	w->changes = mem_grow(w->changes, w->count, &w->cap, sizeof(*x));
	x = &w->changes[w->count++];
	*x = (struct stack_change){
		.type = object_type_name(o->type),
		.name = arena_strdup(w->c->a, object_name(o, w->c->a)),
		.id = arena_strdup(w->c->a, o->id),
		.action = action,
	};
	if (d != NULL) {
		x->fields.v = d->v;
		x->fields.count = d->count;
	}
	return x;
}

void
stack_note_tasks(struct stack_work *w, struct stack_change *x,
		 const struct service *next)
{
	x->tasks = controllers_outdated(w->branch, next, w->c->a, &x->replaced);
	x->is_refreshed = x->tasks == 0 && controllers_refresh(w->branch, next);
}

/* Returns false if the transaction is too large, and sets the reply. */
static bool
fits(struct stack_work *w, size_t answer_len)
{
	const struct tx *tx = &w->c->ret->tx;
	owned(buf_fini) struct buf packed = { 0 };
	size_t len;

	if (tx->count >= TX_OPS_MAX) {
		control_error(w->c->ret, 413,
			      "stack %s needs %zu changes, but one deployment "
			      "must have fewer than %d: split the stack",
			      w->name, tx->count, TX_OPS_MAX);
		return false;
	}
	tx_pack(tx, &packed);
	len = packed.len + answer_len + ENTRY_ROOM;
	if (len <= TX_BYTES_MAX)
		return true;
	control_error(w->c->ret, 413,
		      "stack %s needs a change of %zu bytes, but the limit is "
		      "%d: split the stack, or move large configs to a volume",
		      w->name, len, TX_BYTES_MAX);
	return false;
}

static void
reply(struct stack_work *w, bool dry_run)
{
	struct control_reply *ret = w->c->ret;
	struct stack_answer answer = { .ties = w->ties,
				       .warnings = w->warnings,
				       .impacts = w->impacts };
	owned(buf_fini) struct buf text = { 0 };

	for (uint32_t i = 0; i < w->want->services.count; i++)
		if (w->want->services.v[i].rolls_back)
			*array_push(&answer.roll_back, w->c->a) =
				w->want->services.v[i].spec.name;
	bundles_describe(w);
	answer.places.v = w->places.v;
	answer.places.count = w->places.count;
	answer.changes.v = w->changes;
	answer.changes.count = (uint32_t)w->count;
	if (!dry_run)
		control_amend(w->c, &answer);
	else if (rights_allow_change(w->c))
		impact_of(w->c, &answer.impacts);
	if (dry_run)
		answer.plan = w->plan;
	if (ret->status >= 400)
		return;
	model_json_write(&stack_answer_type, &answer, &text);
	buf_putc(&text, '\n');
	if (!fits(w, text.len))
		return;
	if (dry_run) {
		tx_fini(&ret->tx);
		ret->tx = (struct tx){ 0 };
	}
	if (ret->tx.count > 0)
		control_propose(w->c, 200, buf_cstr(&text));
	else
		control_reply_text(w->c, buf_cstr(&text));
}

/* ---- the stack's objects ------------------------------------------------- */

static const struct kvs *
labels_of(const struct object *o)
{
	if (o->type == OBJECT_SERVICE)
		return &((const struct service *)o)->spec.labels;
	if (o->type == OBJECT_NETWORK)
		return &((const struct network *)o)->labels;
	return &((const struct content_owner *)o)->spec.labels;
}

const char *
stack_of(const struct object *o)
{
	if (o == NULL ||
	    (o->type == OBJECT_NETWORK && ((const struct network *)o)->leaving))
		return NULL;
	return str_or(kvs_get(labels_of(o), STACK_LABEL), NULL);
}

static bool
is_ours(const struct stack_work *w, const struct kvs *labels)
{
	return str_eq(str_or(kvs_get(labels, STACK_LABEL), ""), w->name);
}

/* Names are unique without regard to case. */
static const char *
wanted_key(const struct stack_work *w, enum object_type type, const char *name)
{
	char *key =
		arena_printf(w->c->a, "%s %s", object_type_name(type), name);

	for (char *c = key; *c != '\0'; c++)
		if (*c >= 'A' && *c <= 'Z')
			*c = (char)(*c - 'A' + 'a');
	return key;
}

/* Notes an object of the request, so that it is not pruned. */
static void
expect(struct stack_work *w, enum object_type type, const char *name,
       const struct kvs *labels)
{
	if (str_empty(name) || !is_ours(w, labels))
		stack_problem(w, type, str_or(name, "\"\""), 400,
			      "it needs a name and the label %s=%s",
			      STACK_LABEL, w->name);
	else if (map_put(&w->wanted, wanted_key(w, type, name), w) != NULL)
		stack_problem(w, type, name, 400,
			      "it is defined twice in the stack");
}

static void
expect_all(struct stack_work *w)
{
	const struct stack *s = w->want;

	for (uint32_t i = 0; i < s->networks.count; i++)
		expect(w, OBJECT_NETWORK, s->networks.v[i].name,
		       &s->networks.v[i].labels);
	for (uint32_t i = 0; i < s->secrets.count; i++)
		expect(w, OBJECT_SECRET, s->secrets.v[i].name,
		       &s->secrets.v[i].labels);
	for (uint32_t i = 0; i < s->configs.count; i++)
		expect(w, OBJECT_CONFIG, s->configs.v[i].name,
		       &s->configs.v[i].labels);
	for (uint32_t i = 0; i < s->services.count; i++)
		expect(w, OBJECT_SERVICE, s->services.v[i].spec.name,
		       &s->services.v[i].spec.labels);
}

bool
stack_wants(const struct stack_work *w, const struct object *o)
{
	const char *name = object_name(o, w->c->a);

	return map_get(&w->wanted, wanted_key(w, o->type, name)) != NULL;
}

/* As in Docker, a stack takes over secrets and configs that were created
 * without one. */
static bool
may_adopt(const struct object *o)
{
	return (o->type == OBJECT_SECRET || o->type == OBJECT_CONFIG) &&
	       kvs_get(labels_of(o), STACK_LABEL) == NULL;
}

bool
stack_find(struct stack_work *w, enum object_type type, const char *name,
	   const void **ret)
{
	const struct object *o = state_named(w->c->env->state, type, name);

	*ret = o;
	if (o == NULL || is_ours(w, labels_of(o)) || may_adopt(o))
		return true;
	stack_problem(w, type, name, 409,
		      "a %s of this name already exists, and does not belong "
		      "to the stack",
		      object_type_name(type));
	return false;
}

/* Returns how many tasks stop with the service. */
static uint64_t
count_live(const struct state *s, const struct object *o)
{
	struct task_span span = state_tasks_of_service(s, o->id);
	uint64_t count = 0;

	for (size_t i = 0; i < span.count; i++)
		count += span.v[i]->desired_state <= TASK_RUNNING;
	return count;
}

void
stack_remove(struct stack_work *w, const struct object *o)
{
	struct stack_change *x;

	stack_drop(w, o);
	x = stack_note(w, STACK_REMOVE, o, NULL);
	if (o->type == OBJECT_SERVICE)
		x->tasks = count_live(w->c->env->state, o);
}

static const char *users_of(struct stack_work *w, const struct object *o);

/* A spared service keeps the objects that it uses. */
static bool
is_orphan(struct stack_work *w, const struct object *o)
{
	const struct strings *spared = &w->want->spared;

	return !stack_wants(w, o) &&
	       (o->type == OBJECT_SERVICE
			? !strings_has(spared, object_name(o, w->c->a))
			: spared->count == 0 || users_of(w, o) == NULL);
}

/* Removes the stack's objects of a type that are not in the request. */
static void
prune(struct stack_work *w, enum object_type type)
{
	const struct state *s = w->c->env->state;

	for (size_t i = 0; i < state_count(s, type); i++) {
		const struct object *o = state_at(s, type, i);

		if (is_ours(w, labels_of(o)) && is_orphan(w, o))
			stack_remove(w, o);
	}
}

static void
prune_all(struct stack_work *w)
{
	prune(w, OBJECT_SERVICE);
	prune(w, OBJECT_SECRET);
	prune(w, OBJECT_CONFIG);
	prune(w, OBJECT_NETWORK);
}

static void
warn_of_orphans(struct stack_work *w)
{
	tags_each (struct service, s, w->c->env->state, SERVICES_OF_STACK,
		   w->name)
		if (s->job == NULL && is_orphan(w, &s->head))
			strings_add(
				&w->warnings, w->c->a,
				arena_printf(w->c->a,
					     "%s is no longer in the compose "
					     "file, but was kept: use "
					     "--remove-orphans to remove it",
					     s->spec.name));
}

/* Returns the reason against the removal, or NULL. */
static const char *
users_of(struct stack_work *w, const struct object *o)
{
	struct control c = *w->c;
	struct keepers k;

	c.env = &w->env;
	if (o->type == OBJECT_NETWORK)
		return control_network_keepers(&c, (const void *)o);
	if (o->type != OBJECT_SECRET && o->type != OBJECT_CONFIG)
		return NULL;
	k = references_keepers(w->branch, (const void *)o, c.a);
	if (k.feature != NULL)
		return arena_printf(c.a, "it is in use by %s", k.feature);
	if (k.service_count > 0)
		return arena_printf(c.a, "it is in use by service %s",
				    k.services);
	return NULL;
}

/* Returns the object that the operation removes, or NULL. */
static const struct object *
removed_by(const struct stack_work *w, const struct tx_op *op)
{
	const struct network *n = op->object;

	if (n != NULL && (op->type != OBJECT_NETWORK || !n->leaving))
		return NULL;
	return state_get(w->c->env->state, op->type,
			 n != NULL ? n->head.id : op->id);
}

void
stack_check_removed(struct stack_work *w)
{
	const struct tx *tx = &w->c->ret->tx;

	for (size_t i = 0; i < tx->count; i++) {
		const struct object *o = removed_by(w, &tx->ops[i]);
		const char *users;

		if (o == NULL)
			continue;
		users = users_of(w, o);
		if (users != NULL)
			stack_problem(w, o->type, object_name(o, w->c->a), 400,
				      "it cannot be removed: %s", users);
	}
}

/* ---- requests ------------------------------------------------------------ */

void
stack_begin(struct stack_work *w, struct control *c, struct stack *want)
{
	static const struct stack_habits of_stack_deploy = {
		.prune_flag = "--prune"
	};
	static const struct stack_habits of_compose_up = {
		.reruns_named_jobs = true,
		.warns_of_orphans = true,
		.needs_current_tags = true,
		.prune_flag = "--remove-orphans",
	};

	*w = (struct stack_work){ .c = c, .name = c->r->target, .want = want };
	w->habits = c->r->params.strict ? &of_compose_up : &of_stack_deploy;
	w->branch = state_branch(c->env->state);
	w->env = *c->env;
	w->env.state = w->branch;
	map_init(&w->wanted, 0);
}

void
stack_end(struct stack_work *w, bool dry_run)
{
	if (w->refusal.problems.count == 0)
		stack_check_contents(w);
	stack_keep_stopped(w);
	if (w->refusal.problems.count > 0)
		refuse(w);
	else
		reply(w, dry_run);
	state_free(w->branch);
	map_fini(&w->wanted);
	mem_free(w->changes);
}

static bool
is_valid(struct control *c, const struct stack *s)
{
	struct err e;

	if (!str_eq(s->name, c->r->target))
		err_set(&e, -EINVAL,
			"the request body is for the stack \"%.80s\"",
			str_or(s->name, ""));
	else if (s->only_refreshes &&
		 (!c->r->params.keep_services || c->r->params.prune ||
		  s->services.count + s->networks.count + s->configs.count > 0))
		err_set(&e, -EINVAL,
			"OnlyRefreshes requires keep-services, and allows "
			"nothing but secrets");
	else if (validate_stack_name(s->name, &e) == 0 &&
		 depends_check(s, &e) == 0)
		return true;
	control_error(c->ret, 400, "stack %s: %s", c->r->target, e.msg);
	return false;
}

bool
stack_check_message(struct control *c)
{
	if (strlen(str_or(c->r->params.message, "")) <= ENTRY_MESSAGE_MAX)
		return true;
	control_error(c->ret, 400,
		      "the message is longer than %d bytes: shorten it",
		      ENTRY_MESSAGE_MAX);
	return false;
}

void
control_stack_deploy(struct control *c)
{
	struct stack want;
	struct stack_work w;

	if (!control_body(c, &stack_type, &want) || !is_valid(c, &want) ||
	    !stack_check_message(c) || !stack_select(c, &want))
		return;
	c->ret->variables = want.variables;
	stack_begin(&w, c, &want);
	expect_all(&w);
	if (w.refusal.problems.count == 0) {
		if (c->r->params.prune)
			prune_all(&w);
		else if (w.habits->warns_of_orphans && !want.only_refreshes &&
			 c->r->params.only.count == 0)
			warn_of_orphans(&w);
		stack_networks(&w);
		stack_secrets(&w);
		if (want.only_refreshes)
			bundles_refresh_users(&w);
		stack_services(&w);
		stack_volumes(&w);
		stack_check_removed(&w);
	}
	for (uint32_t i = 0;
	     w.refusal.problems.count == 0 && i < want.services.count; i++)
		settings_warn_service(&want.services.v[i].spec, c->a,
				      &w.warnings);
	stack_end(&w, c->r->params.dry_run);
}

void
control_stack_remove(struct control *c)
{
	struct stack none = { 0 };
	struct stack_work w;

	stack_begin(&w, c, &none);
	prune_all(&w);
	stack_check_removed(&w);
	control_one_offs_remove(c, w.name);
	stack_end(&w, false);
}
