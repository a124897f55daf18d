/*
 * swarm.c - main, and the event loop of the daemon. One binary is the daemon,
 * the command line, the supervisor of each container and a demo image.
 *
 * Callbacks only append events to the inbox. Before the loop sleeps, the node
 * is stepped until the inbox is empty, and the resulting effects are carried
 * out in order. Nothing is decided here.
 */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/runner/api_socket.h"
#include "exec/host/host.h"
#include "exec/runner/host_down.h"
#include "exec/archive/digest.h"
#include "exec/runner/init.h"
#include "exec/session/session.h"
#include "exec/os/log.h"
#include "exec/os/mem_trim.h"
#include "exec/runner/spec_check.h"
#include "net/whoami/whoami.h"
#include "net/cli/command.h"
#include "net/cli/cluster/start.h"
#include "net/remote/tcp_api.h"
#include "net/registry/registry.h"
#include "net/socket/address.h"
#include "net/socket/resolve.h"
#include "exec/os/clock.h"
#include "exec/os/random.h"

/* ---- clock and fatal errors --------------------------------------------- */

_Noreturn void
check_failed(const char *file, int line, const char *what)
{
	fprintf(stderr, "swarm: bug at %s:%d: %s does not hold\n", file, line,
		what);
	abort();
}

_Noreturn void
fatal(const char *why)
{
	fprintf(stderr, "swarm: %s\n", why);
	_exit(1);
}

static struct now
now(void)
{
	return (struct now){ .mono_ms = clock_mono_ms(),
			     .wall_ns = clock_wall_ns() };
}

/* ---- requests ----------------------------------------------------------- */

static void
queue_request(struct daemon *d, const struct request *r)
{
	inbox_add_request(&d->inbox, r);
}

/* The function that takes the requests of each part. The HTTP server answers
 * its own. */
static void (*const parts[])(struct daemon *d, const struct request *r) = {
	[OP_AT_CONTROL] = queue_request,
	[OP_AT_NODE] = queue_request,
	[OP_AT_IMAGES] = answer_images,
	[OP_AT_VOLUMES] = answer_volumes,
	[OP_AT_USAGE] = answer_usage,
	[OP_AT_UPLOAD] = streams_upload,
	[OP_AT_PULL] = streams_pull,
	[OP_AT_REGISTRY] = ask_registry,
	[OP_AT_SEND] = send_start,
	[OP_AT_EXEC] = answer_exec,
	[OP_AT_CONTAINER] = answer_container,
	[OP_AT_METRICS] = answer_metrics,
	[OP_AT_FILES] = answer_files,
};
_Static_assert(ARRAY_LEN(parts) == OP_AT_SERVER, "a part takes no requests");

static const char *
swarm_state(void *ctx)
{
	struct daemon *d = ctx;

	return node_swarm_state(d->node);
}

static void
on_request(void *ctx, const struct request *r)
{
	struct daemon *d = ctx;
	const struct op_row *row = op_row(r->op);
	struct err e;

	if (reach_elsewhere(d, r))
		return;
	if (row->enters_swarm && request_query_bool(r, "dockerSocket") &&
	    str_eq(swarm_state(d), "inactive") && docker_keep(d, &e) < 0) {
		answer_error(d, r->id, 409, e.msg);
		return;
	}
	if (row->enters_swarm)
		cluster_check_ports(d);
	if (row->enters_swarm && egress_restore(d->egress, &e) < 0)
		answer_error(d, r->id, 500, e.msg);
	else if (row->sized && request_query_bool(r, "size"))
		measure_first(d, r);
	else
		parts[row->at](d, r);
}

static struct node *make_node(struct daemon *d, const struct stored *stored);

/* ---- effects ------------------------------------------------------------ */

static void
wipe(struct daemon *d)
{
	struct err e;

	if (store_wipe(d->store, &e) < 0)
		fatal(e.msg);
	network_wipe(d);
	if (egress_remove(d->egress, &e) < 0)
		log_print(LOG_WARN, "leave: %s", e.msg);
	docker_forget(d);
}

/* Opens an encrypted store and creates a new node from it. The old node
 * received only requests and has answered them. Running containers are searched
 * for now. */
static void
unlock(struct daemon *d, const struct effect *f)
{
	struct stored stored = { 0 };
	struct err e;
	int r = store_unlock(d->store, f->unlock_key, &stored, &e);

	if (r < 0) {
		answer_error(d, f->request_id, r == -EACCES ? 401 : 500, e.msg);
		return;
	}
	d->unlocked = make_node(d, &stored);
	stored_fini(&stored);
	http_reply(d->http, f->request_id, 200, "application/json", "", 0);
}

/* The answers to --init and --join have no client and go to the log. */
static void
reply(struct daemon *d, const struct effect *f)
{
	if ((f->request_id & REQUEST_SHARE) != 0)
		share_answer(d, f);
	else if (f->request_id != REQUEST_FIRST)
		http_reply(d->http, f->request_id, f->status,
			   "application/json", f->body, f->body_len);
	else if (f->status == 200)
		log_print(LOG_INFO, "this node is in a swarm");
	else
		log_print(LOG_WARN, "not in a swarm yet, trying again: %.*s",
			  (int)f->body_len, f->body);
}

static void
carry_out(struct daemon *d, const struct effect *f)
{
	switch (f->type) {
	case EFFECT_PERSIST:
		store_submit(d->store, f->batch);
		break;
	case EFFECT_REPLY:
		reply(d, f);
		break;
	case EFFECT_STREAM:
		streams_piece(d, f);
		break;
	case EFFECT_STREAM_END:
		http_stream_end(d->http, f->request_id);
		break;
	case EFFECT_LOGS:
		streams_logs(d, f);
		break;
	case EFFECT_RUNNER:
		runner_order(d->runner, f->order);
		break;
	case EFFECT_PORTS:
		network_ports(d, f);
		break;
	case EFFECT_WIPE:
		wipe(d);
		break;
	case EFFECT_LINK:
		cluster_link(d, f->link_order);
		break;
	case EFFECT_TRUST:
		cluster_trust(d, f->trust_order);
		break;
	case EFFECT_GOSSIP:
		cluster_gossip(d, f->gossip_order);
		break;
	case EFFECT_LOGS_MORE:
		streams_more(d, f);
		break;
	case EFFECT_LOGS_STOP:
		streams_stop(d, f->request_id);
		break;
	case EFFECT_NETWORK:
		network_want(d, f->network);
		break;
	case EFFECT_NAMES:
		dns_names(d->dns, f->names);
		break;
	case EFFECT_UNLOCK:
		unlock(d, f);
		break;
	case EFFECT_DOCTOR_CHECK:
		doctor_check(d, f->doctor_check);
		break;
	case EFFECT_SUPPLY:
		supply_carry_out(d, f->supply);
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

	node_step(d->node, now(), ev);
	while (node_next(d->node, &f))
		carry_out(d, &f);
	if (d->unlocked == NULL)
		return;
	node_free(d->node);
	d->node = d->unlocked;
	d->unlocked = NULL;
	runner_scan(d->runner);
	inbox_add(&d->inbox, EVENT_TICK);
}

/* ---- turn of the loop --------------------------------------------------- */

static void
take_persisted(struct daemon *d)
{
	uint64_t seq = atomic_load(&d->persisted);

	if (seq == d->persisted_seen)
		return;
	d->persisted_seen = seq;
	step(d, &(struct event){ EVENT_PERSISTED, .batch_seq = seq });
}

static void
take_disk_full(struct daemon *d)
{
	bool full = atomic_load(&d->disk_full);

	if (full == d->disk_full_seen)
		return;
	d->disk_full_seen = full;
	step(d, &(struct event){ .type = full ? EVENT_DISK_FULL
					      : EVENT_DISK_SPACE });
}

static void
take_inbox(struct daemon *d)
{
	struct event *ev;

	while ((ev = inbox_take(&d->inbox)) != NULL) {
		ev->more = d->inbox.count > 0;
		step(d, ev);
		if (ev->type == EVENT_RUNNER &&
		    ev->report->event == RUNNER_EXITED)
			streams_task_ended(d, ev->report->task_id);
		inbox_free(ev);
	}
}

static void
arm_timer(struct daemon *d)
{
	uint64_t at = node_deadline(d->node), mono = now().mono_ms;

	ev_timer_stop(d->loop, &d->timer);
	if (at == UINT64_MAX)
		return;
	ev_now_update(d->loop);
	ev_timer_set(&d->timer, at > mono ? (double)(at - mono) / 1000 : 0, 0);
	ev_timer_start(d->loop, &d->timer);
}

static void
on_prepare(struct ev_loop *loop, ev_prepare *w, int revents)
{
	struct daemon *d = container_of(w, struct daemon, prepare);

	(void)loop, (void)revents;
	take_persisted(d);
	take_disk_full(d);
	cluster_take_locked(d);
	network_take_told(d);
	doctor_take_told(d);
	take_inbox(d);
	arm_timer(d);
}

static void
on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct daemon *d = container_of(w, struct daemon, timer);

	(void)loop, (void)revents;
	/* Read waiting gossip packets first: they arrived before the deadline,
	 * and may be the answers that the node waits for. */
	if (d->gossip != NULL)
		gossip_socket_read(d->gossip);
	log_counts(false);
	inbox_add(&d->inbox, EVENT_TICK);
}

static void
on_persisted(struct ev_loop *loop, ev_async *w, int revents)
{
	(void)loop, (void)w, (void)revents; /* the next turn handles it */
}

/* Called on the store's thread. */
static void
on_store_done(void *ctx, uint64_t seq)
{
	struct daemon *d = ctx;

	atomic_store(&d->persisted, seq);
	ev_async_send(d->loop, &d->persisted_async);
}

/* Called on the store's thread. */
static void
on_store_full(void *ctx, const char *why)
{
	struct daemon *d = ctx;

	if (why != NULL)
		log_print(LOG_ERROR, "%s", why);
	else
		log_print(LOG_INFO, "the disk has space again: all is written");
	atomic_store(&d->disk_full, why != NULL);
	ev_async_send(d->loop, &d->persisted_async);
}

static void
on_report(void *ctx, const struct runner_report *r)
{
	struct daemon *d = ctx;

	inbox_add_report(&d->inbox, r);
	if (r->event == RUNNER_PREPARED) /* it may have created volumes */
		tell_volumes(d);
}

static void
on_client(void *ctx, int fd)
{
	struct daemon *d = ctx;

	if (api_socket_is_whole(fd))
		http_server_take(d->http, fd);
	else
		http_server_take_guest(d->http, fd, OP_SWARM_OVERVIEW);
}

static void
on_signal(struct ev_loop *loop, ev_signal *w, int revents)
{
	struct daemon *d = w->data;

	(void)revents;
	if (w->signum == SIGPWR)
		log_print(LOG_INFO, "stopping: the host goes down");
	else
		log_print(LOG_INFO, "signal %d: stopping; containers go on",
			  w->signum);
	/* A second signal does not wait for the transfer of leadership. */
	if (d->stopping)
		ev_break(loop, EVBREAK_ALL);
	d->stopping = true;
	inbox_add(&d->inbox,
		  w->signum == SIGPWR ? EVENT_HOST_DOWN : EVENT_STOP);
}

/* ---- start and end ------------------------------------------------------ */

static void
start_watchers(struct daemon *d)
{
	ev_async_init(&d->persisted_async, on_persisted);
	ev_async_start(d->loop, &d->persisted_async);
	ev_prepare_init(&d->prepare, on_prepare);
	ev_prepare_start(d->loop, &d->prepare);
	ev_timer_init(&d->timer, on_timer, 0, 0);
	room_open(d);
	load_open(d);
	/* The timer runs after the callbacks of sockets with input. */
	ev_set_priority(&d->timer, EV_MINPRI);
	d->on_term.data = d->on_int.data = d->on_power.data = d;
	ev_signal_init(&d->on_term, on_signal, SIGTERM);
	ev_signal_start(d->loop, &d->on_term);
	ev_signal_init(&d->on_int, on_signal, SIGINT);
	ev_signal_start(d->loop, &d->on_int);
	ev_signal_init(&d->on_power, on_signal, SIGPWR);
	ev_signal_start(d->loop, &d->on_power);
}

static int
open_base(struct daemon *d, struct err *e)
{
	ssize_t len = readlink("/proc/self/exe", d->self, SELF_MAX - 1);

	if (len < 0)
		return err_set(e, -errno, "read /proc/self/exe: %s",
			       strerror(errno));
	d->loop = ev_loop_new(EVFLAG_NOENV | EVBACKEND_EPOLL);
	if (d->loop == NULL)
		return err_set(e, -ENOSYS, "the kernel has no epoll");
	start_watchers(d);
	quiet_open(d);
	host_describe(d->options.hostname, SWARM_VERSION, &d->arena,
		      &d->description);
	d->description.resources.generic.v = d->options.generic.v;
	d->description.resources.generic.count = d->options.generic.count;
	return host_find_runtime(d->options.runtime, &d->arena,
				 &d->options.runtime, e);
}

static int
open_store(struct daemon *d, struct stored *ret_stored, struct err *e)
{
	int r = store_check_mounted(d->options.root, "/etc/fstab",
				    "/proc/self/mounts", e);

	if (r == 0)
		r = host_make_dir(d->options.root, 0711, e);
	if (r == 0)
		r = host_make_dir(d->options.run, 0711, e);
	if (r == 0)
		r = store_open(d->options.root, on_store_done, d, &d->store,
			       ret_stored, e);
	d->locked_at_start = r == -ENOKEY;
	if (r == 0 || r == -ENOKEY)
		store_on_full(d->store, on_store_full);
	return r == -ENOKEY ? 0 : r;
}

static int
open_shells(struct daemon *d, struct err *e)
{
	struct runner_config config = {
		.root = d->options.root,
		.run = d->options.run,
		.runtime = d->options.runtime,
		.self = d->self,
		.bridge = d->bridge,
		.loop = d->loop,
		.report = on_report,
		.client = on_client,
		.ctx = d,
	};
	int r = images_open(d->options.root, &d->images, e);

	if (r < 0)
		return r;
	event_emit_open(d);
	egress_name(d->options.run, d->bridge);
	r = egress_open(d->bridge, &d->egress, &d->subnet, e);
	if (r < 0)
		return err_wrap(e, r, "set up the network %s", d->bridge);
	r = network_open(d, e);
	if (r < 0)
		return r;
	config.images = d->images;
	r = runner_open(&config, &d->runner, e);
	share_open(d);
	return r < 0 ? r : cluster_open(d, e);
}

static struct node *
make_node(struct daemon *d, const struct stored *stored)
{
	const char *slash = strrchr(d->options.runtime, '/');
	struct host_addrs addrs;
	struct host_facts facts;
	struct buf keys = { 0 }, given_keys = { 0 };
	struct bytes images, given;
	struct node *n;
	struct arena a;
	struct node_config config = {
		.version = SWARM_VERSION,
		.root_dir = d->options.root,
		.runtime = slash ? slash + 1 : d->options.runtime,
		.description = &d->description,
		.egress_subnet = d->subnet,
		.load_balancer = network_balancer(d),
		.registries = &d->registries,
		.esp_epoch = overlay_esp_epoch(d->overlay),
		.stored = stored,
		.locked = stored == NULL,
		.addrs = &addrs,
		.images = &images,
		.given = &given,
		.first = d->options.first,
		.force_new_cluster = d->options.force_new_cluster,
	};

	d->registries = registry_ways_of(&d->options.hosts, &d->arena);
	arena_init(&a);
	cluster_addrs(&a, &addrs);
	host_find_facts(&a, &facts);
	config.kernel_version = facts.kernel_version;
	config.operating_system = facts.operating_system;
	config.default_addr = facts.default_addr;
	config.seed = random_u64();
	images_keys(d->images, &keys);
	images = (struct bytes){ (uint8_t *)keys.p, keys.len };
	images_given(d->images, &given_keys);
	given = (struct bytes){ (uint8_t *)given_keys.p, given_keys.len };
	config.image_count = images_count(d->images);
	n = node_new(&config, now());
	buf_fini(&keys);
	buf_fini(&given_keys);
	arena_fini(&a);
	return n;
}

static int
open_http(struct daemon *d, struct err *e)
{
	struct http_server_config config = {
		.loop = d->loop,
		.socket_path = d->options.socket,
		.version = SWARM_VERSION,
		.request = on_request,
		.body = on_body,
		.gone = on_gone,
		.drained = on_drained,
		.swarm_state = swarm_state,
		.ctx = d,
	};

	return http_server_open(&config, &d->http, e);
}

static int
daemon_open(struct daemon *d, struct err *e)
{
	struct stored stored = { 0 };
	int r = open_base(d, e);

	if (r == 0)
		r = open_store(d, &stored, e);
	if (r == 0)
		r = open_shells(d, e);
	if (r == 0)
		d->node = make_node(d, d->locked_at_start ? NULL : &stored);
	stored_fini(&stored);
	if (r < 0)
		return r;
	/* The state of a locked node is unknown, so its containers are left
	 * alone. */
	if (!d->locked_at_start)
		runner_scan(d->runner);
	tell_volumes(d);
	r = open_http(d, e);
	if (r == 0)
		r = metrics_open(d, e);
	if (r == 0)
		r = doors_open(d, e);
	if (r == 0)
		docker_open(d);
	return r;
}

/* Also called after a start that failed half-way. Parts that were not started
 * are NULL. */
static void
daemon_close(struct daemon *d)
{
	streams_fini(d);
	supply_close(d);
	ask_fini(d);
	execs_fini(d);
	containers_fini(d);
	spawned_fini(d);
	doctor_close(d);
	metrics_close(d);
	docker_close(d);
	doors_close(d);
	http_server_close(d->http);
	runner_close(d->runner);
	store_close(d->store);
	share_close(d);
	cluster_close(d);
	network_close(d);
	egress_close(d->egress);
	images_close(d->images);
	node_free(d->node);
	inbox_fini(&d->inbox);
	if (d->loop != NULL)
		ev_loop_destroy(d->loop);
}

static int
run_daemon(struct daemon *d)
{
	enum log_level level = LOG_INFO;
	struct err e;
	int r = 0;

	if (!log_level_named(d->options.log_level, &level))
		r = err_set(&e, -EINVAL,
			    "--log-level %s: want error, warn, info or debug",
			    d->options.log_level);
	log_up_to(level);
	if (r == 0)
		r = registry_hosts_check(&d->options.hosts, &e);
	if (r == 0)
		r = daemon_open(d, &e);
	if (r < 0) {
		fprintf(stderr, "swarm daemon: %s\n", e.msg);
		daemon_close(d);
		return 1;
	}
	log_print(LOG_INFO, "swarm %s listens on unix://%s", SWARM_VERSION,
		  d->options.socket);
	if (host_notify("READY=1", &e) < 0)
		log_print(LOG_WARN, "%s", e.msg);
	ev_run(d->loop, 0);
	log_counts(true);
	daemon_close(d);
	return 0;
}

static int
daemon_main(int argc, char **argv)
{
	struct daemon *d = mem_new(sizeof(*d));
	int code;

	/* Keep the keys out of core dumps, and prevent other processes from
	 * tracing this one. */
	(void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
	arena_init(&d->arena);
	inbox_init(&d->inbox);
	streams_init(d);
	list_init(&d->locked);
	pthread_mutex_init(&d->locked_mutex, NULL);
	list_init(&d->told);
	list_init(&d->findings);
	pthread_mutex_init(&d->told_mutex, NULL);
	code = daemon_flags_read(argc, argv, &d->arena, &d->options);
	if (code < 0)
		code = run_daemon(d);
	arena_fini(&d->arena);
	mem_free(d);
	return code;
}

/* ---- main --------------------------------------------------------------- */

static int
resolve_address(const char *host, struct arena *a, const char **ret,
		struct err *e)
{
	char text[IP_TEXT_MAX];
	struct resolve_files files;
	struct resolved found;
	int r;

	resolve_open(&files);
	r = resolve_host(&files, host, -1, &found, e);
	resolve_close(&files);
	if (r < 0)
		return r;
	ip_format(&found.ips[0], text);
	*ret = arena_strdup(a, text);
	return 0;
}

static int
shim(int argc, char **argv)
{
	static const struct net_hooks net = { egress_attach, egress_loopback,
					      resolve_address };

	return shim_main(argc, argv, &net);
}

static int
relay(int argc, char **argv)
{
	slim_down();
	exit(relay_main(argc, argv, SWARM_VERSION));
}

int
main(int argc, char **argv)
{
	static const struct cli_hooks hooks = {
		.version = SWARM_VERSION,
		.daemon_main = daemon_main,
		.shim_main = shim,
		.image_loader_main = load_image,
		.image_sender_main = send_images,
		.image_server_main = serve_images,
		.exec_session_main = exec_session_main,
		.reach_main = reach_main,
		.forward_main = forward_main,
		.files_main = files_main,
		.door_main = door_main,
		.init_main = container_init_main,
		.whoami_main = whoami_main,
		.relay_main = relay,
		.host_down_main = host_down_main,
		.host_clean_main = host_clean_main,
		.start_daemon = start_daemon,
		.dial_tcp = tcp_api_connect,
		.check_task = spec_check,
		.digest_of = digest_of,
	};

	(void)sigaction(SIGPIPE, &(struct sigaction){ .sa_handler = SIG_IGN },
			NULL);
	return cli_main(argc, argv, &hooks);
}
