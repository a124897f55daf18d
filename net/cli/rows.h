/*
 * rows.h - macros for the rows of commands and flags. A file ends with the rows
 * of its commands, in an array NAME_commands that table.c lists.
 *
 * A description says what the command or flag does in this program, in our own
 * words, with the default. The help adds a flag's fallback automatically. If a
 * description has several lowercase words in double quotes, the completion
 * offers them as the values of the flag.
 */
#ifndef NET_CLI_ROWS_H
#define NET_CLI_ROWS_H

#include "net/cli/command.h"

/* ---- commands -------------------------------------------------------- */

#define FLAG_ARRAY(rows) rows, ARRAY_LEN(rows)
#define FLAGS(...) FLAG_ARRAY(((const struct flag[]){ __VA_ARGS__ }))
#define NO_FLAGS NULL, 0
#define GROUP(path, help, example)                                             \
	{                                                                      \
		path, NULL, "", help, example, NO_FLAGS, 0, 0, COMMAND_GROUP,  \
			NULL                                                   \
	}

/* ---- flags ----------------------------------------------------------- */

#define FLAG(name, letter, kind, help)                                         \
	{                                                                      \
		name, letter, kind, NULL, NULL, help, 0, NULL                  \
	}
/* With a name for the value, or NULL, and a function that checks the value. */
#define TYPED(name, letter, kind, type, help, check)                           \
	{                                                                      \
		name, letter, kind, type, NULL, help, 0, check                 \
	}
#define ALONE(name, type, help)                                                \
	{                                                                      \
		name, 0, FLAG_STRING, type, NULL, help, FLAG_ALONE, NULL       \
	}
/* With a default value. */
#define PRESET(name, letter, kind, fallback, help)                             \
	{                                                                      \
		name, letter, kind, NULL, fallback, help, 0, NULL              \
	}
/* A row of core/model/settings_table.h. The managers check its value. */
#define SETTING_FLAG(label, name, type, fallback, help, ...)                   \
	{                                                                      \
		name, 0, SETTING_KIND(SETTING_##type),                         \
			SETTING_VALUE(SETTING_##type), fallback, help, 0, NULL \
	}
#define SETTING_KIND(type)                                                     \
	((type) == SETTING_BOOL	   ? FLAG_BOOL                                 \
	 : (type) == SETTING_LIST  ? FLAG_LIST                                 \
	 : (type) == SETTING_DELAY ? FLAG_DURATION                             \
				   : FLAG_STRING)
#define SETTING_VALUE(type)                                                    \
	((type) == SETTING_COUNT      ? "uint"                                 \
	 : (type) == SETTING_DURATION ? "duration"                             \
				      : NULL)
#define SECRET(name, letter, help)                                             \
	{                                                                      \
		name, letter, FLAG_STRING, NULL, NULL, help, FLAG_SECRET, NULL \
	}
/* A flag of Docker that is refused by name. */
#define LATER(name, letter, kind)                                              \
	{                                                                      \
		name, letter, kind, NULL, NULL, "", FLAG_NOT_YET, NULL         \
	}

/* The same, with the reason and what to do instead. */
#define REFUSED_FLAG(name, letter, kind, why)                                  \
	{                                                                      \
		name, letter, kind, NULL, NULL, why, FLAG_NOT_YET, NULL        \
	}

/* ---- flags that several commands have ---------------------------------- */

/* Accepts name=value. */
int filter_check(const char *value, struct err *e);

int accept_check(const char *value, struct err *e);
#define ACCEPT                                                                 \
	TYPED("accept", 0, FLAG_LIST, "impact",                                \
	      "Accept this risk, using the name from the error message, such " \
	      "as data:shop_db",                                               \
	      accept_check)
#define SHOW_VALUES                                                            \
	FLAG("show-values", 0, FLAG_BOOL,                                      \
	     "Print changed variables, commands and labels with their values")

#define FILTER(letter, keys)                                                   \
	TYPED("filter", letter, FLAG_LIST, "filter",                           \
	      "Filter by KEY=VALUE, with the keys " keys, filter_check)
#define SERVICE_KEYS "id, name, label and mode"
#define LIST_FORMAT                                                            \
	FLAG("format", 0, FLAG_STRING,                                         \
	     "Output format: table, json or a Go template; 'table TEMPLATE' "  \
	     "adds headings (default table)")
#define INSPECT_FORMAT                                                         \
	FLAG("format", 'f', FLAG_STRING,                                       \
	     "Output format: a Go template, or json for one line per object "  \
	     "(default indented JSON)")
#define PRETTY FLAG("pretty", 0, FLAG_BOOL, "Print a summary instead of JSON")
#define IDS_ONLY FLAG("quiet", 'q', FLAG_BOOL, "Print only IDs")
#define NO_TRUNC(what) FLAG("no-trunc", 0, FLAG_BOOL, "Print " what " in full")
#define NO_RESOLVE                                                             \
	FLAG("no-resolve", 0, FLAG_BOOL,                                       \
	     "Print the IDs of services and nodes, not their names")
/* clang-format off */
#define TASK_LIST_FLAGS(keys) \
	FILTER('f', keys), LIST_FORMAT, \
	NO_RESOLVE,	   NO_TRUNC("IDs, images and errors"), \
	IDS_ONLY
/* clang-format on */
#define DETACH(what)                                                           \
	FLAG("detach", 'd', FLAG_BOOL,                                         \
	     "Return immediately; do not wait until " what)
#define NO_PROGRESS                                                            \
	FLAG("quiet", 'q', FLAG_BOOL, "Wait without showing progress")
#define DO_NOT_ASK FLAG("force", 'f', FLAG_BOOL, "Skip the confirmation prompt")
#define OUTPUT                                                                 \
	FLAG("output", 'o', FLAG_STRING,                                       \
	     "File for the archive (default standard output)")

#define BACKUP_REPAIR                                                          \
	FLAG("repair", 0, FLAG_BOOL,                                           \
	     "Verify all of its backups, and replace or remove damaged data")
#define BACKUP_AT                                                              \
	FLAG("at", 0, FLAG_STRING,                                             \
	     "Use the backup with this ID, or the last one before a time or "  \
	     "an age, such as 36h (default the latest)")
#define BACKUP_CREDENTIALS                                                     \
	TYPED("credentials", 0, FLAG_STRING, "file",                           \
	      "File with restic's environment variables for the backup "       \
	      "target, as NAME=VALUE; - is standard input",                    \
	      NULL)

#define TIME_FORMS                                                             \
	": a date (RFC 3339), seconds since 1970, or a duration before now, "  \
	"such as 10m"
/* clang-format off */
#define LOG_FLAGS \
	FLAG("follow", 'f', FLAG_BOOL, \
	     "Keep printing new lines until interrupted"), \
	FLAG("since", 0, FLAG_STRING, "Start at this time" TIME_FORMS), \
	PRESET("tail", 'n', FLAG_STRING, "all", \
	       "Start with the last N lines of each container"), \
	FLAG("timestamps", 't', FLAG_BOOL, "Prefix each line with its time"), \
	FLAG("until", 0, FLAG_STRING, \
	     "Stop at this time, in the same format as --since")
/* Of the lines of several tasks. */
#define LOG_PREFIX_FLAGS \
	FLAG("details", 0, FLAG_BOOL, \
	     "With --raw: prefix each line with the IDs of its node, service " \
	     "and task"), \
	NO_RESOLVE, \
	FLAG("no-task-ids", 0, FLAG_BOOL, \
	     "Omit the task ID from each prefix"), \
	NO_TRUNC("IDs"), \
	FLAG("raw", 0, FLAG_BOOL, \
	     "Do not prefix lines with their task and node")
/* clang-format on */

/* clang-format off */
#define TLS_FLAGS(peer) \
	FLAG("tlsverify", 0, FLAG_BOOL, \
	     "Encrypt TCP connections and check the " peer \
	     "'s certificate (default true if $DOCKER_TLS_VERIFY is set)"), \
	FLAG("tlscacert", 0, FLAG_STRING, \
	     "CA that signed the " peer "'s certificate (default ca.pem in " \
					"$DOCKER_CERT_PATH or ~/.docker)"), \
	FLAG("tlscert", 0, FLAG_STRING, \
	     "Certificate to present to the " peer \
	     " (default cert.pem in the same directory)"), \
	FLAG("tlskey", 0, FLAG_STRING, \
	     "Private key of --tlscert (default key.pem in the same " \
	     "directory)")
/* clang-format on */
#define EXTERNAL_CA                                                            \
	TYPED("external-ca", 0, FLAG_LIST, "server",                           \
	      "Server that signs the nodes' certificates: "                    \
	      "protocol=cfssl,url=URL; init also needs cacert=FILE",           \
	      NULL)
#define CERT_EXPIRY                                                            \
	PRESET("cert-expiry", 0, FLAG_DURATION, "2160h0m0s",                   \
	       "Lifetime of the nodes' certificates, at least 1h; nodes "      \
	       "renew them automatically")

/* ---- texts for services, single containers and exec ------------------ */

#define HELP_CONFIG                                                            \
	"Provide the config NAME as the file /NAME; or "                       \
	"source=NAME,target=PATH, with optional uid=, gid= and mode= "         \
	"(default 0444)"
#define HELP_CONSTRAINT                                                        \
	"Run only on nodes that match KEY==VALUE or KEY!=VALUE, such as "      \
	"node.labels.disk==ssd"
#define HELP_DNS "Address of a name server (default those of the host)"
#define HELP_DNS_OPTION "Option for resolv.conf, such as ndots:1"
#define HELP_DNS_SEARCH "DNS search domain"
#define HELP_ENTRYPOINT                                                        \
	"Command to run instead of the image's ENTRYPOINT and CMD; it is "     \
	"split into words"
#define HELP_ENV                                                               \
	"Set the variable NAME=VALUE; NAME alone takes the value from your "   \
	"environment"
#define HELP_ENV_FILE                                                          \
	"Set the variables in this file, one NAME=VALUE per line; --env "      \
	"overrides them"
#define HELP_GROUP "Supplementary group of the process, by name or number"
#define HELP_HOST                                                              \
	"Add NAME:ADDRESS to /etc/hosts; the address host-gateway means the "  \
	"node"
#define HELP_LIMIT_CPU                                                         \
	"Maximum CPU time per container, in CPUs, such as 0.5 (default "       \
	"unlimited)"
#define HELP_LIMIT_MEMORY                                                      \
	"Memory limit per container; at least 4m (default unlimited)"
#define HELP_LIMIT_PIDS                                                        \
	"Maximum number of processes and threads per container (default "      \
	"unlimited)"
#define HELP_MOUNT                                                             \
	"Mount a volume: source=NAME,target=PATH; add type=bind for a host "   \
	"path, type=tmpfs for memory, or readonly"
#define HELP_NETWORK                                                           \
	"Connect to a network: NAME, or name=NAME,alias=ALIAS (default the "   \
	"node's bridge)"
#define HELP_SECRET                                                            \
	"Provide the secret NAME as the file /run/secrets/NAME; or "           \
	"source=NAME,target=FILE, with optional uid=, gid= and mode= "         \
	"(default 0444)"
#define HELP_SYSCTL                                                            \
	"Set a kernel parameter in the container, such as "                    \
	"net.core.somaxconn=1024"
#define HELP_ULIMIT                                                            \
	"Set a resource limit, NAME=SOFT[:HARD], such as nofile=65536"

#define DETACH_KEYS                                                            \
	FLAG("detach-keys", 0, FLAG_STRING,                                    \
	     "Key sequence for detaching from the terminal (default "          \
	     "ctrl-p,ctrl-q)")
#define INTERACTIVE                                                            \
	FLAG("interactive", 'i', FLAG_BOOL,                                    \
	     "Pass standard input to the process")
/* clang-format off */
#define PROCESS_FLAGS(origin) \
	FLAG("tty", 't', FLAG_BOOL, "Allocate a terminal"), \
	FLAG("user", 'u', FLAG_STRING, \
	     "Run as USER[:GROUP], by name or number (default the " origin \
	     "'s)"), \
	FLAG("workdir", 'w', FLAG_STRING, \
	     "Start in this directory (default the " origin "'s)")

/* Of "service create", "service update" and "run". */
#define HOST_FLAGS \
	FLAG("blkio-weight", 0, FLAG_U64, \
	     "Relative block I/O weight, from 10 to 1000"), \
	TYPED("blkio-weight-device", 0, FLAG_LIST, "limit", \
	      "Block I/O weight for one disk: DISK:WEIGHT; 0 removes it", \
	      NULL), \
	FLAG("cgroupns", 0, FLAG_STRING, \
	     "Cgroup namespace: \"private\" (the default) or \"host\""), \
	FLAG("cpu-period", 0, FLAG_I64, \
	     "CPU scheduler period for --cpu-quota, in microseconds (default " \
	     "100000)"), \
	FLAG("cpu-quota", 0, FLAG_I64, \
	     "CPU time per period, in microseconds (default unlimited)"), \
	FLAG("cpu-shares", 'c', FLAG_I64, \
	     "Relative CPU weight (default 1024)"), \
	FLAG("cpuset-cpus", 0, FLAG_STRING, \
	     "Run only on these CPUs, such as 0-3,8"), \
	FLAG("cpuset-mems", 0, FLAG_STRING, \
	     "Use only the memory of these NUMA nodes"), \
	TYPED("device-read-bps", 0, FLAG_LIST, "limit", \
	      "Read at most DISK:BYTES per second; 0 removes the limit", \
	      NULL), \
	TYPED("device-read-iops", 0, FLAG_LIST, "limit", \
	      "Read at most DISK:OPERATIONS per second; 0 removes the limit", \
	      NULL), \
	TYPED("device-write-bps", 0, FLAG_LIST, "limit", \
	      "Write at most DISK:BYTES per second; 0 removes the limit", \
	      NULL), \
	TYPED("device-write-iops", 0, FLAG_LIST, "limit", \
	      "Write at most DISK:OPERATIONS per second; 0 removes the limit", \
	      NULL), \
	FLAG("gpus", 0, FLAG_STRING, \
	     "Run on a node with GPUs, and use them: all, a number, or " \
	     "device=ID,ID"), \
	FLAG("ipc", 0, FLAG_STRING, \
	     "IPC namespace: \"private\" (the default), \"host\" or " \
	     "\"none\""), \
	FLAG("memory-reservation", 0, FLAG_BYTES, \
	     "Soft memory limit; memory above it is reclaimed first when the " \
	     "host runs low"), \
	FLAG("oom-kill-disable", 0, FLAG_BOOL, \
	     "Disable the OOM killer for the container; cgroups v1 only"), \
	FLAG("pid", 0, FLAG_STRING, \
	     "PID namespace: \"private\" (the default) or \"host\""), \
	FLAG("privileged", 0, FLAG_BOOL, \
	     "Grant all capabilities and devices, without seccomp or " \
	     "AppArmor"), \
	FLAG("shm-size", 0, FLAG_BYTES, \
	     "Shared memory limit (/dev/shm) (default 64MiB)"), \
	FLAG("uts", 0, FLAG_STRING, \
	     "UTS namespace: \"private\" (the default) or \"host\"")
#define CONTAINER_FLAGS \
	HOST_FLAGS, \
	FLAG("cap-add", 0, FLAG_LIST, \
	     "Grant a capability, such as NET_ADMIN, or ALL"), \
	FLAG("cap-drop", 0, FLAG_LIST, \
	     "Drop one of the 14 default capabilities, or ALL"), \
	FLAG("init", 0, FLAG_BOOL, \
	     "Run an init process as PID 1, which forwards signals and reaps " \
	     "zombies"), \
	FLAG("log-driver", 0, FLAG_STRING, \
	     "Log driver: json-file, syslog, journald, gelf, fluentd or none " \
	     "(default json-file)"), \
	FLAG("log-opt", 0, FLAG_LIST, \
	     "KEY=VALUE for the log driver, such as max-size=10m"), \
	FLAG("no-healthcheck", 0, FLAG_BOOL, \
	     "Disable the image's health check"), \
	FLAG("read-only", 0, FLAG_BOOL, \
	     "Mount the root file system read-only; other mounts stay " \
	     "writable"), \
	FLAG("stop-signal", 0, FLAG_STRING, \
	     "Signal that asks the process to exit (default the image's, " \
	     "else TERM)"), \
	PROCESS_FLAGS("image")
/* clang-format on */
#define HELP_DEVICE                                                            \
	"Run on a node that has this device, and use it: "                     \
	"PATH[:TARGET][:rwm], or a CDI name"
#define HELP_DEVICE_RULE                                                       \
	"Allow access to devices by their numbers, such as 'c 188:* rmw'"
#define HELP_OOM_SCORE                                                         \
	"OOM score adjustment, from -1000 (never killed) to 1000 (default 0)"
#define HELP_SWAPPINESS                                                        \
	"How readily memory is swapped out, from 0 to 100; cgroups v1 only "   \
	"(default the host's)"
#define HOSTNAME(letter)                                                       \
	FLAG("hostname", letter, FLAG_STRING,                                  \
	     "Host name that the process sees (default the short container "   \
	     "ID)")

#define PACKAGE_FLAG                                                           \
	TYPED("package", 0, FLAG_LIST, "file",                                 \
	      "A .deb, .tar.gz or binary of swarm for new hosts; each host "   \
	      "gets the first compatible one (default this binary)",           \
	      NULL)
#define OPEN_FIREWALL                                                          \
	FLAG("open-firewall", 0, FLAG_BOOL,                                    \
	     "Open the cluster's ports, and allow container traffic, in each " \
	     "host's ufw, firewalld or iptables")
#define SKIP_CHECKS                                                            \
	FLAG("skip-checks", 0, FLAG_BOOL,                                      \
	     "Do not test new hosts and their network as 'swarm doctor' does")
/* clang-format off */
#define TOKEN_FLAGS \
	SECRET("token", 0, \
	       "Join token, as 'swarm join-token' prints it; it determines " \
	       "the node's role"), \
	FLAG("token-file", 0, FLAG_STRING, \
	     "File with the join token, or - for standard input (without " \
	     "either flag: $SWARM_TOKEN)")

#define ADDRESS_FLAGS \
	FLAG("advertise-addr", 0, FLAG_STRING, \
	     "Where other nodes reach this one: an address, DNS name or " \
	     "interface, with an optional :PORT (default the interface with " \
	     "the default route)"), \
	FLAG("data-path-addr", 0, FLAG_STRING, \
	     "Address or interface for traffic between containers (default " \
	     "--advertise-addr)"), \
	{ "listen-addr", 0, FLAG_STRING, "node-addr", CLUSTER_LISTEN_ADDR, \
	  "Address or interface, with an optional :PORT, on which a manager " \
	  "accepts nodes", \
	  0, node_addr_check }
/* clang-format on */
#define DOCKER_SOCKET                                                          \
	FLAG("docker-socket", 0, FLAG_BOOL,                                    \
	     "Also listen on /var/run/docker.sock, unless Docker is using it")
#define ON(help) TYPED("on", 0, FLAG_STRING, "node", help, NULL)
#define ON_WHICH                                                               \
	ON("Node that stores the volume; required if several nodes have a "    \
	   "volume with this name")
#define EPOCH                                                                  \
	FLAG("epoch", 0, FLAG_U64,                                             \
	     "Epoch (generation number) of the previous primary copy to "      \
	     "select; required if the node has several copies")
#define LOGIN_FLAGS                                                            \
	SECRET("password", 'p',                                                \
	       "Password or token; other users may see it here, so prefer "    \
	       "--password-stdin"),                                            \
		FLAG("password-stdin", 0, FLAG_BOOL,                           \
		     "Read the password or token from standard input"),        \
		FLAG("username", 'u', FLAG_STRING,                             \
		     "Registry user name (default: prompt for it)")

#endif
