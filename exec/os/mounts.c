/* mounts.c - see mounts.h. */
#include "exec/os/mounts.h"

#include <fcntl.h>
#include <limits.h>
#include <mntent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "core/base/str.h"
#include "exec/os/fs.h"

const char *
mounts_read(struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err ignored;

	(void)fs_read("/proc/self/mountinfo", MOUNTS_BYTES_MAX, &text,
		      &ignored);
	return arena_strdup(a, buf_cstr(&text));
}

/* A line is "36 35 98:0 /root /point options - type source options". Paths have
 * no spaces there. */
const char *
mounts_type(const char *mounts, dev_t device, struct arena *a)
{
	const char *line =
		strstr(mounts, arena_printf(a, " %u:%u /", major(device),
					    minor(device)));
	const char *type = line != NULL ? strstr(line, " - ") : NULL;

	return type != NULL ? arena_strndup(a, type + 3, strcspn(type + 3, " "))
			    : NULL;
}

const char *
mounts_below(const char *dir, struct arena *a)
{
	FILE *f = setmntent("/proc/self/mounts", "re");
	char real[PATH_MAX] = "", line[2 * PATH_MAX];
	const char *found =
		f == NULL || realpath(dir, real) == NULL ? dir : NULL;
	const size_t len = strlen(real);
	struct mntent m;

	while (found == NULL && getmntent_r(f, &m, line, sizeof(line)) != NULL)
		if (strncmp(m.mnt_dir, real, len) == 0 && m.mnt_dir[len] == '/')
			found = arena_strdup(a, m.mnt_dir);
	if (f != NULL)
		endmntent(f);
	return found;
}

/* Returns a field of the line, as the kernel has escaped it. */
static const char *
field_of(const char *line, unsigned index, struct arena *a)
{
	for (; index > 0 && line[strcspn(line, " \n")] == ' '; index--)
		line += strcspn(line, " \n") + 1;
	return arena_strndup(a, line, strcspn(line, " \n"));
}

static const char *
escaped(const char *path, struct arena *a)
{
	owned(buf_fini) struct buf out = { 0 };

	for (; *path != '\0'; path++)
		if (strchr(" \t\n\\", *path) != NULL)
			buf_printf(&out, "\\%03o", (unsigned)*path);
		else
			buf_putc(&out, *path);
	return arena_strdup(a, buf_cstr(&out));
}

static const char *
unless_top(const char *path)
{
	return str_eq(path, "/") ? "" : path;
}

const char *
mounts_source(const char *mounts, const char *dir, struct arena *a)
{
	const char *path = escaped(dir, a), *line, *point;
	struct statx st;

	if (statx(AT_FDCWD, dir, 0, STATX_MNT_ID, &st) < 0)
		return NULL;
	line = strstr(
		arena_printf(a, "\n%s", mounts),
		arena_printf(a, "\n%llu ", (unsigned long long)st.stx_mnt_id));
	point = line != NULL ? unless_top(field_of(++line, 4, a)) : NULL;
	if (point == NULL || !str_starts(path, point))
		return NULL;
	return arena_printf(a, " %s %s%s/", field_of(line, 2, a),
			    unless_top(field_of(line, 3, a)),
			    path + strlen(point));
}

bool
mounts_have_part(const char *mounts, const char *source)
{
	static const char deleted[] = "//deleted";

	for (const char *at = mounts;
	     source != NULL && (at = strstr(at, source)) != NULL;) {
		const char *part = at + strlen(source);

		at = part + strcspn(part, " ");
		if (at > part && !str_starts(at - strlen(deleted), deleted))
			return true;
	}
	return false;
}

static const char *
next_line(const char *line)
{
	line += strcspn(line, "\n");
	return line + (*line == '\n');
}

/* In the form of mounts_source(). */
static const char *
source_of(const char *line, struct arena *a)
{
	return arena_printf(a, " %s %s/", field_of(line, 2, a),
			    unless_top(field_of(line, 3, a)));
}

struct strings
mounts_writable(const char *mounts, const char *source, struct arena *a)
{
	struct strings ids = { 0 };

	for (const char *line = mounts; *line != '\0'; line = next_line(line))
		if (str_starts(source_of(line, a), source) &&
		    !str_ends(field_of(line, 3, a), "//deleted") &&
		    !str_eq(field_of(line, 4, a), "/") &&
		    str_starts(field_of(line, 5, a), "rw"))
			*array_push(&ids, a) = field_of(line, 0, a);
	return ids;
}

const char *
mounts_root(const char *mounts, struct arena *a)
{
	const char *top = "";

	for (const char *line = mounts; *line != '\0'; line = next_line(line))
		if (str_eq(field_of(line, 4, a), "/"))
			top = source_of(line, a);
	return top;
}
