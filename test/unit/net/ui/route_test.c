/* route_test.c - what the page may ask for, and from where. */
#include "core/base/str.h"
#include "net/ui/ui.h"
#include "test/t.h"

#define TOKEN "0123456789abcdef"

struct row {
	const char *token; /* NULL: everybody's page */
	const char *method, *target, *host, *origin;
	int status;
	const char *path; /* for the daemon, or the file */
};

static const char *
asked_for(const struct ui_asked *asked)
{
	switch (asked->wants) {
	case UI_FILE:
		return asked->file->name;
	case UI_API:
		return asked->path;
	case UI_SHELL:
		return asked->container;
	case UI_COMMAND:
		return asked->words[2];
	case UI_SESSION:
		return "session";
	}
	return NULL;
}

static void
check_rows(const struct row *rows, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const struct http_head h = {
			.method = rows[i].method,
			.target = rows[i].target,
			.host = rows[i].host,
			.origin = rows[i].origin,
			.upgrade = "WebSocket",
			.websocket_key = "k",
		};
		struct ui_asked asked = { 0 };
		const char *why = NULL;
		struct arena a;

		arena_init(&a);
		T_ROW(arena_printf(&a, "%s %s of %s by %s", h.method, h.target,
				   h.host, h.origin));
		EQ(ui_route(rows[i].token, &h, &a, &asked, &why),
		   rows[i].status);
		EQ(rows[i].status != 200, !str_empty(why));
		if (rows[i].path != NULL)
			EQ_STR(asked_for(&asked), rows[i].path);
		arena_fini(&a);
	}
}

#define HERE "127.0.0.1:9"
T(the_owners_page_needs_its_token)
{
	static const struct row rows[] = {
		{ TOKEN, "GET", "/" TOKEN "/", HERE, "", 200, "" },
		{ TOKEN, "GET", "/" TOKEN "/?x", HERE, "", 200, "" },
		{ TOKEN, "GET", "/" TOKEN "/page.js", HERE, "", 200,
		  "page.js" },
		{ TOKEN, "GET", "/" TOKEN "/nothing", HERE, "", 404, NULL },
		{ TOKEN, "GET", "/" TOKEN "/../page.js", HERE, "", 404, NULL },
		{ TOKEN, "GET", "/" TOKEN, HERE, "", 403, NULL },
		{ TOKEN, "GET", "/" TOKEN "0/", HERE, "", 403, NULL },
		{ TOKEN, "GET", "/0123456789abcdeF/", HERE, "", 403, NULL },
		{ TOKEN, "GET", "/", HERE, "", 403, NULL },
		{ TOKEN, "GET", "//" TOKEN "/", HERE, "", 403, NULL },
		{ TOKEN, "GET", "", HERE, "", 400, NULL },
		{ TOKEN, "GET", "*", HERE, "", 400, NULL },
		{ TOKEN, "POST", "/" TOKEN "/", HERE, "", 405, NULL },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

#define OWN "/" TOKEN "/"
T(other_web_sites_are_refused)
{
	static const struct row rows[] = {
		{ TOKEN, "GET", OWN, "localhost", "", 200, "" },
		{ TOKEN, "GET", OWN, "[::1]:80", "", 200, "" },
		{ TOKEN, "GET", OWN, HERE, "http://" HERE, 200, "" },
		{ TOKEN, "GET", OWN, "", "", 403, NULL },
		{ TOKEN, "GET", OWN, "evil.example", "", 403, NULL },
		{ TOKEN, "GET", OWN, "localhost.evil.example", "", 403, NULL },
		{ TOKEN, "GET", OWN, HERE ", evil.example",
		  "http://evil.example", 403, NULL },
		{ TOKEN, "GET", OWN, HERE, "http://evil.example", 403, NULL },
		{ TOKEN, "GET", OWN, HERE, "http://127.0.0.1:8", 403, NULL },
		{ TOKEN, "GET", OWN, HERE, "null", 403, NULL },
		{ NULL, "GET", "/", "shop.example", "http://evil.example", 403,
		  NULL },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

#define ORIGIN "http://" HERE
T(the_page_may_send_few_requests)
{
	static const struct row rows[] = {
		{ TOKEN, "GET", OWN "api/swarm/overview?since=1", HERE, "", 200,
		  "/swarm/overview?since=1" },
		{ TOKEN, "GET", OWN "api/tasks/x/logs", HERE, "", 200,
		  "/tasks/x/logs" },
		{ TOKEN, "GET", OWN "api/swarm/doctor", HERE, "", 200,
		  "/swarm/doctor" },
		{ TOKEN, "GET", OWN "api/swarm", HERE, "", 403, NULL },
		{ TOKEN, "GET", OWN "api/swarm/unlockkey", HERE, "", 403,
		  NULL },
		{ TOKEN, "GET", OWN "api/v1.50/swarm/overview", HERE, "", 403,
		  NULL },
		{ TOKEN, "GET", OWN "api/", HERE, "", 403, NULL },
		{ TOKEN, "GET", OWN "shell?container=ab1", HERE, ORIGIN, 200,
		  "ab1" },
		{ TOKEN, "GET", OWN "shell?container=ab1", HERE, "", 400,
		  NULL },
		{ TOKEN, "GET", OWN "shell?container=a/b", HERE, ORIGIN, 400,
		  NULL },
		{ TOKEN, "GET", OWN "shell?container=", HERE, ORIGIN, 400,
		  NULL },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

T(everybodys_page_only_gets_the_overview)
{
	static const struct row rows[] = {
		{ NULL, "GET", "/", "shop.example:80", "", 200, "" },
		{ NULL, "GET", "/api/swarm/overview", "shop.example", "", 200,
		  "/swarm/overview" },
		{ NULL, "GET", "/api/swarm/doctor", "shop.example", "", 403,
		  NULL },
		{ NULL, "GET", "/api/tasks/x/logs", "shop.example", "", 403,
		  NULL },
		{ NULL, "GET", "/shell?container=ab1", HERE, ORIGIN, 404,
		  NULL },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

/* The magic number of gzip, and the limit of the whole page. */
T(the_page_is_small_and_compressed)
{
	size_t size = 0;

	for (size_t i = 0; i < ui_file_count; i++) {
		const struct ui_file *f = &ui_files[i];

		T_ROW(f->name);
		OK(f->end - f->start > 20);
		EQ(f->start[0], 0x1f);
		EQ(f->start[1], 0x8b);
		size += (size_t)(f->end - f->start);
	}
	OK(size < 45000);
}

#define SELF "http://" HERE
#define RUN "/" TOKEN "/command?"
T(only_the_owners_page_runs_commands)
{
	static const struct row rows[] = {
		{ TOKEN, "POST", RUN "node+drain+a", HERE, SELF, 200, "a" },
		{ TOKEN, "GET", RUN "node+drain+a", HERE, SELF, 405, NULL },
		{ TOKEN, "POST", RUN "node+drain+a", HERE, "", 403, NULL },
		{ TOKEN, "POST", RUN "node+drain+a", HERE, "null", 403, NULL },
		{ TOKEN, "POST", RUN "node+drain+a", HERE, SELF "1", 403,
		  NULL },
		{ TOKEN, "POST", RUN "node+drain+a", "a.test", "http://a.test",
		  403, NULL },
		{ TOKEN, "POST", "/command?node+drain+a", HERE, SELF, 403,
		  NULL },
		{ NULL, "POST", "/command?node+drain+a", HERE, SELF, 405,
		  NULL },
		{ NULL, "GET", "/command?node+drain+a", HERE, SELF, 404, NULL },
		{ TOKEN, "GET", OWN "session", HERE, "", 200, "session" },
		{ NULL, "GET", "/session", HERE, "", 404, NULL },
		{ NULL, "GET", "/api/events", HERE, "", 403, NULL },
		{ NULL, "GET", "/api/services/a/logs", HERE, "", 403, NULL },
		{ NULL, "GET", "/api/services/a/usage", HERE, "", 403, NULL },
	};

	check_rows(rows, ARRAY_LEN(rows));
}

T(other_commands_and_flags_are_refused)
{
	static const char *const lines[] = {
		"",
		"backup+key",
		"backup+create+-o+x",
		"node+drain",
		"node+drain+",
		"node+drain+--help",
		"node+drain+a+b",
		"node+drain+%2Dh",
		"service+rollback+a", /* without a plan */
		"stack+rollback+a",
		"stack+rollback+--with-data+--to+1.1+a",
		"volume+promote+--on+h+a",
		"volume+promote+--accept+data+a",
		"service+scale+a=",
		"service+scale+a=-1",
		"service+scale+a=1+b=1",
	};
	owned(arena_fini) struct arena a = { 0 };
	enum op op = 0;

	for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
		T_ROW(lines[i]);
		OK(ui_command_words(lines[i], &a, &op) == NULL);
	}
	EQ_STR(ui_command_words("service+scale+a-b=10", &a, &op)[2], "a-b=10");
	EQ(op, OP_SERVICE_UPDATE);
}
