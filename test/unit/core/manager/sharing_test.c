/* sharing_test.c - the leader sends nodes to each other for images, and one at
 * a time to the registry. */
#include "core/manager/scheduler/sharing.h"
#include "test/unit/core/manager/cluster.h"

#define BOX "docker.io/library/box:latest"
#define NODES 20

static struct arena arena;

static const char *
name_of(int node)
{
	return arena_printf(&arena, "node%d", node);
}

static const char *
addr_of(int node)
{
	return arena_printf(&arena, "10.0.0.%d:7946", node);
}

static void
begin(struct cluster_test *c, int nodes)
{
	arena_init(&arena);
	ct_init(c, nodes);
	for (int i = 1; i <= nodes; i++) {
		struct node_object *n = ct_node(c, name_of(i));

		n->status.addr = arena_printf(object_arena(n), "10.0.0.%d", i);
		n->gossip_port = 7946;
		ct_node_put(c, n);
	}
}

static void
end(struct cluster_test *c)
{
	ct_fini(c);
	arena_fini(&arena);
}

/* The node reports that it can give text to others; NULL: nothing. */
static void
gives(struct cluster_test *c, int node, const char *text)
{
	uint64_t key = text != NULL ? image_key(text) : 0;

	controllers_given(c->controllers, name_of(node),
			  &(struct bytes){ (uint8_t *)&key,
					   text != NULL ? sizeof(key) : 0 });
}

static struct share_answer
ask(struct cluster_test *c, int node, enum share_about about,
    const char *failed)
{
	uint64_t key = image_key(BOX);
	struct share_ask ask = { .want = { (uint8_t *)&key, sizeof(key) },
				 .about = (int)about };
	struct share_answer answer;

	if (failed != NULL)
		ask.failed = (struct strings){ &failed, 1 };
	controllers_share(c->controllers, name_of(node), &ask, c->now, &arena,
			  &answer);
	return answer;
}

enum advice { TO_REGISTRY, TO_NODE, TO_WAIT };

static enum advice
advice(const struct share_answer *a)
{
	EQ(a->keys.count, 1);
	if (a->keys.v[0].addrs.count > 0)
		return TO_NODE;
	return a->wait_ms > 0 ? TO_WAIT : TO_REGISTRY;
}

static enum advice
wants(struct cluster_test *c, int node)
{
	struct share_answer a = ask(c, node, SHARE_IMAGE, NULL);

	return advice(&a);
}

/* Each round, the nodes that were asked to fetch it have it at its end. */
T(copies_spread_like_a_tree)
{
	bool has[NODES + 1] = { false };
	size_t fetched = 0, rounds = 0, have = 0;
	struct cluster_test c;

	begin(&c, NODES);
	for (int i = 1; i <= NODES; i++)
		gives(&c, i, NULL);
	for (; have < NODES && rounds < 10; rounds++) {
		bool gets[NODES + 1] = { false };

		for (int i = 1; i <= NODES; i++) {
			enum advice t = has[i] ? TO_WAIT : wants(&c, i);

			fetched += t == TO_REGISTRY;
			gets[i] = t != TO_WAIT;
		}
		for (int i = 1; i <= NODES; i++) {
			if (!gets[i])
				continue;
			has[i] = true;
			have++;
			gives(&c, i, BOX);
		}
		c.now.mono_ms += 1000;
	}
	EQ(fetched, 1);
	EQ(have, NODES);
	EQ(rounds, 4); /* 1, 3, 9, 20 */
	end(&c);
}

T(a_free_cluster_gives_from_several_nodes_at_once)
{
	struct share_answer a;
	struct cluster_test c;

	begin(&c, 6);
	for (int i = 2; i <= 6; i++)
		gives(&c, i, BOX);
	a = ask(&c, 1, SHARE_IMAGE, NULL);
	EQ(a.keys.v[0].addrs.count, SHARE_SOURCES_MAX);
	a = ask(&c, 1, SHARE_IMAGE, addr_of(2));
	for (uint32_t i = 0; i < a.keys.v[0].addrs.count; i++)
		OK(!str_eq(a.keys.v[0].addrs.v[i], addr_of(2)));
	end(&c);
}

/* The reason may be of one node, so others try, and soon all of them. */
T(a_failure_lets_more_nodes_ask_the_registry)
{
	struct cluster_test c;

	begin(&c, 8);
	EQ(wants(&c, 1), TO_REGISTRY);
	EQ(wants(&c, 2), TO_WAIT);
	(void)ask(&c, 1, SHARE_GAVE_UP, NULL);
	EQ(wants(&c, 2), TO_REGISTRY);
	EQ(wants(&c, 3), TO_REGISTRY);
	EQ(wants(&c, 4), TO_WAIT);
	(void)ask(&c, 2, SHARE_GAVE_UP, NULL);
	for (int i = 4; i <= 6; i++)
		EQ(wants(&c, i), TO_REGISTRY);
	EQ(wants(&c, 7), TO_WAIT);
	end(&c);
}

/* A single failure need not mean much, and soon others have the image. Several
 * mean that nodes cannot reach each other. */
T(a_node_that_cannot_use_others_asks_the_registry_in_the_end)
{
	struct share_answer a;
	struct cluster_test c;

	begin(&c, 6);
	gives(&c, 1, BOX);
	EQ(wants(&c, 2), TO_NODE);
	EQ(wants(&c, 3), TO_NODE);
	a = ask(&c, 2, SHARE_IMAGE, addr_of(1));
	EQ(advice(&a), TO_WAIT);
	a = ask(&c, 3, SHARE_IMAGE, addr_of(1));
	EQ(advice(&a), TO_REGISTRY);
	a = ask(&c, 2, SHARE_IMAGE, addr_of(1));
	EQ(advice(&a), TO_WAIT);
	end(&c);
}

T(a_silent_node_loses_its_turn)
{
	struct cluster_test c;

	begin(&c, 3);
	EQ(wants(&c, 1), TO_REGISTRY);
	for (int i = 0; i < 4; i++) {
		c.now.mono_ms += SHARE_SILENCE_MS - 1;
		(void)ask(&c, 1, SHARE_PROGRESS, NULL);
		EQ(wants(&c, 2), TO_WAIT);
	}
	c.now.mono_ms += SHARE_SILENCE_MS;
	EQ(wants(&c, 2), TO_REGISTRY);
	end(&c);
}

T(a_new_leader_learns_who_fetches)
{
	struct cluster_test c;

	begin(&c, 3);
	EQ(wants(&c, 1), TO_REGISTRY);
	ct_new_leader(&c);
	(void)ask(&c, 1, SHARE_PROGRESS, NULL);
	EQ(wants(&c, 2), TO_WAIT);
	end(&c);
}

T(nodes_that_are_down_give_nothing)
{
	struct node_object *n;
	struct cluster_test c;

	begin(&c, 3);
	gives(&c, 2, BOX);
	EQ(wants(&c, 1), TO_NODE);
	n = ct_node(&c, "node2");
	n->status.state = NODE_DOWN;
	ct_node_put(&c, n);
	EQ(wants(&c, 1), TO_REGISTRY);
	end(&c);
}

/* Two nodes that fetch images with a common layer must not wait for each
 * other. */
T(layers_are_not_waited_for)
{
	struct share_answer a;
	struct cluster_test c;

	begin(&c, 4);
	EQ(wants(&c, 1), TO_REGISTRY);
	a = ask(&c, 2, SHARE_HOLDERS, NULL);
	EQ(advice(&a), TO_REGISTRY);
	gives(&c, 3, BOX);
	a = ask(&c, 2, SHARE_HOLDERS, NULL);
	EQ_STR(a.keys.v[0].addrs.v[0], addr_of(3));
	end(&c);
}

T(malformed_questions_get_no_answer)
{
	static const uint8_t bytes[7];
	struct share_ask ask = { .want = { bytes, sizeof(bytes) } };
	struct share_answer a;
	struct cluster_test c;

	begin(&c, 1);
	for (int about = 0; about < 9; about++) {
		ask.about = about;
		controllers_share(c.controllers, "node1", &ask, c.now, &arena,
				  &a);
		EQ(a.keys.count, 0);
	}
	end(&c);
}
