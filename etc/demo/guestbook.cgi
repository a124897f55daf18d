#!/bin/sh
# guestbook.cgi - the demo: a POST adds an entry, and each request lists them.
if [ "$REQUEST_METHOD" = POST ]; then
	{ head -c "$CONTENT_LENGTH" && echo; } >>/data/entries.txt
	sync /data/entries.txt
fi
printf 'Content-Type: text/plain\r\n\r\n'
[ ! -e /data/entries.txt ] || cat /data/entries.txt
