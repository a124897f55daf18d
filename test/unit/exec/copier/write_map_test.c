/* write_map_test.c - the tracker's memory, and the reader of the kernel's
 * pages.
 */
#include "exec/copier/tracker/write_map.h"

#include "core/base/rand.h"
#include "exec/copier/tracker/trace_format.h"
#include "test/t.h"

#define CHUNK ((uint64_t)WRITE_MAP_CHUNK_BYTES)
#define GIB (UINT64_C(1) << 30)

static struct write_map map = { .session = 7 };
static struct tracker_client client;
static bool needs_barrier;

static uint64_t
ask(struct tracker_question q)
{
	q.enrols = true;
	client.answer = (struct tracker_answer){ 0 };
	buf_clear(&client.bits);
	needs_barrier =
		write_map_answer(&map, &q, &client.answer, &client.bits);
	return client.answer.mark;
}

static uint64_t
ask_since(uint64_t inode, uint64_t size, uint64_t since)
{
	return ask((struct tracker_question){
		.inode = inode, .size = size, .since = since });
}

static bool
is_listed(uint64_t at)
{
	return tracker_next(&client, at, at + 1, true) == at;
}

static void
note(enum write_kind kind, uint64_t inode, uint64_t from, uint64_t to)
{
	write_map_note(&map, (struct write_event){ kind, inode, from, to });
}

T(each_mark_gets_the_writes_since_it)
{
	const uint64_t first = ask_since(1, GIB, 0);
	uint64_t second;

	EQ(client.answer.chunk_bytes, 0);
	note(WRITE_LOCKED, 1, CHUNK - 1, CHUNK + 1);
	second = ask_since(1, GIB, first);
	note(WRITE_LOCKED, 1, 900 * CHUNK, 901 * CHUNK);
	ask_since(1, GIB, second);
	EQ(tracker_next(&client, 0, GIB, true), 900 * CHUNK);
	EQ(tracker_next(&client, 900 * CHUNK, GIB, false), 901 * CHUNK);
	EQ(tracker_next(&client, 901 * CHUNK, GIB, true), GIB);
	ask_since(1, GIB, first);
	EQ(tracker_next(&client, 0, GIB, false), 2 * CHUNK);
	OK(is_listed(900 * CHUNK));
}

T(a_mark_is_void_after_a_loss_a_deletion_or_an_eviction)
{
	uint64_t mark = ask_since(1, GIB, 0);

	write_map_lose(&map);
	mark = ask_since(1, GIB, mark);
	EQ(client.answer.chunk_bytes, 0);
	note(WRITE_FREED, 1, 0, 0);
	ask_since(1, GIB, mark);
	EQ(client.answer.chunk_bytes, 0);

	mark = ask_since(2, CHUNK, 0);
	for (uint64_t i = 0; i < WRITE_MAP_FILES_MAX; i++)
		ask_since(10 + i, 100 * CHUNK, 0);
	OK(write_map_is_enrolled(&map, 1));
	ask_since(2, CHUNK, mark);
	EQ(client.answer.chunk_bytes, 0);
}

T(an_announced_write_is_listed_until_a_pause)
{
	uint64_t mark;

	/* The file is not enrolled yet. */
	note(WRITE_ANNOUNCED, 1, GIB / 2, GIB / 2 + 1);
	mark = ask_since(1, GIB, 0);
	note(WRITE_ANNOUNCED, 1, 0, 1);
	for (int i = 0; i < 3; i++) {
		mark = ask((struct tracker_question){ .inode = 1,
						      .size = GIB,
						      .since = mark,
						      .is_paused = i == 2 });
		OK(is_listed(0) && is_listed(GIB / 2) && !is_listed(CHUNK));
	}
	ask_since(1, GIB, mark);
	EQ(tracker_next(&client, 0, GIB, true), GIB);
}

T(a_direct_write_needs_one_barrier)
{
	note(WRITE_DIRECT, 1, 0, 1);
	ask((struct tracker_question){ .inode = 1, .is_settled = true });
	OK(!needs_barrier);
	ask_since(1, GIB, 0);
	OK(needs_barrier);
	ask_since(1, GIB, 0);
	OK(!needs_barrier);
}

T(no_write_is_lost_while_large_files_grow_and_are_merged)
{
	uint64_t seed = 1, sizes[4], marks[4], written[4][50];

	for (size_t f = 0; f < 4; f++) {
		sizes[f] = 3 * GIB + rand_next(&seed) % GIB;
		marks[f] = ask_since(f, sizes[f], 0);
	}
	for (size_t i = 0; i < 50; i++)
		for (size_t f = 0; f < 4; f++) {
			const uint64_t at =
				i % 2 == 0
					? rand_next(&seed) % sizes[f]
					: sizes[f] + rand_next(&seed) % 40000;

			written[f][i] = at;
			note(WRITE_LOCKED, f, at, at + 1);
			sizes[f] += 40000 + (i % 10 == 9) * (f + 1) * GIB;
			if (i % 5 == 4)
				ask_since(f, sizes[f], 0);
			OK(map.chunk_count <= TRACKER_CHUNKS_MAX);
		}
	for (size_t f = 0; f < 4; f++) {
		ask_since(f, sizes[f], marks[f]);
		OK(client.answer.chunk_bytes > CHUNK);
		OK(tracker_next(&client, 0, GIB, false) < GIB);
		for (size_t i = 0; i < 50; i++)
			OK(is_listed(written[f][i]));
	}
}

static bool
add_length(void *ctx, struct trace_record r)
{
	*(size_t *)ctx += r.len;
	return true;
}

T(a_page_with_a_loss_or_a_cut_record_is_not_whole)
{
	/* A record of 8 bytes, a time, a discarded record, and one of 4 bytes
	 * with a long header. */
	uint32_t page[] = {
		0, 0, 44, 0, 2, 0, 0, 30, 0, 29 | 32, 8, 0, 0, 8, 0
	};
	size_t len = 0;

	OK(trace_page_read((uint8_t *)page, sizeof(page), add_length, &len));
	EQ(len, 12);
	OK(!trace_page_read((uint8_t *)page, sizeof(page) - 1, add_length,
			    &len));
	page[2] = 40;
	OK(!trace_page_read((uint8_t *)page, sizeof(page), add_length, &len));
	page[2] = 44 | 1U << 31;
	OK(!trace_page_read((uint8_t *)page, sizeof(page), add_length, &len));
}
