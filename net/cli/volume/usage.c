/* usage.c - see usage.h. Each node measures its own disk, and the leader knows
 * which stack each copy belongs to. */
#include "net/cli/volume/usage.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/protocol/stack.h"
#include "net/cli/format.h"
#include "net/cli/tree.h"

#define NO_STACK "(none)"

enum { STACK, HOST, DATA, STANDBYS, POINTS, FORMER, BACKUP, IMAGES, COLUMNS };

static const struct column columns[] = {
	[STACK] = { "Stack", "APPLICATION", NULL, 0 },
	[HOST] = { "Host", "HOST", NULL, 0 },
	[DATA] = { "Data", "DATA", NULL, 0 },
	[STANDBYS] = { "Standbys", "STANDBYS", NULL, 0 },
	[POINTS] = { "Points", "RESTORE POINTS", NULL, 0 },
	[FORMER] = { "Former", "PREVIOUS COPIES", NULL, 0 },
	[BACKUP] = { "Backup", "BACKUP SNAPSHOTS", NULL, 0 },
	[IMAGES] = { "Images", "IMAGES", NULL, 0 },
};

/* A copy that is being filled becomes data. */
static const struct {
	const char *role;
	int column;
} roles[] = {
	{ "incoming", DATA }, { "standby", STANDBYS }, { "point", POINTS },
	{ "former", FORMER }, { "still", BACKUP },
};

struct share {
	const char *stack, *host;
	int64_t bytes[COLUMNS];
};

struct survey {
	struct cli *cli;
	json_t *nodes, *volumes, *points;
	const json_t *node; /* whose disk is being added */
	LIST_OF(struct share) all;
};

static void
survey_fini(struct survey *s)
{
	json_decref(s->nodes);
	json_decref(s->volumes);
	json_decref(s->points);
}

static void
add(struct survey *s, const char *stack, int column, int64_t bytes)
{
	const char *host = tree_str(s->node, "Description.Hostname");
	struct share *to = NULL;

	stack = str_or(stack, NO_STACK);
	for (uint32_t i = 0; i < s->all.count; i++)
		if (str_eq(s->all.v[i].stack, stack) &&
		    s->all.v[i].host == host)
			to = &s->all.v[i];
	if (to == NULL) {
		to = array_push(&s->all, &s->cli->arena);
		*to = (struct share){ arena_strdup(&s->cli->arena, stack),
				      .host = host };
	}
	to->bytes[column] += bytes > 0 ? bytes : 0;
}

/* ---- owners -------------------------------------------------------------- */

/* Returns the first member of the list whose two fields have these values. */
static const json_t *
find(const json_t *list, struct kv first, struct kv second)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *x = json_array_get(list, i);

		if (str_eq(tree_str(x, first.key), first.value) &&
		    str_eq(tree_str(x, second.key), second.value))
			return x;
	}
	return NULL;
}

/* The backups remember the stack after it was removed. v may be NULL. */
static const char *
stack_of_volume(const json_t *v)
{
	return str_or(tree_str(v, "Stack"), tree_str(v, "Backup.Usage.Stack"));
}

static const json_t *
volume_with_id(const struct survey *s, const char *id)
{
	const struct kv same = { "ID", id };

	return find(tree_get(s->volumes, "Volumes"), same, same)
		       ?: find(tree_get(s->volumes, "Folders"), same, same);
}

/* A rollback keeps the data that it replaces as a restore point. */
static const json_t *
former_point(const struct survey *s, const json_t *copy)
{
	const json_t *all = tree_get(s->volumes, "Former");

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *x = json_array_get(all, i);

		if (str_eq(tree_str(x, "ID"), tree_str(copy, "ID")) &&
		    str_eq(tree_str(x, "NodeID"), tree_str(s->node, "ID")) &&
		    tree_i64(x, "Epoch") == tree_i64(copy, "Epoch") &&
		    !str_empty(tree_str(x, "Point")))
			return x;
	}
	return NULL;
}

/* ---- one node ------------------------------------------------------------ */

static void
add_copy(struct survey *s, const json_t *copy)
{
	const struct kv point = { "ID", tree_str(copy, "Job") };
	const json_t *owner = volume_with_id(s, tree_str(copy, "ID"));
	int column = DATA;

	for (size_t i = 0; i < ARRAY_LEN(roles); i++)
		if (str_eq(roles[i].role, tree_str(copy, "Role")))
			column = roles[i].column;
	if (column == POINTS)
		owner = find(s->points, point, point);
	if (column == FORMER && former_point(s, copy) != NULL) {
		owner = former_point(s, copy);
		column = POINTS;
	}
	add(s, stack_of_volume(owner), column, tree_i64(copy, "Size"));
}

/* No node measures a bind mount, which may be any directory of its host. */
static void
add_data(struct survey *s, const json_t *df)
{
	const struct kv here = { "NodeID", tree_str(s->node, "ID") };
	const json_t *all = tree_get(df, "Volumes");

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *v = json_array_get(all, i);
		const struct kv name = { "Name", tree_str(v, "Name") };

		add(s,
		    stack_of_volume(
			    find(tree_get(s->volumes, "Volumes"), name, here)),
		    DATA, tree_i64(v, "UsageData.Size"));
	}
	all = tree_get(s->volumes, "Folders");
	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *v = json_array_get(all, i);

		if (str_eq(tree_str(v, here.key), here.value) &&
		    tree_i64(v, "Backup.Known.Size") > 0)
			add(s, stack_of_volume(v), DATA,
			    tree_i64(v, "Backup.Known.Size"));
	}
}

static void
add_images(struct survey *s, const json_t *df)
{
	const json_t *all = tree_get(df, "Containers");
	struct strings seen = { 0 };

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *c = json_array_get(all, i);
		const char *stack = json_string_value(
			json_object_get(tree_get(c, "Labels"), STACK_LABEL));
		const struct kv id = { "Id", tree_str(c, "ImageID") };
		const char *pair = arena_printf(&s->cli->arena, "%s %s",
						str_or(stack, ""), id.value);

		if (str_empty(stack) || strings_has(&seen, pair))
			continue;
		strings_add(&seen, &s->cli->arena, pair);
		add(s, stack, IMAGES,
		    tree_i64(find(tree_get(df, "Images"), id, id), "Size"));
	}
}

/* A node of the previous release does not list its copies. */
static void
add_node(struct survey *s, const json_t *own_df)
{
	const char *id = tree_str(s->node, "ID");
	json_auto_t *fetched = NULL;
	const json_t *df = own_df;
	struct err e;

	if (!str_eq(tree_str(own_df, "NodeID"), id)) {
		if (str_eq(tree_str(s->node, "Status.State"), "ready"))
			(void)cli_get(s->cli,
				      cli_path(s->cli, "/system/df",
					       &(struct params){ .node = id }),
				      &fetched, &e); /* reported below */
		df = fetched;
	}
	if (!str_eq(tree_str(df, "NodeID"), id)) {
		(void)cli_fail(s->cli,
			       "%s is not included: it is down, or does not "
			       "run this release.",
			       tree_str(s->node, "Description.Hostname"));
		return;
	}
	add_data(s, df);
	for (size_t i = 0; i < json_array_size(tree_get(df, "Copies")); i++)
		add_copy(s, json_array_get(tree_get(df, "Copies"), i));
	add_images(s, df);
}

/* ---- the table ----------------------------------------------------------- */

static bool
has_any(const struct survey *s, int column)
{
	for (uint32_t i = 0; i < s->all.count; i++)
		if (s->all.v[i].bytes[column] > 0)
			return true;
	return false;
}

static int
print(struct survey *s)
{
	owned(table_fini) struct table t;
	int rc;

	table_init(&t, s->cli, columns, ARRAY_LEN(columns));
	for (uint32_t i = 0; i < s->all.count; i++) {
		const struct share *x = &s->all.v[i];
		const char **cell = table_row(&t);

		cell[STACK] = x->stack;
		cell[HOST] = x->host;
		for (int k = DATA; k < COLUMNS; k++)
			cell[k] = text_bytes(&s->cli->arena, x->bytes[k]);
	}
	table_sort(&t, STACK);
	fputc('\n', s->cli->out);
	rc = table_print(&t, "", false);
	if (has_any(s, POINTS))
		fputs("To delete a restore point: swarm stack point rm STACK "
		      "POINT\n",
		      s->cli->out);
	if (has_any(s, FORMER))
		fputs("To delete a previous copy: swarm volume rm --former "
		      "VOLUME\n",
		      s->cli->out);
	return rc;
}

int
usage_print_stacks(struct cli *cli, const json_t *df)
{
	owned(survey_fini) struct survey s = { .cli = cli };
	struct err ignored;

	if (str_empty(tree_str(df, "NodeID")) ||
	    cli_get(cli, "/nodes", &s.nodes, &ignored) < 0 ||
	    cli_get(cli, "/swarm/volumes", &s.volumes, &ignored) < 0 ||
	    cli_get(cli, "/points", &s.points, &ignored) < 0)
		return CLI_OK;
	for (size_t i = 0; i < json_array_size(s.nodes); i++) {
		s.node = json_array_get(s.nodes, i);
		add_node(&s, df);
	}
	return s.all.count > 0 ? print(&s) : CLI_OK;
}
