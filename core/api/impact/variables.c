/* variables.c - the impact on the values of variables and secrets, which a
 * change may lose or bring back without its user's knowledge. */
#include <string.h>

#include "core/api/impact/impact_impl.h"
#include "core/api/rights/rights.h"
#include "core/api/secret.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/manager/remains.h"
#include "core/manager/rotation.h"
#include "core/model/compose_names.h"
#include "core/model/secret_data.h"
#include "core/model/stack/behavior.h"
#include "core/state/tags.h"

/* ---- removed stacks ------------------------------------------------------ */

const struct stack_entry *
impact_remains(const struct control *c)
{
	return rights_are_limited(c->r) || c->r->params.data_from != NULL
		       ? NULL
		       : remains_of(c->env->state, c->r->target);
}

const struct stack_entry *
impact_continued_remains(const struct control *c)
{
	const struct tx *tx = &c->ret->tx;
	const struct stack_entry *e =
		c->r->op == OP_STACK_DEPLOY && c->ret->variables != NULL
			? impact_remains(c)
			: NULL;

	if (e == NULL)
		return NULL;
	for (size_t i = 0; i < tx->count; i++) {
		const struct service *s = tx->ops[i].object;

		if (s != NULL && tx->ops[i].type == OBJECT_SERVICE &&
		    remains_fit(e, &s->spec))
			return e;
	}
	tags_each (struct service, s, c->env->state, SERVICES_OF_STACK,
		   e->stack)
		if (remains_fit(e, &s->spec))
			return e;
	return NULL;
}

const struct variables *
impact_stored_variables(const struct control *c)
{
	const struct stack_entry *e =
		impact_last_entry(c->env->state, c->r->target);

	if (e == NULL || e->variables == NULL)
		e = impact_continued_remains(c);
	return e != NULL ? e->variables : NULL;
}

/* The client reads the stored values before it knows the services. */
static void
check_stranger(struct assessment *w, const struct variables *now)
{
	const struct stack_entry *e = impact_remains(w->c);
	struct name_list names = { 0 };

	for (uint32_t i = 0; e != NULL && i < now->all.count; i++) {
		const struct variable *x = &now->all.v[i];
		const struct variable *was =
			variables_find(e->variables, x->file, x->name);

		if (was != NULL && !x->is_dropped && !str_empty(x->value) &&
		    str_eq(x->value, was->value))
			name_list_add(&names, w->a, x->name);
	}
	if (names.count > 0)
		impact_add(w, IMPACT_REFUSED, e->stack,
			   "this project would get the value of %s from the "
			   "removed stack %s, but has none of its services or "
			   "volumes; if it is another project, give it another "
			   "name",
			   name_list_text(&names, w->a), e->stack);
}

/* ---- variables ----------------------------------------------------------- */

/* Returns the names of the container's variables that become empty. */
static struct name_list
emptied_in(const struct container_spec *from, const struct container_spec *to,
	   struct arena *a)
{
	struct name_list ret = { 0 };

	for (uint32_t i = 0; i < to->env.count; i++) {
		const char *row = str_or(to->env.v[i], "");
		const size_t len = strcspn(row, "=");

		if (row[len] != '=' || row[len + 1] != '\0')
			continue;
		for (uint32_t k = 0; k < from->env.count; k++)
			if (str_starts(str_or(from->env.v[k], ""), row) &&
			    !str_eq(from->env.v[k], row))
				name_list_add(&ret, a,
					      arena_strndup(a, row, len));
	}
	return ret;
}

static bool
has_rows(const struct variables *v, const struct variable *file)
{
	return file + 1 < v->all.v + v->all.count &&
	       str_eq(file[1].file, file->file);
}

static bool
has_text(struct bytes data, const char *text)
{
	return data.len > 0 &&
	       memmem(data.p, data.len, text, strlen(text)) != NULL;
}

/* A deployment of some services sends the variables of all. */
static bool
may_use(const struct assessment *w, const struct service *s, const char *value)
{
	owned(buf_fini) struct buf packed = { .secret = true };
	const struct content_ref *r;
	bool is_secret;

	if (s->head.made == 0 || w->c->r->params.only.count == 0)
		return true;
	for (uint32_t i = 0;
	     (r = secret_data_at(s->spec.task.container, i, &is_secret)); i++) {
		const struct content *c = state_get(w->v.state, OBJECT_CONTENT,
						    str_or(r->content, ""));

		if (c != NULL && has_text(c->data, value))
			return true;
	}
	model_pack(&service_spec_type, &s->spec, &packed);
	model_json_write(&service_spec_type, &s->spec, &packed); /* numbers */
	return has_text((struct bytes){ (const uint8_t *)packed.p, packed.len },
			value);
}

/* Only its user knows whether it was meant for one deployment. */
static void
add_unset(struct assessment *w, enum impact_verdict verdict,
	  const struct variable *x)
{
	const struct stack_entry *removed = impact_continued_remains(w->c);
	const bool is_deleted =
		removed != NULL &&
		remains_data(w->v.state, removed) == REMAINS_RECOVERABLE;

	impact_add(w, verdict, x->name,
		   "variable %s is no longer set, so stack %s would %s%s; to "
		   "keep the deployed value, add --keep-variable %s",
		   x->name, w->c->r->target,
		   x->is_dropped ? "use the default of its compose file"
				 : "lose its value",
		   is_deleted ? ", and a restore of its deleted volumes may "
				"need the stored value"
			      : "",
		   x->name);
}

/* As when staging would get the .env of production. A file that still sets a
 * variable was overridden on purpose. */
static bool
is_from_other_file(const struct variable *was, const struct variable *x,
		   const struct variables *now)
{
	if (was == NULL || str_empty(was->source) || str_empty(x->source) ||
	    str_eq(was->value, x->value))
		return false;
	for (uint32_t i = 0; i < now->all.count; i++)
		if (str_eq(now->all.v[i].source, was->source))
			return false;
	return true;
}

/* s is the deployed service, or else the new one. */
static void
find_unset(struct assessment *w, const struct service *s,
	   const struct variables *kept, const struct variables *now)
{
	for (uint32_t i = 0; i < now->all.count; i++) {
		const struct variable *x = &now->all.v[i];
		const struct variable *was =
			variables_find(kept, x->file, x->name);

		if (is_from_other_file(was, x, now) &&
		    may_use(w, s, str_or(was->value, "")))
			impact_add(w, IMPACT_REFUSED, x->name,
				   "variable %s of stack %s came from %s, and "
				   "would get a different value from %s; to "
				   "use the same file, pass --env-file %s",
				   x->name, w->c->r->target, was->source,
				   x->source, was->source);
		if (was == NULL || str_empty(was->value) ||
		    (!x->is_unset && !x->is_dropped) ||
		    !may_use(w, s, was->value))
			continue;
		if (variables_lose_source(was, x))
			add_unset(w, IMPACT_REFUSED, x);
		else if (x->is_unset)
			add_unset(w,
				  behavior_has(&s->spec.labels,
					       BEHAVIOR_REFUSES_RISKS)
					  ? IMPACT_REFUSED
					  : IMPACT_REPORTED,
				  x);
	}
}

/* name is that of a service, or of a removed stack. */
static void
find_emptied(struct assessment *w, const char *name,
	     const struct variables *kept, const struct variables *now)
{
	struct name_list emptied = { 0 }; /* variables and env files */

	for (uint32_t i = 0; i < now->all.count; i++) {
		const struct variable *x = &now->all.v[i];
		const struct variable *was =
			variables_find(kept, x->file, x->name);

		if (was == NULL || x->is_dropped || x->is_unset)
			continue;
		if (str_empty(x->name) && has_rows(kept, was) &&
		    !has_rows(now, x))
			name_list_add(&emptied, w->a, x->file);
		else if (str_empty(x->value) && !str_empty(was->value))
			name_list_add(&emptied, w->a, x->name);
	}
	if (emptied.count > 0)
		impact_add(w, IMPACT_REFUSED, name,
			   "%s may lose a value: set %s, which was not empty "
			   "at the last deployment",
			   name, name_list_text(&emptied, w->a));
}

/* Deleted volumes count, too, as long as they can be restored. */
static void
check_new_service(struct assessment *w, const struct service *s,
		  const struct variables *now)
{
	const struct stack_entry *last =
		impact_last_entry(w->v.state, w->c->r->target);
	const struct stack_entry *removed = impact_continued_remains(w->c);

	if (last != NULL && last->variables != NULL) {
		find_unset(w, s, last->variables, now);
	} else if (removed == NULL) {
		check_stranger(w, now);
	} else if (remains_data(w->v.state, removed) != REMAINS_NO_DATA) {
		find_unset(w, s, removed->variables, now);
		find_emptied(w, removed->stack, removed->variables, now);
	}
}

static bool
has_unset(const struct variables *v)
{
	for (uint32_t i = 0; v != NULL && i < v->all.count; i++)
		if (v->all.v[i].is_unset)
			return true;
	return false;
}

/* Returns whether the row to is what the compose file makes of the row from if
 * x is not set. */
static bool
falls_back(const struct variable *x, const char *from, const char *to,
	   struct arena *a)
{
	const char *other = str_or(x->default_text, "");
	const char *at = strchr(from, '=');

	if (str_empty(x->value) || !str_empty(x->file) ||
	    str_eq(x->value, other) || at == NULL ||
	    strncmp(from, to, (size_t)(at - from) + 1) != 0)
		return false;
	while ((at = strstr(at + 1, x->value)) != NULL)
		if (str_eq(to,
			   arena_printf(a, "%.*s%s%s", (int)(at - from), from,
					other, at + strlen(x->value))))
			return true;
	return false;
}

static bool
env_falls_back(const struct variable *x, const struct strings *from,
	       const struct strings *to, struct arena *a)
{
	for (uint32_t i = 0; i < from->count; i++) {
		const char *row = str_or(from->v[i], "");

		if (strstr(row, str_or(x->value, "")) == NULL)
			continue;
		for (uint32_t k = 0; k < to->count; k++)
			if (falls_back(x, row, str_or(to->v[k], ""), a))
				return true;
	}
	return false;
}

/* Docker's client reads no .env and sends no variables. But if ours has
 * deployed the stack, its variables and their defaults are known. */
static void
find_fallbacks(struct assessment *w, const struct service *from,
	       const struct service *to)
{
	const struct stack_entry *e =
		impact_last_entry(w->v.state, service_stack(from));
	const struct variables *kept = e != NULL ? e->variables : NULL;
	const bool was_binding = w->is_binding;

	w->is_binding = true;
	for (uint32_t i = 0; kept != NULL && i < kept->all.count; i++) {
		const struct variable *x = &kept->all.v[i];

		if (env_falls_back(x, &from->spec.task.container->env,
				   &to->spec.task.container->env, w->a))
			impact_add(w, IMPACT_REFUSED, x->name,
				   "%s would get %s instead of the deployed "
				   "value of %s; export that variable, or "
				   "deploy with swarm's client",
				   from->spec.name,
				   str_empty(x->default_text)
					   ? "an empty value"
					   : "the default of its compose file",
				   x->name);
	}
	w->is_binding = was_binding;
}

/* Docker's client does not send its variables. Without them, an empty value may
 * as well be literal. */
void
impact_on_values(struct assessment *w, const void *before, const void *after)
{
	const struct service *from = before, *to = after;
	const struct variables *now = w->c->ret->variables, *kept;
	struct name_list names;

	if (to == NULL || !impact_is_from_file(w, from ?: to))
		return;
	w->is_binding |= now != NULL; /* such a client can accept an impact */
	if (from == NULL) {
		if (now != NULL)
			check_new_service(w, to, now);
		return;
	}
	kept = now != NULL ? impact_stored_variables(w->c) : NULL;
	if (kept != NULL) {
		find_unset(w, from, kept, now);
		find_emptied(w, from->spec.name, kept, now);
		return;
	}
	if (w->c->r->op == OP_SERVICE_UPDATE)
		find_fallbacks(w, from, to);
	names = emptied_in(from->spec.task.container, to->spec.task.container,
			   w->a);
	if (names.count > 0)
		impact_add(w, has_unset(now) ? IMPACT_REFUSED : IMPACT_REPORTED,
			   from->spec.name,
			   "%s would lose the value of %s; if that is not "
			   "intended, set the variables that its compose file "
			   "uses",
			   from->spec.name, name_list_text(&names, w->a));
}

/* ---- secrets ------------------------------------------------------------- */

static bool
is_blank(const struct content *c)
{
	for (size_t i = 0; c != NULL && i < c->data.len; i++)
		if (memchr(" \t\r\n", c->data.p[i], 4) == NULL)
			return false;
	return true;
}

/* Only as long as a revision or restore point keeps that content. */
static bool
was_replaced(const struct state *s, const struct content_owner *o,
	     const struct bytes *data)
{
	state_each (struct content, c, s, OBJECT_CONTENT)
		if (str_eq(c->owner, o->head.id) && c->data.len == data->len &&
		    memcmp(c->data.p, data->p, data->len) == 0 &&
		    rotation_has_replaced(s, o, c->head.id))
			return true;
	return false;
}

/* o may be NULL. */
static void
add_blank_secret(struct assessment *w, const struct content_owner *o)
{
	if (o != NULL && !is_blank(control_secret_content(w->v.state, o)))
		impact_add(w, IMPACT_REFUSED, o->spec.name,
			   "secret %s would lose its value, because the new "
			   "value is only whitespace",
			   o->spec.name);
}

/* Returns the secret that the request creates with this ID, or NULL. */
static const struct content_owner *
new_secret(const struct assessment *w, const char *id)
{
	const struct tx *tx = &w->c->ret->tx;

	for (size_t i = 0; i < tx->count; i++) {
		const struct content_owner *o = tx->ops[i].object;

		if (o != NULL && tx->ops[i].type == OBJECT_SECRET &&
		    str_eq(o->head.id, id))
			return o;
	}
	return NULL;
}

/* Returns the removed stack's secret that c takes the place of, or NULL. */
static const struct content_owner *
kept_secret(const struct assessment *w, const struct content *c)
{
	const struct stack_entry *removed = impact_continued_remains(w->c);
	const struct content_owner *o = new_secret(w, c->owner);

	return removed != NULL && o != NULL
		       ? remains_owner(removed, OBJECT_SECRET, o->spec.name)
		       : NULL;
}

void
impact_on_secret(struct assessment *w, const void *before, const void *after)
{
	const struct content *c = after;
	const struct content_owner *o;

	if (before != NULL || w->c->r->op != OP_STACK_DEPLOY)
		return;
	o = state_get(w->v.state, OBJECT_SECRET, str_or(c->owner, ""));
	w->is_binding |= w->c->ret->variables != NULL;
	/* As after "echo $PASSWORD >password.txt" without that variable. */
	if (is_blank(c))
		add_blank_secret(w, o ?: kept_secret(w, c));
	if (o != NULL && o->rotated_after != 0 &&
	    was_replaced(w->v.state, o, &c->data))
		impact_add(w, IMPACT_REFUSED, o->spec.name,
			   "secret %s would get back a value that \"swarm "
			   "secret update\" has replaced; update or delete its "
			   "file or variable",
			   o->spec.name);
}

static bool
is_recreated_for_stack(const struct assessment *w, const char *id)
{
	const struct content_owner *o = new_secret(w, id);

	return o != NULL &&
	       str_eq(kvs_get(&o->spec.labels, STACK_LABEL), w->c->r->target);
}

/* Docker's users rotate a secret by creating one with another name, and
 * removing the old one. */
void
impact_on_removed_secrets(struct assessment *w, const void *before,
			  const void *after)
{
	const struct service *from = before, *to = after;
	const struct request *q = w->c->r;
	const struct ref_list all = control_secret_list_of(
		to != NULL ? to->spec.task.container : NULL, OBJECT_SECRET);

	if (to == NULL ||
	    (q->op != OP_STACK_ROLLBACK && q->op != OP_STACK_RESTORE &&
	     !params_roll_back(&q->params)))
		return;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct content_ref *r = &all.v[i];

		if (!rotation_is_removed(w->v.state, r,
					 from != NULL ? &from->spec : NULL) ||
		    is_recreated_for_stack(w, r->id))
			continue;
		w->needs_name = true;
		impact_add(w, IMPACT_REFUSED, r->name,
			   "secret %s was removed, and this rollback would "
			   "give its value to %s again",
			   r->name, to->spec.name);
		w->needs_name = false;
	}
}
