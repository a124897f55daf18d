/*
 * version.c - finds the version of a stack that belongs to a backup of its
 * data.
 *
 * The cluster state is backed up after the data if a service has changed. So
 * the next backup of the state has that version in the stack's history, unless
 * the stack was removed in between. Then the previous one has it.
 */
#include <errno.h>

#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/history/history.h"
#include "core/manager/homes/source.h"
#include "core/manager/references.h"
#include "net/cli/backup/times.h"

#define SKEW_NS (300 * NS_PER_S) /* between the clocks of two hosts */

/* ---- the version --------------------------------------------------------- */

/* A stack that is created again may reuse the numbers of its revisions. */
static bool
was_current(const struct stack_entry *e, const struct stack_time *at)
{
	return at->revision != 0
		       ? e->number == at->revision &&
				 e->head.created_at <= at->time + SKEW_NS
		       : e->head.created_at <= at->time;
}

/* Returns a state without services if s does not have that version. */
static struct stack_state
version_in(const struct state *s, const char *stack,
	   const struct stack_time *at, struct arena *a)
{
	const struct entries all = history_entries(s, stack, a);

	if (all.count == 0 && at->revision == 0)
		return capture_stack(s, stack, a);
	for (uint32_t i = all.count; i > 0; i--) {
		const struct stack_entry *e = all.v[i - 1];

		if (!was_current(e, at))
			continue;
		if (i == all.count)
			return capture_stack(s, stack, a);
		if (e->state != NULL)
			return *e->state;
		break;
	}
	return (struct stack_state){ 0 };
}

static void
add_contents(const struct state *s, const char *stack, struct stack_backup *to,
	     struct arena *a)
{
	struct reference_list l = { .a = a };
	struct strings ids = { 0 };

	references_add_stack(&l, stack, &to->state);
	for (uint32_t i = 0; i < l.all.count; i++)
		if (!str_empty(l.all.v[i].content))
			strings_add(&ids, a, l.all.v[i].content);
	for (uint32_t i = 0; i < ids.count; i++) {
		const struct content *c =
			state_get(s, OBJECT_CONTENT, ids.v[i]);

		if (c != NULL)
			*array_push(&to->contents, a) = *c;
	}
}

static void
add_networks(const struct state *s, const char *stack, struct stack_backup *to,
	     struct arena *a)
{
	state_each (struct network, n, s, OBJECT_NETWORK)
		if (!str_eq(stack_of(&n->head), stack))
			to->networks =
				kvs_with(&to->networks, a, n->head.id, n->name);
}

/* ---- the volumes --------------------------------------------------------- */

/* The name of an anonymous or templated volume is not in the spec. */
static bool
is_source_of(const struct source *src, const struct service_spec *spec,
	     const struct backup_series *s)
{
	const struct snapshot_uses *all = &s->usage.mounts;

	for (uint32_t i = 0; (src->per_slot || src->per_node) && i < all->count;
	     i++)
		if (str_eq(all->v[i].service, spec->name) &&
		    str_eq(all->v[i].target, src->target))
			return true;
	return str_eq(src->text, s->of.name);
}

/* Returns whether the service mounts the volume, and adds its uses. */
static bool
find_uses(const struct service_spec *spec, const struct backup_series *s,
	  struct snapshot *to, struct arena *a)
{
	const struct sources all = sources_of(NULL, &spec->task, a);
	const struct snapshot_uses *had = &s->usage.mounts;
	bool is_mounted = false;

	for (uint32_t i = 0; i < all.count; i++)
		is_mounted |= is_source_of(&all.v[i], spec, s);
	for (uint32_t i = 0; i < had->count; i++) {
		struct snapshot_use use = had->v[i];

		if (!str_eq(use.service, spec->name) ||
		    (!is_mounted && str_empty(use.unnamed_of)))
			continue;
		use.subpath = NULL;
		*array_push(&to->uses, a) = use;
		is_mounted = true;
	}
	return is_mounted;
}

/* Only the packed series has the keys of anonymous volumes. */
static const struct backup_series *
series_then(const struct state *state, const struct backup_series *now)
{
	const struct backup_series *s =
		state_get(state, OBJECT_SERIES, now->head.id);

	return s != NULL && str_eq(s->usage.stack, now->usage.stack) ? s : now;
}

static int
add_part(const struct state *state, const struct volume_times *v,
	 const struct backup_listed *b, struct stack_backup *to,
	 struct arena *a)
{
	const struct backup_series *s = series_then(state, v->series);
	struct stack_backup_part p = {
		{ s->of.name, v->series->of.volume_id,
		  .node_id = v->series->node_id,
		  .size_bytes = s->known.size_bytes },
		s->of.repository,
		.is_data = s->usage.is_data,
	};
	bool is_mounted = false;

	for (uint32_t i = 0; i < to->state.services.count; i++)
		is_mounted |=
			find_uses(&to->state.services.v[i].spec, s, &p.of, a);
	if (is_mounted && v->err != NULL)
		return -EIO;
	if (!is_mounted || b == NULL)
		return 0;
	p.of.as_of = b->time;
	p.of.backup_id = b->id;
	p.of.backup_run = b->run;
	*array_push(&to->parts, a) = p;
	return 0;
}

/* ---- the request --------------------------------------------------------- */

/* Fails with -ENODATA if this backup of the state does not have the version. */
static int
pack_from(struct backup_reader *r, const struct stack_times *t,
	  const struct stack_time *at, const struct backup *b, struct buf *ret,
	  struct err *e)
{
	owned(buf_fini) struct buf packed = { .secret = true };
	owned(arena_wipe) struct arena a = { 0 };
	struct stack_backup x = { at->id,
				  version_in(b->state, t->stack, at, &a),
				  .source = r->source };

	if (x.state.services.count == 0)
		return -ENODATA;
	for (uint32_t i = 0; i < t->volumes.count; i++)
		if (add_part(b->state, &t->volumes.v[i], at->parts[i], &x, &a) <
		    0)
			return err_set(e, -EIO, "%s", t->volumes.v[i].err);
	add_contents(b->state, t->stack, &x, &a);
	add_networks(b->state, t->stack, &x, &a);
	model_pack(&stack_backup_type, &x, &packed);
	model_json_write(&stack_restore_type,
			 &(struct stack_restore){
				 { (const uint8_t *)packed.p, packed.len } },
			 ret);
	return 0;
}

int
version_pack(struct backup_reader *r, const struct stack_times *t,
	     const struct stack_time *at, struct buf *ret, struct err *e)
{
	const struct backup_listed *states[2] = { NULL }; /* next, previous */
	int code = -ENODATA;

	for (uint32_t i = 0; i < t->states.count; i++) {
		const struct backup_listed *s = &t->states.v[i];

		if (s->writer != at->first->writer)
			continue;
		if (s->time < at->time)
			states[1] = s;
		else if (states[0] == NULL)
			states[0] = s;
	}
	for (size_t i = 0; code == -ENODATA && i < ARRAY_LEN(states); i++) {
		owned(backup_fini) struct backup b = { 0 };

		if (states[i] != NULL)
			code = reader_get_state(r, states[i]->id, &b, e)
				       ?: pack_from(r, t, at, &b, ret, e);
	}
	return code != -ENODATA
		       ? code
		       : err_set(e, code,
				 "the target has the data of backup %s, but "
				 "not the version of %s that wrote it: choose "
				 "another backup, or restore only the data "
				 "with \"swarm volume restore --together\"",
				 at->id, t->stack);
}
