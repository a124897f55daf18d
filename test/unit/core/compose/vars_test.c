/* vars_test.c - texts with variables, and what they become. */
#include "core/compose/load/vars.h"

#include <errno.h>
#include <string.h>

#include "test/t.h"
#include "test/unit/core/compose/doc_text.h"

static struct kv environment[] = {
	{ "A", "1" }, { "EMPTY", "" }, { "MONEY", "5$" }, { "a", "small" }
};
static const struct kvs client = { environment, ARRAY_LEN(environment) };

struct row {
	const char *text, *want;
};

static void
check_rows(const struct row *rows, size_t count, int want_rc)
{
	for (size_t i = 0; i < count; i++) {
		struct err e = { 0 };
		const char *text = NULL;
		struct arena a;
		struct vars v;
		int rc;

		arena_init(&a);
		vars_init(&v, NULL, &client, &a);
		T_ROW(rows[i].text);
		rc = vars_expand(&v, rows[i].text, &text, &e);
		EQ(rc, want_rc);
		EQ_STR(rc == 0 ? text : e.msg, rows[i].want);
		vars_fini(&v);
		arena_fini(&a);
	}
}

T(variables_become_their_values)
{
	static const struct row rows[] = {
		{ "^/(a|b)($|/) $(x) $5 ${NONE:-$} 5$",
		  "^/(a|b)($|/) $(x) $5 $ 5$" },
		{ "", "" },
		{ "no variable", "no variable" },
		{ "$A ${A} $a-b", "1 1 small-b" },
		{ "[$NONE][${NONE}][$EMPTY]", "[][][]" },
		{ "$$A $$$A $$", "$A $1 $" },
		{ "$MONEY${MONEY}", "5$5$" },
		{ "${NONE:-x} ${EMPTY:-x} ${A:-x}", "x x 1" },
		{ "[${NONE-x}] [${EMPTY-x}] [${A-x}]", "[x] [] [1]" },
		{ "[${NONE:+x}] [${EMPTY:+x}] [${A:+x}]", "[] [] [x]" },
		{ "[${NONE+x}] [${EMPTY+x}] [${A+x}]", "[] [x] [x]" },
		{ "${A:?x} ${A?x}[${EMPTY?x}]", "1 1[]" },
		{ "${NONE:-a-b:?c} ${NONE:-}", "a-b:?c " },
		{ "${NONE:-${EMPTY:-${A}2}3}4", "1234" },
		{ "${NONE:-$A} ${NONE:-$$}", "1 $" },
		{ "${A:-$} ${A:-${}}", "1 1" },
	};

	check_rows(rows, ARRAY_LEN(rows), 0);
}

#define OPEN "\"${\" without a \"}\""

T(invalid_variables_are_named)
{
	static const struct row rows[] = {
		{ "${NONE:?}", "required variable NONE is missing a value" },
		{ "${EMPTY:?set ${A}}",
		  "required variable EMPTY is missing a value: set 1" },
		{ "${NONE?now}",
		  "required variable NONE is missing a value: now" },
		{ "${A", "\"${\" without a \"}\"" },
		{ "${NONE:-${A}", "\"${\" without a \"}\"" },
		{ "${}",
		  "\"${\" without a variable name: write $$ for a literal $" },
		{ "${A b}",
		  "${A must be followed by \"}\", \":-\", \":?\" or \":+\"" },
		{ "${A:}",
		  "${A must be followed by \"}\", \":-\", \":?\" or \":+\"" },
		{ "${N-${N-${N-${N-${N-${N-${N-${N-${N-${N-${N-${N-${N-${N-${N-"
		  "${N-${N-x}}}}}}}}}}}}}}}}}",
		  "more than 16 nested variables" },
	};

	check_rows(rows, ARRAY_LEN(rows), -EINVAL);
}

T(names_without_value_are_remembered_once)
{
	const char *text;
	struct arena a;
	struct vars v;
	struct err e;

	arena_init(&a);
	vars_init(&v, NULL, &client, &a);
	EQ(vars_expand(&v, "$X $Y ${X} ${Z:-} ${Z:+$Q} $EMPTY", &text, &e), 0);
	EQ(v.unset.count, 2);
	EQ_STR(v.unset.v[0], "X");
	EQ_STR(v.unset.v[1], "Y");
	vars_fini(&v);
	arena_fini(&a);
}

T(the_size_of_all_texts_is_limited)
{
	size_t half = VARS_BYTES_MAX / 2;
	struct kv long_value = { "A", NULL };
	struct kvs values = { &long_value, 1 };
	const char *text;
	struct err e;
	struct arena a;
	struct vars v;
	char *s;

	arena_init(&a);
	s = arena_alloc(&a, half + 1);
	memset(s, 'x', half);
	long_value.value = s;
	vars_init(&v, NULL, &values, &a);
	EQ(vars_expand(&v, "$A", &text, &e), 0);
	EQ(vars_expand(&v, "$A$A", &text, &e), -EINVAL);
	EQ_STR(e.msg,
	       "the variables in the file expand to more than 64 MB of text");
	vars_fini(&v);
	arena_fini(&a);
}

T(all_texts_of_a_document_are_filled_in)
{
	static const char text[] =
		"$A: $A\nb:\n- x$A\n- c: ${NONE:-3}\n  d: 4\n";
	struct buf b = { 0 };
	struct arena a;
	struct vars v;
	struct err e;
	struct doc *d;

	arena_init(&a);
	vars_init(&v, NULL, &client, &a);
	EQ(doc_read("f", text, strlen(text), &a, &d, &e), 0);
	EQ(vars_fill(&v, d, &e), 0);
	doc_text(d, &b);
	EQ_STR(buf_cstr(&b), "{$A:\"1\" b:[\"x1\" {c:\"3\" d:4}]}");
	OK(doc_get(d, "$A")->filled);
	OK(!doc_get(&doc_get(d, "b")->v[1], "d")->filled);
	buf_fini(&b);
	vars_fini(&v);
	arena_fini(&a);
}

T(each_mistake_has_its_line_and_key)
{
	static const char text[] =
		"services:\n  db:\n    environment:\n      P: ${P:?Please set "
		"P}\n"
		"    command: [a, '5${']\n    list:\n    - ${\n";
	struct arena a;
	struct vars v;
	struct err e;
	struct doc *d;

	arena_init(&a);
	vars_init(&v, NULL, &client, &a);
	EQ(doc_read("f", text, strlen(text), &a, &d, &e), 0);
	EQ(vars_fill(&v, d, &e), -EINVAL);
	EQ_STR(e.msg, "f:4: services.db.environment.P: required variable P is "
		      "missing a value: Please set P\n"
		      "f:5: services.db.command: " OPEN "\n"
		      "f:7: services.db.list: " OPEN);
	vars_fini(&v);
	arena_fini(&a);
}
