/* short_mount.c - see short_mount.h. */
#include "core/model/short_mount.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"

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

static bool
read_mode(const char *s, uint64_t *ret)
{
	*ret = 0;
	s += str_starts(s, "0o") ? 2 : 0;
	if (*s == '\0' || strlen(s) > 5 || strspn(s, "01234567") != strlen(s))
		return false;
	for (; *s != '\0'; s++)
		*ret = *ret * 8 + (uint64_t)(*s - '0');
	return true;
}

/* Returns whether s has digits, and then at most one of the units. */
static bool
is_number(const char *s, const char *units)
{
	size_t len = strspn(s, "0123456789");

	return len > 0 && len <= 10 &&
	       (s[len] == '\0' ||
		(s[len + 1] == '\0' && strchr(units, s[len]) != NULL));
}

static int
check_flag(const char *s, struct err *e)
{
	static const char *const words[] = {
		"exec",	    "suid",	   "dev",	 "noatime",
		"relatime", "strictatime", "nodiratime", "noswap",
	};
	static const struct {
		const char *name, *units;
	} numbers[] = { { "uid=", "" },
			{ "gid=", "" },
			{ "nr_inodes=", "kmg" },
			{ "nr_blocks=", "kmg" },
			{ "size=", "%" } };

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (str_eq(s, words[i]))
			return 0;
	for (size_t i = 0; s != NULL && i < ARRAY_LEN(numbers); i++)
		if (str_starts(s, numbers[i].name) &&
		    is_number(strchr(s, '=') + 1, numbers[i].units))
			return 0;
	return err_set(e, -EINVAL,
		       "invalid tmpfs option \"%.80s\": want size=64m, "
		       "mode=1777, uid=1000, gid=1000, ro, exec, suid or dev",
		       str_or(s, ""));
}

int
tmpfs_check_flags(const struct strings *flags, struct err *e)
{
	int r = 0;

	if (flags->count > TMPFS_FLAGS_MAX)
		return err_set(e, -EINVAL,
			       "a tmpfs can have at most %d options besides "
			       "size, mode and ro",
			       TMPFS_FLAGS_MAX);
	for (uint32_t i = 0; r == 0 && i < flags->count; i++)
		r = check_flag(flags->v[i], e);
	return r;
}

static int
tmpfs_option(struct mount *m, const char *o, struct arena *a, struct err *e)
{
	struct tmpfs_options *t = m->tmpfs;

	if (str_eq(o, "ro") || str_eq(o, "rw")) {
		m->read_only = str_eq(o, "ro");
	} else if (str_eq(o, "noexec") || str_eq(o, "nosuid") ||
		   str_eq(o, "nodev")) { /* the defaults */
		(void)strings_remove(&t->flags, o + strlen("no"));
	} else if (!(str_starts(o, "mode=") && read_mode(o + 5, &t->mode)) &&
		   !(str_starts(o, "size=") &&
		     size_parse(o + 5, &t->size_bytes)) &&
		   !str_eq(o, "defaults")) {
		strings_add(&t->flags, a, o);
		return tmpfs_check_flags(&t->flags, e);
	}
	return 0;
}

int
short_tmpfs_read(const char *target, const char *options, struct arena *a,
		 struct mount *m, struct err *e)
{
	int r = 0;

	*m = (struct mount){ .type = MOUNT_TMPFS, .target = target };
	m->tmpfs = arena_alloc(a, sizeof(*m->tmpfs));
	for (const char *at = str_or(options, ""); r == 0 && *at != '\0';) {
		size_t len = strcspn(at, ",");

		r = tmpfs_option(m, arena_strndup(a, at, len), a, e);
		at += len + (at[len] == ',');
	}
	return r;
}
