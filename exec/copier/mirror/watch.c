/* watch.c - a client of the watcher; see watch.h. */
#include "exec/copier/mirror/watch.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "exec/copier/subpath.h"
#include "exec/os/fs.h"

#define VERSION 1
#define ANSWER_S 10

struct watch_hello
watch_hello_of(int data)
{
	struct stat st = { 0 };

	(void)fstat(data, &st); /* cannot fail */
	return (struct watch_hello){ VERSION, st.st_dev, st.st_ino };
}

static struct sockaddr_un
address_in(int dir)
{
	struct sockaddr_un at = { .sun_family = AF_UNIX };

	snprintf(at.sun_path, sizeof(at.sun_path),
		 "/proc/self/fd/%d/" WATCH_SOCKET, dir);
	return at;
}

static bool
receive(int fd, void *p, size_t len)
{
	return len == 0 || recv(fd, p, len, MSG_WAITALL) == (ssize_t)len;
}

int
watch_connect(int dir, int data)
{
	const struct sockaddr_un at = address_in(dir);
	const struct watch_hello ours = watch_hello_of(data);
	own_fd int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct watch_hello theirs;

	if (fd < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO,
		       &(struct timeval){ .tv_sec = ANSWER_S },
		       sizeof(struct timeval)) < 0 ||
	    connect(fd, (const struct sockaddr *)&at, sizeof(at)) < 0 ||
	    !receive(fd, &theirs, sizeof(theirs)) ||
	    memcmp(&ours, &theirs, sizeof(ours)) != 0)
		return 0;
	return fs_take(&fd);
}

int
watch_listen(int dir)
{
	const struct sockaddr_un at = address_in(dir);
	own_fd int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	(void)unlinkat(dir, WATCH_SOCKET, 0); /* bind() fails if it stays */
	if (fd < 0 || fchmod(fd, 0600) < 0 ||
	    bind(fd, (const struct sockaddr *)&at, sizeof(at)) < 0 ||
	    listen(fd, 1) < 0)
		return 0;
	return fs_take(&fd);
}

static bool
exchange(struct watch *w, enum watch_verb verb)
{
	uint32_t len = 0;

	if (send(w->fd, &(char){ (char)verb }, 1, MSG_NOSIGNAL) != 1 ||
	    (verb != WATCH_STAY && !receive(w->fd, &len, sizeof(len))))
		return false;
	w->is_all |= len == WATCH_ALL;
	if (len == WATCH_ALL || len == 0)
		return true;
	if (len > WATCH_BYTES_MAX ||
	    !receive(w->fd, buf_room(&w->entries, len), len))
		return false;
	w->entries.len += len;
	return w->entries.p[w->entries.len - 1] == '\0';
}

void
watch_ask(struct watch *w, enum watch_verb verb)
{
	if (w->fd > 0 && exchange(w, verb))
		return;
	w->fd = 0;
	w->is_all = true;
}

void
watch_add(struct watch *w, enum watch_mark mark, const char *path)
{
	const size_t len = strlen(path) + 1;

	w->is_all |= w->entries.len + 1 + len > WATCH_BYTES_MAX;
	if (w->is_all)
		return;
	buf_putc(&w->entries, (char)mark);
	buf_put(&w->entries, path, len);
}

const char *
watch_next(const struct watch *w, size_t *at, enum watch_mark *ret_mark)
{
	while (*at + 1 < w->entries.len) {
		const char *path = w->entries.p + *at + 1;

		*ret_mark = (enum watch_mark)path[-1];
		*at += strlen(path) + 2;
		if (subpath_is_valid(path))
			return path;
	}
	return NULL;
}
