/* load.c - see load.h. */
#include "core/model/image/load.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/naming.h"
#include "core/model/team/user.h"

NAMES(load_state, "current", "replaced", "removed");

/* clang-format off */
#define THIS struct load_record
TYPE(load_record, "Load",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(name, "Name", 2, 0),
	STRING(digest, "Digest", 3, 0),
	STRING(manifest, "Manifest", 4, OMIT),
	STRING(architecture, "Architecture", 5, 0),
	STRING(user_id, "UserID", 6, OMIT),
	STRING(user, "User", 7, OMIT),
	STRINGS(stacks, "Stacks", 13, OMIT),
	U64(added_bytes, "AddedBytes", 8, OMIT),
	TIME(tagged_at, "TaggedAt", 9, OMIT),
	ENUM(state, "State", 10, 0, load_state),
	STRINGS(rolled_back_in, "RolledBackIn", 110, OMIT),
	BOOL(was_used, "WasUsed", 11, OMIT),
	TIME(dropped_at, "DroppedAt", 12, OMIT));
#undef THIS

#define THIS struct load_change
TYPE(load_change, "LoadChange",
	STRING(user_id, "UserID", 1, OMIT),
	LIST(loaded, "Loaded", 2, OMIT, load_record),
	STRINGS(removed, "Removed", 3, OMIT),
	STRINGS(pulled, "Pulled", 4, OMIT));
#undef THIS

#define THIS struct load_drop
LOCAL_TYPE(load_drop, "LoadDrop",
	STRING(digest, "Digest", 1, 0),
	STRING(tag, "Tag", 2, 0),
	TIME(tagged_at, "TaggedAt", 3, 0));
#undef THIS

#define THIS struct load_orders
TYPE(load_orders, "LoadOrders",
	STRINGS(copies, "Copies", 1, 0),
	LIST(drops, "Drops", 2, 0, load_drop),
	STRINGS(optional, "Optional", 3, OMIT));
#undef THIS
/* clang-format on */

bool
load_has_digest(const struct load_record *l, const char *digest)
{
	return !str_empty(digest) &&
	       (str_eq(l->digest, digest) || str_eq(l->manifest, digest));
}

const char *
load_local_tag(const struct load_record *l, struct arena *a)
{
	if (str_eq(l->name, l->digest))
		return NULL;
	return str_empty(l->user) ? l->name
				  : user_image_name(l->user, l->name, a);
}

const char *
image_full_tag(const char *image, struct arena *a)
{
	struct image_ref ref;
	struct err ignored;

	if (str_starts(image, "sha256:") ||
	    image_ref_parse(image, a, &ref, &ignored) < 0 || ref.tag == NULL)
		return NULL;
	return arena_printf(a, "%s/%s:%s", ref.domain, ref.path, ref.tag);
}

const char *
image_digest(const char *image, const struct image_pin *pin)
{
	const char *at = strchr(image, '@');

	if (at != NULL)
		return at + 1;
	if (str_starts(image, "sha256:"))
		return image;
	return pin != NULL ? str_or(pin->digest, NULL) : NULL;
}

const char *
spec_image(const struct service_spec *spec)
{
	return spec != NULL && spec->task.container != NULL
		       ? str_or(spec->task.container->image, "")
		       : "";
}

const char *
service_digest(const struct service *s)
{
	return s != NULL ? image_digest(spec_image(&s->spec), s->pin) : NULL;
}
