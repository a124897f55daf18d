/* kept.c - see kept.h. */
#include "exec/log/kept.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "exec/log/files.h"
#include "exec/os/fs.h"

#define PIECE 65536
#define LINK_TRIES 3
#define LISTED_MAX (4 * KEPT_LOGS_MAX)

/* Without a service, returns the directory of all services. Returns false if
 * the path is too long. */
static bool
dir_of(const char *root, const char *service, char ret[PATH_MAX])
{
	struct err e;

	return fs_path(ret, PATH_MAX, &e, "%s/logs/%s", root,
		       service != NULL ? service : "") == 0;
}

static int
path_of(const char *root, const char *service, const struct kept_log *k,
	char ret[PATH_MAX], struct err *e)
{
	char name[KEPT_LOG_NAME_MAX];

	kept_log_name(k, name);
	return fs_path(ret, PATH_MAX, e, "%s/logs/%s/%s", root, service, name);
}

/* ---- adding -------------------------------------------------------------- */

static void
count_line(struct kept_log *k, const struct log_line *line)
{
	if (k->lines++ == 0)
		k->first_ns = k->last_ns = line->time_ns;
	if (line->time_ns < k->first_ns)
		k->first_ns = line->time_ns;
	if (line->time_ns > k->last_ns)
		k->last_ns = line->time_ns;
}

static bool
put_text(gzFile z, struct buf *text)
{
	bool ok = text->len == 0 ||
		  gzwrite(z, text->p, (unsigned)text->len) == (int)text->len;

	buf_clear(text);
	return ok;
}

/* The lowest level is four times as fast, and logs shrink nearly as much. The
 * sync keeps a power cut from leaving an empty file in place of the log. */
static int
pack(struct log_reader *from, int to, struct kept_log *k)
{
	owned(buf_fini) struct buf text = { 0 };
	int copy = fcntl(to, F_DUPFD_CLOEXEC, 0);
	gzFile z = copy >= 0 ? gzdopen(copy, "wb1") : NULL;
	struct log_line line;
	bool ok = true;

	if (z == NULL) {
		fs_closep(&copy);
		return -ENOMEM;
	}
	while (ok && log_reader_next(from, &line)) {
		count_line(k, &line);
		log_line_write(&line, &text);
		if (text.len >= PIECE)
			ok = put_text(z, &text);
	}
	ok = ok && put_text(z, &text);
	if (gzclose(z) != Z_OK || !ok || (k->lines > 0 && fsync(to) < 0))
		return errno > 0 ? -errno : -EIO;
	return 0;
}

/* kept_expire() removes empty directories, and may do so at this moment. */
static int
give_name(int fd, const char *root, const char *service,
	  const struct kept_log *k, struct err *e)
{
	char all[PATH_MAX], dir[PATH_MAX], from[32], to[PATH_MAX];
	int r = path_of(root, service, k, to, e);

	if (r < 0 || !dir_of(root, NULL, all) || !dir_of(root, service, dir))
		return r;
	snprintf(from, sizeof(from), "/proc/self/fd/%d", fd);
	for (int i = 0; i < LINK_TRIES; i++) {
		(void)mkdir(all, 0700); /* a failure shows below */
		(void)mkdir(dir, 0700);
		if (linkat(AT_FDCWD, from, AT_FDCWD, to, AT_SYMLINK_FOLLOW) ==
			    0 ||
		    errno == EEXIST)
			return 0;
	}
	return err_set(e, -errno, "cannot make %s: %s", to, strerror(errno));
}

/* ROOT/logs may be a file system of its own, but it exists only while it has
 * logs. */
static int
open_nameless(const char *root)
{
	const int flags = O_TMPFILE | O_WRONLY | O_CLOEXEC;
	char all[PATH_MAX];
	int fd = dir_of(root, NULL, all) ? open(all, flags, 0600) : -1;

	return fd >= 0 ? fd : open(root, flags, 0600);
}

static int
keep(struct log_reader *from, const char *root, const char *service,
     struct kept_log *k, struct err *e)
{
	own_fd int fd = open_nameless(root);
	int r = fd < 0 ? -errno : pack(from, fd, k);

	if (r < 0)
		return err_set(e, r, "cannot write to %s: %s", root,
			       strerror(-r));
	return k->lines > 0 ? give_name(fd, root, service, k, e) : 0;
}

/* The current file is deleted first, so that a second attempt after a crash
 * does not keep the remains of the rotated files. */
int
kept_add(const char *root, const char *service, const struct kept_log *task,
	 struct err *e)
{
	struct kept_log k = *task;
	struct log_reader *from;
	char path[PATH_MAX];
	int r;

	log_files_path(root, task->task_id, path);
	if (!kept_logs_is_service(service) || !fs_exists(path))
		return 0;
	r = log_reader_open_last(path, KEPT_LOG_BYTES_MAX, &from, e);
	if (r < 0)
		return r;
	r = keep(from, root, service, &k, e);
	log_reader_close(from);
	if (r == 0)
		(void)unlink(path); /* the caller removes the directory */
	return r;
}

/* ---- reading ------------------------------------------------------------- */

void
kept_list(const char *root, const char *service, struct kept_list *ret)
{
	char path[PATH_MAX];
	DIR *dir = kept_logs_is_service(service) && dir_of(root, service, path)
			   ? fs_open_dir(AT_FDCWD, path)
			   : NULL;
	const struct dirent *d;
	struct kept_log k;

	if (dir == NULL)
		return;
	while (ret->count < LISTED_MAX && (d = readdir(dir)) != NULL) {
		if (!kept_log_parse(d->d_name, &k))
			continue;
		ret->v = mem_grow(ret->v, ret->count, &ret->cap, sizeof(k));
		ret->v[ret->count++] = k;
	}
	closedir(dir);
}

void
kept_list_fini(struct kept_list *l)
{
	mem_free(l->v);
	*l = (struct kept_list){ 0 };
}

int
kept_open(const char *root, const char *service, const struct kept_log *k,
	  struct log_reader **ret, struct err *e)
{
	char path[PATH_MAX];
	int r = path_of(root, service, k, path, e);

	return r < 0 ? r : log_reader_open_packed(path, ret, e);
}

/* ---- deleting ------------------------------------------------------------ */

bool
kept_any(const char *root)
{
	char path[PATH_MAX];

	return dir_of(root, NULL, path) && fs_exists(path);
}

/* Appends the logs of a service with their sizes and ages. */
static void
measure(const char *root, const char *service, uint32_t number,
	struct kept_list *all)
{
	size_t from = all->count;
	char path[PATH_MAX];
	struct stat st;
	struct err e;

	kept_list(root, service, all);
	for (size_t i = from; i < all->count; i++) {
		struct kept_log *k = &all->v[i];

		k->service = number;
		if (path_of(root, service, k, path, &e) < 0 ||
		    lstat(path, &st) < 0)
			continue; /* it counts as too old */
		k->bytes = (uint64_t)st.st_blocks * 512;
		k->kept_s = st.st_mtim.tv_sec;
	}
}

static struct strings
list_services(const char *top, struct arena *a)
{
	DIR *dir = fs_open_dir(AT_FDCWD, top);
	struct strings found = { 0 };
	const struct dirent *d;

	if (dir == NULL)
		return found;
	while ((d = readdir(dir)) != NULL)
		if (kept_logs_is_service(d->d_name))
			*array_push(&found, a) = arena_strdup(a, d->d_name);
	closedir(dir);
	return found;
}

uint64_t
kept_expire(const char *root, const struct disk_space *disk, int64_t now_s)
{
	owned(kept_list_fini) struct kept_list all = { 0 };
	owned(arena_fini) struct arena a = { 0 };
	char top[PATH_MAX], path[PATH_MAX];
	struct strings services;
	uint64_t freed = 0;
	size_t gone;
	struct err e;

	if (!dir_of(root, NULL, top))
		return 0;
	services = list_services(top, &a);
	for (uint32_t i = 0; i < services.count; i++)
		measure(root, services.v[i], i, &all);
	gone = kept_logs_expire(disk, now_s, all.v, all.count);
	check(gone <= all.count);
	for (size_t i = 0; i < gone; i++)
		if (path_of(root, services.v[all.v[i].service], &all.v[i], path,
			    &e) == 0 &&
		    unlink(path) == 0)
			freed += all.v[i].bytes;
	for (uint32_t i = 0; i < services.count; i++)
		if (dir_of(root, services.v[i], path))
			(void)rmdir(path); /* if it is empty */
	(void)rmdir(top);
	return freed;
}

int
kept_remove_all(const char *root, struct err *e)
{
	char path[PATH_MAX];
	int r = fs_path(path, sizeof(path), e, "%s/logs", root);

	return r < 0 ? r : fs_remove_tree(path, e);
}
