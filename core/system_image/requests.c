/* requests.c - the list of the images of system tasks, their update, and the
 * problem of one that fails. */
#include "core/api/control_impl.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/manager/system/images.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/proxy/proxy.h"
#include "core/system_image/system_images.h"

struct image_row {
	const char *name, *image, *digest, *version;
	int64_t built_at, checked_at;
	const char *state, *reason;
};

/* clang-format off */
#define THIS struct image_row
LOCAL_TYPE(image_row, "SystemImageRow",
	STRING(name, "Name", 1, 0),
	STRING(image, "Image", 2, 0),
	STRING(digest, "Digest", 3, OMIT),
	STRING(version, "Version", 4, OMIT),
	TIME(built_at, "BuiltAt", 5, OMIT),
	TIME(checked_at, "CheckedAt", 6, OMIT),
	STRING(state, "State", 7, 0),
	STRING(reason, "Reason", 8, OMIT));
#undef THIS
/* clang-format on */

/* A node of each kind, or NULL. */
struct survey {
	const struct node_object *outdated, *starting, *failing, *away;
};

static struct survey
survey_of(const struct state *s)
{
	struct survey v = { 0 };

	state_each (struct node_object, n, s, OBJECT_NODE) {
		const struct task *t = proxy_task_on(s, n->head.id);
		const struct proxy_status *status = proxy_status_of(t);

		if (t == NULL || t->desired_state == TASK_REMOVE)
			continue;
		if (n->status.state != NODE_READY ||
		    proxy_is_closed(s, n->head.id))
			v.away = proxy_is_outdated(s, t) ? n : v.away;
		else if (proxy_is_outdated(s, t))
			v.outdated = v.outdated != NULL ? v.outdated : n;
		else if (task_state_ended(t->status.state) ||
			 (status != NULL && !str_empty(status->failure)))
			v.failing = n;
		else if (status == NULL || !status->serves)
			v.starting = n;
	}
	return v;
}

static void
judge(const struct control *c, const struct system_image *x,
      struct image_row *row)
{
	const struct survey v = str_eq(x->feature, SYSTEM_IMAGE_PROXY)
					? survey_of(c->env->state)
					: (struct survey){ 0 };
	const struct node_object *awaited =
		v.outdated != NULL ? v.outdated : v.starting;

	row->state = "failed";
	if (!str_empty(x->failure) && (x->retry_at == 0 || v.outdated != NULL))
		row->reason = x->failure;
	else if (v.failing != NULL)
		row->reason = arena_printf(c->a,
					   "the proxy on %s does not work: see "
					   "\"swarm problems\"",
					   node_name(v.failing));
	if (row->reason != NULL)
		return;
	row->state = awaited != NULL || x->next != NULL ? "updating" : "ready";
	if (awaited != NULL)
		row->reason = arena_printf(c->a, "waiting for %s",
					   node_name(awaited));
	else if (v.away != NULL)
		row->reason = arena_printf(
			c->a, "%s will be updated when it comes back",
			node_name(v.away));
}

static struct image_row
row_of(const struct control *c, const char *feature)
{
	const struct cluster *cluster = state_cluster(c->env->state);
	const struct system_image x = system_image_of(cluster, feature);
	const bool is_used = system_image_is_used(cluster, feature);
	struct image_row row = { feature, x.tried, .state = "unused" };

	if (is_used && str_eq(x.image, x.tried))
		row = (struct image_row){ feature, x.image, x.digest, x.version,
					  .built_at = x.built_at };
	if (is_used) {
		row.checked_at = x.checked_at;
		judge(c, &x, &row);
	}
	return row;
}

static void
control_image_list(struct control *c)
{
	static const char *const features[] = { SYSTEM_IMAGE_PROXY,
						SYSTEM_IMAGE_BACKUP };
	static const char *const allowed[] = { "name", "state", NULL };
	struct control_list l;
	struct filters f;

	if (!control_filters(c, allowed, &f))
		return;
	control_list_begin(c, (struct object_span){ 0 }, &l);
	for (size_t i = 0; i < ARRAY_LEN(features); i++) {
		const struct image_row row = row_of(c, features[i]);

		if (control_filter_prefix(&f, "name", row.name) &&
		    control_filter_prefix(&f, "state", row.state))
			control_list_put(&l, &image_row_type, &row);
	}
	control_list_end(&l);
}

/* Without a pin, the feature's first task resolves the tag. */
static void
store(struct control *c, const char *feature, const struct image_pin *pin)
{
	const struct cluster *from = state_cluster(c->env->state);
	struct cluster *to = object_clone(from);
	struct system_image *x = system_image_edit(to, feature);
	const struct image_pin *has =
		image_pin_read(&from->system_pins, x->tried, c->a);

	x->next = has != NULL && image_pin_agrees(has, pin)
			  ? NULL
			  : image_pin_copy(pin, object_arena(to));
	if (pin == NULL)
		to->system_pins = image_pin_forget(&to->system_pins, x->tried,
						   object_arena(to));
	x->checked_at = c->env->now.wall_ns;
	x->failure = NULL;
	x->failed_at = x->retry_at = 0;
	tx_put(&c->ret->tx, to, from->head.version.index);
	control_propose(c, 200, "");
}

static void
control_image_update(struct control *c)
{
	const struct cluster *cluster = state_cluster(c->env->state);
	const char *feature = c->r->target;
	const char *image = system_image_name(cluster, feature);
	const struct image_pin *pin =
		image != NULL ? image_pin_read(&c->r->params.pins, image, c->a)
			      : NULL;

	if (image == NULL)
		control_error(
			c->ret, 404,
			"there is no system image %.100s: use proxy or backup",
			feature);
	else if (pin == NULL && system_image_is_used(cluster, feature) &&
		 image_pin_is_wanted(image))
		control_error(c->ret, 502,
			      "cannot resolve the current version of %s: %s; "
			      "try again, or load the image on this manager",
			      image,
			      str_or(c->r->params.pin_failure,
				     "its registry was not contacted"));
	else
		store(c, feature, pin);
}

static bool
find_image_failing(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct system_image x =
		system_image_of(object, SYSTEM_IMAGE_PROXY);

	if (str_empty(x.failure) || survey_of(s->env->state).outdated == NULL)
		return false;
	ret->since = x.failed_at;
	ret->cause = arena_printf(s->a, "%s: %s", x.tried, x.failure);
	ret->remedy = "choose an image that works: swarm update --proxy-image "
		      "IMAGE; or try again: swarm system-image update proxy";
	return true;
}

const struct control_handler system_image_handlers[] = {
	{ OP_SYSTEM_IMAGE_LIST, control_image_list },
	{ OP_SYSTEM_IMAGE_UPDATE, control_image_update },
	{ 0 },
};

const struct finder system_image_problems[] = {
	{ 475, "proxy-not-updated", OBJECT_CLUSTER, find_image_failing },
	{ 0 },
};
