#!/bin/bash
# 0.5.0_check.sh [SWARM] - opens the directories of two hosts that ran release 0.5.0,
# continues with its stacks, and restores its backups. 0.5.0_make.sh says what they hold.
# Fields, columns and objects that a later release adds are ignored.
set -u
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/../host.sh"
# shellcheck source=test/host/released/stores/0.5.0_hosts.sh
. "$released/stores/0.5.0_hosts.sh"

unpack 0.5.0
variables() { page 8081/proc/self/environ | tr '\0' '\n' | grep -E '^(EDITION|PASSWORD|TOKEN)=' | sort | xargs; }
shop=(env -C checkout/shop laptop ada) wiki=(env -C checkout/wiki laptop ada)

start_hosts
answers_as_before

# ---- the data and the files
soon 'a path that is a volume' 'newest rows seed 1' pages 8081/data/{f,seeded}
soon 'large and small files that are only read' 'big 1 page 2 conf 1 image 2' pages 8082/{site/big,site/link,conf/f,version}
same 'all of a large file' '' cmp <(page 8082/site/big) checkout/shop/site/big
soon 'a large writable folder, and a single file' 'film 1 an upload settings 1' pages 8085/{media/big,media/f,settings.json}
soon 'the volumes that have failed over' 'rows of a rows of b' pages 808{3,4}/data/f
soon 'only the loss that was not acknowledged' ledger_unseen swarm problems -f kind=data-failed-over --format '{{.Name}}'
works 'it is acknowledged' swarm problems --acknowledge ledger_unseen
soon 'and then gone' '' swarm problems -q -f kind=data-failed-over
finish_if_only_opening

# ---- a checkout without .env and the env file
shop_tasks() { tasks shop; swarm service ps -q shop_migrate; }
before=$(sorted shop_tasks)
works 'it is deployed' "${shop[@]}" up -q
same 'which replaces no task, and repeats no migration' "$before" sorted shop_tasks
same 'the kept variables' 'EDITION=two PASSWORD=second TOKEN=from-the-file' variables
fails 'an empty value is refused' env PASSWORD= "${shop[@]}" up -q
echo 'seed 2' >checkout/shop/db/data/seeded
large checkout/shop/site/big 'big 2'
works 'changed files are deployed' "${shop[@]}" up -q
soon 'they arrive, and the data stays' 'seed 2 newest rows big 2 page 2' pages 8081/data/{seeded,f} 8082/site/{big,link}
same 'the variables are still kept' 'EDITION=two PASSWORD=second TOKEN=from-the-file' variables
large checkout/wiki/media/big 'film 2'
echo 'settings 2' >checkout/wiki/settings.json
echo 'changed on the laptop' >checkout/wiki/pages/f
fails 'a file that both have changed' "${wiki[@]}" up -q
works 'the others are deployed' "${wiki[@]}" up -q --accept data:files
soon 'and arrive' 'film 2 an upload settings 2 changed by the service' pages 8085/{media/big,media/f,settings.json,pages/f}

# ---- the history has its images, files, variables and data
works 'a rollback with data' "${shop[@]}" rollback -q -f --with-data --to 1.1
soon 'has them all' 'first rows seed 1 big 1 page 1 image 1' pages 8081/data/{f,seeded} 8082/{site/big,site/link,version}
same 'and the first variables' 'EDITION=one PASSWORD=first TOKEN=from-the-file' variables

# ---- a stack that was down keeps its level and its data; the tag means its last load
works 'it is deployed' env -C $root/project/notes swarm stack deploy -q
soon 'on its volumes, not on its former folder' 'in the volume unnamed rows image 2' pages 8086/{data/f,unnamed/f,version}
level() { get "/stacks/$1/risks" | jq -r .Protect; }
same 'its level' true level notes
works "a deployer's load is still its own" bash -c 'tar -C checkout/site -c . | by ci up -q --archive - -p site'
soon 'and runs' 'image 3' by ci stack exec -q --stack site web /tiny /version

# ---- the standbys go on
echo 'later rows' >f
works 'a write' swarm cp -q f ledger_a:/data/f
soon 'reaches the worker' 'later rows' only 'later rows' grep -rhs 'later rows' $root/w
armed() { swarm volume ls --format '{{.Name}} {{.Standby}}' | sed -n '/^ledger_seen / { s/.*[ (]armed.*/armed/; p }'; }
soon 'whose standby is armed' armed armed

# ---- a new host, from the repositories
switch_to_new_host
program_image restic
works 'a cluster to hold an image' swarm init --advertise-addr 10.99.0.3 --acme-url off
works 'an image of restic' swarm image import restic.tar localhost/restic:2
works 'it ends' swarm leave --force
works 'the repositories are restored' swarm init --advertise-addr 10.99.0.3 --restore $root/target \
	--key-file $files/key.txt --backup-image localhost/restic:2 --new-identity --resume
patience=180 soon 'the data, the large files and the image' 'saved rows big 1 page 2 image 2' \
	pages 8081/data/f 8082/{site/big,site/link,version}
same 'the level' true level shop
works 'a checkout without .env' env -C $root/laptop/shop swarm up -q
soon 'has the kept variables' 'EDITION=two PASSWORD=second TOKEN=from-the-file' variables
finish
