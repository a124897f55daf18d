/*
 * peer_pull.c - gets an image, or single layers, from other nodes of the
 * cluster. A layer comes as it was before it was compressed, and is checked by
 * its diff ID, which the image's configuration names. So no node is trusted.
 */
#include <errno.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "net/registry/peer_source.h"
#include "net/registry/pull_impl.h"

#define AGAIN_MS 500 /* until a new leader is asked */
#define AGAIN_MAX 20
#define WAIT_MAX_MS 10000
#define FAILURES_MAX 50 /* of nodes that are said to have the image */

static bool
is_final(int code)
{
	return code == -ECANCELED;
}

/* ---- images ---------------------------------------------------------- */

static struct strings
image_text(struct registry *r)
{
	struct strings texts = { 0 };

	strings_add(&texts, &r->a,
		    r->ref.digest != NULL
			    ? r->ref.digest
			    : arena_printf(&r->a, "%s/%s:%s", r->ref.domain,
					   r->ref.path, r->ref.tag));
	return texts;
}

/* All nodes that have the image have all of its layers. */
static void
give_all_layers(struct pull *p, const struct share_sources *from,
		uint32_t count)
{
	p->providers.keys.v = arena_array(&p->r->a, count, sizeof(*from));
	p->providers.keys.count = count;
	for (uint32_t i = 0; i < count; i++)
		/* Begins with another node for each layer. */
		for (uint32_t k = 0; k < from->addrs.count; k++)
			strings_add(&p->providers.keys.v[i].addrs, &p->r->a,
				    from->addrs.v[(i + k) % from->addrs.count]);
}

static int
try_nodes(struct pull *p, const struct share_sources *from, struct parts *ret,
	  struct err *e)
{
	int code = -ENOENT;

	for (uint32_t i = 0; code < 0 && i < from->addrs.count; i++) {
		const char *addr = from->addrs.v[i];

		*ret = (struct parts){ 0 };
		code = parts_read(peer_source_node(p->r->peers, addr), ret, e);
		if (is_final(code))
			return code;
		if (code < 0)
			peer_source_failed(p->r->peers, addr);
	}
	if (code == 0)
		give_all_layers(p, from, ret->m.layers.count);
	return code;
}

struct waiting {
	bool said;
	unsigned unanswered;
};

/* Waits before the next question. Returns 1 if the registry should be asked. */
static int
wait_for_others(struct pull *p, struct waiting *w,
		const struct share_answer *answer, struct err *e)
{
	const struct image_ref *ref = &p->r->ref;
	int64_t ms = answer->wait_ms;

	/* The leader asked this node to wait, and is gone. There will be a new
	 * one soon, and the nodes that wait must not all ask the registry. */
	if (answer->keys.count == 0 && w->said && w->unanswered++ < AGAIN_MAX)
		ms = AGAIN_MS;
	if (ms <= 0)
		return 1;
	if (!w->said)
		output_report(&p->out,
			      &(struct image_report){
				      .news = NEWS_WAITS,
				      .id = str_or(ref->digest, ref->tag) });
	w->said = true;
	return fetch_conn_pause(&p->r->dial,
				(int)min_u64((uint64_t)ms, WAIT_MAX_MS), e);
}

int
peer_pull_parts(struct pull *p, enum share_about about, struct parts *ret,
		struct err *e)
{
	struct registry *r = p->r;
	struct strings text = image_text(r);
	struct waiting w = { 0 };
	int code = 0;

	for (int failures = 0; r->peers != NULL && failures < FAILURES_MAX;) {
		struct share_answer answer;

		code = peer_source_ask(r->peers, p->out.report_fd, about, &text,
				       &answer, e);
		if (code < 0)
			return code;
		if (about == SHARE_IMAGE)
			p->keeper = arena_strdup(&r->a, answer.keeper);
		if (answer.keys.count == 1 &&
		    answer.keys.v[0].addrs.count > 0) {
			code = try_nodes(p, &answer.keys.v[0], ret, e);
			p->loaded = code == 0 && answer.loaded;
			if (code == 0 || is_final(code))
				return code;
			failures++;
			continue;
		}
		code = wait_for_others(p, &w, &answer, e);
		if (code != 0)
			return code;
	}
	return 1;
}

/* ---- layers ---------------------------------------------------------- */

/* A layer on its way, perhaps from several nodes. */
struct transfer {
	const char *diff_id, *shown; /* shown: its ID in progress lines */
	unsigned attempt;
	bool begun; /* size is known, and written */
	uint64_t size, done;
	struct sha256 sha;
	struct strings gave; /* nodes that sent a part */
};

static int
begin(struct pull *p, struct transfer *s, const struct http_head *h,
      struct err *e)
{
	uint64_t rest = s->size - s->done;

	if (!h->has_length || (s->begun && h->content_length != rest) ||
	    (s->done > 0 && h->status != 206))
		return err_set(e, -EBADMSG,
			       "the peer announced another length");
	if (s->begun)
		return 0;
	s->begun = true;
	s->size = h->content_length;
	/* The loader looks for its digest, and skips what has another one. */
	return output_file(&p->out,
			   arena_printf(&p->r->a, "layers/%s.%u",
					sha256_hex(s->diff_id), s->attempt),
			   s->size, e);
}

static int
take_piece(struct pull *p, struct transfer *s, const char *piece, size_t len,
	   struct err *e)
{
	if (len > s->size - s->done)
		return err_set(e, -EBADMSG,
			       "the peer sent more bytes than expected");
	sha256_put(&s->sha, piece, len);
	s->done += len;
	output_progress(&p->out, NEWS_DOWNLOADING, s->shown, s->done, s->size);
	return output_piece(&p->out, piece, len, e);
}

static int
read_from(struct pull *p, struct transfer *s, const char *addr, struct err *e)
{
	struct registry *node = peer_source_node(p->r->peers, addr);
	struct session_ask ask = {
		.what = "layer",
		.path = arena_printf(&p->r->a, "blobs/%s", s->diff_id),
		.from = s->done,
	};
	struct fetch *f;
	const char *piece;
	size_t len;
	int code = session_get(node, &ask, &f, e);

	if (code < 0)
		return code;
	code = begin(p, s, fetch_head(f), e);
	strings_add(&s->gave, &p->r->a, addr);
	while (code == 0 && (code = fetch_next(f, &piece, &len, e)) == 1)
		code = take_piece(p, s, piece, len, e);
	fetch_close(f);
	return code == 0 && s->done < s->size
		       ? err_set(e, -EPIPE,
				 "the peer ended the layer too early")
		       : code;
}

/* Pads a file that no source can complete with zeros. */
static int
fill(struct pull *p, const struct transfer *s, struct err *e)
{
	static const char zeros[4096];
	int code = 0;

	for (uint64_t at = s->done; code == 0 && at < s->size;) {
		size_t len = (size_t)min_u64(s->size - at, sizeof(zeros));

		code = output_piece(&p->out, zeros, len, e);
		at += len;
	}
	return code;
}

static struct strings
providers_of(struct pull *p, uint32_t i)
{
	return i < p->providers.keys.count ? p->providers.keys.v[i].addrs
					   : (struct strings){ 0 };
}

/* Asks for more nodes. */
static int
find_more(struct pull *p, const char *diff_id, struct strings *ret,
	  struct err *e)
{
	struct strings text = { 0 };
	struct share_answer answer;
	int code;

	strings_add(&text, &p->r->a, diff_id);
	code = peer_source_ask(p->r->peers, p->out.report_fd, SHARE_HOLDERS,
			       &text, &answer, e);
	*ret = answer.keys.count == 1 ? answer.keys.v[0].addrs
				      : (struct strings){ 0 };
	return code;
}

/* Reads the layer, as far as any node has it. Returns 1 if none is left. */
static int
read_stream(struct pull *p, struct transfer *s, struct strings from,
	    struct err *e)
{
	while (from.count > 0) {
		for (uint32_t i = 0; i < from.count; i++) {
			int code = read_from(p, s, from.v[i], e);

			if (code == 0 || is_final(code))
				return code;
			peer_source_failed(p->r->peers, from.v[i]);
		}
		if (find_more(p, s->diff_id, &from, e) < 0)
			return -ECANCELED;
	}
	return 1;
}

int
peer_pull_layer(struct pull *p, const struct parts *it, uint32_t i,
		struct err *e)
{
	const struct strings *ids = &it->image.rootfs.diff_ids;
	struct strings from = providers_of(p, i);
	unsigned attempts = 0;
	int code = 1;

	if (ids->count != it->m.layers.count || sha256_hex(ids->v[i]) == NULL)
		return 1;

	while (code == 1 && from.count > 0) {
		struct transfer s = { .diff_id = ids->v[i],
				      .shown = it->m.layers.v[i].digest,
				      .attempt = attempts++ };

		sha256_init(&s.sha);
		code = read_stream(p, &s, from, e);
		if (code == 1 && s.begun)
			code = fill(p, &s, e) < 0 ? -ECANCELED : 1;
		if (code == 0 &&
		    !str_eq(sha256_text(&s.sha, &p->r->a), s.diff_id))
			code = 1;
		if (s.begun && code >= 0 &&
		    output_file_end(&p->out, s.size, e) < 0)
			return -ECANCELED;
		if (code != 1)
			break;
		/* Of several nodes, all but the last are known as failed, and
		 * that one may be right: it is tried alone. */
		if (s.gave.count == 1)
			peer_source_failed(p->r->peers, s.gave.v[0]);
		if (find_more(p, s.diff_id, &from, e) < 0)
			return -ECANCELED;
	}
	if (code == 0)
		output_status(&p->out, it->m.layers.v[i].digest,
			      "Download complete");
	return code;
}

int
peer_pull_find_layers(struct pull *p, const struct parts *it, struct err *e)
{
	if (p->r->peers == NULL)
		return 0;
	return peer_source_ask(p->r->peers, p->out.report_fd, SHARE_HOLDERS,
			       &it->image.rootfs.diff_ids, &p->providers, e);
}
