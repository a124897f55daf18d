/* run.c - the commands that create, start, stop and remove containers. */
#include "net/cli/container/run_spec.h"
#include "net/cli/service/secrets.h"
#include "net/cli/service/text.h"
#include "net/cli/table/rows.h"

/* "create" has the flags of "run", except this many at the beginning. */
#define RUN_ONLY 2

static const struct flag run_flags[] = {
	FLAG("detach", 'd', FLAG_BOOL,
	     "Print the container's ID and return, instead of showing its "
	     "output"),
	DETACH_KEYS,
	CONTAINER_FLAGS,
	TYPED("add-host", 0, FLAG_LIST, NULL, HELP_HOST, host_check),
	TYPED("config", 0, FLAG_LIST, "config", HELP_CONFIG, config_ref_check),
	FLAG("constraint", 0, FLAG_LIST, HELP_CONSTRAINT),
	FLAG("cpus", 0, FLAG_DECIMAL, HELP_LIMIT_CPU),
	FLAG("device", 0, FLAG_LIST, HELP_DEVICE),
	FLAG("device-cgroup-rule", 0, FLAG_LIST, HELP_DEVICE_RULE),
	TYPED("dns", 0, FLAG_LIST, NULL, HELP_DNS, ip_check),
	FLAG("dns-option", 0, FLAG_LIST, HELP_DNS_OPTION),
	FLAG("dns-search", 0, FLAG_LIST, HELP_DNS_SEARCH),
	TYPED("entrypoint", 0, FLAG_STRING, NULL, HELP_ENTRYPOINT, words_check),
	TYPED("env", 'e', FLAG_LIST, NULL, HELP_ENV, env_check),
	FLAG("env-file", 0, FLAG_LIST, HELP_ENV_FILE),
	FLAG("group-add", 0, FLAG_LIST, HELP_GROUP),
	HOSTNAME('h'),
	INTERACTIVE,
	TYPED("label", 'l', FLAG_LIST, NULL, "Set the label KEY=VALUE",
	      label_check),
	FLAG("memory", 'm', FLAG_BYTES, HELP_LIMIT_MEMORY),
	TYPED("memory-swap", 0, FLAG_STRING, "bytes",
	      "Limit for memory and swap together, or -1 for unlimited swap "
	      "(default twice --memory)",
	      swap_check),
	FLAG("memory-swappiness", 0, FLAG_I64, HELP_SWAPPINESS),
	TYPED("mount", 0, FLAG_LIST, "mount", HELP_MOUNT, mount_check),
	FLAG("name", 0, FLAG_STRING,
	     "Name of the container, also in DNS (default a generated one)"),
	TYPED("network", 0, FLAG_LIST, "network", HELP_NETWORK, network_check),
	FLAG("on", 0, FLAG_STRING,
	     "Name or ID of the node to run on (default any that fits)"),
	FLAG("oom-score-adj", 0, FLAG_I64, HELP_OOM_SCORE),
	FLAG("pids-limit", 0, FLAG_I64, HELP_LIMIT_PIDS),
	TYPED("publish", 'p', FLAG_LIST, "port",
	      "Open a port on the container's node: "
	      "[IP:]PUBLISHED:TARGET[/udp]",
	      port_check),
	{ "restart", 0, FLAG_STRING, NULL, "no",
	  "When its node starts the container again: \"no\", \"on-failure\" "
	  "(with :N at most N times), \"always\" or \"unless-stopped\"",
	  0, run_restart_check },
	FLAG("rm", 0, FLAG_BOOL,
	     "Delete the container and its unnamed volumes once it has ended"),
	FLAG("runtime", 0, FLAG_STRING,
	     "With nvidia, get the GPUs that NVIDIA_VISIBLE_DEVICES names"),
	TYPED("secret", 0, FLAG_LIST, "secret", HELP_SECRET, secret_ref_check),
	TYPED("sysctl", 0, FLAG_LIST, NULL, HELP_SYSCTL, sysctl_check),
	FLAG("tmpfs", 0, FLAG_LIST,
	     "Mount a directory that is kept in memory: PATH[:size=64m]"),
	TYPED("ulimit", 0, FLAG_LIST, "ulimit", HELP_ULIMIT, ulimit_check),
	FLAG("volume", 'v', FLAG_LIST,
	     "Mount a volume or a path of the node: SOURCE:PATH[:ro]; PATH "
	     "alone gets an unnamed volume"),
	LATER("attach", 'a', FLAG_LIST),
	LATER("cidfile", 0, FLAG_STRING),
	LATER("expose", 0, FLAG_LIST),
	LATER("ip", 0, FLAG_STRING),
	LATER("link", 0, FLAG_LIST),
	LATER("mac-address", 0, FLAG_STRING),
	LATER("network-alias", 0, FLAG_LIST),
	LATER("platform", 0, FLAG_STRING),
	LATER("publish-all", 'P', FLAG_BOOL),
	LATER("pull", 0, FLAG_STRING),
	LATER("security-opt", 0, FLAG_LIST),
	LATER("stop-timeout", 0, FLAG_I64),
	LATER("userns", 0, FLAG_STRING),
	LATER("volumes-from", 0, FLAG_LIST),
};

static const struct flag stop_flags[] = {
	FLAG("signal", 's', FLAG_STRING,
	     "Signal that asks the process to exit (default the container's "
	     "stop signal)"),
	FLAG("time", 't', FLAG_U64,
	     "Seconds between that signal and SIGKILL (default the "
	     "container's, else 10)"),
};

static const struct flag kill_flags[] = {
	PRESET("signal", 's', FLAG_STRING, "KILL",
	       "Name or number of the signal"),
};

static const struct flag rm_flags[] = {
	FLAG("force", 'f', FLAG_BOOL, "Kill containers that still run"),
	LATER("link", 'l', FLAG_BOOL),
	FLAG("volumes", 'v', FLAG_BOOL, "Also delete their unnamed volumes"),
};

static const struct flag prune_flags[] = {
	FILTER(0, "until, label and label!"),
	DO_NOT_ASK,
};

static const struct command rows[] = {
	{ "run", "container run", "[OPTIONS] IMAGE [COMMAND] [ARG...]",
	  "Run one container on any node, without a service",
	  "swarm run --rm -it --network backend alpine sh", FLAGS(run_flags), 1,
	  ARGS_MANY, COMMAND_FLAGS_FIRST, cmd_run },
	{ "create", "container create", "[OPTIONS] IMAGE [COMMAND] [ARG...]",
	  "Prepare a container as run does, but do not start it",
	  "swarm create --name cache --restart unless-stopped redis:7",
	  run_flags + RUN_ONLY, ARRAY_LEN(run_flags) - RUN_ONLY, 1, ARGS_MANY,
	  COMMAND_FLAGS_FIRST, cmd_create },
	{ "start", "container start", "CONTAINER [CONTAINER...]",
	  "Start containers that were created or have ended",
	  "swarm start cache", NO_FLAGS, 1, ARGS_MANY, 0, cmd_container_start },
	{ "stop", "container stop", "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Ask containers to exit, and kill those that take too long",
	  "swarm stop --time 30 cache", FLAGS(stop_flags), 1, ARGS_MANY, 0,
	  cmd_container_stop },
	{ "restart", "container restart", "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Stop containers and start them again", "swarm restart cache",
	  FLAGS(stop_flags), 1, ARGS_MANY, 0, cmd_container_restart },
	{ "kill", "container kill", "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Send a signal to the main process of containers",
	  "swarm kill --signal HUP cache", FLAGS(kill_flags), 1, ARGS_MANY, 0,
	  cmd_container_kill },
	{ "pause", "container pause", "CONTAINER [CONTAINER...]",
	  "Freeze containers; they keep their memory and connections",
	  "swarm pause cache", NO_FLAGS, 1, ARGS_MANY, 0, cmd_container_pause },
	{ "unpause", "container unpause", "CONTAINER [CONTAINER...]",
	  "Let frozen containers continue", "swarm unpause cache", NO_FLAGS, 1,
	  ARGS_MANY, 0, cmd_container_unpause },
	{ "wait", "container wait", "CONTAINER [CONTAINER...]",
	  "Print the exit status of containers once they have ended",
	  "swarm wait backup", NO_FLAGS, 1, ARGS_MANY, 0, cmd_container_wait },
	{ "rename", "container rename", "CONTAINER NEW_NAME",
	  "Give a container without a service another name",
	  "swarm rename cache old-cache", NO_FLAGS, 2, 2, 0,
	  cmd_container_rename },
	{ "rm", "container rm, container remove",
	  "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Delete containers without a service, and their files",
	  "swarm rm --force old-cache", FLAGS(rm_flags), 1, ARGS_MANY, 0,
	  cmd_container_rm },
	{ "container prune", NULL, "[OPTIONS]",
	  "Delete the containers of this host that do not run",
	  "swarm container prune", FLAGS(prune_flags), 0, 0, 0,
	  cmd_container_prune },
};

const struct command_table run_table = TABLE(rows);
