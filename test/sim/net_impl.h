/* net_impl.h - shared by net.c and net_faults.c. */
#ifndef TEST_SIM_NET_IMPL_H
#define TEST_SIM_NET_IMPL_H

#include "test/sim/sim.h"

struct frame {
	struct list link;
	uint64_t at_us;
	bool is_up, is_end; /* the first and the last frame */
	size_t len;
	char bytes[];
};

struct side {
	struct host *host;
	uint64_t daemon;
	uint64_t id;	/* of the link; 0: the daemon does not know it */
	struct list in; /* frames for this side */
	uint64_t in_until_us, in_bytes;
	bool up;       /* LINK_UP was reported */
	bool closed;   /* accepts nothing any more */
	bool reported; /* LINK_DOWN was reported, or will not be */
	/* when it notices that the other end is gone; or 0 */
	uint64_t give_up_us;
	char err[96];
	bool refused;
};

struct wire {
	struct list link;
	struct world *w;
	struct side side[2];	  /* the dialling side, then the other one */
	struct link_peer peer[2]; /* as seen by each side */
	char root[CERT_PEM_MAX];
	char pin[64];
	char ip[2][40];
	bool established;
	int waits;	    /* pending timers: it is freed after the last one */
	struct certs shown; /* chain of the dialling side when it connected */
	struct certs roots;
};

struct side *wire_other(struct wire *x, struct side *s);
bool side_is_alive(const struct side *s);
void side_drop_frames(struct side *s);
/* Closes the socket on this side. Its daemon learns it after_us later. */
void side_close(struct wire *x, struct side *s, uint64_t after_us,
		const char *why);
/* The other end is gone: this side learns it from a packet or a timeout. */
void side_lose(struct wire *x, struct side *s, uint64_t after_us);

void wire_free(struct wire *x);
bool wire_has_ended(const struct wire *x);
/* Calls fn with x at that time. fn must end with wire_done(). */
void wire_at(struct wire *x, struct host *h, uint64_t at_us, due_fn fn,
	     uint64_t arg);
void wire_done(struct wire *x);
void wire_on_frame(struct world *w, void *ctx, uint64_t arg);
uint64_t net_timeout_us(struct world *w);

#endif
