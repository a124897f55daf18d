/*
 * net_faults.c - failures of links: daemons that die, hosts that change their
 * address, broken links, and partitions in one or both directions.
 */
#include "core/base/check.h"
#include "core/base/mem.h"
#include "test/sim/net_impl.h"

/* Some of the frames on their way may still arrive. */
static void
cut_short(struct world *w, struct side *to)
{
	size_t count = 0, keep;

	list_each (it, &to->in)
		count++;
	keep = dice(w, count + 1);
	while (count > keep) {
		struct frame *f = container_of(to->in.prev, struct frame, link);

		to->in_bytes -= f->len;
		list_remove(&f->link);
		mem_free(f);
		count--;
	}
}

/* This side disappears without a report to its daemon. */
static void
vanish(struct wire *x, struct side *s)
{
	struct side *to = wire_other(x, s);

	s->closed = s->reported = true;
	side_drop_frames(s);
	if (to->closed)
		return;
	cut_short(x->w, to);
	/* After the last frame that still arrives. */
	side_lose(x, to,
		  max_u64(to->in_until_us, x->w->us) - x->w->us +
			  net_latency_us(x->w));
}

void
net_daemon_died(struct host *h)
{
	h->listening = false;
	h->port = h->gossip_port = 0;
	h->identity.is_set = false;
	list_each_safe (it, tmp, &h->w->wires) {
		struct wire *x = container_of(it, struct wire, link);

		for (int i = 0; i < 2; i++)
			if (x->side[i].host == h && !x->side[i].closed)
				vanish(x, &x->side[i]);
		if (wire_has_ended(x))
			wire_free(x);
	}
}

void
net_forget(struct host *h)
{
	list_each (it, &h->w->wires) {
		struct wire *x = container_of(it, struct wire, link);

		for (int i = 0; i < 2; i++) {
			struct side *s = &x->side[i];

			if (s->host != h || s->closed || s->daemon != h->daemon)
				continue;
			side_close(x, s, 0, "this node has left the cluster");
			side_lose(x, wire_other(x, s), net_latency_us(h->w));
		}
	}
}

/* Packets to the old address are lost. */
void
net_moved(struct host *h)
{
	list_each (it, &h->w->wires) {
		struct wire *x = container_of(it, struct wire, link);

		for (int i = 0; i < 2; i++)
			if (x->side[i].host == h &&
			    x->side[0].host != x->side[1].host &&
			    x->established) {
				side_drop_frames(&x->side[0]);
				side_drop_frames(&x->side[1]);
				side_lose(x, &x->side[0],
					  dice(h->w, 8 * US_PER_S));
				side_lose(x, &x->side[1],
					  dice(h->w, 8 * US_PER_S));
			}
	}
}

void
net_break_one(struct world *w)
{
	size_t count = 0, pick;

	list_each (it, &w->wires)
		count += container_of(it, struct wire, link)->established;
	if (count == 0)
		return;
	pick = dice(w, count);
	list_each (it, &w->wires) {
		struct wire *x = container_of(it, struct wire, link);

		if (!x->established || pick-- > 0)
			continue;
		cut_short(w, &x->side[0]);
		cut_short(w, &x->side[1]);
		side_lose(x, &x->side[0], dice(w, 3 * US_PER_S));
		side_lose(x, &x->side[1], dice(w, 3 * US_PER_S));
		return;
	}
}

/* Called long after a cut, to see if it lasts. arg is the side, and the time of
 * the cut. */
static void
on_timeout(struct world *w, void *ctx, uint64_t arg)
{
	struct wire *x = ctx;
	struct side *s = &x->side[arg & 1];
	int a = x->side[0].host->index, b = x->side[1].host->index;
	uint64_t began = arg >> 1;
	bool lasts = (w->cut[a][b] && w->cut_since_us[a][b] <= began) ||
		     (w->cut[b][a] && w->cut_since_us[b][a] <= began);

	if (lasts)
		side_close(x, s, 0, "the other end does not answer");
	wire_done(x);
}

/* Delivers waiting frames, with a delay like TCP's growing retransmission
 * timeout. */
static void
proceed(struct wire *x, struct side *to)
{
	struct world *w = x->w;
	uint64_t at = w->us + net_latency_us(w) + dice(w, US_PER_S);

	list_each (it, &to->in) {
		struct frame *f = container_of(it, struct frame, link);

		f->at_us = max_u64(f->at_us, at);
		to->in_until_us = max_u64(to->in_until_us, f->at_us);
		wire_at(x, to->host, f->at_us, wire_on_frame,
			(uint64_t)(to == &x->side[1]));
	}
}

void
net_cut(struct world *w, int from, int to, bool cut)
{
	if (from == to || (w->cut[from][to] != 0) == cut)
		return;
	w->cut[from][to] = cut;
	w->cut_since_us[from][to] = w->us;
	list_each (it, &w->wires) {
		struct wire *x = container_of(it, struct wire, link);

		for (uint64_t i = 0; i < 2; i++) {
			struct side *s = &x->side[i];
			int here = s->host->index;
			int there = wire_other(x, s)->host->index;

			if (!cut && here == to && there == from)
				proceed(x, s);
			if (cut && ((here == to && there == from) ||
				    (here == from && there == to)))
				wire_at(x, s->host, w->us + net_timeout_us(w),
					on_timeout, w->us << 1 | i);
		}
	}
}
