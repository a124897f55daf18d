/* volumes_dir.c - see volumes_dir.h. */
#include "exec/mount/volumes_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/file.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "exec/os/fs.h"
#include "exec/os/clock.h"

#define FACTS_MAX 65536 /* maximal size of volume.json in bytes */

int
volume_dir_lock(const char *dir, struct err *e)
{
	own_fd int lock = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (lock < 0 || flock(lock, LOCK_EX) < 0)
		return err_set(e, -errno, "cannot lock %s: %s", dir,
			       strerror(errno));
	return fs_take(&lock);
}

static int
describe(const char *dir, const struct volume *v, struct err *e)
{
	char path[PATH_MAX], when[TIME_TEXT_MAX];
	struct volume facts = *v;
	struct buf out = { 0 };
	int r = fs_path(path, sizeof(path), e, "%s/volume.json", dir);

	/* volumes without name and options need none */
	if (str_empty(v->name) && v->options.count == 0)
		return 0;
	if (r < 0 || fs_exists(path))
		return r;
	time_format(clock_wall_ns() / NS_PER_S * NS_PER_S, when);
	facts.created_at = when;
	facts.driver = "local";
	model_json_write(&volume_type, &facts, &out);
	if (out.len > FACTS_MAX)
		r = err_set(e, -E2BIG,
			    "the labels and options are longer than %d bytes",
			    FACTS_MAX);
	else
		r = fs_write(path, out.p, out.len, 0600, e);
	buf_fini(&out);
	return r;
}

int
volume_dir_make(const char *dir, const struct volume *v, struct err *e)
{
	char data[PATH_MAX];
	own_fd int lock = -1;
	int r = fs_path(data, sizeof(data), e, "%s/_data", dir);

	if (r == 0)
		r = fs_mkdirs(data, 0755, e);
	if (r < 0)
		return r;
	lock = volume_dir_lock(dir, e);
	r = lock < 0 ? lock : describe(dir, v, e);
	return r < 0 ? r : fs_take(&lock);
}

struct volume
volume_dir_read(const char *dir, const char *name, struct arena *a)
{
	struct volume v = { 0 };
	struct buf text = { 0 };
	char path[PATH_MAX];
	struct err e;

	if (fs_path(path, sizeof(path), &e, "%s/volume.json", dir) < 0 ||
	    fs_read(path, FACTS_MAX, &text, &e) < 0 ||
	    model_json_read(&volume_type, text.p, text.len, a, &v, &e) < 0)
		v = (struct volume){ 0 };
	buf_fini(&text);
	v.name = arena_strdup(a, name);
	v.driver = "local";
	return v;
}
