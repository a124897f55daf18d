/* volumes_copies.c - reads the copies of volumes; see volumes_copies.h. */
#include "exec/mount/volumes_copies.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/protocol/volume/protection.h"
#include "core/protocol/volume/verbs.h"
#include "exec/copier/mirror/mirror.h"
#include "exec/mount/folders.h"
#include "exec/mount/lineage_file.h"
#include "exec/mount/volumes_dir.h"
#include "exec/mount/volumes_import.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/fs.h"

static const char *const prefixes[] = {
	[COPY_INCOMING] = "~incoming.", [COPY_FORMER] = "~former.",
	[COPY_DELETED] = "~deleted.",	[COPY_STANDBY] = "~standby.",
	[COPY_STILL] = "~still.",	[COPY_POINT] = "~point.",
};

const char *
copies_path(const char *dir, const struct volume_fact *f, struct arena *a)
{
	bool moves = f->role == COPY_INCOMING;

	if (f->role == COPY_LIVE)
		return arena_printf(a, "%s/%s", dir, f->name);
	if (role_of(f->role)->is_mirror)
		return arena_printf(a, "%s/%s%s", dir, prefixes[f->role],
				    f->id);
	return arena_printf(a, "%s/%s%s.%llu%s%s", dir, prefixes[f->role],
			    f->id, (unsigned long long)f->epoch,
			    moves ? "." : "", moves ? f->move : "");
}

const char *
copies_mark(const char *id, uint64_t epoch, struct arena *a)
{
	return arena_printf(a, COPY_MARK "%s.%llu", id,
			    (unsigned long long)epoch);
}

const char *
copies_label(const char *label, const char *id, uint64_t epoch, struct arena *a)
{
	return arena_printf(a, "%s%s.%llu.", label, id,
			    (unsigned long long)epoch);
}

static const char *
next_part(const char **text, struct arena *a)
{
	size_t len = strcspn(*text, ".");
	const char *part = arena_strndup(a, *text, len);

	*text += len + ((*text)[len] == '.');
	return part;
}

/* Reads "ID.EPOCH". Returns what follows, in a; or NULL. */
static const char *
read_id(const char *text, struct arena *a, struct volume_fact *to)
{
	const char *id = next_part(&text, a), *number = next_part(&text, a);
	uint64_t epoch;

	if (!id_valid(id) || number[0] == '0' || !str_to_u64(number, &epoch) ||
	    epoch >= VOLUME_EPOCH_MAX)
		return NULL;
	to->id = id;
	to->epoch = epoch;
	return arena_strdup(a, text);
}

static int64_t
changed_ns(DIR *dir, const char *name)
{
	struct stat st;

	if (fstatat(dirfd(dir), name, &st, AT_SYMLINK_NOFOLLOW) < 0)
		return INT64_MAX - 1;
	return st.st_ctim.tv_sec * NS_PER_S + st.st_ctim.tv_nsec;
}

/* A user may have copied another volume over this one, with its mark. */
static void
read_marks(const char *path, struct arena *a, struct volume_fact *to)
{
	DIR *dir = fs_open_dir(AT_FDCWD, path);
	int64_t oldest = INT64_MAX;
	struct dirent *d;

	while (dir != NULL && (d = readdir(dir)) != NULL) {
		const char *name = d->d_name;
		struct volume_fact guard;

		if (str_starts(name, COPY_SEAL) &&
		    id_valid(name + strlen(COPY_SEAL)))
			to->move = arena_strdup(a, name + strlen(COPY_SEAL));
		else if (to->role != COPY_LIVE)
			continue;
		else if (str_starts(name, COPY_GUARD) &&
			 read_id(name + strlen(COPY_GUARD), a, &guard) != NULL)
			*array_push(&to->guards, a) =
				(struct volume_guard){ guard.id,
						       .number = guard.epoch };
		else if (str_starts(name, COPY_MARK) &&
			 changed_ns(dir, name) < oldest &&
			 read_id(name + strlen(COPY_MARK), a, to) != NULL)
			oldest = changed_ns(dir, name);
	}
	if (dir != NULL)
		closedir(dir);
}

/* A former copy has its epoch in its name. */
static void
read_state(const char *path, struct volume_fact *to)
{
	own_fd int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	owned(arena_fini) struct arena a = { 0 };
	const struct mirror_state s = mirror_state_of(fd, &a);
	const char *own = strstr(str_or(s.label, ""), to->id);
	struct volume_fact said;

	if (own == NULL || read_id(own, &a, &said) == NULL)
		return;
	to->as_of = s.as_of;
	to->complete = to->role != COPY_FORMER;
	if (to->complete)
		to->epoch = said.epoch;
}

static bool
read_name(const char *entry, struct arena *a, struct volume_fact *to)
{
	for (int role = COPY_INCOMING; role < COPY_ROLES; role++) {
		if (!str_starts(entry, prefixes[role]))
			continue;
		to->role = role;
		if (role_of(role)->is_mirror) {
			to->id =
				arena_strdup(a, entry + strlen(prefixes[role]));
			to->epoch = 1; /* until it has a state */
			return id_valid(to->id);
		}
		to->move = read_id(entry + strlen(prefixes[role]), a, to);
		return to->move != NULL &&
		       (role == COPY_INCOMING ? id_valid(to->move)
					      : str_empty(to->move));
	}
	to->role = COPY_LIVE;
	to->name = arena_strdup(a, entry);
	return volume_name_valid(entry);
}

bool
copies_is_mounted(const char *path)
{
	own_fd int dir = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct statx own, data;

	return statx(dir, ".", 0, STATX_MNT_ID, &own) == 0 &&
	       statx(dir, "_data", AT_STATX_DONT_SYNC, STATX_MNT_ID, &data) ==
		       0 &&
	       own.stx_mnt_id != data.stx_mnt_id;
}

const char *
copies_filled(const char *path, struct arena *a)
{
	return arena_printf(a, COPY_FILLED "%llx",
			    (unsigned long long)folders_identify(
				    arena_printf(a, "%s/_data", path)));
}

static bool
has_other_filled(const char *path, struct arena *a)
{
	DIR *dir = fs_open_dir(AT_FDCWD, path);
	const struct dirent *d;
	bool found = false;

	while (dir != NULL && !found && (d = readdir(dir)) != NULL)
		found = str_starts(d->d_name, COPY_FILLED) &&
			!str_eq(d->d_name, copies_filled(path, a));
	if (dir != NULL)
		closedir(dir);
	return found;
}

static bool
is_replaced(const char *path, const struct volume_fact *f, struct arena *a)
{
	if (str_empty(f->id))
		return fs_is_empty(AT_FDCWD, path);
	if (fs_exists(arena_printf(a, "%s/" COPY_MOUNTED, path)) &&
	    !copies_is_mounted(path))
		return true;
	return (f->empty || !fs_exists(arena_printf(a, "%s/_data", path))) &&
	       has_other_filled(path, a);
}

/* A directory that cannot be read is there nevertheless. The data of a volume
 * with options is not touched: its server may be away. */
bool
copies_read(const char *dir, const char *entry, struct arena *a,
	    struct volume_fact *ret)
{
	owned(arena_fini) struct arena own = { 0 };
	const char *path = arena_printf(&own, "%s/%s", dir, entry);
	struct volume v;
	struct stat st;

	*ret = (struct volume_fact){ .kind = VOLUME_PLAIN };
	if (!read_name(entry, a, ret))
		return false;
	if (ret->role == COPY_DELETED)
		return fs_exists(path);
	if (stat(path, &st) < 0 ? errno == ENOENT : !S_ISDIR(st.st_mode))
		return false;
	v = volume_dir_read(path, ret->name, &own);
	if (volume_name_valid(v.name))
		ret->name = arena_strdup(a, v.name);
	if (ret->role == COPY_INCOMING)
		ret->complete = fs_exists(
			arena_printf(&own, "%s/" COPY_COMPLETE, path));
	if (ret->role == COPY_LIVE || role_of(ret->role)->is_mirror)
		read_marks(path, a, ret);
	if (role_of(ret->role)->has_state)
		read_state(path, ret);
	ret->lineage = lineage_file_read(AT_FDCWD, path, a);
	if (ret->role != COPY_LIVE)
		return true;
	ret->labels = protection_reported(&v.labels, a);
	ret->kind = volume_kind_of(&v.options);
	ret->options = volume_options_hash(&v.options);
	/* In this order, since an import may end between the two. */
	ret->empty =
		ret->kind == VOLUME_PLAIN &&
		!fs_exists(arena_printf(&own, "%s/" VOLUME_IMPORTING, path)) &&
		fs_is_empty(AT_FDCWD, arena_printf(&own, "%s/_data", path));
	ret->is_replaced =
		ret->kind == VOLUME_PLAIN && is_replaced(path, ret, &own);
	return true;
}

static void
measure(const char *dir, struct volume_fact *f)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *data =
		arena_printf(&a, "%s/_data/", copies_path(dir, f, &a));
	struct tree_measure u;

	if (f->kind != VOLUME_PLAIN || f->role == COPY_DELETED)
		return;
	u = volumes_measure(data);
	f->size_bytes = (struct opt_u64){ true, (uint64_t)u.size_bytes };
	f->activity = u.activity;
}

int
copies_list(const char *dir, bool sizes, struct arena *a,
	    struct volume_report *ret, struct err *e)
{
	DIR *all = fs_open_dir(AT_FDCWD, dir);
	int r = all == NULL && errno != ENOENT ? -errno : 0;
	struct volume_fact f;
	struct dirent *d;

	*ret = (struct volume_report){ 0 };
	while (all != NULL && ret->facts.count <= VOLUME_FACTS_MAX) {
		errno = 0;
		d = readdir(all);
		r = -errno;
		if (d == NULL)
			break;
		if (copies_read(dir, d->d_name, a, &f))
			*array_push(&ret->facts, a) = f;
		else if (volumes_is_stuck(d->d_name))
			ret->undeleted =
				arena_printf(a, "%s/%s", dir, d->d_name);
	}
	if (all != NULL)
		closedir(all);
	if (r < 0)
		return err_set(e, r, "cannot list %s: %s", dir, strerror(-r));
	volume_report_tidy(ret);
	for (uint32_t i = 0; sizes && i < ret->facts.count; i++)
		measure(dir, &ret->facts.v[i]);
	return 0;
}
