/* work_test.c - the changes that interrupt jobs and one-off tasks. */
#include "test/unit/core/api/impact/fixture.h"

static void
put_step(struct shop *s, const char *json)
{
	struct service *to = with(s, json);

	to->is_step = true;
	put(s, to);
}

#define NEEDS(name, condition)                                                 \
	",\"" STACK_DEPENDS_LABEL "\":\"" name ":service_" condition "\""

T(only_a_declared_job_is_awaited_whatever_its_name)
{
	OPEN(s);
	put(&s, with(&s, SPEC("shop", "migrate", SAFE, "", NEVER)));
	put(&s, with(&s, SPEC("shop", "prisma", SAFE, "", NEVER)));
	put(&s, with(&s, SPEC("shop", "web",
			      SAFE NEEDS("prisma", "completed_successfully"),
			      "", "")));
	HAS(of_spec(&s, SPEC("shop", "prisma", SAFE, V("2"), NEVER)),
	    "waits work:shop_prisma");
	MISSING(of_spec(&s, SPEC("shop", "migrate", SAFE, V("2"), NEVER)),
		"waits");
	HAS(of_spec(&s, SHOP_DB_SPEC), "waits work:shop_prisma");
	MISSING(of_spec(&s, SHOP_DB_SPEC), "work:shop_migrate");
}

T(a_job_needs_its_dependencies_and_theirs)
{
	OPEN(s);
	put(&s, with(&s, SPEC("shop", "far", "", "", "")));
	put(&s, with(&s, SPEC("shop", "other", "", "", "")));
	put(&s,
	    with(&s, SPEC("shop", "near", NEEDS("far", "started"), "", "")));
	put_step(&s, SPEC("shop", "step", NEEDS("near", "started"),
			  ",\"Env\":[\"A=http://shop_other/\"]", NEVER));
	HAS(of_spec(&s, SPEC("shop", "far", "", V("2"), "")),
	    "waits work:shop_step");
	MISSING(of_spec(&s, SPEC("shop", "other", "", V("2"), "")), "work:");
}

T(a_service_that_may_be_a_job_is_only_a_hint)
{
	OPEN(s);
	put(&s, with(&s, SPEC("shop", "once", SAFE, "", NEVER)));
	put(&s, with(&s, SPEC("shop", "worker", SAFE, "", "")));
	HAS(of_spec(&s, SPEC("shop", "once", SAFE, V("2"), NEVER)),
	    "told work:shop_once");
	MISSING(of_spec(&s, SPEC("shop", "worker", SAFE, V("2"), "")), "work:");
}

T(a_drain_waits_for_a_job)
{
	const char *node;

	OPEN(s);
	put_step(&s, SPEC("blog", "step", "", "", NEVER));
	node = task_of(&s, "blog_step")->node_id;
	HAS(of_drain(&s, node, NODE_DRAIN), "waits work:blog_step");
	MISSING(of_drain(&s, other_node(node), NODE_DRAIN), "work:");
}

static const char *
of_one_off(struct shop *s, const char *name)
{
	struct task *t = object_new(OBJECT_TASK);

	t->head.id = "one-off";
	t->service_name = name;
	t->service_labels = named(s, name)->spec.labels;
	t->standalone = arena_alloc(object_arena(t), sizeof(*t->standalone));
	return of_put(s, "POST /stacks/shop/run?careful=true", t);
}

T(a_one_off_task_waits_for_its_dependencies)
{
	OPEN(s);
	s.holds_starts = true;
	put(&s, with(&s, SPEC("shop", "pg", SAFE, "", "")));
	put(&s,
	    with(&s, SPEC("shop", "web", SAFE NEEDS("pg", "started"), "", "")));
	HAS(of_one_off(&s, "shop_web"),
	    "waits work:shop_web: this task is waiting for service shop_pg");
	s.holds_starts = false;
	shop_run(&s);
	MISSING(of_one_off(&s, "shop_web"), "work:");
}

T(nothing_is_deployed_or_run_during_a_rollback_with_data)
{
	OPEN(s);
	MISSING(of_spec(&s, SHOP_DB_SPEC), "work:");
	MISSING(of_one_off(&s, "shop_db"), "work:");
	EQ(shop_ask(&s, "POST /stacks/shop/restore?to=1.1", NULL) < 400, true);
	HAS(of_spec(&s, SHOP_DB_SPEC), "forbidden work:shop");
	HAS(of_one_off(&s, "shop_db"), "forbidden work:shop");
}
