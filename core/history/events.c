/*
 * events.c - tells events from revisions. An event restarts or scales services,
 * or runs jobs again, and leaves the stack's version as it is.
 *
 * The distinction is derived and not stored. A restart may turn out to pull a
 * new image, and earlier releases recorded events without a mark.
 */
#include "core/base/str.h"
#include "core/history/history.h"
#include "core/manager/homes/renewal.h"
#include "core/manager/update/revision.h"
#include "core/model/image/pin.h"

#define FORCE_PATH "TaskTemplate.ForceUpdate"

/* What the fields of an entry's changes contain. */
struct fields_seen {
	bool has_setting, has_scale, has_force;
};

static void
see_field(struct fields_seen *seen, const char *path)
{
	if (str_starts(path, "Mode."))
		seen->has_scale = true;
	else if (str_eq(path, FORCE_PATH))
		seen->has_force = true;
	else if (!str_eq(path, FIELD_TASKS) && !str_eq(path, FIELD_RUN) &&
		 !str_eq(path, FIELD_UPDATE_STATE))
		seen->has_setting = true;
}

static struct fields_seen
see_fields(const struct stack_entry *e)
{
	struct fields_seen seen = { .has_setting = e->more > 0 };

	for (uint32_t i = 0; i < e->changes.count; i++) {
		const struct stack_change *x = &e->changes.v[i];

		seen.has_setting |=
			x->action != STACK_UPDATE ||
			!str_eq(x->type, object_type_name(OBJECT_SERVICE));
		for (uint32_t k = 0; k < x->fields.count; k++)
			see_field(&seen, str_or(x->fields.v[k].path, ""));
	}
	return seen;
}

/* Finds the service as it was at the end of an entry. Returns false if that is
 * unknown. */
static bool
find_service(struct entries all, uint32_t at, const char *name,
	     struct revision *ret)
{
	const struct stack_state *then = all.v[at]->state;
	const struct service *s = state_named(all.state, OBJECT_SERVICE, name);

	for (uint32_t i = 0; then != NULL && i < then->services.count; i++)
		if (str_eq(then->services.v[i].spec.name, name)) {
			*ret = then->services.v[i];
			return true;
		}
	if (then != NULL || at + 1 < all.count || s == NULL)
		return false;
	*ret = revision_pinned(all.state, s);
	return true;
}

/* No field shows that a tag has led to another image, or that anonymous volumes
 * were replaced. */
static bool
has_hidden_change(struct entries all, uint32_t at, const char *name)
{
	const struct service *s = state_named(all.state, OBJECT_SERVICE, name);
	struct revision was, is;

	if (at == 0 || !find_service(all, at - 1, name, &was) ||
	    !find_service(all, at, name, &is))
		return false;
	return !image_pin_agrees(was.pin, is.pin) ||
	       (s != NULL && renewal_is_undone_by(s, &was.spec) !=
				     renewal_is_undone_by(s, &is.spec));
}

enum entry_event
events_classify(struct entries all, uint32_t at)
{
	const struct stack_entry *e = all.v[at];
	const struct fields_seen seen = see_fields(e);
	bool only_runs_jobs = true;

	if (e->kind == ENTRY_SCALE)
		return ENTRY_SCALES;
	if (e->kind == ENTRY_FOUND || seen.has_setting)
		return ENTRY_REVISES;
	/* 0.7.0 rolled a failed restart back. */
	if (e->kind == ENTRY_ROLLBACK && !(e->returns_to.set && seen.has_force))
		return ENTRY_REVISES;
	for (uint32_t i = 0; i < e->changes.count; i++) {
		if (has_hidden_change(all, at, e->changes.v[i].name))
			return ENTRY_REVISES;
		only_runs_jobs &= e->changes.v[i].runs;
	}
	return seen.has_scale	? ENTRY_SCALES
	       : only_runs_jobs ? ENTRY_RERUNS
				: ENTRY_RESTARTS;
}

uint32_t
events_revision_of(struct entries all, uint32_t at)
{
	while (at > 0 && events_classify(all, at) != ENTRY_REVISES)
		at--;
	return at;
}

uint64_t
events_end_of(struct entries all, uint32_t at)
{
	for (at++; at < all.count; at++)
		if (events_classify(all, at) == ENTRY_REVISES)
			return all.v[at]->number;
	return UINT64_MAX;
}
