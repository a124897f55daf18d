/* nl.c - see nl.h. */
#include "net/netlink/nl.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "net/netlink/nl_impl.h"

#define DUMP_TRIES 8 /* retries of a dump during which the tables changed */

/* The state of waiting for an answer. */
struct wait {
	uint32_t first_seq, last_seq;
	nl_each_fn each; /* NULL: only errors matter */
	void *ctx;
	bool enough, done;
	bool abandons; /* the rest of the answer then stays unread */
	bool changed; /* the tables changed during the dump: it may have gaps */
	int code;
	uint32_t failed_seq;
	char text[NL_TEXT_MAX]; /* the kernel's explanation */
};

static void
set_options(int fd)
{
	const struct timeval wait = { .tv_sec = NL_WAIT_S };
	const int on = 1;

	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &wait, sizeof(wait));
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof(wait));
	/* Older kernels do not know these options and send less detailed
	 * answers. */
	(void)setsockopt(fd, SOL_NETLINK, NETLINK_EXT_ACK, &on, sizeof(on));
	(void)setsockopt(fd, SOL_NETLINK, NETLINK_CAP_ACK, &on, sizeof(on));
	(void)setsockopt(fd, SOL_NETLINK, NETLINK_GET_STRICT_CHK, &on,
			 sizeof(on));
}

int
nl_open(int protocol, struct nl **ret, struct err *e)
{
	struct sockaddr_nl sa = { .nl_family = AF_NETLINK };
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol);
	struct nl *nl;

	if (fd < 0)
		return err_set(e, -errno,
			       "Cannot open a netlink socket (protocol %d): "
			       "%s.",
			       protocol, strerror(errno));
	if (bind(fd, (struct sockaddr *)&sa, sizeof(sa)) < 0) {
		int code = -errno;

		close(fd);
		return err_set(e, code, "Cannot bind a netlink socket: %s.",
			       strerror(-code));
	}
	set_options(fd);
	nl = mem_new(sizeof(*nl));
	nl->fd = fd;
	*ret = nl;
	return 0;
}

void
nl_close(struct nl *nl)
{
	if (nl == NULL)
		return;
	close(nl->fd);
	mem_free(nl);
}

void
nl_closep(struct nl **nl)
{
	nl_close(*nl);
}

int
nl_send(struct nl *nl, const void *p, size_t len, struct err *e)
{
	struct sockaddr_nl sa = { .nl_family = AF_NETLINK };
	int room = (int)(len * 2);

	/* A send needs a single buffer in the kernel: enlarge the socket's for
	 * a large one. */
	if (len > NL_RECEIVE_MAX)
		(void)setsockopt(nl->fd, SOL_SOCKET, SO_SNDBUFFORCE, &room,
				 sizeof(room));
	if (sendto(nl->fd, p, len, 0, (struct sockaddr *)&sa, sizeof(sa)) < 0)
		return err_set(e, -errno,
			       "Cannot send to the kernel by netlink: %s.",
			       strerror(errno));
	return 0;
}

bool
nl_read_ack(const struct nlmsghdr *h, int *ret_code, char text[NL_TEXT_MAX])
{
	const struct nlmsgerr *err = mnl_nlmsg_get_payload(h);
	size_t offset = sizeof(*err);
	const char *words;

	text[0] = '\0';
	if (h->nlmsg_len < mnl_nlmsg_size(sizeof(*err)))
		return false;
	*ret_code = err->error;
	if (!(h->nlmsg_flags & NLM_F_ACK_TLVS))
		return true;
	/* The complete request may come before the attributes. */
	if (!(h->nlmsg_flags & NLM_F_CAPPED))
		offset += err->msg.nlmsg_len - sizeof(err->msg);
	words = nl_get_str(nl_attr(h, offset, NLMSGERR_ATTR_MSG));
	if (words != NULL)
		snprintf(text, NL_TEXT_MAX, "%s", words);
	return true;
}

int
nl_err_set(struct err *e, int code, const char *text)
{
	return err_set(e, code, "%s%s%s%s", strerror(-code),
		       text[0] ? " (" : "", text, text[0] ? ")" : "");
}

static void
got_ack(struct wait *w, const struct nlmsghdr *h)
{
	char text[NL_TEXT_MAX];
	int code;

	if (!nl_read_ack(h, &code, text))
		return;
	if (code >= 0) {
		w->done = w->done || h->nlmsg_seq == w->last_seq;
		return;
	}
	w->done = true;
	if (w->code != 0)
		return; /* the first failure caused the others */
	w->code = code;
	w->failed_seq = h->nlmsg_seq;
	memcpy(w->text, text, sizeof(text));
}

/* The message that ends a dump says if the dump failed. */
static void
got_end(struct wait *w, const struct nlmsghdr *h)
{
	int32_t code = 0;

	w->done = true;
	if (h->nlmsg_len >= mnl_nlmsg_size(sizeof(code)))
		memcpy(&code, mnl_nlmsg_get_payload(h), sizeof(code));
	if (code < 0 && w->code == 0)
		w->code = code;
}

static void
got_message(struct wait *w, const struct nlmsghdr *h)
{
	/* Compare by signed distance, since sequence numbers wrap. */
	if ((int32_t)(h->nlmsg_seq - w->first_seq) < 0 ||
	    (int32_t)(w->last_seq - h->nlmsg_seq) < 0)
		return;
	w->changed |= (h->nlmsg_flags & NLM_F_DUMP_INTR) != 0;
	if (h->nlmsg_type == NLMSG_ERROR) {
		got_ack(w, h);
		return;
	}
	if (h->nlmsg_type == NLMSG_DONE) {
		got_end(w, h);
		return;
	}
	if (w->each == NULL || h->nlmsg_type < NLMSG_MIN_TYPE)
		return;
	if (!w->enough)
		w->enough = !w->each(w->ctx, h);
	if (!(h->nlmsg_flags & NLM_F_MULTI) || (w->enough && w->abandons))
		w->done = true;
}

/* Does not zero the buffer: pages that the kernel does not write to then take
 * no memory. */
char *
nl_buffer(void)
{
	return mem_resize(NULL, NL_RECEIVE_MAX);
}

ssize_t
nl_receive(struct nl *nl, char *buf, int flags, struct err *e)
{
	struct sockaddr_nl from = { 0 };
	socklen_t from_len = sizeof(from);
	ssize_t n;

	do
		n = recvfrom(nl->fd, buf, NL_RECEIVE_MAX, flags | MSG_TRUNC,
			     (struct sockaddr *)&from, &from_len);
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return err_set(e, -errno, "No answer by netlink: %s.",
			       strerror(errno));
	if (from.nl_pid != 0)
		return 0; /* ignore messages that are not from the kernel */
	if (n == 0 || (size_t)n > NL_RECEIVE_MAX)
		return err_set(e, -EMSGSIZE,
			       "A netlink answer of %zd bytes is too long.", n);
	return n;
}

static int
wait_for(struct nl *nl, struct wait *w, struct err *e)
{
	owned(mem_freep) char *buf = nl_buffer();

	while (!w->done) {
		ssize_t n = nl_receive(nl, buf, 0, e);
		const struct nlmsghdr *h = (const void *)buf;
		int len = (int)n;

		if (n < 0)
			return (int)n;
		for (; mnl_nlmsg_ok(h, len); h = mnl_nlmsg_next(h, &len))
			got_message(w, h);
	}
	return w->code < 0 ? nl_err_set(e, w->code, w->text) : 0;
}

static int
ask(struct nl *nl, struct nl_request *q, struct wait *w, struct err *e)
{
	int code;

	if (!nl_fits(q))
		return err_set(e, -ENOBUFS,
			       "A netlink request is longer than %zu bytes.",
			       q->cap);
	q->hdr->nlmsg_seq = w->first_seq = w->last_seq = ++nl->seq;
	code = nl_send(nl, q->hdr, q->hdr->nlmsg_len, e);
	return code < 0 ? code : wait_for(nl, w, e);
}

int
nl_ask(struct nl *nl, struct nl_request *q, struct err *e)
{
	struct wait w = { 0 };

	q->hdr->nlmsg_flags |= NLM_F_ACK;
	return ask(nl, q, &w, e);
}

int
nl_stream(struct nl *nl, struct nl_request *q, nl_each_fn each, void *ctx,
	  struct err *e)
{
	struct wait w = { .each = each, .ctx = ctx };

	return ask(nl, q, &w, e);
}

int
nl_search(int protocol, struct nl_request *q, nl_each_fn each, void *ctx,
	  struct err *e)
{
	struct wait w = { .each = each, .ctx = ctx, .abandons = true };
	owned(nl_closep) struct nl *nl = NULL;
	int code = nl_open(protocol, &nl, e);

	return code < 0 ? code : ask(nl, q, &w, e);
}

static bool
keep(void *ctx, const struct nlmsghdr *h)
{
	struct buf *kept = ctx;

	buf_put(kept, h, h->nlmsg_len);
	while (kept->len % MNL_ALIGNTO != 0)
		buf_putc(kept, '\0');
	return true;
}

static void
hand_on(const struct buf *kept, nl_each_fn each, void *ctx)
{
	for (size_t at = 0; at < kept->len;) {
		const struct nlmsghdr *h = (const void *)(kept->p + at);

		if (!each(ctx, h))
			return;
		at += MNL_ALIGN(h->nlmsg_len);
	}
}

/* Buffers the answer until it is known to be complete, since each() cannot undo
 * its work. */
int
nl_dump(struct nl *nl, struct nl_request *q, nl_each_fn each, void *ctx,
	struct err *e)
{
	struct buf kept = { 0 };
	int code = -EAGAIN;

	for (int i = 0; code == -EAGAIN && i < DUMP_TRIES; i++) {
		struct wait w = { .each = keep, .ctx = &kept };

		buf_clear(&kept);
		code = ask(nl, q, &w, e);
		if (code == 0 && w.changed)
			code = err_set(e, -EAGAIN,
				       "The kernel's tables changed each time "
				       "they were read.");
	}
	if (code == 0)
		hand_on(&kept, each, ctx);
	buf_fini(&kept);
	return code;
}

struct both {
	nl_each_fn each;
	void *ctx;
	bool enough;
};

static bool
pass_on(void *ctx, const struct nlmsghdr *h)
{
	struct both *b = ctx;

	b->enough = !b->each(b->ctx, h);
	return !b->enough;
}

int
nl_dump_ip(struct nl *nl, uint16_t type, size_t extra_len, nl_each_fn each,
	   void *ctx, struct err *e)
{
	const uint8_t families[] = { AF_INET, AF_INET6 };
	struct both b = { .each = each, .ctx = ctx };

	for (size_t i = 0; i < ARRAY_LEN(families) && !b.enough; i++) {
		uint8_t extra[NL_IP_EXTRA_MAX] = { families[i] };
		struct nl_room room;
		struct nl_request *q = nl_room_begin(&room);
		int code;

		check(extra_len <= sizeof(extra));
		nl_type(q, type, NLM_F_DUMP);
		nl_extra(q, extra, extra_len);
		code = nl_dump(nl, q, pass_on, &b, e);
		if (families[i] == AF_INET6 &&
		    (code == -EAFNOSUPPORT || code == -EOPNOTSUPP))
			return 0; /* the kernel has no IPv6 */
		if (code < 0)
			return code;
	}
	return 0;
}

int
nl_transact(struct nl *nl, const void *p, size_t len, uint32_t last_seq,
	    uint32_t *ret_seq, struct err *e)
{
	struct wait w = { .first_seq = 0, .last_seq = last_seq };
	int code = nl_send(nl, p, len, e);

	if (code < 0)
		return code;
	code = wait_for(nl, &w, e);
	*ret_seq = w.failed_seq;
	return code;
}
