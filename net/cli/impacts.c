/* impacts.c - see impacts.h. */
#include "net/cli/impacts.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/site.h"
#include "net/cli/rows.h"
#include "net/cli/wait.h"

#define PAUSE_MS 500

struct attempt {
	struct wait wait;
	const struct http_exchange *x;
	struct buf *body;
	struct arena arena; /* has the next two */
	struct strings accepted;
	struct impact_refusal last;
	bool is_stopped;
};

bool
accept_is_file_choice(const char *value)
{
	return str_starts(value, SITE_KEEP) || str_starts(value, SITE_FOLLOW) ||
	       str_eq(value, SITE_REPLACE_CONFLICTS);
}

int
accept_check(const char *value, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *word = arena_strndup(&a, value, strcspn(value, ":,"));

	if (accept_is_file_choice(value) || str_eq(word, IMPACT_TOPIC_PORT) ||
	    str_eq(word, IMPACT_TOPIC_SOCKET) ||
	    enum_from_name(&impact_kind_names, word) > 0)
		return 0;
	return err_set(e, -EINVAL,
		       "use the name that the error message shows, such as "
		       "data:shop_db");
}

/* A user who names a risk has read its text, which also says how to avoid it.
 */
static const char *
line_of(struct cli *cli, const struct impact *x)
{
	if (x->verdict == IMPACT_ACCEPTED && cli->accepting != NULL &&
	    strings_has(flag_list(cli->accepting, "accept"),
			str_or(x->name, "")))
		return arena_printf(&cli->arena, "Accepted: %s", x->name);
	return impact_line(x, &cli->arena);
}

void
impacts_print(struct cli *cli, FILE *to, const struct impacts *all)
{
	(void)fflush(cli->out);
	for (uint32_t i = 0; i < all->count; i++)
		fprintf(to, "%s%s\n",
			all->v[i].verdict == IMPACT_WAITS  ? "Waits: "
			: all->v[i].verdict > IMPACT_WAITS ? "Refused: "
							   : "",
			cli_clean(&cli->arena, line_of(cli, &all->v[i])));
}

/* Docker has these groups of commands, and does not refuse a risky change. So
 * in a script, they only print a warning. */
static const char *const docker_groups[] = {
	"config ", "node ", "secret ", "service ", "stack ", "volume ",
};

static bool
is_docker_command(const struct cli *cli)
{
	for (size_t i = 0; i < ARRAY_LEN(docker_groups); i++)
		if (str_starts(cli->accepting->command->path, docker_groups[i]))
			return true;
	return false;
}

/* Returns the status. Only an answer that is news is copied. */
static int
send_once(struct attempt *t, struct err *e)
{
	struct cli *cli = t->wait.cli;
	struct http_exchange x = *t->x;
	struct params params = {
		.accept = t->accepted,
		.careful = !is_docker_command(cli),
		.ask = is_docker_command(cli) && cli->in_tty && cli->out_tty,
	};
	struct impact_refusal r = { 0 };
	struct err ignored;
	int status;

	params.asked_ns.set =
		str_to_u64(str_or(t->last.asked, ""), &params.asked_ns.v);
	x.path = cli_path(cli, x.path, &params);
	buf_clear(t->body);
	status = cli->exchange(cli, &x, t->body, e);
	t->is_stopped =
		status >= 400 && t->body->len > 0 &&
		model_json_read(&impact_refusal_type, t->body->p, t->body->len,
				&cli->arena, &r, &ignored) == 0 &&
		r.impacts.count > 0;
	if (!t->is_stopped || str_eq(r.message, t->last.message))
		return status;
	model_copy(&impact_refusal_type, &r, &t->arena, &t->last);
	if (impacts_verdict(&r.impacts) == IMPACT_WAITS)
		fprintf(cli->err, "Waiting: %s\n",
			cli_clean(&cli->arena, str_or(r.message, "")));
	return status;
}

static bool
is_stopped_as(const struct attempt *t, enum impact_verdict verdict)
{
	return t->is_stopped && impacts_verdict(&t->last.impacts) == verdict;
}

static int
poll_again(struct wait *w, struct err *e)
{
	struct attempt *t = container_of(w, struct attempt, wait);
	const int status = send_once(t, e);

	return is_stopped_as(t, IMPACT_WAITS) && !w->is_late ? WAIT_RUNNING
							     : status;
}

static bool
user_accepts(struct attempt *t)
{
	struct cli *cli = t->wait.cli;
	const char *text = "This change has these risks:";

	for (uint32_t i = 0; i < t->last.impacts.count; i++) {
		const struct impact *x = &t->last.impacts.v[i];

		if (x->verdict != IMPACT_REFUSED)
			continue;
		text = arena_printf(&t->arena, "%s\n  %s", text,
				    str_or(x->text, ""));
		*array_push(&t->accepted, &t->arena) = str_or(x->name, "");
	}
	if (flag_exists(cli->accepting, "yes", FLAG_BOOL) &&
	    flag_bool(cli->accepting, "yes"))
		return true;
	return cli->in_tty && cli->out_tty &&
	       cli_confirm(cli, cli_clean(&t->arena, text));
}

int
impacts_exchange(struct cli *cli, const struct http_exchange *x,
		 struct buf *ret_body, struct err *e)
{
	const struct parsed *p = cli->accepting;
	const struct strings *names = flag_list(p, "accept");
	struct attempt t = { { cli, poll_again, .pause_ms = PAUSE_MS },
			     x,
			     .body = ret_body };
	int status;

	for (uint32_t i = 0; i < names->count; i++)
		if (!accept_is_file_choice(names->v[i]))
			*array_push(&t.accepted, &t.arena) = names->v[i];
	if (flag_exists(p, "timeout", FLAG_DURATION))
		t.wait.timeout_ns = flag_ns(p, "timeout");
	if (flag_exists(p, "wait-timeout", FLAG_U64))
		t.wait.timeout_ns =
			(int64_t)min_u64(flag_u64(p, "wait-timeout"),
					 INT32_MAX) *
			NS_PER_S;
	status = send_once(&t, e);
	if (is_stopped_as(&t, IMPACT_REFUSED) && user_accepts(&t))
		status = send_once(&t, e);
	if (is_stopped_as(&t, IMPACT_WAITS))
		status = wait_until(&t.wait, e);
	if (t.is_stopped && status >= 0) {
		/* The message may be too long for e. */
		(void)cli_fail(cli, "Error response from daemon: %s",
			       str_or(t.last.message, ""));
		status = err_set(e, -EPERM, "Nothing was changed.");
	}
	arena_fini(&t.arena);
	return status;
}
