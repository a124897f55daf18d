/*
 * table.c - all commands and flags, in the order of the help. Texts match
 * Docker's where the meaning is the same. Rows marked NOT_YET exist in Docker
 * but are not supported here, and are refused by name.
 */
#include <errno.h>
#include <string.h>

#include "core/model/naming.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/table/rows.h"
#include "net/cli/service/text.h"

#define DETACH                                                                 \
	FLAG("detach", 'd', FLAG_BOOL,                                         \
	     "Exit immediately instead of waiting for the service to "         \
	     "converge")

#define TLS                                                                    \
	FLAG("tlscacert", 0, FLAG_STRING,                                      \
	     "Trust certs signed only by this CA (default is ca.pem in "       \
	     "$DOCKER_CERT_PATH or ~/.docker)"),                               \
		FLAG("tlscert", 0, FLAG_STRING,                                \
		     "Path to TLS certificate file (default is cert.pem "      \
		     "there)"),                                                \
		FLAG("tlskey", 0, FLAG_STRING,                                 \
		     "Path to TLS key file (default is key.pem there)"),       \
		FLAG("tlsverify", 0, FLAG_BOOL,                                \
		     "Use TLS and verify the remote")

const struct flag global_flags[] = {
	{ "host", 'H', FLAG_STRING, "list", NULL,
	  "Daemon to connect to: unix://PATH, ssh://HOST or tcp://HOST:PORT "
	  "(default is $SWARM_HOST, then unix:///run/swarm/swarm.sock)",
	  0, NULL },
	FLAG("debug", 'D', FLAG_BOOL, "Enable debug mode"),
	FLAG("version", 'v', FLAG_BOOL, "Print version information and quit"),
	LATER("config", 0, FLAG_STRING),
	LATER("context", 'c', FLAG_STRING),
	LATER("log-level", 'l', FLAG_STRING),
	LATER("tls", 0, FLAG_BOOL),
	TLS,
};

const size_t global_flag_count = ARRAY_LEN(global_flags);

/* ---- daemon, swarm --------------------------------------------------- */

#define UNITS " (ns|us|ms|s|m|h)"
#define SECRET(name, help)                                                     \
	{                                                                      \
		name, 0, FLAG_STRING, NULL, NULL, help, FLAG_SECRET, NULL      \
	}
#define TOKEN                                                                  \
	SECRET("token", "Token for entry into the swarm"),                     \
		FLAG("token-file", 0, FLAG_STRING,                             \
		     "File with the token (\"-\" for STDIN; default is "       \
		     "$SWARM_TOKEN)")
#define ADVERTISE_ADDR                                                         \
	FLAG("advertise-addr", 0, FLAG_STRING,                                 \
	     "Advertised address (format: \"<ip|interface>[:port]\")")
#define LISTEN_ADDR                                                            \
	{                                                                      \
		"listen-addr", 0, FLAG_STRING, "node-addr",                    \
			CLUSTER_LISTEN_ADDR,                                   \
			"Listen address (format: \"<ip|interface>[:port]\")",  \
			0, node_addr_check                                     \
	}
#define DATA_PATH_ADDR                                                         \
	FLAG("data-path-addr", 0, FLAG_STRING,                                 \
	     "Address or interface to use for data path traffic (format: "     \
	     "\"<ip|interface>\")")
#define PLACE                                                                  \
	ADVERTISE_ADDR,                                                        \
		{ "availability",                                              \
		  0,                                                           \
		  FLAG_STRING,                                                 \
		  NULL,                                                        \
		  "active",                                                    \
		  "Availability of the node (\"active\", \"pause\", "          \
		  "\"drain\")",                                                \
		  0,                                                           \
		  NULL },                                                      \
		DATA_PATH_ADDR, LISTEN_ADDR
#define CERT_EXPIRY                                                            \
	{                                                                      \
		"cert-expiry", 0, FLAG_DURATION, NULL, "2160h0m0s",            \
			"Validity period for node certificates" UNITS, 0, NULL \
	}
#define CLUSTER_SPEC                                                           \
	CERT_EXPIRY,                                                           \
		{ "dispatcher-heartbeat",                                      \
		  0,                                                           \
		  FLAG_DURATION,                                               \
		  NULL,                                                        \
		  "5s",                                                        \
		  "Dispatcher heartbeat period" UNITS,                         \
		  0,                                                           \
		  NULL },                                                      \
		LATER("external-ca", 0, FLAG_LIST),                            \
		{ "image-gc",                                                  \
		  0,                                                           \
		  FLAG_STRING,                                                 \
		  NULL,                                                        \
		  IMAGE_GC_DEFAULT,                                            \
		  "When to remove unused images, by how full the disk is "     \
		  "(\"off\": never)",                                          \
		  0,                                                           \
		  NULL },                                                      \
		FLAG("max-snapshots", 0, FLAG_U64,                             \
		     "Number of additional Raft snapshots to retain"),         \
		{ "node-grace",                                                \
		  0,                                                           \
		  FLAG_DURATION,                                               \
		  NULL,                                                        \
		  "2s",                                                        \
		  "How long a node may be silent before its tasks are "        \
		  "replaced" UNITS,                                            \
		  0,                                                           \
		  NULL },                                                      \
		{ "snapshot-interval",                                         \
		  0,                                                           \
		  FLAG_U64,                                                    \
		  NULL,                                                        \
		  "10000",                                                     \
		  "Number of log entries between Raft snapshots",              \
		  0,                                                           \
		  NULL },                                                      \
	{                                                                      \
		"task-history-limit", 0, FLAG_I64, NULL, "5",                  \
			"Task history retention limit", 0, NULL                \
	}

#define DOCKER_SOCKET                                                          \
	FLAG("docker-socket", 0, FLAG_BOOL,                                    \
	     "Let Docker's clients find swarm at /var/run/docker.sock, if no " \
	     "Docker is there")

static const struct flag daemon_flags[] = {
	{ "root", 0, FLAG_STRING, NULL, "/var/lib/swarm",
	  "Directory for persistent data", 0, NULL },
	{ "run", 0, FLAG_STRING, NULL, "/run/swarm",
	  "Directory for sockets, bundles and namespaces", 0, NULL },
	{ "host", 'H', FLAG_LIST, NULL, NULL,
	  "Listen there: unix://PATH instead of swarm.sock in --run, or also "
	  "tcp://ADDRESS:PORT",
	  0, NULL },
	TLS,
	DOCKER_SOCKET,
	FLAG("hostname", 0, FLAG_STRING,
	     "Name of this node (default is the host's)"),
	{ "runtime", 0, FLAG_STRING, NULL, NULL,
	  "OCI runtime, runc or crun (default is runc from PATH)", 0, NULL },
	{ "log-level", 0, FLAG_STRING, NULL, "info",
	  "Lowest level of messages to log (\"debug\", \"info\", \"warn\", "
	  "\"error\")",
	  0, NULL },
	{ "load-balancer", 0, FLAG_STRING, NULL, "auto",
	  "Load balancer for services (\"auto\", \"ipvs\", \"nftables\")", 0,
	  NULL },
	{ "metrics-addr", 0, FLAG_STRING, NULL, NULL,
	  "Address and port to serve metrics on, such as 127.0.0.1:9323", 0,
	  NULL },
	{ "registry-mirror", 0, FLAG_LIST, "url", NULL,
	  "Mirror of Docker Hub, which is asked first", 0, NULL },
	{ "insecure-registry", 0, FLAG_LIST, "host", NULL,
	  "Registry without a valid certificate, or with plain HTTP", 0, NULL },
	{ "node-generic-resource", 0, FLAG_LIST, "resource", NULL,
	  "What this node has besides CPUs and memory (format: "
	  "\"<kind>=<number>\" or \"<kind>=<name>\")",
	  0, generic_check },
	FLAG("init", 0, FLAG_BOOL,
	     "Initialize a swarm, unless this node is in one"),
	{ "join", 0, FLAG_LIST, "node-addr", NULL,
	  "Join the swarm of this manager, unless this node is in one "
	  "(format: \"<host>[:port]\")",
	  0, NULL },
	TOKEN,
	ADVERTISE_ADDR,
	DATA_PATH_ADDR,
	LISTEN_ADDR,
	FLAG("force-new-cluster", 0, FLAG_BOOL,
	     "Start as the only manager, with the state stored here"),
};

static const struct flag init_flags[] = {
	PLACE,
	CLUSTER_SPEC,
	FLAG("autolock", 0, FLAG_BOOL,
	     "Enable manager autolocking (requiring an unlock key to start a "
	     "stopped manager)"),
	{ "data-path-port", 0, FLAG_U64, "uint32", NULL,
	  "Port number to use for data path traffic (1024 - 49151). If no "
	  "value is set or is set to 0, the default port (4789) is used.",
	  0, u32_check },
	{ "default-addr-pool", 0, FLAG_LIST, "ipNetSlice", "[]",
	  "default address pool in CIDR format", 0, pools_check },
	{ "default-addr-pool-mask-length", 0, FLAG_U64, "uint32", "24",
	  "default address pool subnet mask length", 0, u32_check },
	DOCKER_SOCKET,
	FLAG("force-new-cluster", 0, FLAG_BOOL,
	     "Force create a new cluster from current state"),
};

static const struct flag join_flags[] = {
	PLACE,
	DOCKER_SOCKET,
	FLAG("rejoin", 0, FLAG_BOOL,
	     "Reconnect to this node's swarm at a manager's new address"),
	TOKEN,
};

static const struct flag join_token_flags[] = {
	FLAG("quiet", 'q', FLAG_BOOL, "Only display token"),
	FLAG("rotate", 0, FLAG_BOOL, "Rotate join token"),
};

static const struct flag unlock_key_flags[] = {
	FLAG("quiet", 'q', FLAG_BOOL, "Only display token"),
	FLAG("rotate", 0, FLAG_BOOL, "Rotate unlock key"),
};

static const struct flag update_flags[] = {
	FLAG("autolock", 0, FLAG_BOOL,
	     "Change manager autolocking setting (true|false)"),
	CLUSTER_SPEC,
	{ "data-path-port", 0, FLAG_U64, "uint32", NULL,
	  "Port number to use for data path traffic (1024 - 49151)", 0,
	  u32_check },
};

static const struct flag ca_flags[] = {
	{ "ca-cert", 0, FLAG_STRING, "pem-file", NULL,
	  "Path to the PEM-formatted root CA certificate to use for the new "
	  "cluster",
	  0, NULL },
	{ "ca-key", 0, FLAG_STRING, "pem-file", NULL,
	  "Path to the PEM-formatted root CA key to use for the new cluster", 0,
	  NULL },
	CERT_EXPIRY,
	FLAG("detach", 'd', FLAG_BOOL,
	     "Exit immediately instead of waiting for the root rotation to "
	     "converge"),
	LATER("external-ca", 0, FLAG_LIST),
	FLAG("quiet", 'q', FLAG_BOOL, "Suppress progress output"),
	FLAG("rotate", 0, FLAG_BOOL,
	     "Rotate the swarm CA - if no certificate or key are provided, new "
	     "ones will be generated"),
};

static const struct flag leave_flags[] = {
	FLAG("force", 'f', FLAG_BOOL,
	     "Force this node to leave the swarm, ignoring warnings"),
};

/* ---- node, service --------------------------------------------------- */

static const struct flag list_flags[] = {
	FILTER,
	FLAG("format", 0, FLAG_STRING, LIST_FORMAT),
	FLAG("quiet", 'q', FLAG_BOOL, "Only display IDs"),
};

static const struct flag inspect_flags[] = {
	FLAG("format", 'f', FLAG_STRING, INSPECT_FORMAT),
	FLAG("pretty", 0, FLAG_BOOL,
	     "Print the information in a human friendly format"),
};

static const struct flag container_inspect_flags[] = {
	FLAG("format", 'f', FLAG_STRING, INSPECT_FORMAT),
	FLAG("size", 's', FLAG_BOOL, "Display total file sizes"),
};

static const struct flag node_update_flags[] = {
	FLAG("availability", 0, FLAG_STRING,
	     "Availability of the node (\"active\", \"pause\", \"drain\")"),
	{ "label-add", 0, FLAG_LIST, NULL, NULL,
	  "Add or update a node label (\"key=value\")", 0, label_check },
	FLAG("label-rm", 0, FLAG_LIST, "Remove a node label if exists"),
	FLAG("role", 0, FLAG_STRING,
	     "Role of the node (\"worker\", \"manager\")"),
};

static const struct flag node_rm_flags[] = {
	FLAG("force", 'f', FLAG_BOOL, "Force remove a node from the swarm"),
};

static const struct flag tasks_flags[] = {
	FILTER,
	FLAG("format", 0, FLAG_STRING,
	     "Pretty-print tasks using a Go template"),
	FLAG("no-resolve", 0, FLAG_BOOL, "Do not map IDs to Names"),
	NO_TRUNC,
	FLAG("quiet", 'q', FLAG_BOOL, "Only display task IDs"),
};

static const struct flag scale_flags[] = { DETACH };

static const struct flag rebalance_flags[] = {
	DETACH,
	FLAG("dry-run", 0, FLAG_BOOL,
	     "Only show which tasks would move, and where to"),
	FLAG("quiet", 'q', FLAG_BOOL, "Suppress progress output"),
};

static const struct flag rollback_flags[] = {
	DETACH,
	FLAG("quiet", 'q', FLAG_BOOL, "Suppress progress output"),
};

#define SINCE                                                                  \
	FLAG("since", 0, FLAG_STRING,                                          \
	     "Show logs since timestamp (e.g. \"2013-01-02T13:23:37Z\") or "   \
	     "relative (e.g. \"42m\" for 42 minutes)")
#define TAIL                                                                   \
	{ "tail", 'n',	 FLAG_STRING,                                          \
	  NULL,	  "all", "Number of lines to show from the end of the logs",   \
	  0,	  NULL },                                                      \
		FLAG("timestamps", 't', FLAG_BOOL, "Show timestamps")
#define DETAILS                                                                \
	FLAG("details", 0, FLAG_BOOL, "Show extra details provided to logs"),  \
		FLAG("follow", 'f', FLAG_BOOL, "Follow log output")

static const struct flag container_logs_flags[] = {
	DETAILS,
	SINCE,
	TAIL,
	FLAG("until", 0, FLAG_STRING,
	     "Show logs before a timestamp (e.g. \"2013-01-02T13:23:37Z\") or "
	     "relative (e.g. \"42m\" for 42 minutes)"),
};

static const struct flag logs_flags[] = {
	DETAILS,
	FLAG("no-resolve", 0, FLAG_BOOL, "Do not map IDs to Names in output"),
	FLAG("no-task-ids", 0, FLAG_BOOL, "Do not include task IDs in output"),
	NO_TRUNC,
	FLAG("raw", 0, FLAG_BOOL, "Do not neatly format logs"),
	SINCE,
	TAIL,
};

/* ---- the host -------------------------------------------------------- */

static const struct flag ps_flags[] = {
	FLAG("all", 'a', FLAG_BOOL,
	     "Show all containers (default shows just running)"),
	FILTER,
	FLAG("format", 0, FLAG_STRING, LIST_FORMAT),
	{ "last", 'n', FLAG_I64, NULL, "-1",
	  "Show n last created containers (includes all states)", 0, NULL },
	FLAG("latest", 'l', FLAG_BOOL,
	     "Show the latest created container (includes all states)"),
	DONT_TRUNC,
	FLAG("quiet", 'q', FLAG_BOOL, "Only display container IDs"),
	FLAG("size", 's', FLAG_BOOL, "Display total file sizes"),
};

static const struct flag df_flags[] = {
	FLAG("format", 0, FLAG_STRING, LIST_FORMAT),
	FLAG("verbose", 'v', FLAG_BOOL,
	     "Show detailed information on space usage"),
};

static const struct flag events_flags[] = {
	FILTER,
	FLAG("format", 0, FLAG_STRING, INSPECT_FORMAT),
	FLAG("since", 0, FLAG_STRING,
	     "Show all events created since timestamp"),
	FLAG("until", 0, FLAG_STRING, "Stream events until this timestamp"),
};

static const struct flag ui_flags[] = {
	FLAG("no-open", 0, FLAG_BOOL,
	     "Only print the address, and open no browser"),
	FLAG("port", 'p', FLAG_U64,
	     "Listen on this port (default is any free one, or 8080 with "
	     "--public)"),
	FLAG("public", 0, FLAG_BOOL,
	     "Let everybody see hosts, services and tasks, and nothing else"),
};

static const struct flag doctor_flags[] = {
	FLAG("format", 0, FLAG_STRING,
	     "Output format (\"json\": one object per line)"),
	FLAG("node", 0, FLAG_STRING,
	     "Only test this node and its connections to the others"),
	FLAG("quiet", 'q', FLAG_BOOL, "Only show problems"),
};

static const struct flag format_flags[] = {
	FLAG("format", 'f', FLAG_STRING, INSPECT_FORMAT),
};

/* ---- commands -------------------------------------------------------- */

static const struct flag registry_list_flags[] = {
	FLAG("format", 0, FLAG_STRING, LIST_FORMAT),
	FLAG("quiet", 'q', FLAG_BOOL, "Only display the names of registries"),
};

static const struct flag login_flags[] = {
	{ "password", 'p', FLAG_STRING, NULL, NULL,
	  "Password or Personal Access Token (PAT)", FLAG_SECRET, NULL },
	FLAG("password-stdin", 0, FLAG_BOOL,
	     "Take the Password or Personal Access Token (PAT) from stdin"),
	FLAG("username", 'u', FLAG_STRING, "Username"),
};

#define COUNT(rows) static const size_t rows##_count = ARRAY_LEN(rows)
COUNT(daemon_flags);
COUNT(init_flags);
COUNT(join_flags);
COUNT(join_token_flags);
COUNT(unlock_key_flags);
COUNT(update_flags);
COUNT(ca_flags);
COUNT(leave_flags);
COUNT(node_update_flags);
COUNT(node_rm_flags);
COUNT(rebalance_flags);
COUNT(list_flags);
COUNT(inspect_flags);
COUNT(container_inspect_flags);
COUNT(tasks_flags);
COUNT(scale_flags);
COUNT(rollback_flags);
COUNT(logs_flags);
COUNT(container_logs_flags);
COUNT(ps_flags);
COUNT(df_flags);
COUNT(doctor_flags);
COUNT(ui_flags);
COUNT(events_flags);
COUNT(format_flags);
COUNT(login_flags);
COUNT(registry_list_flags);

#define FLAGS(rows) rows, &rows##_count
#define NO_FLAGS NULL, NULL
#define GROUP(path, help)                                                      \
	{                                                                      \
		path, NULL, "", help, NO_FLAGS, 0, 0, COMMAND_GROUP, NULL      \
	}
#define ALIAS_GROUP(path, help)                                                \
	{                                                                      \
		path, NULL, "", help, NO_FLAGS, 0, 0,                          \
			COMMAND_GROUP | COMMAND_HIDDEN, NULL                   \
	}
#define NOT_YET(path)                                                          \
	{                                                                      \
		path, NULL, "", "", NO_FLAGS, 0, ARGS_MANY, COMMAND_NOT_YET,   \
			NULL                                                   \
	}

const struct command commands[] = {
	GROUP("config", "Manage Swarm configs"),
	{ "config create", NULL, "[OPTIONS] CONFIG file|-",
	  "Create a config from a file or STDIN", FLAGS(config_create_flags), 2,
	  2, 0, cmd_secret_create },
	{ "config inspect", NULL, "[OPTIONS] CONFIG [CONFIG...]",
	  "Display detailed information on one or more configs",
	  FLAGS(inspect_flags), 1, ARGS_MANY, 0, cmd_secret_inspect },
	{ "config ls", "config list", "[OPTIONS]", "List configs",
	  FLAGS(list_flags), 0, 0, 0, cmd_secret_ls },
	{ "config rm", "config remove", "CONFIG [CONFIG...]",
	  "Remove one or more configs", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_secret_rm },
	{ "config update", NULL, "[OPTIONS] CONFIG [file|-]",
	  "Replace the content of a config, also in the services that use it",
	  FLAGS(content_update_flags), 1, 2, 0, cmd_secret_update },

	{ "cp", "container cp",
	  "[OPTIONS] CONTAINER:SRC_PATH|SRC_PATH|- "
	  "DEST_PATH|-|CONTAINER:DEST_PATH",
	  "Copy files/folders between a container and the local filesystem",
	  FLAGS(cp_flags), 2, 2, 0, cmd_cp },
	{ "diff", "container diff", "CONTAINER",
	  "Inspect changes to files or directories on a container's filesystem",
	  NO_FLAGS, 1, 1, 0, cmd_diff },
	{ "export", "container export", "[OPTIONS] CONTAINER",
	  "Export a container's filesystem as a tar archive",
	  FLAGS(export_flags), 1, 1, 0, cmd_export },

	{ "exec", "container exec", "[OPTIONS] CONTAINER COMMAND [ARG...]",
	  "Execute a command in a running container", FLAGS(exec_flags), 2,
	  ARGS_MANY, COMMAND_FLAGS_FIRST, cmd_exec },

	GROUP("image", "Manage images"),
	{ "image history", "history", "[OPTIONS] IMAGE",
	  "Show the history of an image", FLAGS(image_history_flags), 1, 1, 0,
	  cmd_image_history },
	{ "image import", "import", "[OPTIONS] FILE|- [REPOSITORY[:TAG]]",
	  "Create an image from an archive of a root directory",
	  FLAGS(image_import_flags), 1, 2, 0, cmd_image_import },
	{ "image inspect", NULL, "[OPTIONS] IMAGE [IMAGE...]",
	  "Display detailed information on one or more images",
	  FLAGS(image_inspect_flags), 1, ARGS_MANY, 0, cmd_image_inspect },
	{ "image load", "load", "[OPTIONS]",
	  "Load an image from a tar archive or STDIN", FLAGS(image_load_flags),
	  0, 0, 0, cmd_image_load },
	{ "image ls", "image list, images", "[OPTIONS] [REPOSITORY[:TAG]]",
	  "List images", FLAGS(image_list_flags), 0, 1, 0, cmd_image_ls },
	{ "image prune", NULL, "[OPTIONS]", "Remove unused images",
	  FLAGS(image_prune_flags), 0, 0, 0, cmd_image_prune },
	{ "image pull", "pull", "[OPTIONS] NAME[:TAG|@DIGEST]",
	  "Download an image from a registry", FLAGS(image_pull_flags), 1, 1, 0,
	  cmd_image_pull },
	{ "image push", "push", "[OPTIONS] NAME[:TAG]",
	  "Upload an image to a registry", FLAGS(image_push_flags), 1, 1, 0,
	  cmd_image_push },
	{ "image rm", "image remove, rmi", "[OPTIONS] IMAGE [IMAGE...]",
	  "Remove one or more images", FLAGS(image_rm_flags), 1, ARGS_MANY, 0,
	  cmd_image_rm },
	{ "image save", "save", "[OPTIONS] IMAGE [IMAGE...]",
	  "Save one or more images to a tar archive (streamed to STDOUT by "
	  "default)",
	  FLAGS(image_save_flags), 1, ARGS_MANY, 0, cmd_image_save },
	{ "image tag", "tag", "SOURCE_IMAGE[:TAG] TARGET_IMAGE[:TAG]",
	  "Create a tag TARGET_IMAGE that refers to SOURCE_IMAGE", NO_FLAGS, 2,
	  2, 0, cmd_image_tag },

	GROUP("network", "Manage networks"),
	{ "network connect", NULL, "[OPTIONS] NETWORK PROCESS",
	  "Connect a process to a network", FLAGS(network_connect_flags), 2, 2,
	  0, cmd_network_connect },
	{ "network create", NULL, "[OPTIONS] NETWORK", "Create a network",
	  FLAGS(network_create_flags), 1, 1, 0, cmd_network_create },
	{ "network disconnect", NULL, "[OPTIONS] NETWORK PROCESS",
	  "Disconnect a process from a network",
	  FLAGS(network_disconnect_flags), 2, 2, 0, cmd_network_disconnect },
	{ "network inspect", NULL, "[OPTIONS] NETWORK [NETWORK...]",
	  "Display detailed information on one or more networks",
	  FLAGS(network_inspect_flags), 1, ARGS_MANY, 0, cmd_network_inspect },
	{ "network ls", "network list", "[OPTIONS]", "List networks",
	  FLAGS(network_list_flags), 0, 0, 0, cmd_network_ls },
	{ "network prune", NULL, "[OPTIONS]", "Remove all unused networks",
	  FLAGS(network_prune_flags), 0, 0, 0, cmd_network_prune },
	{ "network rm", "network remove", "NETWORK [NETWORK...]",
	  "Remove one or more networks", FLAGS(network_rm_flags), 1, ARGS_MANY,
	  0, cmd_network_rm },

	GROUP("node", "Manage Swarm nodes"),
	{ "node demote", NULL, "NODE [NODE...]",
	  "Demote one or more nodes from manager in the swarm", NO_FLAGS, 1,
	  ARGS_MANY, 0, cmd_node_demote },
	{ "node inspect", NULL, "[OPTIONS] self|NODE [NODE...]",
	  "Display detailed information on one or more nodes",
	  FLAGS(inspect_flags), 1, ARGS_MANY, 0, cmd_node_inspect },
	{ "node ls", "node list", "[OPTIONS]", "List nodes in the swarm",
	  FLAGS(list_flags), 0, 0, 0, cmd_node_ls },
	{ "node promote", NULL, "NODE [NODE...]",
	  "Promote one or more nodes to manager in the swarm", NO_FLAGS, 1,
	  ARGS_MANY, 0, cmd_node_promote },
	{ "node ps", NULL, "[OPTIONS] [NODE...]",
	  "List tasks running on one or more nodes, defaults to current node",
	  FLAGS(tasks_flags), 0, ARGS_MANY, 0, cmd_node_ps },
	{ "node rm", "node remove", "[OPTIONS] NODE [NODE...]",
	  "Remove one or more nodes from the swarm", FLAGS(node_rm_flags), 1,
	  ARGS_MANY, 0, cmd_node_rm },
	{ "node update", NULL, "[OPTIONS] NODE", "Update a node",
	  FLAGS(node_update_flags), 1, 1, 0, cmd_node_update },

	GROUP("registry", "Manage the swarm's logins for registries"),
	{ "registry add", NULL, "[OPTIONS] HOST",
	  "Add or replace the swarm's login for a registry", FLAGS(login_flags),
	  1, 1, 0, cmd_registry_add },
	{ "registry ls", "registry list", "[OPTIONS]", "List logins",
	  FLAGS(registry_list_flags), 0, 0, 0, cmd_registry_ls },
	{ "registry rm", "registry remove", "HOST [HOST...]",
	  "Remove one or more logins", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_registry_rm },

	GROUP("secret", "Manage Swarm secrets"),
	{ "secret create", NULL, "[OPTIONS] SECRET [file|-]",
	  "Create a secret from a file or STDIN as content",
	  FLAGS(secret_create_flags), 1, 2, 0, cmd_secret_create },
	{ "secret inspect", NULL, "[OPTIONS] SECRET [SECRET...]",
	  "Display detailed information on one or more secrets",
	  FLAGS(inspect_flags), 1, ARGS_MANY, 0, cmd_secret_inspect },
	{ "secret ls", "secret list", "[OPTIONS]", "List secrets",
	  FLAGS(list_flags), 0, 0, 0, cmd_secret_ls },
	{ "secret rm", "secret remove", "SECRET [SECRET...]",
	  "Remove one or more secrets", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_secret_rm },
	{ "secret update", NULL, "[OPTIONS] SECRET [file|-]",
	  "Replace the content of a secret, also in the services that use it",
	  FLAGS(content_update_flags), 1, 2, 0, cmd_secret_update },

	GROUP("service", "Manage Swarm services"),
	{ "service create", NULL, "[OPTIONS] IMAGE [COMMAND] [ARG...]",
	  "Create a new service", service_create_flags,
	  &service_create_flag_count, 1, ARGS_MANY, COMMAND_FLAGS_FIRST,
	  cmd_service_create },
	{ "service inspect", NULL, "[OPTIONS] SERVICE [SERVICE...]",
	  "Display detailed information on one or more services",
	  FLAGS(inspect_flags), 1, ARGS_MANY, 0, cmd_service_inspect },
	{ "service logs", NULL, "[OPTIONS] SERVICE|TASK",
	  "Fetch the logs of a service or task", FLAGS(logs_flags), 1, 1, 0,
	  cmd_service_logs },
	{ "service ls", "service list", "[OPTIONS]", "List services",
	  FLAGS(list_flags), 0, 0, 0, cmd_service_ls },
	{ "service ps", NULL, "[OPTIONS] SERVICE [SERVICE...]",
	  "List the tasks of one or more services", FLAGS(tasks_flags), 1,
	  ARGS_MANY, 0, cmd_service_ps },
	{ "service rebalance", NULL, "[OPTIONS] SERVICE",
	  "Move tasks to nodes with fewer tasks", FLAGS(rebalance_flags), 1, 1,
	  0, cmd_service_rebalance },
	{ "service rm", "service remove", "SERVICE [SERVICE...]",
	  "Remove one or more services", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_service_rm },
	{ "service rollback", NULL, "[OPTIONS] SERVICE",
	  "Revert changes to a service's configuration", FLAGS(rollback_flags),
	  1, 1, 0, cmd_service_rollback },
	{ "service scale", NULL, "SERVICE=REPLICAS [SERVICE=REPLICAS...]",
	  "Scale one or multiple replicated services", FLAGS(scale_flags), 1,
	  ARGS_MANY, 0, cmd_service_scale },
	{ "service update", NULL, "[OPTIONS] SERVICE", "Update a service",
	  service_update_flags, &service_update_flag_count, 1, 1, 0,
	  cmd_service_update },

	GROUP("stack", "Manage Swarm stacks"),
	{ "stack config", NULL, "[OPTIONS]",
	  "Outputs the final config file, after doing merges and "
	  "interpolations",
	  FLAGS(stack_config_flags), 0, 0, 0, cmd_stack_config },
	{ "stack deploy", "stack up", "[OPTIONS] [STACK]",
	  "Deploy a new stack or update an existing stack",
	  FLAGS(stack_deploy_flags), 0, 1, 0, cmd_stack_deploy },
	{ "stack diff", NULL, "[OPTIONS] [STACK]",
	  "Show what a deployment would change", FLAGS(stack_diff_flags), 0, 1,
	  0, cmd_stack_diff },
	{ "stack ls", "stack list", "[OPTIONS]", "List stacks",
	  FLAGS(stack_list_flags), 0, 0, 0, cmd_stack_ls },
	{ "stack ps", NULL, "[OPTIONS] STACK", "List the tasks in the stack",
	  FLAGS(tasks_flags), 1, 1, 0, cmd_stack_ps },
	{ "stack rm", "stack remove, stack down", "[OPTIONS] STACK [STACK...]",
	  "Remove one or more stacks", FLAGS(stack_rm_flags), 1, ARGS_MANY, 0,
	  cmd_stack_rm },
	{ "stack services", NULL, "[OPTIONS] STACK",
	  "List the services in the stack", FLAGS(list_flags), 1, 1, 0,
	  cmd_stack_services },

	GROUP("volume", "Manage the volumes of this node"),
	{ "volume create", NULL, "[OPTIONS] [VOLUME]", "Create a volume",
	  FLAGS(volume_create_flags), 0, 1, 0, cmd_volume_create },
	{ "volume inspect", NULL, "[OPTIONS] VOLUME [VOLUME...]",
	  "Display detailed information on one or more volumes",
	  FLAGS(format_flags), 1, ARGS_MANY, 0, cmd_volume_inspect },
	{ "volume ls", "volume list", "[OPTIONS]", "List volumes",
	  FLAGS(volume_list_flags), 0, 0, 0, cmd_volume_ls },
	{ "volume prune", NULL, "[OPTIONS]", "Remove unused volumes",
	  FLAGS(volume_prune_flags), 0, 0, 0, cmd_volume_prune },
	{ "volume rm", "volume remove", "[OPTIONS] VOLUME [VOLUME...]",
	  "Remove one or more volumes that no container uses",
	  FLAGS(volume_rm_flags), 1, ARGS_MANY, 0, cmd_volume_rm },

	{ "attach", "container attach", "[OPTIONS] CONTAINER",
	  "Attach local standard input, output, and error streams to a running "
	  "container",
	  FLAGS(attach_flags), 1, 1, 0, cmd_attach },
	{ "ca", NULL, "[OPTIONS]", "Display and rotate the root CA",
	  FLAGS(ca_flags), 0, 0, 0, cmd_ca },
	{ "completion", NULL, "bash",
	  "Generate the autocompletion script for bash", NO_FLAGS, 1, 1, 0,
	  cmd_completion },
	{ "daemon", NULL, "[OPTIONS]", "Run the daemon of this node",
	  FLAGS(daemon_flags), 0, 0, COMMAND_HOOK, NULL },
	{ "df", "system df", "[OPTIONS]", "Show disk usage on this node",
	  FLAGS(df_flags), 0, 0, 0, cmd_system_df },
	{ "doctor", NULL, "[OPTIONS] [HOST[:PORT]]",
	  "Test the hosts of the swarm and the network between them",
	  FLAGS(doctor_flags), 0, 1, 0, cmd_doctor },
	{ "events", "system events", "[OPTIONS]",
	  "Get real time events from the server", FLAGS(events_flags), 0, 0, 0,
	  cmd_events },
	{ "info", "system info", "[OPTIONS]", "Display system-wide information",
	  FLAGS(format_flags), 0, 0, 0, cmd_info },
	{ "init", NULL, "[OPTIONS]", "Initialize a swarm", FLAGS(init_flags), 0,
	  0, 0, cmd_init },
	{ "inspect", "container inspect", "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Display detailed information on one or more containers",
	  FLAGS(container_inspect_flags), 1, ARGS_MANY, 0,
	  cmd_container_inspect },
	{ "join", NULL, "[OPTIONS] HOST:PORT",
	  "Join a swarm as a node and/or manager", FLAGS(join_flags), 1, 1, 0,
	  cmd_join },
	{ "join-token", NULL, "[OPTIONS] (worker|manager)",
	  "Manage join tokens", FLAGS(join_token_flags), 1, 1, 0,
	  cmd_join_token },
	{ "kill", "container kill", "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Kill one or more running containers", FLAGS(kill_flags), 1,
	  ARGS_MANY, 0, cmd_container_kill },
	{ "leave", NULL, "[OPTIONS]", "Leave the swarm", FLAGS(leave_flags), 0,
	  0, 0, cmd_leave },
	{ "login", NULL, "[OPTIONS] [SERVER]", "Authenticate to a registry",
	  FLAGS(login_flags), 0, 1, 0, cmd_login },
	{ "logout", NULL, "[SERVER]", "Log out from a registry", NO_FLAGS, 0, 1,
	  0, cmd_logout },
	{ "logs", "container logs", "[OPTIONS] CONTAINER|SERVICE|TASK",
	  "Fetch the logs of a container on this node, or of a service",
	  FLAGS(container_logs_flags), 1, 1, 0, cmd_logs },
	{ "pause", "container pause", "CONTAINER [CONTAINER...]",
	  "Pause all processes within one or more containers", NO_FLAGS, 1,
	  ARGS_MANY, 0, cmd_container_pause },
	{ "port-forward", NULL, "CONTAINER PORT[:PORT] [PORT[:PORT]...]",
	  "Let ports of this computer lead into a container", NO_FLAGS, 2,
	  ARGS_MANY, 0, cmd_port_forward },
	{ "ps", "container ls, container list, container ps", "[OPTIONS]",
	  "List containers", FLAGS(ps_flags), 0, 0, 0, cmd_ps },
	{ "rename", "container rename", "CONTAINER NEW_NAME",
	  "Rename a container without a service", NO_FLAGS, 2, 2, 0,
	  cmd_container_rename },
	{ "restart", "container restart", "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Restart one or more containers", FLAGS(stop_flags), 1, ARGS_MANY, 0,
	  cmd_container_restart },
	{ "rm", "container rm, container remove",
	  "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Remove one or more containers without a service",
	  FLAGS(container_rm_flags), 1, ARGS_MANY, 0, cmd_container_rm },
	{ "run", "container run", "[OPTIONS] IMAGE [COMMAND] [ARG...]",
	  "Run one container on any host of the swarm, without a service",
	  FLAGS(run_flags), 1, ARGS_MANY, COMMAND_FLAGS_FIRST, cmd_run },
	{ "start", "container start", "CONTAINER [CONTAINER...]",
	  "Start one or more stopped containers", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_container_start },
	{ "stats", "container stats", "[OPTIONS] [CONTAINER...]",
	  "Display a live stream of container(s) resource usage statistics",
	  FLAGS(stats_flags), 0, ARGS_MANY, 0, cmd_stats },
	{ "stop", "container stop", "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Stop one or more running containers", FLAGS(stop_flags), 1,
	  ARGS_MANY, 0, cmd_container_stop },
	{ "top", "container top", "[CONTAINER]",
	  "Show the cluster live, or the running processes of a container",
	  NO_FLAGS, 0, 1, 0, cmd_top },
	{ "ui", NULL, "[OPTIONS]",
	  "Show the cluster in a browser on this computer", FLAGS(ui_flags), 0,
	  0, 0, cmd_ui },
	{ "unlock", NULL, "", "Unlock swarm", NO_FLAGS, 0, 0, 0, cmd_unlock },
	{ "unlock-key", NULL, "[OPTIONS]", "Manage the unlock key",
	  FLAGS(unlock_key_flags), 0, 0, 0, cmd_unlock_key },
	{ "unpause", "container unpause", "CONTAINER [CONTAINER...]",
	  "Unpause all processes within one or more containers", NO_FLAGS, 1,
	  ARGS_MANY, 0, cmd_container_unpause },
	{ "update", NULL, "[OPTIONS]", "Update the swarm", FLAGS(update_flags),
	  0, 0, 0, cmd_update },
	{ "version", NULL, "[OPTIONS]", "Show the version information",
	  FLAGS(format_flags), 0, 0, 0, cmd_version },

	{ "wait", "container wait", "CONTAINER [CONTAINER...]",
	  "Block until one or more containers stop, then print their exit "
	  "codes",
	  NO_FLAGS, 1, ARGS_MANY, 0, cmd_container_wait },

	ALIAS_GROUP("container", "Manage containers"),
	ALIAS_GROUP("system", "Manage this host"),
	{ "system dial-stdio", NULL, "",
	  "Connect stdin and stdout to the daemon, for clients that use ssh",
	  NO_FLAGS, 0, 0, COMMAND_HIDDEN, cmd_dial_stdio },
	NOT_YET("build"),
	NOT_YET("builder"),
	NOT_YET("buildx"),
	NOT_YET("commit"),
	NOT_YET("compose"),
	NOT_YET("container create"),
	NOT_YET("container prune"),
	NOT_YET("container update"),
	NOT_YET("context"),
	NOT_YET("create"),
	NOT_YET("image build"),
	NOT_YET("plugin"),
	NOT_YET("port"),
	NOT_YET("search"),
	NOT_YET("system prune"),
	NOT_YET("volume update"),
};
const size_t command_count = ARRAY_LEN(commands);
