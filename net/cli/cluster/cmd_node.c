/* cmd_node.c - swarm node ls, inspect, ps. */
#include <errno.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/objects.h"
#include "net/cli/format.h"
#include "net/cli/pretty.h"
#include "net/cli/rows.h"
#include "net/cli/service/task.h"
#include "net/cli/tree.h"
#include "core/model/naming.h"

static const struct column columns[] = {
	{ "ID", "ID", "node_id", COLUMN_EXTRA },
	{ "", "ID", NULL, COLUMN_SHOWN },
	{ "Hostname", "HOSTNAME", "hostname", 0 },
	{ "Status", "STATUS", "status", 0 },
	{ "Availability", "AVAILABILITY", "availability", 0 },
	{ "ManagerStatus", "MANAGER STATUS", "manager_status", 0 },
	{ "EngineVersion", "ENGINE VERSION", NULL, 0 },
	{ "TLSStatus", "TLS STATUS", NULL, COLUMN_EXTRA },
	{ "Self", "SELF", NULL, COLUMN_EXTRA | COLUMN_BOOL },
	{ "Build", "BUILD", NULL, COLUMN_EXTRA },
};

static const char *
manager_status(struct arena *a, const json_t *node)
{
	if (tree_bool(node, "ManagerStatus.Leader"))
		return "Leader";
	return text_title(a, tree_str(node, "ManagerStatus.Reachability"));
}

static const char *
tls_status(const json_t *node, const json_t *info)
{
	const json_t *mine = tree_get(node, "Description.TLSInfo");
	const json_t *cluster = tree_get(info, "Swarm.Cluster.TLSInfo");

	if (*tree_str(mine, "TrustRoot") == '\0' ||
	    *tree_str(cluster, "TrustRoot") == '\0')
		return "Unknown";
	return json_equal(mine, cluster) ? "Ready" : "Needs Rotation";
}

static const char *
build_of(const json_t *node)
{
	const json_t *labels = tree_get(node, "Description.Engine.Labels");

	return str_or(json_string_value(json_object_get(labels, LABEL_BUILD)),
		      "");
}

static bool
agree(const json_t *x, const json_t *y, const char *path)
{
	return str_eq(tree_str(x, path), tree_str(y, path));
}

/* Adds the build if a node has another one of this release, for the same kind
 * of processor. */
static const char *
version_of(struct arena *a, const json_t *node, const json_t *nodes)
{
	const char *path = "Description.Engine.EngineVersion";
	const char *build = build_of(node);

	for (size_t i = 0; *build != '\0' && i < json_array_size(nodes); i++) {
		const json_t *other = json_array_get(nodes, i);

		if (!str_eq(build, build_of(other)) &&
		    agree(node, other, path) &&
		    agree(node, other, "Description.Platform.Architecture"))
			return arena_printf(a, "%s+%s", tree_str(node, path),
					    build);
	}
	return tree_str(node, path);
}

static void
add_node(struct table *t, const json_t *node, const json_t *nodes,
	 const json_t *info)
{
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);
	bool self;

	cell[0] = tree_str(node, "ID");
	self = str_eq(cell[0], tree_str(info, "Swarm.NodeID"));
	cell[1] = arena_printf(a, "%s %s", cell[0], self ? "*" : " ");
	cell[2] = tree_str(node, "Description.Hostname");
	cell[3] = text_title(a, tree_str(node, "Status.State"));
	cell[4] = text_title(a, tree_str(node, "Spec.Availability"));
	cell[5] = manager_status(a, node);
	cell[6] = version_of(a, node, nodes);
	cell[7] = tls_status(node, info);
	cell[8] = self ? "true" : "false";
	cell[9] = build_of(node);
}

/* Prints to stderr the messages of nodes that stopped responding and whose
 * tasks are about to be replaced. */
static void
note_silent(struct cli *cli, json_t *const *nodes, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const char *name = tree_str(nodes[i], "Description.Hostname");

		if (*tree_str(nodes[i], "Status.ReplacedAt") == '\0')
			continue;
		fprintf(cli->err, "%s: %s\n", cli_clean(&cli->arena, name),
			cli_clean(&cli->arena,
				  tree_str(nodes[i], "Status.Message")));
	}
}

/* Prints to stderr which nodes are short of space. */
static void
note_disks(struct cli *cli, json_t *const *nodes, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const char *name = tree_str(nodes[i], "Description.Hostname");
		const char *disk = tree_str(nodes[i], "Status.Disk");

		if (*disk == '\0' ||
		    !str_eq(tree_str(nodes[i], "Status.State"), "ready"))
			continue;
		fprintf(cli->err, "%s: its disk is %s\n",
			cli_clean(&cli->arena, name),
			str_eq(disk, "full") ? "full, so it gets no new tasks"
					     : "nearly full");
	}
}

static int
cmp_nodes(const void *x, const void *y)
{
	const json_t *a = *(json_t *const *)x, *b = *(json_t *const *)y;
	int d = str_cmp_natural(tree_str(a, "Description.Hostname"),
				tree_str(b, "Description.Hostname"));

	return d != 0 ? d : strcmp(tree_str(a, "ID"), tree_str(b, "ID"));
}

static int
cmd_node_ls(struct cli *cli, const struct parsed *p)
{
	json_t *nodes = NULL, *info = NULL, **sorted;
	struct err e = { 0 };
	struct table t;
	size_t count;
	int rc = table_fetch(cli, p, "/nodes", &nodes, &e);

	if (rc == 0 && json_array_size(nodes) > 0 && !flag_bool(p, "quiet"))
		rc = cli_get(cli, "/info", &info, &e);
	if (rc != 0) {
		json_decref(nodes);
		return cli_fail_err(cli, &e);
	}
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	sorted = tree_sorted(nodes, &count, cmp_nodes);
	for (size_t i = 0; i < count; i++)
		add_node(&t, sorted[i], nodes, info);
	rc = table_print(&t, flag_str(p, "format"), flag_bool(p, "quiet"));
	if (!flag_given(p, "format") && !flag_bool(p, "quiet")) {
		note_silent(cli, sorted, count);
		note_disks(cli, sorted, count);
	}
	table_fini(&t);
	mem_free(sorted);
	json_decref(nodes);
	json_decref(info);
	return rc;
}

/* Resolves "self" to the ID of this daemon's node. */
static int
node_ref(struct cli *cli, const char *ref, const char **ret, struct err *e)
{
	json_t *info = NULL;
	int rc;

	*ret = ref;
	if (!str_eq(ref, "self"))
		return 0;
	rc = cli_get(cli, "/info", &info, e);
	if (rc != 0)
		return rc;
	*ret = arena_strdup(&cli->arena, tree_str(info, "Swarm.NodeID"));
	json_decref(info);
	/* A request without an ID would list all nodes. */
	if (**ret == '\0')
		return err_set(e, -EAGAIN,
			       "Error response from daemon: This node is not a "
			       "swarm manager. Use \"swarm init\" to make it a "
			       "manager and try again.");
	return 0;
}

static int
get_node(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	const char *id;
	int rc = node_ref(cli, ref, &id, e);

	if (rc != 0)
		return rc;
	return cli_ask(
		cli, "GET",
		arena_printf(&cli->arena, "/nodes/%s", cli_escape(cli, id)),
		NULL, ret, e);
}

static int
cmd_node_inspect(struct cli *cli, const struct parsed *p)
{
	if (flag_bool(p, "pretty")) {
		if (flag_given(p, "format"))
			return cli_fail(cli, "--format is incompatible with "
					     "human friendly format");
		return pretty_print(cli, &p->args, get_node, pretty_node);
	}
	return inspect_print(cli, &p->args, flag_str(p, "format"), &node_type,
			     get_node);
}

static int
cmd_node_ps(struct cli *cli, const struct parsed *p)
{
	static const char *self[] = { "self" };
	struct strings refs = p->args, ids = { 0 };
	const char *filters;
	struct err e = { 0 };
	struct names names = { .cli = cli };
	struct buf errors = { 0 };
	int rc;

	if (refs.count == 0)
		refs = (struct strings){ .v = self, .count = 1 };
	ids.v = arena_array(&cli->arena, refs.count, sizeof(*ids.v));
	for (uint32_t i = 0; i < refs.count; i++) {
		struct buf body = { 0 };

		rc = get_node(cli, refs.v[i], &body, &e);
		if (rc == 0) {
			json_t *node = json_loadb(body.p, body.len, 0, NULL);

			ids.v[ids.count++] =
				arena_strdup(&cli->arena, tree_str(node, "ID"));
			json_decref(node);
		} else {
			buf_printf(&errors, "%s%s", errors.len ? "\n" : "",
				   e.msg);
		}
		buf_fini(&body);
	}
	rc = cli_filters(
		cli, filters_with(cli, flag_list(p, "filter"), "node", &ids),
		&filters, &e);
	if (rc != 0)
		rc = cli_fail_err(cli, &e);
	else if (ids.count > 0)
		rc = tasks_print(cli, p, filters, &names);
	if (errors.len > 0)
		rc = cli_fail(cli, "%s", buf_cstr(&errors));
	buf_fini(&errors);
	names_fini(&names);
	return rc;
}

const struct command node_commands[] = {
	GROUP("node", "Add, list, drain and remove the hosts of the cluster",
	      "swarm node ls"),
	{ "node inspect", NULL, "[OPTIONS] self|NODE [NODE...]",
	  "Print the settings, resources and state of nodes",
	  "swarm node inspect --pretty self", FLAGS(INSPECT_FORMAT, PRETTY), 1,
	  ARGS_MANY, 0, cmd_node_inspect },
	{ "node ls", "node list", "[OPTIONS]",
	  "List the nodes with their state and role",
	  "swarm node ls --filter role=manager",
	  FLAGS(FILTER('f', "id, name, role, membership, node.label and label "
			    "(of the daemon)"),
		LIST_FORMAT, IDS_ONLY),
	  0, 0, 0, cmd_node_ls },
	{ "node ps", NULL, "[OPTIONS] [NODE...]",
	  "List the tasks of the given nodes, or of this one",
	  "swarm node ps --filter desired-state=running host2",
	  FLAGS(TASK_LIST_FLAGS("id, name, label, service and desired-state")),
	  0, ARGS_MANY, 0, cmd_node_ps },
	{ 0 },
};
