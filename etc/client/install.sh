#!/bin/sh
# install.sh - installs swarm's client on a computer that has Docker or Podman,
# git and ssh, such as a Mac. It builds the image localhost/swarm-client, and
# writes a small script "swarm" that runs it.
#
#   --bin DIR       where the script goes (default /usr/local/bin if that is
#                   writable, else ~/.local/bin)
#   --programs DIR  take swarm_VERSION_amd64 and swarm_VERSION_arm64 of a release
#                   from DIR (default: compile the checkout's last commit)
#   --image NAME    use this client image, and build nothing
#   --base IMAGE    the base image (default Debian)
#   --engine NAME   docker or podman (default the first that answers)
set -eu
checkout=$(cd "$(dirname "$0")/../.." && pwd)
bin='' programs='' image='' base='' engine=''
MARK='etc/client/install.sh writes it'

fail() {
	echo "install.sh: $*" >&2
	exit 1
}

while [ $# -gt 0 ]; do
	case $#:$1 in
	1:*) sed -n '2,/^set/s/^# \{0,1\}//p' "$0" >&2 && exit 2 ;;
	*:--bin) bin=$2 ;;
	*:--programs) programs=$2 ;;
	*:--image) image=$2 ;;
	*:--base) base=$2 ;;
	*:--engine) engine=$2 ;;
	*) fail "unknown flag $1; see --help" ;;
	esac
	shift 2
done

choose_engine() {
	for engine in ${engine:-docker podman}; do
		! "$engine" info >/dev/null 2>&1 || return 0
	done
	fail 'neither Docker nor Podman answers: install or start one of them'
}

# Archives go through pipes, so nothing depends on how the engine shares files.
compile() { # DIR
	echo 'Compiling swarm for amd64 and arm64. This takes several minutes.'
	git -C "$checkout" archive HEAD >"$1/sources.tar"
	"$engine" run --rm -i "${base:-docker.io/library/debian:12}" sh -ec '
		mkdir /src && cd /src && tar -xf -
		{
			command -v make || { apt-get update && apt-get install -y make; }
			make programs
		} >&2
		tar -C build/programs -cf - swarm-amd64 swarm-arm64
	' <"$1/sources.tar" >"$1/programs.tar" || fail 'swarm could not be compiled'
	tar -C "$1" -xf "$1/programs.tar"
	rm "$1/sources.tar" "$1/programs.tar"
}

copy_program() { # DIR ARCH
	set -- "$1" "$2" "$programs"/swarm_*_"$2"
	[ $# = 3 ] && [ -f "$3" ] || fail "$programs must have exactly one file swarm_VERSION_$2"
	cp "$3" "$1/swarm-$2"
}

build_image() {
	context=$(mktemp -d)
	trap 'rm -rf "$context"' EXIT
	if [ -n "$programs" ]; then
		copy_program "$context" amd64
		copy_program "$context" arm64
	else
		compile "$context"
	fi
	cp "$checkout/etc/client/Dockerfile" "$checkout/etc/client/entry.sh" "$context"
	chmod 755 "$context"/swarm-* "$context/entry.sh"
	image=localhost/swarm-client
	set -- -t $image "$context"
	[ -z "$base" ] || set -- --build-arg "BASE=$base" "$@"
	# Other builders than Docker's own keep their result without --load.
	! "$engine" build --load --help >/dev/null 2>&1 || set -- --load "$@"
	"$engine" build "$@" || fail 'the image could not be built'
}

if [ -z "$bin" ]; then
	[ -w /usr/local/bin ] && bin=/usr/local/bin || bin=$HOME/.local/bin
fi
[ ! -e "$bin/swarm" ] || grep -q "$MARK" "$bin/swarm" ||
	fail "$bin/swarm is another program: remove it, or choose a directory with --bin"
choose_engine
[ -n "$image" ] || build_image
mkdir -p "$bin"
sed "s|@ENGINE@|$engine|; s|@IMAGE@|$image|" "$checkout/etc/client/swarm" >"$bin/swarm.new"
chmod 755 "$bin/swarm.new"
if ! "$bin/swarm.new" --version </dev/null; then
	rm "$bin/swarm.new"
	fail "the image $image does not run"
fi
mv "$bin/swarm.new" "$bin/swarm"
echo "Installed $bin/swarm."
[ "$(command -v swarm)" = "$bin/swarm" ] || echo "Put $bin first in your PATH."
