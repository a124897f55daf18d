/* log_test.c - a repeated warning is written once, then with a count. */
#include "exec/os/log.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "test/t.h"

static FILE *caught;
static int before;

/* Redirects standard error to a file. */
static void catch (void)
{
	caught = tmpfile();
	before = dup(2);
	OK(caught != NULL && before >= 0);
	OK(dup2(fileno(caught), 2) == 2);
}

/* Counts the lines that contain text. */
static size_t
lines_with(const char *text)
{
	char line[4096];
	size_t count = 0;

	rewind(caught);
	while (fgets(line, sizeof(line), caught) != NULL)
		count += strstr(line, text) != NULL;
	return count;
}

static void
let_go(void)
{
	dup2(before, 2);
	close(before);
	fclose(caught);
}

T(a_repeated_warning_is_counted)
{
	size_t first, all, counts, others;

	catch ();
	for (int i = 0; i < 5; i++)
		log_print(LOG_WARN, "the port %d is taken", 7);
	log_print(LOG_WARN, "the port %d is taken", 8);
	first = lines_with("the port 7 is taken");
	log_counts(false);
	all = lines_with("the port 7 is taken");
	log_counts(true);
	counts = lines_with("the port 7 is taken (4 more in ");
	others = lines_with("the port 8 is taken");
	let_go();
	EQ(first, 1);
	EQ(all, 1);
	EQ(counts, 1);
	EQ(others, 1);
}

T(more_warnings_than_are_compared_lose_no_count)
{
	size_t counts;

	catch ();
	log_print(LOG_ERROR, "disk");
	log_print(LOG_ERROR, "disk");
	for (int i = 0; i < 100; i++)
		log_print(LOG_ERROR, "another %d", i);
	counts = lines_with("disk (1 more in ");
	let_go();
	EQ(counts, 1);
}

T(information_is_never_counted)
{
	size_t lines;

	catch ();
	log_print(LOG_INFO, "a leader");
	log_print(LOG_INFO, "a leader");
	lines = lines_with("a leader");
	let_go();
	EQ(lines, 2);
}

T(control_characters_are_escaped)
{
	size_t count;

	catch ();
	log_print(LOG_INFO, "node a\033]0;\nb\xc2\x9b\xc2\xa7 is up");
	count = lines_with("node a\\x1b]0;\\x0ab\\x9b\xc2\xa7 is up\n");
	let_go();
	EQ(count, 1);
}
