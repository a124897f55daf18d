/*
 * ledger.h - which addresses and ports are in use, and by how many owners, so
 * that the allocator need not read all tables for each allocation.
 *
 * Built from the tables and updated with each change: it always equals a newly
 * built one. Allocations of a step are recorded immediately and reverted when
 * the step ends, since its transaction may be refused.
 */
#ifndef CORE_MANAGER_ALLOCATOR_LEDGER_H
#define CORE_MANAGER_ALLOCATOR_LEDGER_H

#include "core/base/id.h"
#include "core/base/map.h"
#include "core/manager/allocator/pool.h"
#include "core/model/port.h"
#include "core/state/state.h"

#define PORT_DYNAMIC_FIRST 30000 /* for ports without a number */
#define PORT_DYNAMIC_LAST 32767
#define PORT_IN_MESH_FIRST 61000 /* few services ask for these */
#define PORT_PROTOCOLS 3	 /* enum port_protocol */

struct ledger_entry { /* an allocation of the current step */
	struct numbers *in;
	struct pool *pool; /* NULL: a port */
	uint32_t number;
	bool node; /* an address of a node */
};

/* A virtual IP that a service has requested, whether or not it has been
 * assigned yet. */
struct ledger_request {
	char network_id[ID_LEN + 1];
	uint32_t address;
};

struct ledger {
	const struct state *state;
	struct map index; /* network id -> pool */
	struct pool **v;  /* in no order */
	size_t count, cap;
	size_t encrypted;     /* number of encrypted networks */
	struct pool *ingress; /* NULL: no ingress network has a subnet */
	struct numbers ports[PORT_PROTOCOLS]; /* of the mesh */
	struct ledger_request *requests;      /* in no order */
	size_t request_count, request_cap;
	struct ledger_entry *step;
	size_t step_count, step_cap;
	bool room; /* something was released since this was last set to false */
	bool stale; /* some pool's newest task was deleted */
};

/* state is borrowed; it is read again when a network lost its newest task. */
void ledger_init(struct ledger *l, const struct state *state,
		 uint64_t hash_seed);
void
ledger_load(struct ledger *l); /* loads all of state into an empty ledger */
void ledger_fini(struct ledger *l);

/* The tables changed; before and after may be NULL as in struct change. */
void ledger_network(struct ledger *l, const struct network *before,
		    const struct network *after);
void ledger_service(struct ledger *l, const struct service *before,
		    const struct service *after);
void ledger_task(struct ledger *l, const struct task *before,
		 const struct task *after);
void ledger_node(struct ledger *l, const struct node_object *before,
		 const struct node_object *after);

/* Returns NULL if the network does not exist or has no subnet yet. */
struct pool *ledger_pool(const struct ledger *l, const char *network_id);

/* Returns whether a service asks for this address. */
bool ledger_is_requested(const struct ledger *l, const struct pool *p,
			 uint32_t address);

/* These allocations last until ledger_step_end(). They return false if nothing
 * is free. An address that a service has requested is given to others only if
 * it is the last one. */
bool ledger_give(struct ledger *l, struct pool *p, uint32_t *ret);
/* Allocates this address; false if it is in use or cannot be allocated. */
bool ledger_give_at(struct ledger *l, struct pool *p, uint32_t address);
bool ledger_give_node(struct ledger *l, struct pool *p, uint32_t *ret);
/* If published is 0, allocates any dynamic port. */
bool ledger_give_port(struct ledger *l, int protocol, uint32_t published,
		      uint32_t *ret);
/* Allocates any number, as a mesh_port. */
bool ledger_give_mesh_port(struct ledger *l, int protocol, uint32_t *ret);
bool ledger_has_port(const struct ledger *l, const struct port_config *p);
void ledger_step_end(struct ledger *l);

/* Returns whether a committed task occupies its addresses. */
static inline bool
task_keeps_addresses(const struct task *t)
{
	return t->networks.count > 0 && t->status.state <= TASK_RUNNING;
}

#endif
