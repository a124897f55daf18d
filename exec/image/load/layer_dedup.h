/*
 * layer_dedup.h - recognises an incoming layer that this host already has. Its
 * bytes are compared with the tar stream of the unpacked layer (tar_split.h).
 * Nothing is written for such a layer.
 */
#ifndef EXEC_IMAGE_LOAD_LAYER_DEDUP_H
#define EXEC_IMAGE_LOAD_LAYER_DEDUP_H

#include "core/base/base.h"
#include "core/base/err.h"

struct member_reader;
struct layer_dedup;

/*
 * Reads from "in" until the data differs from the layer hex, which should have
 * the same size. Returns true if all of it is the same. If not,
 * layer_dedup_read() returns everything again. in is borrowed.
 */
bool layer_dedup_new(int images_dir, const char *hex, struct member_reader *in,
		     struct layer_dedup **ret);
void layer_dedup_free(struct layer_dedup *t); /* t may be NULL */
/* This is an decompress_read_fn. twin is a struct layer_dedup. */
int layer_dedup_read(void *twin, void *p, size_t cap, size_t *ret_len,
		     struct err *e);

#endif
