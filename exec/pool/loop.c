/* loop.c - see loop.h. */
#include "exec/pool/loop.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/loop.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "exec/os/fs.h"

#define BLOCK_BYTES 4096 /* direct I/O needs at least that of the disk */
#define TRIES 200
#define RENEW_TRIES 40
#define AGAIN_MS 25

static int
open_number(uint64_t number, struct loop_device *ret)
{
	snprintf(ret->path, sizeof(ret->path), "/dev/loop%llu",
		 (unsigned long long)number);
	ret->fd = open(ret->path, O_RDWR | O_CLOEXEC);
	return ret->fd < 0 ? -errno : 0;
}

static bool
has_file(const struct loop_device *l, int file)
{
	struct loop_info64 info = { 0 };
	struct stat st;

	return fstat(file, &st) == 0 &&
	       ioctl(l->fd, LOOP_GET_STATUS64, &info) == 0 &&
	       info.lo_device == st.st_dev && info.lo_inode == st.st_ino;
}

static int
find(int file, struct loop_device *ret)
{
	DIR *all = opendir("/sys/block");
	const struct dirent *d;
	uint64_t number;

	while (all != NULL && ret->fd < 0 && (d = readdir(all)) != NULL)
		if (str_starts(d->d_name, "loop") &&
		    str_to_u64(d->d_name + strlen("loop"), &number) &&
		    open_number(number, ret) == 0 && !has_file(ret, file))
			loop_close(ret);
	if (all != NULL)
		closedir(all);
	return ret->fd < 0 ? -EBUSY : 0;
}

/* fstrim(8) would make holes in the file, and a full disk could not fill them
 * again. */
static void
refuse_discards(const struct loop_device *l)
{
	own_fd int fd = -1;
	char path[96];

	snprintf(path, sizeof(path), "/sys/block%s/queue/discard_max_bytes",
		 strrchr(l->path, '/'));
	fd = open(path, O_WRONLY | O_CLOEXEC);
	(void)!write(fd, "0", 1); /* /sys may be read-only */
}

/*
 * Another program may take the free device first.
 *
 * Older kernels discard despite a limit of 0. Up to 5.15, they do not on a
 * device with a key, even without a cipher (loop_config_discard() in
 * drivers/block/loop.c). Later ones ignore the key.
 */
static int
attach(int file, struct loop_device *ret)
{
	const struct loop_config config = {
		(uint32_t)file, BLOCK_BYTES,
		.info.lo_flags = LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO,
		.info.lo_encrypt_key_size = 1
	};
	own_fd int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
	const int number = control < 0 ? -1 : ioctl(control, LOOP_CTL_GET_FREE);
	int r = number < 0 ? -errno : open_number((uint64_t)number, ret);

	if (r == 0 && ioctl(ret->fd, LOOP_CONFIGURE, &config) < 0)
		r = -errno;
	if (r < 0)
		loop_close(ret);
	else
		refuse_discards(ret);
	return r;
}

/* Two devices would be two file systems in one file. A device keeps the lock of
 * the descriptor that it was given. */
int
loop_open(int file, struct loop_device *ret, struct err *e)
{
	int r = -EBUSY;

	ret->fd = -1;
	for (int i = 0; (r == -EBUSY || r == -ENXIO) && i < TRIES; i++) {
		(void)poll(NULL, 0, i > 0 ? AGAIN_MS : 0);
		r = find(file, ret);
		if (r < 0 && flock(file, LOCK_EX | LOCK_NB) == 0)
			r = attach(file, ret);
	}
	if (r < 0)
		return err_set(e, r,
			       "cannot get a loop device for the pool: %s; the "
			       "host needs Linux 5.8 with the module loop",
			       strerror(-r));
	return 0;
}

int
loop_grow(const struct loop_device *l, struct err *e)
{
	if (ioctl(l->fd, LOOP_SET_CAPACITY, 0) < 0)
		return err_set(e, -errno, "cannot enlarge %s: %s", l->path,
			       strerror(errno));
	return 0;
}

/* Newer kernels keep the limit of discards for the next file, and may refuse to
 * raise it from 0. They remove only an unused device. */
void
loop_give_up(struct loop_device *l)
{
	own_fd int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
	const long number = strtol(l->path + strlen("/dev/loop"), NULL, 10);

	loop_close(l);
	for (int i = 0; control >= 0 && i < RENEW_TRIES; i++) {
		if (ioctl(control, LOOP_CTL_REMOVE, number) >= 0) {
			/* If this fails, the next user creates it. */
			(void)ioctl(control, LOOP_CTL_ADD, number);
			return;
		}
		(void)poll(NULL, 0, AGAIN_MS);
	}
}

void
loop_close(struct loop_device *l)
{
	fs_closep(&l->fd);
}
