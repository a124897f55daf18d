/* image_record.c - see image_record.h. */
#include "net/daemon/api/image_record.h"

#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/team/audit.h"
#include "core/model/team/user.h"
#include "core/protocol/image_report.h"
#include "core/state/state.h"
#include "net/daemon/api/api.h"
#include "net/daemon/image_load.h"
#include "exec/image/image.h"
#include "core/protocol/action.h"
#include "core/codec/strings.h"
#include "exec/os/random.h"

struct image_recording *
image_record_begin(struct daemon *d, const struct request *r)
{
	struct image_recording *x = mem_new(sizeof(*x));

	x->question.d = d;
	x->request_id = r->id;
	if (r->role == USER_DEPLOYER) {
		x->change.user_id = arena_strdup(&x->arena, r->user_id);
		x->user = arena_strdup(&x->arena, r->login);
	}
	return x;
}

void
image_record_free(struct image_recording *x)
{
	buf_fini(&x->body);
	arena_fini(&x->arena);
	mem_free(x);
}

static bool
is_recorded(const struct image_recording *x, const char *tag)
{
	const struct state *state = node_state(x->question.d->node);

	return state != NULL &&
	       state_all_named(state, OBJECT_LOAD, tag).count > 0;
}

void
image_record_name(struct image_recording *x, const char *image)
{
	struct images *im = x->question.d->images;
	struct arena *a = &x->arena;
	const char *tag = image_full_tag(image, a);
	struct load_record l;

	if (x->user != NULL && tag != NULL)
		image = user_image_name(x->user, tag, a);
	if ((x->user == NULL && tag == NULL) ||
	    !images_describe(im, image, a, &l))
		return;
	l.name = tag ?: l.digest;
	if (x->user != NULL || images_origin(im, image) == IMAGE_MADE)
		*array_push(&x->change.loaded, a) = l;
	else if (is_recorded(x, tag))
		strings_add(&x->change.pulled, a, tag);
}

struct strings
image_record_held(struct image_recording *x)
{
	const struct daemon *d = x->question.d;
	const struct state *state = node_state(d->node);
	struct arena *a = &x->arena;
	struct strings ret = { 0 };
	struct load_record here;

	if (state == NULL)
		return ret;
	state_each (struct load_record, l, state, OBJECT_LOAD)
		if (l->state == LOAD_CURRENT &&
		    images_describe(d->images, load_local_tag(l, a), a,
				    &here) &&
		    str_eq(here.digest, l->digest))
			*array_push(&ret, a) = arena_strdup(a, l->head.id);
	return ret;
}

/* error is NULL after a success. */
static void
answer(struct image_recording *x, int status, const char *error)
{
	struct daemon *d = x->question.d;

	if (x->audit != NULL)
		api_audit_end(d, x->audit,
			      error != NULL ? AUDIT_FAILED : AUDIT_DONE);
	if (x->status == 0 && error != NULL)
		api_progress(
			d, x->request_id,
			&(struct image_report){ NEWS_FAILED, .text = error });
	if (x->status == 0)
		http_stream_end(d->http, x->request_id);
	else if (error != NULL)
		api_refuse(d, x->request_id, status, "%s", error);
	else
		http_reply(d->http, x->request_id, x->status, HTTP_JSON,
			   x->body.p, x->body.len);
	image_record_free(x);
}

/* A tag without a record refers to the image on the manager that receives the
 * request. A record without its image makes a deployment fail with an
 * explanation. */
static bool
needs_leader(const struct image_recording *x)
{
	bool needs = x->user != NULL || x->change.pulled.count > 0;

	for (uint32_t i = 0; i < x->change.loaded.count; i++)
		needs |= is_recorded(x, x->change.loaded.v[i].name);
	return needs;
}

static void
on_answer(struct pending *p, const struct effect *f)
{
	struct image_recording *x =
		container_of(p, struct image_recording, question);
	const char *error = NULL;

	pending_remove(p);
	if (f->status != 200 && needs_leader(x))
		error = arena_printf(
			&x->arena, "%s%s",
			f->status == 409
				? ""
				: "the cluster still resolves the tag to its "
				  "previous image, so repeat this later: ",
			action_message((struct bytes){ (const uint8_t *)f->body,
						       f->body_len },
				       &x->arena));
	answer(x, f->status, error);
}

static void
on_gone(struct pending *p)
{
	struct image_recording *x =
		container_of(p, struct image_recording, question);

	if (x->audit != NULL)
		api_audit_end(p->d, x->audit, 0);
	image_record_free(x);
}

void
image_record_end(struct image_recording *x)
{
	static const struct pending_ops ops = { .answer = on_answer,
						.gone = on_gone };
	struct daemon *d = x->question.d;
	const struct load_change *c = &x->change;
	char key[REQUEST_BRIEF_KEY_SIZE];
	owned(buf_fini) struct buf body = { 0 };

	if (c->loaded.count + c->removed.count + c->pulled.count == 0 ||
	    node_state(d->node) == NULL) {
		answer(x, 200, NULL);
		return;
	}
	random_with(REQUEST_BRIEF_KEY, key, sizeof(key));
	model_json_write(&load_change_type, c, &body);
	image_question_add(d, &x->question, &ops);
	inbox_add(&d->inbox, EVENT_REQUEST,
		  .request = &(struct request){ .id = x->question.id,
						.op = OP_IMAGE_RECORD,
						.key = key,
						.target = "",
						.body = buf_cstr(&body),
						.body_len = body.len });
}
