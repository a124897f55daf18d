/* yaml_cause.c - see yaml_cause.h. */
#include "core/compose/yaml/yaml_cause.h"

#include <string.h>

#include "core/base/str.h"

#define SHOWN_MAX 40 /* bytes of a line in a message */
#define WEB_SPACE "\xc2\xa0"

/* ---- lines --------------------------------------------------------------- */

/* Returns the line, which is counted from 1. */
static const char *
line_at(const char *text, size_t line)
{
	while (--line > 0) {
		text = strchr(text, '\n');
		if (text == NULL)
			return "";
		text++;
	}
	return text;
}

static bool
line_has(const char *line, const char *part)
{
	const char *found = strstr(line, part);

	return found != NULL && found < line + strcspn(line, "\n");
}

/* Returns the length of the part before a ":" that ends a key, or 0. */
static size_t
key_len(const char *line)
{
	size_t len = strcspn(line, "\n");

	for (size_t i = 0; i < len; i++)
		if (line[i] == ':' && (i + 1 == len || line[i + 1] == ' '))
			return i;
	return 0;
}

/* ---- what cannot be seen, or is no YAML at all --------------------------- */

static bool
is_conflict(const char *line)
{
	return str_starts(line, "<<<<<<< ") || str_starts(line, ">>>>>>> ") ||
	       str_starts(line, "=======");
}

/* Returns a mistake that is visible in this line alone, or NULL. */
static const char *
line_cause(const char *line)
{
	if (line[strspn(line, " ")] == '\t')
		return "a tab in the indentation: use spaces";
	if (str_starts(line, "```"))
		return "a line of Markdown: remove it";
	if (is_conflict(line))
		return "a git conflict marker: resolve the conflict";
	if (line_has(line, WEB_SPACE))
		return "a non-breaking space, probably copied from a web page: "
		       "replace it with a normal space";
	return NULL;
}

/* A tab is often noticed only lines after it. Returns the cause in the lines
 * from first to last, or NULL. */
static const char *
find_line_cause(const char *text, size_t first, size_t last, size_t *ret_line)
{
	const char *cause = NULL;

	if (first > 1 && (line_has(line_at(text, first - 1), WEB_SPACE) ||
			  is_conflict(line_at(text, first - 1))))
		first--;
	for (size_t i = first; i <= last && cause == NULL; i++) {
		cause = line_cause(line_at(text, i));
		*ret_line = i;
	}
	return cause;
}

/* ---- a ":" that is missing, or too many ---------------------------------- */

/* Returns whether a line above can be the one that is missing a ":". */
static bool
is_passed_over(const char *line)
{
	line += strspn(line, " ");
	return *line == '\n' || *line == '\r' || *line == '#' ||
	       str_starts(line, "- ");
}

/* Without a ":" after its key, a line is a string, which continues in the next
 * lines until one of them has a ":". Returns NULL if that is not the cause. */
static const char *
missing_colon(const char *text, struct arena *a, size_t *line)
{
	size_t above = *line - 1, word, colon;
	const char *s;

	while (above > 0 && is_passed_over(line_at(text, above)))
		above--;
	if (above == 0)
		return NULL;
	s = line_at(text, above);
	if (key_len(s) > 0)
		return NULL;
	*line = above;
	if (line_cause(s) != NULL)
		return line_cause(s);
	s += strspn(s, " ");
	word = strcspn(s, " \r\n");
	colon = strcspn(s, ": \r\n");
	if (s[colon] == ':')
		return arena_printf(a, "a space is missing after \"%.*s:\"",
				    (int)min_u64(colon, SHOWN_MAX), s);
	return arena_printf(a, "a \":\" is missing after \"%.*s\"",
			    (int)str_utf8_whole(s, min_u64(word, SHOWN_MAX)),
			    s);
}

/* ---- libyaml's words ----------------------------------------------------- */

#define NO_MAP "mapping values are not allowed in this context"
#define NO_COLON "could not find expected ':'"
#define NO_END "found unexpected end of stream"
#define NO_START "did not find expected <document start>"
#define MORE_INDENTED                                                          \
	"this line is indented more than the one above it, which already has " \
	"a value: check the indentation, and put text that has \": \" in "     \
	"quotes"

static const struct {
	const char *problem, *cause;
} causes[] = {
	{ NO_MAP, "a \":\" that does not belong here: check the indentation, "
		  "and put text that has \": \" in quotes" },
	{ "did not find expected key",
	  "this line does not fit the lines above it: check the indentation, "
	  "and quotes that are not closed" },
	{ "did not find expected '-' indicator",
	  "this line does not fit the list above it: check the indentation" },
	{ NO_COLON, "a key without \":\"" },
	{ NO_END, "a quote that is opened here is never closed" },
	{ NO_START, "this line does not fit the lines above it: check the "
		    "indentation of the first line" },
	{ "found character that cannot start any token",
	  "text that begins with this character needs quotes" },
	{ "found unknown escape character",
	  "an unknown escape sequence: use single quotes for text with a "
	  "backslash" },
	{ "control characters are not allowed", "a control character" },
};

static const char *
translate(const char *problem)
{
	for (size_t i = 0; i < ARRAY_LEN(causes); i++)
		if (strcmp(problem, causes[i].problem) == 0)
			return causes[i].cause;
	return problem;
}

/* The reader has no marks yet when it fails. */
static size_t
line_of_offset(const char *text, size_t offset)
{
	size_t line = 1;

	for (size_t i = 0; i < offset; i++)
		line += text[i] == '\n';
	return line;
}

const char *
yaml_cause(const yaml_parser_t *p, const char *text, struct arena *a,
	   size_t *ret_line)
{
	const char *problem = str_or(p->problem, "invalid YAML"), *cause;
	size_t last = p->problem_mark.line + 1, first = last;
	bool is_key;

	if (p->error == YAML_READER_ERROR)
		first = last = line_of_offset(text, p->problem_offset);
	else if (p->context != NULL && p->context_mark.line < last)
		first = p->context_mark.line + 1;
	if (strcmp(problem, NO_END) == 0) {
		*ret_line = first;
		return translate(problem);
	}
	/* After "services" and a no-break space, the document is complete. */
	if (strcmp(problem, NO_START) == 0)
		first = 1;
	cause = find_line_cause(text, first, last, ret_line);
	if (cause != NULL)
		return cause;
	*ret_line = last;
	/* Otherwise the line has a ": " before the one that is refused. */
	is_key = strcmp(problem, NO_MAP) == 0 &&
		 key_len(line_at(text, last)) == p->problem_mark.column;
	if (is_key || strcmp(problem, NO_COLON) == 0 ||
	    strcmp(problem, NO_START) == 0)
		cause = missing_colon(text, a, ret_line);
	if (cause != NULL)
		return cause;
	return is_key ? MORE_INDENTED : translate(problem);
}
