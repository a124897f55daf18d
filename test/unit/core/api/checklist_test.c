/* checklist_test.c - which items of the checklist for production a cluster
 * fails to meet, while the real controllers work on the tables. */
#include "core/api/problems/checklist.h"

#include <string.h>

#include "core/backup/backups.h"
#include "core/codec/strings.h"
#include "core/drill/drills.h"
#include "core/model/compose_names.h"
#include "core/model/floating.h"
#include "core/model/proxy/public_dns.h"
#include "core/model/receiver.h"
#include "core/model/settings.h"
#include "test/unit/core/manager/networks.h"

#define DAY_NS (24 * 3600 * NS_PER_S)
#define NONE ""

static struct arena arena;

static struct unmet_items
unmet_items_of(struct cluster_test *c)
{
	const struct control_env env = { .state = c->state,
					 .controllers = c->controllers,
					 .node_id = "node1",
					 .now = c->now };

	return checklist_find(&env, problems_find(&env, &arena), &arena);
}

/* Returns "TEXT -> REMEDY", or NONE. */
static const char *
said(struct cluster_test *c, const char *item)
{
	const struct unmet_items all = unmet_items_of(c);

	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].item, item))
			return arena_printf(&arena, "%s -> %s", all.v[i].text,
					    all.v[i].remedy);
	return NONE;
}
#define SAYS(c, item, text) OK(strstr(said(c, item), text) != NULL)

static void
end(struct cluster_test *c)
{
	ct_fini(c);
	arena_fini(&arena);
	arena = (struct arena){ 0 };
}

static void
set_label(struct service *s, const char *key, const char *value)
{
	s->spec.labels = kvs_with(&s->spec.labels, object_arena(s), key, value);
}

static struct service *
web_new(const char *name, uint64_t replicas)
{
	static struct port_config port = { .target_port = 80,
					   .publish_mode = PUBLISH_HOST };
	static struct endpoint_spec endpoint = { .ports = { &port, 1 } };
	struct service *s = ct_service_new(name, replicas);

	s->spec.endpoint = &endpoint;
	return s;
}

/* One node, with the service db of the stack shop on the volume rows. The label
 * is the volume's if it may be, and else the service's. */
static void
run_shop(struct cluster_test *c, const char *key, const char *value)
{
	struct volume_fact fact = { COPY_LIVE, "rows",
				    "aaaaaaaaaaaaaaaaaaaaaaaaa", 1,
				    .kind = VOLUME_PLAIN };
	struct node_object *n = ct_node_new("node1");
	struct service *s = web_new("db", 1);
	struct mount *m =
		array_push(&s->spec.task.container->mounts, object_arena(s));

	*m = (struct mount){ MOUNT_VOLUME, "rows", .target = "/d" };
	set_label(s, STACK_LABEL, "shop");
	if (key != NULL && settings_find(OF_VOLUME, key) != NULL)
		fact.labels = kvs_with(&fact.labels, &arena, key, value);
	else if (key != NULL)
		set_label(s, key, value);
	ct_init(c, 0);
	n->description.engine.version = "0.4.0";
	ct_put(c, n, TX_ABSENT);
	controllers_volumes(c->controllers, "node1",
			    &(struct volume_report){ .facts = { &fact, 1 } });
	ct_service_put(c, s);
	ct_work(c);
	EQ(state_count(c->state, OBJECT_VOLUME), 1);
}

static void
set_target(struct cluster_test *c, struct backup_target t)
{
	struct cluster *to = object_clone(state_cluster(c->state));

	t.key = "key";
	to->backup_target = arena_dup(object_arena(to), &t, sizeof(t));
	ct_put(c, to, TX_ANY);
}

static void
turn_backups_off(struct cluster_test *c)
{
	struct cluster *to = object_clone(state_cluster(c->state));

	to->spec.labels = kvs_with(&to->spec.labels, object_arena(to),
				   LABEL_BACKUP, "off");
	ct_put(c, to, TX_ANY);
}

static void
add_public_node(struct cluster_test *c)
{
	struct node_object *n = ct_node_new("node2");

	n->status.addr = "203.0.113.2";
	ct_put(c, n, TX_ABSENT);
}

T(traffic_from_a_public_address_must_be_encrypted)
{
	struct cluster_test c;
	struct cluster *to;

	run_shop(&c, NULL, NULL);
	nt_ingress(&c);
	EQ_STR(said(&c, "encryption"), NONE);
	add_public_node(&c);
	SAYS(&c, "encryption", "swarm update --encryption auto");
	to = object_clone(state_cluster(c.state));
	to->spec.labels = kvs_with(&to->spec.labels, object_arena(to),
				   "swarm.encryption", "auto");
	ct_put(&c, to, TX_ANY);
	EQ_STR(said(&c, "encryption"), NONE);
	end(&c);
}

static void
add_record_of_host(struct cluster_test *c)
{
	struct cluster *to = object_clone(state_cluster(c->state));
	struct arena *a = object_arena(to);
	struct dns_target *t;

	to->public_dns = arena_alloc(a, sizeof(*to->public_dns));
	t = array_add(&to->public_dns->targets, a);
	t->address = "10.0.0.1";
	t->node_id = "node1";
	strings_add(&t->names, a, "shop.example.com");
	ct_put(c, to, TX_ANY);
}

T(the_guide_has_the_same_items_in_the_same_order)
{
	const struct strings names = checklist_names(&arena);
	FILE *f = fopen("man/guide/production.md", "re");
	char line[1000], name[64];
	struct cluster_test c;
	uint32_t count = 0;

	OK(f != NULL);
	while (fgets(line, sizeof(line), f) != NULL)
		if (sscanf(line, "| `%63[a-z-]` |", name) == 1) {
			OK(count < names.count);
			EQ_STR(name, names.v[count]);
			count++;
		}
	fclose(f);
	EQ(count, names.count);

	run_shop(&c, NULL, NULL);
	ct_service_put(&c, web_new("web", 1));
	ct_work(&c);
	add_public_node(&c);
	add_record_of_host(&c);
	turn_backups_off(&c);
	EQ(unmet_items_of(&c).count, names.count);
	for (uint32_t i = 0; i < names.count; i++)
		SAYS(&c, names.v[i], "swarm ");
	end(&c);
}

T(three_managers_are_enough_and_workers_are_offered)
{
	static const struct {
		int managers, workers;
		const char *says;
	} rows[] = {
		{ 1, 0, "one manager" },
		{ 1, 1, "-> swarm node add --manager" },
		{ 1, 2, "-> swarm node promote WORKER WORKER" },
		{ 2, 0, "two managers" },
		{ 2, 1, "-> swarm node promote node1" },
		{ 3, 1, NONE },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;

		T_ROW(rows[i].says);
		ct_init(&c, rows[i].managers + rows[i].workers);
		for (int k = 1; k <= rows[i].workers; k++) {
			struct node_object *n =
				ct_node(&c, arena_printf(&arena, "node%d", k));

			n->role = n->spec.role = ROLE_WORKER;
			ct_put(&c, n, TX_ANY);
		}
		SAYS(&c, "managers", rows[i].says);
		EQ(str_empty(said(&c, "managers")), str_empty(rows[i].says));
		end(&c);
	}
}

T(a_second_replica_is_only_for_servers_without_data)
{
	struct cluster_test c;
	struct service *preview = web_new("preview", 1);

	run_shop(&c, NULL, NULL);
	set_label(preview, LABEL_PREVIEW, "shop");
	ct_service_put(&c, preview);
	ct_service_put(&c, ct_service_new("worker", 1));
	ct_service_put(&c, web_new("stopped", 0));
	ct_service_put(&c, web_new("two", 2));
	EQ_STR(said(&c, "replicas"), NONE);
	ct_service_put(&c, web_new("web", 1));
	EQ_STR(said(&c, "replicas"),
	       "the service web has only one replica: requests wait or fail "
	       "while it is being replaced -> swarm service update --replicas "
	       "2 web");
	ct_service_put(&c, web_new("api", 1));
	SAYS(&c, "replicas", "the services api, web have");
	SAYS(&c, "replicas", "--replicas 2 SERVICE");
	end(&c);
}

T(a_health_check_may_be_the_images_or_be_declined)
{
	static const char *none[] = { "NONE" };
	static struct healthcheck declined = { .test = { none, 1 } };
	struct service *s = web_new("declined", 1);
	struct cluster_test c;
	struct task *t;

	ct_init(&c, 1);
	s->spec.task.container->healthcheck = &declined;
	ct_service_put(&c, s);
	ct_service_put(&c, ct_service_new("worker", 1));
	ct_service_put(&c, web_new("web", 1));
	ct_work(&c);
	SAYS(&c, "health-checks", "the service web has no health check");
	t = object_clone(ct_task(&c, "web", 1));
	t->status.health = "healthy";
	ct_put(&c, t, TX_ANY);
	EQ_STR(said(&c, "health-checks"), NONE);
	end(&c);
}

T(only_a_limit_of_memory_is_a_memory_limit)
{
	struct resource_limits limits = { .nano_cpus = 1000000000 };
	struct resource_requirements resources = { .limits = &limits };
	struct cluster_test c;
	struct service *s;

	run_shop(&c, NULL, NULL);
	s = ct_service_edit(&c, "db");
	s->spec.task.resources = &resources;
	ct_put(&c, s, TX_ANY);
	SAYS(&c, "memory-limits",
	     "--limit-memory SIZE db; to make it permanent, set this in the "
	     "compose file");
	limits.memory_bytes = 1 << 30;
	EQ_STR(said(&c, "memory-limits"), NONE);
	end(&c);
}

T(a_target_must_survive_the_cluster)
{
	static const struct {
		const char *repository, *says;
	} rows[] = {
		{ "/mnt/backups", "a directory" },
		{ "sftp:me@NODE1:/backups", "inside this cluster" },
		{ "sftp://me@10.0.0.1:22//backups", "inside this cluster" },
		{ "rest:http://[::1]:8000/", "inside this cluster" },
		{ "rest:http://127.0.0.1:8000/", "inside this cluster" },
		{ "s3:https://minio.shop.test/bucket", "inside this cluster" },
		{ "s3:files.shop.test/bucket", "inside this cluster" },
		{ "s3:https://a.apps.test:9000/bucket", "inside this cluster" },
		{ "s3:http://10.0.0.50/bucket", "inside this cluster" },
		{ "s3:https://a.b.apps.test/bucket", NONE },
		{ "s3:https://127.example.test/node1", NONE },
		{ "sftp:node1@10.0.0.11:/me@node1", NONE },
		{ "b2:node1:path", NONE },
	};
	static struct route_spec routes[] = { { "minio.shop.test", .port = 1 },
					      { "files.shop.test", .port = 1 },
					      { "*.apps.test", .port = 1 } };
	static struct endpoint_spec endpoint = { .routes = { routes, 3 } };
	struct floating *f = object_new(OBJECT_ADDRESS);
	struct service *s = ct_service_new("minio", 0);
	struct cluster_test c;

	ct_init(&c, 1);
	s->spec.endpoint = &endpoint;
	ct_put(&c, s, TX_ABSENT);
	f->head.id = f->spec.name = "web";
	strings_add(&f->spec.ips, object_arena(f), "10.0.0.50");
	ct_put(&c, f, TX_ABSENT);
	SAYS(&c, "backup-target", "no backup target");
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].repository);
		set_target(&c, (struct backup_target){
				       .repository = rows[i].repository });
		SAYS(&c, "backup-target", rows[i].says);
		EQ(str_empty(said(&c, "backup-target")),
		   str_empty(rows[i].says));
	}
	set_target(&c, (struct backup_target){ "b2:x", .read_only = true });
	SAYS(&c, "backup-target", "read-only");
	end(&c);
}

static struct backup_series *
edit_series(struct cluster_test *c)
{
	return object_clone(series_of_volume(
		c->state, state_at(c->state, OBJECT_VOLUME, 0)));
}

T(a_volume_needs_a_schedule_and_a_backup)
{
	struct backup_series *x;
	struct cluster_test c;

	run_shop(&c, NULL, NULL);
	EQ_STR(said(&c, "backups"), NONE); /* a target is all that it needs */
	turn_backups_off(&c);
	SAYS(&c, "backups", "the volume rows has no backup schedule");
	end(&c);

	run_shop(&c, LABEL_BACKUP, "@daily");
	set_target(&c, (struct backup_target){ .repository = "b2:x" });
	ct_settle(&c);
	SAYS(&c, "backups", "no backup yet -> swarm volume backup rows");
	x = edit_series(&c);
	x->good_at = c.now.wall_ns;
	ct_put(&c, x, TX_ANY);
	EQ_STR(said(&c, "backups"), NONE);

	/* The volume began empty after that backup. */
	x = edit_series(&c);
	x->began_at = x->good_at + 1;
	ct_put(&c, x, TX_ANY);
	SAYS(&c, "backups", "no backup yet");

	/* The problem backup-failed says more. */
	x = edit_series(&c);
	x->failures = 1;
	ct_put(&c, x, TX_ANY);
	EQ_STR(said(&c, "backups"), NONE);
	end(&c);
}

T(a_drill_counts_for_a_month_or_while_it_has_a_schedule)
{
	for (int is_scheduled = 0; is_scheduled < 2; is_scheduled++) {
		struct tx tx = { 0 };
		struct cluster_test c;
		struct homes_view v;

		run_shop(&c, is_scheduled ? LABEL_DRILL : NULL, "@yearly");
		SAYS(&c, "drills", "-> swarm backup drill shop");
		homes_view_init(&v, c.state, c.controllers, c.now);
		drill_edit(&v, "shop")->good_at = c.now.wall_ns;
		homes_view_end(&v, &tx);
		ct_apply(&c, &tx);
		c.now.wall_ns += 31 * DAY_NS;
		EQ_STR(said(&c, "drills"), NONE);
		c.now.wall_ns += DAY_NS;
		EQ(str_empty(said(&c, "drills")), is_scheduled);
		end(&c);
	}
}

T(a_label_decides_an_item)
{
	static const struct {
		const char *item, *key, *value;
	} rows[] = {
		{ "backups", LABEL_BACKUP, "off" },
		{ "drills", LABEL_BACKUP, "off" },
		{ "drills", LABEL_DRILL, "off" },
		{ "standbys", LABEL_STANDBY, "0" },
		{ "standbys", LABEL_STANDBY, "1" },
		{ "restore-points", LABEL_POINT, "off" },
		{ "restore-points", LABEL_POINT_ON_DEPLOY, "true" },
		{ "backups", LABEL_PREVIEW, "real" },
		{ "standbys", LABEL_PREVIEW, "real" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;

		T_ROW(rows[i].key);
		run_shop(&c, rows[i].key, rows[i].value);
		set_target(&c, (struct backup_target){ .repository = "b2:x" });
		ct_settle(&c);
		EQ_STR(said(&c, rows[i].item), NONE);
		end(&c);
	}
}

static void
add_receiver(struct cluster_test *c, const char *host, int64_t heartbeat_ns)
{
	struct receiver *r = object_new(OBJECT_RECEIVER);

	r->head.id = r->spec.name = r->host = host;
	r->spec.heartbeat_ns = heartbeat_ns;
	ct_put(c, r, TX_ABSENT);
}

T(alerts_and_the_heartbeat_each_need_a_receiver_outside)
{
	struct cluster_test c;

	ct_init(&c, 1);
	add_receiver(&c, "localhost:8080", 0);
	SAYS(&c, "alerts", "no receiver outside of this cluster");
	SAYS(&c, "heartbeat", "no receiver gets");
	add_receiver(&c, "chat.example.test", 0);
	add_receiver(&c, "node1", NS_PER_S);
	EQ_STR(said(&c, "alerts"), NONE);
	SAYS(&c, "heartbeat", "no receiver outside of this cluster");
	add_receiver(&c, "monitor.example.test:8443", NS_PER_S);
	EQ_STR(said(&c, "heartbeat"), NONE);
	end(&c);
}

T(a_backup_does_not_cover_a_volume_that_began_empty_by_a_clock_that_is_behind)
{
	struct volume_object *o;
	struct backup_series *x;
	struct cluster_test c;

	run_shop(&c, LABEL_BACKUP, "@daily");
	set_target(&c, (struct backup_target){ .repository = "b2:x" });
	ct_settle(&c);
	x = edit_series(&c);
	x->good_at = c.now.wall_ns;
	o = object_clone(state_get(c.state, OBJECT_VOLUME, x->of.volume_id));
	o->news = (struct volume_news){ VOLUME_EMPTIED,
					.at = x->began_at - NS_PER_S };
	ct_put(&c, x, TX_ANY);
	ct_settle(&c);
	EQ_STR(said(&c, "backups"), NONE);
	ct_put(&c, o, TX_ANY);
	ct_settle(&c);
	SAYS(&c, "backups", "no backup yet");
	end(&c);
}
