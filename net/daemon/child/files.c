/* files.c - "swarm container-files" answers one request of "docker cp", "docker
 * export" or "docker diff", exports or imports a volume, or is one end of a
 * migration. */
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <poll.h>

#include "core/base/base64.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/stack/layer.h"
#include "core/protocol/volume.h"
#include "core/model/text.h"
#include "core/protocol/exec.h"
#include "core/protocol/volume/seed.h"
#include "exec/runner/kept_layer.h"
#include "exec/runner/kept_volumes.h"
#include "exec/session/container_changes.h"
#include "exec/session/container_file.h"
#include "exec/session/container_root.h"
#include "exec/os/fs.h"
#include "exec/archive/layer.h"
#include "exec/archive/tar_writer.h"
#include "exec/archive/decompress.h"
#include "exec/oci/passwd.h"
#include "net/http/blocking.h"
#include "core/protocol/op.h"
#include "exec/migration/end.h"
#include "exec/os/clock.h"
#include "exec/os/child.h"
#include "exec/os/log.h"
#include "exec/os/message.h"
#include "net/daemon/child/child.h"
#include "exec/mount/volumes_import.h"
#include "exec/mount/volumes_remove.h"
#include "exec/os/confine.h"

#define PIECE_MAX 65536
#define SILENCE_MS 300000
#define LINGER_MS 2000 /* for a client to read why its archive is refused */
#define LINGER_MAX_MS 60000

struct talk {
	struct arena arena;
	struct files_order order;
	const char *path;
	struct container_root root;
	struct http_io io;
	struct http_parsed got; /* its body is not used yet */
	/* A path whose files must not change during the export, or NULL. */
	const char *watched;
	uint64_t activity; /* of that path, at the start */
};

/* ---- the connection -------------------------------------------------- */

/* A decompress_read_fn. */
static int
read_body(void *ctx, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	struct talk *t = ctx;

	*ret_len = 0;
	while (t->got.body_len == 0) {
		int r = t->got.event == HTTP_GOT_END
				? 1
				: http_io_next(&t->io, &t->got, e);

		if (r != 0)
			return r < 0 ? err_wrap(e, r,
						"the archive is incomplete")
				     : 0;
	}
	*ret_len = min_u64(cap, t->got.body_len);
	memcpy(p, t->got.body, *ret_len);
	t->got.body += *ret_len;
	t->got.body_len -= *ret_len;
	return 0;
}

static void
answer(struct talk *t, int status, const char *headers, const struct buf *body)
{
	(void)http_io_answer(&t->io,
			     &(struct http_answer){
				     .status = status,
				     .headers = headers,
				     .type = body->len > 0 ? HTTP_JSON : NULL,
				     .len = body->len,
				     .body = t->order.head ? NULL : body->p });
}

static void
refuse(struct talk *t, int code, const struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };

	if (!t->order.head)
		http_put_message(&body, e->msg);
	answer(t,
	       code == -ENOENT	 ? 404
	       : code == -EINVAL ? 400
	       : code == -EBUSY	 ? 409
				 : 500,
	       HTTP_CLOSE, &body);
}

/* Closing a socket with unread data resets the connection, and the client could
 * lose the answer. It may keep sending forever. */
static void
linger(void)
{
	const uint64_t end_ms = clock_mono_ms() + LINGER_MAX_MS;
	char ignored[PIECE_MAX];

	(void)shutdown(CHILD_OUT, SHUT_WR);
	while (clock_mono_ms() < end_ms &&
	       poll(&(struct pollfd){ CHILD_OUT, POLLIN, 0 }, 1, LINGER_MS) ==
		       1 &&
	       recv(CHILD_OUT, ignored, sizeof(ignored), 0) > 0)
		continue;
}

/* ---- from the container ---------------------------------------------- */

/* Closes tar. */
static int
send_archive(struct talk *t, struct tar_writer *tar, struct err *e)
{
	char *piece = arena_alloc(&t->arena, PIECE_MAX);
	ssize_t len;

	while ((len = tar_writer_read(tar, piece, PIECE_MAX, e)) > 0)
		if (http_io_chunk(&t->io, piece, (size_t)len) < 0) {
			len = -EPIPE;
			break;
		}
	tar_writer_close(tar);
	return (int)len;
}

/* Sends one archive of all sources. After a failure, the last chunk is missing,
 * so the client sees that the archive is incomplete. Only the log can have the
 * reason. */
static int
send_sources(struct talk *t, const struct tar_writer_source *from, size_t count,
	     const char *headers, struct err *e)
{
	struct tar_writer *tar;
	int r = tar_writer_open(from, &tar, e);

	if (r < 0)
		return r;
	if (http_io_answer(&t->io,
			   &(struct http_answer){ .status = 200,
						  .headers = headers,
						  .type = "application/x-tar",
						  .len = HTTP_CHUNKED }) < 0) {
		tar_writer_close(tar);
		return 0;
	}
	r = send_archive(t, tar, e);
	for (size_t i = 1; r == 0 && i < count; i++)
		r = tar_writer_open(&from[i], &tar, e)
			    ?: send_archive(t, tar, e);
	if (r == 0 && t->watched != NULL &&
	    volumes_measure(t->watched).activity != t->activity)
		r = err_set(e, -EAGAIN, "they changed during the export");
	if (r == 0)
		(void)http_io_chunk(&t->io, "", 0); /* the client may be gone */
	else if (r != -EPIPE)
		log_print(LOG_WARN, "cannot send the files of %.100s: %s",
			  t->order.container, e->msg);
	return 0;
}

static int
send_files(struct talk *t, const struct tar_writer_source *from,
	   const char *headers, struct err *e)
{
	return send_sources(t, from, 1, headers, e);
}

static int
find_file(struct talk *t, const char *path, struct container_file *ret,
	  struct err *e)
{
	int r = container_file_find(t->root.fd, path, ret, e);

	return r != -ENOENT
		       ? r
		       : err_set(e, r,
				 "Could not find the file %.200s in container "
				 "%.100s",
				 t->path, t->order.container);
}

static int
read_archive(struct talk *t, struct err *e)
{
	owned(buf_fini) struct buf stat = { 0 };
	owned(buf_fini) struct buf extra = { 0 };
	struct tar_writer_source from;
	struct container_file f;
	int r = find_file(t, t->path, &f, e);

	if (r < 0)
		return r;
	container_file_put(t->root.fd, &f, &stat);
	buf_puts(&extra, HTTP_CLOSE "X-Docker-Container-Path-Stat: ");
	base64_put(&extra, stat.p, stat.len);
	buf_puts(&extra, "\r\n");
	from = (struct tar_writer_source){
		.dir = f.dir,
		.name = f.name,
		.top = str_eq(f.base, "/") ? "" : f.base,
	};
	if (t->order.head)
		answer(t, 200, buf_cstr(&extra), &(struct buf){ 0 });
	else
		r = send_files(t, &from, buf_cstr(&extra), e);
	container_file_fini(&f);
	return r;
}

static int
export_files(struct talk *t, struct err *e)
{
	const struct tar_writer_source all = { .dir = t->root.fd, .name = "." };

	return send_files(t, &all, HTTP_CLOSE, e);
}

static int
list_changes(struct talk *t, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	int r = container_changes_put(t->root.image, t->root.fd, &body, e);

	if (r == 0)
		answer(t, 200, HTTP_CLOSE, &body);
	return r;
}

/* ---- to the container ------------------------------------------------ */

static int
check_writable(const struct talk *t, const struct container_file *to,
	       struct err *e)
{
	struct statvfs fs;
	struct stat top;

	if (fstatvfs(to->dir, &fs) < 0 || fstat(t->root.fd, &top) < 0 ||
	    (fs.f_flag & ST_RDONLY) == 0)
		return 0;
	return err_set(e, -EROFS,
		       to->st.st_dev == top.st_dev
			       ? "container rootfs is marked read-only"
			       : "mounted volume is marked read-only");
}

static int
find_owner(struct talk *t, struct layer_files *to, struct err *e)
{
	const struct strings none = { 0 };
	struct user_ids u;
	int r;

	if (!t->order.sets_owner || str_empty(t->root.user))
		return 0;
	r = passwd_resolve_in(t->root.fd, t->root.user, &none, &t->arena, &u,
			      e);
	if (r < 0)
		return r;
	to->owners = LAYER_OWNERS_GIVEN;
	to->uid = u.uid;
	to->gid = u.gid;
	return 0;
}

static int
unpack(struct talk *t, const struct layer_files *to, struct err *e)
{
	/* A client of this API is allowed to fill the disk. */
	const struct decompress_limits none = { UINT64_MAX, UINT64_MAX,
						UINT64_MAX };
	struct decompress *u =
		decompress_new(read_body, t, "the archive", &none);
	uint64_t bytes;
	int r = layer_unpack_files(to, u, &bytes, e);

	decompress_free(u);
	return r;
}

static int
write_archive(struct talk *t, struct err *e)
{
	const char *path = t->path;
	const struct buf empty = { 0 };
	struct layer_files to = {
		.root = t->root.fd,
		.keep_types = t->order.keeps_types,
		.owners = LAYER_OWNERS_KEPT,
	};
	struct container_file f;
	/* The slash asks for a directory. */
	int r = find_file(
		t, str_empty(path) ? "" : arena_printf(&t->arena, "%s/", path),
		&f, e);

	if (r == -ENOTDIR)
		r = err_set(e, r, "extraction point is not a directory");
	if (r == 0)
		r = check_writable(t, &f, e);
	to.dir = f.path;
	if (r == 0)
		r = find_owner(t, &to, e);
	if (r == 0)
		r = unpack(t, &to, e);
	container_file_fini(&f);
	if (r == 0)
		answer(t, 200, HTTP_CLOSE, &empty);
	return r;
}

/* ---- volumes --------------------------------------------------------- */

/* Returns a descriptor of the new root directory. */
static int
enter_dir(const char *path, struct err *e)
{
	const int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (dir < 0)
		return err_set(e, -errno, "cannot open %s: %s", path,
			       strerror(errno));
	return confine_volume_sender(dir, e) ?: dir;
}

/* from->dir is the working directory. Without a snapshot, a task that starts or
 * a program of the host may still write to the files. */
static int
send_volume(struct talk *t, const struct tar_writer_source *from, struct err *e)
{
	if (str_empty(t->order.snapshot)) {
		t->watched = from->name;
		t->activity = volumes_measure(from->name).activity;
	}
	return send_files(t, from, HTTP_CLOSE, e);
}

static int
export_whole(struct talk *t, const char *data, struct err *e)
{
	const struct tar_writer_source all = { enter_dir(data, e), ".", ".",
					       .is_volume = true };

	return all.dir < 0 ? all.dir : send_volume(t, &all, e);
}

/* Containers control the path, so no link in it is followed. */
static int
export_part(struct talk *t, const char *data, struct err *e)
{
	const struct open_how how = { O_RDONLY | O_DIRECTORY | O_CLOEXEC,
				      .resolve = RESOLVE_BENEATH |
						 RESOLVE_NO_SYMLINKS };
	const char *path = path_clean(t->path, &t->arena);
	own_fd int top = -1;
	const char *name;
	struct stat st;
	int dir;

	if (path == NULL)
		return err_set(e, -EINVAL, "the path must be absolute");
	name = strrchr(path, '/') + 1;
	top = open(data, O_PATH | O_DIRECTORY | O_CLOEXEC);
	dir = top < 0 ? -1
		      : (int)syscall(SYS_openat2, top,
				     arena_printf(&t->arena, ".%.*s",
						  (int)(name - path), path),
				     &how, sizeof(how));
	name = str_or(name, ".");
	if (dir < 0 || fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
		return err_set(e, -errno, "cannot read %.200s: %s", path,
			       strerror(errno));
	fs_closep(&top);
	return confine_volume_sender(dir, e)
		       ?: send_volume(t,
				      &(struct tar_writer_source){
					      dir, name, .top = SEED_EXPORTED },
				      e);
}

/* Returns in a child, which can be confined. This process deletes the snapshot
 * when the child has ended. */
static int
fork_exporter(const char *scratch, struct err *e)
{
	const pid_t pid = fork();

	if (pid < 0)
		return err_set(e, -errno, "cannot start a process: %s",
			       strerror(errno));
	if (pid == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL, 0, 0, 0);
		(void)close(CHILD_EXTRA); /* it leads out of the snapshot */
		return 0;
	}
	(void)close(CHILD_OUT);
	(void)waitpid(pid, NULL, 0); /* it has answered the client */
	_exit(fs_remove_tree(scratch, e) < 0);
}

static int
export_volume(struct talk *t, struct err *e)
{
	const struct files_order *o = &t->order;
	const char *data =
		str_eq(o->container, VOLUME_NONE)
			? o->volume
			: arena_printf(&t->arena, "%s/_data", o->volume);
	const int r = str_empty(o->scratch) ? 0 : fork_exporter(o->scratch, e);

	if (r < 0)
		return r;
	if (!str_empty(o->refusal))
		return err_set(e, -EBUSY, "%s", o->refusal);
	data = str_or(o->snapshot, data);
	return *t->path != '\0' ? export_part(t, data, e)
				: export_whole(t, data, e);
}

struct outcome {
	int code;
	struct err e;
};

static _Noreturn void
unpack_confined(struct talk *t, int dir, int report)
{
	const struct layer_files to = { .root = dir,
					.dir = "/",
					.is_volume = true,
					.owners = LAYER_OWNERS_KEPT };
	struct outcome o = { 0 };

	(void)close(CHILD_EXTRA); /* it leads out of dir */
	o.code = confine_to(dir, &o.e);
	if (o.code == 0)
		o.code = unpack(t, &to, &o.e);
	_exit(fs_write_all(report, &o, sizeof(o)) < 0);
}

/* A process of its own reads the archive, since this one must still be able to
 * remove the volume. */
static int
unpack_apart(struct talk *t, int dir, struct err *e)
{
	struct outcome o;
	int ends[2] = { -1, -1 };
	pid_t pid = pipe2(ends, O_CLOEXEC) < 0 ? -1 : fork();
	own_fd int from = ends[0];
	ssize_t len;

	if (pid == 0)
		unpack_confined(t, dir, ends[1]);
	fs_closep(&ends[1]);
	if (pid < 0)
		return err_set(e, -errno, "cannot start a process: %s",
			       strerror(errno));
	len = read(from, &o, sizeof(o));
	(void)waitpid(pid, NULL, 0); /* o has the result */
	if (len != sizeof(o))
		return err_set(e, -EIO,
			       "the process that unpacks the archive was "
			       "killed");
	if (o.code == 0)
		return 0;
	return err_set(e, o.code < 0 ? o.code : -EIO, "%.*s",
		       (int)sizeof(o.e.msg) - 1, o.e.msg);
}

/* The daemon has begun the import, and passed the lock on. */
static int
import_volume(struct talk *t, struct err *e)
{
	struct volume_import v = { t->order.volume, CHILD_EXTRA,
				   t->order.created };
	own_fd int dir = volume_import_open(&v, e);
	int r = dir < 0 ? dir : unpack_apart(t, dir, e);

	if (r == 0)
		r = volume_import_commit(&v, e);
	volume_import_end(&v);
	if (r == 0)
		answer(t, 200, HTTP_CLOSE, &(struct buf){ 0 });
	return r;
}

static int
migrate(struct talk *t, struct err *e)
{
	const struct files_order *o = &t->order;
	struct volume_import v = { o->volume, CHILD_EXTRA, o->created };
	const struct migration_end end = {
		CHILD_OUT,
		CHILD_OUT,
		str_empty(o->volume)
			? t->path
			: arena_printf(&t->arena, "%s/_data", o->volume),
		o->fills ? &v : NULL,
		.refusal = str_or(o->refusal, NULL),
	};

	if (!str_empty(end.path) && end.path[0] != '/')
		return err_set(e, -EINVAL, "the path must be absolute");
	/* After a failure of these, the stream ends immediately. */
	(void)fcntl(CHILD_OUT, F_SETFL, 0);
	(void)send(CHILD_OUT, HTTP_UPGRADED, strlen(HTTP_UPGRADED),
		   MSG_NOSIGNAL);
	migration_serve(&end);
	return 0;
}

/* ---- writable layers and anonymous volumes --------------------------- */

/* A kept layer, or the directory of a container that still exists. */
struct task_files {
	const char *task_id, *dir;
	const char *layer;  /* in dir */
	struct kvs volumes; /* see kept_volumes.h */
};
struct task_files_list {
	struct task_files *v;
	uint32_t count;
};

static struct task_files
container_files(struct talk *t, const char *id)
{
	const struct kvs *all = &t->order.anonymous;
	const char *dir =
		arena_printf(&t->arena, "%s/containers/%s", t->order.root, id);
	struct kvs own = { 0 };

	for (uint32_t i = 0; i < all->count; i++)
		if (str_starts(all->v[i].key, id))
			own = kvs_with(&own, &t->arena,
				       all->v[i].key + strlen(id) + 1,
				       all->v[i].value);
	return (struct task_files){
		id, dir, "upper", kept_volumes_with_data(dir, &own, &t->arena)
	};
}

/* A container that is being removed may be listed, and its layer kept. */
static struct task_files_list
layers_of(struct talk *t)
{
	const struct files_order *o = &t->order;
	const struct kept_layers kept = kept_layers_list(o->root, &t->arena);
	const struct strings *lists[] = { &o->running, &o->ended };
	struct task_files_list all = { 0 };

	for (uint32_t i = 0; i < kept.count; i++)
		if (str_eq(kept.v[i].service, o->container))
			*array_push(&all, &t->arena) = (struct task_files){
				kept.v[i].task_id, kept.v[i].path, .layer = "."
			};
	for (size_t k = 0; k < ARRAY_LEN(lists); k++)
		for (uint32_t i = 0; i < lists[k]->count; i++) {
			const struct task_files f =
				container_files(t, lists[k]->v[i]);

			if (fs_exists(arena_printf(&t->arena, "%s/%s", f.dir,
						   f.layer)))
				*array_push(&all, &t->arena) = f;
		}
	return all;
}

static struct layer_measure
measure_files(const struct task_files *f, struct arena *a)
{
	const struct layer_measure layer =
		layer_measure(arena_printf(a, "%s/%s", f->dir, f->layer), a);
	struct layer_measure ret = { .written_at = layer.written_at };

	for (uint32_t i = 0; i < f->volumes.count; i++) {
		const struct layer_measure m = layer_measure(
			kept_volume_data(f->dir, f->volumes.v[i].key, a), a);
		const struct layer_sum sum = layer_total(&m.dirs);

		*array_push(&ret.dirs, a) =
			(struct layer_dir){ f->volumes.v[i].value, sum.bytes,
					    sum.files };
		if (m.written_at > ret.written_at)
			ret.written_at = m.written_at;
	}
	for (uint32_t i = 0; i < layer.dirs.count; i++)
		*array_push(&ret.dirs, a) = layer.dirs.v[i];
	return ret;
}

static void
list_layers(struct talk *t, struct task_files_list all)
{
	owned(buf_fini) struct buf body = { 0 };
	struct layer_rows rows = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct layer_measure m =
			measure_files(&all.v[i], &t->arena);
		struct layer_sum sum = layer_total(&m.dirs);

		for (uint32_t k = 0; k < m.dirs.count; k++)
			strings_add(&sum.largest, &t->arena, m.dirs.v[k].path);
		if (sum.files > 0)
			*array_push(&rows.all, &t->arena) = (struct layer_row){
				all.v[i].task_id, layer_text(&sum, &t->arena),
				strings_has(&t->order.running,
					    all.v[i].task_id),
				m.written_at, m.dirs
			};
	}
	model_json_write(&layer_rows_type, &rows, &body);
	answer(t, 200, HTTP_CLOSE, &body);
}

/* The archive has each volume at its path in the container. */
static int
export_layer(struct talk *t, const struct task_files *f, struct err *e)
{
	const uint32_t count = f->volumes.count;
	struct tar_writer_source *all =
		arena_array(&t->arena, count + 1, sizeof(*all));
	const int dir = enter_dir(f->dir, e);

	if (dir < 0)
		return dir;
	all[0] = (struct tar_writer_source){ dir, f->layer, ".",
					     .is_continued = count > 0 };
	for (uint32_t i = 0; i < count; i++)
		all[i + 1] = (struct tar_writer_source){
			dir,
			kept_volume_data(".", f->volumes.v[i].key, &t->arena),
			arena_printf(&t->arena, ".%.*s", LAYER_PATH_MAX,
				     f->volumes.v[i].value),
			.is_continued = i + 1 < count
		};
	return send_sources(t, all, count + 1, HTTP_CLOSE, e);
}

static int
send_layers(struct talk *t, struct err *e)
{
	const struct task_files_list all = layers_of(t);

	if (str_empty(t->order.task_id)) {
		list_layers(t, all);
		return 0;
	}
	for (uint32_t i = 0; i < all.count; i++)
		if (str_starts(all.v[i].task_id, t->order.task_id))
			return export_layer(t, &all.v[i], e);
	return err_set(e, -ENOENT,
		       "this node has no files of task %.100s of %.100s",
		       t->order.task_id, t->order.container);
}

/* ---- the process ----------------------------------------------------- */

static int (*const acts[OP_END])(struct talk *t, struct err *e) = {
	[OP_ARCHIVE_READ] = read_archive,
	[OP_ARCHIVE_WRITE] = write_archive,
	[OP_CONTAINER_EXPORT] = export_files,
	[OP_CONTAINER_CHANGES] = list_changes,
	[OP_VOLUME_EXPORT] = export_volume,
	[OP_VOLUME_IMPORT] = import_volume,
	[OP_MIGRATION] = migrate,
	[OP_SERVICE_LAYERS] = send_layers,
};

static const enum container_view views[OP_END] = {
	[OP_ARCHIVE_READ] = CONTAINER_WHOLE,
	[OP_ARCHIVE_WRITE] = CONTAINER_WHOLE,
	[OP_CONTAINER_EXPORT] = CONTAINER_ALONE,
	[OP_CONTAINER_CHANGES] = CONTAINER_LAYER,
};

int
child_files(int argc, char **argv)
{
	struct talk *t = mem_new(sizeof(*t));
	struct files_order *o = &t->order;
	struct err e;
	int r = message_receive(MESSAGE_FD, &files_order_type, &t->arena, o,
				&e);

	(void)argc, (void)argv;
	if (r < 0 || o->op >= OP_END || acts[o->op] == NULL)
		return 2;
	umask(0);
	t->path = o->path.len == 0
			  ? ""
			  : arena_strndup(&t->arena, (const char *)o->path.p,
					  o->path.len);
	http_io_init(&t->io, (struct stream){ CHILD_OUT, -1, SILENCE_MS, NULL },
		     HTTP_READS_REQUESTS);
	http_io_continue(&t->io, o->body_len, o->typed.p, o->typed.len);
	if (views[o->op] != 0)
		r = container_root_open(o, views[o->op], &t->arena, &t->root,
					&e);
	if (r == 0)
		r = acts[o->op](t, &e);
	if (r < 0)
		refuse(t, r, &e);
	linger();
	_exit(0); /* the files that exit handlers need are out of reach */
}
