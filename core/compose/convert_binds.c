/*
 * convert_binds.c - the bind mounts whose source is a path of the project.
 *
 * Paths that a service writes to are at the project's home (home.h), from
 * wherever the stack is deployed. The client's files go there as a seed
 * (core/protocol/volume/seed.h). A path that is only read travels as a parcel
 * if its tasks may run on another host than the client's.
 */
#include <errno.h>
#include <string.h>

#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/compose/home.h"
#include "core/compose/path.h"
#include "core/model/naming.h"
#include "core/protocol/overview.h"
#include "core/protocol/volume/protection.h"
#include "core/protocol/volume/seed.h"
#include "core/protocol/volume/untie.h"

static bool
has_mount(const struct service_spec *s, enum mount_type type)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (c->mounts.v[i].type == (int)type &&
		    !str_empty(c->mounts.v[i].source))
			return true;
	return false;
}

static bool
has_standby(const struct service_spec *s)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (c->mounts.v[i].volume != NULL &&
		    protection_of(&c->mounts.v[i].volume->labels).standbys > 0)
			return true;
	return false;
}

/* Returns the deployed bind mount with this source and target, or NULL. */
static const struct mount *
old_mount(const struct bind *b)
{
	const struct container_spec *c = b->old ? b->old->task.container : NULL;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].source, b->m->source) &&
		    str_eq(c->mounts.v[i].target, b->m->target))
			return &c->mounts.v[i];
	return NULL;
}

/* A path that has files on the client is never created as an empty folder. A
 * service that runs keeps what it has, or its first files would replace it. */
static void
require(const struct bind *b)
{
	const struct mount *old = old_mount(b);

	if (b->m->bind != NULL &&
	    (old == NULL || old->bind == NULL || !old->bind->create_mountpoint))
		b->m->bind->create_mountpoint = false;
}

/* ---- parcels ------------------------------------------------------------- */

static bool
writes_to_home(const struct project *p, const struct service_spec *s)
{
	for (uint32_t i = 0; i < p->binds.count; i++)
		if (p->binds.v[i].s == s && home_contains(&p->binds.v[i]) &&
		    !p->binds.v[i].m->read_only)
			return true;
	return false;
}

/* Returns whether a task may run where the client's files are not. A deployed
 * service may have its volumes there. */
static bool
may_run_elsewhere(const struct project *p, const struct bind *b)
{
	const struct placement *where = b->s->task.placement;
	bool several = mode_is_per_node(mode_of(b->s)) ||
		       service_replicas(b->s) > 1 || has_standby(b->s);

	if (!home_is_here(p) || p->level >= PROTECT_ON)
		return true;
	if (!p->as_compose)
		return several;
	if (where != NULL && where->constraints.count > 0)
		return true;
	if (writes_to_home(p, b->s))
		return mode_is_per_node(mode_of(b->s));
	return several ||
	       (b->old != NULL && has_mount(b->old, MOUNT_VOLUME) &&
		b->former == NULL &&
		!home_is_mounted(b->old, p->home_folder, false, p->c->a));
}

static bool
runs_once(const struct service_spec *s)
{
	return mode_is_job(mode_of(s)) ||
	       restart_condition_of(&s->task) == RESTART_NONE;
}

/* A stack file's service that runs with the bind mount keeps it. A job's files
 * are always uploaded, so that a change of them runs it again. */
static bool
is_to_travel(const struct project *p, const struct bind *b)
{
	if (b->is_data || b->is_personal ||
	    (!p->as_compose && old_mount(b) != NULL))
		return false;
	if (!binds_has_travelled(p, b, AS_COPY) && !may_run_elsewhere(p, b) &&
	    !(p->as_compose && runs_once(b->s)))
		return false;
	return p->site.look(p->site.ctx, b->path) == SIGHT_FILLED ||
	       (p->site.look(p->site.ctx, b->path) == SIGHT_SHARED &&
		!home_is_here(p));
}

/* ---- paths at the home --------------------------------------------------- */

static struct seeding
seeding_of(const struct project *p, const struct bind *b)
{
	const char *path = b->m->source;
	const struct site_folder *f = home_folder_at(p, path);

	return (struct seeding){ b, path, f,
				 f != NULL ||
					 path_is_within(path, p->site.projects),
				 NULL };
}

/* Fails like seeds_deliver(). */
static int
add_seed(struct project *p, const struct bind *b, struct err *e)
{
	const struct seeding seeding = seeding_of(p, b);
	int r;

	if (b->is_personal)
		return err_set(e, -EINVAL,
			       "it is outside of the project directory");
	r = seeds_deliver(p, &seeding, e);
	if (r < 0)
		return r;
	if (b->m->bind == NULL)
		b->m->bind = arena_alloc(p->c->a, sizeof(*b->m->bind));
	b->m->bind->create_mountpoint = true;
	if (!binds_has_travelled(p, b, AS_SEED) &&
	    home_folder_at(p, b->m->source) == NULL)
		convert_notice(p->c, &b->place,
			       "%s is copied to %s on the service's node; "
			       "later deployments update each file that no "
			       "container has changed",
			       b->shown, b->m->source);
	return 0;
}

static void
note_not_uploaded(const struct project *p, const struct bind *b,
		  const char *why)
{
	const struct site_folder *f = home_folder_at(p, b->m->source);

	convert_notice(
		p->c, &b->place,
		"%s is not uploaded, because %s; the service %s %s on %s: to "
		"copy it, run \"rsync -a --mkpath %s%s root@%s:%s\"",
		b->shown, why, f != NULL ? "uses" : "waits for", b->m->source,
		f != NULL ? f->node : "a node", home_shell_word(b, p->c->a),
		p->site.is_folder(p->site.ctx, b->path) ? "/" : "",
		f != NULL ? f->node : "HOST",
		shell_word_show(p->c->a, b->m->source));
}

/* A node accepts a new checkout as a replacement for a folder. Its report may
 * be a minute old, so the leader cannot warn about this. */
static void
note_if_replaced(const struct project *p, const struct bind *b)
{
	const struct site_folder *f = home_folder_at(p, b->m->source);
	struct parcel_file top = { "", .kind = PARCEL_FOLDER };
	const struct parcel bare = { .files = { &top, 1 } };
	const struct seeding at = seeding_of(p, b);
	struct seed_answer found = { 0 };
	struct err ignored;

	if (f != NULL && strings_has(&f->users, b->s->name) &&
	    p->site.is_folder(p->site.ctx, f->path) &&
	    seeds_compare(p, &at, &bare, &found, &ignored) == 0 &&
	    found.conflict != NULL && *found.conflict == '\0')
		convert_notice(
			p->c, &b->place,
			"%s was replaced, for example by a new checkout, so "
			"the next task of %s will not see what was written to "
			"the old directory; \"x-protect: true\" keeps data "
			"outside of the checkout",
			b->shown, b->s->name);
}

/* why: the reason that a path which is only read does not travel. */
static int
use_home(struct project *p, const struct bind *b, struct err *why)
{
	const enum sight sight = p->site.look(p->site.ctx, b->path);
	const bool is_here = home_is_here(p);
	struct seeding seeding;
	int r = -EINVAL;

	if (b->is_data || !is_here)
		b->m->source = home_path(p, b);
	if (b->is_recalled && !str_eq(b->m->source, b->path))
		convert_notice(p->c, &b->place,
			       "%s is %s, as before the service was removed",
			       b->shown, b->m->source);
	if (is_here && !b->m->read_only)
		note_if_replaced(p, b);
	seeding = seeding_of(p, b);
	if (sight < SIGHT_FILLED)
		return !is_here && b->is_data &&
				       seeds_carry_mode(p, &seeding) &&
				       add_seed(p, b, why) == -EPERM
			       ? -EINVAL
			       : 0;
	if (is_here && str_eq(b->m->source, b->path)) {
		require(b);
		return 0;
	}
	if (b->is_data && sight == SIGHT_FILLED)
		r = add_seed(p, b, why);
	if (r == 0 || r == -EPERM)
		return r;
	require(b);
	if (b->is_data && !str_eq(b->m->source, b->path) &&
	    (is_here || (b->is_recalled && !str_empty(p->site.node_id))))
		return home_refuse(p, b);
	if (!is_here && sight != SIGHT_SHARED && !p->site.copies_folders)
		note_not_uploaded(p, b, why->msg);
	return 0;
}

/* ---- all mounts ---------------------------------------------------------- */

/* A stack file's path is taken for the same on the nodes. */
static int
use_path(struct project *p, const struct bind *b, struct err *why)
{
	if (p->as_compose)
		return use_home(p, b, why);
	if (!p->site.is_archive)
		return 0;
	return cursor_fail(&b->place, p->c->e,
			   "%s is a path inside the project archive, but is "
			   "not uploaded with the stack, because %s: use a "
			   "named volume or a path on the nodes",
			   b->shown,
			   b->is_data		? "it is mounted without :ro"
			   : is_to_travel(p, b) ? why->msg
						: "it has no files");
}

/* A protected stack is not deployed without its files unless the user allows
 * that. */
static bool
insists(const struct project *p)
{
	return p->level >= PROTECT_ON && !p->site.may_skip_files;
}

/* A fresh checkout does not contain the files that were built. */
static int
check_not_gone(const struct project *p, const struct bind *b)
{
	const char *text = arena_printf(
		p->c->a,
		"%s is missing or empty here, so %s would lose its files at %s",
		b->shown, b->s->name, b->m->target);

	if (p->site.look(p->site.ctx, b->path) >= SIGHT_FILLED)
		return 0;
	if (insists(p))
		return cursor_fail(&b->place, p->c->e,
				   "%s: restore them, or continue with "
				   "--accept " SITE_SKIP_FILES,
				   text);
	convert_notice(p->c, &b->place, "%s", text);
	return 0;
}

/* Returns whether Compose would create the missing path, as a directory. A path
 * outside of the project, or one that the stack has used, may exist on a node.
 */
static bool
is_created(const struct bind *b)
{
	return home_contains(b) && b->former == NULL && b->m->bind != NULL &&
	       b->m->bind->create_mountpoint;
}

/* An empty directory on one host would tie a protected service to that host. */
static bool
travels_empty(const struct project *p, const struct bind *b)
{
	const enum sight sight = p->site.look(p->site.ctx, b->path);

	if (b->is_data || b->is_personal || !p->as_compose ||
	    sight >= SIGHT_FILLED)
		return false;
	return binds_has_travelled(p, b, AS_EMPTY) ||
	       ((sight == SIGHT_EMPTY || is_created(b)) &&
		p->level >= PROTECT_ON && !p->site.copies_folders &&
		!binds_runs_with_folder(b));
}

/* A mount that has become a parcel loses its type. */
static int
decide(struct project *p, const struct bind *b)
{
	const bool had = binds_has_travelled(p, b, AS_COPY);
	struct err why;

	err_set(&why, -EINVAL, "it is outside of the project directory");
	if (had && check_not_gone(p, b) < 0)
		return -EINVAL;
	if (travels_empty(p, b) && binds_deliver(p, b, AS_EMPTY, &why) == 0) {
		b->m->type = 0;
		return 0;
	}
	if (!is_to_travel(p, b))
		return use_path(p, b, &why);
	if (binds_deliver(p, b, AS_COPY, &why) == 0) {
		b->m->type = 0;
		if (!had)
			convert_notice(p->c, &b->place,
				       "%s is copied to the cluster: deploy "
				       "again when it changes",
				       b->shown);
		return 0;
	}
	if (had && !home_is_here(p))
		return cursor_fail(
			&b->place, p->c->e,
			"%s is no longer copied to the cluster, because %s: "
			"add it to the image, or put it on the nodes",
			b->shown, why.msg);
	if (insists(p) && !home_is_here(p) && !binds_runs_with_folder(b) &&
	    p->site.look(p->site.ctx, b->path) == SIGHT_FILLED &&
	    !p->site.copies_folders)
		return binds_refuse(p, b, why.msg);
	if (home_is_here(p))
		convert_notice(p->c, &b->place,
			       "%s is not copied to the cluster, because %s",
			       b->shown, why.msg);
	return use_path(p, b, &why);
}

static void
label(const struct project *p, struct service_spec *s)
{
	if (!p->as_compose || !has_mount(s, MOUNT_BIND))
		return;
	if (p->has_real_paths)
		s->labels = kvs_with(&s->labels, p->c->a, LABEL_PROJECT_PATHS,
				     PROJECT_PATHS_REAL);
	s->labels = kvs_with(&s->labels, p->c->a, LABEL_PROJECT_FOLDER,
			     p->home_folder);
	if (!str_empty(p->home_node))
		s->labels = kvs_with(&s->labels, p->c->a, LABEL_PROJECT_NODE,
				     p->home_node);
}

static void
drop_parcels(struct container_spec *c)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (c->mounts.v[i].type != 0)
			c->mounts.v[kept++] = c->mounts.v[i];
	c->mounts.count = kept;
}

/* Returns false if the path is the same for all clients. written is the mount
 * in the file. */
static bool
locate(const struct project *p, const struct doc *written, struct bind *b)
{
	struct arena *a = p->c->a;
	const char *top = p->folder, *dots = "..";

	if (written->kind == DOC_MAP)
		written = doc_get(written, "source");
	b->is_personal =
		written->anchor == DOC_AT_HOME && !path_is_within(b->path, top);
	if (b->is_personal)
		top = str_or(path_clean(str_or(p->c->in->home, ""), a), "/");
	else if (written->anchor != DOC_AT_FILE &&
		 !path_is_within(b->path, top))
		return false;
	for (; !str_eq(top, "/") && !path_is_within(b->path, top); b->ups++) {
		top = path_clean(arena_printf(a, "%s/..", top), a);
		dots = b->ups > 0 ? arena_printf(a, "%s/..", dots) : dots;
	}
	b->tail = b->path + (str_eq(top, "/") ? 0 : strlen(top));
	b->shown = arena_printf(a, "%s%s",
				b->is_personal ? "~"
				: b->ups > 0   ? dots
					       : ".",
				b->tail);
	return !path_is_given(b->path) && !str_eq(b->path, "/") &&
	       !str_eq(p->folder, "/");
}

static void
add_bind(struct project *p, struct bind b, const struct doc *written)
{
	const struct service_list deployed = { p->site.deployed.v,
					       p->site.deployed.count };
	struct arena *a = p->c->a;

	b.old = deployed_service(&deployed, b.s->name);
	b.path = home_source_of(b.m, a);
	if (b.path != NULL && !untie_names(&b.s->labels, b.m, a) &&
	    locate(p, written, &b))
		*array_push(&p->binds, a) = b;
}

static void
add_binds(struct project *p, const struct cursor *services, uint32_t at)
{
	const struct cursor place = cursor_at(services, at);
	struct service_spec *s = &p->c->stack->services.v[at].spec;
	struct mount *mounts = s->task.container->mounts.v;
	struct cursor all;

	if (fill_get(arena_dup(p->c->a, &place, sizeof(place)), "volumes",
		     &all))
		for (uint32_t i = 0; i < cursor_count(&all); i++)
			add_bind(p, (struct bind){ all, s, .m = &mounts[i] },
				 cursor_at(&all, i).d);
	for (uint32_t i = 0; i < p->generated.count; i++) {
		const struct generated *g = &p->generated.v[i];

		if (g->service == at)
			add_bind(p,
				 (struct bind){ place, s,
						.m = &mounts[g->mount] },
				 g->file);
	}
}

static void
mark_written(struct project *p, const char *path)
{
	for (uint32_t i = 0; i < p->binds.count; i++)
		p->binds.v[i].is_data |=
			path_is_within(p->binds.v[i].path, path) ||
			path_is_within(path, p->binds.v[i].path);
}

/* Other paths than the project's are the nodes', and so may be the client's. */
static void
find_written(struct project *p)
{
	const struct stack *all = p->c->stack;

	for (uint32_t i = 0; i < p->binds.count; i++)
		if (!p->binds.v[i].m->read_only)
			mark_written(p, p->binds.v[i].path);
	for (uint32_t i = 0;
	     i < all->services.count && !str_empty(p->site.node_id); i++) {
		const struct container_spec *c =
			all->services.v[i].spec.task.container;

		for (uint32_t k = 0; k < c->mounts.count; k++) {
			const char *path =
				home_source_of(&c->mounts.v[k], p->c->a);

			if (path != NULL && !c->mounts.v[k].read_only)
				mark_written(p, path);
		}
	}
}

static bool
uses_project_paths(const struct project *p, const struct service_spec *s)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (path_volume_mounted(&c->mounts.v[i]) != 0)
			return true;
	for (uint32_t i = 0; i < p->binds.count; i++) {
		struct bind b = p->binds.v[i];

		b.old = s;
		if (binds_runs_with_folder(&b) ||
		    binds_has_travelled(p, &b, AS_COPY) ||
		    binds_has_travelled(p, &b, AS_EMPTY))
			return true;
	}
	return false;
}

static bool
runs_with_real_paths(const struct project *p)
{
	for (uint32_t i = 0; i < p->site.deployed.count; i++)
		if (str_eq(kvs_get(&p->site.deployed.v[i].spec.labels,
				   LABEL_PROJECT_PATHS),
			   PROJECT_PATHS_REAL))
			return true;
	return false;
}

/* The label of real paths is gone with the last service that mounted one. */
static bool
returns_to_folder(const struct project *p, const struct bind *b)
{
	const struct site_folder *f =
		b->is_data && home_contains(b) ? home_left_for(p, b) : NULL;

	for (uint32_t i = 0; f != NULL && i < p->site.deployed.count; i++)
		if (home_is_mounted(&p->site.deployed.v[i].spec, f->path, false,
				    p->c->a))
			return false;
	return f != NULL && str_eq(f->node_id, p->site.node_id);
}

/* "swarm compose" mounts a new project's own paths if it lives on a host of the
 * cluster. The stack keeps that until its file names a level. */
static bool
has_real_paths(const struct project *p)
{
	bool is_new = true;

	if (p->c->is_level_given || p->c->level < PROTECT_ON)
		return false;
	if (runs_with_real_paths(p))
		return true;
	for (uint32_t i = 0; i < p->site.deployed.count; i++)
		is_new &= !uses_project_paths(p, &p->site.deployed.v[i].spec);
	for (uint32_t i = 0; i < p->binds.count && !is_new; i++)
		is_new = returns_to_folder(p, &p->binds.v[i]);
	return is_new && p->site.mounts_real_paths &&
	       !str_empty(p->site.node_id) && p->binds.count > 0 &&
	       !paths_have_volume(p);
}

/* Fails if a choice names no path of a seed. */
static int
check_choices(const struct project *p)
{
	if (strings_has(&p->site.choices, SITE_KEEP_CONFLICTS) &&
	    strings_has(&p->site.choices, SITE_REPLACE_CONFLICTS))
		return err_set(p->c->e, -EINVAL,
			       "--accept " SITE_KEEP_CONFLICTS
			       " and " SITE_REPLACE_CONFLICTS
			       " contradict each other");
	for (uint32_t i = 0; i < p->site.choices.count; i++) {
		const char *choice = p->site.choices.v[i];

		if (!str_eq(choice, SITE_KEEP_CONFLICTS) &&
		    !str_eq(choice, SITE_REPLACE_CONFLICTS) &&
		    !strings_has(&p->used_choices, choice))
			return err_set(p->c->e, -EINVAL,
				       "--accept %s: this path is not in a "
				       "writable mount whose files are copied "
				       "to the cluster",
				       choice);
	}
	return 0;
}

/* See convert_generated(): the writer may be absent from this deployment. */
static bool
may_mount_content(const struct convert *c, const struct service_spec *s)
{
	const struct container_spec *now = s->task.container;
	const struct service_spec *old =
		c->in->project != NULL
			? deployed_service(&c->in->project->deployed, s->name)
			: NULL;

	return now->secrets.count + now->configs.count > 0 && old != NULL &&
	       old->task.container != NULL &&
	       old->task.container->mounts.count > now->mounts.count;
}

int
convert_binds(struct convert *c)
{
	struct project p = { c, .folder = compose_folder(c->in, c->a),
			     .as_compose = meaning_has(
				     c->reading, BEHAVIOR_HAS_PROJECT_HOME) };
	struct stack *s = c->stack;
	bool any = false;
	struct cursor all;

	for (uint32_t i = 0; i < s->services.count; i++)
		any |= has_mount(&s->services.v[i].spec, MOUNT_BIND) ||
		       (p.as_compose &&
			may_mount_content(c, &s->services.v[i].spec));
	if (c->in->site == NULL || !any || !fill_get(&c->top, "services", &all))
		return 0;
	if (c->in->site(c->in->ctx, s->name, c->a, &p.site, c->e) < 0)
		return -EINVAL;
	convert_generated(&p);
	for (uint32_t i = 0; i < s->services.count; i++)
		add_binds(&p, &all, i);
	find_written(&p);
	p.has_real_paths = has_real_paths(&p);
	p.level = p.has_real_paths ? PROTECT_OFF : c->level;
	p.deployed_level =
		runs_with_real_paths(&p) ? PROTECT_OFF : c->deployed_level;
	if (convert_paths(&p) < 0 || home_find(&p) < 0)
		return -EINVAL;
	for (uint32_t i = 0; i < p.binds.count; i++)
		if (decide(&p, &p.binds.v[i]) < 0)
			return -EINVAL;
	for (uint32_t i = 0; i < s->services.count; i++) {
		drop_parcels(s->services.v[i].spec.task.container);
		label(&p, &s->services.v[i].spec);
	}
	return check_choices(&p);
}
