/*
 * audit.h - records of users' actions. No field contains the value of a secret,
 * a variable or an argument. core/audit keeps them in pages.
 */
#ifndef CORE_MODEL_TEAM_AUDIT_H
#define CORE_MODEL_TEAM_AUDIT_H

#include "core/model/object.h"

#define AUDIT_TEXT_MAX 240 /* bytes of each text of a record */

enum audit_result {
	AUDIT_DONE = 1,
	AUDIT_STARTED, /* a stream, or a change whose tasks are still awaited */
	AUDIT_FAILED,
	AUDIT_REFUSED,
	AUDIT_UNKNOWN, /* the client or the leader was lost before the answer */
	AUDIT_OVERTAKEN, /* see ENTRY_OVERTAKEN */
	AUDIT_DROPPED,	 /* a placeholder for dropped records */
};

struct audit_record {
	int64_t at;
	const char *user;   /* its name, or the login on the socket */
	const char *source; /* "ssh 192.0.2.7", "socket", "container" */
	const char *node;   /* that got the request */
	const char *action; /* "stack deploy" */
	const char *object;
	int result; /* enum audit_result */
	const char *detail;
	uint64_t repeats; /* further records that were the same */
};
struct audit_records {
	struct audit_record *v;
	uint32_t count;
};
/* The body of OP_AUDIT_ADD, and the content of a page. */
struct audit_batch {
	struct audit_records all;
};

struct audit_page {
	struct object head;
	struct bytes packed; /* a struct audit_batch */
	/* A page starts out loose, with the records of one request. The leader
	 * merges the loose pages of each owner: a user's actions, or that
	 * user's failures. */
	const char *owner;	/* empty: loose */
	uint64_t number;	/* rises among the owner's pages */
	uint64_t dropped;	/* records of the owner's earlier pages */
	const char *entry;	/* ID of the entry whose result is awaited */
	struct strings awaited; /* else the IDs of other such objects */
};
extern const struct type audit_record_type, audit_batch_type, audit_page_type;
extern const struct enum_names audit_result_names;

/* Appends a copy of r, with its strings truncated and control characters
 * removed. If r equals the last record, increments that record's repeat count
 * instead. */
void audit_append(struct audit_records *all, const struct audit_record *r,
		  struct arena *a);
/* Returns the records of a page, in a; none if it is damaged. */
struct audit_records audit_unpack(const struct audit_page *p, struct arena *a);
/* p is not committed yet. */
void audit_pack(struct audit_page *p, struct audit_records all);
/* Returns false if the request has had no effect. */
bool audit_had_effect(const struct audit_record *r);

#endif
