/* local.c - runs the checks of this node when they are due, keeps their
 * verdicts, and reports them. */
#include <stdio.h>
#include <stdlib.h>

#include "core/agent/agent.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/checks/checks_impl.h"
#include "core/codec/strings.h"
#include "core/manager/system/system.h"

/* Until a new daemon's echoes have shown which paths are broken. */
#define ECHOES_MS 10000
/* Between two tries that may take all of their patience each time. */
#define SLOW_MS 14000
#define RUNTIME_MS 28000 /* between two trials of the runtime */
#define EARLY_MS 1000	 /* a check due within this time joins a run */
#define CLOCK_SLACK_MS 5000
#define ROUTE_MAX 96
#define ALONE_MS 10000 /* without a leader or a peer; then it is isolated */

struct local_check {
	struct evidence evidence;
	bool is_needless; /* there is nothing to check */
	struct arena arena;
	struct check_verdict failure; /* of the last miss */
	const char *unfit;	      /* see checks_why_unfit(); a constant */
};

struct node_checks {
	struct local_check host, ports, overlay, programs, visitors;
	struct port_histories histories;
	struct visitors visits;
	struct evidence visited; /* proved at the start of the interval */
	struct prober prober;
	bool is_urgent;
	char held[IP_TEXT_MAX]; /* the floating address */
	char route[ROUTE_MAX];	/* the last default route */
	bool others_serve;	/* the leader's orders */
	uint64_t alone_ms; /* since when no other node responds; 0: one does */
	bool was_isolated; /* at the beginning of the last run */

	/* The run that the driver has, or had last. */
	bool runs, peer_has_sent, checks_programs;
	bool knew_ports; /* a new daemon's first order may lack them */
	uint64_t began_ms, slow_ms, runtime_ms;
	struct arena run_arena;
	struct host_check_order order;
	struct strings down_nodes; /* one for each of its down_hosts */
	char peer[ID_LEN + 1], called[IP_TEXT_MAX];
	bool calls_own_address; /* although it has a floating one */

	/* The exposed ports are compared with the order's after each change. */
	uint64_t view_generation;
	bool proxy_serves, has_new_ports;
	struct arena exposed_arena;
	struct exposed_ports exposed; /* of the last result */

	struct arena claims_arena;
	struct port_claims *claims;

	struct arena report_arena;
	struct strings open_nodes, closed_nodes;
	bool has_news;
	uint64_t reported_ms;
	int64_t lead_ms; /* of the wall clock, at the last report */
};

static const char *const names[] = { [CHECK_HOST] = PROBLEM_HOST_UNFIT,
				     [CHECK_PORTS] = PROBLEM_PORT_BLOCKED,
				     [CHECK_OVERLAY] = PROBLEM_OVERLAY_BROKEN,
				     [CHECK_PROGRAMS] = PROBLEM_TASK_STOPPED,
				     [CHECK_VISITORS] = PROBLEM_VISITORS_LOST };

static struct local_check *
check_of(struct node_checks *self, enum check_kind kind)
{
	struct local_check *const all[] = { [CHECK_HOST] = &self->host,
					    [CHECK_PORTS] = &self->ports,
					    [CHECK_OVERLAY] = &self->overlay,
					    [CHECK_PROGRAMS] = &self->programs,
					    [CHECK_VISITORS] =
						    &self->visitors };

	return all[kind];
}

static bool
has_verdict(const struct local_check *c)
{
	return c->evidence.has_failed || c->evidence.proved_ms != 0 ||
	       c->is_needless;
}

static void
report_failure(struct feature_node *n, const struct check_verdict *v)
{
	owned(buf_fini) struct buf text = { 0 };

	finding_fill(&text, v->cause,
		     (const char *const[3]){ "this host", "other hosts" });
	n->say(n->node, true, "%s", buf_cstr(&text));
}

/* failure is only read after a miss. */
static void
note(struct feature_node *n, enum check_kind kind, enum check_outcome outcome,
     const struct check_verdict *failure)
{
	struct node_checks *self = n->self;
	struct local_check *c = check_of(self, kind);
	const bool had_failed = c->evidence.has_failed, had = has_verdict(c);

	self->has_news |= c->is_needless && outcome != CHECK_NOT_RUN;
	c->is_needless &= outcome == CHECK_NOT_RUN;
	evidence_record(&c->evidence, kind, outcome, n->now.mono_ms);
	self->has_news |=
		c->evidence.has_failed != had_failed || has_verdict(c) != had;
	if (c->evidence.has_failed && !had_failed)
		report_failure(n, failure);
	if (outcome != CHECK_MISSED)
		return;
	self->has_news |= had_failed && !model_equal(&check_verdict_type,
						     failure, &c->failure);
	arena_fini(&c->arena);
	model_copy(&check_verdict_type, failure, &c->arena, &c->failure);
}

static void
note_needless(struct feature_node *n, enum check_kind kind)
{
	struct node_checks *self = n->self;
	struct local_check *c = check_of(self, kind);

	self->has_news |= !c->is_needless;
	c->is_needless = true;
	c->evidence = (struct evidence){ .pace = c->evidence.pace };
	evidence_record(&c->evidence, kind, CHECK_NOT_RUN, n->now.mono_ms);
}

/* ---- the overlay --------------------------------------------------------- */

/* Daemons that share a machine to try things out have no overlay. All but the
 * first have joined by a loopback address. */
static struct view_peers
peers_to_reach(struct feature_node *n)
{
	struct view_peers all = view_peers(n->view, n->arena);
	uint32_t remote = 0;

	for (uint32_t i = 0; i < all.count; i++)
		remote += !str_starts(str_or(all.v[i].data_addr, ""), "127.");
	if (remote <= 1)
		all.count = 0;
	return all;
}

static void
check_overlay(struct feature_node *n)
{
	struct node_checks *self = n->self;
	const struct view_peers all = peers_to_reach(n);
	struct check_verdict v = words_of_paths(&all, n->arena);
	uint32_t responsive = 0, cut = 0;

	for (uint32_t i = 0; i < all.count; i++) {
		if (all.v[i].doubt != DOUBT_NONE ||
		    str_eq(all.v[i].id, n->node_id))
			continue;
		responsive++;
		cut += all.v[i].path >= PATH_NARROW;
	}
	if (responsive > 0 || all.count <= 2)
		self->alone_ms = 0;
	else if (self->alone_ms == 0)
		self->alone_ms = n->now.mono_ms;
	if (responsive == 0 || responsive > CHECK_PEERS_MAX) {
		note_needless(n, CHECK_OVERLAY);
		return;
	}
	if (v.cause != NULL && self->order.refuses_visitors)
		v.cause = arena_printf(n->arena,
				       "%s; {0} refuses visitors until this is "
				       "fixed",
				       v.cause);
	note(n, CHECK_OVERLAY, v.cause != NULL ? CHECK_MISSED : CHECK_PASSED,
	     &v);
	self->overlay.unfit = cut == responsive
				      ? "cannot reach any other host over VXLAN"
				      : NULL;
}

static bool
is_alone(const struct feature_node *n)
{
	const struct node_checks *self = n->self;

	return self->alone_ms != 0 &&
	       n->now.mono_ms >= self->alone_ms + ALONE_MS;
}

static bool
is_isolated(const struct feature_node *n)
{
	const struct node_checks *self = n->self;

	return is_alone(n) ||
	       (self->others_serve && self->overlay.evidence.has_failed &&
		self->overlay.unfit != NULL);
}

static void
checks_take_orders(struct feature_node *n, const void *orders)
{
	const struct checks_orders none = { 0 }, *o = orders ?: &none;
	struct node_checks *self = n->self;

	self->others_serve = o->others_serve;
	self->has_news |= prober_take_orders(&self->prober, o->probes);
}

/* ---- the order ----------------------------------------------------------- */

/* The next responsive node calls this one, so each has about one to call. */
static void
choose_peer(struct feature_node *n, struct host_check_order *o)
{
	struct node_checks *self = n->self;
	const struct view_peers all = view_peers(n->view, n->arena);
	const char *peer = "", *address = "";
	uint32_t own = all.count;

	for (uint32_t i = 0; i < all.count; i++) {
		if (str_eq(all.v[i].id, n->node_id))
			own = i;
		*array_push(&o->insiders, n->arena) =
			str_or(all.v[i].data_addr, "");
	}
	for (uint32_t k = all.count; own < all.count && --k > 0;)
		if (all.v[(own + k) % all.count].doubt == DOUBT_NONE)
			peer = all.v[(own + k) % all.count].id;
	if (own < all.count)
		address = str_or(all.v[own].data_addr, "");
	*array_push(&o->addresses, n->arena) = self->held;
	*array_push(&o->addresses, n->arena) = address;
	*array_push(&o->addresses, n->arena) = str_or(n->default_addr, "");
	if (!self->calls_own_address)
		address = str_or(self->held, address);
	if (!str_eq(peer, self->peer) || !str_eq(address, self->called))
		ports_forget_peer(&self->histories);
	snprintf(self->peer, sizeof(self->peer), "%s", peer);
	snprintf(self->called, sizeof(self->called), "%s", address);
}

static void
list_down_hosts(struct feature_node *n, struct host_check_order *o)
{
	struct node_checks *self = n->self;

	state_each (struct node_object, x, n->state, OBJECT_NODE) {
		if (x->status.state == NODE_READY ||
		    proxy_task_on(n->state, x->head.id) == NULL ||
		    o->down_hosts.count == HOST_CHECK_HOSTS_MAX)
			continue;
		*array_push(&o->down_hosts, n->arena) =
			str_or(x->status.addr, "");
		strings_add(&self->down_nodes, &self->run_arena, x->head.id);
	}
}

static bool
is_due(struct feature_node *n, enum check_kind kind)
{
	return evidence_due_ms(&check_of(n->self, kind)->evidence, kind) <=
	       n->now.mono_ms + EARLY_MS;
}

static void
begin_run(struct feature_node *n)
{
	struct node_checks *self = n->self;
	const bool is_slow = n->now.mono_ms >= self->slow_ms;
	struct host_check_order o = {
		.nonce = rand_next(n->rand_state) | 1,
		.wants_answers = self->visits.wants_answers,
		.has_tasks = agent_count(n->agent).running > 0,
		.timeout_ms =
			evidence_timeout_ms(&self->ports.evidence, CHECK_PORTS),
	};

	arena_fini(&self->run_arena);
	self->down_nodes = (struct strings){ 0 };
	self->was_isolated = is_isolated(n);
	o.refuses_visitors =
		self->was_isolated && isolation_refuses(n, !is_alone(n));
	if (n->has_networks && !o.refuses_visitors)
		ports_choose(n, &self->histories, &o);
	if (n->has_networks)
		exposed_choose(n, &o);
	self->knew_ports = n->has_networks;
	self->has_new_ports = false;
	if (o.ports.count > 0)
		choose_peer(n, &o);
	/* After a miss both callers try, so that one visitor excuses both. */
	o.awaits_peer = o.ports.count > 0 && self->peer[0] != '\0' &&
			(is_slow || self->ports.evidence.misses > 0 ||
			 ports_expect_first_peer(&self->histories) ||
			 ports_rely_on_peer(&self->histories));
	if (n->has_networks && agent_proxy(n->agent).serves)
		o.ingress = view_mesh(n->view).leg;
	o.tries_runtime = (o.has_tasks && n->now.mono_ms >= self->runtime_ms) ||
			  self->host.evidence.misses > 0;
	if (o.tries_runtime)
		self->runtime_ms = n->now.mono_ms + RUNTIME_MS;
	o.takes_visits = is_due(n, CHECK_VISITORS);
	self->checks_programs = is_due(n, CHECK_PROGRAMS);
	if (self->checks_programs)
		agent_list_programs(n->agent, n->arena, &o);
	if (is_slow && n->controllers != NULL)
		list_down_hosts(n, &o);
	if (is_slow)
		self->slow_ms = n->now.mono_ms + SLOW_MS;
	model_copy(&host_check_order_type, &o, &self->run_arena, &self->order);
	self->runs = true;
	self->peer_has_sent = false;
	self->began_ms = n->now.mono_ms;
	n->order(n, model_dup(&host_check_order_type, &o, n->arena));
}

/* ---- the result ---------------------------------------------------------- */

static bool
has_finding(const struct host_check_result *r, enum finding_kind kind)
{
	for (uint32_t i = 0; i < r->findings.count; i++)
		if (r->findings.v[i].kind == kind)
			return true;
	return false;
}

/* Returns a verdict without a cause if all is well. */
static struct check_verdict
judge_host(struct feature_node *n, const struct host_check_result *r)
{
	struct node_checks *self = n->self;
	const bool has_lost_route = str_empty(r->default_route) &&
				    self->route[0] != '\0' &&
				    r->ports.count > 0;

	self->host.unfit = NULL;
	if (has_lost_route || has_finding(r, FINDING_NO_GATEWAY))
		self->host.unfit = "has no route to other networks";
	if (r->misses_ingress || has_finding(r, FINDING_NO_LOCAL_PORTS))
		self->host.unfit = "has a proxy that cannot reach the tasks";
	if (!str_empty(r->default_route))
		snprintf(self->route, sizeof(self->route), "%s",
			 r->default_route);
	for (uint32_t i = 0; i < r->findings.count; i++)
		if (finding_sentence(&r->findings.v[i]) != NULL)
			return words_of_finding(&r->findings.v[i], n->arena);
	if (r->misses_ingress)
		return words_of_ingress(&r->firewall, n->arena);
	return has_lost_route ? words_of_lost_route(self->route, n->arena)
			      : (struct check_verdict){ 0 };
}

/* These drop packets, whatever the firewall does. */
static const struct finding *
find_other_cause(const struct host_check_result *r)
{
	for (uint32_t i = 0; i < r->findings.count; i++)
		if (r->findings.v[i].kind == FINDING_NO_FORWARDING ||
		    r->findings.v[i].kind == FINDING_DEVICE_NOT_FORWARDING ||
		    r->findings.v[i].kind == FINDING_CONNTRACK_FULL)
			return &r->findings.v[i];
	return NULL;
}

static void
judge_ports(struct feature_node *n, const struct host_check_result *r)
{
	struct node_checks *self = n->self;
	owned(buf_fini) struct buf row = { 0 };
	struct check_verdict failure = { 0 };
	struct ports_verdict v;

	if (self->order.ports.count == 0 && self->knew_ports) {
		note_needless(n, CHECK_PORTS);
		return;
	}
	if (ports_judge(&self->histories, r, self->peer_has_sent, n->arena,
			&v)) {
		ports_pack_exemptions(&self->histories, &row);
		n->store(n, &row);
	}
	if (self->order.insiders.count > 1)
		ports_await_first_peer(&self->histories, self->peer_has_sent,
				       &v);
	/* A previous holder that still has the address would call itself. */
	if (self->order.awaits_peer && !ports_rely_on_peer(&self->histories))
		self->calls_own_address = !self->calls_own_address;
	if (v.outcome == CHECK_MISSED) {
		failure = find_other_cause(r) != NULL
				  ? words_of_finding(find_other_cause(r),
						     n->arena)
				  : words_of_ports(&v, &r->firewall, self->peer,
						   n->arena);
		for (uint32_t i = 0; i < v.dropped.count; i++)
			strings_add(
				&failure.subjects, n->arena,
				arena_printf(n->arena, "%u",
					     (unsigned)v.dropped.v[i].number));
		self->ports.unfit = v.dropped.count > 0
					    ? "drops connections to its ports"
					    : NULL;
	}
	note(n, CHECK_PORTS, v.outcome, &failure);
}

static void
judge_programs(struct feature_node *n, const struct host_check_result *r)
{
	struct check_verdict failure = { 0 };

	if (r->stopped.count > 0)
		failure = words_of_stopped(r, n->arena);
	for (uint32_t i = 0; i < r->stopped.count && i < CHECK_SUBJECTS_MAX;
	     i++)
		strings_add(&failure.subjects, n->arena,
			    r->stopped.v[i].task_id);
	note(n, CHECK_PROGRAMS,
	     r->stopped.count > 0 ? CHECK_MISSED : CHECK_PASSED, &failure);
}

/* A failure of the host or its ports explains the visitors' trouble. */
static void
judge_visitors(struct feature_node *n, const struct host_check_result *r)
{
	struct node_checks *self = n->self;
	struct check_verdict failure = { 0 };
	enum check_outcome outcome;

	if (str_empty(self->order.ingress) && self->knew_ports) {
		self->visits = (struct visitors){ 0 };
		note_needless(n, CHECK_VISITORS);
		return;
	}
	outcome = visitors_judge(&self->visits, &self->order, r,
				 self->visitors.evidence.has_failed, n->arena,
				 &failure);
	if (self->visits.has_served)
		self->visited.proved_ms = self->visitors.evidence.checked_ms;
	if (outcome == CHECK_MISSED &&
	    (self->host.evidence.has_failed ||
	     self->ports.evidence.has_failed || self->order.refuses_visitors))
		outcome = CHECK_NOT_RUN;
	note(n, CHECK_VISITORS, outcome, &failure);
}

static void
take_down_hosts(struct feature_node *n, const struct host_check_result *r)
{
	struct node_checks *self = n->self;

	if (self->began_ms + SLOW_MS != self->slow_ms)
		return;
	self->has_news |= self->down_nodes.count + self->open_nodes.count +
				  self->closed_nodes.count >
			  0;
	arena_fini(&self->report_arena);
	self->open_nodes = self->closed_nodes = (struct strings){ 0 };
	for (uint32_t i = 0; i < self->down_nodes.count; i++)
		strings_add(
			strings_has(&r->open_hosts, self->order.down_hosts.v[i])
				? &self->open_nodes
				: &self->closed_nodes,
			&self->report_arena, self->down_nodes.v[i]);
}

static void
take_exposed(struct node_checks *self, const struct host_check_result *r)
{
	if (exposed_ports_hash(&r->exposed) ==
	    exposed_ports_hash(&self->exposed))
		return;
	self->has_news = true;
	arena_fini(&self->exposed_arena);
	self->exposed = (struct exposed_ports){ 0 };
	for (uint32_t i = 0; i < r->exposed.count; i++)
		model_copy(&exposed_port_type, &r->exposed.v[i],
			   &self->exposed_arena,
			   array_push(&self->exposed, &self->exposed_arena));
}

static void
take_claims(struct node_checks *self, const struct port_claims *claims)
{
	if (self->claims != NULL &&
	    model_equal(&port_claims_type, claims, self->claims))
		return;
	self->has_news = true;
	arena_fini(&self->claims_arena);
	self->claims =
		model_dup(&port_claims_type, claims, &self->claims_arena);
}

static void
checks_take_result(struct feature_node *n, const void *event)
{
	const struct host_check_result *r = event;
	struct node_checks *self = n->self;
	struct check_verdict failure;

	if (r->claims != NULL) {
		take_claims(self, r->claims);
		return;
	}
	if (!self->runs || r->nonce != self->order.nonce)
		return;
	if (r->is_listening) {
		caller_ask(n, self->peer, &self->order, self->called);
		return;
	}
	self->runs = false;
	if (!n->is_member)
		return;
	self->has_news |= n->now.mono_ms >= self->began_ms + EVIDENCE_EXPIRY_MS;
	failure = judge_host(n, r);
	note(n, CHECK_HOST, failure.cause != NULL ? CHECK_MISSED : CHECK_PASSED,
	     &failure);
	judge_ports(n, r);
	if (self->checks_programs)
		judge_programs(n, r);
	if (self->order.takes_visits)
		judge_visitors(n, r);
	take_down_hosts(n, r);
	take_exposed(self, r);
}

static void
checks_take_probes(struct feature_node *n, const struct call_result *r)
{
	struct node_checks *self = n->self;

	self->has_news |= prober_take_result(&self->prober, r, n->now.mono_ms);
}

static bool
checks_take_packet(struct feature_node *n, struct bytes packet)
{
	struct node_checks *self = n->self;
	uint64_t nonce = 0;

	if (!caller_take_packet(n, packet, &nonce))
		return false;
	self->peer_has_sent |= self->runs && nonce == self->order.nonce;
	return true;
}

/* ---- steps --------------------------------------------------------------- */

static bool
is_on(const struct feature_node *n)
{
	return n->can_check && n->is_member && !n->is_removed && !n->stops &&
	       n->agent != NULL && n->has_containers;
}

/* A deployment waits for the verdicts on its ports. */
static void
notice_new_ports(struct feature_node *n)
{
	struct node_checks *self = n->self;
	const bool serves = agent_proxy(n->agent).serves;
	struct host_check_order o = { 0 };

	if (!n->has_networks || self->has_new_ports ||
	    (self->view_generation == n->view_generation &&
	     self->proxy_serves == serves))
		return;
	self->view_generation = n->view_generation;
	self->proxy_serves = serves;
	exposed_choose(n, &o);
	self->has_new_ports = exposed_ports_hash(&o.exposed) !=
			      exposed_ports_hash(&self->order.exposed);
}

/* One run includes all checks except the overlay check. After a miss, new ports
 * wait for its repetition, which must not come early. */
static uint64_t
run_due_ms(struct node_checks *self)
{
	uint64_t due_ms = UINT64_MAX;

	if (!self->runs && self->has_new_ports &&
	    self->host.evidence.misses + self->ports.evidence.misses == 0)
		due_ms = self->began_ms + EARLY_MS;
	for (enum check_kind k = 0; !self->runs && k < ARRAY_LEN(names); k++)
		if (k != CHECK_OVERLAY)
			due_ms = min_u64(
				due_ms,
				evidence_due_ms(&check_of(self, k)->evidence,
						k));
	return due_ms;
}

static uint64_t
overlay_due_ms(const struct feature_node *n)
{
	const struct node_checks *self = n->self;

	if (!n->has_networks)
		return UINT64_MAX;
	return self->overlay.is_needless
		       ? self->overlay.evidence.checked_ms + EVIDENCE_REPORT_MS
		       : evidence_due_ms(&self->overlay.evidence,
					 CHECK_OVERLAY);
}

static void
checks_step(struct feature_node *n)
{
	struct node_checks *self = n->self;
	const uint64_t now_ms = n->now.mono_ms;
	const int64_t lead_ms = now_lead_ms(n->now);

	if (!is_on(n))
		return;
	if (n->has_session && is_alone(n))
		self->alone_ms = 0;
	notice_new_ports(n);
	prober_step(&self->prober, n);
	if (run_due_ms(self) <= now_ms ||
	    (!self->runs && is_isolated(n) != self->was_isolated))
		begin_run(n);
	if (overlay_due_ms(n) == 0)
		self->overlay.evidence.checked_ms = now_ms + ECHOES_MS / 2;
	else if (overlay_due_ms(n) <= now_ms)
		check_overlay(n);
	if (!self->has_news &&
	    now_ms < self->reported_ms + EVIDENCE_REPORT_MS &&
	    llabs(lead_ms - self->lead_ms) <= CLOCK_SLACK_MS)
		return;
	self->has_news = false;
	self->reported_ms = now_ms;
	self->lead_ms = lead_ms;
	n->report_changed(n);
}

static uint64_t
checks_deadline(const struct feature_node *n)
{
	struct node_checks *self = n->self;

	if (!is_on(n))
		return UINT64_MAX;
	return min_u64(min_u64(run_due_ms(self), overlay_due_ms(n)),
		       min_u64(prober_deadline(&self->prober),
			       self->reported_ms + EVIDENCE_REPORT_MS));
}

static void *
checks_make_report(struct feature_node *n)
{
	struct node_checks *self = n->self;
	const uint64_t now_ms = n->now.mono_ms;
	struct checks_report r = {
		.wall_ns = n->now.wall_ns,
		.disk_age_ms = evidence_age_ms(n->disk, now_ms),
		.is_stuck = self->runs &&
			    now_ms >= self->began_ms + EVIDENCE_EXPIRY_MS,
		.open_nodes = self->open_nodes,
		.closed_nodes = self->closed_nodes,
		.exposed = self->exposed,
		.claims = self->claims,
		.probes = prober_report(&self->prober, n->arena),
		.visit_age_ms = evidence_age_ms(&self->visited, now_ms),
	};

	for (enum check_kind k = 0; k < ARRAY_LEN(names); k++) {
		const struct local_check *c = check_of(self, k);
		struct check_verdict v = { 0 };

		if (c->evidence.has_failed)
			v = c->failure;
		v.check = names[k];
		v.age_ms = evidence_age_ms(&c->evidence, now_ms);
		if (has_verdict(c))
			*array_push(&r.verdicts, n->arena) = v;
	}
	return n->can_check ? model_dup(&checks_report_type, &r, n->arena)
			    : NULL;
}

static void
checks_load(struct feature_node *n, const void *row, size_t len)
{
	struct node_checks *self = n->self;

	ports_unpack_exemptions(&self->histories, (struct bytes){ row, len });
}

static void
checks_fini(void *part)
{
	struct node_checks *self = part;

	for (enum check_kind k = 0; k < ARRAY_LEN(names); k++)
		arena_fini(&check_of(self, k)->arena);
	arena_fini(&self->run_arena);
	arena_fini(&self->exposed_arena);
	arena_fini(&self->claims_arena);
	arena_fini(&self->report_arena);
	arena_fini(&self->prober.arena);
}

/* An order without ports makes the driver remove what it has created for
 * them. */
static void
checks_leave(struct feature_node *n)
{
	struct node_checks *self = n->self;
	const bool had_ports =
		self->order.ports.count > 0 || self->order.refuses_visitors;

	if (self->runs || self->began_ms == 0)
		return;
	checks_fini(self);
	*self = (struct node_checks){ .runs = had_ports };
	if (had_ports)
		n->order(n, &self->order);
}

const struct feature_part checks_part = {
	.size = sizeof(struct node_checks),
	.fini = checks_fini,
	.step = checks_step,
	.deadline = checks_deadline,
	.leave = checks_leave,
	.load = checks_load,
	.take_event = checks_take_result,
	.take_result = checks_take_probes,
	.take_packet = checks_take_packet,
	.orders_for = checks_orders_for,
	.take_orders = checks_take_orders,
	.report = checks_make_report,
};

/* ---- for other features -------------------------------------------------- */

static struct node_checks *
self_of(const struct feature_node *n)
{
	return n->parts[feature_index(&checks_feature)];
}

void
checks_hurry(struct feature_node *n, const char *address)
{
	struct node_checks *self = self_of(n);
	struct ip ip;

	self->is_urgent = address != NULL;
	self->host.evidence.pace = self->ports.evidence.pace =
		self->is_urgent ? PACE_URGENT : PACE_USUAL;
	self->calls_own_address &= self->is_urgent;
	self->held[0] = '\0';
	if (self->is_urgent && ip_parse(address, &ip) && ip_is_v4(&ip))
		ip_v4_format(ip_v4(&ip), self->held);
}

bool
checks_are_urgent(const struct feature_node *n)
{
	return self_of(n)->is_urgent;
}

const char *
checks_why_unfit(const struct feature_node *n)
{
	for (enum check_kind k = 0; k < ARRAY_LEN(names); k++) {
		const struct local_check *c = check_of(self_of(n), k);

		if (c->evidence.has_failed && c->unfit != NULL)
			return c->unfit;
	}
	return NULL;
}

bool
checks_refuse_visitors(const struct feature_node *n)
{
	return self_of(n)->order.refuses_visitors;
}
