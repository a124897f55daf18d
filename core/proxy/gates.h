/*
 * gates.h - tracks the health of a proxy's connections to tasks. Pure.
 *
 * The driver probes each gate in turn. A gate opens when it first responds. It
 * closes when its check fails, unless no other gate of its backend works: in
 * that case the fault may be on this host, and pooled connections may still
 * work.
 *
 * The kernel accepts connections even for a program that hangs or is still
 * loading. A new task is therefore sent a test request, called a question
 * (greeting.h). So is a task that has answered none of its latest requests. If
 * it does not answer, its gate is also closed.
 */
#ifndef CORE_PROXY_GATES_H
#define CORE_PROXY_GATES_H

#include "core/proxy/table.h"

/* Sets the interval of each gate's check. Call it before gate_due_ms(). */
void gates_pace(struct proxy_table *t);
uint64_t gate_due_ms(const struct proxy_gate *g);
/* code is 0 if the task has accepted the connection, or -errno. */
void gate_note(struct proxy_gate *g, int code, uint64_t now_ms);
/* Takes the sums of HAProxy's counters for g. */
void gate_note_requests(struct proxy_gate *g, uint64_t begun,
			uint64_t answered);
/* Returns when g should be sent a question, or UINT64_MAX. */
uint64_t gate_question_ms(const struct proxy_gate *g);
/* Records that a question could not be sent, which does not count as an
 * answer. */
void gate_note_unsent(struct proxy_gate *g, uint64_t now_ms);
/* Call it when g was asked, and again while it returns true. answer is NULL
 * while there is none, and empty if the connection has ended. */
bool gate_note_question(struct proxy_gate *g, const struct bytes *answer,
			uint64_t now_ms);
/* Returns when to look for the answer at the latest, or UINT64_MAX. */
uint64_t gate_look_ms(const struct proxy_gate *g, uint64_t now_ms);
/* Returns whether the task accepts connections, and does not hang. */
bool gate_responds(const struct proxy_gate *g);
/* Opens and closes gates. Returns whether any has changed. */
bool gates_settle(struct proxy_table *t);
/* Returns whether the task was lost with its host, and its requests still have
 * to be aborted. */
bool gate_is_lost(const struct proxy_gate *g);

/* Fills in the task information of r, except for the released tasks. Returns
 * when that information next changes through the passage of time, or
 * UINT64_MAX. */
uint64_t gates_describe(const struct proxy_table *t, uint64_t now_ms,
			struct arena *a, struct proxy_report *r);

/* Returns whether the task may stop. sessions is HAProxy's list of them. */
bool drain_is_over(struct proxy_drain *d, const char *sessions,
		   uint64_t now_ms);
/* Returns whether a request has run for two seconds, and is not a tunnel. */
bool sessions_have_long_request(const char *sessions);

#endif
