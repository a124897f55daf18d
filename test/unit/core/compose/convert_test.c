/* convert_test.c - keys of compose files that are not in test/stacks, and the
 * fields that they become. */
#include "core/compose/compose.h"

#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/compose/check.h"
#include "test/t.h"

struct row {
	const char *name, *text;
	const char *want; /* a part of the stack's JSON, of a notice, or of the
			     message */
};

#define WEB "services:\n  web:\n    image: nginx\n    "

static int
read_file(void *ctx, const char *path, struct arena *a, struct bytes *ret,
	  struct err *e)
{
	const char *text = NULL;

	(void)ctx;
	if (str_eq(path, "/src/there"))
		text = "text";
	if (str_eq(path, ".env"))
		text = "TOKEN=no\nKEY=k0\n";
	if (text == NULL)
		return err_set(e, -ENOENT, "no such file");
	*ret = (struct bytes){ arena_dup(a, text, strlen(text)), strlen(text) };
	return 0;
}

/* Returns the code; all that is said and made is in b. */
static int
convert(const char *text, struct buf *b)
{
	static const char *const file = "f.yml";
	struct compose_input in = { .files = &file,
				    .file_count = 1,
				    .folder = "/src",
				    .home = "/home/me",
				    .stack = "s",
				    .read = read_file };
	struct strings notices = { 0 };
	struct err e = { 0 };
	struct stack stack;
	struct arena a;
	struct doc *d;
	int rc;

	arena_init(&a);
	in.env = kvs_with(&in.env, &a, "TOKEN", "t0");
	EQ(doc_read(file, text, strlen(text), &a, &d, &e), 0);
	(void)compose_check(d, &a, &notices, &e); /* e says why not */
	EQ_STR(e.msg, "");
	rc = compose_convert(&in, d, &a, &stack, &notices, &e);
	for (uint32_t i = 0; i < notices.count; i++)
		buf_printf(b, "%s\n", notices.v[i]);
	if (rc == 0)
		model_json_write(&stack_type, &stack, b);
	else
		buf_puts(b, e.msg);
	arena_fini(&a);
	return rc;
}

static void
convert_rows(const struct row *rows, size_t count, int want_rc)
{
	for (size_t i = 0; i < count; i++) {
		struct buf b = { 0 };

		T_ROW(rows[i].name);
		EQ(convert(rows[i].text, &b), want_rc);
		if (strstr(buf_cstr(&b), rows[i].want) == NULL)
			EQ_STR(buf_cstr(&b), rows[i].want);
		buf_fini(&b);
	}
}

T(keys_become_fields)
{
	static const struct row rows[] = {
		{ "groups and names",
		  WEB "group_add: [1, video]\n    dns: 1.1.1.1\n"
		      "    dns_search: [a, b]\n    dns_opt: [\"ndots:1\"]",
		  "\"Groups\":[\"1\",\"video\"],\"DNSConfig\":{"
		  "\"Nameservers\":[\"1.1.1.1\"],\"Search\":[\"a\",\"b\"],"
		  "\"Options\":[\"ndots:1\"]}" },
		{ "a port's address", WEB "ports: [\"[::1]:81:80\"]",
		  "\"HostIP\":\"::1\"}" },
		{ "all addresses, twice",
		  WEB "ports: [\"0.0.0.0:81:80\", \"[::]:81:80\"]",
		  "\"PublishedPort\":81,\"PublishMode\":\"ingress\"}]" },
		{ "all addresses, twice and apart",
		  WEB "ports: [\"0.0.0.0:81:80\", \"82:80\", \"[::]:81:80\"]",
		  "\"Ports\":[{\"Protocol\":\"tcp\",\"TargetPort\":80,"
		  "\"PublishedPort\":81,\"PublishMode\":\"ingress\"},"
		  "{\"Protocol\":\"tcp\",\"TargetPort\":80,"
		  "\"PublishedPort\":82," },
		{ "callers", WEB "ports: [{target: 80, x-allow: 10.0.0.0/8}]",
		  "\"Allow\":[\"10.0.0.0/8\"]" },
		{ "the host's network",
		  WEB "network_mode: host\n    ports: [\"80:80\"]",
		  "\"Networks\":[{\"Target\":\"host\"}]" },
		{ "a chain of followers",
		  WEB "network_mode: service:b\n"
		      "  b: {image: i, network_mode: \"container:vpn\"}\n"
		      "  c: {image: i, container_name: vpn}",
		  "[{\"Target\":\"none\",\"Service\":\"s_c\"}]" },
		{ "links", WEB "links: [db, \"db:sql\"]\n  db: {image: i}",
		  "\"Links\":{\"sql\":\"s_db\"}" },
		{ "a bridge's address for ports",
		  WEB
		  "ports: [\"80:80\"]\nnetworks: {default: {driver: bridge, "
		  "driver_opts: {com.docker.network.bridge.host_binding_ipv4: "
		  "127.0.0.1}}}",
		  "\"HostIP\":\"127.0.0.1\"" },
		{ "sysctls", WEB "sysctls: {net.core.somaxconn: 1024}",
		  "\"Sysctls\":{\"net.core.somaxconn\":\"1024\"}" },
		{ "hosts", WEB "extra_hosts: {six: [\"[::1]\"], db: 10.0.0.5}",
		  "\"Hosts\":[\"10.0.0.5 db\",\"::1 six\"]" },
		{ "capabilities",
		  WEB "cap_add: [sys_time, CAP_CHOWN]\n"
		      "    cap_drop: [chown, kill]",
		  "\"CapabilityAdd\":[\"CAP_CHOWN\",\"CAP_SYS_TIME\"],"
		  "\"CapabilityDrop\":[\"CAP_KILL\"]" },
		{ "security",
		  WEB "security_opt: [no-new-privileges, apparmor=unconfined]",
		  "\"AppArmor\":{\"Mode\":\"disabled\"},"
		  "\"NoNewPrivileges\":true" },
		{ "a tmpfs", WEB "tmpfs: [\"/run:size=64m,mode=1777\", /x]",
		  "\"Mounts\":[{\"Type\":\"tmpfs\",\"Target\":\"/run\","
		  "\"TmpfsOptions\":{\"SizeBytes\":67108864,\"Mode\":1023}},"
		  "{\"Type\":\"tmpfs\",\"Target\":\"/x\"}]" },
		{ "a platform", WEB "platform: linux/arm/v7",
		  "\"Platforms\":[{\"Architecture\":\"arm\",\"OS\":\"linux\"}"
		  "]" },
		{ "scale", WEB "scale: 3", "\"Replicated\":{\"Replicas\":3}" },
		{ "generic resources",
		  WEB "deploy: {resources: {reservations: {generic_resources: "
		      "[{discrete_resource_spec: {kind: gpu, value: 2}}]}}}",
		  "\"GenericResources\":[{\"DiscreteResourceSpec\":{"
		  "\"Kind\":\"gpu\",\"Value\":2}}]" },
		{ "an empty update",
		  WEB "deploy: {update_config: {}, rollback_config: {delay: "
		      "1s}}",
		  "\"UpdateConfig\":{\"Parallelism\":1,\"MaxFailureRatio\":0,"
		  "\"Order\":\"\"},\"RollbackConfig\":{\"Parallelism\":1,"
		  "\"Delay\":1000000000," },
		{ "a bind mount",
		  WEB "volumes: [{type: bind, source: ~/a/../b, target: /b, "
		      "bind: {propagation: shared, create_host_path: true, "
		      "recursive: disabled}}]",
		  "{\"Type\":\"bind\",\"Source\":\"/home/me/b\","
		  "\"Target\":\"/b\",\"BindOptions\":{\"Propagation\":"
		  "\"shared\",\"NonRecursive\":true,"
		  "\"CreateMountpoint\":true}}" },
		{ "a subnet",
		  WEB "networks: [n]\nnetworks: {n: {ipam: {options: {a: b}, "
		      "config: [{subnet: 10.1.0.0/16, ip_range: 10.1.2.0/24, "
		      "gateway: 10.1.0.1, aux_addresses: {r: 10.1.0.2}}]}}}",
		  "\"IPAM\":{\"Options\":{\"a\":\"b\"},\"Config\":[{\"Subnet\":"
		  "\"10.1.0.0/16\",\"IPRange\":\"10.1.2.0/24\",\"Gateway\":"
		  "\"10.1.0.1\",\"AuxiliaryAddresses\":{\"r\":\"10.1.0.2\"}}"
		  "]" },
		{ "a network's options",
		  WEB "networks: {default: {driver_opts: {a: b}}}",
		  "{\"Target\":\"s_default\",\"Aliases\":[\"web\"],"
		  "\"DriverOpts\":{\"a\":\"b\"}}" },
		{ "a secret from a variable",
		  WEB "secrets: [k]\nsecrets: {k: {environment: TOKEN, "
		      "template_driver: golang}}",
		  "\"Secrets\":[{\"Name\":\"s_k\",\"Labels\":{"
		  "\"com.docker.stack.namespace\":\"s\"},\"Data\":\"dDA=\","
		  "\"Templating\":{\"Name\":\"golang\"}}]" },
		{ "a secret from .env",
		  WEB "\nsecrets: {k: {environment: KEY}}",
		  "\"Data\":\"azA=\"" },
		{ "a config in the file",
		  WEB "configs: [k]\nconfigs: {k: {content: text}}",
		  "\"Data\":\"dGV4dA==\"" },
		{ "a secret from a file", WEB "\nsecrets: {k: {file: ./there}}",
		  "\"Data\":\"dGV4dA==\"" },
	};

	convert_rows(rows, ARRAY_LEN(rows), 0);
}

T(dependencies_with_conditions_become_a_label)
{
	static const struct row rows[] = {
		{ "a list has none", WEB "depends_on: [db]",
		  "\"Labels\":{\"com.docker.stack.image\":\"nginx\"," },
		{ "a map",
		  WEB "depends_on: {db: {condition: service_healthy}, a: , "
		      "gone: {required: false}}\n"
		      "  db: {image: x}\n  a: {image: x}",
		  "\"com.docker.compose.depends_on\":"
		  "\"a:service_started:false,db:service_healthy:false\"" },
	};

	convert_rows(rows, ARRAY_LEN(rows), 0);
}

#define AT "f.yml:4: services.web"

T(a_refusal_says_what_to_write)
{
	static const struct row rows[] = {
		{ "no services", "name: x", "f.yml:1: there are no services" },
		{ "no image", "services:\n  web:\n    user: me\n",
		  "f.yml:2: services.web: no image: set \"image\" or "
		  "\"build\"" },
		{ "an image", "services: {web: {image: \"A b\"}}",
		  "services.web.image: " },
		{ "a port", WEB "ports: [\"80:http\"]",
		  AT ".ports: \"80:http\" is not a valid port: " },
		{ "a port's address", WEB "ports: [\"host:80:80\"]",
		  "invalid host address \"host\"" },
		{ "no callers", WEB "ports: [{target: 80, x-allow: []}]",
		  "\"x-allow\" is empty" },
		{ "a circle", WEB "network_mode: service:web",
		  AT
		  ".network_mode: the services share each other's networks" },
		{ "no owner", WEB "network_mode: container:x",
		  "\"x\" is not a service of this stack" },
		{ "ports of a follower",
		  WEB
		  "network_mode: service:b\n    ports: [80]\n  b: {image: i}",
		  "move \"ports\" to the service b" },
		{ "networks of a mode",
		  WEB "network_mode: none\n    networks: [default]",
		  "cannot be combined with \"networks\"" },
		{ "a link", WEB "links: [db]",
		  AT ".links: there is no service \"db\"" },
		{ "a name twice",
		  WEB "container_name: x\n  b: {image: i, container_name: x}",
		  "service web already has this name" },
		{ "a driver",
		  WEB "user: me\nnetworks: {default: {driver: macvlan}}",
		  "\"macvlan\" is not one of: overlay, bridge" },
		{ "a long port", WEB "ports: [{published: 80}]",
		  AT ".ports: \"target\" is missing" },
		{ "a word", WEB "deploy: {restart_policy: {condition: often}}",
		  ".condition: \"often\" is not one of: none, on-failure, "
		  "any" },
		{ "restart", WEB "restart: often",
		  AT ".restart: \"often\" is not one of: no, always, " },
		{ "replicas", WEB "deploy: {mode: global, replicas: 2}",
		  "a global service runs one task on each node" },
		{ "a volume", WEB "volumes: [\"data:/data\"]",
		  AT ".volumes: the top-level \"volumes\" has no \"data\"" },
		{ "a network", WEB "networks: [n]",
		  AT ".networks: the top-level \"networks\" has no \"n\"" },
		{ "options of another type",
		  WEB "volumes: [{type: tmpfs, target: /a, bind: {}}]",
		  " bind options cannot be used with a mount of type tmpfs" },
		{ "too many parts", WEB "volumes: [\"a:b:c:d\"]",
		  "\"a:b:c:d\" is not a valid mount: " },
		{ "an external one with contents",
		  WEB "\nsecrets: {k: {external: true, file: x}}",
		  "secrets.k: is external, so it cannot have \"file\" here" },
		{ "a file", WEB "\nsecrets: {k: {file: gone}}",
		  "secrets.k: /src/gone: no such file" },
		{ "no contents", WEB "\nsecrets: {k: }",
		  "secrets.k: has no content: set file, " },
		{ "a variable", WEB "\nsecrets: {k: {environment: GONE}}",
		  "secrets.k: the variable GONE is not set" },
		{ "a test that is off",
		  WEB "healthcheck: {test: a, disable: true}",
		  ".healthcheck.disable: it conflicts with \"test\": remove "
		  "one of them" },
		{ "a test without CMD", WEB "healthcheck: {test: [curl, a]}",
		  ".test: the list begins with \"curl\": put CMD before it" },
		{ "a target", WEB "volumes: [data]",
		  AT ".volumes: \"data\" is not an absolute path in the "
		     "container: write SOURCE:/TARGET" },
		{ "a constraint",
		  WEB "deploy: {placement: {constraints: node.role=manager}}",
		  ".constraints: \"node.role=manager\" is not a valid "
		  "constraint, such as node.role == manager" },
		{ "a dependency", WEB "depends_on: {db: }",
		  AT ".depends_on.db: no such service" },
		{ "a condition", WEB "depends_on: {web: {condition: up}}",
		  "\"up\" is not one of: service_started, " },
	};

	convert_rows(rows, ARRAY_LEN(rows), -EINVAL);
}

/* The table of keys names fields as texts: a wrong one would end the program.
 */
T(the_field_of_every_key_exists)
{
	static char text[16384];
	FILE *f = fopen("test/fuzz/seeds/compose_fuzz/every_key", "re");
	struct buf b = { 0 };
	size_t len;

	OK(f != NULL);
	len = fread(text, 1, sizeof(text) - 1, f);
	fclose(f);
	OK(len > 0 && len < sizeof(text) - 1);
	EQ_STR(convert(text, &b) < 0 ? buf_cstr(&b) : "", "");
	OK(strstr(buf_cstr(&b), "\"FailureAction\":\"pause\"") != NULL);
	buf_fini(&b);
}

T(devices_and_limits_become_fields)
{
	static const struct row rows[] = {
		{ "the later device",
		  WEB "devices: [\"/dev/a:/dev/x\", {source: /dev/b, targ"
		      "et: /dev/x}]",
		  "\"Devices\":[{\"PathOnHost\":\"/dev/b\",\"PathInContain"
		  "er\":\"/dev/x\",\"CgroupPermissions\":\"rwm\"}]" },
		{ "colons in a source",
		  WEB "devices: [\"/dev/pci-0:1.0:/dev/x:r\"]",
		  "\"/dev/pci-0:1.0\",\"PathInContainer\":\"/dev/x\",\"Cgr"
		  "oupPermissions\":\"r\"" },
		{ "all GPUs", WEB "gpus: all",
		  "[{\"Driver\":\"\",\"Count\":-1}]" },
		{ "no count",
		  WEB "deploy: {resources: {reservations: {devices: [{c"
		      "apabilities: [gpu]}]}}}",
		  "\"Count\":-1" },
		{ "a runtime",
		  WEB "runtime: nvidia\n    environment: [\"NVIDIA_VISIBL"
		      "E_DEVICES=0,2\"]",
		  "\"DeviceIDs\":[\"0\",\"2\"]" },
		{ "defaults",
		  WEB "privileged: false\n    ipc: shareable\n    mem_lim"
		      "it: 0",
		  "}},\"Resources\":{}" },
		{ "limits",
		  WEB "cpus: 0.5\n    mem_limit: 8m\n    memswap_limit: 9"
		      "m\n    pids_limit: -1",
		  "{\"NanoCPUs\":500000000,\"MemoryBytes\":8388608,\"Pid"
		  "s\":-1},\"SwapBytes\":1048576" },
		{ "a disk",
		  WEB "blkio_config: {device_read_bps: [{path: /dev/a, "
		      "rate: 1kb}]}",
		  "\"BlkioDeviceReadBps\":[{\"Path\":\"/dev/a\",\"Rate\":10"
		  "24}]" },
	};
	static const struct row wrong[] = {
		{ "two limits",
		  WEB "cpus: 1\n    deploy: {resources: {limits: {cpus: "
		      "2}}}",
		  "f.yml:4: services.web.cpus: deploy.resources has a "
		  "different" },
		{ "swap alone", WEB "memswap_limit: 1g", "set a mem_limit" },
		{ "a relative device", WEB "devices: [ttyUSB0]",
		  "invalid device \"ttyUSB0\"" },
		{ "a rule", WEB "device_cgroup_rules: [c 1 rw]",
		  "invalid device rule" },
		{ "count and IDs", WEB "gpus: [{count: 1, device_ids: [0]}]",
		  "a count or IDs" },
		{ "a runtime", WEB "runtime: runsc",
		  "cannot choose the runtime" },
		{ "a cpuset", WEB "cpuset: 3-1", "invalid cpuset" },
	};

	convert_rows(rows, ARRAY_LEN(rows), 0);
	convert_rows(wrong, ARRAY_LEN(wrong), -EINVAL);
}
