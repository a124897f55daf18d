/* upgrade_changes_test.c - "swarm upgrade" lists a release's changes, and asks.
 */
#include "net/cli/rollout/rollout.h"
#include "test/unit/net/cli/fake.h"

static bool
is_web(const struct service_spec *s, const struct holdings *h)
{
	(void)h;
	return str_eq(s->name, "web");
}

static const struct release_change table[] = {
	{ "ports are closed", "open them", is_web, false },
	{ 0 },
};

/* Returns what the client prints for a cluster with one node. */
static const char *
shown(enum swarm_release runs, enum swarm_release from, bool is_ahead,
      struct arena *a)
{
	const struct fake_answer answers[] = {
		{ "GET /nodes", 200,
		  arena_printf(a,
			       "[{\"UpgradedFrom\":\"%s\",\"Description\":{"
			       "\"Engine\":{\"EngineVersion\":\"%s\"}}}]",
			       from != runs ? release_name(from) : "",
			       release_name(runs)),
		  0 },
		{ "GET /services", 200,
		  "[{\"Spec\":{\"Name\":\"db\",\"TaskTemplate\":{"
		  "\"ContainerSpec\":{}}}},{\"Spec\":{\"Name\":\"web\","
		  "\"TaskTemplate\":{\"ContainerSpec\":{}}}}]",
		  0 },
		{ "GET /backups/target", 404, "{\"message\":\"none\"}", 0 },
		{ 0 },
	};
	struct fake f = { .answers = answers };
	const char *text;
	bool any;

	f.cli = (struct cli){ .exchange = fake_exchange,
			      .test = &f,
			      .out = open_memstream(&f.out, &f.out_len) };
	f.cli.err = f.cli.out;
	EQ(rollout_show_changes(&f.cli, table, is_ahead, &any), CLI_OK);
	fclose(f.cli.out);
	EQ(any, f.out_len > 0);
	text = arena_strdup(a, f.out);
	free(f.out);
	buf_fini(&f.sent);
	arena_fini(&f.cli.arena);
	return text;
}

T(changes_are_listed_before_the_upgrade_and_until_they_are_accepted)
{
	static const char list[] =
		"The new version changes the following for your cluster:\n"
		"\n- ports are closed\n  Concerns: service web\n  Remedy:   "
		"open them\n\n";
	owned(arena_fini) struct arena a = { 0 };

	EQ_STR(shown(RELEASE_PREVIOUS, RELEASE_PREVIOUS, true, &a), list);
	EQ_STR(shown(RELEASE_THIS, RELEASE_PREVIOUS, true, &a), "");
	EQ_STR(shown(RELEASE_THIS, RELEASE_PREVIOUS, false, &a), list);
	EQ_STR(shown(RELEASE_THIS, RELEASE_THIS, false, &a), "");
}

T(a_script_must_accept_the_changes)
{
	char *argv[] = { (char *)"swarm", (char *)"upgrade", (char *)"finish",
			 (char *)"--accept-changes" };
	owned(arena_fini) struct arena a = { 0 };
	char *said;
	size_t len;
	struct cli cli = { .err = open_memstream(&said, &len) };
	const char *message;
	struct parsed p;

	cli.out = cli.err;
	EQ(command_parse(4, argv, &a, &p, &message), 0);
	EQ(rollout_ask(&cli, &p), CLI_OK);
	EQ(command_parse(3, argv, &a, &p, &message), 0);
	EQ(rollout_ask(&cli, &p), CLI_FAILED);
	fclose(cli.err);
	OK(strstr(said, "add --accept-changes") != NULL);
	free(said);
	arena_fini(&cli.arena);
}
