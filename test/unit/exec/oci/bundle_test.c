/* bundle_test.c - compares parts of config.json with what Docker writes. */
#include "exec/oci/bundle.h"

#include "core/base/json.h"
#include "core/model/host/seccomp.h"
#include "exec/oci/caps.h"
#include "exec/oci/seccomp.h"
#include "test/t.h"

static struct container_spec spec;
static struct order order;
static struct bundle bundle;

static void
setup(void)
{
	static const char *argv[] = { "sh", "-c", "exit" };
	static uint32_t groups[] = { 0 };

	spec = (struct container_spec){ .image = "busybox" };
	order = (struct order){
		.task_id = "0123456789abcdefghijklmno",
		.spec = { .container = &spec },
	};
	bundle = (struct bundle){
		.order = &order,
		.argv = { argv, 3 },
		.user = { 0, 0, groups, 1, "/root" },
		.rootfs = "rootfs",
		.hostname = "web1",
		.netns = "/run/swarm/tasks/x/netns",
		.limits_swap = true,
		.files_max = 2097152,
	};
}

/* Checks that config.json contains this text. */
static void
has(const char *want)
{
	struct buf out = { 0 };

	bundle_write(&bundle, &out);
	if (strstr(buf_cstr(&out), want) == NULL)
		EQ_STR(buf_cstr(&out), want);
	buf_fini(&out);
}

static void
has_not(const char *text)
{
	struct buf out = { 0 };

	bundle_write(&bundle, &out);
	OK(strstr(buf_cstr(&out), text) == NULL);
	buf_fini(&out);
}

T(default_capabilities_are_dockers_and_none_is_inherited)
{
	struct strings none = { 0 };
	struct err e;

	setup();
	EQ(caps_compute(&none, &none, caps_possible(), &bundle.caps, &e), 0);
	has("\"capabilities\":{\"bounding\":[\"CAP_CHOWN\","
	    "\"CAP_DAC_OVERRIDE\",\"CAP_FSETID\",\"CAP_FOWNER\","
	    "\"CAP_MKNOD\",\"CAP_NET_RAW\",\"CAP_SETGID\",\"CAP_SETUID\","
	    "\"CAP_SETFCAP\",\"CAP_SETPCAP\",\"CAP_NET_BIND_SERVICE\","
	    "\"CAP_SYS_CHROOT\",\"CAP_KILL\",\"CAP_AUDIT_WRITE\"],"
	    "\"effective\":[");
	has_not("inheritable");
	has_not("ambient");
	bundle.user.uid = 1000; /* gets capabilities only from files */
	has_not("effective");
	has_not("permitted");
}

/* Also for health checks. */
T(profile_and_label_are_for_all_processes_of_a_task)
{
	struct buf out = { 0 };

	setup();
	has_not("apparmorProfile");
	has_not("selinuxLabel");
	has_not("mountLabel");
	bundle.selinux.process = "u:r:container_t:s0:c1,c2";
	bundle.selinux.file = "u:r:container_file_t:s0:c1,c2";
	has("\"selinuxLabel\":\"u:r:container_t:s0:c1,c2\"");
	has("\"mountLabel\":\"u:r:container_file_t:s0:c1,c2\"");
	bundle.apparmor = "swarm-default";
	has("\"noNewPrivileges\":false,\"apparmorProfile\":\"swarm-default\",");
	bundle_write_probe(&bundle, &out);
	OK(strstr(buf_cstr(&out), "\"apparmorProfile\":\"swarm-default\"") !=
	   NULL);
	OK(strstr(buf_cstr(&out), "\"selinuxLabel\":\"u:r:container_t:") !=
	   NULL);
	buf_fini(&out);
}

T(paths_are_masked_and_read_only_as_in_docker)
{
	setup();
	has("\"maskedPaths\":[\"/proc/asound\",\"/proc/acpi\","
	    "\"/proc/interrupts\",\"/proc/kcore\","
	    "\"/proc/keys\",\"/proc/latency_stats\",\"/proc/timer_list\","
	    "\"/proc/timer_stats\",\"/proc/sched_debug\",\"/proc/scsi\","
	    "\"/sys/firmware\",\"/sys/devices/virtual/powercap\"]");
	has("\"readonlyPaths\":[\"/proc/bus\",\"/proc/fs\",\"/proc/irq\","
	    "\"/proc/sys\",\"/proc/sysrq-trigger\"]");
}

T(all_but_six_devices_are_denied)
{
	setup();
	has("\"devices\":[{\"allow\":false,\"access\":\"rwm\"},"
	    "{\"allow\":true,\"type\":\"c\",\"major\":1,\"minor\":5,"
	    "\"access\":\"rwm\"},");
	has("{\"allow\":false,\"type\":\"c\",\"major\":10,\"minor\":229,"
	    "\"access\":\"rwm\"}]");
}

T(limits_become_cgroup_values)
{
	struct resource_limits l = { 500000000, 64 << 20, 50 };
	struct resource_requirements r = { .limits = &l };

	setup();
	has("\"memory\":{\"disableOOMKiller\":false},\"cpu\":{}}");
	order.spec.resources = &r;
	has("\"memory\":{\"limit\":67108864,\"swap\":134217728,"
	    "\"disableOOMKiller\":false},"
	    "\"cpu\":{\"quota\":50000,\"period\":100000},"
	    "\"pids\":{\"limit\":50}}");
	l.memory_bytes = INT64_MAX;
	has("\"swap\":9223372036854775807");
	bundle.limits_swap = false;
	has_not("\"swap\"");
}

T(limits_are_left_out_if_the_host_lacks_their_controller)
{
	struct resource_limits l = { 500000000, 64 << 20, 50 };
	struct resource_requirements r = { .limits = &l };

	setup();
	order.spec.resources = &r;
	bundle.missing.memory = true;
	has_not("\"memory\"");
	has("\"quota\":50000");
	has("\"pids\":{");
	bundle.missing.cpu = bundle.missing.pids = true;
	has_not("\"quota\"");
	has_not("\"pids\":{");
}

T(only_the_network_namespace_is_given)
{
	setup();
	has("\"cgroupsPath\":\"/swarm/0123456789abcdefghijklmno\","
	    "\"namespaces\":[{\"type\":\"mount\"},{\"type\":\"network\","
	    "\"path\":\"/run/swarm/tasks/x/netns\"},{\"type\":\"uts\"},"
	    "{\"type\":\"pid\"},{\"type\":\"ipc\"}]");
	order.cgroup_parent = "/swarm.slice/swarm";
	has("\"cgroupsPath\":\"/swarm.slice/swarm/0123456789");
	bundle.cgroup_v2 = true;
	has("{\"type\":\"ipc\"},{\"type\":\"cgroup\"}]");
	bundle.netns = NULL;
	has_not("\"type\":\"network\"");
	/* a container on the host's network must not change them */
	has("\"sysctl\":{}");
}

T(sysctls_of_the_service_take_precedence)
{
	struct kv own[] = { { "net.ipv4.ip_unprivileged_port_start", "99" } };

	setup();
	has("\"sysctl\":{\"net.ipv4.ip_unprivileged_port_start\":\"0\","
	    "\"net.ipv4.ping_group_range\":\"0 2147483647\"}");
	spec.sysctls = (struct kvs){ own, 1 };
	has("\"sysctl\":{\"net.ipv4.ip_unprivileged_port_start\":\"99\","
	    "\"net.ipv4.ping_group_range\":\"0 2147483647\"}");
}

T(processes_run_where_and_as_they_should)
{
	struct ulimit limits[] = { { "nofile", 100, 200 }, { "core", -1, -1 } };

	setup();
	has("\"process\":{\"terminal\":false,\"user\":{\"uid\":0,\"gid\":0,"
	    "\"additionalGids\":[0]}");
	has("\"cwd\":\"/\"");
	has("\"noNewPrivileges\":false,\"oomScoreAdj\":0,"
	    "\"args\":[\"sh\",\"-c\",\"exit\"]}");
	has("\"rlimits\":[{\"type\":\"RLIMIT_NOFILE\",\"hard\":2097152,"
	    "\"soft\":65536}]");
	bundle.files_max = 4096;
	has("\"hard\":4096,\"soft\":4096}]");
	order.image.working_dir = "/srv";
	has("\"cwd\":\"/srv\"");
	spec.dir = "/own";
	spec.oom_score_adj = -5;
	spec.ulimits.v = limits;
	spec.ulimits.count = 2;
	spec.read_only = true;
	has("\"cwd\":\"/own\"");
	has("\"oomScoreAdj\":-5");
	has("\"rlimits\":[{\"type\":\"RLIMIT_NOFILE\",\"hard\":200,"
	    "\"soft\":100},{\"type\":\"RLIMIT_CORE\","
	    "\"hard\":18446744073709551615,\"soft\":18446744073709551615}]");
	has("\"root\":{\"path\":\"rootfs\",\"readonly\":true}");
	has("\"hostname\":\"web1\"");
}

static void
env_is(const char *want)
{
	struct buf text = { 0 };
	struct strings env;
	struct arena a;

	arena_init(&a);
	env = bundle_env(&bundle, &a);
	for (uint32_t i = 0; i < env.count; i++)
		buf_printf(&text, "%s%s", i ? " " : "", env.v[i]);
	EQ_STR(buf_cstr(&text), want);
	buf_fini(&text);
	arena_fini(&a);
}

#define PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

T(the_environment_is_in_dockers_order)
{
	static const char *image[] = { "FOO=image", "LANG=C" };
	static const char *own[] = { "A=1", "FOO=own" };
	static const char *unset[] = { "HOSTNAME", "PATH=/bin", "HOME=/x" };

	setup();
	env_is(PATH " HOSTNAME=web1 HOME=/root");
	order.image.env = (struct strings){ image, 2 };
	spec.tty = true;
	env_is(PATH " HOSTNAME=web1 TERM=xterm FOO=image LANG=C HOME=/root");
	spec.env = (struct strings){ own, 2 };
	env_is(PATH " HOSTNAME=web1 TERM=xterm A=1 FOO=own LANG=C HOME=/root");
	spec.env = (struct strings){ unset, 3 };
	env_is("PATH=/bin TERM=xterm HOME=/x FOO=image LANG=C");
}

T(a_probe_is_the_process_without_arguments)
{
	struct buf out = { 0 };
	static const char end[] = "\"oomScoreAdj\":0,\"args\":";

	setup();
	spec.tty = true;
	bundle_write_probe(&bundle, &out);
	OK(strncmp(buf_cstr(&out), "{\"terminal\":false,\"user\":", 25) == 0);
	OK(out.len > sizeof(end) &&
	   strcmp(out.p + out.len - (sizeof(end) - 1), end) == 0);
	buf_fini(&out);
}

T(seccomp_allows_calls_by_capability)
{
#define ALLOWED "\"],\"action\":\"SCMP_ACT_ALLOW\""
#define REFUSED "\"],\"action\":\"SCMP_ACT_ERRNO\",\"errnoRet\":1"
#define IF(op, value)                                                          \
	",\"args\":[{\"index\":0,\"value\":" value ",\"op\":\"SCMP_CMP_" op    \
	"\"}]}"
	static const struct {
		uint64_t caps;
		const char *has;
	} rows[] = {
		{ 0, "{\"defaultAction\":\"SCMP_ACT_ERRNO\","
		     "\"defaultErrnoRet\":38," },
		{ 0, "\"clone3\"],\"action\":\"SCMP_ACT_ERRNO\","
		     "\"errnoRet\":38}" },
		{ 0, "[\"clone" ALLOWED IF("MASKED_EQ", "2114060288") },
		{ 0, "[\"clone" REFUSED ",\"args\":[{\"index\":0,\"value\":"
		     "268435456,\"valueTwo\":268435456," },
		{ 0, "\"unshare" REFUSED "}" },
		{ 0, "[\"chroot" REFUSED "}" },
		{ 0, "\"userfaultfd" REFUSED "}" },
		{ 0, "[\"socket" ALLOWED IF("LT", "12") },
		{ 0, "[\"socket" REFUSED IF("EQ", "38") },
		{ 0, "[\"socket" ALLOWED IF("EQ", "39") },
		{ 0, "[\"socket" REFUSED IF("EQ", "40") },
		{ UINT64_C(1) << 18, "[\"chroot" ALLOWED "}" },
		{ UINT64_C(1) << 21, "\"unshare" ALLOWED "}" },
		{ UINT64_C(1) << 21, "[\"clone\",\"clone3" ALLOWED "}" },
		{ UINT64_C(1) << 21, "[\"syslog" ALLOWED "}" },
		{ UINT64_C(1) << 34, "[\"syslog" ALLOWED "}" },
		{ ~UINT64_C(0), "\"io_uring_setup\"" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct buf out = { 0 };
		struct json w = { .out = &out };

		T_ROW(rows[i].has);
		seccomp_write(&w, rows[i].caps);
		OK(strstr(buf_cstr(&out), rows[i].has) != NULL);
		/* no name was too long for its buffer */
		OK(strstr(out.p, "\"\"") == NULL);
		buf_fini(&out);
	}
}

T(a_service_may_lower_or_raise_its_protection)
{
	struct seccomp_opts seccomp = { .mode = "unconfined" };
	struct privileges p = { .no_new_privileges = true };

	setup();
	spec.privileges = &p;
	has("\"noNewPrivileges\":true");
	has("\"seccomp\":{\"defaultAction\"");
	p.seccomp = &seccomp;
	has_not("\"seccomp\"");
}

/* The rules for other machines, capabilities and kernels are left out. */
T(an_own_seccomp_profile_is_converted)
{
	static const char text[] =
		"{\"defaultAction\":\"SCMP_ACT_ERRNO\",\"defaultErrnoRet\":1,"
		"\"archMap\":[{\"architecture\":\"SCMP_ARCH_S390X\"}],"
		"\"syscalls\":["
		"{\"names\":[\"read\",\"write\"],\"action\":\"SCMP_ACT_ALLOW\"}"
		","
		"{\"name\":\"chmod\",\"action\":\"SCMP_ACT_ERRNO\","
		"\"errnoRet\":5,\"args\":[{\"index\":1,\"value\":7,"
		"\"op\":\"SCMP_CMP_EQ\"}]},"
		"{\"names\":[\"mount\"],\"action\":\"SCMP_ACT_ALLOW\","
		"\"includes\":{\"caps\":[\"CAP_SYS_ADMIN\"]}},"
		"{\"names\":[\"chroot\"],\"action\":\"SCMP_ACT_ALLOW\","
		"\"excludes\":{\"caps\":[\"CAP_SYS_ADMIN\"]}},"
		"{\"names\":[\"s390\"],\"action\":\"SCMP_ACT_ALLOW\","
		"\"includes\":{\"arches\":[\"s390x\"]}},"
		"{\"names\":[\"ptrace\"],\"action\":\"SCMP_ACT_ALLOW\","
		"\"includes\":{\"minKernel\":\"4.8\"}},"
		"{\"names\":[\"later\"],\"action\":\"SCMP_ACT_ALLOW\","
		"\"includes\":{\"minKernel\":\"6.10\"}}]}";
	const struct bytes profile = { (const uint8_t *)text,
				       sizeof(text) - 1 };
	struct seccomp_profile own;
	struct arena a;
	struct err e = { 0 };

	setup();
	arena_init(&a);
	EQ(seccomp_profile_read(&profile, &a, &own, &e), 0);
	bundle.seccomp = &own;
	bundle.kernel = "6.9.1-amd64";
	has("\"seccomp\":{\"defaultAction\":\"SCMP_ACT_ERRNO\","
	    "\"defaultErrnoRet\":1,\"architectures\":[],\"syscalls\":["
	    "{\"names\":[\"read\",\"write\"],\"action\":\"SCMP_ACT_ALLOW\"},"
	    "{\"names\":[\"chmod\"],\"action\":\"SCMP_ACT_ERRNO\","
	    "\"errnoRet\":5,\"args\":[{\"index\":1,\"value\":7,"
	    "\"valueTwo\":0,\"op\":\"SCMP_CMP_EQ\"}]},"
	    "{\"names\":[\"chroot\"],\"action\":\"SCMP_ACT_ALLOW\"},"
	    "{\"names\":[\"ptrace\"],\"action\":\"SCMP_ACT_ALLOW\"}]}");
	bundle.caps = UINT64_C(1) << 21;
	has("{\"names\":[\"mount\"],");
	has_not("[\"chroot\"]");
	arena_fini(&a);
}

T(swap_is_limited_together_with_memory)
{
	struct resource_limits limits = { .memory_bytes = 1000 };
	struct resource_requirements q = { .limits = &limits };

	setup();
	order.spec.resources = &q;
	has("\"memory\":{\"limit\":1000,\"swap\":2000,");
	q.swap_bytes = (struct opt_i64){ true, 0 };
	has("\"memory\":{\"limit\":1000,\"swap\":1000,");
	q.swap_bytes.v = 500;
	q.memory_swappiness = (struct opt_i64){ true, 10 };
	has("\"memory\":{\"limit\":1000,\"swap\":1500,\"swappiness\":10,");
	q.swap_bytes.v = -1;
	has("\"memory\":{\"limit\":1000,\"swap\":-1,");
	bundle.cgroup_v2 = true;
	has_not("swappiness");
}
