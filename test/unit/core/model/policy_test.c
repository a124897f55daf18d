/* policy_test.c - which containers a host takes. */
#include "core/model/host/policy.h"

#include <string.h>

#include "core/model/objects.h"
#include "test/t.h"

#define HOST(members) "{\"HostConfig\":{" members "}}"
#define DEVICE(path) HOST("\"Devices\":[{\"PathOnHost\":\"" path "\"}]")
#define GPUS(members) HOST("\"DeviceRequests\":[{" members "}]")
#define BIND(path) "{\"Mounts\":[{\"Type\":\"bind\",\"Source\":\"" path "\"}]}"
#define ALLOWED(key, value) "{\"Allowed\":{\"" key "\":[\"" value "\"]}}"
#define UNPRIVILEGED "{\"Allowed\":{\"NoPrivileged\":true}}"
#define ONE_GPU                                                                \
	"{\"CDIDevices\":[\"amd.com/gpu=0\"],\"Resources\":{"                  \
	"\"GenericResources\":[{\"NamedResourceSpec\":{\"Kind\":"              \
	"\"amd.com/gpu\",\"Value\":\"0\"}}]}}"
#define FORBIDS(flag, what) "the daemon's --allow-" flag " forbids " what

static const struct {
	const char *node, *container, *want;
} rows[] = {
	{ "{}", HOST("\"Privileged\":true"), "" },
	{ UNPRIVILEGED, HOST("\"Privileged\":true"),
	  FORBIDS("privileged", "privileged containers") },
	{ UNPRIVILEGED, "{\"CapabilityAdd\":[\"sys_admin\"]}",
	  FORBIDS("privileged", "the capability CAP_SYS_ADMIN") },
	{ UNPRIVILEGED, "{\"CapabilityAdd\":[\"NET_ADMIN\"]}", "" },
	{ UNPRIVILEGED, "{\"Privileges\":{\"Seccomp\":{\"Mode\":\"custom\"}}}",
	  FORBIDS("privileged",
		  "containers without the default seccomp profile") },
	{ ALLOWED("Capabilities", "none"),
	  "{\"CapabilityAdd\":[\"NET_ADMIN\"]}",
	  FORBIDS("capability", "CAP_NET_ADMIN") },
	{ ALLOWED("Namespaces", "ipc"), HOST("\"IpcMode\":\"host\""), "" },
	{ ALLOWED("Namespaces", "ipc"), HOST("\"PidMode\":\"host\""),
	  FORBIDS("namespace", "the host's pid namespace") },
	{ ALLOWED("Devices", "/dev/tty*B?"), DEVICE("/dev/ttyUSB0"), "" },
	{ ALLOWED("Devices", "/dev/dri"), DEVICE("/dev/dri/card0"), "" },
	{ ALLOWED("Devices", "/dev/dri"), DEVICE("/dev/drive"),
	  FORBIDS("device", "/dev/drive") },
	{ ALLOWED("Devices", "/dev/dri/*"), DEVICE("/dev/dri/../sda"),
	  FORBIDS("device", "/dev/sda") },
	{ ALLOWED("Devices", "c 188:*"),
	  HOST("\"DeviceCgroupRules\":[\"c 188:1 rw\"]"), "" },
	{ ALLOWED("Devices", "c 188:*"),
	  HOST("\"DeviceCgroupRules\":[\"c *:* rw\"]"),
	  FORBIDS("device", "the rule \"c *:*\"") },
	{ ALLOWED("Binds", "/srv"), BIND("/srv/a"), "" },
	{ ALLOWED("Binds", "/srv"), BIND("/srv2"), FORBIDS("bind", "/srv2") },
	{ ALLOWED("Binds", "/srv"), BIND("/srv/../etc"),
	  FORBIDS("bind", "/etc") },
	{ ALLOWED("Binds", "none"), BIND("/run/swarm/overview.sock"), "" },
	{ "{}", GPUS("\"Count\":-1"), "no CDI file describes a GPU" },
	{ ONE_GPU, GPUS("\"Count\":-1"), "" },
	{ ONE_GPU, GPUS("\"Count\":2"), "fewer than 2 GPUs are available" },
	{ ONE_GPU, GPUS("\"Driver\":\"nvidia\",\"Count\":1"),
	  "no CDI file describes a GPU of nvidia" },
	{ ONE_GPU, GPUS("\"Driver\":\"amd\",\"DeviceIDs\":[\"0\"]"), "" },
	{ ONE_GPU, GPUS("\"DeviceIDs\":[\"1\"]"),
	  "no CDI file describes GPU 1" },
	{ ONE_GPU, DEVICE("amd.com/gpu=1"),
	  "no CDI file describes amd.com/gpu=1" },
};

T(a_host_refuses_what_it_forbids_or_lacks)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(arena_fini) struct arena a = { 0 };
		struct node_description d;
		struct container_spec c;
		const struct task_spec t = { .container = &c };
		struct err e = { 0 };

		T_ROW(rows[i].container);
		EQ(model_json_read(&node_description_type, rows[i].node,
				   strlen(rows[i].node), &a, &d, &e),
		   0);
		EQ(model_json_read(&container_spec_type, rows[i].container,
				   strlen(rows[i].container), &a, &c, &e),
		   0);
		OK(policy_matters(&t));
		EQ(policy_check(&t, &d, &e) == 0, rows[i].want[0] == '\0');
		EQ_STR(e.msg, rows[i].want);
	}
}
