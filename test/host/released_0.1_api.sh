#!/bin/bash
# released_0.1_api.sh [SWARM] - tests what programs written for release 0.1.0
# rely on: commands with their flags, output and exit codes, and API requests
# with their responses. Prints a line for each failure.
#
# Change a row only to correct an expected result that was wrong.
set -u
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/released/host.sh"

# ---- without a cluster
says 1 '^[0-9]+\.[0-9]+' swarm version --format '{{.Client.Version}}'
says 1 'Cannot connect' swarm node ls
says 125 '' swarm service create --no-such-flag x

# ---- the cluster
says 0 'swarm join --token SWMTKN-1-' swarm init --advertise-addr 127.0.0.1 --task-history-limit 3
says 1 'already part of a swarm' swarm init
says 0 '^SWMTKN-1-[0-9a-z]{50}-[0-9a-z]{25}$' swarm join-token -q worker
says 0 '^SWMTKN-1-' swarm join-token --rotate -q manager
says 0 '^today Ready Active Leader$' swarm node ls --format '{{.Hostname}} {{.Status}} {{.Availability}} {{.ManagerStatus}}'
says 0 '^ID +HOSTNAME +STATUS +AVAILABILITY +MANAGER STATUS +ENGINE VERSION$' swarm node ls
says 0 '^active true$' swarm info --format '{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}'
api 200 '' GET /_ping
api 200 '.ApiVersion == "1.50" or (.ApiVersion | split(".")[1] | tonumber) > 50' GET /version
api 200 '.Swarm.Nodes == 1 and .Swarm.Managers == 1' GET /v1.50/info
api 200 '.Spec.Orchestration.TaskHistoryRetentionLimit == 3 and .JoinTokens.Worker != null' GET /v1.50/swarm
says 0 '' swarm update --task-history-limit 2 --cert-expiry 720h
api 200 '.Spec.CAConfig.NodeCertExpiry == 2592000000000000' GET /v1.50/swarm

# ---- nodes
says 0 '^today$' swarm node update --label-add zone=a --label-add old=1 today
says 0 '' swarm node update --label-rm old today
says 0 '^map\[zone:a\]$' swarm node inspect --format '{{.Spec.Labels}}' self
api 200 '.[0] | .Spec.Role == "manager" and .Status.State == "ready" and .ManagerStatus.Leader' GET /v1.50/nodes
says 1 'last manager|quorum' swarm node demote today

# ---- networks
says 0 '^[0-9a-z]{25}$' swarm network create --subnet 10.20.0.0/24 --label team=x back
says 0 '' swarm network create --internal --attachable lab
says 1 'already exists' swarm network create back
says 0 '^back overlay swarm$' swarm network ls --filter name=back --format '{{.Name}} {{.Driver}} {{.Scope}}'
says 0 '^10.20.0.0/24$' swarm network inspect --format '{{(index .IPAM.Config 0).Subnet}}' back
api 200 '[.[].Name] | contains(["ingress", "host", "none", "back", "lab"])' GET /v1.50/networks
api 201 '.Id | length == 25' POST /v1.50/networks/create '{"Name":"byapi","Driver":"overlay"}'
api 204 '' DELETE /v1.50/networks/byapi
api 404 '.message | test("not found")' GET /v1.50/networks/byapi

# ---- services
says 0 '^[0-9a-z]{25}$' swarm service create --detach --name web --replicas 2 --network back \
	--publish 8080:80 --env COLOR=red --env 'ME={{.Task.Slot}}' --label tier=front \
	--constraint node.labels.zone==a --limit-memory 64m --reserve-cpu 0.01 \
	--restart-condition any --restart-delay 1s --stop-grace-period 2s \
	--update-parallelism 2 --update-order start-first --mount type=tmpfs,target=/scratch swarm/whoami
until_says '^web 2/2$' swarm service ls --format '{{.Name}} {{.Replicas}}'
says 0 '^ID +NAME +MODE +REPLICAS +IMAGE +PORTS$' swarm service ls
says 0 ' web +replicated +2/2 +swarm/whoami:latest +\*:8080->80/tcp' swarm service ls
says 0 '^web\.[12] today Running Running' swarm service ps --format '{{.Name}} {{.Node}} {{.DesiredState}} {{.CurrentState}}' web
until_says '^Hostname: ' curl -sS -m 3 http://127.0.0.1:8080/
says 0 '^COLOR=red' curl -sS -m 60 http://127.0.0.1:8080/env
says 0 '^ME=[12]' curl -sS -m 60 http://127.0.0.1:8080/env
says 1 'name conflicts|already' swarm service create -d --name web swarm/whoami
says 1 'port .*8080.* in use|8080.*already in use' swarm service create -d --name other --publish 8080:80 swarm/whoami
api 200 '.[0] | .Spec.Name == "web" and .Spec.Mode.Replicated.Replicas == 2 and .Spec.Labels.tier == "front" and .Spec.TaskTemplate.ContainerSpec.StopGracePeriod == 2000000000 and .Endpoint.Ports[0].PublishedPort == 8080 and (.Version.Index > 0)' GET '/v1.50/services?filters=%7B%22name%22%3A%5B%22web%22%5D%7D'
api 200 'length == 2 and .[0].DesiredState == "running" and .[0].Status.ContainerStatus.PID > 0' GET '/v1.50/tasks?filters=%7B%22service%22%3A%5B%22web%22%5D%2C%22desired-state%22%3A%5B%22running%22%5D%7D'
says 1 'network back is in use|has active endpoints|in use' swarm network rm back
says 0 '^web$' swarm service update --detach --env-add COLOR=blue --env-rm ME --label-add tier=edge --replicas 3 web
until_says '^3/3$' swarm service ls --filter name=web --format '{{.Replicas}}'
until_says 'COLOR=blue' curl -sS -m 3 http://127.0.0.1:8080/env
says 0 '^edge \[COLOR=blue\]$' swarm service inspect --format '{{.Spec.Labels.tier}} {{.Spec.TaskTemplate.ContainerSpec.Env}}' web
says 0 '^web$' swarm service rollback --detach web
says 0 '^front 2$' swarm service inspect --format '{{.Spec.Labels.tier}} {{.Spec.Mode.Replicated.Replicas}}' web
says 0 'web scaled to 1' swarm service scale --detach web=1
until_says '^1/1$' swarm service ls --filter name=web --format '{{.Replicas}}'
says 0 '' swarm service logs --tail 1 --timestamps web
says 0 '' swarm service create -q -d --name all --mode global --network host --entrypoint '/swarm whoami' swarm/whoami --port 8081
says 0 '^global$' swarm service ls --filter name=all --format '{{.Mode}}'

# create and update by API requests
api 201 '.ID | length == 25' POST /v1.50/services/create '{"Name":"api","Labels":{"a":"b"},"TaskTemplate":{"ContainerSpec":{"Image":"swarm/whoami","Env":["A=1"]},"Placement":{"Constraints":["node.role==worker"]}},"Mode":{"Replicated":{"Replicas":1}}}'
until_says 'no suitable node \(scheduling constraints not satisfied on 1 node\)' swarm service ps --no-trunc --format '{{.Error}}' api
api 200 '.Spec.TaskTemplate.ContainerSpec.Env == ["A=1"]' GET /v1.50/services/api
jq '.Spec | .TaskTemplate.Placement = {} | .Mode.Replicated.Replicas = 0' answer >spec
v=$(jq .Version.Index answer)
api 200 '' POST "/v1.50/services/api/update?version=$v" "$(cat spec)"
api 500 '.message | test("out of sequence")' POST "/v1.50/services/api/update?version=$v" "$(cat spec)"
api 400 '.message | test("Replicas")' POST /v1.50/services/create '{"Name":"x","TaskTemplate":{"ContainerSpec":{"Image":"swarm/whoami"}},"Mode":{"Replicated":{"Replicas":"two"}}}'
api 404 '.message == "service nope not found"' GET /v1.50/services/nope
says 1 'no such service: nope|service nope not found' swarm service inspect nope

# ---- the daemon is killed while tasks run
pid=$(pgrep -f 'swarm daemon' | head -1)
task=$(pgrep -f 'swarm whoami$' | head -1)
kill -9 "$pid"
setsid swarm daemon </dev/null >>/run/swarm/daemon.log 2>&1 &
until_says '^1/1$' swarm service ls --filter name=web --format '{{.Replicas}}'
says 0 '' kill -0 "$task"

# ---- images and removal
says 0 '^swarm/whoami latest$' swarm image ls --format '{{.Repository}} {{.Tag}}'
says 0 '^web$' swarm service rm web all api
says 1 'not found' swarm service rm web
until_says '^0$' sh -c 'ls /run/swarm/tasks | wc -l'
says 0 '^back$' swarm network rm back lab
says 1 'force' swarm leave
says 0 'left the swarm' swarm leave --force
says 0 '^inactive$' swarm info --format '{{.Swarm.LocalNodeState}}'
finish
