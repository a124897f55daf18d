/* end.c - see end.h. */
#include "exec/migration/end.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/protocol/volume.h"
#include "exec/migration/round.h"
#include "exec/mount/volumes_remove.h"
#include "exec/oci/rootfs.h"
#include "exec/os/fs.h"
#include "exec/os/mounts.h"
#include "exec/os/users_of.h"

#define BESIDE ".swarm-migration" /* the directory of the copy */

struct serving {
	struct migration_end end;
	const char *beside; /* NULL until it is made */
	int dir;	    /* of the copy; -1: none */
	bool is_complete;   /* its last round was final */
	struct arena arena; /* for one order */
	struct migration_message order, answer;
};

static int
failed(const char *what, const char *path, struct err *e)
{
	return err_set(e, -errno, "cannot %s %s: %s", what, path,
		       strerror(errno));
}

/* ---- questions ----------------------------------------------------------- */

static const char *
identity_of(const struct statx *st, struct arena *a)
{
	owned(buf_fini) struct buf boot = { 0 };
	struct err ignored;

	(void)fs_read("/proc/sys/kernel/random/boot_id", FS_FILE_MAX, &boot,
		      &ignored);
	return arena_printf(a, "%s%u:%u:%llu", buf_cstr(&boot),
			    st->stx_dev_major, st->stx_dev_minor,
			    (unsigned long long)st->stx_ino);
}

static int
look(struct serving *s, struct err *e)
{
	const char *path = s->end.path;
	struct migration_facts *f = &s->answer.facts;
	struct arena *a = &s->arena;
	struct statx st;

	if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &st) <
	    0)
		return errno == ENOENT ? 0 : failed("look at", path, e);
	*f = (struct migration_facts){
		true,
		S_ISDIR(st.stx_mode),
		S_ISREG(st.stx_mode),
		fs_is_empty(AT_FDCWD, path),
		volume_type_is_shared(mounts_type(
			mounts_read(a),
			makedev(st.stx_dev_major, st.stx_dev_minor), a)),
		S_ISLNK(st.stx_mode) ||
			(st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0,
		identity_of(&st, a),
		users_of(path, a),
	};
	return 0;
}

static int
measure(struct serving *s, struct err *e)
{
	struct stat st;

	if (stat(s->end.path, &st) < 0)
		return failed("look at", s->end.path, e);
	s->answer.number = S_ISDIR(st.st_mode)
				   ? volumes_measure(s->end.path).size_bytes
				   : st.st_size;
	return 0;
}

static int
try_port(struct serving *s, struct err *e)
{
	const struct sockaddr_in any = {
		AF_INET, .sin_port = htons((uint16_t)s->order.number)
	};
	const bool is_udp = str_eq(s->order.text, "udp");
	own_fd int fd = socket(
		AF_INET, (is_udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC, 0);

	/* Connections that have just ended do not count. */
	if (!is_udp)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 },
				 sizeof(int));
	if (bind(fd, (const struct sockaddr *)&any, sizeof(any)) < 0 &&
	    errno == EADDRINUSE)
		return err_set(e, -EADDRINUSE, "the port is in use");
	return 0;
}

static int
read_of_process(struct serving *s, struct err *e)
{
	owned(buf_fini) struct buf data = { .secret = true };
	const char *path = str_or(s->order.text, "");
	own_fd int root = -1;
	own_fd int fd = -1;
	int r;

	if (!s->end.reads_processes)
		return err_set(e, -EPERM, "a node reads no process's files");
	root = open(arena_printf(&s->arena, "/proc/%llu/root",
				 (unsigned long long)s->order.number),
		    O_PATH | O_DIRECTORY | O_CLOEXEC);
	fd = root < 0 ? -errno : rootfs_open(root, path, O_RDONLY);
	if (fd < 0)
		return err_set(e, fd, "cannot open %s: %s", path,
			       strerror(-fd));
	r = fs_read_fd(fd, MIGRATION_DATA_MAX, &data, e);
	s->answer.data = (struct bytes){
		arena_dup(&s->arena, buf_cstr(&data), data.len + 1), data.len
	};
	return r;
}

/* ---- copies -------------------------------------------------------------- */

static const char *
parent_of(struct serving *s)
{
	return dirname(arena_strdup(&s->arena, s->end.path));
}

static int
begin_volume(struct serving *s, struct err *e)
{
	own_fd int data = volume_import_open(s->end.import, e);

	if (data < 0)
		return data;
	s->dir = openat(s->end.import->lock, VOLUME_IMPORTING,
			O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return s->dir < 0 ? failed("open", s->end.import->dir, e) : 0;
}

/* A copy that a crash has left is brought up to date. */
static int
begin_beside(struct serving *s, const char *path, struct err *e)
{
	own_fd int dir = -1;
	const int r = fs_mkdirs(path, 0700, e);

	if (r < 0)
		return r;
	dir = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (dir < 0 || flock(dir, LOCK_EX | LOCK_NB) < 0 ||
	    fchown(dir, 0, 0) < 0 || fchmod(dir, 0700) < 0)
		return failed("lock", path, e);
	s->dir = fs_take(&dir);
	return 0;
}

static int
send_round(struct serving *s, struct err *e)
{
	return round_send(&s->end, e);
}

static int
receive_round(struct serving *s, struct err *e)
{
	int r = 0;

	if (s->dir < 0)
		r = s->end.import != NULL ? begin_volume(s, e)
					  : begin_beside(s, s->beside, e);
	if (r == 0)
		r = round_receive(&s->end, s->dir, &s->order, e);
	s->is_complete = r == 0 && s->order.is_final;
	return r;
}

static int
retire(struct serving *s, struct err *e)
{
	const char *path = s->end.path, *end = str_or(s->order.text, "/");
	const char *aside = arena_printf(&s->arena, "%s%s", path, end);

	if (strchr(end, '/') != NULL)
		return err_set(e, -EINVAL, "the new name is no name");
	if (!fs_exists(path) || rmdir(path) == 0)
		return 0;
	for (unsigned n = 2; fs_exists(aside); n++)
		aside = arena_printf(&s->arena, "%s%s.%u", path, end, n);
	if (rename(path, aside) < 0)
		return failed("rename", path, e);
	s->answer.data = (struct bytes){ (const uint8_t *)aside + strlen(path),
					 strlen(aside + strlen(path)) };
	return fs_sync_dir(parent_of(s), e);
}

/* After a crash between the two renames, the place is missing, which is better
 * than its old data in the directory of the copy. */
static int
commit(struct serving *s, struct err *e)
{
	int r;

	if (!s->is_complete)
		return err_set(e, -EINVAL, "the copy is not complete");
	s->is_complete = false;
	if (s->end.import != NULL)
		return volume_import_commit(s->end.import, e);
	r = retire(s, e);
	if (r == 0 && renameat(s->dir, "_data", AT_FDCWD, s->end.path) < 0)
		r = failed("create", s->end.path, e);
	return r ?: fs_sync_dir(parent_of(s), e);
}

/* ---- orders -------------------------------------------------------------- */

static const struct {
	int (*obey)(struct serving *s, struct err *e);
	bool copies;
} orders[MIGRATION_KIND_END] = {
	[MIGRATION_LOOK] = { look, false },
	[MIGRATION_MEASURE] = { measure, false },
	[MIGRATION_PORT] = { try_port, false },
	[MIGRATION_READ] = { read_of_process, false },
	[MIGRATION_SEND] = { send_round, true },
	[MIGRATION_RECEIVE] = { receive_round, true },
	[MIGRATION_COMMIT] = { commit, true },
	[MIGRATION_RETIRE] = { retire, true },
};

/* Returns false at the end of the stream. */
static bool
serve_one(struct serving *s)
{
	struct err e, ignored;

	if (migration_read(s->end.in, &s->arena, &s->order, &e) < 0 ||
	    orders[s->order.kind].obey == NULL)
		return false;
	s->answer = (struct migration_message){ .kind = MIGRATION_DONE };
	if (orders[s->order.kind].copies && s->end.refusal != NULL)
		s->answer.text = s->end.refusal;
	else if (orders[s->order.kind].obey(s, &e) < 0)
		s->answer.text = e.msg;
	/* Tasks wait for a volume's lock, whatever becomes of the client. */
	return migration_write(s->end.out, &s->answer, &ignored) == 0 &&
	       s->order.kind != MIGRATION_COMMIT;
}

void
migration_serve(const struct migration_end *config)
{
	owned(arena_fini) struct arena a = { 0 };
	struct serving s = { *config, .dir = -1 };
	char real[PATH_MAX];
	struct err ignored;

	umask(0);
	if (realpath(config->path, real) != NULL)
		s.end.path = arena_strdup(&a, real);
	if (str_empty(s.end.path))
		s.end.refusal = "no place is named";
	s.beside = arena_printf(&a, "%s" BESIDE, s.end.path);
	while (serve_one(&s))
		arena_wipe(&s.arena);
	arena_wipe(&s.arena);
	if (config->import != NULL)
		volume_import_end(config->import);
	else if (s.dir >= 0)
		(void)fs_remove_tree(s.beside, &ignored);
	fs_closep(&s.dir);
}

int
migration_main(int argc, char **argv)
{
	if (argc != 2)
		return 2;
	migration_serve(&(struct migration_end){ STDIN_FILENO, STDOUT_FILENO,
						 argv[1],
						 .reads_processes = true });
	return 0;
}
