/* doctor.c - runs the checks on a thread; see doctor.h. */
#include "net/doctor/doctor.h"

#include <linux/netlink.h>
#include <pthread.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "exec/os/signals.h"
#include "net/doctor/doctor_impl.h"

struct doctor_thread {
	struct doctor_thread_config config;
	pthread_t thread;
	bool started; /* the thread exists and must be joined */
	atomic_bool stop;
	struct doctor_run look; /* used by the thread while it runs */
};

void
doctor_found(struct doctor_run *run, enum finding_kind kind, const char *what,
	     const char *why)
{
	struct findings_body *f = &run->found;

	if (f->findings.count == DOCTOR_FINDINGS_MAX)
		return;
	f->findings.v[f->findings.count++] = (struct finding){
		.kind = kind,
		.what = arena_printf(&run->arena, "%.*s", DOCTOR_TEXT_MAX,
				     what != NULL ? what : ""),
		.why = arena_printf(&run->arena, "%.*s", DOCTOR_TEXT_MAX,
				    why != NULL ? why : ""),
	};
}

/* Keeps only the peers with problems. */
static void
keep_troubles(struct doctor_run *run)
{
	struct findings_body *f = &run->found;

	f->peers.v = run->peers;
	for (uint32_t i = 0; i < run->order.peers.count; i++) {
		const struct peer_finding *p = &run->peers[i];

		if (p->tcp != 0 || p->images != 0 || p->no_vxlan)
			f->peers.v[f->peers.count++] = *p;
	}
}

static void
begin(struct doctor_run *run)
{
	struct findings_body *f = &run->found;

	*f = (struct findings_body){ .number = run->order.number,
				     .last = true };
	f->findings.v = arena_array(&run->arena, DOCTOR_FINDINGS_MAX,
				    sizeof(*f->findings.v));
	run->peers = arena_array(&run->arena, run->order.peers.count,
				 sizeof(*run->peers));
	for (uint32_t i = 0; i < run->order.peers.count; i++)
		run->peers[i] = (struct peer_finding){
			.node_id = run->order.peers.v[i].node_id
		};
}

static void *
run(void *ctx)
{
	struct doctor_thread *x = ctx;
	struct doctor_run *run = &x->look;
	struct err e;

	begin(run);
	if (nl_open(NETLINK_ROUTE, &run->host, &e) < 0) {
		doctor_found(run, FINDING_NO_CHECK, "the host", e.msg);
	} else if (run->order.only_encryption) {
		doctor_check_paths(run);
		doctor_check_encryption(run);
	} else {
		doctor_check_paths(run); /* first, because the peers send now */
		doctor_check_ports(run);
		doctor_check_host(run);
		doctor_check_root(run);
		doctor_check_kernel(run);
		doctor_check_networks(run);
	}
	keep_troubles(run);
	x->config.done(x->config.ctx, &run->found);
	nl_close(run->host);
	run->host = NULL;
	return NULL;
}

static void
join(struct doctor_thread *x)
{
	if (!x->started)
		return;
	check(pthread_join(x->thread, NULL) == 0);
	x->started = false;
	arena_fini(&x->look.arena);
}

struct doctor_thread *
doctor_thread_open(const struct doctor_thread_config *config)
{
	struct doctor_thread *x = mem_new(sizeof(*x));

	x->config = *config;
	return x;
}

void
doctor_thread_start(struct doctor_thread *x, const struct doctor_check_body *b)
{
	join(x);
	x->look = (struct doctor_run){ .bridge = x->config.bridge,
				       .root = x->config.root,
				       .netns = x->config.netns,
				       .stop = &x->stop };
	arena_init(&x->look.arena);
	model_copy(&doctor_check_body_type, b, &x->look.arena, &x->look.order);
	if (signals_start_thread(&x->thread, 0, run, x) != 0)
		fatal("cannot create a thread to check the host");
	x->started = true;
}

void
doctor_thread_close(struct doctor_thread *x)
{
	if (x == NULL)
		return;
	atomic_store(&x->stop, true);
	join(x);
	mem_free(x);
}
