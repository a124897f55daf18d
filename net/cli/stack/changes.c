/* changes.c - prints the changes that a request makes to a stack. */
#include <errno.h>

#include "core/base/printable.h"
#include "core/base/str.h"
#include "core/compose/wording.h"
#include "net/cli/format.h"
#include "net/cli/impacts.h"
#include "net/cli/stack/stack.h"

bool
stack_is_changed(const struct stack_answer *answer)
{
	for (uint32_t i = 0; i < answer->changes.count; i++)
		if (answer->changes.v[i].action != STACK_UNCHANGED)
			return true;
	return false;
}

/* Returns for example ": shop_web.1, shop_web.2". */
static const char *
names_text(const struct stack_change *c, struct arena *a)
{
	const char *ret = "";

	for (uint32_t i = 0; i < c->replaced.count; i++)
		ret = arena_printf(a, "%s%s%s", ret, i == 0 ? ": " : ", ",
				   c->replaced.v[i]);
	return c->replaced.count > 0 && c->replaced.count < c->tasks
		       ? arena_printf(a, "%s, ...", ret)
		       : ret;
}

static bool
is_forced(const struct stack_change *c)
{
	for (uint32_t i = 0; i < c->fields.count; i++)
		if (str_eq(c->fields.v[i].path, FIELD_FORCE))
			return true;
	return false;
}

/* Returns for example "2 tasks are replaced: shop_web.1, shop_web.2". */
static const char *
tasks_text(const struct stack_change *c, struct arena *a)
{
	const char *what = c->action == STACK_REMOVE ? "stopped" : "replaced";

	if (c->runs)
		return c->fields.count > 0 ? "the job runs again"
					   : "the job runs again, because its "
					     "last run failed";
	if (c->is_refreshed)
		return "its tasks get the files, and are not restarted";
	if (c->tasks == 0 && is_forced(c))
		return "it is started again";
	if (c->tasks == 0)
		return arena_printf(a, "no task is %s", what);
	return arena_printf(a, "%llu task%s %s%s", (unsigned long long)c->tasks,
			    c->tasks == 1 ? " is" : "s are", what,
			    names_text(c, a));
}

/* Both values may have the same text: they are cut if they are long, and data
 * is only counted. */
static const char *
values_text(const struct stack_field *f, struct arena *a)
{
	const char *from = str_or(f->from, ""), *to = str_or(f->to, "");

	if (*from == '\0' && *to == '\0') /* a viewer gets no values */
		return "changed";
	if (*from != '\0' && str_eq(from, to))
		return arena_printf(a, "%s (the contents differ)", to);
	return arena_printf(a, "%s -> %s", *from != '\0' ? from : "(none)",
			    *to != '\0' ? to : "(none)");
}

static const char *
hidden_text(const struct stack_field *f)
{
	if (str_empty(f->from) == str_empty(f->to))
		return "changed";
	return str_empty(f->from) ? "set" : "no longer set";
}

/* Prints a line for each field that differs, and one for a service's tasks. */
static void
put_fields(struct cli *cli, const struct stack_change *c)
{
	struct arena *a = &cli->arena;

	for (uint32_t i = 0; i < c->fields.count; i++) {
		const struct stack_field *raw = &c->fields.v[i];
		const struct stack_field f =
			str_eq(c->type, "service") ? wording_of(raw, a) : *raw;
		const bool is_hidden =
			wording_is_private(raw) && !cli->shows_values;

		if (f.path != NULL && !str_eq(raw->path, FIELD_FILES) &&
		    !str_eq(raw->path, FIELD_FORCE))
			cli_put(cli->out,
				arena_printf(a, "%s: %s: %s\n", c->name, f.path,
					     is_hidden ? hidden_text(&f)
						       : values_text(&f, a)));
	}
	if (!str_eq(c->type, "service") && c->fields.count == 0)
		fprintf(cli->out, "%s: the %s is changed\n",
			cli_clean(a, c->name), c->type);
	if (str_eq(c->type, "service"))
		fprintf(cli->out, "%s: %s\n", cli_clean(a, c->name),
			cli_clean(a, tasks_text(c, a)));
}

/* A service may have chosen the name of a file. */
static void
put_file(struct cli *cli, const char *path, const char *what)
{
	struct arena *a = &cli->arena;

	cli_put(cli->out,
		arena_printf(a, "%s: %s\n",
			     printable_line(a, str_or(path, ""), ' '), what));
}

static void
put_bundle(struct cli *cli, const struct stack_change *c)
{
	for (uint32_t i = 0; i < c->fields.count; i++)
		put_file(cli, c->fields.v[i].path,
			 str_or(c->fields.v[i].to, "changed"));
	if (c->fields.count == 0)
		put_file(cli, c->path,
			 c->action == STACK_CREATE   ? "uploaded"
			 : c->action == STACK_REMOVE ? "its upload is removed"
						     : "changed");
}

void
stack_put_difference(struct cli *cli, const struct stack_change *c)
{
	struct arena *a = &cli->arena;

	if (!str_empty(c->path)) {
		put_bundle(cli, c);
		return;
	}
	switch ((enum stack_action)c->action) {
	case STACK_UNCHANGED:
		return;
	case STACK_CREATE:
		fprintf(cli->out, "%s: the %s is created%s\n",
			cli_clean(a, c->name), c->type,
			c->runs ? ", and runs as a job" : "");
		return;
	case STACK_REMOVE:
		fprintf(cli->out, "%s: the %s is removed%s%s\n",
			cli_clean(a, c->name), c->type,
			c->tasks > 0 ? ": " : "",
			c->tasks > 0 ? tasks_text(c, a) : "");
		return;
	case STACK_UPDATE:
		put_fields(cli, c);
		return;
	}
}

void
stack_put_done(struct cli *cli, const struct stack_change *c)
{
	const char *name = cli_clean(&cli->arena, c->name);

	if (!str_empty(c->path)) {
		fprintf(cli->out, "%s %s\n",
			c->action == STACK_CREATE   ? "Uploading"
			: c->action == STACK_REMOVE ? "Removing the upload of"
						    : "Updating",
			cli_clean(&cli->arena, c->path));
		return;
	}
	switch ((enum stack_action)c->action) {
	case STACK_UNCHANGED:
		return;
	case STACK_CREATE:
		fprintf(cli->out, "Creating %s %s\n", c->type, name);
		return;
	case STACK_UPDATE:
		fprintf(cli->out, "Updating %s %s (id: %s)\n", c->type, name,
			c->id);
		return;
	case STACK_REMOVE:
		fprintf(cli->out, "Removing %s %s\n", c->type, name);
		return;
	}
}

int
stack_check_plan(const struct parsed *p, const struct stack_answer *answer,
		 struct err *e)
{
	if (flag_given(p, "expect") &&
	    (str_empty(answer->plan) ||
	     !str_eq(answer->plan, flag_str(p, "expect"))))
		return err_set(e, -EINVAL,
			       "--expect needs the plan that --dry-run prints");
	return 0;
}

/* The web console takes the flag from the end of this line:
 * net/ui/page/commands.js. */
int
stack_put_plan(struct cli *cli, const struct stack_answer *answer)
{
	(void)fflush(cli->out);
	if (!str_empty(answer->plan))
		fprintf(cli->err,
			"To apply exactly these changes: --expect %s\n",
			cli_clean(&cli->arena, answer->plan));
	return CLI_DIFFERS;
}

static void
fill_list(json_t *o, const char *name)
{
	if (json_object_get(o, name) == NULL)
		(void)json_object_set_new(o, name, json_array());
}

/* Returns the answer with all lists: the managers omit empty ones, and a
 * template that names them would fail. */
static json_t *
complete_tree(const struct buf *body)
{
	json_t *tree = json_loadb(body->p, body->len, 0, NULL);
	json_t *changes;

	fill_list(tree, "Changes");
	fill_list(tree, "Warnings");
	fill_list(tree, "Ties");
	fill_list(tree, "Impacts");
	changes = json_object_get(tree, "Changes");
	for (size_t i = 0; i < json_array_size(changes); i++) {
		fill_list(json_array_get(changes, i), "Fields");
		fill_list(json_array_get(changes, i), "Replaced");
	}
	return tree;
}

int
stack_put_answer(struct cli *cli, const struct stack_options *o,
		 const struct buf *body, const struct stack_answer *answer,
		 void (*put)(struct cli *cli, const struct stack_change *c))
{
	const char *format = str_or(o->format, "");
	json_t *tree;
	int rc;

	for (uint32_t i = 0; i < answer->warnings.count; i++)
		fprintf(cli->err, "%s\n",
			cli_clean(&cli->arena, answer->warnings.v[i]));
	if (*format != '\0') {
		tree = complete_tree(body);
		rc = format_value(cli, format, tree);
		json_decref(tree);
		impacts_print(cli, cli->err, &answer->impacts);
		return rc;
	}
	for (uint32_t i = 0; put != NULL && i < answer->changes.count; i++)
		put(cli, &answer->changes.v[i]);
	impacts_print(cli, cli->err, &answer->impacts);
	for (uint32_t i = 0; i < answer->ties.count && stack_is_changed(answer);
	     i++)
		fprintf(cli->err, "%s\n",
			cli_clean(&cli->arena, answer->ties.v[i]));
	return CLI_OK;
}
