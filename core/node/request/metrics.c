/* metrics.c - see metrics.h. Names, units and labels follow Prometheus'
 * conventions. To add a metric, write its reader and a row of the table. */
#include "core/node/request/metrics.h"

#include <string.h>

#include "core/api/control.h"
#include "core/api/problems/problems.h"
#include "core/base/check.h"
#include "core/base/printable.h"
#include "core/base/str.h"
#include "core/manager/controllers.h"
#include "core/model/cert.h"
#include "core/node/request/request.h"

#define LABELS_MAX 3

struct metric;

struct scrape {
	struct node *n;
	const struct host_metrics *host;
	struct buf *out;
	const struct metric *metric;
	bool begun; /* has written the metric's help and type */
};

/* The nodes that have a metric. */
enum metric_of { OF_EACH = 1, OF_MANAGERS, OF_LEADER };

struct metric {
	const char *name, *type;
	enum metric_of of;
	const char *help;
	/* One of these reads it. */
	double (*value)(const struct scrape *s); /* one value without labels */
	double (*container)(const struct container_metrics *c);
	double (*service)(const struct node *n, const struct service *s);
	void (*several)(struct scrape *s); /* calls put() */
};

/* ---- the format --------------------------------------------------------- */

static void
put_label(struct buf *out, const struct kv *label)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *value = printable_line(&a, str_or(label->value, ""), '?');

	buf_printf(out, "%s=\"", label->key);
	for (const char *at = value; *at != '\0'; at++)
		if (*at == '"' || *at == '\\')
			buf_printf(out, "\\%c", *at);
		else
			buf_putc(out, *at);
	buf_putc(out, '"');
}

/* Writes one value. Labels end with the first one without a key. */
static void
put(struct scrape *s, double value, const struct kv labels[LABELS_MAX])
{
	const struct metric *m = s->metric;

	if (!s->begun)
		buf_printf(s->out, "# HELP %s %s%s\n# TYPE %s %s\n", m->name,
			   m->help,
			   m->of == OF_LEADER ? " Only the leader reports it."
					      : "",
			   m->name, m->type);
	s->begun = true;
	buf_puts(s->out, m->name);
	for (size_t i = 0; i < LABELS_MAX && labels[i].key != NULL; i++) {
		buf_putc(s->out, i == 0 ? '{' : ',');
		put_label(s->out, &labels[i]);
	}
	if (labels[0].key != NULL)
		buf_putc(s->out, '}');
	buf_printf(s->out, " %.15g\n", value);
}

#define PUT(s, value, ...)                                                     \
	put(s, (double)(value), (const struct kv[LABELS_MAX]){ __VA_ARGS__ })

/* ---- each node ---------------------------------------------------------- */

static void
build_info(struct scrape *s)
{
	PUT(s, 1, { "version", s->n->host.version });
}

static double
disk_size(const struct scrape *s)
{
	return (double)s->host->disk_bytes;
}

static double
disk_free(const struct scrape *s)
{
	return (double)s->host->disk_free_bytes;
}

/* Unknown until the host was measured twice. */
static void
host_cpu(struct scrape *s)
{
	if (s->n->host.usage.memory_bytes > 0)
		PUT(s, (double)s->n->host.usage.cpu_permille / 1000, { 0 });
}

static void
host_memory(struct scrape *s)
{
	if (s->n->host.usage.memory_bytes > 0)
		PUT(s, s->n->host.usage.memory_bytes, { 0 });
}

static double
images(const struct scrape *s)
{
	return (double)s->n->host.image_count;
}

static double
containers(const struct scrape *s)
{
	return (double)s->host->container_count;
}

static void
site_certs(struct scrape *s)
{
	state_each (struct site_cert, c, s->n->state, OBJECT_CERT) {
		int64_t until_s = c->pair.not_after / NS_PER_S;

		if (until_s > 0 && !c->is_unused)
			PUT(s, until_s, { "name", c->name });
	}
}

static void
certificate(struct scrape *s)
{
	const struct certificate *c =
		s->n->identity != NULL ? identity_certificate(s->n) : NULL;
	int64_t until_s = c != NULL ? c->not_after / NS_PER_S : 0;

	if (until_s > 0)
		PUT(s, until_s, { 0 });
}

static double
links(const struct scrape *s)
{
	size_t up = 0;

	for (size_t i = 0; i < s->n->peers.count; i++)
		up += s->n->peers.links[i]->up;
	return (double)up;
}

static void
balancer(struct scrape *s)
{
	const struct view *view = s->n->network.view;
	size_t count = 0, backends = 0;
	const struct fact *facts;

	if (view == NULL)
		return;
	facts = view_last_facts(view, &count);
	for (size_t i = 0; i < count; i++)
		backends += facts[i].key.kind == FACT_BACKEND &&
			    facts[i].value.weight > 0;
	PUT(s, backends, { "type", s->n->host.load_balancer });
}

static double
network_behind(const struct scrape *s)
{
	return s->n->network.view != NULL &&
	       network_generation(s->n) > s->n->network.kernel_generation;
}

static double
container_cpu(const struct container_metrics *c)
{
	return (double)c->cpu_ns / (double)NS_PER_S;
}

static double
container_memory(const struct container_metrics *c)
{
	return (double)c->memory_bytes;
}

static double
container_memory_max(const struct container_metrics *c)
{
	return (double)c->memory_max_bytes;
}

static double
container_received(const struct container_metrics *c)
{
	return (double)c->received_bytes;
}

static double
container_sent(const struct container_metrics *c)
{
	return (double)c->sent_bytes;
}

/* ---- managers ----------------------------------------------------------- */

static double
raft_leads(const struct scrape *s)
{
	return s->n->controllers != NULL;
}

static double
raft_knows_leader(const struct scrape *s)
{
	return consensus_leader(s->n) != NULL;
}

static double
raft_term_now(const struct scrape *s)
{
	return (double)raft_term(s->n->raft);
}

static double
raft_written(const struct scrape *s)
{
	return (double)raft_last_index(s->n->raft);
}

static double
raft_committed(const struct scrape *s)
{
	return (double)raft_commit(s->n->raft);
}

/* A manager has no list while it follows a leader or waits for an election. */
static bool
find_problems(struct node *n, struct arena *a, struct problems *ret)
{
	struct control_env env;

	if (n->controllers == NULL && !n->journal.logged)
		return false;
	env = request_env_for_problems(n);
	*ret = problems_find(&env, a);
	return true;
}

static void
problem_count(struct scrape *s)
{
	owned(arena_fini) struct arena a = { 0 };
	struct problems all;

	if (find_problems(s->n, &a, &all))
		PUT(s, all.count, { 0 });
}

static void
each_problem(struct scrape *s)
{
	owned(arena_fini) struct arena a = { 0 };
	struct problems all;

	if (!find_problems(s->n, &a, &all))
		return;
	for (size_t i = 0; i < all.count; i++)
		PUT(s, 1, { "kind", all.v[i].kind },
		    { "name", all.v[i].real_name }, { "id", all.v[i].id });
}

/* ---- the leader --------------------------------------------------------- */

static double
members(const struct scrape *s)
{
	return raft_members(s->n->raft)->count;
}

static double
members_reachable(const struct scrape *s)
{
	const struct raft_members *all = raft_members(s->n->raft);
	struct raft_peer_status peer;
	uint32_t count = 0;

	for (uint32_t i = 0; i < all->count; i++)
		count +=
			all->id[i] == s->n->raft_id ||
			(raft_peer_status(s->n->raft, all->id[i], &peer) == 0 &&
			 peer.active);
	return count;
}

static void
nodes(struct scrape *s)
{
	const struct state *state = s->n->state;

	for (int k = 1; k < (int)node_state_names.count; k++) {
		size_t count = 0;

		for (size_t i = 0; i < state_count(state, OBJECT_NODE); i++)
			count += ((const struct node_object *)state_at(
					  state, OBJECT_NODE, i))
					 ->status.state == k;
		PUT(s, count, { "state", enum_name(&node_state_names, k) });
	}
}

static double
tasks_desired(const struct node *n, const struct service *s)
{
	struct service_status count;

	control_count_tasks(n->state, s, &count);
	/* A job that is nearly complete runs fewer tasks concurrently. */
	if (s->job != NULL && !mode_is_per_node(mode_of(&s->spec)))
		count.desired_tasks =
			min_u64(count.desired_tasks,
				job_completions(&s->spec) -
					min_u64(count.completed_tasks,
						job_completions(&s->spec)));
	return (double)count.desired_tasks;
}

static double
tasks_running(const struct node *n, const struct service *s)
{
	struct service_status count;

	control_count_tasks(n->state, s, &count);
	return (double)count.running_tasks;
}

static double
tasks_healthy(const struct node *n, const struct service *s)
{
	struct task_span span = state_tasks_of_service(n->state, s->head.id);
	size_t count = 0;

	for (size_t i = 0; i < span.count; i++) {
		const struct task *t = span.v[i];

		count += state_task_runs(n->state, t) &&
			 t->desired_state <= TASK_RUNNING &&
			 (str_empty(t->status.health) ||
			  str_eq(t->status.health, "healthy"));
	}
	return (double)count;
}

static double
restarts(const struct node *n, const struct service *s)
{
	return (double)controllers_restarts(n->controllers, s->head.id);
}

static void
update_state(struct scrape *s)
{
	state_each (struct service, x, s->n->state, OBJECT_SERVICE)
		if (x->update_status != NULL && x->update_status->state != 0)
			PUT(s, 1, { "service", x->spec.name },
			    { "state", enum_name(&update_state_names,
						 x->update_status->state) });
}

/* ---- the table ---------------------------------------------------------- */

/* The metrics that only the leader reports apply to the whole cluster. */
/* clang-format off */
static const struct metric metrics[] = {
	{ "swarm_build_info", "gauge", OF_EACH,
	  "The version of swarm; always 1.",
	  .several = build_info },
	{ "swarm_host_cpu_ratio", "gauge", OF_EACH,
	  "Fraction of time that the CPUs of this host are busy.",
	  .several = host_cpu },
	{ "swarm_host_memory_used_bytes", "gauge", OF_EACH,
	  "Memory that is in use on this host.",
	  .several = host_memory },
	{ "swarm_disk_size_bytes", "gauge", OF_EACH,
	  "Size of the file system with images and volumes.",
	  .value = disk_size },
	{ "swarm_disk_free_bytes", "gauge", OF_EACH,
	  "Free space of that file system.",
	  .value = disk_free },
	{ "swarm_images", "gauge", OF_EACH,
	  "Images on this host.",
	  .value = images },
	{ "swarm_certificate_expiry_timestamp_seconds", "gauge", OF_EACH,
	  "When the certificate of this node expires.",
	  .several = certificate },
	{ "swarm_links", "gauge", OF_EACH,
	  "Connections to other nodes.",
	  .value = links },
	{ "swarm_load_balancer_backends", "gauge", OF_EACH,
	  "Tasks that the load balancer of this host sends connections "
	  "to, once per address and port.",
	  .several = balancer },
	{ "swarm_network_behind", "gauge", OF_EACH,
	  "1 while a network change has not been applied to the kernel.",
	  .value = network_behind },
	{ "swarm_containers_running", "gauge", OF_EACH,
	  "Containers that run on this host.",
	  .value = containers },
	{ "swarm_container_cpu_seconds_total", "counter", OF_EACH,
	  "CPU time that a container has used.",
	  .container = container_cpu },
	{ "swarm_container_memory_bytes", "gauge", OF_EACH,
	  "Memory that a container uses, excluding the page cache.",
	  .container = container_memory },
	{ "swarm_container_memory_limit_bytes", "gauge", OF_EACH,
	  "Memory that a container may use.",
	  .container = container_memory_max },
	{ "swarm_container_network_receive_bytes_total", "counter", OF_EACH,
	  "Bytes that a container has received.",
	  .container = container_received },
	{ "swarm_container_network_transmit_bytes_total", "counter", OF_EACH,
	  "Bytes that a container has sent.",
	  .container = container_sent },
	{ "swarm_raft_is_leader", "gauge", OF_MANAGERS,
	  "1 on the leader, 0 on other managers.",
	  .value = raft_leads },
	{ "swarm_raft_has_leader", "gauge", OF_MANAGERS,
	  "1 if this manager knows a leader.",
	  .value = raft_knows_leader },
	{ "swarm_raft_term", "gauge", OF_MANAGERS,
	  "Raft term; it grows with each election.",
	  .value = raft_term_now },
	{ "swarm_raft_last_index", "gauge", OF_MANAGERS,
	  "Last entry of the raft log of this manager.",
	  .value = raft_written },
	{ "swarm_raft_commit_index", "gauge", OF_MANAGERS,
	  "Last entry that this manager knows to be committed.",
	  .value = raft_committed },
	{ "swarm_problems", "gauge", OF_MANAGERS,
	  "Problems of the cluster. Only the leader reports it, or a manager "
	  "that finds no leader.",
	  .several = problem_count },
	{ "swarm_site_certificate_expiry_timestamp_seconds", "gauge", OF_LEADER,
	  "When the certificate of a host name expires.",
	  .several = site_certs },
	{ "swarm_problem", "gauge", OF_MANAGERS,
	  "1 for each of those problems.",
	  .several = each_problem },
	{ "swarm_raft_members", "gauge", OF_LEADER,
	  "Managers that are members of the raft.",
	  .value = members },
	{ "swarm_raft_members_reachable", "gauge", OF_LEADER,
	  "Members that respond to the leader, including the leader.",
	  .value = members_reachable },
	{ "swarm_nodes", "gauge", OF_LEADER,
	  "Nodes by state.",
	  .several = nodes },
	{ "swarm_service_tasks_desired", "gauge", OF_LEADER,
	  "Tasks that a service should have.",
	  .service = tasks_desired },
	{ "swarm_service_tasks_running", "gauge", OF_LEADER,
	  "Tasks of a service that run.",
	  .service = tasks_running },
	{ "swarm_service_tasks_healthy", "gauge", OF_LEADER,
	  "Running tasks that pass their health check or have none.",
	  .service = tasks_healthy },
	{ "swarm_service_restarts_total", "counter", OF_LEADER,
	  "Tasks that exited and were replaced, as counted by this leader.",
	  .service = restarts },
	{ "swarm_service_update_state", "gauge", OF_LEADER,
	  "1 for the state of the last update of a service.",
	  .several = update_state },
};
/* clang-format on */

static bool
has(const struct node *n, enum metric_of of)
{
	switch (of) {
	case OF_EACH:
		return true;
	case OF_MANAGERS:
		return n->raft != NULL;
	case OF_LEADER:
		return n->raft != NULL && n->controllers != NULL;
	}
	unreachable();
}

static void
read_metric(struct scrape *s)
{
	const struct metric *m = s->metric;
	const struct host_metrics *h = s->host;

	if (m->value != NULL)
		put(s, m->value(s), (const struct kv[LABELS_MAX]){ 0 });
	if (m->several != NULL)
		m->several(s);
	for (size_t i = 0; m->container != NULL && i < h->container_count; i++)
		PUT(s, m->container(&h->containers[i]),
		    { "container", h->containers[i].name },
		    { "service", h->containers[i].service });
	for (size_t i = 0;
	     m->service != NULL && i < state_count(s->n->state, OBJECT_SERVICE);
	     i++) {
		const struct service *x =
			state_at(s->n->state, OBJECT_SERVICE, i);

		PUT(s, m->service(s->n, x), { "service", x->spec.name });
	}
}

void
node_metrics(struct node *n, const struct host_metrics *host, struct buf *out)
{
	for (size_t i = 0; i < ARRAY_LEN(metrics); i++) {
		struct scrape s = {
			.n = n, .host = host, .out = out, .metric = &metrics[i]
		};

		if (has(n, metrics[i].of))
			read_metric(&s);
	}
}
