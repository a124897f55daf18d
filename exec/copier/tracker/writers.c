/* writers.c - see writers.h. */
#include "exec/copier/tracker/writers.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <linux/io_uring.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "exec/os/fs.h"

#define URING_BYTES 1024 /* more than the rings for one request take */

static int
result(long n)
{
	return n < 0 ? -errno : 0;
}

static int
write_buffered(const struct write_job *j)
{
	return fs_write_all_at(j->fd, j->p, j->len, j->at);
}

static int
write_direct(const struct write_job *j)
{
	return fs_write_all_at(j->direct_fd, j->p, j->len, j->at);
}

static int
write_async(const struct write_job *j)
{
	struct iocb request = { .aio_lio_opcode = IOCB_CMD_PWRITE,
				.aio_fildes = (uint32_t)j->direct_fd,
				.aio_buf = (uintptr_t)j->p,
				.aio_nbytes = j->len,
				.aio_offset = (int64_t)j->at };
	struct iocb *requests[] = { &request };
	aio_context_t queue = 0;
	struct io_event done = { 0 };
	int r = result(syscall(SYS_io_setup, 1, &queue));

	if (r < 0)
		return r;
	r = result(syscall(SYS_io_submit, queue, 1, requests));
	while (r == 0 &&
	       syscall(SYS_io_getevents, queue, 1, 1, &done, NULL) < 1)
		continue;
	(void)syscall(SYS_io_destroy, queue);
	return r < 0 || done.res >= 0 ? r : (int)done.res;
}

/* A new ring is zeroed, so its first slot refers to the first request. */
static int
submit(int ring, const struct io_uring_params *p, uint8_t *queues)
{
	uint32_t *submitted = (uint32_t *)(queues + p->sq_off.tail);
	const uint32_t *completed = (uint32_t *)(queues + p->cq_off.tail);
	const struct io_uring_cqe *done = (void *)(queues + p->cq_off.cqes);

	__atomic_store_n(submitted, 1, __ATOMIC_RELEASE);
	if (syscall(SYS_io_uring_enter, ring, 1, 0, 0, NULL, 0) < 0)
		return -errno;
	while (__atomic_load_n(completed, __ATOMIC_ACQUIRE) == 0)
		(void)syscall(SYS_io_uring_enter, ring, 0, 1,
			      IORING_ENTER_GETEVENTS, NULL, 0);
	return done->res < 0 ? done->res : 0;
}

static int
write_by_uring(const struct write_job *j, int fd)
{
	struct io_uring_params p = { 0 };
	own_fd int ring = (int)syscall(SYS_io_uring_setup, 1, &p);
	struct io_uring_sqe *request;
	uint8_t *queues;
	int r = -ENOMEM;

	if (ring < 0)
		return -errno;
	queues = mmap(NULL, URING_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED,
		      ring, IORING_OFF_SQ_RING);
	request = mmap(NULL, sizeof(*request), PROT_READ | PROT_WRITE,
		       MAP_SHARED, ring, IORING_OFF_SQES);
	if (queues != MAP_FAILED && request != MAP_FAILED) {
		*request = (struct io_uring_sqe){ .opcode = IORING_OP_WRITE,
						  .fd = fd,
						  .off = j->at,
						  .addr = (uintptr_t)j->p,
						  .len = (uint32_t)j->len };
		r = submit(ring, &p, queues);
	}
	(void)munmap(queues, URING_BYTES);
	(void)munmap(request, sizeof(*request));
	return r;
}

static int
write_uring(const struct write_job *j)
{
	return write_by_uring(j, j->fd);
}

static int
write_uring_direct(const struct write_job *j)
{
	return write_by_uring(j, j->direct_fd);
}

static int
copy_range(const struct write_job *j)
{
	off_t from = 0, to = (off_t)j->at;

	return result(
		copy_file_range(j->source_fd, &from, j->fd, &to, j->len, 0));
}

static int
splice_range(const struct write_job *j)
{
	off_t from = 0;

	return result(lseek(j->fd, (off_t)j->at, SEEK_SET))
		       ?: result(sendfile(j->fd, j->source_fd, &from, j->len));
}

static off_t
size_of(const struct write_job *j)
{
	return lseek(j->fd, 0, SEEK_END);
}

static int
truncate_and_grow(const struct write_job *j)
{
	const off_t size = size_of(j);

	return result(ftruncate(j->fd, (off_t)j->at))
		       ?: result(ftruncate(j->fd, size));
}

static int
truncate_and_append(const struct write_job *j)
{
	const off_t size = size_of(j);

	return result(ftruncate(j->fd, (off_t)j->at))
		       ?: write_buffered(j)
		       ?: result(ftruncate(j->fd, size));
}

static int
allocate(const struct write_job *j, int mode)
{
	const off_t size = size_of(j);

	return result(fallocate(j->fd, mode, (off_t)j->at, (off_t)j->len))
		       ?: size_of(j) == size ? 0
					     : result(ftruncate(j->fd, size));
}

static int
punch_hole(const struct write_job *j)
{
	return allocate(j, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE);
}

static int
zero_range(const struct write_job *j)
{
	return allocate(j, FALLOC_FL_ZERO_RANGE);
}

static int
collapse_range(const struct write_job *j)
{
	return allocate(j, FALLOC_FL_COLLAPSE_RANGE);
}

static int
insert_range(const struct write_job *j)
{
	return allocate(j, FALLOC_FL_INSERT_RANGE);
}

static int
write_through_mapping(const struct write_job *j, int prot)
{
	const size_t len = j->at + j->len;
	uint8_t *p = mmap(NULL, len, prot, MAP_SHARED, j->fd, 0);
	int r = p == MAP_FAILED ? -errno : 0;

	if (r == 0 && (prot & PROT_WRITE) == 0)
		r = result(mprotect(p, len, PROT_READ | PROT_WRITE));
	if (r == 0)
		memcpy(p + j->at, j->p, j->len);
	(void)munmap(p, len);
	return r;
}

static int
write_mapped(const struct write_job *j)
{
	return write_through_mapping(j, PROT_READ | PROT_WRITE);
}

static int
write_unprotected(const struct write_job *j)
{
	return write_through_mapping(j, PROT_READ);
}

static const struct writer writers[] = {
	{ "write", .write = write_buffered },
	{ "append", .write = truncate_and_append },
	{ "O_DIRECT", write_direct, .needs_alignment = true },
	{ "io_submit", write_async, .needs_alignment = true },
	{ "io_uring", .write = write_uring },
	{ "io_uring with O_DIRECT", write_uring_direct,
	  .needs_alignment = true },
	{ "copy_file_range", .write = copy_range },
	{ "sendfile", .write = splice_range },
	{ "ftruncate", .write = truncate_and_grow },
	{ "FALLOC_FL_PUNCH_HOLE", .write = punch_hole },
	{ "FALLOC_FL_ZERO_RANGE", .write = zero_range },
	{ "FALLOC_FL_COLLAPSE_RANGE", collapse_range, .needs_alignment = true },
	{ "FALLOC_FL_INSERT_RANGE", insert_range, .needs_alignment = true },
	{ "mmap", write_mapped, .maps = true },
	{ "mprotect", write_unprotected, .maps = true },
};

const struct writer *
writers_at(size_t i)
{
	return i < ARRAY_LEN(writers) ? &writers[i] : NULL;
}

/* io_uring may be disabled by a sysctl. */
bool
writers_are_unavailable(int code)
{
	return code == -ENOSYS || code == -EOPNOTSUPP || code == -EPERM;
}
