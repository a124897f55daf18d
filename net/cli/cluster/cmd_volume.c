/* cmd_volume.c - swarm volume create, ls, inspect, rm, prune: the volumes of
 * this host. */
#include <errno.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/format.h"
#include "net/cli/tree.h"

static const struct column columns[] = {
	{ "", "NAME", NULL, COLUMN_EXTRA | COLUMN_SHOWN }, /* for -q */
	{ "Driver", "DRIVER", "driver", 0 },
	{ "Name", "VOLUME NAME", "name", 0 },
	{ "Labels", "LABELS", NULL, COLUMN_EXTRA },
	{ "Mountpoint", "MOUNTPOINT", NULL, COLUMN_EXTRA },
	{ "Scope", "SCOPE", NULL, COLUMN_EXTRA },
	{ "Size", "SIZE", NULL, COLUMN_EXTRA },
	{ "Links", "LINKS", NULL, COLUMN_EXTRA },
	{ "Node", "NODE", NULL, 0 }, /* of a list of all nodes */
};

static void
add_volume(struct table *t, const json_t *volume)
{
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);

	cell[0] = cell[2] = tree_str(volume, "Name");
	cell[1] = tree_str(volume, "Driver");
	cell[3] = tree_pairs(&t->cli->arena, tree_get(volume, "Labels"));
	cell[4] = tree_str(volume, "Mountpoint");
	cell[5] = tree_str(volume, "Scope");
	cell[6] = cell[7] = "N/A";
	if (tree_get(volume, "UsageData") != NULL) { /* in the disk usage */
		cell[6] = text_bytes(a, tree_i64(volume, "UsageData.Size"));
		cell[7] = arena_printf(
			a, "%lld",
			(long long)tree_i64(volume, "UsageData.RefCount"));
	}
	if (t->column_count == ARRAY_LEN(columns))
		cell[8] = tree_str(volume, "Node");
}

static int
cmp_volumes(const void *x, const void *y)
{
	const json_t *a = *(json_t *const *)x, *b = *(json_t *const *)y;

	int r = str_cmp_natural(tree_str(a, "Name"), tree_str(b, "Name"));

	return r ? r
		 : str_cmp_natural(tree_str(a, "Node"), tree_str(b, "Node"));
}

/* Scripts remove what "-q" or a format prints, and only this host's volumes can
 * be removed. The managers do not know what the filters ask for. */
static bool
wants_all_nodes(const struct parsed *p)
{
	const char *format = flag_str(p, "format");

	return !flag_bool(p, "quiet") && flag_list(p, "filter")->count == 0 &&
	       (str_empty(format) || strstr(format, ".Node") != NULL);
}

int
cmd_volume_ls(struct cli *cli, const struct parsed *p)
{
	json_t *answer = NULL, **sorted;
	const char *filters = NULL;
	struct err e = { 0 };
	struct table t;
	size_t count;
	/* Fails on a host that is no manager. */
	bool all = wants_all_nodes(p) &&
		   cli_get(cli, "/swarm/volumes", &answer, &e) == 0;
	int rc = cli_filters(cli, flag_list(p, "filter"), &filters, &e);

	if (rc == 0 && !all)
		rc = cli_get(
			cli,
			cli_path(cli, "/volumes", "filters", filters, NULL),
			&answer, &e);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, columns, ARRAY_LEN(columns) - !all);
	sorted = tree_sorted(tree_get(answer, "Volumes"), &count, cmp_volumes);
	for (size_t i = 0; i < count; i++)
		add_volume(&t, sorted[i]);
	rc = table_print(&t, flag_str(p, "format"), flag_bool(p, "quiet"));
	table_fini(&t);
	mem_free(sorted);
	json_decref(answer);
	return rc;
}

int
volumes_print(struct cli *cli, const json_t *list, const char *format)
{
	struct table t;
	int rc;

	table_init(&t, cli, columns, ARRAY_LEN(columns) - 1);
	for (size_t i = 0; i < json_array_size(list); i++)
		add_volume(&t, json_array_get(list, i));
	rc = table_print(&t, format, false);
	table_fini(&t);
	return rc;
}

static const char *
volume_path(struct cli *cli, const char *name)
{
	return arena_printf(&cli->arena, "/volumes/%s", cli_escape(cli, name));
}

/* On a manager, adds to the error for a missing volume which hosts have one of
 * this name. Returns code. */
static int
add_places(struct cli *cli, const char *name, int code, struct err *e)
{
	json_t *answer = NULL;
	const json_t *list;
	struct buf places = { 0 };
	struct err ignored;

	if (code != -ENOENT ||
	    cli_get(cli, "/swarm/volumes", &answer, &ignored) < 0)
		return code;
	list = tree_get(answer, "Volumes");
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *v = json_array_get(list, i);

		if (str_eq(tree_str(v, "Name"), name))
			buf_printf(&places, "%s%s", places.len > 0 ? ", " : "",
				   cli_clean(&cli->arena, tree_str(v, "Node")));
	}
	if (places.len > 0)
		(void)err_set(e, code, "%s on this host; it is on %s",
			      arena_strdup(&cli->arena, e->msg),
			      buf_cstr(&places));
	buf_fini(&places);
	json_decref(answer);
	return code;
}

static int
get_volume(struct cli *cli, const char *name, struct buf *ret, struct err *e)
{
	int r = cli_ask(cli, "GET", volume_path(cli, name), NULL, ret, e);

	return add_places(cli, name, r, e);
}

int
cmd_volume_inspect(struct cli *cli, const struct parsed *p)
{
	return inspect_print(cli, &p->args, flag_str(p, "format"), NULL,
			     get_volume);
}

/* ---- create -------------------------------------------------------------- */

/* The answer for an existing volume is the same as for a new one. */
static void
warn_of_options(struct cli *cli, const json_t *volume, const json_t *wanted)
{
	if (json_object_size(wanted) == 0 ||
	    json_equal(tree_get(volume, "Options"), wanted))
		return;
	fprintf(cli->err,
		"WARNING: volume %s exists with other options, which stay as "
		"they are\n",
		cli_clean(&cli->arena, tree_str(volume, "Name")));
}

int
cmd_volume_create(struct cli *cli, const struct parsed *p)
{
	struct arena *a = &cli->arena;
	json_t *options = tree_of_pairs(flag_list(p, "opt"), a);
	json_t *body = json_object(), *volume = NULL;
	struct buf answer = { 0 };
	struct err e = { 0 };
	int rc;

	if (p->args.count > 0)
		tree_set(body, "Name", json_string(p->args.v[0]));
	tree_set(body, "Driver", json_string(flag_str(p, "driver")));
	tree_set(body, "DriverOpts", json_incref(options));
	tree_set(body, "Labels", tree_of_pairs(flag_list(p, "label"), a));
	rc = cli_ask(cli, "POST", "/volumes/create", cluster_dump(body, a),
		     &answer, &e);
	if (rc == 0) {
		volume = json_loadb(buf_cstr(&answer), answer.len, 0, NULL);
		warn_of_options(cli, volume, options);
		fprintf(cli->out, "%s\n",
			cli_clean(a, tree_str(volume, "Name")));
	}
	json_decref(volume);
	json_decref(options);
	buf_fini(&answer);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &e);
}

/* ---- prune, rm ----------------------------------------------------------- */

static void
put_pruned(struct cli *cli, struct buf *body)
{
	json_t *report = json_loadb(buf_cstr(body), body->len, 0, NULL);
	const json_t *list = tree_get(report, "VolumesDeleted");
	int64_t bytes = tree_i64(report, "SpaceReclaimed");

	if (json_array_size(list) > 0)
		fputs("Deleted Volumes:\n", cli->out);
	for (size_t i = 0; i < json_array_size(list); i++) {
		cli_put(cli->out,
			str_or(json_string_value(json_array_get(list, i)), ""));
		fputc('\n', cli->out);
	}
	if (json_array_size(list) > 0)
		fputc('\n', cli->out);
	fprintf(cli->out, "Total reclaimed space: %s\n",
		text_bytes(&cli->arena, bytes));
	json_decref(report);
}

int
cmd_volume_prune(struct cli *cli, const struct parsed *p)
{
	bool all = flag_bool(p, "all");
	const struct strings *rows = flag_list(p, "filter");
	struct strings with = { 0 };
	const char *filters = NULL;
	struct buf body = { 0 };
	struct err e = { 0 };
	int rc;

	with.v = arena_array(&cli->arena, rows->count + 1u, sizeof(*with.v));
	for (uint32_t i = 0; i < rows->count; i++)
		with.v[with.count++] = rows->v[i];
	if (all)
		with.v[with.count++] = "all=true";
	rc = cli_filters(cli, &with, &filters, &e);
	if (rc == 0 && !flag_bool(p, "force") &&
	    !cli_confirm(cli,
			 all ? "All volumes of this node that no container "
			       "uses will be deleted, with their data."
			     : "This node's unnamed volumes that no container "
			       "uses will be deleted, with their data."))
		return CLI_OK; /* declining is no error, as in Docker */
	if (rc == 0)
		rc = cli_ask(cli, "POST",
			     cli_path(cli, "/volumes/prune", "filters", filters,
				      NULL),
			     NULL, &body, &e);
	if (rc == 0)
		put_pruned(cli, &body);
	buf_fini(&body);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &e);
}

int
cmd_volume_rm(struct cli *cli, const struct parsed *p)
{
	const char *force = flag_bool(p, "force") ? "1" : NULL;
	struct buf errors = { 0 };
	int rc = CLI_OK;

	for (uint32_t i = 0; i < p->args.count; i++) {
		const char *name = p->args.v[i];
		struct buf body = { 0 };
		struct err e = { 0 };
		int r = cli_ask(cli, "DELETE",
				cli_path(cli, volume_path(cli, name), "force",
					 force, NULL),
				NULL, &body, &e);

		if (add_places(cli, name, r, &e) == 0)
			fprintf(cli->out, "%s\n", cli_clean(&cli->arena, name));
		else
			buf_printf(&errors, "%s%s", errors.len ? "\n" : "",
				   e.msg);
		buf_fini(&body);
	}
	if (errors.len > 0)
		rc = cli_fail(cli, "%s", buf_cstr(&errors));
	buf_fini(&errors);
	return rc;
}
