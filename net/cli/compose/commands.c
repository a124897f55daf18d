/* commands.c - the group "swarm compose" with its flags, and its version. */
#include <errno.h>

#include "core/base/str.h"
#include "net/cli/compose/verb.h"

static int
ansi_check(const char *value, struct err *e)
{
	if (str_eq(value, "auto") || str_eq(value, "never") ||
	    str_eq(value, "always"))
		return 0;
	return err_set(e, -EINVAL, "want auto, never or always");
}

static int
progress_check(const char *value, struct err *e)
{
	if (str_eq(value, "auto") || str_eq(value, "tty") ||
	    str_eq(value, "plain") || str_eq(value, "quiet"))
		return 0;
	return err_set(e, -EINVAL,
		       "want auto, tty, plain or quiet; for JSON, use \"swarm "
		       "stack history --format json\"");
}

static int
parallel_check(const char *value, struct err *e)
{
	return str_eq(value, "-1")
		       ? 0
		       : err_set(e, -EINVAL,
				 "the nodes pull and start independently, so "
				 "only -1 is supported");
}

static int
cmd_version(struct cli *cli, const struct parsed *p)
{
	const char *version = str_or(
		cli->hooks != NULL ? cli->hooks->version : NULL, "unknown");
	const char *format = flag_str(p, "format");

	if (flag_bool(p, "short"))
		fprintf(cli->out, "%s\n", version);
	else if (str_eq(format, "json"))
		fprintf(cli->out, "{\"version\":\"%s\"}\n", version);
	else if (str_eq(format, "pretty"))
		fprintf(cli->out, "Swarm Compose version %s\n", version);
	else
		return cli_fail(cli, "--format takes pretty or json");
	return CLI_OK;
}

static const struct flag group_flags[] = {
	FLAG("all-resources", 0, FLAG_BOOL,
	     "With config and down: include the objects that no service uses"),
	TYPED("ansi", 0, FLAG_STRING, NULL,
	      "When to use ANSI control characters: \"auto\", \"never\" or "
	      "\"always\" (default $COMPOSE_ANSI, else auto)",
	      ansi_check),
	REFUSED_FLAG("compatibility", 0, FLAG_BOOL,
		     "the keys under \"deploy\" always apply, and container "
		     "names always follow Compose v2; omit the flag"),
	FLAG("dry-run", 0, FLAG_BOOL, "Only show what would change"),
	FLAG("env-file", 0, FLAG_LIST,
	     "File with values for the variables (default $COMPOSE_ENV_FILES, "
	     "else .env in the project's directory)"),
	TYPED("file", 'f', FLAG_LIST, "file",
	      "Compose file, or - for standard input; a later one overrides an "
	      "earlier one (default $COMPOSE_FILE, else compose.yaml and its "
	      "override file)",
	      NULL),
	TYPED("parallel", 0, FLAG_I64, NULL,
	      "Limit of concurrent operations; only -1, no limit, is accepted",
	      parallel_check),
	FLAG("profile", 0, FLAG_LIST,
	     "Enable the services of this profile (default $COMPOSE_PROFILES)"),
	TYPED("progress", 0, FLAG_STRING, NULL,
	      "How to show progress: \"auto\", \"tty\", \"plain\" or \"quiet\" "
	      "(default $COMPOSE_PROGRESS, else auto)",
	      progress_check),
	TYPED("project-archive", 0, FLAG_STRING, "file",
	      "Read the project's files from this tar archive; - is standard "
	      "input",
	      NULL),
	TYPED("project-directory", 0, FLAG_STRING, "file",
	      "Base directory for relative paths (default the directory of the "
	      "first compose file)",
	      NULL),
	TYPED("project-name", 'p', FLAG_STRING, "stack",
	      "Name of the project (default $COMPOSE_PROJECT_NAME, the key "
	      "name, or the directory's name)",
	      NULL),
};

const struct command compose_commands[] = {
	{ "compose", NULL, "",
	  "Run a compose project, with Docker Compose's commands",
	  "swarm compose up -d", FLAG_ARRAY(group_flags), 0, 0, COMMAND_GROUP,
	  NULL },
	{ "compose version", NULL, "[OPTIONS]",
	  "Print the version of this program", "swarm compose version --short",
	  FLAGS(PRESET("format", 'f', FLAG_STRING, "pretty",
		       "Print it as \"pretty\" text or as \"json\""),
		FLAG("short", 0, FLAG_BOOL, "Print only the number")),
	  0, 0, COMMAND_NO_CONTEXT, cmd_version },
	{ 0 },
};
