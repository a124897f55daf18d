#!/bin/bash
# completion.sh [PROGRAM] - what the script of "swarm completion bash" makes
# of words on a command line. Names of services and such come from a mock
# of the daemon. The host test "completion" types into the real shells.
cd "$(dirname "$0")/.." || exit 1
program=${1:-./swarm}
passed=0 failed=0

ok() {
	passed=$((passed + 1))
}
not_ok() {
	failed=$((failed + 1))
	echo "not ok: $*"
}

swarm() { "$program" "$@"; }

# Prints a line when it listens.
mock_daemon() {
	exec python3 - "$tmp" <<'END'
import http.server, json, socketserver, sys
def named(*names):
    return [{"ID": n, "Id": n, "Name": n, "Description": {"Hostname": n},
             "Spec": {"Name": n,
                      "Labels": {"com.docker.stack.namespace": "shop"}}}
            for n in names]
ANSWERS = {
    "services": named("web", "worker"),
    "nodes": named("alpha", f"$(touch {sys.argv[1]}/ran)"),
    "networks": named("back", "ingress"),
    "images": [{"RepoTags": ["swarm/whoami:latest", "nginx:1"]}],
    "volumes": {"Volumes": named("data")},
    "secrets": named("db", "cert"),
    "configs": named("site"),
    "containers": [{"Names": ["/web.1.abc"]}],
    "info": {}}
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        answer = ANSWERS.get(self.path.split("?")[0].split("/")[2])
        body = json.dumps(answer).encode()
        self.send_response_only(503 if answer is None else 200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)
server = socketserver.UnixStreamServer(sys.argv[1] + "/sock", Handler)
print(flush=True)
server.serve_forever()
END
}

# offers: COMPREPLY of the words given, the last being completed.
offers() {
	COMP_WORDS=(swarm "$@")
	COMP_CWORD=$#
	COMP_LINE="swarm $*"
	COMP_POINT=${#COMP_LINE}
	COMPREPLY=()
	"$function" swarm "${COMP_WORDS[COMP_CWORD]##*[=:]}" \
		"${COMP_WORDS[COMP_CWORD - 1]}"
	printf '%s\n' "${COMPREPLY[@]}" | sort | tr '\n' ' ' | sed 's/ $//'
}

is() { # WANT WORD...
	local want=$1 got
	shift
	got=$(offers "$@")
	if [ "$got" = "$want" ]; then
		ok
	else
		not_ok "swarm $*: wanted '$want', got '$got'"
	fi
}

has() { # WANT WORD...: among others
	local want=$1 got
	shift
	got=$(offers "$@")
	case " $got " in
	*" $want "*) ok ;;
	*) not_ok "swarm $*: '$want' is not in '$got'" ;;
	esac
}

omits() { # WORD-THAT-IS-NOT-OFFERED WORD...
	local want=$1 got
	shift
	got=$(offers "$@")
	case " $got " in
	*" $want "*) not_ok "swarm $*: '$want' is offered" ;;
	*) ok ;;
	esac
}

# Every command and flag that the pages of --help show is offered.
helps() {
	local group command flag
	for group in service node image network volume secret config stack; do
		for command in $("$program" $group --help |
			sed -n '/^Commands:/,/^$/s/^  \([a-z]*\) .*/\1/p'); do
			has "$command" $group ''
			for flag in $("$program" $group "$command" --help |
				sed -n 's/^  \(-.,\|   \) \(--[a-z-]*\).*/\2/p'); do
				has "$flag" $group "$command" "$flag"
			done
		done
	done
}

tmp=$(mktemp -d)
read -r < <(mock_daemon)
mock=$!
trap 'kill $mock; rm -rf "$tmp"' EXIT
export SWARM_HOST=unix://$tmp/sock
if ! "$program" completion bash >"$tmp/script" || ! . "$tmp/script"; then
	echo "completion: 0 passed, 1 failed"
	exit 1
fi
function=$(complete -p swarm | sed -n 's/.* -F \([^ ]*\) swarm$/\1/p')
if [ -z "$function" ]; then
	echo "not ok: nothing completes swarm"
	echo "completion: 0 passed, 1 failed"
	exit 1
fi

helps
has service ''
is service serv
is 'create inspect logs ls ps rebalance recover rm rollback run runs scale update usage' service ''
is 'create' service cr
is '--pretty' service inspect --pr
is '--update-delay --update-failure-action --update-max-failure-ratio --update-monitor --update-order --update-parallelism' service create --update-
is '--publish-add --publish-rm' service update --publish-
is 'web worker' service rm w
is 'web' service rm worker we
is 'web' service update --force we
is 'nginx:1' image rm ngi
is 1 image rm nginx:
is 'bash fish zsh' completion ''
is '--task-history-limit' swarm init --task
has join swarm ''
is '--task-history-limit' init --task
is '--placement-pref-add --placement-pref-rm' service update --placement-pref-
is '' image ls --tre
is '--secret' service create --secr
is '' service lo-nothing
has join ''
has join-token join
is '--token --token-file' join --tok
is 'manager worker' join-token ''
has stack ''
omits plugin ''
is 'cert db' secret rm ''
is 'site' config inspect ''
is 'shop' stack rm ''
is 'web.1.abc' exec we
is 'web.1.abc' top ''
is 'shop' stack ps sh
is 'shop' stack deploy ''
is 'cert db' service update --secret-add ''
is 'cert db' service create --secret ''
is 'site' service update --config-rm ''
is 'activate add demote drain inspect ls pause promote ps reboot replace rm update' node ''
is 'connect create disconnect inspect ls prune rm' network ''
is 'back' network rm ba
is '' network create ba
is 'bridge overlay' network create --driver ''
is '--subnet' network create --sub
is '' network create --ipv
is '--network-add --network-rm' service update --network-
is 'alpha' node promote al
is '--label-add --label-rm' node update --label
is 'data' volume rm ''
is 'active drain pause' node update --availability ''
is 'drain' node update --availability d
is 'drain' node update --availability=d
is 'manager worker' node update --role ''
is 'start-first stop-first' service update --update-order=
is 'always no on-failure unless-stopped' run --restart ''
is 'nginx:1' create ngi
is 'dnsrr vip' service create --endpoint-mode ''
is 'gelf' service update --log-driver ge
is 'back' service update --network-add ba
is 'nginx:1' service update --image n
is '' service update --replicas ''
is '' service create --env-file ''
is 'web worker' service update --replicas 3 w
has --all ps --a
has --all container ls --a
has --all images --a
SWARM_HOST=unix://$tmp/none has web -H "unix://$tmp/sock" service ps ''
is '' --host "unix://$tmp/none" service ps ''
has web -D service ps ''
# A foreign node's name must not run as a command, on TAB or at Enter.
is alpha node inspect ''
if [ -e "$tmp/ran" ]; then
	not_ok "the name of a node was run as a command"
else
	ok
fi

echo "completion: $passed passed, $failed failed"
[ $failed -eq 0 ]
