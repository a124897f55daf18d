/*
 * table.h - what one node's HAProxy should serve, as a pure function of the
 * node's items. config.h turns it into files and commands.
 *
 * Everything has a name that is a hash of its content, so nothing changes in
 * place: it is added, or removed. Each route is checked again here. An invalid
 * one, or one whose access rule is incomplete, answers 503 and affects no
 * other.
 */
#ifndef CORE_PROXY_TABLE_H
#define CORE_PROXY_TABLE_H

#include "core/base/ip.h"
#include "core/base/map.h"
#include "core/model/evidence.h"
#include "core/model/net_item.h"
#include "core/model/proxy/proxy.h"
#include "core/proxy/base.h"

/* From the node to the thread that talks to HAProxy, and back. */
struct proxy_order {
	const char *task_id;
	int64_t pid; /* of its container */
	uint64_t first_gate;
	const char *containers; /* their subnet on this host */
	struct net_items items; /* these two: see view_proxy_items() */
	struct strings silent;
	uint64_t dismissals;	/* a change needs a reload: it ends kept
				   connections */
	uint64_t leave_ms;	/* see struct proxy_watches */
	int64_t at_ns;		/* the time for which certificates are chosen */
	bool is_urgent;		/* see checks_are_urgent() */
	struct strings watched; /* stacks: see route_watch.h */
	struct changing_stacks changing; /* see samples.h */
	const char *next_id; /* of a successor that waits; or empty */
	int64_t next_pid;
	const char *former_id; /* of the proxy before this one; or empty */
	int64_t former_pid;
	bool is_outdated; /* these two: see health.h */
	const char *quorum;
};
extern const struct type proxy_order_type;

/* A port of a task that may get requests. */
struct proxy_gate {
	const char *key;     /* "TASK:PORT" */
	const char *server;  /* the task's name in HAProxy, and in cookies */
	const char *address; /* as text: of gate.h, or of the task's host */
	struct ip ip;
	uint16_t port;
	const char *task_id;
	/* Of its first route, unless that passes TLS through. */
	const char *host;
	int protocol;	  /* enum route_protocol, or 0 */
	bool is_doubted;  /* its node is silent */
	bool is_unproved; /* the leader waits until it is reached */
	/* Set by the caller: whether the gate should get requests, and whether
	 * the running worker has it. */
	bool is_open, is_added;
	/* See samples.h: it gets no requests; it does not count as reached. */
	bool is_held, delays_update;
	struct gate_watch { /* see gates.h */
		struct evidence evidence;
		int code;	   /* of the last knock */
		uint64_t since_ms; /* of the first of the misses in a row */
		bool is_knocked;   /* an answer is awaited */
		bool is_cut;	   /* its requests were aborted */
		uint64_t begun, answered; /* by HAProxy's last count */
		bool is_suspect;     /* requests began, and none was answered */
		uint64_t asked_ms;   /* 0: no question is open */
		bool is_hung;	     /* it accepts, but answers no request */
		bool is_greeted;     /* it has answered in its protocol */
		unsigned rejections; /* greetings without such an answer */
		uint64_t rejected_ms;
		uint64_t unsent_until_ms; /* the pause after a failure to ask */
	} watch;
};

/* A task that should stop once its requests have finished. */
struct proxy_drain {
	const char *task_id, *server;
	bool holds_up;	   /* new requests wait for its successor */
	uint64_t since_ms; /* for the caller */
};

/* The samples of a route at one task: see samples.h. */
struct task_sample {
	struct proxy_gate *gate;
	uint64_t status; /* the latest; 0: none yet */
	uint64_t sent_ms, noted_ms, unsent_until_ms;
	uint64_t failing_since_ms; /* 0: it is not failing */
	/* When it first answered as in sample_is_error() since it last worked,
	 * or 0; and the version of its stack then. */
	uint64_t erred_ms, erred_version;
	struct visitor_counts {
		uint64_t answered, errors, successes;
	} visitors;	  /* by HAProxy's last count */
	bool is_open;	  /* a request is under way */
	bool is_late;	  /* see sample_note_late() */
	bool is_doubted;  /* another request is due */
	bool is_baseline; /* the next status is that from before a change */
	bool has_worked;
	bool serves_visitors;	  /* although it is failing */
	bool is_held, is_excused; /* see struct route_sample */
};

/* What the samples of all its tasks have shown about a route. */
struct route_history {
	uint64_t version; /* of its stack, as last ordered; or 0 */
	uint64_t first_good_version;
	uint64_t good_status;	/* the latest; or 0 */
	uint64_t status_before; /* the same, when the version changed */
	bool is_changing, worked_before;
	bool warms_up;	    /* its errors have ended without a deployment */
	bool has_recovered; /* a task began to answer; traffic.c clears it */
};

struct proxy_backend {
	const char *name;
	const char *section; /* in the running worker: name, a spare, NULL */
	struct route_spec route; /* without what only the map needs */
	bool is_plain;		 /* it has no rules of its own */
	bool is_guarded;  /* it has the rules for the guards in the map */
	bool is_asked;	  /* by forward auth, not by clients */
	struct kvs pages; /* a status -> the text of its page */
	LIST_OF(struct proxy_gate *) gates;
	const struct routed *of; /* its service */
	const char *host;	 /* of its first route */
	const char *site;  /* the first route that has it: see route_name() */
	const char *stack; /* of its service; or NULL */
	bool is_resting;   /* a route of it answers 503 on purpose */
	LIST_OF(struct task_sample) samples;
	struct route_history history;
};

/* A line of routes.map; see haproxy.cfg. */
struct proxy_entry {
	const char *key;
	const struct proxy_backend *backend; /* or NULL */
	const char *text;		     /* follows its section */
	const char *service;		     /* of a route */
};

/* A line of peers.map. */
struct proxy_peer {
	const char *key, *text;
	struct ip_net net;
};

struct proxy_users {
	const char *name;
	struct kvs hashes;
};

struct proxy_cert {
	const char *file, *host;
	const struct key_pair *pair;
	/* Set by the caller: whether the running worker has loaded it, and if
	 * not, why. */
	bool is_loaded;
	const char *refusal;
};

struct proxy_table {
	struct arena arena;
	struct proxy_table *layout; /* see table_impl.h */
	struct proxy_order order;
	const struct proxy_settings *settings;
	bool has_passthrough;
	uint64_t cert_version;
	struct bytes rules;		       /* see rules.h */
	LIST_OF(struct proxy_entry *) entries; /* sorted by key */
	LIST_OF(struct proxy_backend *) backends;
	LIST_OF(struct proxy_gate *) gates;
	LIST_OF(struct proxy_cert *) certs;
	LIST_OF(struct proxy_peer) peers;
	LIST_OF(struct proxy_users) users;
	struct strings own; /* the subnets of hosts and containers */
	LIST_OF(struct proxy_drain) draining;
	struct strings unproved; /* the IDs of such tasks */
	struct kvs contested;	 /* see struct proxy_status */
	/* By key, name, key and file. */
	struct map entry_index, backend_index, gate_index, cert_index;
	uint32_t spares_used[2]; /* of the running worker, by is_guarded */
	/* Only of a layout: */
	unsigned sharers; /* number of tables that share it, minus one */
	struct proxy_base *base;
	struct proxy_order source; /* order, without the items of base */
	struct map service_index, host_index; /* by ID */
	uint32_t service_count;
};

/* Takes over the reference to the base. Returns NULL if the order is invalid.
 * last may be NULL; it saves work if only tasks have changed since. */
struct proxy_table *proxy_table_new(struct proxy_parcel from,
				    const struct proxy_table *last);
void proxy_table_free(struct proxy_table *t); /* t may be NULL */
const char *proxy_cert_pem(const struct proxy_cert *c, struct arena *a);
bool proxy_table_has_users(const struct proxy_table *t, const char *name);

#endif
