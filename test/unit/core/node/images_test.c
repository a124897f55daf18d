/* images_test.c - the leader knows the images of each node after nodes and
 * leaders change, and tells nodes with full disks to remove some. */
#include "test/unit/core/node/asks.h"

#include "core/manager/controllers_impl.h"
#include "core/model/naming.h"

/* Makes image the only one on host i. */
static void
load(size_t i, const char *image)
{
	uint64_t key = image_key(image);
	struct bytes keys = { (uint8_t *)&key, sizeof(key) };

	give(&hosts[i],
	     &(struct event){ .type = EVENT_IMAGES, .images = &keys });
	pass(50);
}

/* Returns true if the leader knows image as the only one on host i. */
static bool
knows(size_t i, const char *image)
{
	for (size_t k = 0; k < HOSTS_MAX; k++) {
		const struct node *n = hosts[k].node;
		const struct sched_node *sn;

		if (n == NULL || !node_is_leader(n))
			continue;
		sn = sched_nodes_get(&n->controllers->nodes,
				     hosts[i].node->node_id);
		return sn != NULL && sn->images_known && sn->image_count == 1 &&
		       sched_node_has_image(sn, image_key(image));
	}
	return false;
}

T(the_leader_knows_the_images_of_all_nodes)
{
	hosts_begin(4);
	load(3, "early"); /* before it joins the cluster */
	EQ(init(0)->status, 200);
	for (size_t i = 1; i < 4; i++) {
		join(i, 0, i < 3);
		pass(3000);
	}
	OK(knows(3, "early"));
	OK(!knows(1, "early"));
	for (size_t i = 0; i < 4; i++) {
		load(i, "first");
		OK(knows(i, "first"));
		load(i, "second");
		OK(knows(i, "second"));
	}
	down(0);
	pass(10000);
	for (size_t i = 1; i < 4; i++)
		OK(knows(i, "second"));
	hosts_end();
}

static void
measure(size_t i, unsigned disk_used)
{
	const struct disk_space disk = { .total_bytes = 100,
					 .used_bytes = disk_used,
					 .free_bytes = 100 - disk_used };

	hosts[i].disk_goal = 0;
	give(&hosts[i],
	     &(struct event){ .type = EVENT_DISK_USED, .disk = &disk });
	pass(6000); /* until after the next heartbeat */
}

T(a_full_disk_loses_images)
{
	hosts_begin(3);
	EQ(init(0)->status, 200);
	join(1, 0, true);
	pass(3000);
	join(2, 0, false);
	pass(3000);
	for (size_t i = 0; i < 3; i++) {
		measure(i, 84);
		EQ(hosts[i].disk_goal, 0);
		measure(i, 85);
		EQ(hosts[i].disk_goal, 75);
		hosts[i].disk_goal = 0;
		pass(20000); /* reported once */
		EQ(hosts[i].disk_goal, 0);
	}
	hosts_end();
}

T(settings_have_only_unsent_orders)
{
	hosts_begin(2);
	init(0);
	join(1, 0, false);
	pass(3000);
	for (int i = 0; i < 2; i++) { /* as it is; a new session */
		struct settings_body b = { 0 };
		struct message m = { .kind = MESSAGE_SETTINGS, .settings = &b };
		const char *id = hosts[1].node->node_id;
		struct topic_peer *p =
			dispatcher_topics(hosts[0].node->dispatcher, id);

		if (i > 0)
			topics_forget_sent(p);
		topics_put_orders(hosts[0].node, id, &m);
		EQ(m.topics.count > 0, i == 1);
	}
	hosts_end();
}
