/*
 * layer_dedup.h - recognises a layer that this host has, while it arrives
 * again: its bytes are compared with the tar stream of the unpacked layer
 * (tar_split.h). So nothing is written for it.
 */
#ifndef EXEC_IMAGE_LOAD_LAYER_DEDUP_H
#define EXEC_IMAGE_LOAD_LAYER_DEDUP_H

#include "core/base/base.h"
#include "core/base/err.h"

struct inflow;
struct twin;

/*
 * Reads in until it differs from the layer hex, which should have the same
 * size. Returns true if all of it is the same. If not, twin_read() returns
 * everything again. in is borrowed.
 */
bool twin_new(int images_dir, const char *hex, struct inflow *in,
	      struct twin **ret);
void twin_free(struct twin *t); /* t may be NULL */
/* This is an unzip_read_fn. twin is a struct twin. */
int twin_read(void *twin, void *p, size_t cap, size_t *ret_len, struct err *e);

#endif
