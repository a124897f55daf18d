/* read_test.c - YAML files and the trees that they give. */
#include <errno.h>
#include <string.h>

#include "core/base/mem.h"
#include "test/t.h"
#include "test/unit/core/compose/doc_text.h"

struct row {
	const char *name, *text;
	const char *want; /* the tree as text, or the message */
};

static void
check_rows(const struct row *rows, size_t count, int want_rc)
{
	for (size_t i = 0; i < count; i++) {
		const struct row *r = &rows[i];
		struct err e = { 0 };
		struct buf b = { 0 };
		struct arena a;
		struct doc *d;
		int rc;

		arena_init(&a);
		T_ROW(r->name);
		rc = doc_read("f.yml", r->text, strlen(r->text), &a, &d, &e);
		if (rc == 0)
			doc_text(d, &b);
		EQ_STR(rc == 0 ? buf_cstr(&b) : e.msg, r->want);
		EQ(rc, want_rc);
		buf_fini(&b);
		arena_fini(&a);
	}
}

T(scalars_have_the_types_that_docker_gives_them)
{
	static const struct row rows[] = {
		{ "integers", "[0, 7, -7, +7, 0x1f, 0o17, 0644, 0b11, 1_000]",
		  "[0 7 -7 7 31 15 420 3 1000]" },
		{ "no octal number", "[089, 08]", "[~089 ~08]" },
		{ "the largest integer, and one that is larger",
		  "[9223372036854775807, 9223372036854775808]",
		  "[9223372036854775807 ~9223372036854775808]" },
		{ "floats", "[3.10, .5, 1., 1e3, -2.5e-3, .inf, -.inf, .nan]",
		  "[~3.10 ~.5 ~1. ~1e3 ~-2.5e-3 ~.inf ~-.inf ~.nan]" },
		{ "booleans", "[true, True, FALSE]", "[true true false]" },
		{ "words that YAML 1.1 takes for booleans",
		  "[yes, no, on, off, y, N]",
		  "[\"yes\" \"no\" \"on\" \"off\" \"y\" \"N\"]" },
		{ "nulls", "{a: , b: ~, c: null, d: Null}",
		  "{a:null b:null c:null d:null}" },
		{ "text that looks like a number",
		  "[22:22, 2024-01-02, 1.2.3, 0x, 1e, -, +, ., 1.5.0-rc1, _1]",
		  "[\"22:22\" \"2024-01-02\" \"1.2.3\" \"0x\" \"1e\" \"-\" "
		  "\"+\" \".\" \"1.5.0-rc1\" \"_1\"]" },
		{ "quotes make text", "['3', \"true\", '', \"a\\tb\"]",
		  "[\"3\" \"true\" \"\" \"a\tb\"]" },
		{ "blocks are text", "a: |\n  1\nb: >-\n  2\n  3\n",
		  "{a:\"1\n\" b:\"2 3\"}" },
		{ "tags", "[!!str 3, !!int \"3\", ! 4, !!float 1]",
		  "[\"3\" 3 \"4\" 1]" },
	};

	check_rows(rows, ARRAY_LEN(rows), 0);
}

T(aliases_and_merge_keys_are_resolved)
{
	static const struct row rows[] = {
		{ "an alias", "a: &x {b: 1}\nc: *x\n", "{a:{b:1} c:{b:1}}" },
		{ "an alias as key", "a: &x b\n*x : 1\n", "{a:\"b\" b:1}" },
		{ "the newest anchor counts", "[&x 1, *x, &x 2, *x]",
		  "[1 1 2 2]" },
		{ "own keys win, wherever they stand",
		  "x: &x {b: {z: 1}, c: 2}\ny:\n  a: 0\n  <<: *x\n  b: 9\n",
		  "{x:{b:{z:1} c:2} y:{a:0 c:2 b:9}}" },
		{ "of a list, the first map wins",
		  "<<: [{a: 1}, {a: 2, b: 3}]\nc: 4\n", "{a:1 b:3 c:4}" },
		{ "a merge key in quotes is a key", "'<<': {a: 1}",
		  "{<<:{a:1}}" },
	};

	check_rows(rows, ARRAY_LEN(rows), 0);
}

T(files_are_read_as_any_editor_saves_them)
{
	static const struct row rows[] = {
		{ "nothing", "", "null" },
		{ "only comments", "# later\n", "null" },
		{ "CRLF", "a: 1\r\nb: |\r\n  x\r\n  y\r\n",
		  "{a:1 b:\"x\ny\n\"}" },
		{ "a mark",
		  "\xef\xbb\xbf"
		  "a: 1\n",
		  "{a:1}" },
		{ "a mark and a document start", "\xef\xbb\xbf---\na: 1\n",
		  "{a:1}" },
		{ "a last line without content", "a: 1\n---\n", "{a:1}" },
		{ "a document end", "a: 1\n...\n", "{a:1}" },
		{ "a version", "%YAML 1.2\n---\na: 1\n", "{a:1}" },
		{ "tabs that are no indentation", "a:\t1\t# x\nb: {\n\tc: 2}\n",
		  "{a:1 b:{c:2}}" },
		{ "numbers as keys", "8080: a\ntrue: b\n",
		  "{8080:\"a\" true:\"b\"}" },
	};

	check_rows(rows, ARRAY_LEN(rows), 0);
}

T(utf16_is_read)
{
	static const char text[] = "\xff\xfe"
				   "a\0:\0 \0\xe4\0";
	struct err e = { 0 };
	struct arena a;
	struct doc *d;

	arena_init(&a);
	EQ(doc_read("f", text, sizeof(text) - 1, &a, &d, &e), 0);
	EQ_STR(doc_get(d, "a")->text, "\xc3\xa4");
	arena_fini(&a);
}

T(invalid_files_are_refused_with_line_and_reason)
{
	static const struct row rows[] = {
		{ "a tab", "services:\n  web:\n\timage: x\n",
		  "f.yml:3: a tab in the indentation: use spaces" },
		{ "a tab after spaces", "a:\n  b: 1\n  \tc: 2\n",
		  "f.yml:3: a tab in the indentation: use spaces" },
		{ "a tab before a list", "a:\n\t- b\n",
		  "f.yml:2: a tab in the indentation: use spaces" },
		{ "a non-breaking space",
		  "a:\n  b:\xc2\xa0"
		  "1\n  c: 2\n",
		  "f.yml:2: a non-breaking space, probably copied from a web "
		  "page: replace it with a normal space" },
		{ "Markdown", "```yaml\na: 1\n```\n",
		  "f.yml:1: a line of Markdown: remove it" },
		{ "a key twice", "a: 1\nb: 2\na: 3\n",
		  "f.yml:3: the key \"a\" is also on line 1" },
		{ "two merge keys", "x: &x {}\ny:\n  <<: *x\n  <<: *x\n",
		  "f.yml:4: \"<<\" is also on line 3: write <<: [*a, *b]" },
		{ "a merge of text", "<<: b\n",
		  "f.yml:1: \"<<\" merges a map or a list of maps" },
		{ "an alias without anchor", "a: *b\n",
		  "f.yml:1: *b without an &b before it" },
		{ "an alias in itself", "a: &b [*b]\n",
		  "f.yml:1: *b without an &b before it" },
		{ "Latin-1", "a: 1\nb: \xe4\n",
		  "f.yml:2: not UTF-8: save the file as UTF-8" },
		{ "a control character", "a: 1\nb: \x01\n",
		  "f.yml:2: a control character" },
		{ "a NUL", "a: \"x\\0y\"\n",
		  "f.yml:1: a NUL character in a string" },
		{ "a map as key", "? {a: 1}\n: 2\n",
		  "f.yml:1: a key must be a string" },
		{ "no key", "a: 1\n?\n: 2\n",
		  "f.yml:2: a \":\" without a key before it" },
		{ "a tag", "a: !env X\n", "f.yml:1: the tag !env is unknown" },
		{ "a colon in text", "a: b: c\n",
		  "f.yml:1: a \":\" that does not belong here: check the "
		  "indentation, and put text that has \": \" in quotes" },
		{ "an open quote", "a: \"b\nc: d\n",
		  "f.yml:1: a quote that is opened here is never closed" },
		{ "no colon", "a:\n  b\n    c: 1\n",
		  "f.yml:2: a \":\" is missing after \"b\"" },
		{ "no colon before a list", "a\n  - b\n  # x\n\nc: 1\n",
		  "f.yml:1: a \":\" is missing after \"a\"" },
		{ "no blank after the colon", "a:\n  b:x:1\n  c: 1\n",
		  "f.yml:2: a space is missing after \"b:\"" },
		{ "more indentation", "a:\n  b: 1\n    c: 2\n",
		  "f.yml:3: this line is indented more than the one above it, "
		  "which already has a value: check the indentation, and put "
		  "text that has \": \" in quotes" },
		{ "less indentation than the first line", "  a: 1\nb: 2\n",
		  "f.yml:2: this line does not fit the lines above it: check "
		  "the indentation of the first line" },
		{ "a no-break space long before",
		  "a:\xc2\xa0"
		  "1\n\n# x\nb: 2\n",
		  "f.yml:1: a non-breaking space, probably copied from a web "
		  "page: replace it with a normal space" },
		{ "a conflict", "a:\n<<<<<<< HEAD\n  b: 1\n=======\n",
		  "f.yml:2: a git conflict marker: resolve the conflict" },
		{ "less indentation", "a:\n    b: 1\n  c: 2\n",
		  "f.yml:3: this line does not fit the lines above it: check "
		  "the indentation, and quotes that are not closed" },
		{ "a value that begins with a reserved character", "a: @b\n",
		  "f.yml:1: text that begins with this character needs "
		  "quotes" },
	};

	check_rows(rows, ARRAY_LEN(rows), -EINVAL);
}

T(limits_are_named)
{
	struct arena a;
	struct err e = { 0 };
	struct doc *d;
	struct buf b = { 0 };

	arena_init(&a);
	for (uint32_t i = 0; i <= DOC_DEPTH_MAX; i++)
		buf_putc(&b, '[');
	EQ(doc_read("f", b.p, b.len, &a, &d, &e), -EINVAL);
	EQ_STR(e.msg, "f:1: more than 64 levels of nesting");

	buf_clear(&b);
	buf_puts(&b, "a0: &a0 [1,1,1,1,1,1,1,1,1,1]\n");
	for (int i = 1; i < 9; i++) {
		buf_printf(&b, "a%d: &a%d [", i, i);
		for (int k = 0; k < 10; k++)
			buf_printf(&b, "*a%d,", i - 1);
		buf_puts(&b, "]\n");
	}
	EQ(doc_read("f", b.p, b.len, &a, &d, &e), -EINVAL);
	EQ_STR(e.msg, "f:6: more than 1000000 values, with aliases expanded");

	EQ(doc_read("f", "", DOC_BYTES_MAX + 1, &a, &d, &e), -EINVAL);
	EQ_STR(e.msg, "f: larger than 16 MB");
	buf_fini(&b);
	arena_fini(&a);
}

T(each_value_knows_its_line)
{
	static const char text[] = "a:\n  b: 1\n  c:\n    - x\n    -\n"
				   "      - y\nd: >\n  long\n  text\n";
	struct err e = { 0 };
	struct arena a;
	struct doc *d;

	arena_init(&a);
	EQ(doc_read("f", text, strlen(text), &a, &d, &e), 0);
	EQ(doc_get(d, "a")->line, 1);
	EQ(doc_get(doc_get(d, "a"), "b")->line, 2);
	EQ(doc_get(doc_get(d, "a"), "c")->v[0].line, 4);
	EQ(doc_get(d, "d")->line, 7);
	EQ_STR(doc_get(d, "d")->file, "f");
	OK(doc_get(d, "b") == NULL);
	OK(doc_get(doc_get(d, "b"), "c") == NULL);
	OK(doc_get(doc_get(d, "d"), "c") == NULL);
	arena_fini(&a);
}
