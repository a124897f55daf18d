/*
 * reconcile_sim_test.c - the reconciler on a model of the kernel, in virtual
 * time: any wanted and existing facts; operations that fail, are half done, or
 * are done and reported as failed; reads that fail; facts that others remove,
 * damage and add at any time; and restarts of the reconciler.
 *
 * SEEDS=n: runs n seeds; SEED=n: runs this seed with a trace.
 */
#include "core/overlay/reconcile.h"

#include "core/base/mem.h"
#include "core/base/rand.h"
#include "test/fact_changes.h"
#include "test/model_kernel.h"
#include "test/t.h"
#include "test/unit/core/overlay/genes.h"
#include "test/unit/core/overlay/reconcile_rules.h"

#define HEAL_MS 8000 /* the longest retry delay, a few steps, and reads */

static uint64_t
below(struct sim *s, uint64_t n)
{
	return rand_next(&s->rand) % n;
}

static bool
chance(struct sim *s, unsigned percent)
{
	return below(s, 100) < percent;
}

static void
say(const struct sim *s, const char *what, const struct fact *f, int code)
{
	char text[FACT_TEXT_MAX] = "";

	if (!s->trace)
		return;
	if (f != NULL)
		fact_text(f, text);
	printf("%6llu %s %s %s\n", (unsigned long long)s->now, what, text,
	       code < 0 ? strerror(-code) : "");
}

/* ---- wanted facts ------------------------------------------------------- */

static void
randomise(struct sim *s, uint8_t genes[GENES])
{
	for (size_t i = 0; i < GENES; i++)
		genes[i] = (uint8_t)rand_next(&s->rand);
}

static bool
is_same(const struct fact *a, const struct fact *b)
{
	return a == NULL || b == NULL ? a == b : fact_same_value(a, b);
}

/* Changed facts have not failed yet. */
static void
forgive_changed(struct sim *s, const struct fact *v, size_t count)
{
	for (size_t i = 0; i < s->fails_count; i++)
		if (!is_same(
			    find(v, count, &s->fails[i].key),
			    find(s->wanted, s->wanted_count, &s->fails[i].key)))
			s->fails[i].count = 0;
}

/* Reports the difference between the last wanted facts and v. */
static void
report_changes(struct sim *s, struct fact *v, size_t count)
{
	const struct facts was = { s->wanted, s->wanted_count, 0 };
	const struct facts is = { v, count, 0 };
	struct facts put = { 0 }, gone = { 0 };

	changes_between(&was, &is, &put, &gone);
	reconciler_change(
		s->r,
		&(struct fact_changes){ put.v, put.count, gone.v, gone.count },
		s->generation);
	mem_free(put.v);
	mem_free(gone.v);
}

static void
want(struct sim *s)
{
	/* Changes a few facts or all. */
	size_t changes = chance(s, 20) ? GENES : 1 + below(s, 6);
	struct fact v[MODEL_MAX];
	size_t count;

	for (size_t i = 0; i < changes; i++)
		s->genes[below(s, GENES)] = (uint8_t)rand_next(&s->rand);
	count = render(s->genes, v);
	forgive_changed(s, v, count);
	s->generation++;
	if (chance(s, 50))
		report_changes(s, v, count);
	else
		reconciler_want(s->r, v, count, s->generation);
	memcpy(s->wanted, v, count * sizeof(*v));
	s->wanted_count = count;
	say(s, "WANT", NULL, 0);
}

/* ---- changes by others -------------------------------------------------- */

static void
tell(struct sim *s)
{
	s->tampered = true;
	if (s->announced && s->doubt_ms == UINT64_MAX)
		s->doubt_ms = s->now + below(s, 20);
}

static void
add_stray(struct sim *s)
{
	struct fact v[MODEL_MAX];
	uint8_t genes[GENES];
	size_t count;

	randomise(s, genes);
	count = render(genes, v);
	for (size_t i = 0, n = 1 + below(s, 4); i < n && count > 0; i++) {
		const struct fact *f = &v[below(s, count)];

		if (model_do(&s->m, RECONCILE_ADD, f) == 0)
			say(s, "stray", f, 0);
	}
}

static void
tamper(struct sim *s)
{
	struct fact *f = &s->m.facts[below(s, s->m.count + 1)];
	int32_t pid = (int32_t)(1 + below(s, TASKS * 3));

	tell(s);
	if (chance(s, 10)) {
		model_kill(&s->m, pid);
		say(s, "kill", NULL, 0);
	} else if (chance(s, 10)) {
		s->m.dead[pid] = false;
	} else if (chance(s, 20)) {
		add_stray(s);
	} else if (f == &s->m.facts[s->m.count]) {
		s->m.count = 0; /* removes everything */
		say(s, "flush", NULL, 0);
	} else if (chance(s, 70)) {
		say(s, "lost", f, 0);
		model_drop(&s->m, &f->key);
	} else {
		say(s, "broken", f, 0);
		f->value.flags |= FACT_BROKEN;
	}
}

/* ---- the kernel --------------------------------------------------------- */

/* Makes an operation fail: it may be done or not, and reports any error. */
static int
fail(struct sim *s, const struct reconcile_op *op)
{
	static const int codes[] = { -ENOBUFS, -EBUSY,	-ENOMEM, -EINTR,
				     -ENOENT,  -EEXIST, -ENODEV };
	int code = codes[below(s, ARRAY_LEN(codes))];
	struct fact *f;

	if (chance(s, 50))
		return code;
	if (model_do(&s->m, op->verb, &op->fact) < 0)
		return code;
	f = model_find(&s->m, &op->fact.key);
	if (f != NULL && chance(s, 50))
		f->value.flags |= FACT_BROKEN;
	return code;
}

/* Checks that an error has a cause. */
static void
check_answer(struct sim *s, const struct reconcile_op *op, int code)
{
	if (code == 0 || s->tampered)
		return;
	if (code == -ESRCH && s->m.dead[op->fact.value.pid])
		return;
	check(false);
}

static void
do_op(struct sim *s, struct reconcile_op *op)
{
	static const char *const verbs[] = { "", "add", "change", "remove" };
	unsigned percent = s->cursed[op->fact.key.kind] ? 90 : 5;

	bool injected = s->faults && chance(s, percent);

	check_op(s, op);
	s->ops++;
	if (injected)
		op->code = fail(s, op);
	else
		op->code = model_do(&s->m, op->verb, &op->fact);
	say(s, verbs[op->verb], &op->fact, op->code);
	if (!injected)
		check_answer(s, op, op->code);
}

static struct fails *
fails_get(struct sim *s, const struct fact_key *key)
{
	size_t i = 0;

	while (i < s->fails_count &&
	       fact_compare_keys(&s->fails[i].key, key) != 0)
		i++;
	check(i < FAILS_MAX);
	if (i == s->fails_count)
		s->fails[s->fails_count++] = (struct fails){ .key = *key };
	return &s->fails[i];
}

static void
count_fails(struct sim *s, const struct reconcile_op *op)
{
	struct fails *f = fails_get(s, &op->fact.key);
	const struct fact *now =
		find(s->wanted, s->wanted_count, &op->fact.key);

	if (op->code == 0)
		f->done = true;
	else if (is_same(now, op->verb == RECONCILE_REMOVE ? NULL : &op->fact))
		f->count++;
}

/* Facts that were created and are missing again count as failures. */
static void
count_lost(struct sim *s)
{
	for (size_t i = 0; i < s->fails_count; i++) {
		struct fails *f = &s->fails[i];

		if (is_same(find(s->seen, s->seen_count, &f->key),
			    find(s->wanted, s->wanted_count, &f->key)))
			f->count = 0;
		else
			f->count += f->done;
		f->done = false;
	}
}

static void
finish_do(struct sim *s)
{
	for (size_t i = 0; i < s->step.count; i++)
		count_fails(s, &s->step.ops[i]);
	s->out = false;
	reconciler_done(s->r, s->now);
}

static void
finish_read(struct sim *s)
{
	s->out = false;
	if (s->faults && chance(s, 10)) {
		say(s, "read fails", NULL, 0);
		s->tampered = true;
		reconciler_not_found(s->r, s->now);
		return;
	}
	say(s, "read", NULL, 0);
	count_lost(s);
	reconciler_found(s->r, s->seen, s->seen_count, s->now);
}

static void
take_snapshot(struct sim *s)
{
	s->seen_count = s->m.count;
	memcpy(s->seen, s->m.facts, s->m.count * sizeof(struct fact));
	s->seen_count = facts_sort(s->seen, s->seen_count);
	s->read_taken = true;
	s->tampered = false;
}

/* Executes a part of the current step. */
static void
proceed(struct sim *s)
{
	size_t n = chance(s, 50) ? s->step.count : 1 + below(s, 10);

	s->event_ms = s->now + below(s, 10);
	if (s->step.what == RECONCILE_READ) {
		if (s->read_taken)
			finish_read(s);
		else
			take_snapshot(s);
		return;
	}
	for (; s->at < s->step.count && n > 0; n--)
		do_op(s, &s->step.ops[s->at++]);
	if (s->at == s->step.count)
		finish_do(s);
}

static void
begin_step(struct sim *s)
{
	s->out = true;
	s->steps++;
	s->at = 0;
	s->read_taken = false;
	s->event_ms = s->now + below(s, 10);
	memcpy(s->asked, s->wanted, s->wanted_count * sizeof(struct fact));
	s->asked_count = s->wanted_count;
	memcpy(s->asked_fails, s->fails, sizeof(s->fails));
	s->asked_fails_count = s->fails_count;
	if (s->step.what == RECONCILE_READ) {
		s->reads++;
	} else {
		check(s->step.count > 0);
		check_order(s);
	}
}

/* The daemon is killed at any point, and another one takes over. */
static void
restart(struct sim *s)
{
	say(s, "RESTART", NULL, 0);
	reconciler_free(s->r);
	s->r = reconciler_new();
	s->out = false;
	s->tampered = true;
	s->fails_count = 0;
	reconciler_want(s->r, s->wanted, s->wanted_count, s->generation);
}

static void
world(struct sim *s)
{
	s->world_ms = s->now + below(s, 300);
	if (!s->faults)
		return;
	if (chance(s, 40))
		want(s);
	else if (chance(s, 5))
		restart(s);
	else if (chance(s, 5))
		s->cursed[1 + below(s, FACT_KIND_COUNT - 1)] ^= true;
	else
		tamper(s);
}

static void
check_guards(struct sim *s)
{
	/* An encrypted network is never without its guard through our own
	 * operations: see check_op(). This checks the final state. */
	for (unsigned i = 0; i < VNIS; i++) {
		const struct fact *space = model_space(&s->m, vnis[i]);

		if (space != NULL && (space->value.flags & FACT_ENCRYPTED))
			check(model_guard(&s->m, space) != NULL);
	}
}

static bool
ask(struct sim *s)
{
	if (s->out || !reconciler_next(s->r, s->now, &s->step))
		return false;
	begin_step(s);
	return true;
}

/* Runs until that time, or with idle_ends until there is nothing to do. */
static void
run(struct sim *s, uint64_t end_ms, bool idle_ends)
{
	for (;;) {
		uint64_t next = s->world_ms;

		ask(s);
		if (idle_ends && !s->out && s->doubt_ms == UINT64_MAX &&
		    reconciler_generation(s->r) == s->generation)
			return;
		next = min_u64(next, s->doubt_ms);
		next = min_u64(next, s->out ? s->event_ms
					    : reconciler_deadline(s->r));
		if (next > end_ms)
			break;
		s->now = max_u64(s->now, next);
		if (s->doubt_ms <= s->now) {
			s->doubt_ms = UINT64_MAX;
			reconciler_doubt(s->r);
		}
		if (s->world_ms <= s->now)
			world(s);
		if (s->out && s->event_ms <= s->now)
			proceed(s);
	}
	s->now = end_ms;
}

/* ---- complete runs ------------------------------------------------------ */

static bool
is_equal(struct sim *s)
{
	struct fact v[MODEL_MAX];
	size_t count = s->m.count;

	memcpy(v, s->m.facts, count * sizeof(struct fact));
	count = facts_sort(v, count);
	if (count != s->wanted_count)
		return false;
	for (size_t i = 0; i < count; i++)
		if (fact_compare_keys(&v[i].key, &s->wanted[i].key) != 0 ||
		    !fact_same_value(&v[i], &s->wanted[i]))
			return false;
	return true;
}

static void
begin(struct sim *s, uint64_t seed)
{
	uint8_t genes[GENES];

	memset(s, 0, sizeof(*s));
	s->rand = seed;
	s->trace = getenv("SEED") != NULL;
	s->r = reconciler_new();
	s->doubt_ms = UINT64_MAX;
	s->world_ms = UINT64_MAX;
	randomise(s, s->genes);
	randomise(s, genes);
	if (chance(s, 70))
		s->m.count = render(genes, s->m.facts);
}

/* Guests are not removed with their space. */
static size_t
guests_in(const struct model *m, uint32_t vni)
{
	size_t n = 0;

	for (size_t i = 0; i < m->count; i++)
		n += m->facts[i].key.kind == FACT_TASK &&
		     m->facts[i].key.vni == vni &&
		     m->facts[i].value.nth == FACT_GUEST;
	return n;
}

/* The number of differences, after the changes of spaces and of tasks'
 * namespaces. */
static size_t
fewest_ops(const struct sim *s)
{
	struct model m = s->m;
	size_t n = 0;

	for (size_t i = 0; i < s->m.count; i++) {
		const struct fact *f = &s->m.facts[i];
		const struct fact *w =
			find(s->wanted, s->wanted_count, &f->key);

		if (f->key.kind != FACT_SPACE && f->key.kind != FACT_TASK)
			continue;
		if (w != NULL && !fact_same_value(f, w) &&
		    model_find(&m, &f->key) != NULL) {
			check(model_do(&m, RECONCILE_CHANGE, w) == 0);
			n++;
		} else if (w == NULL && f->key.kind == FACT_SPACE) {
			n += 1 + guests_in(&m, f->key.vni);
			model_drop(&m, &f->key);
		}
	}
	for (size_t i = 0; i < m.count; i++) {
		const struct fact *w =
			find(s->wanted, s->wanted_count, &m.facts[i].key);

		n += w == NULL || !fact_same_value(&m.facts[i], w);
	}
	for (size_t i = 0; i < s->wanted_count; i++)
		n += find(m.facts, m.count, &s->wanted[i].key) == NULL;
	return n;
}

/* Without failures, the reconciler needs the fewest possible operations,
 * immediately. */
static void
run_calm(struct sim *s)
{
	for (unsigned i = 0; i < 4; i++) {
		uint64_t began = s->now;
		size_t fewest;

		want(s);
		fewest = fewest_ops(s);
		s->ops = 0;
		run(s, s->now + HEAL_MS, true);
		check(reconciler_generation(s->r) == s->generation);
		check(is_equal(s));
		check_guards(s);
		check(s->ops == fewest);
		check(s->now < began + 1000);
	}
}

static void
run_wild(struct sim *s)
{
	s->faults = true;
	s->announced = chance(s, 70);
	s->world_ms = 0;
	want(s);
	run(s, 500 + below(s, 8000), false);
	say(s, "QUIET", NULL, 0);
	s->faults = false;
	s->world_ms = UINT64_MAX;
	memset(s->m.dead, 0, sizeof(s->m.dead));
	memset(s->cursed, 0, sizeof(s->cursed));
	if (!s->announced)
		run(s, s->now + RECONCILE_PERIOD_MS, false);
	run(s, s->now + HEAL_MS, false);
}

static void
check_rest(struct sim *s)
{
	struct fact f;
	size_t ops = s->ops, reads = s->reads;
	int code;

	check(is_equal(s));
	check_guards(s);
	check(reconciler_generation(s->r) == s->generation);
	check(reconciler_failures(s->r, &f, &code, 1) == 0);
	run(s, s->now + 3 * RECONCILE_PERIOD_MS, false);
	check(s->ops == ops);
	check(s->reads >= reads + 2 && s->reads <= reads + 4);
	check(is_equal(s));
}

static void
run_seed(uint64_t seed)
{
	static struct sim s;
	char name[32];

	snprintf(name, sizeof(name), "SEED=%llu", (unsigned long long)seed);
	T_ROW(name);
	begin(&s, seed);
	if (seed % 4 == 0)
		run_calm(&s);
	else
		run_wild(&s);
	check_rest(&s);
	reconciler_free(s.r);
}

static uint64_t
number(const char *name, uint64_t otherwise)
{
	const char *text = getenv(name);

	return text != NULL ? strtoull(text, NULL, 10) : otherwise;
}

T(random_runs_reach_the_wanted_state)
{
	uint64_t seeds = number("SEEDS", T_TRIES(2000));

	if (getenv("SEED") != NULL) {
		run_seed(number("SEED", 0));
		return;
	}
	for (uint64_t seed = 1; seed <= seeds; seed++)
		run_seed(seed);
}
