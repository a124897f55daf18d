/* layer_dedup.c - compares a layer with one on this host; see layer_dedup.h. */
#include "exec/image/load/layer_dedup.h"

#include <errno.h>
#include <string.h>

#include "core/base/mem.h"
#include "exec/image/load/member_reader.h"
#include "exec/archive/tar_split.h"

#define PIECE 16384

struct twin {
	struct inflow *in;
	struct layer_stream *layer;
	/* What is read again from the layer, and then from piece. */
	uint64_t same;
	size_t at, len;
	int code; /* why the layer cannot be read again; 0: it can */
	struct err why;
	char piece[PIECE];
};

/* Returns whether the next bytes of the layer are those in t->piece. */
static bool
is_next(struct twin *t)
{
	char own[PIECE];
	size_t done = 0, len = 1;
	struct err ignored;

	while (done < t->len && len > 0) {
		if (layer_stream_read(t->layer, own, t->len - done, &len,
				      &ignored) < 0 ||
		    memcmp(own, t->piece + done, len) != 0)
			return false;
		done += len;
	}
	return done == t->len;
}

/* Returns whether the layer ends here, too. */
static bool
is_end(struct twin *t)
{
	struct err ignored;
	size_t len = 0;
	char byte;

	return layer_stream_read(t->layer, &byte, 1, &len, &ignored) == 0 &&
	       len == 0;
}

bool
twin_new(int images_dir, const char *hex, struct inflow *in, struct twin **ret)
{
	struct twin *t = mem_new(sizeof(*t));
	struct err e;

	*ret = t;
	t->in = in;
	if (layer_stream_open(images_dir, hex, &t->layer, &e) < 0)
		return false;
	for (;;) {
		/* A failure is repeated by the next read. */
		if (inflow_read(in, t->piece, PIECE, &t->len, &e) < 0)
			t->len = 0;
		else if (t->len == 0 && is_end(t))
			return true;
		else if (t->len > 0 && is_next(t)) {
			t->same += t->len;
			continue;
		}
		break;
	}
	layer_stream_close(t->layer);
	t->layer = NULL;
	if (t->same > 0)
		t->code =
			layer_stream_open(images_dir, hex, &t->layer, &t->why);
	return false;
}

void
twin_free(struct twin *t)
{
	if (t == NULL)
		return;
	layer_stream_close(t->layer);
	mem_free(t);
}

int
twin_read(void *twin, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	struct twin *t = twin;

	if (t->code < 0) {
		*e = t->why;
		return t->code;
	}
	if (t->same > 0) {
		int r = layer_stream_read(t->layer, p, min_u64(cap, t->same),
					  ret_len, e);

		t->same -= r == 0 ? *ret_len : 0;
		return r == 0 && *ret_len == 0
			       ? err_set(e, -EIO, "a layer was changed")
			       : r;
	}
	if (t->at == t->len)
		return inflow_read(t->in, p, cap, ret_len, e);
	*ret_len = min_u64(cap, t->len - t->at);
	memcpy(p, t->piece + t->at, *ret_len);
	t->at += *ret_len;
	return 0;
}
