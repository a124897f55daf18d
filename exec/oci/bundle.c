/* bundle.c - see bundle.h. */
#include "exec/oci/bundle.h"

#include <stdio.h>
#include <string.h>

#include "core/base/json.h"
#include "core/base/str.h"
#include "exec/oci/bundle_impl.h"
#include "exec/oci/caps.h"
#include "exec/oci/seccomp.h"

#define DEFAULT_PATH                                                           \
	"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define FILES_SOFT 65536

static const char *const masked_paths[] = {
	"/proc/asound",	     "/proc/acpi",
	"/proc/interrupts",  "/proc/kcore",
	"/proc/keys",	     "/proc/latency_stats",
	"/proc/timer_list",  "/proc/timer_stats",
	"/proc/sched_debug", "/proc/scsi",
	"/sys/firmware",     "/sys/devices/virtual/powercap",
};
static const char *const readonly_paths[] = {
	"/proc/bus",	       "/proc/fs", "/proc/irq", "/proc/sys",
	"/proc/sysrq-trigger",
};

static const struct host_config *
host_of(const struct bundle *b)
{
	return host_config_of(b->order->spec.container);
}

/* ---- environment --------------------------------------------------------- */

static bool
same_key(const char *a, const char *b)
{
	size_t n = strcspn(a, "=");

	return strncmp(a, b, n) == 0 && (b[n] == '=' || b[n] == '\0');
}

static const char **
find_key(const struct strings *env, const char *entry)
{
	for (uint32_t i = 0; i < env->count; i++)
		if (same_key(entry, env->v[i]))
			return &env->v[i];
	return NULL;
}

/* "K=V" sets a variable, replacing an existing K. "K" alone removes it. */
static void
put_env(struct strings *env, const char *entry)
{
	const char **old = find_key(env, entry);

	if (strchr(entry, '=') != NULL) {
		if (old != NULL)
			*old = entry;
		else
			env->v[env->count++] = entry;
		return;
	}
	if (old == NULL)
		return;
	memmove(old, old + 1,
		(size_t)(env->v + env->count - (old + 1)) * sizeof(*old));
	env->count--;
}

/* The runtime then takes a missing HOME from that file. */
static bool
mounts_passwd(const struct plan *plan)
{
	for (uint32_t i = 0; i < plan->count; i++)
		if (str_eq(plan->v[i].destination, "/etc/passwd") ||
		    str_eq(plan->v[i].destination, "/etc"))
			return true;
	return false;
}

struct strings
bundle_env(const struct bundle *b, struct arena *a)
{
	const struct container_spec *c = b->order->spec.container;
	const struct strings *image = &b->order->image.env;
	const struct strings *cdi = &b->devices.cdi.env;
	struct strings env = { 0 };

	env.v = arena_array(a, c->env.count + image->count + cdi->count + 4,
			    sizeof(char *));
	put_env(&env, DEFAULT_PATH);
	put_env(&env, arena_printf(a, "HOSTNAME=%s", b->hostname));
	if (c->tty)
		put_env(&env, "TERM=xterm");
	for (uint32_t i = 0; i < c->env.count; i++)
		put_env(&env, c->env.v[i]);
	for (uint32_t i = 0; i < image->count; i++)
		if (find_key(&c->env, image->v[i]) == NULL)
			put_env(&env, image->v[i]);
	for (uint32_t i = 0; i < cdi->count; i++)
		put_env(&env, cdi->v[i]);
	if (find_key(&env, "HOME=") == NULL && !mounts_passwd(&b->plan))
		put_env(&env, arena_printf(a, "HOME=%s", b->user.home));
	return env;
}

/* ---- process ------------------------------------------------------------- */

static void
put_strings(struct json *w, const char *key, const char *const *v, size_t count)
{
	json_put_open(w, key, '[');
	for (size_t i = 0; i < count; i++)
		json_str(w, v[i]);
	json_close(w, ']');
}

static void
put_user(struct json *w, const struct user_ids *u)
{
	json_put_open(w, "user", '{');
	json_put_u64(w, "uid", u->uid);
	json_put_u64(w, "gid", u->gid);
	json_put_open(w, "additionalGids", '[');
	for (uint32_t i = 0; i < u->group_count; i++)
		json_u64(w, u->groups[i]);
	json_close(w, ']');
	json_close(w, '}');
}

/* Uses Docker's order for the default capabilities, then the kernel's numbers,
 * so that the result can be compared with Docker's. */
static void
put_cap_set(struct json *w, const char *key, uint64_t caps)
{
	json_put_open(w, key, '[');
	for (const int *c = cap_defaults; *c >= 0; c++) {
		if (caps & (UINT64_C(1) << *c))
			json_str(w, cap_names[*c]);
		caps &= ~(UINT64_C(1) << *c);
	}
	for (int c = 0; c < CAP_COUNT; c++)
		if (caps & (UINT64_C(1) << c))
			json_str(w, cap_names[c]);
	json_close(w, ']');
}

/* The inheritable set stays empty. Users other than root get capabilities
 * through files only. */
static void
put_caps(struct json *w, const struct bundle *b)
{
	json_put_open(w, "capabilities", '{');
	put_cap_set(w, "bounding", b->caps);
	if (b->user.uid == 0) {
		put_cap_set(w, "effective", b->caps);
		put_cap_set(w, "permitted", b->caps);
	}
	json_close(w, '}');
}

/* -1 means unlimited: all bits set, as in the kernel. */
static void
put_rlimit(struct json *w, const char *name, uint64_t soft, uint64_t hard)
{
	char type[40];

	snprintf(type, sizeof(type), "RLIMIT_%s", name);
	for (char *p = type; *p != '\0'; p++)
		if (*p >= 'a' && *p <= 'z')
			*p = (char)(*p - 'a' + 'A');
	json_open(w, '{');
	json_put_str(w, "type", type);
	json_put_u64(w, "hard", hard);
	json_put_u64(w, "soft", soft);
	json_close(w, '}');
}

/*
 * The default soft limit for open files is enough for databases, of which some
 * do not raise it. The daemon's million is too much: many programs close, or
 * allocate memory for, all possible descriptors.
 */
static void
put_rlimits(struct json *w, const struct bundle *b)
{
	const struct container_spec *c = b->order->spec.container;
	bool has_files = false;

	json_put_open(w, "rlimits", '[');
	for (uint32_t i = 0; i < c->ulimits.count; i++) {
		const struct ulimit *u = &c->ulimits.v[i];

		put_rlimit(w, str_or(u->name, ""), (uint64_t)u->soft,
			   (uint64_t)u->hard);
		has_files |= str_cmp_nocase(str_or(u->name, ""), "nofile") == 0;
	}
	if (!has_files)
		put_rlimit(w, "nofile", min_u64(FILES_SOFT, b->files_max),
			   b->files_max);
	json_close(w, ']');
}

static void
put_process_fields(struct json *w, const struct bundle *b)
{
	const struct container_spec *c = b->order->spec.container;
	struct strings env;
	struct arena a;

	arena_init(&a);
	env = bundle_env(b, &a);
	put_user(w, &b->user);
	put_strings(w, "env", env.v, env.count);
	json_put_str(w, "cwd",
		     str_or(str_or(c->dir, b->order->image.working_dir), "/"));
	put_caps(w, b);
	put_rlimits(w, b);
	json_put_bool(w, "noNewPrivileges",
		      c->privileges != NULL &&
			      c->privileges->no_new_privileges);
	if (b->apparmor != NULL)
		json_put_str(w, "apparmorProfile", b->apparmor);
	if (b->selinux.process != NULL)
		json_put_str(w, "selinuxLabel", b->selinux.process);
	json_put_i64(w, "oomScoreAdj", c->oom_score_adj);
	arena_fini(&a);
}

static void
put_process(struct json *w, const struct bundle *b)
{
	json_put_open(w, "process", '{');
	json_put_bool(w, "terminal", b->order->spec.container->tty);
	put_process_fields(w, b);
	put_strings(w, "args", b->argv.v, b->argv.count);
	json_close(w, '}');
}

void
bundle_write_probe(const struct bundle *b, struct buf *out)
{
	struct json w = { .out = out };

	json_open(&w, '{');
	json_put_bool(&w, "terminal", false);
	put_process_fields(&w, b);
	json_key(&w, "args");
}

/* ---- mounts, linux ------------------------------------------------------- */

static void
put_mounts(struct json *w, const struct plan *plan)
{
	json_put_open(w, "mounts", '[');
	for (uint32_t i = 0; i < plan->count; i++) {
		const struct plan_mount *m = &plan->v[i];

		json_open(w, '{');
		json_put_str(w, "destination", m->destination);
		json_put_str(w, "type", m->type);
		json_put_str(w, "source", m->source);
		put_strings(w, "options", m->options.v, m->options.count);
		json_close(w, '}');
	}
	json_close(w, ']');
}

static void
put_hook(struct json *w, const struct cdi_hook *h)
{
	json_open(w, '{');
	json_put_str(w, "path", h->path);
	put_strings(w, "args", h->args.v, h->args.count);
	if (h->env.count > 0)
		put_strings(w, "env", h->env.v, h->env.count);
	if (h->timeout_s.v > 0)
		json_put_i64(w, "timeout", h->timeout_s.v);
	json_close(w, '}');
}

static void
put_hooks(struct json *w, const struct cdi_edits *x)
{
	if (x->hooks.count == 0)
		return;
	json_put_open(w, "hooks", '{');
	for (const char *const *name = cdi_hook_names; *name != NULL; name++) {
		json_key(w, *name);
		json_open(w, '[');
		for (uint32_t i = 0; i < x->hooks.count; i++)
			if (str_eq(x->hooks.v[i].name, *name))
				put_hook(w, &x->hooks.v[i]);
		json_close(w, ']');
	}
	json_close(w, '}');
}

static void
put_namespace(struct json *w, const char *type, const char *path)
{
	json_open(w, '{');
	json_put_str(w, "type", type);
	if (path != NULL)
		json_put_str(w, "path", path);
	json_close(w, '}');
}

static void
put_namespaces(struct json *w, const struct bundle *b)
{
	const struct host_config *h = host_of(b);

	json_put_open(w, "namespaces", '[');
	put_namespace(w, "mount", NULL);
	if (b->netns != NULL)
		put_namespace(w, "network", b->netns);
	if (!namespace_is_hosts(h->uts))
		put_namespace(w, "uts", NULL);
	if (!namespace_is_hosts(h->pid))
		put_namespace(w, "pid", NULL);
	if (!namespace_is_hosts(h->ipc))
		put_namespace(w, "ipc", NULL);
	if (b->cgroup_v2 && !namespace_is_hosts(h->cgroupns))
		put_namespace(w, "cgroup", NULL);
	json_close(w, ']');
}

/* Also sets two values that Docker sets, so that users other than root can bind
 * to low ports and use ping. */
static void
put_sysctl(struct json *w, const struct bundle *b)
{
	static const struct kv extra[] = {
		{ "net.ipv4.ip_unprivileged_port_start", "0" },
		{ "net.ipv4.ping_group_range", "0 2147483647" },
	};
	const struct kvs *own = &b->order->spec.container->sysctls;

	json_put_open(w, "sysctl", '{');
	for (uint32_t i = 0; i < own->count; i++)
		json_put_str(w, own->v[i].key, own->v[i].value);
	for (size_t i = 0; b->netns != NULL && i < ARRAY_LEN(extra); i++)
		if (kvs_get(own, extra[i].key) == NULL)
			json_put_str(w, extra[i].key, extra[i].value);
	json_close(w, '}');
}

static void
put_seccomp(struct json *w, const struct bundle *b)
{
	const struct privileges *p = b->order->spec.container->privileges;

	if ((p && p->seccomp && str_eq(p->seccomp->mode, "unconfined")) ||
	    (host_of(b)->privileged && b->seccomp == NULL))
		return;
	json_key(w, "seccomp");
	if (b->seccomp != NULL)
		seccomp_write_own(w, b->seccomp, b->caps, b->kernel);
	else
		seccomp_write(w, b->caps);
}

static void
put_linux(struct json *w, const struct bundle *b)
{
	struct buf cgroup = { 0 };

	buf_printf(&cgroup, "%s/%s", order_cgroup_parent(b->order),
		   b->order->task_id);
	json_put_open(w, "linux", '{');
	put_sysctl(w, b);
	bundle_put_resources(w, b);
	bundle_put_nodes(w, b);
	json_put_str(w, "cgroupsPath", buf_cstr(&cgroup));
	buf_fini(&cgroup);
	put_namespaces(w, b);
	put_seccomp(w, b);
	if (b->selinux.file != NULL)
		json_put_str(w, "mountLabel", b->selinux.file);
	if (b->plan.propagation != NULL)
		json_put_str(w, "rootfsPropagation", b->plan.propagation);
	if (!host_of(b)->privileged) {
		put_strings(w, "maskedPaths", masked_paths,
			    ARRAY_LEN(masked_paths));
		put_strings(w, "readonlyPaths", readonly_paths,
			    ARRAY_LEN(readonly_paths));
	}
	json_close(w, '}');
}

void
bundle_write(const struct bundle *b, struct buf *out)
{
	struct json w = { .out = out };

	json_open(&w, '{');
	json_put_str(&w, "ociVersion", "1.0.2");
	put_process(&w, b);
	json_put_open(&w, "root", '{');
	json_put_str(&w, "path", b->rootfs);
	json_put_bool(&w, "readonly", b->order->spec.container->read_only);
	json_close(&w, '}');
	if (!namespace_is_hosts(host_of(b)->uts))
		json_put_str(&w, "hostname", b->hostname);
	put_mounts(&w, &b->plan);
	put_hooks(&w, &b->devices.cdi);
	put_linux(&w, b);
	json_close(&w, '}');
}
