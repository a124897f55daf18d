/* network.c - the commands and flags of "swarm network". */
#include "net/cli/service/text.h"
#include "net/cli/table/rows.h"

static const struct flag connect_flags[] = {
	FLAG("alias", 0, FLAG_LIST, "Another DNS name in this network"),
	LATER("driver-opt", 0, FLAG_LIST),
	LATER("gw-priority", 0, FLAG_STRING),
	FLAG("ip", 0, FLAG_STRING,
	     "Take this IPv4 address of the subnet (default a free one)"),
	LATER("ip6", 0, FLAG_STRING),
	LATER("link", 0, FLAG_LIST),
	LATER("link-local-ip", 0, FLAG_LIST),
};

static const struct flag create_flags[] = {
	FLAG("attachable", 0, FLAG_BOOL,
	     "Also admit 'swarm network connect' and 'docker run'"),
	TYPED("aux-address", 0, FLAG_LIST, "map",
	      "Never assign this address, given as NAME=ADDRESS", pair_check),
	LATER("config-from", 0, FLAG_STRING),
	LATER("config-only", 0, FLAG_BOOL),
	PRESET("driver", 'd', FLAG_STRING, "overlay",
	       "\"overlay\" spans all nodes; \"bridge\" is only for single "
	       "containers of this node"),
	TYPED("gateway", 0, FLAG_LIST, NULL,
	      "Address to reserve as the gateway (default the subnet's first)",
	      fields_check),
	FLAG("ingress", 0, FLAG_BOOL,
	     "Use this network for published ports; remove the present one "
	     "first"),
	FLAG("internal", 0, FLAG_BOOL,
	     "Give containers no way out of the cluster through this network"),
	TYPED("ip-range", 0, FLAG_LIST, NULL,
	      "Assign addresses only from this part of --subnet (default all "
	      "of it)",
	      fields_check),
	PRESET("ipam-driver", 0, FLAG_STRING, "default",
	       "No other is supported: the managers assign all addresses"),
	LATER("ipam-opt", 0, FLAG_LIST),
	LATER("ipv4", 0, FLAG_BOOL),
	LATER("ipv6", 0, FLAG_BOOL),
	TYPED("label", 0, FLAG_LIST, NULL, "Set the label KEY=VALUE",
	      label_check),
	TYPED("opt", 'o', FLAG_LIST, "map",
	      "encrypted turns on IPsec between nodes; "
	      "com.docker.network.driver.mtu=N sets the MTU in bytes",
	      pair_check),
	FLAG("scope", 0, FLAG_STRING,
	     "Accepted for compatibility; the driver determines the scope"),
	TYPED("subnet", 0, FLAG_LIST, NULL,
	      "IPv4 subnet, from /16 to /29, such as 10.50.0.0/24 (default a "
	      "free one of the cluster's pool)",
	      fields_check),
};

static const struct flag disconnect_flags[] = {
	FLAG("force", 'f', FLAG_BOOL,
	     "Succeed even if the process is not connected"),
};

static const struct flag inspect_flags[] = {
	INSPECT_FORMAT,
	FLAG("verbose", 'v', FLAG_BOOL,
	     "Add each service's virtual address and its tasks on all nodes"),
};

static const struct flag ls_flags[] = {
	FILTER('f', "id, name, label, driver, scope, type and dangling"),
	LIST_FORMAT,
	NO_TRUNC("IDs"),
	IDS_ONLY,
};

static const struct flag prune_flags[] = {
	FILTER(0, "until, label and label!"),
	DO_NOT_ASK,
};

static const struct flag rm_flags[] = {
	FLAG("force", 'f', FLAG_BOOL, "Ignore networks that do not exist"),
};

static const struct flag route_ls_flags[] = {
	TYPED("filter", 'f', FLAG_LIST, "filter",
	      "Select by host=PREFIX, service=PREFIX or "
	      "state=ready|partial|down",
	      filter_check),
	LIST_FORMAT,
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the URLs"),
};

static const struct command rows[] = {
	GROUP("network", "Connect services across nodes",
	      "swarm network create backend"),
	{ "network connect", NULL, "[OPTIONS] NETWORK PROCESS",
	  "Add a container or process of this node to a network",
	  "swarm network connect --alias db lab postgres", FLAGS(connect_flags),
	  2, 2, 0, cmd_network_connect },
	{ "network create", NULL, "[OPTIONS] NETWORK",
	  "Create a network in which services find each other by name",
	  "swarm network create --opt encrypted backend", FLAGS(create_flags),
	  1, 1, 0, cmd_network_create },
	{ "network disconnect", NULL, "[OPTIONS] NETWORK PROCESS",
	  "Take a container or process out of a network",
	  "swarm network disconnect lab postgres", FLAGS(disconnect_flags), 2,
	  2, 0, cmd_network_disconnect },
	{ "network inspect", NULL, "[OPTIONS] NETWORK [NETWORK...]",
	  "Print the subnet, members and free addresses of networks",
	  "swarm network inspect --verbose backend", FLAGS(inspect_flags), 1,
	  ARGS_MANY, 0, cmd_network_inspect },
	{ "network ls", "network list", "[OPTIONS]",
	  "List the networks of the cluster and of this node",
	  "swarm network ls --filter driver=overlay", FLAGS(ls_flags), 0, 0, 0,
	  cmd_network_ls },
	{ "network prune", NULL, "[OPTIONS]",
	  "Remove the networks that nothing uses, except ingress",
	  "swarm network prune --filter until=24h", FLAGS(prune_flags), 0, 0, 0,
	  cmd_network_prune },
	{ "network rm", "network remove", "NETWORK [NETWORK...]",
	  "Remove networks, unless they are in use", "swarm network rm backend",
	  FLAGS(rm_flags), 1, ARGS_MANY, 0, cmd_network_rm },
	GROUP("route", "See the host names at which services are served",
	      "swarm route ls"),
	{ "route ls", "route list", "[OPTIONS]",
	  "List the routes, whether each works, and why not",
	  "swarm route ls --filter state=down", FLAGS(route_ls_flags), 0, 0, 0,
	  cmd_route_ls },
};

const struct command_table network_table = TABLE(rows);
