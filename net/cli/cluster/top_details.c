/* top_details.c - what Enter opens in swarm top: an object's problems, and the
 * output of the commands that describe it. */
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "net/cli/cluster/top_view.h"
#include "net/cli/command.h"
#include "net/cli/tree.h"

#define WORDS_MAX 8
#define LINES_MAX 500 /* of a part */
#define TEXT_MAX 2000 /* bytes of a line */
#define ID "ID"	      /* stands for that of the subject */
#define TASKS                                                                  \
	"--format=table "                                                      \
	"{{.Name}}\\t{{.Node}}\\t{{.CurrentState}}\\t{{.Error}}"

static const struct part {
	const char *type, *title;
	const char *words[WORDS_MAX];
} parts[] = {
	{ "service",
	  "SERVICE",
	  { "service", "inspect",
	    "--format={{.Spec.Name}}  "
	    "{{.Spec.TaskTemplate.ContainerSpec.Image}}",
	    ID } },
	{ "service", "LAST HOUR", { "service", "usage", ID } },
	{ "service", "TASKS", { "service", "ps", TASKS, ID } },
	{ "service",
	  "LOG",
	  { "service", "logs", "--timestamps", "--no-task-ids", "--tail=20",
	    ID } },
	{ "task",
	  "LOG",
	  { "service", "logs", "--timestamps", "--raw", "--tail=100", ID } },
	{ "node", "TASKS", { "node", "ps", TASKS, ID } },
	{ "node", "HOST", { "node", "inspect", "--pretty", ID } },
	{ "volume", "VOLUMES", { "volume", "ls" } },
	{ "series", "BACKUPS", { "backup", "jobs" } },
	{ "cert", "CERTIFICATES", { "cert", "ls" } },
};

/* A log may have any bytes, and JSON takes only UTF-8. */
static void
add_line(json_t *lines, const char *kind, const char *s)
{
	owned(buf_fini) struct buf text = { 0 };
	const char *end = s + strnlen(s, TEXT_MAX);

	while (s < end) {
		const size_t len = str_utf8_len(s, (size_t)(end - s));

		buf_put(&text, len > 0 ? s : "?", max_u64(len, 1));
		s += max_u64(len, 1);
	}
	json_array_append_new(lines, json_pack("{s:s, s:b}", "text",
					       buf_cstr(&text), kind, true));
}

static void
add_problem(json_t *lines, const json_t *p, struct arena *a)
{
	add_line(lines, "alarm",
		 arena_printf(
			 a, "%s: %s: %s",
			 str_or(tree_str(p, "ShownName"), tree_str(p, "Name")),
			 tree_str(p, "Kind"), tree_str(p, "Cause")));
	add_line(lines, "plain",
		 arena_printf(a, "Fix: %s", tree_str(p, "Remedy")));
}

static void
add_part(json_t *lines, struct cli *cli, const struct part *part,
	 const char *id)
{
	const char *words[WORDS_MAX];
	char *text = NULL, *rest;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);

	check(out != NULL);
	for (size_t i = 0; i < WORDS_MAX; i++)
		words[i] = str_eq(part->words[i], ID) ? id : part->words[i];
	(void)cli_run_into(cli, words, out); /* an error is in the text */
	(void)fclose(out);
	for (size_t i = 0; i < len; i++)
		if (text[i] == '\0')
			text[i] = '?';
	add_line(lines, "plain", "");
	add_line(lines, "title", part->title);
	rest = text;
	for (size_t i = 0; i < LINES_MAX && !str_empty(rest); i++)
		add_line(lines, "plain", strsep(&rest, "\n"));
	if (!str_empty(rest))
		add_line(lines, "plain", "(more lines are not shown)");
	free(text);
}

json_t *
top_details(struct cli *cli, const struct top_subject *of,
	    const json_t *problems)
{
	json_t *lines = json_array();

	for (size_t i = 0; i < json_array_size(problems); i++)
		if (str_eq(tree_str(json_array_get(problems, i), "ID"), of->id))
			add_problem(lines, json_array_get(problems, i),
				    &cli->arena);
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		if (str_eq(parts[i].type, of->type))
			add_part(lines, cli, &parts[i], of->id);
	if (json_array_size(lines) == 0)
		add_line(lines, "plain",
			 "No problems, and no further details.");
	return json_pack("{s:s, s:o}", "id", of->id, "lines", lines);
}
