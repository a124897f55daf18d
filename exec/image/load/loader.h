/*
 * loader.h - loads an image archive from a descriptor into ROOT/images. Runs in
 * the loader process; tests run it with lower limits.
 *
 * The steps are: read and unpack into tmp/, plan, commit. Only the commit
 * changes anything outside of tmp/, and it holds the index's lock.
 */
#ifndef EXEC_IMAGE_LOAD_LOADER_H
#define EXEC_IMAGE_LOAD_LOADER_H

#include <sys/types.h>

#include "core/base/buf.h"
#include "core/base/err.h"
#include "exec/archive/decompress.h"
#include "core/protocol/registry.h"

#define LOADER_MORE_MAX 2

struct loader_config {
	int dir;   /* ROOT/images, borrowed */
	int in_fd; /* the archive */
	/* Further archives, which arrive at the same time and contain other
	 * members of the same image. For a pulled image, the loader closes all
	 * of them. */
	int more_fds[LOADER_MORE_MAX];
	size_t more_count;
	int report_fd; /* for struct image_report; -1: none */
	struct load_order order;
	pid_t source; /* the process that pulls the archive; 0: none */
	struct decompress_limits archive;
	struct decompress_limits layer;
	uint64_t unpacked_bytes; /* over all layers */
	uint64_t unpacked_entries;
};

/* The limits for production. The caller sets the descriptors. */
extern const struct loader_config loader_defaults;

/* Also reports failures. Leaves nothing in tmp/. */
int loader_run(const struct loader_config *config, struct err *e);

#endif
