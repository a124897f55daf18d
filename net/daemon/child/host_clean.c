/*
 * host_clean.c - "swarm host-clean" removes what the daemon leaves on this
 * host for the next daemon: networks, ended containers, the relay and the run
 * directory. Run after "swarm host-down" when the program is removed.
 */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "exec/runner/cleanup.h"
#include "exec/os/fs.h"
#include "exec/host/host.h"
#include "exec/runner/host_down.h"
#include "net/floating/floating.h"
#include "net/netlink/ethtool.h"
#include "net/egress/egress.h"
#include "net/overlay/overlay.h"
#include "net/relay/relay.h"
#include "net/daemon/child/child.h"
#include "net/daemon/child/volume_link.h"
#include "net/daemon/docker_socket.h"

#define NETWORKS_MS 10000

static void
ignore_report(void *ctx, const struct overlay_report *r)
{
	(void)ctx, (void)r;
}

/* No task is left, so there are no sockets to take over. */
static void
ignore_resolver(void *ctx, const char *task_id, int udp, int tcp)
{
	(void)ctx, (void)task_id, (void)udp, (void)tcp;
}

static int
remove_overlay(const char *run, const char *bridge, struct err *e)
{
	/* The load balancer disappears with its namespace, whichever it is. */
	const struct overlay_config config = {
		.run = run,
		.bridge = bridge,
		.lb = LB_NFT,
		.bad_drivers = ethtool_bad_drivers,
		.report = ignore_report,
		.resolver = ignore_resolver,
	};
	struct overlay *o;
	int r = overlay_open(&config, &o, e);

	if (r < 0)
		return r;
	overlay_want(o, &(struct overlay_wanted){ .generation = 1 });
	r = overlay_wait_empty(o, NETWORKS_MS, e);
	overlay_close(o);
	return r;
}

/* If it is a file system of its own, it stays, empty. */
static int
remove_run(const char *run, struct err *e)
{
	int r = fs_remove_tree(run, e);
	DIR *dir = r == -EBUSY ? opendir(run) : NULL;
	const struct dirent *d;

	if (dir == NULL)
		return r;
	for (r = 0; r == 0 && (d = readdir(dir)) != NULL;)
		if (strcmp(d->d_name, ".") != 0 && strcmp(d->d_name, "..") != 0)
			r = fs_remove_at(dirfd(dir), d->d_name, NULL);
	(void)closedir(dir);
	return r; /* e has the first failure */
}

static int
clean(const char *run, struct err *e)
{
	char bridge[EGRESS_NAME_MAX];
	const char *runtime = "";
	struct arena a = { 0 };
	struct err ignored;
	int r;

	if (host_down_daemon(run) > 0)
		return err_set(e, -EBUSY,
			       "a daemon is running: stop it with \"swarm "
			       "host-down\"");
	/* Without a runtime, its records are deleted as files. */
	(void)host_find_runtime(host_runtime_in_use(run), &a, &runtime,
				&ignored);
	r = cleanup_all(run, runtime, e);
	arena_fini(&a);
	volume_stop_tracker(run);
	egress_name(run, bridge);
	if (r == 0)
		r = relay_end(run, e);
	if (r == 0)
		r = remove_overlay(run, bridge, e);
	if (r == 0)
		r = egress_wipe(bridge, e);
	if (r == 0)
		r = floating_wipe(e);
	return r < 0 ? r : remove_run(run, e);
}

int
child_host_clean(int argc, char **argv)
{
	const char *run = HOST_DOWN_RUN;
	struct err e;

	if (argc == 3 && strcmp(argv[1], "--run") == 0)
		run = argv[2];
	else if (argc != 1) {
		fprintf(stderr, "usage: swarm host-clean [--run DIR]\n");
		return 2;
	}
	if (argc == 1)
		docker_socket_remove_command();
	if (clean(run, &e) == 0)
		return 0;
	fprintf(stderr, "swarm host-clean: %s\n", e.msg);
	return 1;
}
