/*
 * cmd_doctor.c - "doctor": prints problems of the swarm's hosts and of the
 * network between them. Docker has no such command. The daemon streams its
 * findings (core/node/request/doctor.h), and they are printed as they arrive.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "net/cli/lines.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"
#include "core/protocol/finding.h"

#define LEVEL_WIDTH 9

struct doctor {
	struct cli *cli;
	struct lines lines;
	bool json, quiet, all;
	bool strict; /* --production: an unmet item counts as a problem */
	bool has_checklist;
	bool over;     /* the summary was received */
	bool progress; /* the terminal currently shows the progress line */
	int64_t problems, unmet;
	int rc;
	struct err e;
};

static void
clear_progress(struct doctor *d)
{
	if (d->progress)
		fputs("\r\033[K", d->cli->err);
	d->progress = false;
}

static void
put_progress(struct doctor *d, const json_t *p)
{
	FILE *err = d->cli->err;

	if (!d->cli->err_tty || d->quiet || d->json)
		return;
	clear_progress(d);
	fprintf(err, "checking: %lld of %lld hosts",
		(long long)tree_i64(p, "Done"), (long long)tree_i64(p, "Of"));
	if (*tree_str(p, "Hostname") != '\0') {
		fputs(", ", err);
		cli_put(err, tree_str(p, "Hostname"));
	}
	fflush(err);
	d->progress = true;
}

/*
 * Prints for example:
 *
 *   problem  h1: no VXLAN packet of ...
 *            Allow UDP port 4789 ...
 */
static void
put_line(struct doctor *d, const json_t *line)
{
	const char *level = tree_str(line, "Level");
	const char *advice = tree_str(line, "Advice");
	FILE *out = d->cli->out;

	if (!d->all &&
	    (str_eq(level, "ok") ||
	     (str_eq(level, "note") && !tree_bool(line, "NeedsAction"))))
		return;
	if (d->quiet && strcmp(level, "problem") != 0 &&
	    !(d->strict && str_starts(tree_str(line, "Check"), "production/")))
		return;
	fprintf(out, "%-*.*s", LEVEL_WIDTH, LEVEL_WIDTH - 1,
		cli_clean(&d->cli->arena, level));
	cli_put(out, tree_str(line, "Check"));
	fputs(": ", out);
	cli_put(out, tree_str(line, "Text"));
	fputc('\n', out);
	if (*advice == '\0')
		return;
	fprintf(out, "%*s-> ", LEVEL_WIDTH, "");
	cli_put(out, advice);
	fputc('\n', out);
}

static void
put_summary(struct doctor *d, const json_t *s)
{
	d->over = true;
	d->problems = tree_i64(s, "Problems");
	d->unmet = tree_i64(s, "Lacking");
	d->has_checklist = tree_get(s, "Lacking") != NULL;
	if (d->quiet || d->json)
		return;
	fprintf(d->cli->out, "%lld of %lld hosts checked, ",
		(long long)tree_i64(s, "Examined"),
		(long long)tree_i64(s, "Nodes"));
	if (d->problems == 0 && d->unmet == 0)
		fputs("all is well", d->cli->out);
	else
		fprintf(d->cli->out, "%lld problem%s", (long long)d->problems,
			d->problems == 1 ? "" : "s");
	if (d->unmet > 0)
		fprintf(d->cli->out,
			"; %lld item%s of the production checklist not met",
			(long long)d->unmet, d->unmet == 1 ? "" : "s");
	fputc('\n', d->cli->out);
}

static void
put_json(struct doctor *d, const json_t *line)
{
	char *text = json_dumps(line, JSON_COMPACT);

	cli_put(d->cli->out, str_or(text, ""));
	fputc('\n', d->cli->out);
	free(text); /* allocated by jansson */
}

static int
on_object(void *ctx, json_t *line, struct err *e)
{
	struct doctor *d = ctx;
	const json_t *progress = tree_get(line, "Progress");
	const json_t *summary = tree_get(line, "Summary");

	(void)e;
	if (progress != NULL) {
		put_progress(d, progress);
		return 0;
	}
	clear_progress(d);
	if (d->json)
		put_json(d, line);
	else if (summary == NULL)
		put_line(d, line);
	if (summary != NULL)
		put_summary(d, summary);
	fflush(d->cli->out);
	return 0;
}

static bool
on_piece(void *ctx, const void *p, size_t len)
{
	struct doctor *d = ctx;

	d->rc = lines_add(&d->lines, p, len, &d->e);
	return d->rc == 0;
}

static int
ask(struct doctor *d, const struct parsed *p)
{
	struct http_exchange x = { .method = "GET",
				   .piece = on_piece,
				   .ctx = d };
	const char *node = flag_str(p, "node");
	struct buf body = { 0 };
	int rc;

	x.path = cli_path(
		d->cli, "/swarm/doctor",
		&(struct params){
			.node = node,
			.addr = p->args.count > 0 ? p->args.v[0] : NULL,
			.production = true,
			.encryption = flag_bool(p, "encryption"),
		});
	d->lines.object = on_object;
	d->lines.ctx = d;
	rc = cli_exchange(d->cli, &x, &body, &d->e);
	buf_fini(&body);
	clear_progress(d);
	if (rc == 0 && d->rc == 0)
		rc = lines_end(&d->lines, &d->e);
	if (rc == 0 && d->rc == 0 && !d->over)
		rc = err_set(&d->e, -EPIPE,
			     "the response ended early, perhaps because the "
			     "leader changed; try again");
	return d->rc != 0 ? d->rc : rc;
}

static int
cmd_doctor(struct cli *cli, const struct parsed *p)
{
	const char *format = flag_str(p, "format");
	struct doctor d = { .cli = cli,
			    .quiet = flag_bool(p, "quiet"),
			    .all = flag_bool(p, "all"),
			    .strict = flag_bool(p, "production") };
	int rc;

	if (*format != '\0' && strcmp(format, "json") != 0)
		return cli_fail(cli, "--format %s: only json is supported",
				format);
	d.json = *format != '\0';
	rc = ask(&d, p);
	lines_fini(&d.lines);
	if (rc != 0)
		return cli_fail_err(cli, &d.e);
	if (d.strict && !d.has_checklist)
		return cli_fail(cli,
				"the production checklist was not checked: run "
				"this on a manager, without --node");
	return d.problems > 0 || (d.strict && d.unmet > 0) ? CLI_FAILED
							   : CLI_OK;
}

const struct command doctor_commands[] = {
	{ "doctor", NULL, "[OPTIONS] [HOST[:PORT]]",
	  "Test the hosts and the network between them", "swarm doctor --quiet",
	  FLAGS(FLAG("all", 'a', FLAG_BOOL,
		     "Also print the checks that passed"),
		FLAG("encryption", 0, FLAG_BOOL,
		     "Test whether the hosts could encrypt their traffic"),
		FLAG("format", 0, FLAG_STRING,
		     "With json, print one object per line (default text)"),
		FLAG("node", 0, FLAG_STRING,
		     "Test only this node and its connections to the others"),
		FLAG("production", 0, FLAG_BOOL,
		     "Treat unmet items of the production checklist as "
		     "problems"),
		FLAG("quiet", 'q', FLAG_BOOL, "Print only problems")),
	  0, 1, 0, cmd_doctor },
	{ 0 },
};
