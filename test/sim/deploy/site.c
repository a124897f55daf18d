/*
 * site.c - a user who deploys a site that has no visitors, and the proxies'
 * samples of it (core/proxy/samples.h). The rules:
 *
 *  broken    A release that answers only 500 is rolled back.
 *  warm-up   A release that answers 500 or 503 for a while after its start
 *            stays. So does one whose path has always answered 404.
 *  command   A release stays if a user's command migrates its data.
 *  polling   A site that answers gets no samples once it has settled.
 */
#include "core/base/str.h"
#include "core/manager/update/commands.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/protocol/stack.h"
#include "core/proxy/gates.h"
#include "core/proxy/samples.h"
#include "test/sim/deploy/deploy.h"
#include "test/sim/record.h"

#define NAME RECORD_STACK "_site"
#define TICK_US (US_PER_S / 4)
#define ERRORS_MAX_S 10
#define UNAVAILABLE_MAX_S 40
#define COMMAND_MAX_S 90
#define SETTLE_S 15

enum story { STORY_BROKEN, STORY_WARMS_UP, STORY_MIGRATES, STORIES };

struct start {
	const char *task_id;
	uint64_t version, at_us;
};

struct site {
	enum story story;
	bool starts_first, always_warms_up, is_idle;
	uint64_t good_status, warm_status, warm_us;
	uint64_t migrated_us; /* 0: the command has not begun */
	LIST_OF(struct start) starts;
};

/* ---- the application ----------------------------------------------------- */

static void
on_command(struct world *w, void *ctx, uint64_t has_ended)
{
	const struct task *t = ctx;

	for (int i = 0; i < w->host_count; i++)
		if (w->hosts[i].node != NULL &&
		    str_eq(node_id(w->hosts[i].node), t->node_id))
			host_give(&w->hosts[i],
				  &(struct event){ EVENT_EXEC,
						   .exec = &(struct exec_news){
							   t->head.id,
							   has_ended != 0 } });
}

static void
migrate(struct world *w, const struct task *t)
{
	struct task *copy = arena_alloc(&w->arena, sizeof(*copy));

	copy->head.id = arena_strdup(&w->arena, t->head.id);
	copy->node_id = arena_strdup(&w->arena, t->node_id);
	w->site->migrated_us = w->us + (1 + dice(w, COMMAND_MAX_S)) * US_PER_S;
	world_at(w, NULL, w->us, on_command, copy, false);
	world_at(w, NULL, w->site->migrated_us, on_command, copy, true);
}

/* A task starts when it gets its first request. Returns NULL if it is gone. */
static const struct start *
start_of(struct world *w, const char *task_id)
{
	struct site *s = w->site;
	const struct task *t = state_get(user_tables(w), OBJECT_TASK, task_id);
	struct start *ret;

	for (uint32_t i = 0; i < s->starts.count; i++)
		if (str_eq(s->starts.v[i].task_id, task_id))
			return &s->starts.v[i];
	if (t == NULL)
		return NULL;
	ret = array_push(&s->starts, &w->arena);
	*ret = (struct start){ arena_strdup(&w->arena, task_id),
			       deploy_variable(&t->spec, 'S'), w->us };
	if (s->story == STORY_MIGRATES && ret->version == 2 &&
	    s->migrated_us == 0)
		migrate(w, t);
	return ret;
}

static uint64_t
status_of(struct world *w, const char *task_id)
{
	const struct site *s = w->site;
	const struct start *x = start_of(w, task_id);

	if (x == NULL)
		return SAMPLE_CLOSED;
	if (x->version == 2 && s->story == STORY_BROKEN)
		return 500;
	if (x->version == 2 && w->us < s->migrated_us)
		return 500;
	if (s->story == STORY_WARMS_UP && w->us < x->at_us + s->warm_us &&
	    (x->version == 2 || s->always_warms_up))
		return s->warm_status;
	return s->good_status;
}

/* ---- the driver ---------------------------------------------------------- */

static void
sample_backend(struct host *h, struct proxy_backend *b, uint64_t now_ms)
{
	for (uint32_t i = 0; i < b->samples.count; i++) {
		struct task_sample *x = &b->samples.v[i];

		if (sample_due_ms(b, x) > now_ms)
			continue;
		if (h->w->site->is_idle)
			world_fail(h->w, "polling: %s samples a healthy site",
				   h->name);
		sample_note_sent(x, now_ms);
		sample_note_status(b, x, status_of(h->w, x->gate->task_id),
				   now_ms);
	}
}

void
site_sample(struct host *h, struct arena *a, struct proxy_report *r)
{
	struct proxy_table *t = h->proxy;
	const uint64_t now_ms = host_now(h).mono_ms;

	if (h->w->site == NULL || admin_leader(h->w) == NULL)
		return;
	for (uint32_t i = 0; i < t->gates.count; i++) {
		gate_note(t->gates.v[i], 0, now_ms);
		t->gates.v[i]->watch.is_greeted = true;
	}
	for (uint32_t i = 0; i < t->backends.count; i++)
		sample_backend(h, t->backends.v[i], now_ms);
	samples_settle(t);
	(void)gates_settle(t);
	(void)gates_describe(t, now_ms, a, r);
	samples_describe(t, a, &r->news);
}

static void
on_tick(struct world *w, void *ctx, uint64_t arg)
{
	if (w->site == NULL)
		return;
	for (int i = 0; i < w->host_count; i++)
		if (w->hosts[i].node != NULL && w->hosts[i].proxy != NULL)
			routes_report_soon(&w->hosts[i]);
	world_at(w, NULL, w->us + TICK_US, on_tick, ctx, arg);
}

/* ---- the user ------------------------------------------------------------ */

static bool
deploy(struct world *w, int version)
{
	const char *body = FORMAT(
		w,
		"{\"Name\":\"" RECORD_STACK "\",\"Services\":[{\"RollsBack\":"
		"true,\"Spec\":{\"Name\":\"" NAME
		"\",\"Labels\":{\"" STACK_LABEL "\":\"" RECORD_STACK
		"\",\"" STACK_MEANING_LABEL "\":\"compose\"},\"TaskTemplate\":{"
		"\"ContainerSpec\":{\"Image\":"
		"\"img:0\",\"Env\":[\"S=%d\"]}},\"UpdateConfig\":{"
		"\"Parallelism\":1,\"Order\":\"%s\"},\"EndpointSpec\":{"
		"\"Routes\":[{\"Host\":\"site.test\",\"Port\":80,\"TLS\":"
		"\"off\"}]}}}]}",
		version, w->site->starts_first ? "start-first" : "stop-first");

	record_send(w, (struct question){ OP_STACK_DEPLOY, .body = body },
		    true);
	return record_see_through(w, 0) && user_wait(w, SETTLE_S);
}

/* A warm-up with 500 cannot be told from a broken release in time, unless the
 * old version keeps serving, or has had such a warm-up itself. */
static void
choose(struct world *w, struct site *s)
{
	s->story = (enum story)dice(w, STORIES);
	s->starts_first = dice(w, 2) == 0;
	s->good_status = dice(w, 2) == 0 ? 200 : 404;
	s->warm_status = dice(w, 2) == 0 ? 500 : 503;
	s->warm_us = US_PER_S *
		     (1 + dice(w, s->warm_status == 500 ? ERRORS_MAX_S
							: UNAVAILABLE_MAX_S));
	s->always_warms_up =
		(s->warm_status == 500 && !s->starts_first) || dice(w, 2) == 0;
}

static void
expect_version(struct world *w)
{
	static const char *const faults[STORIES] = {
		[STORY_BROKEN] = "broken: the release was not rolled back",
		[STORY_WARMS_UP] = "warm-up: the release was rolled back",
		[STORY_MIGRATES] = "command: the release was rolled back",
	};
	const struct task *t = record_running_task(w, NAME);

	if (t == NULL || deploy_variable(&t->spec, 'S') !=
				 (w->site->story == STORY_BROKEN ? 1U : 2U))
		world_fail(w, "%s", faults[w->site->story]);
}

void
site_trial(struct world *w)
{
	w->site = arena_alloc(&w->arena, sizeof(*w->site));
	choose(w, w->site);
	user_set_labels(w, "\"" LABEL_PROXY_IMAGE "\":\"img:0\"");
	on_tick(w, NULL, 0);
	if (user_wait(w, 1) && deploy(w, 1) && deploy(w, 2)) {
		expect_version(w);
		w->site->is_idle = true;
		(void)user_wait(w, SETTLE_S);
	}
	w->site = NULL;
	record_take_down(w, true);
	(void)record_see_through(w, 0);
}
