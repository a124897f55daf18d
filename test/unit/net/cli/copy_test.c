/* copy_test.c - where "swarm cp" puts what. The host test compares the rules
 * with those of Docker's client. */
#include "net/cli/container/copy.h"

#include "test/t.h"

static const char *
plan(const char *from, bool from_dir, const char *to, char kind,
     struct arena *a)
{
	const struct copy_end source = { .path = copy_absolute("/w", from, a),
					 .given = from,
					 .exists = true,
					 .is_dir = from_dir };
	const struct copy_end target = { .path = copy_absolute("/c", to, a),
					 .given = to,
					 .exists = kind != '-',
					 .is_dir = kind == 'd' };
	struct copy_plan p;
	struct err e;

	if (copy_plan(&source, &target, a, &p, &e) < 0)
		return arena_strdup(a, e.msg);
	return arena_printf(a, "%s + %s", p.dir, p.top);
}

T(each_file_has_its_place)
{
	static const struct {
		const char *from;
		bool from_dir;
		const char *to;
		char to_kind; /* d: a directory, f: a file, -: does not exist */
		const char *want;
	} rows[] = {
		{ "f", false, "d", 'd', "/c/d + f" },
		{ "f", false, "/d/", 'd', "/d/ + f" },
		{ "f", false, "g", 'f', "/c + g" },
		{ "f", false, "new", '-', "/c + new" },
		{ "f", false, "new/", '-', "no such directory: new/" },
		{ "d", true, "f", 'f', "cannot copy directory d: f is a file" },
		{ "d", true, "e", 'd', "/c/e + d" },
		{ "d/", true, "new/", '-', "/c + new" },
		{ "d/.", true, "e", 'd', "/c/e + ." },
		{ "d/.", true, "new", '-', "/c + new" },
		{ ".", true, "e", 'd', "/c/e + ." },
		{ "..", true, "new", '-', "/c + new" },
		{ "../x/./y", true, "/", 'd', "/ + y" },
		{ "/", true, "e", 'd', "/c/e + " },
		{ "f", false, "/g", '-', "/ + g" },
	};
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_STR(plan(rows[i].from, rows[i].from_dir, rows[i].to,
			    rows[i].to_kind, &a),
		       rows[i].want);
	arena_fini(&a);
}
