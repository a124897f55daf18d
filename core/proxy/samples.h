/*
 * samples.h - decides when a proxy requests a route's own path from a task, and
 * remembers the statuses. Such a request is a sample. Pure.
 *
 * A task is sampled when it is new, while the leader names its stack as
 * changing, after visitors got errors from it, when another task of the route
 * begins to fail, and while it fails. A task that answers is not polled. Only a
 * 5xx status is a failure, so a path that always gives 404 or 401 is fine.
 *
 * A task that has never answered well gets no visitors while another one does.
 * For a limited time, it is not reported as reached either, so an update keeps
 * the old task.
 */
#ifndef CORE_PROXY_SAMPLES_H
#define CORE_PROXY_SAMPLES_H

#include "core/proxy/stats.h"
#include "core/proxy/table.h"

#define SAMPLE_LATE_MS 500
#define SAMPLE_TIMEOUT_MS 10000

/* Gives t its samples, and takes over what from knows. from may be NULL. */
void samples_inherit(struct proxy_table *t, const struct proxy_table *from);
/* Follows the gates, and holds or releases them. Call it before
 * gates_settle(). */
void samples_settle(struct proxy_table *t);

/* Returns when x should be sent, or UINT64_MAX. */
uint64_t sample_due_ms(const struct proxy_backend *b,
		       const struct task_sample *x);
void sample_note_sent(struct task_sample *x, uint64_t now_ms);
/* Records that the request has had no answer for SAMPLE_LATE_MS. */
void sample_note_late(struct task_sample *x);
/* Records that no connection could be opened, which is not an answer. */
void sample_note_unsent(struct task_sample *x, uint64_t now_ms);
/* status may be SAMPLE_CLOSED or SAMPLE_SILENT. */
void sample_note_status(struct proxy_backend *b, struct task_sample *x,
			uint64_t status, uint64_t now_ms);
/* Takes HAProxy's counters for the task in this backend. */
void sample_note_visitors(struct task_sample *x, const struct stats_line *is);

/* Returns the worst of the latest statuses, or 0 without any. */
uint64_t samples_status(const struct proxy_backend *b);
/* Reports the samples that have not simply succeeded. */
void samples_describe(const struct proxy_table *t, struct arena *a,
		      struct proxy_news *ret);

#endif
