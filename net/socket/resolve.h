/*
 * resolve.h - resolves host names: first by /etc/hosts, then by the servers of
 * /etc/resolv.conf. Blocks. The C library's resolver is unusable in a
 * static binary, because it loads the host's NSS modules.
 */
#ifndef NET_SOCKET_RESOLVE_H
#define NET_SOCKET_RESOLVE_H

#include <stdio.h>

#include "core/base/err.h"
#include "net/socket/dns.h"

/* Opened before the first name, so that a confined process can resolve, too.
 * A missing file is NULL. */
struct resolve_files {
	FILE *hosts, *conf;
};
void resolve_open(struct resolve_files *ret);
void resolve_close(struct resolve_files *f);

struct resolved {
	struct ip ips[DNS_ADDRESSES_MAX];
	size_t count;
};

/* Returns addresses of both families, IPv4 first, limited to those that this
 * host has a route to, if there are any. Gives up with -ECANCELED when stop_fd
 * becomes readable or is hung up. Fails with -ENOENT if the name does not
 * exist. */
int resolve_host(const struct resolve_files *f, const char *host, int stop_fd,
		 struct resolved *ret, struct err *e);

/* One question to DNS, without /etc/hosts and search domains. */
struct resolve_ask {
	const char *name;
	enum dns_type type;
	const struct ip *server; /* NULL: those of /etc/resolv.conf */
	int stop_fd;
};
struct resolve_answer {
	struct resolved addresses;
	struct strings texts; /* see dns_texts_read() */
	uint32_t ttl_s;
};
/* Returns false if no server answers. An unknown name has no records. */
bool resolve_records(const struct resolve_files *f,
		     const struct resolve_ask *what, struct arena *a,
		     struct resolve_answer *ret);

#endif
