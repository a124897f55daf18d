/* sender.c - see sender.h. */
#include "exec/log/sender.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "exec/log/about.h"
#include "exec/log/packet.h"
#include "exec/log/receiver.h"
#include "exec/os/random.h"

#define LINE_ID_LEN 64

struct stream {
	struct log_split split;
	int64_t time_ns; /* of its last piece */
	char line_id[LINE_ID_LEN + 1];
};

struct sender {
	struct log_receiver to;
	struct log_about about;
	struct arena arena;
	struct stream streams[2]; /* stdout, stderr */
};

/* ---- sending. Functions return false if the receiver was given up. ------- */

static bool
send_message(struct sender *s, const struct log_message *m)
{
	owned(buf_fini) struct buf out = { 0 };

	log_format(s->to.kind, s->to.target.way, &s->about, m, &out);
	return out.len == 0 || log_receiver_send(&s->to, &out);
}

static bool
send_lines(struct sender *s, bool err)
{
	struct stream *from = &s->streams[err];
	struct log_message m = {
		.line = { .err = err, .time_ns = from->time_ns },
		.line_id = from->line_id,
	};

	while (log_split_next(&from->split, &m)) {
		if (m.part == 1)
			random_hex(from->line_id, sizeof(from->line_id));
		if (!send_message(s, &m))
			return false;
	}
	return true;
}

static bool
send_loss(struct sender *s, uint32_t count, int64_t time_ns)
{
	char text[80];
	int len = snprintf(text, sizeof(text),
			   "swarm: %u lines before this one were lost", count);

	return send_message(s,
			    &(struct log_message){ .line = { text, (size_t)len,
							     true, time_ns } });
}

static bool
send_packet(struct sender *s, const struct log_packet *head, const char *text,
	    size_t len)
{
	struct stream *from = &s->streams[head->err];
	uint32_t lost = log_split_gap(&from->split, &head->gap);

	log_receiver_check(&s->to);
	if (lost > 0 && !send_loss(s, lost, head->time_ns))
		return false;
	from->time_ns = head->time_ns;
	log_split_put(&from->split, text, len);
	return send_lines(s, head->err);
}

static void
run(struct sender *s)
{
	static struct {
		struct log_packet head;
		char text[LOG_PART_MAX];
	} p;

	for (;;) {
		ssize_t n = recv(s->to.shim, &p, sizeof(p), 0);

		/* A supervisor that ends with unread advice causes one
		 * ECONNRESET, before the packets that still wait. */
		if (n < 0 && (errno == EINTR || errno == ECONNRESET))
			continue;
		if (n < (ssize_t)sizeof(p.head))
			break;
		if (!send_packet(s, &p.head, p.text,
				 (size_t)n - sizeof(p.head)))
			return;
	}
	log_receiver_check(&s->to);
	for (int i = 0; i < 2; i++) {
		log_split_end(&s->streams[i].split);
		if (!send_lines(s, i == 1))
			return;
	}
}

/* ---- the process --------------------------------------------------------- */

/* Keeps its own end of the socket and the standard descriptors. */
static void
be_sender(struct sender *s, int from)
{
	static const int fd = 3;

	(void)setsid();
	(void)sigaction(SIGPIPE, &(struct sigaction){ .sa_handler = SIG_IGN },
			NULL);
	if (from != fd)
		(void)dup2(from, fd);
	(void)close_range(fd + 1, ~0U, 0);
	s->to.shim = fd;
	s->to.fd = -1;
	s->to.name = s->about.name;
	s->about.pid = getpid();
	for (int i = 0; i < 2; i++)
		s->streams[i].split.max =
			log_format_max(s->to.kind, s->to.target.way, &s->about);
	run(s);
	_exit(0);
}

/* pair[0] is the sender's end. */
static int
make_socket(const struct log_mode *mode, int pair[2], struct err *e)
{
	const int room = (int)mode->buffer_bytes;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
		return err_set(e, -errno, "socketpair: %s", strerror(errno));
	/* The second is limited by net.core.wmem_max. */
	if (setsockopt(pair[1], SOL_SOCKET, SO_SNDBUFFORCE, &room,
		       sizeof(room)) < 0)
		(void)setsockopt(pair[1], SOL_SOCKET, SO_SNDBUF, &room,
				 sizeof(room));
	if (!mode->blocking) /* the empty socket has room for it */
		(void)send(pair[0], &(char){ LOG_DROP }, 1, 0);
	return 0;
}

int
log_sender_start(const struct order *o, const struct driver *d,
		 const struct net_hooks *net, struct err *e)
{
	const struct log_mode mode = log_driver_mode(d);
	struct sender s = { .to = { .kind = log_driver_kind(d),
				    .net = net,
				    .blocking = mode.blocking } };
	int pair[2] = { -1, -1 };
	pid_t pid;
	int r;

	arena_init(&s.arena);
	r = log_driver_target(d, &s.arena, &s.to.target, e);
	if (r == 0)
		r = log_about_read(o, d, &s.arena, &s.about, e);
	if (r == 0)
		r = make_socket(&mode, pair, e);
	if (r < 0) {
		arena_fini(&s.arena);
		return r;
	}
	pid = fork();
	if (pid == 0)
		be_sender(&s, pair[0]);
	r = pid > 0 ? pair[1] : err_set(e, -errno, "fork: %s", strerror(errno));
	(void)close(pair[0]);
	if (pid < 0)
		(void)close(pair[1]);
	arena_fini(&s.arena);
	return r;
}
