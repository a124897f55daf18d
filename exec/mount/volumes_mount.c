/* volumes_mount.c - mounts the file system of a volume; see volumes_dir.h. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "core/base/ip.h"
#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/mount/volumes_dir.h"

#define SPREAD (MS_PRIVATE | MS_SHARED | MS_SLAVE | MS_UNBINDABLE)

/* Options that are flags of mount(2). The others are for the file system. */
static const struct {
	const char *name;
	unsigned long set, clear;
} flags[] = {
	{ "defaults", 0, 0 },
	{ "_netdev", 0, 0 }, /* these two are for fstab(5) */
	{ "nofail", 0, 0 },
	{ "ro", MS_RDONLY, 0 },
	{ "rw", 0, MS_RDONLY },
	{ "nosuid", MS_NOSUID, 0 },
	{ "suid", 0, MS_NOSUID },
	{ "nodev", MS_NODEV, 0 },
	{ "dev", 0, MS_NODEV },
	{ "noexec", MS_NOEXEC, 0 },
	{ "exec", 0, MS_NOEXEC },
	{ "sync", MS_SYNCHRONOUS, 0 },
	{ "async", 0, MS_SYNCHRONOUS },
	{ "dirsync", MS_DIRSYNC, 0 },
	{ "noatime", MS_NOATIME, 0 },
	{ "atime", 0, MS_NOATIME },
	{ "nodiratime", MS_NODIRATIME, 0 },
	{ "diratime", 0, MS_NODIRATIME },
	{ "relatime", MS_RELATIME, 0 },
	{ "norelatime", 0, MS_RELATIME },
	{ "strictatime", MS_STRICTATIME, 0 },
	{ "nostrictatime", 0, MS_STRICTATIME },
	{ "bind", MS_BIND, 0 },
	{ "rbind", MS_BIND | MS_REC, 0 },
	{ "private", MS_PRIVATE, 0 },
	{ "rprivate", MS_PRIVATE, 0 },
	{ "shared", MS_SHARED, 0 },
	{ "rshared", MS_SHARED, 0 },
	{ "slave", MS_SLAVE, 0 },
	{ "rslave", MS_SLAVE, 0 },
};

static bool
read_flag(const char *word, unsigned long *to)
{
	for (size_t i = 0; i < ARRAY_LEN(flags); i++) {
		if (!str_eq(word, flags[i].name))
			continue;
		*to = (*to | flags[i].set) & ~flags[i].clear;
		return true;
	}
	return false;
}

/* The kernel resolves no names; mount.nfs(8) and mount.cifs(8) do it for
 * mount(8). */
static int
add_address(struct volume_mount_call *w, const char *host, resolve_fn *resolve,
	    struct arena *a, struct err *e)
{
	struct ip ip;
	int r = ip_parse(host, &ip) ? 0 : resolve(host, a, &host, e);

	if (r == 0)
		buf_printf(&w->data, "%saddr=%s", w->data.len ? "," : "", host);
	return r;
}

static bool
is_smb(const char *type)
{
	return str_eq(type, "cifs") || str_eq(type, "smb3");
}

/* In an SMB password, the kernel reads two commas as one. */
static size_t
word_len(const char *type, const char *words)
{
	size_t len = strcspn(words, ",");

	while (is_smb(type) && str_starts(words, "pass") &&
	       str_starts(words + len, ",,"))
		len += 2 + strcspn(words + len + 2, ",");
	return len;
}

/* Returns the host of "//HOST/SHARE" or "HOST:/PATH"; "" if there is none. */
static const char *
server_of(const struct volume_mount_call *w, struct arena *a)
{
	const char *device = str_or(w->device, "");
	const char *end = strstr(device, ":/");

	if (is_smb(w->type) && str_starts(device, "//"))
		return arena_strndup(a, device + 2, strcspn(device + 2, "/"));
	if (end == NULL || is_smb(w->type))
		return "";
	if (device[0] == '[')
		return arena_strndup(a, device + 1, strcspn(device + 1, "]"));
	return arena_strndup(a, device, (size_t)(end - device));
}

int
volume_mount_read(const struct kvs *options, resolve_fn *resolve,
		  struct volume_mount_call *w, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *words = str_or(kvs_get(options, "o"), "");
	bool remote, known = false;
	int r = 0;

	w->device = kvs_get(options, "device");
	w->type = str_or(kvs_get(options, "type"), "");
	remote = is_smb(w->type) || str_starts(w->type, "nfs");
	while (r == 0 && *words != '\0') {
		size_t len = word_len(w->type, words);
		const char *word = arena_strndup(&a, words, len);

		words += len + (words[len] == ',');
		if (remote && str_starts(word, "addr=")) {
			r = add_address(w, word + 5, resolve, &a, e);
			known = true;
		} else if (is_smb(w->type) &&
			   str_starts(word, "credentials=")) {
			r = err_set(
				e, -EINVAL,
				"cannot mount %s: credentials files are not "
				"supported: use username= and password=",
				w->device);
		} else if (len > 0 && !read_flag(word, &w->flags)) {
			buf_printf(&w->data, "%s%s", w->data.len ? "," : "",
				   word);
		}
	}
	if (r == 0 && remote && !known && !str_empty(server_of(w, &a)))
		r = add_address(w, server_of(w, &a), resolve, &a, e);
	return r;
}

/* A bind mount gets its flags only with a second call. The options may have a
 * password, so the message leaves them out. */
static int
mount_it(struct volume_mount_call *w, const char *at, struct err *e)
{
	unsigned long plain = w->flags & ~(unsigned long)SPREAD;
	unsigned long spread = w->flags & SPREAD;
	int r = mount(w->device, at, w->type, plain, buf_cstr(&w->data));

	if (r == 0 && (plain & MS_BIND) && (plain & ~(MS_BIND | MS_REC)))
		r = mount(NULL, at, NULL, plain | MS_REMOUNT, NULL);
	if (r == 0 && spread != 0)
		r = mount(NULL, at, NULL, spread, NULL);
	if (r == 0)
		return 0;
	r = -errno;
	if (r == -ENODEV)
		return err_set(e, r,
			       "cannot mount %s: this kernel does not support "
			       "the file system \"%s\"",
			       w->device, w->type);
	return err_set(e, r, "cannot mount %s of type \"%s\": %s", w->device,
		       w->type, strerror(-r));
}

static bool
is_mounted(const char *at)
{
	struct statx st;

	return statx(AT_FDCWD, at, AT_STATX_DONT_SYNC | AT_SYMLINK_NOFOLLOW, 0,
		     &st) == 0 &&
	       (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

int
volume_mount(const char *dir, const struct kvs *options, resolve_fn *resolve,
	     struct err *e)
{
	struct volume_mount_call w = { 0 };
	char at[PATH_MAX];
	int r = fs_path(at, sizeof(at), e, "%s/_data", dir);

	if (r < 0 || is_mounted(at))
		return r;
	r = volume_mount_read(options, resolve, &w, e);
	if (r == 0)
		r = mount_it(&w, at, e);
	if (r < 0)
		volume_unmount(dir); /* its flags may be missing */
	buf_fini(&w.data);
	return r;
}

void
volume_unmount(const char *dir)
{
	char at[PATH_MAX];
	struct err e;

	if (fs_path(at, sizeof(at), &e, "%s/_data", dir) == 0 && is_mounted(at))
		(void)umount2(at, MNT_DETACH | UMOUNT_NOFOLLOW);
}

bool
volume_binds(const struct kvs *options)
{
	const char *words = str_or(kvs_get(options, "o"), "");
	owned(arena_fini) struct arena a = { 0 };
	unsigned long all = 0;

	while (*words != '\0') {
		size_t len = strcspn(words, ",");

		(void)read_flag(arena_strndup(&a, words, len), &all);
		words += len + (words[len] == ',');
	}
	return (all & MS_BIND) != 0;
}
