/* other_names.c - the names that SwarmKit, Docker and Compose have for our
 * flags and commands. */
#include "core/base/str.h"

#include <string.h>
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
	{ "stack config", "f", "compose-file", false },
	{ "stack deploy", "f", "compose-file", false },
	{ "stack deploy", "file", "compose-file", false },
	{ "stack deploy", "remove-orphans", "prune", false },
	{ "stack diff", "f", "compose-file", false },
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

#define BUILDS                                                                 \
	"\"swarm compose build\" builds a project's images; \"swarm image "    \
	"load\" uploads other images."
#define RESTORES                                                               \
	"Use \"swarm backup restore\" for data, or \"swarm init --restore\" "  \
	"for a cluster."

static const struct {
	const char *paths; /* each between commas */
	const char *hint;
} hints[] = {
	{ ",build,builder,buildx,bake,image build,stack build,", BUILDS },
	{ ",compose watch,",
	  "Run \"swarm compose up -d --build\" after a change." },
	{ ",compose commit,compose export,",
	  "Use \"swarm export\" for a container's files." },
	{ ",deploy,apply,watch,",
	  "Use \"swarm compose up -d\", or \"swarm stack deploy\" "
	  "for Docker Swarm's behavior." },
	{ ",restore,stack restore,", RESTORES },
	{ ",stack backup,", "Use \"swarm volume backup VOLUME\", or \"swarm "
			    "backup create\"." },
	{ ",scale,stack scale,",
	  "Use \"swarm compose scale\", or \"swarm service scale\"." },
	{ ",stack status,", "Use \"swarm status\"." },
	{ ",stack pull,", "Use \"swarm compose pull\"." },
	{ ",ls,list,", "Use \"swarm stack ls\", or \"swarm status\"." },
	{ ",host,hosts,", "Use \"swarm node ls\"." },
	{ ",commit,container commit,",
	  "Use \"swarm export\" for a container's files." },
	{ ",container update,", "Use \"swarm service update\"." },
	{ ",volume update,",
	  "Set its labels in the compose file, then: swarm compose up -d" },
	{ ",checkpoint,",
	  "Use \"swarm stack point create\" for a copy of the data." },
	{ ",context inspect,context export,", "Use \"swarm context ls\"." },
	{ ",context update,context import,", "Use \"swarm context create\"." },
	{ ",plugin,", "swarm has no plugins: see swarm-docker(7)." },
	{ ",search,manifest,scout,trust,bridge,publish,compose bridge,"
	  "compose publish,",
	  "Use the Docker client for that command, which does not need a "
	  "cluster." },
};

/* Returns the command of the group that word is a typing error of, or NULL. */
static const char *
nearest(const char *group, const char *word, struct arena *a)
{
	size_t least = strlen(word) > 5 ? 3 : strlen(word) > 2 ? 2 : 0;
	const struct command *c;
	const char *ret = NULL;

	for (size_t i = 0; (c = command_at(i)) != NULL; i++) {
		const char *own = help_word_in(group, c, a);

		if (own == NULL || str_typos(own, word, least) >= least)
			continue;
		least = str_typos(own, word, least);
		ret = own;
	}
	return ret;
}

const char *
other_command_hint(const char *group, const char *word, struct arena *a)
{
	const char *begin = *group != '\0' ? arena_printf(a, "%s ", group) : "";
	const char *key = arena_printf(a, ",%s%s,", begin, word);
	const char *near = nearest(group, word, a);

	for (size_t i = 0; i < ARRAY_LEN(hints); i++)
		if (strstr(hints[i].paths, key) != NULL)
			return hints[i].hint;
	if (near == NULL)
		return NULL;
	/* "nodes" means their list. */
	if (str_eq(word, arena_printf(a, "%ss", near)) &&
	    command_find(arena_printf(a, "%s%s ls", begin, near)) != NULL)
		near = arena_printf(a, "%s ls", near);
	return arena_printf(a, "Did you mean \"swarm %s%s\"?", begin, near);
}
