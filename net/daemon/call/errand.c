/* errand.c - the call that does one errand for a certificate, and the one that
 * looks up a route's name. */
#include <errno.h>

#include "core/base/str.h"
#include "exec/os/confine.h"
#include "exec/os/message.h"
#include "net/acme/errands.h"
#include "net/daemon/call/calls.h"
#include "net/daemon/call/web_client.h"

static errand_fn *const verbs[] = {
	[ERRAND_KEY] = errand_key,     [ERRAND_ROOT] = errand_root,
	[ERRAND_ISSUE] = errand_issue, [ERRAND_GET] = errand_get,
	[ERRAND_POST] = errand_post,   [ERRAND_LOOK] = errand_look,
	[ERRAND_ALIAS] = errand_alias, [ERRAND_RECORD] = errand_record,
};

static int
prepare(const struct errand *o, struct dial_config *dial, const char *run,
	struct arena *a, struct err *e)
{
	int r;

	if (o->verb < ERRAND_GET)
		return 0; /* it reads no foreign bytes */
	r = authorities_add(&dial->authorities, str_or(o->root, ""), e);
	return r < 0 ? err_wrap(e, r, "--acme-ca")
		     : web_client_open(dial, run, a, e);
}

int
errand_run(const struct call_run *x, struct err *e)
{
	const struct errand *o = x->request;
	owned(web_client_close) struct dial_config dial = {
		.advice = "add its root certificate with \"swarm update "
			  "--acme-ca CONFIG\"",
	};
	struct errand_run run = { o, &dial, .a = x->a };
	int r;

	if (o->verb == 0)
		return err_set(e, -EINVAL, "the errand has no verb");
	r = prepare(o, &dial, x->run, x->a, e);
	if (r >= 0)
		r = verbs[o->verb](&run, e);
	*(struct errand_result *)x->result = run.result;
	return r;
}

int
dns_lookup_run(const struct call_run *x, struct err *e)
{
	owned(web_client_close) struct dial_config dial = {
		.stop_fd = MESSAGE_FD
	};
	struct errand_run run = { .dial = &dial, .a = x->a };
	int r;

	resolve_open(&dial.files);
	r = confine_client(x->run, e);
	return r < 0 ? r : errand_lookup(&run, x->request, x->result, e);
}
