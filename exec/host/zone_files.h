/* zone_files.h - the host's tz database. */
#ifndef EXEC_HOST_ZONE_FILES_H
#define EXEC_HOST_ZONE_FILES_H

#include "core/base/buf.h"
#include "core/base/err.h"

/* Appends the zone's file to ret. The database is in $TZDIR, or else in
 * /usr/share/zoneinfo. */
int zone_files_read(const char *name, struct buf *ret, struct err *e);

#endif
