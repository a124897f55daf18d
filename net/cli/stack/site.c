/* site.c - looks at the client's files and at the stack; see stack.h. */
#include <dirent.h>
#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/text.h"
#include "core/protocol/volume/seed.h"
#include "exec/os/fs.h"
#include "exec/os/mounts.h"
#include "net/cli/service/release.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"
#include "core/protocol/volume.h"
#include "exec/mount/foreign.h"

/* Leaves out the files of git and of macOS, in which checkouts differ. */
static int
is_entry(const struct dirent *d)
{
	return !str_eq(d->d_name, ".") && !str_eq(d->d_name, "..") &&
	       !str_eq(d->d_name, ".git") && !str_eq(d->d_name, ".DS_Store") &&
	       !str_starts(d->d_name, "._");
}

static bool
is_folder(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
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
	uid_t owner; /* of the project's folder */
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

/* The owner of a checkout and its umask mean nothing on another computer. A
 * file that was given to another user keeps its owner and mode. */
static void
set_access(const struct gathering *g, const struct stat *st,
	   struct parcel_file *f)
{
	const mode_t own = (st->st_mode & S_IXUSR) != 0 ? 0755 : 0644;

	f->is_users = st->st_uid == g->owner || st->st_uid == geteuid();
	if (f->is_users) {
		f->mode = (st->st_mode & 044) != 0 ? own : own & 0700;
		return;
	}
	f->mode = st->st_mode & 0777;
	f->uid = st->st_uid;
	f->gid = st->st_gid;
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
	set_access(g, &st, &f);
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
gather(const char *path, const char *project, struct arena *a,
       struct parcel *ret, struct err *e)
{
	struct stat st;
	struct gathering g = { path, .a = a,
			       .owner = stat(project, &st) == 0 ? st.st_uid
								: geteuid() };
	const struct foreign_processes all = foreign_find(a);
	const char *writer = foreign_writer(&all, path, FOREIGN_WRITES, a);
	int r = writer != NULL
			? err_set(e, -EBUSY, "%s is writing to it", writer)
			: add_file(&g, "", e);

	for (uint32_t i = 0; r == 0 && i < g.parcel.files.count; i++)
		if (g.parcel.files.v[i].kind == PARCEL_FOLDER)
			r = add_contents(&g, g.parcel.files.v[i].path, e);
	if (r == 0)
		*ret = g.parcel;
	return r;
}

/* ---- the site ------------------------------------------------------------ */

/* clang-format off */
#define THIS struct site_folder
LOCAL_TYPE(site_folder, "Folder",
	STRING(path, "Name", 1, 0),
	STRING(node_id, "NodeID", 2, 0),
	STRING(node, "Node", 3, 0),
	STRINGS(users, "Services", 4, 0),
	STRINGS(claims, "Claims", 5, 0),
	TIME(claimed_at, "ClaimedAt", 6, 0));
#undef THIS

struct folder_list {
	LIST_OF(struct site_folder) all;
};
#define THIS struct folder_list
LOCAL_TYPE(folder_list, "Volumes",
	LIST(all, "Folders", 1, 0, site_folder));
#undef THIS
/* clang-format on */

static int
compare(void *ctx, const struct site_folder *f, const char *path,
	const struct parcel *digests, const char **ret, struct err *e)
{
	struct cli *cli = ctx;
	owned(buf_fini) struct buf packed = { 0 }, body = { 0 }, answer = { 0 };
	json_t *tree;
	int r;

	parcel_pack(digests, &packed);
	model_json_write(
		&seed_question_type,
		&(struct seed_question){
			path, { (const uint8_t *)packed.p, packed.len } },
		&body);
	r = cli_ask(cli, "POST",
		    cli_path(cli, "/swarm/folders/compare", "node",
			     f != NULL ? f->node_id : NULL, NULL),
		    buf_cstr(&body), &answer, e);
	if (r < 0)
		return r;
	tree = json_loads(buf_cstr(&answer), 0, NULL);
	*ret = tree_get(tree, "Conflict") != NULL
		       ? arena_strdup(&cli->arena, tree_str(tree, "Conflict"))
		       : NULL;
	json_decref(tree);
	return 0;
}

static int
ask_folders(struct cli *cli, struct arena *a, struct site *s, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	struct folder_list list = { 0 };
	int r = cli_ask(cli, "GET", "/swarm/volumes", NULL, &body, e)
			?: model_json_read(&folder_list_type, buf_cstr(&body),
					   body.len, a, &list, e);

	if (r < 0)
		return r;
	s->folders.v = list.all.v;
	s->folders.count = list.all.count;
	return 0;
}

int
stack_site(struct cli *cli, const struct service_list *before, struct arena *a,
	   struct site *ret, struct err *e)
{
	bool is_older = false;
	json_t *info = NULL;
	int r = cli_get(cli, "/info", &info, e)
			?: release_is_older(cli, RELEASE_0_4, &is_older, e);

	*ret = (struct site){ .deployed = { before->v, before->count },
			      .look = look,
			      .is_folder = is_folder,
			      .gather = gather,
			      .compare = compare,
			      .ctx = cli };
	if (r == 0 && str_starts(cli->host, "unix://"))
		ret->node_id = arena_strdup(a, tree_str(info, "Swarm.NodeID"));
	if (r == 0 && !is_older) {
		ret->projects = path_clean(
			arena_printf(a, "/%s/projects",
				     tree_str(info, "DockerRootDir")),
			a);
		r = ask_folders(cli, a, ret, e);
	}
	json_decref(info);
	return r;
}
