/*
 * server_test.c - requests and responses, with various clients, and the
 * listening socket.
 */
#include <signal.h>
#include <sys/wait.h>

#include "net/http/server.h"

#include <sys/stat.h>

#include "test/unit/net/http/serve.h"

/* Sends a request on a new connection and returns the response without the
 * date. */
static void
exchange(const char *request, struct buf *out)
{
	int fd = dial();
	char *date;

	buf_clear(out);
	say(fd, request);
	hear_all(fd, out);
	close(fd);
	date = strstr(buf_cstr(out), "Date: ");
	if (date)
		memmove(date, strchr(date, '\n') + 1,
			strlen(strchr(date, '\n') + 1) + 1);
}

#define HEADERS                                                                \
	"Api-Version: 1.50\r\nDocker-Experimental: false\r\n"                  \
	"Ostype: linux\r\nServer: Swarm/1.2 (linux)\r\n"
#define JSON "Content-Type: application/json\r\n"
#define PING                                                                   \
	"HTTP/1.1 200 OK\r\n" HEADERS                                          \
	"Content-Type: text/plain; charset=utf-8\r\n" CLOSE                    \
	"Content-Length: 2\r\nBuilder-Version: 1\r\n"                          \
	"Swarm: active/manager\r\n"                                            \
	"Cache-Control: no-cache, no-store, must-revalidate\r\n"               \
	"Pragma: no-cache\r\n\r\n"

T(responses_match_dockers_exactly)
{
	static const struct {
		const char *name, *request, *want;
	} rows[] = {
		{ "ping", "GET /_ping HTTP/1.1\r\n" CLOSE "\r\n", PING "OK" },
		{ "ping HEAD", "HEAD /_ping HTTP/1.1\r\n" CLOSE "\r\n", PING },
		{ "versioned ping",
		  "GET /v1.41/_ping HTTP/1.1\r\n" CLOSE "\r\n", PING "OK" },
		{ "options", "OPTIONS /nope HTTP/1.1\r\n" CLOSE "\r\n",
		  "HTTP/1.1 200 OK\r\n" HEADERS CLOSE
		  "Content-Length: 0\r\n\r\n" },
		{ "unknown", "GET /nope HTTP/1.1\r\n" CLOSE "\r\n",
		  "HTTP/1.1 404 Not Found\r\n" HEADERS JSON CLOSE
		  "Content-Length: 29\r\n\r\n"
		  "{\"message\":\"page not found\"}\n" },
	};
	struct buf out = { 0 };

	begin();
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].name);
		exchange(rows[i].request, &out);
		EQ_STR(buf_cstr(&out), rows[i].want);
	}
	buf_fini(&out);
	end();
}

#define JSON_POST "POST /v1.50/services/create HTTP/1.1\r\n"
T(invalid_requests_get_the_right_status)
{
	static const struct {
		const char *name, *request, *start, *has;
	} rows[] = {
		{ "not HTTP", "hello\r\n\r\n", "HTTP/1.1 400 ", "not HTTP" },
		{ "HTTP/2", "GET / HTTP/2.0\r\n\r\n", "HTTP/1.1 505 ", "" },
		{ "length and chunks",
		  JSON_POST "Content-Length: 4\r\nTransfer-Encoding: "
			    "chunked\r\n\r\n0\r\n\r\n",
		  "HTTP/1.1 400 ", "" },
		{ "unknown with a body",
		  "POST /nope HTTP/1.1\r\nContent-Length: 9\r\n\r\n{",
		  "HTTP/1.1 404 ", "page not found" },
		{ "old version", "GET /v1.1/tasks HTTP/1.1\r\n" CLOSE "\r\n",
		  "HTTP/1.1 400 ", "too old" },
		{ "not JSON",
		  JSON_POST CLOSE
		  "Content-Type: text/plain\r\nContent-Length: 2\r\n\r\n{}",
		  "HTTP/1.1 400 ", "text/plain" },
		{ "almost JSON",
		  JSON_POST CLOSE "Content-Type: application/jsonx\r\n"
				  "Content-Length: 2\r\n\r\n{}",
		  "HTTP/1.1 400 ", "application/jsonx" },
		{ "a key that is none",
		  JSON_POST CLOSE "Idempotency-Key: a b\r\n"
				  "Content-Length: 0\r\n\r\n",
		  "HTTP/1.1 400 ", "The Idempotency-Key must have" },
		{ "two keys",
		  JSON_POST CLOSE "Idempotency-Key: a\r\n"
				  "idempotency-key: a\r\n"
				  "Content-Length: 0\r\n\r\n",
		  "HTTP/1.1 400 ", "given more than once" },
		{ "body too long",
		  JSON_POST "Content-Type: application/json\r\n"
			    "Content-Length: 4194305\r\n\r\n",
		  "HTTP/1.1 413 ", "4 MiB" },
		{ "body too long, expecting",
		  JSON_POST "Expect: 100-continue\r\n"
			    "Content-Length: 4194305\r\n\r\n",
		  "HTTP/1.1 413 ", "4 MiB" },
	};
	struct buf out = { 0 };

	begin();
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].name);
		exchange(rows[i].request, &out);
		OK(str_starts(buf_cstr(&out), rows[i].start));
		OK(strstr(buf_cstr(&out), rows[i].has) != NULL);
		OK(strstr(buf_cstr(&out), "{\"message\":\"") != NULL);
		OK(strstr(buf_cstr(&out), "Api-Version: 1.50\r\n") != NULL);
	}
	EQ(w.log.len, 0); /* no request was passed on */
	buf_fini(&out);
	end();
}

T(a_chunked_body_that_is_too_long_is_refused)
{
	struct buf out = { 0 }, piece = { 0 };
	size_t sent = 0;
	int fd;

	begin();
	fd = dial();
	say(fd, JSON_POST "Content-Type: application/json\r\n"
			  "Transfer-Encoding: chunked\r\n\r\n");
	buf_puts(&piece, "8000\r\n");
	memset(buf_room(&piece, 0x8000), ' ', 0x8000);
	piece.len += 0x8000;
	buf_puts(&piece, "\r\n");
	while (sent < (size_t)REQUEST_BODY_MAX * 2 && out.len == 0) {
		ssize_t n = send(fd, piece.p, piece.len, MSG_NOSIGNAL);

		turn();
		if (n < 0 && errno != EAGAIN)
			break;
		if (n >= 0 && (size_t)n < piece.len)
			OK(!"a piece was cut");
		sent += n > 0 ? (size_t)n : 0;
		n = recv(fd, buf_room(&out, 4096), 4096, 0);
		out.len += n > 0 ? (size_t)n : 0;
	}
	OK(str_starts(buf_cstr(&out), "HTTP/1.1 413 "));
	OK(sent >= REQUEST_BODY_MAX);
	close(fd);
	EQ(w.log.len, 0);
	buf_fini(&out);
	buf_fini(&piece);
	end();
}

T(pipelined_requests_are_answered_in_order)
{
	struct buf out = { 0 };
	uint64_t first;
	int fd;

	begin();
	w.hold = true;
	fd = dial();
	say(fd, "GET /tasks HTTP/1.1\r\n\r\nGET /nodes/a HTTP/1.1\r\n\r\n"
		"GET /_ping HTTP/1.1\r\n" CLOSE "\r\n");
	until_logged(";");
	turn();
	turn();
	/* Requests are passed on one at a time. */
	EQ(count(buf_cstr(&w.log), "ask"), 1);
	first = w.last_id;
	http_reply(w.server, first, 200, NULL, "[1]", 3);
	until_logged("a;");
	OK(w.last_id > first);
	/* An ID that was already answered. */
	http_reply(w.server, first, 200, NULL, "[no]", 4);
	http_reply(w.server, w.last_id, 404, NULL, "[2]", 3);
	hear_all(fd, &out);
	EQ(count(buf_cstr(&out), "HTTP/1.1 "), 3);
	OK(strstr(out.p, "[1]") < strstr(out.p, "[2]"));
	OK(strstr(out.p, "[2]") < strstr(out.p, "\r\n\r\nOK"));
	OK(!strstr(out.p, "[no]"));
	close(fd);
	buf_fini(&out);
	end();
}

T(requests_wait_until_responses_are_read)
{
	static const char ping[] = "GET /_ping HTTP/1.1\r\n\r\n";
	struct buf all = { 0 };
	size_t sent = 0;
	int fd;

	begin();
	fd = dial();
	for (int i = 0; i < 1000; i++)
		buf_puts(&all, ping);
	/* More than the sockets can buffer: the server must stop reading. */
	for (int idle = 0; sent < 100000000 && idle < 100;) {
		ssize_t n = send(fd, all.p, all.len, MSG_NOSIGNAL);

		turn();
		idle = n > 0 ? 0 : idle + 1;
		sent += n > 0 ? (size_t)n : 0;
	}
	OK(sent < 10000000);
	close(fd);
	turn();
	buf_fini(&all);
	end();
}

T(a_request_may_arrive_byte_by_byte)
{
	static const char text[] =
		JSON_POST "Content-Type: application/json; charset=utf-8\r\n"
			  "Content-Length: 12\r\n\r\n{\"Name\":\"a\"}";
	struct buf out = { 0 };
	int fd;

	begin();
	fd = dial();
	for (size_t i = 0; i < sizeof(text) - 1; i++) {
		EQ(send(fd, text + i, 1, 0), 1);
		turn();
	}
	hear_until(fd, &out, "}\n");
	OK(str_ends(buf_cstr(&w.log), " {\"Name\":\"a\"};"));
	/* The connection is still open. */
	say(fd, "GET /tasks HTTP/1.1\r\n\r\n");
	buf_clear(&out);
	hear_until(fd, &out, "}\n");
	close(fd);
	buf_fini(&out);
	end();
}

T(expect_100_continue_is_answered)
{
	struct buf out = { 0 };
	int fd;

	begin();
	fd = dial();
	say(fd, JSON_POST "Content-Type: application/json\r\n"
			  "Expect: 100-continue\r\nContent-Length: 2\r\n\r\n");
	hear_until(fd, &out, "HTTP/1.1 100 Continue\r\n\r\n");
	say(fd, "{}");
	hear_until(fd, &out, "}\n");
	close(fd);
	buf_fini(&out);
	end();
}

T(a_client_that_disconnects_is_reported_once)
{
	int fd;

	begin();
	w.hold = true;
	fd = dial();
	say(fd, "GET /tasks HTTP/1.1\r\n\r\n");
	until_logged(";");
	close(fd);
	until_logged("gone;");
	/* The client has gone. */
	http_reply(w.server, w.last_id, 200, NULL, "", 0);
	http_stream_end(w.server, w.last_id);
	turn();
	EQ(count(buf_cstr(&w.log), "gone"), 1);
	end();
}

T(a_half_closed_client_gets_its_response)
{
	struct buf out = { 0 };
	int fd;

	begin();
	w.hold = true;
	fd = dial();
	say(fd, "GET /tasks HTTP/1.1\r\n\r\n");
	OK(shutdown(fd, SHUT_WR) == 0);
	until_logged(";");
	for (int i = 0; i < 10; i++)
		turn();
	EQ(count(buf_cstr(&w.log), "gone"), 0);
	http_reply(w.server, w.last_id, 200, NULL, "[]", 2);
	hear_all(fd, &out);
	OK(str_ends(buf_cstr(&out), "\r\n\r\n[]"));
	close(fd);
	buf_fini(&out);
	end();
}

T(a_half_closed_client_that_disconnects_is_reported)
{
	int fd;

	begin();
	w.hold = true;
	fd = dial();
	say(fd, "GET /tasks HTTP/1.1\r\n\r\n");
	OK(shutdown(fd, SHUT_WR) == 0);
	until_logged(";");
	for (int i = 0; i < 10; i++)
		turn();
	close(fd);
	/* The socket is not watched now; the server checks it once a second. */
	while (!str_ends(buf_cstr(&w.log), "gone;"))
		ev_run(w.loop, EVRUN_ONCE);
	end();
}

T(only_a_stale_socket_is_replaced)
{
	struct http_server *other = NULL;
	struct sockaddr_un sa = { .sun_family = AF_UNIX };
	struct stat st;
	struct err e;
	int fd;

	begin();
	EQ(open_server(&other, &e), -EADDRINUSE);
	OK(strstr(e.msg, w.path) != NULL);
	OK(stat(w.path, &st) == 0);
	EQ(st.st_mode & 0777, 0660);
	http_server_close(w.server);
	OK(access(w.path, F_OK) < 0);

	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	snprintf(sa.sun_path, sizeof(sa.sun_path), "%s", w.path);
	OK(bind(fd, (struct sockaddr *)&sa, sizeof(sa)) == 0);
	close(fd);
	EQ(open_server(&w.server, &e), 0);
	end();
}

/* A child that the killed daemon had started still holds the socket. */
T(a_dead_daemons_socket_is_replaced_even_if_a_child_holds_it)
{
	int ready[2], status, code;
	pid_t child = -1, daemon;
	struct err e;

	begin();
	http_server_close(w.server);
	OK(pipe(ready) == 0);
	daemon = fork();
	if (daemon == 0) {
		if (open_server(&w.server, &e) == 0)
			child = fork();
		if (child == 0)
			pause();
		(void)!write(ready[1], &child, sizeof(child));
		_exit(0);
	}
	EQ(read(ready[0], &child, sizeof(child)), sizeof(child));
	OK(child > 0);
	EQ(waitpid(daemon, &status, 0), daemon);
	code = open_server(&w.server, &e);
	OK(kill(child, SIGKILL) == 0);
	EQ(code, 0);
	end();
}

T(a_regular_file_at_the_sockets_path_is_kept)
{
	struct http_server *other = NULL;
	struct err e;
	int fd;

	begin();
	http_server_close(w.server);
	fd = open(w.path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
	OK(fd >= 0);
	close(fd);
	EQ(open_server(&other, &e), -EEXIST);
	OK(unlink(w.path) == 0);
	EQ(open_server(&w.server, &e), 0);
	end();
}

/* Docker's client asks for an upgrade. What it sends immediately, before the
 * answer, belongs to the stream. */
T(a_connection_is_given_away)
{
	static const struct {
		const char *header, *answer;
	} rows[] = {
		{ "Connection: Upgrade\r\nUpgrade: tcp\r\n",
		  "HTTP/1.1 101 UPGRADED\r\nContent-Type: a/b\r\n"
		  "Connection: Upgrade\r\nUpgrade: tcp\r\n\r\nout" },
		{ "", "HTTP/1.1 200 OK\r\nContent-Type: a/b\r\n\r\nout" },
	};

	begin();
	w.hold = true;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct buf out = { 0 }, typed = { 0 };
		int fd = dial(), stream;

		buf_clear(&w.log);
		say(fd, "POST /exec/x/start HTTP/1.1\r\n");
		say(fd, rows[i].header);
		say(fd, "Content-Type: application/json\r\n"
			"Content-Length: 2\r\n\r\n{}in");
		until_logged(";");
		stream = http_hijack(w.server, w.last_id, "a/b", &typed);
		OK(stream >= 0);
		EQ_STR(buf_cstr(&typed), "in");
		say(stream, "out");
		turn();
		close(stream);
		hear_all(fd, &out);
		EQ_STR(buf_cstr(&out), rows[i].answer);
		EQ(count(buf_cstr(&w.log), "gone"), 0);
		close(fd);
		buf_fini(&out);
		buf_fini(&typed);
	}
	end();
}
