/* identity_test.c - what the leader makes of the lineages that nodes report.
 * node1 is the home of a volume in its epoch 5. */
#include "core/manager/homes/identity.h"

#include "core/protocol/volume/protection.h"
#include "test/unit/core/manager/cluster.h"

#define ID "aaaaaaaaaaaaaaaaaaaaaaaaa"
#define DAY_MS UINT64_C(86400000)
#define KNOWN "1_b-20000_a-10005"

static void
report(struct cluster_test *c, const char *node, enum copy_role role,
       uint64_t epoch, const char *lineage)
{
	struct kv label = { LABEL_STANDBY, "1" };
	struct volume_fact f = { role,
				 "db",
				 ID,
				 epoch,
				 .complete = true,
				 .kind = VOLUME_PLAIN,
				 .labels = { &label, 1 },
				 .lineage = lineage,
				 .comparison = COMPARISON_SAME };

	controllers_volumes(c->controllers, node,
			    &(struct volume_report){ .facts = { &f, 1 } });
	ct_settle(c);
}

static const struct volume_object *
volume(const struct cluster_test *c)
{
	return state_get(c->state, OBJECT_VOLUME, ID);
}

static bool
is_wrong(const struct cluster_test *c)
{
	struct homes_view v;
	bool ret;

	homes_view_init(&v, c->state, c->controllers, c->now);
	ret = identity_is_wrong(&v, volume(c));
	homes_view_end(&v, NULL);
	return ret;
}

static void
begin(struct cluster_test *c)
{
	static const char *const names[] = { "node1", "node2", "node3" };
	struct cluster *cluster;

	ct_init(c, 0);
	cluster = object_clone(state_cluster(c->state));
	cluster->incarnation = 1;
	ct_put(c, cluster, TX_ANY);
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		struct node_object *n = ct_node_new(names[i]);

		ct_put(c, n, TX_ABSENT);
	}
	report(c, "node1", COPY_LIVE, 5, KNOWN);
}

T(the_tables_never_go_back_and_skip_syncs)
{
	struct cluster_test c;

	begin(&c);
	report(&c, "node1", COPY_LIVE, 5, "1_b-20007_a-10005");
	EQ_STR(volume(&c)->lineage, KNOWN);
	report(&c, "node1", COPY_LIVE, 5, "1_c-90000_a-10005");
	EQ_STR(volume(&c)->lineage, KNOWN);
	OK(is_wrong(&c));
	report(&c, "node1", COPY_LIVE, 5, "1_b-30000_a-10005");
	EQ_STR(volume(&c)->lineage, "1_b-30000_a-10005");
	OK(!is_wrong(&c));
	ct_fini(&c);
}

T(a_higher_epoch_counts_only_from_this_cluster)
{
	static const struct {
		const char *lineage, *home;
	} rows[] = {
		{ "1_c-20001_b-20000", "node2" },
		{ "2_c-1", "node1" },		  /* a rehearsal's restore */
		{ "2_c-20001_b-20000", "node1" }, /* its clone of the disk */
		{ NULL, "node1" }, /* that of an earlier release */
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;

		begin(&c);
		report(&c, "node2", COPY_LIVE, 7, rows[i].lineage);
		EQ_STR(volume(&c)->node_id, rows[i].home);
		EQ(volume(&c)->copies.count, 1);
		EQ(volume(&c)->copies.v[0].is_rival, i > 0);
		ct_fini(&c);
	}
}

T(a_standby_with_other_writes_is_kept)
{
	static const struct {
		const char *lineage;
		bool accuses_home, follows;
	} rows[] = {
		{ "1_a-10005", false, true },
		{ "1_b-20001_a-10005", false, true },
		{ "1_a-10006", true, true },
		{ "2_c-1", false, false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;

		begin(&c);
		report(&c, "node2", COPY_STANDBY, 5, rows[i].lineage);
		EQ(is_wrong(&c), rows[i].accuses_home);
		EQ(volume_has_standby(volume(&c)), rows[i].follows);
		OK(!volume_standby_on(volume(&c), "node2")->expired);
		ct_fini(&c);
	}
}

T(only_ancestors_are_deleted_and_only_after_a_day)
{
	static const struct {
		const char *own, *other, *other_later;
		bool goes;
	} rows[] = {
		{ "1_a-10005", "1_d-9", "1_d-9", true }, /* of the live copy */
		{ "1_d-8", "1_d-9", "1_d-9", true },
		{ "1_d-8", "1_d-9", NULL, false },
		{ "1_d-9", "1_d-9", "1_d-9", false },
		{ "1_a-10006", "1_d-9", "1_d-9", false },
		{ NULL, "1_d-9", "1_d-9", false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;

		begin(&c);
		report(&c, "node2", COPY_FORMER, 1, rows[i].own);
		report(&c, "node3", COPY_FORMER, 2, rows[i].other);
		ct_wait_ms(&c, DAY_MS / 2);
		OK(!volume_copy_on(volume(&c), "node2", 1)->expired);
		report(&c, "node3", COPY_FORMER, 2, rows[i].other_later);
		ct_wait_ms(&c, DAY_MS);
		EQ(volume_copy_on(volume(&c), "node2", 1)->expired,
		   rows[i].goes);
		OK(!volume_copy_on(volume(&c), "node3", 2)->expired);
		ct_fini(&c);
	}
}

T(deleting_an_outdated_copy_keeps_its_standby)
{
	for (int is_outdated = 0; is_outdated < 2; is_outdated++) {
		struct volume_fact left[] = {
			{ COPY_DELETED, "db", ID, 5, .kind = VOLUME_PLAIN },
			{ COPY_FORMER, "db", ID, 5, .kind = VOLUME_PLAIN,
			  .lineage = is_outdated ? "1_a-1" : KNOWN },
		};
		struct cluster_test c;

		begin(&c);
		report(&c, "node2", COPY_STANDBY, 5, KNOWN);
		controllers_volumes(
			c.controllers, "node1",
			&(struct volume_report){ .facts = { left, 2 } });
		ct_settle(&c);
		EQ(volume_standby_on(volume(&c), "node2")->expired,
		   !is_outdated);
		ct_fini(&c);
	}
}

T(an_empty_volume_takes_over_only_after_a_removal)
{
	for (uint32_t was_removed = 0; was_removed < 2; was_removed++) {
		struct volume_fact left[] = {
			{ COPY_LIVE, "db", .kind = VOLUME_PLAIN,
			  .empty = true },
			{ COPY_DELETED, "db", ID, 5, .kind = VOLUME_PLAIN },
		};
		struct cluster_test c;

		begin(&c);
		report(&c, "node2", COPY_STANDBY, 5, KNOWN);
		controllers_volumes(
			c.controllers, "node1",
			&(struct volume_report){
				.facts = { left, 1 + was_removed } });
		ct_settle(&c);
		EQ(is_wrong(&c), !was_removed);
		EQ(volume(&c)->epoch > 5, was_removed);
		ct_fini(&c);
	}
}

/* Returns the epoch with which node2 is asked to retire its standby. */
static uint64_t
retired_as(struct cluster_test *c)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct node_orders_list all =
		controllers_volume_orders(c->controllers, c->now, &a);

	for (uint32_t i = 0; i < all.count; i++)
		for (uint32_t k = 0; k < all.v[i].orders->all.count; k++) {
			const struct volume_order *o =
				&all.v[i].orders->all.v[k];

			if (o->verb == VOLUME_RETIRE && o->role == COPY_STANDBY)
				return o->epoch ?: o->was_epoch;
		}
	return 0;
}

T(a_standby_is_retired_beside_a_former_copy_with_other_writes)
{
	static const struct {
		uint64_t former_epoch;
		const char *former_lineage;
		uint64_t retired_as;
	} rows[] = {
		{ 2, "1_e-9", 3 },
		{ 3, "1_d-8", 3 }, /* the standby has all its writes */
		{ 3, "1_e-9", 8 },
		{ 3, NULL, 8 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct volume_fact both[] = {
			{ COPY_FORMER, "db", ID, rows[i].former_epoch,
			  .kind = VOLUME_PLAIN,
			  .lineage = rows[i].former_lineage },
			{ COPY_STANDBY, "db", ID, 3, .complete = true,
			  .kind = VOLUME_PLAIN, .lineage = "1_d-9" },
		};
		struct cluster_test c;

		begin(&c);
		controllers_volumes(
			c.controllers, "node2",
			&(struct volume_report){ .facts = { both, 2 } });
		ct_settle(&c);
		EQ(retired_as(&c), rows[i].retired_as);
		OK(volume_next_epoch(volume(&c)) > rows[i].retired_as);
		EQ(volume(&c)->epoch, 5);
		ct_fini(&c);
	}
}
