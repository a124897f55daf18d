/* start_test.c - how the daemon is started, tested in a private mount
 * namespace. */
#include "net/cli/cluster/start.h"

#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "test/t.h"

static void
put(const char *path, const char *text, mode_t mode)
{
	FILE *f = fopen(path, "w");

	/* cppcheck-suppress deallocuse; closed last */
	OK(f != NULL && fputs(text, f) >= 0 && fclose(f) == 0);
	OK(chmod(path, mode) == 0);
}

static void
make_host(void)
{
	OK(unshare(CLONE_NEWNS) == 0);
	OK(mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0);
	OK(mount("none", "/run", "tmpfs", 0, NULL) == 0);
	OK(mount("none", "/etc", "tmpfs", 0, NULL) == 0);
	OK(setenv("PATH", "/run", 1) == 0);
}

/* systemd is running and has our unit, but cannot start it. */
static void
make_systemd(void)
{
	OK(mkdir("/run/systemd", 0755) == 0);
	OK(mkdir("/run/systemd/system", 0755) == 0);
	OK(mkdir("/etc/systemd", 0755) == 0);
	OK(mkdir("/etc/systemd/system", 0755) == 0);
	put("/etc/systemd/system/swarm.service", "", 0644);
	put("/run/systemctl", "#!/bin/sh\nexit 1\n", 0755);
}

T(no_daemon_is_started_if_systemd_fails)
{
	struct err e = { 0 };

	t_needs_root();
	make_host();
	make_systemd();
	EQ(start_daemon("unix:///run/swarm/swarm.sock", &e), -ECHILD);
	OK(strstr(e.msg, "systemctl status swarm") != NULL);
	OK(access("/run/swarm", F_OK) != 0);
}

/* Its script is asked, also while its daemon has not opened the socket yet. */
T(no_daemon_is_started_if_openrc_fails)
{
	struct err e = { 0 };

	t_needs_root();
	make_host();
	OK(mkdir("/run/openrc", 0755) == 0);
	put("/run/openrc/softlevel", "default\n", 0644);
	OK(mkdir("/etc/init.d", 0755) == 0);
	put("/etc/init.d/swarm", "", 0755);
	put("/run/rc-service", "#!/bin/sh\necho \"$@\" >/run/asked\nexit 1\n",
	    0755);
	EQ(start_daemon("unix:///run/swarm/swarm.sock", &e), -ECHILD);
	OK(strstr(e.msg, "rc-service swarm status") != NULL);
	OK(access("/run/asked", F_OK) == 0);
	OK(access("/run/swarm", F_OK) != 0);
}
