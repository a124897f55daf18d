#!/bin/sh
# mariadb.sh - creates the database and its user at the first start, from the
# variables of the official image, and runs the server.
set -e
set -- /usr/sbin/mariadbd --no-defaults --user=root --datadir=/var/lib/mysql \
	--socket=/tmp/socket --skip-name-resolve --innodb-log-file-size=8M
[ -d "/var/lib/mysql/$MARIADB_DATABASE" ] || "$@" --bootstrap <<END
create database mysql;
use mysql;
$(cat /tables.sql)
flush privileges;
create database $MARIADB_DATABASE;
grant all on $MARIADB_DATABASE.* to $MARIADB_USER identified by '$MARIADB_PASSWORD';
END
exec "$@"
