/*
 * stream_test.c - streamed responses and uploads, with flow control in both
 * directions.
 */
#include "net/http/server.h"

#include "test/unit/net/http/serve.h"

T(a_stream_is_chunked_except_for_http_1_0)
{
	static const struct {
		const char *name, *request, *want;
	} rows[] = {
		{ "1.1", "GET /events HTTP/1.1\r\n" CLOSE "\r\n",
		  CLOSE "Transfer-Encoding: chunked\r\n\r\n"
			"3\r\nabc\r\n1\r\nd\r\n0\r\n\r\n" },
		{ "1.0", "GET /events HTTP/1.0\r\n\r\n", CLOSE "\r\nabcd" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct buf out = { 0 };
		int fd;

		T_ROW(rows[i].name);
		begin();
		w.hold = true;
		fd = dial();
		say(fd, rows[i].request);
		until_logged(";");
		OK(http_stream(w.server, w.last_id, "a/b", "", 0));
		/* The header is sent immediately. */
		hear_until(fd, &out, "\r\n\r\n");
		OK(strstr(buf_cstr(&out), "Content-Type: a/b\r\n") != NULL);
		OK(http_stream(w.server, w.last_id, "a/b", "abc", 3));
		OK(http_stream(w.server, w.last_id, "a/b", "d", 1));
		http_stream_end(w.server, w.last_id);
		hear_all(fd, &out);
		OK(str_ends(buf_cstr(&out), rows[i].want));
		close(fd);
		buf_fini(&out);
		end();
	}
}

T(a_stream_pauses_until_the_client_reads)
{
	static char piece[65536];
	size_t sent = 0, heard = 0;
	int fd;

	begin();
	w.hold = true;
	fd = dial();
	say(fd, "GET /events HTTP/1.1\r\n\r\n");
	until_logged(";");
	do {
		turn();
		sent += sizeof(piece);
		OK(sent < (size_t)HTTP_QUEUE_MAX * 2);
	} while (http_stream(w.server, w.last_id, NULL, piece, sizeof(piece)));
	OK(sent > HTTP_QUEUE_MAX);
	EQ(w.drained, 0);
	/* This piece is queued, too. */
	http_stream(w.server, w.last_id, NULL, piece, 1);
	while (w.drained == 0) {
		ssize_t n = recv(fd, piece, sizeof(piece), 0);

		heard += n > 0 ? (size_t)n : 0;
		/* A piece that was on its way must not cancel the call. */
		OK(!http_stream(w.server, w.last_id, NULL, piece, 1));
		turn();
	}
	EQ(w.drained, 1);
	OK(http_stream(w.server, w.last_id, NULL, "x", 1));
	OK(heard > sent / 2);
	close(fd);
	until_logged("gone;");
	end();
}

T(an_ended_stream_is_not_resumed)
{
	static char piece[65536];
	int fd;

	begin();
	w.hold = true;
	fd = dial();
	say(fd, "GET /events HTTP/1.1\r\n" CLOSE "\r\n");
	until_logged(";");
	while (http_stream(w.server, w.last_id, NULL, piece, sizeof(piece)))
		turn();
	http_stream_end(w.server, w.last_id);
	for (int i = 0; i < TURNS_MAX; i++) {
		turn();
		if (recv(fd, piece, sizeof(piece), 0) == 0)
			break;
	}
	EQ(w.drained, 0);
	EQ(count(buf_cstr(&w.log), "gone"), 0);
	close(fd);
	end();
}

T(an_upload_is_passed_on_and_can_be_paused)
{
	static char zeros[0x10000];
	struct buf out = { 0 };
	int fd, pieces = 0;

	begin();
	fd = dial();
	say(fd, "POST /images/load HTTP/1.1\r\n"
		"Transfer-Encoding: chunked\r\n\r\n");
	until_logged(";");
	w.body_stops = true;
	for (int i = 0; i < 100; i++) {
		char head[] = "10000\r\n";

		if (send(fd, head, strlen(head), MSG_NOSIGNAL) < 0)
			break;
		pieces++;
		turn();
		if (send(fd, zeros, sizeof(zeros), MSG_NOSIGNAL) !=
		    sizeof(zeros))
			break; /* the server has stopped reading */
		say(fd, "\r\n");
		turn();
	}
	OK(pieces < 50);
	OK(w.body_len > 0 && w.body_len <= 65536);
	close(fd);
	http_body_resume(w.server, w.last_id);
	w.body_stops = false;
	until_logged("gone;");
	w.body_len = 0;

	buf_clear(&w.log);
	fd = dial();
	w.body_stops = true;
	say(fd, "POST /images/load HTTP/1.1\r\n"
		"Content-Length: 5\r\n\r\nhello");
	until_logged(";");
	turn();
	EQ(w.body_len, 5);
	EQ(count(buf_cstr(&w.log), "end"), 0);
	http_body_resume(w.server, w.last_id);
	hear_until(fd, &out, "loaded");
	OK(str_ends(buf_cstr(&w.log), "end;"));
	close(fd);
	buf_fini(&out);
	end();
}

T(an_early_response_to_an_upload_closes_the_connection)
{
	struct buf out = { 0 };
	int fd;

	begin();
	fd = dial();
	say(fd, "POST /images/load HTTP/1.1\r\n"
		"Content-Length: 500\r\n\r\nhello");
	until_logged(";");
	http_reply(w.server, w.last_id, 500, NULL, "full", 4);
	hear_all(fd, &out);
	OK(strstr(buf_cstr(&out), CLOSE) != NULL);
	OK(str_ends(buf_cstr(&out), "full"));
	EQ(count(buf_cstr(&w.log), "gone"), 0);
	close(fd);
	buf_fini(&out);
	end();
}

T(an_interrupted_upload_is_reported)
{
	struct buf out = { 0 };
	int fd;

	begin();
	fd = dial();
	say(fd, "POST /images/load HTTP/1.1\r\n"
		"Transfer-Encoding: chunked\r\n\r\n2\r\nhello");
	hear_all(fd, &out);
	OK(str_starts(buf_cstr(&out), "HTTP/1.1 400 "));
	OK(str_ends(buf_cstr(&w.log), "gone;"));
	close(fd);
	buf_fini(&out);
	end();
}
