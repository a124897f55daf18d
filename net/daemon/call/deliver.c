/* deliver.c - the call that sends one message to a receiver of notifications.
 */
#include <string.h>

#include "core/base/str.h"
#include "core/notify/delivery.h"
#include "exec/os/clock.h"
#include "net/daemon/call/calls.h"
#include "net/daemon/call/web_client.h"
#include "net/fetch/webhook.h"
#include "net/registry/answers.h"

#define HANDSHAKE_MS 3000 /* "swarm notify add" waits for it */

int
deliver_run(const struct call_run *x, struct err *e)
{
	const struct delivery *o = x->request;
	const struct http_body body = { o->type, o->body,
					.len = strlen(str_or(o->body, "")) };
	owned(web_client_close) struct dial_config dial = {
		.advice = "add its CA to those that the managers' hosts trust",
	};
	struct delivery_answer *to = x->result;
	struct webhook_answer got;
	int r = web_client_open(&dial, x->run, x->a, e);

	if (r == 0 && o->only_connects) {
		dial.connect_ms = dial.silence_ms = HANDSHAKE_MS;
		return webhook_connect(&dial, str_or(o->url, ""), e);
	}
	if (r == 0)
		r = webhook_send(&dial, str_or(o->url, ""),
				 str_empty(o->type) ? NULL : &body, &got, e);
	if (r != 0)
		return r;
	to->status = got.status;
	to->refusal = arena_strdup(x->a, got.refusal.msg);
	if (!answer_wait(got.retry_after, clock_wall_ns(), &to->retry_after_ns))
		to->retry_after_ns = 0;
	return 0;
}
