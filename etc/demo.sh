#!/bin/sh
# demo.sh [play|check] - a cluster on this machine (make demo, as root).
#
# A host is a set of namespaces: a network with an address on one bridge, a
# name, a process tree, an /etc, a /run and a /var/lib of its own. All of them live
# in one more set of namespaces, and within sealed.sh, so that nothing of this
# machine is touched. When the script ends, whichever way, the kernel ends them
# all with it.
#
# The steps of the demo are in demo/tour.sh; it exits with 1 if one fails.
# "check" only tests whether the privileges suffice. "play" boots five hosts and
# starts a shell instead, with three commands:
# "on HOST COMMAND..." types a command there, "off HOST" takes its power away,
# "boot HOST" gives it back, and a daemon that was there starts again.
set -eu
here=$(cd "$(dirname "$0")/.." && pwd)
hosts='manager1 manager2 manager3 worker1 worker2'
net=10.77.0
swarm=${SWARM:-$here/swarm}
slow=${DEMO_SLOW:-1} # how much longer to wait for a build that checks itself

fail() {
	echo "demo: $*" >&2
	exit 1
}

# ---- outside: the namespaces around it all, and what they cannot end --------

# Cgroups are not in a namespace: those of the tasks in the run directory $1.
rm_cgroups() {
	for task in "$1"/tasks/*; do
		[ -e "$task" ] || continue
		find /sys/fs/cgroup -depth -type d \
			-path "*/swarm/${task##*/}*" -exec rmdir {} + \
			2>/dev/null || true
	done
}

# With cgroups v1, a frozen process does not even end by SIGKILL.
thaw() { # RUN
	for task in "$1"/tasks/*; do
		for state in /sys/fs/cgroup/freezer/swarm/"${task##*/}"*/freezer.state; do
			[ ! -e "$task" ] || [ ! -e "$state" ] ||
				echo THAWED 2>/dev/null >"$state" || true
		done
	done
}

ends() { # PID RUN... - the first process of a namespace ends after all others
	first=$1
	shift
	for run; do
		thaw "$run"
	done
	! kill -0 "$first" 2>/dev/null
}

clean_up() {
	for h in $hosts; do
		rm_cgroups "$dir/$h/run"
	done
	rm -rf "$dir"
	# What killed write trackers have left. Instances in use cannot be removed.
	unshare --mount sh -c 'mount -t tracefs none /sys/kernel/tracing &&
		rmdir /sys/kernel/tracing/instances/swarm-tracker-*' 2>/dev/null || true
	# Ours if no other swarm has a task: it is empty then.
	find /sys/fs/cgroup -mindepth 1 -maxdepth 2 -type d -name swarm \
		-exec rmdir {} + 2>/dev/null || true
}

# The first process inside ends all others with it, and only then itself.
end_all() {
	trap - EXIT HUP INT TERM
	if [ -s "$dir/pid" ]; then
		kill -9 "$(cat "$dir/pid")" 2>/dev/null || true
		until ends "$(cat "$dir/pid")" "$dir"/*/run; do
			sleep 0.03
		done
		wait "$inside" 2>/dev/null || true
	fi
	clean_up
}

fail_without() { # PRIVILEGE
	fail "$1. In a container, start it with: docker run --privileged -v /tmp ..."
}

# An ordinary container has root, but none of the rest.
check_privileges() {
	[ "$(id -u)" = 0 ] || fail "containers need root. Run: sudo make demo"
	unshare --mount --pid --fork mount --make-rprivate / 2>/dev/null ||
		fail_without "creating hosts needs the capability CAP_SYS_ADMIN"
	effective=$(sed -n 's/^CapEff:[[:space:]]*//p' /proc/self/status)
	[ $((0x$effective >> 12 & 1)) = 1 ] ||
		fail_without "connecting hosts needs the capability CAP_NET_ADMIN"
	findmnt -rn -t cgroup,cgroup2 -O rw | grep -q . ||
		fail_without "containers need write access to /sys/fs/cgroup"
	[ "$(stat -f -c %T "${TMPDIR:-/tmp}")" != overlayfs ] ||
		fail_without "containers cannot be stored on ${TMPDIR:-/tmp}, an overlay"
}

enter() {
	tools='unshare nsenter ip curl'
	[ "${1:-}" = play ] || tools="$tools busybox haproxy"
	for tool in $tools; do
		PATH=$PATH:/usr/sbin command -v "$tool" >/dev/null ||
			fail "$tool is missing: sudo make demo installs it"
	done
	dir=$(mktemp -d "${TMPDIR:-/tmp}/swarm-demo.XXXXXX")
	inside=
	trap end_all EXIT
	trap 'exit 129' HUP
	trap 'exit 143' TERM
	[ "${1:-}" = play ] || trap 'exit 130' INT
	exec 3<&0
	DEMO_INSIDE=$dir unshare --net --mount --pid --fork --kill-child \
		--propagation private "$0" "$@" <&3 &
	inside=$!
	rc=0
	wait $inside || rc=$?
	exit $rc
}

if [ "${DEMO_INSIDE:-}" = "" ]; then
	check_privileges
	[ "${1:-}" != check ] || exit 0
	[ -x "$swarm" ] || fail "no $swarm: type make first"
	[ -n "${SWARM_SEALED:-}" ] || exec "$here/etc/sealed.sh" "$0" "$@"
	enter "$@"
fi
dir=$DEMO_INSIDE

# ---- the hosts --------------------------------------------------------------

log=$dir/hosts.log
PATH=$dir/bin:$PATH
export PATH

address() {
	n=0
	for h in $hosts; do
		n=$((n + 1))
		[ "$h" != "$1" ] || echo $net.$n
	done
}

# What a host is born with; its first process, which ends with the power.
make_init() {
	cat >"$dir/init" <<-'END'
		#!/bin/sh
		read -r pid _ </proc/self/stat
		mount -t proc none /proc
		etc=$2/../etc/$1
		mkdir -p "$etc/upper" "$etc/work" "$etc/all"
		chmod 755 "$etc/upper"
		mount -t overlay none "$etc/all" \
			-o "lowerdir=/etc,upperdir=$etc/upper,workdir=$etc/work" || exit
		[ -e "$etc/upper/resolv.conf" ] ||
			echo "nameserver $3" >"$etc/all/resolv.conf"
		for file in $(findmnt -rno TARGET | grep ^/etc/); do
			mount --bind "$file" "$etc/all${file#/etc}"
		done
		mount --move "$etc/all" /etc
		mount -t tmpfs -o mode=755 none /run
		mount -t tmpfs -o mode=755 none /var/lib
		mkdir /run/swarm /var/lib/swarm
		mount --bind "$2/run" /run/swarm
		mount --bind "$2/lib" /var/lib/swarm
		hostname "$1"
		echo "$pid" >"$2/pid.new" && mv "$2/pid.new" "$2/pid"
		while :; do
			sleep 1000 &
			wait
		done
	END
}

boot() { # HOST
	mkdir -p "$dir/$1/run" "$dir/$1/lib"
	rm -f "$dir/$1/pid"
	unshare --net --mount --uts --pid --fork --kill-child \
		sh "$dir/init" "$1" "$dir/$1" "$net.254" </dev/null >>"$log" 2>&1 &
	wait_for 5 "$1 boots" test -s "$dir/$1/pid"
	pid=$(cat "$dir/$1/pid")
	ip link del "$1" 2>/dev/null || true # of a former life
	ip link add "$1" type veth peer name eth0 netns "$pid"
	ip link set "$1" master lan up
	on "$1" ip link set lo up
	on "$1" ip addr add "$(address "$1")/24" dev eth0
	on "$1" ip link set eth0 up
}

# Silence first, then death: nobody is told, as when the power goes. A host's
# /run and its cgroups do not outlive it.
power_off() { # HOST
	ip link set "$1" down
	pid=$(cat "$dir/$1/pid")
	kill -9 "$pid"
	wait_for 5 "$1 ends" ends "$pid" "$dir/$1/run"
	rm_cgroups "$dir/$1/run"
	rm -rf "$dir/$1/run" "$dir/$1/pid"
}

# As a host's services do at boot: a moment later, and only if the host has been
# in use and nobody else has started it.
start_daemon() { # HOST
	on "$1" setsid sh -c 'sleep 1
		[ -S /run/swarm/swarm.sock ] || [ -z "$(ls /var/lib/swarm)" ] ||
			exec swarm daemon >/run/swarm/daemon.log 2>&1' \
		</dev/null >>"$log" 2>&1 &
}

# This script cannot end before their tasks have, which may be frozen.
end_hosts() {
	for h in $hosts; do
		pid=$(cat "$dir/$h/pid" 2>/dev/null) || continue
		kill -9 "$pid" 2>/dev/null || true
		until ends "$pid" "$dir/$h/run"; do
			sleep 0.03
		done
	done
}

# Files, so that "play" has them, too. Outside of the hosts "swarm" would talk to
# the daemon of this machine, which is not what is meant.
make_commands() {
	mkdir "$dir/bin" "$dir/host-bin"
	ln -s "$swarm" "$dir/host-bin/swarm"
	cat >"$dir/bin/swarm" <<-END
		#!/bin/sh
		# On a host, after "env PATH=...", it is the command itself.
		[ "\$(readlink /proc/self/ns/net)" = "$(readlink /proc/self/ns/net)" ] ||
			exec "$swarm" "\$@"
		echo "swarm: say on which host: on manager1 swarm \$*" >&2
		exit 1
	END
	cat >"$dir/bin/on" <<-END
		#!/bin/sh
		host=\$1
		shift
		[ -s "$dir/\$host/pid" ] || {
			echo "no host \$host has power: boot \$host" >&2
			exit 1
		}
		PATH=$dir/host-bin:\$PATH
		export PATH
		exec nsenter -t "\$(cat $dir/\$host/pid)" -m -u -n -p -- \
			sh -c 'cd "\$0" 2>/dev/null; exec "\$@"' "\$PWD" "\$@"
	END
	for c in off boot; do
		printf '#!/bin/sh\nexec "%s" %s "$@"\n' "$here/etc/demo.sh" $c \
			>"$dir/bin/$c"
	done
	chmod +x "$dir"/bin/*
}

make_lan() {
	ip link set lo up
	# Without an address of its own, it would change it as hosts come and go.
	ip link add lan address 02:09:00:00:00:fe type bridge
	ip addr add $net.254/24 dev lan
	ip link set lan up
}

# ---- waiting ----------------------------------------------------------------

now_ms() {
	echo $(($(date +%s%N) / 1000000))
}

# wait_for SECONDS WHAT COMMAND... - until the command says yes.
wait_for() {
	end=$(($(now_ms) + $1 * 1000 * slow))
	what=$2
	shift 2
	until "$@" >/dev/null 2>&1; do
		[ "$(now_ms)" -lt $end ] || give_up "$what"
		sleep 0.03
	done
}

give_up() {
	printf '\n' >&2
	for h in $hosts; do
		[ -f "$dir/$h/run/daemon.log" ] || continue
		echo "--- the end of the log of $h:" >&2
		tail -n 8 "$dir/$h/run/daemon.log" >&2
	done
	fail "timed out while waiting until $1"
}

# ---- the commands -----------------------------------------------------------

play() {
	for h in $hosts; do
		boot "$h"
	done
	echo "Hosts: $hosts ($net.1 to .5)."
	echo "Type: on manager1 swarm init, off manager1, boot manager1"
	rc=0
	shell='sh'
	# For its history, and keys that move the cursor.
	[ ! -t 0 ] || ! command -v bash >/dev/null ||
		shell='bash --noprofile --norc'
	PS1='hosts# ' $shell || rc=$?
	exit $rc
}

has_power() { # HOST
	case " $hosts " in
	*" ${1:-none} "*) ;;
	*) fail "there is no host \"${1:-}\", but $hosts" ;;
	esac
	[ -s "$dir/$1/pid" ]
}

case ${1:-} in
off)
	has_power "${2:-}" || fail "$2 has no power"
	power_off "$2"
	exit
	;;
boot)
	! has_power "${2:-}" || fail "$2 has power: off $2 comes first"
	boot "$2"
	start_daemon "$2"
	exit
	;;
esac
read -r pid _ </proc/self/stat # as it is outside
echo "$pid" >"$dir/pid"
mount -t proc none /proc
mkdir "$dir/etc"
mount -t tmpfs none "$dir/etc" # what the hosts change in theirs
trap end_hosts EXIT
make_init
make_commands
make_lan
[ "${1:-}" != play ] || play
# shellcheck source=etc/demo/tour.sh
. "$here/etc/demo/tour.sh"
tour
