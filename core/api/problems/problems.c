/* problems.c - the table of the kinds of problems, and GET /swarm/problems. */
#include "core/api/problems/problems.h"

#include <stdlib.h>
#include <string.h>

#include "core/api/control_impl.h"
#include "core/api/problems/finders.h"
#include "core/base/check.h"
#include "core/base/printable.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/manager/feature.h"
#include "core/manager/homes/alias.h"
#include "core/model/drill.h"
#include "core/model/naming.h"
#include "core/api/rights/rights.h"

#define KINDS_MAX 96

/* clang-format off */
#define THIS struct problem
TYPE(problem, "Problem",
	STRING(key, "Key", 1, 0),
	STRING(kind, "Kind", 2, 0),
	STRING(type, "Type", 3, 0),
	STRING(id, "ID", 4, 0),
	STRING(real_name, "Name", 5, 0),
	STRING(name, "ShownName", 17, 0),
	TIME(since, "Since", 6, OMIT),
	STRING(cause, "Cause", 7, 0),
	STRING(remedy, "Remedy", 8, 0),
	STRING(cause_key, "CauseKey", 9, 0),
	STRING(effect, "Effect", 10, 0),
	STRING(next, "NextStep", 11, OMIT),
	BOOL(is_recovered, "Recovered", 12, OMIT),
	BOOL(is_event, "Acknowledgeable", 13, OMIT),
	STRING(promotable, "PromotableVolume", 14, OMIT),
	BOOL(can_roll_back, "CanRollBack", 15, OMIT),
	BOOL(can_keep, "CanKeep", 16, OMIT));
#undef THIS
/* clang-format on */

/* Features have rows of their own, with the ranks between these. */
static const struct finder finders[] = {
	{ 10, "no-leader", OBJECT_CLUSTER, find_no_leader },
	{ 20, "on-hold", OBJECT_CLUSTER, find_on_hold },
	{ 30, "majority-at-risk", OBJECT_CLUSTER, find_majority_at_risk },
	{ 40, "data-emptied", OBJECT_VOLUME, find_data_emptied },
	{ 50, PROBLEM_FAILED_OVER, OBJECT_VOLUME, find_failed_over },
	{ 60, "data-missing", OBJECT_VOLUME, find_data_missing },
	{ 70, "data-damaged", OBJECT_VOLUME, find_data_damaged },
	{ 80, "data-wrong-copy", OBJECT_VOLUME, find_data_wrong },
	{ 90, "data-diverged", OBJECT_VOLUME, find_data_diverged },
	{ 100, "data-deleted", OBJECT_VOLUME, find_data_deleted },
	{ 105, "data-left-behind", OBJECT_SERVICE, find_data_left_behind },
	{ 107, "data-discarded", OBJECT_NODE, find_data_discarded },
	{ 110, "data-not-kept", OBJECT_SERVICE, find_data_unsaved },
	{ 115, "files-not-updated", OBJECT_SERVICE, find_files_not_updated },
	{ 120, "folder-replaced", OBJECT_VOLUME, find_folder_swapped },
	{ 125, "second-writer", OBJECT_VOLUME, find_second_writer },
	{ 130, "data-split", OBJECT_VOLUME, find_data_split },
	{ 140, "data-away", OBJECT_VOLUME, find_data_away },
	{ 180, PROBLEM_HOST_DOWN, OBJECT_NODE, find_host_down },
	{ 190, "disk-failed", OBJECT_NODE, find_disk_failed },
	{ 200, PROBLEM_DISK_FULL, OBJECT_NODE, find_disk_full },
	{ 203, "encryption-failed", OBJECT_CLUSTER, find_encryption_failed },
	{ 210, PROBLEM_TOO_FEW_REPLICAS, OBJECT_SERVICE,
	  find_too_few_replicas },
	{ 216, "guard-ignored", OBJECT_SERVICE, find_guard_ignored },
	{ 215, "name-ambiguous", OBJECT_SERVICE, find_name_ambiguous },
	{ 335, "traffic-unencrypted", OBJECT_CLUSTER,
	  find_traffic_unencrypted },
	{ 336, "route-unencrypted", OBJECT_SERVICE, find_route_unencrypted },
	{ 340, "node-not-renewed", OBJECT_NODE, find_node_not_renewed },
	{ 350, "job-failed", OBJECT_SERVICE, find_job_failed },
	{ 355, "out-of-memory", OBJECT_SERVICE, find_out_of_memory },
	{ 360, "job-missed", OBJECT_SERVICE, find_job_missed },
	{ 370, "standby-missing", OBJECT_VOLUME, find_standby_missing },
	{ 380, "standby-too-old", OBJECT_VOLUME, find_standby_old },
	{ 385, "standby-lacks-image", OBJECT_VOLUME,
	  find_standby_without_image },
	{ 390, "standby-unchecked", OBJECT_VOLUME, find_standby_unchecked },
	{ 392, "write-missed", OBJECT_NODE, find_write_missed },
	{ 395, "often-frozen", OBJECT_VOLUME, find_often_frozen },
	{ 400, "no-failover", OBJECT_VOLUME, find_no_failover },
	{ 420, "data-cannot-move", OBJECT_VOLUME, find_data_stuck },
	{ 425, "data-undeleted", OBJECT_NODE, find_data_undeleted },
	{ 430, "host-cloned", OBJECT_NODE, find_host_cloned },
	{ 450, "update-paused", OBJECT_SERVICE, find_update_paused },
	{ 460, "update-stuck", OBJECT_SERVICE, find_update_stuck },
	{ 470, "update-rolled-back", OBJECT_SERVICE, find_update_rolled_back },
	{ 490, PROBLEM_DISK_NEARLY_FULL, OBJECT_NODE, find_disk_nearly_full },
};

/* ---- words for the finders ---------------------------------------------- */

const char *
problem_host_name(const struct search *s, const char *node_id)
{
	const char *id = str_or(node_id, "");
	const struct node_object *n = state_get(s->env->state, OBJECT_NODE, id);

	return n != NULL ? str_or(n->description.hostname, id) : id;
}

const char *
problem_pool_size(const struct search *s, uint64_t bytes)
{
	return arena_printf(s->a, "%lluG",
			    (unsigned long long)(bytes >> 29) + 1);
}

const char *
problem_task_name(const struct search *s, const struct task *t)
{
	if (t->standalone != NULL)
		return task_name(t, s->a);
	if (t->slot == 0)
		return arena_printf(s->a, "%s on %s", t->service_name,
				    problem_host_name(s, t->node_id));
	return arena_printf(s->a, "%s.%llu", t->service_name,
			    (unsigned long long)t->slot);
}

/* ---- the list ----------------------------------------------------------- */

static int
by_rank(const void *x, const void *y)
{
	const struct finder *a = x, *b = y;

	return a->rank != b->rank ? (int)a->rank - (int)b->rank
				  : strcmp(a->kind, b->kind);
}

/* Returns their number. */
static size_t
all_finders(struct finder ret[KINDS_MAX])
{
	size_t count = ARRAY_LEN(finders);

	memcpy(ret, finders, sizeof(finders));
	feature_each (f, problems)
		for (size_t i = 0; (*f)->problems[i].find != NULL; i++) {
			check(count < KINDS_MAX);
			ret[count++] = (*f)->problems[i];
		}
	qsort(ret, count, sizeof(*ret), by_rank);
	return count;
}

const char *
problem_kind(size_t index)
{
	struct finder all[KINDS_MAX];

	return index < all_finders(all) ? all[index].kind : NULL;
}

static int
by_name(const void *x, const void *y)
{
	const struct problem *a = x, *b = y;
	int r = str_cmp_natural(a->name, b->name);

	return r != 0 ? r : strcmp(a->id, b->id);
}

bool
problem_follows(const struct problem *p)
{
	return !str_empty(p->cause_key) && !str_eq(p->cause_key, p->key);
}

static const char *
time_key(const struct problem *p, struct arena *a)
{
	return arena_printf(a, "%lld", (long long)p->since);
}

int64_t
problem_acknowledged_at(const struct search *s, const char *kind,
			const struct object *o)
{
	const char *text = kvs_get(&state_cluster(s->env->state)->acknowledged,
				   arena_printf(s->a, "%s/%s", kind, o->id));
	int64_t since;

	return text != NULL && str_to_i64(text, &since) ? since : 0;
}

static void
add(const struct search *s, const struct finder *f, const struct object *o,
    struct problem *p, struct buf *list)
{
	check(!str_empty(p->cause));
	check(!str_empty(p->remedy));
	p->key = p->cause_key = arena_printf(s->a, "%s/%s", f->kind, o->id);
	p->kind = f->kind;
	p->type = object_type_name(o->type);
	p->id = o->id;
	p->real_name = o->type == OBJECT_CLUSTER
			       ? "cluster"
			       : str_or(object_name(o, s->a), o->id);
	p->name = alias_text(s->env->state, p->real_name, s->a);
	if (p->is_event)
		p->remedy =
			arena_printf(s->a,
				     "%s; or just acknowledge it: swarm "
				     "problems --acknowledge %s",
				     p->remedy, shell_word_show(s->a, p->name));
	p->cause = printable_line(s->a, p->cause, ' ');
	p->remedy = printable_line(s->a, p->remedy, ' ');
	if (!p->is_event ||
	    !str_eq(kvs_get(&state_cluster(s->env->state)->acknowledged,
			    p->key),
		    time_key(p, s->a)))
		buf_put(list, p, sizeof(*p));
}

/* A drill's services are covered by the result of the drill. */
static bool
is_of_drill(const struct object *o)
{
	return o->type == OBJECT_SERVICE &&
	       service_is_of_drill((const void *)o);
}

/* Nothing is expected of a stopped service, but its data stays at risk. */
static bool
is_stopped_for(const struct finder *f, const struct object *o)
{
	return o->type == OBJECT_SERVICE &&
	       ((const struct service *)o)->stopped_at != 0 &&
	       f->find != find_data_unsaved;
}

/* Appends to list, which is an array of struct problem. */
static void
find_kind(const struct search *s, const struct finder *f, struct buf *list)
{
	struct object_span all = state_all(s->env->state, f->of);
	size_t begin = list->len;

	for (size_t i = 0; i < all.count; i++) {
		struct problem p = { 0 };

		if (!is_of_drill(all.v[i]) && !is_stopped_for(f, all.v[i]) &&
		    f->find(s, all.v[i], &p))
			add(s, f, all.v[i], &p, list);
	}
	if (list->len > begin)
		qsort(list->p + begin,
		      (list->len - begin) / sizeof(struct problem),
		      sizeof(struct problem), by_name);
}

static void
use_aliases(const struct search *s, struct problem *p)
{
	const char **texts[] = { &p->cause, &p->remedy, &p->effect, &p->next };

	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		*texts[i] = alias_text(s->env->state, *texts[i], s->a);
}

struct problems
problems_find(const struct control_env *env, struct arena *a)
{
	struct homes_view homes;
	const struct search s = { env, a, .homes = &homes };
	struct finder all[KINDS_MAX];
	const size_t count = all_finders(all);
	owned(buf_fini) struct buf list = { 0 };
	struct problems ret = { 0 };

	check(all[0].find == find_no_leader);
	homes_view_init(&homes, env->state, env->controllers, env->now);
	for (size_t i = 0; i < (env->leaderless ? 1 : count); i++)
		find_kind(&s, &all[i], &list);
	if (list.len > 0)
		ret = (struct problems){ arena_dup(a, list.p, list.len),
					 list.len / sizeof(struct problem) };
	problems_trace(&s, ret);
	for (size_t i = 0; i < ret.count; i++)
		use_aliases(&s, &ret.v[i]);
	homes_view_end(&homes, NULL);
	return ret;
}

bool
problem_may_name(const struct search *s, const void *object)
{
	return s->env->asker == NULL ||
	       rights_see(s->env->state, s->env->asker, object);
}

/* A problem of a host or of the cluster may name any stack's objects. */
static bool
may_name_others(const struct problem *p)
{
	static const char *const types[] = { "node", "cluster", "rollout",
					     "address", "receiver" };
	static const char *const plain[] = {
		"no-leader",	   "on-hold",	  "majority-at-risk",
		PROBLEM_HOST_DOWN, "clock-wrong", "logins-failing"
	};
	bool may = false;

	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		may |= str_eq(p->type, types[i]);
	for (size_t i = 0; i < ARRAY_LEN(plain); i++)
		may &= !str_eq(p->kind, plain[i]);
	return may;
}

struct problems
problems_for(const struct control *c)
{
	const bool has_all_stacks = rights_see(c->env->state, c->r, NULL);
	struct control_env env = *c->env;
	struct problems all;

	env.asker = c->r;
	all = problems_find(&env, c->a);
	for (size_t i = 0; !has_all_stacks && i < all.count; i++) {
		if (may_name_others(&all.v[i]))
			all.v[i].cause = "it affects all stacks, so only an "
					 "admin can see the details";
		if (may_name_others(&all.v[i]) ||
		    str_eq(all.v[i].kind, PROBLEM_HOST_DOWN)) {
			all.v[i].remedy = "notify an admin";
			all.v[i].next = all.v[i].promotable = NULL;
		}
	}
	return all;
}

/* ---- the request -------------------------------------------------------- */

static bool
matches(const struct filters *f, const struct problem *p)
{
	return filters_match(f, "kind", p->kind) &&
	       filters_match(f, "type", p->type) &&
	       control_filter_prefix(f, "id", p->id) &&
	       (control_filter_prefix(f, "name", p->name) ||
		control_filter_prefix(f, "name", p->real_name));
}

/* A misspelt filter would say for ever that all is well. */
static bool
read_filters(struct control *c, struct filters *ret)
{
	static const char *const allowed[] = { "id", "kind", "name", "type",
					       NULL };
	struct finder all[KINDS_MAX];
	const size_t count = all_finders(all);
	const char *kinds[KINDS_MAX + 1] = { 0 };
	const char *types[KINDS_MAX + 1] = { 0 };

	for (size_t i = 0; i < count; i++) {
		kinds[i] = all[i].kind;
		types[i] = object_type_name(all[i].of);
	}
	return control_filters(c, allowed, ret) &&
	       control_filter_words(c, ret, "kind", kinds) &&
	       control_filter_words(c, ret, "type", types);
}

void
control_problem_list(struct control *c)
{
	struct control_list l;
	struct problems all;
	struct filters f;

	if (!read_filters(c, &f))
		return;
	all = problems_for(c);
	control_list_begin(c, (struct object_span){ 0 }, &l);
	/* No filter hides a missing leader: other problems are unknown. */
	for (size_t i = 0; i < all.count; i++)
		if (c->env->leaderless || matches(&f, &all.v[i]))
			control_list_put(&l, &problem_type, &all.v[i]);
	control_list_end(&l);
}

/* Returns the acknowledgements whose objects still exist. */
static struct kvs
still_needed(const struct state *state, struct arena *a)
{
	const struct kvs *all = &state_cluster(state)->acknowledged;
	struct kvs ret = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		const char *id = str_or(strchr(all->v[i].key, '/'), "/") + 1;

		if (state_get(state, OBJECT_VOLUME, id) != NULL ||
		    state_get(state, OBJECT_NODE, id) != NULL ||
		    state_get(state, OBJECT_POINT, id) != NULL)
			ret = kvs_with(&ret, a, arena_strdup(a, all->v[i].key),
				       arena_strdup(a, all->v[i].value));
	}
	return ret;
}

/* A loss is also named by its cause, by the host that has failed, and by its
 * stack. */
static bool
is_named(const struct state *state, struct problems all,
	 const struct problem *p, const char *name)
{
	for (const struct problem *x = all.v; x < all.v + all.count; x++)
		if ((x == p || str_eq(x->key, p->cause_key)) &&
		    (str_eq(x->name, name) || str_eq(x->real_name, name) ||
		     str_eq(x->key, name)))
			return true;
	return !str_empty(name) &&
	       (str_eq(p->lost_on, name) ||
		rights_is_of_stack(state, name,
				   state_get(state, OBJECT_VOLUME, p->id)));
}

void
control_problem_acknowledge(struct control *c)
{
	const struct problems all = problems_find(c->env, c->a);
	const char *name = str_or(c->r->params.name, "");
	struct cluster *to = object_clone(state_cluster(c->env->state));
	struct arena *a = object_arena(to);
	size_t count = 0;

	to->acknowledged = still_needed(c->env->state, a);
	for (size_t i = 0; i < all.count; i++) {
		const struct problem *p = &all.v[i];

		if (!p->is_event || !is_named(c->env->state, all, p, name))
			continue;
		to->acknowledged =
			kvs_with(&to->acknowledged, a, arena_strdup(a, p->key),
				 time_key(p, a));
		count++;
	}
	tx_put(&c->ret->tx, to, to->head.version.index);
	if (count > 0)
		control_propose(c, 200, "");
	else
		control_error(c->ret, 404,
			      "%.200s has no data loss to acknowledge; other "
			      "problems disappear once they are fixed: see "
			      "\"swarm problems\"",
			      name);
}
