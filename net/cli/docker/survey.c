/* survey.c - finds a project's containers and services; see docker_impl.h. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/text.h"
#include "exec/os/fs.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/ssh.h"
#include "net/cli/tree.h"

#define LOCK_WAIT_S 120 /* the guard of a killed command may be at work */

const char *
survey_folder(const struct stack_files *f, struct arena *a)
{
	const char *file = f->in.file_count > 0 ? f->in.files[0] : "-";

	return str_or(
		path_clean(arena_printf(a, "%s/%s/..",
					file[0] == '/' ? "" : f->in.folder,
					file),
			   a),
		f->in.folder);
}

const char *
survey_label(const json_t *object, const char *path, const char *key)
{
	return json_string_value(json_object_get(tree_get(object, path), key));
}

/* Since the record was written, a host may have got another name, or its Docker
 * another ID. */
struct docker *
survey_docker(struct migration *m, const char *id)
{
	const char *name = strchr(str_or(id, ""), '/');
	struct docker *like = NULL;

	for (uint32_t i = 0; name != NULL && i < m->dockers.count; i++) {
		struct docker *d = &m->dockers.v[i];

		if (str_eq(d->id, id))
			return d;
		if (str_eq(d->name, name + 1) ||
		    (like == NULL && strncmp(d->id, id, name + 1 - id) == 0))
			like = d;
	}
	return like;
}

const json_t *
survey_node(const struct migration *m, const char *id)
{
	for (size_t i = 0; i < json_array_size(m->nodes); i++)
		if (str_eq(tree_str(json_array_get(m->nodes, i), "ID"), id))
			return json_array_get(m->nodes, i);
	return NULL;
}

const char *
survey_node_name(const struct migration *m, const char *id)
{
	return str_or(tree_str(survey_node(m, id), "Description.Hostname"), id);
}

const char *
survey_running(const struct migration *m)
{
	for (uint32_t i = 0; i < m->members.count; i++)
		if (m->members.v[i].runs)
			return m->members.v[i].name;
	for (size_t i = 0; i < json_array_size(m->services); i++) {
		const json_t *s = json_array_get(m->services, i);

		if (tree_i64(s, "Spec.Mode.Replicated.Replicas") > 0)
			return tree_str(s, "Spec.Name");
	}
	return NULL;
}

bool
survey_is_member(const struct migration *m, const json_t *container)
{
	for (uint32_t i = 0; i < m->members.count; i++)
		if (m->members.v[i].json == container)
			return true;
	return false;
}

int
survey_check_writers(struct migration *m, const struct pair *x, struct err *e)
{
	const json_t *all = survey_docker(m, x->docker_id)->containers;

	for (size_t i = 0; x->writes && i < json_array_size(all); i++) {
		const json_t *c = json_array_get(all, i);
		const json_t *mounts = tree_get(c, "Mounts");

		if (!tree_bool(c, "State.Running") || survey_is_member(m, c))
			continue;
		for (size_t k = 0; k < json_array_size(mounts); k++) {
			const json_t *it = json_array_get(mounts, k);

			if (tree_bool(it, "RW") &&
			    (str_eq(tree_str(it, "Name"), x->theirs) ||
			     path_is_within(tree_str(it, "Source"), x->theirs)))
				return err_set(e, -EBUSY,
					       "Docker's container %s, which "
					       "is not a service of %s, can "
					       "write to %s: stop it first",
					       tree_str(c, "Name") + 1,
					       m->stack,
					       pair_word(x->theirs, m->a));
		}
	}
	return 0;
}

/* ---- containers and services --------------------------------------------- */

static void
add_member(struct migration *m, struct docker *d, const json_t *c)
{
#define LABEL(key) survey_label(c, "Config.Labels", "com.docker." key)
	const char *state = tree_str(c, "State.Status");
	const char *name = tree_str(c, "Name");
	struct member x = { d, c, tree_str(c, "Id"), name + (*name == '/'),
			    .runs = !str_eq(state, "exited") &&
				    !str_eq(state, "created") &&
				    !str_eq(state, "dead") };

	if (str_eq(LABEL("compose.project"), m->stack) &&
	    !str_eq(LABEL("compose.oneoff"), "True") &&
	    LABEL("compose.container-number") != NULL) {
		x.service = arena_printf(m->a, "%s_%s", m->stack,
					 str_or(LABEL("compose.service"), ""));
		x.slot = LABEL("compose.container-number");
	} else if (str_eq(LABEL("stack.namespace"), m->stack) && x.runs &&
		   LABEL("swarm.service.name") != NULL) {
		const char *dot = strchr(x.name, '.');

		x.service = LABEL("swarm.service.name");
		x.slot = dot == NULL ? "1"
				     : arena_strndup(m->a, dot + 1,
						     strcspn(dot + 1, "."));
		x.is_task = true;
	}
#undef LABEL
	if (x.service != NULL)
		*array_push(&m->members, m->a) = x;
}

static int
inspect_all(struct migration *m, const struct docker *d,
	    const char *const *list, const char *kind, json_t **ret,
	    struct err *e)
{
	struct strings ids;
	const int r = docker_list(d, list, m->a, &ids, e);

	json_decref(*ret);
	*ret = NULL;
	if (r < 0 || ids.count == 0)
		return r;
	return docker_json(d, docker_words(WORDS(kind, "inspect"), &ids, m->a),
			   ret, e);
}

int
survey_again(struct migration *m, struct err *e)
{
	const char *filter = arena_printf(
		m->a, "--filter=label=" STACK_LABEL "=%s", m->stack);
	int r = 0;

	m->members.count = 0;
	for (uint32_t i = 0; r == 0 && i < m->dockers.count; i++) {
		struct docker *d = &m->dockers.v[i];

		r = inspect_all(m, d, WORDS("ps", "--all", "--quiet"),
				"container", &d->containers, e);
		/* Docker lists the newest first, and this the oldest. */
		for (size_t k = json_array_size(d->containers); k > 0; k--)
			add_member(m, d, json_array_get(d->containers, k - 1));
	}
	if (r == 0 && m->dockers.v[0].is_manager)
		r = inspect_all(m, &m->dockers.v[0],
				WORDS("service", "ls", "--quiet", filter),
				"service", &m->services, e);
	return r ?: record_fetch(m, e);
}

/* ---- the daemons --------------------------------------------------------- */

static int
add_docker(struct migration *m, const char *host, struct err *e)
{
	struct docker d = { .host = host }, *to;
	json_auto_t *info = NULL;
	const json_t *options;
	struct strings kind;
	int r = docker_list(
		&d, WORDS("version", "--format={{.Server.Platform.Name}}"),
		m->a, &kind, e);

	if (r == 0 && kind.count == 1 && str_eq(kind.v[0], "swarm"))
		return err_set(e, -EINVAL,
			       "the docker command is connected to swarm, not "
			       "to the Docker daemon: pass the flag an address "
			       "such as ssh://HOST or unix:///run/docker.sock");
	r = r
		    ?: docker_json(&d, WORDS("info", "--format={{json .}}"),
				   &info, e);
	if (r < 0)
		return r;
	d.name = arena_strdup(m->a, tree_str(info, "Name"));
	/* Hosts that were made from one image may have the same ID. */
	d.id = arena_printf(m->a, "%s/%s", tree_str(info, "ID"), d.name);
	d.arch = arena_strdup(m->a, arch_name(tree_str(info, "Architecture")));
	d.node_id = arena_strdup(m->a, tree_str(info, "Swarm.NodeID"));
	d.is_manager = tree_bool(info, "Swarm.ControlAvailable");
	options = tree_get(info, "SecurityOptions");
	for (size_t i = 0; i < json_array_size(options); i++)
		d.remaps_users |=
			str_eq(json_string_value(json_array_get(options, i)),
			       "name=userns");
	for (uint32_t i = 0; i < m->dockers.count; i++)
		if (str_eq(m->dockers.v[i].id, d.id))
			return 0;
	to = array_push(&m->dockers, m->a);
	*to = d;
	if (d.is_manager && !m->dockers.v[0].is_manager) {
		*to = m->dockers.v[0];
		m->dockers.v[0] = d;
	}
	return 0;
}

/* The name of an abstract socket is free again when its last process ends. */
static int
lock(struct migration *m, struct err *e)
{
	struct sockaddr_un name = { .sun_family = AF_UNIX };

	(void)snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1,
		       "swarm-migration/%s", m->stack);
	m->lock = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	for (unsigned n = 0;
	     bind(m->lock, (const struct sockaddr *)&name, sizeof(name)) < 0;
	     n++) {
		if (errno != EADDRINUSE || n == LOCK_WAIT_S * 10)
			return err_set(e, -EBUSY,
				       "another command is moving %s: try "
				       "again when it has finished",
				       m->stack);
		if (n == 10)
			fprintf(m->cli->err,
				"Waiting for another command that moves %s\n",
				m->stack);
		(void)poll(NULL, 0, 100);
	}
	return 0;
}

int
survey_begin(struct migration *m, const char *hosts, struct err *e)
{
	struct strings all = { 0 };
	int r = str_empty(hosts) ? 0 : text_to_fields(hosts, m->a, &all, e);

	r = r ?: cli_get(m->cli, "/nodes", &m->nodes, e);
	r = r ?: lock(m, e);
	if (r == 0 && all.count == 0)
		r = add_docker(m, NULL, e);
	for (uint32_t i = 0; r == 0 && i < all.count; i++)
		r = add_docker(m, ssh_url(all.v[i], m->a), e);
	return r ?: survey_again(m, e);
}

void
survey_end(struct migration *m)
{
	for (uint32_t i = 0; i < m->dockers.count; i++)
		json_decref(m->dockers.v[i].containers);
	json_decref(m->services);
	json_decref(m->nodes);
	if (m->lock > 0)
		(void)close(m->lock);
}
