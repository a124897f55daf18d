/* user.c - a user with backups, who gives any command at any time. After the
 * faults, the user follows the remedies until each volume has a good backup. */
#include <stdlib.h>
#include <string.h>

#include "core/backup/backups.h"
#include "core/base/str.h"
#include "core/model/token.h"
#include "test/sim/backup/backup.h"
#include "test/sim/backup/hooks.h"

#define ADVICE_US (2 * US_PER_S)
#define STEP_US (100 * US_PER_MS)
#define TIMEOUT_US (120 * US_PER_S)
#define TEXT(w, ...) arena_printf(backup_arena(w), __VA_ARGS__)

static const struct state *
tables(struct world *w)
{
	return node_state(admin_leader(w)->node);
}

static void
send(struct world *w, struct question q)
{
	world_trace(w, "user: %s", str_or(q.body, "-"));
	(void)ask(admin_leader(w), &q);
}

static void
on_answer(struct world *w, void *ctx, uint64_t arg, const struct answer *a)
{
	(void)ctx, (void)arg;
	w->backups->status = a->status ?: -1;
}

int
backup_ask(struct host *h, struct question q)
{
	struct world *w = h->w;
	const uint64_t until_us = w->us + TIMEOUT_US;

	if (w->failed || !host_answers(h))
		return -1;
	w->backups->status = 0;
	q.fn = on_answer;
	(void)ask(h, &q);
	while (!w->failed && w->backups->status == 0 && w->us < until_us)
		world_run(w, w->us + STEP_US);
	return w->backups->status;
}

/* ---- settings ------------------------------------------------------------ */

static const char *
some_mode(struct world *w)
{
	static const char *const modes[] = { "pause", "pause", "stop", "live" };

	return modes[dice(w, ARRAY_LEN(modes))];
}

const char *
backup_labels(struct world *w, const char *others, struct arena *a)
{
	const char *mode;

	if (w->backups == NULL || dice(w, 2) == 0)
		return others;
	mode = some_mode(w);
	return arena_printf(a, "%s%s\"" LABEL_BACKUP_MODE "\":\"%s\"%s", others,
			    *others != '\0' ? "," : "", mode,
			    dice(w, 2) == 0
				    ? ""
				    : ",\"" LABEL_BACKUP_BEFORE
				      "\":\"dump\",\"" LABEL_BACKUP_AFTER
				      "\":\"tidy\"");
}

void
backup_set_schedule(struct world *w, const char *schedule)
{
	const unsigned long long version =
		state_cluster(tables(w))->head.version.index;

	send(w,
	     (struct question){
		     OP_SWARM_UPDATE,
		     NULL,
		     { { "version", TEXT(w, "%llu", version) } },
		     1,
		     .body = TEXT(w,
				  "{\"Labels\":{\"" LABEL_BACKUP
				  "\":\"%s\",\"" LABEL_BACKUP_KEEP
				  "\":\"last=2,hourly=2\",\"" LABEL_BACKUP_IMAGE
				  "\":\"img:3\"}}",
				  schedule) });
}

const char *
backup_target_body(struct world *w)
{
	const char *where = w->backups->where;

	return TEXT(w, "{\"Repository\":\"%s\",\"Credentials\":\"%s\"}", where,
		    backup_is_remote(where) ? "AWS_ACCESS_KEY_ID=a\\n" : "");
}

static void
set_target(struct world *w)
{
	send(w,
	     (struct question){ OP_TARGET_SET, .body = backup_target_body(w) });
}

static void
set_key(struct world *w)
{
	static const uint8_t key[UNLOCK_KEY_BYTES] = { 1 };
	char text[UNLOCK_KEY_LEN + 1];

	recovery_key_write(key, text);
	send(w, (struct question){ OP_BACKUP_KEY_SET,
				   .body = TEXT(w, "{\"Key\":\"%s\"}", text) });
}

/* Takes the next step, or returns true if none is left. */
static bool
set_up(struct world *w, const char *schedule)
{
	const struct cluster *c = state_cluster(tables(w));

	if (!str_eq(kvs_get(&c->spec.labels, LABEL_BACKUP), schedule))
		backup_set_schedule(w, schedule);
	else if (c->recovery_key.len == 0)
		set_key(w);
	else if (c->backup_target == NULL ||
		 !str_eq(c->backup_target->repository, w->backups->where))
		set_target(w);
	else
		return true;
	return false;
}

static void
change_target(struct world *w)
{
	const uint64_t how = dice(w, 3);

	if (how == 0)
		send(w, (struct question){ .op = OP_TARGET_REMOVE });
	if (how == 1)
		w->backups->where = backup_is_remote(w->backups->where)
					    ? TARGET_DIRECTORY
					    : TARGET_REMOTE;
	if (how != 0)
		set_target(w);
}

/* ---- jobs ---------------------------------------------------------------- */

static const void *
some_object(struct world *w, enum object_type type)
{
	struct object_span all = state_all(tables(w), type);

	return all.count > 0 ? all.v[dice(w, all.count)] : NULL;
}

static const char *
maybe_host(struct world *w)
{
	return dice(w, 4) == 0 ? w->hosts[dice(w, (uint64_t)w->host_count)].name
			       : NULL;
}

static void
start_job(struct world *w, struct backup_request r)
{
	owned(buf_fini) struct buf body = { 0 };

	model_json_write(&backup_request_type, &r, &body);
	send(w, (struct question){ OP_BACKUP_JOB_NEW,
				   .query = { { "accept", "data" } },
				   .query_count = 1, .body = buf_cstr(&body) });
}

static struct backup_request
some_request(struct world *w, enum backup_verb verb)
{
	const char *name =
		dice(w, 8) == 0 ? NULL : services_source(w, services_some(w));

	return (struct backup_request){ verb, name, .on = maybe_host(w) };
}

static void
save(struct world *w)
{
	start_job(w, some_request(w, BACKUP_SAVE));
}

static void
restore(struct world *w)
{
	struct backup_request r = some_request(w, BACKUP_RESTORE);

	r.to = maybe_host(w);
	if (dice(w, 6) == 0) {
		r.as = "copy";
		r.options.salvages = dice(w, 2) == 0;
		r.options.path = dice(w, 3) == 0 ? "a/file" : NULL;
	}
	if (dice(w, 6) == 0)
		r.at = backup_true_time(w) - 10 * NS_PER_S;
	start_job(w, r);
}

static void
cancel_job(struct world *w, const struct backup_job *j)
{
	if (j == NULL)
		return;
	if (j->recovers)
		rules_turns(w, j->of.name)->awaits_restore = false;
	send(w, (struct question){ OP_BACKUP_JOB_CANCEL,
				   .target = data_keep(w, j->head.id) });
}

static void
cancel(struct world *w)
{
	cancel_job(w, some_object(w, OBJECT_BACKUP_JOB));
}

static void
look(struct world *w)
{
	static const enum op ops[] = { OP_TARGET_INSPECT, OP_BACKUP_JOB_LIST,
				       OP_BACKUP_KEY, OP_HOLD_INSPECT };
	const uint64_t at = dice(w, ARRAY_LEN(ops) + 1);

	if (at < ARRAY_LEN(ops))
		send(w, (struct question){ .op = ops[at] });
	else
		start_job(w, some_request(w, BACKUP_LIST));
}

void
backup_command(struct world *w)
{
	static const struct {
		unsigned share; /* per 100 turns */
		void (*give)(struct world *w);
	} commands[] = {
		{ 10, save }, { 9, restore },	    { 4, cancel },
		{ 4, look },  { 1, change_target }, { 5, target_disturb },
	};
	uint64_t at = dice(w, sim_has(w, WITH_STANDBYS) ? 400 : 100);

	if (admin_leader(w) == NULL ||
	    !set_up(w, sim_has(w, WITH_STANDBYS) ? "@every 1m" : OFTEN))
		return;
	for (size_t i = 0; i < ARRAY_LEN(commands); at -= commands[i++].share)
		if (at < commands[i].share) {
			commands[i].give(w);
			return;
		}
}

/* ---- after the faults ---------------------------------------------------- */

static bool
has_home_down(struct world *w, const struct backup_job *j)
{
	const struct volume_object *o = state_get(tables(w), OBJECT_VOLUME,
						  str_or(j->of.volume_id, ""));
	const struct node_object *n =
		o != NULL ? state_get(tables(w), OBJECT_NODE,
				      str_or(o->node_id, ""))
			  : NULL;

	return n != NULL && n->status.state == NODE_DOWN;
}

/* Such a job waits for minutes, or until a user acts, and says why. */
static bool
needs_user(struct world *w, const struct backup_job *j)
{
	const struct program *p = program_of(w, j->restic_id);

	if (j->phase == BACKUP_QUEUED && j->started_at != 0 &&
	    has_home_down(w, j))
		return true;
	if (j->phase == BACKUP_COMMIT) /* its disk has lost the new copy */
		return p != NULL && copies_get(p->host, p->inode) == NULL;
	return str_starts(str_or(j->waits, ""), "a running task") ||
	       str_eq(j->waits, "a node");
}

/* Returns a job that has not ended, or NULL. */
static const char *
maintain_jobs(struct world *w)
{
	struct object_span all = state_all(tables(w), OBJECT_BACKUP_JOB);
	const char *why = NULL;

	for (size_t i = 0; i < all.count; i++) {
		const struct backup_job *j = all.v[i];

		/* The error of its task says what to do without the node. */
		if (j->phase == BACKUP_ENDED ||
		    str_ends(str_or(j->waits, ""), "is down"))
			continue;
		why = TEXT(w, "job %.5s of %s stays in phase %s: %s",
			   j->head.id, j->of.name,
			   enum_name(&backup_phase_names, j->phase),
			   str_or(j->waits, ""));
		if (needs_user(w, j) &&
		    llabs(backup_true_time(w) - j->phase_at) > 8 * NS_PER_S) {
			cancel_job(w, j);
			break;
		}
	}
	return why;
}

void
backup_await_jobs(struct world *w)
{
	const uint64_t until_us = w->us + 2 * TIMEOUT_US;
	const char *why = NULL;

	for (int quiet = 0; quiet < 3 && !w->failed;) {
		world_run(w, w->us + 5 * STEP_US);
		why = admin_leader(w) != NULL ? maintain_jobs(w) : "no leader";
		quiet = why == NULL ? quiet + 1 : 0;
		if (why != NULL && w->us > until_us)
			world_fail(w, "the backups do not end: %s", why);
	}
}

/* A recovery that has failed is given up, as its problem offers. */
static bool
gives_up(struct world *w)
{
	struct object_span all = state_all(tables(w), OBJECT_BACKUP_JOB);

	for (size_t i = 0; i < all.count; i++) {
		const struct backup_job *j = all.v[i];

		if (j->recovers && !str_empty(j->err)) {
			cancel_job(w, j);
			return true;
		}
	}
	return false;
}

/* The user's own services or hosts stand in the way of these. */
static bool
is_hopeless(const char *err)
{
	static const char *const words[] = {
		BACKUP_CANCELLED, "cannot stop",     "several services",
		"is missing on",  "is down or gone",
	};

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (strstr(err, words[i]) != NULL)
			return true;
	return false;
}

static bool
has_options(const struct backup_options *o)
{
	return o->takes_over || o->accepts || o->repairs || o->salvages ||
	       !str_empty(o->path);
}

static const char *
repeat_failed(struct world *w)
{
	struct object_span all = state_all(tables(w), OBJECT_SERIES);

	for (size_t i = 0, from = dice(w, 100); i < all.count; i++) {
		const struct backup_series *s = all.v[(from + i) % all.count];
		struct backup_request r = {
			.verb = BACKUP_SAVE,
			.options = { s->known.is_taken,
				     .repairs = s->known.is_damaged }
		};
		const char *why;

		if ((s->failures == 0 && !has_options(&r.options)) ||
		    s->scheduled_at == 0 || s->is_lost ||
		    (s->of.kind != BACKUP_OF_STATE &&
		     is_hopeless(str_or(s->err, ""))))
			continue;
		why = TEXT(w, "the backup of %s fails: %s", s->of.name,
			   str_or(s->err, ""));
		if (s->of.kind == BACKUP_OF_VOLUME)
			r.volume = s->of.name;
		r.options.accepts = strstr(why, "--accept") != NULL;
		if (r.options.takes_over)
			w->backups->targets->successor = w->backups->cluster;
		if (w->us >= w->backups->advice_us + ADVICE_US) {
			w->backups->advice_us = w->us;
			start_job(w, r);
		}
		return why;
	}
	return NULL;
}

const char *
backup_rest(struct world *w)
{
	const char *why;

	if (w->backups == NULL)
		return NULL;
	target_heal(w);
	if (!set_up(w, RARELY))
		return "backups are not set up";
	why = maintain_jobs(w);
	if (why != NULL)
		return why;
	return gives_up(w) ? "a recovery has failed" : repeat_failed(w);
}
