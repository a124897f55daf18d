#!/bin/sh
# recipe.sh FILE VERSION - runs the recipe of an image. test/apps/build calls it in the
# empty root of the new layer, with $work for scratch files and $cache for downloads.
#
# A recipe adds files with the lower-case functions, and describes the image with the
# upper-case ones, which mean what they mean in a Dockerfile.
# shellcheck disable=SC2154,SC2317 # the caller sets the variables; recipes use the functions
set -eu
root=$PWD

instruction() {
	printf '%s\t' "$@" >>"$work/instructions"
	echo >>"$work/instructions"
}
for name in FROM ENV USER WORKDIR VOLUME EXPOSE STOPSIGNAL HEALTHCHECK ENTRYPOINT CMD; do
	eval "$name() { instruction $name \"\$@\"; }"
done

# apt takes these for installed. Only the scripts of packages need them, or BusyBox
# replaces them.
unneeded='adduser ca-certificates dbconfig-common debconf dpkg init-system-helpers
	libllvm14 libllvm19 locales lsb-base mailcap passwd perl perl-base procps ssl-cert
	systemd sysvinit-utils ucf'

# debian SUITE PACKAGE...: unpacks them and their dependencies. A word -PACKAGE leaves a
# dependency out, and +PACKAGE comes without any. No script of a package runs.
debian() (
	apt=$cache/apt-$1 suite=$1 wanted='' alone=''
	shift
	for word; do
		case $word in
		-*) unneeded="$unneeded ${word#-}" ;;
		+*) alone="$alone ${word#+}" ;;
		*) wanted="$wanted $word" ;;
		esac
	done
	for package in $unneeded; do
		printf '%s\n' "Package: $package" 'Status: install ok installed' 'Version: 99:9' \
			'Architecture: all' 'Multi-Arch: allowed' 'Maintainer: none' 'Description: none' ''
	done >"$work/status"
	mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
	rm -rf "$work/debs"
	mkdir -p "$apt/partial" "$work/debs/partial"
	echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]" \
		"${mirror:-http://deb.debian.org/debian} $suite main" >"$work/sources.list"
	cat >"$work/apt.conf" <<-END
		APT::Sandbox::User "root";
		Acquire::Languages "none";
		Acquire::Retries "3";
		Dir::Cache "$work";
		Dir::Cache::Archives "$work/debs";
		Dir::Etc::SourceList "$work/sources.list";
		Dir::Etc::SourceParts "/dev/null";
		Dir::State::Lists "$apt";
		Dir::State::status "$work/status";
	END
	export APT_CONFIG="$work/apt.conf"
	flock "$apt" apt-get -qq update
	# shellcheck disable=SC2086
	apt-get -qq install --download-only --no-install-recommends $wanted >/dev/null
	# shellcheck disable=SC2086
	[ -z "$alone" ] || (cd "$work/debs" && apt-get -qq download $alone)
	for deb in "$work"/debs/*.deb; do
		dpkg --fsys-tarfile "$deb" | tar -x --keep-directory-symlink
	done
	rm -rf usr/share/doc usr/share/man usr/share/locale usr/lib/*/gconv
)

# conda PACKAGE...: installs them in $prefix, which is outside the image.
prefix=$work/conda
conda() {
	client=$(which micromamba mamba conda | head -n 1)
	"${client:?it needs micromamba, mamba or conda}" create -q -y -p "$prefix" \
		--override-channels -c conda-forge "$@" >/dev/null
}

# conda_programs NAME...: copies them to /usr/local, with their libraries from $prefix.
conda_programs() {
	for name; do
		install -D "$prefix/bin/$name" "usr/local/bin/$name"
		for library in $(ldd "$prefix/bin/$name" 2>/dev/null | grep -o "$prefix/[^ ]*"); do
			install -D "$library" "usr/local/lib/${library##*/}"
		done
	done
}

# npm_install FOLDER ARGUMENT...: no script of a package runs.
npm_install() {
	mkdir -p "$1"
	(
		cd "$1"
		shift
		npm install --prefix . --omit=dev --legacy-peer-deps --ignore-scripts \
			--no-audit --no-fund --loglevel=error "$@" >/dev/null
		find node_modules -type f \( -name '*.map' -o -name '*.d.ts' -o -name '*.md' \) -delete
	)
}

# account NAME ID [FOLDER...]: adds a user and a group, who own these new folders.
account() {
	[ -e etc/passwd ] || {
		mkdir -p etc
		echo root:x:0:0::/root:/bin/sh >etc/passwd
		echo root:x:0: >etc/group
	}
	echo "$1:x:$2:$2::${3:+/$3}:/bin/sh" >>etc/passwd
	echo "$1:x:$2:" >>etc/group
	id=$2
	shift 2
	[ $# = 0 ] || install -d -o "$id" -g "$id" "$@"
}

# script NAME: saves stdin as a shell script in the image's PATH.
script() {
	{
		printf '#!/bin/sh\nset -e\n'
		cat
	} | install -D /dev/stdin "usr/local/bin/$1"
}

inside() { chroot "$root" "$@"; }

mkdir -p usr/bin usr/sbin usr/lib usr/lib64
ln -s usr/bin usr/sbin usr/lib usr/lib64 .
# shellcheck disable=SC2034
version=$2
# shellcheck source=/dev/null
. "$1"
