#!/bin/bash
# 0.7.0_check.sh [SWARM] - opens the directories of two hosts that ran release 0.7.0,
# continues with its stacks, and restores its backups. 0.7.0_make.sh says what they hold.
# Fields, columns and objects that a later release adds are ignored.
set -u
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/../host.sh"
# shellcheck source=test/host/released/stores/0.5.0_hosts.sh
. "$released/stores/0.5.0_hosts.sh"

unpack 0.7.0
unchanged() { # PROJECT
	local before
	before=$(sorted tasks "$1")
	composes "$1 is deployed without a change" "$1" up -d
	same 'which replaces no task' "$before" sorted tasks "$1"
}

start_hosts
soon 'the anonymous volumes, and the deployed image' 'data newest extra newest image 2' pages 8081/{data/f,extra/f,version}
soon 'the renewed volume' 'after the renewal' pages 8086/data/f
soon 'a protected stack in stack mode' 'in stack mode' pages 8087/data/f
soon 'the rows after the failovers' 'ledger after books after' pages 808{3,4}/data/f
soon 'each service has its version of the config' 'words 2 words 1' pages 808{8,9}/words
soon 'a dependency that was left out is not awaited' 'image 1' pages 8090/version
soon 'the project files' 'pages/home 1 pages/tracked 1 pages/upload 1' pages 8085/pages/{home,tracked,upload}
answers_as_before

# ---- the incidents
losses() { swarm problems -f kind=data-failed-over --format '{{.Name}}'; }
soon 'only the incident that was not acknowledged' books_rows losses
works "it is acknowledged by its host's name" swarm problems --acknowledge host-w
soon 'and then gone' '' losses
finish_if_only_opening
works 'the previous primary copy of the first incident is promoted' swarm volume promote ledger_rows --on host-w
soon 'and has its rows' 'ledger before' pages 8083/data/f

# ---- images, and the anonymous volumes through each kind of change
composes 'the tag is deployed' shop up -d
soon 'and means its last upload' 'data newest extra newest image 3' pages 8081/{data/f,extra/f,version}
works 'a rollback to the first release' env -C checkout/shop swarm rollback -q --to 1
soon 'has its image, and the data' 'data newest extra newest image 1' pages 8081/{data/f,extra/f,version}
composes 'the stack is removed' shop down
composes 'and deployed again' shop up -d
soon 'on the same volumes' 'data newest extra newest' pages 8081/{data,extra}/f
composes 'a stack that 0.7.0 removed is deployed' gone up -d
soon 'on its volumes' 'data of gone extra of gone' pages 8082/{data,extra}/f
unchanged fresh
composes 'its container is replaced' fresh up -d --force-recreate
soon 'which does not renew the volume again' 'after the renewal' pages 8086/data/f
fails 'nor bring the old one back' swarm cp fresh_db:/data/old -
works 'the task in stack mode is replaced' swarm service update -q --force plain_db
soon 'and keeps its volume and its host name' "in stack mode $(cat $expected/hostname)" pages 8087/{data/f,proc/sys/kernel/hostname}

# ---- another checkout of the project files
unchanged wiki
rm checkout/wiki/pages/{tracked,upload}
for f in pages/{home,new}; do echo "$f 2" >checkout/wiki/$f; done
composes 'it lacks two files' wiki up -d
soon "the first checkout's upload stays" 'pages/home 2 pages/new 2 pages/upload 1 pages/own by the service' pages 8085/pages/{home,new,upload,own}
fails 'the file that git tracked is deleted' swarm cp wiki_app:/pages/tracked -
owner() { swarm cp "$1" - | tar --numeric-owner -tv | cut -d' ' -f2; }
same "old and new files belong to the first deployment's owner" '1234/1234 1234/1234' eval 'echo $(owner wiki_app:/pages/upload) $(owner wiki_app:/pages/new)'
echo 'pages/both 2' >checkout/wiki/pages/both
fails "the service's change is still known" env -C checkout/wiki laptop ada compose up -d
composes 'it is fetched' wiki fetch ./pages/both
same 'to the checkout' 'pages/both by the service' cat checkout/wiki/pages/both
echo 'pages/both combined' >checkout/wiki/pages/both
composes 'and deployed after an edit' wiki up -d
soon 'which arrives' 'pages/both combined' pages 8085/pages/both
composes 'the rest of a stack is deployed' part up -d b
soon 'and gets the new config' 'words 2 words 2' pages 808{8,9}/words

# ---- the DNS credentials, and the address from which the proxies call
works 'a service gets the secret of the DNS settings' swarm service create -q --name reader -p 8091:80 --stop-signal KILL --update-monitor 1s \
	--secret "source=$(get /swarm/dns | jq -r .Secret),target=dns" localhost/app
soon 'with the credentials' LEXICON_POWERDNS_AUTH_TOKEN=not-a-real-token pages 8091/run/secrets/dns
works 'it is removed' swarm service rm reader
works 'the settings are removed' swarm dns off
program_image haproxy
works 'an image of HAProxy' swarm image import haproxy.tar localhost/haproxy:1
works 'its name' swarm update --proxy-image localhost/haproxy:1
works 'a route' swarm service create -q --name routed --stop-signal KILL --update-monitor 1s --route shop.localhost:80 localhost/app
caller() { # the first two numbers of the address of the task's client
	curl -sSk -m 5 --resolve shop.localhost:443:10.99.0.1 https://shop.localhost/proc/net/tcp |
		sed -nE 's/.*:0050 ....(..)(..):.... 01 .*/0x\2 0x\1/p' | sort -u | xargs printf '%d.%d'
}
soon "the proxies call from the ingress network" \
	"$(swarm network inspect -f '{{(index .IPAM.Config 0).Subnet}}' ingress | cut -d. -f1,2)" caller

# ---- a new host: the backup of the state, and then the repositories
switch_to_new_host
works 'it is restored' swarm init --advertise-addr 10.99.0.3 --restore $files/cluster.backup --key-file $files/key.txt
soon 'with the DNS settings' 'powerdns example.com example.org' bash -c \
	"curl -sS --unix-socket /run/n/swarm.sock http://x/swarm/dns | jq -r '[.Provider, .Zones[]] | join(\" \")'"
program_image restic
works 'an image of restic' swarm image import restic.tar localhost/restic:2
works 'that cluster ends' swarm leave --force
works 'the repositories are restored' swarm init --advertise-addr 10.99.0.3 --restore $root/target \
	--key-file $files/key.txt --backup-image localhost/restic:2 --new-identity --resume
patience=180 soon 'the anonymous volumes and the uploaded image' 'data saved extra saved image 2' pages 8081/{data/f,extra/f,version}
finish
