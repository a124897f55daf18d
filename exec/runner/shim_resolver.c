/*
 * shim_resolver.c - keeps the resolv.conf of a container in the host's network
 * up to date. Other containers ask the daemon, which follows the host's file.
 *
 * The file is polled, because it is often a link to a file that is replaced.
 */
#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#include "exec/oci/etc_files.h"
#include "exec/os/fs.h"
#include "exec/runner/shim_impl.h"

#define POLL_MS 3000

/* Returns 0 if the file is empty, or cannot be read. */
static uint64_t
read_and_hash(const char *path, struct buf *ret)
{
	struct err ignored;

	return fs_read(path, ETC_BYTES_MAX, ret, &ignored) < 0 ? 0
							       : etc_hash(ret);
}

/* The container has mounted the file itself, so it must not be replaced. */
static int
overwrite(const char *path, const struct buf *text)
{
	own_fd int fd = open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0 || fs_write_all_at(fd, text->p, text->len, 0) < 0)
		return -1;
	return ftruncate(fd, (off_t)text->len);
}

/* Returns false if it should be tried again. */
static bool
follow_host(struct shim *s, const struct buf *host)
{
	owned(buf_fini) struct buf had = { 0 };
	char path[PATH_MAX];
	struct err ignored;

	if (fs_path(path, sizeof(path), &ignored,
		    "%s/containers/%s/resolv.conf", s->root, s->id) < 0)
		return false;
	if (read_and_hash(path, &had) != s->resolver.own_hash)
		return true; /* the container has written its own */
	if (overwrite(path, host) < 0)
		return false;
	s->resolver.own_hash = etc_hash(host);
	return true;
}

void
shim_resolver_tick(struct shim *s, uint64_t now_ms)
{
	owned(buf_fini) struct buf host = { 0 };
	uint64_t hash;

	if (now_ms < shim_resolver_deadline(s))
		return;
	s->resolver_ms = now_ms + POLL_MS;
	hash = read_and_hash("/etc/resolv.conf", &host);
	if (hash != 0 && hash != s->resolver.host_hash && follow_host(s, &host))
		s->resolver.host_hash = hash;
}

uint64_t
shim_resolver_deadline(const struct shim *s)
{
	return s->resolver.is_followed ? s->resolver_ms : UINT64_MAX;
}
