/*
 * cmd_cp.c - swarm cp: copies files between this computer and a container.
 * Paths are interpreted, including their existence and ending, as in "docker
 * cp".
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "exec/archive/tar_writer.h"
#include "net/cli/container/container.h"
#include "net/cli/container/copy.h"
#include "net/cli/rows.h"

#define SHOW_NS (100 * NS_PER_MS)

/* ---- the arguments --------------------------------------------------- */

/* "web.1:/etc" names a container, "./a:b" and "/a:b" do not. */
static void
split(struct cli *cli, const char *arg, struct copy_end *ret)
{
	const char *colon = strchr(arg, ':');

	*ret = (struct copy_end){ .path = arg, .given = arg };
	if (arg[0] == '/' || arg[0] == '.' || colon == NULL)
		return;
	ret->container = arena_strndup(&cli->arena, arg, (size_t)(colon - arg));
	ret->path = colon + 1;
}

static int
read_ends(struct copy *c, const struct parsed *p, struct err *e)
{
	split(c->cli, p->args.v[0], &c->from);
	split(c->cli, p->args.v[1], &c->to);
	if (c->from.container == NULL && c->to.container == NULL)
		return err_set(e, -EINVAL,
			       "must specify at least one container source");
	if (c->from.container != NULL && c->to.container != NULL)
		return err_set(e, -EINVAL,
			       "copying between containers is not supported");
	if (*c->from.path == '\0' || *c->to.path == '\0')
		return err_set(e, -EINVAL,
			       "path cannot be empty: want CONTAINER:PATH");
	return container_named(c->cli,
			       c->from.container != NULL ? c->from.container
							 : c->to.container,
			       &c->id, e);
}

/* ---- progress -------------------------------------------------------- */

void
copy_show(struct copy *c, size_t len)
{
	int64_t now = c->cli->clock_ns(c->cli);
	char size[TIME_TEXT_MAX];

	c->bytes += len;
	if (c->quiet || now - c->shown_ns < SHOW_NS)
		return;
	c->shown_ns = now;
	size_human(c->bytes, size);
	fprintf(c->cli->err, "\r\x1b[KCopying %s container - %s",
		c->from.container != NULL ? "from" : "to", size);
	fflush(c->cli->err);
}

static void
show_end(const struct copy *c, int rc)
{
	char size[TIME_TEXT_MAX];

	if (c->quiet)
		return;
	size_human(c->bytes, size);
	fputs("\r\x1b[K", c->cli->err);
	if (rc < 0)
		return;
	fprintf(c->cli->err, "Successfully copied %s to ", size);
	cli_put(c->cli->err, c->to.given);
	fputc('\n', c->cli->err);
}

/* ---- the command ----------------------------------------------------- */

static int
cmd_cp(struct cli *cli, const struct parsed *p)
{
	struct copy c = {
		.cli = cli,
		.follow = flag_bool(p, "follow-link"),
		.archive = flag_bool(p, "archive"),
		.quiet = flag_bool(p, "quiet") || !cli->err_tty ||
			 str_eq(p->args.v[1], "-"),
	};
	struct err e;
	int rc = read_ends(&c, p, &e);

	if (rc < 0)
		return cli_fail_err(cli, &e);
	rc = c.from.container != NULL ? copy_from(&c, &e) : copy_to(&c, &e);
	show_end(&c, rc);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &e);
}

static const struct flag cp_flags[] = {
	FLAG("archive", 'a', FLAG_BOOL,
	     "When copying in, make the container's user own the files; when "
	     "copying out as root, preserve their owners"),
	FLAG("follow-link", 'L', FLAG_BOOL,
	     "If the source is a symbolic link, copy its target"),
	FLAG("quiet", 'q', FLAG_BOOL, "Show no progress on the terminal"),
};

const struct command cp_commands[] = {
	{ "cp", "container cp",
	  "[OPTIONS] CONTAINER:SRC_PATH|SRC_PATH|- "
	  "DEST_PATH|-|CONTAINER:DEST_PATH",
	  "Copy files into or out of a container; - is a tar stream",
	  "swarm cp web.1:/etc/hosts .", FLAG_ARRAY(cp_flags), 2, 2, 0,
	  cmd_cp },
	{ 0 },
};
