/*
 * program.c - prepares and installs another program. ROOT/upkeep/old is the
 * program or package from before the upgrade, and ROOT/upkeep/next the package
 * to install. A rollback is an upgrade to the old file.
 */
#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/codec/release.h"
#include "exec/archive/digest.h"
#include "exec/archive/package.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"
#include "net/daemon/upkeep/job.h"

#define VERSION_PREFIX "Swarm version "
/* Of the name under which every release tries a new binary. */
#define CANDIDATE_PREFIX ".swarm-"
#define ASK_INSTALLER_MS 5000

static const char *
path_of(const struct upkeep_work *w, const char *name)
{
	return arena_printf(w->a, "%s/%s", w->job.dir, name);
}

static bool
has_content(const char *path, const struct buf *data)
{
	owned(buf_fini) struct buf has = { 0 };
	struct err e;

	return fs_read(path, data->len, &has, &e) == 0 &&
	       has.len == data->len && memcmp(has.p, data->p, has.len) == 0;
}

/* Another node has sent the file, so only the leader's digest vouches for it.
 */
static int
read_release(const struct upkeep_job *job, struct package *ret, struct err *e)
{
	char digest[DIGEST_HEX_LEN + 1];
	struct stat st;
	int r;

	if (str_empty(job->file))
		return err_set(e, -ENOENT,
			       "cannot get the release from another node: %s",
			       str_or(job->failure, ""));
	if (lstat(job->file, &st) < 0 || !S_ISREG(st.st_mode))
		return err_set(e, -EINVAL,
			       "the release's image does not have its file");
	r = fs_read(job->file, PACKAGE_BYTES_MAX, &ret->file, e);
	if (r < 0)
		return r;
	digest_of(buf_cstr(&ret->file), ret->file.len, digest);
	if (!str_eq(digest, job->digest))
		return err_set(e, -EINVAL,
			       "the release has the wrong digest: remove the "
			       "image " ROLLOUT_IMAGE "%s",
			       job->digest);
	return package_parse(ret, e);
}

static int
save_old(struct upkeep_work *w, struct err *e)
{
	owned(buf_fini) struct buf self = { 0 };
	int r;

	if (str_eq(w->record.old_of, w->job.order.id))
		return 0;
	if (w->record.is_packaged) {
		r = dpkg_repack(path_of(w, "old"), e);
	} else {
		r = fs_read(SPAWN_SELF, PACKAGE_BYTES_MAX, &self, e);
		if (r == 0)
			r = upkeep_write(path_of(w, "old"), &self, 0700, e);
	}
	w->record.old_of = r == 0 ? w->job.order.id : NULL;
	return r;
}

static int
check_candidate(const struct upkeep_work *w, struct err *e)
{
	const char *const argv[] = { w->record.candidate, "--version", NULL };
	owned(buf_fini) struct buf says = { 0 };
	const int r = upkeep_run(
		argv, (int)(w->job.order.spec.timeout_ns / NS_PER_MS), &says,
		e);

	if (r < 0)
		return err_wrap(e, r, "the new binary does not run");
	if (!str_starts(buf_cstr(&says), VERSION_PREFIX))
		return err_set(
			e, -EINVAL,
			"the new binary is not swarm: it reports \"%.60s\"",
			buf_cstr(&says));
	return release_require_adjacent("the new binary",
					says.p + strlen(VERSION_PREFIX), e);
}

int
program_check_installer(const char *self, struct err *e)
{
	const char *slash = strrchr(self, '/');
	char parent[sizeof("/proc/-2147483648/exe")];
	const char *const argv[] = { parent, "--version", NULL };
	owned(buf_fini) struct buf says = { 0 };

	if (slash == NULL || !str_starts(slash + 1, CANDIDATE_PREFIX))
		return 0;
	snprintf(parent, sizeof(parent), "/proc/%d/exe", (int)getppid());
	/* If the version is unknown, the trial of the daemon decides. */
	if (upkeep_run(argv, ASK_INSTALLER_MS, &says, e) < 0 ||
	    !str_starts(buf_cstr(&says), VERSION_PREFIX))
		return 0;
	return release_require_adjacent("this host",
					says.p + strlen(VERSION_PREFIX), e);
}

static int
put_candidate(struct upkeep_work *w, const struct package *p, struct err *e)
{
	int r = upkeep_write(w->record.candidate, &p->program, 0755, e);

	if (r == 0)
		r = check_candidate(w, e);
	if (r == 0)
		r = save_old(w, e);
	if (r == 0 && w->record.is_packaged)
		r = upkeep_write(path_of(w, "next"), &p->file, 0600, e);
	if (r < 0)
		(void)unlink(w->record.candidate); /* it may not exist */
	return r;
}

int
program_prepare(struct upkeep_work *w, struct err *e)
{
	const bool goes_back = w->job.order.goes_back;
	const char *file = goes_back ? path_of(w, "old") : w->job.file;
	struct upkeep_record *rec = &w->record;
	owned(package_fini) struct package p = { 0 };
	int r;

	r = goes_back ? package_read(file, &p, e)
		      : read_release(&w->job, &p, e);
	if (r < 0)
		return r;
	rec->installed = w->job.installed;
	rec->candidate = arena_printf(
		w->a, "%s/" CANDIDATE_PREFIX "%s",
		dirname(arena_strdup(w->a, rec->installed)), w->job.node_id);
	rec->is_packaged = dpkg_owns(rec->installed);
	if (rec->is_packaged && p.kind != PACKAGE_DEB)
		return err_set(
			e, -EINVAL,
			"swarm was installed with dpkg on this host: upgrade "
			"with the .deb, which works on all hosts");
	if (has_content(SPAWN_SELF, &p.program) &&
	    has_content(rec->installed, &p.program) &&
	    (!rec->is_packaged || dpkg_has(file)))
		return upkeep_conclude(w, UPKEEP_DONE, "unchanged");
	return put_candidate(w, &p, e);
}

/* dpkg may fail after it has replaced the files. */
static int
install_package(const struct upkeep_work *w, struct err *e)
{
	const int r = dpkg_install(path_of(w, "next"), e);
	struct err ignored;

	if (r < 0 && !dpkg_has(path_of(w, "old")))
		(void)dpkg_install(path_of(w, "old"), &ignored);
	return r;
}

/* After a failure the trial is still open, so the guard ends the daemon. */
int
program_install(struct upkeep_work *w, struct err *e)
{
	struct upkeep_record *rec = &w->record;
	const int r = rec->is_packaged ? install_package(w, e)
				       : upkeep_rename(rec->candidate,
						       rec->installed, e);

	if (r < 0)
		return r;
	(void)unlink(rec->candidate); /* unless it was renamed */
	/* After a crash meanwhile, the former program may run again. */
	if (!rec->report.is_guarded && upkeep_has_daemon())
		upkeep_record_dismiss(w->job.dir, rec);
	return 0;
}

int
program_put_back(const struct upkeep_work *w, struct err *e)
{
	owned(package_fini) struct package p = { 0 };
	const int r = package_read(path_of(w, "old"), &p, e);

	return r < 0 ? r
		     : upkeep_write(w->record.installed, &p.program, 0755, e);
}

int
program_put_back_package(const struct upkeep_work *w, struct err *e)
{
	return w->record.is_packaged ? dpkg_install(path_of(w, "old"), e) : 0;
}

/* Each of the files may be missing. */
void
program_forget(const struct upkeep_work *w)
{
	(void)unlink(str_or(w->record.candidate, ""));
	(void)unlink(path_of(w, "old"));
	(void)unlink(path_of(w, "next"));
}
