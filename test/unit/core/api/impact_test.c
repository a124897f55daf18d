/*
 * impact_test.c - each finder of core/api/impact, with a change that it must
 * report and a similar one that it must not.
 */
#include "core/api/impact/impact.h"

#include "core/codec/strings.h"
#include "core/manager/update/startup.h"
#include "core/model/compose_names.h"
#include "core/model/disk_space.h"
#include "core/model/stack/protect.h"
#include "core/protocol/volume/unnamed.h"
#include "test/unit/core/point/shop.h"

#define DEPLOY "POST /stacks/shop/deploy?strict=true"
#define ROLLBACK "POST /stacks/shop/rollback?strict=true"
#define UPDATE_NODE "POST /nodes/x/update?careful=true"

/* A service of a stack, with more labels, container keys and task keys. */
#define SPEC(stack, name, labels, container, task)                             \
	"{\"Name\":\"" stack "_" name "\",\"Labels\":{\"" STACK_LABEL          \
	"\":\"" stack "\"" labels "},\"TaskTemplate\":{\"ContainerSpec\":{"    \
	"\"Image\":\"x\"" container "}" task "}}"
#define SAFE ",\"" LABEL_PROTECT "\":\"true\""
#define V(value) ",\"Env\":[\"V=" value "\"]"
#define MOUNT(type, source, more)                                              \
	",\"Mounts\":[{\"Type\":\"" type "\",\"Source\":\"" source             \
	"\",\"Target\":\"/data\"" more "}]"
#define VOLUME(source) MOUNT("volume", source, "")
#define OWN(stack, source)                                                     \
	MOUNT("volume", source,                                                \
	      ",\"VolumeOptions\":{\"Labels\":{\"" STACK_LABEL "\":\"" stack   \
	      "\"}}")
#define NEVER ",\"RestartPolicy\":{\"Condition\":\"none\"}"
#define SHOP_DB_SPEC SPEC("shop", "db", "", VOLUME("shop_data") V("2"), "")

static struct service_spec
spec_of(const char *json, struct arena *a)
{
	struct service_spec spec;
	struct err e;

	if (model_json_read(&service_spec_type, json, strlen(json), a, &spec,
			    &e) < 0)
		EQ_STR(e.msg, "");
	return spec;
}

static const struct service *
named(struct shop *s, const char *name)
{
	return state_named(s->c.state, OBJECT_SERVICE, name);
}

/* Returns the service with this spec: a new one, or its next version. */
static struct service *
with(struct shop *s, const char *json)
{
	const struct service_spec spec = spec_of(json, &s->arena);
	const struct service *old = named(s, spec.name);
	struct service *to =
		old != NULL ? object_clone(old) : object_new(OBJECT_SERVICE);
	struct arena *a = object_arena(to);

	if (old == NULL)
		to->head.id = arena_strdup(a, spec.name);
	to->spec_version = s->c.index + 1;
	model_copy(&service_spec_type, &spec, a, &to->spec);
	to->spec.mode.replicated =
		arena_alloc(a, sizeof(*to->spec.mode.replicated));
	to->spec.mode.replicated->replicas = (struct opt_u64){ true, 1 };
	return to;
}

static struct service *
scaled(struct service *to, uint64_t replicas)
{
	to->spec.mode.replicated->replicas.v = replicas;
	return to;
}

static void
put(struct shop *s, void *object)
{
	ct_put(&s->c, object, TX_ANY);
	shop_run(s);
}

static const struct task *
task_of(struct shop *s, const char *name)
{
	return ct_task(&s->c, named(s, name)->head.id, 1);
}

static const char *
appraise(struct shop *s, const char *line, struct control_reply *reply)
{
	const struct control_env env = shop_env((struct node *)s);
	const char *path = strchr(line, ' ') + 1, *text = "";
	struct impacts all = { 0 };
	struct request r = { 0 };
	struct err e;

	EQ(request_route(
		   arena_strndup(&s->arena, line, (size_t)(path - line - 1)),
		   path, &s->arena, &r, &e),
	   0);
	impact_of(&(struct control){ &env, &r, reply, &s->arena }, &all);
	for (uint32_t i = 0; i < all.count; i++)
		text = arena_printf(
			&s->arena, "%s%s %s: %s\n", text,
			enum_name(&impact_verdict_names, all.v[i].verdict),
			all.v[i].name, all.v[i].text);
	control_reply_fini(reply);
	return text;
}

/* Returns the impacts of a request that puts the object, as lines of "VERDICT
 * KIND:OBJECT: TEXT". Takes the object. */
static const char *
of_put(struct shop *s, const char *line, void *object)
{
	struct control_reply reply = { 0 };

	tx_put(&reply.tx, object, TX_ANY);
	return appraise(s, line, &reply);
}

static const char *
of_delete(struct shop *s, const char *line, const void *object)
{
	const struct object *o = object;
	struct control_reply reply = { 0 };

	tx_delete(&reply.tx, o->type, o->id, TX_ANY);
	return appraise(s, line, &reply);
}

static const char *
of_spec(struct shop *s, const char *json)
{
	return of_put(s, DEPLOY, with(s, json));
}

static const char *
of_drain(struct shop *s, const char *node_id, int availability)
{
	struct node_object *n = ct_node(&s->c, node_id);

	n->spec.availability = availability;
	return of_put(s, UPDATE_NODE, n);
}

static const char *
other_node(const char *id)
{
	return str_eq(id, "node1") ? "node2" : "node1";
}

#define HAS(text, part)                                                        \
	do {                                                                   \
		const char *text_ = text;                                      \
		EQ_STR(strstr(text_, part) != NULL ? (part) : text_, part);    \
	} while (0)
#define MISSING(text, part)                                                    \
	do {                                                                   \
		const char *text_ = text;                                      \
		EQ_STR(strstr(text_, part) != NULL ? text_ : "", "");          \
	} while (0)
#define OPEN(s)                                                                \
	owned(shop_close) struct shop s;                                       \
	shop_open(&s)

/* ---- data ---------------------------------------------------------------- */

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

/* Sets shop_data back, from a snapshot on another node. */
static const char *
of_fill(struct shop *s)
{
	const struct volume_object *o = shop_volume(s, "shop_data");
	struct fill *f = object_new(OBJECT_FILL);

	f->head.id = "fill";
	f->purpose = FILL_RETURN;
	f->stack = "shop";
	*array_push(&f->items, object_arena(f)) =
		(struct fill_item){ .from.node_id = other_node(o->node_id),
				    .name = o->name,
				    .volume_id = o->head.id };
	return of_put(s, "POST /stacks/shop/restore?strict=true", f);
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

/* ---- other stacks -------------------------------------------------------- */

static void
share_data(struct shop *s)
{
	put(s, with(s, SPEC("blog", "web", "", VOLUME("shop_data"), "")));
}

T(a_rollback_reverts_a_shared_volume)
{
	OPEN(s);
	MISSING(of_fill(&s), "others:");
	share_data(&s);
	HAS(of_fill(&s), "refused others:blog_web");
}

static const char *
of_restore(struct shop *s)
{
	struct backup_job *j = object_new(OBJECT_BACKUP_JOB);

	j->head.id = "job";
	j->verb = BACKUP_RESTORE;
	j->of.volume_id = shop_volume(s, "shop_data")->head.id;
	return of_put(s, "POST /backups/jobs", j);
}

T(a_restore_reverts_a_shared_volume)
{
	OPEN(s);
	MISSING(of_restore(&s), "others:");
	share_data(&s);
	HAS(of_restore(&s),
	    "refused others:shop_data: volume shop_data is shared");
}

static const char *
of_abandoning(struct shop *s)
{
	struct volume_object *o = object_clone(shop_volume(s, "shop_data"));

	o->node_id = NULL;
	o->news.turn = VOLUME_ABANDONED;
	return of_put(s, "POST /swarm/volumes/abandon", o);
}

T(a_shared_volume_is_abandoned_for_all)
{
	OPEN(s);
	MISSING(of_abandoning(&s), "others:");
	share_data(&s);
	HAS(of_abandoning(&s), "refused others:shop_data");
}

T(two_stacks_do_not_both_own_a_volume)
{
	OPEN(s);
	put(&s, with(&s, SPEC("shop_test", "db", "",
			      OWN("shop_test", "shop_test_db"), "")));
	HAS(of_spec(&s,
		    SPEC("shop", "web", "", OWN("shop", "shop_test_db"), "")),
	    "refused others:shop_test_db");
	MISSING(of_spec(&s,
			SPEC("shop", "web", "", VOLUME("shop_test_db"), "")),
		"others:");
}

static struct service *
attached(struct shop *s, const char *json, const char *alias)
{
	struct service *to = with(s, json);
	struct arena *a = object_arena(to);
	struct network_attachment_config *n =
		array_push(&to->spec.task.networks, a);
	const struct network *shared =
		state_named(s->c.state, OBJECT_NETWORK, "shared");

	n->target = arena_strdup(a, shared->head.id);
	strings_add(&n->aliases, a, alias);
	return to;
}

static void
share_network(struct shop *s)
{
	shop_do(s, "POST /networks/create",
		"{\"Name\":\"shared\",\"Driver\":\"overlay\",\"IPAM\":{"
		"\"Config\":[{\"Subnet\":\"10.44.0.0/27\"}]}}");
	put(s,
	    attached(s,
		     SPEC("blog", "web", "", ",\"Env\":[\"DB_HOST=pg\"]", ""),
		     "web"));
	put(s, attached(s, SPEC("wiki", "pg", "", "", ""), "pg"));
}

T(a_name_that_looks_called_is_only_a_hint)
{
	OPEN(s);
	share_network(&s);
	HAS(of_put(&s, DEPLOY,
		   attached(&s, SPEC("shop", "pg", SAFE, "", ""), "pg")),
	    "told others:blog_web: for blog_web, the name \"pg\"");
	MISSING(of_put(&s, DEPLOY,
		       attached(&s, SPEC("shop", "api", SAFE, "", ""), "api")),
		"others:");
}

T(a_stack_leaves_addresses_for_others)
{
	const char *api = SPEC("shop", "api", "", "", "");

	OPEN(s);
	share_network(&s);
	HAS(of_put(&s, DEPLOY, scaled(attached(&s, api, "api"), 40)),
	    "refused others:shared");
	MISSING(of_put(&s, DEPLOY, scaled(attached(&s, api, "api"), 4)),
		"others:");
}

T(a_deployment_may_update_a_service_of_another_stack)
{
	OPEN(s);
	put(&s, with(&s, SPEC("blog", "web", "", "", "")));
	HAS(of_spec(&s, SPEC("blog", "web", "", V("2"), "")),
	    "told others:blog_web: blog_web is not part of this stack");
	MISSING(of_spec(&s, SHOP_DB_SPEC), "others:");
}

/* ---- work ---------------------------------------------------------------- */

static void
put_step(struct shop *s, const char *json)
{
	struct service *to = with(s, json);

	to->is_step = true;
	put(s, to);
}

#define NEEDS(name, condition)                                                 \
	",\"" STACK_DEPENDS_LABEL "\":\"" name ":service_" condition "\""

T(only_a_declared_job_is_awaited_whatever_its_name)
{
	OPEN(s);
	put(&s, with(&s, SPEC("shop", "migrate", SAFE, "", NEVER)));
	put(&s, with(&s, SPEC("shop", "prisma", SAFE, "", NEVER)));
	put(&s, with(&s, SPEC("shop", "web",
			      SAFE NEEDS("prisma", "completed_successfully"),
			      "", "")));
	HAS(of_spec(&s, SPEC("shop", "prisma", SAFE, V("2"), NEVER)),
	    "waits work:shop_prisma");
	MISSING(of_spec(&s, SPEC("shop", "migrate", SAFE, V("2"), NEVER)),
		"waits");
	HAS(of_spec(&s, SHOP_DB_SPEC), "waits work:shop_prisma");
	MISSING(of_spec(&s, SHOP_DB_SPEC), "work:shop_migrate");
}

T(a_job_needs_its_dependencies_and_theirs)
{
	OPEN(s);
	put(&s, with(&s, SPEC("shop", "far", "", "", "")));
	put(&s, with(&s, SPEC("shop", "other", "", "", "")));
	put(&s,
	    with(&s, SPEC("shop", "near", NEEDS("far", "started"), "", "")));
	put_step(&s, SPEC("shop", "step", NEEDS("near", "started"),
			  ",\"Env\":[\"A=http://shop_other/\"]", NEVER));
	HAS(of_spec(&s, SPEC("shop", "far", "", V("2"), "")),
	    "waits work:shop_step");
	MISSING(of_spec(&s, SPEC("shop", "other", "", V("2"), "")), "work:");
}

T(a_service_that_may_be_a_job_is_only_a_hint)
{
	OPEN(s);
	put(&s, with(&s, SPEC("shop", "once", SAFE, "", NEVER)));
	put(&s, with(&s, SPEC("shop", "worker", SAFE, "", "")));
	HAS(of_spec(&s, SPEC("shop", "once", SAFE, V("2"), NEVER)),
	    "told work:shop_once");
	MISSING(of_spec(&s, SPEC("shop", "worker", SAFE, V("2"), "")), "work:");
}

T(a_drain_waits_for_a_job)
{
	const char *node;

	OPEN(s);
	put_step(&s, SPEC("blog", "step", "", "", NEVER));
	node = task_of(&s, "blog_step")->node_id;
	HAS(of_drain(&s, node, NODE_DRAIN), "waits work:blog_step");
	MISSING(of_drain(&s, other_node(node), NODE_DRAIN), "work:");
}

static const char *
of_one_off(struct shop *s, const char *name)
{
	struct task *t = object_new(OBJECT_TASK);

	t->head.id = "one-off";
	t->service_name = name;
	t->service_labels = named(s, name)->spec.labels;
	t->standalone = arena_alloc(object_arena(t), sizeof(*t->standalone));
	return of_put(s, "POST /stacks/shop/run?careful=true", t);
}

T(a_one_off_task_waits_for_its_dependencies)
{
	OPEN(s);
	s.holds_starts = true;
	put(&s, with(&s, SPEC("shop", "pg", SAFE, "", "")));
	put(&s,
	    with(&s, SPEC("shop", "web", SAFE NEEDS("pg", "started"), "", "")));
	HAS(of_one_off(&s, "shop_web"),
	    "waits work:shop_web: this task is waiting for service shop_pg");
	s.holds_starts = false;
	shop_run(&s);
	MISSING(of_one_off(&s, "shop_web"), "work:");
}

T(nothing_is_deployed_or_run_during_a_rollback_with_data)
{
	OPEN(s);
	MISSING(of_spec(&s, SHOP_DB_SPEC), "work:");
	MISSING(of_one_off(&s, "shop_db"), "work:");
	EQ(shop_ask(&s, "POST /stacks/shop/restore?to=1.1", NULL) < 400, true);
	HAS(of_spec(&s, SHOP_DB_SPEC), "forbidden work:shop");
	HAS(of_one_off(&s, "shop_db"), "forbidden work:shop");
}

/* ---- values -------------------------------------------------------------- */

T(a_variable_becomes_empty)
{
	OPEN(s);
	put(&s, with(&s, SPEC("shop", "web", "", V("16"), "")));
	HAS(of_spec(&s, SPEC("shop", "web", "", V(""), "")),
	    "value:shop_web: shop_web would lose the value of V");
	MISSING(of_spec(&s, SPEC("shop", "web", "", V("6"), "")), "value:");
}

static struct service *
with_unnamed(struct service *to, const char *path)
{
	struct arena *a = object_arena(to);

	*array_add(&to->spec.task.container->mounts, a) =
		(struct mount){ MOUNT_VOLUME, .target = path };
	strings_add(&to->unnamed, a, path);
	return to;
}

T(a_nested_anonymous_volume_is_only_a_hint)
{
	const char *web = SPEC("shop", "web", SAFE, VOLUME("shop_app"), "");

	OPEN(s);
	HAS(of_put(&s, DEPLOY, with_unnamed(with(&s, web), "/data/modules")),
	    "told value:shop_web: shop_web keeps its existing files");
	MISSING(of_put(&s, DEPLOY, with_unnamed(with(&s, web), "/modules")),
		"value:");
}

static const char *
of_secret(struct shop *s, const char *data)
{
	const struct object *owner =
		state_named(s->c.state, OBJECT_SECRET, "key");
	struct content *c = object_new(OBJECT_CONTENT);

	c->head.id = "content";
	c->owner = owner->id;
	c->data = (struct bytes){ (const uint8_t *)data, strlen(data) };
	return of_put(s, DEPLOY, c);
}

T(a_secret_becomes_blank)
{
	OPEN(s);
	shop_do(&s, "POST /secrets/create",
		"{\"Name\":\"key\",\"Data\":\"YQ==\"}");
	HAS(of_secret(&s, "\n"), "refused value:key");
	MISSING(of_secret(&s, "b\n"), "value:");
}

T(a_deployment_undoes_scaling_by_hand)
{
	const char *web = SPEC("shop", "web", "", "", "");
	struct stack_entry *e = object_new(OBJECT_ENTRY);
	struct stack_change *c = array_push(&e->changes, object_arena(e));

	OPEN(s);
	put(&s, scaled(with(&s, web), 3));
	MISSING(of_spec(&s, web), "value:");
	e->head.id = "entry";
	e->stack = "shop";
	e->number = 9;
	e->kind = ENTRY_SCALE;
	e->author = "ann";
	e->result = ENTRY_SUCCEEDED;
	c->id = "shop_web";
	array_push(&c->fields, object_arena(e))->path =
		"Mode.Replicated.Replicas";
	ct_put(&s.c, e, TX_ANY);
	HAS(of_spec(&s, web),
	    "told value:shop_web: shop_web was scaled to 3 replicas by ann");
}

/* ---- downtime ------------------------------------------------------------ */

static struct service *
starting_first(struct service *to)
{
	to->spec.update =
		arena_alloc(object_arena(to), sizeof(*to->spec.update));
	to->spec.update->order = ORDER_START_FIRST;
	return to;
}

T(the_only_replica_stops_first)
{
	const char *next = SPEC("shop", "web", "", V("2"), "");

	OPEN(s);
	put(&s, with(&s, SPEC("shop", "web", "", "", "")));
	HAS(of_spec(&s, next), "told downtime:shop_web");
	MISSING(of_put(&s, DEPLOY, starting_first(with(&s, next))),
		"downtime:");
}

T(start_first_needs_room_for_one_more_task)
{
	const char *next = SPEC("shop", "web", "", V("2"),
				",\"Placement\":{\"MaxReplicas\":1}");

	OPEN(s);
	put(&s, with(&s, SPEC("shop", "web", "", "", "")));
	HAS(of_put(&s, DEPLOY, starting_first(scaled(with(&s, next), HOSTS))),
	    "told downtime:shop_web: the update of shop_web will be blocked");
	MISSING(of_put(&s, DEPLOY,
		       starting_first(scaled(with(&s, next), HOSTS - 1))),
		"downtime:");
}

#define CHECKED(url)                                                           \
	SPEC("shop", "api", "",                                                \
	     ",\"Healthcheck\":{\"Test\":[\"CMD\",\"curl\",\"" url "\"]}", "")

T(a_health_check_that_calls_its_own_name_is_only_a_hint)
{
	OPEN(s);
	share_network(&s);
	HAS(of_put(&s, DEPLOY, attached(&s, CHECKED("http://api/"), "api")),
	    "told downtime:shop_api: shop_api may never become healthy");
	MISSING(of_put(&s, DEPLOY,
		       attached(&s, CHECKED("http://localhost/"), "api")),
		"downtime:");
}

#define WITH_SECRET(uid)                                                       \
	SPEC("shop", "web", "",                                                \
	     ",\"User\":\"7:7\",\"Secrets\":[{\"SecretName\":\"key\","         \
	     "\"File\":{\"Name\":\"key\",\"UID\":\"" uid                       \
	     "\",\"GID\":\"0\",\"Mode\":256}}]",                               \
	     "")

T(a_user_cannot_read_a_secret_of_root)
{
	OPEN(s);
	HAS(of_spec(&s, WITH_SECRET("0")),
	    "told downtime:shop_web: shop_web cannot read its secret");
	MISSING(of_spec(&s, WITH_SECRET("7")), "downtime:");
}
