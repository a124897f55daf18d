/*
 * plug_test.c - tasks with networks: what they wait for before they start, the
 * orders for the runner and the kernel, and how they end.
 */
#include <errno.h>

#include "test/unit/core/agent/host.h"

/* ---- networks ----------------------------------------------------------- */

static void
know(struct host *h, const char *id, uint64_t vni, bool internal, bool ingress)
{
	struct net_network n = {
		.name = id, .vni = vni, .internal = internal, .ingress = ingress
	};
	struct net_node own = { .addr = "10.0.1.2/24",
				.data_addr = "192.168.50.1" };

	view_put(h->view, &(struct net_item){ .type = OBJECT_NETWORK,
					      .network_id = id,
					      .id = id,
					      .network = &n });
	view_put(h->view, &(struct net_item){ .type = OBJECT_NODE,
					      .network_id = id,
					      .id = "node1",
					      .node = &own });
}

static void
attach(struct task *t, const char *network, const char *addr)
{
	struct arena *a = object_arena(t);
	struct network_attachment *old = t->networks.v, *x;
	uint32_t count = t->networks.count++;

	t->networks.v = arena_array(a, count + 1, sizeof(*x));
	if (count > 0)
		memcpy(t->networks.v, old, count * sizeof(*x));
	x = &t->networks.v[count];
	x->network_id = network;
	x->addresses.v = arena_array(a, 1, sizeof(char *));
	x->addresses.v[0] = addr;
	x->addresses.count = 1;
}

static void
begin(struct host *h)
{
	init(h);
	h->task = task_new("t1", 1);
	attach(h->task, "net", "10.0.1.10/24");
}

static const struct fact *
wanted(struct host *h, enum fact_kind kind)
{
	const struct fact *f;
	size_t count;

	f = view_facts(h->view, &count);
	for (size_t i = 0; i < count; i++)
		if (f[i].key.kind == kind)
			return &f[i];
	return NULL;
}

static void
prepared(struct host *h)
{
	struct runner_report r = { .event = RUNNER_PREPARED,
				   .task_id = "t1",
				   .pid = 77,
				   .pid_born = 7 };

	report_full(h, &r);
}

/* ---- start -------------------------------------------------------------- */

T(a_task_waits_for_its_networks)
{
	struct host h;

	begin(&h);
	attach(h.task, "two", "10.0.2.10/24");
	assign(&h, h.task);
	OK(order(&h, RUNNER_PREPARE) == NULL);
	EQ(status(&h)->state, TASK_PREPARING);
	EQ_STR(status(&h)->message, "waiting for network net");
	know(&h, "net", 4097, false, false);
	drain(&h);
	OK(order(&h, RUNNER_PREPARE) == NULL);
	EQ_STR(status(&h)->message, "waiting for network two");
	h.task->status.state = TASK_PREPARING;
	assign(&h, h.task);
	OK(status(&h) == NULL); /* the managers know it already */
	know(&h, "two", 4098, false, false);
	drain(&h);
	OK(order(&h, RUNNER_PREPARE) != NULL);
	EQ_STR(status(&h)->message, "preparing");
	fini(&h);
}

static bool
docker_reads(struct host *h, enum op op, const char *filters, const char *part)
{

	struct request r = { .op = op,
			     .target = "web.1.t1",
			     .params.filters = filters };
	struct buf body = { 0 };
	bool has;

	EQ(agent_containers(h->a, &r, h->now, &body), 200);
	has = strstr(buf_cstr(&body), part) != NULL;
	buf_fini(&body);
	return has;
}

T(a_container_is_shown_on_its_overlay_networks_only)
{
	struct host h;

	begin(&h);
	know(&h, "net", 4097, false, false);
	assign(&h, h.task);
	drain(&h);
	OK(docker_reads(
		&h, OP_CONTAINER_INSPECT, "",
		"\"Networks\":{\"net\":{\"IPAMConfig\":null,\"Aliases\":null,"
		"\"NetworkID\":\"net\",\"Gateway\":"
		"\"\",\"IPAddress\":\"10.0.1.10\",\"IPPrefixLen\":24}}"));
	OK(!docker_reads(&h, OP_CONTAINER_INSPECT, "", "\"bridge\":{"));
	OK(docker_reads(&h, OP_CONTAINER_LIST,
			"{\"network\":[\"net\"],\"status\":[\"created\"]}",
			"web.1.t1"));
	OK(!docker_reads(&h, OP_CONTAINER_LIST,
			 "{\"network\":[\"bridge\"],\"status\":[\"created\"]}",
			 "web.1.t1"));
	fini(&h);
}

T(an_unwanted_task_stops_waiting_for_its_network)
{
	struct host h;

	begin(&h);
	assign(&h, h.task);
	desire(&h, h.task, TASK_SHUTDOWN);
	EQ(status(&h)->state, TASK_SHUTDOWN);
	OK(order(&h, RUNNER_STOP) == NULL);
	agent_unassign(h.a, "t1", h.now);
	OK(agent_is_empty(h.a));
	fini(&h);
}

T(a_task_starts_when_the_kernel_has_what_it_needs)
{
	struct network_progress progress = { 0 };
	const struct fact *f;
	struct host h;

	begin(&h);
	know(&h, "net", 4097, false, false);
	assign(&h, h.task);
	h.unplugged = true;
	prepared(&h);
	OK(order(&h, RUNNER_START) == NULL);
	f = wanted(&h, FACT_TASK);
	OK(f != NULL);
	EQ_STR(f->key.task, "t1");
	EQ(f->value.pid, 77);
	EQ(f->value.born, 7);
	OK(wanted(&h, FACT_RETURN) != NULL);
	OK(wanted(&h, FACT_RESOLVER) != NULL);
	progress.generation = view_generation(h.view) - 1;
	agent_plugged(h.a, &progress, h.now);
	drain(&h);
	OK(order(&h, RUNNER_START) == NULL);
	progress.generation++;
	agent_plugged(h.a, &progress, h.now);
	drain(&h);
	OK(order(&h, RUNNER_START) != NULL);
	fini(&h);
}

T(a_task_without_networks_waits_only_for_its_resolver)
{
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	assign(&h, h.task);
	h.unplugged = true;
	prepared(&h);
	OK(order(&h, RUNNER_START) == NULL);
	OK(wanted(&h, FACT_RESOLVER) != NULL);
	plugged_but(&h, NULL, 0);
	OK(order(&h, RUNNER_START) != NULL);
	fini(&h);
}

/* After a restart without a manager, the kernel is not configured. */
T(a_task_does_not_wait_before_the_managers_are_reached)
{
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	h.unplugged = true;
	die(&h);
	boot(&h);
	scan_done(&h);
	assign(&h, h.task);
	prepared(&h);
	OK(order(&h, RUNNER_START) != NULL);
	fini(&h);
}

T(a_task_on_the_hosts_network_has_no_resolver)
{
	struct network_attachment_config c = { .target = "host" };
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	h.task->spec.networks.v = &c;
	h.task->spec.networks.count = 1;
	assign(&h, h.task);
	EQ_STR(order(&h, RUNNER_PREPARE)->nameserver, "");
	EQ_STR(order(&h, RUNNER_PREPARE)->egress_device, "");
	h.unplugged = true;
	prepared(&h);
	OK(order(&h, RUNNER_START) != NULL);
	OK(wanted(&h, FACT_RESOLVER) == NULL);
	h.task->spec.networks.count = 0;
	fini(&h);
}

T(the_runners_order_describes_the_networks)
{
	static const struct {
		const char *name;
		/* network "net" is internal, "two" is not */
		bool net, two, ingress, port;
		const char *device, *overlay;
		bool internal;
	} rows[] = {
		{ "none", false, false, false, false, "eth0", "", false },
		{ "one", false, true, false, false, "egress0", "10.0.2.10/24",
		  false },
		{ "internal", true, false, false, false, "egress0",
		  "10.0.1.10/24", true },
		{ "both", true, true, false, false, "egress0", "10.0.1.10/24",
		  false },
		{ "a host port is a way out", true, false, false, true,
		  "egress0", "10.0.1.10/24", false },
		{ "the mesh is none", true, false, true, false, "egress0",
		  "10.0.1.10/24", true },
		{ "the mesh alone", false, false, true, false, "egress0",
		  "10.0.0.10/24", false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct seen *o;
		struct host h;

		T_ROW(rows[i].name);
		init(&h);
		know(&h, "net", 4097, true, false);
		know(&h, "two", 4098, false, false);
		know(&h, "ing", 4096, false, true);
		h.task = task_new("t1", 1);
		if (rows[i].net)
			attach(h.task, "net", "10.0.1.10/24");
		if (rows[i].two)
			attach(h.task, "two", "10.0.2.10/24");
		if (rows[i].ingress)
			attach(h.task, "ing", "10.0.0.10/24");
		if (rows[i].port)
			publish(h.task, 8080);
		assign(&h, h.task);
		o = order(&h, RUNNER_PREPARE);
		EQ_STR(o->egress_device, rows[i].device);
		EQ_STR(o->overlay_address, rows[i].overlay);
		EQ_STR(o->nameserver, "127.0.0.11");
		EQ(o->internal, rows[i].internal);
		fini(&h);
	}
}

/* ---- failures ----------------------------------------------------------- */

T(a_network_that_keeps_failing_fails_the_task)
{
	static const struct {
		const char *name;
		enum fact_kind kind;
		const char *task;
		uint32_t vni;
		int code;
		const char *err; /* NULL: does not affect the task */
	} rows[] = {
		{ "its interface", FACT_TASK, "t1", 4097, -EBUSY,
		  "cannot set up the interface of task t1 on network 4097: "
		  "something else uses it" },
		{ "its resolver", FACT_RESOLVER, "t1", 0, -ENOENT,
		  "cannot set up the DNS resolver of task t1: the kernel "
		  "cannot do this: a module may be missing" },
		{ "its network", FACT_SPACE, "", 4097, -77,
		  "cannot set up the VXLAN device of network 4097: error 77" },
		{ "the interface of another task", FACT_TASK, "t2", 4097,
		  -EBUSY, NULL },
		{ "another network", FACT_SPACE, "", 4099, -EBUSY, NULL },
		{ "a peer", FACT_PEER, "", 4097, -EBUSY, NULL },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct fact f;
		struct host h;

		T_ROW(rows[i].name);
		begin(&h);
		know(&h, "net", 4097, false, false);
		assign(&h, h.task);
		h.unplugged = true;
		prepared(&h);
		fact_init(&f, rows[i].kind, rows[i].vni);
		memcpy(f.key.task, rows[i].task, strlen(rows[i].task));
		plugged_but(&h, &f, rows[i].code);
		if (rows[i].err == NULL) {
			OK(order(&h, RUNNER_START) != NULL);
			fini(&h);
			continue;
		}
		OK(order(&h, RUNNER_START) == NULL);
		EQ(agent_deadline(h.a), h.now.mono_ms + 5000);
		wait_ms(&h, 4999);
		/* 5 s count from the first failure */
		plugged_but(&h, &f, rows[i].code);
		OK(order(&h, RUNNER_STOP) == NULL);
		wait_ms(&h, 1);
		EQ(status(&h)->state, TASK_REJECTED);
		EQ_STR(status(&h)->err, rows[i].err);
		OK(order(&h, RUNNER_STOP) != NULL);
		exits(&h, "t1", 137);
		OK(wanted(&h, FACT_TASK) == NULL);
		OK(wanted(&h, FACT_RESOLVER) == NULL);
		fini(&h);
	}
}

T(a_task_starts_after_a_short_failure_of_its_network)
{
	struct fact f;
	struct host h;

	begin(&h);
	know(&h, "net", 4097, false, false);
	assign(&h, h.task);
	h.unplugged = true;
	prepared(&h);
	fact_init(&f, FACT_SPACE, 4097);
	plugged_but(&h, &f, -EBUSY);
	wait_ms(&h, 4000);
	plugged_but(&h, NULL, 0);
	OK(order(&h, RUNNER_START) != NULL);
	EQ(agent_deadline(h.a), UINT64_MAX);
	fini(&h);
}

/* ---- stop --------------------------------------------------------------- */

static void
run_networked(struct host *h)
{
	begin(h);
	know(h, "net", 4097, false, false);
	run(h, h->task);
	EQ(status(h)->state, TASK_RUNNING);
}

T(a_task_is_stopped_after_new_connections_have_ceased)
{
	struct host h;

	run_networked(&h);
	desire(&h, h.task, TASK_SHUTDOWN);
	OK(order(&h, RUNNER_STOP) == NULL);
	EQ(agent_deadline(h.a), h.now.mono_ms + AGENT_DRAIN_MS);
	wait_ms(&h, 100);
	agent_drained(h.a, "t1", h.now);
	drain(&h);
	OK(order(&h, RUNNER_STOP) != NULL);
	OK(wanted(&h, FACT_TASK) != NULL); /* lets open connections finish */
	exits(&h, "t1", 143);
	EQ(status(&h)->state, TASK_SHUTDOWN);
	OK(wanted(&h, FACT_TASK) == NULL);
	fini(&h);
}

/* Drains a task with a port in the mesh, alongside another one in that
 * state. */
static void
drain_behind_mesh(struct host *h, int other_state)
{
	static struct port_config port = { .publish_mode = PUBLISH_INGRESS };
	static struct endpoint_spec endpoint = { .ports = { &port, 1 } };
	struct net_task other = { .node_id = "node1",
				  .addr = "10.0.1.11/24",
				  .state = other_state,
				  .ports = { &port, 1 } };

	begin(h);
	h->task->endpoint = &endpoint;
	other.service_id = h->task->service_id;
	know(h, "net", 4097, false, true);
	view_put(h->view, &(struct net_item){ .type = OBJECT_TASK,
					      .network_id = "net",
					      .id = "t2",
					      .task = &other });
	run(h, h->task);
	desire(h, h->task, TASK_SHUTDOWN);
	agent_drained(h->a, "t1", h->now);
	drain(h);
}

T(a_task_behind_the_mesh_waits_for_requests_on_their_way)
{
	struct host h;

	drain_behind_mesh(&h, NET_TASK_UP);
	OK(order(&h, RUNNER_LOOK) != NULL);
	wait_ms(&h, AGENT_DRAIN_MS - 1);
	OK(order(&h, RUNNER_STOP) == NULL);
	wait_ms(&h, 1);
	OK(order(&h, RUNNER_STOP) != NULL);
	fini(&h);
}

T(an_unused_task_behind_the_mesh_does_not_wait)
{
	struct host h;

	drain_behind_mesh(&h, NET_TASK_UP);
	OK(order(&h, RUNNER_STOP) == NULL);
	report_full(&h, &(struct runner_report){ .event = RUNNER_UNUSED,
						 .task_id = "t1" });
	OK(order(&h, RUNNER_STOP) != NULL);
	fini(&h);
}

T(the_last_task_behind_the_mesh_does_not_wait)
{
	struct host h;

	drain_behind_mesh(&h, NET_TASK_DRAINING);
	OK(order(&h, RUNNER_STOP) != NULL);
	fini(&h);
}

T(the_wait_before_a_stop_is_limited)
{
	struct host h;

	run_networked(&h);
	desire(&h, h.task, TASK_SHUTDOWN);
	wait_ms(&h, AGENT_DRAIN_MS - 1);
	OK(order(&h, RUNNER_STOP) == NULL);
	desire(&h, h.task, TASK_REMOVE); /* the limit is not extended */
	wait_ms(&h, 1);
	OK(order(&h, RUNNER_STOP) != NULL);
	agent_drained(h.a, "t1", h.now);
	agent_drained(h.a, "t9", h.now);
	drain(&h);
	OK(order(&h, RUNNER_STOP) == NULL);
	fini(&h);
}

T(a_task_without_connections_is_stopped_immediately)
{
	static const struct {
		const char *name;
		bool unassign, leave, drained_before;
	} rows[] = {
		{ "not assigned any more", true, false, false },
		{ "the node leaves", false, true, false },
		{ "all have heard of it already", false, false, true },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct host h;

		T_ROW(rows[i].name);
		run_networked(&h);
		if (rows[i].unassign)
			agent_unassign(h.a, "t1", h.now);
		else if (rows[i].leave)
			agent_leave(h.a, h.now);
		else
			agent_drained(h.a, "t1", h.now);
		drain(&h);
		if (rows[i].drained_before) {
			OK(order(&h, RUNNER_STOP) == NULL);
			desire(&h, h.task, TASK_SHUTDOWN);
		}
		OK(order(&h, RUNNER_STOP) != NULL);
		fini(&h);
	}
}

T(a_task_may_end_while_it_drains)
{
	struct host h;

	run_networked(&h);
	desire(&h, h.task, TASK_SHUTDOWN);
	exits(&h, "t1", 0);
	EQ(status(&h)->state, TASK_COMPLETE);
	OK(wanted(&h, FACT_TASK) == NULL);
	EQ(agent_deadline(h.a), UINT64_MAX);
	fini(&h);
}

/* ---- attached processes ------------------------------------------------- */

static void
begin_attachment(struct host *h)
{
	static struct attachment_spec spec = { "77" };

	begin(h);
	h->task->service_id = h->task->service_name = NULL;
	h->task->spec.container = NULL;
	h->task->spec.attachment = &spec;
	know(h, "net", 4097, false, false);
	assign(h, h->task);
}

T(an_attached_process_only_gets_a_network)
{
	struct host h;

	begin_attachment(&h);
	EQ_STR(order(&h, RUNNER_PREPARE)->address, "");
	EQ_STR(order(&h, RUNNER_PREPARE)->hostname, "");
	h.unplugged = true;
	prepared(&h);
	OK(order(&h, RUNNER_START) == NULL);
	EQ(wanted(&h, FACT_TASK)->value.pid, 77);
	plugged_but(&h, NULL, 0);
	OK(order(&h, RUNNER_START) != NULL);
	report(&h, "t1", RUNNER_STARTED);
	EQ(status(&h)->state, TASK_RUNNING);
	EQ(agent_status(h.a, "t1")->state, TASK_RUNNING);
	EQ(agent_count(h.a).all, 0); /* it is not one of our containers */
	EQ(agent_count(h.a).running, 0);
	exits(&h, "t1", 0);
	EQ(status(&h)->state, TASK_COMPLETE);
	OK(wanted(&h, FACT_TASK) == NULL);
	agent_unassign(h.a, "t1", h.now);
	drain(&h);
	OK(order(&h, RUNNER_REMOVE) != NULL);
	report(&h, "t1", RUNNER_REMOVED);
	OK(agent_status(h.a, "t1") == NULL);
	fini(&h);
}

/* A failed attachment stays on its network until it has ended. */
T(a_process_is_attached_to_a_network_once_at_a_time)
{
	struct task *again;
	struct host h;

	begin_attachment(&h);
	prepared(&h);
	report(&h, "t1", RUNNER_FAILED);
	EQ(status(&h)->state, TASK_FAILED);
	again = object_clone(h.task);
	again->head.id = "t2";
	assign(&h, again);
	OK(order(&h, RUNNER_PREPARE) == NULL);
	exits(&h, "t1", 0);
	OK(order(&h, RUNNER_PREPARE) != NULL);
	EQ_STR(order(&h, RUNNER_PREPARE)->task, "t2");
	object_unref(again);
	fini(&h);
}

/* ---- a restart of the daemon -------------------------------------------- */

static void
restart(struct host *h, enum runner_phase phase)
{
	struct runner_report found = { .event = RUNNER_FOUND,
				       .task_id = "t1",
				       .pid = 77,
				       .pid_born = 7,
				       .started_at = 5,
				       .phase = phase };

	die(h);
	boot(h);
	h->unplugged = true;
	report_full(h, &found);
	scan_done(h);
	know(h, "net", 4097, false, false);
}

T(a_running_tasks_facts_are_wanted_after_a_restart)
{
	struct host h;

	run_networked(&h);
	restart(&h, RUNNER_PHASE_RUNNING);
	EQ(wanted(&h, FACT_TASK)->value.pid, 77);
	EQ(wanted(&h, FACT_TASK)->value.born, 7);
	restart(&h, RUNNER_PHASE_EXITED);
	OK(wanted(&h, FACT_TASK) == NULL);
	fini(&h);
}

T(a_created_task_waits_for_its_networks_again_after_a_restart)
{
	struct host h;

	begin(&h);
	know(&h, "net", 4097, false, false);
	assign(&h, h.task);
	h.unplugged = true;
	prepared(&h);
	restart(&h, RUNNER_PHASE_CREATED);
	OK(order(&h, RUNNER_START) == NULL);
	EQ(wanted(&h, FACT_TASK)->value.pid, 77);
	plugged_but(&h, NULL, 0);
	OK(order(&h, RUNNER_START) != NULL);
	fini(&h);
}

/* ---- the routing mesh --------------------------------------------------- */

static bool
tells_ports(const struct host *h)
{
	for (size_t i = 0; i < h->count; i++)
		if (h->seen[i].type == AGENT_PORTS)
			return true;
	return false;
}

T(ports_of_the_routing_mesh_are_host_ports)
{
	struct port_config port = { .target_port = 80,
				    .published_port = 8080,
				    .protocol = PROTO_SCTP };
	struct net_service s = { .name = "web", .vip = "10.0.0.9" };
	struct runner_report lost = { .event = RUNNER_PORT_LOST,
				      .err = "port 8080 is in use" };
	struct host_port p[4];
	struct host h;

	init(&h);
	s.ports.v = &port;
	s.ports.count = 1;
	view_put(h.view, &(struct net_item){ .type = OBJECT_SERVICE,
					     .network_id = "ing",
					     .id = "web",
					     .service = &s });
	drain(&h);
	OK(!tells_ports(&h)); /* the network is not known yet */
	EQ(agent_ports(h.a, p, 4), 0);
	know(&h, "ing", 4096, false, true);
	drain(&h);
	OK(tells_ports(&h));
	EQ(agent_ports(h.a, p, 4), 1);
	OK(p[0].task_id == NULL);
	EQ_STR(p[0].service_name, "web");
	EQ_STR(p[0].address, "172.30.0.254");
	EQ(p[0].published, 8080);
	EQ(p[0].target, 8080);
	EQ(p[0].protocol, PROTO_SCTP);
	report_full(&h, &lost); /* does not concern any task */
	EQ(h.count, 0);
	know(&h, "other", 4099, false, false);
	drain(&h);
	OK(!tells_ports(&h)); /* the same ports */
	view_remove(h.view, "3/ing/web");
	drain(&h);
	OK(tells_ports(&h));
	EQ(agent_ports(h.a, p, 4), 0);
	fini(&h);
}

T(a_container_shows_its_aliases_and_its_fixed_address)
{
	const char *aliases[] = { "db", "sql" };
	struct network_attachment_config given = { "net",
						   { aliases, 2 },
						   .address = "10.0.1.10" };
	struct host h;

	begin(&h);
	h.task->spec.networks.v = &given;
	h.task->spec.networks.count = 1;
	know(&h, "net", 4097, false, false);
	assign(&h, h.task);
	OK(docker_reads(&h, OP_CONTAINER_INSPECT, "",
			"\"IPAMConfig\":{\"IPv4Address\":\"10.0.1.10\"},"
			"\"Aliases\":[\"db\",\"sql\"]"));
	fini(&h);
}
