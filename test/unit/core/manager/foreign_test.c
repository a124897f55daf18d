/* foreign_test.c - tasks wait while Docker has their data, or writes to it. */
#include <string.h>

#include "core/model/naming.h"
#include "test/unit/core/manager/cluster.h"

static const char *docker_volume = "data";

static void
report(struct cluster_test *c, const char *node, struct volume_report r)
{
	controllers_volumes(c->controllers, node, &r);
	ct_settle(c);
}

static void
begin(struct cluster_test *c)
{
	ct_init(c, 0);
	for (int i = 0; i < 2; i++) {
		struct node_object *n = ct_node_new(i == 0 ? "node1" : "node2");

		ct_put(c, n, TX_ABSENT);
		report(c, i == 0 ? "node1" : "node2",
		       (struct volume_report){ 0 });
	}
}

static void
create(struct cluster_test *c, struct mount m, struct kv label)
{
	struct service *s = ct_service_new("db", 1);
	struct arena *a = object_arena(s);

	m.target = "/d";
	*array_add(&s->spec.task.container->mounts, a) = m;
	s->spec.labels = kvs_with(&s->spec.labels, a, label.key, label.value);
	ct_service_put(c, s);
}

static bool
waits_with(struct cluster_test *c, const char *text)
{
	const struct task *t = ct_task(c, "db", 1);

	return str_empty(t->node_id) &&
	       strstr(str_or(t->status.err, ""), text) != NULL;
}

T(a_volume_does_not_begin_empty_on_any_node)
{
	static const struct {
		const char *ignored;
		bool is_imported, is_empty, waits;
	} rows[] = {
		{ "other", .waits = true },
		{ "other", true, .is_empty = true, .waits = true },
		{ "other", .is_imported = true },
		{ "other, data", .waits = false },
		{ "all", .waits = false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct volume_fact own = { COPY_LIVE, "data",
					   .kind = VOLUME_PLAIN,
					   .empty = rows[i].is_empty };
		struct cluster_test c;

		begin(&c);
		report(&c, "node1",
		       (struct volume_report){
			       .facts = { &own, rows[i].is_imported } });
		report(&c, "node2",
		       (struct volume_report){
			       .docker_volumes = { &docker_volume, 1 } });
		create(&c, (struct mount){ MOUNT_VOLUME, .source = "data" },
		       (struct kv){ LABEL_IGNORE_DOCKER, rows[i].ignored });
		EQ(waits_with(&c, "would start empty"), rows[i].waits);
		report(&c, "node2", (struct volume_report){ 0 });
		OK(!str_empty(ct_task(&c, "db", 1)->node_id));
		ct_fini(&c);
	}
}

T(a_service_does_not_begin_beside_a_foreign_writer)
{
	for (int shares = 0; shares <= 1; shares++) {
		struct path_fact has = { "/srv/d", true,
					 .writer = "container" };
		struct path_fact missing = { .path = "/srv/d" };
		struct cluster_test c;

		begin(&c);
		create(&c, (struct mount){ MOUNT_BIND, .source = "/srv/d" },
		       (struct kv){ LABEL_SHARED_WRITES,
				    shares ? "true" : "false" });
		report(&c, "node1",
		       (struct volume_report){ .paths = { &has, 1 } });
		report(&c, "node2",
		       (struct volume_report){ .paths = { &missing, 1 } });
		EQ(waits_with(&c, "which swarm does not manage"), !shares);
		has.writer = NULL;
		report(&c, "node1",
		       (struct volume_report){ .paths = { &has, 1 } });
		EQ_STR(ct_task(&c, "db", 1)->node_id, "node1");
		ct_fini(&c);
	}
}
