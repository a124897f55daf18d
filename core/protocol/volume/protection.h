/*
 * protection.h - the labels of a volume that protect it against the loss of its
 * host. They come from the mounts of services, or from "volume create".
 */
#ifndef CORE_PROTOCOL_VOLUME_PROTECTION_H
#define CORE_PROTOCOL_VOLUME_PROTECTION_H

#include "core/model/settings.h"

/* A standby is too old after two intervals plus this margin. */
#define STANDBY_SLACK_NS (30 * NS_PER_S)
/* An implied standby may freeze the tasks for at most 1/N of the time. */
#define IMPLIED_PAUSE_PART 100
/* Tasks count as frozen too often if this many consecutive syncs take this
 * share of their time. */
#define FROZEN_PERCENT 2
#define FROZEN_ROUNDS 6
/* Each block of a standby is verified once per this period. */
#define STANDBY_CHECK_NS (7 * 24 * 3600 * NS_PER_S)

#define LEASE_MS 15000
/* Each clock may run fast or slow by a tenth: chrony slews by a twelfth. */
#define LEASE_PROMISE_MS 18500
/* Replaces LEASE_MS while all is well; see core/node/volumes/lease.h. */
#define LEASE_SHORT_MS 5000

struct protection {
	uint64_t standbys;
	int64_t every_ns;
	bool fails_over; /* to a standby that has lost at most max_loss_ns */
	int64_t max_loss_ns;
	int64_t lease_ns; /* shorter than its label if max_loss_ns needs that */
	int64_t max_pause_ns;	/* of the tasks, for one consistent copy */
	bool is_implied;	/* only by the level of its stack */
	bool has_default_lease; /* which no label sets or caps */
};

/* Fills in the defaults, also for labels that are invalid. */
struct protection protection_of(const struct kvs *labels);
/* Returns the data loss that a takeover may cause even if no sync was late,
 * because the tasks keep writing until their lease expires. */
int64_t protection_least_loss_ns(struct protection p);
/* Returns the longest interval between syncs that keeps automatic failover
 * possible, with a margin for the syncs themselves; INT64_MAX without it. */
int64_t protection_longest_interval_ns(struct protection p);
/* Returns onto plus the entries of labels that begin with "swarm.", in a. */
struct kvs protection_merge(struct kvs onto, const struct kvs *labels,
			    struct arena *a);
/* Returns all other labels. */
struct kvs protection_remove(const struct kvs *labels, struct arena *a);
/* Returns the labels that a node reports, so that a restored copy gets them:
 * all settings, and other labels if they are short. */
struct kvs protection_reported(const struct kvs *labels, struct arena *a);

/* These fail with -EINVAL, also for a label that is unknown, or would have no
 * effect. options are those of the volume's driver. */
int protection_check(const struct kvs *labels, const struct kvs *options,
		     struct err *e);
int protection_check_service(const struct service_spec *spec, struct err *e);

#endif
