/* dpkg.c - upgrades of a host that has swarm's Debian package. */
#include "net/daemon/upkeep/job.h"

#define LIMIT_MS 600000

/* The script gets the path as $1. */
static int
run_script(const char *script, const char *path, struct err *e)
{
	const char *const argv[] = {
		"/bin/sh", "-ec", script, "sh", path, NULL
	};
	owned(buf_fini) struct buf output = { 0 };

	return upkeep_run(argv, LIMIT_MS, &output, e);
}

bool
dpkg_owns(const char *path)
{
	struct err e;

	return run_script("dpkg-query -L swarm | grep -qxF \"$1\"", path, &e) ==
	       0;
}

bool
dpkg_has(const char *deb)
{
	static const char script[] =
		"has=$(dpkg-query -Wf '${db:Status-Status} ${Version}' swarm)\n"
		"[ \"$has\" = \"installed $(dpkg-deb -f \"$1\" Version)\" ]";
	struct err e;

	return run_script(script, deb, &e) == 0;
}

/* Listed files may be missing, as manual pages are on small systems. */
int
dpkg_repack(const char *deb, struct err *e)
{
	static const char script[] =
		"umask 022; d=$1.d; trap 'rm -rf \"$d\"' EXIT\n"
		"rm -rf \"$d\"; mkdir -p \"$d/DEBIAN\"\n"
		"dpkg-query -L swarm | while read -r f; do\n"
		"  [ ! -f \"$f\" ] || echo \"$f\"\n"
		"done | xargs -d '\\n' cp -a --parents -t \"$d\"\n"
		"for f in $(dpkg-query --control-list swarm); do\n"
		"  dpkg-query --control-show swarm $f >\"$d/DEBIAN/$f\"\n"
		"  case $f in p*) chmod 755 \"$d/DEBIAN/$f\"; esac\n"
		"done\n"
		"dpkg-query -s swarm | grep -Ev '^(Status|Config-Version):' "
		">\"$d/DEBIAN/control\"\n"
		"dpkg-deb -Znone -b \"$d\" \"$1\"; sync \"$1\"";
	const int r = run_script(script, deb, e);

	return r < 0 ? err_wrap(e, r, "cannot save the installed package") : 0;
}

/* dpkg exits with 2 while another program, such as a daily apt job, has its
 * lock. With the variable, the package does not restart the daemon. */
int
dpkg_install(const char *deb, struct err *e)
{
	static const char script[] =
		"export SWARM_UPGRADING=1 LC_ALL=C PATH=$PATH:/usr/sbin:/sbin\n"
		"unset NOTIFY_SOCKET\n"
		"for i in $(seq 300); do\n"
		"  out=$(dpkg -i \"$1\" 2>&1 >/dev/null) && exit\n"
		"  case $?$out in 2*' lock'*) sleep 1;; *) break; esac\n"
		"done\n"
		"echo \"$out\" | head -n 3; exit 1";
	const int r = run_script(script, deb, e);

	return r < 0 ? err_wrap(e, r, "dpkg cannot install the package") : 0;
}
