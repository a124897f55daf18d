#!/bin/sh
# deps.sh [--size] PART... - install what a part of the work needs, on Debian 12 and 13.
# It is written for Ubuntu 24.04, too, but no test has run there.
#
#   build  the compiler and the libraries that ./swarm is made of
#   run    a container runtime, and the tools of simulated hosts
#   demo   the programs from which make demo builds its images
#   gate   what the stages of make test need that can run on this machine:
#          build and checks; with root, run and hosts; after a change, tidy and
#          with root long. Without root it only insists on build.
#   checks linters of text, and the tools of the unit tests
#   hosts  the programs that the gate's host tests run and compare with
#   tidy   the linters of C
#   long   the programs that only long host tests run
#   test   these four
#   apps   real applications for long tests, most of them below build/deps
#   vm     QEMU, for the tests that need a kernel of their own
#   guests the same, and from Debian 13, below build/deps: the disk of a host,
#          the files of an arm64 machine, and a kernel for test/vm/boot
#   distributions  what test/distributions builds with, below build/deps: an old
#          compiler, C library and libraries, and the root of a Debian unstable
#   bench  what make bench compares with
#   arm64  what make ARCH=arm64 builds with: a compiler, an emulator for the
#          tests, and the libraries, which come as below
#   amd64  the same for make ARCH=amd64 on an ARM machine
#   release  the tools that make the packages
#
# What is there stays as it is: a package is installed if its command (behind
# the colon) or library is missing, and nothing is ever removed for one. Where
# nothing is missing, it need not be root. No service is started or enabled.
# It first says how much it will install. With --size, it does nothing else.
#
# Debian 12 has no static libmnl and no static llhttp. Both come from Debian
# 13's packages, which link against Debian 12's C library; they are unpacked
# below build/deps, checked by their digests, and not installed. So are all
# libraries of another architecture (build/deps-arm64): apt need not know it.
set -eu
cd "$(dirname "$0")/.."
deps=build/deps
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
digests='
046ecea98bfb827fffdc9a19c3efd75b9862995e3532987a9272787e70a3a9b6  libmnl-dev_1.0.5-3_arm64.deb
7f9a7c3f470ec400171981816df189ec86b11083c3f8d391d0800ed09a87bfc3  libmnl-dev_1.0.5-3_amd64.deb
7415055a32bf90e71b63782876792a7ac10c0163b14625d2e735ed151d970361  libllhttp-dev_9.2.1~7.3.0+dfsg1+~cs24.12.11-1_arm64.deb
c018069b22f5d53ac630bdc360d6c8bc7df78626cfb22276cbfb280aa64ac4b6  libllhttp-dev_9.2.1~7.3.0+dfsg1+~cs24.12.11-1_amd64.deb'

libraries='libev-dev libyaml-dev libbearssl-dev liblmdb-dev libjansson-dev libarchive-dev
	zlib1g-dev libbz2-dev liblzma-dev libzstd-dev libxxhash-dev nettle-dev
	libmsgpack-c-dev|libmsgpack-dev'
build="gcc:gcc make:make libc6-dev $libraries libmnl-dev libllhttp-dev?
	debian-archive-keyring"
run='iproute2:ip curl:curl util-linux:nsenter'
checks='python3:python3 clang:clang clang-format:clang-format binutils:readelf
	libnghttp2-dev libssl-dev ca-certificates git:git mandoc:mandoc
	shellcheck:shellcheck pyflakes3:pyflakes3 nodejs:node npm:npm
	openssl:openssl tzdata bzip2:bzip2 xz-utils:xz zstd:zstd ccache:ccache'
tests='debian-archive-keyring runc:runc crun:crun jq:jq nftables:nft
	iptables:iptables procps:pgrep psmisc:fuser busybox-static:busybox
	umoci:umoci strace:strace man-db:man docker.io:dockerd
	docker-registry:docker-registry prometheus:promtool python3-docker
	python3-yaml python3-psycopg2 docker-compose:docker-compose
	nginx-light:nginx redis-server:redis-server postgresql:pg_ctlcluster
	wrk:wrk openssh-server:sshd chromium? e2fsprogs:mkfs.ext4
	xfsprogs:mkfs.xfs btrfs-progs:mkfs.btrfs sqlite3:sqlite3 restic:restic
	pebble:pebble golang-cfssl:cfssl zsh:zsh fish:fish haproxy:haproxy'
tidy='clang-tidy:clang-tidy cppcheck:cppcheck'
long='lld:ld.lld libclang-rt-dev|libclang-rt-14-dev? ansible:ansible-playbook
	python3-jsondiff mariadb-server-core:mariadbd mariadb-client-core:mariadb
	buildah:buildah podman:podman catatonit:catatonit skopeo:skopeo php-fpm
	php-pgsql php-redis python3-rq openvpn:openvpn nghttp2-client:h2load
	testssl.sh:testssl etcd-server:etcd etcd-client:etcdctl rpm:rpmbuild
	socat:socat bind9:named pdns-server:pdns_server pdns-backend-sqlite3 lexicon?
	publicsuffix python3-boto3 python3-dnspython'
demo='haproxy:haproxy busybox-static:busybox'
apps='php-cli:php php-mysql python3-django python3-celery gunicorn:gunicorn
	rabbitmq-server:rabbitmq-server amqp-tools:amqp-publish'
bench='etcd-server:etcd etcd-client:etcdctl libnghttp2-dev libssl-dev
	openssl:openssl qemu-system-x86:qemu-system-x86_64
	busybox-static:busybox kmod:modprobe cpio:cpio rsync:rsync
	gunicorn:gunicorn python3-django keepalived:keepalived unbound:unbound
	bind9:named lexicon? publicsuffix python3-boto3 python3-dnspython'
vm='qemu-system-x86:qemu-system-x86_64 busybox-static:busybox kmod:modprobe
	cpio:cpio ipvsadm:ipvsadm'
guests='qemu-system-arm:qemu-system-aarch64 qemu-utils:qemu-img
	mmdebstrap:mmdebstrap dpkg-dev:dpkg-scanpackages debian-archive-keyring
	e2fsprogs:mke2fs openssh-client:ssh'
in_arm64_guest='linux-image-arm64 base-files bash busybox-static coreutils dash
	grep haproxy hostname iproute2 kmod libc-bin mount procps python3 restic
	runc sed util-linux'
arm64='make:make gcc-aarch64-linux-gnu:aarch64-linux-gnu-gcc
	libc6-dev-arm64-cross qemu-user:qemu-aarch64 debian-archive-keyring'
amd64='make:make gcc-x86-64-linux-gnu:x86_64-linux-gnu-gcc
	libc6-dev-amd64-cross qemu-user:qemu-x86_64 debian-archive-keyring'
distributions='gcc-11? mmdebstrap:mmdebstrap debian-archive-keyring'
release='git:git rpm:rpmbuild'

fail() {
	echo "deps: $*" >&2
	exit 1
}
# Whoever else installs something has a lock, and mirrors have bad minutes.
again() {
	for pause in 5 20 60; do
		"$@" && return
		sleep $pause
	done
	"$@"
}
installed() { dpkg -s "$1" >/dev/null 2>&1; }
known() { apt-cache show "$1" >/dev/null 2>&1; }
there() { PATH=$PATH:/usr/sbin:/sbin command -v "$1" >/dev/null; }

# The package that a word of a list asks for, if it is missing. "a|b" is b where
# there is no a; "a?" is left out where there is none.
wanted() {
	case $1 in
	*:*)
		there "${1#*:}" || echo "${1%:*}"
		return
		;;
	esac
	for p in $(echo "${1%\?}" | tr '|' ' '); do
		! installed "$p" || return 0
	done
	offered "$1"
}
offered() {
	for p in $(echo "${1%\?}" | tr '|' ' '); do
		if known "$p"; then
			echo "$p"
			return
		fi
	done
	[ "${1%\?}" != "$1" ] || echo "$p"
}

missing() { # WORD...
	for word; do
		wanted "$word"
	done
}

# The links that enable a service: those of systemd, but for its masks, and those
# of System V.
enabled() {
	find /etc/systemd/system /etc/systemd/user -type l ! -lname /dev/null || :
	find /etc/rc?.d -type l -name 'S*' || :
} 2>/dev/null

# Debian starts and enables the services that it installs, but the tests start
# their own. policy-rc.d forbids the start.
policy=/usr/sbin/policy-rc.d
forbid_starts() {
	restore_policy # after a run that was killed
	printf '#!/bin/sh\nexit 101\n' >$policy.swarm
	chmod 755 $policy.swarm
	[ ! -e $policy ] || mv $policy $policy.swarm-saved
	ln -sf $policy.swarm $policy
}
restore_policy() {
	[ "$(readlink $policy)" != $policy.swarm ] || rm $policy
	[ ! -e $policy.swarm-saved ] || mv $policy.swarm-saved $policy
	rm -f $policy.swarm
}
# Does what "systemctl disable" and "update-rc.d disable" do, so upgrades of the
# packages leave the services disabled.
disable_all_but() { # LINKS
	enabled | grep -vxF "$1" | while read -r link; do
		case $link in
		*/rc?.d/S*) mv "$link" "${link%/*}/K${link##*/S}" ;;
		*) rm "$link" ;;
		esac
	done
}

install() ( # PACKAGE...
	before=$(enabled)
	trap 'disable_all_but "$before"; restore_policy' EXIT
	trap 'exit 1' HUP INT TERM
	forbid_starts
	DEBIAN_FRONTEND=noninteractive again apt-get install -y -qq \
		--no-remove --no-install-recommends "$@"
)

npm_packages() { # FOLDER TO: those of the folder's lock file
	[ -z "$(find "$2/ready" -newer "$1/package-lock.json" 2>/dev/null)" ] ||
		return 0
	mkdir -p "$2"
	cp "$1"/package*.json "$2"
	again npm ci --prefix "$2" --ignore-scripts --no-audit --no-fund --silent &&
		touch "$2/ready"
}

# Debian has neither these programs nor a client for conda-forge. Without them,
# the tests that need them say that they are skipped.
conda_packages() { # FOLDER PACKAGE...: below $deps
	prefix=$PWD/$deps/$1
	shift
	for client in micromamba mamba conda; do
		there $client || continue
		again $client create -q -y -p "$prefix" --override-channels \
			-c conda-forge "$@"
		return
	done
	echo "deps: left out, for lack of micromamba, mamba or conda: $*" >&2
}

# is_current FOLDER: was it filled after the lists of this script last changed?
is_current() { [ -n "$(find "$1/ready" -newer etc/deps.sh 2>/dev/null)" ]; }

# found NAME: is there a static library of that name where ld looks?
found() {
	[ -e "$deps/lib/lib$1.a.copyright" ] ||
		ls /usr/lib/*/lib"$1".a >/dev/null 2>&1
}

# other_apt ARCH SUITE URI...: from here on, apt-get and apt-cache know these
# suites of Debian alone, for ARCH, and touch nothing of this host's.
other_apt() {
	tmp=$(mktemp -d)
	trap 'rm -rf "$tmp"' EXIT
	mkdir -p "$tmp/lists/partial" "$tmp/cache/archives/partial"
	cat >"$tmp/conf" <<-END
		APT::Architecture "$1";
		APT::Architectures { "$1"; };
		APT::Sandbox::User "root";
		Acquire::Languages "none";
		Dir::Cache "$tmp/cache";
		Dir::Etc::SourceList "$tmp/sources.list";
		Dir::Etc::SourceParts "/dev/null";
		Dir::State::Lists "$tmp/lists";
		Dir::State::status "/dev/null";
	END
	shift
	while [ $# -gt 0 ]; do
		echo "deb [signed-by=$keyring] $2 $1 main"
		shift 2
	done >"$tmp/sources.list"
	export APT_CONFIG="$tmp/conf"
	again apt-get -qq update
}

# unpack PACKAGE...: below $deps; beside each library, its licence.
unpack() {
	for package; do
		rm -rf "$tmp/root"
		download "$package"
		doc=$tmp/root/usr/share/doc/$package
		[ ! -L "$doc" ] || download "$(readlink "$doc")"
		cp -r "$tmp"/root/usr/include/. "$deps/include/"
		for dir in "$tmp"/root/usr/include/*-linux-gnu; do
			[ ! -d "$dir" ] || cp -r "$dir/." "$deps/include/"
		done
		for lib in "$tmp"/root/usr/lib/*/lib*.a; do
			cp "$lib" "$deps/lib/"
			cp "$doc/copyright" "$deps/lib/${lib##*/}.copyright"
		done
	done
}
download() { # PACKAGE: into $tmp/root
	rm -rf "$tmp/debs"
	mkdir "$tmp/debs"
	(cd "$tmp/debs" && again apt-get -qq download "$1")
	case $1 in
	libmnl-dev | libllhttp-dev)
		echo "$digests" | (cd "$tmp/debs" &&
			sha256sum -c --quiet --ignore-missing)
		;;
	esac
	dpkg -x "$tmp"/debs/*.deb "$tmp/root"
}

# Where Debian's packages are to be had. Ubuntu's mirrors have no Debian.
mirror() {
	apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1 |
		grep . || echo http://deb.debian.org/debian
}

libraries_of_13() { # ARCH PACKAGE...
	arch=$1
	shift
	(
		other_apt "$arch" trixie "$(mirror)"
		unpack "$@"
	)
}

# Debian 13's HAProxy is of the default image's branch. With its libraries, it
# is the root of an image for the tests.
haproxy_of_13() {
	(
		other_apt "$(dpkg --print-architecture)" trixie "$(mirror)"
		for package in haproxy libc6 libcrypt1 libgcc-s1 libjemalloc2 \
			liblua5.4-0 libopentracing-c-wrapper0t64 \
			libopentracing1 libpcre2-8-0 libssl3t64 libstdc++6 \
			libzstd1 zlib1g; do
			download $package
		done
		rm -rf "$tmp/root/usr/share" "$tmp"/root/usr/lib/*/gconv
		mv "$tmp/root" $deps/haproxy13
	)
}

kernel_of_13() (
	other_apt amd64 trixie "$(mirror)"
	VM_WORK=$deps/vm13 test/vm/boot
)

# Installing WordPress would also install a web server.
unpack_wordpress() {
	(
		tmp=$(mktemp -d)
		trap 'rm -rf "$tmp"' EXIT
		download wordpress
		download wordpress-theme-twentytwentythree
		mv "$tmp/root/usr/share/wordpress" $deps/wordpress
	)
}

# Today's Docker, for test/host/dockerd.py. Debian unstable keeps no old
# versions, so none is named; remove the folder to get newer ones. The buildx of
# conda-forge does not know its version, so Compose would refuse it.
current_docker() {
	to=$deps/current
	rm -rf $to
	conda_packages current/conda docker-cli=29.5.2 docker-compose=5.5.1 runc=1.4.1
	[ -d $to/conda ] || return 0
	(
		other_apt "$(dpkg --print-architecture)" sid "$(mirror)"
		for package in docker.io containerd docker-buildx; do
			download $package
		done
		rm -rf "$tmp/root/usr/share"
		mv "$tmp/root" $to/debian
	)
	mkdir $to/bin
	for p in dockerd docker-proxy containerd containerd-shim-runc-v2 docker-buildx; do
		ln -sr "$(find $to/debian -name $p ! -type d | head -n 1)" $to/bin/$p
	done
	for p in docker docker-compose runc; do
		ln -s ../conda/bin/$p $to/bin/$p
	done
	# One day they will need a newer C library than this host has.
	$to/bin/dockerd --version && $to/bin/containerd --version ||
		rm $to/bin/dockerd
	touch $to/ready
}

# The source of apt for the empty hosts of test/host/machine.py.
debs_for_hosts() {
	(
		rm -rf $deps/debs
		mkdir $deps/debs
		cd $deps/debs
		apt-get -qq download sudo opendoas runc || {
			again apt-get -qq update
			again apt-get -qq download sudo opendoas runc
		}
		for deb in *.deb; do
			dpkg-deb -f "$deb"
			printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "$deb" \
				"$(wc -c <"$deb")" "$(sha256sum "$deb")"
		done >Packages
	)
}

# Nothing of it runs here: its packages are only unpacked.
arm64_guest() { # FOLDER
	rm -rf "$1"
	mmdebstrap --quiet --variant=extract --arch=arm64 \
		--include="$(echo $in_arm64_guest)" trixie "$1" \
		"deb $(mirror) trixie main" &&
		depmod -b "$1" "$(ls "$1/lib/modules")" && touch "$1/ready"
}

# The other libraries are those that this host's release has. Ubuntu gets those of
# Debian 12, whose C library is older than its own.
libraries_of() { # ARCH
	(
		other_apt "$1" $(apt-get indextargets \
			--format '$(RELEASE) $(REPO_URI)' 'Origin: Debian' \
			'Created-By: Packages' 'Component: main' | grep . ||
			echo bookworm "$(mirror)")
		for word in $libraries; do
			unpack "$(offered "$word")"
		done
	)
}

# Debian 11's libraries link against glibc 2.34, and are as old as Ubuntu 22.04's.
old_libraries() (
	deps=$deps/old
	mkdir -p $deps/include $deps/lib
	arch=$(dpkg --print-architecture)
	(
		other_apt "$arch" bullseye "$(mirror)"
		for word in $libraries; do
			[ "$word" = libbearssl-dev ] || unpack "$(offered "$word")"
		done
	)
	libraries_of_13 "$arch" libbearssl-dev libmnl-dev libllhttp-dev
	touch $deps/ready
)

# This script installs the compiler and the libraries there, as for a user.
debian_unstable() { # FOLDER
	rm -rf "$1"
	mmdebstrap --quiet --variant=apt --aptopt="$(apt-config dump --no-empty Acquire)" \
		--customize-hook='mkdir -p "$1/src/etc"' \
		--customize-hook='copy-in etc/deps.sh /src/etc' \
		--customize-hook='chroot "$1" /src/etc/deps.sh build >/dev/null' \
		sid "$1" "deb $(mirror) sid main" && touch "$1/ready"
}

# The parts that these stand for. The probes need no package.
expand() { # PART...
	for part; do
		case $part in
		test) echo checks hosts tidy long ;;
		gate)
			changed=$(test/changed 2>/dev/null)
			echo build checks ${changed:+tidy}
			! test/has root || echo run hosts ${changed:+long}
			;;
		*) echo "$part" ;;
		esac
	done
}

# What these parts put below $deps: its megabytes, whether it needs conda, and a file
# that exists afterwards.
unpacked='checks 40 - js/ready
checks 15 conda actionlint
hosts 20 - npm/ready
hosts 25 - haproxy13
hosts 330 conda current/ready
hosts 150 conda conda
apps 80 - wordpress
apps 120 conda gitea
apps 180 conda traefik
apps 480 conda moto
guests 2000 - guest-arm64/ready
guests 130 - vm13/kernel
distributions 280 conda sysroot-old
distributions 600 - unstable/ready'
say_size() { # PART...
	if [ -n "$packages" ]; then
		LC_ALL=C apt-get install --assume-no --no-remove --no-install-recommends \
			$packages 2>/dev/null | sed -En '
			s/.* ([0-9]+) newly installed.*/deps: installing \1 packages/p
			s/^ *(Need to get|Download size:) ([^/]*B).*/deps: \2 to download/p
			s/^ *(After this operation,|Space needed:) ([^/]*B).*/deps: \2 on disk/p'
	fi
	sum=0
	while read -r part megabytes client file; do
		case " $* " in *" $part "*) ;; *) continue ;; esac
		[ -e "$deps/$file" ] || { [ "$client" != - ] && ! test/has conda; } ||
			sum=$((sum + megabytes))
	done <<-END
		$unpacked
	END
	[ $sum = 0 ] || echo "deps: about $sum MB below $deps"
}

only_size=
[ "${1:-}" != --size ] || { only_size=1 && shift; }
# A user can run most of the gate with what is there.
is_lenient=
[ "$*" != gate ] || [ "$(id -u)" = 0 ] || is_lenient=1
# The gate has said its size already.
[ "$*" = gate ] && [ -z "$only_size" ] && says_size= || says_size=1
set -- $(expand "${@:-build}")
words=
for part; do
	case $part in
	build) words="$words $build" ;;
	run)
		words="$words $run"
		there runc || there crun || words="$words runc:runc"
		;;
	demo) words="$words $demo" ;;
	checks) words="$words $checks" ;;
	hosts) words="$words $tests" ;;
	tidy) words="$words $tidy" ;;
	long) words="$words $long" ;;
	apps) words="$words $apps" ;;
	vm) words="$words $vm" ;;
	guests) words="$words $vm $guests" ;;
	distributions) words="$words $distributions" ;;
	bench) words="$words $bench" ;;
	arm64) words="$words $arm64" ;;
	amd64) words="$words $amd64" ;;
	release) words="$words $release" ;;
	*) fail "there is no part $part: the top of etc/deps.sh lists them" ;;
	esac
done
there apt-get || fail "this is neither Debian nor Ubuntu; needed are:" $words
packages=$(missing $words)
if [ -n "$packages" ] && [ -n "$is_lenient" ]; then
	[ -n "$only_size" ] || echo "deps: only root can install these, so tests" \
		"that need them are skipped:" $packages
	packages=$(missing $build python3:python3)
fi
if [ -n "$packages" ]; then
	[ "$(id -u)" = 0 ] || fail "missing, and only root can install them:" \
		$packages
	again apt-get update -qq
	packages=$(missing $words) # by the new lists
	# Docker's own containerd.io, for one, goes if Debian's runc comes.
	apt-get install -s -qq --no-remove --no-install-recommends $packages \
		>/dev/null || fail "not installed, for that would remove" \
		"other packages, or they are not to be had:" $packages
fi
[ -z "$says_size" ] || say_size "$@"
[ -z "$only_size" ] || exit 0
[ -z "$packages" ] || install $packages
case " $* " in
*' build '*)
	mkdir -p "$deps/include" "$deps/lib"
	arch=$(dpkg --print-architecture)
	fetch=
	found mnl || fetch=libmnl-dev
	found llhttp || fetch="$fetch libllhttp-dev"
	[ -z "$fetch" ] || libraries_of_13 "$arch" $fetch
	touch "$deps/ready"
	;;
esac
case " $* " in
*' checks '*)
	! there npm || npm_packages test/js $deps/js || [ -n "$is_lenient" ]
	[ -x $deps/actionlint/bin/actionlint ] || there actionlint ||
		conda_packages actionlint actionlint=1.7.12 || [ -n "$is_lenient" ]
	;;
esac
case " $* " in
*' hosts '*)
	npm_packages test/host/npm $deps/npm
	[ -d $deps/haproxy13 ] || haproxy_of_13
	[ -e $deps/current/ready ] || current_docker
	grep -qsx 'Package: opendoas' $deps/debs/Packages || debs_for_hosts
	# Debian's rclone serves no S3. This restic is that of the default image.
	[ -x $deps/conda/bin/rclone ] || conda_packages conda 'rclone>=1.65' restic=0.18.1
	;;
esac
case " $* " in
*' apps '*)
	mkdir -p $deps
	[ -d $deps/wordpress ] || unpack_wordpress
	[ -x $deps/gitea/bin/gitea ] || conda_packages gitea --no-deps gitea=1.25.5
	[ -x $deps/traefik/bin/traefik ] || conda_packages traefik traefik
	[ -x $deps/moto/bin/moto_server ] || conda_packages moto moto=5.1.22
	! test/has conda || test/apps/build miniflux prometheus radicale
	;;
esac
case " $* " in
*' guests '*)
	[ -n "$(find $deps/guest/disk -newer test/vm/guests/image 2>/dev/null)" ] ||
		again test/vm/guests/image $deps/guest "$(mirror)"
	[ -e $deps/guest-arm64/ready ] || again arm64_guest $deps/guest-arm64
	[ -d $deps/vm13/kernel ] || kernel_of_13
	;;
esac
case " $* " in
*' distributions '*)
	[ -d $deps/sysroot-old ] || conda_packages sysroot-old sysroot_linux-64=2.34
	is_current $deps/old || old_libraries
	is_current $deps/unstable || again debian_unstable $deps/unstable
	;;
esac
case " $* " in
*' bench '*)
	for peer in caddy traefik; do
		[ -x $deps/$peer/bin/$peer ] || conda_packages $peer $peer
	done
	;;
esac
for other in amd64 arm64; do
	deps=build/deps-$other
	case " $* " in *" $other "*) ;; *) continue ;; esac
	! is_current $deps || continue
	[ "$(dpkg --print-architecture)" != $other ] ||
		fail "this machine is $other itself: use the part build"
	rm -rf $deps
	mkdir -p $deps/include $deps/lib
	libraries_of $other
	libraries_of_13 $other libmnl-dev libllhttp-dev
	touch $deps/ready
done
