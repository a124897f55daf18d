/* system.c - the daemon's reports about itself: version and info. */
#include <string.h>

#include "core/base/check.h"
#include "core/base/ip.h"
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/manager/ca.h"
#include "core/api/control_impl.h"
#include "core/manager/traffic.h"
#include "core/model/proxy/access.h"
#include "core/model/proxy/proxy.h"
#include "core/model/naming.h"
#include "core/protocol/registry.h"

static const char *
api_version(struct arena *a, int minor)
{
	return arena_printf(a, "1.%d", minor);
}

static void
put_components(struct control *c, struct json *w)
{
	const struct node_description *d = c->env->description;

	json_open(w, '{');
	json_put_str(w, "Name", "Engine");
	json_put_str(w, "Version", ENGINE_VERSION);
	json_put_open(w, "Details", '{');
	json_put_str(w, "ApiVersion", api_version(c->a, API_MINOR_MAX));
	json_put_str(w, "Arch", arch_name(d->platform.architecture));
	json_put_str(w, "BuildTime", "");
	json_put_str(w, "Experimental", "false");
	json_put_str(w, "GitCommit", "");
	json_put_str(w, "GoVersion", "");
	json_put_str(w, "KernelVersion", c->env->kernel_version);
	json_put_str(w, "MinAPIVersion", api_version(c->a, API_MINOR_MIN));
	json_put_str(w, "Os", "linux");
	json_close(w, '}');
	json_close(w, '}');
	json_open(w, '{');
	json_put_str(w, "Name", "swarm");
	json_put_str(w, "Version", c->env->version);
	json_close(w, '}');
}

void
control_system_version(struct control *c)
{
	const struct node_description *d = c->env->description;
	struct json w = { .out = &c->ret->body };

	check(d);
	json_open(&w, '{');
	json_key(&w, "Platform");
	json_raw(&w, "{\"Name\":\"swarm\"}");
	json_put_open(&w, "Components", '[');
	put_components(c, &w);
	json_close(&w, ']');
	json_put_str(&w, "Version", ENGINE_VERSION);
	json_put_str(&w, "ApiVersion", api_version(c->a, API_MINOR_MAX));
	json_put_str(&w, "MinAPIVersion", api_version(c->a, API_MINOR_MIN));
	json_put_str(&w, "GitCommit", "");
	json_put_str(&w, "GoVersion", "");
	json_put_str(&w, "Os", "linux");
	json_put_str(&w, "Arch", arch_name(d->platform.architecture));
	json_put_str(&w, "KernelVersion", c->env->kernel_version);
	json_put_str(&w, "BuildTime", "");
	json_close(&w, '}');
	buf_putc(&c->ret->body, '\n');
	c->ret->status = 200;
}

/* ---- info ---------------------------------------------------------------- */

/* Writes the cluster as every client may see it: without the join tokens. */
static void
write_cluster_info(const struct cluster *cluster, struct arena *a,
		   struct buf *out)
{
	struct type t = cluster_type;
	struct field *fields = arena_array(a, t.field_count, sizeof(*fields));

	t.fields = fields;
	t.field_count = 0;
	for (uint32_t i = 0; i < cluster_type.field_count; i++)
		if (!str_eq(cluster_type.fields[i].name, "JoinTokens"))
			fields[t.field_count++] = cluster_type.fields[i];
	check(t.field_count + 1 == cluster_type.field_count);
	model_json_write(&t, cluster, out);
}

static void
put_trouble(const struct control_env *env, struct json *w)
{
	json_put_str(w, "Error", str_or(env->trouble, ""));
	if (env->path_untested)
		json_put_bool(w, "DataPathUntested", true);
}

static void
put_managers(struct control *c, struct json *w)
{
	const struct state *s = c->env->state;

	json_put_open(w, "RemoteManagers", '[');
	state_each (struct node_object, n, s, OBJECT_NODE) {
		if (n->role != ROLE_MANAGER)
			continue;
		json_open(w, '{');
		json_put_str(w, "NodeID", n->head.id);
		json_put_str(w, "Addr", control_manager_addr(n, c->a));
		json_close(w, '}');
	}
	json_close(w, ']');
}

#define TWO_MANAGERS                                                           \
	"WARNING: Running Swarm in a two-manager configuration. This "         \
	"configuration provides no fault tolerance, and poses a high risk to " \
	"lose control over the cluster: add a third manager, or demote one."
#define WARNINGS_MAX 2

static size_t
count_managers(const struct state *s)
{
	size_t count = 0;

	for (size_t i = 0; i < state_count(s, OBJECT_NODE); i++)
		count += ((const struct node_object *)state_at(s, OBJECT_NODE,
							       i))
				 ->role == ROLE_MANAGER;
	return count;
}

/* Problems of the swarm that no other reply mentions. */
static struct strings
swarm_warnings(const struct control *c)
{
	const struct state *s = c->env->state;
	struct strings v = { arena_array(c->a, WARNINGS_MAX, sizeof(*v.v)), 0 };
	const char *down;
	size_t left;

	if (!s)
		return v;
	left = ca_unconverged(s, &down);
	if (down)
		v.v[v.count++] = arena_printf(
			c->a,
			"the rotation of the root certificate cannot finish: "
			"%zu nodes have no new certificate yet, and node %s is "
			"down; remove it, or wait until it is back",
			left, down);
	if (count_managers(s) == 2)
		v.v[v.count++] = TWO_MANAGERS;
	return v;
}

static void
put_warnings(const struct control *c, struct json *w)
{
	struct strings v = swarm_warnings(c);

	json_key(w, "Warnings");
	if (v.count == 0) {
		json_nil(w);
		return;
	}
	strings_json(w, &v);
}

/* Docker does not have these fields, so they are omitted for a cluster on a
 * private network. */
static void
put_traffic(const struct control_env *env, struct json *w)
{
	const enum traffic traffic = traffic_of(env->state);

	if (traffic != TRAFFIC_PRIVATE)
		json_put_str(w, "Traffic",
			     traffic == TRAFFIC_ENCRYPTED ? "encrypted"
							  : "exposed");
	if (env->private_addrs.count == 0)
		return;
	json_key(w, "PrivateAddrs");
	strings_json(w, &env->private_addrs);
}

/* Docker does not have this field, so it is omitted while there are no routes.
 */
static void
put_proxy_source(const struct state *s, struct json *w)
{
	const struct cluster *cluster = state_cluster(s);
	const char *source = "host";

	if (cluster == NULL || cluster->proxy == NULL)
		return;
	state_each (struct network, n, s, OBJECT_NETWORK)
		if (n->ingress && proxy_uses_ingress(cluster))
			source = str_or(n->subnet, "");
	json_put_str(w, "ProxySource", source);
}

static void
put_member(struct control *c, struct json *w)
{
	const struct state *s = c->env->state;
	const struct node_object *self =
		state_get(s, OBJECT_NODE, str_or(c->env->node_id, ""));
	const struct cluster *cluster = state_cluster(s);
	struct buf info = { 0 };

	json_put_str(w, "NodeID", c->env->node_id);
	json_put_str(w, "NodeAddr", self ? self->status.addr : "");
	json_put_str(w, "LocalNodeState",
		     self ? str_or(c->env->local_state, "active") : "pending");
	json_put_bool(w, "ControlAvailable", self != NULL);
	put_trouble(c->env, w);
	put_managers(c, w);
	json_put_u64(w, "Nodes", state_count(s, OBJECT_NODE));
	json_put_u64(w, "Managers", count_managers(s));
	put_traffic(c->env, w);
	put_proxy_source(s, w);
	if (cluster) {
		struct cluster shown = *cluster;

		shown.spec.labels = access_labels_in_effect(cluster, c->a);
		write_cluster_info(&shown, c->a, &info);
		json_key(w, "Cluster");
		json_raw(w, buf_cstr(&info));
	}
	buf_fini(&info);
	if (swarm_warnings(c).count > 0)
		put_warnings(c, w);
}

/* Workers know their managers; a node outside a cluster knows none. */
static void
put_known_managers(const struct control_env *env, struct json *w)
{
	json_key(w, "RemoteManagers");
	if (env->manager_count == 0) {
		json_nil(w);
		return;
	}
	json_open(w, '[');
	for (size_t i = 0; i < env->manager_count; i++) {
		json_open(w, '{');
		json_put_str(w, "NodeID", env->managers[i].node_id);
		json_put_str(w, "Addr", env->managers[i].addr);
		json_close(w, '}');
	}
	json_close(w, ']');
}

static void
put_swarm(struct control *c, struct json *w)
{
	const struct control_env *env = c->env;

	json_put_open(w, "Swarm", '{');
	if (env->state) {
		put_member(c, w);
	} else {
		json_put_str(w, "NodeID", str_or(env->node_id, ""));
		json_put_str(w, "NodeAddr", str_or(env->node_addr, ""));
		json_put_str(w, "LocalNodeState",
			     str_or(env->local_state, "inactive"));
		json_put_bool(w, "ControlAvailable", false);
		put_trouble(env, w);
		put_known_managers(env, w);
	}
	json_close(w, '}');
}

static void
put_true(struct json *w)
{
	static const char *const keys[] = {
		"MemoryLimit", "SwapLimit",	 "CpuCfsPeriod",
		"CpuCfsQuota", "CPUShares",	 "CPUSet",
		"PidsLimit",   "IPv4Forwarding", "OomKillDisable",
	};

	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		json_put_bool(w, keys[i], true);
}

static void
put_counts(struct control *c, struct json *w)
{
	const struct control_env *env = c->env;
	size_t alive = env->containers_running + env->containers_frozen;

	json_put_str(w, "ID", env->node_id);
	json_put_u64(w, "Containers", env->containers);
	json_put_u64(w, "ContainersRunning", env->containers_running);
	json_put_u64(w, "ContainersPaused", env->containers_frozen);
	json_put_u64(w, "ContainersStopped",
		     env->containers > alive ? env->containers - alive : 0);
	json_put_u64(w, "Images", env->images);
	json_put_str(w, "Driver", "overlay2");
	json_key(w, "DriverStatus");
	json_raw(w, "[]");
	json_key(w, "Plugins");
	json_raw(w, "{\"Volume\":[\"local\"],"
		    "\"Network\":[\"bridge\",\"host\",\"null\",\"overlay\"],"
		    "\"Authorization\":null,\"Log\":[\"fluentd\",\"gelf\","
		    "\"journald\",\"json-file\",\"none\",\"syslog\"]}");
}

static void
put_index(struct json *w, const char *name, const struct strings *mirrors)
{
	bool official = str_eq(name, "docker.io");

	json_put_open(w, name, '{');
	json_put_str(w, "Name", name);
	strings_json_put(w, "Mirrors", mirrors);
	json_put_bool(w, "Secure", official);
	json_put_bool(w, "Official", official);
	json_close(w, '}');
}

/* As Docker does, lists CIDR blocks and names of insecure registries
 * separately. */
static void
put_registries(struct control *c, const struct registry_hosts *own,
	       struct json *w)
{
	static const struct registry_hosts none;
	const struct registry_hosts *cluster = c->env->cluster_registries;
	const struct registry_hosts all =
		registry_hosts_join(own != NULL ? own : &none,
				    cluster != NULL ? cluster : &none, c->a);
	const struct registry_hosts *h = &all;
	struct ip_net net;

	json_open(w, '{');
	json_put_open(w, "InsecureRegistryCIDRs", '[');
	json_str(w, "::1/128");
	json_str(w, "127.0.0.0/8");
	for (uint32_t i = 0; i < h->insecure.count; i++)
		if (ip_net_parse(h->insecure.v[i], &net))
			json_str(w, h->insecure.v[i]);
	json_close(w, ']');
	json_put_open(w, "IndexConfigs", '{');
	put_index(w, "docker.io", &h->mirrors);
	for (uint32_t i = 0; i < h->insecure.count; i++)
		if (!ip_net_parse(h->insecure.v[i], &net))
			put_index(w, h->insecure.v[i], &none.mirrors);
	json_close(w, '}');
	strings_json_put(w, "Mirrors", &h->mirrors);
	json_close(w, '}');
}

static void
put_host(struct control *c, struct json *w)
{
	static const struct registry_ways unknown;
	const struct registry_ways ways =
		c->env->registries != NULL ? *c->env->registries : unknown;
	const struct node_description *d = c->env->description;
	char now[TIME_TEXT_MAX];

	time_format(c->env->now.wall_ns, now);
	json_put_bool(w, "Debug", false);
	json_put_str(w, "SystemTime", now);
	json_put_str(w, "LoggingDriver", "json-file");
	json_put_str(w, "CgroupDriver", "cgroupfs");
	json_put_str(w, "KernelVersion", c->env->kernel_version);
	json_put_str(w, "LoadBalancer", str_or(c->env->load_balancer, ""));
	json_put_str(w, "OperatingSystem",
		     str_or(c->env->operating_system, "Linux"));
	json_put_str(w, "OSType", "linux");
	json_put_str(w, "Architecture", d->platform.architecture);
	json_put_str(w, "IndexServerAddress", "https://index.docker.io/v1/");
	json_key(w, "RegistryConfig");
	put_registries(c, ways.hosts, w);
	json_put_i64(w, "NCPU", d->resources.nano_cpus / NS_PER_S);
	json_put_i64(w, "MemTotal", d->resources.memory_bytes);
	json_key(w, "GenericResources");
	json_nil(w);
	json_put_str(w, "DockerRootDir", c->env->root_dir);
	json_put_str(w, "HttpProxy", str_or(ways.http_proxy, ""));
	json_put_str(w, "HttpsProxy", str_or(ways.https_proxy, ""));
	json_put_str(w, "NoProxy", str_or(ways.no_proxy, ""));
	json_put_str(w, "Name", d->hostname);
	json_key(w, "Labels");
	json_raw(w, "[]");
	json_put_bool(w, "ExperimentalBuild", false);
	json_put_str(w, "ServerVersion", ENGINE_VERSION);
	json_put_str(w, "SwarmVersion", c->env->version);
}

static void
put_runtime(struct control *c, struct json *w)
{
	const char *path = str_or(c->env->runtime, "runc");
	const char *slash = strrchr(path, '/');
	const char *name = slash ? slash + 1 : path;

	json_put_open(w, "Runtimes", '{');
	json_put_open(w, name, '{');
	json_put_str(w, "path", path);
	json_close(w, '}');
	json_close(w, '}');
	json_put_str(w, "DefaultRuntime", name);
}

void
control_system_info(struct control *c)
{
	struct json w = { .out = &c->ret->body };

	check(c->env->description);
	json_open(&w, '{');
	put_counts(c, &w);
	put_true(&w);
	put_host(c, &w);
	put_runtime(c, &w);
	put_swarm(c, &w);
	json_put_bool(&w, "LiveRestoreEnabled",
		      true); /* containers survive the daemon */
	json_put_str(&w, "Isolation", "");
	json_put_str(&w, "InitBinary", "");
	json_key(&w, "ContainerdCommit");
	json_raw(&w, "{\"ID\":\"\"}");
	json_key(&w, "RuncCommit");
	json_raw(&w, "{\"ID\":\"\"}");
	json_key(&w, "InitCommit");
	json_raw(&w, "{\"ID\":\"\"}");
	json_key(&w, "SecurityOptions");
	json_raw(&w, "[\"name=seccomp,profile=builtin\"]");
	put_warnings(c, &w);
	json_close(&w, '}');
	buf_putc(&c->ret->body, '\n');
	c->ret->status = 200;
}
