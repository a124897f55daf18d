#!/bin/sh
# lint-test.sh - plant one fault for each rule of lint.sh and see it found: a
# rule that nobody has seen fail is not trusted.
set -u
cd "$(dirname "$0")/.." || exit 1
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
passed=0 failed=0

# A part of the tree is enough, and quick; "make lint" reads the whole.
small_tree() {
	rm -rf "${tree:?}"/* "$tree/.github"
	mkdir -p "$tree/core" "$tree/store" "$tree/net" "$tree/exec" \
		"$tree/test/unit"
	cp .clang-format .clang-tidy "$tree"/
	cp -r core/base "$tree/core/"
	cp --parents test/layers "$tree"
	echo '/* store.h - a header. */' >"$tree/store/store.h"
	echo '/* swarm.c - main. */' >"$tree/swarm.c"
}

# plant NAME WANT FILE TEXT: lint must print WANT once TEXT is added to FILE.
plant() {
	small_tree
	mkdir -p "$tree/$(dirname "$3")"
	[ "$1" = clean ] || printf '%b' "$4" >>"$tree/$3"
	out=$(B=none test/lint.sh "$tree")
	rc=$?
	check "$@"
}

check() {
	if [ "$1" = clean ]; then
		[ $rc -eq 0 ]
	else
		[ $rc -ne 0 ] && echo "$out" | grep -q -- "$2"
	fi
	if [ $? -eq 0 ]; then
		passed=$((passed + 1))
	else
		failed=$((failed + 1))
		echo "not ok $1: wanted '$2', rc $rc, got:" "$out"
	fi
}

plant clean '' x ''
if PATH=build/deps/actionlint/bin:$PATH command -v actionlint >/dev/null; then
	plant workflow '"runs-on" section is missing' .github/workflows/x.yml \
		'on: push\njobs:\n  x:\n    steps:\n      - run: make\n'
fi
plant remedy 'shell_word_show' core/base/mem.c \
	'\nint x = f("run: swarm volume promote %s", name);\n'
plant message_words 'reads a message' core/base/mem.c \
	'bool x = str_starts(text,\n\t"waiting for");\n'
plant message_macro 'reads a message' core/base/mem.c \
	'#define WAITS "it waits"\nbool x = strstr(str_or(t, ""), WAITS);\n'
plant message_field 'reads a message' core/base/mem.c \
	'bool x = str_eq(t->status.err, "gone");\n'
plant tags 'has tag 7 twice' core/base/mem.c \
	'TYPE(x, "X",\n\tBOOL(a, "A", 7, 0),\n\tBOOL(b, "B", 7, 0));\n'
plant query 'write the query with' net/cli/x.c \
	'/* x.c - x. */\nconst char *x = "/nodes?usage=true";\n'
plant mode_test 'add a row' core/base/mem.c \
	'bool x = kvs_get(labels, STACK_MEANING_LABEL) != NULL;\n'
plant level_test 'add a row' core/base/mem.c 'bool x = protect_is_on(labels);\n'
plant upward_include 'may not call' core/base/mem.c \
	'#include "core/codec/type.h"\n'
plant sideways_include 'may not call' store/store.h \
	'#include "net/egress/egress.h"\n'
plant inner_include 'see test/layers' core/api/x.c \
	'#include "core/api/stack/stack.h"\n'
plant include_in_circle 'see test/layers' core/node/supply/x.c \
	'#include "core/node/request/logs.h"\n'
plant deep_include 'see test/layers' core/base/a/b/x.c \
	'#include "core/base/a/x.h"\n'
plant hidden_circle 'nor in its circle' test/layers 'net/z\n\t.: a\n\ta: .\n'
plant unused_direction 'no longer uses' test/layers 'core/base\n\t.: a\n'
feature() { # NAME WANT FILE TEXT: with a feature in the tree
	small_tree
	mkdir "$tree/core/cert" "$tree/core/node"
	echo core/node >"$tree/test/layers"
	echo core/node >"$tree/test/layers" # it has no inner folders here
	printf '/* x.c - x */\nconst struct feature cert_feature = { 0 };\n' \
		>"$tree/core/cert/x.c"
	printf '/* %s - x */\n%s\n' "$3" "$4" >"$tree/core/node/$3"
	out=$(B=none ONLY=none test/lint.sh "$tree")
	rc=$?
	check "$@"
}
feature clean '' features.c '#include "core/cert/x.h"'
feature feature_header 'names a feature' x.c '#include "core/cert/x.h"'
feature feature_row 'names a feature' x.c 'void *x = &cert_feature;'
plant library 'not a library' core/base/mem.c '#include <msgpack.h>\n'
plant system_header 'core is pure' core/base/mem.c '#include <unistd.h>\n'
plant long_file '(800)' core/base/mem.c "$(yes '\n' | head -n 900 | tr -d '\n')"
plant long_line 'columns (80)' core/base/mem.c \
	"/* $(printf '%090d' 0) */\n"
plant long_function 'lines (70)' core/base/mem.c \
	"int\nf(void)\n{\n$(yes '\tf();\n' | head -n 80 | tr -d '\n')}\n"
plant format 'run clang-format' core/base/mem.c 'int   x  ;\n'
plant banned 'banned' core/base/mem.c 'int y = sprintf (x);\n'
plant own_clock 'use exec/os' core/base/mem.c 'int y = clock_gettime(x);\n'
plant own_transition 'use a transition' core/base/mem.c 'int y = (o->epoch = 2);\n'
plant leftover 'leftover' core/base/mem.c '/* TODO: later */\n'
plant citation 'not in the repository' core/base/mem.c '/* facts 3.4 */\n'
plant document 'not in the repository' core/base/mem.c '/* See design.md. */\n'
plant headless 'say what it is' core/base/zzz.c 'int zzz;\n'
plant misnamed 'say what it is' core/base/zzz.c '/* zz.c - z */\nint zzz;\n'
plant misnamed_script 'say what it is' test/zzz.sh '#!/bin/sh\n# zz.sh - z\n'
plant gone 'not in the repository' core/base/mem.c '/* See zzz.h. */\n'
plant folder 'not in the design' misc/x '\n'
plant top_file 'not in the design' swarm_x.c '\n'
plant stale_markdown 'run make docs' man/md/zzz.8.md '\n'
plant unlisted 'may not call' net/zzz/x.c '#include "core/base/mem.h"\n'
small_tree
mkdir "$tree/etc" && (cd "$tree/etc" && touch $(seq 41))
out=$(B=none test/lint.sh "$tree")
rc=$?
check crowded 'has 41 files'
plant script 'SC2115' test/zzz.sh '#!/bin/sh\n# zzz.sh - z\nrm -rf "$1"/*\n'
plant python 'imported but unused' test/zzz.py '"""zzz.py - z"""\nimport os\n'
plant python_program 'imported but unused' test/zzz \
	'#!/usr/bin/env python3\n"""zzz - z"""\nimport os\n'
plant unnamed_skip 'test/capabilities' test/zzz.py \
	'"""zzz.py - z"""\nraise Skipped("no reason")\n'
plant embedded_script 'SC2115' net/zzz.sh '# zzz.sh - z\nrm -rf "$1"/*\n'

js() { # NAME WANT CODE: added to the web console
	small_tree
	cp -r --parents net/ui/page test/js "$tree"
	echo "$3" >>"$tree/net/ui/page/views.js"
	out=$(B=none ONLY=net/ui/page/views.js test/lint.sh "$tree")
	rc=$?
	check "$@"
}
js clean '' ''
js eslint no-self-assign 'frame = frame; ago("1"); dataOf(tasks)[0].Slott;
nodes.get("").data; function untyped(x) { return x; } board.innerHTML = "";'
check markup no-restricted-properties
check wrong_type "'string' is not assignable to parameter of type 'number'"
check wrong_field "'Slott' does not exist"
check maybe_missing "possibly 'undefined'"
check no_type "'x' implicitly has an 'any' type"

# Purity needs objects: compile one that reads the clock.
object() { # NAME WANT CODE
	small_tree
	mkdir -p "$tree/build/core/base"
	printf '/* x.c - x */\n%b' "$3" >"$tree/core/base/x.c"
	cc -c -o "$tree/build/core/base/x.o" "$tree/core/base/x.c"
	clang-format -i "$tree/core/base/x.c"
	[ "$1" != clean ] || rm "$tree/core/base/x.c"
	out=$(B=build test/lint.sh "$tree")
	rc=$?
	check "$@"
}
clock='long time(long *);\nlong f(void);\nlong f(void) { return time(0); }\n'
object purity 'calls time' "$clock"
object clean 'an object whose source is gone' "$clock"
object purity_library 'only core/{codec' \
	'void json_x(void);\nvoid f(void);\nvoid f(void) { json_x(); }\n'

# c NAME WANT CODE: what the linters of C say.
c() {
	printf '%b' "$3" >"$tree/x.c"
	out=$(test/lint-c.sh "$tree/x.c" -I. -D_GNU_SOURCE -std=gnu17)
	rc=$?
	check "$@"
}
c clean '' 'int f(int a);\nint f(int a) { return a + 1; }\n'
c inherited android-cloexec-open '#include <fcntl.h>
int f(void);\nint f(void) { return open("x", O_RDONLY); }\n'
c side_effect bugprone-assert-side-effect '#include "core/base/check.h"
int f(int a);\nint f(int a) { check(a++ > 0); return a; }\n'
c missing_comma bugprone-suspicious-missing-comma 'extern const char *const f[];
const char *const f[] = { "a", "b", "c", "d", "e", "f" "g", "h", "i" };\n'
c padding bugprone-suspicious-memory-comparison '#include <string.h>
struct s { char c; int i; };\nint f(const struct s *a, const struct s *b);
int f(const struct s *a, const struct s *b) { return memcmp(a, b, 8) == 0; }\n'
c null clang-analyzer-core.NullDereference 'int f(const int *p);
int f(const int *p) { return p == 0 ? *p : 1; }\n'
c cppcheck negativeIndex 'int f(const int *p, int i);
int f(const int *p, int i) { int a[4] = { *p }; return i == -1 ? a[i] : 2; }\n'

echo "lint-test: $passed passed, $failed failed"
[ $failed -eq 0 ]
