/* writers.h - each way in which a program can change the content of a file on
 * ext4, for the tracker's self-test. */
#ifndef EXEC_COPIER_TRACKER_WRITERS_H
#define EXEC_COPIER_TRACKER_WRITERS_H

#include "core/base/base.h"

#define WRITERS_ALIGNMENT (64U << 10) /* suits any block or cluster size */

struct write_job {
	int fd, direct_fd; /* the same file, without and with O_DIRECT */
	int source_fd;	   /* another file, with at least len bytes */
	const uint8_t *p;  /* aligned like the range */
	uint64_t at, len;  /* within the file */
};
struct writer {
	const char *name;
	/* Returns 0 or -errno. The file keeps its size. */
	int (*write)(const struct write_job *j);
	bool needs_alignment; /* of the range, to the file system's blocks */
	bool maps;
};

/* Returns NULL beyond the last one. */
const struct writer *writers_at(size_t i);
/* Returns whether a writer's error means that no program can use it here. */
bool writers_are_unavailable(int code);

#endif
