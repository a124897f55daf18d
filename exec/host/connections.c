/* connections.c - see connections.h. */
#include "exec/host/connections.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* No other column has two digits with a leading zero. */
#define ESTABLISHED " 01 "
#define SYN_RECEIVED " 03 "
/* Bounds the daemon's time. A process with that many sockets is in use. */
#define SOCKETS_MAX 1000
#define LISTENING " 0A "
#define IPV4_DIGITS 8

typedef bool match_fn(const char *line, int number);

static bool
table_has(int64_t pid, const char *table, match_fn *matches)
{
	char path[64], line[256];
	bool found = false;
	FILE *f;

	(void)snprintf(path, sizeof(path), "/proc/%lld/net/%s", (long long)pid,
		       table);
	f = fopen(path, "re");
	if (f == NULL)
		return false;
	for (int i = 0;
	     !found && i <= SOCKETS_MAX && fgets(line, sizeof(line), f) != NULL;
	     i++)
		found = matches(line, i);
	(void)fclose(f);
	return found;
}

static bool
is_open(const char *line, int number)
{
	return number == SOCKETS_MAX || strstr(line, ESTABLISHED) != NULL ||
	       strstr(line, SYN_RECEIVED) != NULL;
}

bool
connections_are_open(int64_t pid)
{
	return table_has(pid, "tcp", is_open) ||
	       table_has(pid, "tcp6", is_open);
}

/* The kernel prints an address as words of 32 bits in the host's byte order.
 * The cluster's DNS server listens on loopback in each namespace. */
static bool
is_listening(const char *line, int number)
{
	char digits[4 * IPV4_DIGITS + 1];
	struct in6_addr ip = { 0 };
	size_t words;

	if (number == 0 || strstr(line, LISTENING) == NULL ||
	    sscanf(line, "%*s %32[0-9A-F]", digits) != 1)
		return false;
	words = strlen(digits) / IPV4_DIGITS;
	for (size_t i = words; i > 0; i--) {
		char *word = digits + (i - 1) * IPV4_DIGITS;

		ip.s6_addr32[3 - (words - i)] =
			(uint32_t)strtoul(word, NULL, 16);
		*word = '\0';
	}
	if (words == 1 || IN6_IS_ADDR_V4MAPPED(&ip))
		return ip.s6_addr[12] != IN_LOOPBACKNET;
	return !IN6_IS_ADDR_LOOPBACK(&ip);
}

bool
connections_are_accepted(int64_t pid)
{
	return table_has(pid, "tcp", is_listening) ||
	       table_has(pid, "tcp6", is_listening);
}
