/* behavior.c - see behavior.h. */
#include "core/model/stack/behavior.h"

#include "core/base/check.h"
#include "core/model/compose_names.h"
#include "core/model/stack/protect.h"

/* clang-format off */
/*                               stack mode        Compose mode     previews of
 *                               plain  protected  plain  protected protected */
#define IN_COMPOSE	     { { false, false }, { true,  true } }, false
#define IF_PROTECTED	     { { false, true  }, { false, true } }, false
#define IN_PROTECTED_COMPOSE { { false, false }, { false, true } }, false
/* For all that decides whether a service finds its data. */
#define COMPOSE_OR_PROTECTED { { false, true  }, { true,  true } }, true

/* Each row says who has the behavior, where the manual describes it, what
 * happens without it, and what happens with it. */
static const struct behavior_row rows[BEHAVIOR_COUNT] = {
	/* ---- modes: reading the files ---- */
	[BEHAVIOR_READS_OVERRIDE_FILE] = { IN_COMPOSE, "the override file",
		"it is only read if you pass it with -c",
		"it is read after the first file" },
	[BEHAVIOR_MERGES_DEFINITIONS] = { IN_COMPOSE, "merging",
		"a later definition replaces the earlier one",
		"the definitions are merged" },
	[BEHAVIOR_PARSES_ENV_FILE] = { IN_COMPOSE, "env_file",
		"a value is the rest of its line, taken literally",
		"it is read like .env" },
	[BEHAVIOR_KEEPS_EMPTY_VARIABLES] = { IN_COMPOSE, "empty variables",
		"an empty variable gets the client's value",
		"it stays empty" },
	[BEHAVIOR_PASSES_COMMENTS] = { IN_COMPOSE, "\"#\" in a command",
		"a word that begins with \"#\" starts a comment",
		"it is passed to the program" },
	[BEHAVIOR_KEEPS_DOUBLE_BRACES] = { IN_COMPOSE, "double braces",
		"double braces are a template",
		"they are text, unless they name .Service, .Node or .Task" },
	[BEHAVIOR_FOLLOWS_RESTART_KEY] = { IN_COMPOSE, "restarts",
		"a task that exits is restarted, even with restart: \"no\"",
		"a task that completes is not restarted" },
	[BEHAVIOR_AWAITS_FIRST_HEALTH] = { IN_COMPOSE, "health checks",
		"a task that does not become healthy in time is replaced",
		"it is left running until it is healthy" },
	[BEHAVIOR_CREATES_BIND_SOURCES] = { IN_COMPOSE, "bind mounts",
		"the source must exist on the node",
		"a missing directory is created" },
	[BEHAVIOR_RESOLVES_CONTAINER_NAME] = { IN_COMPOSE, "container_name",
		"the service cannot be reached by this name",
		"it is an alias on the service's networks" },
	[BEHAVIOR_SHOWS_ALL_CONTAINERS] = { IN_COMPOSE, "Docker's socket",
		"it shows the containers of the task's node",
		"the task runs on a manager, and sees those of all nodes" },
	[BEHAVIOR_GROUPS_BY_HOST] = { IN_COMPOSE,
		"services that communicate through their host",
		"they are placed independently",
		"they run on one node" },
	[BEHAVIOR_ORDERS_BY_LIST] = { IN_COMPOSE, "depends_on as a list",
		"it has no effect",
		"it orders the starts" },
	[BEHAVIOR_TRIES_JOBS_ONCE] = { IN_COMPOSE, "restarts",
		"a job that others wait for is repeated if it fails",
		"it may be tried only once" },
	[BEHAVIOR_ROLLS_BACK_STACK] = { IN_COMPOSE, "failed deployments",
		"each service follows its own failure_action",
		"the whole stack is rolled back" },
	[BEHAVIOR_HAS_PROJECT_HOME] = { IN_COMPOSE, "bind mounts",
		"a path of the project is a path on the task's node",
		"the project's paths are stored on one host" },
	[BEHAVIOR_FOLLOWS_SECRET_FILES] = { IN_COMPOSE, "secret files",
		"only a deployment reads them, and ignores their owner",
		"\"swarm compose\" keeps their owner, and rereads them" },

	/* ---- modes: running services ---- */
	[BEHAVIOR_CHECKS_HEALTH_EARLY] = { IN_COMPOSE, "health checks",
		"the first check waits for its interval",
		"the check runs every second until it first passes" },
	[BEHAVIOR_SERVES_BEFORE_HEALTHY] = { IN_COMPOSE, "health checks",
		"a task gets no connections until it is healthy",
		"it gets them while its service has no healthy task" },
	[BEHAVIOR_KEEPS_ANONYMOUS_VOLUMES] = { COMPOSE_OR_PROTECTED,
		"anonymous volumes",
		"each task gets new ones",
		"each replica keeps them" },
	[BEHAVIOR_SHARES_NAMED_VOLUMES] = { IN_COMPOSE, "named volumes",
		"each node has its own copy",
		"the replicas share one copy on one node" },
	[BEHAVIOR_REQUIRES_EXTERNAL_VOLUMES] = { COMPOSE_OR_PROTECTED,
		"named volumes",
		"a missing external volume is created, with a warning",
		"the deployment is rejected" },
	[BEHAVIOR_HAS_STABLE_HOSTNAME] = { COMPOSE_OR_PROTECTED, "the host name",
		"each task has a new host name",
		"each replica keeps its host name" },
	[BEHAVIOR_KEEPS_CONTAINER] = { IN_COMPOSE, "a container's own files",
		"each task gets a new container",
		"the files survive a crash, a restart, a stop and a reboot" },
	[BEHAVIOR_ADDS_FILES_IN_PLACE] = { IN_COMPOSE, "new files in a mounted directory",
		"they replace the tasks",
		"they arrive in the running containers" },
	[BEHAVIOR_RESTARTS_QUICKLY] = { IN_COMPOSE, "restart delays",
		"the first restart follows after 5 seconds",
		"it follows after 100 ms" },
	[BEHAVIOR_RESOLVES_OWN_ADDRESS] = { IN_COMPOSE, "a service's own name",
		"it resolves to the virtual IP, and a host name to its task",
		"all names of a single replica resolve to the virtual IP, "
		"and for the replica itself to its own address" },
	[BEHAVIOR_HOLDS_CONNECTIONS] = { IN_COMPOSE, "updates",
		"connections are refused while no task listens",
		"they wait for the new task" },
	[BEHAVIOR_HAS_CANARY] = { IN_COMPOSE, "updates",
		"the second replica is updated soon after the first one",
		"the first one must survive the monitor period" },
	[BEHAVIOR_VERIFIES_ROUTES] = { IN_COMPOSE, "updates",
		"the responses of a route do not affect an update",
		"an update fails if it breaks a route" },
	[BEHAVIOR_SPREADS_REPLICAS] = { IN_COMPOSE, "placement",
		"replicas stay on the nodes where they were started",
		"replicas that all run on one node are spread again" },
	[BEHAVIOR_DRAINS_START_FIRST] = { IN_COMPOSE, "placement",
		"a drain stops a task before it starts the next one",
		"a drain starts the next task of a stateless server first" },
	[BEHAVIOR_TIES_TO_GATEWAY] = { IN_COMPOSE, "placement",
		"a service that uses host-gateway runs on any node",
		"a new one is tied to the node that receives the deployment" },
	[BEHAVIOR_REMEMBERS_IMAGES] = { IN_COMPOSE, "images of removed services",
		"a service that is created again gets the tag's current image",
		"it gets the image that it last ran" },
	[BEHAVIOR_ASKS_BEFORE_EXPOSING] = { IN_COMPOSE, "exposure",
		"ports and a writable API socket need no confirmation",
		"a public port or control of all hosts is confirmed once" },
	[BEHAVIOR_SKIPS_EMPTY_DEPENDENCIES] = { IN_COMPOSE,
		"dependencies without replicas",
		"a task waits for a required dependency without replicas",
		"it starts without that dependency" },

	/* ---- protection ---- */
	[BEHAVIOR_CREATES_RESTORE_POINTS] = { IF_PROTECTED, "restore points",
		"a deployment creates one only if a label or a flag says so",
		"each deployment creates one" },
	[BEHAVIOR_GATHERS_VOLUMES] = { IF_PROTECTED, "placement of volumes",
		"each new volume is placed independently",
		"the stack's volumes are created on one node" },
	[BEHAVIOR_RECALLS_ANONYMOUS_VOLUMES] = { IF_PROTECTED,
		"removed services",
		"a service that is created again gets new anonymous volumes",
		"it gets its earlier ones" },
	[BEHAVIOR_REQUIRES_ANONYMOUS_VOLUMES] = { IF_PROTECTED,
		"changed images",
		"a new image may drop a VOLUME that has data",
		"a task of such an image is not started" },
	[BEHAVIOR_REPORTS_OUTDATED_VOLUMES] = { IF_PROTECTED, "changed images",
		"an anonymous volume silently hides the image's newer files",
		"that is reported" },
	[BEHAVIOR_REPORTS_UNSAVED_FILES] = { IF_PROTECTED,
		"files outside of volumes",
		"they are not measured",
		"they are measured and reported" },
	[BEHAVIOR_KEEPS_REMOVED_LAYERS] = { IF_PROTECTED,
		"files outside of volumes",
		"they are deleted with their container",
		"they stay recoverable for a week" },
	[BEHAVIOR_HAS_STABLE_VIP] = { COMPOSE_OR_PROTECTED, "virtual IPs",
		"a service gets the next free virtual IP",
		"its name determines its virtual IP, if that is free" },
	[BEHAVIOR_REFUSES_RISKS] = { IF_PROTECTED, "risky changes",
		"the client decides whether they are refused or only reported",
		"they wait or are refused, for every client" },
	[BEHAVIOR_GUARDS_PATH_VOLUMES] = { IF_PROTECTED, "risky changes",
		"changes are not checked for volumes that replace paths",
		"a change that would leave such a volume behind is reported" },
	[BEHAVIOR_RUN_AWAITS_DEPENDENCIES] = { IF_PROTECTED, "one-off tasks",
		"they start immediately",
		"they wait for dependencies that are still starting" },
	[BEHAVIOR_ROLLS_BACK_FOR_ANY_COMMAND] = { IF_PROTECTED,
		"failed deployments",
		"\"stack deploy\" never rolls the whole stack back",
		"it rolls back as \"swarm up\" does" },
	[BEHAVIOR_PATHS_BECOME_VOLUMES] = { IN_PROTECTED_COMPOSE, "bind mounts",
		"a writable path of the project stays a directory",
		"it becomes a volume" },
	[BEHAVIOR_PASSES_MODE_TO_PREVIEWS] = { IN_PROTECTED_COMPOSE, "previews",
		"the command and the file select a preview's mode",
		"a preview is in Compose mode, like its source" },
	[BEHAVIOR_KEEPS_MODE_AFTER_REMOVAL] = { IN_PROTECTED_COMPOSE,
		"removed services",
		"after a removal, the command and the file select the mode",
		"the stack stays in Compose mode as long as its data exists" },
};
/* clang-format on */

const struct behavior_row *
behavior_row(enum behavior b)
{
	check(b < BEHAVIOR_COUNT && rows[b].topic != NULL);
	return &rows[b];
}

bool
behavior_in(enum meaning mode, bool is_protected, enum behavior b)
{
	return behavior_row(b)->has[mode == MEANING_COMPOSE][is_protected];
}

enum meaning
behavior_mode(const struct kvs *labels)
{
	return kvs_get(labels, STACK_MEANING_LABEL) != NULL ? MEANING_COMPOSE
							    : MEANING_STACK;
}

/* Controllers call this for each task, so the level is read only if it matters.
 */
bool
behavior_has(const struct kvs *labels, enum behavior b)
{
	const struct behavior_row *row = behavior_row(b);
	const bool *has = row->has[behavior_mode(labels) == MEANING_COMPOSE];

	if (has[0] == has[1])
		return has[0];
	return has[row->covers_previews ? protect_level_of(labels) >= PROTECT_ON
					: protect_is_on(labels)];
}
