/* metrics.c - GET /metrics, on the API's socket and at --metrics-addr:
 * measures this host, and lets the node write its metrics. */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/agent/agent.h"
#include "core/base/str.h"
#include "core/node/request/metrics.h"
#include "exec/host/host.h"
#include "exec/host/cgroup_read.h"
#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "net/socket/listen.h"
#include "net/daemon/api/api.h"

#define BACKLOG 16

static void
measure(const struct daemon *d, const struct container_use *c,
	struct container_metrics *ret)
{
	struct usage_sum sum = { 0 };
	char dir[PATH_MAX];
	struct err e;

	if (fs_path(dir, sizeof(dir), &e, "%s/tasks/%s", d->options.run,
		    c->task_id) == 0)
		usage_read(dir, c->pid, &sum);
	*ret = (struct container_metrics){
		.name = c->name,
		.service = c->service,
		.cpu_ns = sum.cpu_ns,
		.memory_bytes = sum.memory_bytes,
		.memory_max_bytes = sum.memory_max_bytes,
		.received_bytes = sum.received_bytes,
		.sent_bytes = sum.sent_bytes,
	};
}

void
api_metrics(struct daemon *d, const struct request *r)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf body = { 0 };
	struct container_uses all;
	struct container_metrics *v;
	struct host_metrics host = { 0 };
	struct disk_space disk;

	node_container_uses(d->node, &a, &all);
	v = arena_array(&a, all.count, sizeof(*v));
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].pid != 0)
			measure(d, &all.v[i], &v[host.container_count++]);
	host.containers = v;
	if (host_disk_space(d->options.root, &disk)) {
		host.disk_bytes = disk.total_bytes;
		host.disk_free_bytes = disk.free_bytes;
	}
	node_metrics(d->node, &host, &body);
	http_reply(d->http, r->id, 200, METRICS_TYPE, body.p, body.len);
}

/* ---- --metrics-addr --------------------------------------------------- */

static void
on_client(struct ev_loop *loop, ev_io *w, int revents)
{
	struct daemon *d = w->data;
	int fd = accept4(w->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

	(void)loop, (void)revents;
	if (fd >= 0)
		http_server_take_guest(d->http, fd, OP_METRICS);
}

int
api_metrics_open(struct daemon *d, struct err *e)
{
	const char *addr = d->options.metrics_addr;
	ev_io *listener;
	uint16_t port;
	struct ip ip;
	int fd;

	if (str_empty(addr))
		return 0;
	if (!listen_read(addr, &ip, &port))
		return err_set(e, -EINVAL,
			       "--metrics-addr %s: want an IP address and a "
			       "port, such as 127.0.0.1:9323",
			       addr);
	fd = listen_at(&ip, port, BACKLOG);
	if (fd < 0)
		return err_set(e, fd,
			       "cannot listen on %s for --metrics-addr: %s",
			       addr, strerror(-fd));
	listener = arena_alloc(&d->arena, sizeof(*listener));
	listener->data = d;
	ev_io_init(listener, on_client, fd, EV_READ);
	ev_io_start(d->loop, listener);
	log_print(LOG_INFO, "metrics are at http://%s/metrics", addr);
	return 0;
}
