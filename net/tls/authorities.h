/* authorities.h - the certificate authorities that servers may be certified
 * by. */
#ifndef NET_TLS_AUTHORITIES_H
#define NET_TLS_AUTHORITIES_H

#include <bearssl.h>

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/codec/type.h"

struct spare_authority {
	struct bytes der, subject;
};

struct authorities {
	br_x509_trust_anchor *v;
	struct bytes *limits; /* of each: its name constraints, or empty */
	size_t count, cap, limits_cap;
	struct spare_authority *spare; /* not decoded, and not in v */
	size_t spare_count, spare_cap;
	struct arena a;
};

/* t is zeroed before the first use. Adds all certificates of pem, up to 2,048;
 * those with an unknown kind of key are skipped. */
int authorities_add(struct authorities *t, const char *pem, struct err *e);
/* The same for a host's bundle. Decoding it takes longer than pulling a small
 * image, so that is left to authorities_named(). */
int authorities_add_spare(struct authorities *t, const char *pem,
			  struct err *e);
/* Adds to ret the spare authorities of t with that subject. */
void authorities_named(const struct authorities *t, struct bytes subject,
		       struct authorities *ret);
void authorities_close(struct authorities *t);

#endif
