#!/bin/bash
# 0.6.0_make.sh SWARM ARCHIVE - makes 0.6.0.tar.xz, with release 0.6.0 as SWARM.
# No test runs it. ARCHIVE is an absolute path. The keys belong to a cluster that was
# made only for this. Its certificates are valid for 15 years from January 2027.
#
# m/         the manager host-m, 10.99.0.1. Killed with its containers, as by a loss of power.
# w/         the worker host-w, 10.99.0.2, with the standbys and two previous primary copies. Stopped by SIGTERM.
#   cluster    --encryption auto, --write-tracking off; the label swarm.data-path-addr on host-w
#   users      ada (admin); ci (the deployer of queue)
#   shop       post_start and pre_stop; a stable host name; a file in the running container, and one in a replaced container;
#              a failed deployment and its automatic rollback, with their records and their problem
#   gone       removed by "down"; a file of its container is kept
#   wiki       merged project files, with the choices keep:./conf/users and keep:conflicts, a file that a later deployment
#              added, and a file that only the service has changed
#   big        two volumes; the restore point 3.1, which reuses the snapshot of 1.1
#   ledger     two volumes that have failed over together
#   queue      a deployment by ci that is queued behind a one-off task
# laptop/    the folders of the stacks
# files/     cluster.backup with its key.txt; the users' keys
# expected/  what that release said of it all
#
# A removed container's files expire after a week, so the check first puts today's date into the name of their directory.
#
# Not in it: encrypted traffic and the records of write tracking, which the kernel cannot make; a registry's login; repositories
# of restic (0.5.0 has those); a merge or a switch for a reboot that is in progress.
set -eEo pipefail
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/../host.sh"
# shellcheck source=test/host/released/stores/0.5.0_hosts.sh
. "$released/stores/0.5.0_hosts.sh"
trap 'explain $LINENO' ERR
patience=240
mkdir $expected $files
deploy() { laptop ada compose --progress quiet up -d "$@"; }
each='x-each: &each {image: localhost/app, stop_signal: SIGKILL, restart: always, deploy: {update_config: {monitor: 1s}}}'

# ---- the cluster. Its addresses are private, so "auto" encrypts nothing.
start m
manager_pid=$!
start w
worker_pid=$!
swarm init --advertise-addr 10.99.0.1 --cert-expiry 131400h --node-grace 20s --answer-timeout 5s --acme-url off \
	--encryption auto --write-tracking off >/dev/null
worker join --advertise-addr 10.99.0.2 --token "$(swarm join-token -q worker)" 10.99.0.1:2377
swarm node update --label-add swarm.data-path-addr=10.99.0.2 host-w
tiny_image 1 localhost/app:latest
for u in ada ci; do new_key $u; done
swarm user add ada --key $files/ada.pub --role admin
swarm user add ci --key $files/ci.pub --role deployer --stack queue

# ---- ledger: two volumes that have failed over together, and whose previous primary copies have later rows
project $root/laptop/ledger <<END
x-protect: failover
$each
services:
  a: {<<: *each, ports: ["8083:80"], volumes: ["rows:/data"]}
  b: {<<: *each, ports: ["8084:80"], volumes: ["uploads:/data"]}
volumes: {rows: , uploads: }
END
swarm node pause host-m
deploy
swarm node activate host-m
for s in a b; do put ledger_$s /data/f "$s before"; done
for s in a b; do eventually copied m "$s before"; done
for v in rows uploads; do eventually shows "^ledger_$v .* armed" swarm volume ls --format '{{.Name}} {{.Standby}}'; done
kill -9 $worker_pid
for v in rows uploads; do eventually shows "^ledger_$v" swarm problems -f kind=data-failed-over --format '{{.Name}}'; done
start w
worker_pid=$!
eventually shows '^host-w Ready' swarm node ls --format '{{.Hostname}} {{.Status}}'
swarm node pause host-w
for s in a b; do eventually put ledger_$s /data/f "$s after"; done

# ---- shop: hooks, a host name, the files of a running and of a replaced container, and a release that was rolled back
project $root/laptop/shop <<END
$each
services:
  web:
    <<: *each
    image: localhost/shop
    ports: ["8081:80"]
    environment: {RELEASE: "\${RELEASE}"}
    command: \${COMMAND:-}
  hooks:
    image: localhost/app
    init: true
    restart: always
    post_start: [{command: /tiny /proc/self/environ, environment: {HOOK: after-start}}]
    pre_stop: [{command: /tiny /proc/self/environ, environment: {HOOK: before-stop}, user: "7", working_dir: /proc}]
    deploy: {update_config: {monitor: 1s}}
END
tiny_image 1 localhost/shop:latest
echo RELEASE=1 >.env
deploy -m 'the first release'
put shop_web /upload 'in the first container'
swarm service ps -q --no-trunc shop_web >$expected/first-task
echo RELEASE=2 >.env
deploy -m 'the second release'
tiny_image 3 localhost/shop:latest
RELEASE=3 COMMAND=/absent deploy -m 'a broken release' && exit 1
put shop_web /upload 'in the running container'
page 8081/proc/sys/kernel/hostname >$expected/hostname

# ---- gone: the files of a container whose stack was removed
project $root/laptop/gone <<END
$each
services:
  app: *each
END
deploy
put gone_app /upload 'in a removed container'
laptop ada compose --progress quiet down

# ---- wiki: merged files, a path that is kept, and a conflict that is resolved
project $root/laptop/wiki <<END
$each
services:
  app: {<<: *each, ports: ["8085:80"], volumes: ["./conf:/conf", "./pages:/pages"]}
END
mkdir conf pages
for f in conf/{users,main,old,touched} pages/home; do echo "$f 1" >$f; done
deploy
for f in conf/users conf/touched conf/own pages/home; do put wiki_app /$f "$f by the service"; done
for f in conf/{users,main,later} pages/home; do echo "$f 2" >$f; done
deploy --accept keep:./conf/users --accept keep:conflicts

# ---- big: a restore point that was made from the snapshot of an older one
project $root/laptop/big <<END
$each
services:
  db: {<<: *each, ports: ["8086:80"], volumes: ["data:/data", "other:/other"], environment: [RELEASE]}
volumes: {data: , other: }
END
RELEASE=1 deploy
head -c 66M /dev/zero | tr '\0' a >/run/filling
swarm cp -q /run/filling big_db:/data/filling
put big_db /data/gone 'only in the first point'
for n in 1 2 3; do
	for v in data other; do put big_db /$v/f "$v $n"; done
	[ $n != 2 ] || { rm $root/m/volumes/big_data/_data/gone; exec 7<"$(echo $root/m/volumes/~point.*/_data/filling)"; }
	RELEASE=$((n + 1)) deploy
done
eventually shows '^2.1 3.1$' bash -c 'swarm stack point ls -q big | sort | xargs'
[ "$(stat -Lc %h /dev/fd/7)" = 1 ] # the file of the point 1.1 still exists, in 3.1
exec 7<&-
for v in data other; do put big_db /$v/f "$v 4"; done

# ---- queue: a deployer's release that waits for a one-off task
project $root/laptop/queue <<END
$each
services:
  db: {<<: *each, ports: ["8087:80"], volumes: ["data:/data"], environment: [RELEASE]}
  app: {<<: *each, depends_on: [db]}
volumes: {data: }
END
RELEASE=1 deploy
swarm node activate host-w
for text in 'a after' 'b after' 'other 4'; do eventually copied w "$text"; done
eventually shows '^gone_app' ls $root/m/layers
swarm backup key -q >$files/key.txt
swarm backup create -q -o $files/cluster.backup
swarm stack run -d --stack queue --entrypoint /tiny app
eventually shows '^3$' bash -c "swarm stack ps queue | grep -c 'Running  *Running'"
RELEASE=2 laptop ci up -q -m 'a release that waits' &
eventually shows '"queued"' curl -fsS --unix-socket /run/m/swarm.sock http://x/stacks/queue/history
kill $!
sleep 3

# ---- what this release says of it all
keep /swarm '{ID, CreatedAt, JoinTokens, Labels: .Spec.Labels}'
keep /nodes 'map({ID, Labels: .Spec.Labels}) | sort_by(.ID)'
keep /points 'map(select(.Stack == "big") | {ID, CreatedAt, Stack, Entry, Number, Origin, Phase}) | sort_by(.ID)'
keep /swarm/volumes '{Volumes, Former} | map_values(map({Name, NodeID, Epoch}) | sort)'
for s in big ledger shop wiki; do
	keep "/stacks/$s/history" 'map({ID, Number, CreatedAt, Kind, Author, Result, Phase, ReturnsTo,
		Changes: (.Changes | map({Type, Name, Action}))}) | sort_by(.Number)'
done
failed=$(curl -fsS --unix-socket /run/m/swarm.sock http://x/stacks/shop/history | jq -r '.[] | select(.Result == "failed").ID')
keep "/stacks/shop/progress?record=$failed" '{Newest, Phase, Result, Failure: (.Failure | {Service, ServiceID, TaskID, RollbackID})}'
# Without the order and the times of updates, whose defaults may change.
for s in $(swarm service ls --format '{{.Name}}' | grep -v ^queue_); do
	keep "/services/$s" '{ID, CreatedAt, Endpoint, Spec: (.Spec | del(.UpdateConfig, .RollbackConfig, .TaskTemplate.RestartPolicy.Delay,
		.TaskTemplate.ContainerSpec.StopGracePeriod))}'
done
swarm backup show --format '{{.Type}} {{.Name}}' $files/cluster.backup | LC_ALL=C sort >$expected/backup.txt
swarm volume ls -a
swarm stack point ls
swarm stack history queue
swarm service recover shop_web
swarm problems || true

pack "$2"
