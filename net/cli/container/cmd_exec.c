/* cmd_exec.c - swarm exec: runs a command in a container. */
#include <errno.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/protocol/exec.h"
#include "net/cli/container/container.h"
#include "net/cli/rows.h"
#include "net/cli/service/edit.h"
#include "net/cli/tree.h"

#define GONE_ON 0 /* the user detached; the command continues */

static int
read_config(struct cli *cli, const struct parsed *p, struct exec_config *ret,
	    struct err *e)
{
	bool detach = flag_bool(p, "detach");

	*ret = (struct exec_config){
		.attach_stdin = !detach && flag_bool(p, "interactive"),
		.attach_stdout = !detach,
		.attach_stderr = !detach,
		.tty = flag_bool(p, "tty"),
		.privileged = flag_bool(p, "privileged"),
		.hang_up = flag_bool(p, "hang-up"),
		.marks_end = true,
		.detach_keys = flag_str(p, "detach-keys"),
		.user = flag_str(p, "user"),
		.working_dir = flag_str(p, "workdir"),
		.cmd = { p->args.v + 1, p->args.count - 1 },
	};
	if (ret->attach_stdin && ret->tty && !cli->in_tty)
		return err_set(e, -ENOTTY, "the input device is not a TTY");
	return env_read(flag_list(p, "env-file"), flag_list(p, "env"),
			&cli->arena, &ret->env, e);
}

int
container_exec_new(struct cli *cli, const char *container,
		   const struct exec_config *c, const char **ret_path,
		   struct err *e)
{
	owned(buf_fini) struct buf body = { .secret = true };
	owned(buf_fini) struct buf answer = { 0 };
	json_t *tree;
	int rc;

	model_json_write(&exec_config_type, c, &body);
	rc = cli_ask(cli, "POST",
		     arena_printf(&cli->arena, "/containers/%s/exec",
				  cli_escape(cli, container)),
		     buf_cstr(&body), &answer, e);
	if (rc < 0)
		return rc;
	tree = json_loadb(answer.p, answer.len, 0, NULL);
	*ret_path = arena_printf(&cli->arena, "/exec/%s",
				 cli_escape(cli, tree_str(tree, "Id")));
	json_decref(tree);
	return 0;
}

int
container_exec_code(struct cli *cli, const char *path, int *ret, struct err *e)
{
	json_t *it = NULL;
	int rc = cli_get(cli, arena_printf(&cli->arena, "%s/json", path), &it,
			 e);

	if (rc == -ENOENT)
		return err_set(e, rc,
			       "The daemon was restarted in the meantime, so "
			       "the command's exit status is unknown.");
	if (rc == 0)
		*ret = tree_bool(it, "Running") ? GONE_ON
						: (int)tree_i64(it, "ExitCode");
	json_decref(it);
	return rc;
}

static int
start_detached(struct cli *cli, const char *path, struct err *e)
{
	owned(buf_fini) struct buf ignored = { 0 };

	return cli_ask(cli, "POST", arena_printf(&cli->arena, "%s/start", path),
		       "{\"Detach\":true}", &ignored, e);
}

int
container_exec_start(struct cli *cli, const char *path,
		     const struct exec_config *c, struct container_stream *ret,
		     struct err *e)
{
	const char *body = c->tty ? "{\"Tty\":true}" : "{}";
	const struct http_exchange x = {
		.method = "POST",
		.path = arena_printf(&cli->arena, "%s/start", path),
		.body = body,
		.len = strlen(body),
		.upgrade = true,
	};
	int rc;

	*ret = (struct container_stream){
		.fd = -1,
		.tty = c->tty,
		.input = c->attach_stdin,
		.resize = c->tty ? arena_printf(&cli->arena, "%s/resize", path)
				 : NULL,
	};
	rc = cli_exchange(cli, &x, &ret->first, e);
	if (rc == 0)
		ret->fd = http_client_take(cli->http);
	return rc;
}

/* The connection broke. Extends the message: the host cannot be reached, or the
 * command still runs. */
static int
explain_break(struct cli *cli, const char *path, struct err *e)
{
	struct err broke = *e;
	json_t *it = NULL;
	int rc = cli_get(cli, arena_printf(&cli->arena, "%s/json", path), &it,
			 e);
	bool runs = tree_bool(it, "Running");

	json_decref(it);
	if (rc < 0 && rc != -ENOENT)
		return err_wrap(e, rc, "%s", broke.msg);
	return err_set(e, -ECONNRESET, "%s%s", broke.msg,
		       runs ? "; the command keeps running" : "");
}

static int
start(struct cli *cli, const char *path, const struct exec_config *c,
      struct err *e)
{
	struct container_stream s;
	int rc = container_exec_start(cli, path, c, &s, e);

	if (rc == 0) {
		rc = container_stream_run(cli, &s, e);
		(void)close(s.fd);
		if (rc == -ECONNRESET)
			rc = explain_break(cli, path, e);
	}
	buf_fini(&s.first);
	return rc;
}

int
container_exec(struct cli *cli, const char *container,
	       const struct exec_config *c)
{
	const char *path;
	int code = CLI_OK;
	struct err e;
	int rc = container_exec_new(cli, container, c, &path, &e);

	if (rc == 0 && !c->attach_stdout)
		rc = start_detached(cli, path, &e);
	else if (rc == 0)
		rc = start(cli, path, c, &e)
			     ?: container_exec_code(cli, path, &code, &e);
	return rc < 0 ? cli_fail_err(cli, &e) : code;
}

/* Input that is a file or a pipe with data was probably meant for the command.
 * An idle pipe, as under ssh or in a pipeline's job, is not. */
static bool
has_input(const struct cli *cli)
{
	struct stat st;
	int count = 0;

	return fstat(cli->in_fd, &st) == 0 &&
	       (S_ISREG(st.st_mode) || S_ISFIFO(st.st_mode)) &&
	       ioctl(cli->in_fd, FIONREAD, &count) == 0 && count > 0;
}

static int
cmd_exec(struct cli *cli, const struct parsed *p)
{
	const char *container;
	struct exec_config c;
	struct err e;
	int code;

	if (read_config(cli, p, &c, &e) < 0 ||
	    container_named(cli, p->args.v[0], &container, &e) < 0)
		return cli_fail_err(cli, &e);
	code = container_exec(cli, container, &c);
	if (!flag_given(p, "interactive") && c.attach_stdout && has_input(cli))
		fputs("WARNING: standard input was not passed to the command; "
		      "use -i for that\n",
		      cli->err);
	return code;
}

static const struct flag exec_flags[] = {
	DETACH("the command finishes"),
	DETACH_KEYS,
	FLAG("env", 'e', FLAG_LIST, HELP_ENV),
	FLAG("env-file", 0, FLAG_LIST, HELP_ENV_FILE),
	FLAG("hang-up", 0, FLAG_BOOL,
	     "Send SIGHUP to the process if this command exits first"),
	INTERACTIVE,
	FLAG("privileged", 0, FLAG_BOOL, "Grant the process all capabilities"),
	PROCESS_FLAGS("container"),
};

const struct command exec_commands[] = {
	{ "exec", "container exec", "[OPTIONS] CONTAINER COMMAND [ARG...]",
	  "Run a command in a container, on any node",
	  "swarm exec -it web.1 sh", FLAG_ARRAY(exec_flags), 2, ARGS_MANY,
	  COMMAND_FLAGS_FIRST, cmd_exec },
	{ 0 },
};
