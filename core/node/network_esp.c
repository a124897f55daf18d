/*
 * network_esp.c - the leader creates the IPsec keys of encrypted networks: all
 * three with the first such network, then a new one every 12 hours. All nodes
 * exchange their epochs.
 */
#include "core/manager/esp_keys.h"
#include "core/model/host/encryption.h"
#include "core/node/member/member.h"
#include "core/overlay/epochs.h"
#include "core/overlay/fact.h"

#define ESP_AGAIN_MS 60000 /* while another change is in progress */

_Static_assert(ESP_KEY_BYTES == FACT_KEY_BYTES, "a key is a key");
_Static_assert(ESP_RANDOM_BYTES <=
		       sizeof(((struct trust_report *)NULL)->random),
	       "a report has enough for all keys");

static void
on_random(struct node *n, void *ctx, const struct trust_report *r)
{
	const struct cluster *c =
		n->controllers != NULL ? state_cluster(n->state) : NULL;
	struct tx tx = { .wall_ns = n->now.wall_ns };
	struct cluster *to;
	struct err e;

	(void)ctx;
	n->network.esp_order = 0;
	if (c == NULL || r->err != NULL || esp_keys_due_ns(c) > n->now.wall_ns)
		return;
	to = object_clone(c);
	esp_keys_rotate(to, r->random, &n->rand_state, n->now.wall_ns);
	tx_put(&tx, to, c->head.version.index);
	(void)change_propose_own(n, &tx, &e); /* it stays due */
}

/* Returns when a key is due, in wall ns; INT64_MAX: none is needed. */
static int64_t
due_ns(const struct node *n)
{
	const struct cluster *c;

	if (n->controllers == NULL || n->network.esp_order != 0)
		return INT64_MAX;
	c = state_cluster(n->state);
	if (!controllers_has_encrypted(n->controllers) &&
	    encryption_of(c) == ENCRYPTION_OFF)
		return INT64_MAX;
	return c != NULL ? esp_keys_due_ns(c) : INT64_MAX;
}

static void
send_epochs(struct node *n)
{
	struct epoch_round r = { n->node_id, n->now.mono_ms, &n->rand_state,
				 .a = &n->step.arena };

	view_own_epoch(n->network.view, n->host.esp_epoch);
	view_epochs_send(n->network.view, &r);
	for (uint32_t i = 0; i < r.packets.count; i++)
		alive_send(n, alive_addr(n, r.packets.v[i].to),
			   r.packets.v[i].bytes.p, r.packets.v[i].bytes.len);
}

bool
esp_take_packet(struct node *n, const struct gossip_packet *p)
{
	const struct bytes packet = { p->p, p->len };

	if (!epochs_is_packet(packet))
		return false;
	if (n->network.view != NULL)
		view_epochs_take(n->network.view, packet);
	return true;
}

void
esp_step(struct node *n)
{
	if (n->network.view != NULL)
		send_epochs(n);
	if (due_ns(n) > n->now.wall_ns || n->changes.open > 0)
		return;
	/* Every trust report has fresh random bytes; the key that it generates
	 * is not used. */
	n->network.esp_order =
		trust_ask(n, &(struct trust_order){ .verb = TRUST_MAKE_KEY },
			  on_random, NULL);
}

static uint64_t
keys_deadline(const struct node *n)
{
	int64_t at = due_ns(n), now = n->now.wall_ns;

	if (at == INT64_MAX)
		return UINT64_MAX;
	if (at <= now)
		return n->now.mono_ms + ESP_AGAIN_MS;
	return n->now.mono_ms + (uint64_t)((at - now) / NS_PER_MS) + 1;
}

uint64_t
esp_deadline(const struct node *n)
{
	if (n->network.view == NULL)
		return keys_deadline(n);
	return min_u64(keys_deadline(n), view_epochs_deadline(n->network.view));
}

void
esp_fini(struct node *n)
{
	trust_forget(n, n->network.esp_order);
	n->network.esp_order = 0;
}
