/* compose_fuzz.c - any bytes as a compose file and, after a zero byte, its
 * override. A file that passes the check can be merged and converted. */
#include <errno.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/compose/check.h"
#include "core/compose/compose.h"
#include "core/compose/load/merge.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	(void)ctx;
	check(path[0] == '/');
	if (str_ends(path, "x"))
		return err_set(e, -ENOENT, "no such file");
	*ret = (struct bytes){ arena_dup(a, "A=1\nB", 5), 5 };
	return 0;
}

static bool
read_part(const uint8_t *data, size_t size, struct arena *a, struct doc **ret)
{
	struct strings notices = { 0 };
	struct err e = { 0 };

	return doc_read("f", data, size, a, ret, &e) == 0 &&
	       compose_check(*ret, a, &notices, &e) == 0;
}

static void
convert(struct doc *d, struct arena *a)
{
	static const char *const file = "f";
	struct compose_input in = { .files = &file,
				    .file_count = 1,
				    .folder = "/src",
				    .home = "/home/me",
				    .stack = "s",
				    .read = read_file };
	struct strings notices = { 0 };
	struct buf json = { 0 };
	struct err e = { 0 };
	struct stack stack, again;
	struct doc routed;

	doc_copy(d, a, &routed);
	if (compose_routes_from_labels(&routed, a, &notices, &e) == 0)
		d = &routed;
	if (compose_convert(&in, d, a, &stack, &notices, &e) < 0) {
		check(e.msg[0] != '\0');
		return;
	}
	model_json_write(&stack_type, &stack, &json);
	/* It has limits of its own, for the number of values. */
	(void)model_json_read(&stack_type, json.p, json.len, a, &again, &e);
	buf_fini(&json);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *end = size > 0 ? memchr(data, 0, size) : NULL;
	size_t len = end != NULL ? (size_t)(end - data) : size;
	struct err e = { 0 };
	struct arena a;
	struct reading r = { .meaning = size % 2 == 0 ? MEANING_STACK
						      : MEANING_COMPOSE };
	struct doc *base, *over;

	arena_init(&a);
	if (read_part(data, len, &a, &base)) {
		if (end != NULL &&
		    read_part(end + 1, size - len - 1, &a, &over))
			check(compose_merge(base, over, &r, &a, &e) == 0);
		convert(base, &a);
	}
	arena_fini(&a);
	return 0;
}
