/*
 * show_test.c - prints the environment that our containers see, to compare it
 * with Docker's (test/host/compare-docker.sh). Usage: show_test ROOTFS RUNTIME
 * SCRATCH plain|rich|tty|host [COMMAND]
 */
#include "test/host/runner_daemon.h"

static struct mount rich_mounts[] = {
	{ .type = MOUNT_BIND, .target = "/bnd" },
	{ .type = MOUNT_VOLUME, .source = "vol1", .target = "/data" },
	{ .type = MOUNT_VOLUME,
	  .source = "vol2",
	  .target = "/vro",
	  .read_only = true },
	{ .type = MOUNT_TMPFS, .target = "/t1" },
	{ .type = MOUNT_TMPFS, .target = "/t2" },
	{ .type = MOUNT_BIND, .target = "/bnd/x", .read_only = true },
};
static struct ulimit rich_limits[] = { { "nofile", 100, 200 } };
static struct tmpfs_options rich_tmpfs = { 1 << 20, .mode = 0700 };
static struct bind_options rich_bind = { .propagation = "private" };
static struct kv rich_sysctl[] = { { "net.core.somaxconn", "99" } };
static struct resource_limits rich_resources = {
	.memory_bytes = 64 << 20,
	.nano_cpus = 500000000,
	.pids = 50,
};
static struct resource_requirements rich_requirements = {
	.limits = &rich_resources,
};
static const char *rich_caps[] = { "SYS_PTRACE" };
static const char *rich_drops[] = { "NET_RAW" };
static const char *rich_dns[] = { "1.2.3.4" };
static const char *rich_search[] = { "foo.com" };
static const char *rich_options[] = { "ndots:3" };
static const char *rich_hosts[] = { "9.8.7.6 abc" };
static const char *rich_env[] = { "B=2", "FOO=over" };
static struct dns_config rich_dns_config = {
	.nameservers = { rich_dns, 1 },
	.search = { rich_search, 1 },
	.options = { rich_options, 1 },
};

static void
make_rich(struct container *c)
{
	static char data[PATH_MAX];

	snprintf(data, sizeof(data), "%s/../bind", rootfs);
	rich_mounts[0].source = rich_mounts[5].source = data;
	rich_mounts[4].tmpfs = &rich_tmpfs;
	rich_mounts[5].bind = &rich_bind;
	c->spec.mounts.v = rich_mounts;
	c->spec.mounts.count = 6;
	c->spec.ulimits.v = rich_limits;
	c->spec.ulimits.count = 1;
	c->spec.sysctls = (struct kvs){ rich_sysctl, 1 };
	c->spec.capability_add = (struct strings){ rich_caps, 1 };
	c->spec.capability_drop = (struct strings){ rich_drops, 1 };
	c->spec.dns = &rich_dns_config;
	c->spec.hosts = (struct strings){ rich_hosts, 1 };
	c->spec.env = (struct strings){ rich_env, 2 };
	c->spec.user = "app";
	c->spec.dir = "/newdir";
	c->spec.read_only = true;
	c->spec.oom_score_adj = 77;
	c->order.hostname = "hname";
	c->task.spec.resources = &rich_requirements;
}

static void
make(struct container *c, const char *kind)
{
	if (strcmp(kind, "rich") == 0)
		make_rich(c);
	c->spec.tty = strcmp(kind, "tty") == 0;
	if (strcmp(kind, "host") == 0)
		c->order.network = "host";
}

int
main(int argc, char **argv)
{
	int r = daemon_main(argc, argv);
	const char *command[] = { "sh", "-c", argc > 5 ? argv[5] : "env",
				  NULL };
	char path[PATH_MAX];
	struct buf log = { 0 };
	struct container c;
	struct err e;

	if (r >= 0)
		return r;
	snprintf(d.root, sizeof(d.root), "%s/root", scratch);
	snprintf(d.run, sizeof(d.run), "%s/run", scratch);
	daemon_start();
	container_setup(&c, command);
	make(&c, argv[4]);
	run_container(&c);
	wait_for(RUNNER_EXITED, c.id);
	OK(fs_path(path, sizeof(path), &e, "%s/tasks/%s/config.json", d.run,
		   c.id) == 0);
	log_of(&c, &log);
	fputs(buf_cstr(&log), stdout);
	buf_fini(&log);
	if (argc > 6) { /* also save the bundle's config.json */
		OK(fs_read(path, 1 << 20, &log, &e) == 0);
		OK(fs_write(argv[6], log.p, log.len, 0600, &e) == 0);
		buf_fini(&log);
	}
	remove_container(&c);
	daemon_end();
	return 0;
}
