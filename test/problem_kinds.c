/* problem_kinds.c - prints each kind of problem that the program can report.
 * test_remedies.py wants a test for the remedy of each. */
#include <stdio.h>
#include <stdlib.h>

#include "core/api/problems/problems.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/rollout/changes.h"

_Noreturn void
fatal(const char *why)
{
	fprintf(stderr, "%s\n", why);
	abort();
}

_Noreturn void
check_failed(const char *file, int line, const char *what)
{
	fprintf(stderr, "%s:%d: ", file, line);
	fatal(what);
}

/* Only a silent row of the release's table can cause this problem. */
static bool
can_report(const char *kind)
{
	for (size_t i = 0; release_changes[i].what != NULL; i++)
		if (release_changes[i].is_silent)
			return true;
	return !str_eq(kind, "changed-by-upgrade");
}

int
main(void)
{
	for (size_t i = 0; problem_kind(i) != NULL; i++)
		if (can_report(problem_kind(i)))
			puts(problem_kind(i));
	return 0;
}
