/*
 * gossip_impl.h - shared by gossip.c, member.c, probe.c, update.c and packet.c.
 *
 * SWIM probes all members in random order. In addition, each member watches the
 * three members that follow it in a ring, sorted by a hash of the IDs: so each
 * member is probed by three others in every period, which bounds the time until
 * a failure is detected. The random walk finds what the ring misses: dead
 * members that answer again, and members whose watchers died with them.
 *
 * No message declares a member dead. An accusation makes every member probe the
 * accused itself; if that fails, the accused is dead for the prober when its
 * time to refute has passed.
 */
#ifndef CORE_GOSSIP_IMPL_H
#define CORE_GOSSIP_IMPL_H

#include "core/base/buf.h"
#include "core/base/list.h"
#include "core/gossip/gossip.h"

#define WATCHED 3
#define INDIRECT_MS (GOSSIP_PERIOD_MS - GOSSIP_PROBE_MS)
/* A restarted member probes within this time. That leaves the rest of a period
 * for the news that it is alive. */
#define FIRST_PROBE_MS (GOSSIP_PERIOD_MS / 2)
#define HELPERS 3   /* members asked to probe too when a first probe fails */
#define HELP_MS 200 /* until a helper reports that it got no answer */
/* indirect probes that this node runs for others at a time */
#define HELPS_MAX 64
#define ACCUSERS_MAX 3
#define SUSPECT_MAX_MS (2 * GOSSIP_SUSPECT_MS) /* with a single accuser */
/* All members hear an accusation concurrently: random delay of their probes. */
#define ASK_SPREAD_MS 150
#define ASK_AGAIN_MS 100
#define REFUSALS 2 /* refused packets that fail a probe */
/* Hosts refuse about one packet a second per peer and drop the rest
 * (net.ipv4.icmp_ratelimit). */
#define REFUSED_LATELY_MS 2500
#define FANOUT 3
#define PUSH_MS 50 /* between two rounds of sending updates */
/* suspect and dead members repeated in each packet, in turn */
#define DOWN_SHOWN 2
/* a tick later than this means that this node was stalled */
#define LATE_MS 100
#define HEALTH_MAX 7

/*
 * A member's incarnation is the number of its refutations. Every node has the
 * cluster's key and could send any number. So numbers far above the known one
 * are ignored, and the answer to our own probe corrects a number that is too
 * high.
 */
#define INCARNATION_WINDOW (UINT64_C(1) << 32)
#define INCARNATION_END (UINT64_C(1) << 62)

enum phase { PHASE_IDLE, PHASE_DIRECT, PHASE_INDIRECT };
enum asked { ASKED_NOT, ASKED_SILENT, ASKED_REFUSED };

struct member {
	char id[ID_LEN + 1];
	char addr[GOSSIP_ADDR_MAX];
	uint8_t state; /* enum gossip_state */
	uint8_t phase; /* enum phase, of our probe */
	/* enum asked: result of our probes since it is suspect */
	uint8_t asked;
	uint8_t helpers, nacks, refusals; /* of our probe */
	/* the probe was sent to a second address too */
	uint8_t moved : 1;
	uint8_t unanswered : 1; /* the last gossip_ping() */
	uint8_t spread; /* how many times its update is still to be sent */
	uint8_t accuser_count;
	uint8_t refused_by; /* bit mask: accusers whose packets were refused */
	uint32_t listed;    /* hash of its address in the member list */
	uint32_t accusers[ACCUSERS_MAX]; /* low halves of their refs */
	uint32_t seq;			 /* of our probe; 0: no probe runs */
	uint64_t ref;			 /* hash of id; sorts the ring */
	uint64_t incarnation;
	uint64_t since_ms; /* since when it is SUSPECT */
	uint64_t away_ms;  /* refused packets are ignored until then */
	uint64_t away_of;  /* incarnation of the PACKET_AWAY that set away_ms */
	uint64_t refused_ms; /* when its host last refused a packet */
	uint64_t step_ms;    /* end of phase; IDLE and SUSPECT: next probe */
	struct list active;  /* members that are probed or suspect */
	struct list down;    /* members that are suspect or dead */
	struct list update;
};
_Static_assert(sizeof(struct member) <= 224, "members are many");

/* An indirect probe that this node runs for another one. */
struct help {
	uint64_t target; /* the probed member; 0: free */
	uint64_t due_ms;
	uint32_t seq;	   /* of our ping */
	uint32_t seq_from; /* of the request */
	char addr[GOSSIP_ADDR_MAX];
};

struct out {
	enum gossip_out_type type;
	size_t addr_at, packet_at, len; /* offsets in gossip.bytes */
	const char *id;
	enum gossip_state state;
};

struct gossip {
	struct member self; /* in no list but updates */
	uint64_t rand;
	uint64_t now_ms;
	uint64_t deadline_ms;
	unsigned health; /* 0: good. Timeouts are multiplied by 1 + health. */

	struct member **ring;	/* sorted by ref; owns the members */
	struct member **listed; /* the order of the last gossip_members() */
	struct member **walk;	/* random order, shuffled during the walk */
	size_t count, listed_count, walk_at;
	size_t alive;
	struct list active, down, updates;

	uint64_t period_ms; /* when the next one begins */
	/* Of gossip_ping(), shared by all members: see probe_ask_seq(). */
	uint32_t ask_seq;
	struct member *watched[WATCHED];
	bool watched_stale;
	uint64_t push_ms;
	uint8_t spread;
	struct help helps[HELPS_MAX];
	size_t help_count;

	struct buf bytes;
	struct out *outs;
	size_t out_count, out_cap, out_at;
};

/* ---- gossip.c ----------------------------------------------------------- */

/* requests a tick at that time */
void gossip_arm(struct gossip *g, uint64_t ms);
void gossip_out_packet(struct gossip *g, const char *addr, const void *p,
		       size_t len);
void gossip_out_verdict(struct gossip *g, const struct member *m);

/* ---- member.c: the members and their states ----------------------------- */

uint64_t member_ref(const char *id); /* never 0 */
uint32_t member_addr_hash(const char *addr);
struct member *member_find(const struct gossip *g, uint64_t ref);
/* Picks a random member other than `not` whose state is less than `below`.
 * Looks at a limited number of members; returns NULL if none of them fits. */
struct member *member_pick(struct gossip *g, enum gossip_state below,
			   const struct member * not );
struct member *member_walk(struct gossip *g); /* the next one; NULL: none */
struct member *member_watched(struct gossip *g, unsigned slot);
void member_activate(struct gossip *g, struct member *m);
void member_deactivate(struct member *m);

/* Returns true if the member has announced its absence and its host still
 * refuses packets, that is, the host is up. */
bool member_is_off(const struct gossip *g, const struct member *m);
/* The member is alive, with this incarnation or a later one. */
void member_alive(struct gossip *g, struct member *m, uint64_t incarnation);
/* The member did not answer accuser. Ignored if incarnation is outdated. */
void member_accuse(struct gossip *g, struct member *m, uint64_t incarnation,
		   uint32_t accuser, bool refused);
uint64_t member_suspect_end(const struct gossip *g, const struct member *m);
void member_dead(struct gossip *g, struct member *m);

/* ---- probe.c: direct and indirect probes -------------------------------- */

void probe_start(struct gossip *g, struct member *m);
/* when step_ms or its suspicion ends */
void probe_step(struct gossip *g, struct member *m);
void probe_refused(struct gossip *g, struct member *m);
/* m has sent from an unknown address: the probe goes there too. */
void probe_moved(struct gossip *g, struct member *m, const char *addr);
void probe_answered(struct gossip *g, struct member *m, uint64_t incarnation);
void probe_period(struct gossip *g);
void probe_ask(struct gossip *g, struct member *m);
uint32_t probe_ask_seq(const struct gossip *g, const struct member *m);
void probe_health(struct gossip *g, int change);

/* Indirect probes for other members. */
void help_start(struct gossip *g, const char *addr, uint64_t target,
		uint32_t seq);
struct help *help_find(struct gossip *g, uint64_t target, uint32_t seq);
void help_end(struct gossip *g, struct help *h);
void help_tick(struct gossip *g);
void help_refused(struct gossip *g, const char *addr);

/* ---- update.c: sends packets, with updates about members ---------------- */

enum packet_type {
	PACKET_PING = 1, /* subject: the member that is to answer */
	/* subject: the member that answered, also if relayed */
	PACKET_ACK,
	PACKET_PING_REQ, /* asks the receiver to ping the subject */
	PACKET_NACK,	 /* the subject did not answer the sender */
	PACKET_UPDATES,
	PACKET_AWAY, /* the sender ends, with a new incarnation */
};
/* flag of a NACK: the subject's host refused the packet */
#define PACKET_REFUSED 1

struct packet_head {
	enum packet_type type;
	uint8_t flags;
	uint32_t seq;
	uint64_t from, incarnation; /* of the sender */
	uint64_t subject, subject_incarnation;
};

/* Sends head and updates to addr. to: the member there, or NULL. If it is
 * accused, that accusation comes first. */
void update_send(struct gossip *g, const char *addr, const struct member *to,
		 struct packet_head head);
void update_add(struct gossip *g, struct member *m);
void update_push(struct gossip *g); /* if it is due */

/* ---- packet.c: encoding ------------------------------------------------- */

#define PACKET_VERSION 1
#define PACKET_HEAD 40
#define PACKET_ENTRY 17 /* plus 4 for each accuser */
#define PACKET_ENTRIES_MAX ((GOSSIP_PACKET_MAX - PACKET_HEAD) / PACKET_ENTRY)

struct packet_entry { /* accuser_count 0: the member is alive */
	uint64_t ref, incarnation;
	uint8_t accuser_count, refused_by;
	uint32_t accusers[ACCUSERS_MAX];
};
struct packet {
	struct packet_head head;
	unsigned count;
	struct packet_entry entries[PACKET_ENTRIES_MAX];
};
struct packet_writer {
	uint8_t bytes[GOSSIP_PACKET_MAX];
	size_t len;
};

/* Returns false if any byte of the packet is invalid; ret is then undefined. */
bool packet_read(const void *p, size_t len, struct packet *ret);
void packet_begin(struct packet_writer *w, const struct packet_head *head);
/* Returns false and leaves w unchanged if the entry does not fit. */
bool packet_put(struct packet_writer *w, const struct packet_entry *entry);

#endif
