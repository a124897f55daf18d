/* images.c - requests that the image store answers: immediately, except that a
 * prune first asks the leader which images the cluster needs. */
#include <string.h>

#include "core/agent/spare_images.h"
#include "core/base/mem.h"
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/protocol/sharing.h"
#include "core/model/disk_space.h"
#include "exec/host/host.h"
#include "exec/image/answer.h"
#include "net/daemon/api/api.h"
#include "net/daemon/api/event_emit.h"
#include "net/daemon/api/pending.h"
#include "net/daemon/image_load.h"
#include "net/daemon/local_images.h"
#include "net/daemon/api/image_record.h"
#include "core/state/state.h"
#include "core/model/team/user.h"

#define UNASKED                                                                \
	",\"Warnings\":[\"uploaded images were kept, because the leader did "  \
	"not report which of them services need; \\\"swarm image rm\\\" "      \
	"removes one\"]}\n"

/* A prune that waits for the leader. */
struct prune {
	struct pending question;
	struct arena arena;
	struct request request;
};

/* Records the tag that a request has created, or the tags that it has
 * removed. */
static void
note_tags(struct image_recording *x, const struct request *r,
	  const struct strings *held)
{
	const struct strings left = image_record_held(x);
	const char *tag = str_or(r->params.tag, "");

	if (r->op == OP_IMAGE_TAG)
		image_record_name(x,
				  arena_printf(&x->arena, "%s%s%s",
					       str_or(r->params.repo, ""),
					       *tag != '\0' ? ":" : "", tag));
	for (uint32_t i = 0; r->op != OP_IMAGE_TAG && i < held->count; i++)
		if (!strings_has(&left, held->v[i]))
			*array_push(&x->change.removed, &x->arena) = held->v[i];
}

/* needed has the images that must stay besides those of this node's tasks. The
 * result is for image_record_end(). */
static struct image_recording *
answer(struct daemon *d, const struct request *r, const struct strings *needed)
{
	const bool changes = op_row(r->op)->changes == OP_CHANGES_HOST;
	struct image_recording *x = image_record_begin(d, r);
	struct strings used = { 0 }, held = { 0 };

	node_images_used(d->node, &x->arena, &used);
	for (uint32_t i = 0; i < needed->count; i++)
		strings_add(&used, &x->arena, needed->v[i]);
	if (changes)
		held = image_record_held(x);
	x->status = images_answer(d->images, r, &used, &x->body);
	if (changes)
		local_images_report(d);
	if (changes && x->status < 300)
		note_tags(x, r, &held);
	if (r->op == OP_IMAGE_TAG && x->status == 201)
		event_emit_tag(d, r);
	return x;
}

static void
prune_free(struct pending *p)
{
	struct prune *x = container_of(p, struct prune, question);

	pending_remove(p);
	arena_fini(&x->arena);
	mem_free(x);
}

static void
add_kept(struct daemon *d, const struct share_answer *leader, struct arena *a,
	 struct strings *ids)
{
	struct spare_rule rule = { .needed = leader->needed };
	struct strings used = { 0 };
	struct disk_space disk;

	if (host_disk_space(images_path(d->images), &disk)) {
		rule.expendable = leader->expendable;
		rule.headroom_bytes = disk_headroom(&disk);
	}
	node_images_used(d->node, a, &used);
	rule.in_use = images_ids(d->images, &used, a);
	images_add_kept(d->images, &rule, &leader->scarce, a, ids);
}

static void
prune_now(struct pending *p, const struct effect *f)
{
	struct prune *x = container_of(p, struct prune, question);
	struct strings needed = { 0 };
	struct share_answer leader;
	struct err ignored;
	bool known = f->status == 200 &&
		     model_json_read(&share_answer_type, f->body, f->body_len,
				     &x->arena, &leader, &ignored) == 0;
	struct image_recording *done;

	if (known)
		add_kept(p->d, &leader, &x->arena, &needed);
	else
		(void)images_add_loaded(p->d->images, NULL, &x->arena, &needed);
	if (x->request.op == OP_SYSTEM_DF) {
		api_measure_disk(p->d, &x->request, &needed);
		prune_free(p);
		return;
	}
	done = answer(p->d, &x->request, &needed);
	if (done->status == 200 && !known && needed.count > 0) {
		done->body.len -= strlen("}\n");
		buf_puts(&done->body, UNASKED);
	}
	image_record_end(done);
	prune_free(p);
}

/* Returns whether image is an uploaded image, and ref is its name or its ID. */
static bool
is_meant(struct images *im, const char *ref, const char *image, struct arena *a)
{
	struct strings ids = { 0 };
	uint64_t key, named;
	const struct bytes keys = { (const uint8_t *)&key, sizeof(key) };

	if (!image_ref_key(image, &key) ||
	    images_add_loaded(im, &keys, a, &ids) == 0)
		return false;
	return (image_ref_key(ref, &named) && named == key) ||
	       str_starts(ids.v[0],
			  str_starts(ref, "sha256:")
				  ? ref
				  : arena_printf(a, "sha256:%s", ref));
}

static int
refuse(const struct kv *need, struct arena *a, struct buf *body)
{
	struct json w = { .out = body };

	json_open(&w, '{');
	json_key(&w, "message");
	json_str(&w,
		 arena_printf(a,
			      "conflict: unable to remove %s (must force) - %s "
			      "needs it, and it is not in any registry",
			      need->key, need->value));
	json_close(&w, '}');
	buf_putc(body, '\n');
	return 409;
}

static void
remove_now(struct pending *p, const struct effect *f)
{
	struct prune *x = container_of(p, struct prune, question);
	owned(buf_fini) struct buf body = { 0 };
	struct share_answer leader = { 0 };
	struct err ignored;
	int status = 0;

	if (f->status == 200) /* a failure leaves it empty */
		(void)model_json_read(&share_answer_type, f->body, f->body_len,
				      &x->arena, &leader, &ignored);
	for (uint32_t i = 0; i < leader.features.count && status == 0; i++)
		if (is_meant(p->d->images, x->request.target,
			     leader.features.v[i].key, &x->arena))
			status =
				refuse(&leader.features.v[i], &x->arena, &body);
	if (status == 0)
		image_record_end(
			answer(p->d, &x->request, &(struct strings){ 0 }));
	else
		http_reply(p->d->http, x->request.id, status, HTTP_JSON, body.p,
			   body.len);
	prune_free(p);
}

static void
ask_leader(struct daemon *d, const struct request *r)
{
	static const struct pending_ops all = { .gone = prune_free,
						.answer = prune_now };
	static const struct pending_ops one = { .gone = prune_free,
						.answer = remove_now };
	struct prune *x = mem_new(sizeof(*x));

	request_copy(r, &x->arena, &x->request);
	image_question_add(d, &x->question,
			   r->op == OP_IMAGE_REMOVE ? &one : &all);
	image_question_ask(d, x->question.id,
			   &(struct share_ask){ .about = SHARE_NEEDED });
}

/* A deployer removes only the record; the leader has the nodes do the rest. */
static void
remove_own(struct daemon *d, const struct request *r)
{
	struct image_recording *x = image_record_begin(d, r);
	struct arena *a = &x->arena;
	const char *tag = str_or(image_full_tag(r->target, a), r->target);
	struct json w = { .out = &x->body };

	json_open(&w, '[');
	state_each (struct load_record, l, node_state(d->node), OBJECT_LOAD) {
		const bool has_tag = str_eq(l->name, tag) ||
				     str_eq(load_local_tag(l, a), tag);
		const bool has_id = strlen(r->target) >= PULL_ID_LEN &&
				    strstr(l->digest, r->target) != NULL;

		if (!str_eq(l->user_id, r->user_id) ||
		    l->state == LOAD_REMOVED || !(has_id || has_tag))
			continue;
		strings_add(&x->change.removed, a, l->head.id);
		json_open(&w, '{');
		json_put_str(&w, "Untagged",
			     arena_printf(a, "%s@%s", l->name, l->digest));
		json_close(&w, '}');
	}
	json_close(&w, ']');
	x->status = x->change.removed.count > 0 ? 200 : 403;
	if (x->status != 200) {
		buf_clear(&x->body);
		http_put_message(
			&x->body,
			arena_printf(
				a,
				"%s is a deployer, and may remove only images "
				"that they uploaded: see \"swarm image ls\"",
				r->login));
	}
	image_record_end(x);
}

void
api_images(struct daemon *d, const struct request *r)
{
	struct err e;

	if (r->op == OP_IMAGE_REMOVE && r->role == USER_DEPLOYER)
		remove_own(d, r);
	else if (r->op == OP_IMAGE_TAG &&
		 api_check_tag(d, r, r->target, &e) < 0)
		api_refuse(d, r->id, 409, "%s", e.msg);
	else if (node_id(d->node) != NULL &&
		 (r->op == OP_IMAGE_PRUNE ||
		  (r->op == OP_IMAGE_REMOVE && !r->params.force)))
		ask_leader(d, r);
	else
		image_record_end(answer(d, r, &(struct strings){ 0 }));
}

/* With "usage", the answer says what a prune would free. */
void
api_disk_usage(struct daemon *d, const struct request *r)
{
	if (r->params.usage && node_id(d->node) != NULL)
		ask_leader(d, r);
	else
		api_measure_disk(d, r, &(struct strings){ 0 });
}
