/* layer_dedup.c - compares a layer with one on this host; see layer_dedup.h. */
#include "exec/image/load/layer_dedup.h"

#include <errno.h>
#include <string.h>

#include "core/base/mem.h"
#include "exec/image/load/member_reader.h"
#include "exec/archive/tar_split.h"

#define PIECE 16384

struct layer_dedup {
	struct member_reader *in;
	struct tar_split *layer;
	/* The bytes that are read again from the layer, and then from piece. */
	uint64_t same;
	size_t at, len;
	int code; /* why the layer cannot be read again; 0: it can */
	struct err why;
	char piece[PIECE];
};

/* Returns whether the next bytes of the layer are those in t->piece. */
static bool
is_next(struct layer_dedup *t)
{
	char own[PIECE];
	size_t done = 0, len = 1;
	struct err ignored;

	while (done < t->len && len > 0) {
		if (tar_split_read(t->layer, own, t->len - done, &len,
				   &ignored) < 0 ||
		    memcmp(own, t->piece + done, len) != 0)
			return false;
		done += len;
	}
	return done == t->len;
}

/* Returns whether the layer ends here, too. */
static bool
is_end(struct layer_dedup *t)
{
	struct err ignored;
	size_t len = 0;
	char byte;

	return tar_split_read(t->layer, &byte, 1, &len, &ignored) == 0 &&
	       len == 0;
}

bool
layer_dedup_new(int images_dir, const char *hex, struct member_reader *in,
		struct layer_dedup **ret)
{
	struct layer_dedup *t = mem_new(sizeof(*t));
	struct err e;

	*ret = t;
	t->in = in;
	if (tar_split_open(images_dir, hex, &t->layer, &e) < 0)
		return false;
	for (;;) {
		/* A failure is repeated by the next read. */
		if (member_reader_read(in, t->piece, PIECE, &t->len, &e) < 0)
			t->len = 0;
		else if (t->len == 0 && is_end(t))
			return true;
		else if (t->len > 0 && is_next(t)) {
			t->same += t->len;
			continue;
		}
		break;
	}
	tar_split_close(t->layer);
	t->layer = NULL;
	if (t->same > 0)
		t->code = tar_split_open(images_dir, hex, &t->layer, &t->why);
	return false;
}

void
layer_dedup_free(struct layer_dedup *t)
{
	if (t == NULL)
		return;
	tar_split_close(t->layer);
	mem_free(t);
}

int
layer_dedup_read(void *twin, void *p, size_t cap, size_t *ret_len,
		 struct err *e)
{
	struct layer_dedup *t = twin;

	if (t->code < 0) {
		*e = t->why;
		return t->code;
	}
	if (t->same > 0) {
		int r = tar_split_read(t->layer, p, min_u64(cap, t->same),
				       ret_len, e);

		t->same -= r == 0 ? *ret_len : 0;
		return r == 0 && *ret_len == 0
			       ? err_set(e, -EIO, "a layer was changed")
			       : r;
	}
	if (t->at == t->len)
		return member_reader_read(t->in, p, cap, ret_len, e);
	*ret_len = min_u64(cap, t->len - t->at);
	memcpy(p, t->piece + t->at, *ret_len);
	t->at += *ret_len;
	return 0;
}
