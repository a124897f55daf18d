#!/bin/bash
# 0.3.0_make.sh SWARM ARCHIVE - made 0.3.0.tar.xz, with release 0.3.0 as SWARM.
# No test runs it. ARCHIVE is an absolute path.
#
# It has what that release added: homes, an armed standby, former copies, backups
# in target/ and in a file, a Compose project, routes, certificates, an address,
# a schedule and a receiver. The worker's daemon was stopped; the manager and all
# containers were killed. The keys belong to a cluster that was made only for this.
#
# Not in it: ACME, proxies that run, an open upgrade, a move or backup in progress.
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
	--proxy-image localhost/absent:1 --backup-image localhost/restic:1 --backup-keep all
swarm image load -i bb.tar
load_restic 1
swarm address create front 10.99.0.50

# ---- data, all of it on the manager at first
cd $root/shop
cat >compose.yml <<END
x-each: &each {image: "localhost/bb:1", stop_signal: SIGKILL, restart: always}
services:
  db: {<<: *each, volumes: ["$busybox", "data:/d"]}
  files: {<<: *each, volumes: ["$busybox", "./uploads:/d"]}
  moved: {<<: *each, volumes: ["$busybox", "moved:/d"]}
  web:
    <<: *each
    volumes: ["$busybox", /d]
    environment: ["EDITION=\${EDITION:-2}"]
    x-routes: ["shop.test:80", {host: www.shop.test, redirect: shop.test}]
volumes:
  moved:
  data:
    labels: {swarm.standby: "1", swarm.standby.every: 10s, swarm.on-loss: standby}
END
EDITION=1 swarm stack deploy -q --detach=false
swarm stack deploy -q --detach=false
worker join --advertise-addr 10.99.0.2 --token "$(swarm join-token -q worker)" 10.99.0.1:2377
eventually swarm volume move shop_moved store-worker

# ---- the other objects
echo http://127.0.0.1:9/ | swarm notify add --format ntfy --after 24h --url-file - phone
swarm service create -d --name report --schedule @daily --schedule-paused --schedule-zone Europe/Berlin \
	--mount "type=bind,source=${busybox/:/,target=}" localhost/bb:1 echo sent
swarm service run -q report

# ---- backups, and a restore that leaves a former copy
swarm backup key -q >$root/files/key
swarm backup target set -q $root/target
for s in db files moved; do write shop_$s saved-$s; done
for v in shop_data shop_moved $root/shop/uploads; do swarm volume backup -q "$v"; done
write shop_moved former
swarm volume restore -q -f shop_moved
swarm backup create -q
swarm backup create -q -o $root/files/cluster.backup
write shop_db newest
eventually standby_has newest
eventually matches armed swarm volume ls
eventually no_backup_runs
for j in $(swarm backup jobs -q); do
	curl -fsS -X DELETE --unix-socket /run/m/swarm.sock "http://localhost/backups/jobs/$j"
done
restic=$(swarm image inspect -f '{{.Id}}' localhost/restic:1)
eventually swarm image rm "$restic"
eventually worker image rm "$restic"

# ---- what the release reports
keep /swarm 'del(.Version, .UpdatedAt)'
keep /swarm/local-ca .
keep /swarm/volumes '.Volumes + .Folders | map(select(.Name | test("web") | not) | {Name, ID, NodeID, Epoch}) | sort_by(.Name)'
keep /backups/target '{Target}'
keep /receivers 'map({ID, Spec})'
keep /addresses/front '{ID, Spec}'
keep /routes 'map({URL, Service, Spec}) | sort_by(.URL)'
keep /certs 'map({Name, Source}) | sort_by(.Name)'
keep /services/report/runs '{Schedule, Zone, Paused, Runs}'
for s in $(swarm service ls --format '{{.Name}}'); do keep "/services/$s" '{ID, Spec, PreviousSpec}'; done
for p in /swarm/{volumes,problems} /backups/target /{receivers,routes,certs} /services/{report/runs,shop_db/ties}; do
	shape $p
done | grep -vE 'Until|Since|Err|Done' >$root/expected/shapes.txt # these come and go
pack "$2"
