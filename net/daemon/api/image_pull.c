/* image_pull.c - connects image pulls, which exec/image runs, with registries,
 * which net/registry speaks with. */
#include "net/daemon/daemon.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/protocol/oci.h"
#include "core/protocol/registry.h"
#include "exec/image/load/puller.h"
#include "net/registry/registry.h"

static int
open_registry(const char *order, int stop_fd, void **ret, struct err *e)
{
	struct registry *r;
	int code = registry_open(order, stop_fd, &r, e);

	if (code == 0)
		*ret = r;
	return code;
}

static int
write_image(void *source, const struct strings *have,
	    const int archive_fds[PULLER_PIPES], int lines_fd, struct err *e)
{
	_Static_assert(PULLER_PIPES == REGISTRY_PIPES, "one pipe for each");
	return registry_pull(source, have, archive_fds, lines_fd, e);
}

static int
answer_question(void *source, struct buf *ret, struct err *e)
{
	return registry_is_login(source) ? registry_login(source, ret, e)
					 : registry_ask(source, ret, e);
}

int
load_image(int argc, char **argv)
{
	static const struct puller registries = {
		.open = open_registry,
		.write = write_image,
		.ask = answer_question,
	};

	return image_loader_main(argc, argv, &registries);
}

/* Docker's client names the platform as os/architecture. */
bool
platform_is_here(const char *platform)
{
	const char *slash = strrchr(platform, '/');

	return *platform == '\0' || str_eq(platform, "linux") ||
	       str_eq(slash != NULL ? slash + 1 : platform, oci_architecture());
}

const char *
pull_name(const struct request *r, struct arena *a)
{
	const char *image = request_query(r, "fromImage");
	const char *tag = request_query(r, "tag");

	return *tag == '\0'
		       ? image
		       : arena_printf(a, "%s%c%s", image,
				      str_starts(tag, "sha256:") ? '@' : ':',
				      tag);
}

int
pull_order_write(struct daemon *d, const struct request *r, struct buf *out,
		 struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *image = request_query(r, "fromImage");
	const char *platform = request_query(r, "platform");
	struct pull_order order = { .auth = r->registry_auth,
				    .node = share_identity(d),
				    .hosts = d->options.hosts };
	struct image_ref ref;
	int code;

	if (*image == '\0')
		return err_set(
			e, -EINVAL,
			"no image was given: want fromImage, or fromSrc");
	if (!platform_is_here(platform))
		return err_set(e, -EINVAL,
			       "images for %.40s cannot be pulled: this host "
			       "is linux/%s",
			       platform, oci_architecture());
	order.image = pull_name(r, &a);
	if (order.auth == NULL)
		order.auth = node_registry_auth(d->node, order.image);
	code = image_ref_parse(order.image, &a, &ref, e);
	if (code == 0)
		model_json_write(&pull_order_type, &order, out);
	return code;
}
