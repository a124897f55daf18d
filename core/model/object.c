/* object.c - see object.h. */
#include "core/model/object.h"

#include <errno.h>

#include "core/base/check.h"
#include "core/codec/fields.h"
#include "core/model/backup_job.h"
#include "core/model/cert.h"
#include "core/model/drill.h"
#include "core/model/floating.h"
#include "core/model/naming.h"
#include "core/model/net_item.h"
#include "core/model/objects.h"
#include "core/model/proxy/proxy.h"
#include "core/model/receiver.h"
#include "core/model/rollout.h"
#include "core/model/stack_entry.h"
#include "core/model/team/audit.h"
#include "core/model/team/user.h"
#include "core/model/volumes.h"
#include "core/model/image/load.h"

/* clang-format off */
#define THIS struct version
TYPE(version, "Version",
	U64(index, "Index", 1, OMIT));
#undef THIS

#define THIS struct object
TYPE(object_head, "Object",
	STRING(id, "ID", 1, 0),
	STRUCT(version, "Version", 2, 0, version),
	TIME(created_at, "CreatedAt", 3, 0),
	TIME(updated_at, "UpdatedAt", 4, 0),
	U64(made, "Made", 5, INTERNAL));
#undef THIS
/* clang-format on */

/* ---- object types -------------------------------------------------------- */

static const char *
name_of_task(const void *object, struct arena *a)
{
	return task_name(object, a);
}

static const char *
name_of_network(const void *object, struct arena *a)
{
	const struct network *n = object;

	(void)a;
	return n->unique_name != NULL ? n->unique_name : n->name;
}

static const char *
name_of_move(const void *object, struct arena *a)
{
	const struct volume_move *m = object;

	(void)a;
	return m->items.count > 0 ? m->items.v[0].name : "";
}

static const char *
name_of_rollout(const void *object, struct arena *a)
{
	(void)a;
	return enum_name(&rollout_kind_names,
			 ((const struct rollout *)object)->kind);
}

/* clang-format off */
#define NAME_OF(word, type, member)					\
	static const char *						\
	name_of_##word(const void *object, struct arena *a)		\
	{								\
		(void)a;						\
		return ((const struct type *)object)->member;		\
	}
NAME_OF(node, node_object, description.hostname)
NAME_OF(service, service, spec.name)
NAME_OF(registry, registry_login, host)
NAME_OF(content_owner, content_owner, spec.name)
NAME_OF(volume, volume_object, name)
NAME_OF(stack, stack_undo, name)
NAME_OF(address, floating, spec.name)
NAME_OF(receiver, receiver, spec.name)
NAME_OF(series, backup_series, of.name)
NAME_OF(backup_job, backup_job, of.name)
NAME_OF(cert, site_cert, name)
NAME_OF(issuer, issuer, name)
NAME_OF(entry, stack_entry, stack)
NAME_OF(point, point, stack)
NAME_OF(fill, fill, stack)
NAME_OF(drill, drill, stack)
NAME_OF(user, team_user, spec.name)
NAME_OF(load, load_record, name)

/* One row per type: the suffix of its enum object_type, its name in messages,
 * its field table, and then further members of struct object_traits. */
#define TYPES(ROW)							\
	ROW(CLUSTER, "cluster", &cluster_type, .items = &cluster_items)	\
	ROW(NODE, "node", &node_type, .name = name_of_node,		\
	    .events = true, .items = &node_items)			\
	ROW(SERVICE, "service", &service_type, .name = name_of_service,	\
	    .unique = true, .events = true, .items = &service_items)	\
	ROW(TASK, "task", &task_type, .name = name_of_task,		\
	    .events = true, .items = &task_items)			\
	ROW(NETWORK, "network", &network_type, .name = name_of_network,	\
	    .unique = true, .events = true, .items = &network_items)	\
	ROW(RECEIPT, "receipt", &receipt_type, .by_age = true)		\
	ROW(REGISTRY, "registry", &registry_login_type,			\
	    .name = name_of_registry, .unique = true)			\
	ROW(SECRET, "secret", &secret_type, .unique = true,		\
	    .name = name_of_content_owner, .events = true)		\
	ROW(CONFIG, "config", &config_type, .unique = true,		\
	    .name = name_of_content_owner, .events = true)		\
	ROW(CONTENT, "content", &content_type)				\
	ROW(VOLUME, "volume", &volume_object_type, .indexed = true,	\
	    .name = name_of_volume, .events = true)			\
	ROW(MOVE, "move", &volume_move_type, .events = true,		\
	    .name = name_of_move)					\
	ROW(STACK, "stack", &stack_undo_type, .unique = true,		\
	    .name = name_of_stack)					\
	ROW(ADDRESS, "address", &floating_type, .unique = true,		\
	    .name = name_of_address)					\
	ROW(RECEIVER, "receiver", &receiver_type, .unique = true,	\
	    .name = name_of_receiver)					\
	ROW(SERIES, "backup", &backup_series_type, .indexed = true,	\
	    .name = name_of_series)					\
	ROW(BACKUP_JOB, "job", &backup_job_type,			\
	    .name = name_of_backup_job)					\
	ROW(CERT, "certificate", &site_cert_type, .unique = true,	\
	    .name = name_of_cert, .items = &cert_items)			\
	ROW(ROLLOUT, "rollout", &rollout_type, .unique = true,		\
	    .name = name_of_rollout)					\
	ROW(ISSUER, "issuer", &issuer_type, .unique = true,		\
	    .name = name_of_issuer)					\
	ROW(ENTRY, "entry", &stack_entry_type, .indexed = true,		\
	    .name = name_of_entry, .is_incidental = true)		\
	ROW(POINT, "point", &point_type, .name = name_of_point,		\
	    .is_incidental = true)					\
	ROW(FILL, "fill", &fill_type, .name = name_of_fill,		\
	    .is_incidental = true)					\
	ROW(DRILL, "drill", &drill_type, .name = name_of_drill,		\
	    .is_incidental = true)					\
	ROW(USER, "user", &team_user_type, .name = name_of_user,	\
	    .unique = true)						\
	ROW(AUDIT, "audit", &audit_page_type)				\
	ROW(LOAD, "load", &load_record_type, .name = name_of_load,	\
	    .indexed = true, .is_incidental = true)

#define TRAITS(type, text, ...) \
	[OBJECT_##type] = { text, .table = __VA_ARGS__ },
#define WORD(type, word, ...) [OBJECT_##type] = word,
/* clang-format on */

static const struct object_traits types[OBJECT_TYPE_COUNT] = { TYPES(TRAITS) };
static const char *const words[OBJECT_TYPE_COUNT] = { TYPES(WORD) };
const struct enum_names object_type_names = { words, OBJECT_TYPE_COUNT, 0 };

bool
object_type_exists(uint64_t number)
{
	return number < OBJECT_TYPE_COUNT && types[number].table != NULL;
}

const struct object_traits *
object_traits(enum object_type type)
{
	check(object_type_exists(type));
	return &types[type];
}

const struct type *
object_table(enum object_type type)
{
	return object_traits(type)->table;
}

const char *
object_type_name(enum object_type type)
{
	return object_traits(type)->word;
}

const char *
object_name(const void *object, struct arena *a)
{
	return object_traits(((const struct object *)object)->type)
		->name(object, a);
}

/* ---- objects ------------------------------------------------------------- */

/* An object is the first allocation in the arena that it owns. */
static struct object *
make(enum object_type type, size_t reserved)
{
	const struct type *t = object_table(type);
	struct object *o;
	struct arena a;

	arena_init(&a);
	if (reserved > 0)
		arena_reserve(&a, reserved);
	o = arena_alloc(&a, t->size);
	o->type = type;
	o->refs = 1;
	o->arena = a;
	return o;
}

void *
object_new(enum object_type type)
{
	return make(type, 0);
}

void *
object_clone(const void *object)
{
	const struct object *o = object;
	struct object *copy = object_new(o->type);

	model_copy(object_table(o->type), object, &copy->arena, copy);
	return copy;
}

void *
object_ref(const void *object)
{
	struct object *o = (struct object *)object;

	check(o->refs > 0 && o->refs < UINT32_MAX);
	o->refs++;
	return o;
}

void
object_unref(const void *object)
{
	struct object *o = (struct object *)object;
	struct arena a;

	if (o == NULL)
		return;
	check(o->refs > 0);
	if (--o->refs > 0)
		return;
	a = o->arena; /* the arena contains o */
	arena_fini(&a);
}

struct arena *
object_arena(void *object)
{
	return &((struct object *)object)->arena;
}

void
object_pack(const void *object, struct buf *out)
{
	const struct object *o = object;

	model_pack(object_table(o->type), object, out);
}

/* Copies an unpacked object into one block, because a node keeps thousands of
 * them. */
static struct object *
tighten(struct object *loose)
{
	struct object *o = make(loose->type, loose->arena.total_bytes);

	model_copy(object_table(o->type), loose, &o->arena, o);
	object_unref(loose);
	return o;
}

int
object_unpack(enum object_type type, const void *p, size_t len, void **ret,
	      struct err *e)
{
	struct object *o;
	int code;

	if (!object_type_exists(type))
		return err_set(e, -EINVAL, "unknown object type %d", type);
	o = object_new(type);
	code = model_unpack(object_table(type), p, len, &o->arena, o, e);
	if (code < 0) {
		object_unref(o);
		return code;
	}
	*ret = tighten(o);
	return 0;
}
