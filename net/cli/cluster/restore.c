/* restore.c - swarm init --restore, and swarm update --resume; see backup.h. */
#include <errno.h>

#include "core/api/backup/backup.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "net/cli/cluster/backup.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/format.h"
#include "net/cli/tree.h"

#define PIECE_BYTES (1U << 20)

/* Returns the name of a given flag that is not among these, or NULL. */
static const char *
other_flag(const struct parsed *p, const char **names, uint32_t count)
{
	const struct strings allowed = { names, count };

	for (size_t i = 0; i < p->command->flag_count; i++)
		if (p->flags[i].given &&
		    !strings_has(&allowed, p->command->flags[i].name))
			return p->command->flags[i].name;
	return NULL;
}

static int
check_flags(const struct parsed *p, struct err *e)
{
	const char *allowed[] = { "restore",	    "key-file",
				  "new-identity",   "advertise-addr",
				  "data-path-addr", "listen-addr",
				  "availability",   "docker-socket" };
	const char *other = other_flag(p, allowed, ARRAY_LEN(allowed));

	if (flag_given(p, "restore") && other != NULL)
		return err_set(e, -EINVAL,
			       "--%s cannot be used with --restore, which "
			       "takes the cluster's settings from the backup",
			       other);
	if (!flag_given(p, "restore") &&
	    (flag_given(p, "key-file") || flag_given(p, "new-identity")))
		return err_set(
			e, -EINVAL,
			"--key-file and --new-identity need --restore FILE");
	return 0;
}

static int
send_piece(struct cli *cli, const struct buf *content, size_t at, struct err *e)
{
	owned(buf_fini) struct buf body = { .secret = true }, answer = { 0 };
	const struct backup_data piece = { { (const uint8_t *)content->p + at,
					     min_u64(content->len - at,
						     PIECE_BYTES) },
					   at };

	model_json_write(&backup_data_type, &piece, &body);
	return cluster_ask_started(cli, "/backups/upload", buf_cstr(&body),
				   &answer, e);
}

int
backup_upload(struct cli *cli, const struct parsed *p, const char **ret,
	      struct err *e)
{
	owned(buf_fini) struct buf content = { 0 };
	char digest[BACKUP_DIGEST_LEN + 1];
	int r = check_flags(p, e);

	*ret = NULL;
	if (r < 0 || !flag_given(p, "restore"))
		return r;
	r = backup_read(cli, p, flag_str(p, "restore"), &content, e);
	for (size_t at = 0; r == 0 && at < content.len; at += PIECE_BYTES)
		r = send_piece(cli, &content, at, e);
	if (r != 0)
		return r;
	backup_digest(&content, digest);
	*ret = arena_strdup(&cli->arena, digest);
	if (!flag_bool(p, "new-identity"))
		fputs("Looking for managers of the old cluster...\n", cli->err);
	return 0;
}

/* ---- the hold ------------------------------------------------------------ */

static int
put_plan(struct cli *cli, struct err *e)
{
	static const struct column columns[] = {
		{ "Name", "WHAT", NULL, 0 },
		{ "Text", "WHEN THE HOLD ENDS", NULL, 0 },
	};
	char when[TIME_TEXT_MAX];
	json_t *hold = NULL, *row;
	int r = cli_get(cli, "/swarm/hold", &hold, e);
	struct table t;
	size_t i;

	if (r != 0)
		return r;
	time_format(tree_time(hold, "BackupAt") / NS_PER_S * NS_PER_S, when);
	fprintf(cli->out,
		"The cluster has its state of %s, and is on hold.\n\n", when);
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	json_array_foreach(tree_get(hold, "Plan"), i, row)
	{
		const char **cell = table_row(&t);

		cell[0] = arena_printf(&cli->arena, "%s %s",
				       tree_str(row, "Type"),
				       tree_str(row, "Name"));
		cell[1] = tree_str(row, "Text");
	}
	table_sort(&t, 0);
	(void)table_print(&t, "", false); /* only a template can fail */
	fputc('\n', cli->out);
	table_fini(&t);
	json_decref(hold);
	return 0;
}

int
backup_tell_hold(struct cli *cli, const struct parsed *p, const char *node_id)
{
	struct err e = { 0 };
	json_t *node = NULL;

	fputc('\n', cli->out);
	if (put_plan(cli, &e) != 0 ||
	    cli_get(cli, arena_printf(&cli->arena, "/nodes/%s", node_id), &node,
		    &e) != 0)
		return cli_fail_err(cli, &e);
	if (!flag_bool(p, "new-identity"))
		fprintf(cli->out,
			"On each old host that still exists: swarm join "
			"--rejoin %s\n",
			cli_clean(&cli->arena,
				  tree_str(node, "ManagerStatus.Addr")));
	fputs("When all hosts have joined: " HOLD_REMEDY "\n", cli->out);
	json_decref(node);
	return CLI_OK;
}

int
backup_resume(struct cli *cli, const struct parsed *p)
{
	const char *allowed[] = { "resume", "dry-run" };
	const char *other = other_flag(p, allowed, ARRAY_LEN(allowed));
	owned(buf_fini) struct buf answer = { 0 };
	struct err e = { 0 };

	if (!flag_bool(p, "resume"))
		return cli_fail(cli, "--dry-run needs --resume");
	if (other != NULL)
		return cli_fail(
			cli,
			"--%s cannot be used with --resume: run two commands",
			other);
	if (put_plan(cli, &e) != 0)
		return cli_fail_err(cli, &e);
	if (flag_bool(p, "dry-run"))
		return CLI_OK;
	if (cli->in_tty && !cli_confirm(cli, "This ends the hold."))
		return cli_fail(cli, "The cluster stays on hold.");
	if (cli_ask(cli, "DELETE", "/swarm/hold", NULL, &answer, &e) != 0)
		return cli_fail_err(cli, &e);
	fputs("The hold has ended. \"swarm problems\" shows what still "
	      "waits.\n",
	      cli->out);
	return CLI_OK;
}
