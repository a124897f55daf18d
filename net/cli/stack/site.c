/* site.c - looks at the client's files and at the stack; see stack.h. */
#include <errno.h>
#include <jansson.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/map.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/compose/path.h"
#include "core/model/text.h"
#include "core/protocol/volume/seed.h"
#include "exec/os/mounts.h"
#include "net/cli/stack/checkout.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"
#include "core/protocol/volume.h"
#include "exec/mount/foreign.h"
#include "net/cli/stack/large.h"
#include "core/model/disk_space.h"
#include "exec/host/host.h"

#define GB_MAX 20 /* of a mount; an image has no more */

/* The context of struct site. */
struct client {
	struct cli *cli;
	const struct tar_tree
		*archive; /* NULL: the files are this computer's */
	const char *project;
	struct stack_files *files;
	struct arena *a;
};

static bool
is_folder(void *ctx, const char *path)
{
	const struct client *c = ctx;
	struct stat st;

	return files_stat(c->archive, path, TAR_FOLLOW, &st) == 0 &&
	       S_ISDIR(st.st_mode);
}

static bool
is_empty(const struct client *c, const char *path, struct arena *a)
{
	struct strings names;

	if (files_list(c->archive, path, a, &names) < 0)
		return false;
	for (uint32_t i = 0; i < names.count; i++)
		if (!seed_is_placeholder(names.v[i]))
			return false;
	return true;
}

/* A path that the user may not read, or whose link leaves the archive, is
 * taken to have files: it must not be made as an empty folder. */
static enum sight
look(void *ctx, const char *path)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct client *c = ctx;
	struct stat st;
	const int r = files_stat(c->archive, path, TAR_FOLLOW, &st);

	if (r == -EXDEV && !path_is_within(path, FILES_FOLDER))
		return SIGHT_MISSING;
	if (r < 0)
		return r == -ENOENT ? SIGHT_MISSING : SIGHT_FILLED;
	if (is_empty(c, path, &a))
		return SIGHT_EMPTY;
	return c->archive == NULL && volume_type_is_shared(mounts_type(
					     mounts_read(&a), st.st_dev, &a))
		       ? SIGHT_SHARED
		       : SIGHT_FILLED;
}

/* ---- parcels ------------------------------------------------------------- */

struct gathering {
	const struct tar_tree *archive;
	const char *top, *project;
	const struct site_filter *filter;
	struct arena *a;
	struct parcel parcel;
	uint64_t bytes;
	uid_t owner;	   /* of the project's folder */
	struct map inodes; /* "DEVICE:INODE" -> the index of its first name */
};

static int
unreadable(const char *below, int code, struct err *e)
{
	return err_set(e, code, "%s cannot be read (%s)",
		       *below != '\0' ? below + 1 : "it",
		       code == -EXDEV ? "it points outside of the archive"
				      : strerror(-code));
}

static int
read_data(struct gathering *g, const char *path, struct parcel_file *f)
{
	owned(buf_fini) struct buf data = { .secret = true };
	const int r = f->kind == PARCEL_FILE
			      ? files_read(g->archive, path, TAR_FOLLOW,
					   SECRET_BYTES_MAX, &data)
			      : files_read(g->archive, path, TAR_NO_FOLLOW,
					   PARCEL_PATH_MAX, &data);

	if (r == 0 && data.len > 0)
		f->data = (struct bytes){ arena_dup(g->a, data.p, data.len),
					  data.len };
	return r;
}

/* The owner of a checkout means nothing on another computer, nor does its umask
 * for a read-only copy. A file that was given to another user keeps its owner,
 * and so does a setuid program. */
static void
set_access(const struct gathering *g, const struct stat *st,
	   struct parcel_file *f)
{
	const bool is_setuid = g->filter->is_exact && f->kind == PARCEL_FILE &&
			       (st->st_mode & S_ISUID) != 0;

	f->is_users = !is_setuid &&
		      (st->st_uid == g->owner || st->st_uid == geteuid());
	f->mode = st->st_mode & 07777;
	if (!f->is_users) {
		f->uid = st->st_uid;
		f->gid = st->st_gid;
	}
	if (!g->filter->is_exact) {
		f->mode &= f->is_users ? 0775 : 0777;
		f->mode = seed_plain_mode(f);
	} else if (st->st_mtim.tv_sec > 0 &&
		   st->st_mtim.tv_sec < INT64_MAX / NS_PER_S) {
		f->mtime_ns =
			st->st_mtim.tv_sec * NS_PER_S + st->st_mtim.tv_nsec;
	}
}

/* For the file that was added last. */
static void
note_hard_link(struct gathering *g, const struct stat *st)
{
	const uint32_t at = g->parcel.files.count - 1;
	const char *key =
		arena_printf(g->a, "%llu:%llu", (unsigned long long)st->st_dev,
			     (unsigned long long)st->st_ino);
	const uint32_t *first = map_get(&g->inodes, key);

	if (first == NULL)
		(void)map_put(&g->inodes, key,
			      arena_dup(g->a, &at, sizeof(at)));
	else
		g->parcel.files.v[at].inode = g->parcel.files.v[*first].inode =
			*first;
}

/* The project's own repository differs between checkouts, and the file ".git"
 * of a submodule points into that. */
static bool
takes_repository(const struct gathering *g, const char *below)
{
	const struct parcel *record = g->filter->record;
	const char *folder = arena_printf(g->a, "%s%s", g->top, below);
	struct stat st;

	return g->filter->is_exact && !path_is_within(g->project, folder) &&
	       files_stat(g->archive, arena_printf(g->a, "%s/.git", folder),
			  TAR_NO_FOLLOW, &st) == 0 &&
	       S_ISDIR(st.st_mode) &&
	       (record == NULL || seed_find(record, below) == NULL ||
		seed_find(record, arena_printf(g->a, "%s/.git", below)) !=
			NULL);
}

/* Returns whether the file is the cluster's, as this computer has fetched it.
 */
static bool
is_fetched(const struct site_filter *filter, const struct parcel_file *f)
{
	const struct parcel_file *was =
		filter->fetched != NULL ? seed_find(filter->fetched, f->path)
					: NULL;

	return was != NULL && *f->path != '\0' && was->kind == f->kind &&
	       (filter->record == NULL ||
		seed_find(filter->record, f->path) == NULL) &&
	       (f->kind == PARCEL_FOLDER ||
		(was->size == f->size && was->mtime_ns == f->mtime_ns));
}

/* A folder's files follow it, so one pass from the end finds the empty ones. */
static void
drop_fetched_folders(struct gathering *g)
{
	struct parcel *p = &g->parcel;
	uint32_t first = p->files.count;
	struct map needed;

	map_init(&needed, 0);
	for (uint32_t i = p->files.count; i-- > 0;) {
		const struct parcel_file f = p->files.v[i];
		const char *name = strrchr(f.path, '/');

		if (is_fetched(g->filter, &f) &&
		    map_get(&needed, f.path) == NULL)
			continue;
		if (name != NULL)
			(void)map_put(&needed,
				      arena_strndup(g->a, f.path,
						    (size_t)(name - f.path)),
				      p);
		p->files.v[--first] = f;
	}
	map_fini(&needed);
	p->files.count -= first;
	memmove(p->files.v, p->files.v + first,
		p->files.count * sizeof(*p->files.v));
}

/* Only the top is followed if it is a link, as by a bind mount. */
static int
add_file(struct gathering *g, const char *below, struct err *e)
{
	const char *path = arena_printf(g->a, "%s%s", g->top, below);
	struct parcel_file f = { .path = below };
	struct stat st;
	int r = files_stat(g->archive, path,
			   *below == '\0' ? TAR_FOLLOW : TAR_NO_FOLLOW, &st);

	if (r < 0)
		return unreadable(below, r, e);
	if (strlen(below) > PARCEL_PATH_MAX)
		return unreadable(below, -ENAMETOOLONG, e);
	f.kind = S_ISREG(st.st_mode)   ? PARCEL_FILE
		 : S_ISDIR(st.st_mode) ? PARCEL_FOLDER
		 : S_ISLNK(st.st_mode) ? PARCEL_LINK
				       : 0;
	if (f.kind == 0 && *below != '\0' && g->filter->skips_special) {
		g->parcel.skipped = below;
		return 0;
	}
	if (f.kind == 0)
		return err_set(e, -EINVAL, "%s is a socket, pipe or device",
			       *below != '\0' ? below + 1 : "it");
	f.size = f.kind == PARCEL_FILE ? (uint64_t)st.st_size : 0;
	set_access(g, &st, &f);
	if (f.kind != PARCEL_FOLDER && is_fetched(g->filter, &f)) {
		g->parcel.fetched_count++;
		return 0;
	}
	g->bytes += f.size;
	if (g->bytes / 1000000000 >= GB_MAX)
		return err_set(e, -EFBIG, "it is larger than %d GB", GB_MAX);
	if (g->parcel.files.count == PARCEL_FILES_MAX)
		return err_set(e, -EFBIG, "it has more than %d files",
			       PARCEL_FILES_MAX);
	r = f.kind == PARCEL_LINK ? read_data(g, path, &f) : 0;
	if (r < 0)
		return unreadable(below, r, e);
	*array_push(&g->parcel.files, g->a) = f;
	if (g->filter->is_exact && f.kind == PARCEL_FILE && st.st_nlink > 1)
		note_hard_link(g, &st);
	return 0;
}

static int
add_contents(struct gathering *g, const char *below, struct err *e)
{
	struct strings names;
	int r = files_list(g->archive,
			   arena_printf(g->a, "%s%s", g->top, below), g->a,
			   &names);

	if (r < 0)
		return unreadable(below, r, e);
	for (uint32_t i = 0; r == 0 && i < names.count; i++)
		if (str_eq(names.v[i], ".git") ? takes_repository(g, below)
					       : !seed_is_own_name(names.v[i]))
			r = add_file(
				g,
				arena_printf(g->a, "%s/%s", below, names.v[i]),
				e);
	return r;
}

static int
read_all(struct gathering *g, struct err *e)
{
	for (uint32_t i = 0; i < g->parcel.files.count; i++) {
		struct parcel_file *f = &g->parcel.files.v[i];
		const int r = f->kind == PARCEL_FILE
				      ? read_data(g,
						  arena_printf(g->a, "%s%s",
							       g->top, f->path),
						  f)
				      : 0;

		if (r < 0)
			return unreadable(f->path, r, e);
		f->size = 0;
	}
	return 0;
}

static const char *
writer_of(const char *path, struct arena *a)
{
	const struct foreign_processes all = foreign_find(a);

	return foreign_writer(&all, path, FOREIGN_WRITES, a);
}

/* "git archive" has only tracked files. Nothing is known about another tar. */
static void
mark_origins(const struct client *c, const char *path, struct parcel *p)
{
	if (c->archive == NULL)
		checkout_mark_origins(c->project, path, p, c->a);
	else if (c->files->archive.commit != NULL)
		for (uint32_t i = 0; i < p->files.count; i++)
			p->files.v[i].origin = PARCEL_ORIGIN_GIT;
}

static int
gather(void *ctx, const char *path, const struct site_filter *filter,
       struct parcel *ret, struct err *e)
{
	const struct client *c = ctx;
	struct stat st = { .st_uid = geteuid() };
	struct gathering g = { c->archive, path, c->project, filter,
			       .a = c->a };
	const char *writer =
		c->archive == NULL && !strings_has(&filter->emptied, "")
			? writer_of(path, c->a)
			: NULL;
	int r;

	(void)files_stat(c->archive, c->project, TAR_FOLLOW,
			 &st); /* or st stays */
	g.owner = st.st_uid;
	if (c->archive == NULL)
		g.parcel.notes =
			(struct parcel_notes){ .uid = { true, st.st_uid },
					       .gid = st.st_gid };
	map_init(&g.inodes, 0);
	r = writer != NULL ? err_set(e, -EBUSY, "%s is writing to it", writer)
			   : add_file(&g, "", e);
	for (uint32_t i = 0; r == 0 && i < g.parcel.files.count; i++)
		if (g.parcel.files.v[i].kind == PARCEL_FOLDER &&
		    !strings_has(&filter->emptied, g.parcel.files.v[i].path))
			r = add_contents(&g, g.parcel.files.v[i].path, e);
	map_fini(&g.inodes);
	if (r == 0 && filter->fetched != NULL &&
	    filter->fetched->files.count > 0)
		drop_fetched_folders(&g);
	if (r == 0 && filter->wants_origins)
		mark_origins(c, path, &g.parcel);
	g.parcel.is_large = g.bytes >= SECRET_BYTES_MAX ||
			    g.parcel.files.count > PARCEL_SMALL_FILES_MAX;
	if (r == 0 && !g.parcel.is_large)
		r = read_all(&g, e);
	if (r == 0)
		*ret = g.parcel;
	return r;
}

static struct strings
find_deleted(void *ctx, const char *path, const struct strings *files,
	     uint32_t max)
{
	const struct client *c = ctx;

	return c->archive == NULL ? checkout_find_deleted(c->project, path,
							  files, max, c->a)
				  : (struct strings){ 0 };
}

static struct parcel
read_fetched(void *ctx, const char *path)
{
	const struct client *c = ctx;
	struct parcel none = { 0 };

	if (c->archive == NULL)
		return checkout_read_fetched(c->project, path, c->a);
	seed_sort(&none, c->a);
	return none;
}

static bool
is_utf8(const char *s)
{
	for (size_t len; *s != '\0'; s += len)
		if ((len = str_utf8_len(s, strnlen(s, 4))) == 0)
			return false;
	return true;
}

static int
make_image(void *ctx, const char *path, const char *name, struct parcel *files,
	   struct err *e)
{
	const struct client *c = ctx;
	struct piece *contents =
		arena_array(c->a, files->files.count, sizeof(*contents));
	struct large_parcel made;

	for (uint32_t i = 0; i < files->files.count; i++) {
		const struct parcel_file *f = &files->files.v[i];
		struct piece *to = &contents[i];

		if (!is_utf8(f->path))
			return err_set(e, -EILSEQ, "the name %s is not UTF-8",
				       f->path + 1);
		if (f->kind != PARCEL_FILE)
			continue;
		to->path = arena_printf(c->a, "%s%s", path, f->path);
		to->size = f->size ?: f->data.len;
		to->p = c->archive != NULL ? files_data(c->archive, to->path)
					   : (const char *)f->data.p;
		if (c->archive != NULL && to->p == NULL)
			return err_set(e, -ENOSPC,
				       "%s does not have enough space for the "
				       "archive's large files",
				       files_scratch_folder());
	}
	if (large_make(name, files, contents, c->a, &made, e) < 0)
		return -EIO;
	made.upload.shown = cli_clean(
		c->a,
		path_is_within(path, c->project)
			? arena_printf(c->a, ".%s", path + strlen(c->project))
			: path);
	/* A second attempt for the same secret replaces the first. */
	if (c->files->large.count > 0 &&
	    str_eq(c->files->large.v[c->files->large.count - 1].upload.name,
		   made.upload.name))
		c->files->large.count--;
	*array_push(&c->files->large, c->a) = made;
	return 0;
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
	LIST_OF(struct site_folder) all, volumes;
};
#define THIS struct folder_list
LOCAL_TYPE(folder_list, "Volumes",
	LIST(all, "Folders", 1, 0, site_folder),
	LIST(volumes, "Volumes", 2, 0, site_folder));
#undef THIS
/* clang-format on */

static int
ask(void *ctx, const struct site_folder *f, const struct seed_question *q,
    struct seed_answer *ret, struct err *e)
{
	const struct client *c = ctx;
	owned(buf_fini) struct buf body = { 0 }, answer = { 0 };
	json_auto_t *tree = NULL;
	int r;

	model_json_write(&seed_question_type, q, &body);
	r = cli_ask(c->cli, "POST",
		    cli_path(c->cli, "/swarm/folders/compare",
			     &(struct params){ .node = f != NULL ? f->node_id
								 : NULL }),
		    buf_cstr(&body), &answer, e)
		    ?: model_json_read(&seed_answer_type, buf_cstr(&answer),
				       answer.len, c->a, ret, e);
	if (r < 0 || q->wants_record || q->files.len > 0)
		return r;
	tree = json_loads(buf_cstr(&answer), 0, NULL);
	ret->conflict = tree_get(tree, "Conflict") != NULL
				? arena_strdup(c->a, tree_str(tree, "Conflict"))
				: NULL;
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
	s->volumes.v = list.volumes.v;
	s->volumes.count = list.volumes.count;
	return 0;
}

/* The image and a volume each take a copy. */
static uint64_t
room_at(const char *root)
{
	struct disk_space disk;

	return host_disk_space(root, &disk)
		       ? disk_share(&disk, 0).free_bytes / 2
		       : UINT64_MAX;
}

int
stack_site(struct cli *cli, struct stack_files *f, struct arena *a,
	   struct site *ret, struct err *e)
{
	const struct service_list *before = &f->in.project->deployed;
	const struct client c = { cli, f->archive.tree,
				  compose_folder(&f->in, a), f, a };
	json_auto_t *info = NULL;
	const int r = cli_get(cli, "/info", &info, e);

	*ret = (struct site){ .deployed = { before->v, before->count },
			      .is_archive = c.archive != NULL,
			      .look = look,
			      .is_folder = is_folder,
			      .gather = gather,
			      .make_image = make_image,
			      .find_deleted = find_deleted,
			      .read_fetched = read_fetched,
			      .ask = ask,
			      .is_selective = f->options->only.count > 0,
			      .ctx = arena_dup(a, &c, sizeof(c)) };
	if (r == 0 && str_starts(cli->host, "unix://") && c.archive == NULL)
		ret->node_id = arena_strdup(a, tree_str(info, "Swarm.NodeID"));
	ret->room = ret->node_id != NULL
			    ? room_at(tree_str(info, "DockerRootDir"))
			    : UINT64_MAX;
	ret->projects =
		path_clean(arena_printf(a, "/%s/projects",
					tree_str(info, "DockerRootDir")),
			   a);
	return r ?: ask_folders(cli, a, ret, e);
}
