/* esp_keys_test.c - which key encrypts, and which are accepted. */
#include "core/manager/esp_keys.h"

#include "test/t.h"

/* Returns the first byte of each key. */
static const char *
show(const struct cluster *c)
{
	static char text[ESP_KEYS_KEEP + 1];

	EQ(c->esp_keys.count, ESP_KEYS_KEEP);
	for (uint32_t i = 0; i < ESP_KEYS_KEEP; i++) {
		EQ(c->esp_keys.v[i].secret.len, ESP_KEY_BYTES);
		text[i] = (char)('0' + c->esp_keys.v[i].secret.p[0]);
		OK(c->esp_keys.v[i].tag != 0);
		for (uint32_t k = 0; k < i; k++)
			OK(c->esp_keys.v[i].tag != c->esp_keys.v[k].tag);
	}
	text[ESP_KEYS_KEEP] = '\0';
	return text;
}

/* No node encrypts with a key that others may not have yet, or is missing a key
 * that others may still encrypt with. */
T(a_new_key_encrypts_only_from_the_next_rotation_on)
{
	struct cluster *c = object_new(OBJECT_CLUSTER), *next;
	uint8_t random[ESP_RANDOM_BYTES] = { [0] = 2, [20] = 1, [40] = 0 };
	uint64_t rand = 1;

	c->head.id = "c";
	EQ(esp_keys_due_ns(c), 0);
	esp_keys_rotate(c, random, &rand, 1000);
	EQ_STR(show(c), "210");
	EQ(esp_keys_due_ns(c), 1000 + ESP_KEYS_NS);
	random[0] = 3;
	next = object_clone(c);
	esp_keys_rotate(next, random, &rand, 2000);
	EQ_STR(show(next), "321");
	EQ(next->esp_keys.v[1].tag, c->esp_keys.v[0].tag);
	EQ(next->esp_keys.v[0].made_at, 2000);
	EQ(esp_keys_due_ns(next), 2000 + ESP_KEYS_NS);
	random[0] = 4;
	esp_keys_rotate(next, random, &rand, 3000);
	EQ_STR(show(next), "432");
	object_unref(next);
	object_unref(c);
}
