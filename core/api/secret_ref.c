/*
 * secret_ref.c - the references of services to secrets and configs.
 */
#include <errno.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/api/secret.h"
#include "core/api/secret_impl.h"
#include "core/protocol/volume/parcel.h"

#define FILE_MODE 0444

struct ref_list
control_secret_list_of(const struct container_spec *c, enum object_type type)
{
	if (c == NULL)
		return (struct ref_list){ 0 };
	if (type == OBJECT_SECRET)
		return (struct ref_list){ c->secrets.v, c->secrets.count };
	return (struct ref_list){ c->configs.v, c->configs.count };
}

static const struct content_ref *
find_ref(struct ref_list l, const char *owner_id)
{
	const struct content_ref *r = l.v;

	for (uint32_t i = 0; i < l.count; i++, r++)
		if (str_eq(r->id, owner_id))
			return r;
	return NULL;
}

bool
control_secret_is_used(const struct service_spec *spec,
		       const struct content_owner *o)
{
	return find_ref(control_secret_list_of(spec->task.container,
					       o->head.type),
			o->head.id) != NULL;
}

/* ---- completing them ---------------------------------------------------- */

/* The secrets or the configs of one spec. */
struct refs {
	const struct state *s;
	enum object_type type;
	const char *word; /* "secret" */
	struct ref_list v;
	struct ref_list before; /* of the current spec */
};

static void
pin(const struct refs *k, struct content_ref *r, const char *content_id)
{
	const struct content *c =
		state_get(k->s, OBJECT_CONTENT, str_or(content_id, ""));

	r->content = content_id;
	r->is_parcel =
		k->type == OBJECT_SECRET && c != NULL && parcel_is(c->data);
	r->is_seed = r->is_parcel && parcel_is_seed(c->data);
}

/*
 * Sets what is missing in a reference, and its content. Returns false if there
 * is no such secret. After a rollback, a service may use one that was removed:
 * its content exists as long as the service names it.
 */
static bool
resolve(const struct refs *k, struct content_ref *r)
{
	const struct content_ref *before = find_ref(k->before, r->id);
	const struct content_owner *o =
		str_empty(r->id) ? state_named(k->s, k->type, r->name)
				 : state_get(k->s, k->type, r->id);

	if (o != NULL && str_empty(r->name))
		r->name = o->spec.name;
	if (o != NULL && str_eq(o->spec.name, r->name)) {
		r->id = o->head.id;
		before = find_ref(k->before, r->id);
		pin(k, r, before != NULL ? before->content : o->content);
		return true;
	}
	if (o != NULL || before == NULL || !str_eq(before->name, r->name))
		return false;
	pin(k, r, before->content);
	return true;
}

static int
check_exist(const struct refs *k, struct err *e)
{
	owned(buf_fini) struct buf missing = { 0 };
	uint32_t count = 0;

	for (uint32_t i = 0; i < k->v.count; i++) {
		struct content_ref *r = &k->v.v[i];

		if (str_empty(r->id) && str_empty(r->name))
			return err_set(e, -EINVAL, "malformed %s reference",
				       k->word);
		if (resolve(k, r))
			continue;
		buf_printf(&missing, "%s%s", count++ > 0 ? ", " : "",
			   str_or(r->name, r->id));
	}
	if (count == 0)
		return 0;
	return err_set(e, -EINVAL, "%s%s not found: %s", k->word,
		       count == 1 ? "" : "s", buf_cstr(&missing));
}

static int
check_owner(const struct content_ref *r, const char *what, const char *value,
	    struct err *e)
{
	uint64_t id;

	if (str_to_u64(value, &id) && id < UINT32_MAX)
		return 0;
	return err_set(e, -EINVAL, "%s: %s \"%s\" is not a number", r->name,
		       what, value);
}

/* Sets the owner and the mode of the file. The mode may be 0, but not if the
 * client named none of the three. */
static int
complete_file(const struct refs *k, const struct content_ref *r, struct err *e)
{
	struct content_file *f = r->file;
	int code;

	if (str_empty(f->name))
		return err_set(e, -EINVAL,
			       "malformed file %s reference, invalid target "
			       "file name provided",
			       k->word);
	if (f->mode == 0 && str_empty(f->uid) && str_empty(f->gid))
		f->mode = FILE_MODE;
	f->uid = str_or(f->uid, "0");
	f->gid = str_or(f->gid, "0");
	code = check_owner(r, "uid", f->uid, e);
	return code < 0 ? code : check_owner(r, "gid", f->gid, e);
}

static int
check_target(const struct refs *k, uint32_t at, struct err *e)
{
	const struct content_ref *r = &k->v.v[at];
	int code;

	if (r->file == NULL && r->runtime == NULL)
		return err_set(e, -EINVAL,
			       "malformed %s reference, no target provided",
			       k->word);
	if (r->file == NULL)
		return 0;
	code = complete_file(k, r, e);
	for (uint32_t i = 0; i < at && code == 0; i++) {
		const struct content_ref *o = &k->v.v[i];

		if (o->file != NULL && str_eq(o->file->name, r->file->name))
			code = err_set(e, -EINVAL,
				       "%s references '%s' and '%s' have a "
				       "conflicting target: '%s'",
				       k->word, o->name, r->name,
				       r->file->name);
	}
	return code;
}

static int
complete(const struct refs *k, struct err *e)
{
	int r;

	if (k->v.count > SERVICE_SECRETS_MAX)
		return err_set(e, -EINVAL, "a service can have at most %d %ss",
			       SERVICE_SECRETS_MAX, k->word);
	r = check_exist(k, e);
	for (uint32_t i = 0; i < k->v.count && r == 0; i++)
		r = check_target(k, i, e);
	return r;
}

int
control_secret_refs(const struct state *s, const struct service_spec *current,
		    struct service_spec *spec, struct err *e)
{
	static const enum object_type types[] = { OBJECT_SECRET,
						  OBJECT_CONFIG };
	int r = 0;

	for (size_t i = 0; i < ARRAY_LEN(types) && r == 0; i++) {
		struct refs k = {
			.s = s,
			.type = types[i],
			.word = object_type_name(types[i]),
			.v = control_secret_list_of(spec->task.container,
						    types[i]),
		};

		if (current != NULL)
			k.before = control_secret_list_of(
				current->task.container, types[i]);
		r = complete(&k, e);
	}
	return r;
}
