/* write_map.c - see write_map.h. */
#include "exec/copier/tracker/write_map.h"

#include <string.h>

#include "core/base/mem.h"
#include "core/base/sorted.h"

#define OPEN UINT32_MAX /* as a tick: later than any mark */
#define NOWHERE UINT64_MAX

struct written_file {
	uint64_t inode;
	uint32_t first_tick; /* of its first mark; 0: it is not enrolled */
	bool has_direct;     /* since the last barrier */
	uint64_t chunk_bytes, chunk_count;
	uint32_t *ticks; /* NULL: all are 0 */
	/* Where announced writes beyond the last chunk begin. */
	uint64_t open_from;
};

/* The tick that events get until the next question. */
static uint32_t
now(const struct write_map *m)
{
	return m->tick + 1;
}

/* ---- chunks -------------------------------------------------------------- */

/* An odd chunk at the end is dropped, because the writes beyond it were not
 * recorded. Its announced writes stay known. */
static void
merge_chunks(struct write_map *m, struct written_file *f)
{
	const uint64_t count = f->chunk_count / 2;

	if (f->ticks != NULL) {
		if (f->chunk_count % 2 != 0 && f->ticks[2 * count] == OPEN)
			f->open_from = min_u64(f->open_from,
					       2 * count * f->chunk_bytes);
		for (uint64_t i = 0; i < count; i++)
			f->ticks[i] = (uint32_t)max_u64(f->ticks[2 * i],
							f->ticks[2 * i + 1]);
		f->ticks =
			mem_resize(f->ticks, (count + 1) * sizeof(*f->ticks));
		m->chunk_count -= f->chunk_count - count;
	}
	f->chunk_count = count;
	f->chunk_bytes *= 2;
}

/* Returns the file with the most ticks, where f is to have count of them. */
static struct written_file *
largest(struct write_map *m, struct written_file *f, uint64_t count)
{
	for (size_t i = 0; i < m->count; i++)
		if (m->files[i].ticks != NULL &&
		    m->files[i].chunk_count > count) {
			f = &m->files[i];
			count = f->chunk_count;
		}
	return f;
}

static uint64_t
chunks_for(const struct written_file *f, uint64_t size)
{
	return max_u64(f->chunk_count,
		       size / f->chunk_bytes + (size % f->chunk_bytes != 0));
}

static uint64_t
held_chunks(const struct written_file *f)
{
	return f->ticks != NULL ? f->chunk_count : 0;
}

/* Allocates the ticks for at least size bytes. The writes beyond the last chunk
 * were not recorded, so each new chunk counts as written. */
static void
allocate(struct write_map *m, struct written_file *f, uint64_t size)
{
	uint64_t count;

	size = max_u64(size, f->chunk_count * f->chunk_bytes);
	while (m->chunk_count - held_chunks(f) + chunks_for(f, size) >
	       TRACKER_CHUNKS_MAX)
		merge_chunks(m, largest(m, f, chunks_for(f, size)));
	count = chunks_for(f, size);
	m->chunk_count += count - held_chunks(f);
	f->ticks =
		f->ticks != NULL
			? mem_resize(f->ticks, (count + 1) * sizeof(*f->ticks))
			: mem_new_array(count + 1, sizeof(*f->ticks));
	while (f->chunk_count < count)
		f->ticks[f->chunk_count++] = now(m);
}

static void
set_ticks(struct write_map *m, struct written_file *f, uint64_t from,
	  uint64_t to, uint32_t tick)
{
	if (from >= to || from / f->chunk_bytes >= f->chunk_count)
		return;
	if (f->ticks == NULL)
		allocate(m, f, 0);
	for (uint64_t i = from / f->chunk_bytes;
	     i < f->chunk_count && i <= (to - 1) / f->chunk_bytes; i++)
		f->ticks[i] = (uint32_t)max_u64(f->ticks[i], tick);
}

/* Announced writes that have not ended stay known. */
static void
unenrol(struct write_map *m, struct written_file *f)
{
	for (uint64_t i = 0; i < held_chunks(f); i++)
		if (f->ticks[i] == OPEN)
			f->open_from =
				min_u64(f->open_from, i * f->chunk_bytes);
	m->chunk_count -= held_chunks(f);
	mem_free(f->ticks);
	*f = (struct written_file){ f->inode, .has_direct = f->has_direct,
				    .chunk_bytes = WRITE_MAP_CHUNK_BYTES,
				    .open_from = f->open_from };
}

/* ---- files --------------------------------------------------------------- */

static size_t
place_of(const struct write_map *m, uint64_t inode)
{
	return sorted_place(m->count, i, m->files[i].inode < inode);
}

static struct written_file *
find(const struct write_map *m, uint64_t inode)
{
	const size_t at = place_of(m, inode);

	return at < m->count && m->files[at].inode == inode ? &m->files[at]
							    : NULL;
}

static void
drop(struct write_map *m, struct written_file *f)
{
	unenrol(m, f);
	memmove(f, f + 1, (size_t)(&m->files[--m->count] - f) * sizeof(*f));
}

/* A file that was written to is worth more than an idle one of its size. */
static uint64_t
worth(const struct written_file *f)
{
	return f->chunk_count * (f->chunk_bytes / WRITE_MAP_CHUNK_BYTES) *
	       (f->ticks != NULL ? 1024 : 1);
}

static void
evict(struct write_map *m)
{
	struct written_file *least = m->files;

	for (size_t i = 1; i < m->count; i++)
		if (worth(&m->files[i]) < worth(least))
			least = &m->files[i];
	m->was_blind |= least->has_direct;
	drop(m, least);
}

static struct written_file *
add(struct write_map *m, uint64_t inode)
{
	size_t at;

	if (m->count == WRITE_MAP_FILES_MAX)
		evict(m);
	m->files = mem_grow(m->files, m->count, &m->cap, sizeof(*m->files));
	at = place_of(m, inode);
	memmove(&m->files[at + 1], &m->files[at],
		(m->count++ - at) * sizeof(*m->files));
	m->files[at] =
		(struct written_file){ inode,
				       .chunk_bytes = WRITE_MAP_CHUNK_BYTES,
				       .open_from = NOWHERE };
	return &m->files[at];
}

void
write_map_fini(struct write_map *m)
{
	for (size_t i = 0; i < m->count; i++)
		mem_free(m->files[i].ticks);
	mem_free(m->files);
}

bool
write_map_is_enrolled(const struct write_map *m, uint64_t inode)
{
	const struct written_file *f = find(m, inode);

	return f != NULL && f->first_tick != 0;
}

/* ---- events -------------------------------------------------------------- */

/* A direct or announced write may outlast the enrolment of its file, so it is
 * noted for any file. The events of different processors come in any order: a
 * WRITE_FREED may follow the first writes of the inode's next file. */
void
write_map_note(struct write_map *m, struct write_event event)
{
	struct written_file *f = find(m, event.inode);

	if (f == NULL &&
	    (event.kind == WRITE_LOCKED || event.kind == WRITE_FREED))
		return;
	f = f ?: add(m, event.inode);
	if (event.kind == WRITE_FREED) {
		m->was_blind |= f->has_direct;
		drop(m, f);
		return;
	}
	f->has_direct |= event.kind == WRITE_DIRECT;
	set_ticks(m, f, event.from, event.to,
		  event.kind == WRITE_ANNOUNCED ? OPEN : now(m));
	if (event.kind == WRITE_ANNOUNCED &&
	    event.to > f->chunk_count * f->chunk_bytes)
		f->open_from = min_u64(f->open_from, event.from);
}

void
write_map_lose(struct write_map *m)
{
	for (size_t i = 0; i < m->count; i++)
		unenrol(m, &m->files[i]);
	m->session = m->session % UINT32_MAX + 1;
	m->tick = 0;
	m->was_blind = true;
}

/* ---- questions ----------------------------------------------------------- */

static void
enrol(struct write_map *m, struct written_file *f, uint64_t size)
{
	f->first_tick = now(m);
	while (chunks_for(f, size) > TRACKER_CHUNKS_MAX)
		f->chunk_bytes *= 2;
	f->chunk_count = chunks_for(f, size);
}

static void
put_bits(const struct written_file *f, uint32_t since, struct buf *to)
{
	const size_t len = (f->chunk_count + 7) / 8;
	uint8_t *bits = memset(buf_room(to, len + 1), 0, len);

	for (uint64_t i = 0; i < held_chunks(f); i++)
		if (f->ticks[i] > since)
			bits[i / 8] |= (uint8_t)(1 << i % 8);
	to->len += len;
}

static void
close_announced(const struct write_map *m, struct written_file *f)
{
	for (uint64_t i = 0; i < held_chunks(f); i++)
		f->ticks[i] = (uint32_t)min_u64(f->ticks[i], now(m));
	f->open_from = NOWHERE;
}

bool
write_map_answer(struct write_map *m, const struct tracker_question *q,
		 struct tracker_answer *ret, struct buf *ret_bits)
{
	const uint32_t since = (uint32_t)q->since;
	struct written_file *f;
	bool has_direct;

	if (now(m) == OPEN - 1)
		write_map_lose(m);
	ret->session = m->session;
	if (!q->enrols && !write_map_is_enrolled(m, q->inode))
		return false;
	f = find(m, q->inode) ?: add(m, q->inode);
	if (f->first_tick == 0)
		enrol(m, f, q->size);
	if (chunks_for(f, q->size) > f->chunk_count)
		allocate(m, f, q->size);
	set_ticks(m, f, f->open_from, NOWHERE, OPEN);
	if (q->since >> 32 == m->session && since >= f->first_tick &&
	    since < now(m)) {
		ret->chunk_bytes = f->chunk_bytes;
		ret->chunk_count = f->chunk_count;
		put_bits(f, since, ret_bits);
	}
	if (q->is_paused)
		close_announced(m, f);
	ret->mark = (uint64_t)m->session << 32 | ++m->tick;
	has_direct = f->has_direct && !q->is_settled;
	f->has_direct &= q->is_settled;
	return has_direct;
}
