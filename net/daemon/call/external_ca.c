/* external_ca.c - the call that gets a node's certificate from an external CA.
 */
#include <errno.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "exec/os/log.h"
#include "exec/os/random.h"
#include "net/daemon/call/calls.h"
#include "net/daemon/call/web_client.h"
#include "net/daemon/daemon.h"
#include "net/fetch/cfssl.h"
#include "net/tls/pem.h"

#define CONNECT_MS 1500

/* clang-format off */
#define THIS struct trust_order
LOCAL_TYPE(external_order, "ExternalOrder",
	PTR(external, "External", 1, 0, ca_config),
	STRING(cert, "Cert", 2, 0),
	STRING(chain, "Chain", 3, 0),
	BYTES(csr, "CSR", 4, 0),
	STRING(node_id, "NodeID", 5, 0),
	STRING(cluster_id, "ClusterID", 6, 0),
	BOOL(manager, "Manager", 7, 0),
	STRING(own_chain, "OwnChain", 8, 0),
	BYTES(secret, "OwnKey", 9, 0));
#undef THIS

#define THIS struct trust_report
LOCAL_TYPE(external_report, "ExternalReport",
	STRING(cert, "Cert", 2, 0),
	BYTES(issuer_subject, "IssuerSubject", 3, 0),
	BYTES(issuer_public_key, "IssuerPublicKey", 4, 0),
	I64(not_before, "NotBefore", 5, 0),
	I64(not_after, "NotAfter", 6, 0));
#undef THIS
/* clang-format on */

const struct call_kind external_ca_call = { "external-ca", &external_order_type,
					    &external_report_type, 5 };

/* Begins with any of the CAs, so that a hung CA does not fail each try. */
static int
ask_each(const struct dial_config *dial, const struct trust_order *o,
	 struct arena *a, const char **ret, struct err *e)
{
	const struct cfssl_request w = {
		o->csr, { o->node_id, o->cluster_id, o->manager }, o->cert
	};
	const uint64_t count = o->external ? o->external->external.count : 0,
		       first = (uint32_t)random_u64();
	int r = err_set(e, -ENOENT, "the cluster has no external CA");

	for (uint64_t i = 0; r < 0 && i < count; i++)
		r = cfssl_sign(dial,
			       &o->external->external.v[(first + i) % count],
			       &w, a, ret, e);
	return r;
}

static int
get_cert(const struct trust_order *o, const char *run, struct arena *a,
	 const char **ret, struct err *e)
{
	owned(client_cert_close) struct client_cert own = { 0 };
	owned(buf_fini) struct buf key = { .secret = true };
	owned(web_client_close) struct dial_config dial = {
		.connect_ms = CONNECT_MS,
		.advice = "give the server a certificate issued by its own "
			  "root, or by a CA that the managers' hosts trust",
	};
	int r = web_client_open(&dial, run, a, e);

	if (r == 0)
		r = authorities_add(&dial.authorities, o->cert, e);
	if (r == 0 && o->secret.len > 0) {
		pem_put("EC PRIVATE KEY", o->secret.p, o->secret.len, &key);
		r = client_cert_read(o->own_chain, buf_cstr(&key), &own, e);
		dial.identity = &own;
	}
	return r < 0 ? r : ask_each(&dial, o, a, ret, e);
}

int
external_ca_run(const struct call_run *x, struct err *e)
{
	const struct trust_order *o = x->request;
	struct cert_facts leaf, root;
	const char *pem = "";

	if (get_cert(o, x->run, x->a, &pem, e) < 0 ||
	    cert_look(pem, x->a, &leaf, e) < 0 ||
	    cert_look(o->cert, x->a, &root, e) < 0)
		return -EIO;
	*(struct trust_report *)x->result = (struct trust_report){
		.cert = arena_printf(x->a, "%s%s", pem, str_or(o->chain, "")),
		.issuer_subject = root.subject,
		.issuer_public_key = root.public_key,
		.not_before = leaf.not_before,
		.not_after = leaf.not_after,
	};
	return 0;
}

static void
on_signed(struct daemon *d, const struct call_result *result)
{
	struct trust_report r = { 0 };

	if (result->record != NULL)
		r = *(const struct trust_report *)result->record;
	if (str_empty(r.cert)) {
		r.err = str_or(result->failure,
			       "the external CA gave no certificate");
		log_event(LOG_WARN, r.err);
	}
	r.id = result->id;
	r.verb = TRUST_SIGN;
	random_fill(r.random, sizeof(r.random));
	inbox_add(&d->inbox, EVENT_TRUST, .trust = &r);
	mem_wipe(&r, sizeof(r));
}

void
external_ca_start(struct daemon *d, const struct trust_order *o)
{
	const struct call_order call = { &external_ca_call, o->id, o,
					 "the external CA" };

	calls_start(d, &call, on_signed);
}
