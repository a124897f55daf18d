/* coexistence.c - a deployment on a host that also has Docker; see docker.h.
 * The managers check all nodes, but by reports that are some seconds old. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "core/base/id.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/text.h"
#include "core/protocol/socket_scope.h"
#include "core/protocol/volume/untie.h"
#include "exec/mount/foreign.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/tree.h"

#define DOCKER_SOCKET_PATH "/run/docker.sock"

static void
keep_label(const struct kvs *from, struct kvs *to, const char *key,
	   struct arena *a)
{
	if (kvs_get(to, key) == NULL && kvs_get(from, key) != NULL)
		*to = kvs_with(to, a, key, kvs_get(from, key));
}

static bool
is_ignored(const struct service_spec *s, const struct mount *m, struct arena *a)
{
	return untie_list_names(kvs_get(&s->labels, LABEL_IGNORE_DOCKER), m, a);
}

static void
ignore_volumes(struct service_spec *s, struct arena *a)
{
	const struct container_spec *c = s->task.container;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];
		const char *had = kvs_get(&s->labels, LABEL_IGNORE_DOCKER);

		if (m->type == MOUNT_VOLUME && !str_empty(m->source) &&
		    !is_ignored(s, m, a))
			s->labels = kvs_with(
				&s->labels, a, LABEL_IGNORE_DOCKER,
				arena_printf(a, "%s%s%s", str_or(had, ""),
					     str_empty(had) ? "" : ",",
					     m->source));
	}
}

static const struct docker local = { .host = "unix://" DOCKER_SOCKET_PATH };

/* Returns the words that Docker lists for a label; none if it cannot be asked.
 */
static struct strings
ask(const char *const *words, const char *key, const char *value,
    struct arena *a)
{
	const char *filter =
		arena_printf(a, "--filter=label=%s=%s", key, value);
	struct strings found = { 0 };
	struct err ignored;
	char link;

	/* With --docker-socket, that is a link to the daemon's own. */
	if (access(DOCKER_SOCKET_PATH, W_OK) == 0 &&
	    readlink(DOCKER_SOCKET_PATH, &link, 1) < 0)
		(void)docker_list(
			&local,
			docker_words(words, &(struct strings){ &filter, 1 }, a),
			a, &found, &ignored);
	return found;
}

/* The caller releases the result, which may be NULL. */
static json_t *
inspect(const char *kind, struct strings ids, struct arena *a)
{
	json_t *all = NULL;
	struct err ignored;

	if (ids.count > 0)
		(void)docker_json(&local,
				  docker_words(WORDS(kind, "inspect"), &ids, a),
				  &all, &ignored);
	return all;
}

/* Named volumes are checked by their names, and folders here are the same. */
static bool
has_other_data(const struct migration *m, const json_t *c)
{
	const json_t *mounts = tree_get(c, "Mounts");
	const char *folder =
		str_or(survey_label(c, "Config.Labels",
				    COMPOSE_PROJECT ".working_dir"),
		       m->folder);

	for (size_t i = 0; i < json_array_size(mounts); i++) {
		const json_t *it = json_array_get(mounts, i);

		if (tree_bool(it, "RW") &&
		    (strlen(tree_str(it, "Name")) == CONTAINER_ID_LEN ||
		     (!str_eq(folder, m->folder) &&
		      path_is_within(tree_str(it, "Source"), folder))))
			return true;
	}
	return false;
}

/* Returns why Docker's stopped project may have the true data, or NULL. */
static const char *
doubt_stopped(const struct migration *m)
{
	json_auto_t *all = inspect("container",
				   ask(WORDS("ps", "--all", "--quiet"),
				       COMPOSE_PROJECT, m->stack, m->a),
				   m->a);
	json_auto_t *records =
		all == NULL ? NULL
			    : inspect("volume",
				      ask(WORDS("volume", "ls", "--quiet"),
					  RECORD_LABEL, m->stack, m->a),
				      m->a);
	const int64_t moved_at =
		tree_time(json_array_get(records, 0), "CreatedAt");

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *c = json_array_get(all, i);

		if (records == NULL && has_other_data(m, c))
			return "has anonymous volumes, or bind mounts in other "
			       "locations";
		if (records != NULL &&
		    tree_time(c, "State.StartedAt") > moved_at + NS_PER_S)
			return "has run since it was migrated";
	}
	return NULL;
}

static int
check_project(const struct migration *m, struct err *e)
{
	const char *const *names =
		WORDS("ps", "--format={{.Label \"" COMPOSE_PROJECT "\"}}");
	struct strings found = ask(names, COMPOSE_PROJECT, m->stack, m->a);
	const char *doubt;

	if (found.count == 0)
		found = ask(names, COMPOSE_PROJECT ".working_dir", m->folder,
			    m->a);
	if (found.count > 0)
		return err_set(
			e, -EBUSY,
			"Docker runs the project %s on this host: migrate it "
			"with \"swarm compose -p %s up -d --from-docker\", "
			"or deploy alongside it with --ignore-docker",
			found.v[0], found.v[0]);
	doubt = doubt_stopped(m);
	return doubt == NULL
		       ? 0
		       : err_set(e, -EEXIST,
				 "Docker's stopped project %s %s: import its "
				 "data with --from-docker, or continue without "
				 "it with --ignore-docker",
				 m->stack, doubt);
}

static int
check_volume(struct migration *m, const char *name, struct err *e)
{
	json_auto_t *row = NULL;
	const int r =
		ours_find(m, &(struct pair){ .ours = name }, NULL, &row, e);

	if (r < 0 || row != NULL)
		return r;
	return err_set(
		e, -EEXIST,
		"volume %s would start empty, but Docker on this host has a "
		"volume of that name that contains files: import them with "
		"--from-docker, or start empty with --ignore-docker",
		name);
}

static int
check_mounts(struct migration *m, const struct service_spec *s, struct err *e)
{
	const struct container_spec *c = s->task.container;
	struct volume_report here = { 0 };
	struct foreign_processes foreign = { 0 };
	int r = 0;

	foreign_list_volumes(m->a, &here);
	for (uint32_t i = 0; r == 0 && i < c->mounts.count; i++) {
		const struct mount *it = &c->mounts.v[i];
		const char *source = str_or(it->source, ""), *writer;

		if (it->type == MOUNT_VOLUME && !is_ignored(s, it, m->a) &&
		    (it->volume == NULL || it->volume->driver == NULL ||
		     it->volume->driver->options.count == 0) &&
		    strings_has(&here.docker_volumes, source))
			r = check_volume(m, source, e);
		if (it->type != MOUNT_BIND || it->read_only ||
		    !path_is_within(source, m->folder) ||
		    untie_names(&s->labels, it, m->a) ||
		    str_eq(kvs_get(&s->labels, LABEL_SHARED_WRITES), "true"))
			continue;
		if (foreign.own_mounts == NULL)
			foreign = foreign_find(m->a);
		writer = foreign_writer(&foreign, source, FOREIGN_MAY_WRITE,
					m->a);
		if (writer != NULL)
			r = err_set(e, -EBUSY,
				    "%s, which swarm does not manage, can "
				    "write to %s, and so would %s: stop it, or "
				    "migrate its project with --from-docker",
				    writer, source, s->name);
	}
	return r;
}

int
docker_check_coexistence(struct cli *cli, struct stack_files *f,
			 struct arena *a, struct err *e)
{
	const struct service_list *deployed = &f->in.project->deployed;
	const bool is_here = str_starts(cli->host, "unix://");
	const bool ignores = f->options->ignores_docker;
	struct migration m = { cli, f->options, a, f->stack.name,
			       .folder = survey_folder(f, a) };
	int r = is_here && !ignores && deployed->count == 0
			? check_project(&m, e)
			: 0;

	if (!str_empty(f->options->on))
		return err_set(
			e, -EINVAL,
			"--on only applies to the data of --from-docker: use "
			"constraints to place services");
	for (uint32_t i = 0; r == 0 && i < f->stack.services.count; i++) {
		struct service_spec *s = &f->stack.services.v[i].spec;
		const struct service_spec *old =
			deployed_service(deployed, s->name);

		if (old != NULL && old->task.container != NULL) {
			keep_label(&old->labels, &s->labels,
				   LABEL_IGNORE_DOCKER, a);
			keep_label(&old->task.container->labels,
				   &s->task.container->labels, LABEL_SOCKET, a);
		}
		if (ignores)
			ignore_volumes(s, a);
		if (is_here && old == NULL)
			r = check_mounts(&m, s, e);
	}
	return r;
}
