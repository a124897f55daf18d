/*
 * copier.h - copies a volume to another host, in rounds that send only
 * differences. One call on each side is one round; several rounds may follow
 * each other on one stream.
 *
 * After a round in which the source did not change, the copy equals it:
 * contents, holes, types, owners, modes, access and modification times,
 * extended attributes and hard links. The flags of chattr(1) are not copied,
 * and space that is reserved but unwritten becomes a hole. A file that was
 * renamed is sent again. Changes of the source during a round do not make it
 * fail. Either side may be killed or lose power at any moment: the next round
 * then compares all files.
 *
 * Neither side trusts the other, follows a symbolic link, or enters a mount.
 * Both change the working directory, need root's capabilities, and should be
 * confined: see confine_volume_sender() and confine_volume_receiver() in
 * exec/os/confine.h. Their memory does not depend on the volume.
 */
#ifndef EXEC_COPIER_COPIER_H
#define EXEC_COPIER_COPIER_H

#include <sys/types.h>

#include "core/base/err.h"

#define COPIER_PATH_MAX 65536	     /* bytes of a path within the volume */
#define COPIER_XATTRS_MAX (1U << 20) /* bytes of one file's attributes */

/*
 * A blocking, ordered stream. The two sides take turns, so it needs no buffer.
 * A side may be silent for minutes while it reads or syncs its disk. To cancel
 * a round, let a callback fail. After a failed round, close the stream: the
 * other side may be waiting.
 */
struct copier_stream {
	/* Returns the number of bytes, 0 at the end, or -errno. */
	ssize_t (*read)(void *ctx, void *p, size_t cap);
	/* Writes all of it. Returns 0 or -errno. */
	int (*write)(void *ctx, const void *p, size_t len);
	void *ctx;
};

struct copier_sender {
	int data; /* the volume's _data; borrowed */
	struct copier_stream stream;
	/* A file that changed more recently than this is read again in the next
	 * round. 0: three seconds; less is for tests. */
	uint64_t settle_ms;
};

/* Serves one round, and writes to no file. Returns 0 once the receiver has
 * everything on its disk. On failure, the reason is sent to the receiver. */
int copier_send(const struct copier_sender *config, struct err *e);

/* Bytes do not include holes. Whatever is unchanged counts as done. */
struct copier_progress {
	bool listed; /* false: the totals still grow */
	uint64_t files_done, files_total;
	uint64_t bytes_done, bytes_total;
};

struct copier_receiver {
	/* Holds _data, which is created if it is missing, and the receiver's
	 * own files, copier.*; borrowed. */
	int dir;
	struct copier_stream stream;
	/* The source is still, and the copy will be used. The round fails with
	 * -EAGAIN if it notices a change, and leaves none of its own files. */
	bool final;
	/* Reads the whole copy from its disk, and compares it. */
	bool checks;
	/* Called a few times a second, and at the end; may be NULL. */
	void (*progress)(void *ctx, const struct copier_progress *p);
	void *ctx;
};

struct copier_result {
	uint64_t files_total, bytes_total;
	uint64_t bytes_differed; /* of the files' contents */
	uint64_t bytes_on_wire;	 /* in both directions */
	uint64_t took_ms;
};

/*
 * Runs one round. It changes _data in place, beginning with deletions, so after
 * a failure _data is no complete state. On success, everything is on the disk.
 * Fails with -ENOSPC, before any content is copied, if less than 5% of the file
 * system or 1 GiB, whichever is smaller, would stay free; with -EREMOTE if the
 * sender failed; with -EBUSY if another round still writes to dir.
 */
int copier_receive(const struct copier_receiver *config,
		   struct copier_result *ret, struct err *e);
/* Runs one round from a directory of this host, with the sender in a child.
 * Sets the stream, and confines this process. */
int copier_copy_here(int data, struct copier_receiver config, struct err *e);

#endif
