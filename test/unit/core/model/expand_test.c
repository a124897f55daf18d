/* expand_test.c - templates in specs. */
#include "core/model/expand.h"

#include <errno.h>

#include "test/t.h"

static struct kv labels[] = { { "tier", "front" } };
static const struct expand_names all_names = {
	.service_id = "sid",
	.service_name = "web",
	.service_labels = { labels, 1 },
	.node_id = "nid",
	.node_hostname = "rack1",
	.node_os = "linux",
	.node_arch = "x86_64",
	.task_id = "tid",
	.task_name = "web.3.tid",
	.task_slot = "3",
};

T(placeholders_are_replaced_by_their_values)
{
	static const struct {
		const char *text;
		const char *want; /* NULL: refused */
	} rows[] = {
		{ "plain", "plain" },
		{ "", "" },
		{ "{{.Service.ID}}", "sid" },
		{ "{{.Service.Name}}-{{.Task.Slot}}", "web-3" },
		{ "{{index .Service.Labels \"tier\"}}", "front" },
		{ "{{.Node.ID}}/{{.Node.Hostname}}", "nid/rack1" },
		{ "{{.Node.Platform.OS}}:{{.Node.Platform.Architecture}}",
		  "linux:x86_64" },
		{ "{{.Task.ID}} {{.Task.Name}}", "tid web.3.tid" },
		{ "{{upper .Service.Name}}", "WEB" },
		{ "{{.Nonsense}}", NULL },
		{ "{{.Service.Name", NULL },
		{ "{{nofunc .}}", NULL },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *got = NULL;
		struct arena a;
		struct err e;
		int r;

		T_ROW(rows[i].text);
		arena_init(&a);
		r = expand_text(rows[i].text, &all_names, &a, &got, &e);
		EQ(r == 0, rows[i].want != NULL);
		if (rows[i].want != NULL)
			EQ_STR(got, rows[i].want);
		arena_fini(&a);
	}
}

T(only_some_fields_of_a_container_are_expanded)
{
	static const struct expand_names names = { .service_name = "web" };
	const char *env[] = { "{{.Service.Name}}=x", "A={{.Service.Name}}",
			      "B" };
	struct mount m = { .source = "/srv/{{.Service.Name}}",
			   .target = "/{{.Service.Name}}" };
	struct container_spec c = { .image = "{{.Service.Name}}",
				    .hostname = "{{.Service.Name}}",
				    .env = { env, 3 },
				    .mounts = { &m, 1 } };
	struct arena a;
	struct err e;

	arena_init(&a);
	EQ(expand_container(&c, &names, &a, &e), 0);
	EQ_STR(c.image, "{{.Service.Name}}");
	EQ_STR(c.hostname, "web");
	EQ_STR(c.env.v[0], "{{.Service.Name}}=x");
	EQ_STR(c.env.v[1], "A=web");
	EQ_STR(c.env.v[2], "B");
	EQ_STR(m.source, "/srv/web");
	EQ_STR(m.target, "/web");
	c.hostname = "{{.Bad}}";
	OK(expand_container(&c, &names, &a, &e) < 0);
	arena_fini(&a);
}

T(a_string_that_expands_to_too_many_bytes_is_refused)
{
	struct expand_names names = { .service_name = "web" };
	struct buf text = { 0 };
	struct arena a = { 0 };
	struct err e = { 0 };
	const char *got = NULL;

	buf_puts(&text, "{{$x := print .Service.Name}}");
	for (int i = 0; i < 15; i++)
		buf_puts(&text, "{{$x = print $x $x}}");
	buf_puts(&text, "{{$x}}");
	EQ(expand_text(buf_cstr(&text), &names, &a, &got, &e), -EINVAL);
	OK(strstr(e.msg, "expands to more than 65536 bytes") != NULL);
	buf_fini(&text);
	arena_fini(&a);
}

/* Expands text in each field that may have templates. */
static void
expands_everywhere(const char *text, const char *want)
{
	struct arena a = { 0 };
	const char *env[] = { arena_printf(&a, "V=%s", text) };
	struct kv label = { "l", text }, option = { "o", text };
	struct driver driver = { .name = "d", .options = { &option, 1 } };
	struct volume_options volume = { .labels = { &label, 1 },
					 .driver = &driver };
	struct mount m = { .source = text, .target = text, .volume = &volume };
	struct container_spec c = { .hostname = text,
				    .env = { env, 1 },
				    .mounts = { &m, 1 } };
	struct err e = { 0 };

	T_ROW(text);
	EQ(expand_container(&c, &all_names, &a, &e), 0);
	EQ_STR(c.hostname, want);
	EQ_STR(c.env.v[0] + 2, want);
	EQ_STR(m.source, want);
	EQ_STR(m.target, want);
	EQ_STR(m.volume->labels.v[0].value, want);
	EQ_STR(m.volume->driver->options.v[0].value, want);
	/* Others may use the options that were not expanded. */
	EQ_STR(label.value, text);
	EQ_STR(option.value, text);
	arena_fini(&a);
}

T(each_placeholder_works_in_each_field)
{
	static const struct {
		const char *text, *want;
	} rows[] = {
		{ "{{.Service.ID}}", "sid" },
		{ "{{.Service.Name}}", "web" },
		{ "{{index .Service.Labels \"tier\"}}", "front" },
		{ "{{.Node.ID}}", "nid" },
		{ "{{.Node.Hostname}}", "rack1" },
		{ "{{.Node.Platform.OS}}", "linux" },
		{ "{{.Node.Platform.Architecture}}", "x86_64" },
		{ "{{.Task.ID}}", "tid" },
		{ "{{.Task.Name}}", "web.3.tid" },
		{ "{{.Task.Slot}}", "3" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		expands_everywhere(rows[i].text, rows[i].want);
}
