/* loader_test.c - loads archives of each kind. loader_refuses_test.c has the
 * malicious ones. */
#include "exec/image/load/loader.h"

#include <sys/sysmacros.h>
#include <sys/xattr.h>

#include "core/base/str.h"
#include "exec/image/images.h"
#include "test/unit/exec/image/good_layer.h"
#include "test/unit/exec/image/scratch.h"

static const char *
load_error(struct scratch *s, const struct buf *archive, struct buf *lines,
	   struct err *e)
{
	return scratch_load(s, archive, lines, e) < 0 ? e->msg : "";
}

static int
layer_dir(const struct scratch *s, const char *hex)
{
	char path[256];
	int fd;

	snprintf(path, sizeof(path), "%s/images/layers/%s", s->root, hex);
	fd = open(path, O_RDONLY | O_DIRECTORY);
	OK(fd >= 0);
	return fd;
}

static void
check_good_layer(int dir)
{
	struct stat st, same;
	struct buf text = { 0 };
	char value[16], path[64];

	EQ(fstat(dir, &st), 0);
	EQ(st.st_mode & 07777, 0751);
	EQ(fstatat(dir, "bin/tool", &st, 0), 0);
	EQ(st.st_mode & 07777, 04755);
	EQ(st.st_uid, 1234);
	EQ(st.st_mtime, 2000000);
	EQ(fstatat(dir, "bin/same", &same, 0), 0);
	EQ(same.st_ino, st.st_ino);
	EQ(fstatat(dir, "bin", &st, 0), 0);
	EQ(st.st_mtime, 1000000);
	snprintf(path, sizeof(path), "/proc/self/fd/%d/bin/tool", dir);
	EQ(getxattr(path, "user.color", value, sizeof(value)), 5);
	snprintf(path, sizeof(path), "/proc/self/fd/%d/d", dir);
	EQ(getxattr(path, "trusted.overlay.opaque", value, 16), 1);
	read_whole(dir, "usr/lib/through", &text);
	EQ_STR(buf_cstr(&text), "x");
	buf_clear(&text);
	read_whole(dir, "caf\xc3\xa9", &text);
	EQ_STR(buf_cstr(&text), "utf-8");
	EQ(faccessat(dir, "raw\xff", F_OK, 0), 0);
	EQ(fstatat(dir, "a/gone", &st, AT_SYMLINK_NOFOLLOW), 0);
	OK(S_ISCHR(st.st_mode));
	EQ(st.st_rdev, makedev(0, 0));
	EQ(fstatat(dir, "pipe", &st, 0), 0);
	OK(S_ISFIFO(st.st_mode));
	OK(faccessat(dir, ".wh..wh.plnk", F_OK, 0) < 0);
	EQ(readlinkat(dir, "mtab", path, sizeof(path)), 12);
	buf_fini(&text);
}

T(archives_of_docker_save_load_in_any_compression)
{
	static const struct {
		const char *name;
		enum packing outer, inner;
	} rows[] = { { "plain", PLAIN, PLAIN },
		     { "gzip", GZIP, PLAIN },
		     { "bzip2", BZIP2, PLAIN },
		     { "xz", XZ, PLAIN },
		     { "zstd", ZSTD, PLAIN },
		     { "layer in gzip", PLAIN, GZIP },
		     { "layer in zstd", PLAIN, ZSTD } };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct buf layer = { 0 }, archive = { 0 }, lines = { 0 };
		struct image_config c;
		struct arena a = { 0 };
		struct scratch s;
		struct err e = { 0 };
		char diff[65];
		int dir;

		T_ROW(rows[i].name);
		scratch_open(&s);
		diff_id(good, diff);
		layer_make(&layer, rows[i].inner, good);
		docker_make(&archive, rows[i].outer, "web:1", &layer, diff);
		EQ_STR(load_error(&s, &archive, &lines, &e), "");
		OK(strstr(lines.p, "\"status\":\"Loading layer\"") != NULL);
		OK(str_ends(lines.p,
			    "{\"stream\":\"Loaded image: web:1\\n\"}\r\n"));
		EQ(images_find(s.images, "web:1", &a, &c, &e), 0);
		EQ(c.layers.count, 1);
		EQ_STR(c.cmd.v[0], "run");
		EQ_STR(c.exposed_ports.v[0], "80/tcp");
		EQ_STR(c.user, "7");
		dir = layer_dir(&s, diff);
		check_good_layer(dir);
		close(dir);
		EQ(count_entries(&s, "tmp"), 0);
		EQ(count_entries(&s, "blobs/sha256"), 2);
		/* by digest, by ID, by prefix of the ID */
		EQ(images_find(s.images, c.repo_digest, &a, &c, &e), 0);
		EQ(images_find(s.images, c.id, &a, &c, &e), 0);
		EQ(images_find(s.images, arena_strndup(&a, c.id + 7, 12), &a,
			       &c, &e),
		   0);
		EQ_STR(c.reference, "web:1");
		arena_fini(&a);
		buf_fini(&layer);
		buf_fini(&archive);
		buf_fini(&lines);
		scratch_close(&s);
	}
}

T(absolute_names_are_relative_to_the_layer)
{
	static const struct entry entries[] = {
		{ .name = "/", .type = S_IFDIR, .mode = 0751 },
		{ .name = "/tmp/swarm-evil", .type = S_IFREG, .text = "app" },
		{ .name = "//same", .link = "/tmp/swarm-evil" },
		{ .name = "/a/.wh.gone", .type = S_IFREG, .text = "" },
		{ 0 },
	};
	struct buf layer = { 0 }, archive = { 0 }, lines = { 0 }, text = { 0 };
	struct scratch s;
	struct stat st;
	struct err e = { 0 };
	char diff[65];
	int dir;

	scratch_open(&s);
	diff_id(entries, diff);
	layer_make(&layer, PLAIN, entries);
	docker_make(&archive, PLAIN, "web:1", &layer, diff);
	EQ_STR(load_error(&s, &archive, &lines, &e), "");
	dir = layer_dir(&s, diff);
	EQ(fstat(dir, &st), 0);
	EQ(st.st_mode & 07777, 0751);
	read_whole(dir, "same", &text);
	EQ_STR(buf_cstr(&text), "app");
	EQ(fstatat(dir, "tmp/swarm-evil", &st, 0), 0);
	EQ(st.st_nlink, 2);
	EQ(fstatat(dir, "a/gone", &st, AT_SYMLINK_NOFOLLOW), 0);
	OK(S_ISCHR(st.st_mode));
	OK(access("/tmp/swarm-evil", F_OK) < 0);
	close(dir);
	buf_fini(&layer);
	buf_fini(&archive);
	buf_fini(&lines);
	buf_fini(&text);
	scratch_close(&s);
}

/* Entries whose path contains a link: the resulting path in the layer, and its
 * text. */
static const struct inside {
	const char *name, *path;
	struct entry entries[5];
} insides[] = {
	{ "an absolute link",
	  "run/here",
	  { { .name = "run/", .type = S_IFDIR },
	    { .name = "var/run", .type = S_IFLNK, .link = "/run" },
	    { .name = "var/run/here", .type = S_IFREG, .text = "it" } } },
	{ "an absolute link to what is not there yet",
	  "tmp/swarm-evil/x",
	  { { .name = "l", .type = S_IFLNK, .link = "/tmp/swarm-evil" },
	    { .name = "l/x", .type = S_IFREG, .text = "it" } } },
	{ "a relative link to what is not there yet",
	  "a/new/deep/x",
	  { { .name = "a/b/l", .type = S_IFLNK, .link = "../new" },
	    { .name = "a/b/l/deep/x", .type = S_IFREG, .text = "it" } } },
	{ "a link to a link to what is not there yet",
	  "c/x",
	  { { .name = "a", .type = S_IFLNK, .link = "/b" },
	    { .name = "b", .type = S_IFLNK, .link = "c" },
	    { .name = "a/x", .type = S_IFREG, .text = "it" } } },
	{ "dots that would lead out",
	  "victim",
	  { { .name = "l", .type = S_IFLNK, .link = "../../../.." },
	    { .name = "l/victim", .type = S_IFREG, .text = "it" } } },
	{ "dots that would lead out by a chain",
	  "victim",
	  { { .name = "d/a", .type = S_IFLNK, .link = "../.." },
	    { .name = "b", .type = S_IFLNK, .link = "d/a/.." },
	    { .name = "b/victim", .type = S_IFREG, .text = "it" } } },
	{ "an absolute name through a link",
	  "tmp/swarm-evil",
	  { { .name = "/l", .type = S_IFLNK, .link = "/tmp" },
	    { .name = "/l/swarm-evil", .type = S_IFREG, .text = "it" } } },
};

T(links_are_resolved_like_in_a_container)
{
	for (size_t i = 0; i < ARRAY_LEN(insides); i++) {
		struct buf layer = { 0 }, archive = { 0 };
		struct buf lines = { 0 }, text = { 0 };
		struct scratch s;
		struct err e = { 0 };
		char diff[65];
		int dir;

		T_ROW(insides[i].name);
		scratch_open(&s);
		diff_id(insides[i].entries, diff);
		layer_make(&layer, PLAIN, insides[i].entries);
		docker_make(&archive, PLAIN, "web:1", &layer, diff);
		EQ_STR(load_error(&s, &archive, &lines, &e), "");
		dir = layer_dir(&s, diff);
		read_whole(dir, insides[i].path, &text);
		EQ_STR(buf_cstr(&text), "it");
		OK(access("/tmp/swarm-evil", F_OK) < 0);
		victim_is_safe(&s);
		close(dir);
		buf_fini(&layer);
		buf_fini(&archive);
		buf_fini(&lines);
		buf_fini(&text);
		scratch_close(&s);
	}
}

T(only_device_nodes_are_skipped)
{
	static const struct entry entries[] = {
		{ .name = "dev/console", .type = S_IFCHR },
		{ .name = "dev/sda", .type = S_IFBLK },
		{ .name = "dev/same", .link = "dev/console" },
		{ .name = "dev/fd", .type = S_IFLNK, .link = "/proc/self/fd" },
		{ 0 },
	};
	struct buf layer = { 0 }, archive = { 0 }, lines = { 0 };
	struct scratch s;
	struct stat st;
	struct err e = { 0 };
	char diff[65];
	int dir;

	scratch_open(&s);
	diff_id(entries, diff);
	layer_make(&layer, PLAIN, entries);
	docker_make(&archive, PLAIN, "debian:1", &layer, diff);
	EQ_STR(load_error(&s, &archive, &lines, &e), "");
	dir = layer_dir(&s, diff);
	EQ(fstatat(dir, "dev/fd", &st, AT_SYMLINK_NOFOLLOW), 0);
	OK(fstatat(dir, "dev/console", &st, AT_SYMLINK_NOFOLLOW) < 0);
	OK(fstatat(dir, "dev/sda", &st, AT_SYMLINK_NOFOLLOW) < 0);
	OK(fstatat(dir, "dev/same", &st, AT_SYMLINK_NOFOLLOW) < 0);
	close(dir);
	buf_fini(&layer);
	buf_fini(&archive);
	buf_fini(&lines);
	scratch_close(&s);
}

T(an_oci_layout_is_loaded_and_named_by_its_annotations)
{
	static const struct {
		const char *name, *prefix, *annotations, *ref, *archive;
	} rows[] = {
		{ "a whole name is not overruled", "shop/",
		  "\"org.opencontainers.image.ref.name\":\"my/web:3\"",
		  "my/web:3", "box" },
		{ "a tag goes with the archive's name", "",
		  "\"org.opencontainers.image.ref.name\":\"latest\"",
		  "box:latest", "box" },
		{ "a word is a tag, too, where there is a name", "",
		  "\"org.opencontainers.image.ref.name\":\"web\"", "box:web",
		  "box" },
		{ "the directory is nearer than the archive", "shop/",
		  "\"org.opencontainers.image.ref.name\":\"4\"", "shop:4",
		  "box" },
		{ "an archive's name that is none is passed over", "",
		  "\"org.opencontainers.image.ref.name\":\"web\"", "web:latest",
		  "My Box" },
		{ "no annotation, no name", "", "", NULL, "box" },
		{ "containerd", "",
		  "\"io.containerd.image.name\":\"docker.io/library/web:2\","
		  "\"org.opencontainers.image.ref.name\":\"2\"",
		  "web:2", NULL },
		{ "ref with a tag", "",
		  "\"org.opencontainers.image.ref.name\":\"my/web:3\"",
		  "my/web:3", NULL },
		{ "ref is a tag", "shop/",
		  "\"org.opencontainers.image.ref.name\":\"4\"", "shop:4",
		  NULL },
		{ "ref is a name", "",
		  "\"org.opencontainers.image.ref.name\":\"web\"", "web:latest",
		  NULL },
		{ "latest names nothing", "",
		  "\"org.opencontainers.image.ref.name\":\"latest\"", NULL,
		  NULL },
		{ "no name", "", "", NULL, NULL },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct buf layer = { 0 }, archive = { 0 }, lines = { 0 };
		struct image_config c;
		struct arena a = { 0 };
		struct scratch s;
		struct err e = { 0 };
		char diff[65];

		T_ROW(rows[i].name);
		scratch_open(&s);
		s.limits.order.name = rows[i].archive;
		diff_id(good, diff);
		layer_make(&layer, GZIP, good);
		layout_make(&archive, rows[i].prefix, rows[i].annotations,
			    &layer, diff);
		EQ_STR(load_error(&s, &archive, &lines, &e), "");
		if (rows[i].ref != NULL)
			EQ(images_find(s.images, rows[i].ref, &a, &c, &e), 0);
		else
			OK(strstr(lines.p, "Loaded image ID: sha256:") != NULL);
		arena_fini(&a);
		buf_fini(&layer);
		buf_fini(&archive);
		buf_fini(&lines);
		scratch_close(&s);
	}
}

/* Returns the digest to which clients pin ref on that host. */
static const char *
pin_of(struct scratch *s, const char *ref, struct arena *a)
{
	struct buf body = { 0 };
	const char *digest;

	EQ(images_api_distribution(s->images, ref, NULL, &body), 200);
	digest = strstr(buf_cstr(&body), "sha256:");
	OK(digest != NULL);
	digest = arena_strndup(a, digest, DIGEST_TEXT_LEN);
	buf_fini(&body);
	return digest;
}

T(the_digest_does_not_depend_on_the_archive)
{
	struct buf layer[2] = { 0 }, archive[2] = { 0 }, lines = { 0 };
	struct scratch host[2];
	struct arena a = { 0 };
	struct image_config c;
	struct err e = { 0 };
	const char *pin[2];
	char diff[65];

	diff_id(good, diff);
	layer_make(&layer[0], PLAIN, good);
	docker_make(&archive[0], GZIP, "web:1", &layer[0], diff);
	layer_make(&layer[1], GZIP, good);
	layout_make(&archive[1], "",
		    "\"org.opencontainers.image.ref.name\":\"web:1\"",
		    &layer[1], diff);
	for (int i = 0; i < 2; i++) {
		scratch_open(&host[i]);
		EQ_STR(load_error(&host[i], &archive[i], &lines, &e), "");
		pin[i] = pin_of(&host[i], "web:1", &a);
	}
	EQ_STR(pin[0], pin[1]);
	for (int i = 0; i < 2; i++) {
		const char *ref = arena_printf(&a, "web:1@%s", pin[i]);

		EQ(images_find(host[1 - i].images, ref, &a, &c, &e), 0);
		EQ_STR(c.id, pin[i]);
	}
	for (int i = 0; i < 2; i++) {
		scratch_close(&host[i]);
		buf_fini(&layer[i]);
		buf_fini(&archive[i]);
	}
	buf_fini(&lines);
	arena_fini(&a);
}

/* ---- several loads --------------------------------------------------- */

T(a_layer_is_unpacked_once_and_a_name_moves_to_the_newer_image)
{
	static const struct entry other[] = { F("x"), { 0 } };
	struct buf layer = { 0 }, archive = { 0 }, lines = { 0 };
	struct image_config first, second;
	struct arena a = { 0 };
	struct scratch s;
	struct err e;
	char diff[65];

	scratch_open(&s);
	diff_id(good, diff);
	layer_make(&layer, PLAIN, good);
	docker_make(&archive, PLAIN, "web:1", &layer, diff);
	EQ(scratch_load(&s, &archive, &lines, &e), 0);
	EQ(images_find(s.images, "web:1", &a, &first, &e), 0);
	buf_clear(&lines);
	EQ(scratch_load(&s, &archive, &lines, &e), 0);
	OK(strstr(lines.p, "Loading layer") == NULL);
	EQ(images_count(s.images), BUILTINS + 1);
	buf_clear(&layer);
	buf_clear(&archive);
	buf_clear(&lines);
	layer_make(&layer, PLAIN, other);
	diff_id(other, diff);
	docker_make(&archive, PLAIN, "web:1", &layer, diff);
	EQ(scratch_load(&s, &archive, &lines, &e), 0);
	OK(strstr(lines.p, "already exists, renaming the old one") != NULL);
	EQ(images_find(s.images, "web:1", &a, &second, &e), 0);
	OK(!str_eq(first.id, second.id));
	/* a service pinned to the old image still finds it */
	EQ(images_find(s.images, first.repo_digest, &a, &second, &e), 0);
	EQ_STR(second.id, first.id);
	arena_fini(&a);
	buf_fini(&layer);
	buf_fini(&archive);
	buf_fini(&lines);
	scratch_close(&s);
}

/* A layer that is there needs no space; one that is only similar is unpacked,
 * though its beginning was not stored. */
T(a_layer_that_is_there_is_only_read)
{
	char *text = calloc(1, 100001);
	struct entry entries[] = {
		{ .name = "a", .type = S_IFREG, .text = "first" },
		{ .name = "b", .type = S_IFREG, .text = text },
		{ 0 },
	};
	struct buf layer = { 0 }, archive = { 0 }, lines = { 0 }, got = { 0 };
	struct scratch s;
	struct err e;
	char diff[65];
	int dir;

	scratch_open(&s);
	memset(text, 'x', 100000);
	for (int i = 0; i < 4; i++) {
		/* the second time the same, then other ends */
		text[99999] = (char)('a' + i / 2 * i);
		s.limits.unpacked_entries = i == 1 ? 0 : 2;
		buf_clear(&layer);
		buf_clear(&archive);
		layer_make(&layer, PLAIN, entries);
		diff_id(entries, diff);
		docker_make(&archive, PLAIN, "web:1", &layer, diff);
		EQ_STR(load_error(&s, &archive, &lines, &e), "");
		EQ(count_entries(&s, "layers"), i < 2 ? 1 : i);
		EQ(count_entries(&s, "tmp"), 0);
		dir = layer_dir(&s, diff);
		buf_clear(&got);
		read_whole(dir, "a", &got);
		read_whole(dir, "b", &got);
		EQ(got.len, 100005);
		EQ(memcmp(got.p, "first", 5), 0);
		EQ(memcmp(got.p + 5, text, 100000), 0);
		close(dir);
	}
	free(text);
	buf_fini(&layer);
	buf_fini(&archive);
	buf_fini(&lines);
	buf_fini(&got);
	scratch_close(&s);
}

/* ---- several pipes --------------------------------------------------- */

static int
memory_file(const struct buf *content)
{
	int fd = memfd_create("lane", MFD_CLOEXEC);

	EQ(write(fd, content->p, content->len), content->len);
	EQ(lseek(fd, 0, SEEK_SET), 0);
	return fd;
}

/* The contents list comes through the first, the layer through the last. */
T(an_image_comes_through_several_pipes)
{
	static const char list[] =
		"[{\"Config\":\"config\",\"RepoTags\":[\"web:1\"],"
		"\"Layers\":[\"layer\"]}]";
	struct buf first = { 0 }, empty = { 0 }, last = { 0 }, lines = { 0 };
	struct buf layer = { 0 }, config = { 0 };
	struct archive *a = tar_begin(&first, PLAIN);
	struct scratch s;
	struct err e = { 0 };
	char diff[65];

	scratch_open(&s);
	diff_id(good, diff);
	config_make(&config, diff);
	file_put(a, "config", config.p, config.len);
	file_put(a, "manifest.json", list, strlen(list));
	tar_end(a);
	tar_end(tar_begin(&empty, PLAIN));
	layer_make(&layer, GZIP, good);
	a = tar_begin(&last, PLAIN);
	file_put(a, "layer", layer.p, layer.len);
	tar_end(a);
	s.limits.more_count = 2;
	for (int i = 0; i < 2; i++) {
		s.limits.more_fds[0] = memory_file(&empty);
		s.limits.more_fds[1] = memory_file(&last);
		buf_clear(&lines);
		if (i == 0) { /* without its end, nothing is loaded */
			EQ(ftruncate(s.limits.more_fds[1], (off_t)last.len / 2),
			   0);
			OK(*load_error(&s, &first, &lines, &e) != '\0');
			EQ(images_count(s.images), BUILTINS);
		} else {
			EQ_STR(load_error(&s, &first, &lines, &e), "");
			EQ(images_count(s.images), BUILTINS + 1);
		}
		EQ(count_entries(&s, "tmp"), 0);
		close(s.limits.more_fds[0]);
		close(s.limits.more_fds[1]);
	}
	buf_fini(&first);
	buf_fini(&empty);
	buf_fini(&last);
	buf_fini(&layer);
	buf_fini(&config);
	buf_fini(&lines);
	scratch_close(&s);
}
