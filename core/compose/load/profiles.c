/* profiles.c - load_profiles(): which services of a file are wanted. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/load/load_impl.h"
#include "core/codec/strings.h"

/* Adds the words of "debug,tools". */
static void
add_words(struct strings *ret, struct arena *a, const char *s)
{
	while (*s != '\0') {
		size_t len = strcspn(s, ", ");

		if (len > 0)
			strings_add(ret, a, arena_strndup(a, s, len));
		s += len;
		s += strspn(s, ", ");
	}
}

static bool
is_selected(const struct strings *selected, const struct doc *service)
{
	const struct doc *d = doc_get(service, "profiles");

	if (d == NULL || d->kind == DOC_NULL ||
	    (d->kind == DOC_LIST && d->count == 0) ||
	    strings_has(selected, "*"))
		return true;
	if (d->kind != DOC_LIST)
		return strings_has(selected, d->text);
	for (uint32_t i = 0; i < d->count; i++)
		if (strings_has(selected, str_or(d->v[i].text, "")))
			return true;
	return false;
}

static int
check_need(struct loader *l, const struct strings *left_out,
	   const struct doc *service, const struct doc *need)
{
	const char *name =
		need->key != NULL ? need->key : str_or(need->text, "");
	const struct doc *required = doc_get(need, "required");

	if (!strings_has(left_out, name) ||
	    (required != NULL && required->kind == DOC_BOOL &&
	     required->number == 0))
		return 0;
	return err_set(l->e, -EINVAL,
		       "%.150s:%u: services.%.100s.depends_on: %.100s is not "
		       "enabled: enable one of its profiles as well",
		       need->file, need->line, service->key, name);
}

/* A service must not depend on a service that no profile selects. */
static int
check_needs(struct loader *l, const struct strings *left_out,
	    const struct doc *services)
{
	for (uint32_t i = 0; i < services->count; i++) {
		const struct doc *d = doc_get(&services->v[i], "depends_on");

		for (uint32_t k = 0; d != NULL && k < d->count; k++)
			if (check_need(l, left_out, &services->v[i], &d->v[k]) <
			    0)
				return -EINVAL;
	}
	return 0;
}

static void
add_profiles(struct loader *l, const struct doc *service, struct strings *to)
{
	const struct doc *d = doc_get(service, "profiles");

	for (uint32_t k = 0; d != NULL && d->kind == DOC_LIST && k < d->count;
	     k++)
		strings_add(to, l->a, str_or(d->v[k].text, ""));
}

int
load_profiles(struct loader *l, const struct vars *v, struct doc *d)
{
	struct strings selected = strings_copy(&l->in->profiles, l->a),
		       left_out = { 0 };
	struct doc *services = doc_get(d, "services");
	const char *names = "";
	struct doc first = { 0 }; /* of those that are left out */
	uint32_t kept = 0;
	bool has_any = false;

	if (services == NULL)
		return 0;
	for (uint32_t i = 0; i < services->count; i++) {
		has_any |= doc_get(&services->v[i], "profiles") != NULL;
		add_profiles(l, &services->v[i], &l->project->profiles);
	}
	if (selected.count == 0 && has_any)
		add_words(&selected, l->a,
			  str_or(vars_use(v, "COMPOSE_PROFILES",
					  KEPT_WITH_DEFAULT),
				 ""));
	if (selected.count == 0) /* as in Compose */
		strings_add(&selected, l->a, "");
	for (uint32_t i = 0; i < l->in->named.count; i++)
		add_profiles(l, doc_get(services, l->in->named.v[i]),
			     &selected);
	for (uint32_t i = 0; i < services->count; i++) {
		struct doc *service = &services->v[i];

		if (is_selected(&selected, service)) {
			services->v[kept++] = *service;
			continue;
		}
		if (left_out.count == 0)
			first = *service;
		names = arena_printf(l->a, "%s%s%s", names,
				     left_out.count > 0 ? ", " : "",
				     service->key);
		strings_add(&left_out, l->a, service->key);
	}
	services->count = kept;
	l->project->left_out = left_out;
	if (left_out.count == 0)
		return 0;
	if (!l->in->knows_profiles)
		strings_add(
			l->notices, l->a,
			arena_printf(l->a,
				     "%s:%u: these services are skipped, "
				     "because no --profile enables them: %s",
				     first.file, first.line, names));
	return check_needs(l, &left_out, services);
}
