/* externals.c - copies what the file only names: external secrets, configs and
 * networks, and the labels of nodes; see docker_impl.h. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/cli/docker/docker_impl.h"
#include "net/cli/tree.h"

#define NODE_LABELS "node.labels."

static bool
cluster_has(struct migration *m, const char *kind, const char *name)
{
	json_auto_t *it = NULL;
	struct err ignored; /* the deployment reports it */

	return cli_get(m->cli,
		       arena_printf(m->a, "/%ss/%s", kind,
				    cli_escape(m->cli, name)),
		       &it, &ignored) != -ENOENT;
}

static bool
has_spec(const struct stack *s, bool is_secret, const char *name)
{
	const struct content_spec *v = is_secret ? s->secrets.v : s->configs.v;

	for (uint32_t i = 0;
	     i < (is_secret ? s->secrets.count : s->configs.count); i++)
		if (str_eq(v[i].name, name))
			return true;
	return false;
}

/* Returns the names that neither the file nor the cluster has. */
static struct strings
count_missing(struct migration *m, const struct stack *s, bool is_secret)
{
	struct strings all = { 0 };

	for (uint32_t i = 0; i < s->services.count; i++) {
		const struct container_spec *c =
			s->services.v[i].spec.task.container;
		const struct content_ref *v =
			is_secret ? c->secrets.v : c->configs.v;

		for (uint32_t k = 0;
		     k < (is_secret ? c->secrets.count : c->configs.count); k++)
			if (!has_spec(s, is_secret, v[k].name) &&
			    !cluster_has(m, is_secret ? "secret" : "config",
					 v[k].name))
				strings_add(&all, m->a, v[k].name);
	}
	return all;
}

struct stack
externals_foresee(struct migration *m, const struct stack *s)
{
	const struct kvs own =
		kvs_with(&(struct kvs){ 0 }, m->a, STACK_LABEL, m->stack);
	const struct strings secrets = count_missing(m, s, true);
	const struct strings configs = count_missing(m, s, false);
	const struct bytes any = { (const uint8_t *)"?", 1 };
	struct stack all = *s;

	for (uint32_t i = 0; i < secrets.count; i++)
		*array_add(&all.secrets, m->a) =
			(struct content_spec){ secrets.v[i], own, .data = any };
	for (uint32_t i = 0; i < configs.count; i++)
		*array_add(&all.configs, m->a) =
			(struct content_spec){ configs.v[i], own, .data = any };
	all.external_networks = (struct strings){ 0 };
	for (uint32_t i = 0; i < s->external_networks.count; i++) {
		const char *name = s->external_networks.v[i];

		if (cluster_has(m, "network", name))
			strings_add(&all.external_networks, m->a, name);
		else
			*array_add(&all.networks, m->a) =
				(struct network_body){ name, "overlay",
						       .labels = own };
	}
	return all;
}

/* ---- creating them ------------------------------------------------------- */

static int
create(struct migration *m, const char *kind, const struct type *t,
       const void *spec, struct err *e)
{
	owned(buf_fini) struct buf body = { .secret = true };
	owned(buf_fini) struct buf answer = { 0 };

	model_json_write(t, spec, &body);
	return cli_ask(m->cli, "POST", arena_printf(m->a, "/%ss/create", kind),
		       buf_cstr(&body), &answer, e);
}

/* Returns the secret's path in the container, or NULL. */
static const char *
secret_path(struct migration *m, const struct member *c, const char *name)
{
	for (size_t i = 0; i < json_array_size(m->services); i++) {
		const json_t *s = json_array_get(m->services, i);
		const json_t *all =
			tree_get(s, "Spec.TaskTemplate.ContainerSpec.Secrets");

		for (size_t k = 0; k < json_array_size(all); k++) {
			const json_t *it = json_array_get(all, k);
			const char *file = tree_str(it, "File.Name");

			if (str_eq(tree_str(s, "Spec.Name"), c->service) &&
			    str_eq(tree_str(it, "SecretName"), name))
				return arena_printf(
					m->a, "%s%s",
					*file == '/' ? "" : "/run/secrets/",
					file);
		}
	}
	return NULL;
}

/* Docker's API does not reveal a secret's data, but its tasks have it. */
static int
copy_secret(struct migration *m, const char *name, struct err *e)
{
	for (uint32_t i = 0; i < m->members.count; i++) {
		const struct member *c = &m->members.v[i];
		struct migration_message order = {
			MIGRATION_READ, .text = secret_path(m, c, name),
			.number = tree_i64(c->json, "State.Pid")
		};
		owned(link_close) struct link l = { 0 };

		if (order.text == NULL)
			continue;
		return link_docker(m, c->docker, NULL, LINK_READS, &l, e)
			       ?: link_ask(m, &l, &order, e)
			       ?: create(m, "secret", &secret_spec_type,
					 &(struct content_spec){
						 name, .data = order.data },
					 e);
	}
	return err_set(e, -ENOENT,
		       "no running Docker task uses it: create it with \"swarm "
		       "secret create\"");
}

static int
copy_config(struct migration *m, const char *name, struct err *e)
{
	json_auto_t *all = NULL;
	struct content_spec spec;
	char *text;
	int r = docker_json(&m->dockers.v[0], WORDS("config", "inspect", name),
			    &all, e);

	if (r < 0 || json_array_size(all) == 0)
		return r
			       ?: err_set(e, -ENOENT,
					  "Docker does not have it either: "
					  "create it with \"swarm config "
					  "create\"");
	text = json_dumps(tree_get(json_array_get(all, 0), "Spec"), 0);
	r = model_json_read(&config_spec_type, str_or(text, ""),
			    strlen(str_or(text, "")), m->a, &spec, e);
	free(text);
	return r ?: create(m, "config", &config_spec_type, &spec, e);
}

static int
copy_network(struct migration *m, const char *name, struct err *e)
{
	json_auto_t *all = NULL;
	const json_t *theirs;
	const int r = docker_json(&m->dockers.v[0],
				  WORDS("network", "inspect", name), &all, e);

	theirs = json_array_get(all, 0);
	if (r < 0 || theirs == NULL)
		return r
			       ?: err_set(e, -ENOENT,
					  "Docker does not have it either: "
					  "create it with \"swarm network "
					  "create\"");
	return create(m, "network", &network_body_type,
		      &(struct network_body){
			      name, "overlay", .attachable = true,
			      .internal = tree_bool(theirs, "Internal") },
		      e);
}

int
externals_create(struct migration *m, const struct stack *s, struct err *e)
{
	const struct {
		const char *kind;
		struct strings names;
		int (*copy)(struct migration *m, const char *name,
			    struct err *e);
	} kinds[] = {
		{ "secret", count_missing(m, s, true), copy_secret },
		{ "config", count_missing(m, s, false), copy_config },
		{ "network", s->external_networks, copy_network },
	};

	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		for (uint32_t k = 0; k < kinds[i].names.count; k++) {
			const char *name = kinds[i].names.v[k];
			int r;

			if (cluster_has(m, kinds[i].kind, name))
				continue;
			r = kinds[i].copy(m, name, e);
			if (r < 0)
				return err_wrap(e, r, "cannot copy %s %s",
						kinds[i].kind, name);
			fprintf(m->cli->err, "Copied %s %s\n", kinds[i].kind,
				cli_clean(m->a, name));
		}
	return 0;
}

/* ---- the labels of nodes ------------------------------------------------- */

static struct strings
labels_named(struct migration *m, const struct stack *s)
{
	struct strings keys = { 0 };

	for (uint32_t i = 0; i < s->services.count; i++) {
		const struct placement *p =
			s->services.v[i].spec.task.placement;

		for (uint32_t k = 0; p != NULL && k < p->constraints.count;
		     k++) {
			const char *key =
				strstr(p->constraints.v[k], NODE_LABELS);

			if (key == NULL)
				continue;
			key += strlen(NODE_LABELS);
			strings_add(&keys, m->a,
				    arena_strndup(m->a, key,
						  strcspn(key, "=! \t")));
		}
	}
	return keys;
}

static int
label_node(struct migration *m, const json_t *ours, const char *label,
	   struct err *e)
{
	FILE *said = fopen("/dev/null", "we");
	const int rc =
		said == NULL
			? CLI_FAILED
			: cli_run_into(m->cli,
				       WORDS("node", "update", "--label-add",
					     label, tree_str(ours, "ID")),
				       said);

	if (said != NULL)
		(void)fclose(said);
	return rc == CLI_OK ? 0
			    : err_set(e, -EIO,
				      "cannot label a node: try \"swarm node "
				      "update --label-add %s %s\"",
				      label, tree_str(ours, "ID"));
}

/* Returns how many labels the node is missing. */
static int
label_namesake(struct migration *m, const json_t *theirs,
	       const struct strings *keys, bool dry_run, struct err *e)
{
	const char *name = tree_str(theirs, "Description.Hostname");
	int count = 0;

	for (size_t i = 0; i < json_array_size(m->nodes); i++) {
		const json_t *ours = json_array_get(m->nodes, i);

		for (uint32_t k = 0; k < keys->count; k++) {
			const char *value =
				survey_label(theirs, "Spec.Labels", keys->v[k]);
			const char *label = arena_printf(
				m->a, "%s=%s", keys->v[k], str_or(value, ""));

			if (!str_eq(tree_str(ours, "Description.Hostname"),
				    name) ||
			    value == NULL ||
			    survey_label(ours, "Spec.Labels", keys->v[k]) !=
				    NULL)
				continue;
			if (!dry_run && label_node(m, ours, label, e) < 0)
				return -EIO;
			fprintf(m->cli->err, "Node %s gets the label %s\n",
				cli_clean(m->a, name), cli_clean(m->a, label));
			count++;
		}
	}
	return count;
}

int
externals_label_nodes(struct migration *m, const struct stack *s, bool dry_run,
		      struct err *e)
{
	const struct docker *d = &m->dockers.v[0];
	const struct strings keys = labels_named(m, s);
	json_auto_t *all = NULL;
	struct strings ids;
	int r, count = 0;

	if (keys.count == 0 || !d->is_manager)
		return 0;
	r = docker_list(d, WORDS("node", "ls", "--quiet"), m->a, &ids, e)
		    ?: docker_json(d,
				   docker_words(WORDS("node", "inspect"), &ids,
						m->a),
				   &all, e);
	for (size_t i = 0; r >= 0 && i < json_array_size(all); i++) {
		r = label_namesake(m, json_array_get(all, i), &keys, dry_run,
				   e);
		count += r;
	}
	return r < 0 ? r : count;
}
