/* limits_test.c - limits shared by all clients, and which clients are
 * disconnected first. */
#include <stdlib.h>

#include "test/unit/net/http/serve.h"

#define POST                                                                   \
	"POST /services/create HTTP/1.1\r\nContent-Type: application/json\r\n"
#define PIECE 65536
#define LARGE (60 * PIECE) /* body size: four fit, five do not */

/* Runs the server until fd has data or was closed. */
static void
hear(int fd, struct buf *out)
{
	ssize_t n;

	buf_clear(out);
	while ((n = recv(fd, buf_room(out, 65536), 65536, 0)) < 0 &&
	       errno == EAGAIN)
		ev_run(w.loop, EVRUN_ONCE);
	out->len += n > 0 ? (size_t)n : 0;
}

/* Starts a request that announces a longer body than it sends. Sends as much as
 * the server accepts. */
static int
begin_large(void)
{
	static char piece[PIECE];
	int fd = dial();
	size_t sent = 0;

	memset(piece, ' ', sizeof(piece));
	say(fd, POST "Content-Length: 4000000\r\n\r\n");
	while (sent < LARGE) {
		ssize_t n = send(fd, piece, sizeof(piece), MSG_NOSIGNAL);

		if (n > 0)
			sent += (size_t)n;
		else if (errno != EAGAIN)
			break;
		turn();
	}
	turn();
	return fd;
}

static bool
was_refused(int fd)
{
	char c;

	return recv(fd, &c, 1, MSG_PEEK) > 0;
}

T(bodies_share_a_limit_but_small_ones_always_fit)
{
	struct buf out = { 0 };
	int fds[8], small, refused = 0;

	begin();
	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		fds[i] = begin_large();
	for (int i = 0; i < 10; i++)
		turn();
	for (size_t i = 0; i < ARRAY_LEN(fds); i++) {
		if (!was_refused(fds[i]))
			continue;
		hear(fds[i], &out);
		OK(str_starts(buf_cstr(&out), "HTTP/1.1 503 "));
		OK(strstr(buf_cstr(&out), "16 MiB, which is the limit") !=
		   NULL);
		refused++;
	}
	EQ(refused, 4);
	small = dial();
	say(small, POST "Content-Length: 2\r\n\r\n{}");
	hear(small, &out);
	OK(str_starts(buf_cstr(&out), "HTTP/1.1 200 "));
	close(small);
	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		close(fds[i]);
	buf_fini(&out);
	end();
}

T(a_client_that_pauses_within_a_body_is_disconnected)
{
	struct buf out = { 0 };
	int fds[4], fd = -1, paused = 0;

	begin();
	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		fds[i] = begin_large();
	do { /* until one of them has been silent for YIELD_S */
		if (fd >= 0)
			close(fd);
		fd = begin_large();
	} while (was_refused(fd));
	for (size_t i = 0; i < ARRAY_LEN(fds); i++) {
		paused += was_refused(fds[i]);
		close(fds[i]);
	}
	EQ(paused, 1);
	close(fd);
	buf_fini(&out);
	end();
}

T(streams_leave_room_for_requests)
{
	static int fds[HTTP_STREAMS_MAX + 1];
	struct buf out = { 0 };
	int last;

	begin();
	w.hold = true;
	for (size_t i = 0; i < ARRAY_LEN(fds); i++) {
		fds[i] = dial();
		say(fds[i], "GET /events HTTP/1.1\r\n\r\n");
		turn();
	}
	hear(fds[HTTP_STREAMS_MAX], &out);
	OK(str_starts(buf_cstr(&out), "HTTP/1.1 503 "));
	OK(strstr(buf_cstr(&out), "768 event and log streams are already") !=
	   NULL);
	w.hold = false;
	last = dial();
	say(last, "GET /nodes HTTP/1.1\r\n\r\n");
	hear(last, &out);
	OK(str_starts(buf_cstr(&out), "HTTP/1.1 200 "));
	close(last);
	buf_fini(&out);
	http_server_close(w.server);
	w.server = NULL;
	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		close(fds[i]);
	end();
}

/* When all slots are taken, idle clients are disconnected for new ones. */
T(idle_clients_are_disconnected_for_new_ones)
{
	static int fds[HTTP_CLIENTS_MAX];
	struct buf out = { 0 };
	int last;

	begin();
	for (size_t i = 0; i < ARRAY_LEN(fds); i++) {
		fds[i] = dial();
		turn();
	}
	last = dial();
	say(last, "GET /_ping HTTP/1.1\r\n\r\n");
	hear(last, &out);
	OK(str_starts(buf_cstr(&out), "HTTP/1.1 200 "));
	close(last);
	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		close(fds[i]);
	buf_fini(&out);
	end();
}

/* A request without a JSON body may have any body. */
T(unused_bodies_are_ignored)
{
	struct buf out = { 0 };
	int fd;

	begin();
	fd = dial();
	say(fd, "POST /swarm/leave HTTP/1.1\r\nContent-Type: "
		"application/x-www-form-urlencoded\r\nContent-Length: "
		"7\r\n\r\nforce=1POST /swarm/leave HTTP/1.1\r\n" CLOSE
		"Content-Type: text/plain\r\nContent-Length: 1\r\n\r\nx");
	hear_all(fd, &out);
	OK(str_starts(buf_cstr(&out), "HTTP/1.1 200 "));
	OK(strstr(buf_cstr(&out) + 1, "HTTP/1.1 200 ") != NULL);
	close(fd);
	buf_fini(&out);
	end();
}

/* docker build sends its whole body before it reads the response. */
T(unsupported_operations_answer_whatever_the_body)
{
	static const char *const bodies[] = {
		"Content-Length: 99999999\r\n\r\nabc",
		"Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n",
		"Content-Length: 3\r\n\r\nabc",
	};
	struct buf out = { 0 };

	begin();
	for (size_t i = 0; i < ARRAY_LEN(bodies); i++) {
		int fd = dial();

		T_ROW(bodies[i]);
		say(fd, "POST /build HTTP/1.1\r\nContent-Type: "
			"application/x-tar\r\n");
		say(fd, bodies[i]);
		hear(fd, &out);
		OK(str_starts(buf_cstr(&out), "HTTP/1.1 200 "));
		OK(str_ends(buf_cstr(&w.log), "building images;"));
		close(fd);
	}
	buf_fini(&out);
	end();
}
