/*
 * gpus.h - GPUs and other devices that a host describes in the files of the
 * Container Device Interface (CDI). A name is KIND=ID: "nvidia.com/gpu=0".
 *
 * A node lists all its names. Each device that it allows is also a generic
 * resource, under one of its names. The scheduler chooses among these for a
 * request with a count, and the node resolves the other requests.
 */
#ifndef CORE_MODEL_HOST_GPUS_H
#define CORE_MODEL_HOST_GPUS_H

#include "core/model/objects.h"

bool cdi_is_kind(const char *s);
bool cdi_is_name(const char *s);

/* Reads the value of --gpus: "all", "2", "device=0,2", "driver=amd,count=1".
 * These two fail with -EINVAL. */
int gpus_read(const char *text, struct arena *a, struct device_request *ret,
	      struct err *e);
int gpus_check_request(const struct device_request *q, struct err *e);
/* Adds the request that NVIDIA's runtime reads from NVIDIA_VISIBLE_DEVICES,
 * unless c has one. Fails with -EOPNOTSUPP for any other runtime except the
 * default. */
int gpus_of_runtime(const char *runtime, struct container_spec *c,
		    struct arena *a, struct err *e);

/* Returns the kind of the node's devices that q asks for, or NULL. */
const char *gpus_kind(const struct device_request *q,
		      const struct node_description *d);
/* Appends the names that q gives by their IDs on this node. */
void gpus_named(const struct device_request *q,
		const struct node_description *d, struct arena *a,
		struct strings *to);
/* Adds the names of all GPUs of t to the devices of its container. */
void gpus_resolve(struct task *t, const struct node_description *d,
		  struct arena *a);

#endif
