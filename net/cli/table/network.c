/* network.c - the flags of the commands for networks. */
#include "net/cli/table/rows.h"
#include "net/cli/service/text.h"

/* Each value may contain several, separated by commas. */
#define FIELDS(name, help)                                                     \
	{                                                                      \
		name, 0, FLAG_LIST, NULL, NULL, help, 0, fields_check          \
	}

const struct flag network_create_flags[] = {
	FLAG("attachable", 0, FLAG_BOOL, "Enable manual container attachment"),
	MAP("aux-address", 0,
	    "Auxiliary IPv4 addresses used by Network driver"),
	LATER("config-from", 0, FLAG_STRING),
	LATER("config-only", 0, FLAG_BOOL),
	{ "driver", 'd', FLAG_STRING, NULL, "overlay",
	  "Driver to manage the Network", 0, NULL },
	FIELDS("gateway", "IPv4 Gateway for the subnet"),
	FLAG("ingress", 0, FLAG_BOOL, "Create swarm routing-mesh network"),
	FLAG("internal", 0, FLAG_BOOL,
	     "Restrict external access to the network"),
	FIELDS("ip-range", "Allocate container ip from a sub-range"),
	{ "ipam-driver", 0, FLAG_STRING, NULL, "default",
	  "IP Address Management Driver", 0, NULL },
	LATER("ipam-opt", 0, FLAG_LIST),
	LATER("ipv4", 0, FLAG_BOOL),
	LATER("ipv6", 0, FLAG_BOOL),
	{ "label", 0, FLAG_LIST, NULL, NULL, "Set metadata on a network", 0,
	  label_check },
	MAP("opt", 'o', "Set driver specific options"),
	FLAG("scope", 0, FLAG_STRING, "Control the network's scope"),
	FIELDS("subnet",
	       "Subnet in CIDR format that represents a network segment"),
};
const size_t network_create_flags_count = ARRAY_LEN(network_create_flags);

const struct flag network_connect_flags[] = {
	FLAG("alias", 0, FLAG_LIST, "Add network-scoped alias for the process"),
	LATER("driver-opt", 0, FLAG_LIST),
	LATER("gw-priority", 0, FLAG_STRING),
	FLAG("ip", 0, FLAG_STRING, "IPv4 address (e.g., \"172.30.100.104\")"),
	LATER("ip6", 0, FLAG_STRING),
	LATER("link", 0, FLAG_LIST),
	LATER("link-local-ip", 0, FLAG_LIST),
};
const size_t network_connect_flags_count = ARRAY_LEN(network_connect_flags);

const struct flag network_disconnect_flags[] = {
	FLAG("force", 'f', FLAG_BOOL,
	     "Do not error if the process is not connected"),
};
const size_t network_disconnect_flags_count =
	ARRAY_LEN(network_disconnect_flags);

const struct flag network_list_flags[] = {
	{ "filter", 'f', FLAG_LIST, "filter", NULL,
	  "Provide filter values (e.g. \"driver=overlay\")", 0, filter_check },
	FLAG("format", 0, FLAG_STRING, LIST_FORMAT),
	FLAG("no-trunc", 0, FLAG_BOOL, "Do not truncate the output"),
	FLAG("quiet", 'q', FLAG_BOOL, "Only display network IDs"),
};
const size_t network_list_flags_count = ARRAY_LEN(network_list_flags);

const struct flag network_inspect_flags[] = {
	FLAG("format", 'f', FLAG_STRING, INSPECT_FORMAT),
	FLAG("verbose", 'v', FLAG_BOOL, "Verbose output for diagnostics"),
};
const size_t network_inspect_flags_count = ARRAY_LEN(network_inspect_flags);

const struct flag network_rm_flags[] = {
	FLAG("force", 'f', FLAG_BOOL,
	     "Do not error if the network does not exist"),
};
const size_t network_rm_flags_count = ARRAY_LEN(network_rm_flags);

const struct flag network_prune_flags[] = {
	{ "filter", 0, FLAG_LIST, "filter", NULL,
	  "Provide filter values (e.g. \"until=<timestamp>\")", 0,
	  filter_check },
	FLAG("force", 'f', FLAG_BOOL, "Do not prompt for confirmation"),
};
const size_t network_prune_flags_count = ARRAY_LEN(network_prune_flags);
