# 0.2.0_hosts.sh - the three hosts of 0.2.0.tar.xz, for the script that
# makes the archive and the test that opens it. Sourced after host.sh.
#
# shellcheck shell=bash disable=SC2034,SC2154 # variables of other files
root=/var/lib/today
mkdir -p kept $root /run/m /run/w /run/l
mount --bind kept $root
hostname store-today
ip netns add locked
ip -n locked link set lo up
ip netns add worker
ip link add eth0 type veth peer name eth0 netns worker
ip addr add 10.99.0.1/24 dev eth0
ip link set eth0 up
ip -n worker addr add 10.99.0.2/24 dev eth0
ip -n worker link set eth0 up
ip -n worker link set lo up
export SWARM_HOST=unix:///run/m/swarm.sock
# The images have an empty /bin/busybox. Each container mounts this machine's.
busybox=/run/busybox:/bin/busybox

worker() { swarm -H unix:///run/w/swarm.sock "$@"; }
locked() { swarm -H unix:///run/l/swarm.sock "$@"; }

# Starts the two registries that need a login, and then the daemons.
start_hosts() {
	python3 "$released/registry.py" $root/files/registry 5001 robot:of-the-cluster 2>/dev/null &
	python3 "$released/registry.py" $root/files/registry 5002 ann:of-one-service 2>/dev/null &
	eventually curl -s http://127.0.0.1:5001/v2/
	eventually curl -s http://127.0.0.1:5002/v2/
	swarm daemon --root $root/manager --run /run/m --hostname store-today \
		--node-generic-resource gpu=2 </dev/null >/run/m/log 2>&1 &
	manager_pid=$!
	nsenter --net=/run/netns/worker swarm daemon --root $root/worker --run /run/w \
		--hostname store-worker </dev/null >/run/w/log 2>&1 &
	worker_pid=$!
	nsenter --net=/run/netns/locked swarm daemon --root $root/locked --run /run/l \
		--hostname store-locked </dev/null >/run/l/log 2>&1 &
	locked_pid=$!
}
