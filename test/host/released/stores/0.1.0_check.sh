#!/bin/bash
# 0.1.0_check.sh [SWARM] - opens state directories that release 0.1.0
# wrote (store format 2) and compares them with what that release reported.
#
# 0.1.0.tar.xz was created with that release. manager/ is the state
# directory of a manager in a cluster that used nearly every flag. locked/
# belongs to a manager with autolock. expected/ has that release's output. The
# keys in it belong to clusters created only for this test. The images' layers
# contain no binaries: busybox is copied from this machine.
set -u
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/../host.sh"

tar -xJf "$released/stores/0.1.0.tar.xz"
cp /run/busybox manager/images/layers/*/bin/
hostname store-today

start() { # NAME HOSTNAME - starts a daemon with that state directory
	export SWARM_HOST=unix:///run/$1/swarm.sock
	mkdir "/run/$1"
	swarm daemon --root "$PWD/$1" --run "/run/$1" --hostname "store-$2" \
		</dev/null >"/run/$1/log" 2>&1 &
	eventually swarm info
}

services() {
	swarm service ls --format \
		'{{.Name}} {{.Mode}} {{.Replicas}} {{.Image}} {{.Ports}}' | sort
}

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
eventually swarm node ls
soon 'service ls' "$(cat expected/services.txt)" services
for f in expected/service-*.json; do
	name=$(basename "$f" .json)
	same "$name" "$(jq -S 'del(.[0].UpdateStatus)' "$f")" \
		service "${name#service-}"
done
for f in expected/network-*.json; do
	name=$(basename "$f" .json)
	same "$name" "$(jq -S . "$f")" network "${name#network-}"
done
same 'the node' "$(jq -S . expected/node.json)" node
same 'the cluster and its tokens' "$(jq -S . expected/swarm.json)" cluster
same 'the images' "$(cat expected/images.txt)" images
soon 'the volume has a line for each start' 2 starts
same 'rollback' web swarm service rollback --detach web
same 'the colour it had before' '[COLOR=red ME={{.Task.Slot}}]' \
	swarm service inspect --format '{{.Spec.TaskTemplate.ContainerSpec.Env}}' web

start locked locked
same 'it is locked' locked \
	swarm info --format '{{.Swarm.LocalNodeState}}'
input=$(cat expected/unlock-key) says 0 '' swarm unlock
eventually swarm node ls
same 'the service behind the lock' 's1 map[a:b]' \
	swarm service inspect --format '{{.Spec.Name}} {{.Spec.Labels}}' s1
finish
