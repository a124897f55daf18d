/* release.c - see release.h. */
#include "core/codec/release.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/base.h"
#include "core/base/check.h"
#include "core/base/str.h"

static const char *const names[] = {
	NULL,	 "0.1.0", "0.2.0", "0.3.0", "0.4.0",
	"0.5.0", "0.6.0", "0.7.0", "0.8.0",
};
_Static_assert(ARRAY_LEN(names) == RELEASE_THIS + 1, "a release has no name");

enum swarm_release
release_of_version(const char *version)
{
	enum swarm_release r = RELEASE_THIS;

	while (r > 1 && str_cmp_natural(str_or(version, ""), names[r]) < 0)
		r--;
	return r;
}

const char *
release_name(enum swarm_release r)
{
	check(r > 0 && r <= RELEASE_THIS);
	return names[r];
}

/* Returns 0 for a version of another form than 0.N. */
static unsigned long
number_of(const char *version)
{
	return str_starts(str_or(version, ""), "0.")
		       ? strtoul(version + 2, NULL, 10)
		       : 0;
}

static bool
is_too_old(const char *version)
{
	return number_of(version) != 0 && number_of(version) < RELEASE_PREVIOUS;
}

/* The version comes from another program, and is printed in logs. */
static int
printable_length(const char *version)
{
	return (int)min_u64(strspn(version, "0123456789."), 20);
}

int
release_require_adjacent(const char *host, const char *version, struct err *e)
{
	const unsigned next = RELEASE_THIS + 1;

	if (!is_too_old(version) && number_of(version) <= next)
		return 0;
	return err_set(e, -EPROTONOSUPPORT,
		       "%s has swarm %.*s, which does not work with swarm %s: "
		       "first upgrade to 0.%u.0",
		       host, printable_length(version), version,
		       names[RELEASE_THIS],
		       is_too_old(version) ? RELEASE_PREVIOUS : next);
}

int
release_require_finished(const char *host, const char *from, struct err *e)
{
	if (!is_too_old(from))
		return 0;
	return err_set(e, -EPROTONOSUPPORT,
		       "%s has an unfinished upgrade from swarm %.*s, which "
		       "does not work with swarm %s: first upgrade to %s, and "
		       "run \"swarm upgrade finish\"",
		       host, printable_length(from), from, names[RELEASE_THIS],
		       names[RELEASE_PREVIOUS]);
}
