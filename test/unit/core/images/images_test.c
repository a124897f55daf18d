/* images_test.c - tag resolution, second copies and the removal of loads. */
#include "core/api/rights/tags.h"
#include "core/images/images_impl.h"
#include "core/model/secret_data.h"
#include "core/model/team/user.h"
#include "core/protocol/stack.h"
#include "test/unit/core/manager/cluster.h"
#include "core/codec/strings.h"

#define TAG "localhost/app:main"
#define ZEROS "000000000000000000000000000000000000000000000000000000000000000"
#define DIGEST(n) "sha256:" ZEROS #n
#define DAY_MS (UINT64_C(24) * 3600 * 1000)

static void
begin(struct cluster_test *c, int nodes)
{
	ct_init(c, nodes);
	for (int i = 0; i < nodes; i++) {
		struct node_object *n =
			object_clone(state_at(c->state, OBJECT_NODE, i));

		n->description.engine.version = release_name(RELEASE_THIS);
		ct_put(c, n, TX_ANY);
	}
	ct_settle(c);
}

static void
put_user(struct cluster_test *c, const char *name, const char *stack)
{
	struct team_user *u = object_new(OBJECT_USER);

	u->head.id = u->spec.name = name;
	u->spec.role = USER_DEPLOYER;
	strings_add(&u->spec.stacks, object_arena(u), stack);
	ct_put(c, u, TX_ANY);
}

/* user is NULL for an admin. */
static void
load(struct cluster_test *c, const char *user, const char *tag,
     const char *digest)
{
	struct load_record l = { .name = tag, .digest = digest };
	const struct control_env env = { c->state, c->controllers, c->now,
					 .rand_state =
						 c->controllers->rand_state };
	owned(buf_fini) struct buf body = { 0 };
	struct control_reply reply = { 0 };

	model_json_write(&load_change_type,
			 &(struct load_change){ user, .loaded = { &l, 1 } },
			 &body);
	control_request(&env,
			&(struct request){ .op = OP_IMAGE_RECORD,
					   .target = "",
					   .body = buf_cstr(&body),
					   .body_len = body.len },
			&reply);
	if (!reply.propose)
		fatal(reply.why);
	ct_apply(c, &reply.tx);
	control_reply_fini(&reply);
	ct_settle(c);
}

static struct service *
service_of(const char *stack, const char *image)
{
	struct service *s = ct_service_new(stack, 0);

	s->spec.labels =
		kvs_with(&s->spec.labels, object_arena(s), STACK_LABEL, stack);
	s->spec.task.container->image = image;
	return s;
}

/* Frees s. */
static const char *
meaning_for(struct cluster_test *c, struct service *s)
{
	const struct load_record *l =
		tags_meant(&(struct control_env){ c->state, .now = c->now },
			   TAG, &s->spec);

	object_unref(s);
	return l != NULL ? l->digest : "";
}

/* digest is NULL for no image. */
static void
report(struct cluster_test *c, const char *node_id, const char *digest)
{
	const uint64_t keys[] = { image_key(str_or(digest, "")),
				  image_key_loaded(
					  image_key(str_or(digest, ""))) };
	const struct bytes all = { (const uint8_t *)keys,
				   digest != NULL ? sizeof(keys) : 0 };

	controllers_images(c->controllers, node_id, &all);
	controllers_given(c->controllers, node_id, &all);
	ct_settle(c);
}

T(a_deployers_load_counts_where_it_may_change_the_service)
{
	struct service *strong = service_of("shop", TAG);
	struct cluster_test c;

	*array_add(&strong->spec.task.container->mounts, object_arena(strong)) =
		(struct mount){ .type = MOUNT_BIND, .source = "/etc" };
	begin(&c, 1);
	put_user(&c, "ci", "shop");
	load(&c, NULL, TAG, DIGEST(1));
	load(&c, "ci", TAG, DIGEST(2));
	EQ_STR(meaning_for(&c, service_of("shop", TAG)), DIGEST(2));
	EQ_STR(meaning_for(&c, service_of("bank", TAG)), DIGEST(1));
	EQ_STR(meaning_for(&c, strong), DIGEST(1));
	ct_service_put(&c, service_of("shop", TAG "@" DIGEST(2)));
	ct_settle(&c);
	load(&c, "ci", TAG, DIGEST(3));
	put_user(&c, "ci", "blog");
	EQ_STR(meaning_for(&c, service_of("shop", TAG)), DIGEST(2));
	load(&c, NULL, TAG, DIGEST(1));
	EQ_STR(meaning_for(&c, service_of("shop", TAG)), DIGEST(1));
	ct_fini(&c);
}

T(a_load_goes_after_a_week_unless_it_may_be_wanted)
{
	static const struct {
		const char *user, *later_tag, *runs;
		bool goes;
	} rows[] = {
		{ NULL, NULL, NULL, false },
		{ NULL, "localhost/app:2", NULL, false },
		{ NULL, TAG, NULL, true },
		{ NULL, TAG, TAG "@" DIGEST(1), false },
		{ NULL, TAG, DIGEST(1), false },
		{ NULL, TAG, TAG, false },
		{ "ci", NULL, NULL, true },
		{ "ci", NULL, TAG "@" DIGEST(1), false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cluster_test c;

		begin(&c, 1);
		put_user(&c, "ci", "shop");
		load(&c, rows[i].user, TAG, DIGEST(1));
		if (rows[i].later_tag != NULL)
			load(&c, rows[i].user, rows[i].later_tag, DIGEST(2));
		if (rows[i].runs != NULL)
			ct_service_put(&c, service_of("shop", rows[i].runs));
		ct_new_leader(&c);
		report(&c, "node1", DIGEST(1));
		ct_wait_ms(&c, 6 * DAY_MS);
		EQ(images_orders(c.controllers, "node1")->drops.count, 0);
		ct_wait_ms(&c, 2 * DAY_MS);
		EQ(images_orders(c.controllers, "node1")->drops.count,
		   rows[i].goes);
		report(&c, "node1", NULL);
		EQ(state_count(c.state, OBJECT_LOAD),
		   (rows[i].later_tag != NULL) + !rows[i].goes);
		ct_fini(&c);
	}
}

static uint32_t
copies_of(struct cluster_test *c, const char *node_id)
{
	return images_orders(c->controllers, node_id)->copies.count;
}

static void
set_role(struct cluster_test *c, const char *node_id, enum node_role role)
{
	struct node_object *n =
		object_clone(state_get(c->state, OBJECT_NODE, node_id));

	n->role = n->spec.role = (int)role;
	ct_put(c, n, TX_ANY);
	ct_settle(c);
}

T(project_files_are_copied_only_to_hosts_that_may_read_them)
{
	struct service *s = service_of("shop", TAG);
	struct container_spec *spec = s->spec.task.container;
	struct cluster_test c;

	begin(&c, 4);
	set_role(&c, "node2", ROLE_WORKER);
	set_role(&c, "node3", ROLE_WORKER);
	set_role(&c, "node4", ROLE_WORKER);
	spec->labels = kvs_with(&spec->labels, object_arena(s), LABEL_FILES,
				FILES_REPOSITORY "shop:latest@" DIGEST(1));
	s->spec.task.placement =
		arena_alloc(object_arena(s), sizeof(struct placement));
	strings_add(&s->spec.task.placement->constraints, object_arena(s),
		    "node.id==node3");
	ct_service_put(&c, s);
	report(&c, "node1", DIGEST(1));
	EQ(copies_of(&c, "node2") + copies_of(&c, "node4"), 0);
	EQ(copies_of(&c, "node3"), 1);
	set_role(&c, "node4", ROLE_MANAGER);
	EQ(copies_of(&c, "node2") + copies_of(&c, "node3"), 0);
	EQ(copies_of(&c, "node4"), 1);
	ct_fini(&c);
}

T(another_host_copies_an_image_if_one_fails)
{
	struct kv failure = { "localhost/app@" DIGEST(1), "no route" };
	struct cluster_test c;
	const char *first;

	begin(&c, 3);
	report(&c, "node1", DIGEST(1));
	EQ(copies_of(&c, "node2") + copies_of(&c, "node3"), 0);
	ct_service_put(&c, service_of("shop", TAG "@" DIGEST(1)));
	ct_settle(&c);
	EQ(copies_of(&c, "node2") + copies_of(&c, "node3"), 1);
	first = copies_of(&c, "node2") > 0 ? "node2" : "node3";
	feature_take_report(c.controllers, &images_feature, first,
			    &(struct copy_failures){ { &failure, 1 } }, 0);
	ct_settle(&c);
	EQ(copies_of(&c, "node2") + copies_of(&c, "node3"), 2);
	report(&c, first, DIGEST(1));
	EQ(copies_of(&c, "node2") + copies_of(&c, "node3"), 0);
	report(&c, "node1", NULL);
	EQ(copies_of(&c, "node1") + copies_of(&c, "node2") +
		   copies_of(&c, "node3"),
	   1);
	ct_fini(&c);
}
