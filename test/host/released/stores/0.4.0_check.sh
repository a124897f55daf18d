#!/bin/bash
# 0.4.0_check.sh [SWARM] - opens the directories of two hosts that ran
# release 0.4.0, checks that the API answers as it did, and returns to that
# release's restore points and backups. 0.4.0_make.sh says what they hold.
set -u
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/../host.sh"
# shellcheck source=test/host/released/stores/0.3.0_hosts.sh
. "$released/stores/0.3.0_hosts.sh"

unpack 0.4.0
start_hosts
soon 'a volume' newest rows shop_db || finish
same 'an unnamed volume' lasts swarm exec shop_db cat /unnamed/rows
soon 'a preview' first rows trial_db
same 'a clone' first bash -c 'swarm volume export cloned | tar -xO'
answers_as_before
lost_records() { swarm audit --format '{{.User}} {{.Action}} {{.Object}}' | grep -vxFf - expected/audit.txt; }
same 'the audit' '' lost_records
same 'a stopped stack' '' swarm ps -q -f name=^site_
says 1 '' bash -c 'swarm problems | grep changed-by-upgrade'

# ---- the work goes on
says 0 '' env -C shop swarm stack diff
load_restic 2 >/dev/null
says 0 '' swarm update --backup-image localhost/restic:2
says 0 '' swarm volume restore -q --as look shop_data
same 'a backup' saved bash -c 'swarm volume export look | tar -xO'
says 0 '' swarm backup verify --key-file files/key files/cluster.backup
says 0 '' swarm stack rollback -q -f --with-data --to 1.1 shop
soon 'a restore point' first rows shop_db
says 0 EDITION=1 swarm exec shop_db env
finish
