/* policy.c - see policy.h. */
#include "core/model/host/policy.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/model/generic.h"
#include "core/model/host/gpus.h"
#include "core/model/text.h"

/* clang-format off */
#define THIS struct host_policy
TYPE(host_policy, "Allowed",
	BOOL(no_privileged, "NoPrivileged", 1, OMIT),
	STRINGS(devices, "Devices", 2, OMIT),
	STRINGS(binds, "Binds", 3, OMIT),
	STRINGS(capabilities, "Capabilities", 4, OMIT),
	STRINGS(namespaces, "Namespaces", 5, OMIT));
#undef THIS
/* clang-format on */

/* Returns whether the pattern matches s, or a folder that s is in. */
static bool
matches(const char *pattern, const char *s)
{
	const char *star = NULL, *retry = NULL;

	for (;;) {
		if (*pattern == '\0' && (*s == '\0' || *s == '/'))
			return true;
		if (*pattern == '*') {
			star = ++pattern;
			retry = s;
		} else if (*s != '\0' && (*pattern == *s || *pattern == '?')) {
			pattern++;
			s++;
		} else if (star != NULL && *retry != '\0') {
			pattern = star;
			s = ++retry;
		} else {
			return false;
		}
	}
}

bool
policy_allows_device(const struct host_policy *p, const char *name)
{
	if (p == NULL || p->devices.count == 0)
		return true;
	for (uint32_t i = 0; i < p->devices.count; i++)
		if (matches(str_or(p->devices.v[i], ALLOW_NONE), name))
			return true;
	return false;
}

bool
policy_allows_bind(const struct host_policy *p, const char *path)
{
	if (p == NULL || p->binds.count == 0)
		return true;
	for (uint32_t i = 0; i < p->binds.count; i++) {
		const char *folder = str_or(p->binds.v[i], ALLOW_NONE);
		size_t len = strlen(folder);

		if (str_starts(path, folder) &&
		    (len == 1 || path[len] == '\0' || path[len] == '/'))
			return true;
	}
	return false;
}

static int
forbid(const char *flag, const char *what, struct err *e)
{
	return err_set(e, -EPERM, "the daemon's --allow-%s forbids %.200s",
		       flag, what);
}

/* ---- mounts -------------------------------------------------------------- */

/* Returns the path of the host that m mounts, or NULL. "//" begins the name of
 * a file server. */
static const char *
host_path(const struct mount *m)
{
	const struct driver *d = m->volume != NULL ? m->volume->driver : NULL;
	const char *path = d != NULL ? kvs_get(&d->options, "device") : NULL;

	if (m->type == MOUNT_BIND)
		return str_eq(m->source, OVERVIEW_SOURCE) ? NULL : m->source;
	return path != NULL && path[0] == '/' && path[1] != '/' ? path : NULL;
}

/* A path with a template is checked by the node, which expands it. */
static int
check_mounts(const struct container_spec *c, const struct host_policy *p,
	     struct arena *a, struct err *e)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];
		const char *path = path_clean(str_or(host_path(m), ""), a);

		if (path == NULL || strstr(path, "{{") != NULL)
			continue;
		if (m->type != MOUNT_BIND && str_starts(path, "/dev/")) {
			if (!policy_allows_device(p, path))
				return forbid("device", path, e);
		} else if (!policy_allows_bind(p, path)) {
			return forbid("bind", path, e);
		}
	}
	return 0;
}

/* ---- privileges ---------------------------------------------------------- */

/* Returns the confinement that the container switches off or replaces. */
static const char *
unconfined(const struct privileges *p)
{
	if (p == NULL)
		return NULL;
	if (p->seccomp != NULL &&
	    !str_eq(str_or(p->seccomp->mode, "default"), "default"))
		return "containers without the default seccomp profile";
	if (p->apparmor != NULL && str_eq(p->apparmor->mode, "disabled"))
		return "containers without AppArmor";
	if (p->selinux != NULL &&
	    (p->selinux->disable || !str_empty(p->selinux->type)))
		return "containers without the default SELinux type";
	return NULL;
}

/* These let a process leave its container. */
static bool
is_as_privileged(const char *capability)
{
	return str_eq(capability, "ALL") ||
	       str_eq(capability, "CAP_SYS_ADMIN") ||
	       str_eq(capability, "CAP_SYS_MODULE") ||
	       str_eq(capability, "CAP_SYS_RAWIO") ||
	       str_eq(capability, "CAP_DAC_READ_SEARCH");
}

static int
check_privileges(const struct container_spec *c, const struct host_policy *p,
		 struct arena *a, struct err *e)
{
	if (p->no_privileged && host_config_of(c)->privileged)
		return forbid("privileged", "privileged containers", e);
	if (p->no_privileged && unconfined(c->privileges) != NULL)
		return forbid("privileged", unconfined(c->privileges), e);
	for (uint32_t i = 0; i < c->capability_add.count; i++) {
		const char *name =
			capability_name(str_or(c->capability_add.v[i], ""), a);

		if (strings_has(&p->capabilities, name) ||
		    strings_has(&p->capabilities, "ALL"))
			continue;
		if (p->capabilities.count > 0)
			return forbid("capability", name, e);
		if (p->no_privileged && is_as_privileged(name))
			return forbid(
				"privileged",
				arena_printf(a, "the capability %s", name), e);
	}
	return 0;
}

static int
check_namespaces(const struct host_config *h, const struct host_policy *p,
		 struct arena *a, struct err *e)
{
	const struct kv modes[] = { { "pid", h->pid },
				    { "ipc", h->ipc },
				    { "uts", h->uts },
				    { "cgroup", h->cgroupns } };

	for (size_t i = 0; i < ARRAY_LEN(modes) && p->namespaces.count > 0; i++)
		if (namespace_is_hosts(modes[i].value) &&
		    !strings_has(&p->namespaces, modes[i].key))
			return forbid("namespace",
				      arena_printf(a, "the host's %s namespace",
						   modes[i].key),
				      e);
	return 0;
}

/* ---- devices ------------------------------------------------------------- */

static int
check_device(const char *name, const struct node_description *d, struct err *e)
{
	if (name[0] != '/' && !strings_has(&d->cdi_names, name))
		return err_set(e, -ENODEV, "no CDI file describes %.200s",
			       name);
	return policy_allows_device(d->policy, name)
		       ? 0
		       : forbid("device", name, e);
}

static int
check_count(const struct device_request *q, const struct node_description *d,
	    struct err *e)
{
	struct generic_list all = { d->resources.generic.v,
				    d->resources.generic.count };
	const char *kind = gpus_kind(q, d);

	if (q->count == 0 ||
	    (kind != NULL && generic_count(all, kind) >= q->count))
		return 0;
	if (kind != NULL)
		return err_set(e, -ENODEV, "fewer than %lld GPUs are available",
			       (long long)q->count);
	if (d->cdi_names.count > 0 && d->policy != NULL &&
	    d->policy->devices.count > 0)
		return forbid("device", "GPUs", e);
	return err_set(e, -ENODEV, "no CDI file describes a GPU%s%.60s",
		       str_empty(q->driver) ? "" : " of ",
		       str_or(q->driver, ""));
}

static int
check_devices(const struct host_config *h, const struct node_description *d,
	      struct arena *a, struct err *e)
{
	struct strings names = { 0 };
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < h->requests.count; i++) {
		gpus_named(&h->requests.v[i], d, a, &names);
		r = check_count(&h->requests.v[i], d, e);
	}
	for (uint32_t i = 0; r == 0 && i < names.count; i++)
		r = check_device(names.v[i], d, e);
	for (uint32_t i = 0; r == 0 && i < h->devices.count; i++) {
		const char *source = str_or(h->devices.v[i].source, "");

		r = check_device(str_or(path_clean(source, a), source), d, e);
	}
	return r;
}

/* The permissions of a rule do not count. */
static int
check_rules(const struct host_config *h, const struct host_policy *p,
	    struct arena *a, struct err *e)
{
	for (uint32_t i = 0; i < h->device_rules.count; i++) {
		const char *rule = str_or(h->device_rules.v[i], "");
		const char *end = strrchr(rule, ' ');

		if (end != NULL)
			rule = arena_strndup(a, rule, (size_t)(end - rule));
		if (!policy_allows_device(p, rule))
			return forbid("device",
				      arena_printf(a, "the rule \"%s\"", rule),
				      e);
	}
	return 0;
}

bool
policy_matters(const struct task_spec *spec)
{
	const struct container_spec *c = spec->container;

	return c != NULL && (c->host != NULL || c->mounts.count > 0 ||
			     c->capability_add.count > 0 ||
			     unconfined(c->privileges) != NULL);
}

int
policy_check(const struct task_spec *spec, const struct node_description *d,
	     struct err *e)
{
	const struct container_spec *c = spec->container;
	const struct host_config *h = host_config_of(c);
	const struct host_policy *p = d->policy;
	owned(arena_fini) struct arena a = { 0 };

	if (c != NULL && p != NULL &&
	    (check_privileges(c, p, &a, e) < 0 ||
	     check_namespaces(h, p, &a, e) < 0 ||
	     check_rules(h, p, &a, e) < 0 || check_mounts(c, p, &a, e) < 0))
		return -EPERM;
	return check_devices(h, d, &a, e);
}
