/* deleted_test.c - how long the leader keeps what a deletion has set aside. */
#include "core/manager/homes/homes.h"
#include "core/protocol/volume/protection.h"
#include "test/unit/core/manager/cluster.h"

#define ID "aaaaaaaaaaaaaaaaaaaaaaaaa"
#define HOUR_MS UINT64_C(3600000)

static void
create_and_delete(struct cluster_test *c, const char *standbys)
{
	struct kv label = { LABEL_STANDBY, standbys };
	struct volume_fact facts[] = {
		{ COPY_LIVE, "db", ID, 1, .kind = VOLUME_PLAIN,
		  .labels = { &label, 1 } },
		{ COPY_FORMER, "db", ID, 1, .kind = VOLUME_PLAIN },
		{ COPY_DELETED, "db", ID, 1, .kind = VOLUME_PLAIN },
	};
	struct node_object *n = ct_node_new("node1");

	ct_init(c, 0);
	ct_put(c, n, TX_ABSENT);
	controllers_volumes(c->controllers, "node1",
			    &(struct volume_report){ .facts = { facts, 1 } });
	ct_settle(c);
	controllers_volumes(
		c->controllers, "node1",
		&(struct volume_report){ .facts = { facts + 1, 2 } });
	ct_settle(c);
}

static bool
is_kept(const struct cluster_test *c)
{
	const struct volume_object *o = state_get(c->state, OBJECT_VOLUME, ID);

	EQ(o->copies.count, 1);
	OK(o->copies.v[0].is_deleted);
	return homes_deleted_copy(o) != NULL;
}

T(a_protected_volume_is_kept_for_a_day)
{
	struct cluster_test c;

	create_and_delete(&c, "1");
	ct_wait_ms(&c, 23 * HOUR_MS);
	OK(is_kept(&c));
	ct_wait_ms(&c, 2 * HOUR_MS);
	OK(!is_kept(&c));
	ct_fini(&c);
}

T(one_that_its_node_kept_in_doubt_goes_immediately)
{
	struct cluster_test c;

	create_and_delete(&c, "0");
	OK(!is_kept(&c));
	ct_fini(&c);
}
