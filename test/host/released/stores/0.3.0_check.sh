#!/bin/bash
# 0.3.0_check.sh [SWARM] - opens the directories of two hosts that ran
# release 0.3.0, checks that the API answers as it did, and restores that
# release's backups. 0.3.0_make.sh says what they hold.
set -u
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/../host.sh"
# shellcheck source=test/host/released/stores/0.3.0_hosts.sh
. "$released/stores/0.3.0_hosts.sh"

unpack 0.3.0
cp -a target untouched

start_hosts
soon 'a volume' newest rows shop_db || finish
soon 'a folder' saved-files rows shop_files
soon 'a volume that was moved and restored' saved-moved rows shop_moved
answers_as_before

# ---- the work goes on
write shop_db later
says 0 '' env -C shop swarm stack diff
says 0 '' swarm stack rollback -d shop
until_says EDITION=1 swarm exec shop_web env
says 0 '' swarm service run -q report
says 0 '^2 succeeded' swarm service runs --format '{{.Number}} {{.Result}}' report
says 0 '' swarm volume promote --on store-worker shop_moved
soon 'a former copy' former rows shop_moved
load_restic 2 >/dev/null
says 0 '' swarm update --backup-image localhost/restic:2
says 0 '' swarm volume restore -q --as look shop_data
same 'a backup' saved-db bash -c 'swarm volume export look | tar -xO'
says 0 '' swarm volume backup -q shop_data
eventually standby_has later || not_so 'the standby' 'it gets no sync'
until_says armed swarm volume ls

# ---- a new host takes the place of both
says 0 '' swarm backup verify --key-file files/key files/cluster.backup
mv shop/uploads shop/lost # the hosts share this file system
export SWARM_HOST=unix:///run/l/swarm.sock
load_restic 2 >/dev/null
says 0 '' swarm init --advertise-addr 127.0.0.1 --restore $root/untouched --key-file files/key \
	--backup-image localhost/restic:2 --resume
for s in db files moved; do soon "the restored data of $s" saved-$s rows shop_$s; done
finish
