/*
 * history.h - the history of each stack (core/model/stack_entry.h).
 *
 *  1. Each request that changes a stack's specifications writes an entry in the
 *     same transaction, and changes the newest one. So two such requests never
 *     both succeed on the same tables (record.c).
 *  2. The leader decides how an entry ends, by the rules of the commands that
 *     wait for a service (judge.c).
 *  3. A rollback is a new entry. It takes specifications, images and secrets
 *     from the tables alone (rollback.c).
 *
 * While a manager may have release 0.3.0, core/api/stack/undo.c notes one step
 * instead. That step becomes entry 0 when the history begins.
 */
#ifndef CORE_HISTORY_HISTORY_H
#define CORE_HISTORY_HISTORY_H

#include "core/api/feature_node.h"
#include "core/base/id.h"
#include "core/model/stack_entry.h"
#include "core/protocol/stack.h"
#include "core/progress/progress_view.h"

extern const struct feature history_feature;

struct entries {
	const struct stack_entry **v; /* the oldest first */
	uint32_t count;
};
struct entries history_entries(const struct state *s, const char *stack,
			       struct arena *a);
/* Returns 0 if the stack has no entry. */
uint64_t history_newest(const struct state *s, const char *stack);
/* Returns whether the transaction of c adds its changes to e. */
bool history_is_joined(const struct control *c, const struct stack_entry *e);
/* Writes an ID that two concurrent requests both choose, so that one of them is
 * decided again. */
void history_id(const char *stack, uint64_t x, uint64_t y,
		char ret[ID_LEN + 1]);
/* Returns "ann@manager1", in c->a. */
const char *history_author(const struct control *c);

/* ---- capture.c ----------------------------------------------------------- */

/* Returns the stack as it is now, with the secrets and configs that it uses
 * from outside. The result is in a, and points into the tables. */
struct stack_state capture_stack(const struct state *s, const char *stack,
				 struct arena *a);
/* Returns the stack as it would be after a rollback by these notes. The result
 * is in a, and points into both. */
struct stack_state capture_before(const struct stack_state *now,
				  const struct stack_undo *u, struct arena *a);
/* Returns whether all its services have proved to work. */
bool capture_is_settled(const struct state *s, const struct stack_state *now);
/* Returns whether the state names other data for o than o has now. */
bool capture_has_old_data(const struct stack_state *state,
			  const struct content_owner *o);
/* Replaces that data. The state belongs to an object that is being changed. */
void capture_forget(struct stack_state *state, const struct content_owner *o,
		    struct arena *a);
/* Returns the secret or config whose old data c is to forget, or NULL. */
const struct content_owner *capture_forgotten(const struct control *c);

/* ---- rollback.c ---------------------------------------------------------- */

/* Decides the request c as the return of the stack c->r->target to a state. */
void rollback_to_state(struct control *c, const struct stack_state *to);
/* Returns the index of the last entry that is no scaling. all is not empty. */
uint32_t rollback_last_change(struct entries all);
/* Returns the entry that a rollback without a number goes to: the last one that
 * worked before the last change, or else the oldest. NULL: there is none. */
const struct stack_entry *rollback_target(struct entries all);
void rollback_request(struct control *c);

/* ---- for the row --------------------------------------------------------- */

void record_changes(struct control *c, struct stack_answer *said);
/* Deletes the entries that are not to be kept beside a new one. */
void retention_apply(struct edits *e, struct entries all, struct arena *a);

struct judge {
	struct map clocks; /* "ENTRY/SERVICE" -> struct progress_clock */
	struct arena arena;
	uint64_t next_ms;
	uint64_t slow_ms; /* the next look at large entries that are starting */
	bool is_busy;	  /* an entry was running at the last look */
};
void judge_step(struct controllers *m, struct plan *p);
bool judge_changed(struct controllers *m, const struct change *c);
struct verdict_of_entry {
	enum progress_state state;
	const char *why;
	bool is_overtaken, is_untried;
};
/* Judges one service for the object e, which awaits it. */
struct verdict_of_entry judge_service(struct judge *j, struct plan *p,
				      const struct object *e,
				      const struct service *s);
void judge_init(void *state);
void judge_fini(void *state);

#endif
