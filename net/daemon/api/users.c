/*
 * users.c - the socket for users (core/protocol/user_keys.h), and the one place
 * where each request and its answer meet the rights of its caller.
 */
#include <sys/stat.h>
#include <unistd.h>

#include "core/api/rights/rights.h"
#include "core/base/mem.h"
#include "core/protocol/user_keys.h"
#include "exec/image/image.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/runner/api_socket.h"
#include "net/daemon/api/api.h"

/* ---- the socket ---------------------------------------------------------- */

static void
on_login(void *ctx, int fd)
{
	struct daemon *d = ctx;

	http_server_take(d->http, fd,
			 &(struct http_access){ .origin = HTTP_FROM_SSH });
}

/* Only the folder keeps others out, so it outlasts the daemon. */
int
api_users_open(struct daemon *d, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *dir =
		arena_printf(&a, "%s/" USERS_SOCKET_DIR, d->options.run);
	const char *path = arena_printf(&a, "%s/" USERS_SOCKET_NAME, dir);
	int fd;

	if (d->users_socket != NULL)
		return 0;
	(void)unlink(path); /* bind() reports a socket that stays */
	fd = fs_mkdirs(dir, 0700, e)
		     ?: api_socket_make(dir, USERS_SOCKET_NAME, d->options.run,
					e);
	if (fd < 0)
		return fd;
	(void)chmod(path, 0666); /* or connecting fails, which says why */
	d->users_socket = mem_new(sizeof(*d->users_socket));
	*d->users_socket =
		(struct api_socket){ d->loop, .accepted = on_login, .ctx = d };
	api_socket_open(d->users_socket, fd);
	return 0;
}

void
api_users_close(struct daemon *d)
{
	if (d->users_socket != NULL)
		api_socket_close(d->users_socket);
	mem_free(d->users_socket);
}

/* ---- requests ------------------------------------------------------------ */

const char *
api_image_meant(struct daemon *d, const struct request *r, const char *image,
		struct arena *a)
{
	const char *own = r->role == USER_DEPLOYER
				  ? user_image_name(r->login, image, a)
				  : NULL;

	return own != NULL && images_origin(d->images, own) != IMAGE_ABSENT
		       ? own
		       : image;
}

int
api_admit(struct daemon *d, struct request *r, struct arena *a, struct err *e)
{
	const bool names_image =
		r->op == OP_DISTRIBUTION || r->op == OP_IMAGE_INSPECT;
	const int status = node_identify(d->node, clock_now(), r, a, e);

	if (status != 0 || !rights_are_limited(r))
		return status;
	if (names_image)
		r->target = api_image_meant(d, r, r->target, a);
	return node_admit(d->node, r,
			  names_image && images_origin(d->images, r->target) !=
						 IMAGE_ABSENT,
			  a, e);
}
