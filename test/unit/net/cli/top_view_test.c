/* top_view_test.c - the lines and keys of swarm top. */
#include "net/cli/cluster/top_view.h"

#include <string.h>

#include "test/t.h"

static json_t *
cluster(const char *name)
{
	json_t *data =
		json_pack("{s:[], s:[], s:[]}", "nodes", "services", "events");

	for (int i = 0; i < 30; i++)
		json_array_append_new(
			json_object_get(data, "services"),
			json_pack("{s:{s:s}, s:{s:i, s:i}}", "Spec", "Name",
				  i == 0 ? name : "web", "ServiceStatus",
				  "RunningTasks", i, "DesiredTasks", i));
	return data;
}

static const char *
drawn(struct top_view *v, struct buf *out)
{
	buf_clear(out);
	top_view_draw(v, out);
	return buf_cstr(out);
}

static size_t
lines_of(const char *s)
{
	size_t n = 0;

	for (; *s != '\0'; s++)
		n += *s == '\n';
	return n;
}

T(there_are_as_many_lines_as_the_terminal_has)
{
	struct top_view v = { .data = cluster("a") };
	struct buf out = { 0 };

	for (v.height = 1; v.height < 60; v.height++)
		for (v.width = 1; v.width < 120; v.width += 13)
			EQ(lines_of(drawn(&v, &out)), (size_t)v.height);
	json_decref(v.data);
	v.data = NULL; /* before the first answer */
	v.height = 24;
	EQ(lines_of(drawn(&v, &out)), 24);
	buf_fini(&out);
}

static json_t *
job(int running, int completed)
{
	return json_pack("{s:{s:s, s:{s:{s:i}}}, s:{s:i, s:i, s:i}}", "Spec",
			 "Name", "job", "Mode", "ReplicatedJob",
			 "TotalCompletions", 3, "ServiceStatus", "RunningTasks",
			 running, "DesiredTasks", 3, "CompletedTasks",
			 completed);
}

T(a_job_that_is_complete_is_no_problem)
{
	static const struct {
		int running, completed;
		const char *says;
	} rows[] = {
		{ 0, 3, "Services: 1, all complete" },
		{ 1, 2, "Services: 1, all complete" },
		{ 0, 2, "Services: 1, 1 incomplete" },
	};
	struct buf out = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct top_view v = {
			.data = json_pack(
				"{s:[], s:[o], s:[]}", "nodes", "services",
				job(rows[i].running, rows[i].completed),
				"events"),
			.width = 100,
			.height = 24,
		};

		T_ROW(rows[i].says);
		OK(strstr(drawn(&v, &out), rows[i].says) != NULL);
		json_decref(v.data);
	}
	buf_fini(&out);
}

/* Escape sequences, another direction, and a line that ends early. */
T(names_are_text)
{
	struct top_view v = { .width = 80,
			      .data = cluster("\x1b[2Ja\nb\xe2\x80"
					      "\xae"
					      "c\xc2\x9b"
					      "d\tz") };
	struct buf out = { 0 };

	OK(strstr(drawn(&v, &out), "\n[2Ja bcd z ") != NULL);
	OK(strchr(buf_cstr(&out), '\x1b') == NULL);
	json_decref(v.data);
	buf_fini(&out);
}

T(wide_characters_take_two_columns)
{
	struct top_view v = { .width = 80,
			      .data = cluster("\xe6\xbc\xa2\xe5\xad\x97") };
	struct buf out = { 0 };

	OK(strstr(drawn(&v, &out), "\n\xe6\xbc\xa2\xe5\xad\x97      0/0") !=
	   NULL);
	OK(strstr(buf_cstr(&out), "\nweb       1/1") != NULL);
	json_decref(v.data);
	buf_fini(&out);
}

static void
press(struct top_view *v, const char *keys)
{
	size_t len = strlen(keys);
	int key;

	while (len > 0) {
		size_t n = top_key_read(keys, len, &key);

		OK(n > 0 && n <= len);
		OK(top_view_key(v, key));
		keys += n;
		len -= n;
	}
}

T(keys_scroll_filter_sort_and_quit)
{
	struct top_view v = { .width = 80,
			      .height = 24,
			      .pane = TOP_SERVICES,
			      .data = cluster("a") };
	struct buf out = { 0 };

	OK(strstr(drawn(&v, &out), TOP_CURSOR "a ") != NULL);
	press(&v, "\x1b[B");
	OK(strstr(drawn(&v, &out), TOP_CURSOR "web ") != NULL);
	press(&v, "\x1b[F\x1b[1;5C");
	(void)drawn(&v, &out);
	OK(v.order[TOP_SERVICES].first > 1 && v.order[TOP_SERVICES].first < 30);
	press(&v, "\x1bOHr");
	OK(strstr(drawn(&v, &out), TOP_CURSOR "web ") != NULL);
	press(&v, "/qA\x7f\x7f"
		  "A\r"); /* q is text here */
	OK(strstr(drawn(&v, &out), TOP_CURSOR "a ") != NULL);
	OK(strstr(buf_cstr(&out), "\nweb ") == NULL);
	press(&v, "\x1b\ts");
	EQ(v.filter[0], '\0');
	EQ(v.pane, TOP_EVENTS);
	EQ(v.order[TOP_EVENTS].column, 1);
	OK(!top_view_key(&v, 'q'));
	json_decref(v.data);
	buf_fini(&out);
}

T(enter_opens_details_that_fit_any_terminal)
{
	struct top_view v = { .width = 80, .height = 24, .data = cluster("a") };
	struct buf out = { 0 };

	press(&v, "\r"); /* on an empty list */
	EQ_STR(v.open.type, "");
	press(&v, "\t\t\r");
	EQ_STR(v.open.type, "service");
	json_object_set_new(v.data, "details",
			    json_pack("{s:[{s:s}]}", "lines", "text",
				      "\x1b[2J\xe6\xbc\xa2 a line"));
	OK(strstr(drawn(&v, &out), "\n[2J") != NULL);
	for (v.height = 1; v.height < 20; v.height++)
		for (v.width = 1; v.width < 20; v.width++) {
			press(&v, "j");
			EQ(lines_of(drawn(&v, &out)), (size_t)v.height);
		}
	press(&v, "\x1b");
	EQ_STR(v.open.type, "");
	json_decref(v.data);
	buf_fini(&out);
}
