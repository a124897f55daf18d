/* given_up.c - a host without room gives up the images of old revisions. A
 * rollback to such a revision would replace tasks that work with tasks that
 * cannot start. */
#include <string.h>

#include "core/base/str.h"
#include "core/images/images_impl.h"
#include "core/manager/scheduler/image_gc.h"

static bool
is_upload(const struct state *state, const char *digest)
{
	state_each (struct load_record, l, state, OBJECT_LOAD)
		if (load_has_digest(l, digest))
			return true;
	return false;
}

/* An automatic rollback returns to such a version, and must not be refused. */
static bool
is_recent(const struct service *s, const char *digest)
{
	return s != NULL &&
	       (str_eq(digest, service_digest(s)) ||
		str_eq(digest, image_digest(spec_image(s->previous_spec),
					    s->previous_pin)) ||
		(s->fallback != NULL &&
		 str_eq(digest, image_digest(spec_image(&s->fallback->spec),
					     s->fallback->pin))));
}

void
image_given_up_check(struct control *c)
{
	const struct controllers *m = c->env->controllers;
	const struct tx *tx = &c->ret->tx;

	for (size_t i = 0; m != NULL && i < tx->count; i++) {
		const struct service *to = tx->ops[i].object;
		const char *digest, *image;

		if (tx->ops[i].type != OBJECT_SERVICE || to == NULL)
			continue;
		digest = service_digest(to);
		image = spec_image(&to->spec);
		if (!is_upload(m->state, digest) ||
		    !image_gc_is_nowhere(m, digest) ||
		    is_recent(state_get(m->state, OBJECT_SERVICE, to->head.id),
			      digest))
			continue;
		control_error(c->ret, 409,
			      "cannot roll back %s, because no host still has "
			      "that version of the uploaded image %.*s (ID "
			      "%.19s): upload it again with \"swarm image "
			      "load\", or choose a later revision",
			      to->spec.name, (int)strcspn(image, "@"), image,
			      digest);
		return;
	}
}
