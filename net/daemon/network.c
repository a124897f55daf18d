/* network.c - see network.h. */
#include "net/daemon/network.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <limits.h>

#include "core/base/str.h"
#include "core/checks/checks.h"
#include "core/codec/strings.h"
#include "core/protocol/api_event.h"
#include "core/protocol/host_check.h"
#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "exec/runner/kept_dns.h"
#include "net/netlink/ethtool.h"
#include "net/daemon/daemon.h"
#include "exec/os/spawn.h"
#include "net/daemon/volume_jobs.h"
#include "net/dns/dns.h"
#include "net/overlay/overlay.h"
#include "net/relay/relay.h"

#define LEAVE_MS 5000 /* for the kernel to remove all of swarm's networks */

struct network_io {
	struct overlay *overlay;
	struct dns *dns;
	struct relay *relay;
	struct egress_watch *egress_watch;
	struct arena ports_arena;
	struct host_port *ports; /* the wanted ports, for a retry */
	size_t port_count;
	/* Why ports of the routing mesh are missing; changed with the mailbox
	 * locked. */
	struct strings refused;
	struct arena refused_arena;
	const char **whys; /* for each of the ports, or NULL; in that arena */
};

/* ---- from other threads ------------------------------------------------- */

static void
on_overlay_report(void *ctx, const struct overlay_report *r)
{
	const struct network_progress progress = {
		.generation = r->generation,
		.failed = r->failed,
		.codes = r->codes,
		.failed_count = r->failed_count,
		.esp_epoch = r->esp_epoch,
		.path_mtu = r->path_mtu,
		.cut = r->cut,
		.cut_count = r->cut_count,
		.flaws = r->flaws,
		.flaw_count = r->flaw_count,
		.tested = r->tested,
	};
	struct daemon *d = ctx;

	for (size_t i = 0; i < r->failed_count; i++) {
		char text[FACT_TEXT_MAX];

		fact_text(&r->failed[i], text);
		log_print(LOG_WARN, "cannot set up %s: %s", text,
			  str_or(fact_why(&r->failed[i], r->codes[i]),
				 strerror(-r->codes[i])));
	}
	inbox_add(mailbox_lock(&d->mailbox), EVENT_NETWORK,
		  .network = &progress);
	mailbox_unlock(&d->mailbox);
}

static void
on_resolver(void *ctx, const char *task_id, int udp, int tcp)
{
	struct daemon *d = ctx;

	dns_task(d->network->dns, task_id, udp, tcp);
}

static bool
task_dir(const struct daemon *d, const char *task_id, char ret[PATH_MAX])
{
	struct err ignored;

	return fs_path(ret, PATH_MAX, &ignored, "%s/tasks/%s", d->options.run,
		       task_id) == 0;
}

static void
keep_dns(void *ctx, const char *task_id, const int fds[2])
{
	char dir[PATH_MAX];

	if (task_dir(ctx, task_id, dir))
		kept_dns_put(dir, fds);
}

static bool
kept_dns(void *ctx, const char *task_id, int ret_fds[2])
{
	char dir[PATH_MAX];

	return task_dir(ctx, task_id, dir) && kept_dns_get(dir, ret_fds);
}

const struct strings *
network_refused_ports(const struct daemon *d)
{
	return &d->network->refused;
}

/* ---- from the node ------------------------------------------------------ */

void
network_want(struct daemon *d, const struct network_wanted *w)
{
	struct err e;

	if (egress_hosts(d->egress, w->facts, w->fact_count, &e) < 0)
		log_print(LOG_WARN, "%s", e.msg);
	relay_tasks(d->network->relay, w->facts, w->fact_count);
	overlay_want(d->network->overlay,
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
		(void)mailbox_lock(&d->mailbox);
		strings_add(&d->network->refused, &d->network->refused_arena,
			    why);
		d->network->whys[p - d->network->ports] =
			arena_strdup(&d->network->refused_arena, why);
		mailbox_unlock(&d->mailbox);
		return;
	}
	inbox_add(&d->inbox, EVENT_RUNNER, .report = &report);
}

static void
report_claims(struct daemon *d)
{
	owned(arena_fini) struct arena a = { 0 };
	struct port_claims claims =
		checks_claims_of(d->network->ports, d->network->whys,
				 d->network->port_count, &a);
	const struct host_check_result result = { .claims = &claims };

	inbox_add(&d->inbox, EVENT_HOST_CHECK, .host_check = &result);
}

static void
take_ports(void *ctx)
{
	struct daemon *d = ctx;

	(void)mailbox_lock(&d->mailbox);
	arena_fini(&d->network->refused_arena);
	d->network->refused = (struct strings){ 0 };
	d->network->whys =
		arena_array(&d->network->refused_arena, d->network->port_count,
			    sizeof(*d->network->whys));
	mailbox_unlock(&d->mailbox);
	egress_ports(d->egress, d->network->ports, d->network->port_count,
		     on_port_refused, d);
	relay_ports(d->network->relay, d->network->ports,
		    d->network->port_count);
	report_claims(d);
	egress_watch_ports(d->network->egress_watch);
}

/* From now on, its volumes are looked at more often. */
static void
on_docker(void *ctx)
{
	volume_jobs_rescan(ctx);
}

/* Logs a repair of this host, and reports it as an event. */
static void
report_repair(struct daemon *d, const char *repair, const char *text)
{
	owned(arena_fini) struct arena a = { 0 };
	struct api_event e = { .type = "node", .action = "repair" };

	log_print(LOG_WARN, "%s", text);
	api_event_put(&e, &a, "repair", repair);
	api_event_put(&e, &a, "message", text);
	inbox_add(&d->inbox, EVENT_API_EVENT, .api_event = &e);
}

static void
on_repaired(void *ctx, int result, const char *why)
{
	if (result < 0) {
		log_print(LOG_WARN, "%s", why);
		return;
	}
	if (result & EGRESS_RESTORED)
		report_repair(ctx, "network",
			      "restored the bridge or the firewall rules that "
			      "tasks need; another program had changed them");
	if (result & EGRESS_SET_SYSCTLS)
		report_repair(
			ctx, "sysctl",
			"turned IP forwarding on again for the tasks; another "
			"program had turned it off");
}

void
network_visitors(struct daemon *d, const struct host_check_order *o)
{
	const bool refused = egress_refuses(d->egress);
	struct err e;

	if (!o->refuses_visitors)
		egress_accept(d->egress);
	else if (egress_refuse(d->egress, !str_empty(o->ingress), &e) < 0)
		log_print(LOG_WARN, "cannot refuse visitors: %s", e.msg);
	if (refused && !egress_refuses(d->egress))
		report_repair(d, "accept-visitors",
			      "this host accepts visitors again");
	if (!refused && egress_refuses(d->egress))
		report_repair(d, "refuse-visitors",
			      "this host cannot reach the tasks, so it refuses "
			      "visitors, who then try another host");
}

void
network_ports(struct daemon *d, const struct effect *f)
{
	struct arena *a = &d->network->ports_arena;

	arena_fini(a);
	d->network->ports =
		arena_array(a, f->port_count + 1, sizeof(*d->network->ports));
	d->network->port_count = f->port_count;
	for (size_t i = 0; i < f->port_count; i++) {
		struct host_port *p = &d->network->ports[i];

		*p = f->ports[i];
		if (p->task_id != NULL)
			p->task_id = arena_strdup(a, p->task_id);
		p->service_name = arena_strdup(a, str_or(p->service_name, ""));
		p->address = arena_strdup(a, str_or(p->address, ""));
		p->host_ip = arena_strdup(a, str_or(p->host_ip, ""));
		p->allow = strings_copy(&p->allow, a);
	}
	take_ports(d);
}

static void
start_relay(void *ctx, const char *dir)
{
	const struct daemon *d = ctx;
	const char *const argv[] = { d->self, "relay", dir, NULL };
	struct err e = { .msg = "it failed" };
	pid_t pid = spawn(
		argv,
		&(struct spawn){ .fds = { 0, 1, 2 }, .program = SPAWN_SELF },
		&e);

	if (pid < 0 || spawn_wait(pid) != 0)
		log_print(LOG_WARN,
			  "cannot start the relay for IPv6 clients: %s", e.msg);
}

void
network_names(struct daemon *d, struct names *names)
{
	dns_names(d->network->dns, names);
}

void
network_wipe(struct daemon *d)
{
	struct err e;

	if (overlay_wait_empty(d->network->overlay, LEAVE_MS, &e) < 0)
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

/* Firewalls and the access rules of databases may name the subnet. A host that
 * has run a release before 0.3.0 has no record, and chooses as that did. */
int
network_open_bridge(struct daemon *d, const char **ret_subnet, struct err *e)
{
	const char *root = d->options.root;
	const char *path = arena_printf(&d->arena, "%s/subnet", root);
	owned(buf_fini) struct buf before = { 0 };
	const char *first = NULL;
	struct err why;
	int r;

	if (fs_read(path, IP_TEXT_MAX, &before, &why) == 0 && before.len > 0)
		first = arena_strndup(&d->arena, buf_cstr(&before),
				      strcspn(buf_cstr(&before), "\r\n"));
	else if (!fs_exists(arena_printf(&d->arena, "%s/images", root)))
		first = EGRESS_RARE_SUBNET;
	egress_name(d->options.run, d->bridge);
	r = egress_open(d->bridge, first, &d->egress, ret_subnet, e);
	if (r < 0)
		return err_wrap(e, r, "set up the network %s", d->bridge);
	if (!str_eq(buf_cstr(&before), *ret_subnet) &&
	    fs_write(path, *ret_subnet, strlen(*ret_subnet), 0644, &why) < 0)
		log_print(LOG_WARN, "%s", why.msg);
	return 0;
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
		.keep_dns = keep_dns,
		.kept_dns = kept_dns,
		.ctx = d,
	};
	const struct egress_watching watching = { .loop = d->loop,
						  .egress = d->egress,
						  .repaired = on_repaired,
						  .retry = take_ports,
						  .met_docker = on_docker,
						  .ctx = d };
	char spaces[PATH_MAX];
	const struct relay_config relay = { .loop = d->loop,
					    .run = d->options.run,
					    .spaces = spaces,
					    .version = SWARM_VERSION,
					    .start = start_relay,
					    .ctx = d };
	int r;

	d->network = arena_alloc(&d->arena, sizeof(*d->network));
	r = dns_open(&dns, &d->network->dns, e);
	snprintf(spaces, sizeof(spaces),
		 "%s/" OVERLAY_NETNS_DIR "/" OVERLAY_NETNS_PREFIX,
		 d->options.run);
	if (r == 0)
		r = egress_watch(&watching, &d->network->egress_watch, e);
	d->network->relay = relay_open(&relay);
	if (r == 0)
		r = lb_choose(balancer_named(d->options.load_balancer),
			      &overlay.lb, e);
	return r < 0 ? r : overlay_open(&overlay, &d->network->overlay, e);
}

void
network_describe(const struct daemon *d, struct node_config *config)
{
	config->load_balancer = lb_name(overlay_lb(d->network->overlay));
	config->esp_epoch = overlay_esp_epoch(d->network->overlay);
}

void
network_close(struct daemon *d)
{
	if (d->network == NULL)
		return;
	egress_watch_close(d->network->egress_watch);
	arena_fini(&d->network->ports_arena);
	arena_fini(&d->network->refused_arena);
	overlay_close(d->network->overlay);
	relay_close(d->network->relay);
	dns_close(d->network->dns);
}
