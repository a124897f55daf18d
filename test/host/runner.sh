#!/bin/sh
# runner.sh - tests the runner with real shims and each installed runtime, runc
# and crun. Needs root and busybox-static.
# usage: test/host/runner.sh [BUILD DIRECTORY]
set -eu
cd "$(dirname "$0")/../.."
build=${1:-build/gcc}
make -s B="$build" "$build/test/host/runner_test"
scratch=$(mktemp -d /tmp/swarm-runner.XXXXXX)
trap 'rm -rf "$scratch"' EXIT

root=$scratch/rootfs
mkdir -p "$root/bin" "$root/etc" "$root/data"
cp "$(command -v busybox)" "$root/bin/busybox"
for applet in cat echo grep head mount sh sleep tr tty yes; do
	ln -s busybox "$root/bin/$applet"
done
echo 'root:x:0:0:root:/root:/bin/sh' >"$root/etc/passwd"
echo 'root:x:0:' >"$root/etc/group"
echo hello >"$root/data/file"

failed=0 unified=/sys/fs/cgroup/unified
for name in runc crun; do
	if ! runtime=$(command -v "$name"); then
		echo "skipped runner.$name: [programs] $name is not installed"
		continue
	fi
	echo "# $name"
	# crun refuses a host with cgroups of both versions.
	hide=
	[ "$name" != crun ] || [ ! -d $unified ] || hide="mount -t tmpfs none $unified &&"
	unshare -m sh -c "$hide"' exec "$@"' sh \
		"$build/test/host/runner_test" "$root" "$runtime" "$scratch/$name" all ||
		failed=1
done
exit $failed
