/*
 * run_flags.c - the flags of "swarm run": those of "docker run", where the
 * meaning is the same, and those that choose a node. run_words() has the
 * flags of "service create" that they become.
 */
#include "net/cli/container/run.h"

#include <string.h>

#include "core/base/str.h"
#include "net/cli/service/secrets.h"
#include "net/cli/flags.h"
#include "net/cli/service/text.h"

#define TYPED(name, letter, kind, type, help, check)                           \
	{                                                                      \
		name, letter, kind, type, NULL, help, 0, check                 \
	}

const struct flag run_flags[] = {
	TYPED("add-host", 0, FLAG_LIST, NULL,
	      "Add a custom host-to-IP mapping (host:ip)", host_check),
	FLAG("cap-add", 0, FLAG_LIST, "Add Linux capabilities"),
	FLAG("cap-drop", 0, FLAG_LIST, "Drop Linux capabilities"),
	TYPED("config", 0, FLAG_LIST, "config",
	      "Configurations to expose to the container", config_ref_check),
	FLAG("constraint", 0, FLAG_LIST, "Placement constraints"),
	FLAG("cpus", 0, FLAG_DECIMAL, "Number of CPUs"),
	FLAG("detach", 'd', FLAG_BOOL,
	     "Run container in background and print container ID"),
	FLAG("detach-keys", 0, FLAG_STRING,
	     "Override the key sequence for detaching a container"),
	TYPED("dns", 0, FLAG_LIST, NULL, "Set custom DNS servers", ip_check),
	FLAG("dns-option", 0, FLAG_LIST, "Set DNS options"),
	FLAG("dns-search", 0, FLAG_LIST, "Set custom DNS search domains"),
	FLAG("entrypoint", 0, FLAG_STRING,
	     "Overwrite the default ENTRYPOINT of the image"),
	TYPED("env", 'e', FLAG_LIST, NULL, "Set environment variables",
	      env_check),
	FLAG("env-file", 0, FLAG_LIST,
	     "Read in a file of environment variables"),
	FLAG("group-add", 0, FLAG_LIST, "Add additional groups to join"),
	FLAG("hostname", 'h', FLAG_STRING, "Container host name"),
	FLAG("init", 0, FLAG_BOOL,
	     "Run an init inside the container that forwards signals and "
	     "reaps processes"),
	FLAG("interactive", 'i', FLAG_BOOL,
	     "Keep STDIN open even if not attached"),
	TYPED("label", 'l', FLAG_LIST, NULL, "Set meta data on a container",
	      label_check),
	FLAG("log-driver", 0, FLAG_STRING, "Logging driver for the container"),
	FLAG("log-opt", 0, FLAG_LIST, "Log driver options"),
	FLAG("memory", 'm', FLAG_BYTES, "Memory limit"),
	TYPED("mount", 0, FLAG_LIST, "mount",
	      "Attach a filesystem mount to the container", mount_check),
	FLAG("name", 0, FLAG_STRING, "Assign a name to the container"),
	TYPED("network", 0, FLAG_LIST, "network",
	      "Connect a container to a network", network_check),
	FLAG("no-healthcheck", 0, FLAG_BOOL,
	     "Disable any container-specified HEALTHCHECK"),
	FLAG("on", 0, FLAG_STRING, "Host to run on (default: any)"),
	FLAG("pids-limit", 0, FLAG_I64,
	     "Tune container pids limit (set -1 for unlimited)"),
	TYPED("publish", 'p', FLAG_LIST, "port",
	      "Publish a container's port on its host", port_check),
	FLAG("read-only", 0, FLAG_BOOL,
	     "Mount the container's root filesystem as read only"),
	FLAG("rm", 0, FLAG_BOOL, "Remove the container when it exits"),
	TYPED("secret", 0, FLAG_LIST, "secret",
	      "Secrets to expose to the container", secret_ref_check),
	FLAG("stop-signal", 0, FLAG_STRING, "Signal to stop the container"),
	TYPED("sysctl", 0, FLAG_LIST, NULL, "Sysctl options", sysctl_check),
	FLAG("tmpfs", 0, FLAG_LIST, "Mount a tmpfs directory"),
	FLAG("tty", 't', FLAG_BOOL, "Allocate a pseudo-TTY"),
	TYPED("ulimit", 0, FLAG_LIST, "ulimit", "Ulimit options", ulimit_check),
	FLAG("user", 'u', FLAG_STRING,
	     "Username or UID (format: <name|uid>[:<group|gid>])"),
	FLAG("volume", 'v', FLAG_LIST, "Bind mount a volume"),
	FLAG("workdir", 'w', FLAG_STRING,
	     "Working directory inside the container"),
	LATER("attach", 'a', FLAG_LIST),
	LATER("cidfile", 0, FLAG_STRING),
	LATER("device", 0, FLAG_LIST),
	LATER("expose", 0, FLAG_LIST),
	LATER("gpus", 0, FLAG_STRING),
	LATER("ip", 0, FLAG_STRING),
	LATER("ipc", 0, FLAG_STRING),
	LATER("link", 0, FLAG_LIST),
	LATER("mac-address", 0, FLAG_STRING),
	LATER("network-alias", 0, FLAG_LIST),
	LATER("pid", 0, FLAG_STRING),
	LATER("platform", 0, FLAG_STRING),
	LATER("privileged", 0, FLAG_BOOL),
	LATER("publish-all", 'P', FLAG_BOOL),
	LATER("pull", 0, FLAG_STRING),
	LATER("restart", 0, FLAG_STRING),
	LATER("runtime", 0, FLAG_STRING),
	LATER("security-opt", 0, FLAG_LIST),
	LATER("shm-size", 0, FLAG_BYTES),
	LATER("stop-timeout", 0, FLAG_I64),
	LATER("userns", 0, FLAG_STRING),
	LATER("volumes-from", 0, FLAG_LIST),
};

const size_t run_flags_count = ARRAY_LEN(run_flags);

/* Where the two commands have other names for the same. "": cmd_run.c does it.
 */
static const struct {
	const char *run, *create;
} names[] = {
	{ "add-host", "host" },
	{ "cpus", "limit-cpu" },
	{ "detach", "" },
	{ "detach-keys", "" },
	{ "group-add", "group" },
	{ "interactive", "" },
	{ "label", "container-label" },
	{ "memory", "limit-memory" },
	{ "on", "" },
	{ "pids-limit", "limit-pids" },
	{ "rm", "" },
	{ "tmpfs", "" },
	{ "volume", "" },
};

static const char *
name_in_create(const char *run)
{
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (str_eq(names[i].run, run))
			return names[i].create;
	return run;
}

static const char *const create[] = { "swarm", "service", "create" };

/* Not a set: a command may have the same word twice. */
static void
add(struct strings *words, const char *s)
{
	words->v[words->count++] = s;
}

struct strings
run_words(const struct parsed *p, const char *node_id, struct arena *a)
{
	size_t most = ARRAY_LEN(create) + 1 + p->args.count;
	struct strings ret = { 0 };

	for (size_t i = 0; i < run_flags_count; i++)
		most += p->flags[i].values.count;
	ret.v = arena_array(a, most, sizeof(*ret.v));
	for (size_t i = 0; i < ARRAY_LEN(create); i++)
		add(&ret, create[i]);
	for (size_t i = 0; i < run_flags_count; i++) {
		const char *name = name_in_create(run_flags[i].name);
		const struct strings *values = &p->flags[i].values;

		for (uint32_t k = 0; *name != '\0' && k < values->count; k++)
			add(&ret,
			    arena_printf(a, "--%s=%s", name, values->v[k]));
	}
	if (node_id != NULL)
		add(&ret, arena_printf(a, "--constraint=node.id==%s", node_id));
	for (uint32_t i = 0; i < p->args.count; i++)
		add(&ret, p->args.v[i]);
	return ret;
}
