/* flags.h - the flags that "service create" and "service update" share. */
#ifndef NET_CLI_SERVICE_FLAGS_H
#define NET_CLI_SERVICE_FLAGS_H

#include "net/cli/rows.h"

#define SERVICE_CHANGE_FLAGS ACCEPT, DETACH("the tasks are running")
/* clang-format off */
#define HEALTH_FLAGS \
	FLAG("health-cmd", 0, FLAG_STRING, \
	     "Shell command that exits with 0 while the container is healthy " \
	     "(default the image's health check, whose timing also overrides " \
	     "the defaults here)"), \
	FLAG("health-interval", 0, FLAG_DURATION, \
	     "Time between two health checks (default 30s)"), \
	FLAG("health-retries", 0, FLAG_I64, \
	     "Stop a task after this many failed checks in a row (default " \
	     "3)"), \
	FLAG("health-start-interval", 0, FLAG_DURATION, \
	     "Time between two checks in --health-start-period (default 5s)"), \
	FLAG("health-start-period", 0, FLAG_DURATION, \
	     "Grace period after the start, during which failed checks do " \
	     "not count (default 0s)"), \
	FLAG("health-timeout", 0, FLAG_DURATION, \
	     "Timeout of each health check (default 30s)")

#define RESOURCE_FLAGS \
	FLAG("limit-cpu", 0, FLAG_DECIMAL, HELP_LIMIT_CPU), \
	FLAG("limit-memory", 0, FLAG_BYTES, HELP_LIMIT_MEMORY), \
	FLAG("limit-pids", 0, FLAG_I64, HELP_LIMIT_PIDS), \
	TYPED("memory-swap", 0, FLAG_STRING, "bytes", \
	      "Swap in addition to --limit-memory, or -1 for unlimited " \
	      "(default as much as that limit)", \
	      swap_check), \
	FLAG("memory-swappiness", 0, FLAG_I64, HELP_SWAPPINESS), \
	FLAG("oom-score-adj", 0, FLAG_I64, HELP_OOM_SCORE), \
	FLAG("reserve-cpu", 0, FLAG_DECIMAL, \
	     "CPUs to reserve for each task (default 0)"), \
	FLAG("reserve-memory", 0, FLAG_BYTES, \
	     "Memory to reserve for each task (default 0)")

#define REPLICA_FLAGS \
	FLAG("max-concurrent", 0, FLAG_U64, \
	     "How many tasks of a replicated job run concurrently (default " \
	     "all)"), \
	FLAG("replicas", 0, FLAG_U64, \
	     "How many tasks to run, or for a job to complete (default 1)"), \
	FLAG("replicas-max-per-node", 0, FLAG_U64, \
	     "Run at most this many tasks on one node; the rest stay pending " \
	     "(default unlimited)"), \
	SERVICE_SETTINGS(SETTING_FLAG)

#define RESTART_FLAGS \
	PRESET("restart-condition", 0, FLAG_STRING, "any", \
	       "When to restart tasks: \"any\", \"on-failure\" or \"none\""), \
	FLAG("restart-delay", 0, FLAG_DURATION, \
	     "Delay before a restart (default 5s, doubled after each " \
	     "failure, up to 1m)"), \
	FLAG("restart-max-attempts", 0, FLAG_U64, \
	     "Maximum number of restarts per replica (default unlimited)"), \
	FLAG("restart-window", 0, FLAG_DURATION, \
	     "Count only the restarts within this time (default all since " \
	     "the last update)")

/* which is "update" or "rollback"; during is "an update" or "a rollback". */
#define PACE_FLAGS(which, during, actions) \
	PRESET(which "-delay", 0, FLAG_DURATION, "0s", \
	       "Delay after each replaced task in " during), \
	PRESET(which "-failure-action", 0, FLAG_STRING, "pause", \
	       "What " during " does after too many failures: " actions), \
	PRESET(which "-max-failure-ratio", 0, FLAG_FLOAT, "0", \
	       "Fraction of the replicas, from 0 to 1, that may fail " \
	       "in " during), \
	PRESET(which "-monitor", 0, FLAG_DURATION, "5s", \
	       "A new task that exits within this time counts as a " \
	       "failed " which), \
	PRESET(which "-order", 0, FLAG_STRING, "stop-first", \
	       "Whether old and new tasks overlap in " during \
	       ": \"start-first\" does, \"stop-first\" does not"), \
	PRESET(which "-parallelism", 0, FLAG_U64, "1", \
	       "How many tasks " during " replaces at a time; 0 means all")

#define SHARED_FLAGS \
	CONTAINER_FLAGS, \
	HEALTH_FLAGS, \
	RESOURCE_FLAGS, \
	REPLICA_FLAGS, \
	RESTART_FLAGS, \
	PACE_FLAGS("update", "an update", \
		   "\"pause\", \"continue\" or \"rollback\""), \
	PACE_FLAGS("rollback", "a rollback", "\"pause\" or \"continue\""), \
	LATER("credential-spec", 0, FLAG_STRING), \
	SERVICE_CHANGE_FLAGS, \
	TYPED("entrypoint", 0, FLAG_STRING, "command", HELP_ENTRYPOINT, \
	      words_check), \
	HOSTNAME(0), \
	LATER("isolation", 0, FLAG_STRING), \
	FLAG("no-resolve-image", 0, FLAG_BOOL, \
	     "The same as --resolve-image never"), \
	NO_PROGRESS, \
	TYPED("resolve-image", 0, FLAG_STRING, NULL, \
	      "When to pin the image to the current digest of its tag: " \
	      "\"always\", if it \"changed\" (the default), or \"never\"", \
	      resolve_check), \
	PRESET("stop-grace-period", 0, FLAG_DURATION, "10s", \
	       "Time between the stop signal and SIGKILL"), \
	FLAG("with-registry-auth", 0, FLAG_BOOL, \
	     "Store your registry login with the service, for the nodes that " \
	     "pull its image")
/* clang-format on */
#define HELP_ENDPOINT                                                          \
	"What the service's name resolves to: vip for one virtual IP, dnsrr "  \
	"for the tasks' addresses"
#define HELP_GENERIC                                                           \
	"Reserve KIND=NUMBER of a node's resources for each task, such as "    \
	"gpu=1"
#define HELP_LABEL "Set the label KEY=VALUE on the service"
#define HELP_CONTAINER_LABEL "Set the label KEY=VALUE on the containers"
#define HELP_PREF                                                              \
	"Spread tasks evenly over the values of a label, such as "             \
	"spread=node.labels.zone"
#define HELP_ROUTE                                                             \
	"Serve a container port over HTTPS, as HOST[/PATH]:PORT; see "         \
	"swarm-route(8)"
#define HELP_PUBLISH                                                           \
	"Publish a port on all nodes: [IP:]PUBLISHED:TARGET[/udp] or "         \
	"published=N,target=N; the long form also accepts host_ip=ADDRESS, "   \
	"allow=SUBNET to restrict clients, and mode=host to publish only on "  \
	"nodes that run a task"

#endif
