/* services.c - services with data, one for each way to have it. */
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/protocol/volume/protection.h"
#include "test/sim/backup/hooks.h"
#include "test/sim/data/scenes.h"
#include "test/sim/point/point.h"
#include "core/model/stack/protect.h"
#include "test/sim/models.h"
#include "core/model/compose_names.h"

#define SLOT_TEMPLATE "{{.Task.Slot}}"
#define ONE_HOME 6 /* the first ones, whose volumes exist once */
#define RELATED 8  /* the last ones, which need WITH_FOLLOWERS */

/* Only the constraints of "here" and "there" keep services apart. */
const struct data_service data_services[] = {
	{ "db", HABIT_SINGLE, 0, { "db" }, "", NULL },
	{ "two", HABIT_SINGLE, 1, { "table", "log" }, "", NULL },
	{ "left", HABIT_SINGLE, 2, { "in" }, "", NULL },
	{ "middle", HABIT_SINGLE, 2, { "in", "out" }, NULL, NULL },
	{ "right", HABIT_SINGLE, 2, { "out" }, NULL, NULL },
	{ "shards", HABIT_SLOTS, 3, { "shard" SLOT_TEMPLATE }, "", NULL },
	{ "spread", HABIT_SPREAD, 4, { "same" }, "", NULL },
	{ "job", HABIT_JOB, 5, { "work" }, "", NULL },
	{ "files", HABIT_SINGLE, 6, { DATA_FOLDER, "index" }, "", NULL },
	{ "cache", HABIT_GIVES_UP, 7, { "cache" }, "", NULL },
	{ "agent", HABIT_GLOBAL, 8, { "state" }, NULL, NULL },
	{ "web", HABIT_NO_DATA, 9, { NULL }, "", NULL },
	{ "chore", HABIT_JOB, 12, { NULL }, "", NULL },
	{ "here", HABIT_APART, 10, { "own" }, "==h0", NULL },
	{ "there", HABIT_APART, 11, { "own" }, "!=h0", NULL },
	{ "vpn", HABIT_SINGLE, 13, { NULL }, NULL, NULL },
	{ "client", HABIT_SINGLE, 13, { "queue" }, NULL, "vpn" },
	{ "reader", HABIT_SINGLE, 13, { "queue" }, NULL, NULL },
	{ "tunnel", HABIT_SINGLE, 14, { "keys" }, "", NULL },
	{ "guest", HABIT_SINGLE, 14, { "notes" }, NULL, "tunnel" },
	{ "helper", HABIT_SINGLE, 14, { NULL }, NULL, "tunnel" },
	{ "proxy", HABIT_PAIRS, 15, { NULL }, "", NULL },
	{ "sidecar", HABIT_PAIRS, 15, { NULL }, NULL, "proxy" },
};
const size_t data_service_count = ARRAY_LEN(data_services);

const struct data_service *
services_find(const char *name)
{
	for (size_t i = 0; i < data_service_count; i++)
		if (str_eq(data_services[i].name, name))
			return &data_services[i];
	return shop_find(name) ?: identity_find(name) ?: scene_find(name);
}

const struct data_service *
services_any(struct world *w)
{
	size_t plain = data_service_count - RELATED;

	if (sim_has(w, WITH_CARRY))
		return services_find("files");
	if (sim_has(w, WITH_POINTS))
		return &data_services[dice(w, ONE_HOME)];
	if (sim_has(w, WITH_FOLLOWERS) && dice(w, 4) != 0)
		return &data_services[plain + dice(w, RELATED)];
	return &data_services[dice(w, plain)];
}

const struct data_service *
services_some(struct world *w)
{
	const struct data_service *d;

	do
		d = services_any(w);
	while ((w->data->groups >> d->group & 1) == 0);
	return d;
}

static const char *
name_in_slot(const char *source, uint64_t slot, struct arena *a)
{
	if (source == NULL || !str_ends(source, SLOT_TEMPLATE))
		return source;
	return arena_printf(a, "%.*s%d", (int)strcspn(source, "{"), source,
			    (int)slot);
}

const char *
services_source(struct world *w, const struct data_service *d)
{
	const char *source = d->sources[d->sources[1] != NULL ? dice(w, 2) : 0];

	return source != NULL ? name_in_slot(source, 1 + dice(w, SLOTS_MAX),
					     &w->data->arena)
			      : NULL;
}

bool
services_mounts(const struct service *s, uint64_t slot, const char *name)
{
	const struct container_spec *c = s->spec.task.container;
	owned(arena_fini) struct arena a = { 0 };

	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (str_eq(name_in_slot(c->mounts.v[i].source, slot, &a), name))
			return true;
	return false;
}

/* ---- specs --------------------------------------------------------------- */

static const char *
labels_text(struct world *w, struct arena *a)
{
	const int count = dice(w, 4) == 0 ? 2 : 1;
	const char *lease = "";

	if (sim_has(w, WITH_LEVELS) && dice(w, 4) != 0)
		return arena_printf(
			a,
			",\"VolumeOptions\":{\"Labels\":{\"" LABEL_MAX_LOSS
			"\":\"%ds\"}}",
			MAX_LOSS_S);
	if (!sim_has(w, WITH_LEVELS) && dice(w, 10) == 0)
		return "";
	if (!calm_has_default_lease(w))
		lease = arena_printf(a, ",\"" LABEL_LEASE "\":\"%ds\"",
				     w->seed % 3 == 0 && w->us % 4 != 0 ? 5
									: 15);
	return arena_printf(
		a,
		",\"VolumeOptions\":{\"Labels\":{\"" LABEL_STANDBY
		"\":\"%d\",\"" LABEL_STANDBY_EVERY "\":\"10s\",\"" LABEL_ON_LOSS
		"\":\"%s\",\"" LABEL_MAX_LOSS "\":\"%ds\"%s}}",
		count, dice(w, 8) == 0 ? "wait" : "standby", MAX_LOSS_S, lease);
}

/* As core/compose/convert_paths.c: the form changes only while it is deployed.
 */
static bool
is_carried(struct world *w, const struct data_service *d)
{
	const struct service *s = user_find(w, OBJECT_SERVICE, d->name);

	if (s == NULL)
		return state_all_named(user_tables(w), OBJECT_VOLUME,
				       CARRIED_VOLUME)
			       .count > 0;
	return services_mounts(s, 1, CARRIED_VOLUME) || dice(w, 2) == 0;
}

static const char *
mount_text(struct world *w, const struct data_service *d, int number,
	   struct arena *a)
{
	const char *source = d->sources[number];
	const bool protects = sim_has(w, WITH_STANDBYS) && source[0] != '/' &&
			      d->habit != HABIT_GLOBAL;

	if (sim_has(w, WITH_CARRY) && number == 0 && is_carried(w, d))
		return "{\"Type\":\"volume\",\"Source\":\"" CARRIED_VOLUME
		       "\",\"Target\":\"/"
		       "0\",\"VolumeOptions\":{\"NoCopy\":true}}";
	return arena_printf(
		a, "{\"Type\":\"%s\",\"Source\":\"%s\",\"Target\":\"/%d\"%s}",
		source[0] == '/' ? "bind" : "volume", source, number,
		protects ? labels_text(w, a) : "");
}

/* The second source comes and goes. */
static const char *
mounts_text(struct world *w, const struct data_service *d, struct arena *a)
{
	const char *first = d->sources[0] != NULL ? mount_text(w, d, 0, a) : "";

	if (d->sources[1] == NULL || dice(w, 6) == 0)
		return first;
	return arena_printf(a, "%s,%s", first, mount_text(w, d, 1, a));
}

static const char *
mode_text(struct world *w, const struct data_service *d, struct arena *a)
{
	bool one = d->habit == HABIT_SINGLE || d->habit == HABIT_GIVES_UP ||
		   d->habit == HABIT_APART;
	int count = 1 + (int)dice(w, one ? 1 : SLOTS_MAX);

	if (d->habit == HABIT_GLOBAL)
		return "\"Global\":{}";
	if (d->habit == HABIT_JOB)
		return arena_printf(a,
				    "\"ReplicatedJob\":{\"MaxConcurrent\":1,"
				    "\"TotalCompletions\":%d}",
				    count);
	return arena_printf(a, "\"Replicated\":{\"Replicas\":%d}",
			    dice(w, 8) == 0 ? 0 : count);
}

static const char *
constraint_text(struct world *w, const struct data_service *d, struct arena *a)
{
	const char *relation = dice(w, 2) == 0 ? "==" : "!=";

	if (!str_empty(d->constraint))
		return arena_printf(a, "\"node.hostname%s\"", d->constraint);
	if (d->constraint == NULL || dice(w, 4) != 0)
		return "";
	return arena_printf(a, "\"node.hostname%s%s\"", relation,
			    w->hosts[dice(w, (uint64_t)w->host_count)].name);
}

static const char *
update_text(struct world *w, const struct data_service *d, struct arena *a)
{
	static const char *const actions[] = { "continue", "pause", "continue",
					       "rollback" };
	bool starts_first = d->habit == HABIT_NO_DATA || dice(w, 2) == 0;

	if (d->habit == HABIT_JOB)
		return "";
	return arena_printf(a,
			    ",\"UpdateConfig\":{\"Parallelism\":1,\"Order\":"
			    "\"%s\",\"FailureAction\":\"%s\"}",
			    starts_first ? "start-first" : "stop-first",
			    actions[w->seed % ARRAY_LEN(actions)]);
}

const char *
services_spec(struct world *w, const struct data_service *d, struct arena *a)
{
	const char *mounts = mounts_text(w, d, a), *mode = mode_text(w, d, a);
	const char *constraint = constraint_text(w, d, a);
	const char *update = update_text(w, d, a);
	const char *labels = d->habit == HABIT_GIVES_UP
				     ? "\"" LABEL_RESCHEDULE_AFTER "\":\"5s\""
				     : "";

	if (d->habit != HABIT_GLOBAL)
		labels = point_labels(w, backup_labels(w, labels, a), a);
	if (sim_has(w, WITH_CARRY))
		labels = arena_printf(a,
				      "\"" STACK_LABEL
				      "\":\"app\",\"" LABEL_PROJECT_FOLDER
				      "\":\"/srv\"%s",
				      features_mode_label(w->seed));
	if (sim_has(w, WITH_LEVELS) && dice(w, 3) != 0)
		labels = arena_printf(a, "%s,\"" LABEL_PROTECT "\":\"%s\"",
				      labels,
				      enum_name(&protect_level_names,
						PROTECT_OFF + (int)dice(w, 3)));
	return arena_printf(
		a,
		"{\"Name\":\"%s\",\"Labels\":{%s},\"TaskTemplate\":{"
		"\"ContainerSpec\":{\"Image\":\"img:%d\",\"Mounts\":[%s]},"
		"\"RestartPolicy\":{\"Condition\":\"%s\",\"Delay\":500000000},"
		"\"Networks\":[%s],"
		"\"Placement\":{\"Constraints\":[%s]}},\"Mode\":{%s}%s}",
		d->name, labels, (int)dice(w, 3), mounts,
		d->habit == HABIT_JOB ? "on-failure" : "any",
		d->owner != NULL
			? arena_printf(
				  a, "{\"Target\":\"none\",\"Service\":\"%s\"}",
				  d->owner)
			: "",
		constraint, mode, update);
}
