/* wording.c - see wording.h. */
#include "core/compose/wording.h"

#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/compose/keys.h"
#include "core/protocol/stack.h"

#define TASK "TaskTemplate."
#define CONTAINER TASK "ContainerSpec."

/* The fields of the keys that convert*.c reads. keys.c has all others. */
static const struct kv read_keys[] = {
	{ CONTAINER "Env", "environment" },
	{ CONTAINER "Mounts", "volumes" },
	{ CONTAINER "Secrets", "secrets" },
	{ CONTAINER "Configs", "configs" },
	{ CONTAINER "Hosts", "extra_hosts" },
	{ CONTAINER "Ulimits", "ulimits" },
	{ CONTAINER "CapabilityAdd", "cap_add" },
	{ CONTAINER "CapabilityDrop", "cap_drop" },
	{ CONTAINER "Privileges", "security_opt" },
	{ CONTAINER "Healthcheck.Test", "healthcheck.test" },
	{ CONTAINER "HostConfig.Devices", "devices" },
	{ CONTAINER "Labels[" LABEL_CONTAINER_NAME "]", "container_name" },
	{ FIELD_FILES, "files" },
	{ TASK "Networks", "networks" },
	{ TASK "RestartPolicy.Condition", "restart" },
	{ "Mode.Replicated.Replicas", "deploy.replicas" },
	{ "Mode.ReplicatedJob.TotalCompletions", "deploy.replicas" },
	{ "EndpointSpec.Ports", "ports" },
	{ "EndpointSpec.Routes", "x-routes" },
	{ "Labels[" STACK_DEPENDS_LABEL "]", "depends_on" },
};

/* "ReadOnly" becomes "read_only". Text in brackets comes from the user, and is
 * left unchanged. */
static const char *
snake_case(const char *s, struct arena *a)
{
	char *ret = arena_alloc(a, 2 * strlen(s) + 1), *to = ret;
	bool is_users = false;

	for (; *s != '\0'; s++) {
		is_users = *s == '[' || (is_users && *s != ']');
		if (is_users || *s < 'A' || *s > 'Z') {
			*to++ = *s;
			continue;
		}
		if (to > ret && s[-1] >= 'a' && s[-1] <= 'z')
			*to++ = '_';
		*to++ = (char)(*s - 'A' + 'a');
	}
	return ret;
}

static const char *
bytes_text(uint64_t n, struct arena *a)
{
	const char *unit = "bkmg";

	for (; n != 0 && n % 1024 == 0 && unit[1] != '\0'; unit++)
		n /= 1024;
	return arena_printf(a, "%llu%c", (unsigned long long)n, *unit);
}

/* A member of a list comes as JSON, which may be cut. Returns "" if the name is
 * missing. */
static const char *
member_of(const char *json, const char *name, struct arena *a)
{
	const char *at = strstr(json, arena_printf(a, "\"%s\":", name));

	if (at == NULL)
		return "";
	at += strlen(name) + strlen("\"\":");
	return *at == '"' ? arena_strndup(a, at + 1, strcspn(at + 1, "\""))
			  : arena_strndup(a, at, strcspn(at, ",}"));
}

static const char *
record_text(const char *json, struct arena *a)
{
	static const char *const names[] = {
		"Source", "PublishedPort", "Host", "Soft", "Name", "Type"
	};

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (*member_of(json, names[i], a) != '\0')
			return member_of(json, names[i], a);
	return "set";
}

static const char *
value_text(const struct key *k, const char *s, struct arena *a)
{
	char text[TIME_TEXT_MAX];
	uint64_t n;

	if (k == NULL || !str_to_u64(str_or(s, ""), &n))
		return s;
	if (k->type == KEY_BYTES)
		return bytes_text(n, a);
	if (k->type == KEY_CPUS)
		return arena_printf(a, "%g", (double)n / 1e9);
	if (k->type == KEY_MODE)
		return arena_printf(a, "%#llo", (unsigned long long)n);
	duration_format((int64_t)n, text);
	return k->type == KEY_DURATION ? arena_strdup(a, text) : s;
}

/* rest is what follows a list's field: "[80].Protocol". */
static const char *
member_path(const char *key, const char *rest, const struct key **ret_key,
	    struct arena *a)
{
	const char *end = strstr(rest, "].");
	const char *below = arena_printf(a, "services.%s.", key);

	*ret_key = end != NULL ? key_of_field(below, end + 2) : NULL;
	if (*ret_key == NULL)
		return arena_printf(a, "%s%s", key, snake_case(rest, a));
	return arena_printf(a, "%s%.*s%s%s", key, (int)(end + 2 - rest), rest,
			    (*ret_key)->path + strlen(below),
			    snake_case(end + 2 + strlen((*ret_key)->to), a));
}

struct stack_field
wording_of(const struct stack_field *f, struct arena *a)
{
	const char *path = str_or(f->path, "");
	const struct key *k = key_of_field("services.", path);
	struct stack_field ret = { path, str_or(f->from, ""),
				   str_or(f->to, "") };

	if (str_eq(path, "Labels[" STACK_IMAGE_LABEL "]"))
		return (struct stack_field){ 0 };
	if (k != NULL)
		ret.path =
			arena_printf(a, "%s%s", k->path + strlen("services."),
				     snake_case(path + strlen(k->to), a));
	else if (str_starts(path, CONTAINER))
		ret.path = snake_case(path + strlen(CONTAINER), a);
	for (size_t i = 0; i < ARRAY_LEN(read_keys); i++)
		if (str_starts(path, read_keys[i].key))
			ret.path = member_path(read_keys[i].value,
					       path + strlen(read_keys[i].key),
					       &k, a);
	if (!wording_is_private(f)) {
		ret.from = *ret.from == '{' ? record_text(ret.from, a)
					    : value_text(k, ret.from, a);
		ret.to = *ret.to == '{' ? record_text(ret.to, a)
					: value_text(k, ret.to, a);
	}
	return ret;
}

/* The fields whose values are printed. All others may have a password, so a new
 * field is hidden until it is listed here. */
/* clang-format off */
static const char public_fields[] =
	" Address Aliases Allow AllowCluster AppArmor Architecture Attachable "
	"AuxiliaryAddresses BindOptions BlkioDeviceReadBps "
	"BlkioDeviceReadIOps BlkioDeviceWriteBps BlkioDeviceWriteIOps "
	"BlkioWeight BlkioWeightDevice CapabilityAdd CapabilityDrop Certs "
	"CgroupPermissions CgroupnsMode Compress Condition Config ConfigFrom "
	"ConfigID ConfigName ConfigOnly Configs Consistency Constraints "
	"ContainerID ContainerSpec Content Count CpuPeriod CpuQuota "
	"CpuShares CpusetCpus CpusetMems CreateMountpoint CredentialSpec "
	"DNSConfig Data Delay Deny DeviceCgroupRules DeviceIDs "
	"DeviceRequests Devices Dir Disable DiscreteResourceSpec Driver "
	"DriverConfig EnableIPv4 EnableIPv6 EndpointSpec ErrorPages "
	"FailureAction File Flags ForceUpdate GID Gateway GenericResources "
	"Global GlobalJob Groups Hard Healthcheck Host HostConfig HostIP "
	"Hostname Hosts IPAM IPRange Image Ingress Init Internal Interval "
	"IpcMode Isolation KeepPassword Kind Level Limits Links LogDriver "
	"MaxAttempts MaxBody MaxConcurrent MaxFailureRatio MaxReplicas "
	"MemoryBytes MemoryReservation MemorySwappiness MeshPort Mode "
	"Monitor Mounts Name NamedResourceSpec Nameservers NanoCPUs "
	"NetworkAttachmentSpec Networks NoCopy NoNewPrivileges NonRecursive "
	"OS OomKillDisable OomScoreAdj OpenStdin Order Parallelism Parcel "
	"Path PathInContainer PathOnHost PidMode Pids Placement Platforms "
	"Port Ports Preferences Privileged Privileges Profile Propagation "
	"Protocol ProxyProtocol PublishMode PublishedPort Rate RateLimit "
	"ReadOnly ReadOnlyForceRecursive ReadOnlyNonRecursive Redirect "
	"RedirectPath RedirectStatus Registry Replicas Replicated "
	"ReplicatedJob Reservations Resources RestartPolicy Retries Role "
	"RollbackConfig Routes Run Runtime SELinuxContext Scope Search "
	"Seccomp SecretID SecretName Secrets Seed Service SizeBytes Soft "
	"Source Spread SpreadDescriptor StartInterval StartPeriod State "
	"Sticky StopGracePeriod StopSignal Strip Subnet Subpath SwapBytes "
	"Sysctls TLS TTY Target TargetPort TaskTemplate Tasks Templating "
	"Timeout TmpfsOptions TotalCompletions Type UID UTSMode Ulimits "
	"UpdateConfig UpdateStatus User Users Value VirtualIP VolumeOptions "
	"Weight Window ";
/* clang-format on */

/* Our labels are settings, except for those that have a command. */
static bool
is_public_label(const char *key)
{
	return str_starts(key, "[com.docker.") ||
	       (str_starts(key, "[swarm.") && strstr(key, "before") == NULL &&
		strstr(key, "after") == NULL && strstr(key, "drill") == NULL);
}

/* A list whose order has changed comes whole. */
bool
wording_is_private(const struct stack_field *f)
{
	if (str_empty(f->from) && str_empty(f->to) &&
	    strchr(str_or(f->path, ""), '[') == NULL)
		return false; /* "3 more" */
	for (const char *at = str_or(f->path, ""); *at != '\0';) {
		const size_t len = strcspn(at, ".[");
		char name[64];

		snprintf(name, sizeof(name), " %.*s ", (int)len, at);
		if (str_eq(name, " Labels "))
			return !is_public_label(at + len);
		if (len > 0 && strstr(public_fields, name) == NULL)
			return true;
		at += len;
		if (*at == '[')
			at = strstr(at, "].") != NULL ? strstr(at, "].") + 1
						      : "";
		at += *at == '.';
	}
	return str_starts(str_or(f->to, ""), "[{");
}
