/* rescue.c - see docker_impl.h. The guard receives each step through a pipe,
 * and acts on the last one when the pipe ends, however the command has
 * ended. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "exec/os/spawn.h"
#include "net/cli/docker/docker_impl.h"

int
rescue_undo(struct migration *m, enum step step, struct err *e)
{
	struct record folders = { 0 };
	int r;

	fprintf(m->cli->err, "Starting %s in Docker again\n", m->stack);
	/* A stop that has already begun continues in Docker, and would stop the
	 * containers again. */
	r = project_stop(m, &m->found, e) ?: project_start(m, &m->found, e);
	for (uint32_t i = 0; i < m->found.pairs.count; i++)
		if (m->found.pairs.v[i].ours[0] == '/')
			*array_push(&folders.pairs, m->a) = m->found.pairs.v[i];
	if (step == STEP_COPIED)
		ours_delete(m, &m->found);
	if (step != STEP_STOPPED)
		ours_set_aside(m, step == STEP_PLACED ? &m->found : &folders);
	return r ?: record_remove(m, e);
}

static _Noreturn void
stand_guard(struct migration *m, int fd)
{
	char step = STEP_NONE, next;
	struct err e;
	int r = 0;

	(void)setsid(); /* keys and a hangup are for the command */
	(void)close(STDOUT_FILENO);
	(void)open("/dev/null", O_WRONLY); // NOLINT(*-cloexec-*)
	/* The connection is the command's, whose peer must see its end. */
	if (m->cli->http != NULL)
		(void)close(http_client_take(m->cli->http));
	m->cli->http = NULL;
	while (read(fd, &next, 1) == 1)
		step = next;
	if (step != STEP_NONE)
		r = survey_again(m, &e);
	if (r == 0 && step != STEP_NONE && m->found.phase != 0)
		r = rescue_undo(m, (enum step)step, &e);
	if (r < 0)
		(void)cli_fail(m->cli,
			       "%s may be down: %s; repeat the command, or run "
			       "\"swarm stack rm --to-docker %s\"",
			       m->stack, e.msg, m->stack);
	helper_remove(m);
	(void)fflush(m->cli->err);
	_exit(0);
}

int
rescue_start(struct migration *m, struct err *e)
{
	int ends[2];

	(void)fflush(NULL);
	if (pipe2(ends, O_CLOEXEC) < 0 || (m->guard_pid = fork()) < 0)
		return err_set(e, -errno, "cannot start a process: %s",
			       strerror(errno));
	(void)close(ends[m->guard_pid == 0]);
	if (m->guard_pid == 0)
		stand_guard(m, ends[0]);
	m->guard = ends[1];
	return 0;
}

void
rescue_print(const struct migration *m, enum step step)
{
	(void)!write(m->guard, &(char){ (char)step }, 1); /* it was killed */
}

void
rescue_end(struct migration *m)
{
	copy_close(m);
	if (m->guard_pid <= 0)
		return;
	(void)close(m->guard);
	(void)spawn_wait(m->guard_pid);
}
