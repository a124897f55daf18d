/*
 * encryption.h - the leader tests the hosts before they begin to encrypt.
 *
 * A join that needs encryption is admitted only after the joining host has
 * tested itself. If the other nodes begin to encrypt with it, they are tested
 * too.
 *
 * A cluster that has inherited plain text (core/manager/traffic.h) is switched
 * once its upgrade is finished: all pairs are tested, the setting is stored,
 * and the pairs are tested again with encryption. If that trial fails, the
 * switch is undone, and is left to a user. The cluster object has the progress,
 * so a new leader continues. Plain text is a problem for as long as it lasts.
 */
#ifndef CORE_NODE_ENCRYPTION_H
#define CORE_NODE_ENCRYPTION_H

#include "core/base/err.h"

struct enroll_body;
struct node;

/* addr is the joining host's data path address. Fails with -ENOKEY if the host
 * must test itself first, with -EAGAIN while the other nodes are being tested,
 * and with -EPERM if the join is refused. */
int encryption_admit(struct node *n, const struct enroll_body *b,
		     const char *addr, struct err *e);
/* Receives the result of doctor_test_encryption(). obstacle NULL: it passed. */
void encryption_on_test(struct node *n, const char *obstacle);
void encryption_step(struct node *n);
void encryption_lost(struct node *n); /* this node is no longer the leader */

#endif
