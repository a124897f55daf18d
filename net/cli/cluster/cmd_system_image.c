/* cmd_system_image.c - swarm system-image ls, update: the images of the proxies
 * and of backups. Docker has no such command. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

#define LIST "/swarm/images"

int
cluster_update_image(struct cli *cli, const char *name, struct err *e)
{
	owned(buf_fini) struct buf answer = { 0 };

	return cli_ask(cli, "POST",
		       arena_printf(&cli->arena, LIST "/%s/update",
				    cli_escape(cli, name)),
		       NULL, &answer, e);
}

struct waiting {
	struct wait wait;
	const char *name, *said;
};

static void
put_outcome(struct cli *cli, const json_t *row)
{
	const char *version = tree_str(row, "Version"),
		   *reason = tree_str(row, "Reason");
	struct arena *a = &cli->arena;
	const char *text = arena_printf(a, "%s: %s", tree_str(row, "Name"),
					tree_str(row, "Image"));

	if (str_eq(tree_str(row, "State"), "unused"))
		text = arena_printf(a, "%s is not in use", text);
	else
		text = arena_printf(a, "%s is up to date%s%s%s%s", text,
				    *version != '\0' ? ", at " : "", version,
				    *reason != '\0' ? "; " : "", reason);
	fprintf(cli->out, "%s\n", cli_clean(a, text));
}

static int
poll_image(struct wait *wait, struct err *e)
{
	struct waiting *w = container_of(wait, struct waiting, wait);
	struct cli *cli = wait->cli;
	json_auto_t *all = NULL;
	const int r = cli_get(cli, LIST, &all, e);
	const json_t *row = NULL;
	const char *reason;

	if (r < 0)
		return r;
	for (size_t i = 0; i < json_array_size(all); i++)
		if (str_eq(tree_str(json_array_get(all, i), "Name"), w->name))
			row = json_array_get(all, i);
	reason = tree_str(row, "Reason");
	if (str_eq(tree_str(row, "State"), "failed"))
		return cli_fail(cli, "%s is not updated: %s", w->name, reason);
	if (!str_eq(tree_str(row, "State"), "updating")) {
		put_outcome(cli, row);
		return CLI_OK;
	}
	if (*reason != '\0' && !str_eq(reason, w->said)) {
		w->said = arena_strdup(&wait->kept, reason);
		fprintf(cli->err, "%s: %s\n", w->name,
			cli_clean(&cli->arena, reason));
	}
	return WAIT_RUNNING;
}

/* All updates begin before the first wait, which the user may interrupt. */
static int
cmd_update(struct cli *cli, const struct parsed *p)
{
	const struct strings all = { (const char *[]){ "proxy", "backup" }, 2 };
	const struct strings *names = p->args.count > 0 ? &p->args : &all;
	struct strings begun = { 0 };
	struct err e = { 0 };
	int code = CLI_OK;

	for (uint32_t i = 0; i < names->count; i++)
		if (cluster_update_image(cli, names->v[i], &e) == 0)
			strings_add(&begun, &cli->arena, names->v[i]);
		else
			code = cli_fail_err(cli, &e);
	for (uint32_t i = 0; i < begun.count && !flag_bool(p, "detach"); i++) {
		struct waiting w = { { cli, poll_image,
				       .see = "swarm system-image ls" },
				     .name = begun.v[i] };

		if (wait_run(&w.wait, WAIT_BY_SIGNAL) != CLI_OK)
			code = CLI_FAILED;
	}
	return code;
}

enum {
	QUIET,
	NAME,
	IMAGE,
	DIGEST,
	VERSION,
	BUILT_AT,
	BUILT,
	CHECKED_AT,
	CHECKED,
	STATE,
	REASON
};

static const struct column columns[] = {
	[QUIET] = { "", "NAME", NULL, COLUMN_EXTRA | COLUMN_SHOWN },
	[NAME] = { "Name", "NAME", NULL, 0 },
	[IMAGE] = { "Image", "IMAGE", NULL, 0 },
	[DIGEST] = { "Digest", "DIGEST", NULL, COLUMN_EXTRA },
	[VERSION] = { "Version", "VERSION", NULL, 0 },
	[BUILT_AT] = { "BuiltAt", "BUILT", NULL, COLUMN_EXTRA },
	[BUILT] = { "", "BUILT", NULL, COLUMN_SHOWN },
	[CHECKED_AT] = { "CheckedAt", "CHECKED", NULL, COLUMN_EXTRA },
	[CHECKED] = { "", "CHECKED", NULL, COLUMN_SHOWN },
	[STATE] = { "State", "STATE", NULL, 0 },
	[REASON] = { "Reason", "REASON", NULL, 0 },
};

static const char *
ago(struct cli *cli, const json_t *row, const char *path)
{
	int64_t at = tree_time(row, path);

	return at != 0 ? text_ago(cli, at) : "";
}

static void
add_image(struct table *t, const json_t *row)
{
	const char **cell = table_row(t);

	for (size_t i = 0; i < ARRAY_LEN(columns); i++)
		cell[i] = tree_str(row, str_or(columns[i].field, "Name"));
	cell[BUILT] = ago(t->cli, row, "BuiltAt");
	cell[CHECKED] = ago(t->cli, row, "CheckedAt");
}

static int
cmd_ls(struct cli *cli, const struct parsed *p)
{
	const struct table_source s = { LIST, columns, ARRAY_LEN(columns),
					add_image, NAME };

	return table_list(cli, p, &s);
}

const struct command system_image_commands[] = {
	GROUP("system-image",
	      "Manage the images used for the proxy and for backups",
	      "swarm system-image update"),
	{ "system-image ls", "system-image list", "[OPTIONS]",
	  "List these images with their versions and ages",
	  "swarm system-image ls",
	  FLAGS(FILTER('f', "name and state"), LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL, "Print only the names")),
	  0, 0, 0, cmd_ls },
	{ "system-image update", NULL, "[OPTIONS] [proxy|backup...]",
	  "Update to the latest versions of their tags, without downtime",
	  "swarm system-image update",
	  FLAGS(FLAG("detach", 'd', FLAG_BOOL, "Do not wait for the result")),
	  0, ARGS_MANY, 0, cmd_update },
	{ 0 },
};
