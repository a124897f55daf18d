/* pool.c - swarm pool: this host's volumes on a btrfs in a file. The commands
 * work on the host's own disk, and not through the API. */
#include "exec/pool/pool.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "net/cli/cluster/start.h"
#include "net/cli/daemon_flags.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

struct session {
	struct cli *cli;
	struct pool_move move;
	bool has_daemon, has_stopped;
	bool has_line; /* in the process of one volume's copy */
};

/* A daemon that answers knows its root. With --root, none is asked. */
static int
find_root(struct session *s, const struct parsed *p, struct err *e)
{
	const char *root = flag_str(p, "root");
	json_auto_t *info = NULL;
	char *real;

	if (!str_starts(s->cli->host, "unix://") || geteuid() != 0)
		return err_set(e, -EPERM,
			       "this command must run as root on the host "
			       "itself: swarm ssh -t NODE sudo swarm %s",
			       p->command->path);
	if (!flag_given(p, "root")) {
		const int r = cli_get(s->cli, "/info", &info, e);

		if (r < 0 && (r != -ECONNREFUSED || s->cli->host_is_named))
			return r;
		s->has_daemon = r == 0;
		root = str_or(tree_str(info, "DockerRootDir"), root);
	}
	real = realpath(root, NULL);
	if (real == NULL)
		return err_set(e, -errno, "cannot use %s: %s", root,
			       strerror(errno));
	s->move.root = arena_strdup(&s->cli->arena, real);
	free(real);
	if (!fs_exists(arena_printf(&s->cli->arena, "%s/state", s->move.root)))
		return err_set(e, -ENOENT,
			       "no daemon has run in %s: pass its directory "
			       "with --root, or start it once",
			       root);
	return 0;
}

/* ---- moving the volumes -------------------------------------------------- */

static void
on_progress(void *ctx, enum pool_step step, const char *name,
	    uint64_t done_bytes, uint64_t total_bytes)
{
	static const char *const verbs[] = {
		[POOL_COPYING] = "Copying",
		[POOL_COMPARING] = "Comparing",
		[POOL_FINISHING] = "Finishing",
	};
	struct session *s = ctx;
	owned(arena_fini) struct arena a = { 0 };

	if (s->has_line && !s->cli->err_tty)
		return;
	fprintf(s->cli->err, "%s%s %s: %s%s%s\n",
		s->has_line ? "\033[A\033[K" : "", verbs[step],
		cli_clean(&a, name),
		s->cli->err_tty ? text_size(&a, (int64_t)done_bytes) : "",
		s->cli->err_tty ? " of " : "",
		text_size(&a, (int64_t)total_bytes));
	fflush(s->cli->err);
	s->has_line = true;
}

static int
run_self(const char *command, struct err *e)
{
	const pid_t pid = spawn(
		(const char *const[]){ "swarm", command, "--run", DAEMON_RUN,
				       NULL },
		&(struct spawn){ .fds = { -1, STDERR_FILENO, STDERR_FILENO },
				 .program = SPAWN_SELF },
		e);

	if (pid > 0 && spawn_wait(pid) != 0)
		return err_set(e, -EIO, "\"swarm %s\" has failed", command);
	return pid < 0 ? pid : 0;
}

/* Afterwards the next daemon finds the host as after a reboot. From here
 * on, a lost terminal must not leave the host without one. */
static int
stop_host(void *ctx, struct err *e)
{
	static const int ignored[] = { SIGHUP, SIGINT };
	struct session *s = ctx;

	for (size_t i = 0; i < ARRAY_LEN(ignored); i++)
		(void)sigaction(ignored[i],
				&(struct sigaction){ .sa_handler = SIG_IGN },
				NULL);
	s->has_stopped = true;
	return run_self("host-down", e) ?: run_self("host-clean", e);
}

static int
prepare_move(struct session *s, const struct parsed *p, struct err *e)
{
	int r;

	s->move = (struct pool_move){ .progress = on_progress, .ctx = s };
	r = find_root(s, p, e);
	if (r < 0 || !s->has_daemon)
		return r;
	if (!start_is_managed(s->cli->host))
		return err_set(e, -EBUSY,
			       "no init system would restart this daemon: stop "
			       "it with \"swarm host-down\", run this command "
			       "with --root %s, and start the daemon again",
			       s->move.root);
	if (!flag_bool(p, "force") &&
	    !cli_confirm(
		    s->cli,
		    "WARNING! When the volumes are copied, the daemon and "
		    "all containers of this host restart, as in a reboot."))
		return err_set(e, -ECANCELED,
			       "Nothing was changed; use --force to skip this "
			       "prompt.");
	s->move.stop_host = stop_host;
	return 0;
}

static int
start_host(struct cli *cli, struct err *e)
{
	json_auto_t *info = NULL;
	const int r = cli->hooks->start_daemon(cli->host, e)
			      ?: cli_get(cli, "/info", &info, e);

	if (r == 0 && str_eq(tree_str(info, "Swarm.LocalNodeState"), "locked"))
		return err_set(e, -ENOKEY,
			       "no tasks will run on this manager until you "
			       "run \"swarm unlock\"");
	return r;
}

/* The daemon is started again after a failure, too. */
static int
conclude(struct session *s, int code, struct err *e, const char *result)
{
	struct cli *cli = s->cli;

	if (code < 0)
		(void)cli_fail_err(cli, e);
	else
		fprintf(cli->out, "%s\n", result);
	if (s->has_stopped && start_host(cli, e) < 0)
		return cli_fail_err(cli, e);
	return code < 0 ? CLI_FAILED : CLI_OK;
}

/* ---- the commands -------------------------------------------------------- */

static int
read_size(const struct parsed *p, uint64_t *ret, struct err *e)
{
	*ret = (uint64_t)flag_bytes(p, "size");
	if (flag_bytes(p, "size") < (int64_t)POOL_BYTES_MIN)
		return err_set(e, -EINVAL,
			       "give the pool a --size of at least 512m, such "
			       "as --size 100g");
	return 0;
}

static int
cmd_create(struct cli *cli, const struct parsed *p)
{
	struct session s = { .cli = cli };
	uint64_t bytes;
	struct err e;
	const int r = read_size(p, &bytes, &e)
			      ?: prepare_move(&s, p, &e)
			      ?: pool_create(&s.move, bytes, &e);

	return conclude(&s, r, &e, "The volumes of this host are in the pool.");
}

static int
cmd_rm(struct cli *cli, const struct parsed *p)
{
	struct session s = { .cli = cli };
	struct err e;
	const int r = prepare_move(&s, p, &e) ?: pool_remove(&s.move, &e);

	return conclude(&s, r, &e,
			"The volumes of this host are back on its disk.");
}

static int
cmd_grow(struct cli *cli, const struct parsed *p)
{
	struct session s = { .cli = cli };
	uint64_t bytes;
	struct err e;
	const int r = read_size(p, &bytes, &e)
			      ?: find_root(&s, p, &e)
			      ?: pool_grow(s.move.root, bytes, &e);

	return conclude(&s, r, &e,
			arena_printf(&cli->arena, "The pool's size is %s.",
				     text_size(&cli->arena, (int64_t)bytes)));
}

static int
cmd_inspect(struct cli *cli, const struct parsed *p)
{
	struct session s = { .cli = cli };
	json_auto_t *all = NULL;
	struct pool_facts f;
	struct err e;

	if (find_root(&s, p, &e) < 0 ||
	    pool_inspect(s.move.root, &cli->arena, &f, &e) < 0)
		return cli_fail_err(cli, &e);
	all = json_pack("{ss ss sI sI sI sI}", "Mountpoint", f.mount_point,
			"Device", f.device, "Size", (json_int_t)f.size_bytes,
			"Used", (json_int_t)f.used_bytes, "Free",
			(json_int_t)f.free_bytes, "FreeOnDisk",
			(json_int_t)f.room_bytes);
	return format_value(cli, str_or(flag_str(p, "format"), "json"), all);
}

#define ROOT_FLAG                                                              \
	PRESET("root", 0, FLAG_STRING, DAEMON_ROOT,                            \
	       "The --root of a daemon that is not running")
#define SIZE_FLAG FLAG("size", 0, FLAG_BYTES, "Size of the whole pool")
#define FORCE_FLAG                                                             \
	FLAG("force", 'f', FLAG_BOOL, "Do not ask before containers restart")

const struct command pool_commands[] = {
	GROUP("pool",
	      "Manage this host's btrfs pool, for fast volume snapshots",
	      "sudo swarm pool create --size 100g"),
	{ "pool create", NULL, "[OPTIONS]",
	  "Create a btrfs pool in a file, and move all volumes into it",
	  "sudo swarm pool create --size 100g",
	  FLAGS(FORCE_FLAG, ROOT_FLAG, SIZE_FLAG), 0, 0, COMMAND_NO_CONTEXT,
	  cmd_create },
	{ "pool grow", NULL, "[OPTIONS]", "Enlarge the pool while it is in use",
	  "sudo swarm pool grow --size 200g", FLAGS(ROOT_FLAG, SIZE_FLAG), 0, 0,
	  COMMAND_NO_CONTEXT, cmd_grow },
	{ "pool inspect", NULL, "[OPTIONS]",
	  "Show the pool's size and free space, in bytes",
	  "sudo swarm pool inspect --format '{{.Free}}'",
	  FLAGS(FLAG("format", 'f', FLAG_STRING,
		     "Print with a Go template (default json)"),
		ROOT_FLAG),
	  0, 0, COMMAND_NO_CONTEXT, cmd_inspect },
	{ "pool rm", "pool remove", "[OPTIONS]",
	  "Move all volumes back to the disk, and remove the pool",
	  "sudo swarm pool rm", FLAGS(FORCE_FLAG, ROOT_FLAG), 0, 0,
	  COMMAND_NO_CONTEXT, cmd_rm },
	{ 0 },
};
