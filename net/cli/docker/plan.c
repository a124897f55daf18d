/* plan.c - finds the data that Docker has for each mount of the file; see
 * docker_impl.h. Mounts belong together if they have the same target in the
 * same service. A volume that no container has is found by its name. */
#include <errno.h>
#include <string.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/hostname.h"
#include "core/model/naming.h"
#include "core/model/text.h"
#include "core/protocol/volume.h"
#include "core/protocol/volume/unnamed.h"
#include "exec/os/random.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/tree.h"

struct planning {
	struct migration *m;
	const struct stack_answer *places;
	struct stack_service *s;
	struct docker *docker;
	const char *slot;
	const char *node_id; /* of the slot's data; NULL: not chosen yet */
};

/* ---- nodes --------------------------------------------------------------- */

static const struct stack_place *
place_of(const struct stack_answer *places, const char *service)
{
	static const struct stack_place nowhere;

	for (uint32_t i = 0; i < places->places.count; i++)
		if (str_eq(places->places.v[i].service, service))
			return &places->places.v[i];
	return &nowhere;
}

static int
rank_of(const struct migration *m, const json_t *node, const struct docker *d)
{
	const char *name = tree_str(node, "Description.Hostname");

	if (!str_eq(arch_name(tree_str(node,
				       "Description.Platform.Architecture")),
		    d->arch))
		return 0;
	if (str_eq(tree_str(node, "ID"), m->on))
		return 4;
	if (str_eq(name, d->name))
		return 3;
	return tree_bool(node, "ManagerStatus.Leader") ? 2 : 1;
}

const char *
plan_home(struct migration *m, const struct stack_answer *places,
	  const char *service, const struct docker *d)
{
	const struct strings *all = &place_of(places, service)->nodes;
	const char *found = NULL;
	int best = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		const int rank = rank_of(m, survey_node(m, all->v[i]), d);

		if (rank > best) {
			best = rank;
			found = all->v[i];
		}
	}
	return found;
}

/* ---- one pair ------------------------------------------------------------ */

static const char *
node_for(const struct planning *w, const char *ours)
{
	const struct kvs *labels = &w->s->spec.labels;
	const char *home = kvs_get(labels, LABEL_PROJECT_NODE);
	const char *folder = kvs_get(labels, LABEL_PROJECT_FOLDER);

	if (ours[0] == '/' && !str_empty(folder) &&
	    path_is_within(ours, folder) &&
	    strings_has(&place_of(w->places, w->s->spec.name)->nodes,
			str_or(home, "")))
		return home;
	return w->node_id != NULL
		       ? w->node_id
		       : plan_home(w->m, w->places, w->s->spec.name, w->docker);
}

static int
add_pair(struct planning *w, struct pair x, struct err *e)
{
	struct migration *m = w->m;

	x.docker_id = w->docker->id;
	x.theirs = arena_strdup(m->a, x.theirs);
	x.target = arena_strdup(m->a, x.target);
	x.service = w->s->spec.name;
	x.node_id = node_for(w, x.ours);
	for (uint32_t i = 0; i < m->next.pairs.count; i++) {
		struct pair *had = &m->next.pairs.v[i];

		if (!str_eq(had->ours, x.ours))
			continue;
		if (str_eq(had->docker_id, x.docker_id) &&
		    str_eq(had->theirs, x.theirs)) {
			had->writes |= x.writes;
			w->node_id = had->node_id;
			return 0;
		}
		if (str_eq(had->node_id, x.node_id))
			return err_set(
				e, -EEXIST,
				"%s on %s would get the data of both %s on %s "
				"and %s on %s: give each its own name or node",
				pair_word(x.ours, m->a),
				survey_node_name(m, x.node_id),
				pair_word(had->theirs, m->a),
				survey_docker(m, had->docker_id)->name,
				pair_word(x.theirs, m->a), w->docker->name);
	}
	w->node_id = x.node_id;
	*array_push(&m->next.pairs, m->a) = x;
	return 0;
}

static struct expand_names
names_of(const struct planning *w)
{
	return (struct expand_names){ w->s->id, w->s->spec.name,
				      w->s->spec.labels,
				      .node_hostname = w->docker->name,
				      .task_slot = w->slot };
}

/* Returns the volume or path that has the mount's data, or NULL if that is of
 * the system, or on a file server. */
static const char *
name_of(const struct planning *w, const struct mount *ours)
{
	const struct driver *d = ours->volume ? ours->volume->driver : NULL;
	const struct expand_names names = names_of(w);
	const char *name = ours->source;
	struct arena *a = w->m->a;
	struct err ignored; /* the managers have checked it */

	if (d != NULL && d->options.count > 0)
		name = str_or(kvs_get(&d->options, "device"), "");
	else if (ours->type == MOUNT_VOLUME)
		return expand_text(name, &names, a, &name, &ignored) == 0
			       ? name
			       : NULL;
	name = str_or(path_clean(name, a), "");
	if (!strings_has(&place_of(w->places, w->s->spec.name)->folders, name))
		return NULL;
	return expand_text(name, &names, a, &name, &ignored) == 0 ? name : NULL;
}

/* If the service keeps no such volume, check_pairs() refuses this name
 * if Docker's has files. */
static const char *
unnamed_of(struct planning *w, const char *target)
{
	struct arena *a = w->m->a;
	struct expand_names names;

	if (!behavior_has(&w->s->spec.labels,
			  BEHAVIOR_KEEPS_ANONYMOUS_VOLUMES) ||
	    mode_of(&w->s->spec) != MODE_REPLICATED)
		return arena_printf(a, UNSAVED "%s.%s%s", w->s->spec.name,
				    w->slot, target);
	if (w->s->id == NULL) {
		char *id = arena_alloc(a, ID_LEN + 1);

		id_make(&(uint64_t){ random_u64() }, id);
		w->s->id = id;
	}
	strings_add(&w->s->unnamed, a, arena_strdup(a, target));
	names = names_of(w);
	return unnamed_name(&names, target, a);
}

static int
pair_mount(struct planning *w, const json_t *theirs, struct err *e)
{
	const struct service_spec *s = &w->s->spec;
	const bool is_volume = str_eq(tree_str(theirs, "Type"), "volume");
	const char *target = str_or(
		path_clean(tree_str(theirs, "Destination"), w->m->a), "");
	const struct mount *ours = unnamed_mount_at(s->task.container, target);
	struct pair x = { .theirs = tree_str(theirs,
					     is_volume ? "Name" : "Source"),
			  .target = target,
			  .writes = ours == NULL || !ours->read_only };

	if (!is_volume && !str_eq(tree_str(theirs, "Type"), "bind"))
		return 0;
	if (ours != NULL && !str_empty(ours->source))
		x.ours = name_of(w, ours);
	else if (!tree_bool(theirs, "RW") ||
		 unnamed_is_ephemeral(&s->labels, target) ||
		 (ours != NULL && ours->type != MOUNT_VOLUME))
		return 0;
	else if (is_volume && strlen(x.theirs) == CONTAINER_ID_LEN)
		x.ours = unnamed_of(w, target);
	else
		return err_set(
			e, -EINVAL,
			"Docker's %s writes to %s at %s, which the compose "
			"file does not mount: add the mount, or discard the "
			"data with the label " LABEL_EPHEMERAL "=%s",
			s->name, pair_word(x.theirs, w->m->a), target, target);
	return x.ours == NULL ? 0 : add_pair(w, x, e);
}

/* ---- all pairs ----------------------------------------------------------- */

/* A folder decides the node, so those come first. */
static int
pair_member(struct planning *w, const struct member *c, struct err *e)
{
	const json_t *mounts = tree_get(c->json, "Mounts");
	const char *hostname = tree_str(c->json, "Config.Hostname");
	int r = 0;

	w->docker = c->docker;
	w->slot = arena_strdup(w->m->a, c->slot);
	w->node_id = NULL;
	if (hostname_is_stable(&w->s->spec) && hostname_is_short_id(hostname))
		w->s->hostnames =
			kvs_with(&w->s->hostnames, w->m->a, w->slot, hostname);
	for (int binds = 1; binds >= 0; binds--)
		for (size_t i = 0; r == 0 && i < json_array_size(mounts); i++) {
			const json_t *it = json_array_get(mounts, i);

			if (str_eq(tree_str(it, "Type"), "bind") == binds)
				r = pair_mount(w, it, e);
		}
	return r;
}

/* Returns the folder that the project has on Docker's host, or NULL. */
static const char *
their_folder(const struct planning *w)
{
	const struct migration *m = w->m;

	for (uint32_t i = 0; i < m->members.count; i++) {
		const char *folder =
			survey_label(m->members.v[i].json, "Config.Labels",
				     COMPOSE_PROJECT ".working_dir");

		if (folder != NULL)
			return folder;
	}
	return str_starts(str_or(w->docker->host, "unix:"), "unix:") ? m->folder
								     : NULL;
}

/* Sets the path at which Docker would look for the folder. */
static int
guess_path(const struct planning *w, struct pair *x, struct err *e)
{
	const char *home = kvs_get(&w->s->spec.labels, LABEL_PROJECT_FOLDER);

	if (str_empty(home) || !path_is_within(x->ours, home))
		x->theirs = x->ours;
	else if (their_folder(w) != NULL)
		x->theirs = arena_printf(w->m->a, "%s%s", their_folder(w),
					 x->ours + strlen(home));
	else if (x->writes)
		return err_set(e, -ENOENT,
			       "Docker on %s has no container that shows where "
			       "the folder .%s of %s is: run \"docker compose "
			       "up --no-start\" there",
			       w->docker->name, x->ours + strlen(home),
			       w->m->stack);
	return 0;
}

static int
pair_by_name(struct planning *w, const struct strings *volumes, struct err *e)
{
	const struct container_spec *c = w->s->spec.task.container;
	int r = 0;

	w->slot = "1";
	for (uint32_t i = 0; r == 0 && i < c->mounts.count; i++) {
		const struct mount *it = &c->mounts.v[i];
		struct pair x = { .ours = str_empty(it->source)
						  ? NULL
						  : name_of(w, it),
				  .target = it->target,
				  .writes = !it->read_only,
				  .is_guessed = true };

		if (x.ours == NULL || pair_exists(&w->m->next, x.ours))
			continue;
		if (x.ours[0] == '/')
			r = guess_path(w, &x, e);
		else if (strings_has(volumes, x.ours))
			x.theirs = x.ours;
		if (x.theirs != NULL)
			r = add_pair(w, x, e);
	}
	return r;
}

int
plan_pairs(struct migration *m, struct stack *s,
	   const struct stack_answer *places, struct err *e)
{
	struct planning w = { m, .places = places };
	struct strings volumes;
	int r = 0;

	for (w.s = s->services.v; w.s < s->services.v + s->services.count;
	     w.s++) {
		if (r == 0 && plan_home(m, places, w.s->spec.name,
					&m->dockers.v[0]) == NULL)
			return err_set(e, -ENOENT,
				       "no active node for %s meets the "
				       "constraints of %s: see \"swarm node "
				       "update --label-add\"",
				       m->dockers.v[0].arch, w.s->spec.name);
		for (uint32_t i = 0; r == 0 && i < m->members.count; i++)
			if (str_eq(m->members.v[i].service, w.s->spec.name))
				r = pair_member(&w, &m->members.v[i], e);
	}
	for (uint32_t i = 0; r == 0 && i < m->dockers.count; i++) {
		w.docker = &m->dockers.v[i];
		r = docker_list(w.docker, WORDS("volume", "ls", "--quiet"),
				m->a, &volumes, e);
		for (uint32_t k = 0; r == 0 && k < s->services.count; k++) {
			w.s = &s->services.v[k];
			w.node_id = NULL;
			r = pair_by_name(&w, &volumes, e);
		}
	}
	return r;
}
