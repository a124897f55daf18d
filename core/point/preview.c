/*
 * preview.c - a preview is a stack on a copy of another stack's data. Its
 * services have LABEL_PREVIEW, and every later specification of them is checked
 * again, whichever client sends it.
 */
#include <errno.h>
#include <string.h>

#include "core/api/stack/stack.h"
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/dependents.h"
#include "core/manager/homes/stay.h"
#include "core/model/backup_policy.h"
#include "core/model/drill.h"
#include "core/model/stack/hostname.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/model/settings.h"
#include "core/point/points.h"
#include "core/protocol/volume/protection.h"
#include "core/api/rights/rights.h"

static const char *
source_asked(const struct control *c)
{
	const char *text = c->r->params.data_from; /* STACK, or STACK@POINT */

	return str_empty(text) ? NULL
			       : arena_strndup(c->a, text, strcspn(text, "@"));
}

/* ---- its services -------------------------------------------------------- */

static struct kvs
without(struct kvs labels, const char *prefix, struct arena *a)
{
	struct kvs ret = { 0 };

	for (uint32_t i = 0; i < labels.count; i++)
		if (!str_starts(labels.v[i].key, prefix))
			ret = kvs_with(&ret, a, labels.v[i].key,
				       labels.v[i].value);
	return ret;
}

void
preview_unprotect(struct service_spec *spec, struct arena *a)
{
	const struct container_spec *c = spec->task.container;
	const bool is_global = mode_is_per_node(mode_of(spec));

	spec->labels =
		without(without(spec->labels, LABEL_BACKUP, a), LABEL_POINT, a);
	if (!is_global)
		spec->labels = kvs_with(&spec->labels, a, LABEL_BACKUP, "off");
	spec->labels = kvs_with(&spec->labels, a, LABEL_DRILL, "off");
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = &c->mounts.v[i];
		struct volume_options *o = m->volume;
		const char *pause =
			o != NULL ? kvs_get(&o->labels, LABEL_MAX_PAUSE) : NULL;

		if (o == NULL)
			continue;
		o->labels = protection_remove(&o->labels, a);
		if (pause != NULL)
			o->labels =
				kvs_with(&o->labels, a, LABEL_MAX_PAUSE, pause);
		if (is_global && !m->read_only && !str_empty(m->source))
			o->labels =
				kvs_with(&o->labels, a, LABEL_BACKUP, "off");
	}
}

static bool
names_volume(const struct service *s, const char *name)
{
	const struct container_spec *c = s->spec.task.container;

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].source, name))
			return true;
	return false;
}

/* Returns a service of another stack that mounts the volume, or NULL. */
static const char *
other_user(const struct state *s, const char *name, const char *stack)
{
	const struct object_span all = state_all_named(s, OBJECT_VOLUME, name);

	state_each (struct service, x, s, OBJECT_SERVICE)
		if (!str_eq(stack_of(&x->head), stack) && names_volume(x, name))
			return x->spec.name;
	for (size_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		for (uint32_t k = 0; k < o->claims.count; k++) {
			const struct object *user = state_named(
				s, OBJECT_SERVICE, o->claims.v[k].service);

			if (user != NULL && !str_eq(stack_of(user), stack))
				return o->claims.v[k].service;
		}
	}
	return NULL;
}

static int
check_mount(const struct control *c, const struct mount *m, const char *stack,
	    struct err *e)
{
	const char *source = str_or(m->source, "");

	if (m->type == MOUNT_BIND && str_ends(source, ".sock"))
		return err_set(e, -EINVAL,
			       "a preview cannot mount the socket %s: remove "
			       "that mount",
			       source);
	if (m->read_only || m->type == MOUNT_TMPFS)
		return 0;
	if (m->type == MOUNT_BIND)
		return err_set(e, -EINVAL,
			       "a preview cannot write to %s, which the "
			       "original stack may be using: mount a volume at "
			       "%s, and the data is copied into it",
			       source, m->target);
	if (m->volume != NULL && m->volume->driver != NULL &&
	    m->volume->driver->options.count > 0)
		return err_set(
			e, -EINVAL,
			"a preview cannot write to volume %s, whose driver "
			"options mount external storage: remove the options",
			source);
	if (*source != '\0' && !str_starts(source, "{{.Service.Name}}") &&
	    (!str_starts(source, arena_printf(c->a, "%s_", stack)) ||
	     other_user(c->env->state, source, stack) != NULL))
		return err_set(
			e, -EINVAL,
			"a preview cannot write to volume %s, which is not its "
			"own: remove its fixed name or \"external\"",
			source);
	return 0;
}

static int
check_networks(const struct state *s, const struct task_spec *t,
	       const char *stack, struct err *e)
{
	for (uint32_t i = 0; i < t->networks.count; i++) {
		const struct network_attachment_config *at = &t->networks.v[i];
		const char *target = str_or(at->target, "");
		const struct network *n =
			state_get(s, OBJECT_NETWORK, target)
				?: state_named(s, OBJECT_NETWORK, target);
		const bool follows_stranger =
			!str_empty(at->service) &&
			(!str_starts(at->service, stack) ||
			 at->service[strlen(stack)] != '_');

		if (follows_stranger ||
		    (n != NULL && !str_eq(stack_of(&n->head), stack) &&
		     !str_eq(n->driver, "null") &&
		     !str_eq(n->driver, "bridge")))
			return err_set(e, -EINVAL,
				       "a preview cannot join the network of "
				       "%s, which is not its own: the original "
				       "stack may be using it",
				       follows_stranger ? at->service
							: n->name);
	}
	return 0;
}

/* Traefik and Caddy would share the source's visitors among both. */
static int
check_sites(const struct kvs *labels, const struct kvs *twins, struct err *e)
{
	for (uint32_t i = 0; i < labels->count; i++) {
		const struct kv *x = &labels->v[i];
		const bool names_site =
			str_starts(x->key, "traefik.")
				? str_ends(x->key, ".rule")
				: str_starts(x->key, "caddy") &&
					  strchr(x->key, '.') == NULL;

		if (names_site && !str_empty(x->value) &&
		    str_eq(kvs_get(twins, x->key), x->value))
			return err_set(
				e, -EINVAL,
				"a preview cannot have the label %.100s of the "
				"original stack, because it would receive that "
				"stack's traffic: use another host name",
				x->key);
	}
	return 0;
}

static int
check_names(const struct control *c, const struct service_spec *spec,
	    const char *source, struct err *e)
{
	const struct service *twin = state_named(
		c->env->state, OBJECT_SERVICE,
		data_rename(str_or(spec->name, ""),
			    kvs_get(&spec->labels, STACK_LABEL), source, c->a));

	if (twin == NULL || !str_eq(stack_of(&twin->head), source))
		return 0;
	return check_sites(&spec->labels, &twin->spec.labels, e)
		       ?: check_sites(&spec->task.container->labels,
				      &twin->spec.task.container->labels, e);
}

/* A later deployment keeps the expiry period, unless it specifies another
 * one. */
static void
note_expiry(const struct control *c, struct service_spec *spec,
	    const char *stack)
{
	const char *span =
		str_or(c->r->params.expires,
		       kvs_get(&spec->labels, LABEL_PREVIEW_EXPIRES));

	span = span ?: data_settings(c->env->state, stack).preview_expires;
	if (span != NULL)
		spec->labels =
			kvs_with(&spec->labels, c->a, LABEL_PREVIEW_EXPIRES,
				 str_eq(span, "never") ? NULL : span);
}

static int
check_apart(const struct control *c, const struct service_spec *spec,
	    const char *stack, struct err *e)
{
	const struct container_spec *box = spec->task.container;
	const struct host_config *h = host_config_of(box);

	if (h->privileged || namespace_is_hosts(h->pid) ||
	    h->devices.count > 0 || h->device_rules.count > 0)
		return err_set(e, -EINVAL,
			       "a preview cannot use privileges, devices or "
			       "processes of its host: remove those settings");
	for (uint32_t i = 0; i < box->mounts.count; i++)
		if (check_mount(c, &box->mounts.v[i], stack, e) < 0)
			return -EINVAL;
	return check_networks(c->env->state, &spec->task, stack, e);
}

int
preview_complete(struct control *c, struct service_spec *spec, struct err *e)
{
	const char *stack = kvs_get(&spec->labels, STACK_LABEL);
	const char *source = source_asked(c);

	if (str_empty(stack) || spec->task.container == NULL)
		return 0;
	/* The points of a removed stack stay. */
	if (source != NULL && str_eq(source, c->r->params.data_from) &&
	    !controllers_has_stack(c->env->state, source))
		return err_set(e, -EINVAL, "there is no stack %.80s to copy",
			       source);
	if (source == NULL)
		source = data_settings(c->env->state, stack).preview_of;
	if (source == NULL && c->r->params.expires != NULL)
		return err_set(e, -EINVAL,
			       "only a preview can expire: omit --expires, or "
			       "add --data-from");
	if (source == NULL)
		return 0;
	preview_unprotect(spec, c->a);
	note_expiry(c, spec, stack);
	spec->labels = kvs_with(&spec->labels, c->a, LABEL_PREVIEW, source);
	if (kvs_get(&spec->labels, LABEL_SCHEDULE) != NULL)
		spec->labels = kvs_with(&spec->labels, c->a,
					LABEL_SCHEDULE_PAUSED, "true");
	return check_apart(c, spec, stack, e)
		       ?: check_names(c, spec, source, e);
}

/* ---- its data ------------------------------------------------------------ */

struct copying {
	struct control *c;
	struct stack_answer *said;
	struct homes_view v;
	const char *source, *stack;
	struct fill *f;
};

static void
warn(struct copying *w, const char *text)
{
	strings_add(&w->said->warnings, w->c->a, arena_strdup(w->c->a, text));
}

/* Returns the preview's service as the request leaves it, or NULL. */
static const struct service *
twin_of(const struct copying *w, const char *service)
{
	const char *name = data_rename(service, w->source, w->stack, w->c->a);
	const struct tx *tx = &w->c->ret->tx;

	for (size_t i = 0; i < tx->count; i++) {
		const struct service *s = tx->ops[i].object;

		if (s != NULL && tx->ops[i].type == OBJECT_SERVICE &&
		    str_eq(s->spec.name, name))
			return s;
	}
	return state_named(w->c->env->state, OBJECT_SERVICE, name);
}

/* Only a node would know the image's unnamed volumes, and too late. */
static void
note_unnamed(const struct service *twin, const struct snapshot_use *use)
{
	struct service *s =
		(struct service *)twin; /* it is not committed yet */

	if (!str_empty(use->unnamed_of) && s->head.made == 0 &&
	    !strings_has(&s->unnamed, use->target))
		strings_add(&s->unnamed, object_arena(s),
			    arena_strdup(object_arena(s), use->target));
}

/* The copy may be stored under the host name of its source. */
static void
note_hostname(const struct copying *w, const struct service *twin,
	      const struct snapshot_use *use)
{
	const struct service *from =
		state_named(w->v.state, OBJECT_SERVICE, use->service);
	const char *key = hostname_key(use->slot ?: 1, NULL, w->c->a);
	struct service *s =
		(struct service *)twin; /* it is not committed yet */

	if (from != NULL && s->head.made == 0 && !use->is_global &&
	    hostname_is_stable(&s->spec))
		s->hostnames = kvs_with(&s->hostnames, object_arena(s), key,
					hostname_of_slot(from, key, w->c->a));
}

/* A preview that has its data keeps it. Returns NULL if s is not needed. */
static const char *
map_snapshot(struct copying *w, struct snapshot *s)
{
	const struct snapshot from = *s;
	const char *name = NULL;

	s->uses.count = 0;
	s->uses.v = NULL;
	for (uint32_t i = 0; i < from.uses.count; i++) {
		struct snapshot_use use = from.uses.v[i];
		const struct service *twin = twin_of(w, use.service);
		const char *own = twin != NULL ? data_name_at(&w->v, twin, &use,
							      s->node_id)
					       : NULL;

		if (own == NULL || str_eq(own, s->name) ||
		    (name != NULL && !str_eq(own, name)))
			continue;
		name = own;
		note_unnamed(twin, &use);
		note_hostname(w, twin, &use);
		use.service = twin->spec.name;
		*array_push(&s->uses, w->c->a) = use;
	}
	return name;
}

static bool
has_volume(struct copying *w, const char *name)
{
	const struct volumes all = homes_named(&w->v, name);

	for (uint32_t i = 0; i < all.count; i++)
		if (!str_empty(all.v[i]->node_id))
			return true;
	return false;
}

/* Returns the snapshots that the preview is missing. */
static struct snapshots
choose_snapshots(struct copying *w, const struct snapshots *all)
{
	struct snapshots ret = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		struct snapshot s = all->v[i];
		const char *name = map_snapshot(w, &s);

		if (name == NULL)
			warn(w, arena_printf(w->c->a,
					     "The preview does not mount a "
					     "volume of its own in place of "
					     "%s, so that data is not copied.",
					     stay_word(s.name, w->c->a)));
		else if (has_volume(w, name))
			warn(w, arena_printf(
					w->c->a,
					"Volume %s already exists, and keeps "
					"its data. To get a fresh copy, first "
					"run: swarm stack rm --volumes %s",
					name, w->stack));
		else
			*array_push(&ret, w->c->a) = all->v[i];
	}
	return ret;
}

static void
warn_of_uncovered(struct copying *w, const struct strings *names)
{
	for (uint32_t i = 0; i < names->count; i++)
		warn(w, arena_printf(w->c->a, "The preview gets no copy of %s.",
				     names->v[i]));
}

static int
find_point(struct copying *w, const struct point **ret,
	   struct snapshots *ret_needed, struct err *e)
{
	const char *at = strchr(w->c->r->params.data_from, '@');
	struct stack_data data = { 0 };
	struct point *p;

	if (at != NULL && point_find(&w->v, w->source, at + 1, ret, e) < 0)
		return -ENOENT;
	if (at != NULL) {
		warn_of_uncovered(w, &(*ret)->uncovered);
		*ret_needed = choose_snapshots(w, &(*ret)->snapshots);
		return data_check_copies(&w->v, ret_needed, e);
	}

	data = data_of_stack(&w->v, w->source);
	warn_of_uncovered(w, &data.uncovered);
	data.snapshots = choose_snapshots(w, &data.snapshots);
	if (data.snapshots.count == 0)
		return 0;
	*ret = p = take_new(
		&w->v, &(struct point){ .head.id = homes_new_id(
						&w->v, w->c->env->rand_state),
					.stack = w->source,
					.origin = POINT_FOR_COPY,
					.author = history_author(w->c) });
	if (take_begin(&w->v, w->c->env->rand_state, p, &data, e) < 0)
		return -EBUSY;
	*ret_needed = p->snapshots;
	return 0;
}

static int
begin_copy(struct copying *w, struct err *e)
{
	const struct point *p = NULL;
	struct snapshots needed = { 0 };
	const int r = find_point(w, &p, &needed, e);

	state_each (struct fill, f, w->v.state, OBJECT_FILL)
		if (str_eq(f->stack, w->stack) && f->phase == FILL_ENDED)
			homes_delete(&w->v, f);
	if (r < 0 || needed.count == 0)
		return r;
	w->f = fill_new(&w->v, w->c->env->rand_state,
			&(struct fill){ .purpose = FILL_PREVIEW,
					.stack = w->stack,
					.point_id = p->head.id,
					.author = history_author(w->c) });
	w->said->fill = arena_strdup(w->c->a, w->f->head.id);
	for (uint32_t i = 0; i < needed.count; i++) {
		struct snapshot s = needed.v[i];
		const char *name = map_snapshot(w, &s);
		const char *why = p->phase == POINT_READY
					  ? data_trouble(&w->v, &s)
					  : NULL;

		if (rights_check_copy(w->c, w->source, &needed.v[i], e) < 0)
			return -EACCES;
		if (why != NULL)
			return err_set(e, -EBUSY, "cannot copy %s: %s",
				       stay_word(s.name, w->c->a), why);
		(void)fill_add(&w->v, w->f, &s, name, NULL);
	}
	return 0;
}

/* A stack that was removed may have left its only data under this name. */
static int
check_leftovers(struct copying *w, struct err *e)
{
	const struct volumes all = homes_all(&w->v);
	const struct tx *tx = &w->c->ret->tx;

	for (size_t i = 0; i < tx->count; i++) {
		const struct service *s = tx->ops[i].type == OBJECT_SERVICE
						  ? tx->ops[i].object
						  : NULL;

		for (uint32_t k = 0; s != NULL && k < all.count; k++) {
			const struct volume_object *o = all.v[k];
			bool is_used = names_volume(s, o->name);

			for (uint32_t at = 0; at < o->claims.count; at++)
				is_used |= str_eq(o->claims.v[at].service,
						  s->spec.name);
			if (is_used && !str_empty(o->node_id) &&
			    !str_eq(o->cloned_for, w->stack) &&
			    str_starts(o->name,
				       arena_printf(w->c->a, "%s_", w->stack)))
				return err_set(
					e, -EEXIST,
					"volume %s already exists, and was not "
					"copied for this preview: give the "
					"preview another name, or remove the "
					"volume",
					o->name);
		}
	}
	return 0;
}

/* A real stack never becomes a preview, which would end its backups. */
static int
check_stacks(struct copying *w, struct err *e)
{
	const struct state *s = w->v.state;
	const char *had = data_settings(s, w->stack).preview_of;

	if (str_eq(w->source, w->stack) ||
	    (controllers_has_stack(s, w->stack) && !str_eq(had, w->source)))
		return err_set(e, -EEXIST,
			       "stack %s already exists, and is not a preview "
			       "of %s: give the preview a new name",
			       w->stack, w->source);
	return had == NULL ? check_leftovers(w, e) : 0;
}

/* ---- its end ------------------------------------------------------------- */

/* Returns a service or container that needs o after the preview, or NULL. */
static const char *
remaining_user_of(struct copying *w, const struct volume_object *o)
{
	const struct dependents all = dependents_outside(&w->v, o, w->stack);

	return all.count > 0 ? all.v[0].name
			     : other_user(w->v.state, o->name, w->stack);
}

static int
delete_clones(struct copying *w, struct err *e)
{
	const struct volumes all = homes_all(&w->v);
	const struct stack_data own = data_of_stack(&w->v, w->stack);

	if (controllers_has_stack(w->v.state, w->stack) &&
	    data_settings(w->v.state, w->stack).preview_of == NULL)
		return err_set(e, -EEXIST,
			       "stack %s is not a preview, so --volumes would "
			       "delete its real data: remove it without "
			       "--volumes, then use \"swarm volume rm\"",
			       w->stack);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (!str_eq(o->cloned_for, w->stack) || str_empty(o->node_id) ||
		    remaining_user_of(w, o) != NULL)
			continue;
		volume_give_up(homes_edit(&w->v, o), w->v.now.wall_ns);
		*array_add(&w->said->changes, w->c->a) =
			(struct stack_change){ "volume", o->name, o->head.id,
					       .action = STACK_REMOVE };
	}
	for (uint32_t i = 0; i < own.snapshots.count; i++) {
		const struct volume_object *o = homes_get(
			&w->v, OBJECT_VOLUME, own.snapshots.v[i].volume_id);
		const char *user =
			str_empty(o->node_id) ? NULL : remaining_user_of(w, o);

		if (!str_empty(o->node_id))
			warn(w,
			     arena_printf(w->c->a, "Volume %s was kept: %s %s.",
					  o->name, user ?: "it",
					  user != NULL ? "mounts it"
						       : "is not a copy"));
	}
	return 0;
}

void
preview_amend(struct control *c, struct stack_answer *said)
{
	struct copying w = { c, said, .source = source_asked(c),
			     .stack = c->r->target };
	const bool ends = c->r->op == OP_STACK_REMOVE && c->r->params.volumes;
	const struct fill *running = fill_of(c->env->state, w.stack);
	struct err e;
	int r;

	if (said == NULL ||
	    !(ends || (c->r->op == OP_STACK_DEPLOY && w.source != NULL)))
		return;
	control_view(c->env, &w.v);
	r = ends ? delete_clones(&w, &e) : check_stacks(&w, &e);
	if (r == 0 && !ends && running != NULL)
		said->fill = running->head.id;
	else if (r == 0 && !ends)
		r = begin_copy(&w, &e);
	homes_view_end(&w.v, r == 0 ? &c->ret->tx : NULL);
	if (r == -EACCES)
		control_error(c->ret, 403, "%s", e.msg);
	else if (r < 0)
		point_refuse(c, r, &e);
}
