/* checkout.c - see checkout.h. */
#include "net/cli/stack/checkout.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/hash.h"
#include "core/base/map.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/text.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "net/cli/machine/contexts.h"

#define GIT_ANSWER_MAX (64U << 20)

/* Returns a number that survives a rename of the directory, but not a new clone
 * at the same path. Returns 0 if the file system has no birth times. */
static uint64_t
checkout_identify(const char *project)
{
	uint64_t parts[3];
	struct statx st;

	if (statx(AT_FDCWD, project, 0, STATX_INO | STATX_BTIME, &st) < 0 ||
	    (st.stx_mask & STATX_BTIME) == 0 || st.stx_btime.tv_sec == 0)
		return 0;
	parts[0] = st.stx_ino;
	parts[1] = (uint64_t)st.stx_btime.tv_sec;
	parts[2] = st.stx_btime.tv_nsec;
	return hash_add(HASH_BEGIN, parts, sizeof(parts));
}

/* ---- git ----------------------------------------------------------------- */

/* Returns git's exit status, or -1. input may be -1. */
static int
run_git(const char *dir, const char *const argv[], int input, struct buf *ret)
{
	own_fd int fd = memfd_create("git", MFD_CLOEXEC);
	struct err ignored;
	const pid_t pid = spawn(argv,
				&(struct spawn){ .fds = { input, fd, -1 },
						 .keeps_env = true,
						 .dir = dir },
				&ignored);
	const int status = pid < 0 ? -1 : spawn_wait(pid);

	if (lseek(fd, 0, SEEK_SET) < 0 ||
	    fs_read_fd(fd, GIT_ANSWER_MAX, ret, &ignored) < 0)
		return -1;
	return status;
}

const char *
checkout_commit(const char *dir, struct arena *a)
{
	const char *argv[] = {
		"git", "log", "-1", "--no-show-signature", "--format=%h %s",
		NULL
	};
	owned(buf_fini) struct buf text = { 0 };

	return run_git(dir, argv, -1, &text) == 0
		       ? arena_strdup(a, buf_cstr(&text))
		       : NULL;
}

/* Adds the paths that git has printed with -z to a set, and their directories.
 */
static void
add_paths(const char *project, struct buf *text, struct map *to,
	  struct arena *a)
{
	const char *all = buf_cstr(text);

	for (size_t at = 0; at < text->len; at += strlen(all + at) + 1) {
		const char *path = path_clean(
			arena_printf(a, "%s/%s", project, all + at), a);

		while (!str_empty(path) && map_put(to, path, to) == NULL)
			path = arena_strndup(
				a, path, (size_t)(strrchr(path, '/') - path));
	}
}

/* A fresh checkout may lack the submodules, so their files do not count. */
static bool
list_tracked(const char *project, const char *path, struct map *to,
	     struct arena *a)
{
	const char *argv[] = {
		"git", "--literal-pathspecs", "ls-files", "-z", "--", path, NULL
	};
	owned(buf_fini) struct buf text = { 0 };

	if (run_git(project, argv, -1, &text) != 0)
		return false;
	add_paths(project, &text, to, a);
	return true;
}

void
checkout_mark_origins(const char *project, const char *path,
		      struct parcel *files, struct arena *a)
{
	struct map tracked;

	map_init(&tracked, 0);
	files->has_git = list_tracked(project, path, &tracked, a);
	for (uint32_t i = 0; i < files->files.count; i++) {
		struct parcel_file *f = &files->files.v[i];

		f->origin = map_get(&tracked,
				    arena_printf(a, "%s%s", path, f->path))
				    ? PARCEL_ORIGIN_GIT
				    : PARCEL_ORIGIN_UNTRACKED;
	}
	map_fini(&tracked);
}

/* A file that is still in git's index was deleted without "git rm". */
static void
list_deleted(const char *project, const char *path, struct map *to,
	     struct arena *a)
{
	const char *argv[] = { "git",
			       "--literal-pathspecs",
			       "log",
			       "-z",
			       "--max-count=1000",
			       "--no-show-signature",
			       "--format=",
			       "--name-only",
			       "--no-renames",
			       "--diff-filter=D",
			       "--relative",
			       "--",
			       path,
			       NULL };
	owned(buf_fini) struct buf text = { 0 };

	if (list_tracked(project, path, to, a) &&
	    run_git(project, argv, -1, &text) == 0)
		add_paths(project, &text, to, a);
}

/* "git rm --cached" looks like a deletion, but such a file is then ignored. */
static struct strings
without_ignored(const char *project, const char *path,
		const struct strings *files, struct arena *a)
{
	const char *argv[] = { "git", "check-ignore", "-z", "--stdin", NULL };
	own_fd int input = memfd_create("paths", MFD_CLOEXEC);
	owned(buf_fini) struct buf names = { 0 }, text = { 0 };
	struct strings ret = strings_copy(files, a);
	int status;

	for (uint32_t i = 0; i < files->count; i++) {
		buf_printf(&names, "%s%s", path, files->v[i]);
		buf_putc(&names, '\0');
	}
	if (fs_write_all_at(input, names.p, names.len, 0) < 0)
		return (struct strings){ 0 };
	status = run_git(project, argv, input, &text);
	if (status != 0 && status != 1) /* 1: none is ignored */
		return (struct strings){ 0 };
	for (size_t at = 0; at < text.len; at += strlen(text.p + at) + 1)
		if (str_starts(buf_cstr(&text) + at, path))
			(void)strings_remove(&ret, text.p + at + strlen(path));
	return ret;
}

struct strings
checkout_find_deleted(const char *project, const char *path,
		      const struct strings *files, uint32_t max,
		      struct arena *a)
{
	struct strings found = { 0 };
	struct map deleted;

	map_init(&deleted, 0);
	list_deleted(project, path, &deleted, a);
	for (uint32_t i = 0; i < files->count; i++)
		if (map_get(&deleted,
			    arena_printf(a, "%s%s", path, files->v[i])))
			*array_push(&found, a) = files->v[i];
	map_fini(&deleted);
	return found.count > 0 && found.count <= max
		       ? without_ignored(project, path, &found, a)
		       : (struct strings){ 0 };
}

/* ---- fetched files ------------------------------------------------------- */

/* Returns NULL if the user has no configuration directory. */
static const char *
fetched_folder(struct arena *a)
{
	const char *folder = contexts_folder(a);

	return folder != NULL ? arena_printf(a, "%s/fetched", folder) : NULL;
}

static const char *
fetched_file(const char *project, struct arena *a)
{
	return arena_printf(
		a, "%s/%016llx", str_or(fetched_folder(a), "/-"),
		(unsigned long long)hash_add(checkout_identify(project),
					     project, strlen(project)));
}

/* Its paths are absolute. */
static struct parcel
read_list(const char *project, struct arena *a)
{
	owned(buf_fini) struct buf packed = { 0 };
	struct parcel ret = { 0 };
	struct err ignored;

	if (fs_read(fetched_file(project, a), PARCEL_INDEX_BYTES_MAX, &packed,
		    &ignored) == 0)
		(void)parcel_unpack_list(
			(struct bytes){ (const uint8_t *)packed.p, packed.len },
			a, &ret, &ignored);
	return ret;
}

struct parcel
checkout_read_fetched(const char *project, const char *path, struct arena *a)
{
	const struct parcel all = read_list(project, a);
	struct parcel ret = { 0 };

	for (uint32_t i = 0; i < all.files.count; i++) {
		struct parcel_file f = all.files.v[i];

		if (!path_is_within(f.path, path))
			continue;
		f.path += strlen(path);
		*array_push(&ret.files, a) = f;
	}
	seed_sort(&ret, a);
	return ret;
}

int
checkout_note_fetched(const char *project, const char *path,
		      const struct parcel *files, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf packed = { 0 };
	const struct parcel old = read_list(project, &a);
	struct parcel all = { 0 };

	for (uint32_t i = 0; i < files->files.count; i++) {
		struct parcel_file f = files->files.v[i];

		f.path = arena_printf(&a, "%s%s", path, f.path);
		if (all.files.count < PARCEL_FILES_MAX &&
		    strlen(f.path) <= PARCEL_PATH_MAX)
			*array_push(&all.files, &a) = f;
	}
	for (uint32_t i = 0; i < old.files.count; i++)
		if (all.files.count < PARCEL_FILES_MAX &&
		    !path_is_within(old.files.v[i].path, path))
			*array_push(&all.files, &a) = old.files.v[i];
	if (fetched_folder(&a) == NULL)
		return err_set(e, -EINVAL, "set HOME or XDG_CONFIG_HOME");
	parcel_pack(&all, &packed);
	if (fs_mkdirs(contexts_folder(&a), 0700, e) < 0 ||
	    fs_mkdirs(fetched_folder(&a), 0700, e) < 0)
		return -EIO;
	return fs_write(fetched_file(project, &a), packed.p, packed.len, 0600,
			e);
}
