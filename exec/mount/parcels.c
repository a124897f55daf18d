/* parcels.c - see parcels.h. A client built the image, so no name in it is
 * assumed to be a regular file without a check. */
#include "exec/mount/parcels.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/oci/caps.h"
#include "exec/os/fs.h"

#define PIECE (1U << 30)

static int
damaged(struct err *e)
{
	return err_set(e, -EINVAL,
		       "its uploaded files do not match the deployment: deploy "
		       "the stack again");
}

/* Returns -1 unless it is a regular file. */
static int64_t
size_of(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && S_ISREG(st.st_mode) ? st.st_size : -1;
}

static int
read_index(const struct strings *layers, struct arena *a, struct parcel *ret,
	   struct err *e)
{
	const char *path = arena_printf(a, "%s/" PARCEL_INDEX,
					layers->v[layers->count - 1]);
	owned(buf_fini) struct buf packed = { 0 };
	int r = size_of(path) < 0
			? damaged(e)
			: fs_read(path, PARCEL_INDEX_BYTES_MAX, &packed, e);

	if (r == 0)
		r = parcel_unpack(
			(struct bytes){ (const uint8_t *)packed.p, packed.len },
			a, ret, e);
	for (uint32_t i = 0; r == 0 && i < ret->files.count; i++) {
		struct parcel_file *f = &ret->files.v[i];

		if (f->size == 0)
			continue;
		if (f->layer >= layers->count || f->size > INT64_MAX ||
		    f->kind != PARCEL_FILE)
			return damaged(e);
		f->source = arena_printf(a, "%s/%s", layers->v[f->layer],
					 parcel_member(f, a));
		if (size_of(f->source) != (int64_t)f->size)
			return damaged(e);
	}
	ret->is_large = true;
	return r;
}

int
parcels_open(const struct order *o, struct bytes secret, struct arena *a,
	     struct parcel *ret, struct err *e)
{
	int r = parcel_unpack(secret, a, ret, e);
	struct parcel outer;

	if (r < 0 || str_empty(ret->image))
		return r;
	outer = *ret;
	for (uint32_t i = 0; i < o->files.count; i++) {
		if (!str_eq(o->files.v[i].reference, outer.image) ||
		    o->files.v[i].layers.count == 0)
			continue;
		r = read_index(&o->files.v[i].layers, a, ret, e);
		ret->image = outer.image;
		ret->notes = outer.notes;
		return r;
	}
	return damaged(e);
}

struct user_ids
parcels_owner(const struct order *o, const struct parcel *p,
	      struct user_ids user)
{
	const struct container_spec *c = o->spec.container;
	const uint64_t needed = 1U << CAP_DAC_OVERRIDE | 1U << CAP_SETUID;
	struct err ignored;
	uint64_t caps;

	if (user.uid != 0 || p->notes.uid.v == 0 ||
	    caps_compute(&c->capability_add, &c->capability_drop, UINT64_MAX,
			 &caps, &ignored) < 0 ||
	    (caps & needed) != needed)
		return user;
	return (struct user_ids){ (uint32_t)p->notes.uid.v,
				  .gid = (uint32_t)p->notes.gid };
}

int
parcels_copy(const struct parcel_file *f, int fd)
{
	own_fd int from = -1;
	ssize_t n = -1;

	if (f->source == NULL)
		return fs_write_all(fd, f->data.p, f->data.len);
	from = open(f->source, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	while (from >= 0 && (n = sendfile(fd, from, NULL, PIECE)) > 0)
		;
	return n < 0 ? -errno : 0;
}

int
parcels_make(const char *path, const struct parcel_file *f, struct arena *a)
{
	own_fd int fd = -1;

	if (f->kind == PARCEL_FOLDER)
		return mkdir(path, 0700) < 0 ? -errno : 0;
	if (f->kind == PARCEL_LINK)
		return symlink(arena_strndup(a,
					     f->data.len > 0
						     ? (const char *)f->data.p
						     : "",
					     f->data.len),
			       path) < 0
			       ? -errno
			       : 0;
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	return fd < 0 ? -errno : parcels_copy(f, fd);
}

/* The user gets only files that others cannot read: programs such as sshd want
 * the rest to be root's. */
struct user_ids
parcels_file_owner(const struct parcel_file *f, struct user_ids user)
{
	return f->is_users && (f->mode & S_IROTH) == 0
		       ? user
		       : (struct user_ids){ (uint32_t)f->uid,
					    .gid = (uint32_t)f->gid };
}

int
parcels_set_access(const char *path, const struct parcel_file *f,
		   struct user_ids user)
{
	const struct user_ids owner = parcels_file_owner(f, user);

	return lchown(path, owner.uid, owner.gid) < 0 ||
			       (f->kind != PARCEL_LINK &&
				chmod(path, (mode_t)f->mode & 0777) < 0)
		       ? -errno
		       : 0;
}
