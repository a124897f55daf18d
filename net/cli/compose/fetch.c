/*
 * fetch.c - swarm compose fetch: copies the cluster's version of a project path
 * to this computer. It needs no container, so it also works after "down".
 *
 * The files arrive in a staging directory first. The next deployment finds them
 * in the list of checkout.h, so an edit of them is not a conflict.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/sha256.h"
#include "core/base/str.h"
#include "core/compose/path.h"
#include "core/model/stack/protect.h"
#include "core/model/text.h"
#include "core/protocol/volume.h"
#include "exec/os/fs.h"
#include "net/cli/compose/verb.h"
#include "net/cli/container/copy.h"
#include "net/cli/image/upload.h"
#include "net/cli/stack/checkout.h"

/* ---- where the files are ------------------------------------------------- */

struct place {
	const struct site_folder *at; /* NULL: the cluster does not list it */
	const char *volume;	      /* or VOLUME_NONE for ROOT/projects */
	const char *path;	      /* in that */
};

/* After a change of x-protect, both a volume and a folder may exist. */
static void
consider(struct place *best, struct place x)
{
	if (!str_empty(x.at->node_id) &&
	    (best->at == NULL || x.at->claimed_at > best->at->claimed_at))
		*best = x;
}

static void
consider_volumes(const struct verb *v, const struct site *site,
		 const char *tail, size_t len, struct place *best)
{
	struct arena *a = &v->cli->arena;
	const char *top = arena_strndup(a, tail, len);
	const char *folder = path_volume_name(v->name, top, PATH_FOLDER, a);
	const char *file = path_volume_name(v->name, top, PATH_FILE, a);

	for (uint32_t i = 0; i < site->volumes.count; i++) {
		const struct site_folder *f = &site->volumes.v[i];

		if (str_eq(f->path, folder))
			consider(best,
				 (struct place){ f, folder,
						 str_or(tail + len, "/") });
		if (str_eq(f->path, file) && tail[len] == '\0')
			consider(best, (struct place){ f, file,
						       "/" PATH_VOLUME_FILE });
	}
}

/* tail is the path below the project's directory. */
static struct place
find_place(const struct verb *v, const struct site *site, const char *tail)
{
	struct arena *a = &v->cli->arena;
	const char *part = arena_printf(a, "/%s%s", v->name, tail);
	const char *home = arena_printf(a, "%s%s", site->projects, part);
	struct place best = { NULL, VOLUME_NONE, part };

	for (size_t len = 0; len <= strlen(tail); len++)
		if (tail[len] == '/' || tail[len] == '\0')
			consider_volumes(v, site, tail, len, &best);
	for (uint32_t i = 0; i < site->folders.count; i++)
		if (path_is_within(site->folders.v[i].path, site->projects) &&
		    path_is_within(home, site->folders.v[i].path))
			consider(&best, (struct place){ &site->folders.v[i],
							VOLUME_NONE, part });
	return best;
}

static int
download(struct verb *v, const struct place *from, const char *stage)
{
	struct cli *cli = v->cli;
	struct copy c = { cli, .from.container = from->volume,
			  .quiet = !cli->err_tty };
	const char *request = cli_path(
		cli,
		arena_printf(&cli->arena, "/volumes/%s/export",
			     cli_escape(cli, from->volume)),
		&(struct params){ .path = from->path,
				  .node = from->at != NULL ? from->at->node_id
							   : NULL });
	const int r = copy_unpack(&c, request, stage, &v->e);

	if (!c.quiet)
		fputs("\r\x1b[K", cli->err);
	if (r == -ENOENT)
		return err_set(&v->e, r,
			       "the cluster has no writable copy of this path");
	return r;
}

/* ---- this computer ------------------------------------------------------- */

struct arrival {
	const char *project, *tail;
	const char *from;    /* in the staging directory */
	const char *backup;  /* made on first use */
	struct parcel files; /* that have arrived; folders are also the queue */
	uint32_t written, replaced;
	struct arena *a;
	struct err *e;
};

static int
failed(const struct arrival *w, const char *path)
{
	return err_set(w->e, -errno, "%s: %s", path, strerror(errno));
}

/* Returns a file without a kind if there is none, or a special one. */
static struct parcel_file
describe(const char *path, enum tar_last_link last, struct arena *a)
{
	owned(buf_fini) struct buf target = { 0 };
	struct parcel_file f = { 0 };
	struct piece content = { .path = path };
	struct err ignored;
	struct sha256 s;
	struct stat st;

	if (files_stat(NULL, path, last, &st) < 0)
		return f;
	f.mtime_ns = st.st_mtim.tv_sec * NS_PER_S + st.st_mtim.tv_nsec;
	if (S_ISDIR(st.st_mode))
		f.kind = PARCEL_FOLDER;
	if (S_ISLNK(st.st_mode) && files_read(NULL, path, TAR_NO_FOLLOW,
					      PARCEL_PATH_MAX, &target) == 0) {
		f.kind = PARCEL_LINK;
		f.data =
			(struct bytes){ (const uint8_t *)target.p, target.len };
	}
	f = seed_digest(&f, a);
	content.size = (uint64_t)st.st_size;
	if (S_ISREG(st.st_mode) &&
	    pieces_hash(&(struct pieces){ &content, 1, content.size }, &s,
			&ignored) == 0) {
		f.kind = PARCEL_FILE;
		f.size = content.size;
		sha256_get(&s, (uint8_t *)f.data.p);
	}
	return f;
}

static int
make_parent(const struct arrival *w, const char *path)
{
	return fs_mkdirs(
		arena_strndup(w->a, path, (size_t)(strrchr(path, '/') - path)),
		0755, w->e);
}

/* The local version may be the only copy of the user's edits. */
static int
back_up(struct arrival *w, const char *path, const char *below)
{
	const char *to;

	if (w->backup == NULL)
		w->backup = mkdtemp(arena_printf(
			w->a, "%s/" SEED_BACKUP "XXXXXX", w->project));
	if (w->backup == NULL)
		return failed(w, w->project);
	to = arena_printf(w->a, "%s%s%s", w->backup, w->tail, below);
	if (make_parent(w, to) < 0)
		return -EIO;
	w->replaced++;
	return rename(path, to) < 0 ? failed(w, path) : 0;
}

static int
place_file(struct arrival *w, const char *below)
{
	const char *from = arena_printf(w->a, "%s%s", w->from, below);
	const char *to =
		arena_printf(w->a, "%s%s%s", w->project, w->tail, below);
	const struct parcel_file had =
		describe(to, *below == '\0' ? TAR_FOLLOW : TAR_NO_FOLLOW, w->a);
	struct parcel_file f = describe(from, TAR_NO_FOLLOW, w->a);
	struct stat st;

	if (f.kind == 0)
		return 0;
	f.path = below;
	if (seed_same(&f, &had)) {
		f.mtime_ns = had.mtime_ns;
	} else {
		if (fs_exists(to) && back_up(w, to, below) < 0)
			return -EIO;
		if (lstat(from, &st) < 0 ||
		    (f.kind == PARCEL_FOLDER
			     ? mkdir(to, (st.st_mode & 0777) | 0700)
			     : rename(from, to)) < 0)
			return failed(w, to);
		w->written += f.kind != PARCEL_FOLDER;
	}
	if (f.kind == PARCEL_FOLDER) /* its files have to be moved out */
		(void)chmod(from, 0700);
	*array_push(&w->files.files, w->a) = f;
	return 0;
}

static int
place_all(struct arrival *w)
{
	int r;

	if (!fs_exists(w->from))
		return err_set(
			w->e, -EPROTO,
			"the archive from its node is incomplete: try again");
	r = make_parent(w, arena_printf(w->a, "%s%s", w->project, w->tail))
		    ?: place_file(w, "");
	for (uint32_t i = 0; r == 0 && i < w->files.files.count; i++) {
		const char *below = w->files.files.v[i].path;
		const char *folder = arena_printf(w->a, "%s%s", w->from, below);
		struct strings names = { 0 };

		if (w->files.files.v[i].kind == PARCEL_FOLDER &&
		    files_list(NULL, folder, w->a, &names) < 0)
			return failed(w, folder);
		for (uint32_t k = 0; r == 0 && k < names.count; k++)
			if (!seed_is_own_name(names.v[k]))
				r = place_file(w,
					       arena_printf(w->a, "%s/%s",
							    below, names.v[k]));
	}
	return r;
}

/* ---- the command --------------------------------------------------------- */

static void
report(struct cli *cli, const struct arrival *w, bool is_complete)
{
	if (is_complete)
		fprintf(cli->err, "Fetched .%s: %u new or changed file%s\n",
			cli_clean(w->a, w->tail), w->written,
			w->written == 1 ? "" : "s");
	if (w->replaced > 0)
		fprintf(cli->err, "Your version of %u file%s was moved to %s\n",
			w->replaced, w->replaced == 1 ? "" : "s",
			cli_clean(w->a, w->backup));
}

static int
fetch(struct verb *v, const struct site *site, const char *given)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *project = compose_folder(&v->files.in, &a);
	const char *path = path_clean(
		compose_path(v->files.in.folder, v->files.in.home, given, &a),
		&a);
	struct arrival w = { project, .a = &a, .e = &v->e };
	struct place from;
	struct err ignored;
	const char *stage;
	int r;

	if (path == NULL || !path_is_within(path, project))
		return err_set(&v->e, -EINVAL,
			       "it is outside of the project directory");
	w.tail = path + strlen(project);
	from = find_place(v, site, w.tail);
	if (v->is_dry) {
		fprintf(v->cli->err, "Would fetch .%s\n",
			cli_clean(&a, w.tail));
		return 0;
	}
	stage = mkdtemp(arena_printf(&a, "%s/" SEED_STAGE "XXXXXX", project));
	if (stage == NULL)
		return failed(&w, project);
	w.from = arena_printf(&a, "%s/" SEED_EXPORTED, stage);
	r = download(v, &from, stage) ?: place_all(&w)
		    ?: checkout_note_fetched(project, path, &w.files, &v->e);
	(void)fs_remove_tree(stage, &ignored); /* deployments skip it */
	report(v->cli, &w, r == 0);
	return r;
}

static int
cmd_fetch(struct cli *cli, const struct parsed *p)
{
	owned(verb_fini) struct verb v = { 0 };
	struct site site;

	if (verb_open(&v, cli, p, (struct strings){ 0 }) < 0)
		return verb_fail(&v);
	if (v.files.doc == NULL || flag_given(p, "project-archive"))
		return cli_fail(cli,
				"fetch writes to the project directory: run it "
				"there, or name the compose file with --file");
	if (verb_check_project(&v) < 0 ||
	    stack_site(cli, &v.files, &cli->arena, &site, &v.e) < 0)
		return verb_fail(&v);
	for (uint32_t i = 0; i < p->args.count; i++)
		if (fetch(&v, &site, p->args.v[i]) < 0) {
			(void)err_wrap(&v.e, -EIO, "cannot fetch %s",
				       p->args.v[i]);
			return verb_fail(&v);
		}
	return CLI_OK;
}

const struct command compose_fetch_commands[] = {
	{ "compose fetch", NULL, "PATH [PATH...]",
	  "Copy the cluster's version of bind-mounted files to the project",
	  "swarm compose fetch ./config", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_fetch },
	{ 0 },
};
