/*
 * loader_main.c - the child "swarm image-loader DIR [--quiet] [--name=NAME]
 * [--pull | --ask | --import=CONFIG]". Reads the archive from stdin, or the
 * order to pull one, and writes progress lines to stdout. With --ask, it only
 * asks the registry.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/confine.h"
#include "exec/image/image.h"
#include "exec/image/load/loader_impl.h"
#include "exec/image/load/puller.h"
#include "exec/os/fs.h"

_Static_assert(PULLER_PIPES == 1 + LOADER_MORE_MAX, "the loader reads all");

static int
prepare(struct loader_config *c, const struct puller *pull, struct err *e)
{
	int fds[PULLER_PIPES], r;

	if (pull == NULL)
		return confine_to(c->dir, e);
	/* Before this process is confined, which forbids it to start another.
	 */
	r = puller_start(pull, c->dir, &c->source, fds, e);
	if (r < 0)
		return r;
	c->in_fd = fds[0];
	c->more_count = LOADER_MORE_MAX;
	memcpy(c->more_fds, fds + 1, sizeof(c->more_fds));
	return confine_to(c->dir, e);
}

static int
run_child(struct loader_config *c, const char *path, const struct puller *pull,
	  struct err *e)
{
	own_fd int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int r;

	if (dir < 0) {
		r = err_set(e, -errno, "cannot open %s: %s", path,
			    strerror(errno));
	} else {
		c->dir = dir;
		r = prepare(c, pull, e);
	}
	if (r == 0)
		return loader_run(c, e);
	loader_say_error(&(struct loader){ .config = c }, e->msg);
	return r;
}

int
image_loader_main(int argc, char **argv, const struct puller *source)
{
	struct sigaction ignore = { .sa_handler = SIG_IGN };
	struct loader_config c = loader_defaults;
	const struct puller *pull = NULL;
	const char *path = NULL;
	struct err e = { 0 };
	bool ask = false;

	for (int i = 1; i < argc; i++) {
		if (str_eq(argv[i], "--quiet"))
			c.quiet = true;
		else if (str_eq(argv[i], "--pull"))
			pull = source;
		else if (str_eq(argv[i], "--ask"))
			ask = true;
		else if (str_starts(argv[i], "--name="))
			c.name = argv[i] + strlen("--name=");
		else if (str_starts(argv[i], "--import="))
			c.import = argv[i] + strlen("--import=");
		else if (!str_eq(argv[i], "image-loader"))
			path = argv[i];
	}
	if (path == NULL)
		return 2;
	/* Cannot fail with these arguments. */
	(void)sigaction(SIGPIPE, &ignore, NULL);
	umask(0);
	c.in_fd = STDIN_FILENO;
	c.out_fd = STDOUT_FILENO;
	/* Skip exit handlers: the files they need are outside of the new
	 * root. */
	if (ask)
		_exit(puller_ask(source, open(path, O_RDONLY | O_DIRECTORY |
							    O_CLOEXEC)));
	_exit(run_child(&c, path, pull, &e) < 0 ? 1 : 0);
}
