/* connections.c - see connections.h. */
#include "exec/host/connections.h"

#include <stdio.h>
#include <string.h>

/* No other column has two digits with a leading zero. */
#define ESTABLISHED " 01 "
#define SYN_RECEIVED " 03 "
/* Bounds the daemon's time. A process with that many sockets is in use. */
#define SOCKETS_MAX 1000

static bool
has_open(int64_t pid, const char *table)
{
	char path[64], line[256];
	bool found = false;
	FILE *f;

	(void)snprintf(path, sizeof(path), "/proc/%lld/net/%s", (long long)pid,
		       table);
	f = fopen(path, "re");
	if (f == NULL)
		return false;
	for (int i = 0; !found && fgets(line, sizeof(line), f) != NULL; i++)
		found = i == SOCKETS_MAX || strstr(line, ESTABLISHED) != NULL ||
			strstr(line, SYN_RECEIVED) != NULL;
	(void)fclose(f);
	return found;
}

bool
connections_are_open(int64_t pid)
{
	return has_open(pid, "tcp") || has_open(pid, "tcp6");
}
