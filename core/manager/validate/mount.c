/* mount.c - checks the mounts of a spec by their type. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/manager/validate/validate.h"
#include "core/model/short_mount.h"
#include "core/protocol/volume.h"

/* Returns whether the path contains "..", which could lead out of the directory
 * that it is mounted in. */
static bool
climbs(const char *path)
{
	for (const char *p = path; *p;) {
		size_t len = strcspn(p, "/");

		if (len == 2 && !memcmp(p, "..", 2))
			return true;
		p += len;
		p += strspn(p, "/");
	}
	return false;
}

/* Returns the length without trailing slashes, to compare paths. */
static size_t
trimmed(const char *path)
{
	size_t len = strlen(path);

	while (len > 1 && path[len - 1] == '/')
		len--;
	return len;
}

static bool
same_path(const char *a, const char *b)
{
	size_t len = trimmed(a);

	return len == trimmed(b) && !memcmp(a, b, len);
}

static int
check_target(const struct container_spec *c, uint32_t i, struct err *e)
{
	const char *target = str_or(c->mounts.v[i].target, "");

	if (!*target)
		return err_set(e, -EINVAL,
			       "ContainerSpec: mount target must not be empty");
	if (target[0] != '/')
		return err_set(e, -EINVAL,
			       "ContainerSpec: invalid mount target \"%s\": "
			       "must be an absolute path",
			       target);
	if (trimmed(target) == 1 || climbs(target))
		return err_set(e, -EINVAL,
			       "ContainerSpec: invalid mount target \"%s\": "
			       "must not be \"/\" or contain \"..\"",
			       target);
	for (uint32_t k = 0; k < i; k++)
		if (same_path(str_or(c->mounts.v[k].target, ""), target))
			return err_set(e, -EINVAL,
				       "ContainerSpec: duplicate mount point: "
				       "%s",
				       target);
	return 0;
}

static int
check_bind(const struct mount *m, struct err *e)
{
	static const char *const known[] = { "",       "private", "rprivate",
					     "shared", "rshared", "slave",
					     "rslave" };
	const char *how = m->bind ? str_or(m->bind->propagation, "") : "";
	bool found = false;

	if (str_empty(m->source) || m->source[0] != '/')
		return err_set(e, -EINVAL,
			       "ContainerSpec: invalid bind mount source "
			       "\"%s\": must be an absolute path",
			       str_or(m->source, ""));
	if (m->volume || m->tmpfs)
		return err_set(e, -EINVAL,
			       "ContainerSpec: a bind mount cannot have volume "
			       "or tmpfs options");
	for (size_t i = 0; i < ARRAY_LEN(known); i++)
		found |= str_eq(known[i], how);
	if (!found)
		return err_set(e, -EINVAL,
			       "ContainerSpec: invalid propagation mode: %s",
			       how);
	return 0;
}

/* The node would refuse the same later, as a reason of the task. */
static int
check_volume(const struct mount *m, struct err *e)
{
	static const struct kvs none = { 0 };
	const struct driver *d = m->volume ? m->volume->driver : NULL;
	int r = 0;

	if (m->bind || m->tmpfs)
		return err_set(e, -EINVAL,
			       "ContainerSpec: a volume mount cannot have bind "
			       "or tmpfs options");
	if (!str_empty(m->source))
		r = volume_check_name(m->source, e);
	if (r == 0 && d)
		r = volume_check_driver(d->name, e);
	if (r == 0)
		r = volume_check_options(d ? &d->options : &none, e);
	if (r == 0 && m->volume && climbs(str_or(m->volume->subpath, "")))
		r = err_set(e, -EINVAL,
			    "the volume-subpath \"%s\" must not contain \"..\"",
			    m->volume->subpath);
	return r < 0 ? err_wrap(e, -EINVAL, "ContainerSpec") : 0;
}

static int
check_tmpfs(const struct mount *m, struct err *e)
{
	if (m->bind || m->volume)
		return err_set(e, -EINVAL,
			       "ContainerSpec: a tmpfs mount cannot have bind "
			       "or volume options");
	if (!str_empty(m->source))
		return err_set(
			e, -EINVAL,
			"ContainerSpec: a tmpfs mount cannot have a source");
	if (m->tmpfs && m->tmpfs->size_bytes < 0)
		return err_set(e, -EINVAL,
			       "ContainerSpec: a tmpfs size cannot be "
			       "negative");
	if (m->tmpfs && tmpfs_check_flags(&m->tmpfs->flags, e) < 0)
		return err_wrap(e, -EINVAL, "ContainerSpec");
	return 0;
}

static int
check_type(const struct mount *m, struct err *e)
{
	switch ((enum mount_type)m->type) {
	case MOUNT_BIND:
		return check_bind(m, e);
	case MOUNT_VOLUME:
		return check_volume(m, e);
	case MOUNT_TMPFS:
		return check_tmpfs(m, e);
	case MOUNT_NPIPE:
		return err_set(e, -EINVAL,
			       "ContainerSpec: mounts of type npipe are only "
			       "available on Windows");
	case MOUNT_CLUSTER:
		return validate_later(e, "a mount of type cluster");
	case MOUNT_IMAGE:
		return err_set(e, -EINVAL, "invalid MountType: \"image\"");
	}
	return err_set(e, -EINVAL, "invalid MountType: \"\"");
}

int
validate_mounts(const struct container_spec *c, struct err *e)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];
		int r = check_target(c, i, e);

		if (r == 0)
			r = check_type(m, e);
		if (r < 0)
			return r;
	}
	return 0;
}
