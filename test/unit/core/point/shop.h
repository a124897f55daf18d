/*
 * shop.h - a leader with the stack shop on three nodes that carry out its
 * orders immediately, unless a test holds them up. The service shop_db has the
 * volume shop_data, with a standby, a backup, a former copy and the restore
 * point 1.1.
 */
#ifndef TEST_UNIT_CORE_POINT_SHOP_H
#define TEST_UNIT_CORE_POINT_SHOP_H

#include "core/api/problems/problems.h"
#include "core/codec/strings.h"
#include "core/drill/drills.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/standbys.h"
#include "core/protocol/backup/order.h"
#include "test/unit/core/manager/cluster.h"

#define HOSTS 3
#define ROUNDS 25 /* of a second, in which all work comes to an end */
#define SERVICE(stack, name, source, labels, env)                              \
	"{\"Spec\":{\"Name\":\"" stack "_" name                                \
	"\",\"Labels\":{\"" STACK_LABEL "\":\"" stack                          \
	"\"},\"TaskTemplate\":{\"ContainerSpec\":{"                            \
	"\"Image\":\"x\",\"Env\":[\"V=" env                                    \
	"\"],\"Mounts\":[{\"Type\":\"volume\","                                \
	"\"Source\":\"" source "\",\"Target\":\"/data\",\"VolumeOptions\":{"   \
	"\"Labels\":{" labels "}}}]}}}}"
#define PROTECTED "\"swarm.standby\":\"1\",\"swarm.backup\":\"@yearly\""
#define STACK(name, services)                                                  \
	"{\"Name\":\"" name "\",\"Services\":[" services "]}"
#define SHOP_DB(env) SERVICE("shop", "db", "shop_data", PROTECTED, env)
#define SHOP(env) STACK("shop", SHOP_DB(env))
#define SAVE_OF(name) "{\"Verb\":\"backup\",\"Volume\":\"" name "\"}"
#define SAVE SAVE_OF("shop_data")
#define RESTORE "{\"Verb\":\"restore\",\"Volume\":\"shop_data\"}"

struct shop_host {
	char id[8];
	bool is_down;
	const char *disk_fault;
	const char *folder; /* the only path that exists, or NULL */
	LIST_OF(struct volume_fact) facts;
	struct volume_orders orders;
	LIST_OF(struct standby_status) standbys; /* that a test makes up */
};

struct shop {
	struct cluster_test c;
	struct arena arena;
	struct shop_host hosts[HOSTS];
	struct asker askers[2];
	const char *answer; /* of the last request */
	/* Work that the nodes hold back for now: */
	const char *held_job;
	bool holds_starts, holds_stops, holds_comparisons, holds_syncs;
	bool repeats_syncs;  /* otherwise a standby keeps its first state */
	uint64_t comparison; /* the result of each; 0: COMPARISON_SAME */
};

static inline struct control_env
shop_env(struct node *n)
{
	struct shop *s = (struct shop *)n;

	return (struct control_env){ s->c.state, s->c.controllers, s->c.now,
				     &s->c.rand, .node_id = "node1" };
}

/* ---- disks --------------------------------------------------------------- */

static inline struct volume_fact *
shop_copy(struct shop_host *h, int role, const char *id, uint64_t epoch)
{
	for (uint32_t i = 0; i < h->facts.count; i++)
		if (h->facts.v[i].role == role &&
		    str_eq(h->facts.v[i].id, id) &&
		    (epoch == 0 || h->facts.v[i].epoch == epoch))
			return &h->facts.v[i];
	return NULL;
}

static inline struct volume_fact *
shop_write(struct shop *s, struct shop_host *h, int role,
	   const struct volume_order *o)
{
	struct volume_fact *f =
		shop_copy(h, role, o->id, role == COPY_INCOMING ? o->epoch : 0);

	if (f == NULL)
		*(f = array_push(&h->facts, &s->arena)) =
			(struct volume_fact){ 0 };
	if (f->epoch != o->epoch ||
	    (role != COPY_STANDBY && !str_eq(f->move, o->move)))
		*f = (struct volume_fact){
			role,
			o->name,
			o->id,
			o->epoch,
			role != COPY_STANDBY ? o->move : NULL,
			role != COPY_LIVE,
			VOLUME_PLAIN,
			.as_of = role_of(role)->is_mirror ? s->c.now.wall_ns : 0
		};
	return f;
}

static inline struct volume_report
shop_report(struct shop *s, const struct shop_host *h)
{
	struct volume_report r = { .disk_fault = h->disk_fault };

	for (uint32_t i = 0; i < h->facts.count; i++)
		*array_push(&r.facts, &s->arena) = h->facts.v[i];
	for (uint32_t i = 0; i < h->standbys.count; i++)
		*array_push(&r.standbys, &s->arena) = h->standbys.v[i];
	for (uint32_t i = 0; h->folder != NULL && i < h->orders.paths.count;
	     i++)
		*array_push(&r.paths, &s->arena) = (struct path_fact){
			h->orders.paths.v[i],
			.exists = str_eq(h->orders.paths.v[i], h->folder)
		};
	volume_report_tidy(&r);
	return r;
}

static inline void
shop_change(struct shop *s, struct shop_host *h, const struct volume_order *o)
{
	const struct volume_report r = shop_report(s, h);
	struct volume_fact *f = shop_copy(h, o->role, o->was_id, o->was_epoch);

	if (!volume_order_applies(o, &r))
		return;
	if (o->verb == VOLUME_MAKE)
		(void)shop_write(s, h, COPY_LIVE, o);
	else if (o->verb == VOLUME_DROP)
		*f = h->facts.v[--h->facts.count];
	else if (o->verb == VOLUME_SEAL || o->verb == VOLUME_UNSEAL)
		f->move = o->verb == VOLUME_SEAL ? o->move : NULL;
	else if (o->verb == VOLUME_RETIRE)
		*f = (struct volume_fact){ COPY_FORMER, f->name, f->id,
					   o->role == COPY_STANDBY &&
							   o->epoch != 0
						   ? o->epoch
						   : f->epoch,
					   .kind = VOLUME_PLAIN };
	else if (o->verb == VOLUME_MARK || o->verb == VOLUME_REVIVE)
		*f = (struct volume_fact){ COPY_LIVE, o->name, o->id, o->epoch,
					   .kind = VOLUME_PLAIN };
}

static inline void
shop_compare(struct shop *s, struct shop_host *h, const struct volume_order *o)
{
	struct volume_fact *f = shop_copy(h, o->role, o->was_id, o->was_epoch);

	if (f == NULL || s->holds_comparisons)
		return;
	f->comparison = s->comparison ?: COMPARISON_SAME;
	f->damaged_file = "table";
}

static inline void
shop_carry_out(struct shop *s, struct shop_host *h,
	       const struct volume_order *o, struct volume_report *to)
{
	if (verb_of(o)->class == VERB_CHANGES_DISK)
		shop_change(s, h, o);
	else if (o->verb == VOLUME_RECEIVE || o->verb == VOLUME_FILL)
		shop_write(s, h, COPY_INCOMING, o)->complete =
			o->last || o->verb == VOLUME_FILL;
	else if (o->verb == VOLUME_COMPARE)
		shop_compare(s, h, o);
	else if (o->verb == VOLUME_STILL)
		(void)shop_write(s, h, volume_order_mirror(o), o);
	else if (o->verb == VOLUME_STANDBY && o->last)
		shop_write(s, h, COPY_STANDBY, o)->move = o->move;
	else if (o->verb == VOLUME_STANDBY && s->repeats_syncs &&
		 !s->holds_syncs)
		shop_write(s, h, COPY_STANDBY, o)->as_of = s->c.now.wall_ns;
	else if (o->verb == VOLUME_STANDBY && !s->holds_syncs)
		(void)shop_write(s, h, COPY_STANDBY, o);
	if (verb_of(o)->class > VERB_CHANGES_DISK && o->verb != VOLUME_STILL &&
	    !str_empty(o->move))
		*array_push(&to->work, &s->arena) =
			(struct volume_work){ o->move, str_or(o->id, o->name),
					      true,
					      .round = (uint64_t)o->verb };
}

static inline struct shop_host *
shop_host(struct shop *s, const char *node_id)
{
	return &s->hosts[node_id[strlen("node")] - '1'];
}

static inline void
shop_disks(struct shop *s)
{
	const struct node_orders_list all = controllers_volume_orders(
		s->c.controllers, s->c.now, &s->arena);

	for (uint32_t i = 0; i < all.count; i++)
		model_copy(&volume_orders_type, all.v[i].orders, &s->arena,
			   &shop_host(s, all.v[i].node_id)->orders);
	for (struct shop_host *h = s->hosts; h < s->hosts + HOSTS; h++) {
		struct volume_report done = { 0 }, r;

		if (h->is_down)
			continue;
		for (uint32_t i = 0; i < h->orders.all.count; i++)
			if (s->held_job == NULL ||
			    !str_eq(h->orders.all.v[i].move, s->held_job))
				shop_carry_out(s, h, &h->orders.all.v[i],
					       &done);
		r = shop_report(s, h);
		r.work = done.work;
		controllers_volumes(s->c.controllers, h->id, &r);
	}
	ct_settle(&s->c);
}

/* ---- tasks --------------------------------------------------------------- */

static inline const struct backup_job *
shop_job_of(const struct shop *s, const struct task *t)
{
	state_each (struct backup_job, j, s->c.state, OBJECT_BACKUP_JOB)
		if (str_eq(j->task_id, t->head.id))
			return j;
	return NULL;
}

static inline bool
shop_restic(struct shop *s, const struct task *t, const struct backup_job *j)
{
	const char *line = "done: 2023-11-14T00:00:00Z stored";
	const struct task_status status = { s->c.now.wall_ns, TASK_COMPLETE,
					    .last_lines = { &line, 1 } };
	struct tx tx = { .wall_ns = s->c.now.wall_ns };

	if (s->held_job != NULL &&
	    (str_eq(j->head.id, s->held_job) || str_eq(j->run, s->held_job)))
		return false;
	if (j->verb == BACKUP_RESTORE)
		(void)shop_write(
			s, shop_host(s, j->node_id), COPY_INCOMING,
			&(struct volume_order){
				.name = arena_strdup(&s->arena, j->as),
				.id = arena_strdup(&s->arena, j->of.volume_id),
				.epoch = j->next_epoch,
				.move = arena_strdup(&s->arena, j->head.id) });
	controllers_task_status(s->c.controllers, s->c.now, t->node_id,
				t->head.id, &status, &tx);
	ct_apply(&s->c, &tx);
	return true;
}

static inline bool
shop_task(struct shop *s, const struct task *t)
{
	const bool stops = t->desired_state >= TASK_SHUTDOWN;

	if (t->status.state < TASK_ASSIGNED || t->status.state > TASK_RUNNING ||
	    shop_host(s, t->node_id)->is_down ||
	    shop_host(s, t->node_id)->disk_fault != NULL)
		return false;
	if (!stops && shop_job_of(s, t) != NULL)
		return shop_restic(s, t, shop_job_of(s, t));
	if (str_empty(t->system) && (stops ? s->holds_stops : s->holds_starts))
		return false;
	return ct_obey(&s->c, t);
}

static inline void
shop_tasks(struct shop *s)
{
	for (size_t i = 0; i < state_count(s->c.state, OBJECT_TASK); i++)
		if (shop_task(s, state_at(s->c.state, OBJECT_TASK, i)))
			ct_settle(&s->c);
}

/* ---- the leader ---------------------------------------------------------- */

static inline void
shop_apply(struct shop *s, const struct tx *tx)
{
	struct changes changes = { 0 };
	struct err e;

	EQ(state_apply(s->c.state, (struct tx *)tx, ++s->c.index, &changes, &e),
	   0);
	controllers_changed(s->c.controllers, &changes, s->c.now);
	changes_fini(&changes);
}

static inline void
shop_propose(struct feature_node *n, const struct tx *tx)
{
	shop_apply((struct shop *)n->node, tx);
	asker_proposed(n, true);
}

/* The tasks and the leader's own requests do their next step. */
static inline void
shop_leader(struct shop *s)
{
	const struct feature_part *parts[] = { &commit_part, &copy_part };

	shop_tasks(s);
	for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
		parts[i]->step(
			&(struct feature_node){ .self = &s->askers[i],
						.now = s->c.now,
						.arena = &s->arena,
						.state = s->c.state,
						.controllers = s->c.controllers,
						.node = (struct node *)s,
						.propose = shop_propose,
						.env = shop_env });
		ct_settle(&s->c);
	}
	ct_wait_ms(&s->c, 1000);
}

/* A second passes. */
static inline void
shop_round(struct shop *s)
{
	shop_disks(s);
	shop_leader(s);
}

static inline void
shop_run(struct shop *s)
{
	for (int i = 0; i < ROUNDS; i++)
		shop_round(s);
}

/* line is "METHOD PATH". Returns the status. */
static inline int
shop_ask(struct shop *s, const char *line, const char *body)
{
	const struct control_env env = shop_env((struct node *)s);
	owned(control_reply_fini) struct control_reply reply = { 0 };
	const char *path = strchr(line, ' ') + 1;
	struct request r = { 0 };
	struct err e;

	EQ(request_route(
		   arena_strndup(&s->arena, line, (size_t)(path - line - 1)),
		   path, &s->arena, &r, &e),
	   0);
	r.body = body;
	r.body_len = body != NULL ? strlen(body) : 0;
	control_request(&env, &r, &reply);
	s->answer = arena_strdup(&s->arena, buf_cstr(&reply.body));
	reply.tx.wall_ns = s->c.now.wall_ns;
	if (reply.propose)
		shop_apply(s, &reply.tx);
	ct_settle(&s->c);
	return reply.status;
}

/* The request succeeds, and its work is done. */
static inline void
shop_do(struct shop *s, const char *line, const char *body)
{
	if (shop_ask(s, line, body) >= 400)
		EQ_STR(s->answer, line);
	shop_run(s);
}

static inline const struct volume_object *
shop_volume(const struct shop *s, const char *name)
{
	const struct object_span all =
		state_all_named(s->c.state, OBJECT_VOLUME, name);

	EQ(all.count, 1);
	return all.v[0];
}

static inline void
shop_lose(struct shop *s, const char *node_id)
{
	struct node_object *n = ct_node(&s->c, node_id);

	n->status.state = NODE_DOWN;
	n->down_since = s->c.now.wall_ns;
	shop_host(s, node_id)->is_down = true;
	ct_node_put(&s->c, n);
}

/* Returns NULL if it is not listed. */
static inline const struct problem *
shop_problem(struct shop *s, const char *kind)
{
	const struct control_env env = shop_env((struct node *)s);
	const struct problems all = problems_find(&env, &s->arena);

	for (size_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].kind, kind))
			return arena_dup(&s->arena, &all.v[i], sizeof(*all.v));
	return NULL;
}

static inline void
shop_open(struct shop *s)
{
	static const uint8_t key[32];
	struct cluster *cluster;

	*s = (struct shop){ 0 };
	ct_init(&s->c, 0);
	for (int i = 0; i < HOSTS; i++) {
		struct node_object *n;

		snprintf(s->hosts[i].id, sizeof(s->hosts[i].id), "node%c",
			 '1' + i);
		n = ct_node_new(s->hosts[i].id);
		n->description.engine.version = release_name(RELEASE_THIS);
		ct_put(&s->c, n, TX_ABSENT);
	}
	cluster = object_clone(state_cluster(s->c.state));
	cluster->recovery_key = (struct bytes){ key, sizeof(key) };
	strings_add(&cluster->default_addr_pool, object_arena(cluster),
		    "10.0.0.0/8");
	cluster->subnet_size = 24;
	ct_put(&s->c, cluster, TX_ANY);
	shop_round(s);
	EQ(shop_ask(s, "POST /backups/target", "{\"Repository\":\"/t\"}"), 200);
	shop_do(s, "POST /stacks/shop/deploy", SHOP("1"));
	shop_do(s, "POST /backups/jobs", SAVE);
	shop_do(s, "POST /backups/jobs", RESTORE);
	shop_do(s, "POST /stacks/shop/points", NULL);
	EQ(shop_volume(s, "shop_data")->copies.count > 0, true);
}

static inline void
shop_close(struct shop *s)
{
	ct_fini(&s->c);
	arena_fini(&s->arena);
}

#endif
