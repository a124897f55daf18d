/* cert.c - see cert.h. */
#include "core/model/cert/cert.h"

#include <string.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/codec/fields.h"

NAMES(cert_source, "acme", "internal", "user");
NAMES(record_state, "adding", "added", "removing");

/* clang-format off */
#define THIS struct key_pair
TYPE(key_pair, "KeyPair",
	STRING(chain, "Chain", 1, OMIT),
	STRING(key, "Key", 2, INTERNAL),
	STRINGS(hosts, "Hosts", 3, OMIT),
	STRING(issuer, "Issuer", 4, OMIT),
	STRING(serial, "Serial", 5, OMIT),
	TIME(not_before, "NotBefore", 6, OMIT),
	TIME(not_after, "NotAfter", 7, OMIT),
	STRING(ari_id, "ARI", 8, INTERNAL));
#undef THIS

#define THIS struct http_challenge
LOCAL_TYPE(http_challenge, "HTTPChallenge",
	STRING(token, "Token", 1, 0),
	STRING(answer, "Answer", 2, 0));
#undef THIS

#define THIS struct dns_challenge
LOCAL_TYPE(dns_challenge, "DNSChallenge",
	ENUM(state, "State", 1, 0, record_state),
	STRING(name, "Name", 2, 0),
	STRING(value, "Value", 3, 0),
	STRING(task_id, "TaskID", 4, 0));
#undef THIS

#define THIS struct cert_order
LOCAL_TYPE(cert_order, "CertOrder",
	STRING(url, "URL", 1, 0),
	STRING(account_url, "Account", 2, 0),
	STRING(key, "Key", 3, INTERNAL),
	STRING(csr, "CSR", 4, 0));
#undef THIS

#define THIS struct site_cert
TYPE(site_cert, "Cert",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(name, "Name", 2, 0),
	ENUM(source, "Source", 3, 0, cert_source),
	BOOL(kept, "Kept", 4, OMIT),
	EMBED(pair, "pair", 5, key_pair, key_pair_type),
	STRING(directory, "Directory", 6, OMIT),
	TIME(renew_at, "RenewAt", 7, OMIT),
	BOOL(forced, "Forced", 8, INTERNAL),
	STRUCT(order, "Order", 9, INTERNAL, cert_order),
	STRUCT(http, "HTTP", 10, INTERNAL, http_challenge),
	STRUCT(dns, "DNS", 11, INTERNAL, dns_challenge),
	STRING(failure, "Failure", 12, OMIT),
	TIME(failing_since, "FailingSince", 13, OMIT),
	TIME(retry_at, "RetryAt", 14, OMIT),
	U64(failures, "Failures", 15, OMIT),
	STRING(state, "State", 16, OMIT),
	STRINGS(services, "Services", 17, OMIT));
#undef THIS

#define THIS struct issuer
TYPE(issuer, "Issuer",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(name, "Name", 2, 0),
	STRING(key, "Key", 3, INTERNAL),
	STRING(root, "Root", 4, OMIT),
	STRING(thumbprint, "Thumbprint", 5, INTERNAL),
	STRING(account_url, "Account", 6, OMIT),
	STRING(email, "Email", 7, OMIT),
	TIME(paced_until, "PacedUntil", 8, INTERNAL));
#undef THIS
/* clang-format on */

bool
cert_name_covers(const char *name, const char *host)
{
	const char *domain = strchr(host, '.');

	return str_eq(name, host) ||
	       (str_starts(name, "*.") && domain != host &&
		str_eq(name + 1, domain));
}

enum cert_source
cert_source_of(const char *host)
{
	static const char *const local[] = {
		".localhost", ".test",	      ".internal",
		".local",     ".localdomain", ".lan",
		".home",      ".corp",	      ".home.arpa",
	};
	struct ip ip;

	for (size_t i = 0; i < ARRAY_LEN(local); i++)
		if (str_ends(host, local[i]))
			return CERT_INTERNAL;
	return strchr(host, '.') == NULL || ip_parse(host, &ip) ? CERT_INTERNAL
								: CERT_ACME;
}
