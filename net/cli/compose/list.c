/* list.c - swarm compose ls, images, volumes and top. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/protocol/pattern.h"
#include "net/cli/compose/replica.h"
#include "net/cli/compose/volumes.h"
#include "net/cli/format.h"

static int
table_or_json_check(const char *value, struct err *e)
{
	return str_eq(value, "table") || str_eq(value, "json")
		       ? 0
		       : err_set(e, -EINVAL, "want table or json");
}

/* For these lists, Compose prints one array instead of a line for each row. */
static int
print_list(struct table *t, const struct parsed *p)
{
	json_auto_t *all = json_array();
	int rc = CLI_OK;

	for (size_t i = 0; i < t->count; i++) {
		json_t *row = json_object();

		for (unsigned k = 0; k < t->column_count; k++)
			if (!(t->columns[k].marks & COLUMN_SHOWN))
				(void)json_object_set_new(
					row, t->columns[k].field,
					t->columns[k].marks & COLUMN_JSON
						? json_loads(t->rows[i][k],
							     JSON_DECODE_ANY,
							     NULL)
						: json_string(t->rows[i][k]));
		(void)json_array_append_new(all, row);
	}
	if (str_eq(flag_str(p, "format"), "json") && !flag_bool(p, "quiet"))
		rc = format_value(t->cli, "json", all);
	else
		rc = table_print(t, "", flag_bool(p, "quiet"));
	table_fini(t);
	return rc;
}

/* ---- ls ------------------------------------------------------------------ */

static const struct column project_columns[] = {
	{ "Name", "NAME", NULL, 0 },
	{ "Status", "STATUS", NULL, 0 },
	{ "ConfigFiles", "CONFIG FILES", NULL, 0 },
};

struct project_row {
	const char *name;
	int64_t running, exited;
};
struct projects {
	struct arena *a;
	LIST_OF(struct project_row) rows;
};

static void
count_service(void *ctx, const json_t *service)
{
	struct projects *all = ctx;
	const char *name = json_string_value(
		json_object_get(tree_get(service, "Spec.Labels"), STACK_LABEL));
	const int64_t running = tree_i64(service, "ServiceStatus.RunningTasks");
	uint32_t i = 0;

	if (str_empty(name))
		return;
	while (i < all->rows.count && !str_eq(all->rows.v[i].name, name))
		i++;
	if (i == all->rows.count)
		*array_push(&all->rows, all->a) =
			(struct project_row){ .name = arena_strdup(all->a,
								   name) };
	all->rows.v[i].running += running;
	all->rows.v[i].exited += running == 0;
}

static const char *
status_of(const struct project_row *r, bool is_all, struct arena *a)
{
	const char *running =
		arena_printf(a, "running(%lld)", (long long)r->running);

	if (!is_all || r->exited == 0)
		return running;
	return arena_printf(a, "exited(%lld)%s%s", (long long)r->exited,
			    r->running > 0 ? ", " : "",
			    r->running > 0 ? running : "");
}

static int
cmd_ls(struct cli *cli, const struct parsed *p)
{
	const char *filter = flag_str(p, "filter");
	struct projects all = { .a = &cli->arena };
	struct patterns *names;
	struct table t;
	struct err e;

	if (*filter != '\0' && !str_starts(filter, "name="))
		return cli_fail(cli, "--filter takes only name=REGEX");
	if (cli_get_each(cli,
			 cli_path(cli, "/services",
				  &(struct params){ .status = true }),
			 count_service, &all, &e) < 0)
		return cli_fail_err(cli, &e);
	filter += *filter != '\0' ? strlen("name=") : 0;
	names = patterns_new(*filter != '\0' ? &(struct strings){ &filter, 1 }
					     : NULL);
	table_init(&t, cli, project_columns, ARRAY_LEN(project_columns));
	for (uint32_t i = 0; i < all.rows.count; i++) {
		const struct project_row *r = &all.rows.v[i];
		const char **cell;

		if ((r->running == 0 && !flag_bool(p, "all")) ||
		    !patterns_match(names, r->name))
			continue;
		cell = table_row(&t);
		cell[0] = r->name;
		cell[1] = status_of(r, flag_bool(p, "all"), &cli->arena);
	}
	patterns_free(names);
	table_sort(&t, 0);
	return print_list(&t, p);
}

/* ---- images -------------------------------------------------------------- */

static const struct column image_columns[] = {
	{ "ID", "", NULL, COLUMN_EXTRA },
	{ "ContainerName", "CONTAINER", NULL, 0 },
	{ "Repository", "REPOSITORY", NULL, 0 },
	{ "Tag", "TAG", NULL, 0 },
	{ "Platform", "PLATFORM", NULL, 0 },
	{ "", "IMAGE ID", NULL, COLUMN_SHOWN },
	{ "", "SIZE", NULL, COLUMN_SHOWN },
	{ "", "CREATED", NULL, COLUMN_SHOWN },
	{ "Size", "", NULL, COLUMN_EXTRA | COLUMN_JSON },
	{ "Created", "", NULL, COLUMN_EXTRA },
};

/* An image gets a size and a date only if it also exists on the daemon's
 * host. */
static void
add_image(struct verb *v, const struct replica *r, struct table *t)
{
	struct arena *a = &v->cli->arena;
	json_auto_t *container = replica_inspect(v, r), *image = NULL;
	const char *id = arena_strdup(a, tree_str(container, "Image"));
	const char *name =
		text_image(a, tree_str(r->task, "Spec.ContainerSpec.Image"));
	const char *hex = str_starts(id, "sha256:") ? strchr(id, ':') + 1 : id;
	const char *colon = strrchr(name, ':');
	const char **cell;
	struct err ignored;

	for (size_t i = 0; flag_bool(v->p, "quiet") && i < t->count; i++)
		if (str_eq(t->rows[i][0], hex))
			return;
	if (*id == '\0')
		return;
	(void)cli_get(v->cli, arena_printf(a, "/images/%s/json", id), &image,
		      &ignored);
	cell = table_row(t);
	cell[0] = flag_bool(v->p, "quiet") ? hex : id;
	cell[1] = r->name;
	cell[2] = arena_strndup(a, name, strcspn(name, "@"));
	if (strchr(name, '@') == NULL && colon != NULL &&
	    strchr(colon, '/') == NULL) {
		cell[2] = arena_strndup(a, name, (size_t)(colon - name));
		cell[3] = colon + 1;
	}
	cell[5] = short_id(a, hex);
	cell[8] = arena_printf(a, "%lld", (long long)tree_i64(image, "Size"));
	if (image == NULL)
		return;
	cell[4] = arena_printf(a, "%s/%s", tree_str(image, "Os"),
			       tree_str(image, "Architecture"));
	cell[6] = text_size(a, tree_i64(image, "Size"));
	cell[7] = text_ago(v->cli, tree_time(image, "Created"));
	cell[9] = arena_strdup(a, tree_str(image, "Created"));
}

static int
cmd_images(struct cli *cli, const struct parsed *p)
{
	owned(replicas_fini) struct replicas all = { 0 };
	owned(verb_fini) struct verb v = { 0 };
	struct table t;

	if (verb_open(&v, cli, p, p->args) < 0 ||
	    replicas_ask(&v, &v.named, &all) < 0)
		return verb_fail(&v);
	table_init(&t, cli, image_columns, ARRAY_LEN(image_columns));
	for (uint32_t i = 0; i < all.count; i++)
		add_image(&v, &all.v[i], &t);
	return print_list(&t, p);
}

/* ---- volumes ------------------------------------------------------------- */

static const struct column volume_columns[] = {
	{ "", "NAME", NULL, COLUMN_EXTRA | COLUMN_SHOWN }, /* for -q */
	{ "Driver", "DRIVER", NULL, 0 },
	{ "Name", "VOLUME NAME", NULL, 0 },
	{ "Labels", "LABELS", NULL, COLUMN_EXTRA },
	{ "Mountpoint", "MOUNTPOINT", NULL, COLUMN_EXTRA },
	{ "Node", "NODE", NULL, COLUMN_EXTRA },
	{ "Scope", "SCOPE", NULL, COLUMN_EXTRA },
};

static int
cmd_volumes(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	struct project_volumes all = { 0 };
	struct table t;
	int rc;

	if (verb_open(&v, cli, p, p->args) < 0 ||
	    project_volumes_ask(&v, &all) < 0)
		return verb_fail(&v);
	if (v.named.count > 0)
		project_volumes_limit(&v, &v.named, &all);
	table_init(&t, cli, volume_columns, ARRAY_LEN(volume_columns));
	for (uint32_t i = 0; i < all.count; i++) {
		const char **cell;

		if (all.v[i].anonymous_of != NULL)
			continue;
		cell = table_row(&t);
		cell[0] = cell[2] = all.v[i].name;
		cell[1] = cell[6] = "local";
		cell[3] = all.v[i].labels;
		cell[4] = all.v[i].mountpoint;
		cell[5] = all.v[i].node;
	}
	table_sort(&t, 0);
	rc = table_print(&t, flag_str(p, "format"), flag_bool(p, "quiet"));
	table_fini(&t);
	return rc;
}

/* ---- top ----------------------------------------------------------------- */

static void
put_cells(struct buf *out, const json_t *cells)
{
	for (size_t i = 0; i < json_array_size(cells); i++)
		buf_printf(out, "\t%s", tree_str(json_array_get(cells, i), ""));
	buf_putc(out, '\n');
}

static int
put_processes(struct verb *v, const struct replica *r, struct buf *out)
{
	json_auto_t *answer = NULL;
	const int rc =
		cli_get(v->cli, replica_path(v, r, "/top"), &answer, &v->e);
	const json_t *rows = tree_get(answer, "Processes");

	if (rc == 0 && out->len == 0) {
		buf_puts(out, "SERVICE\t#");
		put_cells(out, tree_get(answer, "Titles"));
	}
	for (size_t i = 0; i < json_array_size(rows); i++) {
		buf_printf(out, "%s\t%llu", r->service,
			   (unsigned long long)r->number);
		put_cells(out, json_array_get(rows, i));
	}
	return rc;
}

static int
cmd_top(struct cli *cli, const struct parsed *p)
{
	owned(replicas_fini) struct replicas all = { 0 };
	owned(verb_fini) struct verb v = { 0 };
	owned(buf_fini) struct buf text = { 0 };
	owned(buf_fini) struct buf aligned = { 0 };
	int rc = CLI_OK;

	if (verb_open(&v, cli, p, p->args) < 0 ||
	    replicas_ask(&v, &v.named, &all) < 0)
		return verb_fail(&v);
	for (uint32_t i = 0; i < all.count; i++)
		if (replica_runs(&all.v[i]) &&
		    put_processes(&v, &all.v[i], &text) < 0)
			rc = verb_fail(&v);
	if (text.len > 0)
		tabs_align(text.p, text.len, &aligned);
	cli_put(cli->out, buf_cstr(&aligned));
	return rc;
}

#define TABLE_OR_JSON                                                          \
	TYPED("format", 0, FLAG_STRING, NULL,                                  \
	      "Print a \"table\" (the default), or an array in \"json\"",      \
	      table_or_json_check)
#define NAMES_ONLY FLAG("quiet", 'q', FLAG_BOOL, "Print only names")

const struct command compose_list_commands[] = {
	{ "compose ls", NULL, "[OPTIONS]", "List running projects",
	  "swarm compose ls --all",
	  FLAGS(FLAG("all", 'a', FLAG_BOOL, "Include stopped projects"),
		FLAG("filter", 0, FLAG_STRING, "Filter by name=REGEX"),
		TABLE_OR_JSON, NAMES_ONLY),
	  0, 0, 0, cmd_ls },
	{ "compose images", NULL, "[OPTIONS] [SERVICE...]",
	  "List the images of the project's containers", "swarm compose images",
	  FLAGS(TABLE_OR_JSON, IDS_ONLY), 0, ARGS_MANY, 0, cmd_images },
	{ "compose volumes", NULL, "[OPTIONS] [SERVICE...]",
	  "List the project's named volumes", "swarm compose volumes -q db",
	  FLAGS(LIST_FORMAT, NAMES_ONLY), 0, ARGS_MANY, 0, cmd_volumes },
	{ "compose top", NULL, "[SERVICE...]",
	  "List the processes in the project's containers",
	  "swarm compose top web", NO_FLAGS, 0, ARGS_MANY, 0, cmd_top },
	{ 0 },
};
