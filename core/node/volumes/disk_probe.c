/* disk_probe.c - see disk_probe.h. */
#include "core/node/volumes/disk_probe.h"

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/node_impl.h"

#define EVERY_MS 30000
#define URGENT_MS 5000 /* with a lease, or after a failure */
#define FAILURES_MAX 2
/* Waits are counted, since the daemon itself may have been stopped. */
#define WAITS_MAX (60000 / URGENT_MS)

const char *
disk_probe_fault(const struct node *n)
{
	const struct disk_probe *p = &n->volumes.probe;

	if (p->write.count >= FAILURES_MAX)
		return p->write.why;
	return p->read.count >= FAILURES_MAX ? p->read.why : NULL;
}

static void
note(struct node *n, struct disk_probe_failures *f, unsigned count,
     const char *why)
{
	if (count >= FAILURES_MAX && f->count < FAILURES_MAX)
		journal_say(n, true, "%s", why);
	n->volumes.dirty |= count > 0 || f->count > 0;
	mem_free(f->why);
	*f = (struct disk_probe_failures){ count,
					   count > 0 ? mem_strdup(why) : NULL };
}

/* A job that could not run says nothing about the disk. */
static void
judge(struct node *n, struct disk_probe_failures *f,
      const struct volume_result *r)
{
	if (str_empty(r->err))
		note(n, f, 0, "");
	else if (r->disk_failed)
		note(n, f, f->count + 1, r->err);
}

bool
disk_probe_take_result(struct node *n, const struct volume_result *r)
{
	struct disk_probe *p = &n->volumes.probe;

	if (r->kind != RESULT_DONE)
		return false;
	if (r->job == n->volumes.change.job)
		judge(n, &p->read, r);
	else if (!str_empty(r->err) && !r->again && p->job == 0 &&
		 p->write.count == 0)
		p->last_ms = 0; /* another job may have failed for the disk */
	if (r->job != p->job)
		return false;
	judge(n, &p->write, r);
	p->job = p->waits = 0;
	p->last_ms = n->now.mono_ms;
	return true;
}

uint64_t
disk_probe_deadline(const struct node *n)
{
	const struct volume_gate *g = &n->volumes.gate;
	const struct disk_probe *p = &n->volumes.probe;

	if (p->job != 0 || p->write.count > 0 || g->leases.count > 0)
		return p->last_ms + URGENT_MS;
	if (g->report.facts.count > 0 || g->orders.all.count > 0)
		return p->last_ms + EVERY_MS;
	return UINT64_MAX;
}

void
disk_probe_step(struct node *n)
{
	struct disk_probe *p = &n->volumes.probe;

	if (disk_probe_deadline(n) > n->now.mono_ms)
		return;
	p->last_ms = n->now.mono_ms;
	if (p->job == 0)
		p->job = volumes_job(n, JOB_PROBE)->id;
	else if (++p->waits == WAITS_MAX)
		note(n, &p->write, FAILURES_MAX,
		     arena_printf(&n->step.arena,
				  "the disk with %s/volumes has not answered "
				  "for a minute",
				  n->host.root_dir));
}

void
disk_probe_fini(struct node *n)
{
	mem_free(n->volumes.probe.read.why);
	mem_free(n->volumes.probe.write.why);
}
