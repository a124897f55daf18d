/*
 * files.c - requests to copy files from and to containers. Each has a process
 * of its own, so no data pass through the daemon.
 */
#include <string.h>

#include "core/protocol/exec.h"
#include "net/daemon/api/api.h"

void
api_files(struct daemon *d, const struct request *r)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf typed = { 0 };
	const char *path = arena_strdup(&a, request_query(r, "path"));
	struct files_order o = {
		.run = d->options.run,
		.op = r->op,
		.container = arena_strdup(&a, r->target),
		.path = { (const uint8_t *)path, strlen(path) },
		.head = r->head,
		.sets_owner = request_query_bool(r, "copyUIDGID"),
		.keeps_types = request_query_bool(r, "noOverwriteDirNonDir"),
		.body_len = r->raw_len,
	};
	struct container_found c;
	int client;

	_Static_assert(REQUEST_CHUNKED == HTTP_CHUNKED, "the same length");
	if (!api_find_container(d, r, &c))
		return;
	client = http_take_away(d->http, r->id, &typed);
	o.task_id = c.task->head.id;
	o.typed = (struct bytes){ (const uint8_t *)typed.p, typed.len };
	api_hand_over(d,
		      (struct child_config){ .command = "container-files",
					     .order_type = &files_order_type,
					     .order = &o },
		      client);
}
