/* image_usage.c - the disk usage of images; see image.h. */
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "exec/image/images.h"
#include "exec/image/name.h"

/* Returns how many images contain the layer. */
static size_t
count_users(const struct images *im, const char *layer)
{
	size_t count = 0;

	for (size_t i = 0; i < images_total(im); i++) {
		const struct strings *layers = &images_at(im, i)->layers;

		for (uint32_t k = 0; k < layers->count; k++)
			if (str_eq(layers->v[k], layer)) {
				count++;
				break;
			}
	}
	return count;
}

static bool
has_layer(const struct image_record *r, const char *layer)
{
	for (uint32_t i = 0; i < r->layers.count; i++)
		if (str_eq(r->layers.v[i], layer))
			return true;
	return false;
}

static int64_t
shared_size(const struct images *im, const struct image_record *r)
{
	int64_t size = 0;

	if (builtin_is(im, r))
		return r->size; /* with this program */
	for (uint32_t i = 0; i < im->index.layers.count; i++) {
		const struct layer_record *l = &im->index.layers.v[i];

		if (has_layer(r, l->id) && count_users(im, l->id) > 1)
			size += l->size;
	}
	return size;
}

static uint64_t
count_of(const struct strings *ids, const char *id)
{
	uint64_t count = 0;

	for (uint32_t i = 0; i < ids->count; i++)
		count += str_eq(ids->v[i], id);
	return count;
}

static void
put_image(struct json *w, const struct images *im, const struct image_record *r,
	  const struct strings *used, struct arena *a)
{
	json_open(w, '{');
	json_put_u64(w, "Containers", count_of(used, r->id));
	json_put_i64(w, "Created", r->created / NS_PER_S);
	json_put_str(w, "Id", r->id);
	json_put_open(w, "RepoTags", '[');
	for (uint32_t i = 0; i < r->tags.count; i++)
		json_str(w, name_familiar(r->tags.v[i], a));
	json_close(w, ']');
	json_put_i64(w, "SharedSize", shared_size(im, r));
	json_put_i64(w, "Size", r->size);
	json_close(w, '}');
}

void
images_put_usage(struct images *im, const struct strings *used, struct arena *a,
		 struct json *w)
{
	int64_t all = 0;

	for (uint32_t i = 0; i < im->index.layers.count; i++)
		all += im->index.layers.v[i].size;
	json_put_i64(w, "LayersSize", all);
	json_put_open(w, "Images", '[');
	for (size_t i = 0; i < images_total(im); i++)
		put_image(w, im, images_at(im, i), used, a);
	json_close(w, ']');
}

int64_t
images_bytes_without(const struct images *im, const struct strings *kept)
{
	int64_t bytes = 0;

	for (uint32_t i = 0; i < im->index.layers.count; i++) {
		const struct layer_record *l = &im->index.layers.v[i];
		bool is_kept = false;

		for (uint32_t k = 0; k < im->index.images.count; k++)
			is_kept |= has_layer(&im->index.images.v[k], l->id) &&
				   strings_has(kept, im->index.images.v[k].id);
		bytes += is_kept ? 0 : l->size;
	}
	return bytes;
}
