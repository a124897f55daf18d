# shellcheck shell=sh disable=SC2154 # the variables of demo.sh
# tour.sh - the steps of the demo, on the hosts of etc/demo.sh. Each step checks
# what it says.

managers='manager1 manager2 manager3'
site=guestbook.test
entry='Written before the power cut'
asked=manager1 # the host that gets the commands

# ---- output -----------------------------------------------------------------

bold='' green='' yellow='' plain=''
if [ -t 1 ]; then
	bold=$(printf '\033[1m')
	green=$(printf '\033[32m')
	yellow=$(printf '\033[33m')
	plain=$(printf '\033[0m')
fi

seconds() { # MILLISECONDS
	printf '%d.%d s' $(($1 / 1000)) $(($1 % 1000 / 100))
}

step() {
	printf '\n%s%s%s\n' "$bold" "$*" "$plain"
}

show() { # HOST COMMAND... - prints the command, and runs it
	host=$1
	shift
	echo "$green$host#$plain $bold$*$plain"
	on "$host" "$@" </dev/null || fail "\"$*\" on $host exited with $?"
}

# since BEGAN SECONDS WHAT COMMAND... - waits for it, and prints the time taken.
since() {
	from=$1 text=$3
	shift
	wait_for "$@"
	echo "$yellow   after $(seconds $(($(now_ms) - from))): $text$plain"
}

# ---- checks -----------------------------------------------------------------

is_ready() { # HOST
	on $asked swarm node ls --format '{{.Hostname}} {{.Status}} {{.ManagerStatus}}' |
		grep -qE "^$1 Ready (Leader|Reachable)\$"
}

host_of_site() {
	on $asked swarm service ps guestbook_web --filter desired-state=running \
		--format '{{.Node}} {{.CurrentState}}' | sed -n 's/ Running.*//p'
}

ask_host() { # NUMBER CURL-FLAG...
	address=$net.$1
	shift
	curl -fsS --max-time 5 --connect-timeout 1 --noproxy '*' \
		--cacert "$dir/root.pem" \
		--resolve "$site:443:$address" "$@" "https://$site/"
}

# The name has an address record for each host. Like a browser, this tries the
# next one if a host does not answer. Debian's curl does not do so reliably.
visit() { # CURL-FLAG...
	ask_host 1 "$@" 2>/dev/null || ask_host 2 "$@" 2>/dev/null ||
		ask_host 3 "$@"
}

has_entry() {
	visit | grep -qxF "$entry"
}

is_synced_since() { # NANOSECONDS
	volume=$(on $asked curl -s --unix-socket /run/swarm/swarm.sock \
		'http://localhost/swarm/volumes?name=guestbook_entries')
	synced=$(echo "$volume" | sed -n 's/.*"AsOf":"\([^"]*\)".*/\1/p')
	echo "$volume" | grep -q '"Armed":true' && [ -n "$synced" ] &&
		[ "$(date -d "$synced" +%s%N)" -gt "$1" ]
}

# ---- images: the hosts have no Internet, so they are made of local programs --

add_program() { # NAME
	program=$(PATH=$PATH:/usr/sbin command -v "$1")
	install -D "$program" "$dir/rootfs/bin/$1"
	for library in $(ldd "$program" 2>/dev/null | grep -o '/[^ ]*'); do
		install -D "$library" "$dir/rootfs$library"
	done
}

import_image() { # NAME [FLAG...]
	name=$1
	shift
	tar -C "$dir/rootfs" --mode a+rX -cf - . |
		on $asked swarm image import "$@" - "$name" >>"$log"
	rm -r "$dir/rootfs"
}

import_images() {
	add_program haproxy
	import_image localhost/haproxy
	add_program busybox
	for applet in sh cat head httpd sync; do
		ln -s busybox "$dir/rootfs/bin/$applet"
	done
	install -D "$here/etc/demo/guestbook.cgi" "$dir/rootfs/www/cgi-bin/index.cgi"
	import_image localhost/guestbook --change 'CMD ["/bin/httpd", "-f", "-h", "/www"]'
}

# ---- the steps --------------------------------------------------------------

form_cluster() {
	step "Three hosts form a cluster. It issues its own certificates here."
	show manager1 swarm init --acme-url off --proxy-image localhost/haproxy
	token=$(on manager1 swarm join-token -q manager)
	for h in manager2 manager3; do
		show $h swarm join --token "$token" $net.1
	done
	for h in $managers; do
		wait_for 20 "$h is a manager" is_ready "$h"
	done
	show $asked swarm node ls
	import_images
}

deploy() {
	step "Deploy a compose project with HTTPS and a volume."
	cp -r "$here/etc/demo" "$dir/guestbook"
	cd "$dir/guestbook" || exit
	show $asked cat compose.yaml
	began=$(now_ms)
	show $asked swarm compose up -d
	on $asked swarm cert root >"$dir/root.pem"
	since "$began" 30 "https://$site/ answers" visit
}

write_data() {
	step "A visitor writes an entry."
	echo "${bold}curl --data '$entry' https://$site/$plain"
	visit --data "$entry" || fail "the site did not accept the entry"
	since "$(now_ms)" 40 "a standby on another host has the entry" \
		is_synced_since "$(date +%s%N)"
	show $asked swarm volume ls
}

cut_power() {
	lost=$(host_of_site)
	[ "$lost" != $asked ] || asked=manager2
	step "The power of $lost is cut. That host has the data."
	began=$(now_ms)
	power_off "$lost"
	echo "The standby first waits until $lost can no longer be writing."
	since "$began" 60 "the site answers again" has_entry
	echo "${bold}curl https://$site/$plain"
	visit
	wait_for 10 "the site runs on another host" test -n "$(host_of_site)"
	show $asked swarm node ls
	show $asked swarm volume ls
}

tour() {
	start=$(now_ms)
	for h in $managers; do
		boot "$h"
	done
	form_cluster
	deploy
	write_data
	cut_power
	step "The entry has survived. The demo took $(seconds $(($(now_ms) - start)))."
	echo "The hosts are removed now. To experiment with five such hosts, run:"
	echo "sudo etc/demo.sh play"
}
