# 0.3.0_hosts.sh - the hosts of released/0.3.0.tar.xz: those of 0.2.0. The third
# one is empty, for a restore. Sourced after host.sh.
#
# shellcheck shell=bash disable=SC2034,SC2154 # variables of other files
# shellcheck source=test/host/released/0.2.0_hosts.sh
. "$released/0.2.0_hosts.sh"

# The archive has no image of restic, which is large.
load_restic() { # TAG
	[ -e /run/restic.tar ] || PYTHONPATH=$released/.. python3 -Bc \
		'import backups; backups.write_image("/run/restic.tar")'
	swarm image load -q -i /run/restic.tar &&
		swarm image tag localhost/restic:1 "localhost/restic:$1"
}

get() { curl -fsS -m 120 --unix-socket /run/m/swarm.sock "http://localhost/v1.50$1"; }
rows() { swarm exec "$1" cat /d/rows; }
write() { swarm exec "$1" sh -c "echo $2 >/d/rows"; }
standby_has() { grep -qx "$1" $root/*/volumes/~standby.*/_data/rows; }
no_backup_runs() { prints '' swarm backup jobs -q -f state=running; }

# Prints the path and the type of each value in an answer.
shape() {
	get "$1" | jq -r --arg p "$1" 'paths(type != "object" and type != "array" and . != null) as $at |
		"\($p) \($at | map(strings) | join(".")) \(getpath($at) | type)"' | sort -u
}
