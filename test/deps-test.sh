#!/bin/sh
# deps-test.sh - what etc/deps.sh asks apt for, on hosts that are made up: the
# commands there are, and an apt that only writes down what it is told.
set -u
cd "$(dirname "$0")/.." || exit 1
here=$(mktemp -d)
trap 'rm -rf "$here"' EXIT
passed=0 failed=0

host() { # COMMAND...: that it has
	rm -rf "${here:?}"/*
	mkdir -p "$here/bin" "$here/etc" "$here/build/deps/lib"
	touch "$here/build/deps/lib/libmnl.a.copyright" \
		"$here/build/deps/lib/libllhttp.a.copyright"
	# Without the directories of this host, and the file of its services.
	sed "s,:/usr/sbin:/sbin,,; s,=/usr/sbin/policy-rc.d,=$here/policy,
		s, /etc/, $here/etc/,g" etc/deps.sh >"$here/etc/deps.sh"
	for tool in sh dirname tr ls mkdir touch rm chmod sed grep cat find mv ln \
		readlink; do
		ln -s "$(command -v $tool)" "$here/bin/$tool"
	done
	mkdir "$here/test"
	fake ../test/has '[ "$1" = root ] && [ "${ID:-0}${CONTAINER:-}" = 0 ]'
	fake ../test/changed 'echo ${CHANGED:-}'
	fake id 'echo ${ID:-0}'
	fake dpkg '[ "$2" = "${HAS:-}" ] || [ "${HAS:-}" = all ]'
	fake apt-cache '[ "$2" != libmsgpack-c-dev ]'
	fake apt-get "echo \"\$*\" >>$here/asked
case \"\$*\" in *' -s '*) [ -z \"\${REMOVES:-}\" ] ;; esac"
	for c; do
		fake "$c" :
	done
}
fake() {
	printf '#!/bin/sh\n%s\n' "$2" >"$here/bin/$1"
	chmod 755 "$here/bin/$1"
}

deps() { # RC PART...
	want=$1
	shift
	said=$(PATH=$here/bin sh "$here/etc/deps.sh" "$@" 2>&1)
	rc=$?
	[ $rc -eq "$want" ] || not_ok "deps.sh $*: exit $rc: $said"
	installs=$(grep -- 'install -y' "$here/asked" 2>/dev/null)
}
not_ok() {
	failed=$((failed + 1))
	echo "not ok: $what: $*"
}
is() { # TEXT PATTERN
	# shellcheck disable=SC2254 # $2 is a pattern
	case $1 in
	$2) passed=$((passed + 1)) ;;
	*) not_ok "'$1' is not like '$2'" ;;
	esac
}

what='a host without a runtime gets runc, and nothing goes for it'
host ip curl nsenter
deps 0 run
is "$installs" 'install *--no-remove* runc'

what='a host of Docker CE has a runtime'
host ip curl nsenter runc dockerd docker
deps 0 run
is "$installs" ''

what='crun is one, too'
host ip curl nsenter crun
deps 0 run
is "$installs" ''

what='what would remove something is not installed'
host ip curl nsenter
REMOVES=1 deps 1 run
is "$installs" ''
is "$said" '*would remove other packages*runc*'

what='who is not root is told what is missing'
host ip curl nsenter
ID=1000 deps 1 run
is "$said" '*only root can install them: runc'

what='where all is there, nobody need be root'
host gcc make
HAS=all ID=1000 deps 0 build
is "$installs" ''

what='the build needs libraries and a compiler, and no docker'
host
deps 0 build
is "$installs" '* gcc *libmsgpack-dev*'
case $installs in
*docker* | *clang* | *libmsgpack-c-dev*) not_ok "it has $installs" ;;
*) passed=$((passed + 1)) ;;
esac

# Sets $asked to the packages whose size the gate has said.
gate() { # RC
	host
	fake apt-get "case \"\$*\" in *--assume-no*) echo \"\$*\" >$here/sized
echo '0 upgraded, 7 newly installed, 0 to remove and 1 not upgraded.
Need to get 12.5 MB/14 MB of archives.
After this operation, 1,020 MB of additional disk space will be used.' ;; esac"
	deps "$1" --size gate
	asked=" $(cat "$here/sized" 2>/dev/null) "
}
omits() { # PACKAGE...
	for package; do
		is "${asked#* $package }" "$asked"
	done
}
what='the gate says its size beforehand, without programs of long tests'
gate 0
is "$said" '*7 packages*12.5 MB to download*1,020 MB on disk*about 85 MB*'
is "$asked" '* gcc * shellcheck * docker.io *'
omits ansible clang-tidy

what='a change needs them'
CHANGED=core/a.c gate 0
is "$asked" '* clang-tidy * ansible *'

what='a container gets nothing for the host tests'
CONTAINER=1 CHANGED=core/a.c gate 0
is "$asked" '* shellcheck * clang-tidy *'
omits docker.io runc ansible

what='without root, the gate needs only the build'
host gcc make python3
HAS=all ID=1000 deps 0 gate
is "$said" '*only root can install these*shellcheck*'
host make python3
HAS=all ID=1000 deps 1 gate
is "$said" '*only root can install them: gcc'

# The apt of this host prints ADDRESS if it is asked for Debian's archive.
sources_for_libraries() { # ADDRESS [PART]
	host gcc make head mktemp sleep aarch64-linux-gnu-gcc qemu-aarch64
	fake dpkg 'echo amd64'
	rm "$here/build/deps/lib/libmnl.a.copyright" "$here/bin/head" "$here/bin/ls"
	ln -s "$(command -v head)" "$here/bin/head"
	fake mktemp "mkdir $here/tmp; echo $here/tmp"
	fake apt-get "case \"\$*\" in
*'Label: Debian') echo $1 ;;
*'Origin: Debian'*) ;;
indextargets*) echo http://ubuntu.test/ubuntu ;;
*update) cat tmp/sources.list >sources ;;
*) exit 1 ;;
esac"
	HAS=all deps 1 "${2:-build}"
}
what="Debian's libraries come from the host's mirror of Debian"
sources_for_libraries http://debian.test/debian
is "$(cat "$here/sources")" 'deb * http://debian.test/debian trixie main'

what="they are not looked for in Ubuntu's archive"
sources_for_libraries ''
is "$(cat "$here/sources")" 'deb * http://deb.debian.org/debian trixie main'

what="Ubuntu gets Debian's libraries for arm64"
sources_for_libraries '' arm64
is "$(cat "$here/sources")" 'deb * http://deb.debian.org/debian bookworm main'

# An apt that enables and starts a service as Debian's packages do, and then runs
# COMMAND. The user has enabled another service.
host_with_services() { # COMMAND
	host ip curl nsenter sleep
	wants=systemd/system/multi-user.target.wants
	mkdir -p "$here/etc/$wants" "$here/etc/systemd/user" "$here/etc/rc2.d"
	ln -s unit "$here/etc/$wants/own.service"
	ln -s script "$here/etc/rc2.d/S01own"
	fake apt-get "[ \"\$2\" = -y ] || exit 0
for link in $wants/new.service systemd/user/new.socket rc2.d/S01new; do
	ln -sf unit etc/\$link
done
./policy new start
[ \$? = 101 ] || ln -sf new etc/started
$1"
}
links() { find "$here/etc" -type l -printf '%f\n' | LC_ALL=C sort | xargs; }

for end in '0 true' '1 false' '1 kill $PPID'; do
	what="no service is started or enabled if apt ends with: ${end#* }"
	host_with_services "${end#* }"
	deps "${end%% *}" run
	is "$(links)" 'K01new S01own own.service'
	is "$(find "$here" -name 'policy*')" ''
done

what="the host's own policy starts nothing, and is put back"
host_with_services true
fake ../policy 'exit 0'
deps 0 run
is "$(links)" 'K01new S01own own.service'
is "$(cat "$here"/policy*)" '#!/bin/sh?exit 0'

echo "deps: $passed passed, $failed failed"
[ $failed -eq 0 ]
