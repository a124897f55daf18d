/* images.c - see images.h. */
#include "core/manager/system/images.h"

#include <string.h>

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/proxy/proxy.h"
#include "core/model/reason/old.h"

#define RETRY_NS (30 * NS_PER_S)
#define RETRY_MAX_NS (3600 * NS_PER_S)

struct image_pin *
system_wanted_pin(const struct state *s, const char *feature, struct arena *a)
{
	const struct cluster *c = state_cluster(s);
	const struct system_image x = system_image_of(c, feature);

	return x.next != NULL ? image_pin_copy(x.next, a)
			      : image_pin_read(&c->system_pins, x.tried, a);
}

static bool
has_wanted_pin(const struct state *s, const char *feature, const struct task *t)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct image_pin *wanted = system_wanted_pin(s, feature, &a);

	/* A task without a pin reports its own before it runs. */
	if (wanted != NULL && image_pin_of(t) == NULL)
		return t->running_at == 0;
	/* A loaded image is named by its ID, or by its manifest. */
	return image_pin_agrees(image_pin_of(t), wanted) ||
	       (wanted != NULL && str_eq(t->status.image_id, wanted->digest));
}

/* The first tasks may differ in their pins, and stay until an update. */
bool
system_is_outdated(const struct state *s, const char *feature,
		   const struct task *t)
{
	const struct system_image x =
		system_image_of(state_cluster(s), feature);

	return !str_eq(t->spec.container->image, x.tried) ||
	       (x.checked_at != 0 && !has_wanted_pin(s, feature, t));
}

void
system_confirm(struct plan *p, const char *feature, const struct task *t,
	       const char *version)
{
	const struct cluster *c = state_cluster(p->m->state);
	const struct system_image was = system_image_of(c, feature);
	const struct image_pin *pin = image_pin_of(t);
	const char *digest = pin != NULL ? pin->digest : NULL;
	struct system_image *x;
	struct cluster *to;
	struct arena *a;

	if (!str_eq(t->spec.container->image, was.tried) ||
	    !has_wanted_pin(p->m->state, feature, t))
		return;
	if (was.next == NULL && str_eq(was.image, was.tried) &&
	    str_eq(str_or(was.digest, ""), str_or(digest, "")) &&
	    (!str_empty(was.version) || str_empty(version)) &&
	    (pin == NULL ||
	     image_pin_read(&c->system_pins, was.tried, &p->arena) != NULL))
		return;
	to = edits_change(&p->edits, c);
	a = object_arena(to);
	if (pin != NULL)
		to->system_pins =
			image_pin_write(&to->system_pins, was.tried, pin, a);
	x = system_image_edit(to, feature);
	x->image = x->tried;
	x->digest = arena_strdup(a, digest);
	x->version = arena_strdup(a, version);
	x->built_at = t->status.image_built_at;
	x->next = NULL;
}

/* A pause that begins in the future was stored by a wrong clock. */
bool
system_may_try(struct plan *p, const char *feature)
{
	const struct system_image x =
		system_image_of(state_cluster(p->m->state), feature);

	if (p->now.wall_ns >= x.retry_at || p->now.wall_ns < x.paused_at)
		return true;
	plan_wake_at(p, x.retry_at);
	return false;
}

void
system_pass(struct plan *p, const char *feature)
{
	const struct cluster *c = state_cluster(p->m->state);
	struct system_image *x;

	if (str_empty(system_image_of(c, feature).failure))
		return;
	x = system_image_edit(edits_change(&p->edits, c), feature);
	x->failure = NULL;
	x->failed_at = x->retry_at = 0;
}

/* HAProxy's last line only says that there were errors. */
static const char *
line_of(const struct strings *lines)
{
	for (uint32_t i = 0; i < lines->count; i++)
		if (str_starts(lines->v[i], "[ALERT]"))
			return lines->v[i];
	return lines->count > 0 ? lines->v[lines->count - 1] : "";
}

static const char *
failure_of(const struct task *t, struct arena *a)
{
	const char *line = line_of(&t->status.last_lines);

	if (!task_state_ended(t->status.state) && t->status.proxy != NULL)
		return str_or(t->status.proxy->failure,
			      "it is not serving requests");
	return arena_printf(a, "%s%s%.300s",
			    str_or(t->status.err, "it has exited"),
			    *line != '\0' ? OUTPUT_FOLLOWS : "", line);
}

/* A trial that exits after it has served may drop requests, so the pause before
 * the next trial grows. It at most doubles, because the time since the first
 * failure may include an outage of the cluster. */
static int64_t
pause_after(const struct task *t, const struct system_image *x, int64_t now_ns)
{
	const int64_t last_ns = x->retry_at - x->paused_at;
	int64_t failing_ns = now_ns - x->failed_at;

	if (failing_ns / 2 > last_ns)
		failing_ns = 2 * (last_ns > 0 ? last_ns : 0);
	if (t->status.proxy == NULL || !t->status.proxy->serves ||
	    failing_ns < RETRY_NS)
		return RETRY_NS;
	return failing_ns < RETRY_MAX_NS ? failing_ns : RETRY_MAX_NS;
}

void
system_fail(struct plan *p, const char *feature, const struct task *t)
{
	const struct state *s = p->m->state;
	const struct node_object *n = state_get(s, OBJECT_NODE, t->node_id);
	struct cluster *to = edits_change(&p->edits, state_cluster(s));
	struct system_image *x = system_image_edit(to, feature);

	x->failure = arena_printf(object_arena(to),
				  "the new image does not work on %s: %s",
				  n != NULL ? node_name(n) : t->node_id,
				  failure_of(t, &p->arena));
	if (x->failed_at == 0)
		x->failed_at = p->now.wall_ns;
	x->retry_at =
		x->next != NULL
			? 0
			: p->now.wall_ns + pause_after(t, x, p->now.wall_ns);
	x->paused_at = p->now.wall_ns;
	x->next = NULL;
}
