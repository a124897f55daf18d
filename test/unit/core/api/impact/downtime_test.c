/* downtime_test.c - the changes that interrupt a service. */
#include "test/unit/core/api/impact/fixture.h"

static struct service *
starting_first(struct service *to)
{
	to->spec.update =
		arena_alloc(object_arena(to), sizeof(*to->spec.update));
	to->spec.update->order = ORDER_START_FIRST;
	return to;
}

T(the_only_replica_stops_first)
{
	const char *next = SPEC("shop", "web", "", V("2"), "");

	OPEN(s);
	put(&s, with(&s, SPEC("shop", "web", "", "", "")));
	HAS(of_spec(&s, next), "told downtime:shop_web");
	MISSING(of_put(&s, DEPLOY, starting_first(with(&s, next))),
		"downtime:");
}

T(start_first_needs_room_for_one_more_task)
{
	const char *next = SPEC("shop", "web", "", V("2"),
				",\"Placement\":{\"MaxReplicas\":1}");

	OPEN(s);
	put(&s, with(&s, SPEC("shop", "web", "", "", "")));
	HAS(of_put(&s, DEPLOY, starting_first(scaled(with(&s, next), HOSTS))),
	    "told downtime:shop_web: the update of shop_web will be blocked");
	MISSING(of_put(&s, DEPLOY,
		       starting_first(scaled(with(&s, next), HOSTS - 1))),
		"downtime:");
}

#define CHECKED(url)                                                           \
	SPEC("shop", "api", "",                                                \
	     ",\"Healthcheck\":{\"Test\":[\"CMD\",\"curl\",\"" url "\"]}", "")

T(a_health_check_that_calls_its_own_name_is_only_a_hint)
{
	OPEN(s);
	share_network(&s);
	HAS(of_put(&s, DEPLOY, attached(&s, CHECKED("http://api/"), "api")),
	    "told downtime:shop_api: shop_api may never become healthy");
	MISSING(of_put(&s, DEPLOY,
		       attached(&s, CHECKED("http://localhost/"), "api")),
		"downtime:");
}

#define WITH_SECRET(uid)                                                       \
	SPEC("shop", "web", "",                                                \
	     ",\"User\":\"7:7\",\"Secrets\":[{\"SecretName\":\"key\","         \
	     "\"File\":{\"Name\":\"key\",\"UID\":\"" uid                       \
	     "\",\"GID\":\"0\",\"Mode\":256}}]",                               \
	     "")

T(a_user_cannot_read_a_secret_of_root)
{
	OPEN(s);
	HAS(of_spec(&s, WITH_SECRET("0")),
	    "told downtime:shop_web: shop_web cannot read its secret");
	MISSING(of_spec(&s, WITH_SECRET("7")), "downtime:");
}
