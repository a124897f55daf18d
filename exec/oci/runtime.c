/* runtime.c - see runtime.h. */
#include "exec/oci/runtime.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/codec/type.h"
#include "exec/host/host.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"

#define LOG_BYTES_MAX (256U << 10)
#define LOG_BYTES_KEPT (64U << 10)
#define AWAIT_MS 15000
#define AWAIT_STEP_MS 100

int
runtime_await(const char *program, struct err *e)
{
	const struct timespec step = { 0, AWAIT_STEP_MS * NS_PER_MS };
	char moved[PATH_MAX];

	for (int ms = 0; ms < AWAIT_MS; ms += AWAIT_STEP_MS) {
		if (access(host_runtime_now(program, moved), X_OK) == 0)
			return 0;
		(void)nanosleep(&step, NULL);
	}
	return err_set(e, -ENOENT,
		       "this host has lost its container runtime, %s: install "
		       "it again",
		       program);
}

int64_t
runtime_log_len(const struct runtime *rt)
{
	char log[PATH_MAX];
	struct stat st;
	struct err e;

	return fs_path(log, sizeof(log), &e, "%s/runtime.log", rt->dir) == 0 &&
			       stat(log, &st) == 0
		       ? st.st_size
		       : 0;
}

/* Failing health checks add to the log every few seconds, and it is on a tmpfs.
 * Only its last lines are needed, those of the latest failure. */
static void
keep_short(const char *log)
{
	struct stat st;

	if (stat(log, &st) == 0 && st.st_size > LOG_BYTES_KEPT)
		(void)!truncate(log, 0);
}

pid_t
runtime_start(const struct runtime *rt, const char *const args[],
	      const struct spawn *io, struct err *e)
{
	const char *argv[8 + RUNTIME_ARGS_MAX];
	char state[PATH_MAX], log[PATH_MAX], moved[PATH_MAX];
	size_t n = 0;
	int r = fs_path(state, sizeof(state), e, "%s/runc", rt->run);

	if (r == 0)
		r = fs_path(log, sizeof(log), e, "%s/runtime.log", rt->dir);
	if (r < 0)
		return r;
	keep_short(log);
	argv[n++] = host_runtime_now(rt->program, moved);
	argv[n++] = "--root";
	argv[n++] = state;
	argv[n++] = "--log";
	argv[n++] = log;
	argv[n++] = "--log-format";
	argv[n++] = "json";
	for (size_t i = 0; args[i] != NULL && i < RUNTIME_ARGS_MAX; i++)
		argv[n++] = args[i];
	argv[n] = NULL;
	return spawn(argv, io, e);
}

int
runtime_run(const struct runtime *rt, const char *const args[])
{
	const struct spawn io = { .fds = { -1, -1, -1 } };
	struct err e;
	pid_t pid = runtime_start(rt, args, &io, &e);

	return pid < 0 ? 255 : spawn_wait(pid);
}

struct log_line {
	const char *level;
	const char *msg;
};
static const struct field log_fields[] = {
	{ .name = "level",
	  .tag = 1,
	  .offset = offsetof(struct log_line, level),
	  .kind = FIELD_STRING },
	{ .name = "msg",
	  .tag = 2,
	  .offset = offsetof(struct log_line, msg),
	  .kind = FIELD_STRING },
};
static const struct type log_type = { "LogLine", sizeof(struct log_line),
				      log_fields, ARRAY_LEN(log_fields) };

/* Returns the last error in the log; warnings may follow it. */
static const char *
last_error(struct buf *text, struct arena *a)
{
	const char *found = NULL;
	size_t at = 0;

	while (at < text->len) {
		const char *p = text->p + at;
		const char *end = memchr(p, '\n', text->len - at);
		size_t len = end ? (size_t)(end - p) : text->len - at;
		struct log_line line;
		struct err e;

		at += len + 1;
		if (model_json_read(&log_type, p, len, a, &line, &e) == 0 &&
		    str_eq(line.level, "error") && !str_empty(line.msg))
			found = line.msg;
	}
	return found;
}

/* runc puts the names of its steps before the cause. Older versions add
 * "FILE.go:LINE: STEP caused: ". */
const char *
runtime_cause(const char *message)
{
	static const char *const steps[] = {
		"runc create failed: ",
		"runc start failed: ",
		"exec failed: ",
		"unable to start container process: ",
		"error during container init: ",
	};
	const char *at = message;
	const char *inner;

	while ((inner = strstr(at, " caused: ")) != NULL &&
	       strstr(at, ".go:") != NULL && strstr(at, ".go:") < inner)
		at = inner + strlen(" caused: ");
	for (size_t i = 0; i < ARRAY_LEN(steps); i++)
		if (str_starts(at, steps[i]))
			at += strlen(steps[i]);
	return *at != '\0' ? at : message;
}

/* Clients choose the status 126 or 127 by runc's words, so translate crun's. */
static const char *
in_words_of_runc(const char *cause, struct arena *a)
{
	const char *name = strchr(cause, '`');

	if (str_starts(cause, "executable file `") &&
	    strstr(cause, "` not found") != NULL)
		return arena_printf(
			a, "exec: \"%.*s\": executable file not found in $PATH",
			(int)strcspn(name + 1, "`"), name + 1);
	if ((str_starts(cause, "open executable: ") ||
	     str_starts(cause, "the path `")) &&
	    (str_ends(cause, ": Permission denied") ||
	     str_ends(cause, ": Operation not permitted")))
		return arena_printf(a, "exec: permission denied (%s)", cause);
	return cause;
}

int
runtime_failed(const struct runtime *rt, const char *verb, struct err *e)
{
	char path[PATH_MAX];
	struct buf text = { 0 };
	struct arena a;
	const char *why = NULL;
	int r = -ECHILD;

	arena_init(&a);
	if (fs_path(path, sizeof(path), e, "%s/runtime.log", rt->dir) == 0 &&
	    fs_read(path, LOG_BYTES_MAX, &text, e) == 0)
		why = last_error(&text, &a);
	if (why != NULL)
		r = err_set(e, r, "%s",
			    in_words_of_runc(runtime_cause(why), &a));
	else
		r = err_set(e, r,
			    "cannot %s the container: %s was killed or could "
			    "not be run, and left no message",
			    verb, rt->program);
	buf_fini(&text);
	arena_fini(&a);
	return r;
}
