# 0.5.0_hosts.sh - the hosts of the archives from 0.5.0 on, for the scripts that make and
# check them. Sourced after host.sh. The script runs on m (10.99.0.1), which has a real
# sshd. w (10.99.0.2) is the worker, and n (10.99.0.3) is an isolated host for restores.
#
# shellcheck shell=bash disable=SC2034,SC2154 # variables of other files
root=/var/lib/today
files=$root/files expected=$root/expected
umask 022
mkdir -p kept scratch $root /run/{m,w,n,sshd}
mount --bind kept $root && cd scratch || exit 2
ip netns add w
ip netns add n
ip link add eth0 type veth peer name eth0 netns w
ip -n n link add eth0 type veth peer name loose
ip addr add 10.99.0.1/24 dev eth0
ip -n w addr add 10.99.0.2/24 dev eth0
ip -n n addr add 10.99.0.3/24 dev eth0
for link in lo eth0; do ip link set $link up; ip -n w link set $link up; ip -n n link set $link up; done
ip -n n link set loose up
PATH=$PATH:/usr/sbin
unset "${!COMPOSE_@}" SWARM_CONTEXT SWARM_SOCKET COMMAND EDITION PASSWORD RELEASE
export SWARM_HOST=unix:///run/m/swarm.sock XDG_CONFIG_HOME=$root/client
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1

# ---- logins. The accounts and the settings of sshd exist only in the namespaces.
rm /run/bin/swarm
install "$SWARM" /run/bin/swarm # a copy, which every user can run
chmod 755 /run/bin
printf '%s\n' 'root:*:0:0::/root:/bin/sh' 'sshd:*:989:989::/run/sshd:/bin/false' \
	'swarm-api:*:990:990::/run/m/users:/bin/sh' >/run/passwd
printf '%s\n' 'root:x:0:' 'sshd:x:989:' 'swarm-api:x:990:' >/run/group
printf '%s:*:::::::\n' root sshd swarm-api >/run/shadow
for f in passwd group shadow; do mount --bind /run/$f /etc/$f || exit 2; done
mount -t tmpfs -o mode=755 none /etc/ssh || exit 2
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/host_key
printf '%s\n' 'HostKey /etc/ssh/host_key' 'ListenAddress 10.99.0.1' >/etc/ssh/sshd_config
printf '%s\n' 'UserKnownHostsFile /dev/null' 'StrictHostKeyChecking no' 'BatchMode yes' 'IdentitiesOnly yes' \
	'IdentityAgent none' 'KexAlgorithms curve25519-sha256' 'LogLevel ERROR' >/run/ssh_config
"$(command -v sshd)" -E /run/sshd.log || exit 2
# "by USER WORD..." runs a command through ssh. "laptop USER WORD..." runs the client of another computer.
# shellcheck disable=SC2016 # for those shells
{
	printf '#!/bin/sh\nexec %s -F /run/ssh_config -i "%s/$WHO" "$@"\n' "$(command -v ssh)" $files >/run/ssh
	printf '#!/bin/sh\nexport WHO=$1; shift\nexec ssh swarm-api@10.99.0.1 -- "$@"\n' >/run/by
	printf '#!/bin/sh\nexport WHO=$1; shift\nexec unshare --uts sh -c %s sh "$@"\n' \
		"'hostname laptop; exec swarm -H ssh://swarm-api@10.99.0.1 \"\$@\"'" >/run/laptop
}
install /run/{ssh,by,laptop} /run/bin
hash -r

start() { # m|w|n - sets $! to the daemon. Only m has the directory "project".
	local enter=()
	mkdir -p $root/project "$DIR/scratch/project-$1"
	# shellcheck disable=SC2016 # for that shell
	[ "$1" = m ] || enter=(nsenter --net="/run/netns/$1" unshare --mount sh -c
		'mount --bind "$0" /var/lib/today/project && exec "$@"' "$DIR/scratch/project-$1")
	"${enter[@]}" swarm daemon --root "$root/$1" --run "/run/$1" --hostname "host-$1" </dev/null >>"/run/$1/log" 2>&1 &
	eventually swarm -H "unix:///run/$1/swarm.sock" info
}
worker() { swarm -H unix:///run/w/swarm.sock "$@"; }
get() { curl -gfsS -m 120 --unix-socket /run/m/swarm.sock "http://localhost/v1.50$1"; }

# The containers serve their files by HTTP; see tiny.c.
page() { curl -fsS -m 3 "http://10.99.0.1:$1"; } # PORT/PATH

program_image() { # PROGRAM - writes PROGRAM.tar, for "image import", from this machine's program
	local file
	install -D "$(command -v "$1")" "image-$1/bin/$1"
	for file in $(ldd "image-$1/bin/$1" 2>/dev/null | grep -o '/[^ ]*'); do install -D "$file" "image-$1$file"; done
	tar -C "image-$1" --mode a+rX -cf "$1.tar" .
}

# Writes a file that is too large for a secret, but small in an archive. Its last line is TEXT.
large() { { printf 'a line that fills the file\n%.0s' {1..45000}; echo "$2"; } >"$1"; } # FILE TEXT

# ---- to make an archive

shows() { grep -qE "$1" <<<"$("${@:2}")"; } # REGEX COMMAND... - whatever its exit status
put() { echo "$3" >/run/f; swarm cp -q /run/f "$1:$2"; } # SERVICE FILE TEXT
copied() { grep -qs "$2" $root/"$1"/volumes/~standby*/_data/f; } # m|w TEXT
lacks() { "$1" image rm -f "$2" || ! "$1" image inspect "$2"; } # swarm|worker IMAGE
project() { mkdir -p "$1" && cd "$1" && cat >compose.yaml; } # DIRECTORY <FILE
new_key() { ssh-keygen -q -N '' -C "$1" -t ed25519 -f "$files/$1"; } # USER
restore_is_tested() { get /drills | jq -e 'any(.GoodAt and .Phase == "ended")'; }
no_backup_runs() { prints '' swarm backup jobs -q -f state=running; }
explain() { echo "line $1 failed"; swarm service ls; swarm volume ls -a; swarm problems; tail -n 25 /run/[mw]/log; }

tiny_image() { # VERSION TAG
	mkdir -p /run/tiny
	gcc -Os -s -static -nostdlib -fno-stack-protector -Wl,-n,--build-id=none -o /run/tiny/tiny "$released/stores/tiny.c"
	echo "image $1" >/run/tiny/version
	tar -C /run/tiny -c . | swarm image import -c 'ENTRYPOINT ["/tiny"]' - "$2"
}

keep() { # PATH JQ - records the part of an answer that must not change
	get "$1" | jq -ce --arg p "$1" --arg f "$2" "{path: \$p, filter: \$f, answer: ($2)}" >>$expected/answers.jsonl
}

# Stops the worker's daemon. The manager's daemon and the containers lose power.
pack() { # ARCHIVE
	kill "$worker_pid"
	wait "$worker_pid"
	kill -9 "$manager_pid"
	wait "$manager_pid" || true
	tar -C "$DIR/kept" --xattrs --xattrs-include='*' --numeric-owner --sparse --sort=name \
		--exclude './[mw]/cache/backup/*' --exclude './[mw]/images/layers/whoami-*' \
		--warning=no-file-ignored -I 'xz -9' -cf "$1" .
}

# ---- to check it

unpack() { # VERSION
	tar -C $root --xattrs --xattrs-include='*' --numeric-owner --warning=no-timestamp \
		-xJf "$released/stores/$1.tar.xz" && cp -r $root/laptop checkout || exit 2
}

start_hosts() {
	start m
	start w
	soon 'the nodes' $'host-m Ready\nhost-w Ready' swarm node ls --format '{{.Hostname}} {{.Status}}' || finish
}

compare() { # PATH LINE
	get "$1" | jq "$(jq -r .filter <<<"$2")" >/run/answer &&
		jq -r --slurpfile got /run/answer "$differences" <<<"$2"
}
answers_as_before() { # each value that the API showed is still there
	while read -r path line; do
		same "$path" '' compare "$path" "$line"
	done < <(jq -r '"\(.path) \(tojson)"' $expected/answers.jsonl)
}

lost_objects() {
	swarm backup show --key-file $files/key.txt --format '{{.Type}} {{.Name}}' $files/cluster.backup |
		LC_ALL=C sort | LC_ALL=C comm -13 - $expected/backup.txt
}
# Checks the backup file without a daemon, and directs the later commands to the empty host.
switch_to_new_host() {
	page() { nsenter --net=/run/netns/n curl -fsS -m 3 "http://10.99.0.3:$1"; }
	export SWARM_HOST=unix:///run/n/swarm.sock
	works 'the backup is verified' swarm backup verify --key-file $files/key.txt $files/cluster.backup
	same 'its objects' '' lost_objects
	start n
}

# The gate ends here. The long tests continue with changes and restores.
finish_if_only_opening() { [ -z "${ONLY_OPEN:-}" ] || finish; }

quiet() { timeout $((bad < 3 ? 200 : 15)) "$@" >/run/out 2>&1 || { echo "exit status $?"; tail -n 3 /run/out; }; }
works() { same "$1" '' quiet "${@:2}"; } # WHAT COMMAND...
fails() { same "$1" 'exit status 1' only 'exit status [0-9]+' quiet "${@:2}"; } # WHAT COMMAND...
only() { "${@:2}" 2>&1 | grep -oE -- "$1" | head -1; } # REGEX COMMAND...
sorted() { "$@" | LC_ALL=C sort | xargs; }
pages() { for p; do page "$p" | tail -n 1; done | xargs; }
tasks() { swarm stack ps -q -f desired-state=running "$1"; } # STACK
composes() { works "$1" env -C "checkout/$2" laptop ada compose "${@:3}"; } # WHAT PROJECT WORD...
