/* lineage_test.c - comparing the histories of copies. */
#include "core/model/lineage.h"

#include <string.h>

#include "test/t.h"

static const char *
after(const char *lineage, enum lineage_cause cause, uint32_t period,
      struct arena *a)
{
	return lineage_advance(
		lineage, (struct lineage_step){ cause, .period = period }, a);
}

T(two_copies_have_one_kinship)
{
	static const struct {
		const char *x, *y;
		enum lineage_relation is;
		bool continues;
	} rows[] = {
		{ "1_a-5", "1_a-5", LINEAGE_SAME, true },
		{ "1_a-6", "1_a-5", LINEAGE_DESCENDANT, true },
		{ "2_b-6_a-5", "1_a-5", LINEAGE_DESCENDANT, true },
		{ "1_a-4", "1_a-5", LINEAGE_ANCESTOR, false },
		{ "1_a-5", "1_b-6_a-5", LINEAGE_ANCESTOR, false },
		{ "1_b-99_a-4", "1_a-5", LINEAGE_DIVERGED, false },
		{ "1_b-6_a-5", "1_c-6_a-5", LINEAGE_DIVERGED, false },
		{ "1_b-99", "1_a-5", LINEAGE_FOREIGN, false },
		{ NULL, "1_a-5", LINEAGE_FOREIGN, false },
		{ "1_a-5", "", LINEAGE_FOREIGN, true },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		EQ(lineage_compare(rows[i].x, rows[i].y), rows[i].is);
		EQ(lineage_continues(rows[i].x, rows[i].y), rows[i].continues);
	}
}

T(other_texts_are_no_lineage)
{
	static const char *const rows[] = {
		"",
		"1",
		"1_",
		"1_a",
		"1_a-",
		"1_a-0",
		"0_a-1",
		"1_a-1/..",
		"1_0x1-1",
		"1_123456789-1",
		"1_a-1234567890abc",
		"1_a--1",
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ(lineage_is_valid(rows[i]), false);
}

T(a_copy_that_was_reverted_does_not_catch_up)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *copy = "1_a-5";
	const char *lost = after(copy, LINEAGE_COPIED, 0xa, &a);

	for (int i = 0; i < 100; i++) {
		copy = after(copy, LINEAGE_WRITTEN, 0xb, &a);
		EQ(lineage_compare(copy, lost), LINEAGE_DIVERGED);
	}
}

T(restarts_neither_lose_the_past_nor_make_up_for_writes)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *const first = "ffffffff_a-f00000000000";
	const char *lost = after(first, LINEAGE_WRITTEN, 0, &a), *copy = first;

	for (uint32_t i = 0; i < 100; i++) {
		copy = after(copy, LINEAGE_OPENED, UINT32_MAX - i, &a);
		EQ(lineage_continues(copy, first), true);
		EQ(lineage_continues(copy, lost), false);
	}
	EQ(lineage_compare(copy, first), LINEAGE_FAR_AHEAD);
	EQ(strlen(copy), 228); /* the longest */
}

T(restarts_do_not_make_up_for_a_sync)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *copy = "1_a-5_9-4", *const lost = "1_a-6_9-4";

	for (uint32_t i = 0; i < 100; i++) {
		copy = after(copy, LINEAGE_OPENED, 0xb + i, &a);
		EQ(lineage_compare(copy, lost), LINEAGE_DIVERGED);
		copy = lineage_keep_fork(copy, lost, &a);
	}
	EQ_STR(copy, "1_6e-69_a-5_9-4");
	EQ(lineage_keep_fork(NULL, lost, &a) == NULL, true);
}

T(being_copied_is_no_news)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *const was = "1_a-5";

	EQ_STR(after(was, LINEAGE_OPENED, 0xa, &a), was);
	EQ(lineage_is_news(after(was, LINEAGE_COPIED, 0, &a), was), false);
	EQ(lineage_is_news(after(was, LINEAGE_WRITTEN, 0, &a), was), true);
	EQ(lineage_is_news(after(was, LINEAGE_OPENED, 0xb, &a), was), true);
	EQ(after(NULL, LINEAGE_WRITTEN, 0xa, &a) == NULL, true);
}
