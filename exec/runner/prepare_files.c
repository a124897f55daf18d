/* prepare_files.c - the secrets, configs and seeds of a task. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/secret_data.h"
#include "core/model/text.h"
#include "core/protocol/one_off.h"
#include "exec/mount/allowed.h"
#include "exec/mount/seeds.h"
#include "exec/os/fs.h"
#include "exec/runner/prepare_impl.h"
#include "core/model/stack/protect.h"
#include "exec/mount/parcels.h"

int
prepare_find_owner(struct work *w, struct user_ids *ret, struct err *e)
{
	return passwd_resolve_in(
		w->root_fd,
		str_or(w->order.spec.container->user, w->order.image.user),
		&(struct strings){ 0 }, &w->arena, ret, e);
}

static struct seeds_job
new_job(const struct work *w, const struct parcel *seed, struct arena *a)
{
	const struct expand_names *names = &w->order.names;

	return (struct seeds_job){
		&w->order, seed, .a = a, .service = names->service_name,
		.is_one_off =
			kvs_get(&names->service_labels, LABEL_ONE_OFF) != NULL
	};
}

/* The runner reports it with the task's status. */
static void
note_conflict(struct work *w, const struct mount *m, const struct seeds_job *j)
{
	const char *part = m->volume != NULL ? m->volume->subpath : NULL;
	const char *path = j->conflict;
	struct err ignored;

	if (path == NULL)
		return;
	if (str_empty(part) || *path == '\0')
		path = arena_printf(&w->arena, "%s%s", m->target, path);
	else
		path = arena_printf(&w->arena, "%s in volume %s", path + 1,
				    m->source);
	(void)fs_write(arena_printf(&w->arena, "%s/" CONFLICT_FILE, w->p->dir),
		       path, strnlen(path, PREPARE_PATH_MAX - 1), 0600,
		       &ignored);
}

/* A folder that has held data is not recreated: see volumes_keep_folders(). */
static int
write_seed(struct work *w, const struct mount *m, const struct content_ref *ref,
	   struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	const char *path = path_clean(str_or(m->source, ""), &a);
	struct parcel seed = { 0 };
	struct seeds_job j = new_job(w, &seed, &a);
	struct content *c;
	int r;

	if (path == NULL || str_eq(path, "/") ||
	    !policy_allows_bind(w->order.policy, path) ||
	    (!fs_exists(path) &&
	     (m->bind == NULL || !m->bind->create_mountpoint)))
		return 0;
	r = allowed_to_create(w->order.policy, path, e);
	if (r >= 0)
		r = prepare_find_owner(w, &j.user, e);
	if (r >= 0)
		r = secret_files_read(w->order.run, ref->content, &c, e);
	if (r < 0)
		return r;
	r = parcels_open(&w->order, c->data, &a, &seed, e);
	j.user = parcels_owner(&w->order, &seed, j.user);
	if (r == 0)
		r = seeds_write(&j, path, e);
	note_conflict(w, m, &j);
	secret_files_free(c);
	return r;
}

int
prepare_path_volume(struct work *w, const struct mount *m, struct err *e)
{
	const struct container_spec *c = w->order.spec.container;
	owned(arena_wipe) struct arena a = { 0 };
	struct content *packed = NULL;
	struct parcel seed = { 0 };
	struct seeds_job j = new_job(w, &seed, &a);
	int r;

	if (path_volume_mounted(m) == 0)
		return 0;
	r = prepare_find_owner(w, &j.user, e);
	for (uint32_t i = 0; r == 0 && packed == NULL && i < c->secrets.count;
	     i++)
		if (c->secrets.v[i].is_seed &&
		    str_eq(c->secrets.v[i].file->name, m->target))
			r = secret_files_read(w->order.run,
					      c->secrets.v[i].content, &packed,
					      e);
	if (r == 0 && packed != NULL)
		r = parcels_open(&w->order, packed->data, &a, &seed, e);
	j.user = parcels_owner(&w->order, &seed, j.user);
	if (r == 0)
		r = seeds_fill_volume(&j, m, e);
	note_conflict(w, m, &j);
	if (packed != NULL)
		secret_files_free(packed);
	return r;
}

int
prepare_seeds(struct work *w, struct err *e)
{
	const struct container_spec *c = w->order.spec.container;
	const struct content_ref *ref;
	bool secret;
	int r = 0;

	for (uint32_t i = 0; (ref = secret_data_at(c, i, &secret)) != NULL; i++)
		for (uint32_t k = 0; k < c->mounts.count && ref->is_seed; k++)
			if (r == 0 && c->mounts.v[k].type == MOUNT_BIND &&
			    str_eq(c->mounts.v[k].target, ref->file->name))
				r = write_seed(w, &c->mounts.v[k], ref, e);
	return r;
}

int
prepare_merge_seed(struct work *w, const struct content_ref *ref, struct err *e)
{
	const struct container_spec *c = w->order.spec.container;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];

		if (str_eq(m->target, ref->file->name))
			return m->type == MOUNT_BIND
				       ? write_seed(w, m, ref, e)
				       : prepare_path_volume(w, m, e);
	}
	return 0;
}

int
prepare_contents(struct work *w, struct err *e)
{
	const struct container_spec *c = w->order.spec.container;
	struct user_ids user = { 0 };
	int r = 0;

	for (uint32_t i = 0; i < c->secrets.count && r == 0; i++)
		if (c->secrets.v[i].is_parcel && user.home == NULL)
			r = prepare_find_owner(w, &user, e);
	w->files.uid = user.uid;
	w->files.gid = user.gid;
	return r
		       ?: secret_files_place(&w->order, w->p->dir,
					     w->selinux.file, &w->arena,
					     &w->files, e);
}
