/* unavailable.c - commands that cannot work through "ssh swarm-api@HOST", where
 * they have no files, programs or sockets; and what to use instead. */
#include <errno.h>

#include "core/base/str.h"
#include "net/cli/team/login.h"
#include "net/cli/text_file.h"

#define CLIENT                                                                 \
	"Run it with swarm on your own computer; on macOS or Windows, "        \
	"etc/client/install.sh installs that."
#define ON_HOST "Log in to the host with your own account, and run it there."

struct unavailable {
	const char *command; /* its path, or the group's; NULL: any */
	const char *flag;    /* only with this flag; or NULL */
	const char *why, *instead;
};

/* clang-format off */
static const struct unavailable rows[] = {
	{ "node add", NULL, "logs in to other hosts", CLIENT },
	{ "init", "install", "logs in to another host", CLIENT },
	{ "ssh", NULL, "logs in to another host",
	  "Use ssh itself; \"node ls\" lists the hosts." },
	{ "ui", NULL, "opens a port on your computer",
	  CLIENT " With an account on a manager, you can also run \"ssh -L "
	  "8099:127.0.0.1:8099 ME@HOST swarm ui -p 8099 --no-open\"." },
	{ "port-forward", NULL, "opens a port on your computer", CLIENT },
	{ "upgrade start", NULL, "reads packages on your computer", CLIENT },
	{ "context", NULL, "keeps a file on your computer",
	  "Here, the ssh address chooses the cluster." },
	{ "login", NULL, "keeps a file on your computer",
	  "Use \"registry add\", which stores the login in the cluster." },
	{ "logout", NULL, "keeps a file on your computer",
	  "Use \"registry rm\"." },
	{ "pool", NULL, "changes the host's disks", ON_HOST },
	{ "daemon", NULL, "runs on the host itself", ON_HOST },
	{ NULL, "build", "builds images on your computer",
	  CLIENT " Or send a built image: \"docker save IMAGE | ssh "
	  "swarm-api@HOST image load\"." },
	{ NULL, "from-docker", "calls Docker on your computer", CLIENT },
};
/* clang-format on */

static const struct flag *
given_flag(const struct parsed *p, const char *name)
{
	for (size_t i = 0; i < p->command->flag_count; i++)
		if (p->flags[i].given &&
		    str_eq(p->command->flags[i].name, name))
			return &p->command->flags[i];
	return NULL;
}

static bool
matches(const struct unavailable *row, const struct parsed *p, struct arena *a)
{
	const char *path = p->command->path;
	const struct flag *f =
		row->flag != NULL ? given_flag(p, row->flag) : NULL;

	if (row->flag != NULL &&
	    (f == NULL || (f->kind == FLAG_BOOL && !flag_bool(p, f->name))))
		return false;
	return row->command == NULL || str_eq(path, row->command) ||
	       str_starts(path, arena_printf(a, "%s ", row->command));
}

int
login_check_command(const struct parsed *p, struct arena *a, struct err *e)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (matches(&rows[i], p, a))
			return err_set(e, -ENOTSUP,
				       "\"%s%s%s\" does not work through ssh "
				       "swarm-api@HOST, because it %s. %s",
				       p->command->path,
				       rows[i].flag != NULL ? " --" : "",
				       str_or(rows[i].flag, ""), rows[i].why,
				       rows[i].instead);
	return 0;
}

/* With --archive, the other files are found in the archive. */
static bool
names_file(const struct parsed *p)
{
	const char *path = p->command->path;

	if (given_flag(p, "archive") != NULL)
		return !str_eq(flag_str(p, "archive"), "-");
	for (size_t i = 0; i < p->command->flag_count; i++)
		for (uint32_t k = 0; k < p->flags[i].values.count; k++)
			if (flag_takes_file(&p->command->flags[i]) &&
			    !str_eq(p->flags[i].values.v[k], "-"))
				return true;
	return p->args.count == 2 && !str_eq(p->args.v[0], "-") &&
	       !str_eq(p->args.v[1], "-") &&
	       (str_eq(path, "cp") || str_eq(path, "secret create") ||
		str_eq(path, "config create"));
}

void
login_explain_failure(const struct parsed *p, FILE *to)
{
	if (names_file(p))
		fputs("Through ssh swarm-api@HOST, a command cannot open "
		      "files. "
		      "Use standard input or output instead: give \"-\" as the "
		      "file name, and redirect with < or >.\n",
		      to);
}
