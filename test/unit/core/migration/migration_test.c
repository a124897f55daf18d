/* migration_test.c - each migration converts the old form, and only that. */
#include "core/migration/migration.h"

#include "core/codec/strings.h"
#include "core/history/history.h"
#include "core/model/backup_job.h"
#include "core/model/drill.h"
#include "core/model/naming.h"
#include "core/model/proxy/proxy.h"
#include "core/model/status.h"
#include "core/model/system_image.h"
#include "core/model/volumes.h"
#include "test/unit/core/api/world.h"

#define ID "aaaaaaaaaaaaaaaaaaaaaaaaa"
#define TRANSACTIONS_MAX 20
#define SERVICE(name, image)                                                   \
	"{\"Name\":\"shop_" name "\",\"Labels\":{\"" STACK_LABEL               \
	"\":\"shop\"},\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"" image \
	"\"}}}"

static void
put(struct world *w, void *object)
{
	struct tx tx = { .wall_ns = WORLD_TIME };

	tx_put(&tx, object, TX_ANY);
	world_apply(w, &tx);
	tx_fini(&tx);
}

static void *
new_object(enum object_type type)
{
	struct object *o = object_new(type);

	o->id = ID;
	return o;
}

static size_t
apply_all(struct world *w)
{
	struct tx tx = { 0 };
	size_t at = 0, count = 0;

	while (migration_next(w->state, &at, &tx) != NULL) {
		owned(buf_fini) struct buf packed = { 0 };

		tx_pack(&tx, &packed);
		OK(packed.len <= MIGRATION_BYTES_MAX);
		OK(tx.count <= MIGRATION_OPS_MAX);
		OK(++count <= TRANSACTIONS_MAX);
		world_apply(w, &tx);
		tx_fini(&tx);
		tx = (struct tx){ 0 };
	}
	return count;
}

/* Returns the number of transactions. The next leader must find no work. */
static size_t
migrate(struct world *w)
{
	const size_t count = apply_all(w);

	EQ(apply_all(w), 0);
	return count;
}

T(a_new_cluster_needs_no_migration)
{
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", SERVICE("web", "web:1")), 201);
	EQ(migrate(&w), 0);
	world_close(&w);
}

static void
put_running_tasks(struct world *w, int count, size_t message_len)
{
	char *message = arena_alloc(&w->arena, message_len + 1);
	struct tx tx = { .wall_ns = WORLD_TIME };

	memset(message, 'x', message_len);
	for (int i = 0; i < count; i++) {
		struct task *t = object_new(OBJECT_TASK);

		t->head.id = arena_printf(object_arena(t), "%025d", i);
		t->status = (struct task_status){ 100 + i, TASK_RUNNING,
						  .message = message };
		tx_put(&tx, t, TX_ABSENT);
	}
	world_apply(w, &tx);
	tx_fini(&tx);
}

T(running_tasks_get_a_start_time_in_bounded_transactions)
{
	static const struct {
		int count;
		size_t message_len, transactions;
	} rows[] = {
		{ 2 * MIGRATION_OPS_MAX + 1, 1, 3 },
		{ 7, MIGRATION_BYTES_MAX * 2 / 5, 4 },
	};
	struct world w;

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		world_init(&w);
		put_running_tasks(&w, rows[i].count, rows[i].message_len);
		EQ(migrate(&w), rows[i].transactions);
		state_each (struct task, t, w.state, OBJECT_TASK)
			EQ(t->running_at, t->status.timestamp);
		world_close(&w);
	}
}

T(the_errors_of_old_tasks_get_their_codes)
{
	static const struct {
		const char *err;
		enum reason want;
		const char *awaited, *message, *code;
	} rows[] = {
		{ NULL, .want = REASON_NONE },
		{ "task: non-zero exit (1)", .want = REASON_OTHER },
		{ "waiting for volume db to move", .want = REASON_AWAITS_DATA },
		{ "waiting for a copy of data: restore point 1.1",
		  .want = REASON_AWAITS_DATA },
		{ "waiting until volume db is compared with its latest backup",
		  .want = REASON_AWAITS_DATA },
		{ "waiting for node h1, which has volume db",
		  .want = REASON_OTHER },
		{ "waiting for service s_db to run",
		  .want = REASON_AWAITS_SERVICE, "s_db" },
		{ "waiting for service s_db, whose update has failed",
		  .want = REASON_SERVICE_FAILED, "s_db" },
		{ "waiting for service s_db, which is stopped",
		  .want = REASON_SERVICE_STOPPED, "s_db" },
		{ "waiting for service s_db, which does not exist",
		  .want = REASON_SERVICE_MISSING, "s_db" },
		{ "pulling nginx: 3 MB", .want = REASON_PULLING },
		{ "not reached yet: the proxy", .want = REASON_AWAITS_PROXY },
		{ "unreachable: the proxy", .want = REASON_UNREACHABLE },
		{ "assigned node no longer meets constraints",
		  .want = REASON_CONSTRAINTS },
		{ "it would start without its data at /d",
		  .want = REASON_MISSING_DATA },
		{ NULL, .want = REASON_RESTARTED, .message = "restarted" },
		{ "pulling nginx", .want = REASON_OTHER,
		  .code = "of-a-later-release" },
	};
	struct world w;

	world_init(&w);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct task *t = new_object(OBJECT_TASK);
		const struct task *got;

		T_ROW(rows[i].err ?: "no error");
		t->status = (struct task_status){ .message = rows[i].message,
						  .err = rows[i].err,
						  .reason = rows[i].code };
		put(&w, t);
		EQ(migrate(&w),
		   rows[i].want != REASON_NONE && rows[i].want != REASON_OTHER);
		got = state_get(w.state, OBJECT_TASK, ID);
		EQ(task_reason_code(got), rows[i].want);
		EQ_STR(task_status_why(&got->status).awaited, rows[i].awaited);
	}
	world_close(&w);
}

static const struct service *
migrated_update(struct world *w, int state, const char *message)
{
	struct service *s = object_clone(world_service(w, "shop_web"));
	const struct update_status u = { state, .message = message };

	s->update_status = arena_dup(object_arena(s), &u, sizeof(u));
	put(w, s);
	(void)migrate(w);
	return world_service(w, "shop_web");
}

T(the_message_of_an_old_update_is_split_into_its_parts)
{
	const struct service *s;
	struct update_failure f;
	struct world w;

	world_init(&w);
	EQ(ask(&w, "POST", "/services/create", SERVICE("web", "web:1")), 201);
	s = migrated_update(&w, UPDATE_UPDATING, "update in progress");
	EQ_STR(update_wait(s), NULL);
	OK(!update_failure_of(s, &f));
	s = migrated_update(&w, UPDATE_UPDATING, "no suitable node");
	EQ_STR(update_wait(s), "no suitable node");
	OK(update_is_stranded(s));
	s = migrated_update(&w, UPDATE_ROLLBACK_STARTED,
			    "manually requested rollback; the rollback waits: "
			    "waiting for service db to run");
	EQ_STR(update_why(s).awaited, "db");
	s = migrated_update(&w, UPDATE_PAUSED,
			    "update paused due to failure or early termination "
			    "of task t1: task: non-zero exit (3)");
	OK(update_failure_of(s, &f));
	EQ_STR(f.task_id, "t1");
	EQ_STR(f.text, "non-zero exit (3)");
	world_close(&w);
}

#define CODE(w, type, object_type, field)                                      \
	reason_named(                                                          \
		((const type *)state_get((w).state, object_type, ID))->field)

T(other_old_records_get_their_codes)
{
	struct node_object *n = new_object(OBJECT_NODE);
	struct volume_move *m = new_object(OBJECT_MOVE);
	struct backup_series *s = new_object(OBJECT_SERIES);
	struct backup_job *j = new_object(OBJECT_BACKUP_JOB);
	struct drill *d = new_object(OBJECT_DRILL);
	struct world w;

	world_init(&w);
	n->status.message = "the node left the cluster";
	m->why = "its host is back";
	s->err = "a user cancelled it";
	j->err = "it was moved, replaced or removed meanwhile: try again";
	d->stack = "shop";
	d->err = "the cluster was restored before it ended";
	put(&w, n);
	put(&w, m);
	put(&w, s);
	put(&w, j);
	put(&w, d);
	EQ(migrate(&w), 5);
	EQ(CODE(w, struct node_object, OBJECT_NODE, status.reason),
	   REASON_NODE_LEFT);
	EQ(CODE(w, struct volume_move, OBJECT_MOVE, reason), REASON_NODE_BACK);
	EQ(CODE(w, struct backup_series, OBJECT_SERIES, reason),
	   REASON_CANCELLED);
	EQ(CODE(w, struct backup_job, OBJECT_BACKUP_JOB, reason),
	   REASON_VOLUME_CHANGED);
	EQ(CODE(w, struct drill, OBJECT_DRILL, reason), REASON_INTERRUPTED);
	world_close(&w);
}

T(an_old_cluster_keeps_the_image_of_its_proxies)
{
	struct cluster *c;
	struct world w;

	world_init(&w);
	EQ_STR(proxy_image_of(state_cluster(w.state)), "haproxy:3.0");
	c = object_clone(state_cluster(w.state));
	c->proxy = arena_alloc(object_arena(c), sizeof(*c->proxy));
	put(&w, c);
	EQ(migrate(&w), 1);
	EQ_STR(proxy_image_of(state_cluster(w.state)), "haproxy:3.0-alpine");
	world_close(&w);
}

T(an_old_cluster_keeps_the_source_address_of_its_proxies)
{
	static const struct {
		const char *setting, *want;
	} rows[] = { { NULL, "host" },
		     { "host", "host" },
		     { "ingress", "ingress" } };
	struct world w;

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct cluster *got;
		struct cluster *c;

		world_init(&w);
		OK(proxy_uses_ingress(state_cluster(w.state)));
		c = object_clone(state_cluster(w.state));
		c->prefers_ingress = false;
		if (rows[i].setting != NULL)
			c->spec.labels =
				kvs_with(&c->spec.labels, object_arena(c),
					 LABEL_PROXY_SOURCE, rows[i].setting);
		put(&w, c);
		EQ(migrate(&w), 0);
		got = state_cluster(w.state);
		EQ(proxy_uses_ingress(got), str_eq(rows[i].want, "ingress"));
		world_close(&w);
	}
}

static void
delete_history(struct world *w)
{
	struct tx tx = { .wall_ns = WORLD_TIME };

	state_each (struct object, e, w->state, OBJECT_ENTRY)
		tx_delete(&tx, OBJECT_ENTRY, e->id, TX_PRESENT);
	world_apply(w, &tx);
	tx_fini(&tx);
}

/* The last deployment has updated shop_web from web:1, and added shop_db. */
static void
deploy_with_notes(struct world *w)
{
	struct stack_undo *u = new_object(OBJECT_STACK);
	struct arena *a = object_arena(u);

	world_init(w);
	EQ(ask(w, "POST", "/services/create", SERVICE("web", "web:1")), 201);
	u->name = "shop";
	model_copy(&service_spec_type, &world_service(w, "shop_web")->spec, a,
		   &array_add(&u->was.services, a)->spec);
	strings_add(&u->new_services, a, "shop_db");
	EQ(update(w, "shop_web", "", SERVICE("web", "web:2")), 200);
	EQ(ask(w, "POST", "/services/create", SERVICE("db", "db:1")), 201);
	put(w, u);
}

T(undo_notes_become_a_history_that_can_be_rolled_back)
{
	struct world w;

	deploy_with_notes(&w);
	delete_history(&w);
	EQ(migrate(&w), 1);
	EQ(state_count(w.state, OBJECT_STACK), 0);
	EQ(history_newest(w.state, "shop"), 1);
	EQ(ask(&w, "POST", "/stacks/shop/rollback", NULL), 200);
	EQ_STR(world_service(&w, "shop_web")->spec.task.container->image,
	       "web:1");
	OK(state_named(w.state, OBJECT_SERVICE, "shop_db") == NULL);
	EQ(ask(&w, "POST", "/stacks/shop/rollback?to=1", NULL), 200);
	EQ_STR(world_service(&w, "shop_web")->spec.task.container->image,
	       "web:2");
	OK(world_service(&w, "shop_db") != NULL);
	world_close(&w);
}

T(undo_notes_are_deleted_if_the_stack_has_a_history_or_is_gone)
{
	struct world w;

	for (int is_gone = 0; is_gone < 2; is_gone++) {
		size_t entries;

		deploy_with_notes(&w);
		if (is_gone) {
			delete_history(&w);
			EQ(ask(&w, "DELETE", "/stacks/shop", NULL), 200);
		}
		entries = state_count(w.state, OBJECT_ENTRY);
		EQ(migrate(&w), 1);
		EQ(state_count(w.state, OBJECT_STACK), 0);
		EQ(state_count(w.state, OBJECT_ENTRY), entries);
		world_close(&w);
	}
}

T(a_nodes_name_becomes_safe_to_paste)
{
	struct node_object *n = new_object(OBJECT_NODE);
	struct world w;

	world_init(&w);
	n->description.hostname = "old web;reboot";
	put(&w, n);
	EQ(migrate(&w), 1);
	EQ_STR(node_name(state_get(w.state, OBJECT_NODE, ID)),
	       "old_web_reboot");
	world_close(&w);
}
