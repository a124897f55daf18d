/* volumes.c - load_volumes(): the list of each service's volumes, with those of
 * volumes_from, and with one member for each target. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/load/load_impl.h"
#include "core/compose/load/merge.h"
#include "core/compose/value.h"

/* Keeps the last member for each target. */
static void
keep_last(struct doc *list, struct arena *a)
{
	const char **targets = arena_array(a, list->count, sizeof(*targets));
	uint32_t kept = 0;
	struct map last;

	map_init(&last, 0);
	for (uint32_t i = 0; i < list->count; i++) {
		targets[i] = merge_volume_target(&list->v[i], a);
		map_put(&last, targets[i], &targets[i]);
	}
	for (uint32_t i = 0; i < list->count; i++)
		if (*targets[i] == '\0' ||
		    map_get(&last, targets[i]) == &targets[i])
			list->v[kept++] = list->v[i];
	list->count = kept;
	map_fini(&last);
}

static struct doc *
append(struct doc *list, const struct doc *member, struct arena *a)
{
	struct doc *d = array_push(list, a);

	doc_copy(member, a, d);
	d->key = NULL;
	return d;
}

static uint32_t
count_of(const struct doc *d)
{
	if (d == NULL || d->kind == DOC_NULL)
		return 0;
	return d->kind == DOC_LIST ? d->count : 1;
}

static const struct doc *
member_of(const struct doc *d, uint32_t i)
{
	return d->kind == DOC_LIST ? &d->v[i] : d;
}

static void
make_read_only(struct doc *d, struct arena *a)
{
	const struct doc yes = { DOC_BOOL,	  .text = "true",
				 .number = 1,	  .key = "read_only",
				 .file = d->file, .line = d->line };

	if (d->kind == DOC_MAP)
		doc_put(d, &yes, a);
	else
		d->text = arena_printf(
			a, "%s%cro", d->text,
			strchr(d->text, ':') == strrchr(d->text, ':') ? ':'
								      : ',');
}

static bool
has_source(const struct doc *d)
{
	if (d->kind == DOC_MAP)
		return !str_empty(scalar_text(doc_get(d, "source")));
	return strchr(str_or(d->text, ""), ':') != NULL;
}

/* Appends the volumes of other, which p names, to list. */
static int
copy_volumes(struct loader *l, const struct cursor *p, const struct doc *other,
	     bool read_only, struct doc *list)
{
	const struct doc *all = doc_get(other, "volumes");

	if (count_of(all) == 0)
		return cursor_fail(p, l->e,
				   "%.80s has no \"volumes\", and those of its "
				   "image cannot be shared: give it a named "
				   "volume",
				   other->key);
	for (uint32_t i = 0; i < count_of(all); i++) {
		const struct doc *d = member_of(all, i);
		struct doc *copy;

		if (str_eq(scalar_text(doc_get(d, "type")), "tmpfs"))
			continue;
		if (!has_source(d))
			return cursor_fail(p, l->e,
					   "the volume %.80s of %.80s has no "
					   "name, so it cannot be shared: give "
					   "it one",
					   merge_volume_target(d, l->a),
					   other->key);
		if (++l->copied_count > LOAD_COPIES_MAX)
			return cursor_fail(p, l->e,
					   "more than %d volumes are taken "
					   "from other services",
					   LOAD_COPIES_MAX);
		copy = append(list, d, l->a);
		if (read_only)
			make_read_only(copy, l->a);
	}
	return 0;
}

static int resolve(struct loader *l, const struct cursor *services,
		   struct doc *service, uint32_t depth);

/* Reads "db", "db:ro" or "service:db:rw". */
static int
take_from(struct loader *l, const struct cursor *p, uint32_t depth,
	  struct doc *list)
{
	const struct cursor *services = p->up->up;
	const char *s = p->d->text;
	struct doc *other;
	size_t len;

	if (str_starts(s, "container:"))
		return cursor_fail(p, l->e,
				   "a container exists on one host only: name "
				   "a service from the file instead");
	s += str_starts(s, "service:") ? strlen("service:") : 0;
	len = strcspn(s, ":");
	other = doc_get(services->d, arena_strndup(l->a, s, len));
	if (other == NULL || (s[len] != '\0' && !str_eq(s + len, ":ro") &&
			      !str_eq(s + len, ":rw")))
		return cursor_fail(p, l->e,
				   "\"%.80s\" is not a service in the file: "
				   "write SERVICE or SERVICE:ro",
				   s);
	if (depth == LOAD_DEPTH_MAX)
		return cursor_fail(p, l->e,
				   "the services take their volumes from each "
				   "other");
	if (resolve(l, services, other, depth + 1) < 0)
		return -EINVAL;
	return copy_volumes(l, p, other, str_eq(s + len, ":ro"), list);
}

/* The recursion is limited by LOAD_DEPTH_MAX. */
static int
resolve(struct loader *l, const struct cursor *services, struct doc *service,
	uint32_t depth)
{
	const struct cursor at = cursor_below(services, service);
	const struct doc *from = doc_get(service, "volumes_from");
	struct doc *own = doc_get(service, "volumes");
	struct doc list = { DOC_LIST, .key = "volumes", .file = service->file,
			    .line = service->line };

	for (uint32_t i = 0; i < count_of(from); i++) {
		struct doc one = *member_of(from, i);
		const struct cursor p = { .up = &at, .d = &one };

		one.key = from->key;
		if (take_from(l, &p, depth, &list) < 0)
			return -EINVAL;
	}
	if (count_of(from) > 0) {
		for (uint32_t i = 0; i < count_of(own); i++)
			(void)append(&list, member_of(own, i), l->a);
		doc_drop(service, "volumes_from");
		doc_put(service, &list, l->a);
		own = doc_get(service, "volumes");
	}
	if (own != NULL && own->kind == DOC_LIST)
		keep_last(own, l->a);
	return 0;
}

int
load_volumes(struct loader *l, struct doc *d)
{
	const struct cursor top = { .d = d };
	struct doc *services = doc_get(d, "services");
	struct cursor all;

	if (services == NULL)
		return 0;
	all = cursor_below(&top, services);
	for (uint32_t i = 0; i < services->count; i++)
		if (resolve(l, &all, &services->v[i], 0) < 0)
			return -EINVAL;
	return 0;
}
