/* scenes.c - see scenes.h. */
#include "test/sim/data/scenes.h"

#include <stdio.h>

#include "core/model/naming.h"
#include "core/model/stack/protect.h"
#include "core/node/node_impl.h"
#include "core/protocol/stack.h"
#include "test/sim/models.h"

#define NAME_LEN 16
#define PLACE_S 30
#define GROUP 30 /* which no user draws */

/* The service and its volume have the same name. */
static const struct data_service *
service_of(unsigned stack)
{
	static struct data_service all[SCENE_STACKS_MAX];
	static char names[SCENE_STACKS_MAX][NAME_LEN];

	if (all[stack].name == NULL) {
		snprintf(names[stack], NAME_LEN, "stack%u_db", stack);
		all[stack] =
			(struct data_service){ names[stack], HABIT_SINGLE,
					       GROUP,
					       .sources = { names[stack] } };
	}
	return &all[stack];
}

const struct data_service *
scene_find(const char *name)
{
	for (unsigned i = 0;
	     i < SCENE_STACKS_MAX && str_starts(str_or(name, ""), "stack"); i++)
		if (str_eq(service_of(i)->name, name))
			return service_of(i);
	return NULL;
}

void
scene_deploy(struct world *w, unsigned stack)
{
	const char *name = service_of(stack)->name;

	user_put_service(w, name,
			 FORMAT(w,
				"\"Labels\":{\"" STACK_LABEL
				"\":\"stack%u\",\"" LABEL_PROTECT
				"\":\"failover\"},"
				"\"TaskTemplate\":{\"ContainerSpec\":{"
				"\"Image\":\"img:0\","
				"\"Mounts\":[{\"Type\":\"volume\",\"Source\":"
				"\"%s\",\"Target\":\"/0\"}]}}",
				stack, name));
}

const struct volume_object *
scene_volume(struct world *w, unsigned stack)
{
	struct object_span all = { 0 };

	if (admin_leader(w) != NULL)
		all = state_all_named(user_tables(w), OBJECT_VOLUME,
				      service_of(stack)->name);
	return all.count == 1 ? all.v[0] : NULL;
}

struct host *
scene_server(struct world *w, unsigned stack)
{
	for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++)
		for (size_t i = 0; !h->off && i < h->container_count; i++)
			if (h->containers[i].service == service_of(stack) &&
			    h->containers[i].phase == RUNNER_PHASE_RUNNING &&
			    !standbys_is_halted(h, &h->containers[i]))
				return h;
	return NULL;
}

bool
scene_is_armed(struct world *w, unsigned stack)
{
	const struct volume_object *o = scene_volume(w, stack);

	return o != NULL && o->standbys.count == 1 && o->standbys.v[0].armed;
}

static void
set_availability(struct world *w, const struct node_object *n, const char *to)
{
	struct question q = {
		OP_NODE_UPDATE, FORMAT(w, "%s", n->head.id),
		.body = FORMAT(w, "{\"Role\":\"%s\",\"Availability\":\"%s\"}",
			       enum_name(&node_role_names, n->spec.role), to)
	};

	q.query[q.query_count++] = (struct kv){
		"version",
		FORMAT(w, "%llu", (unsigned long long)n->head.version.index)
	};
	(void)ask(admin_leader(w), &q);
}

void
scene_use_only(struct world *w, const struct host *first,
	       const struct host *second)
{
	for (struct host *h = w->hosts; h < w->hosts + w->host_count; h++) {
		const char *id = node_id(h->node);
		const bool is_used = first == NULL || h == first || h == second;

		set_availability(w, state_get(user_tables(w), OBJECT_NODE, id),
				 is_used ? "active" : "pause");
	}
	(void)user_wait(w, 2);
}

struct host *
scene_standby(struct world *w)
{
	return tables_host(w, user_tables(w),
			   scene_volume(w, 0)->standbys.v[0].node_id);
}

void
scene_place(const struct host *primary, const struct host *standby)
{
	struct world *w = primary->w;

	scene_use_only(w, primary, NULL);
	scene_deploy(w, 0);
	(void)user_wait(w, PLACE_S);
	scene_use_only(w, primary, standby);
	(void)user_wait(w, PLACE_S);
	scene_use_only(w, NULL, NULL);
	if (!scene_is_armed(w, 0) || scene_server(w, 0) != primary ||
	    scene_standby(w) != standby)
		world_fail(w, "scene: the hosts have other roles");
}
