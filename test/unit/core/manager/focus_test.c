/* focus_test.c - a change brings its relatives into focus, and nothing else. */
#include "core/manager/homes/focus.h"

#include "core/model/compose_names.h"
#include "core/model/volumes.h"
#include "core/protocol/volume/volume_report.h"
#include "test/t.h"

static void
add_service(struct state *to, const char *name, const char *stack,
	    const char *volume)
{
	struct service *s = object_new(OBJECT_SERVICE);
	struct arena *a = object_arena(s);
	struct container_spec *c = arena_alloc(a, sizeof(*c));

	s->head.id = s->spec.name = name;
	s->spec.labels = kvs_with(&s->spec.labels, a, STACK_LABEL, stack);
	*array_push(&c->mounts, a) =
		(struct mount){ .type = MOUNT_VOLUME, .source = volume };
	s->spec.task.container = c;
	state_load(to, s);
}

/* The stacks shop and cdn share a volume. The stack blog stands alone. */
static struct state *
three_stacks(struct focus *ret)
{
	struct volume_object *folder = object_new(OBJECT_VOLUME);
	struct state *s = state_new(1);

	add_service(s, "shop_db", "shop", "rows");
	add_service(s, "shop_web", "shop", "files");
	add_service(s, "cdn_web", "cdn", "files");
	add_service(s, "blog_db", "blog", "posts");
	folder->head.id = folder->name = "/srv";
	array_push(&folder->claims, object_arena(folder))->service = "cdn_web";
	state_load(s, folder);
	focus_init(ret, s, 1);
	OK(focus_is_wide(ret));
	focus_clear(ret);
	return s;
}

T(a_task_concerns_its_stack_and_those_that_share_a_volume)
{
	struct task t = { .service_name = "shop_db" };
	struct node_object n = { 0 };
	struct focus f;
	struct state *s = three_stacks(&f);

	focus_on_change(&f, &(struct change){ OBJECT_TASK, &t, NULL });
	OK(focus_has(&f, FOCUS_VOLUME, "rows"));
	OK(focus_has(&f, FOCUS_STACK, "cdn"));
	OK(focus_has(&f, FOCUS_VOLUME, "/srv"));
	OK(!focus_has(&f, FOCUS_VOLUME, "posts"));
	focus_on_change(&f, &(struct change){ OBJECT_NODE, NULL, &n });
	OK(focus_has(&f, FOCUS_VOLUME, "posts"));
	focus_clear(&f);
	state_free(s);
}

T(a_report_concerns_the_copies_that_differ)
{
	struct volume_fact had[] = { { COPY_LIVE, .name = "gone" },
				     { COPY_LIVE, .name = "posts" },
				     { COPY_LIVE, .name = "rows" } };
	struct volume_fact has[] = { { COPY_LIVE, "posts", .epoch = 2 },
				     { COPY_LIVE, .name = "rows" },
				     { COPY_LIVE, .name = "young" } };
	const struct volume_report before = { .facts = { had, 3 } };
	struct volume_report after = { .facts = { has, 3 } };
	struct focus f;
	struct state *s = three_stacks(&f);

	focus_on_report(&f, &before, &after);
	OK(focus_has(&f, FOCUS_VOLUME, "gone"));
	OK(focus_has(&f, FOCUS_VOLUME, "young"));
	OK(focus_has(&f, FOCUS_STACK, "blog"));
	OK(!focus_has(&f, FOCUS_STACK, "shop"));
	after.disk_fault = "it hangs";
	focus_on_report(&f, &before, &after);
	OK(focus_is_wide(&f));
	focus_clear(&f);
	state_free(s);
}
