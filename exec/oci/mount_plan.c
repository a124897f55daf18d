/* mount_plan.c - see mount_plan.h. */
#include "exec/oci/mount_plan.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/short_mount.h"
#include "core/model/text.h"
#include "exec/os/fs.h"

#define OPTIONS_MAX (8 + TMPFS_FLAGS_MAX)
#define SHM "/dev/shm"

static const struct {
	const char *destination;
	const char *type;
	const char *source;
	const char *options[OPTIONS_MAX];
} defaults[] = {
	{ "/proc", "proc", "proc", { "nosuid", "noexec", "nodev" } },
	{ "/dev",
	  "tmpfs",
	  "tmpfs",
	  { "nosuid", "strictatime", "mode=755", "size=65536k" } },
	{ "/dev/pts",
	  "devpts",
	  "devpts",
	  { "nosuid", "noexec", "newinstance", "ptmxmode=0666", "mode=0620",
	    "gid=5" } },
	{ "/sys", "sysfs", "sysfs", { "nosuid", "noexec", "nodev", "ro" } },
	{ "/sys/fs/cgroup",
	  "cgroup",
	  "cgroup",
	  { "ro", "nosuid", "noexec", "nodev" } },
	{ "/dev/mqueue", "mqueue", "mqueue", { "nosuid", "noexec", "nodev" } },
	{ "/dev/shm",
	  "tmpfs",
	  "shm",
	  { "nosuid", "noexec", "nodev", "mode=1777", "size=67108864" } },
};

static const char *const propagations[] = { "private", "rprivate", "shared",
					    "rshared", "slave",	   "rslave" };

static void
option(struct plan_mount *m, const char *text)
{
	check(m->options.count < OPTIONS_MAX);
	m->options.v[m->options.count++] = text;
}

static struct plan_mount *
add(struct plan *p, struct arena *a, const char *type, const char *destination,
    const char *source)
{
	struct plan_mount *m = &p->v[p->count++];

	*m = (struct plan_mount){ .destination = destination,
				  .type = type,
				  .source = source };
	m->options.v = arena_array(a, OPTIONS_MAX, sizeof(char *));
	return m;
}

/* The host's IPC namespace comes with the host's shared memory. As in Docker, a
 * size for the container's own has no effect then. */
static bool
is_void(const struct plan_request *q, const struct mount *m)
{
	return namespace_is_hosts(host_config_of(q->spec)->ipc) &&
	       m->type == MOUNT_TMPFS && str_eq(m->target, SHM);
}

/* Returns true if the service has a mount at destination or above it, which
 * replaces the default mount. */
static bool
is_taken(const struct plan_request *q, struct arena *a, const char *destination)
{
	for (uint32_t i = 0; i < q->spec->mounts.count; i++) {
		const char *given = str_or(q->spec->mounts.v[i].target, "");
		const char *target = path_clean(given, a);
		size_t len = target ? strlen(target) : 0;

		if (is_void(q, &q->spec->mounts.v[i]))
			continue;
		if (len > 1 && strncmp(destination, target, len) == 0 &&
		    (destination[len] == '\0' || destination[len] == '/'))
			return true;
	}
	return false;
}

static void
add_default(size_t at, const struct host_config *h, struct plan *p,
	    struct arena *a)
{
	bool is_shm = str_eq(defaults[at].destination, SHM);
	struct plan_mount *m;

	if (is_shm && namespace_is_hosts(h->ipc)) {
		m = add(p, a, "bind", SHM, SHM);
		option(m, "rbind");
		option(m, "rprivate");
		return;
	}
	if (is_shm && str_eq(h->ipc, "none"))
		return;
	m = add(p, a, defaults[at].type, defaults[at].destination,
		defaults[at].source);
	for (int i = 0; i < OPTIONS_MAX && defaults[at].options[i] != NULL; i++)
		if (!h->privileged || !str_eq(defaults[at].options[i], "ro"))
			option(m, defaults[at].options[i]);
}

static void
add_defaults(const struct plan_request *q, struct plan *p, struct arena *a)
{
	for (size_t i = 0; i < ARRAY_LEN(defaults); i++)
		if (!is_taken(q, a, defaults[i].destination))
			add_default(i, host_config_of(q->spec), p, a);
	if (q->init != NULL) {
		struct plan_mount *m =
			add(p, a, "bind", "/sbin/docker-init", q->init);

		option(m, "bind");
		option(m, "ro");
	}
}

static int
add_bind(const struct mount *spec, const char *source, struct plan *p,
	 struct arena *a, struct err *e)
{
	static const struct bind_options none = { 0 };
	const struct bind_options *b = spec->bind ? spec->bind : &none;
	const char *propagation = str_or(b->propagation, "rprivate");
	struct plan_mount *m = add(p, a, "bind", spec->target, source);
	bool known = false;

	for (size_t i = 0; i < ARRAY_LEN(propagations); i++)
		known |= str_eq(propagation, propagations[i]);
	if (!known)
		return err_set(e, -EINVAL, "invalid propagation mode: '%s'",
			       propagation);
	option(m, b->non_recursive ? "bind" : "rbind");
	if (spec->read_only)
		option(m, "ro");
	option(m, propagation);
	if (str_ends(propagation, "shared"))
		p->propagation = "shared";
	else if (str_ends(propagation, "slave") && p->propagation == NULL)
		p->propagation = "rslave";
	return 0;
}

static void
add_volume(const char *target, const char *source, bool read_only,
	   struct plan *p, struct arena *a)
{
	struct plan_mount *m = add(p, a, "bind", target, source);

	option(m, "rbind");
	if (read_only)
		option(m, "ro");
}

/* Formats a size with the largest unit that divides it, as Docker does. */
static const char *
size_option(int64_t bytes, struct arena *a)
{
	static const struct {
		int64_t unit;
		const char *suffix;
	} units[] = { { INT64_C(1) << 30, "g" },
		      { INT64_C(1) << 20, "m" },
		      { INT64_C(1) << 10, "k" },
		      { 1, "" } };
	size_t i = 0;

	while (bytes % units[i].unit != 0)
		i++;
	return arena_printf(a, "size=%lld%s",
			    (long long)(bytes / units[i].unit),
			    units[i].suffix);
}

static void
add_tmpfs(const struct mount *spec, struct plan *p, struct arena *a)
{
	struct plan_mount *m = add(p, a, "tmpfs", spec->target, "tmpfs");
	static const char *const limits[] = { "noexec", "nosuid", "nodev" };
	const struct strings flags = spec->tmpfs != NULL
					     ? spec->tmpfs->flags
					     : (struct strings){ 0 };

	for (size_t i = 0; i < ARRAY_LEN(limits); i++)
		if (!strings_has(&flags, limits[i] + strlen("no")))
			option(m, limits[i]);
	for (uint32_t i = 0; i < flags.count; i++)
		option(m, flags.v[i]);
	option(m, "rprivate");
	if (spec->read_only)
		option(m, "ro");
	if (spec->tmpfs != NULL && spec->tmpfs->mode != 0)
		option(m, arena_printf(a, "mode=%llo",
				       (unsigned long long)spec->tmpfs->mode));
	if (spec->tmpfs != NULL && spec->tmpfs->size_bytes > 0)
		option(m, size_option(spec->tmpfs->size_bytes, a));
}

static int
add_spec_mount(const struct mount *spec, const char *source, struct plan *p,
	       struct arena *a, struct err *e)
{
	struct mount m = *spec;

	m.target = spec->target ? path_clean(spec->target, a) : NULL;
	if (m.target == NULL || strcmp(m.target, "/") == 0)
		return err_set(e, -EINVAL,
			       "invalid mount target, must be an absolute path "
			       "in the container: %s",
			       str_or(spec->target, "\"\""));
	switch ((enum mount_type)m.type) {
	case MOUNT_BIND:
		return add_bind(&m, source, p, a, e);
	case MOUNT_VOLUME:
		add_volume(m.target, source, m.read_only, p, a);
		return 0;
	case MOUNT_TMPFS:
		add_tmpfs(&m, p, a);
		return 0;
	case MOUNT_NPIPE:
	case MOUNT_CLUSTER:
	case MOUNT_IMAGE:
		break;
	}
	return err_set(e, -EINVAL, "mounts of type %s are not supported",
		       enum_name(&mount_type_names, m.type));
}

static const struct plan_mount *
mount_at(const struct plan *p, const char *destination)
{
	for (uint32_t i = 0; i < p->count; i++)
		if (str_eq(p->v[i].destination, destination))
			return &p->v[i];
	return NULL;
}

/* Several devices may need the same file. */
static void
add_cdi(const struct cdi_edits *x, struct plan *p)
{
	for (uint32_t i = 0; x != NULL && i < x->mounts.count; i++) {
		const struct cdi_mount *m = &x->mounts.v[i];
		const struct plan_mount *had = mount_at(p, m->container_path);

		if (had == NULL || !str_eq(had->source, m->host_path))
			p->v[p->count++] =
				(struct plan_mount){ m->container_path,
						     str_or(m->type, "bind"),
						     m->host_path, m->options };
	}
}

/*
 * Returns true if our file can be mounted in the container's /etc. If the file
 * is missing there, the runtime creates it, which fails in a read-only
 * directory. If mounts propagate to the host, ours would cover the host's
 * files.
 */
static bool
takes_file(const struct plan *p, const char *name, struct arena *a)
{
	const struct plan_mount *etc = mount_at(p, "/etc");

	if (etc == NULL || str_eq(etc->type, "tmpfs"))
		return true;
	if (str_eq(p->propagation, "shared"))
		return false;
	if (fs_exists(arena_printf(a, "%s/%s", etc->source, name)))
		return true;
	return !strings_has(&etc->options, "ro") &&
	       access(etc->source, W_OK) == 0;
}

/* Adds our files also on top of an /etc that the service mounts. */
static void
add_etc(const struct plan_request *q, struct plan *p, struct arena *a)
{
	static const char *const names[] = { "resolv.conf", "hostname",
					     "hosts" };

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		const char *target = arena_printf(a, "/etc/%s", names[i]);
		struct plan_mount *m;

		if (mount_at(p, target) != NULL || !takes_file(p, names[i], a))
			continue;
		m = add(p, a, "bind", target,
			arena_printf(a, "%s/%s", q->etc_dir, names[i]));
		option(m, "rbind");
		if (q->spec->read_only)
			option(m, "ro");
		option(m, "rprivate");
	}
}

static size_t
depth(const char *path)
{
	size_t n = 0;

	for (; *path != '\0'; path++)
		n += *path == '/' && path[1] != '\0';
	return n;
}

/* Stable: mounts of the same depth keep their order. */
static void
sort_by_depth(struct plan_mount *v, uint32_t count)
{
	for (uint32_t i = 1; i < count; i++) {
		struct plan_mount m = v[i];
		uint32_t j = i;

		for (; j > 0 &&
		       depth(v[j - 1].destination) > depth(m.destination);
		     j--)
			v[j] = v[j - 1];
		v[j] = m;
	}
}

/*
 * Makes a read-only bind mount recursively read-only if the kernel can do that,
 * as Docker does. Old runtimes ignore "rro" (crun before 1.4, runc before 1.1),
 * so "ro" is kept, too.
 */
static int
make_whole_read_only(const struct mount *spec, bool can, struct plan_mount *m,
		     struct err *e)
{
	static const struct bind_options none = { 0 };
	const struct bind_options *b = spec->bind ? spec->bind : &none;

	if (spec->type != MOUNT_BIND || !spec->read_only || b->non_recursive ||
	    b->read_only_non_recursive)
		return 0;
	if (!can && b->read_only_force_recursive)
		return err_set(e, -EINVAL,
			       "bind-recursive=readonly of %s needs Linux 5.12 "
			       "or later",
			       m->destination);
	if (can)
		option(m, "rro");
	return 0;
}

int
mount_plan(const struct plan_request *q, struct arena *a, struct plan *ret,
	   struct err *e)
{
	size_t most = ARRAY_LEN(defaults) + 4 + q->spec->mounts.count +
		      q->volume_count + q->file_count +
		      (q->cdi != NULL ? q->cdi->mounts.count : 0);
	struct plan p = { .v = arena_array(a, most, sizeof(*p.v)) };
	uint32_t first;
	int r = 0;

	add_defaults(q, &p, a);
	first = p.count;
	add_cdi(q->cdi, &p);
	for (uint32_t i = 0; r == 0 && i < q->spec->mounts.count; i++) {
		if (is_void(q, &q->spec->mounts.v[i]))
			continue;
		r = add_spec_mount(&q->spec->mounts.v[i], q->sources[i], &p, a,
				   e);
		if (r == 0)
			r = make_whole_read_only(&q->spec->mounts.v[i],
						 q->all_read_only,
						 &p.v[p.count - 1], e);
	}
	if (r < 0)
		return r;
	for (uint32_t i = 0; i < q->volume_count; i++)
		add_volume(q->volumes[i].destination, q->volumes[i].source,
			   false, &p, a);
	for (uint32_t i = 0; i < q->file_count; i++)
		add_volume(q->files[i].destination, q->files[i].source, true,
			   &p, a);
	add_etc(q, &p, a);
	sort_by_depth(p.v + first, p.count - first);
	check(p.count <= most);
	*ret = p;
	return 0;
}
