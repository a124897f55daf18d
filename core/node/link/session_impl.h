/* session_impl.h - declarations shared by session.c and session_assigned.c. */
#ifndef CORE_NODE_LINK_SESSION_IMPL_H
#define CORE_NODE_LINK_SESSION_IMPL_H

#include "core/model/net_item.h"
#include "core/node/link/session.h"
#include "core/protocol/registry.h"

#define ACKS_MAX 64 /* waiting for the kernel */

enum session_phase {
	SESSION_NONE = 1,
	SESSION_DIALLING,
	SESSION_ASKED,
	SESSION_OPEN,
};

/* The path to the leader: over a link, or 0 if this node is the leader. */
struct session_path {
	bool there;
	uint64_t link;
};

struct session_peer {
	char node_id[ID_LEN + 1];
	int weight;
	uint64_t tried;	 /* the session's attempt that dialled it last */
	unsigned misses; /* dials whose link did not come up */
};

struct assigned {  /* a task or a network item */
	char *key; /* net_item_key() */
	uint64_t hash;
};
struct taken_item { /* as received */
	struct net_item item;
	uint64_t hash;
	char key[NET_ITEM_KEY_MAX];
};
struct wanted_ack {
	uint64_t ack, generation;
};

struct session {
	enum session_phase phase;
	struct session_path path; /* valid from ASKED on */
	uint64_t attempt;	  /* answers to earlier attempts are ignored */
	uint64_t id;		  /* assigned by the leader; OPEN */
	uint64_t period_ms;
	/* The cluster's trust, as the leader last sent it. */
	const struct registry_hosts *registries;
	struct arena registries_arena;
	/* NONE: time of the next attempt, current backoff. */
	uint64_t at_ms, wait_ms;
	uint64_t until_ms; /* DIALLING */
	/* DIALLING: the link is up, and the certificate is renewed first. */
	bool renews;
	uint64_t beat_ms;  /* OPEN: the next heartbeat */
	uint64_t heard_ms; /* when the leader last answered */
	bool beating;	   /* a heartbeat waits for its answer */
	/* Gossip considers the manager dead: shortens the next heartbeat's
	 * timeout. */
	bool doubted;
	uint32_t refused; /* consecutive refusals */
	/* on workers: the manager in use, and how well each one worked */
	char manager[ID_LEN + 1];
	struct session_peer *peers;
	size_t peer_count, peer_cap;
	uint64_t described; /* describe_hash() of what was last reported */
	struct topic_peer topics;
	uint64_t taken[FEATURES_MAX]; /* versions of the orders */
	enum disk_level disk_sent;
	int volumes_sent; /* enum volumes_level */
	/* task statuses */
	uint64_t batch_last, batch_floor, report_ms;
	uint32_t statuses_open;
	/* the assigned set: session_assigned.c */
	bool has_set;
	uint64_t number; /* of the last ASSIGN */
	struct assignment_sum sum;
	struct assigned *set; /* sorted by key */
	size_t set_count, set_cap;
	bool has_view; /* see session_has_set() */
	/* a full set that arrives in several messages */
	const struct task **parts;
	size_t part_count, part_cap;
	struct taken_item *items; /* in items_arena */
	struct arena items_arena;
	size_t item_count, item_cap, item_bytes;
	/* acknowledgements to send once the kernel is up to date */
	struct wanted_ack acks[ACKS_MAX];
	size_t ack_count;
	uint64_t applied; /* generation that the kernel has */
};

/* session.c: starts a new session immediately. */
void session_again(struct node *n);

/* session_assigned.c */
void assigned_fini(struct session *s);
void assigned_lost(struct session *s); /* the session ended */
/* Returns a hash of describe_fill()'s result. */
uint64_t describe_hash(struct node *n);

/* ---- session_choice.c ---- */

/* Selects s->manager. Returns false if there is no manager to dial. */
bool choice_next(struct node *n, struct session *s,
		 char ret_addr[LINK_ADDR_MAX]);
/* Report events for s->manager: its link is up, it has opened a session, or it
 * has failed. */
void choice_reached(struct session *s);
void choice_worked(struct session *s);
void choice_failed(struct session *s);
/* A user has given this manager's address. */
void choice_prefer(struct session *s, const char *node_id);

#endif
