/* daemon_flags.c - parses the flags of "swarm daemon"; see daemon_flags.h. */
#include "net/cli/daemon_flags.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/generic.h"
#include "core/model/net_item.h"
#include "core/model/text.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/rows.h"
#include "net/cli/service/text.h"
#include "net/cli/tls_flags.h"

#define HELP_WIDTH 80
#define SWARMD_LISTEN_ADDR "0.0.0.0:4242"

/* Inserts a program name before "daemon", because the parser skips argv[0]. */
static int
parse(int argc, char **argv, struct arena *a, struct parsed *ret)
{
	char **words = arena_array(a, (size_t)argc + 2, sizeof(*words));
	const char *message;
	int code;

	words[0] = argv[0];
	memcpy(words + 1, argv, (size_t)argc * sizeof(*words));
	code = command_parse(argc + 1, words, a, ret, &message);
	if (code != CLI_OK) {
		fprintf(stderr, "%s", message);
		return code;
	}
	if (!ret->help)
		return -1;
	help_print(stdout, ret->command, HELP_WIDTH);
	return CLI_OK;
}

/* ---- the first request ----------------------------------------------- */

static const struct request *
request_with(const char *path, const char *body, struct arena *a)
{
	struct request *r = arena_alloc(a, sizeof(*r));
	struct err e;
	int rc = request_route("POST", path, a, r, &e);

	check(rc == 0);
	r->body = body;
	r->body_len = strlen(body);
	return r;
}

static int
usage(const char *why)
{
	fprintf(stderr, "swarm daemon: %s\n", why);
	return CLI_USAGE;
}

/*
 * The daemon starts even if the token is unreadable: a node that has joined
 * does not need it, and for a new node joining fails with a clear message.
 */
static const char *
read_token(const struct parsed *p, struct arena *a)
{
	const char *token = "";
	struct err e;

	if (cluster_token(p, STDIN_FILENO, a, &token, &e) < 0)
		fprintf(stderr, "swarm daemon: %s\n", e.msg);
	return token;
}

/* Returns -1, or an exit code after printing the reason. */
static int
read_first(const struct parsed *p, struct arena *a, struct daemon_options *ret)
{
	const struct strings *join = flag_list(p, "join");
	struct join_options options = {
		.listen_addr = flag_str(p, "listen-addr"),
		.advertise_addr = flag_str(p, "advertise-addr"),
		.data_path_addr = flag_str(p, "data-path-addr"),
	};
	bool init = flag_given(p, "init")
			    ? flag_bool(p, "init")
			    : ret->shares_machine && join->count == 0;
	const char *body;

	if (ret->shares_machine && !flag_given(p, "listen-addr"))
		options.listen_addr = SWARMD_LISTEN_ADDR;
	ret->force_new_cluster = flag_bool(p, "force-new-cluster");
	if (flag_given(p, "token") && flag_given(p, "token-file"))
		return usage("--token and --token-file cannot be used "
			     "together");
	if (init && join->count > 0)
		return usage("--init and --join cannot be used together");
	if (join->count == 0 &&
	    (flag_given(p, "token") || flag_given(p, "token-file")))
		return usage("a token can only be used with --join");
	if (!init && join->count == 0 &&
	    (flag_given(p, "advertise-addr") ||
	     flag_given(p, "data-path-addr") || flag_given(p, "listen-addr")))
		return usage("--advertise-addr, --data-path-addr and "
			     "--listen-addr only apply to --init and --join");
	if (init) {
		body = cluster_dump(cluster_init_body(&options, a), a);
		ret->first = request_with("/swarm/init", body, a);
	} else if (join->count > 0) {
		body = cluster_join_body(&options, join, read_token(p, a), a);
		ret->first = request_with("/swarm/join", body, a);
	}
	return -1;
}

static int
read_generic(const struct parsed *p, struct arena *a,
	     struct daemon_options *ret)
{
	const struct strings *list = flag_list(p, "node-generic-resource");
	struct err e;

	ret->generic.v = arena_array(a, list->count, sizeof(*ret->generic.v));
	for (; ret->generic.count < list->count; ret->generic.count++)
		if (generic_read(list->v[ret->generic.count], a,
				 &ret->generic.v[ret->generic.count], &e) < 0)
			return usage(e.msg);
	return -1;
}

/* ---- what containers may have ---------------------------------------- */

/* Returns a value of a flag --allow-... as the policy has it; NULL if it is
 * invalid. */
typedef const char *allowed_fn(const char *value, struct arena *a);

static const char *
allowed_device(const char *value, struct arena *a)
{
	return value[0] == '/' ? path_clean(value, a) : str_or(value, NULL);
}

static const char *
allowed_namespace(const char *value, struct arena *a)
{
	(void)a;
	return str_eq(value, "pid") || str_eq(value, "ipc") ||
			       str_eq(value, "uts") || str_eq(value, "cgroup")
		       ? value
		       : NULL;
}

/* By default, managers may do what a privileged container could. */
static bool
allows(const struct parsed *p, const char *flag,
       const struct host_policy *policy)
{
	return flag_given(p, flag) ? flag_bool(p, flag)
				   : !policy->no_privileged;
}

/* A privileged container gets around all other limits, so each of them forbids
 * it by default. */
static int
read_policy(const struct parsed *p, struct arena *a, struct daemon_options *ret)
{
	struct host_policy policy = { 0 };
	const struct {
		const char *flag, *want;
		allowed_fn *read;
		struct strings *to;
	} lists[] = {
		{ "allow-device", "a pattern", allowed_device,
		  &policy.devices },
		{ "allow-bind", "an absolute path", path_clean, &policy.binds },
		{ "allow-capability", "a capability", capability_name,
		  &policy.capabilities },
		{ "allow-namespace", "pid, ipc, uts, cgroup", allowed_namespace,
		  &policy.namespaces },
	};
	bool limited = false;

	for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
		const struct strings *all = flag_list(p, lists[i].flag);

		for (uint32_t k = 0; k < all->count; k++) {
			const char *v = str_eq(all->v[k], ALLOW_NONE)
						? ALLOW_NONE
						: lists[i].read(all->v[k], a);

			if (v == NULL)
				return usage(arena_printf(
					a, "--%s \"%s\": want %s, or none",
					lists[i].flag, all->v[k],
					lists[i].want));
			strings_add(lists[i].to, a, v);
			limited = true;
		}
	}
	policy.no_privileged = flag_given(p, "allow-privileged")
				       ? !flag_bool(p, "allow-privileged")
				       : limited;
	ret->allows_upgrade = allows(p, "allow-upgrade", &policy);
	ret->allows_reboot = allows(p, "allow-reboot", &policy);
	if (limited || policy.no_privileged)
		ret->policy = arena_dup(a, &policy, sizeof(policy));
	return -1;
}

static void
read_cdi(const struct parsed *p, struct arena *a, struct daemon_options *ret)
{
	ret->cdi_folders = *flag_list(p, "cdi-spec-dir");
	if (ret->cdi_folders.count > 0)
		return;
	strings_add(&ret->cdi_folders, a, "/etc/cdi");
	strings_add(&ret->cdi_folders, a, "/var/run/cdi");
}

/* ---- the rest -------------------------------------------------------- */

/* RUN must be empty after a boot, so it cannot be in the state's directory. */
static int
read_dirs(const struct parsed *p, struct arena *a, struct daemon_options *ret)
{
	const char *dir = flag_str(p, "state-dir");
	char here[PATH_MAX];

	ret->root = flag_str(p, "root");
	ret->run = flag_str(p, "run");
	ret->shares_machine = flag_given(p, "state-dir");
	if (!ret->shares_machine)
		return -1;
	if (flag_given(p, "root"))
		return usage("--state-dir and --root cannot be used together");
	if (dir[0] != '/' && dir[0] != '\0' &&
	    getcwd(here, sizeof(here)) != NULL)
		dir = arena_printf(a, "%s/%s", here, dir);
	ret->root = path_clean(dir, a);
	if (ret->root == NULL)
		return usage("--state-dir: want the path of a directory");
	if (!flag_given(p, "run"))
		ret->run = arena_printf(
			a, "%s-%08x", ret->run,
			(uint32_t)net_item_hash(ret->root, strlen(ret->root)));
	return -1;
}

/* A unix socket replaces the default one; the others are in addition to it. */
static int
read_hosts(const struct parsed *p, struct arena *a, struct daemon_options *ret)
{
	const struct strings *list = flag_list(p, "host");

	ret->socket = str_or(flag_str(p, "listen-control-api"),
			     arena_printf(a, "%s/swarm.sock", ret->run));
	ret->tls = tls_flags(p, a);
	ret->tcp.v = arena_array(a, list->count, sizeof(*ret->tcp.v));
	for (uint32_t i = 0; i < list->count; i++) {
		const char *host = list->v[i];

		if (str_starts(host, "unix://"))
			ret->socket = host + strlen("unix://");
		else if (str_starts(host, "tcp://"))
			ret->tcp.v[ret->tcp.count++] = host;
		else if (!str_empty(host))
			return usage(arena_printf(a,
						  "--host %s: want unix://PATH "
						  "or tcp://ADDRESS:PORT",
						  host));
	}
	if (flag_given(p, "tlsverify") && ret->tcp.count == 0)
		return usage("--tlsverify only applies to --host "
			     "tcp://ADDRESS:PORT");
	return -1;
}

int
daemon_flags_read(int argc, char **argv, struct arena *a,
		  struct daemon_options *ret)
{
	struct parsed p;
	int code = parse(argc, argv, a, &p);

	if (code < 0)
		code = read_dirs(&p, a, ret);
	if (code >= 0)
		return code;
	ret->hostname = flag_str(&p, "hostname");
	ret->runtime = flag_str(&p, "runtime");
	ret->reboot_command = flag_str(&p, "reboot-command");
	ret->log_level = flag_str(&p, "log-level");
	ret->load_balancer = flag_str(&p, "load-balancer");
	ret->metrics_addr = flag_str(&p, "metrics-addr");
	ret->hosts.mirrors = *flag_list(&p, "registry-mirror");
	ret->hosts.insecure = *flag_list(&p, "insecure-registry");
	ret->docker_socket = flag_bool(&p, "docker-socket");
	if (!str_eq(ret->load_balancer, "auto") &&
	    !str_eq(ret->load_balancer, "ipvs") &&
	    !str_eq(ret->load_balancer, "nftables"))
		return usage("--load-balancer: want auto, ipvs or nftables");
	code = read_hosts(&p, a, ret);
	if (code < 0)
		code = read_generic(&p, a, ret);
	if (code < 0)
		code = read_policy(&p, a, ret);
	read_cdi(&p, a, ret);
	return code >= 0 ? code : read_first(&p, a, ret);
}

static const struct flag daemon_command_flags[] = {
	TYPED("state-dir", 'd', FLAG_STRING, "dir",
	      "Act as SwarmKit's swarmd: use this --root and port 4242, share "
	      "the machine with other nodes, and create a cluster unless asked "
	      "to join one",
	      NULL),
	TYPED("listen-control-api", 0, FLAG_STRING, "path",
	      "Listen at this socket, as with --host unix://PATH", NULL),
	PRESET("root", 0, FLAG_STRING, DAEMON_ROOT,
	       "Directory for state, images, volumes and logs"),
	PRESET("run", 0, FLAG_STRING, DAEMON_RUN,
	       "Directory for sockets, bundles and namespaces"),
	FLAG("host", 'H', FLAG_LIST,
	     "Listen at unix://PATH instead of swarm.sock in --run, or also at "
	     "tcp://ADDRESS:PORT"),
	TLS_FLAGS("client"),
	DOCKER_SOCKET,
	FLAG("hostname", 0, FLAG_STRING,
	     "Name of this node (default the host's name)"),
	FLAG("runtime", 0, FLAG_STRING,
	     "OCI runtime that starts containers (default runc from $PATH, "
	     "else crun)"),
	PRESET("log-level", 0, FLAG_STRING, "info",
	       "Lowest level of messages to log: \"debug\", \"info\", \"warn\" "
	       "or \"error\""),
	PRESET("load-balancer", 0, FLAG_STRING, "auto",
	       "Load balancer implementation: \"ipvs\", \"nftables\", or "
	       "\"auto\" for IPVS if the kernel supports it"),
	FLAG("metrics-addr", 0, FLAG_STRING,
	     "Serve /metrics at this address and port, such as 127.0.0.1:9323 "
	     "(default only on the socket)"),
	TYPED("registry-mirror", 0, FLAG_LIST, "url",
	      "Registry mirror to try before Docker Hub", NULL),
	TYPED("insecure-registry", 0, FLAG_LIST, "host",
	      "Accept any certificate, or plain HTTP, from this HOST[:PORT] or "
	      "subnet",
	      NULL),
	TYPED("node-generic-resource", 0, FLAG_LIST, "resource",
	      "Offer a resource that services can reserve: KIND=NUMBER or "
	      "KIND=NAME, such as gpu=2",
	      generic_check),
	TYPED("cdi-spec-dir", 0, FLAG_LIST, "dir",
	      "Directory with the CDI files that describe GPUs (default "
	      "/etc/cdi and /var/run/cdi)",
	      NULL),
	FLAG("allow-privileged", 0, FLAG_BOOL,
	     "With =false, refuse to run privileged or unconfined containers "
	     "(default true, unless another --allow flag is given)"),
	FLAG("allow-upgrade", 0, FLAG_BOOL,
	     "Allow managers to upgrade this binary (default the same as "
	     "--allow-privileged)"),
	FLAG("allow-reboot", 0, FLAG_BOOL,
	     "Allow managers to reboot this host (default the same as "
	     "--allow-privileged)"),
	TYPED("reboot-command", 0, FLAG_STRING, "program",
	      "Program that reboots this host (default reboot)", NULL),
	TYPED("allow-device", 0, FLAG_LIST, "glob",
	      "Give containers only these devices, such as '/dev/ttyUSB*', or "
	      "none (default all)",
	      NULL),
	TYPED("allow-bind", 0, FLAG_LIST, "dir",
	      "Let containers mount only paths in these directories, or none "
	      "(default all)",
	      NULL),
	TYPED("allow-capability", 0, FLAG_LIST, "name",
	      "Let containers add only these capabilities, or none (default "
	      "all)",
	      NULL),
	TYPED("allow-namespace", 0, FLAG_LIST, "name",
	      "Share only these namespaces of the host: \"pid\", \"ipc\", "
	      "\"uts\", \"cgroup\" or \"none\" (default all)",
	      NULL),
	FLAG("init", 0, FLAG_BOOL,
	     "Create a cluster, unless this node is in one"),
	TYPED("join", 0, FLAG_LIST, "node-addr",
	      "Join the cluster of the manager at HOST[:PORT], unless this "
	      "node is in one",
	      NULL),
	TOKEN_FLAGS,
	ADDRESS_FLAGS,
	FLAG("force-new-cluster", 0, FLAG_BOOL,
	     "Start as the only manager, with the state stored here"),
};

const struct command daemon_commands[] = {
	{ "daemon", NULL, "[OPTIONS]",
	  "Run the daemon of this node in the foreground",
	  "swarm daemon --join 10.0.0.1 --token-file /etc/swarm/token",
	  FLAG_ARRAY(daemon_command_flags), 0, 0, COMMAND_HOOK, NULL },
	{ 0 },
};
