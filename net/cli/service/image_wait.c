/* image_wait.c - see image_wait.h. */
#include "net/cli/service/image_wait.h"

#include <errno.h>

#include "core/base/str.h"
#include "net/cli/tree.h"
#include "core/codec/strings.h"

#define SAY_NS (2 * NS_PER_S)
#define SETTLE_NS (12 * NS_PER_S) /* a node tries three times in it */

static int
judge(struct image_wait *x, struct wait *w, const json_t *row)
{
	const char *text = cli_clean(&w->cli->arena, tree_str(row, "Message"));

	x->began_ns = x->began_ns ?: w->now_ns;
	x->failed_ns = str_eq(tree_str(row, "State"), "failed")
			       ? x->failed_ns ?: w->now_ns
			       : 0;
	if (w->is_late ||
	    (x->failed_ns != 0 && w->now_ns - x->failed_ns >= SETTLE_NS))
		return cli_fail(
			w->cli,
			"the change was applied, but %s; see: swarm problems",
			text);
	if (!x->is_said && w->now_ns - x->began_ns >= SAY_NS) {
		x->is_said = true;
		fprintf(w->cli->err, "waiting: %s\n", text);
	}
	return WAIT_RUNNING;
}

int
image_wait_poll(struct image_wait *x, struct wait *w,
		const struct strings *service_ids, struct err *e)
{
	json_auto_t *list = NULL;
	const int r =
		x->is_done ? 0
			   : cli_get(w->cli, "/swarm/image-copies", &list, e);

	if (r < 0)
		return r;
	for (size_t i = 0; i < json_array_size(list); i++)
		if (strings_has(service_ids,
				tree_str(json_array_get(list, i), "ServiceID")))
			return judge(x, w, json_array_get(list, i));
	x->is_done = true;
	return CLI_OK;
}
