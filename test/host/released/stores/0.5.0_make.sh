#!/bin/bash
# 0.5.0_make.sh SWARM ARCHIVE - makes 0.5.0.tar.xz, with release 0.5.0 as SWARM.
# No test runs it. ARCHIVE is an absolute path. The keys belong to a cluster that was
# made only for this. Its certificates are valid for 15 years from January 2027.
#
# m/         the manager host-m, 10.99.0.1. Killed with its containers, as by a loss of power.
# w/         the worker host-w, 10.99.0.2, with the standbys and the images' second copies. Stopped by SIGTERM.
#   users      ada (admin); ci (a viewer that "user update" has made a deployer)
#   images     localhost/app, loaded twice, so the first load is only in the history; a deployer's load; three of large files
#   shop       by "up" from a laptop, twice: ./db/data as a volume with a seed; a large and a small folder that are only
#              read; variables of .env and of an env file, which the laptop no longer has; a migration; the restore point 1.1
#   ledger     x-protect: failover. Both volumes have failed over; the loss of ledger_seen is acknowledged.
#   wiki       a large writable folder, a single writable file, a file that the service has changed; an accepted impact
#   notes      a manager's folder that was copied into a volume, an unnamed volume, and then "down"
#   site       deployed by ci, with its own load
# target/    the backups of shop: the state, the volume, the image and the large files
# project/   the folder of notes
# laptop/    the folders of the other stacks
# files/     cluster.backup with its key.txt; the users' keys
# expected/  what that release said of it all
#
# Not in it: a preview that expires, an eviction, a change that waits, or a copy in progress.
set -eEo pipefail
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/../host.sh"
# shellcheck source=test/host/released/stores/0.5.0_hosts.sh
. "$released/stores/0.5.0_hosts.sh"
trap 'explain $LINENO' ERR
patience=240
mkdir $expected $files $root/target

# ---- the cluster
start m
manager_pid=$!
start w
worker_pid=$!
swarm init --advertise-addr 10.99.0.1 --cert-expiry 131400h --node-grace 20s --answer-timeout 5s --acme-url off \
	--backup-image localhost/restic:1 --backup-keep all >/dev/null
worker join --advertise-addr 10.99.0.2 --token "$(swarm join-token -q worker)" 10.99.0.1:2377
tiny_image 1 localhost/app:latest
for u in ada ci; do new_key $u; done
swarm user add ada --key $files/ada.pub --role admin
swarm user add ci --key $files/ci.pub --role viewer --expires 1h
swarm user update --role deployer --stack-add site --expires never ci

# ---- shop, by "up" from a laptop: paths as volumes, large files, kept variables, a migration, a tag that moves
project $root/laptop/shop <<'END'
x-each: &each {image: localhost/app, stop_signal: SIGKILL, deploy: {update_config: {monitor: 1s}}}
services:
  db:
    <<: *each
    ports: ["8081:80"]
    env_file: db.env
    environment: {PASSWORD: "${PASSWORD}", EDITION: "${EDITION:-none}"}
    volumes: ["./db/data:/data"]
  web:
    <<: *each
    ports: ["8082:80"]
    volumes: ["./site:/site:ro", "./conf:/conf:ro"]
  migrate: {image: localhost/app, command: /version}
END
mkdir -p db/data site conf
printf 'PASSWORD=first\nEDITION=one\n' >.env
echo 'TOKEN=from-the-file' >db.env
echo 'seed 1' >db/data/seeded
echo 'conf 1' >conf/f
large site/big 'big 1'
echo 'page 1' >'site/café'
ln -s 'café' site/link
swarm node pause host-w
laptop ada up -q -m 'the first release'
put shop_db /data/f 'first rows'
tiny_image 2 localhost/app:latest
printf 'PASSWORD=second\nEDITION=two\n' >.env
echo 'page 2' >'site/café'
laptop ada up -q -m 'the second release'
put shop_db /data/f 'saved rows'
rm .env db.env

# ---- backups. They come before the other stacks, because each repository costs the check some seconds.
swarm node activate host-w
cd "$DIR/scratch"
program_image restic
swarm image import restic.tar localhost/restic:1
swarm backup key -q >$files/key.txt
echo 'GOMAXPROCS=1' | swarm secret create for-restic -
swarm backup target set -q --secret for-restic $root/target
swarm backup create -q --all
eventually restore_is_tested
eventually no_backup_runs
swarm backup target show
# Otherwise the daily backups would be due when the check starts, or not, depending on the date.
swarm backup target rm
for j in $(swarm backup jobs -q); do curl -fsS -X DELETE --unix-socket /run/m/swarm.sock "http://x/backups/jobs/$j"; done
id=$(swarm image inspect -f '{{.Id}}' localhost/restic:1)
swarm update --backup-image localhost/restic:absent
eventually lacks swarm "$id"
eventually lacks worker "$id"

# ---- ledger: two takeovers, of which one is acknowledged
project $root/laptop/ledger <<'END'
x-protect: failover
x-each: &each {image: localhost/app, stop_signal: SIGKILL, deploy: {update_config: {monitor: 1s}}}
services:
  a: {<<: *each, ports: ["8083:80"], volumes: ["seen:/data"]}
  b: {<<: *each, ports: ["8084:80"], volumes: ["unseen:/data"]}
volumes: {seen: , unseen: }
END
swarm node pause host-m
laptop ada up -q
swarm node activate host-m
for s in a b; do put ledger_$s /data/f "rows of $s"; done
for s in a b; do eventually copied m "rows of $s"; done
for v in seen unseen; do eventually shows "^ledger_$v .* armed" swarm volume ls --format '{{.Name}} {{.Standby}}'; done
kill -9 $worker_pid
for v in seen unseen; do eventually shows "^ledger_$v" swarm problems -f kind=data-failed-over --format '{{.Name}}'; done
start w
worker_pid=$!
eventually shows '^host-w Ready' swarm node ls --format '{{.Hostname}} {{.Status}}'
swarm problems --acknowledge ledger_seen
swarm node pause host-w

# ---- wiki: a large writable folder, a single file, a file that its service has changed, and an accepted impact
project $root/laptop/wiki <<'END'
services:
  app:
    image: localhost/app
    stop_signal: SIGKILL
    ports: ["8085:80"]
    environment: {EDITION: "${EDITION}"}
    volumes: ["./media:/media", "./settings.json:/settings.json", "./pages:/pages"]
    deploy: {update_config: {monitor: 1s}}
END
mkdir media pages
large media/big 'film 1'
echo 'settings 1' >settings.json
echo 'as it came' >pages/f
EDITION=one laptop ada up -q
put wiki_app /pages/f 'changed by the service'
put wiki_app /media/f 'an upload'
EDITION='' laptop ada up -q --accept value

# ---- notes: a manager's folder that was copied into a volume, and then "down"
project $root/project/notes <<'END'
x-swarm-meaning: compose
services:
  app:
    image: localhost/app
    stop_signal: SIGKILL
    ports: ["8086:80"]
    volumes: ["./data:/data", /unnamed]
    deploy: {update_config: {monitor: 1s}}
END
swarm stack deploy -q
put notes_app /data/f 'in the folder'
echo 'x-protect: true' >>compose.yaml
swarm up -q
sed -i '$d' compose.yaml
put notes_app /data/f 'in the volume'
put notes_app /unnamed/f 'unnamed rows'

# ---- site: a deployer's load
tiny_image 3 localhost/site:1
swarm image save -o /run/site.tar localhost/site:1
swarm image rm localhost/site:1
by ci image load </run/site.tar
project $root/laptop/site <<'END'
services:
  web: {image: "localhost/site:1", stop_signal: SIGKILL, deploy: {update_config: {monitor: 1s}}}
END
tiny_image 0 localhost/site:0
sed s,site:1,site:0, compose.yaml | swarm up -q -f - -p site
tar -c . | by ci up -q --archive - -p site

swarm node activate host-w
put shop_db /data/f 'newest rows'
for text in 'newest rows' 'an upload' 'in the volume' 'rows of a' 'rows of b'; do eventually copied w "$text"; done
env -C $root/project/notes swarm down
swarm backup create -q -o $files/cluster.backup
sleep 3

# ---- what this release says of it all
keep /swarm '{ID, CreatedAt, JoinTokens, Labels: .Spec.Labels}'
keep /users 'sort_by(.ID) | map(del(.Version, .UpdatedAt))'
keep /points 'map(select(.Stack == "shop") | {ID, CreatedAt, Stack, Entry, Number, Origin, Phase}) | sort_by(.ID)'
for s in $(swarm stack ls --format '{{.Name}}'); do
	keep "/stacks/$s/history" 'map({Number, CreatedAt, Kind, Author, Result, Changes: (.Changes | map({Type, Name, Action})),
		Accepted: [.Impacts[]? | select(.Verdict == "accepted") | {Kind, Name}]}) | sort_by(.Number)'
	keep "/stacks/$s/risks" '{Protect}'
done
keep /swarm/volumes '.Volumes | map({Name, NodeID, Epoch}) | sort'
# Without the order and the times of updates, whose defaults may change.
for s in $(swarm service ls --format '{{.Name}}'); do
	keep "/services/$s" '{ID, CreatedAt, Endpoint, Spec: (.Spec | del(.UpdateConfig, .RollbackConfig, .TaskTemplate.RestartPolicy.Delay,
		.TaskTemplate.ContainerSpec.StopGracePeriod))}'
done
swarm backup show --format '{{.Type}} {{.Name}}' $files/cluster.backup | LC_ALL=C sort >$expected/backup.txt
swarm volume ls -a
swarm stack point ls
swarm image ls
worker image ls
swarm problems || true

pack "$2"
