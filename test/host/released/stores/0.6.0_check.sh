#!/bin/bash
# 0.6.0_check.sh [SWARM] - opens the directories of two hosts that ran release 0.6.0,
# continues with its stacks, and restores its backups. 0.6.0_make.sh says what they hold.
# Fields, columns and objects that a later release adds are ignored.
set -u
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/../host.sh"
# shellcheck source=test/host/released/stores/0.5.0_hosts.sh
. "$released/stores/0.5.0_hosts.sh"

unpack 0.6.0
release() { page "$1/proc/self/environ" | tr '\0' '\n' | sed -n 's/^RELEASE=//p'; } # PORT

# A removed container's files are kept for a week, and the name of their directory, SERVICE+TASK+SECONDS+BYTES, has the date.
for layer in "$root"/m/layers/*+*+*+*; do
	IFS=+ read -r service task _ bytes <<<"$layer"
	mv -T "$layer" "$service+$task+$(date +%s)+$bytes"
done

start_hosts
answers_as_before

# ---- the queue: the power cut has ended the one-off task
soon 'the queued release runs' 2 release 8087
soon 'and is recorded for its deployer' 'ci succeeded' bash -c \
	"swarm stack history -f number=2 --format '{{.Author}} {{.Result}}' queue | sed 's/@.* / /'"

# ---- containers: their files and host names
soon 'a container keeps its files through the reboot' 'in the running container' pages 8081/upload
same 'and its host name' "$(cat $expected/hostname)" page 8081/proc/sys/kernel/hostname
same 'the release from before the automatic rollback runs' 'image 1' pages 8081/version
soon 'which is still a problem' 1 bash -c 'swarm problems -q -f kind=deployment-rolled-back | wc -l'
works "a replaced container's files are recovered" swarm service recover --task "$(cat $expected/first-task)" shop_web recovered
same 'with their content' 'in the first container' cat recovered/upload
works "and those of a removed service" swarm service recover gone_app removed
same 'with their content' 'in a removed container' cat removed/upload

# ---- volumes
soon 'the merged files' 'conf/main 2 conf/later 2 conf/users by the service pages/home by the service' \
	pages 8085/{conf/{main,later,users},pages/home}
soon 'the newest data' 'data 4 other 4' pages 8086/{data,other}/f
soon 'the rows after the failover' 'a after b after' pages 808{3,4}/data/f
finish_if_only_opening

# ---- hooks and rollbacks
hooks() { swarm service logs --raw --since "$since" shop_hooks 2>&1 | grep -aoE 'after-start|before-stop' | sort -u | xargs; }
soon 'the service with hooks runs' 1/1 swarm service ls -f name=shop_hooks --format '{{.Replicas}}'
since=$(date +%s)
composes 'it is restarted' shop restart hooks
soon 'and both hooks run' 'after-start before-stop' hooks
works 'a rollback after the automatic one' env -C checkout/shop swarm rollback -q
same 'does not bring the broken release back' 2 release 8081
before=$(sorted tasks shop)
composes 'the unchanged file is deployed' shop up -d hooks
same 'which replaces no task' "$before" sorted tasks shop
works 'a rollback to the first release' env -C checkout/shop swarm rollback -q --to 1
soon 'has its variable' 1 release 8081
same 'and the same host name' "$(cat $expected/hostname)" page 8081/proc/sys/kernel/hostname

# ---- merged files
before=$(sorted tasks wiki)
composes 'an unchanged checkout is deployed' wiki up -d
same 'which replaces no task' "$before" sorted tasks wiki
for f in conf/{users,main} pages/home; do echo "$f 3" >checkout/wiki/$f; done
rm checkout/wiki/conf/later
composes 'changed files are deployed without a flag' wiki up -d
soon 'both choices still hold' 'conf/main 3 conf/users by the service pages/home by the service conf/own by the service' \
	pages 8085/{conf/{main,users},pages/home,conf/own}
fails 'a file that a deployment added and the client deleted is gone' swarm cp wiki_app:/conf/later -
echo 'conf/touched 3' >checkout/wiki/conf/touched
fails 'a change of the service is still known' env -C checkout/wiki laptop ada compose up -d
same 'and stays' 'conf/touched by the service' pages 8085/conf/touched

# ---- the restore point that was made from an older one
works 'one volume is rolled back' swarm stack rollback -q -f --with-data --to 3.1 --volume big_data big
soon 'and only that' 'data 3 other 4' pages 8086/{data,other}/f
same 'its large file' '' cmp <(swarm cp big_db:/data/filling - | tar -xO) <(head -c 66M /dev/zero | tr '\0' a)
fails 'a file that only the older point had' swarm cp big_db:/data/gone -

# ---- volumes that failed over together
works 'one previous primary copy is promoted' swarm volume promote ledger_rows --on host-w
soon 'and both switch back' 'a before b before' pages 808{3,4}/data/f

# ---- a new host, from the backup of the state
switch_to_new_host
works 'it is restored' swarm init --advertise-addr 10.99.0.3 --restore $files/cluster.backup --key-file $files/key.txt --new-identity
soon 'the settings' 'auto off' swarm cluster inspect --format '{{index .Spec.Labels "swarm.encryption"}} {{index .Spec.Labels "swarm.write-tracking"}}'
same 'the hooks' '7 /proc' swarm service inspect -f '{{range .Spec.TaskTemplate.ContainerSpec.PreStop}}{{.User}} {{.Dir}}{{end}}' shop_hooks
same 'the history' '1 succeeded 2 succeeded 3 failed 4 succeeded' sorted swarm stack history --format '{{.Number}} {{.Result}}' shop
finish
