/*
 * package.h - the files in which swarm is released: the program itself, a
 * Debian package, or an archive for /usr/local.
 */
#ifndef EXEC_ARCHIVE_PACKAGE_H
#define EXEC_ARCHIVE_PACKAGE_H

#include "core/base/buf.h"
#include "core/base/err.h"

#define PACKAGE_BYTES_MAX (256U << 20) /* of a file, and of its content */

enum package_kind { PACKAGE_PROGRAM = 1, PACKAGE_DEB, PACKAGE_TAR };

struct package {
	enum package_kind kind;
	const char *arch; /* of the binary, in Debian's notation: "amd64" */
	/* the same in the notation of "uname -m": "x86_64" */
	const char *machine;
	struct buf file, program;
};

/* ret must be zeroed, and needs package_fini() even after a failure. The
 * message names the path. */
int package_read(const char *path, struct package *ret, struct err *e);
/* Fills in the rest from p->file. */
int package_parse(struct package *p, struct err *e);
void package_fini(struct package *p);

#endif
