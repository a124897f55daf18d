/* ip_cert.c - see ip_cert.h. */
#include "net/tls/ip_cert.h"

#include <string.h>

#include "net/tls/cert.h"
#include "net/tls/der.h"

#define EXTENSIONS (DER_CONTEXT_IN + 3)
#define NAME_IP (DER_CONTEXT + 7)
#define V4_AT 12 /* of the 16 bytes of an IPv4 address in struct ip */

static bool
is_ip(struct bytes name, const struct ip *ip)
{
	if (name.len == sizeof(ip->b) - V4_AT)
		return ip_is_v4(ip) &&
		       memcmp(ip->b + V4_AT, name.p, name.len) == 0;
	return name.len == sizeof(ip->b) && !ip_is_v4(ip) &&
	       memcmp(ip->b, name.p, name.len) == 0;
}

static bool
names_have(struct bytes value, const struct ip *ip)
{
	struct bytes names, name, whole;
	int tag;

	if (!der_get(&value, DER_SEQ, &names))
		return false;
	while (der_any(&names, &tag, &name, &whole))
		if (tag == NAME_IP && is_ip(name, ip))
			return true;
	return false;
}

/* Returns false if the certificate has no such extension, or is damaged. */
static bool
find_extension(struct bytes der, struct bytes wanted, struct bytes *ret)
{
	struct bytes all, body, part, whole, list, one, id, value;
	int tag = 0;

	if (!der_get(&der, DER_SEQ, &all) || !der_get(&all, DER_SEQ, &body))
		return false;
	while (tag != EXTENSIONS)
		if (!der_any(&body, &tag, &part, &whole))
			return false;
	if (!der_get(&part, DER_SEQ, &list))
		return false;
	while (der_get(&list, DER_SEQ, &one)) {
		if (!der_get(&one, DER_OID, &id))
			return false;
		(void)der_get(&one, DER_BOOL, &value); /* critical or not */
		if (der_same(id, wanted))
			return der_get(&one, DER_OCTETS, ret);
	}
	return false;
}

bool
cert_names_ip(struct bytes der, const struct ip *ip)
{
	static const char alternative_names[] = "\x55\x1d\x11";
	struct bytes value;

	return find_extension(der, DER_ID(alternative_names), &value) &&
	       names_have(value, ip);
}

bool
cert_is_for_clients(struct bytes der)
{
	static const char extended_key_usage[] = "\x55\x1d\x25";
	static const char any[] = "\x55\x1d\x25\x00";
	static const char client[] = "\x2b\x06\x01\x05\x05\x07\x03\x02";
	struct bytes value, uses, id;

	if (!find_extension(der, DER_ID(extended_key_usage), &value))
		return true;
	if (!der_get(&value, DER_SEQ, &uses))
		return false;
	while (der_get(&uses, DER_OID, &id))
		if (der_same(id, DER_ID(client)) || der_same(id, DER_ID(any)))
			return true;
	return false;
}

/* ---- called by the engine -------------------------------------------- */

static struct ip_cert *
of(const br_x509_class **ctx)
{
	return container_of(ctx, struct ip_cert, vtable);
}

static void
on_start_chain(const br_x509_class **ctx, const char *server_name)
{
	struct ip_cert *c = of(ctx);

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
	struct ip_cert *c = of(ctx);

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
	struct ip_cert *c = of(ctx);
	unsigned code = (*c->inner)->end_chain(c->inner);
	struct bytes leaf = { (const uint8_t *)c->leaf.p, c->leaf.len };

	if (code != 0)
		return code;
	if (c->of_client)
		return c->leaf.full || !cert_is_for_clients(leaf)
			       ? BR_ERR_X509_FORBIDDEN_KEY_USAGE
			       : 0;
	return c->leaf.full || !cert_names_ip(leaf, &c->ip)
		       ? BR_ERR_X509_BAD_SERVER_NAME
		       : 0;
}

static const br_x509_pkey *
on_get_pkey(const br_x509_class *const *ctx, unsigned *usages)
{
	struct ip_cert *c = container_of(ctx, struct ip_cert, vtable);

	return (*c->inner)->get_pkey(c->inner, usages);
}

static const br_x509_class ip_class = {
	.context_size = sizeof(struct ip_cert),
	.start_chain = on_start_chain,
	.start_cert = on_start_cert,
	.append = on_append,
	.end_cert = on_end_cert,
	.end_chain = on_end_chain,
	.get_pkey = on_get_pkey,
};

void
ip_cert_init(struct ip_cert *c, const br_x509_class **inner,
	     const struct ip *ip)
{
	*c = (struct ip_cert){
		.vtable = &ip_class,
		.inner = inner,
		.of_client = ip == NULL,
		.leaf = { .max = CERT_BYTES_MAX },
	};
	if (ip != NULL)
		c->ip = *ip;
}

void
ip_cert_fini(struct ip_cert *c)
{
	buf_fini(&c->leaf);
}
