/* reaper_secret_data_test.c - when contents of secrets are deleted. */
#include "test/unit/core/manager/cluster.h"

#define LATER_MS 60000

static void
put_content(struct cluster_test *c, const char *id)
{
	struct content *o = object_new(OBJECT_CONTENT);

	o->head.id = arena_strdup(object_arena(o), id);
	o->owner = "db";
	ct_put(c, o, TX_ABSENT);
}

/* Creates the secret db, or replaces its content. */
static void
put_secret(struct cluster_test *c, const char *content)
{
	struct content_owner *o = object_new(OBJECT_SECRET);

	put_content(c, content);
	o->head.id = "db";
	o->spec.name = "db";
	o->content = arena_strdup(object_arena(o), content);
	ct_put(c, o, TX_ANY);
	ct_settle(c);
}

static bool
is_there(struct cluster_test *c, const char *content)
{
	ct_wait_ms(c, LATER_MS);
	return state_get(c->state, OBJECT_CONTENT, content) != NULL;
}

static void
use(struct service *s, const char *content)
{
	struct arena *a = object_arena(s);
	struct container_spec *spec = s->spec.task.container;

	spec->secrets.v = arena_alloc(a, sizeof(struct content_ref));
	spec->secrets.v[0].id = spec->secrets.v[0].name = "db";
	spec->secrets.v[0].file = arena_alloc(a, sizeof(struct content_file));
	spec->secrets.v[0].content = arena_strdup(a, content);
	spec->secrets.count = 1;
}

T(an_old_content_goes_unless_a_secret_has_it)
{
	struct cluster_test c;

	ct_init(&c, 1);
	put_secret(&c, "one");
	OK(is_there(&c, "one"));
	put_secret(&c, "two");
	OK(!is_there(&c, "one"));
	OK(is_there(&c, "two"));
	ct_delete(&c, OBJECT_SECRET, "db");
	OK(!is_there(&c, "two"));
	ct_fini(&c);
}

T(a_new_leader_finds_old_contents)
{
	struct cluster_test c;

	ct_init(&c, 1);
	controllers_free(c.controllers);
	c.controllers = NULL;
	put_content(&c, "one");
	ct_new_leader(&c);
	OK(!is_there(&c, "one"));
	ct_fini(&c);
}

T(services_and_their_tasks_keep_a_content)
{
	struct cluster_test c;
	struct service *s;

	ct_init(&c, 1);
	put_secret(&c, "one");
	s = ct_service_new("web", 1);
	use(s, "one");
	ct_service_put(&c, s);
	ct_work(&c);
	EQ(ct_count(&c, "web", TASK_RUNNING, TASK_RUNNING), 1);
	put_secret(&c, "two");
	OK(is_there(&c, "one"));

	/* The previous spec keeps it for a rollback. */
	s = ct_service_edit(&c, "web");
	s->previous_spec =
		arena_alloc(object_arena(s), sizeof(*s->previous_spec));
	*s->previous_spec = s->spec;
	s->spec.task.container =
		arena_dup(object_arena(s), s->spec.task.container,
			  sizeof(*s->spec.task.container));
	use(s, "two");
	ct_service_put(&c, s);
	OK(is_there(&c, "one"));

	/* Now only the old task has it, which has not stopped yet. */
	s = ct_service_edit(&c, "web");
	s->previous_spec = NULL;
	ct_service_put(&c, s);
	OK(is_there(&c, "one"));
	ct_work(&c);
	OK(!is_there(&c, "one"));
	OK(is_there(&c, "two"));
	ct_fini(&c);
}
