/*
 * view_kept.c - encodes the managers' data about the networks, so that a node
 * that starts while no manager is reachable can keep using the networks.
 */

#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/overlay/view_impl.h"

struct kept_epoch { /* see struct epoch_peer */
	const char *node_id;
	uint64_t listed, heard;
};

struct kept_view {
	uint64_t data_path_port, encryption;
	LIST_OF(struct esp_key) keys;
	LIST_OF(struct net_item) items;
	LIST_OF(struct net_item) left; /* removed services, see view_impl.h */
	LIST_OF(struct kept_epoch) epochs;
};

/* clang-format off: a row a line */
#define THIS struct kept_epoch
LOCAL_TYPE(kept_epoch, "KeptEpoch", STRING(node_id, "NodeID", 1, 0),
	   U64(listed, "Listed", 2, 0), U64(heard, "Heard", 3, 0));
#undef THIS
#define THIS struct kept_view
LOCAL_TYPE(kept_view, "KeptView", U64(data_path_port, "DataPathPort", 1, 0),
	   U64(encryption, "Encryption", 160, OMIT),
	   LIST(keys, "Keys", 2, 0, esp_key),
	   LIST(items, "Items", 3, 0, net_item),
	   LIST(left, "Left", 4, 0, net_item),
	   LIST(epochs, "Epochs", 170, OMIT, kept_epoch));
#undef THIS
/* clang-format on */

bool
view_is_empty(const struct view *v)
{
	return v->by_key.count == 0;
}

void
view_pack(struct view *v, struct buf *out)
{
	struct kept_view k = { .data_path_port = v->data_path_port,
			       .encryption = v->encryption };
	struct arena a;

	if (view_is_empty(v))
		return;
	view_sweep(v);
	arena_init(&a);
	k.keys.v = arena_array(&a, v->key_count, sizeof(*k.keys.v));
	for (size_t i = 0; i < v->key_count; i++)
		k.keys.v[k.keys.count++] = (struct esp_key){
			.tag = v->keys[i].tag,
			.secret = { v->keys[i].secret, FACT_KEY_BYTES },
		};
	k.items.v = arena_array(&a, v->count, sizeof(*k.items.v));
	k.left.v = arena_array(&a, v->left_count, sizeof(*k.left.v));
	for (size_t i = 0; i < v->count; i++)
		if (v->items[i]->left)
			k.left.v[k.left.count++] = v->items[i]->i;
		else
			k.items.v[k.items.count++] = v->items[i]->i;
	for (size_t i = 0; i < v->epochs.count; i++) {
		const struct epoch_peer *p = &v->epochs.peers[i];

		if (p->heard != 0)
			*array_push(&k.epochs, &a) =
				(struct kept_epoch){ p->id, p->listed,
						     p->heard };
	}
	model_pack(&kept_view_type, &k, out);
	arena_fini(&a);
}

static void
put_left(struct view *v, const struct net_item *i)
{
	char key[NET_ITEM_KEY_MAX];

	net_item_key(i, key);
	if (map_get(&v->by_key, key) != NULL)
		return; /* it was added again */
	view_put(v, i);
	view_remove(v, key);
}

static void
put_epoch(struct view *v, const struct kept_epoch *k)
{
	if (!str_empty(k->node_id) && strlen(k->node_id) <= ID_LEN)
		epochs_pair(&v->epochs, k->node_id, (uint32_t)k->listed)
			->heard = (uint32_t)k->heard;
}

int
view_unpack(struct view *v, const void *p, size_t len, struct err *e)
{
	struct kept_view k;
	struct arena a;
	int r;

	arena_init(&a);
	r = model_unpack(&kept_view_type, p, len, &a, &k, e);
	for (uint32_t i = 0; r == 0 && i < k.items.count; i++)
		r = net_item_check(&k.items.v[i], e);
	for (uint32_t i = 0; r == 0 && i < k.left.count; i++)
		r = net_item_check(&k.left.v[i], e);
	if (r == 0) {
		view_clear(v);
		view_set(v, &(struct view_settings){
				    .data_path_port =
					    k.data_path_port <= UINT16_MAX
						    ? (uint16_t)k.data_path_port
						    : 0,
				    .encryption = k.encryption,
				    .keys = k.keys.v,
				    .key_count = k.keys.count });
		for (uint32_t i = 0; i < k.items.count; i++)
			view_put(v, &k.items.v[i]);
		for (uint32_t i = 0; i < k.left.count; i++)
			put_left(v, &k.left.v[i]);
		for (uint32_t i = 0; i < k.epochs.count; i++)
			put_epoch(v, &k.epochs.v[i]);
	}
	arena_fini(&a);
	return r;
}
