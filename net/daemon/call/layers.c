/* layers.c - measures the containers' own files for core/protect/layers.h. */
#include "core/protect/layers.h"

#include "exec/runner/kept_layer.h"
#include "exec/runner/kept_volumes.h"
#include "net/daemon/api/dir_size.h"
#include "net/daemon/call/calls.h"

int
layers_run(const struct call_run *x, struct err *e)
{
	struct layers *found = x->result;

	(void)e;
	*found = *(const struct layers *)x->request;
	for (uint32_t i = 0; i < found->tasks.count; i++) {
		struct layer_task *t = &found->tasks.v[i];
		const char *dir = dir_size_container(found->root, t->id, x->a);

		if (t->has_layer)
			t->dirs = layer_measure(dir, x->a).dirs;
		t->volumes = kept_volumes_with_data(
			arena_printf(x->a, "%s/containers/%s", found->root,
				     t->id),
			&t->volumes, x->a);
	}
	return 0;
}
