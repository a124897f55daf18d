/* times.c - see times.h. */
#include "net/cli/backup/times.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/backup/backups.h"

#include "core/base/mem.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/fields.h"
#include "core/codec/strings.h"
#include "exec/os/random.h"
#include "net/cli/cluster/backup.h"
#include "net/cli/volume/copy_wait.h"
#include "net/tls/backup_file.h"

#define DIGITS "0123456789"
#define ENTRY_DIGITS_MAX 8 /* a time in seconds has more */

const char *
times_text(int64_t ns, struct arena *a)
{
	char *text = arena_alloc(a, TIME_TEXT_MAX);

	time_format(ns / NS_PER_S * NS_PER_S, text);
	return text;
}

/* ---- the target ---------------------------------------------------------- */

static int
read_source(struct backup_reader *r, struct err *e)
{
	struct backup_target t = { .repository = flag_str(r->p, "from") };
	char *text = arena_alloc(&r->cli->arena, UNLOCK_KEY_LEN + 1);
	uint8_t key[UNLOCK_KEY_BYTES];
	int code;

	if (!flag_given(r->p, "key-file"))
		return err_set(e, -EINVAL,
			       "--from needs --key-file, with the recovery key "
			       "of the cluster that made the backups");
	code = backup_read_target(r->cli, r->p, &t, e)
		       ?: backup_find_key(r->cli, r->p, key, e);
	if (code < 0)
		return code;
	recovery_key_write(key, text);
	mem_wipe(key, sizeof(key));
	r->source = arena_dup(
		&r->cli->arena,
		&(struct backup_location){ t.repository, t.credentials, text },
		sizeof(*r->source));
	return 0;
}

int
reader_get_state(struct backup_reader *r, const char *id, struct backup *ret,
		 struct err *e)
{
	owned(buf_fini) struct buf content = { .secret = true };
	uint8_t key[UNLOCK_KEY_BYTES];
	int code = backup_fetch_state(
		r->cli,
		&(struct backup_request){ BACKUP_RESTORE, .snapshot = id,
					  .source = r->source },
		&content, e);

	if (code == 0)
		code = r->source != NULL
			       ? recovery_key_read(r->source->key, key, e)
			       : backup_find_key(r->cli, r->p, key, e);
	if (code == 0)
		code = backup_file_open(key, &content, e);
	mem_wipe(key, sizeof(key));
	return code ?: backup_unpack(&content, random_u64(), ret, e);
}

static void
add_series(struct backup_reader *r, const struct backup_series *s)
{
	if (!str_empty(s->usage.stack) && !str_empty(s->node_id))
		model_copy(&backup_series_type, s, &r->cli->arena,
			   array_add(&r->series, &r->cli->arena));
}

static int
get_foreign_series(struct backup_reader *r, struct err *e)
{
	owned(backup_fini) struct backup b = { 0 };
	const int code = read_source(r, e) ?: reader_get_state(r, NULL, &b, e);
	struct homes_view v;

	if (code < 0)
		return code;
	homes_view_init(&v, b.state, NULL, (struct now){ 0 });
	state_each (struct backup_series, s, b.state, OBJECT_SERIES) {
		struct backup_series now = *s;

		now.usage = usage_of_series(&v, s);
		add_series(r, &now);
	}
	homes_view_end(&v, NULL);
	return 0;
}

struct target_answer {
	LIST_OF(struct backup_series) series, pending;
};

/* clang-format off */
#define THIS struct target_answer
LOCAL_TYPE(target_answer, "Target",
	LIST(series, "Series", 1, 0, backup_series),
	LIST(pending, "Pending", 2, 0, backup_series));
#undef THIS
/* clang-format on */

int
reader_open(struct backup_reader *r, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	struct target_answer all = { 0 };
	int code;

	if (flag_given(r->p, "from"))
		return get_foreign_series(r, e);
	if (flag_given(r->p, "key-file") || flag_given(r->p, "credentials"))
		return err_set(e, -EINVAL,
			       "--key-file and --credentials need --from");
	code = cli_ask(r->cli, "GET", "/backups/target", NULL, &body, e)
		       ?: model_json_read(&target_answer_type, body.p, body.len,
					  &r->cli->arena, &all, e);
	for (uint32_t i = 0; i < all.series.count; i++)
		add_series(r, &all.series.v[i]);
	for (uint32_t i = 0; i < all.pending.count; i++)
		add_series(r, &all.pending.v[i]);
	r->has_no_target = code == -ENOENT;
	return r->has_no_target ? 0 : code;
}

/* ---- the lists ----------------------------------------------------------- */

static struct backup_request
list_request(const struct backup_reader *r, const struct backup_series *s)
{
	return (struct backup_request){ BACKUP_LIST, s->of.name,
					.source = r->source,
					.repository = s->of.repository };
}

/* The jobs run concurrently. A repository that cannot be read does not hide the
 * others. */
static int
list_repositories(struct backup_reader *r, bool with_states,
		  struct stack_times *t, struct err *e)
{
	struct arena *a = &r->cli->arena;
	const char **runs = arena_array(a, t->volumes.count, sizeof(*runs));
	const char *states = NULL;
	int code = 0;

	for (uint32_t i = 0; code == 0 && i < t->volumes.count; i++) {
		const struct backup_request q =
			list_request(r, t->volumes.v[i].series);

		code = backup_start(r->cli, &q, &runs[i], e);
	}
	if (code == 0 && with_states)
		code = backup_start(r->cli,
				    &(struct backup_request){
					    BACKUP_LIST, .source = r->source },
				    &states, e)
			       ?: backup_read_listing(r->cli, states,
						      &t->states, e);
	for (uint32_t i = 0; code == 0 && i < t->volumes.count; i++) {
		struct volume_times *v = &t->volumes.v[i];

		if (backup_read_listing(r->cli, runs[i], &v->all, e) < 0)
			v->err = arena_strdup(a, e->msg);
	}
	return code;
}

static bool
is_same_run(const struct backup_listed *x, const struct backup_listed *y)
{
	return x == y || (!str_empty(x->run) && str_eq(x->run, y->run));
}

static const struct backup_listed *
part_for(const struct backup_listing *all, const struct backup_listed *first)
{
	const struct backup_listed *earlier = NULL;

	for (uint32_t i = all->count; i > 0; i--) {
		const struct backup_listed *b = &all->v[i - 1];

		if (is_same_run(b, first))
			return b;
		if (earlier == NULL && b->time <= first->time &&
		    (b->writer == first->writer || !str_eq(b->origin, "other")))
			earlier = b;
	}
	return earlier;
}

static bool
share_service(const struct backup_usage *x, const struct backup_usage *y)
{
	for (uint32_t i = 0; x->is_data && y->is_data && i < x->mounts.count;
	     i++)
		for (uint32_t k = 0; k < y->mounts.count; k++)
			if (str_eq(x->mounts.v[i].service,
				   y->mounts.v[k].service))
				return true;
	return false;
}

/* A database may not start with its tables of one time and its log of another.
 * A volume that is no longer backed up may not be in use at all. */
static const char *
find_mixture(const struct stack_times *t, const struct stack_time *x,
	     struct arena *a)
{
	for (uint32_t i = 0; i < t->volumes.count; i++) {
		const struct backup_series *late = t->volumes.v[i].series;

		if (x->parts[i] == NULL || is_same_run(x->parts[i], x->first))
			continue;
		for (uint32_t k = 0; k < t->volumes.count; k++)
			if (x->parts[k] != NULL &&
			    is_same_run(x->parts[k], x->first) &&
			    share_service(&late->usage,
					  &t->volumes.v[k].series->usage))
				return arena_printf(
					a, "incomplete: %s is from %s",
					late->of.name,
					times_text(x->parts[i]->time, a));
	}
	return NULL;
}

static void
add_backup(const struct backup_reader *r, struct stack_times *t,
	   const struct backup_listed *b)
{
	struct arena *a = &r->cli->arena;
	struct stack_time x = { arena_printf(a, "%.8s", b->id), b->time,
				b->revision, .first = b };

	for (uint32_t i = 0; i < t->all.count; i++)
		if (is_same_run(t->all.v[i].first, b))
			return;
	x.parts = arena_array(a, t->volumes.count, sizeof(const void *));
	for (uint32_t i = 0; i < t->volumes.count; i++)
		x.parts[i] = part_for(&t->volumes.v[i].all, b);
	x.trouble = r->source == NULL && str_eq(b->origin, "other")
			    ? "made by another cluster"
			    : find_mixture(t, &x, a);
	*array_push(&t->all, a) = x;
}

static const char *
trouble_of(const struct point *p, struct arena *a)
{
	for (uint32_t i = 0; i < p->snapshots.count; i++)
		if (!str_empty(p->snapshots.v[i].trouble))
			return arena_printf(a, "unusable: %s: %s",
					    p->snapshots.v[i].name,
					    p->snapshots.v[i].trouble);
	return NULL;
}

static int
add_points(struct cli *cli, struct stack_times *t, struct err *e)
{
	struct arena *a = &cli->arena;
	const char *filter = arena_printf(a, "stack=%s", t->stack);
	struct point_list all = { 0 };
	const int r =
		copy_ask_points(cli, &(struct strings){ &filter, 1 }, &all, e);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct point *p = &all.v[i];

		if (p->phase == POINT_READY && p->origin != POINT_FOR_COPY)
			*array_push(&t->all, a) = (struct stack_time){
				point_name(p, a), p->head.created_at, p->entry,
				p, .trouble = trouble_of(p, a)
			};
	}
	return r;
}

static int
by_repository(const void *x, const void *y)
{
	const struct volume_times *a = x, *b = y;

	return strcmp(a->series->of.repository, b->series->of.repository);
}

static int
newest_first(const void *x, const void *y)
{
	const struct stack_time *a = x, *b = y;

	return (a->time < b->time) - (a->time > b->time);
}

int
times_list(struct backup_reader *r, const char *stack, unsigned parts,
	   struct stack_times *ret, struct err *e)
{
	int code = 0;

	*ret = (struct stack_times){ .stack = stack };
	for (uint32_t i = 0; i < r->series.count; i++)
		if (str_eq(r->series.v[i].usage.stack, stack))
			array_add(&ret->volumes, &r->cli->arena)->series =
				&r->series.v[i];
	if (ret->volumes.count > 0) {
		qsort(ret->volumes.v, ret->volumes.count,
		      sizeof(*ret->volumes.v), by_repository);
		code = list_repositories(r, parts & TIMES_STATES, ret, e);
	}
	for (uint32_t i = 0; i < ret->volumes.count; i++)
		for (uint32_t k = 0; k < ret->volumes.v[i].all.count; k++)
			add_backup(r, ret, &ret->volumes.v[i].all.v[k]);
	if (code == 0 && r->source == NULL && (parts & TIMES_POINTS))
		code = add_points(r->cli, ret, e);
	if (ret->all.count > 1)
		qsort(ret->all.v, ret->all.count, sizeof(*ret->all.v),
		      newest_first);
	return code;
}

/* ---- the choice ---------------------------------------------------------- */

int
times_check_any(const struct backup_reader *r, const struct stack_times *t,
		struct err *e)
{
	struct arena *a = &r->cli->arena;
	struct name_list names = { 0 };
	struct strings stacks = { 0 };

	if (t->all.count > 0)
		return 0;
	if (r->has_no_target)
		return err_set(
			e, -ENOENT,
			"stack %s has no backup, because " BACKUP_NO_TARGET
			": run \"" BACKUP_TARGET_REMEDY "\"; for the "
			"backups of another cluster, use --from",
			t->stack);
	if (t->volumes.count > 0 && t->volumes.v[0].err != NULL)
		return err_set(e, -ENOENT, "%s", t->volumes.v[0].err);
	for (uint32_t i = 0; i < r->series.count; i++)
		strings_add(&stacks, a, r->series.v[i].usage.stack);
	for (uint32_t i = 0; i < stacks.count; i++)
		name_list_add(&names, a, stacks.v[i]);
	if (stacks.count > 0)
		return err_set(e, -ENOENT,
			       "stack %s has no backup; the stacks with "
			       "backups are: %s",
			       t->stack, name_list_text(&names, a));
	if (r->source != NULL)
		return err_set(e, -ENOENT,
			       "that target has the state of a cluster, but no "
			       "backup of a stack's data");
	return err_set(e, -ENOENT,
		       "stack %s has no backup, and neither has any other: see "
		       "\"swarm backup target show\"; for the backups of "
		       "another cluster, use --from",
		       t->stack);
}

bool
times_names_point(const char *at)
{
	const size_t len = strspn(at, DIGITS);

	return len > 0 && len <= ENTRY_DIGITS_MAX && at[len] == '.' &&
	       at[len + 1] != '\0' &&
	       at[len + 1 + strspn(at + len + 1, DIGITS)] == '\0';
}

static bool
has_id(const struct stack_times *t, const struct stack_time *x, const char *id)
{
	for (uint32_t i = 0; x->point == NULL && i < t->volumes.count; i++)
		if (x->parts[i] != NULL && is_same_run(x->parts[i], x->first) &&
		    str_starts(x->parts[i]->id, id))
			return true;
	return str_eq(x->id, id);
}

/* A point that undoes a restore has the data that the user has rejected. */
static bool
fits(const struct stack_time *x, int64_t at)
{
	if (x->trouble != NULL)
		return false;
	return at != 0 ? x->time / NS_PER_S <= at / NS_PER_S
		       : x->point == NULL ||
				 x->point->origin != POINT_BEFORE_RETURN;
}

const struct stack_time *
times_choose(const struct backup_reader *r, const struct stack_times *t,
	     struct err *e)
{
	const char *text = flag_str(r->p, "at");
	struct backup_request at = { 0 };

	if (times_names_point(text))
		at.snapshot = text;
	else if (backup_read_at(r->cli, r->p, &at, e) < 0)
		return NULL;
	if (times_check_any(r, t, e) < 0)
		return NULL;
	for (uint32_t i = 0; i < t->all.count; i++)
		if (at.snapshot != NULL ? has_id(t, &t->all.v[i], at.snapshot)
					: fits(&t->all.v[i], at.at))
			return &t->all.v[i];
	if (at.snapshot != NULL)
		(void)err_set(e, -ENOENT,
			      "stack %s has no backup or restore point %.64s: "
			      "see \"swarm backup ls %s\"",
			      t->stack, text, t->stack);
	else
		(void)err_set(e, -ENOENT,
			      "stack %s has no complete backup from %s or "
			      "earlier: pass --at with an ID from \"swarm "
			      "backup ls %s\"",
			      t->stack,
			      times_text(at.at ?: r->cli->clock_ns(r->cli),
					 &r->cli->arena),
			      t->stack);
	return NULL;
}
