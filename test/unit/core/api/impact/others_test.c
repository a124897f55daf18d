/* others_test.c - the changes that affect other stacks. */
#include "test/unit/core/api/impact/fixture.h"

static void
share_data(struct shop *s)
{
	put(s, with(s, SPEC("blog", "web", "", VOLUME("shop_data"), "")));
}

T(a_rollback_reverts_a_shared_volume)
{
	OPEN(s);
	MISSING(of_fill(&s), "others:");
	share_data(&s);
	HAS(of_fill(&s), "refused others:blog_web");
}

static const char *
of_restore(struct shop *s)
{
	struct backup_job *j = object_new(OBJECT_BACKUP_JOB);

	j->head.id = "job";
	j->verb = BACKUP_RESTORE;
	j->of.volume_id = shop_volume(s, "shop_data")->head.id;
	return of_put(s, "POST /backups/jobs", j);
}

T(a_restore_reverts_a_shared_volume)
{
	OPEN(s);
	MISSING(of_restore(&s), "others:");
	share_data(&s);
	HAS(of_restore(&s),
	    "refused others:shop_data: volume shop_data is shared");
}

static const char *
of_abandoning(struct shop *s)
{
	struct volume_object *o = object_clone(shop_volume(s, "shop_data"));

	o->node_id = NULL;
	o->news.turn = VOLUME_ABANDONED;
	return of_put(s, "POST /swarm/volumes/abandon", o);
}

T(a_shared_volume_is_abandoned_for_all)
{
	OPEN(s);
	MISSING(of_abandoning(&s), "others:");
	share_data(&s);
	HAS(of_abandoning(&s), "refused others:shop_data");
}

T(two_stacks_do_not_both_own_a_volume)
{
	OPEN(s);
	put(&s, with(&s, SPEC("shop_test", "db", "",
			      OWN("shop_test", "shop_test_db"), "")));
	HAS(of_spec(&s,
		    SPEC("shop", "web", "", OWN("shop", "shop_test_db"), "")),
	    "refused others:shop_test_db");
	MISSING(of_spec(&s,
			SPEC("shop", "web", "", VOLUME("shop_test_db"), "")),
		"others:");
}

T(a_name_that_looks_called_is_only_a_hint)
{
	OPEN(s);
	share_network(&s);
	HAS(of_put(&s, DEPLOY,
		   attached(&s, SPEC("shop", "pg", SAFE, "", ""), "pg")),
	    "told others:blog_web: for blog_web, the name \"pg\"");
	MISSING(of_put(&s, DEPLOY,
		       attached(&s, SPEC("shop", "api", SAFE, "", ""), "api")),
		"others:");
}

T(a_stack_leaves_addresses_for_others)
{
	const char *api = SPEC("shop", "api", "", "", "");

	OPEN(s);
	share_network(&s);
	HAS(of_put(&s, DEPLOY, scaled(attached(&s, api, "api"), 40)),
	    "refused others:shared");
	MISSING(of_put(&s, DEPLOY, scaled(attached(&s, api, "api"), 4)),
		"others:");
}

T(a_deployment_may_update_a_service_of_another_stack)
{
	OPEN(s);
	put(&s, with(&s, SPEC("blog", "web", "", "", "")));
	HAS(of_spec(&s, SPEC("blog", "web", "", V("2"), "")),
	    "told others:blog_web: blog_web is not part of this stack");
	MISSING(of_spec(&s, SHOP_DB_SPEC), "others:");
}
