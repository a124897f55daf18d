/* view_esp.c - the facts that encrypt the packets between two nodes. */
#include <string.h>

#include "core/model/host/encryption.h"
#include "core/overlay/view_impl.h"

uint16_t
view_esp_port(const struct view *v)
{
	return v->encryption == ENCRYPTION_OFF
		       ? 0
		       : (uint16_t)encryption_port(view_vxlan_port(v));
}

static struct fact *
add(struct facts *out, enum fact_kind kind)
{
	struct fact f;

	fact_init(&f, kind, 0);
	facts_add(out, &f);
	return &out->v[out->count - 1];
}

static uint32_t
fnv(uint32_t h, const uint8_t *p, size_t len)
{
	for (size_t i = 0; i < len; i++)
		h = (h ^ p[i]) * UINT32_C(0x01000193);
	return h;
}

static uint32_t
fnv_number(uint32_t h, uint32_t number)
{
	const uint8_t big_endian[4] = { (uint8_t)(number >> 24),
					(uint8_t)(number >> 16),
					(uint8_t)(number >> 8),
					(uint8_t)number };

	return fnv(h, big_endian, sizeof(big_endian));
}

/* One end of a pair of nodes. */
struct end {
	const struct ip *ip;
	uint32_t epoch;
	uint16_t port; /* see view_esp_port() */
};

static struct end
end_of(const struct view *v, const struct view_item *node)
{
	return (struct end){ &node->vtep, (uint32_t)node->i.node->esp_epoch,
			     view_esp_port(v) };
}

/* FNV-1a over both addresses and the key's tag, as in Docker, and over both
 * epochs. SPIs below 256 are reserved (RFC 4303, section 2.1). */
static uint32_t
spi_of(const struct end *from, uint32_t tag, const struct end *to)
{
	uint32_t h = UINT32_C(0x811c9dc5);

	h = fnv(h, from->ip->b, sizeof(from->ip->b));
	h = fnv_number(h, tag);
	h = fnv(h, to->ip->b, sizeof(to->ip->b));
	h = fnv_number(h, from->epoch);
	h = fnv_number(h, to->epoch);
	/* The kernel cannot add or remove the UDP header of an association. */
	if (to->port != 0)
		h = fnv_number(h, to->port);
	return h < 256 ? h + 256 : h;
}

/* All pairs use the same key, so each gets its own salt (RFC 4106, section
 * 4). */
static uint32_t
add_state(struct facts *out, const struct view_key *k, const struct end *from,
	  const struct end *to)
{
	struct fact *f = add(out, FACT_STATE);
	uint32_t spi = spi_of(from, k->tag, to);
	uint8_t *salt = f->value.secret + FACT_KEY_BYTES - 4;

	f->key.ip = *from->ip;
	f->key.to = *to->ip;
	f->key.spi = spi;
	f->value.port = to->port;
	memcpy(f->value.secret, k->secret, FACT_KEY_BYTES);
	for (unsigned i = 0; i < 4; i++)
		salt[i] ^= (uint8_t)(spi >> (24 - 8 * i));
	return spi;
}

/* Packets are accepted with any of the keys. The second key is used for
 * sending, because all nodes have it by then. */
static void
add_pair(const struct view *v, struct facts *out, const struct end *own,
	 const struct end *peer)
{
	const struct view_key *sends =
		v->key_count > 1 ? &v->keys[1] : &v->keys[0];
	struct fact *f;
	uint32_t spi;

	for (size_t i = 0; i < v->key_count; i++)
		add_state(out, &v->keys[i], peer, own);
	spi = add_state(out, sends, own, peer);
	f = add(out, FACT_POLICY);
	f->key.to = *peer->ip;
	f->key.port = view_vxlan_port(v);
	f->key.ip = *own->ip;
	f->value.spi = spi;
}

/* A node without an epoch is not ready: nothing is sent to it, because nothing
 * may be sent unencrypted. */
void
view_esp_pair(struct view *v, const struct view_item *own,
	      const struct view_item *peer, struct facts *to)
{
	struct end a = end_of(v, own), b = end_of(v, peer);
	const size_t first = to->count;
	const struct epoch_peer *p;

	if (memcmp(a.ip, b.ip, sizeof(*a.ip)) == 0)
		return;
	p = epochs_pair(&v->epochs, peer->i.id, b.epoch);
	a.epoch = v->epochs.own;
	if (p->heard != 0)
		b.epoch = p->heard;
	if (a.epoch == 0 || b.epoch == 0)
		return;
	add_pair(v, to, &a, &b);
	for (size_t i = first; i < to->count; i++)
		if (to->v[i].key.kind == FACT_STATE)
			to->v[i].value.epoch = a.epoch;
}

/* ---- the exchange of epochs ---------------------------------------------- */

void
view_own_epoch(struct view *v, uint32_t epoch)
{
	if (epochs_set_own(&v->epochs, epoch) && v->epochs.count > 0)
		view_change_all(v);
}

void
view_epochs_take(struct view *v, struct bytes packet)
{
	if (epochs_take(&v->epochs, packet))
		view_change_all(v);
}

void
view_epochs_send(struct view *v, struct epoch_round *r)
{
	epochs_send(&v->epochs, r);
}

uint64_t
view_epochs_deadline(const struct view *v)
{
	return epochs_deadline(&v->epochs);
}
