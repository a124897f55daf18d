# 0.3.0_hosts.sh - the hosts of the archives from 0.3.0 on: those of 0.2.0. The third
# one is empty, for a restore. Sourced after host.sh.
#
# shellcheck shell=bash disable=SC2034,SC2154 # variables of other files
# shellcheck source=test/host/released/stores/0.2.0_hosts.sh
. "$released/stores/0.2.0_hosts.sh"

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

# ---- to make an archive

keep() { # PATH JQ
	get "$1" | jq -ce --arg p "$1" --arg f "$2" "{path: \$p, filter: \$f, answer: ($2)}" \
		>>$root/expected/answers.jsonl
}

pack() { # ARCHIVE
	kill "$worker_pid" "$locked_pid"
	wait "$worker_pid" "$locked_pid"
	kill -9 "$manager_pid"
	wait "$manager_pid" || true
	tar -C "$DIR/kept" --xattrs --xattrs-include='*' --numeric-owner --sparse --sort=name \
		--exclude ./locked --exclude './*/cache/backup/*' -I 'xz -9e' -cf "$1" .
}

# ---- to open it

unpack() { # VERSION
	cd $root && tar --xattrs --xattrs-include='*' --numeric-owner --warning=no-timestamp \
		-xJf "$released/stores/$1.tar.xz" || exit 2
}

compare() { # PATH LINE
	get "$1" | jq "$(jq -r .filter <<<"$2")" >/run/answer &&
		jq -r --slurpfile got /run/answer "$differences" <<<"$2"
}
lost_fields() {
	cut -d' ' -f1 expected/shapes.txt | uniq | while read -r path; do shape "$path"; done |
		grep -vxFf - expected/shapes.txt
}
# Each value that the API showed is still there, and each field has its type.
answers_as_before() {
	while read -r path line; do
		same "$path" '' compare "$path" "$line"
	done < <(jq -r '"\(.path) \(tojson)"' expected/answers.jsonl)
	soon 'the fields of the answers' '' lost_fields
}
