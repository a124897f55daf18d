/* crash_test.c - the image with which proxies begin, and which of their ends
 * are crashes. */
#include "core/proxy/proxy.h"
#include "test/unit/core/manager/cluster.h"

static void
begin(struct cluster_test *c)
{
	struct service *s = ct_service_new("web", 0);
	struct node_object *n;

	ct_init(c, 1);
	n = ct_node(c, "node1");
	n->description.engine.version = release_name(RELEASE_THIS);
	ct_node_put(c, n);
	s->spec.endpoint =
		arena_alloc(object_arena(s), sizeof(*s->spec.endpoint));
	*array_add(&s->spec.endpoint->routes, object_arena(s)) =
		(struct route_spec){ "a.test", .port = 80,
				     .tls = ROUTE_TLS_OFF };
	ct_service_put(c, s);
}

static void
end_proxy(struct cluster_test *c, int64_t code, bool has_status)
{
	struct task *t = object_clone(proxy_task_on(c->state, "node1"));
	const struct container_status container = { .exit_code = code };
	const struct proxy_status serving = { .serves = true };
	struct arena *a = object_arena(t);

	t->running_at = c->now.wall_ns - 60 * NS_PER_S;
	t->status.timestamp = t->status.applied_at = c->now.wall_ns;
	t->status.state = code != 0 ? TASK_FAILED : TASK_COMPLETE;
	t->status.container = arena_dup(a, &container, sizeof(container));
	if (has_status)
		t->status.proxy = arena_dup(a, &serving, sizeof(serving));
	ct_put(c, t, TX_ANY);
	ct_settle(c);
}

static bool
is_listed(struct cluster_test *c)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct control_env env = { .state = c->state };
	struct problem p;

	return find_proxy_crashed(&(struct search){ &env, .a = &a },
				  state_get(c->state, OBJECT_NODE, "node1"),
				  &p);
}

T(the_proxies_of_a_new_cluster_run_the_default)
{
	struct cluster_test c;

	begin(&c);
	EQ_STR(proxy_task_on(c.state, "node1")->spec.container->image,
	       "haproxy:3.0");
	EQ_STR(proxy_image_of(state_cluster(c.state)), "haproxy:3.0");
	ct_fini(&c);
}

T(a_crash_is_listed_for_an_hour)
{
	static const struct {
		const char *name;
		int code;
		bool has_status, is_crash;
	} rows[] = {
		{ "the watchdog", 134, true, true },
		{ "while the daemon was away", 139, false, true },
		{ "out of memory", 137, true, true },
		{ "a stop", 0, true, false },
		{ "SIGTERM", 143, true, false },
		{ "a shutdown", 137, false, false },
		{ "a power cut", 255, false, false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;

		T_ROW(rows[i].name);
		begin(&c);
		end_proxy(&c, rows[i].code, rows[i].has_status);
		EQ(proxy_task_on(c.state, "node1")->status.state,
		   TASK_ASSIGNED);
		ct_wait_ms(&c, 3599000);
		EQ(is_listed(&c), rows[i].is_crash);
		ct_wait_ms(&c, 2000);
		OK(!is_listed(&c));
		ct_fini(&c);
	}
}
