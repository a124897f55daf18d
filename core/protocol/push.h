/* push.h - what a push sends to a registry: exec/image finds it on the disk,
 * net/registry sends it. Only records. */
#ifndef CORE_PROTOCOL_PUSH_H
#define CORE_PROTOCOL_PUSH_H

#include "core/codec/type.h"

/* A blob in which registries have a layer, compressed in some way. */
struct layer_form {
	const char *media_type;
	const char *digest; /* sha256:HEX */
	int64_t size;
	struct strings repositories; /* that may have it: docker.io/library/x */
};
struct push_layer {
	const char *hex; /* of the diff ID */
	LIST_OF(struct layer_form) forms;
};
struct push_text {
	const char *p;
	size_t len;
	const char *digest, *media_type;
};
struct push_image {
	const char *tag;
	struct push_text config;
	/* As it was loaded or pulled. The first form of each layer is the one
	 * that it names. */
	struct push_text manifest;
	struct push_layer *layers; /* lowest first */
	uint32_t layer_count;
};

/* Where the layers come from. */
struct push_source {
	void *ctx;
	/* Opens a layer, compressed with gzip. */
	int (*open)(void *ctx, const char *hex, void **ret, struct err *e);
	/* *ret_len is 0 at the end. */
	int (*read)(void *layer, const void **ret, size_t *ret_len,
		    struct err *e);
	/* Bytes before the compression: all, and those that were read. */
	void (*progress)(const void *layer, uint64_t *ret_total,
			 uint64_t *ret_done);
	void (*close)(void *layer);
	/* Remembers a form that a repository has now. */
	void (*pushed)(void *ctx, const char *hex, const struct layer_form *f);
};

#endif
