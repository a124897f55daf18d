/* tracepoints.c - see tracepoints.h. */
#include "exec/copier/tracker/tracepoints.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/mount.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "core/base/arena.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/copier/tracker/trace_format.h"
#include "exec/os/fs.h"
#include "exec/os/random.h"

#define PREFIX "swarm-tracker-"
#define TEXT_MAX (64U << 10)
#define RINGS_KIB 4096 /* for all processors */
#define RING_KIB_MIN 512
#define MINOR_BITS 20 /* in the kernel's own dev_t */

/* The meaning of a range's second field. */
enum range_end { END_LENGTH, END_OF_FILE, END_BLOCK };

/* Each event comes before its operation returns. */
static const struct tracepoint {
	const char *name;
	enum write_kind kind;
	const char *from, *end;
	enum range_end meaning;
	const char *filter;
	bool is_optional;
} all[] = {
	/* clang-format off */
	{ "ext4/ext4_da_write_end", WRITE_LOCKED, "pos", .end = "len" },
	/* Also with delayed allocation, when the disk is nearly full. */
	{ "ext4/ext4_write_end", WRITE_LOCKED, "pos", .end = "len" },
	{ "ext4/ext4_journalled_write_end", WRITE_LOCKED, "pos", .end = "len" },
	{ "iomap/iomap_iter", WRITE_DIRECT, "pos", "length", .filter = "flags & 1" },
	/* In kernels that have this event, iomap_iter may miss offset 0. */
	{ "iomap/iomap_dio_rw_begin", WRITE_DIRECT, "pos", "count", .filter = "pos == 0", .is_optional = true },
	{ "ext4/ext4_ext_remove_space", WRITE_LOCKED, "start", "end", .meaning = END_BLOCK },
	{ "ext4/ext4_punch_hole", WRITE_ANNOUNCED, "offset", .end = "len" },
	{ "ext4/ext4_zero_range", WRITE_ANNOUNCED, "offset", .end = "len" },
	{ "ext4/ext4_collapse_range", WRITE_ANNOUNCED, "offset", "len", .meaning = END_OF_FILE },
	{ "ext4/ext4_insert_range", WRITE_ANNOUNCED, "offset", "len", .meaning = END_OF_FILE },
	{ "ext4/ext4_free_inode", WRITE_FREED, "ino", .end = "ino" },
	/* clang-format on */
};

struct layout {
	uint16_t id; /* 0: the event is not enabled */
	struct trace_field inode, from, end;
};

struct trace_pipe {
	int fd;
	uint64_t events; /* that were read from it */
};

struct tracepoints {
	int root, dir;
	int owner; /* closing it stops the instance, and frees its buffers */
	char name[64];
	struct layout layouts[ARRAY_LEN(all)];
	struct buf enabled; /* the list of events, as the kernel prints it */
	uint64_t block_bytes;
	size_t page_bytes, ring_pages;
	uint8_t *page;
	struct trace_pipe *pipes; /* of each processor */
	size_t count, cap;
	/* While a pipe is being drained: */
	struct write_map *map;
	struct trace_pipe *pipe;
};

/* ---- the instance -------------------------------------------------------- */

/* The mount is not attached anywhere, so the host need not have one. glibc has
 * no functions for these system calls before 2.36. */
static int
mount_tracefs(void)
{
	own_fd int fs = (int)syscall(SYS_fsopen, "tracefs", FSOPEN_CLOEXEC);

	if (fs < 0 ||
	    syscall(SYS_fsconfig, fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0)
		return -1;
	return (int)syscall(SYS_fsmount, fs, FSMOUNT_CLOEXEC, 0);
}

/* Returns a descriptor that keeps other processes from sweeping, or -1. All
 * mounts of tracefs have the same inodes. */
static int
lock_instances(int root)
{
	own_fd int fd =
		openat(root, "instances", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd >= 0 && flock(fd, LOCK_EX) == 0 ? fs_take(&fd) : -1;
}

/* The kernel refuses to remove an instance that has open files. */
static void
sweep(int root)
{
	DIR *dir = root >= 0 ? fs_open_dir(root, "instances") : NULL;
	const struct dirent *d;

	while (dir != NULL && (d = readdir(dir)) != NULL)
		if (str_starts(d->d_name, PREFIX))
			(void)unlinkat(dirfd(dir), d->d_name, AT_REMOVEDIR);
	if (dir != NULL)
		closedir(dir);
}

void
tracepoints_sweep(void)
{
	own_fd int root = mount_tracefs();
	own_fd int lock = lock_instances(root);

	(void)lock; /* held until the return */
	sweep(root);
}

static int
cannot(const char *what, const char *name, struct err *e)
{
	return err_set(e, -errno, "cannot %s %s: %s", what, name,
		       strerror(errno));
}

/* Until a file is open, only the lock protects it from a sweep. */
static int
make_instance(struct tracepoints *t, struct err *e)
{
	const int root = t->root = mount_tracefs();
	own_fd int lock = root >= 0 ? lock_instances(root) : -1;
	uint64_t number;

	(void)lock; /* held until the return */
	if (t->root < 0)
		return cannot("mount", "tracefs", e);
	sweep(t->root);
	random_fill(&number, sizeof(number));
	snprintf(t->name, sizeof(t->name), "instances/" PREFIX "%016llx",
		 (unsigned long long)number);
	if (mkdirat(t->root, t->name, 0700) == 0) {
		t->dir = openat(t->root, t->name,
				O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		t->owner = openat(t->dir, "free_buffer", O_WRONLY | O_CLOEXEC);
	}
	return t->owner < 0 ? cannot("create an instance of", "tracefs", e) : 0;
}

static int
put(const struct tracepoints *t, const char *name, const char *text,
    struct err *e)
{
	own_fd int fd = openat(t->dir, name, O_WRONLY | O_CLOEXEC);

	return fd < 0 || write(fd, text, strlen(text)) < 0
		       ? cannot("write to the tracefs file", name, e)
		       : 0;
}

/* Returns "" if the file cannot be read. */
static const char *
get(int dir, const char *name, struct buf *ret)
{
	struct err ignored;

	buf_clear(ret);
	if (fs_read_at(dir, name, TEXT_MAX, ret, &ignored) < 0)
		buf_clear(ret);
	return buf_cstr(ret);
}

static int
enable(struct tracepoints *t, size_t i, dev_t device, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(buf_fini) struct buf text = { 0 };
	const struct tracepoint *p = &all[i];
	const char *dir = arena_printf(&a, "events/%s", p->name);
	const char *format =
		get(t->dir, arena_printf(&a, "%s/format", dir), &text);
	const char *filter = arena_printf(
		&a, "dev == %u%s%s",
		major(device) << MINOR_BITS | minor(device),
		p->filter != NULL ? " && " : "", str_or(p->filter, ""));
	struct layout *l = &t->layouts[i];

	if (*format == '\0')
		return p->is_optional
			       ? 0
			       : err_set(e, -ENOTSUP,
					 "the kernel has no tracepoint %s",
					 p->name);
	if (!trace_format_id(format, &l->id) ||
	    !trace_format_field(format, "ino", &l->inode) ||
	    !trace_format_field(format, p->from, &l->from) ||
	    !trace_format_field(format, p->end, &l->end))
		return err_set(e, -ENOTSUP,
			       "the tracepoint %s has an unknown format",
			       p->name);
	return put(t, arena_printf(&a, "%s/filter", dir), filter, e)
		       ?: put(t, arena_printf(&a, "%s/enable", dir), "1", e);
}

static int
size_rings(struct tracepoints *t, uint64_t kib, struct err *e)
{
	owned(buf_fini) struct buf page = { 0 }, event = { 0 };
	char text[24];

	t->page_bytes = trace_format_page_bytes(
		get(t->root, "events/header_page", &page),
		get(t->root, "events/header_event", &event));
	if (t->page_bytes == 0)
		return err_set(
			e, -ENOTSUP,
			"the kernel's trace buffer has an unknown format");
	if (kib == 0)
		kib = max_u64(RINGS_KIB / sysconf(_SC_NPROCESSORS_ONLN),
			      RING_KIB_MIN);
	t->page = mem_new(t->page_bytes);
	t->ring_pages = kib * 1024 / t->page_bytes + 2;
	snprintf(text, sizeof(text), "%llu", (unsigned long long)kib);
	return put(t, "options/disable_on_free", "1", e)
		       ?: put(t, "options/overwrite", "1", e)
		       ?: put(t, "buffer_percent", "25", e)
		       ?: put(t, "buffer_size_kb", text, e);
}

/* There is a directory for each processor that the host could have. */
static int
open_pipes(struct tracepoints *t, struct err *e)
{
	for (;;) {
		char name[64];
		int fd;

		snprintf(name, sizeof(name), "per_cpu/cpu%zu/trace_pipe_raw",
			 t->count);
		fd = openat(t->dir, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
		if (fd < 0)
			return errno == ENOENT && t->count > 0
				       ? 0
				       : cannot("open the tracefs file", name,
						e);
		t->pipes = mem_grow(t->pipes, t->count, &t->cap,
				    sizeof(*t->pipes));
		t->pipes[t->count++] = (struct trace_pipe){ .fd = fd };
	}
}

struct tracepoints *
tracepoints_new(const struct tracker_config *config, int dir, struct err *e)
{
	struct tracepoints *t = mem_new(sizeof(*t));
	struct stat st = { 0 };
	int r;

	t->root = t->dir = t->owner = -1;
	(void)fstat(dir, &st); /* cannot fail */
	t->block_bytes = (uint64_t)st.st_blksize;
	r = make_instance(t, e) ?: size_rings(t, config->ring_kib, e);
	for (size_t i = 0; r == 0 && i < ARRAY_LEN(all); i++)
		if (strstr(str_or(config->omitted_events, ""), all[i].name) ==
		    NULL)
			r = enable(t, i, st.st_dev, e);
	if (r == 0 && open_pipes(t, e) == 0) {
		(void)get(t->dir, "set_event", &t->enabled);
		return t;
	}
	tracepoints_free(t);
	return NULL;
}

void
tracepoints_free(struct tracepoints *t)
{
	if (t == NULL)
		return;
	for (size_t i = 0; i < t->count; i++)
		fs_closep(&t->pipes[i].fd);
	fs_closep(&t->owner);
	fs_closep(&t->dir);
	if (t->root >= 0) /* or else a later sweep removes it */
		(void)unlinkat(t->root, t->name, AT_REMOVEDIR);
	fs_closep(&t->root);
	buf_fini(&t->enabled);
	mem_free(t->pipes);
	mem_free(t->page);
	mem_free(t);
}

int
tracepoints_fd(const struct tracepoints *t, size_t processor)
{
	return processor < t->count ? t->pipes[processor].fd : -1;
}

/* Any reader of a trace pipe consumes its events, and the kernel counts those
 * of all readers. A processor that was never online has no counters. */
static bool
has_all_events(const struct tracepoints *t, size_t processor, struct buf *text)
{
	char name[64];
	uint64_t consumed = 0;

	snprintf(name, sizeof(name), "per_cpu/cpu%zu/stats", processor);
	return (*get(t->dir, name, text) == '\0' ||
		trace_format_read_events(text->p, &consumed)) &&
	       consumed == t->pipes[processor].events;
}

bool
tracepoints_are_intact(const struct tracepoints *t)
{
	owned(buf_fini) struct buf text = { 0 };

	for (size_t i = 0; i < t->count; i++)
		if (!has_all_events(t, i, &text))
			return false;
	return str_eq(get(t->dir, "tracing_on", &text), "1\n") &&
	       str_eq(get(t->dir, "set_event", &text), t->enabled.p);
}

/* ---- events -------------------------------------------------------------- */

/* A truncation also zeroes the end of the block before its range. */
static void
find_range(const struct tracepoints *t, enum range_end meaning,
	   struct write_event *w)
{
	if (meaning == END_BLOCK) {
		w->from = (w->from - (w->from > 0)) * t->block_bytes;
		w->to = (w->to + 2) * t->block_bytes;
	} else if (meaning == END_OF_FILE ||
		   __builtin_add_overflow(w->from, w->to, &w->to)) {
		w->to = UINT64_MAX;
	}
}

static bool
take_record(void *ctx, struct trace_record r)
{
	const struct tracepoints *t = ctx;
	uint64_t id;

	t->pipe->events++;
	if (!trace_record_get(r, (struct trace_field){ 0, 2 }, &id) || id == 0)
		return false;
	for (size_t i = 0; i < ARRAY_LEN(all); i++) {
		const struct layout *l = &t->layouts[i];
		struct write_event w = { .kind = all[i].kind };

		if (l->id != id)
			continue;
		if (!trace_record_get(r, l->inode, &w.inode) ||
		    !trace_record_get(r, l->from, &w.from) ||
		    !trace_record_get(r, l->end, &w.to))
			return false;
		find_range(t, all[i].meaning, &w);
		write_map_note(t->map, w);
		return true;
	}
	return false;
}

/* After as many reads as the buffer has pages, any further event is newer than
 * this call. A processor that was never online has no buffer. */
static bool
drain_pipe(struct tracepoints *t, int fd)
{
	bool is_whole = true;

	for (size_t i = 0; i < 2 * t->ring_pages; i++) {
		const ssize_t n = read(fd, t->page, t->page_bytes);

		if (n <= 0)
			return is_whole &&
			       (n == 0 || errno == EAGAIN || errno == ENODEV);
		is_whole &= trace_page_read(t->page, (size_t)n, take_record, t);
	}
	return is_whole;
}

bool
tracepoints_drain(struct tracepoints *t, struct write_map *to)
{
	bool is_whole = true;

	t->map = to;
	for (size_t i = 0; i < t->count; i++) {
		t->pipe = &t->pipes[i];
		is_whole &= drain_pipe(t, t->pipe->fd);
	}
	return is_whole;
}
