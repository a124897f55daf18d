/* changes_test.c - finds the objects that a release's changes affect. */
#include "core/rollout/changes.h"

#include "core/model/naming.h"
#include "core/model/proxy/route.h"
#include "core/model/stack/protect.h"
#include "core/protocol/stack.h"
#include "test/unit/core/api/world.h"

static bool
has_terminal(const struct service_spec *s, const struct holdings *h)
{
	(void)h;
	return s->task.container->tty;
}

static bool
is_alone(const struct service_spec *s, const struct holdings *h)
{
	(void)s;
	return h->services.count == 1;
}

static const struct release_change table[] = {
	{ "a terminal is wider", "resize it", has_terminal, true },
	{ "a single service is slower", "add one", is_alone, false },
	{ "a terminal is higher", "resize it", has_terminal, true },
	{ 0 },
};

static const struct service *
service(const char *name, const char *stack, bool tty, struct arena *a)
{
	struct service *s = arena_alloc(a, sizeof(*s));

	s->spec.name = name;
	s->spec.task.container = arena_alloc(a, sizeof(struct container_spec));
	s->spec.task.container->tty = tty;
	if (stack != NULL)
		s->spec.labels =
			kvs_with(&s->spec.labels, a, STACK_LABEL, stack);
	return s;
}

T(a_change_names_each_affected_stack_once)
{
	owned(arena_fini) struct arena a = { 0 };
	const void *const all[] = { service("shop_a", "shop", true, &a),
				    service("shop_b", "shop", true, &a),
				    service("blog_a", "blog", false, &a),
				    service("web", NULL, true, &a) };
	const struct holdings h = { .services = { all, ARRAY_LEN(all) } };
	const struct changed_list found =
		changes_since(table, RELEASE_PREVIOUS, &h, &a);

	EQ(found.count, 2);
	OK(found.v[0].change == &table[0] && found.v[1].change == &table[2]);
	EQ(found.v[0].objects.count, 2);
	EQ_STR(found.v[0].objects.v[0], "stack shop");
	EQ_STR(found.v[0].objects.v[1], "service web");
	EQ(changes_since(table, RELEASE_THIS, &h, &a).count, 0);
	OK(!changes_exist(&table[ARRAY_LEN(table) - 1], RELEASE_PREVIOUS));
}

T(protected_data_without_room_or_standby_is_listed)
{
	owned(arena_fini) struct arena a = { 0 };
	struct mount data = { MOUNT_BIND, "/srv/data", .target = "/data" };
	struct service *s = (struct service *)service("a_db", "a", false, &a);
	struct node_object first = { 0 }, second = { 0 };
	const void *const nodes[] = { &first, &second }, *const one[] = { s };
	struct holdings h = { .nodes = { nodes, 1 }, .services = { one, 1 } };
	uint32_t others;

	s->spec.task.container->mounts.v = &data;
	s->spec.task.container->mounts.count = 1;
	s->spec.labels = kvs_with(&s->spec.labels, &a, LABEL_PROTECT, "true");
	s->spec.labels =
		kvs_with(&s->spec.labels, &a, LABEL_PROJECT_FOLDER, "/srv");
	others = changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count;
	first.status.disk = DISK_NEARLY_FULL;
	EQ(changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count,
	   others + 1);
	h.nodes.count = 2;
	EQ(changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count,
	   others + 2);
}

T(a_volume_that_gets_its_first_backups_is_listed)
{
	owned(arena_fini) struct arena a = { 0 };
	struct service *s = (struct service *)service("db", NULL, false, &a);
	const void *const one[] = { s };
	struct holdings h = { .services = { one, 1 } };
	uint32_t others;

	*array_add(&s->spec.task.container->mounts, &a) =
		(struct mount){ MOUNT_VOLUME, "data", .target = "/data" };
	others = changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count;
	h.has_default_backups = true;
	EQ(changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count,
	   others + 1);
	s->spec.labels = kvs_with(&s->spec.labels, &a, "swarm.backup", "off");
	EQ(changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count,
	   others);
}

T(an_anonymous_volume_is_listed_unless_it_is_ephemeral)
{
	owned(arena_fini) struct arena a = { 0 };
	struct service *s = (struct service *)service("db", NULL, false, &a);
	const void *const one[] = { s };
	const struct holdings h = { .services = { one, 1 } };
	const uint32_t others =
		changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count;

	*array_push(&s->spec.task.container->mounts, &a) =
		(struct mount){ .type = MOUNT_VOLUME, .target = "/data" };
	EQ(changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count,
	   others + 1);
	s->spec.labels = kvs_with(&s->spec.labels, &a, LABEL_EPHEMERAL, "all");
	EQ(changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count,
	   others);
}

T(a_route_with_an_allow_list_is_listed)
{
	owned(arena_fini) struct arena a = { 0 };
	struct service *s = (struct service *)service("a_web", "a", false, &a);
	const void *const one[] = { s };
	const struct holdings h = { .services = { one, 1 } };
	struct route_spec *route;
	uint32_t others;

	s->spec.endpoint = arena_alloc(&a, sizeof(*s->spec.endpoint));
	route = array_push(&s->spec.endpoint->routes, &a);
	*route = (struct route_spec){ "a.test", .port = 80 };
	others = changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count;
	*array_push(&route->allow, &a) = "10.0.0.0/8";
	EQ(changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count,
	   others + 1);
}

T(a_mount_that_cannot_be_backed_up_is_listed)
{
	owned(arena_fini) struct arena a = { 0 };
	struct service *s = (struct service *)service("web", NULL, false, &a);
	const void *const one[] = { s };
	struct holdings h = { .services = { one, 1 } };
	struct mount *m = array_add(&s->spec.task.container->mounts, &a);
	uint32_t others;

	*m = (struct mount){ MOUNT_BIND, "/srv", "/srv", .read_only = true };
	others = changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count;
	h.has_backups = true;
	EQ(changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count,
	   others + 1);
	m->source = "/etc/localtime";
	EQ(changes_since(release_changes, RELEASE_PREVIOUS, &h, &a).count,
	   others);
}

T(silent_changes_are_reported_until_they_are_accepted)
{
	owned(arena_fini) struct arena a = { 0 };
	struct node_object node = { .upgraded_from =
					    release_name(RELEASE_PREVIOUS) };
	const void *const nodes[] = { &node };
	const void *one[] = { service("web", NULL, false, &a) };
	const struct holdings h = { { nodes, 1 }, .services = { one, 1 } };

	EQ(changes_since(table, RELEASE_PREVIOUS, &h, &a).count, 1);
	OK(changes_describe_silent(table, &h, &a) == NULL);
	one[0] = service("web", NULL, true, &a);
	EQ_STR(changes_describe_silent(table, &h, &a),
	       "since the upgrade, a terminal is wider (service web); a "
	       "terminal is higher (service web)");
	node.upgraded_from = NULL;
	OK(changes_describe_silent(table, &h, &a) == NULL);
}

T(only_an_explicit_request_accepts_the_changes)
{
	struct node_object *n;
	struct tx tx = { 0 };
	struct world w;

	world_init(&w);
	n = object_clone(state_get(w.state, OBJECT_NODE, WORLD_NODE));
	n->upgraded_from = release_name(RELEASE_PREVIOUS);
	tx_put(&tx, n, n->head.version.index);
	world_apply(&w, &tx);
	tx_fini(&tx);
	EQ(ask(&w, "POST", "/rollouts/upgrade/finish", NULL), 404);
	EQ(changes_unaccepted(state_all(w.state, OBJECT_NODE)),
	   RELEASE_PREVIOUS);
	EQ(ask(&w, "POST", "/rollouts/upgrade/finish?accept-changes=1", NULL),
	   200);
	EQ(changes_unaccepted(state_all(w.state, OBJECT_NODE)), RELEASE_THIS);
	world_close(&w);
}
