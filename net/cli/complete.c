/* complete.c - generates the bash completion from the command table. */
#include "net/cli/command.h"

#include <string.h>
#include <strings.h>

#include "core/base/str.h"

#define HIDDEN (COMMAND_HIDDEN | COMMAND_NOT_YET)

static bool
listed(const struct command *c)
{
	return !(c->marks & HIDDEN);
}

/* Prints the commands of a group; "" is the top level. */
static void
put_commands(FILE *out, const char *group)
{
	size_t len = strlen(group);
	const struct command *c;

	for (size_t i = 0; (c = command_at(i)) != NULL; i++) {
		const char *path = c->path;

		if (!listed(c))
			continue;
		if (len > 0 &&
		    (strncmp(path, group, len) != 0 || path[len] != ' '))
			continue;
		if (strchr(path + len + 1, ' ') != NULL)
			continue;
		fprintf(out, " %s", len > 0 ? path + len + 1 : path);
	}
}

static void
put_flags(FILE *out, const struct flag *flags, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (!(flags[i].marks & (FLAG_HIDDEN | FLAG_NOT_YET)))
			fprintf(out, " --%s", flags[i].name);
	fputs(" --help", out);
}

/* ---- values ---------------------------------------------------------- */

#define SERVICES "swarm service ls --format '{{.Name}}'"
#define NODES "swarm node ls --format '{{.Hostname}}'"
#define NETWORKS "swarm network ls --format '{{.Name}}'"
#define IMAGES "swarm image ls --format '{{.Repository}}:{{.Tag}}'"
#define SECRETS "swarm secret ls --format '{{.Name}}'"
#define CONFIGS "swarm config ls --format '{{.Name}}'"
#define FILES ""

/* Returns true for "secret create" and SECRET: it wants a new name. */
static bool
creates(const struct command *c, const char *kind)
{
	size_t len = strlen(kind);

	return strncasecmp(c->path, kind, len) == 0 &&
	       str_eq(c->path + len, " create");
}

/* Returns the command that lists possible arguments, or NULL. */
static const char *
argument_query(const struct command *c)
{
	static const char *const rows[][2] = {
		{ "SERVICE", SERVICES },
		{ "NODE", NODES },
		{ "NETWORK", NETWORKS },
		{ "VOLUME", "swarm volume ls -q" },
		{ "SECRET", SECRETS },
		{ "CONFIG", CONFIGS },
		{ "STACK", "swarm stack ls --format '{{.Name}}'" },
		{ "CONTAINER", "swarm ps --format '{{.Names}}'" },
		{ "IMAGE", IMAGES },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (strstr(c->usage, rows[i][0]) != NULL)
			return creates(c, rows[i][0]) ? NULL : rows[i][1];
	return NULL;
}

/* Returns the command that lists a flag's possible values, or NULL if they are
 * unknown. */
static const char *
value_query(const struct flag *f)
{
	static const char *const rows[][2] = {
		{ "network", NETWORKS },
		{ "network-add", NETWORKS },
		{ "network-rm", NETWORKS },
		{ "secret", SECRETS },
		{ "secret-add", SECRETS },
		{ "secret-rm", SECRETS },
		{ "config", CONFIGS },
		{ "config-add", CONFIGS },
		{ "config-rm", CONFIGS },
		{ "compose-file", FILES },
		{ "image", IMAGES },
		{ "node", NODES },
		{ "credentials", FILES },
		{ "env-file", FILES },
		{ "token-file", FILES },
		{ "input", FILES },
		{ "ca-cert", FILES },
		{ "ca-key", FILES },
		{ "endpoint-mode", "echo vip dnsrr" },
		{ "log-driver",
		  "echo json-file syslog journald gelf fluentd none" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (str_eq(f->name, rows[i][0]))
			return rows[i][1];
	return NULL;
}

/*
 * Extracts a flag's possible values, which its help has in quotes, as "active
 * pause drain". Returns false if the help does not list any.
 */
static bool
words_of_help(const char *help, struct buf *ret)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz-";
	unsigned count = 0;

	buf_clear(ret);
	for (const char *at = strchr(help, '"'); at != NULL; count++) {
		size_t len = strspn(at + 1, letters);

		if (len == 0 || at[len + 1] != '"')
			return false;
		buf_printf(ret, "%s%.*s", count > 0 ? " " : "", (int)len,
			   at + 1);
		at = strchr(at + len + 2, '"');
	}
	return count > 1;
}

static void
put_flag_names(FILE *out, const struct flag *f)
{
	fprintf(out, "--%s", f->name);
	if (f->letter != 0)
		fprintf(out, " | -%c", f->letter);
}

static bool
takes_value(const struct flag *f)
{
	return f->kind != FLAG_BOOL && !(f->marks & FLAG_NOT_YET);
}

/* Prints the case that completes f's value. Returns false if f has none. With
 * out NULL, prints nothing. */
static bool
put_value(FILE *out, const struct flag *f, struct buf *words)
{
	const char *query = value_query(f);

	if (!words_of_help(f->help, words) && query == NULL)
		return false;
	if (out == NULL)
		return true;
	fputs("\t\t", out);
	put_flag_names(out, f);
	if (query == NULL)
		fprintf(out, ") words='%s' ;;\n", buf_cstr(words));
	else if (*query == '\0') /* bash completes file names itself */
		fputs(") ;;\n", out);
	else
		fprintf(out, ") words=$(%s 2>/dev/null) ;;\n", query);
	return true;
}

/* If a flag's values are unknown, do not offer file names either. */
static void
put_values(FILE *out, const struct command *c)
{
	size_t count = c->flag_count;
	const char *joint = "\t\t";
	struct buf words = { 0 };

	for (size_t i = 0; i < count; i++)
		if (takes_value(&c->flags[i]))
			(void)put_value(out, &c->flags[i], &words);
	for (size_t i = 0; i < count; i++) {
		if (!takes_value(&c->flags[i]) ||
		    put_value(NULL, &c->flags[i], &words))
			continue;
		fputs(joint, out);
		put_flag_names(out, &c->flags[i]);
		joint = " | ";
	}
	if (joint[0] != '\t')
		fputs(") compopt +o default 2>/dev/null ;;\n", out);
	buf_fini(&words);
}

static void
put_case(FILE *out, const struct command *c, const char *path, size_t len)
{
	const char *query = argument_query(c);

	fprintf(out, "\t'%.*s')\n\t\tcase $prev in\n", (int)len, path);
	put_values(out, c);
	fputs("\t\t*)\n\t\t\tflags='", out);
	put_flags(out, c->flags, c->flag_count);
	fputs("'\n", out);
	if (query != NULL)
		fprintf(out,
			"\t\t\t[[ $cur == -* ]] || "
			"words=$(%s 2>/dev/null)\n",
			query);
	if (str_eq(c->path, "completion"))
		fputs("\t\t\twords=bash\n", out);
	if (str_eq(c->path, "join-token"))
		fputs("\t\t\twords='worker manager'\n", out);
	fputs("\t\t\t;;\n\t\tesac\n\t\t;;\n", out);
}

static void
put_cases(FILE *out, const struct command *c)
{
	const char *alias = c->aliases;

	if (c->marks & COMMAND_GROUP) {
		fprintf(out, "\t'%s')\n\t\twords='", c->path);
		put_commands(out, c->path);
		fputs("'\n\t\tflags=' --help'\n\t\t;;\n", out);
		return;
	}
	put_case(out, c, c->path, strlen(c->path));
	while (alias != NULL && *alias != '\0') {
		size_t n = strcspn(alias, ",");

		put_case(out, c, alias, n);
		alias += n;
		alias += strspn(alias, ", ");
	}
}

/* Prints the groups as a pattern, "'image'|'node'": their commands have one
 * more word. */
static void
put_group_pattern(FILE *out)
{
	const char *joint = "";
	const struct command *c;

	for (size_t i = 0; (c = command_at(i)) != NULL; i++)
		if (c->marks & COMMAND_GROUP) {
			fprintf(out, "%s'%s'", joint, c->path);
			joint = "|";
		}
}

void
complete_bash(FILE *out)
{
	const struct command *c;

	fputs("# bash completion for swarm; made by 'swarm completion bash'\n"
	      "_swarm() {\n"
	      "\tlocal cur=${COMP_WORDS[COMP_CWORD]} path= words= flags= i w\n"
	      "\tlocal prev=${COMP_WORDS[COMP_CWORD - 1]}\n"
	      "\t# \"--flag=value\" comes as three words\n"
	      "\t[ \"$cur\" = = ] && cur=\n"
	      "\t[ \"$prev\" = = ] && prev=${COMP_WORDS[COMP_CWORD - 2]}\n"
	      "\tfor ((i = 1; i < COMP_CWORD; i++)); do\n"
	      "\t\tw=${COMP_WORDS[i]}\n"
	      "\t\tcase $w in\n"
	      "\t\t-H | --host) [ -z \"$path\" ] && i=$((i + 1)) ;;\n"
	      "\t\t-*) ;;\n"
	      "\t\t*)\n"
	      "\t\t\tcase $path in\n"
	      "\t\t\t'') [ \"$w\" = swarm ] || path=$w ;;\n\t\t\t",
	      out);
	put_group_pattern(out);
	fputs(") path=\"$path $w\" ;;\n"
	      "\t\t\tesac\n"
	      "\t\t\t;;\n"
	      "\t\tesac\n"
	      "\tdone\n"
	      "\tcase $path in\n"
	      "\t'')\n\t\twords='",
	      out);
	put_commands(out, "");
	fputs("'\n\t\tflags='", out);
	put_flags(out, global_flags, global_flag_count);
	fputs("'\n\t\t;;\n", out);
	for (size_t i = 0; (c = command_at(i)) != NULL; i++)
		if (listed(c))
			put_cases(out, c);
	/*
	 * Object names come from other hosts. compgen -W would expand them, and
	 * the completed line is executed when the user presses Enter. So
	 * compare names literally, and do not offer names with characters that
	 * are special to the shell.
	 */
	fputs("\tesac\n"
	      "\t[[ $cur == -* && -n $flags ]] && words=$flags\n"
	      "\tCOMPREPLY=()\n"
	      "\twhile read -r w; do\n"
	      "\t\tcase $w in\n"
	      "\t\t'' | *[!A-Za-z0-9_.:/@-]*) ;;\n"
	      "\t\t\"$cur\"*) COMPREPLY+=(\"$w\") ;;\n"
	      "\t\tesac\n"
	      "\tdone <<<\"${words// /$'\\n'}\"\n"
	      "}\n"
	      "complete -o default -F _swarm swarm\n",
	      out);
}
