/* cert.c - see cert.h. */
#include "core/model/cert.h"

#include <string.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/codec/fields.h"

#define HOST_MAX 253
#define LABEL_MAX 63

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
	STRING(task_id, "TaskID", 4, 0),
	STRING(failure, "Failure", 5, 0),
	BOOL(is_spent, "Spent", 6, 0));
#undef THIS

#define THIS struct cert_order
LOCAL_TYPE(cert_order, "CertOrder",
	STRING(url, "URL", 1, 0),
	STRING(account_url, "Account", 2, 0),
	STRING(key, "Key", 3, INTERNAL),
	STRING(csr, "CSR", 4, 0));
#undef THIS

#define THIS struct name_sight
LOCAL_TYPE(name_sight, "NameSight",
	STRING(addresses, "Addresses", 1, 0),
	BOOL(leads_here, "LeadsHere", 2, 0));
#undef THIS

#define THIS struct refusal
LOCAL_TYPE(refusal, "Refusal",
	TIME(at, "At", 1, 0));
#undef THIS

#define THIS struct name_watch
LOCAL_TYPE(name_watch, "NameWatch",
	BOOL(is_on, "On", 1, 0),
	STRUCT(sight, "Sight", 2, 0, name_sight),
	U64(expedited, "Hastened", 3, 0),
	BOOL(is_expedited, "IsHastened", 4, 0),
	LIST(refusals, "Refusals", 5, 0, refusal));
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
	STRINGS(services, "Services", 17, OMIT),
	TIME(issued_at, "IssuedAt", 18, OMIT),
	TIME(ask_at, "AskAt", 19, INTERNAL),
	U64(refusals, "Refusals", 20, INTERNAL),
	U64(failed_with, "FailedWith", 21, INTERNAL),
	BOOL(is_unused, "Unused", 22, INTERNAL),
	STRING(progress, "Progress", 23, OMIT),
	PTR(interim, "Interim", 24, INTERNAL, key_pair),
	STRUCT(watch, "Watch", 25, INTERNAL, name_watch));
#undef THIS

#define THIS struct cert_create
TYPE(cert_create, "CertCreate",
	STRING(name, "Name", 1, 0),
	STRING(chain, "Chain", 2, OMIT),
	STRING(key, "Key", 3, OMIT),
	BOOL(internal, "Internal", 4, OMIT),
	BOOL(acme, "ACME", 5, OMIT));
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
	TIME(paced_until, "PacedUntil", 8, INTERNAL),
	STRINGS(permitted, "Permitted", 9, OMIT),
	BOOL(is_provisional, "IsProvisional", 10, INTERNAL));
#undef THIS
/* clang-format on */

void
cert_drop_order(struct site_cert *c)
{
	c->order = (struct cert_order){ 0 };
	c->http = (struct http_challenge){ 0 };
	c->dns.is_spent = c->dns.state != 0;
}

void
cert_drop_failure(struct site_cert *c)
{
	c->failure = NULL;
	c->failing_since = c->retry_at = 0;
	c->failures = c->refusals = c->failed_with = 0;
	c->watch = (struct name_watch){ 0 };
}

void
cert_set_source(struct site_cert *c, enum cert_source to)
{
	if (c->source == (int)to)
		return;
	c->source = (int)to;
	cert_drop_order(c);
	cert_drop_failure(c);
}

bool
cert_has_users_pair(const struct site_cert *c)
{
	return !str_empty(c->pair.chain) && str_empty(c->directory);
}

bool
cert_is_staging(const char *directory)
{
	static const char *const marks[] = { "staging", ".test-api.pki.goog/",
					     ".test4.buypass.no/",
					     "/acme-try.ssl.com/" };

	for (size_t i = 0; i < ARRAY_LEN(marks); i++)
		if (strstr(str_or(directory, ""), marks[i]) != NULL)
			return true;
	return false;
}

bool
cert_name_is_valid(const char *name)
{
	const char *at = str_starts(name, "*.") ? name + 2 : name;

	do {
		size_t len =
			strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789-_");

		if (len == 0 || len > LABEL_MAX || at[0] == '-')
			return false;
		at += len;
	} while (*at++ == '.');
	return at[-1] == '\0' && strlen(name) <= HOST_MAX;
}

bool
key_pair_covers(const struct key_pair *p, const char *host)
{
	for (uint32_t i = 0; i < p->hosts.count; i++)
		if (cert_name_covers(p->hosts.v[i], host))
			return true;
	return false;
}

bool
cert_name_covers(const char *name, const char *host)
{
	const char *domain = strchr(host, '.');

	return str_eq(name, host) ||
	       (str_starts(name, "*.") && domain != host &&
		str_eq(name + 1, domain));
}

static const char *const local_domains[] = {
	".localhost", ".test", ".internal", ".local",	  ".localdomain",
	".lan",	      ".home", ".corp",	    ".home.arpa",
};

enum cert_source
cert_source_of(const char *host)
{
	struct ip ip;

	for (size_t i = 0; i < ARRAY_LEN(local_domains); i++)
		if (str_ends(host, local_domains[i]))
			return CERT_INTERNAL;
	return strchr(host, '.') == NULL || ip_parse(host, &ip) ? CERT_INTERNAL
								: CERT_ACME;
}

struct strings
cert_local_names(struct arena *a)
{
	static const char *const subnets[] = { "10.0.0.0/8", "100.64.0.0/10",
					       "127.0.0.0/8", "172.16.0.0/12",
					       "192.168.0.0/16" };
	struct strings ret = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(local_domains); i++)
		*array_push(&ret, a) = arena_printf(a, "*%s", local_domains[i]);
	for (size_t i = 0; i < ARRAY_LEN(subnets); i++)
		*array_push(&ret, a) = subnets[i];
	return ret;
}

/* A constraint includes the subdomains of its name (RFC 5280, 4.2.1.10). They
 * are excluded for a host name without a dot, which could be a top-level
 * domain. */
static bool
permits(const char *entry, const char *name)
{
	const char *domain = str_starts(entry, "*.") ? entry + 2 : entry;
	const size_t len = strlen(name), domain_len = strlen(domain);
	struct ip_net net;
	struct ip ip;

	if (str_eq(domain, name))
		return true;
	if (ip_parse(name, &ip))
		return ip_net_parse(entry, &net) && ip_net_contains(&net, &ip);
	return strchr(entry, '.') != NULL && !ip_parse(entry, &ip) &&
	       len > domain_len && name[len - domain_len - 1] == '.' &&
	       str_ends(name, domain);
}

bool
cert_name_is_permitted(struct strings permitted, const char *name)
{
	bool ret = permitted.count == 0;

	for (uint32_t i = 0; i < permitted.count && !ret; i++)
		ret = permits(permitted.v[i], name);
	return ret;
}
