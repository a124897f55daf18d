/* one_off.c - stay_of_one_off(): see stay.h. */
#include "core/manager/homes/stay.h"
#include "core/model/status.h"

bool
stay_of_one_off(struct homes_view *v, const struct task *t, struct stay *ret)
{
	struct stay st = { .spec = &t->spec, .slot = 1 };

	if (task_is_one_off(t))
		st.s = state_named(v->state, OBJECT_SERVICE, t->service_name);
	if (st.s == NULL)
		return false;
	stay_find(v, &st);
	if (st.anchor == NULL)
		return false;
	st.s = NULL;
	*ret = st;
	return true;
}
