/* scratch.c - measures the containers' own files for core/evict/evict.h. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "core/base/map.h"
#include "core/evict/evict.h"
#include "exec/host/host.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/fs.h"
#include "net/daemon/api/dir_size.h"
#include "net/daemon/call/calls.h"

#define CGROUPS_BYTES_MAX 65536

/* Returns the container of the process in that folder of /proc, or NULL. */
static struct scratch *
container_of_process(struct scratches *found, const char *dir, struct arena *a)
{
	owned(buf_fini) struct buf groups = { 0 };
	struct err ignored;

	if (fs_read(arena_printf(a, "%s/cgroup", dir), CGROUPS_BYTES_MAX,
		    &groups, &ignored) < 0)
		return NULL;
	for (uint32_t i = 0; i < found->all.count; i++)
		if (strstr(buf_cstr(&groups), found->all.v[i].task_id) != NULL)
			return &found->all.v[i];
	return NULL;
}

/* A deleted file takes room while it is open, like a log after its rotation. */
static void
add_deleted(const char *dir, struct map *seen, struct scratch *to,
	    struct arena *a)
{
	DIR *all = fs_open_dir(AT_FDCWD, arena_printf(a, "%s/fd", dir));

	for (const struct dirent *it;
	     all != NULL && (it = readdir(all)) != NULL;) {
		own_fd int fd =
			openat(dirfd(all), it->d_name, O_PATH | O_CLOEXEC);
		struct statfs fs;
		struct stat st;
		const char *key;

		if (fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode) ||
		    st.st_nlink > 0 || fstatfs(fd, &fs) < 0 ||
		    fs.f_type != OVERLAYFS_SUPER_MAGIC)
			continue;
		key = arena_printf(a, "%s %llu", to->task_id,
				   (unsigned long long)st.st_ino);
		if (map_get(seen, key) == NULL)
			to->bytes += (uint64_t)st.st_blocks * 512;
		(void)map_put(seen, key, to);
	}
	if (all != NULL)
		closedir(all);
}

static void
add_open_files(struct scratches *found, struct arena *a)
{
	DIR *all = found->all.count > 0 ? opendir("/proc") : NULL;
	struct map seen;

	if (all == NULL)
		return;
	map_init(&seen, 0);
	for (const struct dirent *it; (it = readdir(all)) != NULL;) {
		const char *dir = arena_printf(a, "/proc/%s", it->d_name);
		struct scratch *of = container_of_process(found, dir, a);

		if (of != NULL)
			add_deleted(dir, &seen, of, a);
	}
	map_fini(&seen);
	closedir(all);
}

int
scratch_run(const struct call_run *x, struct err *e)
{
	struct scratches *found = x->result;

	*found = *(const struct scratches *)x->request;
	for (uint32_t i = 0; i < found->all.count; i++) {
		struct scratch *it = &found->all.v[i];
		const struct tree_measure m = volumes_measure(
			dir_size_container(found->root, it->task_id, x->a));

		it->bytes = m.disk_bytes;
		it->inodes = m.inodes;
	}
	add_open_files(found, x->a);
	return host_disk_space(found->root, &found->space)
		       ? 0
		       : err_set(e, -EIO, "cannot measure the disk of %s",
				 found->root);
}
