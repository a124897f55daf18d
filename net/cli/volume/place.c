/* place.c - see place.h. */
#include "net/cli/volume/place.h"

#include <errno.h>

#include "core/base/str.h"
#include "net/cli/tree.h"

/* Returns a field of the object at path, in the cli's arena. */
static int
get_text(struct cli *cli, const char *path, const char *field, const char **ret,
	 struct err *e)
{
	json_t *object = NULL;
	int r = cli_get(cli, path, &object, e);

	*ret = arena_strdup(&cli->arena, tree_str(object, field));
	json_decref(object);
	return r;
}

static json_t *
row_on(const json_t *rows, const char *node_id)
{
	for (size_t i = 0; i < json_array_size(rows); i++)
		if (str_eq(tree_str(json_array_get(rows, i), "NodeID"),
			   node_id))
			return json_array_get(rows, i);
	return NULL;
}

static bool
is_here(struct cli *cli, const char *name)
{
	const char *ignored;
	struct err e;

	return get_text(cli,
			volume_path(cli, &(struct volume_place){ .name = name },
				    ""),
			"Name", &ignored, &e) == 0;
}

static int
choose(struct cli *cli, const json_t *rows, enum volume_choice choice,
       struct volume_place *v, struct err *e)
{
	const char *hosts = "";
	size_t count = json_array_size(rows), used = 0;

	if (count == 0 || (choice == CHOOSE_LOCAL && is_here(cli, v->name)))
		return 0;
	for (size_t i = 0; i < count; i++) {
		const json_t *row = json_array_get(rows, i);
		bool in_use = choice == CHOOSE_USED &&
			      tree_get(row, "Services") != NULL;

		used += in_use;
		if (in_use || count == 1)
			v->node_id = arena_strdup(&cli->arena,
						  tree_str(row, "NodeID"));
		hosts = arena_printf(&cli->arena, "%s%s%s", hosts,
				     i > 0 ? ", " : "", tree_str(row, "Node"));
	}
	if (count == 1 || used == 1)
		return 0;
	return err_set(e, -EEXIST,
		       "volume %s exists on %s: choose one with --on", v->name,
		       hosts);
}

int
volume_find(struct cli *cli, const char *name, const char *on,
	    enum volume_choice choice, struct volume_place *ret, struct err *e)
{
	const char *self = "";
	json_t *answer = NULL;
	/* Fails on a node that is not a manager. */
	int r = cli_get(cli,
			cli_path(cli, "/swarm/volumes",
				 &(struct params){ .name = name }),
			&answer, e);
	json_t *rows = tree_get(answer, "Volumes");

	*ret = (struct volume_place){ .name = name };
	if (r < 0)
		return *on == '\0' ? 0 : r;
	r = get_text(cli, "/info", "Swarm.NodeID", &self, e);
	if (r == 0 && *on != '\0')
		r = get_text(cli,
			     arena_printf(&cli->arena, "/nodes/%s",
					  cli_escape(cli, on)),
			     "ID", &ret->node_id, e);
	else if (r == 0)
		r = choose(cli, rows, choice, ret, e);
	if (r == 0)
		ret->row =
			json_incref(row_on(rows, str_or(ret->node_id, self)));
	if (str_eq(ret->node_id, self))
		ret->node_id = NULL;
	json_decref(answer);
	return r;
}

const char *
volume_path(struct cli *cli, const struct volume_place *v, const char *rest)
{
	bool far = v->node_id != NULL && *rest == '\0';

	return cli_path(cli,
			arena_printf(&cli->arena, "%s/volumes/%s%s",
				     far ? "/swarm" : "",
				     cli_escape(cli, v->name), rest),
			&(struct params){ .node = v->node_id });
}

bool
volume_is_lost(const struct volume_place *v)
{
	const char *state = tree_str(v->row, "State");

	return str_eq(state, "missing") ||
	       (str_eq(state, "away") && v->node_id != NULL);
}

const char *
volume_users(const json_t *row, struct arena *a)
{
	const json_t *all = tree_get(row, "Services");
	const char *text = "";

	for (size_t i = 0; i < json_array_size(all); i++)
		text = arena_printf(
			a, "%s%s%s", text, i > 0 ? ", " : "",
			str_or(json_string_value(json_array_get(all, i)), ""));
	return text;
}
