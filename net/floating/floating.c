/* floating.c - see floating.h. */
#include "net/floating/floating.h"

#include <errno.h>
#include <linux/netlink.h>
#include <net/ethernet.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/list.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/inbox.h"
#include "exec/os/log.h"
#include "net/floating/handover.h"
#include "net/floating/packet.h"
#include "net/netlink/ct.h"
#include "net/netlink/monitor.h"

#define SETTLE_S 0.05 /* one change causes several messages */
#define RETRY_S 10.
#define LOOK_S 0.5
#define LOOPBACK 1    /* its index in every namespace */
#define FRAMES_MAX 64 /* in one turn of the loop */

struct watch {
	struct list link;
	struct device_config wanted;
	struct floating_device device;
	struct floating_news reported; /* the last NEWS_DEVICE */
	bool is_configured, asks_router;
	struct handover handover;
	ev_timer look;	    /* for open connections, while it lingers */
	ev_tstamp retry_at; /* after the kernel has refused the address */
};

struct packets {
	ev_io io; /* inactive: not open */
	struct floating_io *owner;
};

struct floating_io {
	struct ev_loop *loop;
	struct inbox *inbox;
	struct list watches;
	struct nl *nl;
	struct monitor *monitor;
	ev_io changed;
	ev_timer settle, retry;
	struct packets arp, discovery;
};

static uint64_t
mac_number(const uint8_t *mac)
{
	uint64_t n = 0;

	for (size_t i = 0; i < MAC_LEN; i++)
		n = n << 8 | mac[i];
	return n;
}

/* ---- frames -------------------------------------------------------------- */

static struct packets *
packets_for(struct floating_io *io, const struct ip *ip)
{
	return ip_is_v4(ip) ? &io->arp : &io->discovery;
}

static bool
is_own(const struct floating_device *d, const uint8_t *mac)
{
	for (size_t i = 0; i < d->mac_count; i++)
		if (memcmp(d->macs[i], mac, MAC_LEN) == 0)
			return true;
	return memcmp(d->link.mac, mac, MAC_LEN) == 0;
}

static void
take_frame(struct floating_io *io, struct watch *w, const struct frame *f,
	   const struct packet_source *from)
{
	struct floating_news news = { .mac = mac_number(from->mac) };
	struct ip ip;
	enum frame_meaning meaning = frame_interpret(f, &ip);

	if (meaning == FRAME_OTHER || from->link == 0 ||
	    from->link != w->device.link.index || is_own(&w->device, from->mac))
		return;
	if (device_wants(&w->wanted, &ip))
		news.kind = meaning == FRAME_CLAIM ? NEWS_CLAIM : NEWS_PROBE;
	else if (w->asks_router &&
		 memcmp(&ip, &w->device.router, sizeof(ip)) == 0)
		news.kind = NEWS_ROUTER;
	else
		return;
	w->asks_router &= news.kind != NEWS_ROUTER;
	memcpy(news.id, w->reported.id, sizeof(news.id));
	inbox_add(io->inbox, EVENT_FLOATING, .floating = &news);
}

static void
on_frames(struct ev_loop *loop, ev_io *readable, int revents)
{
	struct floating_io *io =
		container_of(readable, struct packets, io)->owner;
	struct packet_source from;
	struct frame f = { 0 };

	(void)loop, (void)revents;
	for (int i = 0;
	     i < FRAMES_MAX && packet_receive(readable->fd, &f, &from); i++)
		list_each (it, &io->watches)
			take_frame(io, container_of(it, struct watch, link), &f,
				   &from);
}

static int
open_packets(struct floating_io *io, const struct ip *ip, struct err *e)
{
	struct packets *p = packets_for(io, ip);
	int fd;

	if (ev_is_active(&p->io) || nl_ip_is_none(ip))
		return 0;
	fd = packet_socket(ip_is_v4(ip) ? ETH_P_ARP : ETH_P_IPV6, e);
	if (fd < 0)
		return fd;
	p->owner = io;
	ev_io_init(&p->io, on_frames, fd, EV_READ);
	ev_io_start(io->loop, &p->io);
	return 0;
}

static void
close_packets(struct floating_io *io, struct packets *p)
{
	if (!ev_is_active(&p->io))
		return;
	ev_io_stop(io->loop, &p->io);
	close(p->io.fd);
}

/* Some routers learn only from ARP requests, and some only from replies. */
static void
send_frames(struct floating_io *io, struct watch *w, unsigned actions)
{
	const struct floating_device *d = &w->device;
	const uint8_t *mac = d->link.mac;
	const int link = d->link.index;

	for (size_t i = 0; i < w->wanted.count; i++) {
		const struct ip *ip = &w->wanted.ips[i], any = ip_any(ip);
		const int fd = packets_for(io, ip)->io.fd;

		if ((actions & ELECTION_ANNOUNCE) && ip_is_v4(ip))
			packet_send(fd, link, frame_question(mac, ip, ip));
		if (actions & ELECTION_ANNOUNCE)
			packet_send(fd, link, frame_answer(mac, ip));
		if (actions & ELECTION_PROBE)
			packet_send(fd, link, frame_question(mac, &any, ip));
	}
	if (!(actions & ELECTION_ASK_ROUTER) || !w->reported.has_router)
		return;
	w->asks_router = true;
	packet_send(packets_for(io, &d->router)->io.fd, link,
		    frame_question(mac, &d->source, &d->router));
}

/* ---- devices ------------------------------------------------------------- */

static void
on_changed(struct ev_loop *loop, ev_io *readable, int revents)
{
	struct floating_io *io =
		container_of(readable, struct floating_io, changed);

	(void)revents;
	if (monitor_drain(io->monitor) == 0 || ev_is_active(&io->settle))
		return;
	ev_timer_set(&io->settle, SETTLE_S, 0);
	ev_timer_start(loop, &io->settle);
}

static int
open_netlink(struct floating_io *io, struct err *e)
{
	int r = io->nl == NULL ? nl_open(NETLINK_ROUTE, &io->nl, e) : 0;

	if (io->monitor != NULL)
		return 0;
	if (r == 0)
		r = monitor_open(-1,
				 MONITOR_LINK | MONITOR_ADDR | MONITOR_ROUTE,
				 &io->monitor, e);
	if (r < 0)
		return err_set(e, r, "cannot watch its interfaces: %s",
			       strerror(-r));
	ev_io_init(&io->changed, on_changed, monitor_fd(io->monitor), EV_READ);
	ev_io_start(io->loop, &io->changed);
	return 0;
}

static int
find_device(struct floating_io *io, struct watch *w, struct err *e)
{
	int r = open_netlink(io, e);

	if (r == 0)
		r = device_find(io->nl, &w->wanted, &w->device, e);
	if (r < 0 || w->wanted.is_routed)
		return r;
	for (size_t i = 0; i < w->wanted.count && r == 0; i++)
		r = open_packets(io, &w->wanted.ips[i], e);
	return r < 0 ? r : open_packets(io, &w->device.router, e);
}

static void
tell(struct floating_io *io, struct watch *w, const char *trouble)
{
	struct floating_news *news = &w->reported;

	news->kind = NEWS_DEVICE;
	news->mac = mac_number(w->device.link.mac);
	news->own = w->device.own;
	news->has_address = w->device.configured > 0;
	news->has_router = !nl_ip_is_none(&w->device.router);
	snprintf(news->trouble, sizeof(news->trouble), "%.*s",
		 FLOATING_TROUBLE_MAX - 1, trouble);
	inbox_add(io->inbox, EVENT_FLOATING, .floating = news);
}

static bool
is_lingering(const struct watch *w)
{
	return w->handover.state.lingers && w->handover.nl != NULL;
}

static void
release(struct floating_io *io, const struct watch *w, int kept_link)
{
	struct err e;

	if (io->nl != NULL &&
	    device_release(io->nl, &w->wanted, kept_link, &e) < 0)
		log_event(LOG_WARN, e.msg);
}

/* An address on a device that is no longer the right one is removed. */
static void
look(struct floating_io *io, struct watch *w)
{
	const struct floating_device *d = &w->device;
	struct err e;
	int r = find_device(io, w, &e);
	const char *trouble = r < 0 ? e.msg : "";

	if (r == -EAGAIN && w->reported.kind != 0)
		return; /* addresses are changing, so it checks again */
	if (w->reported.kind != 0 && str_eq(trouble, w->reported.trouble) &&
	    w->reported.mac == mac_number(d->link.mac) &&
	    memcmp(&w->reported.own, &d->own, sizeof(d->own)) == 0 &&
	    w->reported.has_router != nl_ip_is_none(&d->router) &&
	    (!w->is_configured || d->configured >= w->wanted.count))
		return;
	if (d->configured == 0)
		release(io, w, is_lingering(w) ? LOOPBACK : 0);
	tell(io, w, trouble);
}

static void
look_at_all(struct floating_io *io)
{
	list_each_of (struct watch, w, &io->watches)
		if (w->retry_at <= ev_now(io->loop) ||
		    w->retry_at > ev_now(io->loop) + RETRY_S)
			look(io, w);
}

static void
on_settled(struct ev_loop *loop, ev_timer *t, int revents)
{
	(void)loop, (void)revents;
	look_at_all(container_of(t, struct floating_io, settle));
}

static void
on_retry(struct ev_loop *loop, ev_timer *t, int revents)
{
	(void)loop, (void)revents;
	look_at_all(container_of(t, struct floating_io, retry));
}

static void
configure(struct floating_io *io, struct watch *w, uint32_t lifetime_s)
{
	struct err e;

	w->is_configured = true;
	if (device_configure(io->nl, &w->wanted, w->device.link.index,
			     lifetime_s, &e) == 0)
		return;
	w->retry_at = ev_now(io->loop) + RETRY_S;
	tell(io, w, e.msg);
}

/* ---- handovers ----------------------------------------------------------- */

static void
set_rules(struct watch *w, const struct floating_handover *to)
{
	struct err e;

	if (handover_set(&w->handover, to, &e) < 0)
		log_event(LOG_WARN, e.msg);
}

static void
change_rules(struct watch *w, const struct floating_handover *to)
{
	if (memcmp(&w->handover.state, to, sizeof(*to)) != 0)
		set_rules(w, to);
}

static void
report_finished(struct floating_io *io, const struct watch *w)
{
	struct floating_news news = w->reported;

	news.kind = NEWS_FINISHED;
	inbox_add(io->inbox, EVENT_FLOATING, .floating = &news);
}

static void
linger(struct floating_io *io, struct watch *w, ev_tstamp look_s)
{
	struct err e;

	if (is_lingering(w) && device_configure(io->nl, &w->wanted, LOOPBACK,
						ELECTION_LIFETIME_S, &e) == 0) {
		w->look.repeat = look_s;
		ev_timer_again(io->loop, &w->look);
		return;
	}
	ev_timer_stop(io->loop, &w->look);
	release(io, w, 0);
	report_finished(io, w);
}

/* Reading the connections takes long on a busy host, so the pauses grow. */
static void
on_look(struct ev_loop *loop, ev_timer *t, int revents)
{
	struct watch *w = container_of(t, struct watch, look);

	(void)loop, (void)revents;
	if (ct_has_open(w->wanted.ips, w->wanted.count))
		linger(t->data, w,
		       t->repeat < RETRY_S / 2 ? t->repeat + LOOK_S / 2
					       : t->repeat);
	else
		report_finished(t->data, w);
}

/* ---- orders -------------------------------------------------------------- */

static struct watch *
watch_of(struct floating_io *io, const struct floating_order *o)
{
	const struct strings *ips = &o->spec->ips;
	struct watch *w;

	list_each (it, &io->watches)
		if (str_eq(container_of(it, struct watch, link)->reported.id,
			   o->id))
			return container_of(it, struct watch, link);
	w = mem_new(sizeof(*w));
	snprintf(w->reported.id, sizeof(w->reported.id), "%s", o->id);
	w->wanted.is_routed = o->spec->hook != NULL;
	snprintf(w->wanted.interface, sizeof(w->wanted.interface), "%s",
		 str_or(o->spec->interface, w->wanted.is_routed ? "lo" : ""));
	for (uint32_t i = 0; i < ips->count && i < FLOATING_IPS_MAX; i++)
		w->wanted.count +=
			ip_parse(ips->v[i], &w->wanted.ips[w->wanted.count]);
	list_append(&io->watches, &w->link);
	look(io, w);
	ev_init(&w->look, on_look);
	w->look.data = io;
	w->handover = (struct handover){ w->reported.id, &w->wanted,
					 .device = &w->device };
	if (!w->wanted.is_routed)
		set_rules(w, &o->handover);
	return w;
}

/* While its connections last, the address is always on one of the devices. It
 * is on the loopback device only while it is hidden. */
static void
act(struct floating_io *io, struct watch *w, const struct floating_order *o)
{
	const bool lingered = is_lingering(w);
	const bool ends = lingered && !o->handover.lingers;
	const bool takes = w->reported.trouble[0] == '\0' &&
			   (o->actions & (ELECTION_LEASE | ELECTION_KEEP));

	if (!ends)
		change_rules(w, &o->handover);
	if (o->handover.lingers && !(lingered && is_lingering(w)))
		linger(io, w, LOOK_S);
	if (o->actions & ELECTION_RELEASE) {
		release(io, w, is_lingering(w) ? LOOPBACK : 0);
		w->is_configured = false;
	}
	if (takes)
		configure(io, w,
			  o->actions & ELECTION_LEASE ? ELECTION_LIFETIME_S
						      : 0);
	if (ends) {
		ev_timer_stop(io->loop, &w->look);
		release(io, w, takes ? w->device.link.index : 0);
		change_rules(w, &o->handover);
	}
	if (w->reported.trouble[0] == '\0')
		send_frames(io, w, o->actions);
}

static void
watch_free(struct floating_io *io, struct watch *w)
{
	if (is_lingering(w))
		release(io, w, 0);
	ev_timer_stop(io->loop, &w->look);
	handover_fini(&w->handover);
	list_remove(&w->link);
	mem_free(w);
}

static struct floating_io *
io_new(struct ev_loop *loop, struct inbox *inbox)
{
	struct floating_io *io = mem_new(sizeof(*io));

	io->loop = loop;
	io->inbox = inbox;
	list_init(&io->watches);
	ev_init(&io->settle, on_settled);
	ev_timer_init(&io->retry, on_retry, RETRY_S, RETRY_S);
	ev_timer_start(loop, &io->retry);
	return io;
}

void
floating_carry_out(struct floating_io **io, struct ev_loop *loop,
		   struct inbox *inbox, const struct floating_order *o)
{
	struct watch *w;

	if (*io == NULL)
		*io = io_new(loop, inbox);
	w = watch_of(*io, o);
	act(*io, w, o);
	if (!o->is_last)
		return;
	watch_free(*io, w);
	if (!list_empty(&(*io)->watches))
		return;
	floating_close(*io);
	*io = NULL;
}

void
floating_close(struct floating_io *io)
{
	if (io == NULL)
		return;
	list_each_safe (it, tmp, &io->watches)
		watch_free(io, container_of(it, struct watch, link));
	close_packets(io, &io->arp);
	close_packets(io, &io->discovery);
	ev_io_stop(io->loop, &io->changed);
	ev_timer_stop(io->loop, &io->settle);
	ev_timer_stop(io->loop, &io->retry);
	monitor_close(io->monitor);
	nl_close(io->nl);
	mem_free(io);
}

int
floating_wipe(struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	int r = nl_open(NETLINK_ROUTE, &nl, e);

	return r < 0 ? r : device_release(nl, NULL, 0, e);
}
