/* dotenv_test.c - files with variables, by the rules of docker compose and by
 * those of docker stack deploy. */
#include "core/compose/load/dotenv.h"

#include <errno.h>
#include <string.h>

#include "core/base/buf.h"
#include "test/t.h"

static struct kv environment[] = { { "CLIENT", "1" }, { "X", "client's" } };
static const struct kvs client = { environment, ARRAY_LEN(environment) };

struct row {
	const char *name, *text, *want;
};

/* ---- .env ---- */

/* Each row is about the variable A. */
static void
check_values(const struct row *rows, size_t count, int want_rc)
{
	for (size_t i = 0; i < count; i++) {
		struct err e = { 0 };
		struct arena a;
		struct vars v;
		int rc;

		arena_init(&a);
		vars_init(&v, NULL, &client, &a);
		T_ROW(rows[i].name);
		rc = dotenv_read(".env", rows[i].text, strlen(rows[i].text), &v,
				 &e);
		EQ_STR(rc == 0 ? vars_get(&v, "A") : e.msg, rows[i].want);
		EQ(rc, want_rc);
		vars_fini(&v);
		arena_fini(&a);
	}
}

T(values_of_dotenv_files_may_be_quoted)
{
	static const struct row rows[] = {
		{ "plain", "A=1", "1" },
		{ "blanks", "  A = 1 2 \n", "1 2" },
		{ "like YAML", "A: b=c\n", "b=c" },
		{ "export", "export A=1\nexported=2\n", "1" },
		{ "empty", "A=\nB=2\n", "" },
		{ "CRLF", "A=1\r\nB=2\r\n", "1" },
		{ "a mark",
		  "\xef\xbb\xbf"
		  "A=1\n",
		  "1" },
		{ "comments", "# A=0\n\nA=1 # one\n #A=2\n", "1" },
		{ "only a comment", "A= # one\n", "" },
		{ "a # in a word", "A=#1#2\n", "#1#2" },
		{ "double quotes", "A=\"1 # 2\" # 3\n", "1 # 2" },
		{ "escape sequences", "A=\"a\\n\\\"b\\\"\\\\n\\x\\$CLIENT\"\n",
		  "a\n\"b\"\\n\\x$CLIENT" },
		{ "no escape sequences", "A=a\\nb\n", "a\\nb" },
		{ "single quotes", "A='$CLIENT\\n it\\'s'\n",
		  "$CLIENT\\n it's" },
		{ "several lines", "A=\"1\n2\"\nB=3\n", "1\n2" },
		{ "variables", "B=2\nA=$B-${CLIENT}-${NONE:-\"3\"}\n",
		  "2-1-\"3\"" },
		{ "variables in quotes", "A=\"${CLIENT}\"\n", "1" },
		{ "the last one counts", "A=1\nA=2\n", "2" },
		{ "the client's value comes first", "X=file's\nA=$X\n",
		  "client's" },
	};

	check_values(rows, ARRAY_LEN(rows), 0);
}

T(invalid_dotenv_files_are_refused_with_line_and_name)
{
	static const struct row rows[] = {
		{ "no pair", "A=1\nB 2\n", ".env:2: write NAME=VALUE" },
		{ "no name", "=1\n", ".env:1: write NAME=VALUE" },
		{ "an open quote", "A=1\nB=\"\n\nC=3\n",
		  ".env:2: B: the quote is never closed" },
		{ "more text", "A='b'c\n",
		  ".env:1: A: text after the closing quote" },
		{ "a ${", "A=1\n\nB=5${\n",
		  ".env:3: B: \"${\" without a \"}\"" },
	};

	check_values(rows, ARRAY_LEN(rows), -EINVAL);
}

/* ---- env_file ---- */

static void
check_env(const struct row *r, int want_rc)
{
	const char *before[] = { "X=0", "OLD=1" };
	struct strings env = { before, 2 }, unlike = { 0 };
	struct err e = { 0 };
	struct buf b = { 0 };
	struct arena a;
	int rc;

	arena_init(&a);
	T_ROW(r->name);
	rc = env_file_read("f", r->text, strlen(r->text), &client, &a, &env,
			   &unlike, &e);
	for (uint32_t i = 0; i < env.count; i++)
		buf_printf(&b, "%s|", env.v[i]);
	for (uint32_t i = 0; i < unlike.count; i++)
		buf_puts(&b, unlike.v[i]);
	EQ_STR(rc == 0 ? buf_cstr(&b) : e.msg, r->want);
	EQ(rc, want_rc);
	buf_fini(&b);
	arena_fini(&a);
}

T(values_of_env_files_are_the_rest_of_the_line)
{
	static const struct row rows[] = {
		{ "nothing", "", "X=0|OLD=1|" },
		{ "a new value", "X=1\nY=2\nX=3\n", "X=3|OLD=1|Y=2|" },
		{ "as it stands", "A=b=c $X \n  B=\n\n# C=1\n",
		  "X=0|OLD=1|A=b=c $X |B=|A" },
		{ "export", "export A=1\nexported=2\n",
		  "X=0|OLD=1|A=1|exported=2|" },
		{ "from the client", "CLIENT\nNONE\n", "X=0|OLD=1|CLIENT=1|" },
		{ "quotes and comments", "A=\"a\"\r\nB=1 # one\r\n",
		  "X=0|OLD=1|A=\"a\"|B=1 # one|AB" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		check_env(&rows[i], 0);
}

T(invalid_env_files_are_refused_with_their_line)
{
	static const struct row rows[] = {
		{ "no name", "A=1\n=2\n", "f:2: no name before the \"=\"" },
		{ "a blank", "A B=1\n",
		  "f:1: a space in the name before the \"=\"" },
		{ "Latin-1", "\xe4", "f:1: not UTF-8: save the file as UTF-8" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		check_env(&rows[i], -EINVAL);
}
