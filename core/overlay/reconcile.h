/*
 * reconcile.h - brings the kernel's state to the wanted state, for the networks
 * of one node: decides what to do next and receives the result. Pure;
 * net/overlay talks to the kernel, and tests use a model of it.
 *
 * It keeps the wanted facts and the presumed state of the kernel: what was
 * read, and what was done since. After a failure, nothing is done in that space
 * (a network's VXLAN ID; 0 is the host) until it was read again. Failed
 * operations are retried with exponential backoff; everything else continues.
 * All state is read again every RECONCILE_PERIOD_MS.
 *
 * A fact waits for the wanted facts that it depends on: an encrypted SPACE for
 * its GUARD (without which it is never created), the contents of a network for
 * their SPACE, a BACKEND for its SERVICE, a RETURN for its TASK, a POLICY for
 * its STATE. A GUARD stays as long as its encrypted SPACE, a STATE as long as a
 * POLICY uses it. The kernel removes the contents of a SPACE with it, so
 * ADDRESS to RETURN are not removed one by one then, except the TASK of a
 * guest.
 */
#ifndef CORE_OVERLAY_RECONCILE_H
#define CORE_OVERLAY_RECONCILE_H

#include "core/overlay/fact.h"

#define RECONCILE_PERIOD_MS 30000
#define RECONCILE_READ_GAP_MS 100  /* between two reads */
#define RECONCILE_STEP_MAX 4096	   /* operations in a step */
#define RECONCILE_RETRY_MIN_MS 100 /* doubles with each failure, up to */
#define RECONCILE_RETRY_MAX_MS 5000
/* failures until it is reported; retries continue */
#define RECONCILE_TRIES 3

struct reconciler;

struct reconciler *reconciler_new(void);
void reconciler_free(struct reconciler *r); /* r may be NULL */

/* Sets the wanted facts: sorted, each key once, none broken; copied. generation
 * must grow. During a step, the call takes effect after it. */
void reconciler_want(struct reconciler *r, const struct fact *facts,
		     size_t count, uint64_t generation);

/* The same, given as the difference from the last wanted facts. */
void reconciler_change(struct reconciler *r, const struct fact_changes *c,
		       uint64_t generation);

/* Another program changed the kernel's state: read all of it again soon. */
void reconciler_doubt(struct reconciler *r);

enum reconcile_what {
	/* answer with reconciler_found() or reconciler_not_found() */
	RECONCILE_READ = 1,
	RECONCILE_DO, /* answer with reconciler_done() */
};
/*
 * CHANGE: the fact exists with another value, or is incomplete (FACT_BROKEN):
 * give it this value, by whatever operations that takes. A RETURN or RESOLVER
 * for a new process is an ADD, because the old one disappeared with its
 * namespace. So is a RETURN after a change of its TASK, which has a new
 * interface.
 */
enum reconcile_verb { RECONCILE_ADD = 1, RECONCILE_CHANGE, RECONCILE_REMOVE };
struct reconcile_op {
	enum reconcile_verb verb;
	struct fact fact; /* REMOVE: as the kernel has it */
	int code;	  /* result, set by the caller: 0 or -errno */
};
struct reconcile_step {
	enum reconcile_what what;
	/* DO: to be done in this order. Continue after a failure. */
	struct reconcile_op *ops;
	size_t count;
};
/*
 * Returns the next step, or false if there is nothing to do until
 * reconciler_deadline() or another call. Report the result of a step before
 * asking for the next one. ret is valid until then.
 *
 * Order of a step: removals, from the last kind to the first; then additions
 * and changes, from the first kind to the last. Exception: if a SERVICE stays,
 * its BACKENDs are removed or set to weight 0 last, and only if another one
 * with a weight existed before the step: a service that has an active backend
 * before and after a change always has one. Operations that depend on another
 * one of this step wait for the next step.
 */
bool reconciler_next(struct reconciler *r, uint64_t mono_ms,
		     struct reconcile_step *ret);
/* Reports all of our facts that the kernel has: sorted, each key once; copied.
 * An incomplete network has FACT_BROKEN in its SPACE. */
void reconciler_found(struct reconciler *r, const struct fact *facts,
		      size_t count, uint64_t mono_ms);
/* Reports that reading has failed. If only one network cannot be read, report
 * it as broken instead: nothing is done before a first successful read. */
void reconciler_not_found(struct reconciler *r, uint64_t mono_ms);
void reconciler_done(struct reconciler *r, uint64_t mono_ms);
/* mono_ms. 0: immediately; UINT64_MAX: when the result of the step is reported.
 */
uint64_t reconciler_deadline(const struct reconciler *r);

/*
 * Returns the newest generation that the kernel has completely, without other
 * facts of ours, but for those in reconciler_failures() and what depends on
 * them. 0: none yet.
 */
uint64_t reconciler_generation(const struct reconciler *r);
/*
 * Lists the facts that have failed RECONCILE_TRIES times or more, with the last
 * -errno. Fills in up to max and returns how many there are. -EPERM: an
 * encrypted SPACE was wanted without a GUARD. -ESTALE: it was created, but is
 * missing at each read. Facts that wait for a failed one are not listed: a
 * task's interface may be missing because of its network's SPACE.
 */
size_t reconciler_failures(const struct reconciler *r, struct fact *facts,
			   int *codes, size_t max);

#endif
