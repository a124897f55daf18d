/* cmd_forward.c - swarm port-forward: ports of this computer lead into a
 * container. Each connection has a process of its own. */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/str.h"
#include "net/cli/container/container.h"
#include "net/cli/rows.h"
#include "net/socket/pump.h"

#define PORTS_MAX 64

struct forwarded {
	uint16_t here, there;
	int fd; /* listens */
};

static bool
read_port(const char *s, size_t len, uint16_t *ret)
{
	char text[8] = { 0 };
	uint64_t v;

	if (len >= sizeof(text))
		return false;
	memcpy(text, s, len);
	if (!str_to_u64(text, &v) || v == 0 || v > UINT16_MAX)
		return false;
	*ret = (uint16_t)v;
	return true;
}

/* "8080:80", or "80" for the same number here. */
static int
read_pair(const char *s, struct forwarded *ret, struct err *e)
{
	size_t len = strcspn(s, ":");
	const char *there = s[len] == ':' ? s + len + 1 : s;

	if (read_port(s, len, &ret->here) &&
	    read_port(there, strlen(there), &ret->there))
		return 0;
	return err_set(e, -EINVAL,
		       "\"%.40s\" is not a valid port mapping: want "
		       "LOCAL:CONTAINER, as in 8080:80",
		       s);
}

/* Only programs of this computer may connect. */
static int
listen_on(struct forwarded *f, struct err *e)
{
	const struct sockaddr_in sa = {
		.sin_family = AF_INET,
		.sin_port = htons(f->here),
		.sin_addr = { htonl(INADDR_LOOPBACK) },
	};
	int on = 1;

	f->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	(void)setsockopt(f->fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (bind(f->fd, (const struct sockaddr *)&sa, sizeof(sa)) < 0 ||
	    listen(f->fd, 64) < 0)
		return err_set(e, -errno, "cannot listen on 127.0.0.1:%u: %s",
			       f->here, strerror(errno));
	return 0;
}

/* The container: as the user named it, and its ID at the start. */
struct target {
	const char *name, *id;
};

static int
reach(struct cli *cli, const char *id, uint16_t port, struct buf *first,
      struct err *e)
{
	const struct http_exchange x = {
		.method = "POST",
		.path = cli_path(cli,
				 arena_printf(&cli->arena,
					      "/containers/%s/forward",
					      cli_escape(cli, id)),
				 &(struct params){ .port = { true, port } }),
		.upgrade = true,
	};

	return cli_exchange(cli, &x, first, e);
}

/* In the process of a connection. */
static int
serve(struct cli *cli, const struct target *to, uint16_t port, int fd)
{
	owned(buf_fini) struct buf first = { 0 };
	const char *now;
	struct err e, other;
	int stream, rc;

	cli->http = NULL; /* the connection belongs to the first process */
	rc = reach(cli, to->id, port, &first, &e);
	/* An update may have replaced the task. */
	if (rc < 0 && container_any(cli, to->name, &now, &other) == 0 &&
	    !str_eq(now, to->id)) {
		buf_clear(&first);
		rc = reach(cli, now, port, &first, &e);
	}
	if (rc < 0)
		return cli_fail_err(cli, &e);
	stream = http_client_take(cli->http);
	pump(stream, fd, first.p, first.len);
	return CLI_OK;
}

static void
accept_one(struct cli *cli, const struct target *to, const struct forwarded *f)
{
	int fd = accept(f->fd, NULL, NULL);

	if (fd < 0)
		return;
	if (fork() == 0)
		_exit(serve(cli, to, f->there, fd));
	(void)close(fd);
}

static int
run(struct cli *cli, const struct target *to, const struct forwarded *v,
    size_t count)
{
	struct pollfd p[PORTS_MAX];

	for (size_t i = 0; i < count; i++) {
		p[i] = (struct pollfd){ .fd = v[i].fd, .events = POLLIN };
		fprintf(cli->out,
			"Forwarding 127.0.0.1:%u to port %u of %s (container "
			"%.12s)\n",
			v[i].here, v[i].there, cli_clean(&cli->arena, to->name),
			to->id);
	}
	(void)fflush(cli->out);
	/* The child processes are never waited for. */
	(void)sigaction(SIGCHLD, &(struct sigaction){ .sa_handler = SIG_IGN },
			NULL);
	while (poll(p, count, -1) >= 0 || errno == EINTR)
		for (size_t i = 0; i < count; i++)
			if (p[i].revents != 0)
				accept_one(cli, to, &v[i]);
	return CLI_FAILED;
}

static int
cmd_port_forward(struct cli *cli, const struct parsed *p)
{
	struct forwarded v[PORTS_MAX] = { 0 };
	size_t count = min_u64(p->args.count - 1, PORTS_MAX);
	struct target to = { .name = p->args.v[0] };
	struct err e;
	int rc = container_any(cli, to.name, &to.id, &e);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		rc = read_pair(p->args.v[i + 1], &v[i], &e);
		if (rc == 0)
			rc = listen_on(&v[i], &e);
	}
	return rc < 0 ? cli_fail_err(cli, &e) : run(cli, &to, v, count);
}

const struct command forward_commands[] = {
	{ "port-forward", NULL, "CONTAINER PORT[:PORT] [PORT[:PORT]...]",
	  "Forward ports of this computer to a container",
	  "swarm port-forward web 8080:80", NO_FLAGS, 2, ARGS_MANY, 0,
	  cmd_port_forward },
	{ 0 },
};
