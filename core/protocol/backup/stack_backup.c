/* stack_backup.c - see stack_backup.h. */
#include "core/protocol/backup/stack_backup.h"

#include <errno.h>
#include <string.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/text.h"
#include "core/protocol/volume.h"

#define NAME_LEN_MAX 64
#define PARTS_MAX 500

/* clang-format off */
#define THIS struct stack_backup_part
LOCAL_TYPE(stack_backup_part, "StackBackupPart",
	STRUCT(of, "Of", 1, 0, snapshot),
	STRING(repository, "Repository", 2, 0),
	BOOL(is_data, "IsData", 3, 0));
#undef THIS

#define THIS struct stack_backup
TYPE(stack_backup, "StackBackup",
	STRING(name, "Name", 1, 0),
	STRUCT(state, "State", 2, 0, stack_state),
	LIST(contents, "Contents", 3, 0, content),
	KVS(networks, "Networks", 4, 0),
	LIST(parts, "Parts", 5, 0, stack_backup_part),
	PTR(source, "Source", 6, 0, backup_location));
#undef THIS

#define THIS struct stack_restore
TYPE(stack_restore, "StackRestore",
	BYTES(backup, "Backup", 1, 0));
#undef THIS
/* clang-format on */

static bool
has_id(const struct object *o)
{
	return id_valid(str_or(o->id, ""));
}

static bool
are_owners_whole(const struct content_owners *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (!has_id(&all->v[i].head) ||
		    str_empty(all->v[i].spec.name) ||
		    str_empty(all->v[i].content))
			return false;
	return true;
}

static bool
is_state_whole(const struct stack_state *s)
{
	for (uint32_t i = 0; i < s->services.count; i++)
		if (str_empty(s->services.v[i].spec.name) ||
		    s->services.v[i].spec.task.container == NULL)
			return false;
	for (uint32_t i = 0; i < s->networks.count; i++)
		if (str_empty(s->networks.v[i].name))
			return false;
	return s->services.count > 0 && are_owners_whole(&s->secrets) &&
	       are_owners_whole(&s->configs);
}

static bool
is_part_whole(const struct stack_backup_part *p, struct arena *a)
{
	const char *name = str_or(p->of.name, "");

	for (uint32_t i = 0; i < p->of.uses.count; i++)
		if (str_empty(p->of.uses.v[i].service))
			return false;
	return (volume_name_valid(name) ||
		(strlen(name) > 1 && str_eq(path_clean(name, a), name))) &&
	       backup_is_repository_name(str_or(p->repository, "")) &&
	       !str_empty(p->of.backup_id);
}

int
stack_backup_read(const struct stack_restore *body, struct arena *a,
		  struct stack_backup *ret, struct err *e)
{
	bool is_whole;

	if (model_unpack(&stack_backup_type, body->backup.p, body->backup.len,
			 a, ret, e) < 0)
		return err_wrap(e, -EINVAL, "invalid Backup");
	is_whole = !str_empty(ret->name) && strlen(ret->name) <= NAME_LEN_MAX &&
		   ret->parts.count <= PARTS_MAX && is_state_whole(&ret->state);
	for (uint32_t i = 0; i < ret->contents.count; i++)
		is_whole &= has_id(&ret->contents.v[i].head);
	for (uint32_t i = 0; i < ret->parts.count; i++)
		is_whole &= is_part_whole(&ret->parts.v[i], a);
	return is_whole ? 0
			: err_set(e, -EINVAL,
				  "invalid Backup: a name, ID or container is "
				  "missing or malformed");
}
