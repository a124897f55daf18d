/* hold.c - the hold of a restored cluster, and its plan; see state_backup.h. */
#include <string.h>

#include "core/api/control_impl.h"
#include "core/api/state_backup.h"
#include "core/api/volume/volume.h"
#include "core/backup/backups_impl.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/stay.h"
#include "core/manager/node_grace.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/model/status.h"
#include "core/model/team/user.h"

struct outlook {
	const char *type, *name, *text;
};
struct hold_report {
	int64_t since, backup_at;
	LIST_OF(struct outlook) plan;
};

/* clang-format off */
#define THIS struct outlook
LOCAL_TYPE(outlook, "Outlook",
	STRING(type, "Type", 1, 0),
	STRING(name, "Name", 2, 0),
	STRING(text, "Text", 3, 0));
#undef THIS

#define THIS struct hold_report
LOCAL_TYPE(hold_report, "Hold",
	TIME(since, "Since", 1, 0),
	TIME(backup_at, "BackupAt", 2, 0),
	LIST(plan, "Plan", 3, 0, outlook));
#undef THIS
/* clang-format on */

/* ---- the plan ------------------------------------------------------------ */

static const char *
node_outlook(const struct control *c, const void *object)
{
	const struct node_object *n = object;

	if (n->status.state != NODE_READY)
		return "is unreachable";
	if (n->head.created_at >= state_cluster(c->env->state)->held_since)
		return "is new";
	return "is back; it will stop tasks that are newer than the backup, "
	       "but keep their volumes";
}

static bool
has_node(const struct state *s, const struct task *t)
{
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (n->status.state == NODE_READY &&
		    n->spec.availability == NODE_ACTIVE &&
		    stay_suits(&t->spec, n))
			return true;
	return false;
}

/* s may be NULL. */
static bool
is_restored(const struct control *c, const struct backup_series *s)
{
	struct homes_view v;
	bool ret;

	control_view(c->env, &v);
	ret = s != NULL && series_is_gone(&v, s);
	homes_view_end(&v, NULL);
	return ret;
}

/* Returns the first volume of t that no backup brings back, or NULL. */
static const char *
lost_data(const struct control *c, const struct task *t)
{
	for (uint32_t i = 0; i < t->holds.count; i++) {
		const struct volume_object *o =
			state_get(c->env->state, OBJECT_VOLUME,
				  str_or(t->holds.v[i].id, ""));

		if (o == NULL ||
		    !is_restored(c, series_of_volume(c->env->state, o)))
			return stay_word(t->holds.v[i].name, c->a);
	}
	return NULL;
}

static const char *
task_outlook(const struct control *c, const struct service *s,
	     const struct task *t)
{
	const struct state *state = c->env->state;
	const struct node_object *n =
		state_get(state, OBJECT_NODE, str_or(t->node_id, ""));
	const char *host = n != NULL ? node_name(n) : "a removed node";
	const char *data = lost_data(c, t);

	if (n != NULL && n->status.state == NODE_READY)
		return arena_printf(c->a, "stays on %s", host);
	if (data != NULL && homes_waits_for_host(s, t))
		return arena_printf(c->a, "waits for %s of %s", data, host);
	if (node_grace_holds_job(state, t))
		return arena_printf(
			c->a, "waits for %s, where it may still run", host);
	if (!has_node(state, t))
		return "waits for an active node that meets its constraints";
	if (data != NULL)
		return arena_printf(c->a, "starts WITHOUT %s of %s", data,
				    host);
	if (t->holds.count > 0)
		return "starts when its data is restored";
	return str_empty(t->node_id) ? "is not scheduled yet"
				     : "starts on another node";
}

static const char *
service_outlook(const struct control *c, const void *object)
{
	const struct service *s = object;
	struct task_span all =
		state_tasks_of_service(c->env->state, s->head.id);
	struct strings fates = { 0 };
	const char *text = NULL;

	if (mode_of(&s->spec) == MODE_GLOBAL)
		return "runs on every eligible node";
	for (size_t i = 0; i < all.count; i++) {
		const char *fate;

		if (!task_is_wanted(all.v[i]) ||
		    task_state_ended(all.v[i]->status.state))
			continue;
		fate = task_outlook(c, s, all.v[i]);
		if (strings_has(&fates, fate))
			continue;
		*array_push(&fates, c->a) = fate;
		text = text != NULL ? arena_printf(c->a, "%s; %s", text, fate)
				    : fate;
	}
	if (text == NULL && kvs_get(&s->spec.labels, LABEL_SCHEDULE) != NULL)
		return "follows its schedule, and may repeat its latest run";
	return str_or(text, "has no task to run");
}

/* The user may have been removed after the backup. */
static const char *
user_outlook(const struct control *c, const void *object)
{
	const struct user_spec *u = &((const struct team_user *)object)->spec;

	if (user_has_expired(u, c->env->now.wall_ns))
		return "has expired";
	return arena_printf(c->a,
			    "gets %s access again; if this person has left: "
			    "swarm user rm %s",
			    enum_name(&user_role_names, u->role), u->name);
}

static void
add_all(struct control *c, enum object_type type,
	const char *(*outlook_of)(const struct control *c, const void *object),
	struct hold_report *to)
{
	struct object_span all = state_all(c->env->state, type);

	for (size_t i = 0; i < all.count; i++)
		*array_push(&to->plan, c->a) =
			(struct outlook){ object_type_name(type),
					  type == OBJECT_NODE
						  ? node_name(all.v[i])
						  : object_name(all.v[i], c->a),
					  outlook_of(c, all.v[i]) };
}

/* A volume's data may be much older than the restored cluster state. */
static const char *
latest_text(const struct control *c, const struct backup_series *s)
{
	const int64_t age_ns = c->env->now.wall_ns - s->good_at;
	char when[TIME_TEXT_MAX], age[TIME_TEXT_MAX];

	if (s->of.kind != BACKUP_OF_VOLUME)
		return "is restored from its latest backup";
	time_format(s->good_at / NS_PER_S * NS_PER_S, when);
	duration_format(age_ns > 0 ? age_ns / NS_PER_S * NS_PER_S : 0, age);
	return arena_printf(c->a,
			    "is restored from its latest backup, taken at %s "
			    "(%s ago)",
			    when, age);
}

static const char *
series_outlook(const struct control *c, const struct backup_series *s)
{
	const int64_t until = state_cluster(c->env->state)->restored_to;
	char when[TIME_TEXT_MAX];
	const char *text = NULL;
	struct homes_view v;

	control_view(c->env, &v);
	time_format(until / NS_PER_S * NS_PER_S, when);
	if (series_is_gone(&v, s) && until != 0 &&
	    s->of.kind == BACKUP_OF_VOLUME)
		text = arena_printf(
			c->a, "is restored from its last backup before %s",
			when);
	else if (series_is_gone(&v, s) && series_is_unwanted(&v, s))
		text = "waits for you to choose a backup, because the latest "
		       "one contains changes that were rolled back";
	else if (series_is_gone(&v, s))
		text = latest_text(c, s);
	else if (s->of.kind == BACKUP_OF_IMAGE &&
		 series_image_node(&v, s->of.name) == NULL)
		text = "is NOT restored, because it was not backed up: load it "
		       "again, unless a registry has it";
	else if (series_is_left(&v, s))
		text = arena_printf(
			c->a,
			"the copy of %s is NOT restored, because several hosts "
			"had one: see \"swarm volume restore --help\"",
			str_or(s->hostname, "a lost node"));
	homes_view_end(&v, NULL);
	return text;
}

static void
add_restores(struct control *c, struct hold_report *to)
{
	state_each (struct backup_series, s, c->env->state, OBJECT_SERIES) {
		const char *text = series_outlook(c, s);

		if (text != NULL)
			*array_push(&to->plan, c->a) = (struct outlook){
				s->of.name[0] == '/'
					? "folder"
					: enum_name(&backup_kind_names,
						    s->of.kind),
				strchr(series_word(&s->of, c->a), ' ') + 1, text
			};
	}
}

static void
mark_lost(struct control *c)
{
	struct homes_view v;

	control_view(c->env, &v);
	state_each (struct backup_series, x, c->env->state, OBJECT_SERIES) {
		if (series_is_gone(&v, x) || !str_empty(x->restored_run)) {
			struct backup_series *s = homes_edit(&v, x);

			s->is_lost = series_is_gone(&v, x);
			s->new_home = s->restored_run = NULL;
			s->failures = 0;
			/* The registry may have been lost with the hosts. */
			s->tries_registry = false;
		}
		inquiry_doubt(&v, c->env->rand_state, x);
	}
	homes_view_end(&v, &c->ret->tx);
}

/* Returns NULL after a reply. */
static const struct cluster *
held_cluster(struct control *c)
{
	if (hold_is_on(c->env->state))
		return state_cluster(c->env->state);
	control_error(c->ret, 404, "the cluster is not on hold");
	return NULL;
}

void
control_hold_inspect(struct control *c)
{
	const struct cluster *cluster = held_cluster(c);
	struct hold_report r = { 0 };

	if (cluster == NULL)
		return;
	r.since = cluster->held_since;
	r.backup_at = cluster->backup_at;
	add_all(c, OBJECT_NODE, node_outlook, &r);
	add_all(c, OBJECT_SERVICE, service_outlook, &r);
	add_all(c, OBJECT_USER, user_outlook, &r);
	add_restores(c, &r);
	control_reply_object(c, &hold_report_type, &r);
}

void
control_hold_end(struct control *c)
{
	const struct cluster *from = held_cluster(c);
	struct cluster *to;

	if (from == NULL)
		return;
	to = object_clone(from);
	to->held_since = to->backup_at = 0;
	tx_put(&c->ret->tx, to, from->head.version.index);
	mark_lost(c);
	control_propose(c, 200, "");
}
