/* target.c - swarm backup target set, take-over, show and rm. */
#include <sys/stat.h>

#include "core/base/str.h"
#include "net/cli/backup/jobs.h"
#include "net/cli/cluster/backup.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/text_file.h"
#include "net/cli/tree.h"

bool
backup_is_target(const char *text)
{
	struct stat st;

	return stat(text, &st) == 0 ? S_ISDIR(st.st_mode)
				    : backup_is_remote(text);
}

int
backup_read_target(struct cli *cli, const struct parsed *p,
		   struct backup_target *t, struct err *e)
{
	const char *path = flag_str(p, "credentials");
	bool is_stdin = str_eq(path, "-");
	int r = backup_check_repository(t->repository, e);
	char *text;

	if (r < 0 || !flag_given(p, "credentials"))
		return r;
	r = text_file_read(is_stdin ? "STDIN" : path,
			   is_stdin ? cli->in_fd : -1, SECRET_BYTES_MAX,
			   &cli->arena, &text, e);
	if (r < 0)
		return err_wrap(e, r, "--credentials");
	t->credentials = text;
	return 0;
}

int
backup_set_target(struct cli *cli, const struct backup_target *t,
		  const char **ret_run, struct err *e)
{
	owned(buf_fini) struct buf body = { .secret = true };

	model_json_write(&backup_target_type, t, &body);
	return backup_post(cli, "/backups/target", buf_cstr(&body), ret_run, e);
}

/* Returns a new array with the stored and the pending series of a target. */
static json_t *
all_series(const json_t *it)
{
	json_t *all = json_array();

	/* These fail only if a list is absent. */
	(void)json_array_extend(all, json_object_get(it, "Series"));
	(void)json_array_extend(all, json_object_get(it, "Pending"));
	return all;
}

/* Returns 0 if this host does not have the image. */
static int64_t
image_bytes(struct cli *cli, const char *name)
{
	json_auto_t *image = NULL;
	struct err ignored;

	if (cli_get(cli,
		    arena_printf(
			    &cli->arena, "/images/%s/json",
			    cli_escape(cli, text_image(&cli->arena, name))),
		    &image, &ignored) < 0)
		return 0;
	return tree_i64(image, "Size");
}

/* The target is set, so a failure here is no failure of the command. */
static void
put_extent(struct cli *cli)
{
	json_auto_t *it = NULL, *all = NULL;
	size_t volumes = 0, images = 0, i;
	int64_t bytes;
	struct err ignored;
	json_t *s;

	if (cli_get(cli, "/backups/target", &it, &ignored) < 0)
		return;
	bytes = tree_i64(it, "VolumeSize");
	all = all_series(it);
	json_array_foreach(all, i, s)
	{
		const char *kind = tree_str(s, "Of.Kind");

		volumes += str_eq(kind, "volume") &&
			   tree_get(s, "ScheduledAt") != NULL;
		images += str_eq(kind, "image");
		if (str_eq(kind, "image"))
			bytes += image_bytes(cli, tree_str(s, "Of.Name"));
	}
	fprintf(cli->out,
		"Backups include %zu volume%s and %zu image%s: at least %s "
		"before compression.\n",
		volumes, volumes == 1 ? "" : "s", images,
		images == 1 ? "" : "s", text_size(&cli->arena, bytes));
}

static int
cmd_backup_target_set(struct cli *cli, const struct parsed *p)
{
	struct backup_target t = { p->args.v[0], flag_str(p, "secret"),
				   .no_prune = flag_bool(p, "no-prune") };
	const char *run = NULL;
	struct err e;

	if (backup_read_target(cli, p, &t, &e) < 0 ||
	    backup_need_key(cli, &e) < 0 ||
	    backup_set_target(cli, &t, &run, &e) < 0)
		return cli_fail_err(cli, &e);
	if (!str_empty(run) && backup_await(cli, p, run) != CLI_OK)
		return cli_fail(cli,
				"The backup target is set, but is not "
				"working yet. The cluster keeps retrying.");
	if (!str_empty(run) && !flag_bool(p, "quiet") &&
	    !flag_bool(p, "detach"))
		put_extent(cli);
	return CLI_OK;
}

static int
cmd_backup_target_take_over(struct cli *cli, const struct parsed *p)
{
	return backup_do(cli, p,
			 &(struct backup_request){
				 BACKUP_SAVE, .options.takes_over = true });
}

static int
cmd_backup_target_rm(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf answer = { 0 };
	struct err e;

	(void)p;
	if (cli_ask(cli, "DELETE", "/backups/target", NULL, &answer, &e) < 0)
		return cli_fail_err(cli, &e);
	fputs("Backups are now disabled. Existing backups stay in the "
	      "target.\n",
	      cli->out);
	return CLI_OK;
}

static void
put_series(struct cli *cli, const json_t *all)
{
	static const struct column columns[] = {
		{ "Repository", "REPOSITORY", NULL, 0 },
		{ "Name", "HAS", NULL, 0 },
		{ "Node", "FROM NODE", NULL, 0 },
		{ "Backup", "LAST BACKUP", NULL, 0 },
	};
	struct table t;

	table_init(&t, cli, columns, ARRAY_LEN(columns));
	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *s = json_array_get(all, i);
		const char **cell = table_row(&t);

		cell[0] = tree_str(s, "Of.Repository");
		cell[1] = backup_word(cli, s);
		cell[2] = tree_str(s, "Node");
		cell[3] = backup_age(cli, s);
	}
	table_sort(&t, 0);
	(void)table_print(&t, "", false); /* only a template can fail */
	table_fini(&t);
}

static int
put_target(struct cli *cli, const json_t *it)
{
	json_auto_t *all = all_series(it);
	const char *use = "old backups are deleted";

	if (tree_bool(it, "Target.NoPrune"))
		use = "backups are never deleted";
	if (tree_bool(it, "Target.ReadOnly"))
		use = "read-only, during a rehearsal";
	cli_put(cli->out,
		arena_printf(&cli->arena, "Target: %s (%s)\nSecret: %s\n\n",
			     tree_str(it, "Target.Repository"), use,
			     str_or(tree_str(it, "Target.Secret"), "none")));
	put_series(cli, all);
	return CLI_OK;
}

static int
cmd_backup_target_show(struct cli *cli, const struct parsed *p)
{
	const char *format = flag_str(p, "format");
	json_t *it = NULL;
	struct err e;
	int rc;

	if (cli_get(cli, "/backups/target", &it, &e) < 0)
		return cli_fail_err(cli, &e);
	rc = str_empty(format) ? put_target(cli, it)
			       : format_value(cli, format, it);
	json_decref(it);
	return rc;
}

static const struct flag target_set_flags[] = {
	BACKUP_CREDENTIALS,
	DETACH("the first backup is written"),
	FLAG("no-prune", 0, FLAG_BOOL,
	     "Never delete backups; use this with append-only credentials"),
	NO_PROGRESS,
	FLAG("secret", 0, FLAG_STRING,
	     "Secret that contains the credentials, instead of --credentials"),
};

const struct command backup_target_commands[] = {
	GROUP("backup target", "Choose where backups are stored",
	      "swarm backup target show"),
	{ "backup target rm", "backup target remove", "",
	  "Stop making backups; existing backups are kept",
	  "swarm backup target rm", NO_FLAGS, 0, 0, 0, cmd_backup_target_rm },
	{ "backup target set", NULL, "[OPTIONS] REPOSITORY",
	  "Store backups in a directory, or in any restic backend",
	  "swarm backup target set --secret s3 s3:https://s3.example.com/shop",
	  FLAG_ARRAY(target_set_flags), 1, 1, 0, cmd_backup_target_set },
	{ "backup target show", NULL, "[OPTIONS]",
	  "Show the backup target and the age of its backups",
	  "swarm backup target show",
	  FLAGS(FLAG("format", 0, FLAG_STRING,
		     "Print as json or with a Go template")),
	  0, 0, 0, cmd_backup_target_show },
	{ "backup target take-over", NULL, "[OPTIONS]",
	  "Reclaim a backup target that a restored cluster took over",
	  "swarm backup target take-over",
	  FLAGS(DETACH("the state is stored"), NO_PROGRESS), 0, 0, 0,
	  cmd_backup_target_take_over },
	{ 0 },
};
