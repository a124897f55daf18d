/* spare_images.c - see spare_images.h. */
#include "core/agent/spare_images.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/sorted.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"

static uint64_t
key_at(const struct bytes *keys, size_t i)
{
	uint64_t key;

	memcpy(&key, keys->p + i * sizeof(key), sizeof(key));
	return key;
}

static bool
has_key(const struct bytes *keys, uint64_t key)
{
	size_t count = keys->len / sizeof(uint64_t);
	size_t at = sorted_place(count, i, key_at(keys, i) < key);

	return at < count && key_at(keys, at) == key;
}

bool
spare_images_is_among(const struct local_image *image, const struct bytes *keys)
{
	for (size_t k = 0; k < image->key_count; k++)
		if (has_key(keys, image->keys[k]))
			return true;
	return false;
}

/* Another node may have another image under the same name: only the ID
 * counts. */
static bool
is_spare(const struct spare_rule *rule, const struct local_image *image)
{
	if (spare_images_is_among(image, &rule->needed))
		return false;
	if (image->loaded &&
	    (image->tagged || !has_key(&rule->elsewhere, image_key(image->id))))
		return false;
	return image->used_s < rule->now_s - SPARE_IMAGES_AGE_S &&
	       !strings_has(&rule->in_use, image->id);
}

static int
by_last_use(const void *x, const void *y)
{
	const struct local_image *a = x, *b = y;

	if (a->used_s != b->used_s)
		return a->used_s < b->used_s ? -1 : 1;
	return strcmp(a->id, b->id);
}

size_t
spare_images_choose(const struct spare_rule *rule, struct local_image *v,
		    size_t count)
{
	size_t spare = 0;

	for (size_t i = 0; i < count; i++) {
		struct local_image image = v[i];

		if (!is_spare(rule, &image))
			continue;
		v[i] = v[spare];
		v[spare++] = image;
	}
	if (spare > 0)
		qsort(v, spare, sizeof(*v), by_last_use);
	return spare;
}

/* Returns the place of the image's newest revision, from 1. Returns 0 if no old
 * revision needs the image, or if something else needs it too. */
static size_t
age_rank_of(const struct spare_rule *rule, const struct local_image *image)
{
	const size_t count = rule->expendable.len / sizeof(uint64_t);
	size_t ret = 0;

	for (size_t k = 0; k < image->key_count; k++) {
		size_t at = 0;

		if (!has_key(&rule->needed, image->keys[k]))
			continue;
		while (at < count &&
		       key_at(&rule->expendable, at) != image->keys[k])
			at++;
		if (at == count)
			return 0;
		ret = max_u64(ret, at + 1);
	}
	return strings_has(&rule->in_use, image->id) ? 0 : ret;
}

static int
by_age_rank(const void *x, const void *y)
{
	const struct local_image *a = x, *b = y;

	if (a->age_rank != b->age_rank)
		return a->age_rank < b->age_rank ? -1 : 1;
	return strcmp(a->id, b->id);
}

size_t
spare_images_choose_old(const struct spare_rule *rule, struct local_image *v,
			size_t count)
{
	size_t old = 0;

	for (size_t i = 0; i < count; i++) {
		struct local_image image = v[i];

		image.age_rank = age_rank_of(rule, &image);
		if (image.age_rank == 0)
			continue;
		v[i] = v[old];
		v[old++] = image;
	}
	if (old > 0)
		qsort(v, old, sizeof(*v), by_age_rank);
	return old;
}

uint64_t
spare_images_excess(uint64_t used, uint64_t size, unsigned goal)
{
	uint64_t wanted = size / 100 * goal;

	return used > wanted ? used - wanted : 0;
}
