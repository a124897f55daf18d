#!/bin/sh
# package.sh ARCH LINKED - build/swarm_VERSION_ARCH.deb and .tar.gz
# (make package). Both are what "make install" installs, and the licences of
# all that the linker took: LINKED is its list. The archive is for /usr/local:
#
#   tar -C /usr/local -xzf swarm_VERSION_ARCH.tar.gz
#
# The same sources and libraries give the same bytes. VERSION is that of the
# program and the time of the last commit, so that a later one is an upgrade.
set -eu
cd "$(dirname "$0")/.."
umask 022
arch=$1 linked=$2
export SOURCE_DATE_EPOCH="${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct \
	2>/dev/null || stat -c %Y net/daemon/daemon.h)}"
release=$(sed -n 's/^#define SWARM_VERSION "\(.*\)"/\1/p' net/daemon/daemon.h)
version=${VERSION:-$release+$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d.%H%M)}
name=swarm_${version}_$arch
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

fail() {
	echo "package: $*" >&2
	exit 1
}

# The copyright file of the package that a library is from.
licence_of() { # LIBRARY
	if [ -e "$1.copyright" ]; then
		echo "$1.copyright"
		return
	fi
	package=$(dpkg -S "$1" | head -n 1)
	ls "/usr/share/doc/${package%%:*}/copyright"
}

# All libraries, each once, by their names; our own are in build/.
libraries() {
	tr -s ' \\' '\n' <"$linked" | grep '^/.*\.a$\|^build/deps.*\.a$' |
		xargs realpath | sort -u
}

# Who is named in a copyright file, by its fields or in its text.
holders() {
	awk '/^Copyright:/ { on = 1; sub(/^Copyright:/, "") }
		/^[^ \t]/ && !/^ / { on = 0 }
		on || /Copyright \([Cc]\) [12]/ {
			sub(/^[ \t.*]*/, "")
			if ($0 != "" && !seen[$0]++)
				print " " $0
		}' "$1"
}

copyright() {
	cat <<-END
		Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/
		Upstream-Name: swarm
		Comment: The program is static. What is linked into it is named
		 below, each library with the whole copyright file of its Debian
		 package. To link it with other libraries, run make in its sources.

		Files: *
		Copyright: the authors of swarm
		License: Apache-2.0
		 The text is in /usr/share/common-licenses/Apache-2.0.
	END
	for lib in $(libraries); do
		file=$(licence_of "$lib") || fail "whose is $lib?"
		echo "$file ${lib##*/}"
	done | sort | awk '$1 != file { printf "%s%s", n++ ? "\n" : "", $1 }
		{ file = $1; printf " %s", $2 }
		END { print "" }' >"$tmp/licences"
	while read -r file libs; do
		printf '\nFiles: %s\nCopyright:\n' "$libs"
		holders "$file"
		printf 'License: %s\n' "${libs%%.a*}"
		sed 's/[ \t]*$//; s/^$/./; s/^/ /' "$file"
	done <"$tmp/licences"
}

# stage PREFIX: what goes to PREFIX, in $tmp/stage.
stage() {
	rm -rf "$tmp/stage"
	make -s install PREFIX="$1" DESTDIR="$tmp/stage"
	doc=$tmp/stage$1/share/doc/swarm
	install -D -m 644 "$tmp/copyright" "$doc/copyright"
	gzip -9n "$tmp/stage$1"/share/man/man*/*
}

control() {
	size=$(find "$tmp/stage" -type f -printf '%k\n' |
		awk '{ n += $1 } END { print n }')
	mkdir "$tmp/stage/DEBIAN"
	install -m 755 etc/deb/p* "$tmp/stage/DEBIAN/"
	sed "/^#/d; s/@VERSION@/$version/; s/@ARCH@/$arch/; s/@SIZE@/$size/" \
		etc/deb/control >"$tmp/stage/DEBIAN/control"
	(cd "$tmp/stage" && find usr -type f | LC_ALL=C sort |
		xargs md5sum) >"$tmp/stage/DEBIAN/md5sums"
}

copyright >"$tmp/copyright"
rm -f build/swarm_*_"$arch".deb build/swarm_*_"$arch".tar.gz
stage /usr
control
dpkg-deb --root-owner-group -Zxz -b "$tmp/stage" "build/$name.deb" >/dev/null

# Elsewhere there is no /usr/share/common-licenses. Only files: the
# directories of /usr/local keep their modes.
stage /usr/local
install -m 644 etc/swarm.openrc "$doc/"
mkdir "$doc/common-licenses"
for f in $(grep -o '/usr/share/common-licenses/[A-Z][A-Za-z0-9.-]*[A-Za-z0-9]' \
	"$tmp/copyright" | sort -u); do
	install -m 644 "$f" "$doc/common-licenses/"
done
(cd "$tmp/stage/usr/local" && find . -type f | sed 's,^\./,,' | LC_ALL=C sort |
	tar --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner \
		-cf - -T -) | gzip -9n >"build/$name.tar.gz"
ls -l "build/$name.deb" "build/$name.tar.gz" | awk '{ print $9 ": " $5 " bytes" }'
