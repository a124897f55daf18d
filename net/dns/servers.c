/*
 * servers.c - the DNS servers to forward to: the task's own, or the host's from
 * resolv.conf(5), which is read again when it changes. Of its options only
 * "rotate" is used; "timeout" and "attempts" are meant for clients that wait
 * longer before they ask the next server.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <net/if.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "net/dns/dns_impl.h"
#include "core/overlay/resolv_conf.h"

#define DNS_PORT 53
#define FILE_MAX 16384
#define WORD_MAX 63
#define RESOLVER_IP UINT32_C(0x7f00000b) /* 127.0.0.11 */

/* A link-local address names its interface, by name or number: fe80::1%eth0. */
static bool
read_v6(char *text, struct sockaddr_in6 *ret)
{
	char *percent = strchr(text, '%');
	uint64_t number;

	if (percent != NULL) {
		*percent = '\0';
		ret->sin6_scope_id = if_nametoindex(percent + 1);
		if (ret->sin6_scope_id == 0 &&
		    str_to_u64(percent + 1, &number) && number <= INT32_MAX)
			ret->sin6_scope_id = (uint32_t)number;
	}
	return inet_pton(AF_INET6, text, &ret->sin6_addr) == 1;
}

static void
add(struct dns_servers *s, const char *text)
{
	struct sockaddr_in v4 = { .sin_family = AF_INET,
				  .sin_port = htons(DNS_PORT) };
	struct sockaddr_in6 v6 = { .sin6_family = AF_INET6,
				   .sin6_port = htons(DNS_PORT) };
	char copy[WORD_MAX + 1];

	if (s->count >= DNS_SERVERS_MAX || strlen(text) > WORD_MAX)
		return;
	memcpy(copy, text, strlen(text) + 1);
	if (inet_pton(AF_INET, text, &v4.sin_addr) == 1)
		memcpy(&s->v[s->count++], &v4, sizeof(v4));
	else if (read_v6(copy, &v6)) {
		memcpy(&s->v[s->count++], &v6, sizeof(v6));
		s->is_missing_link |=
			strchr(text, '%') != NULL && v6.sin6_scope_id == 0;
	}
}

void
dns_servers_guest(struct dns *d, struct dns_servers *ret)
{
	const struct dns_servers *host = dns_servers_host(d);
	struct sockaddr_in own = { .sin_family = AF_INET,
				   .sin_port = htons(DNS_PORT),
				   .sin_addr = { htonl(RESOLVER_IP) } };

	*ret = (struct dns_servers){ .count = host->count + 1 };
	memcpy(&ret->v[0], &own, sizeof(own));
	memcpy(&ret->v[1], host->v, host->count * sizeof(host->v[0]));
}

/* Skip our own address in a task's list of servers: it would cause a loop. */
static bool
is_ourselves(const char *text)
{
	struct in_addr v4;

	return inet_pton(AF_INET, text, &v4) == 1 &&
	       ntohl(v4.s_addr) == RESOLVER_IP;
}

void
dns_servers_read(const struct strings *given, struct dns_servers *ret)
{
	*ret = (struct dns_servers){ 0 };
	for (uint32_t i = 0; i < given->count; i++)
		if (!is_ourselves(given->v[i]))
			add(ret, given->v[i]);
}

/* Without a server in the file, the default is one on this host. */
static void
read_file(int fd, struct dns_servers *s)
{
	char text[FILE_MAX];
	ssize_t n = read(fd, text, sizeof(text) - 1);
	owned(arena_fini) struct arena a = { 0 };
	struct resolv_conf c;

	text[n < 0 ? 0 : n] = '\0';
	c = resolv_conf_read(text, &a);
	*s = (struct dns_servers){ .rotate =
					   strings_has(&c.options, "rotate") };
	for (uint32_t i = 0; i < c.nameservers.count; i++)
		add(s, c.nameservers.v[i]);
	if (s->count == 0)
		add(s, "127.0.0.1");
}

static bool
is_same_file(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino &&
	       a->st_size == b->st_size &&
	       a->st_mtim.tv_sec == b->st_mtim.tv_sec &&
	       a->st_mtim.tv_nsec == b->st_mtim.tv_nsec;
}

/* If the file is missing, as it may be for a moment, the last known servers
 * stay. */
const struct dns_servers *
dns_servers_host(struct dns *d)
{
	struct stat now;
	int fd;

	if (d->host.count == 0) /* the file never existed */
		add(&d->host, "127.0.0.1");
	if (stat(d->resolv_conf, &now) < 0 ||
	    (is_same_file(&now, &d->host_as_read) && !d->host.is_missing_link))
		return &d->host;
	fd = open(d->resolv_conf, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return &d->host;
	if (fstat(fd, &now) == 0) {
		read_file(fd, &d->host);
		d->host_as_read = now;
	}
	close(fd);
	return &d->host;
}

void
dns_servers_turn(struct dns *d, struct dns_servers *ret)
{
	const struct dns_servers *host = dns_servers_host(d);
	size_t first = host->rotate ? d->turn++ : 0;

	*ret = *host;
	for (size_t i = 0; i < host->count; i++)
		ret->v[i] = host->v[(first + i) % host->count];
}
