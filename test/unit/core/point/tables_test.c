/* tables_test.c - the page on data safety has the tables of the code. */
#include "core/base/str.h"
#include "core/manager/homes/jobs.h"
#include "test/t.h"

#define PAGE "man/internals/data-safety.md"
#define TEXT_MAX 65536

static char page[TEXT_MAX];

static void
read_text(const char *path, char to[TEXT_MAX])
{
	FILE *f = fopen(path, "re");

	OK(f != NULL && fread(to, 1, TEXT_MAX - 1, f) > 0 && feof(f));
	fclose(f);
}

static void
page_has(const char *text)
{
	if (page[0] == '\0')
		read_text(PAGE, page);
	EQ_STR(strstr(page, text) != NULL ? text : "nothing", text);
}

#define AS_ROW(kind, name, cells) { name, cells },

T(it_has_the_table_of_jobs)
{
	static const struct {
		const char *name, *cells;
	} rows[] = { JOB_KINDS(AS_ROW) };
	static const char *const words[] = { ['.'] = "",
					     ['c'] = "refused\\*",
					     ['e'] = "ends it",
					     ['r'] = "refused",
					     ['w'] = "waits" };
	owned(arena_fini) struct arena a = { 0 };
	const char *head = "|";

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *line = arena_printf(&a, "\n| %s |", rows[i].name);

		for (const char *c = rows[i].cells; *c != '\0'; c++)
			line = arena_printf(&a, "%s %s |", line,
					    words[(unsigned char)*c]);
		if (strspn(rows[i].cells, ".") < JOB_KIND_COUNT)
			page_has(line);
		head = arena_printf(&a, "%s %s |", head, rows[i].name);
	}
	page_has(head);
}

static const char *
word_of(const char *field, int value)
{
	for (uint32_t i = 0; i < volume_order_type.field_count; i++)
		if (str_eq(volume_order_type.fields[i].name, field))
			return str_or(
				enum_name(volume_order_type.fields[i].names,
					  value),
				"none");
	abort();
}

T(it_has_the_table_of_orders)
{
	static const char *const classes[] = {
		NULL,		"changes the disk",
		"copies once",	"keeps copying",
		"only informs", "only reads"
	};
	owned(arena_fini) struct arena a = { 0 };

	for (int verb = VOLUME_MAKE; verb < VOLUME_VERBS; verb++) {
		const struct verb *v =
			verb_of(&(struct volume_order){ .verb = verb });
		const char *line =
			arena_printf(&a, "\n| %s | %s |", word_of("Verb", verb),
				     classes[v->class]);

		for (int role = 0; role < COPY_ROLES; role++)
			if (v->roles & ON_ROLE(role))
				line = arena_printf(&a, "%s %s", line,
						    word_of("Role", role));
		page_has(arena_printf(&a, "%s |\n", line));
	}
}

T(it_names_each_transition)
{
	static char header[TEXT_MAX];
	owned(arena_fini) struct arena a = { 0 };
	const char *at;
	unsigned count = 0;

	read_text("core/model/volumes.h", header);
	at = strstr(header, "The transitions.");
	OK(at != NULL);
	while ((at = strstr(at + 1, "(struct volume_object *v")) != NULL) {
		const char *name = at;

		while (name[-1] != ' ' && name[-1] != '*')
			name--;
		page_has(arena_printf(&a, "`%.*s`", (int)(at - name), name));
		count++;
	}
	OK(count > 0);
}
