/* loader_main.c - the child "swarm image-loader DIR". It gets a struct
 * load_order, and the archive as CHILD_EXTRA. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/os/confine.h"
#include "exec/image/image.h"
#include "exec/image/load/loader_impl.h"
#include "exec/image/load/puller.h"
#include "exec/os/fs.h"
#include "exec/os/child.h"
#include "exec/os/message.h"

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

static void
limit(struct loader_config *c)
{
	c->unpacked_bytes = min_u64(c->unpacked_bytes, c->order.bytes_max);
	if (c->order.pulls)
		return;
	c->archive.bytes = min_u64(c->archive.bytes, c->order.bytes_max);
	c->layer.bytes = min_u64(c->layer.bytes, c->order.bytes_max);
	c->unpacked_entries = min_u64(c->unpacked_entries, c->order.files_max);
}

static int
load(const char *path, const struct puller *source, struct err *e)
{
	struct loader_config c = loader_defaults;
	struct arena a = { 0 };
	int r = message_receive(MESSAGE_FD, &load_order_type, &a, &c.order, e);

	if (c.order.bytes_max != 0)
		limit(&c);
	c.in_fd = CHILD_EXTRA;
	c.report_fd = MESSAGE_FD;
	c.dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (r == 0 && c.dir < 0)
		r = err_set(e, -errno, "cannot open %s: %s", path,
			    strerror(errno));
	if (r == 0 && c.order.queries)
		return puller_query(source, c.dir);
	if (r == 0)
		r = prepare(&c, c.order.pulls ? source : NULL, e);
	if (r == 0)
		return loader_run(&c, e);
	puller_report_failure(0, e);
	return r;
}

int
image_loader_main(int argc, char **argv, const struct puller *source)
{
	struct err e = { 0 };

	if (argc != 2)
		return 2;
	umask(0);
	/* The files that exit handlers need are outside of the new root. */
	_exit(load(argv[1], source, &e) < 0 ? 1 : 0);
}
