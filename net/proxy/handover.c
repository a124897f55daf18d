/*
 * handover.c - see handover.h. It speaks both ends of "_getsocks", by which
 * "haproxy -x" gets sockets (sock_get_old_sockets() in HAProxy's source).
 * Unix sockets are left out: their paths are in the old container.
 */
#include "net/proxy/handover.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/proxy/config.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "exec/os/pass_fd.h"
#include "exec/os/signals.h"
#include "exec/os/spawn.h"
#include "net/proxy/master.h"

#define ASK "_getsocks\n"
#define LATE "late"  /* a listener in haproxy.cfg */
#define NOTE_BYTES 6 /* of a socket: no namespace, no device, no options */
#define START_MS 60000
#define ANSWER_MS 5000
#define STEP_MS 20
#define VERSION_MAX 40
#define NOT_FOUND 127

struct sockets {
	int fds[PASS_FDS_MAX];
	size_t count;
};

static void
sockets_fini(struct sockets *s)
{
	while (s->count > 0)
		fs_closep(&s->fds[--s->count]);
}

static int
domain_of(int fd)
{
	int domain = AF_UNSPEC;
	socklen_t len = sizeof(domain);

	(void)getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &len); /* stays */
	return domain;
}

static int
take_sockets(int from, struct sockets *ret, struct err *e)
{
	own_fd int fd = master_dial(from, PROXY_GIVES);
	char notes[4096];
	int count = 0;

	if (fd >= 0 && send(fd, ASK, strlen(ASK), MSG_NOSIGNAL) > 0 &&
	    recv(fd, &count, sizeof(count), MSG_WAITALL) == sizeof(count) &&
	    fd_receive(fd, notes, sizeof(notes), ret->fds, PASS_FDS_MAX,
		       &ret->count) > 0)
		(void)send(fd, &count, sizeof(count),
			   MSG_NOSIGNAL); /* thanks */
	if (count <= 0 || (size_t)count != ret->count)
		return err_set(e, -EIO,
			       "the old HAProxy did not hand over its sockets");
	for (size_t i = ret->count; i-- > 0;) {
		if (domain_of(ret->fds[i]) == AF_INET ||
		    domain_of(ret->fds[i]) == AF_INET6)
			continue;
		fs_closep(&ret->fds[i]);
		ret->fds[i] = ret->fds[--ret->count];
	}
	return 0;
}

static bool
has_ended(int dir)
{
	return faccessat(dir, "../proc/1", F_OK, 0) < 0;
}

/* The socket's file is the successor's sign to start. */
static int
give_sockets(int to, const struct sockets *s, struct err *e)
{
	static const char notes[PASS_FDS_MAX * NOTE_BYTES];
	const uint64_t until_ms = clock_mono_ms() + START_MS;
	const int count = (int)s->count;
	own_fd int listener = -1, fd = -1;
	char text[64];

	snprintf(text, sizeof(text), "/proc/self/fd/%d/" PROXY_TAKES, to);
	listener = fd_listen(text, e);
	if (listener < 0)
		return listener;
	while (fd < 0 && !has_ended(to) && clock_mono_ms() < until_ms)
		if (poll(&(struct pollfd){ listener, .events = POLLIN }, 1,
			 STEP_MS) == 1)
			fd = accept4(listener, NULL, NULL,
				     SOCK_CLOEXEC | SOCK_NONBLOCK);
	for (int turn = 0; fd >= 0; turn++) {
		if (poll(&(struct pollfd){ fd, .events = POLLIN }, 1,
			 ANSWER_MS) != 1 ||
		    recv(fd, text, sizeof(text), 0) <= 0)
			break;
		if (turn > 0) /* it has confirmed the sockets */
			return 0;
		if (fd_send(fd, &count, sizeof(count), NULL, 0) < 0 ||
		    fd_send(fd, notes, s->count * NOTE_BYTES, s->fds,
			    s->count) < 0)
			break;
	}
	return err_set(e, -EIO, "its HAProxy did not take over the sockets");
}

const char *
handover_version(const char *info, struct arena *a)
{
	const char *at = strstr(info, "\nVersion: ");

	if (at == NULL)
		return NULL;
	at += strlen("\nVersion: ");
	return arena_strndup(a, at,
			     min_u64(strspn(at, "0123456789."), VERSION_MAX));
}

/* Returns NULL if no worker answers in time. */
static const char *
await_worker(int dir, uint64_t ms, struct arena *a)
{
	const uint64_t until_ms = clock_mono_ms() + ms;
	const char *version;

	while ((version = handover_version(master_ask(dir, a, "@1 show info"),
					   a)) == NULL &&
	       !has_ended(dir) && clock_mono_ms() < until_ms)
		(void)poll(NULL, 0, STEP_MS);
	return version;
}

/* A request to port 80 could reach the old one. */
static bool
answers(int dir)
{
	static const char request[] = "PROXY UNKNOWN\r\nHEAD / HTTP/1.0\r\n"
				      "Host: " PROXY_CHECK_HOST "\r\n\r\n";
	own_fd int fd = master_dial(dir, LATE);
	char answer[16] = "";

	return fd >= 0 &&
	       send(fd, request, strlen(request), MSG_NOSIGNAL) > 0 &&
	       recv(fd, answer, sizeof(answer) - 1, 0) > 0 &&
	       str_starts(answer, "HTTP/1.");
}

static int
start(int from, int to, const struct proxy_table *t, struct err *e)
{
	owned(sockets_fini) struct sockets s = { 0 };
	/* It gets the certificates that the old one has accepted. */
	struct proxy_host h = { .only_loaded = true, .mark = "swarm-next" };
	int r = take_sockets(from, &s, e);

	for (size_t i = 0; i < s.count; i++)
		h.has_ipv6 |= domain_of(s.fds[i]) == AF_INET6;
	if (r == 0)
		r = master_write_all(to, t, &h, e);
	return r == 0 ? give_sockets(to, &s, e) : r;
}

void
handover_run(int from, const struct proxy_table *t, struct arena *a,
	     struct proxy_report *ret)
{
	struct err e = { .msg = "its HAProxy does not start" };
	own_fd int to = master_open(t->order.next_id, t->order.next_pid, &e);
	struct proxy_status *s = &ret->status;

	*ret = (struct proxy_report){ .task_id = t->order.next_id };
	/* An earlier daemon may have started it. */
	if (to >= 0 && (faccessat(to, PROXY_MASTER, F_OK, 0) == 0 ||
			start(from, to, t, &e) == 0))
		s->version = await_worker(to, START_MS, a);
	s->serves = s->version != NULL && answers(to);
	if (s->version != NULL && !s->serves)
		(void)err_set(&e, -EIO,
			      "its HAProxy does not respond to requests");
	/* The log of a container that has ended says more. */
	if (!s->serves && to >= 0 && !has_ended(to))
		s->failure = arena_strdup(a, e.msg);
	if (to >= 0)
		master_remove_keys(to, t);
}

void
handover_end(const struct proxy_table *t, struct arena *a)
{
	const struct proxy_host h = { .only_loaded = true,
				      .mark = "swarm-former",
				      .is_former = true };
	struct err e;
	own_fd int dir =
		master_open(t->order.former_id, t->order.former_pid, &e);

	if (dir < 0 ||
	    strstr(master_ask(dir, a, "@1 show info"), h.mark) != NULL)
		return;
	if (master_write_all(dir, t, &h, &e) < 0 || !master_reload(dir, h.mark))
		master_kill(t->order.former_id, t->order.former_pid);
	master_remove_keys(dir, t);
}

int
handover_main(int argc, char **argv)
{
	struct err e;

	if (argc < 2)
		return 2;
	while (!fs_exists(PROXY_DIR "/" PROXY_TAKES))
		(void)poll(NULL, 0, STEP_MS);
	signals_reset();
	(void)spawn_replace(argv[1], (const char *const *)argv + 1, &e);
	fprintf(stderr, "%s\n", e.msg);
	return NOT_FOUND;
}
