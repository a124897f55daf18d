/*
 * files.c - lists, fetches and puts back the files of a backup, by service and
 * path. restic restores only the requested files, into its own container. From
 * there, they are copied as by "swarm cp".
 */
#include <errno.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/text.h"
#include "exec/os/fs.h"
#include "net/cli/backup/times.h"
#include "net/cli/container/container.h"
#include "net/cli/container/copy.h"
#include "net/cli/format.h"
#include "net/cli/stack/stack.h"
#include "net/cli/wait.h"

#define GO_SETUID (UINT64_C(1) << 23) /* of os.FileMode */
#define GO_SETGID (UINT64_C(1) << 22)
#define GO_STICKY (UINT64_C(1) << 20)

/* A path in a service's container, and where it is backed up. */
struct place {
	struct backup_reader reader;
	const char *service; /* as given: "web" or "web.2" */
	const char *path;
	const struct backup_series *series;
	const struct snapshot_use *mount;
	const char *target; /* of that mount, cleaned */
	struct backup_request request;
	const char *backup; /* in words, such as "the backup of TIME" */
};

/* ---- the place ----------------------------------------------------------- */

static bool
is_service(const struct snapshot_use *m, const char *name, struct arena *a)
{
	return str_eq(m->service, name) ||
	       str_eq(arena_printf(a, "%s.%llu", m->service,
				   (unsigned long long)m->slot),
		      name);
}

/* Of the volumes that were mounted there in turn, the latest one counts. */
static int
consider(struct place *w, const struct backup_series *s,
	 const struct snapshot_use *m, struct err *e)
{
	const char *target =
		path_clean(str_or(m->target, ""), &w->reader.cli->arena);
	const bool is_same = str_eq(target, w->target);

	if (target == NULL || !str_starts(w->path, target) ||
	    strchr("/", w->path[strlen(target)]) == NULL ||
	    strlen(target) < strlen(str_or(w->target, "")))
		return 0;
	if (is_same && s != w->series && m->is_global)
		return err_set(e, -EINVAL,
			       "%s has this path on several nodes: use \"swarm "
			       "volume restore --on NODE --path\"",
			       m->service);
	if (is_same && s != w->series && m->slot != w->mount->slot)
		return err_set(e, -EINVAL,
			       "each replica of %s has its own %s: name one, "
			       "such as %s.1",
			       m->service, target, w->service);
	if (is_same && s->good_at <= w->series->good_at)
		return 0;
	w->series = s;
	w->mount = m;
	w->target = target;
	return 0;
}

/* Adds the paths that the service has backups of to ret_paths. */
static int
search(struct place *w, const char *service, struct strings *ret_paths,
       struct err *e)
{
	struct arena *a = &w->reader.cli->arena;

	for (uint32_t i = 0; i < w->reader.series.count; i++) {
		const struct backup_series *s = &w->reader.series.v[i];

		for (uint32_t k = 0; k < s->usage.mounts.count; k++) {
			const struct snapshot_use *m = &s->usage.mounts.v[k];

			if (!is_service(m, service, a))
				continue;
			strings_add(ret_paths, a, str_or(m->target, ""));
			if (consider(w, s, m, e) < 0)
				return -EINVAL;
		}
	}
	return 0;
}

/* In a project, a service needs no prefix. */
static int
find_mount(struct place *w, struct err *e)
{
	struct cli *cli = w->reader.cli;
	struct strings paths = { 0 };
	const char *stack;
	struct err ignored;
	int r = 0;

	if (stack_name(cli, &(struct parsed){ 0 }, &stack, &ignored) == 0)
		r = search(
			w,
			arena_printf(&cli->arena, "%s_%s", stack, w->service),
			&paths, e);
	if (r == 0 && paths.count == 0)
		r = search(w, w->service, &paths, e);
	if (r < 0 || w->series != NULL)
		return r;
	if (paths.count > 0)
		return err_set(e, -ENOENT,
			       "%.200s is not in a volume that is backed up: "
			       "%s has backups of %s",
			       w->path, w->service,
			       stack_join(&paths, &cli->arena));
	return err_set(e, -ENOENT,
		       "service %.100s has no backup: outside of its project, "
		       "name it as STACK_SERVICE; see \"swarm backup target "
		       "show\"",
		       w->service);
}

/* The cluster knows its own latest backup, so that needs no list. */
static int
find_backup(struct place *w, struct err *e)
{
	struct backup_reader *r = &w->reader;
	const struct backup_listed *b = NULL;
	const struct stack_time *at;
	struct stack_times t;

	w->backup = "the latest backup";
	if (r->source == NULL && !flag_given(r->p, "at") &&
	    w->series->good_at > 0)
		return 0;
	if (times_list(r, w->series->usage.stack, 0, &t, e) < 0)
		return -EIO;
	at = times_choose(r, &t, e);
	for (uint32_t i = 0; at != NULL && i < t.volumes.count; i++) {
		if (t.volumes.v[i].series != w->series)
			continue;
		if (t.volumes.v[i].err != NULL)
			return err_set(e, -EIO, "%s", t.volumes.v[i].err);
		b = at->parts[i];
	}
	if (b == NULL)
		return at == NULL
			       ? -ENOENT
			       : err_set(e, -ENOENT,
					 "%s had no backup yet at %s",
					 w->target,
					 times_text(at->time, &r->cli->arena));
	w->request.snapshot = b->id;
	w->backup = arena_printf(&r->cli->arena, "the backup of %s",
				 times_text(b->time, &r->cli->arena));
	return 0;
}

/* Returns the path in the volume of a path below the mount. */
static const char *
in_volume(const struct place *w, const char *path)
{
	struct arena *a = &w->reader.cli->arena;

	return path_clean(arena_printf(a, "/%s/%s",
				       str_or(w->mount->subpath, ""),
				       path + strlen(w->target)),
			  a);
}

static int
find_place(struct cli *cli, const struct parsed *p, struct place *ret,
	   struct err *e)
{
	const char *arg = p->args.v[0], *colon = strchr(arg, ':');
	int r;

	*ret = (struct place){
		{ cli, .p = p },
		arena_strndup(&cli->arena, arg, (size_t)(colon - arg)),
		.path = colon[1] == '/' ? path_clean(colon + 1, &cli->arena)
					: NULL,
	};
	if (ret->path == NULL || str_empty(ret->service))
		return err_set(e, -EINVAL,
			       "want SERVICE:PATH with an absolute path in the "
			       "container, such as web:/srv/uploads");
	if (times_names_point(flag_str(p, "at")))
		return err_set(
			e, -EINVAL,
			"%s is a restore point, but single files are "
			"read from backups: choose a backup from \"swarm "
			"backup ls\", or start a copy with \"swarm backup "
			"restore --at %s --as old\" and use \"swarm cp\"",
			flag_str(p, "at"), flag_str(p, "at"));
	r = reader_open(&ret->reader, e) ?: find_mount(ret, e)
		    ?: find_backup(ret, e);
	if (r < 0)
		return r;
	ret->request.verb = BACKUP_LIST;
	ret->request.volume = ret->series->of.name;
	ret->request.repository = ret->series->of.repository;
	ret->request.source = ret->reader.source;
	ret->request.options.path = in_volume(ret, ret->path);
	return 0;
}

static int
fail_to_read(const struct place *w, const struct err *e)
{
	return cli_fail(w->reader.cli,
			"cannot read %s:%s from %s: %s; for other times, see "
			"\"swarm backup ls %s\" and --at",
			w->service, w->path, w->backup, e->msg,
			w->series->usage.stack);
}

/* ---- ls ------------------------------------------------------------------ */

enum { NAME, TYPE, MODE, OWNER, SIZE, MODIFIED };

static const struct column columns[] = {
	[NAME] = { "Name", "NAME", NULL, 0 },
	[TYPE] = { "Type", "TYPE", NULL, 0 },
	[MODE] = { "Mode", "MODE", NULL, 0 },
	[OWNER] = { "Owner", "OWNER", NULL, 0 },
	[SIZE] = { "Size", "SIZE", NULL, 0 },
	[MODIFIED] = { "Modified", "MODIFIED", NULL, 0 },
};

/* The path of f is relative to the listed one. */
static void
add_file(struct table *t, const struct place *w, const struct backup_file *f)
{
	struct arena *a = &t->cli->arena;
	const char *path = str_or(f->path, w->path);
	const char **cell;

	if (str_empty(f->path) && str_eq(f->type, "dir"))
		return;
	cell = table_row(t);
	cell[NAME] = str_or(strrchr(path, '/'), "/") + 1;
	cell[TYPE] = str_or(f->type, "");
	cell[MODE] = arena_printf(a, "%d%03o",
				  4 * !!(f->mode & GO_SETUID) +
					  2 * !!(f->mode & GO_SETGID) +
					  !!(f->mode & GO_STICKY),
				  (unsigned)(f->mode & 0777));
	cell[OWNER] = arena_printf(a, "%llu:%llu", (unsigned long long)f->uid,
				   (unsigned long long)f->gid);
	cell[SIZE] = str_eq(f->type, "file")
			     ? text_size(a, (int64_t)f->size_bytes)
			     : "";
	cell[MODIFIED] = times_text(f->changed_at, a);
}

int
backup_list_files(struct cli *cli, const struct parsed *p)
{
	owned(table_fini) struct table t;
	struct strings lines = { 0 };
	struct place w;
	struct err e;

	table_init(&t, cli, columns, ARRAY_LEN(columns));
	if (flag_given(p, "filter"))
		return cli_fail(cli, "--filter cannot be used with a path");
	if (find_place(cli, p, &w, &e) < 0)
		return cli_fail_err(cli, &e);
	w.request.options.browses = true;
	if (backup_query(cli, &w.request, BACKUP_SAYS_FILE, &lines, &e) < 0)
		return fail_to_read(&w, &e);
	for (uint32_t i = 0; i < lines.count; i++) {
		struct backup_file f = { 0 };

		if (model_json_read(&backup_file_type, lines.v[i],
				    strlen(lines.v[i]), &cli->arena, &f,
				    &e) < 0)
			return fail_to_read(&w, &e);
		add_file(&t, &w, &f);
	}
	return table_print(&t, flag_str(p, "format"), flag_bool(p, "quiet"));
}

/* ---- restore ------------------------------------------------------------- */

static const char *
fetched_path(const struct place *w, const char *path)
{
	const char *inner = in_volume(w, path);

	return arena_printf(&w->reader.cli->arena,
			    BACKUP_FETCHED BACKUP_DATA "%s",
			    str_eq(inner, "/") ? "" : inner);
}

static const char *
parent_of(const char *path, struct arena *a)
{
	return path_clean(arena_printf(a, "%s/..", path), a);
}

/* Sets c->to to the deepest directory above the path that still exists, and
 * c->from to the part of the fetched files that goes into it. */
static int
plan_put(const struct place *w, struct copy *c, struct err *e)
{
	struct arena *a = &c->cli->arena;
	const char *top = w->path;

	c->to = (struct copy_end){ .path = w->path, .given = w->path };
	if (str_eq(top, w->target)) {
		c->from.path = arena_printf(a, "%s/.", fetched_path(w, top));
		return 0;
	}
	for (;; top = c->to.path) {
		c->from.path = fetched_path(w, top);
		c->to.path = parent_of(top, a);
		if (copy_look(c, &c->to, false, e) < 0)
			return -EIO;
		if (c->to.exists || str_eq(c->to.path, w->target))
			return 0;
	}
}

static int
check_overwrite(const struct place *w, struct copy *c, struct err *e)
{
	struct copy_end now = { .path = w->path };
	const char *warning;

	if (copy_look(c, &now, false, e) < 0)
		return -EIO;
	if (now.exists && !now.is_dir && str_eq(w->path, w->target))
		return err_set(e, -EINVAL,
			       "%s is mounted as a single file, so it cannot "
			       "be replaced: fetch it with --output",
			       w->path);
	if (!now.exists || flag_bool(w->reader.p, "force"))
		return 0;
	warning = arena_printf(&c->cli->arena,
			       now.is_dir ? "%s:%s exists, and each of its "
					    "files that is in %s will be "
					    "overwritten"
					  : "%s:%s exists, and will be "
					    "overwritten from %s",
			       w->service, w->path, w->backup);
	if (!c->cli->in_tty)
		return err_set(e, -EEXIST,
			       "%s: confirm that with --force, or fetch a copy "
			       "with --output",
			       warning);
	return cli_confirm(c->cli, cli_clean(&c->cli->arena,
					     arena_printf(&c->cli->arena, "%s.",
							  warning)))
		       ? 0
		       : err_set(e, -ECANCELED, "Nothing was changed.");
}

static int
prepare_put(const struct place *w, struct copy *c, struct err *e)
{
	const struct snapshot_use *m = w->mount;
	const char *name =
		m->is_global || m->slot == 0
			? m->service
			: arena_printf(&c->cli->arena, "%s.%llu", m->service,
				       (unsigned long long)m->slot);
	const int r = container_any(c->cli, name, &c->id, e);

	if (r < 0)
		return err_wrap(e, r,
				"a file is put back through a running "
				"container; start the service, or fetch the "
				"file with --output");
	return check_overwrite(w, c, e) ?: plan_put(w, c, e);
}

static bool
write_piece(void *ctx, const void *p, size_t len)
{
	return fs_write_all(fileno(ctx), p, len) == 0;
}

/* The whole archive is downloaded first, and its upload cannot be interrupted,
 * so that no file is left half written. */
static int
put_back(struct copy *c, const char *fetcher, struct err *e)
{
	struct cli *cli = c->cli;
	owned(buf_fini) struct buf ignored = { 0 };
	const int in_fd = cli->in_fd;
	FILE *archive = tmpfile();
	const struct http_exchange x = {
		"GET",
		cli_path(cli,
			 arena_printf(&cli->arena, "/containers/%s/archive",
				      fetcher),
			 &(struct params){ .path = c->from.path }),
		.piece = write_piece, .ctx = archive
	};
	sigset_t before;
	int r;

	if (archive == NULL)
		return err_set(e, -errno, "cannot create a temporary file: %s",
			       strerror(errno));
	r = cli_exchange(cli, &x, &ignored, e);
	if (r < 0)
		(void)err_wrap(
			e, r, "cannot copy the files to /tmp on this computer");
	rewind(archive);
	cli->in_fd = fileno(archive);
	c->from.path = "-";
	wait_block_signals(&before);
	r = r ?: lseek(cli->in_fd, 0, SEEK_SET) < 0 ? -errno : copy_to(c, e);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	cli->in_fd = in_fd;
	(void)fclose(archive); /* it has no name */
	return r;
}

static int
copy_out(const struct place *w, struct copy *c, const char *fetcher,
	 struct err *e)
{
	const char *to = flag_str(w->reader.p, "output");

	c->id = fetcher;
	c->from = (struct copy_end){ "of the backup", fetched_path(w, w->path),
				     .given = w->path };
	c->to = (struct copy_end){ .path = to, .given = to };
	return copy_from(c, e);
}

int
backup_restore_files(struct cli *cli, const struct parsed *p)
{
	const bool is_local = flag_given(p, "output");
	struct copy c = { cli, .quiet = true };
	struct backup_fetcher f = { 0 };
	struct place w;
	struct err e;
	int r;

	if (flag_given(p, "dry-run") || flag_given(p, "detach") ||
	    flag_given(p, "expect") || flag_given(p, "as"))
		return cli_fail(cli,
				"--as, --detach, --dry-run and --expect only "
				"apply to the restore of a whole stack");
	if (is_local && str_empty(flag_str(p, "output")))
		return cli_fail(cli, "--output needs a path");
	if (find_place(cli, p, &w, &e) < 0 ||
	    (!is_local && prepare_put(&w, &c, &e) < 0))
		return cli_fail_err(cli, &e);
	w.request.options.fetches = true;
	if (backup_fetcher_start(cli, &w.request, &f, &e) < 0)
		return fail_to_read(&w, &e);
	r = is_local ? copy_out(&w, &c, f.container_id, &e)
		     : put_back(&c, f.container_id, &e);
	backup_fetcher_end(cli, &f);
	if (r < 0)
		return cli_fail_err(cli, &e);
	if (!flag_bool(p, "quiet"))
		cli_put(cli->err,
			arena_printf(&cli->arena, "%s %s:%s from %s.\n",
				     is_local ? "Fetched" : "Restored",
				     w.service, w.path, w.backup));
	return CLI_OK;
}
