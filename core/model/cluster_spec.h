/* cluster_spec.h - the settings that Docker's API has for a cluster, as a part
 * of objects.h. */
#ifndef CORE_MODEL_CLUSTER_SPEC_H
#define CORE_MODEL_CLUSTER_SPEC_H

#include "core/codec/type.h"
#include "core/model/task_spec.h"

struct orchestration_config {
	struct opt_i64 task_history_limit;
};
struct raft_config {
	uint64_t snapshot_interval;
	struct opt_u64 keep_old_snapshots;
	uint64_t log_entries_for_slow_followers;
	int64_t election_tick;
	int64_t heartbeat_tick;
};
struct dispatcher_config {
	int64_t heartbeat_period_ns;
};
struct external_ca {
	const char *protocol, *url;
	struct kvs options;
	const char *ca_cert; /* PEM: its root; or empty */
};
struct ca_config {
	LIST_OF(struct external_ca)
	external; /* they sign for a root without a key */
	int64_t node_cert_expiry_ns;
	uint64_t force_rotate;
	/* A root certificate and its key that the cluster shall use, PEM.
	 * The key is removed from the spec before that is stored, and never
	 * shown. */
	const char *signing_ca_cert, *signing_ca_key;
};
struct task_defaults {
	struct driver *log_driver;
};
struct encryption_config {
	bool auto_lock_managers;
};
struct cluster_spec {
	const char *name; /* "default" */
	struct kvs labels;
	struct orchestration_config orchestration;
	struct raft_config raft;
	struct dispatcher_config dispatcher;
	struct ca_config ca;
	struct task_defaults task_defaults;
	struct encryption_config encryption;
};

#endif
