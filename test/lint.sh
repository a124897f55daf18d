#!/bin/sh
# lint.sh [DIR] - the rules that a machine can hold (make lint). Silent and 0
# when all is well. DIR: another tree, for lint-test.sh, which plants a fault
# for each rule and wants to see it found. Objects are looked for in
# $DIR/$B (B=build/gcc). With files in $ONLY, the slow tools read only these.
set -u
here=$(cd "$(dirname "$0")/.." && pwd)
cd "${1:-$here}" || exit 1
B=${B:-build/gcc}
bad=0
say() {
	echo "lint: $*"
	bad=1
}

# needs COMMAND: false, and a skip, if the command is missing.
needs() {
	command -v "$1" >/dev/null && return
	echo "skipped ${1##*/}: [programs] ${1##*/} is not installed"
	false
}

sources=$(find swarm.c core net store exec -name '*.[ch]' 2>/dev/null | sort)
tests=$(find test -name '*.[ch]' 2>/dev/null | sort)
# programs SUFFIX INTERPRETER: the files with this suffix or this first line.
# Seeds and stacks are input of tests.
programs() {
	find .ci .github core etc exec man net store test -type f ! -name '*.[ch]' \
		! -path 'test/fuzz/seeds/*' ! -path 'test/stacks/*' 2>/dev/null | sort |
		xargs -r awk -v name="[.]$1\$" -v line="^#!.*[/ ]$2( |\$)" '
			FILENAME ~ name || $0 ~ line { print FILENAME } { nextfile }'
}
python=$(programs py 'python3?')
scripts=$(programs '(ba)?sh' '((ba)?sh|openrc-run)')
javascript=$(find net test/js -name '*.js' -o -name '*.ts' 2>/dev/null | sort)

chosen() { # FILE...: those in $ONLY
	printf '%s\n' "$@" | if [ -n "${ONLY:-}" ]; then grep -xF "$ONLY"; else cat; fi
}
# For awk: the folder of a file, such as core/node, without folders within it.
folder_of='function folder_of(path, part, n) {
	n = split(path, part, "/")
	return n == 1 ? "." : n == 2 ? part[1] : part[1] "/" part[2]
}'

# 1. Include directions. The Makefile says which folder may call which.
{
	make -s -f "$here/Makefile" print-uses | sed 's/^/uses /'
	grep -H '^#include "' $sources
} | awk "$folder_of"'
	$1 == "uses" {
		for (i = 2; i <= NF; i++)
			may[$2, $i] = may[".", $i] = 1
		next
	}
	{
		split($0, part, /[:"]/)
		of = folder_of(part[1])
		what = folder_of(part[3])
		if (!may[of, what])
			print "lint: " part[1] " includes from " what "/, which " \
				of "/ may not call"
	}' | sort -u | grep . && bad=1

# test/layers says the same of the folders within a folder.
grep -H '^#include "' $sources | awk "$folder_of"'
	function dir_of(path) { sub("/[^/]*$", "", path); return path }
	function inner(name) { return name == "." ? top : top "/" name }
	FNR == NR && /^[a-z]/ { top = $1 }
	FNR == NR && /^\t/ {
		in_circle = sub(/^\t\|/, "")
		sub(/:/, "")
		level += !(in_circle && circle == top)
		circle = in_circle ? top : ""
		level_of[inner($1)] = level
		for (i = 2; i <= NF; i++)
			may[inner($1), inner($i)] = 1
	}
	FNR == NR { next }
	{
		split($0, part, /[:"]/)
		of = dir_of(part[1])
		what = dir_of(part[3])
		used[of] = used[of, what] = 1
		if (of != what && folder_of(part[1]) == folder_of(part[3]) &&
		    !((of, what) in may))
			print "lint: " part[1] " includes from " what "/, which " \
				of "/ may not call: see test/layers"
	}
	END {
		for (pair in may) {
			split(pair, end, SUBSEP)
			if (level_of[end[2]] > level_of[end[1]])
				print "lint: test/layers: " end[1] " uses " end[2] \
					", which is neither above it nor in its circle"
			if (used[end[1]] && !used[pair])
				print "lint: test/layers: " end[1] " no longer uses " end[2]
		}
	}' test/layers - | sort -u | grep . && bad=1

# A feature is a folder of core/ that defines the row FOLDER_feature. Of the rest
# of core/, only their list may name one, and the migrations of their objects.
features=$(grep -H '^const struct feature [a-z_]*_feature = ' $sources |
	sed -n 's,^core/\([a-z_]*\)/.* \1_feature = .*,\1,p' | paste -sd '|')
if [ -n "$features" ]; then
	grep -HnE "^#include \"core/($features)/|\b($features)_feature\b" $(echo "$sources" |
		grep '^core/' | grep -vE "^core/(($features)/|migration/|node/features.c)") |
		sed 's/^/lint: the centre names a feature: /' | grep . && bad=1
fi

# 2. Libraries: each is touched by the folders named here and no others.
only() { # REGEX FOLDER...
	regex=$1
	shift
	grep -HnE "^#include <($regex)" $sources | awk -v may=" $* " "$folder_of"'{
		if (!index(may, " " folder_of(substr($0, 1, index($0, ":"))) " "))
			print "lint: " $0 " (not a library of this folder)"
	}'
}
{
	only 'msgpack' core/codec exec/log
	only 'jansson' core/codec core/model core/protocol core/template \
		exec/log exec/mount exec/oci exec/session net/cli
	only 'lmdb' store
	only 'yaml' core/compose
	only 'bearssl' net/fetch net/peers net/tls store
	only 'libmnl' net/netlink
	only 'llhttp' net/http
	only 'archive' exec/archive
	only 'zlib' exec/archive exec/log
	only '(bzlib|lzma)' exec/archive
	only 'zstd' exec/archive exec/copier
	only 'xxhash' exec/copier
	only 'nettle' core/base
	only 'ev\.h' . exec/image exec/log exec/os exec/runner net/daemon net/dns \
		net/doctor net/egress net/http net/overlay net/peers net/relay \
		net/floating net/remote net/socket
	grep -HnE '^#include <(sys/|linux/|arpa/|net/|netinet/|unistd|fcntl|time\.h|pthread|signal|stdio_ext|dirent|poll)' \
		$(echo "$sources" | grep '^core/') /dev/null |
		grep -v '^core/base/ip.c:.*<arpa/inet.h>' |
		sed 's/^/lint: core is pure: /'
} | grep . && bad=1

# 3. Purity, from the linker's side: every outside symbol core/ needs is here.
# regcomp() looks at the locale, which is always "C": nothing calls setlocale().
allow=' abort calloc free malloc realloc memchr memcmp memcpy memmove memset
 memmem mempcpy memrchr strlen strcmp strncmp strchr strrchr strstr strspn
 strcspn strnlen strncat strcasecmp strncasecmp strpbrk qsort bsearch
 snprintf vsnprintf strtod strtol strtoll strtoul strtoull
 __isoc99_sscanf __stack_chk_fail __ctype_b_loc __errno_location __memchr_chk
 __snprintf_chk __vsnprintf_chk __memcpy_chk __memmove_chk __memset_chk
 __strncat_chk __strcat_chk __strcpy_chk __popcountdi2 ceil floor fabs fmod
 _GLOBAL_OFFSET_TABLE_ check_failed fatal
 regcomp regexec regfree htonl htons ntohl ntohs inet_pton
 nettle_sha256_init nettle_sha256_update nettle_sha256_digest '
core_objects=$(find "$B/core" -name '*.o' 2>/dev/null | while read -r o; do
	c=${o#"$B/"}
	[ ! -e "${c%.o}.c" ] || echo "$o" # else a file that was removed
done)
if [ -n "$core_objects" ]; then
	# In a file, because the list is too long for an argument.
	defined=$(mktemp)
	nm -g --defined-only $core_objects | awk 'NF == 3 { print $3 }' >"$defined"
	wanted=$(nm -u $core_objects | awk '$1 == "U" { print $2 }' | sort -u)
	for s in $(echo "$wanted" | grep -vxFf "$defined" |
		grep -vE '^(json|msgpack|yaml)_'); do
		case " $(echo $allow) " in
		*" $s "*) ;;
		*) say "core/ calls $s, which is not on the pure list" ;;
		esac
	done
	model=$(echo "$core_objects" | grep -vE '/core/(codec|model|protocol|template)/')
	nm -u $model | awk '$2 ~ /^(json|msgpack)_/ { print $2 }' | sort -u |
		grep -vxFf "$defined" |
		sed 's/^/lint: only core\/{codec,model,protocol,template} may call /' |
		grep . && bad=1
	rm "$defined"
fi

# 4. Size and shape. Tests are tables and may be long.
awk '
	function columns(text, n, i) {
		for (i = 1; i <= length(text); i++)
			n += substr(text, i, 1) == "\t" ? 8 - n % 8 : 1
		return n
	}
	FNR == 1 { start = 0 }
	FNR == 801 { print "lint: " FILENAME ": too many lines (800)" }
	length($0) * 8 > 80 && !/^[^a-z]*"/ && columns($0) > 80 {
		print "lint: " FILENAME ":" FNR ": " columns($0) " columns (80)"
	}
	/^\{$/ { start = FNR }
	/^\}$/ && start {
		if (FNR - start - 1 > 70)
			print "lint: " FILENAME ":" start ": function of " \
				FNR - start - 1 " lines (70)"
		start = 0
	}' $sources | grep . && bad=1

# 5. Formatting is not a matter of opinion.
if needs clang-format; then
	chosen $sources $tests | xargs -r -n 50 -P "$(nproc)" \
		clang-format --style=file --dry-run -Werror 2>&1 |
		sed -n 's/^\([^ ]*\): error: .*/lint: \1: run clang-format -i/p' |
		sort -u | grep . && bad=1
fi

# 6. Words that may not appear.
awk '{
	line = $0
	gsub(/\/\*.*|^[ \t]*\* .*|"[^"]*"/, "", line)
	if (line ~ /(^|[^A-Za-z0-9_])(strcpy|strcat|sprintf|vsprintf|gets|strtok|alloca|atoi|atol|rand|srand|system|popen|usleep|signal|assert|getaddrinfo|gethostbyname|getpwnam|getgrnam) *\(/)
		print "lint: banned: " FILENAME ":" FNR ":" $0
}' $sources | grep . && bad=1
grep -nwE 'TODO|FIXME|XXX|HACK|DELETEME' $sources $tests |
	grep -v 'test/lint' | sed 's/^/lint: leftover: /' | grep . && bad=1

# Each of these has one place: see exec/os.
grep -nE '\b(posix_spawnp?|vfork|exec[lv]p?e?|clock_gettime|getrandom)\([^0-9]' \
	$(echo "$sources" | grep -v -e '^exec/os/' -e '^exec/runner/init.c') /dev/null |
	sed 's/^/lint: use exec\/os: /' | grep . && bad=1

# Only core/model/volumes.c changes the state, the epoch or the home of a volume.
grep -nE -e '->(state = VOLUME_|was_epoch = )' \
	-e '(\b(o|to|made)|\))->epoch( \+?= |\+\+)' \
	$(echo "$sources" | grep '^core/' | grep -v '^core/model/volumes.c') /dev/null |
	sed 's/^/lint: use a transition of core\/model\/volumes.h: /' | grep . && bad=1

# Code asks core/model/stack/behavior.h for a behavior. Only the converter and
# the list of past changes know the mode. Only the defaults of standbys and
# backups know the protection level.
{
	grep -nE 'STACK_MEANING_LABEL\)|"swarm\.meaning"|behavior_mode\(|[!=]= MEANING_' $(echo "$sources" |
		grep -vE '^core/(compose/|model/(stack/behavior\.|compose_names\.h)|rollout/changes)') /dev/null
	grep -n 'protect_is_on(' $(echo "$sources" |
		grep -vE '^core/(backup/|model/(backup_policy|stack/(behavior|protect|settings))\.|protocol/volume/protection\.)') /dev/null
} | sed 's/^/lint: add a row to core\/model\/stack\/behavior.c: /' | grep . && bad=1

# The client writes queries only from struct params (core/protocol/params.h).
grep -nE '"([^" ]*[?&][A-Za-z_%-]+=|[^" ]+[?&]")' $(echo "$sources" | grep '^net/cli/') /dev/null |
	sed 's/^/lint: write the query with cli_path(): /' | grep . && bad=1

# The tags of a table are unique. The unit tests reach only the stored tables
# and the messages.
awk -F ', *' '
	/^[A-Z_]*TYPE\(/ { in_table = 1; split("", seen) }
	in_table && $2 ~ /^"/ && $3 ~ /^[0-9]+$/ && seen[$3]++ {
		print "lint: " FILENAME ":" FNR ": the table has tag " $3 " twice"
	}
	/;$/ { in_table = 0 }' $sources | grep . && bad=1

"$here/test/lint-remedies.py" $(chosen $sources) || bad=1

# Decisions read codes, not messages (core/model/reason/reason.h). So nothing is
# compared with words, nor an error with a constant, except in the readers of
# old records and of what other programs write.
foreign='core/cert/exchange.c core/compose/ core/model/expand.c core/model/log_tag.c
 core/migration/reasons.c
 core/model/reason/old.c core/model/team/sshd.c core/protocol/backup/order.c
 core/proxy/change.c exec/oci/runtime.c exec/runner/prepare.c
 exec/session/session_start.c net/cli/cli.c net/cli/container/cmd_run.c net/cli/docker/program.c
 net/cli/image/credential_helper.c net/cli/machine/root_shell.c net/cli/ssh.c
 net/proxy/ net/registry/refusal.c net/restic/'
awk -v foreign="$foreign" '
	BEGIN { split(foreign, others) }
	FNR == 1 {
		text = ""
		skips = 0
		for (i in others)
			skips += index(FILENAME, others[i]) == 1
	}
	{ sub(/\/\*.*|^[ \t]*\* .*|\\$/, ""); text = text $0 }
	text ~ /^#define [A-Z_]+[ \t]*$/ { next }
	!skips && text ~ /^#define [A-Z_]+[ \t]*"/ {
		split(text, part, /[ \t"]+/)
		if (text ~ /^[^"]*"[^"]*[a-z] [a-z]/)
			sentence[part[2]] = 1
	}
	text ~ /^#|[;{}][ \t]*$/ {
		while (!skips && match(text, /(str(case)?str|strn?cmp|str_(eq|starts|ends))\(([^()"]|"[^"]*"|\(([^()"]|"[^"]*")*\))*\)/)) {
			calls[++count] = substr(text, RSTART, RLENGTH)
			place[count] = FILENAME ":" FNR
			text = substr(text, RSTART + RLENGTH)
		}
		text = ""
	}
	END {
		for (i = 1; i <= count; i++) {
			last = calls[i]
			gsub(/^[^,]*(, ""\))?,[ \t]*|\)$/, "", last)
			if (calls[i] !~ /path,/ && (last in sentence ||
			    last ~ /^"[^"]*[a-z] [a-z]/ ||
			    (calls[i] ~ /[>.(](err|msg|message|why),/ &&
			     last ~ /^("[^"]*[a-z]|[A-Z_]+$)/)))
				print "lint: " place[i] ": reads a message; use a code of core/model/reason/reason.h"
		}
	}' $sources | grep . && bad=1

# A comment gives the fact in place: it cites no document that is not here, and
# names no source file that is gone.
{
	find swarm.c README.md .github core exec man net store test /usr/include \
		-type f 2>/dev/null | sed 's/^/have /'
	grep -HnoE '(^|[^A-Za-z])facts [0-9]|[A-Za-z_-]+\.md\b' $sources $tests \
		$scripts $python man/*.[1-8] Makefile 2>/dev/null | grep -v ^test/lint
	grep -HnE '^[[:space:]]*\* |/\* ' $sources | awk -F: '{
		for (rest = substr($0, length($1) + 1);
		     match(rest, /[ (][a-z][a-z_0-9\/]+\.[ch]([ ,;:).]|$)/);
		     rest = substr(rest, RSTART + RLENGTH - 1)) {
			name = substr(rest, RSTART + 1, RLENGTH - 1)
			sub(/[ ,;:).]$/, "", name)
			print $1 ":" $2 ":" name
		}
	}'
} | awk '
	$1 == "have" {
		for (path = $2; ; sub("^[^/]*/", "", path)) {
			have[path] = 1
			if (!index(path, "/"))
				next
		}
	}
	{ split($0, part, ":") }
	!have[part[3]] && part[3] !~ /^(kernel|drivers|net\/(ipv[46]|netfilter|core|xfrm|bridge))\// {
		print "lint: not in the repository: " $0
	}' | grep . && bad=1

# 7. Every file opens with its name and what it is. Tests of hosts have no name:
# their first line is the title of what they print. Nor has the script for
# completion, which users save under another name.
awk 'FNR == 1 {
		all[FILENAME] = 1
		name = FILENAME
		sub(/.*\//, "", name)
	}
	FNR <= 3 {
		sub(/^[#"\/* ]+/, "")
		if (index($0, name " ") == 1)
			delete all[FILENAME]
	}
	END { for (f in all) print "lint: " f ": say what it is" }' \
	$sources $tests $(echo "$scripts" "$python" | tr ' ' '\n' |
		grep -vE '^(\.ci|etc/deb)/|\.bash$|/test_[a-z_]*\.py$') </dev/null |
	sort | grep . && bad=1

# 8. The top level is that of the design, and no folder is crowded. Headers do
# not count.
for name in *; do
	case "$name" in
	Makefile | swarm.c | core | net | store | exec | etc | test | man) ;;
	README.md | LICENSE | build | swarm | swarm-a??64) ;;
	*) say "$name is not in the design of the top level" ;;
	esac
done
find core net store exec etc test man -name __pycache__ -prune -o -type f \
	! -name '*.h' -printf '%h\n' 2>/dev/null | sort | uniq -c |
	awk '$1 > 40 { print "lint: " $2 " has " $1 " files (40)" }' |
	grep . && bad=1

# 9. Shell, Python and JavaScript. C has linters of its own: see lint-c.sh.
if [ -n "$scripts" ] && needs shellcheck; then
	# SC2046: lists of words are to be split.
	chosen $scripts | xargs -r shellcheck -x --severity=warning \
		--exclude=SC2046 --format=gcc | sed 's/^/lint: /' | grep . && bad=1
fi
if [ -n "$python" ] && needs pyflakes3; then
	chosen $python | xargs -r pyflakes3 2>&1 |
		sed 's/^/lint: /' | grep . && bad=1
fi
# The web console's scripts share their global names, so all are read together.
if [ -n "$(chosen $javascript)" ]; then
	modules=$here/build/deps/js/node_modules
	if needs node && needs "$modules/.bin/eslint"; then
		said=$(NODE_PATH=$modules "$modules/.bin/eslint" --max-warnings 0 \
			-c test/js/eslint.config.js net 2>&1) || say "$said"
		said=$("$modules/.bin/tsc" -p test/js 2>&1) || say "$said"
	fi
fi

# 10. man/md is what make docs writes.
if [ -d man/md ] && needs mandoc; then
	fresh=$(mktemp -d)
	"$here/etc/docs.sh" "$fresh" && diff -r "$fresh" man/md >/dev/null ||
		say "man/md is out of date: run make docs"
	rm -rf "$fresh"
fi

# 11. The workflows, with the scripts in them. Debian has no actionlint.
workflows=$(chosen $(find .github/workflows -name '*.yml' 2>/dev/null | sort))
if [ -n "$workflows" ]; then
	PATH=$here/build/deps/actionlint/bin:$PATH
	if ! command -v actionlint >/dev/null; then
		echo "skipped actionlint: [conda] it is not installed"
	elif ! said=$(actionlint -oneline $workflows 2>&1); then
		say "$said"
	fi
fi

# 12. A skip names a capability of test/capabilities.
known=$(awk '/^[a-z]/ { print $1 }' "$here/test/capabilities" | paste -sd '|')
grep -HnE '(raise (node\.)?Skipped|\sT_SKIP)\(' $tests $python /dev/null |
	grep -vE "^test/(t\.h|run-test\.py):|(Skipped|T_SKIP)\(\"($known)\"," |
	sed 's/^/lint: the first argument must be in test\/capabilities: /' |
	grep . && bad=1
exit $bad
