/*
 * deliver.c - "swarm deliver RUN" sends one message to a receiver of
 * notifications; see net/daemon/deliver.h. If that takes too long, an alarm
 * ends it without a report.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "core/api/notify/delivery.h"
#include "core/base/str.h"
#include "exec/os/confine.h"
#include "exec/os/fs.h"
#include "exec/os/message.h"
#include "net/daemon/child/child.h"
#include "net/fetch/webhook.h"
#include "net/tls/cert_files.h"

static int
drop_files(const char *run, struct err *e)
{
	own_fd int dir = open(run, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	own_fd int nowhere = -1;
	int r;

	if (dir < 0)
		return err_set(e, -errno, "cannot open %s: %s", run,
			       strerror(errno));
	r = confine_open_nowhere(dir, ".", &nowhere, e);
	fs_closep(&dir);
	return r < 0 ? r : confine_source(nowhere, e);
}

static int
send_order(const struct delivery *o, const char *run, struct arena *a,
	   struct err *e)
{
	const struct proxy_variables variables = proxy_environment();
	const struct http_body body = { o->type, o->body,
					.len = strlen(str_or(o->body, "")) };
	struct proxies proxies;
	struct dial_config dial = {
		.proxies = &proxies,
		.stop_fd = MESSAGE_FD,
		.advice = "add its CA to those that the managers' hosts trust",
	};
	int r = proxies_read(&variables, a, &proxies, e);

	resolve_open(&dial.files);
	cert_files_add_host(&dial.authorities);
	if (r == 0)
		r = drop_files(run, e);
	if (r == 0)
		r = webhook_send(&dial, str_or(o->url, ""),
				 str_empty(o->type) ? NULL : &body, e);
	authorities_close(&dial.authorities);
	resolve_close(&dial.files);
	return r;
}

int
child_deliver(int argc, char **argv)
{
	owned(arena_wipe) struct arena a = { 0 };
	struct delivery_result result = { 0 };
	struct delivery o;
	struct err e;

	if (argc != 2 ||
	    message_receive(MESSAGE_FD, &delivery_type, &a, &o, &e) < 0)
		return 2;
	(void)alarm(DELIVERY_LIMIT_S);
	if (send_order(&o, argv[1], &a, &e) < 0)
		result.failure = e.msg;
	return message_send(MESSAGE_FD, &delivery_result_type, &result) < 0;
}
