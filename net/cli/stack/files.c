/* files.c - see files.h. */
#include "net/cli/stack/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <sys/mman.h>

#include "core/base/str.h"
#include "core/model/text.h"
#include "exec/os/fs.h"
#include "core/model/disk_space.h"
#include "exec/host/host.h"

/* git puts this into the archive's first header, with the commit's ID. */
#define COMMIT_MARK "comment="
#define HEAD_BYTES 1024
#define COMMIT_SHOWN 7
#define SPARE_BYTES_MAX (UINT64_C(16) << 30)

/* ---- scratch files ------------------------------------------------------- */

const char *
files_scratch_folder(void)
{
	return str_or(getenv("TMPDIR"), "/var/tmp");
}

int
files_open_scratch(struct arena *a, struct err *e)
{
	const char *folder = files_scratch_folder();
	char *path;
	int fd;

	path = arena_printf(a, "%s/swarm-build-XXXXXX", folder);
	fd = mkostemp(path, O_CLOEXEC);
	if (fd < 0)
		return err_set(e, -errno,
			       "cannot write to %s: %s; set TMPDIR to another "
			       "folder",
			       folder, strerror(errno));
	(void)unlink(path); /* the folder was just written to */
	return fd;
}

static struct tar_spare spare; /* until an archive takes it */

/* The file takes space only where it is written. Without it, only a project
 * that needs its large files fails. */
void
files_prepare_archive(void)
{
	owned(arena_fini) struct arena a = { 0 };
	struct disk_space disk;
	struct err ignored;
	own_fd int fd = spare.p == NULL ? files_open_scratch(&a, &ignored) : -1;
	uint64_t size;
	void *p;

	if (fd < 0 || !host_disk_space(files_scratch_folder(), &disk))
		return;
	size = min_u64(disk_share(&disk, 0).free_bytes, SPARE_BYTES_MAX);
	p = ftruncate(fd, (off_t)size) == 0
		    ? mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd,
			   0)
		    : MAP_FAILED;
	if (p != MAP_FAILED)
		spare = (struct tar_spare){ p, size };
}

/* ---- an archive ---------------------------------------------------------- */

struct source {
	int fd;
	struct buf head;
};

static int
read_source(void *ctx, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	struct source *s = ctx;
	const int r = decompress_read_fd(&s->fd, p, cap, ret_len, e);

	if (r == 0)
		buf_put(&s->head, p,
			min_u64(*ret_len, HEAD_BYTES - s->head.len));
	return r;
}

static const char *
commit_in(struct buf *head, struct arena *a)
{
	const char *text = buf_cstr(head);
	const char *at =
		head->len == HEAD_BYTES && str_eq(text, "pax_global_header")
			? strstr(text + HEAD_BYTES / 2, COMMIT_MARK)
			: NULL;

	at = at != NULL ? at + strlen(COMMIT_MARK) : "";
	return strspn(at, "0123456789abcdef") >= COMMIT_SHOWN
		       ? arena_strndup(a, at, COMMIT_SHOWN)
		       : NULL;
}

int
files_read_archive(struct cli *cli, const char *path, struct files_archive *ret,
		   struct err *e)
{
	const bool is_stdin = str_eq(path, "-");
	own_fd int fd = is_stdin ? -1 : open(path, O_RDONLY | O_CLOEXEC);
	struct source s = { is_stdin ? cli->in_fd : fd, { .secret = true } };
	int r;

	if (s.fd < 0)
		return err_set(e, -errno, "cannot open the archive %s: %s",
			       path, strerror(errno));
	if (is_stdin && cli->in_tty)
		return err_set(e, -EINVAL,
			       "--archive - reads a tar, but standard input is "
			       "a terminal: pipe \"git archive HEAD\" into it, "
			       "and run ssh without -t");
	files_prepare_archive();
	r = tar_tree_read(read_source, &s, spare, &ret->tree, e);
	spare = (struct tar_spare){ 0 };
	ret->commit = commit_in(&s.head, &cli->arena);
	buf_fini(&s.head);
	return r < 0 ? err_wrap(e, r, "cannot read the archive") : 0;
}

static bool
is_of_project(const char *name)
{
	return !str_eq(name, ".") && !str_eq(name, "..") &&
	       !str_eq(name, ".DS_Store") && !str_eq(name, "__MACOSX") &&
	       !str_starts(name, "._");
}

/* Returns NULL unless the top has one folder, and nothing else. */
static const struct tar_node *
only_folder(const struct tar_tree *t)
{
	const struct tar_node *only = NULL;
	unsigned count = 0;

	for (const struct tar_node *n = tar_tree_top(t)->in; n != NULL;
	     n = n->next)
		if (is_of_project(n->name) && !str_eq(n->name, ".git") &&
		    count++ == 0)
			only = n;
	return count == 1 && S_ISDIR(only->mode) ? only : NULL;
}

void
files_unwrap(struct tar_tree *t)
{
	for (const struct tar_node *n; (n = only_folder(t)) != NULL;)
		tar_tree_descend(t, n);
}

static int
find(const struct tar_tree *t, const char *path, enum tar_last_link last,
     const struct tar_node **ret)
{
	if (path[0] != '/')
		return tar_tree_find(t, path, last, ret);
	return path_is_within(path, FILES_FOLDER)
		       ? tar_tree_find(t, path + strlen(FILES_FOLDER), last,
				       ret)
		       : -EXDEV;
}

const char *
files_data(const struct tar_tree *t, const char *path)
{
	const struct tar_node *n;

	return find(t, path, TAR_FOLLOW, &n) == 0 ? (const char *)n->data.p
						  : NULL;
}

/* ---- both kinds ---------------------------------------------------------- */

int
files_stat(const struct tar_tree *t, const char *path, enum tar_last_link last,
	   struct stat *ret)
{
	const struct tar_node *n;
	int r;

	if (t == NULL)
		return (last == TAR_FOLLOW ? stat : lstat)(path, ret) < 0
			       ? -errno
			       : 0;
	r = find(t, path, last, &n);
	if (r == 0)
		*ret = (struct stat){ .st_mode = n->mode & ~(mode_t)S_ISUID,
				      /* Hard links share their data. */
				      .st_ino = (uintptr_t)n->data.p,
				      .st_nlink = n->data.len > 0 ? 2 : 1,
				      .st_uid = geteuid(),
				      .st_mtim = n->mtime,
				      .st_size = (off_t)min_u64(n->size,
								INT64_MAX) };
	return r;
}

static int
list_here(const char *path, struct arena *a, struct strings *ret)
{
	DIR *dir = opendir(path);
	const struct dirent *d;

	if (dir == NULL)
		return -errno;
	while ((d = readdir(dir)) != NULL)
		if (is_of_project(d->d_name))
			*array_push(ret, a) = arena_strdup(a, d->d_name);
	(void)closedir(dir);
	return 0;
}

int
files_list(const struct tar_tree *t, const char *path, struct arena *a,
	   struct strings *ret)
{
	const struct tar_node *folder = NULL;
	struct strings all = { 0 };
	const int r = t != NULL ? find(t, path, TAR_FOLLOW, &folder)
				: list_here(path, a, &all);

	if (r < 0 || (folder != NULL && !S_ISDIR(folder->mode)))
		return r ?: -ENOTDIR;
	for (const struct tar_node *n = folder != NULL ? folder->in : NULL;
	     n != NULL; n = n->next)
		if (is_of_project(n->name))
			*array_push(&all, a) = n->name;
	if (all.count > 1)
		qsort(all.v, all.count, sizeof(*all.v), str_cmp_at);
	*ret = all;
	return 0;
}

static int
read_here(const char *path, enum tar_last_link last, size_t max,
	  struct buf *ret)
{
	struct err ignored;
	ssize_t len;

	if (last == TAR_FOLLOW)
		return fs_read(path, max, ret, &ignored);
	len = readlink(path, buf_room(ret, max), max);
	if (len < 0 || (size_t)len == max)
		return len < 0 ? -errno : -ENAMETOOLONG;
	ret->len += (size_t)len;
	return 0;
}

int
files_read(const struct tar_tree *t, const char *path, enum tar_last_link last,
	   size_t max, struct buf *ret)
{
	const struct tar_node *n;
	int r;

	if (t == NULL)
		return read_here(path, last, max, ret);
	r = find(t, path, last, &n);
	if (r < 0 || S_ISDIR(n->mode))
		return r ?: -EISDIR;
	if (n->data.p == NULL || n->data.len >= max)
		return -EFBIG;
	buf_put(ret, n->data.p, n->data.len);
	return 0;
}
