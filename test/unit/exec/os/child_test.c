/* child_test.c - starting processes, talking with them, and their end. */
#include "exec/os/child.h"

#include <errno.h>
#include <ev.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "exec/os/message.h"
#include "exec/os/pass_fd.h"
#include "exec/os/spawn.h"
#include "test/t.h"

#define INPUT_BYTES (3 << 20) /* more than both pipes hold */

struct note {
	uint64_t code;
	bool dies;
	const char *why;
};
/* clang-format off */
#define THIS struct note
LOCAL_TYPE(note, "note",
	U64(code, "code", 1, 0),
	BOOL(dies, "dies", 2, 0),
	STRING(why, "why", 3, 0));
#undef THIS
/* clang-format on */

/* As a child, this program copies its input, sends its order back, and exits
 * with the order's code. */
__attribute__((constructor)) static void
be_the_child(int argc, char **argv)
{
	static char piece[4096];
	struct arena a = { 0 };
	struct note m;
	struct err e;
	ssize_t n;

	if (argc != 3 || !str_eq(argv[1], "echo"))
		return;
	if (message_receive(MESSAGE_FD, &note_type, &a, &m, &e) < 0)
		_exit(99);
	while (str_eq(argv[2], "copy") &&
	       (n = read(CHILD_EXTRA, piece, sizeof(piece))) > 0)
		(void)!write(CHILD_OUT, piece, (size_t)n);
	(void)message_send(MESSAGE_FD, &note_type, &m);
	if (str_eq(argv[2], "wait"))
		(void)poll(&(struct pollfd){ .fd = MESSAGE_FD }, 1, -1);
	if (m.dies)
		(void)raise(SIGKILL);
	_exit((int)m.code);
}

static struct children children;
static struct child *child;
static size_t why_len, output_len, rooms, reports;
static int code;

static void
on_report(void *ctx, const void *report)
{
	(void)ctx;
	reports++;
	why_len = strlen(str_or(((const struct note *)report)->why, ""));
}

static bool
on_output(void *ctx, const void *p, size_t len)
{
	(void)ctx, (void)p;
	output_len += len;
	return false;
}

static void
on_room(void *ctx)
{
	(void)ctx;
	rooms++;
	OK(child_put(child, NULL, 0));
}

static void
on_ended(void *ctx, int exit_code)
{
	(void)ctx;
	code = exit_code;
	child = NULL;
}

static void
start(const char *how, const struct note *order)
{
	const struct child_config config = {
		.command = "echo",
		.argument = how,
		.order_type = &note_type,
		.order = order,
		.report_type = &note_type,
		.report = on_report,
		.output = on_output,
		.has_room = on_room,
		.ended = on_ended,
	};
	struct err e;

	code = -1;
	why_len = output_len = rooms = reports = 0;
	children_init(&children, ev_loop_new(EVFLAG_NOENV));
	EQ(child_start(&children, &config, &child, &e), 0);
}

static void
finish(void)
{
	while (children.count > 0) {
		if (child != NULL)
			child_resume(child);
		ev_run(children.loop, EVRUN_ONCE);
	}
	ev_loop_destroy(children.loop);
}

T(all_output_and_reports_come_before_the_end)
{
	static char text[INPUT_BYTES + 1];

	memset(text, 'x', INPUT_BYTES);
	start("copy", &(struct note){ .code = 7, .why = text });
	OK(!child_put(child, text, INPUT_BYTES));
	finish();
	EQ(rooms, 1);
	EQ(output_len, INPUT_BYTES);
	EQ(why_len, INPUT_BYTES);
	EQ(code, 7);
}

T(a_child_that_leaves_a_message_unread_is_still_heard)
{
	start("once", &(struct note){ .dies = true });
	child_send(child, &note_type, &(struct note){ 0 });
	finish();
	EQ(reports, 1);
	EQ(code, CHILD_KILLED);
}

T(a_hang_up_ends_a_child_and_only_its_end_is_reported)
{
	start("wait", &(struct note){ .code = 3 });
	child_hang_up(child);
	finish();
	EQ(reports, 0);
	EQ(code, 3);
	start("wait", &(struct note){ 0 });
	child_kill(child);
	child = NULL;
	finish();
	EQ(code, -1);
}

T(a_message_in_a_file_that_could_block_is_refused)
{
	struct arena a = { 0 };
	struct note m;
	int ends[2], silent[2];
	struct err e;

	EQ(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends), 0);
	EQ(pipe(silent), 0);
	EQ(fd_send(ends[0], "", 1, silent, 1), 0);
	EQ(message_receive(ends[1], &note_type, &a, &m, &e), -EMSGSIZE);
	close(ends[0]);
	EQ(message_receive(ends[1], &note_type, &a, &m, &e), -EPIPE);
}

T(a_program_that_is_missing_is_an_error_of_the_start)
{
	const struct spawn how = { .fds = { -1, -1, -1 }, .dir = "/proc" };
	struct err e;

	if (T_THREADS_SANITIZED)
		T_SKIP("no-sanitizer",
		       "ThreadSanitizer turns vfork(2) into fork(2)");
	EQ(spawn((const char *[]){ "no-such-program", NULL }, &how, &e),
	   -ENOENT);
	EQ_STR(e.msg,
	       "cannot start no-such-program: No such file or directory");
	EQ(spawn_wait(spawn((const char *[]){ "test", "-d", "self", NULL },
			    &how, &e)),
	   0);
}
