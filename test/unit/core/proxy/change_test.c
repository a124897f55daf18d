/* change_test.c - the commands sent to HAProxy when routes and tasks change. */
#include <string.h>

#include "core/model/cert.h"
#include "test/t.h"
#include "test/unit/core/proxy/world.h"

#define MAP " map /proxy/routes.map "

static struct route_spec *
route(struct world *w, const char *text)
{
	struct route_spec *r = array_add(&w->web.routes, &w->a);
	struct err e;

	EQ(route_read(text, &w->a, r, &e), 0);
	return r;
}

/* It has the ports that the service has now. */
static struct net_task *
task(struct world *w, const char *number)
{
	struct net_task *t = arena_alloc(&w->a, sizeof(*t));

	*t = (struct net_task){
		number, "s", arena_printf(&w->a, "10.0.0.%s/24", number),
		NET_TASK_UP,
		.routes = routes_ports(
			&(struct endpoint_spec){ .routes = w->web.routes },
			&w->a)
	};
	*array_add(&w->order.items, &w->a) =
		(struct net_item){ OBJECT_TASK, "ingress", number, .task = t };
	return t;
}

/* Returns the commands, or "reload". */
static const char *
step(struct world *w)
{
	struct proxy_table *t = world_table(w);
	struct proxy_change c = { 0 };
	const char *all = "";

	for (uint32_t i = 0; i < t->gates.count; i++)
		t->gates.v[i]->is_open = true;
	if (w->t == NULL || proxy_needs_reload(t, w->t)) {
		proxy_reloaded(t, &world_host);
		all = "reload";
	} else {
		proxy_change(t, w->t, &w->a, &c);
	}
	for (uint32_t i = 0; i < c.commands.count; i++)
		all = arena_printf(&w->a, "%s%s\n", all, c.commands.v[i]);
	proxy_table_free(w->t);
	w->t = t;
	return all;
}

static void
begin(struct world *w)
{
	world_init(w);
	EQ_STR(step(w), "reload");
}

static bool
has_in_order(const char *text, const char *first, const char *second)
{
	const char *at = strstr(text, first);

	return at != NULL && strstr(at, second) != NULL;
}

T(a_path_comes_before_its_parent_and_goes_after_it)
{
	owned(world_fini) struct world w;

	begin(&w);
	route(&w, "a.test:80")->tls = ROUTE_TLS_OFF;
	route(&w, "a.test/x:81")->tls = ROUTE_TLS_OFF;
	EQ_STR(step(&w), "add" MAP "~fold:a.test/x/ /x/,\n"
			 "add" MAP "a.test/x/ spare1:wp\n"
			 "add" MAP "a.test/ spare0:wp\n");
	EQ_STR(step(&w), "");
	w.web.routes.count = 0;
	EQ_STR(step(&w), "del" MAP "a.test/\ndel" MAP "a.test/x/\n"
			 "del" MAP "~fold:a.test/x/\n");
}

T(a_new_task_comes_before_the_old_one_goes)
{
	owned(world_fini) struct world w;
	struct net_task *old;

	begin(&w);
	route(&w, "a.test:80");
	old = task(&w, "5");
	OK(has_in_order(step(&w), " 172.20.15.240:5 ", "add map"));
	old->state = NET_TASK_DRAINING;
	task(&w, "6");
	OK(has_in_order(step(&w), ".240:6 ", "disable server"));
	EQ(w.t->draining.count, 1);
}

T(old_tasks_get_no_requests_for_a_second_port)
{
	owned(world_fini) struct world w;

	begin(&w);
	route(&w, "admin.test:90");
	task(&w, "5");
	step(&w);
	route(&w, "a.test:80");
	OK(strstr(step(&w), "server") == NULL);
	task(&w, "6");
	OK(has_in_order(step(&w), ".241:6 ", "add server spare1/"));
}

T(a_silent_node_gets_requests_only_if_no_other_can)
{
	owned(world_fini) struct world w;

	begin(&w);
	route(&w, "a.test:80");
	task(&w, "5");
	step(&w);
	*array_add(&w.order.silent, &w.a) = "5";
	EQ_STR(step(&w), "");
	task(&w, "6");
	OK(strstr(step(&w), "disable server") != NULL);
}

T(new_rules_and_a_shortage_of_spares_need_a_reload)
{
	owned(world_fini) struct world w;
	struct route_spec *r;

	begin(&w);
	r = route(&w, "a.test:1");
	for (; r->port <= PROXY_SPARES; r->port++)
		OK(strstr(step(&w), "spare") != NULL);
	EQ_STR(step(&w), "reload");
	r->sticky = true;
	EQ_STR(step(&w), "reload");
	w.settings.ticket_keys.p = memset(arena_alloc(&w.a, 144), 1, 144);
	OK(strstr(step(&w), "set ssl tls-key") != NULL);
}

T(a_route_is_closed_while_the_reload_for_its_rules_fails)
{
	owned(world_fini) struct world w;
	struct proxy_change c;
	struct proxy_table *t;

	begin(&w);
	route(&w, "a.test:80");
	step(&w);
	w.web.routes.v[0].sticky = true;
	t = world_table(&w);
	proxy_change(t, w.t, &w.a, &c);
	EQ_STR(c.commands.v[0], "set" MAP "a.test/ closed:sw");
	proxy_table_free(t);
}

T(a_guard_needs_no_reload_and_its_list_comes_first)
{
	owned(world_fini) struct world w;
	struct route_spec *r;
	const char *said;

	begin(&w);
	r = route(&w, "a.test:80");
	step(&w);
	*array_add(&r->allow, &w.a) = "10.64.0.0/11";
	r->max_body_bytes = 9;
	r->rate_limit = "5/s";
	said = step(&w);
	OK(has_in_order(said, "FFFF0A5 107\n", "FFFF0A4 107\n"));
	OK(has_in_order(said, "FFFF0A4 107\n",
			"set" MAP "a.test/ guard0:sw:~"));
	OK(strstr(said, "FFFF0A6") == NULL);
	r->allow.v[0] = "::1";
	OK(has_in_order(step(&w), "set" MAP "a.test/ guard0:", "del" MAP "~"));
}

T(only_new_users_need_a_reload)
{
	struct kv secret = { "staff", "a:$6$s$h" };
	owned(world_fini) struct world w;

	begin(&w);
	w.settings.shared.users = (struct kvs){ &secret, 1 };
	route(&w, "a.test:80")->users = "staff";
	EQ_STR(step(&w), "reload");
	route(&w, "b.test:81")->users = "staff";
	OK(strstr(step(&w), "b.test/ guard0:") != NULL);
	secret.value = "b:$6$s$h";
	EQ_STR(step(&w), "reload");
}

T(a_host_that_joins_becomes_a_peer)
{
	struct net_node node = { .data_addr = "10.0.0.7" };
	owned(world_fini) struct world w;

	begin(&w);
	*array_add(&w.order.items, &w.a) =
		(struct net_item){ OBJECT_NODE, "ingress", "n", .node = &node };
	EQ_STR(step(&w), "add map /proxy/peers.map 10.0.0.7 128:\n");
	w.order.items.count--;
	EQ_STR(step(&w), "del map /proxy/peers.map 10.0.0.7 \n");
}

T(a_bad_route_is_closed_and_affects_no_other)
{
	owned(world_fini) struct world w;
	const char *said;

	begin(&w);
	route(&w, "a.test:80");
	route(&w, "a.test/1:80")->users = "missing";
	route(&w, "a.test/2:80")->forward = "http://missing/";
	route(&w, "a.test/3:80");
	*array_add(&w.web.routes.v[3].allow, &w.a) = "x\n\tbind :1";
	route(&w, "a.test;reload:80");
	said = step(&w);
	EQ_STR(strstr(said, "add" MAP "tls:"),
	       "add" MAP "tls:a.test/ decrypt\n"
	       "add" MAP "a.test/3/ closed+:spg\n"
	       "add" MAP "a.test/2/ closed+:spg\n"
	       "add" MAP "a.test/1/ closed+:spg\n"
	       "add" MAP "a.test/ spare0+:swpg\n");
}

T(a_challenge_is_answered_before_there_is_a_certificate)
{
	struct site_cert c = { .head.version = { 7 },
			       .name = "a.test",
			       .http = { "t", "t.k" } };
	owned(world_fini) struct world w;

	begin(&w);
	*array_add(&w.order.items, &w.a) =
		(struct net_item){ OBJECT_CERT, PROXY_NETWORK, "x",
				   .cert = &c };
	EQ_STR(step(&w), "add" MAP "acme:t/ t.k\n");
	EQ(w.t->cert_version, 7);
}

T(tables_that_differ_only_in_tasks_share_their_layout)
{
	struct proxy_table *t;
	struct world w;

	begin(&w);
	route(&w, "a.example:80");
	step(&w);
	task(&w, "2");
	t = world_table(&w);
	OK(t->layout == w.t->layout);
	EQ(t->backends.v[0]->gates.count, 1);
	EQ(w.t->backends.v[0]->gates.count, 0);
	proxy_table_free(t);
	route(&w, "b.example:80");
	t = world_table(&w);
	OK(t->layout != w.t->layout);
	proxy_table_free(t);
	world_fini(&w);
}
