/* image_gc_test.c - when nodes remove images, and which ones they keep. */
#include <errno.h>

#include "core/manager/scheduler/image_gc.h"
#include "core/model/naming.h"
#include "test/unit/core/manager/cluster.h"

T(limits_are_percentages_or_off)
{
	static const struct {
		const char *text;
		int code;
		unsigned high, low;
	} rows[] = {
		{ IMAGE_GC_DEFAULT, 0, 85, 75 },
		{ "high=90%,low=50%", 0, 90, 50 },
		{ "low=50,high=90", 0, 90, 50 },
		{ "high=95%", 0, 95, 75 },
		{ "low=1%", 0, 85, 1 },
		{ "off", 0, 0, 0 },
		{ "", -EINVAL, 0, 0 },
		{ "on", -EINVAL, 0, 0 },
		{ "high=90%,", -EINVAL, 0, 0 },
		{ "high=100%", -EINVAL, 0, 0 },
		{ "high=90%%", -EINVAL, 0, 0 },
		{ "high=9 0%", -EINVAL, 0, 0 },
		{ "low=0%", -EINVAL, 0, 0 },
		{ "high=70%", -EINVAL, 0, 0 }, /* below the default of low */
		{ "high=50%,low=50%", -EINVAL, 0, 0 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct image_limits got = { 0 };
		struct err e;

		EQ(image_limits_parse(rows[i].text, &got, &e), rows[i].code);
		EQ(got.high, rows[i].high);
		EQ(got.low, rows[i].low);
	}
}

static void
set_limits(struct cluster_test *c, const char *value)
{
	struct cluster *to = object_clone(state_cluster(c->state));

	to->spec.labels = kvs_with(&to->spec.labels, object_arena(to),
				   LABEL_IMAGE_GC, value);
	ct_put(c, to, TX_ANY);
	ct_settle(c);
}

T(a_full_disk_has_a_goal)
{
	struct cluster_test c;

	ct_init(&c, 1);
	EQ(image_gc_goal(c.state, 84), 0);
	EQ(image_gc_goal(c.state, 85), 75);
	set_limits(&c, "high=50%,low=20%");
	EQ(image_gc_goal(c.state, 49), 0);
	EQ(image_gc_goal(c.state, 100), 20);
	set_limits(&c, "off");
	EQ(image_gc_goal(c.state, 100), 0);
	ct_fini(&c);
}

static bool
is_needed(struct cluster_test *c, const char *image)
{
	struct buf keys = { 0 };
	uint64_t want, got, before = 0;
	bool found = false;

	OK(image_ref_key(image, &want));
	image_gc_needed(c->state, &keys);
	for (size_t i = 0; i < keys.len; i += sizeof(got)) {
		memcpy(&got, keys.p + i, sizeof(got));
		OK(got > before); /* sorted, each once */
		before = got;
		found = found || got == want;
	}
	buf_fini(&keys);
	return found;
}

static struct service *
with_image(struct service *s, const char *image)
{
	s->spec.task.container->image = image;
	return s;
}

T(services_and_their_rollbacks_need_images)
{
	struct cluster_test c;
	struct service *s;

	ct_init(&c, 1);
	s = with_image(ct_service_new("web", 0), "web:1");
	s->previous_spec =
		arena_alloc(object_arena(s), sizeof(struct service_spec));
	model_copy(&service_spec_type, &s->spec, object_arena(s),
		   s->previous_spec);
	s->spec.task.container->image = "web:2";
	ct_service_put(&c, s);
	ct_service_put(&c, with_image(ct_service_new("db", 2), "data:9"));
	OK(is_needed(&c, "web:1"));
	OK(is_needed(&c, "docker.io/library/web:2"));
	OK(is_needed(&c, "data:9"));
	OK(!is_needed(&c, "data"));
	ct_fini(&c);
}

static void
gives_loaded(struct cluster_test *c, const char *node_id, const char *image)
{
	uint64_t keys[2];

	OK(image_ref_key(image, &keys[0]));
	keys[1] = image_key_loaded(keys[0]);
	controllers_given(c->controllers, node_id,
			  &(struct bytes){ (uint8_t *)keys, sizeof(keys) });
}

static bool
relies_on_another(struct cluster_test *c, const char *node_id)
{
	owned(buf_fini) struct buf keys = { 0 };

	image_gc_elsewhere(c->controllers, node_id, &keys);
	return keys.len > 0;
}

T(one_node_that_is_up_keeps_a_loaded_image)
{
	struct container_spec container = { .image = "box:1" };
	const struct service web = { .spec.task.container = &container };
	struct node_object *first;
	struct cluster_test c;

	ct_init(&c, 3);
	gives_loaded(&c, "node2", "box:1");
	OK(!relies_on_another(&c, "node2"));
	OK(image_gc_is_only_on(c.controllers, "node2", &web));
	OK(!image_gc_is_only_on(c.controllers, "node1", &web));
	gives_loaded(&c, "node1", "box:1");
	OK(!relies_on_another(&c, "node1"));
	OK(relies_on_another(&c, "node2"));
	OK(!image_gc_is_only_on(c.controllers, "node2", &web));
	first = ct_node(&c, "node1");
	first->status.state = NODE_DOWN;
	ct_node_put(&c, first);
	OK(!relies_on_another(&c, "node2"));
	ct_fini(&c);
}

#define DIGEST                                                                 \
	"sha256:"                                                              \
	"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

T(another_image_with_the_same_tag_is_no_copy)
{
	struct container_spec container = { .image = "box:1" };
	struct image_pin pin = { .digest = DIGEST };
	const struct service web = { .spec.task.container = &container,
				     .pin = &pin };
	struct cluster_test c;

	ct_init(&c, 3);
	gives_loaded(&c, "node1", "box:1");
	gives_loaded(&c, "node2", "box@" DIGEST);
	OK(image_gc_is_only_on(c.controllers, "node2", &web));
	OK(!image_gc_is_only_on(c.controllers, "node1", &web));
	gives_loaded(&c, "node1", "box@" DIGEST);
	OK(!image_gc_is_only_on(c.controllers, "node2", &web));
	ct_fini(&c);
}
