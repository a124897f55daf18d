/* site.c - looks at the client's files and at the stack; see stack.h. */
#include <dirent.h>
#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "exec/os/mounts.h"
#include "net/cli/stack/stack.h"
#include "core/protocol/volume.h"

static int
is_entry(const struct dirent *d)
{
	return !str_eq(d->d_name, ".") && !str_eq(d->d_name, "..");
}

static bool
is_empty(const char *path)
{
	DIR *dir = opendir(path);
	const struct dirent *d;
	bool empty = dir != NULL;

	while (empty && (d = readdir(dir)) != NULL)
		empty = !is_entry(d) || str_starts(d->d_name, ".git") ||
			str_eq(d->d_name, ".keep");
	if (dir != NULL)
		closedir(dir);
	return empty;
}

/* A path that the user may not read is taken to have files. */
static enum sight
look(const char *path)
{
	owned(arena_fini) struct arena a = { 0 };
	struct stat st;

	if (stat(path, &st) < 0)
		return errno == ENOENT ? SIGHT_MISSING : SIGHT_FILLED;
	if (is_empty(path))
		return SIGHT_EMPTY;
	return volume_type_is_shared(
		       mounts_type(mounts_read(&a), st.st_dev, &a))
		       ? SIGHT_SHARED
		       : SIGHT_FILLED;
}

/* ---- parcels ------------------------------------------------------------- */

struct gathering {
	const char *top;
	struct arena *a;
	struct parcel parcel;
	size_t bytes;
};

static int
unreadable(const char *below, int code, struct err *e)
{
	return err_set(e, code, "%s cannot be read (%s)",
		       *below != '\0' ? below + 1 : "it", strerror(-code));
}

static int
read_data(struct gathering *g, const char *path, struct parcel_file *f)
{
	owned(buf_fini) struct buf data = { .secret = true };
	struct err ignored;
	ssize_t r;

	if (f->kind == PARCEL_FILE) {
		r = fs_read(path, SECRET_BYTES_MAX, &data, &ignored);
	} else {
		r = readlink(path, buf_room(&data, PARCEL_PATH_MAX),
			     PARCEL_PATH_MAX);
		data.len = r > 0 ? (size_t)r : 0;
		r = r < 0 ? -errno : r == PARCEL_PATH_MAX ? -ENAMETOOLONG : 0;
	}
	if (r == 0 && data.len > 0)
		f->data = (struct bytes){ arena_dup(g->a, data.p, data.len),
					  data.len };
	return (int)r;
}

/* Only the top is followed if it is a link, as by a bind mount. */
static int
add_file(struct gathering *g, const char *below, struct err *e)
{
	const char *path = arena_printf(g->a, "%s%s", g->top, below);
	struct parcel_file f = { .path = below };
	struct stat st;
	int r;

	if ((*below == '\0' ? stat(path, &st) : lstat(path, &st)) < 0)
		return unreadable(below, -errno, e);
	if (strlen(below) > PARCEL_PATH_MAX)
		return unreadable(below, -ENAMETOOLONG, e);
	f.kind = S_ISREG(st.st_mode)   ? PARCEL_FILE
		 : S_ISDIR(st.st_mode) ? PARCEL_FOLDER
		 : S_ISLNK(st.st_mode) ? PARCEL_LINK
				       : 0;
	if (f.kind == 0)
		return err_set(e, -EINVAL, "it has a socket, pipe or device");
	g->bytes += f.kind == PARCEL_FILE ? (size_t)st.st_size : 0;
	if (g->bytes >= SECRET_BYTES_MAX)
		return err_set(e, -EFBIG, PARCEL_TOO_LARGE);
	if (g->parcel.files.count == PARCEL_FILES_MAX)
		return err_set(e, -EFBIG, "it has more than %d files",
			       PARCEL_FILES_MAX);
	r = f.kind != PARCEL_FOLDER ? read_data(g, path, &f) : 0;
	if (r < 0)
		return unreadable(below, r, e);
	f.mode = st.st_mode & 0777;
	f.uid = st.st_uid;
	f.gid = st.st_gid;
	*array_push(&g->parcel.files, g->a) = f;
	return 0;
}

static int
add_contents(struct gathering *g, const char *below, struct err *e)
{
	struct dirent **v;
	int count = scandir(arena_printf(g->a, "%s%s", g->top, below), &v,
			    is_entry, alphasort);
	int r = 0;

	if (count < 0)
		return unreadable(below, -errno, e);
	for (int i = 0; i < count; i++) {
		if (r == 0)
			r = add_file(g,
				     arena_printf(g->a, "%s/%s", below,
						  v[i]->d_name),
				     e);
		free(v[i]);
	}
	free(v);
	return r;
}

static int
gather(const char *path, struct arena *a, struct parcel *ret, struct err *e)
{
	struct gathering g = { path, .a = a };
	int r = add_file(&g, "", e);

	for (uint32_t i = 0; r == 0 && i < g.parcel.files.count; i++)
		if (g.parcel.files.v[i].kind == PARCEL_FOLDER)
			r = add_contents(&g, g.parcel.files.v[i].path, e);
	if (r == 0)
		*ret = g.parcel;
	return r;
}

/* ---- the site ------------------------------------------------------------ */

int
stack_site(struct cli *cli, const struct service_list *before, struct arena *a,
	   struct site *ret, struct err *e)
{
	json_t *info = NULL;
	int r = 0;

	if (str_starts(cli->host, "unix://"))
		r = cli_get(cli, "/info", &info, e);
	*ret = (struct site){
		arena_strdup(
			a, json_string_value(json_object_get(
				   json_object_get(info, "Swarm"), "NodeID"))),
		{ before->v, before->count },
		look,
		gather,
	};
	json_decref(info);
	return r;
}
