/* writers.c - the containers that write to a volume: they are paused while the
 * volume is copied, and may run only while it has a lease. */
#include <string.h>

#include "core/agent/agent_impl.h"
#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/proxy/route.h"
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

bool
agent_routes_are_fenced(const struct agent *a, uint64_t now_ms)
{
	bool any = false;

	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];
		uint64_t until_ms;

		if (!has_started(lt) || lt->task == NULL ||
		    routes_of(lt->task->endpoint).count == 0)
			continue;
		until_ms = lease_of(a, lt).until_ms;
		if (until_ms == 0 || until_ms > now_ms)
			return false;
		any = true;
	}
	return any;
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

/* The leases of one task, of which one standby can extend some. */
struct task_leases {
	uint64_t until_ms, extension_ms; /* without and with that extension */
	const char *addr;
	uint8_t request[1 + LEASE_REFS_MAX * LEASE_REF_BYTES];
	size_t len;
};

static void
add_lease(struct task_leases *to, const struct volume_lease *l)
{
	const bool extends =
		l->extension_ms > l->until_ms &&
		to->len < sizeof(to->request) &&
		(to->addr == NULL || str_eq(to->addr, l->standby_addr));

	to->until_ms = min_u64(to->until_ms, l->until_ms);
	to->extension_ms = min_u64(to->extension_ms,
				   extends ? l->extension_ms : l->until_ms);
	if (!extends)
		return;
	to->addr = l->standby_addr;
	memcpy(to->request + to->len, l->ref, LEASE_REF_BYTES);
	to->len += LEASE_REF_BYTES;
}

static void
order_lease(struct agent *a, struct local_task *lt, const struct task_leases *l)
{
	struct runner_order *o = out_order(a, lt, RUNNER_LEASE, NULL);

	lt->leased_ms = 0;
	o->lease_ms = lt->lease_ms = l->until_ms;
	o->extension_ms = lt->extension_ms = l->extension_ms;
	if (l->extension_ms == 0)
		return;
	o->extension_addr = arena_strdup(&a->out_arena, l->addr);
	o->extension =
		(struct bytes){ arena_dup(&a->out_arena, l->request, l->len),
				l->len };
}

static void
collect_leases(const struct agent *a, const struct local_task *lt,
	       struct task_leases *ret)
{
	*ret = (struct task_leases){ LEASE_ENDLESS, LEASE_ENDLESS,
				     .request = { LEASE_EXTEND_BYTE },
				     .len = 1 };
	for (uint32_t i = 0; a->gate != NULL && i < a->gate->leases.count; i++)
		if (writes_to(a, lt, a->gate->leases.v[i].name))
			add_lease(ret, &a->gate->leases.v[i]);
	if (ret->extension_ms == ret->until_ms)
		ret->extension_ms = 0;
}

static bool
is_ordered(const struct local_task *lt, const struct task_leases *l)
{
	return l->until_ms == lt->lease_ms &&
	       l->extension_ms == lt->extension_ms;
}

/* A renewal that was delayed by a stall would replace the supervisor's
 * extension, and freeze the task until the next one. */
static bool
comes_late(const struct agent *a, const struct local_task *lt,
	   const struct task_leases *l)
{
	return lt->extension_ms != 0 && l->extension_ms != 0 &&
	       l->until_ms < a->now.mono_ms + LEASE_EXTEND_AHEAD_MS;
}

void
writers_pass_lease(struct agent *a, struct local_task *lt)
{
	struct task_leases l;

	if (!has_started(lt))
		return;
	collect_leases(a, lt, &l);
	lt->has_lease |= l.until_ms != LEASE_ENDLESS;
	if (!a->scanned || !lt->has_lease || l.until_ms == 0 ||
	    is_ordered(lt, &l) || comes_late(a, lt, &l))
		return;
	if (lt->lease_ms == LEASE_ENDLESS || knows_guards(a, lt))
		order_lease(a, lt, &l);
}

bool
agent_extends_lease(const struct agent *a, const char *name)
{
	for (size_t i = 0; i < a->count; i++)
		if (a->tasks[i]->cannot_extend && has_started(a->tasks[i]) &&
		    writes_to(a, a->tasks[i], name))
			return false;
	return a->scanned;
}

bool
agent_enforces_lease(const struct agent *a, const char *name)
{
	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];
		struct task_leases l;

		if (!has_started(lt) || !writes_to(a, lt, name))
			continue;
		collect_leases(a, lt, &l);
		if (lt->lease_ms == 0 || !is_ordered(lt, &l) ||
		    lt->leased_ms != lt->lease_ms)
			return false;
	}
	return a->scanned;
}
