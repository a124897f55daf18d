/* network.c - passes the node's wanted networks to the overlay, DNS and
 * relay, and their progress to the node. */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "exec/os/log.h"
#include "net/netlink/ethtool.h"

#define LEAVE_MS 5000 /* for the kernel to remove all of swarm's networks */

/* ---- from the overlay's thread ------------------------------------------ */

/* A report on its way to the loop. */
struct told {
	struct list link;
	struct network_progress progress;
};

static void
free_told(struct told *t)
{
	mem_free((void *)t->progress.failed);
	mem_free((void *)t->progress.codes);
	mem_free(t);
}

static void *
copy(const void *p, size_t count, size_t size)
{
	void *v = mem_new_array(count + 1, size);

	if (count > 0)
		memcpy(v, p, count * size);
	return v;
}

/* Called on the overlay's thread. */
static void
on_overlay_report(void *ctx, const struct overlay_report *n)
{
	struct daemon *d = ctx;
	struct told *t = mem_new(sizeof(*t));

	t->progress = (struct network_progress){
		.generation = n->generation,
		.failed = copy(n->failed, n->failed_count, sizeof(*n->failed)),
		.codes = copy(n->codes, n->failed_count, sizeof(*n->codes)),
		.failed_count = n->failed_count,
		.esp_epoch = n->esp_epoch,
		.path_mtu = n->path_mtu,
	};
	pthread_mutex_lock(&d->told_mutex);
	list_append(&d->told, &t->link);
	pthread_mutex_unlock(&d->told_mutex);
	ev_async_send(d->loop, &d->persisted_async);
}

/* Called on the overlay's thread. */
static void
on_resolver(void *ctx, const char *task_id, int udp, int tcp)
{
	struct daemon *d = ctx;

	dns_task(d->dns, task_id, udp, tcp);
}

static struct told *
take_told(struct daemon *d)
{
	struct told *t = NULL;

	pthread_mutex_lock(&d->told_mutex);
	if (!list_empty(&d->told)) {
		t = container_of(d->told.next, struct told, link);
		list_remove(&t->link);
	}
	pthread_mutex_unlock(&d->told_mutex);
	return t;
}

static void
say_failed(const struct network_progress *n)
{
	for (size_t i = 0; i < n->failed_count; i++) {
		char text[FACT_TEXT_MAX];
		const char *why;

		fact_text(&n->failed[i], text);
		why = fact_why(&n->failed[i], n->codes[i]);
		log_print(LOG_WARN, "cannot set up %s: %s", text,
			  why != NULL ? why : strerror(-n->codes[i]));
	}
}

void
network_take_told(struct daemon *d)
{
	struct told *t;

	while ((t = take_told(d)) != NULL) {
		say_failed(&t->progress);
		inbox_add_network(&d->inbox, &t->progress);
		free_told(t);
	}
}

/* ---- from the node ------------------------------------------------------ */

void
network_want(struct daemon *d, const struct network_wanted *w)
{
	relay_tasks(d->relay, w->facts, w->fact_count);
	overlay_want(d->overlay,
		     &(struct overlay_wanted){ w->facts, w->fact_count,
					       w->changes, w->generation });
}

static void
on_port_refused(void *ctx, const struct host_port *p, const char *why)
{
	struct daemon *d = ctx;
	struct runner_report report = {
		.event = RUNNER_PORT_LOST,
		.task_id = p->task_id,
		.err = why,
	};

	if (p->task_id == NULL) { /* the routing mesh works without this port */
		log_print(LOG_WARN, "%s", why);
		strings_add(&d->refused, &d->refused_arena, why);
		return;
	}
	inbox_add_report(&d->inbox, &report);
}

static void
take_ports(void *ctx)
{
	struct daemon *d = ctx;

	arena_fini(&d->refused_arena);
	d->refused = (struct strings){ 0 };
	egress_ports(d->egress, d->ports, d->port_count, on_port_refused, d);
	relay_ports(d->relay, d->ports, d->port_count);
}

static void
on_mended(void *ctx, const char *why)
{
	(void)ctx;
	if (why != NULL)
		log_print(LOG_WARN, "%s", why);
	else
		log_print(LOG_WARN,
			  "Somebody changed what tasks need of this host's "
			  "network (was a firewall loaded?); it is put "
			  "back.");
}

void
network_ports(struct daemon *d, const struct effect *f)
{
	struct arena *a = &d->ports_arena;

	arena_fini(a);
	d->ports = arena_array(a, f->port_count + 1, sizeof(*d->ports));
	d->port_count = f->port_count;
	for (size_t i = 0; i < f->port_count; i++) {
		struct host_port *p = &d->ports[i];

		*p = f->ports[i];
		if (p->task_id != NULL)
			p->task_id = arena_strdup(a, p->task_id);
		p->service_name = arena_strdup(a, str_or(p->service_name, ""));
		p->address = arena_strdup(a, str_or(p->address, ""));
		p->host_ip = arena_strdup(a, str_or(p->host_ip, ""));
	}
	take_ports(d);
}

static void
start_relay(void *ctx, const char *dir)
{
	const struct daemon *d = ctx;
	const char *const argv[] = { d->self, "relay", dir, NULL };
	char *const none[] = { NULL };
	int status = 0, code;
	pid_t pid;

	code = posix_spawn(&pid, d->self, NULL, NULL, (char *const *)argv,
			   none);
	if (code == 0)
		while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
			;
	if (code != 0 || status != 0)
		log_print(LOG_WARN,
			  "cannot start what answers callers by IPv6: %s",
			  code != 0 ? strerror(code) : "it failed");
}

void
network_wipe(struct daemon *d)
{
	struct err e;

	if (overlay_wait_empty(d->overlay, LEAVE_MS, &e) < 0)
		log_print(LOG_WARN, "leave: %s", e.msg);
}

/* ---- start and end ------------------------------------------------------ */

static enum lb_kind
balancer_named(const char *name)
{
	for (enum lb_kind k = LB_IPVS; k <= LB_NFT; k++)
		if (strcmp(name, lb_name(k)) == 0)
			return k;
	return LB_AUTO;
}

int
network_open(struct daemon *d, struct err *e)
{
	const struct dns_options dns = { .resolv_conf = "/etc/resolv.conf" };
	struct overlay_config overlay = {
		.run = d->options.run,
		.bridge = d->bridge,
		.bad_drivers = ethtool_bad_drivers,
		.report = on_overlay_report,
		.resolver = on_resolver,
		.ctx = d,
	};
	const struct egress_watching watching = { .loop = d->loop,
						  .egress = d->egress,
						  .mended = on_mended,
						  .retry = take_ports,
						  .ctx = d };
	char spaces[SELF_MAX];
	const struct relay_config relay = { .loop = d->loop,
					    .run = d->options.run,
					    .spaces = spaces,
					    .version = SWARM_VERSION,
					    .start = start_relay,
					    .ctx = d };
	int r = dns_open(&dns, &d->dns, e);

	snprintf(spaces, sizeof(spaces),
		 "%s/" OVERLAY_NETNS_DIR "/" OVERLAY_NETNS_PREFIX,
		 d->options.run);
	if (r == 0)
		r = egress_watch(&watching, &d->egress_watch, e);
	d->relay = relay_open(&relay);
	if (r == 0)
		r = lb_choose(balancer_named(d->options.load_balancer),
			      &overlay.lb, e);
	return r < 0 ? r : overlay_open(&overlay, &d->overlay, e);
}

const char *
network_balancer(const struct daemon *d)
{
	return lb_name(overlay_lb(d->overlay));
}

void
network_close(struct daemon *d)
{
	struct told *t;

	egress_watch_close(d->egress_watch);
	arena_fini(&d->ports_arena);
	arena_fini(&d->refused_arena);
	overlay_close(d->overlay);
	relay_close(d->relay);
	dns_close(d->dns);
	while ((t = take_told(d)) != NULL)
		free_told(t);
}
