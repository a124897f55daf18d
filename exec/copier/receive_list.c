/* receive_list.c - compares the sender's listings with the copy: deletes what
 * must go, and notes the jobs for the later steps. */
#include <errno.h>
#include <sys/stat.h>

#include "exec/copier/receive_impl.h"

#define BLOCK_BYTES 4096 /* assumed for the room that a file needs */

/* One name of a listing. */
struct entry {
	const char *path;
	struct copier_job job;
	struct inode copy; /* zero if job.absent */
	struct inventory_row old;
};

/* The sender's numbers may be absurd. */
static void
add(uint64_t *sum, uint64_t n)
{
	*sum += min_u64(n, UINT64_MAX - *sum);
}

static uint64_t
room_of(const struct inode *n)
{
	uint64_t bytes = receive_weight(n) + BLOCK_BYTES - 1;

	return bytes - bytes % BLOCK_BYTES;
}

static int
discard(struct receiver *r, struct entry *n)
{
	n->job.absent = true;
	n->copy = (struct inode){ 0 };
	return receive_remove(r, n->path);
}

/* Looks at the copy's file, and removes one of another type. */
static int
look(struct receiver *r, struct entry *n)
{
	int code = inode_stat(r->workdir.fd, subpath_name(n->path), &n->copy);

	if (code < 0)
		return code == -ENOENT
			       ? 0
			       : receive_fail(r, "look at", n->path, code);
	n->job.absent = false;
	if ((n->copy.mode & S_IFMT) != (n->job.inode.mode & S_IFMT))
		return discard(r, n);
	return 0;
}

/* The row only says that the name exists. */
static int
plan(struct receiver *r, struct entry *n, struct backlog *jobs)
{
	const struct inventory_row none = { 0 };
	int code = inventory_put(&r->inventory, n->path, 0, &none);

	return code < 0 ? receive_own(r, code)
			: receive_put_job(r, jobs, &n->job);
}

/* Sets first_name if an earlier entry is the same file. */
static int
find_first_name(struct receiver *r, struct entry *n)
{
	uint64_t first = 1 + backlog_len(&r->first_names);
	int code = inventory_claim(&r->inventory, INVENTORY_SOURCE,
				   &n->job.inode, &first);

	if (code == 0)
		return receive_put_job(
			r, &r->first_names,
			&(struct copier_job){ .path = n->job.path });
	n->job.first_name = first;
	return code < 0 ? receive_own(r, code) : 0;
}

/* Names that share a file in the copy may be different files in the source by
 * now. Only the first of them may change it. */
static int
claim_copy(struct receiver *r, struct entry *n)
{
	uint64_t unused = 0;
	int code = inventory_claim(&r->inventory, INVENTORY_COPY, &n->copy,
				   &unused);

	return code > 0 ? discard(r, n) : receive_own(r, code);
}

/* The access time changes without a new stamp. */
static int
keep(struct receiver *r, struct entry *n)
{
	int code = 0;

	if (r->config->final)
		n->old.pieces_count = 0;
	else
		code = inventory_keep_pieces(&r->inventory, &n->old);
	if (code == 0)
		code = inventory_put(&r->inventory, n->path, n->copy.stamp,
				     &n->old);
	if (code < 0)
		return receive_own(r, code);
	if (S_ISREG(n->copy.mode))
		add(&r->progress.bytes_done, receive_weight(&n->job.inode));
	if (!inode_looks_same(&n->copy, &n->job.inode))
		return receive_put_job(r, &r->nodes, &n->job);
	r->progress.files_done++;
	return 0;
}

static int
plan_change(struct receiver *r, struct entry *n)
{
	const struct inode *source = &n->job.inode;
	const uint64_t needs = room_of(source), has = room_of(&n->copy);

	add(&r->needed_bytes, needs - min_u64(has, needs));
	r->needed_inodes += n->job.absent;
	n->job.pieces_at = n->old.pieces_at;
	n->job.pieces_count = n->old.pieces_count;
	return plan(r, n, S_ISREG(source->mode) ? &r->files : &r->nodes);
}

static int
compare_file(struct receiver *r, struct entry *n)
{
	const struct inode *source = &n->job.inode;
	int code = source->links > 1 ? find_first_name(r, n) : 0;

	if (code < 0 || n->job.first_name != 0)
		return code < 0 ? code : plan(r, n, &r->nodes);
	if (n->copy.links > 1)
		code = claim_copy(r, n);
	if (code == 0 && !n->job.absent)
		code = receive_own(r, inventory_find(&r->inventory, n->path,
						     n->copy.stamp, &n->old));
	if (code < 0)
		return code;
	if (S_ISREG(source->mode))
		add(&r->progress.bytes_total, receive_weight(source));
	return n->old.source_stamp == source->stamp ? keep(r, n)
						    : plan_change(r, n);
}

/* A directory that changes may list a name twice. */
static int
compare(struct receiver *r, const struct copier_job *dir, struct entry *n)
{
	int code = inventory_has(&r->inventory, n->path);

	if (code != 0)
		return code < 0 ? receive_own(r, code) : 0;
	r->progress.files_total++;
	code = dir->absent ? 0 : look(r, n);
	if (code < 0 || !S_ISDIR(n->job.inode.mode))
		return code < 0 ? code : compare_file(r, n);
	add(&r->needed_bytes, n->job.absent ? BLOCK_BYTES : 0);
	r->needed_inodes += n->job.absent;
	return plan(r, n, &r->dirs);
}

/* Removes the names that were not in the listing. */
static int
sweep(struct receiver *r, const char *dir, struct buf *path)
{
	struct workdir_names names;
	const char *name;
	int code = workdir_names_begin(&r->workdir, &names);

	while (code == 0 && (code = workdir_names_next(&names, &name)) > 0) {
		(void)subpath_join(dir, name, path); /* too long: not listed */
		code = receive_own(
			r, inventory_has(&r->inventory, buf_cstr(path)));
		if (code == 0)
			code = receive_remove(r, path->p);
		if (code < 0)
			return code;
		code = 0;
	}
	return receive_fail(r, "list", dir, code);
}

static int
take_entry(struct receiver *r, const struct copier_job *dir,
	   const struct copier_record *record, struct buf *path)
{
	struct entry n = { .job.absent = true };

	if (record->kind == COPIER_ENTRY)
		n.path = subpath_join(bytes_string(dir->path),
				      bytes_string(record->path), path);
	if (n.path == NULL)
		return wire_unexpected(r->wire, r->e);
	n.job.path = bytes_of_string(n.path);
	n.job.inode = *record->inode;
	return compare(r, dir, &n);
}

static int
take_listing(struct receiver *r, const struct copier_job *dir)
{
	const char *dir_path = bytes_string(dir->path);
	owned(buf_fini) struct buf path = { 0 };
	struct copier_record record;
	int code = receive_next(r, &record);

	if (code == 0 && !dir->absent)
		code = receive_fail(r, "open", dir_path,
				    workdir_enter(&r->workdir, dir_path));
	while (code == 0 && record.kind != COPIER_END) {
		code = take_entry(r, dir, &record, &path);
		if (code == 0)
			code = receive_next(r, &record);
	}
	if (code == 0)
		code = receive_check_still(r, dir, record.stamp);
	if (code < 0 || dir->absent || record.stamp == 0)
		return code;
	return sweep(r, dir_path, &path);
}

/* Asks for as many directories from *at on as fit into a frame, and takes the
 * answers, which append more directories. */
static int
list_some(struct receiver *r, uint64_t *at)
{
	owned(arena_fini) struct arena a = { 0 };
	struct copier_job dir;
	uint64_t end = *at;
	size_t len = 0;
	int code = 0;

	while (end < backlog_len(&r->dirs) && len < WIRE_FRAME_FULL) {
		code = receive_get_job(r, &r->dirs, &end, &a, &dir);
		if (code < 0)
			return code;
		len = wire_put(r->wire,
			       &(struct copier_record){ .kind = COPIER_LIST,
							.path = dir.path });
		arena_fini(&a);
	}
	while (code == 0 && *at < end) {
		code = receive_get_job(r, &r->dirs, at, &a, &dir);
		if (code == 0)
			code = take_listing(r, &dir);
		arena_fini(&a);
	}
	r->our_turn = code == 0;
	return code;
}

int
receive_list(struct receiver *r, const struct inode *root)
{
	const struct copier_job job = { .path = bytes_of_string(""),
					.inode = *root };
	int code = receive_put_job(r, &r->dirs, &job);
	uint64_t at = 0;

	r->progress.files_total++;
	while (code == 0 && at < backlog_len(&r->dirs))
		code = list_some(r, &at);
	return code;
}
