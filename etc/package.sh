#!/bin/sh
# package.sh ARCH PROGRAM LINKED FOLDER FORMAT... - packs PROGRAM as
# FOLDER/swarm_VERSION_ARCH, in these formats (make package):
#
#   deb, rpm  what "make install" installs, for /usr
#   tar.gz    the same, to be unpacked in /usr/local
#   program   the bare program, and beside it NAME.licences.txt
#
# Each has the licences of all that the linker took: LINKED is its list. The same
# sources, compiler and libraries give the same bytes. VERSION is by default that
# of the program and the time of the last commit, so that a later one is an
# upgrade.
set -eu
cd "$(dirname "$0")/.."
umask 022
export LC_ALL=C TZ=UTC
unset GZIP TAR_OPTIONS
arch=$1 program=$2 linked=$3 folder=$4
shift 4
export SOURCE_DATE_EPOCH="${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct \
	2>/dev/null || stat -c %Y net/daemon/daemon.h)}"
release=$(sed -n 's/^#define SWARM_VERSION "\(.*\)"/\1/p' net/daemon/daemon.h)
version=${VERSION:-$release+$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d.%H%M)}
out=$folder/swarm_${version}_$arch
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
		xargs realpath --relative-base=. | sort -u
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

# The texts that the copyright file refers to, which only Debian has.
common_licences() {
	grep -o '/usr/share/common-licenses/[A-Z][A-Za-z0-9.-]*[A-Za-z0-9]' \
		"$tmp/copyright" | sort -u
}

# stage PREFIX [VARIABLE=VALUE]: puts the files for PREFIX into $tmp/stage.
stage() {
	rm -rf "$tmp/stage"
	make -s -o "$program" install ARCH="$arch" PROGRAM="$program" \
		PREFIX="$1" DESTDIR="$tmp/stage" ${2:+"$2"}
	gzip -9n "$tmp/stage$1"/share/man/man*/*
}
add_licences() { # FOLDER
	install -D -m 644 -t "$1" "$tmp/copyright"
	install -D -m 644 -t "$1/common-licenses" $(common_licences)
}
set_times() { find "$tmp/stage" -exec touch -d "@$SOURCE_DATE_EPOCH" {} +; }

make_deb() {
	stage /usr
	install -m 644 "$tmp/copyright" "$tmp/stage/usr/share/doc/swarm/"
	# Not by blocks, which depend on the file system.
	size=$(find "$tmp/stage" -type f -printf '%s\n' |
		awk '{ n += int(($1 + 1023) / 1024) } END { print n }')
	install -D -m 755 -t "$tmp/stage/DEBIAN" etc/deb/p*
	sed "/^#/d; s/@VERSION@/$version/; s/@ARCH@/$arch/; s/@SIZE@/$size/" \
		etc/deb/control >"$tmp/stage/DEBIAN/control"
	(cd "$tmp/stage" && find usr -type f | sort | xargs md5sum) \
		>"$tmp/stage/DEBIAN/md5sums"
	set_times
	dpkg-deb --root-owner-group -Zxz -z6 -b "$tmp/stage" "$out.deb" >/dev/null
}

make_rpm() {
	command -v rpmbuild >/dev/null ||
		fail "rpmbuild is missing: sudo etc/deps.sh release installs it"
	stage /usr ZSH_DIR=site-functions
	add_licences "$tmp/stage/usr/share/licenses/swarm"
	set_times
	sed '1,/^Description:/d; s/^ //; s/^\.$//' etc/deb/control >"$tmp/description"
	sed -n '/^earlier=$/,$p' etc/deb/postinst >"$tmp/earlier"
	# With another HOME, the user's macros are not read.
	HOME=$tmp XDG_CONFIG_HOME=$tmp rpmbuild --quiet -bb etc/rpm/swarm.spec \
		--target "$(echo "$arch" | sed 's/amd64/x86_64/; s/arm64/aarch64/')" \
		--define "swarm_version $version" --define "swarm_parts $tmp" \
		>/dev/null
	cp "$tmp"/rpmbuild/RPMS/*/*.rpm "$out.rpm"
}

# Only files: the directories of /usr/local keep their modes.
make_archive() {
	top=$tmp/stage/usr/local
	stage /usr/local
	add_licences "$top/share/doc/swarm"
	install -m 644 etc/swarm.openrc "$top/share/doc/swarm/"
	set_times
	find "$top" -type f -printf '%P\n' | sort | tar -C "$top" --format=gnu \
		--owner=0 --group=0 --numeric-owner -cf "$tmp/tar" -T -
	gzip -9nc "$tmp/tar" >"$out.tar.gz"
}

make_program() {
	install -m 755 "$program" "$out"
	{
		cat "$tmp/copyright"
		for f in $(common_licences); do
			printf '\n==== %s ====\n\n' "$f"
			cat "$f"
		done
	} >"$out.licences.txt"
}

copyright >"$tmp/copyright"
mkdir -p "$folder"
rm -f "$folder"/swarm_*_"$arch" "$folder"/swarm_*_"$arch".*
for format; do
	case $format in
	deb) make_deb ;;
	rpm) make_rpm ;;
	tar.gz) make_archive ;;
	program) make_program ;;
	*) fail "there is no format $format: deb, rpm, tar.gz, program" ;;
	esac
done
stat -c '%n: %s bytes' "$out"*
