/*
 * shop.c - a stack that saves each upload as a file in one volume, and then as
 * a row in another. It is deployed to a cluster at rest, and its host is lost:
 * immediately, after a drain, or by a shutdown. No row may then refer to a
 * missing file.
 */
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/stack/protect.h"
#include "core/node/node_impl.h"
#include "core/protocol/stack.h"
#include "test/sim/data/data.h"
#include "test/sim/models.h"

#define ARM_S 40
#define REQUEST_US US_PER_S /* from an upload until its row, at most */

enum { FILES, ROWS };

static const struct data_service services[] = {
	[FILES] = { "shop_web",
		    HABIT_SINGLE,
		    30,
		    { "shop_files" },
		    NULL,
		    NULL },
	[ROWS] = { "shop_db", HABIT_SINGLE, 31, { "shop_rows" }, NULL, NULL },
};

const struct data_service *
shop_find(const char *name)
{
	for (size_t i = 0; i < ARRAY_LEN(services); i++)
		if (str_eq(services[i].name, name))
			return &services[i];
	return NULL;
}

void
shop_note_write(struct world *w, const struct copy *c)
{
	struct data *d = w->data;

	if (str_eq(c->fact.name, services[FILES].sources[0])) {
		d->upload = c->files;
		d->upload_us = w->us;
	} else if (str_eq(c->fact.name, services[ROWS].sources[0]) &&
		   d->upload_us != 0 && w->us < d->upload_us + REQUEST_US) {
		*array_push(&d->rows, &d->arena) =
			(struct shop_row){ c->files, d->upload };
	}
}

/* Returns NULL if there is no leader, or no such volume. */
static const struct volume_object *
volume_of(struct world *w, int which)
{
	struct object_span all = { 0 };

	if (admin_leader(w) != NULL)
		all = state_all_named(user_tables(w), OBJECT_VOLUME,
				      services[which].sources[0]);
	return all.count == 1 ? all.v[0] : NULL;
}

static struct host *
home_of(struct world *w, int which)
{
	const struct volume_object *o = volume_of(w, which);

	return o != NULL ? tables_host(w, user_tables(w), o->node_id) : NULL;
}

static bool
is_armed(struct world *w)
{
	for (int i = FILES; i <= ROWS; i++) {
		const struct volume_object *o = volume_of(w, i);

		if (o == NULL || o->standbys.count != 1 ||
		    !o->standbys.v[0].armed)
			return false;
	}
	return true;
}

static void
deploy(struct world *w, const struct data_service *d)
{
	user_put_service(
		w, d->name,
		FORMAT(w,
		       "\"Labels\":{\"" STACK_LABEL
		       "\":\"shop\",\"" LABEL_PROTECT
		       "\":\"failover\"%s},\"TaskTemplate\":{\"ContainerSpec\":"
		       "{"
		       "\"Image\":\"img:0\",\"Mounts\":[{\"Type\":\"volume\","
		       "\"Source\":\"%s\",\"Target\":\"/0\",\"VolumeOptions\":{"
		       "\"Labels\":{\"" LABEL_MAX_LOSS "\":\"%ds\"}}}]}}",
		       features_mode_label(w->seed), d->sources[0],
		       MAX_LOSS_S));
}

bool
shop_set_availability(struct world *w, const char *node_id, const char *to)
{
	const struct node_object *n =
		state_get(user_tables(w), OBJECT_NODE, node_id);
	struct question q = {
		OP_NODE_UPDATE, node_id,
		.body = FORMAT(w, "{\"Role\":\"%s\",\"Availability\":\"%s\"}",
			       enum_name(&node_role_names, n->spec.role), to)
	};

	q.query[q.query_count++] = (struct kv){
		"version",
		FORMAT(w, "%llu", (unsigned long long)n->head.version.index)
	};
	(void)ask(admin_leader(w), &q);
	return user_wait(w, ARM_S);
}

static void
check_rows(struct world *w)
{
	const struct copy *live[2] = { 0 };
	const struct data *d = w->data;
	uint32_t count = 0;

	for (int i = FILES; i <= ROWS; i++)
		if (home_of(w, i) != NULL)
			live[i] = copies_live(home_of(w, i),
					      services[i].sources[0]);
	for (uint32_t i = 0;
	     live[FILES] != NULL && live[ROWS] != NULL && i < d->rows.count;
	     i++) {
		if (!copies_contain(w, live[ROWS]->files, d->rows.v[i].row))
			continue;
		count++;
		if (!copies_contain(w, live[FILES]->files, d->rows.v[i].file))
			world_fail(w, "rows: row %d refers to a missing file",
				   (int)d->rows.v[i].row.writes);
	}
	if (count == 0)
		world_fail(w, "shop: it has no rows after the outage");
}

bool
data_try_shop(struct world *w)
{
	enum { POWER_CUT, DRAIN, SHUTDOWN } how = (int)(w->seed % 3);
	const char *node_id, *id;
	struct host *victim;

	if (admin_leader(w) == NULL)
		return false;
	deploy(w, &services[FILES]);
	deploy(w, &services[ROWS]);
	if (!user_wait(w, ARM_S) || !is_armed(w))
		return !w->failed;
	node_id = data_keep(w, volume_of(w, FILES)->node_id);
	if (how == DRAIN &&
	    !(shop_set_availability(w, node_id, "drain") &&
	      shop_set_availability(w, node_id, "active") && is_armed(w)))
		return !w->failed;
	victim = home_of(w, FILES);
	id = data_keep(w, volume_of(w, FILES)->head.id);
	if (!standbys_can_lose(victim))
		return true;
	if (how == SHUTDOWN)
		standbys_shut_down(victim, id);
	if (how == SHUTDOWN && standbys_hands_over(w) &&
	    admin_leader(w) != NULL && home_of(w, FILES) == victim)
		world_fail(w, "shop: it has stayed on a host that shuts down");
	standbys_run_without(w, victim);
	if (!w->failed)
		check_rows(w);
	return !w->failed;
}
