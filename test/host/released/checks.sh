# checks.sh - the checks of the tests of released behaviour. A check that fails
# prints what it expected and what it got, and the test continues until finish.
# No check asserts a time: the deadlines are long enough for a busy machine.
#
# shellcheck shell=bash
sock=/run/swarm/swarm.sock
count=0
bad=0

not_so() { # WHAT WHY
	bad=$((bad + 1))
	printf 'NOT SO %d: %s\n  %s\n' $count "$1" "$2"
}

finish() {
	[ $bad = 0 ] || grep -shE ' (warn|error): |^swarm daemon: ' /run/*/*log |
		cut -d' ' -f2- | sort | uniq -c | head -5
	echo "$count checks, $bad do not hold"
	[ $bad = 0 ] && [ $count -gt 0 ]
	exit
}

# eventually COMMAND... - repeats the command until it succeeds, for $patience
# seconds. After two failed checks it gives up sooner, so that the test reaches its end.
eventually() {
	local end=$((SECONDS + (bad < 2 ? ${patience:-90} : 3)))
	until "$@" >/dev/null 2>&1 </dev/null; do
		[ $SECONDS -lt $end ] || return 1
		sleep 0.1
	done
}

# ---- the output of commands

# says RC REGEX COMMAND... - the command exits with RC, and a line of its output
# (stdout or stderr) matches the extended REGEX. Its input is $input.
says() {
	local rc=$1 re=$2 out got
	shift 2
	count=$((count + 1))
	out=$(printf %s "${input:-}" | timeout 120 "$@" 2>&1)
	got=$?
	[ $got = "$rc" ] && { [ -z "$re" ] || grep -qE -- "$re" <<<"$out"; } ||
		not_so "$*" "exit $got, want $rc; want /$re/; got: $(tail -c 600 <<<"$out")"
}

matches() { "${@:2}" | grep -E -- "$1"; }
until_says() { # REGEX COMMAND... - a line matches now or later
	if eventually matches "$@"; then count=$((count + 1)); else says 0 "$@"; fi
}

same() { # WHAT TEXT COMMAND... - the whole output is TEXT
	local got
	count=$((count + 1))
	got=$("${@:3}" 2>&1 </dev/null)
	[ "$got" != "$2" ] || return 0
	not_so "$1" "$(diff <(echo "$2") <(echo "$got") | cut -c -200 | head -20)"
	return 1
}

prints() { [ "$("${@:2}" 2>&1)" = "$1" ]; }
soon() { # WHAT TEXT COMMAND... - the whole output is TEXT now or later
	if eventually prints "${@:2}"; then count=$((count + 1)); else same "$@"; fi
}

# ---- JSON. The file answer has the last output or response.

# In the expressions for jq, keys("A B") is true of an object that has at least
# these keys.
true_of() {
	jq -en 'def keys($k): ($k | split(" ")) - keys == [];
		[inputs] | length > 0 and ('"$1"')' answer >/dev/null 2>&1
}

# json RC JQ COMMAND... - JQ is true of the list of the values that it prints.
json() {
	local got
	count=$((count + 1))
	timeout 120 "${@:3}" >answer 2>errors </dev/null
	got=$?
	[ $got = "$1" ] && true_of "$2" ||
		not_so "${*:3}" "exit $got, want $1; want $2; got: $(cat errors answer | head -c 400)"
}

# api STATUS JQ METHOD PATH [BODY] - the response has this status, and JQ is true
# of its body. $prefix is put before the path.
api() {
	local got body=()
	count=$((count + 1))
	[ $# -lt 5 ] || body=(-H 'Content-Type: application/json' --data-binary "$5")
	: >answer
	got=$(curl -gsS -m 120 -o answer -w '%{http_code}' --unix-socket $sock \
		-X "$3" "${body[@]}" "http://localhost${prefix:-}$4" 2>&1)
	[ "$got" = "$1" ] && { [ -z "$2" ] || true_of ".[0] | $2"; } ||
		not_so "$3 $4" "HTTP $got, want $1; want $2; got: $(head -c 400 answer | tr -d '\0')"
}

# For jq: prints each value of .answer that $got[0] no longer has.
# shellcheck disable=SC2016,SC2034
differences='def lost($now; $at):
	if type == "object" and ($now | type) == "object" then
		keys[] as $k | .[$k] | lost($now[$k]; "\($at).\($k)")
	elif type == "array" and ($now | type) == "array" and length == ($now | length) then
		keys[] as $i | .[$i] | lost($now[$i]; "\($at)[\($i)]")
	elif . == $now or . == null then empty
	else "\($at) was \(tojson), is \($now | tojson)" end;
	.answer | lost($got[0]; "")'
