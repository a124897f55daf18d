/* lineage_file.c - see lineage_file.h. */
#include "exec/mount/lineage_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/lineage.h"
#include "exec/os/fs.h"

/* Returns the names of all such files. */
static struct strings
list(int dir, const char *path, struct arena *a)
{
	DIR *all = fs_open_dir(dir, path);
	struct strings found = { 0 };
	const struct dirent *d;

	if (all == NULL)
		return found;
	while ((d = readdir(all)) != NULL)
		if (str_starts(d->d_name, LINEAGE_FILE) &&
		    lineage_is_valid(d->d_name + strlen(LINEAGE_FILE)))
			*array_push(&found, a) = arena_strdup(a, d->d_name);
	closedir(all);
	return found;
}

/* There are two if a backup of the host was unpacked over the directory. */
const char *
lineage_file_read(int dir, const char *path, struct arena *a)
{
	const struct strings all = list(dir, path, a);
	const char *oldest = NULL;

	for (uint32_t i = 0; i < all.count; i++)
		if (oldest == NULL ||
		    lineage_continues(oldest, all.v[i] + strlen(LINEAGE_FILE)))
			oldest = all.v[i] + strlen(LINEAGE_FILE);
	return oldest;
}

/* Returns -1 and sets errno after a failure. */
static int
replace(int dir, const char *had, const char *next)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *from = arena_printf(&a, LINEAGE_FILE "%s", str_or(had, ""));
	const char *to = arena_printf(&a, LINEAGE_FILE "%s", str_or(next, ""));
	const struct strings all = list(dir, ".", &a);
	own_fd int fd = -1;

	for (uint32_t i = 0; i < all.count && all.count > 1; i++)
		if (!str_eq(all.v[i], from) && unlinkat(dir, all.v[i], 0) < 0)
			return -1;
	if (str_empty(next))
		return unlinkat(dir, from, 0);
	if (!str_empty(had))
		return renameat(dir, from, dir, to);
	fd = openat(dir, to, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	return fd < 0 ? -1 : fsync(fd);
}

int
lineage_file_change(int dir, const char *path, const char **lineage,
		    const char *next, struct err *e)
{
	own_fd int fd = -1;

	if (str_eq(*lineage, next))
		return 0;
	if (!str_empty(next) && !lineage_is_valid(next))
		return err_set(e, -EINVAL, "the lineage is invalid");
	fd = openat(dir, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || replace(fd, *lineage, next) < 0 || fsync(fd) < 0)
		return err_set(e, -errno, "cannot record the lineage: %s",
			       strerror(errno));
	*lineage = next;
	return 0;
}
