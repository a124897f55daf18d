/* mirror_receive.c - the receiver's side of a round; see mirror_impl.h. */
#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/mirror/scrub.h"
#include "exec/copier/room.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

/* After a longer pass, so much may have changed that another one comes before
 * the pause. */
#define QUICK_MS 5000
#define BLOCK_BYTES 4096 /* assumed for the room that a name needs */

struct receiver {
	const struct mirror_receiver *config;
	struct wire *wire;
	bool in_place[MIRROR_VOLUMES_MAX];
	bool surveyed, has_survey[MIRROR_VOLUMES_MAX];
	size_t scrubbed; /* copies */
	bool is_damaged, has_worked;
	bool was_torn; /* an interrupted round may have left anything unsynced
			*/
	int journal;   /* gets all that is read; -1: none */
	int journal_code;
	unsigned passes;
	uint64_t end_len; /* the largest of this pass */
	bool wants_pass;
	struct mirror_result *result;
	struct mirror_method *method; /* of the volume that is being received */
	uint64_t bytes_differed, unchecked_bytes, needed_bytes;
	struct err *e;
};

static ssize_t
read_some(void *ctx, void *p, size_t cap)
{
	struct receiver *r = ctx;
	ssize_t n = r->config->stream.read(r->config->stream.ctx, p, cap);

	if (n > 0 && r->journal >= 0 && r->journal_code == 0)
		r->journal_code = fs_write_all(r->journal, p, (size_t)n);
	return n;
}

static int
write_all(void *ctx, const void *p, size_t len)
{
	const struct receiver *r = ctx;

	return r->config->stream.write(r->config->stream.ctx, p, len);
}

/* Call this before any work other than checking the names. */
static int
leave_rest(struct receiver *r)
{
	r->has_worked = true;
	return r->config->only_looks
		       ? err_set(r->e, -EAGAIN, MIRROR_NOT_AT_REST)
		       : 0;
}

static int
ask(struct receiver *r, struct copier_record *record)
{
	wire_put(r->wire, record);
	return wire_expect(r->wire, (enum copier_kind)record->kind, record,
			   r->e);
}

static int
take_secret(struct receiver *r, const struct copier_record *state,
	    struct piece_secret *ret)
{
	if (state->payload.len != sizeof(*ret))
		return wire_unexpected(r->wire, r->e);
	memcpy(ret, state->payload.p, sizeof(*ret));
	return 0;
}

/* Asks with the STATE in *state. A survey repairs a copy that is damaged. */
static int
ask_and_scrub(struct receiver *r, int dir, struct copier_record *state)
{
	const uint64_t stamp = state->stamp;
	struct scrub_slices slices = { 0 };
	struct piece_secret secret;
	int code;

	if (r->config->check == CHECK_DUE)
		slices = scrub_due(dir, r->config->every_ms);
	else if (r->config->check == CHECK_ALL)
		slices.count = SCRUB_SLICES;
	else if (r->config->check == CHECK_ANEW)
		state->stamp = 0;
	state->from = slices.first;
	state->len = slices.count;
	code = state->stamp == 0 || state->len > 0 ? leave_rest(r) : 0;
	code = code ?: ask(r, state);
	if (code < 0 || state->len == 0)
		return code;
	code = take_secret(r, state, &secret)
		       ?: scrub_receive(dir, &secret, slices, r->wire, r->e);
	if (code < 0)
		return code;
	r->scrubbed++;
	r->is_damaged |= code > 0;
	*state = (struct copier_record){ COPIER_STATE,
					 .stamp = code > 0 ? 0 : stamp };
	return ask(r, state);
}

/* The watcher has all changes from here on, however the round ends. */
static bool
was_changed(const struct receiver *r, size_t i)
{
	struct watch w = { .fd = r->config->watchers[i] };
	const int dir = r->config->dirs[i];
	const bool is_due = survey_is_due(
		dir, r->config->only_looks ? BACKLOG_MEMORY : dir, &w);

	if (!is_due)
		watch_ask(&w, WATCH_STAY);
	buf_fini(&w.entries);
	return is_due;
}

/* A link cannot leave a subvolume. */
static bool
can_move(int dir)
{
	struct inode top, data;

	return inode_stat(dir, "", &top) == 0 &&
	       inode_stat(dir, MIRROR_DATA, &data) == 0 &&
	       top.device == data.device;
}

static int
agree_on_state(struct receiver *r, size_t i)
{
	owned(arena_fini) struct arena a = { 0 };
	const int dir = r->config->dirs[i];
	const int64_t as_of = mirror_state_of(dir, &a).as_of;
	struct copier_record state = { COPIER_STATE,
				       .stamp = as_of == 0 || was_changed(r, i)
							? 0
							: (uint64_t)as_of,
				       .may_move = can_move(dir) };
	struct piece_secret secret;
	int code = ask_and_scrub(r, dir, &state);

	r->in_place[i] = r->config->in_place || as_of == 0;
	r->was_torn |= as_of == 0;
	if (code == 0 && r->in_place[i])
		code = mirror_forget(dir, r->e);
	if (code < 0 || state.payload.len == 0)
		return code;
	if (scrub_damage(dir, &a) != NULL)
		return err_set(r->e, -EIO,
			       "a damaged file on the primary node would "
			       "overwrite the standby's copy: repair it, then "
			       "delete the file " MIRROR_DAMAGE
			       " next to the standby's " MIRROR_DATA);
	r->surveyed = r->has_survey[i] = true;
	return leave_rest(r) ?: take_secret(r, &state, &secret)
		       ?: survey_send(dir, &secret, r->wire, r->e);
}

/* ---- passes -------------------------------------------------------------- */

/* Where timestamps cannot be trusted, each patch has all files and links, even
 * if nothing has changed. */
static bool
is_change(const struct copier_record *record)
{
	if (record->kind == COPIER_FILE)
		return record->fresh && S_ISREG(record->inode->mode);
	return record->kind == COPIER_DATA || record->kind == COPIER_MKDIR ||
	       record->kind == COPIER_MOVE || record->kind == COPIER_REMOVE;
}

static int
next_record(void *ctx, struct copier_record *ret, struct err *e)
{
	struct receiver *r = ctx;
	int code = wire_next(r->wire, ret, e);
	uint64_t bytes;

	if (code == 0 && (ret->kind != COPIER_END || ret->len > 0))
		code = leave_rest(r);
	if (code < 0)
		return code;
	if (ret->kind == COPIER_END) {
		r->end_len = max_u64(r->end_len, ret->len);
		r->wants_pass |= ret->wants_pass;
		r->method->method = ret->method;
		snprintf(r->method->why, sizeof(r->method->why), "%s",
			 ret->reason ?: "");
		return wire_is_drained(r->wire) ? 0
						: wire_unexpected(r->wire, e);
	}
	r->result->has_changed |= is_change(ret);
	bytes = ret->kind == COPIER_DATA ? ret->payload.len : 0;
	r->bytes_differed += bytes;
	bytes += ret->fresh || ret->kind == COPIER_MKDIR ? BLOCK_BYTES : 0;
	r->needed_bytes += r->journal >= 0 ? bytes : 0;
	r->unchecked_bytes += bytes;
	if (r->unchecked_bytes < MIRROR_ROOM_BYTES)
		return 0;
	r->unchecked_bytes = 0;
	if (r->config->progress != NULL)
		r->config->progress(r->config->ctx, r->bytes_differed);
	return room_check(r->config->dirs[0], MIRROR_ROOM_BYTES, 0, e);
}

static int
fill_journal(struct receiver *r, int dir)
{
	struct copier_record record = { 0 };
	int code = r->journal = journal_create(dir, r->passes, r->e);

	while (code >= 0 && r->journal_code == 0 && record.kind != COPIER_END)
		code = next_record(r, &record, r->e);
	if (code == 0 && r->journal_code == 0 && fsync(r->journal) < 0)
		r->journal_code = -errno;
	fs_closep(&r->journal);
	if (r->journal_code == 0)
		return code;
	return err_set(r->e, r->journal_code,
		       "cannot write the changes to the copy's disk: %s",
		       strerror(-r->journal_code));
}

static int
take_pass(struct receiver *r, enum mirror_pass pass)
{
	int code =
		wire_is_drained(r->wire) ? 0 : wire_unexpected(r->wire, r->e);

	wire_put(r->wire, &(struct copier_record){ COPIER_PASS, .pass = pass });
	r->end_len = 0;
	r->wants_pass = false;
	for (size_t i = 0; code == 0 && i < r->config->count; i++) {
		const int dir = r->config->dirs[i];

		r->method = &r->result->methods[i];
		if (pass == PASS_LOOK)
			code = next_record(r, &(struct copier_record){ 0 },
					   r->e);
		else if (r->in_place[i])
			code = patch_apply(dir, r->passes, next_record, r,
					   r->e);
		else
			code = fill_journal(r, dir);
	}
	r->passes++;
	return code;
}

/* A pass without changes shows that the copies have the state of its start, so
 * no pause is needed. */
static int
take_passes(struct receiver *r, int64_t *ret_as_of)
{
	enum mirror_pass pass = r->surveyed || r->config->is_behind
					? PASS_THOROUGH
					: PASS_QUICK;

	if (r->config->only_looks)
		pass = PASS_LOOK;
	for (uint64_t before_ms = UINT64_MAX;;) {
		const struct now began = clock_now();
		const uint64_t had = r->bytes_differed;
		int code = take_pass(r, pass);
		uint64_t took_ms = clock_mono_ms() - began.mono_ms;

		*ret_as_of = began.wall_ns;
		if (code < 0 || pass == PASS_PAUSED || r->end_len == 0)
			return code;
		pass = PASS_PAUSED;
		if (took_ms > QUICK_MS && took_ms < before_ms / 4 * 3 &&
		    r->bytes_differed - had > MIRROR_ROOM_BYTES &&
		    r->passes + 1 < MIRROR_PASSES_MAX)
			pass = PASS_THOROUGH;
		else if (r->wants_pass && r->passes + 1 < MIRROR_PASSES_MAX)
			pass = PASS_QUICK;
		before_ms = took_ms;
	}
}

static int
commit(struct receiver *r, int64_t as_of)
{
	struct copier_record done = { COPIER_DONE, .stamp = (uint64_t)as_of };
	const int dir = r->config->dirs[0];
	int code = room_check(dir, r->needed_bytes, 0, r->e);

	if (code == 0 && r->was_torn && syncfs(dir) < 0)
		code = err_set(r->e, -errno,
			       "cannot write the copy to its disk: %s",
			       strerror(errno));
	if (code == 0)
		code = journal_commit(r->config, as_of, r->e);
	if (code == 0) /* if the sender misses this, it asks for a survey */
		(void)ask(r, &done);
	return code;
}

static int
run(struct receiver *r)
{
	struct copier_record hello = { COPIER_HELLO,
				       .version = COPIER_VERSION };
	int code = ask(r, &hello) ?: wire_check_hello(r->wire, &hello, r->e);
	int64_t as_of = 0;

	for (size_t i = 0; code == 0 && i < r->config->count; i++)
		code = agree_on_state(r, i);
	code = code ?: take_passes(r, &as_of);
	if (code == 0 && r->config->only_looks)
		return ask(r, &(struct copier_record){ .kind = COPIER_DONE });
	return code ?: commit(r, as_of);
}

int
mirror_receive(const struct mirror_receiver *config, struct mirror_result *ret,
	       struct err *e)
{
	struct receiver r = { config, .journal = -1, .result = ret, .e = e };
	const struct copier_stream stream = { read_some, write_all, &r };
	struct err later;
	int code;

	*ret = (struct mirror_result){ 0 };
	r.wire = wire_new(&stream, "sender");
	code = run(&r);
	for (size_t i = 0; i < config->count; i++) {
		int own =
			journal_settle(config->dirs[i], code < 0 ? &later : e);

		code = code ?: own;
		if (code == 0 && r.has_survey[i] && !config->in_place)
			code = scrub_note_survey(config->dirs[i], e);
	}
	ret->bytes_differed = r.bytes_differed;
	ret->bytes_on_wire = wire_bytes(r.wire);
	ret->pause_ms = r.end_len;
	ret->was_repaired = r.is_damaged;
	ret->is_checked = config->check == CHECK_ANEW ||
			  (config->check == CHECK_ALL &&
			   r.scrubbed == config->count && !r.is_damaged);
	/* A watcher would end with each look that fails. */
	ret->is_at_rest = code == 0 && !r.has_worked;
	for (size_t i = 0; i < config->count; i++)
		ret->is_at_rest &= config->watchers[i] == 0;
	wire_free(r.wire);
	return code;
}
