/* writers.c - the containers that write to a volume: they are paused while the
 * volume is copied, and may run only while it has a lease. */
#include "core/agent/agent_impl.h"
#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/text.h"

/* A folder also changes through a mount of a path in it, or above it. */
static bool
reaches(const struct mount *m, const char *name, struct arena *arena)
{
	const struct driver *d = m->volume != NULL ? m->volume->driver : NULL;
	const char *source =
		d != NULL ? kvs_get(&d->options, "device") : m->source;

	if (name[0] != '/')
		return m->type == MOUNT_VOLUME && str_eq(m->source, name);
	source = path_clean(str_or(source, ""), arena);
	return source != NULL &&
	       (path_is_within(source, name) || path_is_within(name, source));
}

static bool
writes_to(const struct agent *a, const struct local_task *lt, const char *name)
{
	owned(arena_fini) struct arena arena = { 0 };
	struct mounts all = volumes_mounts(a, lt, &arena);

	for (uint32_t i = 0; i < all.count; i++)
		if (!all.v[i].read_only && reaches(&all.v[i], name, &arena))
			return true;
	return false;
}

static bool
has_started(const struct local_task *lt)
{
	return lt->r.phase >= PHASE_STARTING && lt->r.phase <= PHASE_STOPPING;
}

uint64_t
agent_writers(const struct agent *a, const char *name, struct arena *arena,
	      struct strings *to)
{
	uint64_t hash = HASH_BEGIN;

	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];
		const int64_t facts[] = { has_started(lt), lt->r.started_at };

		if (!writes_to(a, lt, name))
			continue;
		if (has_started(lt))
			strings_add(to, arena, lt->id);
		hash = hash_add(hash, facts, sizeof(facts));
	}
	return hash;
}

uint64_t
agent_stop_writers(struct agent *a, const struct strings *tasks, struct now now)
{
	uint64_t longest_ns = 0;

	out_begin(a, now);
	for (uint32_t i = 0; i < tasks->count; i++) {
		struct local_task *lt = local_task_find(a, tasks->v[i]);

		if (lt->r.phase != PHASE_STOPPING)
			out_stop(a, lt, NULL, -1);
		longest_ns = max_u64(longest_ns,
				     (uint64_t)task_stop_grace_ns(lt->task));
	}
	return longest_ns / NS_PER_MS;
}

/* ---- leases -------------------------------------------------------------- */

/* Returns the task's lease that ends first. */
static struct volume_lease
lease_of(const struct agent *a, const struct local_task *lt)
{
	struct volume_lease first = { .until_ms = LEASE_ENDLESS };

	for (uint32_t i = 0; a->gate != NULL && i < a->gate->leases.count;
	     i++) {
		const struct volume_lease *l = &a->gate->leases.v[i];

		if (l->until_ms < first.until_ms && writes_to(a, lt, l->name))
			first = *l;
	}
	return first;
}

/* Until the disk was read, any volume may have guards. */
const char *
writers_missing_lease(const struct agent *a, const struct local_task *lt)
{
	const struct volume_lease l = lease_of(a, lt);

	for (uint32_t i = 0; i < lt->task->holds.count; i++)
		if (a->gate != NULL && !a->gate->known &&
		    !str_empty(lt->task->holds.v[i].id))
			return lt->task->holds.v[i].name;
	return l.until_ms <= a->now.mono_ms ? l.name : NULL;
}

/* If a volume has vanished from the disk, its guards have vanished with it. */
static bool
knows_guards(const struct agent *a, const struct local_task *lt)
{
	if (a->gate == NULL || !a->gate->known || lt->task == NULL)
		return false;
	for (uint32_t i = 0; i < lt->task->holds.count; i++) {
		const struct hold *h = &lt->task->holds.v[i];

		if (!str_empty(h->id) &&
		    !str_starts(str_or(h->name, "/"), "/") &&
		    !volume_fact_is(
			    volume_report_live(&a->gate->report, h->name),
			    h->id, h->epoch))
			return false;
	}
	return true;
}

void
writers_pass_lease(struct agent *a, struct local_task *lt)
{
	const uint64_t until_ms =
		has_started(lt) ? lease_of(a, lt).until_ms : LEASE_ENDLESS;

	lt->has_lease |= until_ms != LEASE_ENDLESS;
	if (!a->scanned || !has_started(lt) || !lt->has_lease ||
	    until_ms == 0 || until_ms == lt->lease_ms)
		return;
	if (lt->lease_ms != LEASE_ENDLESS && !knows_guards(a, lt))
		return;
	lt->lease_ms = until_ms;
	out_order(a, lt, RUNNER_LEASE, NULL)->lease_ms = until_ms;
}

bool
agent_enforces_lease(const struct agent *a, const char *name)
{
	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];

		if (has_started(lt) && writes_to(a, lt, name) &&
		    (lt->lease_ms == 0 || lt->lease_ms == LEASE_ENDLESS ||
		     lt->leased_ms != lt->lease_ms))
			return false;
	}
	return a->scanned;
}
