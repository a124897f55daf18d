/* network.c - changes the networks of a service; see
 * network.h. */
#include "net/cli/service/network.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/follower.h"
#include "net/cli/service/text.h"
#include "net/cli/tree.h"

static int
resolve(struct cli *cli, const char *name, const char **ret_id, struct err *e)
{
	const char *path = arena_printf(&cli->arena, "/networks/%s",
					cli_escape(cli, name));
	json_t *network = NULL;
	int rc = cli_get(
		cli, cli_path(cli, path, &(struct params){ .scope = "swarm" }),
		&network, e);

	if (rc != 0)
		return rc;
	*ret_id = str_or(arena_strdup(&cli->arena, tree_str(network, "Id")),
			 name);
	json_decref(network);
	return 0;
}

static bool
is_in(const struct task_spec *t, const char *target)
{
	for (uint32_t i = 0; i < t->networks.count; i++)
		if (str_eq(t->networks.v[i].target, target))
			return true;
	return false;
}

static void
take_out(struct task_spec *t, const char *target)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < t->networks.count; i++)
		if (!str_eq(t->networks.v[i].target, target))
			t->networks.v[kept++] = t->networks.v[i];
	t->networks.count = kept;
}

/* Removes a network by name, or by the ID in the spec if the network no longer
 * exists. */
static int
remove_one(struct cli *cli, struct task_spec *t, const char *name,
	   struct err *e)
{
	const char *id = name;
	int rc = 0;

	if (str_starts(name, FOLLOWER_PREFIX) &&
	    str_eq(follower_owner(t), name + strlen(FOLLOWER_PREFIX)))
		id = t->networks.v[0].target;
	else if (!is_in(t, name))
		rc = resolve(cli, name, &id, e);
	if (rc == 0)
		take_out(t, id);
	return rc;
}

static int
add_one(struct cli *cli, struct task_spec *t, const char *text, struct err *e)
{
	struct network_attachment_config n, *grown;
	const char *id = NULL;
	int rc = text_to_network(text, &cli->arena, &n, e);

	if (rc == 0)
		rc = resolve(cli, n.target, &id, e);
	if (rc != 0)
		return rc;
	if (is_in(t, id) || is_in(t, n.target))
		return err_set(e, -EINVAL,
			       "service is already attached to network %s",
			       n.target);
	n.target = id;
	grown = arena_array(&cli->arena, t->networks.count + 1u,
			    sizeof(*grown));
	if (t->networks.count > 0)
		memcpy(grown, t->networks.v,
		       t->networks.count * sizeof(*grown));
	grown[t->networks.count++] = n;
	t->networks.v = grown;
	return 0;
}

int
service_network_update(struct cli *cli, const struct parsed *p,
		       struct task_spec *t, struct err *e)
{
	const struct strings *rm = flag_list(p, "network-rm");
	const struct strings *add = flag_list(p, "network-add");
	int rc = 0;

	for (uint32_t i = 0; rc == 0 && i < rm->count; i++)
		rc = remove_one(cli, t, rm->v[i], e);
	for (uint32_t i = 0; rc == 0 && i < add->count; i++)
		rc = add_one(cli, t, add->v[i], e);
	return rc;
}
