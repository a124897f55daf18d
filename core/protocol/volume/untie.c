/* untie.c - see untie.h. */
#include "core/protocol/volume/untie.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/text.h"

#define ALL "all"

/* Returns the next word of a list with commas, or NULL at its end. */
static const char *
next_word(const char **list, struct arena *a)
{
	const char *word = *list + strspn(*list, ", ");
	size_t len = strcspn(word, ",");

	*list = word + len;
	while (len > 0 && word[len - 1] == ' ')
		len--;
	if (len == 0)
		return NULL;
	word = arena_strndup(a, word, len);
	return str_or(path_clean(word, a), word);
}

/* A word names a mount by its source or its target. */
static bool
is_named(const char *word, const struct mount *m, struct arena *a)
{
	const char *source = str_or(m->source, "");

	return str_eq(word, ALL) ||
	       str_eq(word, str_or(path_clean(source, a), source)) ||
	       str_eq(word, path_clean(str_or(m->target, ""), a));
}

bool
untie_names(const struct kvs *labels, const struct mount *m, struct arena *a)
{
	return untie_list_names(kvs_get(labels, LABEL_UNTIE), m, a);
}

bool
untie_list_names(const char *list, const struct mount *m, struct arena *a)
{
	const char *word;

	while (list != NULL && (word = next_word(&list, a)) != NULL)
		if (is_named(word, m, a))
			return true;
	return false;
}

static bool
names_any(const char *word, const struct container_spec *c, struct arena *a)
{
	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (is_named(word, &c->mounts.v[i], a))
			return true;
	return str_eq(word, ALL);
}

int
untie_check(const struct service_spec *spec, struct err *e)
{
	const char *list = str_or(kvs_get(&spec->labels, LABEL_UNTIE), "");
	owned(arena_fini) struct arena a = { 0 };
	const char *word;

	while ((word = next_word(&list, &a)) != NULL)
		if (!names_any(word, spec->task.container, &a))
			return err_set(e, -EINVAL,
				       "the label %s names \"%.100s\", which "
				       "the service does not mount: want "
				       "sources or targets of mounts, or " ALL,
				       LABEL_UNTIE, word);
	return 0;
}
