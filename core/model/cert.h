/*
 * cert.h - a certificate for the host names of routes and services, with the
 * order that gets the next one. core/cert/certs.h manages both. These are
 * unrelated to node certificates.
 */
#ifndef CORE_MODEL_CERT_H
#define CORE_MODEL_CERT_H

#include "core/model/object.h"

#define CERT_CHALLENGE_PATH "/.well-known/acme-challenge/"

enum cert_source { CERT_ACME = 1, CERT_INTERNAL, CERT_USER };
extern const struct enum_names cert_source_names;

/* A chain and its key, which were checked to belong together. */
struct key_pair {
	/* PEM that this program wrote, without blank lines or other text. The
	 * chain starts with the leaf; empty: there is no pair yet. */
	const char *chain, *key;
	struct strings hosts; /* lower case; may be wildcards or addresses */
	const char *issuer, *serial;
	int64_t not_before, not_after; /* wall ns */
	const char *ari_id;	       /* RFC 9773, 4.1; or empty */
};
extern const struct type key_pair_type;

/* While token is set, the proxies answer CERT_CHALLENGE_PATH + token on port 80
 * with answer. Both have only the characters of base64url, and dots. */
struct http_challenge {
	const char *token, *answer;
};

/* The TXT record of DNS-01. It stays here until the hook has removed it. */
enum record_state { RECORD_ADDING = 1, RECORD_ADDED, RECORD_REMOVING };
struct dns_challenge {
	int state; /* enum record_state; 0: there is no record */
	const char *name, *value;
	const char *task_id; /* of the hook that runs; or empty */
	const char *failure; /* error of the hook that adds it, or empty */
	bool is_spent;	     /* the record should be removed */
};

/* The state that a new leader needs to continue an order. */
struct cert_order {
	const char *url; /* empty: there is no order */
	const char *account_url;
	const char *key, *csr;
};

/* The result of checking a name the way a CA will. */
struct name_sight {
	const char *addresses; /* sorted, in one line; empty: there are none */
	bool leads_here;       /* the proxies answer at all of them */
};

struct refusal {
	int64_t at;
};

/* Monitoring of a name whose attempts fail; see core/cert/watch.c. */
struct name_watch {
	bool is_on;
	struct name_sight sight; /* at the last failure */
	uint64_t expedited; /* attempts that a change has brought forward */
	bool is_expedited;  /* the next one is such an attempt */
	LIST_OF(struct refusal) refusals; /* the latest, oldest first */
};

struct site_cert {
	struct object head;
	const char *name; /* the host; for CERT_USER, one of its hosts */
	int source;	  /* enum cert_source */
	bool kept;	  /* added by a user, so kept even if unused */
	bool is_unused;	  /* and not kept: it is not renewed */
	struct key_pair pair;
	/* The name of the pair's struct issuer; empty: a user has added it. */
	const char *directory;
	/* A temporary pair from the cluster's own CA, used until an ACME server
	 * issues one. It lets a CDN forward a challenge over TLS, and is not a
	 * valid certificate. */
	struct key_pair *interim;
	int64_t issued_at, renew_at;
	int64_t ask_at; /* when to ask the CA about the time of renewal */
	bool forced;	/* by "swarm cert renew" */
	struct cert_order order;
	struct http_challenge http;
	struct dns_challenge dns;
	const char *failure; /* of the last attempt; or empty */
	int64_t failing_since, retry_at;
	uint64_t failures;    /* in a row */
	uint64_t refusals;    /* failures that count against a CA's limits */
	uint64_t failed_with; /* the fingerprint of the settings */
	struct name_watch watch;
	/* Only in answers of the API: */
	const char *state, *progress;
	struct strings services;
};
extern const struct type site_cert_type;

#define ISSUER_INTERNAL "internal"

/* The cluster's own CA, or its account at an ACME server. */
struct issuer {
	struct object head;
	const char *name; /* ISSUER_INTERNAL, or the URL of the directory */
	const char *key;  /* PEM */
	const char *root; /* of the own CA; PEM */
	/* The root's name constraints: host names, "*.DOMAIN" for a whole
	 * domain, and IPv4 addresses or subnets. Empty: it is older than 0.8.0,
	 * and has none. */
	struct strings permitted;
	bool is_provisional;	 /* the root has signed only interim pairs */
	const char *thumbprint;	 /* of key; RFC 7638 */
	const char *account_url; /* empty: the server may not know the key */
	const char *email;	 /* that the account has */
	int64_t paced_until;	 /* wall ns; each order moves it ahead */
};
extern const struct type issuer_type;

/* The body of the request that adds a certificate. */
struct cert_create {
	const char *name;
	const char *chain, *key; /* empty: the cluster obtains them */
	bool internal, acme;	 /* neither: the name decides */
};
extern const struct type cert_create_type;

/* Forget the order with its challenges, and the failed attempts. */
void cert_drop_order(struct site_cert *c);
void cert_drop_failure(struct site_cert *c);
/* The current pair stays in use until the new source has issued one. */
void cert_set_source(struct site_cert *c, enum cert_source to);

/* Returns whether a user has added c's pair. The cluster may be about to
 * replace it. */
bool cert_has_users_pair(const struct site_cert *c);
/* Returns whether the URL, which may be NULL, belongs to a staging CA, whose
 * certificates no browser accepts. */
bool cert_is_staging(const char *directory);
/* Returns whether name is a host name in lower case, perhaps after "*.". */
bool cert_name_is_valid(const char *name);
bool key_pair_covers(const struct key_pair *p, const char *host);
/* Returns whether name, which may be "*.DOMAIN", matches host. */
bool cert_name_covers(const char *name, const char *host);
/* Returns CERT_INTERNAL for addresses and for names that exist only in local
 * networks, and otherwise CERT_ACME. */
enum cert_source cert_source_of(const char *host);
/* Returns the name constraints that every new root has, in a. */
struct strings cert_local_names(struct arena *a);
/* Returns whether these name constraints permit a certificate's name. */
bool cert_name_is_permitted(struct strings permitted, const char *name);

#endif
