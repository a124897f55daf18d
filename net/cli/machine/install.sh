#!/bin/sh
# install.sh - functions for the first installation of swarm on a host, as root.
# A function that fails prints the reason as its last line. None replaces an
# installed swarm. The caller sets $systemd_unit and $openrc_script.
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
export LC_ALL=C DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
socket=/run/swarm/swarm.sock
export SWARM_HOST=unix://$socket
umask 022

has() { command -v "$1" >/dev/null; }
fail() {
	echo "$*"
	exit 1
}

check_host() {
	[ "$(uname -s)" = Linux ] || fail "swarm needs Linux, not $(uname -s)"
	case $(uname -r) in
	[0-4].* | 5.[0-9].* | 5.[0-9]-*)
		fail "Linux $(uname -r) is too old: install 5.10 or later"
		;;
	esac
	[ -d /run/systemd/system ] || [ -e /run/openrc/softlevel ] ||
		fail 'neither systemd nor OpenRC runs: install swarm by hand'
	! has swarm || swarm --version 2>&1 | grep -q '^Swarm version' ||
		fail "$(command -v swarm) is another program or damaged: remove it"
}

# A new host has no package lists, and its first updates hold the lock.
apt_install() {
	set -- -qq -o DPkg::Lock::Timeout=300 --no-remove install "$@"
	apt-get "$@" && return
	for _ in $(seq 150); do
		case $(apt-get -qq update 2>&1) in
		*'Could not get lock'*) sleep 2 ;;
		*) break ;;
		esac
	done
	apt-get "$@"
}

has_runtime() { has runc || has crun; }

# Alpine has runc in the repository "community", which its installer leaves off.
apk_install() {
	apk add -q "$@" || apk add -qU "$@" -X "$(
		sed -n 's,^\([^#@]*\)/main/*$,\1/community,p' /etc/apk/repositories | head -n 1
	)"
}

# RHEL 10 and its kin have only crun.
install_runtime() {
	if has apt-get; then
		apt_install --no-install-recommends runc ca-certificates
	elif has dnf; then
		dnf -qy install runc ca-certificates || dnf -qy install crun ca-certificates
	elif has zypper; then
		zypper -qn install runc ca-certificates || zypper -qn install crun ca-certificates
	elif has apk; then
		apk_install runc ca-certificates
	else
		fail 'no known package manager: install runc or crun by hand'
	fi
}

# Sets $file, for a package that is to arrive.
prepare_file() { # KIND
	dir=$(mktemp -d /var/tmp/swarm.XXXXXX) || exit
	trap 'rm -rf "$dir"' EXIT
	trap 'exit 1' HUP PIPE TERM
	file=$dir/swarm.$1
}

# The program gets its name last, so that an interrupted run can be repeated.
place_program() { # FILE
	mkdir -p /usr/local/bin && cd /usr/local/bin &&
		install -m 755 "$1" .swarm && ./.swarm --version &&
		sync .swarm && mv .swarm swarm && return
	rm -f /usr/local/bin/.swarm
	return 1
}

install_file() { # SHA256
	[ "$(sha256sum <"$file")" = "$1  -" ] ||
		fail 'the file that arrived has another SHA-256 than the original'
	case $file in
	*.deb) chmod 755 "$dir" && apt_install "$file" ;;
	*.tar.gz)
		tar -C /usr/local --exclude bin/swarm -xzf "$file" &&
			tar -C "$dir" -xzf "$file" bin/swarm &&
			place_program "$dir/bin/swarm"
		;;
	*) place_program "$file" ;;
	esac
}

write_service() { # TEXT MODE PATH
	mkdir -p "${3%/*}" && printf %s "$1" |
		sed "s,/usr/local/bin/swarm,$(command -v swarm)," >"$3.new" &&
		chmod "$2" "$3.new" && mv "$3.new" "$3"
}

start_by_systemd() {
	unit=systemd/system/swarm.service
	[ -e /etc/$unit ] || [ -e /usr/lib/$unit ] || [ -e /usr/local/lib/$unit ] ||
		write_service "${systemd_unit:?}" 644 /usr/local/lib/$unit || return
	systemctl daemon-reload && systemctl enable swarm || return
	systemctl start swarm || fail 'see "journalctl -u swarm" there'
}

start_by_openrc() {
	[ -e /etc/init.d/swarm ] ||
		write_service "${openrc_script:?}" 755 /etc/init.d/swarm || return
	rc-update add swarm default && env -i PATH=$PATH rc-service swarm start
}

add_group() {
	grep -q '^swarm:' /etc/group || groupadd --system swarm || addgroup -S swarm
}

answers() { swarm info >/dev/null; }
start_daemon() {
	! answers 2>/dev/null || return 0
	add_group || return
	if [ -d /run/systemd/system ]; then
		start_by_systemd
	else
		start_by_openrc
	fi || return
	for _ in $(seq 100); do
		! answers || return 0
		sleep 0.1
	done
	return 1
}

# Succeeds if a chain of iptables rejects or drops what no rule has accepted.
# The policy of FORWARD is Docker's if that runs; the daemon handles that case.
is_closed() { # PROGRAM CHAIN
	"$1" -S "$2" | grep -Eq "^-A $2 -j (REJECT|DROP)" && return
	"$1" -S "$2" | grep -qx -e "-P $2 DROP" &&
		{ [ "$2" = INPUT ] || ! "$1" -S DOCKER-USER >/dev/null; }
} 2>/dev/null

active_firewall() {
	if has firewall-cmd && firewall-cmd -q --state; then
		echo firewalld
	elif has ufw && ufw status | grep -qx 'Status: active'; then
		echo ufw
	elif is_closed iptables INPUT || is_closed iptables FORWARD; then
		echo iptables
	fi 2>/dev/null
}

# Adds a rule at the end of a closed chain, before a rule that rejects all.
accept_now() { # PROGRAM CHAIN RULE
	# shellcheck disable=SC2086 # RULE is a list of words
	is_closed "$1" "$2" && ! "$1" -C "$2" $3 2>/dev/null || return 0
	at=$("$1" -S "$2" | awk -v last="^-A $2 -j (REJECT|DROP)" '
		$0 ~ last { n = NR - 1; exit } { n = NR } END { print n }')
	# shellcheck disable=SC2086
	"$1" -I "$2" "$at" $3
}

# The same in a file of iptables-save. Saving all present rules instead would
# also store those of Docker and fail2ban.
accept_at_boot() { # FILE CHAIN RULE
	! grep -qxF -e "-A $2 $3" "$1" || return 0
	cp -p "$1" "$1.new" && awk -v rule="-A $2 $3" \
		-v last="^(COMMIT|-A $2 -j (REJECT|DROP))" '
		/^\*/ { is_filter = $1 == "*filter" }
		is_filter && $0 ~ last { print rule; is_filter = 0 } 1' \
		"$1" >"$1.new" && mv "$1.new" "$1"
}

saved_rules() { # PROGRAM
	case $1 in
	iptables) set -- "$1" rules.v4 rules-save ;;
	*) set -- "$1" rules.v6 rules6-save ;;
	esac
	for f in "/etc/iptables/$2" "/etc/iptables/$3" "/etc/iptables/$1.rules" \
		"/etc/sysconfig/$1"; do
		! grep -qs '^\*filter' "$f" || { echo "$f" && return; }
	done
}

# Prints "unsaved" if no known file restores the rules at boot.
open_iptables() { # UDP-PORTS
	for program in iptables ip6tables; do
		saved=$(saved_rules $program)
		while read -r chain rule; do
			is_closed $program "$chain" || continue
			accept_now $program "$chain" "$rule -j ACCEPT" || exit
			if [ -n "$saved" ]; then
				accept_at_boot "$saved" "$chain" "$rule -j ACCEPT" || exit
			else
				echo unsaved
			fi
		done <<-END
			INPUT -p tcp -m multiport --dports 2377,7946
			INPUT -p udp -m multiport --dports 7946,$1
			INPUT -p esp
			FORWARD -i swarm0
			FORWARD -o swarm0
		END
	done
}

# Prints the address from which this host would call another one.
route_source() { # ADDRESS
	ip route get "$1" | sed -n 's/.* src \([^ ]*\).*/\1/p'
} 2>/dev/null

# Other findings of the doctor do not count here.
reaches_manager() { # ADDRESS:PORT
	said=$(swarm doctor --format json "$1")
	case $said in
	*'"Level":"problem","Check":"tcp"'*) return 1 ;;
	*'"Examined":1'*) return 0 ;;
	esac
	return 1
}

# Lets the user who logged in use the daemon's socket without sudo. Prints the
# group if the user is new in it.
admit_user() {
	user=${SUDO_USER:-${DOAS_USER:-root}}
	[ "$user" != root ] || return 0
	if [ "$(stat -c %g $socket)" = 0 ]; then
		add_group && chgrp swarm $socket && chmod 660 $socket || return
	fi
	group=$(stat -c %G $socket) || return
	! id -nG "$user" | tr ' ' '\n' | grep -qx "$group" || return 0
	if has gpasswd; then
		gpasswd -a "$user" "$group"
	else
		addgroup "$user" "$group"
	fi && echo "$group"
}

# printf is built into the shell, so the token is in no command line.
join() { # TOKEN ARGUMENT...
	secret=$1
	shift
	printf %s "$secret" | swarm join --token-file - "$@"
}

# ---- for cloud-init ----

download() { # KIND URL SHA256
	prepare_file "$1"
	if has curl; then
		curl -fsSL --retry 8 --retry-connrefused -o "$file" "$2"
	else
		wget -q -O "$file" "$2"
	fi && install_file "$3" || fail "cannot install $2"
}

join_any() { # TOKEN MANAGER...
	token=$1
	shift
	for _ in $(seq 30); do
		for manager; do
			[ -z "$(swarm info -f '{{.Swarm.NodeID}}')" ] || return 0
			! said=$(join "$token" "$manager" 2>&1) || return 0
			echo "$said"
			case $said in *'join token '*) return 1 ;; esac
		done
		sleep 10
	done
	return 1
}
