/* move_back.c - swarm stack rm --to-docker; see docker.h. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/tree.h"
#include "core/model/stack/protect.h"

static bool
is_used_by(const json_t *row, const json_t *services)
{
	const json_t *users = tree_get(row, "Services");

	for (size_t i = 0; i < json_array_size(users); i++)
		for (size_t k = 0; k < json_array_size(services); k++)
			if (str_eq(json_string_value(json_array_get(users, i)),
				   tree_str(json_array_get(services, k),
					    "Spec.Name")))
				return true;
	return false;
}

/* Returns the volume or path that Docker's container has at a target, or NULL.
 */
static const char *
mounted_at(const struct member *c, const char *target)
{
	const json_t *all = tree_get(c->json, "Mounts");

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *it = json_array_get(all, i);

		if (str_eq(tree_str(it, "Destination"), target))
			return str_or(tree_str(it, "Name"),
				      tree_str(it, "Source"));
	}
	return NULL;
}

/* A mount may have got another source. Docker's container keeps its own. */
static bool
find_counterpart(struct migration *m, const json_t *service, struct pair *x)
{
	const json_t *mounts =
		tree_get(service, "Spec.TaskTemplate.ContainerSpec.Mounts");

	for (size_t i = 0; i < json_array_size(mounts); i++)
		for (uint32_t k = 0; k < m->members.count; k++) {
			const json_t *it = json_array_get(mounts, i);
			const struct member *c = &m->members.v[k];
			const char *theirs =
				mounted_at(c, tree_str(it, "Target"));

			if (theirs == NULL || tree_bool(it, "ReadOnly") ||
			    !str_eq(tree_str(it, "Source"), x->ours) ||
			    !str_eq(tree_str(service, "Spec.Name"), c->service))
				continue;
			x->docker_id = c->docker->id;
			x->theirs = arena_strdup(m->a, theirs);
			return true;
		}
	return false;
}

static void
add_row(struct migration *m, const json_t *row, const json_t *services)
{
	const char *name = arena_strdup(m->a, tree_str(row, "Name"));
	struct pair x = { m->dockers.v[0].id, name,
			  arena_strdup(m->a, tree_str(row, "NodeID")), name,
			  .writes = true };
	bool is_found = false;

	for (size_t i = 0; !is_found && i < json_array_size(services); i++)
		is_found = find_counterpart(m, json_array_get(services, i), &x);
	if (name[0] == '/' && (!is_found || str_eq(x.theirs, name))) {
		fprintf(m->cli->err, "%s stays on %s\n", pair_word(name, m->a),
			cli_clean(m->a, tree_str(row, "Node")));
		return;
	}
	for (uint32_t i = 0; i < m->next.pairs.count; i++)
		if (str_eq(m->next.pairs.v[i].theirs, x.theirs))
			m->next.pairs.v[i].writes = false;
	*array_push(&m->next.pairs, m->a) = x;
}

/* The stack may have got data since the takeover. */
static int
add_newer(struct migration *m, const json_t *services, struct err *e)
{
	json_auto_t *all = NULL;
	const int r = cli_get(m->cli, "/swarm/volumes", &all, e);

	for (int is_folder = 0; is_folder <= 1; is_folder++) {
		const json_t *rows =
			tree_get(all, is_folder ? "Folders" : "Volumes");

		for (size_t i = 0; i < json_array_size(rows); i++) {
			const json_t *row = json_array_get(rows, i);

			if (!pair_exists(&m->next, tree_str(row, "Name")) &&
			    is_used_by(row, services) &&
			    (is_folder ||
			     str_eq(tree_str(row, "Kind"), "plain")))
				add_row(m, row, services);
		}
	}
	return r;
}

/* A volume may have moved. */
static int
find_source(struct migration *m, struct pair *x, struct err *e)
{
	struct migration_message look = { .kind = MIGRATION_LOOK };
	json_auto_t *row = NULL;
	int r = ours_find(m, x, NULL, &row, e);

	if (row != NULL)
		x->node_id = arena_strdup(m->a, tree_str(row, "NodeID"));
	r = r ?: link_node(m, x, LINK_READS, &x->from, e);
	r = r ?: link_ask(m, &x->from, &look, e);
	x->is_file = look.facts.is_file;
	if (r == 0 && !look.facts.exists)
		r = err_set(e, -ENOENT, "%s does not have it", x->from.whose);
	return r;
}

static int
open_pair(struct migration *m, struct pair *x, struct err *e)
{
	struct migration_message look = { .kind = MIGRATION_LOOK };
	struct docker *d = survey_docker(m, x->docker_id);
	int r;

	if (d == NULL)
		return err_set(
			e, -EHOSTUNREACH,
			"it came from Docker on %s: list that host as well",
			str_or(strchr(str_or(x->docker_id, ""), '/'),
			       "/another host") +
				1);
	r = survey_check_writers(m, x, e) ?: find_source(m, x, e);
	r = r ?: link_docker(m, d, x->theirs, LINK_WRITES, &x->to, e);
	r = r ?: link_ask(m, &x->to, &look, e);
	if (r == 0 && look.facts.is_fixed)
		return err_set(e, -EBUSY,
			       "%s is a mount point or a link on %s, which "
			       "cannot be replaced by a copy",
			       x->theirs, d->name);
	if (r == 0)
		fprintf(m->cli->err, "Docker's %s on %s gets %s\n",
			pair_word(x->theirs, m->a), cli_clean(m->a, d->name),
			pair_word(x->ours, m->a));
	return r;
}

static int
copy_back(struct migration *m, const json_t *services, struct err *e)
{
	int r = add_newer(m, services, e);

	for (uint32_t i = 0; r == 0 && i < m->next.pairs.count; i++) {
		struct pair *x = &m->next.pairs.v[i];

		if (!x->is_same && x->writes && (r = open_pair(m, x, e)) < 0)
			return err_wrap(e, r, "cannot copy %s back to Docker",
					pair_word(x->ours, m->a));
	}
	m->next.phase = PHASE_MOVED;
	r = r ?: copy_ahead(m, e) ?: record_store(m, e);
	if (r < 0)
		return r;
	r = json_array_size(services) > 0 ? ours_remove_stack(m, e) : 0;
	r = r ?: copy_rest(m, e) ?: copy_commit(m, e);
	m->next.phase = PHASE_RETURNED;
	r = r ?: record_store(m, e);
	copy_close(m);
	return r < 0 ? err_wrap(e, r,
				"%s is down, and its data is still here; "
				"repeat the command, or deploy it again",
				m->stack)
		     : 0;
}

static int
start_docker(struct migration *m, struct err *e)
{
	int r;

	fprintf(m->cli->err, "Starting %s in Docker\n", m->stack);
	r = project_start(m, &m->next, e);
	ours_set_aside(m, &m->next);
	if (r == 0 && m->next.stopped.count == 0)
		r = err_set(e, -ENOENT,
			    "Docker has no containers of %s: start them with "
			    "Docker's own commands",
			    m->stack);
	if (r == 0 || r == -ENOENT) /* a record that stays only starts them */
		(void)record_remove(m, &(struct err){ 0 });
	r = r ?: project_check(m, &m->next, e);
	return r < 0 ? err_wrap(e, r, "the data is back in Docker") : 0;
}

/* Docker would get the folder from before it became a volume. */
static int
check_paths(const json_t *services, struct err *e)
{
	for (size_t i = 0; i < json_array_size(services); i++) {
		const json_t *all =
			tree_get(json_array_get(services, i),
				 "Spec.TaskTemplate.ContainerSpec.Mounts");

		for (size_t k = 0; k < json_array_size(all); k++) {
			const json_t *m = json_array_get(all, k);

			if (tree_bool(m, "VolumeOptions.NoCopy") &&
			    path_volume_kind(tree_str(m, "Source")) != 0)
				return err_set(e, -EBUSY,
					       "a bind mount of the project is "
					       "stored in volume %s: first "
					       "deploy with \"" PROTECT_KEY
					       ": false\"",
					       tree_str(m, "Source"));
		}
	}
	return 0;
}

static int
give(struct migration *m, const char *hosts, struct err *e)
{
	json_auto_t *services = NULL;
	const char *filters;
	bool has_run = false;
	int r = cli_filters(
		m->cli, stack_filters(m->cli, &(struct strings){ 0 }, m->stack),
		&filters, e);

	r = r ?: survey_begin(m, hosts, e);
	r = r ?: rescue_start(m, e);
	r = r
		    ?: cli_get(m->cli,
			       cli_path(m->cli, "/services",
					&(struct params){ .filters = filters }),
			       &services, e);
	r = r ?: check_paths(services, e);
	r = r ?: ours_has_run(m, &m->found, &has_run, e);
	has_run |= json_array_size(services) > 0;
	if (r < 0)
		return r;
	if (!has_run && m->found.phase == 0)
		return err_set(e, -ENOENT,
			       "there is no stack %s, and Docker on %s has no "
			       "record of migrating it",
			       m->stack, m->dockers.v[0].name);
	if (!has_run && m->found.phase == PHASE_COPYING)
		return rescue_undo(m, STEP_COPIED, e);
	if (has_run && survey_running(m) != NULL)
		return err_set(e, -EBUSY,
			       "Docker runs %s, whose data would be replaced: "
			       "stop it first",
			       survey_running(m));
	m->next = m->found;
	if (m->found.phase == 0)
		project_note_all(m);
	return (has_run ? copy_back(m, services, e) : 0) ?: start_docker(m, e);
}

int
docker_move_back(struct cli *cli, const char *name, const char *hosts)
{
	struct arena a = { 0 };
	struct migration m = { cli, NULL, &a, .stack = name };
	struct err e;
	const int r = stack_check_name(name, &e) ?: give(&m, hosts, &e);
	const int rc = r < 0 ? cli_fail_err(cli, &e) : CLI_OK;

	rescue_end(&m);
	survey_end(&m);
	arena_fini(&a);
	return rc;
}
