/* release.c - see release.h. */
#include "net/cli/service/release.h"

#include <errno.h>

#include "net/cli/command.h"
#include "net/cli/tree.h"

struct search {
	enum swarm_release needed;
	struct buf *old; /* hostnames */
};

static void
note_if_old(void *ctx, const json_t *node)
{
	const char *version =
		tree_str(node, "Description.Engine.EngineVersion");
	const struct search *s = ctx;

	if (tree_get(node, "ManagerStatus") != NULL && *version != '\0' &&
	    release_of_version(version) < s->needed)
		buf_printf(s->old, "%s%s", s->old->len > 0 ? ", " : "",
			   tree_str(node, "Description.Hostname"));
}

int
release_check(struct cli *cli, const struct type *t, const void *body,
	      struct err *e)
{
	const struct model_need need = model_needs(t, body);
	owned(buf_fini) struct buf old = { 0 };
	int r;

	if (need.release <= RELEASE_PREVIOUS)
		return 0;
	r = cli_get_each(cli, "/nodes", note_if_old,
			 &(struct search){ need.release, &old }, e);
	if (r < 0 || old.len == 0)
		return r;
	return err_set(e, -EAGAIN,
		       "%s needs swarm %s on all nodes: first upgrade %s",
		       need.field, release_name(need.release), buf_cstr(&old));
}
