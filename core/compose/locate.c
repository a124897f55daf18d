/* locate.c - where the objects are that the managers refuse: they know names,
 * and the file's author knows lines. */
#include <string.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/compose/compose.h"
#include "core/compose/mistakes.h"
#include "core/compose/value.h"

/* Returns whether the member of a top-level map has this name in the cluster:
 * its explicit name, the name of an external object, or its key with the
 * stack's prefix. */
static bool
is_named(const struct doc *d, const char *stack, const char *name)
{
	const struct doc *external = doc_get(d, "external");

	return str_eq(scalar_text(doc_get(d, "name")), name) ||
	       str_eq(scalar_text(doc_get(external, "name")), name) ||
	       (external != NULL && str_eq(d->key, name)) ||
	       (str_starts(name, stack) && name[strlen(stack)] == '_' &&
		str_eq(d->key, name + strlen(stack) + 1));
}

/* Returns false if the document does not have the object. */
static bool
put_place(const struct doc *top, const char *stack,
	  const struct stack_problem *p, struct buf *out)
{
	owned(buf_fini) struct buf key = { 0 };
	const struct doc *all;

	buf_printf(&key, "%ss", str_or(p->type, ""));
	all = doc_get(top, buf_cstr(&key));
	for (uint32_t i = 0; all != NULL && i < all->count; i++)
		if (!str_empty(p->name) &&
		    is_named(&all->v[i], stack, p->name)) {
			buf_printf(out, "%s:%u: %s.%s", all->v[i].file,
				   all->v[i].line, all->key, all->v[i].key);
			return true;
		}
	buf_printf(out, "%s %s", str_or(p->type, ""), str_or(p->name, ""));
	return false;
}

/* The managers' advice names the flags of commands. */
static const struct {
	const char *flag, *key;
} keys_of_flags[] = {
	{ "--driver ", "driver: " },
	{ "--limit-memory", "deploy.resources.limits.memory" },
	{ "--ipam-driver", "ipam.driver" },
	{ "--ipam-opt", "ipam.options" },
	{ "--ipv6", "enable_ipv6" },
	{ "--ipv4", "enable_ipv4" },
	{ "ContainerSpec: ", "" },
	{ "TaskSpec: ", "" },
};

static void
put_with_keys(const char *s, struct buf *out)
{
	while (*s != '\0') {
		size_t i = 0;

		while (i < ARRAY_LEN(keys_of_flags) &&
		       !str_starts(s, keys_of_flags[i].flag))
			i++;
		if (i == ARRAY_LEN(keys_of_flags)) {
			buf_putc(out, *s++);
			continue;
		}
		buf_puts(out, keys_of_flags[i].key);
		s += strlen(keys_of_flags[i].flag);
	}
}

bool
compose_locate(const struct doc *d, const char *stack,
	       const struct stack_refusal *r, struct err *e)
{
	owned(buf_fini) struct buf line = { 0 };
	struct mistakes all = { 0 };
	bool found = false;

	for (uint32_t i = 0; i < r->problems.count; i++) {
		found |= put_place(d, stack, &r->problems.v[i], &line);
		buf_puts(&line, ": ");
		put_with_keys(str_or(r->problems.v[i].why, ""), &line);
		mistakes_add(&all, buf_cstr(&line));
		buf_clear(&line);
	}
	buf_printf(&line, "and %llu more problems",
		   (unsigned long long)r->more);
	if (r->more > 0)
		mistakes_add(&all, buf_cstr(&line));
	if (found)
		(void)mistakes_end(&all, e);
	buf_fini(&all.lines);
	return found;
}
