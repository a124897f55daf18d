/* image_api_test.c - answers of the images API, and removal of images. */
#include <time.h>

#include "core/base/sorted.h"
#include "core/model/naming.h"
#include "core/codec/type.h"
#include "exec/image/answer.h"
#include "exec/image/images.h"
#include "exec/image/saver.h"
#include "test/unit/exec/image/archive_make.h"
#include "test/unit/exec/image/scratch.h"
#include "core/agent/spare_images.h"

#define DIGITS                                                                 \
	"0123456789012345678901234567890123456789012345678901234567890123"
#define CREATED "2025-01-02T03:04:05.6Z"

static const struct entry base[] = {
	{ .name = "f", .type = S_IFREG, .text = "12345" },
	{ 0 },
};
static const struct entry other[] = {
	{ .name = "g", .type = S_IFREG, .text = "1234567" },
	{ 0 },
};

static void
load(struct scratch *s, const char *tag, const struct entry *entries)
{
	struct buf layer = { 0 }, archive = { 0 }, lines = { 0 };
	struct err e;
	char diff[65];

	diff_id(entries, diff);
	layer_make(&layer, PLAIN, entries);
	docker_make(&archive, PLAIN, tag, &layer, diff);
	EQ(scratch_load(s, &archive, &lines, &e), 0);
	buf_fini(&layer);
	buf_fini(&archive);
	buf_fini(&lines);
}

static const char *
id_of(struct scratch *s, const char *ref, struct arena *a)
{
	struct image_config c;
	struct err e;

	EQ(images_find(s->images, ref, a, &c, &e), 0);
	return c.id;
}

static void
has(const struct buf *body, const char *text)
{
	if (strstr(body->p, text) == NULL)
		EQ_STR(body->p, text);
}

T(the_list_has_dockers_fields)
{
	static const struct {
		const char *name, *filters;
		int status, images;
	} rows[] = {
		{ "all", "", 200, 4 },
		{ "reference", "{\"reference\":{\"we*\":true}}", 200, 1 },
		{ "reference with tag", "{\"reference\":[\"web:1\"]}", 200, 1 },
		{ "reference to nothing", "{\"reference\":[\"x\"]}", 200, 0 },
		{ "label", "{\"label\":[\"k=v\"]}", 200, 2 },
		{ "other label", "{\"label\":[\"k=w\"]}", 200, 0 },
		{ "dangling", "{\"dangling\":[\"true\"]}", 200, 0 },
		{ "not dangling", "{\"dangling\":[\"false\"]}", 200, 4 },
		{ "before", "{\"before\":[\"web:1\"]}", 200, 2 },
		{ "since", "{\"since\":[\"swarm/whoami\"]}", 200, 2 },
		{ "until now", "{\"until\":[\"0s\"]}", 200, 4 },
		{ "until a time", "{\"until\":[\"2025-01-01T00:00:00Z\"]}", 200,
		  2 },
		{ "until 1970", "{\"until\":[\"0\"]}", 200, 0 },
		{ "until what", "{\"until\":[\"noon\"]}", 400, 0 },
		{ "before nothing", "{\"before\":[\"x\"]}", 404, 0 },
		{ "unknown", "{\"color\":[\"red\"]}", 400, 0 },
		{ "not json", "{", 400, 0 },
	};
	struct scratch s;

	scratch_open(&s);
	load(&s, "web:1", base);
	load(&s, "db:2", other);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct buf body = { 0 };
		int images = 0;

		T_ROW(rows[i].name);
		EQ(images_api_list(s.images, rows[i].filters, false, &body),
		   rows[i].status);
		for (const char *p = buf_cstr(&body);
		     (p = strstr(p, "\"Id\":")) != NULL; p++)
			images++;
		EQ(images, rows[i].images);
		buf_fini(&body);
	}
	scratch_close(&s);
}

/* A missing handler aborts the program. */
T(each_operation_at_images_has_a_handler)
{
	struct strings used = { 0 };
	struct scratch s;

	scratch_open(&s);
	for (enum op op = 1; op < OP_END; op++) {
		struct request r = { .op = op, .target = "x" };
		struct buf body = { 0 };

		if (op_row(op)->at != OP_AT_IMAGES)
			continue;
		T_ROW(op_row(op)->routes[0]);
		OK(images_answer(s.images, &r, &used, &body) != 0);
		buf_fini(&body);
	}
	scratch_close(&s);
}

T(an_image_is_shown_with_its_configuration_and_layers)
{
	struct buf body = { 0 };
	struct scratch s;

	scratch_open(&s);
	load(&s, "web:1", base);
	EQ(images_api_list(s.images, "{\"reference\":[\"web\"]}", false, &body),
	   200);
	has((buf_cstr(&body), &body), "\"RepoTags\":[\"web:1\"]");
	has(&body, "\"RepoDigests\":[\"web@sha256:");
	has(&body, "\"Created\":1735787045,");
	has(&body, "\"Labels\":{\"k\":\"v\"}");
	has(&body, "\"SharedSize\":-1,\"Size\":5}");
	buf_clear(&body);
	EQ(images_api_inspect(s.images, "web:1", 50, &body), 200);
	has((buf_cstr(&body), &body), "\"Created\":\"" CREATED "\"");
	has(&body, "\"Cmd\":[\"run\"]");
	has(&body, "\"ExposedPorts\":{\"80/tcp\":{}}");
	has(&body, "\"RootFS\":{\"Type\":\"layers\",\"Layers\":[\"sha256:");
	has(&body, "\"Architecture\":\"amd64\"");
	buf_clear(&body);
	EQ(images_api_inspect(s.images, "nothing", 50, &body), 404);
	EQ_STR(buf_cstr(&body),
	       "{\"message\":\"No such image: nothing:latest\"}\n");
	buf_clear(&body);
	EQ(images_api_distribution(s.images, "web:1", NULL, &body), 200);
	has((buf_cstr(&body), &body),
	    "{\"Descriptor\":{\"mediaType\":\"application/"
	    "vnd.oci.image.config.v1+json\",\"digest\":\"sha256:");
	has(&body, "\"Platforms\":[{\"architecture\":\"amd64\",\"os\":"
		   "\"linux\"}]}");
	buf_fini(&body);
	scratch_close(&s);
}

T(the_history_names_the_size_of_each_step)
{
	struct buf body = { 0 };
	struct scratch s;

	scratch_open(&s);
	load(&s, "web:1", base);
	EQ(images_api_history(s.images, "web:1", &body), 200);
	has((buf_cstr(&body), &body),
	    "[{\"Comment\":\"why\",\"Created\":0,\"CreatedBy\":\"CMD run\","
	    "\"Id\":\"sha256:");
	has(&body, "\",\"Size\":0,\"Tags\":[\"web:1\"]},{\"Comment\":\"\","
		   "\"Created\":1735787045,\"CreatedBy\":\"ADD f /\",\"Id\":"
		   "\"<missing>\",\"Size\":5,\"Tags\":null}]\n");
	buf_clear(&body);
	EQ(images_api_history(s.images, "swarm/whoami", &body), 200);
	EQ_STR(buf_cstr(&body), "[]\n");
	buf_clear(&body);
	EQ(images_api_history(s.images, "nothing", &body), 404);
	buf_fini(&body);
	scratch_close(&s);
}

T(a_tag_moves_to_the_image_that_gets_it)
{
	static const struct {
		const char *from, *repo, *tag, *says;
		int status;
	} rows[] = {
		{ "web:1", "h:5000/a/b", "2", "", 201 },
		{ "web:1", "h:5000/a/b", "2", "", 201 },
		{ "db:2", "web", "1", "", 201 },
		{ "web:1", "last", "", "", 201 },
		{ "nothing", "x", "1", "No such image: nothing", 404 },
		{ "web:1", "Upper", "1", "lowercase", 400 },
		{ "web:1", "x", "a b", "invalid reference", 400 },
		{ "web:1", "x@sha256:" DIGITS, "", "digest reference", 400 },
		{ "swarm/whoami", "x", "1", "built into this program", 409 },
	};
	struct arena a = { 0 };
	struct scratch s;
	const char *web, *db;

	scratch_open(&s);
	load(&s, "web:1", base);
	load(&s, "db:2", other);
	web = id_of(&s, "web:1", &a);
	db = id_of(&s, "db:2", &a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct buf body = { 0 };

		T_ROW(rows[i].repo);
		EQ(images_api_tag(s.images, rows[i].from, rows[i].repo,
				  rows[i].tag, &body),
		   rows[i].status);
		has((buf_cstr(&body), &body), rows[i].says);
		buf_fini(&body);
	}
	EQ_STR(id_of(&s, "h:5000/a/b:2", &a), web);
	EQ_STR(id_of(&s, "web:1", &a), db);
	EQ_STR(id_of(&s, "last:latest", &a), db);
	arena_fini(&a);
	scratch_close(&s);
}

/* Clients pin the image of "service create" to its digest. */
T(an_image_is_found_by_digest_with_any_name)
{
	struct arena a = { 0 };
	struct image_config c;
	struct scratch s;
	struct err e;
	const char *id, *digest, *refs[3];

	scratch_open(&s);
	load(&s, "db:2", other);
	load(&s, "web:1", base);
	id = id_of(&s, "web:1", &a);
	EQ(images_find(s.images, id, &a, &c, &e), 0);
	digest = strchr(c.repo_digest, '@');
	refs[0] = arena_printf(&a, "%.12s:latest%s", id + 7, digest);
	refs[1] = arena_printf(&a, "%s%s", id, digest);
	refs[2] = arena_printf(&a, "shop/web:3%s", digest);
	for (size_t i = 0; i < ARRAY_LEN(refs); i++) {
		T_ROW(refs[i]);
		EQ(images_find(s.images, refs[i], &a, &c, &e), 0);
		EQ_STR(c.id, id);
	}
	T_ROW("");
	EQ(images_find(s.images, arena_printf(&a, "web:1@sha256:%064d", 0), &a,
		       &c, &e),
	   -ENOENT);
	arena_fini(&a);
	scratch_close(&s);
}

/* The sweep runs on a thread. */
static void
wait_swept(const struct scratch *s)
{
	for (int i = 0; i < 60000 && count_entries(s, "tmp") > 0; i++) {
		struct timespec ms = { .tv_nsec = 1000000 };

		nanosleep(&ms, NULL);
	}
	EQ(count_entries(s, "tmp"), 0);
}

static int
remove_image(struct scratch *s, const char *ref, bool force, const char *used,
	     struct buf *body)
{
	struct strings in_use = { .v = &used, .count = used != NULL };
	int status;

	buf_clear(body);
	status = images_api_remove(s->images, ref, force, &in_use, body);
	(void)buf_cstr(body);
	return status;
}

T(removing_follows_dockers_rules)
{
	struct buf body = { 0 };
	struct arena a = { 0 };
	struct scratch s;
	const char *id;

	scratch_open(&s);
	load(&s, "web:1", base);
	load(&s, "web:2", base);
	load(&s, "db:1", other);
	id = id_of(&s, "web:1", &a);
	EQ(remove_image(&s, "nothing", false, NULL, &body), 404);
	EQ(remove_image(&s, "swarm/whoami", true, NULL, &body), 409);
	has(&body, "is built into this program");
	/* an image with two names is removed by ID only with force */
	EQ(remove_image(&s, id, false, NULL, &body), 409);
	has(&body, "(must be forced) - image is referenced in multiple");
	/* while the image is in use, one of two names may be removed but not
	 * the last one */
	EQ(remove_image(&s, "web:1", false, id, &body), 200);
	EQ_STR(body.p, "[{\"Untagged\":\"web:1\"}]\n");
	EQ(remove_image(&s, "web:2", false, id, &body), 409);
	has(&body, "(must force)");
	EQ(remove_image(&s, id, true, id, &body), 409);
	has(&body, "(cannot be forced)");
	EQ(count_entries(&s, "layers"), 2);
	/* with force, the last name is removed and the image stays */
	EQ(remove_image(&s, "web:2", true, id, &body), 200);
	EQ(images_count(s.images), BUILTINS + 2);
	EQ(remove_image(&s, id, false, NULL, &body), 200);
	has(&body, "{\"Deleted\":\"sha256:");
	EQ(images_count(s.images), BUILTINS + 1);
	EQ(count_entries(&s, "layers"), 1);
	EQ(count_entries(&s, "blobs/sha256"), 2);
	EQ(remove_image(&s, "db:1", false, NULL, &body), 200);
	EQ(count_entries(&s, "layers"), 0);
	EQ(count_entries(&s, "blobs/sha256"), 0);
	wait_swept(&s);
	images_close(s.images);
	EQ(images_open(s.root, &s.images, &(struct err){ 0 }), 0);
	EQ(images_count(s.images), BUILTINS);
	arena_fini(&a);
	buf_fini(&body);
	scratch_close(&s);
}

/* Removes a layer, loads it and removes it again, while the first copy is still
 * being deleted. */
T(a_layer_can_be_removed_twice_in_a_row)
{
	struct buf body = { 0 };
	struct scratch s;
	char command[PATH_MAX * 2 + 100];

	scratch_open(&s);
	load(&s, "db:1", other);
	snprintf(command, sizeof(command),
		 "cd %s/images && mkdir -p tmp/trash-$(ls layers | cut -c "
		 "-8).0/x",
		 s.root);
	EQ(system(command), 0);
	EQ(remove_image(&s, "db:1", false, NULL, &body), 200);
	EQ(count_entries(&s, "layers"), 0);
	wait_swept(&s);
	buf_fini(&body);
	scratch_close(&s);
}

T(pruning_removes_unnamed_or_unused_images)
{
	struct buf body = { 0 };
	struct arena a = { 0 };
	struct image_config c;
	struct scratch s;
	struct err e;

	scratch_open(&s);
	load(&s, "web:1", base);
	load(&s, "web:1", other); /* takes over the name */
	EQ(images_count(s.images), BUILTINS + 2);
	EQ(images_api_prune(s.images, "", &(struct strings){ 0 }, &body), 200);
	has((buf_cstr(&body), &body), "\"SpaceReclaimed\":5}");
	EQ(images_count(s.images), BUILTINS + 1);
	EQ(images_find(s.images, "web:1", &a, &c, &e), 0);
	EQ(access(c.layers.v[0], F_OK), 0);
	buf_clear(&body);
	EQ(images_api_prune(s.images, "", &(struct strings){ 0 }, &body), 200);
	EQ_STR(buf_cstr(&body),
	       "{\"ImagesDeleted\":null,\"SpaceReclaimed\":0}\n");
	buf_clear(&body);
	EQ(images_api_prune(s.images,
			    "{\"dangling\":[\"false\"],\"label!\":[\"keep\"],"
			    "\"label\":[\"nosuch\"]}",
			    &(struct strings){ 0 }, &body),
	   200);
	EQ(images_count(s.images), BUILTINS + 1);
	EQ(images_api_prune(s.images,
			    "{\"dangling\":[\"false\"],\"label!\":[\"keep\"]}",
			    &(struct strings){ &c.id, 1 }, &body),
	   200);
	EQ(images_count(s.images), BUILTINS + 1);
	EQ(images_api_prune(s.images, "{\"dangling\":[\"false\"]}",
			    &(struct strings){ 0 }, &body),
	   200);
	EQ(images_count(s.images), BUILTINS);
	arena_fini(&a);
	buf_fini(&body);
	scratch_close(&s);
}

T(shared_layers_are_kept)
{
	struct buf body = { 0 };
	struct arena a = { 0 };
	struct image_config c;
	struct scratch s;
	struct err e;

	scratch_open(&s);
	load(&s, "one:1", base);
	config_cmd = "other";
	load(&s, "two:1", base);
	config_cmd = "run";
	EQ(images_count(s.images), BUILTINS + 2);
	EQ(count_entries(&s, "layers"), 1);
	EQ(remove_image(&s, "one:1", false, NULL, &body), 200);
	EQ(images_find(s.images, "two:1", &a, &c, &e), 0);
	EQ_STR(c.cmd.v[0], "other");
	EQ(access(c.layers.v[0], F_OK), 0);
	EQ(remove_image(&s, "two:1", false, NULL, &body), 200);
	EQ(count_entries(&s, "layers"), 0);
	arena_fini(&a);
	buf_fini(&body);
	scratch_close(&s);
}

T(the_builtin_image_is_created_on_first_use)
{
	struct arena a = { 0 };
	struct buf self = { 0 }, copy = { 0 };
	struct image_config c;
	struct scratch s;
	struct stat st;
	struct err e;
	char path[300];

	scratch_open(&s);
	EQ(count_entries(&s, "layers"), 0);
	EQ(images_find(s.images, "swarm/whoami", &a, &c, &e), 0);
	EQ(c.entrypoint.count, 2);
	EQ_STR(c.entrypoint.v[1], "whoami");
	EQ_STR(c.reference, "swarm/whoami:latest");
	EQ(images_find(s.images, "swarm/ui", &a, &c, &e), 0);
	EQ_STR(c.entrypoint.v[1], "ui");
	EQ(images_find(s.images, c.repo_digest, &a, &c, &e), 0);
	EQ(count_entries(&s, "layers"), 1);
	EQ(count_entries(&s, "tmp"), 0);
	snprintf(path, sizeof(path), "%s/swarm", c.layers.v[0]);
	EQ(stat(path, &st), 0);
	EQ(st.st_mode & 0777, 0755);
	read_whole(AT_FDCWD, path, &copy);
	read_whole(AT_FDCWD, "/proc/self/exe", &self);
	EQ(copy.len, self.len);
	OK(memcmp(copy.p, self.p, self.len) == 0);
	buf_fini(&self);
	buf_fini(&copy);
	arena_fini(&a);
	scratch_close(&s);
}

T(leftovers_are_deleted_and_a_damaged_index_is_refused)
{
	struct scratch s;
	struct err e = { 0 };
	char path[200];
	int fd;

	scratch_open(&s);
	snprintf(path, sizeof(path), "%s/images/tmp/load-1", s.root);
	EQ(mkdir(path, 0700), 0);
	snprintf(path, sizeof(path), "%s/images/tmp/load-1/deep", s.root);
	EQ(mkdir(path, 0700), 0);
	images_close(s.images);
	EQ(images_open(s.root, &s.images, &e), 0);
	wait_swept(&s);
	images_close(s.images);
	s.images = NULL;
	snprintf(path, sizeof(path), "%s/images/index.json", s.root);
	fd = open(path, O_WRONLY | O_CREAT, 0600);
	EQ(write(fd, "{\"Version\":9}", 13), 13);
	close(fd);
	OK(images_open(s.root, &s.images, &e) < 0);
	OK(strstr(e.msg, "it has version 9") != NULL);
	EQ(truncate(path, 3), 0);
	OK(images_open(s.root, &s.images, &e) < 0);
	OK(strstr(e.msg, "index.json") != NULL);
	scratch_close(&s);
}

static void
use_at(struct scratch *s, const char *ref, time_t at_s)
{
	struct timespec times[2] = { { .tv_sec = at_s }, { .tv_sec = at_s } };
	struct arena a = { 0 };
	char path[128];

	snprintf(path, sizeof(path), "blobs/sha256/%s",
		 id_of(s, ref, &a) + strlen("sha256:"));
	EQ(utimensat(s->images->dir, path, times, 0), 0);
	arena_fini(&a);
}

static bool
exists(struct scratch *s, const char *ref)
{
	struct image_config c;
	struct arena a = { 0 };
	struct err e;
	bool found = images_find(s->images, ref, &a, &c, &e) == 0;

	arena_fini(&a);
	return found;
}

static void
save(struct scratch *s, const char *ref, struct arena *a, struct buf *ret)
{
	own_fd int fd = memfd_create("archive", MFD_CLOEXEC);
	struct send_order order = { 0 };
	struct err e;
	bool begun;

	EQ(images_to_send(s->images, ref, a, &order, &e), 0);
	EQ(images_save(s->images->dir, &order, fd, &begun, &e), 0);
	read_whole(AT_FDCWD, arena_printf(a, "/proc/self/fd/%d", fd), ret);
}

T(a_saved_image_keeps_the_manifest_that_it_was_requested_by)
{
	owned(buf_fini) struct buf layer = { 0 }, archive = { 0 },
				   saved = { 0 }, lines = { 0 };
	owned(arena_fini) struct arena a = { 0 };
	struct scratch from, to;
	struct image_config c;
	const char *pinned;
	struct err e;
	char diff[65];

	scratch_open(&from);
	scratch_open(&to);
	diff_id(base, diff);
	layer_make(&layer, GZIP, base);
	docker_make(&archive, PLAIN, "web:1", &layer, diff);
	EQ(scratch_load(&from, &archive, &lines, &e), 0);
	pinned = arena_printf(&a, "web:1@%s",
			      from.images->index.images.v[0].manifest_digest);
	save(&from, pinned, &a, &saved);

	to.limits.order.user = "ci";
	EQ(scratch_load(&to, &saved, &lines, &e), 0);
	EQ(images_find(to.images, pinned, &a, &c, &e), -ENOENT);
	to.limits.order.user = NULL;
	EQ(scratch_load(&to, &saved, &lines, &e), 0);
	EQ_STR(id_of(&to, pinned, &a), id_of(&from, "web:1", &a));

	/* Neither a later load nor a second backup loses the digest. */
	load(&to, "web:2", base);
	buf_clear(&saved);
	save(&to, pinned, &a, &saved);
	OK(memmem(saved.p, saved.len, strchr(pinned, '@'), 72) != NULL);
	scratch_close(&from);
	scratch_close(&to);
}

T(old_revisions_go_until_another_release_fits)
{
	static const char *const names[] = { "a:1", "a:2", "a:3", "a:4" };
	owned(arena_fini) struct arena a = { 0 };
	uint64_t keys[ARRAY_LEN(names)], sorted[ARRAY_LEN(names)];
	struct spare_rule rule = {
		.needed = { (uint8_t *)sorted, sizeof(sorted) },
		.expendable = { (uint8_t *)keys, 3 * sizeof(*keys) },
		.headroom_bytes = 5,
	};
	struct strings kept = { 0 };
	struct scratch s;
	int64_t bytes;
	size_t count;
	struct err e;

	scratch_open(&s);
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		struct entry file[] = {
			{ .name = names[i], .type = S_IFREG, .text = "12345" },
			{ 0 },
		};

		load(&s, names[i], file);
		keys[i] = sorted[i] = image_key(id_of(&s, names[i], &a));
	}
	qsort(sorted, ARRAY_LEN(sorted), sizeof(*sorted), sorted_cmp_u64);
	EQ(images_collect(s.images, &rule, 100, &bytes, &count, &e), 0);
	EQ(count, 0);

	rule.headroom_bytes = -100;
	rule.in_use =
		(struct strings){ (const char *[]){ id_of(&s, "a:1", &a) }, 1 };
	images_add_kept(s.images, &rule, &(struct bytes){ 0 }, &a, &kept);
	EQ(kept.count, 2);
	OK(strings_has(&kept, id_of(&s, "a:1", &a)));
	OK(strings_has(&kept, id_of(&s, "a:4", &a)));

	rule.headroom_bytes = 4;
	EQ(images_collect(s.images, &rule, 100, &bytes, &count, &e), 0);
	EQ(count, 1);
	OK(!exists(&s, "a:2"));
	scratch_close(&s);
}

T(room_is_made_by_the_oldest_use)
{
	static const char *const names[] = { "a:1", "b:1", "c:1", "d:1",
					     "e:1" };
	struct scratch s;
	struct arena a = { 0 };
	uint64_t needed = image_key("docker.io/library/b:1");
	struct spare_rule rule = { .now_s = 1000 + SPARE_IMAGES_AGE_S };
	int64_t bytes;
	size_t count;
	struct err e;

	scratch_open(&s);
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		struct entry file[] = {
			{ .name = names[i], .type = S_IFREG, .text = "12345" },
			{ 0 },
		};

		load(&s, names[i], file);
		use_at(&s, names[i], 100 + (time_t)i);
	}
	use_at(&s, "e:1", 1000);
	rule.in_use =
		(struct strings){ (const char *[]){ id_of(&s, "a:1", &a) }, 1 };
	rule.needed = (struct bytes){ (uint8_t *)&needed, sizeof(needed) };

	EQ(images_collect(s.images, &rule, 100, &bytes, &count, &e), 0);
	EQ(count, 0); /* they were loaded */
	for (uint32_t i = 0; i < s.images->index.images.count; i++)
		s.images->index.images.v[i].pulled = true;
	EQ(index_write(s.images->dir, &s.images->index, &e), 0);
	EQ(images_collect(s.images, &rule, 1, &bytes, &count, &e), 0);
	EQ(bytes, 5);
	EQ(count, 1);
	OK(!exists(&s, "c:1"));
	OK(exists(&s, "d:1"));
	images_touch(s.images, id_of(&s, "d:1", &a)); /* now: too recent */
	EQ(images_collect(s.images, &rule, 100, &bytes, &count, &e), 0);
	EQ(count, 0);
	use_at(&s, "d:1", 103);
	EQ(images_collect(s.images, &rule, 100, &bytes, &count, &e), 0);
	EQ(count, 1);
	OK(!exists(&s, "d:1"));
	OK(exists(&s, "a:1") && exists(&s, "b:1") && exists(&s, "e:1"));
	arena_fini(&a);
	scratch_close(&s);
}
