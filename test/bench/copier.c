/*
 * copier.c - for test/bench/volumes: one transfer between two processes, over
 * the nodes' TLS on loopback. Prints the seconds, the bytes that differed,
 * those on the wire, the peak memory of each side in KiB, and the processor
 * seconds for making a CA and a certificate, which a node has already.
 *
 *   copier round|final SOURCE/_data COPY   a round of the copier
 *   copier standby SOURCE/_data COPY       the same for a standby
 *   copier link BYTES -                    bytes from memory, to nowhere
 *   copier file SOURCE COPY                one file, written and synced
 */
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "exec/copier/copier.h"
#include "exec/copier/mirror/mirror.h"
#include "exec/os/clock.h"
#include "exec/os/confine.h"
#include "exec/os/fs.h"
#include "net/socket/listen.h"
#include "net/tls/cert.h"
#include "net/tls/chain.h"
#include "net/tls/stream.h"
#include "net/tls/suites.h"

static struct tls_identity *identity;
static struct stream stream = { .stop_fd = -1, .silence_ms = -1 };
static struct err e;
static char part[256 << 10];

_Noreturn void
check_failed(const char *file, int line, const char *what)
{
	fprintf(stderr, "%s:%d: %s: %s\n", file, line, what, e.msg);
	_exit(1);
}

_Noreturn void
fatal(const char *why)
{
	check_failed("fatal", 0, why);
}

static void
make_identity(void)
{
	const struct cert_subject subject = { "nnnnnnnnnnnnnnnnnnnnnnnnn",
					      "ccccccccccccccccccccccccc",
					      true };
	struct buf root = { 0 }, request = { 0 }, cert = { 0 }, pem = { 0 };
	struct cert_key ca, key;

	cert_key_make(&ca);
	cert_key_make(&key);
	cert_key_write(&key, &pem);
	cert_make_root(&ca, clock_wall_ns(), &root);
	cert_make_request(&key, &request);
	check(cert_sign(&ca, buf_cstr(&root), request.p, request.len, &subject,
			clock_wall_ns(), 86400 * NS_PER_S, &cert, &e) == 0);
	check(tls_identity_new(buf_cstr(&cert), root.p, pem.p, pem.len,
			       &identity, &e) == 0);
}

static void
shake(int fd, bool serves)
{
	static br_ssl_server_context server;
	static br_ssl_client_context client;
	br_ssl_engine_context *engine = serves ? &server.eng : &client.eng;
	struct chain *chain = chain_new(
		&(struct chain_config){ .roots = tls_identity_roots(identity),
					.now_ns = clock_wall_ns() });

	stream.fd = fd;
	socket_options_patient(fd);
	suites_set(engine);
	stream_use_tls(&stream, engine);
	if (serves) {
		tls_identity_to_server(identity, &server);
		chain_to_server(chain, &server);
		check(br_ssl_server_reset(&server) != 0);
	} else {
		tls_identity_to_client(identity, &client);
		chain_to_client(chain, &client);
		check(br_ssl_client_reset(&client, NULL, 0) != 0);
	}
	check(stream_handshake(&stream) == 0);
}

static ssize_t
read_tls(void *ctx, void *p, size_t cap)
{
	return stream_read(ctx, p, cap);
}

static int
write_tls(void *ctx, const void *p, size_t len)
{
	return stream_write(ctx, p, len);
}

static const struct copier_stream tls = { read_tls, write_tls, &stream };

static int
resume(void *ctx, struct err *why)
{
	(void)ctx, (void)why;
	return 0;
}

static int
pause_nothing(void *ctx, uint64_t needs_ms, uint64_t *ret_until_ms,
	      struct err *why)
{
	(void)needs_ms;
	*ret_until_ms = UINT64_MAX;
	return resume(ctx, why);
}

/* Its catalog is in the working directory. */
static void
send_standby(int fd)
{
	const struct mirror_sender c = { 1,
					 { fd },
					 { open(".", O_RDONLY | O_CLOEXEC) },
					 .stream = tls,
					 .pause = pause_nothing,
					 .resume = resume };

	check(confine_mirror_sender(c.data, c.catalogs, 1, &e) == 0);
	check(mirror_send(&c, &e) == 0);
}

static void
receive_standby(int dir, struct copier_result *ret)
{
	const struct mirror_receiver c = {
		1, { dir }, .stream = tls, .label = ""
	};
	struct mirror_result result;

	check(mirror_prepare(&c, &e) == 0);
	check(confine_mirror_receiver(c.dirs, 1, &e) == 0);
	check(mirror_receive(&c, &result, &e) == 0);
	ret->bytes_differed = result.bytes_differed;
	ret->bytes_on_wire = result.bytes_on_wire;
}

static void
send_side(const char *mode, const char *source)
{
	int fd = open(source, O_RDONLY | O_CLOEXEC);

	if (str_eq(mode, "link")) {
		for (long long n = atoll(source); n > 0; n -= sizeof(part))
			check(stream_write(&stream, part, sizeof(part)) == 0);
	} else if (str_eq(mode, "file")) {
		for (ssize_t n; (n = read(fd, part, sizeof(part))) > 0;)
			check(stream_write(&stream, part, (size_t)n) == 0);
	} else if (str_eq(mode, "standby")) {
		send_standby(fd);
	} else {
		check(confine_volume_sender(fd, &e) == 0);
		check(copier_send(&(struct copier_sender){ fd, tls, 0 }, &e) ==
		      0);
	}
}

/* Writes in large parts and begins to write back early, as the copier does. */
static void
receive_plain(int fd)
{
	ssize_t n = 1;

	for (unsigned parts = 1; n > 0; parts++) {
		size_t len = 0;

		for (; n > 0 && len < sizeof(part); len += (size_t)n) {
			n = stream_read(&stream, part + len,
					sizeof(part) - len);
			check(n >= 0);
		}
		check(fd < 0 || fs_write_all(fd, part, len) == 0);
		if (fd >= 0 && parts % 32 == 0)
			sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
	}
	check(fd < 0 || fsync(fd) == 0);
}

static void
receive_side(const char *mode, const char *copy, struct copier_result *ret)
{
	struct copier_receiver config = { .stream = tls,
					  .final = str_eq(mode, "final") };

	if (str_eq(mode, "link")) {
		receive_plain(-1);
	} else if (str_eq(mode, "file")) {
		receive_plain(open(copy, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
	} else if (str_eq(mode, "standby")) {
		receive_standby(open(copy, O_RDONLY | O_CLOEXEC), ret);
	} else {
		config.dir = open(copy, O_RDONLY | O_CLOEXEC);
		check(confine_volume_receiver(config.dir, &e) == 0);
		check(copier_receive(&config, ret, &e) == 0);
	}
}

/* ru_maxrss would include the program that started this one. */
static long
peak_kib(int status_fd)
{
	ssize_t n = read(status_fd, part, sizeof(part) - 1);

	check(n > 0);
	part[n] = '\0';
	return atol(strstr(part, "VmHWM:") + strlen("VmHWM:"));
}

int
main(int argc, char **argv)
{
	struct sockaddr_in at = { .sin_family = AF_INET,
				  .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), status;
	int own_status = open("/proc/self/status", O_RDONLY | O_CLOEXEC);
	struct copier_result result = { 0 };
	struct rusage sender;
	int64_t began;
	clock_t setup;

	check(argc == 4);
	setup = clock();
	make_identity();
	setup = clock() - setup;
	check(bind(listener, &at, sizeof(at)) == 0 && listen(listener, 1) == 0);
	check(getsockname(listener, &at, &(socklen_t){ sizeof(at) }) == 0);
	if (fork() == 0) {
		int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

		check(connect(fd, &at, sizeof(at)) == 0);
		shake(fd, false);
		send_side(argv[1], argv[2]);
		_exit(0);
	}
	shake(accept4(listener, NULL, NULL, SOCK_CLOEXEC), true);
	began = clock_wall_ns();
	receive_side(argv[1], argv[3], &result);
	check(wait3(&status, 0, &sender) > 0 && status == 0);
	printf("%.4f %llu %llu %ld %ld %.4f\n",
	       (double)(clock_wall_ns() - began) / 1e9,
	       (unsigned long long)result.bytes_differed,
	       (unsigned long long)result.bytes_on_wire, sender.ru_maxrss,
	       peak_kib(own_status), (double)setup / CLOCKS_PER_SEC);
	return 0;
}
