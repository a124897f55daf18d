#!/bin/bash
# release.sh - make release gives the same bytes in two clean clones of HEAD, which
# differ in their path, times, umask, locale, time zone, flags and number of jobs;
# and each of its files has the program and the licences.
set -u
cd "$(dirname "$0")/.." || exit 1
. test/ok.sh
if [ ! -e .git ] || [ "$(uname -m)" != x86_64 ] ||
	! grep -qx ID=debian /etc/os-release; then
	echo 'skipped release: [amd64] it needs a clone, and Debian on amd64'
	echo 'release: 0 passed, 0 failed, 1 skipped'
	exit
fi
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
one=$tmp/a two="$tmp/another path/b"
commit=$(git rev-parse HEAD)
export CCACHE_DISABLE=1
unset MAKEFLAGS SOURCE_DATE_EPOCH VERSION

clone() { git clone -q . "$1" && git -C "$1" checkout -q "$commit"; }
first() (
	umask 022
	clone "$one" && LC_ALL=C TZ=UTC make -s -C "$one" -j"$(nproc)" release
)
second() (
	umask 077
	clone "$two" && find "$two" -type f -exec touch -d 2001-02-03 {} + &&
		LC_ALL=C.UTF-8 TZ=XXX-13 CFLAGS=-O1 DEBUG_INFO=-g \
			make -s -C "$two" -j$(($(nproc) + 1)) release
)
ok 'the first clone builds' first
ok 'the second clone builds' second
[ "$failed" = 0 ] || finish release
ok 'the same bytes' diff -r "$one/build/release" "$two/build/release"

cd "$one/build/release" || exit 1
cat SHA256SUMS
ok 'the checksums are right' sha256sum -c SHA256SUMS
ok 'they name all files' diff <(cut -c 67- SHA256SUMS | sort) <(ls swarm_* | sort)

files_of() { # ARCH MACHINE [EMULATOR]
	name=$(echo swarm_*_"$1") to=$tmp/$1
	mkdir -p "$to"/{deb,rpm,tar.gz}/usr
	dpkg -x "$name.deb" "$to/deb"
	rpm2archive -n - <"$name.rpm" | tar -C "$to/rpm" -x
	tar -C "$to/tar.gz/usr" -xzf "$name.tar.gz"
	${3:-} "./$name" --version >"$to/version"
	ok "$1: the program runs, and names its commit" has "${commit:0:8}" "$to/version"
	ok "$1: and the version of its files" \
		has "version $(echo "$name" | cut -d _ -f 2)," "$to/version"
	ok "$1: it is static, hardened and small" "$one/test/binary.sh" "$PWD/$name"
	ok "$1: the .deb is for it" [ "$(dpkg-deb -f "$name.deb" Architecture)" = "$1" ]
	ok "$1: the .rpm is for it" \
		[ "$(rpm --dbpath "$tmp/db" -qp --qf '%{ARCH}' "$name.rpm")" = "$2" ]
	for format in deb rpm tar.gz; do
		ok "$1: the .$format has it" cmp "$name" "$to/$format/usr/bin/swarm"
		has_licences "$1: the .$format" "$one" \
			"$(find "$to/$format" -name copyright)"
	done
	has_licences "$1: the program" "$one" "$name.licences.txt"
	ok "$1: and the texts that they refer to" \
		has 'GNU LESSER GENERAL PUBLIC LICENSE' "$name.licences.txt"
}
files_of amd64 x86_64
files_of arm64 aarch64 qemu-aarch64
finish release
