/* audit.c - looks for writes that the tracker has missed, while the files are
 * in use; see marking.h. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>

#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/model/reason/reason.h"
#include "exec/copier/mirror/compare.h"
#include "exec/copier/mirror/marking.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

/* Each stripe of a file belongs to one slice. */
#define STRIPE_BYTES (UINT64_C(8) << 20)
/* A write may change a block shortly before its event. */
#define LATE_EVENT_MS 1000
#define UNAUDITABLE 1

struct audit {
	struct marking *marking;
	struct audit_config config;
	bool has_compared;
	/* Of the current file: */
	struct catalog_file had;
	bool has_marks; /* otherwise, it was not written to at all */
	struct comparison c;
};

/* Returns false if it is unknown which blocks were written to. */
static bool
find_marks(struct audit *a)
{
	struct tracker_client *client = &a->marking->round->client;
	struct inode n;

	tracker_wait_for_lock(a->c.fd);
	if (inode_stat(a->c.fd, "", &n) < 0 || n.identity != a->had.identity)
		return false;
	a->has_marks = n.stamp != a->c.row.stamp;
	return !a->has_marks || (a->marking->is_on &&
				 tracker_ask(client,
					     (struct tracker_question){
						     .verb = TRACKER_RANGES,
						     .inode = n.number,
						     .size = n.size,
						     .since = a->had.mark }) &&
				 client->answer.chunk_bytes > 0);
}

static uint64_t
next(const struct audit *a, uint64_t at, uint64_t end, bool is_marked)
{
	if (!a->has_marks)
		return is_marked ? end : at;
	return tracker_next(&a->marking->round->client, at, end, is_marked);
}

static int
report_miss(struct audit *a)
{
	struct marking_round *r = a->marking->round;
	struct tracker_question q = { .verb = TRACKER_MISSED };

	catalog_discard(a->config.catalog);
	snprintf(q.text, sizeof(q.text), "%.100s/%s",
		 a->marking->config->name ?: "", a->c.path);
	(void)tracker_ask(&r->client, q); /* it refuses from now on */
	if (r->config->missed != NULL)
		r->config->missed(r->config->ctx);
	return err_because(a->c.origin.e, REASON_PAUSE_BROKEN,
			   subpath_fail("verify", a->c.path, -EBADMSG,
					"write tracking has missed a write, so "
					"the next sync compares all data",
					a->c.origin.e));
}

/* The block differs from the catalog. Returns 0 if a write explains that. */
static int
explain(struct audit *a, uint64_t at)
{
	for (int i = 0; i < 2; i++) {
		(void)poll(NULL, 0, i * LATE_EVENT_MS);
		if (!find_marks(a))
			return UNAUDITABLE;
		if (next(a, at, at + 1, true) == at)
			return 0;
	}
	return report_miss(a);
}

static int
audit_stripe(struct audit *a, uint64_t at, uint64_t end)
{
	const uint64_t began_ms = clock_mono_ms();
	int r = 0;

	while (r == 0 && (at = next(a, at, end, false)) < end) {
		a->has_compared = true;
		r = compare_range(&a->c, &at, next(a, at, end, true));
		if (r > 0)
			r = explain(a, at);
	}
	if (a->config.is_throttled)
		(void)poll(NULL, 0, (int)((clock_mono_ms() - began_ms) / 2));
	return r;
}

/* The slice does not depend on the name, which may change. */
static bool
is_due(const struct audit *a, uint64_t at)
{
	const uint64_t slice = hash_mix(a->had.identity) + at / STRIPE_BYTES;

	return (slice - a->config.slices.first) % WRITE_AUDIT_SLICES <
	       a->config.slices.count;
}

/* A file that was read in full and has not changed is left to the scrub. */
static int
audit_file(struct audit *a, bool is_unproven)
{
	own_fd int fd = -1;
	int r = 0;

	for (uint64_t at = 0; r == 0 && at < a->had.size; at += STRIPE_BYTES) {
		if (!is_due(a, at))
			continue;
		if (fd < 0) {
			a->c.fd = fd = origin_open(&a->c.origin, a->c.path);
			if (fd < 0 || !find_marks(a) ||
			    (!a->has_marks && !is_unproven))
				return 0;
		}
		r = audit_stripe(a, at,
				 min_u64(at + STRIPE_BYTES, a->had.size));
	}
	return r < 0 ? r : 0;
}

static int
audit_name(struct audit *a)
{
	struct catalog *l = a->config.catalog;
	const int r = catalog_get(l, a->c.path, &a->c.row)
			      ?: catalog_get_file(l, a->c.row, &a->had);
	const bool is_unproven = !write_audit_has_covered(
		a->had.relied_ms, a->marking->state.audited_ms);

	if (r < 0)
		return catalog_fail(r, a->c.origin.e);
	return is_unproven || (a->config.slices.is_full && a->had.mark != 0)
		       ? audit_file(a, is_unproven)
		       : 0;
}

int
audit_run(struct marking *t, struct audit_config config, struct err *e)
{
	owned(mem_freep) struct audit *a = mem_new(sizeof(*a));
	owned(buf_fini) struct buf path = { 0 };
	struct backlog *names = &config.catalog->names;
	int r = 0;

	a->marking = t;
	a->config = config;
	a->c.catalog = config.catalog;
	origin_init(&a->c.origin, config.data, 0, e);
	for (uint64_t at = 0; r == 0 && at < backlog_len(names);) {
		r = catalog_fail(backlog_get_text(names, &at, &path), e);
		a->c.path = buf_cstr(&path);
		r = r ?: audit_name(a);
	}
	workdir_fini(&a->c.origin.workdir);
	if (r == 0)
		t->state.audited_ms = config.slices.until_ms;
	return r ?: a->has_compared;
}
