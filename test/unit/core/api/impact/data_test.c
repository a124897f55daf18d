/* data_test.c - the changes that lose data or leave it behind. */
#include "test/unit/core/api/impact/fixture.h"

T(a_client_that_does_not_know_protection_moves_no_folder)
{
	const char *web = SPEC("shop", "web", SAFE,
			       MOUNT("volume", "shop_up.dir",
				     ",\"VolumeOptions\":{\"NoCopy\":true}"),
			       "");

	OPEN(s);
	put(&s, with(&s, web));
	HAS(of_spec(&s, SPEC("shop", "web", SAFE,
			     MOUNT("bind", "/srv/shop/up", ""), "")),
	    "forbidden data:shop: stack shop is protected");
	MISSING(of_spec(&s, web), "data:");
}

T(mounts_keep_their_data)
{
	OPEN(s);
	HAS(of_spec(&s, SPEC("shop", "db", "", VOLUME("shop_new"), "")),
	    "refused data:shop_db: shop_db would start without its data");
	MISSING(of_spec(&s,
			SPEC("shop", "db", "", VOLUME("shop_data") V("2"), "")),
		"data:");
}

T(only_dockers_client_starts_a_service_without_its_data)
{
	const char *moved = SPEC("shop", "db", "", VOLUME("shop_new"), "");

	OPEN(s);
	HAS(of_put(&s, "POST /stacks/shop/deploy", with(&s, moved)),
	    "refused data:shop_db");
	HAS(of_put(&s, "POST /services/x/update?complete=true",
		   with(&s, moved)),
	    "refused data:shop_db");
	HAS(of_put(&s, "POST /services/x/update", with(&s, moved)),
	    "told data:shop_db");
}

T(a_second_replica_on_a_volume_is_announced)
{
	const char *shared =
		SPEC("shop", "db", ",\"" LABEL_SHARED_WRITES "\":\"true\"",
		     VOLUME("shop_data"), "");
	const char *reader =
		SPEC("shop", "db", "",
		     MOUNT("volume", "shop_data", ",\"ReadOnly\":true"), "");

	OPEN(s);
	HAS(of_put(&s, DEPLOY, scaled(with(&s, SHOP_DB_SPEC), 2)),
	    "told data:shop_db: replicas of shop_db that run on one host write "
	    "to the same volume shop_data");
	MISSING(of_put(&s, DEPLOY, scaled(with(&s, shared), 2)), "the same");
	MISSING(of_put(&s, DEPLOY, scaled(with(&s, reader), 2)), "the same");
	put(&s, scaled(with(&s, SHOP_DB_SPEC), 2));
	MISSING(of_put(&s, DEPLOY, scaled(with(&s, SHOP_DB_SPEC), 3)),
		"the same");
}

static void
measure(struct shop *s, const char *volume, uint64_t bytes)
{
	const struct volume_object *o = shop_volume(s, volume);

	shop_copy(shop_host(s, o->node_id), COPY_LIVE, o->head.id, 0)
		->size_bytes = (struct opt_u64){ true, bytes };
	shop_disks(s);
}

T(a_service_that_never_ran_may_leave_a_volume_without_files)
{
	const char *moved = SPEC("shop", "pg", "", VOLUME("shop_b"), "");

	OPEN(s);
	s.holds_starts = true;
	put(&s, with(&s, SPEC("shop", "pg", "", VOLUME("shop_a"), "")));
	ct_report(&s.c, task_of(&s, "shop_pg"), TASK_STARTING);
	shop_run(&s);
	HAS(of_spec(&s, moved), "refused data:shop_pg");
	measure(&s, "shop_a", 1);
	HAS(of_spec(&s, moved), "refused data:shop_pg");
	measure(&s, "shop_a", 0);
	MISSING(of_spec(&s, moved), "data:");
	s.holds_starts = false;
	shop_run(&s);
	HAS(of_spec(&s, moved), "refused data:shop_pg");
}

T(a_removed_service_returns_with_its_data)
{
	OPEN(s);
	shop_do(&s, "DELETE /stacks/shop", NULL);
	HAS(of_spec(&s, SPEC("shop", "db", "", VOLUME("shop_new"), "")),
	    "refused data:shop_db: shop_db would start without the data of an "
	    "earlier");
	MISSING(of_spec(&s, SPEC("shop", "db", "", VOLUME("shop_data"), "")),
		"data:");
}

static struct service *
with_seed(struct shop *s, const char *content)
{
	struct service *to = with(s, SPEC("shop", "web", SAFE,
					  ",\"Secrets\":[{\"SecretName\":\"p\","
					  "\"File\":{\"Name\":\"/app\"}}]",
					  ""));

	to->spec.task.container->secrets.v[0].is_seed = true;
	to->spec.task.container->secrets.v[0].content = content;
	return to;
}

T(a_rollback_may_not_restore_project_files)
{
	OPEN(s);
	put(&s, with_seed(&s, "new"));
	HAS(of_put(&s, ROLLBACK, with_seed(&s, "old")),
	    "told data:shop_web: the project files at /app");
	MISSING(of_put(&s, ROLLBACK, with_seed(&s, "new")), "data:");
}

T(a_path_that_looks_like_another_projects_is_only_a_hint)
{
	OPEN(s);
	put(&s, with(&s, SPEC("shop", "web", SAFE, VOLUME("shop_up.dir"), "")));
	HAS(of_spec(&s, SPEC("blog", "web", SAFE,
			     MOUNT("bind", "/srv/shop/up", ""), "")),
	    "told data:blog_web: blog_web will not find the data of stack "
	    "shop");
	MISSING(of_spec(&s, SPEC("blog", "web", SAFE,
				 MOUNT("bind", "/srv/blog/up", ""), "")),
		"data:");
}

T(a_stack_that_looks_renamed_is_only_a_hint)
{
	struct volume_object *o;

	OPEN(s);
	put(&s, with(&s, SPEC("old", "web", SAFE, VOLUME("old_up.dir"), "")));
	o = object_clone(shop_volume(&s, "old_up.dir"));
	o->labels = kvs_with(&o->labels, object_arena(o), LABEL_PROTECT_STACK,
			     "old");
	ct_put(&s.c, o, TX_ANY);
	HAS(of_spec(&s, SPEC("new", "web", SAFE, VOLUME("new_up.dir"), "")),
	    "told data:new: new is a new stack, and does not have the data of "
	    "old");
	MISSING(of_spec(&s, SPEC("new", "api", SAFE, VOLUME("new_up.dir"), "")),
		"data:");
}

static void
write_layer(struct shop *s, const char *name, uint64_t bytes)
{
	struct task *t = object_clone(task_of(s, name));

	t->status.layer = (struct layer_dirs){ 0 };
	*array_push(&t->status.layer, object_arena(t)) =
		(struct layer_dir){ "/app/uploads", bytes, 3 };
	ct_put(&s->c, t, TX_ANY);
}

T(files_outside_of_volumes_stop_nothing_and_can_be_recovered)
{
	const char *next = SPEC("shop", "web", SAFE, V("2"), "");

	OPEN(s);
	put(&s, with(&s, SPEC("shop", "web", SAFE, V("1"), "")));
	write_layer(&s, "shop_web", 100);
	MISSING(of_spec(&s, next), "data:");
	write_layer(&s, "shop_web", 20000000);
	HAS(of_spec(&s, next), "told data:shop_web: shop_web has 20MB in 3 "
			       "files (/app/uploads) outside of volumes");
	HAS(of_delete(&s, "DELETE /stacks/shop?strict=true",
		      named(&s, "shop_web")),
	    "swarm service recover --task ");
	HAS(of_put(&s, DEPLOY,
		   scaled(with(&s, SPEC("shop", "web", SAFE, V("1"), "")), 0)),
	    "told data:shop_web");
	MISSING(of_spec(&s,
			SPEC("shop", "web", SAFE ",\"a\":\"b\"", V("1"), "")),
		"data:");
	MISSING(of_spec(&s, SPEC("shop", "web",
				 SAFE ",\"" LABEL_EPHEMERAL "\":\"/app\"",
				 V("2"), "")),
		"data:");
	EQ(shop_ask(&s, "GET /stacks/shop/risks", NULL), 200);
	HAS(s.answer, "shop_web would lose 20MB in 3 files (/app/uploads)");
}

T(data_in_an_anonymous_volume_stops_only_our_own_client)
{
	const char *next = SPEC("shop", "web", "", V("2"), "");
	const char *deploy = "POST /stacks/shop/deploy";
	struct node_object *n;
	struct task *t;

	OPEN(s);
	put(&s, with(&s, SPEC("shop", "web", "", V("1"), "")));
	t = object_clone(task_of(&s, "shop_web"));
	strings_add(&t->status.unnamed, object_arena(t), "/data");
	ct_put(&s.c, object_clone(t), TX_ANY);
	MISSING(of_put(&s, deploy, with(&s, next)), "data:");
	t->status.unnamed_with_data = t->status.unnamed;
	ct_put(&s.c, t, TX_ANY);
	HAS(of_put(&s, deploy, with(&s, next)), "refused data:shop_web");
	HAS(of_put(&s, "POST /services/x/update?complete=true", with(&s, next)),
	    "refused data:shop_web");
	HAS(of_put(&s, "POST /services/x/update", with(&s, next)),
	    "told data:shop_web");
	HAS(of_put(&s, "POST /stacks/shop/deploy?accept=data:shop_web",
		   with(&s, next)),
	    "accepted data:shop_web");
	HAS(of_put(&s, deploy,
		   with(&s, SPEC("shop", "web", "", VOLUME("rows"), ""))),
	    "told data:shop_web: the new mount");
	HAS(of_delete(&s, "DELETE /stacks/shop", named(&s, "shop_web")),
	    "swarm service recover --task ");
	MISSING(of_put(&s, deploy,
		       with(&s,
			    SPEC("shop", "web", ",\"a\":\"b\"", V("1"), ""))),
		"data:");
	MISSING(of_put(&s, deploy,
		       with(&s, SPEC("shop", "web", SAFE, V("2"), ""))),
		"anonymous");
	MISSING(of_put(&s, deploy,
		       with(&s, SPEC("shop", "web",
				     ",\"" LABEL_EPHEMERAL "\":\"/data\"",
				     V("2"), ""))),
		"data:");
	n = object_clone(state_get(s.c.state, OBJECT_NODE,
				   task_of(&s, "shop_web")->node_id));
	n->status.disk = DISK_NEARLY_FULL;
	ct_put(&s.c, n, TX_ANY);
	HAS(of_put(&s, deploy, with(&s, next)), "the data is deleted");
}

T(a_restart_without_the_anonymous_data_is_a_problem)
{
	for (int has_data = 0; has_data < 2; has_data++) {
		struct task *t;

		OPEN(s);
		put(&s, with(&s, SPEC("shop", "web", "", V("1"), "")));
		t = object_clone(task_of(&s, "shop_web"));
		if (has_data)
			strings_add(&t->status.unnamed_with_data,
				    object_arena(t), "/data");
		t->status.state = TASK_FAILED;
		put(&s, t);
		EQ(shop_problem(&s, "data-left-behind") != NULL, has_data);
		if (!has_data)
			continue;
		HAS(shop_problem(&s, "data-left-behind")->remedy,
		    "swarm service recover --task ");
		shop_do(&s, "POST /swarm/problems/acknowledge?name=shop_web",
			NULL);
		OK(shop_problem(&s, "data-left-behind") == NULL);
	}
}

T(a_task_that_no_node_watches_is_not_silent)
{
#define IN_COMPOSE ",\"" STACK_MEANING_LABEL "\":\"compose\""
	struct task *old;

	OPEN(s);
	put(&s, with(&s, SPEC("shop", "web", IN_COMPOSE, V("1"), "")));
	old = object_clone(task_of(&s, "shop_web"));
	old->status.listened_at = s.c.now.wall_ns;
	old->status.state = old->desired_state = TASK_SHUTDOWN;
	put(&s, old);
	put(&s, with(&s, SPEC("shop", "web", IN_COMPOSE, V("2"), "")));
	OK(startup_is_silent(s.c.state, task_of(&s, "shop_web")));
	put(&s, with(&s, SPEC("shop", "web", "", V("3"), "")));
	OK(!startup_is_silent(s.c.state, task_of(&s, "shop_web")));
#undef IN_COMPOSE
}

T(a_service_with_data_stops_waiting_for_its_host_only_if_that_is_accepted)
{
#define SOON ",\"" LABEL_RESCHEDULE_AFTER "\":\"1m\""
	const char *db = SPEC("shop", "db", SOON, VOLUME("shop_data"), "");
	const char *update = "POST /services/x/update?complete=true";

	OPEN(s);
	put(&s, with(&s, SPEC("shop", "db", "", VOLUME("shop_data"), "")));
	put(&s, with(&s, SPEC("shop", "web", "", "", "")));
	HAS(of_put(&s, update, with(&s, db)), "refused data:shop_db");
	HAS(of_put(&s, "POST /services/x/update", with(&s, db)),
	    "told data:shop_db");
	MISSING(of_put(&s, update, with(&s, SPEC("shop", "web", SOON, "", ""))),
		"data:");
	put(&s, with(&s, db));
	MISSING(of_put(&s, update, with(&s, db)), "reschedule");
}

T(files_that_each_container_recreates_are_not_reported_again)
{
	const char *next = SPEC("shop", "web", SAFE, V("2"), "");
	struct task *earlier;

	OPEN(s);
	put(&s, with(&s, SPEC("shop", "web", SAFE, V("1"), "")));
	write_layer(&s, "shop_web", 20000000);
	earlier = object_clone(task_of(&s, "shop_web"));
	earlier->head.id = "earlier";
	earlier->head.created_at--;
	earlier->desired_state = earlier->status.state = TASK_SHUTDOWN;
	earlier->status.layer.v[0].bytes = 19000000;
	ct_put(&s.c, object_clone(earlier), TX_ANY);
	MISSING(of_spec(&s, next), "data:");
	earlier->status.layer.v[0].bytes = 5000000;
	ct_put(&s.c, earlier, TX_ANY);
	HAS(of_spec(&s, next), "shop_web has 20MB in 3 files");
}

T(a_drain_names_such_files_too)
{
	const char *node;

	OPEN(s);
	put(&s, with(&s, SPEC("shop", "web", SAFE, "", "")));
	write_layer(&s, "shop_web", 20000000);
	node = task_of(&s, "shop_web")->node_id;
	HAS(of_drain(&s, node, NODE_DRAIN),
	    "told data:shop_web: shop_web has 20MB");
	MISSING(of_drain(&s, node, NODE_PAUSE), "data:");
	MISSING(of_drain(&s, other_node(node), NODE_DRAIN), "data:");
}

static const char *
of_discard(struct shop *s)
{
	struct volume_object *o = object_clone(shop_volume(s, "shop_data"));

	for (uint32_t i = 0; i < o->copies.count; i++)
		o->copies.v[i].expired = true;
	return of_put(s, "POST /swarm/volumes/discard", o);
}

T(a_copy_that_is_a_restore_point_is_not_discarded)
{
	OPEN(s);
	MISSING(of_discard(&s), "data:");
	shop_do(&s, "POST /stacks/shop/restore?to=1.1", NULL);
	HAS(of_discard(&s), "forbidden data:shop_data: that copy of volume "
			    "shop_data belongs to restore point");
}

T(a_host_that_is_down_may_still_write)
{
	OPEN(s);
	MISSING(of_fill(&s), "data:");
	shop_lose(&s, shop_volume(&s, "shop_data")->node_id);
	HAS(of_fill(&s), "refused data:shop_data: ");
}

T(a_node_with_a_volume_in_use_is_not_removed)
{
	const char *home;

	OPEN(s);
	home = arena_strdup(&s.arena, shop_volume(&s, "shop_data")->node_id);
	HAS(of_delete(&s, "DELETE /nodes/x",
		      state_get(s.c.state, OBJECT_NODE, home)),
	    "forbidden data:");
	MISSING(of_delete(&s, "DELETE /nodes/x",
			  state_get(s.c.state, OBJECT_NODE, other_node(home))),
		"forbidden");
}
