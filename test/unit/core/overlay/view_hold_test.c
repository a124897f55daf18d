/* view_hold_test.c - when connections to a service are held, and how long. */
#include "core/overlay/view.h"

#include "test/t.h"
#include "test/unit/core/overlay/view_text.h"

#define HELD "hold 4097 10.0.1.100 0:0\n"
#define GONE 0

static void
put_web(struct view *v, const char *net, bool may_hold)
{
	struct port_config ports[] = {
		{ .target_port = 80, .published_port = 8080 },
		{ .target_port = 53,
		  .published_port = 53,
		  .protocol = PROTO_UDP },
	};
	struct net_service s = { .name = "web",
				 .vip = "10.0.1.100",
				 .ports = { ports, ARRAY_LEN(ports) },
				 .may_hold = may_hold };

	view_put(v, &(struct net_item){ OBJECT_SERVICE, net, "web",
					.service = &s });
}

static void
put_task(struct view *v, int state, bool is_awaited)
{
	struct net_task t = { "node2", "web", "10.0.1.10/24", state,
			      .is_awaited = is_awaited };

	if (state == GONE)
		view_remove(v, "4/net/a");
	else
		view_put(v, &(struct net_item){ OBJECT_TASK, "net", "a",
						.task = &t });
}

static bool
is_held_at(struct view *v, uint64_t now_ms)
{
	view_tick(v, now_ms);
	return strstr(facts(v), HELD) != NULL;
}

T(only_planned_changes_hold_connections)
{
	static const struct {
		const char *name;
		int from, to;
		bool is_awaited, may_hold, holds;
	} rows[] = {
		{ "told to stop", NET_TASK_UP, NET_TASK_DRAINING, 0, 1, 1 },
		{ "stopped", NET_TASK_DRAINING, GONE, 0, 1, 1 },
		{ "its successor", NET_TASK_THERE, NET_TASK_UP, 1, 1, 1 },
		{ "one that has moved", GONE, NET_TASK_THERE, 1, 1, 1 },
		{ "crashed", NET_TASK_UP, GONE, 1, 1, 0 },
		{ "restarted", NET_TASK_THERE, NET_TASK_UP, 0, 1, 0 },
		{ "first heard of", GONE, NET_TASK_UP, 1, 1, 0 },
		{ "sent again", NET_TASK_DRAINING, NET_TASK_DRAINING, 1, 1, 0 },
		{ "of a stack file", NET_TASK_UP, NET_TASK_DRAINING, 0, 0, 0 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct view *v = start();

		T_ROW(rows[i].name);
		one_network(v);
		put_web(v, "net", rows[i].may_hold);
		put_task(v, rows[i].from, rows[i].is_awaited);
		view_tick(v, 1000);
		OK(!is_held_at(v, 60000));
		put_task(v, rows[i].to, rows[i].is_awaited);
		EQ(is_held_at(v, 61000), rows[i].holds);
		view_free(v);
	}
}

T(a_hold_ends_after_the_last_change_or_with_a_stop)
{
	struct view *v = start();

	one_network(v);
	put_web(v, "net", true);
	put_task(v, NET_TASK_UP, false);
	EQ(view_deadline(v), UINT64_MAX);
	put_task(v, NET_TASK_DRAINING, false);
	OK(is_held_at(v, 1000));
	put_task(v, GONE, false);
	OK(is_held_at(v, 9000));
	EQ(view_deadline(v), 9000 + VIEW_HOLD_MS);
	put_web(v, "net", false);
	OK(!is_held_at(v, 10000));
	put_web(v, "net", true);
	OK(is_held_at(v, 8999 + VIEW_HOLD_MS));
	OK(!is_held_at(v, 9000 + VIEW_HOLD_MS));
	EQ(view_deadline(v), UINT64_MAX);
	view_free(v);
}

T(of_published_ports_only_tcp_is_held)
{
	struct view *v = start();

	network(v, "net", (struct net_network){ .vni = 4096, .ingress = true });
	node(v, "net", "node1", "10.0.1.2/24", "192.168.50.1");
	put_web(v, "net", true);
	put_task(v, NET_TASK_UP, false);
	put_task(v, NET_TASK_DRAINING, false);
	OK(strstr(facts(v), "hold 4096 172.30.0.254 6:8080\nservice") != NULL);
	view_free(v);
}
