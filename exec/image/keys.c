/* keys.c - the list of local images that is reported to the managers; see
 * image.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "exec/archive/digest.h"
#include "exec/archive/tar_split_files.h"
#include "exec/image/images.h"

struct keys {
	uint64_t *v;
	size_t count, cap;
};

static void
add_key(struct keys *k, uint64_t key)
{
	k->v = mem_grow(k->v, k->count, &k->cap, sizeof(*k->v));
	k->v[k->count++] = key;
}

static void
add(struct keys *k, const char *text)
{
	if (!str_empty(text))
		add_key(k, image_key(text));
}

static void
add_image(struct keys *k, const struct image_record *r)
{
	add(k, r->id);
	add(k, r->manifest_digest);
	for (uint32_t i = 0; i < r->tags.count; i++)
		add(k, r->tags.v[i]);
	for (uint32_t i = 0; r->pulled && i < r->meant.count; i++)
		add(k, r->meant.v[i]);
	for (uint32_t i = 0; i < r->digests.count; i++) {
		const char *at = strchr(r->digests.v[i], '@');

		add(k, at != NULL ? at + 1 : NULL);
	}
}

const uint64_t *
image_keys(const struct image_record *r, struct arena *a, size_t *ret_count)
{
	struct keys k = { 0 };
	const uint64_t *v;

	add_image(&k, r);
	v = arena_dup(a, k.v, k.count * sizeof(*v));
	*ret_count = k.count;
	mem_free(k.v);
	return v;
}

static void
put_sorted(struct keys *k, struct buf *ret)
{
	if (k->count > 0)
		qsort(k->v, k->count, sizeof(*k->v), sorted_cmp_u64);
	for (size_t i = 0; i < k->count; i++)
		if (i == 0 || k->v[i] != k->v[i - 1])
			buf_put(ret, &k->v[i], sizeof(k->v[i]));
	mem_free(k->v);
}

/* The leader uses these keys to check that a digest belongs to the repository
 * that precedes it. */
static void
add_repositories(struct keys *k, const struct image_record *r)
{
	owned(arena_fini) struct arena a = { 0 };

	for (uint32_t i = 0;
	     i < r->digests.count && k->count + 2 <= IMAGE_KEYS_MAX; i++) {
		const char *name = r->digests.v[i];

		add(k, name);
		add(k, arena_printf(&a, "%.*s@%s", (int)strcspn(name, "@"),
				    name, r->id));
	}
}

static enum tag_source
source_of(const struct image_record *r, const char *tag)
{
	const char *colon = strrchr(tag, ':');

	if (r->tagged_at == 0 || colon == NULL)
		return TAG_PULLED;
	for (uint32_t i = 0; r->pulled && i < r->digests.count; i++)
		if (strncmp(r->digests.v[i], tag, (size_t)(colon - tag)) == 0 &&
		    r->digests.v[i][colon - tag] == '@')
			return TAG_UNCLEAR;
	return TAG_GIVEN;
}

enum tag_source
images_tag_source(struct images *im, const char *ref)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct image_record *r;
	struct err ignored;

	if (ref == NULL || images_resolve(im, ref, &a, &r, &ignored) < 0)
		return TAG_PULLED;
	return source_of(r, str_or(image_full_tag(ref, &a), ""));
}

/* "TAG@" means that a user assigned the tag on this host, and "TAG@DIGEST" says
 * to which image. */
static void
add_meanings(struct keys *k, const struct image_record *r)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *digests[] = { "", r->id, str_or(r->manifest_digest, "") };

	for (uint32_t i = 0; i < r->tags.count &&
			     k->count + ARRAY_LEN(digests) <= IMAGE_KEYS_MAX;
	     i++)
		for (size_t n = 0; n < ARRAY_LEN(digests) &&
				   source_of(r, r->tags.v[i]) == TAG_GIVEN;
		     n++)
			add(k, arena_printf(&a, "%s@%s", r->tags.v[i],
					    digests[n]));
}

void
images_keys(struct images *im, struct buf *ret)
{
	struct keys k = { 0 };

	for (size_t i = 0; i < images_total(im); i++)
		add_image(&k, images_at(im, i));
	for (size_t i = images_total(im); i-- > 0;)
		add_repositories(&k, images_at(im, i));
	for (size_t i = images_total(im); i-- > 0;)
		add_meanings(&k, images_at(im, i));
	put_sorted(&k, ret);
}

/* Returns whether all layers have a record, and adds those that have one. */
static bool
add_layers(struct images *im, const struct image_record *r, struct keys *k)
{
	char id[DIGEST_TEXT_LEN + 1];
	bool all = true;

	for (uint32_t i = 0; i < r->layers.count; i++) {
		if (!tar_split_files_exist(im->dir, r->layers.v[i])) {
			all = false;
			continue;
		}
		snprintf(id, sizeof(id), DIGEST_PREFIX "%s", r->layers.v[i]);
		add(k, id);
	}
	return all;
}

static void
add_given(struct keys *k, const struct image_record *r)
{
	size_t begin = k->count;

	add_image(k, r);
	for (size_t i = begin, end = k->count; i < end && !r->pulled; i++)
		add_key(k, image_key_loaded(k->v[i]));
}

void
images_given(struct images *im, struct buf *ret)
{
	struct keys k = { 0 };

	for (size_t i = 0; i < images_total(im); i++) {
		const struct image_record *r = images_at(im, i);

		/* Every node has the built-in image. */
		if (!builtin_is(im, r) && add_layers(im, r, &k))
			add_given(&k, r);
	}
	put_sorted(&k, ret);
}
