/* calls.c - see calls.h. */
#include "net/daemon/call/calls.h"

#include <sys/prctl.h>
#include <unistd.h>

#include "core/notify/delivery.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/manager/runs/zones.h"
#include "core/protocol/address_probe.h"
#include "core/protocol/dns_lookup.h"
#include "core/protocol/errand.h"
#include "core/protocol/user_keys.h"
#include "exec/host/zone_files.h"
#include "exec/os/message.h"
#include "net/daemon/api/api.h"
#include "net/daemon/daemon.h"
#include "core/evict/evict.h"
#include "core/protect/layers.h"

static int
read_zone(const struct call_run *x, struct err *e)
{
	owned(buf_fini) struct buf data = { 0 };
	struct zone_file *f = x->result;

	*f = *(const struct zone_file *)x->request;
	if (zone_files_read(f->name, &data, e) < 0)
		f->why = arena_strdup(x->a, e->msg);
	f->data = (struct bytes){ arena_dup(x->a, data.p, data.len), data.len };
	return 0;
}

static const struct row {
	const struct call_kind *kind;
	call_fn *run;
} rows[] = {
	{ &address_probe_call, address_probe_run },
	{ &delivery_call, deliver_run },
	{ &dns_lookup_call, dns_lookup_run },
	{ &errand_call, errand_run },
	{ &external_ca_call, external_ca_run },
	{ &scratch_call, scratch_run },
	{ &layers_call, layers_run },
	{ &user_keys_call, user_keys_run },
	{ &zone_call, read_zone },
};

struct answer {
	const char *failure;
	struct bytes record; /* packed */
};

/* clang-format off */
#define THIS struct answer
LOCAL_TYPE(answer, "Answer",
	STRING(failure, "Failure", 1, 0),
	BYTES(record, "Record", 2, 0));
#undef THIS
/* clang-format on */

static const struct row *
row_of(const char *command)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (str_eq(rows[i].kind->command, command))
			return &rows[i];
	return NULL;
}

static struct answer
carry_out(const struct call_kind *k, struct call_run x)
{
	struct answer ret = { 0 };
	struct err e;

	if (k->result != NULL)
		x.result = arena_alloc(x.a, k->result->size);
	if (row_of(k->command)->run(&x, &e) < 0)
		ret.failure = arena_strdup(x.a, e.msg);
	else if (k->result != NULL)
		ret.record = model_packed(k->result, x.result, x.a);
	return ret;
}

/* ---- the child ----------------------------------------------------------- */

bool
calls_have(const char *command)
{
	const struct row *r = row_of(command);

	return r != NULL && r->kind->limit_s > 0;
}

int
calls_main(int argc, char **argv)
{
	const struct call_kind *k = row_of(argv[0])->kind;
	owned(arena_wipe) struct arena a = { 0 };
	void *request = arena_alloc(&a, k->request->size);
	struct answer answer;
	struct err e;

	(void)prctl(PR_SET_DUMPABLE, 0, 0, 0, 0); /* it gets secrets */
	if (argc != 3 ||
	    message_receive(MESSAGE_FD, k->request, &a, request, &e) < 0)
		return 2;
	(void)alarm(k->limit_s); /* ends the process without an answer */
	answer = carry_out(
		k, (struct call_run){ request, NULL, argv[1], &a, argv[2] });
	return message_send(MESSAGE_FD, &answer_type, &answer) < 0;
}

/* ---- the daemon ---------------------------------------------------------- */

struct running {
	struct daemon *d;
	call_done_fn *done;
	struct call_result result;
	struct err failure;
	struct arena arena;
};

static void
on_answer(void *ctx, const void *report)
{
	const struct answer *answer = report;
	struct running *r = ctx;
	const struct type *t = r->result.kind->result;

	arena_wipe(&r->arena); /* in case the child answers twice */
	r->result.record = NULL;
	r->result.failure = arena_strdup(&r->arena, answer->failure);
	if (answer->failure != NULL || t == NULL)
		return;
	r->result.record =
		model_unpacked(t, answer->record, &r->arena, &r->failure);
	if (r->result.record == NULL)
		r->result.failure = r->failure.msg;
}

static void
on_ended(void *ctx, int code)
{
	struct running *r = ctx;

	(void)code;
	r->done(r->d, &r->result);
	arena_wipe(&r->arena);
	mem_free(r);
}

void
calls_start(struct daemon *d, const struct call_order *o, call_done_fn *done)
{
	owned(arena_wipe) struct arena a = { 0 };
	const struct call_run x = { o->request, NULL, d->options.run, &a,
				    d->self };
	struct running *r = mem_new(sizeof(*r));
	const struct child_config config = {
		.command = o->kind->command,
		.argument = x.run,
		.second_argument = x.program,
		.order_type = o->kind->request,
		.order = x.request,
		.report_type = &answer_type,
		.report = on_answer,
		.ended = on_ended,
		.ctx = r,
	};

	*r = (struct running){
		d, done, .result = { o->kind, o->id, r->failure.msg, NULL }
	};
	if (o->kind->limit_s == 0) {
		const struct answer answer = carry_out(o->kind, x);

		on_answer(r, &answer);
		on_ended(r, 0);
		return;
	}
	(void)err_set(&r->failure, -1, "%s did not respond within %u s",
		      o->peer, o->kind->limit_s);
	if ((o->kind == &user_keys_call &&
	     api_users_open(d, &r->failure) < 0) ||
	    child_start(&d->children, &config, NULL, &r->failure) < 0)
		on_ended(r, CHILD_KILLED);
}

void
calls_notify_node(struct daemon *d, const struct call_result *r)
{
	inbox_add(&d->inbox, EVENT_RESULT, .result = r);
}
