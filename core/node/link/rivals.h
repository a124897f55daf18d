/*
 * rivals.h - how a manager resolves a conflict between two daemons that claim
 * to be the same node (core/node/member/claim.h). Only core/node uses it.
 *
 * Each manager compares the tokens on its links to other managers, and the
 * leader also compares those of the sessions. A new token waits while the
 * previous one still has a link or a session, and both are challenged. If both
 * answer, one is a clone, and is notified. Otherwise the daemon was restarted,
 * and the silent one is dropped. None of this is stored in the tables.
 */
#ifndef CORE_NODE_LINK_RIVALS_H
#define CORE_NODE_LINK_RIVALS_H

#include "core/node/member/claim.h"

#define RIVALS_FORGET_MS 30000 /* forget a clone that is silent this long */

struct control_env;

struct node_rivals {
	struct list contests, clones;
	size_t clone_count;
};

/* These return true if the link or the message must not be used. */
bool rivals_hold_link(struct node *n, struct peer_link *l,
		      const struct claim_body *claim);
bool rivals_hold_session(struct node *n, const struct sender *from,
			 const struct message *m);
/* Returns true if another daemon has the session of the sender's node. */
bool rivals_is_other(struct node *n, const struct sender *from,
		     const struct message *m);

/* Returns false if m answers no challenge of this manager. */
bool rivals_take_answer(struct node *n, const struct sender *from,
			const struct message *m);
void rivals_on_claim(struct node *n, const struct sender *from,
		     const struct message *m);
/* Tells the daemon with that token that it is a clone. */
void rivals_dismiss(struct node *n, const struct route *to, uint64_t token,
		    const char *original);
/* Adds the clones that have made contact recently. */
void rivals_fill_env(struct node *n, struct control_env *env);

void rivals_init(struct node *n);
void rivals_step(struct node *n);
uint64_t rivals_deadline(const struct node *n);
void rivals_fini(struct node *n);

#endif
