/* short_mount_test.c - mounts as "docker run" writes them. */
#include "core/model/short_mount.h"

#include "core/base/str.h"
#include "test/t.h"

T(sources_targets_and_options)
{
	static const struct {
		const char *text;
		int type; /* 0: refused */
		const char *source, *target;
		bool read_only;
	} rows[] = {
		{ "data:/data", MOUNT_VOLUME, "data", "/data", false },
		{ "data:/data:ro", MOUNT_VOLUME, "data", "/data", true },
		{ "/a:/b:ro,rslave", MOUNT_BIND, "/a", "/b", true },
		{ "/a:/b:z", MOUNT_BIND, "/a", "/b", false },
		{ "data:/data:nocopy", MOUNT_VOLUME, "data", "/data", false },
		{ "/data", MOUNT_VOLUME, NULL, "/data", false },
		{ "data", 0, NULL, NULL, false },
		{ ":/data", 0, NULL, NULL, false },
		{ "data:", 0, NULL, NULL, false },
		{ "data:data", 0, NULL, NULL, false },
		{ "data:/data:odd", 0, NULL, NULL, false },
		{ "/a:/b:nocopy", 0, NULL, NULL, false },
		{ "", 0, NULL, NULL, false },
	};
	struct mount m;
	struct arena a;
	struct err e;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		int r = short_mount_read(rows[i].text, &a, &m, &e);

		T_ROW(rows[i].text);
		EQ(r == 0, rows[i].type != 0);
		if (r < 0)
			continue;
		EQ(m.type, rows[i].type);
		EQ_STR(m.source, rows[i].source);
		EQ_STR(m.target, rows[i].target);
		EQ(m.read_only, rows[i].read_only);
	}
	arena_fini(&a);
}

T(file_systems_in_memory)
{
	static const struct {
		const char *options;
		int64_t size; /* -1: refused */
		uint64_t mode;
	} rows[] = {
		{ "", 0, 0 },
		{ "size=64m,mode=1777", 64 << 20, 01777 },
		{ "rw,noexec,nosuid,size=65536k", 64 << 20, 0 },
		{ "size=100", 100, 0 },
		{ "size=1G", 1 << 30, 0 },
		{ "size=", -1, 0 },
		{ "size=1x", -1, 0 },
		{ "size=99999999999999999g", -1, 0 },
		{ "mode=9", -1, 0 },
		{ "uid=1", 0, 0 },
		{ "uid=me", -1, 0 },
		{ "bind", -1, 0 },
	};
	struct mount m;
	struct arena a;
	struct err e;

	arena_init(&a);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		int r = short_tmpfs_read("/run", rows[i].options, &a, &m, &e);

		T_ROW(rows[i].options);
		EQ(r == 0, rows[i].size >= 0);
		if (r < 0)
			continue;
		EQ(m.tmpfs->size_bytes, rows[i].size);
		EQ(m.tmpfs->mode, rows[i].mode);
	}
	arena_fini(&a);
}
