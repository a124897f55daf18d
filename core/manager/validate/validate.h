/*
 * validate.h - checks the specs of services and networks. Uses Docker's message
 * where Docker refuses too, and names the flag where a feature is not supported
 * yet. Pure: reads a spec and the tables.
 */
#ifndef CORE_MANAGER_VALIDATE_VALIDATE_H
#define CORE_MANAGER_VALIDATE_VALIDATE_H

#include "core/base/err.h"
#include "core/model/objects.h"
#include "core/state/state.h"

#define SERVICE_NAME_MAX 63
#define SERVICE_REPLICAS_MAX 10000
#define SERVICE_PORTS_MAX 1000
#define SERVICE_NETWORKS_MAX 64
#define ALIASES_MAX 128 /* per service and network */
#define ALIAS_MAX 253
#define PLACEMENT_PREFERENCES_MAX 8

#define NETWORK_OPTION_MTU "com.docker.network.driver.mtu"
#define NETWORK_OPTION_VNI "com.docker.network.driver.overlay.vxlanid_list"

/* Fails with -EINVAL if the spec is wrong, -EOPNOTSUPP if it needs something
 * that is not supported yet, -ENOENT if it names an unknown network, -ENETDOWN
 * if it needs the ingress network and there is none. An existing service of the
 * same name is assumed to be the one that spec updates. */
int validate_service_spec(const struct state *state,
			  const struct service_spec *spec, struct err *e);

/* Like validate_service_spec(), for a single task. Its templates may use
 * labels, which are the service's. */
int validate_task_spec(const struct state *state, const struct task_spec *spec,
		       const struct kvs *labels, struct err *e);
int validate_mounts(const struct container_spec *c, struct err *e);

/* Checks fixed addresses, links, and followers (core/model/follower.h). */
int validate_endpoints(const struct state *state,
		       const struct service_spec *spec, struct err *e);
/* Checks the networks that a task's spec names by ID or name. */
int validate_attachments(const struct state *state, const struct task_spec *t,
			 struct err *e);
/* Checks the ports of the service called name (NULL: a new one) against those
 * of all other services. */
int validate_ports(const struct state *state, const char *name,
		   const struct service_spec *spec, struct err *e);

/* Checks a network as requested by a user, not what the allocator adds. Fails
 * with -EINVAL or -EOPNOTSUPP; for an overlapping subnet the message names its
 * owner. */
int validate_network(const struct state *state, const struct network *n,
		     struct err *e);

/* Checks a name that must be valid in DNS: letters and digits, with '-' and '_'
 * inside. */
int validate_name(const char *name, struct err *e);
/* A stack's name is a prefix of other names, so it may also end with '-' or
 * '_'. */
int validate_stack_name(const char *name, struct err *e);
/* In a stack, DNS uses the name without the stack prefix, so the full name may
 * be twice as long. It may also contain dots, as in Compose. */
int validate_name_in_stack(const char *name, struct err *e);
/* Checks the name of a service or network with validate_name() or
 * validate_name_in_stack(), depending on its labels. */
int validate_object_name(const char *name, const struct kvs *labels,
			 struct err *e);

/* Fails with "X is not supported yet". */
int validate_later(struct err *e, const char *what);

#endif
