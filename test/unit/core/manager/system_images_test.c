/* system_images_test.c - the default image, and the pause after a failed trial.
 */
#include "core/manager/system/images.h"

#include "core/manager/controllers_impl.h"
#include "core/model/proxy/proxy.h"
#include "test/unit/core/manager/cluster.h"

static struct now
after(const struct cluster_test *c, int64_t seconds)
{
	struct now ret = c->now;

	ret.wall_ns += seconds * NS_PER_S;
	return ret;
}

static void
finish(struct cluster_test *c, struct plan *p)
{
	struct tx tx = { 0 };

	plan_finish(p, &tx);
	ct_apply(c, &tx);
}

static void
fail_at(struct cluster_test *c, int64_t seconds)
{
	const struct task trial = { .node_id = "node1",
				    .status = { .state = TASK_FAILED } };
	struct plan p;

	plan_init(&p, c->controllers, after(c, seconds));
	system_fail(&p, SYSTEM_IMAGE_PROXY, &trial);
	finish(c, &p);
}

static bool
may_try_at(struct cluster_test *c, int64_t seconds)
{
	struct plan p;
	bool ret;

	plan_init(&p, c->controllers, after(c, seconds));
	ret = system_may_try(&p, SYSTEM_IMAGE_PROXY);
	finish(c, &p);
	return ret;
}

T(a_wrong_clock_does_not_lengthen_the_pause)
{
	static const struct {
		int64_t first_s, last_s, now_s;
		bool may_try;
	} rows[] = {
		{ 0, 40, 69, false },
		{ 0, 40, 70, true },
		{ 0, 2700, 100, true },
		{ -3000, 2700, 100, true },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;

		ct_init(&c, 1);
		fail_at(&c, rows[i].first_s);
		fail_at(&c, rows[i].last_s);
		EQ(may_try_at(&c, rows[i].now_s), rows[i].may_try);
		ct_fini(&c);
	}
}

T(a_cluster_keeps_the_default_with_which_its_proxies_began)
{
	struct cluster *c = object_new(OBJECT_CLUSTER);

	EQ_STR(proxy_image_of(c), "haproxy:3.0");
	system_image_edit(c, SYSTEM_IMAGE_PROXY)->image = PROXY_IMAGE_MUSL;
	system_images_reset(c);
	EQ_STR(proxy_image_of(c), "haproxy:3.0-alpine");
	system_image_edit(c, SYSTEM_IMAGE_PROXY)->image = PROXY_IMAGE_DEFAULT;
	system_images_reset(c);
	EQ_STR(proxy_image_of(c), "haproxy:3.0");
	object_unref(c);
}
