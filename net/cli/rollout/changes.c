/* changes.c - shows what an upgrade changes for the cluster, and asks. */
#include "core/rollout/changes.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/model/backup_policy.h"
#include "net/cli/rollout/rollout.h"
#include "net/cli/tree.h"

static int
get_objects(struct cli *cli, const char *path, const struct type *t,
	    struct object_span *ret, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	LIST_OF(char) all = { 0 };
	const void **v;
	const int r = cli_ask(cli, "GET", path, NULL, &body, e)
			      ?: model_json_read_list(t, body.p, body.len,
						      &cli->arena, &all, e);

	if (r < 0)
		return r;
	v = arena_array(&cli->arena, all.count + 1, sizeof(*v));
	for (uint32_t i = 0; i < all.count; i++)
		v[i] = all.v + i * t->size;
	*ret = (struct object_span){ v, all.count };
	return 0;
}

static int
get_backups(struct cli *cli, struct holdings *h, struct err *e)
{
	json_auto_t *target = NULL, *swarm = NULL;
	const int r = cli_get(cli, "/backups/target", &target, e)
			      ?: cli_get(cli, "/swarm", &swarm, e);
	const char *schedule = json_string_value(
		json_object_get(tree_get(swarm, "Spec.Labels"), LABEL_BACKUP));

	h->has_backups = r == 0 && !tree_bool(target, "Target.ReadOnly") &&
			 !str_eq(schedule, "off");
	h->has_default_backups = h->has_backups && str_empty(schedule);
	return r == -ENOENT ? 0 : r;
}

static int
find(struct cli *cli, const struct release_change *table, bool is_ahead,
     struct changed_list *ret, struct err *e)
{
	struct holdings h = { 0 };
	enum swarm_release from;
	int r = get_objects(cli, "/nodes", &node_type, &h.nodes, e);

	if (r < 0)
		return r;
	from = is_ahead ? changes_running(h.nodes)
			: changes_unaccepted(h.nodes);
	if (!changes_exist(table, from))
		return 0;
	r = get_objects(cli, "/services", &service_type, &h.services, e);
	if (r == 0)
		r = get_backups(cli, &h, e);
	if (r == 0)
		*ret = changes_since(table, from, &h, &cli->arena);
	return r;
}

static void
put(struct cli *cli, const struct changed *c)
{
	fprintf(cli->out, "\n- %s\n  Concerns: ", c->change->what);
	for (uint32_t i = 0; i < c->objects.count; i++)
		fprintf(cli->out, "%s%s", i > 0 ? ", " : "",
			cli_clean(&cli->arena, c->objects.v[i]));
	fprintf(cli->out, "\n  Remedy:   %s\n", c->change->remedy);
}

int
rollout_show_changes(struct cli *cli, const struct release_change *table,
		     bool is_ahead, bool *ret_any)
{
	struct changed_list all = { 0 };
	struct err e;

	if (find(cli, table, is_ahead, &all, &e) < 0)
		return cli_fail(cli, "cannot tell what the upgrade changes: %s",
				e.msg);
	*ret_any = all.count > 0;
	if (all.count == 0)
		return CLI_OK;
	fputs("The new version changes the following for your cluster:\n",
	      cli->out);
	for (uint32_t i = 0; i < all.count; i++)
		put(cli, &all.v[i]);
	fputs("\n", cli->out);
	(void)fflush(cli->out);
	return CLI_OK;
}

int
rollout_ask(struct cli *cli, const struct parsed *p)
{
	if (flag_bool(p, "accept-changes"))
		return CLI_OK;
	if (!cli->in_tty)
		return cli_fail(
			cli,
			"nothing was done, because you need to confirm these "
			"changes: review them, then add --accept-changes");
	return cli_confirm(cli, "Continuing accepts these changes.")
		       ? CLI_OK
		       : cli_fail(cli, "Nothing was changed.");
}
