/* program.c - runs Docker's client, which knows every version of its daemon and
 * the user's contexts; see docker_impl.h. */
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/machine/transcript.h"

#define OUTPUT_MAX (256U << 20)
#define BLANKS " \t\r\n"

static int
scratch(void)
{
	return memfd_create("docker", MFD_CLOEXEC);
}

static void
read_back(int fd, struct buf *ret)
{
	struct err ignored; /* the output is then incomplete, and refused */

	if (lseek(fd, 0, SEEK_SET) == 0)
		(void)fs_read_fd(fd, OUTPUT_MAX, ret, &ignored);
}

const char *
docker_said(int said, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	const char *line;

	read_back(said, &text);
	line = strstr(buf_cstr(&text), "Error response from daemon: ");
	if (line == NULL)
		line = transcript_last_line(&text);
	return arena_strndup(a, line, min_u64(strcspn(line, "\n"), 300));
}

const char *const *
docker_words(const char *const *words, const struct strings *more,
	     struct arena *a)
{
	struct strings all = { 0 };

	while (*words != NULL)
		*array_push(&all, a) = *words++;
	for (uint32_t i = 0; i < more->count; i++)
		*array_push(&all, a) = more->v[i];
	*array_push(&all, a) = NULL;
	return all.v;
}

static pid_t
launch(const struct docker *d, const char *const *words, const int fds[3],
       struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct strings argv = { 0 };
	pid_t pid;

	*array_push(&argv, &a) = "docker";
	if (d->host != NULL)
		*array_push(&argv, &a) = arena_printf(&a, "--host=%s", d->host);
	do
		*array_push(&argv, &a) = *words;
	while (*words++ != NULL);
	pid = spawn(argv.v,
		    &(struct spawn){ .fds = { fds[0], fds[1], fds[2] },
				     .death_signal = SIGKILL,
				     .keeps_env = true },
		    e);
	return pid != -ENOENT ? pid
			      : err_set(e, -ENOEXEC,
					"this needs the docker command on this "
					"computer: install the Docker client");
}

int
docker_run(const struct docker *d, const char *const *words, const int fds[2],
	   struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	own_fd int said = scratch();
	const pid_t pid = launch(d, words, (int[]){ fds[0], fds[1], said }, e);

	if (pid < 0 || spawn_wait(pid) == 0)
		return pid < 0 ? pid : 0;
	return err_set(e, -EIO, "\"docker %s\" failed%s%s: %s", words[0],
		       str_empty(d->name) ? "" : " on ", str_or(d->name, ""),
		       docker_said(said, &a));
}

int
docker_do(const struct docker *d, const char *const *words, struct err *e)
{
	return docker_run(d, words, (int[]){ -1, -1 }, e);
}

static int
capture(const struct docker *d, const char *const *words, struct buf *ret,
	struct err *e)
{
	own_fd int out = scratch();
	const int r = docker_run(d, words, (int[]){ -1, out }, e);

	read_back(out, ret);
	return r;
}

int
docker_list(const struct docker *d, const char *const *words, struct arena *a,
	    struct strings *ret, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	const int r = capture(d, words, &text, e);
	const char *at = buf_cstr(&text);

	*ret = (struct strings){ 0 };
	while (*(at += strspn(at, BLANKS)) != '\0') {
		*array_push(ret, a) = arena_strndup(a, at, strcspn(at, BLANKS));
		at += strcspn(at, BLANKS);
	}
	return r;
}

int
docker_json(const struct docker *d, const char *const *words, json_t **ret,
	    struct err *e)
{
	owned(buf_fini) struct buf text = { .secret = true };
	const int r = capture(d, words, &text, e);

	*ret = json_loadb(buf_cstr(&text), text.len, JSON_ALLOW_NUL, NULL);
	if (*ret != NULL && (r == 0 || strcasestr(e->msg, "no such") != NULL ||
			     strstr(e->msg, "not found") != NULL))
		return 0;
	json_decref(*ret);
	*ret = NULL;
	return r
		       ?: err_set(e, -EPROTO, "\"docker %s\" printed no JSON",
				  words[0]);
}

int
docker_start(const struct docker *d, const char *const *words, struct link *ret,
	     struct err *e)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return err_set(e, -errno, "cannot start docker: %s",
			       strerror(errno));
	ret->fd = ends[0];
	ret->said = scratch();
	ret->pid = launch(d, words, (int[]){ ends[1], ends[1], ret->said }, e);
	(void)close(ends[1]);
	return ret->pid < 0 ? ret->pid : 0;
}
