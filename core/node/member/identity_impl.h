/* identity_impl.h - declarations shared by identity.c and identity_renew.c. */
#ifndef CORE_NODE_MEMBER_IDENTITY_IMPL_H
#define CORE_NODE_MEMBER_IDENTITY_IMPL_H

#include "core/node/member/identity.h"
#include "core/node/member/identity_addr.h"

struct identity {
	struct certificate certificate; /* in arena, which is wiped */
	struct arena arena;
	struct addresses addresses; /* in addresses_arena */
	struct arena addresses_arena;
	struct addr addr; /* the current meaning of addresses */
	struct known_managers managers;
	struct arena managers_arena;

	/* The previous certificate. It is reported to the managers until the
	 * new one is on disk with batch reported_seq; 0 means that it is
	 * already on disk. */
	struct certificate reported;
	struct arena reported_arena; /* wiped */
	uint64_t reported_seq;

	bool used;	      /* the driver has the certificate */
	bool was_expired;     /* had expired at the last check */
	uint64_t describe_ms; /* when to report it to the managers */

	/* the manager's port */
	bool listening; /* the port should be open */
	/* When to retry; UINT64_MAX: the order was sent. */
	uint64_t listen_at_ms;

	/* Each is cleared when its cause is resolved. */
	struct err addr_trouble, listen_trouble, lock_trouble;

	/* versions of the objects that were last evaluated */
	uint64_t seen_cluster, seen_node, seen_nodes;
	bool renew_known;
	uint64_t renew_seen;

	/* renewal */
	int64_t renew_at_ns; /* wall clock */
	bool renew_wanted;   /* renew now, regardless of renew_at_ns */
	uint64_t renew_again_ms, renew_wait_ms;
	uint64_t renew_order, renew_call; /* in progress; 0: none */
	struct arena renew_arena;	  /* holds the new key; wiped */
	struct bytes renew_key;

	/* autolock: the key that encrypts the store, and its successor */
	bool locked;
	uint8_t lock[32], lock_next[32];
	size_t lock_next_len;
	uint64_t lock_order, lock_at_ms;
};

/* The certificate changed: schedules its renewal. */
void renew_plan(struct node *n);
void renew_now(struct node *n);
void renew_stop(struct node *n);
void renew_tick(struct node *n);
uint64_t renew_deadline(const struct node *n);

/* Copies the addresses, without resolving or storing them. */
void identity_set_addresses(struct node *n, const struct addresses *a);

#endif
