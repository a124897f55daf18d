/*
 * wire.c - traffic for make bench over several paths, alternating. A path is a
 * network namespace, and an address and port as seen from there.
 *
 * wire serve NETNS,ADDRESS,PORT...
 * wire bytes SECONDS NETNS,ADDRESS,PORT...
 * wire calls SECONDS CLIENTS NETNS,ADDRESS,PORT...
 *
 * serve listens on all of them, answers CALL with a byte and reads everything
 * else. bytes sends through one connection per path at full speed. calls
 * connects, sends a request, reads the answer and closes, with CLIENTS in
 * parallel. Both alternate between the paths in short turns, so that other load
 * on the machine affects all of them, and print a line of JSON for each.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define CALL 'c'
#define WAYS_MAX 64
#define CLIENTS_MAX 1024
#define EVENTS 64
#define BUFFER_BYTES 131072 /* like iperf3 */
#define SEND_TURN_S 0.2
#define CALL_TURN_S 0.04
#define STUCK_MS 5000
#define SAMPLES_MAX 4000000

struct samples {
	double *v;
	size_t count, cap;
};

struct way {
	int netns;
	struct sockaddr_in to;
	int fd;		       /* for bytes */
	struct samples rates;  /* per turn: bytes or calls per second */
	struct samples delays; /* per call: microseconds */
};

static struct way ways[WAYS_MAX];
static int way_count;
static char buffer[BUFFER_BYTES];

_Noreturn static void
fail(const char *what)
{
	fprintf(stderr, "wire: %s: %s\n", what, strerror(errno));
	exit(1);
}

static double
now_s(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* ---- paths -------------------------------------------------------------- */

static void
add_way(char *text)
{
	struct way *w = &ways[way_count++];
	char *address = strchr(text, ','), *port;

	if (address == NULL || (port = strchr(address + 1, ',')) == NULL ||
	    way_count == WAYS_MAX) {
		fprintf(stderr, "wire: %s is not NETNS,ADDRESS,PORT\n", text);
		exit(1);
	}
	*address++ = '\0';
	*port++ = '\0';
	w->netns = open(text, O_RDONLY | O_CLOEXEC);
	if (w->netns < 0)
		fail(text);
	w->to.sin_family = AF_INET;
	w->to.sin_port = htons((uint16_t)atoi(port));
	if (inet_pton(AF_INET, address, &w->to.sin_addr) != 1)
		fail(address);
}

static void
enter(const struct way *w)
{
	if (setns(w->netns, CLONE_NEWNET) < 0)
		fail("setns");
}

static int
new_socket(int flags)
{
	const int one = 1;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | flags, 0);

	if (fd < 0)
		fail("socket");
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
	return fd;
}

/* ---- numbers ------------------------------------------------------------ */

static void
keep(struct samples *s, double value)
{
	if (s->count == SAMPLES_MAX)
		return;
	if (s->count == s->cap) {
		s->cap = s->cap ? 2 * s->cap : 1024;
		s->v = realloc(s->v, s->cap * sizeof(*s->v));
		if (s->v == NULL)
			fail("memory");
	}
	s->v[s->count++] = value;
}

static int
compare(const void *a, const void *b)
{
	const double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static double
quantile(struct samples *s, double q)
{
	if (s->count == 0)
		return 0;
	qsort(s->v, s->count, sizeof(*s->v), compare);
	return s->v[(size_t)(q * (double)(s->count - 1))];
}

/* Returns the median ratio to the first path's rate, turn by turn: both had the
 * same other load. */
static double
ratio(const struct way *w)
{
	struct samples s = { 0 };

	for (size_t i = 0; i < w->rates.count; i++)
		keep(&s, w->rates.v[i] / ways[0].rates.v[i]);
	return quantile(&s, 0.5);
}

static void
print_ways(void)
{
	double ratios[WAYS_MAX];

	for (int i = 0; i < way_count; i++)
		ratios[i] = ratio(&ways[i]);
	for (int i = 0; i < way_count; i++)
		printf("{\"rate\": %.1f, \"ratio\": %.4f, \"p50_us\": %.1f, "
		       "\"p99_us\": %.1f, \"count\": %zu}\n",
		       quantile(&ways[i].rates, 0.5), ratios[i],
		       quantile(&ways[i].delays, 0.5),
		       quantile(&ways[i].delays, 0.99), ways[i].delays.count);
}

/* Takes turns on all paths, forwards and backwards, until the time is over. */
static void
go_round(double seconds, void (*turn)(struct way *w))
{
	double end = now_s() + seconds;

	for (int round = 0; now_s() < end; round++)
		for (int i = 0; i < way_count; i++)
			turn(&ways[round % 2 ? way_count - 1 - i : i]);
	print_ways();
}

/* ---- serve -------------------------------------------------------------- */

static void
watch(int poll, int op, int fd, uint32_t events, uint64_t data)
{
	struct epoll_event ev = { .events = events, .data.u64 = data };

	if (epoll_ctl(poll, op, fd, &ev) < 0)
		fail("epoll");
}

static void
take_in(int poll, int listener)
{
	int fd;

	while ((fd = accept4(listener, NULL, NULL,
			     SOCK_CLOEXEC | SOCK_NONBLOCK)) >= 0)
		watch(poll, EPOLL_CTL_ADD, fd, EPOLLIN, (uint64_t)fd);
}

static void
answer(int fd)
{
	ssize_t n = recv(fd, buffer, sizeof(buffer), 0);

	if (n == 1 && buffer[0] == CALL)
		n = send(fd, buffer, 1, MSG_NOSIGNAL);
	if (n == 0 || (n < 0 && errno != EAGAIN))
		close(fd);
}

_Noreturn static void
serve(void)
{
	struct epoll_event ev[EVENTS];
	bool listens[CLIENTS_MAX] = { false };
	int poll = epoll_create1(EPOLL_CLOEXEC);

	for (int i = 0; i < way_count; i++) {
		int fd;

		enter(&ways[i]);
		fd = new_socket(SOCK_NONBLOCK);
		if (bind(fd, (struct sockaddr *)&ways[i].to,
			 sizeof(ways[i].to)) < 0 ||
		    listen(fd, CLIENTS_MAX) < 0)
			fail("listen");
		watch(poll, EPOLL_CTL_ADD, fd, EPOLLIN, (uint64_t)fd);
		listens[fd] = true;
	}
	puts("ready");
	fflush(stdout);
	for (;;) {
		int n = epoll_wait(poll, ev, EVENTS, -1);

		for (int i = 0; i < n; i++) {
			int fd = (int)ev[i].data.u64;

			if (fd < CLIENTS_MAX && listens[fd])
				take_in(poll, fd);
			else
				answer(fd);
		}
	}
}

/* ---- bytes -------------------------------------------------------------- */

static void
open_ways(void)
{
	for (int i = 0; i < way_count; i++) {
		enter(&ways[i]);
		ways[i].fd = new_socket(0);
		if (connect(ways[i].fd, (struct sockaddr *)&ways[i].to,
			    sizeof(ways[i].to)) < 0)
			fail("connect");
	}
}

/* Waits until everything is acknowledged, so that nothing is left for the next
 * turn. */
static void
send_turn(struct way *w)
{
	double began = now_s(), bytes = 0;
	int unsent = 1;

	while (now_s() < began + SEND_TURN_S) {
		ssize_t n = send(w->fd, buffer, sizeof(buffer), MSG_NOSIGNAL);

		if (n < 0)
			fail("send");
		bytes += (double)n;
	}
	while (unsent > 0 && now_s() < began + 5)
		if (ioctl(w->fd, SIOCOUTQ, &unsent) < 0)
			fail("SIOCOUTQ");
	keep(&w->rates, bytes / (now_s() - began));
}

/* ---- calls -------------------------------------------------------------- */

struct call {
	int fd;
	double began;
};

static struct call calls[CLIENTS_MAX];
static int clients, calls_poll;

static void
begin_call(const struct way *w, int i)
{
	struct call *c = &calls[i];

	c->fd = new_socket(SOCK_NONBLOCK);
	c->began = now_s();
	if (connect(c->fd, (const struct sockaddr *)&w->to, sizeof(w->to)) <
		    0 &&
	    errno != EINPROGRESS)
		fail("connect");
	watch(calls_poll, EPOLL_CTL_ADD, c->fd, EPOLLOUT, (uint64_t)i);
}

/* Closes with a reset, which frees the port immediately: there are many more
 * calls than ports. */
static void
end_call(struct way *w, struct call *c)
{
	const struct linger now = { .l_onoff = 1 };
	char byte;

	if (recv(c->fd, &byte, 1, 0) != 1)
		fail("answer");
	keep(&w->delays, (now_s() - c->began) * 1e6);
	setsockopt(c->fd, SOL_SOCKET, SO_LINGER, &now, sizeof(now));
	close(c->fd);
	c->fd = -1;
}

static void
ask(const struct call *c, int i)
{
	static const char byte = CALL;

	if (send(c->fd, &byte, 1, MSG_NOSIGNAL) != 1)
		fail("ask");
	watch(calls_poll, EPOLL_CTL_MOD, c->fd, EPOLLIN, (uint64_t)i);
}

static void
call_turn(struct way *w)
{
	double began = now_s(), end = began + CALL_TURN_S;
	size_t done = w->delays.count;
	int open = clients;

	enter(w);
	for (int i = 0; i < clients; i++)
		begin_call(w, i);
	while (open > 0) {
		struct epoll_event ev[EVENTS];
		int n = epoll_wait(calls_poll, ev, EVENTS, STUCK_MS);

		errno = ETIMEDOUT;
		if (n <= 0)
			fail("nothing is answered");
		for (int k = 0; k < n; k++) {
			int i = (int)ev[k].data.u64;

			if ((ev[k].events & EPOLLIN) == 0) {
				ask(&calls[i], i);
				continue;
			}
			end_call(w, &calls[i]);
			if (now_s() < end)
				begin_call(w, i);
			else
				open--;
		}
	}
	keep(&w->rates, (double)(w->delays.count - done) / (now_s() - began));
}

int
main(int argc, char **argv)
{
	const char *what = argc > 2 ? argv[1] : "";
	int first = strcmp(what, "serve") == 0	 ? 2
		    : strcmp(what, "bytes") == 0 ? 3
						 : 4;

	for (int i = first; i < argc; i++)
		add_way(argv[i]);
	if (first == 2)
		serve();
	if (way_count == 0) {
		fprintf(stderr, "wire: see the head of wire.c\n");
		return 1;
	}
	if (first == 3) {
		open_ways();
		go_round(atof(argv[2]), send_turn);
		return 0;
	}
	clients = atoi(argv[3]);
	calls_poll = epoll_create1(EPOLL_CLOEXEC);
	if (clients < 1 || clients > CLIENTS_MAX)
		return 1;
	go_round(atof(argv[2]), call_turn);
	return 0;
}
