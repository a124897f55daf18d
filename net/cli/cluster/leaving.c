/* leaving.c - see leaving.h. */
#include "net/cli/cluster/leaving.h"

#include "core/base/str.h"
#include "core/model/proxy/proxy.h"
#include "net/cli/wait.h"

#define PAUSE_MS 1000

struct leaving {
	struct wait wait;
	const char *method, *path;
	struct buf *answer;
};

static int
ask_once(struct wait *w, struct err *e)
{
	struct leaving *l = container_of(w, struct leaving, wait);
	int rc;

	buf_clear(l->answer);
	rc = cli_ask(w->cli, l->method, l->path, NULL, l->answer, e);
	return rc == 0 && str_starts(buf_cstr(l->answer), PROXY_LEAVING_ANSWER)
		       ? WAIT_RUNNING
		       : rc;
}

int
leaving_ask(struct cli *cli, const char *method, const char *path,
	    struct buf *ret, struct err *e)
{
	struct leaving l = {
		{ cli, ask_once, .pause_ms = PAUSE_MS }, method, path, ret
	};
	const int rc = ask_once(&l.wait, e);

	if (rc != WAIT_RUNNING)
		return rc;
	fputs("Waiting until visitors are no longer sent to this host...\n",
	      cli->err);
	return wait_until(&l.wait, e);
}
