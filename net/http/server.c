/* server.c - the listening socket and its connections; see server.h. */
#include "net/http/server.h"

#include <endian.h>
#include <errno.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/http/server_impl.h"

#define BACKLOG 128
/* Per readiness event, so that existing connections are served, too. */
#define ACCEPT_MAX 64
#define GROUP_LINE_MAX 4096

static int
socket_address(const char *path, struct sockaddr_un *ret, struct err *e)
{
	*ret = (struct sockaddr_un){ .sun_family = AF_UNIX };
	if (strlen(path) >= sizeof(ret->sun_path))
		return err_set(e, -ENAMETOOLONG,
			       "The socket's path %s is longer than %zu bytes; "
			       "give a shorter one with -H.",
			       path, sizeof(ret->sun_path) - 1);
	memcpy(ret->sun_path, path, strlen(path));
	return 0;
}

static int
new_socket(struct err *e)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return err_set(e, -errno, "Cannot make a unix socket: %s.",
			       strerror(errno));
	return fd;
}

/*
 * If a daemon was killed while starting a program, that program may hold the
 * daemon's listening socket until its exec() completes. The kernel remembers
 * the process that called listen(); the socket is orphaned if that process is
 * gone.
 */
static int
owner_of(int fd)
{
	struct ucred who;
	socklen_t len = sizeof(who);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &len) < 0 ||
	    who.pid <= 0)
		return -1;
	return kill(who.pid, 0) < 0 && errno == ESRCH ? 0 : who.pid;
}

static int
find_owner(const struct sockaddr_un *sa)
{
	struct err ignored;
	int fd = new_socket(&ignored), owner = -1;

	if (fd < 0)
		return -1;
	if (connect(fd, (const struct sockaddr *)sa, sizeof(*sa)) == 0)
		owner = owner_of(fd);
	else if (errno != EAGAIN) /* its queue is full */
		owner = 0;
	close(fd);
	return owner;
}

int
http_socket_owner(const char *path)
{
	struct sockaddr_un sa;
	struct err ignored;

	return socket_address(path, &sa, &ignored) < 0 ? 0 : find_owner(&sa);
}

/* Removes the socket file of a previous daemon. Fails if a daemon listens on
 * it. */
static int
clear_path(const struct sockaddr_un *sa, struct err *e)
{
	struct stat st;

	if (lstat(sa->sun_path, &st) < 0)
		return 0; /* bind() reports any other error */
	if (!S_ISSOCK(st.st_mode))
		return err_set(e, -EEXIST,
			       "%s exists and is not a socket; remove it, or "
			       "give another path with -H.",
			       sa->sun_path);
	if (find_owner(sa) != 0)
		return err_set(e, -EADDRINUSE,
			       "Another daemon listens on %s; stop it, or give "
			       "another --run.",
			       sa->sun_path);
	if (unlink(sa->sun_path) < 0)
		return err_set(e, -errno,
			       "Cannot remove the stale socket %s: %s.",
			       sa->sun_path, strerror(errno));
	return 0;
}

/*
 * Parses /etc/group itself, because a static binary cannot load the host's NSS
 * modules.
 */
static bool
group_id(const char *name, gid_t *ret)
{
	char line[GROUP_LINE_MAX];
	size_t len = strlen(name);
	FILE *f = fopen("/etc/group", "re");
	bool found = false;

	while (f && !found && fgets(line, sizeof(line), f)) {
		char *gid = strncmp(line, name, len) == 0 && line[len] == ':'
				    ? strchr(line + len + 1, ':')
				    : NULL;
		char *end = gid ? strchr(gid + 1, ':') : NULL;
		uint64_t v;

		if (end == NULL)
			continue;
		*end = '\0';
		if (!str_to_u64(gid + 1, &v) || v > INT32_MAX)
			continue;
		*ret = (gid_t)v;
		found = true;
	}
	if (f)
		fclose(f);
	return found;
}

/* Keeps the mode 0660. */
static bool
admit_group(const char *path, gid_t gid)
{
	const __le16 both = htole16(ACL_READ | ACL_WRITE);
	const __le32 none = htole32(ACL_UNDEFINED_ID);
	const struct {
		struct posix_acl_xattr_header head;
		struct posix_acl_xattr_entry entries[5];
	} acl = { { htole32(POSIX_ACL_XATTR_VERSION) },
		  { { htole16(ACL_USER_OBJ), both, none },
		    { htole16(ACL_GROUP_OBJ), both, none },
		    { htole16(ACL_GROUP), both, htole32(gid) },
		    { htole16(ACL_MASK), both, none },
		    { htole16(ACL_OTHER), 0, none } } };

	return setxattr(path, "system.posix_acl_access", &acl, sizeof(acl),
			0) == 0;
}

/* Docker may be installed after users have joined the group swarm, so both
 * groups are admitted. Without ACLs, only the group swarm is admitted. */
static int
give_to_groups(const char *path, struct err *e)
{
	gid_t docker, own;
	const bool has_own = group_id("swarm", &own);
	const bool has_docker = group_id("docker", &docker) &&
				(!has_own || admit_group(path, own));

	if ((has_docker || has_own) &&
	    chown(path, (uid_t)-1, has_docker ? docker : own) < 0 &&
	    errno != EPERM)
		return err_set(e, -errno, "Cannot set the group of %s: %s.",
			       path, strerror(errno));
	return 0;
}

static int
bind_socket(int fd, const struct sockaddr_un *sa, struct err *e)
{
	/* Create the socket with its final permissions, so that it is never
	 * open to others. */
	mode_t old = umask(0117);
	int code = bind(fd, (const struct sockaddr *)sa, sizeof(*sa)) < 0
			   ? -errno
			   : 0;

	umask(old);
	if (code == 0 && listen(fd, BACKLOG) < 0)
		code = -errno;
	if (code < 0)
		return err_set(e, code, "Cannot listen on %s: %s.",
			       sa->sun_path, strerror(-code));
	return give_to_groups(sa->sun_path, e);
}

static int
listen_at(const char *path, struct err *e)
{
	struct sockaddr_un sa;
	int fd, code;

	code = socket_address(path, &sa, e);
	if (code == 0)
		code = clear_path(&sa, e);
	if (code < 0)
		return code;
	fd = new_socket(e);
	if (fd < 0)
		return fd;
	code = bind_socket(fd, &sa, e);
	if (code < 0) {
		close(fd);
		return code;
	}
	return fd;
}

static uint32_t
free_slot(const struct http_server *s)
{
	for (uint32_t i = 0; i < HTTP_CLIENTS_MAX; i++)
		if (s->slots[i] == NULL)
			return i;
	unreachable();
}

static struct conn *
add_conn(struct http_server *s, int fd)
{
	uint32_t slot = free_slot(s);

	s->slots[slot] = conn_new(s, fd, slot);
	list_append(&s->conns, &s->slots[slot]->node);
	s->conn_count++;
	return s->slots[slot];
}

void
server_conn_gone(struct http_server *s, struct conn *c)
{
	check(s->slots[c->slot] == c && s->conn_count > 0);
	s->slots[c->slot] = NULL;
	s->conn_count--;
	if (c->limit != NULL)
		--*c->limit;
	door_leave(&c->caller);
	list_remove(&c->node);
	list_append(&s->dead, &c->node);
	ev_io_start(s->config.loop, &s->accept);
}

void
http_server_take(struct http_server *s, int fd,
		 const struct http_access *access)
{
	const bool is_user = access->origin == HTTP_FROM_SSH;
	const bool is_limited =
		is_user || access->only != 0 || access->role != 0;
	uint32_t *count = is_user ? &s->user_count : &s->guest_count;
	uint32_t max = is_user ? HTTP_USERS_MAX : HTTP_GUESTS_MAX;
	struct conn *c;

	if (access->reads_logs) {
		count = &s->log_reader_count;
		max = HTTP_LOG_READERS_MAX;
	}
	if ((is_limited && *count >= max) || !room_for_conn(s)) {
		close(fd);
		return;
	}
	c = add_conn(s, fd);
	c->access = *access;
	c->limit = is_limited ? count : NULL;
	*count += is_limited;
}

void
http_server_take_at(struct http_server *s, struct door *door, int fd,
		    enum op only)
{
	struct conn *c;

	if (!room_for_conn(s)) {
		door_refuse(door, fd, "the daemon has too many connections");
		close(fd);
		return;
	}
	c = add_conn(s, fd);
	c->access = (struct http_access){ HTTP_FROM_TCP, .only = only };
	if (!door_enter(door, &c->caller, fd))
		conn_kill(c);
}

static void
on_accept(struct ev_loop *loop, ev_io *w, int revents)
{
	struct http_server *s = container_of(w, struct http_server, accept);

	(void)revents;
	for (int i = 0; i < ACCEPT_MAX; i++) {
		int fd;

		if (!room_for_conn(s)) {
			/* Until a connection ends or becomes idle. */
			ev_io_stop(loop, w);
			ev_timer_again(loop, &s->retry);
			return;
		}
		fd = accept4(s->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
		if (fd >= 0) {
			(void)add_conn(s, fd);
			continue;
		}
		if (errno == EMFILE || errno == ENFILE || errno == ENOMEM ||
		    errno == ENOBUFS) {
			ev_io_stop(loop, w);
			ev_timer_again(loop, &s->retry);
		}
		return;
	}
}

static void
on_retry(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct http_server *s = container_of(w, struct http_server, retry);

	(void)revents;
	ev_timer_stop(loop, w);
	ev_io_start(loop, &s->accept);
}

static void
free_all(struct list *conns)
{
	list_each_safe (it, tmp, conns) {
		list_remove(it);
		conn_free(container_of(it, struct conn, node));
	}
}

/* Runs after all other watchers, so that their responses are sent in this
 * turn. */
static void
on_turn(struct ev_loop *loop, ev_prepare *w, int revents)
{
	struct http_server *s = container_of(w, struct http_server, turn);

	(void)loop, (void)revents;
	while (!list_empty(&s->answered))
		conn_send(
			container_of(s->answered.next, struct conn, answered));
	free_all(&s->dead);
}

int
http_server_open(const struct http_server_config *config,
		 struct http_server **ret, struct err *e)
{
	int fd = listen_at(config->socket_path, e);
	struct http_server *s;

	if (fd < 0)
		return fd;
	s = mem_new(sizeof(*s));
	s->config = *config;
	s->socket_path = mem_strdup(config->socket_path);
	s->version = mem_strdup(config->version);
	s->fd = fd;
	s->stage = mem_new(STAGE_MAX);
	list_init(&s->conns);
	list_init(&s->dead);
	ev_io_init(&s->accept, on_accept, fd, EV_READ);
	ev_io_start(config->loop, &s->accept);
	ev_init(&s->retry, on_retry);
	s->retry.repeat = RETRY_S;
	list_init(&s->answered);
	ev_prepare_init(&s->turn, on_turn);
	ev_set_priority(&s->turn, EV_MINPRI);
	ev_prepare_start(config->loop, &s->turn);
	*ret = s;
	return 0;
}

void
http_server_close(struct http_server *s)
{
	if (s == NULL)
		return;
	ev_io_stop(s->config.loop, &s->accept);
	ev_timer_stop(s->config.loop, &s->retry);
	ev_prepare_stop(s->config.loop, &s->turn);
	free_all(&s->conns);
	free_all(&s->dead);
	unlink(s->socket_path);
	close(s->fd);
	mem_free(s->socket_path);
	mem_free(s->version);
	mem_free(s->stage);
	mem_free(s);
}
