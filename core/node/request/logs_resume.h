/*
 * logs_resume.h - keeps a client's log stream going when the leader changes.
 *
 * The client's manager asks the leader, which may be itself, for frames with
 * timestamps and details. It tracks the position in each task's log, and
 * forwards the lines in the format that the client wants. If the leader is
 * lost, it asks the next leader for a stream that starts earlier, and skips the
 * lines that the client already has.
 */
#ifndef CORE_NODE_REQUEST_LOGS_RESUME_H
#define CORE_NODE_REQUEST_LOGS_RESUME_H

#include "core/base/buf.h"
#include "core/node/node.h"

/* A leader's last frame. Managers of other releases send it, too. */
#define RESUME_CUT                                                             \
	"the manager that sent this is no longer the leader: try again"

/* Returns the request to handle in place of q, valid for this step; q itself
 * unless it asks for the logs of tasks in a cluster of several nodes. */
const struct request *resume_begin(struct node *n, const struct request *q);
bool resume_has(const struct node *n, uint64_t request_id);

/* These see each answer to a local client. They return true if they have
 * handled it; otherwise the caller sends it. */
bool resume_on_piece(struct node *n, uint64_t request_id, enum stream_kind kind,
		     struct bytes piece);
bool resume_on_end(struct node *n, uint64_t request_id);
bool resume_on_reply(struct node *n, uint64_t request_id, int status);
/* The leader was lost, perhaps in the middle of a frame. */
bool resume_on_cut(struct node *n, uint64_t request_id);

void resume_gone(struct node *n, uint64_t request_id);
void resume_init(struct node *n);
void resume_step(struct node *n);
void resume_fini(struct node *n);

#endif
