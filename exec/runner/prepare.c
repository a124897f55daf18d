/*
 * prepare.c - see prepare.h. Has two parts. If the first one fails
 * (directories, root file system, volumes), the task cannot be prepared. The
 * second one does what Docker does when it starts a container; its failures are
 * reported when the task is started.
 */
#include "exec/runner/prepare.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <signal.h>

#include "core/base/str.h"
#include "core/model/stack/behavior.h"
#include "core/protocol/volume.h"
#include "core/protocol/overview.h"
#include "core/model/log_driver.h"
#include "core/model/text.h"
#include "core/protocol/socket_scope.h"
#include "core/protocol/volume/unnamed.h"
#include "exec/mount/allowed.h"
#include "exec/mount/folders.h"
#include "exec/runner/api_socket.h"
#include "exec/mount/secret_files.h"
#include "exec/oci/etc_files.h"
#include "exec/os/fs.h"
#include "exec/runner/attach_barrier.h"
#include "exec/log/sender.h"
#include "exec/os/pass_fd.h"
#include "exec/oci/rootfs.h"
#include "exec/oci/runtime.h"
#include "exec/mount/volumes.h"
#include "exec/os/spawn.h"
#include "exec/runner/prepare_impl.h"
#include "exec/mount/outdated.h"
#include "core/model/stack/protect.h"

/* ---- directories, root file system, volumes ------------------------------ */

static const struct hold *
hold_of(const struct work *w, const struct mount *spec)
{
	const struct holds *all = &w->order.holds;

	for (uint32_t i = 0; i < all->count; i++)
		if (!str_empty(all->v[i].id) &&
		    str_eq(all->v[i].name, spec->source))
			return &all->v[i];
	return NULL;
}

static struct volume_request
volume_request(const struct work *w, const struct mount *spec, uint32_t number)
{
	return (struct volume_request){
		.root = w->order.root,
		.container = w->container,
		.task = w->p->dir,
		.number = number,
		.rootfs_fd = w->root_fd,
		.spec = spec,
		.hold = hold_of(w, spec),
		.net = w->p->net,
		.policy = w->order.policy,
	};
}

static int
open_volumes(struct work *w, struct err *e)
{
	const struct container_spec *c = w->order.spec.container;
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < c->mounts.count; i++) {
		struct volume_request q =
			volume_request(w, &c->mounts.v[i], i + 1);

		if (q.spec->type == MOUNT_VOLUME)
			r = volume_open(&q, e);
	}
	return r;
}

static void
note_outdated(struct work *w, const struct mount *m, const char *data)
{
	const char *path;
	struct err ignored;

	if (!behavior_has(&w->order.names.service_labels,
			  BEHAVIOR_REPORTS_OUTDATED_VOLUMES) ||
	    (m->volume != NULL && m->volume->no_copy))
		return;
	path = outdated_find(w->root_fd, m->target, data, &w->arena);
	if (path != NULL)
		(void)fs_write(
			arena_printf(&w->arena, "%s/" OUTDATED_FILE, w->p->dir),
			path, strlen(path), 0600, &ignored);
}

static int
use_volumes(struct work *w, struct err *e)
{
	const struct container_spec *c = w->order.spec.container;
	int r = 0;

	w->sources = arena_array(&w->arena, c->mounts.count + 1,
				 sizeof(*w->sources));
	for (uint32_t i = 0; r == 0 && i < c->mounts.count; i++) {
		struct volume_request q =
			volume_request(w, &c->mounts.v[i], i + 1);

		if (q.spec->type == MOUNT_BIND)
			w->sources[i] = q.spec->source;
		if (q.spec->type == MOUNT_VOLUME)
			r = prepare_path_volume(w, q.spec, e)
				    ?: volume_use(&q, &w->arena, &w->sources[i],
						  e);
		if (q.spec->type == MOUNT_VOLUME && r == 0)
			note_outdated(w, q.spec, w->sources[i]);
	}
	return r;
}

/* Each path that the image declares as a volume gets an anonymous volume. */
static int
use_image_volumes(struct work *w, struct err *e)
{
	const struct strings *paths = &w->order.image.volumes;
	int r = 0;

	w->volumes =
		arena_array(&w->arena, paths->count + 1, sizeof(*w->volumes));
	for (uint32_t i = 0; r == 0 && i < paths->count; i++) {
		struct plan_volume *v = &w->volumes[w->volume_count];
		struct mount m = { .type = MOUNT_VOLUME };
		struct volume_request q;

		m.target = path_clean(paths->v[i], &w->arena);
		if (m.target == NULL || strcmp(m.target, "/") == 0 ||
		    unnamed_mount_at(w->order.spec.container, m.target) != NULL)
			continue;
		v->destination = m.target;
		if (w->order.keeps_volumes)
			volume_name_mount(w->order.container_id, &m, &w->arena);
		if (w->order.keeps_unnamed)
			unnamed_name_mount(&w->order.names, &m, &w->arena);
		q = volume_request(w, &m, UNNAMED_IMAGE_FIRST + i);
		r = volume_open(&q, e);
		if (r == 0)
			r = volume_use(&q, &w->arena, &v->source, e);
		if (r == 0 && w->order.keeps_unnamed)
			note_outdated(w, &m, v->source);
		w->volume_count++;
	}
	return r;
}

/* Labels the directories. Files created in them later inherit the label. */
static int
label_dirs(struct work *w, struct err *e)
{
	const char *volumes =
		arena_printf(&w->arena, "%s/volumes", w->order.root);
	int r = selinux_find(w->p->run, w->p->id, &w->arena, &w->selinux, e);

	if (r == 0)
		r = selinux_label_dir(w->container, w->selinux.file, e);
	return r < 0 ? r : selinux_label_dir(volumes, w->selinux.shared, e);
}

static int
make_root(struct work *w, struct err *e)
{
	char path[PATH_MAX];
	int r = fs_mkdirs(w->container, 0700, e);

	if (r == 0)
		r = label_dirs(w, e);
	if (r == 0)
		r = folders_check(&w->order, e);
	if (r == 0)
		r = folders_check_writers(&w->order, e);
	if (r == 0)
		r = open_volumes(w, e);
	if (r == 0)
		r = rootfs_unshare(w->p->dir, e);
	if (r == 0)
		r = rootfs_mount(w->p->dir, w->container,
				 &w->order.image.layers, w->selinux.file, e);
	if (r == 0)
		r = fs_path(path, sizeof(path), e, "%s/rootfs", w->p->dir);
	if (r < 0)
		return r;
	w->root_fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (w->root_fd < 0)
		return err_set(e, -errno, "cannot open %s: %s", path,
			       strerror(errno));
	r = use_volumes(w, e);
	return r < 0 ? r : use_image_volumes(w, e);
}

/* ---- logs, binds --------------------------------------------------------- */

/* A driver that sends the output away keeps a part of it on this host, as in
 * Docker: 100 MB by default. */
static int
read_cache(struct work *w, const struct driver *d, struct err *e)
{
	static const char prefix[] = "cache-";
	struct kvs own = { 0 };

	w->out->limits = (struct log_limits){ 20 << 20, 5, true };
	w->out->keep_logs = !str_eq(log_option(d, "cache-disabled"), "true");
	for (uint32_t i = 0; i < d->options.count; i++) {
		const char *key = d->options.v[i].key;

		if (str_starts(key, prefix) && !str_eq(key, "cache-disabled"))
			own = kvs_with(&own, &w->arena,
				       key + sizeof(prefix) - 1,
				       d->options.v[i].value);
	}
	return own.count == 0 ? 0 : log_limits_read(&own, &w->out->limits, e);
}

static int
read_log_driver(struct work *w, struct err *e)
{
	static const struct driver json_file = { 0 };
	const struct driver *d = w->order.log_driver;
	enum log_kind kind;
	int r;

	if (d == NULL)
		d = w->order.spec.log_driver;
	if (d == NULL)
		d = &json_file;
	kind = log_driver_kind(d);
	if (kind == LOG_NONE)
		return 0;
	r = log_driver_check(d, e);
	if (r < 0)
		return r;
	w->out->keep_logs = true;
	if (kind == LOG_JSON_FILE)
		return log_limits_read(&d->options, &w->out->limits, e);
	r = read_cache(w, d, e);
	if (r < 0)
		return r;
	w->log_fd = log_sender_start(&w->order, d, w->p->net, e);
	return w->log_fd < 0 ? w->log_fd : 0;
}

/* Several mounts of Docker's socket get the same one. */
static int
give_socket(struct work *w, const char *name, const char **ret_source,
	    struct err *e)
{
	*ret_source = arena_printf(&w->arena, "%s/%s", w->p->dir, name);
	if (w->api_fd < 0)
		w->api_fd = api_socket_make(w->p->dir, name, w->p->run, e);
	else if (!fs_exists(*ret_source))
		return err_set(e, -EINVAL,
			       "a container can have Docker's socket "
			       "or " OVERVIEW_SOURCE ", not both");
	return w->api_fd < 0 ? w->api_fd : 0;
}

static int
give_api(struct work *w, uint32_t at, struct err *e)
{
	const struct container_spec *c = w->order.spec.container;
	const enum socket_rights rights = socket_rights_of(
		c, &c->mounts.v[at], w->order.is_socket_writer);

	return give_socket(w, api_socket_name(c, rights, &w->arena),
			   &w->sources[at], e);
}

/* After a power cut, a folder that is gone would count as lost. */
static int
make_folder(const char *path, struct err *e)
{
	return fs_mkdirs(path, 0755, e) ?: fs_sync_dir(path, e);
}

static int
check_bind(const struct work *w, const struct mount *m, struct err *e)
{
	struct stat st;

	if (str_empty(m->source) || m->source[0] != '/')
		return err_set(e, -EINVAL,
			       "invalid mount config for type \"bind\": "
			       "invalid mount path: '%s' mount path must be "
			       "absolute",
			       str_or(m->source, ""));
	if (stat(m->source, &st) == 0)
		return 0;
	if (errno != ENOENT)
		return err_set(e, -errno, "cannot read bind source %s: %s",
			       m->source, strerror(errno));
	if (m->bind != NULL && m->bind->create_mountpoint)
		return allowed_to_create(w->order.policy, m->source, e) < 0
			       ? -EPERM
			       : make_folder(m->source, e);
	return err_set(e, -ENOENT,
		       "invalid mount config for type \"bind\": bind source "
		       "path does not exist: %s",
		       m->source);
}

static int
use_bind(struct work *w, uint32_t at, struct err *e)
{
	struct mount m = w->order.spec.container->mounts.v[at];
	int r;

	if (str_eq(m.source, DOCKER_VOLUMES) && !fs_exists(m.source)) {
		m.source = arena_printf(&w->arena, "%s/volumes", w->order.root);
		w->sources[at] = m.source;
		(void)fs_mkdirs(m.source, 0700, e); /* checked next */
	}
	r = check_bind(w, &m, e);
	if (r < 0 || !allowed_is_limited(w->order.policy))
		return r;
	w->sources[at] = arena_printf(&w->arena, "%s/bind.%u", w->p->dir, at);
	return allowed_pin(w->order.policy, m.source, w->sources[at], e);
}

static int
check_binds(struct work *w, struct err *e)
{
	const struct container_spec *c = w->order.spec.container;
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < c->mounts.count; i++)
		if (prepare_is_system_mount(w, i))
			r = prepare_system_mount(w, i, e);
		else if (api_socket_wanted(&c->mounts.v[i], &w->order,
					   w->p->run))
			r = give_api(w, i, e);
		else if (c->mounts.v[i].type == MOUNT_BIND &&
			 str_eq(c->mounts.v[i].source, OVERVIEW_SOURCE))
			r = give_socket(w, API_OVERVIEW_NAME, &w->sources[i],
					e);
		else if (c->mounts.v[i].type == MOUNT_BIND)
			r = use_bind(w, i, e);
	return r < 0 ? r : folders_check(&w->order, e); /* some are new */
}

/* ---- network and files of /etc ------------------------------------------- */

/*
 * Creates a namespace and keeps it by a mount that only this process and the
 * runtime see. When they and the container have ended, the namespace disappears
 * with its veth.
 */
static int
make_netns(const char *path, struct err *e)
{
	own_fd int back = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	own_fd int file = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
	int r = 0;

	if (back < 0 || file < 0)
		return err_set(e, -errno, "cannot create %s: %s", path,
			       strerror(errno));
	if (unshare(CLONE_NEWNET) < 0)
		return err_set(e, -errno, "cannot make a network namespace: %s",
			       strerror(errno));
	if (mount("/proc/self/ns/net", path, NULL, MS_BIND, NULL) < 0)
		r = err_set(e, -errno, "cannot mount a namespace on %s: %s",
			    path, strerror(errno));
	if (setns(back, CLONE_NEWNET) < 0)
		r = err_set(e, -errno, "cannot leave a network namespace: %s",
			    strerror(errno));
	return r;
}

/* The mark is written first, so that if the owner is still alive afterwards,
 * its supervisor sees the mark. */
static int
join_netns(struct work *w, struct err *e)
{
	const struct order *o = &w->order;
	const char *mark = arena_printf(&w->arena, "%s/../%s/" FOLLOWED_FILE,
					w->p->dir, o->owner_id);
	own_fd int ns = -1;
	int r = fs_write(mark, "", 0, 0600, e);

	if (r == 0)
		r = fs_write(w->netns, "", 0, 0600, e);
	if (r == 0)
		r = ns = w->p->net->open_of((int32_t)o->owner_pid,
					    o->owner_born, e);
	if (r < 0)
		return err_wrap(e, r, "cannot use the network of task %s",
				o->owner_id);
	if (mount(arena_printf(&w->arena, "/proc/self/fd/%d", ns), w->netns,
		  NULL, MS_BIND, NULL) < 0)
		return err_set(e, -errno, "cannot mount a namespace on %s: %s",
			       w->netns, strerror(errno));
	return 0;
}

static int
make_network(struct work *w, struct err *e)
{
	const struct order *o = &w->order;
	const struct net_hooks *net = w->p->net;
	int r;

	w->host_network = str_eq(o->network, "host");
	if (w->host_network)
		return 0;
	w->netns = arena_printf(&w->arena, "%s/netns", w->p->dir);
	if (!str_empty(o->owner_id))
		return join_netns(w, e);
	r = make_netns(w->netns, e);
	if (r == 0)
		r = net->loopback(w->netns, e);
	if (r == 0 && str_empty(o->network) && !str_empty(o->address) &&
	    !o->internal)
		r = net->attach(o->bridge, o->task_id, w->netns,
				str_or(o->device, "eth0"), o->address,
				o->gateway, e);
	return r;
}

/* Returns the path of one of the files for /etc that the task's owner has. */
static const char *
etc_of_owner(struct work *w, const char *name)
{
	return arena_printf(&w->arena, "%s/../%s/%s", w->container,
			    w->order.owner_id, name);
}

/* Returns whether the task gets its owner's file, as in Docker: a VPN writes
 * its DNS server there, and other queries would bypass it. */
static bool
shares_etc(const struct work *w, const char *name)
{
	const struct container_spec *c = w->order.spec.container;

	if (str_empty(w->order.owner_id))
		return false;
	if (str_eq(name, "resolv.conf"))
		return c->dns == NULL;
	return str_empty(c->hostname) &&
	       (str_eq(name, "hostname") || c->hosts.count == 0);
}

static int
link_etc(struct work *w, const char *name, const char *path, struct err *e)
{
	(void)unlink(path); /* of an earlier start */
	if (link(etc_of_owner(w, name), path) < 0)
		return err_set(e, -errno,
			       "cannot share /etc/%s with task %s: %s", name,
			       w->order.owner_id, strerror(errno));
	return selinux_label_dir(path, w->selinux.shared, e);
}

static const char *
hostname_of(struct work *w)
{
	const char *given = w->order.hostname;
	owned(buf_fini) struct buf owners = { 0 };
	struct err ignored;
	struct utsname u;

	if (shares_etc(w, "hostname") &&
	    fs_read(etc_of_owner(w, "hostname"), ETC_BYTES_MAX, &owners,
		    &ignored) == 0)
		return arena_strndup(&w->arena, buf_cstr(&owners),
				     min_u64(strcspn(buf_cstr(&owners), "\n"),
					     HOST_NAME_MAX));
	if (!str_empty(given))
		return given;
	if (w->host_network && uname(&u) == 0)
		return arena_strdup(&w->arena, u.nodename);
	return arena_strndup(&w->arena, str_or(w->order.container_id, "swarm"),
			     12);
}

static int
write_etc(struct work *w, const char *name, struct buf *text, struct err *e)
{
	const char *path = arena_printf(&w->arena, "%s/%s", w->container, name);
	int r = shares_etc(w, name)
			? link_etc(w, name, path, e)
			: fs_write(path, text->p, text->len, 0644, e);

	buf_fini(text);
	return r;
}

static int
write_etc_files(struct work *w, const char *hostname, struct err *e)
{
	struct buf hosts = { 0 }, resolv = { 0 }, out = { 0 };
	struct etc_request q = {
		.host_network = w->host_network,
		.address = w->host_network ? NULL
					   : str_or(w->order.overlay_address,
						    w->order.address),
		.nameserver = w->order.nameserver,
		.hostname = hostname,
		.spec = w->order.spec.container,
	};
	struct err ignored; /* the host may not have these files */
	int r;

	(void)fs_read("/etc/hosts", ETC_BYTES_MAX, &hosts, &ignored);
	(void)fs_read("/etc/resolv.conf", ETC_BYTES_MAX, &resolv, &ignored);
	q.host = buf_cstr(&hosts);
	etc_hosts(&q, &out);
	r = write_etc(w, "hosts", &out, e);
	q.host = buf_cstr(&resolv);
	if (r == 0) {
		etc_resolv_conf(&q, &out);
		w->out->resolver = (struct resolver_copy){
			etc_copies_resolver(&q) &&
				!shares_etc(w, "resolv.conf"),
			etc_hash(&resolv), etc_hash(&out)
		};
		r = write_etc(w, "resolv.conf", &out, e);
	}
	if (r == 0) {
		buf_printf(&out, "%s\n", hostname);
		r = write_etc(w, "hostname", &out, e);
	}
	buf_fini(&hosts);
	buf_fini(&resolv);
	return r;
}

/* ---- runtime create ------------------------------------------------------ */

static int
make_pipes(struct work *w, struct err *e)
{
	int p[2];

	for (int i = 0; i < 3; i++) {
		/* the shim reads 1 and 2 (its fds 0 and 1) and keeps 0 open */
		bool in = i == 0;

		if (in && !w->order.spec.container->open_stdin)
			continue;
		if (pipe2(p, O_CLOEXEC) < 0)
			return err_set(e, -errno, "cannot make a pipe: %s",
				       strerror(errno));
		if (!in)
			(void)fchmod(p[1], OUTPUT_PIPE_MODE);
		w->child[i] = in ? p[0] : p[1];
		w->fds[in ? 2 : i - 1] = in ? p[1] : p[0];
	}
	return 0;
}

static int
read_pid(struct work *w, struct err *e)
{
	const char *path = arena_printf(&w->arena, "%s/pid", w->p->dir);
	struct buf text = { 0 };
	uint64_t pid = 0;
	int r = fs_read(path, 32, &text, e);

	if (r == 0 &&
	    (!str_to_u64(buf_cstr(&text), &pid) || pid == 0 || pid > INT_MAX))
		r = err_set(e, -EINVAL, "%s contains no process ID", path);
	buf_fini(&text);
	w->out->pid = (int32_t)pid;
	return r;
}

static int
run_runtime(const struct work *w, const char *const args[], struct err *e)
{
	const struct runtime rt = {
		.program = w->order.runtime,
		.run = w->p->run,
		.dir = w->p->dir,
		.id = w->p->id,
	};
	const struct spawn io = {
		.fds = { w->child[0], w->child[1], w->child[2] },
		.death_signal = SIGKILL,
	};
	pid_t pid = runtime_start(&rt, args, &io, e);

	if (pid < 0)
		return pid;
	return spawn_wait(pid) == 0 ? 0 : runtime_failed(&rt, "create", e);
}

/* Returns true if the last task of another daemon ended meanwhile and removed
 * "/swarm". The caller then retries. */
static bool
lost_its_cgroup(const struct err *e)
{
	return strstr(e->msg, "/swarm/") != NULL &&
	       strstr(e->msg, "no such file or directory") != NULL;
}

/* The weights of disks need a kernel with the scheduler BFQ, or with iocost. As
 * in Docker, the container runs without them otherwise. */
static bool
drops_weights(struct work *w, struct err *e)
{
	if (strstr(e->msg, "io.weight") == NULL &&
	    strstr(e->msg, "bfq.weight") == NULL)
		return false;
	fprintf(stderr, "this task runs without its disk weights: %s\n",
		e->msg);
	w->bundle.no_disk_weights = true;
	return prepare_write_bundle(w, e) == 0;
}

static int
run_create(struct work *w, struct err *e)
{
	const char *args[] = { "create",     "--bundle", w->p->dir,
			       "--pid-file", "pid",	 w->p->id,
			       NULL,	     NULL,	 NULL };
	own_fd int console = -1;
	int r;

	if (w->out->tty) {
		args[5] = "--console-socket";
		args[6] = "console.sock";
		args[7] = w->p->id;
		console = fd_listen("console.sock", e);
		if (console < 0)
			return console;
	}
	r = run_runtime(w, args, e);
	if (r < 0 && lost_its_cgroup(e))
		r = run_runtime(w, args, e);
	if (r < 0 && drops_weights(w, e))
		r = run_runtime(w, args, e);
	if (r < 0)
		return r;
	if (w->out->tty)
		w->fds[0] = fd_accept_and_receive(console, e);
	if (w->out->tty && w->fds[0] < 0)
		return w->fds[0];
	return read_pid(w, e);
}

static int
create(struct work *w, struct err *e)
{
	const struct resource_requirements *q = w->order.spec.resources;
	int r;

	w->out->limits_memory =
		q != NULL && q->limits != NULL && q->limits->memory_bytes > 0;
	if (w->out->limits_memory && w->bundle.missing.memory) {
		fputs("this task runs without its memory limit: boot the host "
		      "with cgroup_enable=memory\n",
		      stderr);
		w->out->limits_memory = false;
	}
	w->out->tty = w->order.spec.container->tty;
	w->out->stop_signal = order_stop_signal(&w->order);
	/* the runtime inherits the lock, so that the cleanup also waits for
	 * it */
	(void)fcntl(w->p->lock_fd, F_SETFD, 0);
	if (chdir(w->p->dir) < 0)
		return err_set(e, -errno, "cannot enter %s: %s", w->p->dir,
			       strerror(errno));
	r = w->out->tty ? 0 : make_pipes(w, e);
	if (r == 0)
		r = runtime_await(w->order.runtime, e);
	if (r == 0)
		r = run_create(w, e);
	if (r == 0)
		prepare_nested_tmpfs(w);
	return r;
}

static int
prepare_rest(struct work *w, struct err *e)
{
	int r = prepare_seeds(w, e);

	if (r == 0)
		r = check_binds(w, e);
	if (r == 0)
		r = prepare_contents(w, e);
	if (r == 0)
		r = prepare_covers(w, e);
	if (r == 0)
		r = make_network(w, e);
	if (r == 0)
		r = write_etc_files(w, hostname_of(w), e);
	if (r == 0)
		r = prepare_bundle(w, hostname_of(w), e);
	return r < 0 ? r : create(w, e);
}

static int
read_order(struct work *w, struct err *e)
{
	const char *path = arena_printf(&w->arena, "%s/order", w->p->dir);
	int r = order_read(path, &w->arena, &w->order, e);

	if (r < 0)
		return r;
	w->container = arena_printf(&w->arena, "%s/containers/%s",
				    w->order.root, w->p->id);
	r = fs_path(w->out->root, sizeof(w->out->root), e, "%s", w->order.root);
	return r < 0 ? r
		     : fs_path(w->out->runtime, sizeof(w->out->runtime), e,
			       "%s", w->order.runtime);
}

static void
prepare_all(struct work *w)
{
	struct err e = { 0 }, logs = { 0 };
	int r = read_order(w, &e);
	/* The sender may outlive the container, so it must not inherit its
	 * mounts. */
	int logs_r = r == 0 ? read_log_driver(w, &logs) : 0;

	w->out->outcome = PREPARE_FAILED;
	if (r == 0)
		r = make_root(w, &e);
	if (r == 0) {
		w->out->outcome = PREPARE_CANNOT_START;
		e = logs;
		r = logs_r < 0 ? logs_r : prepare_rest(w, &e);
	}
	if (r == 0)
		w->out->outcome = PREPARE_OK;
	memcpy(w->out->err, e.msg, sizeof(w->out->err));
}

void
prepare_main(const struct prepare *p, int fd)
{
	static struct prepared out;
	struct work w = { .p = p, .out = &out };

	arena_init(&w.arena);
	w.root_fd = w.api_fd = w.log_fd = -1;
	for (int i = 0; i < PREPARE_FDS_MAX; i++)
		w.fds[i] = -1;
	for (int i = 0; i < 3; i++)
		w.child[i] = -1;
	prepare_all(&w);
	if (out.outcome == PREPARE_OK) {
		attach_barrier_wait(out.root, p->id);
		while (w.fds[out.fd_count] >= 0)
			out.fd_count++;
		out.copies_logs = w.log_fd >= 0;
		if (out.copies_logs)
			w.fds[out.fd_count++] = w.log_fd;
		out.has_api = w.api_fd >= 0;
		if (out.has_api)
			w.fds[out.fd_count++] = w.api_fd;
	}
	/* fails if the shim has ended; then the result is not needed */
	(void)fd_send(fd, &out, sizeof(out), w.fds, out.fd_count);
	arena_fini(&w.arena);
}

int
prepare_receive(int fd, struct prepared *ret, int fds[PREPARE_FDS_MAX])
{
	size_t count = 0;
	ssize_t n =
		fd_receive(fd, ret, sizeof(*ret), fds, PREPARE_FDS_MAX, &count);

	if (n != (ssize_t)sizeof(*ret) || ret->fd_count != count) {
		for (size_t i = 0; i < count; i++)
			close(fds[i]);
		return -EPIPE;
	}
	return 0;
}
