/*
 * secret_change.c - checks the specs of secrets and configs, and makes
 * the transactions that create and change them.
 */
#include <errno.h>
#include <string.h>

#include "core/api/secret.h"
#include "core/api/secret_impl.h"
#include "core/base/check.h"
#include "core/base/id.h"
#include "core/base/str.h"
#include "core/manager/feature.h"
#include "core/manager/spec_change.h"
#include "core/manager/update/revision.h"
#include "core/model/expand.h"
#include "core/model/drill.h"

#define LABELS_MAX 1000

/* ---- checks ------------------------------------------------------------- */

static int
check_name(const char *name, struct err *e)
{
	size_t len = strlen(str_or(name, ""));
	bool ok =
		len > 0 && str_is_alnum(name[0]) && str_is_alnum(name[len - 1]);

	if (len == 0)
		return err_set(e, -EINVAL, "name must be provided");
	for (size_t i = 0; ok && i < len; i++)
		ok = str_is_alnum(name[i]) || strchr("-_.", name[i]) != NULL;
	if (ok && len <= SECRET_NAME_MAX)
		return 0;
	return err_set(e, -EINVAL,
		       "invalid name, only %d [a-zA-Z0-9-_.] characters "
		       "allowed, and the start and end character must be "
		       "[a-zA-Z0-9]",
		       SECRET_NAME_MAX);
}

static int
check_drivers(const char *word, const struct content_spec *spec, struct err *e)
{
	if (spec->driver != NULL)
		return err_set(e, -EOPNOTSUPP,
			       "--driver %s: %ss from external stores are not "
			       "supported",
			       str_or(spec->driver->name, "\"\""), word);
	if (spec->templating != NULL && !str_eq(spec->templating->name, GOLANG))
		return err_set(e, -EINVAL,
			       "unrecognized template type \"%s\": want \"%s\"",
			       str_or(spec->templating->name, ""), GOLANG);
	return 0;
}

static int
check_data(enum object_type type, const struct bytes *data, struct err *e)
{
	size_t max =
		type == OBJECT_SECRET ? SECRET_BYTES_MAX : CONFIG_BYTES_MAX;

	if (data->len > 0 && data->len < max)
		return 0;
	return err_set(e, -EINVAL,
		       "%s data must be larger than 0 and less than %zu bytes",
		       object_type_name(type), max);
}

static int
check_template(enum object_type type, const struct content_spec *spec,
	       struct err *e)
{
	int r = spec->templating != NULL ? expand_check(&spec->data, e) : 0;

	return r < 0 && type == OBJECT_SECRET ? expand_hide_text(r, e) : r;
}

int
control_secret_check(enum object_type type, const struct content_spec *spec,
		     struct err *e)
{
	const char *word = object_type_name(type);
	int r = check_name(spec->name, e);

	if (r == 0)
		r = check_drivers(word, spec, e);
	if (r == 0)
		r = check_data(type, &spec->data, e);
	if (r == 0)
		r = check_template(type, spec, e);
	if (r == 0 && spec->labels.count > LABELS_MAX)
		r = err_set(e, -EINVAL, "a %s can have at most %d labels", word,
			    LABELS_MAX);
	return r;
}

int
control_secret_suits(const struct state *s, enum object_type type,
		     const struct content_spec *spec, struct err *e)
{
	feature_each (f, check_content)
		if ((*f)->check_content(s, type, spec, e) < 0)
			return -EINVAL;
	return 0;
}

/* ---- transactions ------------------------------------------------------- */

/* Adds the spec's data to tx and returns the ID of the content. */
static const char *
put_content(const char *owner, const struct content_spec *spec,
	    uint64_t *rand_state, struct tx *tx)
{
	struct content *to = object_new(OBJECT_CONTENT);
	struct content from = { .owner = owner,
				.is_template = spec->templating != NULL,
				.data = spec->data };
	char id[ID_LEN + 1];

	id_make(rand_state, id);
	from.head.id = id;
	model_copy(&content_type, &from, object_arena(to), to);
	tx_put(tx, to, TX_ABSENT);
	return to->head.id;
}

const struct content_owner *
control_secret_create(enum object_type type, const struct content_spec *spec,
		      uint64_t *rand_state, struct tx *tx)
{
	struct content_owner *o = object_new(type);
	struct content_owner from = { .spec = *spec };
	char id[ID_LEN + 1];

	check(spec->data.len > 0);
	id_make(rand_state, id);
	from.head.id = id;
	from.spec.data = (struct bytes){ 0 };
	from.content = put_content(id, spec, rand_state, tx);
	model_copy(object_table(type), &from, object_arena(o), o);
	tx_put(tx, o, TX_ABSENT);
	return o;
}

const struct content *
control_secret_content(const struct state *s, const struct content_owner *o)
{
	const struct content *c = state_get(s, OBJECT_CONTENT, o->content);

	check(c != NULL);
	return c;
}

static bool
has_new_data(const struct state *s, const struct content_owner *from,
	     const struct content_spec *spec)
{
	const struct content *c = control_secret_content(s, from);

	if (spec->data.len == 0)
		return false;
	return c->is_template != (spec->templating != NULL) ||
	       c->data.len != spec->data.len ||
	       memcmp(c->data.p, spec->data.p, c->data.len) != 0;
}

bool
control_secret_is_outdated(const struct service_spec *spec,
			   const struct content_owner *o)
{
	const struct ref_list l =
		control_secret_list_of(spec->task.container, o->head.type);

	for (uint32_t i = 0; i < l.count; i++)
		if (str_eq(l.v[i].id, o->head.id) &&
		    !str_eq(l.v[i].content, o->content))
			return true;
	return false;
}

bool
control_secret_pin(struct service_spec *spec, const struct content_owner *o,
		   const char *content)
{
	struct ref_list l =
		control_secret_list_of(spec->task.container, o->head.type);
	bool found = false;

	for (uint32_t i = 0; i < l.count; i++) {
		if (!str_eq(l.v[i].id, o->head.id))
			continue;
		l.v[i].content = content;
		found = true;
	}
	return found;
}

/* Gives the services that use owner a spec with the content. A job gets it at
 * its next run. A drill keeps the content that it began with. */
static void
spread(const struct state *s, const struct content_owner *owner,
       const char *content, struct tx *tx)
{
	state_each (struct service, v, s, OBJECT_SERVICE) {
		struct revision to;
		struct service *next;
		struct arena a;

		if (!control_secret_is_used(&v->spec, owner) ||
		    service_is_of_drill(v))
			continue;
		arena_init(&a);
		to = revision_pinned(s, v);
		model_copy(&service_spec_type, &v->spec, &a, &to.spec);
		check(control_secret_pin(&to.spec, owner, content));
		next = spec_change_next(s, v, &to);
		spec_change_keep_run(next, v);
		tx_put(tx, next, v->head.version.index);
		arena_fini(&a);
	}
}

bool
control_secret_change(const struct state *s, const struct content_owner *from,
		      const struct content_spec *spec, uint64_t *rand_state,
		      struct tx *tx)
{
	bool renewed = has_new_data(s, from, spec);
	struct content_owner next = *from;
	struct content_owner *to;

	next.spec.labels = spec->labels;
	if (renewed) {
		next.spec.templating = spec->templating;
		next.content = put_content(from->head.id, spec, rand_state, tx);
	}
	if (model_equal(object_table(from->head.type), from, &next))
		return false;
	to = object_new(from->head.type);
	model_copy(object_table(from->head.type), &next, object_arena(to), to);
	tx_put(tx, to, from->head.version.index);
	if (renewed)
		spread(s, to, to->content, tx);
	return true;
}

/* ---- leaked data -------------------------------------------------------- */

static bool
may_return_to_old(const struct service *s, const struct content_owner *o)
{
	return (s->previous_spec != NULL &&
		control_secret_is_outdated(s->previous_spec, o)) ||
	       (s->fallback != NULL &&
		control_secret_is_outdated(&s->fallback->spec, o));
}

static void
forget_in(struct service *s, const struct content_owner *o)
{
	const char *content = arena_strdup(object_arena(s), o->content);

	if (s->previous_spec != NULL)
		(void)control_secret_pin(s->previous_spec, o, content);
	if (s->fallback != NULL)
		(void)control_secret_pin(&s->fallback->spec, o, content);
}

static struct service *
find_put(const struct tx *tx, const struct service *s)
{
	for (size_t i = 0; i < tx->count; i++) {
		struct object *o = tx->ops[i].object;

		if (o != NULL && str_eq(o->id, s->head.id))
			return (struct service *)o;
	}
	return NULL;
}

void
control_secret_forget(const struct state *s, const struct content_owner *o,
		      struct tx *tx)
{
	state_each (struct service, v, s, OBJECT_SERVICE) {
		struct service *to = find_put(tx, v);

		if (to == NULL && may_return_to_old(v, o)) {
			to = object_clone(v);
			tx_put(tx, to, v->head.version.index);
		}
		if (to != NULL)
			forget_in(to, o);
	}
}
