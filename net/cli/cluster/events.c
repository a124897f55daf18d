/* events.c - swarm events: prints events, one per line. */
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/template/template.h"
#include "net/cli/format.h"
#include "net/cli/lines.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"
#include "net/cli/time_flag.h"

struct events {
	struct cli *cli;
	struct template *tmpl; /* NULL: Docker's default format */
	struct lines lines;
	bool has_objects;
	struct opt_u64 version; /* to resume from */
	int rc;
	struct err e;
};

/* Sorted like Docker's output; the order from the daemon is not defined. */
static void
put_attributes(FILE *out, const json_t *attributes)
{
	json_t *value;
	char *last = mem_strdup("");
	size_t n = json_object_size(attributes);
	const char *key;

	fputs(" (", out);
	for (size_t i = 0; i < n; i++) {
		const char *next = NULL;

		json_object_foreach(
			(json_t *)attributes, key,
			value) if ((i == 0 || strcmp(key, last) > 0) &&
				   (next == NULL || strcmp(key, next) < 0))
			next = key;
		if (next == NULL)
			break;
		fputs(i > 0 ? ", " : "", out);
		cli_put(out, next);
		fputc('=', out);
		cli_put(out, str_or(json_string_value(
					    json_object_get(attributes, next)),
				    ""));
		mem_free(last);
		last = mem_strdup(next);
	}
	fputc(')', out);
	mem_free(last);
}

/* Prints for example: 2026-11-21T01:02:03.000000004Z service create ID
 * (name=web) */
static void
put_event(FILE *out, const json_t *event)
{
	const json_t *attributes = tree_get(event, "Actor.Attributes");
	int64_t ns = tree_i64(event, "timeNano");
	char when[TIME_TEXT_MAX];

	if (ns == 0 && tree_i64(event, "time") < INT64_MAX / NS_PER_S)
		ns = tree_i64(event, "time") * NS_PER_S;
	time_format_fixed(ns, when);
	fprintf(out, "%s ", when);
	cli_put(out, tree_str(event, "Type"));
	fputc(' ', out);
	cli_put(out, tree_str(event, "Action"));
	fputc(' ', out);
	cli_put(out, tree_str(event, "Actor.ID"));
	if (json_object_size(attributes) > 0)
		put_attributes(out, attributes);
	fputc('\n', out);
}

static int
on_object(void *ctx, json_t *event, struct err *e)
{
	struct events *ev = ctx;
	struct buf text = { 0 };
	int rc = 0;

	if (ev->has_objects)
		ev->version =
			(struct opt_u64){ true, (uint64_t)tree_i64(event,
								   "Version") };
	if (ev->tmpl == NULL) {
		put_event(ev->cli->out, event);
	} else {
		rc = template_run(ev->tmpl, event, TEMPLATE_NO_VALUE, &text, e);
		buf_putc(&text, '\n');
		if (rc == 0)
			cli_put(ev->cli->out, buf_cstr(&text));
	}
	buf_fini(&text);
	return rc < 0 ? rc : cli_flush(ev->cli, e);
}

static bool
on_piece(void *ctx, const void *p, size_t len)
{
	struct events *ev = ctx;

	ev->rc = lines_add(&ev->lines, p, len, &ev->e);
	return ev->rc == 0;
}

static int
stream(struct events *ev, const struct parsed *p)
{
	struct http_exchange x = { .method = "GET",
				   .piece = on_piece,
				   .ctx = ev,
				   .reader = fileno(ev->cli->out) };
	const char *since = NULL, *until = NULL, *filters = NULL;
	struct buf body = { 0 };
	int rc = time_flag_param(ev->cli, "since", flag_str(p, "since"), &since,
				 &ev->e);

	if (rc == 0)
		rc = time_flag_param(ev->cli, "until", flag_str(p, "until"),
				     &until, &ev->e);
	if (rc == 0)
		rc = cli_filters(ev->cli, flag_list(p, "filter"), &filters,
				 &ev->e);
	if (rc != 0)
		return rc;
	x.path = cli_path(ev->cli, ev->has_objects ? "/watch" : "/events",
			  &(struct params){
				  .since_version = ev->version,
				  .since = since,
				  .until = until,
				  .filters = filters,
			  });
	ev->lines.object = on_object;
	ev->lines.ctx = ev;
	rc = cli_exchange(ev->cli, &x, &body, &ev->e);
	buf_fini(&body);
	if (rc == 0 && ev->rc == 0)
		rc = lines_end(&ev->lines, &ev->e);
	return ev->rc != 0 ? ev->rc : rc;
}

static int
cmd_events(struct cli *cli, const struct parsed *p)
{
	struct events ev = { .cli = cli };
	const char *format = flag_str(p, "format");
	int rc;

	ev.has_objects =
		flag_bool(p, "objects") || flag_given(p, "since-version");
	if (ev.has_objects && flag_given(p, "since"))
		return cli_fail(cli, "--since cannot be used with --objects: "
				     "use --since-version");
	ev.version = flag_opt_u64(p, "since-version");
	if (ev.has_objects)
		format = str_or(format, "json");
	if (*format != '\0' && format_compile(format, &ev.tmpl, &ev.e) != 0) {
		(void)cli_fail_err(cli, &ev.e);
		return CLI_TEMPLATE;
	}
	rc = stream(&ev, p);
	/* The daemon ends the stream of a client that falls behind. */
	while (rc == 0 && ev.has_objects && !flag_given(p, "until"))
		rc = stream(&ev, p);
	template_free(ev.tmpl);
	lines_fini(&ev.lines);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &ev.e);
}

static const struct flag events_flags[] = {
	FILTER('f', "type, event, scope, label, container, image, service, "
		    "node, network, secret and config"),
	FLAG("format", 0, FLAG_STRING,
	     "Print each event as json or with a Go template (default a line "
	     "of text)"),
	FLAG("objects", 0, FLAG_BOOL,
	     "Print each change of the cluster's objects as JSON, with the "
	     "whole object"),
	FLAG("since-version", 0, FLAG_U64,
	     "Like --objects, but first list the objects that have changed "
	     "since this cluster state version; 0 lists all"),
	FLAG("since", 0, FLAG_STRING,
	     "Show past events since this time" TIME_FORMS),
	FLAG("until", 0, FLAG_STRING,
	     "Stop at this time, in the same format as --since (default when "
	     "interrupted)"),
};

const struct command events_commands[] = {
	{ "events", "system events", "[OPTIONS]", "Stream cluster events",
	  "swarm events --since 1h --filter type=task",
	  FLAG_ARRAY(events_flags), 0, 0, 0, cmd_events },
	{ 0 },
};
