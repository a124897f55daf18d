/*
 * record.h - the copier's protocol. The receiver asks, and the sender answers
 * each request in order:
 *
 *   HELLO version, secret        HELLO version, booted_ms, inode of the root
 *   LIST path                    ENTRY path, inode ..., then END
 *   READ path, from, to, pieces  SAME, DATA or HOLE ..., then END
 *   DONE
 *
 * The answers to READ cover the range without a gap, unless the file is gone.
 * Either side may send FAILED in its turn. Hosts of different releases speak
 * this protocol, so numbers and tags never change.
 */
#ifndef EXEC_COPIER_RECORD_H
#define EXEC_COPIER_RECORD_H

#include "exec/copier/inode.h"

#define COPIER_VERSION 1

enum copier_kind {
	COPIER_HELLO = 1,
	COPIER_LIST,
	COPIER_READ,
	COPIER_DONE,
	COPIER_ENTRY,
	COPIER_SAME,
	COPIER_DATA,
	COPIER_HOLE,
	COPIER_END,
	COPIER_FAILED,
	/* See mirror/mirror_impl.h. */
	COPIER_STATE,
	COPIER_PASS,
	COPIER_FILE,
	COPIER_MKDIR,
	COPIER_LINK,
	COPIER_REMOVE,
	COPIER_MOVE, /* only to a receiver that has offered it */
};

struct copier_record {
	uint64_t kind;
	struct bytes path; /* with its NUL; of an ENTRY, only the name */
	struct inode *inode;
	uint64_t from, to;
	bool flush;   /* READ: later writes by mmap must change the stamp */
	uint64_t len; /* SAME, HOLE */
	/* END: the stamp after reading; 0 if it is gone, or cannot be
	 * flushed. */
	uint64_t stamp;
	bool fresh;    /* FILE: it does not build on the copy's file */
	uint64_t pass; /* enum mirror_pass */
	uint64_t version;
	int64_t booted_ms; /* the wall clock minus the time since the boot */
	const char *reason, *code; /* FAILED: the message and its reason code */
	bool may_move;		   /* STATE: the receiver takes MOVE */
	/* END of a patch; reason explains the method: */
	uint64_t method; /* enum sync_method */
	bool wants_pass;
	/* Follows the record: the secret, the pieces, or the data. */
	struct bytes payload;
};

extern const struct type copier_record_type;

/* Checks all fields that the kind uses. */
bool copier_record_is_valid(const struct copier_record *r);

#endif
