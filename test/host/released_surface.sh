#!/bin/bash
# released_surface.sh [SWARM] - tests that every command, flag, route and
# metric of the releases still exists. The other released_*.sh test what they do.
#
# released/*_surface.txt list what each added: commands and flags as its
# help showed them, routes and metrics as its tables had them. "inner" marks the
# flags of commands that only the units for systemd and OpenRC use.
set -u
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/released/host.sh"
declare -A helps

takes() { "$@" --help </dev/null >/dev/null 2>&1; }

# "swarm ps --last -n VALUE": the help lists the flag, or the command accepts it.
has_flag() {
	local command=${1%% --*} flag short='' value='' word
	for word in ${1#"$command"}; do
		case $word in --*) flag=$word ;; -*) short=$word ;; *) value=1 ;; esac
	done
	# shellcheck disable=SC2086 # words
	[ -n "${helps[$command]:-}" ] || helps[$command]=$($command --help 2>/dev/null </dev/null)$'\n'
	local listed=$'\n'" +${short:-(-.,)?}${short:+,} *$flag" after=$'(  |\n)'
	[ -z "$value" ] || after=' [^ ]'
	[[ ${helps[$command]} =~ $listed$after ]] && return
	# shellcheck disable=SC2086
	takes $command $flag $value && { [ -z "$short" ] || takes $command $short $value; }
}

# Asks about an object that does not exist, with a body that is no JSON, so that
# nothing happens. Prints the status and the message.
ask() { # METHOD PATH
	local path=${2/\{id\}/absent} how=(-X "$1" -H 'Content-Type: application/json' -d '{')
	case $1 in HEAD) how=(-I) ;; GET | DELETE) how=(-X "$1") ;; esac
	case $path in /events | /watch) path+='?until=1' ;; esac
	: >answer
	curl -s -m 120 -o answer -w '%{http_code} ' --unix-socket $sock "${how[@]}" \
		"http://localhost/v1.50${path/\{name\}/127.0.0.1:1/absent}"
	[ "$1" = HEAD ] || head -c 200 answer | tr -d '\0'
}
has_route() { # METHOD PATH
	local got
	# A response to HEAD has no message, so ask about a container that exists.
	[ "$1" != HEAD ] || { [ "$(ask HEAD "${2/\{id\}/$container}?path=/")" = '200 ' ]; return; }
	got=$(ask "$1" "$2")
	[ "$got" != "$no_route" ] && [[ $got != @(000|405|501)* ]]
}

measured() {
	metrics=$(curl -s -m 120 --unix-socket $sock http://localhost/metrics)
	container=$(swarm ps -q | head -1)
	[[ -n $container && $metrics = *'swarm_problem{'* && $metrics = *'state="completed"'* && $metrics = *$'\n'swarm_host_cpu_ratio* ]]
}

# Otherwise takes() would prove nothing.
takes swarm service no-such-command && not_so 'an unknown command' 'it is accepted'
takes swarm service ls --no-such-flag && not_so 'an unknown flag' 'it is accepted'
# A certificate, a problem and an updated service give each metric a value.
says 0 '' swarm init --advertise-addr 127.0.0.1 --acme-url off
says 0 '' swarm cert add wiki.internal
says 0 '' swarm service create -d --name fails --mode replicated-job --restart-condition none --entrypoint /absent swarm/whoami
says 0 '' swarm service create -d --name web -p 8080:80 --update-monitor 1s swarm/whoami
says 0 '' swarm service update -d --force web
eventually measured
no_route=$(ask GET /no/such/route)

while read -r kind what; do
	count=$((count + 1))
	# shellcheck disable=SC2086 # words
	case $kind in
	command) takes $what ;;
	flag) has_flag "$what" ;;
	inner) ${what% *} --help 2>&1 </dev/null | grep -qe "${what##* }" ;;
	metric) grep -qx "# TYPE $what" <<<"$metrics" ;;
	route) has_route $what ;;
	*) false ;;
	esac || not_so "$kind $what" 'it is gone'
done < <(cat "$released"/*_surface.txt)
finish
