/* mirror_send.c - the sender's side of a round; see mirror_impl.h. */
#include <errno.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/model/reason/reason.h"
#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/mirror/scrub.h"
#include "exec/copier/mirror/series.h"
#include "exec/copier/mirror/shadow.h"
#include "exec/copier/origin.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

/* After a longer pass over tracked files, another one shortens the pause. */
#define TRACKED_PASS_MS 250
/* After more changes between two snapshots, the next one has some, too. */
#define FEW_CHANGES_BYTES (256U << 10)
/* An empty file next to the catalog: a round with many names has failed. */
#define WATCHER_WANTED WATCH_SOCKET ".wanted"
/* Volumes with fewer names cannot add up to WATCH_NAMES_MIN in one round. */
#define SHARE_NAMES_MIN (WATCH_NAMES_MIN / MIRROR_VOLUMES_MAX)

struct sender {
	const struct mirror_sender *config;
	struct wire *wire;
	struct catalog catalogs[MIRROR_VOLUMES_MAX];
	struct series series[MIRROR_VOLUMES_MAX];
	struct watch watches[MIRROR_VOLUMES_MAX];
	struct marking_round tracker;
	struct marking markings[MIRROR_VOLUMES_MAX];
	bool may_move[MIRROR_VOLUMES_MAX];
	uint64_t stamps[MIRROR_VOLUMES_MAX]; /* of the copies */
	size_t opened;
	unsigned live_passes;
	bool is_first;	  /* a copy is still empty */
	uint64_t pass_ms; /* that the last live pass took */
	struct err *e;
};

static int
answer(struct sender *s, struct copier_record record)
{
	wire_put(s->wire, &record);
	return wire_flush(s->wire, s->e);
}

static bool
has_snapshots(const struct sender *s, size_t i)
{
	return s->config->ways[i] != MIRROR_BY_CATALOG;
}

/* Returns 1 if the content of the copy with that stamp is known or does not
 * matter, 0 if it needs a survey, or -errno. Snapshots need a catalog only for
 * that survey, and for its secret. */
static int
recall(struct sender *s, size_t i, uint64_t stamp)
{
	const struct mirror_sender *c = s->config;
	const uint64_t of_snapshot = has_snapshots(s, i) ? stamp : 0;
	const bool is_known = series_open(&s->series[i], c->data[i],
					  c->catalogs[i], of_snapshot);
	int r = catalog_open(&s->catalogs[i], c->catalogs[i],
			     stamp - of_snapshot);

	if (r > 0 && c->has_missed && s->catalogs[i].tracking.has_relied) {
		catalog_fini(&s->catalogs[i]);
		r = catalog_open(&s->catalogs[i], c->catalogs[i], 0);
	}
	s->markings[i] = (struct marking){ &s->tracker, &c->trackings[i],
					   .state = s->catalogs[i].tracking };
	return r < 0 ? catalog_fail(r, s->e)
		     : r > 0 || is_known || c->ways[i] == MIRROR_AS_SNAPSHOT;
}

static void
forget(struct sender *s, size_t i)
{
	series_fini(&s->series[i]);
	catalog_fini(&s->catalogs[i]);
}

/* Returns as recall(). */
static int
scrub(struct sender *s, size_t i, struct copier_record q)
{
	const struct scrub_slices slices = { q.from, q.len };
	struct catalog *l = &s->catalogs[i];
	int r;

	wire_put(s->wire,
		 &(struct copier_record){
			 COPIER_STATE, .len = q.len,
			 .payload = { l->secret.bytes, sizeof(l->secret) } });
	r = has_snapshots(s, i)
		    ? scrub_send_snapshot(s->series[i].sent.fd, l, slices,
					  s->wire, s->e)
		    : scrub_send(s->config->data[i], l, slices, s->wire, s->e);
	if (r == 0)
		r = wire_expect(s->wire, COPIER_STATE, &q, s->e);
	if (r < 0 || q.stamp != 0)
		return r ?: 1;
	forget(s, i);
	return recall(s, i, 0);
}

/* A move asks for all slices before it gives the source up. */
static int
audit(struct sender *s, size_t i, bool is_move)
{
	struct marking *t = &s->markings[i];
	struct audit_config a = { s->config->data[i],
				  .catalog = &s->catalogs[i] };

	marking_update(t);
	if ((is_move || t->config->verifies) &&
	    (t->is_on || t->state.has_relied))
		a.slices = write_audit_full(clock_mono_ms());
	else if (t->state.has_relied && !s->config->is_local &&
		 !s->config->is_last)
		a.slices = write_audit_due(
			t->state.audited_ms,
			clock_mono_ms() + t->config->ahead_ms,
			t->config->every_ms, a.catalog->rows.count);
	return a.slices.count > 0 ? audit_run(t, a, s->e) : 0;
}

static int
open_volume(struct sender *s)
{
	const size_t i = s->opened;
	struct catalog *l = &s->catalogs[i];
	struct copier_record state;
	int r = wire_expect(s->wire, COPIER_STATE, &state, s->e);

	if (r < 0)
		return r;
	if (flock(s->config->catalogs[i], LOCK_EX | LOCK_NB) < 0)
		return err_because(s->e, REASON_STILL_BUSY,
				   err_set(s->e, -EBUSY,
					   "its last round has not ended yet"));
	s->opened++;
	s->is_first |= state.stamp == 0;
	s->may_move[i] = state.may_move;
	s->stamps[i] = state.stamp;
	r = recall(s, i, state.stamp);
	if (r > 0 && !has_snapshots(s, i)) {
		const int audited = audit(s, i, state.len == SCRUB_SLICES);

		r = audited < 0 ? audited : r;
	}
	if (r > 0 && state.len > 0)
		r = scrub(s, i, state);
	s->watches[i] =
		(struct watch){ s->config->watchers[i],
				.is_all = r == 0 || s->config->is_last };
	state = (struct copier_record){ .kind = COPIER_STATE };
	if (r != 0)
		return r < 0 ? r : answer(s, state);
	state.payload = (struct bytes){ l->secret.bytes, sizeof(l->secret) };
	return answer(s, state) ?: survey_receive(l, s->wire, s->e);
}

/* ---- passes -------------------------------------------------------------- */

static struct capture *
begin(struct sender *s, size_t i, enum mirror_pass pass, uint64_t until_ms)
{
	const int data = has_snapshots(s, i) ? s->series[i].taken.fd
					     : s->config->data[i];

	s->markings[i].load = (struct write_load){ 0 };
	watch_ask(&s->watches[i], WATCH_LIST);
	return capture_new(
		&(struct capture_config){ data, &s->catalogs[i], s->wire, pass,
					  s->config->settle_ms, until_ms,
					  &s->watches[i], !has_snapshots(s, i),
					  s->config->is_eager, s->may_move[i],
					  &s->markings[i] },
		s->e);
}

static int
send_by_catalog(struct sender *s, size_t i, enum mirror_pass pass,
		uint64_t *ret_changes)
{
	struct capture *c = begin(s, i, pass, UINT64_MAX);
	const int r = capture_read(c) ?: capture_finish(c, ret_changes);

	capture_free(c);
	return r;
}

/* The pass before has read the files in full, and has taken their marks. */
static int
audit_first(struct sender *s, size_t i)
{
	struct tracker_client *client = &s->tracker.client;
	const struct audit_config a = { s->config->data[i], &s->catalogs[i],
					write_audit_full(clock_mono_ms()),
					.is_throttled = true };
	const int r = s->markings[i].is_on && !client->answer.is_trusted
			      ? audit_run(&s->markings[i], a, s->e)
			      : 0;

	if (r > 0) /* after a failure, it stays untrusted */
		(void)tracker_ask(client, (struct tracker_question){
						  .verb = TRACKER_PASSED });
	return r < 0 ? r : 0;
}

static int
send_live(struct sender *s, size_t i, enum mirror_pass pass,
	  uint64_t *ret_changes)
{
	marking_update(&s->markings[i]);
	return send_by_catalog(s, i, pass, ret_changes)
		       ?: marking_check(&s->tracker, s->e)
		       ?: *ret_changes > 0 ? audit_first(s, i) : 0;
}

static int
answer_end(struct sender *s, size_t i, struct copier_record end)
{
	owned(arena_fini) struct arena a = { 0 };
	const struct marking *t = &s->markings[i];
	struct origin o;

	origin_init(&o, s->config->data[i], 0, NULL);
	if (has_snapshots(s, i)) {
		end.method = SYNC_SNAPSHOTS;
		end.reason = "the volume is on btrfs";
	} else if (o.can_clone) {
		end.method = SYNC_CLONES;
		end.reason = "the file system can clone large files";
	} else {
		end.method = t->is_on && s->tracker.client.fd > 0 ? SYNC_TRACKED
								  : SYNC_REREAD;
		end.reason = marking_why(t, &a);
	}
	return answer(s, end);
}

/* Passes are repeated only while they get shorter. */
static bool
wants_pass(struct sender *s, struct marking *t, uint64_t took_ms)
{
	const bool has_begun = t->has_begun;

	t->has_begun = false;
	return has_begun || (t->is_on && took_ms > TRACKED_PASS_MS &&
			     (s->pass_ms == 0 || took_ms < s->pass_ms / 4 * 3));
}

/* A snapshot of running writers is only as good as a power cut. But if a second
 * one has no changes, the first was exact, and the tasks need no pause. */
static bool
may_spare_pause(const struct sender *s)
{
	for (size_t i = 0; i < s->config->count; i++)
		if (s->config->ways[i] != MIRROR_BY_SNAPSHOTS)
			return false;
	return s->live_passes == 0 && wire_bytes(s->wire) < FEW_CHANGES_BYTES;
}

/* A snapshot before the pause writes the volume's changes to the disk. So it is
 * also taken if nothing is sent. */
static int
send_snapshot(struct sender *s, size_t i, uint64_t *ret_changes)
{
	struct series *all = &s->series[i];
	int r = 0;

	if (s->config->ways[i] == MIRROR_AS_SNAPSHOT)
		*ret_changes = 1;
	else if (all->sent.fd < 0)
		r = send_by_catalog(s, i, PASS_THOROUGH, ret_changes);
	else
		r = delta_send(&(struct delta_config){ all->sent.fd,
						       all->taken.fd, all->dir,
						       &s->catalogs[i].secret,
						       s->wire,
						       s->config->settle_ms },
			       ret_changes, s->e);
	series_advance(all);
	return r;
}

static int
live_pass(struct sender *s, enum mirror_pass pass)
{
	struct copier_record end = { .kind = COPIER_END };
	const uint64_t began_ms = clock_mono_ms();
	int r = 0;

	for (size_t i = 0; r == 0 && i < s->config->count; i++) {
		if (has_snapshots(s, i))
			r = series_take(&s->series[i], false, s->e)
				    ?: send_snapshot(s, i, &end.len);
		else
			r = send_live(s, i, pass, &end.len);
		end.wants_pass = wants_pass(s, &s->markings[i],
					    clock_mono_ms() - began_ms);
		end.wants_pass |=
			i + 1 == s->config->count && may_spare_pause(s);
		r = r ?: answer_end(s, i, end);
	}
	s->live_passes++;
	s->pass_ms = clock_mono_ms() - began_ms;
	return r;
}

static bool
has_many_names(int catalog, uint64_t names)
{
	return names >= WATCH_NAMES_MIN ||
	       faccessat(catalog, WATCHER_WANTED, F_OK, 0) == 0;
}

static bool
uses_watcher(const struct sender *s, size_t i)
{
	return s->config->is_eager || has_many_names(s->config->catalogs[i],
						     s->catalogs[i].rows.count);
}

/* A failed round commits no catalog, which would tell the next one how many
 * names there are. The names of all volumes count, as they share the pause. */
static void
request_watchers(const struct sender *s)
{
	uint64_t names = 0;
	struct err ignored; /* the next failure tries again */

	for (size_t i = 0; i < s->opened; i++)
		names += has_snapshots(s, i) ? 0 : s->catalogs[i].rows.count;
	for (size_t i = 0; i < s->opened && names >= WATCH_NAMES_MIN; i++)
		if (!has_snapshots(s, i) &&
		    s->catalogs[i].rows.count >= SHARE_NAMES_MIN)
			(void)fs_write_synced_at(s->config->catalogs[i],
						 WATCHER_WANTED, "", 0,
						 &ignored);
}

/* A small volume does not use its watcher, which exits when the round ends. */
static void
prepare_watchers(struct sender *s)
{
	for (size_t i = 0; i < s->config->count; i++) {
		if (!uses_watcher(s, i))
			s->watches[i].fd = 0;
		watch_ask(&s->watches[i], WATCH_PREPARE);
	}
}

/* Only after a long pass is that worth another look at all files. */
static uint64_t
least_pause_ms(struct sender *s)
{
	const uint64_t limit_ms = s->config->limit_ms;
	uint64_t ms = 0;

	if (limit_ms == 0 || s->pass_ms <= limit_ms)
		return 0;
	for (size_t i = 0; ms <= limit_ms && i < s->config->count; i++)
		if (!has_snapshots(s, i))
			ms += rehearse_pause(s->config->data[i],
					     &s->catalogs[i],
					     !s->watches[i].is_all,
					     &s->markings[i], limit_ms - ms);
	return ms;
}

/* *ret stays NULL for a volume with snapshots. */
static int
take_paused(struct sender *s, size_t i, uint64_t until_ms, struct capture **ret)
{
	if (has_snapshots(s, i))
		return series_take(&s->series[i],
				   s->config->ways[i] == MIRROR_AS_SNAPSHOT,
				   s->e);
	*ret = begin(s, i, PASS_PAUSED, until_ms);
	return capture_read(*ret);
}

/* If the pause has ended too early, that is the cause of any other failure. */
static int
paused_pass(struct sender *s)
{
	const struct mirror_sender *config = s->config;
	struct copier_record end = { .kind = COPIER_END };
	struct capture *all[MIRROR_VOLUMES_MAX] = { 0 };
	const uint64_t needs_ms = least_pause_ms(s);
	uint64_t began_ms, until_ms, changes;
	size_t count = 0;
	int r, resumed;

	prepare_watchers(s);
	began_ms = clock_mono_ms();
	r = config->pause(config->ctx, needs_ms, &until_ms, s->e);
	if (r < 0)
		return r;
	for (; r == 0 && count < config->count; count++)
		r = take_paused(s, count, until_ms, &all[count]);
	resumed = config->resume(config->ctx, s->e);
	if (resumed != 0)
		r = resumed;
	end.len = clock_mono_ms() - began_ms;
	r = r ?: marking_check(&s->tracker, s->e);
	for (size_t i = 0; i < count; i++) {
		if (r == 0 && all[i] != NULL)
			r = capture_finish(all[i], &changes);
		else if (r == 0)
			r = send_snapshot(s, i, &changes);
		r = r ?: answer_end(s, i, end);
		if (all[i] != NULL)
			capture_free(all[i]);
	}
	return r;
}

/* A catalog that is lost only costs a survey. Copies on this host are rare, and
 * their clones would slow the writers down meanwhile. After a look, only the
 * progress of an audit is new. */
static void
commit_catalog(struct sender *s, size_t i, uint64_t stamp)
{
	struct catalog *l = &s->catalogs[i];
	const bool is_new =
		stamp != 0 || memcmp(&l->tracking, &s->markings[i].state,
				     sizeof(l->tracking)) != 0;

	l->tracking = s->markings[i].state;
	shadow_sweep(l, s->config->is_local);
	if (l->rows.count < SHARE_NAMES_MIN)
		(void)unlinkat(l->dir, WATCHER_WANTED, 0); /* if it exists */
	if ((!is_new || catalog_commit(l, stamp ?: s->stamps[i]) == 0) &&
	    !s->config->is_local && uses_watcher(s, i))
		watch_ask(&s->watches[i], WATCH_STAY);
}

static int
commit(struct sender *s, uint64_t stamp)
{
	for (size_t i = 0; i < s->opened; i++)
		if (!has_snapshots(s, i))
			commit_catalog(s, i, stamp);
		else if (stamp != 0)
			series_commit(&s->series[i], stamp);
	return answer(s, (struct copier_record){ .kind = COPIER_DONE });
}

/* The receiver gets one pause. */
static int
serve_passes(struct sender *s)
{
	struct copier_record q;
	int r = wire_next(s->wire, &q, s->e);

	for (int i = 0; r == 0 && q.kind == COPIER_PASS &&
			q.pass != PASS_PAUSED && i < MIRROR_PASSES_MAX;
	     i++)
		r = live_pass(s, q.pass == PASS_QUICK || q.pass == PASS_LOOK
					 ? (enum mirror_pass)q.pass
					 : PASS_THOROUGH)
			    ?: wire_next(s->wire, &q, s->e);
	if (r == 0 && q.kind == COPIER_PASS) {
		r = paused_pass(s);
		if (r < 0)
			request_watchers(s);
		r = r ?: wire_next(s->wire, &q, s->e);
	}
	if (r < 0)
		return r;
	return q.kind == COPIER_DONE ? commit(s, q.stamp)
				     : wire_unexpected(s->wire, s->e);
}

static int
serve(struct sender *s)
{
	struct copier_record hello;
	int r = wire_next(s->wire, &hello, s->e)
			?: wire_check_hello(s->wire, &hello, s->e);

	if (r == 0)
		r = answer(s,
			   (struct copier_record){ COPIER_HELLO,
						   .version = COPIER_VERSION });
	while (r == 0 && s->opened < s->config->count)
		r = open_volume(s);
	if (s->config->is_local)
		wire_pack(s->wire, WIRE_PACK_NEVER);
	else if (!s->is_first)
		wire_pack(s->wire, WIRE_PACK_ALWAYS);
	return r ?: serve_passes(s);
}

bool
mirror_wants_watcher(int catalog, int data)
{
	struct origin o;

	origin_init(&o, data, 0, NULL);
	return o.has_true_times &&
	       has_many_names(catalog, catalog_peek(catalog).rows);
}

/* The volume may have grown since its last round. */
bool
mirror_may_need_tracker(int catalog)
{
	return catalog_peek(catalog).pieces >=
	       WRITE_TRACKING_BYTES_MIN / 2 / PIECE_LEN_MAX;
}

int
mirror_send(const struct mirror_sender *config, struct err *e)
{
	struct sender *s = mem_new(sizeof(*s));
	int r;

	s->config = config;
	s->wire = wire_new(&config->stream, "receiver");
	s->tracker =
		(struct marking_round){ config, .client.fd = config->tracker };
	s->e = e;
	r = serve(s);
	if (r < 0)
		wire_fail(s->wire, e);
	for (size_t i = 0; i < s->opened; i++) {
		forget(s, i);
		buf_fini(&s->watches[i].entries);
	}
	buf_fini(&s->tracker.client.bits);
	wire_free(s->wire);
	mem_free(s);
	return r;
}
