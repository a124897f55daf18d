/* keys.c - see keys.h. */
#include "core/compose/keys.h"

#include <string.h>

#include "core/base/str.h"

#define TASK "TaskTemplate."
#define CONTAINER TASK "ContainerSpec."
#define HEALTH CONTAINER "Healthcheck."
#define LIMITS TASK "Resources.Limits."
#define RESERVED TASK "Resources.Reservations."
#define RESTART TASK "RestartPolicy."
#define GENERIC "services.deploy.resources.reservations.generic_resources"
#define HOST CONTAINER "HostConfig."
#define MAC "swarm chooses the address; remove the key"

#define USED(type, path, to)                                                   \
	{                                                                      \
		KEY_##type, KEY_USED, sizeof(path) - 1, path, to               \
	}
#define READ(type, path)                                                       \
	{                                                                      \
		KEY_##type, KEY_USED, sizeof(path) - 1, path, NULL             \
	}
#define SILENT(type, path)                                                     \
	{                                                                      \
		KEY_##type, KEY_SILENT, sizeof(path) - 1, path, NULL           \
	}
#define REFUSED(path, instead)                                                 \
	{                                                                      \
		KEY_ANY, KEY_REFUSED, sizeof(path) - 1, path, instead          \
	}
/* How a service is replaced, by an update or by its rollback. */
#define UPDATE(path, to)                                                       \
	USED(RECORD, path, to),                                                \
		USED(NUMBER, path ".parallelism", to ".Parallelism"),          \
		USED(DURATION, path ".delay", to ".Delay"),                    \
		USED(TEXT, path ".failure_action", to ".FailureAction"),       \
		USED(DURATION, path ".monitor", to ".Monitor"),                \
		USED(RATIO, path ".max_failure_ratio", to ".MaxFailureRatio"), \
		USED(TEXT, path ".order", to ".Order")
/* A file that a service gets from a secret or a config. */
#define CONTENT_FILE(path)                                                     \
	READ(PARTS, path), READ(TEXT, path ".source"),                         \
		USED(TEXT, path ".target", "File.Name"),                       \
		USED(TEXT, path ".uid", "File.UID"),                           \
		USED(TEXT, path ".gid", "File.GID"),                           \
		USED(MODE, path ".mode", "File.Mode")
/* A request for GPUs. */
#define GPUS(path)                                                             \
	READ(PARTS, path), USED(TEXT, path ".driver", "Driver"),               \
		READ(TEXT, path ".count"),                                     \
		USED(TEXTS, path ".device_ids", "DeviceIDs"),                  \
		READ(TEXTS, path ".capabilities"),                             \
		SILENT(ANY, path ".options")
/* Limits for single disks. */
#define DISKS(name, type, value)                                               \
	READ(PARTS, "services.blkio_config." name),                            \
		READ(TEXT, "services.blkio_config." name ".path"),             \
		READ(type, "services.blkio_config." name "." value)
/* The keys that networks, volumes, secrets and configs share. */
#define OBJECT(path, in, driver, options)                                      \
	READ(OBJECTS, path), READ(TEXT, path ".name"),                         \
		READ(ANY, path ".external"),                                   \
		USED(PAIRS, path ".labels", in "Labels"),                      \
		USED(TEXT, path ".driver", in driver),                         \
		USED(PAIRS, path ".driver_opts", in options)
#define HOOKS(path)                                                            \
	READ(PARTS, path), READ(WORDS, path ".command"),                       \
		READ(TEXT, path ".user"), READ(TEXT, path ".working_dir"),     \
		READ(PAIRS, path ".environment"),                              \
		REFUSED(path ".privileged",                                    \
			"give the service the capability with cap_add")
/* Secrets and configs. */
#define CONTENT(path)                                                          \
	OBJECT(path, "", "Driver.Name", "Driver.Options"),                     \
		READ(TEXT, path ".file"), READ(TEXT, path ".environment"),     \
		READ(TEXT, path ".content"),                                   \
		USED(TEXT, path ".template_driver", "Templating.Name")

/* clang-format off */
static const struct key keys[] = {
	SILENT(TEXT, "version"),
	READ(TEXT, "name"),
	READ(ANY, "include"),
	READ(ANY, "x-protect"),
	READ(NAMED, "services"),
	REFUSED("models", "swarm runs containers only"),

	USED(TEXT, "services.image", CONTAINER "Image"),
	USED(TEXT, "services.hostname", CONTAINER "Hostname"),
	READ(TEXT, "services.domainname"),
	USED(TEXT, "services.working_dir", CONTAINER "Dir"),
	USED(TEXT, "services.user", CONTAINER "User"),
	USED(TEXTS, "services.group_add", CONTAINER "Groups"),
	USED(WORDS, "services.entrypoint", CONTAINER "Command"),
	USED(WORDS, "services.command", CONTAINER "Args"),
	USED(BOOL, "services.tty", CONTAINER "TTY"),
	USED(BOOL, "services.stdin_open", CONTAINER "OpenStdin"),
	USED(BOOL, "services.read_only", CONTAINER "ReadOnly"),
	USED(BOOL, "services.init", CONTAINER "Init"),
	USED(TEXT, "services.isolation", CONTAINER "Isolation"),
	USED(TEXT, "services.stop_signal", CONTAINER "StopSignal"),
	USED(DURATION, "services.stop_grace_period",
		CONTAINER "StopGracePeriod"),
	USED(PAIRS, "services.sysctls", CONTAINER "Sysctls"),
	USED(INTEGER, "services.oom_score_adj", CONTAINER "OomScoreAdj"),
	USED(PAIRS, "services.labels", CONTAINER "Labels"),
	USED(TEXTS, "services.dns", CONTAINER "DNSConfig.Nameservers"),
	USED(TEXTS, "services.dns_search", CONTAINER "DNSConfig.Search"),
	USED(TEXTS, "services.dns_opt", CONTAINER "DNSConfig.Options"),
	READ(TEXTS, "services.cap_add"),
	READ(TEXTS, "services.cap_drop"),
	READ(TEXTS, "services.security_opt"),
	READ(HOSTS, "services.extra_hosts"),
	READ(PAIRS, "services.environment"),
	READ(PARTS, "services.env_file"),
	READ(TEXT, "services.env_file.path"),
	READ(BOOL, "services.env_file.required"),
	READ(TEXT, "services.env_file.format"),
	HOOKS("services.post_start"),
	HOOKS("services.pre_stop"),
	READ(TEXT, "services.restart"),
	READ(TEXT, "services.platform"),
	READ(NUMBER, "services.scale"),
	READ(TEXTS, "services.profiles"),
	READ(ANY, "services.extends"),
	READ(NAMES, "services.depends_on"),
	READ(TEXT, "services.depends_on.condition"),
	READ(BOOL, "services.depends_on.restart"),
	READ(BOOL, "services.depends_on.required"),

	READ(TEXT, "services.pull_policy"),
	READ(RECORD, "services.build"),
	READ(TEXT, "services.build.context"),
	READ(TEXT, "services.build.dockerfile"),
	READ(TEXT, "services.build.dockerfile_inline"),
	READ(PAIRS, "services.build.args"),
	READ(TEXT, "services.build.target"),
	READ(PAIRS, "services.build.labels"),
	READ(TEXT, "services.build.network"),
	READ(BOOL, "services.build.no_cache"),
	READ(BOOL, "services.build.pull"),
	READ(HOSTS, "services.build.extra_hosts"),
	READ(TEXT, "services.build.shm_size"),
	READ(TEXTS, "services.build.cache_from"),
	READ(TEXTS, "services.build.cache_to"),
	READ(PAIRS, "services.build.additional_contexts"),
	READ(PAIRS, "services.build.ssh"),
	READ(TEXTS, "services.build.platforms"),
	READ(ANY, "services.build.secrets"),
	READ(ANY, "services.build.ulimits"),
	READ(ANY, "services.build.privileged"),
	READ(ANY, "services.build.entitlements"),
	READ(ANY, "services.build.no_cache_filter"),
	SILENT(ANY, "services.build.tags"),
	SILENT(ANY, "services.build.isolation"),
	SILENT(ANY, "services.build.provenance"),
	SILENT(ANY, "services.build.sbom"),

	READ(TEXTS, "services.x-certs"),

	READ(LIMITS, "services.ulimits"),
	USED(INTEGER, "services.ulimits.soft", "Soft"),
	USED(INTEGER, "services.ulimits.hard", "Hard"),

	USED(RECORD, "services.healthcheck", CONTAINER "Healthcheck"),
	READ(WORDS, "services.healthcheck.test"),
	READ(BOOL, "services.healthcheck.disable"),
	USED(DURATION, "services.healthcheck.interval", HEALTH "Interval"),
	USED(DURATION, "services.healthcheck.timeout", HEALTH "Timeout"),
	USED(DURATION, "services.healthcheck.start_period",
		HEALTH "StartPeriod"),
	USED(DURATION, "services.healthcheck.start_interval",
		HEALTH "StartInterval"),
	USED(NUMBER, "services.healthcheck.retries", HEALTH "Retries"),

	USED(RECORD, "services.logging", TASK "LogDriver"),
	USED(TEXT, "services.logging.driver", TASK "LogDriver.Name"),
	USED(PAIRS, "services.logging.options", TASK "LogDriver.Options"),

	READ(PARTS, "services.ports"),
	USED(TEXT, "services.ports.name", "Name"),
	USED(NUMBER, "services.ports.target", "TargetPort"),
	USED(NUMBER, "services.ports.published", "PublishedPort"),
	USED(TEXT, "services.ports.protocol", "Protocol"),
	USED(TEXT, "services.ports.mode", "PublishMode"),
	USED(TEXT, "services.ports.host_ip", "HostIP"),
	USED(TEXTS, "services.ports.x-allow", "Allow"),
	SILENT(TEXT, "services.ports.app_protocol"),

	READ(PARTS, "services.x-routes"),
	READ(RECORD, "services.x-routes.auth"),
	USED(TEXT, "services.x-routes.host", "Host"),
	USED(TEXT, "services.x-routes.path", "Path"),
	USED(NUMBER, "services.x-routes.port", "Port"),
	USED(TEXT, "services.x-routes.redirect", "Redirect"),
	USED(BOOL, "services.x-routes.strip", "Strip"),
	USED(TEXT, "services.x-routes.tls", "TLS"),
	USED(TEXT, "services.x-routes.protocol", "Protocol"),
	USED(BOOL, "services.x-routes.proxy_protocol", "ProxyProtocol"),
	USED(TEXTS, "services.x-routes.allow", "Allow"),
	USED(TEXT, "services.x-routes.auth.users", "Users"),
	USED(TEXT, "services.x-routes.auth.forward", "Forward"),
	USED(TEXTS, "services.x-routes.auth.headers", "ForwardHeaders"),
	USED(PAIRS, "services.x-routes.headers", "Headers"),
	USED(PAIRS, "services.x-routes.request_headers", "RequestHeaders"),
	USED(BOOL, "services.x-routes.sticky", "Sticky"),
	USED(BYTES, "services.x-routes.max_body", "MaxBody"),
	USED(DURATION, "services.x-routes.timeout", "Timeout"),
	USED(BOOL, "services.x-routes.auth.keep_password", "KeepPassword"),
	USED(TEXTS, "services.x-routes.deny", "Deny"),
	USED(TEXT, "services.x-routes.rate_limit", "RateLimit"),
	USED(BOOL, "services.x-routes.compress", "Compress"),
	USED(PAIRS, "services.x-routes.error_pages", "ErrorPages"),
	USED(NUMBER, "services.x-routes.redirect_status", "RedirectStatus"),

	READ(PARTS, "services.volumes"),
	USED(TEXT, "services.volumes.type", "Type"),
	READ(TEXT, "services.volumes.source"),
	USED(TEXT, "services.volumes.target", "Target"),
	USED(BOOL, "services.volumes.read_only", "ReadOnly"),
	USED(TEXT, "services.volumes.consistency", "Consistency"),
	USED(RECORD, "services.volumes.bind", "BindOptions"),
	USED(TEXT, "services.volumes.bind.propagation", "BindOptions.Propagation"),
	USED(BOOL, "services.volumes.bind.create_host_path",
		"BindOptions.CreateMountpoint"),
	READ(TEXT, "services.volumes.bind.recursive"),
	SILENT(TEXT, "services.volumes.bind.selinux"),
	USED(RECORD, "services.volumes.volume", "VolumeOptions"),
	USED(BOOL, "services.volumes.volume.nocopy", "VolumeOptions.NoCopy"),
	USED(TEXT, "services.volumes.volume.subpath", "VolumeOptions.Subpath"),
	USED(PAIRS, "services.volumes.volume.labels", "VolumeOptions.Labels"),
	USED(RECORD, "services.volumes.tmpfs", "TmpfsOptions"),
	USED(BYTES, "services.volumes.tmpfs.size", "TmpfsOptions.SizeBytes"),
	USED(MODE, "services.volumes.tmpfs.mode", "TmpfsOptions.Mode"),
	REFUSED("services.volumes.image", "swarm does not support image "
					  "mounts"),
	REFUSED("services.volumes.cluster", "swarm does not support cluster "
					    "volumes"),
	READ(TEXTS, "services.volumes_from"),
	READ(TEXTS, "services.tmpfs"),
	READ(BYTES, "services.shm_size"),

	CONTENT_FILE("services.secrets"),
	CONTENT_FILE("services.configs"),

	REFUSED("services.x-protect", "put it at the top level of the file"),
	REFUSED("services.x-balance", "set swarm.balance in deploy.labels"),
	REFUSED("services.x-allow", "write it in the long form of each port"),
	READ(TEXT, "services.network_mode"),
	READ(TEXT, "services.container_name"),
	READ(TEXTS, "services.links"),
	READ(TEXTS, "services.external_links"),
	READ(NAMES, "services.networks"),
	USED(TEXT, "services.networks.ipv4_address", "VirtualIP"),
	READ(TEXT, "services.networks.ipv6_address"),
	USED(TEXTS, "services.networks.aliases", "Aliases"),
	USED(PAIRS, "services.networks.driver_opts", "DriverOpts"),
	REFUSED("services.networks.link_local_ips",
		"use ipv4_address"),
	REFUSED("services.networks.mac_address",
		MAC),
	REFUSED("services.networks.interface_name",
		"swarm names the interfaces; remove the key"),
	SILENT(INTEGER, "services.networks.gw_priority"),
	SILENT(INTEGER, "services.networks.priority"),

	READ(RECORD, "services.deploy"),
	READ(TEXT, "services.deploy.mode"),
	READ(NUMBER, "services.deploy.replicas"),
	USED(TEXT, "services.deploy.endpoint_mode", "EndpointSpec.Mode"),
	USED(PAIRS, "services.deploy.labels", "Labels"),
	UPDATE("services.deploy.update_config", "UpdateConfig"),
	UPDATE("services.deploy.rollback_config", "RollbackConfig"),
	USED(RECORD, "services.deploy.restart_policy", TASK "RestartPolicy"),
	READ(TEXT, "services.deploy.restart_policy.condition"),
	USED(DURATION, "services.deploy.restart_policy.delay",
		RESTART "Delay"),
	USED(NUMBER, "services.deploy.restart_policy.max_attempts",
		RESTART "MaxAttempts"),
	USED(DURATION, "services.deploy.restart_policy.window",
		RESTART "Window"),
	READ(RECORD, "services.deploy.placement"),
	USED(TEXTS, "services.deploy.placement.constraints",
		TASK "Placement.Constraints"),
	USED(NUMBER, "services.deploy.placement.max_replicas_per_node",
		TASK "Placement.MaxReplicas"),
	READ(PARTS, "services.deploy.placement.preferences"),
	USED(TEXT, "services.deploy.placement.preferences.spread",
		"Spread.SpreadDescriptor"),
	READ(RECORD, "services.deploy.resources"),
	USED(RECORD, "services.deploy.resources.limits",
		TASK "Resources.Limits"),
	USED(CPUS, "services.deploy.resources.limits.cpus",
		LIMITS "NanoCPUs"),
	USED(BYTES, "services.deploy.resources.limits.memory",
		LIMITS "MemoryBytes"),
	USED(NUMBER, "services.deploy.resources.limits.pids", LIMITS "Pids"),
	USED(RECORD, "services.deploy.resources.reservations",
		TASK "Resources.Reservations"),
	USED(CPUS, "services.deploy.resources.reservations.cpus",
		RESERVED "NanoCPUs"),
	USED(BYTES, "services.deploy.resources.reservations.memory",
		RESERVED "MemoryBytes"),
	READ(PARTS, GENERIC),
	READ(RECORD, GENERIC ".discrete_resource_spec"),
	USED(TEXT, GENERIC ".discrete_resource_spec.kind",
		"DiscreteResourceSpec.Kind"),
	USED(NUMBER, GENERIC ".discrete_resource_spec.value",
		"DiscreteResourceSpec.Value"),
	GPUS("services.deploy.resources.reservations.devices"),

	USED(BOOL, "services.privileged", HOST "Privileged"),
	USED(TEXT, "services.pid", HOST "PidMode"),
	USED(TEXT, "services.ipc", HOST "IpcMode"),
	USED(TEXT, "services.uts", HOST "UTSMode"),
	USED(TEXT, "services.cgroup", HOST "CgroupnsMode"),
	READ(PARTS, "services.devices"),
	USED(TEXT, "services.devices.source", "PathOnHost"),
	USED(TEXT, "services.devices.target", "PathInContainer"),
	USED(TEXT, "services.devices.permissions", "CgroupPermissions"),
	USED(TEXTS, "services.device_cgroup_rules", HOST "DeviceCgroupRules"),
	GPUS("services.gpus"),
	READ(TEXT, "services.runtime"),
	READ(CPUS, "services.cpus"),
	USED(NUMBER, "services.cpu_shares", HOST "CpuShares"),
	USED(NUMBER, "services.cpu_period", HOST "CpuPeriod"),
	USED(INTEGER, "services.cpu_quota", HOST "CpuQuota"),
	USED(TEXT, "services.cpuset", HOST "CpusetCpus"),
	SILENT(ANY, "services.cpu_count"), /* these two are for Windows */
	SILENT(ANY, "services.cpu_percent"),
	REFUSED("services.cpu_rt_period", "swarm does not support real-time "
					  "limits"),
	REFUSED("services.cpu_rt_runtime", "swarm does not support real-time "
					   "limits"),
	READ(BYTES, "services.mem_limit"),
	USED(BYTES, "services.mem_reservation", HOST "MemoryReservation"),
	USED(INTEGER, "services.mem_swappiness",
		TASK "Resources.MemorySwappiness"),
	READ(TEXT, "services.memswap_limit"),
	USED(BOOL, "services.oom_kill_disable", HOST "OomKillDisable"),
	READ(INTEGER, "services.pids_limit"),
	READ(RECORD, "services.blkio_config"),
	USED(NUMBER, "services.blkio_config.weight", HOST "BlkioWeight"),
	DISKS("weight_device", NUMBER, "weight"),
	DISKS("device_read_bps", BYTES, "rate"),
	DISKS("device_write_bps", BYTES, "rate"),
	DISKS("device_read_iops", NUMBER, "rate"),
	DISKS("device_write_iops", NUMBER, "rate"),

	SILENT(ANY, "services.annotations"),
	SILENT(ANY, "services.attach"),
	REFUSED("services.cgroup_parent",
		"set the limits of the service itself"),
	REFUSED("services.cgroupns_mode",
		"use cgroup"),
	SILENT(ANY, "services.develop"),
	SILENT(ANY, "services.expose"),
	REFUSED("services.label_file", "put the labels under \"labels\""),
	REFUSED("services.mac_address",
		MAC),
	REFUSED("services.models", "swarm runs containers only"),
	REFUSED("services.pre_start",
		"make each step a service, and name it in depends_on with "
		"condition: service_completed_successfully"),
	SILENT(ANY, "services.pull_refresh_after"),
	REFUSED("services.storage_opt",
		"keep the data in a volume, with size in its driver_opts"),
	REFUSED("services.use_api_socket",
		"mount /var/run/docker.sock under \"volumes\""),
	READ(TEXT, "services.userns_mode"),
	REFUSED("services.credential_spec", "it is for Windows containers"),
	REFUSED("services.provider", "swarm runs containers only"),
	REFUSED("services.volume_driver",
		"set the driver of the volume, under \"volumes\", instead"),

	OBJECT("networks", "", "Driver", "Options"),
	USED(BOOL, "networks.internal", "Internal"),
	USED(BOOL, "networks.attachable", "Attachable"),
	READ(BOOL, "networks.enable_ipv4"),
	READ(BOOL, "networks.enable_ipv6"),
	READ(RECORD, "networks.ipam"),
	USED(TEXT, "networks.ipam.driver", "IPAM.Driver"),
	USED(PAIRS, "networks.ipam.options", "IPAM.Options"),
	READ(PARTS, "networks.ipam.config"),
	USED(TEXT, "networks.ipam.config.subnet", "Subnet"),
	USED(TEXT, "networks.ipam.config.ip_range", "IPRange"),
	USED(TEXT, "networks.ipam.config.gateway", "Gateway"),
	USED(PAIRS, "networks.ipam.config.aux_addresses",
		"AuxiliaryAddresses"),

	OBJECT("volumes", "VolumeOptions.", "DriverConfig.Name",
		"DriverConfig.Options"),
	CONTENT("secrets"),
	CONTENT("configs"),
};
/* clang-format on */

const struct key *
key_below(const struct key *parent, const char *name)
{
	size_t at = parent != NULL ? parent->len + 1u : 0;
	size_t len = at + strlen(name);
	/* Most keys stand soon after their parent. */
	const struct key *const first = parent != NULL ? parent : keys,
				*k = first;

	if (strchr(name, '.') != NULL)
		return NULL;
	do {
		const char *path = k->path;

		if (k->len == len && path[at] == *name &&
		    strcmp(path + at, name) == 0 &&
		    (at == 0 || (path[at - 1] == '.' &&
				 strncmp(path, parent->path, at - 1) == 0)))
			return k;
		k = k + 1 < keys + ARRAY_LEN(keys) ? k + 1 : keys;
	} while (k != first);
	return NULL;
}

const char *
key_near(const char *parent, const char *name)
{
	size_t len = strlen(parent);

	for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
		const char *path = keys[i].path, *key = path;

		if (len > 0 &&
		    (strncmp(path, parent, len) != 0 || path[len] != '.'))
			continue;
		key += len > 0 ? len + 1 : 0;
		if (strchr(key, '.') == NULL && str_typos(name, key, 2) < 2)
			return key;
	}
	return NULL;
}

const char *
key_home(const char *parent, const char *name, struct arena *a)
{
	size_t len = strlen(parent);
	const char *ret = NULL;

	for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
		const char *path = keys[i].path, *dot = strrchr(path, '.');
		bool is_below = len == 0 ||
				(str_starts(path, parent) && path[len] == '.');

		if (dot == NULL || strcmp(dot + 1, name) != 0 ||
		    keys[i].fate == KEY_REFUSED)
			continue;
		if (ret == NULL || is_below)
			ret = arena_strndup(a, path, (size_t)(dot - path));
		if (is_below)
			break;
	}
	return ret;
}

const struct key *
key_of_field(const char *prefix, const char *field)
{
	const struct key *best = NULL;

	for (const struct key *k = keys; k < keys + ARRAY_LEN(keys); k++)
		if (k->fate == KEY_USED && k->to != NULL &&
		    str_starts(k->path, prefix) && str_starts(field, k->to) &&
		    strchr(".[", field[strlen(k->to)]) != NULL &&
		    (best == NULL || strlen(k->to) > strlen(best->to)))
			best = k;
	return best;
}
