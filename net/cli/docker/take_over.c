/* take_over.c - a deployment with --from-docker; see docker.h. */
#include <errno.h>
#include <poll.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/protocol/socket_scope.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/format.h"
#include "net/cli/tree.h"

#define POLL_MS 50
#define POLLS_MAX 1200

struct taking {
	struct migration m;
	struct stack_files f;
	struct stack_answer trial; /* of a dry run */
	struct buf body;	   /* of the last answer */
	bool dry_run;
};

/* ---- an earlier attempt -------------------------------------------------- */

/* Returns once the tasks of Docker's services run, or a minute has passed. */
static int
await_docker(struct migration *m, struct err *e)
{
	for (unsigned n = 0; n < 60; n++) {
		uint64_t wanted = 0;
		const int r = survey_again(m, e);

		for (size_t i = 0; i < json_array_size(m->services); i++)
			wanted += tree_i64(json_array_get(m->services, i),
					   "Spec.Mode.Replicated.Replicas");
		if (r < 0 || m->members.count >= wanted)
			return r;
		(void)poll(NULL, 0, 1000);
	}
	return 0;
}

/* Only Docker's running project shows everything that it has, so an interrupted
 * attempt is undone first. */
static int
clear_attempt(struct taking *t, struct err *e)
{
	struct migration *m = &t->m;
	bool has_run;
	const int r = ours_has_run(m, &m->found, &has_run, e);

	if (r < 0 || m->found.phase == 0 || has_run || t->dry_run)
		return r;
	return rescue_undo(m,
			   m->found.phase == PHASE_COPYING ? STEP_COPIED
							   : STEP_PLACED,
			   e)
		       ?: await_docker(m, e);
}

/* The command is repeated after its deployment. */
static int
resume(struct taking *t, struct err *e)
{
	struct migration *m = &t->m;

	if (m->found.phase == 0 || survey_running(m) != NULL)
		return err_set(e, -EEXIST,
			       "the stack %s is already running here%s: remove "
			       "it first, or deploy without --from-docker",
			       m->stack,
			       survey_running(m) != NULL ? ", and in Docker"
							 : "");
	fprintf(m->cli->err, "%s has already been migrated\n", m->stack);
	stack_pin_images(m->cli, "changed", &t->f, m->a);
	m->next = m->found;
	return stack_send(m->cli, &t->f, t->dry_run, &t->body, e);
}

/* ---- before the stop ----------------------------------------------------- */

/* A proxy or an agent should see the cluster, also while dockerd runs. */
static void
give_own_socket(struct stack *s, struct arena *a)
{
	for (uint32_t i = 0; i < s->services.count; i++) {
		struct container_spec *c = s->services.v[i].spec.task.container;
		const char *rights = socket_is_mounted_read_only(c)
					     ? SOCKET_LOGS
					     : SOCKET_OWN;

		for (uint32_t k = 0; k < c->mounts.count; k++)
			if (path_is_docker_socket(
				    str_or(c->mounts.v[k].source, "")) &&
			    kvs_get(&c->labels, LABEL_SOCKET) == NULL)
				c->labels = kvs_with(&c->labels, a,
						     LABEL_SOCKET, rights);
	}
}

/* Returns the names of the volumes that get Docker's data, between commas. */
static const char *
filled_volumes(const struct migration *m)
{
	struct strings names = { 0 };

	for (uint32_t i = 0; i < m->next.pairs.count; i++)
		if (m->next.pairs.v[i].ours[0] != '/')
			strings_add(&names, m->a, m->next.pairs.v[i].ours);
	return str_or(stack_join(&names, m->a), "");
}

/* The managers must not report that the filled volumes would begin empty. */
static int
try_deployment(struct taking *t, const char *filled, struct err *e)
{
	struct stack_files trial = t->f;
	struct stack *s = &trial.stack;
	struct arena *a = t->m.a;

	*s = externals_foresee(&t->m, &t->f.stack);
	s->services.v = arena_dup(a, s->services.v,
				  s->services.count * sizeof(*s->services.v));
	for (uint32_t i = 0; i < s->services.count; i++) {
		struct kvs *labels = &s->services.v[i].spec.labels;
		const char *had = kvs_get(labels, LABEL_IGNORE_DOCKER);

		*labels = kvs_with(
			labels, a, LABEL_IGNORE_DOCKER,
			arena_printf(a, "%s,%s", filled, str_or(had, "")));
	}
	return stack_send(t->m.cli, &trial, true, &t->body, e)
		       ?: model_json_read(&stack_answer_type, t->body.p,
					  t->body.len, t->m.a, &t->trial, e);
}

static void
put_neighbours(struct migration *m, const struct member *c, FILE *out)
{
	json_t *networks = tree_get(c->json, "NetworkSettings.Networks"), *it;
	const char *name;

	json_object_foreach(networks, name,
			    it) for (size_t i = 0;
				     i < json_array_size(c->docker->containers);
				     i++)
	{
		const json_t *other = json_array_get(c->docker->containers, i);

		if (!c->runs || !tree_bool(other, "State.Running") ||
		    survey_is_member(m, other) || str_eq(name, "none") ||
		    str_eq(name, "host") || str_eq(name, "bridge") ||
		    str_eq(name, "ingress") ||
		    json_object_get(tree_get(other, "NetworkSettings.Networks"),
				    name) == NULL)
			continue;
		fprintf(out,
			"%s stays in Docker, and will not reach %s on the "
			"network %s: migrate it as well\n",
			cli_clean(m->a, tree_str(other, "Name") + 1),
			cli_clean(m->a, c->service), cli_clean(m->a, name));
	}
}

static void
put_plan(struct migration *m, FILE *out)
{
	for (uint32_t i = 0; i < m->next.pairs.count; i++) {
		const struct pair *x = &m->next.pairs.v[i];
		const char *node =
			cli_clean(m->a, survey_node_name(m, x->node_id));

		if (x->is_same)
			fprintf(out, "%s on %s is used as it is\n",
				pair_word(x->ours, m->a), node);
		else
			fprintf(out, "%s on %s gets Docker's %s, %s\n",
				pair_word(x->ours, m->a), node,
				pair_word(x->theirs, m->a),
				text_size(m->a, (int64_t)x->size_bytes));
	}
	for (uint32_t i = 0; i < m->members.count; i++) {
		const struct member *c = &m->members.v[i];

		if (c->runs)
			fprintf(out, "Docker's %s on %s will be stopped\n",
				cli_clean(m->a, c->name),
				cli_clean(m->a, c->docker->name));
		put_neighbours(m, c, out);
	}
}

static int
check_owners(const struct migration *m, struct err *e)
{
	for (uint32_t i = 0; i < m->dockers.count; i++)
		if (m->dockers.v[i].remaps_users)
			return err_set(
				e, -ENOTSUP,
				"Docker on %s runs with userns-remap, so the "
				"services could not use their files: stop the "
				"project, copy each volume with \"docker run "
				"--rm -v VOLUME:/d busybox tar -cC /d . | "
				"swarm volume import VOLUME -\", and deploy "
				"with --ignore-docker",
				m->dockers.v[i].name);
	return 0;
}

/* Changes nothing but the labels of nodes. */
static int
check_all(struct taking *t, struct err *e)
{
	struct migration *m = &t->m;
	struct stack *s = &t->f.stack;
	int r = check_owners(m, e) ?: check_services(m, s, e);

	if (r == 0 && (t->dry_run || !m->options->builds))
		r = images_check(m, &t->f, e);
	r = r ?: externals_label_nodes(m, s, t->dry_run, e);
	if (r > 0 && t->dry_run) /* the rest depends on them */
		return try_deployment(t, "all", e);
	r = r < 0 ? r : try_deployment(t, "all", e);
	r = r ?: plan_pairs(m, s, &t->trial, e);
	r = r ?: check_ports(m, s, &t->trial, e);
	r = r ?: check_pairs(m, s, e);
	if (r == 0 && t->dry_run)
		r = try_deployment(t, filled_volumes(m), e);
	if (r == 0 && m->members.count == 0 && m->services == NULL &&
	    m->next.pairs.count == 0)
		return err_set(e, -ENOENT,
			       "Docker on %s has no container, service or "
			       "volume of %s: give the stack the name that "
			       "the project has there",
			       m->dockers.v[0].name, m->stack);
	if (r == 0)
		put_plan(m, t->dry_run && m->options->format == NULL
				    ? m->cli->out
				    : m->cli->err);
	return r;
}

/* A volume that the managers do not know would be recreated on another node. */
static int
await_volume(struct migration *m, const struct pair *x, struct err *e)
{
	for (unsigned n = 0; n < POLLS_MAX; n++) {
		json_auto_t *row = NULL;
		const int r = ours_find(m, x, NULL, &row, e);

		if (r < 0 || str_eq(tree_str(row, "NodeID"), x->node_id))
			return r;
		(void)poll(NULL, 0, POLL_MS);
	}
	return err_set(e, -ETIMEDOUT,
		       "the managers have no record of volume %s: see \"swarm "
		       "problems\"",
		       x->ours);
}

static int
prepare(struct taking *t, struct err *e)
{
	struct migration *m = &t->m;
	int r = externals_create(m, &t->f.stack, e);

	if (r == 0 && m->options->builds)
		r = stack_build(m->cli, &t->f, m->a, e);
	r = r ?: images_bring(m, &t->f, e);
	r = r ?: stack_send(m->cli, &t->f, true, &t->body, e);
	for (uint32_t i = 0; r == 0 && i < m->next.pairs.count; i++) {
		struct pair *x = &m->next.pairs.v[i];

		if (!x->is_same)
			r = link_node(m, x, LINK_WRITES, &x->to, e);
		if (r == 0 && x->ours[0] != '/')
			r = await_volume(m, x, e);
	}
	return r ?: copy_ahead(m, e);
}

/* ---- the switch ---------------------------------------------------------- */

/* The services of an earlier takeover would wait for the copy that they had. */
static int
promote_all(struct migration *m, struct err *e)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < m->next.pairs.count; i++) {
		const struct pair *x = &m->next.pairs.v[i];
		json_auto_t *former = NULL;

		if (x->ours[0] != '/')
			r = ours_find(m, x, "Former", &former, e);
		if (former != NULL)
			r = ours_change(m, x, "promote", e);
	}
	return r;
}

static int
switch_over(struct taking *t, struct err *e)
{
	struct migration *m = &t->m;
	int r;

	m->next.phase = PHASE_COPYING;
	r = survey_again(m, e) ?: check_services(m, &t->f.stack, e);
	for (uint32_t i = 0; r == 0 && i < m->next.pairs.count; i++)
		r = check_still_there(m, &m->next.pairs.v[i], e);
	r = r ?: project_note(m, e) ?: record_store(m, e);
	if (r < 0)
		return r;
	rescue_print(m, STEP_STOPPED);
	fprintf(m->cli->err, "Stopping %s in Docker\n", m->stack);
	r = project_stop(m, &m->next, e) ?: copy_rest(m, e);
	if (r < 0)
		return r;
	rescue_print(m, STEP_COPIED);
	r = copy_commit(m, e) ?: promote_all(m, e);
	if (r < 0)
		return r;
	rescue_print(m, STEP_NONE);
	r = stack_send(m->cli, &t->f, false, &t->body, e);
	if (r == -EINVAL || r == -EEXIST || r == -ENOENT)
		rescue_print(m, STEP_COPIED);
	else if (r < 0)
		err_wrap(e, r,
			 "%s is stopped in Docker, and may not be running "
			 "here: repeat the command",
			 m->stack);
	return r;
}

static bool
has_started(struct migration *m)
{
	json_auto_t *tasks = NULL;
	const char *filters;
	struct err ignored;

	if (cli_filters(m->cli,
			stack_filters(m->cli, &(struct strings){ 0 }, m->stack),
			&filters, &ignored) < 0 ||
	    cli_get(m->cli,
		    cli_path(m->cli, "/tasks",
			     &(struct params){ .filters = filters }),
		    &tasks, &ignored) < 0)
		return true;
	for (size_t i = 0; i < json_array_size(tasks); i++) {
		const char *state =
			tree_str(json_array_get(tasks, i), "Status.State");

		if (enum_from_name(&task_state_names, state) >= TASK_STARTING &&
		    !str_eq(state, "rejected"))
			return true;
	}
	return false;
}

static int
follow(struct taking *t)
{
	struct migration *m = &t->m;
	const bool was_moved = m->next.phase != PHASE_COPYING;
	struct err e;
	int stored = CLI_OK, rc;

	copy_close(m);
	m->next.phase = PHASE_MOVED;
	if (record_store(m, &e) < 0)
		stored = cli_fail(m->cli, "%s: repeat the command", e.msg);
	rc = stack_follow(m->cli, m->options, m->stack, &t->body) ?: stored;
	if (rc != CLI_FAILED)
		return rc;
	if (!was_moved && !has_started(m) && ours_remove_stack(m, &e) == 0)
		rescue_print(m, STEP_PLACED);
	else
		fprintf(m->cli->err,
			"%s stays stopped in Docker, because its data may have "
			"changed here. Fix the compose file and deploy again, "
			"or move back to Docker with: swarm stack rm "
			"--to-docker%s%s %s\n",
			m->stack, *m->options->from_docker ? "=" : "",
			m->options->from_docker, m->stack);
	return rc;
}

static int
take(struct taking *t, struct err *e)
{
	struct migration *m = &t->m;
	const char *on = str_or(m->options->on, "");
	json_auto_t *node = NULL;
	int r = stack_read(m->cli, m->options, m->a, &t->f, e);

	m->stack = t->f.stack.name;
	m->folder = survey_folder(&t->f, m->a);
	r = r ?: stack_check_name(m->stack, e);
	r = r ?: stack_check_deployed(&t->f, e);
	if (r == 0 && *on != '\0')
		r = cli_get(
			m->cli,
			arena_printf(m->a, "/nodes/%s", cli_escape(m->cli, on)),
			&node, e);
	m->on = arena_strdup(m->a, tree_str(node, "ID"));
	r = r ?: survey_begin(m, m->options->from_docker, e);
	r = r ?: rescue_start(m, e);
	if (r < 0)
		return r;
	give_own_socket(&t->f.stack, m->a);
	if (t->f.in.project->deployed.count > 0)
		return resume(t, e);
	r = clear_attempt(t, e) ?: check_all(t, e);
	return r < 0 || t->dry_run ? r : prepare(t, e) ?: switch_over(t, e);
}

int
docker_take_over(struct cli *cli, const struct stack_options *o)
{
	struct arena a = { 0 };
	struct taking t = { { cli, o, .a = &a }, .dry_run = o->dry_run };
	struct err e;
	int rc;

	if (o->data_from != NULL || o->ignores_docker)
		return cli_fail(cli, "--from-docker cannot be combined with "
				     "--data-from or --ignore-docker");
	if (take(&t, &e) < 0)
		rc = cli_fail_err(cli, &e);
	else
		rc = o->dry_run ? stack_put_diff(cli, o, &t.body) : follow(&t);
	(void)fflush(NULL);
	rescue_end(&t.m);
	survey_end(&t.m);
	buf_fini(&t.body);
	arena_wipe(&a);
	return rc;
}
