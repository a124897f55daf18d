/* home.c - see home.h. */
#include "core/compose/home.h"

#include <string.h>

#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/model/naming.h"

const char *
home_shell_word(const struct bind *b, struct arena *a)
{
	const int tilde = *b->shown == '~' ? 1 + (b->shown[1] == '/') : 0;

	return arena_printf(a, "%.*s%s", tilde, b->shown,
			    shell_word_show(a, b->shown + tilde));
}

const char *
home_source_of(const struct mount *m, struct arena *a)
{
	return m->type == MOUNT_BIND && strstr(m->source, "{{") == NULL
		       ? path_clean(m->source, a)
		       : NULL;
}

bool
home_is_mounted(const struct service_spec *s, const char *folder, bool written,
		struct arena *a)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++) {
		const char *path = home_source_of(&c->mounts.v[i], a);

		if (path != NULL && path_is_within(path, folder) &&
		    !(written && c->mounts.v[i].read_only))
			return true;
	}
	return false;
}

static bool
is_client_on(const struct project *p, const char *node_id)
{
	return !str_empty(p->site.node_id) && str_eq(p->site.node_id, node_id);
}

bool
home_is_here(const struct project *p)
{
	return is_client_on(p, p->home_node);
}

const struct site_folder *
home_folder_at(const struct project *p, const char *path)
{
	const struct site_folder *found = NULL;

	for (uint32_t i = 0; i < p->site.folders.count; i++) {
		const struct site_folder *f = &p->site.folders.v[i];

		if (str_eq(f->path, path) &&
		    (found == NULL || f->claimed_at > found->claimed_at))
			found = f;
	}
	return found;
}

static const char *
lasting_folder(const struct project *p)
{
	return arena_printf(p->c->a, "%s/%s", p->site.projects,
			    p->c->stack->name);
}

/* Each stack has its own "..": two of them must not write to one "../data". */
const char *
home_path(const struct project *p, const struct bind *b)
{
	struct arena *a = p->c->a;

	if (home_contains(b))
		return arena_printf(a, "%s%s", p->home_folder, b->tail);
	if (b->former != NULL)
		return b->former;
	if (b->is_personal)
		return b->path;
	if (str_eq(p->home_folder, lasting_folder(p)))
		return arena_printf(a, "%s.up%u%s", p->home_folder, b->ups,
				    b->tail);
	return path_clean(arena_printf(a, "%s/%s", p->home_folder, b->shown),
			  a);
}

int
home_refuse(const struct project *p, const struct bind *b)
{
	const char *path = home_path(p, b);
	const struct site_folder *f = home_folder_at(p, path);

	if (b->is_recalled && f != NULL)
		return cursor_fail(
			&b->place, p->c->e,
			"%s contains files, but the stack's data is in %s on "
			"%s: to keep using that data, move these files away; "
			"to use these files instead, run \"swarm volume "
			"abandon %s --on %s\"",
			b->path, path, f->node, shell_word_show(p->c->a, path),
			f->node);
	return cursor_fail(
		&b->place, p->c->e,
		"%s contains files, but the stack's data is in %s: deploy from "
		"there, or rename that directory to use this one instead",
		b->path, home_contains(b) ? p->home_folder : path);
}

/* ---- the deployed services ----------------------------------------------- */

/* Returns whether a deployed service writes to the home. */
static bool
read_labels(struct project *p)
{
	bool has_data = false;

	for (uint32_t i = 0; i < p->site.deployed.count && !has_data; i++) {
		const struct service_spec *s = &p->site.deployed.v[i].spec;
		const char *folder = kvs_get(&s->labels, LABEL_PROJECT_FOLDER);

		if (str_empty(folder))
			continue;
		p->home_folder = folder;
		p->home_node = kvs_get(&s->labels, LABEL_PROJECT_NODE);
		has_data = home_is_mounted(s, folder, true, p->c->a);
	}
	return has_data;
}

static bool
is_deployed_with(const struct project *p, const char *folder)
{
	for (uint32_t i = 0; i < p->site.deployed.count; i++)
		if (home_is_mounted(&p->site.deployed.v[i].spec, folder, false,
				    p->c->a))
			return true;
	return false;
}

/* Returns whether the client sees that the path was renamed or removed. */
static bool
is_gone(const struct project *p, const char *path)
{
	const struct site_folder *f = home_folder_at(p, path);

	return is_client_on(p, f != NULL ? f->node_id : p->home_node) &&
	       p->site.look(p->site.ctx, path) == SIGHT_MISSING;
}

/* Returns the source that the deployed service has for a path outside of the
 * project's folder, or NULL. */
static const char *
deployed_source(const struct project *p, const struct bind *b)
{
	const struct container_spec *c = b->old ? b->old->task.container : NULL;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++) {
		const char *path = home_source_of(&c->mounts.v[i], p->c->a);

		if (path != NULL && str_ends(path, b->tail) &&
		    str_eq(c->mounts.v[i].target, b->m->target) &&
		    !is_gone(p, path))
			return path;
	}
	return NULL;
}

/* All services that share a path of the client share it on the node. */
static void
set_former(struct project *p, const char *path, const char *former,
	   bool is_recalled)
{
	for (uint32_t i = 0; i < p->binds.count && former != NULL; i++) {
		struct bind *b = &p->binds.v[i];

		if (b->former == NULL && str_eq(b->path, path)) {
			b->former = former;
			b->is_recalled = is_recalled;
		}
	}
}

/* ---- the folders of removed services ------------------------------------- */

/* "shop_old_db" may be a service of the stack "shop_old". */
static bool
is_own_service(const struct project *p, const char *name)
{
	const struct stack *s = p->c->stack;
	const char *prefix = convert_name(p->c, "");

	for (uint32_t i = 0; i < s->services.count; i++)
		if (str_eq(s->services.v[i].spec.name, name))
			return true;
	return str_starts(name, prefix) &&
	       strchr(name + strlen(prefix), '_') == NULL;
}

static bool
is_named_in_full(const struct project *p, const char *path)
{
	const struct stack *s = p->c->stack;

	for (uint32_t i = 0; i < p->binds.count; i++)
		if (str_eq(p->binds.v[i].path, path))
			return false;
	for (uint32_t i = 0; i < s->services.count; i++) {
		const struct container_spec *c =
			s->services.v[i].spec.task.container;

		for (uint32_t k = 0; k < c->mounts.count; k++)
			if (str_eq(home_source_of(&c->mounts.v[k], p->c->a),
				   path))
				return true;
	}
	return false;
}

/* Returns whether the stack has used f, and has no use for it now. */
static bool
was_left(const struct project *p, const struct site_folder *f)
{
	bool was_own = false;

	for (uint32_t i = 0; i < f->users.count; i++)
		if (!is_own_service(p, f->users.v[i]))
			return false;
	for (uint32_t i = 0; i < f->claims.count; i++)
		was_own |= is_own_service(p, f->claims.v[i]);
	return was_own && !is_deployed_with(p, f->path) &&
	       !is_named_in_full(p, f->path) && !is_gone(p, f->path);
}

/* A path without a tail, such as ".", is known by its name. */
static bool
may_have_been(const struct project *p, const struct bind *b, const char *path)
{
	if (*b->tail != '\0')
		return str_ends(path, b->tail) && !str_eq(path, b->tail);
	return str_ends(path, strrchr(b->path, '/')) ||
	       (home_contains(b) &&
		str_eq(strrchr(path, '/') + 1, p->c->stack->name));
}

/* "/srv/shop/db/data" was "./db/data" rather than "./data". */
static bool
fits_best(const struct project *p, const struct bind *b, const char *path)
{
	for (uint32_t i = 0; i < p->binds.count; i++)
		if (may_have_been(p, &p->binds.v[i], path) &&
		    strlen(p->binds.v[i].tail) > strlen(b->tail))
			return false;
	return may_have_been(p, b, path);
}

/* Returns the folder that a removed service had for b, or NULL. */
static const char *
recall(const struct project *p, const struct bind *b)
{
	const struct site_folder *found = NULL;

	for (uint32_t i = 0; i < p->site.folders.count; i++) {
		const struct site_folder *f = &p->site.folders.v[i];

		if (!fits_best(p, b, f->path) || !was_left(p, f))
			continue;
		if (is_client_on(p, f->node_id) && str_eq(f->path, b->path))
			return f->path;
		if (found == NULL || f->claimed_at > found->claimed_at)
			found = f;
	}
	return found != NULL ? found->path : NULL;
}

const struct site_folder *
home_left_for(const struct project *p, const struct bind *b)
{
	for (uint32_t i = 0; i < p->site.deployed.count; i++) {
		const char *home = kvs_get(&p->site.deployed.v[i].spec.labels,
					   LABEL_PROJECT_FOLDER);
		const struct site_folder *f = home_folder_at(
			p, arena_printf(p->c->a, "%s%s", str_or(home, "-"),
					b->tail));

		if (f != NULL && f->claims.count > 0)
			return f;
	}
	return home_folder_at(p, recall(p, b));
}

static void
find_formers(struct project *p, bool has_data)
{
	for (uint32_t i = 0; i < p->binds.count; i++) {
		const struct bind *b = &p->binds.v[i];

		if (!home_contains(b))
			set_former(p, b->path, deployed_source(p, b), false);
	}
	for (uint32_t i = 0; i < p->binds.count; i++) {
		const struct bind *b = &p->binds.v[i];

		if (!b->m->read_only && b->former == NULL &&
		    !(has_data && home_contains(b)))
			set_former(p, b->path, recall(p, b), true);
	}
}

/* Returns whether a former folder shows the home. Only a client on its node can
 * distinguish a removed folder from a disk that is not mounted, so for others
 * the home has no node, and the folder is not recreated. */
static bool
recall_home(struct project *p)
{
	const struct site_folder *last = NULL;

	for (uint32_t i = 0; i < p->binds.count; i++) {
		const struct bind *b = &p->binds.v[i];
		const struct site_folder *f = home_folder_at(p, b->former);

		if (f == NULL || !home_contains(b) ||
		    (last != NULL && last->claimed_at >= f->claimed_at))
			continue;
		last = f;
		p->home_folder = arena_strndup(
			p->c->a, f->path, strlen(f->path) - strlen(b->tail));
		p->home_node = NULL;
	}
	return last != NULL;
}

/* A fresh checkout does not contain the project's data. A folder that has all
 * of it could also be the home, and only the user knows which one is meant. */
static int
check_one_home(const struct project *p)
{
	const struct bind *filled = NULL;

	for (uint32_t i = 0; i < p->binds.count; i++) {
		const struct bind *b = &p->binds.v[i];

		if (!b->is_recalled || str_eq(home_path(p, b), b->path))
			continue;
		if (p->site.look(p->site.ctx, b->path) == SIGHT_MISSING)
			return 0;
		if (p->site.look(p->site.ctx, b->path) >= SIGHT_FILLED)
			filled = b;
	}
	return filled != NULL && !str_empty(p->site.node_id)
		       ? home_refuse(p, filled)
		       : 0;
}

/* ---- the home ------------------------------------------------------------ */

/* Returns whether the client's own folder holds the stack's data. */
static bool
is_used_here(const struct project *p)
{
	for (uint32_t i = 0; i < p->site.folders.count; i++)
		if (is_client_on(p, p->site.folders.v[i].node_id) &&
		    path_is_within(p->site.folders.v[i].path, p->folder))
			return str_eq(p->folder, p->home_folder);
	return false;
}

/* A renamed folder has the data, unlike another checkout. */
static bool
has_files_written(const struct project *p)
{
	for (uint32_t i = 0; i < p->binds.count; i++) {
		const struct bind *b = &p->binds.v[i];

		if (home_contains(b) && !b->m->read_only &&
		    p->site.is_folder(p->site.ctx, b->path) &&
		    p->site.look(p->site.ctx, b->path) >= SIGHT_FILLED)
			return true;
	}
	return false;
}

/* Returns whether the client is missing a path that the home has had. */
static bool
is_missing_data(const struct project *p)
{
	bool has_empty = false;

	for (uint32_t i = 0; i < p->binds.count; i++) {
		const struct bind *b = &p->binds.v[i];

		if (!home_contains(b) || b->m->read_only || b->old == NULL ||
		    !home_is_mounted(b->old,
				     arena_printf(p->c->a, "%s%s",
						  p->home_folder, b->tail),
				     true, p->c->a))
			continue;
		if (p->site.look(p->site.ctx, b->path) == SIGHT_MISSING)
			return true;
		has_empty |= p->site.look(p->site.ctx, b->path) == SIGHT_EMPTY;
	}
	return has_empty && !has_files_written(p);
}

/* On its node, the home follows a folder that was renamed. So does any home
 * that has no data to stay with. */
static bool
starts_over(const struct project *p, bool has_data)
{
	if (p->home_folder == NULL)
		return true;
	if (str_empty(p->home_node))
		return !has_data && !(str_empty(p->site.node_id) &&
				      is_deployed_with(p, p->home_folder));
	return home_is_here(p) &&
	       (!has_data ||
		(p->site.look(p->site.ctx, p->home_folder) == SIGHT_MISSING &&
		 !is_missing_data(p)));
}

int
home_find(struct project *p)
{
	bool has_data = read_labels(p);

	if (p->as_compose)
		find_formers(p, has_data);
	has_data = has_data || recall_home(p);
	if (starts_over(p, has_data)) {
		p->home_folder = p->folder;
		p->home_node = p->site.node_id;
		if (str_empty(p->home_node) &&
		    p->site.look(p->site.ctx, p->folder) != SIGHT_SHARED)
			p->home_folder = lasting_folder(p);
	}
	if (str_empty(p->home_node) && is_used_here(p))
		p->home_node = p->site.node_id;
	return check_one_home(p);
}
