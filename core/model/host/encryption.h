/*
 * encryption.h - the cluster-wide setting that encrypts overlay traffic between
 * nodes. It applies the IPsec of encrypted networks (core/overlay/fact.h) to
 * every network, and wraps ESP in UDP (RFC 3948), because some providers carry
 * only TCP and UDP.
 */
#ifndef CORE_MODEL_HOST_ENCRYPTION_H
#define CORE_MODEL_HOST_ENCRYPTION_H

#include "core/base/ip.h"
#include "core/model/objects.h"

#define LABEL_ENCRYPTION "swarm.encryption"
/* On a node: one of its addresses. It replaces --data-path-addr. */
#define LABEL_DATA_PATH_ADDR "swarm.data-path-addr"

/* The values are sent to nodes and stored there, so they never change. */
enum encryption {
	ENCRYPTION_OFF,	 /* only networks with the option "encrypted" */
	ENCRYPTION_AUTO, /* also networks with a node on a public address */
	ENCRYPTION_ON,	 /* all networks */
};

/* Bytes that ESP adds to a packet, without padding; and UDP around it. */
#define ENCRYPTION_OVERHEAD 26
#define ENCRYPTION_UDP_OVERHEAD 8

#define ENCRYPTION_EXPOSED_TEXT                                                \
	"traffic between the hosts' public addresses is not encrypted, "       \
	"including database queries and visitors' requests"
#define ENCRYPTION_REMEDY "swarm update --encryption auto"
#define ENCRYPTION_OPT_OUT "swarm update --encryption off"

/* Returns the setting that the nodes apply. Without the label it is OFF: the
 * leader stores the default, "auto", with the change that first needs it
 * (core/manager/traffic.h). c may be NULL. */
enum encryption encryption_of(const struct cluster *c);
bool encryption_is_set(const struct cluster *c);
/* Sets the label of c, which must be uncommitted. NULL removes it. */
void encryption_set(struct cluster *c, const char *word);
/* Clears the progress of the switch from inherited plain text, likewise. */
void encryption_end_switch(struct cluster *c);
/* Returns whether the setting encrypts a network on this many nodes. */
bool encryption_applies(enum encryption setting, size_t node_count,
			bool has_public_node);
/* Returns the UDP port of encrypted traffic, given that of VXLAN. */
static inline unsigned
encryption_port(unsigned data_path_port)
{
	return data_path_port + 1;
}

/* Returns the address that other nodes send this node's overlay traffic to. */
const char *node_data_addr(const struct node_object *n);

/* Returns whether the Internet routes the address. The ranges reserved for
 * documentation count as public. */
bool ip_is_public(const struct ip *ip);
/* The same for a text, which may be NULL or invalid. */
bool ip_text_is_public(const char *text);
/* Returns the n-th range of the addresses that are not public, or false if n is
 * past the last. */
bool ip_private_range(size_t n, struct ip_net *ret);

#endif
