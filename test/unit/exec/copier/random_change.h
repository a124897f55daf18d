/* random_change.h - changes the source at random. Few names are used, so that
 * changes meet. */
#ifndef TEST_RANDOM_CHANGE_H
#define TEST_RANDOM_CHANGE_H

#include "test/unit/exec/copier/two_hosts.h"

static uint64_t seed;
static bool makes_links = true;

static inline unsigned
pick(unsigned count)
{
	return (unsigned)(rand_next(&seed) % count);
}

static inline void
pick_path(char ret[64])
{
	size_t len = (size_t)snprintf(ret, 64, SOURCE);

	for (unsigned depth = 1 + pick(2) * pick(3); depth > 0; depth--)
		len += (size_t)snprintf(ret + len, 64 - len, "/%c",
					'a' + pick(4));
}

static inline void
change_content(const char *path)
{
	static char bytes[70000];
	const off_t at = pick(3) * pick(100000), len = 1 + pick(sizeof(bytes));
	own_fd int fd = open(
		path, O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC,
		0644);
	struct stat st;
	char *p;

	if (fd < 0 || fstat(fd, &st) < 0 || !S_ISREG(st.st_mode))
		return;
	memset(bytes, (int)pick(3), sizeof(bytes));
	switch (pick(6)) {
	case 0:
		EQ(ftruncate(fd, at), 0);
		break;
	case 1:
		EQ(fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
			     at & ~4095, (len + 4095) & ~4095),
		   0);
		break;
	case 2: /* a mapped write would fill a hole by more than a block */
		if (pread(fd, bytes, 1, at) != 1 || bytes[0] == 0)
			break;
		p = mmap(NULL, at + 1, PROT_WRITE, MAP_SHARED, fd, 0);
		p[at] = (char)(1 + pick(255));
		munmap(p, at + 1);
		break;
	default:
		EQ(pwrite(fd, bytes, len, at), len);
	}
	if (pick(2))
		EQ(futimens(fd, (struct timespec[]){ st.st_atim, st.st_mtim }),
		   0);
}

static inline int
change_attribute(const char *path)
{
	static const char *const names[] = { "user.a", "trusted.b" };
	const struct timespec time = { (int)pick(1000) - 500, pick(1000) };

	switch (pick(7)) {
	case 0:
		return lchown(path, pick(3), pick(3));
	case 1:
		return fchmodat(AT_FDCWD, path, pick(010000),
				AT_SYMLINK_NOFOLLOW);
	case 2:
		return utimensat(AT_FDCWD, path,
				 (struct timespec[]){ time, time },
				 AT_SYMLINK_NOFOLLOW);
	case 3:
		return lsetxattr(path, names[pick(2)], "value", pick(6), 0);
	case 4:
		return lremovexattr(path, names[pick(2)]);
	case 5:
		return set_acl(path, pick(2) ? ACCESS_ACL : DEFAULT_ACL,
			       pick(3));
	}
	return set_capability(path);
}

/* Many of these fail, which is fine. Links lead only downwards. */
static inline int
change(void)
{
	static const mode_t specials[] = { S_IFIFO, S_IFSOCK, S_IFCHR };
	char path[64], other[64];

	pick_path(path);
	pick_path(other);
	switch (pick(14)) {
	case 0:
	case 1:
		return mkdir(path, 0755);
	case 2:
		return fs_remove_at(AT_FDCWD, path, NULL);
	case 3:
		return renameat2(AT_FDCWD, path, AT_FDCWD, other,
				 pick(2) ? RENAME_EXCHANGE : 0);
	case 4:
	case 5:
		(void)unlink(other);
		return (makes_links ? link : rename)(path, other);
	case 6:
		(void)unlink(path);
		return pick(2) ? symlink(other + sizeof(SOURCE), path)
			       : mknod(path, specials[pick(3)] | 0600, 0);
	case 7:
	case 8:
	case 9:
		return change_attribute(pick(20) ? path : SOURCE);
	}
	change_content(path);
	return 0;
}

#endif
