#!/bin/bash
# package.sh - make package: what is in the .deb and the .tar.gz, and what
# dpkg does with the .deb in a root directory of its own, whose systemctl only
# writes down what it is told. As root, in network and mount namespaces of its
# own: a removal deletes the networks of this host's tasks. The .rpm has a host
# test, test_rpm.py.
set -u
[ "${1:-}" = --inside ] || exec unshare --net --mount "$0" --inside
cd "$(dirname "$0")/.." || exit 1
tmp=$(mktemp -d)
root=$tmp/root
trap 'umount -l "$root/proc" 2>/dev/null; rm -rf --one-file-system "$tmp"' EXIT
. test/ok.sh

make -s package >"$tmp/made" || exit 1
deb=$(echo build/swarm_*_"$(dpkg --print-architecture)".deb)
archive=${deb%.deb}.tar.gz
dpkg -x "$deb" "$tmp/deb"
mkdir "$tmp/local"
tar -C "$tmp/local" -xzf "$archive"

contents() { # DIRECTORY PREFIX
	ok "$2: the program" "$1/bin/swarm" --version
	ok "$2: the unit starts it" has "=$2/bin/swarm daemon" \
		"$1/lib/systemd/system/swarm.service"
	ok "$2: all man pages" [ "$(ls "$1"/share/man/man*/*.gz | wc -l)" = \
		"$(ls man/*.[1-8] | wc -l)" ]
	ok "$2: the guides" diff -r man/guide "$1/share/doc/swarm/guide"
	ok "$2: the pages that they link to" diff -r man/md "$1/share/doc/swarm/md"
	ok "$2: completion" bash -n \
		"$1/share/bash-completion/completions/swarm"
	ok "$2: completion for fish" fish -n \
		"$1/share/fish/vendor_completions.d/swarm.fish"
	ok "$2: completion for zsh" zsh -n "$1"/share/zsh/*/_swarm
}
contents "$tmp/deb/usr" /usr
contents "$tmp/local" /usr/local

has_licences /usr . "$tmp/deb/usr/share/doc/swarm/copyright"
ok 'licences that others refer to' \
	[ -s "$tmp/local/share/doc/swarm/common-licenses/LGPL-2.1" ]
ok "those of Nettle" has 'Version 3, 29 June 2007' \
	"$tmp/local/share/doc/swarm/common-licenses/LGPL"

sum=$(sha256sum "$deb" "$archive")
make -s package >"$tmp/made"
ok 'twice the same bytes' [ "$sum" = "$(sha256sum "$deb" "$archive")" ]

# ---- installed, upgraded, removed ----
fake() { # NAME: a command that only writes down how it is called
	printf '#!/bin/sh\necho "%s $*" >>/asked\n' "$1" >"$root/usr/bin/$1"
	chmod 755 "$root/usr/bin/$1"
}
mkdir -p "$root"/{dev,proc,usr/bin,run/systemd/system,var/lib/dpkg,usr/local/bin}
ln -s usr/bin "$root/bin"
for tool in sh cat rm rmdir; do
	tool=$(type -P $tool)
	for f in "$tool" $(ldd "$tool" | grep -o '/[^ ]*'); do
		install -D "$f" "$root$f"
	done
done
for name in deb-systemd-helper deb-systemd-invoke systemctl groupadd; do
	fake $name
done
dpkg_does() {
	: >"$root/asked"
	dpkg --root="$root" --force-depends "$@" >"$tmp/said" 2>&1 ||
		{ cat "$tmp/said"; false; }
}

ok 'it is installed' dpkg_does -i "$deb"
ok 'the daemon is started' has 'invoke start swarm.service' "$root/asked"
ok 'and at boot' has 'helper enable swarm.service' "$root/asked"
ok 'its group is made' has 'groupadd --force --system swarm' "$root/asked"
ok 'nothing is said of earlier files' hasnt earlier "$tmp/said"

touch "$root/usr/local/bin/swarm"
ok 'it is upgraded' dpkg_does -i "$deb"
ok 'the daemon is restarted' has 'invoke restart swarm.service' "$root/asked"
ok 'and not stopped' hasnt 'stop' "$root/asked"
ok 'earlier files are told of' has 'rm /usr/local/bin/swarm' "$tmp/said"

# What a daemon leaves: a bridge, a network's namespace, a task that has ended.
state=$root/var/lib/swarm task=$root/run/swarm/tasks/0123456789abcdefghijklmno
mount -t proc proc "$root/proc"
mkdir -p "$state/volumes/data" "$root/run/swarm/netns" "$task"
ip link add swarm0 type bridge
touch "$root/run/swarm/netns/net-4097"
unshare --net mount --bind /proc/self/ns/net "$root/run/swarm/netns/net-4097"

ok 'it is removed' dpkg_does -r swarm
ok 'the daemon is stopped' has 'invoke stop swarm.service' "$root/asked"
ok 'the bridge is gone' eval '! ip link show swarm0'
ok 'the namespaces are gone' hasnt net-4097 /proc/self/mounts
ok 'the run directory is gone' [ ! -e "$root/run/swarm" ]
ok 'volumes stay' [ -d "$state/volumes/data" ]

mkdir -p "$state/images/blobs" "$state/projects/shop"
ok 'it is purged' dpkg_does -P swarm
ok 'its images are gone' [ ! -e "$state/images" ]
ok 'volumes still stay' [ -d "$state/volumes/data" ]
ok 'so do the folders of projects' [ -d "$state/projects/shop" ]
ok 'and are told of' has 'volumes are kept' "$tmp/said"
rmdir "$state/volumes/data" "$state/projects/shop" "$state/projects"
ok 'it is installed again' dpkg_does -i "$deb"
ok 'and purged at once' dpkg_does -P swarm
ok 'nothing is left' [ ! -e "$state" ]

# Debian's package of this name, made up.
mkdir -p "$tmp/other/DEBIAN"
printf '%s\n' 'Package: swarm' 'Version: 3.1.2+dfsg-1' 'Architecture: all' \
	'Maintainer: a <a@localhost>' 'Description: a' \
	>"$tmp/other/DEBIAN/control"
dpkg-deb -b "$tmp/other" "$tmp/other.deb" >/dev/null
ok "Debian's swarm" dpkg_does -i "$tmp/other.deb"
ok 'is not replaced' eval '! dpkg_does -i "$deb"'
ok 'and why' has 'another program' "$tmp/said"
ok 'an upgrade would keep ours' dpkg --compare-versions \
	"$(dpkg-deb -f "$deb" Version)" gt 3.1.2+dfsg-1

finish package
