#!/bin/sh
# lexicon.sh PROVIDER ZONE [TYPE NAME ADD REMOVE KEEP]... - the command of Lexicon's
# container; see lexicon.h. ADD, REMOVE and KEEP are lists with blanks. The last
# line of the output says why it has failed. The variables SWARM_* describe the
# provider; see lexicon.c.
set -fu
provider=$1 zone=$2
shift 2
while IFS= read -r line; do
	# shellcheck disable=SC2163
	export "$line"
done </run/secrets/hook

# An error may escape the punctuation in a value, as URLs and JSON do. So the
# pattern of a long value allows any text between its words.
print_pattern() { # VALUE MINIMAL-LENGTH
	[ ${#1} -ge "$2" ] || return 0
	rest=$1 pattern='' gap=''
	while [ -n "$rest" ]; do
		word=${rest%%[!a-zA-Z0-9]*}
		if [ -z "$word" ]; then
			pattern="$pattern?" rest=${rest#?}
		else
			pattern=$pattern$gap$word rest=${rest#"$word"}
			[ ${#1} -lt 8 ] || gap='*'
		fi
	done
	echo "$pattern"
}

# A value such as USER:PASSWORD may be quoted in parts.
print_patterns() (
	while IFS= read -r line; do
		print_pattern "${line#*=}" 4
		IFS=':,@= '
		for part in ${line#*=}; do
			print_pattern "$part" 8
		done
	done </run/secrets/hook
)

# A URL loses its query, which may also have a signature or a session's token.
print_without_credentials() {
	patterns=$(print_patterns)
	while IFS= read -r rest; do
		for pattern in $patterns; do
			line=''
			# shellcheck disable=SC2254,SC2295
			while case $rest in *$pattern*) ;; *) false ;; esac do
				line=$line${rest%%$pattern*}'***' rest=${rest#*$pattern}
			done
			rest=$line$rest
		done
		printf '%s\n' "${rest%%\?*}"
	done
}

fail() { # TEXT
	printf '%s\n' "$1" | print_without_credentials | while IFS= read -r line; do
		printf '%s: %s\n' "$name" "$line"
	done
	exit 1
}

call() { # COMMAND...
	said=$(timeout 60 "$@" 2>&1) || fail "${said:-Lexicon did not finish within a minute}"
}

# Some providers report a refusal by printing the reason and "false".
run() { # ACTION [FLAG...]
	action=$1
	shift
	case $name in
	"$zone") spelling=${SWARM_APEX:-$name} ;;
	'*'.*) spelling=${SWARM_ASTERISK:-*}${name#?} ;;
	*) spelling=$name ;;
	esac
	call lexicon --delegated "$zone" "$provider" "$action" "$zone" "$type" \
		--name "$spelling" --output JSON "$@"
	case $said in
	false) fail "the provider refused to $action the $type record" ;;
	*false) fail "${said%?false}" ;;
	esac
}

# For RFC 2136, the list of Lexicon 3.21 and later crashes at the first record. It
# would also take a wildcard's records for the name's own. Only a name that does not
# exist passes them on to the names below its own wildcard (RFC 4592, 3.3.1).
ddns_list='
import json, os, sys, dns.message, dns.query
def ask(name):
    query = dns.message.make_query(name, sys.argv[2])
    server = os.environ["LEXICON_DDNS_DDNS_SERVER"]
    return [{"content": r.to_text()} for rows in dns.query.tcp(query, server, timeout=10).answer
            if rows.rdtype == query.question[0].rdtype for r in rows]
print(json.dumps([] if ask("_swarm.*." + sys.argv[1]) else ask(sys.argv[1])))
'

# Prints each value of this member in the list, up to its first punctuation in JSON.
print_members() { # MEMBER
	rest=$listed
	while case $rest in *"\"$1\": "*) ;; *) false ;; esac do
		rest=${rest#*"\"$1\": "}
		rest=${rest#\"}
		printf '%s ' "${rest%%[\",\}]*}"
	done
}

# Lexicon deletes whatever it lists, and some providers' filters match other names.
check_names() {
	for other in $(print_members name); do
		other=${other%.}
		other=${other#@}
		other=${other#.}
		case $other in '\\052'.*) other="*.${other#*.}" ;; esac
		case $name in
		"${other:-$zone}" | "$other.$zone") ;;
		*) fail "the provider also lists $other for this name, so nothing is changed" ;;
		esac
	done
}

list() {
	if [ "$provider" = ddns ]; then
		call python3 -c "$ddns_list" "$name" "$type"
	else
		run list
	fi
	listed=$said
	check_names
}

# Providers differ in how they quote the value of a TXT record.
has() { # VALUE
	[ "$type" = TXT ] || set -- "\"$1\""
	case $listed in *"$1"*) ;; *) false ;; esac
}

is_among() { # VALUE LIST
	case " $2 " in *" $1 "*) ;; *) false ;; esac
}

has_any() { # LIST
	for one in $1; do
		! has "$one" || return 0
	done
	return 1
}

# Returns whether the list is as intended. Others may add TXT values at any time.
is_as_wanted() {
	for one in $wanted; do
		has "$one" || return 1
	done
	! has_any "$unwanted" || return 1
	[ "$type" = TXT ] || for one in $(print_members content); do
		is_among "$one" "$wanted" || return 1
	done
}

# A provider may need a few seconds to list a change.
confirm() {
	for pause in 0 2 4; do
		sleep $pause
		list
		is_as_wanted && return
	done
	found=$(print_members content)
	fail "after a change, the provider lists the $type records [${found% }] instead of [${wanted% }]"
}

compare() { # ADDRESSES
	wanted=$1
	found=$(print_members content)
	is_as_wanted ||
		fail "the provider lists the $type records [${found% }], but the zone's name servers have [$1]; check that the zone is served by this provider and account"
}

create_all() { # VALUES
	is_changed=''
	for value in $1; do
		has "$value" && continue
		run create --content="$value" --ttl "$ttl"
		wanted="$wanted$value " is_changed=1
	done
	[ -z "$is_changed" ] || confirm
}

delete_all() { # VALUES
	for value in $1; do
		has "$value" || continue
		run delete --content="$value" --ttl "$ttl"
		unwanted="$unwanted$value " rest=$wanted wanted=''
		for one in $rest; do
			[ "$one" = "$value" ] || wanted="$wanted$one "
		done
	done
	[ -z "$unwanted" ] || confirm
}

change() { # TYPE NAME ADD REMOVE KEEP
	type=$1 name=$2 wanted='' unwanted='' ttl=$SWARM_TTL
	list
	[ -n "$3$4" ] || { compare "$5"; return; }
	[ "$type" = TXT ] || wanted=$(print_members content)
	[ -z "${SWARM_KEEPS_TTL:-}" ] || for one in $(print_members ttl); do
		ttl=${one#null}
		ttl=${ttl:-0} # Lexicon then sends none
	done
	# A name that was only covered by a wildcard has none of the records to keep.
	case $listed in
	*'[]') create_all "${5:-$3}" ;;
	*) create_all "$3" ;;
	esac
	[ -z "$4" ] || [ -z "$5" ] || has_any "$5" ||
		fail "the provider lists none of the $type records [$5], so nothing is deleted"
	delete_all "$4"
}

# Each name is changed in its own process, so that one failure stops no other name.
status=0
while [ $# -ge 5 ]; do
	started='' count=0
	while [ $# -ge 5 ] && [ $((count += 1)) -le "${SWARM_AT_ONCE:-1}" ]; do
		change "$@" &
		started="$started $!"
		shift 5
	done
	for process in $started; do
		wait "$process" || status=1
	done
done
exit $status
