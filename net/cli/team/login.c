/*
 * login.c - the forced command of users' keys (core/protocol/user_keys.h).
 *
 * "swarm system login ID" can act as any user, so it reads nothing that the
 * client has sent. It starts "swarm system confined", which drops access to all
 * files, programs and sockets, and only then reads and runs the client's
 * command. The confined process asks its parent for each connection to the
 * daemon. The parent also kills it when the user's rights are revoked.
 */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/team/ssh_command.h"
#include "core/model/team/user.h"
#include "exec/os/clock.h"
#include "exec/os/confine.h"
#include "exec/os/fs.h"
#include "exec/os/pass_fd.h"
#include "exec/os/spawn.h"
#include "net/cli/rows.h"
#include "net/cli/team/login.h"
#include "net/cli/tree.h"
#include "core/base/time_text.h"
#include "net/cli/stack/files.h"

#define PARENT_FD 3
/* A session survives an election, and a restart of the daemon. */
#define ABSENCE_MS 10000
#define ANSWER_MS 5000
#define BRIEF_NS                                                               \
	(NS_PER_S * 3600) /* such a key is for one job, and needs no warning   \
			   */
#define MEMORY_MAX (UINT64_C(512) << 20) /* of a command */

/* ---- the parent ---------------------------------------------------------- */

struct login {
	struct cli plain; /* for the users' socket */
	const char *line; /* with which each connection begins */
	struct http_client *watch;
	uint64_t confirmed_ms;
	struct arena *a;
	struct user_spec user; /* as of the last answer, in a */
	struct err why;	       /* the last check has failed */
};

static int
connect_as_user(void *ctx, const char *host, struct err *e)
{
	struct login *l = ctx;
	own_fd int fd = cli_connect(&l->plain, e);

	(void)host;
	if (fd >= 0 && fs_write_all(fd, l->line, strlen(l->line)) < 0)
		return err_set(e, -ECONNREFUSED,
			       "The connection to the daemon was lost.");
	return fs_take(&fd);
}

/* An open shell or log stream must not survive the user's right to it. */
static bool
keeps_rights(struct login *l, struct buf *answer)
{
	owned(arena_fini) struct arena a = { 0 };
	struct user_spec now;

	if (model_json_read(&user_spec_type, buf_cstr(answer), answer->len, &a,
			    &now, &l->why) < 0)
		return false;
	if (l->user.role != 0 && user_has_lost_rights(&l->user, &now)) {
		err_set(&l->why, -EACCES,
			"The permissions of %s have changed: run the command "
			"again.",
			now.name);
		return false;
	}
	if (!model_equal(&user_spec_type, &l->user, &now))
		model_copy(&user_spec_type, &now, l->a, &l->user);
	return true;
}

/* Returns the HTTP status, or -errno. */
static int
ask_for_user(struct login *l)
{
	const struct http_exchange x = { "GET", "/swarm/user",
					 .silence_ms = ANSWER_MS };
	owned(buf_fini) struct buf body = { 0 };
	const int status = http_exchange(l->watch, &x, &body, &l->why);
	json_auto_t *said = json_loads(buf_cstr(&body), 0, NULL);

	if (status == 200 && !keeps_rights(l, &body))
		return 401;
	if (status == 200)
		l->confirmed_ms = clock_mono_ms();
	else if (status > 0)
		err_set(&l->why, -EACCES, "Error response from daemon: %s",
			tree_str(said, "message"));
	return status;
}

static bool
is_still_user(struct login *l)
{
	const int status = ask_for_user(l);

	return status == 200 ||
	       (status != 401 &&
		clock_mono_ms() - l->confirmed_ms < ABSENCE_MS);
}

/* Returns false if the child has closed its end. */
static bool
give_connection(struct login *l, int child)
{
	struct err e = { 0 };
	own_fd int fd = -1;
	char wish;

	if (read(child, &wish, 1) != 1)
		return false;
	fd = connect_as_user(l, NULL, &e);
	(void)fd_send(child, e.msg, strlen(e.msg) + 1, &fd, fd >= 0);
	return true;
}

/* Returns false if the child must be killed. Without a terminal, sshd sends no
 * signal when its client disconnects. */
static bool
serve(struct login *l, int child)
{
	struct pollfd v[] = { { child, POLLIN, 0 }, { STDOUT_FILENO, 0, 0 } };
	uint64_t next_ms = clock_mono_ms() + LOGIN_CHECK_MS;

	for (;;) {
		(void)poll(v, ARRAY_LEN(v), LOGIN_CHECK_MS);
		if (v[0].revents != 0 && !give_connection(l, child))
			return true;
		if (v[1].revents != 0)
			return false;
		if (clock_mono_ms() < next_ms)
			continue;
		if (!is_still_user(l))
			return false;
		next_ms = clock_mono_ms() + LOGIN_CHECK_MS;
	}
}

static int
run_confined(struct cli *cli, struct login *l)
{
	const char *const argv[] = { "swarm", "system", "confined", NULL };
	const struct sigaction ignore = { .sa_handler = SIG_IGN };
	int ends[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return cli_fail(cli, "Cannot start the command: %s.",
				strerror(errno));
	pid = spawn(argv,
		    &(struct spawn){ .fds = { 0, 1, 2 },
				     .death_signal = SIGKILL,
				     .fourth_fd = ends[1],
				     .program = SPAWN_SELF,
				     .keeps_env = true },
		    &l->why);
	(void)close(ends[1]);
	(void)sigaction(SIGINT, &ignore, NULL); /* it is for the child */
	if (pid > 0 && serve(l, ends[0]))
		return spawn_wait(pid);
	if (pid > 0 && kill(pid, SIGKILL) == 0)
		(void)spawn_wait(pid);
	return cli_fail_err(cli, &l->why);
}

static void
warn_of_expiry(struct cli *cli, const struct user_spec *u)
{
	char when[TIME_TEXT_MAX];

	time_format(u->expires_at / NS_PER_S * NS_PER_S, when);
	if (user_has_expired(u, clock_wall_ns() + USER_WARNING_NS) &&
	    !user_has_expired(u, clock_wall_ns() + BRIEF_NS))
		fprintf(cli->err,
			"The access of %s expires at %s: an admin can extend "
			"it by \"swarm user update --expires 90d %s\".\n",
			u->name, when, u->name);
}

static int
cmd_login(struct cli *cli, const struct parsed *p)
{
	const char *from = str_or(getenv("SSH_CONNECTION"), "unknown");
	struct login l = { *cli,
			   arena_printf(&cli->arena, "%s %.*s\n", p->args.v[0],
					(int)strcspn(from, " \n"), from),
			   .confirmed_ms = clock_mono_ms(), .a = &cli->arena };
	int status, rc;

	if (http_client_new(USER_ACCOUNT,
			    &(struct http_dial){ connect_as_user, &l },
			    &l.watch, &l.why) < 0)
		return cli_fail_err(cli, &l.why);
	while ((status = ask_for_user(&l)) != 200 && status != 401 &&
	       clock_mono_ms() - l.confirmed_ms < ANSWER_MS)
		(void)poll(NULL, 0, LOGIN_CHECK_MS);
	warn_of_expiry(cli, &l.user);
	rc = status == 200 ? run_confined(cli, &l) : cli_fail_err(cli, &l.why);
	http_client_free(l.watch);
	return rc;
}

/* ---- the child ----------------------------------------------------------- */

static int
ask_parent(struct err *e)
{
	static pthread_mutex_t turn = PTHREAD_MUTEX_INITIALIZER;
	size_t count = 0;
	int fd = -1;

	err_set(e, -ECONNREFUSED, "The session has ended.");
	(void)pthread_mutex_lock(&turn);
	if (write(PARENT_FD, "", 1) == 1)
		(void)fd_receive(PARENT_FD, e->msg, sizeof(e->msg) - 1, &fd, 1,
				 &count);
	(void)pthread_mutex_unlock(&turn);
	return count == 1 ? fd : -ECONNREFUSED;
}

static int
confine(struct err *e)
{
	const struct rlimit memory = { MEMORY_MAX, MEMORY_MAX },
			    none = { 0, 0 };

	(void)setrlimit(RLIMIT_DATA, &memory); /* lowering cannot fail */
	(void)setrlimit(RLIMIT_FSIZE, &memory);
	(void)setrlimit(RLIMIT_CORE, &none);
	environ[0] = NULL; /* clearenv() would leave no list */
	return confine_to_descriptors(e);
}

/* Returns a new copy each time, because the parser overwrites secrets. */
static char **
argv_of(const struct ssh_command *c, struct arena *a)
{
	char **argv = arena_array(a, c->words.count + 2, sizeof(*argv));

	argv[0] = arena_strdup(a, "swarm");
	for (uint32_t i = 0; i < c->words.count; i++)
		argv[i + 1] = arena_strdup(a, c->words.v[i]);
	return argv;
}

static int
run_words(struct cli *cli, const struct ssh_command *c)
{
	struct cli_hooks hooks = *cli->hooks;
	const struct cli_hooks *own = cli->hooks;
	int rc;

	for (uint32_t i = 0; i < c->variables.count; i++)
		(void)setenv(c->variables.v[i].key, c->variables.v[i].value, 1);
	hooks.daemon_main = NULL;
	hooks.start_daemon = NULL;
	cli->hooks = &hooks;
	cli->host = "ssh://" USER_ACCOUNT;
	cli->connect = ask_parent;
	rc = cli_run(cli, (int)c->words.count + 1, argv_of(c, &cli->arena));
	cli->hooks = own;
	return rc;
}

static int
run_if_possible(struct cli *cli, const struct ssh_command *c)
{
	const char *ignored;
	struct parsed p;
	struct err e;
	int rc;

	if (command_parse((int)c->words.count + 1, argv_of(c, &cli->arena),
			  &cli->arena, &p, &ignored) != 0 ||
	    p.command == NULL || p.help)
		return run_words(cli, c);
	if (login_check_command(&p, &cli->arena, &e) < 0)
		return cli_fail_err(cli, &e);
	rc = run_words(cli, c);
	if (rc == CLI_FAILED)
		login_explain_failure(&p, cli->err);
	return rc;
}

static int
cmd_confined(struct cli *cli, const struct parsed *p)
{
	const char *text = str_or(getenv("SSH_ORIGINAL_COMMAND"), "");
	struct ssh_command c;
	struct err e;

	(void)p;
	if (strstr(text, "--archive") != NULL)
		files_prepare_archive();
	if (confine(&e) < 0)
		return cli_fail_err(cli, &e);
	if (ssh_command_read(text, &cli->arena, &c, &e) < 0)
		return cli_fail(cli, "The command is invalid: %s.", e.msg);
	return run_if_possible(cli, &c);
}

const struct command ssh_login_commands[] = {
	{ "system login", NULL, "USER-ID",
	  "Run an ssh command with a user's permissions; used by sshd",
	  "swarm system login ID", NO_FLAGS, 1, 1,
	  COMMAND_HIDDEN | COMMAND_NO_CONTEXT, cmd_login },
	{ "system confined", NULL, "", "The child process of 'system login'",
	  "swarm system confined", NO_FLAGS, 0, 0,
	  COMMAND_HIDDEN | COMMAND_NO_CONTEXT, cmd_confined },
	{ 0 },
};
