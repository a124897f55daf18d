/* behavior_test.c - the table of behaviors, and its lists in the manual. */
#include "core/model/stack/behavior.h"

#include <strings.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/model/stack/protect.h"
#include "test/t.h"

#define PAGE "man/swarm-compose.7"

/* Removes quotes, and the macros of a heading. */
static const char *
plain(const char *text, struct arena *a)
{
	char *ret = arena_alloc(a, strlen(text) + 1), *to = ret;

	for (const char *at = text; *at != '\0' && *at != '\n'; at++)
		if (str_starts(at, "Li ") || str_starts(at, "No ") ||
		    str_starts(at, "Dq "))
			at += 2;
		else if (*at != '"')
			*to++ = *at;
	return ret;
}

/* Returns the headings of the list that follows this line. */
static struct strings
headings_after(const char *first, struct arena *a)
{
	FILE *f = fopen(PAGE, "re");
	struct strings ret = { 0 };
	char line[1000] = "";

	OK(f != NULL);
	while (!str_starts(line, first))
		OK(fgets(line, sizeof(line), f) != NULL);
	while (fgets(line, sizeof(line), f) != NULL && !str_eq(line, ".El\n"))
		if (str_starts(line, ".It "))
			strings_add(&ret, a, plain(line + 4, a));
	fclose(f);
	return ret;
}

static void
all_are_in(const struct strings *all, const struct strings *other,
	   const char *complaint)
{
	for (uint32_t i = 0; i < all->count; i++) {
		bool is_found = false;

		for (uint32_t k = 0; k < other->count; k++)
			is_found |= strcasecmp(all->v[i], other->v[k]) == 0;
		EQ_STR(is_found ? all->v[i] : complaint, all->v[i]);
	}
}

static bool
depends_on_mode(const bool has[2][2])
{
	return has[0][0] != has[1][0] || has[0][1] != has[1][1];
}

static bool
depends_on_level(const bool has[2][2])
{
	return has[0][0] != has[0][1] || has[1][0] != has[1][1];
}

static void
compare_list(const char *first, bool (*is_listed)(const bool has[2][2]))
{
	owned(arena_fini) struct arena a = { 0 };
	const struct strings headings = headings_after(first, &a);
	struct strings topics = { 0 };

	for (enum behavior b = 0; b < BEHAVIOR_COUNT; b++)
		if (is_listed(behavior_row(b)->has))
			strings_add(&topics, &a,
				    plain(behavior_row(b)->topic, &a));
	all_are_in(&topics, &headings, "missing in " PAGE);
	all_are_in(&headings, &topics, "missing in the table");
}

T(the_manual_lists_what_the_mode_changes)
{
	compare_list("This is the complete list of diff", depends_on_mode);
}

T(the_manual_lists_what_protection_changes)
{
	compare_list(".Ss What else protection changes", depends_on_level);
}

T(labels_select_the_column)
{
	static const char *const levels[] = { "false", "true", "failover" };
	owned(arena_fini) struct arena a = { 0 };

	for (size_t i = 0; i < 2 * ARRAY_LEN(levels); i++) {
		struct kvs labels = { 0 };

		labels = kvs_with(&labels, &a, LABEL_PROTECT, levels[i / 2]);
		if (i % 2 == 1)
			labels = kvs_with(&labels, &a, STACK_MEANING_LABEL,
					  "compose");
		for (enum behavior b = 0; b < BEHAVIOR_COUNT; b++) {
			const struct behavior_row *row = behavior_row(b);

			OK(depends_on_mode(row->has) ||
			   depends_on_level(row->has));
			EQ(behavior_has(&labels, b), row->has[i % 2][i >= 2]);
		}
	}
}
