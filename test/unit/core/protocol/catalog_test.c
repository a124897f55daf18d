/* catalog_test.c - who may write to a target, and which backup counts. */
#include "core/protocol/backup/catalog.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "test/t.h"

#define DAY_NS (86400 * NS_PER_S)
#define CLUSTER(id, from)                                                      \
	{                                                                      \
		BACKUP_SAVE, BACKUP_OF_STATE, .tag = "t", .cluster = (id),     \
					      .former = (from)                 \
	}

struct target {
	struct arena a;
	struct catalog c;
	struct err e;
	int64_t day;
};

static void
target_fini(struct target *t)
{
	arena_fini(&t->a);
}

static void
put(struct target *t, struct backup_snapshots *to, const char *id,
    const char *tags)
{
	struct backup_snapshot s = { id, .time = (1000 + t->day) * DAY_NS };

	for (char *rest = arena_strdup(&t->a, tags); rest != NULL;)
		strings_add(&s.tags, &t->a, strsep(&rest, ","));
	*array_push(to, &t->a) = s;
	catalog_sort(to);
}

static bool
save(struct target *t, struct backup_order *o, const char *id)
{
	enum catalog_right right;

	t->c.order = o;
	right = catalog_right(&t->c, &t->e);
	if (right == CATALOG_TO_CLAIM || right == CATALOG_TO_OBJECT)
		put(t, &t->c.claims, id, catalog_claim_tags(&t->c, &t->a));
	if (catalog_right(&t->c, &t->e) != CATALOG_OWNED ||
	    catalog_check(&t->c, &t->e) < 0)
		return false;
	put(t, &t->c.backups, id, catalog_backup_tags(&t->c, &t->a));
	o->number = catalog_next_number(&t->c) - 1;
	o->claim = catalog_last_claim(&t->c);
	o->options.takes_over = false;
	return true;
}

static const char *
chosen(struct target *t, const struct backup_order *o)
{
	const struct backup_snapshot *s;

	t->c.order = o;
	s = catalog_choose(&t->c, &t->e);
	return s != NULL ? s->id : "none";
}

static const char *
expired(struct target *t, struct backup_order *o, const char *keep)
{
	const char *text = "";
	struct strings ids;

	t->c.order = o;
	if (keep != NULL)
		EQ(backup_keep_read(keep, &t->a, &o->forget, &t->e), 0);
	ids = catalog_expired(&t->c, (1000 + t->day) * DAY_NS, 5000, &t->a);
	for (uint32_t i = 0; i < ids.count; i++)
		text = arena_printf(&t->a, "%s%s", text, ids.v[i]);
	return text;
}

T(a_clock_decides_neither_the_latest_nor_what_is_deleted)
{
	owned(target_fini) struct target t = { .day = 400 };
	struct backup_order o = CLUSTER(1, 0), fetch = CLUSTER(0, 0);

	put(&t, &t.c.backups, "a", "t"); /* by 0.3.0 */
	EQ_STR(chosen(&t, &o), "a");
	OK(save(&t, &o, "b"));
	t.day = 0;
	OK(save(&t, &o, "c"));
	EQ_STR(chosen(&t, &o), "c");
	EQ_STR(chosen(&t, &fetch), "c");
	EQ_STR(expired(&t, &o, "last=2"), "ba");
	o.size_bytes = 10000;
	EQ_STR(expired(&t, &o, "last=2"), "");
}

T(rules_keep_the_last_of_each_period)
{
	owned(target_fini) struct target t = {
		0
	}; /* Wednesday, 27 September */
	struct backup_order o = CLUSTER(1, 0);

	for (; t.day < 8; t.day++)
		OK(save(&t, &o, arena_printf(&t.a, "%d", (int)t.day)));
	EQ_STR(expired(&t, &o, "daily=3"), "543210");
	EQ_STR(expired(&t, &o, "weekly=2"), "7653210");
	EQ_STR(expired(&t, &o, "monthly=2,last=2"), "654210");
	EQ_STR(expired(&t, &o, "yearly=2"), "7654321");
	EQ_STR(expired(&t, &o, "all"), "");
	o.at = 1002 * DAY_NS;
	EQ_STR(chosen(&t, &o), "2");
}

T(images_age_by_weeks_and_not_by_a_jump)
{
	owned(target_fini) struct target t = { 0 };
	struct backup_order o = CLUSTER(1, 0);

	o.kind = BACKUP_OF_IMAGE;
	strings_add(&o.forget, &t.a, BACKUP_KEEP_IMAGES);
	for (int i = 0; i < 33; i++, t.day += 7)
		OK(save(&t, &o, "x"));
	t.day += 4000;
	EQ_STR(expired(&t, &o, NULL), "xx");
}

T(each_restored_cluster_continues_the_last)
{
	owned(target_fini) struct target t = { 0 };
	struct backup_order a = CLUSTER(1, 0), b = CLUSTER(2, 1),
			    c = CLUSTER(3, 2), sibling = CLUSTER(4, 1);

	OK(save(&t, &a, "a"));
	EQ_STR(chosen(&t, &b), "a");
	OK(save(&t, &b, "b"));
	EQ_STR(expired(&t, &b, "last=1"), "b");
	EQ_STR(chosen(&t, &c), "b");
	EQ_STR(chosen(&t, &sibling), "none");
	OK(!save(&t, &sibling, "x"));
	OK(save(&t, &c, "c"));
}

T(two_living_clusters_wait_for_a_user)
{
	for (int winner = 0; winner < 2; winner++) {
		owned(target_fini) struct target t = { 0 };
		struct backup_order o[] = { CLUSTER(1, 0), CLUSTER(2, 1) },
				    fetch = CLUSTER(0, 0);

		OK(save(&t, &o[0], "old"));
		OK(save(&t, &o[1], "new"));
		OK(!save(&t, &o[0], "x"));
		OK(!save(&t, &o[1], "x"));
		EQ_STR(chosen(&t, &o[0]), "old");
		EQ_STR(chosen(&t, &o[1]), "new");
		EQ_STR(chosen(&t, &fetch), "none");
		o[winner].options.takes_over = true;
		OK(save(&t, &o[winner], "next"));
		OK(!save(&t, &o[!winner], "x"));
		OK(save(&t, &o[winner], "last"));
		EQ_STR(chosen(&t, &fetch), "last");
	}
}

T(a_reverted_target_needs_confirmation)
{
	owned(target_fini) struct target t = { 0 };
	struct backup_order o = CLUSTER(1, 0);

	OK(save(&t, &o, "a"));
	OK(save(&t, &o, "b"));
	t.c.backups.count--;
	EQ_STR(chosen(&t, &o), "none");
	OK(!save(&t, &o, "x"));
	o.snapshot = "a";
	EQ_STR(chosen(&t, &o), "a");
	t.c.claims.count = 0;
	o.may_create = true;
	EQ(catalog_right(&t.c, &t.e), CATALOG_TO_CLAIM);
	o.kind = BACKUP_OF_VOLUME;
	EQ(catalog_right(&t.c, &t.e), CATALOG_UNKNOWN);
}

T(a_volume_that_was_reverted_outranks_no_backup)
{
	owned(target_fini) struct target t = { 0 };
	struct backup_order a = CLUSTER(1, 0), b = CLUSTER(2, 1);

	a.copy = b.copy = "v.1";
	a.lineage = "1_a-9";
	OK(save(&t, &a, "a"));
	b.lineage = "2_b-6_a-5";
	OK(!save(&t, &b, "b"));
	b.lineage = "2_b-a_a-9";
	OK(save(&t, &b, "b"));
}

T(the_backup_of_a_namesake_does_not_hide_that_of_the_volume)
{
	owned(target_fini) struct target t = { 0 };
	struct backup_order o = CLUSTER(1, 0);

	o.lineage = "1_a-1";
	o.copy = "old.1";
	OK(save(&t, &o, "a"));
	o.copy = "new.1";
	EQ_STR(chosen(&t, &o), "a");
	OK(save(&t, &o, "b"));
	EQ_STR(chosen(&t, &o), "b");
	o.copy = "old.3";
	EQ_STR(chosen(&t, &o), "none");
	o.snapshot = "a";
	EQ_STR(chosen(&t, &o), "a");
}
