/*
 * handshake.c - the TLS engine of a link: as all nodes speak
 * (net/tls/suites.h), and without a session cache.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "net/peers/peers_impl.h"
#include "net/tls/suites.h"

_Static_assert(offsetof(br_ssl_client_context, eng) == 0, "one pointer");
_Static_assert(offsetof(br_ssl_server_context, eng) == 0, "one pointer");

static size_t
context_size(bool client)
{
	return client ? sizeof(br_ssl_client_context)
		      : sizeof(br_ssl_server_context);
}

static bool
start_client(struct handshake *s, br_ssl_client_context *cc)
{
	if (s->identity != NULL)
		tls_identity_to_client(s->identity, cc);
	chain_to_client(s->chain, cc);
	return br_ssl_client_reset(cc, NULL, 0);
}

static bool
start_server(struct handshake *s, br_ssl_server_context *sc)
{
	tls_identity_to_server(s->identity, sc);
	chain_to_server(s->chain, sc);
	return br_ssl_server_reset(sc);
}

br_ssl_engine_context *
handshake_engine_new(struct handshake *s)
{
	size_t len = context_size(s->client);
	uint8_t *p = mem_new(len + RECORD_IN_LEN + RECORD_OUT_LEN);
	br_ssl_engine_context *e = (br_ssl_engine_context *)p;
	bool started;

	if (s->client)
		br_ssl_client_zero((br_ssl_client_context *)e);
	else
		br_ssl_server_zero((br_ssl_server_context *)e);
	suites_set(e);
	br_ssl_engine_set_buffers_bidi(e, p + len, RECORD_IN_LEN,
				       p + len + RECORD_IN_LEN, RECORD_OUT_LEN);
	suites_seed(e);
	if (s->client)
		started = start_client(s, (br_ssl_client_context *)e);
	else
		started = start_server(s, (br_ssl_server_context *)e);
	check(started);
	return e;
}

void
engine_free(br_ssl_engine_context *e)
{
	/* Wipe the session's keys. The buffers behind them held only
	 * the handshake. */
	if (e != NULL)
		explicit_bzero(e, sizeof(*e));
	mem_free(e);
}
