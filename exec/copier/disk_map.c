/* disk_map.c - see disk_map.h. Linear probing; at most half of the slots are
 * used. */
#include "exec/copier/disk_map.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/os/fs.h"

#define BITS_MIN 6
#define BITS_HELD_MAX 13 /* 384 KiB */
#define SLOTS_READ 8	 /* at once; divides the number of slots */

struct disk_map_slot {
	struct piece_hash key; /* low is odd, or 0 in a free slot */
	struct disk_map_value value;
};

static uint64_t
slot_count(const struct disk_map *m)
{
	return m->bits == 0 ? 0 : UINT64_C(1) << m->bits;
}

static uint64_t
slot_at(const struct disk_map *m, uint64_t i)
{
	return m->at + i * sizeof(struct disk_map_slot);
}

static int
read_slots(const struct disk_map *m, uint64_t first, uint64_t count,
	   struct disk_map_slot *ret)
{
	const size_t len = count * sizeof(*ret);
	ssize_t n;

	if (m->held != NULL) {
		memcpy(ret, m->held + first, len);
		return 0;
	}
	n = pread(m->fd, ret, len, (off_t)slot_at(m, first));
	return n == (ssize_t)len ? 0 : n < 0 ? -errno : -EIO;
}

/* Reads the group of slots that has slot i. */
static int
read_group(const struct disk_map *m, uint64_t i,
	   struct disk_map_slot ret[SLOTS_READ])
{
	return read_slots(m, i - i % SLOTS_READ, SLOTS_READ, ret);
}

static bool
same_key(struct piece_hash x, struct piece_hash y)
{
	return x.low == y.low && x.high == y.high;
}

int
disk_map_get(struct disk_map *m, struct piece_hash key,
	     struct disk_map_value *ret)
{
	struct disk_map_slot group[SLOTS_READ];

	*ret = (struct disk_map_value){ 0 };
	key.low |= 1;
	for (uint64_t n = 0; n < slot_count(m); n++) {
		uint64_t i = ((key.high >> (64 - m->bits)) + n) % slot_count(m);
		const struct disk_map_slot *s = &group[i % SLOTS_READ];
		int r = n == 0 || s == group ? read_group(m, i, group) : 0;

		if (r < 0)
			return r;
		if (s->key.low != 0 && !same_key(s->key, key))
			continue;
		m->last_key = key;
		m->last_slot = i;
		m->last_found = s->key.low != 0;
		if (m->last_found)
			*ret = s->value;
		return m->last_found;
	}
	return m->bits == 0 ? 0 : -EIO;
}

static int
store(struct disk_map *m, const struct disk_map_slot *s)
{
	struct disk_map_value old;
	int r = same_key(m->last_key, s->key) ? 0
					      : disk_map_get(m, s->key, &old);

	if (r < 0)
		return r;
	m->count += !m->last_found;
	m->last_found = true;
	if (m->held != NULL) {
		m->held[m->last_slot] = *s;
		m->is_dirty = true;
		return 0;
	}
	return fs_write_all_at(m->fd, s, sizeof(*s), slot_at(m, m->last_slot));
}

/* The new slots follow the old ones, which stay unused. */
int
disk_map_reserve(struct disk_map *m, uint64_t count)
{
	struct disk_map larger = {
		.fd = m->fd,
		.at = slot_at(m, slot_count(m)),
		.bits = max_u64(m->bits + 2, BITS_MIN),
	};
	struct disk_map_slot group[SLOTS_READ];
	int r = 0;

	if (count <= slot_count(m) / 2)
		return 0;
	while (count > slot_count(&larger) / 2)
		larger.bits++;
	if (ftruncate(m->fd, (off_t)slot_at(&larger, slot_count(&larger))) < 0)
		return -errno;
	for (uint64_t i = 0; r == 0 && i < slot_count(m); i++) {
		if (i % SLOTS_READ == 0)
			r = read_group(m, i, group);
		if (r == 0 && group[i % SLOTS_READ].key.low != 0)
			r = store(&larger, &group[i % SLOTS_READ]);
	}
	if (r < 0)
		return r;
	mem_free(m->held);
	*m = larger;
	return 0;
}

int
disk_map_put(struct disk_map *m, struct piece_hash key,
	     const struct disk_map_value *value)
{
	int r = disk_map_reserve(m, m->count + 1);

	key.low |= 1;
	return r < 0 ? r : store(m, &(struct disk_map_slot){ key, *value });
}

int
disk_map_hold(struct disk_map *m)
{
	struct disk_map_slot *all;
	int r;

	if (m->held != NULL || m->bits == 0 || m->bits > BITS_HELD_MAX)
		return 0;
	all = mem_new_array(slot_count(m), sizeof(*all));
	r = m->count == 0 ? 0 : read_slots(m, 0, slot_count(m), all);
	if (r < 0)
		mem_free(all);
	else
		m->held = all;
	return r;
}

int
disk_map_flush(struct disk_map *m)
{
	int r = 0;

	if (m->is_dirty)
		r = fs_write_all_at(m->fd, m->held,
				    slot_count(m) * sizeof(*m->held), m->at);
	m->is_dirty = r < 0;
	return r;
}

void
disk_map_close(struct disk_map *m)
{
	fs_closep(&m->fd);
	mem_free(m->held);
	*m = (struct disk_map){ .fd = -1 };
}
