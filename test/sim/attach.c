/*
 * attach.c - users who attach processes of a host to a network and detach them,
 * through that host's API. When the answer comes, the kernel must have or not
 * have the interface.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/proxy/proxy.h"
#include "core/node/node_impl.h"
#include "test/sim/sim.h"

#define NETWORK "open"
#define PROCESSES 3	      /* per host */
#define FIRST_PROCESS 1000000 /* above the PIDs of containers */
#define TIMEOUT_US (60 * US_PER_S)

/* ---- checking answers --------------------------------------------------- */

static bool
is_plugged(const struct host *h, int64_t pid)
{
	const struct kernel *k = &h->kernel;

	for (size_t i = 0; i < k->there_count; i++)
		if (k->there[i].key.kind == FACT_TASK &&
		    k->there[i].value.pid == pid)
			return true;
	return false;
}

static void
on_answer(struct world *w, void *ctx, uint64_t arg, const struct answer *a)
{
	struct host *h = ctx;
	int64_t pid = FIRST_PROCESS + (int64_t)(arg / 2);
	bool connects = arg % 2 == 1;

	h->attaching = 0;
	if (a->status != 200 || is_plugged(h, pid) == connects)
		return;
	world_fail(w,
		   "attachment: %s says that process %lld is %s the network, "
		   "and it is %s",
		   h->name, (long long)pid, connects ? "on" : "off",
		   connects ? "not" : "on it");
}

static void
on_timeout(struct world *w, void *ctx, uint64_t id)
{
	struct host *h = ctx;

	if (h->attaching == id)
		world_fail(w,
			   "%s does not say whether a process is on its "
			   "network",
			   h->name);
}

/* ---- requests ----------------------------------------------------------- */

static void
on_made(struct world *w, void *ctx, uint64_t arg, const struct answer *a)
{
	(void)w, (void)ctx, (void)arg, (void)a;
}

static bool
is_made(struct world *w)
{
	const struct host *leader = admin_leader(w);

	return leader == NULL || state_named(node_state(leader->node),
					     OBJECT_NETWORK, NETWORK) != NULL;
}

static void
make_network(struct host *h)
{
	const struct question q = {
		.op = OP_NETWORK_CREATE,
		.body = "{\"Name\":\"" NETWORK
			"\",\"Driver\":\"overlay\",\"Attachable\":true}",
		.fn = on_made,
	};

	(void)ask(h, &q);
}

void
attach_some(struct world *w)
{
	struct host *h = &w->hosts[dice(w, (uint64_t)w->host_count)];
	uint64_t process = dice(w, PROCESSES), connects = dice(w, 3) != 0;
	char body[60];
	struct question q = { .op = connects ? OP_NETWORK_CONNECT
					     : OP_NETWORK_DISCONNECT,
			      .target = NETWORK,
			      .body = body,
			      .fn = on_answer,
			      .ctx = h,
			      .arg = 2 * process + connects };

	if (!host_answers(h) || w->leaving)
		return;
	if (!is_made(w)) {
		make_network(h);
		return;
	}
	if (h->attaching != 0)
		return;
	snprintf(body, sizeof(body), "{\"Container\":\"%d\"}",
		 FIRST_PROCESS + (int)process);
	h->attaching = w->next_request + 1;
	(void)ask(h, &q);
	if (h->attaching != 0)
		world_at(w, h, w->us + TIMEOUT_US, on_timeout, h, h->attaching);
}

/* ---- at rest ------------------------------------------------------------ */

const char *
attach_rest(struct world *w, const struct state *st, char *why, size_t size)
{
	struct task_span all = state_tasks_of_service(st, "");

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (str_eq(t->system, "backup") ||
		    (str_eq(t->system, "address") &&
		     state_count(st, OBJECT_ADDRESS) > 0))
			continue; /* it stays with its job or address */
		if (str_eq(t->system, PROXY_CRASHED))
			continue; /* it stays for an hour */
		for (int k = 0; k < w->host_count && t->standalone == NULL;
		     k++) {
			const struct host *h = &w->hosts[k];

			if (h->node == NULL ||
			    !str_eq(node_id(h->node), t->node_id) ||
			    (t->status.state == TASK_RUNNING &&
			     t->desired_state == TASK_RUNNING &&
			     runner_running(h, t->head.id)))
				continue;
			snprintf(why, size,
				 "%s: attachment %s is in state %d, wanted %d",
				 h->name, t->head.id, t->status.state,
				 t->desired_state);
			return why;
		}
	}
	return NULL;
}
