/* cdi.c - see cdi.h. */
#include "exec/oci/cdi.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/compose/doc.h"
#include "core/model/host/gpus.h"
#include "exec/os/fs.h"

const char *const cdi_hook_names[] = { "prestart",
				       "createRuntime",
				       "createContainer",
				       "startContainer",
				       "poststart",
				       "poststop",
				       NULL };

/* clang-format off */
#define THIS struct cdi_node
LOCAL_TYPE(cdi_node, "deviceNodes",
	STRING(path, "path", 1, 0),
	STRING(host_path, "hostPath", 2, 0),
	STRING(type, "type", 3, 0),
	STRING(permissions, "permissions", 4, 0),
	OPT_I64(major, "major", 5, 0),
	OPT_I64(minor, "minor", 6, 0),
	OPT_I64(mode, "fileMode", 7, 0),
	OPT_I64(uid, "uid", 8, 0),
	OPT_I64(gid, "gid", 9, 0));
#undef THIS

#define THIS struct cdi_mount
LOCAL_TYPE(cdi_mount, "mounts",
	STRING(host_path, "hostPath", 1, 0),
	STRING(container_path, "containerPath", 2, 0),
	STRING(type, "type", 3, 0),
	STRINGS(options, "options", 4, 0));
#undef THIS

#define THIS struct cdi_hook
LOCAL_TYPE(cdi_hook, "hooks",
	STRING(name, "hookName", 1, 0),
	STRING(path, "path", 2, 0),
	STRINGS(args, "args", 3, 0),
	STRINGS(env, "env", 4, 0),
	OPT_I64(timeout_s, "timeout", 5, 0));
#undef THIS

#define THIS struct cdi_edits
LOCAL_TYPE(cdi_edits, "containerEdits",
	STRINGS(env, "env", 1, 0),
	STRINGS(gids, "additionalGids", 2, 0),
	LIST(nodes, "deviceNodes", 3, 0, cdi_node),
	LIST(mounts, "mounts", 4, 0, cdi_mount),
	LIST(hooks, "hooks", 5, 0, cdi_hook));
#undef THIS

#define THIS struct cdi_device
LOCAL_TYPE(cdi_device, "devices",
	STRING(name, "name", 1, 0),
	STRUCT(edits, "containerEdits", 2, 0, cdi_edits));
#undef THIS

#define THIS struct cdi_file
LOCAL_TYPE(cdi_file, "the file",
	STRING(version, "cdiVersion", 1, 0),
	STRING(kind, "kind", 2, 0),
	LIST(devices, "devices", 3, 0, cdi_device),
	STRUCT(edits, "containerEdits", 4, 0, cdi_edits));
#undef THIS
/* clang-format on */

/* ---- from the document to the records ------------------------------------ */

static int
want(const struct doc *d, const char *name, const char *what, struct err *e)
{
	return err_set(e, -EINVAL, "%s:%u: %.60s: want %s", d->file, d->line,
		       name, what);
}

static bool
is_scalar(const struct doc *d)
{
	return d->kind != DOC_LIST && d->kind != DOC_MAP;
}

static int read_record(const struct doc *d, const struct type *t, void *obj,
		       struct arena *a, struct err *e);

static int
read_list(const struct doc *d, const struct field *f, void *to, struct arena *a,
	  struct err *e)
{
	bool texts = f->kind == FIELD_STRINGS;
	size_t size = texts ? sizeof(char *) : f->type->size;
	LIST_OF(char) list = { arena_array(a, d->count, size), d->count };

	if (d->kind != DOC_LIST)
		return want(d, f->name, "a list", e);
	for (uint32_t i = 0; i < d->count; i++) {
		void *item = list.v + i * size;

		if (texts && !is_scalar(&d->v[i]))
			return want(&d->v[i], f->name, "a list of strings", e);
		if (texts)
			*(const char **)item = str_or(d->v[i].text, "");
		else if (read_record(&d->v[i], f->type, item, a, e) < 0)
			return -EINVAL;
	}
	memcpy(to, &list, sizeof(list));
	return 0;
}

static int
read_field(const struct doc *d, const struct field *f, void *to,
	   struct arena *a, struct err *e)
{
	if (f->kind == FIELD_STRUCT)
		return read_record(d, f->type, to, a, e);
	if (f->kind == FIELD_STRING) {
		*(const char **)to = d->text;
		return is_scalar(d) ? 0 : want(d, f->name, "a text", e);
	}
	if (f->kind != FIELD_OPT_I64)
		return read_list(d, f, to, a, e);
	if (d->kind != DOC_INT || d->number < 0 || d->number > UINT32_MAX)
		return want(d, f->name, "a number", e);
	*(struct opt_i64 *)to = (struct opt_i64){ true, d->number };
	return 0;
}

/* The recursion ends with the tables above. */
static int
read_record(const struct doc *d, const struct type *t, void *obj,
	    struct arena *a, struct err *e)
{
	if (d->kind != DOC_MAP)
		return want(d, t->name, "a map", e);
	for (uint32_t i = 0; i < d->count; i++) {
		const struct doc *m = &d->v[i];
		const struct field *f = t->fields;

		if (m->kind == DOC_NULL || str_eq(m->key, "annotations"))
			continue;
		while (f < t->fields + t->field_count &&
		       !str_eq(f->name, m->key))
			f++;
		if (f == t->fields + t->field_count)
			return err_set(e, -EINVAL,
				       "%s:%u: swarm does not know the key "
				       "\"%.60s\"",
				       m->file, m->line, m->key);
		if (read_field(m, f, (char *)obj + f->offset, a, e) < 0)
			return -EINVAL;
	}
	return 0;
}

/* ---- checks -------------------------------------------------------------- */

static bool
is_absolute(const char *path)
{
	return path != NULL && path[0] == '/';
}

static bool
is_hook(const struct cdi_hook *h)
{
	for (const char *const *name = cdi_hook_names; *name != NULL; name++)
		if (str_eq(h->name, *name))
			return is_absolute(h->path);
	return false;
}

static bool
is_node(const struct cdi_node *n)
{
	const char *type = str_or(n->type, "c");
	const char *permissions = str_or(n->permissions, "none");

	return is_absolute(n->path) && type[1] == '\0' &&
	       strchr("bcup", type[0]) != NULL &&
	       (str_eq(permissions, "none") ||
		permissions[strspn(permissions, "rwm")] == '\0');
}

/* Returns the key that has an invalid member, or NULL. */
static const char *
invalid_edit(const struct cdi_edits *x)
{
	uint64_t gid;

	for (uint32_t i = 0; i < x->env.count; i++)
		if (strchr(x->env.v[i], '=') == NULL || x->env.v[i][0] == '=')
			return "env";
	for (uint32_t i = 0; i < x->gids.count; i++)
		if (!str_to_u64(x->gids.v[i], &gid) || gid >= UINT32_MAX)
			return "additionalGids";
	for (uint32_t i = 0; i < x->nodes.count; i++)
		if (!is_node(&x->nodes.v[i]))
			return "deviceNodes";
	for (uint32_t i = 0; i < x->mounts.count; i++)
		if (str_empty(x->mounts.v[i].host_path) ||
		    !is_absolute(x->mounts.v[i].container_path))
			return "mounts";
	for (uint32_t i = 0; i < x->hooks.count; i++)
		if (!is_hook(&x->hooks.v[i]))
			return "hooks";
	return NULL;
}

static const char *
name_of(const struct cdi_file *f, const struct cdi_device *d, struct arena *a)
{
	return arena_printf(a, "%s=%s", f->kind, str_or(d->name, ""));
}

int
cdi_read(const char *name, const struct bytes *text, struct arena *a,
	 struct cdi_file *ret, struct err *e)
{
	struct cdi_file f = { 0 };
	const char *invalid;
	struct doc *d;

	if (doc_read(name, text->p, text->len, a, &d, e) < 0 ||
	    read_record(d, &cdi_file_type, &f, a, e) < 0)
		return -EINVAL;
	if (!cdi_is_kind(str_or(f.kind, "")))
		return want(d, "kind", "VENDOR/CLASS", e);
	if (f.devices.count > HOST_DEVICES_MAX)
		return want(d, "devices", "at most " TEXT_OF(HOST_DEVICES_MAX),
			    e);
	invalid = invalid_edit(&f.edits);
	for (uint32_t i = 0; i < f.devices.count && invalid == NULL; i++)
		invalid = cdi_is_name(name_of(&f, &f.devices.v[i], a))
				  ? invalid_edit(&f.devices.v[i].edits)
				  : "devices";
	if (invalid != NULL)
		return err_set(e, -EINVAL,
			       "%s: a member of %s is incomplete or invalid",
			       name, invalid);
	*ret = f;
	return 0;
}

/* ---- the host's files ---------------------------------------------------- */

static struct strings
list_files(const struct strings *folders, struct arena *a)
{
	struct strings all = { 0 };

	for (uint32_t i = 0; i < folders->count; i++) {
		struct dirent **names;
		int count = scandir(folders->v[i], &names, NULL, alphasort);

		for (int k = 0; k < count; k++) {
			const char *name = names[k]->d_name;

			if (str_ends(name, ".json") || str_ends(name, ".yaml"))
				*array_push(&all, a) = arena_printf(
					a, "%s/%s", folders->v[i], name);
			free(names[k]);
		}
		if (count >= 0)
			free(names);
	}
	return all;
}

struct cdi_files
cdi_load(const struct strings *folders, struct arena *a, struct strings *faults)
{
	struct strings paths = list_files(folders, a);
	struct cdi_files all = { 0 };

	for (uint32_t i = 0; i < paths.count; i++) {
		owned(buf_fini) struct buf text = { 0 };
		struct cdi_file f;
		struct err e;

		if (fs_read(paths.v[i], CDI_FILE_MAX, &text, &e) < 0 ||
		    cdi_read(paths.v[i],
			     &(struct bytes){ (const uint8_t *)buf_cstr(&text),
					      text.len },
			     a, &f, &e) < 0)
			strings_add(faults, a, e.msg);
		else
			*array_push(&all, a) = f;
	}
	return all;
}

uint64_t
cdi_stamp(const struct strings *folders)
{
	owned(arena_fini) struct arena a = { 0 };
	struct strings paths = list_files(folders, &a);
	uint64_t hash = 0;

	for (uint32_t i = 0; i < paths.count; i++) {
		struct stat st = { 0 };

		(void)stat(paths.v[i], &st); /* it may be gone by now */
		hash = hash_add(hash, paths.v[i], strlen(paths.v[i]));
		hash = hash_add(hash, &st.st_ctim, sizeof(st.st_ctim));
		hash = hash_add(hash, &st.st_size, sizeof(st.st_size));
	}
	return hash;
}

/* ---- devices ------------------------------------------------------------- */

const struct cdi_device *
cdi_find(struct cdi_files all, const char *name,
	 const struct cdi_file **ret_file)
{
	for (uint32_t i = all.count; i > 0; i--) {
		const struct cdi_file *f = &all.v[i - 1];
		size_t len = strlen(f->kind);

		if (!str_starts(name, f->kind) || name[len] != '=')
			continue;
		for (uint32_t k = 0; k < f->devices.count; k++) {
			if (!str_eq(f->devices.v[k].name, name + len + 1))
				continue;
			*ret_file = f;
			return &f->devices.v[k];
		}
	}
	return NULL;
}

/* NVIDIA's files have each GPU by its index and by its UUID, and "all" for all
 * of them together. */
static bool
is_another_name(const struct cdi_file *f, uint32_t at,
		const struct host_policy *p, struct arena *a)
{
	const struct cdi_device *d = &f->devices.v[at];

	if (str_eq(d->name, "all"))
		return f->devices.count > 1;
	for (uint32_t i = 0; i < at; i++) {
		const struct cdi_device *other = &f->devices.v[i];

		if (!str_eq(other->name, "all") &&
		    model_equal(&cdi_edits_type, &other->edits, &d->edits) &&
		    policy_allows_device(p, name_of(f, other, a)))
			return true;
	}
	return false;
}

void
cdi_describe(struct cdi_files all, struct arena *a, struct node_description *d)
{
	for (uint32_t i = 0; i < all.count; i++) {
		const struct cdi_file *f = &all.v[i], *last;

		for (uint32_t k = 0; k < f->devices.count; k++) {
			const struct cdi_device *one = &f->devices.v[k];
			const char *name = name_of(f, one, a);
			struct named_resource r = {
				arena_strdup(a, f->kind),
				arena_strdup(a, one->name),
			};

			if (cdi_find(all, name, &last) != one)
				continue;
			*array_add(&d->cdi_names, a) = name;
			if (policy_allows_device(d->policy, name) &&
			    !is_another_name(f, k, d->policy, a))
				array_add(&d->resources.generic, a)->named =
					arena_dup(a, &r, sizeof(r));
		}
	}
}
