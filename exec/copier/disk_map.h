/*
 * disk_map.h - a hash table in a file, from a hash to four numbers. It is not
 * mapped into memory, where a full disk would be a signal. The functions return
 * -errno on failure.
 */
#ifndef EXEC_COPIER_DISK_MAP_H
#define EXEC_COPIER_DISK_MAP_H

#include "exec/copier/piece.h"

struct disk_map_value {
	uint64_t v[4];
};

struct disk_map {
	int fd;
	uint64_t at;   /* where the slots begin; they end with the file */
	uint64_t bits; /* there are 2^bits slots; 0: none yet */
	uint64_t count;
	/* The last search, which a put often repeats. */
	struct piece_hash last_key;
	uint64_t last_slot;
	bool last_found;
	struct disk_map_slot *held; /* owned; see disk_map_hold() */
	bool is_dirty;
};

/* Returns 1 if the key is there; else 0, and ret is zeroed. */
int disk_map_get(struct disk_map *m, struct piece_hash key,
		 struct disk_map_value *ret);
int disk_map_put(struct disk_map *m, struct piece_hash key,
		 const struct disk_map_value *value);
/* Makes room for count keys in all. Inserting a key also grows the map. */
int disk_map_reserve(struct disk_map *m, uint64_t count);

/* Keeps a small table in memory until it grows. The file then gets the changes
 * only by disk_map_flush(). */
int disk_map_hold(struct disk_map *m);
int disk_map_flush(struct disk_map *m);
/* Closes the file, without a flush. */
void disk_map_close(struct disk_map *m);

#endif
