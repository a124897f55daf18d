/* image_loader.c - connects image pulls, which exec/image runs, with
 * registries, which net/registry speaks with. */

#include "exec/image/load/puller.h"
#include "net/registry/registry.h"
#include "exec/image/image.h"
#include "net/daemon/child/child.h"

static int
open_registry(const struct pull_order *order, int stop_fd, void **ret,
	      struct err *e)
{
	struct registry *r;
	int code = registry_open(order, stop_fd, &r, e);

	if (code == 0)
		*ret = r;
	return code;
}

static int
write_image(void *source, const struct strings *have,
	    const int archive_fds[PULLER_PIPES], int report_fd, struct err *e)
{
	_Static_assert(PULLER_PIPES == REGISTRY_PIPES, "one pipe for each");
	return registry_pull(source, have, archive_fds, report_fd, e);
}

static int
answer_question(void *source, struct buf *ret, struct err *e)
{
	return registry_is_login(source) ? registry_login(source, ret, e)
					 : registry_ask(source, ret, e);
}

int
child_image_loader(int argc, char **argv)
{
	static const struct puller registries = {
		.open = open_registry,
		.write = write_image,
		.ask = answer_question,
	};

	return image_loader_main(argc, argv, &registries);
}
