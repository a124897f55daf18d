/*
 * volume_report_fuzz.c - what a node says about its volumes. Whatever it is,
 * the leader comes to rest, and offers no volume to anyone: nobody asked for a
 * move.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/manager/controllers.h"
#include "core/protocol/volume/volume_report.h"

#define STEPS_MAX 100

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

static const struct now now = { 1000, INT64_C(1700000000000000000) };

struct leader {
	struct state *state;
	struct controllers *m;
	uint64_t rand, index;
};

static void
apply(struct leader *l, struct tx *tx)
{
	struct changes changes = { 0 };
	struct err e;
	int r = state_apply(l->state, tx, ++l->index, &changes, &e);

	check(r == 0);
	if (l->m != NULL)
		controllers_changed(l->m, &changes, now);
	changes_fini(&changes);
	tx_fini(tx);
}

static void
put(struct leader *l, enum object_type type, const char *json)
{
	struct tx tx = { .wall_ns = now.wall_ns };
	void *o = object_new(type);
	struct err e;

	check(model_json_read(object_traits(type)->table, json, strlen(json),
			      object_arena(o), o, &e) == 0);
	tx_put(&tx, o, TX_ABSENT);
	apply(l, &tx);
}

static void
settle(struct leader *l)
{
	owned(arena_fini) struct arena a = { 0 };
	struct node_orders_list all;
	unsigned steps = 0;

	for (bool more = true; more; steps++) {
		struct tx tx = { 0 };

		check(steps < STEPS_MAX);
		controllers_step(l->m, now, &tx);
		more = tx.count > 0 ||
		       controllers_deadline(l->m) <= now.mono_ms;
		if (tx.count > 0)
			apply(l, &tx);
		else
			tx_fini(&tx);
	}
	all = controllers_volume_orders(l->m, now, &a);
	for (uint32_t i = 0; i < all.count; i++)
		for (uint32_t k = 0; k < all.v[i].orders->all.count; k++)
			check(all.v[i].orders->all.v[k].verb != VOLUME_OFFER);
}

#define NODE(id)                                                               \
	"{\"ID\":\"" id "\",\"Spec\":{\"Role\":\"manager\",\"Availability\":"  \
	"\"active\"},\"Status\":{\"State\":\"ready\"},\"Description\":{"       \
	"\"Hostname\":\"" id "\",\"Engine\":{\"EngineVersion\":\"99.0.0\"}}}"

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	struct leader l = { .rand = 1 };
	struct volume_report r;
	struct err e;

	if (model_json_read(&volume_report_type, (const char *)p, len, &a, &r,
			    &e) < 0)
		return 0;
	l.state = state_new(7);
	put(&l, OBJECT_CLUSTER, "{\"ID\":\"cluster\"}");
	put(&l, OBJECT_NODE, NODE("a"));
	put(&l, OBJECT_NODE, NODE("b"));
	put(&l, OBJECT_SERVICE,
	    "{\"ID\":\"db\",\"Spec\":{\"Name\":\"db\",\"Mode\":{\"Replicated\":"
	    "{"
	    "\"Replicas\":1}},\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":"
	    "\"db\",\"Mounts\":[{\"Type\":\"volume\",\"Source\":\"data\","
	    "\"Target\":\"/d\"}]}}}}");
	l.m = controllers_new(l.state, &l.rand, "a", now);
	controllers_volumes(l.m, "a", &r);
	controllers_volumes(l.m, "b", &(struct volume_report){ 0 });
	settle(&l);
	controllers_volumes(l.m, "b", &r);
	settle(&l);
	controllers_volumes(l.m, "a", &(struct volume_report){ 0 });
	settle(&l);
	controllers_free(l.m);
	state_free(l.state);
	return 0;
}
