/* conn.c - connects to registries; see conn.h. */
#include "net/fetch/conn.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/socket/pump.h"
#include "net/tls/cert_files.h"
#include "net/fetch/insecure.h"
#include "net/fetch/server_cert.h"
#include "net/socket/address.h"
#include "net/socket/listen.h"
#include "net/tls/chain.h"
#include "net/tls/duplex.h"

#define CONNECT_MS 10000
#define SILENCE_MS 30000
#define LINE_MS 10
#define ALERT_HANDSHAKE_FAILURE 40
#define ALERT_PROTOCOL_VERSION 70
#define BY_PROXY "put a reverse proxy with TLS 1.2 in front of it"

struct fetch_conn {
	struct http_io io;
	const struct proxy *proxy;
	br_ssl_client_context client;
	br_x509_minimal_context x509; /* for nodes */
	struct server_cert cert;      /* for all others */
};

/* ---- waiting --------------------------------------------------------- */

/* Returns 0, -ETIMEDOUT or -ECANCELED. */
static int
wait_for(int fd, short events, int stop_fd, int ms)
{
	int r = stream_wait(&(struct stream){ fd, stop_fd, ms, NULL }, events);

	return r < 0 ? r : 0;
}

int
fetch_conn_pause(const struct dial_config *s, int ms, struct err *e)
{
	if (wait_for(-1, 0, s->stop_fd, ms) == -ECANCELED)
		return err_set(e, -ECANCELED, "the pull was cancelled");
	return 0;
}

/* ---- the socket ------------------------------------------------------ */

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

	if (s->address != NULL)
		found.ips[0] = *s->address;
	/* A message on stop_fd, which another thread is going to read, also
	 * cancels the lookup. */
	else if (!ip_parse(u->host, &found.ips[0]))
		do
			code = resolve_host(&s->files, u->host, s->stop_fd,
					    &found, e);
		while (code == -ECANCELED &&
		       wait_for(-1, 0, s->stop_fd, LINE_MS) == -ETIMEDOUT);
	if (code < 0)
		return code;
	for (size_t i = 0; i < found.count; i++) {
		int fd = connect_one(s, &found.ips[i], u->port);

		/* The first address is the best, and its error says most. */
		if (i == 0 || fd >= 0 || fd == -ECANCELED)
			code = fd;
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

static void
request_tunnel(struct fetch_conn *w, const struct url *u)
{
	owned(buf_fini) struct buf head = { .secret = true }, host = { 0 };
	struct url whole = *u;

	whole.tls = false; /* so the port is always there */
	url_put_host(&whole, &host);
	if (u->port == 80)
		buf_puts(&host, ":80");
	buf_printf(&head, "Host: %s\r\n", buf_cstr(&host));
	if (w->proxy->authorization != NULL)
		buf_printf(&head, "Proxy-Authorization: %s\r\n",
			   w->proxy->authorization);
	http_io_request(&w->io, "CONNECT", buf_cstr(&host), buf_cstr(&head),
			NULL);
}

/* Nothing follows the proxy's answer, since the client speaks first in TLS. */
static int
pass_proxy(struct fetch_conn *w, const struct url *u, struct err *e)
{
	const struct stream plain = w->io.stream;
	struct http_parsed got;
	int r, status;

	request_tunnel(w, u);
	r = http_io_next(&w->io, &got, e);
	status = r < 0 ? 0 : http_parser_head(w->io.parser)->status;
	if (r == -EBADMSG)
		r = err_wrap(e, -EPROTO, "its response is not HTTP");
	else if (status == 407)
		r = err_set(e, -EACCES,
			    "authentication failed (407): check the user name "
			    "and password in HTTPS_PROXY");
	else if (r == 0 && status / 100 != 2)
		r = err_set(e, status >= 500 ? -EAGAIN : -EPROTO,
			    "it refuses the connection with status %d", status);
	http_io_fini(&w->io);
	http_io_init(&w->io, plain, HTTP_READS_ANSWERS);
	return r < 0 ? err_wrap(e, r, "the proxy %s port %u",
				w->proxy->url.host, w->proxy->url.port)
		     : 0;
}

/* ---- TLS ------------------------------------------------------------- */

/* Returns whether the server has given up. */
static bool
is_alert(int code)
{
	return code >= BR_ERR_RECV_FATAL_ALERT &&
	       code < BR_ERR_SEND_FATAL_ALERT;
}

/* The engine's buffer still has the five bytes that it took for the header of
 * a record. The second is 3 in all versions of TLS. */
static bool
is_not_tls(const br_ssl_engine_context *eng)
{
	return br_ssl_engine_last_error(eng) == BR_ERR_UNSUPPORTED_VERSION &&
	       eng->ibuf[1] != 3;
}

/* host is the server, which need not be the registry itself. */
static int
explain_cert(const struct fetch_conn *w, const struct dial_config *s,
	     const char *host, struct err *e)
{
	const char *why = w->cert.why.msg,
		   *registry = str_or(s->registry, host);

	if (w->cert.code == -ENOTSUP && s->advice == NULL)
		return err_set(e, -EACCES,
			       "%s; use SHA-2 with ECDSA or RSA (PKCS 1), or "
			       "accept any "
			       "certificate: \"swarm registry add --insecure "
			       "%s\"",
			       why, host);
	if (w->cert.code != -ENOKEY)
		return err_set(e, -EACCES, "%s", why);
	if (s->advice != NULL)
		return err_set(e, -EACCES, "%s; %s", why, s->advice);
	if (s->authorities.count + s->authorities.spare_count == 0)
		return err_set(
			e, -EACCES,
			"its certificate cannot be checked, because this "
			"host trusts no CA: install the package "
			"ca-certificates");
	return err_set(e, -EACCES,
		       "%s; add its CA with \"swarm registry add --ca FILE "
		       "%s\", or in " CERTS_DIR "/%s/ca.crt",
		       why, registry, registry);
}

/* The server has aborted the handshake. The point at which it did so is more
 * informative than its alert. */
static int
explain_alert(const struct fetch_conn *w, const struct dial_config *s,
	      struct err *e)
{
	int code = br_ssl_engine_last_error(&w->client.eng);
	int alert = code - BR_ERR_RECV_FATAL_ALERT;

	/* Only a request for a certificate names hashes. */
	if (br_ssl_client_get_server_hashes(&w->client) != 0)
		return err_set(e, -EACCES,
			       "it refuses this host's client certificate, or "
			       "needs one: %s (%s)",
			       str_or(s->advice,
				      CERTS_DIR "/REGISTRY/client.cert and "
						"client.key"),
			       tls_error(code));
	if (w->cert.seen > 0)
		return err_set(
			e, -EPROTO,
			"it ends TLS 1.2 after the exchange of keys, as "
			"servers in FIPS mode do without the extended "
			"master secret, which is not supported; " BY_PROXY);
	if (alert == ALERT_PROTOCOL_VERSION)
		return err_set(e, -EPROTO,
			       "it refuses TLS 1.2, and servers that speak "
			       "only TLS 1.3 are not supported; allow TLS 1.2 "
			       "there, or " BY_PROXY);
	if (alert == ALERT_HANDSHAKE_FAILURE)
		return err_set(
			e, -EPROTO,
			"it accepts none of the ciphers and signatures of "
			"this program: it needs TLS 1.2 and a certificate "
			"with an RSA or ECDSA key; Ed25519 and RSA-PSS "
			"keys are not supported");
	return err_set(e, -EPROTO, "TLS failed: %s", tls_error(code));
}

static int
explain_tls(const struct fetch_conn *w, const struct dial_config *s,
	    const struct url *u, struct err *e)
{
	int code = br_ssl_engine_last_error(&w->client.eng);
	owned(buf_fini) struct buf host = { 0 };

	url_put_host(u, &host);
	if (w->cert.code < 0)
		return explain_cert(w, s, buf_cstr(&host), e);
	if (code >= BR_ERR_X509_OK && code <= BR_ERR_X509_NOT_TRUSTED)
		return err_set(e, -EACCES,
			       "its certificate is not accepted: %s",
			       tls_error(code));
	if (is_alert(code))
		return explain_alert(w, s, e);
	if (is_not_tls(&w->client.eng) && s->registry != NULL)
		return err_set(
			e, -EPROTO,
			"it does not speak TLS; to allow plain HTTP, run "
			"\"swarm registry add --insecure %s\", or start "
			"the daemon with --insecure-registry",
			buf_cstr(&host));
	return err_set(e, -EPROTO, "TLS failed: %s",
		       is_not_tls(&w->client.eng) ? "what it sent is not TLS"
						  : tls_error(code));
}

static int
start_tls(struct fetch_conn *w, const struct dial_config *s,
	  const struct url *u, struct err *e)
{
	br_ssl_engine_context *eng = &w->client.eng;
	struct ip ip;
	/* An address is no name for SNI. */
	const char *name =
		s->any_name || ip_parse(u->host, &ip) ? NULL : u->host;
	int r;

	br_ssl_client_init_full(&w->client, &w->x509, s->authorities.v,
				s->authorities.count);
	br_ssl_engine_set_versions(eng, BR_TLS12, BR_TLS12);
	br_ssl_engine_add_flags(eng, BR_OPT_NO_RENEGOTIATION);
	stream_use_tls(&w->io.stream, eng);
	if (!s->any_name) {
		server_cert_init(&w->cert,
				 insecure_has(s, u) ? NULL : &s->authorities,
				 u->host);
		br_ssl_engine_set_x509(eng, &w->cert.vtable);
	}
	if (s->identity != NULL)
		client_cert_to_client(s->identity, &w->client);
	if (br_ssl_client_reset(&w->client, name, 0) == 0)
		return explain_tls(w, s, u, e);
	r = stream_handshake(&w->io.stream);
	if (r == -EPROTO)
		return explain_tls(w, s, u, e);
	return r < 0 ? stream_explain(&w->io.stream, r, e) : 0;
}

/* ---- the interface --------------------------------------------------- */

int
fetch_conn_open(const struct dial_config *s, const struct url *u,
		struct fetch_conn **ret, struct err *e)
{
	const struct proxy *proxy =
		s->proxies != NULL ? proxies_for(s->proxies, u) : NULL;
	struct fetch_conn *w;
	int fd, r = 0;

	if (proxy != NULL && proxy->unusable != NULL)
		return err_set(e, -EPROTO, "%s", proxy->unusable);
	fd = connect_any(s, proxy != NULL ? &proxy->url : u, e);
	if (fd < 0)
		return proxy != NULL ? err_wrap(e, fd, "the proxy") : fd;
	w = mem_new(sizeof(*w));
	http_io_init(
		&w->io,
		(struct stream){ fd, s->stop_fd,
				 s->silence_ms > 0 ? s->silence_ms : SILENCE_MS,
				 NULL },
		HTTP_READS_ANSWERS);
	w->proxy = proxy;
	if (proxy != NULL && u->tls)
		r = pass_proxy(w, u, e);
	if (r == 0 && u->tls)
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
	(void)close(w->io.stream.fd);
	http_io_fini(&w->io);
	server_cert_fini(&w->cert);
	mem_wipe(w, sizeof(*w));
	mem_free(w);
}

const struct proxy *
fetch_conn_proxy(const struct fetch_conn *w)
{
	return w->io.stream.tls != NULL ? NULL : w->proxy;
}

struct http_io *
fetch_conn_io(struct fetch_conn *w)
{
	return &w->io;
}

void
fetch_conn_pass(struct fetch_conn *w, int fd)
{
	struct err ignored; /* it says only how the other side left */

	socket_options_patient(w->io.stream.fd);
	if (w->io.stream.tls != NULL)
		(void)duplex_plain(&w->client.eng, w->io.stream.fd, fd,
				   &ignored);
	else
		pump(w->io.stream.fd, fd, "", 0);
}
