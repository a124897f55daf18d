/* loader_refuses_test.c - loads archives that are malicious or damaged, and
 * checks that they change nothing. */
#include "exec/image/load/loader.h"

#include "core/base/str.h"
#include "exec/image/images.h"
#include "test/unit/exec/image/good_layer.h"
#include "test/unit/exec/image/scratch.h"

static const struct evil_layer {
	const char *name, *why;
	struct entry entries[5];
} evil_layers[] = {
	{ "dotdot", "\\\"..\\\"", { F("../../../../victim") } },
	{ "dotdot in an absolute name", "\\\"..\\\"", { F("/../victim") } },
	{ "dotdot inside", "\\\"..\\\"", { F("a/../../victim") } },
	{ "hard link with dotdot",
	  "hard link to outside",
	  { { .name = "h", .link = "../../../../victim" } } },
	{ "hard link to a file of the host",
	  "hard link to nothing",
	  { { .name = "h", .link = "/etc/passwd" } } },
	{ "hard link through a link",
	  "hard link to nothing",
	  { { .name = "l", .type = S_IFLNK, .link = "../../../.." },
	    { .name = "h", .link = "l/victim" } } },
	{ "hard link to nothing",
	  "hard link to nothing",
	  { { .name = "h", .link = "nothing" } } },
	{ "links in a ring",
	  "cannot make the directory",
	  { { .name = "a", .type = S_IFLNK, .link = "b" },
	    { .name = "b", .type = S_IFLNK, .link = "a" },
	    F("a/x") } },
	{ "through a file", "Not a directory", { F("f"), F("f/x") } },
	{ "whiteout of the parent", "whiteout without", { F("a/.wh...") } },
	{ "whiteout of itself", "whiteout without", { F(".wh..") } },
	{ "empty whiteout", "whiteout without", { F(".wh.") } },
	{ "root is a link",
	  "not a directory",
	  { { .name = ".", .type = S_IFLNK, .link = "/tmp" } } },
};

/* Checks that only these images were loaded, no files are left over, and the
 * victim is intact. */
static void
check_unchanged(struct scratch *s, size_t images, int layers)
{
	struct err e;

	EQ(images_reload(s->images, &e), 0);
	EQ(images_count(s->images), BUILTINS + images);
	EQ(count_entries(s, "tmp"), 0);
	EQ(count_entries(s, "layers"), layers);
	OK(access("/tmp/swarm-evil", F_OK) < 0);
	victim_is_safe(s);
}

static void
load_refused(struct scratch *s, const struct buf *archive, const char *why)
{
	struct buf lines = { 0 };
	struct err e = { 0 };

	OK(scratch_load(s, archive, &lines, &e) < 0);
	if (strstr(lines.p, why) == NULL)
		EQ_STR(lines.p, why);
	OK(strstr(lines.p, "{\"errorDetail\":{\"message\":\"") != NULL);
	OK(strstr(lines.p, "Loaded image") == NULL);
	buf_fini(&lines);
}

T(a_malicious_layer_is_refused_without_effect)
{
	struct buf layer = { 0 }, archive = { 0 }, lines = { 0 };
	struct scratch s;
	struct err e;
	char diff[65];

	scratch_open(&s);
	diff_id(good, diff);
	layer_make(&layer, PLAIN, good);
	docker_make(&archive, PLAIN, "good:1", &layer, diff);
	EQ(scratch_load(&s, &archive, &lines, &e), 0);
	for (size_t i = 0; i < ARRAY_LEN(evil_layers); i++) {
		T_ROW(evil_layers[i].name);
		buf_clear(&layer);
		buf_clear(&archive);
		layer_make(&layer, PLAIN, evil_layers[i].entries);
		digest_of(layer.p, layer.len, diff);
		docker_make(&archive, PLAIN, "good:1", &layer, diff);
		load_refused(&s, &archive, evil_layers[i].why);
		check_unchanged(&s, 1, 1);
	}
	buf_fini(&layer);
	buf_fini(&archive);
	buf_fini(&lines);
	scratch_close(&s);
}

static const struct evil_layer evil_archives[] = {
	{ "absolute name", "absolute", { F("/tmp/swarm-evil") } },
	{ "dotdot", "\\\"..\\\"", { F("../victim") } },
	{ "link out",
	  "link to outside",
	  { { .name = "l", .type = S_IFLNK, .link = "../victim" } } },
	{ "absolute link",
	  "link to outside",
	  { { .name = "l", .type = S_IFLNK, .link = "/etc" } } },
	{ "hard link out",
	  "link to outside",
	  { { .name = "l", .link = "../victim" } } },
	{ "device",
	  "neither a file nor a directory",
	  { { .name = "n", .type = S_IFCHR } } },
	{ "twice",
	  "twice",
	  { F("a"), { .name = "a", .type = S_IFREG, .text = "other" } } },
	{ "blob is another",
	  "is damaged",
	  { F("blobs/sha256/"
	      "000000000000000000000000000000000000000000000000000000000000000"
	      "0") } },
	{ "no image", "not an image archive", { F("a") } },
	{ "bad manifest", "manifest.json", { F("manifest.json") } },
	{ "empty manifest",
	  "contains no image",
	  { { .name = "manifest.json", .type = S_IFREG, .text = "[]" } } },
	{ "what is named is missing",
	  "\\\"x.json\\\" is missing",
	  { { .name = "manifest.json",
	      .type = S_IFREG,
	      .text = "[{\"Config\":\"x.json\",\"Layers\":[]}]" } } },
	{ "config outside",
	  "is missing",
	  { { .name = "manifest.json",
	      .type = S_IFREG,
	      .text = "[{\"Config\":\"../victim\",\"Layers\":[]}]" } } },
	{ "links in a ring",
	  "is missing",
	  { { .name = "manifest.json",
	      .type = S_IFREG,
	      .text = "[{\"Config\":\"a\",\"Layers\":[]}]" },
	    { .name = "a", .type = S_IFLNK, .link = "b" },
	    { .name = "b", .type = S_IFLNK, .link = "a" } } },
};

T(a_malicious_archive_is_refused)
{
	struct scratch s;

	scratch_open(&s);
	for (size_t i = 0; i < ARRAY_LEN(evil_archives); i++) {
		struct buf archive = { 0 };

		T_ROW(evil_archives[i].name);
		layer_make(&archive, PLAIN, evil_archives[i].entries);
		load_refused(&s, &archive, evil_archives[i].why);
		check_unchanged(&s, 0, 0);
		buf_fini(&archive);
	}
	scratch_close(&s);
}

T(a_layer_with_a_wrong_digest_is_refused)
{
	struct buf layer = { 0 }, archive = { 0 };
	struct scratch s;

	scratch_open(&s);
	layer_make(&layer, GZIP, good);
	/* the digest of the compressed layer is not its diff ID */
	docker_make(&archive, PLAIN, "x:1", &layer,
		    "1111111111111111111111111111111111111111111111111111111"
		    "111111111");
	load_refused(&s, &archive, "names sha256:1111");
	check_unchanged(&s, 0, 0);
	buf_fini(&layer);
	buf_fini(&archive);
	scratch_close(&s);
}

T(a_truncated_archive_is_refused)
{
	static const enum packing packings[] = { PLAIN, GZIP, BZIP2, XZ, ZSTD };
	struct buf layer = { 0 };
	struct scratch s;
	char diff[65];

	scratch_open(&s);
	diff_id(good, diff);
	layer_make(&layer, PLAIN, good);
	for (size_t i = 0; i < ARRAY_LEN(packings); i++) {
		struct buf archive = { 0 };
		size_t whole;

		docker_make(&archive, packings[i], "x:1", &layer, diff);
		whole = archive.len;
		for (size_t k = 0; k < 16; k++) {
			archive.len = whole * k / 16;
			load_refused(&s, &archive, "error");
		}
		archive.len = whole;
		if (packings[i] != PLAIN) {
			buf_putc(&archive, 'x');
			load_refused(&s, &archive, "is damaged");
		}
		check_unchanged(&s, 0, 0);
		buf_fini(&archive);
	}
	buf_fini(&layer);
	scratch_close(&s);
}

T(decompression_bombs_are_refused)
{
	static const struct {
		const char *name, *why;
		uint64_t bytes, entries, ratio;
	} rows[] = {
		{ "bytes", "more data than", 1 << 20, 100, 1 << 20 },
		{ "entries", "too many files", 1 << 30, 2, 1 << 20 },
		{ "ratio", "times its size", 1 << 30, 100, 50 },
	};
	char *zeros = calloc(1, 8 << 20);
	struct buf plain = { 0 }, packed = { 0 }, archive = { 0 };
	char diff[65];

	for (int i = 0; i < 2; i++) {
		struct archive *a =
			tar_begin(i == 0 ? &plain : &packed, i ? GZIP : PLAIN);

		file_put(a, "a", "", 0);
		file_put(a, "b", "", 0);
		file_put(a, "zeros", zeros, 8 << 20);
		tar_end(a);
	}
	digest_of(plain.p, plain.len, diff);
	docker_make(&archive, PLAIN, "bomb:1", &packed, diff);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct scratch s;

		T_ROW(rows[i].name);
		scratch_open(&s);
		s.limits.unpacked_bytes = rows[i].bytes;
		s.limits.unpacked_entries = rows[i].entries;
		s.limits.layer.ratio = rows[i].ratio;
		s.limits.layer.ratio_from = 1 << 20;
		load_refused(&s, &archive, rows[i].why);
		check_unchanged(&s, 0, 0);
		scratch_close(&s);
	}
	buf_fini(&plain);
	buf_fini(&packed);
	buf_fini(&archive);
	free(zeros);
}
