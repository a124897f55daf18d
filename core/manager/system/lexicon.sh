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

run() { # ACTION [FLAG...]
	action=$1
	shift
	said=$(timeout 60 lexicon --delegated "$zone" "$provider" "$action" "$zone" \
		"$type" --name "$name" --output JSON "$@" 2>&1) && return
	# An error may quote a URL, and some providers take the token in its query.
	printf '%s\n' "${said:-Lexicon did not finish within a minute}" |
		while IFS= read -r line; do
			printf '%s\n' "${line%%\?*}"
		done
	exit 1
}

list() {
	run list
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
	for value in $3; do
		has_any "$value" || run create --content="$value" --ttl "$SWARM_TTL"
	done
	[ -z "$3" ] || [ -z "$4" ] || list
	for value in $4; do
		# shellcheck disable=SC2086
		[ -z "$5" ] || await_any $5
		! has_any "$value" || run delete --content="$value" --ttl "$SWARM_TTL"
	done
	shift 5
done
