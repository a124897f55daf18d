/*
 * gossip_keys.h - the keys that encrypt gossip. All of the cluster's keys
 * decrypt; the first one encrypts. A new key is put second and starts to
 * encrypt at the next rotation, when every node has had it for hours.
 */
#ifndef CORE_MANAGER_GOSSIP_KEYS_H
#define CORE_MANAGER_GOSSIP_KEYS_H

#include "core/model/objects.h"

#define GOSSIP_KEY_BYTES 32
#define GOSSIP_KEYS_KEEP 3
#define GOSSIP_KEYS_NS (12 * 3600 * NS_PER_S)

/* Returns when to rotate, in wall ns; INT64_MAX if there are no keys. */
int64_t gossip_keys_due_ns(const struct cluster *c);
/* Adds a key to c, which must be uncommitted and already have a key. */
void gossip_keys_rotate(struct cluster *c,
			const uint8_t secret[GOSSIP_KEY_BYTES], int64_t now_ns);

#endif
