/*
 * convert_seeds.c - builds the seed for a path that a service may write to. It
 * runs the node's merge in advance (core/protocol/volume/merge.h), so that a
 * conflict stops the deployment before anything has changed.
 */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/home.h"
#include "core/base/shell_word.h"
#include "core/protocol/volume/merge.h"

#define QUESTION_BYTES (2U << 20) /* a request has at most 4 MB, as base64 */
#define FILE_BYTES 100		  /* of a packed file without its path */
#define ADDED_MAX 10		  /* files in the request */
#define NAMED_MAX 3		  /* files in a message */

struct seed_work {
	struct project *p;
	const struct seeding *s;
	struct arena *a;
	enum { ASKS_NOBODY, ASKS_FAILED, ASKS } asks;
	struct err failure; /* with ASKS_FAILED */
	struct parcel record;
	bool has_files;	       /* the node's path has some */
	struct parcel fetched; /* see struct site */
	struct parcel files;
	struct parcel_notes notes;
};

static bool
is_volume(const struct seeding *s)
{
	return s->source[0] != '/';
}

/* ---- questions to the node ----------------------------------------------- */

static struct bytes
pack(const struct parcel *p, struct arena *a)
{
	owned(buf_fini) struct buf packed = { 0 };

	parcel_pack(p, &packed);
	return (struct bytes){ arena_dup(a, packed.p, packed.len), packed.len };
}

int
seeds_compare(const struct project *p, const struct seeding *s,
	      const struct parcel *files, struct seed_answer *ret,
	      struct err *e)
{
	const struct parcel digests = seed_digests(files, p->c->a);

	return p->site.ask(
		p->site.ctx, s->f,
		&(struct seed_question){ s->source,
					 .digests = pack(&digests, p->c->a) },
		ret, e);
}

/* The node requires digests even if it is only asked for its record. */
static void
ask_record(struct seed_work *w)
{
	struct parcel_file top = { "", .kind = PARCEL_FILE };
	const struct seed_question q = {
		w->s->source,
		pack(&(struct parcel){ .files = { &top, 1 } }, w->a),
		.wants_record = true
	};
	struct seed_answer got = { 0 };

	if (!w->s->may_exist)
		w->asks = ASKS_NOBODY;
	else if (w->p->site.ask(w->p->site.ctx, w->s->f, &q, &got,
				&w->failure) < 0 ||
		 (got.record.len > 0 &&
		  parcel_unpack(got.record, w->a, &w->record, &w->failure) < 0))
		w->asks = w->s->f != NULL || binds_have_seed(w->p, w->s->b)
				  ? ASKS_FAILED
				  : ASKS_NOBODY;
	else
		w->asks = ASKS;
	w->has_files = got.has_files;
	w->notes = w->record.notes;
	w->notes.caught_up = (struct strings){ 0 };
	seed_sort(&w->record, w->a);
}

/* Asks about the items from *at on, as many as fit into a request. */
static int
ask_some(struct seed_work *w, struct merge *m, uint32_t *at)
{
	struct seed_question q = { .path = w->s->source };
	struct seed_answer got = { 0 };
	struct parcel list = { 0 };
	uint32_t end = *at;

	for (size_t bytes = 0; end < m->items.count && bytes < QUESTION_BYTES;
	     end++) {
		const struct merge_item *x = &m->items.v[end];

		if (!x->is_asked)
			continue;
		*array_push(&list.files, w->a) =
			x->next != NULL
				? *x->next
				: (struct parcel_file){ .path = x->path };
		bytes += strlen(x->path) + FILE_BYTES;
	}
	q.files = pack(&list, w->a);
	if (list.files.count > 0 &&
	    w->p->site.ask(w->p->site.ctx, w->s->f, &q, &got, &w->failure) < 0)
		return -EIO;
	if (got.seen.len != list.files.count)
		return err_set(&w->failure, -EPROTO,
			       "the node's response is incomplete");
	for (size_t k = 0; *at < end; ++*at)
		if (m->items.v[*at].is_asked && k < got.seen.len)
			m->items.v[*at].seen = got.seen.p[k++];
	return 0;
}

static int
ask_all(struct seed_work *w, struct merge *m)
{
	for (uint32_t at = 0; at < m->items.count;)
		if (ask_some(w, m, &at) < 0) {
			w->asks = ASKS_FAILED;
			return -EIO;
		}
	return 0;
}

/* ---- the user's choices -------------------------------------------------- */

/* Returns the part of a choice's path below the mount, or NULL. */
static const char *
chosen_in(const struct seed_work *w, const char *choice, const char *prefix)
{
	const char *given = choice + strlen(prefix), *path;

	if (!str_starts(choice, prefix) || str_eq(choice, SITE_KEEP_CONFLICTS))
		return NULL;
	path = path_clean(*given == '/' ? given
					: arena_printf(w->a, "%s/%s",
						       w->p->folder, given),
			  w->a);
	if (path == NULL || !path_is_within(path, w->s->b->path))
		return NULL;
	strings_add(&w->p->used_choices, w->a, choice);
	return path + strlen(w->s->b->path);
}

static bool
is_below(const char *path, const char *folder)
{
	return *folder == '\0' ||
	       (*path != '\0' && path_is_within(path, folder));
}

static struct strings
without_below(const struct strings *paths, const char *folder, struct arena *a)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < paths->count; i++)
		if (!is_below(paths->v[i], folder))
			*array_push(&ret, a) = paths->v[i];
	return ret;
}

static void
read_choices(struct seed_work *w)
{
	const struct strings *all = &w->p->site.choices;
	struct parcel_notes *n = &w->notes;

	n->kept = strings_copy(&n->kept, w->a);
	for (uint32_t i = 0; i < all->count; i++) {
		const char *keep = chosen_in(w, all->v[i], SITE_KEEP);
		const char *follow = chosen_in(w, all->v[i], SITE_FOLLOW);

		if (keep != NULL)
			strings_add(&n->kept, w->a, keep);
		else if (follow != NULL)
			n->kept = without_below(&n->kept, follow, w->a);
		if (keep != NULL || follow != NULL)
			n->resolved = without_below(&n->resolved,
						    keep ?: follow, w->a);
	}
}

/* ---- messages ------------------------------------------------------------ */

/* A service may have chosen the name. Shows at most max bytes of path. */
static const char *
shown_in(const struct seed_work *w, const char *directory, const char *path,
	 size_t max)
{
	const int len = (int)str_utf8_whole(path, min_u64(strlen(path), max));

	return shell_word_show(
		w->a, arena_printf(w->a, "%s%.*s", directory, len, path));
}

/* Returns for example "./conf/a, ./conf/b, ./conf/c and 4 more". */
static const char *
named(const struct seed_work *w, const struct strings *paths)
{
	const char *text = "";
	uint32_t i = 0;

	for (; i < paths->count && i < NAMED_MAX && strlen(text) < 60; i++)
		text = arena_printf(
			w->a, "%s%s%s", text, i > 0 ? ", " : "",
			shown_in(w, w->s->b->shown, paths->v[i], 100));
	return i < paths->count ? arena_printf(w->a, "%s and %u more", text,
					       paths->count - i)
				: text;
}

/* A database may span directories, so this is the whole mount. For the
 * project's own folder, it is the outermost directory with the conflict. */
static const char *
directory_of(const struct seed_work *w, const char *conflict)
{
	const struct bind *b = w->s->b;

	if (*b->tail != '\0' || *conflict == '\0')
		return shell_word_show(w->a, b->shown);
	return shown_in(w, b->shown, conflict, 1 + strcspn(conflict + 1, "/"));
}

/* "swarm cp" cannot replace a file that is a mount point. */
static const char *
copy_command(const struct seed_work *w)
{
	const struct bind *b = w->s->b;
	const char *here = home_shell_word(b, w->a);
	const char *there = shell_word_show(w->a, b->m->target);

	if (w->p->site.is_folder(w->p->site.ctx, b->path))
		return arena_printf(w->a, "swarm cp %s/. %s:%s", here,
				    b->s->name, there);
	return arena_printf(
		w->a, "swarm exec -i %s sh -c %s <%s", b->s->name,
		shell_word_quote(w->a, arena_printf(w->a, "cat >%s", there)),
		here);
}

static int
refuse(const struct seed_work *w, const struct strings *conflicts,
       bool offers_files)
{
	const char *directory = directory_of(w, conflicts->v[0]);
	const char *first =
		shown_in(w, w->s->b->shown, conflicts->v[0], SIZE_MAX);
	const char *choices = arena_printf(
		w->a,
		"To never update %s again, for example if it is a database: "
		"--accept " SITE_KEEP "%s",
		directory, directory);

	if (offers_files)
		choices = arena_printf(w->a,
				       "To keep the cluster's version of these "
				       "files: --accept " SITE_KEEP_CONFLICTS
				       ". %s",
				       choices);
	else if (!str_eq(first, directory))
		choices = arena_printf(
			w->a,
			"%s. If no database is involved, you can keep single "
			"files: --accept " SITE_KEEP "%s%s",
			choices, first, conflicts->count > 1 ? " ..." : "");
	if (conflicts->count <= MERGE_RESOLVED_MAX)
		choices =
			arena_printf(w->a,
				     "To overwrite the cluster's version: "
				     "--accept " SITE_REPLACE_CONFLICTS ". %s",
				     choices);
	(void)cursor_fail(&w->s->b->place, w->p->c->e,
			  "both you and a service have changed %s; nothing was "
			  "deployed. %s",
			  named(w, conflicts), choices);
	return -EPERM;
}

/* Only "swarm compose" stops at a conflict in a host's directory. */
static int
report_conflicts(const struct seed_work *w, const struct strings *conflicts,
		 bool offers_files)
{
	const struct bind *b = w->s->b;
	const struct site *site = &w->p->site;

	if ((is_volume(w->s) || site->stops_at_conflicts) &&
	    !site->may_skip_files)
		return refuse(w, conflicts, offers_files);
	if (is_volume(w->s))
		convert_notice(w->p->c, &b->place,
			       "%s is not copied, because a service has "
			       "changed %s",
			       b->shown, named(w, conflicts));
	else
		convert_notice(
			w->p->c, &b->place,
			"%s differs from %s, which was changed on "
			"%s, so %s is not copied; to replace the files "
			"there: %s",
			shown_in(w, b->shown, conflicts->v[0], SIZE_MAX),
			shown_in(w, w->s->source, conflicts->v[0], SIZE_MAX),
			w->s->f != NULL ? w->s->f->node : "the node", b->shown,
			copy_command(w));
	return 0;
}

static void
report_steps(const struct seed_work *w, const struct merge *m)
{
	const struct cursor *at = &w->s->b->place;
	struct strings kept = strings_copy(&m->notes.kept, w->a);

	for (uint32_t i = 0; i < m->notes.resolved.count; i++)
		strings_add(&kept, w->a, m->notes.resolved.v[i]);
	if (m->deleted.count > 0)
		convert_notice(w->p->c, at,
			       "files that were removed from the project are "
			       "deleted: %s; a rollback restores them",
			       named(w, &m->deleted));
	if (m->spared.count > 0)
		convert_notice(w->p->c, at,
			       "%s is missing or empty here, so the cluster "
			       "keeps its files; to delete them, use \"swarm "
			       "exec\"",
			       named(w, &m->spared));
	if (m->withheld.count > 0)
		convert_notice(w->p->c, at,
			       "not deleted, because these files may belong to "
			       "a database that a service has changed: %s; to "
			       "delete them, use \"swarm exec\"",
			       named(w, &m->withheld));
	if (m->absent.count > 0)
		convert_notice(
			w->p->c, at,
			"the cluster keeps files that are missing here, "
			"because git did not track them: %s; to delete them, "
			"use \"swarm exec\"",
			named(w, &m->absent));
	if (m->is_new_choice && m->notes.replaced.count > 0)
		convert_notice(w->p->c, at,
			       "your version replaces the cluster's: %s",
			       named(w, &m->notes.replaced));
	if (w->files.fetched_count > 0)
		convert_notice(
			w->p->c, at,
			"fetched files that you have not changed are not "
			"uploaded: %u in %s",
			w->files.fetched_count, w->s->b->shown);
	if (kept.count > 0)
		convert_notice(w->p->c, at,
			       "the cluster keeps its own version of %s; to "
			       "undo that choice: --accept " SITE_FOLLOW "%s",
			       named(w, &kept), w->s->b->shown);
}

/* ---- the check ----------------------------------------------------------- */

/* Runs the merge with the present notes. */
static int
foresee(struct seed_work *w, struct merge *ret)
{
	struct parcel next = seed_digests(&w->files, w->a);

	seed_sort(&next, w->a);
	next.notes = w->notes;
	next.notes.is_project = *w->s->b->tail == '\0';
	next.notes.is_partial = true;
	*ret = merge_begin(&w->record, &next, w->a);
	ret->notes = next.notes;
	if (ask_all(w, ret) < 0)
		return -EIO;
	merge_decide(ret, w->a);
	return 0;
}

/* Returns whether a directory outside of git lacks only files that releases
 * before 0.7.0 added after the first copy. It then has all files of that copy,
 * which a fresh checkout would not. */
static bool
lacks_only_old_additions(const struct seed_work *w, const struct merge *m)
{
	if (w->files.has_git || w->p->site.is_archive ||
	    m->absent.count > MERGE_RESOLVED_MAX || m->spared.count > 0)
		return false;
	for (uint32_t i = 0; i < m->absent.count; i++) {
		const struct parcel_file *f =
			seed_find(&w->record, m->absent.v[i]);

		if (f->origin != 0 || f->added_in != 0 || !f->is_later)
			return false;
	}
	return true;
}

/* Releases before 0.7.0 did not record the origins, so other evidence decides.
 * Returns whether there is any. */
static bool
add_deletions(struct seed_work *w, const struct merge *m)
{
	struct strings unknown = { 0 }, found = { 0 };

	for (uint32_t i = 0; i < m->absent.count; i++)
		if (seed_find(&w->record, m->absent.v[i])->origin == 0)
			*array_push(&unknown, w->a) = m->absent.v[i];
	if (lacks_only_old_additions(w, m))
		found = unknown;
	else if (unknown.count > 0)
		found = w->p->site.find_deleted(w->p->site.ctx, w->s->b->path,
						&unknown, MERGE_RESOLVED_MAX);
	w->notes.deleted = found;
	return found.count > 0;
}

/* Returns whether the merge would overwrite only what this checkout has
 * fetched. The user has then seen the node's version, and edited it. */
static bool
replaces_only_fetched(struct seed_work *w, const struct merge *m)
{
	struct merge probe = { 0 };

	for (uint32_t i = 0; i < m->items.count; i++) {
		const struct merge_item *x = &m->items.v[i];

		if (x->is_replaced && x->step != MERGE_NOTHING)
			*array_push(&probe.items, w->a) = (struct merge_item){
				x->path,
				.next = seed_find(&w->fetched, x->path),
				.is_asked = true
			};
	}
	if (ask_all(w, &probe) < 0)
		return false;
	for (uint32_t i = 0; i < probe.items.count; i++)
		if (probe.items.v[i].next == NULL ||
		    (probe.items.v[i].seen & SEEN_AS_NEXT) == 0)
			return false;
	return true;
}

/* Decides the conflicts for the client, if the user wants that. */
static int
replace_conflicts(struct seed_work *w, struct merge *m)
{
	const struct strings *choices = &w->p->site.choices;
	const bool is_chosen = strings_has(choices, SITE_REPLACE_CONFLICTS);
	const struct parcel_notes before = w->notes;
	struct merge with;

	if (m->conflicts.count == 0 ||
	    m->conflicts.count > MERGE_RESOLVED_MAX ||
	    strings_has(choices, SITE_KEEP_CONFLICTS) ||
	    (!is_chosen &&
	     (w->fetched.files.count == 0 || w->p->site.may_skip_files)))
		return 0;
	w->notes.replaced = m->conflicts;
	w->notes.choice++;
	if (foresee(w, &with) == 0 && with.conflicts.count == 0 &&
	    (is_chosen || replaces_only_fetched(w, &with)))
		*m = with;
	else
		w->notes = before;
	return w->asks == ASKS ? 0 : -EIO;
}

/* Completes the notes, with which the node reaches the same decisions. */
static void
note_merge(struct seed_work *w, const struct merge *m)
{
	const struct strings users = binds_seed_users(w->p, w->s->b);
	struct parcel_notes *n = &w->notes;

	n->resolved = m->notes.resolved;
	n->is_partial = m->withheld.count > 0;
	if (w->record.files.count > 0 &&
	    (m->step_count > 0 || m->items.v[0].has_edits)) {
		n->serial++;
		n->bystanders = w->p->site.is_selective
					? seed_bystanders(&w->record.notes,
							  &users, w->a)
					: (struct strings){ 0 };
	} else {
		n->deleted = w->record.notes.deleted;
	}
	/* An unchanged seed of an earlier release must keep its bytes. */
	n->is_project |= m->notes.is_project && n->serial > 0;
}

/* If the node stops answering, w->asks says so. */
static int
check_merge(struct seed_work *w)
{
	struct merge m;

	w->notes.deleted = (struct strings){ 0 };
	if (foresee(w, &m) < 0 ||
	    (add_deletions(w, &m) && foresee(w, &m) < 0) ||
	    replace_conflicts(w, &m) < 0)
		return 0;
	/* Otherwise the note stays, so that the seed keeps its bytes. */
	if (m.items.v[0].loses_files)
		w->notes.checkout = 0;
	if (m.conflicts.count > 0) {
		const struct strings conflicts = m.conflicts;
		const bool is_resolved = merge_resolve(&m, w->a);

		w->notes.has_conflict =
			!is_resolved ||
			!strings_has(&w->p->site.choices, SITE_KEEP_CONFLICTS);
		if (w->notes.has_conflict)
			return report_conflicts(w, &conflicts, is_resolved);
	}
	note_merge(w, &m);
	w->files.added = merge_additions(&m, ADDED_MAX, w->a);
	report_steps(w, &m);
	return 0;
}

static int
check_arrival(struct seed_work *w)
{
	const struct bind *b = w->s->b;
	const int r = w->asks == ASKS ? check_merge(w) : 0;

	if (w->notes.choice == w->record.notes.choice &&
	    (!strings_equal(&w->notes.kept, &w->record.notes.kept) ||
	     !strings_equal(&w->notes.resolved, &w->record.notes.resolved))) {
		w->notes.choice++;
		w->notes.replaced = (struct strings){ 0 };
	}
	if (r < 0 || w->asks != ASKS_FAILED)
		return r;
	w->notes.checkout = 0;
	if (w->p->site.choices.count == 0 &&
	    !(w->p->site.stops_at_conflicts && binds_have_seed(w->p, b) &&
	      !w->p->site.may_skip_files)) {
		convert_notice(w->p->c, &b->place,
			       "cannot check yet whether your changes to %s "
			       "conflict with the deployed files; they are "
			       "applied only if they do not: %s",
			       b->shown, w->failure.msg);
		return 0;
	}
	(void)cursor_fail(&b->place, w->p->c->e,
			  "%s cannot be compared with the cluster's files, so "
			  "nothing was deployed: %s",
			  b->shown, w->failure.msg);
	return -EPERM;
}

/* ---- the seed ------------------------------------------------------------ */

/*
 * Fails if the client has a large copy of data that the volume has got
 * otherwise, as from the folder that it was before. Such a volume has no
 * record, but files of the same names. So gigabytes need not be read at each
 * deployment.
 */
static int
check_not_original(struct seed_work *w, struct err *why)
{
	struct seed_answer got = { 0 };
	struct parcel names = { 0 };

	if (!is_volume(w->s) || !w->files.is_large || w->asks == ASKS_NOBODY ||
	    w->record.files.count > 0 || binds_have_seed(w->p, w->s->b) ||
	    w->s->f->claims.count == 0 || w->fetched.files.count > 0 ||
	    strings_has(&w->p->site.choices, SITE_REPLACE_CONFLICTS))
		return 0;
	for (uint32_t i = 0;
	     i < w->files.files.count && i < PARCEL_SMALL_FILES_MAX; i++) {
		struct parcel_file *f = array_push(&names.files, w->a);

		*f = w->files.files.v[i];
		f->size = 0;
	}
	if (w->asks == ASKS_FAILED ||
	    seeds_compare(w->p, w->s, &names, &got, &w->failure) < 0)
		return err_set(why, -EIO,
			       "it cannot be compared with its volume (%s)",
			       w->failure.msg);
	return got.conflict == NULL
		       ? 0
		       : err_set(why, -EEXIST,
				 "the cluster has its own version of these "
				 "files");
}

/* A volume that gets a folder's data takes its first seed for deployed, because
 * it has no record. So that seed must not have edits that the folder lacks. */
static int
check_carried(const struct seed_work *w)
{
	const char *path = w->s->carried_from;
	const struct seeding from = { w->s->b, path, home_folder_at(w->p, path),
				      .may_exist = true };
	struct seed_work folder = { w->p, &from, .a = w->a };
	struct strings edited = { 0 };

	if (from.f == NULL || w->p->site.may_skip_files ||
	    !binds_have_seed(w->p, w->s->b))
		return 0;
	ask_record(&folder);
	for (uint32_t i = 0;
	     folder.record.files.count > 0 && i < w->files.files.count; i++) {
		const struct parcel_file f =
			seed_digest(&w->files.files.v[i], w->a);

		if (f.kind != PARCEL_FOLDER &&
		    !seed_same(&f, seed_find(&folder.record, f.path)))
			*array_push(&edited, w->a) = f.path;
	}
	if (edited.count == 0)
		return 0;
	(void)cursor_fail(
		&w->s->b->place, w->p->c->e,
		"nothing was deployed, because %s cannot be updated while %s "
		"becomes a volume: "
		"deploy your changes first, with the earlier " PROTECT_KEY,
		named(w, &edited), w->s->b->shown);
	return -EPERM;
}

static bool
is_first_copy(const struct seed_work *w)
{
	if (w->record.files.count > 0)
		return false;
	if (w->s->f == NULL && !is_volume(w->s) &&
	    binds_have_seed(w->p, w->s->b))
		return false; /* its record may be on any node */
	return w->asks == ASKS_NOBODY || (w->asks == ASKS && !w->has_files);
}

/* Without a record, a repository that is left out might be deleted. */
static int
gather(struct seed_work *w, struct err *why)
{
	const struct bind *b = w->s->b;
	const bool has_record = w->record.files.count > 0;
	struct site_filter filter =
		binds_filter(w->p, b, has_record ? &w->record : NULL);

	filter.is_exact = true;
	filter.wants_origins = true;
	if (w->has_files) {
		w->fetched = w->p->site.read_fetched(w->p->site.ctx, b->path);
		filter.fetched = &w->fetched;
	}
	for (uint32_t i = 0; i < w->notes.kept.count; i++)
		strings_add(&filter.emptied, w->a, w->notes.kept.v[i]);
	if (w->p->site.gather(w->p->site.ctx, b->path, &filter, &w->files,
			      why) < 0)
		return -EINVAL;
	w->files.is_seed = true;
	if (!is_first_copy(w))
		seed_inherit(&w->files, &w->record);
	seed_inherit_origins(&w->files, &w->record, w->a);
	if (!has_record) {
		w->notes.must_arrive = w->s->carried_from == NULL;
		w->notes.uid = w->files.notes.uid;
		w->notes.gid = w->files.notes.gid;
	}
	w->files.notes =
		(struct parcel_notes){ 0 }; /* not in an image's index */
	return 0;
}

int
seeds_deliver(struct project *p, const struct seeding *s, struct err *why)
{
	struct seed_work w = { p, s, .a = p->c->a };
	int r;

	if (binds_attach(p, s->b, AS_SEED))
		return 0;
	ask_record(&w);
	read_choices(&w);
	r = gather(&w, why) ?: check_not_original(&w, why);
	if (r < 0)
		return r;
	if (binds_prepare(p, s->b, AS_SEED, &w.files, why) < 0)
		return -EINVAL;
	r = check_carried(&w) ?: check_arrival(&w);
	w.files.notes = w.notes;
	return r ?: binds_add(p, s->b, AS_SEED, &w.files, why);
}
