/* api_event_test.c - the JSON of events, and the filters that select them. */
#include "core/protocol/api_event.h"

#include "test/t.h"

static struct api_event
started(struct arena *a)
{
	struct api_event n = { .type = "container",
			       .action = "exec_start: sh",
			       .actor.id = "c1" };

	api_event_put(&n, a, "name", "web.1.t1");
	api_event_put(&n, a, "image", "nginx:1.25");
	api_event_about(&n, a, "image", "nginx:1.25");
	api_event_about(&n, a, "service", "web");
	api_event_about(&n, a, "node", NULL);
	api_event_finish(&n, "local", INT64_C(1234567890123456789));
	return n;
}

T(containers_have_dockers_older_fields_too)
{
	struct buf line = { 0 };
	struct arena a = { 0 };
	struct api_event n = started(&a);

	api_event_write(&n, &line);
	EQ_STR(buf_cstr(&line),
	       "{\"status\":\"exec_start: sh\",\"id\":\"c1\",\"from\":"
	       "\"nginx:1.25\",\"Type\":\"container\",\"Action\":\"exec_start: "
	       "sh\",\"Actor\":{\"ID\":\"c1\",\"Attributes\":{\"image\":"
	       "\"nginx:1.25\",\"name\":\"web.1.t1\"}},\"scope\":\"local\","
	       "\"time\":1234567890,\"timeNano\":1234567890123456789}\n");
	buf_fini(&line);
	arena_fini(&a);
}

T(filters_select_by_type_action_and_what_it_is_about)
{
	static const struct {
		const char *filters;
		bool passes;
	} rows[] = {
		{ "", true },
		{ "{\"type\":[\"container\"]}", true },
		{ "{\"type\":[\"image\"]}", false },
		{ "{\"event\":[\"exec_start\"]}", true },
		{ "{\"event\":[\"exec\"]}", false },
		{ "{\"event\":[\"start\"]}", false },
		{ "{\"container\":[\"web\"]}", true },
		{ "{\"container\":[\"c1\"]}", true },
		{ "{\"image\":[\"nginx\"]}", true },
		{ "{\"image\":[\"nginx:1.25\"]}", true },
		{ "{\"image\":[\"ngin\"]}", false },
		{ "{\"service\":[\"web\"]}", true },
		{ "{\"node\":[\"web\"]}", false },
		{ "{\"scope\":[\"local\"]}", true },
		{ "{\"label\":[\"image=nginx:1.25\"]}", true },
	};
	struct arena a = { 0 };
	struct api_event n = started(&a);

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {

		struct request r = { .params.filters = rows[i].filters };
		struct api_event_filter *f = NULL;
		struct err e;

		T_ROW(rows[i].filters);
		EQ(api_event_filter_new(&r, &f, &e), 0);
		EQ(api_event_passes(f, &n), rows[i].passes);
		api_event_filter_free(f);
	}
	arena_fini(&a);
}
