/* stats.c - see stats.h. The answer is CSV with the names of the columns in its
 * first line, and ends with an empty line. */
#include "core/proxy/stats.h"

#include <stddef.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/type.h"

#define COLUMNS_MAX 512
#define DIGITS_MAX 15 /* sums and products of such numbers do not overflow */

#define AT(field) offsetof(struct stats_line, field)
static const struct column {
	const char *name;
	size_t adds_to[2]; /* 0: nothing */
} known[] = {
	{ "stot", { AT(begun) } },
	{ "hrsp_1xx", { AT(answered) } },
	{ "hrsp_2xx", { AT(answered), AT(successes) } },
	{ "hrsp_3xx", { AT(answered) } },
	{ "hrsp_4xx", { AT(answered) } },
	{ "hrsp_5xx", { AT(answered), AT(errors) } },
	{ "hrsp_other", { AT(answered) } },
	{ "cli_abrt", { AT(aborts) } },
	{ "scur", { AT(open) } },
	{ "eresp", { AT(failures) } },
	{ "srv_abrt", { AT(server_aborts) } },
	{ "rtime", { AT(latency_ms) } },
};

static size_t
cell_len(const char *at)
{
	size_t len = 0;

	while (at[len] != ',' && at[len] != '\n' && at[len] != '\0')
		len++;
	return len;
}

/* Returns the number of columns up to the last known one. */
static size_t
read_names(const char *at, const struct column *ret[COLUMNS_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < COLUMNS_MAX; i++) {
		const size_t len = cell_len(at);

		ret[i] = NULL;
		for (size_t k = 0; k < ARRAY_LEN(known); k++)
			if (strlen(known[k].name) == len &&
			    memcmp(known[k].name, at, len) == 0) {
				ret[i] = &known[k];
				count = i + 1;
			}
		if (at[len] != ',')
			break;
		at += len + 1;
	}
	return count;
}

static void
add_cell(const struct column *c, const char *at, struct stats_line *to)
{
	uint64_t value = 0;

	for (size_t i = 0; i < DIGITS_MAX && at[i] >= '0' && at[i] <= '9'; i++)
		value = 10 * value + (uint64_t)(at[i] - '0');
	for (size_t i = 0; i < ARRAY_LEN(c->adds_to) && c->adds_to[i] != 0; i++)
		*(uint64_t *)((char *)to + c->adds_to[i]) += value;
}

/* Leaves out a line without requests, as most are. */
static void
read_line(const char *line, const struct column *const *columns, size_t count,
	  struct arena *a, struct stats *ret)
{
	const char *at = line, *server = line + cell_len(line) + 1;
	struct stats_line l = { 0 };

	for (size_t i = 0; i < count; i++) {
		if (columns[i] != NULL)
			add_cell(columns[i], at, &l);
		at += cell_len(at);
		if (*at++ != ',')
			return;
	}
	if (l.begun == 0)
		return;
	l.section = arena_strndup(a, line, cell_len(line));
	if (!str_starts(server, "BACKEND,"))
		l.server = arena_strndup(a, server, cell_len(server));
	*array_push(ret, a) = l;
}

bool
stats_read(const char *text, struct arena *a, struct stats *ret)
{
	const struct column *columns[COLUMNS_MAX];
	size_t count;

	*ret = (struct stats){ 0 };
	if (!str_starts(text, "# pxname,svname,") || !str_ends(text, "\n\n"))
		return false;
	count = read_names(text, columns);
	for (const char *at = text; (at = strchr(at, '\n')) != NULL;)
		read_line(++at, columns, count, a, ret);
	return count > 0;
}
