/* parcel.c - see parcel.h. */
#include "core/protocol/volume/parcel.h"

#include <errno.h>
#include <string.h>

#include "core/base/map.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/base/sha256.h"
#include "core/model/text.h"

/* With its NUL. */
static const char magic[] = "\177swarm parcel 1";
static const char seed_magic[sizeof(magic)] = "\177swarm seed 1";

static const char *const kind_words[] = { NULL, "file", "folder", "link" };
static const struct enum_names parcel_kind_names = { kind_words,
						     ARRAY_LEN(kind_words), 0 };

/* clang-format off */
#define THIS struct parcel_file
LOCAL_TYPE(parcel_file, "ParcelFile",
	STRING(path, "Path", 1, 0),
	ENUM(kind, "Kind", 2, 0, parcel_kind),
	U64(mode, "Mode", 3, 0),
	U64(uid, "UID", 4, 0),
	U64(gid, "GID", 5, 0),
	BYTES(data, "Data", 6, 0),
	BOOL(is_users, "IsUsers", 7, OMIT),
	U64(size, "Size", 8, OMIT),
	U64(layer, "Layer", 9, OMIT),
	I64(mtime_ns, "Modified", 10, OMIT),
	BOOL(is_later, "IsLater", 11, OMIT),
	U64(inode, "Inode", 12, OMIT),
	U64(origin, "Origin", 13, OMIT),
	U64(added_in, "AddedIn", 14, OMIT));
#undef THIS

#define THIS struct parcel
LOCAL_TYPE(parcel, "Parcel",
	LIST(files, "Files", 1, 0, parcel_file),
	STRING(image, "Image", 2, OMIT),
	STRINGS(notes.kept, "Kept", 3, OMIT),
	U64(notes.choice, "Choice", 4, OMIT),
	U64(notes.serial, "Serial", 5, OMIT),
	STRINGS(notes.resolved, "Resolved", 6, OMIT),
	BOOL(notes.is_project, "IsProject", 7, OMIT),
	BOOL(notes.has_conflict, "HasConflict", 8, OMIT),
	BOOL(notes.is_partial, "IsPartial", 9, OMIT),
	STRINGS(notes.replaced, "Replaced", 10, OMIT),
	U64(notes.checkout, "Checkout", 11, OMIT),
	STRINGS(notes.deleted, "Deleted", 12, OMIT),
	STRINGS(notes.bystanders, "Bystanders", 13, OMIT),
	STRINGS(notes.caught_up, "CaughtUp", 14, OMIT),
	BOOL(notes.must_arrive, "MustArrive", 15, OMIT),
	OPT_U64(notes.uid, "UID", 16, OMIT),
	U64(notes.gid, "GID", 17, OMIT));
#undef THIS
/* clang-format on */

bool
parcel_is_seed(struct bytes data)
{
	return data.len >= sizeof(magic) &&
	       memcmp(data.p, seed_magic, sizeof(magic)) == 0;
}

bool
parcel_is(struct bytes data)
{
	return parcel_is_seed(data) ||
	       (data.len >= sizeof(magic) &&
		memcmp(data.p, magic, sizeof(magic)) == 0);
}

void
parcel_pack(const struct parcel *p, struct buf *out)
{
	buf_put(out, p->is_seed ? seed_magic : magic, sizeof(magic));
	model_pack(&parcel_type, p, out);
}

static bool
is_in_folder(const struct map *folders, const char *path, struct arena *a)
{
	const char *name = strrchr(path, '/');

	return name != NULL && name[1] != '\0' && !str_eq(name, "/.") &&
	       !str_eq(name, "/..") && strlen(path) <= PARCEL_PATH_MAX &&
	       map_get(folders,
		       arena_strndup(a, path, (size_t)(name - path))) != NULL;
}

static bool
is_valid(struct parcel *p, struct arena *a)
{
	bool valid = p->files.count > 0 && p->files.count <= PARCEL_FILES_MAX;
	struct map folders;

	map_init(&folders, 0);
	for (uint32_t i = 0; i < p->files.count && valid; i++) {
		struct parcel_file *f = &p->files.v[i];

		f->path = str_or(f->path, "");
		valid = f->kind >= PARCEL_FILE && f->kind <= PARCEL_LINK &&
			f->uid < UINT32_MAX && f->gid < UINT32_MAX &&
			(i == 0 ? *f->path == '\0' && f->kind != PARCEL_LINK
				: is_in_folder(&folders, f->path, a));
		if (f->kind == PARCEL_FOLDER)
			(void)map_put(&folders, f->path, f);
	}
	map_fini(&folders);
	return valid;
}

static bool
has_clean_paths(struct parcel *p, struct arena *a)
{
	for (uint32_t i = 0; i < p->files.count; i++) {
		const char *path = str_or(p->files.v[i].path, "");

		p->files.v[i].path = path;
		if (*path != '\0' &&
		    (strlen(path) > PARCEL_PATH_MAX || str_eq(path, "/") ||
		     !str_eq(path_clean(path, a), path)))
			return false;
	}
	return true;
}

static bool
has_valid_notes(struct parcel_notes *n)
{
	struct strings *lists[] = {
		&n->kept,    &n->resolved,   &n->replaced,
		&n->deleted, &n->bystanders, &n->caught_up
	};

	for (size_t k = 0; k < ARRAY_LEN(lists); k++)
		for (uint32_t i = 0; i < lists[k]->count; i++)
			lists[k]->v[i] = str_or(lists[k]->v[i], "");
	return n->uid.v < UINT32_MAX && n->gid < UINT32_MAX;
}

static int
unpack(struct bytes data, bool (*is_good)(struct parcel *, struct arena *),
       struct arena *a, struct parcel *ret, struct err *e)
{
	struct parcel p = { 0 };

	if (!parcel_is(data) ||
	    model_unpack(&parcel_type, data.p + sizeof(magic),
			 data.len - sizeof(magic), a, &p, e) < 0 ||
	    !is_good(&p, a) || !has_valid_notes(&p.notes))
		return err_set(e, -EINVAL,
			       "its files are damaged: deploy the stack again");
	p.is_seed = parcel_is_seed(data);
	*ret = p;
	return 0;
}

int
parcel_unpack(struct bytes data, struct arena *a, struct parcel *ret,
	      struct err *e)
{
	return unpack(data, is_valid, a, ret, e);
}

int
parcel_unpack_list(struct bytes data, struct arena *a, struct parcel *ret,
		   struct err *e)
{
	return unpack(data, has_clean_paths, a, ret, e);
}

/* A node creates hard links to this file, so a different mode needs a different
 * file. */
const char *
parcel_member(const struct parcel_file *f, struct arena *a)
{
	uint8_t digest[SHA256_LEN];
	char hex[2 * SHA256_LEN + 1];
	struct sha256 s;

	sha256_init(&s);
	sha256_put(&s, f->path, strlen(f->path));
	sha256_get(&s, digest);
	str_hex(digest, sizeof(digest), hex);
	return arena_printf(a, "%s-%o", hex, (unsigned)f->mode & 0777);
}

static bool
is_same_file(struct parcel_file was, const struct parcel_file *is)
{
	if (was.is_users)
		return false;
	was.origin = is->origin;
	if (is->is_users && ((was.mode ^ is->mode) & 0100) == 0 &&
	    ((was.mode & 044) == 0) == ((is->mode & 044) == 0))
		was = (struct parcel_file){ was.path,	     was.kind, is->mode,
					    is->uid,	     is->gid,  was.data,
					    .is_users = true };
	return model_equal(&parcel_file_type, &was, is);
}

struct bytes
parcel_keep_owner(struct bytes old, struct bytes now, struct arena *a)
{
	owned(arena_wipe) struct arena own = { 0 };
	owned(buf_fini) struct buf packed = { .secret = true };
	struct parcel was, is;
	struct err ignored;

	if (parcel_is_seed(now) ||
	    parcel_unpack(old, &own, &was, &ignored) < 0 ||
	    was.notes.uid.v == 0 ||
	    parcel_unpack(now, &own, &is, &ignored) < 0 || !is.notes.uid.set)
		return now;
	is.notes.uid = was.notes.uid;
	is.notes.gid = was.notes.gid;
	parcel_pack(&is, &packed);
	return packed.len < SECRET_BYTES_MAX
		       ? (struct bytes){ arena_dup(a, packed.p, packed.len),
					 packed.len }
		       : now;
}

static bool
differs_only_in_owner(const struct parcel *was, struct parcel is)
{
	is.notes.uid = was->notes.uid;
	is.notes.gid = was->notes.gid;
	return model_equal(&parcel_type, was, &is);
}

bool
parcel_is_earlier_form(struct bytes old, struct bytes now)
{
	owned(arena_wipe) struct arena a = { 0 };
	struct parcel was, is;
	struct err ignored;
	bool is_same = parcel_is(old) && parcel_is(now) &&
		       parcel_unpack(old, &a, &was, &ignored) == 0 &&
		       parcel_unpack(now, &a, &is, &ignored) == 0 &&
		       was.is_seed == is.is_seed;

	if (is_same && differs_only_in_owner(&was, is))
		return true;
	is_same = is_same && str_empty(was.image) && str_empty(is.image) &&
		  is.notes.serial == 0 && was.files.count == is.files.count;
	for (uint32_t i = 0; is_same && i < is.files.count; i++)
		is_same = is_same_file(was.files.v[i], &is.files.v[i]);
	return is_same;
}
