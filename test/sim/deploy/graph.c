/*
 * graph.c - a user whose services depend on each other in a random graph, with
 * every form of depends_on. The user deploys them on a new network, updates
 * some of them, and stops and starts all. The rules:
 *
 *  order  When a container starts, each condition holds along all chains from
 *         its service, for the versions that are being deployed.
 *  graph  All services start in the end.
 */
#include "core/base/str.h"
#include "core/model/compose_names.h"
#include "core/protocol/stack.h"
#include "test/sim/deploy/deploy.h"
#include "test/sim/record.h"

#define VERTICES_MAX 6
#define WORK_MAX_S 12
#define LIMIT_S 300
#define NETWORK RECORD_STACK "_graph"
#define SUBNET                                                                 \
	"172.29.0.0/24" /* the default one of some seeds is too small          \
			 */

enum edge { EDGE_NONE, EDGE_STARTED, EDGE_HEALTHY, EDGE_COMPLETED };
static const char *const conditions[] = {
	[EDGE_STARTED] = "service_started",
	[EDGE_HEALTHY] = "service_healthy",
	[EDGE_COMPLETED] = "service_completed_successfully",
};

enum nature { NATURE_PLAIN, NATURE_CHECKED, NATURE_JOB, NATURES };

struct vertex {
	enum nature nature;
	bool has_network;
	/* To the vertices before it. */
	enum edge needs[VERTICES_MAX];
	bool is_optional[VERTICES_MAX]; /* as in a list of names */
	uint64_t version;
	/* When that version has started, and when it is healthy or has
	 * completed. UINT64_MAX: it has not started. */
	uint64_t started_us, done_us;
};

struct graph {
	struct vertex v[VERTICES_MAX];
	int count;
};

/* ---- containers ---------------------------------------------------------- */

void
graph_note_task(struct container *c, const struct task *t)
{
	c->graph_vertex = (int)deploy_variable(&t->spec, 'G');
	c->graph_version = deploy_variable(&t->spec, 'H');
}

static void
check_chains(struct world *w, int from)
{
	const struct vertex *all = w->graph->v;
	bool is_reached[VERTICES_MAX] = { false };

	is_reached[from] = true;
	for (int i = from; i > 0; i--)
		for (int k = 0; is_reached[i] && k < i; k++) {
			const enum edge e = all[i].needs[k];

			is_reached[k] |= e != EDGE_NONE;
			if (e != EDGE_NONE &&
			    w->us < (e == EDGE_STARTED ? all[k].started_us
						       : all[k].done_us))
				world_fail(w,
					   "order: g%d starts, but g%d needs "
					   "g%d:%s",
					   from, i, k, conditions[e]);
		}
}

void
graph_begin_run(struct world *w, struct container *c)
{
	struct vertex *x;

	if (c->graph_vertex == 0)
		return;
	x = &w->graph->v[c->graph_vertex - 1];
	if (c->graph_version != x->version || x->started_us != UINT64_MAX)
		return;
	check_chains(w, c->graph_vertex - 1);
	x->started_us = w->us;
	x->done_us = w->us + dice(w, WORK_MAX_S * US_PER_S);
	if (x->nature == NATURE_JOB)
		c->exit_us = x->done_us;
	else if (x->nature == NATURE_CHECKED)
		c->ready_us = x->done_us;
}

/* ---- the user ------------------------------------------------------------ */

static void
choose(struct world *w, struct graph *g)
{
	g->count = 3 + (int)dice(w, VERTICES_MAX - 2);
	for (int i = 0; i < g->count; i++) {
		struct vertex *x = &g->v[i];

		x->nature = (enum nature)dice(w, NATURES);
		x->has_network = dice(w, 4) != 0;
		for (int k = 0; k < i; k++) {
			if (dice(w, 4) >= (k == i - 1 ? 3 : 1))
				continue;
			x->is_optional[k] = dice(w, 2) == 0;
			x->needs[k] = EDGE_STARTED;
			if (g->v[k].nature != NATURE_PLAIN && dice(w, 4) != 0)
				x->needs[k] = g->v[k].nature == NATURE_JOB
						      ? EDGE_COMPLETED
						      : EDGE_HEALTHY;
		}
	}
}

static const char *
depends_of(struct world *w, const struct vertex *x)
{
	const char *text = "";

	for (int k = 0; k < VERTICES_MAX; k++)
		if (x->needs[k] != EDGE_NONE)
			text = FORMAT(w, "%s%sg%d:%s:false%s", text,
				      *text != '\0' ? "," : "", k,
				      conditions[x->needs[k]],
				      x->is_optional[k] ? STACK_DEPENDS_OPTIONAL
							: "");
	return text;
}

static const char *
service(struct world *w, int at)
{
	const struct vertex *x = &w->graph->v[at];

	return FORMAT(
		w,
		"{\"Spec\":{\"Name\":\"" RECORD_STACK "_g%d\",\"Labels\":{"
		"\"" STACK_LABEL "\":\"" RECORD_STACK
		"\",\"" STACK_DEPENDS_LABEL "\":\"%s\"%s},%s\"TaskTemplate\":{"
		"%s\"ContainerSpec\":{\"Image\":\"img:0\",\"Env\":[\"G=%d\","
		"\"H=%d\",\"K=%d\"]%s}}}}",
		at, depends_of(w, x), features_mode_label(w->seed),
		x->nature == NATURE_JOB ? "\"Mode\":{\"ReplicatedJob\":{}},"
					: "",
		x->has_network ? "\"Networks\":[{\"Target\":\"" NETWORK "\"}],"
			       : "",
		at + 1, (int)x->version,
		x->nature == NATURE_JOB ? CONDUCT_COMPLETES : CONDUCT_WORKS,
		x->nature == NATURE_CHECKED
			? ",\"Healthcheck\":{\"Test\":[\"CMD\",\"x\"],"
			  "\"Interval\":1000000000,\"Retries\":100}"
			: "");
}

static bool
is_done(const struct world *w)
{
	for (int i = 0; i < w->graph->count; i++)
		if (w->us < w->graph->v[i].done_us)
			return false;
	return true;
}

static bool
see_through(struct world *w)
{
	for (int s = 0; !is_done(w); s++) {
		if (s == LIMIT_S)
			world_fail(w, "graph: a service does not start");
		if (!user_wait(w, 1))
			return false;
	}
	return record_see_through(w, 0);
}

/* The first deployment changes all services. */
static bool
deploy(struct world *w, uint64_t version)
{
	const char *services = "";

	for (int i = 0; i < w->graph->count; i++) {
		struct vertex *x = &w->graph->v[i];

		if (version == 1 || dice(w, 2) == 0) {
			x->version = version;
			x->started_us = x->done_us = UINT64_MAX;
		}
		services = FORMAT(w, "%s%s%s", services, i > 0 ? "," : "",
				  service(w, i));
	}
	record_send(
		w,
		(struct question){
			OP_STACK_DEPLOY,
			.body = FORMAT(
				w,
				"{\"Name\":\"" RECORD_STACK "\",\"Networks\":"
				"[{\"Name\":\"" NETWORK "\",\"Driver\":"
				"\"overlay\",\"IPAM\":{\"Config\":[{\"Subnet\":"
				"\"" SUBNET "\"}]},\"Labels\":{\"" STACK_LABEL
				"\":\"" RECORD_STACK "\"}}],\"Services\":[%s]}",
				services) },
		true);
	return see_through(w);
}

static bool
runs_anything(struct world *w)
{
	for (int i = 0; i < w->graph->count; i++)
		if (record_running_task(w, FORMAT(w, RECORD_STACK "_g%d", i)))
			return true;
	return false;
}

/* A job that has completed does not run again. */
static bool
stop_and_start(struct world *w)
{
	record_send(w, (struct question){ .op = OP_STACK_STOP }, true);
	for (int s = 0; s < LIMIT_S && runs_anything(w); s++)
		if (!user_wait(w, 1))
			return false;
	for (int i = 0; i < w->graph->count; i++) {
		struct vertex *x = &w->graph->v[i];

		if (x->nature != NATURE_JOB)
			x->started_us = x->done_us = UINT64_MAX;
	}
	record_send(w, (struct question){ .op = OP_STACK_START }, true);
	return see_through(w);
}

void
graph_trial(struct world *w)
{
	w->graph = arena_alloc(&w->arena, sizeof(*w->graph));
	choose(w, w->graph);
	if (!deploy(w, 1) || !deploy(w, 2) || !stop_and_start(w))
		return;
	record_take_down(w, true);
	(void)record_see_through(w, 0);
}
