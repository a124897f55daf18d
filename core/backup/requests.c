/* requests.c - requests that start, list and cancel the jobs of backups. */
#include <errno.h>
#include <string.h>

#include "core/api/volume/volume.h"
#include "core/backup/backups.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/stay.h"
#include "core/manager/upgrade.h"
#include "core/model/naming.h"
#include "core/model/reason/reason.h"
#include "core/model/text.h"
#include "core/protocol/backup/order.h"
#include "core/protocol/volume.h"

#define JOBS_MAX 2000
#define PATH_LEN_MAX 4096

struct job_request {
	struct control *c;
	struct homes_view v;
	struct backup_request r;
	struct backup_target *source; /* NULL: the cluster's own target */
	const char *run;
	const char *word; /* "volume data" */
};

static bool
is_on(const struct job_request *w, const char *node_id, const char *hostname)
{
	return str_empty(w->r.on) || str_eq(w->r.on, node_id) ||
	       str_eq(w->r.on, hostname);
}

/* ---- backups ------------------------------------------------------------- */

static void
add_run(struct job_request *w, const struct backup_subject *of)
{
	struct backup_job *j =
		due_add_run(&w->v, w->c->env->rand_state, of, w->run);

	if (j != NULL)
		model_copy(&backup_options_type, &w->r.options, object_arena(j),
			   &j->options);
}

/* The state is of no use without its images. */
static void
save_state(struct job_request *w)
{
	state_each (struct backup_series, s, w->v.state, OBJECT_SERIES)
		if (s->of.kind == BACKUP_OF_IMAGE && !s->is_lost &&
		    (series_is_new_to_target(w->v.state, s) ||
		     s->failures > 0 || s->known.is_damaged || s->is_missing))
			add_run(w, &s->of);
	add_run(w, &series_state);
}

/* Each replica has its own volume, and the request covers all of them. */
static int
save_volumes(struct job_request *w, struct err *e)
{
	struct volumes all = homes_named(&w->v, w->r.volume);
	unsigned count = 0;

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (str_empty(o->node_id) || !is_on(w, o->node_id, o->hostname))
			continue;
		if (!backup_is_possible(o))
			return err_set(e, -EINVAL,
				       "%s has driver options, so swarm does "
				       "not manage its data: back it up where "
				       "it is stored",
				       w->word);
		add_run(w, &series_need(&w->v, o)->of);
		count++;
	}
	return count > 0 ? 0
			 : err_set(e, -ENOENT,
				   "there is no %s on %.100s: see \"swarm "
				   "volume ls --all\"",
				   w->word, str_or(w->r.on, "any node"));
}

/* Each becomes a job that fails, so that no client reports a success. */
static void
fail_gaps(struct job_request *w, const char *user, struct strings gaps)
{
	for (uint32_t i = 0; i < gaps.count; i++)
		(void)due_add_job(
			&w->v, w->c->env->rand_state,
			&(struct backup_job){
				.verb = BACKUP_SAVE,
				.of = { BACKUP_OF_VOLUME, gaps.v[i],
					.repository = "none" },
				.run = w->run,
				.group = gaps.v[i],
				.err = arena_printf(
					w->c->a,
					"%s mounts it, but swarm does not "
					"manage that storage: see \"swarm "
					"problems\"",
					user),
				.reason = reason_name(REASON_OTHER) });
}

/* Backs up every volume that has data or a schedule, unless its label
 * disables backups. */
static void
save_all_volumes(struct job_request *w)
{
	const struct volumes all = homes_all(&w->v);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (str_empty(o->node_id) || o->state == VOLUME_NEW ||
		    !backup_is_possible(o) || backups_are_declined(o))
			continue;
		if (coverage_has_data(&w->v, o) ||
		    series_volume_policy(&w->v, o).schedule != NULL)
			add_run(w, &series_need(&w->v, o)->of);
	}
	if (!coverage_is_promised(w->v.state))
		return;
	state_each (struct service, s, w->v.state, OBJECT_SERVICE)
		fail_gaps(w, s->spec.name, coverage_service_gaps(&w->v, s));
	state_each (struct task, t, w->v.state, OBJECT_TASK)
		fail_gaps(w, t->name, coverage_container_gaps(&w->v, t));
}

/* The default schedule stops no service, but a command obeys the mode. That
 * concerns the requested volumes, and the others of their tasks. */
static bool
stops_on_request(struct job_request *w, const struct backup_job *j)
{
	const struct volume_object *o =
		homes_get(&w->v, OBJECT_VOLUME, j->of.volume_id);
	const struct volumes named =
		homes_named(&w->v, str_or(w->r.volume, ""));
	bool is_requested = str_empty(w->r.volume);

	if (o == NULL || j->policy.mode != BACKUP_PAUSE)
		return false;
	for (uint32_t i = 0; i < named.count; i++)
		is_requested |= str_eq(named.v[i]->head.id, o->head.id) ||
				claims_overlap(named.v[i], o);
	return is_requested &&
	       backup_policy_of(state_cluster(w->v.state), o).mode ==
		       BACKUP_STOP;
}

/* Images share their tags. */
static void
mark_by_hand(struct job_request *w)
{
	struct edits *all = w->v.edits;

	for (uint32_t i = 0; i < all->all.count; i++) {
		const struct backup_job *j =
			edits_new_at(all, OBJECT_BACKUP_JOB, i);
		struct backup_job *to;

		if (j == NULL || j->of.kind == BACKUP_OF_IMAGE)
			continue;
		to = edits_change(all, j);
		to->is_by_hand = true;
		if (stops_on_request(w, j))
			to->policy.mode = BACKUP_STOP;
		to->is_detached = w->c->r->params.detached;
	}
}

static int
save(struct job_request *w, struct err *e)
{
	int r = 0;

	if (backups_target(w->v.state)->read_only)
		return err_set(e, -EPERM,
			       "a rehearsal cluster has read-only access to "
			       "the real cluster's backup target: to make "
			       "backups, set a different target");
	if (w->r.all || (str_empty(w->r.volume) && !w->r.options.repairs &&
			 !w->r.options.takes_over))
		save_all_volumes(w);
	if (!str_empty(w->r.volume))
		r = save_volumes(w, e);
	else
		save_state(w);
	mark_by_hand(w);
	return r;
}

/* ---- which backups ------------------------------------------------------- */

static bool
is_meant(const struct job_request *w, const struct backup_series *s)
{
	const struct volume_object *o =
		homes_get(&w->v, OBJECT_VOLUME, s->of.volume_id);

	if (s->of.kind != BACKUP_OF_VOLUME || !str_eq(s->of.name, w->r.volume))
		return false;
	return str_eq(w->r.on, s->of.repository) ||
	       (o != NULL && !str_empty(o->node_id)
			? is_on(w, o->node_id, o->hostname)
			: is_on(w, s->node_id, s->hostname));
}

/* The target may have a volume that is newer than the restored tables. */
static int
find_subject(struct job_request *w, struct backup_subject *ret, struct err *e)
{
	struct object_span all =
		state_all_named(w->v.state, OBJECT_SERIES, w->r.volume);
	const struct backup_subject guess = {
		BACKUP_OF_VOLUME, w->r.volume,
		series_repository(w->r.volume, w->c->a), NULL
	};
	const struct backup_series *found = NULL;

	for (size_t i = 0; i < all.count; i++) {
		if (!is_meant(w, all.v[i]))
			continue;
		if (found != NULL)
			return err_set(e, -EEXIST,
				       "%s has backups from several nodes: use "
				       "--on with a node or a repository from "
				       "\"swarm backup target show\"",
				       w->word);
		found = all.v[i];
	}
	if (found == NULL && series_get(&w->v, &guess) != NULL)
		return err_set(e, -ENOENT,
			       "%s has no backup from %.100s: see \"swarm "
			       "backup target show\"",
			       w->word, str_or(w->r.on, "any node"));
	*ret = found != NULL ? found->of : guess;
	return 0;
}

/* ---- restores ------------------------------------------------------------ */

/* Finds the volume that the restore replaces; NULL if it creates a new one. */
static int
find_replaced(struct job_request *w, const struct backup_job *j,
	      const struct volume_object **ret, struct err *e)
{
	const struct volume_object *own =
		homes_get(&w->v, OBJECT_VOLUME, j->of.volume_id);
	struct volumes all = homes_named(&w->v, j->as);

	if (!str_empty(w->r.as) && all.count > 0)
		return err_set(e, -EEXIST,
			       "%s already exists: use --as with a new name",
			       stay_word(j->as, w->c->a));
	if (own == NULL && all.count > 1)
		return err_set(
			e, -EEXIST,
			"several nodes have a %s, and the backup is not from "
			"any of them: restore it under a new name with --as",
			w->word);
	if (own == NULL || all.count == 0)
		own = all.count > 0 ? all.v[0] : NULL;
	if (own != NULL && !backup_is_possible(own))
		return err_set(e, -EINVAL,
			       "%s has driver options: restore it under a new "
			       "name with --as",
			       w->word);
	*ret = own;
	return 0;
}

/* A reinstalled host has the same name as a node that is down. */
static const struct node_object *
node_named(const struct job_request *w, const char *ref)
{
	state_each (struct node_object, n, w->v.state, OBJECT_NODE)
		if (n->status.state == NODE_READY &&
		    (str_eq(node_name(n), ref) || str_eq(n->head.id, ref)))
			return n;
	return NULL;
}

static int
place(struct job_request *w, const struct volume_object *o,
      struct backup_job *j, struct err *e)
{
	const struct node_object *home =
		o != NULL && !homes_is_on_failed_disk(&w->v, o)
			? node_named(w, o->node_id)
			: NULL;
	const struct node_object *n =
		str_empty(w->r.to) ? NULL : node_named(w, w->r.to);

	if (!str_empty(w->r.to) && n == NULL)
		return err_set(e, -ENOENT,
			       "node %.100s does not exist or is not ready: "
			       "see \"swarm node ls\"",
			       w->r.to);
	if (n != NULL && home != NULL && n != home)
		return err_set(e, -EEXIST,
			       "%s is on %s: restore it there, or under a new "
			       "name with --as",
			       w->word, o->hostname);
	if (n == NULL && o != NULL)
		n = restore_choose_node(&w->v, o);
	if (n == NULL && o != NULL)
		return err_set(e, -EEXIST,
			       "no active node can run the services of %s and "
			       "is free of that name: choose one with --to",
			       w->word);
	j->node_id = n != NULL ? n->head.id : NULL;
	j->of.volume_id = o != NULL
				  ? o->head.id
				  : homes_new_id(&w->v, w->c->env->rand_state);
	return 0;
}

static int
check_not_undone(struct job_request *w, const struct backup_job *j,
		 struct err *e)
{
	const struct backup_series *s = series_get(&w->v, &j->of);

	if (!str_empty(w->r.as) || !str_empty(w->r.snapshot) || w->r.at != 0 ||
	    s == NULL || !series_is_undone(&w->v, s))
		return 0;
	return err_set(e, -EEXIST, "%s", series_undone_text(s, w->c->a));
}

static int
plan_restore(struct job_request *w, struct backup_job *j, struct err *e)
{
	const struct volume_object *o = NULL;
	int r;

	j->as = str_or(w->r.as, w->r.volume);
	r = check_not_undone(w, j, e) ?: find_replaced(w, j, &o, e);
	return r < 0 ? r : place(w, o, j, e);
}

/* Returns those of o's partners that have a backup. o may be NULL. */
static struct volumes
stored_partners(struct job_request *w, const struct volume_object *o)
{
	const struct volumes all =
		o != NULL ? due_partners(&w->v, o) : (struct volumes){ 0 };
	struct volumes ret = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct backup_series *s =
			series_of_volume(w->v.state, all.v[i]);

		if (s != NULL && s->good_at != 0 &&
		    !series_is_configuration(&w->v, all.v[i]))
			*array_push(&ret, w->c->a) = all.v[i];
	}
	return ret;
}

static int
add_follower(struct job_request *w, const struct volume_object *o,
	     struct err *e)
{
	struct backup_job j = { .verb = BACKUP_RESTORE,
				.of = series_of_volume(w->v.state, o)->of,
				.run = w->run,
				.as = o->name,
				.is_joint = true,
				.follows = true };
	int r;

	w->word = stay_word(o->name, w->c->a);
	w->r.to = NULL;
	r = check_not_undone(w, &j, e) ?: place(w, o, &j, e);
	if (r == 0)
		(void)due_add_job(&w->v, w->c->env->rand_state, &j);
	return r;
}

/* Tables of one time and a log of another are no database. */
static int
plan_partners(struct job_request *w, struct backup_job *j, struct err *e)
{
	const struct volumes all = stored_partners(
		w, homes_get(&w->v, OBJECT_VOLUME, j->of.volume_id));
	struct name_list names = { 0 };
	int r = 0;

	if (all.count == 0 || w->r.alone)
		return 0;
	for (uint32_t i = 0; i < all.count; i++)
		name_list_add(&names, w->c->a, all.v[i]->name);
	if (!w->r.together)
		return err_set(
			e, -EEXIST,
			"%s was backed up together with %s, and may be "
			"inconsistent with their current data: restore all of "
			"them with --together, or only this one with --alone",
			w->word, name_list_text(&names, w->c->a));
	j->is_joint = true;
	for (uint32_t i = 0; r == 0 && i < all.count; i++)
		r = add_follower(w, all.v[i], e);
	return r;
}

static bool
reads_files(const struct backup_options *o)
{
	return o->browses || o->fetches;
}

/* With the run of the latest backup, restic can skip the catalog. */
static const char *
latest_run(struct job_request *w, const struct backup_job *j)
{
	const struct backup_series *s = series_get(&w->v, &j->of);

	return reads_files(&j->options) && j->source == NULL && s != NULL &&
			       s->good_at != 0 && str_empty(j->snapshot) &&
			       j->at == 0
		       ? s->good_run
		       : NULL;
}

static int
read_back(struct job_request *w, struct err *e)
{
	struct backup_job j = { .verb = w->r.verb,
				.of = series_state,
				.run = w->run,
				.snapshot = w->r.snapshot,
				.at = w->r.at,
				.options = w->r.options,
				.source = w->source };
	int r = 0;

	if (!str_empty(w->r.repository))
		j.of = (struct backup_subject){ BACKUP_OF_VOLUME, w->r.volume,
						.repository = w->r.repository };
	else if (!str_empty(w->r.volume))
		r = find_subject(w, &j.of, e);
	j.made_by = latest_run(w, &j);
	if (r == 0 && j.verb == BACKUP_RESTORE && j.of.kind == BACKUP_OF_VOLUME)
		r = plan_restore(w, &j, e) ?: plan_partners(w, &j, e);
	if (r == 0)
		(void)due_add_job(&w->v, w->c->env->rand_state, &j);
	return r;
}

/* ---- the requests -------------------------------------------------------- */

static int
clean_name(const char **name, struct arena *a, struct err *e)
{
	const char *path = path_clean(str_or(*name, ""), a);

	if (path == NULL || str_eq(path, "/"))
		return str_empty(*name) ? 0 : volume_check_name(*name, e);
	*name = path;
	return 0;
}

/* Only a restore of a whole stack writes another cluster's data. */
static int
check_reading(struct job_request *w, struct err *e)
{
	const struct backup_request *r = &w->r;
	const bool needs_volume =
		!str_empty(r->repository) || reads_files(&r->options);

	if (!needs_volume && r->source == NULL)
		return 0;
	if (str_empty(r->volume) ? needs_volume || r->verb == BACKUP_SAVE
				 : r->verb != BACKUP_LIST)
		return err_set(e, -EINVAL,
			       "Source, Repository, Browse and Fetch need the "
			       "verb list, and the last three need a Volume");
	if (!str_empty(r->repository) &&
	    !backup_is_repository_name(r->repository))
		return err_set(e, -EINVAL, "invalid Repository");
	if (upgrade_check(w->v.state, RELEASE_0_8, e) < 0)
		return -EBUSY;
	return backups_read_source(w->v.state, r->source, w->c->a, &w->source,
				   e);
}

static int
check_options(struct job_request *w, struct err *e)
{
	struct backup_options *o = &w->r.options;

	if ((o->salvages || (!str_empty(o->path) && !reads_files(o))) &&
	    str_empty(w->r.as))
		return err_set(e, -EINVAL, BACKUP_PART_NEEDS_NAME);
	if (o->repairs && w->r.source == NULL &&
	    backups_target(w->v.state)->no_prune)
		return err_set(e, -EPERM,
			       "a repair deletes damaged files: first set the "
			       "target without --no-prune");
	if (!str_empty(o->path)) {
		o->path = path_clean(arena_printf(w->c->a, "/%s", o->path),
				     w->c->a);
		if (o->path == NULL || strlen(o->path) > PATH_LEN_MAX)
			return err_set(
				e, -EINVAL,
				"invalid --path: it must be inside the volume");
	}
	return 0;
}

static int
decide(struct job_request *w, struct err *e)
{
	int r;

	if (w->r.verb == 0 || w->v.m == NULL)
		return err_set(e, -EINVAL, "the request has no verb");
	if (state_count(w->v.state, OBJECT_BACKUP_JOB) >= JOBS_MAX)
		return err_set(e, -EBUSY,
			       "the cluster already has %d backup jobs: try "
			       "again later",
			       JOBS_MAX);
	if (clean_name(&w->r.volume, w->c->a, e) < 0 ||
	    clean_name(&w->r.as, w->c->a, e) < 0 || check_options(w, e) < 0)
		return -EINVAL;
	r = check_reading(w, e);
	if (r < 0)
		return r;
	w->word = stay_word(str_or(w->r.volume, ""), w->c->a);
	w->run = arena_strdup(w->c->a,
			      homes_new_id(&w->v, w->c->env->rand_state));
	return w->r.verb == BACKUP_SAVE ? save(w, e) : read_back(w, e);
}

static void
control_backup_job_new(struct control *c)
{
	struct job_request w = { .c = c };
	struct err e;
	int r;

	if (!control_body(c, &backup_request_type, &w.r) ||
	    (w.r.source == NULL && control_backup_target(c) == NULL))
		return;
	control_view(c->env, &w.v);
	r = decide(&w, &e);
	homes_view_end(&w.v, r == 0 ? &c->ret->tx : NULL);
	if (r == 0)
		control_propose(
			c, 201,
			arena_printf(c->a, "{\"Run\":\"%s\"}\n", w.run));
	else
		control_error(c->ret,
			      r == -EINVAL   ? 400
			      : r == -ENOENT ? 404
					     : 409,
			      "%s", e.msg);
}

static void
control_backup_job_list(struct control *c)
{
	const char *run = c->r->params.backup_run;
	const struct backup_job *j;
	struct control_list l;

	control_list_begin(c, state_all(c->env->state, OBJECT_BACKUP_JOB), &l);
	while ((j = control_list_each(&l)) != NULL)
		if (str_empty(run) || str_eq(run, j->run))
			control_list_put(&l, &backup_job_type, j);
	control_list_end(&l);
}

static void
give_up(struct homes_view *v, const struct backup_series *from)
{
	struct backup_series *s;

	if (from == NULL || !from->is_lost)
		return;
	s = homes_edit(v, from);
	s->is_lost = false;
	s->failures = 0;
	if (s->of.kind == BACKUP_OF_IMAGE) { /* or it is found lost again */
		s->err = BACKUP_CANCELLED;
		s->reason = reason_name(REASON_CANCELLED);
	}
}

/* The second hook still runs, unless that is what the job waits for. */
static void
cancel(struct backup_job *j)
{
	j->err = BACKUP_CANCELLED;
	j->reason = reason_name(REASON_CANCELLED);
	if (j->phase == BACKUP_AFTER)
		j->policy.after = NULL;
}

/* Removes the job instead if it has ended, or if it fetches files. */
static void
control_backup_job_cancel(struct control *c)
{
	const struct backup_job *j =
		control_find(c, OBJECT_BACKUP_JOB, c->r->target);
	struct homes_view v;

	if (j == NULL)
		return;
	if (j->phase == BACKUP_ARRIVE) {
		control_error(
			c->ret, 409,
			"%s is already restored: \"swarm volume promote\" "
			"switches back to its previous primary copy",
			stay_word(j->as, c->a));
		return;
	}
	control_view(c->env, &v);
	if (j->phase == BACKUP_ENDED || j->options.fetches)
		homes_delete(&v, j);
	else
		cancel(homes_edit(&v, j));
	if (j->recovers)
		give_up(&v, series_get(&v, &j->of));
	homes_view_end(&v, &c->ret->tx);
	control_propose(c, 200, "");
}

const struct control_handler backup_handlers[] = {
	{ OP_BACKUP_KEY, control_backup_key },
	{ OP_BACKUP_KEY_SET, control_backup_key_set },
	{ OP_HOLD_INSPECT, control_hold_inspect },
	{ OP_HOLD_END, control_hold_end },
	{ OP_TARGET_INSPECT, control_target_inspect },
	{ OP_TARGET_SET, control_target_set },
	{ OP_TARGET_REMOVE, control_target_remove },
	{ OP_BACKUP_JOB_LIST, control_backup_job_list },
	{ OP_BACKUP_JOB_NEW, control_backup_job_new },
	{ OP_BACKUP_JOB_CANCEL, control_backup_job_cancel },
	{ 0 },
};
