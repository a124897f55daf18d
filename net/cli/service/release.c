/* release.c - see release.h. */
#include "net/cli/service/release.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/manager/upgrade.h"
#include "net/cli/command.h"
#include "net/cli/tree.h"

static void
note_if_old(void *ctx, const json_t *node)
{
	const char *version =
		tree_str(node, "Description.Engine.EngineVersion");
	struct buf *old = ctx;

	if (tree_get(node, "ManagerStatus") != NULL && *version != '\0' &&
	    str_cmp_natural(version, NEWER_SINCE) < 0)
		buf_printf(old, "%s%s", old->len > 0 ? ", " : "",
			   tree_str(node, "Description.Hostname"));
}

int
release_check(struct cli *cli, const struct type *t, const void *body,
	      struct err *e)
{
	const char *field = model_flagged_field(t, body, FIELD_NEWER);
	owned(buf_fini) struct buf old = { 0 };
	int r;

	if (field == NULL)
		return 0;
	r = cli_get_each(cli, "/nodes", note_if_old, &old, e);
	if (r < 0 || old.len == 0)
		return r;
	return err_set(e, -EAGAIN,
		       "%s needs swarm %s on all nodes: first upgrade %s",
		       field, NEWER_SINCE, buf_cstr(&old));
}
