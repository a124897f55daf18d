/* view_impl.h - shared by view*.c, private to them. */
#ifndef CORE_OVERLAY_VIEW_IMPL_H
#define CORE_OVERLAY_VIEW_IMPL_H

#include "core/base/arena.h"
#include "core/base/ip.h"
#include "core/base/map.h"
#include "core/overlay/epochs.h"
#include "core/overlay/view.h"

struct view_item {
	struct arena arena;
	char key[NET_ITEM_KEY_MAX];
	struct net_item i;
	/* NODE: of its load balancer; TASK: its own; SERVICE: the VIP */
	struct ip_net addr;
	struct ip vtep; /* NODE */
	uint64_t hash;	/* of i; 0 until it is needed */
	bool has_addr, has_vtep;
	bool is_for_proxy; /* it is of PROXY_NETWORK */
	bool gone;	   /* to be freed by the next sweep */
	/* SERVICE: it was removed, but some of its tasks are still ending. */
	bool left;
};

struct view_local {
	const struct task *task; /* a reference */
	int32_t pid;
	uint64_t born;
};

struct view_key {
	uint32_t tag;
	uint8_t secret[FACT_KEY_BYTES];
};

struct view_doubted {
	char *node_id;
	enum doubt doubt; /* of gossip; NONE only if cut */
	bool cut;
};

struct view_hold {
	char service_id[ID_LEN + 1];
	uint64_t until_ms; /* 0: the next view_tick() sets it */
};

#define SWAPS_MAX 16

/* Tasks on other nodes that were added, changed or removed since the last
 * view_facts(). If nothing else has changed, only their own facts differ. */
struct swaps {
	bool off; /* something else has changed, or too many tasks */
	struct {
		/* the old item, freed with this struct; or NULL */
		struct view_item *was;
		/* the new one, part of the items; or NULL */
		struct view_item *is;
	} v[SWAPS_MAX];
	size_t count;
	/* The changes of the last view_facts(), if patched is set. */
	bool patched;
	struct facts put, gone;
};

struct view {
	char *node_id;
	uint32_t leg, leg_bits; /* of the ingress namespace; IPv4 */
	struct ip leg_ip;
	char leg_text[IP_TEXT_MAX];
	/* data from the managers; sorted by network, type and ID after a
	 * sweep */
	struct view_item **items;
	size_t count, cap;
	bool unswept;
	size_t left_count;
	struct map by_key; /* all but those with left set */
	/* Networks that were removed while tasks here still use them. */
	char **leaving;
	size_t leaving_count, leaving_cap;
	uint16_t data_path_port;
	uint64_t encryption;   /* enum encryption */
	bool encrypts_ingress; /* by that setting; as of the last view_facts()
				*/
	struct view_key *keys;
	size_t key_count;
	struct epochs epochs;
	struct view_doubted *doubted; /* sorted by ID */
	size_t doubted_count, doubted_cap;
	struct path_flaw *flaws;
	size_t flaw_count;
	struct view_hold *holds; /* sorted by ID */
	size_t hold_count, hold_cap;
	/* the tasks of this node, sorted by ID */
	struct view_local **locals;
	size_t local_count, local_cap;
	/* results, as of the last view_facts() */
	bool changed;
	bool renamed; /* the names may have changed since they were returned */
	uint64_t generation;
	struct facts facts;
	struct swaps swaps;
	struct view_port *ports;
	size_t port_count, port_cap;
	struct arena ports_arena;
	uint64_t ports_version;
};

/* ---- view.c ------------------------------------------------------------- */
void view_item_free(struct view_item *x);
void view_drop(struct view *v, struct view_item *x);
void view_sweep(struct view *v);
void view_change_all(struct view *v); /* any fact may have changed */
int view_item_compare(const struct view_item *a, const struct view_item *b);
const struct view_item *view_find(const struct view *v, int type,
				  const char *network_id, const char *id);
enum doubt view_doubts(const struct view *v, const char *node_id);
/* Returns true if the task's node is dead, and the task is no longer wanted. */
bool view_is_given_up(const struct view *v, const struct net_task *t);
/* Returns true for a process in a namespace that this program did not
 * create. */
bool view_is_guest(const struct view_local *l);
bool view_same_guest(const struct view_local *a, const struct view_local *b);
/* A guest on several networks is several tasks. The first one gets the
 * resolver. */
bool view_has_resolver(const struct view *v, const struct view_local *l);
/* Returns true if everything that the network needs on this node is known. */
bool view_network_is_whole(const struct view_item *network,
			   const struct view_item *own);

/* ---- view_leave.c ------------------------------------------------------- */
void view_drop_left(struct view *v); /* removed services without tasks */
bool view_is_leaving(const struct view *v, const char *network_id);
/* Drops removed networks that no task here uses any more, and those that
 * network replaces (NULL: none). */
void view_drop_leaving(struct view *v, const struct net_item *network);
void view_leaving_clear(struct view *v);

/* view_facts.c: the facts that follow from this task alone, if no node is in
 * doubt. Returns false if they also depend on other tasks. */
bool view_task_facts(struct view *v, const struct view_item *task,
		     struct facts *ret);
uint16_t view_vxlan_port(const struct view *v);

/* view_hold.c: the item was is about to be replaced; either may be NULL. */
void view_hold_notice(struct view *v, const struct view_item *was,
		      const struct view_item *is);

/* view_esp.c: the UDP port that carries ESP; 0: ESP is sent as it is. */
uint16_t view_esp_port(const struct view *v);
/* own and peer are nodes. v must have a key. */
void view_esp_pair(struct view *v, const struct view_item *own,
		   const struct view_item *peer, struct facts *to);

/* view_proxy.c: facts of the ingress network; none without a proxy. */
void view_gate_addresses(const struct view *v, uint32_t vni, struct facts *to);
void view_gates(const struct view *v, uint32_t vni,
		const struct view_item *task, struct facts *to);

/* ---- view_swap.c: incremental updates ----------------------------------- */

/* Replaces the item was with is; either may be NULL. Takes both and returns
 * true, or returns false if an incremental update is impossible. */
bool view_swap(struct view *v, struct view_item *was, struct view_item *is);
bool view_patch(struct view *v); /* updates the facts */
void view_swaps_end(struct view *v, bool off);
void view_swaps_fini(struct view *v);

#endif
