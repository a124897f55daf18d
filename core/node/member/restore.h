/*
 * restore.h - the first phase of "swarm init --restore", before init.c takes
 * over. It collects the content of the backup from the client, and makes sure
 * that no manager of that cluster answers. Nothing is written meanwhile.
 */
#ifndef CORE_NODE_MEMBER_RESTORE_H
#define CORE_NODE_MEMBER_RESTORE_H

#include "core/api/state_backup.h"

struct node;
struct peer_link;

void restore_upload(struct node *n, const struct request *r);
/* Unpacks the upload with this digest, and drops it. */
int restore_take(struct node *n, const char *digest, struct backup *ret,
		 struct err *e);
/* Calls init_probed() in a later step. */
void restore_probe(struct node *n, const struct state *s);

void restore_link_up(struct node *n, struct peer_link *l);
void restore_step(struct node *n);
uint64_t restore_deadline(const struct node *n);
void restore_fini(struct node *n);

#endif
