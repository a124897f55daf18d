/* checks.c - finds what would fail or be lost, while Docker's project still
 * runs; see docker_impl.h. */
#include <errno.h>
#include <string.h>

#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/reason/old.h"
#include "core/model/text.h"
#include "core/protocol/volume/unnamed.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/tree.h"

/* ---- services ------------------------------------------------------------ */

static int
check_known(const struct stack *s, const char *service, struct err *e)
{
	for (uint32_t i = 0; i < s->services.count; i++)
		if (str_eq(s->services.v[i].spec.name, service))
			return 0;
	return err_set(
		e, -ENOENT,
		"Docker is running %s, which is not in the compose files: "
		"enable its --profile or add its file, or stop it",
		service);
}

static bool
is_reached(const struct migration *m, const char *node_id)
{
	for (uint32_t i = 0; i < m->dockers.count; i++)
		if (str_eq(m->dockers.v[i].node_id, node_id))
			return true;
	return false;
}

/* Docker's manager shows no volume or container of another node. */
static int
check_nodes(struct migration *m, struct err *e)
{
	const struct docker *d = &m->dockers.v[0];
	json_auto_t *tasks = NULL;
	struct strings ids;
	int r = docker_list(
		d, WORDS("stack", "ps", "--quiet", "--no-trunc", m->stack),
		m->a, &ids, e);

	if (r < 0 && survey_running(m) == NULL) /* it has no tasks */
		return 0;
	r = r
		    ?: docker_json(d,
				   docker_words(WORDS("inspect"), &ids, m->a),
				   &tasks, e);
	for (size_t i = 0; r == 0 && i < json_array_size(tasks); i++) {
		const json_t *t = json_array_get(tasks, i);
		const char *node = tree_str(t, "NodeID");

		if (str_eq(tree_str(t, "DesiredState"), "running") &&
		    *node != '\0' && !is_reached(m, node))
			r = err_set(e, -EHOSTUNREACH,
				    "%s also runs on Docker's node %s: list "
				    "all of its hosts, as in "
				    "--from-docker=ssh://A,ssh://B",
				    m->stack, node);
	}
	return r;
}

int
check_services(struct migration *m, const struct stack *s, struct err *e)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < m->members.count; i++) {
		const struct member *c = &m->members.v[i];

		if (c->is_task && m->services == NULL)
			return err_set(e, -EINVAL,
				       "%s is a Docker Swarm stack: also list "
				       "one of that swarm's managers",
				       m->stack);
		if (c->runs)
			r = check_known(s, c->service, e);
	}
	return r < 0 || m->services == NULL ? r : check_nodes(m, e);
}

/* ---- ports --------------------------------------------------------------- */

static bool
will_be_freed(const struct migration *m, const char *node_id, uint64_t port)
{
	for (uint32_t i = 0; i < m->members.count; i++) {
		const struct member *c = &m->members.v[i];
		json_t *ports = tree_get(c->json, "NetworkSettings.Ports");
		const char *key;
		json_t *hosts;
		uint64_t n;

		if (!str_eq(c->docker->name, survey_node_name(m, node_id)))
			continue;
		json_object_foreach(ports, key, hosts) for (
			size_t k = 0; k < json_array_size(hosts);
			k++) if (str_to_u64(tree_str(json_array_get(hosts, k),
						     "HostPort"),
					    &n) &&
				 n == port) return true;
	}
	return false;
}

static int
check_service_ports(struct migration *m, const struct service_spec *s,
		    const char *node_id, struct err *e)
{
	owned(link_close) struct link l = { 0 };
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < s->endpoint->ports.count; i++) {
		const struct port_config *p = &s->endpoint->ports.v[i];
		struct migration_message order = {
			MIGRATION_PORT,
			.text = p->protocol == PROTO_UDP ? "udp" : "tcp",
			.number = p->published_port
		};

		/* Another program may have it at another address. */
		if (p->published_port == 0 || !str_empty(p->host_ip) ||
		    will_be_freed(m, node_id, p->published_port))
			continue;
		if (l.fd == 0)
			r = link_node(m, &(struct pair){ .node_id = node_id },
				      LINK_READS, &l, e);
		if (r == 0 && (r = link_ask(m, &l, &order, e)) == -EREMOTE)
			err_set(e, r,
				"%s needs port %llu, which another program is "
				"using on %s: stop it, or publish another port",
				s->name, (unsigned long long)p->published_port,
				survey_node_name(m, node_id));
	}
	return r;
}

int
check_ports(struct migration *m, const struct stack *s,
	    const struct stack_answer *places, struct err *e)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < s->services.count; i++) {
		const struct service_spec *spec = &s->services.v[i].spec;

		if (spec->endpoint != NULL)
			r = check_service_ports(m, spec,
						plan_home(m, places, spec->name,
							  &m->dockers.v[0]),
						e);
	}
	return r;
}

/* ---- data ---------------------------------------------------------------- */

/* The client's copy of a folder would be older than Docker's. */
static void
drop_seed(struct stack *s, const struct pair *x)
{
	for (uint32_t i = 0; i < s->services.count; i++) {
		struct container_spec *c = s->services.v[i].spec.task.container;
		uint32_t kept = 0;

		for (uint32_t k = 0; k < c->secrets.count; k++) {
			const struct content_file *f = c->secrets.v[k].file;
			const struct mount *it =
				f != NULL ? unnamed_mount_at(c, f->name) : NULL;

			if (it == NULL || !str_eq(it->source, x->ours))
				c->secrets.v[kept++] = c->secrets.v[k];
		}
		c->secrets.count = kept;
	}
}

static int
check_folder(struct migration *m, struct pair *x,
	     const struct migration_facts *theirs, struct err *e)
{
	struct migration_message look = { .kind = MIGRATION_LOOK };
	const struct migration_facts *ours = &look.facts;
	owned(link_close) struct link l = { 0 };
	const char *node = survey_node_name(m, x->node_id);
	const int r =
		link_node(m, x, LINK_READS, &l, e) ?: link_ask(m, &l, &look, e);

	x->is_same =
		ours->exists && (str_eq(ours->identity, theirs->identity) ||
				 (ours->is_shared && theirs->is_shared) ||
				 (!x->writes && !ours->is_empty));
	if (r < 0 || x->is_same)
		return r;
	if (ours->is_fixed)
		return err_set(e, -EBUSY,
			       "%s on %s is a mount point, which cannot be "
			       "replaced by a copy: use a subdirectory",
			       x->ours, node);
	if (!str_empty(ours->user))
		return err_set(e, -EBUSY, "%s uses %s on %s: stop that first",
			       ours->user, x->ours, node);
	return 0;
}

/* A copy of a file server's files would no longer be shared with others. */
static int
check_plain(struct migration *m, const struct pair *x, struct err *e)
{
	json_auto_t *all = NULL;
	const int r =
		x->theirs[0] == '/' || !str_eq(x->theirs, x->ours)
			? 0
			: docker_json(survey_docker(m, x->docker_id),
				      WORDS("volume", "inspect", x->theirs),
				      &all, e);
	const json_t *it = json_array_get(all, 0);

	if (it == NULL || (str_eq(tree_str(it, "Driver"), "local") &&
			   tree_get(it, "Options.device") == NULL))
		return r;
	return err_set(
		e, -EINVAL,
		"Docker's volume %s mounts external storage, or uses a plugin: "
		"create the same mount with \"swarm volume create --opt\", or "
		"give it another name in the file to get a copy",
		x->theirs);
}

static int
check_new(struct migration *m, struct pair *x, struct err *e)
{
	json_auto_t *row = NULL;
	const int r = ours_find(m, x, NULL, &row, e);
	const char *word = pair_word(x->ours, m->a);

	if (r < 0 || row == NULL)
		return r ?: check_plain(m, x, e);
	/* A mount has the same files; or another stack has brought them. */
	x->is_same = x->ours[0] != '/' &&
		     (!str_eq(tree_str(row, "Kind"), "plain") ||
		      (tree_get(row, "Services") != NULL &&
		       (!x->writes || survey_running(m) == NULL)));
	if (x->is_same) {
		x->node_id = arena_strdup(m->a, tree_str(row, "NodeID"));
		return 0;
	}
	if (tree_get(row, "ClaimedAt") == NULL && x->ours[0] != '/')
		return err_set(e, -EEXIST,
			       "%s already exists on %s: to replace it with "
			       "Docker's, first run \"swarm volume rm %s\"",
			       word, tree_str(row, "Node"), x->ours);
	return err_set(e, -EEXIST,
		       "a service has used %s on %s, so it may be newer than "
		       "Docker's: deploy without --from-docker to keep it, or "
		       "set it aside with \"swarm volume abandon %s\"",
		       word, tree_str(row, "Node"),
		       shell_word_show(&m->cli->arena, x->ours));
}

/* Returns 1 if the pair has no data, and should be dropped. */
static int
check_pair(struct migration *m, struct pair *x, struct err *e)
{
	struct migration_message look = { .kind = MIGRATION_LOOK };
	struct migration_message size = { .kind = MIGRATION_MEASURE };
	int r = link_ask(m, &x->from, &look, e);

	if (r < 0)
		return x->is_guessed && old_says(e->msg, PHRASE_DOES_NOT_EXIST)
			       ? 1
			       : err_wrap(e, r, "cannot read %s",
					  pair_word(x->theirs, m->a));
	if (str_starts(x->ours, UNSAVED) && !look.facts.is_empty)
		return err_set(
			e, -EINVAL,
			"%s has files at %s, in an anonymous volume that would "
			"be lost with its task: name the volume in the compose "
			"file, or discard the files with the label %s=%s",
			x->service, x->target, LABEL_EPHEMERAL, x->target);
	if (str_starts(x->ours, UNSAVED) ||
	    !(look.facts.is_folder || look.facts.is_file))
		return 1;
	x->is_file = look.facts.is_file;
	if (x->is_file && x->ours[0] != '/')
		return err_set(
			e, -EINVAL,
			"%s is a file, and cannot be copied into a volume",
			x->theirs);
	r = survey_check_writers(m, x, e);
	if (r == 0 && x->ours[0] == '/')
		r = check_folder(m, x, &look.facts, e);
	if (r == 0 && !x->is_same)
		r = check_new(m, x, e) ?: link_ask(m, &x->from, &size, e);
	x->size_bytes = size.number;
	return r;
}

static void
forget(struct record *r, uint32_t at)
{
	r->pairs.count--;
	memmove(&r->pairs.v[at], &r->pairs.v[at + 1],
		(r->pairs.count - at) * sizeof(*r->pairs.v));
}

static bool
is_part_of(const struct pair *x, const struct pair *whole)
{
	return x != whole && x->ours[0] == '/' &&
	       str_eq(x->docker_id, whole->docker_id) &&
	       str_eq(x->node_id, whole->node_id) &&
	       path_is_within(x->ours, whole->ours) &&
	       path_is_within(x->theirs, whole->theirs) &&
	       str_eq(x->ours + strlen(whole->ours),
		      x->theirs + strlen(whole->theirs));
}

/* The copy of a folder has the folders in it. */
static void
forget_parts(struct record *r, struct stack *s)
{
	for (uint32_t i = r->pairs.count; i > 0; i--)
		for (uint32_t k = 0; k < r->pairs.count; k++) {
			const struct pair *x = &r->pairs.v[i - 1];

			if (!is_part_of(x, &r->pairs.v[k]))
				continue;
			r->pairs.v[k].writes |= x->writes;
			drop_seed(s, x);
			forget(r, i - 1);
			break;
		}
}

int
check_pairs(struct migration *m, struct stack *s, struct err *e)
{
	struct pair *all = m->next.pairs.v;
	int r = 0;

	forget_parts(&m->next, s);
	for (uint32_t i = 0; r == 0 && i < m->next.pairs.count; i++)
		r = link_docker(m, survey_docker(m, all[i].docker_id),
				all[i].theirs, LINK_READS, &all[i].from, e);
	for (uint32_t i = 0; r >= 0 && i < m->next.pairs.count; i++) {
		r = check_pair(m, &all[i], e);
		if (r == 1 || all[i].is_same)
			link_close(&all[i].from);
		else if (r == 0)
			drop_seed(s, &all[i]);
		if (r == 1)
			forget(&m->next, i--);
	}
	return r < 0 ? r : 0;
}

static bool
has_mounted(const struct member *c, const char *name)
{
	const json_t *mounts = tree_get(c->json, "Mounts");

	for (size_t i = 0; i < json_array_size(mounts); i++)
		if (str_eq(tree_str(json_array_get(mounts, i), "Name"), name) ||
		    str_eq(tree_str(json_array_get(mounts, i), "Source"), name))
			return true;
	return false;
}

int
check_still_there(struct migration *m, const struct pair *x, struct err *e)
{
	bool is_there = x->is_guessed;

	for (uint32_t i = 0; i < m->members.count; i++)
		is_there |= has_mounted(&m->members.v[i], x->theirs);
	return is_there ? survey_check_writers(m, x, e)
			: err_set(e, -EAGAIN,
				  "Docker's %s no longer has %s: repeat the "
				  "command",
				  x->service, pair_word(x->theirs, m->a));
}
