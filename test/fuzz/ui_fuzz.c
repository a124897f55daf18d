/* ui_fuzz.c - what a browser sends to "swarm ui": a request, and the frames
 * that follow it. Only an address with the token gets an answer. */
#include <stdint.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "net/ui/frame.h"
#include "net/ui/ui.h"

#define TOKEN "token"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
ask(const char *token, const struct http_head *h)
{
	struct ui_asked asked = { 0 };
	const char *why = NULL;
	struct arena a;

	arena_init(&a);
	if (ui_route(token, h, &a, &asked, &why) != 200)
		check(why != NULL && asked.wants == 0);
	else if (token != NULL)
		check(strncmp(h->target, "/" TOKEN "/", 7) == 0);
	else
		check(asked.wants == UI_FILE || asked.wants == UI_API);
	if (asked.wants == UI_COMMAND)
		check(strcmp(h->method, "POST") == 0 && h->origin[0] != '\0');
	arena_fini(&a);
}

static void
read_frames(char *p, size_t len)
{
	for (;;) {
		struct frame f = frame_read(p, len);

		if (f.kind == FRAME_MORE || f.kind == FRAME_BAD) {
			check(f.used == 0);
			return;
		}
		check(f.used <= len && f.len <= FRAME_MAX);
		check(f.data + f.len == p + f.used);
		p += f.used;
		len -= f.used;
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct http_parser *ps = http_parser_new(HTTP_READS_REQUESTS);
	char *copy = mem_new_array(size + 1, 1);
	struct http_parsed got;

	memcpy(copy, data, size);
	got = http_parse(ps, copy, size);
	if (got.event == HTTP_GOT_HEAD) {
		ask(TOKEN, http_parser_head(ps));
		ask(NULL, http_parser_head(ps));
		read_frames(copy + got.used, size - got.used);
	} else {
		read_frames(copy, size);
	}
	mem_free(copy);
	http_parser_free(ps);
	return 0;
}
