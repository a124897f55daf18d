/* load_lines.c - reads the loader's progress lines; see load_lines.h. */
#include "exec/image/load/load_lines.h"

#include <stdio.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/protocol/registry.h"
#include "core/protocol/sharing.h"

#define LINE_BYTES_MAX 65536
#define LAYERS_MAX 1024
#define ID_LEN 12
#define LOADED_MAX 1024
#define MB 1000000

/* A layer that is not on this host yet. */
struct layer_line {
	char id[ID_LEN + 1];
	uint64_t done, size;
};

static struct layer_line *
layer_of(struct load_lines *l, const char *id)
{
	for (size_t i = 0; i < l->count; i++)
		if (strncmp(l->layers[i].id, id, ID_LEN) == 0)
			return &l->layers[i];
	if (l->count == LAYERS_MAX)
		return NULL;
	l->layers = mem_grow(l->layers, l->count, &l->cap, sizeof(*l->layers));
	l->layers[l->count] = (struct layer_line){ 0 };
	snprintf(l->layers[l->count].id, sizeof(l->layers->id), "%s", id);
	return &l->layers[l->count++];
}

static void
count_layer(struct load_lines *l, const struct pull_line *line)
{
	bool downloads = str_eq(line->status, "Downloading");
	bool whole = str_eq(line->status, "Pull complete");
	struct layer_line *layer;

	if (str_empty(line->id) || (line->size == 0 && !downloads && !whole))
		return;
	layer = layer_of(l, line->id);
	if (layer == NULL)
		return;
	if (line->size > 0)
		layer->size = line->size;
	if (downloads) {
		layer->size = line->detail.total;
		layer->done = min_u64(line->detail.current, layer->size);
	} else if (whole) {
		layer->done = layer->size;
	}
}

/* The line after an import. */
static void
note_imported(struct load_lines *l, const char *status)
{
	if (str_starts(status, "sha256:") && l->loaded.count < LOADED_MAX)
		strings_add(&l->loaded, &l->arena, status);
}

/* "Loaded image: NAME" and "Loaded image ID: ID" */
static void
note_loaded(struct load_lines *l, const char *sentence)
{
	const char *name = strstr(sentence, ": ");

	if (!str_starts(sentence, "Loaded image") || name == NULL ||
	    l->loaded.count >= LOADED_MAX)
		return;
	name += 2;
	strings_add(&l->loaded, &l->arena,
		    arena_strndup(&l->arena, name, strcspn(name, "\n")));
}

static void
take_line(struct load_lines *l)
{
	struct pull_line line;
	struct err ignored;
	struct arena a;

	arena_init(&a);
	if (!l->line.full &&
	    model_json_read(&pull_line_type, buf_cstr(&l->line), l->line.len,
			    &a, &line, &ignored) == 0) {
		if (!str_empty(line.error))
			snprintf(l->error, sizeof(l->error), "%s", line.error);
		count_layer(l, &line);
		note_loaded(l, str_or(line.stream, ""));
		note_imported(l, str_or(line.status, ""));
		l->waits = str_eq(line.status, SHARE_WAITS);
	}
	arena_fini(&a);
	buf_clear(&l->line);
	l->line.full = false;
}

void
load_lines_take(struct load_lines *l, const void *piece, size_t len)
{
	const char *at = piece, *end;

	l->line.max = LINE_BYTES_MAX;
	while ((end = memchr(at, '\n', len)) != NULL) {
		buf_put(&l->line, at, (size_t)(end - at));
		take_line(l);
		len -= (size_t)(end + 1 - at);
		at = end + 1;
	}
	buf_put(&l->line, at, len);
}

void
load_lines_text(const struct load_lines *l, char ret[LOAD_TEXT_MAX])
{
	uint64_t done = 0, size = 0;

	for (size_t i = 0; i < l->count; i++) {
		done += min_u64(l->layers[i].done, UINT64_MAX / LAYERS_MAX);
		size += min_u64(l->layers[i].size, UINT64_MAX / LAYERS_MAX);
	}
	ret[0] = '\0';
	if (l->waits)
		snprintf(ret, LOAD_TEXT_MAX, "once another node has it");
	else if (size > 0)
		snprintf(ret, LOAD_TEXT_MAX, "%llu of %llu MB",
			 (unsigned long long)(done / MB),
			 (unsigned long long)((size + MB - 1) / MB));
}

void
load_lines_fini(struct load_lines *l)
{
	buf_fini(&l->line);
	mem_free(l->layers);
	arena_fini(&l->arena);
	*l = (struct load_lines){ 0 };
}
