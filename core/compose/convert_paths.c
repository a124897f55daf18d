/*
 * convert_paths.c - in a protected stack, each outermost path of the project
 * that a service writes to is a volume (core/model/stack/protect.h).
 *
 * The leader carries the data between a folder and its volume only while a
 * deployed service mounts it (core/point/carry.c). A single file can be
 * uploaded from its own host. All other paths keep the form that has their
 * data.
 */
#include <string.h>
#include <errno.h>

#include "core/base/str.h"
#include "core/compose/home.h"
#include "core/model/naming.h"
#include "core/codec/strings.h"

/* A path with all mounts within it. */
struct tree {
	struct bind top;
	enum path_kind kind;
	const struct site_folder *volume; /* that has its data, or NULL */
	const struct bind *inner;	  /* has a volume of its own; or NULL */
	bool is_written, is_global;
	bool runs_as_folder, runs_as_volume;
	const char
		*folder; /* with runs_as_folder: the top's path on its node */
};

static bool
is_file(const struct project *p, const char *tail)
{
	const char *path = arena_printf(p->c->a, "%s%s", p->folder, tail);

	return p->site.look(p->site.ctx, path) != SIGHT_MISSING &&
	       !p->site.is_folder(p->site.ctx, path);
}

static const struct site_folder *
volume_named(const struct project *p, const char *name)
{
	const struct site_folder *found = NULL;

	for (uint32_t i = 0; i < p->site.volumes.count; i++) {
		const struct site_folder *f = &p->site.volumes.v[i];

		if (str_eq(f->path, name) && f->claims.count > 0)
			return f;
		if (str_eq(f->path, name) && !str_empty(f->node_id))
			found = f;
	}
	return found;
}

/* Returns the volume that the stack's services have used for a tail, or NULL. A
 * file that was missing at first was given a folder, which the file now
 * replaces. */
static const struct site_folder *
volume_for(const struct project *p, const char *tail)
{
	for (enum path_kind k = PATH_FILE; k >= PATH_FOLDER; k--) {
		const struct site_folder *f =
			volume_named(p, path_volume_name(p->c->stack->name,
							 tail, k, p->c->a));

		if (f != NULL && f->claims.count > 0 &&
		    (k == PATH_FILE || !is_file(p, tail)))
			return f;
	}
	return NULL;
}

static bool
is_within(const struct bind *b, const char *tail)
{
	return home_contains(b) && path_is_within(b->tail, tail);
}

/* The mount of the outermost path may be gone, or behind a profile. */
static const char *
outermost(const struct project *p, const struct bind *b)
{
	for (size_t len = 0; b->tail[len] != '\0';
	     len += 1 + strcspn(b->tail + len + 1, "/")) {
		const char *tail = arena_strndup(p->c->a, b->tail, len);

		if (volume_for(p, tail) != NULL)
			return tail;
		for (uint32_t i = 0; i < p->binds.count; i++)
			if (p->binds.v[i].is_data &&
			    home_contains(&p->binds.v[i]) &&
			    str_eq(p->binds.v[i].tail, tail))
				return tail;
	}
	return b->tail;
}

static const char *
without_end(const char *path, const char *end, struct arena *a)
{
	return str_ends(path, end)
		       ? arena_strndup(a, path, strlen(path) - strlen(end))
		       : path;
}

static void
add_mount(const struct bind *b, struct tree *to, struct arena *a)
{
	const struct container_spec *c = b->old ? b->old->task.container : NULL;

	to->is_written |= !b->m->read_only;
	to->is_global |= mode_is_per_node(mode_of(b->s));
	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++) {
		const struct mount *had = &c->mounts.v[i];

		if (!str_eq(had->target, b->m->target))
			continue;
		to->runs_as_folder |= had->type == MOUNT_BIND;
		to->runs_as_volume |= path_volume_mounted(had) != 0;
		if (had->type == MOUNT_BIND)
			to->folder =
				without_end(str_or(had->source, ""),
					    b->tail + strlen(to->top.tail), a);
	}
}

static struct tree
tree_of(const struct project *p, const struct bind *b)
{
	const char *tail = outermost(p, b);
	struct tree t = { *b, PATH_FOLDER, .volume = volume_for(p, tail) };

	t.top.tail = tail;
	t.top.path = arena_printf(p->c->a, "%s%s", p->folder, tail);
	t.top.shown = arena_printf(p->c->a, ".%s", tail);
	if (t.volume != NULL)
		t.kind = path_volume_kind(t.volume->path);
	else if (is_file(p, tail))
		t.kind = PATH_FILE;
	for (uint32_t i = 0; i < p->binds.count; i++) {
		const struct bind *x = &p->binds.v[i];

		if (!is_within(x, tail))
			continue;
		add_mount(x, &t, p->c->a);
		if (!str_eq(x->tail, tail) && volume_for(p, x->tail) != NULL)
			t.inner = x;
	}
	return t;
}

/* ---- folder or volume ---------------------------------------------------- */

static bool
stays(const struct project *p, const struct tree *t, const char *why)
{
	convert_notice(p->c, &t->top.place,
		       "%s stays on one host, without a standby, because %s",
		       t->top.shown, why);
	return false;
}

static bool
may_have_written(const struct project *p, const struct tree *t,
		 int64_t mtime_ns)
{
	for (uint32_t i = 0; i < p->site.deployed.count; i++) {
		const struct service *s = &p->site.deployed.v[i];

		if (s->stopped_at == 0 && mtime_ns >= s->head.updated_at &&
		    home_is_mounted(&s->spec, t->folder, true, p->c->a))
			return true;
	}
	return false;
}

/* A client on the file's host reads the very file that the services use, so its
 * upload is the migration. net/cli/stack/moved_files.h notices a later write.
 */
static bool
may_upload_file(const struct project *p, const struct tree *t)
{
	const struct site_folder *f = home_folder_at(p, t->folder);
	const struct site_filter filter = { .is_exact = true };
	struct parcel file;
	struct err why;

	if (f == NULL || !str_eq(f->node_id, p->site.node_id) ||
	    !str_eq(t->folder, t->top.path) || t->volume != NULL)
		return stays(p, t,
			     "it is a single file that is in use: add :ro, or "
			     "mount its directory");
	if (p->site.gather(p->site.ctx, t->top.path, &filter, &file, &why) < 0)
		return stays(p, t, why.msg);
	if (file.is_large)
		return stays(p, t,
			     "it is a single file of more than 500 kB that is "
			     "in use: mount its directory");
	return !may_have_written(p, t, file.files.v[0].mtime_ns) ||
	       stays(p, t,
		     "it has changed while it was in use: stop its services, "
		     "and deploy again");
}

/* If its files cannot be sent, only a user's change of the level ends the use
 * of a folder. */
static bool
may_begin(const struct project *p, const struct tree *t)
{
	const enum sight sight = p->site.look(p->site.ctx, t->top.path);
	const struct site_filter filter = binds_filter(p, &t->top, NULL);
	struct parcel files;
	struct err why;

	if (!t->is_written || t->is_global || sight == SIGHT_SHARED ||
	    p->site.copies_folders)
		return false;
	if (t->runs_as_folder && t->kind == PATH_FILE)
		return may_upload_file(p, t);
	if (sight != SIGHT_FILLED ||
	    (str_empty(p->site.node_id) && !t->runs_as_folder) ||
	    (t->runs_as_folder && p->level != p->deployed_level))
		return true;
	return (p->site.gather(p->site.ctx, t->top.path, &filter, &files,
			       &why) == 0 &&
		binds_check_room(p, &files, &why) == 0) ||
	       stays(p, t, why.msg);
}

static bool
is_to_be_volume(const struct project *p, const struct tree *t)
{
	const bool is_protected =
		behavior_in(p->c->reading->meaning, p->level >= PROTECT_ON,
			    BEHAVIOR_PATHS_BECOME_VOLUMES);
	const struct site_folder *left;

	if (t->runs_as_volume)
		return is_protected || p->has_real_paths || !p->as_compose ||
		       t->kind == PATH_FILE;
	if (t->runs_as_folder)
		return is_protected && may_begin(p, t);
	left = home_left_for(p, &t->top);
	if (t->volume != NULL &&
	    (left == NULL || left->claimed_at < t->volume->claimed_at))
		return true;
	if (left != NULL && is_protected && t->is_written)
		return stays(p, t,
			     "it contains existing data: deploy once more to "
			     "convert it to a volume");
	return is_protected && may_begin(p, t);
}

/* ---- the mounts ---------------------------------------------------------- */

/* Each service has the whole seed, since any of them may start first. A one-off
 * task may have written to a volume that no service has used yet. */
static int
use_volume(struct project *p, const struct tree *t, const struct bind *b)
{
	struct convert *c = p->c;
	const char *part = b->tail + strlen(t->top.tail);
	const char *name =
		path_volume_name(c->stack->name, t->top.tail, t->kind, c->a);
	struct volume_options *o = arena_alloc(c->a, sizeof(*o));
	struct bind whole = t->top;
	const struct site_folder *f = t->volume ?: volume_named(p, name);
	const bool is_carried = t->runs_as_folder && t->kind == PATH_FOLDER;
	const struct seeding seeding = { &whole, name, f,
					 f != NULL && !is_carried,
					 is_carried ? t->folder : NULL };
	struct err why;
	int r;

	o->no_copy = true;
	o->subpath = t->kind == PATH_FILE ? PATH_VOLUME_FILE
		     : *part != '\0'	  ? part + 1
					  : NULL;
	convert_label(c, &o->labels);
	*b->m = (struct mount){ MOUNT_VOLUME, name, b->m->target,
				.read_only = b->m->read_only, .volume = o };
	whole.s = b->s;
	whole.m = b->m;
	if (f == NULL && !is_carried && !t->runs_as_volume)
		convert_notice(c, &whole.place,
			       "%s is stored in the cluster, as a volume",
			       whole.shown);
	if (p->site.look(p->site.ctx, whole.path) < SIGHT_FILLED &&
	    !seeds_carry_mode(p, &seeding))
		return 0;
	r = seeds_deliver(p, &seeding, &why);
	if (r == 0 || r == -EPERM)
		return r;
	if (t->runs_as_folder && !is_carried)
		return binds_refuse(p, &whole, why.msg);
	if (r != -EEXIST && !t->runs_as_folder && !p->site.may_skip_files &&
	    (t->volume == NULL || r == -EIO || binds_have_seed(p, &whole)))
		return binds_refuse(p, &whole, why.msg);
	if (!t->runs_as_folder)
		convert_notice(c, &whole.place,
			       "%s is not copied, because %s; the service uses "
			       "its volume as it is",
			       whole.shown, why.msg);
	return 0;
}

static int
convert_tree(struct project *p, const struct tree *t)
{
	if (t->inner != NULL && t->volume == NULL)
		return cursor_fail(
			&t->top.place, p->c->e,
			"a mount of %s would not contain the data of %s, which "
			"is a separate volume: mount that path instead",
			t->top.shown, t->inner->shown);
	if (!is_to_be_volume(p, t))
		return 0;
	for (uint32_t i = 0; i < p->binds.count; i++)
		if (is_within(&p->binds.v[i], t->top.tail) &&
		    use_volume(p, t, &p->binds.v[i]) < 0)
			return -EINVAL;
	return 0;
}

bool
paths_have_volume(const struct project *p)
{
	for (uint32_t i = 0; i < p->binds.count; i++)
		if (home_contains(&p->binds.v[i]) &&
		    volume_for(p, outermost(p, &p->binds.v[i])) != NULL)
			return true;
	return false;
}

int
convert_paths(struct project *p)
{
	struct strings seen = { 0 };
	bool has_volumes =
		p->c->level >= PROTECT_ON || p->c->deployed_level >= PROTECT_ON;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < p->site.volumes.count; i++)
		has_volumes |= p->site.volumes.v[i].claims.count > 0;
	for (uint32_t i = 0; has_volumes && i < p->binds.count; i++) {
		struct tree t;

		if (!home_contains(&p->binds.v[i]) ||
		    strings_has(&seen, outermost(p, &p->binds.v[i])))
			continue;
		t = tree_of(p, &p->binds.v[i]);
		strings_add(&seen, p->c->a, t.top.tail);
		if (convert_tree(p, &t) < 0)
			return -EINVAL;
	}
	for (uint32_t i = 0; i < p->binds.count; i++)
		if (p->binds.v[i].m->type == MOUNT_BIND)
			p->binds.v[kept++] = p->binds.v[i];
	p->binds.count = kept;
	return 0;
}
