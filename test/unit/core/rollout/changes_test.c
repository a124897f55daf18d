/* changes_test.c - the objects that each change of a release concerns. */
#include "core/rollout/changes.h"

#include <string.h>

#include "core/base/str.h"
#include "core/model/cert.h"
#include "core/model/receiver.h"
#include "core/model/volumes.h"
#include "test/t.h"

#define SERVICE(labels, container, more)                                       \
	&service_type, "{\"Spec\":{\"Name\":\"web\",\"Labels\":{" labels       \
		       "},\"TaskTemplate\":{\"ContainerSpec\":{" container     \
		       "}}" more "}}"
#define ROUTE(keys)                                                            \
	SERVICE("", "",                                                        \
		",\"EndpointSpec\":{\"Routes\":[{\"Host\":\"a.test\"," keys    \
		"}]}")
#define COMPOSE "\"swarm.meaning\":\"compose\""
#define TWO ",\"Mode\":{\"Replicated\":{\"Replicas\":2}}"
#define MOUNT(type, source)                                                    \
	"\"Mounts\":[{\"Type\":\"" type "\",\"Source\":\"" source "\"}]"
#define VOLUME(hook)                                                           \
	&volume_object_type, "{\"Name\":\"db\",\"Node\":\"h\",\"Labels\":{"    \
			     "\"swarm.backup.before\":\"" hook "\"}}"
#define CERT(name)                                                             \
	&site_cert_type, "{\"Name\":\"" name "\",\"Source\":\"user\"}"
#define CLUSTER(keys) &cluster_type, "{\"Spec\":{\"Labels\":{" keys "}}}"

/* clang-format off */
static const struct example {
	const char *change, *object; /* NULL: it concerns none */
	const struct type *type;
	const char *json, *target;
} examples[] = {
	{ "Authorization", "route a.test", ROUTE("\"Users\":\"s\""), NULL },
	{ "Authorization", NULL, ROUTE("\"Users\":\"s\",\"KeepPassword\":true"), NULL },
	{ "in allow", "route a.test", ROUTE("\"Allow\":[\"10.1.0.0/16\"]"), NULL },
	{ "in allow", "route a.test", ROUTE("\"Allow\":[\"172.20.0.0/16\"]"), NULL },
	{ "in allow", NULL, ROUTE("\"Allow\":[\"10.1.0.1\",\"10.2.0.0/16\"]"), NULL },
	{ "in allow", NULL, ROUTE("\"Allow\":[\"10.0.0.0/8\"],\"AllowCluster\":true"), NULL },
	{ "trusted", "setting --trusted-proxy", CLUSTER("\"swarm.trusted-proxy\":\"10.0.0.0/8\""), NULL },
	{ "trusted", NULL, CLUSTER("\"swarm.trusted-proxy\":\"192.0.2.0/24\""), NULL },
	{ "public CA", "certificate example.com", CERT("example.com"), NULL },
	{ "public CA", NULL, CERT("wiki.internal"), NULL },
	{ "CF-", "route a.test", ROUTE("\"Port\":80"), NULL },
	{ "not respond", "route a.test", ROUTE("\"Port\":80"), NULL },
	{ "not respond", NULL, ROUTE("\"Redirect\":\"b.test\""), NULL },
	{ "anonymous volumes, incl", "service web", SERVICE(COMPOSE, "", TWO), NULL },
	{ "anonymous volumes, incl", NULL, SERVICE("", "", TWO), NULL },
	{ "replicas share", "service web", SERVICE(COMPOSE, MOUNT("volume", "v"), TWO), NULL },
	{ "replicas share", NULL, SERVICE(COMPOSE, MOUNT("volume", "v{{.Task.Slot}}"), TWO), NULL },
	{ "Docker", "service web", SERVICE("", MOUNT("bind", "/srv"), ""), NULL },
	{ "Docker", NULL, SERVICE("", MOUNT("volume", "v"), ""), NULL },
	{ "65536", "service web", SERVICE("", "", ""), NULL },
	{ "65536", NULL, SERVICE("", "\"Ulimits\":[{\"Name\":\"nofile\"}]", ""), NULL },
	{ "btrfs", "node h", VOLUME(""), NULL },
	{ "pipe", "volume db", VOLUME("dump | gzip"), NULL },
	{ "pipe", "service web", SERVICE("\"swarm.backup.after\":\"a|b\"", "", ""), NULL },
	{ "pipe", NULL, VOLUME("dump"), NULL },
	{ "owner", "the backup target", CLUSTER(""), "s3:localhost/b" },
	{ "owner", NULL, CLUSTER(""), "/mnt" },
	{ "directory", "backup target /mnt", CLUSTER(""), "/mnt" },
	{ "SHA-1", "registry localhost:5000", &registry_login_type, "{\"Host\":\"localhost:5000\"}", NULL },
	{ "SHA-1", "receiver phone", &receiver_type, "{\"Spec\":{\"Name\":\"phone\"}}", NULL },
	{ "SHA-1", NULL, CLUSTER("\"swarm.acme-url\":\"off\""), NULL },
};
/* clang-format on */

static struct changed_list
changes_for(const struct example *x, enum swarm_release from, struct arena *a)
{
	const struct node_object node = { .status.addr = "10.1.0.1" };
	const void *const nodes[] = { &node, &node };
	void *object = arena_alloc(a, x->type->size);
	const void *const one[] = { object };
	const struct holdings h = {
		x->type == &cluster_type
			? &((struct cluster *)object)->spec.labels
			: &(struct kvs){ 0 },
		x->target,
		{ nodes, 2 },
		{ one, x->type == &service_type },
		{ one, x->type == &volume_object_type },
		{ one, x->type == &site_cert_type },
		{ one, x->type == &receiver_type },
		.registries = { one, x->type == &registry_login_type },
	};
	struct err e;

	EQ(model_json_read(x->type, x->json, strlen(x->json), a, object, &e),
	   0);
	return changes_since(from, &h, a);
}

/* Returns the first object that the example's change names, or "". */
static const char *
object_of(const struct example *x, enum swarm_release from, struct arena *a)
{
	const struct changed_list all = changes_for(x, from, a);
	const char *object = "";

	for (uint32_t k = 0; k < all.count; k++)
		if (strstr(all.v[k].what, x->change) != NULL)
			object = all.v[k].objects.v[0];
	return object;
}

T(each_change_names_its_objects)
{
	for (size_t i = 0; i < ARRAY_LEN(examples); i++) {
		owned(arena_fini) struct arena a = { 0 };
		const struct example *x = &examples[i];
		const char *object = object_of(x, RELEASE_0_3, &a);

		EQ_STR(arena_printf(&a, "%zu %s", i, object),
		       arena_printf(&a, "%zu %s", i, str_or(x->object, "")));
		EQ_STR(object_of(x, RELEASE_0_4, &a), "");
	}
}

#define SHOP "\"com.docker.stack.namespace\":\"shop\""
#define IN_SHOP(container, more) SERVICE(SHOP "," COMPOSE, container, more)
#define A_ROUTE ",\"EndpointSpec\":{\"Routes\":[{\"Host\":\"a\",\"Port\":80}]}"
#define STANDBY(labels)                                                        \
	"{\"Type\":\"volume\",\"VolumeOptions\":{\"Labels\":{\"swarm."         \
	"standby\":\"1\"" labels "}}}"
#define SEED(target)                                                           \
	"\"Mounts\":[{\"Target\":\"/"                                          \
	"d\"}],\"Secrets\":[{\"File\":{\"Name\":\"" target "\"}}]"
#define HOOK "\"PostStart\":[{\"Command\":[\"a\"]}]"

/* clang-format off */
static const struct {
	enum swarm_release from;
	struct example x;
} stack_examples[] = {
	{ RELEASE_0_5, { "whole stack", "stack shop", IN_SHOP("", ""), NULL } },
	{ RELEASE_0_6, { "whole stack", NULL, IN_SHOP("", ""), NULL } },
	{ RELEASE_0_5, { "whole stack", NULL, SERVICE(SHOP, "", ""), NULL } },
	{ RELEASE_0_5, { "stale PID", "stack shop", IN_SHOP("", ""), NULL } },
	{ RELEASE_0_5, { "server errors", "stack shop", IN_SHOP("", A_ROUTE), NULL } },
	{ RELEASE_0_5, { "server errors", NULL, IN_SHOP("", ""), NULL } },
	{ RELEASE_0_5, { "no longer waits", "stack shop", IN_SHOP("},\"RestartPolicy\":{\"Condition\":\"none\"", ""), NULL } },
	{ RELEASE_0_5, { "no longer waits", NULL, IN_SHOP("", ""), NULL } },
	{ RELEASE_0_5, { "only print", "stack shop", SERVICE(SHOP, MOUNT("volume", "v"), ""), NULL } },
	{ RELEASE_0_4, { "only print", NULL, SERVICE(SHOP, MOUNT("volume", "v"), ""), NULL } },
	{ RELEASE_0_5, { "only print", NULL, SERVICE(SHOP ",\"swarm.protect\":\"true\"", MOUNT("volume", "v"), ""), NULL } },
	{ RELEASE_0_5, { "also deleted", "stack shop", IN_SHOP(SEED("/d"), ""), NULL } },
	{ RELEASE_0_5, { "also deleted", NULL, IN_SHOP(SEED("key"), ""), NULL } },
	{ RELEASE_0_5, { "a reboot", "service web", SERVICE("", "\"Mounts\":[" STANDBY("") "]", ""), NULL } },
	{ RELEASE_0_5, { "a reboot", NULL, SERVICE("", MOUNT("volume", "v"), ""), NULL } },
	{ RELEASE_0_5, { "a drain", "stack shop", IN_SHOP("", A_ROUTE), NULL } },
	{ RELEASE_0_5, { "a drain", NULL, IN_SHOP(MOUNT("volume", "v"), A_ROUTE), NULL } },
	{ RELEASE_0_5, { "are spread", "stack shop", IN_SHOP("", TWO), NULL } },
	{ RELEASE_0_6, { "slow start", "stack shop", IN_SHOP(MOUNT("volume", "v"), ""), NULL } },
	{ RELEASE_0_5, { "slow start", NULL, IN_SHOP(MOUNT("volume", "v"), ""), NULL } },
	{ RELEASE_0_6, { "git tracked", "stack shop", IN_SHOP(SEED("/d"), ""), NULL } },
	{ RELEASE_0_6, { "host names", "stack shop", SERVICE(SHOP ",\"swarm.protect\":\"true\"", "", ""), NULL } },
	{ RELEASE_0_6, { "host name", NULL, SERVICE(SHOP ",\"swarm.protect\":\"true\",\"swarm.ephemeral\":\"true\"", "", ""), NULL } },
	{ RELEASE_0_6, { "host names", NULL, SERVICE(SHOP "," COMPOSE ",\"swarm.protect\":\"true\"", "", ""), NULL } },
	{ RELEASE_0_6, { "virtual IP", "stack shop", IN_SHOP("\"Hostname\":\"a\"", ",\"Mode\":{\"Replicated\":{\"Replicas\":1}}"), NULL } },
	{ RELEASE_0_6, { "virtual IP", NULL, IN_SHOP("\"Hostname\":\"a\"", TWO), NULL } },
	{ RELEASE_0_6, { "post_start", "stack shop", IN_SHOP(HOOK, ""), NULL } },
	{ RELEASE_0_6, { "post_start", NULL, IN_SHOP(HOOK ",\"Healthcheck\":{\"Test\":[\"CMD\",\"a\"]}", ""), NULL } },
	{ RELEASE_0_6, { "together", "stack shop", IN_SHOP("\"Mounts\":[" STANDBY("") "," STANDBY(",\"swarm.on-loss\":\"standby\"") "]", ""), NULL } },
	{ RELEASE_0_6, { "together", NULL, IN_SHOP("\"Mounts\":[" STANDBY("") "," STANDBY("") "]", ""), NULL } },
};
/* clang-format on */

T(later_changes_name_their_stacks)
{
	for (size_t i = 0; i < ARRAY_LEN(stack_examples); i++) {
		owned(arena_fini) struct arena a = { 0 };
		const struct example *x = &stack_examples[i].x;

		T_ROW(x->json);
		EQ_STR(object_of(x, stack_examples[i].from, &a),
		       str_or(x->object, ""));
		EQ(changes_for(x, RELEASE_THIS, &a).count, 0);
	}
}

#define PROTECTED "\"swarm.protect\":\"true\""

T(since_0_6_a_protected_stack_in_stack_mode_has_changed)
{
	static const struct example all[] = {
		{ NULL, "service web", SERVICE(PROTECTED, "", ""), NULL },
		{ NULL, "", SERVICE(PROTECTED "," COMPOSE, "", ""), NULL },
		{ NULL, "", SERVICE("", "", ""), NULL },
	};
	owned(arena_fini) struct arena a = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(all); i++) {
		const struct changed_list found =
			changes_for(&all[i], RELEASE_0_6, &a);
		const char *object = "";

		for (uint32_t k = 0; k < found.count; k++)
			if (strstr(found.v[k].what, "in stack mode") != NULL)
				object = found.v[k].objects.v[0];
		EQ_STR(object, all[i].object);
	}
}

#define FAILS_OVER(loss)                                                       \
	"{\"Name\":\"db\",\"Labels\":{\"swarm.standby.every\":\"10s\","        \
	"\"swarm.on-loss\":\"standby\",\"swarm.max-loss\":\"" loss "\"}}"

T(since_0_4_a_small_max_loss_has_changed)
{
	owned(arena_fini) struct arena a = { 0 };
	struct example x = { .type = &volume_object_type,
			     .json = FAILS_OVER("39s") };

	EQ_STR(changes_for(&x, RELEASE_0_4, &a).v[0].objects.v[0], "volume db");
	x.json = FAILS_OVER("40s");
	EQ(changes_for(&x, RELEASE_0_4, &a).count, 0);
	OK(!changes_exist(RELEASE_THIS));
}
