/*
 * tar_writer.h - reads files as a tar archive, for `image load -i DIR` and for
 * copies from and to containers. Keeps owners, modes, times to the second, hard
 * links, FIFOs, device nodes and security.capability. Long names and
 * attributes are pax records.
 */
#ifndef EXEC_ARCHIVE_TAR_WRITER_H
#define EXEC_ARCHIVE_TAR_WRITER_H

#include <sys/types.h>

#include "core/base/err.h"

#define TAR_WRITER_DEPTH_MAX 256
#define TAR_WRITER_ENTRIES_MAX 10000000
/* Further hard links are stored as files of their own. */
#define TAR_WRITER_LINKS_MAX 1000000
/* Readers refuse more than 1 MiB of records, or of a sparse file's map. */
#define TAR_WRITER_XATTRS_MAX (768U << 10) /* bytes of one file's records */
#define TAR_WRITER_RUNS_MAX 24000	   /* further holes become zeros */

struct tar_writer;

struct tar_writer_source {
	int dir;	  /* borrowed for the call */
	const char *name; /* in dir; a link is not followed */
	/* The prefix of the entries' names: "etc" for etc/ and etc/passwd.
	 * NULL: only the contents of the directory, without itself. */
	const char *top;
	bool refuses_special; /* fail at a FIFO, a socket or a device */
	/* Also keep holes, and the attributes of files and directories that
	 * tar_xattr_is_data() names. */
	bool is_volume;
	bool is_continued; /* omit the end marker: more entries follow */
};

/* Sockets, and the contents of /proc, /sys and the like, are left out. */
int tar_writer_open(const struct tar_writer_source *from,
		    struct tar_writer **ret, struct err *e);
void tar_writer_close(struct tar_writer *t); /* t may be NULL */
/* Returns the number of bytes read, which is below cap only at the end, or
 * -errno and the reason in e. */
ssize_t tar_writer_read(struct tar_writer *t, void *p, size_t cap,
			struct err *e);

#endif
