/* cmd_df.c - swarm system df: this host's disk usage, and that of each
 * application. */
#include "core/base/str.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"
#include "net/cli/volume/usage.h"

static const struct column columns[] = {
	{ "Type", "TYPE", NULL, 0 },
	{ "TotalCount", "TOTAL", NULL, 0 },
	{ "Active", "ACTIVE", NULL, 0 },
	{ "Size", "SIZE", NULL, 0 },
	{ "Reclaimable", "RECLAIMABLE", NULL, 0 },
};

struct usage {
	const char *type;
	size_t total, active;
	int64_t size, used; /* bytes; used: the part that is not freed */
	const char *remedy; /* the command that frees the rest */
};

static void
add_usage(struct table *t, const struct usage *u)
{
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);
	int64_t left = u->size > u->used ? u->size - u->used : 0;

	cell[0] = u->type;
	cell[1] = arena_printf(a, "%zu", u->total);
	cell[2] = arena_printf(a, "%zu", u->active);
	cell[3] = text_bytes(a, u->size);
	cell[4] = text_bytes(a, left);
	if (u->size > 0)
		cell[4] = arena_printf(
			a, "%s (%d%%)", cell[4],
			(int)((double)left * 100 / (double)u->size));
}

/* A daemon of this release knows what the cluster still needs. */
static struct usage
with_prunable(struct usage u, const json_t *df, const char *path)
{
	if (tree_get(df, path) != NULL)
		u.used = u.size - tree_i64(df, path);
	return u;
}

/* A layer shared by several images counts once in the total, and not as used by
 * any single image. */
static struct usage
of_images(const json_t *df)
{
	const json_t *list = tree_get(df, "Images");
	struct usage u = { .type = "Images",
			   .total = json_array_size(list),
			   .size = tree_i64(df, "LayersSize"),
			   .remedy = "image prune --all" };

	for (size_t i = 0; i < u.total; i++) {
		const json_t *image = json_array_get(list, i);
		int64_t shared = tree_i64(image, "SharedSize");

		if (tree_i64(image, "Containers") <= 0)
			continue;
		u.active++;
		u.used += tree_i64(image, "Size") - (shared > 0 ? shared : 0);
	}
	return with_prunable(u, df, "Prunable.Images");
}

static struct usage
of_containers(const json_t *df)
{
	const json_t *list = tree_get(df, "Containers");
	struct usage u = { .type = "Containers",
			   .total = json_array_size(list),
			   .remedy = "container prune" };

	for (size_t i = 0; i < u.total; i++) {
		const json_t *c = json_array_get(list, i);
		bool active = str_eq(tree_str(c, "State"), "running");

		u.active += active;
		u.size += tree_i64(c, "SizeRw");
		u.used += active ? tree_i64(c, "SizeRw") : 0;
	}
	return u;
}

static struct usage
of_volumes(const json_t *df)
{
	const json_t *list = tree_get(df, "Volumes");
	struct usage u = { .type = "Local Volumes",
			   .total = json_array_size(list),
			   .remedy = "volume prune --all" };

	for (size_t i = 0; i < u.total; i++) {
		const json_t *v = json_array_get(list, i);
		bool active = tree_i64(v, "UsageData.RefCount") > 0;
		int64_t size = tree_i64(v, "UsageData.Size");

		u.active += active;
		u.size += size > 0 ? size : 0; /* -1: unknown */
		u.used += active && size > 0 ? size : 0;
	}
	u.total += (size_t)tree_i64(df, "UnlistedVolumes.Count");
	u.active += (size_t)tree_i64(df, "UnlistedVolumes.RunningCount");
	u.size += tree_i64(df, "UnlistedVolumes.Size");
	u.used += tree_i64(df, "UnlistedVolumes.RunningSize");
	return with_prunable(u, df, "Prunable.Volumes");
}

/* The logs of removed tasks are kept, so no command frees them. */
static struct usage
of_logs(const json_t *df)
{
	const int64_t size =
		tree_i64(df, "Logs.Size") + tree_i64(df, "Logs.KeptSize");

	return (struct usage){
		.type = "Logs",
		.total = (size_t)tree_i64(df, "Logs.Count"),
		.active = (size_t)tree_i64(df, "Logs.RunningCount"),
		.size = size,
		.used = size,
	};
}

/* Docker shows the containers' sizes without their images here. */
static const json_t *
without_images(json_t *containers)
{
	for (size_t i = 0; i < json_array_size(containers); i++)
		json_object_del(json_array_get(containers, i), "SizeRootFs");
	return containers;
}

static int
print_each(struct cli *cli, const json_t *df)
{
	int rc;

	fputs("Images space usage:\n\n", cli->out);
	rc = images_print(cli, tree_get(df, "Images"),
			  "table {{.Repository}}\t{{.Tag}}\t{{.ID}}\t"
			  "{{.CreatedSince}}\t{{.Size}}\t{{.SharedSize}}\t"
			  "{{.UniqueSize}}\t{{.Containers}}");
	fputs("\nContainers space usage:\n\n", cli->out);
	if (rc == 0)
		rc = containers_print(
			cli, without_images(json_object_get(df, "Containers")),
			"table {{.ID}}\t{{.Image}}\t{{.Command}}\t"
			"{{.LocalVolumes}}\t{{.Size}}\t{{.RunningFor}}\t"
			"{{.Status}}\t{{.Names}}",
			true, false);
	fputs("\nLocal Volumes space usage:\n\n", cli->out);
	if (rc == 0)
		rc = volumes_print(cli, tree_get(df, "Volumes"),
				   "table {{.Name}}\t{{.Links}}\t{{.Size}}");
	return rc;
}

static int
print_sums(struct cli *cli, const json_t *df, const char *format)
{
	struct usage u[3] = { of_images(df), of_containers(df),
			      of_volumes(df) };
	struct usage logs = of_logs(df);
	struct table t;
	int rc;

	table_init(&t, cli, columns, ARRAY_LEN(columns));
	for (size_t i = 0; i < ARRAY_LEN(u); i++)
		add_usage(&t, &u[i]);
	if (tree_get(df, "Logs") != NULL) /* not in Docker's response */
		add_usage(&t, &logs);
	rc = table_print(&t, format, false);
	table_fini(&t);
	if (rc != CLI_OK || *format != '\0' || tree_get(df, "Prunable") == NULL)
		return rc;
	for (size_t i = 0; i < ARRAY_LEN(u); i++)
		if (u[i].size > u[i].used)
			fprintf(cli->out,
				"To delete %s of unused %s: swarm %s\n",
				text_bytes(&cli->arena, u[i].size - u[i].used),
				text_lower(u[i].type, &cli->arena),
				u[i].remedy);
	return usage_print_stacks(cli, df);
}

static int
cmd_system_df(struct cli *cli, const struct parsed *p)
{
	const char *format = flag_str(p, "format");
	json_t *df = NULL;
	struct err e = { 0 };
	int rc;

	if (flag_bool(p, "verbose") && *format != '\0')
		return cli_fail(cli, "--format and --verbose cannot be used "
				     "together");
	rc = cli_get(
		cli,
		cli_path(cli, "/system/df", &(struct params){ .usage = true }),
		&df, &e);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	rc = flag_bool(p, "verbose") ? print_each(cli, df)
				     : print_sums(cli, df, format);
	json_decref(df);
	return rc;
}

const struct command df_commands[] = {
	{ "df", "system df", "[OPTIONS]",
	  "Show the disk usage of this node, and of each application",
	  "swarm df --verbose",
	  FLAGS(LIST_FORMAT,
		FLAG("verbose", 'v', FLAG_BOOL,
		     "List each image, container and volume with its size")),
	  0, 0, 0, cmd_system_df },
	{ 0 },
};
