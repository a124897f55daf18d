/* receive.c - a round of the receiver, and the code that its steps share; see
 * receive_impl.h. */
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "core/codec/fields.h"
#include "exec/copier/receive_impl.h"
#include "exec/copier/room.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define DATA "_data"
#define REPORT_EVERY_MS 250

/* clang-format off */
#define THIS struct copier_job
LOCAL_TYPE(copier_job, "CopierJob",
	BYTES(path, "Path", 1, 0),
	STRUCT(inode, "Inode", 2, 0, inode),
	BOOL(absent, "Absent", 3, 0),
	U64(pieces_at, "PiecesAt", 4, 0),
	U64(pieces_count, "PiecesCount", 5, 0),
	U64(first_name, "FirstName", 6, 0));
#undef THIS
/* clang-format on */

int
receive_fail(struct receiver *r, const char *verb, const char *path, int code)
{
	return code < 0 ? subpath_fail(verb, path, code, NULL, r->e) : code;
}

int
receive_own(struct receiver *r, int code)
{
	if (code >= 0)
		return code;
	return err_set(r->e, code, "cannot keep the list of copied files: %s",
		       strerror(-code));
}

int
receive_put_job(struct receiver *r, struct backlog *b,
		const struct copier_job *job)
{
	return receive_own(r, backlog_put(b, &copier_job_type, job));
}

int
receive_get_job(struct receiver *r, struct backlog *b, uint64_t *at,
		struct arena *a, struct copier_job *ret)
{
	return receive_own(r, backlog_get(b, &copier_job_type, at, a, ret));
}

int
receive_remove(struct receiver *r, const char *path)
{
	int code = fs_remove_at(r->workdir.fd, subpath_name(path), NULL);

	unsynced_add(&r->unsynced, r->workdir.fd);
	return receive_fail(r, "remove", path, code == -EBUSY ? -EXDEV : code);
}

void
receive_report(struct receiver *r)
{
	uint64_t now = clock_mono_ms();

	if (r->config->progress == NULL ||
	    (r->reported_ms != 0 && now - r->reported_ms < REPORT_EVERY_MS))
		return;
	r->reported_ms = now;
	r->config->progress(r->config->ctx, &r->progress);
}

static void
report_now(struct receiver *r)
{
	r->reported_ms = 0;
	receive_report(r);
}

int
receive_next(struct receiver *r, struct copier_record *ret)
{
	r->our_turn = false;
	receive_report(r);
	return wire_next(r->wire, ret, r->e);
}

int
receive_check_still(struct receiver *r, const struct copier_job *job,
		    uint64_t stamp)
{
	if (!r->config->final || stamp == job->inode.stamp)
		return 0;
	return subpath_fail(
		"finish the copy of", bytes_string(job->path), -EAGAIN,
		"a program is still changing it; stop that program", r->e);
}

/* ---- the steps ----------------------------------------------------------- */

static int
open_root(struct receiver *r)
{
	const int dir = r->config->dir;

	if (mkdirat(dir, DATA, 0700) == 0)
		r->unsynced.all = true;
	else if (errno != EEXIST)
		return receive_fail(r, "create", "", -errno);
	r->root = subpath_open_name(dir, DATA, O_RDONLY | O_DIRECTORY);
	if (r->root < 0)
		return receive_fail(r, "open", "", r->root);
	r->workdir.root = r->root;
	if (flock(r->root, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK)
		return err_set(r->e, -EBUSY,
			       "another process is still copying this volume; "
			       "try again when it has finished");
	return 0;
}

static int
begin(struct receiver *r, int64_t booted_ms)
{
	struct backlog *const all[] = { &r->dirs, &r->files, &r->nodes,
					&r->first_names };
	int code = inventory_begin(&r->inventory, booted_ms);

	/* An interrupted round may have left anything unsynced. */
	r->unsynced.all |= !r->inventory.has_old;
	for (size_t i = 0; code >= 0 && i < ARRAY_LEN(all); i++)
		code = all[i]->fd = inventory_scratch(&r->inventory);
	return code < 0 ? receive_own(r, code) : 0;
}

static int
greet_and_list(struct receiver *r)
{
	struct copier_record hello = {
		.kind = COPIER_HELLO,
		.version = COPIER_VERSION,
		.payload = { r->inventory.secret.bytes,
			     sizeof(r->inventory.secret) },
	};
	int code;

	wire_put(r->wire, &hello);
	code = receive_next(r, &hello);
	r->our_turn = true;
	if (code == 0)
		code = wire_check_hello(r->wire, &hello, r->e);
	if (code < 0)
		return code;
	if (hello.inode == NULL || !S_ISDIR(hello.inode->mode))
		return wire_unexpected(r->wire, r->e);
	code = begin(r, hello.booted_ms);
	return code < 0 ? code : receive_list(r, hello.inode);
}

static int
check_room(struct receiver *r)
{
	r->progress.listed = true;
	report_now(r);
	return room_check(r->root, r->needed_bytes, r->needed_inodes, r->e);
}

static void
drop_jobs(struct receiver *r)
{
	backlog_fini(&r->dirs);
	backlog_fini(&r->files);
	backlog_fini(&r->nodes);
	backlog_fini(&r->first_names);
}

/* After a final round, a container will change the copy. An inventory would be
 * of no use, and on tmpfs it could not notice writes by mmap. */
static int
commit(struct receiver *r)
{
	int code;

	drop_jobs(r);
	if (r->config->final)
		inventory_fini(&r->inventory);
	code = unsynced_sync(&r->unsynced, r->root);
	if (code < 0)
		return err_set(r->e, code,
			       "cannot write the copy to its disk: %s",
			       strerror(-code));
	return r->config->final
		       ? 0
		       : receive_own(r, inventory_commit(&r->inventory));
}

static int
send_done(struct receiver *r)
{
	report_now(r);
	wire_put(r->wire, &(struct copier_record){ .kind = COPIER_DONE });
	return wire_flush(r->wire, r->e);
}

static int
run(struct receiver *r)
{
	static int (*const steps[])(struct receiver *) = {
		greet_and_list, check_room,    receive_new_dirs,
		receive_files,	receive_nodes, receive_dir_attributes,
		commit,		send_done,
	};
	int code = 0;

	if (r->config->checks)
		inventory_forget(r->config->dir);
	inventory_init(&r->inventory, r->config->dir);
	for (size_t i = 0; code == 0 && i < ARRAY_LEN(steps); i++)
		code = steps[i](r);
	inventory_fini(&r->inventory);
	return code;
}

int
copier_receive(const struct copier_receiver *config, struct copier_result *ret,
	       struct err *e)
{
	const uint64_t began_ms = clock_mono_ms();
	struct receiver r = {
		.config = config,
		.root = -1,
		.wire = wire_new(&config->stream, "sender"),
		.our_turn = true,
		.workdir.fd = -1,
		.dirs.fd = -1,
		.files.fd = -1,
		.nodes.fd = -1,
		.first_names.fd = -1,
		.e = e,
	};
	int code = open_root(&r);

	if (code == 0)
		code = run(&r);
	if (code < 0 && r.our_turn)
		wire_fail(r.wire, e);
	if (code == 0)
		*ret = (struct copier_result){
			.files_total = r.progress.files_total,
			.bytes_total = r.progress.bytes_total,
			.bytes_differed = r.bytes_differed,
			.bytes_on_wire = wire_bytes(r.wire),
			.took_ms = clock_mono_ms() - began_ms,
		};
	drop_jobs(&r);
	unsynced_fini(&r.unsynced);
	workdir_fini(&r.workdir);
	wire_free(r.wire);
	fs_closep(&r.root);
	return code;
}
