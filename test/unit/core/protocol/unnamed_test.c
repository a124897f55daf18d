/* unnamed_test.c - the names of unnamed volumes, and what they hide. */
#include "core/protocol/volume/unnamed.h"

#include "core/base/str.h"
#include "core/protocol/volume.h"
#include "test/t.h"

static const struct expand_names db = { "id", "shop_db", .task_slot = "1" };

T(names_never_change)
{
	owned(arena_fini) struct arena a = { 0 };

	EQ_STR(unnamed_name(&db, "/var/lib/data", &a),
	       "shop_db.1.data-b7bd7277");
	EQ_STR(unnamed_name(&db, "/var//lib/data/", &a),
	       "shop_db.1.data-b7bd7277");
}

T(any_path_gives_a_valid_name_of_its_own)
{
	static const char *const paths[] = { "/a/data",	  "/b/data",
					     "/My Files", "/my files",
					     "/\xc3\xa4", "/" };
	owned(arena_fini) struct arena a = { 0 };
	const char *last = "";

	for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
		const char *name = unnamed_name(&db, paths[i], &a);

		OK(volume_name_valid(name));
		OK(!str_eq(name, last));
		last = name;
	}
}

T(only_a_part_of_writable_data_is_hidden)
{
	struct mount mounts[] = {
		{ .type = MOUNT_VOLUME, .source = "data", .target = "/db/" },
		{ .type = MOUNT_TMPFS, .target = "/db/tmp" },
		{ .type = MOUNT_VOLUME, .target = "/db/meant" },
		{ .type = MOUNT_BIND,
		  .source = "/etc",
		  .target = "/conf",
		  .read_only = true },
	};
	static const char *const harmless[] = { "/db", "/dbx/a", "/db/tmp/a",
						"/db/meant", "/conf/a" };
	struct container_spec c = { .mounts = { mounts, ARRAY_LEN(mounts) } };
	const struct service_spec s = { .task.container = &c };

	OK(unnamed_hidden_mount(&s, "/db/17/data") == &mounts[0]);
	for (size_t i = 0; i < ARRAY_LEN(harmless); i++)
		OK(unnamed_hidden_mount(&s, harmless[i]) == NULL);
}

T(a_key_replaces_the_service_id)
{
	const struct service old = { .head.id = "id", .spec.name = "shop_db" };
	const struct service heir = { .head.id = "new",
				      .spec.name = "shop_db",
				      .unnamed_key = "id" };
	owned(arena_fini) struct arena a = { 0 };

	EQ_STR(unnamed_name_in(&old, "1", "/var/lib/data", &a),
	       "shop_db.1.data-b7bd7277");
	EQ_STR(unnamed_name_in(&heir, "1", "/var/lib/data", &a),
	       "shop_db.1.data-b7bd7277");
}

T(a_name_belongs_to_one_service_and_key)
{
	const char *path = "/var/lib/data";

	OK(unnamed_is_name_of("shop_db.1.data-b7bd7277", "shop_db", "id",
			      path));
	OK(unnamed_is_name_of("shop_db.7.data-b7bd7277", "shop_db", "id",
			      path));
	OK(!unnamed_is_name_of("shop_db.1.data-b7bd7277", "shop_db", "x",
			       path));
	OK(!unnamed_is_name_of("shop_db.1.data-b7bd7277", "shop_d", "id",
			       path));
	OK(!unnamed_is_name_of("shop_db.x.1.data-b7bd7277", "shop_db", "id",
			       path));
	OK(!unnamed_is_name_of("shop", "shop_db", "id", path));
}
