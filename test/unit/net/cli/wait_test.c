/* wait_test.c - which answers end a wait, and the resulting messages. */
#include "net/cli/wait.h"

#include <stdlib.h>

#include "test/t.h"

#define POLL_NS (20 * NS_PER_S)
#define AWAY (-ECONNREFUSED)
#define MENTION "Waiting for a manager: why\n"
#define UNKNOWN                                                                \
	"Stopped waiting, so the outcome is not known. The managers will "     \
	"continue; see: there\n"

struct script {
	struct wait wait;
	const int *results;
	unsigned polls;
};

static int64_t
clock_of_script(struct cli *cli)
{
	const struct script *s = cli->test;

	return (1 + s->polls) * POLL_NS;
}

static int
poll_script(struct wait *w, struct err *e)
{
	struct script *s = container_of(w, struct script, wait);

	EQ(w->cli->arena.total_bytes, 0);
	(void)arena_alloc(&w->cli->arena, 100);
	(void)err_set(e, -EIO, "why");
	return s->results[s->polls++];
}

static const struct {
	const char *name;
	int results[8];
	int timeout_s, status;
	unsigned polls, watched; /* the polls that its clock has counted */
	const char *said;
} rows[] = {
	{ "a job's status", { WAIT_RUNNING, 3 }, 0, 3, 2, 1, "" },
	{ "a failure", { WAIT_FAILED }, 0, 1, 1, 0, "why\n" },
	{ "a removed object", { AWAY, -ENOENT }, 0, 1, 2, 0, "why\n" },
	{ "a restart", { -EPROTO, AWAY, -EAGAIN, 0 }, 0, 0, 4, 0, MENTION },
	{ "outages do not add up",
	  { AWAY, AWAY, WAIT_RUNNING, AWAY, AWAY, 0 },
	  0,
	  0,
	  6,
	  1,
	  MENTION MENTION },
	{ "away for a minute",
	  { AWAY, AWAY, AWAY, AWAY },
	  0,
	  1,
	  4,
	  0,
	  MENTION "why\n" UNKNOWN },
	{ "a timeout", { WAIT_RUNNING, WAIT_RUNNING }, 1, 1, 2, 1, UNKNOWN },
	{ "a timeout while away", { AWAY, AWAY }, 1, 1, 2, 0, "why\n" UNKNOWN },
	{ "done at the timeout", { WAIT_RUNNING, 0 }, 1, 0, 2, 1, "" },
};

T(only_a_known_success_exits_with_0)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cli cli = { .out = stdout, .clock_ns = clock_of_script };
		struct script s = { { &cli, poll_script, "there",
				      rows[i].timeout_s * NS_PER_S,
				      .pause_ms = 1 },
				    rows[i].results,
				    0 };
		char *said = NULL;
		size_t len;

		T_ROW(rows[i].name);
		cli.test = &s;
		cli.err = open_memstream(&said, &len);
		EQ(wait_run(&s.wait, CLI_OK), rows[i].status);
		fclose(cli.err);
		EQ_STR(said, rows[i].said);
		EQ(s.polls, rows[i].polls);
		EQ(s.wait.now_ns - s.wait.began_ns, rows[i].watched * POLL_NS);
		free(said);
		arena_fini(&cli.arena);
	}
}
