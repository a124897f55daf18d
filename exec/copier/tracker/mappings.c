/* mappings.c - see mappings.h. */
#include "exec/copier/tracker/mappings.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/perf_event.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/copier/tracker/handle.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define RING_BYTES (512U << 10)
#define RECORD_BYTES_MAX (2 * PATH_MAX)
#define FILES_MAX 16384
#define FILES_UNSWEPT 64
#define CLOCK_TICK_MS 20 /* the coarsest clock that perf may use */

struct ring {
	int fd;
	struct perf_event_mmap_page *head; /* the data follows this page */
};

struct mappings {
	dev_t device;
	struct ring *rings;
	size_t ring_count, ring_cap;
	bool is_incomplete;
	size_t count, swept_count;
	struct handle files[FILES_MAX];
};

/* The start of a PERF_RECORD_MMAP2. */
struct mmap_record {
	struct perf_event_header header;
	uint32_t pid, tid;
	uint64_t address, len, offset;
	uint32_t major, minor;
	uint64_t inode, generation;
	uint32_t prot, flags;
};

static size_t
mapped_bytes(void)
{
	return (size_t)sysconf(_SC_PAGESIZE) + RING_BYTES;
}

/* Returns false if the list is full. */
static bool
add(struct mappings *m, struct handle h)
{
	for (size_t i = m->count; i-- > 0;)
		if (m->files[i].inode == h.inode &&
		    m->files[i].generation == h.generation)
			return true;
	if (m->count == FILES_MAX)
		return false;
	m->files[m->count++] = h;
	return true;
}

/* ---- records ------------------------------------------------------------- */

/* Skips a processor that is offline. */
static int
open_ring(struct mappings *m, int processor)
{
	struct perf_event_attr attr = {
		.type = PERF_TYPE_SOFTWARE,
		.size = sizeof(attr),
		.config = PERF_COUNT_SW_DUMMY,
		.read_format = PERF_FORMAT_TOTAL_TIME_ENABLED,
		.mmap = 1,
		.mmap2 = 1,
		.mmap_data = 1,
		.watermark = 1,
		.wakeup_watermark = RING_BYTES / 8,
	};
	own_fd int fd = (int)syscall(SYS_perf_event_open, &attr, -1, processor,
				     -1, PERF_FLAG_FD_CLOEXEC);
	void *head;

	if (fd < 0)
		return errno == ENODEV ? 0 : -errno;
	head = mmap(NULL, mapped_bytes(), PROT_READ | PROT_WRITE, MAP_SHARED,
		    fd, 0);
	if (head == MAP_FAILED)
		return -errno;
	m->rings = mem_grow(m->rings, m->ring_count, &m->ring_cap,
			    sizeof(*m->rings));
	m->rings[m->ring_count++] = (struct ring){ fs_take(&fd), head };
	return 0;
}

struct mappings *
mappings_new(int dir, struct err *e)
{
	struct mappings *m = mem_new(sizeof(*m));
	struct stat st = { 0 };
	int r = 0;

	(void)fstat(dir, &st); /* cannot fail */
	m->device = st.st_dev;
	m->is_incomplete = true;
	for (int i = 0; r == 0 && i < sysconf(_SC_NPROCESSORS_CONF); i++)
		r = open_ring(m, i);
	if (r == 0)
		return m;
	err_set(e, r, "cannot watch memory mappings with perf_event_open: %s",
		strerror(-r));
	mappings_free(m);
	return NULL;
}

void
mappings_free(struct mappings *m)
{
	if (m == NULL)
		return;
	for (size_t i = 0; i < m->ring_count; i++) {
		(void)munmap(m->rings[i].head, mapped_bytes());
		fs_closep(&m->rings[i].fd);
	}
	mem_free(m->rings);
	mem_free(m);
}

int
mappings_fd(const struct mappings *m, size_t i)
{
	return i < m->ring_count ? m->rings[i].fd : -1;
}

static struct mmap_record
record_at(const struct perf_event_mmap_page *head, uint64_t at)
{
	const uint8_t *data = (const uint8_t *)head + head->data_offset;
	struct mmap_record r;
	const size_t first = min_u64(sizeof(r), RING_BYTES - at % RING_BYTES);

	memcpy(&r, data + at % RING_BYTES, first);
	memcpy((uint8_t *)&r + first, data, sizeof(r) - first);
	return r;
}

static bool
take_record(struct mappings *m, const struct mmap_record *r)
{
	if (r->header.type == PERF_RECORD_FORK ||
	    r->header.type == PERF_RECORD_EXIT) /* they come with the others */
		return r->header.size > 0;
	if (r->header.type != PERF_RECORD_MMAP2 || r->header.size < sizeof(*r))
		return false;
	return makedev(r->major, r->minor) != m->device ||
	       (r->prot & PROT_WRITE) == 0 || (r->flags & MAP_SHARED) == 0 ||
	       add(m, (struct handle){ (uint32_t)r->inode,
				       (uint32_t)r->generation });
}

/* The kernel reports a loss only with the next record, so a buffer that has
 * been nearly full counts as a loss. */
static bool
drain_ring(struct mappings *m, struct perf_event_mmap_page *head)
{
	const uint64_t from = head->data_tail;
	const uint64_t to = __atomic_load_n(&head->data_head, __ATOMIC_ACQUIRE);
	bool is_whole = true;

	for (uint64_t at = from; is_whole && at < to;) {
		const struct mmap_record r = record_at(head, at);

		is_whole = take_record(m, &r);
		at += r.header.size;
	}
	__atomic_store_n(&head->data_tail, to, __ATOMIC_SEQ_CST);
	return is_whole &&
	       __atomic_load_n(&head->data_head, __ATOMIC_ACQUIRE) - from <
		       RING_BYTES - RECORD_BYTES_MAX;
}

bool
mappings_drain(struct mappings *m)
{
	bool is_whole = true;

	for (size_t i = 0; i < m->ring_count; i++)
		is_whole &= drain_ring(m, m->rings[i].head);
	m->is_incomplete |= !is_whole;
	return is_whole;
}

/* The kernel disables the event of a processor that goes offline for good. */
static bool
is_running(const struct ring *r)
{
	const uint64_t until_ms = clock_mono_ms() + CLOCK_TICK_MS;
	struct {
		uint64_t count, enabled_ns;
	} first, next;
	bool is_late = false;

	if (read(r->fd, &first, sizeof(first)) != sizeof(first))
		return false;
	while (read(r->fd, &next, sizeof(next)) == sizeof(next)) {
		if (next.enabled_ns != first.enabled_ns || is_late)
			return next.enabled_ns != first.enabled_ns;
		is_late = clock_mono_ms() > until_ms;
	}
	return false;
}

bool
mappings_are_intact(const struct mappings *m)
{
	for (size_t i = 0; i < m->ring_count; i++)
		if (!is_running(&m->rings[i]))
			return false;
	return (long)m->ring_count == sysconf(_SC_NPROCESSORS_ONLN);
}

/* ---- /proc --------------------------------------------------------------- */

/* A line is "RANGE rw-s OFFSET MAJOR:MINOR INODE PATH"; see proc(5). */
static bool
take_line(struct mappings *m, int dir, const char *line)
{
	const char *mode = line + strcspn(line, " ");
	unsigned long high, low;
	uint32_t inode;
	char *at;

	if (strlen(mode) < 6 || mode[2] != 'w' || mode[4] != 's')
		return true;
	(void)strtoull(mode + 5, &at, 16);
	high = strtoul(at, &at, 16);
	low = strtoul(at + (*at == ':'), &at, 16);
	inode = (uint32_t)strtoul(at, NULL, 10);
	return makedev((unsigned)high, (unsigned)low) != m->device ||
	       add(m, (struct handle){ inode, handle_generation(dir, inode) });
}

/* A process with more privileges than the daemon is no task, and is skipped
 * like one in an outer PID namespace. Its later mappings still have records. */
static bool
read_process(struct mappings *m, int dir, const char *pid)
{
	char path[NAME_MAX + 16], *line = NULL;
	bool is_whole = true;
	size_t cap = 0;
	FILE *maps;

	snprintf(path, sizeof(path), "/proc/%s/maps", pid);
	maps = fopen(path, "re");
	if (maps == NULL)
		return errno == ENOENT || errno == ESRCH || errno == EACCES;
	while (is_whole && getline(&line, &cap, maps) > 0)
		is_whole = take_line(m, dir, line);
	mem_free(line);
	(void)fclose(maps);
	return is_whole;
}

static bool
read_processes(struct mappings *m, int dir)
{
	DIR *proc = opendir("/proc");
	bool is_whole = proc != NULL;
	const struct dirent *d;
	uint64_t pid;

	while (is_whole && (d = readdir(proc)) != NULL)
		if (str_to_u64(d->d_name, &pid))
			is_whole = read_process(m, dir, d->d_name);
	if (proc != NULL)
		closedir(proc);
	return is_whole;
}

static bool
is_deleted(int dir, struct handle h)
{
	own_fd int fd = handle_open(dir, h, O_PATH);

	return fd == -ESTALE;
}

/* Only a full list forgets files that still exist. It has invalidated all
 * marks by then, and /proc has those that are still mapped. */
void
mappings_refresh(struct mappings *m, int dir)
{
	if (m->count == FILES_MAX && m->is_incomplete)
		m->count = m->swept_count = 0;
	if (m->is_incomplete)
		m->is_incomplete = !read_processes(m, dir);
	if (m->count < min_u64(2 * m->swept_count + FILES_UNSWEPT, FILES_MAX))
		return;
	for (size_t i = m->count; i-- > 0;)
		if (is_deleted(dir, m->files[i]))
			m->files[i] = m->files[--m->count];
	m->swept_count = m->count;
}

bool
mappings_have(const struct mappings *m, int dir, uint64_t inode)
{
	for (size_t i = 0; i < m->count; i++)
		if (m->files[i].inode == inode && !is_deleted(dir, m->files[i]))
			return true;
	return m->is_incomplete;
}
