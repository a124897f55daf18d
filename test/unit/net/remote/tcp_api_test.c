/* tcp_api_test.c - both sides of a door, with certificates of openssl. Without
 * that, it is skipped. */
#include "net/remote/tcp_api.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "test/t.h"

#define DATA_LEN 3000000

#define AUTHORITY(name)                                                        \
	"openssl ecparam -genkey -name prime256v1 -out " name "-key.pem && "   \
	"openssl req -x509 -new -key " name "-key.pem -subj /CN=" name         \
	" -days 2 -out " name ".pem && "
#define SIGNED(name, ca, key, use)                                             \
	key " -out " name "-key.pem && openssl req -new -key " name            \
	    "-key.pem -subj /CN=" name " -out csr && printf "                  \
	    "'subjectAltName=IP:127.0.0.1\\n" use "' >ext && openssl x509 "    \
	    "-req -in csr -days 2 -CA " ca ".pem -CAkey " ca                   \
	    "-key.pem -CAcreateserial -extfile ext -out " name ".pem && "
#define EC "openssl ecparam -genkey -name prime256v1"
#define RSA "openssl genrsa"

static const char make[] = "{ " AUTHORITY("ca") AUTHORITY("other")
	SIGNED("server", "ca", RSA, "extendedKeyUsage=serverAuth")
		SIGNED("client", "ca", EC,
		       "extendedKeyUsage="
		       "clientAuth") //
	SIGNED("plain", "ca", RSA, "")
		SIGNED("stranger", "other", EC, "") "true; } >/dev/null 2>&1";

static struct tls_files
files(const char *name, const char *ca)
{
	static char text[3][64];
	static const char *const ends[] = { "", "", "-key" };
	const char *names[] = { ca, name, name };

	for (size_t i = 0; i < ARRAY_LEN(ends); i++)
		snprintf(text[i], sizeof(text[i]), "%s%s.pem", names[i],
			 ends[i]);
	return (struct tls_files){ text[0], text[1], text[2] };
}

/* Answers one client with what it sends, after the end of its data. */
static void
echo(int listener)
{
	struct tls_files f = files("server", "ca");
	char *data = mem_new(DATA_LEN);
	size_t len = 0, sent = 0;
	struct err e;
	ssize_t n = 1;
	int ends[2], client = accept(listener, NULL, NULL);

	if (client < 0 || socketpair(AF_UNIX, SOCK_STREAM, 0, ends) < 0)
		_exit(1);
	if (fork() == 0) {
		close(ends[1]);
		_exit(tcp_api_answer(&f, client, ends[0], NULL, &e) < 0);
	}
	close(ends[0]);
	close(client);
	for (; n > 0 && len < DATA_LEN; len += (size_t)(n > 0 ? n : 0))
		n = read(ends[1], data + len, DATA_LEN - len);
	if (n > 0 && read(ends[1], data, 1) != 0)
		_exit(1);
	for (n = 1; n > 0 && sent < len; sent += (size_t)(n > 0 ? n : 0))
		n = send(ends[1], data + sent, len - sent, MSG_NOSIGNAL);
	_exit(0);
}

/* Returns a socket with a free port of this host. */
static int
bind_own(struct sockaddr_in *ret)
{
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	socklen_t len = sizeof(*ret);

	*ret = (struct sockaddr_in){ .sin_family = AF_INET,
				     .sin_addr = { htonl(INADDR_LOOPBACK) } };
	OK(bind(fd, (struct sockaddr *)ret, len) == 0);
	OK(getsockname(fd, (struct sockaddr *)ret, &len) == 0);
	return fd;
}

static pid_t
start(char host[64])
{
	struct sockaddr_in sa;
	int fd = bind_own(&sa);
	pid_t pid;

	OK(listen(fd, 1) == 0);
	snprintf(host, 64, "tcp://127.0.0.1:%u", ntohs(sa.sin_port));
	pid = fork();
	if (pid == 0)
		echo(fd);
	close(fd);
	return pid;
}

/* Sends all, ends this direction, and gets all back. */
static void
talk(int fd)
{
	char *data = mem_new(DATA_LEN), *got = mem_new(DATA_LEN);
	size_t sent = 0, len = 0;
	ssize_t n;

	for (size_t i = 0; i < DATA_LEN; i++)
		data[i] = (char)(i * 2654435761U >> 13);
	while (sent < DATA_LEN) {
		n = send(fd, data + sent, DATA_LEN - sent, MSG_NOSIGNAL);
		OK(n > 0);
		sent += (size_t)n;
	}
	OK(shutdown(fd, SHUT_WR) == 0);
	while (len < DATA_LEN) {
		n = read(fd, got + len, DATA_LEN - len);
		OK(n > 0);
		len += (size_t)n;
	}
	OK(read(fd, got, 0) == 0);
	OK(memcmp(data, got, DATA_LEN) == 0);
	mem_free(data);
	mem_free(got);
}

T(a_door_opens_for_certificates_of_its_authority)
{
	static const struct {
		const char *name, *ca, *why;
	} rows[] = {
		{ "client", "ca", NULL },
		{ "plain", "ca", NULL },
		{ "server", "ca", "it refuses this host's client certificate" },
		{ "stranger", "ca",
		  "it refuses this host's client certificate" },
		{ "client", "other", "its certificate is not from a CA" },
	};
	char dir[] = "/tmp/door-XXXXXX", line[64], host[64];

	t_needs_program("openssl");
	OK(mkdtemp(dir) != NULL && chdir(dir) == 0);
	EQ(system(make), 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct tls_files f = files(rows[i].name, rows[i].ca);
		pid_t pid = start(host);
		struct err e = { 0 };
		int fd = tcp_api_connect(host, &f, &e);

		T_ROW(rows[i].name);
		EQ(fd < 0, rows[i].why != NULL);
		if (fd >= 0) {
			talk(fd);
			close(fd);
		} else {
			OK(strstr(e.msg, rows[i].why) != NULL);
		}
		EQ(waitpid(pid, NULL, 0), pid);
	}
	OK(chdir("/") == 0);
	snprintf(line, sizeof(line), "rm -r %s", dir);
	EQ(system(line), 0);
}

/* The port is this test's own, and nothing listens there. */
T(mistakes_are_found_before_connecting)
{
	static const struct tls_files missing = { "/no/ca", "/no/c", "/no/k" };
	static const struct {
		const char *format;
		const struct tls_files *f;
		int code;
	} rows[] = {
		{ "tcp://127.0.0.1:%ux", NULL, -EINVAL },
		{ "tcp://127.0.0.1:%u/path", NULL, -EINVAL },
		{ "tcp://127.0.0.1:%u", &missing, -ENOENT },
		{ "tcp://127.0.0.1:%u", NULL, -ECONNREFUSED },
	};
	struct sockaddr_in sa;
	int fd = bind_own(&sa);

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char host[64];
		struct err e;

		T_ROW(rows[i].format);
		snprintf(host, sizeof(host), rows[i].format,
			 ntohs(sa.sin_port));
		EQ(tcp_api_connect(host, rows[i].f, &e), rows[i].code);
	}
	close(fd);
}
