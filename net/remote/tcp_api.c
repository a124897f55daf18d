/* tcp_api.c - see tcp_api.h. */
#include "net/remote/tcp_api.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/arena.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/tls/cert_files.h"
#include "net/tls/client_use.h"
#include "net/fetch/conn.h"
#include "net/socket/listen.h"
#include "net/tls/chain.h"
#include "net/tls/duplex.h"

#define PORT_TLS 2376
#define PORT_PLAIN 2375

/* ---- the daemon's side ----------------------------------------------- */

struct tls_client {
	struct stream client;
	struct authorities authorities;
	struct client_cert identity;
	br_ssl_server_context tls;
	br_x509_minimal_context x509;
	struct client_use for_clients;
};

int
tcp_api_check(const struct tls_files *f, struct err *e)
{
	struct authorities t = { 0 };
	struct client_cert i = { 0 };
	int r = cert_files_load(f->ca, f->cert, f->key, &t, &i, e);

	authorities_close(&t);
	client_cert_close(&i);
	return r;
}

/* Ciphers that all clients with TLS 1.2 have. */
static void
set_up(struct tls_client *d)
{
	static const uint16_t suites[] = {
		BR_TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
		BR_TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
		BR_TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
		BR_TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
		BR_TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
		BR_TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
	};
	const struct client_cert *i = &d->identity;
	br_ssl_engine_context *eng = &d->tls.eng;

	if (i->key_type == BR_KEYTYPE_RSA)
		br_ssl_server_init_full_rsa(&d->tls, i->chain, i->count,
					    &i->rsa);
	else
		br_ssl_server_init_full_ec(&d->tls, i->chain, i->count,
					   BR_KEYTYPE_EC, &i->ec);
	br_ssl_engine_set_versions(eng, BR_TLS12, BR_TLS12);
	br_ssl_engine_set_suites(eng, suites, ARRAY_LEN(suites));
	br_ssl_engine_add_flags(eng, BR_OPT_NO_RENEGOTIATION);
	br_ssl_engine_set_default_rsavrfy(eng);
	br_ssl_engine_set_default_ecdsa(eng);
	stream_use_tls(&d->client, eng);
}

static void
want_certificate(struct tls_client *d)
{
	static const struct {
		int id;
		const br_hash_class *hash;
	} hashes[] = {
		{ br_sha256_ID, &br_sha256_vtable },
		{ br_sha384_ID, &br_sha384_vtable },
		{ br_sha512_ID, &br_sha512_vtable },
	};
	br_ssl_engine_context *eng = &d->tls.eng;
	const struct authorities *t = &d->authorities;

	br_x509_minimal_init(&d->x509, &br_sha256_vtable, t->v, t->count);
	for (size_t i = 0; i < ARRAY_LEN(hashes); i++)
		br_x509_minimal_set_hash(&d->x509, hashes[i].id,
					 hashes[i].hash);
	br_x509_minimal_set_rsa(&d->x509, br_ssl_engine_get_rsavrfy(eng));
	br_x509_minimal_set_ecdsa(&d->x509, br_ssl_engine_get_ec(eng),
				  br_ssl_engine_get_ecdsa(eng));
	client_use_init(&d->for_clients, &d->x509.vtable);
	br_ssl_engine_set_x509(eng, &d->for_clients.vtable);
	br_ssl_server_set_trust_anchor_names_alt(&d->tls, t->v, t->count);
}

/* BearSSL only closes the connection. Clients explain this alert to users. */
static int
refuse(struct tls_client *d, struct err *e)
{
	static const unsigned char bad_certificate[] = {
		21, 3, 3, 0, 2, 2, 42
	};
	int code = br_ssl_engine_last_error(&d->tls.eng);
	bool about_cert =
		code == BR_ERR_NO_CLIENT_AUTH ||
		(code >= BR_ERR_X509_OK && code <= BR_ERR_X509_NOT_TRUSTED);

	if (about_cert)
		(void)send(d->client.fd, bad_certificate,
			   sizeof(bad_certificate), MSG_NOSIGNAL);
	if (code == BR_ERR_NO_CLIENT_AUTH)
		return err_set(e, -EACCES, "it presented no certificate");
	if (about_cert)
		return err_set(e, -EACCES, "its certificate is refused: %s",
			       tls_error(code));
	return err_set(e, -EPROTO, "TLS failed: %s",
		       code == BR_ERR_IO ? "it hung up" : tls_error(code));
}

static int
handshake(struct tls_client *d, struct err *e)
{
	set_up(d);
	want_certificate(d);
	if (br_ssl_server_reset(&d->tls) == 0)
		return err_set(e, -EPROTO, "cannot set up TLS");
	return stream_handshake(&d->client) < 0 ? refuse(d, e) : 0;
}

int
tcp_api_answer(const struct tls_files *f, int client, int api,
	       void (*accepted)(void), struct err *e)
{
	struct tls_client *d = mem_new(sizeof(*d));
	struct err end;
	int r = cert_files_load(f->ca, f->cert, f->key, &d->authorities,
				&d->identity, e);

	d->client = (struct stream){ client, -1, -1, NULL };
	socket_options_patient(client);
	if (r == 0)
		r = handshake(d, e);
	if (r == 0 && accepted != NULL)
		accepted();
	if (r == 0) /* it says only how the client left */
		(void)duplex_plain(&d->tls.eng, client, api, &end);
	stream_fini(&d->client);
	client_use_fini(&d->for_clients);
	authorities_close(&d->authorities);
	client_cert_close(&d->identity);
	mem_wipe(d, sizeof(*d));
	mem_free(d);
	return r;
}

/* ---- the client's side ----------------------------------------------- */

static int
read_host(const char *host, bool tls, struct arena *a, struct url *ret,
	  struct err *e)
{
	const char *rest = host + strlen(TCP_API_SCHEME);
	const char *after = strrchr(rest, ']');
	bool has_port = strchr(after != NULL ? after : rest, ':') != NULL;
	const char *text = arena_printf(
		a, "http%s://%.*s", tls ? "s" : "",
		(int)(strlen(rest) - (str_ends(rest, "/") ? 1 : 0)), rest);

	if (url_parse(arena_printf(a, "%s/", text), NULL, a, ret, e) < 0 ||
	    !str_eq(ret->target, "/"))
		return err_set(e, -EINVAL,
			       "The host \"%.200s\" is invalid: want "
			       "tcp://HOST[:PORT].",
			       host);
	if (!has_port)
		ret->port = tls ? PORT_TLS : PORT_PLAIN;
	if (tls || url_is_loopback(ret))
		return 0;
	return err_set(
		e, -EACCES,
		"Without TLS, anyone on the network path to %.200s could read "
		"and change what is sent: use --tlsverify, or ssh://HOST.",
		host);
}

/* Runs in its own process. No other process must be left waiting for the end of
 * its output. */
static _Noreturn void
pass_on(struct fetch_conn *w, int fd)
{
	static const struct sigaction ignore = { .sa_handler = SIG_IGN };

	/* The command handles these signals. */
	(void)sigaction(SIGINT, &ignore, NULL);
	(void)sigaction(SIGQUIT, &ignore, NULL);
	for (int i = 0; i <= STDERR_FILENO; i++)
		(void)close(i);
	fetch_conn_pass(w, fd);
	_exit(0);
}

static int
start(struct fetch_conn *w, struct err *e)
{
	int ends[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return err_set(e, -errno, "cannot make a socket: %s",
			       strerror(errno));
	pid = fork();
	if (pid == 0) {
		(void)close(ends[0]);
		pass_on(w, ends[1]);
	}
	(void)close(ends[1]);
	if (pid > 0)
		return ends[0];
	(void)close(ends[0]);
	return err_set(e, -errno, "cannot start a process: %s",
		       strerror(errno));
}

static int
connect_to(const struct url *u, const struct tls_files *f, struct err *e)
{
	struct dial_config s = {
		.stop_fd = -1,
		.advice =
			"--tlscacert must be the CA of the daemon's "
			"certificate; --tlscert and --tlskey must be a client "
			"certificate that the daemon's --tlscacert accepts",
	};
	struct client_cert identity = { 0 };
	struct fetch_conn *w = NULL;
	int r = 0;

	if (f != NULL) {
		r = cert_files_load(f->ca, f->cert, f->key, &s.authorities,
				    &identity, e);
		s.identity = &identity;
	}
	if (r == 0) {
		resolve_open(&s.files);
		r = fetch_conn_open(&s, u, &w, e);
		resolve_close(&s.files);
	}
	if (r == 0)
		r = start(w, e);
	fetch_conn_close(w);
	authorities_close(&s.authorities);
	client_cert_close(&identity);
	return r;
}

int
tcp_api_connect(const char *host, const struct tls_files *f, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct url url;
	int r = read_host(host, f != NULL, &a, &url, e);

	if (r < 0)
		return r;
	r = connect_to(&url, f, e);
	return r < 0 ? err_wrap(e, r, "Cannot connect to the daemon at %s",
				host)
		     : r;
}
