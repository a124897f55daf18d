/*
 * system_task.h - what a node gives to a system task, and to no other: see
 * core/manager/system/system.h.
 */
#ifndef CORE_PROTOCOL_SYSTEM_TASK_H
#define CORE_PROTOCOL_SYSTEM_TASK_H

/* Sources of bind mounts: */
#define SYSTEM_SOURCE_CACHE "cache:" /* ROOT/cache/FEATURE */
/* The data of a copy of a volume. Its struct volume_fact follows, in JSON. For
 * an incoming copy that is "complete": the directory that has its marks. */
#define SYSTEM_SOURCE_COPY "copy:"
/* An API socket. It is followed by the number of the only operation that it
 * serves, or 0 for all. */
#define SYSTEM_SOURCE_API "api:"
#define SYSTEM_SOURCE_TEXT "text:" /* a file, whose content follows */

/* Paths in the container. */
#define SYSTEM_PROGRAM "/sbin/docker-init" /* this program */
#define SYSTEM_SOCKET "/run/swarm/swarm.sock"
#define SYSTEM_ORDER "/run/secrets/order"

#endif
