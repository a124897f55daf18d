/*
 * health_log.h - the last results of a container's health checks, as docker
 * inspect shows them (State.Health.Log).
 */
#ifndef CORE_AGENT_HEALTH_LOG_H
#define CORE_AGENT_HEALTH_LOG_H

#include "core/base/json.h"

#define HEALTH_LOG_MAX 5
#define HEALTH_OUTPUT_MAX 4096
#define HEALTH_COMPLAINT_MAX 200

struct health_entry {
	int64_t started_at, finished_at; /* wall clock, ns */
	int64_t exit_code;		 /* -1: the check timed out */
	const char *output;
};

/* Oldest entry first. Zero-initialised: empty. */
struct health_log {
	struct health_entry v[HEALTH_LOG_MAX]; /* owns the outputs */
	unsigned count;
};

/* Adds a copy of the entry, dropping the oldest one if the log is full. */
void health_log_add(struct health_log *l, const struct health_entry *entry);
void health_log_clear(struct health_log *l);
void health_log_write(const struct health_log *l, struct json *w);

/* Copies the last line of the last check's output to ret; "" if there is
 * none. */
void health_log_complaint(const struct health_log *l,
			  char ret[HEALTH_COMPLAINT_MAX]);

#endif
