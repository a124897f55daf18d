/*
 * attempt.h - one attempt to get a certificate, or to learn when to renew it;
 * private to this folder. An attempt exists only in the leader's memory, and
 * may be lost at any stage. The next attempt skips the steps whose results are
 * in the tables.
 *
 *   RESOLVE > DIRECTORY > ACCOUNT_KEY > ACCOUNT > KEY > ORDER > POLL
 *                 `> WINDOW
 *   POLL > AUTHORIZATION > PUBLISH > PROBE ------------> RESPOND > POLL
 *                        `> ALIAS > RECORD > PROPAGATION -^
 *   With a DNS provider: PUBLISH or PROBE > ALIAS.
 *   POLL > FINALIZE > POLL > DOWNLOAD
 *
 *   With the own CA: ROOT > ISSUE.  Any stage: > FAILED.
 *   A look at a name between two attempts has only the stage WATCH.
 */
#ifndef CORE_CERT_ATTEMPT_H
#define CORE_CERT_ATTEMPT_H

#include "core/cert/settings.h"
#include "core/manager/controllers_impl.h"
#include "core/protocol/acme.h"
#include "core/protocol/errand.h"

#define MINUTE_NS (60 * NS_PER_S)
#define HOUR_NS (60 * MINUTE_NS)
#define DAY_NS (24 * HOUR_NS)

enum stage {
	STAGE_ROOT = 1,
	STAGE_ISSUE,
	STAGE_RESOLVE,
	STAGE_DIRECTORY,
	STAGE_WINDOW,
	STAGE_ACCOUNT_KEY,
	STAGE_ACCOUNT,
	STAGE_KEY,
	STAGE_ORDER,
	STAGE_POLL,
	STAGE_AUTHORIZATION,
	STAGE_PUBLISH,
	STAGE_PROBE,
	STAGE_ALIAS,
	STAGE_RECORD,
	STAGE_PROPAGATION,
	STAGE_RESPOND,
	STAGE_FINALIZE,
	STAGE_DOWNLOAD,
	STAGE_WATCH,
	STAGE_FAILED,
	STAGE_DONE,
};

enum purpose { FOR_OWN_CA = 1, FOR_ORDER, FOR_WINDOW, FOR_WATCH };

enum attempt_failure {
	FAILURE_OUTAGE =
		1,	 /* costs nothing: the order is taken up again soon */
	FAILURE_REFUSAL, /* ends the order, and counts against the CA's limits
			  */
	FAILURE_NO_ADDRESS, /* the CA has not been asked */
	FAILURE_OBSTACLE,   /* lasts until the settings change */
	FAILURE_ACCOUNT,    /* a refusal, after which a new account is needed */
};

struct attempt {
	struct list link;
	enum purpose purpose;
	enum stage stage;
	uint64_t since_ms;    /* when this stage began */
	uint64_t wake_ms;     /* the attempt is idle until then */
	uint64_t fingerprint; /* of the settings */

	struct arena exchange; /* owns the following two; wiped */
	struct errand *errand; /* NULL: the stage has to send a request */
	struct errand_result *result; /* stays until the stage ends or pauses */
	bool is_sent, wants_nonce;

	struct arena arena; /* owns the rest; wiped */
	const char *cert_id;
	struct acme_directory directory;
	struct cert_order order;
	const char *nonce;
	const char *url;		     /* of the next request */
	const char *token, *answer, *record; /* of the challenge */
	/* Of a DNS-01 challenge that may replace HTTP-01; or NULL. */
	const char *dns_url, *dns_token;
	const char *finding;	 /* the fault that the leader found; or NULL */
	struct name_sight sight; /* of the last look */
	unsigned polls, repeats;
	bool has_responded, has_finalized, omits_replaces;
	int64_t stamp; /* a time that tells whether the tables have a change */
	enum attempt_failure attempt_failure;
	const char *failure;
};

/* The context of a stage during one step. */
struct turn {
	struct controllers *m;
	struct plan *p;
	struct arena *a;
	struct list *attempts;
	struct acme_settings settings;
	const struct issuer *account; /* at settings.url; or NULL */
	bool adds_account;	      /* this step already adds an account */
	struct strings for_own_ca;    /* names that are due */
	struct attempt *at;
	const struct site_cert *cert; /* as committed */
	struct acme_answer answer;    /* of at->result */
};

/*
 * A stage has two functions. ask_X() sends an errand, and take_X() gets its
 * result. A function that neither sends, moves nor pauses is called again in
 * the next step. That is how a stage writes to the tables: it repeats its
 * change until the change appears there.
 */
typedef void stage_fn(struct turn *t);
stage_fn ask_root, take_root, ask_issue, take_issue; /* own_ca.c */
/* account.c */
stage_fn ask_directory, take_directory, ask_account_key, take_account_key,
	ask_account, take_account;
/* order.c */
stage_fn ask_key, take_key, ask_order, take_order, ask_poll, take_poll,
	ask_finalize, take_finalize, ask_download, take_download;
/* challenge.c */
stage_fn ask_resolve, take_resolve, ask_authorization, take_authorization,
	ask_publish, ask_probe, take_probe, ask_respond, take_respond;
/* record.c */
stage_fn ask_alias, take_alias, ask_record, ask_propagation, take_propagation;
stage_fn ask_window, take_window, ask_failed; /* times.c */
stage_fn ask_watch, take_watch;		      /* watch.c */

/* attempt.c */
void attempt_start(struct turn *t, enum purpose purpose); /* for t->cert */
void attempt_free(struct attempt *at);
void attempt_run(struct turn *t);
void attempt_move(struct turn *t, enum stage to);
/* Makes the stage repeat its request after this delay. */
void attempt_pause(struct turn *t, uint64_t ms);
uint64_t attempt_waited_ms(const struct turn *t);
const char *attempt_keep(struct turn *t, const char *text);
void attempt_send(struct turn *t, struct errand e);

/* exchange.c: requests to the CA */
void exchange_get(struct turn *t, const char *url);
/* Adds the account and a nonce to e. */
void exchange_post(struct turn *t, struct errand e);
/* Reads t->answer. Returns false if it has dealt with the result itself. */
bool exchange_take(struct turn *t);

/* account.c: adds an issuer with the key in the attempt's result. */
struct issuer *account_add(struct turn *t, const char *name);
bool account_is_ready(const struct turn *t);

/* own_ca.c: returns whether c's next key pair comes from the cluster's own CA,
 * possibly as a temporary certificate. */
bool own_ca_serves(const struct turn *t, const struct site_cert *c);

/* challenge.c: looks at t->cert's name, for an answer if token is set. */
void challenge_look(struct turn *t, struct http_challenge http);
struct name_sight challenge_sight(struct turn *t);

/* watch.c */
bool watch_is_on(const struct turn *t); /* for t->cert */
/* Notes the attempt's failure in c, the draft of t->cert. */
void watch_failure(struct turn *t, struct site_cert *c);
/* Returns when the CA's limit allows another validation, in wall ns. */
int64_t watch_allowed_at(const struct site_cert *c);

/* order.c */
void order_poll_later(struct turn *t);

/* record.c: notes the ends of hooks, and removes spent TXT records. */
void record_sweep(struct turn *t);

/* times.c */
void attempt_fail(struct turn *t, enum attempt_failure kind, const char *fmt,
		  ...) printf_like(3, 4);
/* Installs the key pair in c, and sets its renewal time. */
void times_install(struct turn *t, const struct site_cert *c,
		   const struct key_pair *pair);
bool times_need_pair(const struct turn *t, const struct site_cert *c);
/* Returns when t->cert needs an attempt, in wall ns, and the attempt's
 * purpose. */
int64_t times_next(const struct turn *t, enum purpose *ret);
/* Returns 0 if c has not failed, or a user has cancelled the wait. */
int64_t times_retry_at(const struct site_cert *c);
void times_count_order(struct turn *t);

#endif
