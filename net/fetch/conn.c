/* conn.c - connects to registries; see conn.h. */
#include "net/fetch/conn.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/http/parse.h"
#include "net/socket/pump.h"
#include "net/tls/cert_files.h"
#include "net/fetch/insecure.h"
#include "net/tls/ip_cert.h"
#include "net/socket/address.h"
#include "net/socket/listen.h"
#include "net/tls/cert.h"
#include "net/tls/chain.h"
#include "net/tls/duplex.h"
#include "exec/os/random.h"

#define CONNECT_MS 10000
#define SILENCE_MS 30000
#define LINE_MS 10
#define ENTROPY_LEN 32
#define ALERT_HANDSHAKE_FAILURE 40
#define ALERT_PROTOCOL_VERSION 70

struct fetch_conn {
	int fd;
	int stop_fd;
	int code; /* of the last failed socket call, for TLS */
	bool tls;
	const struct proxy *proxy;
	const char *advice; /* or NULL */
	br_ssl_client_context client;
	br_x509_minimal_context x509;
	struct any_cert any;
	struct ip_cert by_ip;
	br_sslio_context io;
	uint8_t room[BR_SSL_BUFSIZE_BIDI];
};

/* ---- waiting --------------------------------------------------------- */

/* Returns 0, -ETIMEDOUT or -ECANCELED. A daemon that ended has hung up. Lines
 * that it sends do not matter here. */
static int
wait_for(int fd, short events, int stop_fd, int ms)
{
	struct pollfd pfd[] = {
		{ .fd = fd, .events = events },
		{ .fd = stop_fd },
	};
	int n;

	do
		n = poll(pfd, ARRAY_LEN(pfd), ms);
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return -errno;
	if (pfd[1].revents != 0)
		return -ECANCELED;
	return n == 0 ? -ETIMEDOUT : 0;
}

int
fetch_conn_pause(const struct dial_config *s, int ms, struct err *e)
{
	if (wait_for(-1, 0, s->stop_fd, ms) == -ECANCELED)
		return err_set(e, -ECANCELED, "the pull was cancelled");
	return 0;
}

static int
say_io(int code, struct err *e)
{
	if (code == -ETIMEDOUT)
		return err_set(e, code, "it was silent for %d seconds",
			       SILENCE_MS / 1000);
	if (code == -ECANCELED)
		return err_set(e, code, "the pull was cancelled");
	if (code == -EPIPE)
		return err_set(e, code, "the connection ended too early");
	return err_set(e, code, "the connection broke: %s", strerror(-code));
}

/* ---- the socket ------------------------------------------------------ */

static ssize_t
receive(struct fetch_conn *w, void *p, size_t cap)
{
	for (;;) {
		ssize_t n = recv(w->fd, p, cap, 0);
		int r;

		if (n >= 0)
			return n;
		if (errno != EAGAIN && errno != EINTR)
			return -errno;
		r = wait_for(w->fd, POLLIN, w->stop_fd, SILENCE_MS);
		if (r < 0)
			return r;
	}
}

static ssize_t
transmit(struct fetch_conn *w, const void *p, size_t len)
{
	for (;;) {
		ssize_t n = send(w->fd, p, len, MSG_NOSIGNAL);
		int r;

		if (n >= 0)
			return n;
		if (errno != EAGAIN && errno != EINTR)
			return -errno;
		r = wait_for(w->fd, POLLOUT, w->stop_fd, SILENCE_MS);
		if (r < 0)
			return r;
	}
}

static int
connect_one(const struct dial_config *s, const struct ip *ip, uint16_t port)
{
	struct sockaddr_storage sa;
	socklen_t len = ip_to_socket(ip, port, false, &sa);
	int fd = socket(sa.ss_family,
			SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int code = 0;
	socklen_t code_len = sizeof(code);

	if (fd < 0)
		return -errno;
	if (connect(fd, (struct sockaddr *)&sa, len) < 0)
		code = -errno;
	if (code == -EINPROGRESS)
		code = wait_for(fd, POLLOUT, s->stop_fd,
				s->connect_ms > 0 ? s->connect_ms : CONNECT_MS);
	if (code == 0 &&
	    getsockopt(fd, SOL_SOCKET, SO_ERROR, &code, &code_len) == 0)
		code = -code;
	if (code == 0)
		return fd;
	(void)close(fd);
	return code;
}

static int
connect_any(const struct dial_config *s, const struct url *u, struct err *e)
{
	struct resolved found = { .count = 1 };
	int code = 0;

	/* It also stops when the daemon has sent a line, which another thread
	 * is going to read. */
	if (!ip_parse(u->host, &found.ips[0]))
		do
			code = resolve_host(&s->files, u->host, s->stop_fd,
					    &found, e);
		while (code == -ECANCELED &&
		       wait_for(-1, 0, s->stop_fd, LINE_MS) == -ETIMEDOUT);
	if (code < 0)
		return code;
	for (size_t i = 0; i < found.count; i++) {
		code = connect_one(s, &found.ips[i], u->port);
		if (code >= 0 || code == -ECANCELED)
			break;
	}
	if (code >= 0)
		return code;
	return err_set(e, code == -ENOENT ? -EIO : code,
		       "cannot connect to %s port %u: %s", u->host, u->port,
		       strerror(-code));
}

/* ---- a proxy (RFC 9110, 9.3.6) --------------------------------------- */

static int
send_connect(struct fetch_conn *w, const struct url *u, struct err *e)
{
	struct url whole = *u;
	struct buf out = { 0 }, host = { 0 };
	int r;

	whole.tls = false; /* so the port is always there */
	url_put_host(&whole, &host);
	if (u->port == 80)
		buf_puts(&host, ":80");
	buf_printf(&out, "CONNECT %s HTTP/1.1\r\nHost: %s\r\n", buf_cstr(&host),
		   buf_cstr(&host));
	if (w->proxy->authorization != NULL)
		buf_printf(&out, "Proxy-Authorization: %s\r\n",
			   w->proxy->authorization);
	buf_puts(&out, "\r\n");
	r = fetch_conn_write(w, out.p, out.len, e);
	mem_wipe(out.p, out.len);
	buf_fini(&out);
	buf_fini(&host);
	return r;
}

/* Byte by byte: what follows belongs to the server behind the proxy. */
static int
read_connected(struct fetch_conn *w, struct http_parser *parser, struct err *e)
{
	struct http_parsed got = { .event = HTTP_MORE };
	int status;
	char c;

	while (got.event == HTTP_MORE) {
		ssize_t n = fetch_conn_read(w, &c, 1, e);

		if (n == 0)
			return err_set(e, -EPIPE,
				       "the connection ended too early");
		if (n < 0)
			return (int)n;
		got = http_parse(parser, &c, 1);
	}
	if (got.event != HTTP_GOT_HEAD)
		return err_set(e, -EPROTO, "its answer is not HTTP: %s",
			       str_or(got.why, ""));
	status = http_parser_head(parser)->status;
	if (status == 407)
		return err_set(e, -EACCES,
			       "it wants another user name and password than "
			       "HTTPS_PROXY has");
	if (status / 100 != 2)
		return err_set(e, status >= 500 ? -EAGAIN : -EPROTO,
			       "it refuses the connection with status %d",
			       status);
	return 0;
}

static int
pass_proxy(struct fetch_conn *w, const struct url *u, struct err *e)
{
	struct http_parser *parser = http_parser_new(HTTP_READS_ANSWERS);
	int r;

	http_parser_no_body(parser);
	r = send_connect(w, u, e);
	if (r == 0)
		r = read_connected(w, parser, e);
	http_parser_free(parser);
	return r < 0 ? err_wrap(e, r, "the proxy %s port %u",
				w->proxy->url.host, w->proxy->url.port)
		     : 0;
}

/* ---- TLS ------------------------------------------------------------- */

static int
tls_receive(void *ctx, unsigned char *p, size_t cap)
{
	struct fetch_conn *w = ctx;
	ssize_t n = receive(w, p, cap);

	w->code = n < 0 ? (int)n : 0;
	return n <= 0 ? -1 : (int)n;
}

static int
tls_transmit(void *ctx, const unsigned char *p, size_t len)
{
	struct fetch_conn *w = ctx;
	ssize_t n = transmit(w, p, len);

	/* The server hung up. Its last message says why: read it first. */
	if (n == -EPIPE || n == -ECONNRESET)
		n = (ssize_t)len;
	w->code = n < 0 ? (int)n : 0;
	return n <= 0 ? -1 : (int)n;
}

/* Returns whether the server has given up. */
static bool
is_alert(int code)
{
	return code >= BR_ERR_RECV_FATAL_ALERT &&
	       code < BR_ERR_SEND_FATAL_ALERT;
}

static bool
speaks_other_tls(int code)
{
	return code == BR_ERR_RECV_FATAL_ALERT + ALERT_PROTOCOL_VERSION ||
	       code == BR_ERR_RECV_FATAL_ALERT + ALERT_HANDSHAKE_FAILURE ||
	       code == BR_ERR_UNSUPPORTED_VERSION;
}

static int
say_tls(struct fetch_conn *w, const struct url *u, struct err *e)
{
	int code = br_ssl_engine_last_error(&w->client.eng);

	if (w->code < 0 || code == BR_ERR_OK || code == BR_ERR_IO)
		return say_io(w->code < 0 ? w->code : -EPIPE, e);
	if (code >= BR_ERR_X509_OK && code <= BR_ERR_X509_NOT_TRUSTED) {
		if (code == BR_ERR_X509_BAD_SERVER_NAME)
			return err_set(e, -EACCES,
				       "its certificate is for another name "
				       "than %s",
				       u->host);
		return err_set(e, -EACCES,
			       "its certificate is not accepted: %s; %s",
			       tls_error(code),
			       str_or(w->advice,
				      "put the registry's CA into " CERTS_DIR
				      "/REGISTRY/ca.crt"));
	}
	if (is_alert(code) && br_ssl_engine_get_version(&w->client.eng) != 0)
		return err_set(e, -EACCES,
			       "it refuses this host's client certificate, or "
			       "needs one: %s (%s)",
			       str_or(w->advice,
				      CERTS_DIR "/REGISTRY/client.cert and "
						"client.key"),
			       tls_error(code));
	if (speaks_other_tls(code))
		return err_set(e, -EPROTO,
			       "it refuses TLS 1.2; registries that speak only "
			       "TLS 1.3 are not supported");
	return err_set(e, -EPROTO, "TLS failed: %s", tls_error(code));
}

static int
start_tls(struct fetch_conn *w, const struct dial_config *s,
	  const struct url *u, struct err *e)
{
	br_ssl_engine_context *eng = &w->client.eng;
	const char *name = s->any_name ? NULL : u->host;
	uint8_t entropy[ENTROPY_LEN];
	struct ip ip;

	br_ssl_client_init_full(&w->client, &w->x509, s->authorities.v,
				s->authorities.count);
	br_ssl_engine_set_versions(eng, BR_TLS12, BR_TLS12);
	br_ssl_engine_add_flags(eng, BR_OPT_NO_RENEGOTIATION);
	br_ssl_engine_set_buffer(eng, w->room, sizeof(w->room), 1);
	random_fill(entropy, sizeof(entropy));
	br_ssl_engine_inject_entropy(eng, entropy, sizeof(entropy));
	mem_wipe(entropy, sizeof(entropy));
	if (insecure_has(s, u)) {
		any_cert_init(&w->any);
		br_ssl_engine_set_x509(eng, &w->any.vtable);
	} else if (name != NULL && ip_parse(name, &ip)) {
		ip_cert_init(&w->by_ip, &w->x509.vtable, &ip);
		br_ssl_engine_set_x509(eng, &w->by_ip.vtable);
	}
	/* An address is no name for SNI. */
	if (name != NULL && ip_parse(name, &ip))
		name = NULL;
	if (s->identity != NULL)
		client_cert_to_client(s->identity, &w->client);
	if (br_ssl_client_reset(&w->client, name, 0) == 0)
		return say_tls(w, u, e);
	br_sslio_init(&w->io, eng, tls_receive, w, tls_transmit, w);
	/* Sends nothing, but completes the handshake. */
	if (br_sslio_flush(&w->io) < 0 ||
	    (br_ssl_engine_current_state(eng) & BR_SSL_SENDAPP) == 0)
		return say_tls(w, u, e);
	return 0;
}

/* ---- the interface --------------------------------------------------- */

int
fetch_conn_open(const struct dial_config *s, const struct url *u,
		struct fetch_conn **ret, struct err *e)
{
	const struct proxy *proxy =
		s->proxies != NULL ? proxies_for(s->proxies, u) : NULL;
	int fd = connect_any(s, proxy != NULL ? &proxy->url : u, e), r = 0;
	struct fetch_conn *w;

	if (fd < 0)
		return proxy != NULL ? err_wrap(e, fd, "the proxy") : fd;
	w = mem_new(sizeof(*w));
	w->fd = fd;
	w->stop_fd = s->stop_fd;
	w->proxy = proxy;
	w->advice = s->advice;
	if (proxy != NULL && u->tls)
		r = pass_proxy(w, u, e);
	w->tls = u->tls;
	if (r == 0 && w->tls)
		r = start_tls(w, s, u, e);
	if (r < 0)
		fetch_conn_close(w);
	else
		*ret = w;
	return r;
}

void
fetch_conn_close(struct fetch_conn *w)
{
	if (w == NULL)
		return;
	(void)close(w->fd);
	ip_cert_fini(&w->by_ip);
	mem_wipe(w, sizeof(*w));
	mem_free(w);
}

const struct proxy *
fetch_conn_proxy(const struct fetch_conn *w)
{
	return w->tls ? NULL : w->proxy;
}

int
fetch_conn_write(struct fetch_conn *w, const void *p, size_t len, struct err *e)
{
	const char *at = p;

	if (w->tls)
		return br_sslio_write_all(&w->io, p, len) < 0 ||
				       br_sslio_flush(&w->io) < 0
			       ? say_io(w->code < 0 ? w->code : -EPIPE, e)
			       : 0;
	while (len > 0) {
		ssize_t n = transmit(w, at, len);

		if (n < 0)
			return say_io((int)n, e);
		at += n;
		len -= (size_t)n;
	}
	return 0;
}

ssize_t
fetch_conn_read(struct fetch_conn *w, void *p, size_t cap, struct err *e)
{
	ssize_t n;

	if (!w->tls) {
		n = receive(w, p, cap);
		return n < 0 ? say_io((int)n, e) : n;
	}
	n = br_sslio_read(&w->io, p, cap);
	if (n >= 0)
		return n;
	/* Many servers close the connection without TLS's close_notify. The
	 * caller knows how long the answer is. */
	if (w->code == 0)
		return 0;
	return say_io(w->code, e);
}

void
fetch_conn_pass(struct fetch_conn *w, int fd)
{
	struct err ignored; /* it says only how the other side left */

	socket_options_patient(w->fd);
	if (w->tls)
		(void)duplex_plain(&w->client.eng, w->fd, fd, &ignored);
	else
		pump(w->fd, fd, "", 0);
}
