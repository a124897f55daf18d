/* zone_files.c - see zone_files.h. */
#include "exec/host/zone_files.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/calendar/zone.h"
#include "exec/os/fs.h"

int
zone_files_read(const char *name, struct buf *ret, struct err *e)
{
	const char *dir = str_or(getenv("TZDIR"), "/usr/share/zoneinfo");
	char path[PATH_MAX];
	struct stat st;

	check(zone_is_name(name));
	if (stat(dir, &st) < 0)
		return err_set(e, -ENOENT,
			       "its host has no %s: install the package tzdata",
			       dir);
	if (fs_path(path, sizeof(path), e, "%s/%s", dir, name) < 0)
		return -ENAMETOOLONG;
	if (stat(path, &st) < 0 || !S_ISREG(st.st_mode))
		return err_set(e, -ENOENT,
			       "%s has no time zone with that name: "
			       "\"timedatectl list-timezones\" shows the names",
			       dir);
	return fs_read(path, ZONE_FILE_MAX, ret, e);
}
