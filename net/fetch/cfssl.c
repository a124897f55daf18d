/* cfssl.c - see cfssl.h. */
#include "net/fetch/cfssl.h"

#include <errno.h>
#include <string.h>

#include "core/base/json.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "exec/os/clock.h"
#include "net/fetch/fetch.h"
#include "net/tls/chain.h"
#include "net/tls/pem.h"

#define LIFE_MIN_HOURS 2

struct part {
	const char *certificate, *message;
};
struct answer {
	struct part result;
	LIST_OF(struct part) errors;
};

/* clang-format off */
#define THIS struct part
LOCAL_TYPE(part, "Part",
	STRING(certificate, "certificate", 1, 0),
	STRING(message, "message", 2, 0));
#undef THIS

#define THIS struct answer
LOCAL_TYPE(answer, "Answer",
	STRUCT(result, "result", 1, 0, part),
	LIST(errors, "errors", 2, 0, part));
#undef THIS
/* clang-format on */

static void
put_subject(struct json *j, const struct cert_subject *s)
{
	json_key(j, "subject");
	json_open(j, '{');
	json_put_str(j, "CN", s->node_id);
	json_key(j, "names");
	json_open(j, '[');
	json_open(j, '{');
	json_put_str(j, "O", s->cluster_id);
	json_put_str(j, "OU", cert_role_name(s));
	json_close(j, '}');
	json_close(j, ']');
	json_close(j, '}');
}

/* Subject and hosts replace those that the node may have put in its request. */
static void
put_request(const struct external_ca *ca, const struct cfssl_request *w,
	    struct buf *out)
{
	owned(buf_fini) struct buf pem = { 0 };
	struct json j = { .out = out };

	pem_put("CERTIFICATE REQUEST", w->csr.p, w->csr.len, &pem);
	json_open(&j, '{');
	json_put_str(&j, "certificate_request", buf_cstr(&pem));
	json_put_str(&j, "profile",
		     str_or(kvs_get(&ca->options, "profile"), ""));
	put_subject(&j, &w->subject);
	json_key(&j, "hosts");
	json_open(&j, '[');
	json_str(&j, cert_role_name(&w->subject));
	json_str(&j, w->subject.node_id);
	if (w->subject.manager)
		json_str(&j, CERT_CA_NAME);
	json_close(&j, ']');
	json_close(&j, '}');
}

int
cfssl_read(struct bytes text, struct arena *a, const char **ret, struct err *e)
{
	struct answer v;

	/* It is empty after a failure. */
	(void)model_json_read(&answer_type, (const char *)text.p, text.len, a,
			      &v, e);
	if (v.errors.count > 0)
		return err_set(e, -EACCES, "it refuses: %.200s",
			       str_or(v.errors.v[0].message, ""));
	if (str_empty(v.result.certificate))
		return err_set(e, -EPROTO,
			       "its response has no certificate; cfssl signs "
			       "at /api/v1/cfssl/sign");
	*ret = arena_printf(a, "%s%s", v.result.certificate,
			    str_ends(v.result.certificate, "\n") ? "" : "\n");
	return 0;
}

/* This also refuses the certificate of a CA, for which a node could ask. */
static int
check_cert(const struct cfssl_request *w, const char *pem, struct arena *a,
	   struct err *e)
{
	struct tls_roots *roots = NULL;
	struct cert_facts facts;
	struct tls_peer peer;
	int r = tls_roots_new(w->root, &roots, e);

	if (r == 0)
		r = chain_check(pem, roots, clock_wall_ns(), &peer, e);
	tls_roots_unref(roots);
	if (r == 0)
		r = cert_look(pem, a, &facts, e);
	if (r != 0)
		return err_wrap(e, r, "a node would be refused");
	if (!str_eq(peer.node_id, w->subject.node_id) ||
	    !str_eq(peer.cluster_id, w->subject.cluster_id) ||
	    !str_eq(peer.role, cert_role_name(&w->subject)) ||
	    memmem(w->csr.p, w->csr.len, facts.public_key.p,
		   facts.public_key.len) == NULL)
		return err_set(
			e, -EPROTO,
			"it signed another name or key than that of the node");
	if (facts.not_after <
	    clock_wall_ns() + LIFE_MIN_HOURS * 3600 * NS_PER_S)
		return err_set(e, -EPROTO,
			       "its certificates last less than %d hours: "
			       "raise its expiry",
			       LIFE_MIN_HOURS);
	return 0;
}

int
cfssl_sign(const struct dial_config *dial, const struct external_ca *ca,
	   const struct cfssl_request *w, struct arena *a, const char **ret,
	   struct err *e)
{
	owned(buf_fini) struct buf request = { 0 }, answer = { 0 };
	struct fetch *f = NULL;
	struct url to;
	int r = url_parse(str_or(ca->url, ""), NULL, a, &to, e);

	put_request(ca, w, &request);
	if (r == 0)
		r = fetch_open(
			dial,
			&(struct fetch_ask){
				&to, "POST",
				.body =
					&(struct http_body){
						"application/json", request.p,
						.len = request.len } },
			&f, e);
	if (r == 0)
		r = fetch_all(f, CFSSL_ANSWER_MAX, &answer, e);
	fetch_close(f);
	if (r == 0)
		r = cfssl_read(
			(struct bytes){ (uint8_t *)answer.p, answer.len }, a,
			ret, e);
	if (r == 0)
		r = check_cert(w, *ret, a, e);
	return r < 0 ? err_wrap(e, r, "external CA %.150s", str_or(ca->url, ""))
		     : 0;
}
