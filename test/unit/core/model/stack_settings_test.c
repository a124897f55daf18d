/* stack_settings_test.c - how the labels of services make a stack's settings.
 */
#include "core/model/point.h"
#include "core/model/stack/settings.h"
#include "test/t.h"

static struct service_spec
spec_of(const char *name, const char *level, const char *schedule,
	struct arena *a)
{
	struct service_spec s = { .name = name };

	s.labels = kvs_with(&s.labels, a, LABEL_PROTECT, level);
	s.labels = kvs_with(&s.labels, a, LABEL_POINT, schedule);
	return s;
}

T(the_order_of_the_services_does_not_matter)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct service_spec all[] = {
		spec_of("shop_api", "false", "", &a),
		spec_of("shop_db", "failover", "@hourly", &a),
		spec_of("shop_web", "true", "@daily", &a),
	};

	for (size_t first = 0; first < ARRAY_LEN(all); first++) {
		struct stack_settings s = { 0 };

		for (size_t i = 0; i < ARRAY_LEN(all); i++)
			stack_settings_add(&s,
					   &all[(first + i) % ARRAY_LEN(all)]);
		EQ(s.level, PROTECT_FAILOVER);
		OK(s.is_protected);
		EQ_STR(s.point_schedule, "@hourly");
		OK(s.preview_of == NULL);
	}
}

T(a_preview_has_a_level_but_no_protection)
{
	owned(arena_fini) struct arena a = { 0 };
	struct service_spec spec = spec_of("try_db", "true", NULL, &a);
	struct stack_settings s = { 0 };

	spec.labels = kvs_with(&spec.labels, &a, LABEL_PREVIEW, "shop");
	stack_settings_add(&s, &spec);
	EQ(s.level, PROTECT_ON);
	OK(!s.is_protected);
	EQ_STR(s.preview_of, "shop");
}
