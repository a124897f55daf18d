/*
 * fetch.c - gets a backup of the state from the target.
 *
 * Only a cluster can run system tasks. A host that is not in a cluster
 * therefore creates a temporary one, and leaves it afterwards.
 */
#include <errno.h>
#include <signal.h>
#include <string.h>

#include "core/api/state_backup.h"
#include "core/base/base64.h"
#include "net/cli/backup/jobs.h"
#include "net/cli/cluster/backup.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

int
backup_fetch_state(struct cli *cli, const struct backup_request *request,
		   struct buf *ret, struct err *e)
{
	struct strings lines = { 0 };
	int r = backup_query(cli, request, BACKUP_SAYS_DATA, &lines, e);

	for (uint32_t i = 0; r == 0 && i < lines.count; i++)
		if (!base64_read(lines.v[i], strlen(lines.v[i]), ret))
			r = err_set(
				e, -EIO,
				"the output of restic is damaged: try again");
	return r;
}

int
backup_fetch(struct cli *cli, const struct parsed *p, struct buf *ret,
	     struct err *e)
{
	struct backup_request request = { .verb = BACKUP_RESTORE };

	return backup_read_at(cli, p, &request, e)
		       ?: backup_fetch_state(cli, &request, ret, e);
}

int64_t
backup_restore_to(struct cli *cli, const struct parsed *p)
{
	struct backup_request r = { 0 };
	struct err ignored;

	(void)backup_read_at(cli, p, &r,
			     &ignored); /* the fetch has checked it */
	return r.snapshot != NULL ? RESTORE_TO_STATE : r.at;
}

static bool
is_empty(struct cli *cli, const char *path)
{
	json_t *list = NULL;
	struct err ignored;
	bool ret = cli_get(cli, path, &list, &ignored) == 0 &&
		   json_array_size(list) == 0;

	json_decref(list);
	return ret;
}

/* This also removes the temporary cluster of a killed command, unless it is in
 * use. */
static int
leave_temporary(struct cli *cli, struct err *e)
{
	owned(buf_fini) struct buf answer = { 0 };
	json_t *swarm = NULL;
	struct err ignored;
	bool is_temporary = cli_get(cli, "/swarm", &swarm, &ignored) == 0 &&
			    json_object_get(tree_get(swarm, "Spec.Labels"),
					    LABEL_BACKUP_FETCH) != NULL;

	json_decref(swarm);
	if (!is_temporary || !is_empty(cli, "/services") ||
	    !is_empty(cli, "/secrets"))
		return 0;
	return cli_ask(cli, "POST",
		       cli_path(cli, "/swarm/leave",
				&(struct params){ .force = true }),
		       NULL, &answer, e);
}

static int
enter_temporary(struct cli *cli, const struct parsed *p, struct err *e)
{
	const struct join_options options = { flag_str(p, "listen-addr"),
					      flag_str(p, "advertise-addr"),
					      flag_str(p, "data-path-addr"), "",
					      false };
	json_t *body = cluster_init_body(&options, &cli->arena);
	owned(buf_fini) struct buf answer = { 0 };

	tree_set(body, "Spec.Labels",
		 json_pack("{ss}", LABEL_BACKUP_FETCH, "true"));
	cluster_edit_settings(p, tree_get(body, "Spec"));
	return cluster_ask_started(cli, "/swarm/init",
				   cluster_dump(body, &cli->arena), &answer, e);
}

static int
fetch_from(struct cli *cli, const struct parsed *p, struct backup_target t,
	   struct buf *ret, struct err *e)
{
	int r = backup_offer_key(cli, &(struct backup_key){ .key = t.key }, e);
	const char *none;

	fputs("Reading the cluster's state from the backup target...\n",
	      cli->err);
	t.read_only = true;
	if (r == 0)
		r = backup_set_target(cli, &t, &none, e);
	return r < 0 ? r : backup_fetch(cli, p, ret, e);
}

/* A signal ends the command only after the host has left. */
int
backup_fetch_alone(struct cli *cli, const struct parsed *p,
		   const struct backup_target *t, struct buf *ret,
		   struct err *e)
{
	int r = leave_temporary(cli, e), left;
	sigset_t before;
	struct err later;

	if (r == 0)
		r = enter_temporary(cli, p, e);
	if (r < 0)
		return r;
	wait_block_signals(&before);
	r = fetch_from(cli, p, *t, ret, e);
	left = leave_temporary(cli, r == 0 ? e : &later);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	return r < 0 ? r : left;
}
