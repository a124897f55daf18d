/*
 * dns.h - a stub resolver's use of an answer (core/overlay/dns.h reads it) and
 * of lines of /etc/hosts. Pure; the sockets are in resolve.c.
 */
#ifndef NET_SOCKET_DNS_H
#define NET_SOCKET_DNS_H

#include "core/overlay/dns.h"

#define DNS_NAME_MAX 253 /* in text form */
#define DNS_ANSWER_MAX 4096

/*
 * Appends the addresses of an answer to ret, which already holds *count. Fails
 * with
 * - -EINVAL if it is malformed or answers another query: wait for another one;
 * - -ENOENT if the name does not exist;
 * - -EAGAIN if the server reports an error.
 */
int dns_answer(const uint8_t *p, size_t len, const uint8_t *query,
	       size_t query_len, struct ip ret[DNS_ADDRESSES_MAX],
	       size_t *count);

/* Returns true and the address if a line of /etc/hosts names host. Modifies
 * line. */
bool hosts_line(char *line, const char *host, struct ip *ret);

#endif
