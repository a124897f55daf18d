/* blob_source_test.c - which images other nodes can find by their tags. */
#include "exec/image/blob_source.h"

#include "core/codec/strings.h"
#include "core/model/secret_data.h"
#include "exec/image/images.h"
#include "test/unit/exec/image/scratch.h"

#define ZEROS "000000000000000000000000000000000000000000000000000000000000000"
#define ID "sha256:" ZEROS "1"
#define MANIFEST ZEROS "2"

static int
find(struct blob_source *s, const char *name, const char *reference)
{
	struct blob_source_item *item;
	struct err e;
	const int r = blob_source_manifest(s, name, reference, &item, &e);

	if (r == 0)
		blob_source_item_close(item);
	return r;
}

T(the_files_of_a_project_are_only_served_by_their_digest)
{
	static const struct {
		const char *name;
		int by_tag;
	} rows[] = {
		{ "localhost/app", 0 },
		{ FILES_REPOSITORY "shop-site", -ENOENT },
		{ "users.invalid/ci/" FILES_REPOSITORY "shop-site", -ENOENT },
	};
	owned(arena_fini) struct arena a = { 0 };
	struct scratch store;
	struct image_index index;
	struct image_record *r;
	struct blob_source *s;
	struct err e;
	int dir;

	scratch_open(&store);
	dir = store.images->dir;
	EQ(index_read(dir, &a, &index, &e), 0);
	r = index_add_image(&index, &a, ID);
	r->manifest_digest = "sha256:" MANIFEST;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		strings_add(&r->tags, &a,
			    arena_printf(&a, "%s:latest", rows[i].name));
	EQ(index_write(dir, &index, &e), 0);
	EQ(mknodat(dir, "blobs/sha256/" MANIFEST, S_IFREG | 0600, 0), 0);
	EQ(blob_source_open(dir, &s, &e), 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		EQ(find(s, rows[i].name, "latest"), rows[i].by_tag);
		EQ(find(s, rows[i].name, ID), 0);
	}
	blob_source_close(s);
	scratch_close(&store);
}
