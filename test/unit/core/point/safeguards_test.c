/* safeguards_test.c - which volumes are synced together, when a standby is
 * replaced, and when an old copy is deleted. */
#include "core/model/reason/reason.h"
#include "core/model/rollout.h"
#include "core/protocol/volume/protection.h"
#include "core/rollout/rollouts.h"
#include "test/unit/core/point/shop.h"

#define FAILS_OVER PROTECTED ",\"swarm.on-loss\":\"standby\""
#define SITE(db, web)                                                          \
	STACK("site", SERVICE("site", "db", "rows", db, "1") "," SERVICE(      \
			      "site", "web", "files", web, "1"))
#define IMPLIED_DB                                                             \
	"{\"Spec\":{\"Name\":\"shop_db\",\"Labels\":{\"" STACK_LABEL           \
	"\":\"shop\",\"" LABEL_PROTECT "\":\"true\"},\"TaskTemplate\":{"       \
	"\"ContainerSpec\":{\"Image\":\"x\",\"Mounts\":[{\"Type\":\"volume\"," \
	"\"Source\":\"shop_data\",\"Target\":\"/data\"}]}}}}"
#define SAVE_ALL "{\"Verb\":\"backup\",\"All\":true}"
#define DAY_NS (24 * 3600 * NS_PER_S)

static void
open_site(struct shop *s, const char *stack)
{
	shop_open(s);
	shop_do(s, "POST /stacks/site/deploy", stack);
}

static const char *
id_of(struct shop *s, const char *name)
{
	return arena_strdup(&s->arena, shop_volume(s, name)->head.id);
}

static struct shop_host *
standby_host(struct shop *s, const char *name)
{
	const struct volume_object *o = shop_volume(s, name);
	struct shop_host *h = NULL;

	for (uint32_t i = 0; i < o->standbys.count; i++)
		if (volume_standby_follows(o, &o->standbys.v[i])) {
			OK(h == NULL);
			h = shop_host(s, o->standbys.v[i].node_id);
		}
	OK(h != NULL);
	return h;
}

static const struct volume_order *
order_of(struct shop *s, const struct shop_host *h, int verb, const char *name)
{
	for (uint32_t i = 0; i < h->orders.all.count; i++)
		if (h->orders.all.v[i].verb == verb &&
		    str_eq(h->orders.all.v[i].id, id_of(s, name)))
			return &h->orders.all.v[i];
	return NULL;
}

static void
announce_shutdown(struct shop *s, const char *node_id, bool shuts_down)
{
	feature_take_report(
		s->c.controllers, &rollout_feature, node_id,
		&(struct upkeep_reports){ .shuts_down = shuts_down },
		s->c.now.mono_ms);
	ct_settle(&s->c);
}

/* ---- groups -------------------------------------------------------------- */

T(the_volumes_of_a_stack_are_synced_together_by_the_strictest_labels)
{
	owned(shop_close) struct shop s;
	const struct volume_order *rows, *files;

	open_site(&s, SITE(FAILS_OVER ",\"swarm.standby.every\":\"2s\"",
			   FAILS_OVER ",\"swarm.max-loss\":\"3m\""));
	rows = order_of(&s, standby_host(&s, "rows"), VOLUME_STANDBY, "rows");
	files = order_of(&s, standby_host(&s, "rows"), VOLUME_STANDBY, "files");
	OK(files != NULL);
	EQ_STR(rows->group, files->group);
	EQ(files->every_ms, 2000);
	EQ(rows->max_loss_ms, 180000);
}

T(a_split_on_one_host_is_reported)
{
	owned(shop_close) struct shop s;

	open_site(&s, SITE(PROTECTED, PROTECTED));
	EQ(shop_ask(&s, "GET /stacks/site/risks", NULL), 200);
	OK(strstr(s.answer, "separately") == NULL);
	shop_do(&s, "POST /stacks/other/deploy",
		STACK("other",
		      SERVICE("other", "web", "files", PROTECTED, "1")));
	EQ(shop_ask(&s, "GET /stacks/site/risks", NULL), 200);
	OK(strstr(s.answer, "are synced separately") != NULL);
}

/* ---- backups ------------------------------------------------------------- */

static const struct backup_job *
last_job(struct shop *s, const char *volume)
{
	const struct backup_job *found = NULL;

	state_each (struct backup_job, j, s->c.state, OBJECT_BACKUP_JOB)
		if (j->verb == BACKUP_SAVE && str_eq(j->of.name, volume) &&
		    (found == NULL || j->head.made > found->head.made))
			found = j;
	return found;
}

/* The node takes no snapshot for the new run. */
static void
begin_backup(struct shop *s, const char *body)
{
	OK(shop_ask(s, "POST /backups/jobs", body) < 300);
	s->held_job = arena_strdup(&s->arena, last_job(s, "rows")->run);
	shop_run(s);
}

T(each_stack_of_a_backup_has_its_own_pause)
{
	owned(shop_close) struct shop s;
	const struct shop_host *h, *other;
	const char *group;

	open_site(&s, SITE(PROTECTED, PROTECTED));
	begin_backup(&s, SAVE_ALL);
	h = shop_host(&s, shop_volume(&s, "rows")->node_id);
	other = shop_host(&s, shop_volume(&s, "shop_data")->node_id);
	group = order_of(&s, h, VOLUME_STILL, "rows")->group;
	EQ_STR(order_of(&s, h, VOLUME_STILL, "files")->group, group);
	OK(!str_eq(order_of(&s, other, VOLUME_STILL, "shop_data")->group,
		   group));
}

T(a_stack_whose_host_shuts_down_does_not_delay_the_backup_of_another)
{
	owned(shop_close) struct shop s;
	const char *host;

	open_site(&s, SITE(PROTECTED, PROTECTED));
	host = shop_host(&s, shop_volume(&s, "rows")->node_id)->id;
	OK(!str_eq(shop_volume(&s, "shop_data")->node_id, host));
	announce_shutdown(&s, host, true);
	shop_do(&s, "POST /backups/jobs", SAVE_ALL);
	EQ(last_job(&s, "rows")->phase, BACKUP_QUEUED);
	EQ_STR(last_job(&s, "shop_data")->run, last_job(&s, "rows")->run);
	EQ(last_job(&s, "shop_data")->phase, BACKUP_ENDED);
	EQ_STR(str_or(last_job(&s, "shop_data")->err, ""), "");
}

T(a_repeated_backup_does_not_use_a_late_snapshot_of_its_first_attempt)
{
	owned(shop_close) struct shop s;
	struct volume_order first;
	struct shop_host *h;

	shop_open(&s);
	shop_do(&s, "POST /stacks/site/deploy",
		STACK("site", SERVICE("site", "db", "rows", PROTECTED, "1")));
	h = shop_host(&s, shop_volume(&s, "rows")->node_id);
	begin_backup(&s, SAVE_OF("rows"));
	first = *order_of(&s, h, VOLUME_STILL, "rows");
	announce_shutdown(&s, h->id, true);
	shop_run(&s);
	EQ(last_job(&s, "rows")->phase, BACKUP_QUEUED);
	h->is_down = true; /* its reports do not arrive */
	announce_shutdown(&s, h->id, false);
	shop_run(&s);
	EQ(last_job(&s, "rows")->phase, BACKUP_CAPTURE);
	s.held_job = order_of(&s, h, VOLUME_STILL, "rows")->move;
	(void)shop_write(&s, h, COPY_STILL, &first);
	h->is_down = false;
	shop_run(&s);
	EQ(last_job(&s, "rows")->phase, BACKUP_CAPTURE);
	s.held_job = NULL;
	shop_run(&s);
	EQ(last_job(&s, "rows")->phase, BACKUP_ENDED);
	EQ_STR(str_or(last_job(&s, "rows")->err, ""), "");
}

/* ---- standbys that are replaced ------------------------------------------ */

static void
fail_syncs(struct shop *s, struct shop_host *h, enum reason why,
	   bool is_overdue)
{
	h->standbys.count = 0;
	*array_push(&h->standbys, &s->arena) =
		(struct standby_status){ id_of(s, "shop_data"), "it fails",
					 reason_code(why),
					 .is_overdue = is_overdue };
	shop_run(s);
}

T(a_standby_is_replaced_if_its_syncs_keep_failing_for_its_own_reasons)
{
	owned(shop_close) struct shop s;
	struct shop_host *h;

	shop_open(&s);
	h = standby_host(&s, "shop_data");
	fail_syncs(&s, h, REASON_OTHER, false);
	OK(standby_host(&s, "shop_data") == h);
	fail_syncs(&s, h, REASON_PAUSE_TOO_SHORT, true);
	OK(standby_host(&s, "shop_data") == h);
	s.holds_comparisons = true;
	fail_syncs(&s, h, REASON_OTHER, true);
	OK(standby_host(&s, "shop_data") != h);
	OK(shop_copy(h, COPY_STANDBY, id_of(&s, "shop_data"), 0) != NULL);
	s.holds_comparisons = false;
	shop_run(&s);
	OK(shop_copy(h, COPY_STANDBY, id_of(&s, "shop_data"), 0) == NULL);
}

T(an_old_standby_is_a_problem_until_its_replacement_has_the_data)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	shop_do(&s, "POST /stacks/shop/deploy", STACK("shop", IMPLIED_DB));
	OK(protection_of(&shop_volume(&s, "shop_data")->labels).is_implied);
	s.holds_syncs = true;
	fail_syncs(&s, standby_host(&s, "shop_data"), REASON_OTHER, true);
	EQ(shop_volume(&s, "shop_data")->standbys.count, 2);
	OK(shop_problem(&s, "standby-too-old") != NULL);
	s.holds_syncs = false;
	shop_run(&s);
	OK(shop_problem(&s, "standby-too-old") == NULL);
}

T(a_replaced_standby_that_differs_from_the_live_copy_is_kept)
{
	owned(shop_close) struct shop s;
	struct shop_host *h;

	shop_open(&s);
	h = standby_host(&s, "shop_data");
	s.comparison = COMPARISON_DAMAGED;
	fail_syncs(&s, h, REASON_OTHER, true);
	OK(shop_copy(h, COPY_FORMER, id_of(&s, "shop_data"),
		     shop_volume(&s, "shop_data")->epoch) != NULL);
}

/* ---- copies that a switch has not verified ------------------------------- */

/* Returns the host that has shut down and is back. */
static struct shop_host *
switch_unverified(struct shop *s, enum copy_comparison result)
{
	struct shop_host *h;

	open_site(s, SITE(FAILS_OVER, FAILS_OVER));
	h = shop_host(s, shop_volume(s, "rows")->node_id);
	shop_copy(h, COPY_LIVE, id_of(s, "rows"), 0)->size_bytes =
		(struct opt_u64){ true, UINT64_C(50) << 30 };
	shop_round(s);
	s->holds_comparisons = true;
	announce_shutdown(s, h->id, true);
	shop_run(s);
	announce_shutdown(s, h->id, false);
	shop_run(s);
	OK(shop_copy(h, COPY_FORMER, id_of(s, "rows"), 0) != NULL);
	s->holds_comparisons = false;
	s->comparison = result;
	shop_run(s);
	return h;
}

static bool
is_kept_after(struct shop *s, struct shop_host *h, int days)
{
	ct_wait_ms(&s->c, (uint64_t)days * (DAY_NS / NS_PER_MS));
	shop_run(s);
	return shop_copy(h, COPY_FORMER, id_of(s, "rows"), 0) != NULL;
}

T(an_unverified_copy_is_deleted_once_its_successor_is_seen_to_equal_it)
{
	owned(shop_close) struct shop s;

	OK(!is_kept_after(&s, switch_unverified(&s, COMPARISON_SAME), 0));
}

T(an_unverified_copy_stays_for_a_week_if_files_were_written_since)
{
	owned(shop_close) struct shop s;
	struct shop_host *h = switch_unverified(&s, COMPARISON_CHANGED);

	OK(shop_problem(&s, "data-damaged") == NULL);
	OK(is_kept_after(&s, h, 6));
	OK(!is_kept_after(&s, h, 2));
}

T(an_unverified_copy_stays_and_is_reported_if_a_file_is_damaged)
{
	owned(shop_close) struct shop s;
	struct shop_host *h = switch_unverified(&s, COMPARISON_DAMAGED);

	OK(is_kept_after(&s, h, 30));
	OK(strstr(shop_problem(&s, "data-damaged")->cause, "table") != NULL);
}
