#!/bin/bash
# 0.4.0_make.sh SWARM ARCHIVE - made 0.4.0.tar.xz, with release 0.4.0 as SWARM.
# No test runs it. ARCHIVE is an absolute path.
#
# It has what that release added: lineages, an unnamed volume that lasts, a
# history, restore points, a preview, a stopped stack, users, an audit, new keys
# of routes, maintenance, and a drill. The worker's daemon was stopped; the manager
# and all containers were killed. The keys belong to a cluster that was made only
# for this.
#
# Not in it: a pool, logins by ssh, and folders, whose inodes no archive keeps.
set -euo pipefail
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/../host.sh"
# shellcheck source=test/host/released/stores/0.3.0_hosts.sh
. "$released/stores/0.3.0_hosts.sh"
trap 'echo "line $LINENO failed"; swarm problems; tail -n 5 /run/[mw]/log' ERR
mkdir -p $root/{expected,files/registry,target,shop}
python3 "$released/stores/0.2.0_images.py" .

start_hosts
eventually swarm info
eventually worker info
swarm init --advertise-addr 10.99.0.1 --cert-expiry 131400h --acme-url off --image-gc off \
	--proxy-image localhost/absent:1 --backup-image localhost/restic:1 --backup-keep all \
	--answer-timeout 5s --proxy-raw-urls on
swarm image load -i bb.tar
load_restic 1

# ---- users. They are added, but cannot log in.
for u in ann ci; do ssh-keygen -q -t ed25519 -N '' -C $u -f $u; done
swarm user add ann --key ann.pub --role viewer --stack shop --expires 2056-01-01 || true
swarm user add ci --key ci.pub --role deployer --stack site || true

# ---- a stack with a history and restore points, all of it on the manager at first
cd $root/shop
cat >compose.yml <<END
x-swarm-meaning: compose
services:
  db:
    image: localhost/bb:1
    stop_signal: SIGKILL
    restart: always
    volumes: ["$busybox:ro", "data:/d", /unnamed]
    environment: ["EDITION=\${EDITION:-2}"]
    deploy: {update_config: {monitor: 1s}, labels: {swarm.point.on-deploy: "true"}}
volumes:
  data:
    labels: {swarm.standby: "1", swarm.standby.every: 10s}
END
EDITION=1 swarm stack deploy -q -m 'the first'
write shop_db first
swarm stack point create -q -m 'by hand'
write shop_db second
swarm stack deploy -q -m 'the second'
swarm exec shop_db sh -c 'echo lasts >/unnamed/rows'
swarm volume clone -q --point 1.1 shop_data cloned
swarm stack deploy -q --data-from shop@1.1 trial

# ---- a stack that is stopped, with routes
swarm stack deploy -d -c - site <<END
services:
  web:
    image: localhost/bb:1
    stop_signal: SIGKILL
    volumes: ["$busybox:ro"]
    x-routes:
      - {host: site.test, port: 80, deny: [10.99.0.2], rate_limit: 1/h, compress: true}
      - {host: site.test, path: /sale, redirect: /offers, redirect_status: 302}
      - {host: inner.test, port: 80, allow: [10.0.0.0/8, cluster]}
      - {host: wide.test, port: 80, allow: [10.0.0.0/8]}
END
swarm stack stop --stack site
swarm route maintenance on --allow 10.99.0.2 --retry-after 7m inner.test
worker join --advertise-addr 10.99.0.2 --token "$(swarm join-token -q worker)" 10.99.0.1:2377

# ---- backups
swarm backup key -q >$root/files/key
swarm backup target set -q $root/target
write shop_db saved
swarm volume backup -q shop_data
swarm backup drill -q shop
swarm backup create -q -o $root/files/cluster.backup
write shop_db newest
eventually standby_has newest
eventually no_backup_runs
for j in $(swarm backup jobs -q); do
	curl -fsS -X DELETE --unix-socket /run/m/swarm.sock "http://localhost/backups/jobs/$j"
done
restic=$(swarm image inspect -f '{{.Id}}' localhost/restic:1)
lacks_restic() { "$1" image rm -f "$restic" || ! "$1" image inspect "$restic"; }
eventually lacks_restic swarm
eventually lacks_restic worker

# ---- what the release reports
keep /swarm 'del(.Version, .UpdatedAt)'
keep /swarm/volumes '.Volumes | map({Name, ID, NodeID, Epoch}) | sort_by(.Name)'
keep /users 'map(del(.Version, .UpdatedAt)) | sort_by(.ID)'
keep /routes 'map({URL, Service, Spec, Maintenance}) | sort_by(.URL)'
keep /points 'map({ID, Stack, Entry, Number, Origin, Phase, Message}) | sort_by(.ID)'
keep /stacks/shop/history 'map({Number, Kind, Author, Message, Result, Changes})'
keep /drills 'map({Stack, GoodAt})'
for s in $(swarm service ls --format '{{.Name}}'); do keep "/services/$s" '{ID, Spec, PreviousSpec, StoppedAt}'; done
for p in /{users,points,drills,stacks/shop/history}; do shape $p; done >$root/expected/shapes.txt
swarm audit --format '{{.User}} {{.Action}} {{.Object}}' >$root/expected/audit.txt
pack "$2"
