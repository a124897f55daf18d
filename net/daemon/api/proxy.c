/*
 * proxy.c - passes requests about containers of other nodes on to the API
 * of these nodes, with the client's connection. The process "swarm api-proxy"
 * does that, so no data pass through the daemon.
 */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/str.h"
#include "core/protocol/api_proxy.h"
#include "net/daemon/api/api.h"
#include "net/daemon/image_share.h"
#include "net/http/caller.h"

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
	const char *path = strchr(route, ' ') + 1, *id = strchrnul(path, '{');
	owned(arena_fini) struct arena a = { 0 };
	const struct kvs query = caller_pass_on(r, &a);
	char joint = '?';

	buf_printf(
		out, "%.*s /v1.%u%.*s", r->head ? 4 : (int)(path - 1 - route),
		r->head ? "HEAD" : route, r->api_minor, (int)(id - path), path);
	if (*id != '\0') {
		put_escaped(out, r->target);
		buf_puts(out, strchr(id, '}') + 1);
	}
	for (uint32_t i = 0; i < query.count; i++) {
		buf_putc(out, joint);
		put_escaped(out, query.v[i].key);
		buf_putc(out, '=');
		put_escaped(out, query.v[i].value);
		joint = '&';
	}
}

/* Another request on this connection would be for this node. */
static void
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
	const struct share_identity *id = image_share_identity(d);
	owned(buf_fini) struct buf first = { .secret = true };
	owned(buf_fini) struct buf typed = { 0 };
	struct api_proxy_order o = {
		.node_id = at->node_id,
		.hostname = at->hostname,
		.addr = at->addr,
	};
	int client;

	if (id == NULL) {
		api_refuse(d, r->id, 503, "this node has no certificate yet");
		return;
	}
	put_request(&first, r);
	http_pass_on(d->http, r->id);
	client = http_take_away(d->http, r->id, &typed);
	buf_put(&first, typed.p, typed.len);
	o.identity = *id;
	o.first = (struct bytes){ (const uint8_t *)first.p, first.len };
	api_hand_over(
		d,
		(struct child_config){ .command = "api-proxy",
				       .order_type = &api_proxy_order_type,
				       .order = &o },
		client);
}

bool
api_proxy_request(struct daemon *d, const struct request *r)
{
	struct node_place at;

	if (!node_place_of(d->node, r, &at))
		return false;
	pass_on(d, r, &at);
	return true;
}
