/* logs_test.c - how the logs of services and tasks are printed. */
#include <unistd.h>

#include "core/protocol/log_frame.h"
#include "test/unit/net/cli/fake.h"
#include "test/unit/net/cli/objects.h"

#define DETAILS                                                                \
	"com.docker.swarm.node.id=" NODE_ID                                    \
	",com.docker.swarm.service.id=" SERVICE_ID                             \
	",com.docker.swarm.task.id=task2222222222222222222222"
#define LOG_PATH                                                               \
	"GET "                                                                 \
	"/services/web/logs?details=true&removed=true&stderr=true"             \
	"&stdout=true&tail=all"

static void
frame(struct buf *b, char stream, const char *text)
{
	size_t len = strlen(text);
	char head[8] = {
		stream, 0, 0, 0, 0, 0, (char)(len >> 8), (char)(len & 0xff)
	};

	buf_put(b, head, sizeof(head));
	buf_puts(b, text);
}

static int
run_logs(struct fake *f, const char *line, const char *path, struct buf *stream)
{
	const struct fake_answer few[] = {
		{ "GET /services/web", 200, SERVICE, 0 },
		{ "GET /nodes/" NODE_ID, 200, NODE, 0 },
		{ "GET /tasks/task2222222222222222222222", 200, "{\"Slot\":1}",
		  0 },
		{ path, 200, stream->p, stream->len },
		{ NULL, 0, NULL, 0 },
	};

	return fake_run(f, few, line);
}

/* Sends all frames in one piece. */
static int
logs_at_once(struct cli *cli, const struct http_exchange *x,
	     struct buf *ret_body, struct err *e)
{
	const struct buf *stream = cli->test;

	(void)e;
	if (x->piece == NULL)
		buf_puts(ret_body, SERVICE);
	else
		OK(x->piece(x->ctx, stream->p, stream->len));
	return 200;
}

T(logs_of_both_streams_keep_their_order_in_one_pipe)
{
	struct buf stream = { 0 };
	char *argv[] = { (char *)"swarm", (char *)"service", (char *)"logs",
			 (char *)"--raw", (char *)"web" };
	struct cli cli = { .exchange = logs_at_once, .clock_ns = fake_clock };
	char said[64] = "";
	int pipes[2];

	frame(&stream, 2, DETAILS " 1\n");
	frame(&stream, 1, DETAILS " 2\n");
	frame(&stream, 2, DETAILS " 3\n");
	frame(&stream, 1, DETAILS " 4\n");
	OK(pipe(pipes) == 0);
	cli.test = &stream;
	cli.out = fdopen(dup(pipes[1]), "w");
	cli.err = fdopen(pipes[1], "w");
	setvbuf(cli.err, NULL, _IONBF, 0);
	arena_init(&cli.arena);
	EQ(cli_run(&cli, ARRAY_LEN(argv), argv), 0);
	arena_fini(&cli.arena);
	fclose(cli.out);
	fclose(cli.err);
	OK(read(pipes[0], said, sizeof(said) - 1) > 0);
	EQ_STR(said, "1\n2\n3\n4\n");
	close(pipes[0]);
	buf_fini(&stream);
}

T(log_lines_are_prefixed_with_their_task)
{
	struct buf stream = { 0 };
	struct fake f;

	frame(&stream, 1, DETAILS " hello  world\n");
	frame(&stream, 2, DETAILS ",z=1%2C2 oops\n");
	EQ(run_logs(&f, "service logs web", LOG_PATH, &stream), 0);
	EQ_STR(f.out, "web.1.task22222222@box    | hello  world\n");
	EQ_STR(f.err, "web.1.task22222222@box    | oops\n");
	fake_fini(&f);
	EQ(run_logs(&f, "service logs --details --no-task-ids web", LOG_PATH,
		    &stream),
	   0);
	EQ_STR(f.out, "web.1@box    |  hello  world\n");
	EQ_STR(f.err, "web.1@box    | z=1,2 oops\n");
	fake_fini(&f);
	buf_fini(&stream);
}

T(the_parts_of_a_long_line_are_joined)
{
	owned(buf_fini) struct buf stream = { 0 };
	owned(buf_fini) struct buf part = { 0 };
	struct fake f;

	buf_printf(&part, DETAILS " %0*d", LOG_PART_MAX, 0);
	frame(&stream, 1, buf_cstr(&part));
	frame(&stream, 1, DETAILS "x," LOG_DETAIL_SLOT "=web.2 no newline");
	frame(&stream, 1, DETAILS " 1\n");
	EQ(run_logs(&f, "service logs --no-task-ids web", LOG_PATH, &stream),
	   0);
	buf_clear(&part);
	buf_printf(&part, "web.2@box    | no newline\nweb.1@box    | %0*d\n",
		   LOG_PART_MAX + 1, 1);
	OK(strcmp(f.out, buf_cstr(&part)) == 0);
	fake_fini(&f);
}

T(a_removed_service_has_its_lines_or_is_unknown)
{
	struct buf stream = { 0 };
	struct fake_answer few[] = {
		{ "GET /services/web", 404, "{\"message\":\"no\"}", 0 },
		{ "GET /tasks/web", 404, "{\"message\":\"no\"}", 0 },
		{ "GET /nodes/" NODE_ID, 200, NODE, 0 },
		{ LOG_PATH, 200, "", 0 },
		{ NULL, 0, NULL, 0 },
	};
	struct fake f;

	EQ(fake_run(&f, few, "service logs web"), 1);
	EQ_STR(f.err, "no such task or service: web\n");
	fake_fini(&f);
	frame(&stream, 1, DETAILS "," LOG_DETAIL_SLOT "=web.7 bye\n");
	few[3] = (struct fake_answer){ LOG_PATH, 200, stream.p, stream.len };
	EQ(fake_run(&f, few, "service logs web"), 0);
	EQ_STR(f.out, "web.7.task22222222@box    | bye\n");
	fake_fini(&f);
	buf_fini(&stream);
}

T(invalid_log_streams_are_refused)
{
	struct buf stream = { 0 };
	struct fake f;

	buf_put(&stream, "\x09\0\0\0\0\0\0\x01x", 9);
	EQ(run_logs(&f, "service logs web", LOG_PATH, &stream), 1);
	EQ_STR(f.err, "The daemon's log stream is garbled: a frame of stream 9 "
		      "with 1 bytes.\n");
	fake_fini(&f);
	buf_clear(&stream);
	frame(&stream, 1, "no-details-here\n");
	EQ(run_logs(&f, "service logs web", LOG_PATH, &stream), 1);
	EQ_STR(f.err, "invalid context in log message\n");
	fake_fini(&f);
	buf_clear(&stream);
	frame(&stream, 3, "it broke");
	EQ(run_logs(&f, "service logs web", LOG_PATH, &stream), 1);
	EQ_STR(f.err, "Error grabbing logs: it broke\n");
	fake_fini(&f);
	buf_fini(&stream);
}
