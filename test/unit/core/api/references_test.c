/* references_test.c - takes each kind of reference through each way of removal.
 * The stack s has made the secret or config s_x; the image is needed:1. */
#include "test/unit/core/api/world.h"

#include "core/manager/references.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/model/backup_job.h"
#include "core/model/floating.h"
#include "core/model/settings_table.h"

#define OURS "\"Labels\":{\"com.docker.stack.namespace\":\"s\"}"
#define APP(image)                                                             \
	"{\"Name\":\"s\",\"Services\":[{\"Spec\":{\"Name\":\"s_app\"," OURS    \
	",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"" image "\"}}}}]"
#define WEB(container)                                                         \
	"{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{" container    \
	"}}}"
#define MOUNTS(Kind)                                                           \
	WEB("\"Image\":\"x\",\"" Kind "s\":[{\"" Kind                          \
	    "Name\":\"s_x\",\"File\":{\"Name\":\"x\"}}]")

struct use {
	enum reference_kind kind;
	void (*begin)(struct world *w, const struct use *u); /* or NULL */
	const char *text, *user;
};

static void
put(struct world *w, void *object)
{
	owned(tx_fini) struct tx tx = { 0 };

	tx_put(&tx, object, TX_ANY);
	world_apply(w, &tx);
}

static void
by_service(struct world *w, const struct use *u)
{
	EQ(ask(w, "POST", "/services/create", u->text), 201);
}

static void
by_rollback(struct world *w, const struct use *u)
{
	by_service(w, u);
	EQ(update(w, "web", "", WEB_SPEC("")), 200);
}

static void
by_route(struct world *w, const struct use *u)
{
	static struct route_spec route = { .users = "S_X" };
	static struct endpoint_spec endpoint = { .routes = { &route, 1 } };
	struct service *s;

	by_service(w, u);
	s = object_clone(world_service(w, "web"));
	s->spec.endpoint = &endpoint;
	put(w, s);
}

static void
by_setting(struct world *w, const struct use *u)
{
	struct cluster *c = object_clone(state_cluster(w->state));

	c->spec.labels = kvs_with(&c->spec.labels, object_arena(c), u->text,
				  u->kind == REF_IMAGE ? "needed:1" : "s_x");
	put(w, c);
}

static void
by_target(struct world *w, const struct use *u)
{
	static struct backup_target target = { "/t", .secret = "s_x" };
	struct cluster *c = object_clone(state_cluster(w->state));

	(void)u;
	c->backup_target = &target;
	put(w, c);
}

static void
by_address(struct world *w, const struct use *u)
{
	static struct hook hook = { "needed:1", "s_x" };
	struct floating *f = object_new(OBJECT_ADDRESS);

	f->head.id = "address000000000000000000";
	f->spec = (struct floating_spec){ u->user, .hook = &hook };
	put(w, f);
}

static void
begin(struct world *w, const struct use *u)
{
	world_init(w);
	EQ(ask(w, "POST", "/stacks/s/deploy", APP("first") "}"), 200);
	EQ(ask(w, "POST", "/stacks/s/deploy",
	       arena_printf(&w->arena,
			    APP("x") ",\"%s\":[{\"Name\":\"s_x\"," OURS
				     ",\"Data\":\"eA==\"}]}",
			    u->kind == REF_CONFIG ? "Configs" : "Secrets")),
	   200);
	if (u->begin != NULL)
		u->begin(w, u);
}

static void
remove_content(const struct use *u)
{
	const bool is_config = u->kind == REF_CONFIG;
	const struct ask_row ways[] = {
		{ "DELETE", is_config ? "/configs/s_x" : "/secrets/s_x",
		  .status = 204 },
		{ "DELETE", "/stacks/s", .status = 200 },
		{ "POST", "/stacks/s/deploy?prune=1", APP("x") "}",
		  .status = 200 },
		{ "POST", "/stacks/s/rollback", .status = 200 },
	};

	for (size_t i = 0; i < ARRAY_LEN(ways); i++) {
		const bool removes = !str_ends(ways[i].path, "rollback");
		owned(world_close) struct world w;

		begin(&w, u);
		T_ROW(arena_printf(&w.arena, "%s, %s", u->user ?: "unused",
				   ways[i].path));
		(void)ask(&w, ways[i].method, ways[i].path, ways[i].body);
		EQ(state_count(w.state,
			       is_config ? OBJECT_CONFIG : OBJECT_SECRET),
		   u->user != NULL || !removes);
		if (u->user != NULL && removes)
			OK(w.reply.status == 400 &&
			   strstr(answer(&w), u->user));
		else
			EQ(w.reply.status, ways[i].status);
	}
}

/* The lists are those for a prune or a full disk, and for "image rm". */
static void
remove_image(const struct use *u)
{
	owned(buf_fini) struct buf keys = { 0 };
	owned(world_close) struct world w;
	struct kvs features;
	uint64_t key;

	T_ROW(u->user ?: "no feature");
	begin(&w, u);
	OK(image_ref_key("needed:1", &key));
	image_gc_needed(w.state, &keys);
	EQ(memmem(keys.p, keys.len, &key, sizeof(key)) != NULL,
	   u->begin != NULL);
	features = references_feature_images(w.state, &w.arena);
	EQ(features.count, u->user != NULL);
	if (u->user != NULL)
		OK(strstr(features.v[0].value, u->user) != NULL);
}

static void
remove_in_all_ways(const struct use *u)
{
	(u->kind == REF_IMAGE ? remove_image : remove_content)(u);
}

T(no_removal_takes_what_an_object_names)
{
	static const struct use uses[] = {
		{ REF_SECRET, NULL, NULL, NULL },
		{ REF_SECRET, by_service, MOUNTS("Secret"), "web" },
		{ REF_SECRET, by_rollback, MOUNTS("Secret"), NULL },
		{ REF_SECRET, by_route, WEB_SPEC(""), "web" },
		{ REF_SECRET, by_target, NULL, "the backup target" },
		{ REF_SECRET, by_address, NULL, "public" },
		{ REF_CONFIG, NULL, NULL, NULL },
		{ REF_CONFIG, by_service, MOUNTS("Config"), "web" },
		{ REF_IMAGE, NULL, NULL, NULL },
		{ REF_IMAGE, by_service, WEB("\"Image\":\"needed:1\""), NULL },
		{ REF_IMAGE, by_rollback, WEB("\"Image\":\"needed:1\""), NULL },
		{ REF_IMAGE, by_address, NULL, "public" },
	};

	for (size_t i = 0; i < ARRAY_LEN(uses); i++)
		remove_in_all_ways(&uses[i]);
}

T(no_removal_takes_what_a_setting_names)
{
	static const enum reference_kind kinds[] = {
		[SETTING_SECRET] = REF_SECRET,
		[SETTING_CONFIG] = REF_CONFIG,
		[SETTING_IMAGE] = REF_IMAGE,
	};
	const struct setting *s;

	for (size_t i = 0; (s = settings_at(i)) != NULL; i++)
		if (kinds[s->type] != 0)
			remove_in_all_ways(&(struct use){ kinds[s->type],
							  by_setting, s->label,
							  s->flag });
}
