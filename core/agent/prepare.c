/*
 * prepare.c - collects what a task needs before its container is created, and
 * writes the runner's order.
 */
#include <errno.h>
#include <string.h>

#include "core/agent/agent_impl.h"
#include "core/base/id.h"
#include "core/base/str.h"
#include "core/model/expand.h"
#include "core/model/host/gpus.h"
#include "core/model/stack/hostname.h"
#include "core/model/text.h"
#include "core/model/generic.h"
#include "core/model/naming.h"
#include "core/model/image/pin.h"

struct expand_names
prepare_names(const struct agent *a, const struct local_task *lt,
	      struct arena *arena)
{
	const struct task *t = lt->task;

	return (struct expand_names){
		.service_id = t->service_id,
		.service_name = t->service_name,
		.service_labels = t->service_labels,
		.unnamed_key = t->unnamed_key,
		.node_id = a->node_id,
		.node_hostname = a->description->hostname,
		.node_os = a->description->platform.os,
		.node_arch = a->description->platform.architecture,
		.task_id = t->head.id,
		.task_name = lt->r.name,
		.task_slot =
			t->slot == 0
				? a->node_id
				: arena_printf(arena, "%llu",
					       (unsigned long long)t->slot),
	};
}

/* Gives the task its container ID and name, its address and its ports. */
static int
assign_identity(struct agent *a, struct local_task *lt, struct err *e)
{
	char id[CONTAINER_ID_LEN + 1];
	const char *slash;
	int r;

	if (str_empty(lt->r.container_id)) {
		container_id_make(a->rand_state, id);
		lt->r.container_id = arena_strdup(&lt->arena, id);
		lt->r.name = task_name(lt->task, &lt->arena);
		lt->r.status.hostname =
			arena_strdup(&lt->arena, lt->task->hostname);
	}
	r = addresses_choose(a, lt, e);
	if (r < 0)
		return r;
	r = addresses_choose_ports(a, lt, e);
	if (r < 0)
		return r;
	if (lt->r.address != NULL) {
		slash = strchr(lt->r.address, '/');
		lt->r.status.address =
			arena_strndup(&lt->arena, lt->r.address,
				      (size_t)(slash - lt->r.address));
	}
	lt->r.status.ports.ports.v = lt->r.ports.v;
	lt->r.status.ports.ports.count = lt->r.ports.count;
	return 0;
}

static const char *
hostname_of(const struct agent *a, const struct local_task *lt, struct task *t)
{
	if (!str_empty(t->spec.container->hostname))
		return t->spec.container->hostname;
	if (addresses_net_kind(t) == NET_HOST ||
	    namespace_is_hosts(host_config_of(t->spec.container)->uts))
		return a->description->hostname;
	return str_or(lt->r.status.hostname,
		      arena_strndup(object_arena(t), lt->r.container_id,
				    SHORT_ID_LEN));
}

/* Names of the host itself lead to its address on the task's bridge. */
static void
expand_hosts(const struct agent *a, struct arena *arena, struct strings *hosts)
{
	for (uint32_t i = 0; i < hosts->count; i++) {
		const char *row = str_or(hosts->v[i], "");

		if (str_starts(row, HOST_GATEWAY " "))
			hosts->v[i] = arena_printf(arena, "%s%s",
						   addresses_gateway(a, arena),
						   row + strlen(HOST_GATEWAY));
	}
}

/* The node does not rely on the scheduler for what its owner forbids. */
static int
add_devices(const struct agent *a, struct task *expanded, struct err *e)
{
	struct err why;
	int r;

	gpus_resolve(expanded, a->description, object_arena(expanded));
	r = policy_check(&expanded->spec, a->description, &why);
	return r < 0 ? err_set(e, r, "%s on this node", why.msg) : 0;
}

const char *
agent_image_of(const struct agent *a, const struct task *t, struct arena *arena)
{
	return image_pin_apply(t->spec.container->image, image_pin_of(t),
			       a->description->platform.architecture, arena);
}

int
prepare_furnish(struct agent *a, struct local_task *lt, struct task *expanded,
		struct err *e)
{
	struct arena *arena = object_arena(expanded);
	struct expand_names names;
	int r;

	if (expanded->spec.attachment != NULL)
		return 0; /* the process exists; only networks are missing */
	if (expanded->spec.container == NULL)
		return err_set(e, -EINVAL, "the task describes no container");
	r = assign_identity(a, lt, e);
	if (r < 0)
		return r;
	names = prepare_names(a, lt, arena);
	expanded->spec.container->image = agent_image_of(a, expanded, arena);
	r = expand_container(expanded->spec.container, &names, arena, e);
	if (r == 0)
		expand_hosts(a, arena, &expanded->spec.container->hosts);
	if (r == 0) {
		lt->r.status.keeps_unnamed |= unnamed_are_wanted(lt);
		expanded->keeps_unnamed = lt->r.status.keeps_unnamed;
		volumes_name(a, lt, expanded->spec.container, arena);
		volumes_keep_folders(lt, expanded->spec.container, arena);
	}
	if (r == 0 && expanded->generic.count > 0)
		generic_env((struct generic_list){ expanded->generic.v,
						   expanded->generic.count },
			    arena, &expanded->spec.container->env);
	return r < 0 ? r : add_devices(a, expanded, e);
}

void
prepare_fill(struct agent *a, const struct local_task *lt,
	     struct task *expanded, struct runner_order *o)
{
	struct arena *arena = &a->out_arena;
	struct expand_names names;

	o->task = expanded;
	if (expanded->spec.attachment != NULL)
		return;
	o->container_id = arena_strdup(arena, lt->r.container_id);
	o->name = arena_strdup(arena, lt->r.name);
	o->hostname = arena_strdup(arena, hostname_of(a, lt, expanded));
	o->address = arena_strdup(arena, lt->r.address);
	if (o->address != NULL)
		o->gateway = addresses_gateway(a, arena);
	if (addresses_net_kind(lt->task) == NET_HOST)
		o->network = "host";
	if (addresses_net_kind(lt->task) == NET_NONE)
		o->network = "none";
	plug_order(a, lt, o);
	follow_order(a, lt, o);
	layer_order(a, lt, o);
	o->node_id = arena_strdup(arena, a->node_id);
	o->node_hostname = arena_strdup(arena, a->description->hostname);
	o->labels = addresses_labels(a, lt, arena);
	o->is_socket_writer = access_is_socket_writer(a, lt->task);
	names = prepare_names(a, lt, arena);
	model_copy(&expand_names_type, &names, arena, &o->names);
}
