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
release_is_older(struct cli *cli, enum swarm_release release, bool *ret,
		 struct err *e)
{
	owned(buf_fini) struct buf old = { 0 };
	const int r = cli_get_each(cli, "/nodes", note_if_old,
				   &(struct search){ release, &old }, e);

	if (r == 0)
		*ret = old.len > 0;
	return r;
}

int
release_check_flag(struct cli *cli, const char *flag, enum swarm_release needed,
		   struct err *e)
{
	owned(buf_fini) struct buf old = { 0 };
	const int r = cli_get_each(cli, "/nodes", note_if_old,
				   &(struct search){ needed, &old }, e);

	if (r < 0 || old.len == 0)
		return r;
	return err_set(e, -EAGAIN,
		       "%s needs swarm %s on all nodes: first upgrade %s", flag,
		       release_name(needed), buf_cstr(&old));
}

int
release_check(struct cli *cli, const struct type *t, const void *body,
	      struct err *e)
{
	const struct model_need need = model_needs(t, body);

	/* Release 0.1.0 itself refuses the fields of 0.2.0. */
	return need.release <= RELEASE_0_2
		       ? 0
		       : release_check_flag(cli, need.field, need.release, e);
}
