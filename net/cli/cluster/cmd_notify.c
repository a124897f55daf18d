/* cmd_notify.c - swarm notify add, ls, rm, test: where the cluster sends its
 * problems. Docker has no such command. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/receiver.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/text_file.h"
#include "net/cli/tree.h"

#define FILE_MAX 65536
#define BLANKS " \t\r\n"

static int
read_url(struct cli *cli, const char *path, struct arena *a, const char **ret,
	 struct err *e)
{
	bool is_stdin = str_eq(path, "-");
	char *text;
	size_t len;
	int r;

	if (str_empty(path) || strstr(path, "://") != NULL)
		return err_set(e, -EINVAL,
			       "the URL is a secret, so it cannot be passed as "
			       "an argument: put it in a file and use "
			       "--url-file FILE, or pipe it to --url-file -");
	r = text_file_read(is_stdin ? "STDIN" : path,
			   is_stdin ? cli->in_fd : -1, FILE_MAX, a, &text, e);
	if (r < 0)
		return err_wrap(e, r, "--url-file");
	text += strspn(text, BLANKS);
	for (len = strlen(text); len > 0 && strchr(BLANKS, text[len - 1]);)
		text[--len] = '\0';
	*ret = text;
	return len > 0 ? 0
		       : err_set(e, -EINVAL, "--url-file %s is empty", path);
}

static int
read_spec(const struct parsed *p, struct receiver_spec *ret, struct err *e)
{
	const char *format = flag_str(p, "format");

	*ret = (struct receiver_spec){
		.name = p->args.v[0],
		.after_ns = { flag_given(p, "after"), flag_ns(p, "after") },
		.heartbeat_ns = flag_ns(p, "heartbeat"),
	};
	if (flag_given(p, "heartbeat") && ret->heartbeat_ns == 0)
		return err_set(e, -EINVAL, "--heartbeat cannot be 0");
	if (flag_given(p, "format"))
		ret->format = enum_from_name(&receiver_format_names, format);
	if (flag_given(p, "format") && ret->format <= 0)
		return err_set(e, -EINVAL,
			       "--format must be json, slack, ntfy, "
			       "google-chat, discord or teams");
	return 0;
}

/* The receiver may only be down for the moment, so a failure is a warning. */
static void
try_handshake(struct cli *cli, const char *name, const struct buf *created)
{
	json_t *answer = json_loadb(created->p, created->len, 0, NULL);
	const bool can_connect = tree_bool(answer, "CanConnect");
	const char *path =
		cli_path(cli,
			 arena_printf(&cli->arena, "/receivers/%s/test",
				      cli_escape(cli, name)),
			 &(struct params){ .connect = true });
	owned(buf_fini) struct buf ignored = { 0 };
	struct err e = { 0 };

	json_decref(answer);
	if (can_connect && cli_ask(cli, "POST", path, NULL, &ignored, &e) != 0)
		fprintf(cli->err, "Warning: %s\n",
			cli_clean(&cli->arena, e.msg));
}

static int
cmd_notify_add(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf body = { .secret = true }, answer = { 0 };
	owned(arena_wipe) struct arena a = { 0 };
	struct receiver_create want = { 0 };
	struct err e = { 0 };
	int r = read_spec(p, &want.spec, &e);

	if (r == 0)
		r = read_url(cli, flag_str(p, "url-file"), &a, &want.url, &e);
	if (r == 0) {
		model_json_write(&receiver_create_type, &want, &body);
		r = cli_ask(cli, "POST", "/receivers/create", buf_cstr(&body),
			    &answer, &e);
	}
	if (r != 0)
		return cli_fail_err(cli, &e);
	fprintf(cli->out, "%s\n", want.spec.name);
	if (str_starts(want.url, "https://"))
		try_handshake(cli, want.spec.name, &answer);
	if (want.spec.heartbeat_ns == 0 && !want.spec.after_ns.set)
		fprintf(cli->err,
			"Alerts are sent for each problem that lasts two "
			"minutes or more. To send a test: swarm notify test "
			"%s\n",
			want.spec.name);
	return CLI_OK;
}

static int
cmd_notify_test(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf answer = { 0 };
	const char *path = arena_printf(&cli->arena, "/receivers/%s/test",
					cli_escape(cli, p->args.v[0]));
	struct err e = { 0 };

	if (cli_ask(cli, "POST", path, NULL, &answer, &e) != 0)
		return cli_fail_err(cli, &e);
	fprintf(cli->out, "%s accepted the test message\n",
		cli_clean(&cli->arena, p->args.v[0]));
	if (answer.len > 0) /* see end_test() in core/notify/notify.c */
		fputs("Status 202 does not guarantee delivery: check that the "
		      "message arrived. A Teams workflow needs --format "
		      "teams.\n",
		      cli->err);
	return CLI_OK;
}

enum { QUIET, NAME, HOST, FORMAT, AFTER, EVERY, SENT_AT, SENT_AGO, FAILURE };

static const struct column columns[] = {
	[QUIET] = { "", "NAME", NULL, COLUMN_EXTRA | COLUMN_SHOWN },
	[NAME] = { "Name", "NAME", NULL, 0 },
	[HOST] = { "Host", "HOST", NULL, 0 },
	[FORMAT] = { "Format", "FORMAT", NULL, 0 },
	[AFTER] = { "After", "AFTER", NULL, 0 },
	[EVERY] = { "Heartbeat", "HEARTBEAT", NULL, 0 },
	[SENT_AT] = { "SentAt", "LAST MESSAGE", NULL, COLUMN_EXTRA },
	[SENT_AGO] = { "", "LAST MESSAGE", NULL, COLUMN_SHOWN },
	[FAILURE] = { "Error", "ERROR", NULL, 0 },
};

static const char *
duration_of(struct cli *cli, const json_t *row, const char *path)
{
	char text[TIME_TEXT_MAX];

	duration_format(tree_i64(row, path), text);
	return tree_get(row, path) != NULL ? arena_strdup(&cli->arena, text)
					   : "";
}

static void
add_receiver(struct table *t, const json_t *row)
{
	const char **cell = table_row(t);
	int64_t sent_at = tree_time(row, "SentAt");

	cell[QUIET] = cell[NAME] = tree_str(row, "Spec.Name");
	cell[HOST] = tree_str(row, "Host");
	cell[FORMAT] = tree_str(row, "Spec.Format");
	cell[AFTER] = duration_of(t->cli, row, "Spec.After");
	cell[EVERY] = duration_of(t->cli, row, "Spec.Heartbeat");
	cell[SENT_AT] = tree_str(row, "SentAt");
	cell[SENT_AGO] = sent_at != 0 ? text_ago(t->cli, sent_at) : "";
	cell[FAILURE] = tree_str(row, "Failure");
}

static int
cmd_notify_ls(struct cli *cli, const struct parsed *p)
{
	const struct table_source s = { "/receivers", columns,
					ARRAY_LEN(columns), add_receiver,
					NAME };

	return table_list(cli, p, &s);
}

static int
cmd_notify_rm(struct cli *cli, const struct parsed *p)
{
	return cli_remove_each(cli, &p->args, "/receivers");
}

static const struct flag notify_add_flags[] = {
	FLAG("after", 0, FLAG_DURATION,
	     "Alert once a problem has lasted this long, and report it as "
	     "resolved once it has been gone this long (default 2m)"),
	FLAG("format", 0, FLAG_STRING,
	     "Message format: \"json\" (the default), \"slack\", \"ntfy\", "
	     "\"google-chat\", \"discord\" or \"teams\""),
	FLAG("heartbeat", 0, FLAG_DURATION,
	     "Instead of sending alerts, request the URL at this interval "
	     "while the cluster has a leader"),
	TYPED("url-file", 0, FLAG_STRING, "file",
	      "File with the URL, which is kept secret; - is standard input",
	      NULL),
};

const struct command notify_commands[] = {
	GROUP("notify", "Send alerts to a webhook, a chat or ntfy",
	      "swarm notify add --format slack --url-file url.txt ops"),
	{ "notify add", NULL, "[OPTIONS] --url-file FILE NAME",
	  "Add a receiver for alerts or heartbeats",
	  "swarm notify add --format slack --url-file url.txt ops",
	  FLAG_ARRAY(notify_add_flags), 1, 1, 0, cmd_notify_add },
	{ "notify ls", "notify list", "[OPTIONS]",
	  "List the receivers, without their URLs", "swarm notify ls",
	  FLAGS(TYPED("filter", 'f', FLAG_LIST, "filter",
		      "Filter by name=PREFIX", filter_check),
		LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL,
		     "Print only the names of the receivers")),
	  0, 0, 0, cmd_notify_ls },
	{ "notify rm", "notify remove", "NAME [NAME...]",
	  "Remove receivers and their pending messages", "swarm notify rm ops",
	  NO_FLAGS, 1, ARGS_MANY, 0, cmd_notify_rm },
	{ "notify test", NULL, "NAME",
	  "Send a test message, and show any error", "swarm notify test ops",
	  NO_FLAGS, 1, 1, 0, cmd_notify_test },
	{ 0 },
};
