/*
 * release.h - the releases of swarm. Nodes and clients work with their own
 * release and the adjacent ones. core/manager/upgrade.h keeps new features from
 * the previous release.
 *
 * Release 0.N.0 has the number N. The numbers are stored in logs and backups,
 * and sent between nodes.
 */
#ifndef CORE_CODEC_RELEASE_H
#define CORE_CODEC_RELEASE_H

#include "core/base/err.h"

enum swarm_release {
	RELEASE_0_7 = 7,
	RELEASE_0_8,
};
#define RELEASE_THIS RELEASE_0_8
/* The oldest release that nodes and clients of this release work with. */
#define RELEASE_PREVIOUS RELEASE_0_7

/* An empty version counts as the first release, and a future version as the
 * current one. */
enum swarm_release release_of_version(const char *version);
/* Returns a version such as "0.8.0". */
const char *release_name(enum swarm_release r);

/* Fails with -EPROTONOSUPPORT if this release does not work with the version
 * that the named host has. Versions of another form than 0.N pass: the newer
 * side knows whether they are adjacent. */
int release_require_adjacent(const char *host, const char *version,
			     struct err *e);
/* Fails likewise if an unfinished upgrade began at an older version than the
 * previous release, because its rollback would install that version. */
int release_require_finished(const char *host, const char *from, struct err *e);

static inline enum swarm_release
release_later(enum swarm_release x, enum swarm_release y)
{
	return x > y ? x : y;
}

#endif
