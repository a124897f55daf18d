/*
 * sharing.h - how a process that pulls an image asks which other nodes have it.
 * The question is one of its reports (image_report.h); the leader answers it
 * (core/manager/scheduler/sharing.h). Only field tables.
 */
#ifndef CORE_PROTOCOL_SHARING_H
#define CORE_PROTOCOL_SHARING_H

#include "core/codec/type.h"

#define SHARE_KEYS_MAX 256  /* per question */
#define SHARE_FAILED_MAX 64 /* per question */
#define SHARE_SOURCES_MAX 3 /* per key */
#define SHARE_ASK_MAX 4096  /* bytes of JSON */

enum share_about {
	SHARE_IMAGE = 1, /* one key: of a whole image, by digest or name */
	SHARE_HOLDERS,	 /* which nodes have these images or layers now */
	SHARE_PROGRESS,	 /* the pull of that image makes progress */
	SHARE_GAVE_UP,	 /* it has failed */
	SHARE_NEEDED, /* no key: which images the cluster needs, for a prune */
};

struct share_ask {
	struct bytes want; /* image_key()s as uint64_t */
	int about;	   /* enum share_about */
	/* Addresses that could not be used. */
	struct strings failed;
};

struct share_sources {
	struct strings addrs; /* "10.0.0.1:7946", best first */
};
struct share_answer {
	/* One for each key. If none has an address, and wait_ms is 0, the
	 * registry should be asked. */
	LIST_OF(struct share_sources) keys;
	int64_t wait_ms; /* ask again after this time */
	bool loaded;	 /* single key: it belongs to an uploaded image */
	/* For a single key: the name of a node that has the image but cannot
	 * serve it, because 0.1.0 loaded it. Otherwise NULL. */
	const char *keeper;
	struct bytes needed, expendable; /* as in struct spare_rule */
	struct bytes scarce;		 /* as needed: see image_gc_scarce() */
	struct kvs features; /* image -> the feature that needs it */
};

/* The credentials with which a process speaks to other nodes as this node. */
struct share_identity {
	const char *chain, *roots; /* PEM */
	struct bytes key;	   /* DER */
	/*
	 * Derived from the cluster's gossip keys, which are rotated regularly.
	 * A node presents the first token, and accepts any of them. A removed
	 * node therefore loses access after a while, although its certificate
	 * is still valid.
	 */
	struct strings tokens;
};

extern const struct type share_ask_type, share_answer_type, share_identity_type;

#endif
