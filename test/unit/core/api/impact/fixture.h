/*
 * fixture.h - asks for the impacts of a request in the cluster of shop.h. The
 * tests give each finder a change that it must report, and a similar one that
 * it must not.
 */
#ifndef TEST_UNIT_CORE_API_IMPACT_FIXTURE_H
#define TEST_UNIT_CORE_API_IMPACT_FIXTURE_H

#include "core/api/impact/impact.h"

#include "core/codec/strings.h"
#include "core/manager/update/startup.h"
#include "core/model/compose_names.h"
#include "core/model/disk_space.h"
#include "core/model/stack/protect.h"
#include "core/protocol/volume/unnamed.h"
#include "test/unit/core/point/shop.h"

#define DEPLOY "POST /stacks/shop/deploy?strict=true"
#define ROLLBACK "POST /stacks/shop/rollback?strict=true"
#define UPDATE_NODE "POST /nodes/x/update?careful=true"

/* A service of a stack, with more labels, container keys and task keys. */
#define SPEC(stack, name, labels, container, task)                             \
	"{\"Name\":\"" stack "_" name "\",\"Labels\":{\"" STACK_LABEL          \
	"\":\"" stack "\"" labels "},\"TaskTemplate\":{\"ContainerSpec\":{"    \
	"\"Image\":\"x\"" container "}" task "}}"
#define SAFE ",\"" LABEL_PROTECT "\":\"true\""
#define V(value) ",\"Env\":[\"V=" value "\"]"
#define MOUNT(type, source, more)                                              \
	",\"Mounts\":[{\"Type\":\"" type "\",\"Source\":\"" source             \
	"\",\"Target\":\"/data\"" more "}]"
#define VOLUME(source) MOUNT("volume", source, "")
#define OWN(stack, source)                                                     \
	MOUNT("volume", source,                                                \
	      ",\"VolumeOptions\":{\"Labels\":{\"" STACK_LABEL "\":\"" stack   \
	      "\"}}")
#define NEVER ",\"RestartPolicy\":{\"Condition\":\"none\"}"
#define SHOP_DB_SPEC SPEC("shop", "db", "", VOLUME("shop_data") V("2"), "")

static inline struct service_spec
spec_of(const char *json, struct arena *a)
{
	struct service_spec spec;
	struct err e;

	if (model_json_read(&service_spec_type, json, strlen(json), a, &spec,
			    &e) < 0)
		EQ_STR(e.msg, "");
	return spec;
}

static inline const struct service *
named(struct shop *s, const char *name)
{
	return state_named(s->c.state, OBJECT_SERVICE, name);
}

/* Returns the service with this spec: a new one, or its next version. */
static inline struct service *
with(struct shop *s, const char *json)
{
	const struct service_spec spec = spec_of(json, &s->arena);
	const struct service *old = named(s, spec.name);
	struct service *to =
		old != NULL ? object_clone(old) : object_new(OBJECT_SERVICE);
	struct arena *a = object_arena(to);

	if (old == NULL)
		to->head.id = arena_strdup(a, spec.name);
	to->spec_version = s->c.index + 1;
	model_copy(&service_spec_type, &spec, a, &to->spec);
	to->spec.mode.replicated =
		arena_alloc(a, sizeof(*to->spec.mode.replicated));
	to->spec.mode.replicated->replicas = (struct opt_u64){ true, 1 };
	return to;
}

static inline struct service *
scaled(struct service *to, uint64_t replicas)
{
	to->spec.mode.replicated->replicas.v = replicas;
	return to;
}

static inline void
put(struct shop *s, void *object)
{
	ct_put(&s->c, object, TX_ANY);
	shop_run(s);
}

static inline const struct task *
task_of(struct shop *s, const char *name)
{
	return ct_task(&s->c, named(s, name)->head.id, 1);
}

static inline const char *
appraise(struct shop *s, const char *line, struct control_reply *reply)
{
	const struct control_env env = shop_env((struct node *)s);
	const char *path = strchr(line, ' ') + 1, *text = "";
	struct impacts all = { 0 };
	struct request r = { 0 };
	struct err e;

	EQ(request_route(
		   arena_strndup(&s->arena, line, (size_t)(path - line - 1)),
		   path, &s->arena, &r, &e),
	   0);
	impact_of(&(struct control){ &env, &r, reply, &s->arena }, &all);
	for (uint32_t i = 0; i < all.count; i++)
		text = arena_printf(
			&s->arena, "%s%s %s: %s\n", text,
			enum_name(&impact_verdict_names, all.v[i].verdict),
			all.v[i].name, all.v[i].text);
	control_reply_fini(reply);
	return text;
}

/* Returns the impacts of a request that puts the object, as lines of "VERDICT
 * KIND:OBJECT: TEXT". Takes the object. */
static inline const char *
of_put(struct shop *s, const char *line, void *object)
{
	struct control_reply reply = { 0 };

	tx_put(&reply.tx, object, TX_ANY);
	return appraise(s, line, &reply);
}

static inline const char *
of_delete(struct shop *s, const char *line, const void *object)
{
	const struct object *o = object;
	struct control_reply reply = { 0 };

	tx_delete(&reply.tx, o->type, o->id, TX_ANY);
	return appraise(s, line, &reply);
}

static inline const char *
of_spec(struct shop *s, const char *json)
{
	return of_put(s, DEPLOY, with(s, json));
}

static inline const char *
of_drain(struct shop *s, const char *node_id, int availability)
{
	struct node_object *n = ct_node(&s->c, node_id);

	n->spec.availability = availability;
	return of_put(s, UPDATE_NODE, n);
}

static inline const char *
other_node(const char *id)
{
	return str_eq(id, "node1") ? "node2" : "node1";
}

static inline struct service *
attached(struct shop *s, const char *json, const char *alias)
{
	struct service *to = with(s, json);
	struct arena *a = object_arena(to);
	struct network_attachment_config *n =
		array_push(&to->spec.task.networks, a);
	const struct network *shared =
		state_named(s->c.state, OBJECT_NETWORK, "shared");

	n->target = arena_strdup(a, shared->head.id);
	strings_add(&n->aliases, a, alias);
	return to;
}

static inline void
share_network(struct shop *s)
{
	shop_do(s, "POST /networks/create",
		"{\"Name\":\"shared\",\"Driver\":\"overlay\",\"IPAM\":{"
		"\"Config\":[{\"Subnet\":\"10.44.0.0/27\"}]}}");
	put(s,
	    attached(s,
		     SPEC("blog", "web", "", ",\"Env\":[\"DB_HOST=pg\"]", ""),
		     "web"));
	put(s, attached(s, SPEC("wiki", "pg", "", "", ""), "pg"));
}

/* Sets shop_data back, from a snapshot on another node. */
static inline const char *
of_fill(struct shop *s)
{
	const struct volume_object *o = shop_volume(s, "shop_data");
	struct fill *f = object_new(OBJECT_FILL);

	f->head.id = "fill";
	f->purpose = FILL_RETURN;
	f->stack = "shop";
	*array_push(&f->items, object_arena(f)) =
		(struct fill_item){ .from.node_id = other_node(o->node_id),
				    .name = o->name,
				    .volume_id = o->head.id };
	return of_put(s, "POST /stacks/shop/restore?strict=true", f);
}

#define HAS(text, part)                                                        \
	do {                                                                   \
		const char *text_ = text;                                      \
		EQ_STR(strstr(text_, part) != NULL ? (part) : text_, part);    \
	} while (0)
#define MISSING(text, part)                                                    \
	do {                                                                   \
		const char *text_ = text;                                      \
		EQ_STR(strstr(text_, part) != NULL ? text_ : "", "");          \
	} while (0)
#define OPEN(s)                                                                \
	owned(shop_close) struct shop s;                                       \
	shop_open(&s)

#endif
