/*
 * complete.c - swarm completion. The script of each shell passes the line to
 * the hidden command "complete", which prints a line for each candidate: the
 * word, a tab, and a description. It exits with 0 if a file's name may fit.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/embed.h"
#include "core/base/str.h"
#include "net/cli/rows.h"
#include "net/cli/text_file.h"
#include "net/cli/stack/stack.h"

#define LOWER "abcdefghijklmnopqrstuvwxyz-"
#define HARMLESS LOWER "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.:/@"

EMBED_TEXT(bash_completion, "net/cli/complete.bash")
EMBED_TEXT(fish_completion, "net/cli/complete.fish")
EMBED_TEXT(zsh_completion, "net/cli/complete.zsh")

struct line {
	struct cli *cli;
	struct strings global;	   /* the words before the command */
	struct command command;	   /* at first the program, as a group */
	const struct flag *flag;   /* whose value is next; or NULL */
	const char *before, *word; /* "--role=" and "man" */
	const char *stack;	   /* the value of --stack; or NULL */
};

/* Names come from other hosts, and the shell executes the completed line. So a
 * name with a character that is special to a shell is not offered. */
static void
offer(const struct line *l, const char *word, const char *help)
{
	if (!str_empty(word) && str_starts(word, l->word) &&
	    word[strspn(word, HARMLESS)] == '\0')
		fprintf(l->cli->out, "%s%s\t%s\n", l->before, word, help);
}

static void
offer_each(const struct line *l, const char *words, const char *separator)
{
	for (char *rest = arena_strdup(&l->cli->arena, words); rest != NULL;)
		offer(l, strsep(&rest, separator), "");
}

/* ---- the names of objects -------------------------------------------- */

static const struct kind {
	const char *usage, *group, *format;
} kinds[] = {
	{ "SERVICE", "service", "{{.Name}}" },
	{ "NODE", "node", "{{.Hostname}}" },
	{ "NETWORK", "network", "{{.Name}}" },
	{ "VOLUME", "volume", "{{.Name}}" },
	{ "SECRET", "secret", "{{.Name}}" },
	{ "CONFIG", "config", "{{.Name}}" },
	{ "STACK", "stack", "{{.Name}}" },
	{ "CONTAINER", "container", "{{.Names}}" },
	{ "IMAGE", "image", "{{.Repository}}:{{.Tag}}" },
};

/* Returns the output of a command, from the daemon that the line names. more
 * ends with NULL. */
static const char *
output_of(const struct line *l, const char *const *more)
{
	struct strings argv = l->global;
	struct cli *cli = l->cli;
	FILE *out = cli->out;
	char *names = NULL;
	const char *ret;
	size_t len;

	for (; *more != NULL; more++)
		*array_add(&argv, &cli->arena) = *more;
	cli->host = cli->host_is_named ? cli->host : NULL;
	cli->out = open_memstream(&names, &len);
	if (cli->out != NULL) { /* after a failure, there are no names */
		(void)cli_run(cli, (int)argv.count, (char **)argv.v);
		(void)fclose(cli->out);
	}
	cli->out = out;
	ret = arena_strdup(&cli->arena, str_or(names, ""));
	free(names);
	return ret;
}

static void
offer_names(const struct line *l, const struct kind *k)
{
	const char *const more[] = { k->group, "ls", "--format", k->format,
				     NULL };

	offer_each(l, output_of(l, more), "\n");
}

/* Offers the services of a stack by their names in the file. */
static void
offer_members(const struct line *l)
{
	const char *more[7] = { "stack", "services", "--format", "{{.Name}}",
				"--" };
	const char *stack = l->stack, *prefix;
	struct arena *a = &l->cli->arena;
	struct err ignored;
	char *rest;

	if (stack == NULL &&
	    stack_name(l->cli, &(struct parsed){ 0 }, &stack, &ignored) < 0)
		return;
	prefix = arena_printf(a, "%s_", stack);
	more[5] = stack;
	rest = arena_strdup(a, output_of(l, more));
	while (rest != NULL) {
		const char *name = strsep(&rest, "\n");

		offer(l, name + (str_starts(name, prefix) ? strlen(prefix) : 0),
		      "");
	}
}

static bool
is_joined(const char *text, const char *head, const char *tail)
{
	return str_starts(text, head) && str_eq(text + strlen(head), tail);
}

/* "secret create" wants a new name. */
static void
offer_arguments(const struct line *l)
{
	const struct command *c = &l->command;
	size_t first = 0; /* of the kinds; 1 leaves out services */

	if (str_eq(c->path, "completion"))
		offer_each(l, c->usage, "|");
	if (str_eq(c->path, "join-token"))
		offer_each(l, "worker manager", " ");
	if (str_starts(c->path, "compose ")) {
		if (strstr(c->usage, "SERVICE") != NULL)
			offer_members(l);
		return;
	}
	if (str_starts(c->path, "stack ") &&
	    strstr(c->usage, "SERVICE") != NULL) {
		offer_members(l);
		first = l->stack == NULL ? 1 : ARRAY_LEN(kinds);
	}
	for (size_t i = first; i < ARRAY_LEN(kinds); i++) {
		if (strstr(c->usage, kinds[i].usage) == NULL)
			continue;
		if (!is_joined(c->path, kinds[i].group, " create"))
			offer_names(l, &kinds[i]);
		break;
	}
}

/* ---- the values of flags --------------------------------------------- */

/* A flag's help has its values in quotes, if there are several. */
static const char *
values_of(const struct flag *f, struct arena *a)
{
	const char *words = "";
	unsigned count = 0;

	if (str_eq(f->name, "endpoint-mode"))
		return "vip dnsrr";
	if (str_eq(f->name, "log-driver"))
		return "json-file syslog journald gelf fluentd none";
	for (const char *at = strchr(f->help, '"'); at != NULL; count++) {
		size_t len = strspn(at + 1, LOWER);

		if (len == 0 || at[len + 1] != '"')
			return "";
		words = arena_printf(a, "%s %.*s", words, (int)len, at + 1);
		at = strchr(at + len + 2, '"');
	}
	return count > 1 ? words : "";
}

/* Returns whether the value is a file. */
static bool
offer_values(const struct line *l)
{
	const char *name = l->flag->name, *type = l->flag->type;

	if (str_eq(name, "only"))
		offer_members(l);
	offer_each(l, values_of(l->flag, &l->cli->arena), " ");
	for (const struct kind *k = kinds; k < kinds + ARRAY_LEN(kinds); k++)
		if (str_eq(name, k->group) || str_eq(type, k->group) ||
		    is_joined(name, k->group, "-add") ||
		    is_joined(name, k->group, "-rm"))
			offer_names(l, k);
	return flag_takes_file(l->flag) || str_eq(name, "volume");
}

/* ---- the line -------------------------------------------------------- */

/* Returns NULL unless the word is a flag that takes a value. */
static const struct flag *
flag_of(const struct command *c, const char *word)
{
	for (size_t i = 0; i < c->flag_count; i++) {
		const struct flag *f = &c->flags[i];

		if (is_joined(word, "--", f->name) ||
		    (f->letter != 0 &&
		     str_eq(word, (char[]){ '-', f->letter, 0 })))
			return f->kind != FLAG_BOOL && !(f->marks & FLAG_ALONE)
				       ? f
				       : NULL;
	}
	return NULL;
}

/* An unknown word, as the second one of "swarm swarm init", is skipped. */
static void
take_word(struct line *l, const char *word)
{
	const char *group = l->command.path;
	const struct command *c =
		command_find(arena_printf(&l->cli->arena, "%s%s%s", group,
					  *group != '\0' ? " " : "", word));

	if (*group == '\0' && (l->flag != NULL || *word == '-'))
		*array_add(&l->global, &l->cli->arena) = word;
	if (l->flag != NULL && (str_eq(l->flag->name, "stack") ||
				str_eq(l->flag->name, "project-name")))
		l->stack = word;
	else if (str_starts(word, "--stack="))
		l->stack = strchr(word, '=') + 1;
	if (l->flag == NULL && c != NULL)
		l->command = *c;
	l->flag = l->flag == NULL ? flag_of(&l->command, word) : NULL;
}

static void
offer_flags(const struct line *l)
{
	for (size_t i = 0; i < l->command.flag_count; i++) {
		const struct flag *f = &l->command.flags[i];

		if (!(f->marks & (FLAG_HIDDEN | FLAG_NOT_YET)))
			offer(l, arena_printf(&l->cli->arena, "--%s", f->name),
			      f->help);
	}
	offer(l, "--help", "Show the options and an example");
}

static int
cmd_complete(struct cli *cli, const struct parsed *p)
{
	const char *last = p->args.v[p->args.count - 1];
	const size_t len = strcspn(last, "=");
	struct line l = { cli,
			  { p->args.v, 1 },
			  { "", .usage = "", .flags = global_flags,
			    .flag_count = global_flag_count },
			  NULL,
			  "",
			  last,
			  NULL };
	struct arena *a = &cli->arena;
	const struct command *c;

	cli->silence_ms = 2000; /* Tab must not hang the shell */
	for (uint32_t i = 1; i + 1 < p->args.count; i++)
		take_word(&l, p->args.v[i]);
	if (l.flag == NULL && *last == '-' && last[len] == '=') {
		l.flag = flag_of(&l.command, arena_strndup(a, last, len));
		l.before = arena_strndup(a, last, len + 1);
		l.word += len + 1;
		return l.flag != NULL && offer_values(&l) ? CLI_OK : CLI_FAILED;
	}
	if (l.flag != NULL)
		return offer_values(&l) ? CLI_OK : CLI_FAILED;
	for (size_t i = 0; (c = command_at(i)) != NULL; i++)
		offer(&l, help_word_in(l.command.path, c, a), c->help);
	if (*last == '-')
		offer_flags(&l);
	else
		offer_arguments(&l);
	return CLI_OK;
}

static int
cmd_completion(struct cli *cli, const struct parsed *p)
{
	static const char *const scripts[][2] = { { "bash", bash_completion },
						  { "fish", fish_completion },
						  { "zsh", zsh_completion } };

	for (size_t i = 0; i < ARRAY_LEN(scripts); i++)
		if (str_eq(p->args.v[0], scripts[i][0])) {
			fputs(scripts[i][1], cli->out);
			return CLI_OK;
		}
	return cli_fail(cli,
			"There is completion for bash, fish and zsh, but not "
			"for \"%s\".",
			p->args.v[0]);
}

const struct command completion_commands[] = {
	{ "completion", NULL, "bash|fish|zsh",
	  "Print a shell completion script",
	  "swarm completion bash >/usr/share/bash-completion/completions/swarm",
	  NO_FLAGS, 1, 1, COMMAND_NO_CONTEXT, cmd_completion },
	{ "complete", NULL, "PROGRAM WORD [WORD...]",
	  "Print the candidates for the last word of a line",
	  "swarm complete swarm service cr", NO_FLAGS, 2, ARGS_MANY,
	  COMMAND_HIDDEN | COMMAND_FLAGS_FIRST | COMMAND_NO_CONTEXT,
	  cmd_complete },
	{ 0 },
};
