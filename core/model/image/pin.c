/* pin.c - see pin.h. */
#include "core/model/image/pin.h"

#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"

/* Returns false if the image has a digest, may be an ID, or is built in. */
static bool
read_tag(const char *image, struct arena *a, struct image_ref *ret)
{
	struct err ignored;

	return !str_empty(image) && !str_starts(image, "sha256:") &&
	       image[strspn(image, "0123456789abcdef")] != '\0' &&
	       image_ref_parse(image, a, ret, &ignored) == 0 &&
	       ret->digest == NULL && !str_starts(ret->path, "swarm/");
}

bool
image_pin_is_wanted(const char *image)
{
	owned(arena_fini) struct arena a = { 0 };
	struct image_ref ref;

	return read_tag(image, &a, &ref);
}

/* ---- requests ------------------------------------------------------------ */

/* Returns NULL if the image needs no pin. */
static const char *
parameter_for(const char *image, struct arena *a)
{
	struct image_ref ref;

	if (!read_tag(image, a, &ref))
		return NULL;
	return arena_printf(a, IMAGE_PIN_PARAMETER "%s",
			    image_ref_familiar(&ref, a, false));
}

struct kvs
image_pin_write(const struct kvs *query, const char *image,
		const struct image_pin *pin, struct arena *a)
{
	const char *name = parameter_for(image, a);

	if (name == NULL)
		return *query;
	return kvs_with(query, a, name,
			arena_printf(a, "%s,%s", pin->digest,
				     str_or(pin->architecture, "")));
}

struct kvs
image_pin_forget(const struct kvs *query, const char *image, struct arena *a)
{
	const char *name = parameter_for(image, a);

	return name != NULL ? kvs_with(query, a, name, "") : *query;
}

struct image_pin *
image_pin_read(const struct kvs *query, const char *image, struct arena *a)
{
	const char *name = query->count > 0 ? parameter_for(image, a) : NULL;
	const char *value = name != NULL ? kvs_get(query, name) : NULL;
	const char *comma = value != NULL ? strchr(value, ',') : NULL;
	struct image_ref ref;
	struct err ignored;

	if (comma == NULL ||
	    image_ref_parse(arena_printf(a, "%s@%.*s", image,
					 (int)(comma - value), value),
			    a, &ref, &ignored) < 0)
		return NULL;
	return image_pin_copy(&(struct image_pin){ ref.digest, comma + 1 }, a);
}

/* ---- services and tasks -------------------------------------------------- */

struct image_pin *
image_pin_copy(const struct image_pin *pin, struct arena *a)
{
	struct image_pin *copy;

	if (pin == NULL)
		return NULL;
	copy = arena_alloc(a, sizeof(*copy));
	model_copy(&image_pin_type, pin, a, copy);
	return copy;
}

bool
image_pin_agrees(const struct image_pin *x, const struct image_pin *y)
{
	return x == NULL || y == NULL || str_eq(x->digest, y->digest);
}

struct image_pin *
image_pin_of(const struct task *t)
{
	return t->pin != NULL ? t->pin : t->status.pin;
}

const char *
image_pin_apply(const char *image, const struct image_pin *pin,
		const char *architecture, struct arena *a)
{
	image = str_or(image, "");
	if (pin == NULL || str_empty(pin->digest) ||
	    (!str_empty(pin->architecture) &&
	     !str_eq(pin->architecture, arch_name(str_or(architecture, "")))))
		return image;
	return arena_printf(a, "%s@%s", image, pin->digest);
}
