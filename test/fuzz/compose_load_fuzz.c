/*
 * compose_load_fuzz.c - any bytes as the files of a stack, with a zero byte
 * between them: a.yml, b.yml, which the first may include or extend, .env, and
 * any other file. A file that can be loaded can be printed, and the printed
 * file says the same.
 */
#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/compose/build.h"
#include "core/compose/check.h"
#include "core/compose/compose.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const names[] = { "a.yml", "b.yml", ".env" };

#define PARTS (ARRAY_LEN(names) + 1)

static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	const struct bytes *parts = ctx;
	size_t i = 0;

	(void)a;
	while (i < ARRAY_LEN(names) && !str_ends(path, names[i]))
		i++;
	if (parts[i].p == NULL)
		return err_set(e, -ENOENT, "no such file");
	*ret = parts[i];
	return 0;
}

static void
check_printed(const struct doc *d, struct arena *a)
{
	struct strings notices = { 0 };
	struct buf text = { 0 }, again = { 0 };
	struct err e = { 0 };
	struct doc *read;

	compose_print(d, &text);
	check(doc_read("f", text.p, text.len, a, &read, &e) == 0);
	check(compose_check(read, a, &notices, &e) == 0);
	compose_print(read, &again);
	check(strcmp(buf_cstr(&text), buf_cstr(&again)) == 0);
	buf_fini(&text);
	buf_fini(&again);
}

static void
convert(const struct compose_input *in, struct doc *d, struct arena *a)
{
	struct strings notices = { 0 };
	struct build build;
	struct stack stack;
	struct err e;

	if (compose_convert(in, d, a, &stack, &notices, &e) < 0)
		return;
	for (uint32_t i = 0; i < stack.services.count; i++)
		(void)compose_build(in, d, i, a, &build, &e);
	(void)meaning_notice(&in->project->reading, a);
	compose_detach(in, d, a);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct kv client = { "A", "1" };
	struct compose_project project;
	struct bytes parts[PARTS] = { 0 };
	const struct compose_input in = {
		.files = names,
		.file_count = 1,
		.folder = "/src",
		.home = "/home/me",
		.env = { &client, 1 },
		.read = read_file,
		.ctx = parts,
		.project = &project,
	};
	struct strings notices = { 0 };
	struct err e = { 0 };
	struct arena a;
	struct doc *d;

	for (size_t i = 0; i < PARTS; i++) {
		const uint8_t *end = size > 0 ? memchr(data, 0, size) : NULL;

		parts[i] =
			(struct bytes){ data, end != NULL ? (size_t)(end - data)
							  : size };
		if (end == NULL)
			break;
		size -= parts[i].len + 1;
		data = end + 1;
	}
	arena_init(&a);
	if (compose_load(&in, &a, &d, &notices, &e) == 0) {
		check_printed(d, &a);
		convert(&in, d, &a);
	} else {
		check(e.msg[0] != '\0');
	}
	arena_fini(&a);
	return 0;
}
