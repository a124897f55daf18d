/*
 * text.h - parses values that service flags and compose files have in common,
 * like Docker's client. Results are in the arena. The functions that return an
 * int fail with -EINVAL and a reason.
 */
#ifndef CORE_MODEL_TEXT_H
#define CORE_MODEL_TEXT_H

#include "core/model/objects.h"

#define WORDS_MAX 1024	    /* in a command line */
#define PORT_RANGE_MAX 1024 /* ports in a range like "8000-8100:80-180" */

struct ports {
	struct port_config *v;
	uint32_t count;
};

/* 8080:80/tcp, 8000-8009:80-89, 127.0.0.1:8080:80, [::1]::80 */
int text_to_short_ports(const char *s, struct arena *a, struct ports *ret,
			struct err *e);
/* Removes the brackets of "[::1]". Returns NULL for all addresses. */
const char *text_to_host_ip(const char *s, struct arena *a);
bool text_to_port(const char *s, uint64_t *ret); /* 1 to 65535 */
int text_to_protocol(const char *s, int *ret, struct err *e);
/* A placeholder for the address of the host that runs the task. */
#define HOST_GATEWAY "host-gateway"
/* Converts "host:ip" to "ip host", the format of the API. */
int text_to_host(const char *s, struct arena *a, const char **ret,
		 struct err *e);
/* Splits a command line into words, with quotes and backslashes as in sh. */
int text_to_words(const char *s, struct arena *a, struct strings *ret,
		  struct err *e);
/* Converts "net_admin" to "CAP_NET_ADMIN". ALL is unchanged. */
const char *capability_name(const char *s, struct arena *a);
/* Converts a number of CPUs, "1.5", to 1e-9 CPUs. */
int text_to_nano(const char *s, int64_t *ret, struct err *e);

/* Removes repeated slashes, "." and "..". Returns NULL if path is not
 * absolute. */
const char *path_clean(const char *path, struct arena *a);
/* Returns whether path is the folder or lies in it. Both are clean. */
bool path_is_within(const char *path, const char *folder);

/* A bind source that the node provides: see core/protocol/overview.h. */
#define OVERVIEW_SOURCE "/run/swarm/overview.sock"

#endif
