/* image.c - gives a service the image that its tag means. The client has asked
 * one manager; only the leader has the whole spec and the latest tables. */
#include <string.h>
#include <errno.h>

#include "core/api/pins.h"
#include "core/api/rights/tags.h"
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/model/naming.h"
#include "core/codec/strings.h"

/* A node lists an image a moment after it has recorded the load. */
#define REPORT_NS (10 * NS_PER_S)

/*
 * Writes the fields that a client derives from the response to GET
 * /distribution. had is the digest of the deployed service, or NULL.
 *
 * An upload is identified by its ID, whichever digest the client has sent. But
 * a service keeps the digest that it has for the same image, because another
 * one would replace its tasks.
 */
static void
take_load(struct control *c, const struct load_record *l, const char *had,
	  struct task_spec *t)
{
	const char *sent = image_digest(t->container->image, NULL);
	const char *digest = load_has_digest(l, had) ? had : l->digest;
	struct arena *a = c->a;
	const struct platform only = {
		str_eq(l->architecture, "arm") ? "" : l->architecture, "linux"
	};
	struct image_ref ref;
	struct err ignored;

	if (str_eq(digest, sent) ||
	    image_ref_parse(l->name, a, &ref, &ignored) < 0)
		return;
	ref.digest = digest;
	t->container->image = image_ref_familiar(&ref, a, true);
	if (t->placement == NULL)
		t->placement = arena_alloc(a, sizeof(*t->placement));
	if (t->placement->platforms.count == 1)
		return;
	t->placement->platforms.v = arena_dup(a, &only, sizeof(only));
	t->placement->platforms.count = 1;
}

void
stack_take_load(struct control *c, struct service_spec *spec)
{
	const struct load_record *l =
		tags_meant(c->env, spec_image(spec), spec);

	if (l != NULL)
		take_load(c, l, image_digest(spec_image(spec), NULL),
			  &spec->task);
}

static bool
was_pulled(const struct controllers *m, const struct service_spec *spec,
	   const char *tag, struct arena *a)
{
	const char *image = spec_image(spec),
		   *digest = image_digest(image, NULL);

	return m != NULL && digest != NULL &&
	       str_eq(image_full_tag(image, a), tag) &&
	       image_gc_is_listed(m, digest) && !image_gc_is_loaded(m, digest);
}

/* After a hotfix, the team may push to its registry again. */
static void
warn_of_hidden(struct stack_work *w, const struct load_record *l,
	       const struct service *from)
{
	const struct controllers *m = w->c->env->controllers;

	if (from != NULL &&
	    (was_pulled(m, &from->spec, l->name, w->c->a) ||
	     was_pulled(m, from->previous_spec, l->name, w->c->a)))
		strings_add(&w->warnings, w->c->a,
			    arena_printf(
				    w->c->a,
				    "%s now refers to the image that %s "
				    "uploaded, not to the one in the registry, "
				    "until that user runs \"swarm image rm\" "
				    "or an admin runs \"swarm image pull\"",
				    l->name, str_or(l->user, "an admin")));
}

static int
follow_tag(struct stack_work *w, struct stack_service *x,
	   const struct service *from, struct err *e)
{
	const struct control_env *env = w->c->env;
	const char *image = spec_image(&x->spec),
		   *digest = image_digest(image, NULL);
	const struct load_record *l = tags_meant(env, image, &x->spec);
	const char *was = spec_image(from != NULL ? &from->spec : NULL);
	const struct load_record *ignored = tags_ignored(env, &x->spec, e);

	if (ignored != NULL && str_eq(ignored->user_id, w->c->r->user_id))
		return -EACCES;
	if (ignored != NULL)
		strings_add(&w->warnings, w->c->a, e->msg);
	if (l != NULL) {
		warn_of_hidden(w, l, from);
		take_load(w->c, l, image_digest(was, NULL), &x->spec.task);
		x->local_image =
			!load_has_digest(l, service_digest(from)) &&
			l->head.created_at + REPORT_NS < env->now.wall_ns;
		return 0;
	}
	if (digest != NULL ? tags_check_digest(env, &x->spec, digest, e) == 0
			   : ignored == NULL)
		return pins_check_unknown(env, from, image, x->tag_error, e);
	if (!str_eq(image_full_tag(was, w->c->a),
		    image_full_tag(image, w->c->a)))
		return -EACCES;
	x->spec.task.container->image = was;
	return 0;
}

/* An earlier load on a worker must not keep a new version from being deployed.
 */
static int
check_workers(struct stack_work *w, const struct stack_service *x,
	      const struct service *from, struct err *e)
{
	const char *image = spec_image(&x->spec);
	const struct image_pin *pin =
		from != NULL && str_eq(spec_image(&from->spec), image)
			? from->pin
			: NULL;
	const char *doubt = pins_doubt_of_workers(w->c, image, pin);

	if (doubt == NULL)
		return 0;
	if (x->follows_tag && w->habits->needs_current_tags &&
	    str_eq(image_digest(image, pin), service_digest(from)))
		return err_set(e, -EEXIST, "%s", doubt);
	strings_add(&w->warnings, w->c->a, doubt);
	return 0;
}

bool
stack_image(struct stack_work *w, struct stack_service *x,
	    const struct service *from)
{
	const struct controllers *m = w->c->env->controllers;
	const char *image;
	struct err e;
	const int r = (x->follows_tag ? follow_tag(w, x, from, &e) : 0)
			      ?: check_workers(w, x, from, &e);

	if (r < 0) {
		stack_problem(w, OBJECT_SERVICE, x->spec.name,
			      r == -EACCES ? 403 : 409, "%s", e.msg);
		return false;
	}
	image = spec_image(&x->spec);
	if (!x->local_image || m == NULL || !image_gc_is_nowhere(m, image))
		return true;
	image = arena_strndup(w->c->a, image, strcspn(image, "@"));
	stack_problem(
		w, OBJECT_SERVICE, x->spec.name, 404,
		"no node has the image %.200s: build it with \"swarm compose "
		"build\", or load it with \"docker save %.200s | "
		"swarm image load\"",
		image, image);
	return false;
}
