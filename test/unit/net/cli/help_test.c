/* help_test.c - the pages of --help, and the examples with which they end. */
#include <string.h>

#include "net/cli/service/text.h"
#include "test/unit/net/cli/fake.h"

#define WIDTH 80

static const struct fake_answer none[] = { { NULL, 0, NULL, 0 } };

#define RM_PAGE                                                                \
	"Usage:  swarm service rm SERVICE [SERVICE...]\n\n"                    \
	"Remove services and stop their tasks; named volumes are kept\n\n"     \
	"Aliases:\n"                                                           \
	"  swarm service rm, swarm service remove\n\n"                         \
	"Example:\n"                                                           \
	"  swarm service rm web\n"
#define LEAVE_PAGE                                                             \
	"Usage:  swarm leave [OPTIONS]\n\n"                                    \
	"Leave the cluster and stop this host's tasks\n\n"                     \
	"Options:\n"                                                           \
	"  -f, --force   Leave even if this node is a manager or has "         \
	"standalone\n"                                                         \
	"                containers\n\n"                                       \
	"Example:\n"                                                           \
	"  swarm leave\n"

T(a_page_has_usage_aliases_options_and_example)
{
	static const struct fake_row rows[] = {
		{ "leave --help", 0, LEAVE_PAGE, "" },
		{ "swarm leave --help", 0, LEAVE_PAGE, "" },
		{ "help service rm", 0, RM_PAGE, "" },
		{ "service rm x -h", 0, RM_PAGE, "" },
	};

	fake_rows(none, rows, ARRAY_LEN(rows));
}

T(a_page_has_the_defaults_and_units_of_its_flags)
{
	struct fake f;

	EQ(fake_run(&f, none, "ca --help"), 0);
	OK(strstr(f.out, "\n      --cert-expiry duration   ") != NULL);
	OK(strstr(f.out, " 2160h0m0s)\n") != NULL);
	OK(strstr(f.out, "\nValues:\n  duration   Numbers with the units ms, "
			 "s, m or h: 1m30s\n\nExample:\n") != NULL);
	fake_fini(&f);
}

T(the_first_page_has_at_most_30_lines)
{
	unsigned lines = 0;
	struct fake f;

	EQ(fake_run(&f, none, "--help"), 0);
	for (const char *at = f.out; *at != '\0'; at++)
		lines += *at == '\n';
	OK(lines <= 30);
	OK(strstr(f.out, "\n  compose ") != NULL);
	OK(strstr(f.out, "\n  up ") == NULL);
	fake_fini(&f);
}

T(the_whole_list_has_each_command_under_its_topic)
{
	const struct command *c;
	struct fake f;

	EQ(fake_run(&f, none, "--help --all"), 0);
	OK(strstr(f.out, "\nSet up a cluster:\n  init ") != NULL);
	OK(strstr(f.out, "\nDeploy applications:\n  compose ") != NULL);
	for (size_t i = 0; (c = command_at(i)) != NULL; i++) {
		const char *line =
			arena_printf(&f.cli.arena, "\n  %s ", c->path);
		bool listed = !(c->marks & COMMAND_HIDDEN) &&
			      strchr(c->path, ' ') == NULL;

		t_row(c->path);
		EQ(strstr(f.out, line) != NULL, listed);
	}
	fake_fini(&f);
}

/* The usage cannot be wrapped, because errors quote it. */
static void
check_width(const char *page)
{
	for (const char *line = strchr(page, '\n'); line != NULL;
	     line = strchr(line + 1, '\n'))
		OK(strcspn(line + 1, "\n") <= WIDTH);
}

T(every_page_fits_a_terminal_and_ends_with_its_example)
{
	const struct command *c;
	struct fake f;

	EQ(fake_run(&f, none, "--help"), 0);
	check_width(f.out);
	fake_fini(&f);
	for (size_t i = 0; (c = command_at(i)) != NULL; i++) {
		char line[WIDTH];

		t_row(c->path);
		OK(!str_empty(c->example));
		snprintf(line, sizeof(line), "help %s", c->path);
		EQ(fake_run(&f, none, line), 0);
		check_width(f.out);
		EQ_STR(strstr(f.out, "\nExample:\n"),
		       arena_printf(&f.cli.arena, "\nExample:\n  %s\n",
				    c->example));
		fake_fini(&f);
	}
}

/* Returns the arguments that a shell would give this program for the line. */
static struct strings
words_of(const char *line, struct arena *a)
{
	const char *start = strstr(line, "swarm ");
	struct strings words = { 0 };
	struct err e;

	OK(start != NULL);
	EQ(text_to_words(arena_strndup(a, start, strcspn(start, "<>|")), a,
			 &words, &e),
	   0);
	return words;
}

T(every_example_is_a_valid_line_for_its_command)
{
	const struct command *c;
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; (c = command_at(i)) != NULL; i++) {
		const char *message = NULL;
		struct strings words;
		struct parsed p;

		t_row(c->path);
		OK(!str_empty(c->example));
		words = words_of(c->example, &a);
		(void)command_parse((int)words.count, (char **)words.v, &a, &p,
				    &message);
		EQ_STR(str_or(message, ""), "");
		OK(p.command != NULL && !p.help);
		if (c->marks & COMMAND_GROUP)
			OK(str_starts(p.command->path, c->path) ||
			   str_eq(words.v[1], c->path));
		else
			EQ_STR(p.command->path, c->path);
	}
	arena_fini(&a);
}
