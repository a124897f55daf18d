/* series.c - see series.h. A snapshot that cannot be removed is left to the
 * next round. */
#include "exec/copier/mirror/series.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "exec/copier/subpath.h"
#include "exec/os/fs.h"
#include "exec/os/subvolume.h"

static const struct series_member none = { .fd = -1 };

static struct series_member
member_of(uint64_t stamp)
{
	struct series_member m = { .fd = -1, .is_committed = true };

	snprintf(m.name, sizeof(m.name), SERIES_PREFIX "%llu",
		 (unsigned long long)stamp);
	return m;
}

/* kept may be NULL. */
static void
sweep(const struct series *s, const char *kept)
{
	DIR *dir = fs_open_dir(s->dir, ".");
	const struct dirent *d;

	while (dir != NULL && (d = readdir(dir)) != NULL)
		if (str_starts(d->d_name, SERIES_PREFIX) &&
		    !str_eq(d->d_name, kept))
			(void)subvolume_remove(s->dir, d->d_name);
	if (dir != NULL)
		closedir(dir);
}

static void
drop(const struct series *s, struct series_member *m)
{
	if (m->fd >= 0 && !m->is_committed)
		(void)subvolume_remove(s->dir, m->name);
	fs_closep(&m->fd);
}

/* A user may have replaced the volume's subvolume with another one. */
static bool
is_of_live(const struct series *s, int snapshot)
{
	struct subvolume live, ours;

	return subvolume_read(s->live, &live) == 0 &&
	       subvolume_read(snapshot, &ours) == 0 &&
	       memcmp(live.uuid, ours.origin, sizeof(live.uuid)) == 0;
}

bool
series_open(struct series *s, int live, int dir, uint64_t stamp)
{
	*s = (struct series){ live, dir, member_of(stamp), .taken = none };
	s->sent.fd =
		subpath_open_name(dir, s->sent.name, O_RDONLY | O_DIRECTORY);
	if (!is_of_live(s, s->sent.fd))
		fs_closep(&s->sent.fd);
	sweep(s, s->sent.fd >= 0 ? s->sent.name : NULL);
	return s->sent.fd >= 0;
}

int
series_take(struct series *s, bool is_handed, struct err *e)
{
	struct series_member *m = &s->taken;
	int r;

	*m = (struct series_member){ -1, SERIES_HANDED, is_handed };
	if (!is_handed)
		snprintf(m->name, sizeof(m->name), SERIES_PREFIX "new%u",
			 s->count++);
	r = subvolume_snapshot(s->live, s->dir, m->name, !is_handed);
	if (r == 0)
		r = m->fd = subpath_open_name(s->dir, m->name,
					      O_RDONLY | O_DIRECTORY);
	if (r < 0)
		return err_set(
			e, r, "cannot take a snapshot of the volume: %s%s",
			strerror(-r),
			fs_is_full(r) ? "; free some space on its disk" : "");
	return 0;
}

void
series_advance(struct series *s)
{
	drop(s, &s->sent);
	s->sent = s->taken;
	s->taken = none;
}

/* If the new name is lost, the next round begins with a survey. */
void
series_commit(struct series *s, uint64_t stamp)
{
	const struct series_member next = member_of(stamp);

	if (s->sent.is_committed ||
	    renameat(s->dir, s->sent.name, s->dir, next.name) < 0)
		return;
	s->sent.is_committed = true;
	sweep(s, next.name);
}

void
series_fini(struct series *s)
{
	drop(s, &s->sent);
	drop(s, &s->taken);
}
