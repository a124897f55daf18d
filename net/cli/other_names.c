/* other_names.c - SwarmKit's names for our flags. */
#include "core/base/str.h"
#include "net/cli/command.h"

static const struct other_name rows[] = {
	{ "daemon", "advertise-remote-api", "advertise-addr", true },
	{ "daemon", "generic-node-resources", "node-generic-resource", false },
	{ "daemon", "join-addr", "join", true },
	{ "daemon", "join-token", "token", true },
	{ "daemon", "listen-metrics", "metrics-addr", true },
	{ "daemon", "listen-remote-api", "listen-addr", true },
	{ "service create", "add-host", "host", false },
	{ "service create", "network-alias", "network name=NETWORK,alias=NAME",
	  false },
	{ "service create", "tmpfs", "mount", false },
	{ "service create", "bind", "mount", false },
	{ "service create", "command", "entrypoint", false },
	{ "service create", "ports", "publish", false },
	{ "service create", "volume", "mount", false },
	{ "service ", "cpu-limit", "limit-cpu", true },
	{ "service ", "cpu-reservation", "reserve-cpu", true },
	{ "service ", "memory-limit", "limit-memory", true },
	{ "service ", "memory-reservation", "reserve-memory", true },
	{ "service ", "update-on-failure", "update-failure-action", true },
	{ "update", "certexpiry", "cert-expiry", true },
	{ "update", "heartbeatperiod", "dispatcher-heartbeat", true },
	{ "update", "taskhistory", "task-history-limit", true },
};

const struct other_name *
other_name_find(const char *command, const char *name)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (str_starts(command, rows[i].command) &&
		    str_eq(name, rows[i].theirs))
			return &rows[i];
	return NULL;
}
