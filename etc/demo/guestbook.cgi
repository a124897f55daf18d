#!/bin/sh
# The demo's application: a POST adds an entry, and each request lists them all.
if [ "$REQUEST_METHOD" = POST ]; then
	{ head -c "$CONTENT_LENGTH" && echo; } >>/data/entries.txt
	sync /data/entries.txt
fi
printf 'Content-Type: text/plain\r\n\r\n'
[ ! -e /data/entries.txt ] || cat /data/entries.txt
