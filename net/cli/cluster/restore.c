/* restore.c - swarm init --restore, and swarm update --resume; see backup.h. */
#include <errno.h>

#include "core/api/state_backup.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/model/reason/old.h"
#include "net/cli/backup/jobs.h"
#include "net/cli/cluster/backup.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/format.h"
#include "net/cli/tree.h"
#include "net/tls/backup_file.h"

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
				  "availability",   "docker-socket",
				  "credentials",    "at",
				  "backup-image",   "resume",
				  "install",	    "package",
				  "skip-checks",    "external-ca",
				  "open-firewall" };
	const char *other = other_flag(p, allowed, ARRAY_LEN(allowed));

	if (flag_given(p, "restore") && other != NULL)
		return err_set(e, -EINVAL,
			       "--%s cannot be used with --restore, which "
			       "takes the cluster's settings from the backup",
			       other);
	if (!flag_given(p, "restore") &&
	    (flag_given(p, "key-file") || flag_given(p, "new-identity") ||
	     flag_given(p, "resume")))
		return err_set(e, -EINVAL,
			       "--key-file, --new-identity and --resume need "
			       "--restore");
	if (!backup_is_target(flag_str(p, "restore")) &&
	    (flag_given(p, "credentials") || flag_given(p, "at")))
		return err_set(
			e, -EINVAL,
			"--credentials and --at need --restore REPOSITORY");
	if (str_eq(flag_str(p, "credentials"), "-") &&
	    str_eq(flag_str(p, "key-file"), "-"))
		return err_set(e, -EINVAL,
			       "the credentials and the key cannot both come "
			       "from standard input");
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

static int
read_target(struct cli *cli, const struct parsed *p, struct backup_target *t,
	    struct buf *ret, struct err *e)
{
	char *text = arena_alloc(&cli->arena, UNLOCK_KEY_LEN + 1);
	uint8_t key[UNLOCK_KEY_BYTES];
	int r = backup_find_key(cli, p, key, e);

	if (r < 0)
		return r;
	recovery_key_write(key, text);
	*t = (struct backup_target){ flag_str(p, "restore"), .key = text };
	r = backup_read_target(cli, p, t, e);
	if (r == 0)
		r = backup_fetch_alone(cli, p, t, ret, e);
	return r < 0 ? r : backup_file_open(key, ret, e);
}

int
backup_upload(struct cli *cli, const struct parsed *p,
	      struct backup_source *ret, struct err *e)
{
	owned(buf_fini) struct buf content = { .secret = true };
	char digest[BACKUP_DIGEST_LEN + 1];
	int r = check_flags(p, e);

	*ret = (struct backup_source){ 0 };
	if (r < 0 || !flag_given(p, "restore"))
		return r;
	r = backup_is_target(flag_str(p, "restore"))
		    ? read_target(cli, p, &ret->target, &content, e)
		    : backup_read(cli, p, flag_str(p, "restore"), &content, e);
	for (size_t at = 0; r == 0 && at < content.len; at += PIECE_BYTES)
		r = send_piece(cli, &content, at, e);
	if (r != 0)
		return r;
	backup_digest(&content, digest);
	ret->digest = arena_strdup(&cli->arena, digest);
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
		"The cluster was restored to its state at %s, and is on "
		"hold.\n\n",
		when);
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

static int
end_hold(struct cli *cli)
{
	owned(buf_fini) struct buf answer = { 0 };
	struct err e;

	if (cli_ask(cli, "DELETE", "/swarm/hold", NULL, &answer, &e) != 0)
		return cli_fail_err(cli, &e);
	fputs("The cluster has resumed. \"swarm problems\" shows what is still "
	      "pending.\n",
	      cli->out);
	return backup_await_recovery(cli) ?: backup_await_services(cli, NULL);
}

#define UPDATES_MAX 5

/* The address, the credentials and the image that have just worked take the
 * place of those in the backup. */
static int
keep_source(struct cli *cli, const struct parsed *p,
	    const struct backup_source *from, struct err *e)
{
	const char *none;
	int r = from->target.repository != NULL
			? backup_set_target(cli, &from->target, &none, e)
			: 0;

	if (r < 0 ||
	    !(flag_given(p, "backup-image") || flag_given(p, "external-ca")))
		return r;
	/* The new leader changes the cluster, too, as when it removes the node
	 * that this host was before. */
	for (int i = 0; i < UPDATES_MAX; i++) {
		json_t *swarm = NULL;

		r = cli_get(cli, "/swarm", &swarm, e);
		if (r == 0)
			r = cluster_edit(p, tree_get(swarm, "Spec"), e);
		if (r == 0)
			r = cluster_update(cli, swarm, NULL, e);
		json_decref(swarm);
		if (r == 0 || !old_says(e->msg, PHRASE_OUT_OF_SEQUENCE))
			break;
	}
	return r;
}

int
backup_finish(struct cli *cli, const struct parsed *p,
	      const struct backup_source *from, const char *node_id)
{
	struct err e = { 0 };
	json_t *node = NULL;

	fputc('\n', cli->out);
	if (keep_source(cli, p, from, &e) != 0 || put_plan(cli, &e) != 0 ||
	    cli_get(cli, arena_printf(&cli->arena, "/nodes/%s", node_id), &node,
		    &e) != 0)
		return cli_fail_err(cli, &e);
	if (!flag_bool(p, "new-identity"))
		fprintf(cli->out,
			"On each old host that still exists: swarm join "
			"--rejoin %s\n",
			cli_clean(&cli->arena,
				  tree_str(node, "ManagerStatus.Addr")));
	json_decref(node);
	if (flag_bool(p, "resume"))
		return end_hold(cli);
	fputs("When all hosts have joined: " HOLD_REMEDY "\n", cli->out);
	return CLI_OK;
}

int
backup_resume(struct cli *cli, const struct parsed *p)
{
	const char *allowed[] = { "resume", "dry-run" };
	const char *other = other_flag(p, allowed, ARRAY_LEN(allowed));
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
	if (cli->in_tty && !cli_confirm(cli, "This resumes the cluster."))
		return cli_fail(cli, "The cluster stays on hold.");
	return end_hold(cli);
}
