/*
 * behavior.h - what differs between the compatibility modes and the protection
 * levels. The table in behavior.c has one row for each behavior. Other code
 * asks for a behavior by its name, and never tests the mode or the level.
 *
 * The levels "true" and "failover" differ only in the defaults of standbys
 * (core/protocol/volume/protection.h), so they share a column.
 */
#ifndef CORE_MODEL_STACK_BEHAVIOR_H
#define CORE_MODEL_STACK_BEHAVIOR_H

#include "core/model/objects.h"

/* The compatibility mode. */
enum meaning {
	MEANING_STACK = 1,
	MEANING_COMPOSE,
};

enum behavior {
	/* Modes: reading the files. */
	BEHAVIOR_READS_OVERRIDE_FILE,
	BEHAVIOR_MERGES_DEFINITIONS,
	BEHAVIOR_PARSES_ENV_FILE,
	BEHAVIOR_KEEPS_EMPTY_VARIABLES,
	BEHAVIOR_PASSES_COMMENTS,
	BEHAVIOR_KEEPS_DOUBLE_BRACES,
	BEHAVIOR_FOLLOWS_RESTART_KEY,
	BEHAVIOR_AWAITS_FIRST_HEALTH,
	BEHAVIOR_CREATES_BIND_SOURCES,
	BEHAVIOR_RESOLVES_CONTAINER_NAME,
	BEHAVIOR_SHOWS_ALL_CONTAINERS,
	BEHAVIOR_GROUPS_BY_HOST,
	BEHAVIOR_ORDERS_BY_LIST,
	BEHAVIOR_TRIES_JOBS_ONCE,
	BEHAVIOR_ROLLS_BACK_STACK,
	BEHAVIOR_HAS_PROJECT_HOME,
	BEHAVIOR_FOLLOWS_SECRET_FILES,
	/* Modes: running services. */
	BEHAVIOR_CHECKS_HEALTH_EARLY,
	BEHAVIOR_SERVES_BEFORE_HEALTHY,
	BEHAVIOR_KEEPS_ANONYMOUS_VOLUMES,
	BEHAVIOR_SHARES_NAMED_VOLUMES,
	BEHAVIOR_REQUIRES_EXTERNAL_VOLUMES,
	BEHAVIOR_HAS_STABLE_HOSTNAME,
	BEHAVIOR_KEEPS_CONTAINER,
	BEHAVIOR_ADDS_FILES_IN_PLACE,
	BEHAVIOR_RESTARTS_QUICKLY,
	BEHAVIOR_RESOLVES_OWN_ADDRESS,
	BEHAVIOR_HOLDS_CONNECTIONS,
	BEHAVIOR_HAS_CANARY,
	BEHAVIOR_VERIFIES_ROUTES,
	BEHAVIOR_SPREADS_REPLICAS,
	BEHAVIOR_DRAINS_START_FIRST,
	BEHAVIOR_TIES_TO_GATEWAY,
	BEHAVIOR_REMEMBERS_IMAGES,
	BEHAVIOR_ASKS_BEFORE_EXPOSING,
	BEHAVIOR_SKIPS_EMPTY_DEPENDENCIES,
	/* Protection. */
	BEHAVIOR_CREATES_RESTORE_POINTS,
	BEHAVIOR_GATHERS_VOLUMES,
	BEHAVIOR_RECALLS_ANONYMOUS_VOLUMES,
	BEHAVIOR_REQUIRES_ANONYMOUS_VOLUMES,
	BEHAVIOR_REPORTS_OUTDATED_VOLUMES,
	BEHAVIOR_REPORTS_UNSAVED_FILES,
	BEHAVIOR_KEEPS_REMOVED_LAYERS,
	BEHAVIOR_HAS_STABLE_VIP,
	BEHAVIOR_REFUSES_RISKS,
	BEHAVIOR_GUARDS_PATH_VOLUMES,
	BEHAVIOR_RUN_AWAITS_DEPENDENCIES,
	BEHAVIOR_ROLLS_BACK_FOR_ANY_COMMAND,
	BEHAVIOR_PATHS_BECOME_VOLUMES,
	BEHAVIOR_PASSES_MODE_TO_PREVIEWS,
	BEHAVIOR_KEEPS_MODE_AFTER_REMOVAL,
	BEHAVIOR_COUNT,
};

struct behavior_row {
	/* Stack mode, then Compose mode; each unprotected, then protected. */
	bool has[2][2];
	/* The preview of a protected stack counts as protected, too. */
	bool covers_previews;
	const char *topic; /* its heading in swarm-compose(7) */
	const char *without, *with;
};

/* Returns whether a service with these labels has the behavior. A task has them
 * in service_labels. */
bool behavior_has(const struct kvs *labels, enum behavior b);
/* The same for a service that has no labels yet. */
bool behavior_in(enum meaning mode, bool is_protected, enum behavior b);
const struct behavior_row *behavior_row(enum behavior b);

/* Returns the mode of a service with these labels. */
enum meaning behavior_mode(const struct kvs *labels);

#endif
