/* protection_test.c - the labels that protect a volume. */
#include "core/protocol/volume/protection.h"

#include <string.h>

#include "test/t.h"

static struct kvs
labels_of(const char *const *words, struct arena *a)
{
	struct kvs all = { 0 };

	for (; words[0] != NULL; words += 2)
		all = kvs_with(&all, a, words[0], words[1]);
	return all;
}

T(wrong_labels_are_refused_by_name)
{
	static const struct {
		const char *says;
		const char *words[7];
	} rows[] = {
		{ "unknown label swarm.stanby", { "swarm.stanby", "1" } },
		{ "from 0 to 4", { LABEL_STANDBY, "true" } },
		{ "from 0 to 4", { LABEL_STANDBY, "5" } },
		{ "from 1s",
		  { LABEL_STANDBY, "1", LABEL_STANDBY_EVERY, "900ms" } },
		{ "from 5s to 15s",
		  { LABEL_STANDBY, "1", LABEL_ON_LOSS, "standby", LABEL_LEASE,
		    "16s" } },
		{ "also set swarm.standby", { LABEL_STANDBY_EVERY, "1m" } },
		{ "wait or standby", { LABEL_ON_LOSS, "" } },
		{ "needs a standby", { LABEL_ON_LOSS, "standby" } },
		{ "would be older than swarm.max-loss (5m0s)",
		  { LABEL_STANDBY, "1", LABEL_ON_LOSS, "standby",
		    (LABEL_STANDBY_EVERY), "5m" } },
	};
	owned(arena_fini) struct arena a = { 0 };
	struct err e;

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct kvs labels = labels_of(rows[i].words, &a);

		T_ROW(rows[i].says);
		OK(protection_check(&labels, &(struct kvs){ 0 }, &e) < 0);
		OK(strstr(e.msg, rows[i].says) != NULL);
	}
}

T(settings_have_defaults_and_other_labels_pass)
{
	owned(arena_fini) struct arena a = { 0 };
	struct kvs labels = labels_of(
		(const char *[]){ "team", "shop", LABEL_STANDBY, "2", NULL },
		&a);
	struct protection p = protection_of(&labels);
	struct err e;

	EQ(protection_check(&labels, &(struct kvs){ 0 }, &e), 0);
	OK(protection_check(&labels, &labels, &e) < 0); /* with options */
	EQ(p.standbys, 2);
	EQ(p.every_ns, 60 * NS_PER_S);
	OK(!p.fails_over);
	EQ_STR(protection_remove(&labels, &a).v[0].key, "team");
	EQ(protection_merge((struct kvs){ 0 }, &labels, &a).count, 1);
}

T(the_longest_interval_leaves_time_for_failover)
{
	struct protection p = { .every_ns = 10 * NS_PER_S,
				.max_loss_ns = 300 * NS_PER_S,
				.lease_ns = 15 * NS_PER_S };

	EQ(protection_longest_interval_ns(p), INT64_MAX);
	p.fails_over = true;
	p.every_ns = protection_longest_interval_ns(p);
	OK(p.every_ns > 100 * NS_PER_S);
	OK(protection_least_loss_ns(p) < p.max_loss_ns - 100 * NS_PER_S);
}
