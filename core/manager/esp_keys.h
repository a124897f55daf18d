/*
 * esp_keys.h - the keys of encrypted networks. All of the cluster's keys are
 * accepted; the second one encrypts. A new key is put first and starts to
 * encrypt at the next rotation, when every node has had it for hours.
 */
#ifndef CORE_MANAGER_ESP_KEYS_H
#define CORE_MANAGER_ESP_KEYS_H

#include "core/model/objects.h"

#define ESP_KEY_BYTES 20 /* AES-128 key (16) and salt (4) */
#define ESP_KEYS_KEEP 3
#define ESP_KEYS_NS (12 * 3600 * NS_PER_S)
#define ESP_RANDOM_BYTES (ESP_KEYS_KEEP * ESP_KEY_BYTES)

/* Returns when to rotate, in wall ns; 0 if there are no keys yet. */
int64_t esp_keys_due_ns(const struct cluster *c);
/* Adds one key to c, which must be uncommitted, or all three if it has none.
 * random must come from a secure generator. rand_state makes the tags, which
 * are public and distinct. */
void esp_keys_rotate(struct cluster *c, const uint8_t random[ESP_RANDOM_BYTES],
		     uint64_t *rand_state, int64_t now_ns);

#endif
