/* keys.c - the errands that make keys and certificates. */
#include <string.h>

#include "core/base/base64.h"
#include "core/base/str.h"
#include "exec/os/clock.h"
#include "net/acme/errands.h"
#include "net/tls/jws.h"
#include "net/tls/pair.h"
#include "net/tls/pem.h"

/* Returns the new key as PEM. */
static const char *
make_key(struct arena *a, struct cert_key *ret)
{
	owned(buf_fini) struct buf der = { .secret = true },
				   pem = { .secret = true };

	cert_key_make(ret);
	cert_key_write(ret, &der);
	pem_put("EC PRIVATE KEY", der.p, der.len, &pem);
	return arena_strdup(a, buf_cstr(&pem));
}

int
errand_key(struct errand_run *x, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 }, der = { 0 };
	owned(cert_key_wipe) struct cert_key k = { 0 };

	(void)e;
	x->result.key = make_key(x->a, &k);
	jws_thumbprint(&k, &text);
	x->result.thumbprint = arena_strdup(x->a, buf_cstr(&text));
	if (str_empty(x->order->name))
		return 0;
	cert_make_site_request(&k, x->order->name, &der);
	buf_clear(&text);
	base64_put_url(&text, der.p, der.len);
	x->result.csr = arena_strdup(x->a, buf_cstr(&text));
	return 0;
}

int
errand_root(struct errand_run *x, struct err *e)
{
	owned(cert_key_wipe) struct cert_key k = { 0 };
	owned(buf_fini) struct buf pem = { 0 };
	const struct errand *o = x->order;

	if (str_empty(o->key)) {
		x->result.key = make_key(x->a, &k);
	} else {
		const int r = cert_key_read(o->key, strlen(o->key), &k, e);

		if (r < 0)
			return r;
		x->result.key = o->key;
	}
	cert_make_site_root(&k, o->name, o->hosts, clock_wall_ns(), &pem);
	x->result.text = arena_strdup(x->a, buf_cstr(&pem));
	return 0;
}

int
errand_issue(struct errand_run *x, struct err *e)
{
	owned(cert_key_wipe) struct cert_key ca = { 0 }, k = { 0 };
	const struct errand *o = x->order;
	int r = cert_key_read(o->key, strlen(o->key), &ca, e);

	x->result.permitted = cert_site_root_names(o->root, x->a);
	for (uint32_t i = 0; i < o->hosts.count && r == 0; i++) {
		const struct cert_site site = { &k, o->hosts.v[i],
						clock_wall_ns() };
		owned(buf_fini) struct buf chain = { 0 };
		const char *key = make_key(x->a, &k);

		r = cert_sign_site(&ca, o->root, &site, &chain, e);
		if (r == 0)
			r = pair_read(buf_cstr(&chain), key, x->a,
				      array_push(&x->result.pairs, x->a), e);
	}
	return r;
}
