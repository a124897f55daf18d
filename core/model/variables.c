/* variables.c - see variables.h. */
#include "core/model/variables.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct variable
LOCAL_TYPE(variable, "Variable",
	STRING(name, "Name", 1, 0),
	STRING(value, "Value", 2, 0),
	STRING(file, "File", 3, OMIT),
	BOOL(is_from_shell, "FromShell", 4, OMIT),
	BOOL(is_dropped, "Dropped", 5, OMIT),
	BOOL(is_unset, "Unset", 6, OMIT),
	STRING(source, "Source", 7, OMIT),
	BOOL(is_source_missing, "SourceMissing", 8, OMIT),
	STRING(default_text, "Default", 9, OMIT));
#undef THIS

#define THIS struct variables
TYPE(variables, "Variables",
	LIST(all, "All", 1, 0, variable),
	STRINGS(contents, "Contents", 2, OMIT));
#undef THIS
/* clang-format on */

static int
by_file_and_name(const void *x, const void *y)
{
	const struct variable *a = x, *b = y;

	return strcmp(str_or(a->file, ""), str_or(b->file, ""))
		       ?: strcmp(str_or(a->name, ""), str_or(b->name, ""));
}

const struct variable *
variables_find(const struct variables *v, const char *file, const char *name)
{
	const struct variable key = { name, .file = file };

	return v == NULL || v->all.count == 0
		       ? NULL
		       : bsearch(&key, v->all.v, v->all.count, sizeof(key),
				 by_file_and_name);
}

bool
variables_lose_source(const struct variable *was, const struct variable *now)
{
	return was != NULL && !str_empty(was->value) &&
	       (now->is_dropped || now->is_unset) &&
	       !str_eq(now->value, was->value) &&
	       (was->is_from_shell || now->is_source_missing);
}

static void
sort(struct variables *v)
{
	if (v->all.count > 1)
		qsort(v->all.v, v->all.count, sizeof(*v->all.v),
		      by_file_and_name);
}

struct variables *
variables_merge(const struct variables *kept, const struct variables *used,
		struct arena *a)
{
	struct variables *ret = arena_alloc(a, sizeof(*ret));
	struct variables sorted = { 0 };

	for (uint32_t i = 0; i < used->all.count; i++) {
		*array_push(&sorted.all, a) = used->all.v[i];
		if (!used->all.v[i].is_dropped)
			*array_push(&ret->all, a) = used->all.v[i];
	}
	sort(&sorted);
	for (uint32_t i = 0; kept != NULL && i < kept->all.count; i++) {
		const struct variable *x = &kept->all.v[i];

		if (variables_find(&sorted, x->file,
				   str_empty(x->file) ? x->name : "") == NULL)
			*array_push(&ret->all, a) = *x;
	}
	sort(ret);
	return ret;
}
