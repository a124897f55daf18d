/* routine.c - see routine.h. */
#include "net/doctor/routine.h"

#include <errno.h>
#include <limits.h>
#include <linux/netlink.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/proxy/proxy.h"
#include "exec/host/host.h"
#include "exec/os/signals.h"
#include "net/doctor/closed_ports.h"
#include "net/doctor/doctor_impl.h"
#include "net/doctor/outside.h"
#include "net/doctor/visits.h"
#include "net/socket/knock.h"

#define CLOSED_PORT 1 /* the ingress namespace has no listener */

struct routine {
	struct routine_config config;
	pthread_t thread;
	bool started; /* the thread exists and must be joined */
	struct outside outside;
	struct closed_ports closed;
	struct visits_watch watch;
	/* Used by the thread while it runs. */
	struct doctor_run run;
	struct host_check_order order;
	struct host_check_result result;
};

static void
check_ports(struct routine *x)
{
	struct host_check_order *o = &x->order;

	if (o->ports.count == 0 || !outside_listen(&x->outside, o)) {
		outside_close(&x->outside);
		return;
	}
	if (o->awaits_peer)
		x->config.tell(x->config.ctx,
			       &(struct host_check_result){
				       o->nonce, .is_listening = true });
	outside_check(&x->outside, x->run.host, o);
	x->result.ports.v = o->ports.v;
	x->result.ports.count = o->ports.count;
}

static void
check_exposed_ports(struct routine *x)
{
	struct host_check_order *o = &x->order;

	if (!str_empty(o->admission_error))
		doctor_found(&x->run, FINDING_NO_ADMISSION, NULL,
			     o->admission_error);
	closed_ports_check(&x->closed, x->run.host, x->config.bridge, o);
	x->result.exposed = o->exposed;
}

/* The first connection is to the ingress namespace, whose kernel refuses it. */
static void
check_connections(struct routine *x)
{
	const struct host_check_order *o = &x->order;
	struct knock all[1 + HOST_CHECK_HOSTS_MAX];
	const size_t count =
		1 + min_u64(o->down_hosts.count, HOST_CHECK_HOSTS_MAX);

	for (size_t i = 0; i < count; i++) {
		struct ip to;

		all[i] = (struct knock){ .fd = -1, .code = -EINVAL };
		if (ip_parse(
			    str_or(i == 0 ? o->ingress : o->down_hosts.v[i - 1],
				   ""),
			    &to))
			knock_begin(&all[i], &to,
				    i == 0 ? CLOSED_PORT : PROXY_HTTPS_PORT);
	}
	knock_wait(all, count, o->timeout_ms);
	for (size_t i = 0; i < count; i++) {
		knock_end(&all[i]);
		if (i > 0 && all[i].code == 0)
			strings_add(&x->result.open_hosts, &x->run.arena,
				    o->down_hosts.v[i - 1]);
	}
	x->result.misses_ingress = all[0].code == -ETIMEDOUT ||
				   all[0].code == -EPERM ||
				   all[0].code == -EHOSTUNREACH;
}

static void
check_files(struct routine *x)
{
	char moved[PATH_MAX];
	const char *runtime = host_runtime_now(x->config.runtime, moved);

	if (access(runtime, X_OK) < 0)
		doctor_found(&x->run, FINDING_NO_RUNTIME, runtime, NULL);
	else if (x->order.tries_runtime)
		doctor_try_runtime(&x->run, runtime);
	if (access(x->config.root, W_OK) < 0)
		doctor_found(&x->run, FINDING_ROOT_READ_ONLY, x->config.root,
			     strerror(errno));
	doctor_check_cgroups_writable(&x->run);
}

static void
check_programs(struct routine *x)
{
	for (uint32_t i = 0; i < x->order.programs.count; i++) {
		struct checked_program p = x->order.programs.v[i];

		p.stopped = doctor_stopped_processes(p.pid, &x->run.arena);
		if (p.stopped != NULL)
			*array_push(&x->result.stopped, &x->run.arena) = p;
	}
}

/* A forwarded port shows what the firewall actually does. Without one, the
 * firewall's rules can only be inspected. */
static void
check_network(struct routine *x)
{
	const struct host_check_order *o = &x->order;
	bool forwards = false, misses = x->result.misses_ingress;

	for (uint32_t i = 0; i < x->result.ports.count; i++) {
		const struct checked_port *p = &x->result.ports.v[i];

		forwards |= p->is_forwarded && p->own != SIGHTING_NONE;
		misses |= p->own == SIGHTING_DROPPED ||
			  p->peer == SIGHTING_DROPPED;
	}
	if (o->has_tasks || o->ports.count > 0)
		doctor_check_sysctls(&x->run);
	if (forwards && misses)
		doctor_check_devices_forward(&x->run);
	if (!str_empty(o->ingress))
		doctor_check_local_ports(&x->run);
	if (o->has_tasks && !forwards)
		doctor_check_firewall(&x->run);
	if (o->ports.count > 0)
		x->result.default_route = doctor_check_gateway(&x->run);
	if (misses)
		doctor_describe_firewall(&x->run, &x->result.firewall);
}

/* A check that could not be run is no finding here. */
static void
keep_problems(struct routine *x)
{
	const struct findings_body *all = &x->run.found;

	for (uint32_t i = 0; i < all->findings.count; i++)
		if (finding_sentence(&all->findings.v[i])->level ==
		    DOCTOR_PROBLEM)
			*array_push(&x->result.findings, &x->run.arena) =
				all->findings.v[i];
}

static void *
run(void *ctx)
{
	struct routine *x = ctx;
	struct err ignored;

	x->run.found.findings.v = arena_array(
		&x->run.arena, DOCTOR_FINDINGS_MAX, sizeof(struct finding));
	if (nl_open(NETLINK_ROUTE, &x->run.host, &ignored) == 0) {
		check_ports(x);
		visits_check(&x->watch, &x->run, &x->order, &x->result);
		check_connections(x);
		check_network(x);
		check_exposed_ports(x);
		nl_close(x->run.host);
	}
	check_files(x);
	check_programs(x);
	keep_problems(x);
	x->config.tell(x->config.ctx, &x->result);
	arena_fini(&x->run.arena);
	return NULL;
}

static void
join(struct routine *x)
{
	if (x->started)
		check(pthread_join(x->thread, NULL) == 0);
	x->started = false;
}

struct routine *
routine_open(const struct routine_config *config)
{
	struct routine *x = mem_new(sizeof(*x));

	x->config = *config;
	x->outside = (struct outside){ config->bridge, -1, -1 };
	x->watch.fd = -1;
	return x;
}

/* On a host that has no thread to spare, the run delays the caller. */
void
routine_start(struct routine *x, const struct host_check_order *o)
{
	if (!str_empty(o->call)) {
		outside_call(o);
		return;
	}
	join(x);
	x->run = (struct doctor_run){ .bridge = x->config.bridge };
	model_copy(&host_check_order_type, o, &x->run.arena, &x->order);
	x->result = (struct host_check_result){ .nonce = o->nonce };
	x->started = signals_start_thread(&x->thread, 0, run, x) == 0;
	if (!x->started)
		(void)run(x);
}

void
routine_close(struct routine *x)
{
	if (x == NULL)
		return;
	join(x);
	outside_close(&x->outside);
	visits_close(&x->watch);
	mem_free(x);
}
