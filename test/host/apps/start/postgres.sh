#!/bin/sh
# postgres.sh - creates the database and its user at the first start, from the
# variables of the official image, and runs the server.
set -e
[ -s "$PGDATA/PG_VERSION" ] || {
	echo "${POSTGRES_PASSWORD:?}" >/tmp/password
	initdb -U "${POSTGRES_USER:?}" --pwfile=/tmp/password --locale=C -E UTF8 --no-sync
	echo "create database ${POSTGRES_DB:-$POSTGRES_USER}" | postgres --single postgres
	echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
}
exec postgres -h 0.0.0.0
