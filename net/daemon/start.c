/* start.c - see start.h. */
#include "net/daemon/start.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "core/agent/agent.h"
#include "core/base/check.h"
#include "core/protocol/socket_scope.h"
#include "core/base/str.h"
#include "core/model/team/user.h"
#include "exec/host/host.h"
#include "exec/image/image.h"
#include "exec/log/kept.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "exec/os/random.h"
#include "exec/pool/pool.h"
#include "exec/runner/api_socket.h"
#include "exec/runner/runner.h"
#include "net/daemon/cdi_watch.h"
#include "net/daemon/upkeep/driver.h"
#include "net/floating/floating.h"
#include "net/daemon/proxy_thread.h"
#include "net/netlink/tcp.h"
#include "net/registry/registry.h"
#include "store/store.h"
#include "net/daemon/daemon.h"
#include "net/daemon/api/api.h"
#include "net/daemon/api/event_emit.h"
#include "net/daemon/cluster.h"
#include "net/daemon/network.h"
#include "net/daemon/doctor.h"
#include "net/daemon/docker_socket.h"
#include "net/daemon/host_usage.h"
#include "net/daemon/idle_trim.h"
#include "net/daemon/image_share.h"
#include "net/daemon/log_tidy.h"
#include "net/daemon/volume_jobs.h"

struct start {
	struct node_description description;
	struct registry_ways registries;
	const char *subnet;    /* of the egress network */
	struct node *unlocked; /* replaces the node after this step */
	ev_signal signals[3];
	bool stopping;
	bool locked;	/* the node is locked; containers not scanned yet */
	bool disk_full; /* of the store's thread */
};

/* ---- callbacks ----------------------------------------------------------- */

/* Called on the store's thread. */
static void
on_store_done(void *ctx, uint64_t seq)
{
	mailbox_persisted(&((struct daemon *)ctx)->mailbox, seq);
}

/* Called on the store's thread. */
static void
on_store_full(void *ctx, const char *why)
{
	struct daemon *d = ctx;

	if (why != NULL)
		log_print(LOG_ERROR, "%s", why);
	else
		log_print(LOG_INFO, "the store is writable again, and all "
				    "pending changes are written");
	if (d->start->disk_full == (why != NULL))
		return;
	d->start->disk_full = why != NULL;
	inbox_add(mailbox_lock(&d->mailbox),
		  why != NULL ? EVENT_DISK_FULL : EVENT_DISK_SPACE);
	mailbox_unlock(&d->mailbox);
}

/* Called on the store's thread. */
static void
on_store_reserve(void *ctx, bool whole)
{
	struct daemon *d = ctx;

	inbox_add(mailbox_lock(&d->mailbox),
		  whole ? EVENT_RESERVE_WHOLE : EVENT_RESERVE_SHORT);
	mailbox_unlock(&d->mailbox);
}

static void
on_report(void *ctx, const struct runner_report *r)
{
	struct daemon *d = ctx;

	inbox_add(&d->inbox, EVENT_RUNNER, .report = r);
	log_tidy_report(d, r);
}

static void
on_client(void *ctx, int fd)
{
	struct daemon *d = ctx;
	const struct api_socket_kind kind = api_socket_kind_of(fd);
	const struct http_access access = { HTTP_FROM_CONTAINER, kind.only,
					    kind.only_reads ? USER_READER : 0,
					    kind.has_cluster
						    ? SOCKET_SCOPE_CLUSTER "=1"
						    : NULL,
					    kind.reads_logs };

	http_server_take(d->http, fd, &access);
}

static void
on_signal(struct ev_loop *loop, ev_signal *w, int revents)
{
	struct daemon *d = w->data;

	(void)revents;
	if (w->signum == SIGPWR)
		log_print(LOG_INFO, "stopping: the host is shutting down");
	else
		log_print(LOG_INFO,
			  "signal %d: stopping; containers keep running",
			  w->signum);
	/* A second signal does not wait for the transfer of leadership. */
	if (d->start->stopping)
		ev_break(loop, EVBREAK_ALL);
	d->start->stopping = true;
	inbox_add(&d->inbox,
		  w->signum == SIGPWR ? EVENT_HOST_DOWN : EVENT_STOP);
}

/* ---- the node ------------------------------------------------------------ */

static struct node *
make_node(struct daemon *d, const struct stored *stored)
{
	const char *slash = strrchr(d->options.runtime, '/');
	struct host_addrs addrs;
	struct host_facts facts;
	struct buf keys = { 0 }, given_keys = { 0 };
	struct bytes images, given;
	struct node *n;
	owned(arena_fini) struct arena a = { 0 };
	struct node_config config = {
		.version = SWARM_VERSION,
		.root_dir = d->options.root,
		.can_check = true,
		.runtime = slash ? slash + 1 : d->options.runtime,
		.description = &d->start->description,
		.egress_subnet = d->start->subnet,
		.registries = &d->start->registries,
		.stored = stored,
		.locked = stored == NULL,
		.addrs = &addrs,
		.images = &images,
		.given = &given,
		.first = d->options.first,
		.gossip_port = d->gossip_port,
		.force_new_cluster = d->options.force_new_cluster,
	};

	d->start->registries = registry_ways_of(&d->options.hosts, &d->arena);
	network_describe(d, &config);
	cluster_addrs(&a, &addrs);
	host_find_facts(&a, &facts);
	config.kernel_version = facts.kernel_version;
	config.operating_system = facts.operating_system;
	config.default_addr = facts.default_addr;
	config.upkeep = upkeep_driver_reports(d, &a);
	config.seed = random_u64();
	images_keys(d->images, &keys);
	images = (struct bytes){ (uint8_t *)keys.p, keys.len };
	images_given(d->images, &given_keys);
	given = (struct bytes){ (uint8_t *)given_keys.p, given_keys.len };
	config.image_count = images_count(d->images);
	n = node_new(&config, clock_now());
	buf_fini(&keys);
	buf_fini(&given_keys);
	return n;
}

/* Once the store is wiped, only their records protect the containers that are
 * kept (exec/runner/runner_record.c). */
static void
sync_records(struct daemon *d)
{
	owned(arena_fini) struct arena a = { 0 };
	own_fd int dir =
		open(arena_printf(&a, "%s/containers", d->options.root),
		     O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct container_uses kept;

	node_container_uses(d->node, &a, &kept);
	if (dir >= 0 && (kept.count > 0 || d->start->locked) && syncfs(dir) < 0)
		log_print(LOG_WARN, "leave: sync the containers: %s",
			  strerror(errno));
}

static void
find_containers(struct daemon *d)
{
	d->start->locked = false;
	runner_scan(d->runner);
}

void
start_wipe(struct daemon *d)
{
	struct err e;

	sync_records(d);
	if (store_wipe(d->store, &e) < 0)
		fatal(e.msg);
	network_wipe(d);
	if (egress_remove(d->egress, &e) < 0)
		log_print(LOG_WARN, "leave: %s", e.msg);
	/* Another cluster may have services with the same names. */
	if (kept_remove_all(d->options.root, &e) < 0)
		log_print(LOG_WARN, "leave: %s", e.msg);
	docker_socket_forget(d);
	if (d->start->locked)
		find_containers(d);
}

/* Opens an encrypted store and creates a new node from it. The old node
 * received only requests and has answered them. Running containers are searched
 * for now. */
void
start_unlock(struct daemon *d, const struct effect *f)
{
	struct stored stored = { 0 };
	struct err e;
	int r = store_unlock(d->store, f->unlock_key, &stored, &e);

	if (r < 0) {
		api_refuse(d, f->request_id, r == -EACCES ? 401 : 500, "%s",
			   e.msg);
		return;
	}
	if (node_check_stored(&stored, d->start->description.hostname, &e) < 0)
		fatal(e.msg);
	d->start->unlocked = make_node(d, &stored);
	stored_fini(&stored);
	http_reply(d->http, f->request_id, 200, HTTP_JSON, "", 0);
}

void
start_replace_node(struct daemon *d)
{
	if (d->start->unlocked == NULL)
		return;
	node_free(d->node);
	d->node = d->start->unlocked;
	d->start->unlocked = NULL;
	find_containers(d);
	inbox_add(&d->inbox, EVENT_TICK);
	volume_jobs_rescan(d);
}

/* ---- start and end ------------------------------------------------------- */

/* A host that has been in use starts even if its runtime is missing. It keeps
 * its containers and its vote, and the routine checks report the missing
 * runtime. */
static int
find_runtime(struct daemon *d, struct err *e)
{
	struct daemon_options *o = &d->options;
	const char *name;
	int r;

	if (!str_empty(o->runtime))
		return host_find_runtime(o->runtime, &d->arena, &o->runtime, e);
	name = host_runtime_in_use(o->run);
	r = host_find_runtime(name, &d->arena, &o->runtime, e);
	if (r == 0 ||
	    (name == NULL &&
	     !fs_exists(arena_printf(&d->arena, "%s/state", o->root))))
		return r;
	name = str_or(name, "runc");
	log_print(LOG_WARN, "no task can start until %s is installed", name);
	o->runtime = arena_printf(&d->arena, "/usr/bin/%s", name);
	return 0;
}

static int
open_base(struct daemon *d, struct err *e)
{
	static const int signals[] = { SIGTERM, SIGINT, SIGPWR };
	char self[PATH_MAX];
	ssize_t len = readlink("/proc/self/exe", self, sizeof(self));

	if (len < 0)
		return err_set(e, -errno, "read /proc/self/exe: %s",
			       strerror(errno));
	d->self = arena_strndup(&d->arena, self, (size_t)len);
	upkeep_driver_open(d);
	for (size_t i = 0; i < ARRAY_LEN(signals); i++) {
		ev_signal *w = &d->start->signals[i];

		w->data = d;
		ev_signal_init(w, on_signal, signals[i]);
		ev_signal_start(d->loop, w);
	}
	idle_trim_open(d);
	host_describe(d->options.hostname, SWARM_VERSION, &d->arena,
		      &d->start->description);
	d->start->description.resources.generic.v = d->options.generic.v;
	d->start->description.resources.generic.count =
		d->options.generic.count;
	d->start->description.policy = d->options.policy;
	cdi_watch_open(d, &d->start->description);
	return find_runtime(d, e);
}

/* Returns 1 if it is locked. */
static int
open_store(struct daemon *d, struct stored *ret_stored, struct err *e)
{
	int r = store_check_mounted(d->options.root, "/etc/fstab",
				    "/proc/self/mounts", e);

	if (r == 0)
		r = pool_mount(d->options.root, e);
	if (r == 0)
		r = host_make_dir(d->options.root, 0711, e);
	if (r == 0)
		r = host_make_dir(d->options.run, 0711, e);
	(void)stat(d->options.root,
		   &d->root); /* store_open() tells a failure */
	if (r == 0)
		r = store_open(d->options.root, on_store_done, d, &d->store,
			       ret_stored, e);
	if (r == 0 || r == -ENOKEY)
		store_on_full(d->store, on_store_full, on_store_reserve);
	return r == -ENOKEY ? 1 : r;
}

static int
open_parts(struct daemon *d, struct err *e)
{
	struct runner_config config = {
		.root = d->options.root,
		.run = d->options.run,
		.runtime = d->options.runtime,
		.self = d->self,
		.bridge = d->bridge,
		.policy = d->options.policy,
		.cdi_folders = d->options.cdi_folders,
		.loop = d->loop,
		.report = on_report,
		.client = on_client,
		.seal = cluster_seal_extension,
		.listens = nl_tcp_listens,
		.ctx = d,
	};
	int r = network_open_bridge(d, &d->start->subnet, e);

	if (r == 0)
		r = images_open(d->options.root, &d->images, e);
	if (r < 0)
		return r;
	event_emit_open(d);
	r = network_open(d, e);
	if (r < 0)
		return r;
	config.images = d->images;
	r = runner_open(&config, &d->runner, e);
	image_share_open(d);
	return r < 0 ? r : cluster_open(d, e);
}

static int
open_all(struct daemon *d, struct err *e)
{
	struct stored stored = { 0 };
	int r = open_base(d, e);

	if (r == 0)
		r = open_store(d, &stored, e);
	d->start->locked = r == 1;
	if (r == 0)
		r = node_check_stored(&stored, d->start->description.hostname,
				      e);
	if (r >= 0)
		r = open_parts(d, e);
	if (r == 0)
		d->node = make_node(d, d->start->locked ? NULL : &stored);
	stored_fini(&stored);
	if (r < 0)
		return r;
	log_tidy_open(d);
	host_usage_open(d);
	/* The state of a locked node is unknown, so its containers are left
	 * alone. */
	if (!d->start->locked)
		find_containers(d);
	volume_jobs_open(d);
	return api_open(d, e);
}

static int
take_options(const struct daemon_options *o, struct err *e)
{
	enum log_level level = LOG_INFO;

	if (!log_level_named(o->log_level, &level))
		return err_set(
			e, -EINVAL,
			"--log-level %s: want error, warn, info or debug",
			o->log_level);
	log_up_to(level);
	return registry_hosts_check(&o->hosts, e);
}

int
start_open(struct daemon *d, int argc, char **argv)
{
	int code = daemon_flags_read(argc, argv, &d->arena, &d->options);
	struct err e;

	/* Keep the keys out of core dumps, and prevent other processes from
	 * tracing this one. */
	(void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
	d->loop = ev_loop_new(EVFLAG_NOENV | EVBACKEND_EPOLL);
	if (d->loop == NULL)
		fatal("the kernel has no epoll");
	d->start = arena_alloc(&d->arena, sizeof(*d->start));
	children_init(&d->children, d->loop);
	upkeep_driver_init(d, argc, argv);
	inbox_init(&d->inbox);
	mailbox_init(&d->mailbox, d->loop);
	list_init(&d->supply);
	list_init(&d->pending);
	list_init(&d->exec);
	list_init(&d->tcp_listener);
	if (code >= 0)
		return code;
	if (take_options(&d->options, &e) < 0 || open_all(d, &e) < 0) {
		fprintf(stderr, "swarm daemon: %s\n", e.msg);
		return 1;
	}
	log_print(LOG_INFO, "swarm %s listens on unix://%s", SWARM_VERSION,
		  d->options.socket);
	if (host_notify("READY=1", &e) < 0)
		log_print(LOG_WARN, "%s", e.msg);
	return -1;
}

void
start_close(struct daemon *d)
{
	log_counts(true);
	api_stop(d);
	volume_jobs_close(d);
	children_fini(&d->children);
	proxy_thread_close(d);
	doctor_close(d);
	api_close(d);
	runner_close(d->runner);
	store_close(d->store);
	image_share_close(d);
	cluster_close(d);
	network_close(d);
	floating_close(d->floating);
	egress_close(d->egress);
	images_close(d->images);
	node_free(d->node);
	cdi_watch_close(d);
	host_usage_close(d);
	mailbox_fini(&d->mailbox);
	inbox_fini(&d->inbox);
	upkeep_driver_close(d, d->start->stopping);
	ev_loop_destroy(d->loop);
	arena_fini(&d->arena);
}
