/*
 * identity.h - this node's identity in its cluster: certificate and key,
 * trusted roots, configured addresses, and known managers. Stored in three rows
 * of TABLE_IDENTITY. Only core/node uses it.
 *
 * The certificate is renewed at a random point between 50 and 80 % of its
 * validity, and immediately when the node's role changes or the managers
 * request it.
 */
#ifndef CORE_NODE_MEMBER_IDENTITY_H
#define CORE_NODE_MEMBER_IDENTITY_H

#include "core/node/link/peers_message.h"

struct node;
struct stored;
struct link_report;

/* Row "certificate". */
struct certificate {
	struct bytes key;	   /* DER */
	const char *chain, *roots; /* PEM */
	bool manager;		   /* the role in the certificate (OU) */
	int64_t not_before, not_after;
	struct bytes issuer_subject, issuer_public_key;
};
/* Row "addresses": the options of init or join as given, so that interface
 * names are resolved again at each start. */
struct addresses {
	const char *listen, *advertise, *data_path;
};
/* Row "managers". */
struct known_managers {
	LIST_OF(struct peer_addr) v;
};

struct identity; /* NULL in struct node: it has none */

/* Loads the identity from the store. It is used from the first step on, and a
 * manager's port is opened. The store must contain an identity. Fails with
 * -EINVAL if it is incomplete. */
int identity_load(struct node *n, const struct stored *stored, struct err *e);
/*
 * Sets the certificate and, unless a is NULL, the addresses; both are copied.
 * identity_use() then passes the certificate to the driver (TRUST_USE), and
 * identity_store() adds the rows to the current batch.
 */
void identity_set(struct node *n, const struct certificate *c,
		  const struct addresses *a);
void identity_use(struct node *n);
void identity_store(struct node *n);
/* For a state that may have been restored on another host: stores the addresses
 * that are given instead of the previous ones. Fails with -EINVAL if one is
 * invalid, or if this node would keep advertising another host's address. */
int identity_move(struct node *n, const struct addresses *given, struct err *e);
/* Returns whether self, this node's object, has an outdated address. */
bool identity_has_moved(const struct node *n, const struct node_object *self);
void identity_free(struct node *n);
/* Wipes the keys in this process and the driver, and closes all links. The copy
 * on disk is deleted by disk_forget() and EFFECT_WIPE. */
void identity_forget(struct node *n);

const struct certificate *identity_certificate(const struct node *n);
/* Returns true if the certificate has expired or is not valid yet by the local
 * clock. Until it is renewed, other nodes accept only the renewal. */
bool identity_is_expired(const struct node *n);

/* The last known managers, for dialling. */
const struct known_managers *identity_managers(const struct node *n);
/* Copies and stores the list if it changed. Ignores an empty list. */
void identity_take_managers(struct node *n, const struct peer_addr *v,
			    uint32_t count);
/*
 * Like identity_take_managers(), for a list that arrived over l, a link that
 * this node dialled. The manager at the other end is stored with the address
 * that reached it, because the list may still have the old addresses of
 * managers that have moved.
 */
struct peer_link;
void identity_take_managers_from(struct node *n, const struct peer_link *l,
				 const struct peer_addr *advertised,
				 uint32_t count);

/* Applies what a manager says about this node: roots, role, renewal. */
void identity_settings(struct node *n, const struct settings_body *s);
/* Requests a new certificate now, with the role that the managers decide. */
void identity_renew(struct node *n);
/* Call when a manager that has not been asked yet becomes reachable. Retries a
 * due renewal immediately. */
void identity_renew_soon(struct node *n);

/* Opens the manager's port, or reopens it (LINK_LISTEN). */
void identity_listen(struct node *n);
void identity_listens(struct node *n, const struct link_report *r);
/* Returns a message for the user: the cluster removed this node, or why its
 * port is not open. NULL: no problem. */
#define IDENTITY_REMOVED                                                       \
	"This node was removed from its swarm: run \"swarm leave --force\", "  \
	"then it can join again"
const char *identity_trouble(const struct node *n);
void identity_port(struct node *n, const char *trouble); /* EVENT_PORT */

void identity_listen_stop(struct node *n);

/* Resolves the configured addresses again and sets n->reach.manager_addr. */
void identity_address(struct node *n);
/* Takes the data path address from the node's label, and stores it. A label
 * that names no address of this host is ignored. */
void identity_follow_label(struct node *n, const struct node_spec *spec);
/* Returns the node's IP address or name, or "". */
const char *identity_host(const struct node *n);
struct tx;
void identity_self_tx(struct node *n, struct tx *tx);
/* Updates the certificate's part of n->host.description after a change. */
void identity_describe(struct node *n);
/* On managers, also applies changes in the tables: roots, role, renewal,
 * autolock. */
void identity_tick(struct node *n);
uint64_t identity_deadline(const struct node *n);

extern const struct type certificate_type, addresses_type, known_managers_type;

#endif
