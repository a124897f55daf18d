/*
 * prepare_cover.c - a mount of /run or of / contains RUN, with the API's socket
 * and the secrets of other tasks. Unless that access is intended, the container
 * sees a folder there that contains only the read-only socket.
 */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/text.h"
#include "core/protocol/socket_scope.h"
#include "exec/os/fs.h"
#include "exec/runner/api_socket.h"
#include "exec/runner/prepare_impl.h"

#define SOCKET "/swarm.sock"

/* A container that has another socket of ours gets an empty folder. */
static int
make_cover(struct work *w, const char *dir, enum socket_rights rights,
	   struct err *e)
{
	const struct container_spec *c = w->order.spec.container;
	const int r = fs_mkdirs(dir, 0755, e);

	if (r < 0)
		return r;
	if (w->api_fd < 0)
		w->api_fd = api_socket_make(
			w->p->dir, api_socket_name(c, rights, &w->arena),
			w->p->run, e);
	/* At most one of these exists. */
	for (enum socket_rights x = SOCKET_READS; x < SOCKET_WRITES; x++)
		(void)!link(arena_printf(&w->arena, "%s/%s", w->p->dir,
					 api_socket_name(c, x, &w->arena)),
			    arena_printf(&w->arena, "%s" SOCKET, dir));
	return w->api_fd < 0 ? w->api_fd : 0;
}

static void
add_mount(struct work *w, const char *source, const char *target)
{
	struct container_spec *c = w->order.spec.container;
	const char **sources =
		arena_array(&w->arena, c->mounts.count + 1, sizeof(*sources));

	memcpy(sources, w->sources, c->mounts.count * sizeof(*sources));
	sources[c->mounts.count] = source;
	w->sources = sources;
	*array_add(&c->mounts, &w->arena) = (struct mount){ .type = MOUNT_BIND,
							    .source = source,
							    .target = target,
							    .read_only = true };
}

static bool
is_same_file(const char *x, const char *y)
{
	struct stat a, b;

	return stat(x, &a) == 0 && stat(y, &b) == 0 && a.st_dev == b.st_dev &&
	       a.st_ino == b.st_ino;
}

/* Returns the path of RUN within the source, or NULL. It compares files, since
 * the source may be a link, or a volume that binds a folder. */
static const char *
run_within(const char *source, const char *run, const struct mount *m,
	   struct arena *a)
{
	struct stat top, own;

	if (m->bind != NULL && m->bind->non_recursive &&
	    stat(source, &top) == 0 && stat(run, &own) == 0 &&
	    top.st_dev != own.st_dev)
		return NULL;
	for (const char *tail = run; tail != NULL; tail = strchr(tail + 1, '/'))
		if (is_same_file(arena_printf(a, "%s%s", source, tail), run))
			return tail;
	return NULL;
}

static int
cover(struct work *w, uint32_t at, const char *run, struct err *e)
{
	struct arena *a = &w->arena;
	const struct container_spec *c = w->order.spec.container;
	const struct mount m = c->mounts.v[at];
	const char *source = str_or(w->sources[at], str_or(m.source, ""));
	const char *dir = arena_printf(a, "%s/cover", w->p->dir);
	const enum socket_rights rights =
		socket_rights_of(c, &m, w->order.is_socket_writer);
	const bool only_reads = rights != SOCKET_WRITES;
	const char *tail =
		*source == '/' ? run_within(source, run, &m, a) : NULL;

	/* A mount within it would appear on the host, too. A task that writes
	 * there is root on the host in any case. */
	if (tail != NULL && m.bind != NULL &&
	    str_ends(str_or(m.bind->propagation, ""), "shared"))
		return !m.read_only && !only_reads
			       ? 0
			       : err_set(e, -EPERM,
					 "the shared mount of %s contains the "
					 "API socket: make it rslave, or allow "
					 "this with the label " LABEL_SOCKET
					 "=" SOCKET_OWN,
					 m.source);
	if (tail != NULL)
		add_mount(
			w, dir,
			path_clean(arena_printf(a, "%s%s", m.target, tail), a));
	else if (only_reads && is_same_file(source, run))
		w->sources[at] = dir;
	else if (only_reads &&
		 is_same_file(source, arena_printf(a, "%s" SOCKET, run)))
		w->sources[at] = arena_printf(a, "%s" SOCKET, dir);
	else
		return 0;
	return make_cover(w, dir, tail != NULL ? SOCKET_READS : rights, e);
}

int
prepare_covers(struct work *w, struct err *e)
{
	const struct container_spec *c = w->order.spec.container;
	const uint32_t count = socket_is_meant(c, w->order.is_socket_writer)
				       ? 0
				       : c->mounts.count;
	char run[PATH_MAX];
	int r = 0;

	if (count > 0 && realpath(w->p->run, run) == NULL)
		return err_set(e, -errno, "cannot find %s: %s", w->p->run,
			       strerror(errno));
	for (uint32_t i = 0; r == 0 && i < count; i++)
		r = cover(w, i, run, e);
	return r;
}
