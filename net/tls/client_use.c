/* client_use.c - see client_use.h. */
#include "net/tls/client_use.h"

#include "net/tls/cert.h"
#include "net/tls/der_cert.h"

static struct client_use *
of(const br_x509_class **ctx)
{
	return container_of(ctx, struct client_use, vtable);
}

static void
on_start_chain(const br_x509_class **ctx, const char *server_name)
{
	struct client_use *c = of(ctx);

	(void)server_name;
	c->count = 0;
	buf_clear(&c->leaf);
	(*c->inner)->start_chain(c->inner, NULL);
}

static void
on_start_cert(const br_x509_class **ctx, uint32_t length)
{
	(*of(ctx)->inner)->start_cert(of(ctx)->inner, length);
}

static void
on_append(const br_x509_class **ctx, const unsigned char *p, size_t len)
{
	struct client_use *c = of(ctx);

	if (c->count == 0)
		buf_put(&c->leaf, p, len);
	(*c->inner)->append(c->inner, p, len);
}

static void
on_end_cert(const br_x509_class **ctx)
{
	of(ctx)->count++;
	(*of(ctx)->inner)->end_cert(of(ctx)->inner);
}

static unsigned
on_end_chain(const br_x509_class **ctx)
{
	struct client_use *c = of(ctx);
	unsigned code = (*c->inner)->end_chain(c->inner);
	struct bytes leaf = { (const uint8_t *)c->leaf.p, c->leaf.len };
	struct der_cert cert;

	if (code != 0)
		return code;
	if (c->leaf.full || !der_cert_read_any(leaf, &cert))
		return BR_ERR_X509_INVALID_VALUE;
	return der_cert_is_for(&cert, DER_FOR_CLIENTS)
		       ? 0
		       : BR_ERR_X509_FORBIDDEN_KEY_USAGE;
}

static const br_x509_pkey *
on_get_pkey(const br_x509_class *const *ctx, unsigned *usages)
{
	struct client_use *c = container_of(ctx, struct client_use, vtable);

	return (*c->inner)->get_pkey(c->inner, usages);
}

static const br_x509_class use_class = {
	.context_size = sizeof(struct client_use),
	.start_chain = on_start_chain,
	.start_cert = on_start_cert,
	.append = on_append,
	.end_cert = on_end_cert,
	.end_chain = on_end_chain,
	.get_pkey = on_get_pkey,
};

void
client_use_init(struct client_use *c, const br_x509_class **inner)
{
	*c = (struct client_use){
		.vtable = &use_class,
		.inner = inner,
		.leaf = { .max = CERT_BYTES_MAX },
	};
}

void
client_use_fini(struct client_use *c)
{
	buf_fini(&c->leaf);
}
