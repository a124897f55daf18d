/*
 * link.h - the messages by which a client copies data between Docker and a
 * node. It has a stream to each of two ends (end.h), gives both an order, and
 * passes their DATA on until both are DONE.
 *
 * An end may be of another release than the client: fields keep their numbers.
 */
#ifndef EXEC_MIGRATION_LINK_H
#define EXEC_MIGRATION_LINK_H

#include "core/codec/type.h"

#define MIGRATION_DATA_MAX (1U << 20)

enum migration_kind {
	MIGRATION_DATA = 1,
	MIGRATION_PROGRESS, /* number of total bytes are copied */
	MIGRATION_DONE,	    /* text: why the order has failed */
	/* Orders. Each is answered with DONE. */
	MIGRATION_LOOK,	   /* for the facts */
	MIGRATION_MEASURE, /* for the size in number */
	MIGRATION_PORT,	   /* fails if the port number is in use; text: "udp" */
	MIGRATION_READ, /* for the file text of the process number, in data */
	MIGRATION_SEND,
	MIGRATION_RECEIVE, /* into a copy next to the place */
	/* The place gets text appended to its name, unless it is empty. */
	MIGRATION_COMMIT, /* and the copy takes its name */
	MIGRATION_RETIRE,
	MIGRATION_KIND_END
};

struct migration_facts {
	bool exists, is_folder, is_file, is_empty;
	bool is_shared;	      /* on a file server */
	bool is_fixed;	      /* a mount point or a broken link */
	const char *identity; /* equal for two ends with the same file */
	const char *user;     /* a process that has it open, or mounted */
};

struct migration_message {
	uint64_t kind; /* enum migration_kind */
	struct bytes data;
	const char *text;
	uint64_t number, total;
	bool is_final; /* RECEIVE: the source is still */
	bool is_file;  /* RECEIVE: the source is a file */
	struct migration_facts facts;
};

/* Both block. *ret is in a. The end of the stream is -EPIPE. */
int migration_write(int fd, const struct migration_message *m, struct err *e);
int migration_read(int fd, struct arena *a, struct migration_message *ret,
		   struct err *e);

#endif
