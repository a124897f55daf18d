/* run.c - see run.h. */
#include "net/restic/run.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"

#define READ_BYTES 65536
#define TICK_MS 1000
#define LOOK_MS 50
#define LOOK_FILLING_MS 5
/* restic would wait for a dead file server for ever. */
#define STALL_MS 1800000
#define ROOM_MIN (UINT64_C(128) << 20) /* or a tenth of a small disk */
#define ERRORS_MAX 1000		       /* lines in the log */
#define SECRET_LEN_MIN 8
/* The number of the dead process may be that of a thread of the first try. */
#define UNLOCKS_MAX 2
/* How long trouble may last, before and after the target's first answer. */
#define FIRST_TIMEOUT_MS 30000
#define TIMEOUT_MS 900000
#define REST_S 5
#define OPTIONS_VARIABLE "SWARM_RESTIC_OPTIONS"
#define REST_SERVER_LEVELS 2

/* One process. */
struct watch {
	struct restic *r;
	const char *doing, *fills;
	pid_t pid;
	struct pollfd pipes[2]; /* its output and its errors */
	struct buf lines[2];
	uint64_t done_bytes, read_bytes;
	uint64_t ticked_ms, moved_ms;
	uint64_t errors;
	bool lacks_room; /* stays set, because restic's end may free space */
};

void
restic_note(struct restic *r, const char *fmt, ...)
{
	char *text;
	va_list ap;

	va_start(ap, fmt);
	text = arena_vprintf(&r->arena, fmt, ap);
	va_end(ap);
	text[strcspn(text, "\n")] = '\0';
	r->result = r->result != NULL
			    ? arena_printf(&r->arena, "%s; %s", r->result, text)
			    : text;
}

/* ---- its output ---------------------------------------------------------- */

/* A server may quote what it was sent. */
static void
hide_secrets(const struct restic *r, char *line)
{
	for (uint32_t i = 0; i < r->credentials.variables.count; i++) {
		const char *value = r->credentials.variables.v[i].value;
		size_t len = strlen(value);

		for (char *at = line;
		     len >= SECRET_LEN_MIN && (at = strstr(at, value)) != NULL;
		     at += len)
			memset(at, '*', len);
	}
}

static void
take_error(struct watch *w, char *line)
{
	bool repeats = strstr(line, RESTIC_RETRIES) != NULL;

	hide_secrets(w->r, line);
	restic_output_read_error(&w->r->said, line);
	if (w->errors++ < ERRORS_MAX)
		printf("%srestic: %.1000s\n",
		       repeats ? BACKUP_SAYS_PROGRESS : "", line);
}

static void
drain(struct watch *w, int which)
{
	struct buf *b = &w->lines[which];
	ssize_t n =
		read(w->pipes[which].fd, buf_room(b, READ_BYTES), READ_BYTES);
	size_t seen = b->len;
	char *end;

	if (n <= 0)
		(void)close(fs_take(&w->pipes[which].fd));
	else
		b->len += (size_t)n;
	if (b->len > (n <= 0 ? 0 : RESTIC_LINE_MAX))
		buf_putc(b, '\n');
	while ((end = memchr(b->p + seen, '\n', b->len - seen)) != NULL) {
		*end = '\0';
		if (which == 0)
			restic_output_read(&w->r->said, b->p);
		else
			take_error(w, b->p);
		buf_drop(b, (size_t)(end - b->p) + 1);
		seen = 0;
	}
}

/* ---- its progress -------------------------------------------------------- */

/* Returns false if the kernel does not count. */
static bool
bytes_read(pid_t pid, uint64_t *ret)
{
	owned(buf_fini) struct buf text = { 0 };
	struct err ignored;
	char path[40];

	snprintf(path, sizeof(path), "/proc/%d/io", (int)pid);
	if (fs_read(path, READ_BYTES, &text, &ignored) < 0 ||
	    !str_starts(buf_cstr(&text), "rchar: "))
		return false;
	*ret = strtoull(text.p + strlen("rchar: "), NULL, 10);
	return true;
}

static void
tick(struct watch *w)
{
	const struct restic_output *o = &w->r->said;
	char done[TIME_TEXT_MAX], total[TIME_TEXT_MAX];
	uint64_t count = 0;

	w->ticked_ms = clock_mono_ms();
	if (!bytes_read(w->pid, &count) || count > w->read_bytes + READ_BYTES) {
		w->read_bytes = count;
		w->moved_ms = w->ticked_ms;
	}
	if (o->done_bytes == w->done_bytes)
		return;
	w->done_bytes = o->done_bytes;
	w->moved_ms = w->ticked_ms;
	size_human(o->done_bytes, done);
	size_human(max_u64(o->total_bytes, o->done_bytes), total);
	printf(BACKUP_SAYS_PROGRESS "%s, %s of %s\n", w->doing, done, total);
}

static bool
fail_for_room(struct watch *w)
{
	struct statvfs s;

	w->lacks_room |=
		w->fills != NULL && statvfs(w->fills, &s) == 0 &&
		s.f_bfree * s.f_frsize <
			min_u64(ROOM_MIN, s.f_blocks * s.f_frsize / 10);
	return w->lacks_room;
}

static bool
has_stalled(const struct watch *w)
{
	return w->ticked_ms > w->moved_ms + STALL_MS;
}

/* Returns false if it has to be stopped. */
static bool
follow(struct watch *w)
{
	w->ticked_ms = w->moved_ms = clock_mono_ms();
	while (w->pipes[0].fd >= 0 || w->pipes[1].fd >= 0) {
		int ready = poll(w->pipes, ARRAY_LEN(w->pipes),
				 w->fills != NULL ? LOOK_FILLING_MS : LOOK_MS);

		for (int i = 0; i < 2 && ready > 0; i++)
			if (w->pipes[i].revents != 0)
				drain(w, i);
		if (clock_mono_ms() >= w->ticked_ms + TICK_MS)
			tick(w);
		if (w->r->said.is_hopeless || has_stalled(w) ||
		    fail_for_room(w))
			return false;
	}
	return true;
}

/* ---- the process --------------------------------------------------------- */

/* restic has no variable for its extended options. */
static void
add_options(const struct restic *r, struct strings *argv, struct arena *a)
{
	char *rest = NULL;

	for (uint32_t i = 0; i < r->credentials.variables.count; i++)
		if (str_eq(r->credentials.variables.v[i].key, OPTIONS_VARIABLE))
			rest = arena_strdup(
				a, r->credentials.variables.v[i].value);
	for (const char *word; (word = strsep(&rest, " \t")) != NULL;)
		if (*word != '\0')
			*array_push(argv, a) =
				arena_printf(a, "--option=%s", word);
}

static const char *const *
argv_of(struct restic *r, const struct restic_call *c)
{
	struct arena *a = &r->arena;
	struct strings argv = { 0 };

	*array_push(&argv, a) = "restic";
	add_options(r, &argv, a);
	for (size_t i = 0; i < ARRAY_LEN(c->args); i++)
		if (c->args[i] != NULL)
			*array_push(&argv, a) = c->args[i];
	for (uint32_t i = 0; i < c->more.count; i++)
		*array_push(&argv, a) = c->more.v[i];
	*array_push(&argv, a) = NULL;
	return argv.v;
}

/* Returns the end for writing, or -1. */
static int
open_pipe(struct pollfd *ret)
{
	int ends[2] = { -1, -1 };

	(void)!pipe2(ends, O_CLOEXEC); /* the caller sees -1 */
	*ret = (struct pollfd){ .fd = ends[0], .events = POLLIN };
	return ends[1];
}

static bool
choose_repository(const struct backup_order *o, enum restic_place place)
{
	const bool own = place == RESTIC_SUBJECT;

	return setenv("RESTIC_REPOSITORY",
		      str_or(own ? o->repository : o->owner, ""), 1) == 0 &&
	       setenv("RESTIC_PASSWORD",
		      str_or(own ? o->password : o->owner_password, ""),
		      1) == 0;
}

static int
start(struct watch *w, const struct restic_call *c, struct err *e)
{
	own_fd int out = open_pipe(&w->pipes[0]);
	own_fd int err = open_pipe(&w->pipes[1]);
	const struct spawn how = { .fds = { c->in_fd > 0 ? c->in_fd : -1,
					    c->out_fd > 0 ? c->out_fd : out,
					    err },
				   .keeps_env = true };

	if (out < 0 || err < 0 || !choose_repository(&w->r->order, c->place) ||
	    (c->out_fd > 0 && lseek(c->out_fd, 0, SEEK_SET) < 0) ||
	    (c->in_fd > 0 && lseek(c->in_fd, 0, SEEK_SET) < 0))
		return err_set(e, -errno, "cannot start restic: %s",
			       strerror(errno));
	w->pid = spawn(argv_of(w->r, c), &how, e);
	if (w->pid < 0)
		return err_wrap(
			e, w->pid,
			"the image for backups needs restic in its PATH: "
			"choose another with \"swarm update --backup-image\"");
	return 0;
}

/* rest-server answers 404 for a repository below more folders than it allows.
 */
static bool
is_too_deep(const struct restic *r, const struct err *why)
{
	const char *url = str_or(r->order.repository, "");
	const char *host = strstr(url, "://");
	unsigned levels = 0;

	if (!str_starts(url, "rest:") || host == NULL || r->has_reached)
		return false;
	for (const char *c = host + strlen("://"); *c != '\0'; c++)
		levels += *c == '/';
	return levels > REST_SERVER_LEVELS && strstr(why->msg, "404") != NULL;
}

static int
finish(struct watch *w, struct err *e)
{
	bool ended = follow(w);
	int code;

	if (!ended)
		(void)kill(w->pid, SIGKILL);
	code = spawn_wait(w->pid);
	if (ended && code == 0 && !w->r->said.cannot_forget &&
	    !(w->r->said.skips_snapshot && w->r->said.has_trouble))
		return 0;
	w->r->failure = restic_output_explain(&w->r->said, e);
	if (is_too_deep(w->r, e))
		return err_wrap(e, -EIO,
				"rest-server allows two levels of folders, and "
				"swarm adds one: use rest:https://HOST/NAME");
	if (fail_for_room(w))
		return err_set(
			e, -ENOSPC,
			"the node's disk would be full: free some space, or "
			"restore to another node with --as and --to");
	if (has_stalled(w))
		return err_set(e, -ETIMEDOUT,
			       "restic made no progress for %d minutes while "
			       "%s: check the target",
			       STALL_MS / 60000, w->doing);
	if (ended && code == 128 + SIGKILL)
		return err_set(e, -EINTR,
			       "restic was killed while %s, perhaps for lack "
			       "of memory: try again",
			       w->doing);
	return -EIO;
}

static int
run_once(struct restic *r, const struct restic_call *c, struct err *e)
{
	struct watch w = { r, c->doing, .fills = c->fills };
	int code;

	restic_output_fini(&r->said);
	r->failure = 0;
	printf(BACKUP_SAYS_PROGRESS "%s\n", c->doing);
	code = start(&w, c, e);
	if (code == 0)
		code = finish(&w, e);
	for (int i = 0; i < 2; i++) {
		fs_closep(&w.pipes[i].fd);
		buf_fini(&w.lines[i]);
	}
	return code;
}

/* "restic unlock" removes a lock of this host name whose process is gone. All
 * our tasks have one name, and the leader runs one at a time. So that removes
 * the lock of a task that was killed, and leaves those of other programs. */
static int
run_unlocked(struct restic *r, const struct restic_call *c, struct err *e)
{
	const struct restic_call unlock = { "removing stale locks",
					    { "unlock" },
					    .place = c->place };
	int code = run_once(r, c, e);

	for (int i = 0; i < UNLOCKS_MAX && r->failure == RESTIC_LOCKED; i++) {
		code = run_once(r, &unlock, e);
		if (code == 0)
			code = run_once(r, c, e);
	}
	return code;
}

static bool
may_pass(const struct restic *r)
{
	return r->said.has_trouble && str_empty(r->said.snapshot_id) &&
	       r->failure != RESTIC_REFUSED && r->failure != RESTIC_EXISTS;
}

/* Each restic command can be repeated, and continues with the existing data. */
int
restic_run(struct restic *r, const struct restic_call *c, struct err *e)
{
	int code = run_unlocked(r, c, e);
	const uint64_t until_ms =
		clock_mono_ms() +
		(r->has_reached ? TIMEOUT_MS : FIRST_TIMEOUT_MS);

	while (code == -EIO && may_pass(r) && clock_mono_ms() < until_ms) {
		printf(BACKUP_SAYS_PROGRESS "waiting for the target\n");
		(void)sleep(REST_S);
		code = run_unlocked(r, c, e);
	}
	if (r->failure == RESTIC_MISSING && r->said.has_trouble)
		r->failure = RESTIC_UNREACHABLE;
	r->has_reached |= r->said.has_list;
	r->facts.is_damaged |=
		r->failure == RESTIC_DAMAGED && c->place == RESTIC_SUBJECT;
	return code;
}
