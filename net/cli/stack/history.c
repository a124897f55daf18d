/* history.c - swarm stack history, and the message of a deployment. */
#include <errno.h>
#include <libgen.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "net/cli/format.h"
#include "net/cli/impacts.h"
#include "net/cli/rows.h"
#include "net/cli/stack/checkout.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"

#define SUBJECT_MAX 200	 /* bytes of a commit's subject */
#define MESSAGE_SHOWN 50 /* columns */

/* ---- the message --------------------------------------------------------- */

static const char *
ask_git(const char *dir, struct arena *a)
{
	const char *text = checkout_commit(dir, a);

	if (text == NULL)
		return NULL;
	return text_trim(
		arena_strndup(a, text,
			      str_utf8_whole(text, strnlen(text, SUBJECT_MAX))),
		a);
}

const char *
stack_message(const struct stack_files *f, struct arena *a)
{
	if (f->options->message != NULL)
		return f->options->message;
	if (f->options->archive != NULL)
		return f->archive.commit;
	if (f->in.file_count == 0 || str_eq(f->in.files[0], "-"))
		return NULL;
	return ask_git(dirname(arena_strdup(a, f->in.files[0])), a);
}

/* ---- entries ------------------------------------------------------------- */

static const char *
history_path(struct cli *cli, const char *stack)
{
	return arena_printf(&cli->arena, "/stacks/%s/history",
			    cli_escape(cli, stack));
}

int
stack_ask_entry(struct cli *cli, const char *stack, uint64_t number,
		struct stack_entry *ret, struct err *e)
{
	const char *filters =
		arena_printf(&cli->arena, "{\"number\":[\"%llu\"]}",
			     (unsigned long long)number);
	owned(buf_fini) struct buf body = { 0 };
	LIST_OF(struct stack_entry) all = { 0 };
	int r = cli_ask(cli, "GET",
			cli_path(cli, history_path(cli, stack),
				 &(struct params){ .filters = filters }),
			NULL, &body, e);

	if (r == 0)
		r = model_json_read_list(&stack_entry_type, body.p, body.len,
					 &cli->arena, &all, e);
	if (r == 0 && all.count == 0)
		return err_set(e, -ENOENT,
			       "stack %s has no revision %llu: see \"swarm "
			       "stack history %s\"",
			       stack, (unsigned long long)number, stack);
	if (r == 0)
		*ret = all.v[0];
	return r;
}

static void
put_line(struct cli *cli, const char *name, const char *value)
{
	if (!str_empty(value))
		fprintf(cli->out, "%-9s%s\n", name,
			cli_clean(&cli->arena, value));
}

static int
print_as(struct cli *cli, const char *format, const struct stack_entry *x)
{
	owned(buf_fini) struct buf text = { 0 };
	json_auto_t *tree = NULL;

	model_json_write(&stack_entry_type, x, &text);
	tree = json_loadb(text.p, text.len, 0, NULL);
	return format_value(cli, format, tree);
}

static int
print_entry(struct cli *cli, const struct parsed *p, const char *stack,
	    uint64_t number)
{
	char when[TIME_TEXT_MAX];
	struct stack_entry x = { 0 };
	struct err e = { 0 };

	if (stack_ask_entry(cli, stack, number, &x, &e) < 0)
		return cli_fail_err(cli, &e);
	if (flag_given(p, "format"))
		return print_as(cli, flag_str(p, "format"), &x);
	time_format(x.head.created_at / NS_PER_S * NS_PER_S, when);
	put_line(cli, "Kind:",
		 x.event != ENTRY_REVISES
			 ? enum_name(&entry_event_names, x.event)
			 : enum_name(&entry_kind_names, x.kind));
	put_line(cli, "Time:", when);
	put_line(cli, "Author:", x.author);
	put_line(cli, "Message:", x.message);
	put_line(cli, "Result:", enum_name(&entry_result_names, x.result));
	if (x.result == ENTRY_RUNNING && x.phase != 0)
		put_line(cli, "Phase:", enum_name(&entry_phase_names, x.phase));
	put_line(cli, "Reason:", x.why);
	fputc('\n', cli->out);
	for (uint32_t i = 0; i < x.changes.count; i++)
		stack_put_difference(cli, &x.changes.v[i]);
	if (x.more > 0)
		fprintf(cli->out, "and %llu more changes\n",
			(unsigned long long)x.more);
	impacts_print(cli, cli->out, &x.impacts);
	return CLI_OK;
}

/* ---- the list ------------------------------------------------------------ */

enum {
	NUMBER,
	CREATED,
	AGO,
	AUTHOR,
	KIND,
	RESULT,
	MESSAGE,
	SHOWN,
	REASON,
	EVENT,
	ROLLBACK_TO
};

static const struct column columns[] = {
	[NUMBER] = { "Number", "NUMBER", NULL, 0 },
	[CREATED] = { "CreatedAt", "CREATED AT", NULL, COLUMN_EXTRA },
	[AGO] = { "", "CREATED", NULL, COLUMN_SHOWN },
	[AUTHOR] = { "Author", "AUTHOR", NULL, 0 },
	[KIND] = { "Kind", "KIND", NULL, 0 },
	[RESULT] = { "Result", "RESULT", NULL, 0 },
	[MESSAGE] = { "Message", "MESSAGE", NULL, COLUMN_EXTRA },
	[SHOWN] = { "", "MESSAGE", NULL, COLUMN_SHOWN },
	[REASON] = { "Reason", "REASON", NULL, COLUMN_EXTRA },
	[EVENT] = { "Event", "EVENT", NULL, COLUMN_EXTRA },
	[ROLLBACK_TO] = { "RollbackTo", "ROLLBACK TO", NULL, COLUMN_EXTRA },
};

/* An entry without a message shows the objects that it has changed. */
static const char *
summary_of(const json_t *row, struct arena *a)
{
	const json_t *changes = tree_get(row, "Changes");
	char *text = arena_strdup(a, tree_str(row, "Message"));
	const bool has_message = *text != '\0';

	for (size_t i = 0; !has_message && i < json_array_size(changes); i++) {
		const json_t *c = json_array_get(changes, i);

		text = arena_printf(
			a, "%s%s%s", text, i > 0 ? ", " : "",
			str_or(tree_str(c, "Path"), tree_str(c, "Name")));
	}
	text[strcspn(text, "\n")] = '\0';
	return text_ellipsis(a, text, MESSAGE_SHOWN);
}

/* A request gets its number when it starts. */
static bool
has_number(const json_t *row)
{
	return tree_i64(row, "Number") > 0 ||
	       str_eq(tree_str(row, "Kind"), "found");
}

static void
add_entry(struct table *t, const json_t *row)
{
	const bool is_pending =
		!has_number(row) && str_eq(tree_str(row, "Result"), "running");
	const char **cell = table_row(t);

	cell[NUMBER] =
		has_number(row)
			? arena_printf(&t->cli->arena, "%lld",
				       (long long)tree_i64(row, "Number"))
			: "-";
	cell[CREATED] = tree_str(row, "CreatedAt");
	cell[AGO] = text_ago(t->cli, tree_time(row, "CreatedAt"));
	cell[AUTHOR] = tree_str(row, "Author");
	cell[KIND] = str_or(tree_str(row, "Event"), tree_str(row, "Kind"));
	cell[EVENT] = tree_str(row, "Event");
	cell[ROLLBACK_TO] =
		tree_get(row, "RollbackTo") != NULL
			? arena_printf(&t->cli->arena, "%lld",
				       (long long)tree_i64(row, "RollbackTo"))
			: "";
	cell[RESULT] = tree_str(row, is_pending ? "Phase" : "Result");
	cell[MESSAGE] = tree_str(row, "Message");
	cell[SHOWN] = summary_of(row, &t->cli->arena);
	cell[REASON] = tree_str(row, "Reason");
}

static void
add_numbered(struct table *t, const json_t *row)
{
	if (has_number(row))
		add_entry(t, row);
}

/* A single number is an entry of the folder's stack, if there is one. */
static int
cmd_stack_history(struct cli *cli, const struct parsed *p)
{
	struct table_source s = { NULL, columns, ARRAY_LEN(columns),
				  flag_bool(p, "quiet") ? add_numbered
							: add_entry,
				  ARRAY_LEN(columns) };
	const uint32_t count = p->args.count;
	struct parsed rest = *p;
	uint64_t number = 0;
	struct err e = { 0 };
	const char *stack;

	if (count > 0 && str_to_u64(p->args.v[count - 1], &number))
		rest.args.count--;
	else if (count == 2)
		return cli_fail(cli, "\"%s\" is not a revision number",
				cli_clean(&cli->arena, p->args.v[1]));
	if (stack_name(cli, &rest, &stack, &e) < 0) {
		if (count != 1 || stack_name(cli, p, &stack, &e) < 0)
			return cli_fail_err(cli, &e);
		rest = *p;
	}
	if (rest.args.count < count)
		return print_entry(cli, p, stack, number);
	s.path = history_path(cli, stack);
	return table_list(cli, p, &s);
}

const struct command stack_history_commands[] = {
	{ "stack history", NULL, "[OPTIONS] [STACK] [NUMBER]",
	  "List a stack's revisions, or show what one of them changed",
	  "swarm stack history shop 41",
	  FLAGS(SHOW_VALUES, FILTER('f', "author, kind, number and result"),
		LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL, "Print only the numbers")),
	  0, 2, 0, cmd_stack_history },
	{ 0 },
};
