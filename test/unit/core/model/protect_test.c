/* protect_test.c - what a level implies, and the volumes of paths. */
#include "core/model/stack/protect.h"

#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/model/settings.h"
#include "core/protocol/volume/protection.h"
#include "test/t.h"

T(labels_override_the_level)
{
	static const struct {
		const char *level, *key, *value;
		uint64_t standbys;
		bool fails_over, is_implied;
	} rows[] = {
		{ "false", "other", "1", 0, false, false },
		{ "true", "other", "1", 1, false, true },
		{ "failover", "other", "1", 1, true, true },
		{ "failover", LABEL_STANDBY, "0", 0, false, false },
		{ "failover", LABEL_STANDBY, "2", 2, true, false },
		{ "failover", LABEL_ON_LOSS, "wait", 1, false, true },
		{ "true", LABEL_STANDBY_EVERY, "1h", 1, false, false },
		{ "failover", LABEL_PREVIEW, "shop", 0, false, false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(arena_fini) struct arena a = { 0 };
		struct kvs labels = kvs_with(&(struct kvs){ 0 }, &a,
					     LABEL_PROTECT, rows[i].level);

		T_ROW(rows[i].key);
		labels = kvs_with(&labels, &a, rows[i].key, rows[i].value);
		EQ(protection_of(&labels).standbys, rows[i].standbys);
		EQ(protection_of(&labels).fails_over, rows[i].fails_over);
		EQ(protection_of(&labels).is_implied, rows[i].is_implied);
	}
}

/* These names are on disks. */
T(each_path_has_a_volume_of_its_own)
{
	owned(arena_fini) struct arena a = { 0 };

	EQ_STR(path_volume_name("s", "/db/data", PATH_FOLDER, &a),
	       "s_db.data.dir");
	EQ_STR(path_volume_name("s", "/db.data", PATH_FOLDER, &a),
	       "s_db.data-dc2e5087.dir");
	EQ_STR(path_volume_name("s", "/project", PATH_FILE, &a),
	       "s_project.file");
	EQ_STR(path_volume_name("s", "", PATH_FOLDER, &a),
	       "s_project-fe4c2473.dir");
}

T(a_volumes_name_reveals_its_path)
{
	static const char *const tails[] = { "/data",	 "/db/data",
					     "/db.data", "/a.b/c/d.e.conf",
					     "/.env",	 "/my-20270108/x" };
	owned(arena_fini) struct arena a = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(tails); i++)
		EQ_STR(path_volume_path(
			       "a_b",
			       path_volume_name("a_b", tails[i], PATH_FILE, &a),
			       &a),
		       arena_printf(&a, ".%s", tails[i]));
	EQ_STR(path_volume_path("s", "s_project-fe4c2473.dir", &a), "./");
	OK(path_volume_path("s", path_volume_name("s", "/a b", PATH_FILE, &a),
			    &a) == NULL);
	OK(path_volume_path("s", "t_data.dir", &a) == NULL);
	OK(path_volume_path("s", "s_data", &a) == NULL);
}

T(data_is_carried_only_to_the_same_path_of_the_project)
{
	owned(arena_fini) struct arena a = { 0 };
	struct volume_options part = { .no_copy = true, .subpath = "sub" };
	struct mount volume = { MOUNT_VOLUME, "s_data.dir", "/d",
				.volume = &part };
	struct mount bind = { MOUNT_BIND, "/srv/s/data/sub", .target = "/d" };
	struct container_spec x = { .mounts = { &volume, 1 } },
			      y = { .mounts = { &bind, 1 } };
	struct service_spec from = { .task.container = &x },
			    to = { .task.container = &y };
	struct path_change change;

	to.labels = kvs_with(&to.labels, &a, STACK_LABEL, "s");
	OK(!path_volume_changes(&from, &to, "/d", &a, &change));
	to.labels = kvs_with(&to.labels, &a, LABEL_PROJECT_FOLDER, "/srv/s");
	OK(path_volume_changes(&from, &to, "/d", &a, &change));
	EQ_STR(change.from, "s_data.dir");
	EQ_STR(change.to, "/srv/s/data");
	bind.source = "/srv/s/other/sub";
	OK(!path_volume_changes(&from, &to, "/d", &a, &change));
	bind.source = "/home/data/sub";
	OK(!path_volume_changes(&from, &to, "/d", &a, &change));
}
