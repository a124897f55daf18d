/* short_mount.c - see short_mount.h. */
#include "core/model/short_mount.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"

static int
mount_option(struct mount *m, const char *o, struct arena *a, struct err *e)
{
	static const char *const propagations[] = { "shared",  "rshared",
						    "slave",   "rslave",
						    "private", "rprivate" };

	for (size_t i = 0; i < ARRAY_LEN(propagations); i++) {
		if (!str_eq(o, propagations[i]) || m->type != MOUNT_BIND)
			continue;
		if (m->bind == NULL)
			m->bind = arena_alloc(a, sizeof(*m->bind));
		m->bind->propagation = propagations[i];
		return 0;
	}
	if (str_eq(o, "nocopy") && m->type == MOUNT_VOLUME) {
		m->volume = arena_alloc(a, sizeof(*m->volume));
		m->volume->no_copy = true;
	} else if (str_eq(o, "ro")) {
		m->read_only = true;
	} else if (*o != '\0' && !str_eq(o, "rw") && !str_eq(o, "z") &&
		   !str_eq(o, "Z")) {
		/* Volumes get the label of SELinux that fits anyway. */
		return err_set(e, -EINVAL, "invalid mode: %.80s", o);
	}
	return 0;
}

int
short_mount_read(const char *s, struct arena *a, struct mount *m, struct err *e)
{
	size_t source = strcspn(s, ":"), target;
	const char *at = s + source + (s[source] == ':');
	int r = 0;

	if (s[0] == '/' && s[source] == '\0') {
		*m = (struct mount){ .type = MOUNT_VOLUME,
				     .target = arena_strdup(a, s) };
		return 0;
	}
	target = strcspn(at, ":");
	if (source == 0 || target == 0 || *at != '/')
		return err_set(e, -EINVAL, "invalid volume specification: '%s'",
			       s);
	*m = (struct mount){
		.type = s[0] == '/' ? MOUNT_BIND : MOUNT_VOLUME,
		.source = arena_strndup(a, s, source),
		.target = arena_strndup(a, at, target),
	};
	if (m->type == MOUNT_BIND) {
		/* -v creates the directory; --mount does not. */
		m->bind = arena_alloc(a, sizeof(*m->bind));
		m->bind->create_mountpoint = true;
	}
	for (at += target; r == 0 && *at != '\0'; at += target) {
		at++;
		target = strcspn(at, ",");
		r = mount_option(m, arena_strndup(a, at, target), a, e);
	}
	return r;
}

/* "64m" */
static bool
read_size(const char *s, int64_t *ret)
{
	static const char units[] = "bkmg";
	size_t len = strspn(s, "0123456789");
	char digits[20] = "";
	const char *unit = units;
	uint64_t n;

	if (len == 0 || len >= sizeof(digits))
		return false;
	memcpy(digits, s, len);
	if (s[len] != '\0')
		unit = strchr(units, s[len] | 0x20);
	if (unit == NULL || (s[len] != '\0' && s[len + 1] != '\0') ||
	    !str_to_u64(digits, &n) || n > INT64_MAX >> 30)
		return false;
	*ret = (int64_t)(n << 10 * (unit - units));
	return true;
}

static bool
read_mode(const char *s, uint64_t *ret)
{
	*ret = 0;
	if (*s == '\0' || strlen(s) > 5 || strspn(s, "01234567") != strlen(s))
		return false;
	for (; *s != '\0'; s++)
		*ret = *ret * 8 + (uint64_t)(*s - '0');
	return true;
}

int
short_tmpfs_read(const char *target, const char *options, struct arena *a,
		 struct mount *m, struct err *e)
{
	*m = (struct mount){ .type = MOUNT_TMPFS, .target = target };
	m->tmpfs = arena_alloc(a, sizeof(*m->tmpfs));
	for (const char *at = str_or(options, ""); *at != '\0';) {
		size_t len = strcspn(at, ",");
		const char *o = arena_strndup(a, at, len);

		at += len + (at[len] == ',');
		if (str_eq(o, "ro"))
			m->read_only = true;
		else if ((str_starts(o, "mode=") &&
			  read_mode(o + 5, &m->tmpfs->mode)) ||
			 (str_starts(o, "size=") &&
			  read_size(o + 5, &m->tmpfs->size_bytes)))
			continue;
		else if (!str_eq(o, "rw") && !str_eq(o, "nosuid") &&
			 !str_eq(o, "nodev") && !str_eq(o, "noexec"))
			return err_set(e, -EINVAL,
				       "invalid tmpfs option \"%.80s\": want "
				       "size, mode or ro",
				       o);
	}
	return 0;
}
