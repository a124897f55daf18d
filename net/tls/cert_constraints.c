/* cert_constraints.c - reads back the name constraints that
 * cert_make_site_root() has written. */
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/tls/cert.h"
#include "net/tls/cert_impl.h"

/* block is an IPv4 address followed by its mask. */
static const char *
subnet_text(const uint8_t *block, struct arena *a)
{
	const char *address = arena_printf(a, "%u.%u.%u.%u", block[0], block[1],
					   block[2], block[3]);
	int bits = 0;

	for (size_t i = 4; i < 8; i++)
		bits += __builtin_popcount(block[i]);
	return bits < 32 ? arena_printf(a, "%s/%d", address, bits) : address;
}

static struct strings
read_subtrees(struct bytes *limits, int list_tag, struct arena *a)
{
	struct bytes list = { 0 }, subtree, base;
	struct strings ret = { 0 };

	(void)der_get(limits, list_tag, &list); /* it is optional */
	while (der_get(&list, DER_SEQ, &subtree)) {
		if (der_get(&subtree, DER_NAME_DNS, &base))
			*array_push(&ret, a) = arena_strndup(
				a, (const char *)base.p, base.len);
		else if (der_get(&subtree, DER_NAME_IP, &base) && base.len == 8)
			*array_push(&ret, a) = subnet_text(base.p, a);
	}
	return ret;
}

struct strings
cert_site_root_names(const char *pem, struct arena *a)
{
	owned(buf_fini) struct buf der = { 0 };
	struct strings permitted, excluded;
	struct bytes value, limits;
	struct der_cert root;
	struct err ignored;

	if (cert_next(&pem, &der, &root, &ignored) <= 0 ||
	    !der_cert_extension(&root, DER_NAME_CONSTRAINTS, &value) ||
	    !der_get(&value, DER_SEQ, &limits))
		return (struct strings){ 0 };
	permitted = read_subtrees(&limits, DER_CONTEXT_IN, a);
	excluded = read_subtrees(&limits, DER_CONTEXT_IN + 1, a);
	/* A name without a dot is a whole domain, unless that is excluded. */
	for (uint32_t i = 0; i < permitted.count; i++) {
		const char *name = permitted.v[i];

		if (strchr(name, '.') == NULL &&
		    !strings_has(&excluded, arena_printf(a, ".%s", name)))
			permitted.v[i] = arena_printf(a, "*.%s", name);
	}
	return permitted;
}
