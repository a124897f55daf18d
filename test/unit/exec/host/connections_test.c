/* connections_test.c - which TCP sockets of a namespace count as open. */
#include "exec/host/connections.h"

#include <netinet/in.h>
#include <sched.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/base.h"
#include "test/t.h"

T(only_a_connection_in_use_is_open)
{
	static const struct sockaddr_in v4 = { AF_INET, .sin_port = 0x5050 };
	static const struct sockaddr_in6 v6 = { AF_INET6, .sin6_port = 0x5151 };
	static const struct {
		const char *name;
		int family;
		const void *addr;
		socklen_t len;
	} rows[] = {
		{ "IPv4", AF_INET, &v4, sizeof(v4) },
		{ "IPv6", AF_INET6, &v6, sizeof(v6) },
	};

	t_unshare(CLONE_NEWNET);
	EQ(system("ip link set lo up"), 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		int server = socket(rows[i].family, SOCK_STREAM, 0);
		int client = socket(rows[i].family, SOCK_STREAM, 0);
		int accepted;
		char byte;

		T_ROW(rows[i].name);
		if (server < 0)
			T_SKIP("ipv6", "this kernel has no IPv6");
		EQ(bind(server, rows[i].addr, rows[i].len), 0);
		EQ(listen(server, 1), 0);
		OK(!connections_are_open(getpid()));
		EQ(connect(client, rows[i].addr, rows[i].len), 0);
		OK(connections_are_open(getpid()));
		accepted = accept(server, NULL, NULL);
		close(client);
		EQ(read(accepted, &byte, 1), 0);
		OK(!connections_are_open(getpid()));
		close(accepted);
		close(server);
	}
}
