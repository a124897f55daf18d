#!/bin/sh
# man.sh [MAN-DIR ROWS PAGE] - the pages and the command table say the same:
# each flag and command is in a page, and no page has one that is not there. Of
# a page, ".Ss create, update: health" is about these commands; the flags of its
# .It lines are theirs. Files and functions that man/internals names exist.
# With a directory (and the table's rows, a file) it reads one page; without,
# all. In make test-platforms it then plants faults, and wants to see each found.
set -u
cd "$(dirname "$0")/.." || exit 1
man=${1:-man}
tmp=$(mktemp -d)
rows=${2:-$tmp/rows}
only=${3:-}
trap 'rm -rf "$tmp"' EXIT
passed=0 failed=0

ok() {
	passed=$((passed + 1))
}
not_ok() {
	failed=$((failed + 1))
	echo "not ok: $*"
}

is_read() { # PAGE
	[ -z "$only" ] || [ "$only" = "$1" ]
}

# The table as lines, from the sources: a stale binary cannot mislead.
table() {
	make -s B=build/gcc build/gcc/test/table >/dev/null &&
		build/gcc/test/table >"$rows"
}

# Of a page: "SECTION item NAME" for the flags of .It lines, "SECTION word
# NAME" for those named elsewhere. A section is the words of .Ss, or .Sh.
page() {
	awk '
	/^\.Sh / { section = $2 == "NOT" ? "NOT-YET" : $2 }
	/^\.Ss / {
		section = substr($0, 5)
		sub(/:.*/, "", section)
		if (section ~ /^(target|task|cluster|maintenance|point) /)
			sub(/ /, "_", section)
		gsub(/[, ]+/, ",", section)
	}
	/^\.[A-Z][a-z] / {
		for (i = 1; i <= NF; i++) {
			if ($i == "Fl" || $i == ".Fl")
				on = 1
			else if (i == 1 || $i ~ /^[A-Z][a-z]$/)
				on = 0
			else if (on && $i ~ /^(-[a-z][a-z0-9-]*|[a-zA-Z])$/) {
				name = $i
				sub(/^-/, "", name)
				print section, $1 == ".It" ? "item" : "word", name
			}
		}
		on = 0
	}' "$1"
}

# Where a command is told: a page and the word that .Ss has for it.
place() { # PATH -> PAGE SECTION
	case $1 in
	daemon) echo swarm-daemon DESCRIPTION ;;
	-) echo swarm Options ;;
	compose) echo swarm-compose DESCRIPTION ;;
	compose_*) echo "swarm-compose ${1#*_}" ;;
	login | logout) echo "swarm-registry $1" ;;
	rollback) echo swarm-stack rollback ;;
	container_prune) echo swarm-container prune ;;
	attach | commit | container_* | cp | create | exec | export | inspect | \
		kill | pause | port | port-forward | rename | restart | rm | run | \
		start | stats | stop | top | unpause | wait)
		echo "swarm-container $1"
		;;
	task_* | cluster_*) echo "swarm-swarmkit $1" ;;
	config_*) echo "swarm-secret ${1#*_}" ;;
	service_* | node_* | image_* | network_* | registry_* | secret_* | stack_* | \
		volume_* | notify_* | cert_* | dns_* | system-image_* | route_* | address_* | upgrade_* | context_* | \
		backup_* | pool_* | user_*)
		echo "swarm-${1%%_*} ${1#*_}"
		;;
	*) echo "swarm $1" ;;
	esac
}

of_section() { # KIND SECTION: names, from stdin
	awk -v kind="$1" -v want="$2" '$2 == kind {
		n = split($1, part, ",")
		for (i = 1; i <= n; i++)
			if (part[i] == want)
				print $3
	}' | sort -u
}

compare() { # PATH
	set -- "$1" $(place "$1")
	is_read "$2" || return
	awk -v path="$1" '$1 == "flag" && $2 == path && $5 == "here" {
		print $3
		if ($4 != "-")
			print $4
	}' "$rows" | sort -u >"$tmp/have"
	page "$man/$2.8" | of_section item "$3" >"$tmp/said"
	passed=$((passed + $(comm -12 "$tmp/have" "$tmp/said" | wc -l)))
	for flag in $(comm -23 "$tmp/have" "$tmp/said"); do
		not_ok "$2(8), $3: flag $flag is missing"
	done
	for flag in $(comm -13 "$tmp/have" "$tmp/said"); do
		not_ok "$2(8), $3: the program has no flag $flag"
	done
}

# A command has its section, or its line in swarm(8); a group has its page.
told() { # PATH KIND
	words=$(echo "$1" | tr _ ' ')
	set -- "$1" "$2" $(place "$1")
	case $1-$2 in
	*-hidden) return ;;
	service_* | node_* | image_* | network_* | registry_* | secret_* | config_* | \
		task_* | cluster_* | pool_* | user_* | compose_* | \
		stack_* | volume_* | notify_* | cert_* | dns_* | system-image_* | route_* | address_* | upgrade_* | context_* | backup_* | login-* | logout-*)
		pattern="^\\.Ss .*\\<$(echo "$4" | tr _ ' ')\\>"
		;;
	*)
		pattern="^\\.Ss .*\\<$4\\>"
		[ "$3" = swarm-container ] ||
			{ set -- "$1" "$2" swarm && pattern="^\\.It Ic swarm $words"; }
		;;
	esac
	is_read "$3" || return
	if grep -q "$pattern" "$man/$3.8"; then
		ok
	else
		not_ok "$3(8): the command $words is missing"
	fi
}

# Each command of a group is in the synopsis of its page.
synopsis() { # GROUP
	is_read "swarm-$1" || return
	for name in $(sed -n "s/^command $1_\(.*\) here\$/\1/p" "$rows"); do
		grep -q "^\.Nm swarm $1 \(.* \)\?$(echo "$name" | tr _ ' ')\$" \
			"$man/swarm-$1.8" &&
			ok || not_ok "swarm-$1(8), SYNOPSIS: $name is missing"
	done
}

# No section but of a command that is there, and no word that is no flag.
strays() { # PAGE PREFIX
	is_read "$1" || return
	grep '^\.Ss ' "$man/$1.8" |
		sed 's/^\.Ss //; s/^\(target\|maintenance\|point\) /\1_/; s/:.*//; s/, */ /g' |
		tr ' ' '\n' | sort -u | while read -r name; do
		grep -q "^command $2$name here" "$rows" ||
			case $1:$name in
			swarm:Commands | swarm:Options) ;;
			swarm-container:prune | swarm-backup:target | swarm-stack:point) ;;
			swarm-registry:login | swarm-registry:logout) ;;
			*) echo "$1(8): there is no command $name" ;;
			esac
	done
	awk '$1 == "flag" {
		print $3, $5
		print $4, $5
	}' "$rows" >"$tmp/names"
	page "$man/$1.8" | awk -v page="$1" 'NR == FNR {
		there[$1, $2] = 1
		next
	}
	$3 != "help" && !(($3, "here") in there) &&
	!($1 == "NOT-YET" && (($3, "later") in there)) {
		print page "(8), " $1 ": nothing has a flag " $3
	}' "$tmp/names" -
}

# What is refused by name is named where the page says so.
refused() { # PAGE PREFIX
	is_read "$1" || return
	page "$man/$1.8" | of_section word NOT-YET >"$tmp/said"
	awk -v p="^$2" '$1 == "flag" && $2 ~ p && $5 == "later" {
		print $3 }' "$rows" | sort -u >"$tmp/have"
	passed=$((passed + $(comm -12 "$tmp/have" "$tmp/said" | wc -l)))
	for flag in $(comm -23 "$tmp/have" "$tmp/said"); do
		not_ok "$1(8), NOT YET: flag $flag is missing"
	done
}

# What the built program says of itself, where it is there and not older.
helps() {
	program=${SWARM:-./swarm}
	[ -x "$program" ] || return
	[ -z "$(find net/cli -newer "$program")" ] || return
	for path in $(awk '$1 == "command" && $3 == "here" { print $2 }' \
		"$rows"); do
		"$program" $(echo "$path" | tr _ ' ') --help |
			sed -n 's/^  \(-[a-zA-Z],\|   \) --\([a-z-]*\).*/\2/p' |
			sort -u >"$tmp/said"
		awk -v path="$path" '$1 == "flag" && $2 == path &&
			$5 == "here" { print $3 }' "$rows" | sort -u |
			cmp -s - "$tmp/said" && ok ||
			not_ok "swarm $path --help shows other flags"
	done
}

# The files, functions, types and test stages that man/internals names exist.
named() {
	is_read internals || return
	find swarm.c core exec man net store test -type f >"$tmp/files"
	find core exec net store test -name '*.[ch]' -exec cat {} + |
		tr -cs 'A-Za-z0-9_' '\n' | sort -u >"$tmp/words"
	cat test/harness/suites.py test/bench/run | tr -cs 'a-z0-9-' '\n' >>"$tmp/words"
	# The variables, functions and paths of the test runners.
	cat test/run test/harness/*.py test/host/node.py test/bench/run |
		grep -oE '[A-Za-z0-9_]+|build/[a-z-]+' >>"$tmp/words"
	grep -hv '^```' "$man"/internals/*.md | grep -o '`[^`]*`' | tr -d '`' |
		sed -E 's/^(struct|enum) //; s/\(\)$//; s,/$,,' |
		grep -Ex '[A-Za-z][A-Za-z0-9_./*-]*' | grep -Ev '^(ROOT|RUN)' |
		sort -u >"$tmp/said"
	while read -r name; do
		pattern=$(echo "$name" | sed 's/\./\\./g; s/\*/.*/g')
		grep -qxF "$name" "$tmp/words" ||
			grep -Eq "(^|/)$pattern(/|\.c|\$)" "$tmp/files" && ok ||
			not_ok "man/internals: there is no $name"
	done <"$tmp/said"
}

# swarm-compose(7) names all keys of services.
keys() {
	is_read swarm-compose || return
	tr -cs 'a-z0-9_' '\n' <"$man/swarm-compose.7" | sort -u >"$tmp/said"
	sed -n 's/.*[DY](.*"services\.\([a-z0-9_]*\)".*/\1/p' core/compose/keys.c |
		sort -u >"$tmp/have"
	passed=$((passed + $(comm -12 "$tmp/have" "$tmp/said" | wc -l)))
	for key in $(comm -23 "$tmp/have" "$tmp/said"); do
		not_ok "swarm-compose(7): the key $key is missing"
	done
}

all() {
	named
	keys
	for path in - $(awk '$1 == "command" && $3 == "here" { print $2 }' \
		"$rows"); do
		compare "$path"
	done
	while read -r what path kind; do
		[ "$what" = command ] && told "$path" "$kind"
	done <"$rows"
	compare compose
	strays swarm '' >"$tmp/strays"
	strays swarm-container '' >>"$tmp/strays"
	for group in address backup cert compose context dns route notify service node image network registry secret stack system-image upgrade user volume; do
		strays swarm-$group ${group}_ >>"$tmp/strays"
		refused swarm-$group ${group}_
		synopsis $group
	done
	refused swarm-container '(run|create|rm|stats)$'
	while read -r line; do
		not_ok "$line"
	done <"$tmp/strays"
	[ "$only" = internals ] || for f in "$man"/${only:-*}.[1-8]; do
		command -v mandoc >/dev/null || continue # lint.sh reports the skip
		out=$(mandoc -Tlint -Wwarning "$f") && ok || not_ok "$out"
		# Op puts the whole rest of its line in brackets; Oo and Oc do not.
		out=$(grep -H '^\.It .* Op .* ; Fl' "$f") &&
			not_ok "a flag is in the brackets of another: $out" || ok
	done
}

# plant FILE SED WANT: with the page so changed, WANT must be said.
plant() {
	rm -rf "$tmp/man"
	cp -r man "$tmp/man"
	sed -i "$2" "$tmp/man/$1"
	out=$(test/man.sh "$tmp/man" "$rows" "${1%%[./]*}")
	rc=$?
	if cmp -s "man/$1" "$tmp/man/$1"; then
		not_ok "plant: $2 changes nothing in $1"
	elif [ $rc -ne 0 ] && echo "$out" | grep -q -- "$3"; then
		ok
	else
		not_ok "plant: '$3' is not found after $2, but:" "$out"
	fi
}

plants() {
	plant swarm-service.8 '/^\.It Fl -read-only/d' \
		'create: flag read-only is missing'
	plant swarm-service.8 's/^\.It Fl d , -detach/.It Fl -detach/' \
		'update: flag d is missing'
	plant swarm-service.8 's/^\.It Fl -args/& ; Fl -argz/' \
		'has no flag argz'
	plant swarm-service.8 's/^\.Ss rollback/.Ss rollbak/' \
		'command service rollback is missing'
	plant swarm-service.8 's/^\.Ss rollback/.Ss rollbak/' \
		'no command rollbak'
	plant swarm-service.8 's/-isolation/-env/' \
		'NOT YET: flag isolation is missing'
	plant swarm-node.8 's/^\.Ss promote/.Ss promot/' \
		'command node promote is missing'
	plant swarm-image.8 's/^\.Fl -platform/.Fl -plattform/' \
		'nothing has a flag plattform'
	plant swarm.8 's/^\.It Ic swarm events/.It Ic swarm event/' \
		'command events is missing'
	plant swarm-image.8 '/^\.Nm swarm image import/d' 'import is missing'
	plant swarm-service.8 's/ Oo \(.*\) Oc ;/ Op \1 ;/' 'in the brackets'
	plant swarm-daemon.8 '/^\.It Fl -runtime/d' 'flag runtime is missing'
	plant internals/architecture.md 's/`node_step/&s/' \
		'there is no node_steps'
	plant internals/architecture.md 's/`core\/raft/&s/' \
		'there is no core/rafts'
	plant swarm-compose.7 's/ userns_mode//' 'key userns_mode is missing'
	plant swarm-node.8 's/^\.Sh EXAMPLES/.Sh/' 'mandoc'
}

if [ $# -eq 0 ] && ! table; then
	echo "not ok: the command table does not compile"
	echo "man: 0 passed, 1 failed"
	exit 1
fi
all
if [ $# -eq 0 ]; then
	helps
	[ -z "${TEST_LONG:-}" ] || plants
fi
echo "man: $passed passed, $failed failed"
[ $failed -eq 0 ]
