/* api_socket.c - see api_socket.h. */
#include "exec/runner/api_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "core/model/naming.h"
#include "core/protocol/socket_scope.h"
#include "exec/oci/order.h"

#define BACKLOG 128
#define RETRY_S 1.0

static bool
is_missing_docker(const struct mount *m, const char *run)
{
	struct stat st, own;
	char api[PATH_MAX];
	struct err e;

	if (stat(m->source, &st) < 0)
		return errno == ENOENT;
	return !S_ISSOCK(st.st_mode) ||
	       (fs_path(api, sizeof(api), &e, "%s/swarm.sock", run) == 0 &&
		stat(api, &own) == 0 && own.st_dev == st.st_dev &&
		own.st_ino == st.st_ino);
}

/* ROOT/sockets/SERVICE records which socket the service's first task got.
 * Without that record, the next task decides again. */
static bool
had_own_first(const struct order *o, bool gets_own)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf note = { 0 };
	const char *dir = arena_printf(&a, "%s/sockets", o->root);
	const char *path =
		arena_printf(&a, "%s/%s", dir, o->names.service_name);
	const char *word = gets_own ? SOCKET_OWN : SOCKET_DOCKER;
	struct err ignored;

	if (fs_read(path, FS_FILE_MAX, &note, &ignored) == 0 && note.len > 0)
		return str_eq(buf_cstr(&note), SOCKET_OWN);
	if (fs_mkdirs(dir, 0700, &ignored) == 0)
		(void)fs_write(path, word, strlen(word), 0600, &ignored);
	return gets_own;
}

bool
api_socket_wanted(const struct mount *m, const struct order *o, const char *run)
{
	const char *label = kvs_get(&o->spec.container->labels, LABEL_SOCKET);
	bool gets_own;

	if (m->type != MOUNT_BIND || !path_is_docker_socket(m->source) ||
	    str_eq(label, SOCKET_DOCKER))
		return false;
	if (str_eq(label, SOCKET_READ) || str_eq(label, SOCKET_LOGS))
		return true;
	gets_own = str_eq(label, SOCKET_OWN) || is_missing_docker(m, run);
	return (!str_empty(o->names.service_name) &&
		had_own_first(o, gets_own)) ||
	       gets_own;
}

const char *
api_socket_name(const struct container_spec *c, enum socket_rights rights,
		struct arena *a)
{
	const bool has_cluster = str_eq(kvs_get(&c->labels, LABEL_SOCKET_SCOPE),
					SOCKET_SCOPE_CLUSTER);

	return arena_printf(a, "%s%s%s",
			    rights == SOCKET_READS_LOGS ? API_LOGS_DIR "/" : "",
			    rights != SOCKET_WRITES ? API_READ_PREFIX : "",
			    has_cluster ? API_CLUSTER_NAME : API_SOCKET_NAME);
}

/* Clients that are not root need the group, as with Docker. */
static void
share_group(const char *path, const char *run)
{
	char api[PATH_MAX];
	struct stat st;
	struct err e;

	if (chmod(path, 0660) == 0 &&
	    fs_path(api, sizeof(api), &e, "%s/swarm.sock", run) == 0 &&
	    stat(api, &st) == 0)
		(void)!chown(path, (uid_t)-1, st.st_gid);
}

int
api_socket_make(const char *dir, const char *name, const char *run,
		struct err *e)
{
	own_fd int at = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	own_fd int fd =
		socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_un sa = { .sun_family = AF_UNIX };

	if (at >= 0 && str_starts(name, API_LOGS_DIR "/"))
		(void)mkdirat(at, API_LOGS_DIR, 0755); /* or bind() fails */
	/* DIR may be longer than sun_path. */
	snprintf(sa.sun_path, sizeof(sa.sun_path), "/proc/self/fd/%d/%s", at,
		 name);
	if (at < 0 || fd < 0 ||
	    bind(fd, (const struct sockaddr *)&sa, sizeof(sa)) < 0 ||
	    listen(fd, BACKLOG) < 0)
		return err_set(e, -errno, "cannot listen on %s/%s: %s", dir,
			       name, strerror(errno));
	share_group(sa.sun_path, run);
	return fs_take(&fd);
}

/* The kernel gives a connection the name of the socket that accepted it. */
static const char *
name_of(int fd, struct sockaddr_un *sa)
{
	socklen_t len = sizeof(*sa) - 1;

	if (getsockname(fd, (struct sockaddr *)sa, &len) < 0)
		return "";
	return str_or(strrchr(sa->sun_path, '/'), "/") + 1;
}

struct api_socket_kind
api_socket_kind_of(int fd)
{
	struct sockaddr_un sa = { 0 };
	const char *name = name_of(fd, &sa);
	struct api_socket_kind ret = { .only_reads = str_starts(
					       name, API_READ_PREFIX) };
	uint64_t op = 0;

	ret.reads_logs = strstr(sa.sun_path, "/" API_LOGS_DIR "/") != NULL;
	name += ret.only_reads ? strlen(API_READ_PREFIX) : 0;
	ret.has_cluster = str_eq(name, API_CLUSTER_NAME);
	if (ret.has_cluster || str_eq(name, API_SOCKET_NAME))
		return ret;
	if (str_starts(name, API_ONLY_PREFIX))
		(void)str_to_u64(name + strlen(API_ONLY_PREFIX), &op);
	ret.only = op > 0 && op < OP_END ? (enum op)op : OP_SWARM_OVERVIEW;
	return ret;
}

static void
on_connection(struct ev_loop *loop, ev_io *io, int revents)
{
	struct api_socket *s = container_of(io, struct api_socket, io);
	int fd = accept4(io->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

	(void)revents;
	if (fd >= 0) {
		s->accepted(s->ctx, fd);
	} else if (errno != EAGAIN && errno != ECONNABORTED) {
		ev_io_stop(loop, io);
		ev_timer_start(loop, &s->retry);
	}
}

static void
on_retry(struct ev_loop *loop, ev_timer *timer, int revents)
{
	(void)revents;
	ev_io_start(loop, &container_of(timer, struct api_socket, retry)->io);
}

void
api_socket_open(struct api_socket *s, int fd)
{
	if (s->io.fd > 0) {
		close(fd);
		return;
	}
	ev_io_init(&s->io, on_connection, fd, EV_READ);
	ev_timer_init(&s->retry, on_retry, RETRY_S, 0.);
	ev_io_start(s->loop, &s->io);
}

void
api_socket_close(struct api_socket *s)
{
	if (s->io.fd <= 0)
		return;
	ev_io_stop(s->loop, &s->io);
	ev_timer_stop(s->loop, &s->retry);
	close(s->io.fd);
	s->io.fd = 0;
}
