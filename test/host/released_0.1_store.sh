#!/bin/bash
# released_0.1_store.sh [SWARM] - opens state directories that release 0.1.0 wrote
# (store format 2) and compares their contents with what that release reported.
#
# released/0.1.0.tar.xz was created with that release. manager/ is the state
# directory of a manager in a cluster that used nearly every flag. locked/
# belongs to a manager with autolock. expected/ has that release's output. The
# keys in it belong to clusters created only for this test. The images' layers
# contain no binaries: busybox is copied from this machine.
set -u
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/released/host.sh"

tar -C "$DIR" -xJf "$released/0.1.0.tar.xz"
cp "$(command -v busybox)" "$DIR"/manager/images/layers/*/bin/
cd "$DIR" || exit 2
hostname store-today

# same WHAT FILE COMMAND... - the command's output is equal to the file.
same() {
	local what=$1 file=$2
	shift 2
	if ! "$@" 2>&1 | diff -u "$file" - >/run/diff; then
		bad=$((bad + 1))
		echo "not as it was: $what"
		head -20 /run/diff
	fi
}

# until_true SECONDS COMMAND...
until_true() {
	local end=$(($(date +%s) + $1))
	shift
	until "$@" >/dev/null 2>&1 || [ "$(date +%s)" -ge $end ]; do
		sleep 0.1
	done
}

start() { # NAME HOSTNAME - starts a daemon with that state directory
	export SWARM_HOST=unix:///run/$1/swarm.sock
	mkdir "/run/$1"
	swarm daemon --root "$PWD/$1" --run "/run/$1" --hostname "store-$2" \
		</dev/null >"/run/$1/log" 2>&1 &
	until_true 30 swarm info
}

services() {
	swarm service ls --format \
		'{{.Name}} {{.Mode}} {{.Replicas}} {{.Image}} {{.Ports}}' | sort
}
all_run() { services | cmp -s - expected/services.txt; }

service() { # NAME - without the state of its update, which may change
	swarm service inspect "$1" | jq -S 'del(.[0].UpdateStatus)'
}
network() {
	swarm network inspect --format '{{json .}}' "$1" |
		jq -S 'del(.Containers, .Peers, .Status, .Services)'
}
node() {
	swarm node inspect self |
		jq -S '.[0] | {ID, Spec, Hostname: .Description.Hostname}'
}
cluster() {
	curl -sS --unix-socket /run/manager/swarm.sock http://x/v1.50/swarm |
		jq -S 'del(.Version, .UpdatedAt)'
}
images() { # without the one that later releases have
	swarm image ls --format '{{.Repository}}:{{.Tag}} {{.ID}}' |
		grep -v '^swarm/ui:' | sort
}
starts() { find manager/volumes -name f -exec grep -c 'kept by' {} +; }

start manager today
until_true 30 swarm node ls
until_true 60 all_run
same 'service ls' expected/services.txt services
for f in expected/service-*.json; do
	name=$(basename "$f" .json)
	same "$name" <(jq -S 'del(.[0].UpdateStatus)' "$f") \
		service "${name#service-}"
done
for f in expected/network-*.json; do
	name=$(basename "$f" .json)
	same "$name" <(jq -S . "$f") network "${name#network-}"
done
same 'the node' <(jq -S . expected/node.json) node
same 'the cluster and its tokens' <(jq -S . expected/swarm.json) cluster
same 'the images' expected/images.txt images
same 'the volume has a line for each start' <(echo 2) starts
same 'rollback' <(echo web) swarm service rollback --detach web
same 'the colour it had before' <(echo '[COLOR=red ME={{.Task.Slot}}]') \
	swarm service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Env}}' web

start locked locked
same 'it is locked' <(echo locked) \
	swarm info --format '{{.Swarm.LocalNodeState}}'
swarm unlock <expected/unlock-key || bad=$((bad + 1))
until_true 30 swarm node ls
same 'the service behind the lock' <(echo 's1 map[a:b]') \
	swarm service inspect --format '{{.Spec.Name}} {{.Spec.Labels}}' s1
grep -hE ' (warn|error): ' /run/*/log | cut -d' ' -f2- | sort | uniq -c | head -5
echo "$bad not as it was"
[ $bad = 0 ]
