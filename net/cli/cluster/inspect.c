/* inspect.c - swarm cluster inspect. */
#include <errno.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/objects.h"
#include "net/cli/pretty.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

static int
get_cluster(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	const int r = cli_ask(cli, "GET", "/swarm", NULL, ret, e);
	json_auto_t *c = r == 0 ? json_loads(buf_cstr(ret), 0, NULL) : NULL;

	if (r < 0 || str_eq(ref, "default") ||
	    str_starts(tree_str(c, "ID"), ref))
		return r;
	return err_set(e, -ENOENT,
		       "no such cluster: %s; this one is named default", ref);
}

/* Scripts for SwarmKit look for "Worker:" and "Manager:". */
static void
put_cluster(struct cli *cli, const json_t *c, struct buf *out)
{
	const json_t *external = tree_get(c, "Spec.CAConfig.ExternalCAs");
	char heartbeat[TIME_TEXT_MAX], expiry[TIME_TEXT_MAX];

	(void)cli;
	duration_format(tree_i64(c, "Spec.Dispatcher.HeartbeatPeriod"),
			heartbeat);
	duration_format(tree_i64(c, "Spec.CAConfig.NodeCertExpiry"), expiry);
	buf_printf(out, "ID: %s\nName: %s\n", tree_str(c, "ID"),
		   tree_str(c, "Spec.Name"));
	buf_printf(
		out,
		"Task history: %lld\nHeartbeat: %s\nCertificate expiry: %s\n",
		(long long)tree_i64(
			c, "Spec.Orchestration.TaskHistoryRetentionLimit"),
		heartbeat, expiry);
	for (size_t i = 0; i < json_array_size(external); i++)
		buf_printf(out, "External CA: %s\n",
			   tree_str(json_array_get(external, i), "URL"));
	pretty_labels(tree_get(c, "Spec.Labels"), "Label: ", "=", out);
	buf_printf(out, "Join tokens:\n  Worker: %s\n  Manager: %s\n",
		   tree_str(c, "JoinTokens.Worker"),
		   tree_str(c, "JoinTokens.Manager"));
}

static int
cmd_cluster_inspect(struct cli *cli, const struct parsed *p)
{
	const char *ref = p->args.count > 0 ? p->args.v[0] : "default";
	const struct strings refs = { &ref, 1 };

	if (!flag_given(p, "format"))
		return pretty_print(cli, &refs, get_cluster, put_cluster);
	return inspect_print(cli, &refs, flag_str(p, "format"), &cluster_type,
			     get_cluster);
}

const struct command cluster_commands[] = {
	GROUP("cluster", "Show the cluster's settings and join tokens",
	      "swarm cluster inspect"),
	{ "cluster inspect", NULL, "[OPTIONS] [default]",
	  "Print the settings and the join tokens",
	  "swarm cluster inspect --format json",
	  FLAGS(FLAG(
		  "format", 'f', FLAG_STRING,
		  "Print as json or with a Go template (default a summary)")),
	  0, 1, 0, cmd_cluster_inspect },
	{ 0 },
};
