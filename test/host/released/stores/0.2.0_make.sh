#!/bin/bash
# 0.2.0_make.sh SWARM ARCHIVE - made 0.2.0.tar.xz, with release 0.2.0 as SWARM.
# No test runs it. It shows what the archive holds, and is the model for the next
# release. ARCHIVE is an absolute path.
#
# manager/ and worker/ are the root directories of a cluster of two. The worker's
# daemon was stopped; the manager and all containers were killed, as by a loss of
# power. locked/ is a manager with autolock whose root certificate and unlock key
# were replaced. expected/ has what the release reported. The keys belong to
# clusters that were created only for this. Certificates are valid for 15 years.
#
# Not in it: a second manager, a snapshot in transit, an update in progress,
# rotated logs, volumes on file servers, --docker-socket, unpacked built-in images.
set -euo pipefail
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/../host.sh"
# shellcheck source=test/host/released/stores/0.2.0_hosts.sh
. "$released/stores/0.2.0_hosts.sh"
trap 'echo "line $LINENO failed"; swarm service ls; tail -n 5 /run/[mwl]/log' ERR
mkdir $root/expected $root/files $root/bound

post() { curl -fsS --unix-socket /run/m/swarm.sock -H 'Content-Type: application/json' -d "$2" "http://x/v1.50$1"; }
is() { [ "$(swarm service ls --filter "name=$1" --format '{{.Replicas}}' | sed -n 1p)" = "$2" ]; }
tools=(--mount "type=bind,source=${busybox/:/,target=}")
create() { swarm service create -d "${tools[@]}" --stop-grace-period 1s --restart-delay 1s --update-monitor 1s --rollback-monitor 1s "$@"; }
here_only=(--constraint node.role==manager)

python3 "$released/stores/0.2.0_images.py" .
cp -r private $root/files/registry
python3 "$released/registry.py" public 5000 2>/dev/null &
eventually curl -s http://127.0.0.1:5000/v2/

# ---- the cluster
start_hosts
eventually swarm info
eventually worker info
swarm init --advertise-addr 10.99.0.1 --cert-expiry 131400h --task-history-limit 3 --data-path-port 4790 \
	--default-addr-pool 10.40.0.0/16 --default-addr-pool-mask-length 25 --dispatcher-heartbeat 4s
swarm update --node-grace 10m --image-gc off --snapshot-interval 5000 --max-snapshots 2
worker join --advertise-addr 10.99.0.2 --token "$(swarm join-token -q worker)" 10.99.0.1:2377
swarm join-token --rotate -q manager >/dev/null
swarm node update --label-add zone=a --label-add 'note=Grüße, "quoted"' store-today
swarm node update --label-add zone=b store-worker

# ---- images and logins
for i in bb layers tiny nameless; do swarm image load -q -i $i.tar; done
swarm image import -c 'CMD ["/says"]' -c 'ENV A=b' -m 'a message' root.tar localhost/imported:1
swarm image pull -q 127.0.0.1:5000/pulled:1
swarm image tag 127.0.0.1:5000/pulled:1 localhost/renamed:2
echo of-the-cluster | swarm registry add -u robot --password-stdin 127.0.0.1:5001
echo of-one-service | swarm login -u ann --password-stdin 127.0.0.1:5002

# ---- networks and volumes
swarm network create --subnet 10.20.0.0/24 --label team=x --attachable back
swarm network create --internal -o com.docker.network.driver.mtu=1300 vault
swarm network create -o encrypted sealed
swarm network create --subnet 10.21.0.0/16 --gateway 10.21.0.9 --ip-range 10.21.4.0/24 --aux-address a=10.21.4.7 wide
swarm network create -d bridge --subnet 10.22.0.0/24 --label of=manager local
worker network create -d bridge --subnet 10.23.0.0/24 --label of=worker local
swarm volume create --label a=b plain
swarm volume create -o type=tmpfs -o device=tmpfs -o o=size=3m,mode=750 memory
echo 'in a bound directory' >$root/bound/f
swarm volume create -o type=none -o o=bind -o device=$root/bound bound
worker volume create --label on=worker far
echo 'on the worker' >$root/worker/volumes/far/_data/f

# ---- secrets and configs
printf 'first' | swarm secret create -l kind=password password -
python3 -c 'import sys; sys.stdout.buffer.write(bytes(range(256)) * 300)' >$root/expected/binary
swarm secret create binary $root/expected/binary
printf 'used by nobody' | swarm secret create unused -
printf 'colour=red' | swarm config create -l kind=settings settings -
printf '{{.Service.Name}} {{env "WHO"}} {{secret "password"}}' | swarm config create --template-driver golang template -

# ---- services
create --name keeps "${here_only[@]}" -e WHO=ann --secret password --config settings --config template \
	--secret source=binary,target=key.bin,uid=1001,gid=1002,mode=0440 localhost/bb:1
create --name back-again "${here_only[@]}" --secret password localhost/bb:1
eventually is keeps 1/1
eventually is back-again 1/1
printf 'second' | swarm secret update -q password -
swarm service rollback -q back-again
printf 'colour=blue' | swarm config update -q settings -
create --name web "${here_only[@]}" --replicas 2 --network name=back,alias=www -p 8080:80 -p 5353:53/udp \
	-e COLOR=red --health-cmd true --health-interval 1s --limit-memory 64m --placement-pref spread=node.labels.zone \
	--log-opt max-size=1m --log-opt max-file=2 --log-opt compress=true 127.0.0.1:5000/pulled:1
eventually is web 2/2
swarm service update -q --env-add COLOR=blue --update-parallelism 0 web
create --name data --reschedule-after 2m "${here_only[@]}" --mount source=plain,target=/plain \
	--mount source=memory,target=/memory --mount source=bound,target=/bound \
	--mount source=made,target=/www,volume-label=by=service --generic-resource gpu=1 localhost/layers:1 \
	sh -c 'echo start >>/plain/starts; echo "data has started"; exec sleep 100000'
create --name far --constraint node.labels.zone==b --mount source=far,target=/far --network back localhost/tiny:1
create --name paused --replicas 0 --user ann --group 7 --cap-add NET_ADMIN --cap-drop CHOWN --init --read-only -t \
	--sysctl net.core.somaxconn=99 --ulimit nofile=100:200 --dns 10.99.0.9 --dns-search example.test --dns-option ndots:2 \
	--host a.test:10.99.0.8 --hostname 'h{{.Task.Slot}}' --endpoint-mode dnsrr --network vault --network wide \
	--limit-memory 32m --memory-swap 16m --memory-swappiness 10 --limit-pids 50 --limit-cpu 0.5 --oom-score-adj 100 \
	--reserve-memory 8m --replicas-max-per-node 2 --stop-signal SIGINT --workdir /tmp --container-label c=d \
	--log-driver syslog --log-opt syslog-address=udp://127.0.0.1:5514 --log-opt tag=t -p mode=host,target=80,published=8090 \
	--mount 'type=volume,source=later,target=/later,volume-opt=type=tmpfs,volume-opt=device=tmpfs,volume-nocopy' \
	--mount type=volume,source=plain,target=/part,volume-subpath=starts,readonly --mount type=tmpfs,target=/t,tmpfs-size=1m \
	--update-order start-first --update-failure-action rollback --restart-max-attempts 4 --restart-window 1m localhost/bb:1
create --name by-cluster --replicas 0 "${here_only[@]}" 127.0.0.1:5001/private:1
create --name by-service --replicas 0 "${here_only[@]}" --with-registry-auth 127.0.0.1:5002/own:1
create --name waits --constraint node.labels.zone==nowhere localhost/bb:1
create --name fails "${here_only[@]}" --restart-condition none localhost/bb:1 sh -c 'echo "last words" >&2; exit 3'
job=(swarm service create -q "${tools[@]}" "${here_only[@]}" --mount 'source=plain,target=/plain')
"${job[@]}" --name job --mode replicated-job --replicas 3 --max-concurrent 2 localhost/bb:1 sh -c 'echo run >>/plain/job; echo "job done"'
"${job[@]}" --name everywhere --mode global-job localhost/bb:1 sh -c 'echo run >>/plain/everywhere'
tools=()
create --name built-in --replicas 0 "${here_only[@]}" -p 8081:80 swarm/whoami
create --name page --replicas 0 -p 8082:8080 swarm/ui

# ---- a stack
cat >$root/files/shop.yml <<'END'
name: shop
services:
  migrate:
    image: localhost/bb:1
    command: [sh, -c, "echo run >>/data/migrations"]
    volumes: ["data:/data", "/run/busybox:/bin/busybox"]
    deploy:
      mode: replicated-job
      placement: {constraints: [node.role == manager]}
  web:
    image: localhost/bb:1
    ports: ["8083:80"]
    depends_on:
      migrate: {condition: service_completed_successfully}
    networks: {inside: {aliases: [front]}}
    secrets: [token]
    configs: [{source: page, target: /www/index.html}]
    volumes: ["data:/data", "/run/busybox:/bin/busybox"]
    shm_size: 8m
    security_opt: [no-new-privileges]
    stop_grace_period: 1s
    deploy:
      labels: {tier: front}
      update_config: {monitor: 1s}
      rollback_config: {monitor: 1s}
      restart_policy: {delay: 1s}
      placement: {constraints: [node.role == manager]}
networks:
  inside: {ipam: {config: [{subnet: 10.24.0.0/24}]}}
secrets:
  token: {content: of the stack}
configs:
  page: {content: "page ${PAGE}"}
volumes:
  data: {labels: {keep: "yes"}}
END
PAGE=1 swarm stack deploy -q -c $root/files/shop.yml
PAGE=2 swarm stack deploy -q -c $root/files/shop.yml

# ---- containers without a service
run=(swarm run --on store-today -v "$busybox")
"${run[@]}" --name ended -l a=b -e A=1 --secret unused -v /anonymous localhost/layers:1 sh -c \
	'echo start >>/tmp/starts; echo start >>/anonymous/starts; rm -f /www/index.html; echo out; echo err >&2; exit 7' || [ $? = 7 ]
"${run[@]}" -d --name old-name --network back -p 8084:80 --stop-signal KILL localhost/bb:1
swarm rename old-name was-running
post '/containers/create?name=always' '{"Image":"localhost/bb:1","StopSignal":"KILL","ExposedPorts":{"80/tcp":{}},
	"HostConfig":{"Binds":["/run/busybox:/bin/busybox"],
	"NetworkMode":"local","RestartPolicy":{"Name":"always"},"PortBindings":{"80/tcp":[{"HostPort":"8085"}]}},
	"NetworkingConfig":{"EndpointsConfig":{"local":{"Aliases":["other-name"],"IPAMConfig":{"IPv4Address":"10.22.0.77"}}}}}'
swarm start always
swarm network connect --alias second back always
post '/containers/create?name=stopped' '{"Image":"localhost/bb:1","StopSignal":"KILL",
	"HostConfig":{"Binds":["/run/busybox:/bin/busybox"],"RestartPolicy":{"Name":"unless-stopped"}}}'
swarm start stopped
swarm stop stopped
post '/containers/create?name=created' '{"Image":"localhost/bb:1","Cmd":["echo","first start"],
	"HostConfig":{"Binds":["/run/busybox:/bin/busybox"]}}'

# ---- a locked manager with a root certificate that was replaced
eventually locked info
locked init --advertise-addr 127.0.0.1 --cert-expiry 131400h --autolock >/dev/null
printf 'behind the lock' | locked config create hidden -
printf 'behind the lock' | locked secret create hidden -
locked ca --rotate -q >/dev/null
locked unlock-key --rotate -q >$root/expected/unlock-key
locked ca >$root/expected/locked-ca.pem
sleep 2
kill $locked_pid
wait $locked_pid

# ---- what this release says of it all
for s in keeps back-again data far shop_web; do eventually is $s 1/1; done
eventually is web 2/2
sleep 3
keep() { # m|w PATH JQ - a line: the daemon, the path, and what of the answer must stay
	curl -fsS --unix-socket "/run/$1/swarm.sock" "http://x/v1.50$2" |
		jq -ce --arg d "$1" --arg p "$2" "{daemon: \$d, path: \$p, answer: ($3)}" >>$root/expected/answers.jsonl
}
keep m /swarm 'del(.Version, .UpdatedAt)'
keep m /registries .
for n in store-today store-worker; do keep m /nodes/$n '{ID, CreatedAt, Spec, Description: (.Description | {Hostname, TLSInfo})}'; done
for s in $(swarm service ls --format '{{.Name}}'); do keep m "/services/$s" 'del(.Version, .UpdatedAt)'; done
for t in $(swarm service ps -q fails job everywhere shop_migrate waits); do
	keep m "/tasks/$t" 'del(.Version, .UpdatedAt, .Status.Timestamp, .Status.Err, .NetworksAttachments)'
done
for s in $(swarm secret ls --format '{{.Name}}'); do keep m "/secrets/$s" .; done
for s in $(swarm config ls --format '{{.Name}}'); do keep m "/configs/$s" .; done
network='del(.Containers, .Peers, .Status, .Services)'
for n in ingress back vault sealed wide local shop_inside shop_default; do keep m /networks/$n "$network"; done
keep w /networks/local "$network"
for v in $(swarm volume ls -q); do keep m "/volumes/$v" .; done
keep w /volumes/far .
for i in $(swarm image ls --no-trunc --format '{{.Repository}} {{.ID}}' | grep -v ^swarm/ | cut -d' ' -f2 | sort -u); do
	keep m "/images/$i/json" 'del(.GraphDriver)'
	keep m "/images/$i/history" .
done
keep w "/images/$(swarm image inspect -f "{{.Id}}" localhost/tiny:1)/json" .
container='{Id, Name, Created, Path, Args, Image, Config, HostConfig, Mounts}'
for c in was-running always; do keep m /containers/$c/json "$container"; done
for c in ended stopped created; do keep m /containers/$c/json "$container + {State}"; done
for i in localhost/bb:1 localhost/layers:1 localhost/tiny:1 localhost/imported:1 127.0.0.1:5000/pulled:1; do
	echo "$i $(swarm image inspect -f '{{.Id}} {{join .RootFS.Layers " "}}' $i)"
done >$root/expected/blobs.txt
swarm image ls -q --no-trunc --filter dangling=true >$root/expected/nameless.txt
swarm service ls --format '{{.Name}} {{.Mode}} {{.Replicas}} {{.Ports}}' | LC_ALL=C sort | tee $root/expected/services.txt
grep -hE ' (warn|error): ' /run/[mwl]/log || true

kill $worker_pid
wait $worker_pid
kill -9 $manager_pid
wait $manager_pid || true
tar -C kept --xattrs --xattrs-include='*' --numeric-owner --sparse --sort=name -I 'xz -9e' -cf "$2" .
