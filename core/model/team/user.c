/* user.c - see user.h. */
#include "core/model/team/user.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/naming.h"
#include "core/codec/strings.h"

#define IMAGE_DOMAIN "users.invalid/" /* no registry can have this name */

NAMES(user_role, "reader", "viewer", "deployer", "admin");
NAMES(login_state, "ready", "pending", "failed", "down");

/* clang-format off */
#define THIS struct user_key
TYPE(user_key, "UserKey",
	STRING(text, "Key", 1, 0),
	STRING(fingerprint, "Fingerprint", 2, 0));
#undef THIS

#define THIS struct user_preview
LOCAL_TYPE(user_preview, "UserPreview",
	STRING(stack, "Stack", 1, 0),
	STRING(domain, "Domain", 2, OMIT));
#undef THIS

#define THIS struct user_spec
TYPE(user_spec, "UserSpec",
	STRING(name, "Name", 1, 0),
	ENUM(role, "Role", 2, 0, user_role),
	STRINGS(stacks, "Stacks", 3, 0),
	STRINGS(trusted, "Trusted", 4, OMIT),
	LIST(previews, "Previews", 5, OMIT, user_preview),
	TIME(expires_at, "ExpiresAt", 6, OMIT));
#undef THIS

#define THIS struct team_user
TYPE(team_user, "User",
	EMBED(head, "head", 1, object, object_head_type),
	STRUCT(spec, "Spec", 2, 0, user_spec),
	LIST(keys, "Keys", 3, 0, user_key));
#undef THIS

#define THIS struct user_update
TYPE(user_update, "UserUpdate",
	STRUCT(added, "Added", 1, 0, user_spec),
	STRUCT(removed, "Removed", 2, 0, user_spec),
	BOOL(never_expires, "NeverExpires", 3, OMIT));
#undef THIS

#define THIS struct user_create
TYPE(user_create, "UserCreate",
	STRUCT(spec, "Spec", 1, 0, user_spec),
	STRING(keys, "Keys", 2, 0));
#undef THIS

#define THIS struct manager_login
TYPE(manager_login, "ManagerLogin",
	STRING(node, "Node", 1, 0),
	ENUM(state, "State", 2, 0, login_state),
	STRING(cause, "Cause", 3, OMIT),
	STRING(remedy, "Remedy", 4, OMIT));
#undef THIS
/* clang-format on */

/* The registry becomes a part of the path, which has no colon or capital. */
static const char *
as_folder(const char *domain, struct arena *a)
{
	char *ret = arena_strdup(a, domain);

	for (char *c = ret; *c != '\0'; c++)
		if (*c >= 'A' && *c <= 'Z')
			*c = (char)(*c - 'A' + 'a');
		else if (!str_is_alnum(*c) && *c != '.' && *c != '-')
			*c = 'x';
	return ret;
}

const char *
user_image_name(const char *user, const char *image, struct arena *a)
{
	struct image_ref ref;
	struct err ignored;
	const char *name;

	if (image_ref_parse(image, a, &ref, &ignored) < 0 || ref.tag == NULL)
		return NULL;
	name = arena_printf(a, IMAGE_DOMAIN "%s/%s/%s:%s", user,
			    as_folder(ref.domain, a), ref.path, ref.tag);
	return image_ref_parse(name, a, &ref, &ignored) == 0 ? name : NULL;
}

const char *
user_of_image_name(const char *image, struct arena *a)
{
	if (!str_starts(image, IMAGE_DOMAIN))
		return NULL;
	image += strlen(IMAGE_DOMAIN);
	return arena_strndup(a, image, strcspn(image, "/"));
}

static bool
has_all(const struct strings *all, const struct strings *some)
{
	for (uint32_t i = 0; i < some->count; i++)
		if (!strings_has(all, some->v[i]))
			return false;
	return true;
}

bool
user_has_lost_rights(const struct user_spec *was, const struct user_spec *is)
{
	bool has_lost = is->role != was->role ||
			!has_all(&is->stacks, &was->stacks) ||
			!has_all(&is->trusted, &was->trusted) ||
			(was->role == USER_VIEWER && was->stacks.count == 0 &&
			 is->stacks.count > 0);

	/* New ones are added at the end. */
	for (uint32_t i = 0; i < was->previews.count; i++)
		has_lost |= i >= is->previews.count ||
			    !str_eq(was->previews.v[i].stack,
				    is->previews.v[i].stack);
	return has_lost && is->role != USER_ADMIN;
}
