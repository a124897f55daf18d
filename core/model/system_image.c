/* system_image.c - see system_image.h. */
#include "core/model/system_image.h"

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/backup_policy.h"
#include "core/model/proxy/proxy.h"

/* clang-format off */
#define THIS struct system_image
TYPE(system_image, "SystemImage",
	STRING(feature, "Feature", 1, 0),
	STRING(image, "Image", 2, 0),
	STRING(digest, "Digest", 3, 0),
	STRING(version, "Version", 4, 0),
	TIME(built_at, "BuiltAt", 5, 0),
	TIME(checked_at, "CheckedAt", 6, 0),
	STRING(tried, "Tried", 7, 0),
	PTR(next, "Next", 8, 0, image_pin),
	STRING(failure, "Failure", 9, 0),
	TIME(failed_at, "FailedAt", 10, 0),
	TIME(retry_at, "RetryAt", 11, 0),
	TIME(paused_at, "PausedAt", 12, 0));
#undef THIS
/* clang-format on */

const char *
system_image_name(const struct cluster *c, const char *feature)
{
	if (str_eq(feature, SYSTEM_IMAGE_PROXY))
		return proxy_image_of(c);
	return str_eq(feature, SYSTEM_IMAGE_BACKUP) ? backup_image_of(c) : NULL;
}

bool
system_image_is_used(const struct cluster *c, const char *feature)
{
	return str_eq(feature, SYSTEM_IMAGE_PROXY)
		       ? c->proxy != NULL
		       : str_eq(feature, SYSTEM_IMAGE_BACKUP) &&
				 c->backup_target != NULL;
}

struct system_image *
system_image_find(const struct cluster *c, const char *feature)
{
	for (uint32_t i = 0; i < c->system_images.count; i++)
		if (str_eq(c->system_images.v[i].feature, feature))
			return &c->system_images.v[i];
	return NULL;
}

struct system_image
system_image_of(const struct cluster *c, const char *feature)
{
	const struct system_image *stored = system_image_find(c, feature);
	struct system_image x = { .feature = feature };

	if (stored != NULL)
		x = *stored;
	if (str_eq(x.tried, system_image_name(c, feature)))
		return x;
	x.tried = system_image_name(c, feature);
	x.next = NULL;
	x.failure = NULL;
	x.failed_at = x.retry_at = 0;
	return x;
}

struct system_image *
system_image_edit(struct cluster *c, const char *feature)
{
	const struct system_image x = system_image_of(c, feature);
	struct system_image *to = system_image_find(c, feature);
	struct arena *a = object_arena(c);

	if (to == NULL)
		to = array_add(&c->system_images, a);
	*to = x;
	to->feature = arena_strdup(a, x.feature);
	to->tried = arena_strdup(a, x.tried);
	return to;
}

void
system_images_reset(struct cluster *c)
{
	c->system_pins = (struct kvs){ 0 };
	for (uint32_t i = 0; i < c->system_images.count; i++) {
		struct system_image *x = &c->system_images.v[i];

		*x = (struct system_image){
			x->feature, .tried = str_or(x->image, x->tried)
		};
	}
}
