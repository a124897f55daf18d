/* remains.c - see remains.h. */
#include "core/progress/remains.h"

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/status.h"

void
remains_add(struct remains *r, const struct stack_change *c,
	    const struct service *s, struct arena *a)
{
	if (!str_eq(c->type, "service"))
		return;
	r->has_earlier |= c->action != STACK_CREATE;
	if (c->action != STACK_UNCHANGED &&
	    (s == NULL || !update_was_undone(s)))
		*array_push(&r->names, a) = c->name;
}

const char *
remains_text(const struct remains *r, const char *why, const char *stack,
	     struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };

	buf_puts(&text, "Not rolled back");
	for (uint32_t i = 0; i < r->names.count; i++)
		buf_printf(&text, "%s%s", i > 0 ? ", " : ": ", r->names.v[i]);
	if (why != NULL)
		buf_printf(&text, ", because %s", why);
	return arena_printf(a,
			    "%s. To roll back every service: swarm stack "
			    "rollback %s",
			    buf_cstr(&text), stack);
}
