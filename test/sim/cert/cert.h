/*
 * cert.h - clusters with certificates: an ACME server that validates at the
 * proxies and in DNS, the user's DNS hook, the cluster's own CA, and a user.
 *
 *  certificates  After the faults, each proxy has a valid certificate for each
 *                routed name, and each task for each name that it mounts. A
 *                healthy cluster renews them without a gap or a failure, and
 *                gets one within two minutes when a firewall opens.
 *  limits        Only a user's command, a refusal or a wrong clock lets the CA
 *                issue for a name whose certificate is young, or lets a name
 *                fail more than five validations in an hour.
 */
#ifndef TEST_SIM_CERT_CERT_H
#define TEST_SIM_CERT_CERT_H

#include "test/model_ca.h"
#include "test/sim/models.h"

#define SHORT_LIFE_S 90

/* The CA's books on one name. */
struct ledger {
	const char *name;
	int64_t issued_ns;
	LIST_OF(int64_t) failed_ns;
	unsigned excuses;
};

struct txt_record {
	const char *name, *value;
	uint64_t from_us; /* the zone's servers have it */
};

struct authority {
	struct model_ca ca;
	LIST_OF(struct key_pair) pairs; /* from any source */
	LIST_OF(struct ledger) ledgers;
	LIST_OF(struct txt_record) zone;
	unsigned failed_validations;
	bool is_away, is_firewalled, hook_fails;
	int64_t noticed_ns; /* the skipped time that the leader has seen */
	uint64_t acted_us;  /* when the user last followed a remedy */
};

/* ca.c */
void ca_init(struct world *w);
void ca_disturb(struct world *w);
void ca_heal(struct world *w);
void ca_note_task(struct host *h, struct container *c, const struct task *t);
/* Allows one more order for the name; NULL: for each. */
void ca_excuse(struct world *w, const char *name);
/* Returns the chain of a certificate that the user has bought. */
const char *ca_sell(struct world *w, const char *name);
/* Returns whether pem is a chain and its key that a client accepts now. */
bool ca_accepts(struct world *w, const char *pem, const char *host);

#endif
