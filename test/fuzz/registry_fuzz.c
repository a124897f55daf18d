/*
 * registry_fuzz.c - what a registry may answer, and a user's certificates: the
 * first byte chooses between a challenge, an address, JSON, a time, a request
 * of another node, and PEM. The parsed input must be fit for a request.
 */
#include <stdint.h>
#include <string.h>

#include "core/base/check.h"
#include "core/protocol/registry.h"
#include "core/protocol/sharing.h"
#include "net/registry/answers.h"
#include "net/tls/authorities.h"
#include "net/tls/client_cert.h"
#include "net/fetch/cert_names.h"
#include "net/fetch/cert_path.h"
#include "net/remote/peer_server.h"
#include "net/fetch/url.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
check_line(const char *s)
{
	for (; *s != '\0'; s++)
		check(*s > ' ' && *s < 0x7f);
}

static void
read_address(const char *text, struct arena *a)
{
	static const struct url base = { true, "base", 443, "/x" };
	struct err e;
	struct url u;

	if (url_parse(url_without_login(text, a, &(const char *){ NULL }),
		      &base, a, &u, &e) < 0)
		return;
	check(u.port > 0 && u.host[0] != '\0' && u.target[0] == '/');
	check_line(u.host);
	check_line(u.target);
	(void)url_is_loopback(&u);
}

static void
read_json(const char *text, size_t len, struct arena *a)
{
	const char *token = answer_token(text, len, a);
	struct registry_logins logins;
	struct registry_auth auth;
	struct oci_index index;
	struct err e;

	if (token != NULL)
		check_line(token);
	(void)answer_identity(text, len, a);
	if (registry_auth_read(text, a, &auth))
		(void)registry_auth_write(&auth, a);
	(void)answer_message(text, len, a);
	registry_logins_read(text, a, &logins);
	if (model_json_read_loose(&oci_index_type, text, len, a, &index, &e) <
	    0)
		return;
	(void)platform_choose(&index, "amd64");
	(void)platform_list(&index, a);
}

static void
read_header(const char *text)
{
	int64_t ns = 0;

	if (answer_wait(text, INT64_C(1445412480) * NS_PER_S, &ns))
		check(ns >= 0);
}

/* The text is the target and the range, and a question for the leader. */
static void
read_request(const char *text, size_t len, struct arena *a)
{
	struct peer_server_request request;
	struct share_ask ask;
	struct err e;

	if (peer_server_read("GET", text, text, a, &request))
		check(request.name[0] != '\0' && request.reference[0] != '\0' &&
		      strchr(request.reference, '/') == NULL);
	if (model_json_read(&share_ask_type, text, len, a, &ask, &e) == 0)
		check(ask.want.len <= len);
}

/* The certificate and its key are in one text. */
static void
read_pem(const char *text)
{
	struct authorities t = { 0 };
	struct client_cert i;
	struct err e;

	if (authorities_add(&t, text, &e) == 0)
		check(t.count <= strlen(text));
	authorities_close(&t);
	if (client_cert_read(text, text, &i, &e) < 0)
		return;
	check(i.count > 0);
	client_cert_close(&i);
}

/* Certificates in DER, one after the other; or name constraints. */
static void
read_chain(struct bytes all)
{
	static const struct authorities none;
	struct cert_path p = { .trusted = &none,
			       .host = "a.test",
			       .now_ns = INT64_C(1800000000) * NS_PER_S };
	struct bytes content;
	struct err e;

	(void)cert_names_allow(all, "a.test");
	(void)cert_names_allow(all, "10.0.0.1");
	while (p.count < CERT_PATH_SENT_MAX &&
	       der_get_whole(&all, DER_SEQ, &content, &p.sent[p.count]))
		p.count++;
	check(cert_path_check(&p, &e) < 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct arena a = { 0 };
	struct challenge c;
	char *text;

	if (size < 1)
		return 0;
	text = arena_strndup(&a, (const char *)data + 1, size - 1);
	switch (data[0] % 8) {
	case 0:
		challenge_read(text, &a, &c);
		check(c.scheme != CHALLENGE_BEARER || c.realm != NULL);
		break;
	case 1:
		read_address(text, &a);
		break;
	case 4:
		read_header(text);
		break;
	case 2:
		read_json(text, strlen(text), &a);
		break;
	case 3:
		read_request(text, strlen(text), &a);
		break;
	case 7:
		read_chain((struct bytes){ data + 1, size - 1 });
		break;
	default:
		read_pem(text);
		break;
	}
	arena_fini(&a);
	return 0;
}
