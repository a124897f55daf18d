/* server_cert.c - see server_cert.h. */
#include "net/fetch/server_cert.h"

#include "exec/os/clock.h"
#include "net/tls/cert.h"

static struct server_cert *
of(const br_x509_class *const *ctx)
{
	return container_of(ctx, struct server_cert, vtable);
}

static void
on_start_chain(const br_x509_class **ctx, const char *server_name)
{
	struct server_cert *c = of(ctx);

	(void)server_name;
	c->seen = c->path.count = 0;
	buf_clear(&c->der);
}

static void
on_start_cert(const br_x509_class **ctx, uint32_t length)
{
	struct server_cert *c = of(ctx);

	(void)length;
	if (++c->seen <= CERT_PATH_SENT_MAX)
		c->path.sent[c->path.count++].len = 0;
}

static void
on_append(const br_x509_class **ctx, const unsigned char *p, size_t len)
{
	struct server_cert *c = of(ctx);

	if (c->seen > CERT_PATH_SENT_MAX)
		return;
	buf_put(&c->der, p, len);
	c->path.sent[c->path.count - 1].len += len;
}

static void
on_end_cert(const br_x509_class **ctx)
{
	(void)ctx;
}

static unsigned
on_end_chain(const br_x509_class **ctx)
{
	struct server_cert *c = of(ctx);
	struct bytes *sent = c->path.sent;

	if (c->der.full)
		return BR_ERR_X509_LIMIT_EXCEEDED;
	if (c->der.len == 0)
		return BR_ERR_X509_EMPTY_CHAIN;
	for (size_t i = 0, at = 0; i < c->path.count; at += sent[i++].len)
		sent[i].p = (const uint8_t *)c->der.p + at;
	c->path.now_ns = clock_wall_ns();
	if (c->path.trusted != NULL)
		c->code = cert_path_check(&c->path, &c->why);
	if (c->code < 0)
		return BR_ERR_X509_NOT_TRUSTED;
	br_x509_decoder_init(&c->leaf, NULL, NULL);
	br_x509_decoder_push(&c->leaf, sent[0].p, sent[0].len);
	return (unsigned)br_x509_decoder_last_error(&c->leaf);
}

static const br_x509_pkey *
on_get_pkey(const br_x509_class *const *ctx, unsigned *usages)
{
	if (usages != NULL)
		*usages = BR_KEYTYPE_KEYX | BR_KEYTYPE_SIGN;
	return br_x509_decoder_get_pkey(&of(ctx)->leaf);
}

static const br_x509_class server_class = {
	.context_size = sizeof(struct server_cert),
	.start_chain = on_start_chain,
	.start_cert = on_start_cert,
	.append = on_append,
	.end_cert = on_end_cert,
	.end_chain = on_end_chain,
	.get_pkey = on_get_pkey,
};

void
server_cert_init(struct server_cert *c, const struct authorities *trusted,
		 const char *host)
{
	*c = (struct server_cert){
		.vtable = &server_class,
		.path = { .trusted = trusted, .host = host },
		.der = { .max = CERT_PATH_SENT_MAX * CERT_BYTES_MAX },
	};
}

void
server_cert_fini(struct server_cert *c)
{
	buf_fini(&c->der);
}
