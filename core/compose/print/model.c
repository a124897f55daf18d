/* model.c - compose_model(): a project with the defaults that Compose adds. */
#include "core/base/str.h"
#include "core/compose/convert_impl.h"
#include "core/compose/print/normal.h"
#include "core/compose/print/normal_impl.h"
#include "core/compose/value.h"

static void
put_default(struct doc *map, struct doc member, struct arena *a)
{
	if (doc_get(map, member.key) == NULL)
		doc_put(map, &member, a);
}

/* Returns the member, which is made an empty map unless it is a map. */
static struct doc *
map_at(struct doc *map, const char *key, struct arena *a)
{
	const struct doc *d = doc_get(map, key);

	if (d == NULL || d->kind != DOC_MAP)
		doc_put(map, &(struct doc){ DOC_MAP, .key = key }, a);
	return doc_get(map, key);
}

static void
complete_needs(struct doc *service, struct arena *a)
{
	const struct doc *written = doc_get(service, "depends_on");
	const struct doc was = written != NULL ? *written : (struct doc){ 0 };

	for (uint32_t i = 0; i < was.count; i++) {
		struct doc *need =
			map_at(map_at(service, "depends_on", a),
			       was.v[i].key ?: str_or(was.v[i].text, ""), a);

		put_default(need, normal_text("condition", "service_started"),
			    a);
		put_default(need,
			    (struct doc){ DOC_BOOL, .text = "true", .number = 1,
					  .key = "required" },
			    a);
	}
}

static void
complete_service(struct doc *service, struct arena *a)
{
	struct doc *build = doc_get(service, "build");
	const struct doc *ports = doc_get(service, "ports");

	if (build != NULL && build->kind == DOC_MAP &&
	    doc_get(build, "dockerfile_inline") == NULL)
		put_default(build, normal_text("dockerfile", "Dockerfile"), a);
	for (uint32_t i = 0; ports != NULL && i < ports->count; i++) {
		struct doc *d = doc_get(&ports->v[i], "published");

		if (d != NULL && d->kind == DOC_INT)
			*d = normal_text(d->key, d->text);
	}
	complete_needs(service, a);
	if (doc_get(service, "networks") == NULL &&
	    doc_get(service, "network_mode") == NULL)
		put_default(
			map_at(service, "networks", a),
			(struct doc){ DOC_NULL, .text = "", .key = "default" },
			a);
}

static bool
names(const struct doc *list, const char *key)
{
	for (uint32_t i = 0; list != NULL && i < list->count; i++)
		if (str_eq(list->v[i].key
				   ?: scalar_text(doc_get(&list->v[i], "source")
							  ?: &list->v[i]),
			   key))
			return true;
	return false;
}

static bool
is_used(const struct doc *top, const char *kind, const char *key)
{
	const struct doc *all = doc_get(top, "services");

	for (uint32_t i = 0; all != NULL && i < all->count; i++)
		if (names(doc_get(&all->v[i], kind), key) ||
		    names(doc_get(doc_get(&all->v[i], "build"), kind), key))
			return true;
	return false;
}

static void
complete_objects(struct doc *top, const char *kind, bool keeps_unused,
		 struct arena *a)
{
	const char *project = scalar_text(doc_get(top, "name"));
	struct doc *all = map_at(top, kind, a);

	for (uint32_t i = 0; i < all->count;) {
		const char *key = all->v[i].key;

		if (!keeps_unused && !is_used(top, kind, key)) {
			doc_drop(all, key);
			continue;
		}
		put_default(map_at(all, key, a),
			    normal_text("name",
					arena_printf(a, "%s_%s", project, key)),
			    a);
		i++;
	}
	if (all->count == 0)
		doc_drop(top, kind);
}

void
compose_model(const struct compose_input *in, const struct doc *d,
	      bool keeps_unused, struct arena *a, struct doc *ret)
{
	static const char *const kinds[] = { "networks", "volumes", "secrets",
					     "configs" };
	const struct doc name = normal_text("name", in->project->name);
	const struct doc *services;
	struct doc normal, copy;

	compose_normal(d, a, &normal);
	doc_copy(&normal, a, &copy);
	*ret = (struct doc){ DOC_MAP, .file = d->file };
	doc_put(ret, &name, a);
	for (uint32_t i = 0; i < copy.count; i++)
		if (!str_eq(copy.v[i].key, "version"))
			put_default(ret, copy.v[i], a);
	services = doc_get(ret, "services");
	for (uint32_t i = 0; services != NULL && i < services->count; i++)
		if (services->v[i].kind == DOC_MAP)
			complete_service(&services->v[i], a);
	if (is_used(ret, "networks", "default"))
		(void)map_at(map_at(ret, "networks", a), "default", a);
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		complete_objects(ret, kinds[i], keeps_unused, a);
}
