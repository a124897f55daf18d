/* disk_probe.c - see disk_probe.h. */
#include "core/node/volumes/disk_probe.h"

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/node_impl.h"

#define LOOK_MS 5000

const char *
disk_probe_fault(const struct node *n)
{
	const struct disk_probe *p = &n->volumes.probe;

	if (p->write.evidence.has_failed)
		return p->write.why;
	return p->read.evidence.has_failed ? p->read.why : NULL;
}

static void
note(struct node *n, struct disk_probe_failures *f, enum check_outcome outcome,
     const char *why)
{
	const struct evidence was = f->evidence;

	evidence_record(&f->evidence, CHECK_DISK, outcome, n->now.mono_ms);
	if (f->evidence.has_failed && !was.has_failed)
		journal_say(n, true, "%s", why);
	if (outcome == CHECK_NOT_RUN)
		return;
	n->volumes.dirty |= f->evidence.misses > 0 || was.misses > 0;
	mem_free(f->why);
	f->why = outcome == CHECK_MISSED ? mem_strdup(why) : NULL;
}

static enum check_outcome
outcome_of(const struct volume_result *r)
{
	if (str_empty(r->err))
		return CHECK_PASSED;
	return r->disk_failed ? CHECK_MISSED : CHECK_NOT_RUN;
}

bool
disk_probe_take_result(struct node *n, const struct volume_result *r)
{
	struct disk_probe *p = &n->volumes.probe;

	if (r->kind != RESULT_DONE)
		return false;
	if (r->job == n->volumes.change.job)
		note(n, &p->read, outcome_of(r), r->err);
	else if (!str_empty(r->err) && !r->again && p->job == 0 &&
		 p->write.evidence.misses == 0)
		/* Another job may have failed for the disk. */
		p->write.evidence.checked_ms = 0;
	if (r->job != p->job)
		return false;
	note(n, &p->write, outcome_of(r), r->err);
	p->job = 0;
	return true;
}

uint64_t
disk_probe_deadline(const struct node *n)
{
	const struct volume_gate *g = &n->volumes.gate;
	const struct disk_probe *p = &n->volumes.probe;
	struct evidence e = p->write.evidence;

	if (p->job != 0)
		return p->look_ms;
	e.pace = g->leases.count > 0 ? PACE_URGENT : PACE_USUAL;
	if (e.misses > 0 || g->leases.count > 0 || g->report.facts.count > 0 ||
	    g->orders.all.count > 0)
		return evidence_due_ms(&e, CHECK_DISK);
	return UINT64_MAX;
}

void
disk_probe_step(struct node *n)
{
	struct disk_probe *p = &n->volumes.probe;

	if (disk_probe_deadline(n) > n->now.mono_ms)
		return;
	p->look_ms = n->now.mono_ms + LOOK_MS;
	p->waited_ms = p->job != 0 ? p->waited_ms + LOOK_MS : 0;
	if (p->job == 0)
		p->job = volumes_job(n, JOB_PROBE)->id;
	while (!p->write.evidence.has_failed &&
	       p->waited_ms >=
		       evidence_timeout_ms(&p->write.evidence, CHECK_DISK))
		note(n, &p->write, CHECK_MISSED,
		     arena_printf(&n->step.arena,
				  "the disk with %s/volumes has not responded "
				  "for a minute",
				  n->host.root_dir));
}

void
disk_probe_fini(struct node *n)
{
	mem_free(n->volumes.probe.read.why);
	mem_free(n->volumes.probe.write.why);
}
