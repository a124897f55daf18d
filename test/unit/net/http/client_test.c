/* client_test.c - the HTTP client against a real server. */
#include "net/http/client.h"

#include <sys/wait.h>

#include "test/unit/net/http/serve.h"

/* ---- the client, in a child process; the server runs here ------------ */

static ssize_t
upload(void *ctx, void *p, size_t cap)
{
	size_t *left = ctx;
	size_t n = *left < cap ? *left : cap;

	memset(p, 'u', n);
	*left -= n;
	return (ssize_t)n;
}

static bool
piece(void *ctx, const void *p, size_t len)
{
	struct buf *b = ctx;

	buf_put(b, p, len);
	return b->len < 5;
}

static int
client_asks(void)
{
	char host[160];
	struct http_client *c = NULL;
	struct buf body = { 0 }, pieces = { 0 };
	size_t left = 1000000;
	struct err e;
	struct http_exchange load = { .method = "POST",
				      .path = "/images/load",
				      .content_type = "application/x-tar",
				      .upload = upload,
				      .ctx = &left };
	struct http_exchange events = { .method = "GET",
					.path = "/events",
					.piece = piece,
					.ctx = &pieces };

	snprintf(host, sizeof(host), "unix://%s", w.path);
	EQ(http_client_new(host, NULL, &c, &e), 0);
	EQ(http_ask(c, "HEAD", "/_ping", NULL, 0, &body, &e), 200);
	EQ(body.len, 0);
	EQ(http_ask(c, "GET", "/_ping", NULL, 0, &body, &e), 200);
	EQ_STR(buf_cstr(&body), "OK");
	buf_clear(&body);
	EQ(http_ask(c, "GET", "/nope", NULL, 0, &body, &e), 404);
	EQ_STR(buf_cstr(&body), "{\"message\":\"page not found\"}\n");
	buf_clear(&body);
	EQ(http_ask(c, "POST", "/services/create", "{}", 2, &body, &e), 200);
	buf_clear(&body);
	EQ(http_exchange(c, &load, &body, &e), 200);
	EQ_STR(buf_cstr(&body), "loaded");
	EQ(left, 0);
	buf_clear(&body);
	EQ(http_exchange(c, &events, &body, &e), 200);
	EQ_STR(buf_cstr(&pieces), "abcde");
	EQ(http_ask(c, "GET", "/a b", NULL, 0, &body, &e), -EINVAL);
	http_client_free(c);
	buf_fini(&body);
	buf_fini(&pieces);
	return 0;
}

T(requests_uploads_and_streams_work)
{
	bool streamed = false;
	int status = -1;
	pid_t pid;

	begin();
	pid = fork();
	if (pid == 0)
		_exit(client_asks());
	for (int i = 0; waitpid(pid, &status, WNOHANG) == 0; i++) {
		ev_run(w.loop, EVRUN_NOWAIT);
		if (!streamed && str_ends(buf_cstr(&w.log), "end;"))
			w.hold = true;
		if (!w.hold || streamed || str_ends(buf_cstr(&w.log), "end;"))
			continue;
		http_stream(w.server, w.last_id, NULL, "abc", 3);
		http_stream(w.server, w.last_id, NULL, "de", 2);
		streamed = true;
	}
	OK(WIFEXITED(status));
	EQ(WEXITSTATUS(status), 0);
	EQ(w.body_len, 1000000);
	until_logged("gone;");
	end();
}

static int
client_creates(void)
{
	const struct http_exchange x = {
		"POST",	  "/services/create", .body = "{}",
		.len = 2, .version = "0.8.0", .checks_release = true
	};
	owned(buf_fini) struct buf host = { 0 }, body = { 0 };
	struct http_client *c = NULL;
	struct err e;
	int r;

	buf_printf(&host, "unix://%s", w.path);
	EQ(http_client_new(buf_cstr(&host), NULL, &c, &e), 0);
	r = http_exchange(c, &x, &body, &e);
	http_client_free(c);
	return r == 200 ? 0 : r == -EPROTONOSUPPORT ? 2 : 3;
}

T(no_change_is_sent_to_a_daemon_of_a_distant_release)
{
	static const char *const versions[] = { "0.6.0", "0.7.0", "0.9.0",
						"0.10.0" };

	for (size_t i = 0; i < ARRAY_LEN(versions); i++) {
		const bool works = i == 1 || i == 2;
		int status = -1;
		pid_t pid;

		server_version = versions[i];
		begin();
		pid = fork();
		if (pid == 0)
			_exit(client_creates());
		while (waitpid(pid, &status, WNOHANG) == 0)
			ev_run(w.loop, EVRUN_NOWAIT);
		OK(WIFEXITED(status));
		EQ(WEXITSTATUS(status), works ? 0 : 2);
		EQ(w.log.len > 0, works);
		end();
	}
}

T(connection_errors_name_the_socket)
{
	struct http_client *c = NULL;
	struct buf body = { 0 };
	struct err e;

	EQ(http_client_new("tcp://1.2.3.4", NULL, &c, &e), -EINVAL);
	EQ(http_client_new("unix:///nowhere/s.sock", NULL, &c, &e), 0);
	EQ(http_ask(c, "GET", "/info", NULL, 0, &body, &e), -ENOENT);
	EQ_STR(e.msg, "Cannot connect to the swarm daemon at "
		      "unix:///nowhere/s.sock. Is it running? Start it with "
		      "\"systemctl start swarm\" or \"swarm daemon\"; on a new "
		      "host, run \"swarm init\".");
	http_client_free(c);
	buf_fini(&body);
}
