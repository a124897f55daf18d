/*
 * peers_impl.h - shared by the files of net/peers.
 *
 * States of a link:
 *
 *	RESOLVES -> CONNECTS -> HANDSHAKES -> UP -> CLOSES -> DEAD
 *
 * A link starts in any of the first three states and may become DEAD from any
 * state. It belongs to the loop's thread; only during the TLS handshake its
 * socket and engine belong to a thread of the pool (struct handshake). A dead
 *link is kept until the loop has reported its end, which never happens from
 *within an order.
 */
#ifndef NET_PEERS_PEERS_IMPL_H
#define NET_PEERS_PEERS_IMPL_H

#include <pthread.h>

#include "core/base/buf.h"
#include "core/base/list.h"
#include "net/socket/port_owner.h"
#include "net/socket/address.h"
#include "net/socket/door.h"
#include "net/socket/resolve.h"
#include "net/peers/cipher.h"
#include "net/peers/frames.h"
#include "net/peers/peers.h"
#include "net/tls/chain.h"

/* Limits for unauthenticated peers: in the handshake, or anonymous. */
#define UNKNOWN_MAX 1024
#define UNKNOWN_PER_ADDRESS_MAX 256 /* for IPv6, per /64 */
#define INBOUND_MAX 8192
#define ANONYMOUS_MESSAGE_MAX 65536
#define ANONYMOUS_MESSAGES_MAX 64
#define ANONYMOUS_S 30.
#define RESOLVES_MAX 64 /* names being resolved or queued for it */

#define RESOLVE_S 4.
#define CONNECT_S 3.
#define CONNECT_NEXT_S 1. /* if there is another address to try */
#define HANDSHAKE_S 5.
#define CLOSE_S 1.     /* without any progress in sending */
#define CLOSE_MAX_S 5. /* for sending everything */
#define TRIM_S 5.
#define TRIM_MIN 64
#define RETRY_S .1 /* until accept() is tried again */

#define POOL_THREADS 2
#define STAGE_LEN 65536 /* bytes per read or write */
/* read or written, per link and turn of the loop */
#define TURN_BYTES_MAX 262144
/* For all links together: reading stops for this turn. Each message is queued
 * in the node, and a message may be a single byte. */
#define TURN_MESSAGES_MAX 32768

/* The buffers of a handshake. A client announces the size of its records. */
#define RECORD_IN_LEN (CIPHER_DATA_MAX + 325)
#define RECORD_OUT_LEN CIPHER_RECORD_MAX

enum link_state {
	STATE_RESOLVES = 1,
	STATE_CONNECTS,
	STATE_HANDSHAKES,
	STATE_UP,
	STATE_CLOSES,
	STATE_DEAD,
};

/* A message in the send queue, with its length prefix. */
struct out {
	struct out *next;
	uint32_t len, sent;
	uint8_t bytes[];
};

struct link {
	struct list node;  /* in peers.links or peers.dead */
	struct list dirty; /* in peers.dirty: has data to write this turn */
	struct door_caller caller; /* at peers.door */
	struct link *next;	   /* in the same hash bucket */
	struct peers *peers;
	uint64_t id;
	enum link_state state;
	bool inbound, reported, refused, anonymous;
	int reason;    /* enum reason, of the failure */
	bool said_bye; /* in CLOSES: all messages and close_notify are sealed */
	int fd;
	ev_io io;
	ev_timer timer;
	ev_tstamp closes_until;
	struct ip ip;
	char *who;		     /* address or node, for error messages */
	char *err;		     /* why the link died */
	struct dial *dial;	     /* until the handshake starts */
	struct handshake *handshake; /* in HANDSHAKES */
	struct cipher cipher;	     /* from UP on */
	struct frames in;
	uint32_t messages; /* received on an anonymous link */
	struct out *first, *last;
	size_t waiting;	 /* bytes queued, including overhead */
	struct buf wire; /* encrypted data that the socket did not accept yet */
	size_t wire_sent;
};

/* Work done on a thread. The loop then calls finish, which frees it. */
struct work {
	struct list node;
	void (*finish)(struct work *work);
	struct peers *peers;
};

/* A name being resolved. */
struct resolve {
	struct work work;
	/* loop only; NULL: the result is not needed any more */
	struct link *link;
	char *host;
	struct resolved found;
	struct err err; /* if nothing was found */
};

/* The addresses to connect to; freed once connected. */
struct dial {
	char *pin;
	uint16_t port;
	struct resolve *resolve;
	struct ip ips[DNS_ADDRESSES_MAX];
	size_t count, at;
	bool all_refused;
};

/* A TLS handshake; belongs to a thread from handshake_start() until it is
 * finished. */
struct handshake {
	struct work work;
	/* loop only; NULL: the result is not needed any more */
	struct link *link;
	int fd;
	bool client;
	struct list queue; /* in the thread's hellos or late */
	ev_tstamp queued_at;
	bool lingers; /* has failed; waits for the peer to close */
	ev_io io;
	ev_timer timer;
	struct pool_thread *thread;
	struct tls_identity *identity; /* NULL: show no certificate */
	struct tls_roots *roots;
	char *pin;
	struct chain *chain;
	br_ssl_engine_context *engine; /* a server's: NULL until its turn */
	int code;		       /* 0: peer is set; otherwise err is */
	struct tls_peer peer;
	struct err err;
};

struct pool_thread {
	struct peers *peers;
	pthread_t thread;
	struct ev_loop *loop; /* NULL: not started yet */
	ev_async wake;
	pthread_mutex_t mutex;
	struct list inbox; /* under mutex */
	bool stop;	   /* under mutex */
	/* This thread only: */
	struct list handshakes;
	struct list hellos, late; /* wait for their turn; the oldest first */
	ev_idle turn;		  /* active while any does */
};

struct resolver {
	pthread_t thread;
	bool running;
	int stop_fd; /* readable when the resolver shall stop */
	pthread_mutex_t mutex;
	pthread_cond_t cond;
	struct list inbox; /* under mutex */
	bool stop;	   /* under mutex */
	size_t count;	   /* loop only: requested and not yet finished */
};

struct listener {
	int fd; /* -1: not listening */
	char *addr;
	ev_io io;
	ev_timer retry;
	/* Not yet reported: the address, or why listening failed. */
	char *listens, *failed;
	/* The program that held the port at the last failed attempt. */
	uint16_t held_port; /* 0: the port was free */
	unsigned held_tries;
	char holder[PORT_OWNER_TEXT_MAX];
};

#define BUCKETS 1024 /* must be a power of two */

struct peers {
	struct peers_config config;
	struct tls_identity *identity; /* NULL: this node has no certificate */
	struct tls_roots *roots;
	struct listener listener;
	struct list links, dead;
	/* in dead: links behind it are reported next turn */
	struct list mark;
	struct list dirty; /* links to write at the end of the turn */
	struct door door;  /* inbound links without a verified peer */
	struct link *buckets[BUCKETS];
	size_t inbound_count;
	uint32_t reported; /* messages reported in this turn */
	size_t untrimmed;  /* inbound links since memory was last trimmed */
	ev_timer trim;	   /* expires when no handshakes happen any more */
	uint64_t inbound_last;
	ev_prepare turn;
	ev_timer later; /* fires immediately, but outside of an order */
	ev_async wake;
	pthread_mutex_t mutex;
	struct list finished; /* under mutex: struct work */
	struct pool_thread pool[POOL_THREADS];
	uint32_t pool_next;
	struct resolver resolver;
	/* STAGE_LEN each; NULL before the first link */
	uint8_t *in_stage, *out_stage;
};

/* peers.c */
struct link *link_new(struct peers *p, uint64_t id, const char *who);
void link_move(struct link *l, enum link_state to);
/* Marks the link dead. Its end is reported later, with l->who and the formatted
 * reason. */
void link_fail(struct link *l, const char *fmt, ...) printf_like(2, 3);
/* Takes the socket and the ciphers of a completed handshake. */
void link_established(struct link *l, struct handshake *s);
/* Frees a new link without a report. */
void link_discard(struct link *l);
void peers_later(struct peers *p);
/* Called from any thread. */
void peers_finished(struct work *work);
void peers_thread(pthread_t *ret, void *(*run)(void *), void *ctx);

/* dial.c */
void dial_start(struct link *l, const char *addr, const char *pin);
void dial_free(struct dial *d); /* d may be NULL; abandons the name lookup */
void dial_timeout(struct link *l);
void dial_connected(struct link *l); /* connected, or failed to */
void dial_resolved(struct link *l, const struct resolve *r);

/* accept.c */
void listener_init(struct peers *p);
/* addr may be NULL: stop listening */
void listener_order(struct peers *p, const char *addr);
void listener_report(struct peers *p);
void listener_close(struct peers *p);

/* pool.c */
void pool_init(struct peers *p);
void pool_close(struct peers *p);
void handshake_start(struct link *l, int fd, const char *pin);

/* names.c */
int resolver_open(struct peers *p, struct err *e);
void resolver_close(struct peers *p);
/* Returns NULL if too many names are being resolved. */
struct resolve *resolve_start(struct link *l, const char *host);

/* handshake.c */
/* Allocates the engine's context and its buffers as one block. */
br_ssl_engine_context *handshake_engine_new(struct handshake *s);
void engine_free(br_ssl_engine_context *e); /* wipes the keys; e may be NULL */

/* engine.c */
void link_send(struct link *l, const void *message, size_t len);
void link_read(struct link *l);
void link_write(struct link *l);
void link_out_free(struct link *l);

#endif
