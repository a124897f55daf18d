/*
 * reconcile_test.c - the reconciler, one rule at a time. A fact is a letter and
 * a number ("B1" is the first backend), a step a line of them: + added, ~
 * changed, - removed. reconcile_sim_test.c tests failures and events in any
 * order.
 */
#include "core/overlay/reconcile.h"

#include <errno.h>
#include <time.h>

#include "core/base/mem.h"
#include "test/t.h"

#define MAX 12000

struct rig {
	struct reconciler *r;
	uint64_t now;
	uint64_t generation;
	struct fact wanted[MAX], there[MAX];
	size_t wanted_count, there_count;
	struct reconcile_step step;
	char text[4096]; /* the last step */
};

static const struct {
	char letter;
	enum fact_kind kind;
} letters[] = {
	{ 'G', FACT_GUARD },   { 'K', FACT_STATE },   { 'L', FACT_POLICY },
	{ 'N', FACT_SPACE },   { 'A', FACT_ADDRESS }, { 'P', FACT_PEER },
	{ 'V', FACT_SERVICE }, { 'B', FACT_BACKEND }, { 'S', FACT_SELF },
	{ 'T', FACT_TASK },    { 'W', FACT_RETURN },  { 'R', FACT_RESOLVER },
	{ 'F', FACT_SENDER },  { 'C', FACT_CALLER },
};

static char
letter_of(const struct fact *f)
{
	for (size_t i = 0; i < ARRAY_LEN(letters); i++)
		if (letters[i].kind == f->key.kind)
			return letters[i].letter;
	return '?';
}

static uint8_t
number_of(const struct fact *f)
{
	switch (f->key.kind) {
	case FACT_BACKEND:
	case FACT_POLICY:
		return f->key.to.b[15];
	case FACT_STATE:
		return (uint8_t)f->key.spi;
	case FACT_TASK:
	case FACT_RETURN:
	case FACT_RESOLVER:
		return (uint8_t)(f->key.task[0] - '0');
	}
	return f->key.ip.b[15];
}

/*
 * "B1"; "B1/5": with this weight, MTU, PID or SPI; "N!": broken; "Ne":
 * encrypted; "Np": another port (also of the guard); "Tg": a guest; "@2": of
 * another network.
 */
static struct fact
parse(const char *word)
{
	struct fact f;
	uint8_t n;

	for (size_t i = 0;; i++) {
		OK(i < ARRAY_LEN(letters));
		if (letters[i].letter == *word) {
			fact_init(&f, letters[i].kind, 1);
			break;
		}
	}
	word++;
	n = *word >= '0' && *word <= '9' ? (uint8_t)(*word++ - '0') : 0;
	f.key.ip.b[15] = n;
	switch (f.key.kind) {
	case FACT_STATE:
		f.key.vni = 0;
		f.key.ip.b[15] = 9;
		f.key.to.b[15] = 1;
		f.key.spi = n;
		break;
	case FACT_POLICY:
		f.key.vni = 0;
		f.key.ip.b[15] = 9;
		f.key.to.b[15] = n;
		break;
	case FACT_BACKEND:
		f.key.ip.b[15] = 0; /* backend of V */
		f.key.to.b[15] = n;
		f.value.weight = 1;
		break;
	case FACT_TASK:
	case FACT_RETURN:
	case FACT_RESOLVER:
		f.key.task[0] = (char)('0' + n);
		f.value.pid = 1;
		break;
	}
	for (; *word != '\0'; word++) {
		uint8_t v = (uint8_t)(word[1] - '0');

		if (*word == '!')
			f.value.flags |= FACT_BROKEN;
		else if (*word == 'e')
			f.value.flags |= FACT_ENCRYPTED;
		else if (*word == 'p' && f.key.kind == FACT_GUARD)
			f.key.port = 1;
		else if (*word == 'p')
			f.value.port = 1;
		else if (*word == 'm')
			f.value.mtu = 1;
		else if (*word == 'g')
			f.value.nth = FACT_GUEST;
		if (*word == '@')
			f.key.vni = v;
		if (*word != '/')
			continue;
		if (f.key.kind == FACT_BACKEND)
			f.value.weight = v;
		else if (f.key.kind == FACT_POLICY)
			f.value.spi = v;
		else
			f.value.pid = v;
	}
	return f;
}

static size_t
parse_all(const char *words, struct fact *ret)
{
	char copy[1024], *rest = copy, *word;
	size_t n = 0;

	snprintf(copy, sizeof(copy), "%s", words);
	while ((word = strsep(&rest, " ")) != NULL)
		if (*word != '\0')
			ret[n++] = parse(word);
	return facts_sort(ret, n);
}

static void
want(struct rig *g, const char *words)
{
	g->wanted_count = parse_all(words, g->wanted);
	reconciler_want(g->r, g->wanted, g->wanted_count, ++g->generation);
}

/* Performs the next read, which finds these facts. */
static void
find(struct rig *g, const char *words)
{
	if (!reconciler_next(g->r, g->now, &g->step)) {
		g->now = reconciler_deadline(g->r);
		OK(reconciler_next(g->r, g->now, &g->step));
	}
	EQ(g->step.what, RECONCILE_READ);
	g->there_count = parse_all(words, g->there);
	reconciler_found(g->r, g->there, g->there_count, g->now);
}

static struct rig *
begin(const char *wanted, const char *there)
{
	struct rig *g = mem_new(sizeof(*g));

	g->r = reconciler_new();
	g->now = 1000;
	want(g, wanted);
	find(g, there);
	return g;
}

static void
end(struct rig *g)
{
	reconciler_free(g->r);
	mem_free(g);
}

/* Checks the next step: "+N +P1". "": there is none. */
static void
expect(struct rig *g, const char *want)
{
	static const char verbs[] = " +~-";
	size_t len = 0;

	*g->text = '\0';
	if (reconciler_next(g->r, g->now, &g->step)) {
		EQ(g->step.what, RECONCILE_DO);
		for (size_t i = 0; i < g->step.count; i++) {
			const struct reconcile_op *op = &g->step.ops[i];

			len += (size_t)snprintf(
				g->text + len, sizeof(g->text) - len,
				"%s%c%c%d", i > 0 ? " " : "", verbs[op->verb],
				letter_of(&op->fact), number_of(&op->fact));
		}
	}
	EQ_STR(g->text, want);
}

/* All operations succeed. */
static void
done(struct rig *g)
{
	g->now++;
	reconciler_done(g->r, g->now);
}

static void
does(struct rig *g, const char *ops)
{
	expect(g, ops);
	done(g);
}

/* The first operation fails. */
static void
fails(struct rig *g, const char *ops, int code)
{
	expect(g, ops);
	g->step.ops[0].code = code;
	done(g);
}

static void
is_whole(struct rig *g)
{
	expect(g, "");
	EQ(reconciler_generation(g->r), g->generation);
	EQ(reconciler_failures(g->r, NULL, NULL, 0), 0);
}

/* ---- order -------------------------------------------------------------- */

T(dependent_facts_come_a_step_later)
{
	struct rig *g = begin("Ge Ne A1 P2 V B1 B2 T1 W1 R1 S3 K1 L1/1", "");

	does(g, "+G0 +K1 +R1");
	does(g, "+L1 +N0");
	does(g, "+A1 +P2 +V0 +S3 +T1");
	EQ(reconciler_generation(g->r), 0);
	does(g, "+B1 +B2 +W1");
	is_whole(g);
	end(g);
}

T(existing_facts_are_not_touched)
{
	struct rig *g =
		begin("Ge Ne A1 V B1 T1 W1 R1", "Ge Ne A1 V B1 T1 W1 R1");

	is_whole(g);
	end(g);
}

T(the_contents_of_a_space_are_not_removed_separately)
{
	struct rig *g = begin("", "Ge Ne A1 P2 V B1 T1 W1 R1 N@2 A1@2");

	does(g, "-R1 -N0 -N0");
	does(g, "-G0");
	is_whole(g);
	end(g);
}

T(a_guest_is_removed_before_its_space)
{
	struct rig *g = begin("", "N A1 T1 T2g R2");

	does(g, "-R2 -T2 -N0");
	is_whole(g);
	end(g);
}

T(removals_come_from_the_last_kind_to_the_first)
{
	struct rig *g = begin("N A2 B3 V", "N A1 V B1 B2 S1 T1 W1 R1 V3");

	does(g, "-R1 -W1 -T1 -S1 -V3 -A1 +A2 +B3");
	does(g, "-B1 -B2");
	is_whole(g);
	end(g);
}

T(a_service_is_removed_after_its_backends)
{
	struct rig *g = begin("N", "N V B1 B2");

	does(g, "-B2 -B1");
	does(g, "-V0");
	is_whole(g);
	end(g);
}

T(a_service_always_has_a_backend)
{
	struct rig *g = begin("N V B2", "N V B1");

	does(g, "+B2");
	does(g, "-B1");
	is_whole(g);
	want(g, "N V B2/0 B3");
	does(g, "+B3");
	does(g, "~B2");
	want(g, "N V B2 B3/0");
	does(g, "~B2");
	does(g, "~B3");
	is_whole(g);
	end(g);
}

T(removals_do_not_wait_if_a_backend_stays)
{
	struct rig *g = begin("N V B1 B3", "N V B1 B2");

	does(g, "+B3 -B2");
	want(g, "N V");
	does(g, "-B1 -B3");
	is_whole(g);
	end(g);
}

T(a_backend_is_removed_if_its_replacements_fail)
{
	struct rig *g = begin("N V B2", "N V B1");

	g->now += 2 * RECONCILE_READ_GAP_MS;
	for (int i = 0; i < RECONCILE_TRIES; i++) {
		fails(g, "+B2", -ENOMEM);
		find(g, "N V B1");
		if (i + 1 < RECONCILE_TRIES) {
			expect(g, "");
			g->now = reconciler_deadline(g->r);
		}
	}
	does(g, "-B1");
	end(g);
}

/* ---- encryption --------------------------------------------------------- */

T(no_encrypted_space_is_made_before_its_guard)
{
	struct rig *g = begin("G Ne", "");

	fails(g, "+G0", -ENOBUFS);
	find(g, "");
	does(g, "+G0");
	does(g, "+N0");
	is_whole(g);
	end(g);
}

T(an_encrypted_space_without_a_guard_is_not_created)
{
	struct rig *g = begin("Ne A1", "");
	struct fact f;
	int code;

	expect(g, "");
	EQ(reconciler_failures(g->r, &f, &code, 1), 1);
	EQ(code, -EPERM);
	EQ(f.key.kind, FACT_SPACE);
	EQ(reconciler_generation(g->r), g->generation);
	g->now = reconciler_deadline(g->r);
	expect(g, "");
	want(g, "Ne A1 G");
	does(g, "+G0");
	g->now += RECONCILE_RETRY_MAX_MS;
	does(g, "+N0");
	end(g);
}

T(both_guards_exist_while_the_port_changes)
{
	struct rig *g = begin("Gp Nep", "G Ne");

	does(g, "+G0");
	does(g, "~N0");
	find(g, "G Gp Nep");
	does(g, "-G0");
	is_whole(g);
	end(g);
}

T(a_key_stays_until_its_policy_uses_another)
{
	struct rig *g = begin("K2 L1/2", "K1 L1/1");

	does(g, "+K2");
	does(g, "~L1");
	does(g, "-K1");
	is_whole(g);
	want(g, "");
	does(g, "-L1");
	does(g, "-K2");
	is_whole(g);
	end(g);
}

/* ---- dependent facts ---------------------------------------------------- */

T(a_space_that_changed_is_read_again)
{
	struct rig *g = begin("Nm P1 P2", "N P1 P2");

	does(g, "~N0");
	expect(g, "");
	OK(reconciler_generation(g->r) < g->generation);
	EQ(reconciler_deadline(g->r), 1000 + RECONCILE_READ_GAP_MS);
	g->now = reconciler_deadline(g->r);
	find(g, "Nm P1");
	does(g, "+P2");
	is_whole(g);
	end(g);
}

T(a_broken_space_is_repaired_before_its_contents)
{
	struct rig *g = begin("N A1 P1", "N! A1 A2");

	does(g, "~N0");
	find(g, "N A2");
	does(g, "-A2 +A1 +P1");
	is_whole(g);
	end(g);
}

T(a_new_process_has_a_new_namespace)
{
	struct rig *g = begin("N T1/2 W1/2 R1/2", "N T1 W1 R1");

	does(g, "~T1 +R1");
	does(g, "+W1");
	is_whole(g);
	end(g);
}

T(a_changed_interface_loses_its_return_routes)
{
	struct rig *g = begin("N T1m T2 W1 W2", "N T1 T2 W1 W2");

	does(g, "~T1");
	does(g, "+W1");
	is_whole(g);
	end(g);
}

T(a_new_interface_has_no_return_routes)
{
	struct rig *g = begin("N T1 W1", "N W1");

	does(g, "+T1");
	does(g, "+W1");
	is_whole(g);
	end(g);
}

/* ---- failures ----------------------------------------------------------- */

T(a_failed_space_does_not_delay_others)
{
	struct rig *g = begin("N N@2 A1 A1@2", "");

	fails(g, "+N0 +N0", -EBUSY);
	does(g, "+A1"); /* in the second network */
	find(g, "N@2 A1@2");
	does(g, "+N0");
	does(g, "+A1");
	is_whole(g);
	end(g);
}

T(failures_are_retried_with_backoff_and_reported)
{
	struct rig *g = begin("N A1", "N");
	uint64_t delay = RECONCILE_RETRY_MIN_MS, failed;
	struct fact f;
	int code;

	g->now += 2 * RECONCILE_READ_GAP_MS;
	for (int i = 1; i < 12; i++) {
		bool reported = i >= RECONCILE_TRIES;

		fails(g, "+A1", -EBUSY);
		failed = g->now;
		find(g, "N");
		expect(g, "");
		EQ(reconciler_failures(g->r, &f, &code, 1), reported);
		EQ(reconciler_generation(g->r), reported ? g->generation : 0);
		g->now = reconciler_deadline(g->r);
		OK(g->now <= failed + delay);
		OK(g->now >= failed + delay / 4 * 3);
		delay = min_u64(delay * 2, RECONCILE_RETRY_MAX_MS);
	}
	EQ(code, -EBUSY);
	EQ(f.key.kind, FACT_ADDRESS);
	does(g, "+A1");
	is_whole(g);
	end(g);
}

T(a_changed_fact_is_retried_immediately)
{
	struct rig *g = begin("N T1", "N");

	g->now += 2 * RECONCILE_READ_GAP_MS;
	for (int i = 0; i < 4; i++) {
		fails(g, "+T1", -ESRCH);
		find(g, "N");
		expect(g, "");
		g->now = reconciler_deadline(g->r);
	}
	fails(g, "+T1", -ESRCH);
	find(g, "N");
	want(g, "N T1/2");
	EQ(reconciler_failures(g->r, NULL, NULL, 0), 0);
	does(g, "+T1");
	is_whole(g);
	end(g);
}

T(failures_of_unwanted_facts_do_not_count)
{
	struct rig *g = begin("N T1", "N");
	uint64_t failed;

	g->now += 2 * RECONCILE_READ_GAP_MS;
	expect(g, "+T1");
	want(g, "N T1/2");
	g->step.ops[0].code = -ESRCH;
	done(g);
	failed = g->now;
	find(g, "N");
	EQ(g->now, failed);
	does(g, "+T1");
	is_whole(g);
	end(g);
}

T(a_fact_that_existed_already_is_found_by_a_read)
{
	struct rig *g = begin("N A1 A2", "N A2");

	fails(g, "+A1", -EEXIST);
	find(g, "N A1 A2");
	is_whole(g);
	want(g, "N");
	fails(g, "-A2 -A1", -ENOENT);
	find(g, "N");
	is_whole(g);
	end(g);
}

T(a_lost_fact_is_created_again)
{
	struct rig *g = begin("N A1", "N");
	uint64_t lost = 0;

	does(g, "+A1");
	is_whole(g);
	for (int i = 0; i < 8; i++) {
		reconciler_doubt(g->r);
		lost = g->now;
		find(g, "N");
		expect(g, "");
		g->now = reconciler_deadline(g->r);
		OK(g->now - lost < 2000);
		does(g, "+A1");
	}
	OK(g->now - lost > 1000); /* but not in a busy loop */
	reconciler_doubt(g->r);
	find(g, "N A1");
	is_whole(g);
	end(g);
}

T(a_fact_removed_on_request_is_not_lost)
{
	struct rig *g = begin("N A1 A2", "N");

	does(g, "+A1 +A2");
	want(g, "N");
	reconciler_doubt(g->r);
	g->now += RECONCILE_READ_GAP_MS;
	find(g, "N A1 A2");
	does(g, "-A2 -A1");
	is_whole(g);
	end(g);
}

/* ---- reading ------------------------------------------------------------ */

T(everything_is_read_again_every_period)
{
	struct rig *g = begin("N", "N");

	is_whole(g);
	EQ(reconciler_deadline(g->r), 1000 + RECONCILE_PERIOD_MS);
	g->now = reconciler_deadline(g->r) - 1;
	expect(g, "");
	g->now++;
	find(g, "");
	does(g, "+N0");
	is_whole(g);
	end(g);
}

T(frequent_changes_by_others_do_not_cause_constant_reads)
{
	struct rig *g = begin("N A1", "N A1");

	for (int i = 1; i <= 5; i++) {
		reconciler_doubt(g->r);
		expect(g, "");
		EQ(reconciler_deadline(g->r),
		   1000 + (uint64_t)i * RECONCILE_READ_GAP_MS);
		find(g, "N A1");
	}
	is_whole(g);
	end(g);
}

T(a_change_during_a_read_causes_another_read)
{
	struct rig *g = begin("N", "N");

	g->now += RECONCILE_PERIOD_MS;
	OK(reconciler_next(g->r, g->now, &g->step));
	EQ(reconciler_deadline(g->r), UINT64_MAX);
	reconciler_doubt(g->r);
	reconciler_found(g->r, g->there, g->there_count, g->now);
	expect(g, "");
	EQ(reconciler_deadline(g->r), g->now + RECONCILE_READ_GAP_MS);
	end(g);
}

T(nothing_is_done_before_the_first_read)
{
	struct rig *g = mem_new(sizeof(*g));
	uint64_t delay = RECONCILE_RETRY_MIN_MS;

	g->r = reconciler_new();
	EQ(reconciler_deadline(g->r), 0);
	want(g, "N");
	for (int i = 0; i < 10; i++) {
		OK(reconciler_next(g->r, g->now, &g->step));
		EQ(g->step.what, RECONCILE_READ);
		reconciler_not_found(g->r, g->now);
		expect(g, "");
		EQ(reconciler_generation(g->r), 0);
		EQ(reconciler_deadline(g->r), g->now + delay);
		g->now += delay;
		delay = min_u64(delay * 2, RECONCILE_RETRY_MAX_MS);
	}
	find(g, "");
	does(g, "+N0");
	is_whole(g);
	end(g);
}

T(a_generation_is_complete_without_other_facts)
{
	struct rig *g = begin("", "");

	is_whole(g);
	want(g, "");
	EQ(reconciler_generation(g->r), 1);
	is_whole(g);
	want(g, "N");
	does(g, "+N0");
	EQ(reconciler_generation(g->r), 2);
	is_whole(g);
	end(g);
}

/* ---- many facts --------------------------------------------------------- */

static size_t
many(struct fact *v, size_t count)
{
	fact_init(&v[0], FACT_SPACE, 1);
	for (size_t i = 1; i < count; i++) {
		fact_init(&v[i], FACT_PEER, 1);
		v[i].key.ip.b[13] = (uint8_t)(i >> 16);
		v[i].key.ip.b[14] = (uint8_t)(i >> 8);
		v[i].key.ip.b[15] = (uint8_t)i;
	}
	return count;
}

static size_t
run_all(struct rig *g)
{
	size_t ops = 0;

	while (reconciler_next(g->r, g->now, &g->step)) {
		EQ(g->step.what, RECONCILE_DO);
		OK(g->step.count <= RECONCILE_STEP_MAX);
		ops += g->step.count;
		done(g);
	}
	return ops;
}

T(ten_thousand_facts_come_in_steps_of_bounded_size)
{
	struct rig *g = begin("", "");
	clock_t began = clock();

	g->wanted_count = many(g->wanted, 10000);
	reconciler_want(g->r, g->wanted, g->wanted_count, ++g->generation);
	EQ(run_all(g), 10000);
	for (int i = 0; i < 100; i++) {
		g->wanted[5000].value.mtu++;
		reconciler_want(g->r, g->wanted, g->wanted_count,
				++g->generation);
		EQ(run_all(g), 1);
	}
	is_whole(g);
	/* A hundred changes take 50 ms. A quadratic algorithm would exceed this
	 * limit. */
	IN_TIME(clock() - began < 20 * CLOCKS_PER_SEC);
	end(g);
}
