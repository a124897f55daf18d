/*
 * transcript.h - splits the output of a remote shell at the marks that our
 * commands print. Everything between them is foreign text. No I/O.
 */
#ifndef NET_CLI_MACHINE_TRANSCRIPT_H
#define NET_CLI_MACHINE_TRANSCRIPT_H

#include "core/base/buf.h"

/* A mark is this and one byte of enum transcript_mark. */
#define TRANSCRIPT_MARK "@swarm-mark:"
#define TRANSCRIPT_MAX 65536 /* of longer text, the end is kept */

enum transcript_mark {
	TRANSCRIPT_MORE = 0, /* no mark yet */
	TRANSCRIPT_DONE = 'y',
	TRANSCRIPT_FAILED = 'n',
	TRANSCRIPT_PASSWORD = 'p',
};

/* Adds a byte to text. If it completes a mark, removes and returns that. */
enum transcript_mark transcript_add(struct buf *text, char byte);
/* Returns the last line that is not empty, after trimming the end of text. */
const char *transcript_last_line(struct buf *text);

#endif
