#!/bin/sh
# gitea.sh - writes variables of the official image to app.ini, and runs Gitea.
set -e
ini=/data/custom/conf/app.ini
busybox mkdir -p ${ini%/*}
[ -e $ini ] || printf '%s\n' '[security]' INSTALL_LOCK=true '[log]' LEVEL=warn \
	'[cron.update_checker]' ENABLED=false '[server]' DISABLE_SSH=true \
	'[database]' DB_TYPE=postgres NAME=postgres USER=postgres HOST= >$ini
busybox sed -i "s/^HOST *=.*/HOST=${GITEA__database__HOST:?}/" $ini
exec gitea web
