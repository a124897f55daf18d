#!/bin/sh
# orders.sh - the shop of test_lives.py, for busybox. It starts a web server, and is its
# CGI program. web passes orders on to db, and stores uploads itself. A complete answer
# ends with "ok".
if [ -z "$GATEWAY_INTERFACE" ]; then
	[ -z "$CRASH" ] || exit 1
	exec busybox httpd -f -p 8000 -h /www
fi

append() { # FOLDER NUMBER
	echo "$2" >>"$1/list" && busybox sync "$1/list" "$1" && echo ok
}

list() { # FOLDER
	{ [ ! -e "$1/list" ] || cat "$1/list"; } && echo ok
}

ask_db() {
	busybox timeout 8 busybox wget -qO- "http://db:8000/?$1"
}

printf 'Content-Type: text/plain\r\n\r\n'
number=${QUERY_STRING#*=}
case $QUERY_STRING in
order=*) ask_db "insert=$number" ;;
orders) ask_db select ;;
insert=*) append /data "$number" ;;
select) list /data ;;
upload=*) append /uploads "$number" ;;
uploads) list /uploads ;;
*) echo "$VERSION ok" ;;
esac
