/* former_test.c - switching back to previous primary copies, and the advice to
 * do so. */
#include "core/history/history.h"
#include "test/unit/core/point/shop.h"

#define DB(labels) SERVICE("site", "db", "rows", labels, "1")
#define WEB(labels) SERVICE("site", "web", "files", labels, "1")
#define MOUNT(name)                                                            \
	"{\"Type\":\"volume\",\"Source\":\"" name "\",\"Target\":\"/" name "\"}"
#define APP                                                                    \
	"{\"Spec\":{\"Name\":\"site_db\",\"Labels\":{\"" STACK_LABEL           \
	"\":\"site\"},\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x\","   \
	"\"Mounts\":[" MOUNT("rows") "," MOUNT("files") "]}}}}"
#define HAS(text, part)                                                        \
	EQ_STR(strstr(text, part) != NULL ? (part) : (text), part)

static const char *
home(struct shop *s, const char *name)
{
	return arena_strdup(&s->arena, shop_volume(s, name)->node_id);
}

static const char *
promotion(struct shop *s, const char *name, const char *on, uint64_t epoch)
{
	return arena_printf(
		&s->arena,
		"POST /swarm/volumes/promote?name=%s&on=%s&epoch=%llu", name,
		on, (unsigned long long)epoch);
}

static void
bring_back(struct shop *s, const char *node_id)
{
	struct node_object *n = ct_node(&s->c, node_id);

	n->status.state = NODE_READY;
	shop_host(s, node_id)->is_down = false;
	ct_node_put(&s->c, n);
	shop_run(s);
}

/* Returns the node that had both volumes before they failed over. */
static const char *
fail_over(struct shop *s)
{
	const char *from;

	shop_open(s);
	shop_do(s, "POST /stacks/site/deploy",
		STACK("site", DB(PROTECTED) "," WEB(PROTECTED)));
	from = home(s, "rows");
	shop_lose(s, from);
	shop_run(s);
	OK(shop_problem(s, "data-away")->promotable != NULL);
	OK(shop_problem(s, "host-down")->promotable != NULL);
	shop_do(s, "POST /swarm/volumes/promote?name=rows", NULL);
	OK(!str_eq(home(s, "files"), from));
	bring_back(s, from);
	return from;
}

T(volumes_that_failed_over_together_switch_back_together)
{
	owned(shop_close) struct shop s;
	const char *from = fail_over(&s), *to = home(&s, "files");
	const uint64_t epoch = shop_volume(&s, "files")->epoch;

	shop_do(&s, promotion(&s, "rows", from, 1), NULL);
	HAS(s.answer, "volume files is switched to the same point in time");
	EQ_STR(home(&s, "rows"), from);
	EQ_STR(home(&s, "files"), from);
	OK(volume_copy_on(shop_volume(&s, "files"), to, epoch) != NULL);
}

T(a_script_may_still_promote_each_volume_of_a_group)
{
	owned(shop_close) struct shop s;
	const char *from = fail_over(&s);
	uint64_t epoch;

	shop_do(&s, promotion(&s, "rows", from, 1), NULL);
	epoch = shop_volume(&s, "files")->epoch;
	shop_do(&s, promotion(&s, "files", from, 1), NULL);
	shop_do(&s,
		arena_printf(&s.arena,
			     "POST /swarm/volumes/promote?name=files&on=%s",
			     from),
		NULL);
	EQ(shop_volume(&s, "files")->epoch, epoch);
	EQ(shop_ask(&s, promotion(&s, "files", from, 99), NULL), 404);
}

T(promoting_each_volume_does_not_switch_one_to_an_older_copy)
{
	owned(shop_close) struct shop s;
	const char *from = fail_over(&s);
	struct volume_object *o;

	shop_do(&s, promotion(&s, "rows", from, 1), NULL);
	o = object_clone(shop_volume(&s, "files"));
	(void)volume_add_copy(o, from, 77, WALL_START);
	ct_put(&s.c, o, TX_ANY);
	*array_push(&shop_host(&s, from)->facts,
		    &s.arena) = (struct volume_fact){
		COPY_FORMER, "files",
		arena_strdup(&s.arena, shop_volume(&s, "files")->head.id), 77,
		.kind = VOLUME_PLAIN
	};
	shop_run(&s);
	EQ(shop_ask(&s,
		    arena_printf(&s.arena,
				 "POST /swarm/volumes/promote?name=files&on=%s",
				 from),
		    NULL),
	   200);
	HAS(s.answer, "--epoch 77");
	OK(volume_copy_on(shop_volume(&s, "files"), from, 77) != NULL);
	shop_do(&s, promotion(&s, "files", from, 77), NULL);
}

T(each_volume_of_a_group_may_be_promoted_to_its_standby)
{
	owned(shop_close) struct shop s;
	const char *line = "POST /swarm/volumes/promote?name=files";
	uint64_t epoch;

	(void)fail_over(&s);
	epoch = shop_volume(&s, "files")->epoch;
	shop_do(&s, line, NULL);
	HAS(s.answer, "was already switched");
	EQ(shop_volume(&s, "files")->epoch, epoch);
	s.c.now.wall_ns += 3600 * NS_PER_S;
	EQ(shop_ask(&s, line, NULL), 409);
}

T(a_switch_back_has_a_dry_run_and_asks_on_a_terminal)
{
	owned(shop_close) struct shop s;
	const char *from = fail_over(&s), *to = home(&s, "rows");
	const char *line = promotion(&s, "rows", from, 1);

	shop_do(&s, arena_printf(&s.arena, "%s&dry=true", line), NULL);
	HAS(s.answer, "volume files would be switched");
	EQ(shop_ask(&s, arena_printf(&s.arena, "%s&ask=true", line), NULL),
	   409);
	HAS(s.answer, "would no longer see what was written to volume rows");
	EQ_STR(home(&s, "rows"), to);
	shop_do(&s, arena_printf(&s.arena, "%s&ask=true&accept=data", line),
		NULL);
	EQ_STR(home(&s, "rows"), from);
}

T(a_copy_from_another_instant_is_not_switched)
{
	owned(shop_close) struct shop s;
	const char *from = fail_over(&s), *to = home(&s, "files");
	const char *line = promotion(&s, "rows", from, 1);
	struct volume_object *o = object_clone(shop_volume(&s, "files"));

	volume_copy_on(o, from, 1)->left_at -= NS_PER_S;
	ct_put(&s.c, o, TX_ANY);
	EQ(shop_ask(&s, line, NULL), 409);
	HAS(s.answer, "has no copy of volume files from the same point");
	shop_do(&s, arena_printf(&s.arena, "%s&accept=data", line), NULL);
	EQ_STR(home(&s, "rows"), from);
	EQ_STR(home(&s, "files"), to);
}

T(a_group_with_a_deleted_copy_is_only_separated_on_request)
{
	owned(shop_close) struct shop s;
	const char *from = fail_over(&s), *to = home(&s, "files");
	const char *line = promotion(&s, "rows", from, 1);
	struct volume_object *o = object_clone(shop_volume(&s, "files"));

	volume_copy_on(o, from, 1)->expired = true;
	ct_put(&s.c, o, TX_ANY);
	EQ(shop_ask(&s, line, NULL), 409);
	HAS(s.answer, "--accept data:site_web");
	EQ_STR(home(&s, "rows"), to);
	shop_do(&s, arena_printf(&s.arena, "%s&accept=data:site_web", line),
		NULL);
	EQ_STR(home(&s, "rows"), from);
	EQ_STR(home(&s, "files"), to);
}

T(the_volumes_of_one_task_switch_back_together_without_standbys)
{
	owned(shop_close) struct shop s;
	const char *from;

	shop_open(&s);
	shop_do(&s, "POST /stacks/site/deploy", STACK("site", APP));
	from = home(&s, "rows");
	shop_do(&s,
		arena_printf(&s.arena,
			     "POST /swarm/volumes/move?name=rows&to=%s",
			     str_eq(from, "node1") ? "node2" : "node1"),
		NULL);
	OK(!str_eq(home(&s, "files"), from));
	shop_do(&s, promotion(&s, "rows", from, 1), NULL);
	EQ_STR(home(&s, "files"), from);
}

/* Loses the primary node after the commit of a rollback, before the restored
 * copy is live. Returns the node of the standby. */
static const char *
interrupt_rollback(struct shop *s)
{
	const char *from, *standby;
	uint64_t epoch;

	shop_open(s);
	shop_do(s, "POST /stacks/site/deploy", STACK("site", DB(PROTECTED)));
	shop_do(s, "POST /stacks/site/points", NULL);
	from = home(s, "rows");
	epoch = shop_volume(s, "rows")->epoch;
	standby =
		shop_host(s, shop_volume(s, "rows")->standbys.v[0].node_id)->id;
	OK(shop_ask(s, "POST /stacks/site/restore?to=1.1", NULL) < 400);
	for (int i = 0; i < ROUNDS && shop_volume(s, "rows")->epoch == epoch;
	     i++)
		shop_round(s);
	EQ(shop_volume(s, "rows")->state, VOLUME_ARRIVING);
	shop_lose(s, from);
	shop_run(s);
	return standby;
}

T(a_surviving_copy_is_offered_before_empty_volumes)
{
	owned(shop_close) struct shop s;
	const char *standby = interrupt_rollback(&s);
	const char *remedy = shop_problem(&s, "host-down")->remedy;

	HAS(remedy, arena_printf(&s.arena,
				 "swarm volume promote rows --on %s --epoch 1",
				 standby));
	OK(shop_problem(&s, "host-down")->promotable == NULL);
	OK(strstr(remedy, "volume promote") < strstr(remedy, "volume abandon"));
	shop_lose(&s, standby);
	shop_run(&s);
	OK(strstr(shop_problem(&s, "host-down")->remedy, "--epoch") == NULL);
}

T(a_rollback_whose_data_was_lost_is_recorded_as_failed)
{
	owned(shop_close) struct shop s;
	const char *standby = interrupt_rollback(&s);
	struct entries all;

	shop_do(&s, promotion(&s, "rows", standby, 1), NULL);
	all = history_entries(s.c.state, "site", &s.arena);
	EQ(all.v[all.count - 1]->result, ENTRY_FAILED);
	HAS(all.v[all.count - 1]->why, "the new copy of volume rows was lost");
}

/* The nodes have deleted the volume, except for its former copies. */
static void
remove_shop_data(struct shop *s)
{
	struct volume_object *o;

	shop_do(s, "DELETE /stacks/shop", NULL);
	o = object_clone(shop_volume(s, "shop_data"));
	volume_forget_home(o);
	o->claims.count = o->standbys.count = 0;
	for (struct shop_host *h = s->hosts; h < s->hosts + HOSTS; h++)
		for (uint32_t i = h->facts.count; i > 0; i--)
			if (h->facts.v[i - 1].role != COPY_FORMER)
				h->facts.v[i - 1] =
					h->facts.v[--h->facts.count];
	ct_put(&s->c, o, TX_ANY);
	shop_round(s);
}

T(a_restore_outlasts_the_last_copy_of_a_removed_volume)
{
	owned(shop_close) struct shop s;

	shop_open(&s);
	remove_shop_data(&s);
	OK(shop_ask(&s, "POST /backups/jobs",
		    "{\"Verb\":\"restore\",\"Volume\":\"shop_data\","
		    "\"To\":\"node1\"}") < 400);
	OK(str_empty(home(&s, "shop_data")));
	for (int i = 0; i < HOSTS; i++)
		s.hosts[i].facts.count = 0;
	shop_run(&s);
	state_each (struct backup_job, j, s.c.state, OBJECT_BACKUP_JOB)
		EQ_STR(str_or(j->err, ""), "");
	EQ_STR(home(&s, "shop_data"), "node1");
}
