/* values_test.c - the changes that lose variables, secrets and settings. */
#include "test/unit/core/api/impact/fixture.h"

T(a_variable_becomes_empty)
{
	OPEN(s);
	put(&s, with(&s, SPEC("shop", "web", "", V("16"), "")));
	HAS(of_spec(&s, SPEC("shop", "web", "", V(""), "")),
	    "value:shop_web: shop_web would lose the value of V");
	MISSING(of_spec(&s, SPEC("shop", "web", "", V("6"), "")), "value:");
}

static struct service *
with_unnamed(struct service *to, const char *path)
{
	struct arena *a = object_arena(to);

	*array_add(&to->spec.task.container->mounts, a) =
		(struct mount){ MOUNT_VOLUME, .target = path };
	strings_add(&to->unnamed, a, path);
	return to;
}

T(a_nested_anonymous_volume_is_only_a_hint)
{
	const char *web = SPEC("shop", "web", SAFE, VOLUME("shop_app"), "");

	OPEN(s);
	HAS(of_put(&s, DEPLOY, with_unnamed(with(&s, web), "/data/modules")),
	    "told value:shop_web: shop_web keeps its existing files");
	MISSING(of_put(&s, DEPLOY, with_unnamed(with(&s, web), "/modules")),
		"value:");
}

static const char *
of_secret(struct shop *s, const char *data)
{
	const struct object *owner =
		state_named(s->c.state, OBJECT_SECRET, "key");
	struct content *c = object_new(OBJECT_CONTENT);

	c->head.id = "content";
	c->owner = owner->id;
	c->data = (struct bytes){ (const uint8_t *)data, strlen(data) };
	return of_put(s, DEPLOY, c);
}

T(a_secret_becomes_blank)
{
	OPEN(s);
	shop_do(&s, "POST /secrets/create",
		"{\"Name\":\"key\",\"Data\":\"YQ==\"}");
	HAS(of_secret(&s, "\n"), "refused value:key");
	MISSING(of_secret(&s, "b\n"), "value:");
}

T(a_deployment_undoes_scaling_by_hand)
{
	const char *web = SPEC("shop", "web", "", "", "");
	struct stack_entry *e = object_new(OBJECT_ENTRY);
	struct stack_change *c = array_push(&e->changes, object_arena(e));

	OPEN(s);
	put(&s, scaled(with(&s, web), 3));
	MISSING(of_spec(&s, web), "value:");
	e->head.id = "entry";
	e->stack = "shop";
	e->number = 9;
	e->kind = ENTRY_SCALE;
	e->author = "ann";
	e->result = ENTRY_SUCCEEDED;
	c->id = "shop_web";
	array_push(&c->fields, object_arena(e))->path =
		"Mode.Replicated.Replicas";
	ct_put(&s.c, e, TX_ANY);
	HAS(of_spec(&s, web),
	    "told value:shop_web: shop_web was scaled to 3 replicas by ann");
}
