#!/bin/sh
# lexicon.sh PROVIDER ZONE [TYPE NAME ADD REMOVE KEEP]... - the command of Lexicon's
# container; see lexicon.h. ADD, REMOVE and KEEP are lists with blanks. The last
# line of the output says why it has failed.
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

call() { # COMMAND...
	said=$(timeout 60 "$@" 2>&1) && return
	printf '%s\n' "${said:-Lexicon did not finish within a minute}" |
		print_without_credentials
	exit 1
}

run() { # ACTION [FLAG...]
	action=$1
	shift
	call lexicon --delegated "$zone" "$provider" "$action" "$zone" "$type" \
		--name "$name" --output JSON "$@"
}

# For RFC 2136, the list of Lexicon 3.21 and later crashes at the first record. It
# would also take a wildcard's records for the name's own. Only a name that does not
# exist passes them on to the names below its own wildcard (RFC 4592, 3.3.1).
ddns_list='
import json, os, sys, dns.message, dns.query
def ask(name):
    query = dns.message.make_query(name, sys.argv[2])
    server = os.environ["LEXICON_DDNS_DDNS_SERVER"]
    return [r.to_text() for rows in dns.query.tcp(query, server, timeout=10).answer
            if rows.rdtype == query.question[0].rdtype for r in rows]
print(json.dumps([] if ask("_swarm.*." + sys.argv[1]) else ask(sys.argv[1])))
'

list() {
	if [ "$provider" = ddns ]; then
		call python3 -c "$ddns_list" "$name" "$type"
	else
		run list
	fi
	listed=$said
}

# Providers differ in how they quote the value of a TXT record.
has_any() { # VALUE...
	for wanted; do
		[ "$type" = TXT ] || wanted=\"$wanted\"
		case $listed in *"$wanted"*) return 0 ;; esac
	done
	return 1
}

await_any() { # VALUE...
	for pause in 0 2 4; do
		has_any "$@" && return
		sleep $pause
		list
	done
	has_any "$@" && return
	echo "the provider does not list the $type record $1 of $name"
	exit 1
}

while [ $# -ge 5 ]; do
	type=$1 name=$2
	list
	# A name that was only covered by a wildcard has none of the records to keep.
	case $listed in
	*'[]') missing=${5:-$3} ;;
	*) missing=$3 ;;
	esac
	for value in $missing; do
		has_any "$value" || run create --content="$value" --ttl "$SWARM_TTL"
	done
	[ -z "$missing" ] || [ -z "$4" ] || list
	for value in $4; do
		# shellcheck disable=SC2086
		[ -z "$5" ] || await_any $5
		! has_any "$value" || run delete --content="$value" --ttl "$SWARM_TTL"
	done
	shift 5
done
