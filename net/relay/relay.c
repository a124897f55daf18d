/* relay.c - the daemon's side of the relay: writes the process's configuration
 * and keeps the process running. See relay.h. */
#include "net/relay/relay.h"

#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/ip.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/port.h"
#include "net/relay/relay_impl.h"

/* After a change, check for the process again: soon at first, then less and
 * less often. */
#define AGAIN_MIN_S 1.0
#define AGAIN_MAX_S 32.0

const char *_Atomic relay_version = "";

struct relay {
	struct relay_config c;
	char dir[RELAY_PATH_MAX];
	struct relay_settings settings;
	struct buf written; /* the file's contents */
	bool known;	    /* written has reached the file */
	/* a file in dir was closed: the lock, if the process ended */
	ev_io closed;
	ev_timer again;
};

/* On a kernel without IPv6 there are no clients to serve. */
static bool
has_ipv6(void)
{
	int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

/* Writes the configuration if it changed, and starts the process if none
 * runs. */
static void
tell(struct relay *r)
{
	struct buf packed = { 0 };

	if (r->settings.goal_count > 0)
		relay_settings_pack(&r->settings, &packed);
	if (!r->known || packed.len != r->written.len ||
	    (packed.len > 0 &&
	     memcmp(packed.p, r->written.p, packed.len) != 0)) {
		r->known = relay_settings_write(r->dir, &packed) == 0;
		buf_fini(&r->written);
		r->written = packed;
		packed = (struct buf){ 0 };
	}
	buf_fini(&packed);
	if (r->settings.goal_count == 0)
		return;
	(void)inotify_add_watch(r->closed.fd, r->dir, IN_CLOSE_WRITE);
	if (!relay_is_locked(r->dir) && has_ipv6())
		r->c.start(r->c.ctx, r->dir);
}

/* Schedules the next check. Without ports no process is needed: 0 disables the
 * timer. */
static void
look_again(struct relay *r, ev_tstamp after_s)
{
	r->again.repeat = r->settings.goal_count == 0 ? 0.
			  : after_s < AGAIN_MAX_S     ? after_s
						      : AGAIN_MAX_S;
	ev_timer_again(r->c.loop, &r->again);
}

/* The process may have been killed or may have failed to start, or the disk was
 * full. */
static void
on_again(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct relay *r = container_of(t, struct relay, again);

	(void)loop, (void)revents;
	tell(r);
	look_again(r, 2 * t->repeat);
}

static void
on_closed(struct ev_loop *loop, ev_io *io, int revents)
{
	char events[4096];

	(void)loop, (void)revents;
	while (read(io->fd, events, sizeof(events)) > 0)
		;
	look_again(container_of(io, struct relay, closed), AGAIN_MIN_S);
}

/* Returns false if no IPv6 client may call. */
static bool
goal_of(const struct host_port *p, struct relay_goal *ret)
{
	struct ip_net at;
	struct ip ip;

	memset(ret, 0, sizeof(*ret));
	if (p->protocol == PROTO_SCTP ||
	    !ip_parse(str_or(p->address, ""), &ip) || !ip_is_v4(&ip))
		return false;
	if (port_address(p->host_ip, &at))
		ret->at = at.ip;
	ret->udp = p->protocol == PROTO_UDP;
	ret->port = p->published;
	ret->target = p->target;
	ret->address = ip_v4(&ip);
	snprintf(ret->task, sizeof(ret->task), "%s", str_or(p->task_id, ""));
	return !ip_is_v4(&ret->at);
}

/* Adds the IPv6 subnets of allow. Returns their number for a goal, or 0 if
 * there are none. */
static uint32_t
add_callers(struct relay_settings *w, const struct strings *allow, size_t *cap)
{
	size_t before = w->caller_count;
	struct relay_caller c = { .allow = (uint32_t)before + 1 };

	for (uint32_t i = 0; i < allow->count; i++) {
		if (!port_subnet(allow->v[i], &c.net) || ip_is_v4(&c.net.ip))
			continue;
		w->callers =
			mem_grow(w->callers, w->caller_count, cap, sizeof(c));
		w->callers[w->caller_count++] = c;
	}
	return w->caller_count > before ? c.allow : 0;
}

/* IPv6 has no NAT, so a public source always calls a public address. */
static struct strings
callers_of(const struct host_port *p)
{
	static const char *const private_sources[] = { "fc00::/7",
						       "fe80::/10" };

	if (!p->is_unconfirmed || p->allow.count > 0)
		return p->allow;
	return (struct strings){ (const char **)private_sources,
				 ARRAY_LEN(private_sources) };
}

/* The ports of a range share their callers. */
static void
set_goals(struct relay_settings *w, const struct host_port *ports, size_t count)
{
	struct strings last = { 0 };
	uint32_t allow = 0;
	size_t cap = 0;

	mem_free(w->goals);
	mem_free(w->callers);
	w->goals = mem_new_array(count + 1, sizeof(*w->goals));
	w->callers = NULL;
	w->goal_count = w->caller_count = 0;
	for (size_t i = 0; i < count; i++) {
		const struct host_port *p = &ports[i];
		const struct strings callers = callers_of(p);

		if (!strings_equal(&callers, &last))
			allow = add_callers(w, &callers, &cap);
		last = callers;
		if ((allow != 0 || callers.count == 0) &&
		    goal_of(p, &w->goals[w->goal_count]))
			w->goals[w->goal_count++].allow = allow;
	}
}

void
relay_ports(struct relay *r, const struct host_port *ports, size_t count)
{
	set_goals(&r->settings, ports, count);
	tell(r);
	look_again(r, AGAIN_MIN_S);
}

void
relay_tasks(struct relay *r, const struct fact *facts, size_t count)
{
	relay_settings_tasks(&r->settings, facts, count);
	if (r->settings.goal_count > 0)
		tell(r);
}

struct relay *
relay_open(const struct relay_config *config)
{
	struct relay *r = mem_new(sizeof(*r));

	r->c = *config;
	relay_version = config->version;
	snprintf(r->dir, sizeof(r->dir), RELAY_DIR, config->run);
	snprintf(r->settings.spaces, sizeof(r->settings.spaces), "%s",
		 config->spaces);
	ev_init(&r->again, on_again);
	ev_io_init(&r->closed, on_closed,
		   inotify_init1(IN_CLOEXEC | IN_NONBLOCK), EV_READ);
	if (r->closed.fd >= 0) /* otherwise the timer notices it later */
		ev_io_start(r->c.loop, &r->closed);
	return r;
}

void
relay_close(struct relay *r)
{
	if (r == NULL)
		return;
	ev_timer_stop(r->c.loop, &r->again);
	ev_io_stop(r->c.loop, &r->closed);
	if (r->closed.fd >= 0)
		close(r->closed.fd);
	relay_settings_fini(&r->settings);
	buf_fini(&r->written);
	mem_free(r);
}

/* Runs in the background, so the program that started it can wait for its
 * exit. */
int
relay_main(int argc, char **argv, const char *version)
{
	int null;

	if (argc != 2 || argv[1][0] != '/') {
		fprintf(stderr,
			"usage: swarm relay DIR (the daemon does it)\n");
		return 2;
	}
	relay_version = version;
	switch (fork()) {
	case -1:
		fprintf(stderr, "swarm relay: %s\n", strerror(errno));
		return 1;
	case 0:
		break;
	default:
		return 0;
	}
	(void)setsid();
	(void)!chdir("/");
	null = open("/dev/null", O_RDWR | O_CLOEXEC);
	for (int fd = 0; null >= 0 && fd <= STDERR_FILENO; fd++)
		(void)dup2(null, fd);
	relay_show_self(argv[1]);
	return relay_serve(argv[1]);
}
