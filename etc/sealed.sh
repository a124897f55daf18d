#!/bin/sh
# sealed.sh [--if-possible] COMMAND... - runs a test, a benchmark or the demo so
# that it cannot change this machine's files, although it is root. It sees the
# programs read-only, an empty /run, and copies of the other system folders, which
# end with it. Only this tree, the user's cache and the folders for temporary files
# are the real ones. SWARM_SEALED tells the command that it need not call this.
#
# In most containers, root cannot mount. --if-possible then runs the command
# unsealed and without the privileges that test/has asks for. It is meant for tests
# that any user can run, which write only temporary files.
set -eu
read_only='/usr /boot /bin /sbin /lib /lib64'
copied='/var /root /home /opt /srv /mnt /media'
work=/run/sealed

if [ "$1" = --if-possible ]; then
	shift
	if [ -z "${SWARM_SEALED:-}" ] && [ "$(id -u)" = 0 ] &&
		! unshare --mount --propagation private true 2>/dev/null; then
		export SWARM_SEALED=1
		drop='setpriv --bounding-set -sys_admin,-net_admin'
		! $drop true 2>/dev/null || exec $drop "$@"
	fi
fi
if [ -n "${SWARM_SEALED:-}" ] || [ "$(id -u)" != 0 ]; then
	export SWARM_SEALED=1
	exec "$@"
elif [ "$1" != --inside ]; then
	exec unshare --mount --propagation private "$0" --inside "$@"
fi
shift
tree=$(cd "$(dirname "$0")/.." && pwd -P)
cache=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}
mkdir -p "$cache"

each_real() { # FUNCTION: is called with a folder, and a place to keep it
	n=0
	for folder in /var/tmp "${TMPDIR:-/tmp}" "$cache" "$tree"; do
		n=$((n + 1))
		[ ! -d "$folder" ] || "$1" "$folder" "$work/real$n"
	done
}
keep() { mkdir "$2" && mount -n --rbind "$1" "$2"; }
bring_back() { [ ! -d "$2" ] || mount -n --move "$2" "$1"; }

is_folder() { [ -d "$1" ] && [ ! -L "$1" ]; }
protect() { mount -n --rbind "$1" "$1" && mount -n -o remount,bind,ro "$1"; }
# Not every file system can lie below an overlay.
cover() {
	mkdir -p "$work$1/upper" "$work$1/work"
	chmod --reference="$1" "$work$1/upper"
	mount -n -t overlay none "$1" \
		-o "lowerdir=$1,upperdir=$work$1/upper,workdir=$work$1/work" ||
		protect "$1"
}

# It may be a link into /run.
resolvers=$(cat /etc/resolv.conf 2>/dev/null || true)
mount -n -t tmpfs -o mode=755 none /run
mkdir -m 700 $work
mkdir -m 1777 /run/lock
each_real keep
# A true copy, because tests put overlays on it, and those nest only twice.
cp -a /etc $work/etc
rm -f $work/etc/resolv.conf
echo "$resolvers" >$work/etc/resolv.conf
mount -n --bind $work/etc /etc
for folder in $read_only; do
	! is_folder "$folder" || protect "$folder"
done
for folder in $copied; do
	! is_folder "$folder" || cover "$folder"
done
each_real bring_back
cd "$PWD"
export SWARM_SEALED=1
exec "$@"
