/* cmd_network.c - swarm network ls, inspect, rm, prune, connect, disconnect.
 * For create see network_create.c. */
#include <errno.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

static const struct column columns[] = {
	{ "ID", "NETWORK ID", "network_id", 0 },
	{ "Name", "NAME", "name", 0 },
	{ "Driver", "DRIVER", "driver", 0 },
	{ "Scope", "SCOPE", "scope", 0 },
	{ "IPv4", "IPV4", NULL, COLUMN_EXTRA },
	{ "IPv6", "IPV6", NULL, COLUMN_EXTRA },
	{ "Internal", "INTERNAL", NULL, COLUMN_EXTRA },
	{ "Labels", "LABELS", NULL, COLUMN_EXTRA },
	{ "CreatedAt", "CREATED AT", NULL, COLUMN_EXTRA },
};

/* ---- ls -------------------------------------------------------------- */

static const char *
truth(const json_t *network, const char *path)
{
	return tree_bool(network, path) ? "true" : "false";
}

/* Formats a time like Go: 2006-01-02 15:04:05.999 +0000 UTC. */
static const char *
created_at(struct arena *a, const json_t *network)
{
	const char *text = tree_str(network, "Created");
	size_t len = strlen(text);

	if (len < 12 || text[len - 1] != 'Z')
		return text;
	return arena_printf(a, "%.10s %.*s +0000 UTC", text, (int)(len - 12),
			    text + 11);
}

static void
add_network(struct table *t, const json_t *network, bool whole)
{
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);
	const char *id = tree_str(network, "Id");

	cell[0] = whole ? id : short_id(a, id);
	cell[1] = tree_str(network, "Name");
	cell[2] = tree_str(network, "Driver");
	cell[3] = tree_str(network, "Scope");
	cell[4] = truth(network, "EnableIPv4");
	cell[5] = truth(network, "EnableIPv6");
	cell[6] = truth(network, "Internal");
	cell[7] = tree_pairs(a, tree_get(network, "Labels"));
	cell[8] = created_at(a, network);
}

static int
cmp_networks(const void *x, const void *y)
{
	const json_t *a = *(json_t *const *)x, *b = *(json_t *const *)y;
	int d = str_cmp_natural(tree_str(a, "Name"), tree_str(b, "Name"));

	return d != 0 ? d : strcmp(tree_str(a, "Id"), tree_str(b, "Id"));
}

static int
cmd_network_ls(struct cli *cli, const struct parsed *p)
{
	json_t *networks = NULL, **sorted;
	struct err e = { 0 };
	struct table t;
	size_t count;
	int rc = table_fetch(cli, p, "/networks", &networks, &e);

	if (rc != 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	sorted = tree_sorted(networks, &count, cmp_networks);
	for (size_t i = 0; i < count; i++)
		add_network(&t, sorted[i], flag_bool(p, "no-trunc"));
	rc = table_print(&t, flag_str(p, "format"), flag_bool(p, "quiet"));
	table_fini(&t);
	mem_free(sorted);
	json_decref(networks);
	return rc;
}

/* ---- inspect --------------------------------------------------------- */

static const char *
network_path(struct cli *cli, const char *ref)
{
	return arena_printf(&cli->arena, "/networks/%s", cli_escape(cli, ref));
}

static int
get_network(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	return cli_ask(cli, "GET", network_path(cli, ref), NULL, ret, e);
}

static int
get_verbose(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	return cli_ask(cli, "GET",
		       cli_path(cli, network_path(cli, ref),
				&(struct params){ .verbose = true }),
		       NULL, ret, e);
}

static int
cmd_network_inspect(struct cli *cli, const struct parsed *p)
{
	return inspect_print(cli, &p->args, flag_str(p, "format"), NULL,
			     flag_bool(p, "verbose") ? get_verbose
						     : get_network);
}

/* ---- rm -------------------------------------------------------------- */

#define INGRESS_WARNING                                                        \
	"Without the routing-mesh network, no service can publish "            \
	"a port\non all nodes until another one is created with --ingress."

/* Asks for confirmation if the network is the routing mesh's. If it cannot be
 * read, the removal itself reports why. */
static bool
may_remove(struct cli *cli, const char *ref)
{
	json_t *network = NULL;
	bool ingress;
	struct err e;

	if (cli_get(cli, network_path(cli, ref), &network, &e) != 0)
		return true;
	ingress = tree_bool(network, "Ingress");
	json_decref(network);
	return !ingress || cli_confirm(cli, INGRESS_WARNING);
}

/* Returns 0 also if the network does not exist and force is set. */
static int
remove_one(struct cli *cli, const char *ref, bool force, struct err *e)
{
	struct buf body = { 0 };
	int rc = cli_ask(cli, "DELETE", network_path(cli, ref), NULL, &body, e);

	buf_fini(&body);
	if (rc == 0)
		fprintf(cli->out, "%s\n", cli_clean(&cli->arena, ref));
	return rc == -ENOENT && force ? 0 : rc;
}

static int
cmd_network_rm(struct cli *cli, const struct parsed *p)
{
	struct buf errors = { 0 };
	int rc = CLI_OK;

	for (uint32_t i = 0; i < p->args.count; i++) {
		const char *ref = p->args.v[i];
		struct err e = { 0 };

		if (may_remove(cli, ref) &&
		    remove_one(cli, ref, flag_bool(p, "force"), &e) != 0)
			buf_printf(&errors, "%s%s", errors.len ? "\n" : "",
				   e.msg);
	}
	if (errors.len > 0)
		rc = cli_fail(cli, "%s", buf_cstr(&errors));
	buf_fini(&errors);
	return rc;
}

/* ---- prune ----------------------------------------------------------- */

static void
put_pruned(struct cli *cli, const struct buf *body)
{
	json_t *report =
		json_loadb(body->len ? body->p : "", body->len, 0, NULL);
	const json_t *list = tree_get(report, "NetworksDeleted");

	if (json_array_size(list) > 0)
		fputs("Deleted Networks:\n", cli->out);
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *name = json_array_get(list, i);

		cli_put(cli->out, str_or(json_string_value(name), ""));
		fputc('\n', cli->out);
	}
	if (json_array_size(list) > 0)
		fputc('\n', cli->out);
	json_decref(report);
}

static int
cmd_network_prune(struct cli *cli, const struct parsed *p)
{
	const char *filters = NULL;
	struct buf body = { 0 };
	struct err e = { 0 };
	int rc = cli_filters(cli, flag_list(p, "filter"), &filters, &e);

	if (rc == 0 && !flag_bool(p, "force") &&
	    !cli_confirm(cli, "All networks that no service or container uses "
			      "will be removed."))
		return CLI_OK; /* declining is not an error, as in Docker */
	if (rc == 0)
		rc = cli_ask(cli, "POST",
			     cli_path(cli, "/networks/prune",
				      &(struct params){ .filters = filters }),
			     NULL, &body, &e);
	if (rc == 0)
		put_pruned(cli, &body);
	buf_fini(&body);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &e);
}

/* ---- connect, disconnect --------------------------------------------- */

static int
ask_for_process(struct cli *cli, const struct parsed *p, const char *what,
		json_t *endpoint, struct err *e)
{
	const char *path = arena_printf(&cli->arena, "%s/%s",
					network_path(cli, p->args.v[0]), what);
	json_t *body = json_pack("{s:s}", "Container", p->args.v[1]);
	struct buf answer = { 0 };
	int rc;

	if (endpoint != NULL)
		tree_set(body, "EndpointConfig", endpoint);
	rc = cli_ask(cli, "POST", path, cluster_dump(body, &cli->arena),
		     &answer, e);
	buf_fini(&answer);
	return rc;
}

static json_t *
endpoint_of(const struct parsed *p)
{
	const struct strings *aliases = flag_list(p, "alias");
	json_t *endpoint = json_object(), *names = json_array();

	for (uint32_t i = 0; i < aliases->count; i++)
		json_array_append_new(names, json_string(aliases->v[i]));
	tree_set(endpoint, "Aliases", names);
	if (!str_empty(flag_str(p, "ip")))
		tree_set(endpoint, "IPAMConfig.IPv4Address",
			 json_string(flag_str(p, "ip")));
	return endpoint;
}

static int
cmd_network_connect(struct cli *cli, const struct parsed *p)
{
	struct err e = { 0 };
	uint64_t pid;
	int rc = ask_for_process(cli, p, "connect", endpoint_of(p), &e);

	if (rc == -ENOENT && !str_to_u64(p->args.v[1], &pid))
		return cli_fail(cli,
				"%s\n"
				"Specify a process by its PID: see ps, or "
				"docker inspect --format '{{.State.Pid}}'",
				e.msg);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &e);
}

static int
cmd_network_disconnect(struct cli *cli, const struct parsed *p)
{
	struct err e = { 0 };
	int rc = ask_for_process(cli, p, "disconnect", NULL, &e);

	if (rc != 0 && !(rc == -ENOENT && flag_bool(p, "force")))
		return cli_fail_err(cli, &e);
	return CLI_OK;
}

static const struct flag connect_flags[] = {
	FLAG("alias", 0, FLAG_LIST, "Additional DNS name on this network"),
	LATER("driver-opt", 0, FLAG_LIST),
	LATER("gw-priority", 0, FLAG_STRING),
	FLAG("ip", 0, FLAG_STRING,
	     "Use this IPv4 address from the subnet (default a free one)"),
	LATER("ip6", 0, FLAG_STRING),
	LATER("link", 0, FLAG_LIST),
	LATER("link-local-ip", 0, FLAG_LIST),
};

const struct command network_commands[] = {
	GROUP("network", "Manage networks", "swarm network create backend"),
	{ "network connect", NULL, "[OPTIONS] NETWORK PROCESS",
	  "Connect a local container or process to a network",
	  "swarm network connect --alias db lab postgres",
	  FLAG_ARRAY(connect_flags), 2, 2, 0, cmd_network_connect },
	{ "network disconnect", NULL, "[OPTIONS] NETWORK PROCESS",
	  "Disconnect a container or process from a network",
	  "swarm network disconnect lab postgres",
	  FLAGS(FLAG("force", 'f', FLAG_BOOL,
		     "Succeed even if the process is not connected")),
	  2, 2, 0, cmd_network_disconnect },
	{ "network inspect", NULL, "[OPTIONS] NETWORK [NETWORK...]",
	  "Print the subnet, members and free addresses of networks",
	  "swarm network inspect --verbose backend",
	  FLAGS(INSPECT_FORMAT, FLAG("verbose", 'v', FLAG_BOOL,
				     "Also show each service's virtual IP and "
				     "its tasks on all nodes")),
	  1, ARGS_MANY, 0, cmd_network_inspect },
	{ "network ls", "network list", "[OPTIONS]",
	  "List the networks of the cluster and of this node",
	  "swarm network ls --filter driver=overlay",
	  FLAGS(FILTER('f',
		       "id, name, label, driver, scope, type and dangling"),
		LIST_FORMAT, NO_TRUNC("IDs"), IDS_ONLY),
	  0, 0, 0, cmd_network_ls },
	{ "network prune", NULL, "[OPTIONS]",
	  "Remove the networks that nothing uses, except ingress",
	  "swarm network prune --filter until=24h",
	  FLAGS(FILTER(0, "until, label and label!"), DO_NOT_ASK), 0, 0, 0,
	  cmd_network_prune },
	{ "network rm", "network remove", "NETWORK [NETWORK...]",
	  "Remove networks, unless they are in use", "swarm network rm backend",
	  FLAGS(FLAG("force", 'f', FLAG_BOOL,
		     "Ignore networks that do not exist")),
	  1, ARGS_MANY, 0, cmd_network_rm },
	{ 0 },
};
