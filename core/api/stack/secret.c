/* secret.c - the secrets and configs of a stack. */
#include "core/api/impact/impact.h"
#include "core/api/secret.h"
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/remains.h"
#include "core/protocol/volume/parcel.h"
#include "core/state/tags.h"

/* ---- one secret or config ------------------------------------------------ */

/* Notes that a service which is not part of the stack gets new data. */
static void
note_user(struct stack_work *w, const struct service *to)
{
	const struct service *from =
		state_get(w->branch, OBJECT_SERVICE, to->head.id);
	struct diff d = { 0 };

	diff_records(&service_spec_type, &from->spec, &to->spec, w->c->a, &d);
	stack_note_tasks(w, stack_note(w, STACK_UPDATE, &to->head, &d), to);
}

/* Takes over the changes of a part. New data also changes the services that use
 * it. Those of the stack get it with their new spec anyway; the others are part
 * of the answer. */
static void
take(struct stack_work *w, struct tx *tx)
{
	for (size_t i = 0; i < tx->count; i++) {
		struct object *o = tx->ops[i].object;

		if (o->type == OBJECT_SERVICE &&
		    (stack_wants(w, o) || stack_leaves_alone(w, o)))
			continue;
		if (o->type == OBJECT_SERVICE)
			note_user(w, (const void *)o);
		tx_put(&w->c->ret->tx, object_ref(o), tx->ops[i].expect);
		stack_foresee(w, object_ref(o));
	}
	tx_fini(tx);
	*tx = (struct tx){ 0 };
}

static void
create(struct stack_work *w, enum object_type type,
       const struct content_spec *spec)
{
	struct tx tx = { 0 };
	const struct content_owner *o =
		control_secret_create(type, spec, w->env.rand_state, &tx);

	stack_note(w, STACK_CREATE, &o->head, NULL);
	take(w, &tx);
}

static void
change(struct stack_work *w, const struct content_owner *from,
       const struct content_spec *wanted)
{
	const struct bytes had = control_secret_content(w->branch, from)->data;
	struct content_spec is = from->spec, next = *wanted, *to = &next;
	struct diff d = { 0 };
	struct tx tx = { 0 };

	next.data = parcel_keep_owner(had, next.data, w->c->a);
	if (parcel_is_earlier_form(had, next.data)) /* no task is replaced */
		next.data = had;
	if (!control_secret_change(w->branch, from, to, w->env.rand_state,
				   &tx)) {
		stack_note(w, STACK_UNCHANGED, &from->head, NULL);
		return;
	}
	if (to->data.len > 0)
		is.data = had;
	diff_records(&secret_spec_type, &is, to, w->c->a, &d);
	stack_note(w, STACK_UPDATE, &from->head, &d);
	stack_check_others(w, &tx, &from->head);
	take(w, &tx);
}

/* Returns the data that was kept when the stack was removed, or none. */
static struct bytes
kept_data(const struct stack_work *w, enum object_type type, const char *name)
{
	const struct stack_entry *e = impact_remains(w->c);
	const struct content_owner *o =
		e != NULL ? remains_owner(e, type, name) : NULL;
	/* The files of a one-off task come without a service. */
	bool fits = w->want->services.count == 0;

	if (o == NULL)
		return (struct bytes){ 0 };
	for (uint32_t i = 0; i < w->want->services.count; i++)
		fits |= remains_fit(e, &w->want->services.v[i].spec);
	return fits ? control_secret_content(w->branch, o)->data
		    : (struct bytes){ 0 };
}

static void
deploy(struct stack_work *w, enum object_type type, struct content_spec *spec)
{
	struct stack_part p;
	const void *from;
	struct err e;
	int r = 0;

	if (!stack_find(w, type, spec->name, &from))
		return;
	if (from == NULL && spec->data.len == 0)
		spec->data = kept_data(w, type, spec->name);
	stack_part_begin(w, &p);
	if (from == NULL || spec->data.len > 0)
		r = control_secret_check(type, spec, &e);
	if (r < 0)
		control_spec_error(&p.reply, r, e.msg);
	if (!stack_part_end(w, &p, type, spec->name))
		return;
	if (from != NULL)
		change(w, from, spec);
	else
		create(w, type, spec);
}

/* ---- all of them --------------------------------------------------------- */

static bool
has_earlier_version(const struct stack_work *w, const struct service *s,
		    enum object_type type)
{
	const struct ref_list l =
		control_secret_list_of(s->spec.task.container, type);

	for (uint32_t i = 0; i < l.count; i++) {
		const struct content_owner *o =
			state_get(w->branch, type, str_or(l.v[i].id, ""));

		if (o != NULL && stack_wants(w, &o->head) &&
		    control_secret_is_outdated(&s->spec, o))
			return true;
	}
	return false;
}

static void
warn_of_earlier_versions(struct stack_work *w)
{
	tags_each (struct service, s, w->c->env->state, SERVICES_OF_STACK,
		   w->name)
		if (stack_leaves_alone(w, &s->head) &&
		    (has_earlier_version(w, s, OBJECT_SECRET) ||
		     has_earlier_version(w, s, OBJECT_CONFIG)))
			strings_add(&w->warnings, w->c->a,
				    arena_printf(w->c->a,
						 "%s also uses a file that has "
						 "changed, but is not updated "
						 "until you deploy it",
						 s->spec.name));
}

void
stack_secrets(struct stack_work *w)
{
	const struct stack *s = w->want;

	for (uint32_t i = 0; i < s->secrets.count; i++)
		if (!s->only_refreshes ||
		    bundles_may_refresh(w, &s->secrets.v[i]))
			deploy(w, OBJECT_SECRET, &s->secrets.v[i]);
	for (uint32_t i = 0; i < s->configs.count; i++)
		deploy(w, OBJECT_CONFIG, &s->configs.v[i]);
	if (!s->only_refreshes)
		warn_of_earlier_versions(w);
}

void
stack_check_contents(struct stack_work *w)
{
	const struct tx *tx = &w->c->ret->tx;

	for (size_t i = 0; i < tx->count; i++) {
		const enum object_type type = tx->ops[i].type;
		const struct content_owner *o = (const void *)tx->ops[i].object;
		struct content_spec spec;
		struct err e;

		if (o == NULL ||
		    (type != OBJECT_SECRET && type != OBJECT_CONFIG))
			continue;
		spec = o->spec;
		spec.data = control_secret_content(w->branch, o)->data;
		if (control_secret_suits(w->branch, type, &spec, &e) < 0)
			stack_problem(w, type, spec.name, 400, "%s", e.msg);
	}
}
