/*
 * release.h - the releases of swarm. Each field, type of object and operation
 * names the release that introduced it, and core/manager/upgrade.h prevents its
 * use with earlier releases.
 */
#ifndef CORE_CODEC_RELEASE_H
#define CORE_CODEC_RELEASE_H

enum swarm_release {
	RELEASE_0_1 = 1,
	RELEASE_0_2,
	RELEASE_0_3,
	RELEASE_0_4,
	RELEASE_0_5,
	RELEASE_0_6,
	RELEASE_0_7,
	RELEASE_0_8,
};
#define RELEASE_THIS RELEASE_0_8
/* The oldest release that nodes and clients of this release work with. */
#define RELEASE_PREVIOUS RELEASE_0_7

/* An empty version counts as the first release, and a future version as the
 * current one. */
enum swarm_release release_of_version(const char *version);
/* Returns a version such as "0.3.0". */
const char *release_name(enum swarm_release r);

static inline enum swarm_release
release_later(enum swarm_release x, enum swarm_release y)
{
	return x > y ? x : y;
}

#endif
