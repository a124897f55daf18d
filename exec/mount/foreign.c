/* foreign.c - see foreign.h. */
#include "exec/mount/foreign.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/protocol/volume.h"
#include "exec/os/fs.h"
#include "exec/os/mounts.h"

#define HEX "0123456789abcdef"
#define DOCKER_ID_LEN 64 /* of containers, and of volumes without a name */
#define DOCKER_ID_SHOWN 12

/* Returns "" if there is no such file. *ret_len may be NULL. */
static const char *
read_text(int dir, const char *name, struct arena *a, size_t *ret_len)
{
	owned(buf_fini) struct buf text = { 0 };
	own_fd int fd = openat(dir, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct err ignored;

	if (fd >= 0)
		(void)fs_read_fd(fd, MOUNTS_BYTES_MAX, &text, &ignored);
	if (ret_len != NULL)
		*ret_len = text.len;
	return arena_dup(a, buf_cstr(&text), text.len + 1);
}

/* ---- Docker's volumes ---------------------------------------------------- */

struct docker_config {
	const char *root, *old_root;
};

/* clang-format off */
#define THIS struct docker_config
LOCAL_TYPE(docker_config, "DockerConfig",
	STRING(root, "data-root", 1, 0),
	STRING(old_root, "graph", 2, 0));
#undef THIS
/* clang-format on */

/* Docker from a package, and from a snap. */
static const struct {
	const char *config, *root;
} dockers[] = {
	{ "/etc/docker/daemon.json", "/var/lib/docker" },
	{ "/var/snap/docker/current/config/daemon.json",
	  "/var/snap/docker/common/var-lib-docker" },
};

static const char *
configured_root(const char *path, const char *otherwise, struct arena *a)
{
	const char *text = read_text(AT_FDCWD, path, a, NULL);
	struct docker_config c;
	struct err ignored;

	if (*text == '\0' || model_json_read(&docker_config_type, text,
					     strlen(text), a, &c, &ignored) < 0)
		return otherwise;
	return str_or(c.root, str_or(c.old_root, otherwise));
}

/* Returns the --data-root of the dockerd that runs, or NULL. */
static const char *
flagged_root(struct arena *a)
{
	const char *pid = read_text(AT_FDCWD, "/run/docker.pid", a, NULL);
	size_t len;
	const char *all = read_text(
		AT_FDCWD,
		arena_printf(a, "/proc/%ld/cmdline", strtol(pid, NULL, 10)), a,
		&len);

	for (const char *w = all; w < all + len; w += strlen(w) + 1) {
		if (str_starts(w, "--data-root="))
			return strchr(w, '=') + 1;
		if (str_eq(w, "--data-root") && w + strlen(w) < all + len)
			return w + strlen(w) + 1;
	}
	return NULL;
}

static void
list_volumes(const char *path, struct arena *a, struct volume_report *ret)
{
	DIR *dir = fs_open_dir(AT_FDCWD, path);
	const struct dirent *d;

	ret->has_docker |= dir != NULL;
	while (dir != NULL && ret->docker_volumes.count < VOLUME_FACTS_MAX &&
	       (d = readdir(dir)) != NULL) {
		const char *data = arena_printf(a, "%s/_data", d->d_name);

		if (volume_name_valid(d->d_name) &&
		    strspn(d->d_name, HEX) != DOCKER_ID_LEN &&
		    faccessat(dirfd(dir), data, F_OK, 0) == 0 &&
		    !fs_is_empty(dirfd(dir), data))
			strings_add(&ret->docker_volumes, a,
				    arena_strdup(a, d->d_name));
	}
	if (dir != NULL)
		closedir(dir);
}

/* With userns-remap, Docker uses a folder UID.GID in its root. */
static void
add_root(const char *root, struct arena *a, struct strings *ret)
{
	const char *path = arena_printf(a, "%s/volumes", root);
	DIR *dir = fs_open_dir(AT_FDCWD, root);
	const struct dirent *d;

	if (fs_exists(path))
		strings_add(ret, a, path);
	while (dir != NULL && (d = readdir(dir)) != NULL) {
		path = arena_printf(a, "%s/%s/volumes", root, d->d_name);
		if (strspn(d->d_name, "0123456789") > 0 && fs_exists(path))
			strings_add(ret, a, path);
	}
	if (dir != NULL)
		closedir(dir);
}

/* Returns the directories of volumes that exist. */
static struct strings
find_dockers(struct arena *a)
{
	struct strings all = { 0 };

	for (size_t i = 0; i <= ARRAY_LEN(dockers); i++) {
		const char *root =
			i == ARRAY_LEN(dockers)
				? flagged_root(a)
				: configured_root(dockers[i].config,
						  dockers[i].root, a);

		if (root != NULL)
			add_root(root, a, &all);
	}
	return all;
}

bool
foreign_has_docker(void)
{
	owned(arena_fini) struct arena a = { 0 };

	return find_dockers(&a).count > 0;
}

void
foreign_list_volumes(struct arena *a, struct volume_report *ret)
{
	const struct strings all = find_dockers(a);

	for (uint32_t i = 0; i < all.count; i++)
		list_volumes(all.v[i], a, ret);
}

/* ---- writers ------------------------------------------------------------- */

/* The cgroup of a task is named after its ID, below any parent. */
static bool
is_task(const char *cgroups, struct arena *a)
{
	for (const char *at = cgroups; (at = strchr(at, '/')) != NULL;) {
		at++;
		if (id_valid(arena_strndup(a, at, strcspn(at, "/\n"))))
			return true;
	}
	return false;
}

static bool
writes_on(int process, const char *mount_id, struct arena *a)
{
	const char *line = arena_printf(a, "\nmnt_id:\t%s\n", mount_id);
	DIR *fds = fs_open_dir(process, "fd");
	const struct dirent *d;
	bool found = false;
	struct stat st;

	/* The mode of such a link is that with which the file was opened. */
	while (fds != NULL && !found && (d = readdir(fds)) != NULL)
		found = fstatat(dirfd(fds), d->d_name, &st,
				AT_SYMLINK_NOFOLLOW) == 0 &&
			S_ISLNK(st.st_mode) && (st.st_mode & S_IWUSR) != 0 &&
			strstr(read_text(
				       process,
				       arena_printf(a, "fdinfo/%s", d->d_name),
				       a, NULL),
			       line) != NULL;
	if (fds != NULL)
		closedir(fds);
	return found;
}

/* Returns NULL unless it is in a foreign container. That has another root than
 * the host, unlike a service of systemd with mounts of its own. */
static const char *
foreign_mounts(int process, const char *own_root, struct arena *a)
{
	owned(arena_fini) struct arena own = { 0 };
	const char *mounts;

	if (is_task(read_text(process, "cgroup", &own, NULL), &own))
		return NULL;
	mounts = read_text(process, "mountinfo", &own, NULL);
	return str_empty(mounts) || str_eq(mounts_root(mounts, &own), own_root)
		       ? NULL
		       : arena_strdup(a, mounts);
}

static int
open_process(const char *pid, struct arena *a)
{
	return open(arena_printf(a, "/proc/%s", pid),
		    O_PATH | O_DIRECTORY | O_CLOEXEC);
}

/* spaces has the results by mount namespace, which only root can see. */
static const char *
mounts_of(const char *pid, const char *own_root, struct kvs *spaces,
	  struct arena *a)
{
	own_fd int process = open_process(pid, a);
	char space[64] = "";
	const char *mounts;

	if (readlinkat(process, "ns/mnt", space, sizeof(space) - 1) <= 0)
		return foreign_mounts(process, own_root, a);
	if (kvs_get(spaces, space) != NULL)
		return kvs_get(spaces, space);
	mounts = foreign_mounts(process, own_root, a);
	*array_push(spaces, a) =
		(struct kv){ arena_strdup(a, space), str_or(mounts, "") };
	return mounts;
}

struct foreign_processes
foreign_find(struct arena *a)
{
	struct foreign_processes all = { .own_mounts = mounts_read(a) };
	const char *own_root = mounts_root(all.own_mounts, a);
	DIR *proc = opendir("/proc");
	struct kvs spaces = { 0 };
	const struct dirent *d;
	uint64_t pid;

	while (proc != NULL && (d = readdir(proc)) != NULL) {
		const char *mounts =
			str_to_u64(d->d_name, &pid)
				? mounts_of(d->d_name, own_root, &spaces, a)
				: NULL;

		if (!str_empty(mounts))
			*array_push(&all.mounts, a) =
				(struct kv){ arena_strdup(a, d->d_name),
					     mounts };
	}
	if (proc != NULL)
		closedir(proc);
	return all;
}

static const char *
describe(int process, const char *pid, struct arena *a)
{
	const char *at = read_text(process, "cgroup", a, NULL);
	const char *name = read_text(process, "comm", a, NULL);
	const int len = (int)str_utf8_whole(name, strcspn(name, "\n"));

	while (*at != '\0' && strspn(at, HEX) != DOCKER_ID_LEN)
		at++;
	if (*at == '\0')
		return arena_printf(a, "the container of process %s (%.*s)",
				    pid, len, name);
	return arena_printf(a, "container %.*s (%.*s)", DOCKER_ID_SHOWN, at,
			    len, name);
}

static const char *
writer_named(const struct kv *p, const char *source, enum foreign_use use,
	     struct arena *a)
{
	owned(arena_fini) struct arena own = { 0 };
	const struct strings ids = mounts_writable(p->value, source, &own);
	own_fd int process = ids.count > 0 ? open_process(p->key, &own) : -1;

	for (uint32_t i = 0; process >= 0 && i < ids.count; i++)
		if (use == FOREIGN_MAY_WRITE ||
		    writes_on(process, ids.v[i], &own))
			return describe(process, p->key, a);
	return NULL;
}

const char *
foreign_writer(const struct foreign_processes *all, const char *path,
	       enum foreign_use use, struct arena *a)
{
	const char *source = NULL, *found = NULL;
	char real[PATH_MAX];

	if (all->mounts.count > 0 && realpath(path, real) != NULL)
		source = mounts_source(all->own_mounts, real, a);
	for (uint32_t i = 0;
	     source != NULL && found == NULL && i < all->mounts.count; i++)
		found = writer_named(&all->mounts.v[i], source, use, a);
	return found;
}
