/* disk_batch.c - see disk_batch.h. */
#include "core/node/disk_batch.h"

#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"

struct batch *
batch_new(uint64_t seq)
{
	struct batch *b = mem_new(sizeof(*b));

	check(seq > 0);
	b->seq = seq;
	return b;
}

static void
row_fini(struct batch_row *row)
{
	mem_free(row->key);
	mem_free(row->value);
}

static void
entries_free(struct raft_entry *entries, size_t count)
{
	for (size_t i = 0; i < count; i++)
		mem_free(entries[i].data);
	mem_free(entries);
}

static void
rows_free(struct batch_row *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		row_fini(&rows[i]);
	mem_free(rows);
}

void
batch_free(const struct batch *b)
{
	struct batch *own = (struct batch *)(uintptr_t)b;

	if (b == NULL)
		return;
	entries_free(b->entries, b->entry_count);
	batch_replace_rows(own); /* leaves the rows that are on the heap */
	rows_free(b->rows, b->row_count);
	mem_free(own);
}

bool
batch_is_empty(const struct batch *b)
{
	return !b->hard_dirty && b->truncate_from == 0 && b->entry_count == 0 &&
	       b->trim_below == 0 && !b->rows_replace && !b->log_forget &&
	       b->row_count == 0 && b->applied == 0;
}

/*
 * Returns the row with the same key that the new one replaces, or NULL. Some
 * identity rows are large and change often, and a batch can grow for as long as
 * the disk is full.
 */
static struct batch_row *
find_earlier(struct batch *b, const struct batch_row *row)
{
	if (row->table != TABLE_IDENTITY)
		return NULL;
	for (size_t i = 0; i < b->row_count; i++)
		if (b->rows[i].table == row->table &&
		    strcmp(b->rows[i].key, row->key) == 0)
			return &b->rows[i];
	return NULL;
}

static void
add_row(struct batch *b, const struct batch_row *row)
{
	struct batch_row *at = find_earlier(b, row);

	check(row->key[0] != '\0');
	if (at != NULL) {
		row_fini(at);
		*at = *row;
		return;
	}
	b->rows =
		mem_grow(b->rows, b->row_count, &b->row_cap, sizeof(*b->rows));
	b->rows[b->row_count++] = *row;
}

/* Objects are many, and another thread frees them: with a block for each, the
 * threads would wait for malloc's lock. */
static char *
copy_for(struct batch *b, int table, const void *p, size_t len)
{
	return table > TABLE_OBJECT_LAST ? mem_dup(p, len)
					 : arena_dup(&b->objects, p, len);
}

void
batch_row_put(struct batch *b, int table, const char *key, const void *value,
	      size_t len)
{
	struct batch_row row = { .table = table,
				 .key = copy_for(b, table, key,
						 strlen(key) + 1),
				 .value = copy_for(b, table, value, len),
				 .len = len };

	add_row(b, &row);
}

void
batch_forget_log(struct batch *b)
{
	for (size_t i = 0; i < b->entry_count; i++)
		mem_free(b->entries[i].data);
	b->entry_count = 0;
	b->hard_dirty = false;
	b->truncate_from = b->trim_below = b->applied = 0;
	b->log_forget = true;
	batch_replace_rows(b);
}

void
batch_replace_rows(struct batch *b)
{
	size_t kept = 0;

	for (size_t i = 0; i < b->row_count; i++)
		if (b->rows[i].table > TABLE_OBJECT_LAST)
			b->rows[kept++] = b->rows[i];
	arena_fini(&b->objects);
	b->row_count = kept;
	b->rows_replace = true;
}

void
batch_row_delete(struct batch *b, int table, const char *key)
{
	struct batch_row row = {
		.table = table, .key = copy_for(b, table, key, strlen(key) + 1)
	};

	add_row(b, &row);
}

void
batch_entry_add(struct batch *b, const struct raft_entry *entry)
{
	struct raft_entry copy = *entry;

	check(b->entry_count == 0 ||
	      b->entries[b->entry_count - 1].index + 1 == entry->index);
	copy.data = entry->len > 0 ? mem_dup(entry->data, entry->len) : NULL;
	b->entries = mem_grow(b->entries, b->entry_count, &b->entry_cap,
			      sizeof(*b->entries));
	b->entries[b->entry_count++] = copy;
}

void
stored_fini(struct stored *s)
{
	entries_free(s->entries, s->entry_count);
	rows_free(s->rows, s->row_count);
	*s = (struct stored){ 0 };
}
