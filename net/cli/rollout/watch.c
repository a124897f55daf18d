/* watch.c - shows how far an upgrade or a reboot is. */
#include "core/base/str.h"
#include "core/protocol/request.h"
#include "net/cli/format.h"
#include "net/cli/rollout/rollout.h"
#include "net/cli/wait.h"

int
rollout_post(struct cli *cli, const char *path, const struct rollout_spec *spec)
{
	owned(buf_fini) struct buf body = { 0 }, answer = { 0 };
	struct err e;

	if (spec != NULL)
		model_json_write(&rollout_spec_type, spec, &body);
	if (cli_ask(cli, "POST", path, spec != NULL ? buf_cstr(&body) : NULL,
		    &answer, &e) < 0)
		return cli_fail_err(cli, &e);
	return CLI_OK;
}

static int
get(struct cli *cli, const char *kind, struct arena *a, struct rollout *ret,
    struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	const int r = cli_ask(cli, "GET", arena_printf(a, "/rollouts/%s", kind),
			      NULL, &text, e);

	return r < 0 ? r
		     : model_json_read(&rollout_type, text.p, text.len, a, ret,
				       e);
}

static const char *
summary_of(const struct rollout *r, struct arena *a)
{
	const char *what = r->goes_back
				   ? "rollback"
				   : enum_name(&rollout_kind_names, r->kind);
	const char *next = "";
	uint32_t done = 0;

	for (uint32_t i = 0; i < r->hosts.count; i++)
		done += r->hosts.v[i].step == HOST_DONE;
	if (r->kind == ROLLOUT_UPGRADE && !r->is_finished)
		next = "\n"
		       "Make it permanent with \"swarm upgrade finish\", or "
		       "undo it with \"swarm upgrade rollback\".";
	if (r->state == ROLLOUT_RUNNING)
		return arena_printf(a, "The %s is in progress.", what);
	if (!str_empty(r->failure))
		return arena_printf(a, "The %s stopped at %s.%s", what,
				    cli_clean(a, r->failure), next);
	return arena_printf(a, "The %s %s %u of %u nodes.%s", what,
			    r->state == ROLLOUT_DONE ? "completed on"
						     : "was cancelled after",
			    done, r->hosts.count, next);
}

/* ---- waiting ------------------------------------------------------------- */

struct watch {
	struct wait wait;
	const char *kind;
	bool is_quiet;
	struct strings shown; /* the last line of each host */
	uint64_t attempt;
};

static void
print_news(struct watch *w, const struct rollout *r, struct arena *a)
{
	for (uint32_t i = 0; i < r->hosts.count; i++) {
		const struct rollout_host *h = &r->hosts.v[i];
		const char *line = arena_printf(
			a, "%s: %s%s%s\n", h->hostname,
			enum_name(&host_step_names, h->step),
			str_empty(h->note) ? "" : ": ", str_or(h->note, ""));

		if (i == w->shown.count)
			*array_push(&w->shown, &w->wait.kept) = "";
		if (str_eq(line, w->shown.v[i]) || h->step == HOST_FAILED ||
		    (h->step == HOST_PREPARING && str_empty(h->note)))
			continue;
		w->shown.v[i] = arena_strdup(&w->wait.kept, line);
		cli_put(w->wait.cli->out, line);
	}
}

/* A node that is upgraded later does not count as a failure, but a skipped node
 * does. */
static int
conclude(struct cli *cli, const struct rollout *r, struct arena *a)
{
	int rc = CLI_OK;

	if (r->state == ROLLOUT_STOPPED)
		return cli_fail(cli, "%s", summary_of(r, a));
	fprintf(cli->out, "%s\n", summary_of(r, a));
	for (uint32_t i = 0; i < r->hosts.count; i++) {
		const struct rollout_host *h = &r->hosts.v[i];

		if (h->step == HOST_SKIPPED)
			rc = cli_fail(cli, "%s was skipped: %s", h->hostname,
				      str_or(h->note, ""));
		else if (h->step != HOST_DONE)
			(void)cli_fail(cli,
				       "Warning: %s will be upgraded when it "
				       "comes back.",
				       h->hostname);
	}
	return rc;
}

static int
poll_rollout(struct wait *wait, struct err *e)
{
	struct watch *w = container_of(wait, struct watch, wait);
	struct cli *cli = wait->cli;
	struct arena *a = &cli->arena;
	struct rollout r;
	const int rc = get(cli, w->kind, a, &r, e);

	if (rc < 0)
		return rc;
	if (w->attempt != 0 && w->attempt != r.attempt)
		return cli_fail(cli, "Another command has taken over. %s",
				summary_of(&r, a));
	w->attempt = r.attempt;
	if (!w->is_quiet)
		print_news(w, &r, a);
	return r.state == ROLLOUT_RUNNING ? WAIT_RUNNING : conclude(cli, &r, a);
}

/* The host that answers these requests is also restarted, and may take a long
 * time to boot. */
int
rollout_watch(struct cli *cli, const struct parsed *p, const char *kind)
{
	const char *see = str_eq(kind, "upgrade")
				  ? "swarm upgrade status"
				  : "swarm node reboot --status";
	struct watch w = {
		{ cli, poll_rollout, see, .max_outage_ns = ROLLOUT_TIMEOUT_NS,
		  .absence = "no manager responds during this restart" },
		kind,
		.is_quiet = flag_bool(p, "quiet")
	};

	return flag_bool(p, "detach") ? CLI_OK
				      : wait_run(&w.wait, WAIT_BY_SIGNAL);
}

/* ---- the list ------------------------------------------------------------ */

enum { ID, HOSTNAME, STEP, NOTE };

static const struct column columns[] = {
	[ID] = { "ID", "ID", NULL, COLUMN_EXTRA },
	[HOSTNAME] = { "Hostname", "HOSTNAME", NULL, 0 },
	[STEP] = { "Step", "STEP", NULL, 0 },
	[NOTE] = { "Note", "NOTE", NULL, 0 },
};

static int
read_filters(struct cli *cli, const struct parsed *p, struct filters *ret,
	     struct err *e)
{
	static const char *const allowed[] = { "name", "step", NULL };
	const char *text = NULL;
	const int r =
		p != NULL ? cli_filters(cli, flag_list(p, "filter"), &text, e)
			  : 0;

	return r < 0 ? r
		     : filters_read(str_or(text, ""), allowed, &cli->arena, ret,
				    e);
}

static void
add_host(struct table *t, const struct rollout_host *h, const struct filters *f)
{
	const char *step = enum_name(&host_step_names, h->step);
	const char **cell;

	if (!filters_match(f, "name", h->hostname) ||
	    !filters_match(f, "step", step))
		return;
	cell = table_row(t);
	cell[ID] = h->node_id;
	cell[HOSTNAME] = h->hostname;
	cell[STEP] = step;
	cell[NOTE] = str_or(h->note, "");
}

int
rollout_print(struct cli *cli, const struct parsed *p, const char *kind)
{
	const char *format = p != NULL ? flag_str(p, "format") : "";
	const bool is_quiet = p != NULL && flag_bool(p, "quiet");
	struct filters f;
	struct rollout r;
	struct table t;
	struct err e;
	int rc;

	if (read_filters(cli, p, &f, &e) < 0 ||
	    get(cli, kind, &cli->arena, &r, &e) < 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	for (uint32_t i = 0; i < r.hosts.count; i++)
		add_host(&t, &r.hosts.v[i], &f);
	rc = table_print(&t, format, is_quiet);
	table_fini(&t);
	if (*format == '\0' && !is_quiet)
		fprintf(cli->out, "\n%s\n", summary_of(&r, &cli->arena));
	return rc;
}
