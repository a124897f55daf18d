/*
 * project.c - stops Docker's project permanently, and starts it again; see
 * docker_impl.h. Containers lose their restart policy, so that a reboot starts
 * no second writer. Services get no replicas, or a constraint that no node
 * meets.
 */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/tree.h"

#define NOWHERE "node.id==moved-to-swarm"
#define POLL_MS 200
#define SETTLE_MS 3000
#define STOP_POLLS_MAX 3000
#define START_TRIES 10 /* a node may still hold a port */

/* ---- how it was ---------------------------------------------------------- */

static const struct stopped *
noted_before(const struct migration *m, const char *id)
{
	for (uint32_t i = 0; i < m->found.stopped.count; i++)
		if (str_eq(m->found.stopped.v[i].id, id))
			return &m->found.stopped.v[i];
	return NULL;
}

static void
note_container(struct migration *m, const struct member *c)
{
	const struct stopped *before = noted_before(m, c->id);
	const json_t *policy = tree_get(c->json, "HostConfig.RestartPolicy");
	const long long tries = tree_i64(policy, "MaximumRetryCount");
	const char *name = str_or(tree_str(policy, "Name"), "no");
	struct stopped x = {
		c->docker->id, arena_strdup(m->a, c->id),
		arena_printf(m->a, tries > 0 ? "%s:%lld" : "%s", name, tries),
		.ran = c->runs || (before != NULL && before->ran)
	};

	if (before != NULL && str_eq(name, "no"))
		x.restart = before->restart;
	*array_push(&m->next.stopped, m->a) = x;
}

/* Docker gives each task new volumes instead of its anonymous ones. */
static struct strings
unnamed_mounts(struct migration *m, const json_t *service)
{
	const char *spec = json_dumps(service, 0);
	struct strings all = { 0 };

	for (uint32_t i = 0; i < m->next.pairs.count; i++) {
		const struct pair *x = &m->next.pairs.v[i];

		if (str_eq(x->service, tree_str(service, "Spec.Name")) &&
		    x->theirs[0] != '/' && strlen(x->theirs) == 64 &&
		    strstr(str_or(spec, ""), x->theirs) == NULL)
			*array_push(&all, m->a) = arena_printf(
				m->a, "type=volume,src=%s,\"dst=%s\"",
				x->theirs, x->target);
	}
	free((void *)spec);
	return all;
}

static void
note_service(struct migration *m, const json_t *s)
{
	const char *id = arena_strdup(m->a, tree_str(s, "ID"));
	const struct stopped *before = noted_before(m, id);
	const enum mode mode = tree_mode(s);
	const uint64_t replicas = tree_i64(s, "Spec.Mode.Replicated.Replicas");

	if (mode == MODE_GLOBAL || (mode == MODE_REPLICATED && replicas > 0))
		*array_push(&m->next.stopped, m->a) = (struct stopped){
			m->dockers.v[0].id,   id,
			.is_service = true,   .ran = true,
			.replicas = replicas, .mounts = unnamed_mounts(m, s),
		};
	else if (before != NULL)
		*array_push(&m->next.stopped, m->a) = *before;
}

/* Docker deletes a task's unnamed volumes unless another container has them. */
static int
keep_volumes(struct migration *m, const struct stopped *x, struct err *e)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < x->mounts.count; i++)
		for (uint32_t k = 0; r == 0 && k < m->next.pairs.count; k++) {
			const struct pair *p = &m->next.pairs.v[k];

			if (strstr(x->mounts.v[i], p->theirs) != NULL)
				r = docker_do(survey_docker(m, p->docker_id),
					      WORDS("create", "--mount",
						    x->mounts.v[i],
						    "--label=swarm.keeps",
						    helper_image(m), "none"),
					      e);
		}
	return r;
}

static void
note_all(struct migration *m)
{
	for (uint32_t i = 0; i < m->members.count; i++)
		if (!m->members.v[i].is_task)
			note_container(m, &m->members.v[i]);
	for (size_t i = 0; i < json_array_size(m->services); i++)
		note_service(m, json_array_get(m->services, i));
}

int
project_note(struct migration *m, struct err *e)
{
	int r = 0;

	note_all(m);
	for (uint32_t i = 0; r == 0 && i < m->next.stopped.count; i++)
		r = keep_volumes(m, &m->next.stopped.v[i], e);
	return r;
}

void
project_note_all(struct migration *m)
{
	note_all(m);
	for (uint32_t i = 0; i < m->next.stopped.count; i++)
		m->next.stopped.v[i].ran = true;
}

/* ---- stopping ------------------------------------------------------------ */

static bool
exists(const struct migration *m, const struct stopped *x)
{
	for (uint32_t i = 0; i < m->members.count; i++)
		if (str_eq(m->members.v[i].id, x->id))
			return true;
	for (size_t i = 0; i < json_array_size(m->services); i++)
		if (str_eq(tree_str(json_array_get(m->services, i), "ID"),
			   x->id))
			return true;
	return false;
}

static int
stop_service(struct migration *m, const struct stopped *x, struct err *e)
{
	const char *how =
		x->replicas > 0 ? "--replicas=0" : "--constraint-add=" NOWHERE;

	return docker_do(&m->dockers.v[0],
			 WORDS("service", "update", "--detach",
			       "--no-resolve-image", how, x->id),
			 e);
}

static int
stop_containers(struct migration *m, const struct record *r,
		const struct docker *d, struct err *e)
{
	struct strings ids = { 0 };

	for (uint32_t i = 0; i < r->stopped.count; i++)
		if (!r->stopped.v[i].is_service &&
		    survey_docker(m, r->stopped.v[i].docker_id) == d &&
		    exists(m, &r->stopped.v[i]))
			*array_push(&ids, m->a) = r->stopped.v[i].id;
	if (ids.count == 0)
		return 0;
	return docker_do(d,
			 docker_words(WORDS("update", "--restart=no"), &ids,
				      m->a),
			 e)
		       ?: docker_do(d, docker_words(WORDS("stop"), &ids, m->a),
				    e);
}

static int
await_tasks(struct migration *m, const struct docker *d, struct err *e)
{
	const char *filter = arena_printf(
		m->a, "--filter=label=" STACK_LABEL "=%s", m->stack);

	for (unsigned n = 0; n < STOP_POLLS_MAX; n++) {
		struct strings ids;
		const int r = docker_list(d, WORDS("ps", "--quiet", filter),
					  m->a, &ids, e);

		if (r < 0 || ids.count == 0)
			return r;
		(void)poll(NULL, 0, POLL_MS);
	}
	return err_set(e, -ETIMEDOUT, "the tasks of %s on %s did not stop",
		       m->stack, d->name);
}

int
project_stop(struct migration *m, const struct record *r, struct err *e)
{
	int code = 0;

	for (uint32_t i = 0; code == 0 && i < r->stopped.count; i++)
		if (r->stopped.v[i].is_service && exists(m, &r->stopped.v[i]))
			code = stop_service(m, &r->stopped.v[i], e);
	for (uint32_t i = 0; code == 0 && i < m->dockers.count; i++)
		code = stop_containers(m, r, &m->dockers.v[i], e);
	for (uint32_t i = 0;
	     code == 0 && m->services != NULL && i < m->dockers.count; i++)
		code = await_tasks(m, &m->dockers.v[i], e);
	return code;
}

/* ---- starting ------------------------------------------------------------ */

static int
start_service(struct migration *m, const struct stopped *x, struct err *e)
{
	struct strings more = { 0 };

	for (uint32_t i = 0; i < x->mounts.count; i++)
		*array_push(&more, m->a) =
			arena_printf(m->a, "--mount-add=%s", x->mounts.v[i]);
	*array_push(&more, m->a) =
		x->replicas == 0
			? "--constraint-rm=" NOWHERE
			: arena_printf(m->a, "--replicas=%llu",
				       (unsigned long long)x->replicas);
	return docker_do(&m->dockers.v[0],
			 docker_words(WORDS("service", "update", "--detach",
					    "--no-resolve-image", x->id),
				      &more, m->a),
			 e);
}

static int
start_container(struct migration *m, const struct stopped *x, struct err *e)
{
	const struct docker *d = survey_docker(m, x->docker_id);
	const char *policy =
		arena_printf(m->a, "--restart=%s", str_or(x->restart, "no"));
	int r = docker_do(d, WORDS("update", policy, x->id), e);

	for (unsigned n = 1; r == 0 && x->ran; n++) {
		if (docker_do(d, WORDS("start", x->id), e) == 0)
			break;
		r = n == START_TRIES ? -EIO : 0;
		(void)poll(NULL, 0, POLL_MS);
	}
	return r;
}

/* One failure does not keep the others from starting. */
int
project_start(struct migration *m, const struct record *r, struct err *e)
{
	struct err later;
	int code = 0;

	for (uint32_t i = 0; i < r->stopped.count; i++) {
		const struct stopped *x = &r->stopped.v[i];
		struct err *to = code == 0 ? e : &later;
		int own;

		if (!exists(m, x) || survey_docker(m, x->docker_id) == NULL)
			own = x->ran ? err_set(to, -ENOENT,
					       "Docker no longer has %.12s of "
					       "%s: start the project with "
					       "Docker's own commands",
					       x->id, m->stack)
				     : 0;
		else if (x->is_service)
			own = start_service(m, x, to);
		else
			own = start_container(m, x, to);
		code = code ?: own;
	}
	return code;
}

int
project_check(struct migration *m, const struct record *r, struct err *e)
{
	int code;

	(void)poll(NULL, 0, SETTLE_MS);
	code = survey_again(m, e);
	for (uint32_t i = 0; code == 0 && i < m->members.count; i++) {
		const struct member *c = &m->members.v[i];
		const bool is_sound =
			tree_i64(c->json, "RestartCount") == 0 &&
			(c->runs || tree_i64(c->json, "State.ExitCode") == 0);

		for (uint32_t k = 0; !is_sound && k < r->stopped.count; k++)
			if (r->stopped.v[k].ran &&
			    str_eq(r->stopped.v[k].id, c->id))
				return err_set(
					e, -ECHILD,
					"%s failed, which can happen when an "
					"older image runs on newer data: see "
					"\"docker logs %s\"",
					c->name, c->name);
	}
	return code;
}
