/*
 * swarm.c - main, and the event loop of the daemon. One binary is the daemon,
 * the command line, the supervisor of each container and a demo image.
 *
 * Whatever concerns the node becomes an event in the inbox. Before the loop
 * sleeps, the node is stepped until the inbox is empty, and the resulting
 * effects are carried out in order.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/api/control.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "exec/archive/digest.h"
#include "exec/migration/end.h"
#include "exec/os/build_id.h"
#include "exec/os/clock.h"
#include "exec/os/log.h"
#include "exec/os/spawn.h"
#include "exec/runner/host_down.h"
#include "exec/runner/init.h"
#include "exec/runner/runner.h"
#include "exec/runner/spec_check.h"
#include "exec/session/session.h"
#include "net/cli/cluster/start.h"
#include "net/cli/command.h"
#include "net/daemon/call/calls.h"
#include "net/daemon/child/child.h"
#include "net/daemon/daemon.h"
#include "net/daemon/idle_trim.h"
#include "net/daemon/upkeep/driver.h"
#include "net/daemon/upkeep/job.h"
#include "net/floating/floating.h"
#include "net/daemon/proxy_thread.h"
#include "net/overlay/esp_port.h"
#include "net/proxy/handover.h"
#include "net/relay/relay.h"
#include "net/remote/tcp_api.h"
#include "net/restic/run.h"
#include "net/whoami/whoami.h"
#include "store/store.h"
#include "net/daemon/api/api.h"
#include "net/daemon/api/pending.h"
#include "net/daemon/api/logs.h"
#include "net/daemon/cluster.h"
#include "net/daemon/network.h"
#include "net/daemon/doctor.h"
#include "net/daemon/supply.h"
#include "net/daemon/start.h"
#include "net/daemon/volume_jobs.h"

struct loop {
	struct daemon d;
	ev_prepare turn;
	ev_timer timer;	    /* until the node's deadline */
	uint64_t persisted; /* the last batch reported to the node as stored */
};

_Noreturn void
check_failed(const char *file, int line, const char *what)
{
	fprintf(stderr, "swarm: bug at %s:%d: assertion failed: %s\n", file,
		line, what);
	abort();
}

_Noreturn void
fatal(const char *why)
{
	fprintf(stderr, "swarm: %s\n", why);
	_exit(1);
}

/* ---- the turn of the loop ------------------------------------------------ */

static void
give_to_network(struct daemon *d, const struct effect *f)
{
	if (f->type == EFFECT_PORTS)
		network_ports(d, f);
	else if (f->type == EFFECT_NETWORK)
		network_want(d, f->network);
	else if (f->type == EFFECT_NAMES)
		network_names(d, f->names);
	else
		floating_carry_out(&d->floating, d->loop, &d->inbox,
				   f->floating);
}

static void
give_to_cluster(struct daemon *d, const struct effect *f)
{
	if (f->type == EFFECT_LINK)
		cluster_link(d, f->link_order);
	else if (f->type == EFFECT_TRUST)
		cluster_trust(d, f->trust_order);
	else
		cluster_gossip(d, f->gossip_order);
}

static void
persist(struct daemon *d, const struct batch *b)
{
	idle_trim_note(d, b);
	store_submit(d->store, b);
}

static void
carry_out(struct daemon *d, const struct effect *f)
{
	switch (f->type) {
	case EFFECT_PERSIST:
		persist(d, f->batch);
		break;
	case EFFECT_REPLY:
		api_reply(d, f);
		break;
	case EFFECT_STREAM:
		api_stream(d, f);
		break;
	case EFFECT_STREAM_END:
		http_stream_end(d->http, f->request_id);
		break;
	case EFFECT_LOGS:
		logs_send(d, f);
		break;
	case EFFECT_RUNNER:
		runner_order(d->runner, f->order);
		break;
	case EFFECT_WIPE:
		start_wipe(d);
		break;
	case EFFECT_LINK:
	case EFFECT_TRUST:
	case EFFECT_GOSSIP:
		give_to_cluster(d, f);
		break;
	case EFFECT_LOGS_MORE:
		logs_add_credit(d, f);
		break;
	case EFFECT_LOGS_STOP:
		pending_gone(pending_find(d, f->request_id));
		break;
	case EFFECT_PORTS:
	case EFFECT_NETWORK:
	case EFFECT_NAMES:
	case EFFECT_FLOATING:
		give_to_network(d, f);
		break;
	case EFFECT_UNLOCK:
		start_unlock(d, f);
		break;
	case EFFECT_DOCTOR_CHECK:
		doctor_check(d, f->doctor_check);
		break;
	case EFFECT_HOST_CHECK:
		doctor_routine(d, f->host_check);
		break;
	case EFFECT_SUPPLY:
		supply_carry_out(d, f->supply);
		break;
	case EFFECT_VOLUMES:
		volume_jobs_start(d, f->volume_job);
		break;
	case EFFECT_PROXY:
		proxy_thread_order(d, f->proxy);
		break;
	case EFFECT_CALL:
		calls_start(d, f->call, calls_notify_node);
		break;
	case EFFECT_UPKEEP:
		upkeep_driver_start(d, f->upkeep);
		break;
	case EFFECT_JOURNAL:
		log_event(f->warns ? LOG_WARN : LOG_INFO, f->body);
		break;
	case EFFECT_STOPPED:
		ev_break(d->loop, EVBREAK_ALL);
		break;
	}
}

static void
step(struct daemon *d, const struct event *ev)
{
	struct effect f;

	node_step(d->node, clock_now(), ev);
	while (node_next(d->node, &f))
		carry_out(d, &f);
	start_replace_node(d);
}

static void
arm_timer(struct loop *l)
{
	uint64_t at = node_deadline(l->d.node), mono = clock_mono_ms();

	ev_timer_stop(l->d.loop, &l->timer);
	if (at == UINT64_MAX)
		return;
	ev_now_update(l->d.loop);
	ev_timer_set(&l->timer, at > mono ? (double)(at - mono) / 1000 : 0, 0);
	ev_timer_start(l->d.loop, &l->timer);
}

static void
on_turn(struct ev_loop *loop, ev_prepare *w, int revents)
{
	struct loop *l = container_of(w, struct loop, turn);
	struct daemon *d = &l->d;
	uint64_t seq = atomic_load(&d->mailbox.persisted);
	struct event *ev;

	(void)loop, (void)revents;
	if (seq != l->persisted)
		step(d, &(struct event){ EVENT_PERSISTED, .batch_seq = seq });
	l->persisted = seq;
	mailbox_take(&d->mailbox, &d->inbox);
	while ((ev = inbox_take(&d->inbox)) != NULL) {
		ev->more = d->inbox.count > 0;
		step(d, ev);
		if (ev->type == EVENT_RUNNER &&
		    ev->report->event == RUNNER_EXITED)
			logs_task_ended(d, ev->report->task_id);
		inbox_free(ev);
	}
	arm_timer(l);
}

static void
on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct daemon *d = &container_of(w, struct loop, timer)->d;

	(void)loop, (void)revents;
	/* Read waiting gossip packets first: they arrived before the deadline,
	 * and may be the answers that the node waits for. */
	cluster_read_gossip(d);
	log_counts(false);
	inbox_add(&d->inbox, EVENT_TICK);
}

static int
daemon_main(int argc, char **argv)
{
	static struct loop l;
	int code = start_open(&l.d, argc, argv);

	if (code < 0) {
		ev_prepare_init(&l.turn, on_turn);
		ev_prepare_start(l.d.loop, &l.turn);
		ev_init(&l.timer, on_timer);
		/* It runs after the callbacks of sockets with input. */
		ev_set_priority(&l.timer, EV_MINPRI);
		ev_run(l.d.loop, 0);
		code = 0;
	}
	start_close(&l.d);
	return code;
}

/* ---- main ---------------------------------------------------------------- */

static int
relay(int argc, char **argv)
{
	return relay_main(argc, argv, SWARM_VERSION);
}

/* The commands that are not for users; net/cli has the others. Each gets
 * its name as argv[0]. Shims and relays outlive upgrades, and images, units and
 * tasks have the names of the next five: these must stay. */
static const struct {
	const char *name;
	int (*main)(int argc, char **argv);
} commands[] = {
	{ "shim", child_shim },
	{ "relay", relay },
	{ "container-init", container_init_main },
	{ "whoami", whoami_main },
	{ "host-down", host_down_main },
	{ "host-clean", child_host_clean },
	{ "backup-job", restic_main },
	{ MIGRATION_COMMAND, migration_main },
	{ "api-proxy", child_api_proxy },
	{ "container-files", child_files },
	{ "container-port", child_port },
	{ "esp-port", esp_port_main },
	{ "exec-session", exec_session_main },
	{ "image-loader", child_image_loader },
	{ "image-sender", child_image_sender },
	{ "image-server", child_image_server },
	{ "log-tidy", child_log_tidy },
	{ "proxy-successor", handover_main },
	{ "tcp-api", child_tcp_api },
	{ "upkeep-job", upkeep_job_main },
	{ "volume-job", child_volume_job },
	{ "volume-sender", child_volume_sender },
	{ "volume-tracker", child_volume_tracker },
	{ "volume-tunnel", child_volume_tunnel },
	{ "volume-watcher", child_volume_watcher },
};

/*
 * If stdin, stdout or stderr is closed, the next opened file would get its
 * number, and messages for stderr could end up in a database.
 */
static void
fill_standard_fds(void)
{
	for (int fd = 0; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0) /* children inherit them */
			(void)open("/dev/null", O_RDWR); // NOLINT(*-cloexec-*)
}

static int
check_stack(const struct stack *s, struct buf *ret_body, struct err *e)
{
	struct control_reply reply = { 0 };
	int r = 0;

	control_stack_check(s, SWARM_VERSION, &reply);
	if (reply.status >= 400) {
		r = err_set(e, -EINVAL, "%s", reply.why);
		buf_put(ret_body, reply.body.p, reply.body.len);
	}
	control_reply_fini(&reply);
	return r;
}

#ifndef SWARM_COMMIT /* the Makefile sets it */
#define SWARM_COMMIT ""
#endif

int
main(int argc, char **argv)
{
	char build[BUILD_ID_MAX];
	struct err e;
	const struct cli_hooks hooks = {
		.version = SWARM_VERSION,
		.commit = str_or(SWARM_COMMIT, build_id(build)),
		.daemon_main = daemon_main,
		.start_daemon = start_daemon,
		.dial_tcp = tcp_api_connect,
		.check_task = spec_check,
		.check_stack = check_stack,
		.digest_of = digest_of,
	};

	(void)sigaction(SIGPIPE, &(struct sigaction){ .sa_handler = SIG_IGN },
			NULL);
	fill_standard_fds();
	spawn_name_self();
	for (size_t i = 0; argc > 1 && i < ARRAY_LEN(commands); i++)
		if (str_eq(argv[1], commands[i].name))
			return commands[i].main(argc - 1, argv + 1);
	if (argc > 1 && calls_have(argv[1]))
		return calls_main(argc - 1, argv + 1);
	if (argc == 2 && str_eq(argv[1], "--version") &&
	    program_check_installer(argv[0], &e) < 0) {
		fprintf(stderr, "%s\n", e.msg);
		return EXIT_FAILURE;
	}
	return cli_main(argc, argv, &hooks);
}
