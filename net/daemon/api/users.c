/*
 * users.c - the socket for users (core/protocol/user_keys.h), and the one place
 * where each request and its answer meet the rights of its caller.
 */
#include <sys/stat.h>
#include <unistd.h>
#include <errno.h>
#include <string.h>

#include "core/api/rights/rights.h"
#include "core/base/mem.h"
#include "core/protocol/user_keys.h"
#include "exec/image/image.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/runner/api_socket.h"
#include "net/daemon/api/api.h"
#include "core/api/rights/tags.h"
#include "core/base/str.h"

/* ---- the socket ---------------------------------------------------------- */

static void
on_login(void *ctx, int fd)
{
	struct daemon *d = ctx;

	http_server_take(d->http, fd,
			 &(struct http_access){ .origin = HTTP_FROM_SSH });
}

/* Only the directory's permissions keep others out, so the directory is kept
 * after the daemon exits. */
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

/* Returns the record of the image that has this user's tag here, or NULL. */
static const struct load_record *
record_of_local(struct daemon *d, const char *tag, const char *user_id,
		const char *digest)
{
	const struct state *state = node_state(d->node);
	struct object_span all = { 0 };

	if (state != NULL && tag != NULL)
		all = state_all_named(state, OBJECT_LOAD, tag);
	for (size_t i = 0; i < all.count; i++) {
		const struct load_record *l = all.v[i];

		if (str_eq(l->user_id, user_id) && str_eq(l->digest, digest))
			return l;
	}
	return NULL;
}

/* Only the tables determine what a recorded upload refers to. An earlier user
 * of the same name may have left uploads behind. */
const char *
api_image_meant(struct daemon *d, const struct request *r, const char *image,
		struct arena *a)
{
	const struct object *user;
	struct load_record here;
	const char *own;

	if (r->role != USER_DEPLOYER)
		return image;
	own = user_image_name(r->login, image, a);
	user = state_get(node_state(d->node), OBJECT_USER, r->user_id);
	if (user == NULL || !images_describe(d->images, own, a, &here) ||
	    here.tagged_at < user->created_at)
		return image;
	return r->op == OP_IMAGE_INSPECT ||
			       record_of_local(d, image_full_tag(image, a),
					       r->user_id, here.digest) == NULL
		       ? own
		       : image;
}

/* A backup has no source, and names the digest, too. */
int
api_check_tag(struct daemon *d, const struct request *r, const char *image,
	      struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct load_record *l = NULL;
	struct load_record here = { 0 };

	if (r->source != NULL && strchr(image, '@') == NULL &&
	    images_describe(d->images, image, &a, &here))
		l = record_of_local(d, image_full_tag(image, &a), NULL,
				    here.digest);
	if (l == NULL || l->state != LOAD_REPLACED)
		return 0;
	return err_set(e, -EBUSY,
		       "%.200s was loaded again on another manager, and this "
		       "host has an older image: run the command there, or "
		       "refer to that image as %.19s",
		       image, here.digest);
}

const struct load_record *
api_load_asked(struct daemon *d, const struct request *r)
{
	return tags_asked(&(struct control_env){ node_state(d->node),
						 .now = clock_now() },
			  r);
}

int
api_admit(struct daemon *d, struct request *r, struct arena *a, struct err *e)
{
	const bool names_image =
		r->op == OP_DISTRIBUTION || r->op == OP_IMAGE_INSPECT;
	const int status = node_identify(d->node, clock_now(), r, a, e);

	if (status != 0 || !rights_are_limited(r))
		return status;
	if (names_image &&
	    (r->op != OP_DISTRIBUTION || api_load_asked(d, r) == NULL))
		r->target = api_image_meant(d, r, r->target, a);
	return node_admit(d->node, r,
			  names_image && images_origin(d->images, r->target) !=
						 IMAGE_ABSENT,
			  a, e);
}
