/* help.c - prints the help of the program and of its commands. */
#include "net/cli/command.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/model/settings.h"

#define PROGRAM_HEAD                                                           \
	"Usage:  swarm [OPTIONS] COMMAND\n\n"                                  \
	"Run services in containers on one host or many\n"
#define PROGRAM_FOOT                                                           \
	"'swarm COMMAND --help' shows a command's options and an example.\n"   \
	"'man swarm' is the manual.\n"
#define FLAGS_MAX 256  /* per command */
#define NAME_COLUMN 12 /* width of the names in a list of commands */
/* Columns by which a short last word may exceed the line. */
#define WRAP_SLOP 5
/* If less is left, the text starts on its own line ... */
#define WRAP_LEAST 24
#define BLOCK_INDENT 16 /* ... with this indentation */

static const char *
kind_word(const struct flag *f)
{
	if (f->type != NULL)
		return f->type;
	switch (f->kind) {
	case FLAG_BOOL:
		return "";
	case FLAG_STRING:
		return "string";
	case FLAG_LIST:
		return "list";
	case FLAG_U64:
		return "uint";
	case FLAG_I64:
		return "int";
	case FLAG_FLOAT:
		return "float";
	case FLAG_DURATION:
		return "duration";
	case FLAG_BYTES:
		return "bytes";
	case FLAG_DECIMAL:
		return "decimal";
	}
	unreachable();
}

/* ---- line breaking, with the rules of pflag -------------------------- */

static void
pad(FILE *out, int n)
{
	fprintf(out, "%*s", n, "");
}

/* Returns the length of the next line of s; *skip is 1 if a blank follows
 * it. */
static size_t
line_len(const char *s, size_t width, size_t *skip)
{
	size_t len = strlen(s), cut;

	*skip = 0;
	if (width + WRAP_SLOP > len)
		return len;
	for (cut = width; cut > 0; cut--)
		if (strchr(" \t\n", s[cut - 1]) != NULL)
			break;
	if (cut <= 1)
		return len;
	cut--;
	for (size_t i = cut; i > 0; i--)
		if (s[i - 1] == '\n' && i > 1) {
			cut = i - 1;
			break;
		}
	*skip = 1;
	return cut;
}

/* The text may contain line breaks. */
static void
put_line(FILE *out, const char *s, size_t len, int indent)
{
	for (size_t i = 0; i < len; i++) {
		fputc(s[i], out);
		if (s[i] == '\n')
			pad(out, indent);
	}
}

static void
put_wrapped(FILE *out, const char *s, int indent, int width)
{
	int room = width - indent;
	bool first = true;

	if (room < WRAP_LEAST) {
		indent = BLOCK_INDENT;
		room = width - indent;
		fputc('\n', out);
		pad(out, indent);
	}
	if (room < WRAP_LEAST)
		room = 100000; /* the terminal is too narrow: use one line */
	do {
		size_t skip, len;

		if (!first) {
			fputc('\n', out);
			pad(out, indent);
		}
		len = line_len(s, (size_t)(room - WRAP_SLOP), &skip);
		put_line(out, s, len, indent);
		s += len + skip;
		first = false;
	} while (*s != '\0');
	fputc('\n', out);
}

/* ---- flags ----------------------------------------------------------- */

static int
by_name(const void *x, const void *y)
{
	const struct flag *const *a = x, *const *b = y;

	return strcmp((*a)->name, (*b)->name);
}

static bool
is_shown(const struct flag *f)
{
	return !(f->marks & (FLAG_HIDDEN | FLAG_NOT_YET));
}

static size_t
shown(const struct flag *flags, size_t count, const struct flag **ret)
{
	size_t n = 0;

	for (size_t i = 0; i < count && n < FLAGS_MAX; i++)
		if (is_shown(&flags[i]))
			ret[n++] = &flags[i];
	qsort(ret, n, sizeof(*ret), by_name);
	return n;
}

static int
flag_width(const struct flag *f)
{
	const char *word = kind_word(f);

	return (int)(8 + strlen(f->name) + (*word ? 1 + strlen(word) : 0));
}

static void
put_flag(FILE *out, const struct flag *f, int column, int width)
{
	struct buf text = { 0 };
	const char *word = kind_word(f);

	if (f->letter != 0)
		fprintf(out, "  -%c, --%s", f->letter, f->name);
	else
		fprintf(out, "      --%s", f->name);
	if (*word != '\0')
		fprintf(out, " %s", word);
	pad(out, column - flag_width(f));
	buf_puts(&text, f->help);
	if (f->fallback != NULL && f->kind == FLAG_STRING && f->type == NULL)
		buf_printf(&text, " (default \"%s\")", f->fallback);
	else if (f->fallback != NULL)
		buf_printf(&text, " (default %s)", f->fallback);
	put_wrapped(out, buf_cstr(&text), column, width);
	buf_fini(&text);
}

static void
put_flags(FILE *out, const char *title, const struct flag *flags, size_t count,
	  int width)
{
	const struct flag *rows[FLAGS_MAX];
	size_t n = shown(flags, count, rows);
	int column = 0;

	if (n == 0)
		return;
	for (size_t i = 0; i < n; i++)
		if (flag_width(rows[i]) > column)
			column = flag_width(rows[i]);
	fprintf(out, "\n%s:\n", title);
	/* The last column of the terminal stays empty. */
	for (size_t i = 0; i < n; i++)
		put_flag(out, rows[i], column + 3, width - 1);
}

static bool
has_value(const struct command *c, const char *word)
{
	for (size_t i = 0; i < c->flag_count; i++)
		if (is_shown(&c->flags[i]) &&
		    str_eq(kind_word(&c->flags[i]), word))
			return true;
	return false;
}

/* Explains the kinds of values that the command's flags have. */
static void
put_values(FILE *out, const struct command *c)
{
	static const struct {
		const char *word, *text;
	} rows[] = {
		{ "bytes", "A number with an optional k, m or g (powers of "
			   "1024): 512m" },
		{ "duration", "Numbers with the units ms, s, m or h: 1m30s" },
		{ "list", "The flag may be given several times" },
	};
	const char *title = "\nValues:\n";

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		if (!has_value(c, rows[i].word))
			continue;
		fprintf(out, "%s  %-10s %s\n", title, rows[i].word,
			rows[i].text);
		title = "";
	}
}

/* ---- pages ----------------------------------------------------------- */

/* Returns the word by which a group lists a path, or NULL. */
static const char *
word_in(const char *group, const char *path, struct arena *a)
{
	const size_t len = strlen(group);

	if (len > 0 && (!str_starts(path, group) || path[len] != ' '))
		return NULL;
	path += len + (len > 0);
	path = arena_strndup(a, path, strcspn(path, ","));
	return strchr(path, ' ') == NULL ? path : NULL;
}

/* Commands such as "ps" are in a group by another name: "container ls". */
const char *
help_word_in(const char *group, const struct command *c, struct arena *a)
{
	const char *word = word_in(group, c->path, a);
	const char *alias = *group != '\0' ? str_or(c->aliases, "") : "";

	while (word == NULL && *alias != '\0') {
		word = word_in(group, alias, a);
		alias += strcspn(alias, ",");
		alias += strspn(alias, ", ");
	}
	return c->marks & COMMAND_HIDDEN ? NULL : word;
}

/* Returns "" if the group does not list the command. */
static const char *
line_in(const char *group, const struct command *c, struct arena *a)
{
	const char *word = help_word_in(group, c, a);

	return word == NULL ? ""
			    : arena_printf(a, "  %-*s %s\n", NAME_COLUMN, word,
					   c->help);
}

static void
group_page(FILE *out, const struct command *group, int width)
{
	owned(arena_fini) struct arena a = { 0 };
	struct strings lines = { 0 };
	const struct command *c;

	fprintf(out, "Usage:  swarm %s %sCOMMAND\n\n%s\n\nCommands:\n",
		group->path, group->flag_count > 0 ? "[OPTIONS] " : "",
		group->help);
	for (size_t i = 0; (c = command_at(i)) != NULL; i++)
		*array_push(&lines, &a) = line_in(group->path, c, &a);
	if (lines.count > 1)
		qsort(lines.v, lines.count, sizeof(*lines.v), str_cmp_at);
	for (uint32_t i = 0; i < lines.count; i++)
		fputs(lines.v[i], out);
	put_flags(out, "Options", group->flags, group->flag_count, width);
	fprintf(out, "\n'swarm %s COMMAND --help' shows a command's options.\n",
		group->path);
}

static void
put_table(FILE *out, const struct command_table *t)
{
	owned(arena_fini) struct arena a = { 0 };

	if (t->topic != NULL)
		fprintf(out, "\n%s:\n", t->topic);
	for (const struct command *c = t->rows; c->path != NULL; c++)
		fputs(line_in("", c, &a), out);
}

static void
program_page(FILE *out)
{
	static const struct {
		const char *title, *commands[7];
	} topics[] = {
		{ "In a directory with a compose file",
		  { "compose", "status", "logs", "rollback" } },
		{ "Set up a cluster",
		  { "init", "node", "backup", "notify", "user" } },
		{ "Keep it running",
		  { "ui", "problems", "doctor", "volume", "upgrade" } },
	};

	fputs(PROGRAM_HEAD, out);
	for (size_t i = 0; i < ARRAY_LEN(topics); i++) {
		fprintf(out, "\n%s:\n", topics[i].title);
		for (const char *const *c = topics[i].commands; *c != NULL; c++)
			fprintf(out, "  %-*s %s\n", NAME_COLUMN, *c,
				command_find(*c)->help);
	}
	fputs("\n"
	      "'swarm --help --all' lists all commands, including the "
	      "Docker-compatible ones.\n" PROGRAM_FOOT,
	      out);
}

void
help_print_all(FILE *out, int width)
{
	fputs(PROGRAM_HEAD, out);
	for (size_t i = 0; command_tables[i].rows != NULL; i++)
		put_table(out, &command_tables[i]);
	put_flags(out, "Global Options", global_flags, global_flag_count,
		  width);
	fputs("\n" PROGRAM_FOOT, out);
}

/* Prints the path and its aliases as whole commands: "swarm a b, swarm c". */
static void
put_aliases(FILE *out, const struct command *c)
{
	const char *p = c->aliases;

	fprintf(out, "\nAliases:\n  swarm %s", c->path);
	while (*p != '\0') {
		size_t n = strcspn(p, ",");

		fprintf(out, ", swarm %.*s", (int)n, p);
		p += n;
		p += strspn(p, ", ");
	}
	fputc('\n', out);
}

static bool
is_setting(const char *flag)
{
	const struct setting *s;

	for (size_t i = 0; (s = settings_at(i)) != NULL; i++)
		if (s->owner == OF_CLUSTER && str_eq(s->flag, flag))
			return true;
	return false;
}

/* Half of the flags of "init" are settings that can be changed later. They come
 * last, so that they do not hide the others. */
static void
put_init_flags(FILE *out, const struct command *c, int width)
{
	struct flag own[FLAGS_MAX], later[FLAGS_MAX];
	size_t own_count = 0, later_count = 0;

	for (size_t i = 0; i < c->flag_count && i < FLAGS_MAX; i++)
		if (is_setting(c->flags[i].name))
			later[later_count++] = c->flags[i];
		else
			own[own_count++] = c->flags[i];
	put_flags(out, "Options", own, own_count, width);
	put_flags(out, "Settings, which 'swarm update' can change later", later,
		  later_count, width);
}

static void
command_page(FILE *out, const struct command *c, int width)
{
	fprintf(out, "Usage:  swarm %s%s%s\n\n%s\n", c->path,
		*c->usage ? " " : "", c->usage, c->help);
	if (c->aliases != NULL)
		put_aliases(out, c);
	if (str_eq(c->path, "init"))
		put_init_flags(out, c, width);
	else
		put_flags(out, "Options", c->flags, c->flag_count, width);
	put_values(out, c);
}

void
help_print(FILE *out, const struct command *c, int width)
{
	if (c == NULL) {
		program_page(out);
		return;
	}
	if (c->marks & COMMAND_GROUP)
		group_page(out, c, width);
	else
		command_page(out, c, width);
	fprintf(out, "\nExample:\n  %s\n", c->example);
}
