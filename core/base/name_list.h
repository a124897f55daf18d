/* name_list.h - names for a sentence: "a, b, c, d, e and 7 more". */
#ifndef CORE_BASE_NAME_LIST_H
#define CORE_BASE_NAME_LIST_H

#include "core/base/arena.h"

#define NAME_LIST_MAX 5 /* are named; the others are counted */

/* Zeroed before the first use. */
struct name_list {
	const char *text;
	size_t count;
};

static inline void
name_list_add(struct name_list *l, struct arena *a, const char *name)
{
	if (l->count == 0)
		l->text = arena_strdup(a, name);
	else if (l->count < NAME_LIST_MAX)
		l->text = arena_printf(a, "%s, %s", l->text, name);
	l->count++;
}

static inline const char *
name_list_text(const struct name_list *l, struct arena *a)
{
	if (l->count <= NAME_LIST_MAX)
		return l->count > 0 ? l->text : "";
	return arena_printf(a, "%s and %zu more", l->text,
			    l->count - NAME_LIST_MAX);
}

#endif
