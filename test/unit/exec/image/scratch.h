/* scratch.h - a temporary state directory for a test, next to a victim
 * directory that must stay intact. */
#ifndef TEST_SCRATCH_H
#define TEST_SCRATCH_H

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <sys/socket.h>

#include "core/base/buf.h"
#include "exec/image/image.h"
#include "exec/image/load/loader.h"
#include "exec/archive/tree.h"
#include "test/t.h"
#include "exec/os/fs.h"
#include "core/protocol/image_report.h"
#include "exec/os/message.h"

struct scratch {
	char top[64]; /* contains root and victim */
	char root[80];
	struct images *images;
	struct loader_config limits;
};

static inline void
scratch_open(struct scratch *s)
{
	char path[128];
	struct err e;
	int fd;

	snprintf(s->top, sizeof(s->top), "/tmp/swarm-image-XXXXXX");
	OK(mkdtemp(s->top) != NULL);
	snprintf(s->root, sizeof(s->root), "%s/root", s->top);
	EQ(mkdir(s->root, 0755), 0);
	snprintf(path, sizeof(path), "%s/victim", s->top);
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
	EQ(write(fd, "safe", 4), 4);
	close(fd);
	EQ(images_open(s->root, &s->images, &e), 0);
	s->limits = loader_defaults;
}

static inline void
scratch_close(struct scratch *s)
{
	images_close(s->images);
	EQ(fs_remove_at(AT_FDCWD, s->top, NULL), 0);
}

static inline void
read_whole(int dir, const char *name, struct buf *out)
{
	int fd = openat(dir, name, O_RDONLY);
	ssize_t n;

	OK(fd >= 0);
	while ((n = read(fd, buf_room(out, 4096), 4096)) > 0)
		out->len += (size_t)n;
	close(fd);
}

/* Appends the lines of the reports that wait on a socket. */
static inline void
scratch_lines(int socket, struct buf *lines)
{
	owned(arena_fini) struct arena a = { 0 };
	struct image_report report;
	struct err e;

	while (message_receive(socket, &image_report_type, &a, &report, &e) ==
	       0)
		image_report_put(&report, lines);
	(void)buf_cstr(lines);
}

/* Loads an archive; lines receives the progress. */
static inline int
scratch_load(struct scratch *s, const struct buf *archive, struct buf *lines,
	     struct err *e)
{
	char path[128];
	int r, ends[2];

	t_needs_root(); /* to set the owners of files */
	snprintf(path, sizeof(path), "%s/images", s->root);
	s->limits.dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	s->limits.in_fd = memfd_create("in", MFD_CLOEXEC);
	EQ(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, ends), 0);
	s->limits.report_fd = ends[1];
	EQ(write(s->limits.in_fd, archive->p, archive->len), archive->len);
	lseek(s->limits.in_fd, 0, SEEK_SET);
	r = loader_run(&s->limits, e);
	buf_clear(lines);
	scratch_lines(ends[0], lines);
	close(s->limits.dir);
	close(s->limits.in_fd);
	close(ends[0]);
	close(ends[1]);
	if (r == 0)
		EQ(images_reload(s->images, e), 0);
	return r;
}

/* Counts the entries of ROOT/images/NAME. */
static inline int
count_entries(const struct scratch *s, const char *name)
{
	char path[160], piece[32768];
	int fd, count = 0;
	ssize_t n;

	snprintf(path, sizeof(path), "%s/images/%s", s->root, name);
	fd = open(path, O_RDONLY | O_DIRECTORY);
	OK(fd >= 0);
	while ((n = getdents64(fd, piece, sizeof(piece))) > 0)
		for (ssize_t at = 0; at < n;) {
			unsigned short len;

			memcpy(&len, piece + at + 16, sizeof(len));
			at += len;
			count++;
		}
	close(fd);
	return count - 2;
}

static inline void
victim_is_safe(const struct scratch *s)
{
	struct buf text = { 0 };
	char path[128];
	struct stat st;

	snprintf(path, sizeof(path), "%s/victim", s->top);
	read_whole(AT_FDCWD, path, &text);
	EQ_STR(buf_cstr(&text), "safe");
	EQ(stat(path, &st), 0);
	EQ(st.st_nlink, 1);
	EQ(st.st_mode & 07777, 0600);
	buf_fini(&text);
}

#endif
