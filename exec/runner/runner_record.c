/*
 * runner_record.c - ROOT/containers/ID/record: what the agent needs to know a
 * container again without its row (core/agent/kept.c). It is not synced, like
 * the container's own files; the daemon syncs before it deletes the rows.
 */
#include <fcntl.h>
#include <unistd.h>

#include "exec/os/fs.h"
#include "exec/os/log.h"
#include "exec/runner/runner_impl.h"

static const char *
path_of(const struct runner *r, const char *id, struct arena *a)
{
	return arena_printf(a, "%s/containers/%s/record", r->c.root, id);
}

/* Even an empty record protects the files, and needs no block of the disk. */
void
record_write(struct runner *r, const struct runner_order *o)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *path = path_of(r, o->task_id, &a);
	own_fd int fd = -1;
	struct err e;

	if (!id_valid(o->task_id))
		return;
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd >= 0 && fs_write(path, o->record.p, o->record.len, 0600, &e) < 0)
		log_print(LOG_WARN, "%s", e.msg);
}

void
record_read(const struct runner *r, struct arena *a, struct runner_report *ret)
{
	const char *path = path_of(r, ret->task_id, a);
	owned(buf_fini) struct buf text = { 0 };
	struct err ignored;

	ret->has_record = fs_exists(path);
	if (ret->has_record &&
	    fs_read(path, FS_FILE_MAX, &text, &ignored) == 0 && text.len > 0)
		ret->record = (struct bytes){ arena_dup(a, text.p, text.len),
					      text.len };
}
