#!/bin/bash
# released_0.2_api.sh [SWARM] - tests what programs written for release 0.2.0
# rely on beyond released_0.1_api.sh: commands with their output and exit codes,
# requests with their responses, events, metrics and keys of compose files.
#
# More fields, labels, events and trailing columns are no failure, nor are other
# words in help texts and errors. Change a row only to correct an expected result
# that was wrong.
set -u
# shellcheck source=test/host/released/host.sh
. "$(dirname "$(readlink -f "$0")")/released/host.sh"
prefix=/v1.50

columns() { says 0 "^${1//,/  +}( |\$)" "${@:2}"; } # A,B COMMAND... - the first ones
fields() { json 0 "all(keys(\"$1\"))" "${@:2}" --format json; }
# The daemon remembers a limited number of events, so they are read several times.
keep_events() { swarm events --since 30m --until "$(date +%s.%N)" --format json >>events; }

# ---- a cluster, and a registry that wants a password and keeps what it is sent
python3 "$released/registry.py" registry 5000 ann:right 2>/dev/null &
mkdir /run/swarm
swarm daemon --init --advertise-addr 127.0.0.1 --metrics-addr 127.0.0.1:9323 --node-generic-resource gpu=2 \
	-H tcp://127.0.0.1:2375 </dev/null >/run/swarm/log 2>&1 &
until_says '^today Ready$' swarm node ls --format '{{.Hostname}} {{.Status}}'
says 0 '^today$' swarm -H tcp://127.0.0.1:2375 node ls --format '{{.Hostname}}'
says 0 '' swarm update --image-gc off
api 200 '.Spec.Labels["swarm.image-gc"] == "off"' GET /swarm

# ---- images and logins
eventually curl -s http://127.0.0.1:5000/v2/
mkdir -p root/bin root/www root/tmp
cp /run/busybox root/bin/
for p in cat echo env grep httpd id ls sh sleep stat true; do ln -s busybox root/bin/$p; done
echo hello >root/www/index.html
tar -C root -cf root.tar .
bb=127.0.0.1:5000/bb:1
says 0 '^sha256:[0-9a-f]{64}$' swarm image import -c 'CMD ["httpd", "-f", "-h", "/www"]' -c 'ENV PATH=/bin' \
	-c 'STOPSIGNAL SIGKILL' -m note root.tar localhost/bb:1
says 0 '^$' swarm image tag localhost/bb:1 $bb
columns 'IMAGE,CREATED,CREATED BY,SIZE,COMMENT' swarm image history localhost/bb:1
fields 'ID CreatedSince CreatedAt CreatedBy Size Comment' swarm image history localhost/bb:1
api 200 '.[0] | keys("Id Created CreatedBy Size Tags Comment")' GET /images/localhost/bb:1/history
api 201 '' POST '/images/localhost/bb:1/tag?repo=localhost/other&tag=2'
says 0 '^$' swarm image save -o other.tar localhost/other:2
json 0 '.[0][0].RepoTags == ["localhost/other:2"]' tar -xOf other.tar manifest.json
json 0 '.[0].manifests[0].digest' tar -xOf other.tar index.json
says 0 '^Untagged: localhost/other:2$' swarm image rm localhost/other:2
says 0 '^Loaded image: localhost/other:2$' swarm image load -q -i other.tar
api 200 '' GET /images/localhost/other:2/get
says 1 '' swarm image save -o none.tar localhost/absent:1
says 1 '' swarm image push -q $bb
input=wrong says 1 '' swarm login -u ann --password-stdin 127.0.0.1:5000
input=right says 0 '^Login Succeeded$' swarm login -u ann --password-stdin 127.0.0.1:5000
json 0 '.[0].auths["127.0.0.1:5000"].auth == "YW5uOnJpZ2h0"' cat docker/config.json
says 0 "^$bb\$" swarm image push -q $bb
says 0 '' swarm image rm $bb
says 0 "^$bb\$" swarm image pull -q $bb
says 0 '127.0.0.1:5000/bb@sha256:[0-9a-f]{64}' swarm image inspect -f '{{.RepoDigests}}' $bb
says 1 '' swarm image pull 127.0.0.1:5000/bb:absent
says 0 '' swarm logout 127.0.0.1:5000
says 1 '' swarm image pull $bb
api 200 '.Status == "Login Succeeded"' POST /auth '{"username":"ann","password":"right","serveraddress":"127.0.0.1:5000"}'
api 401 '.message' POST /auth '{"username":"ann","password":"wrong","serveraddress":"127.0.0.1:5000"}'
input=wrong says 1 '' swarm registry add -u ann --password-stdin 127.0.0.1:5000
input=right says 0 '' swarm registry add -u ann --password-stdin 127.0.0.1:5000
columns REGISTRY,USERNAME swarm registry ls
says 0 '^127.0.0.1:5000 ann$' swarm registry ls --format '{{.Registry}} {{.Username}}'
api 200 'length == 1 and (tojson | test("\"ann\"") and (test("right") | not))' GET /registries
says 0 '' swarm registry rm 127.0.0.1:5000
says 1 '' swarm registry rm 127.0.0.1:5000

# ---- secrets and configs
for kind in secret config; do
	input=one says 0 '^[0-9a-z]{25}$' swarm $kind create -l a=b $kind -
	input=one says 1 '' swarm $kind create $kind -
	says 0 "^$kind a=b\$" swarm $kind ls --filter label=a=b --format '{{.Name}} {{.Labels}}'
	fields 'ID Name CreatedAt UpdatedAt Labels' swarm $kind ls
	json 0 '.[0][0] | keys("ID Version CreatedAt UpdatedAt") and .Spec.Labels.a == "b"' swarm $kind inspect $kind
	says 1 '' swarm $kind inspect absent
	api 201 '.ID | length == 25' POST /${kind}s/create '{"Name":"byapi","Data":"aGk="}'
	api 409 .message POST /${kind}s/create '{"Name":"byapi","Data":"aGk="}'
	api 200 'length == 1' GET /${kind}s'?filters={"name":["byapi"]}'
	api 200 '' POST "/${kind}s/byapi/update?version=$(jq '.[0].Version.Index' answer)" '{"Name":"byapi","Labels":{"c":"d"}}'
	api 200 '.Spec.Labels.c == "d"' GET /${kind}s/byapi
	api 204 '' DELETE /${kind}s/byapi
	api 404 .message GET /${kind}s/byapi
done
columns ID,NAME,DRIVER,CREATED,UPDATED swarm secret ls
columns ID,NAME,CREATED,UPDATED swarm config ls
api 200 '.Spec.Data == null' GET /secrets/secret
api 200 '.Spec.Data == "b25l"' GET /configs/config
input='{{.Service.Name}} {{secret "key"}}' says 0 '' swarm config create --template-driver golang template -

# ---- volumes
says 0 '^data$' swarm volume create --label a=b data
says 0 '^[0-9a-f]{64}$' swarm volume create
columns 'DRIVER,VOLUME NAME,NODE' swarm volume ls
fields 'Name Driver Scope Mountpoint Labels' swarm volume ls
says 0 '^/var/lib/swarm/volumes/data/_data$' swarm volume inspect -f '{{.Mountpoint}}' data
api 201 'keys("Name Driver Mountpoint CreatedAt Labels Scope") and .Options.type == "tmpfs"' POST /volumes/create \
	'{"Name":"byapi","DriverOpts":{"type":"tmpfs","device":"tmpfs"}}'
api 200 '[.Volumes[].Name] == ["data"]' GET '/volumes?filters={"label":["a=b"]}'
api 204 '' DELETE /volumes/byapi
api 404 .message GET /volumes/byapi
api 200 '(.VolumesDeleted | length) == 1 and keys("SpaceReclaimed")' POST /volumes/prune
says 1 '' swarm volume rm absent
says 0 '' swarm volume rm -f absent

# ---- a service that uses them, and commands in its container
says 0 '' swarm network create --attachable back
says 0 '^[0-9a-z]{25}$' swarm service create -d --name web --network back -p 8080:80 --update-monitor 1s --rollback-monitor 1s \
	--secret source=secret,target=key,uid=33,gid=34,mode=0400 --config config --config template \
	--mount source=data,target=/data --generic-resource gpu=1 --limit-memory 64m --health-cmd true --health-interval 1s localhost/bb:1
says 0 '' swarm service create -d --name fails --restart-delay 1s --restart-max-attempts 1 localhost/bb:1 sh -c 'exit 3'
until_says '^web 1/1$' swarm service ls --format '{{.Name}} {{.Replicas}}'
api 200 '.Spec.TaskTemplate.ContainerSpec | (.Secrets[0] | keys("SecretID") and .SecretName == "secret" and
	(.File | .Name == "key" and .UID == "33" and .GID == "34" and .Mode == 256)) and
	(.Configs | any(keys("ConfigID File") and .ConfigName == "config"))' GET /services/web
says 0 '^one$' swarm exec web cat /run/secrets/key
says 0 '^33 34 400$' swarm exec web.1 stat -c '%u %g %a' /run/secrets/key
says 0 '^web one$' swarm exec web cat /template
says 0 '^DOCKER_RESOURCE_GPU=1$' swarm exec web env
input=piped says 0 '^piped$' swarm exec -i web cat
says 0 '^b /tmp 7$' swarm exec -e A=b -w /tmp -u 7 web sh -c 'echo $A $PWD $(id -u)'
says 5 '' swarm exec web sh -c 'exit 5'
says 126 '' swarm exec web /www/index.html
says 127 '' swarm exec web absent
says 1 '' swarm exec absent true
says 0 '^$' swarm cp root/www/index.html web:/tmp/copy
says 0 '^hello$' sh -c 'swarm cp web:/tmp/copy - | tar -xO'
says 1 '' swarm cp web:/absent .
says 0 '^A /tmp/copy$' swarm diff web
says 0 'tmp/copy$' sh -c 'swarm export web | tar -t'
columns UID,PID,PPID,C,STIME,TTY,TIME,CMD swarm top web
columns 'CONTAINER ID,NAME,CPU %,MEM USAGE / LIMIT,MEM %,NET I/O,BLOCK I/O,PIDS' swarm stats --no-stream web
fields 'BlockIO CPUPerc Container ID MemPerc MemUsage Name NetIO PIDs' swarm stats --no-stream web
swarm port-forward web 8099:80 >/dev/null 2>&1 &
until_says '^hello$' curl -sS -m 3 http://127.0.0.1:8099/
kill $!
says 1 '' swarm secret rm secret
says 1 '' swarm volume rm data
api 200 '.Volumes | any(.Name == "data" and .Node == "today" and keys("NodeID Driver Scope"))' GET /swarm/volumes
input=two says 0 '' swarm secret update -q secret -
says 0 '^two$' swarm exec web cat /run/secrets/key
says 1 'accept value:secret' swarm service rollback -q web
says 0 '' swarm service rollback -q --accept value:secret web
says 0 '^one$' swarm exec web cat /run/secrets/key
until_says '"exitCode":"3"' swarm events --since 30m --until 0s --filter type=task --format json
json 0 'all(.Type == "task" and .Action == "fail") and any(.Actor.Attributes.exitCode == "3")' \
	swarm events --since 30m --until 0s --filter type=task --filter event=fail --format json
says 0 '^[0-9-]{10}T[0-9:.]+(Z|[+-][0-9:]+) secret create [0-9a-z]{25} \(.*name=secret' swarm events --since 30m --until 0s
keep_events

# ---- jobs
says 0 '' swarm service create -q --name job --mode replicated-job --replicas 3 --max-concurrent 2 -e 'N={{.Task.Slot}}' localhost/bb:1 sh -c 'echo slot $N'
says 0 '^replicated job 0/2 \(3/3 completed\)$' swarm service ls --filter mode=replicated-job --format '{{.Mode}} {{.Replicas}}'
json 0 'sort == [1, 2, 3]' sh -c 'swarm service logs --raw job | cut -d" " -f2'
api 200 '.[0] | .Spec.Mode.ReplicatedJob.TotalCompletions == 3 and .Spec.Mode.ReplicatedJob.MaxConcurrent == 2 and
	.ServiceStatus.CompletedTasks == 3 and (.JobStatus | keys("JobIteration LastExecution"))' GET '/services?status=true&filters={"name":["job"]}'
says 0 '' swarm service create -q --name each --mode global-job localhost/bb:1 true
says 0 '^global job 0/0 \(1/1 completed\)$' swarm service ls --filter name=each --format '{{.Mode}} {{.Replicas}}'
says 1 '' swarm service create -q --name broken --mode replicated-job --restart-condition none localhost/bb:1 sh -c 'exit 1'

# ---- single containers, by commands
says 4 '^out$' swarm run --rm localhost/bb:1 sh -c 'echo out; exit 4'
says 125 '' swarm run --rm --network absent localhost/bb:1
says 126 '' swarm run --rm localhost/bb:1 /www/index.html
says 127 '' swarm run --rm localhost/bb:1 absent
input=piped says 0 '^piped$' swarm run --rm -i localhost/bb:1 cat
says 0 '^hello two h$' swarm run --rm --on today --network back --secret secret -h h localhost/bb:1 \
	sh -c 'echo $(busybox wget -qO- http://web/) $(cat /run/secrets/secret) $HOSTNAME'
says 0 '^[0-9a-f]{64}$' swarm run -d --name first -l a=b -p 8081:80 localhost/bb:1
until_says '^hello$' curl -sS -m 3 http://127.0.0.1:8081/
says 0 '^$' swarm rename first one
says 0 '^one running$' swarm ps --filter label=a=b --format '{{.Names}} {{.State}}'
says 0 '^one$' swarm pause one
says 0 '^paused$' swarm inspect -f '{{.State.Status}}' one
says 0 '^one$' swarm unpause one
says 1 '' swarm rm one
says 0 '^one$' swarm restart one
says 0 '^one$' swarm kill one
says 0 '^137$' swarm wait one
says 0 '^one$' swarm start one
says 0 '^one$' swarm stop -t 1 one
json 0 '.[0][0] | keys("Id Created Path Args Image Config HostConfig Mounts NetworkSettings SizeRw SizeRootFs") and
	.Name == "/one" and .State.ExitCode == 137' swarm inspect -s one
says 0 '^one$' swarm rm one
says 1 '' swarm inspect one

# ---- single containers, by requests
says 0 '' swarm network create -d bridge --subnet 10.22.0.0/24 local
says 0 '^local bridge local$' swarm network ls --filter name=local --format '{{.Name}} {{.Driver}} {{.Scope}}'
api 201 '(.Id | length == 64) and keys("Warnings")' POST '/containers/create?name=two' '{"Image":"localhost/bb:1","HostConfig":{"NetworkMode":"local"}}'
api 409 .message POST '/containers/create?name=two' '{"Image":"localhost/bb:1"}'
api 404 .message POST /containers/create '{"Image":"127.0.0.1:5000/bb:absent"}'
api 204 '' POST /containers/two/start
api 304 '' POST /containers/two/start
api 200 '' POST /networks/back/connect '{"Container":"two"}'
api 200 '' POST /containers/two/update '{"RestartPolicy":{"Name":"on-failure"}}'
api 200 '.State.Running and .HostConfig.RestartPolicy.Name == "on-failure" and
	(.NetworkSettings.Networks | keys("back") and (.local.IPAddress | startswith("10.22.0.")))' GET /containers/two/json
api 201 '.Id | length == 64' POST /containers/two/exec '{"Cmd":["sh","-c","echo hi; exit 6"],"AttachStdout":true}'
exec_id=$(jq -r .Id answer)
api 200 '' POST "/exec/$exec_id/start" '{}'
cp answer frames
says 0 '^ 01 00 00 00 00 00 00 03 68 69 0a$' od -An -tx1 frames
api 200 '.ExitCode == 6 and .Running == false and keys("ID ContainerID Pid")' GET "/exec/$exec_id/json"
api 200 'keys("Titles Processes")' GET /containers/two/top
api 200 'keys("read networks pids_stats precpu_stats") and .memory_stats.usage > 0 and .cpu_stats.cpu_usage.total_usage > 0' \
	GET '/containers/two/stats?stream=false&one-shot=true'
tar -C root/www -cf www.tar index.html
api 200 '' PUT '/containers/two/archive?path=/tmp' @www.tar
api 200 'any(.Path == "/tmp/index.html" and .Kind == 1)' GET /containers/two/changes
says 0 '^X-Docker-Container-Path-Stat: ' curl -sSI --unix-socket $sock 'http://localhost/containers/two/archive?path=/tmp'
api 404 .message GET '/containers/two/archive?path=/absent'
api 409 .message DELETE /containers/two
api 204 '' POST /containers/two/stop
api 304 '' POST /containers/two/stop
api 200 '.StatusCode == 137' POST /containers/two/wait
api 409 .message POST /containers/two/kill
api 204 '' DELETE /containers/two
api 404 .message GET /containers/two/json
api 200 'keys("ContainersDeleted SpaceReclaimed")' POST /containers/prune
keep_events

# ---- a stack
printf 'TAG=1\nCOLOR=red\n' >.env
echo FROM_FILE=yes >web.env
printf 'of a file' >password.txt
echo 'services: {base: {image: "localhost/bb:${TAG}", environment: {EXTENDED: "yes"}}}' >base.yml
echo 'services: {included: {image: "localhost/bb:1", scale: 0}}' >more.yml
cat >compose.yml <<'END'
name: shop
version: "3.8"
include: [more.yml]
x-quick: &quick {monitor: 1s, parallelism: 2}
services:
  migrate:
    image: localhost/bb:1
    command: echo migrated
    deploy: {mode: replicated-job}
  debug:
    image: localhost/bb:1
    profiles: [debug]
  web:
    extends: {file: base.yml, service: base}
    depends_on: {migrate: {condition: service_completed_successfully}}
    environment: ["COLOR=${COLOR}", "SIZE=${UNSET:-big}", "DOLLAR=$$"]
    env_file: web.env
    ports: ["8082:80", {target: 53, published: "5353", protocol: udp, mode: host}]
    networks: {inside: {aliases: [www]}}
    secrets: [password, {source: outside, target: key, mode: 0400}]
    configs: [{source: page, target: /www/index.html}]
    volumes: ["data:/data", {type: bind, source: ./root/www, target: /bound, read_only: true}]
    healthcheck: {test: "true", interval: 1s, timeout: 9s, retries: 9}
    container_name: without-effect
    deploy: {replicas: 1, labels: {tier: front}, update_config: *quick}
  idle:
    image: localhost/bb:1
    entrypoint: [sh, -c]
    command: [exit]
    working_dir: /tmp
    user: "7:8"
    group_add: ["9"]
    hostname: h
    tty: true
    stdin_open: true
    read_only: true
    init: true
    stop_signal: SIGINT
    stop_grace_period: 1m30s
    sysctls: {net.core.somaxconn: 99}
    ulimits: {nofile: {soft: 10, hard: 20}}
    oom_score_adj: 5
    labels: [c=d]
    dns: 127.0.0.9
    dns_search: example.test
    dns_opt: ["ndots:2"]
    extra_hosts: ["a.test:127.0.0.8"]
    cap_add: [NET_ADMIN]
    cap_drop: [CHOWN]
    security_opt: [no-new-privileges]
    logging: {driver: json-file, options: {max-size: 1m}}
    tmpfs: /scratch
    shm_size: 8m
    restart: on-failure
    deploy:
      replicas: 0
      endpoint_mode: dnsrr
      rollback_config: {order: start-first, delay: 2s}
      placement: {constraints: [node.role == worker], preferences: [{spread: node.labels.zone}], max_replicas_per_node: 2}
      resources: {limits: {cpus: "0.5", memory: 64M, pids: 50}, reservations: {memory: 8M}}
networks:
  inside: {attachable: true, labels: {n: m}, ipam: {config: [{subnet: 10.24.0.0/24}]}}
volumes:
  data: {labels: {v: w}}
secrets:
  password: {file: password.txt}
  outside: {external: true, name: secret}
configs:
  page: {content: "page in ${COLOR}"}
END
says 0 '^ +COLOR: red$' swarm stack config
says 0 '^  debug:$' swarm stack config --profile debug
json 2 '.[0] | keys("Warnings") and (.Changes | all(keys("Type Name ID Action Tasks Fields Replaced") and .Action == "create") and
	([.[] | "\(.Type) \(.Name)"] | sort) == ["config shop_page", "network shop_default", "network shop_inside", "secret shop_password",
	"service shop_idle", "service shop_included", "service shop_migrate", "service shop_web"])' swarm stack diff --format json
says 2 '' swarm stack deploy --dry-run
says 0 '^Creating service shop_web$' swarm stack deploy -q
until_says '^page in red$' curl -sS -m 3 http://127.0.0.1:8082/
says 0 '^red big \$ yes yes of a file two hello$' swarm exec shop_web \
	sh -c 'echo $COLOR $SIZE $DOLLAR $FROM_FILE $EXTENDED $(cat /run/secrets/password) $(cat /run/secrets/key) $(cat /bound/*)'
api 200 '.Spec | .Labels.tier == "front" and .Labels["com.docker.stack.namespace"] == "shop" and .UpdateConfig.Parallelism == 2 and
	.TaskTemplate.ContainerSpec.Healthcheck.Test == ["CMD-SHELL", "true"] and (.TaskTemplate.Networks[0].Aliases | sort) == ["web", "www"] and
	(.EndpointSpec.Ports | any(.PublishedPort == 5353 and .Protocol == "udp" and .PublishMode == "host"))' GET /services/shop_web
for true in '.Command == ["sh", "-c"] and .Args == ["exit"] and .Dir == "/tmp" and .Hostname == "h"' \
	'.User == "7:8" and .Groups == ["9"] and .Labels.c == "d"' '.TTY and .OpenStdin and .ReadOnly and .Init' \
	'.StopSignal == "SIGINT" and .StopGracePeriod == 90e9 and .OomScoreAdj == 5' \
	'.Sysctls["net.core.somaxconn"] == "99" and (.Ulimits[0] | .Name == "nofile" and .Soft == 10 and .Hard == 20)' \
	'(.DNSConfig | .Nameservers + .Search + .Options) + .Hosts == ["127.0.0.9", "example.test", "ndots:2", "127.0.0.8 a.test"]' \
	'.CapabilityAdd == ["CAP_NET_ADMIN"] and .CapabilityDrop == ["CAP_CHOWN"] and .Privileges.NoNewPrivileges' \
	'.Mounts | any(.Target == "/scratch" and .Type == "tmpfs") and any(.Target == "/dev/shm" and .TmpfsOptions.SizeBytes == 8388608)'; do
	api 200 ".Spec.TaskTemplate.ContainerSpec | $true" GET /services/shop_idle
done
api 200 '.Spec | .EndpointSpec.Mode == "dnsrr" and .RollbackConfig.Order == "start-first" and .RollbackConfig.Delay == 2e9 and (.TaskTemplate |
	.RestartPolicy.Condition == "on-failure" and .LogDriver.Options["max-size"] == "1m" and .Resources.Reservations.MemoryBytes == 8388608 and
	(.Resources.Limits | .NanoCPUs == 5e8 and .MemoryBytes == 67108864 and .Pids == 50) and (.Placement | .MaxReplicas == 2 and
	.Constraints == ["node.role == worker"] and .Preferences[0].Spread.SpreadDescriptor == "node.labels.zone"))' GET /services/shop_idle
api 200 '.Attachable and .Labels.n == "m" and .IPAM.Config[0].Subnet == "10.24.0.0/24"' GET /networks/shop_inside
api 200 '.Labels.v == "w"' GET /volumes/shop_data
columns NAME,SERVICES swarm stack ls
says 0 '^shop 4$' swarm stack ls --format '{{.Name}} {{.Services}}'
columns ID,NAME,MODE,REPLICAS,IMAGE,PORTS swarm stack services shop
columns 'ID,NAME,IMAGE,NODE,DESIRED STATE,CURRENT STATE,ERROR,PORTS' swarm stack ps shop
says 1 '' swarm stack ps absent
says 0 '' swarm stack services absent
# Jobs are left out here: 0.2.0 calls them unchanged, and runs them again.
json 0 '.[0].Changes | all(.Action == "unchanged" or .Name == "shop_migrate")' sh -c 'swarm stack diff --format json || [ $? = 2 ]'
echo 'services: {web: {environment: {COLOR: blue}, deploy: {labels: !reset {}}}}' >over.yml
json 2 '.[0].Changes[] | select(.Name == "shop_web") | .Action == "update" and .Tasks == 1 and .Replaced == ["shop_web.1"] and
	(.Fields | any(.From | test("red")) and any(.Path | test("tier")) and all(keys("Path From To")))' \
	swarm stack diff -c compose.yml -c over.yml --format json
input='services: {a: {image: "localhost/bb:1", scale: 0}}' says 0 '' swarm stack deploy -d -c - small
says 0 '' sh -c 'echo "services: {a: {image: \"localhost/bb:1\", scale: 0}}" | swarm stack diff -c - small'
input='services: {b: {image: "localhost/bb:1", scale: 0}}' says 0 '' swarm stack deploy -d --prune -c - small
json 0 '[.[].Name] == ["small_b"]' swarm stack services --format json small
input='services: {a: {image: "localhost/bb:1", depoly: {}}}' says 1 ':1: services.a.depoly: ' swarm stack deploy -c - wrong
input='services: {a: {image: "${UNSET:?say which}"}}' says 1 'say which' swarm stack deploy -c - wrong
input='services: {a: {image: "localhost/bb:1"}, b: {image: "localhost/bb:1", ports: ["8082:80"]}}' says 1 '' swarm stack deploy -c - wrong
api 404 '' GET /services/wrong_a
input='services: {a: {image: "localhost/bb:1", command: "sh -c \"exit 1\"", restart: "no",
	deploy: {restart_policy: {condition: none}}}}' says 1 '' swarm stack deploy -q -c - ends
api 200 '.Changes | any(.Type == "service" and .Name == "api_a" and .Action == "create")' POST /stacks/api/deploy \
	'{"Name":"api","Services":[{"Spec":{"Name":"api_a","Labels":{"com.docker.stack.namespace":"api"},
	"TaskTemplate":{"ContainerSpec":{"Image":"localhost/bb:1"}},"Mode":{"Replicated":{"Replicas":0}}}}]}'
api 200 '.Changes | any(.Name == "api_a" and .Action == "remove")' DELETE /stacks/api

# ---- the cluster at a glance, and its metrics
api 200 '(.Nodes[0] | keys("ID Name Role Availability State Addr Version NanoCPUs MemoryBytes Leader")) and
	(.Services | any(.Name == "shop_web" and .Stack == "shop" and keys("ID Mode Replicas Image") and any(.Ports[]; .Published == 8082))) and
	(.Tasks | any(keys("ID Service Slot Node State Wanted Current Message Image SinceMs Container")))' GET /swarm/overview
says 0 '^shop_web +1/1' swarm top
swarm ui --public --port 8098 >/dev/null 2>&1 &
until_says '<html' curl -sS --compressed -m 3 http://127.0.0.1:8098/
kill $!
task='\{container="web\.1\.[0-9a-z]{25}",service="web"[,}]'
for metric in 'build_info\{version="[0-9]+\.[0-9]+\.[0-9]+' 'nodes\{state="ready".* 1$' 'nodes\{state="down".* 0$' \
	'service_tasks_'{desired,running,healthy}'\{service="web".* 1$' 'service_restarts_total\{service="fails".* 1$' \
	'service_update_state\{service="web",state="rollback_completed".* 1$' 'load_balancer_backends\{type="(ipvs|nftables)"' \
	container_{cpu_seconds_total,memory_bytes,network_receive_bytes_total,network_transmit_bytes_total}"$task" \
	"container_memory_limit_bytes$task.* 67108864\$" raft_{is_leader,has_leader,members,members_reachable}' 1$' \
	{raft_{term,last_index,commit_index},disk_{size,free}_bytes,host_memory_used_bytes,images,containers_running}' [1-9][0-9]*$' \
	'certificate_expiry_timestamp_seconds [0-9]{10}$' 'host_cpu_ratio [01]' 'links 0$' 'network_behind [0-9]'; do
	until_says "^swarm_$metric" curl -sS -m 60 http://127.0.0.1:9323/metrics
done

# ---- the end, and the events of it all
says 0 '^Removing service shop_web$' swarm stack rm --detach=false shop small ends
says 0 '' swarm stack rm absent
api 404 '' GET /secrets/shop_password
until_says '^0$' sh -c 'swarm ps -aq --filter volume=shop_data | wc -l'
says 0 '^shop_data$' swarm volume rm shop_data
keep_events
event() { # TYPE ACTION SCOPE ATTRIBUTES
	json 0 "any(.Type == \"$1\" and .Action == \"$2\" and .scope == \"$3\" and .time > 0 and .timeNano > 0 and
		(.Actor | .ID != null and (.Attributes | keys(\"$4\"))))" cat events
}
for type in secret config service; do
	for action in create update remove; do event $type $action swarm name; done
done
event service update swarm 'updatestate.old updatestate.new'
event task fail swarm 'name exitCode error'
event task replace swarm 'name host.old host.new reason'
for action in create start pause unpause rename stop destroy; do event container $action local 'name image'; done
event container die local 'name image exitCode'
event container kill local 'name signal'
event container start local 'com.docker.swarm.service.name com.docker.swarm.task.id com.docker.stack.namespace'
event container 'health_status: healthy' local name
for action in import tag untag load pull; do event image $action local name; done
finish
