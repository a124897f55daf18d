/* generic.c - the flags for generic resources of a service, as in
 * Docker: one number for each kind. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/generic.h"
#include "net/cli/service/edit.h"
#include "net/cli/service/text.h"

int
generic_check(const char *s, struct err *e)
{
	struct generic_resource ignored;
	struct arena a;
	int r;

	arena_init(&a);
	r = generic_read(s, &a, &ignored, e);
	arena_fini(&a);
	return r;
}

/* Returns the index of a kind, or the count. */
static uint32_t
find(const struct resource_reservations *r, const char *kind)
{
	uint32_t i = 0;

	while (i < r->generic.count &&
	       !str_eq(generic_kind(&r->generic.v[i]), kind))
		i++;
	return i;
}

static int
remove_kinds(struct resource_reservations *r, const struct strings *kinds,
	     struct err *e)
{
	for (uint32_t i = 0; i < kinds->count; i++) {
		uint32_t at = find(r, kinds->v[i]);

		if (at == r->generic.count)
			return err_set(e, -EINVAL,
				       "could not find generic-resource `%s` "
				       "to remove it",
				       kinds->v[i]);
		memmove(&r->generic.v[at], &r->generic.v[at + 1],
			(r->generic.count - at - 1) * sizeof(*r->generic.v));
		r->generic.count--;
	}
	return 0;
}

static int
add_kinds(struct resource_reservations *r, const struct strings *texts,
	  struct arena *a, struct err *e)
{
	struct generic_resource *grown =
		arena_array(a, r->generic.count + texts->count, sizeof(*grown));

	if (r->generic.count > 0)
		memcpy(grown, r->generic.v, r->generic.count * sizeof(*grown));
	r->generic.v = grown;
	for (uint32_t i = 0; i < texts->count; i++) {
		struct generic_resource one;
		uint32_t at;

		if (generic_read(texts->v[i], a, &one, e) < 0)
			return -EINVAL;
		at = find(r, generic_kind(&one));
		r->generic.v[at] = one;
		r->generic.count += at == r->generic.count;
	}
	return 0;
}

int
create_generic(const struct parsed *p, struct task_spec *t, struct arena *a,
	       struct err *e)
{
	if (!flag_given(p, "generic-resource"))
		return 0;
	return add_kinds(task_reservations(t, a),
			 flag_list(p, "generic-resource"), a, e);
}

int
update_generic(const struct parsed *p, struct task_spec *t, struct arena *a,
	       struct err *e)
{
	int r = 0;

	if (flag_given(p, "generic-resource-rm"))
		r = remove_kinds(task_reservations(t, a),
				 flag_list(p, "generic-resource-rm"), e);
	if (r == 0 && flag_given(p, "generic-resource-add"))
		r = add_kinds(task_reservations(t, a),
			      flag_list(p, "generic-resource-add"), a, e);
	return r;
}
