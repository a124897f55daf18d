/* connections_test.c - which TCP sockets of a namespace count as open. */
#include "exec/host/connections.h"

#include <arpa/inet.h>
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

T(a_listener_on_loopback_accepts_no_other_task)
{
	static const struct {
		const char *address;
		bool is_accepting;
	} rows[] = { { "127.0.0.11", false },
		     { "0.0.0.0", true },
		     { "::1", false },
		     { "::ffff:127.0.0.1", false },
		     { "::", true } };

	t_unshare(CLONE_NEWNET);
	EQ(system("ip link set lo up"), 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct sockaddr_in v4 = { .sin_family = AF_INET };
		struct sockaddr_in6 v6 = { .sin6_family = AF_INET6 };
		const bool is_v4 =
			inet_pton(AF_INET, rows[i].address, &v4.sin_addr) == 1;
		int fd = socket(is_v4 ? AF_INET : AF_INET6, SOCK_STREAM, 0);

		T_ROW(rows[i].address);
		if (fd < 0)
			T_SKIP("ipv6", "this kernel has no IPv6");
		(void)inet_pton(AF_INET6, rows[i].address, &v6.sin6_addr);
		EQ(is_v4 ? bind(fd, (const void *)&v4, sizeof(v4))
			 : bind(fd, (const void *)&v6, sizeof(v6)),
		   0);
		OK(!connections_are_accepted(getpid()));
		EQ(listen(fd, 1), 0);
		EQ(connections_are_accepted(getpid()), rows[i].is_accepting);
		close(fd);
	}
}
