/* room_test.c - the images of a stack: what a failover needs, and what a host
 * without room may give up. */
#include "core/images/images_impl.h"
#include "core/manager/scheduler/image_gc.h"
#include "test/unit/core/history/leader.h"

#define ZEROS "000000000000000000000000000000000000000000000000000000000000000"
#define DIGEST_OF "sha256:" ZEROS "%d"

static const char *
digest_of(struct leader *l, int version)
{
	return arena_printf(&l->arena, DIGEST_OF, version);
}

static void
deploy(struct leader *l, int version, const char *does)
{
	leader_deploy(l,
		      arena_printf(&l->arena,
				   SHOP(MEMBER("web", "",
					       "\"ContainerSpec\":{\"Image\":"
					       "\"localhost/app:%d@" DIGEST_OF
					       "\",\"Env\":[\"DOES=%s\"]}",
					       "", "")),
				   version, version, does),
		      60);
}

static void
upload(struct leader *l, int version)
{
	struct load_record r = {
		.name = arena_printf(&l->arena, "localhost/app:%d", version),
		.digest = digest_of(l, version)
	};
	const struct control_env env = leader_env((struct node *)l);
	owned(control_reply_fini) struct control_reply reply = { 0 };
	owned(buf_fini) struct buf body = { 0 };

	model_json_write(&load_change_type,
			 &(struct load_change){ .loaded = { &r, 1 } }, &body);
	control_request(&env,
			&(struct request){ .op = OP_IMAGE_RECORD,
					   .target = "",
					   .body = buf_cstr(&body),
					   .body_len = body.len },
			&reply);
	OK(reply.propose);
	leader_apply(l, &reply.tx);
}

/* versions has a digit for each image of the node. */
static void
report(struct leader *l, const char *node_id, const char *versions,
       bool are_uploads)
{
	owned(buf_fini) struct buf keys = { 0 };
	struct bytes all;

	for (const char *v = versions; *v != '\0'; v++) {
		const uint64_t key = image_key(digest_of(l, *v - '0'));
		const uint64_t pair[] = { key, image_key_loaded(key) };

		buf_put(&keys, pair, are_uploads ? sizeof(pair) : sizeof(key));
	}
	all = (struct bytes){ (const uint8_t *)keys.p, keys.len };
	controllers_images(l->c.controllers, node_id, &all);
	controllers_given(l->c.controllers, node_id, &all);
	ct_settle(&l->c);
}

static void
report_only_on_node1(struct leader *l, const char *versions, bool are_uploads)
{
	report(l, "node1", versions, are_uploads);
	report(l, "node2", "", are_uploads);
	report(l, "node3", "", are_uploads);
}

/* Returns a digit for each image, in the order of removal. */
static const char *
expendable(struct leader *l)
{
	owned(buf_fini) struct buf keys = { 0 };
	const char *ret = "";
	uint64_t key;

	image_gc_expendable(l->c.controllers, &keys);
	for (size_t at = 0; at < keys.len; at += sizeof(key)) {
		memcpy(&key, keys.p + at, sizeof(key));
		for (int version = 1; version <= 9; version++)
			if (key == image_key(digest_of(l, version)))
				ret = arena_printf(&l->arena, "%s%d", ret,
						   version);
	}
	return ret;
}

static uint32_t
count_copies(struct leader *l)
{
	return images_orders(l->c.controllers, "node2")->copies.count +
	       images_orders(l->c.controllers, "node3")->copies.count;
}

static const char *
answer_to(struct leader *l, const char *path)
{
	EQ(leader_ask(l, "GET", path, NULL), 200);
	return l->body;
}

T(a_pulled_image_gets_a_second_host_before_a_failover_is_promised)
{
	struct leader l;

	leader_open(&l);
	deploy(&l, 1, "work");
	report_only_on_node1(&l, "12", false);
	deploy(&l, 2, "work");
	EQ_STR(leader_history(&l), "1 succeeded, 2 succeeded");
	EQ(count_copies(&l), 1); /* only of the version in use */
	EQ_STR(answer_to(&l, "/swarm/image-copies"), "[]\n");
	HAS(answer_to(&l, "/stacks/shop/risks"),
	    "web: cannot fail over without the registry, because only node1");
	OK(strstr(l.body, "rescheduled on the other hosts") == NULL);
	OK(strstr(answer_to(&l, "/swarm/problems"), "image-at-risk") == NULL);
	ct_wait_ms(&l.c, 16 * 60000);
	HAS(answer_to(&l, "/swarm/problems"), "a failover needs its registry");

	report(&l, "node3", "2", false);
	EQ(count_copies(&l), 0);
	HAS(answer_to(&l, "/stacks/shop/risks"),
	    "rescheduled on the other hosts");
	OK(strstr(answer_to(&l, "/swarm/problems"), "image-at-risk") == NULL);
	leader_close(&l);
}

T(only_old_revisions_give_up_their_images)
{
	static const struct {
		const char *versions, *failures, *expendable;
	} rows[] = {
		{ "12", "", "" },
		{ "12345", "", "123" },
		{ "12134", "", "21" }, /* by their latest use */
		{ "1231", "", "2" },
		{ "12345", "345", "13" }, /* 2 is the last that worked */
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct leader l;

		T_ROW(rows[i].versions);
		leader_open(&l);
		for (const char *v = rows[i].versions; *v != '\0'; v++)
			deploy(&l, *v - '0',
			       strchr(rows[i].failures, *v) ? "exit" : "work");
		EQ_STR(expendable(&l), rows[i].expendable);
		leader_close(&l);
	}
}

static void
open_with_uploads(struct leader *l)
{
	leader_open(l);
	for (int version = 1; version <= 4; version++) {
		upload(l, version);
		deploy(l, version, "work");
	}
}

T(an_upload_stays_if_it_may_be_deployed_next)
{
	struct leader l;

	open_with_uploads(&l);
	EQ_STR(expendable(&l), "12");
	upload(&l, 1);
	EQ_STR(expendable(&l), "2");
	leader_close(&l);

	leader_open(&l);
	for (int version = 1; version <= 3; version++)
		deploy(&l, version, "work");
	report_only_on_node1(&l, "123", true); /* without a record */
	EQ_STR(expendable(&l), "");
	leader_close(&l);
}

T(an_image_that_was_given_up_is_not_copied_back)
{
	const struct disk_space full = { .used_bytes = 80, .free_bytes = 20 };
	struct leader l;

	open_with_uploads(&l);
	report_only_on_node1(&l, "1234", true);
	EQ(count_copies(&l), 4);
	sched_nodes_get(&l.c.controllers->nodes, "node2")->usage.disk = full;
	sched_nodes_get(&l.c.controllers->nodes, "node3")->usage.disk = full;
	report_only_on_node1(&l, "1234", true);
	EQ(count_copies(&l), 2);
	leader_close(&l);
}

T(a_rollback_to_an_upload_that_is_gone_is_refused)
{
	struct leader l;

	open_with_uploads(&l);
	report_only_on_node1(&l, "234", true);
	EQ(leader_ask(&l, "POST", "/stacks/shop/rollback?to=1", NULL), 409);
	HAS(l.body, "no host still has that version");
	EQ(leader_ask(&l, "POST", "/stacks/shop/rollback?to=2", NULL), 200);
	leader_close(&l);
}
