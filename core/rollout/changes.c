/* changes.c - see changes.h. */
#include "core/rollout/changes.h"

#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/compose_names.h"

/* Each release begins with an empty table. */
const struct release_change release_changes[] = {
	{ 0 },
};

bool
changes_exist(const struct release_change *table, enum swarm_release from)
{
	return from < RELEASE_THIS && table->what != NULL;
}

/* A stack is named once for all of its services. */
static struct strings
objects_of(const struct release_change *change, const struct holdings *h,
	   struct arena *a)
{
	struct strings ret = { 0 };

	for (size_t i = 0; i < h->services.count; i++) {
		const struct service *s = h->services.v[i];
		const char *stack = service_stack(s);

		if (s->spec.task.container == NULL ||
		    !change->affects(&s->spec, h))
			continue;
		strings_add(
			&ret, a,
			str_empty(stack)
				? arena_printf(a, "service %s", s->spec.name)
				: arena_printf(a, "stack %s", stack));
	}
	return ret;
}

struct changed_list
changes_since(const struct release_change *table, enum swarm_release from,
	      const struct holdings *h, struct arena *a)
{
	struct changed_list ret = { 0 };

	if (!changes_exist(table, from))
		return ret;
	for (const struct release_change *row = table; row->what != NULL;
	     row++) {
		const struct changed c = { row, objects_of(row, h, a) };

		if (c.objects.count > 0)
			*array_push(&ret, a) = c;
	}
	return ret;
}

const char *
changes_describe_silent(const struct release_change *table,
			const struct holdings *h, struct arena *a)
{
	const struct changed_list all =
		changes_since(table, changes_unaccepted(h->nodes), h, a);
	const char *text = NULL;

	for (uint32_t i = 0; i < all.count; i++) {
		struct name_list names = { 0 };

		if (!all.v[i].change->is_silent)
			continue;
		for (uint32_t k = 0; k < all.v[i].objects.count; k++)
			name_list_add(&names, a, all.v[i].objects.v[k]);
		text = arena_printf(
			a, "%s%s %s (%s)", str_or(text, "since the upgrade,"),
			text != NULL ? ";" : "", all.v[i].change->what,
			name_list_text(&names, a));
	}
	return text;
}

static enum swarm_release
oldest(struct object_span nodes, bool is_running)
{
	enum swarm_release ret = RELEASE_THIS;

	for (size_t i = 0; i < nodes.count; i++) {
		const struct node_object *n = nodes.v[i];
		const char *version = is_running ? n->description.engine.version
						 : n->upgraded_from;

		if (!str_empty(version) && release_of_version(version) < ret)
			ret = release_of_version(version);
	}
	return ret;
}

enum swarm_release
changes_running(struct object_span nodes)
{
	return oldest(nodes, true);
}

enum swarm_release
changes_unaccepted(struct object_span nodes)
{
	return oldest(nodes, false);
}
