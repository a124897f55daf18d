/* print_test.c - compose files as docker stack config prints them. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/compose.h"
#include "test/t.h"

/* ---- the files of test/stacks, and what Docker printed ---- */

#define FOLDER "test/stacks"
#define HERE "/src/" FOLDER /* as the client's folder; nothing is there */

static int
read_real(const char *path, struct arena *a, struct bytes *ret)
{
	FILE *f = fopen(path, "re");
	struct buf b = { 0 };
	size_t got;

	if (f == NULL)
		return -errno;
	while ((got = fread(buf_room(&b, 4096), 1, 4096, f)) > 0)
		b.len += got;
	fclose(f);
	*ret = (struct bytes){ arena_dup(a, buf_cstr(&b), b.len + 1), b.len };
	buf_fini(&b);
	return 0;
}

static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	int r = read_real(arena_printf(a, FOLDER "/%s", path), a, ret);

	(void)ctx;
	return r < 0 ? err_set(e, r, "cannot be read") : 0;
}

static struct kvs
client_env(const char *name, struct arena *a)
{
	struct kvs env = { 0 };
	struct bytes text;

	if (read_real(arena_printf(a, FOLDER "/%s.vars", name), a, &text) < 0)
		return env;
	for (const char *s = (const char *)text.p; *s != '\0';) {
		size_t key = strcspn(s, "="), line = strcspn(s, "\n");

		env = kvs_with(&env, a, arena_strndup(a, s, key),
			       arena_strndup(a, s + key + 1, line - key - 1));
		s += line + 1;
	}
	return env;
}

/* Returns the recording with the folder's name filled in. */
static void
put_recording(const char *name, struct arena *a, struct buf *out)
{
	struct bytes text;
	const char *s, *at;

	EQ(read_real(arena_printf(a, FOLDER "/config/%s.config.yml", name), a,
		     &text),
	   0);
	for (s = (const char *)text.p; (at = strchr(s, '@')) != NULL;) {
		buf_put(out, s, (size_t)(at - s));
		s = at + 1;
		if (str_starts(at, "@DIR@") || str_starts(at, "@PARENT@")) {
			buf_puts(out, at[1] == 'D' ? HERE : "/src/test");
			s = strchr(s, '@') + 1;
		} else {
			buf_putc(out, '@');
		}
	}
	buf_puts(out, s);
}

static void
check_stack(const char *name)
{
	const char *files[] = { NULL };
	struct buf got = { 0 }, want = { 0 };
	struct strings notices = { 0 };
	struct err e = { 0 };
	struct arena a;
	struct doc *d;

	arena_init(&a);
	T_ROW(name);
	files[0] = arena_printf(&a, "%s.yml", name);
	const struct compose_input in = {
		.files = files,
		.file_count = 1,
		.folder = HERE,
		.home = "/home/tester",
		.env = client_env(name, &a),
		.read = read_file,
	};
	if (compose_load(&in, &a, &d, &notices, &e) < 0)
		EQ_STR(e.msg, "");
	compose_print(d, &got);
	put_recording(name, &a, &want);
	EQ_STR(buf_cstr(&got), buf_cstr(&want));
	buf_fini(&got);
	buf_fini(&want);
	arena_fini(&a);
}

/* Not laptop-habits: its "build: ." stays as it is. */
T(stacks_are_printed_as_docker_prints_them)
{
	static const char *const names[] = {
		"agent-panel", "bookshop",   "edge-proxy",  "env-files",
		"hello",       "jobs",	     "log-search",  "metrics",
		"mounts",      "networks",   "nfs-volumes", "notepad",
		"ports",       "quiz-night", "rollout",	    "shared-parts",
		"variables",
	};

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		check_stack(names[i]);
}

/* ---- texts ---- */

/* Each text is read again, and must be the same. */
T(texts_have_quotes_where_docker_writes_them)
{
	static const struct {
		const char *text, *want;
	} rows[] = {
		{ "a b", "a b" },
		{ "", "\"\"" },
		{ "yes", "\"yes\"" },
		{ "Off", "\"Off\"" },
		{ "~", "\"~\"" },
		{ "true", "\"true\"" },
		{ "3", "\"3\"" },
		{ "3.10", "\"3.10\"" },
		{ "1:2", "\"1:2\"" },
		{ "2024-01-02", "\"2024-01-02\"" },
		{ "1.2.3-rc1", "1.2.3-rc1" },
		{ "a: b", "'a: b'" },
		{ "a:", "'a:'" },
		{ ":a", ":a" },
		{ "x #y", "'x #y'" },
		{ "x#y", "x#y" },
		{ " x", "' x'" },
		{ "- x", "'- x'" },
		{ "-x", "-x" },
		{ "?", "'?'" },
		{ "--- a", "'--- a'" },
		{ "*x", "'*x'" },
		{ "@x", "'@x'" },
		{ "'x'", "'''x'''" },
		{ "it's", "it's" },
		{ "a\tb", "\"a\\tb\"" },
		{ "a\x01\\", "\"a\\x01\\\\\"" },
		{ "gr\xc3\xbcn", "gr\xc3\xbcn" },
		{ "\xf0\x9f\x90\xb3", "\xf0\x9f\x90\xb3" },
		{ "\xc2\x81\xc3\xbc", "\"\\x81\xc3\xbc\"" },
		{ "x\xc2\x85y", "\"x\\x85y\"" },
		{ "x\xe2\x80\xa8 y", "\"x\\u2028 y\"" },
		{ "\xef\xbb\xbf", "\"\\uFEFF\"" },
		{ "\xef\xbf\xbf", "\"\\uFFFF\"" },
		{ "a\nb", "|-\n  a\n  b" },
		{ "a\n\n b\n", "|\n  a\n\n   b" },
		{ "a\n\n", "|+\n  a\n" },
		{ "\na", "\"\\na\"" },
		{ "a \nb", "\"a \\nb\"" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct doc text = { DOC_STRING, .key = "x-a",
				    .text = rows[i].text };
		struct doc d = { DOC_MAP, .v = &text, .count = 1 }, *again;
		struct buf b = { 0 }, want = { 0 };
		struct err e = { 0 };
		struct arena a;

		arena_init(&a);
		T_ROW(rows[i].text);
		compose_print(&d, &b);
		buf_printf(&want, "version: \"3.13\"\nx-a: %s\n", rows[i].want);
		EQ_STR(buf_cstr(&b), buf_cstr(&want));
		EQ(doc_read("f", b.p, b.len, &a, &again, &e), 0);
		EQ_STR(doc_get(again, "x-a")->text, rows[i].text);
		EQ(doc_get(again, "x-a")->kind, DOC_STRING);
		buf_fini(&b);
		buf_fini(&want);
		arena_fini(&a);
	}
}

/* A variable's value may be in any encoding. */
T(bytes_that_are_not_utf8_are_printed_as_deploy_sends_them)
{
	struct doc text = { DOC_STRING, .key = "x-a", .text = "gr\xfcn\xe2" };
	struct doc d = { DOC_MAP, .v = &text, .count = 1 };
	struct buf b = { 0 };

	compose_print(&d, &b);
	EQ_STR(buf_cstr(&b), "version: \"3.13\"\nx-a: \"gr\\uFFFDn\\uFFFD\"\n");
	buf_fini(&b);
}

T(external_is_printed_as_deploy_reads_it)
{
	static const char named[] = "\n    name: v\n    external: true\n";
	static const struct {
		const char *file, *want;
	} rows[] = {
		{ "volumes: {v: {external: {name: }}}", named },
		{ "volumes: {v: {external: {name: ~}}}", named },
		{ "volumes: {v: {external: true, name: ''}}", named },
		{ "volumes: {v: {external: 'true'}}", named },
		{ "volumes: {v: {external: 'false'}}",
		  "\n    external: \"false\"\n" },
		{ "volumes: {v: {external: }}", " {}\n" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *file = rows[i].file;
		struct buf b = { 0 };
		struct err e = { 0 };
		struct arena a;
		struct doc *d;

		arena_init(&a);
		T_ROW(file);
		EQ(doc_read("f", file, strlen(file), &a, &d, &e), 0);
		compose_print(d, &b);
		EQ_STR(buf_cstr(&b),
		       arena_printf(&a, "version: \"3.13\"\nvolumes:\n  v:%s",
				    rows[i].want));
		buf_fini(&b);
		arena_fini(&a);
	}
}
