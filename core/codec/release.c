/* release.c - see release.h. */
#include "core/codec/release.h"

#include "core/base/base.h"
#include "core/base/check.h"
#include "core/base/str.h"

static const char *const names[] = {
	[RELEASE_0_1] = "0.1.0", [RELEASE_0_2] = "0.2.0",
	[RELEASE_0_3] = "0.3.0", [RELEASE_0_4] = "0.4.0",
	[RELEASE_0_5] = "0.5.0", [RELEASE_0_6] = "0.6.0",
	[RELEASE_0_7] = "0.7.0", [RELEASE_0_8] = "0.8.0",
};
_Static_assert(ARRAY_LEN(names) == RELEASE_THIS + 1, "a release has no name");

enum swarm_release
release_of_version(const char *version)
{
	enum swarm_release r = RELEASE_THIS;

	while (r > RELEASE_0_1 &&
	       str_cmp_natural(str_or(version, ""), names[r]) < 0)
		r--;
	return r;
}

const char *
release_name(enum swarm_release r)
{
	check(r <= RELEASE_THIS);
	return names[r];
}
