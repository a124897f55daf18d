#!/bin/sh
# entry.sh - runs swarm in the client's container as the user of the wrapper,
# whose home directory is mounted at $HOME.
set -eu
own=/run/client
mkdir -p $own/bin $own/docker

# Engines map the owners of mounted files differently, so the directory decides.
# ssh takes the name and the home directory from the first entry for that ID.
uid=$(stat -c %u "$HOME") gid=$(stat -c %g "$HOME")
others=$(cat /etc/passwd)
printf '%s\n' "${USER:-user}:x:$uid:$gid::$HOME:/bin/sh" "$others" >/etc/passwd
groups=$gid
for socket in /run/docker.sock /run/ssh-agent.sock; do
	[ ! -S $socket ] || groups=$groups,$(stat -c %g $socket)
done

# The first value of each option wins. Only Apple's ssh knows UseKeychain, and
# the sockets that the user's file names do not work in a container. Unlike -o,
# -F is passed on to the ssh for a jump host.
{
	echo 'IgnoreUnknown *'
	echo 'ControlPath none'
	[ ! -S /run/ssh-agent.sock ] || echo 'IdentityAgent /run/ssh-agent.sock'
	echo 'Include ~/.ssh/config'
} >$own/ssh_config
printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(command -v ssh)" $own/ssh_config >$own/bin/ssh
chmod 755 $own/bin/ssh
[ ! -S /run/ssh-agent.sock ] || export SSH_AUTH_SOCK=/run/ssh-agent.sock

# Docker's contexts, plugins and credential helpers are those of the computer.
config=$HOME/.docker/config.json
if [ -r "$config" ] && ! grep -q '"creds\{0,1\}\(Store\|Helpers\)"' "$config"; then
	cp "$config" $own/docker/
fi
chown -R "$uid:$gid" $own/docker

export PATH=$own/bin:$PATH DOCKER_CONFIG=$own/docker DOCKER_HOST=unix:///run/docker.sock
exec setpriv --reuid "$uid" --regid "$gid" --groups "$groups" swarm "$@"
