#!/bin/bash
# 0.7.0_make.sh SWARM ARCHIVE - makes 0.7.0.tar.xz, with release 0.7.0 as SWARM.
# No test runs it. ARCHIVE is an absolute path. The keys belong to a cluster that was
# made only for this. Its certificates are valid for 15 years from January 2027.
#
# m/         the manager host-m, 10.99.0.1. Killed with its containers, as by a loss of power.
# w/         the worker host-w, 10.99.0.2, with the standbys and two previous primary copies. Stopped by SIGTERM.
#   cluster    created by 0.7.0, so its proxies call from the ingress network; the label swarm.public-address on host-m;
#              DNS settings for two zones, with their secret
#   users      ada (admin)
#   shop       anonymous volumes of an image's VOLUME and of a mount; two deployed uploads of one tag, and a third that is not deployed
#   gone       removed by "down"; its anonymous volumes are kept
#   fresh      an anonymous volume that "up -V" has renewed
#   plain      protected and in stack mode, with a host name and an anonymous volume
#   wiki       project files that git tracks, one that only its checkout had, two that the service wrote; their owner is 1234
#   part       two services with different versions of one config; a dependency that --no-deps has left out
#   ledger     failed over; the incident was acknowledged by the host's name
#   books      failed over later, and not acknowledged
# target/    repositories of restic with the state, and with shop's anonymous volumes and uploaded image
# laptop/    the folders of the stacks. Unpacking makes them other checkouts than those that were deployed.
# files/     cluster.backup with its key.txt; the user's keys
# expected/  what that release said of it all
#
# Not in it: DNS records and their targets (no name server answers, and the stored "Lexicon" only passes the test of the
# credentials); the client's record of fetched files, and a deletion by the same checkout, because an unpacked directory has
# a new identity; volumes that are kept for only a day; encrypted traffic.
set -eEo pipefail
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/../host.sh"
# shellcheck source=test/host/released/stores/0.5.0_hosts.sh
. "$released/stores/0.5.0_hosts.sh"
trap 'explain $LINENO' ERR
patience=240
mkdir $expected $files $root/target
deploy() { laptop ada compose --progress quiet up -d "$@"; }
each='x-each: &each {image: localhost/app, stop_signal: SIGKILL, restart: always, deploy: {update_config: {monitor: 1s}}}'
with_volume() { # VERSION TAG - the tiny image, with VOLUME /data
	echo "image $1" >/run/tiny/version
	tar -C /run/tiny -c . | swarm image import -c 'ENTRYPOINT ["/tiny"]' -c 'VOLUME /data' - "$2"
}

# ---- the cluster
start m
manager_pid=$!
start w
worker_pid=$!
swarm init --advertise-addr 10.99.0.1 --cert-expiry 131400h --node-grace 20s --answer-timeout 5s --acme-url off \
	--backup-image localhost/restic:1 --backup-keep all --proxy-image localhost/haproxy:absent >/dev/null
worker join --advertise-addr 10.99.0.2 --token "$(swarm join-token -q worker)" 10.99.0.1:2377
swarm node update --label-add swarm.public-address=10.99.0.1 host-m
tiny_image 1 localhost/app:latest
new_key ada
swarm user add ada --key $files/ada.pub --role admin
swarm node pause host-w

# ---- shop: anonymous volumes of an image and of a mount, and three uploads of one tag, of which two are deployed
project $root/laptop/shop <<END
$each
services:
  db: {<<: *each, image: localhost/shop, ports: ["8081:80"], volumes: [/extra]}
END
with_volume 1 localhost/shop:latest
deploy -m 'the first release'
for v in data extra; do put shop_db /$v/f "$v saved"; done
with_volume 2 localhost/shop:latest
deploy -m 'the second release'

# ---- backups of shop, with its anonymous volumes and its image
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
eventually swarm backup target rm
eventually no_backup_runs
for j in $(swarm backup jobs -q); do curl -fsS -X DELETE --unix-socket /run/m/swarm.sock "http://x/backups/jobs/$j"; done
id=$(swarm image inspect -f '{{.Id}}' localhost/restic:1)
swarm update --backup-image localhost/restic:absent
eventually lacks swarm "$id"
eventually lacks worker "$id"
for v in data extra; do put shop_db /$v/f "$v newest"; done
with_volume 3 localhost/shop:latest
with_volume 1 localhost/notes:latest

# ---- ledger and books: two incidents of host-w. The first is acknowledged by the host's name.
fail_over() { # STACK PORT
	project "$root/laptop/$1" <<-END
		x-protect: failover
		$each
		services:
		  db: {<<: *each, ports: ["$2:80"], volumes: ["rows:/data"]}
		volumes: {rows: }
	END
	swarm node pause host-m
	deploy
	swarm node activate host-m
	put "$1_db" /data/f "$1 before"
	eventually copied m "$1 before"
	eventually shows "^$1_rows .* armed" swarm volume ls --format '{{.Name}} {{.Standby}}'
	kill -9 $worker_pid
	eventually shows "^$1_rows" swarm problems -f kind=data-failed-over --format '{{.Name}}'
	start w
	worker_pid=$!
	eventually shows '^host-w Ready' swarm node ls --format '{{.Hostname}} {{.Status}}'
	eventually put "$1_db" /data/f "$1 after"
}
fail_over ledger 8083
swarm problems --acknowledge host-w
fail_over books 8084
swarm node pause host-w

# ---- gone: anonymous volumes after "down"
project $root/laptop/gone <<END
$each
services:
  db: {<<: *each, image: localhost/notes, ports: ["8082:80"], volumes: [/extra]}
END
deploy
for v in data extra; do put gone_db /$v/f "$v of gone"; done

# ---- fresh: anonymous volumes that "up -V" has renewed
project $root/laptop/fresh <<END
$each
services:
  db: {<<: *each, image: localhost/notes, ports: ["8086:80"]}
END
deploy
put fresh_db /data/old 'before the renewal'
deploy -V
put fresh_db /data/f 'after the renewal'

# ---- plain: a protected stack in stack mode, with a host name and an anonymous volume
project $root/laptop/plain <<END
x-protect: true
x-swarm-meaning: stack
services:
  db: {image: localhost/notes, stop_signal: SIGKILL, ports: ["8087:80"], deploy: {update_config: {monitor: 1s}}}
END
laptop ada stack deploy -q -c compose.yaml plain
put plain_db /data/f 'in stack mode'
eventually page 8087/version
page 8087/proc/sys/kernel/hostname >$expected/hostname

# ---- wiki: files that git tracks, files of one checkout only, and the owner of the project directory
project $root/laptop/wiki <<END
$each
services:
  app: {<<: *each, ports: ["8085:80"], volumes: ["./pages:/pages"]}
END
mkdir pages
for f in pages/{home,tracked,both,upload}; do echo "$f 1" >$f; done
echo pages/upload >.gitignore
git init -q
git add -A
git -c user.name=ada -c user.email=ada@example.com commit -qm 'the pages'
chown -R 1234:1234 .
GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=safe.directory GIT_CONFIG_VALUE_0='*' deploy
put wiki_app /pages/both 'pages/both by the service'
put wiki_app /pages/own 'pages/own by the service'
rm -r .git

# ---- part: a config that only one of its services has in the new version, and a dependency that --no-deps has left out
project $root/laptop/part <<END
$each
services:
  a: {<<: *each, ports: ["8088:80"], configs: [words]}
  b: {<<: *each, ports: ["8089:80"], configs: [words]}
  c: {<<: *each, ports: ["8090:80"], depends_on: [never]}
  never: *each
configs: {words: {file: words}}
END
echo 'words 1' >words
deploy a b
echo 'words 2' >words
deploy --no-deps a c

# ---- DNS settings. The "sh" of this image is tiny, which prints the file "-c" and so passes the test of the credentials.
mkdir -p /run/lexicon/bin
cp /run/tiny/tiny /run/lexicon/bin/sh
: >/run/lexicon/-c
tar -C /run/lexicon -c . | swarm image import - localhost/lexicon:1
echo LEXICON_POWERDNS_AUTH_TOKEN=not-a-real-token |
	swarm dns set -f --credentials - --image localhost/lexicon:1 --zone example.com --zone example.org --replace 10.99.0.77 powerdns

swarm node activate host-w
for text in 'data newest' 'data of gone' 'after the renewal' 'in stack mode' 'ledger after' 'books after'; do eventually copied w "$text"; done
env -C $root/laptop/gone laptop ada compose --progress quiet down
swarm backup create -q -o $files/cluster.backup
sleep 3

# ---- what this release says of it all, in fields that its manual has
keep /swarm '{ID, CreatedAt, JoinTokens, Labels: .Spec.Labels}'
keep /nodes 'map({ID, Labels: .Spec.Labels}) | sort_by(.ID)'
keep /swarm/dns '{Provider, Image, Zones, Replace, Secret}'
keep /swarm/volumes '.Volumes | map({Name, NodeID, Epoch}) | sort'
keep /swarm/applications '.Applications | map({Name, Revision, Hosts, Volumes}) | sort_by(.Name)'
for s in $(swarm stack ls --format '{{.Name}}'); do
	keep "/stacks/$s/history" 'map({Number, Kind, Author, Message, Result, Changes: (.Changes | map({Type, Name, Action}))}) | sort_by(.Number)'
	keep "/stacks/$s/risks" '{Protect}'
done
# Without the order and the times of updates, whose defaults may change.
for s in $(swarm service ls --format '{{.Name}}'); do
	keep "/services/$s" '{ID, CreatedAt, Endpoint, Spec: (.Spec | del(.UpdateConfig, .RollbackConfig, .TaskTemplate.RestartPolicy.Delay,
		.TaskTemplate.ContainerSpec.StopGracePeriod))}'
done
swarm backup show --format '{{.Type}} {{.Name}}' $files/cluster.backup | LC_ALL=C sort >$expected/backup.txt
swarm volume ls -a
swarm image ls
swarm status || true
ls -ln $root/m/volumes/wiki_*/_data

pack "$2"
