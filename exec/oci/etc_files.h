/* etc_files.h - generates /etc/hosts, /etc/hostname and /etc/resolv.conf of a
 * container. Pure: the host's files are passed as text. */
#ifndef EXEC_OCI_ETC_FILES_H
#define EXEC_OCI_ETC_FILES_H

#include "core/base/buf.h"
#include "core/model/objects.h"

#define ETC_BYTES_MAX (256U << 10)

struct etc_request {
	bool host_network; /* the container uses the host's files */
	/* content of the host's file; "" if there is none */
	const char *host;
	/* the container's address in CIDR notation, or NULL */
	const char *address;
	const char *hostname;
	/* the only server, which forwards requests; or NULL */
	const char *nameserver;
	const struct container_spec *spec;
};

void etc_hosts(const struct etc_request *q, struct buf *out);
void etc_resolv_conf(const struct etc_request *q, struct buf *out);
/* Returns whether that is a copy of the host's file. */
bool etc_copies_resolver(const struct etc_request *q);
/* For recognizing a file that has changed. Returns 0 if text is empty. */
uint64_t etc_hash(const struct buf *text);

#endif
