/*
 * proxy.c - passes requests about containers of other nodes on to the API
 * of these nodes, with the client's connection. The process "swarm reach" does
 * that, so no data pass through the daemon.
 */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/json.h"
#include "core/base/str.h"
#include "core/protocol/api_proxy.h"
#include "exec/os/fs.h"
#include "exec/os/lingering_close.h"
#include "exec/os/mem_trim.h"
#include "net/remote/api_proxy.h"

#define ORDER_MAX (16U << 20)
#define CLIENT_BUFFER (1 << 20) /* so that it is woken up less often */

/* ---- the request, as it came ----------------------------------------- */

static void
put_escaped(struct buf *out, const char *s)
{
	for (; *s != '\0'; s++)
		if ((*s >= '0' && *s <= '9') || (*s >= 'A' && *s <= 'Z') ||
		    (*s >= 'a' && *s <= 'z') || strchr("-_.", *s) != NULL)
			buf_putc(out, *s);
		else
			buf_printf(out, "%%%02X", (unsigned char)*s);
}

/* The route is "POST /containers/{id}/exec". */
static void
put_target(struct buf *out, const struct request *r)
{
	const char *route = op_row(r->op)->routes[0];
	const char *path = strchr(route, ' ') + 1, *id = strchr(path, '{');
	char joint = '?';

	buf_printf(
		out, "%.*s /v1.%u%.*s", r->head ? 4 : (int)(path - 1 - route),
		r->head ? "HEAD" : route, r->api_minor, (int)(id - path), path);
	put_escaped(out, r->target);
	buf_puts(out, strchr(id, '}') + 1);
	for (uint32_t i = 0; i < r->query.count; i++) {
		buf_putc(out, joint);
		put_escaped(out, r->query.v[i].key);
		buf_putc(out, '=');
		put_escaped(out, r->query.v[i].value);
		joint = '&';
	}
}

/* Another request on this connection would be for this node. */
void
put_request(struct buf *out, const struct request *r)
{
	put_target(out, r);
	buf_printf(out, " HTTP/1.1\r\nHost: swarm\r\n%s",
		   r->upgrade ? "Connection: Upgrade\r\nUpgrade: tcp\r\n"
			      : "Connection: close\r\n");
	if (r->body != NULL)
		buf_puts(out, "Content-Type: application/json\r\n");
	if (r->raw_len == REQUEST_CHUNKED)
		buf_puts(out, "Transfer-Encoding: chunked\r\n\r\n");
	else
		buf_printf(out, "Content-Length: %llu\r\n\r\n",
			   (unsigned long long)(r->raw_len + r->body_len));
	buf_put(out, str_or(r->body, ""), r->body_len);
}

/* ---- the daemon ------------------------------------------------------ */

static void
pass_on(struct daemon *d, const struct request *r, const struct node_place *at)
{
	const struct share_identity *id = share_identity(d);
	owned(buf_fini) struct buf first = { .secret = true };
	owned(buf_fini) struct buf typed = { 0 };
	struct api_proxy_order o = {
		.node_id = at->node_id,
		.hostname = at->hostname,
		.addr = at->addr,
	};
	own_fd int order = -1, client = -1;
	int fds[2];

	if (id == NULL) {
		answer_error(d, r->id, 503, "this node has no certificate yet");
		return;
	}
	put_request(&first, r);
	client = http_take_away(d->http, r->id, &typed);
	buf_put(&first, typed.p, typed.len);
	o.identity = *id;
	o.first = (struct bytes){ (const uint8_t *)first.p, first.len };
	order = spawn_order(&api_proxy_order_type, &o);
	fds[0] = order;
	fds[1] = client;
	/* If it cannot start, the client sees that the connection is closed. */
	if (client >= 0 && order >= 0)
		(void)spawn_self(d, "reach", fds, 2);
}

bool
reach_elsewhere(struct daemon *d, const struct request *r)
{
	struct node_place at;

	if (!node_place_of(d->node, r, &at))
		return false;
	pass_on(d, r, &at);
	return true;
}

/* ---- the process ----------------------------------------------------- */

static void
explain(const char *hostname, const struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	char why[ERR_MSG_MAX + 300], head[200];
	int len;

	(void)snprintf(why, sizeof(why), "cannot reach node %s: %s", hostname,
		       e->msg);
	buf_puts(&body, "{\"message\":");
	json_quote(&body, why);
	buf_puts(&body, "}\n");
	len = snprintf(head, sizeof(head),
		       "HTTP/1.1 502 Bad Gateway\r\n"
		       "Content-Type: application/json\r\n"
		       "Connection: close\r\n"
		       "Content-Length: %zu\r\n\r\n",
		       body.len);
	(void)send(STDOUT_FILENO, head, (size_t)len, MSG_NOSIGNAL);
	(void)send(STDOUT_FILENO, body.p, body.len, MSG_NOSIGNAL);
}

int
reach_main(int argc, char **argv)
{
	owned(buf_fini) struct buf text = { .secret = true };
	owned(arena_fini) struct arena a = { 0 };
	struct api_proxy_order o = { 0 };
	struct err e;
	int r = fs_read_fd(STDIN_FILENO, ORDER_MAX, &text, &e);

	(void)argc, (void)argv;
	slim_down();
	(void)setsockopt(STDOUT_FILENO, SOL_SOCKET, SO_SNDBUFFORCE,
			 &(int){ CLIENT_BUFFER }, sizeof(int));
	if (r == 0)
		r = model_json_read(&api_proxy_order_type, buf_cstr(&text),
				    text.len, &a, &o, &e);
	if (r == 0)
		r = api_proxy(&o, STDOUT_FILENO, &e);
	if (r < 0)
		explain(str_or(o.hostname, ""), &e);
	lingering_close(STDOUT_FILENO);
	exit(0); /* see mem_trim.h */
}
