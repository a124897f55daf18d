# host.sh - sourced by the tests of released behaviour. Runs the calling script
# again on a separate host, in new namespaces without a route to the outside.
# Sets SWARM, the program to test, DIR, a directory that is removed at the end,
# and released, the directory of this file. Defines the functions of checks.sh.
#
# shellcheck shell=bash disable=SC2034 # the variables are used by others
SWARM=$(readlink -f "${1:-${SWARM:-./swarm}}")
[ -x "$SWARM" ] || {
	echo "no program $SWARM: type make first" >&2
	exit 2
}
released=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")

if [ "${RELEASED_DIR:-}" = "" ]; then
	RELEASED_DIR=$(mktemp -d "${TMPDIR:-/tmp}/swarm-released.XXXXXX")
	export RELEASED_DIR
	: >"$RELEASED_DIR/tasks"
	rc=0
	timeout -k 5 900 unshare --net --mount --pid --uts --fork --kill-child \
		--propagation private bash "$(readlink -f "$0")" "$SWARM" \
		"${@:2}" || rc=$?
	[ $rc != 124 ] || echo "not done after 900 seconds" >&2
	# Cgroups have no namespace here, so remove them.
	while read -r task; do
		find /sys/fs/cgroup -depth -type d -path "*/swarm*/$task*" \
			-exec rmdir {} + 2>/dev/null || true
	done <"$RELEASED_DIR/tasks"
	rm -rf "$RELEASED_DIR"
	exit $rc
fi

DIR=$RELEASED_DIR
trap 'ls /run/*/tasks 2>/dev/null | grep -xE "[0-9a-z]+" >"$DIR/tasks" || true' EXIT
trap 'exit 124' TERM
mount -t proc none /proc &&
	mount -t tmpfs -o mode=755 none /run &&
	mount -t tmpfs -o mode=755 none /var/lib &&
	cd "$DIR" || exit 2
hostname today
ip link set lo up
echo 'nameserver 127.0.0.1' >/run/resolv.conf # no server listens there
mount --bind /run/resolv.conf /etc/resolv.conf
mkdir /run/bin
ln -s "$SWARM" /run/bin/swarm
cp "$(command -v busybox)" /run/busybox
PATH=/run/bin:$PATH
unset SWARM_HOST SWARM_TOKEN DOCKER_HOST COMPOSE_PROFILES HTTP_PROXY \
	HTTPS_PROXY http_proxy https_proxy
export DOCKER_CONFIG=$DIR/docker
# shellcheck source=test/host/released/checks.sh
. "$released/checks.sh"
