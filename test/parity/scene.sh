# shellcheck shell=sh
# scene.sh - inside "etc/demo.sh play": sets up the hosts, a registry and the journal, and plays all cases.
d=$WORK/scene
HOME=$d/home PATH=$PWD/build/deps/current/bin:$PATH:/usr/sbin
export HOME REPO=localhost:5000/app APP=localhost:5000/app:1 DOCKER_HOST=unix:///run/docker.sock
workers=
[ "$TARGET" != 3-hosts ] || workers='worker1 worker2'

fail() {
	echo "the scene could not be set: $*"
	exit 2
}
within() { # SECONDS COMMAND...
	end=$(($(date +%s) + $1))
	shift
	until "$@" >/dev/null 2>&1; do
		[ "$(date +%s)" -lt $end ] || return 1
		sleep 0.3
	done
}
tidy() {
	off manager1 >/dev/null 2>&1
	find /sys/fs/cgroup -depth -type d -path "*/dockerd-${WORK##*.}*" -exec rmdir {} + 2>/dev/null
}

# Beside swarm, dockerd only builds.
start_dockerd() {
	on manager1 sh -c 'mkdir -p /var/lib/docker /run/cg && mount --bind "$0" /var/lib/docker
		mount -t tmpfs none /etc/docker; mount -t tmpfs none /opt
		mount --rbind /sys/fs/cgroup /run/cg && mount -t sysfs none /sys && mount --move /run/cg /sys/fs/cgroup' "$d/docker"
	on manager1 dockerd --cgroup-parent "/dockerd-${WORK##*.}" --feature containerd-snapshotter=true >"$d/dockerd.log" 2>&1 &
	within 120 on manager1 docker version || fail "dockerd: $(tail -3 "$d/dockerd.log")"
}
start_hosts() {
	for h in manager1 $workers; do on "$h" sh -c 'echo nameserver 10.77.0.254 >/etc/resolv.conf'; done
	for h in $workers; do on "$h" mount -t tmpfs none "$WORK/projects"; done # only manager1 has the projects
	on manager1 docker-registry serve "$d/registry.yml" >/dev/null 2>&1 &
	within 60 curl -f 10.77.0.1:5000/v2/ || fail "the registry does not answer"
	start_dockerd
}
start_journal() {
	python3 -c 'import os, socketserver as s
class Note(s.StreamRequestHandler):
    def handle(self):
        project, _, text = self.rfile.readline().decode().partition(".")
        with open(os.environ["WORK"] + f"/state/{project}/journal", "a") as f: f.write(text)
s.TCPServer.request_queue_size = 100
s.ThreadingTCPServer(("10.77.0.254", 7000), Note).serve_forever()' &
}
publish_images() {
	cp -r "$PARITY/image" "$d/image" && cp "$(command -v busybox)" "$d/image" || fail "busybox is missing"
	for tag in 1 2 volume; do
		on manager1 sh -ec "docker build --target app-$tag -t $REPO:$tag $d/image; docker push $REPO:$tag; docker rmi $REPO:$tag" \
			>"$d/out" 2>&1 || fail "$(tail "$d/out")"
	done
}
start_cluster() {
	on manager1 swarm init --advertise-addr 10.77.0.1 --acme-url off >"$d/out" 2>&1 || fail "$(cat "$d/out")"
	for h in $workers; do
		on "$h" swarm join --token "$(on manager1 swarm join-token -q worker)" 10.77.0.1 >"$d/out" 2>&1 || fail "$(cat "$d/out")"
	done
	# The workers cannot reach the registry.
	[ -z "$workers" ] || for tag in 1 2 volume; do on manager1 swarm image pull -q "$REPO:$tag" >/dev/null; done
}
play() { # SCRIPT
	find "$WORK/state" -name "$1" | sort | xargs -r -P "$JOBS" -n 1 timeout 400 bash "$PARITY/words.sh"
}
reboot() {
	for h in manager1 $workers; do off "$h"; done
	for h in manager1 $workers; do boot "$h"; done
	start_hosts
	sleep 20 # for what must not happen, such as a second migration
}

mkdir -p "$HOME/.docker/cli-plugins" "$d/docker"
ln -s "$(command -v docker-compose)" "$(command -v docker-buildx)" "$HOME/.docker/cli-plugins"
echo "{version: 0.1, storage: {filesystem: {rootdirectory: $d/registry}}, http: {addr: ':5000'}}" >"$d/registry.yml"
trap tidy EXIT
start_journal
start_hosts
publish_images
[ "$TARGET" = compose ] || start_cluster
play steps
if [ -n "$(find "$WORK/state" -name rebooted)" ]; then
	reboot
	play rebooted
fi
exit 0
