/* sender.c - see sender.h. */
#include "exec/log/sender.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/ip.h"
#include "exec/log/about.h"
#include "exec/log/packet.h"
#include "exec/os/random.h"

#define ROOM_BYTES (1 << 20) /* for lines that wait */
#define CONNECT_MS 5000
#define RETRY_MS 1000
#define LAST_TRIES 5 /* after the container has ended */
#define GELF_PIECE 1420
#define GELF_PIECES_MAX 128

struct sender {
	enum log_kind kind;
	struct log_target target;
	struct log_about about;
	const struct net_hooks *net;
	struct arena arena;
	int from, to; /* to: -1 while there is no connection */
	bool said;    /* the reason of a failure was reported */
};

/* ---- connecting ---------------------------------------------------------- */

static int
open_unix(const struct log_target *t)
{
	struct sockaddr_un sa = { .sun_family = AF_UNIX };
	int type = t->way == LOG_BY_UNIX ? SOCK_STREAM : SOCK_DGRAM;
	int fd;

	if (strlen(t->path) >= sizeof(sa.sun_path))
		return -ENAMETOOLONG;
	memcpy(sa.sun_path, t->path, strlen(t->path));
	fd = socket(AF_UNIX, type | SOCK_CLOEXEC, 0);
	if (fd >= 0 && connect(fd, (struct sockaddr *)&sa, sizeof(sa)) < 0) {
		int code = -errno;

		(void)close(fd);
		return code;
	}
	return fd < 0 ? -errno : fd;
}

static socklen_t
fill_address(const struct ip *ip, uint16_t port, struct sockaddr_storage *ret)
{
	struct sockaddr_in6 *v6 = (struct sockaddr_in6 *)ret;
	struct sockaddr_in *v4 = (struct sockaddr_in *)ret;

	memset(ret, 0, sizeof(*ret));
	if (ip_is_v4(ip)) {
		v4->sin_family = AF_INET;
		v4->sin_port = htons(port);
		v4->sin_addr.s_addr = htonl(ip_v4(ip));
		return sizeof(*v4);
	}
	v6->sin6_family = AF_INET6;
	v6->sin6_port = htons(port);
	memcpy(&v6->sin6_addr, ip->b, sizeof(v6->sin6_addr));
	return sizeof(*v6);
}

/* A connection that takes longer fails with -ETIMEDOUT or -EINPROGRESS. */
static int
open_inet(const struct log_target *t, const char *address)
{
	struct timeval limit = { .tv_sec = CONNECT_MS / 1000 };
	struct sockaddr_storage sa;
	socklen_t len;
	struct ip ip;
	int fd;

	if (!ip_parse(address, &ip))
		return -EINVAL;
	len = fill_address(&ip, t->port, &sa);
	fd = socket(sa.ss_family,
		    (t->way == LOG_BY_TCP ? SOCK_STREAM : SOCK_DGRAM) |
			    SOCK_CLOEXEC,
		    0);
	if (fd < 0)
		return -errno;
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	if (connect(fd, (struct sockaddr *)&sa, len) < 0) {
		int code = -errno;

		(void)close(fd);
		return code;
	}
	return fd;
}

static int
open_target(struct sender *s, struct err *e)
{
	const struct log_target *t = &s->target;
	const char *address = NULL;
	struct arena a;
	struct ip ip;
	int r = 0;

	if (t->path != NULL) {
		r = open_unix(t);
		return r >= 0 ? r
			      : err_set(e, r, "%s: %s", t->path, strerror(-r));
	}
	arena_init(&a);
	if (ip_parse(t->host, &ip))
		address = t->host;
	else
		r = s->net->resolve(t->host, &a, &address, e);
	if (r == 0) {
		r = open_inet(t, address);
		if (r < 0)
			err_set(e, r, "%s port %u: %s", t->host,
				(unsigned)t->port, strerror(-r));
	}
	arena_fini(&a);
	return r;
}

static bool
has_ended(const struct sender *s)
{
	struct pollfd p = { .fd = s->from };

	return poll(&p, 1, 0) == 1 && (p.revents & POLLHUP);
}

/* Returns false if the receiver stays away after the container's end. */
static bool
reach(struct sender *s)
{
	int tries = 0;

	while (s->to < 0 && tries < LAST_TRIES) {
		struct err e;

		s->to = open_target(s, &e);
		if (s->to >= 0) {
			s->said = false;
			break;
		}
		if (!s->said)
			fprintf(stderr,
				"the output of %s does not reach its log "
				"driver: %s\n",
				s->about.name, e.msg);
		s->said = true;
		(void)poll(NULL, 0, RETRY_MS);
		tries += has_ended(s);
	}
	return s->to >= 0;
}

/* ---- sending ------------------------------------------------------------- */

static int
send_all(int fd, const char *p, size_t len)
{
	while (len > 0) {
		ssize_t n = send(fd, p, len, MSG_NOSIGNAL);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -errno;
		p += n;
		len -= (size_t)n;
	}
	return 0;
}

/* A message that is too long for a packet is sent in numbered pieces. */
static int
send_gelf_pieces(int fd, const char *p, size_t len)
{
	size_t count = (len + GELF_PIECE - 1) / GELF_PIECE;
	uint64_t id = random_u64();

	if (count > GELF_PIECES_MAX)
		return 0; /* receivers refuse it */
	for (size_t i = 0; i < count; i++) {
		char piece[12 + GELF_PIECE] = { 0x1e, 0x0f };
		size_t n = len - i * GELF_PIECE;

		n = n > GELF_PIECE ? GELF_PIECE : n;
		memcpy(piece + 2, &id, sizeof(id));
		piece[10] = (char)i;
		piece[11] = (char)count;
		memcpy(piece + 12, p + i * GELF_PIECE, n);
		if (send(fd, piece, 12 + n, MSG_NOSIGNAL) < 0)
			return -errno;
	}
	return 0;
}

/* A datagram to a port where nobody listens fails one send later. */
static bool
deliver(struct sender *s, const struct buf *out)
{
	bool pieces = s->kind == LOG_GELF && s->target.way == LOG_BY_UDP &&
		      out->len > GELF_PIECE;

	while (reach(s)) {
		int r = pieces ? send_gelf_pieces(s->to, out->p, out->len)
			       : send_all(s->to, out->p, out->len);

		if (r == 0 || r == -EMSGSIZE || s->target.way == LOG_BY_UDP)
			return true;
		(void)close(s->to);
		s->to = -1;
	}
	return false;
}

static bool
send_line(struct sender *s, const struct log_line *line)
{
	struct buf out = { 0 };
	bool sent;

	log_format(s->kind, s->target.way, &s->about, line, getpid(), &out);
	sent = deliver(s, &out);
	buf_fini(&out);
	return sent;
}

static bool
send_packet(struct sender *s, const struct log_packet *head, const char *text,
	    size_t len)
{
	struct log_line line = { .log = text,
				 .len = len,
				 .err = head->err != 0,
				 .time_ns = head->time_ns };
	char lost[80];

	if (head->lost > 0) {
		int n = snprintf(lost, sizeof(lost),
				 "swarm: %u lines before this one were lost",
				 head->lost);

		if (!send_line(s, &(struct log_line){ lost, (size_t)n, true,
						      head->time_ns }))
			return false;
	}
	if (line.len > 0 && text[line.len - 1] == '\n')
		line.len--;
	return send_line(s, &line);
}

static void
run(struct sender *s)
{
	static struct {
		struct log_packet head;
		char text[LOG_PART_MAX + 1];
	} p;
	ssize_t n;

	do {
		n = recv(s->from, &p, sizeof(p), 0);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < (ssize_t)sizeof(p.head))
			return;
	} while (send_packet(s, &p.head, p.text, (size_t)n - sizeof(p.head)));
}

/* ---- the process --------------------------------------------------------- */

/* Keeps its own end of the socket and the standard descriptors. */
static void
be_sender(struct sender *s, int from)
{
	static const int fd = 3;

	(void)setsid();
	(void)sigaction(SIGPIPE, &(struct sigaction){ .sa_handler = SIG_IGN },
			NULL);
	if (from != fd)
		(void)dup2(from, fd);
	(void)close_range(fd + 1, ~0U, 0);
	s->from = fd;
	s->to = -1;
	run(s);
	_exit(0);
}

int
log_sender_start(const struct order *o, const struct driver *d,
		 const struct net_hooks *net, struct err *e)
{
	const int room = ROOM_BYTES;
	struct sender s = { .kind = log_driver_kind(d), .net = net };
	int pair[2] = { -1, -1 };
	pid_t pid;
	int r;

	if (s.kind <= LOG_NONE)
		return -1;
	arena_init(&s.arena);
	r = log_driver_target(d, &s.arena, &s.target, e);
	if (r == 0)
		r = log_about_read(o, d, &s.arena, &s.about, e);
	if (r == 0 &&
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
		r = err_set(e, -errno, "socketpair: %s", strerror(errno));
	if (r < 0) {
		arena_fini(&s.arena);
		return r;
	}
	(void)setsockopt(pair[1], SOL_SOCKET, SO_SNDBUF, &room, sizeof(room));
	pid = fork();
	if (pid == 0)
		be_sender(&s, pair[0]);
	(void)close(pair[0]);
	arena_fini(&s.arena);
	if (pid > 0)
		return pair[1];
	r = err_set(e, -errno, "fork: %s", strerror(errno));
	(void)close(pair[1]);
	return r;
}
