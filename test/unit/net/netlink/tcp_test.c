/* tcp_test.c - which TCP sockets of a namespace count as listeners. */
#include "net/netlink/tcp.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/base.h"
#include "test/t.h"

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
	struct err e;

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
		EQ(nl_tcp_listens(getpid(), &e), 0);
		EQ(listen(fd, 1), 0);
		EQ(nl_tcp_listens(getpid(), &e), rows[i].is_accepting);
		close(fd);
	}
}

T(only_the_namespace_of_the_process_counts)
{
	const struct sockaddr_in any = { .sin_family = AF_INET };
	int until_end[2], fd;
	struct err e;
	pid_t other;
	char byte;

	t_unshare(CLONE_NEWNET);
	fd = socket(AF_INET, SOCK_STREAM, 0);
	EQ(bind(fd, (const void *)&any, sizeof(any)), 0);
	EQ(listen(fd, 1), 0);
	EQ(pipe(until_end), 0);
	other = fork();
	if (other == 0) {
		close(until_end[1]);
		_exit((int)read(until_end[0], &byte, 1));
	}
	t_unshare(CLONE_NEWNET);
	EQ(nl_tcp_listens(other, &e), 1);
	EQ(nl_tcp_listens(getpid(), &e), 0);
	close(until_end[1]);
	EQ(waitpid(other, NULL, 0), other);
	EQ(nl_tcp_listens(other, &e), 0);
	close(until_end[0]);
	close(fd);
}
