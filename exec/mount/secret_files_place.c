/* secret_files_place.c - see secret_files.h: the files of one container. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/text.h"
#include "core/model/secret_data.h"
#include "exec/mount/folders.h"
#include "exec/mount/secret_files.h"
#include "exec/os/fs.h"
#include "core/protocol/volume/parcel.h"
#include "exec/mount/parcels.h"
#include "exec/oci/rootfs.h"
#include "core/model/stack/protect.h"

#define SECRETS_DIR "/run/secrets"
#define LAYERS_FILE "layers"

struct placing {
	const struct order *o;
	const char *label;
	struct arena *a;
	const struct secret_files *files;
	const char *in_use; /* the layers of a large parcel's last version */
};

static int
mount_tmpfs(const char *path, unsigned long flags, const char *label,
	    struct arena *a, struct err *e)
{
	const char *options =
		label == NULL
			? "mode=0700"
			: arena_printf(a, "mode=0700,context=\"%s\"", label);

	if (mkdir(path, 0700) < 0 && errno != EEXIST)
		return err_set(e, -errno, "cannot make directory %s: %s", path,
			       strerror(errno));
	if (mount("tmpfs", path, "tmpfs", MS_NOSUID | MS_NODEV | flags,
		  options) < 0)
		return err_set(e, -errno, "cannot mount a tmpfs on %s: %s",
			       path, strerror(errno));
	return 0;
}

const char *
secret_files_target(const struct content_ref *ref, bool secret, struct arena *a)
{
	const char *name = str_or(ref->file->name, "");
	const char *path =
		name[0] == '/' ? name
			       : arena_printf(a, "%s/%s",
					      secret ? SECRETS_DIR : "", name);

	path = path_clean(path, a);
	return str_eq(path, "/") || str_eq(path, SECRETS_DIR) ? NULL : path;
}

static bool
owner_of(const char *text, uint32_t *ret)
{
	uint64_t number = 0;

	if (!str_empty(text) && !str_to_u64(text, &number))
		return false;
	*ret = (uint32_t)number;
	return number < UINT32_MAX;
}

static int
write_file(const char *path, const struct content_file *f,
	   const struct bytes *data, struct err *e)
{
	uint32_t uid, gid;
	int r;

	if (!owner_of(f->uid, &uid) || !owner_of(f->gid, &gid))
		return err_set(e, -EINVAL,
			       "its owner %s:%s is not a pair of numbers",
			       str_or(f->uid, ""), str_or(f->gid, ""));
	r = fs_write(path, data->p, data->len, 0600, e);
	if (r < 0)
		return r;
	if (chown(path, uid, gid) < 0 ||
	    chmod(path, (mode_t)f->mode & 0777) < 0)
		return err_set(e, -errno, "cannot set the owner of %s: %s",
			       path, strerror(errno));
	return 0;
}

/* ---- parcels ------------------------------------------------------------- */

static bool
was_in_use(const char *in_use, const struct parcel_file *f)
{
	const size_t len = (size_t)(strrchr(f->source, '/') - f->source) + 1;

	return memmem(in_use, strlen(in_use), f->source, len) != NULL;
}

/* Returns whether path is now another name of the file in the image. Programs
 * tell its versions apart by the time. So it gets the present one if its layer
 * comes into use, also after a rollback. */
static bool
link_file(const struct placing *w, const char *path,
	  const struct parcel_file *f)
{
	struct stat st;

	if (f->source == NULL || w->label != NULL || f->uid != 0 ||
	    f->gid != 0 || (f->is_users && (f->mode & S_IROTH) == 0) ||
	    link(f->source, path) < 0)
		return false;
	if (!was_in_use(w->in_use, f) ||
	    (lstat(path, &st) == 0 && st.st_mtime == 0))
		(void)utimensat(AT_FDCWD, path, NULL, 0);
	return true;
}

static int
write_parcel(const struct placing *w, const char *top, const struct parcel *p,
	     struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	const struct user_ids owner = parcels_owner(
		w->o, p,
		(struct user_ids){ w->files->uid, .gid = w->files->gid });

	for (uint32_t i = 0; i < p->files.count; i++) {
		const struct parcel_file *f = &p->files.v[i];
		const char *path = arena_printf(&a, "%s%s", top, f->path);
		const int r =
			(link_file(w, path, f) ? 0 : parcels_make(path, f, &a))
				?: parcels_set_access(path, f, owner);

		if (r < 0)
			return err_set(e, r, "cannot write %s: %s", path,
				       strerror(-r));
	}
	return 0;
}

/* Returns the directories of the layers of a large parcel, each with a slash.
 */
static const char *
layers_of(const struct order *o, const char *image, struct arena *a)
{
	const char *ret = "";

	for (uint32_t i = 0; i < o->files.count; i++)
		for (uint32_t k = 0; k < o->files.v[i].layers.count &&
				     str_eq(o->files.v[i].reference, image);
		     k++)
			ret = arena_printf(a, "%s%s/\n", ret,
					   o->files.v[i].layers.v[k]);
	return ret;
}

/* If the note on the layers in use is lost, all files get a new time. */
static int
write_large(struct placing w, const char *top, const struct parcel *p,
	    struct err *e)
{
	const char *name = arena_strndup(w.a, p->image, strcspn(p->image, "@"));
	const char *layers = layers_of(w.o, p->image, w.a);
	own_fd int dir = folders_open_record(w.o->root, name, w.a);
	owned(buf_fini) struct buf in_use = { 0 };
	struct err ignored;
	int r;

	(void)fs_read_at(dir, LAYERS_FILE, FS_FILE_MAX, &in_use, &ignored);
	w.in_use = buf_cstr(&in_use);
	r = write_parcel(&w, top, p, e);
	if (!str_eq(w.in_use, layers) && dir >= 0) {
		(void)unlinkat(dir, LAYERS_FILE, 0);
		if (r == 0)
			(void)fs_write_synced_at(dir, LAYERS_FILE, layers,
						 strlen(layers), &ignored);
	}
	return r;
}

/* ---- all files ----------------------------------------------------------- */

/* The runtime cannot create a mount point in a read-only mount, and reports a
 * missing one. */
static void
make_mount_points(const struct placing *w, const struct plan_volume *f)
{
	const struct container_spec *c = w->o->spec.container;
	own_fd int top = open(f->source, O_PATH | O_DIRECTORY | O_CLOEXEC);

	for (uint32_t i = 0; top >= 0 && i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];
		const char *target = path_clean(str_or(m->target, ""), w->a);

		if (m->type != MOUNT_BIND &&
		    path_volume_mounted(m) != PATH_FILE && target != NULL &&
		    path_is_within(target, f->destination))
			(void)rootfs_mkdirs(
				top, target + strlen(f->destination), 0755);
	}
}

const char *
secret_files_large(const struct order *o, uint32_t number, struct arena *a)
{
	return arena_printf(a, "%s/containers/%s/files.%u", o->root, o->task_id,
			    number + 1);
}

/* A parcel may contain executables, so it gets a tmpfs that allows them. A
 * large parcel is stored among the container's files. */
static int
place_parcel(const struct placing *w, struct bytes data, struct plan_volume *f,
	     struct err *e)
{
	owned(arena_wipe) struct arena a = { 0 };
	struct parcel p;
	int r = parcels_open(w->o, data, &a, &p, e);

	if (r < 0)
		return r;
	if (p.is_large) {
		f->source = secret_files_large(w->o, w->files->count - 1, w->a);
		r = fs_remove_tree(f->source, e); /* of an earlier start */
	} else {
		r = mount_tmpfs(f->source, 0, w->label, w->a, e);
		f->source =
			arena_printf(w->a, "%s/" SECRET_FILES_TOP, f->source);
	}
	if (r == 0)
		r = p.is_large ? write_large(*w, f->source, &p, e)
			       : write_parcel(w, f->source, &p, e);
	if (r == 0)
		make_mount_points(w, f);
	return r;
}

static int
place(const struct placing *w, const struct content_ref *ref, bool secret,
      struct plan_volume *f, struct err *e)
{
	struct buf text = { .secret = true };
	struct bytes data;
	struct content *c;
	int r = secret_files_read(w->o->run, ref->content, &c, e);

	if (r < 0)
		return r;
	data = c->data;
	if (c->is_template) {
		r = secret_files_expand(w->o, c, secret, &text, e);
		data = (struct bytes){ (uint8_t *)text.p, text.len };
	}
	if (r == 0)
		r = ref->is_parcel ? place_parcel(w, data, f, e)
				   : write_file(f->source, ref->file, &data, e);
	buf_fini(&text);
	secret_files_free(c);
	return r;
}

int
secret_files_place(const struct order *o, const char *dir, const char *label,
		   struct arena *a, struct secret_files *ret, struct err *e)
{
	const struct container_spec *c = o->spec.container;
	const char *base = arena_printf(a, "%s/contents", dir);
	const struct placing w = { o, label, a, ret, "" };
	const struct content_ref *ref;
	bool secret;
	int r;

	if (secret_data_at(c, 0, &secret) == NULL)
		return 0;
	r = mount_tmpfs(base, MS_NOEXEC, label, a, e);
	ret->v = arena_array(
		a, c->secrets.count + c->certs.count + c->configs.count,
		sizeof(*ret->v));
	for (uint32_t i = 0;
	     r == 0 && (ref = secret_data_at(c, i, &secret)) != NULL; i++) {
		struct plan_volume *f = &ret->v[ret->count];

		if (ref->is_seed)
			continue;
		ret->count++;
		f->source = arena_printf(a, "%s/%u", base, i);
		f->destination = secret_files_target(ref, secret, a);
		r = f->destination == NULL
			    ? err_set(e, -EINVAL, "its target is not a file")
			    : place(&w, ref, secret, f, e);
		if (r < 0)
			return err_wrap(e, r, "%s %s",
					secret ? "secret" : "config",
					str_or(ref->name, ref->content));
	}
	return r;
}
