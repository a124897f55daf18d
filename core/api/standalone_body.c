/*
 * standalone_body.c - reads the body of Docker's request to create a
 * container, and makes it into the spec of a service with one task. A setting
 * that services do not have is refused by name.
 */
#include <errno.h>
#include <string.h>

#include "core/base/ip.h"
#include "core/base/signal_name.h"
#include "core/base/str.h"
#include "core/api/standalone.h"
#include "core/codec/fields.h"
#include "core/model/host/gpus.h"
#include "core/model/host/security.h"
#include "core/model/port.h"
#include "core/model/short_mount.h"
#include "core/model/text.h"

#define SHM_SIZE (INT64_C(64) << 20) /* that a container has anyway */
#define STOP_TIMEOUT_MAX_S 1000000000

struct port_body {
	const char *port; /* "80/tcp" */
	const char *host_ip, *host_port;
};
struct address_body {
	const char *ipv4;
};
struct endpoint_body {
	const char *network;
	struct address_body *address;
	struct strings aliases;
};
struct networking_body {
	LIST_OF(struct endpoint_body) endpoints;
};
struct restart_body {
	int name; /* enum rerun */
	uint64_t max;
};
struct log_body {
	const char *type;
	struct kvs config;
};
struct host_body {
	struct strings links, binds;
	const char *network;
	LIST_OF(struct port_body) ports;
	struct restart_body restart;
	bool auto_remove, read_only;
	struct strings cap_add, cap_drop, dns, dns_options, dns_search;
	struct strings extra_hosts, groups, security;
	int64_t oom_score_adj, shm_size, memory, memory_swap, nano_cpus;
	struct opt_i64 pids, swappiness;
	struct kvs tmpfs, sysctls;
	LIST_OF(struct ulimit) ulimits;
	LIST_OF(struct mount) mounts;
	int init; /* enum tristate */
	struct log_body log;
	const char *runtime, *userns;
	struct host_config config;
};
struct create_body {
	const char *hostname, *user, *image, *dir, *stop_signal;
	bool tty, open_stdin, stdin_once;
	struct strings env, cmd, entrypoint, volumes;
	struct healthcheck *healthcheck;
	struct kvs labels;
	struct opt_i64 stop_timeout;
	struct host_body host;
	struct networking_body networking;
};
struct update_body {
	struct restart_body restart;
};

/* clang-format off */
#define THIS struct port_body
LOCAL_TYPE(port_body, "PortBinding",
	STRING(port, "", 1, INTERNAL),
	STRING(host_ip, "HostIp", 2, OMIT),
	STRING(host_port, "HostPort", 3, OMIT));
#undef THIS

#define THIS struct address_body
LOCAL_TYPE(address_body, "EndpointIPAMConfig",
	STRING(ipv4, "IPv4Address", 1, OMIT),
	LATER_FLAG("IPv6Address", "--ip6"),
	LATER_FLAG("LinkLocalIPs", "--link-local-ip"));
#undef THIS

#define THIS struct endpoint_body
LOCAL_TYPE(endpoint_body, "EndpointSettings",
	STRING(network, "", 1, INTERNAL),
	PTR(address, "IPAMConfig", 2, OMIT, address_body),
	STRINGS(aliases, "Aliases", 3, OMIT),
	LATER_FLAG("Links", "--link"),
	LATER("DriverOpts"),
	LATER_FLAG("MacAddress", "--mac-address"));
#undef THIS

#define THIS struct networking_body
LOCAL_TYPE(networking_body, "NetworkingConfig",
	LIST(endpoints, "EndpointsConfig", 1, OMIT | KEYED, endpoint_body));
#undef THIS

#define THIS struct restart_body
LOCAL_TYPE(restart_body, "RestartPolicy",
	ENUM(name, "Name", 1, OMIT, rerun),
	U64(max, "MaximumRetryCount", 2, OMIT));
#undef THIS

#define THIS struct log_body
LOCAL_TYPE(log_body, "LogConfig",
	STRING(type, "Type", 1, OMIT),
	KVS(config, "Config", 2, OMIT));
#undef THIS

/* Of HostConfig, in the requests that create and that update a container */
#define RESOURCES_LATER \
	LATER_FLAG("CgroupParent", "--cgroup-parent"), \
	LATER_FLAG("CpuRealtimePeriod", "--cpu-rt-period"), \
	LATER_FLAG("CpuRealtimeRuntime", "--cpu-rt-runtime")

#define THIS struct host_body
LOCAL_TYPE(host_body, "HostConfig",
	STRINGS(binds, "Binds", 1, OMIT),
	STRING(network, "NetworkMode", 2, OMIT),
	LIST(ports, "PortBindings", 3, OMIT | KEYED, port_body),
	STRUCT(restart, "RestartPolicy", 4, OMIT, restart_body),
	BOOL(auto_remove, "AutoRemove", 5, OMIT),
	BOOL(read_only, "ReadonlyRootfs", 6, OMIT),
	STRINGS(cap_add, "CapAdd", 7, OMIT),
	STRINGS(cap_drop, "CapDrop", 8, OMIT),
	STRINGS(dns, "Dns", 9, OMIT),
	STRINGS(dns_options, "DnsOptions", 10, OMIT),
	STRINGS(dns_search, "DnsSearch", 11, OMIT),
	STRINGS(extra_hosts, "ExtraHosts", 12, OMIT),
	STRINGS(groups, "GroupAdd", 13, OMIT),
	STRINGS(security, "SecurityOpt", 14, OMIT),
	I64(oom_score_adj, "OomScoreAdj", 15, OMIT),
	I64(shm_size, "ShmSize", 16, OMIT),
	I64(memory, "Memory", 17, OMIT),
	I64(memory_swap, "MemorySwap", 18, OMIT),
	I64(nano_cpus, "NanoCpus", 19, OMIT),
	OPT_I64(pids, "PidsLimit", 21, OMIT),
	OPT_I64(swappiness, "MemorySwappiness", 22, OMIT),
	KVS(tmpfs, "Tmpfs", 23, OMIT),
	KVS(sysctls, "Sysctls", 24, OMIT),
	LIST(ulimits, "Ulimits", 25, OMIT, ulimit),
	LIST(mounts, "Mounts", 26, OMIT, mount),
	OPT_BOOL(init, "Init", 27, OMIT),
	STRUCT(log, "LogConfig", 28, OMIT, log_body),
	EMBED(config, "config", 29, host_config, host_config_type),
	STRING(runtime, "Runtime", 30, OMIT),
	STRING(userns, "UsernsMode", 31, OMIT),
	STRINGS(links, "Links", 32, OMIT),
	RESOURCES_LATER,
	LATER_FLAG("Annotations", "--annotation"),
	LATER_FLAG("PublishAllPorts", "--publish-all"),
	LATER_FLAG("StorageOpt", "--storage-opt"),
	LATER_FLAG("VolumeDriver", "--volume-driver"),
	LATER_FLAG("VolumesFrom", "--volumes-from"));
#undef THIS

#define THIS struct update_body
LOCAL_TYPE(update_body, "UpdateConfig",
	STRUCT(restart, "RestartPolicy", 1, OMIT, restart_body),
	RESOURCES_LATER,
	LATER_FLAG("BlkioDeviceReadBps", "--device-read-bps"),
	LATER_FLAG("BlkioDeviceReadIOps", "--device-read-iops"),
	LATER_FLAG("BlkioDeviceWriteBps", "--device-write-bps"),
	LATER_FLAG("BlkioDeviceWriteIOps", "--device-write-iops"),
	LATER_FLAG("BlkioWeight", "--blkio-weight"),
	LATER_FLAG("BlkioWeightDevice", "--blkio-weight-device"),
	LATER_FLAG("CpuPeriod", "--cpu-period"),
	LATER_FLAG("CpuQuota", "--cpu-quota"),
	LATER_FLAG("CpuShares", "--cpu-shares"),
	LATER_FLAG("CpusetCpus", "--cpuset-cpus"),
	LATER_FLAG("CpusetMems", "--cpuset-mems"),
	LATER_FLAG("DeviceCgroupRules", "--device-cgroup-rule"),
	LATER_FLAG("DeviceRequests", "--gpus"),
	LATER_FLAG("Devices", "--device"),
	LATER_FLAG("MemoryReservation", "--memory-reservation"),
	LATER_FLAG("OomKillDisable", "--oom-kill-disable"),
	LATER_FLAG("Memory", "--memory"),
	LATER_FLAG("MemorySwap", "--memory-swap"),
	LATER("MemorySwappiness"),
	LATER_FLAG("NanoCpus", "--cpus"),
	LATER_FLAG("PidsLimit", "--pids-limit"),
	LATER("Ulimits"));
#undef THIS

#define THIS struct create_body
LOCAL_TYPE(create_body, "Container",
	STRING(hostname, "Hostname", 1, OMIT),
	STRING(user, "User", 2, OMIT),
	STRING(image, "Image", 3, OMIT),
	STRING(dir, "WorkingDir", 4, OMIT),
	STRING(stop_signal, "StopSignal", 5, OMIT),
	BOOL(tty, "Tty", 6, OMIT),
	BOOL(open_stdin, "OpenStdin", 7, OMIT),
	BOOL(stdin_once, "StdinOnce", 8, OMIT),
	STRINGS(env, "Env", 9, OMIT),
	STRINGS(cmd, "Cmd", 10, OMIT),
	STRINGS(entrypoint, "Entrypoint", 11, OMIT),
	SET(volumes, "Volumes", 12, OMIT),
	PTR(healthcheck, "Healthcheck", 13, OMIT, healthcheck),
	KVS(labels, "Labels", 14, OMIT),
	OPT_I64(stop_timeout, "StopTimeout", 15, OMIT),
	STRUCT(host, "HostConfig", 16, OMIT, host_body),
	STRUCT(networking, "NetworkingConfig", 17, OMIT, networking_body),
	LATER_FLAG("Domainname", "--domainname"),
	LATER_FLAG("MacAddress", "--mac-address"),
	LATER("NetworkDisabled"));
#undef THIS
/* clang-format on */

/* ---- mounts ------------------------------------------------------------- */

static bool
has_target(const struct container_spec *c, const char *target)
{
	for (uint32_t i = 0; i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].target, target))
			return true;
	return false;
}

static int
read_mounts(const struct create_body *b, struct arena *a,
	    struct container_spec *c, struct err *e)
{
	const struct host_body *h = &b->host;
	int r = 0;

	c->mounts.v = arena_array(a,
				  (size_t)h->mounts.count + h->binds.count +
					  h->tmpfs.count + b->volumes.count + 1,
				  sizeof(*c->mounts.v));
	for (uint32_t i = 0; i < h->mounts.count; i++)
		c->mounts.v[c->mounts.count++] = h->mounts.v[i];
	for (uint32_t i = 0; r == 0 && i < h->binds.count; i++)
		r = short_mount_read(str_or(h->binds.v[i], ""), a,
				     &c->mounts.v[c->mounts.count++], e);
	for (uint32_t i = 0; r == 0 && i < h->tmpfs.count; i++)
		r = short_tmpfs_read(h->tmpfs.v[i].key, h->tmpfs.v[i].value, a,
				     &c->mounts.v[c->mounts.count++], e);
	/* Old clients name the targets of the others here, too. */
	for (uint32_t i = 0; r == 0 && i < b->volumes.count; i++)
		if (!has_target(c, b->volumes.v[i]))
			c->mounts.v[c->mounts.count++] =
				(struct mount){ .type = MOUNT_VOLUME,
						.target = b->volumes.v[i] };
	if (r == 0 && h->shm_size != 0 && h->shm_size != SHM_SIZE)
		r = short_tmpfs_read(
			"/dev/shm",
			arena_printf(a, "size=%lld", (long long)h->shm_size), a,
			&c->mounts.v[c->mounts.count++], e);
	return r;
}

/* ---- the container ------------------------------------------------------ */

/* Docker's client sends the content of a seccomp profile. */
static int
read_security(const struct strings *opts, struct arena *a,
	      struct container_spec *c, struct err *e)
{
	for (uint32_t i = 0; i < opts->count; i++) {
		const char *o = str_or(opts->v[i], ""), *profile;

		if (c->privileges == NULL)
			c->privileges = arena_alloc(a, sizeof(*c->privileges));
		if (!security_option_apply(o, a, c->privileges, &profile) ||
		    (profile != NULL && *profile != '{'))
			return err_set(e, -EOPNOTSUPP,
				       "--security-opt %.80s is not supported "
				       "yet",
				       o);
		if (profile != NULL)
			c->privileges->seccomp->profile =
				(struct bytes){ (const uint8_t *)profile,
						strlen(profile) };
	}
	return 0;
}

/* "NAME:ADDRESS" becomes "ADDRESS NAME". */
static int
read_hosts(const struct strings *hosts, struct arena *a, struct strings *ret,
	   struct err *e)
{
	ret->v = arena_array(a, hosts->count, sizeof(*ret->v));
	for (uint32_t i = 0; i < hosts->count; i++) {
		const char *s = str_or(hosts->v[i], "");
		size_t len = strcspn(s, ":=");

		if (s[len] == '\0')
			return err_set(e, -EINVAL,
				       "invalid host \"%.80s\": want "
				       "NAME:ADDRESS",
				       s);
		ret->v[ret->count++] =
			arena_printf(a, "%s %.*s", s + len + 1, (int)len, s);
	}
	return 0;
}

static int
read_resources(const struct host_body *h, struct arena *a,
	       struct task_spec *ret, struct err *e)
{
	struct resource_requirements *q = arena_alloc(a, sizeof(*q));

	if (h->memory < 0 || (h->memory_swap > 0 && h->memory_swap < h->memory))
		return err_set(e, -EINVAL,
			       "invalid memory limits: --memory must not be "
			       "negative, nor above --memory-swap");
	q->limits = arena_alloc(a, sizeof(*q->limits));
	q->limits->memory_bytes = h->memory;
	q->limits->nano_cpus = h->nano_cpus;
	q->limits->pids = h->pids.v;
	if (h->memory_swap != 0)
		q->swap_bytes = (struct opt_i64){
			true,
			h->memory_swap < 0 ? -1 : h->memory_swap - h->memory
		};
	if (h->swappiness.set && h->swappiness.v >= 0)
		q->memory_swappiness = h->swappiness;
	ret->resources = q;
	return 0;
}

static void
copy_container(const struct create_body *b, struct container_spec *c)
{
	const struct host_body *h = &b->host;

	c->image = b->image;
	c->labels = b->labels;
	/* An empty entry point means no entry point, not even the image's. */
	if (b->entrypoint.count == 1 && str_empty(b->entrypoint.v[0]) &&
	    b->cmd.count > 0) {
		c->command = b->cmd;
	} else {
		c->command = b->entrypoint;
		c->args = b->cmd;
	}
	c->hostname = b->hostname;
	c->env = b->env;
	c->dir = b->dir;
	c->user = b->user;
	c->groups = h->groups;
	c->stop_signal = b->stop_signal;
	c->tty = b->tty;
	c->open_stdin = b->open_stdin;
	c->read_only = h->read_only;
	c->healthcheck = b->healthcheck;
	c->init = h->init;
	c->sysctls = h->sysctls;
	c->capability_add = h->cap_add;
	c->capability_drop = h->cap_drop;
	c->ulimits.v = h->ulimits.v;
	c->ulimits.count = h->ulimits.count;
	c->oom_score_adj = h->oom_score_adj;
	if (b->stop_timeout.set && b->stop_timeout.v >= 0)
		c->stop_grace_period_ns =
			(struct opt_i64){ true, b->stop_timeout.v * NS_PER_S };
}

static int
read_container(const struct create_body *b, struct arena *a,
	       struct container_spec *c, struct err *e)
{
	const struct host_body *h = &b->host;
	int r;

	if (b->stop_timeout.v > STOP_TIMEOUT_MAX_S)
		return err_set(
			e, -EINVAL,
			"invalid --stop-timeout: want at most %d seconds",
			STOP_TIMEOUT_MAX_S);
	if (!str_empty(b->stop_signal) && signal_number(b->stop_signal) <= 0)
		return err_set(e, -EINVAL, "invalid signal: %.40s",
			       b->stop_signal);
	copy_container(b, c);
	if (h->dns.count + h->dns_options.count + h->dns_search.count > 0) {
		c->dns = arena_alloc(a, sizeof(*c->dns));
		*c->dns = (struct dns_config){ h->dns, h->dns_search,
					       h->dns_options };
	}
	r = read_hosts(&h->extra_hosts, a, &c->hosts, e);
	if (r == 0)
		r = read_security(&h->security, a, c, e);
	return r == 0 ? read_mounts(b, a, c, e) : r;
}

/* ---- networks and ports ------------------------------------------------- */

static const struct endpoint_body *
endpoint_of(const struct create_body *b, const char *network)
{
	for (uint32_t i = 0; i < b->networking.endpoints.count; i++)
		if (str_eq(b->networking.endpoints.v[i].network, network))
			return &b->networking.endpoints.v[i];
	return NULL;
}

static void
add_network(const struct create_body *b, const char *network,
	    struct task_spec *ret)
{
	const struct endpoint_body *at = endpoint_of(b, network);
	struct network_attachment_config *n =
		&ret->networks.v[ret->networks.count++];

	*n = (struct network_attachment_config){ .target = network };
	if (at != NULL)
		n->aliases = at->aliases;
	if (at != NULL && at->address != NULL)
		n->address = at->address->ipv4;
}

static bool
is_default(const char *network)
{
	return str_empty(network) || str_eq(network, "default") ||
	       str_eq(network, "bridge");
}

/* Docker ignores links on any other network than the default one: containers
 * find each other by name there. */
static int
read_networks(const struct create_body *b, struct arena *a,
	      struct task_spec *ret, struct err *e)
{
	const char *first = b->host.network;
	uint32_t count = b->networking.endpoints.count;

	if (b->host.links.count > 0 && is_default(first))
		return err_set(e, -EOPNOTSUPP,
			       "--link is not supported yet: connect both "
			       "containers to a network, where each finds the "
			       "other by its name");
	if (str_starts(str_or(first, ""), "container:"))
		return err_set(e, -EOPNOTSUPP,
			       "--network container: is not supported yet");
	ret->networks.v = arena_array(a, count + 1, sizeof(*ret->networks.v));
	if (!is_default(first))
		add_network(b, first, ret);
	for (uint32_t i = 0; i < count; i++) {
		const struct endpoint_body *at = &b->networking.endpoints.v[i];
		const char *network = at->network;

		if (is_default(network) && at->address != NULL &&
		    !str_empty(at->address->ipv4))
			return err_set(e, -EINVAL,
				       "user specified IP address is supported "
				       "on user defined networks only");
		if (!is_default(network) && !str_eq(network, first))
			add_network(b, network, ret);
	}
	return 0;
}

static int
read_port(const struct port_body *p, struct arena *a, struct port_config *ret,
	  struct err *e)
{
	size_t len = strcspn(str_or(p->port, ""), "/");
	const char *protocol = p->port[len] == '/' ? p->port + len + 1 : "tcp";

	*ret = (struct port_config){
		.protocol = enum_from_name(&port_protocol_names, protocol),
		.publish_mode = PUBLISH_HOST,
	};
	if (!str_to_u64(arena_strndup(a, p->port, len), &ret->target_port) ||
	    ret->protocol <= 0 ||
	    (!str_empty(p->host_port) &&
	     !str_to_u64(p->host_port, &ret->published_port)))
		return err_set(e, -EINVAL,
			       "invalid port \"%.40s:%.40s\": want one port of "
			       "the host and one of the container, as 8080:80",
			       str_or(p->host_port, ""), p->port);
	ret->host_ip = text_to_host_ip(p->host_ip, a);
	return port_check_limits(ret, e);
}

static int
read_ports(const struct host_body *h, struct arena *a, struct service_spec *ret,
	   struct err *e)
{
	struct endpoint_spec *to = arena_alloc(a, sizeof(*to));
	int r = 0;

	if (h->ports.count == 0)
		return 0;
	to->mode = ENDPOINT_VIP;
	to->ports.v = arena_array(a, h->ports.count, sizeof(*to->ports.v));
	for (uint32_t i = 0; r == 0 && i < h->ports.count; i++)
		r = read_port(&h->ports.v[i], a,
			      &to->ports.v[to->ports.count++], e);
	ret->endpoint = to;
	return r;
}

/* ---- all of it ---------------------------------------------------------- */

/* All containers are in the user namespace of their host. */
static int
read_host(const struct host_body *h, struct arena *a, struct container_spec *c,
	  struct err *e)
{
	if (!str_empty(h->userns) && !namespace_is_hosts(h->userns))
		return err_set(e, -EOPNOTSUPP,
			       "--userns %.60s is not supported yet",
			       h->userns);
	*host_config_edit(c, a) = h->config;
	return gpus_of_runtime(h->runtime, c, a, e);
}

static int
convert(const struct create_body *b, struct arena *a, struct service_spec *ret,
	struct err *e)
{
	struct container_spec *c = arena_alloc(a, sizeof(*c));
	int r = read_container(b, a, c, e);

	ret->task.container = c;
	if (r == 0)
		r = read_host(&b->host, a, c, e);
	if (r == 0)
		r = read_networks(b, a, &ret->task, e);
	if (r == 0)
		r = read_ports(&b->host, a, ret, e);
	if (r == 0)
		r = read_resources(&b->host, a, &ret->task, e);
	if (!str_empty(b->host.log.type) || b->host.log.config.count > 0) {
		ret->task.log_driver =
			arena_alloc(a, sizeof(*ret->task.log_driver));
		*ret->task.log_driver =
			(struct driver){ str_or(b->host.log.type, "json-file"),
					 b->host.log.config };
	}
	return r;
}

static int
read_policy(const struct restart_body *b, struct standalone *ret, struct err *e)
{
	if (b->name == 0)
		return 0;
	if (ret->auto_remove && b->name != RERUN_NO)
		return err_set(e, -EINVAL,
			       "can't create 'AutoRemove' container with "
			       "restart policy");
	if (b->max > 0 && b->name != RERUN_ON_FAILURE)
		return err_set(e, -EINVAL,
			       "maximum retry count cannot be used with "
			       "restart policy '%s'",
			       enum_name(&rerun_names, b->name));
	ret->rerun = b->name;
	ret->reruns_max = b->max;
	return 0;
}

int
standalone_read(const char *body, size_t len, struct arena *a,
		struct service_spec *ret, struct standalone *ret_standalone,
		struct err *e)
{
	struct create_body b;
	int r = model_json_read(&create_body_type, body, len, a, &b, e);

	*ret = (struct service_spec){ 0 };
	if (r < 0)
		return r;
	*ret_standalone = (struct standalone){
		.auto_remove = b.host.auto_remove,
		.stdin_once = b.stdin_once,
		.network = is_default(b.host.network) ? NULL : b.host.network,
	};
	r = read_policy(&b.host.restart, ret_standalone, e);
	return r == 0 ? convert(&b, a, ret, e) : r;
}

int
standalone_read_update(const char *body, size_t len, struct arena *a,
		       struct standalone *ret, struct err *e)
{
	struct update_body b;
	int r = model_json_read(&update_body_type, body, len, a, &b, e);

	if (r < 0)
		return r;
	if (b.restart.name > RERUN_NO && ret->auto_remove)
		return err_set(e, -EINVAL,
			       "Restart policy cannot be updated because "
			       "AutoRemove is enabled for the container");
	return read_policy(&b.restart, ret, e);
}

int
standalone_read_policy(const char *name, const char *retries,
		       struct standalone *ret, struct err *e)
{
	struct restart_body b = {
		enum_from_name(&rerun_names, str_or(name, "no")), 0
	};

	if (b.name <= 0)
		return err_set(e, -EINVAL, "invalid restart policy '%.60s'",
			       name);
	if (*retries != '\0' && !str_to_u64(retries, &b.max))
		return err_set(e, -EINVAL, "invalid number of retries '%.60s'",
			       retries);
	return *name == '\0' && b.max == 0 ? 0 : read_policy(&b, ret, e);
}
