/* loader_impl.h - shared by loader.c and the other loader_*.c. */
#ifndef EXEC_IMAGE_LOAD_LOADER_IMPL_H
#define EXEC_IMAGE_LOAD_LOADER_IMPL_H

#include <pthread.h>

#include "core/base/arena.h"
#include "exec/image/load/archive.h"
#include "exec/image/index.h"
#include "exec/archive/layer.h"
#include "exec/image/load/loader.h"
#include "exec/image/load/spool.h"
#include "core/protocol/image_report.h"

/* A layer that the image needs, and that was unpacked by this load. */
struct new_layer {
	const char *hex;
	const char *dir; /* see loader_unpack() */
	int64_t size;
};

/* A member that looked like a layer, and was unpacked when it arrived. */
struct arrival {
	const char *dir; /* in the load's directory; NULL: only hashed */
	bool packed;
	char hex[DIGEST_HEX_LEN + 1]; /* the diff ID, if it was packed */
	uint64_t bytes;		      /* of its files */
	int code;		      /* 0, or why it was refused */
	const char *why;
};

/* One of the pipes that an archive arrives through. */
struct lane {
	struct loader *l;
	int fd;
	struct spool spool;
	pthread_t thread;
	int code;
	struct err why;
};

struct loader {
	const struct loader_config *config;
	int tmp; /* this load's temporary directory */
	char tmp_name[40];
	struct arena a;
	struct lane lanes[1 + LOADER_MORE_MAX]; /* the first has all members */
	size_t lane_count;
	_Atomic int failed; /* the first lane that did; -1: none */
	struct archive_plan plan;
	struct image_index index; /* when the load started */
	/* The sizes of the tar streams of the indexed layers. NULL for a pull,
	 * which omits the layers that are on this host. */
	uint64_t *layer_sizes;
	struct layer_budget budget;
	struct new_layer *layers;
	size_t layer_count, layer_cap;
};

/* Reads the archive. */
int loader_read(struct loader *l, struct err *e);
/* Reads an archive of files, and plans an image of them. */
int loader_import(struct loader *l, struct err *e);
#define LAYER_FILES "files"
/*
 * Returns whether a layer is on this host. An earlier release unpacked layers
 * without a record (tar_split.h); such a layer is unpacked again.
 */
bool loader_has_layer(const struct loader *l, const char *hex);
/* Makes the directory name in the load's directory, with the layer in files/,
 * and its record. */
int loader_unpack(struct loader *l, const char *name, struct decompress *u,
		  uint64_t *ret_bytes, struct err *e);
/* Moves all new files into place and replaces the index. */
int loader_commit(struct loader *l, struct err *e);

/* May be called from several threads. */
void loader_report(const struct loader *l, const struct image_report *r);

#endif
