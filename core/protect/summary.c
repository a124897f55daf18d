/* summary.c - GET /stacks/NAME/risks: what a failure would lose, in sentences.
 */
#include <string.h>

#include "core/access/access.h"
#include "core/base/hash.h"
#include "core/api/rights/rights.h"
#include "core/api/rights/tags.h"
#include "core/api/volume/volume.h"
#include "core/backup/backups.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/gather.h"
#include "core/manager/former_images.h"
#include "core/manager/remains.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/model/status.h"
#include "core/point/yield.h"
#include "core/protect/protect.h"
#include "core/protocol/volume/unnamed.h"
#include "core/state/tags.h"

#define LAYER_SHOWN_BYTES 4096 /* less than the smallest SQLite database */

/* clang-format off */
#define THIS struct gather_volume
LOCAL_TYPE(gather_volume, "GatherVolume",
	STRING(name, "Name", 1, 0),
	STRING(node_id, "NodeID", 2, 0));
#undef THIS

#define THIS struct gather_shown
LOCAL_TYPE(gather_shown, "Gather",
	LIST(volumes, "Volumes", 1, OMIT, gather_volume),
	STRING(node_id, "NodeID", 2, OMIT),
	STRING(err, "Err", 3, OMIT));
#undef THIS

#define THIS struct summary
LOCAL_TYPE(summary, "StackRisks",
	STRING(stack, "Stack", 1, 0),
	STRING(level, "Protect", 2, 0),
	STRINGS(sites, "Sites", 3, OMIT),
	STRINGS(host, "IfHostDies", 4, OMIT),
	STRINGS(version, "IfVersionIsBad", 5, OMIT),
	STRINGS(all_hosts, "IfAllHostsAreLost", 6, OMIT),
	LIST(former_images, "FormerImages", 140, OMIT, former_image),
	PTR(gather, "Gather", 141, OMIT, gather_shown),
	BOOL(passes_compose_mode, "ComposeMode", 142, OMIT),
	STRINGS(withdrawn_images, "WithdrawnImages", 143, OMIT),
	STRINGS(open_ports, "OpenToTheInternet", 106, OMIT),
	KVS(digests, "Digests", 109, OMIT),
	STRINGS(jobs, "SourceJobs", 110, OMIT),
	BOOL(is_pending, "Pending", 7, 0));
#undef THIS
/* clang-format on */

const char *
summary_span(int64_t ns, struct arena *a)
{
	const long long s = (ns + NS_PER_S - 1) / NS_PER_S;

	if (s <= 120)
		return arena_printf(a, "%llds", s);
	return s <= 7200 ? arena_printf(a, "%lldm", (s + 59) / 60)
			 : arena_printf(a, "%lldh", (s + 3599) / 3600);
}

static struct volumes
held_by(struct homes_view *v, const char *stack)
{
	const struct volumes all = homes_of_stack(v, stack);
	struct volumes ret = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		bool is_held = false;

		for (uint32_t k = 0; k < o->claims.count; k++) {
			const struct service *s =
				claim_current(v, o, &o->claims.v[k]);

			is_held |= s != NULL && str_eq(service_stack(s), stack);
		}
		if (is_held)
			*array_push(&ret, &v->arena) = o;
	}
	return ret;
}

static void
add_sites(struct homes_view *v, struct summary *to)
{
	state_each (struct service, s, v->state, OBJECT_SERVICE) {
		const struct route_specs all = routes_of(s->spec.endpoint);

		for (uint32_t i = 0;
		     i < all.count && str_eq(service_stack(s), to->stack); i++)
			strings_add(&to->sites, &v->arena,
				    route_url(&all.v[i], &v->arena));
	}
}

/* Names the task with the most, for each service. */
static void
add_layers(struct homes_view *v, struct summary *to)
{
	tags_each (struct service, s, v->state, SERVICES_OF_STACK, to->stack) {
		const struct task_span all =
			state_tasks_of_service(v->state, s->head.id);
		struct layer_sum most = { 0 };

		for (size_t i = 0; i < all.count && s->job == NULL; i++) {
			const struct layer_sum sum = unnamed_unsaved_files(
				all.v[i], &s->spec.labels, &v->arena);

			if (task_is_wanted(all.v[i]) && sum.bytes > most.bytes)
				most = sum;
		}
		if (most.bytes >= LAYER_SHOWN_BYTES)
			strings_add(&to->host, &v->arena,
				    arena_printf(&v->arena,
						 "%s would lose %s stored "
						 "outside of volumes",
						 s->spec.name,
						 layer_text(&most, &v->arena)));
	}
}

/* ---- a bad version ------------------------------------------------------- */

static const char *
version_text(struct homes_view *v, const char *stack, bool has_data)
{
	struct arena *a = &v->arena;
	const struct entries all = history_entries(v->state, stack, a);
	const struct stack_entry *good = rollback_target(all);
	const char *why = NULL;
	const struct point *p = point_for_rollback(v, stack);

	if (good == NULL && all.count > 0 &&
	    all.v[rollback_last_change(all)]->kind == ENTRY_ROLLBACK)
		return "this is already a rollback; choose another revision "
		       "with swarm rollback --to";
	if (good == NULL && p != NULL && data_point_is_usable(v, p))
		return "swarm rollback --with-data";
	if (good == NULL)
		return has_data && deploy_creates_point(v->state, stack)
			       ? "no earlier version to roll back to; the next "
				 "deployment creates a restore point first"
			       : "no earlier version to roll back to";
	if (!has_data)
		return "swarm rollback";
	if (p == NULL)
		return take_list(v->state, stack, a).count > 0
			       ? "swarm rollback (data is not restored, "
				 "because "
				 "no restore point belongs to the previous "
				 "revision; others: swarm stack point ls)"
			       : "swarm rollback (data is not restored, "
				 "because "
				 "there is no earlier restore point)";
	for (uint32_t i = 0; why == NULL && i < p->snapshots.count; i++)
		why = data_trouble(v, &p->snapshots.v[i]);
	if (why == NULL && yield_threatens(v, p))
		return "swarm rollback (add --with-data to restore the volumes "
		       "as well, until a backup or a restore test needs the "
		       "disk space of that restore point)";
	return why == NULL
		       ? "swarm rollback (add --with-data to restore the "
			 "volumes as well)"
		       : arena_printf(
				 a,
				 "swarm rollback (data is not restored, "
				 "because restore point %s is unusable: %s)",
				 point_name(p, a), why);
}

/* ---- all hosts ----------------------------------------------------------- */

struct coverage {
	struct name_list awaited, failing, unscheduled;
	int64_t oldest_at; /* of the backups that exist; 0: none does */
};

static void
cover(struct homes_view *v, const struct volume_object *o, struct coverage *to)
{
	const struct backup_series *s = series_of_volume(v->state, o);
	struct name_list *list = &to->awaited;

	if (series_protects(v, s)) {
		to->oldest_at = (int64_t)min_u64(to->oldest_at ?: INT64_MAX,
						 s->good_at);
		return;
	}
	if (s != NULL && (s->failures > 0 || s->good_at != 0))
		list = &to->failing;
	else if (series_volume_policy(v, o).schedule == NULL)
		list = &to->unscheduled;
	name_list_add(list, &v->arena, o->name);
}

static void
add_missing(struct homes_view *v, const struct name_list *names,
	    const char *remedy, struct summary *to)
{
	const char *text = name_list_text(names, &v->arena);

	if (!str_empty(text))
		strings_add(&to->all_hosts, &v->arena,
			    arena_printf(&v->arena, "no usable backup of %s%s",
					 text, remedy));
}

/* Restored data is of no use until its services can start. */
static void
add_images(struct homes_view *v, struct summary *to)
{
	struct name_list names = { 0 };
	struct strings seen = { 0 };

	tags_each (struct service, s, v->state, SERVICES_OF_STACK, to->stack) {
		const struct backup_series *x = series_of_image(v, s);

		if (x != NULL && (series_is_new_to_target(v->state, x) ||
				  x->known.is_damaged))
			strings_add(&seen, &v->arena,
				    series_word(&x->of, &v->arena));
	}
	for (uint32_t i = 0; i < seen.count; i++)
		name_list_add(&names, &v->arena, seen.v[i]);
	add_missing(v, &names, " yet; to create one now: swarm backup create",
		    to);
}

static void
add_backups(struct homes_view *v, struct volumes data, struct summary *to)
{
	const struct backup_target *t = backups_target(v->state);
	struct coverage x = { 0 };
	struct arena *a = &v->arena;

	if (t == NULL) {
		strings_add(&to->all_hosts, a,
			    "the data is lost, because no backups are "
			    "configured: swarm backup target set "
			    "s3:https://HOST/BUCKET --credentials FILE");
		return;
	}
	for (uint32_t i = 0; i < data.count; i++)
		cover(v, data.v[i], &x);
	add_missing(v, &x.awaited,
		    " yet; the first backup starts automatically", to);
	add_missing(v, &x.failing, " at the moment: see \"swarm backup ls\"",
		    to);
	add_missing(v, &x.unscheduled,
		    ", because backups are disabled by " LABEL_BACKUP "=off",
		    to);
	if (x.oldest_at != 0) {
		add_images(v, to);
		strings_add(
			&to->all_hosts, a,
			arena_printf(
				a,
				"\"swarm init --restore\" restores the latest "
				"backup (%s old)",
				summary_span(to->hides_ages
						     ? 0
						     : v->now.wall_ns -
							       x.oldest_at,
					     a)));
	}
	if (str_starts(str_or(t->repository, ""), "/"))
		strings_add(&to->all_hosts, a,
			    "the backups are stored in a directory on the "
			    "hosts, and may be lost with them");
}

/* ---- the request --------------------------------------------------------- */

/* Global services claim no volumes. Folders that are only read are no data. */
static struct volumes
data_among(struct homes_view *v, struct volumes held,
	   const struct stack_data *data)
{
	struct strings ids = { 0 };
	struct volumes ret = { 0 };

	for (uint32_t i = 0; i < data->snapshots.count; i++)
		strings_add(&ids, &v->arena, data->snapshots.v[i].volume_id);
	for (uint32_t i = 0; i < held.count; i++)
		if (held.v[i]->kind == VOLUME_PLAIN)
			strings_add(&ids, &v->arena, held.v[i]->head.id);
	for (uint32_t i = 0; i < ids.count; i++)
		*array_push(&ret, &v->arena) =
			homes_get(v, OBJECT_VOLUME, ids.v[i]);
	return ret;
}

struct volumes
summary_data(struct homes_view *v, const char *stack)
{
	const struct stack_data data = data_of_stack(v, stack);

	return data_among(v, held_by(v, stack), &data);
}

static void
add_open_ports(struct homes_view *v, struct summary *to)
{
	const char *text =
		access_describe_stack(v->state, v->m, to->stack, &v->arena);

	if (text != NULL)
		strings_add(&to->open_ports, &v->arena, text);
}

static void
describe(struct homes_view *v, struct summary *to)
{
	const struct stack_data data = data_of_stack(v, to->stack);
	const struct volumes held = held_by(v, to->stack);
	const struct volumes written = data_among(v, held, &data);
	struct arena *a = &v->arena;

	add_sites(v, to);
	add_open_ports(v, to);
	host_loss_describe(v, held, to);
	for (uint32_t i = 0; i < data.snapshots.count; i++)
		if (data.snapshots.v[i].uses.v[0].is_global)
			strings_add(
				&to->host, a,
				arena_printf(a,
					     "its volume %s has no standby, "
					     "because the service is global",
					     data.snapshots.v[i].name));
	add_layers(v, to);
	strings_add(&to->version, a,
		    version_text(v, to->stack, written.count > 0));
	if (written.count > 0)
		add_backups(v, written, to);
	for (uint32_t i = 0; i < data.uncovered.count; i++)
		strings_add(
			&to->all_hosts, a,
			arena_printf(
				a, "%s may be lost: see \"swarm volume risks\"",
				data.uncovered.v[i]));
	if (to->all_hosts.count == 0)
		strings_add(&to->all_hosts, a,
			    "no volumes are mounted; to deploy it again: "
			    "swarm compose up -d");
}

static void
add_digests(struct homes_view *v, struct summary *to)
{
	struct summary x = { to->stack, to->level, .hides_ages = true };
	const struct {
		const char *name;
		const struct strings *lines;
	} rows[] = {
		{ "IfHostDies", &x.host },
		{ "IfVersionIsBad", &x.version },
		{ "IfAllHostsAreLost", &x.all_hosts },
		{ "OpenToTheInternet", &x.open_ports },
	};

	describe(v, &x);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct strings *lines = rows[i].lines;
		uint64_t h = HASH_BEGIN;

		for (uint32_t k = 0; k < lines->count; k++)
			h = hash_add(h, lines->v[k], strlen(lines->v[k]) + 1);
		to->digests = kvs_with(&to->digests, &v->arena, rows[i].name,
				       arena_printf(&v->arena, "%016llx",
						    (unsigned long long)h));
	}
}

static void
plan_gathering(struct control *c, struct homes_view *v, struct summary *to)
{
	const struct gathering g = gather_plan(v, to->stack);

	if (!controllers_has_stack(v->state, to->stack)) {
		control_error(c->ret, 404, "no such stack: %.255s", to->stack);
		return;
	}
	to->gather = arena_alloc(&v->arena, sizeof(*to->gather));
	to->gather->node_id = g.node != NULL ? g.node->head.id : NULL;
	to->gather->err = g.node == NULL ? g.why : NULL;
	for (uint32_t i = 0; i < g.parts.count; i++)
		*array_push(&to->gather->volumes, &v->arena) =
			(struct gather_volume){ g.parts.v[i]->name,
						g.parts.v[i]->node_id };
}

/* A preview has the level and the mode of its source, of which its deployer may
 * know no more. */
static const char *
stack_asked(const struct control *c)
{
	const char *source = c->r->params.data_from;

	if (source == NULL ||
	    (rights_are_limited(c->r) &&
	     !str_starts(c->r->target, arena_printf(c->a, "%s-", source))))
		return c->r->target;
	return source;
}

static bool
passes_compose_mode(const struct state *state, const char *source)
{
	const struct object_span all =
		tags_find(state, SERVICES_OF_STACK, source);
	const struct service *first = all.count > 0 ? all.v[0] : NULL;

	return first != NULL && behavior_has(&first->spec.labels,
					     BEHAVIOR_PASSES_MODE_TO_PREVIEWS);
}

/* A project keeps its mode as long as its data, like its level. */
static bool
was_in_compose_mode(const struct state *state, const char *stack)
{
	const struct stack_entry *e = remains_of(state, stack);

	return e != NULL && e->state->services.count > 0 &&
	       !controllers_has_stack(state, stack) &&
	       behavior_has(&e->state->services.v[0].spec.labels,
			    BEHAVIOR_KEEPS_MODE_AFTER_REMOVAL);
}

static void
list_images(struct control *c, struct summary *to)
{
	const struct state *state = c->env->state;
	const struct former_images former =
		former_images_of(c->env->controllers, to->stack, c->a);
	const struct object_span all =
		tags_find(state, SERVICES_OF_STACK, to->stack);

	for (uint32_t i = 0; i < former.count; i++)
		if (!tags_is_withdrawn(state, former.v[i].image))
			*array_push(&to->former_images, c->a) = former.v[i];
	for (size_t i = 0; i < all.count; i++) {
		const struct service *s = all.v[i];

		if (tags_is_withdrawn(state, spec_image(&s->spec)))
			strings_add(&to->withdrawn_images, c->a,
				    spec_image(&s->spec));
	}
}

/* A deployer's preview must have the same jobs as its source. */
static void
list_jobs(struct control *c, const char *source, struct summary *to)
{
	tags_each (struct service, s, c->env->state, SERVICES_OF_STACK, source)
		if (mode_of(&s->spec) == MODE_REPLICATED_JOB)
			strings_add(&to->jobs, c->a, summary_short_name(s));
}

/* A stack without services has only its level. */
void
summary_request(struct control *c)
{
	const char *asked = stack_asked(c);
	struct summary s = { c->r->target, .level = protect_remembered(
						   c->env->state, asked) };
	struct homes_view v;

	s.passes_compose_mode =
		str_eq(asked, s.stack)
			? was_in_compose_mode(c->env->state, asked)
			: passes_compose_mode(c->env->state, asked);
	control_view(c->env, &v);
	if (c->r->params.images)
		list_images(c, &s);
	else if (c->r->params.gather)
		plan_gathering(c, &v, &s);
	else if (controllers_has_stack(v.state, s.stack))
		describe(&v, &s);
	if (s.host.count > 0)
		add_digests(&v, &s);
	if (!str_eq(asked, s.stack))
		list_jobs(c, asked, &s);
	if (c->ret->status == 0)
		control_reply_object(c, &summary_type, &s);
	homes_view_end(&v, NULL);
}
