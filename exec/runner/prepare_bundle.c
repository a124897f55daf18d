/* prepare_bundle.c - looks up what the runtime's configuration needs to know
 * about the host and the image. */
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/host/seccomp.h"
#include "core/model/text.h"
#include "exec/host/apparmor.h"
#include "exec/host/cgroups.h"
#include "exec/oci/caps.h"
#include "exec/oci/rootfs.h"
#include "exec/os/fs.h"
#include "exec/runner/prepare_impl.h"

static int
find_user(struct work *w, struct user_ids *ret, struct err *e)
{
	const struct container_spec *c = w->order.spec.container;
	const struct strings *gids = &w->bundle.devices.cdi.gids;
	struct strings groups = c->groups;

	for (uint32_t i = 0; i < gids->count; i++)
		strings_add(&groups, &w->arena, gids->v[i]);
	return passwd_resolve_in(w->root_fd,
				 str_or(c->user, w->order.image.user), &groups,
				 &w->arena, ret, e);
}

static int
write_text(struct work *w, const char *name, struct buf *text, struct err *e)
{
	const char *path = arena_printf(&w->arena, "%s/%s", w->p->dir, name);
	int r = fs_write(path, text->p, text->len, 0600, e);

	buf_clear(text);
	return r;
}

/* Returns true if the kernel has mount_setattr(2), which makes a mount
 * recursively read-only. */
static bool
kernel_sets_trees(void)
{
	return syscall(SYS_mount_setattr, -1, "", 0, NULL, 0) == 0 ||
	       errno != ENOSYS;
}

static int
plan_mounts(struct work *w, struct plan *ret, struct err *e)
{
	struct plan_request q = {
		.spec = w->order.spec.container,
		.sources = w->sources,
		.volumes = w->volumes,
		.volume_count = w->volume_count,
		.files = w->files.v,
		.file_count = w->files.count,
		.cdi = &w->bundle.devices.cdi,
		.etc_dir = w->container,
		.init = w->order.spec.container->init == YES ? w->order.self
							     : NULL,
		.all_read_only = kernel_sets_trees(),
	};

	return mount_plan(&q, &w->arena, ret, e);
}

static unsigned
tmpfs_mode(const struct mount *m)
{
	return m->tmpfs != NULL && m->tmpfs->mode != 0 ? m->tmpfs->mode & 07777
						       : 01777;
}

static bool
is_inside_a_mount(const struct plan *p, const char *path)
{
	for (uint32_t i = 0; i < p->count; i++)
		if (str_starts(path, p->v[i].destination) &&
		    path[strlen(p->v[i].destination)] == '/')
			return true;
	return false;
}

/*
 * runc gives a tmpfs the mode of its mount point if that exists, and version
 * 1.1.5 does so in spite of "mode=". It creates a missing one with 0755, which
 * the next start would find. So the mount points get the wanted modes. Errors
 * are left to the runtime, which reports a path that it cannot use.
 */
static void
make_tmpfs_points(struct work *w)
{
	const struct container_spec *c = w->order.spec.container;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];
		const char *path = path_clean(str_or(m->target, ""), &w->arena);

		if (m->type != MOUNT_TMPFS || path == NULL ||
		    is_inside_a_mount(&w->bundle.plan, path))
			continue;
		(void)rootfs_mkdirs(w->root_fd, path, 01777);
		if (m->tmpfs != NULL && m->tmpfs->mode != 0)
			(void)rootfs_chmod(w->root_fd, path, tmpfs_mode(m));
	}
}

/* The mount point of such a tmpfs is in a user's data, and keeps its mode. */
void
prepare_nested_tmpfs(struct work *w)
{
	const struct container_spec *c = w->order.spec.container;
	const char *top = arena_printf(&w->arena, "/proc/%d/root", w->out->pid);

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];
		const char *path = path_clean(str_or(m->target, ""), &w->arena);
		own_fd int root = -1;

		if (m->type != MOUNT_TMPFS || path == NULL ||
		    !is_inside_a_mount(&w->bundle.plan, path))
			continue;
		root = open(top, O_PATH | O_DIRECTORY | O_CLOEXEC);
		/* A read-only one keeps the mode that it has. */
		(void)rootfs_chmod_tmpfs(root, path, tmpfs_mode(m));
	}
}

static void
prepend_init(struct work *w, struct strings *argv)
{
	struct strings with = { 0 };

	if (w->order.spec.container->init != YES)
		return;
	with.v = arena_array(&w->arena, argv->count + 3, sizeof(char *));
	with.v[with.count++] = "/sbin/docker-init"; /* this program */
	with.v[with.count++] = "container-init";
	with.v[with.count++] = "--";
	for (uint32_t i = 0; i < argv->count; i++)
		with.v[with.count++] = argv->v[i];
	*argv = with;
}

/* A service with CAP_SYS_ADMIN gets no profile, since that denies mounting. */
static const char *
find_profile(const struct work *w, uint64_t caps)
{
	const struct privileges *p = w->order.spec.container->privileges;
	struct err why;

	if (caps & (UINT64_C(1) << CAP_SYS_ADMIN) ||
	    (p && p->apparmor && str_eq(p->apparmor->mode, "disabled")))
		return NULL;
	if (apparmor_load(w->p->run, &why))
		return APPARMOR_PROFILE;
	if (why.msg[0] != '\0')
		fprintf(stderr,
			"this task runs without an AppArmor profile: %s\n",
			why.msg);
	return NULL;
}

/* Applies the service's own settings for seccomp and SELinux. As in Docker, a
 * container that needs access to the host's processes gets no label. */
static int
apply_privileges(struct work *w, struct bundle *b, struct err *e)
{
	const struct privileges *p = w->order.spec.container->privileges;
	const struct host_config *h = host_config_of(w->order.spec.container);
	struct seccomp_profile *own;
	struct utsname host;

	if (p != NULL && p->selinux != NULL)
		selinux_change(p->selinux, &w->arena, &b->selinux);
	if (h->privileged || namespace_is_hosts(h->pid) ||
	    namespace_is_hosts(h->ipc))
		b->selinux.process = NULL;
	if (p == NULL || p->seccomp == NULL ||
	    !str_eq(p->seccomp->mode, "custom"))
		return 0;
	(void)uname(&host); /* cannot fail */
	own = arena_alloc(&w->arena, sizeof(*own));
	b->seccomp = own;
	b->kernel = arena_strdup(&w->arena, host.release);
	return seccomp_profile_read(&p->seccomp->profile, &w->arena, own, e);
}

/* The runtime would only say that it cannot write to a file. */
static int
check_cpuset(const struct host_config *h, struct err *e)
{
	long count = sysconf(_SC_NPROCESSORS_CONF);
	uint64_t highest;

	if (cpuset_read(h->cpuset_cpus, &highest, e) < 0)
		return -EINVAL;
	if (count <= 0 || highest < (uint64_t)count)
		return 0;
	return err_set(e, -ERANGE,
		       "the cpuset %s does not fit this host, which has the "
		       "CPUs 0-%ld",
		       h->cpuset_cpus, count - 1);
}

static void
describe_host(struct bundle *b)
{
	struct rlimit files;

	(void)getrlimit(RLIMIT_NOFILE, &files); /* cannot fail */
	b->files_max = files.rlim_max;
	b->cgroup_v2 = cgroup_is_v2();
	b->limits_swap = cgroup_limits_swap(CGROUP_TOP);
	b->missing.memory = !cgroup_has_controller(CGROUP_TOP, "memory");
	b->missing.cpu = !cgroup_has_controller(CGROUP_TOP, "cpu");
	b->missing.cpuset = !cgroup_has_controller(CGROUP_TOP, "cpuset");
	b->missing.pids = !cgroup_has_controller(CGROUP_TOP, "pids");
	b->missing.io = !cgroup_has_controller(CGROUP_TOP, "io");
}

/* Writes the process of each hook into KIND-1, KIND-2 ... for shim_hooks.c. */
static int
write_hooks(struct work *w, const struct container_hooks *all, const char *kind,
	    struct err *e)
{
	owned(buf_fini) struct buf out = { .secret = true };
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < all->count; i++) {
		const struct container_hook *h = &all->v[i];
		struct container_spec c = *w->order.spec.container;
		struct json json = { .out = &out };
		struct order order = w->order;
		struct bundle b = w->bundle;

		c.dir = str_or(h->dir, c.dir);
		c.env = strings_copy(&c.env, &w->arena);
		for (uint32_t k = 0; k < h->env.count; k++)
			strings_put_variable(&c.env, &w->arena,
					     str_or(h->env.v[k], ""));
		order.spec.container = &c;
		b.order = &order;
		if (!str_empty(h->user) &&
		    passwd_resolve_in(w->root_fd, h->user, &c.groups, &w->arena,
				      &b.user, e) < 0)
			return err_wrap(e, -EINVAL, "%s", kind);
		bundle_write_probe(&b, &out);
		strings_json(&json, &h->command);
		buf_putc(&out, '}');
		r = write_text(w, arena_printf(&w->arena, "%s-%u", kind, i + 1),
			       &out, e);
	}
	return r;
}

int
prepare_write_bundle(struct work *w, struct err *e)
{
	owned(buf_fini) struct buf out = { 0 };
	int r;

	bundle_write(&w->bundle, &out);
	r = write_text(w, "config.json", &out, e);
	bundle_write_probe(&w->bundle, &out);
	return r < 0 ? r : write_text(w, "probe.json", &out, e);
}

int
prepare_bundle(struct work *w, const char *hostname, struct err *e)
{
	const struct container_spec *c = w->order.spec.container;
	const struct host_config *h = host_config_of(c);
	struct bundle *b = &w->bundle;
	int r;

	*b = (struct bundle){ .order = &w->order,
			      .netns = w->netns,
			      .hostname = hostname,
			      .rootfs = "rootfs",
			      .caps = caps_possible(),
			      .selinux = w->selinux };
	describe_host(b);
	r = order_argv(&w->order, &w->arena, &b->argv, e);
	if (r == 0)
		r = check_cpuset(h, e);
	if (r == 0)
		r = devices_find(h, &w->order.cdi_folders, &w->arena,
				 &b->devices, e);
	if (r == 0)
		r = find_user(w, &b->user, e);
	if (r == 0 && !h->privileged)
		r = caps_compute(&c->capability_add, &c->capability_drop,
				 caps_possible(), &b->caps, e);
	if (r == 0)
		r = plan_mounts(w, &b->plan, e);
	if (r == 0 && b->cgroup_v2)
		r = cgroup_note(w->p->dir, order_cgroup_parent(&w->order), e);
	if (r == 0)
		r = apply_privileges(w, b, e);
	if (r < 0)
		return r;
	make_tmpfs_points(w);
	b->apparmor = find_profile(w, b->caps);
	prepend_init(w, &b->argv);
	return write_hooks(w, &c->post_start, HOOKS_POST_START, e)
		       ?: write_hooks(w, &c->pre_stop, HOOKS_PRE_STOP, e)
				  ?: prepare_write_bundle(w, e);
}
