/* pairs.c - see pairs.h. */
#include "net/cli/cluster/pairs.h"

#include <errno.h>
#include <poll.h>
#include <string.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/host/encryption.h"
#include "core/protocol/finding.h"
#include "exec/os/clock.h"
#include "exec/os/random.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/lines.h"
#include "net/cli/tree.h"

#define TRIES 2
/* How long to retry while the leader's queue is full or a node is busy. */
#define TURN_MS 60000
#define TURN_PAUSE_MS 3000

/* The doctor's checks of the network between nodes. */
static const struct {
	const char *name;
	bool is_blocking;
} checks[] = {
	{ "tcp", true },   { "gossip", true }, { "images", true },
	{ "vxlan", true }, { "mtu", false },   { "offload", false },
};

static bool
is_of_check(const json_t *line, bool only_blocking)
{
	for (size_t i = 0; i < ARRAY_LEN(checks); i++)
		if (str_eq(tree_str(line, "Check"), checks[i].name))
			return checks[i].is_blocking || !only_blocking;
	return false;
}

bool
pairs_fault_is_blocking(const json_t *fault)
{
	return is_of_check(fault, true);
}

struct test {
	json_t *faults;
	bool is_complete, may_pass_later, is_busy;
};

/* Lines with a key repeat "swarm problems", and are no result of this test. */
static int
on_line(void *ctx, json_t *line, struct err *e)
{
	struct test *t = ctx;
	const bool is_problem = str_eq(tree_str(line, "Level"), "problem");
	const bool is_untested = str_eq(tree_str(line, "Check"), "nodes") &&
				 !str_empty(tree_str(line, "NodeID"));
	const bool is_of_host = tree_bool(line, "PreventsEncryption");

	(void)e;
	t->is_complete |= tree_get(line, "Summary") != NULL;
	if (tree_get(line, "Key") != NULL ||
	    !(is_untested ||
	      (is_problem && (is_of_host || is_of_check(line, false)))))
		return 0;
	t->is_busy |= tree_i64(line, "Finding") == FINDING_BUSY;
	t->may_pass_later |=
		is_problem && !is_of_host && !tree_bool(line, "Tolerable");
	json_array_append(t->faults, line);
	return 0;
}

static int
test_once(struct cli *cli, enum pairs_goal goal, struct test *t, struct err *e)
{
	owned(lines_fini) struct lines lines = { .object = on_line, .ctx = t };
	owned(buf_fini) struct buf body = { 0 };
	int r = cli_ask(
		cli, "GET",
		cli_path(cli, "/swarm/doctor",
			 &(struct params){ .encryption = goal ==
							 PAIRS_COULD_ENCRYPT }),
		NULL, &body, e);

	t->is_busy = r == -EAGAIN;
	if (r == 0)
		r = lines_add(&lines, buf_cstr(&body), body.len, e);
	if (r == 0 && !t->is_complete)
		r = err_set(e, -EPIPE,
			    "the test of the network ended early, perhaps "
			    "because the leader changed; try again");
	return r;
}

void
pairs_warn_of_fault(struct cli *cli, const json_t *fault)
{
	cli_put(cli->err, arena_printf(&cli->arena, "warning: %s\n",
				       tree_str(fault, "Text")));
}

int
pairs_test(struct cli *cli, enum pairs_goal goal, json_t **ret, struct err *e)
{
	const uint64_t until_ms = clock_mono_ms() + TURN_MS;
	json_auto_t *faults = json_array();
	int r = 0;

	for (int tries = 0; tries < TRIES;) {
		struct test t = { faults, .is_complete = false };

		json_array_clear(faults);
		r = test_once(cli, goal, &t, e);
		if (r == 0 && !t.may_pass_later)
			break;
		if (t.is_busy && clock_mono_ms() < until_ms)
			(void)poll(NULL, 0,
				   (int)(random_u64() % TURN_PAUSE_MS));
		else
			tries++;
	}
	if (r < 0)
		return r;
	*ret = json_array();
	for (size_t i = 0; i < json_array_size(faults); i++)
		if (tree_bool(json_array_get(faults, i), "Tolerable"))
			pairs_warn_of_fault(cli, json_array_get(faults, i));
		else
			json_array_append(*ret, json_array_get(faults, i));
	return 0;
}

bool
pairs_fault_involves(const json_t *fault, const char *node_id)
{
	const json_t *peers = tree_get(fault, "Peers");

	for (size_t i = 0; i < json_array_size(peers); i++)
		if (str_eq(json_string_value(json_array_get(peers, i)),
			   node_id))
			return true;
	return str_eq(tree_str(fault, "NodeID"), node_id);
}

void
pairs_print_fault(struct cli *cli, const json_t *fault)
{
	const char *advice = tree_str(fault, "Advice");

	cli_put(cli->err, arena_printf(&cli->arena, "problem: %s\n",
				       tree_str(fault, "Text")));
	if (*advice != '\0' && !pairs_fault_is_blocking(fault))
		cli_put(cli->err,
			arena_printf(&cli->arena, "  -> %s\n", advice));
}

static void
add_once(struct strings *to, struct arena *a, const char *text)
{
	if (!str_empty(text) && !strings_has(to, text))
		strings_add(to, a, cli_clean(a, text));
}

static const char *
joined(const struct strings *all, struct arena *a)
{
	const char *text = "";

	for (uint32_t i = 0; i < all->count; i++)
		text = arena_printf(a, "%s%s%s", text, i > 0 ? ", " : "",
				    all->v[i]);
	return text;
}

/* Collects the nodes' addresses, and the ports at which managers listen. */
static void
read_nodes(struct cli *cli, struct strings *sources, struct strings *ports)
{
	struct arena *a = &cli->arena;
	json_auto_t *nodes = NULL;
	struct err ignored;

	(void)cli_get(cli, "/nodes", &nodes, &ignored); /* or none is named */
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const json_t *n = json_array_get(nodes, i);
		const char *port =
			strrchr(tree_str(n, "ManagerStatus.Addr"), ':');

		add_once(sources, a, tree_str(n, "Status.Addr"));
		add_once(sources, a,
			 json_string_value(
				 json_object_get(tree_get(n, "Spec.Labels"),
						 LABEL_DATA_PATH_ADDR)));
		add_once(ports, a, port != NULL ? port + 1 : NULL);
	}
}

void
pairs_print_rules(struct cli *cli, const struct strings *others)
{
	struct strings sources = { 0 }, ports = { 0 };
	struct arena *a = &cli->arena;
	json_auto_t *swarm = NULL;
	struct err ignored;
	unsigned port;

	(void)cli_get(cli, "/swarm", &swarm, &ignored); /* or the default */
	port = (unsigned)tree_i64(swarm, "DataPathPort") ?: DATA_PATH_PORT;
	read_nodes(cli, &sources, &ports);
	for (uint32_t i = 0; others != NULL && i < others->count; i++)
		add_once(&sources, a, others->v[i]);
	fprintf(cli->err,
		"\nIn your provider's firewall, allow this inbound traffic to "
		"every host:\n"
		"  TCP %-6s managers\n"
		"  TCP 7946   images and volumes\n"
		"  UDP 7946   failure detection\n"
		"  UDP %-6u overlay networks\n"
		"  UDP %-6u encrypted overlay networks\n"
		"  from %s\n"
		"For a firewall on a host itself, run \"swarm node add "
		"--open-firewall HOST\".\n\n",
		str_or(joined(&ports, a), CLUSTER_PORT), port,
		encryption_port(port), joined(&sources, a));
}

const char *
pairs_traffic(struct cli *cli)
{
	json_auto_t *info = NULL;
	struct err ignored;

	(void)cli_get(cli, "/info", &info, &ignored); /* or it is unknown */
	return cli_clean(&cli->arena, tree_str(info, "Swarm.Traffic"));
}
