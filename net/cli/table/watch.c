/* watch.c - the commands that show the state of the cluster or of this node. */
#include "net/cli/table/rows.h"

static const struct flag ui_flags[] = {
	FLAG("no-open", 0, FLAG_BOOL,
	     "Only print the address, and open no browser"),
	FLAG("port", 'p', FLAG_U64,
	     "Listen on this port (default any free one, or 8080 with "
	     "--public)"),
	FLAG("public", 0, FLAG_BOOL,
	     "Listen on all addresses, and let everybody see hosts, services "
	     "and tasks, but nothing else"),
};

static const struct flag ps_flags[] = {
	FLAG("all", 'a', FLAG_BOOL, "Include containers that do not run"),
	FLAG("system", 0, FLAG_BOOL,
	     "List the cluster's own containers instead, such as those of "
	     "backups"),
	FILTER('f',
	       "id, name, label, status, health, exited, ancestor, before, "
	       "since, network, volume, publish, expose and is-task"),
	LIST_FORMAT,
	PRESET("last", 'n', FLAG_I64, "-1",
	       "List only the newest N containers, running or not; -1 sets no "
	       "limit"),
	FLAG("latest", 'l', FLAG_BOOL, "The same as --last 1"),
	NO_TRUNC("IDs and commands"),
	IDS_ONLY,
	FLAG("size", 's', FLAG_BOOL,
	     "Add how much each container has written; this reads all of its "
	     "files"),
};

static const struct flag logs_flags[] = {
	LOG_FLAGS,
	FLAG("details", 0, FLAG_BOOL,
	     "Prefix each line of a container with the IDs of its node, "
	     "service and task"),
};

static const struct flag prune_flags[] = {
	FLAG("all", 'a', FLAG_BOOL, "Also remove images that have a name"),
	LATER("filter", 0, FLAG_LIST),
	DO_NOT_ASK,
	FLAG("volumes", 0, FLAG_BOOL, "Also delete unnamed volumes"),
};

static const struct flag stats_flags[] = {
	LATER("all", 'a', FLAG_BOOL),
	LIST_FORMAT,
	FLAG("no-stream", 0, FLAG_BOOL,
	     "Print one sample and exit (default one per second)"),
	LATER("no-trunc", 0, FLAG_BOOL),
};

static const struct flag events_flags[] = {
	FILTER('f', "type, event, scope, label, container, image, service, "
		    "node, network, secret and config"),
	FLAG("format", 0, FLAG_STRING,
	     "Print each event as json or by a Go template (default a line of "
	     "text)"),
	FLAG("objects", 0, FLAG_BOOL,
	     "Print each change of the cluster's objects as JSON, with the "
	     "whole object"),
	FLAG("since-version", 0, FLAG_U64,
	     "Like --objects, but begin with the objects that have changed "
	     "since this version; 0 gives all"),
	FLAG("since", 0, FLAG_STRING,
	     "Begin with past events from this time on" TIME_FORMS),
	FLAG("until", 0, FLAG_STRING,
	     "Exit at this time, written as for --since (default when "
	     "interrupted)"),
};

static const struct flag problems_flags[] = {
	FILTER('f', "kind, type, name and id"),
	FLAG("format", 0, FLAG_STRING,
	     "Print a table, or each problem as json or by a Go template "
	     "(default text)"),
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the keys"),
};

static const struct flag notify_add_flags[] = {
	FLAG("after", 0, FLAG_DURATION,
	     "Send a problem when it has lasted so long, and its end when it "
	     "has been gone as long (default 2m)"),
	FLAG("format", 0, FLAG_STRING,
	     "Kind of receiver: \"json\" (the default), \"slack\" or "
	     "\"ntfy\""),
	FLAG("heartbeat", 0, FLAG_DURATION,
	     "Send no problems, but get the URL this often while the cluster "
	     "has a leader"),
	TYPED("url-file", 0, FLAG_STRING, "file",
	      "File with the URL, which is kept secret; - is standard input",
	      NULL),
};

static const struct flag notify_ls_flags[] = {
	TYPED("filter", 'f', FLAG_LIST, "filter", "Select by name=PREFIX",
	      filter_check),
	LIST_FORMAT,
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the names of the receivers"),
};

static const struct flag doctor_flags[] = {
	FLAG("format", 0, FLAG_STRING,
	     "With json, print one object per line (default text)"),
	FLAG("node", 0, FLAG_STRING,
	     "Test only this node and its connections to the others"),
	FLAG("quiet", 'q', FLAG_BOOL, "Print only problems"),
};

static const struct flag df_flags[] = {
	LIST_FORMAT,
	FLAG("verbose", 'v', FLAG_BOOL,
	     "List each image, container and volume with its size"),
};

static const struct flag info_flags[] = {
	FLAG("format", 'f', FLAG_STRING,
	     "Print as json or by a Go template (default text)"),
};

static const struct command rows[] = {
	{ "ui", NULL, "[OPTIONS]",
	  "Show the cluster in a browser on this computer",
	  "swarm -H ssh://root@host1 ui", FLAGS(ui_flags), 0, 0, 0, cmd_ui },
	{ "top", "container top", "[CONTAINER]",
	  "Show the cluster live, or the processes in a container",
	  "swarm top web.1", NO_FLAGS, 0, 1, 0, cmd_top },
	{ "ps", "container ls, container list, container ps", "[OPTIONS]",
	  "List the containers that run on this node",
	  "swarm ps --all --filter status=exited", FLAGS(ps_flags), 0, 0, 0,
	  cmd_ps },
	{ "logs", "container logs", "[OPTIONS] CONTAINER|SERVICE|TASK",
	  "Print the output of a container, service or task",
	  "swarm logs --follow --since 10m web", FLAGS(logs_flags), 1, 1, 0,
	  cmd_logs },
	{ "stats", "container stats", "[OPTIONS] [CONTAINER|SERVICE...]",
	  "Show the CPU, memory, network and disk use of containers",
	  "swarm stats --no-stream web.1", FLAGS(stats_flags), 0, ARGS_MANY, 0,
	  cmd_stats },
	{ "events", "system events", "[OPTIONS]",
	  "Print changes as they happen",
	  "swarm events --since 1h --filter type=task", FLAGS(events_flags), 0,
	  0, 0, cmd_events },
	{ "problems", NULL, "[OPTIONS]",
	  "List what is wrong in the cluster now, with causes and remedies",
	  "swarm problems --filter type=node", FLAGS(problems_flags), 0, 0, 0,
	  cmd_problems },
	GROUP("notify", "Send the problems to a webhook, Slack or ntfy",
	      "swarm notify add --format slack --url-file url.txt ops"),
	{ "notify add", NULL, "[OPTIONS] --url-file FILE NAME",
	  "Add a receiver of the problems, or of a heartbeat",
	  "swarm notify add --format slack --url-file url.txt ops",
	  FLAGS(notify_add_flags), 1, 1, 0, cmd_notify_add },
	{ "notify ls", "notify list", "[OPTIONS]",
	  "List the receivers, without their URLs", "swarm notify ls",
	  FLAGS(notify_ls_flags), 0, 0, 0, cmd_notify_ls },
	{ "notify rm", "notify remove", "NAME [NAME...]",
	  "Remove receivers, with the messages that wait for them",
	  "swarm notify rm ops", NO_FLAGS, 1, ARGS_MANY, 0, cmd_notify_rm },
	{ "notify test", NULL, "NAME",
	  "Send a test message now, and show why it fails",
	  "swarm notify test ops", NO_FLAGS, 1, 1, 0, cmd_notify_test },
	{ "doctor", NULL, "[OPTIONS] [HOST[:PORT]]",
	  "Test the hosts and the network between them", "swarm doctor --quiet",
	  FLAGS(doctor_flags), 0, 1, 0, cmd_doctor },
	{ "df", "system df", "[OPTIONS]",
	  "Show the disk space of this node's images, containers and volumes",
	  "swarm df --verbose", FLAGS(df_flags), 0, 0, 0, cmd_system_df },
	{ "prune", "system prune", "[OPTIONS]",
	  "Delete unused containers, networks and images", "swarm prune --all",
	  FLAGS(prune_flags), 0, 0, 0, cmd_system_prune },
	{ "info", "system info", "[OPTIONS]",
	  "Show the settings and state of this node",
	  "swarm info --format '{{.Swarm.NodeID}}'", FLAGS(info_flags), 0, 0, 0,
	  cmd_info },
	{ "version", NULL, "[OPTIONS]",
	  "Show the versions of this program and of the daemon",
	  "swarm version --format '{{.Server.Version}}'", FLAGS(info_flags), 0,
	  0, 0, cmd_version },
};

const struct command_table watch_table = TABLE(rows);
