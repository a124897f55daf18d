/*
 * epochs.h - exchanges the IPsec epochs (fact.h) directly between the nodes of
 * encrypted networks, so that they agree on their associations without a
 * leader. Pure. The caller sends the packets over gossip's encrypted socket.
 *
 * The managers list each node's epoch, too. An epoch that a peer has announced
 * takes precedence until the managers list a different new one.
 *
 * A recorded packet must not bring back an old epoch. So an epoch is accepted
 * only together with the answer to a random question, which is used once. A
 * node repeats its question until the peer confirms that node's epoch.
 */
#ifndef CORE_OVERLAY_EPOCHS_H
#define CORE_OVERLAY_EPOCHS_H

#include "core/base/arena.h"
#include "core/base/id.h"
#include "core/codec/type.h"

#define EPOCHS_RETRY_MIN_MS 250 /* doubles with each question, up to */
#define EPOCHS_RETRY_MAX_MS 4000
#define EPOCHS_TRIES 4	    /* questions until the maximum is reached */
#define EPOCHS_BATCH_MAX 64 /* packets per call of epochs_send() */

struct epoch_peer {
	char id[ID_LEN + 1];
	bool is_paired;	 /* see epochs_sweep() */
	bool is_settled; /* both nodes have confirmed both epochs */
	uint8_t tries;
	uint32_t listed;   /* its epoch according to the managers */
	uint32_t heard;	   /* its epoch according to itself; 0: unknown */
	uint64_t question; /* 0: not drawn yet */
	uint64_t answer;   /* its question, if that is not answered yet */
	uint64_t ask_ms;
};

struct epochs {
	uint32_t own;		  /* of this host's kernel; 0: none */
	struct epoch_peer *peers; /* sorted by ID */
	size_t count, cap;
	uint64_t due_ms; /* no packet is due earlier */
};
void epochs_fini(struct epochs *x);

/* Functions with a result of type bool return true if associations may have to
 * change. */
bool epochs_set_own(struct epochs *x, uint32_t epoch);
/* Returns the peer, and adds it if it is new. Valid until the next call. */
struct epoch_peer *epochs_pair(struct epochs *x, const char *id,
			       uint32_t listed);
/* Forgets the peers without a call of epochs_pair() since the last sweep. */
void epochs_sweep(struct epochs *x);
/* The managers have sent a node's epoch. */
void epochs_listed(struct epochs *x, const char *id, uint32_t epoch);

/* Returns whether a packet of gossip's socket is meant for epochs_take(). */
bool epochs_is_packet(struct bytes packet);
/* Ignores malformed packets, and packets from unknown nodes. */
bool epochs_take(struct epochs *x, struct bytes packet);

struct epoch_packet {
	const char *to; /* a node's ID */
	struct bytes bytes;
};
struct epoch_round {
	const char *node_id; /* of this node */
	uint64_t now_ms;
	uint64_t *rand_state;
	struct arena *a;		      /* for the result */
	LIST_OF(struct epoch_packet) packets; /* the result */
};
/* Adds the packets that are due to r. */
void epochs_send(struct epochs *x, struct epoch_round *r);
uint64_t epochs_deadline(const struct epochs *x); /* UINT64_MAX: none */

#endif
