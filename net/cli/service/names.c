/*
 * names.c - looks up the names of services and nodes; see task.h. A cluster may
 * have thousands, but most commands show a few. So names are requested one by
 * one, unless requesting all of them is less work.
 */
#include <jansson.h>

#include "core/base/str.h"
#include "net/cli/service/task.h"
#include "net/cli/tree.h"

#define ONE_BY_ONE_MAX 16

void
names_fini(struct names *n)
{
	json_decref(n->services);
	json_decref(n->nodes);
	*n = (struct names){ 0 };
}

void
names_add_service(struct names *n, json_t *service)
{
	if (n->services == NULL)
		n->services = json_array();
	json_array_append(n->services, service);
}

static const json_t *
by_id(const json_t *list, const char *id)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		if (str_eq(tree_str(json_array_get(list, i), "ID"), id))
			return json_array_get(list, i);
	return NULL;
}

/* If an object is removed or unreadable, caches an entry with its ID alone. */
static const json_t *
look_up(struct cli *cli, const char *path, const char *id, json_t **list)
{
	const json_t *known = by_id(*list, id);
	json_t *one = NULL;
	struct err e;

	if (known != NULL || cli == NULL || str_empty(id))
		return known;
	if (cli_get(cli,
		    arena_printf(&cli->arena, "%s/%s", path,
				 cli_escape(cli, id)),
		    &one, &e) != 0)
		one = json_pack("{s:s}", "ID", id);
	if (*list == NULL)
		*list = json_array();
	json_array_append_new(*list, one);
	return one;
}

const char *
names_service(struct names *n, const char *id)
{
	const json_t *s = look_up(n->cli, "/services", id, &n->services);

	return str_or(tree_str(s, "Spec.Name"), id);
}

const char *
names_node(struct names *n, const char *id)
{
	const json_t *node = look_up(n->cli, "/nodes", id, &n->nodes);
	const char *hostname = tree_str(node, "Description.Hostname");

	return str_or(tree_str(node, "Spec.Name"), str_or(hostname, id));
}

bool
names_node_is_down(struct names *n, const char *id)
{
	const json_t *node = look_up(n->cli, "/nodes", id, &n->nodes);

	return str_eq(tree_str(node, "Status.State"), "down");
}

/* Returns whether the tasks refer to more than ONE_BY_ONE_MAX objects. */
static bool
has_many(const json_t *tasks, const char *key)
{
	const char *seen[ONE_BY_ONE_MAX];
	size_t count = 0;

	for (size_t i = 0; i < json_array_size(tasks); i++) {
		const char *id = tree_str(json_array_get(tasks, i), key);
		size_t at = 0;

		while (at < count && !str_eq(seen[at], id))
			at++;
		if (at == ONE_BY_ONE_MAX)
			return true;
		if (at == count)
			seen[count++] = id;
	}
	return false;
}

int
names_read(struct names *n, const json_t *tasks, struct err *e)
{
	int rc = 0;

	if (n->services == NULL && has_many(tasks, "ServiceID"))
		rc = cli_get(n->cli, "/services", &n->services, e);
	if (rc == 0 && n->nodes == NULL && has_many(tasks, "NodeID"))
		rc = cli_get(n->cli, "/nodes", &n->nodes, e);
	return rc;
}
