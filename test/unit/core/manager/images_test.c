/*
 * images_test.c - tasks are placed on nodes that are known to have their image.
 */
#include "core/base/mem.h"
#include "core/manager/scheduler/rebalance.h"
#include "test/unit/core/manager/cluster.h"

#define BOX "docker.io/library/box:latest"
#define HEX "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define DIGEST "sha256:" HEX

/* The node reports that it has only this image, given by name or digest; NULL:
 * no image. */
static void
has(struct cluster_test *c, const char *node, const char *image)
{
	uint64_t key = image != NULL ? image_key(image) : 0;

	controllers_images(c->controllers, node,
			   &(struct bytes){ (uint8_t *)&key,
					    image != NULL ? sizeof(key) : 0 });
	ct_settle(c);
}

static size_t
on_node(struct cluster_test *c, const char *node)
{
	struct task_span all = ct_tasks(c, "web");
	size_t n = 0;

	for (size_t i = 0; i < all.count; i++)
		n += str_eq(all.v[i]->node_id, node) &&
		     all.v[i]->desired_state <= TASK_RUNNING;
	return n;
}

static struct service *
runs(const char *image, uint64_t replicas)
{
	struct service *s = ct_service_new("web", replicas);

	s->spec.task.container->image = image;
	return s;
}

T(tasks_are_placed_where_their_image_is)
{
	static const struct {
		const char *image, *there;
		bool found;
	} rows[] = {
		{ "box", BOX, true },
		{ "box:latest", BOX, true },
		{ "r:5000/a/b:1", "r:5000/a/b:1", true },
		{ "box:1@" DIGEST, DIGEST, true }, /* whatever its tag */
		{ DIGEST, DIGEST, true },
		{ HEX, DIGEST, true },
		{ "box:2", BOX, false },
		{ "0123", DIGEST, false }, /* a prefix of an ID: unknown */
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;

		T_ROW(rows[i].image);
		ct_init(&c, 3);
		has(&c, "node1", NULL);
		has(&c, "node2", rows[i].there);
		has(&c, "node3", NULL);
		ct_service_put(&c, runs(rows[i].image, 6));
		EQ(on_node(&c, "node2"), rows[i].found ? 6 : 2);
		ct_fini(&c);
	}
}

T(a_node_that_reports_no_images_may_have_any)
{
	struct cluster_test c;

	ct_init(&c, 3);
	has(&c, "node1", NULL);
	has(&c, "node2", BOX);
	ct_service_put(&c, runs("box", 4));
	EQ(on_node(&c, "node1"), 0);
	EQ(on_node(&c, "node2"), 2);
	EQ(on_node(&c, "node3"), 2);
	ct_fini(&c);
}

T(a_task_that_cannot_be_placed_names_hosts_without_its_image)
{
	static const char *const texts[] = {
		"no suitable node (node1 has no box:latest; max replicas per "
		"node limit exceed)",
		"no suitable node (node1 and 1 other have no box:latest; max "
		"replicas per node limit exceed)",
	};

	for (int nodes = 2; nodes <= 3; nodes++) {
		struct service *s = runs("box", 2);
		struct cluster_test c;

		ct_init(&c, nodes);
		has(&c, "node1", NULL);
		has(&c, "node2", BOX);
		has(&c, "node3", NULL);
		ct_placement(s)->max_replicas = 1;
		ct_service_put(&c, s);
		EQ(ct_count(&c, "web", TASK_PENDING, TASK_RUNNING), 1);
		for (size_t i = 0; i < 2; i++)
			if (ct_tasks(&c, "web").v[i]->status.state ==
			    TASK_PENDING)
				EQ_STR(ct_tasks(&c, "web").v[i]->status.err,
				       texts[nodes - 2]);
		has(&c, "node1", BOX);
		EQ(on_node(&c, "node1"), 1); /* as soon as it is loaded */
		ct_fini(&c);
	}
}

static void
keeps_data(struct service *s)
{
	struct container_spec *c = s->spec.task.container;

	c->mounts.v = arena_alloc(object_arena(s), sizeof(struct mount));
	c->mounts.v[0] = (struct mount){ .type = MOUNT_VOLUME,
					 .source = "data",
					 .target = "/data" };
	c->mounts.count = 1;
}

T(a_task_stays_with_its_volume_wherever_its_image_is)
{
	struct service *s = runs("box", 1);
	struct cluster_test c;

	ct_init(&c, 3);
	has(&c, "node1", NULL);
	has(&c, "node2", BOX);
	has(&c, "node3", "docker.io/library/new:latest");
	keeps_data(s);
	ct_service_put(&c, s);
	ct_work(&c);
	EQ(on_node(&c, "node2"), 1);
	s = ct_service_edit(&c, "web");
	s->spec.task.container->image = "new";
	ct_service_put(&c, s);
	ct_wait_ms(&c, 5000);
	EQ_STR(ct_task(&c, "web", 1)->spec.container->image, "new");
	EQ_STR(ct_task(&c, "web", 1)->node_id, "node2");
	ct_fini(&c);
}

T(all_nodes_are_tried_if_no_suitable_one_has_the_image)
{
	struct service *s = runs("box", 2);
	struct cluster_test c;

	ct_init(&c, 3);
	has(&c, "node1", NULL);
	has(&c, "node2", NULL);
	has(&c, "node3", BOX);
	ct_placement(s)->constraints.v =
		arena_array(object_arena(s), 1, sizeof(const char *));
	s->spec.task.placement->constraints.v[0] = "node.id!=node3";
	s->spec.task.placement->constraints.count = 1;
	ct_service_put(&c, s);
	EQ(on_node(&c, "node1"), 1);
	EQ(on_node(&c, "node2"), 1);
	ct_fini(&c);
}

T(a_global_service_runs_on_nodes_without_its_image)
{
	struct service *s = runs("box", 0);
	struct cluster_test c;

	ct_init(&c, 2);
	has(&c, "node1", NULL);
	has(&c, "node2", BOX);
	ct_make_global(s);
	ct_service_put(&c, s);
	EQ(ct_count(&c, "web", TASK_ASSIGNED, TASK_RUNNING), 2);
	ct_fini(&c);
}

T(an_invalid_list_of_images_is_ignored)
{
	uint8_t *many = mem_new_array(IMAGE_KEYS_MAX + 1, sizeof(uint64_t));
	const struct bytes wrong[] = {
		{ many, 7 }, { many, (IMAGE_KEYS_MAX + 1) * sizeof(uint64_t) }
	};

	for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
		struct cluster_test c;

		ct_init(&c, 2);
		has(&c, "node2", BOX);
		controllers_images(c.controllers, "node1", &wrong[i]);
		controllers_images(c.controllers, "nobody", &wrong[i]);
		ct_service_put(&c, runs("box", 2));
		EQ(on_node(&c, "node1"), 1); /* it may have the image */
		ct_fini(&c);
	}
	mem_free(many);
}

T(a_rebalance_moves_no_task_to_a_node_without_its_image)
{
	struct rebalance_question q;
	struct rebalance_move *moves;
	struct cluster_test c;
	struct arena a;

	arena_init(&a);
	ct_init(&c, 1);
	has(&c, "node1", BOX);
	ct_service_put(&c, runs("box", 4));
	ct_work(&c);
	ct_put(&c, ct_node_new("node2"), TX_ABSENT);
	q = (struct rebalance_question){ .state = c.state,
					 .service = ct_service(&c, "web"),
					 .controllers = c.controllers,
					 .now = c.now };
	EQ(rebalance_find(&q, &a, &moves), 2);
	has(&c, "node2", NULL);
	EQ(rebalance_find(&q, &a, &moves), 0);
	ct_fini(&c);
	arena_fini(&a);
}

/* The node can get images from others, and gives this one; NULL: none. */
static void
shares(struct cluster_test *c, const char *node, const char *image)
{
	uint64_t key = image != NULL ? image_key(image) : 0;

	controllers_given(c->controllers, node,
			  &(struct bytes){ (uint8_t *)&key,
					   image != NULL ? sizeof(key) : 0 });
}

/* Except on nodes of an earlier release, and with an image that an earlier
 * release unpacked, which no node can provide. */
T(nodes_that_can_fetch_an_image_get_tasks)
{
	for (int given = 0; given < 2; given++) {
		struct cluster_test c;

		ct_init(&c, 3);
		shares(&c, "node1", NULL);
		has(&c, "node1", NULL);
		shares(&c, "node2", given ? BOX : NULL);
		has(&c, "node2", BOX);
		has(&c, "node3", NULL);
		ct_service_put(&c, runs("box", 4));
		EQ(on_node(&c, "node1"), given ? 2 : 0);
		EQ(on_node(&c, "node2"), given ? 2 : 4);
		EQ(on_node(&c, "node3"), 0);
		ct_fini(&c);
	}
}
