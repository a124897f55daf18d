/* epochs_test.c - two nodes agree on their associations without a leader, and
 * neither creates an association of an earlier boot again. */
#include "core/overlay/epochs.h"

#include "core/base/rand.h"
#include "test/t.h"
#include "test/unit/core/overlay/view_text.h"

static const char *const ids[] = { "node1", "node2" };
static const char *const addrs[] = { "192.168.50.1", "192.168.50.2" };

static struct pair {
	struct view *views[2];
	uint64_t now_ms, rand_state;
	unsigned loss_percent, copy_percent;
	struct arena a;
	LIST_OF(struct epoch_packet) sent; /* since the start */
	uint32_t delivered;
} w;

static void
list_epoch(size_t of, uint32_t epoch)
{
	struct net_node n = { of == 0 ? "10.0.1.2/24" : "10.0.1.3/24",
			      addrs[of], .esp_epoch = epoch };

	for (size_t i = 0; i < 2; i++)
		view_put(w.views[i], &(struct net_item){ OBJECT_NODE, "net",
							 ids[of], .node = &n });
}

static void
send_keys(struct view *v)
{
	static const uint8_t secret[FACT_KEY_BYTES] = { 1 };
	const struct esp_key key = { { secret, sizeof(secret) }, 100, 0 };

	view_set(v, &(struct view_settings){ .keys = &key, .key_count = 1 });
}

static bool
happens(unsigned percent)
{
	return rand_next(&w.rand_state) % 100 < percent;
}

static void
deliver(uint32_t packet)
{
	const size_t to = strcmp(w.sent.v[packet].to, ids[0]) != 0;

	view_epochs_take(w.views[to], w.sent.v[packet].bytes);
}

/* A packet takes 10 ms. */
static void
pass(uint64_t ms)
{
	for (const uint64_t end = w.now_ms + ms; w.now_ms < end;
	     w.now_ms += 10) {
		for (; w.delivered < w.sent.count; w.delivered++)
			if (!happens(w.loss_percent))
				deliver(w.delivered);
		if (w.sent.count > 0 && happens(w.copy_percent))
			deliver((uint32_t)rand_next(&w.rand_state) %
				w.sent.count);
		for (size_t i = 0; i < 2; i++) {
			struct epoch_round r = { ids[i], w.now_ms,
						 &w.rand_state, .a = &w.a };
			size_t count;

			(void)view_facts(w.views[i], &count);
			view_epochs_send(w.views[i], &r);
			if (r.packets.count > 0)
				*array_push(&w.sent, &w.a) = r.packets.v[0];
		}
	}
}

/* Returns the SPI for packets from one node, as the node "at" has it; or 0. */
static uint32_t
spi(size_t at, size_t from)
{
	size_t count;
	const struct fact *f = view_facts(w.views[at], &count);
	struct ip source;

	OK(ip_parse(addrs[from], &source));
	for (size_t i = 0; i < count; i++)
		if (f[i].key.kind == FACT_STATE &&
		    memcmp(&f[i].key.ip, &source, sizeof(source)) == 0)
			return f[i].key.spi;
	return 0;
}

static bool
agree(void)
{
	return spi(0, 0) != 0 && spi(0, 0) == spi(1, 0) &&
	       spi(0, 1) == spi(1, 1);
}

/* The epochs are 10 and 20. Returns the SPI that the first node sends with. */
static uint32_t
begin(uint64_t seed)
{
	w = (struct pair){ .rand_state = seed };
	for (size_t i = 0; i < 2; i++) {
		w.views[i] = view_new(ids[i], "172.30.0.0/24");
		network(w.views[i], "net",
			(struct net_network){ .vni = 4097, .encrypted = true });
		send_keys(w.views[i]);
		view_own_epoch(w.views[i], 10 + 10 * (uint32_t)i);
	}
	list_epoch(0, 10);
	list_epoch(1, 20);
	pass(100);
	OK(agree());
	return spi(0, 0);
}

static void
end(void)
{
	view_free(w.views[0]);
	view_free(w.views[1]);
	arena_fini(&w.a);
}

/* Starts the daemon without a manager. After a boot, the epoch is a new one. */
static void
restart(size_t i, uint32_t epoch)
{
	owned(buf_fini) struct buf kept = { 0 };
	struct err e;

	view_pack(w.views[i], &kept);
	view_free(w.views[i]);
	w.views[i] = view_new(ids[i], "172.30.0.0/24");
	EQ(view_unpack(w.views[i], kept.p, kept.len, &e), 0);
	EQ(spi(i, i), 0); /* its kernel has no epoch yet */
	view_own_epoch(w.views[i], epoch);
}

static bool
is_quiet(void)
{
	return view_epochs_deadline(w.views[0]) == UINT64_MAX &&
	       view_epochs_deadline(w.views[1]) == UINT64_MAX;
}

T(a_host_that_boots_without_a_leader_gets_new_associations)
{
	const uint32_t before = begin(1);

	OK(is_quiet());
	restart(0, 11);
	OK(spi(0, 0) != before && !agree());
	pass(100);
	OK(spi(0, 0) != before && agree() && is_quiet());
	end();
}

T(a_peer_that_boots_much_later_brings_back_no_association)
{
	const uint32_t before = begin(1);

	w.loss_percent = 100;
	restart(0, 11);
	pass(60000);
	OK(spi(0, 0) != before);
	restart(1, 21);
	w.loss_percent = 0;
	pass(100);
	OK(spi(0, 0) != before && agree() && is_quiet());
	end();
}

T(an_announced_epoch_survives_a_restart_and_an_outdated_list)
{
	uint32_t after;

	begin(1);
	restart(1, 21);
	pass(100);
	after = spi(0, 0);
	restart(0, 10);
	EQ(spi(0, 0), after);
	send_keys(w.views[0]);
	list_epoch(1, 20);
	EQ(spi(0, 0), after);
	list_epoch(1, 0);
	EQ(spi(0, 0), after);
	list_epoch(1, 21);
	EQ(spi(0, 0), after);
	end();
}

T(the_managers_list_is_enough_if_gossip_is_blocked)
{
	begin(1);
	w.loss_percent = 100;
	view_own_epoch(w.views[1], 21);
	pass(10000);
	OK(!agree());
	list_epoch(1, 21);
	OK(agree());
	end();
}

T(recorded_packets_bring_back_no_epoch)
{
	uint32_t recorded, after;

	begin(1);
	recorded = w.sent.count;
	restart(1, 21);
	pass(100);
	after = spi(0, 0);
	for (uint32_t i = 0; i < 2 * recorded; i++) {
		deliver(i % recorded);
		EQ(spi(0, 0), after);
		pass(i < recorded ? 0 : 10);
	}
	pass(100);
	OK(agree() && is_quiet());
	end();
}

T(malformed_packets_are_ignored)
{
	struct bytes whole;
	uint32_t before = begin(1);

	whole = w.sent.v[0].bytes;
	for (size_t len = 1; len < whole.len; len++)
		view_epochs_take(w.views[1], (struct bytes){ whole.p, len });
	view_epochs_take(w.views[0], whole); /* its own */
	OK(spi(0, 0) == before && agree() && is_quiet());
	end();
}

T(nodes_agree_despite_lost_and_repeated_packets)
{
	for (uint64_t seed = 1; seed <= 100; seed++) {
		uint32_t epochs[] = { 10, 20 };

		begin(seed);
		w.loss_percent = 40;
		w.copy_percent = 20;
		for (uint32_t n = 0; n < 10; n++) {
			const size_t i = happens(50);

			if (happens(70))
				epochs[i] = 100 + n;
			restart(i, epochs[i]);
			if (happens(20))
				list_epoch(i, epochs[i]);
			pass(rand_next(&w.rand_state) % 300);
		}
		w.loss_percent = w.copy_percent = 0;
		pass(EPOCHS_RETRY_MAX_MS + 100);
		OK(agree() && is_quiet());
		end();
	}
}

T(a_large_cluster_is_asked_in_batches)
{
	owned(arena_fini) struct arena a = { 0 };
	struct epochs x = { .own = 1 };
	uint64_t rand_state = 1, total = 0;

	for (unsigned i = 0; i < 150; i++)
		(void)epochs_pair(&x, arena_printf(&a, "node%u", i), 2);
	epochs_sweep(&x);
	while (epochs_deadline(&x) < EPOCHS_RETRY_MIN_MS) {
		struct epoch_round r = { "self", epochs_deadline(&x),
					 &rand_state, .a = &a };

		epochs_send(&x, &r);
		OK(r.packets.count <= EPOCHS_BATCH_MAX);
		total += r.packets.count;
	}
	EQ(total, 150);
	epochs_sweep(&x); /* no network is shared any more */
	EQ(epochs_deadline(&x), UINT64_MAX);
	epochs_fini(&x);
}
