/* cmd_address.c - swarm address create, inspect, ls, move, rm: addresses that
 * float among the nodes. Docker has no such command. */
#include "core/base/str.h"
#include "core/model/floating.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

#define LOOK_MS 50
#define LOOKS_MAX 100 /* while nothing is under way */

static int
get_one(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	return cli_ask(cli, "GET",
		       arena_printf(&cli->arena, "/addresses/%s",
				    cli_escape(cli, ref)),
		       NULL, ret, e);
}

static int
read_one(struct cli *cli, const char *ref, struct arena *a,
	 struct floating *ret, struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	int r = get_one(cli, ref, &text, e);

	return r != 0 ? r
		      : model_json_read(&floating_type, text.p, text.len, a,
					ret, e);
}

struct waiting {
	struct wait wait;
	const char *name, *node_id;
	unsigned idle_looks;
};

/* Waits until a node has the address. If node_id is set, it must be that
 * node. */
static int
poll_holder(struct wait *wait, struct err *e)
{
	struct waiting *w = container_of(wait, struct waiting, wait);
	struct cli *cli = wait->cli;
	struct floating f;
	const int r = read_one(cli, w->name, &cli->arena, &f, e);

	if (r != 0)
		return r;
	if (!str_empty(f.move_to) || !str_empty(f.assigns_to))
		return WAIT_RUNNING;
	if (!str_empty(f.holder) && str_empty(f.failure) &&
	    str_eq(f.holder, str_or(w->node_id, f.holder)))
		return CLI_OK;
	/* A host that took the address meanwhile will still hand it over. */
	if (w->node_id != NULL && f.spec.hook == NULL &&
	    wait->now_ns - wait->began_ns < FLOATING_MOVE_MS * NS_PER_MS)
		return WAIT_RUNNING;
	if (w->node_id != NULL)
		return cli_fail(cli, "address %s did not move: %s", w->name,
				str_or(f.trouble,
				       "the node that holds it cannot reach "
				       "that node: run \"swarm doctor\""));
	if (++w->idle_looks <= LOOKS_MAX && str_empty(f.failure))
		return WAIT_RUNNING;
	return cli_fail(cli,
			"address %s was created, but %s; the cluster keeps "
			"retrying until you run \"swarm address rm %s\"",
			w->name, str_or(f.trouble, ""), w->name);
}

static int
finish(struct cli *cli, const struct parsed *p, const char *node_id)
{
	const char *name = p->args.v[0];
	struct waiting w = { { cli, poll_holder, "swarm address ls",
			       .pause_ms = LOOK_MS },
			     name,
			     .node_id = node_id };
	int rc = flag_bool(p, "detach") ? CLI_OK
					: wait_run(&w.wait, WAIT_BY_SIGNAL);

	if (rc == CLI_OK)
		fprintf(cli->out, "%s\n", name);
	return rc;
}

static int
cmd_address_create(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf body = { 0 }, answer = { 0 };
	struct hook hook = { flag_str(p, "hook-image"),
			     flag_str(p, "hook-secret") };
	const struct floating_spec spec = {
		.name = p->args.v[0],
		.ips = { p->args.v + 1, p->args.count - 1 },
		.constraints = *flag_list(p, "constraint"),
		.interface = flag_str(p, "interface"),
		.hook = flag_given(p, "hook-image") ? &hook : NULL,
	};
	struct err e = { 0 };

	if (spec.hook == NULL && flag_given(p, "hook-secret"))
		return cli_fail(cli, "--hook-secret needs --hook-image");
	model_json_write(&floating_spec_type, &spec, &body);
	if (cli_ask(cli, "POST", "/addresses/create", buf_cstr(&body), &answer,
		    &e) != 0)
		return cli_fail_err(cli, &e);
	return finish(cli, p, NULL);
}

static int
cmd_address_move(struct cli *cli, const struct parsed *p)
{
	const char *path = arena_printf(&cli->arena, "/addresses/%s/move",
					cli_escape(cli, p->args.v[0]));
	owned(buf_fini) struct buf answer = { 0 };
	struct err e = { 0 };
	json_t *tree;
	int rc;

	if (cli_ask(cli, "POST",
		    cli_path(cli, path,
			     &(struct params){ .node = p->args.v[1] }),
		    NULL, &answer, &e) != 0)
		return cli_fail_err(cli, &e);
	tree = json_loads(buf_cstr(&answer), 0, NULL);
	rc = finish(cli, p, tree_str(tree, "NodeID"));
	json_decref(tree);
	return rc;
}

static int
cmd_address_inspect(struct cli *cli, const struct parsed *p)
{
	return inspect_print(cli, &p->args, flag_str(p, "format"),
			     &floating_type, get_one);
}

enum { QUIET, NAME, IPS, HOLDER, SINCE, SINCE_AGO, CANDIDATES, TROUBLE };

static const struct column columns[] = {
	[QUIET] = { "", "NAME", NULL, COLUMN_EXTRA | COLUMN_SHOWN },
	[NAME] = { "Name", "NAME", NULL, 0 },
	[IPS] = { "IPs", "IPS", NULL, 0 },
	[HOLDER] = { "Holder", "HOLDER", NULL, 0 },
	[SINCE] = { "Since", "SINCE", NULL, COLUMN_EXTRA },
	[SINCE_AGO] = { "", "SINCE", NULL, COLUMN_SHOWN },
	[CANDIDATES] = { "Candidates", "CANDIDATES", NULL, 0 },
	[TROUBLE] = { "Reason", "REASON", NULL, 0 },
};

static void
add_candidates(const json_t *row, struct arena *a, const char **cell)
{
	const json_t *all = tree_get(row, "Candidates");
	size_t ready = 0;

	cell[HOLDER] = "";
	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *c = json_array_get(all, i);

		if (str_eq(tree_str(c, "NodeID"), tree_str(row, "Holder")))
			cell[HOLDER] = tree_str(c, "Hostname");
		if (str_eq(tree_str(c, "Status.State"), "ready"))
			ready++;
		else if (str_empty(cell[TROUBLE]))
			cell[TROUBLE] = arena_printf(
				a, "%s %s", tree_str(c, "Hostname"),
				tree_str(c, "Status.Reason"));
	}
	cell[CANDIDATES] =
		arena_printf(a, "%zu/%zu", ready, json_array_size(all));
}

static void
add_address(struct table *t, const json_t *row)
{
	const json_t *ips = tree_get(row, "Spec.IPs");
	const char **cell = table_row(t);
	struct arena *a = &t->cli->arena;

	cell[QUIET] = cell[NAME] = tree_str(row, "Spec.Name");
	cell[IPS] = "";
	for (size_t i = 0; i < json_array_size(ips); i++)
		cell[IPS] = arena_printf(
			a, "%s%s%s", cell[IPS], i > 0 ? ", " : "",
			str_or(json_string_value(json_array_get(ips, i)), ""));
	cell[SINCE] = tree_str(row, "Since");
	cell[SINCE_AGO] = text_ago(t->cli, tree_time(row, "Since"));
	cell[TROUBLE] = tree_str(row, "Error");
	add_candidates(row, a, cell);
}

static int
cmd_address_ls(struct cli *cli, const struct parsed *p)
{
	const struct table_source s = { "/addresses", columns,
					ARRAY_LEN(columns), add_address, NAME };

	return table_list(cli, p, &s);
}

static int
cmd_address_rm(struct cli *cli, const struct parsed *p)
{
	return cli_remove_each(cli, &p->args, "/addresses");
}

static const struct flag create_flags[] = {
	FLAG("constraint", 0, FLAG_LIST,
	     "Only assign it to nodes that match this constraint, such as "
	     "node.labels.edge==true"),
	FLAG("detach", 'd', FLAG_BOOL,
	     "Do not wait until a node holds the address"),
	FLAG("hook-image", 0, FLAG_STRING,
	     "Image that tells your provider to route the address to a node"),
	FLAG("hook-secret", 0, FLAG_STRING,
	     "Secret to mount in the hook as /run/secrets/hook"),
	FLAG("interface", 0, FLAG_STRING,
	     "Network interface for the address (default the one in its "
	     "subnet, or lo with a hook)"),
};

const struct command address_commands[] = {
	GROUP("address", "Manage floating IP addresses",
	      "swarm address create web 192.168.1.50"),
	{ "address create", NULL, "[OPTIONS] NAME IP [IP...]",
	  "Create an IP address that fails over between nodes",
	  "swarm address create web 192.168.1.50 2001:db8::50",
	  FLAG_ARRAY(create_flags), 2, ARGS_MANY, 0, cmd_address_create },
	{ "address inspect", NULL, "[OPTIONS] NAME [NAME...]",
	  "Print addresses with the state of each candidate",
	  "swarm address inspect web", FLAGS(INSPECT_FORMAT), 1, ARGS_MANY, 0,
	  cmd_address_inspect },
	{ "address ls", "address list", "[OPTIONS]",
	  "List the addresses and the nodes that hold them", "swarm address ls",
	  FLAGS(TYPED("filter", 'f', FLAG_LIST, "filter",
		      "Filter by name=PREFIX", filter_check),
		LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL,
		     "Print only the names of the addresses")),
	  0, 0, 0, cmd_address_ls },
	{ "address move", NULL, "[OPTIONS] NAME NODE",
	  "Move an address to another node", "swarm address move web host2",
	  FLAGS(FLAG("detach", 'd', FLAG_BOOL,
		     "Do not wait until the node holds the address")),
	  2, 2, 0, cmd_address_move },
	{ "address rm", "address remove", "NAME [NAME...]",
	  "Remove addresses from the cluster and its nodes",
	  "swarm address rm web", NO_FLAGS, 1, ARGS_MANY, 0, cmd_address_rm },
	{ 0 },
};
