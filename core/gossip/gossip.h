/*
 * gossip.h - failure detection: SWIM (Das, Gupta, Motivala 2002) with
 * suspicion, indirect probes, and Lifeguard's local health (Dadgar, Phillips,
 * Currey 2018). Pure: packets and the time go in, packets and verdicts come
 * out. The list of members comes from the caller and is never learnt from
 * packets. Packets are plain here; the caller encrypts them.
 *
 * A silent member is dead for all others after 2.2 s at most, 1.8 s on average:
 * one period until one of its three watchers probes it, one period until that
 * probe fails, and GOSSIP_SUSPECT_MS. If its host answers with ICMP "port
 * unreachable", the host and its containers are up and the program may be
 * restarting: that takes GOSSIP_REFUSED_MS instead, and GOSSIP_AWAY_MS more if
 * the member has announced its shutdown with gossip_away(). A node calls a
 * member dead only after a probe of its own has failed.
 *
 * A member sends at most 16 packets a second in a cluster of any size, and
 * about 60 more when a member dies. It needs 250 bytes of memory for each other
 * member.
 */
#ifndef CORE_GOSSIP_GOSSIP_H
#define CORE_GOSSIP_GOSSIP_H

#include "core/base/base.h"
#include "core/base/id.h"

#define GOSSIP_MEMBERS_MAX 4096
#define GOSSIP_PACKET_MAX 1300 /* bytes, before encryption */
#define GOSSIP_ADDR_MAX 64     /* "10.0.0.1:7946", "[fd00::1]:7946" */
/* between two probes of a watched member; longer if local health is bad */
#define GOSSIP_PERIOD_MS 500
#define GOSSIP_PROBE_MS 200    /* until other members are asked to probe too */
#define GOSSIP_SUSPECT_MS 1200 /* shortest time from suspect to dead */
#define GOSSIP_REFUSED_MS 2000 /* the same, if the host refuses packets */
#define GOSSIP_AWAY_MS 15000   /* how long an announced absence is excused */

enum gossip_state { GOSSIP_ALIVE = 1, GOSSIP_SUSPECT, GOSSIP_DEAD };

struct gossip_member {
	char id[ID_LEN + 1];
	char addr[GOSSIP_ADDR_MAX];
};

struct gossip;

struct gossip *gossip_new(const char *self_id, uint64_t seed, uint64_t now_ms);
void gossip_free(struct gossip *g); /* g may be NULL */

/*
 * Sets the list of all current members, each once, at most GOSSIP_MEMBERS_MAX.
 * It may contain this node. New members start alive. A changed address is used
 * immediately. Members not in v are forgotten without a verdict. Cheap if v is
 * the same list as last time in the same order.
 */
void gossip_members(struct gossip *g, const struct gossip_member *v,
		    size_t count, uint64_t now_ms);

/*
 * Takes a decrypted packet from addr; malformed ones are dropped. A member that
 * sends from a new address is answered there. The new address is used for
 * probes after the member has answered a probe that was sent there.
 */
void gossip_packet(struct gossip *g, const char *addr, const void *p,
		   size_t len, uint64_t now_ms);
/* The host at addr refused a packet (ICMP port unreachable): probes its member
 * again immediately. */
void gossip_refused(struct gossip *g, const char *addr, uint64_t now_ms);
/*
 * Pass in all received packets first: an unread answer counts as no answer. A
 * late tick means that this node was stalled; no member is blamed for that
 * time.
 */
void gossip_tick(struct gossip *g, uint64_t now_ms);
uint64_t gossip_deadline(const struct gossip *g); /* ms; UINT64_MAX: none */

/*
 * Announces that this process is exiting and will be restarted: the other
 * members ignore refused packets for GOSSIP_AWAY_MS. Silence still counts, but
 * is detected 2.5 s later than usual, because hosts do not refuse every packet.
 */
void gossip_away(struct gossip *g, uint64_t now_ms);

enum gossip_out_type { GOSSIP_SEND = 1, GOSSIP_VERDICT };
struct gossip_out {
	enum gossip_out_type type;
	const char *addr; /* GOSSIP_SEND */
	const void *packet;
	size_t len;
	/* GOSSIP_VERDICT: the state of this member has changed. */
	const char *id;
	enum gossip_state state;
};
/* Call until it returns false, after each call above (this is checked). The
 * result is valid until the next call. */
bool gossip_next(struct gossip *g, struct gossip_out *ret);

/*
 * Returns the address from which the member was last heard, or else the one of
 * the member list. Returns NULL for an unknown member and for this node. Valid
 * until the next call.
 */
const char *gossip_member_addr(const struct gossip *g, const char *id);

/*
 * Pings a member once, apart from the regular probes: without helpers, and
 * without effect on its state. gossip_ping_unanswered() returns true if the
 * member has not answered the last such ping, or does not exist.
 */
void gossip_ping(struct gossip *g, const char *id, uint64_t now_ms);
bool gossip_ping_unanswered(const struct gossip *g, const char *id);

/* Returns GOSSIP_DEAD for an unknown member. */
enum gossip_state gossip_state(const struct gossip *g, const char *id);

#endif
