/* runner_child.c - the processes that the runner starts: shims and cleaners. */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "core/protocol/volume/unnamed.h"
#include "exec/os/fs.h"
#include "exec/os/pass_fd.h"
#include "exec/runner/runner_impl.h"
#include "exec/oci/runtime.h"
#include "exec/os/spawn.h"

#define CLEANER_WORDS 7 /* its arguments before OWNER */

#define RETRY_S 1.0

/*
 * Starts the process with its stderr in a file, and with the descriptor limit
 * that the daemon was started with. Many programs in containers close, or
 * allocate memory for, all possible descriptors.
 */
static pid_t
start(struct runner_task *t, const char *const argv[], int listen_fd,
      struct err *e)
{
	char path[PATH_MAX];
	/* Without the task's directory, there is no log. */
	own_fd int log =
		fs_path(path, sizeof(path), e, "%s/shim.log", t->dir) < 0
			? -1
			: open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC,
			       0600);
	const struct spawn how = { .fds = { -1, -1, log },
				   .fourth_fd = listen_fd,
				   .detached = true,
				   .files = &t->r->files_before };

	_Static_assert(SHIM_LISTEN_FD == 3, "the fourth descriptor");
	return spawn(argv, &how, e);
}

/* Creates the socket here and passes it on. So the daemon can connect
 * immediately, and gets an answer when the shim is ready. */
int
runner_spawn_shim(struct runner_task *t, struct err *e)
{
	const char *argv[] = { t->r->c.self, "shim", t->dir, NULL };
	own_fd int listen_fd = fd_listen_in(t->dir, e);
	int r;

	if (listen_fd < 0)
		return listen_fd;
	r = runner_connect(t, e);
	if (r < 0)
		return r;
	r = child_watch(&t->r->children, start(t, argv, listen_fd, e),
			&(struct child_config){ 0 }, NULL, e);
	if (r < 0)
		runner_disconnect(t);
	return r;
}

static void
on_refreshed(void *ctx, int code)
{
	struct runner_task *t = ctx;

	t->refresher = NULL;
	if (!t->r->closed)
		report_refreshed(t, code);
}

int
runner_spawn_refresher(struct runner_task *t, struct err *e)
{
	const char *argv[] = { t->r->c.self, "shim", "--refresh", t->dir,
			       NULL };
	const struct child_config watch = { .ended = on_refreshed, .ctx = t };

	runner_stop_refresher(t);
	return child_watch(&t->r->children, start(t, argv, 0, e), &watch,
			   &t->refresher, e);
}

void
runner_stop_refresher(struct runner_task *t)
{
	if (t->refresher != NULL)
		child_kill(t->refresher);
	t->refresher = NULL;
}

void
runner_settle_later(struct runner_task *t)
{
	if (ev_is_active(&t->hung))
		return;
	ev_timer_set(&t->hung, RETRY_S, 0.);
	ev_timer_start(t->r->c.loop, &t->hung);
}

static void
on_cleaned(void *ctx, int code)
{
	struct runner_task *t = ctx;

	t->cleaner = NULL;
	runner_cleaned(t, t->cleaner_mode, code);
}

void
runner_spawn_cleaner(struct runner_task *t, enum cleaner_mode mode)
{
	const struct runner_config *c = &t->r->c;
	const char *argv[CLEANER_WORDS + 2 + 2 * UNNAMED_MAX + 1] = {
		c->self,
		"shim",
		"--cleanup",
		t->dir,
		c->root,
		c->runtime,
		mode == CLEANER_KEEP ? "keep"
		: t->keep_files	     ? "reset"
		: t->keep_layer	     ? "retire"
				     : "remove",
	};
	const struct child_config watch = { .ended = on_cleaned, .ctx = t };
	struct err e;

	if (t->cleaner != NULL)
		return;
	for (size_t at = 0, i = CLEANER_WORDS;
	     at < t->kept.len && i + 1 < ARRAY_LEN(argv);
	     at += strlen(argv[i++]) + 1)
		argv[i] = t->kept.p + at;
	/* a cleaner of the previous daemon may have removed it: do it again */
	(void)fs_mkdirs(t->dir, 0700, &e);
	t->cleaner_mode = mode;
	if (child_watch(&t->r->children, start(t, argv, 0, &e), &watch,
			&t->cleaner, &e) == 0)
		return;
	fprintf(stderr, "task %s: %s\n", t->id, e.msg);
	runner_settle_later(t);
}
