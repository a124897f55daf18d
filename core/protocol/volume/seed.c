/* seed.c - see seed.h. */
#include "core/protocol/volume/seed.h"

#include <string.h>
#include <stdlib.h>

#include "core/base/sha256.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/base/check.h"

/* clang-format off */
#define THIS struct seed_question
TYPE(seed_question, "SeedQuestion",
	STRING(path, "Path", 1, 0),
	BYTES(digests, "Digests", 2, 0));
#undef THIS
/* clang-format on */

struct parcel_file
seed_digest(const struct parcel_file *f, struct arena *a)
{
	uint8_t *digest = arena_alloc(a, SHA256_LEN);
	struct parcel_file ret = *f;
	struct sha256 s;

	if (f->size > 0)
		return ret;
	sha256_init(&s);
	if (f->data.len > 0)
		sha256_put(&s, f->data.p, f->data.len);
	sha256_get(&s, digest);
	ret.data = (struct bytes){ digest, SHA256_LEN };
	return ret;
}

struct parcel
seed_digests(const struct parcel *p, struct arena *a)
{
	struct parcel ret = { 0 };

	for (uint32_t i = 0; i < p->files.count; i++)
		*array_push(&ret.files, a) = seed_digest(&p->files.v[i], a);
	return ret;
}

static int
by_path(const void *x, const void *y)
{
	return strcmp((*(const struct parcel_file *const *)x)->path,
		      (*(const struct parcel_file *const *)y)->path);
}

void
seed_sort(struct parcel *p, struct arena *a)
{
	p->sorted = arena_array(a, p->files.count + 1, sizeof(void *));
	for (uint32_t i = 0; i < p->files.count; i++)
		p->sorted[i] = &p->files.v[i];
	qsort(p->sorted, p->files.count, sizeof(void *), by_path);
}

const struct parcel_file *
seed_find(const struct parcel *p, const char *path)
{
	const struct parcel_file *key = &(struct parcel_file){ .path = path };
	const struct parcel_file *const *found;

	check(p->sorted != NULL);
	found = bsearch(&key, p->sorted, p->files.count, sizeof(void *),
			by_path);
	return found != NULL ? *found : NULL;
}

bool
seed_same(const struct parcel_file *x, const struct parcel_file *y)
{
	if (x == NULL || y == NULL)
		return x == y;
	return x->kind == y->kind && x->data.len == y->data.len &&
	       (x->data.len == 0 ||
		memcmp(x->data.p, y->data.p, x->data.len) == 0);
}

/* A file of the new seed is there already after an interrupted attempt. */
const char *
seed_conflict(const struct parcel *last, const struct parcel *next,
	      const struct parcel *found)
{
	const uint32_t count = next->files.count;

	if (seed_find(found, "") == NULL)
		return NULL;
	for (uint32_t i = 0; i < count + last->files.count; i++) {
		const char *path = i < count ? next->files.v[i].path
					     : last->files.v[i - count].path;
		const struct parcel_file *is = seed_find(found, path);

		if (!seed_same(is, seed_find(next, path)) &&
		    !seed_same(is, seed_find(last, path)))
			return path;
	}
	return NULL;
}
