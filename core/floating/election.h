/*
 * election.h - chooses the host that has a floating address. Pure. Each
 * candidate runs one election for each address, and needs no manager.
 *
 * The holder sends heartbeats. When they stop, the other candidates ask the
 * link in turn whether a host still has the address (RFC 5227, RFC 4862). The
 * holder's kernel answers that, so a stalled daemon or lost heartbeats do not
 * create a second holder. Only a partition of the link does; when it heals, the
 * higher term wins.
 *
 *            silence, or named as heir           no answer
 *   STANDBY ---------------------------> PROBING ---------> HOLDING
 *      ^---------- an answer ---------------'                  |
 *      '------ hands over, loses its link, or meets a rival ---'
 *
 * After a handover, the former holder lingers: it keeps its connections, and
 * its successor passes their packets on. Several hosts may linger. Each passes
 * unknown packets to the one that held the address before it.
 */
#ifndef CORE_FLOATING_ELECTION_H
#define CORE_FLOATING_ELECTION_H

#include "core/base/id.h"
#include "core/base/ip.h"
#include "core/model/floating.h"
#include "core/protocol/floating_news.h"

#define ELECTION_LIFETIME_S 30

enum election_state { ELECTION_STANDBY, ELECTION_PROBING, ELECTION_HOLDING };

/* Bits, to be carried out in this order. */
enum election_action {
	ELECTION_RELEASE = 1,
	ELECTION_LEASE = 2, /* configure the address for ELECTION_LIFETIME_S */
	ELECTION_KEEP = 4,  /* configure it without an expiry time */
	ELECTION_ANNOUNCE = 8,
	ELECTION_PROBE = 16,
	ELECTION_ASK_ROUTER = 32,
	ELECTION_BEAT = 64, /* send election_beat() to all peers */
};

struct election_beat {
	const char *address_id; /* set by the caller */
	const char *from;
	uint64_t term;
	int fitness; /* enum fitness */
	bool holds;
	bool asks; /* for a beat in return */
	/* the node to which the sender has just released the address */
	const char *successor;
	uint64_t lingers; /* see struct election */
	struct bytes own; /* a struct link_ips, if it lingers */
};
extern const struct type election_beat_type;

struct election_peer {
	char id[ID_LEN + 1];
	uint64_t mac, term;
	int fitness;
	bool holds;
	uint64_t live_until_ms;
	uint64_t probes_until_ms;	   /* its daemon was seen on the link */
	uint64_t rival_ms, rival_until_ms; /* it has the address, too */
	uint64_t lingers, lingers_until_ms;
	struct link_ips own;
};

/* Callers only read it. */
struct election {
	char self[ID_LEN + 1], preferred[ID_LEN + 1], successor[ID_LEN + 1];
	struct election_peer peers[FLOATING_CANDIDATES_MAX];
	uint32_t peer_count;
	enum election_state state;
	enum fitness fitness;
	uint64_t mac;
	struct link_ips own;
	bool has_router;
	unsigned actions; /* that the next step returns */
	uint64_t term, highest_term;
	uint64_t beat_ms, silence_ms, probe_ms, preferred_until_ms;
	unsigned probes, sure_probes; /* the latter since has_contact */
	bool is_successor;
	bool has_contact; /* with a peer or the router, since it asked */
	bool is_cut_off;  /* its requests got no answer */
	uint64_t yields_until_ms; /* a holder that was cut off */
	uint64_t configured_ms, announced_ms;
	bool is_leased;
	unsigned announcements; /* since the last reason for one */
	/* The MAC of a host that has the address and is no candidate; or 0. */
	uint64_t stranger, stranger_until_ms;
	uint64_t lingers; /* the term of its heir; 0: it does not linger */
	uint64_t handed_ms;
};

void election_init(struct election *e, const char *self);
/* Call this after any of the functions below, and at the deadline. Returns
 * enum election_action. */
unsigned election_step(struct election *e, uint64_t now_ms);
uint64_t election_deadline(const struct election *e, uint64_t now_ms);
/* Returns whether other candidates are seen on the link, but none is heard. */
bool election_is_isolated(const struct election *e, uint64_t now_ms);
/* The result points into e. */
struct election_beat election_beat(const struct election *e);
/* Returns the host that gets the packets of unknown connections, or zeros. */
struct link_ips election_predecessor(const struct election *e, uint64_t now_ms);

void election_set_peers(struct election *e,
			const struct floating_candidates *all);
void election_set_fitness(struct election *e, enum fitness f, uint64_t now_ms);
/* Call when the device has changed or has lost the address. */
void election_set_link(struct election *e, uint64_t mac,
		       const struct link_ips *own, bool has_router);
void election_end_lingering(struct election *e);
/* Call when a previous daemon has left the address on this host. */
void election_resume(struct election *e, uint64_t now_ms);
/* A user wants this node to hold it. The wish lasts for FLOATING_MOVE_MS. */
void election_prefer(struct election *e, const char *node_id, uint64_t now_ms);

void election_on_beat(struct election *e, const struct election_beat *b,
		      uint64_t now_ms);
/* Another host on the link has the address, or asks whether it is free. */
void election_on_claim(struct election *e, uint64_t mac, uint64_t now_ms);
void election_on_probe(struct election *e, uint64_t mac, uint64_t now_ms);
void election_on_router(struct election *e);

#endif
