#!/bin/bash
# 0.2.0_check.sh [SWARM] - opens the directories of three hosts that ran
# release 0.2.0, and checks that all they held is there and works.
# 0.2.0_make.sh says what that is. Fields, columns and images that a
# later release adds are ignored.
set -u
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/../host.sh"
# shellcheck source=test/host/released/stores/0.2.0_hosts.sh
. "$released/stores/0.2.0_hosts.sh"

cd $root || exit 2
tar --xattrs --xattrs-include='*' --numeric-owner --warning=no-timestamp \
	-xJf "$released/stores/0.2.0.tar.xz" || exit 2

quiet() { "$@" >/run/out 2>&1 || { echo "exit status $?"; tail -n 3 /run/out; }; }
page() { curl -sS -m 3 "http://10.99.0.1:$1/${2:-}"; }
logs() { timeout 120 swarm service logs --raw "$1" 2>&1 | sort "${@:2}"; }
run() { timeout 120 swarm run --rm -v "$busybox" "$@"; }
on_manager=(--on store-today)

# ---- they start as after a reboot, and find each other
start_hosts
soon 'the nodes' $'store-today Ready Leader\nstore-worker Ready ' \
	swarm node ls --format '{{.Hostname}} {{.Status}} {{.ManagerStatus}}' || finish
services() { swarm service ls --format '{{.Name}} {{.Mode}} {{.Replicas}} {{.Ports}}' | LC_ALL=C sort; }
soon 'the volume has a line for each start' $'start\nstart' cat manager/volumes/plain/_data/starts
soon 'service ls' "$(cat expected/services.txt)" services

# ---- every object: each value that the API showed is still there
compare() { # DAEMON PATH LINE
	curl -sS -m 120 -o /run/answer --unix-socket "/run/$1/swarm.sock" "http://localhost/v1.50$2" &&
		jq -r --slurpfile got /run/answer "$differences" <<<"$3"
}
while read -r daemon path line; do
	same "$path" '' compare "$daemon" "$path" "$line"
done < <(jq -r '"\(.daemon) \(.path) \(tojson)"' expected/answers.jsonl)

# ---- secrets and configs, as containers see them
soon 'a secret that was updated' second swarm exec keeps cat /run/secrets/password
same 'a config that was updated' colour=blue swarm exec keeps cat /settings
same 'a template' 'keeps ann second' swarm exec keeps cat /template
same 'a binary secret' '' bash -c 'swarm exec keeps cat /run/secrets/key.bin | cmp - expected/binary'
same 'its owner and mode' '1001 1002 440' swarm exec keeps stat -c '%u %g %a' /run/secrets/key.bin
soon 'a service that was rolled back keeps the former secret' first swarm exec back-again cat /run/secrets/password
same 'a secret of no service' 'used by nobody' run "${on_manager[@]}" --secret unused localhost/bb:1 cat /run/secrets/unused

# ---- services, their ports, names and logs
soon 'a pulled image, at a published port' 'from the registry' page 8080
soon 'the alias of a service' 'from the registry' run "${on_manager[@]}" --network back localhost/bb:1 wget -qO- http://www/
soon 'the log of a task that failed' 'last words' logs fails
soon 'the logs before and after' $'data has started\ndata has started' logs data
same 'the logs of a job' $'job done\njob done\njob done' logs job
soon 'an image that the worker got from the manager' $'tiny runs\ntiny runs' logs far

# ---- volumes
same 'a volume with the files of an image' 'from the base layer' swarm exec data cat /www/index.html
same 'a volume that binds a directory' 'in a bound directory' swarm exec data cat /bound/f
same 'a volume with options' 1 swarm exec data grep -c '/memory tmpfs .*size=3072k,mode=750' /proc/mounts
same 'a volume of the worker' 'on the worker' run -v far:/far --on store-worker localhost/bb:1 cat /far/f
soon 'the manager knows where it is' 'far store-worker' \
	bash -c "swarm volume ls --format '{{.Name}} {{.Node}}' | grep ^far"

# ---- the stack
soon 'the config of the stack' 'page 2' page 8083
same 'its secret' 'of the stack' swarm exec shop_web cat /run/secrets/token
same 'its file changes nothing' '' quiet env PAGE=2 swarm stack diff -c files/shop.yml

# ---- images: they run, here and on a host that gets them from here
# shellcheck disable=SC2016 # for the container
look='ls /old; test -e /etc/gone || echo gone; stat -c "%u %g %a %h" /opt/hard; cat /opt/owned /opt/Gr*; echo $IMAGE'
for host in store-today store-worker; do
	same "an image of two layers on $host" $'new\ngone\n1001 1002 4750 2\nann\'s\nlong name\nlayers' \
		run --on $host localhost/layers:1 sh -c "$look"
	same "a pulled image without its registry on $host" 'from the registry' \
		run --on $host 127.0.0.1:5000/pulled:1 cat /www/index.html
done
same 'a further name' 'from the registry' run "${on_manager[@]}" localhost/renamed:2 cat /www/index.html
same 'an imported image starts' '' quiet swarm run -d -v "$busybox" "${on_manager[@]}" --name imported localhost/imported:1
soon 'an imported image' 'imported runs' swarm logs imported
same 'an image without a name starts' '' quiet swarm run -d -v "$busybox" "${on_manager[@]}" --name nameless "$(cat expected/nameless.txt)"
soon 'an image without a name' 'nameless runs' swarm logs nameless
missing() { # swarm|worker IMAGE DIGEST... - those that no file of the archive has
	local digest
	rm -rf /run/saved && mkdir /run/saved && "$1" image save "$2" | tar -C /run/saved -xf -
	find /run/saved -type f -exec sha256sum {} + >/run/sums
	for digest in "${@:3}"; do grep -q "^${digest#sha256:} " /run/sums || echo "no $digest"; done
}
while read -r -a image; do
	same "${image[0]} is saved byte for byte" '' missing swarm "${image[@]}"
	[ "${image[0]}" != localhost/tiny:1 ] || same 'and by the worker' '' missing worker "${image[1]}" "${image[@]:1}"
done <expected/blobs.txt

# ---- containers without a service
state() { swarm inspect -f '{{.State.Status}}' "$1"; }
soon 'restart policy always' running state always
soon 'its port' 'from the base layer' page 8085
same 'its address' 10.22.0.77 swarm inspect -f '{{.NetworkSettings.Networks.local.IPAddress}}' always
soon 'its alias in the bridge network' 'from the base layer' swarm exec always wget -qO- http://other-name/
soon 'its alias in the second network' 'from the base layer' run "${on_manager[@]}" --network back localhost/bb:1 wget -qO- http://second/
same 'one that was stopped stays so' exited state stopped
soon 'one without a restart policy has ended' exited state was-running
same 'it starts' was-running swarm start was-running
soon 'and has its port' 'from the base layer' page 8084
same 'the log of one that has ended' $'err\nout' bash -c 'swarm logs ended 2>&1 | sort'
# Release 0.2.0 shows the files of a container only after its first start since a boot.
same 'it starts again' $'ended\ncreated' swarm start ended created
same 'it ends again' $'7\n0' timeout 120 swarm wait ended created
same 'its changes' $'A /tmp/starts\nD /www/index.html' bash -c "swarm diff ended | grep -E 'starts|index' | LC_ALL=C sort"
same 'with its files' $'start\nstart' bash -c 'swarm cp ended:/tmp/starts - | tar -xO'
same 'and its volume without a name' $'start\nstart' bash -c 'swarm cp ended:/anonymous/starts - | tar -xO'
same 'one that was only created' 'first start' swarm logs created

# ---- no job has run again (that of the stack ran with each of its two deployments)
same 'jobs' $'3\n1\n2' grep -hc run manager/volumes/plain/_data/{job,everywhere} manager/volumes/shop_data/_data/migrations

# ---- what is needed only now: former versions, logins, built-in images
for s in keeps back-again shop_web web; do same "rollback of $s" $s swarm service rollback --detach $s; done
same 'scale' '' quiet swarm service scale --detach by-cluster=1 by-service=1 built-in=1 page=1
soon 'the former config' colour=red swarm exec keeps cat /settings
soon 'the secret before the rollback' second swarm exec back-again cat /run/secrets/password
soon 'the former config of the stack' 'page 1' page 8083
soon 'the former spec' COLOR=red swarm exec web.1 sh -c 'env | grep COLOR'
soon 'the login of the cluster' 'private runs' logs by-cluster
soon 'the login of a service' 'own runs' logs by-service
soon 'swarm/whoami' ok page 8081 health
soon 'swarm/ui' 200 curl -sS -m 3 -o /dev/null -w '%{http_code}' http://10.99.0.1:8082/

# ---- the locked manager
soon 'it is locked' locked locked info --format '{{.Swarm.LocalNodeState}}'
same 'its key' '' bash -c 'swarm -H unix:///run/l/swarm.sock unlock <expected/unlock-key'
soon 'the config behind the lock' 'behind the lock' \
	bash -c "swarm -H unix:///run/l/swarm.sock config inspect hidden | jq -r '.[0].Spec.Data | @base64d'"
same 'the secret behind the lock' hidden locked secret ls --format '{{.Name}}'
same 'the root certificate that replaced the first' "$(cat expected/locked-ca.pem)" locked ca

# ---- the token still lets a host in
same 'the worker leaves' '' quiet worker leave --force
token=$(jq -r 'select(.path == "/swarm").answer.JoinTokens.Worker' expected/answers.jsonl)
same 'and joins again' '' quiet worker join --advertise-addr 10.99.0.2 --token "$token" 10.99.0.1:2377
finish
