/* selinux.c - see selinux.h. */
#include "exec/host/selinux.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/objects.h"
#include "exec/os/fs.h"

#define CONTEXTS "/usr/share/containers/selinux/contexts"
#define TEXT_BYTES_MAX 65536

/* ---- the labels ---------------------------------------------------------- */

/* Returns the value of a line KEY = "VALUE", or NULL. */
static const char *
value_of(const char *text, const char *key, struct arena *a)
{
	size_t len = strlen(key);

	for (const char *p = text; *p != '\0'; p += strspn(p, "\n")) {
		size_t line = strcspn(p, "\n");
		const char *from = memchr(p, '"', line);
		const char *to = memrchr(p, '"', line);

		if (strncmp(p, key, len) == 0 && strchr(" =", p[len]) != NULL &&
		    from != NULL && to > from + 1)
			return arena_strndup(a, from + 1,
					     (size_t)(to - from - 1));
		p += line;
	}
	return NULL;
}

void
selinux_read(const char *contexts, unsigned pair, struct arena *a,
	     struct selinux_labels *ret)
{
	const char *process = value_of(contexts, "process", a);
	const char *file = value_of(contexts, "file", a);
	unsigned low = 0;

	*ret = (struct selinux_labels){ 0 };
	if (process == NULL || file == NULL)
		return;
	for (; pair >= SELINUX_CATEGORIES - 1 - low; low++)
		pair -= SELINUX_CATEGORIES - 1 - low;
	ret->process =
		arena_printf(a, "%s:c%u,c%u", process, low, low + 1 + pair);
	ret->file = arena_printf(a, "%s:c%u,c%u", file, low, low + 1 + pair);
	ret->shared = file;
}

/* ---- the category pair --------------------------------------------------- */

/* Returns true if another existing task has this pair. */
static bool
is_taken(const char *run, const char *link, const char *id)
{
	char owner[NAME_MAX + 1], dir[PATH_MAX];
	ssize_t len = readlink(link, owner, sizeof(owner) - 1);
	struct err e;

	if (len <= 0)
		return false;
	owner[len] = '\0';
	return strcmp(owner, id) != 0 &&
	       fs_path(dir, sizeof(dir), &e, "%s/tasks/%s", run, owner) == 0 &&
	       fs_exists(dir);
}

int
selinux_take_pair(const char *run, const char *id, struct err *e)
{
	char dir[PATH_MAX], link[PATH_MAX];
	own_fd int lock = -1;
	int r = fs_path(dir, sizeof(dir), e, "%s/selinux", run);

	if (r == 0)
		r = fs_mkdirs(dir, 0700, e);
	if (r < 0)
		return r;
	lock = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (lock < 0 || flock(lock, LOCK_EX) < 0)
		return err_set(e, -errno, "cannot lock %s: %s", dir,
			       strerror(errno));
	for (int pair = 0; pair < SELINUX_PAIRS; pair++) {
		r = fs_path(link, sizeof(link), e, "%s/%d", dir, pair);
		if (r < 0)
			return r;
		if (is_taken(run, link, id))
			continue;
		(void)unlink(link);
		if (symlink(id, link) < 0)
			return err_set(e, -errno, "cannot create %s: %s", link,
				       strerror(errno));
		return pair;
	}
	return err_set(e, -ENOSPC,
		       "all pairs of SELinux categories are in use");
}

/* ---- the host ------------------------------------------------------------ */

static bool
file_has(const char *path, const char *word)
{
	struct buf text = { 0 };
	struct err e;
	bool has = fs_read(path, TEXT_BYTES_MAX, &text, &e) == 0 &&
		   strstr(buf_cstr(&text), word) != NULL;

	buf_fini(&text);
	return has;
}

int
selinux_find(const char *run, const char *id, struct arena *a,
	     struct selinux_labels *ret, struct err *e)
{
	struct buf text = { 0 };
	int r = 0;

	*ret = (struct selinux_labels){ 0 };
	if (!file_has("/sys/fs/selinux/enforce", "1") ||
	    !file_has("/proc/self/attr/current", ":container_runtime_t:") ||
	    !fs_exists(CONTEXTS))
		return 0;
	r = fs_read(CONTEXTS, TEXT_BYTES_MAX, &text, e);
	if (r == 0)
		r = selinux_take_pair(run, id, e);
	if (r >= 0)
		selinux_read(buf_cstr(&text), (unsigned)r, a, ret);
	buf_fini(&text);
	return r < 0 ? err_wrap(e, r, "choose SELinux labels") : 0;
}

void
selinux_change(const struct selinux_context *c, struct arena *a,
	       struct selinux_labels *labels)
{
	const char *own[] = { c->user, c->role, c->type, c->level };
	const char *rest = labels->process;
	const char *parts[ARRAY_LEN(own)];

	if (rest == NULL)
		return;
	/* USER:ROLE:TYPE:LEVEL, and a level has colons of its own. */
	for (size_t i = 0; i < ARRAY_LEN(own); i++) {
		size_t len = i + 1 < ARRAY_LEN(own) ? strcspn(rest, ":")
						    : strlen(rest);

		parts[i] = str_or(own[i], arena_strndup(a, rest, len));
		rest += len + (rest[len] == ':');
	}
	labels->process = c->disable
				  ? NULL
				  : arena_printf(a, "%s:%s:%s:%s", parts[0],
						 parts[1], parts[2], parts[3]);
}

int
selinux_label_dir(const char *path, const char *label, struct err *e)
{
	if (label != NULL &&
	    setxattr(path, "security.selinux", label, strlen(label) + 1, 0) < 0)
		return err_set(e, -errno, "cannot label %s as %s: %s", path,
			       label, strerror(errno));
	return 0;
}
