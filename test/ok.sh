#!/bin/bash
# ok.sh - the assertions of package.sh and release.sh, which source this file.
passed=0 failed=0

ok() { # WHAT COMMAND...: it succeeds
	what=$1
	shift
	if said=$("$@" 2>&1); then
		passed=$((passed + 1))
	else
		failed=$((failed + 1))
		printf 'not ok: %s\n%s\n' "$what" "$said"
	fi
}
has() { grep -qF -- "$1" "$2" || { cat "$2"; false; }; } # TEXT FILE
hasnt() { ! grep -F -- "$1" "$2"; }

# Whatever is linked in has its licence: the Makefile's libraries, by name.
has_licences() { # WHAT TREE FILE
	for lib in c gcc msgpack-\\?c $(sed -n '/^DEPS_LIBS/,/[^\\]$/p' "$2/Makefile" |
		grep -o '[[:space:]]-l[a-z0-9]*' | cut -c 4-); do
		ok "$1: the licence of lib$lib" grep -q "^Files:.* lib$lib\.a" "$3"
	done
	ok "$1: that of the C library is glibc's" grep -q 'GNU C Library' "$3"
}

finish() { # NAME
	echo "$1: $passed passed, $failed failed"
	exit $((failed > 0))
}
