/*
 * attach.c - connects clients with the input and output of containers of
 * this host, by a process like those of exec.c.
 */
#include <stdio.h>

#include "core/base/str.h"
#include "core/model/status.h"
#include "core/protocol/exec.h"
#include "exec/runner/runner.h"
#include "net/daemon/api/api.h"

/* The query parameter "thisRun" is our extension. With it, a stopped container
 * is refused, although another client might start it again. */
void
api_attach(struct daemon *d, const struct request *r, const struct task *t)
{
	const struct container_spec *c = t->spec.container;
	struct exec_order o = {
		.run = d->options.run,
		.task_id = t->head.id,
		.runtime = d->options.runtime,
		.root = d->options.root,
		.attach = true,
		.awaits_start = t->standalone != NULL &&
				!request_query_bool(r, "thisRun"),
		.stdin_once = t->standalone && t->standalone->stdin_once,
		.config = {
			.tty = c->tty,
			.hang_up = c->tty && task_is_one_off(t),
			.attach_stdin = request_query_bool(r, "stdin"),
			.attach_stdout = request_query_bool(r, "stdout"),
			.attach_stderr = request_query_bool(r, "stderr"),
			.marks_end = request_query_bool(r, "marksEnd"),
			.detach_keys = request_query(r, "detachKeys"),
		},
	};
	owned(buf_fini) struct buf typed = { 0 };
	owned(buf_fini) struct buf head = { 0 };
	int client;

	if (!request_query_bool(r, "stream")) {
		api_refuse(d, r->id, 400,
			   "attaching without stream=1 is not supported: "
			   "read the logs instead");
		return;
	}
	client = http_take_with_head(d->http, r->id,
				     exec_has_frames(&o.config)
					     ? HTTP_FRAME_STREAM
					     : HTTP_RAW_STREAM,
				     &head, &typed);
	o.head = buf_cstr(&head);
	o.typed = (struct bytes){ (const uint8_t *)typed.p, typed.len };
	api_hand_over(d,
		      (struct child_config){ .command = "exec-session",
					     .order_type = &exec_order_type,
					     .order = &o },
		      client);
}

void
api_resize(struct daemon *d, const struct request *r, const struct task *t)
{
	uint64_t lines, columns;
	char size[40];

	if (!str_to_u64(request_query(r, "h"), &lines) || lines > UINT16_MAX ||
	    !str_to_u64(request_query(r, "w"), &columns) ||
	    columns > UINT16_MAX) {
		api_refuse(d, r->id, 400,
			   "invalid size of a terminal: want ?h=LINES&"
			   "w=COLUMNS");
		return;
	}
	(void)snprintf(size, sizeof(size), "%u %u", (unsigned)lines,
		       (unsigned)columns);
	runner_resize(d->runner, t->head.id, size);
	http_reply(d->http, r->id, 200, NULL, "", 0);
}
