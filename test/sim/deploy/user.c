/* user.c - deploys versions; see deploy.h. */
#include <stdio.h>
#include <stdlib.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/status.h"
#include "core/node/node_impl.h"
#include "core/protocol/stack.h"
#include "test/sim/deploy/deploy.h"

#define FINISH_US (20 * US_PER_S)

const char *const member_names[MEMBERS] = { DEPLOY_STACK "_db",
					    DEPLOY_STACK "_migrate",
					    DEPLOY_STACK "_web",
					    DEPLOY_STACK "_agent" };

void
deploy_init(struct world *w)
{
	struct deploys *d = w->deploys = mem_new(sizeof(*d));

	d->replicas = 1 + (int)dice(w, 4);
	d->parallelism = 1 + (dice(w, 3) == 0);
	d->starts_first = dice(w, 4) == 0;
	d->rolls_back = dice(w, 3) == 0;
	d->by_dns = dice(w, 2) == 0;
	d->host_port = !d->starts_first && dice(w, 2) == 0;
}

void
deploy_fini(struct world *w)
{
	mem_free(w->deploys);
}

uint64_t
deploy_variable(const struct task_spec *t, char letter)
{
	const struct container_spec *c = t->container;

	for (uint32_t i = 0; c != NULL && i < c->env.count; i++)
		if (c->env.v[i][0] == letter && c->env.v[i][1] == '=')
			return strtoull(c->env.v[i] + 2, NULL, 10);
	return 0;
}

/* ---- the stack ----------------------------------------------------------- */

static const char *
task_text(const struct deploys *d, enum member m, struct arena *a)
{
	struct release r = d->sent[m];

	return arena_printf(
		a,
		"{\"ContainerSpec\":{\"Image\":\"img:%d\",\"Env\":[\"V=%d\","
		"\"C=%d\",\"D=%d\",\"M=%d\"]%s%s},\"Networks\":[{\"Target\":"
		"\"" DEPLOY_STACK "_net\"}],\"RestartPolicy\":{\"Delay\":"
		"1000000000}%s}",
		r.conduct == CONDUCT_NO_IMAGE ? MISSING_IMAGE
					      : (int)(r.number % 2),
		(int)r.number, r.conduct,
		m == WEB ? (int)d->sent[DB].number : 0,
		m == WEB ? (int)d->sent[MIGRATE].number : 0,
		r.conduct == CONDUCT_SICK
			? ",\"Healthcheck\":{\"Test\":[\"CMD\",\"x\"],"
			  "\"Interval\":1500000000,\"Retries\":2}"
			: "",
		m == WEB ? ",\"Configs\":[{\"ConfigName\":\"" DEPLOY_STACK
			   "_conf\",\"File\":{\"Name\":\"/c\",\"UID\":\"0\","
			   "\"GID\":\"0\"}}]"
			 : "",
		r.conduct == CONDUCT_NO_NODE
			? ",\"Resources\":{\"Reservations\":{\"NanoCPUs\":"
			  "900000000000}}"
			: "");
}

static const char *
mode_text(const struct deploys *d, enum member m, struct arena *a)
{
	if (m == MIGRATE)
		return "\"Mode\":{\"ReplicatedJob\":{}}";
	return arena_printf(
		a,
		"\"Mode\":{%s},\"UpdateConfig\":{\"Parallelism\":%d,\"Order\":"
		"\"%s\",\"Monitor\":%d000000000,\"FailureAction\":\"%s\"},"
		"\"RollbackConfig\":{\"Parallelism\":%d,\"Monitor\":"
		"%d000000000}%s",
		m == AGENT ? "\"Global\":{}"
			   : arena_printf(a, "\"Replicated\":{\"Replicas\":%d}",
					  m == WEB ? d->replicas : 1),
		d->parallelism, d->starts_first ? "start-first" : "stop-first",
		MONITOR_S, d->rolls_back ? "rollback" : "pause", d->parallelism,
		MONITOR_S,
		d->host_port && m != WEB
			? arena_printf(a,
				       ",\"EndpointSpec\":{\"Ports\":[{"
				       "\"TargetPort\":80,\"PublishedPort\":%d,"
				       "\"PublishMode\":\"host\"}]}",
				       7000 + m)
		: d->by_dns ? ",\"EndpointSpec\":{\"Mode\":\"dnsrr\"}"
			    : "");
}

#define OURS "\"Labels\":{\"" STACK_LABEL "\":\"" DEPLOY_STACK "\""

/* The label "note" changes the spec, and no task. */
static void
put_service(struct world *w, enum member m, struct arena *a, struct buf *out)
{
	buf_printf(out,
		   "%s{\"Spec\":{\"Name\":\"%s\"," OURS
		   ",\"note\":\"%d\"%s%s},\"TaskTemplate\":%s,%s}}",
		   m > 0 ? "," : "", member_names[m],
		   w->calm ? 0 : (int)dice(w, 2), features_mode_label(w->seed),
		   m == WEB ? ",\"" STACK_DEPENDS_LABEL
			      "\":\"db:service_healthy,migrate:service_"
			      "completed_successfully\""
			    : "",
		   task_text(w->deploys, m, a), mode_text(w->deploys, m, a));
}

static void
on_answer(struct world *w, void *ctx, uint64_t arg, const struct answer *a)
{
	(void)ctx, (void)arg;
	world_trace(w, "deploy: %d %.*s", a->status,
		    a->status == 200 ? 0 : (int)a->len, a->body);
}

static void
send_stack(struct world *w, struct host *h)
{
	const struct deploys *d = w->deploys;
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf body = { 0 };
	struct question q = { .op = OP_STACK_DEPLOY,
			      .target = DEPLOY_STACK,
			      .fn = on_answer };

	/* Any four digits are base64. */
	buf_printf(&body,
		   "{\"Name\":\"" DEPLOY_STACK
		   "\",\"Networks\":[{\"Name\":\"" DEPLOY_STACK
		   "_net\",\"Driver\":\"overlay\",\"Internal\":%s," OURS
		   "}}],\"Configs\":[{\"Name\":\"" DEPLOY_STACK
		   "_conf\",\"Data\":\"%04d\"," OURS "}}],\"Services\":[",
		   d->internal ? "true" : "false", (int)d->sent[WEB].number);
	for (int m = 0; m < MEMBERS; m++)
		put_service(w, (enum member)m, &a, &body);
	buf_puts(&body, "]}");
	q.body = buf_cstr(&body);
	(void)ask(h, &q);
}

static enum conduct
some_conduct(struct world *w, enum member m)
{
	static const enum conduct bad[] = { CONDUCT_SICK, CONDUCT_SICK,
					    CONDUCT_EXITS, CONDUCT_NO_IMAGE,
					    CONDUCT_NO_NODE };

	if (w->deploys->sent[m].number == 0 || !chance(w, m < WEB ? 4 : 2))
		return m == MIGRATE ? CONDUCT_COMPLETES : CONDUCT_WORKS;
	return m == MIGRATE ? CONDUCT_EXITS : bad[dice(w, ARRAY_LEN(bad))];
}

static bool
is_good(enum conduct c)
{
	return c == CONDUCT_WORKS || c == CONDUCT_COMPLETES;
}

/* A new network changes all services, and WEB changes each time. */
static void
make_release(struct world *w)
{
	struct deploys *d = w->deploys;
	bool all = chance(w, 8);

	d->internal ^= all;
	d->last_number++;
	for (int m = 0; m < MEMBERS; m++)
		if (all || m == WEB || !is_good(d->sent[m].conduct) ||
		    chance(w, m == AGENT ? 2 : 5))
			d->sent[m] = (struct release){
				d->last_number, some_conduct(w, (enum member)m)
			};
}

/* ---- single services ----------------------------------------------------- */

static void
roll_back(struct host *h, const struct service *s)
{
	char version[24];
	const struct question q = { .op = OP_SERVICE_UPDATE,
				    .target = s->head.id,
				    .query = { { "rollback", "previous" },
					       { "version", version } },
				    .query_count = 2,
				    .body = "{}",
				    .fn = on_answer };

	snprintf(version, sizeof(version), "%d", (int)s->head.version.index);
	(void)ask(h, &q);
}

/* The tag has moved each time. The update is forced, or it only scales. The
 * daemon adds the pin to a request; this does it in its place. */
static void
change_plain(struct world *w, struct host *h, const struct service *s)
{
	owned(arena_fini) struct arena a = { 0 };
	int tag = (int)++w->next_rev;
	int force = s == NULL || dice(w, 2) == 0
			    ? tag
			    : (int)s->spec.task.force_update;
	const struct image_pin pin = { .digest = arena_printf(
					       &a, "sha256:%064d", tag) };
	struct kvs query =
		image_pin_write(&(struct kvs){ 0 }, "img:2", &pin, &a);
	struct question q = { .op = OP_SERVICE_CREATE,
			      .query = { query.v[0] },
			      .query_count = 1,
			      .fn = on_answer };

	q.body = arena_printf(
		&a,
		"{\"Name\":\"" PLAIN "\",\"Labels\":{\"note\":\"%d\"},"
		"\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"img:2\"},"
		"\"ForceUpdate\":%d},\"Mode\":{\"Replicated\":{\"Replicas\":"
		"%d}}}",
		tag, force, (int)dice(w, 4));
	if (s != NULL) {
		q.op = OP_SERVICE_UPDATE;
		q.target = s->head.id;
		q.query[q.query_count++] =
			(struct kv){ "version",
				     arena_printf(&a, "%d",
						  (int)s->head.version.index) };
	}
	(void)ask(h, &q);
}

/* Changes only labels, while the update of a bad version is under way. */
static void
on_again(struct world *w, void *ctx, uint64_t arg)
{
	struct host *h = admin_leader(w);

	(void)ctx, (void)arg;
	if (h != NULL && !w->leaving && !w->calm)
		send_stack(w, h);
}

void
deploy_command(struct world *w)
{
	struct host *h = admin_leader(w);
	uint64_t what = dice(w, 12);
	const struct service *s;

	if (h == NULL || w->leaving)
		return;
	s = state_named(node_state(h->node), OBJECT_SERVICE,
			what <= 2   ? PLAIN
			: what == 3 ? member_names[AGENT]
				    : member_names[WEB]);
	if (what < 2) {
		change_plain(w, h, s);
	} else if (what <= 4 && s != NULL) {
		roll_back(h, s);
	} else {
		if (what > 7 || w->deploys->last_number == 0)
			make_release(w);
		send_stack(w, h);
		if (w->deploys->sent[WEB].conduct == CONDUCT_SICK)
			world_at(w, NULL, w->us + dice(w, 3 * US_PER_S),
				 on_again, NULL, 0);
	}
}

/* ---- the end ------------------------------------------------------------- */

static bool
runs(const struct state *st, enum member m, uint64_t number)
{
	const struct service *s =
		state_named(st, OBJECT_SERVICE, member_names[m]);
	struct task_span all = { 0 };

	if (s != NULL)
		all = state_tasks_of_service(st, s->head.id);
	for (size_t i = 0; i < all.count; i++)
		if (task_is_wanted(all.v[i]) &&
		    deploy_variable(&all.v[i]->spec, 'V') != number)
			return false;
	return s != NULL && deploy_variable(&s->spec.task, 'V') == number &&
	       !update_is_paused(s) && (s->fallback == NULL || m == AGENT);
}

static bool
has_active_node(const struct state *st)
{
	for (size_t i = 0; i < state_count(st, OBJECT_NODE); i++) {
		const struct node_object *n = state_at(st, OBJECT_NODE, i);

		if (n->status.state == NODE_READY &&
		    n->spec.availability == NODE_ACTIVE)
			return true;
	}
	return false;
}

/* The last deployment may still meet a task that a fault has ended. */
const char *
deploy_rest(struct world *w, const struct state *st, char *why, size_t size)
{
	struct deploys *d = w->deploys;
	int m = 0;

	if (d == NULL)
		return NULL;
	if (d->finish_us == 0)
		make_release(w);
	while (m < MEMBERS && runs(st, (enum member)m, d->sent[m].number))
		m++;
	if (m == MEMBERS || (d->finish_us != 0 && !has_active_node(st)))
		return NULL;
	snprintf(why, size, "%s does not run its last version",
		 member_names[m]);
	if (w->us >= d->finish_us) {
		d->finish_us = w->us + FINISH_US;
		send_stack(w, admin_leader(w));
	}
	return why;
}
