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
				!r->params.this_run,
		.stdin_once = t->standalone && t->standalone->stdin_once,
		.config = {
			.tty = c->tty,
			.hang_up = c->tty && task_is_one_off(t),
			.attach_stdin = r->params.in,
			.attach_stdout = r->params.out,
			.attach_stderr = r->params.err,
			.marks_end = r->params.marks_end,
			.detach_keys = r->params.detach_keys,
		},
	};
	owned(buf_fini) struct buf typed = { 0 };
	owned(buf_fini) struct buf head = { 0 };
	int client;

	if (r->params.stream != YES) {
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
	const struct opt_u64 lines = r->params.lines,
			     columns = r->params.columns;
	char size[40];

	if (!lines.set || lines.v > UINT16_MAX || !columns.set ||
	    columns.v > UINT16_MAX) {
		api_refuse(d, r->id, 400,
			   "invalid size of a terminal: want ?h=LINES&"
			   "w=COLUMNS");
		return;
	}
	(void)snprintf(size, sizeof(size), "%u %u", (unsigned)lines.v,
		       (unsigned)columns.v);
	runner_resize(d->runner, t->head.id, size);
	http_reply(d->http, r->id, 200, NULL, "", 0);
}
