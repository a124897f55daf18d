/*
 * metrics.h - the metrics of a node in Prometheus' text format. The caller
 * measures the host; the rest is in the node.
 *
 * Each node reports itself. Only the leader reports what belongs to the whole
 * cluster, so a sum over all nodes is right.
 */
#ifndef CORE_NODE_REQUEST_METRICS_H
#define CORE_NODE_REQUEST_METRICS_H

#include "core/base/buf.h"
#include "core/node/node.h"

struct container_metrics {
	const char *name, *service; /* service: "" if it has none */
	uint64_t cpu_ns, memory_bytes, memory_max_bytes;
	uint64_t received_bytes, sent_bytes;
};
struct host_metrics {
	const struct container_metrics *containers; /* that run */
	size_t container_count;
	uint64_t disk_bytes, disk_free_bytes; /* of the root directory */
};

#define METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"
void node_metrics(struct node *n, const struct host_metrics *host,
		  struct buf *out);

#endif
