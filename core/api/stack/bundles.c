/*
 * bundles.c - decides whether new project files replace a service's tasks. As
 * under Compose, files that are only added do not. A changed file does, so that
 * the program reads it again, unless the user forbids that. The leader then
 * refreshes the running tasks (core/manager/update/refresh.c).
 */
#include <string.h>

#include "core/api/secret.h"
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/spec_change.h"
#include "core/manager/update/revision.h"
#include "core/manager/upgrade.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/secret_data.h"
#include "core/model/stack/behavior.h"
#include "core/model/status.h"
#include "core/state/tags.h"

struct stack_bundle
bundles_find(const struct stack_work *w, const char *secret)
{
	for (uint32_t i = 0; i < w->want->bundles.count; i++)
		if (str_eq(w->want->bundles.v[i].secret, secret))
			return w->want->bundles.v[i];
	return (struct stack_bundle){ 0 };
}

static struct bytes
data_of(const struct stack_work *w, const char *content_id)
{
	const struct content *c =
		state_get(w->branch, OBJECT_CONTENT, str_or(content_id, ""));

	return c != NULL ? c->data : (struct bytes){ 0 };
}

static struct parcel_diff
diff_with(const struct stack_work *w, const char *secret, const char *from_id,
	  struct bytes to)
{
	const struct stack_bundle said = bundles_find(w, secret);

	return parcel_diff(data_of(w, from_id), to, &said.added, w->c->a);
}

struct parcel_diff
bundles_diff(const struct stack_work *w, const char *secret,
	     const char *from_id, const char *to_id)
{
	return diff_with(w, secret, from_id, data_of(w, to_id));
}

static bool
may_refresh(const struct stack_work *w, const struct service *from)
{
	return w->c->r->op == OP_STACK_DEPLOY && from->job == NULL &&
	       upgrade_allows(w->c->env->state, RELEASE_0_8) &&
	       (w->want->only_refreshes ||
		behavior_has(&from->spec.labels, BEHAVIOR_ADDS_FILES_IN_PLACE));
}

void
bundles_allow_refresh(const struct stack_work *w, const struct service *from,
		      struct service *to)
{
	const struct container_spec *was = from->spec.task.container;
	const struct container_spec *is = to->spec.task.container;
	struct arena *a = object_arena(to);
	struct strings contents = { 0 };

	if (!may_refresh(w, from) || was == NULL || is == NULL)
		return;
	for (uint32_t i = 0; i < was->secrets.count && i < is->secrets.count;
	     i++) {
		const struct content_ref *x = &was->secrets.v[i];
		const char *next = is->secrets.v[i].content;

		if (x->is_parcel && !str_eq(x->content, next) &&
		    (w->want->only_refreshes ||
		     bundles_diff(w, x->name, x->content, next).only_adds))
			strings_add(&contents, a, arena_strdup(a, x->content));
	}
	if (!secret_data_only_bundles_differ(&from->spec.task, &to->spec.task,
					     &contents))
		return;
	to->refreshable = contents;
	to->pin = image_pin_copy(from->pin, a);
}

bool
bundles_are_stale(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (task_is_wanted(all.v[i]) &&
		    all.v[i]->status.state == TASK_RUNNING &&
		    !str_empty(all.v[i]->status.refresh_err))
			return true;
	return false;
}

/* ---- requests that only refresh ------------------------------------------ */

static const struct content_ref *
ref_to(const struct service_spec *s, const char *secret)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; c != NULL && i < c->secrets.count; i++)
		if (c->secrets.v[i].is_parcel &&
		    str_eq(c->secrets.v[i].name, secret))
			return &c->secrets.v[i];
	return NULL;
}

static bool
runs_on_older_node(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++) {
		const struct node_object *n = state_get(
			state, OBJECT_NODE, str_or(all.v[i]->node_id, ""));

		if (task_is_wanted(all.v[i]) && n != NULL &&
		    upgrade_is_older(n, RELEASE_0_8))
			return true;
	}
	return false;
}

/* Returns why s would need new containers for this data, or NULL. A large file
 * is a hard link into its image, and cannot be overwritten. */
static const char *
obstacle(const struct stack_work *w, const struct service *s,
	 const struct content_spec *spec)
{
	const struct content_ref *ref = ref_to(&s->spec, spec->name);
	const struct bytes had = data_of(w, ref != NULL ? ref->content : NULL);
	struct parcel_diff d;

	if (ref == NULL || parcel_is_earlier_form(had, spec->data))
		return NULL;
	if (!upgrade_allows(w->branch, RELEASE_0_8) ||
	    runs_on_older_node(w->branch, s))
		return "the upgrade of the cluster is not finished";
	d = diff_with(w, spec->name, ref->content, spec->data);
	if (!d.fits_in_place)
		return "it has changed its type, or crossed the size of 500 kB";
	if (d.new_image != NULL && !ref->is_seed &&
	    bundles_find(w, spec->name).is_file)
		return "it is a single read-only file of more than 500 kB";
	return NULL;
}

bool
bundles_may_refresh(struct stack_work *w, const struct content_spec *spec)
{
	bool is_used = false;

	tags_each (struct service, s, w->c->env->state, SERVICES_OF_STACK,
		   w->name) {
		const char *why = obstacle(w, s, spec);

		is_used |= ref_to(&s->spec, spec->name) != NULL;
		if (why == NULL)
			continue;
		strings_add(
			&w->warnings, w->c->a,
			arena_printf(w->c->a,
				     "%s is not updated, because %s: deploy "
				     "without --no-recreate to update it",
				     str_or(bundles_find(w, spec->name).path,
					    spec->name),
				     why));
		return false;
	}
	return is_used;
}

static void
rename_image(struct container_spec *c, const struct parcel_diff *d,
	     struct arena *a)
{
	const char *all = kvs_get(&c->labels, LABEL_FILES);
	const char *at = all != NULL && d->old_image != NULL
				 ? strstr(all, d->old_image)
				 : NULL;

	if (at != NULL)
		c->labels = kvs_with(
			&c->labels, a, LABEL_FILES,
			arena_printf(a, "%.*s%s%s", (int)(at - all), all,
				     d->new_image, at + strlen(d->old_image)));
}

/* Returns whether that has changed spec. */
static bool
take_bundles(struct stack_work *w, struct service_spec *spec)
{
	struct container_spec *c = spec->task.container;
	bool is_changed = false;

	for (uint32_t i = 0; c != NULL && i < c->secrets.count; i++) {
		struct content_ref *ref = &c->secrets.v[i];
		const struct content_owner *o = state_get(
			w->branch, OBJECT_SECRET, str_or(ref->id, ""));
		struct parcel_diff d;

		if (!ref->is_parcel || o == NULL || !stack_wants(w, &o->head) ||
		    str_eq(ref->content, o->content))
			continue;
		d = bundles_diff(w, ref->name, ref->content, o->content);
		if (!d.fits_in_place)
			continue;
		rename_image(c, &d, w->c->a);
		ref->content = o->content;
		is_changed = true;
	}
	return is_changed;
}

/* A job gets the files at its next run. */
void
bundles_refresh_users(struct stack_work *w)
{
	const struct state *state = w->c->env->state;

	tags_each (struct service, s, state, SERVICES_OF_STACK, w->name) {
		struct revision to = revision_pinned(state, s);
		struct service *next;

		if (bundles_are_stale(state, s))
			stack_problem(w, OBJECT_SERVICE, s->spec.name, 409,
				      "an earlier update of its files has "
				      "failed: deploy without --no-recreate");
		model_copy(&service_spec_type, &s->spec, w->c->a, &to.spec);
		if (!take_bundles(w, &to.spec))
			continue;
		next = spec_change_next(state, s, &to);
		spec_change_keep_run(next, s);
		bundles_allow_refresh(w, s, next);
		tx_put(&w->c->ret->tx, object_ref(next), s->head.version.index);
		stack_foresee(w, next);
		stack_note_tasks(w, stack_note_service(w, s, &to.spec), next);
	}
}
