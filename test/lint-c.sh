#!/bin/sh
# lint-c.sh FILE FLAG... - clang-tidy, with the checks of .clang-tidy, and
# cppcheck on a C file that the compiler takes with these flags. Silent and 0
# when all is well.
#
# What was found clean is not read again, in any clone of this user: the digest
# of the preprocessed text, of what else the linters look at and of the checks
# is the name of an empty file in ~/.cache/swarm-lint.
set -u
file=$1
shift
for tool in clang-tidy cppcheck; do
	command -v $tool >/dev/null || {
		echo "lint: $tool is missing: etc/deps.sh tidy installs it"
		exit 1
	}
done
clean=${XDG_CACHE_HOME:-${HOME:-build}/.cache}/swarm-lint/$({
	readlink -f "$(command -v clang-tidy)"
	cat .clang-tidy "$0"
	[ "${file#test/}" = "$file" ] || cat test/.clang-tidy
	echo "$file"
	grep -E '^#include|NOLINT|cppcheck-suppress' "$file"
	cc "$@" -E -P "$file"
} | sha256sum | cut -c1-64)
[ ! -e "$clean" ] || exit 0
bad=0
clang-tidy --quiet "$file" -- "$@" -Xclang -analyzer-config \
	-Xclang mode=shallow 2>/dev/null || bad=1

# Not asked for:
# - leaks: own_fd and owned() free at the end of the scope, unseen by cppcheck
# - uninitialized variables: it takes each output that a function sets only on
#   success for one; the compiler and the sanitizers know better
# - NULL given to a function: it overlooks what else says that there is none
# - memory or a descriptor that a test does not get: it fails then, as it should
# - a string as a condition: the message of a test's check
# - a note of newer versions that they have not followed every branch
set -- resourceLeak leakReturnValNotUsed uninitvar legacyUninitvar \
	uninitStructMember ctuuninitvar ctunullpointer \
	nullPointerOutOfMemory nullPointerArithmeticOutOfMemory \
	ctunullpointerOutOfMemory nullPointerOutOfResources \
	incorrectStringBooleanError \
	normalCheckLevelMaxBranches
for id; do
	shift
	set -- "$@" "--suppress=$id"
done
cppcheck --quiet --error-exitcode=1 --inline-suppr --std=c11 \
	--enable=warning,performance "$@" \
	--template='{file}:{line}: {message} [{id}]' --template-location='' \
	-I. -D_GNU_SOURCE "-D__$(uname -m)__" \
	'-D_Noreturn=__attribute__((noreturn))' "$file" 2>&1 || bad=1
[ $bad -eq 0 ] && mkdir -p "${clean%/*}" && : >"$clean"
exit $bad
