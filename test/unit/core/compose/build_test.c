/* build_test.c - the key "build" as the arguments of a builder. */
#include "core/compose/build.h"

#include <errno.h>

#include "core/base/str.h"
#include "test/t.h"

static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	const char *text = str_eq(path, "p/.env") ? "FROM_ENV=1"
			   : str_eq(path, "p/sub/b.yml")
				   ? "services: {b: {build: {target: t}}}"
			   : str_eq(path, "p/a.yml") ? ctx
						     : NULL;

	(void)a;
	if (text == NULL)
		return err_set(e, -ENOENT, "no such file");
	*ret = (struct bytes){ (const uint8_t *)text, strlen(text) };
	return 0;
}

/* Returns the platform and the words of the first service, or the message. */
static const char *
words_of(const char *keys, struct arena *a)
{
	static const char *const file = "p/a.yml";
	const struct compose_input in = {
		.files = &file,
		.file_count = 1,
		.folder = "/src",
		.read = read_file,
		.ctx = arena_printf(
			a, "services: {a: {%s}}\nsecrets: {k: {file: key}}",
			keys),
	};
	struct strings notices = { 0 };
	struct build build = { 0 };
	const char *text;
	struct doc *d;
	struct err e;

	if (compose_load(&in, a, &d, &notices, &e) < 0 ||
	    compose_build(&in, d, 0, a, &build, &e) < 0)
		return arena_strdup(a, e.msg);
	text = str_or(build.platform, "");
	for (uint32_t i = 0; i < build.words.count; i++)
		text = arena_printf(a, "%s %s", text, build.words.v[i]);
	return text;
}

T(keys_become_flags)
{
	/* clang-format off */
	static const struct {
		const char *keys, *want;
	} rows[] = {
		{ "image: a", "" },
		{ "build: web", " /src/p/web" },
		{ "build: {context: .., dockerfile: d/File, pull: true, no_cache: false}",
		  " --pull --file=/src/d/File /src" },
		{ "build: {args: [A=a b, FROM_ENV, NONE], extra_hosts: {h: 10.0.0.1}}",
		  " --build-arg=A=a b --build-arg=FROM_ENV=1 --build-arg=NONE "
		  "--add-host=h:10.0.0.1 /src/p" },
		{ "build: {context: 'https://example.test/a.git#v1', dockerfile: F}",
		  " --file=F https://example.test/a.git#v1" },
		{ "build: {dockerfile_inline: FROM a, secrets: [{source: k, target: t}]}",
		  " --secret=id=t,src=/src/p/key --file=- /src/p" },
		{ "build: {platforms: [linux/arm64]}", "linux/arm64 /src/p" },
		{ "extends: {file: sub/b.yml, service: b}", " --target=t /src/p/sub" },
		{ "build: {privileged: true}",
		  "p/a.yml:1: services.a.build.privileged: --build does not support it: "
		  "build the image with \"docker compose build\", and load it" },
	};
	/* clang-format on */

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(arena_fini) struct arena a = { 0 };

		T_ROW(rows[i].keys);
		EQ_STR(words_of(rows[i].keys, &a), rows[i].want);
	}
}
