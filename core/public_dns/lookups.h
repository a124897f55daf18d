/* lookups.h - the leader's latest answers for the routes' public names, and
 * when it asks again. They exist only in its memory. */
#ifndef CORE_PUBLIC_DNS_LOOKUPS_H
#define CORE_PUBLIC_DNS_LOOKUPS_H

#include "core/api/feature_node.h"
#include "core/protocol/dns_lookup.h"

#define LOOKUP_NAMES_MAX 1024 /* further names are not checked */
#define LOOKUP_FAILURES_MAX 3 /* in a row; then the last answer is dropped */

struct lookup {
	struct dns_lookup request;
	struct dns_lookup_result *answer; /* in arena; NULL: none */
	struct arena arena;
	unsigned failures;
	bool has_route;	   /* otherwise the cluster has created its records */
	bool is_urgent;	   /* a change of its records is expected */
	uint64_t call_id;  /* 0: no call is running */
	uint64_t ended_ms; /* of the last call; 0: none yet */
	/* When the last call began, and the last one that was answered. */
	uint64_t asked_ms, answer_ms;

	/* Set by keeper.c: */
	bool is_kept;
	bool is_awaited;      /* the next answer is needed now, even if equal */
	uint64_t change_hash; /* of the change that is needed */
	unsigned tries;	      /* of that change */
	uint64_t retry_ms;
	int64_t foreign_at; /* when it last pointed elsewhere; or 0 */
};

/* What keeper.c remembers between its steps. */
struct keeper_memory {
	bool may_abandon;   /* the task is a retry or the daily check */
	bool has_candidate; /* its check waits for new lookups, or has begun */
	uint32_t compared;  /* the lookup at which that check continues; or 0 */
};

/* Zeroed before the first use. */
struct lookups {
	struct arena arena;
	LIST_OF(struct lookup) all; /* sorted by name */
	uint64_t next_ms;	    /* no call can start earlier */
	uint64_t changed_ms; /* answers up to this time may be outdated */
	struct keeper_memory keeper;
};

void lookups_fini(struct lookups *l);
/* Makes the list match the routes of all services, and the names whose records
 * the cluster has created. */
void lookups_follow(struct lookups *l, const struct state *s);
struct lookup *lookups_find(const struct lookups *l, const char *name);
/* Starts the calls that are due. */
void lookups_send(struct lookups *l, struct feature_node *n);
uint64_t lookups_deadline(const struct lookups *l);
/* Returns whether the result was awaited, or has changed what is known about
 * its name. */
bool lookups_take(struct lookups *l, const struct call_result *r,
		  uint64_t now_ms);

#endif
