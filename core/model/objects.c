/*
 * objects.c - the field tables. Rows have the order of the Docker Engine API's
 * types, which is that of its JSON; OMIT stands for their omitempty. A tag
 * never changes: a new row takes the next free number of its table, and the
 * number of a removed row is not reused. LATER lists fields of Docker's type
 * that this program does not support yet.
 */
#include "core/model/objects.h"

#include "core/codec/fields.h"
#include "core/model/proxy/access.h"
#include "core/model/stack/renewal.h"
#include "core/model/evidence.h"
#include "core/model/proxy/proxy.h"
#include "core/model/run.h"

/* clang-format off */

NAMES_FILL(mount_type, MOUNT_BIND,
	"bind", "volume", "tmpfs", "npipe", "cluster", "image");
NAMES_FILL(restart_condition, RESTART_ANY,
	"none", "on-failure", "any");
NAMES_FILL(failure_action, FAILURE_PAUSE,
	"pause", "continue", "rollback");
NAMES_FILL(update_order, ORDER_STOP_FIRST,
	"stop-first", "start-first");
NAMES_FILL(endpoint_mode, ENDPOINT_VIP,
	"vip", "dnsrr");
NAMES_FILL(port_protocol, PROTO_TCP,
	"tcp", "udp", "sctp");
NAMES_FILL(publish_mode, PUBLISH_INGRESS,
	"ingress", "host");
NAMES(rerun, "no", "on-failure", "always", "unless-stopped");
NAMES(mode,
	"replicated", "global", "replicated-job", "global-job");
NAMES(update_state,
	"updating", "paused", "completed", "rollback_started",
	"rollback_paused", "rollback_completed");
NAMES(task_state,
	"new", "allocated", "pending", "assigned", "accepted",
	"preparing", "ready", "starting", "running", "complete",
	"shutdown", "failed", "rejected", "remove", "orphaned");
NAMES(node_role,
	"worker", "manager");
NAMES(node_availability,
	"active", "pause", "drain");
NAMES(node_maintenance,
	"reboot", "shutdown");
NAMES(node_state,
	"unknown", "down", "ready", "disconnected");
NAMES(disk_level,
	"nearly full", "full");
NAMES(volumes_level,
	"fine", "nearly full", "full");
NAMES(reachability,
	"unknown", "unreachable", "reachable");

#define THIS struct driver
TYPE(driver, "Driver",
	STRING(name, "Name", 1, OMIT),
	KVS(options, "Options", 2, OMIT));
#undef THIS

/* ---- task template ----------------------------------------------------- */

#define THIS struct bind_options
LOCAL_TYPE(bind_options, "BindOptions",
	STRING(propagation, "Propagation", 1, OMIT),
	BOOL(non_recursive, "NonRecursive", 2, OMIT),
	BOOL(create_mountpoint, "CreateMountpoint", 3, OMIT),
	BOOL(read_only_non_recursive, "ReadOnlyNonRecursive", 4, OMIT),
	BOOL(read_only_force_recursive, "ReadOnlyForceRecursive", 5, OMIT));
#undef THIS

#define THIS struct volume_options
LOCAL_TYPE(volume_options, "VolumeOptions",
	BOOL(no_copy, "NoCopy", 1, OMIT),
	KVS(labels, "Labels", 2, OMIT),
	STRING(subpath, "Subpath", 3, OMIT),
	PTR(driver, "DriverConfig", 4, OMIT, driver));
#undef THIS

#define THIS struct tmpfs_options
LOCAL_TYPE(tmpfs_options, "TmpfsOptions",
	I64(size_bytes, "SizeBytes", 1, OMIT),
	U64(mode, "Mode", 2, OMIT),
	STRINGS(flags, "Flags", 3, OMIT),
	LATER("Options"));
#undef THIS

#define THIS struct mount
TYPE(mount, "Mount",
	ENUM(type, "Type", 1, OMIT | FILL, mount_type),
	STRING(source, "Source", 2, OMIT),
	STRING(target, "Target", 3, OMIT),
	BOOL(read_only, "ReadOnly", 4, OMIT),
	STRING(consistency, "Consistency", 5, OMIT),
	PTR(bind, "BindOptions", 6, OMIT, bind_options),
	PTR(volume, "VolumeOptions", 7, OMIT, volume_options),
	PTR(tmpfs, "TmpfsOptions", 8, OMIT, tmpfs_options),
	LATER("ImageOptions"),
	LATER("ClusterOptions"));
#undef THIS

#define THIS struct healthcheck
TYPE(healthcheck, "Healthcheck",
	STRINGS(test, "Test", 1, OMIT),
	I64(interval_ns, "Interval", 2, OMIT),
	I64(timeout_ns, "Timeout", 3, OMIT),
	I64(start_period_ns, "StartPeriod", 4, OMIT),
	I64(start_interval_ns, "StartInterval", 5, OMIT),
	I64(retries, "Retries", 6, OMIT));
#undef THIS

#define THIS struct dns_config
LOCAL_TYPE(dns_config, "DNSConfig",
	STRINGS(nameservers, "Nameservers", 1, OMIT),
	STRINGS(search, "Search", 2, OMIT),
	STRINGS(options, "Options", 3, OMIT));
#undef THIS

#define THIS struct ulimit
TYPE(ulimit, "Ulimit",
	STRING(name, "Name", 1, 0),
	I64(hard, "Hard", 2, 0),
	I64(soft, "Soft", 3, 0));
#undef THIS

#define THIS struct content_file
LOCAL_TYPE(content_file, "File",
	STRING(name, "Name", 1, 0),
	STRING(uid, "UID", 2, 0),
	STRING(gid, "GID", 3, 0),
	U64(mode, "Mode", 4, 0));
#undef THIS

static const struct type empty_type = {
	"Empty", sizeof(struct empty), NULL, 0
};

#define THIS struct content_ref
LOCAL_TYPE(secret_ref, "SecretReference",
	PTR(file, "File", 1, FIELD_NULL, content_file),
	PTR(runtime, "Runtime", 5, INTERNAL, empty),
	STRING(id, "SecretID", 2, 0),
	STRING(name, "SecretName", 3, 0),
	STRING(content, "Content", 4, INTERNAL),
	BOOL(is_parcel, "Parcel", 6, INTERNAL),
	BOOL(is_seed, "Seed", 7, INTERNAL));
LOCAL_TYPE(config_ref, "ConfigReference",
	PTR(file, "File", 1, OMIT, content_file),
	PTR(runtime, "Runtime", 5, OMIT, empty),
	STRING(id, "ConfigID", 2, 0),
	STRING(name, "ConfigName", 3, 0),
	STRING(content, "Content", 4, INTERNAL),
	BOOL(is_parcel, "Parcel", 6, INTERNAL),
	BOOL(is_seed, "Seed", 7, INTERNAL));
#undef THIS

#define THIS struct credential_spec
LOCAL_TYPE(credential_spec, "CredentialSpec",
	STRING(config, "Config", 1, 0),
	STRING(file, "File", 2, 0),
	STRING(registry, "Registry", 3, 0));
#undef THIS

#define THIS struct selinux_context
LOCAL_TYPE(selinux_context, "SELinuxContext",
	BOOL(disable, "Disable", 1, 0),
	STRING(user, "User", 2, 0),
	STRING(role, "Role", 3, 0),
	STRING(type, "Type", 4, 0),
	STRING(level, "Level", 5, 0));
#undef THIS

#define THIS struct seccomp_opts
LOCAL_TYPE(seccomp_opts, "SeccompOpts",
	STRING(mode, "Mode", 1, OMIT),
	BYTES(profile, "Profile", 2, OMIT));
#undef THIS

#define THIS struct apparmor_opts
LOCAL_TYPE(apparmor_opts, "AppArmorOpts",
	STRING(mode, "Mode", 1, OMIT));
#undef THIS

#define THIS struct privileges
LOCAL_TYPE(privileges, "Privileges",
	PTR(credential_spec, "CredentialSpec", 1, FIELD_NULL, credential_spec),
	PTR(selinux, "SELinuxContext", 2, FIELD_NULL, selinux_context),
	PTR(seccomp, "Seccomp", 3, OMIT, seccomp_opts),
	PTR(apparmor, "AppArmor", 4, OMIT, apparmor_opts),
	BOOL(no_new_privileges, "NoNewPrivileges", 5, OMIT));
#undef THIS

#define THIS struct container_hook
LOCAL_TYPE(container_hook, "Hook",
	STRINGS(command, "Command", 1, 0),
	STRING(user, "User", 2, OMIT),
	STRING(dir, "Dir", 3, OMIT),
	STRINGS(env, "Env", 4, OMIT));
#undef THIS

#define THIS struct container_spec
TYPE(container_spec, "ContainerSpec",
	STRING(image, "Image", 1, OMIT),
	KVS(labels, "Labels", 2, OMIT),
	STRINGS(command, "Command", 3, OMIT),
	STRINGS(args, "Args", 4, OMIT),
	STRING(hostname, "Hostname", 5, OMIT),
	STRINGS(env, "Env", 6, OMIT),
	STRING(dir, "Dir", 7, OMIT),
	STRING(user, "User", 8, OMIT),
	STRINGS(groups, "Groups", 9, OMIT),
	OPT_BOOL(init, "Init", 10, OMIT),
	STRING(stop_signal, "StopSignal", 11, OMIT),
	BOOL(tty, "TTY", 12, OMIT),
	BOOL(open_stdin, "OpenStdin", 13, OMIT),
	BOOL(read_only, "ReadOnly", 14, OMIT),
	LIST(mounts, "Mounts", 15, OMIT, mount),
	OPT_I64(stop_grace_period_ns, "StopGracePeriod", 16, OMIT),
	PTR(healthcheck, "Healthcheck", 17, OMIT, healthcheck),
	STRINGS(hosts, "Hosts", 18, OMIT),
	PTR(dns, "DNSConfig", 19, OMIT, dns_config),
	STRING(isolation, "Isolation", 20, OMIT),
	KVS(sysctls, "Sysctls", 21, OMIT),
	STRINGS(capability_add, "CapabilityAdd", 22, OMIT),
	STRINGS(capability_drop, "CapabilityDrop", 23, OMIT),
	LIST(ulimits, "Ulimits", 24, OMIT, ulimit),
	I64(oom_score_adj, "OomScoreAdj", 25, OMIT),
	PTR(privileges, "Privileges", 26, OMIT, privileges),
	LIST_AS(certs, "Certs", 60, INTERNAL, content_ref, secret_ref_type),
	LIST_AS(secrets, "Secrets", 27, OMIT, content_ref, secret_ref_type),
	LIST_AS(configs, "Configs", 28, OMIT, content_ref, config_ref_type),
	LIST(post_start, "PostStart", 140, OMIT, container_hook),
	LIST(pre_stop, "PreStop", 141, OMIT, container_hook),
	BOOL(is_isolated, "Isolated", 186, INTERNAL | SINCE(RELEASE_0_8)),
	PTR(host, "HostConfig", 40, OMIT, host_config));
#undef THIS

#define THIS struct named_resource
LOCAL_TYPE(named_resource, "NamedResourceSpec",
	STRING(kind, "Kind", 1, OMIT),
	STRING(value, "Value", 2, OMIT));
#undef THIS

#define THIS struct discrete_resource
LOCAL_TYPE(discrete_resource, "DiscreteResourceSpec",
	STRING(kind, "Kind", 1, OMIT),
	I64(value, "Value", 2, OMIT));
#undef THIS

#define THIS struct generic_resource
TYPE(generic_resource, "GenericResource",
	PTR(named, "NamedResourceSpec", 1, OMIT, named_resource),
	PTR(discrete, "DiscreteResourceSpec", 2, OMIT, discrete_resource));
#undef THIS

#define THIS struct resource_limits
LOCAL_TYPE(resource_limits, "Limits",
	I64(nano_cpus, "NanoCPUs", 1, OMIT),
	I64(memory_bytes, "MemoryBytes", 2, OMIT),
	I64(pids, "Pids", 3, OMIT));
#undef THIS

#define THIS struct resource_reservations
LOCAL_TYPE(resource_reservations, "Reservations",
	I64(nano_cpus, "NanoCPUs", 1, OMIT),
	I64(memory_bytes, "MemoryBytes", 2, OMIT),
	LIST(generic, "GenericResources", 3, OMIT, generic_resource));
#undef THIS

#define THIS struct resource_requirements
LOCAL_TYPE(resource_requirements, "Resources",
	PTR(limits, "Limits", 1, OMIT, resource_limits),
	PTR(reservations, "Reservations", 2, OMIT, resource_reservations),
	OPT_I64(swap_bytes, "SwapBytes", 3, OMIT),
	OPT_I64(memory_swappiness, "MemorySwappiness", 4, OMIT));
#undef THIS

#define THIS struct restart_policy
LOCAL_TYPE(restart_policy, "RestartPolicy",
	ENUM(condition, "Condition", 1, OMIT | FILL, restart_condition),
	OPT_I64(delay_ns, "Delay", 2, OMIT),
	OPT_U64(max_attempts, "MaxAttempts", 3, OMIT | FILL),
	OPT_I64(window_ns, "Window", 4, OMIT));
#undef THIS

#define THIS struct spread
LOCAL_TYPE(spread, "Spread",
	STRING(descriptor, "SpreadDescriptor", 1, 0));
#undef THIS

#define THIS struct preference
LOCAL_TYPE(preference, "Preference",
	PTR(spread, "Spread", 1, 0, spread));
#undef THIS

#define THIS struct platform
TYPE(platform, "Platform",
	STRING(architecture, "Architecture", 1, OMIT),
	STRING(os, "OS", 2, OMIT));
#undef THIS

#define THIS struct placement
LOCAL_TYPE(placement, "Placement",
	STRINGS(constraints, "Constraints", 1, OMIT),
	LIST(preferences, "Preferences", 2, OMIT, preference),
	U64(max_replicas, "MaxReplicas", 3, OMIT),
	LIST(platforms, "Platforms", 4, OMIT, platform));
#undef THIS

#define THIS struct network_attachment_config
LOCAL_TYPE(network_attachment_config, "NetworkAttachmentConfig",
	STRING(target, "Target", 1, OMIT),
	STRINGS(aliases, "Aliases", 2, OMIT),
	KVS(driver_opts, "DriverOpts", 3, OMIT),
	STRING(address, "Address", 4, INTERNAL),
	STRING(virtual_ip, "VirtualIP", 5, OMIT),
	KVS(links, "Links", 6, OMIT),
	STRING(service, "Service", 7, OMIT));
#undef THIS

#define THIS struct attachment_spec
LOCAL_TYPE(attachment_spec, "NetworkAttachmentSpec",
	STRING(container_id, "ContainerID", 1, 0));
#undef THIS

#define THIS struct task_spec
TYPE(task_spec, "TaskSpec",
	PTR(container, "ContainerSpec", 1, OMIT, container_spec),
	PTR(resources, "Resources", 2, OMIT, resource_requirements),
	PTR(restart, "RestartPolicy", 3, OMIT, restart_policy),
	PTR(placement, "Placement", 4, OMIT, placement),
	LIST(networks, "Networks", 5, OMIT, network_attachment_config),
	PTR(log_driver, "LogDriver", 6, OMIT, driver),
	U64(force_update, "ForceUpdate", 7, 0),
	STRING(runtime, "Runtime", 8, OMIT),
	PTR(attachment, "NetworkAttachmentSpec", 9, OMIT, attachment_spec),
	LATER("PluginSpec"));
#undef THIS

/* ---- service ----------------------------------------------------------- */

#define THIS struct update_config
TYPE(update_config, "UpdateConfig",
	U64(parallelism, "Parallelism", 1, 0),
	I64(delay_ns, "Delay", 2, OMIT),
	ENUM(failure_action, "FailureAction", 3, OMIT | FILL, failure_action),
	I64(monitor_ns, "Monitor", 4, OMIT),
	FLOAT(max_failure_ratio, "MaxFailureRatio", 5, 0),
	ENUM(order, "Order", 6, FILL, update_order));
#undef THIS

#define THIS struct port_config
TYPE(port_config, "PortConfig",
	STRING(name, "Name", 1, OMIT),
	ENUM(protocol, "Protocol", 2, OMIT | FILL, port_protocol),
	U64(target_port, "TargetPort", 3, OMIT),
	U64(published_port, "PublishedPort", 4, OMIT),
	ENUM(publish_mode, "PublishMode", 5, OMIT | FILL, publish_mode),
	STRING(host_ip, "HostIP", 6, OMIT),
	STRINGS(allow, "Allow", 7, OMIT),
	U64(mesh_port, "MeshPort", 8, INTERNAL));
#undef THIS

#define THIS struct endpoint_spec
TYPE(endpoint_spec, "EndpointSpec",
	ENUM(mode, "Mode", 1, OMIT | FILL, endpoint_mode),
	LIST(ports, "Ports", 2, OMIT, port_config),
	LIST(routes, "Routes", 10, OMIT, route_spec));
#undef THIS

#define THIS struct replicated_mode
LOCAL_TYPE(replicated_mode, "Replicated",
	OPT_U64(replicas, "Replicas", 1, OMIT));
#undef THIS

#define THIS struct replicated_job_mode
LOCAL_TYPE(replicated_job_mode, "ReplicatedJob",
	OPT_U64(max_concurrent, "MaxConcurrent", 1, OMIT),
	OPT_U64(total_completions, "TotalCompletions", 2, OMIT));
#undef THIS

#define THIS struct service_mode
LOCAL_TYPE(service_mode, "Mode",
	PTR(replicated, "Replicated", 1, OMIT, replicated_mode),
	PTR(global, "Global", 2, OMIT, empty),
	PTR(replicated_job, "ReplicatedJob", 3, OMIT, replicated_job_mode),
	PTR(global_job, "GlobalJob", 4, OMIT, empty));
#undef THIS

#define THIS struct service_spec
TYPE(service_spec, "ServiceSpec",
	STRING(name, "Name", 1, OMIT),
	KVS(labels, "Labels", 2, 0),
	STRUCT(task, "TaskTemplate", 3, 0, task_spec),
	STRUCT(mode, "Mode", 4, 0, service_mode),
	PTR(update, "UpdateConfig", 5, OMIT, update_config),
	PTR(rollback, "RollbackConfig", 6, OMIT, update_config),
	PTR(endpoint, "EndpointSpec", 7, OMIT, endpoint_spec),
	LIST(networks, "Networks", 8, OMIT, network_attachment_config));
#undef THIS

#define THIS struct update_status
TYPE(update_status, "UpdateStatus",
	ENUM(state, "State", 1, OMIT, update_state),
	TIME(started_at, "StartedAt", 2, OMIT),
	TIME(completed_at, "CompletedAt", 3, OMIT),
	STRING(message, "Message", 4, OMIT),
	STRING(reason, "Reason", 120, OMIT),
	STRING(awaited, "Awaited", 121, OMIT),
	STRING(waits, "Waits", 122, OMIT),
	STRING(failed_task, "FailedTask", 123, OMIT),
	STRING(failure, "Failure", 124, OMIT));
#undef THIS

#define THIS struct virtual_ip
LOCAL_TYPE(virtual_ip, "VirtualIP",
	STRING(network_id, "NetworkID", 1, OMIT),
	STRING(addr, "Addr", 2, OMIT));
#undef THIS

#define THIS struct endpoint
LOCAL_TYPE(endpoint, "Endpoint",
	STRUCT(spec, "Spec", 1, 0, endpoint_spec),
	LIST(ports, "Ports", 2, OMIT, port_config),
	LIST(virtual_ips, "VirtualIPs", 3, OMIT, virtual_ip));
#undef THIS

#define THIS struct service_status
LOCAL_TYPE(service_status, "ServiceStatus",
	U64(running_tasks, "RunningTasks", 1, 0),
	U64(desired_tasks, "DesiredTasks", 2, 0),
	U64(completed_tasks, "CompletedTasks", 3, 0));
#undef THIS

#define THIS struct image_pin
TYPE(image_pin, "ImagePin",
	STRING(digest, "Digest", 1, INTERNAL),
	STRING(architecture, "Architecture", 2, INTERNAL));
#undef THIS

#define THIS struct revision
TYPE(revision, "Revision",
	STRUCT(spec, "Spec", 1, INTERNAL, service_spec),
	U64(spec_version, "SpecVersion", 2, INTERNAL),
	STRING(registry_auth, "RegistryAuth", 3, INTERNAL),
	PTR(pin, "Pin", 4, INTERNAL, image_pin),
	BOOL(never_ran, "NeverRan", 5, INTERNAL));
#undef THIS

#define THIS struct service
TYPE(service, "Service",
	EMBED(head, "head", 1, object, object_head_type),
	STRUCT(spec, "Spec", 2, 0, service_spec),
	PTR(previous_spec, "PreviousSpec", 3, OMIT, service_spec),
	STRUCT(endpoint, "Endpoint", 4, 0, endpoint),
	PTR(update_status, "UpdateStatus", 5, OMIT, update_status),
	PTR(status, "ServiceStatus", 6, OMIT, service_status),
	U64(spec_version, "SpecVersion", 7, INTERNAL),
	STRINGS(moving, "Moving", 8, INTERNAL),
	STRING(registry_auth, "RegistryAuth", 9, INTERNAL),
	STRING(previous_registry_auth, "PreviousRegistryAuth", 10, INTERNAL),
	PTR(fallback, "Fallback", 20, INTERNAL, revision),
	PTR(pin, "Pin", 21, INTERNAL, image_pin),
	PTR(previous_pin, "PreviousPin", 22, INTERNAL, image_pin),
	I64(retry_at, "RetryAt", 23, INTERNAL),
	PTR(renewal, "Renewal", 173, INTERNAL, volume_renewal),
	STRINGS(unnamed, "Unnamed", 90, INTERNAL),
	STRING(unnamed_key, "UnnamedKey", 95, INTERNAL),
	STRINGS(ignored_depends, "IgnoredDepends", 96, INTERNAL),
	BOOL(has_implied_policy, "ImpliedPolicy", 190, INTERNAL),
	BOOL(is_step, "IsStep", 120, INTERNAL),
	STRINGS(refreshable, "Refreshable", 109, INTERNAL),
	STRING(origin, "Origin", 121, OMIT),
	OPT_I64(stop_timeout_ns, "StopTimeout", 140, INTERNAL),
	TIME(stop_timeout_at, "StopTimeoutAt", 141, INTERNAL),
	TIME(stopped_at, "StoppedAt", 91, OMIT),
	BOOL(moving_restarts, "MovingRestarts", 150, INTERNAL),
	BOOL(previous_never_ran, "PreviousNeverRan", 92, INTERNAL),
	BOOL(never_ran, "NeverRan", 93, INTERNAL),
	KVS(hostnames, "Hostnames", 94, INTERNAL),
	PTR(unconfirmed, "Unconfirmed", 106, INTERNAL, unconfirmed_ports),
	PTR(job, "JobStatus", 11, OMIT, job_status));
#undef THIS

/* ---- task -------------------------------------------------------------- */

#define THIS struct container_status
LOCAL_TYPE(container_status, "ContainerStatus",
	STRING(container_id, "ContainerID", 1, 0),
	I64(pid, "PID", 2, 0),
	I64(exit_code, "ExitCode", 3, 0));
#undef THIS

#define THIS struct port_status
LOCAL_TYPE(port_status, "PortStatus",
	LIST(ports, "Ports", 1, OMIT, port_config));
#undef THIS

#define THIS struct layer_dir
TYPE(layer_dir, "LayerDir",
	STRING(path, "Path", 1, 0),
	U64(bytes, "Bytes", 2, 0),
	U64(files, "Files", 3, 0));
#undef THIS

#define THIS struct task_status
TYPE(task_status, "TaskStatus",
	TIME(timestamp, "Timestamp", 1, 0),
	ENUM(state, "State", 2, OMIT, task_state),
	STRING(message, "Message", 3, OMIT),
	STRING(err, "Err", 4, OMIT),
	STRING(reason, "Reason", 120, OMIT),
	STRING(awaited, "Awaited", 121, OMIT),
	PTR(container, "ContainerStatus", 5, OMIT, container_status),
	STRUCT(ports, "PortStatus", 6, 0, port_status),
	STRING(applied_by, "AppliedBy", 7, INTERNAL),
	TIME(applied_at, "AppliedAt", 8, INTERNAL),
	STRING(address, "Address", 9, INTERNAL),
	STRING(health, "Health", 10, INTERNAL),
	PTR(pin, "Pin", 20, INTERNAL, image_pin),
	TIME(image_built_at, "ImageBuiltAt", 40, INTERNAL),
	STRING(image_id, "ImageID", 41, INTERNAL),
	PTR(proxy, "Proxy", 30, INTERNAL, proxy_status),
	STRINGS(unnamed, "Unnamed", 90, INTERNAL),
	STRINGS(unnamed_by_mount, "UnnamedByMount", 96, INTERNAL),
	STRINGS(unnamed_with_data, "UnnamedWithData", 97, INTERNAL),
	BOOL(keeps_unnamed, "KeepsUnnamed", 91, INTERNAL),
	BOOL(is_unproved, "IsUnproved", 92, INTERNAL),
	STRING(conflict, "Conflict", 150, INTERNAL),
	LIST(layer, "Layer", 122, INTERNAL, layer_dir),
	STRING(outdated, "Outdated", 94, INTERNAL),
	STRING(hostname, "Hostname", 95, INTERNAL),
	TIME(listened_at, "ListenedAt", 171, INTERNAL),
	TIME(oom_at, "OOMAt", 190, INTERNAL),
	I64(refreshed_at, "RefreshedAt", 109, INTERNAL),
	STRING(refresh_err, "RefreshErr", 110, INTERNAL),
	BOOL(lost, "Lost", 11, OMIT),
	STRINGS(last_lines, "LastLines", 12, OMIT));
#undef THIS

#define THIS struct ipam_range
LOCAL_TYPE(ipam_range, "IPAMRange",
	STRING(subnet, "Subnet", 1, OMIT),
	STRING(range, "Range", 2, OMIT),
	STRING(gateway, "Gateway", 3, OMIT));
#undef THIS

#define THIS struct ipam_options
LOCAL_TYPE(ipam_options, "IPAMOptions",
	STRUCT(driver, "Driver", 1, OMIT, driver),
	LIST(configs, "Configs", 2, OMIT, ipam_range));
#undef THIS

#define THIS struct attached_spec
LOCAL_TYPE(attached_spec, "NetworkSpec",
	STRING(name, "Name", 1, OMIT),
	KVS(labels, "Labels", 2, 0),
	STRUCT(driver, "DriverConfiguration", 3, OMIT, driver),
	BOOL(internal, "Internal", 4, OMIT),
	BOOL(attachable, "Attachable", 5, OMIT),
	BOOL(ingress, "Ingress", 6, OMIT),
	STRUCT(ipam, "IPAMOptions", 7, OMIT, ipam_options),
	STRING(scope, "Scope", 8, OMIT));
#undef THIS

#define THIS struct attached_network
LOCAL_TYPE(attached_network, "Network",
	EMBED(head, "head", 1, object, object_head_type),
	STRUCT(spec, "Spec", 2, 0, attached_spec),
	STRUCT(driver_state, "DriverState", 3, OMIT, driver),
	STRUCT(ipam, "IPAMOptions", 4, OMIT, ipam_options));
#undef THIS

#define THIS struct network_attachment
LOCAL_TYPE(network_attachment, "NetworkAttachment",
	PTR(network, "Network", 1, OMIT, attached_network),
	STRINGS(addresses, "Addresses", 2, OMIT),
	STRING(network_id, "NetworkID", 3, INTERNAL),
	STRINGS(aliases, "Aliases", 4, INTERNAL));
#undef THIS

#define THIS struct volume_attachment
LOCAL_TYPE(volume_attachment, "VolumeAttachment",
	STRING(id, "ID", 1, OMIT),
	STRING(source, "Source", 2, OMIT),
	STRING(target, "Target", 3, OMIT));
#undef THIS

#define THIS struct hold
TYPE(hold, "Hold",
	STRING(name, "Name", 1, INTERNAL),
	STRING(id, "ID", 2, INTERNAL),
	U64(epoch, "Epoch", 3, INTERNAL),
	BOOL(sole, "Sole", 4, INTERNAL),
	BOOL(exists, "Exists", 5, INTERNAL));
#undef THIS

#define THIS struct standalone
LOCAL_TYPE(standalone, "Single",
	ENUM(rerun, "RestartPolicy", 1, OMIT, rerun),
	U64(reruns_max, "MaximumRetryCount", 2, OMIT),
	BOOL(auto_remove, "AutoRemove", 3, OMIT),
	BOOL(stdin_once, "StdinOnce", 4, OMIT),
	BOOL(lingers, "Lingers", 5, OMIT),
	STRING(network, "Network", 6, OMIT),
	BOOL(lingers_if_rejected, "LingersIfRejected", 7, INTERNAL),
	BOOL(for_run, "ForRun", 8, INTERNAL));
#undef THIS

#define THIS struct task
TYPE(task, "Task",
	EMBED(head, "head", 1, object, object_head_type),
	STRING(name, "Name", 2, OMIT),
	KVS(labels, "Labels", 3, 0),
	STRUCT(spec, "Spec", 4, 0, task_spec),
	STRING(service_id, "ServiceID", 5, OMIT),
	U64(slot, "Slot", 6, OMIT),
	STRING(node_id, "NodeID", 7, OMIT),
	STRUCT(status, "Status", 8, 0, task_status),
	ENUM(desired_state, "DesiredState", 9, OMIT, task_state),
	LIST(networks, "NetworksAttachments", 16, OMIT, network_attachment),
	LIST(volumes, "Volumes", 10, FIELD_NULL, volume_attachment),
	U64(spec_version, "SpecVersion", 11, INTERNAL),
	STRING(service_name, "ServiceName", 12, INTERNAL),
	KVS(service_labels, "ServiceLabels", 13, INTERNAL),
	PTR(endpoint, "Endpoint", 14, INTERNAL, endpoint_spec),
	PTR(log_driver, "LogDriver", 15, INTERNAL, driver),
	BOOL(is_restart, "IsRestart", 17, INTERNAL),
	I64(running_at, "RunningAt", 18, INTERNAL),
	I64(restart_delay_ns, "RestartDelay", 19, INTERNAL),
	I64(routed_at, "RoutedAt", 181, INTERNAL),
	I64(refreshed_at, "RefreshedAt", 109, INTERNAL),
	BOOL(took_turn, "TookTurn", 20, INTERNAL),
	BOOL(update_failed, "UpdateFailed", 21, INTERNAL),
	PTR(job_iteration, "JobIteration", 22, OMIT, version),
	LIST(generic, "GenericResources", 23, OMIT, generic_resource),
	PTR(standalone, "Single", 24, OMIT, standalone),
	LIST(holds, "Holds", 30, INTERNAL, hold),
	BOOL(stands_by, "StandsBy", 50, INTERNAL),
	BOOL(is_ahead, "IsAhead", 51, INTERNAL),
	PTR(pin, "Pin", 52, INTERNAL, image_pin),
	BOOL(keeps_unnamed, "KeepsUnnamed", 90, INTERNAL),
	STRING(unnamed_key, "UnnamedKey", 95, INTERNAL),
	BOOL(has_implied_policy, "ImpliedPolicy", 190, INTERNAL),
	BOOL(follows_outage, "FollowsOutage", 96, INTERNAL),
	STRINGS(needs_unnamed, "NeedsUnnamed", 92, INTERNAL),
	I64(rescued_at, "RescuedAt", 160, INTERNAL),
	BOOL(follows_data, "FollowsData", 31, INTERNAL),
	STRING(origin, "Origin", 150, INTERNAL),
	U64(relieved, "Relieved", 32, INTERNAL),
	BOOL(relieves, "Relieves", 33, INTERNAL),
	BOOL(was_stopped, "Stopped", 91, OMIT),
	STRING(hostname, "Hostname", 93, INTERNAL),
	STRING(system, "System", 60, OMIT),
	STRING(owner_id, "OwnerID", 40, INTERNAL),
	OPT_I64(stop_timeout_ns, "StopTimeout", 140, INTERNAL));
#undef THIS

/* ---- node -------------------------------------------------------------- */

#define THIS struct node_spec
TYPE(node_spec, "NodeSpec",
	STRING(name, "Name", 1, OMIT),
	KVS(labels, "Labels", 2, 0),
	ENUM(role, "Role", 3, OMIT, node_role),
	ENUM(availability, "Availability", 4, OMIT, node_availability));
#undef THIS

#define THIS struct node_resources
LOCAL_TYPE(node_resources, "Resources",
	I64(nano_cpus, "NanoCPUs", 1, OMIT),
	I64(memory_bytes, "MemoryBytes", 2, OMIT),
	LIST(generic, "GenericResources", 3, OMIT, generic_resource));
#undef THIS

#define THIS struct plugin
LOCAL_TYPE(plugin, "Plugin",
	STRING(type, "Type", 1, OMIT),
	STRING(name, "Name", 2, OMIT));
#undef THIS

#define THIS struct engine_description
LOCAL_TYPE(engine_description, "Engine",
	STRING(version, "EngineVersion", 1, OMIT),
	KVS(labels, "Labels", 2, OMIT),
	LIST(plugins, "Plugins", 3, OMIT, plugin));
#undef THIS

#define THIS struct tls_info
TYPE(tls_info, "TLSInfo",
	STRING(trust_root, "TrustRoot", 1, OMIT),
	BYTES(issuer_subject, "CertIssuerSubject", 2, OMIT),
	BYTES(issuer_public_key, "CertIssuerPublicKey", 3, OMIT));
#undef THIS

#define THIS struct node_description
TYPE(node_description, "NodeDescription",
	STRING(hostname, "Hostname", 1, OMIT),
	STRUCT(platform, "Platform", 2, 0, platform),
	STRUCT(resources, "Resources", 3, 0, node_resources),
	STRUCT(engine, "Engine", 4, 0, engine_description),
	STRUCT(tls, "TLSInfo", 5, 0, tls_info),
	PTR(policy, "Allowed", 6, OMIT, host_policy),
	STRINGS(cdi_names, "CDIDevices", 7, OMIT));
#undef THIS

#define THIS struct node_status
LOCAL_TYPE(node_status, "NodeStatus",
	ENUM(state, "State", 1, OMIT, node_state),
	STRING(message, "Message", 2, OMIT),
	STRING(reason, "Reason", 120, INTERNAL),
	STRING(addr, "Addr", 3, OMIT),
	TIME(replaced_at, "ReplacedAt", 4, OMIT),
	ENUM(disk, "Disk", 5, OMIT, disk_level),
	ENUM(volumes_disk, "VolumesDisk", 6, OMIT, volumes_level));
#undef THIS

#define THIS struct manager_status
LOCAL_TYPE(manager_status, "ManagerStatus",
	BOOL(leader, "Leader", 1, OMIT),
	ENUM(reachability, "Reachability", 2, OMIT, reachability),
	STRING(addr, "Addr", 3, OMIT));
#undef THIS

#define THIS struct node_attachment
LOCAL_TYPE(node_attachment, "NodeAttachment",
	STRING(network_id, "NetworkID", 1, INTERNAL),
	STRING(addr, "Addr", 2, INTERNAL));
#undef THIS

#define THIS struct disk_space
LOCAL_TYPE(disk_space, "DiskSpace",
	U64(total_bytes, "TotalBytes", 1, 0),
	U64(used_bytes, "UsedBytes", 2, 0),
	U64(free_bytes, "FreeBytes", 3, 0),
	U64(total_inodes, "TotalInodes", 4, 0),
	U64(free_inodes, "FreeInodes", 5, 0));
#undef THIS

#define THIS struct node_usage
TYPE(node_usage, "NodeUsage",
	U64(cpu_permille, "CPUPermille", 1, 0),
	U64(memory_bytes, "MemoryBytes", 2, 0),
	U64(tasks, "Tasks", 3, 0),
	STRUCT(disk, "Disk", 4, 0, disk_space),
	BOOL(has_pool, "HasPool", 7, INTERNAL),
	STRUCT(volumes, "Volumes", 5, OMIT, disk_space),
	ENUM(volumes_level, "VolumesLevel", 6, OMIT, volumes_level));
#undef THIS

#define THIS struct left_slot
LOCAL_TYPE(left_slot, "LeftSlot",
	STRING(service_id, "ServiceID", 1, INTERNAL),
	U64(slot, "Slot", 2, INTERNAL));
#undef THIS

#define THIS struct node_object
TYPE(node, "Node",
	EMBED(head, "head", 1, object, object_head_type),
	STRUCT(spec, "Spec", 2, 0, node_spec),
	STRUCT(description, "Description", 3, 0, node_description),
	STRUCT(status, "Status", 4, 0, node_status),
	PTR(manager, "ManagerStatus", 5, OMIT, manager_status),
	ENUM(role, "Role", 6, INTERNAL, node_role),
	U64(raft_id, "RaftID", 7, INTERNAL),
	STRING(manager_addr, "ManagerAddr", 8, INTERNAL),
	U64(gossip_port, "GossipPort", 9, INTERNAL),
	U64(renew, "Renew", 10, INTERNAL),
	TIME(cert_expiry, "CertExpiry", 11, INTERNAL),
	TIME(down_since, "DownSince", 12, INTERNAL),
	LIST(attachments, "Attachments", 13, INTERNAL, node_attachment),
	STRING(data_addr, "DataAddr", 14, INTERNAL),
	U64(data_mtu, "DataMTU", 15, INTERNAL),
	STRINGS(used_subnets, "UsedSubnets", 16, INTERNAL),
	STRING(load_balancer, "LoadBalancer", 17, INTERNAL),
	U64(esp_epoch, "ESPEpoch", 18, INTERNAL),
	U64(spec_version, "SpecVersion", 19, INTERNAL),
	PTR(usage, "Usage", 20, OMIT, node_usage),
	BOOL(keeps_volumes, "KeepsVolumes", 30, OMIT),
	LIST(left, "Left", 31, INTERNAL, left_slot),
	BOOL(brings_back, "BringsBack", 32, OMIT),
	ENUM(maintenance, "Maintenance", 86, OMIT, node_maintenance),
	TIME(leaves_until, "LeavesUntil", 97, INTERNAL),
	LIST(failed_checks, "FailedChecks", 33, INTERNAL, check_verdict),
	BOOL(has_public_addr, "HasPublicAddr", 106, INTERNAL),
	STRING(upgraded_from, "UpgradedFrom", 34, OMIT));
#undef THIS
